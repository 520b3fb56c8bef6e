//! A minimal FIX 4.4 client for measurements: it logs on with reset sequence numbers, sends orders
//! and cancels, and checks for every response its number and what it responds to. It never requests
//! a resend: a gap means a lost message, and a run with a lost message is no measurement. On the
//! venue's machine it takes CPU time from the venue, so it does not scan the whole of a usual
//! report.
//!
//! It turns bytes into bytes; `line.rs` has the connection. Source: FIX 4.4 vol. 2 (session), vol.
//! 4 (NewOrderSingle, OrderCancelRequest, ExecutionReport).

use crate::client::drive::{ClientProtocol, Received, Request};
use crate::client::fix_requests::{CANCEL_SUFFIX, Numbers, ORDER_SUFFIX, RequestWriter};
use crate::workload::mix::{Act, BID, Mix, OFFER, ONE, STEPS};
use anyhow::{Context, anyhow, bail, ensure};
use codecs::fix::SOH;
use codecs::fix::decimal::parse_uint;
use codecs::fix::fields::{Fields, Scanner};
use codecs::fix::frame::{Frame, next};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use memchr::memchr;
use memchr::memmem::Finder;
use std::sync::{Arc, LazyLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use sys::threads::clock::utc_now_ns;

/// Longest message that is written, and that is read.
const MESSAGE_BYTES_MAX: usize = 1024;
const INBOUND_BYTES_MAX: usize = 1 << 20;
/// HeartBtInt (108). The measuring loop is never silent for so long.
const HEARTBEAT_S: u64 = 30;

static MSG_SEQ_NUM: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x0134="));
static EXEC_TYPE: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x01150="));
static CL_ORD_ID: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x0111="));
static TRADE_ID: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x01527="));

/// The parties of a session, and the requests to send.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    /// SenderCompID (49), also Username (553).
    pub(crate) session: String,
    /// Password (554).
    pub(crate) password: String,
    /// TargetCompID (56).
    pub(crate) venue: String,
    /// Symbols (55) of the instruments that it trades.
    pub(crate) symbols: Arc<[String]>,
    /// The kind of requests. [`Mix::trades`] says what their numbers mean.
    pub(crate) mix: Mix,
}

/// One session from its first Logon to its Logout.
pub(crate) struct Client {
    scanner: Scanner,
    session: Session,
}

/// All but the scanner, which is borrowed while fields are read.
struct Session {
    identity: Identity,
    next_out: u64,
    next_in: u64,
    requests: RequestWriter,
    market_data_messages: u64,
    logged_on: bool,
    logged_out: bool,
}

impl Client {
    /// A client before its logon. The time `started` makes ClOrdIDs that no earlier run has used.
    pub(crate) fn new(identity: Identity, started: SystemTime) -> Self {
        let run = format!("{:x}-", since_1970(started).as_micros());
        let session = Session {
            requests: RequestWriter::new(&identity, run),
            identity,
            next_out: 1,
            next_in: 1,
            market_data_messages: 0,
            logged_on: false,
            logged_out: false,
        };
        Self { scanner: Scanner::new(), session }
    }

    /// The Logon has its response.
    pub(crate) fn is_logged_on(&self) -> bool {
        self.session.logged_on
    }

    /// The Logout has its response.
    pub(crate) fn is_logged_out(&self) -> bool {
        self.session.logged_out
    }

    /// Writes a Logon that resets the sequence numbers.
    pub(crate) fn logon(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()> {
        self.session.write_message(msg_type::LOGON, out, |w, identity| {
            w.uint(tag::ENCRYPT_METHOD, 0);
            w.uint(tag::HEART_BT_INT, HEARTBEAT_S);
            w.bool(tag::RESET_SEQ_NUM_FLAG, true);
            w.text(tag::USERNAME, identity.session.as_bytes());
            w.text(tag::PASSWORD, identity.password.as_bytes());
        })
    }

    /// Writes the request with this `number`. A replace or cancel is for the order `previous`.
    pub(crate) fn send(
        &mut self,
        act: Act,
        number: u64,
        previous: u64,
        out: &mut Vec<u8>,
    ) -> anyhow::Result<()> {
        let numbers =
            Numbers { msg_seq_num: self.session.next_out, request: number, order: previous };
        self.session.next_out += 1;
        self.session.requests.write(act, numbers, out)
    }

    /// Sets the time of the next requests.
    pub(crate) fn read_clock(&mut self) {
        self.session.requests.set_time(utc_now_ns());
    }

    /// Writes a MarketDataRequest for incremental updates of the best prices, and for trades.
    pub(crate) fn subscribe(
        &mut self,
        symbols: &[String],
        out: &mut Vec<u8>,
    ) -> anyhow::Result<()> {
        let id = self.session.next_out;
        self.session.write_message(msg_type::MARKET_DATA_REQUEST, out, |w, _| {
            w.uint(tag::MD_REQ_ID, id);
            w.char(tag::SUBSCRIPTION_REQUEST_TYPE, b'1');
            w.uint(tag::MARKET_DEPTH, 1);
            w.uint(tag::MD_UPDATE_TYPE, 1);
            w.uint(tag::NO_MD_ENTRY_TYPES, 3);
            b"012".iter().for_each(|kind| w.char(tag::MD_ENTRY_TYPE, *kind));
            w.uint(tag::NO_RELATED_SYM, symbols.len() as u64);
            symbols.iter().for_each(|symbol| w.text(tag::SYMBOL, symbol.as_bytes()));
        })
    }

    /// Snapshots and incremental refreshes so far.
    pub(crate) fn market_data_messages(&self) -> u64 {
        self.session.market_data_messages
    }

    /// Writes a Logout.
    pub(crate) fn logout(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()> {
        self.session.write_message(msg_type::LOGOUT, out, |_, _| {})
    }
}

impl ClientProtocol for Client {
    const STEPS: usize = STEPS;

    fn write_request(&mut self, request: &Request, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let &Request { number, previous, round, step } = request;
        let Identity { symbols, mix, .. } = &self.session.identity;
        let act = mix.act(round, step, symbols.len());
        self.read_clock();
        self.send(act, number, previous, out)
    }

    fn read_message(&mut self, received: &[u8], out: &mut Vec<u8>) -> anyhow::Result<Received> {
        let (body, bytes) = match next(received, INBOUND_BYTES_MAX) {
            Frame::Message { body, len } => (body, len),
            Frame::Incomplete { .. } => return Ok(Received::Incomplete),
            other => bail!("what came is no FIX message: {other:?}"),
        };
        if let Some(incoming) = self.session.on_report(body, bytes) {
            return Ok(incoming);
        }
        if !self.session.on_market_data(body) {
            self.session.on_other(&self.scanner.scan(body), out)?;
        }
        Ok(Received::Aside { bytes })
    }
}

impl Session {
    /// Appends one message; `fields` writes its body.
    fn write_message(
        &mut self,
        kind: &[u8],
        out: &mut Vec<u8>,
        fields: impl FnOnce(&mut Writer<'_>, &Identity),
    ) -> anyhow::Result<()> {
        let now = utc_now_ns();
        let mut buffer = [0; MESSAGE_BYTES_MAX];
        let mut w = Writer::begin(&mut buffer, kind);
        w.text(tag::SENDER_COMP_ID, self.identity.session.as_bytes());
        w.text(tag::TARGET_COMP_ID, self.identity.venue.as_bytes());
        w.uint(tag::MSG_SEQ_NUM, self.next_out);
        w.timestamp(tag::SENDING_TIME, now, Precision::Millis);
        fields(&mut w, &self.identity);
        let message = w.finish().ok().context("names, symbol or password are too long")?;
        out.extend_from_slice(message);
        self.next_out += 1;
        Ok(())
    }

    /// Handles an ExecutionReport that is due and expected. `None`: it is something else, and nothing
    /// has changed.
    fn on_report(&mut self, fields: &[u8], bytes: usize) -> Option<Received> {
        if !fields.starts_with(b"35=8\x01") || number_in(fields, &MSG_SEQ_NUM)? != self.next_in {
            return None;
        }
        let exec_type = value_in(fields, &EXEC_TYPE)?;
        let suffix = match exec_type {
            b"0" => ORDER_SUFFIX,
            b"5" if self.identity.mix == Mix::Realistic => ORDER_SUFFIX,
            b"4" => CANCEL_SUFFIX,
            b"F" if self.identity.mix.trades() => ORDER_SUFFIX,
            _ => return None,
        };
        let id = value_in(fields, &CL_ORD_ID)?;
        let digits = id.strip_prefix(&self.requests.run[..])?.strip_suffix(&[suffix])?;
        let number = parse_uint(digits).ok()?;
        if exec_type == b"F" && self.identity.mix.is_market() {
            let trade = number_in(fields, &TRADE_ID)?;
            self.next_in += 1;
            return Some(Received::Fill { number, trade, bytes });
        }
        self.next_in += 1;
        // A resting order is confirmed by its acknowledgement, an order that trades by its
        // execution.
        let responses = !self.identity.mix.trades() || (exec_type == b"F") == (number % 2 == 1);
        Some(if responses {
            Received::Response { number, bytes }
        } else {
            Received::Aside { bytes }
        })
    }

    /// Counts a snapshot or refresh that is due. `false`: it is something else.
    fn on_market_data(&mut self, body: &[u8]) -> bool {
        let is_due = matches!(body, [b'3', b'5', b'=', b'W' | b'X', SOH, ..])
            && number_in(body, &MSG_SEQ_NUM) == Some(self.next_in);
        self.next_in += u64::from(is_due);
        self.market_data_messages += u64::from(is_due);
        is_due
    }

    /// Handles a message that responds to no request.
    fn on_other(&mut self, fields: &Fields<'_>, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let kind = fields.get(tag::MSG_TYPE).unwrap_or_default();
        if kind == msg_type::LOGOUT && self.next_in == 1 {
            bail!(
                "the venue rejects the Logon of {}: {}",
                self.identity.session,
                reject_text(fields)
            );
        }
        let number: u64 = parsed(fields, tag::MSG_SEQ_NUM)?;
        ensure!(
            number == self.next_in,
            "MsgSeqNum is {number} and {} was due: a message is lost or came twice",
            self.next_in
        );
        self.next_in += 1;
        match kind {
            msg_type::EXECUTION_REPORT => return Err(self.complaint(fields)),
            msg_type::HEARTBEAT => {}
            msg_type::TEST_REQUEST => {
                let id = fields.get(tag::TEST_REQ_ID).unwrap_or_default();
                self.write_message(msg_type::HEARTBEAT, out, |w, _| w.text(tag::TEST_REQ_ID, id))?;
            }
            msg_type::LOGON => self.logged_on = true,
            msg_type::LOGOUT if self.next_out > 2 && fields.get(tag::TEXT).is_none() => {
                self.logged_out = true;
            }
            _ => bail!(
                "an unexpected message (MsgType {}): {}",
                String::from_utf8_lossy(kind),
                reject_text(fields)
            ),
        }
        Ok(())
    }

    /// Why an ExecutionReport ends the run.
    fn complaint(&self, fields: &Fields<'_>) -> anyhow::Error {
        match fields.get(tag::EXEC_TYPE).unwrap_or_default() {
            b"8" => anyhow!("an order was rejected: {}", reject_text(fields)),
            b"F" if !self.identity.mix.trades() => anyhow!(
                "an order traded: somebody else's orders lie between {} and {} {}. Measure with --symbol \
                 of an empty book",
                BID / ONE,
                OFFER / ONE,
                self.identity.symbols.join(" ")
            ),
            b"4" if fields.get(tag::ORIG_CL_ORD_ID).is_none() && self.identity.mix.trades() => {
                anyhow!("the venue has cancelled an order: {}", reject_text(fields))
            }
            b"0" | b"4" | b"F" => anyhow!(
                "an ExecutionReport of a strange ClOrdID {}",
                String::from_utf8_lossy(fields.get(tag::CL_ORD_ID).unwrap_or(b"(none)"))
            ),
            other => anyhow!(
                "an unexpected ExecType {}: {}",
                String::from_utf8_lossy(other),
                reject_text(fields)
            ),
        }
    }
}

/// The value of the first field with this label.
#[inline]
fn value_in<'a>(fields: &'a [u8], label: &Finder<'_>) -> Option<&'a [u8]> {
    let value = &fields[label.find(fields)? + label.needle().len()..];
    Some(&value[..memchr(SOH, value)?])
}

fn number_in(fields: &[u8], label: &Finder<'_>) -> Option<u64> {
    parse_uint(value_in(fields, label)?).ok()
}

fn since_1970(time: SystemTime) -> Duration {
    time.duration_since(UNIX_EPOCH).unwrap_or_default()
}

fn parsed(fields: &Fields<'_>, tag: u16) -> anyhow::Result<u64> {
    let text = fields.get(tag).and_then(|value| std::str::from_utf8(value).ok());
    let number = text.and_then(|text| text.parse().ok());
    number.with_context(|| format!("a message without a number in tag {tag}"))
}

/// Text (58) of a message that rejects something, or a default text.
fn reject_text(fields: &Fields<'_>) -> String {
    let text = String::from_utf8_lossy(fields.get(tag::TEXT).unwrap_or(b"without a reason"));
    if text.contains("too many messages") {
        return format!(
            "{text} (fix: raise rate_soft and rate_hard in [fix] of the venue, or --depth 1)"
        );
    }
    text.into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client() -> Client {
        let identity = Identity {
            session: "CLIENT1".into(),
            password: "client1".into(),
            venue: "PORTCULLIS".into(),
            symbols: ["ACME".into()].into(),
            mix: Mix::OrderCancel,
        };
        Client::new(identity, UNIX_EPOCH + Duration::from_micros(0xabc))
    }

    fn requested(client: &mut Client, step: usize) -> String {
        let mut out = Vec::new();
        let request = Request { number: 70 + step as u64, previous: 70, round: 3, step };
        client.write_request(&request, &mut out).unwrap();
        String::from_utf8(out).unwrap().replace('\x01', "|")
    }

    /// How the client reads a message of the venue with this sequence number.
    fn received(
        client: &mut Client,
        kind: &str,
        number: u64,
        fields: &[(u16, &str)],
    ) -> Result<Received, String> {
        let mut buffer = [0; MESSAGE_BYTES_MAX];
        let mut w = Writer::begin(&mut buffer, kind.as_bytes());
        w.uint(tag::MSG_SEQ_NUM, number);
        fields.iter().for_each(|(tag, value)| w.text(*tag, value.as_bytes()));
        let message = w.finish().unwrap().to_vec();
        let mut out = Vec::new();
        client.read_message(&message, &mut out).map_err(|error| format!("{error:#}"))
    }

    #[test]
    fn an_order_and_its_cancel_name_the_same_order() {
        let mut client = client();
        let order = requested(&mut client, 0);
        assert!(order.contains("|35=D|49=CLIENT1|56=PORTCULLIS|34=1|"), "{order}");
        assert!(order.contains("|11=abc-70n|55=ACME|54=2|"), "{order}");
        assert!(order.contains("|38=1|40=2|44=201|59=0|"), "{order}");
        let cancel = requested(&mut client, 1);
        assert!(cancel.contains("|11=abc-71c|41=abc-70n|55=ACME|54=2|"), "{cancel}");
    }

    #[test]
    fn requests_are_about_as_long_as_those_of_the_floor() {
        let length = requested(&mut client(), 0).len();
        assert!(length.abs_diff(crate::baseline::REQUEST_BYTES) < 50, "{length}");
    }

    #[test]
    fn acks_are_answers_and_heartbeats_are_not() {
        let mut client = client();
        let ack = received(&mut client, "8", 1, &[(11, "abc-70n"), (150, "0")]).unwrap();
        assert!(matches!(ack, Received::Response { number: 70, .. }), "{ack:?}");
        let cancelled = received(&mut client, "8", 2, &[(11, "abc-71c"), (150, "4")]).unwrap();
        assert!(matches!(cancelled, Received::Response { number: 71, .. }), "{cancelled:?}");
        let heartbeat = received(&mut client, "0", 3, &[]).unwrap();
        assert!(matches!(heartbeat, Received::Aside { .. }), "{heartbeat:?}");
    }

    #[test]
    fn of_orders_that_trade_the_first_waits_for_its_ack_and_the_second_for_its_execution() {
        let mut client = client();
        client.session.identity.mix = Mix::Trade;
        let buy = requested(&mut client, 1);
        assert!(buy.contains("35=D|") && buy.contains("|11=abc-71n|") && buy.contains("|54=1|"));
        for (number, kind, id, responses) in [
            (1, "0", "abc-70n", true),
            (2, "0", "abc-71n", false),
            (3, "F", "abc-70n", false),
            (4, "F", "abc-71n", true),
        ] {
            let reported = received(&mut client, "8", number, &[(11, id), (150, kind)]).unwrap();
            assert_eq!(matches!(reported, Received::Response { .. }), responses, "{kind} {id}");
        }
    }

    #[test]
    fn in_a_market_every_fill_names_its_trade_and_an_unfilled_order_ends_the_run() {
        let mut client = client();
        client.session.identity.mix = Mix::Market;
        let fill =
            received(&mut client, "8", 1, &[(11, "abc-70n"), (150, "F"), (527, "9")]).unwrap();
        assert!(matches!(fill, Received::Fill { number: 70, trade: 9, .. }), "{fill:?}");
        let error = received(&mut client, "8", 2, &[(11, "abc-71n"), (150, "4")]).unwrap_err();
        assert!(error.contains("the venue has cancelled an order"), "{error}");
    }

    #[test]
    fn a_test_request_is_answered_with_its_own_words() {
        let mut client = client();
        let mut buffer = [0; 256];
        let mut w = Writer::begin(&mut buffer, b"1");
        w.uint(tag::MSG_SEQ_NUM, 1);
        w.text(tag::TEST_REQ_ID, b"there?");
        let message = w.finish().unwrap().to_vec();
        let mut out = Vec::new();
        client.read_message(&message, &mut out).unwrap();
        let out = String::from_utf8(out).unwrap();
        assert!(out.contains("35=0\x01") && out.contains("112=there?\x01"), "{out}");
    }

    #[test]
    fn whatever_else_comes_ends_the_run_with_its_reason() {
        for (kind, number, fields, reason) in [
            ("8", 1, &[(150, "8"), (58, "too dear")][..], "an order was rejected: too dear"),
            ("8", 1, &[(11, "abc-70n"), (150, "F")], "an order traded"),
            ("8", 1, &[(11, "abc-70n"), (150, "4")], "strange ClOrdID abc-70n"),
            ("8", 1, &[(11, "else-70n"), (150, "0")], "strange ClOrdID else-70n"),
            ("8", 2, &[(11, "abc-70n"), (150, "0")], "2 and 1 was due"),
            ("9", 1, &[(58, "unknown order")], "MsgType 9): unknown order"),
            ("3", 1, &[(58, "bad tag")], "MsgType 3): bad tag"),
            ("5", 1, &[(58, "wrong password")], "rejects the Logon of CLIENT1: wrong password"),
        ] {
            let reported = received(&mut client(), kind, number, fields).unwrap_err();
            assert!(reported.contains(reason), "{reported}");
        }
    }

    #[test]
    fn part_of_a_message_waits_for_the_rest() {
        let mut out = Vec::new();
        assert_eq!(
            client().read_message(b"8=FIX.4.4\x019=1", &mut out).unwrap(),
            Received::Incomplete
        );
        assert!(client().read_message(b"GET / HTTP/1.1\r\n\r\n", &mut out).is_err());
    }
}
