//! A minimal FIX 4.4 client for measurements. It logs on with reset sequence numbers, and never
//! requests a resend: a run with a lost message is no measurement. On the venue's machine it takes
//! CPU time from the venue, so it does not scan the whole of a usual report.
//!
//! Source: FIX 4.4 vol. 2 (session), vol. 4 (NewOrderSingle, OrderCancelRequest, ExecutionReport).

use super::fix_requests::{CANCEL_SUFFIX, Numbers, ORDER_SUFFIX, RequestWriter};
use super::speaker::{Identity, Incoming, Report, Speaker, State};
use crate::workload::mix::Act;
use anyhow::{Context, bail, ensure};
use codecs::fix::SOH;
use codecs::fix::decimal::parse_uint;
use codecs::fix::fields::{Fields, Scanner};
use codecs::fix::frame::{Frame, next};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use memchr::memchr;
use memchr::memmem::Finder;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::LazyLock;
use sys::threads::clock::utc_now_ns;

/// Longest message that is written, and that is read.
const MESSAGE_BYTES_MAX: usize = 1024;
const INBOUND_BYTES_MAX: usize = 1 << 20;
/// HeartBtInt (108).
const HEARTBEAT_S: u64 = 30;
const TAG_CANCEL_ON_DISCONNECT: u16 = 8013;

static MSG_SEQ_NUM: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x0134="));
static EXEC_TYPE: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x01150="));
static ORD_STATUS: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x0139="));
static CL_ORD_ID: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x0111="));
static TEXT: LazyLock<Finder> = LazyLock::new(|| Finder::new(b"\x0158="));
/// SecondaryExecID and TrdMatchID.
static TRADE_IDS: LazyLock<[Finder; 2]> =
    LazyLock::new(|| [b"\x01527=", b"\x01880="].map(Finder::new));

/// One session from its first Logon to its Logout.
pub(crate) struct Client {
    scanner: Scanner,
    session: Session,
}

/// All but the scanner, which is borrowed while fields are read.
struct Session {
    identity: Identity,
    state: State,
    next_out: u64,
    next_in: u64,
    /// `next_out` after the last chance for a Heartbeat.
    kept_alive: u64,
    requests: RequestWriter,
    market_data_messages: u64,
}

impl Client {
    pub(crate) fn new(identity: Identity) -> Self {
        let session = Session {
            requests: RequestWriter::new(&identity),
            identity,
            state: State::LoggingOn,
            next_out: 1,
            next_in: 1,
            kept_alive: 0,
            market_data_messages: 0,
        };
        Self { scanner: Scanner::new(), session }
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
}

impl Speaker for Client {
    fn log_on(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()> {
        self.session.write_message(msg_type::LOGON, out, |w, identity| {
            w.uint(tag::ENCRYPT_METHOD, 0);
            w.uint(tag::HEART_BT_INT, HEARTBEAT_S);
            w.bool(tag::RESET_SEQ_NUM_FLAG, true);
            w.text(tag::USERNAME, identity.session.as_bytes());
            w.text(tag::PASSWORD, &identity.password);
            if identity.cancels_on_disconnect {
                w.char(TAG_CANCEL_ON_DISCONNECT, b'L');
            }
        })
    }

    fn state(&self) -> State {
        self.session.state
    }

    fn send(&mut self, act: Act, number: u64, order: u64, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let numbers = Numbers { msg_seq_num: self.session.next_out, request: number, order };
        self.session.next_out += 1;
        self.session.requests.write(act, numbers, out)
    }

    fn read(&mut self, received: &[u8], out: &mut Vec<u8>) -> anyhow::Result<Option<Incoming>> {
        let (body, bytes) = match next(received, INBOUND_BYTES_MAX) {
            Frame::Message { body, len } => (body, len),
            Frame::Incomplete { .. } => return Ok(None),
            other => bail!("what came is no FIX message of version 4.4: {other:?}"),
        };
        let session = &mut self.session;
        if !session.follow_sequence(body)? {
            return Ok(Some(Incoming { bytes, report: None }));
        }
        let report = match body {
            [b'3', b'5', b'=', b'8', SOH, ..] => session.read_report(body),
            [b'3', b'5', b'=', b'W' | b'X', SOH, ..] => {
                session.market_data_messages += 1;
                None
            }
            _ => session.on_other(&self.scanner.scan(body), out)?,
        };
        Ok(Some(Incoming { bytes, report }))
    }

    fn read_clock(&mut self) {
        self.session.requests.set_time(utc_now_ns());
    }

    fn keep_alive(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()> {
        if self.session.kept_alive == self.session.next_out {
            self.session.write_message(msg_type::HEARTBEAT, out, |_, _| {})?;
        }
        self.session.kept_alive = self.session.next_out;
        Ok(())
    }

    fn log_out(&mut self, out: &mut Vec<u8>) -> anyhow::Result<()> {
        self.session.state = State::LoggingOut;
        self.session.write_message(msg_type::LOGOUT, out, |_, _| {})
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

    /// `false`: the message is a copy of an earlier one.
    fn follow_sequence(&mut self, body: &[u8]) -> anyhow::Result<bool> {
        let number = value_in(body, &MSG_SEQ_NUM).and_then(|digits| parse_uint(digits).ok());
        let number = number.context("a message has no MsgSeqNum")?;
        // A server that does not reset its numbers goes on from its own.
        if number != self.next_in && self.state != State::LoggingOn {
            if number < self.next_in && memchr::memmem::find(body, b"\x0143=Y\x01").is_some() {
                return Ok(false);
            }
            let due = self.next_in;
            let is_reset = body.starts_with(b"35=4\x01");
            ensure!(
                is_reset,
                "MsgSeqNum is {number} and {due} was due: a message is lost or came twice"
            );
        }
        self.next_in = number + 1;
        Ok(true)
    }

    /// The number in a ClOrdID of this run, and its suffix.
    fn number_of(&self, id: &[u8]) -> Option<(u64, u8)> {
        let (suffix, digits) = id.strip_prefix(&self.requests.run[..])?.split_last()?;
        Some((parse_uint(digits).ok()?, *suffix))
    }

    fn read_report(&self, body: &[u8]) -> Option<Report> {
        let (number, suffix) = self.number_of(value_in(body, &CL_ORD_ID)?)?;
        let reason = || reason_of(value_in(body, &TEXT));
        match (value_in(body, &EXEC_TYPE)?, suffix) {
            (b"0", ORDER_SUFFIX) => Some(Report::Accepted { number, stamps: None }),
            (b"5", ORDER_SUFFIX) | (b"4", CANCEL_SUFFIX) => Some(Report::Changed { number }),
            (b"F" | b"1" | b"2", ORDER_SUFFIX) => {
                let trade = TRADE_IDS.iter().find_map(|label| value_in(body, label));
                let hash = |id| BuildHasherDefault::<DefaultHasher>::new().hash_one(id);
                let trade = trade.map(|id| parse_uint(id).unwrap_or_else(|_| hash(id)));
                let is_complete = value_in(body, &ORD_STATUS) == Some(b"2");
                Some(Report::Filled { number, trade, is_complete })
            }
            (b"3" | b"4" | b"C", ORDER_SUFFIX) => Some(Report::Ended { number, reason: reason() }),
            (b"8", _) => {
                Some(Report::Rejected { number: Some(number), reason: reason(), is_unknown: true })
            }
            _ => None,
        }
    }

    fn on_other(
        &mut self,
        fields: &Fields<'_>,
        out: &mut Vec<u8>,
    ) -> anyhow::Result<Option<Report>> {
        let kind = fields.get(tag::MSG_TYPE).unwrap_or_default();
        let reason = || reason_of(fields.get(tag::TEXT));
        let rejected = |id: u16, is_unknown| {
            let number = fields.get(id).and_then(|id| self.number_of(id)).map(|(number, _)| number);
            Ok(Some(Report::Rejected { number, reason: reason(), is_unknown }))
        };
        match (kind, self.state) {
            (msg_type::LOGON, _) => self.state = State::Ready,
            (msg_type::LOGOUT | msg_type::REJECT, State::LoggingOn) => bail!(reason()),
            (msg_type::LOGOUT, State::LoggingOut) => self.state = State::Closed,
            (msg_type::LOGOUT, _) => bail!("the server has sent a Logout: {}", reason()),
            (msg_type::RESEND_REQUEST, _) => {
                bail!("the server has lost a message, and asks for it")
            }
            (msg_type::MARKET_DATA_REQUEST_REJECT, _) => bail!("no subscription: {}", reason()),
            (msg_type::SEQUENCE_RESET, _) => {
                let number = fields.get(tag::NEW_SEQ_NO).and_then(|it| parse_uint(it).ok());
                self.next_in = number.context("a SequenceReset has no NewSeqNo")?;
            }
            (msg_type::TEST_REQUEST, _) => {
                let id = fields.get(tag::TEST_REQ_ID).unwrap_or_default();
                self.write_message(msg_type::HEARTBEAT, out, |w, _| w.text(tag::TEST_REQ_ID, id))?;
            }
            (msg_type::ORDER_CANCEL_REJECT, _) => {
                let is_unknown =
                    matches!(fields.get(tag::CXL_REJ_REASON), None | Some(b"0" | b"1"));
                return rejected(tag::CL_ORD_ID, is_unknown);
            }
            (msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT, _) => {
                return rejected(tag::BUSINESS_REJECT_REF_ID, false);
            }
            _ => {}
        }
        Ok(None)
    }
}

/// The value of the first field with this label.
#[inline]
fn value_in<'a>(fields: &'a [u8], label: &Finder<'_>) -> Option<&'a [u8]> {
    let value = &fields[label.find(fields)? + label.needle().len()..];
    Some(&value[..memchr(SOH, value)?])
}

fn reason_of(text: Option<&[u8]>) -> String {
    let text = String::from_utf8_lossy(text.unwrap_or(b"without a reason"));
    text.replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::workload::mix::{Mix, Prices};

    fn client() -> Client {
        let mut client = Client::new(Identity {
            session: "CLIENT1".into(),
            password: "client1".into(),
            venue: "PORTCULLIS".into(),
            symbols: ["ACME".into()].into(),
            started_ns: 0xabc * 1000,
            is_post_only: true,
            cancels_on_disconnect: true,
        });
        client.read_clock();
        client.session.state = State::Ready;
        client
    }

    fn requested(client: &mut Client, mix: Mix, step: usize) -> String {
        let mut out = Vec::new();
        client.send(mix.act(&Prices::USUAL, 3, step, 1), 70 + step as u64, 70, &mut out).unwrap();
        String::from_utf8(out).unwrap().replace('\x01', "|")
    }

    /// How a client reads the first message, which is written as `35=8|34=1|…`.
    fn read(client: &mut Client, fields: &str) -> Result<Option<Report>, String> {
        let text = format!("8=FIX.4.4|9={}|{fields}|", fields.len() + 1).replace('|', "\x01");
        let sum = codecs::fix::frame::checksum(text.as_bytes());
        let message = format!("{text}10={sum:03}\x01");
        let incoming = client.read(message.as_bytes(), &mut Vec::new());
        incoming.map(|incoming| incoming.unwrap().report).map_err(|error| error.to_string())
    }

    #[test]
    fn an_order_and_its_cancel_name_the_same_order_and_only_a_resting_one_is_post_only() {
        let mut client = client();
        let order = requested(&mut client, Mix::OrderCancel, 0);
        assert!(order.contains("|35=D|49=CLIENT1|56=PORTCULLIS|34=1|"), "{order}");
        assert!(order.contains("|11=abc-70n|55=ACME|54=2|"), "{order}");
        assert!(order.contains("|38=1|40=2|44=201|59=0|18=6|"), "{order}");
        assert!(order.len().abs_diff(crate::baseline::REQUEST_BYTES) < 50, "{order}");
        let cancel = requested(&mut client, Mix::OrderCancel, 1);
        assert!(cancel.contains("|11=abc-71c|41=abc-70n|55=ACME|54=2|"), "{cancel}");
        assert!(requested(&mut client, Mix::Trade, 1).contains("|59=3|10="));
    }

    #[test]
    fn reports_name_their_request() {
        let reason = || "no".to_owned();
        let rejected =
            |number, is_unknown| Report::Rejected { number, reason: reason(), is_unknown };
        let filled = Report::Filled { number: 7, trade: Some(9), is_complete: true };
        for (fields, report) in [
            ("8|34=1|11=abc-7n|150=0", Report::Accepted { number: 7, stamps: None }),
            ("8|34=1|11=abc-7c|150=4", Report::Changed { number: 7 }),
            ("8|34=1|11=abc-7n|150=F|39=2|880=9", filled),
            ("8|34=1|11=abc-7n|150=C|58=no", Report::Ended { number: 7, reason: reason() }),
            ("8|34=1|11=abc-7n|150=8|58=no", rejected(Some(7), true)),
            ("9|34=1|11=abc-7c|102=1|58=no", rejected(Some(7), true)),
            ("9|34=1|11=abc-7c|102=99|58=no", rejected(Some(7), false)),
            ("j|34=1|379=abc-7c|58=no", rejected(Some(7), false)),
            ("3|34=1|58=no", rejected(None, false)),
        ] {
            assert_eq!(read(&mut client(), &format!("35={fields}")), Ok(Some(report)));
        }
    }

    #[test]
    fn what_responds_to_no_request_is_skipped() {
        let mut client = client();
        for fields in [
            "8|34=1|11=abc-7n|150=A",
            "8|34=2|11=abc-8c|150=6",
            "8|34=3|11=yesterday|150=F",
            "B|34=4|148=news",
            "h|34=5|340=2",
            "8|34=1|43=Y|11=abc-7n|150=0",
            "4|34=6|36=20",
            "0|34=20",
        ] {
            assert_eq!(read(&mut client, &format!("35={fields}")), Ok(None), "{fields}");
        }
        client.log_out(&mut Vec::new()).unwrap();
        assert_eq!(read(&mut client, "35=5|34=21|58=see you"), Ok(None));
        assert_eq!(client.state(), State::Closed);
    }

    #[test]
    fn a_gap_a_logout_or_another_protocol_ends_the_session() {
        for (fields, reason) in [
            ("8|34=2|11=abc-7n|150=0", "2 and 1 was due"),
            ("5|34=1|58=closing time", "Logout: closing time"),
            ("2|34=1|7=1|16=0", "lost a message"),
        ] {
            let error = read(&mut client(), &format!("35={fields}")).unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
        assert_eq!(client().read(b"8=FIX.4.4\x019=1", &mut Vec::new()).unwrap(), None);
        assert!(client().read(b"GET / HTTP/1.1\r\n\r\n", &mut Vec::new()).is_err());
    }
}
