//! Translates an event into a FIX message.
//!
//! The result depends only on the event and its details, so it is the same after a crash,
//! from another host, or on a resend. SendingTime (52) is the time of the batch that caused the
//! event. A resend has the current time in 52 and the first time in OrigSendingTime (122); all else
//! is equal. While the log's time differs from the host's clock, 52 and 122 follow the clock.
//!
//! `template/` writes the usual reports directly in each FIX version. The general encoder writes
//! every other message in FIX 4.4, for `versions/` to translate: `session.rs` has the header and
//! session messages, `reports.rs` the reports of orders, `accounts.rs` those about accounts, and
//! `texts.rs` every Text (58).

mod accounts;
mod annotations;
mod attributes;
pub mod description;
pub mod instruments;
mod lists;
mod quotes;
mod rejections;
mod reports;
pub mod session;
mod template;
pub mod texts;

use crate::directory::Directory;
use crate::fix::decimal::Printed;
use crate::fix::frame::Garbled;
use crate::fix::inbound::{
    TAG_DEAD_MAN_MS, TAG_MASS_CANCEL_ACCOUNT, TAG_MASS_CANCEL_SCOPE, TAG_POST_ONLY_SLIDE,
    TAG_TRIGGER_PRICE_TYPE, TAG_VENUE_TAGS,
};
use crate::fix::outbound::texts::{logout_text, reject_text};
use crate::fix::tables::{msg_type, tag};
use crate::fix::versions::{FixVersion, from_fix44};
use crate::fix::write::{Full, Writer};
use description::ENTRY_BYTES_MAX;
use engine::Event;
use engine::rules::admin::rename::RENAMED;
use engine::rules::partitions::routing::LOG_ON_AT_FIRST;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Boolean, Conditions, EventFlags, LogoutReason, Route, Side};
use session::{Header, ThirdParties};

/// Log sequence of the cause of the message. A tag of the venue's own.
pub const TAG_LOG_SEQ: u16 = 5022;

/// Length of the longest FIX message.
pub const MESSAGE_BYTES_MAX: usize = 1536;

/// Header data of a message.
#[derive(Clone, Copy)]
pub struct Envelope<'a> {
    /// Our CompID.
    pub venue: &'a [u8],
    /// The client's CompID.
    pub client: &'a [u8],
    /// Time of a resend, nanoseconds since 1970 UTC; `None`: sent for the first time.
    pub resent_at: Option<u64>,
    /// How far the log's time is ahead of UTC; 0 unless the host's clock was stepped.
    pub log_ahead_ns: i64,
    /// Include the venue's own tags, as the client has requested it.
    pub venue_tags: bool,
    /// The fault of the connection's first garbled message, which a Logout names.
    pub garbled: Option<Garbled>,
}

impl<'a> Envelope<'a> {
    fn header(&self, number: u64, time: u64, poss_resend: bool) -> Header<'a> {
        let Self { venue, client, resent_at, log_ahead_ns, .. } = *self;
        let time = utc_of(time, log_ahead_ns);
        let resent_at = resent_at.map(|now| utc_of(now, log_ahead_ns));
        Header { venue, client, number, time, resent_at, poss_resend }
    }
}

/// The time of the log as the host's clock had it.
fn utc_of(time: u64, log_ahead_ns: i64) -> u64 {
    time.saturating_add_signed(log_ahead_ns.saturating_neg())
}

/// What a report is written from, besides its message.
#[derive(Clone, Copy)]
struct Context<'a> {
    directory: &'a Directory,
    details: Option<&'a Event>,
    time: u64,
    /// The log sequence for which symbols are looked up, so that a resend equals its original.
    symbols_at: u64,
    version: FixVersion,
}

impl<'a> Context<'a> {
    fn padded_symbol(&self, instrument: u32) -> &'a [u8; 16] {
        self.directory.symbol_at(instrument, self.symbols_at)
    }

    fn symbol(&self, instrument: u32) -> &'a [u8] {
        text(self.padded_symbol(instrument))
    }

    #[inline]
    fn get<M: Message>(&self) -> Option<&'a M> {
        self.details?.get()
    }

    #[inline]
    fn order(&self) -> Option<&'a j::OrderDetails> {
        self.get()
    }

    /// Whether the report rejects a request whose ClOrdID another order has.
    #[inline]
    fn is_duplicate(&self) -> bool {
        self.get::<j::DuplicateDetails>().is_some()
    }

    fn request(&self) -> &'a j::RequestDetails {
        self.get().unwrap_or(&j::RequestDetails::ZERO)
    }
}

/// As [`message_in`], in FIX 4.4 and for a report without details.
///
/// # Errors
/// [`Full`]: `buffer` is smaller than [`MESSAGE_BYTES_MAX`].
pub fn message<'b>(
    event: &Event,
    envelope: &Envelope<'_>,
    directory: &Directory,
    buffer: &'b mut [u8],
) -> Result<Option<&'b [u8]>, Full> {
    message_in(FixVersion::Fix44, (event, None), envelope, directory, buffer)
}

/// Writes a report with its details into `buffer`; `Ok(None)`: FIX clients do not get it.
///
/// # Errors
/// [`Full`]: `buffer` is smaller than [`MESSAGE_BYTES_MAX`].
#[inline]
pub fn message_in<'b>(
    version: FixVersion,
    (event, details): (&Event, Option<&Event>),
    envelope: &Envelope<'_>,
    directory: &Directory,
    buffer: &'b mut [u8],
) -> Result<Option<&'b [u8]>, Full> {
    match template::write(version, event, details, envelope, directory, buffer) {
        Some(length) => buffer.get(..length).map(Some).ok_or(Full),
        None => general(version, event, details, envelope, directory, buffer),
    }
}

/// Writes any message, without a template.
#[inline(never)]
fn general<'b>(
    version: FixVersion,
    event: &Event,
    details: Option<&Event>,
    envelope: &Envelope<'_>,
    directory: &Directory,
    buffer: &'b mut [u8],
) -> Result<Option<&'b [u8]>, Full> {
    if let Some(annotated) = details.and_then(Event::get::<j::AnnotatedDetails>) {
        let (details, annotation) = engine::log::annotation::unpack(annotated);
        let plain = &mut [0; MESSAGE_BYTES_MAX];
        let plain =
            message_in(version, (event, Some(&Event::of(&details))), envelope, directory, plain)?;
        return plain
            .map(|report| annotations::append(version, report, &annotation, buffer))
            .transpose();
    }
    let is_renamed = event.get::<oe::ExecutionReportRestated>().is_some_and(|m| m.cause == RENAMED);
    let symbols_at = event.head.seq.get().saturating_add(is_renamed.into());
    let context = Context { directory, details, time: event.transact_time(), symbols_at, version };
    if version == FixVersion::Fix44 {
        write(event, &context, envelope, buffer)
    } else {
        translate(event, &context, envelope, buffer)
    }
}

#[inline(never)]
fn translate<'b>(
    event: &Event,
    context: &Context<'_>,
    envelope: &Envelope<'_>,
    buffer: &'b mut [u8],
) -> Result<Option<&'b [u8]>, Full> {
    write(event, context, envelope, &mut [0; MESSAGE_BYTES_MAX + ENTRY_BYTES_MAX])?
        .map(|message| from_fix44(context.version, message, buffer))
        .transpose()
}

fn write<'b>(
    event: &Event,
    context: &Context<'_>,
    envelope: &Envelope<'_>,
    buffer: &'b mut [u8],
) -> Result<Option<&'b [u8]>, Full> {
    let Some(msg_type) = msg_type_of(event, context) else { return Ok(None) };
    let order = reports::order_echo(event);
    let copy_of = order.as_ref().and_then(|order| order.copy_of);
    let mut w = begin(event, msg_type, copy_of, envelope, context.directory, buffer);
    if event.template().0 == oe::SCHEMA_ID {
        reports::report(&mut w, event, order.as_ref(), context);
    } else if let Some(status) = event.get() {
        lists::status(&mut w, status, context);
    } else {
        write_session_message(&mut w, event, envelope.garbled);
    }
    if envelope.venue_tags {
        write_venue_tags(&mut w, event, context);
    }
    w.finish().map(Some)
}

/// A gap fill in place of the messages `from` to `next` - 1. `time` is that of the first of them.
///
/// # Errors
/// [`Full`]: `buffer` is smaller than [`MESSAGE_BYTES_MAX`].
pub fn gap_fill<'b>(
    from: u64,
    next: u64,
    time: u64,
    envelope: &Envelope<'_>,
    buffer: &'b mut [u8],
) -> Result<&'b [u8], Full> {
    let mut w = Writer::begin(buffer, msg_type::SEQUENCE_RESET);
    envelope.header(from, time, false).write(&mut w, None);
    session::gap_fill(&mut w, next);
    w.finish()
}

fn msg_type_of(event: &Event, context: &Context<'_>) -> Option<&'static [u8]> {
    const SESSION: u16 = j::SCHEMA_ID;
    const ORDERS: u16 = oe::SCHEMA_ID;
    Some(match event.template() {
        (SESSION, j::LogonAccepted::TEMPLATE_ID) => msg_type::LOGON,
        (SESSION, j::LogoutSent::TEMPLATE_ID) => msg_type::LOGOUT,
        (SESSION, j::HeartbeatSent::TEMPLATE_ID) => msg_type::HEARTBEAT,
        (SESSION, j::TestRequestSent::TEMPLATE_ID) => msg_type::TEST_REQUEST,
        (SESSION, j::ResendRequestSent::TEMPLATE_ID) => msg_type::RESEND_REQUEST,
        (SESSION, j::SessionRejectSent::TEMPLATE_ID) => msg_type::REJECT,
        (ORDERS, oe::CancelReject::TEMPLATE_ID) => msg_type::ORDER_CANCEL_REJECT,
        (ORDERS, oe::BusinessReject::TEMPLATE_ID) => msg_type::BUSINESS_MESSAGE_REJECT,
        (ORDERS, oe::MassActionReport::TEMPLATE_ID) => msg_type::ORDER_MASS_CANCEL_REPORT,
        (
            ORDERS,
            oe::PositionReport::TEMPLATE_ID
            | oe::BalanceReport::TEMPLATE_ID
            | oe::TradeReport::TEMPLATE_ID,
        ) => return accounts::msg_type_of(event),
        (SESSION, j::ListStatus::TEMPLATE_ID) => msg_type::LIST_STATUS,
        (ORDERS, oe::QuoteAck::TEMPLATE_ID) => quotes::msg_type_of(context.request()),
        (ORDERS, oe::InstrumentInfo::TEMPLATE_ID) => instruments::msg_type_of(context.request()),
        (ORDERS, _) => msg_type::EXECUTION_REPORT,
        _ => return None,
    })
}

fn begin<'b>(
    event: &Event,
    msg_type: &[u8],
    copy_of: Option<u32>,
    envelope: &Envelope<'_>,
    directory: &Directory,
    buffer: &'b mut [u8],
) -> Writer<'b> {
    let mut w = Writer::begin(buffer, msg_type);
    let poss_resend = event.head.flags.has(EventFlags::POSS_RESEND);
    let mut parties = None;
    if let Some(reject) = event.get::<j::SessionRejectSent>() {
        let names = |r: &Route| [r.comp_id, r.sub_id, r.location_id];
        let on_behalf_of = names(&reject.on_behalf_of);
        let deliver_to = names(&reject.deliver_to);
        parties = Some(ThirdParties { on_behalf_of, deliver_to });
    } else if let Some(session) = copy_of {
        let comp_id = fill_text(directory.comp_id(session)).unwrap_or_default();
        let [hub_firm, ..] = *directory.route(event.third_party());
        let on_behalf_of = [comp_id, hub_firm, [0; 24]];
        parties = Some(ThirdParties { on_behalf_of, ..ThirdParties::default() });
    } else if event.third_party() != 0 {
        let deliver_to = *directory.route(event.third_party());
        parties = Some(ThirdParties { deliver_to, ..ThirdParties::default() });
    }
    let number = event.head.number.get();
    let time = event.head.time.get();
    envelope.header(number, time, poss_resend).write(&mut w, parties.as_ref());
    w
}

fn write_session_message(w: &mut Writer<'_>, event: &Event, garbled: Option<Garbled>) {
    if let Some(m) = event.get::<j::HeartbeatSent>() {
        session::heartbeat(w, text(&m.test_req_id));
    } else if let Some(m) = event.get::<j::LogonAccepted>() {
        session::logon(w, m.heartbeat_s.get(), m.reset_seq_num.known() == Some(Boolean::True));
        if m.next_expected.get() != 0 {
            w.uint(tag::NEXT_EXPECTED_MSG_SEQ_NUM, m.next_expected.get());
        }
    } else if let Some(m) = event.get::<j::TestRequestSent>() {
        session::test_request(w, m.test_req_id.get());
    } else if let Some(m) = event.get::<j::ResendRequestSent>() {
        session::resend_request(w, m.begin_seq_no.get(), m.end_seq_no.get());
    } else if let Some(m) = event.get::<j::LogoutSent>() {
        logout(w, m, garbled);
    } else if let Some(m) = event.get::<j::SessionRejectSent>() {
        let ref_tag = m.ref_tag.get().map(i64::from);
        session::reject(w, m.ref_seq_num.get(), text(&m.ref_msg_type), m.reason, ref_tag);
    }
}

/// Tags that stock dictionaries do not know: the log sequence of the cause, and what the client has
/// set with the venue's own tags.
fn write_venue_tags(w: &mut Writer<'_>, event: &Event, context: &Context<'_>) {
    let new = event.get::<oe::ExecutionReportNew>().map(|m| (m.conditions, m.side));
    let status =
        || Some((context.order()?.conditions, event.get::<oe::ExecutionReportStatus>()?.side));
    if let Some(m) = event.get::<j::LogonAccepted>() {
        w.bool(TAG_VENUE_TAGS, true);
        if m.dead_man_ms.get() != 0 {
            w.uint(TAG_DEAD_MAN_MS, m.dead_man_ms.get().into());
        }
    } else if let Some((conditions, side)) = new.or_else(status) {
        if conditions.has(Conditions::POST_ONLY_SLIDE) {
            w.bool(TAG_POST_ONLY_SLIDE, true);
        }
        if conditions.has(Conditions::BY_QUOTE) {
            let is_buyer = side.known() == Some(Side::Buy);
            w.char(TAG_TRIGGER_PRICE_TYPE, if is_buyer { b'1' } else { b'3' });
        }
    } else if let Some(m) = event.get::<oe::MassActionReport>() {
        w.uint(TAG_MASS_CANCEL_SCOPE, m.scope.0.into());
        w.text(TAG_MASS_CANCEL_ACCOUNT, text(&m.account));
    } else if let Some(m) = event.read::<oe::PositionReport>() {
        accounts::open_quantities(w, &m);
    } else if let Some(m) = event.read::<oe::BalanceReport>() {
        accounts::fees(w, &m);
    }
    if event.template().0 == oe::SCHEMA_ID && event.get::<oe::BusinessReject>().is_none() {
        w.uint(TAG_LOG_SEQ, event.head.seq.get());
    }
}

fn logout(w: &mut Writer<'_>, m: &j::LogoutSent, garbled: Option<Garbled>) {
    match m.reason.known() {
        Some(reason @ (LogoutReason::MsgSeqNumTooLow | LogoutReason::NextExpectedTooHigh)) => {
            let expected = m.expected.get();
            let received = m.received.get();
            session::logout_with_numbers(w, logout_text(reason), expected, received);
        }
        Some(reason @ LogoutReason::MessagesMissing) => {
            let [first, last] = [m.expected, m.received].map(|number| Printed::uint(number.get()));
            let [first, last] = [first.as_bytes(), last.as_bytes()];
            match garbled.map(|why| why.text().as_bytes()) {
                Some(why) => session::logout_joined(
                    w,
                    &[texts::GARBLED, why, b": messages ", first, b" to ", last],
                ),
                None => session::logout_joined(w, &[logout_text(reason), first, b" to ", last]),
            }
        }
        Some(LogoutReason::Answer) => session::logout_response(w, garbled),
        Some(reason @ LogoutReason::InvalidLogon) => {
            let tag = Printed::uint(m.expected.get());
            let why = reject_text(m.received.get().try_into().unwrap_or(u8::MAX));
            // Some engines cannot read a value of 64 bytes.
            let intro = if why.len() > 31 { b"Logon: " } else { logout_text(reason) };
            session::logout_joined(w, &[intro, why, b" (", tag.as_bytes(), b")"]);
        }
        Some(reason) => session::logout(w, logout_text(reason)),
        None if m.reason == LOG_ON_AT_FIRST => session::logout(w, texts::LOG_ON_AT_FIRST),
        None => {}
    }
}
