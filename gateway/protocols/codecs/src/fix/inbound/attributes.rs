//! The one parser of order attributes: for a new order (D), an order of a list (E), a replace (G).
//!
//! Whether the order makes sense is decided by the engine (`engine/src/rules/orders/validation.rs`).

use super::reader::{NO_SYMBOL, Reader, Source, symbol_by_id};
use super::{TAG_PEG_PRICE_TYPE, TAG_RULE_80A, TAG_TRIGGER_PRICE_TYPE, code, parties};
use crate::directory::Directory;
use crate::fix::tables::{msg_type, tag};
use crate::fix::time::{parse_date, parse_timestamp};
use FieldFault::{Conflict, Missing, Unsupported, UnsupportedValue};
use engine::log::command::TIME_IN_FORCE_OF_ORDER;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Conditions, Decimal8, Decimal8Null, FieldFault, Notation, Objection, OrdType, OrdTypeCode,
    SelfTrade, SelfTradeCode, Side, SideCode, TimeInForce, TimeInForceCode,
};
use std::ops::RangeInclusive;

/// `Y`: post-only that slides, with or without 18=6. A tag of the venue's own.
pub const TAG_POST_ONLY_SLIDE: u16 = 5018;
/// Self-trade prevention of this order: 0 as the session, 1 allow, 2 cancel newest, 3 cancel
/// oldest, 4 cancel both, 5 decrement. A tag of the venue's own.
pub const TAG_SELF_TRADE: u16 = 5019;
/// Binance's SelfTradePreventionMode, whose values 1 to 5 are those of [`TAG_SELF_TRADE`].
pub(super) const TAG_BINANCE_SELF_TRADE: u16 = 25001;
/// Binance's further tags. Most restrict an order, so none is ignored.
pub(super) const BINANCE_TAGS: RangeInclusive<u16> = 25_001..=25_999;

/// TradingSessionID (336): usual names for the one session that an instrument has.
const WHOLE_DAY: [&[u8]; 5] = [b"1", b"ALL", b"CORE", b"DAY", b"REGULAR"];

/// The attributes for which a `NewOrder` has no field.
pub(super) struct Further {
    pub(super) details: j::OrderDetails,
    /// The conditions that the request sets or clears. A replace leaves the others as they are.
    pub(super) stated: Conditions,
}

/// Reads the attributes of nearly all orders into a zeroed `order`. Unless it returns `true`,
/// [`read_further`] must follow.
#[inline(always)]
pub(super) fn read_usual<'a>(
    reader: &mut Reader<impl Source<'a>>,
    directory: &Directory,
    is_replace: bool,
    order: &mut j::NewOrder,
) -> bool {
    reader.copy(tag::CL_ORD_ID, &mut order.cl_ord_id);
    reader.copy(tag::ACCOUNT, &mut order.account);
    match reader.instrument(directory, &mut order.symbol) {
        Some(number) => order.instrument = number.into(),
        None => reader.object(tag::SYMBOL, Missing),
    }
    let time_in_force = reader.get(tag::TIME_IN_FORCE);
    let price = reader.decimal(tag::PRICE);
    let qty = reader.decimal(tag::ORDER_QTY);
    order.side = SideCode(code(reader.get(tag::SIDE)));
    order.ord_type = OrdTypeCode(code(reader.get(tag::ORD_TYPE)));
    order.time_in_force = match time_in_force {
        None if is_replace => TIME_IN_FORCE_OF_ORDER,
        None => TimeInForce::Day.into(),
        value => TimeInForceCode(code(value)),
    };
    if time_in_force.is_some() && order.time_in_force.known().is_none() {
        reader.object(tag::TIME_IN_FORCE, UnsupportedValue);
    }
    order.price = Decimal8Null::new(price);
    order.order_qty = Decimal8::new(qty.unwrap_or(0));
    [order.stop_px, order.display_qty, order.min_qty] = [Decimal8Null::NULL; 3];
    order.capacity = reader.letter(tag::ORDER_CAPACITY);
    let is_usual_type = order.ord_type == OrdType::Limit.into()
        || order.ord_type == OrdType::Market.into() && price.is_none();
    is_usual_type && order.side.known().is_some() && qty.is_some() && reader.is_done()
}

/// Reads all other attributes, and records an objection to any field that remains unread.
#[inline(never)]
pub(super) fn read_further<'a>(
    reader: &mut Reader<impl Source<'a>>,
    directory: &Directory,
    order: &mut j::NewOrder,
) -> Further {
    let mut further = Further { details: read_labels(reader), stated: Conditions::EMPTY };
    match order.side.0 {
        1 | 2 => {}
        5 | 6 => further.details.side = std::mem::replace(&mut order.side, Side::Sell.into()).0,
        _ => reader.object(tag::SIDE, UnsupportedValue),
    }
    read_security_id(reader, directory, order, &mut further.details);
    order.conditions = instructions(reader, &mut further);
    read_ord_type(reader, directory, order, &mut further);
    read_trigger(reader, order, &mut further);
    reader.object_to_any(BINANCE_TAGS, TAG_BINANCE_SELF_TRADE);
    read_quantities(reader, order, &mut further);
    currency(reader, directory, text(&order.symbol), order.conditions);
    order.expire_time = expire_time(reader, directory).into();
    order.self_trade = self_trade(reader);
    let parties = parties::read(reader, &mut order.account);
    order.party_firm = parties.firm.into();
    order.party_user = parties.user.into();
    order.parties = parties.roles;
    capacity(reader, order);
    check_trading_sessions(reader, text(&order.symbol));
    further.details.objection =
        reader.finish(msg_type::NEW_ORDER_SINGLE).unwrap_or(Objection::ZERO);
    further
}

/// A label of more than 36 bytes is accepted like any other note, but not returned.
fn read_labels<'a>(reader: &mut Reader<impl Source<'a>>) -> j::OrderDetails {
    let [list_id, secondary_cl_ord_id, link_id] =
        [tag::LIST_ID, tag::SECONDARY_CL_ORD_ID, tag::CL_ORD_LINK_ID]
            .map(|tag| reader.get(tag).and_then(fill_text).unwrap_or([0; 36]));
    let position_effect = reader.letter(tag::POSITION_EFFECT);
    let is_listed = b"\0OCRF".contains(&position_effect);
    if !is_listed {
        reader.object(tag::POSITION_EFFECT, UnsupportedValue);
    }
    j::OrderDetails {
        list_id,
        secondary_cl_ord_id,
        link_id,
        position_effect: if is_listed { position_effect } else { 0 },
        ..Message::ZERO
    }
}

/// With a Symbol (55), SecurityID (48) may be anything but another instrument of the venue. Without
/// SecurityIDSource (22), a number there may be the client's own.
fn read_security_id<'a>(
    reader: &mut Reader<impl Source<'a>>,
    directory: &Directory,
    order: &j::NewOrder,
    details: &mut j::OrderDetails,
) {
    let (source, Some(id)) = (reader.letter(tag::SECURITY_ID_SOURCE), reader.get(tag::SECURITY_ID))
    else {
        return;
    };
    if matches!(reader.peek(tag::SYMBOL), None | Some(NO_SYMBOL)) {
        details.id_source = source;
        details.notation =
            if id == text(&order.symbol) { Notation::SYMBOL_AS_ID } else { Notation::NUMBER_AS_ID };
        return;
    }
    if !is_id_of(order.instrument.get(), id, reader.is_id_of_exchange(), directory) {
        reader.object(tag::SECURITY_ID, Conflict);
    }
}

/// Whether a SecurityID (48) can stand beside the symbol of this instrument.
pub(super) fn is_id_of(
    instrument: u32,
    id: &[u8],
    is_of_exchange: Option<bool>,
    directory: &Directory,
) -> bool {
    let named =
        if is_of_exchange == Some(true) { symbol_by_id(id, is_of_exchange, directory) } else { id };
    instrument == 0 || [0, instrument].contains(&directory.instrument(named))
}

/// Whether a TradingSessionID (336) holds for any instrument.
pub(super) fn is_whole_day(id: &[u8]) -> bool {
    WHOLE_DAY.iter().any(|name| name.eq_ignore_ascii_case(id))
}

/// ExecInst (18), which may have several values, and the tag for sliding.
pub(super) fn instructions<'a>(
    reader: &mut Reader<impl Source<'a>>,
    further: &mut Further,
) -> Conditions {
    let mut post_only = Conditions::EMPTY;
    let mut all_or_none = Conditions::EMPTY;
    let values = reader.get(tag::EXEC_INST);
    let slides = reader.get(TAG_POST_ONLY_SLIDE);
    for instruction in values.into_iter().flat_map(|values| values.split(|byte| *byte == b' ')) {
        further.mark_stated(Conditions::POST_ONLY.with(Conditions::ALL_OR_NONE));
        match instruction {
            // Not held and work tell a broker how to handle an order. They change nothing in a book.
            b"1" | b"2" => {}
            b"6" => post_only = Conditions::POST_ONLY,
            b"G" => all_or_none = Conditions::ALL_OR_NONE,
            b"a" => further.add_notation(Notation::TRAILING_INSTRUCTION),
            _ => reader.object(tag::EXEC_INST, UnsupportedValue),
        }
    }
    match reader.get(TAG_PEG_PRICE_TYPE) {
        None => {}
        Some(b"8") => further.add_notation(Notation::TRAILING_INSTRUCTION),
        Some(_) => reader.object(TAG_PEG_PRICE_TYPE, UnsupportedValue),
    }
    if slides.is_some() || values.is_some() && post_only == Conditions::EMPTY {
        further.mark_stated(Conditions::POST_ONLY_SLIDE);
    }
    match slides {
        None | Some(b"N") => {}
        // The tag says how to be post-only, so it replaces the mode that rejects.
        Some(b"Y") => post_only = Conditions::POST_ONLY_SLIDE,
        Some(_) => reader.object(TAG_POST_ONLY_SLIDE, UnsupportedValue),
    }
    post_only.with(all_or_none)
}

/// OrdType (40). With J and P, Price (44) tells a limit order from a market order.
fn read_ord_type<'a>(
    reader: &mut Reader<impl Source<'a>>,
    directory: &Directory,
    order: &mut j::NewOrder,
    further: &mut Further,
) {
    let has_zero_price =
        || directory.specification(text(&order.symbol)).is_some_and(|of| of.has_zero_price);
    let has_price = order.price.get().is_some_and(|price| price != 0 || has_zero_price());
    let ord_type = match reader.letter(tag::ORD_TYPE) {
        b'1' => OrdType::Market,
        b'2' => OrdType::Limit,
        b'3' => OrdType::Stop,
        b'4' => OrdType::StopLimit,
        b'J' if has_price => OrdType::LimitIfTouched,
        b'J' => OrdType::MarketIfTouched,
        b'K' => OrdType::MarketToLimit,
        b'P' if further.details.notation.has(Notation::TRAILING_INSTRUCTION) => {
            further.add_notation(Notation::PEGGED);
            if has_price { OrdType::StopLimit } else { OrdType::Stop }
        }
        // Market on close and limit on close of FIX 4.2.
        letter @ (b'5' | b'B') => {
            if !matches!(reader.peek(tag::TIME_IN_FORCE), None | Some(b"0" | b"7")) {
                reader.object(tag::TIME_IN_FORCE, Conflict);
            }
            order.time_in_force = TimeInForce::AtTheClose.into();
            if letter == b'5' { OrdType::Market } else { OrdType::Limit }
        }
        0 => return reader.object(tag::ORD_TYPE, Missing),
        other => {
            order.ord_type = OrdTypeCode(other);
            return reader.object(tag::ORD_TYPE, UnsupportedValue);
        }
    };
    order.ord_type = ord_type.into();
    if order.price.get() == Some(0)
        && !matches!(ord_type, OrdType::Limit | OrdType::StopLimit | OrdType::LimitIfTouched)
    {
        order.price = Decimal8Null::NULL;
    }
}

/// StopPx (99) or the distance of a trailing stop, and the price that it is compared with.
fn read_trigger<'a>(
    reader: &mut Reader<impl Source<'a>>,
    order: &mut j::NewOrder,
    further: &mut Further,
) {
    let is_stop = matches!(order.ord_type.known(), Some(OrdType::Stop | OrdType::StopLimit));
    let has_trigger = is_stop || reader.peek(tag::ORD_TYPE) == Some(b"J");
    let offset = reader.nonzero(tag::PEG_OFFSET_VALUE);
    let unit = reader.get(tag::PEG_OFFSET_TYPE);
    order.stop_px = Decimal8Null::new(
        reader.decimal(tag::STOP_PX).filter(|price| *price != 0 || has_trigger && offset.is_none()),
    );
    match offset {
        None if further.details.notation.has(Notation::TRAILING_INSTRUCTION) => {
            reader.object(tag::PEG_OFFSET_VALUE, Missing)
        }
        None => {}
        Some(_) if !is_stop => reader.object(tag::PEG_OFFSET_VALUE, Conflict),
        Some(_) if order.stop_px.get().is_some() => reader.object(tag::STOP_PX, Conflict),
        Some(offset) => {
            let in_bps = Conditions::TRAILING.with(Conditions::TRAILING_BPS);
            further.mark_stated(in_bps);
            match unit {
                None | Some(b"0") => order.conditions = order.conditions.with(Conditions::TRAILING),
                Some(b"1") => order.conditions = order.conditions.with(in_bps),
                Some(_) => return reader.object(tag::PEG_OFFSET_TYPE, UnsupportedValue),
            }
            // The side gives the direction in which the stop trails.
            order.stop_px = Decimal8Null::new(Some(offset.abs()));
            if offset < 0 {
                further.add_notation(Notation::NEGATIVE_OFFSET);
            }
        }
    }
    let Some(price_type) = reader.get(TAG_TRIGGER_PRICE_TYPE) else { return };
    further.mark_stated(Conditions::BY_QUOTE);
    match (price_type, order.side.known()) {
        (b"2", _) => {}
        (b"1", Some(Side::Buy)) | (b"3", Some(Side::Sell)) => {
            order.conditions = order.conditions.with(Conditions::BY_QUOTE)
        }
        _ => reader.object(TAG_TRIGGER_PRICE_TYPE, UnsupportedValue),
    }
}

fn read_quantities<'a>(
    reader: &mut Reader<impl Source<'a>>,
    order: &mut j::NewOrder,
    further: &mut Further,
) {
    match (reader.decimal(tag::CASH_ORDER_QTY), reader.peek(tag::ORDER_QTY)) {
        (None, None) => reader.object(tag::ORDER_QTY, Missing),
        (None | Some(0), Some(_)) => {}
        (Some(_), _) if order.order_qty.get() != 0 => reader.object(tag::CASH_ORDER_QTY, Conflict),
        (Some(amount), _) => {
            order.order_qty = Decimal8::new(amount);
            order.conditions = order.conditions.with(Conditions::BY_AMOUNT);
        }
    }
    order.min_qty = Decimal8Null::new(reader.nonzero(tag::MIN_QTY));
    match reader.decimal(tag::MAX_FLOOR) {
        // The order is never shown.
        Some(0) => {
            order.conditions = order.conditions.with(Conditions::HIDDEN);
            further.mark_stated(Conditions::HIDDEN);
        }
        shown => order.display_qty = Decimal8Null::new(shown),
    }
}

/// Currency (15) is that of the price or, as in foreign exchange, that of OrderQty (38).
pub(super) fn currency<'a>(
    reader: &mut Reader<impl Source<'a>>,
    directory: &Directory,
    symbol: &[u8],
    conditions: Conditions,
) {
    let by_amount = conditions.has(Conditions::BY_AMOUNT);
    if reader
        .get(tag::CURRENCY)
        .is_some_and(|currency| !is_currency_of(symbol, currency, by_amount, directory))
    {
        reader.object(tag::CURRENCY, UnsupportedValue);
    }
}

pub(super) fn is_currency_of(
    symbol: &[u8],
    currency: &[u8],
    by_amount: bool,
    directory: &Directory,
) -> bool {
    let base = || directory.specification(symbol)?.base.as_ref();
    directory.currency(symbol).is_none_or(|quote| quote == currency)
        || !by_amount && base().is_some_and(|base| base.as_bytes() == currency)
}

/// ExpireTime (126), or else the end of the trading day of ExpireDate (432); 0: neither.
fn expire_time<'a>(reader: &mut Reader<impl Source<'a>>, directory: &Directory) -> u64 {
    let date = reader.get(tag::EXPIRE_DATE).and_then(|date| parse_date(date).ok());
    reader
        .get(tag::EXPIRE_TIME)
        .map(instant)
        .or_else(|| Some(directory.trading_day().end_of(date?)))
        .unwrap_or(0)
}

/// A valid UTCTimestamp, never 0. Years outside the supported range are the far past or never.
pub(super) fn instant(value: &[u8]) -> u64 {
    match parse_timestamp(value) {
        Ok(time) => time.max(1),
        Err(_) if value < b"1970".as_slice() => 1,
        Err(_) => u64::MAX,
    }
}

pub(super) fn self_trade<'a>(reader: &mut Reader<impl Source<'a>>) -> SelfTradeCode {
    let mut mode = None;
    for tag in [TAG_SELF_TRADE, TAG_BINANCE_SELF_TRADE] {
        let Some(value) = reader.get(tag) else { continue };
        let stated = SelfTradeCode(code(Some(value)));
        if stated.known().is_none() {
            reader.object(tag, UnsupportedValue);
        } else if mode.is_some_and(|mode| mode != stated) {
            reader.object(tag, Conflict);
        }
        mode = Some(stated);
    }
    mode.unwrap_or(SelfTrade::SessionDefault.into())
}

/// Rule80A (47) with the letters that OrderCapacity (528) has too.
fn capacity<'a>(reader: &mut Reader<impl Source<'a>>, order: &mut j::NewOrder) {
    match reader.get(TAG_RULE_80A) {
        None => {}
        Some(&[letter]) if ![0, letter].contains(&order.capacity) => {
            reader.object(TAG_RULE_80A, Conflict)
        }
        Some(&[letter @ (b'A' | b'I' | b'P' | b'R' | b'W')]) => order.capacity = letter,
        Some(_) => reader.object(TAG_RULE_80A, UnsupportedValue),
    }
}

/// An order cannot be restricted to a part of the day, except by its time in force.
fn check_trading_sessions<'a>(reader: &mut Reader<impl Source<'a>>, symbol: &[u8]) {
    for session in reader.group(tag::NO_TRADING_SESSIONS) {
        let id = session.get(tag::TRADING_SESSION_ID).unwrap_or_default();
        if id != symbol && !is_whole_day(id) {
            reader.object(tag::TRADING_SESSION_ID, UnsupportedValue);
        }
        if session.get(tag::TRADING_SESSION_SUB_ID).is_some() {
            reader.object(tag::TRADING_SESSION_SUB_ID, Unsupported);
        }
    }
}

impl Further {
    pub(super) const NONE: Self = Self { details: Message::ZERO, stated: Conditions::EMPTY };

    fn mark_stated(&mut self, conditions: Conditions) {
        self.stated = self.stated.with(conditions);
    }

    fn add_notation(&mut self, notation: Notation) {
        self.details.notation = self.details.notation.with(notation);
    }
}

/// Side (54) of a request that names orders. A short sale is a sale.
#[inline]
pub(super) fn side(value: Option<&[u8]>) -> SideCode {
    match code(value) {
        5 | 6 => Side::Sell.into(),
        side => SideCode(side),
    }
}
