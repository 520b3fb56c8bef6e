//! Requests of market data clients: V, x, e and g. Applies valid requests, and writes the reject
//! that belongs to each (Y, y, f, h). The dictionary has checked the messages before.
//!
//! A request changes only the client's subscriptions ([`Subscriptions`]). `fix_market_data/mod.rs`
//! sends the data when there is room, so one request never causes more than one immediate response.

use crate::fix_market_data::books::Books;
use crate::fix_market_data::messages::{self, ListHead, Replies};
use crate::fix_market_data::session::{Rules, Session, SessionAction};
use crate::fix_market_data::streams::{DEPTH_MAX, Kinds, Stream, Wants};
use crate::reference::Listings;
use codecs::fix::decimal::{parse_int, parse_uint};
use codecs::fix::fields::{Fields, Level};
use codecs::fix::inbound::DAY_SESSION;
use codecs::fix::outbound::description::TAG_INSTRUMENT_DETAILS;
use codecs::fix::tables::{msg_type, tag};
use std::collections::VecDeque;

/// Longest MDReqID and other request identifiers.
pub const ID_BYTES_MAX: usize = 64;
/// Unfinished security lists that a client may have.
const LISTS_MAX: usize = 8;

/// A subscription to market data.
#[derive(Debug)]
pub struct Subscription {
    /// MDReqID (262).
    pub id: Vec<u8>,
    /// The requested data.
    pub wants: Wants,
    /// One for each instrument.
    pub streams: Vec<Stream>,
    /// Unused: `due_streams.rs` has the order of the streams.
    pub turn: usize,
}

/// Message type that a watch sends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpdateKind {
    /// SecurityStatus (f).
    Security,
    /// TradingSessionStatus (h).
    Session,
}

/// A subscription to the phase of an instrument.
#[derive(Debug)]
pub struct Watch {
    /// SecurityStatusReqID (324) or TradSesReqID (335).
    pub id: Vec<u8>,
    /// Message type of its updates.
    pub answers: UpdateKind,
    /// Number of its instrument.
    pub instrument: u32,
    /// Count of the status that was sent last; `None`: none yet.
    pub sent_count: Option<u64>,
    /// A single response, no subscription.
    pub once: bool,
}

/// Number of the first instrument of another partition. The venue's own are far below.
pub(crate) const ELSEWHERE: u32 = 1 << 31;

/// A security list that is being sent.
#[derive(Debug)]
pub struct List {
    /// SecurityReqID (320).
    pub id: Vec<u8>,
    /// SecurityResponseID (322).
    pub response: u64,
    /// Only this instrument; `None`: all. Those of other partitions have numbers from
    /// `ELSEWHERE` on.
    pub only: Option<u32>,
    /// Instruments up to this number were sent.
    pub sent_up_to: u32,
}

/// All requests of one client.
#[derive(Debug, Default)]
pub struct Subscriptions {
    /// Market data.
    pub subscriptions: Vec<Subscription>,
    /// Subscriptions to phases.
    pub watches: Vec<Watch>,
    /// Requested lists of instruments.
    pub lists: VecDeque<List>,
    /// Lists requested since the logon.
    responses: u64,
}

impl Subscriptions {
    /// Streams and watches that count towards the client's limit.
    pub fn used(&self) -> usize {
        let streams: usize = self.subscriptions.iter().map(|s| s.streams.len()).sum();
        streams + self.watches.len()
    }

    /// Starts every subscription again with a snapshot.
    pub fn restart(&mut self) {
        let streams = self.subscriptions.iter_mut().flat_map(|s| &mut s.streams);
        streams.for_each(Stream::restart);
        self.watches.iter_mut().for_each(|watch| watch.sent_count = None);
    }
}

/// A request, and everything it is checked against.
pub struct Request<'a, 'f> {
    /// Now, nanoseconds UTC.
    pub now: u64,
    /// The message.
    pub fields: &'a Fields<'f>,
    /// Its MsgType (35).
    pub kind: &'a [u8],
    /// Instruments.
    pub books: &'a Books,
    /// All instruments of the venue, also those whose books are not here.
    pub listings: Option<&'a Listings>,
    /// Instruments of other partitions, with the address for their orders.
    pub elsewhere: &'a [(String, String)],
    /// Limit of streams and watches for one client.
    pub subscriptions_max: usize,
    /// Rules for all sessions.
    pub rules: &'a Rules<'a>,
}

/// Reject of a market data request: MDReqRejReason (281) and Text (58).
type Rejection = (u8, &'static [u8]);

const UNKNOWN_SYMBOL: &[u8] = b"unknown symbol";
/// FIX has no MDReqRejReason for data that is only absent, so the tag is left out.
pub(super) const NO_REASON: u8 = 0;

/// Applies a request, or writes its reject.
pub fn take(
    request: &Request<'_, '_>,
    subscriptions: &mut Subscriptions,
    session: &mut Session,
    out: &mut Replies,
) -> SessionAction {
    let id_tag = match request.kind {
        msg_type::MARKET_DATA_REQUEST => tag::MD_REQ_ID,
        msg_type::SECURITY_LIST_REQUEST => tag::SECURITY_REQ_ID,
        msg_type::SECURITY_STATUS_REQUEST => tag::SECURITY_STATUS_REQ_ID,
        msg_type::TRADING_SESSION_STATUS_REQUEST => tag::TRAD_SES_REQ_ID,
        _ => {
            session.unsupported(request.now, request.fields, request.kind, request.rules, out);
            return SessionAction::Nothing;
        }
    };
    let id = request.fields.get(id_tag).unwrap_or(&[]);
    if id.len() > ID_BYTES_MAX {
        let number = request.fields.get(tag::MSG_SEQ_NUM).and_then(|n| parse_uint(n).ok());
        let now = request.now;
        let msg_seq_num = number.unwrap_or(0);
        return session.incorrect(now, msg_seq_num, request.kind, id_tag, request.rules, out);
    }
    match request.kind {
        msg_type::MARKET_DATA_REQUEST => {
            request.on_market_data_request(id, subscriptions, session, out)
        }
        msg_type::SECURITY_LIST_REQUEST => {
            request.on_security_list_request(id, subscriptions, session, out)
        }
        msg_type::SECURITY_STATUS_REQUEST => {
            request.on_security_status_request(id, subscriptions, session, out)
        }
        _ => request.on_session_status_request(id, subscriptions, session, out),
    }
    SessionAction::Nothing
}

impl Request<'_, '_> {
    fn on_market_data_request(
        &self,
        id: &[u8],
        subscriptions: &mut Subscriptions,
        session: &mut Session,
        out: &mut Replies,
    ) {
        let result = match self.fields.get(tag::SUBSCRIPTION_REQUEST_TYPE) {
            Some(b"2") => unsubscribe(id, subscriptions),
            request_type => self.subscribe(id, request_type == Some(b"0"), subscriptions),
        };
        if let Err((reason, text)) = result {
            session.send(self.now, self.rules, out, |envelope, buffer| {
                messages::market_data_reject(envelope, id, reason, text, buffer)
            });
        }
    }

    fn subscribe(
        &self,
        id: &[u8],
        once: bool,
        subscriptions: &mut Subscriptions,
    ) -> Result<(), Rejection> {
        if subscriptions.subscriptions.iter().any(|known| known.id == id) {
            return Err((b'1', b"MDReqID is in use"));
        }
        let wants = self.wants(once)?;
        let mut streams: Vec<Stream> = Vec::new();
        for entry in self.fields.group(tag::NO_RELATED_SYM) {
            let symbol = symbol_of(&entry);
            let number = self.books.number(symbol).ok_or_else(|| {
                self.why_absent(symbol).map_or((b'0', UNKNOWN_SYMBOL), |text| (NO_REASON, text))
            })?;
            if streams.iter().any(|stream| stream.instrument == number) {
                continue; // A duplicate in the request.
            }
            if subscriptions.used() + streams.len() >= self.subscriptions_max {
                return Err((b'2', b"too many subscriptions"));
            }
            streams.push(Stream::new(number));
        }
        if streams.is_empty() {
            return Err((b'0', b"no symbol"));
        }
        subscriptions.subscriptions.push(Subscription { id: id.to_vec(), wants, streams, turn: 0 });
        Ok(())
    }

    fn wants(&self, once: bool) -> Result<Wants, Rejection> {
        let has = |tag| self.fields.get(tag).is_some();
        let depth = self.fields.get(tag::MARKET_DEPTH).and_then(|value| parse_int(value).ok());
        let depth = depth.and_then(|depth| usize::try_from(depth).ok());
        let depth = depth.filter(|depth| *depth <= DEPTH_MAX);
        let depth = depth.ok_or((b'5', &b"MarketDepth is 0 (all), or 1 to 100 levels"[..]))?;
        // Without the field, each message has the whole state, which any client can use.
        let incremental = self.fields.get(tag::MD_UPDATE_TYPE) == Some(b"1");
        let aggregated = self.fields.get(tag::AGGREGATED_BOOK) != Some(b"N");
        if !aggregated && depth != 0 {
            return Err((b'5', b"order by order (266=N) comes in full depth only (264=0)"));
        }
        if has(tag::SCOPE) {
            return Err((b'A', b"Scope is not supported"));
        }
        if has(tag::OPEN_CLOSE_SETTL_FLAG) {
            return Err((b'B', b"OpenCloseSettlFlag is not supported"));
        }
        if self.fields.get(tag::MD_IMPLICIT_DELETE) == Some(b"Y") {
            return Err((b'C', b"MDImplicitDelete=Y is not supported"));
        }
        if has(tag::NO_TRADING_SESSIONS) {
            return Err((b'9', b"TradingSessionID is not supported"));
        }
        let mut kinds = Kinds::default();
        for entry in self.fields.group(tag::NO_MD_ENTRY_TYPES) {
            let entry_type = Kinds::of(entry.get(tag::MD_ENTRY_TYPE).unwrap_or(&[]));
            kinds = kinds.with(entry_type.ok_or((b'8', &b"unknown MDEntryType"[..]))?);
        }
        if kinds == Kinds::default() {
            return Err((b'8', b"no MDEntryType that the venue publishes"));
        }
        Ok(Wants { depth, aggregated, incremental, once, kinds })
    }

    fn on_security_list_request(
        &self,
        id: &[u8],
        subscriptions: &mut Subscriptions,
        session: &mut Session,
        out: &mut Replies,
    ) {
        subscriptions.responses += 1;
        let response = subscriptions.responses;
        let symbol = symbol_of(self.fields);

        // The errors are values of SecurityRequestResult (560): 1 invalid, 2 not found, 4
        // unavailable.
        let only = match self.fields.get(tag::SECURITY_LIST_REQUEST_TYPE) {
            Some(b"4") => Ok(None),
            Some(b"0") => match self.number_in_lists(symbol) {
                None if self.why_absent(symbol).is_some() => Err(4),
                number => number.map(Some).ok_or(2),
            },
            _ => Err(1),
        };
        let only = match self.fields.get(tag::SUBSCRIPTION_REQUEST_TYPE) {
            Some(b"2") => Err(1),
            _ if subscriptions.lists.len() >= LISTS_MAX => Err(4),
            _ => only,
        };
        match only {
            Ok(only) => {
                if self.fields.get(TAG_INSTRUMENT_DETAILS) == Some(b"Y") {
                    session.detailed_lists.push(response);
                }
                subscriptions.lists.push_back(List {
                    id: id.to_vec(),
                    response,
                    only,
                    sent_up_to: 0,
                });
            }
            Err(result) => {
                let head = ListHead { req_id: id, response, result, total: 0, is_last: true };
                session.send(self.now, self.rules, out, |envelope, buffer| {
                    messages::security_list(envelope, &head, &[], &[], buffer)
                });
            }
        }
    }

    /// Why a listed symbol has no book here. `None`: it is not listed.
    fn why_absent(&self, symbol: &[u8]) -> Option<&'static [u8]> {
        let listings = self.listings?;
        let partition = listings.partition_of(symbol)?;
        Some(if [1, partition].contains(&listings.own_partition) {
            b"its partition is not available yet; request it again"
        } else {
            b"another partition has it; use the port of partition 1"
        })
    }

    /// Number of an instrument in lists.
    fn number_in_lists(&self, symbol: &[u8]) -> Option<u32> {
        self.books.number(symbol).or_else(|| {
            let mut others = (ELSEWHERE..).zip(self.elsewhere);
            others.find(|(_, (other, _))| other.as_bytes() == symbol).map(|(number, _)| number)
        })
    }

    fn on_security_status_request(
        &self,
        id: &[u8],
        subscriptions: &mut Subscriptions,
        session: &mut Session,
        out: &mut Replies,
    ) {
        let symbol = symbol_of(self.fields);
        let number = self
            .books
            .number(symbol)
            .ok_or_else(|| self.why_absent(symbol).unwrap_or(UNKNOWN_SYMBOL));
        let watched = number.and_then(|number| {
            self.update_watches(id, UpdateKind::Security, &[number], subscriptions)
        });
        if let Err(text) = watched {
            session.send(self.now, self.rules, out, |envelope, buffer| {
                messages::security_status(envelope, id, symbol, None, false, text, buffer)
            });
        }
    }

    fn on_session_status_request(
        &self,
        id: &[u8],
        subscriptions: &mut Subscriptions,
        session: &mut Session,
        out: &mut Replies,
    ) {
        let session_id = self.fields.get(tag::TRADING_SESSION_ID).filter(|id| *id != DAY_SESSION);
        let numbers = match session_id {
            None => Ok(self.books.iter().map(|(number, _)| number).collect()),
            Some(symbol) => match self.books.number(symbol) {
                Some(number) => Ok(vec![number]),
                None => Err(match self.why_absent(symbol) {
                    Some(text) => (99, text),
                    None => (1, &b"unknown TradingSessionID: each is a symbol"[..]),
                }),
            },
        };
        let watched = numbers.and_then(|numbers| {
            self.update_watches(id, UpdateKind::Session, &numbers, subscriptions)
                .map_err(|text| (99, text))
        });
        if let Err((reason, text)) = watched {
            let session_id = session_id.unwrap_or(b"*");
            session.send(self.now, self.rules, out, |envelope, buffer| {
                let rejected = messages::Session::Refused(reason, text);
                messages::session_status(envelope, id, session_id, rejected, false, buffer)
            });
        }
    }

    /// Subscribes to the phases of these instruments, or unsubscribes.
    fn update_watches(
        &self,
        id: &[u8],
        update_kind: UpdateKind,
        numbers: &[u32],
        subscriptions: &mut Subscriptions,
    ) -> Result<(), &'static [u8]> {
        let is_known = subscriptions
            .watches
            .iter()
            .any(|watch| watch.answers == update_kind && watch.id == id);
        let request_type = self.fields.get(tag::SUBSCRIPTION_REQUEST_TYPE);
        match (request_type, is_known) {
            (Some(b"2"), true) => {
                subscriptions
                    .watches
                    .retain(|watch| watch.answers != update_kind || watch.id != id);
                return Ok(());
            }
            (Some(b"2"), false) => return Err(b"no subscription with this identifier"),
            (_, true) => return Err(b"the identifier is in use"),
            (_, false) => {}
        }
        if subscriptions.used() + numbers.len() > self.subscriptions_max {
            return Err(b"too many subscriptions");
        }
        let once = request_type == Some(b"0");
        subscriptions.watches.extend(numbers.iter().map(|&instrument| Watch {
            id: id.to_vec(),
            answers: update_kind,
            instrument,
            sent_count: None,
            once,
        }));
        Ok(())
    }
}

/// Symbol (55), or else SecurityID (48).
fn symbol_of<'a>(fields: &impl Level<'a>) -> &'a [u8] {
    let symbol = fields.get(tag::SYMBOL);
    let named = symbol.filter(|symbol| *symbol != b"[N/A]").or(fields.get(tag::SECURITY_ID));
    named.or(symbol).unwrap_or_default()
}

fn unsubscribe(id: &[u8], subscriptions: &mut Subscriptions) -> Result<(), Rejection> {
    let before = subscriptions.subscriptions.len();
    subscriptions.subscriptions.retain(|known| known.id != id);
    if subscriptions.subscriptions.len() < before {
        return Ok(());
    }
    Err((b'4', b"no subscription with this MDReqID"))
}
