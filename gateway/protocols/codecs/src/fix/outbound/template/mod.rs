//! Templates of the usual reports (new, trade, cancel and replace) in each FIX version.
//!
//! A template writes the session's version directly. Its bytes equal those of the general encoder
//! (`../reports.rs`) followed by the translator (`versions/`), which define every message and write
//! whatever a template declines. Change both together: `tests.rs` compares them.
//!
//! `report.rs` decides which events have a template, and `cursor.rs` writes the fields.

mod cursor;
mod report;
#[cfg(test)]
mod tests;

use super::reports::fee_text;
use super::reports::{ABSOLUTE, OrderEcho, PROPRIETARY};
use super::{Envelope, TAG_LOG_SEQ, accounts, attributes, texts, utc_of};
use crate::directory::Directory;
use crate::fee::in_quote_asset;
use crate::fix::inbound::{PARTY_ROLES, TAG_POST_ONLY_SLIDE, TAG_RULE_80A};
use crate::fix::tables::tag;
use crate::fix::versions::FixVersion::{self, Fix42, Fix44, Fix50Sp2};
use crate::fix::versions::{TAG_AGGRESSOR_INDICATOR, TAG_DISPLAY_QTY, TAG_EXEC_TRANS_TYPE};
use cursor::{Cursor, Written};
use engine::Event;
use engine::log::event::RELAYED;
use report::{Kind, Report};
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::journal::OrderDetails;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Boolean, Conditions, EventFlags, Notation, PartyRoles};
use zerocopy::FromBytes;

/// ExecType (150).
const NEW: u8 = b'0';
const REPLACED: u8 = b'5';
const TRADE: u8 = b'F';

/// Writes a report to the start of `buffer` and returns its length. `None`: it has no template, and
/// the content of `buffer` has no meaning.
#[inline]
pub(super) fn write(
    version: FixVersion,
    event: &Event,
    details: Option<&Event>,
    envelope: &Envelope<'_>,
    directory: &Directory,
    buffer: &mut [u8],
) -> Option<usize> {
    macro_rules! templates {
        ($($message:ident)*) => {
            match MessageHeader::ref_from_prefix(&event.message).ok()?.0.template_id.get() {
                $(oe::$message::TEMPLATE_ID => write_one::<{ oe::$message::TEMPLATE_ID }>(
                    version, event, details, envelope, directory, buffer,
                ),)*
                _ => None,
            }
        };
    }
    templates! {
        ExecutionReportNew ExecutionReportTrade ExecutionReportCanceled ExecutionReportExpired
        ExecutionReportReplaced
    }
}

/// Compiled once for each kind of report, so that it reads the values straight from the event.
#[inline(never)]
fn write_one<const TEMPLATE_ID: u16>(
    version: FixVersion,
    event: &Event,
    details: Option<&Event>,
    envelope: &Envelope<'_>,
    directory: &Directory,
    buffer: &mut [u8],
) -> Option<usize> {
    let report = &Report::of::<TEMPLATE_ID>(event, details)?;
    if directory.former_symbols.may_apply_to(event.head.seq.get()) {
        return decline();
    }

    // The fields of every report.
    let mut cursor = Cursor::begin(version, buffer)?;
    let c = &mut cursor;
    let first_sent = write_header(c, event, report, envelope, directory);
    let symbol = directory.stored_symbol(report.instrument);
    let totals = write_order(c, version, report, symbol);
    if envelope.log_ahead_ns == 0 && !event.head.flags.has(RELAYED) {
        c.copy::<{ tag::TRANSACT_TIME }>(first_sent);
    } else {
        c.timestamp::<{ tag::TRANSACT_TIME }>(event.transact_time());
    }
    let max_floor = match report.details {
        Some(details) => write_order_details(c, version, report, details, symbol),
        None => None,
    };

    // The fields of this kind of report.
    let mut trade_id = None;
    match report.kind {
        Kind::New { .. } => {}
        Kind::Trade(trade) => {
            trade_id = write_trade(c, version, trade, totals, event.head.flags, directory)
        }
        Kind::Cancel { orig_cl_ord_id, cause } => {
            c.padded::<{ tag::ORIG_CL_ORD_ID }, _>(orig_cl_ord_id);
            c.text::<{ tag::TEXT }>(cause.known().map_or(b"", texts::canceled));
        }
        Kind::Replace { orig_cl_ord_id } => c.padded::<{ tag::ORIG_CL_ORD_ID }, _>(orig_cl_ord_id),
    }

    // The fields that depend on the session.
    if version != Fix42 {
        write_parties(c, &report.echo);
    }
    if envelope.venue_tags {
        if let Kind::New { slides: true } = report.kind {
            c.char::<TAG_POST_ONLY_SLIDE>(b'Y');
        }
        c.uint::<TAG_LOG_SEQ>(event.head.seq.get());
    }
    match version {
        Fix42 => write_fix42_fields(c, report),
        Fix44 => {}
        Fix50Sp2 => write_fix50_fields(c, report, max_floor, trade_id),
    }
    cursor.finish(version)
}

/// Without `cold`, the compiler takes the rest of the caller for rare, and inlines less of it.
#[cold]
fn decline() -> Option<usize> {
    None
}

/// Writes the header. Returns the position of the time at which the report was first sent.
#[inline(always)]
fn write_header(
    c: &mut Cursor<'_>,
    event: &Event,
    report: &Report<'_>,
    envelope: &Envelope<'_>,
    directory: &Directory,
) -> Written {
    let time = event.head.time.get();
    let utc = |time| match envelope.log_ahead_ns {
        0 => time,
        ahead_ns => utc_of(time, ahead_ns),
    };
    c.uint::<{ tag::MSG_SEQ_NUM }>(event.head.number.get());
    if envelope.resent_at.is_some() {
        c.char::<{ tag::POSS_DUP_FLAG }>(b'Y');
    }
    c.text::<{ tag::SENDER_COMP_ID }>(envelope.venue);
    let mut sent = c.timestamp::<{ tag::SENDING_TIME }>(utc(envelope.resent_at.unwrap_or(time)));
    c.text::<{ tag::TARGET_COMP_ID }>(envelope.client);
    if event.head.flags.has(EventFlags::POSS_RESEND) {
        c.char::<{ tag::POSS_RESEND }>(b'Y');
    }
    if let Some(session) = report.echo.copy_of {
        c.text::<{ tag::ON_BEHALF_OF_COMP_ID }>(directory.comp_id(session));
        let [hub_firm, ..] = directory.route(event.third_party());
        c.padded::<{ tag::ON_BEHALF_OF_SUB_ID }, _>(hub_firm);
    }
    if envelope.resent_at.is_some() {
        sent = c.timestamp::<{ tag::ORIG_SENDING_TIME }>(utc(time));
    }
    if event.third_party() != 0 && report.echo.copy_of.is_none() {
        let [comp_id, sub_id, location_id] = directory.route(event.third_party());
        c.padded::<{ tag::DELIVER_TO_COMP_ID }, _>(comp_id);
        c.padded::<{ tag::DELIVER_TO_SUB_ID }, _>(sub_id);
        c.padded::<{ tag::DELIVER_TO_LOCATION_ID }, _>(location_id);
    }
    sent
}

/// The fields that every report has, up to CumQty (14) and AvgPx (6), which it returns.
#[inline(always)]
fn write_order(
    c: &mut Cursor<'_>,
    version: FixVersion,
    report: &Report<'_>,
    symbol: &[u8; 16],
) -> [Written; 2] {
    let (exec_type, ord_status) = match (report.kind, version) {
        (Kind::New { .. }, _) => (NEW, report.ord_status),
        (Kind::Trade(_), Fix42) | (Kind::Cancel { .. }, _) => {
            (report.ord_status, report.ord_status)
        }
        (Kind::Trade(_), _) => (TRADE, report.ord_status),
        (Kind::Replace { .. }, Fix42) if report.ord_status == NEW => (REPLACED, REPLACED),
        (Kind::Replace { .. }, _) => (REPLACED, report.ord_status),
    };
    c.uint::<{ tag::ORDER_ID }>(report.order_id.get());
    c.uint::<{ tag::EXEC_ID }>(report.exec_id.get());
    c.char::<{ tag::EXEC_TYPE }>(exec_type);
    c.char::<{ tag::ORD_STATUS }>(ord_status);
    c.padded::<{ tag::CL_ORD_ID }, _>(report.cl_ord_id);
    c.padded::<{ tag::ACCOUNT }, _>(report.echo.account);
    c.padded::<{ tag::SYMBOL }, _>(symbol);
    c.char::<{ tag::SIDE }>(report.side);
    let order_qty = c.decimal::<{ tag::ORDER_QTY }>(report.order_qty);
    c.char::<{ tag::ORD_TYPE }>(report.ord_type);
    if let Some(price) = report.price.get() {
        c.decimal::<{ tag::PRICE }>(price);
    }
    c.char::<{ tag::TIME_IN_FORCE }>(report.time_in_force);
    c.decimal_like::<{ tag::LEAVES_QTY }>(report.leaves_qty, report.order_qty, order_qty);
    [c.decimal::<{ tag::CUM_QTY }>(report.cum_qty), c.decimal::<{ tag::AVG_PX }>(report.avg_px)]
}

/// Writes the uncommon terms of an order. Returns the position of MaxFloor (111).
#[inline(always)]
fn write_order_details(
    c: &mut Cursor<'_>,
    version: FixVersion,
    report: &Report<'_>,
    details: &OrderDetails,
    symbol: &[u8; 16],
) -> Option<Written> {
    if details.has_stop_px == Boolean::True.into() {
        c.decimal::<{ tag::STOP_PX }>(details.stop_px.get());
    }
    if details.working != 0 && report.leaves_qty != 0 && version != Fix42 {
        c.char::<{ tag::WORKING_INDICATOR }>(details.working);
    }
    if details.min_qty.get() != 0 {
        c.decimal::<{ tag::MIN_QTY }>(details.min_qty.get());
    }
    let mut max_floor = None;
    if details.display_qty.get() != 0 || details.conditions.has(Conditions::HIDDEN) {
        max_floor = Some(c.decimal::<{ tag::MAX_FLOOR }>(details.display_qty.get()));
    }
    if details.expire_time.get() != 0 {
        c.timestamp::<{ tag::EXPIRE_TIME }>(details.expire_time.get());
    }
    match attributes::exec_inst(details.conditions, details.notation) {
        [one] => c.char::<{ tag::EXEC_INST }>(*one),
        other => c.text::<{ tag::EXEC_INST }>(other),
    }
    if details.amount.get() != 0 {
        c.decimal::<{ tag::CASH_ORDER_QTY }>(details.amount.get());
    }
    c.padded::<{ tag::LIST_ID }, _>(&details.list_id);
    if version != Fix42 {
        c.padded::<{ tag::SECONDARY_CL_ORD_ID }, _>(&details.secondary_cl_ord_id);
        c.padded::<{ tag::CL_ORD_LINK_ID }, _>(&details.link_id);
    }
    if details.position_effect != 0 {
        c.char::<{ tag::POSITION_EFFECT }>(details.position_effect);
    }
    if details.notation.has(Notation::NUMBER_AS_ID) && report.instrument != 0 {
        c.uint::<{ tag::SECURITY_ID }>(report.instrument.into());
    } else if details.notation.has(Notation::SYMBOL_AS_ID) {
        c.padded::<{ tag::SECURITY_ID }, _>(symbol);
    } else {
        return max_floor;
    }
    if details.id_source != 0 {
        c.char::<{ tag::SECURITY_ID_SOURCE }>(details.id_source);
    }
    max_floor
}

/// Writes the fields of a fill. Returns the position of SecondaryExecID (527).
#[inline(always)]
fn write_trade(
    c: &mut Cursor<'_>,
    version: FixVersion,
    trade: &oe::ExecutionReportTrade,
    [cum_qty, avg_px]: [Written; 2],
    flags: EventFlags,
    directory: &Directory,
) -> Option<Written> {
    c.decimal_like::<{ tag::LAST_QTY }>(trade.last_qty.get(), trade.cum_qty.get(), cum_qty);
    c.decimal_like::<{ tag::LAST_PX }>(trade.last_px.get(), trade.avg_px.get(), avg_px);
    let mut trade_id = None;
    if version != Fix42 {
        trade_id = Some(c.uint::<{ tag::SECONDARY_EXEC_ID }>(trade.trade_id.get()));
        if trade.auction == 0 {
            c.char::<{ tag::LAST_LIQUIDITY_IND }>(b'1' + trade.aggressor);
        }
    }
    if trade.fee.get() != 0 && version == Fix42 && flags.has(EventFlags::FEE_IN_BASE) {
        c.decimal::<{ tag::COMMISSION }>(in_quote_asset(trade.fee, trade.last_px).get());
        c.char::<{ tag::COMM_TYPE }>(ABSOLUTE);
        let mut text = [0; 64];
        let asset = accounts::fee_asset(trade.instrument.get(), flags, directory);
        c.text::<{ tag::TEXT }>(fee_text(trade.fee, asset, &mut text));
    } else if trade.fee.get() != 0 {
        c.decimal::<{ tag::COMMISSION }>(trade.fee.get());
        c.char::<{ tag::COMM_TYPE }>(ABSOLUTE);
    }
    if version != Fix42 {
        c.text::<{ tag::COMM_CURRENCY }>(accounts::fee_asset(
            trade.instrument.get(),
            flags,
            directory,
        ));
    }
    trade_id
}

/// OrderCapacity (528) and Parties (453).
#[inline(always)]
fn write_parties(c: &mut Cursor<'_>, order: &OrderEcho<'_>) {
    if order.capacity != 0 {
        c.char::<{ tag::ORDER_CAPACITY }>(order.capacity);
    }
    if order.parties == PartyRoles::EMPTY {
        return;
    }
    let known = PARTY_ROLES.iter().fold(0, |all, (role, _)| all | role.0);
    let count = (order.parties.0 & known).count_ones();
    if count != 0 {
        c.char::<{ tag::NO_PARTY_IDS }>(b'0' + count as u8);
    }
    // Not a loop, so that each role is a constant.
    let [first, second, third, fourth, fifth] = PARTY_ROLES;
    write_party(c, order, first.0, first.1);
    write_party(c, order, second.0, second.1);
    write_party(c, order, third.0, third.1);
    write_party(c, order, fourth.0, fourth.1);
    write_party(c, order, fifth.0, fifth.1);
}

#[inline(always)]
fn write_party(c: &mut Cursor<'_>, order: &OrderEcho<'_>, role: PartyRoles, code: &'static [u8]) {
    if !order.parties.has(role) {
        return;
    }
    match role {
        PartyRoles::EXECUTING_FIRM => _ = c.uint::<{ tag::PARTY_ID }>(order.firm.into()),
        PartyRoles::CUSTOMER_ACCOUNT => c.padded::<{ tag::PARTY_ID }, _>(order.account),
        _ => _ = c.uint::<{ tag::PARTY_ID }>(order.user.into()),
    }
    c.char::<{ tag::PARTY_ID_SOURCE }>(PROPRIETARY);
    c.literal::<{ tag::PARTY_ROLE }>(code);
}

/// What `versions/fix42.rs` appends.
#[inline(always)]
fn write_fix42_fields(c: &mut Cursor<'_>, report: &Report<'_>) {
    c.char::<TAG_EXEC_TRANS_TYPE>(b'0'); // New.
    if !matches!(report.kind, Kind::Trade(_)) {
        c.char::<{ tag::LAST_QTY }>(b'0');
        c.char::<{ tag::LAST_PX }>(b'0');
    }
    match report.echo.capacity {
        0 => {}
        b'G' => c.char::<TAG_RULE_80A>(b'P'), // Proprietary becomes principal.
        capacity => c.char::<TAG_RULE_80A>(capacity),
    }
}

/// What `versions/fix50.rs` appends.
#[inline(always)]
fn write_fix50_fields(
    c: &mut Cursor<'_>,
    report: &Report<'_>,
    max_floor: Option<Written>,
    trade_id: Option<Written>,
) {
    if let Some(max_floor) = max_floor {
        c.copy::<TAG_DISPLAY_QTY>(max_floor);
    }
    if let Some(trade_id) = trade_id {
        c.copy::<{ tag::TRD_MATCH_ID }>(trade_id);
    }
    if let Kind::Trade(trade) = report.kind
        && trade.auction == 0
    {
        c.char::<TAG_AGGRESSOR_INDICATOR>(if trade.aggressor == 0 { b'N' } else { b'Y' });
    }
}
