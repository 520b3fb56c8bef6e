//! Validation: checks a scanned message against FIX 4.4, and determines the content of the Reject.
//!
//! One pass over the fields in their order. The first fault counts, whether the scan has found it
//! (tags, groups, order, duplicates: `fields.rs`) or this file (values). Missing fields have no
//! position and come last, lowest tag first. The cost is bounded by the length of the message.
//!
//! User-defined tags, from 5000 up, may occur anywhere and repeatedly; only their characters are
//! checked. A cancel may repeat fields of its order, and OrderID (37) may replace the order's
//! ClOrdID. Sessions and business rules are checked elsewhere.

use crate::fix::SOH;
use crate::fix::decimal::{self, parse_int, parse_uint};
use crate::fix::dictionary::borrowed::OF_OTHER_VERSIONS;
use crate::fix::dictionary::treatment::treatment;
use crate::fix::dictionary::{self, Field, Kind, Message, Part, Values};
use crate::fix::fields::{Fields, Placed, Reason, Rejection};
use crate::fix::tables::{HEADER, TRAILER, tag};
use crate::fix::time;
use crate::fix::versions::{FixVersion, has_value};

/// Tags reserved for agreements between firms (5000 to 9999) and within a firm (from 10000 up). FIX
/// 4.4 vol. 1, "User defined fields".
pub(super) const USER_DEFINED: std::ops::RangeFrom<u16> = 5000..;

/// PartyIDSource (447) of later versions: an LEI and a short code. Neither is a firm's number here.
pub(super) const LATER_SOURCES: [&[u8]; 2] = [b"N", b"P"];

/// PartyRole (452) of later versions: location, take-up firm, operator and investment decision maker.
pub(super) const LATER_ROLES: [&[u8]; 4] = [b"75", b"96", b"118", b"122"];

/// Checks `fields` against the dictionary.
///
/// # Errors
/// The first fault, as SessionRejectReason (373) and RefTagID (371) of the Reject.
pub fn check(fields: &Fields<'_>) -> Result<(), Rejection> {
    let is_text = all_text(fields.body());
    match fields.message() {
        Some(message) if is_text && passes_fast_check(fields, message) => Ok(()),
        message => first_fault(fields, message, is_text),
    }
}

/// Fast path for nearly all messages: printable text, only tags that FIX 4.4 defines for the
/// message, none missing, and valid values. False: the message differs in one of these or has a
/// fault, which the slow path finds.
fn passes_fast_check(fields: &Fields<'_>, message: &Message) -> bool {
    let Message { body, .. } = message;
    fields.fault().is_none()
        && fields.seen().is_within([&HEADER.fields, &body.fields, &TRAILER.fields])
        && fields.seen().has_all([&HEADER.required, &body.required, &TRAILER.required])
        && fields.values_to_validate().all(|(tag, value)| {
            dictionary::field(tag).is_some_and(|field| check_value(field, value, true).is_ok())
        })
}

/// The slow path: checks field by field in their order.
fn first_fault(
    fields: &Fields<'_>,
    message: Option<&Message>,
    is_text: bool,
) -> Result<(), Rejection> {
    let (fault_at, fault) = match fields.fault() {
        Some((index, rejection)) => (index, Err(rejection)),
        None => (usize::MAX, Ok(())),
    };
    for (index, field) in fields.iter().enumerate() {
        if index == fault_at {
            return fault;
        }
        match check_field(&field, message, is_text) {
            Ok(()) => {}
            // The value is valid in the client's FIX version. If the venue does not support it, the
            // request is rejected later.
            Err(Reason::ValueIsIncorrect)
                if has_value(fields.version(), field.tag, field.value) => {}
            Err(Reason::InvalidMsgType) if has_value(fields.version(), field.tag, field.value) => {
                return Ok(());
            }
            Err(reason) => return Err(Rejection { reason, tag: Some(field.tag.into()) }),
        }
    }
    fault?;

    // All fields are valid. Find the first required one that is missing.
    let body = message.map(|message| &message.body.required);
    let mut seen = *fields.seen();
    let by_order_id = match message.map_or("", |message| message.msg_type) {
        "F" | "G" => Some(tag::ORIG_CL_ORD_ID),
        "H" => Some(tag::CL_ORD_ID),
        _ => None,
    };
    if let Some(replaced_tag) = by_order_id
        && seen.contains(tag::ORDER_ID)
    {
        seen.insert(replaced_tag);
    }
    if fields.version() == FixVersion::Fix50Sp2 {
        // Optional there, in RequestForPositions (AN) and QuoteCancel (Z).
        for tag in [tag::ACCOUNT, tag::ACCOUNT_TYPE, tag::QUOTE_ID] {
            seen.insert(tag);
        }
    }
    [Some(&HEADER.required), body, Some(&TRAILER.required)]
        .into_iter()
        .flatten()
        .find_map(|required| required.first_not_in(&seen))
        .map_or(Ok(()), |tag| {
            Err(Rejection { reason: Reason::RequiredTagMissing, tag: Some(tag.into()) })
        })
}

/// `is_text`: the whole message was checked for printable text before.
fn check_field(
    placed: &Placed<'_>,
    message: Option<&Message>,
    is_text: bool,
) -> Result<(), Reason> {
    let &Placed { tag, value, depth } = placed;
    let Some(field) = dictionary::field(tag) else {
        return match tag {
            _ if !USER_DEFINED.contains(&tag) && !OF_OTHER_VERSIONS.contains(&tag) => {
                Err(Reason::InvalidTagNumber)
            }
            _ if is_text || all_text(value) => Ok(()),
            _ => Err(Reason::IncorrectDataFormat),
        };
    };
    let Some(message) = message else {
        return Err(Reason::InvalidMsgType);
    };
    // Inside groups, the scan has already matched the tag with its group.
    let is_header_or_trailer = dictionary::class(tag).part() != Part::Body;
    let is_defined_for_message = depth > 0
        || is_header_or_trailer
        || message.body.fields.contains(tag)
        || treatment(message.msg_type.as_bytes(), tag).is_some();
    if !is_defined_for_message {
        return Err(Reason::TagNotDefinedForThisMessageType);
    }
    check_value(field, value, is_text)
        .or_else(|reason| if is_tolerated(tag, field, value) { Ok(()) } else { Err(reason) })
}

/// A party's source or role, which later versions list; or a valid number that the venue cannot
/// represent, which rejects the order and not the message.
fn is_tolerated(tag: u16, field: &Field, value: &[u8]) -> bool {
    let digits = value.strip_prefix(b"-").unwrap_or(value);
    let is_number = digits.splitn(2, |byte| *byte == b'.').flatten().all(u8::is_ascii_digit)
        && digits.iter().any(u8::is_ascii_digit);
    let is_role = tag == tag::PARTY_ROLE && LATER_ROLES.contains(&value);
    field.kind == Kind::Float && is_number
        || is_role
        || tag == tag::PARTY_ID_SOURCE && LATER_SOURCES.contains(&value)
}

/// Whether a printable value is valid for a field of FIX 4.4.
pub(super) fn is_valid(tag: u16, value: &[u8]) -> bool {
    dictionary::field(tag).is_some_and(|field| check_value(field, value, true).is_ok())
}

#[inline(always)]
fn check_value(field: &Field, value: &[u8], is_text: bool) -> Result<(), Reason> {
    let well_formed = match field.kind {
        Kind::Data | Kind::Undefined => true,
        Kind::Text | Kind::Multi => is_text || all_text(value),
        Kind::Char => value.len() == 1 && (is_text || all_text(value)),
        Kind::Bool => matches!(value, b"Y" | b"N"),
        Kind::Int => parse_int(value).is_ok(),
        Kind::SeqNum | Kind::NumInGroup | Kind::Length => parse_uint(value).is_ok(),
        Kind::Float => decimal::parse(value).is_ok(),
        // A time outside the range of nanoseconds (99991231-…, "never") is still a valid time.
        Kind::UtcTimestamp => time::is_timestamp(value),
        Kind::UtcTimeOnly => time::parse_time(value).is_ok(),
        Kind::Date => time::parse_date(value).is_ok(),
        Kind::MonthYear => time::is_month_year(value),
    };
    if !well_formed {
        return Err(Reason::IncorrectDataFormat);
    }
    let listed = match (field.kind, field.values) {
        (_, Values::Any) => true,
        (Kind::Multi, values) => value.split(|&byte| byte == b' ').all(|one| values.contain(one)),
        (_, values) => values.contain(value),
    };
    if listed { Ok(()) } else { Err(Reason::ValueIsIncorrect) }
}

/// Printable ASCII and SOH only. Other characters are never stored or sent back, except in data
/// fields.
fn all_text(bytes: &[u8]) -> bool {
    const LANES: usize = 32;
    let Some(last) = bytes.last_chunk::<LANES>() else {
        return bytes.iter().all(|byte| beyond_text(*byte) == 0);
    };
    // Without an early exit, the compiler checks all lanes at once. The last bytes may be checked
    // twice.
    let mut beyond = [0; LANES];
    for chunk in bytes.as_chunks().0.iter().chain([last]) {
        beyond.iter_mut().zip(chunk).for_each(|(beyond, byte)| *beyond |= beyond_text(*byte));
    }
    beyond == [0; LANES]
}

/// Distance of `byte` from the nearest printable character.
#[inline]
fn beyond_text(byte: u8) -> u8 {
    let beyond_print = byte.saturating_sub(b'~') | b' '.saturating_sub(byte);
    beyond_print.min(byte ^ SOH)
}

#[cfg(test)]
mod tests {
    use super::all_text;

    #[test]
    fn text_is_printable_ascii_and_the_ends_of_fields_wherever_a_byte_stands() {
        for length in 1..70 {
            for index in 0..length {
                for byte in 0..=255_u8 {
                    let mut value = vec![b'a'; length];
                    value[index] = byte;
                    assert_eq!(
                        all_text(&value),
                        matches!(byte, 1 | b' '..=b'~'),
                        "{byte} at {index}"
                    );
                }
            }
        }
    }
}
