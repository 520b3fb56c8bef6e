//! Questions about an account: RequestForPositions (AN), CollateralInquiry (BB) and
//! TradeCaptureReportRequest (AD).

use crate::command_slot::Slot;
use crate::fix::fields::{Fields, Reason};
use crate::fix::inbound::{Bad, optional_text, orders, reject, text};
use crate::fix::tables::tag;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AccountPart, CommandHead};

pub(super) fn positions(
    fields: &Fields<'_>,
    head: CommandHead,
    slot: &mut Slot,
) -> Result<(), Bad> {
    // 1 to 3 ask for trades, exercises and assignments.
    if fields.get(tag::POS_REQ_TYPE) != Some(b"0") {
        return Err(reject(Reason::ValueIsIncorrect, tag::POS_REQ_TYPE));
    }
    let request_id = text(fields, tag::POS_REQ_ID)?;
    let account = optional_text(fields, tag::ACCOUNT)?;
    let part = match fields.get(tag::SUBSCRIPTION_REQUEST_TYPE) {
        Some(b"1") => AccountPart::PositionsSubscribe,
        Some(b"2") => AccountPart::PositionsUnsubscribe,
        _ => AccountPart::Positions,
    };
    let part = part.into();
    slot.set(&j::AccountRequest { head, request_id, account, part });
    Ok(())
}

pub(super) fn balances(fields: &Fields<'_>, head: CommandHead, slot: &mut Slot) -> Result<(), Bad> {
    let request_id = optional_text(fields, tag::COLL_INQUIRY_ID)?;
    let account = optional_text(fields, tag::ACCOUNT)?;
    let part = match fields.get(tag::SUBSCRIPTION_REQUEST_TYPE) {
        Some(b"1") => AccountPart::BalancesSubscribe,
        Some(b"2") => AccountPart::BalancesUnsubscribe,
        _ => AccountPart::Balances,
    };
    let part = part.into();
    slot.set(&j::AccountRequest { head, request_id, account, part });
    Ok(())
}

/// All trades of the trading day. FIX 4.4 has no Account (1) here: it comes as a party (452=24).
pub(super) fn trades(fields: &Fields<'_>, head: CommandHead, slot: &mut Slot) -> Result<(), Bad> {
    if fields.get(tag::TRADE_REQUEST_TYPE) != Some(b"0") {
        return Err(reject(Reason::ValueIsIncorrect, tag::TRADE_REQUEST_TYPE));
    }
    let request_id = text(fields, tag::TRADE_REQUEST_ID)?;
    let mut account = [0; 16];
    orders::account(fields, &mut account)?;
    let part = AccountPart::Trades.into();
    slot.set(&j::AccountRequest { head, request_id, account, part });
    Ok(())
}
