//! Encodes an order, and its replace and cancel.

use crate::boundary::{PC_NO_PRICE, Result, invalid, padded, text_of};
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Conditions, Decimal8, Decimal8Null, OrdTypeCode, SelfTradeCode, SideCode, TimeInForceCode,
};
use std::ffi::c_char;

/// Values of `side`.
#[repr(C)]
#[allow(dead_code, missing_docs, reason = "for the header")]
pub enum pc_side {
    PC_BUY = 1,
    PC_SELL = 2,
}

/// Values of `order_type`.
#[repr(C)]
#[allow(dead_code, missing_docs, reason = "for the header")]
pub enum pc_order_type {
    PC_MARKET = 1,
    PC_LIMIT = 2,
    PC_STOP = 3,
    PC_STOP_LIMIT = 4,
    PC_MARKET_TO_LIMIT = 5,
    PC_MARKET_IF_TOUCHED = 6,
    PC_LIMIT_IF_TOUCHED = 7,
}

/// Values of `time_in_force`.
#[repr(C)]
#[allow(dead_code, missing_docs, reason = "for the header")]
pub enum pc_time_in_force {
    PC_DAY = 0,
    PC_GOOD_TILL_CANCEL = 1,
    PC_AT_THE_OPENING = 2,
    PC_IMMEDIATE_OR_CANCEL = 3,
    PC_FILL_OR_KILL = 4,
    PC_GOOD_TILL_DATE = 6,
    PC_AT_THE_CLOSE = 7,
}

/// An order, or the new terms of one. Begin with `pc_order_default`.
#[repr(C)]
pub struct pc_order {
    /// 1 to 36 printable characters. Each request needs a new one.
    pub cl_ord_id: *const c_char,
    /// For a replace or cancel: the ClOrdID of the order or of its last replace, even if that has
    /// failed. NULL if `order_id` names it.
    pub orig_cl_ord_id: *const c_char,
    /// NULL: the session's own.
    pub account: *const c_char,
    /// For a replace or cancel; 0 if `orig_cl_ord_id` names the order.
    pub order_id: u64,
    /// The limit, or `PC_NO_PRICE`.
    pub price: i64,
    /// In a replace it includes what is filled.
    pub quantity: i64,
    /// The trigger, or `PC_NO_PRICE`.
    pub stop_price: i64,
    /// What an iceberg shows; 0: all.
    pub display_quantity: i64,
    /// At least this at once; 0: any.
    pub min_quantity: i64,
    /// For `PC_GOOD_TILL_DATE`: nanoseconds since 1970 UTC.
    pub expire_time: u64,
    /// The number of a `pc_instrument`.
    pub instrument: u32,
    /// A `pc_side`.
    pub side: u8,
    /// A `pc_order_type`.
    pub order_type: u8,
    /// A `pc_time_in_force`.
    pub time_in_force: u8,
    /// The bits of the schema's `Conditions`: 1 is post-only.
    pub conditions: u8,
    /// A value of the schema's `SelfTrade`; 0: the session's default.
    pub self_trade: u8,
}

/// A limit order for the day, without ids, instrument, side, price or quantity.
#[unsafe(no_mangle)]
pub extern "C" fn pc_order_default() -> pc_order {
    pc_order {
        cl_ord_id: std::ptr::null(),
        orig_cl_ord_id: std::ptr::null(),
        account: std::ptr::null(),
        order_id: 0,
        price: PC_NO_PRICE,
        quantity: 0,
        stop_price: PC_NO_PRICE,
        display_quantity: 0,
        min_quantity: 0,
        expire_time: 0,
        instrument: 0,
        side: 0,
        order_type: pc_order_type::PC_LIMIT as u8,
        time_in_force: pc_time_in_force::PC_DAY as u8,
        conditions: 0,
        self_trade: 0,
    }
}

/// An order whose texts were read.
pub(super) struct Terms {
    pub(super) new: oe::NewOrder,
    orig_cl_ord_id: [u8; 36],
    order_id: u64,
}

impl Terms {
    /// # Safety
    /// Its texts are NULL or end in a NUL.
    pub(super) unsafe fn read(order: &pc_order) -> Result<Self> {
        // WHY: C passes text as a pointer.
        // SAFETY: guaranteed by the caller.
        let text = |text, name| unsafe { text_of(text, name) };
        let price = |value| Decimal8Null::new(Some(value).filter(|it| *it != PC_NO_PRICE));
        let quantity = |value| Decimal8Null::new(Some(value).filter(|it| *it != 0));
        let new = oe::NewOrder {
            cl_ord_id: padded(text(order.cl_ord_id, "cl_ord_id")?, "cl_ord_id")?,
            account: padded(text(order.account, "account")?, "account")?,
            instrument: order.instrument.into(),
            side: SideCode(order.side),
            ord_type: OrdTypeCode(order.order_type),
            time_in_force: TimeInForceCode(order.time_in_force),
            self_trade: SelfTradeCode(order.self_trade),
            price: price(order.price),
            order_qty: Decimal8::new(order.quantity),
            stop_px: price(order.stop_price),
            display_qty: quantity(order.display_quantity),
            min_qty: quantity(order.min_quantity),
            expire_time: order.expire_time.into(),
            conditions: Conditions(order.conditions),
            ..Message::ZERO
        };
        if new.cl_ord_id[0] == 0 {
            return Err(invalid("cl_ord_id is missing"));
        }
        if new.side.known().is_none() {
            return Err(invalid("side is neither PC_BUY nor PC_SELL"));
        }
        let orig = padded(text(order.orig_cl_ord_id, "orig_cl_ord_id")?, "orig_cl_ord_id")?;
        Ok(Self { new, orig_cl_ord_id: orig, order_id: order.order_id })
    }

    pub(super) fn replace(&self) -> oe::CancelReplace {
        let new = &self.new;
        oe::CancelReplace {
            cl_ord_id: new.cl_ord_id,
            orig_cl_ord_id: self.orig_cl_ord_id,
            order_id: self.order_id.into(),
            instrument: new.instrument,
            side: new.side,
            ord_type: new.ord_type,
            time_in_force: new.time_in_force,
            price: new.price,
            order_qty: new.order_qty,
            stop_px: new.stop_px,
            display_qty: new.display_qty,
            ..Message::ZERO
        }
    }

    pub(super) fn cancel(&self) -> oe::Cancel {
        oe::Cancel {
            cl_ord_id: self.new.cl_ord_id,
            orig_cl_ord_id: self.orig_cl_ord_id,
            order_id: self.order_id.into(),
            instrument: self.new.instrument,
            side: self.new.side,
            ..Message::ZERO
        }
    }
}
