//! Translates a FIX message of a client into one command of the log.
//!
//! Anything wrong with a well-framed message becomes a *verdict* in the command. Only the engine
//! answers, because it numbers the rejects. Checks run in this order: MsgSeqNum, CompIDs,
//! SendingTime, OrigSendingTime, the dictionary, what the venue supports. docs/fix/sessions.md has
//! the rules. Next: `reader.rs`, through which every request is read, and `attributes.rs`.
//!
//! This is the *general decoder*. `shapes/` reuses its commands for similar orders, cancels and
//! replaces, so a new check that relates two fields, or a field and the instrument, must also be
//! added to `shapes/learn.rs`.

mod accounts;
mod annotations;
mod attributes;
mod lists;
pub mod notices;
mod orders;
mod parties;
mod queries;
mod quotes;
mod reader;
pub mod rejected_field;
pub mod shapes;

pub use crate::fix::dictionary::borrowed::{
    TAG_CONTINGENCY_TYPE, TAG_PEG_PRICE_TYPE, TAG_RULE_80A, TAG_TRIGGER_PRICE_TYPE,
};
pub use crate::fix::syntax::{is_session_message, msg_type_of};
pub use attributes::{TAG_POST_ONLY_SLIDE, TAG_SELF_TRADE};
pub use parties::PARTY_ROLES;
pub use queries::{DAY_SESSION, TAG_MASS_CANCEL_ACCOUNT, TAG_MASS_CANCEL_SCOPE};
pub(crate) use reader::NO_SYMBOL;

use crate::command_slot::Slot;
use crate::directory::Directory;
use crate::fix::decimal::parse_uint;
use crate::fix::outbound::description::TAG_INSTRUMENT_DETAILS;
use crate::fix::outbound::texts::LIST_TOO_LONG;
use engine::log::command::{FOR_CUSTOMER, TAG_CANCEL_RESTRICTIONS};

use crate::fix::dictionary;
use crate::fix::fields::{Fields, Reason, Rejection};
use crate::fix::tables::{msg_type, tag};
use crate::fix::time::{TimeError, parse_timestamp};
use crate::fix::validate::check;
use sbe_schemas::header::Message;
use sbe_schemas::header::fill_text;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Boolean, BooleanCode, BusinessRejectReason, CommandFlags, CommandHead, FixVersion, RefTag,
    Route, Verdict,
};

/// Cancel on disconnect, set at logon: `Y`, `L` (not after a Logout of the client) or `N`. A tag of
/// the venue's own.
pub(crate) const TAG_CANCEL_ON_DISCONNECT: u16 = 8013;
// FIX reserves these numbers for users.
const _: () = assert!(TAG_CANCEL_ON_DISCONNECT >= 5000 && TAG_CANCEL_ON_DISCONNECT <= 9999);
/// Dead-man timer in milliseconds, set at logon. A tag of the venue's own.
pub(crate) const TAG_DEAD_MAN_MS: u16 = 5023;

/// `Y` at logon: messages to this client include the venue's own tags. Otherwise they have only
/// tags that stock FIX 4.4 dictionaries know. A tag of the venue's own.
pub const TAG_VENUE_TAGS: u16 = 5026;

/// Binance's DropCopyFlag. Here only the configuration makes a session a drop copy.
const TAG_DROP_COPY_FLAG: u16 = 9406;

/// The tags outside FIX 4.4 that the venue reads.
const OWN_TAGS: [u16; 14] = [
    attributes::TAG_BINANCE_SELF_TRADE,
    TAG_CANCEL_RESTRICTIONS,
    TAG_INSTRUMENT_DETAILS,
    TAG_PEG_PRICE_TYPE,
    TAG_RULE_80A,
    TAG_CONTINGENCY_TYPE,
    TAG_TRIGGER_PRICE_TYPE,
    TAG_VENUE_TAGS,
    TAG_CANCEL_ON_DISCONNECT,
    TAG_DEAD_MAN_MS,
    TAG_POST_ONLY_SLIDE,
    TAG_SELF_TRADE,
    TAG_MASS_CANCEL_SCOPE,
    TAG_MASS_CANCEL_ACCOUNT,
];

/// SessionRejectReason (373): CompID problem.
const COMP_ID_PROBLEM: u8 = 9;
/// SessionRejectReason (373): SendingTime accuracy problem.
const SENDING_TIME_ACCURACY: u8 = 10;
/// Origin of a third party's message: CompID, SubID, LocationID.
const ON_BEHALF_OF: [u16; 3] =
    [tag::ON_BEHALF_OF_COMP_ID, tag::ON_BEHALF_OF_SUB_ID, tag::ON_BEHALF_OF_LOCATION_ID];
/// Destination of a third party's message.
const DELIVER_TO: [u16; 3] =
    [tag::DELIVER_TO_COMP_ID, tag::DELIVER_TO_SUB_ID, tag::DELIVER_TO_LOCATION_ID];

/// What a message is checked against.
#[derive(Clone, Copy, Debug)]
pub struct Expected<'a> {
    /// SenderCompID (49) of this client.
    pub client: &'a [u8],
    /// Our CompID.
    pub venue: &'a [u8],
    /// Current time, nanoseconds since 1970 UTC.
    pub now: u64,
    /// Largest difference between SendingTime (52) and `now`.
    pub sending_time_tolerance_ns: u64,
    /// The client exceeds its soft rate: application messages are rejected.
    pub throttled: bool,
    /// The venue accepts no new orders and replaces at the moment.
    pub refuses_orders: bool,
    /// OnBehalfOfCompID (115) is the session for which this client sends a request.
    pub acts_for_others: bool,
}

/// A verdict that is not `Fine`.
#[derive(Clone, Copy, Debug)]
pub struct Violation {
    /// What the session does with the message.
    pub verdict: Verdict,
    /// Reason code of the reject.
    pub reason: u8,
    /// RefTagID (371).
    pub tag: Option<i32>,
}

pub(crate) const fn reject(reason: Reason, tag: u16) -> Violation {
    Violation { verdict: Verdict::SessionReject, reason: reason as u8, tag: Some(tag as i32) }
}

const fn fatal(reason: u8, tag: u16) -> Violation {
    Violation { verdict: Verdict::Fatal, reason, tag: Some(tag as i32) }
}

const fn business(verdict: Verdict, reason: u8) -> Violation {
    Violation { verdict, reason, tag: None }
}

impl From<Rejection> for Violation {
    fn from(Rejection { reason, tag }: Rejection) -> Self {
        Self { verdict: Verdict::SessionReject, reason: reason as u8, tag }
    }
}

/// Writes the command for a message into `slot`. `head` has the session, the connection and the
/// time of arrival.
pub fn command(
    fields: &Fields<'_>,
    msg_type: &[u8],
    mut head: CommandHead,
    expected: &Expected<'_>,
    directory: &Directory,
    slot: &mut Slot,
) {
    let flag = |tag| fields.get(tag) == Some(b"Y");
    head.flags = CommandFlags::EMPTY;
    if flag(tag::POSS_DUP_FLAG) {
        head.flags = head.flags.with(CommandFlags::POSS_DUP);
    }
    if flag(tag::POSS_RESEND) {
        head.flags = head.flags.with(CommandFlags::POSS_RESEND);
    }
    let is_routed = ON_BEHALF_OF.iter().any(|tag| fields.seen().contains(*tag))
        && !is_session_message(msg_type);
    let named =
        if is_routed { mark_third_party(fields, &mut head, expected, directory) } else { Ok(()) };

    // The first check that fails decides the verdict.
    let number = fields.get(tag::MSG_SEQ_NUM).and_then(|value| parse_uint(value).ok());
    head.msg_seq_num.set(number.unwrap_or(0));
    let checked = check_session(fields, msg_type, number, expected)
        .and_then(|()| check(fields).map_err(Violation::from))
        .and_then(|()| check_own_tags_unique(fields))
        .and(named)
        .and_then(|()| match check_rate(msg_type, expected) {
            Ok(()) => translate(fields, msg_type, head, expected, directory, slot),
            Err(refusal) => translate_refused(fields, msg_type, head, refusal, directory, slot),
        });
    match checked {
        Err(violation) => write_rejected(fields, msg_type, head, violation, slot),
        Ok(()) if !head.flags.has(CommandFlags::ON_BEHALF_OF) => {}
        Ok(()) if head.flags.has(CommandFlags::ON_BEHALF_OF_ROUTE) => {
            if !slot.put_route(&route(fields, ON_BEHALF_OF)) {
                write_rejected(
                    fields,
                    msg_type,
                    head,
                    business(Verdict::BusinessReject, LIST_TOO_LONG),
                    slot,
                );
            }
        }
        Ok(()) => slot.put_tail(route(fields, ON_BEHALF_OF).comp_id),
    }
}

/// In OnBehalfOfCompID (115), before the number of a customer's account. No CompID has a space.
pub const CUSTOMER_PREFIX: &str = "account ";

/// The account number, from 1, in the name of a customer.
pub fn customer_number(name: &[u8]) -> Option<u32> {
    let number = parse_uint(name.strip_prefix(CUSTOMER_PREFIX.as_bytes())?).ok()?;
    u32::try_from(number).ok().filter(|number| (1..FOR_CUSTOMER).contains(number))
}

/// Marks in `head` for whom an application message is: another session, a customer, or a third party
/// whose route the responses must return.
#[cold]
fn mark_third_party(
    fields: &Fields<'_>,
    head: &mut CommandHead,
    expected: &Expected<'_>,
    directory: &Directory,
) -> Result<(), Violation> {
    let Route { comp_id, sub_id, location_id } = route(fields, ON_BEHALF_OF);
    let is_given = |tag| fields.get(tag).is_some_and(|value| !value.is_empty());
    if expected.acts_for_others {
        let customer = customer_number(sbe_schemas::header::text(&comp_id))
            .map(|number| FOR_CUSTOMER + number);
        let named = customer.or_else(|| directory.session(&comp_id));
        head.set_on_behalf_of(named.unwrap_or(0));
        let is_unknown = named.is_none() && is_given(tag::ON_BEHALF_OF_COMP_ID);
        return if is_unknown {
            Err(reject(Reason::ValueIsIncorrect, tag::ON_BEHALF_OF_COMP_ID))
        } else {
            Ok(())
        };
    }
    let mut parts = ON_BEHALF_OF.into_iter().zip([comp_id, sub_id, location_id]);
    if let Some((tag, _)) = parts.find(|(tag, stored)| is_given(*tag) && stored[0] == 0) {
        return Err(reject(Reason::ValueIsIncorrect, tag));
    }
    let has_more = sub_id[0] | location_id[0] != 0;
    if comp_id[0] != 0 || has_more {
        head.flags = head.flags.with(CommandFlags::ON_BEHALF_OF);
    }
    if has_more {
        head.flags = head.flags.with(CommandFlags::ON_BEHALF_OF_ROUTE);
    }
    Ok(())
}

#[cold]
fn write_rejected(
    fields: &Fields<'_>,
    msg_type: &[u8],
    mut head: CommandHead,
    violation: Violation,
    slot: &mut Slot,
) {
    let is_reject = matches!(msg_type, msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT);
    if is_reject && violation.verdict == Verdict::SessionReject {
        // A Reject never gets a Reject, even if it is malformed.
        return slot.set(&j::PeerReject { head, ref_seq_num: 0.into() });
    }
    head.verdict = violation.verdict.into();
    head.reason = violation.reason;
    let printable = |value: &&[u8]| value.iter().all(u8::is_ascii_graphic);
    let ref_id = [tag::CL_ORD_ID, tag::LIST_ID, tag::QUOTE_ID]
        .into_iter()
        .find_map(|tag| fields.get(tag))
        .filter(printable)
        .and_then(fill_text::<36>);
    slot.set(&j::Refused {
        head,
        ref_msg_type: Some(msg_type).filter(printable).and_then(fill_text::<8>).unwrap_or([0; 8]),
        ref_id: ref_id.unwrap_or([0; 36]),
        ref_tag: RefTag::new(violation.tag),
        on_behalf_of: route(fields, ON_BEHALF_OF),
        deliver_to: route(fields, DELIVER_TO),
        ref_template: 0.into(),
    });
}

/// A message with another BeginString (8) on a live session. Its other fields are not read.
pub fn other_version(mut head: CommandHead) -> Slot {
    head.verdict = Verdict::OtherVersion.into();
    Slot::of(&j::Refused { head, ref_tag: RefTag::NULL, ..j::Refused::ZERO })
}

/// CompID, SubID and LocationID of a third party; values that are too long are left out.
fn route(fields: &Fields<'_>, tags: [u16; 3]) -> Route {
    let printable = |value: &&[u8]| value.iter().all(|byte| matches!(byte, b' '..=b'~'));
    let [comp_id, sub_id, location_id] =
        tags.map(|tag| fields.get(tag).filter(printable).and_then(fill_text).unwrap_or_default());
    Route { comp_id, sub_id, location_id }
}

/// Header checks that FIX 4.4 vol. 2 puts before all others.
pub fn check_session(
    fields: &Fields<'_>,
    msg_type: &[u8],
    number: Option<u64>,
    expected: &Expected<'_>,
) -> Result<(), Violation> {
    // A SequenceReset-Reset is applied whatever its number is, and some engines send none.
    let any_number =
        msg_type == msg_type::SEQUENCE_RESET && fields.get(tag::GAP_FILL_FLAG) != Some(b"Y");
    if number.is_none_or(|number| number == 0 && !any_number) {
        let reason = match fields.get(tag::MSG_SEQ_NUM) {
            None => Reason::RequiredTagMissing,
            Some([]) => Reason::TagSpecifiedWithoutValue,
            Some(_) if number.is_some() => Reason::ValueIsIncorrect,
            Some(_) => Reason::IncorrectDataFormat,
        };
        return Err(fatal(reason as u8, tag::MSG_SEQ_NUM));
    }
    let comp_ids = [(tag::SENDER_COMP_ID, expected.client), (tag::TARGET_COMP_ID, expected.venue)];
    for (tag, expected_comp_id) in comp_ids {
        match fields.get(tag) {
            None => return Err(reject(Reason::RequiredTagMissing, tag)),
            Some([]) => return Err(reject(Reason::TagSpecifiedWithoutValue, tag)),
            Some(comp_id) if comp_id != expected_comp_id => {
                return Err(fatal(COMP_ID_PROBLEM, tag));
            }
            Some(_) => {}
        }
    }
    let sent = match fields.get(tag::SENDING_TIME).map(parse_timestamp) {
        Some(Ok(sent)) => sent,
        // A valid time outside the supported years, such as 1969 or 9999.
        Some(Err(TimeError::Range)) => return Err(fatal(SENDING_TIME_ACCURACY, tag::SENDING_TIME)),
        // Missing or malformed: the dictionary check gives a better reason.
        None | Some(Err(TimeError::Format)) => return Ok(()),
    };
    if sent.abs_diff(expected.now) > expected.sending_time_tolerance_ns {
        return Err(fatal(SENDING_TIME_ACCURACY, tag::SENDING_TIME));
    }
    if fields.get(tag::POSS_DUP_FLAG) != Some(b"Y") {
        return Ok(());
    }
    match fields.get(tag::ORIG_SENDING_TIME) {
        // Some engines send a gap fill without OrigSendingTime, because it replaces several
        // messages.
        None if msg_type == msg_type::SEQUENCE_RESET => Ok(()),
        None => Err(reject(Reason::RequiredTagMissing, tag::ORIG_SENDING_TIME)),
        Some(value) => match parse_timestamp(value) {
            Ok(original) if original > sent => {
                Err(fatal(SENDING_TIME_ACCURACY, tag::ORIG_SENDING_TIME))
            }
            Ok(_) => Ok(()),
            Err(_) => Err(reject(Reason::IncorrectDataFormat, tag::ORIG_SENDING_TIME)),
        },
    }
}

/// The dictionary allows user-defined tags to appear twice. The venue's own tags may not, because
/// they have an effect.
fn check_own_tags_unique(fields: &Fields<'_>) -> Result<(), Violation> {
    // Most messages have fewer than two own fields, and skip the search for each tag below.
    let is_own = |tag: &u16| dictionary::field(*tag).is_none() && OWN_TAGS.contains(tag);
    if !fields.has_undefined() || fields.tags().filter(is_own).count() < 2 {
        return Ok(());
    }
    // Each order of a list may have each of these tags once.
    let orders = fields.group(tag::NO_ORDERS);
    let is_repeated = |&tag: &u16| match tag {
        TAG_PEG_PRICE_TYPE
        | TAG_RULE_80A
        | TAG_TRIGGER_PRICE_TYPE
        | TAG_POST_ONLY_SLIDE
        | TAG_SELF_TRADE
            if orders.count() > 0 =>
        {
            orders.into_iter().any(|order| order.is_repeated(tag))
                || fields.iter().filter(|field| (field.tag, field.depth) == (tag, 0)).count() > 1
        }
        _ => fields.is_repeated(tag),
    };
    match OWN_TAGS.into_iter().find(is_repeated) {
        Some(tag) => Err(reject(Reason::TagAppearsMoreThanOnce, tag)),
        None => Ok(()),
    }
}

fn check_rate(msg_type: &[u8], expected: &Expected<'_>) -> Result<(), Violation> {
    if expected.throttled && !is_session_message(msg_type) {
        return Err(business(Verdict::Throttled, 0));
    }
    if expected.refuses_orders
        && matches!(
            msg_type,
            msg_type::NEW_ORDER_SINGLE
                | msg_type::NEW_ORDER_LIST
                | msg_type::MASS_QUOTE
                | msg_type::QUOTE
                | msg_type::ORDER_CANCEL_REPLACE_REQUEST
        )
    {
        return Err(business(Verdict::BusinessReject, BusinessRejectReason::NotAvailable.code()));
    }
    Ok(())
}

/// Keeps a valid replace whole, with the verdict of its refusal: a later cancel may name its
/// ClOrdID.
#[cold]
fn translate_refused(
    fields: &Fields<'_>,
    msg_type: &[u8],
    mut head: CommandHead,
    refusal: Violation,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Violation> {
    if msg_type != msg_type::ORDER_CANCEL_REPLACE_REQUEST {
        return Err(refusal);
    }
    head.verdict = refusal.verdict.into();
    head.reason = refusal.reason;
    let request = Request { fields: *fields, kind: msg_type, head: &head, directory };
    orders::replace_order(&request, slot).map_err(|_| refusal)
}

fn translate(
    fields: &Fields<'_>,
    msg_type: &[u8],
    head: CommandHead,
    expected: &Expected<'_>,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Violation> {
    match msg_type {
        msg_type::HEARTBEAT if notices::is_notice(fields, expected) => {
            slot.set(&notices::notice(fields, head)?);
        }
        msg_type::HEARTBEAT if notices::is_move(fields, expected) => {
            slot.set(&notices::funds_move(fields, head)?);
        }
        msg_type::HEARTBEAT => {
            slot.set(&j::Heartbeat { head });
            if let Some(Ok(id)) = fields.get(tag::TEST_REQ_ID).map(parse_uint) {
                slot.extend(&j::TestRequestSent { test_req_id: id.into() });
            }
        }
        msg_type::TEST_REQUEST => {
            let test_req_id = text(fields, tag::TEST_REQ_ID)?;
            slot.set(&j::TestRequest { head, test_req_id });
        }
        msg_type::RESEND_REQUEST => slot.set(&j::ResendRequest {
            head,
            begin_seq_no: number(fields, tag::BEGIN_SEQ_NO)?.into(),
            end_seq_no: number(fields, tag::END_SEQ_NO)?.into(),
        }),
        msg_type::SEQUENCE_RESET => slot.set(&j::SequenceReset {
            head,
            new_seq_no: number(fields, tag::NEW_SEQ_NO)?.into(),
            gap_fill: boolean(fields.get(tag::GAP_FILL_FLAG) == Some(b"Y")),
        }),
        msg_type::LOGOUT => slot.set(&j::Logout { head }),
        msg_type::LOGON => {
            logon(fields, head, slot)?;
            if fields.version() != FixVersion::Fix44 {
                slot.extend(&j::LogonTerms { version: fields.version().into() });
            }
        }
        msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT => {
            let ref_seq_num = fields.get(tag::REF_SEQ_NUM).and_then(|v| parse_uint(v).ok());
            slot.set(&j::PeerReject { head, ref_seq_num: ref_seq_num.unwrap_or(0).into() });
        }
        _ => {
            return Request { fields: *fields, kind: msg_type, head: &head, directory }
                .translate(slot);
        }
    }
    Ok(())
}

/// A valid application message.
struct Request<'a> {
    fields: Fields<'a>,
    kind: &'a [u8],
    head: &'a CommandHead,
    directory: &'a Directory,
}

impl Request<'_> {
    #[inline]
    fn translate(&self, slot: &mut Slot) -> Result<(), Violation> {
        let unsupported =
            Err(business(Verdict::BusinessReject, BusinessRejectReason::UnsupportedMessage.code()));
        match self.kind {
            msg_type::NEW_ORDER_SINGLE => orders::new_order(self, slot),
            msg_type::ORDER_CANCEL_REQUEST => orders::cancel_order(self, slot),
            msg_type::ORDER_CANCEL_REPLACE_REQUEST => orders::replace_order(self, slot),
            msg_type::NEW_ORDER_LIST => lists::new_order_list(self, slot),
            msg_type::ORDER_STATUS_REQUEST => queries::order_status(self, slot),
            msg_type::ORDER_MASS_STATUS_REQUEST => queries::mass_status(self, slot),
            msg_type::ORDER_MASS_CANCEL_REQUEST => queries::mass_cancel(self, slot),
            msg_type::REQUEST_FOR_POSITIONS => accounts::positions(self, slot),
            msg_type::TRADE_CAPTURE_REPORT_REQUEST => accounts::trades(self, slot),
            msg_type::COLLATERAL_INQUIRY => accounts::balances(self, slot),
            msg_type::LIST_CANCEL_REQUEST | msg_type::LIST_STATUS_REQUEST => {
                lists::list_request(self, slot)
            }
            msg_type::MASS_QUOTE | msg_type::QUOTE => quotes::quotes(self, slot),
            msg_type::QUOTE_CANCEL => quotes::cancel(self, slot),
            msg_type::SECURITY_LIST_REQUEST
            | msg_type::SECURITY_DEFINITION_REQUEST
            | msg_type::SECURITY_STATUS_REQUEST
            | msg_type::TRADING_SESSION_STATUS_REQUEST => queries::instruments(self, slot),
            _ => unsupported,
        }
    }
}

/// Logon (A), without its secrets.
fn logon(fields: &Fields<'_>, head: CommandHead, slot: &mut Slot) -> Result<(), Violation> {
    if fields.get(tag::ENCRYPT_METHOD) != Some(b"0") {
        return Err(reject(Reason::ValueIsIncorrect, tag::ENCRYPT_METHOD));
    }
    if fields.iter().any(|field| field.tag == TAG_DROP_COPY_FLAG && field.value != b"N") {
        return Err(reject(Reason::ValueIsIncorrect, TAG_DROP_COPY_FLAG));
    }
    let heartbeat_s = u32::try_from(number(fields, tag::HEART_BT_INT)?)
        .map_err(|_| reject(Reason::ValueIsIncorrect, tag::HEART_BT_INT))?;
    let next_expected = match fields.get(tag::NEXT_EXPECTED_MSG_SEQ_NUM) {
        None => 0,
        Some(_) => match number(fields, tag::NEXT_EXPECTED_MSG_SEQ_NUM)? {
            0 => return Err(reject(Reason::ValueIsIncorrect, tag::NEXT_EXPECTED_MSG_SEQ_NUM)),
            next => next,
        },
    };
    let dead_man_ms = match fields.get(TAG_DEAD_MAN_MS) {
        None => 0,
        Some(_) => u32::try_from(number(fields, TAG_DEAD_MAN_MS)?)
            .map_err(|_| reject(Reason::ValueIsIncorrect, TAG_DEAD_MAN_MS))?,
    };
    let on_disconnect = fields.get(TAG_CANCEL_ON_DISCONNECT);
    slot.set(&j::Logon {
        head,
        heartbeat_s: heartbeat_s.into(),
        reset_seq_num: boolean(fields.get(tag::RESET_SEQ_NUM_FLAG) == Some(b"Y")),
        cancel_on_disconnect: boolean(matches!(on_disconnect, Some(b"Y" | b"L"))),
        next_expected: next_expected.into(),
        keep_on_logout: boolean(on_disconnect == Some(b"L")),
        dead_man_ms: dead_man_ms.into(),
    });
    Ok(())
}

/// A required text that must fit.
fn text<const N: usize>(fields: &Fields<'_>, tag: u16) -> Result<[u8; N], Violation> {
    let value = fields.get(tag).ok_or(reject(Reason::RequiredTagMissing, tag))?;
    fill_text(value).ok_or(reject(Reason::ValueIsIncorrect, tag))
}

fn number(fields: &Fields<'_>, tag: u16) -> Result<u64, Violation> {
    let value = fields.get(tag).ok_or(reject(Reason::RequiredTagMissing, tag))?;
    parse_uint(value).map_err(|_| reject(Reason::ValueIsIncorrect, tag))
}

fn boolean(value: bool) -> BooleanCode {
    if value { Boolean::True.into() } else { Boolean::False.into() }
}

/// A FIX char as in our schemas: a digit as its value, anything else as its ASCII byte.
pub fn code(value: Option<&[u8]>) -> u8 {
    match value {
        Some([digit @ b'0'..=b'9']) => digit - b'0',
        Some([letter]) => *letter,
        _ => u8::MAX,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fix::fields::Scanner;

    #[test]
    fn each_own_tag_may_appear_once() {
        let repeated = |tags: &[u16]| {
            let fields: String = tags.iter().map(|tag| format!("{tag}=1\x01")).collect();
            let body = format!("35=D\x01{fields}");
            check_own_tags_unique(&Scanner::new().scan(body.as_bytes())).is_err()
        };
        assert!(!repeated(&OWN_TAGS));
        assert!(!repeated(&[20_000, 20_000, TAG_SELF_TRADE]));
        for tag in OWN_TAGS {
            assert!(repeated(&[tag, 20_000, tag]), "{tag}");
        }
    }
}
