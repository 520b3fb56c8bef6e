//! Reports of orders: execution reports (8), mass cancels (r), and
//! BusinessMessageReject (j). Source of the field rules: FIX 4.4 vol. 4.
//!
//! `template/` writes the same bytes for the usual reports, and must follow every change here.

use crate::fee::in_quote_asset;
use crate::fix::decimal::Printed;
use crate::fix::inbound::PARTY_ROLES;
use crate::fix::outbound::attributes::{self, terms};
use crate::fix::outbound::session::join;
use crate::fix::outbound::{Context, accounts, instruments, quotes, rejections, session, texts};
use crate::fix::tables::tag;
use crate::fix::time::Precision;
use crate::fix::write::Writer;
use engine::Event;
use engine::rules::admin::rename::RENAMED;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal::OrderDetails;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Decimal8, FixVersion};
use sbe_schemas::types::{
    Decimal8Null, EventFlags, MassRejReason, Notation, OrdStatus, OrdStatusCode, OrdType,
    OrdTypeCode, PartyRoles, RestateCause,
};

/// ExecType (150): the venue changed the order.
const RESTATED: u8 = b'D';
/// ExecRestatementReason (378): partial decline of OrderQty.
const PARTIAL_DECLINE: u64 = 5;
const CORPORATE_ACTION: u64 = 0;
/// ExecRestatementReason (378): other; a stop was triggered. FIX 4.4 has no 150=L yet.
const OTHER: u64 = 99;
/// CommType (13): Commission (12) is an amount.
pub(super) const ABSOLUTE: u8 = b'3';
/// PartyIDSource (447): the venue's own numbers and names.
pub(super) const PROPRIETARY: u8 = b'D';

/// Writes the body, which follows the header.
pub(super) fn report(
    w: &mut Writer<'_>,
    event: &Event,
    order: Option<&OrderEcho<'_>>,
    c: &Context<'_>,
) {
    let time = c.time;
    if let Some(m) = event.get::<oe::ExecutionReportTrade>() {
        write_trade(w, m, c);
        commission(w, [m.fee, m.last_px], m.instrument.get(), event, c);
    } else if let Some(m) = event.get::<oe::ExecutionReportNew>() {
        write_accepted(w, m, c);
    } else if let Some(m) = event.get::<oe::ExecutionReportCanceled>() {
        write_canceled(w, m, c);
    } else if let Some(m) = event.get::<oe::ExecutionReportExpired>() {
        write_canceled(w, &(*m).into(), c);
    } else if let Some(m) = event.get::<oe::ExecutionReportReplaced>() {
        write_replaced(w, m, c);
    } else if let Some(m) = event.get::<oe::ExecutionReportRejected>() {
        rejections::rejected(w, m, c);
    } else if let Some(m) = event.get::<oe::ExecutionReportRestated>() {
        write_restated(w, m, c);
    } else if event.template().1 == oe::ExecutionReportStatus::TEMPLATE_ID
        && let Ok(m) = oe::ExecutionReportStatus::read(event.message())
    {
        write_status(w, &m, c, event.head.flags);
    } else if let Some(m) = event.get::<oe::ExecutionReportTradeBust>() {
        write_bust(w, m, c);
        commission(w, [m.fee, m.last_px], m.instrument.get(), event, c);
    } else if let Some(m) = event.get::<oe::StatusUnknownOrder>() {
        rejections::unknown_order(w, m, event.head.flags, c);
    } else if let Some(m) = event.get::<oe::CancelReject>() {
        rejections::cancel_reject(w, m, c);
    } else if let Some(m) = event.get::<oe::MassActionReport>() {
        write_mass_cancel(w, m, c, event.head.seq.get(), time);
    } else if let Some(m) = event.read::<oe::PositionReport>() {
        return accounts::position(w, &m, event, c);
    } else if let Some(m) = event.get::<oe::TradeReport>() {
        return accounts::trade(w, m, event, c);
    } else if let Some(m) = event.read::<oe::BalanceReport>() {
        return accounts::balance(w, &m, event);
    } else if let Some(m) = event.get::<oe::BusinessReject>() {
        return business_reject(w, m);
    } else if let Some(m) = event.get::<oe::QuoteAck>() {
        return quotes::acknowledgement(w, m, c);
    } else if let Some(m) = event.read::<oe::InstrumentInfo>() {
        return instruments::write_response(w, &m, event, c);
    }
    if let Some(order) = order
        && !c.is_duplicate()
    {
        parties(w, order);
    }
}

/// Data of the order that every report repeats.
pub(super) struct OrderEcho<'a> {
    /// On a drop copy: the session that owns the order.
    pub(super) copy_of: Option<u32>,
    pub(super) capacity: u8,
    pub(super) parties: PartyRoles,
    pub(super) firm: u32,
    pub(super) user: u32,
    pub(super) account: &'a [u8; 16],
}

/// The [`OrderEcho`] of a report.
macro_rules! echo_of {
    ($m:ident) => {
        OrderEcho {
            copy_of: Some($m.copy_of.get()).filter(|session| *session != 0),
            capacity: $m.capacity,
            parties: $m.parties,
            firm: $m.firm.get(),
            user: $m.user.get(),
            account: &$m.account,
        }
    };
}
pub(super) use echo_of;

/// `None`: the event is not a report of an order.
pub(super) fn order_echo(event: &Event) -> Option<OrderEcho<'_>> {
    macro_rules! first_of {
        ($($report:ident)*) => {
            $(if let Some(m) = event.get::<oe::$report>() {
                return Some(echo_of!(m));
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

/// OrderCapacity (528), and the Parties (453) that the venue has checked.
fn parties(w: &mut Writer<'_>, order: &OrderEcho<'_>) {
    if order.capacity != 0 {
        w.char(tag::ORDER_CAPACITY, order.capacity);
    }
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
    instrument: u32,
    context: &'a Context<'a>,
}

/// The [`Common`] fields of a report. The caller gives those that not every report has.
macro_rules! common_of {
    ($m:ident, $exec_type:expr, $c:expr) => {
        common_of!(
            $m, $c,
            exec_id: $m.exec_id.get(),
            exec_type: $exec_type,
            ord_status: $m.ord_status,
            leaves_qty: $m.leaves_qty.get(),
            cum_qty: $m.cum_qty.get(),
            avg_px: $m.avg_px.get(),
        )
    };
    ($m:ident, $c:expr, $($own:ident: $value:expr,)*) => {
        Common {
            order_id: $m.order_id.get(),
            cl_ord_id: &$m.cl_ord_id,
            account: &$m.account,
            symbol: *$c.padded_symbol($m.instrument.get()),
            side: $m.side.0,
            ord_type: $m.ord_type,
            time_in_force: $m.time_in_force.0,
            price: $m.price,
            order_qty: $m.order_qty.get(),
            instrument: $m.instrument.get(),
            context: $c,
            $($own: $value,)*
        }
    };
}

fn write_common_fields(w: &mut Writer<'_>, c: &Common<'_>) {
    let details = c.context.order();
    w.uint(tag::ORDER_ID, c.order_id);
    w.uint(tag::EXEC_ID, c.exec_id);
    w.char(tag::EXEC_TYPE, c.exec_type);
    w.char(tag::ORD_STATUS, c.ord_status.0);
    w.padded(tag::CL_ORD_ID, c.cl_ord_id);
    w.padded(tag::ACCOUNT, c.account);
    w.padded(tag::SYMBOL, &c.symbol);
    w.char(tag::SIDE, side(c.side, details));
    w.decimal(tag::ORDER_QTY, c.order_qty);
    w.char(tag::ORD_TYPE, ord_type(c.ord_type, details));
    if let Some(price) = c.price.get() {
        w.decimal(tag::PRICE, price);
    }
    w.char(tag::TIME_IN_FORCE, char_of(c.time_in_force));
    w.decimal(tag::LEAVES_QTY, c.leaves_qty);
    w.decimal(tag::CUM_QTY, c.cum_qty);
    w.decimal(tag::AVG_PX, c.avg_px);
    w.timestamp(tag::TRANSACT_TIME, c.context.time, Precision::Millis);
    if let Some(details) = details {
        attributes::write(w, details, text(&c.symbol), c.instrument, c.leaves_qty != 0);
    }
}

fn write_accepted(w: &mut Writer<'_>, m: &oe::ExecutionReportNew, c: &Context<'_>) {
    let fields = common_of!(
        m, c,
        exec_id: m.exec_id.get(),
        exec_type: b'0',
        ord_status: OrdStatus::New.into(),
        leaves_qty: m.order_qty.get(),
        cum_qty: 0,
        avg_px: 0,
    );
    write_common_fields(w, &fields);
    if c.details.is_some() {
        return;
    }
    optional(w, tag::STOP_PX, m.stop_px);
    if m.stop_px.get().is_some() {
        w.bool(tag::WORKING_INDICATOR, false);
    }
    optional(w, tag::MIN_QTY, m.min_qty);
    terms(w, m.display_qty.get().unwrap_or(0), m.expire_time.get(), m.conditions, Notation::EMPTY);
}

fn optional(w: &mut Writer<'_>, tag: u16, decimal: Decimal8Null) {
    if let Some(units) = decimal.get() {
        w.decimal(tag, units);
    }
}

fn write_trade(w: &mut Writer<'_>, m: &oe::ExecutionReportTrade, c: &Context<'_>) {
    write_common_fields(w, &common_of!(m, b'F', c));
    w.decimal(tag::LAST_QTY, m.last_qty.get());
    w.decimal(tag::LAST_PX, m.last_px.get());
    w.uint(tag::SECONDARY_EXEC_ID, m.trade_id.get());
    // LastLiquidityInd: 1 added, 2 removed; absent in an auction, where neither applies.
    if m.auction == 0 {
        w.uint(tag::LAST_LIQUIDITY_IND, u64::from(m.aggressor) + 1);
    }
}

/// FIX 4.2 cannot name a fee's asset. It gets the value in the quote asset, and the charge as Text.
fn commission(
    w: &mut Writer<'_>,
    [fee, price]: [Decimal8; 2],
    instrument: u32,
    event: &Event,
    c: &Context<'_>,
) {
    let asset = accounts::fee_asset(instrument, event.head.flags, c.directory);
    let is_converted =
        c.version == FixVersion::Fix42 && event.head.flags.has(EventFlags::FEE_IN_BASE);
    if fee.get() != 0 {
        w.decimal(
            tag::COMMISSION,
            if is_converted { in_quote_asset(fee, price) } else { fee }.get(),
        );
        w.char(tag::COMM_TYPE, ABSOLUTE);
    }
    if is_converted && fee.get() != 0 {
        w.text(tag::TEXT, fee_text(fee, asset, &mut [0; 64]));
    }
    w.text(tag::COMM_CURRENCY, asset);
}

/// `fee 0.001 BTC`
pub(super) fn fee_text<'a>(fee: Decimal8, asset: &[u8], text: &'a mut [u8; 64]) -> &'a [u8] {
    let length = join(text, &[b"fee ", Printed::decimal(fee.get()).as_bytes(), b" ", asset]);
    text.get(..length).unwrap_or_default()
}

/// Trade Cancel: repeats the report of the trade.
fn write_bust(w: &mut Writer<'_>, m: &oe::ExecutionReportTradeBust, c: &Context<'_>) {
    write_common_fields(w, &common_of!(m, b'H', c));
    w.uint(tag::EXEC_REF_ID, m.exec_ref_id.get());
    w.decimal(tag::LAST_QTY, m.last_qty.get());
    w.decimal(tag::LAST_PX, m.last_px.get());
    w.uint(tag::SECONDARY_EXEC_ID, m.trade_id.get());
}

fn write_replaced(w: &mut Writer<'_>, m: &oe::ExecutionReportReplaced, c: &Context<'_>) {
    write_common_fields(w, &common_of!(m, b'5', c));
    w.padded(tag::ORIG_CL_ORD_ID, &m.orig_cl_ord_id);
    if c.details.is_none() {
        optional(w, tag::STOP_PX, m.stop_px);
        optional(w, tag::MAX_FLOOR, m.display_qty);
    }
}

/// The venue has changed the order: a stop was triggered, or the quantity was reduced.
fn write_restated(w: &mut Writer<'_>, m: &oe::ExecutionReportRestated, c: &Context<'_>) {
    let cause = m.cause.known();
    write_common_fields(w, &common_of!(m, RESTATED, c));
    let reason = match cause {
        Some(RestateCause::SelfTradeDecrement) => PARTIAL_DECLINE,
        _ if m.cause == RENAMED => CORPORATE_ACTION,
        _ => OTHER,
    };
    if cause == Some(RestateCause::Triggered) && c.details.is_none() {
        w.bool(tag::WORKING_INDICATOR, true);
    }
    w.uint(tag::EXEC_RESTATEMENT_REASON, reason);
    let unnamed = if m.cause == RENAMED { texts::RENAMED } else { b"" };
    w.text(tag::TEXT, cause.map_or(unnamed, texts::restated));
}

fn write_canceled(w: &mut Writer<'_>, m: &oe::ExecutionReportCanceled, c: &Context<'_>) {
    let fields = common_of!(
        m, c,
        exec_id: m.exec_id.get(),
        // ExecType (150) and OrdStatus (39) use the same letters for the end of an order.
        exec_type: m.ord_status.0,
        ord_status: m.ord_status,
        leaves_qty: 0,
        cum_qty: m.cum_qty.get(),
        avg_px: m.avg_px.get(),
    );
    write_common_fields(w, &fields);
    w.padded(tag::ORIG_CL_ORD_ID, &m.orig_cl_ord_id);
    w.text(tag::TEXT, m.cause.known().map_or(b"", texts::canceled));
}

fn write_status(
    w: &mut Writer<'_>,
    m: &oe::ExecutionReportStatus,
    c: &Context<'_>,
    flags: EventFlags,
) {
    let fields = common_of!(
        m, c,
        exec_id: 0,
        exec_type: b'I',
        ord_status: m.ord_status,
        leaves_qty: m.leaves_qty.get(),
        cum_qty: m.cum_qty.get(),
        avg_px: m.avg_px.get(),
    );
    write_common_fields(w, &fields);
    if let Some(details) = c.order() {
        parties(
            w,
            &OrderEcho {
                copy_of: None,
                capacity: details.capacity,
                parties: details.parties,
                firm: details.firm.get(),
                user: details.user.get(),
                account: &m.account,
            },
        );
    } else {
        // A report of earlier rules ends before these fields, which then read as 0.
        optional(w, tag::STOP_PX, Decimal8Null::new(m.stop_px.get().filter(|units| *units != 0)));
        terms(
            w,
            m.display_qty.get().unwrap_or(0),
            m.expire_time.get(),
            m.conditions,
            Notation::EMPTY,
        );
    }
    status_request(w, &m.mass_status_req_id, flags, m.is_last != 0);
}

/// Id of the status request that this report responds to.
pub(super) fn status_request(
    w: &mut Writer<'_>,
    request: &[u8; 36],
    flags: EventFlags,
    is_last: bool,
) {
    if flags.has(EventFlags::SINGLE_STATUS) {
        w.text(tag::ORD_STATUS_REQ_ID, text(request));
    } else if !text(request).is_empty() {
        w.text(tag::MASS_STATUS_REQ_ID, text(request));
        w.bool(tag::LAST_RPT_REQUESTED, is_last);
    }
}

/// OrderMassCancelReport: 531 repeats 530, or is 0 for "refused". The required OrderID (37) is the
/// log sequence of the request.
fn write_mass_cancel(
    w: &mut Writer<'_>,
    m: &oe::MassActionReport,
    c: &Context<'_>,
    seq: u64,
    time: u64,
) {
    let request = if m.instrument.get() == 0 { b'7' } else { b'1' };
    let rejected = m.reason.known() != Some(MassRejReason::None);
    w.text(tag::CL_ORD_ID, text(&m.cl_ord_id));
    w.uint(tag::ORDER_ID, seq);
    w.char(tag::MASS_CANCEL_REQUEST_TYPE, request);
    w.char(tag::MASS_CANCEL_RESPONSE, if rejected { b'0' } else { request });
    if rejected {
        // 0, not supported, stands for 99, other: FIX 4.4 declares a single character.
        w.uint(
            tag::MASS_CANCEL_REJECT_REASON,
            (m.reason.known() == Some(MassRejReason::UnknownInstrument)).into(),
        );
    }
    w.uint(tag::TOTAL_AFFECTED_ORDERS, m.affected.get().into());
    w.text(tag::SYMBOL, c.symbol(m.instrument.get()));
    if m.side != 0 {
        w.char(tag::SIDE, char_of(m.side));
    }
    w.timestamp(tag::TRANSACT_TIME, time, Precision::Millis);
    w.text(tag::TEXT, m.reason.known().map_or(b"", texts::mass_cancel_rejected));
}

fn business_reject(w: &mut Writer<'_>, m: &oe::BusinessReject) {
    let ref_msg_type = text(&m.ref_msg_type);
    let ref_id = text(&m.ref_id);
    let message_text = texts::other_port(m.reason, ref_msg_type)
        .filter(|_| m.throttled == 0)
        .unwrap_or_else(|| texts::business_rejected(m.reason, m.throttled != 0));
    let reason = texts::business_reject_reason(m.reason).into();
    session::business_reject(w, m.ref_seq_num.get(), ref_msg_type, ref_id, reason, message_text);
}

pub(super) fn side(code: u8, details: Option<&OrderDetails>) -> u8 {
    char_of(
        details.map(|order_details| order_details.side).filter(|side| *side != 0).unwrap_or(code),
    )
}

/// OrdType (40); the reverse of the translation in `inbound/attributes.rs`.
pub(super) fn ord_type(code: OrdTypeCode, details: Option<&OrderDetails>) -> u8 {
    match code.known() {
        _ if details.is_some_and(|order_details| order_details.notation.has(Notation::PEGGED)) => {
            b'P'
        }
        Some(OrdType::MarketToLimit) => b'K',
        Some(OrdType::MarketIfTouched | OrdType::LimitIfTouched) => b'J',
        _ => char_of(code.0),
    }
}

/// The FIX char for a code of our schemas; the reverse of `inbound::code`.
pub(super) fn char_of(code: u8) -> u8 {
    match code {
        0..=9 => b'0' + code,
        u8::MAX => b'?',
        letter => letter,
    }
}
