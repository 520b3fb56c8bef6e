//! How the venue treats each FIX 4.4 field of a request about orders: it follows the field, ignores
//! it because it changes nothing, or refuses the request. No instruction is ignored silently.
//!
//! docs/fix/other-fields.md lists the fields that are not followed; a test of
//! `gateway/testing/oracle` writes that list from these tables.

use crate::fix::dictionary::{self, Kind, TagSet, set};
use crate::fix::tables::{HEADER, TRAILER, tag as t};

/// How the venue treats a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Treatment {
    /// The venue does what the field says.
    Followed,
    /// Ignored, because it changes nothing at this venue.
    Harmless,
    /// Ignored with one of these values, which ask for what the venue does anyway.
    HarmlessWith(&'static [&'static [u8]]),
    /// The request is refused.
    Refused,
}

/// Tags that `inbound/orders.rs` reads, by message.
#[rustfmt::skip]
static FOLLOWED: [(&[u8], TagSet); 10] = [
    (
        b"D",
        set(&[
            t::ACCOUNT, t::CL_ORD_ID, t::CURRENCY, t::EXEC_INST, t::ORDER_QTY, t::ORD_TYPE, t::PRICE,
            t::SIDE, t::SYMBOL, t::TIME_IN_FORCE, t::TRANSACT_TIME, t::STOP_PX, t::MIN_QTY, t::MAX_FLOOR,
            t::EXPIRE_TIME, t::EXPIRE_DATE, t::NO_PARTY_IDS, t::ORDER_CAPACITY,
            // Some of these refuse the order with an ExecutionReport.
            t::DISCRETION_INST, t::PEG_OFFSET_VALUE, t::PEG_OFFSET_TYPE, t::CASH_ORDER_QTY,
        ]),
    ),
    // Its orders are in a group, with the tags of D.
    (b"E", set(&[t::LIST_ID, t::BID_TYPE, t::TOT_NO_ORDERS, t::NO_ORDERS])),
    (
        b"F",
        set(&[t::CL_ORD_ID, t::ORDER_ID, t::ORIG_CL_ORD_ID, t::SIDE, t::SYMBOL, t::TRANSACT_TIME]),
    ),
    (
        b"G",
        set(&[
            t::CL_ORD_ID, t::ORDER_ID, t::ORIG_CL_ORD_ID, t::CURRENCY, t::EXEC_INST, t::ORDER_QTY,
            t::ORD_TYPE,
            t::PRICE, t::SIDE, t::SYMBOL, t::TIME_IN_FORCE, t::TRANSACT_TIME, t::STOP_PX,
            t::MAX_FLOOR, t::DISCRETION_INST, t::PEG_OFFSET_VALUE, t::CASH_ORDER_QTY,
        ]),
    ),
    (b"H", set(&[t::CL_ORD_ID, t::ORDER_ID, t::SIDE, t::SYMBOL, t::ORD_STATUS_REQ_ID])),
    (b"AF", set(&[t::SYMBOL, t::MASS_STATUS_REQ_ID, t::MASS_STATUS_REQ_TYPE])),
    (b"q", set(&[t::CL_ORD_ID, t::SIDE, t::SYMBOL, t::TRANSACT_TIME, t::MASS_CANCEL_REQUEST_TYPE])),
    (
        b"AN",
        set(&[t::ACCOUNT, t::POS_REQ_ID, t::POS_REQ_TYPE, t::CLEARING_BUSINESS_DATE, t::TRANSACT_TIME,
            t::SUBSCRIPTION_REQUEST_TYPE]),
    ),
    (b"BB", set(&[t::ACCOUNT, t::COLL_INQUIRY_ID, t::SUBSCRIPTION_REQUEST_TYPE])),
    (b"AD", set(&[t::TRADE_REQUEST_ID, t::TRADE_REQUEST_TYPE, t::NO_PARTY_IDS])),
];

/// Notes of the client, descriptions of the instrument that Symbol (55) names already, the route to
/// this venue, and data for settlement.
#[rustfmt::skip]
static HARMLESS: TagSet = set(&[
    t::HANDL_INST, t::SECURITY_ID_SOURCE, t::IOI_ID, t::SECURITY_ID, t::TEXT, t::LIST_ID, t::ALLOC_ID,
    t::TRADE_DATE, t::ISSUER, t::SECURITY_DESC, t::QUOTE_ID, t::PREV_CLOSE_PX, t::SECURITY_EXCHANGE,
    t::ENCODED_ISSUER_LEN, t::ENCODED_ISSUER, t::ENCODED_SECURITY_DESC_LEN, t::ENCODED_SECURITY_DESC,
    t::ENCODED_TEXT_LEN, t::ENCODED_TEXT, t::COMPLIANCE_ID, t::SOLICITED_FLAG, t::NO_SECURITY_ALT_ID,
    t::PRODUCT, t::CFI_CODE, t::COUNTRY_OF_ISSUE, t::STATE_OR_PROVINCE_OF_ISSUE, t::LOCALE_OF_ISSUE,
    t::DESIGNATION, t::REGIST_ID, t::SECONDARY_CL_ORD_ID, t::ORDER_RESTRICTIONS, t::ACCOUNT_TYPE,
    t::CUST_ORDER_CAPACITY, t::CL_ORD_LINK_ID, t::ORIG_ORD_MOD_TIME, t::CLEARING_FEE_INDICATOR,
    t::ACCT_ID_SOURCE, t::SECURITY_SUB_TYPE, t::EX_DESTINATION,
]);

/// Data of the order that a cancel or status request repeats, or that a replace cannot change.
#[rustfmt::skip]
static REPEATED: [(&[u8], TagSet); 4] = [
    (
        b"F",
        set(&[
            t::ACCOUNT, t::CURRENCY, t::EXEC_INST, t::ORDER_QTY, t::ORD_TYPE, t::PRICE,
            t::TIME_IN_FORCE, t::STOP_PX, t::MIN_QTY, t::MAX_FLOOR, t::EXPIRE_TIME, t::EXPIRE_DATE,
            t::NO_PARTY_IDS, t::ORDER_CAPACITY, t::CASH_ORDER_QTY, t::SECURITY_TYPE,
        ]),
    ),
    (
        b"G",
        set(&[
            t::ACCOUNT, t::MIN_QTY, t::EXPIRE_TIME, t::EXPIRE_DATE, t::NO_PARTY_IDS,
            t::ORDER_CAPACITY,
        ]),
    ),
    (b"H", set(&[t::ACCOUNT, t::NO_PARTY_IDS, t::SECURITY_TYPE])),
    (b"AN", set(&[t::NO_PARTY_IDS])),
];

/// Instructions that are ignored with their usual value.
const HARMLESS_WITH: &[(u16, &[&[u8]])] = &[
    (t::SETTL_TYPE, &[b"0"]),
    (t::POSITION_EFFECT, &[b"O"]),
    (t::PROCESS_CODE, &[b"0"]),
    (t::LOCATE_REQD, &[b"N"]),
    (t::FOREX_REQ, &[b"N"]),
    (t::SECURITY_TYPE, &[b"CS", b"FOR", b"FUT", b"NONE", b"PS", b"?"]),
    (t::PRICE_TYPE, &[b"2"]),
    (t::CASH_MARGIN, &[b"1"]),
    (t::DAY_BOOKING_INST, &[b"0"]),
    (t::BOOKING_UNIT, &[b"0"]),
    (t::PREALLOC_METHOD, &[b"0"]),
    (t::QTY_TYPE, &[b"0"]),
    (t::SUBSCRIPTION_REQUEST_TYPE, &[b"0"]),
    (t::RESPONSE_TRANSPORT_TYPE, &[b"0"]),
];

/// Treatment of `tag` in the body of a request. `None`: the message is not a request about orders,
/// or FIX 4.4 does not have the tag in it and the venue does not tolerate it.
pub fn treatment(msg_type: &[u8], tag: u16) -> Option<Treatment> {
    let of = |table: &[(&[u8], TagSet)]| {
        table.iter().find(|(kind, _)| *kind == msg_type).map(|(_, tags)| *tags)
    };
    let followed = of(&FOLLOWED)?;
    let repeated = of(&REPEATED).unwrap_or(TagSet::EMPTY);
    if followed.contains(tag) {
        return Some(Treatment::Followed);
    }
    if repeated.contains(tag) {
        return Some(Treatment::Harmless);
    }
    if !dictionary::message(msg_type)?.body.fields.contains(tag) {
        return (msg_type == b"F" && tag == t::HANDL_INST).then_some(Treatment::Harmless);
    }
    if HARMLESS.contains(tag) {
        return Some(Treatment::Harmless);
    }
    if let Some((_, usual)) = HARMLESS_WITH.iter().find(|(of, _)| *of == tag) {
        return Some(Treatment::HarmlessWith(usual));
    }
    let is_group = dictionary::field(tag).is_some_and(|field| field.kind == Kind::NumInGroup);
    Some(if is_group { Treatment::HarmlessWith(&[b"0"]) } else { Treatment::Refused })
}

/// Tags that are followed or change nothing, whatever their values are, by message.
#[expect(clippy::indexing_slicing, reason = "runs in the compiler")]
static PLAIN: [(&[u8], TagSet); FOLLOWED.len()] = {
    let mut plain = FOLLOWED;
    let mut at = 0;
    while at < plain.len() {
        let (kind, followed) = plain[at];
        let mut tags = followed.with(&HARMLESS).with(&HEADER.fields).with(&TRAILER.fields);
        let mut other = 0;
        while other < REPEATED.len() {
            if is_same(REPEATED[other].0, kind) {
                tags = tags.with(&REPEATED[other].1);
            }
            other += 1;
        }
        plain[at].1 = tags;
        at += 1;
    }
    plain
};

#[expect(clippy::indexing_slicing, reason = "runs in the compiler")]
const fn is_same(one: &[u8], other: &[u8]) -> bool {
    let is_longer = one.len() == 2 && other.len() == 2 && one[1] == other[1];
    one[0] == other[0] && (one.len() == 1 && other.len() == 1 || is_longer)
}

/// Fast path for nearly all requests: no field asks for what the venue does not do.
pub(crate) fn is_plain_request(msg_type: &[u8], seen: &TagSet) -> bool {
    let plain = PLAIN.iter().find(|(kind, _)| *kind == msg_type);
    plain.is_none_or(|(_, plain)| seen.is_within([plain]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fix::fields::Scanner;

    #[test]
    fn usual_requests_take_the_fast_path_and_others_do_not() {
        let of = |kind: &str, more: &str| {
            let head =
                "49=C|56=V|34=2|52=20260102-03:04:05|11=a|55=X|54=1|60=20260102-03:04:05|38=1|";
            let body = format!("35={kind}|{head}{more}").replace('|', "\x01");
            is_plain_request(kind.as_bytes(), Scanner::new().scan(body.as_bytes()).seen())
        };
        assert!(of("D", "21=1|40=2|44=1|59=0|58=note|"));
        assert!(of("F", "41=b|"));
        assert!(of("G", "41=b|40=2|44=1|"));
        assert!(!of("D", "40=2|44=1|110=1|388=0|847=1|"), "it has a TargetStrategy");
        assert!(!of("F", "41=b|847=1|"));
    }
}
