//! Writes every message for market data clients, field by field, into a buffer of the caller
//! (`codecs/src/fix/write.rs`). Knows no subscriptions and no books. Order of fields: FIX 4.4 vol.
//! 3; header by tag as in order entry.

use crate::fix_market_data::books::{Listed, Status};
use codecs::fix::outbound::TAG_LOG_SEQ;
use codecs::fix::outbound::description::Entry as InstrumentEntry;
use codecs::fix::outbound::instruments::{phase_name, session_state, trading_status};
use codecs::fix::outbound::session::{self, Header, join};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::{Precision, Stamp};
use codecs::fix::write::{Full, Writer};
use sbe_schemas::types::FixVersion;
use sbe_schemas::types::PhaseReason;

/// `rptSeq` of the last change included in a message. (83 is not a field of W and X in FIX 4.4.)
pub(crate) const TAG_RPT_SEQ: u16 = 5025;
/// State of the book. Absent: complete; `2`: unknown, it is being recovered.
pub(crate) const TAG_BOOK_STATE: u16 = 5024;

/// Largest response to one message.
pub(crate) const REPLY_BYTES_MAX: usize = 4096;
/// Largest message without its entries.
pub const FRAME_BYTES_MAX: usize = 512;
/// Largest entry.
pub const ENTRY_BYTES_MAX: usize = 256;
/// Bytes of the message, or no room.
pub type Written = Result<usize, Full>;

/// Header fields: sender, target, number and time.
#[derive(Clone, Copy, Debug)]
pub struct Envelope<'a> {
    /// The venue's CompID.
    pub venue: &'a [u8],
    /// The client's CompID.
    pub client: &'a [u8],
    /// MsgSeqNum (34).
    pub number: u64,
    /// SendingTime (52), nanoseconds UTC.
    pub now: u64,
    /// The client has requested the venue's own tags.
    pub venue_tags: bool,
}

/// Responses to one message or to a timer. Their number is bounded, and they are sent before the
/// next message is read.
pub struct Replies {
    bytes: Box<[u8; REPLY_BYTES_MAX]>,
    len: usize,
}

impl Default for Replies {
    fn default() -> Self {
        Self { bytes: Box::new([0; REPLY_BYTES_MAX]), len: 0 }
    }
}

impl Replies {
    /// Appends the message that `write` writes. `false`: no room, which cannot happen with two
    /// answers.
    pub fn push(&mut self, write: impl FnOnce(&mut [u8]) -> Written) -> bool {
        let room = self.bytes.get_mut(self.len..).unwrap_or_default();
        let written = write(room);
        self.len += written.unwrap_or(0);
        written.is_ok()
    }

    /// The collected bytes.
    pub fn bytes(&self) -> &[u8] {
        self.bytes.get(..self.len).unwrap_or(&[])
    }

    /// Empties the buffer.
    pub fn clear(&mut self) {
        self.len = 0;
    }
}

fn begin<'b>(msg_type: &[u8], envelope: &Envelope<'_>, buffer: &'b mut [u8]) -> Writer<'b> {
    begin_header(msg_type, envelope, None, buffer)
}

fn begin_header<'b>(
    msg_type: &[u8],
    envelope: &Envelope<'_>,
    resent_at: Option<u64>,
    buffer: &'b mut [u8],
) -> Writer<'b> {
    let Envelope { venue, client, number, now: time, .. } = *envelope;
    let mut w = Writer::begin(buffer, msg_type);
    let header = Header { venue, client, number, time, resent_at, poss_resend: false };
    header.write(&mut w, None);
    w
}

fn end(w: Writer<'_>) -> Written {
    w.finish().map(<[u8]>::len)
}

/// Writes a session message; `write` writes its body.
pub(crate) fn session_message(
    msg_type: &[u8],
    envelope: &Envelope<'_>,
    buffer: &mut [u8],
    write: impl FnOnce(&mut Writer<'_>),
) -> Written {
    let mut w = begin(msg_type, envelope, buffer);
    write(&mut w);
    end(w)
}

/// SequenceReset (4) as gap fill, from the envelope's number to `next` - 1.
pub fn gap_fill(envelope: &Envelope<'_>, next: u64, buffer: &mut [u8]) -> Written {
    let mut w = begin_header(msg_type::SEQUENCE_RESET, envelope, Some(envelope.now), buffer);
    session::gap_fill(&mut w, next);
    end(w)
}

/// News (B): the venue is about to stop.
pub(crate) fn news_of_the_end(envelope: &Envelope<'_>, buffer: &mut [u8]) -> Written {
    let mut w = begin(msg_type::NEWS, envelope, buffer);
    w.timestamp(tag::ORIG_TIME, envelope.now, Precision::Millis);
    w.char(tag::URGENCY, b'1');
    w.text(tag::HEADLINE, b"the venue stops");
    w.uint(tag::NO_LINES_OF_TEXT, 1);
    w.text(tag::TEXT, b"market data ends with this connection; log on again later");
    end(w)
}

/// One entry of W or X. Fields that are `None` or 0 are omitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// MDUpdateAction (279): 0 new, 1 change, 2 delete. X only.
    pub action: u8,
    /// MDEntryType (269).
    pub kind: u8,
    /// MDEntryID (278, X only): OrderID or trade.
    pub id: u64,
    /// MDEntryPx (270).
    pub price: Option<i64>,
    /// MDEntrySize (271).
    pub qty: Option<i128>,
    /// MDEntryDate, MDEntryTime (272, 273).
    pub time: u64,
    /// TradeCondition (277).
    pub condition: Option<u8>,
    /// OpenCloseSettlFlag (286).
    pub flag: Option<u8>,
    /// `id` is an OrderID (37).
    pub is_order: bool,
    /// NumberOfOrders (346).
    pub orders: u32,
}

impl Entry {
    /// An entry of this type without further fields.
    pub const fn of(action: u8, kind: u8) -> Self {
        Self {
            action,
            kind,
            id: 0,
            price: None,
            qty: None,
            time: 0,
            condition: None,
            flag: None,
            is_order: false,
            orders: 0,
        }
    }

    /// Writes the fields after the symbol (X) or after the type (W).
    fn write(&self, w: &mut Writer<'_>) {
        if let Some(price) = self.price {
            w.decimal(tag::MD_ENTRY_PX, price);
        }
        if let Some(qty) = self.qty {
            match i64::try_from(qty) {
                Ok(qty) => w.decimal(tag::MD_ENTRY_SIZE, qty),
                Err(_) => w.amount(tag::MD_ENTRY_SIZE, sbe_schemas::Amount::from_mantissa(qty)),
            }
        }
        if self.time != 0 {
            let stamp = Stamp::new(self.time, Precision::Millis);
            let (date, time) = stamp.as_bytes().split_at_checked(8).unwrap_or_default();
            w.text(tag::MD_ENTRY_DATE, date);
            w.text(tag::MD_ENTRY_TIME, time.get(1..).unwrap_or(&[]));
        }
        if let Some(condition) = self.condition {
            w.char(tag::TRADE_CONDITION, condition);
        }
        if let Some(flag) = self.flag {
            w.char(tag::OPEN_CLOSE_SETTL_FLAG, flag);
        }
        if self.is_order {
            w.uint(tag::ORDER_ID, self.id);
        }
        if self.orders != 0 {
            w.uint(tag::NUMBER_OF_ORDERS, self.orders.into());
        }
    }
}

/// MarketDataSnapshotFullRefresh (W).
pub fn snapshot(
    envelope: &Envelope<'_>,
    req_id: &[u8],
    listed: &Listed,
    entries: &[Entry],
    buffer: &mut [u8],
) -> Written {
    let mut w = begin(msg_type::MARKET_DATA_SNAPSHOT_FULL_REFRESH, envelope, buffer);
    if envelope.venue_tags {
        write_sequences(&mut w, listed.seq(), listed.rpt_seq());
        if !listed.is_live() {
            w.uint(TAG_BOOK_STATE, 2);
        }
    }
    w.text(tag::MD_REQ_ID, req_id);
    w.text(tag::SYMBOL, listed.symbol());
    w.uint(tag::NO_MD_ENTRIES, entries.len() as u64);
    for entry in entries {
        w.char(tag::MD_ENTRY_TYPE, entry.kind);
        entry.write(&mut w);
    }
    end(w)
}

/// The part of an X that differs between clients.
pub(super) fn increment_with(
    envelope: &Envelope<'_>,
    req_id: &[u8],
    (seq, rpt_seq): (u64, u64),
    buffer: &mut [u8],
    write_entries: impl FnOnce(&mut Writer<'_>),
) -> Written {
    let mut w = begin(msg_type::MARKET_DATA_INCREMENTAL_REFRESH, envelope, buffer);
    if envelope.venue_tags {
        write_sequences(&mut w, seq, rpt_seq);
    }
    w.text(tag::MD_REQ_ID, req_id);
    write_entries(&mut w);
    end(w)
}

pub(super) fn write_increment_entries(w: &mut Writer<'_>, symbol: &[u8], entries: &[Entry]) {
    w.uint(tag::NO_MD_ENTRIES, entries.len() as u64);
    for entry in entries {
        w.char(tag::MD_UPDATE_ACTION, b'0' + entry.action);
        w.char(tag::MD_ENTRY_TYPE, entry.kind);
        if entry.id != 0 {
            w.uint(tag::MD_ENTRY_ID, entry.id);
        }
        w.text(tag::SYMBOL, symbol);
        entry.write(w);
    }
}

/// Writes the log sequence and `rptSeq`. They precede the repeating group, because a parser that
/// does not know these tags would take them for its end.
fn write_sequences(w: &mut Writer<'_>, seq: u64, rpt_seq: u64) {
    if seq != 0 {
        w.uint(TAG_LOG_SEQ, seq);
    }
    w.uint(TAG_RPT_SEQ, rpt_seq);
}

/// MarketDataRequestReject (Y).
pub(crate) fn market_data_reject(
    envelope: &Envelope<'_>,
    req_id: &[u8],
    reason: u8,
    text: &[u8],
    buffer: &mut [u8],
) -> Written {
    let mut w = begin(msg_type::MARKET_DATA_REQUEST_REJECT, envelope, buffer);
    w.text(tag::MD_REQ_ID, req_id);
    if reason != super::requests::NO_REASON {
        w.char(tag::MD_REQ_REJ_REASON, reason);
    }
    w.text(tag::TEXT, text);
    end(w)
}

/// Fields of a SecurityList (y) beside its instruments.
#[derive(Clone, Copy, Debug)]
pub struct ListHead<'a> {
    /// SecurityReqID (320).
    pub req_id: &'a [u8],
    /// SecurityResponseID (322).
    pub response: u64,
    /// SecurityRequestResult (560).
    pub result: u64,
    /// TotNoRelatedSym (393).
    pub total: u64,
    /// LastFragment (893).
    pub is_last: bool,
}

/// SecurityList (y): the instruments, each with its quote currency, and those of other partitions
/// with the address for their orders.
pub(crate) fn security_list<'l>(
    envelope: &Envelope<'_>,
    head: &ListHead<'_>,
    listed: &[(&'l Listed, &'l [u8])],
    elsewhere: &[&(String, String)],
    buffer: &mut [u8],
) -> Written {
    let entry = |(listed, currency): &(&'l Listed, &'l [u8])| entry_of(listed, currency);
    described_list(envelope, head, &Vec::from_iter(listed.iter().map(entry)), elsewhere, buffer)
}

/// The entry of a SecurityList (y), as far as the instrument's definition fills it.
pub(super) fn entry_of<'l>(listed: &'l Listed, currency: &'l [u8]) -> InstrumentEntry<'l> {
    let definition = listed.definition();
    InstrumentEntry {
        symbol: listed.symbol(),
        currency,
        steps: [definition.tick_size, definition.lot_size, definition.quantity_max],
        expires_at: 0,
        description: None,
        has_details: false,
        version: FixVersion::Fix44,
    }
}

pub(super) fn described_list(
    envelope: &Envelope<'_>,
    head: &ListHead<'_>,
    listed: &[InstrumentEntry<'_>],
    elsewhere: &[&(String, String)],
    buffer: &mut [u8],
) -> Written {
    let mut w = begin(msg_type::SECURITY_LIST, envelope, buffer);
    w.text(tag::SECURITY_REQ_ID, head.req_id);
    w.uint(tag::SECURITY_RESPONSE_ID, head.response);
    w.uint(tag::SECURITY_REQUEST_RESULT, head.result);
    w.uint(tag::TOT_NO_RELATED_SYM, head.total);
    w.bool(tag::LAST_FRAGMENT, head.is_last);
    if !listed.is_empty() || !elsewhere.is_empty() {
        w.uint(tag::NO_RELATED_SYM, (listed.len() + elsewhere.len()) as u64);
    }
    listed.iter().for_each(|entry| entry.write(&mut w));
    for (symbol, address) in elsewhere {
        w.text(tag::SYMBOL, symbol.as_bytes());
        let mut text = [0; 128];
        let len = join(&mut text, &[b"orders at ", address.as_bytes()]);
        w.text(tag::TEXT, text.get(..len).unwrap_or(&[]));
    }
    end(w)
}

/// SecurityStatus (f). `listed` is `None` for an unknown instrument.
pub(crate) fn security_status(
    envelope: &Envelope<'_>,
    req_id: &[u8],
    symbol: &[u8],
    listed: Option<&Listed>,
    unsolicited: bool,
    text: &[u8],
    buffer: &mut [u8],
) -> Written {
    let mut w = begin(msg_type::SECURITY_STATUS, envelope, buffer);
    if let Some(listed) = listed.filter(|listed| envelope.venue_tags && listed.seq() != 0) {
        w.uint(TAG_LOG_SEQ, listed.seq());
    }
    w.text(tag::SECURITY_STATUS_REQ_ID, req_id);
    w.text(tag::SYMBOL, symbol);
    let status = listed.map(Listed::status);
    if let Some(status) = status {
        w.text(tag::TRADING_SESSION_SUB_ID, phase_name(status.phase));
    }
    w.bool(tag::UNSOLICITED_INDICATOR, unsolicited);
    w.uint(tag::SECURITY_TRADING_STATUS, trading_status(status.and_then(|s| s.phase)));
    w.text(tag::TEXT, if text.is_empty() { reason_text(status) } else { text });
    end(w)
}

/// Content of a TradingSessionStatus (h).
#[derive(Clone, Copy, Debug)]
pub enum Session<'a> {
    /// The session of an instrument.
    Of(&'a Listed),
    /// The request is rejected: TradSesStatusRejReason (567) and Text (58).
    Refused(u64, &'a [u8]),
}

/// TradingSessionStatus (h). Each instrument is its own trading session, with its symbol as the
/// identifier.
pub(crate) fn session_status(
    envelope: &Envelope<'_>,
    req_id: &[u8],
    session_id: &[u8],
    about: Session<'_>,
    unsolicited: bool,
    buffer: &mut [u8],
) -> Written {
    let mut w = begin(msg_type::TRADING_SESSION_STATUS, envelope, buffer);
    w.text(tag::TRAD_SES_REQ_ID, req_id);
    w.text(tag::TRADING_SESSION_ID, session_id);
    match about {
        Session::Of(listed) => {
            w.text(tag::TRADING_SESSION_SUB_ID, phase_name(listed.status().phase));
            w.bool(tag::UNSOLICITED_INDICATOR, unsolicited);
            w.uint(tag::TRAD_SES_STATUS, session_state(listed.status().phase));
            w.text(tag::TEXT, reason_text(Some(listed.status())));
        }
        Session::Refused(reason, text) => {
            w.uint(tag::TRAD_SES_STATUS, 6);
            // The dictionary of QuickFIX/J lacks 99, other.
            if reason != 99 {
                w.uint(tag::TRAD_SES_STATUS_REJ_REASON, reason);
            }
            w.text(tag::TEXT, text);
        }
    }
    end(w)
}

/// Text (58): reason of the phase.
fn reason_text(status: Option<Status>) -> &'static [u8] {
    match status.and_then(|status| status.reason) {
        Some(PhaseReason::Start) => b"start",
        Some(PhaseReason::Schedule) => b"timetable",
        Some(PhaseReason::Operator) => b"operator",
        Some(PhaseReason::PriceBand) => b"price band",
        Some(PhaseReason::AuctionEnd) => b"end of a volatility auction",
        None => b"",
    }
}
