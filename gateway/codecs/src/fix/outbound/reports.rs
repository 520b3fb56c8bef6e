//! Reports of orders: execution reports (8), refused cancels (9), mass cancels (r), and
//! BusinessMessageReject (j). Source of the field rules: FIX 4.4 vol. 4.

use crate::directory::Directory;
use crate::fix::inbound::PARTY_ROLES;
use crate::fix::outbound::{accounts, session, texts};
use crate::fix::tables::tag;
use crate::fix::time::Precision;
use crate::fix::write::Writer;
use engine::Event;
use sbe_schemas::header::{Message, text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Conditions, CxlRejReason, CxlRejResponseTo, Decimal8Null, EventFlags, MassRejReason, OrdStatus,
    OrdStatusCode, OrdType, OrdTypeCode, PartyRoles, RestateCause,
};

/// ExecType (150): the venue changed the order.
const RESTATED: u8 = b'D';
/// ExecRestatementReason (378): partial decline of OrderQty.
const PARTIAL_DECLINE: u64 = 5;
/// ExecRestatementReason (378): other; a stop was triggered. FIX 4.4 has no 150=L yet.
const OTHER: u64 = 99;
/// Symbol (55) of a report about no order.
const NO_SYMBOL: &[u8] = b"[N/A]";
/// Side (54) of a report about no order.
const UNDISCLOSED: u8 = b'7';
/// CommType (13): Commission (12) is an amount.
const ABSOLUTE: u8 = b'3';
/// PartyIDSource (447): the venue's own numbers and names.
const PROPRIETARY: u8 = b'D';

/// Writes the body, which follows the header.
pub(super) fn report(
    w: &mut Writer<'_>,
    event: &Event,
    order: Option<&OrderEcho<'_>>,
    d: &Directory,
) {
    let time = event.head.time.get();
    if let Some(m) = event.get::<oe::ExecutionReportTrade>() {
        trade(w, m, d, time);
    } else if let Some(m) = event.get::<oe::ExecutionReportNew>() {
        accepted(w, m, d, time);
    } else if let Some(m) = event.get::<oe::ExecutionReportCanceled>() {
        canceled(w, m, d, time);
    } else if let Some(m) = event.get::<oe::ExecutionReportExpired>() {
        canceled(w, &(*m).into(), d, time);
    } else if let Some(m) = event.get::<oe::ExecutionReportReplaced>() {
        replaced(w, m, d, time);
    } else if let Some(m) = event.get::<oe::ExecutionReportRejected>() {
        rejected(w, m, time);
    } else if let Some(m) = event.get::<oe::ExecutionReportRestated>() {
        restated(w, m, d, time);
    } else if event.template().1 == oe::ExecutionReportStatus::TEMPLATE_ID
        && let Ok(m) = oe::ExecutionReportStatus::read(event.message())
    {
        status(w, &m, d, event.head.flags, time);
    } else if let Some(m) = event.get::<oe::ExecutionReportTradeBust>() {
        bust(w, m, d, time);
    } else if let Some(m) = event.get::<oe::StatusUnknownOrder>() {
        unknown_order(w, m, event.head.flags, time);
    } else if let Some(m) = event.get::<oe::CancelReject>() {
        cancel_reject(w, m, time);
    } else if let Some(m) = event.get::<oe::MassActionReport>() {
        mass_cancel(w, m, d, event.head.seq.get(), time);
    } else if let Some(m) = event.get::<oe::PositionReport>() {
        return accounts::position(w, m, event, d);
    } else if let Some(m) = event.get::<oe::TradeReport>() {
        return accounts::trade(w, m, event, d);
    } else if let Some(m) = event.get::<oe::BalanceReport>() {
        return accounts::balance(w, m, event);
    } else if let Some(m) = event.get::<oe::BusinessReject>() {
        return business_reject(w, m);
    }
    if let Some(order) = order {
        if order.capacity != 0 {
            w.char(tag::ORDER_CAPACITY, order.capacity);
        }
        parties(w, order);
    }
}

/// Data of the order that every report repeats.
pub(super) struct OrderEcho<'a> {
    /// On a drop copy: the session that owns the order.
    pub(super) copy_of: Option<u32>,
    capacity: u8,
    parties: PartyRoles,
    firm: u32,
    user: u32,
    account: &'a [u8; 16],
}

/// `None`: the event is not a report of an order.
pub(super) fn order_echo(event: &Event) -> Option<OrderEcho<'_>> {
    macro_rules! first_of {
        ($($report:ident)*) => {
            $(if let Some(m) = event.get::<oe::$report>() {
                return Some(OrderEcho {
                    copy_of: Some(m.copy_of.get()).filter(|session| *session != 0),
                    capacity: m.capacity,
                    parties: m.parties,
                    firm: m.firm.get(),
                    user: m.user.get(),
                    account: &m.account,
                });
            })*
        };
    }
    first_of! {
        ExecutionReportTrade ExecutionReportNew ExecutionReportCanceled ExecutionReportReplaced
        ExecutionReportRejected ExecutionReportRestated ExecutionReportTradeBust
        ExecutionReportExpired
    }
    None
}

/// Parties (453) of the order that the venue has checked.
fn parties(w: &mut Writer<'_>, order: &OrderEcho<'_>) {
    let named = || PARTY_ROLES.iter().filter(|(role, _)| order.parties.has(*role));
    match named().count() {
        0 => return,
        count => w.uint(tag::NO_PARTY_IDS, count as u64),
    }
    for (role, number) in named() {
        match *role {
            PartyRoles::EXECUTING_FIRM => w.uint(tag::PARTY_ID, order.firm.into()),
            PartyRoles::CUSTOMER_ACCOUNT => w.text(tag::PARTY_ID, text(order.account)),
            _ => w.uint(tag::PARTY_ID, order.user.into()),
        }
        w.char(tag::PARTY_ID_SOURCE, PROPRIETARY);
        w.text(tag::PARTY_ROLE, number);
    }
}

/// Fields that all reports of a known order have.
struct Common<'a> {
    order_id: u64,
    exec_id: u64,
    exec_type: u8,
    ord_status: OrdStatusCode,
    cl_ord_id: &'a [u8; 36],
    account: &'a [u8; 16],
    symbol: [u8; 16],
    side: u8,
    ord_type: OrdTypeCode,
    time_in_force: u8,
    price: Decimal8Null,
    order_qty: i64,
    leaves_qty: i64,
    cum_qty: i64,
    avg_px: i64,
    time: u64,
}

/// Of a report; the fields that not every report has are given.
macro_rules! common_of {
    ($m:ident, $exec_type:expr, $d:expr, $time:expr) => {
        common_of!(
            $m, $d, $time,
            exec_id: $m.exec_id.get(),
            exec_type: $exec_type,
            ord_status: $m.ord_status,
            leaves_qty: $m.leaves_qty.get(),
            cum_qty: $m.cum_qty.get(),
            avg_px: $m.avg_px.get(),
        )
    };
    ($m:ident, $d:expr, $time:expr, $($own:ident: $value:expr,)*) => {
        Common {
            order_id: $m.order_id.get(),
            cl_ord_id: &$m.cl_ord_id,
            account: &$m.account,
            symbol: $d.padded_symbol($m.instrument.get()),
            side: $m.side.0,
            ord_type: $m.ord_type,
            time_in_force: $m.time_in_force.0,
            price: $m.price,
            order_qty: $m.order_qty.get(),
            time: $time,
            $($own: $value,)*
        }
    };
}

fn common(w: &mut Writer<'_>, c: &Common<'_>) {
    w.uint(tag::ORDER_ID, c.order_id);
    w.uint(tag::EXEC_ID, c.exec_id);
    w.char(tag::EXEC_TYPE, c.exec_type);
    w.char(tag::ORD_STATUS, c.ord_status.0);
    w.padded(tag::CL_ORD_ID, c.cl_ord_id);
    w.padded(tag::ACCOUNT, c.account);
    w.padded(tag::SYMBOL, &c.symbol);
    w.char(tag::SIDE, char_of(c.side));
    w.decimal(tag::ORDER_QTY, c.order_qty);
    w.char(tag::ORD_TYPE, ord_type(c.ord_type));
    if let Some(price) = c.price.get() {
        w.decimal(tag::PRICE, price);
    }
    w.char(tag::TIME_IN_FORCE, char_of(c.time_in_force));
    w.decimal(tag::LEAVES_QTY, c.leaves_qty);
    w.decimal(tag::CUM_QTY, c.cum_qty);
    w.decimal(tag::AVG_PX, c.avg_px);
    w.timestamp(tag::TRANSACT_TIME, c.time, Precision::Millis);
}

fn accepted(w: &mut Writer<'_>, m: &oe::ExecutionReportNew, d: &Directory, time: u64) {
    let c = common_of!(
        m, d, time,
        exec_id: m.exec_id.get(),
        exec_type: b'0',
        ord_status: OrdStatus::New.into(),
        leaves_qty: m.order_qty.get(),
        cum_qty: 0,
        avg_px: 0,
    );
    common(w, &c);
    optional(w, tag::STOP_PX, m.stop_px);
    if m.stop_px.get().is_some() {
        w.bool(tag::WORKING_INDICATOR, false);
    }
    optional(w, tag::MIN_QTY, m.min_qty);
    terms(w, m.display_qty, m.expire_time.get(), m.conditions);
}

/// MaxFloor (111), ExpireTime (126) and ExecInst (18).
fn terms(w: &mut Writer<'_>, display: Decimal8Null, expire_time: u64, conditions: Conditions) {
    let has = |condition| conditions.has(condition);
    match has(Conditions::HIDDEN) {
        true => w.uint(tag::MAX_FLOOR, 0),
        false => optional(w, tag::MAX_FLOOR, display),
    }
    if expire_time != 0 {
        w.timestamp(tag::EXPIRE_TIME, expire_time, Precision::Millis);
    }
    let post_only = has(Conditions::POST_ONLY) || has(Conditions::POST_ONLY_SLIDE);
    w.text(
        tag::EXEC_INST,
        match (post_only, has(Conditions::ALL_OR_NONE)) {
            (true, true) => b"6 G",
            (true, false) => b"6",
            (false, true) => b"G",
            (false, false) => b"",
        },
    );
}

fn optional(w: &mut Writer<'_>, tag: u16, decimal: Decimal8Null) {
    if let Some(units) = decimal.get() {
        w.decimal(tag, units);
    }
}

fn trade(w: &mut Writer<'_>, m: &oe::ExecutionReportTrade, d: &Directory, time: u64) {
    common(w, &common_of!(m, b'F', d, time));
    w.decimal(tag::LAST_QTY, m.last_qty.get());
    w.decimal(tag::LAST_PX, m.last_px.get());
    w.uint(tag::SECONDARY_EXEC_ID, m.trade_id.get());
    // LastLiquidityInd: 1 added, 2 removed; absent in an auction, where neither applies.
    if m.auction == 0 {
        w.uint(tag::LAST_LIQUIDITY_IND, u64::from(m.aggressor) + 1);
    }
    if m.fee.get() != 0 {
        w.decimal(tag::COMMISSION, m.fee.get());
        w.char(tag::COMM_TYPE, ABSOLUTE);
    }
}

/// Trade Cancel: repeats the report of the trade.
fn bust(w: &mut Writer<'_>, m: &oe::ExecutionReportTradeBust, d: &Directory, time: u64) {
    common(w, &common_of!(m, b'H', d, time));
    w.uint(tag::EXEC_REF_ID, m.exec_ref_id.get());
    w.decimal(tag::LAST_QTY, m.last_qty.get());
    w.decimal(tag::LAST_PX, m.last_px.get());
    w.uint(tag::SECONDARY_EXEC_ID, m.trade_id.get());
    if m.fee.get() != 0 {
        w.decimal(tag::COMMISSION, m.fee.get());
        w.char(tag::COMM_TYPE, ABSOLUTE);
    }
}

fn replaced(w: &mut Writer<'_>, m: &oe::ExecutionReportReplaced, d: &Directory, time: u64) {
    common(w, &common_of!(m, b'5', d, time));
    w.padded(tag::ORIG_CL_ORD_ID, &m.orig_cl_ord_id);
    optional(w, tag::STOP_PX, m.stop_px);
    optional(w, tag::MAX_FLOOR, m.display_qty);
}

/// The venue has changed the order: a stop was triggered, or the quantity was reduced.
fn restated(w: &mut Writer<'_>, m: &oe::ExecutionReportRestated, d: &Directory, time: u64) {
    let cause = m.cause.known();
    common(w, &common_of!(m, RESTATED, d, time));
    let reason = match cause {
        Some(RestateCause::SelfTradeDecrement) => PARTIAL_DECLINE,
        _ => OTHER,
    };
    if cause == Some(RestateCause::Triggered) {
        w.bool(tag::WORKING_INDICATOR, true);
    }
    w.uint(tag::EXEC_RESTATEMENT_REASON, reason);
    w.text(tag::TEXT, cause.map_or(b"", texts::restated));
}

fn canceled(w: &mut Writer<'_>, m: &oe::ExecutionReportCanceled, d: &Directory, time: u64) {
    let c = common_of!(
        m, d, time,
        exec_id: m.exec_id.get(),
        // ExecType (150) and OrdStatus (39) use the same letters for the end of an order.
        exec_type: m.ord_status.0,
        ord_status: m.ord_status,
        leaves_qty: 0,
        cum_qty: m.cum_qty.get(),
        avg_px: m.avg_px.get(),
    );
    common(w, &c);
    w.padded(tag::ORIG_CL_ORD_ID, &m.orig_cl_ord_id);
    w.text(tag::TEXT, m.cause.known().map_or(b"", texts::canceled));
}

fn rejected(w: &mut Writer<'_>, m: &oe::ExecutionReportRejected, time: u64) {
    w.text(tag::ORDER_ID, b"NONE");
    w.uint(tag::EXEC_ID, m.exec_id.get());
    w.char(tag::EXEC_TYPE, b'8');
    w.char(tag::ORD_STATUS, b'8');
    w.text(tag::CL_ORD_ID, text(&m.cl_ord_id));
    w.text(tag::ACCOUNT, text(&m.account));
    w.text(tag::SYMBOL, text(&m.symbol));
    w.char(tag::SIDE, char_of(m.side.0));
    w.decimal(tag::ORDER_QTY, m.order_qty.get());
    w.char(tag::ORD_TYPE, ord_type(m.ord_type));
    if let Some(price) = m.price.get() {
        w.decimal(tag::PRICE, price);
    }
    w.char(tag::TIME_IN_FORCE, char_of(m.time_in_force.0));
    w.uint(tag::LEAVES_QTY, 0);
    w.uint(tag::CUM_QTY, 0);
    w.uint(tag::AVG_PX, 0);
    w.timestamp(tag::TRANSACT_TIME, time, Precision::Millis);
    w.uint(tag::ORD_REJ_REASON, listed(m.reason.0));
    w.text(tag::TEXT, m.reason.known().map_or(b"", texts::rejected));
}

fn status(
    w: &mut Writer<'_>,
    m: &oe::ExecutionReportStatus,
    d: &Directory,
    flags: EventFlags,
    time: u64,
) {
    let c = common_of!(
        m, d, time,
        exec_id: 0,
        exec_type: b'I',
        ord_status: m.ord_status,
        leaves_qty: m.leaves_qty.get(),
        cum_qty: m.cum_qty.get(),
        avg_px: m.avg_px.get(),
    );
    common(w, &c);
    // A report of earlier rules ends before these: they read as 0.
    let some = |value: Decimal8Null| Decimal8Null::new(value.get().filter(|units| *units != 0));
    optional(w, tag::STOP_PX, some(m.stop_px));
    terms(w, some(m.display_qty), m.expire_time.get(), m.conditions);
    status_request(w, &m.mass_status_req_id, flags, m.is_last != 0);
}

/// Id of the status request that this report answers.
fn status_request(w: &mut Writer<'_>, request: &[u8; 36], flags: EventFlags, is_last: bool) {
    if flags.has(EventFlags::SINGLE_STATUS) {
        w.text(tag::ORD_STATUS_REQ_ID, text(request));
    } else if !text(request).is_empty() {
        w.text(tag::MASS_STATUS_REQ_ID, text(request));
        w.bool(tag::LAST_RPT_REQUESTED, is_last);
    }
}

fn unknown_order(w: &mut Writer<'_>, m: &oe::StatusUnknownOrder, flags: EventFlags, time: u64) {
    w.text(tag::ORDER_ID, b"NONE");
    w.uint(tag::EXEC_ID, 0);
    w.char(tag::EXEC_TYPE, b'I');
    w.char(tag::ORD_STATUS, b'8');
    w.text(tag::CL_ORD_ID, text(&m.cl_ord_id));
    let of_mass = !flags.has(EventFlags::SINGLE_STATUS) && !text(&m.mass_status_req_id).is_empty();
    // FIX requires an instrument and a side in every execution report; these mean "none".
    w.text(tag::SYMBOL, if of_mass { NO_SYMBOL } else { text(&m.symbol) });
    w.char(tag::SIDE, if of_mass { UNDISCLOSED } else { char_of(m.side) });
    w.uint(tag::LEAVES_QTY, 0);
    w.uint(tag::CUM_QTY, 0);
    w.uint(tag::AVG_PX, 0);
    w.timestamp(tag::TRANSACT_TIME, time, Precision::Millis);
    w.uint(tag::ORD_REJ_REASON, 5);
    w.text(tag::TEXT, if of_mass { b"no open orders" } else { b"unknown order" });
    status_request(w, &m.mass_status_req_id, flags, true);
}

fn cancel_reject(w: &mut Writer<'_>, m: &oe::CancelReject, time: u64) {
    match m.order_id.get() {
        0 => w.text(tag::ORDER_ID, b"NONE"),
        id => w.uint(tag::ORDER_ID, id),
    }
    w.text(tag::CL_ORD_ID, text(&m.cl_ord_id));
    // Required, but the request may have named the order by OrderID alone.
    let orig = text(&m.orig_cl_ord_id);
    w.text(tag::ORIG_CL_ORD_ID, if orig.is_empty() { b"NONE" } else { orig });
    w.char(tag::ORD_STATUS, m.ord_status.0);
    w.timestamp(tag::TRANSACT_TIME, time, Precision::Millis);
    w.char(tag::CXL_REJ_RESPONSE_TO, m.response_to.0);
    w.uint(tag::CXL_REJ_REASON, listed(m.reason.0));
    let words = match (m.response_to.known(), m.reason.known()) {
        (Some(CxlRejResponseTo::Cancel), Some(CxlRejReason::NotChangeable)) => {
            texts::CANCEL_OF_ANOTHER
        }
        (_, reason) => reason.map_or(b"".as_slice(), texts::cancel_rejected),
    };
    w.text(tag::TEXT, words);
}

/// OrderMassCancelReport: 531 repeats 530, or is 0 for "refused". The required OrderID (37) is the
/// log sequence of the request.
fn mass_cancel(w: &mut Writer<'_>, m: &oe::MassActionReport, d: &Directory, seq: u64, time: u64) {
    let request = if m.instrument.get() == 0 { b'7' } else { b'1' };
    let refused = m.reason.known() != Some(MassRejReason::None);
    w.text(tag::CL_ORD_ID, text(&m.cl_ord_id));
    w.uint(tag::ORDER_ID, seq);
    w.char(tag::MASS_CANCEL_REQUEST_TYPE, request);
    w.char(tag::MASS_CANCEL_RESPONSE, if refused { b'0' } else { request });
    if refused {
        w.uint(tag::MASS_CANCEL_REJECT_REASON, listed(m.reason.0));
    }
    w.uint(tag::TOTAL_AFFECTED_ORDERS, m.affected.get().into());
    w.text(tag::SYMBOL, d.symbol(m.instrument.get()));
    if m.side != 0 {
        w.char(tag::SIDE, char_of(m.side));
    }
    w.timestamp(tag::TRANSACT_TIME, time, Precision::Millis);
    w.text(tag::TEXT, m.reason.known().map_or(b"", texts::mass_cancel_refused));
}

fn business_reject(w: &mut Writer<'_>, m: &oe::BusinessReject) {
    let (kind, ref_id) = (text(&m.ref_msg_type), text(&m.ref_id));
    let words = texts::business_rejected(m.reason, m.throttled != 0);
    session::business_reject(w, m.ref_seq_num.get(), kind, ref_id, m.reason.into(), words);
}

/// Reasons that FIX 4.4 does not list become 99 (other); Text (58) says which it was.
fn listed(reason: u8) -> u64 {
    if reason < 99 { reason.into() } else { 99 }
}

/// OrdType (40); the reverse of the translation in `inbound/orders.rs`.
fn ord_type(code: OrdTypeCode) -> u8 {
    match code.known() {
        Some(OrdType::MarketToLimit) => b'K',
        Some(OrdType::MarketIfTouched | OrdType::LimitIfTouched) => b'J',
        _ => char_of(code.0),
    }
}

/// The FIX char for a code of our schemas; the reverse of `inbound::code`.
fn char_of(code: u8) -> u8 {
    match code {
        0..=9 => b'0' + code,
        u8::MAX => b'?',
        letter => letter,
    }
}
