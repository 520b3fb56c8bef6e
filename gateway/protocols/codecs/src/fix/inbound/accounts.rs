//! Questions about an account: RequestForPositions (AN), CollateralInquiry (BB) and
//! TradeCaptureReportRequest (AD).

use super::attributes::instant;
use super::queries::side_filter;
use super::reader::{Reader, objection};
use super::{Request, Violation, code, parties};
use crate::command_slot::Slot;
use crate::fix::fields::{Entry, Fields};
use crate::fix::tables::tag;
use crate::fix::time::parse_date;
use FieldFault::{Conflict, TooMany, Unknown, UnsupportedValue};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AccountPart, FieldFault, RequestKind};
use sbe_schemas::units::{NS_PER_DAY, NS_PER_MS};

pub(super) fn positions(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use AccountPart::{Positions, PositionsSubscribe, PositionsUnsubscribe};
    let r = &mut Reader::new(m.fields);
    // 1 to 3 ask for trades, exercises and assignments.
    if r.get(tag::POS_REQ_TYPE) != Some(b"0") {
        r.object(tag::POS_REQ_TYPE, UnsupportedValue);
    }
    let part = by_subscription(r, [Positions, PositionsSubscribe, PositionsUnsubscribe]);
    slot.set(&j::AccountRequest {
        head: *m.head,
        request_id: r.text(tag::POS_REQ_ID),
        account: if r.peek(tag::ACCOUNT).is_some() {
            r.text(tag::ACCOUNT)
        } else {
            parties::account(r)
        },
        part: part.into(),
    });
    let filter = of_instrument(r, m);
    if filter != Message::ZERO {
        if part != Positions {
            r.object(tag::SYMBOL, Conflict);
        }
        slot.extend(&filter);
    }
    r.finish_or_reject(m.kind)
}

pub(super) fn balances(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    use AccountPart::{Balances, BalancesSubscribe, BalancesUnsubscribe};
    let r = &mut Reader::new(m.fields);
    let part = by_subscription(r, [Balances, BalancesSubscribe, BalancesUnsubscribe]).into();
    slot.set(&j::AccountRequest {
        head: *m.head,
        request_id: r.text(tag::COLL_INQUIRY_ID),
        account: r.text(tag::ACCOUNT),
        part,
    });
    r.finish_or_reject(m.kind)
}

/// Trades of the trading day. FIX 4.4 has no Account (1) here: it comes as a party (452=24).
pub(super) fn trades(m: &Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let r = &mut Reader::new(m.fields);
    slot.set(&j::AccountRequest {
        head: *m.head,
        request_id: r.text(tag::TRADE_REQUEST_ID),
        account: parties::account(r),
        part: AccountPart::Trades.into(),
    });
    let (from_time, to_time) = period(r);
    let filter = j::RequestDetails {
        order_id: r.id(tag::ORDER_ID).into(),
        exec_id: r.id(tag::EXEC_ID).into(),
        kind: by_subscription(
            r,
            [RequestKind::Plain, RequestKind::Subscribe, RequestKind::Unsubscribe],
        )
        .into(),
        request_type: code(r.get(tag::TRADE_REQUEST_TYPE)),
        side: side_filter(r),
        name: r.text(tag::CL_ORD_ID),
        from_time: from_time.into(),
        to_time: to_time.into(),
        ..of_instrument(r, m)
    };
    // Every trade is matched and reported.
    if filter.request_type > 1 {
        r.object(tag::TRADE_REQUEST_TYPE, UnsupportedValue);
    }
    if filter != Message::ZERO {
        slot.extend(&filter);
    }
    r.finish_or_reject(m.kind)
}

/// SubscriptionRequestType (263).
fn by_subscription<T>(r: &mut Reader<Fields<'_>>, [snapshot, subscribe, unsubscribe]: [T; 3]) -> T {
    match r.get(tag::SUBSCRIPTION_REQUEST_TYPE) {
        Some(b"1") => subscribe,
        Some(b"2") => unsubscribe,
        _ => snapshot,
    }
}

fn of_instrument(r: &mut Reader<Fields<'_>>, m: &Request<'_>) -> j::RequestDetails {
    match r.instrument_filter(m.directory) {
        Some(u32::MAX) => {
            j::RequestDetails { objection: objection(tag::SYMBOL, Unknown), ..Message::ZERO }
        }
        number => j::RequestDetails { instrument: number.unwrap_or(0).into(), ..Message::ZERO },
    }
}

/// NoDates (580): a UTC day, the time from which on, or both ends of a range. 0: no bound.
fn period(r: &mut Reader<Fields<'_>>) -> (u64, u64) {
    let day = |entry: Entry<'_>| {
        let days = entry.get(tag::TRADE_DATE).and_then(|date| parse_date(date).ok());
        days.and_then(|days| u64::try_from(days).ok()).unwrap_or(0).saturating_mul(NS_PER_DAY)
    };
    let time = |entry: Entry<'_>| entry.get(tag::TRANSACT_TIME).map(instant);
    let end = |entry| {
        time(entry).map_or(day(entry).saturating_add(NS_PER_DAY - 1), |time| {
            time.saturating_add(NS_PER_MS - 1)
        })
    };
    let mut dates = r.group(tag::NO_DATES);
    let Some(first) = dates.next() else { return (0, 0) };
    let last = dates.next().or(Some(first).filter(|first| time(*first).is_none()));
    if dates.next().is_some() {
        r.object(tag::NO_DATES, TooMany);
    }
    (time(first).unwrap_or(day(first)), last.map_or(0, end))
}
