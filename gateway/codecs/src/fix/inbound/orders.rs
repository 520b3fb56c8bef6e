//! Application messages: order (D), cancel (F), replace (G), status request (H), mass cancel (q).
//!
//! Several fields together describe an order here. Whether the order makes sense is decided by the
//! engine (`engine/src/rules/orders/validation.rs`), so all such answers come from one place. An
//! instruction that the venue does not support marks the order as *unsupported*; it is never
//! guessed or ignored.

use crate::command_slot::Slot;
use crate::directory::{Directory, Symbol};
use crate::fix::decimal::{parse, parse_uint};
use crate::fix::fields::{Entry, Fields, Level, Reason};
use crate::fix::inbound::{Bad, boolean, code, copy_text, optional_text, reject, text};
use crate::fix::tables::tag;
use crate::fix::time::{TimeError, parse_date, parse_timestamp};
use crate::trading_day::TradingDay;
use engine::command::TIME_IN_FORCE_OF_ORDER;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    CommandHead, Conditions, Decimal8, Decimal8Null, MassActionScopeCode, MassActionType, OrdType,
    OrdTypeCode, PartyRoles, SelfTrade, SelfTradeCode, Side, SideCode, TimeInForceCode, Verdict,
};

/// `Y`: post-only that slides, with or without 18=6. A tag of the venue's own.
pub const TAG_POST_ONLY_SLIDE: u16 = 5018;
/// Self-trade prevention of this order: 0 as the session, 1 allow, 2 cancel newest, 3 cancel
/// oldest, 4 cancel both, 5 decrement. A tag of the venue's own.
pub const TAG_SELF_TRADE: u16 = 5019;
/// Scope of a mass cancel: 1 session, 2 user, 3 account, 4 firm. A tag of the venue's own.
pub const TAG_MASS_CANCEL_SCOPE: u16 = 5020;
/// Account for scope 3; absent: the session's own. A tag of the venue's own, because FIX 4.4 has no
/// Account (1) in a mass cancel.
pub const TAG_MASS_CANCEL_ACCOUNT: u16 = 5021;

/// What triggers a stop: 2 the last trade (also when absent), 1 the best offer, for a buyer, 3 the best
/// bid, for a seller. Later versions of FIX have this tag; FIX 4.4 has none for it.
pub const TAG_TRIGGER_PRICE_TYPE: u16 = 1107;

/// BusinessRejectReason (380): conditionally required field missing.
const CONDITIONALLY_REQUIRED: u8 = 5;
/// PartyRole (452): customer account.
const CUSTOMER_ACCOUNT: &[u8] = b"24";
/// PartyRole (452): executing firm.
const EXECUTING_FIRM: &[u8] = b"1";
/// PartyRole (452): order origination trader, executing trader, entering trader.
const USERS: [&[u8]; 3] = [b"11", b"12", b"36"];
/// PartyRole (452) of parties that reports return.
pub const PARTY_ROLES: [(PartyRoles, &[u8]); 5] = [
    (PartyRoles::EXECUTING_FIRM, EXECUTING_FIRM),
    (PartyRoles::ORIGINATION_TRADER, b"11"),
    (PartyRoles::EXECUTING_TRADER, b"12"),
    (PartyRoles::CUSTOMER_ACCOUNT, CUSTOMER_ACCOUNT),
    (PartyRoles::ENTERING_TRADER, b"36"),
];

pub(super) fn new_order(
    fields: &Fields<'_>,
    head: CommandHead,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Bad> {
    let order: &mut j::NewOrder = slot.begin(&head);
    order.instrument = instrument(fields, directory, &mut order.symbol)?.into();
    check_currency(fields, directory)?;
    let (display_qty, hidden) = max_floor(fields)?;
    let (conditions, known) = conditions(fields);
    let (by_quote, known_trigger) = trigger(fields);
    let known = known && known_trigger;
    let conditions = conditions.with(by_quote);
    order.conditions = if hidden { conditions.with(Conditions::HIDDEN) } else { conditions };
    copy_text(fields, tag::CL_ORD_ID, &mut order.cl_ord_id)?;
    order.side = SideCode(code(fields.get(tag::SIDE)));
    order.ord_type = ord_type(fields);
    order.time_in_force = TimeInForceCode(code(fields.get(tag::TIME_IN_FORCE).or(Some(b"0"))));
    let by_amount =
        fields.get(tag::ORDER_QTY).is_none() && fields.get(tag::CASH_ORDER_QTY).is_some();
    let (stop_px, trails) = stop_px(fields)?;
    order.conditions = order.conditions.with(trails);
    order.unsupported = boolean(!known || has_unknown_instruction(fields, by_amount, trails));
    order.price = optional_decimal(fields, tag::PRICE)?;
    order.order_qty = match by_amount {
        true => {
            order.conditions = order.conditions.with(Conditions::BY_AMOUNT);
            Decimal8::new(optional_decimal(fields, tag::CASH_ORDER_QTY)?.get().unwrap_or(0))
        }
        false => order_qty(fields)?,
    };
    account(fields, &mut order.account)?;
    order.stop_px = stop_px;
    order.display_qty = display_qty;
    order.min_qty = optional_decimal(fields, tag::MIN_QTY)?;
    order.expire_time = expire_time(fields, directory.trading_day())?.into();
    order.self_trade = self_trade(fields);
    order.capacity = single(fields.get(tag::ORDER_CAPACITY));
    if fields.get(tag::NO_PARTY_IDS).is_some() {
        order.party_firm = party(fields, &[EXECUTING_FIRM])?.into();
        order.party_user = party(fields, &USERS)?.into();
        order.parties = roles(fields);
    }
    Ok(())
}

pub(super) fn cancel_order(
    fields: &Fields<'_>,
    head: CommandHead,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Bad> {
    let cancel: &mut j::CancelOrder = slot.begin(&head);
    copy_text(fields, tag::CL_ORD_ID, &mut cancel.cl_ord_id)?;
    cancel.orig_cl_ord_id = optional_text(fields, tag::ORIG_CL_ORD_ID)?;
    cancel.order_id = order_id(fields).into();
    cancel.instrument = instrument(fields, directory, &mut [0; 16])?.into();
    cancel.side = SideCode(code(fields.get(tag::SIDE)));
    Ok(())
}

/// A replace cannot change conditions, MinQty, ExpireTime and self-trade mode, so they are ignored
/// here. Unsupported instructions are refused as in a new order.
pub(super) fn replace_order(
    fields: &Fields<'_>,
    head: CommandHead,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Bad> {
    let (display_qty, _) = max_floor(fields)?;
    let (_, known) = conditions(fields);
    let replace: &mut j::ReplaceOrder = slot.begin(&head);
    copy_text(fields, tag::CL_ORD_ID, &mut replace.cl_ord_id)?;
    replace.orig_cl_ord_id = optional_text(fields, tag::ORIG_CL_ORD_ID)?;
    replace.order_id = order_id(fields).into();
    replace.instrument = instrument(fields, directory, &mut [0; 16])?.into();
    check_currency(fields, directory)?;
    replace.side = SideCode(code(fields.get(tag::SIDE)));
    replace.ord_type = ord_type(fields);
    replace.time_in_force = match fields.get(tag::TIME_IN_FORCE) {
        None => TIME_IN_FORCE_OF_ORDER,
        value => TimeInForceCode(code(value)),
    };
    let is_unknown = has_unknown_instruction(fields, false, Conditions::EMPTY);
    replace.unsupported = boolean(!known || is_unknown);
    replace.price = optional_decimal(fields, tag::PRICE)?;
    replace.order_qty = order_qty(fields)?;
    replace.stop_px = optional_decimal(fields, tag::STOP_PX)?;
    replace.display_qty = display_qty;
    Ok(())
}

pub(super) fn order_status(
    fields: &Fields<'_>,
    head: CommandHead,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Bad> {
    let mut symbol = [0; 16];
    let instrument = instrument(fields, directory, &mut symbol)?;
    slot.set(&j::OrderStatusRequest {
        head,
        cl_ord_id: optional_text(fields, tag::CL_ORD_ID)?,
        order_id: order_id(fields).into(),
        instrument: instrument.into(),
        side: SideCode(code(fields.get(tag::SIDE))),
        symbol,
        ord_status_req_id: optional_text(fields, tag::ORD_STATUS_REQ_ID)?,
    });
    Ok(())
}

/// OrderMassStatusRequest (AF), for all orders of the session or those of one instrument.
pub(super) fn mass_status(
    fields: &Fields<'_>,
    head: CommandHead,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Bad> {
    let instrument = match fields.get(tag::MASS_STATUS_REQ_TYPE) {
        Some(b"1") => one_instrument(fields, directory)?,
        Some(b"7") => 0,
        _ => return Err(reject(Reason::ValueIsIncorrect, tag::MASS_STATUS_REQ_TYPE)),
    };
    let mass_status_req_id = text(fields, tag::MASS_STATUS_REQ_ID)?;
    slot.set(&j::OrderMassStatusRequest {
        head,
        mass_status_req_id,
        instrument: instrument.into(),
    });
    Ok(())
}

/// OrderMassCancelRequest (q). A filter that cannot be read refuses the request, because ignoring
/// it would cancel more than was meant.
pub(super) fn mass_cancel(
    fields: &Fields<'_>,
    head: CommandHead,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Bad> {
    let wrong = |tag| Err(reject(Reason::ValueIsIncorrect, tag));
    let instrument = match fields.get(tag::MASS_CANCEL_REQUEST_TYPE) {
        Some(b"1") => one_instrument(fields, directory)?,
        Some(b"7") => 0,
        _ => return wrong(tag::MASS_CANCEL_REQUEST_TYPE),
    };
    let side = match fields.get(tag::SIDE) {
        None => 0,
        Some(b"1") => Side::Buy.code(),
        Some(b"2") => Side::Sell.code(),
        Some(_) => return wrong(tag::SIDE),
    };
    let scope = match fields.get(TAG_MASS_CANCEL_SCOPE) {
        None | Some(b"1") => 1,
        Some([digit @ b'2'..=b'4']) => digit - b'0',
        Some(_) => return wrong(TAG_MASS_CANCEL_SCOPE),
    };
    slot.set(&j::MassAction {
        head,
        cl_ord_id: text(fields, tag::CL_ORD_ID)?,
        account: optional_text(fields, TAG_MASS_CANCEL_ACCOUNT)?,
        instrument: instrument.into(),
        side,
        action: MassActionType::Cancel.into(),
        scope: MassActionScopeCode(scope),
        ..j::MassAction::ZERO // Target and firm 0: the client's own.
    });
    Ok(())
}

/// Whether it has an instruction that would change the order and that the venue does not support.
pub(super) fn has_unknown_instruction<'a>(
    fields: &impl Level<'a>,
    by_amount: bool,
    trails: Conditions,
) -> bool {
    let is_there = |tag| fields.get(tag).is_some();
    is_there(tag::DISCRETION_INST)
        || is_there(tag::CASH_ORDER_QTY) && !by_amount
        || is_there(tag::PEG_OFFSET_VALUE) && trails == Conditions::EMPTY
}

/// StopPx (99), or the distance of a trailing stop: PegOffsetValue (211) with PegOffsetType (836) 0,
/// a price, or 1, basis points.
pub(super) fn stop_px<'a>(fields: &impl Level<'a>) -> Result<(Decimal8Null, Conditions), Bad> {
    let is_stop = matches!(fields.get(tag::ORD_TYPE), Some(b"3" | b"4"));
    let trails = match fields.get(tag::PEG_OFFSET_TYPE) {
        None | Some(b"0") => Conditions::TRAILING,
        Some(b"1") => Conditions::TRAILING.with(Conditions::TRAILING_BPS),
        Some(_) => Conditions::EMPTY,
    };
    let is_given =
        fields.get(tag::STOP_PX).is_some() || fields.get(tag::PEG_OFFSET_VALUE).is_none();
    if !is_stop || is_given || trails == Conditions::EMPTY {
        return Ok((optional_decimal(fields, tag::STOP_PX)?, Conditions::EMPTY));
    }
    // Some clients write a seller's distance as a negative number.
    let distance = optional_decimal(fields, tag::PEG_OFFSET_VALUE)?;
    Ok((Decimal8Null::new(distance.get().map(i64::saturating_abs)), trails))
}

/// What triggers a stop. `false`: not the best price of the side that the order would trade with.
fn trigger(fields: &Fields<'_>) -> (Conditions, bool) {
    match (fields.get(TAG_TRIGGER_PRICE_TYPE), fields.get(tag::SIDE)) {
        (None | Some(b"2"), _) => (Conditions::EMPTY, true),
        (Some(b"1"), Some(b"1")) | (Some(b"3"), Some(b"2")) => (Conditions::BY_QUOTE, true),
        _ => (Conditions::EMPTY, false),
    }
}

/// Currency (15) must be the quote asset of the instrument, if it has one.
fn check_currency(fields: &Fields<'_>, directory: &Directory) -> Result<(), Bad> {
    let Some(asked) = fields.get(tag::CURRENCY) else { return Ok(()) };
    let paid = directory.currency(fields.get(tag::SYMBOL).unwrap_or_default());
    if paid.is_none_or(|paid| paid == asked) {
        return Ok(());
    }
    Err(reject(Reason::ValueIsIncorrect, tag::CURRENCY))
}

/// For requests in which instrument 0 means all instruments.
fn one_instrument(fields: &Fields<'_>, directory: &Directory) -> Result<u32, Bad> {
    Ok(match instrument(fields, directory, &mut [0; 16])? {
        0 => u32::MAX, // Unknown.
        known => known,
    })
}

/// Account (1) or the customer account among the parties. If both are there they must agree.
pub(super) fn account(fields: &Fields<'_>, account: &mut [u8; 16]) -> Result<(), Bad> {
    if fields.get(tag::ACCOUNT).is_some() {
        copy_text(fields, tag::ACCOUNT, account)?;
    }
    let named = |party: &Entry<'_>| party.get(tag::PARTY_ROLE) == Some(CUSTOMER_ACCOUNT);
    for party in fields.group(tag::NO_PARTY_IDS).filter(named) {
        let id = party.get(tag::PARTY_ID).and_then(fill_text);
        match id {
            Some(id) if *account == [0; 16] || *account == id => *account = id,
            _ => return Err(reject(Reason::ValueIsIncorrect, tag::PARTY_ID)),
        }
    }
    Ok(())
}

/// Number of the party with one of these roles; 0: there is none. A value that is not a number, or
/// a second party, becomes a number that the engine refuses.
fn party(fields: &Fields<'_>, roles: &[&[u8]]) -> Result<u32, Bad> {
    let mut number = 0;
    let named =
        |party: &Entry<'_>| party.get(tag::PARTY_ROLE).is_some_and(|role| roles.contains(&role));
    for party in fields.group(tag::NO_PARTY_IDS).filter(named) {
        let id = party.get(tag::PARTY_ID).unwrap_or_default();
        if !id.iter().all(u8::is_ascii_digit) {
            continue; // A name that the client has given somebody: firms and users are numbers here.
        }
        let id = parse_uint(id).ok().and_then(|id| u32::try_from(id).ok());
        let id = id.filter(|id| *id != 0).unwrap_or(u32::MAX);
        if number != 0 && number != id {
            return Err(reject(Reason::ValueIsIncorrect, tag::PARTY_ID));
        }
        number = id;
    }
    Ok(number)
}

/// Roles of the parties that reports return. Names that only the client knows are not returned.
fn roles(fields: &Fields<'_>) -> PartyRoles {
    fields.group(tag::NO_PARTY_IDS).fold(PartyRoles::EMPTY, |roles, party| {
        let (id, role_given) =
            (party.get(tag::PARTY_ID).unwrap_or_default(), party.get(tag::PARTY_ROLE));
        let is_known = role_given == Some(CUSTOMER_ACCOUNT) || id.iter().all(u8::is_ascii_digit);
        let role = PARTY_ROLES.iter().find(|(_, number)| is_known && role_given == Some(*number));
        role.map_or(roles, |(role, _)| roles.with(*role))
    })
}

/// A single letter; 0: none.
pub(super) fn single(value: Option<&[u8]>) -> u8 {
    match value {
        Some([letter]) => *letter,
        _ => 0,
    }
}

/// FIX 4.4 does not require Symbol (55) here, but the venue does.
pub(super) fn instrument<'a>(
    fields: &impl Level<'a>,
    directory: &Directory,
    symbol: &mut Symbol,
) -> Result<u32, Bad> {
    let value = fields.get(tag::SYMBOL).ok_or(reject(Reason::RequiredTagMissing, tag::SYMBOL))?;
    // Longer than any symbol of the venue: the answer shows its beginning.
    let len = value.len().min(symbol.len());
    if let (Some(room), Some(text)) = (symbol.get_mut(..len), value.get(..len)) {
        room.copy_from_slice(text);
    }
    Ok(directory.instrument(value))
}

/// The venue's OrderIDs (37) are numbers; any other text is the id of no order.
fn order_id(fields: &Fields<'_>) -> u64 {
    fields.get(tag::ORDER_ID).map_or(0, |value| parse_uint(value).unwrap_or(u64::MAX))
}

/// OrdType (40): our schemas have numbers for J and K; unknown letters stay as they are. FIX 4.4 has
/// one letter for both if-touched orders, and Price (44) tells them apart.
pub(super) fn ord_type<'a>(fields: &impl Level<'a>) -> OrdTypeCode {
    match fields.get(tag::ORD_TYPE) {
        Some(b"J") if fields.get(tag::PRICE).is_some() => OrdType::LimitIfTouched.into(),
        Some(b"J") => OrdType::MarketIfTouched.into(),
        Some(b"K") => OrdType::MarketToLimit.into(),
        // The venue has none of these, and our numbers 5 to 7 stand for the letters above.
        Some([digit @ b'5'..=b'9']) => OrdTypeCode(*digit),
        value => OrdTypeCode(code(value)),
    }
}

/// ExecInst (18), which may have several values, and the tag for sliding. `false`: a value is
/// unknown.
pub(super) fn conditions<'a>(fields: &impl Level<'a>) -> (Conditions, bool) {
    let (mut post_only, mut whole, mut known) = (Conditions::EMPTY, Conditions::EMPTY, true);
    for instruction in fields.get(tag::EXEC_INST).unwrap_or(&[]).split(|byte| *byte == b' ') {
        match instruction {
            // 1 (not held) and 2 (work) tell a broker how to handle an order. They change nothing
            // in a book.
            b"" | b"1" | b"2" => {}
            b"6" => post_only = Conditions::POST_ONLY,
            b"G" => whole = Conditions::ALL_OR_NONE,
            _ => known = false,
        }
    }
    match fields.get(TAG_POST_ONLY_SLIDE) {
        None | Some(b"N") => {}
        // The tag says how to be post-only, so it replaces the mode that rejects.
        Some(b"Y") => post_only = Conditions::POST_ONLY_SLIDE,
        Some(_) => known = false,
    }
    (post_only.with(whole), known)
}

pub(super) fn self_trade(fields: &Fields<'_>) -> SelfTradeCode {
    match fields.get(TAG_SELF_TRADE) {
        None => SelfTrade::SessionDefault.into(),
        value => SelfTradeCode(code(value)),
    }
}

/// MaxFloor (111) as DisplayQty. In FIX, 111=0 means that the order is never shown.
pub(super) fn max_floor<'a>(fields: &impl Level<'a>) -> Result<(Decimal8Null, bool), Bad> {
    let shown = optional_decimal(fields, tag::MAX_FLOOR)?;
    if shown.get() == Some(0) { Ok((Decimal8Null::NULL, true)) } else { Ok((shown, false)) }
}

/// ExpireTime (126), or the end of the trading day of ExpireDate (432), in nanoseconds; 0: neither.
/// Years outside the supported range become the far past or never.
pub(super) fn expire_time<'a>(fields: &impl Level<'a>, day: &TradingDay) -> Result<u64, Bad> {
    if let Some(value) = fields.get(tag::EXPIRE_TIME) {
        return match parse_timestamp(value) {
            Ok(time) => Ok(time.max(1)),
            Err(TimeError::Range) if value < b"1970".as_slice() => Ok(1),
            Err(TimeError::Range) => Ok(u64::MAX),
            Err(TimeError::Format) => Err(reject(Reason::IncorrectDataFormat, tag::EXPIRE_TIME)),
        };
    }
    let Some(value) = fields.get(tag::EXPIRE_DATE) else { return Ok(0) };
    let days =
        parse_date(value).map_err(|_| reject(Reason::IncorrectDataFormat, tag::EXPIRE_DATE))?;
    Ok(day.end_of(days))
}

/// A decimal that may be absent. Clients may not send the number that stands for an absent value.
pub(super) fn optional_decimal<'a>(fields: &impl Level<'a>, tag: u16) -> Result<Decimal8Null, Bad> {
    let Some(value) = fields.get(tag) else { return Ok(Decimal8Null::NULL) };
    match parse(value).map(|mantissa| Decimal8Null::new(Some(mantissa))) {
        Ok(decimal) if decimal.get().is_some() => Ok(decimal),
        _ => Err(reject(Reason::ValueIsIncorrect, tag)),
    }
}

pub(super) fn order_qty<'a>(fields: &impl Level<'a>) -> Result<Decimal8, Bad> {
    let Some(value) = fields.get(tag::ORDER_QTY) else {
        let verdict = Verdict::BusinessReject;
        return Err(Bad {
            verdict,
            reason: CONDITIONALLY_REQUIRED,
            tag: Some(tag::ORDER_QTY.into()),
        });
    };
    let mantissa = parse(value).map_err(|_| reject(Reason::ValueIsIncorrect, tag::ORDER_QTY))?;
    Ok(Decimal8::new(mantissa))
}
