//! Responses about an account: PositionReport (AP), CollateralReport (BA) and TradeCaptureReport
//! (AE), or their acknowledgements (AO, BG, AQ) if there is nothing to report.

use crate::directory::Directory;
use crate::fix::decimal::Printed;
use crate::fix::inbound::NO_SYMBOL;
use crate::fix::outbound::session::join;
use crate::fix::outbound::{Context, attributes, texts};
use crate::fix::tables::{msg_type, tag};
use crate::fix::time::{Precision, Stamp};
use crate::fix::write::Writer;
use engine::Event;
use engine::log::event::BUSTED;
use sbe_schemas::Amount;
use sbe_schemas::header::text;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{AccountResult, AccountResultCode, Boolean, EventFlags, RequestKind};

/// AccountType (581): the account is carried on the books of the customer.
const CUSTOMER: u64 = 1;
/// PosType (703): total transaction quantity.
const TOTAL: &[u8] = b"TOT";
/// SettlPriceType (731): theoretical, because the venue settles at no price of its own.
const THEORETICAL: u64 = 2;
/// CollStatus (910): assigned (accepted).
const ASSIGNED: u64 = 3;

/// TradeRequestResult (749): invalid parties.
const INVALID_PARTIES: u64 = 3;
/// CommType (13): an amount.
const ABSOLUTE: u64 = 3;
/// PosAmtType (707): trade variation, which is 0 because trades settle at their price.
const TRADE_VARIATION: &[u8] = b"TVAR";
/// Own tags: quantities of an account's open orders, and what it pays for a trade.
const TAG_OPEN_BUY_QTY: u16 = 5027;
const TAG_OPEN_SELL_QTY: u16 = 5028;
const TAG_MAKER_FEE: u16 = 5029;
const TAG_TAKER_FEE: u16 = 5030;
/// Mantissa of a millionth.
const MILLIONTH: i64 = 100;

/// MsgType (35) of a response about an account.
pub(super) fn msg_type_of(event: &Event) -> Option<&'static [u8]> {
    if let Some(m) = event.read::<oe::PositionReport>() {
        let ack = msg_type::REQUEST_FOR_POSITIONS_ACK;
        return Some(if found(m.result) { msg_type::POSITION_REPORT } else { ack });
    }
    if let Some(m) = event.get::<oe::TradeReport>() {
        let ack = msg_type::TRADE_CAPTURE_REPORT_REQUEST_ACK;
        return Some(if found(m.result) { msg_type::TRADE_CAPTURE_REPORT } else { ack });
    }
    let m = event.read::<oe::BalanceReport>()?;
    let ack = msg_type::COLLATERAL_INQUIRY_ACK;
    Some(if found(m.result) { msg_type::COLLATERAL_REPORT } else { ack })
}

/// Whether the response has a position, balance or trade.
fn found(result: AccountResultCode) -> bool {
    matches!(result.known(), Some(AccountResult::Found | AccountResult::Changed))
}

fn is_rejected(result: AccountResultCode) -> bool {
    use AccountResult::{TooManySubscriptions, UnknownAccount};
    matches!(result.known(), Some(UnknownAccount | TooManySubscriptions))
}

/// PosReqResult (728): 0 valid, 1 invalid, 2 none found, 99 another reason.
fn result_code(result: AccountResultCode) -> u64 {
    match result.known() {
        Some(AccountResult::UnknownAccount) => 1,
        Some(AccountResult::Nothing) => 2,
        Some(AccountResult::TooManySubscriptions) => 99,
        _ => 0,
    }
}

pub(super) fn position(w: &mut Writer<'_>, m: &oe::PositionReport, event: &Event, c: &Context<'_>) {
    report_id(w, tag::POS_MAINT_RPT_ID, event, m.instrument.get());
    w.text(tag::POS_REQ_ID, text(&m.request_id));
    let objection = Some(c.request().objection).filter(|objection| objection.tag.get() != 0);
    if c.details.is_some() {
        w.uint(tag::TOTAL_NUM_POS_REPORTS, c.request().total.get().into());
    }
    w.uint(tag::POS_REQ_RESULT, if objection.is_some() { 1 } else { result_code(m.result) });
    if m.result.known() == Some(AccountResult::Changed) {
        w.bool(tag::UNSOLICITED_INDICATOR, true);
    }
    w.text(tag::ACCOUNT, text(&m.account));
    w.uint(tag::ACCOUNT_TYPE, CUSTOMER);
    if !found(m.result) {
        let rejected = is_rejected(m.result) || objection.is_some();
        w.uint(tag::POS_REQ_STATUS, if rejected { 2 } else { 0 }); // Rejected; completed.
        attributes::reason(
            w,
            tag::TEXT,
            objection,
            m.result.known().map_or(b"", texts::no_positions),
        );
        return;
    }
    w.uint(tag::POS_REQ_TYPE, 0);
    let stamp = Stamp::new(event.transact_time(), Precision::Millis);
    w.text(tag::CLEARING_BUSINESS_DATE, stamp.as_bytes().get(..8).unwrap_or_default());
    w.text(tag::SYMBOL, c.symbol(m.instrument.get()));
    w.decimal(tag::SETTL_PRICE, m.last_px.get());
    w.uint(tag::SETTL_PRICE_TYPE, THEORETICAL);
    w.decimal(tag::PRIOR_SETTL_PRICE, m.last_px.get());
    let position = m.exact_position().mantissa();
    w.uint(tag::NO_POSITIONS, 1);
    w.text(tag::POS_TYPE, TOTAL);
    w.amount(tag::LONG_QTY, Amount::from_mantissa(position.max(0)));
    w.amount(tag::SHORT_QTY, Amount::from_mantissa(-position.min(0)));
    // QuickFIX/J requires this group.
    w.uint(tag::NO_POS_AMT, 1);
    w.text(tag::POS_AMT_TYPE, TRADE_VARIATION);
    w.uint(tag::POS_AMT, 0);
}

pub(super) fn balance(w: &mut Writer<'_>, m: &oe::BalanceReport, event: &Event) {
    let inquiry = text(&m.request_id);
    if !found(m.result) {
        let rejected = is_rejected(m.result);
        w.text(tag::COLL_INQUIRY_ID, if inquiry.is_empty() { b"NONE" } else { inquiry });
        w.uint(tag::COLL_INQUIRY_STATUS, if rejected { 4 } else { 2 }); // Rejected; completed.
        w.text(tag::ACCOUNT, text(&m.account));
        w.text(tag::TEXT, m.result.known().map_or(b"", texts::no_balances));
        return;
    }
    let balance = m.exact_balance();
    let reserved = m.exact_reserved();
    report_id(w, tag::COLL_RPT_ID, event, event.head.number.get() as u32);
    w.text(tag::COLL_INQUIRY_ID, inquiry);
    w.uint(tag::COLL_STATUS, ASSIGNED);
    w.bool(tag::LAST_RPT_REQUESTED, m.is_last == Boolean::True.into());
    w.text(tag::ACCOUNT, text(&m.account));
    w.text(tag::CURRENCY, asset_name(&m.asset, &m.asset_name));
    w.amount(tag::MARGIN_EXCESS, Amount::from_mantissa(balance.mantissa() - reserved.mantissa()));
    w.amount(tag::END_CASH, balance);
    if m.partition != 0 {
        let [tens, ones] = [m.partition / 10, m.partition % 10].map(|digit| b'0' + digit);
        let mut name = *b"partition=\0\0";
        [name[10], name[11]] = if m.partition < 10 { [ones, 0] } else { [tens, ones] };
        w.padded(tag::TEXT, &name);
    }
}

/// Added to a position for clients that want the venue's own tags.
pub(super) fn open_quantities(w: &mut Writer<'_>, m: &oe::PositionReport) {
    if found(m.result) {
        w.amount(TAG_OPEN_BUY_QTY, m.exact_open_buy_qty());
        w.amount(TAG_OPEN_SELL_QTY, m.exact_open_sell_qty());
    }
}

/// The same for a balance.
pub(super) fn fees(w: &mut Writer<'_>, m: &oe::BalanceReport) {
    if found(m.result) {
        w.decimal(TAG_MAKER_FEE, m.maker_ppm.get().saturating_mul(MILLIONTH));
        w.decimal(TAG_TAKER_FEE, m.taker_ppm.get().saturating_mul(MILLIONTH));
    }
}

pub(super) fn trade(w: &mut Writer<'_>, m: &oe::TradeReport, event: &Event, c: &Context<'_>) {
    if !found(m.result) {
        let request = c.request();
        let result = match (request.objection.tag.get(), m.result.known()) {
            (tag::SYMBOL, _) => 1, // Unknown instrument.
            (1.., _)
            | (_, Some(AccountResult::TooManySubscriptions | AccountResult::Incomplete)) => 99, // Other.
            (_, Some(AccountResult::UnknownAccount)) => INVALID_PARTIES,
            _ => 0,
        };
        // Rejected; completed, or accepted if more may follow.
        let is_rejected = result != 0 && m.result != AccountResult::Incomplete.into();
        let status =
            if is_rejected { 2 } else { u64::from(request.kind != RequestKind::Subscribe.into()) };
        w.text(tag::TRADE_REQUEST_ID, text(&m.request_id));
        w.uint(tag::TRADE_REQUEST_TYPE, request.request_type.into());
        w.uint(tag::TRADE_REQUEST_RESULT, result);
        w.uint(tag::TRADE_REQUEST_STATUS, status);
        w.text(tag::SYMBOL, NO_SYMBOL);
        attributes::reason(
            w,
            tag::TEXT,
            Some(request.objection),
            m.result.known().map_or(b"", texts::no_trades),
        );
        return;
    }
    report_id(w, tag::TRADE_REPORT_ID, event, event.head.number.get() as u32);
    w.text(tag::TRADE_REQUEST_ID, text(&m.request_id));
    w.bool(tag::PREVIOUSLY_REPORTED, true);
    if m.result.known() == Some(AccountResult::Changed) {
        let is_busted = event.head.flags.has(BUSTED);
        w.bool(tag::UNSOLICITED_INDICATOR, true);
        w.uint(tag::TRADE_REPORT_TRANS_TYPE, is_busted.into()); // New; cancel.
        w.char(tag::EXEC_TYPE, if is_busted { b'H' } else { b'F' });
    } else {
        w.bool(tag::LAST_RPT_REQUESTED, m.is_last == Boolean::True.into());
    }
    w.uint(tag::EXEC_ID, m.exec_id.get());
    w.uint(tag::SECONDARY_EXEC_ID, m.trade_id.get());
    w.text(tag::SYMBOL, c.symbol(m.instrument.get()));
    w.decimal(tag::LAST_QTY, m.last_qty.get());
    w.decimal(tag::LAST_PX, m.last_px.get());
    let stamp = Stamp::new(m.time.get(), Precision::Millis);
    w.text(tag::TRADE_DATE, stamp.as_bytes().get(..8).unwrap_or_default());
    w.timestamp(tag::TRANSACT_TIME, m.time.get(), Precision::Millis);
    w.uint(tag::NO_SIDES, 1);
    w.char(tag::SIDE, b'0' + m.side.0);
    w.uint(tag::ORDER_ID, m.order_id.get());
    w.text(tag::CL_ORD_ID, text(&m.cl_ord_id));
    w.text(tag::ACCOUNT, text(&m.account));
    w.decimal(tag::COMMISSION, m.fee.get());
    w.uint(tag::COMM_TYPE, ABSOLUTE);
    w.text(tag::COMM_CURRENCY, fee_asset(m.instrument.get(), event.head.flags, c.directory));
}

/// CommCurrency (479); empty: the fee is in the quote asset.
#[inline]
pub(super) fn fee_asset(instrument: u32, flags: EventFlags, directory: &Directory) -> &[u8] {
    if flags.has(EventFlags::FEE_IN_BASE) { directory.base(instrument) } else { b"" }
}

/// The full name of an asset. Reports under earlier rules have only the short field.
pub(super) fn asset_name<'a>(short: &'a [u8; 8], full: &'a [u8; 24]) -> &'a [u8] {
    text(if full[0] == 0 { short } else { full })
}

/// A name for the report: the log sequence of the request, and which of its responses it is.
fn report_id(w: &mut Writer<'_>, tag: u16, event: &Event, part: u32) {
    let seq = Printed::uint(event.head.seq.get());
    let part = Printed::uint(part.into());
    let mut id = [0; 32];
    let length = join(&mut id, &[seq.as_bytes(), b"-", part.as_bytes()]);
    w.text(tag, id.get(..length).unwrap_or_default());
}
