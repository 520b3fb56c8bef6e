//! The cold part of every open order, and the lists of orders per owner.
//!
//! An order has one slot. Its hot part is in `state/book/mod.rs`, which also assigns slots and
//! OrderIDs; its cold part is here. An **owner** is a session together with an account. It has a
//! list of its open orders, oldest first, so a mass cancel costs only as much as it cancels. Next:
//! `cl_ord_ids/` (ClOrdIDs), `expiry.rs` (ExpireTime).

mod owners;
mod save;

use crate::collections::at::{At, out_of_range};
use crate::collections::extent::tables;
use crate::collections::hash::mix;
pub use crate::state::book::slot::{OrderId, Slot};
use crate::state::book::{Kind, opposite};
use crate::state::indices::InstrumentIndex;
use crate::state::orders::by_instrument::Link;
use crate::state::orders::cl_ord_ids::Id;
use crate::state::orders::lists::ListRole;
use crate::state::orders::trailing::Distance;
use crate::state::units::{Ticks, pack};
pub use owners::{OwnOrders, Owner, Owners};
use prefetch_index::prefetch_index;
use sbe_schemas::types::{
    Conditions, OrdStatus, OrdType, PartyRoles, SelfTrade, Side, TimeInForce,
};
use std::mem::offset_of;

/// Not in the heap of expiry times.
pub(crate) const NO_EXPIRY: u32 = u32::MAX;

/// The cold part of an open order.
#[derive(Clone, Copy, Debug)]
#[repr(C)]
pub struct Order {
    /// Sum of ticks × lots over its trades, for AvgPx (6).
    pub notional: i128,
    /// Its id, generation included.
    pub id: OrderId,
    /// OrderQty (38) in lots.
    pub lots: i64,
    /// CumQty (14) in lots.
    pub filled_lots: i64,
    /// `rptSeq` of the message that gave it its place in the public book; 0: none. For a market
    /// order in a call, its number in the order of arrival.
    pub priority: u64,
    /// Limit price, for every order type.
    pub ticks: Ticks,
    /// Its current ClOrdID.
    pub cl_ord_id: Id,
    /// Index of its owner.
    pub owner: u32,
    /// Its instrument.
    pub instrument: InstrumentIndex,
    pub(crate) own_before: Slot,
    pub(crate) own_after: Slot,
    /// Maker fee of the account when the order was accepted.
    pub maker_ppm: i32,
    /// Taker fee of the account when the order was accepted.
    pub taker_ppm: i32,
    /// Side (54).
    pub side: Side,
    /// OrdType (40).
    pub ord_type: OrdType,
    /// TimeInForce (59).
    pub time_in_force: TimeInForce,
    /// Conditions: ExecInst (18) and similar fields.
    pub conditions: Conditions,
    /// Action when it would trade with an order of the same owner; never `SessionDefault`.
    pub self_trade: SelfTrade,
    /// The stop order was triggered.
    pub triggered: bool,
    /// OrderCapacity (528), an ASCII letter; 0: absent.
    pub capacity: u8,
    /// Parties (453) of the order.
    pub parties: PartyRoles,
    /// It is part of its session's quotes (`rules/orders/quotes.rs`).
    pub is_quote: bool,
    /// Its part in a list of orders (`lists.rs`).
    pub role: ListRole,
    /// A DAY order that was entered while those of the day before are still expiring.
    pub(crate) is_of_new_day: bool,
    /// It enters the book long after it was accepted, so the reserve is checked again. Never set
    /// between two commands.
    pub(crate) enters_late: bool,

    // Blank in a plain order, and on a cache line of their own.
    /// ExpireTime (126); 0: none.
    pub expire_time: u64,
    /// StopPx (99); 0: none. For the current one of a trailing stop, see `Engine::stop_ticks`.
    pub stop_ticks: Ticks,
    /// DisplayQty; 0: not an iceberg.
    pub display_lots: i64,
    /// How far its StopPx trails the market (`trailing.rs`).
    pub distance: Distance,
    /// The price that a trailing StopPx has followed to.
    pub reference: Ticks,
    /// The price at which its open notional counts (`rules/orders/counted_price.rs`); 0: its limit.
    pub(crate) counted_ticks: Ticks,
    /// Place in the heap of expiry times (`expiry.rs`).
    pub expiry: u32,
    /// The next order of its list, in a ring; `NONE`: there is no other.
    pub(crate) next_in_list: Slot,
    /// Its quantity follows from an amount of money. Such an order ends within its command.
    pub(crate) is_by_amount: bool,
    pub(crate) protected_limit: ProtectedLimit,
}

/// The limit with which a protected market order came from continuous trading into a call. It has
/// seven bytes, which is what the order's last cache line has left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ProtectedLimit([u8; 7]);

const _: () = assert!(crate::limits::TICKS_MAX < 1 << 56);

impl ProtectedLimit {
    pub(crate) const NONE: Self = Self([0; 7]);

    pub(crate) const fn of(ticks: Ticks) -> Self {
        let [low @ .., _] = ticks.to_le_bytes();
        Self(low)
    }

    pub(crate) fn get(self) -> Option<Ticks> {
        let mut bytes = [0; 8];
        bytes[..7].copy_from_slice(&self.0);
        (self != Self::NONE).then_some(Ticks::from_le_bytes(bytes))
    }
}

/// An order with what the engine derives from it. A plain order uses the first two cache lines.
#[derive(Clone, Copy)]
#[repr(C, align(64))]
pub(crate) struct Record {
    /// Its share of its book's checksum. Valid while it rests and is not special.
    pub(crate) checksum_share: u64,
    pub(crate) link: Link,
    /// `false`: the order is known to be [plain](Order::is_plain), or is a market order of the fast
    /// path. Every change through [`Orders::get_mut`] sets it, so it is never wrongly clear.
    pub(crate) is_special: bool,
    pub(crate) order: Order,
}

const _: () = assert!(size_of::<Record>() == 192);
const _: () = assert!(offset_of!(Record, order.expire_time) == 128);

impl Record {
    const BLANK: Self =
        Self { checksum_share: 0, link: Link::NONE, is_special: false, order: Order::BLANK };

    #[cold]
    fn clear(&mut self) {
        *self = Self::BLANK;
    }
}

impl Order {
    pub(crate) const fn slot(&self) -> Slot {
        self.id.slot()
    }

    /// Its neighbours in its owner's list.
    #[inline(always)]
    pub(crate) const fn own_links(&self) -> [Slot; 2] {
        [self.own_before, self.own_after]
    }

    /// The price at which its open quantity counts for limits.
    pub(crate) const fn booked_ticks(&self) -> Ticks {
        if self.counted_ticks == 0 { self.ticks } else { self.counted_ticks }
    }

    /// LeavesQty (151) in lots.
    pub const fn open_lots(&self) -> i64 {
        self.lots - self.filled_lots
    }

    /// OrdStatus (39) of an open order.
    pub const fn status(&self) -> OrdStatus {
        if self.filled_lots == 0 {
            OrdStatus::New
        } else if self.filled_lots < self.lots {
            OrdStatus::PartiallyFilled
        } else {
            OrdStatus::Filled
        }
    }

    /// Adds a trade.
    pub(crate) fn fill(&mut self, ticks: Ticks, lots: i64) {
        self.filled_lots += lots;
        self.notional += i128::from(ticks) * i128::from(lots);
    }

    /// Whether it waits for its StopPx.
    pub const fn is_waiting_stop(&self) -> bool {
        self.stop_ticks != 0 && !self.triggered
    }

    /// Whether it rests in the public book with all it has, and depends on nothing else.
    #[inline]
    pub(crate) const fn is_plain(&self) -> bool {
        self.conditions.0 & !Conditions::POST_ONLY.0 == 0
            && self.stop_ticks == 0
            && self.display_lots == 0
            && self.counted_ticks == 0
            && self.expire_time == 0
            && !self.enters_late
            && matches!(self.ord_type, OrdType::Limit)
            && matches!(self.role, ListRole::Single)
            && !matches!(self.time_in_force, TimeInForce::AtTheOpening | TimeInForce::AtTheClose)
    }

    /// The same order with the rarely used fields of another.
    #[inline(always)]
    const fn with_rare_fields_of(self, other: &Self) -> Self {
        let Self {
            expire_time,
            stop_ticks,
            display_lots,
            distance,
            reference,
            counted_ticks,
            expiry,
            next_in_list,
            is_by_amount,
            protected_limit,
            ..
        } = *other;
        Self {
            expire_time,
            stop_ticks,
            display_lots,
            distance,
            reference,
            counted_ticks,
            expiry,
            next_in_list,
            is_by_amount,
            protected_limit,
            ..self
        }
    }

    /// Whether it trades at any price within its protection, and never rests in continuous trading.
    pub const fn is_market(&self) -> bool {
        is_market(self.ord_type)
    }

    /// Whether it is a market order, or a stop that has become one.
    pub(crate) const fn is_active_market(&self) -> bool {
        self.is_market() && !self.is_waiting_stop()
    }

    /// The part of the book in which it waits for its StopPx.
    pub(crate) const fn stop_kind(&self) -> Kind {
        if self.conditions.has(Conditions::BY_QUOTE) { Kind::QuotedStop } else { Kind::Stop }
    }

    /// Where it waits for its StopPx: see the function `trigger_side`.
    pub(crate) const fn trigger_side(&self) -> Side {
        trigger_side(self.ord_type, self.side)
    }

    /// Lots shown at a time; `None`: all.
    pub fn display(&self) -> Option<i64> {
        (self.display_lots != 0).then_some(self.display_lots)
    }
}

/// Whether orders of this type have no Price.
pub(crate) const fn is_market(ord_type: OrdType) -> bool {
    matches!(ord_type, OrdType::Market | OrdType::Stop | OrdType::MarketIfTouched)
}

/// Whether orders of this type wait for a trade at their StopPx.
pub(crate) const fn has_trigger(ord_type: OrdType) -> bool {
    matches!(
        ord_type,
        OrdType::Stop | OrdType::StopLimit | OrdType::MarketIfTouched | OrdType::LimitIfTouched
    )
}

/// `Buy`: a trade at StopPx or above triggers the order, as a buyer's stop. `Sell`: a trade at
/// StopPx or below. If-touched orders wait for the other direction than stops.
pub(crate) const fn trigger_side(ord_type: OrdType, side: Side) -> Side {
    match ord_type {
        OrdType::MarketIfTouched | OrdType::LimitIfTouched => opposite(side),
        _ => side,
    }
}

/// The cold parts of all orders.
pub struct Orders {
    orders: Vec<Record>,
}

tables!(Orders: orders);

impl Orders {
    /// Allocates room for `orders_max`.
    pub fn new(orders_max: usize) -> Self {
        Self { orders: Vec::with_capacity(orders_max) }
    }

    /// Changes the limit. Orders stay.
    pub fn resize(&mut self, orders_max: usize) {
        self.orders.reserve_exact(orders_max.saturating_sub(self.orders.len()));
    }

    /// Adds an order in its slot, at the end of its owner's list.
    #[inline]
    pub fn insert(&mut self, slot: Slot, order: Order, own: &mut OwnOrders) {
        let own_before = self.append(slot, own);
        let own_after = Slot::NONE;
        *self.get_mut(slot) = Order { own_before, own_after, ..order };
    }

    /// The same for an order whose rarely used fields are blank. After another such order in the
    /// slot, their cache line is not touched.
    #[inline(always)]
    pub(crate) fn insert_plain(
        &mut self,
        order: Order,
        link: Link,
        own: &mut OwnOrders,
    ) -> &mut Record {
        let slot = order.slot();
        let own_before = self.append(slot, own);
        let own_after = Slot::NONE;
        let record = &mut self.orders[At(slot.0)];
        if record.is_special {
            record.clear();
        }
        record.order = Order { own_before, own_after, ..order }.with_rare_fields_of(&record.order);
        record.link = link;
        record
    }

    /// Makes a slot the last of an owner's list. Returns the one that was.
    #[inline(always)]
    fn append(&mut self, slot: Slot, own: &mut OwnOrders) -> Slot {
        if slot.0 as usize == self.orders.len() {
            self.add_slot();
        }
        let before = std::mem::replace(&mut own.last, slot);
        match self.orders.get_mut(before.0 as usize) {
            Some(before) => before.order.own_after = slot,
            None => own.first = slot,
        }
        own.count += 1;
        before
    }

    #[cold]
    fn add_slot(&mut self) {
        self.orders.push(Record::BLANK);
    }

    /// Removes an order from its owner's list.
    #[inline(always)]
    pub fn remove(&mut self, slot: Slot, own: &mut OwnOrders) {
        self.remove_between(self.get(slot).own_links(), own);
    }

    /// The same for the order with these neighbours.
    #[inline(always)]
    pub(crate) fn remove_between(
        &mut self,
        [own_before, own_after]: [Slot; 2],
        own: &mut OwnOrders,
    ) {
        match self.orders.get_mut(own_before.0 as usize) {
            Some(before) => before.order.own_after = own_after,
            None => own.first = own_after,
        }
        match self.orders.get_mut(own_after.0 as usize) {
            Some(after) => after.order.own_before = own_before,
            None => own.last = own_before,
        }
        own.count -= 1;
    }

    /// The order in a used slot.
    #[inline(always)]
    pub fn get(&self, slot: Slot) -> &Order {
        &self.record(slot).order
    }

    /// The order in a used slot.
    #[inline]
    pub fn get_mut(&mut self, slot: Slot) -> &mut Order {
        let record = self.record_mut(slot);
        record.is_special = true;
        &mut record.order
    }

    #[inline(always)]
    pub(crate) fn record(&self, slot: Slot) -> &Record {
        &self.orders[At(slot.0)]
    }

    /// For changes that leave a plain order plain, and its share of the checksum current.
    #[inline(always)]
    pub(crate) fn record_mut(&mut self, slot: Slot) -> &mut Record {
        &mut self.orders[At(slot.0)]
    }

    /// The same for two different slots.
    #[inline(always)]
    pub(crate) fn records_mut(&mut self, slots: [Slot; 2]) -> [&mut Record; 2] {
        let places = slots.map(|slot| slot.0 as usize);
        self.orders.get_disjoint_mut(places).unwrap_or_else(|_| out_of_range())
    }

    /// The link of an order in its list by instrument; `None` for `Slot::NONE`.
    #[inline(always)]
    pub(super) fn link_mut(&mut self, slot: Slot) -> Option<&mut Link> {
        self.orders.get_mut(slot.0 as usize).map(|record| &mut record.link)
    }

    /// Records that an order is plain, if it is. `checksum_share`: what it has if it rests.
    pub(crate) fn mark_if_plain(&mut self, slot: Slot, checksum_share: u64) -> bool {
        let record = self.record_mut(slot);
        let order = &record.order;
        let is_plain = order.is_plain()
            && (order.distance, order.reference) == (Distance::NONE, 0)
            && (order.expiry, order.next_in_list) == (NO_EXPIRY, Slot::NONE);
        record.is_special = !is_plain;
        record.checksum_share = checksum_share;
        is_plain
    }

    /// Prefetches an order.
    #[inline(always)]
    pub fn prefetch(&self, slot: Slot) {
        if let Some(record) = self.orders.get(slot.0 as usize) {
            prefetch_index(std::slice::from_ref(record), 0);
            prefetch_index(std::slice::from_ref(&record.order.priority), 0);
        }
    }

    #[inline(always)]
    pub(super) fn link_of(&self, slot: Slot) -> Option<&Link> {
        self.orders.get(slot.0 as usize).map(|record| &record.link)
    }

    /// Prefetches an order's place in the list of its instrument.
    #[inline(always)]
    pub(crate) fn prefetch_link(&self, slot: Slot) {
        prefetch_index(&self.orders, slot.0 as usize);
    }

    /// Prefetches its neighbours in the owner's list. The order itself must have been fetched.
    #[inline(always)]
    pub(crate) fn prefetch_own(&self, slot: Slot) {
        let Some(Record { order, .. }) = self.orders.get(slot.0 as usize) else { return };
        self.prefetch(order.own_before);
        self.prefetch(order.own_after);
    }

    /// The next younger order of the same owner.
    pub(crate) fn own_after(&self, slot: Slot) -> Option<Slot> {
        self.get(slot).own_after.some()
    }

    /// Mixes one order into a state hash.
    pub fn hash_one(&self, slot: Slot, hash: u64) -> u64 {
        let o = self.get(slot);
        let flags = (o.side as u64)
            | (o.ord_type as u64) << 8
            | (o.time_in_force as u64) << 16
            | (o.self_trade as u64) << 24
            | u64::from(o.conditions.0) << 32
            | u64::from(o.triggered) << 40
            | u64::from(o.is_quote) << 41
            | u64::from(o.capacity) << 48
            | u64::from(o.parties.0) << 56;
        let words = [
            o.id.0,
            o.lots as u64,
            o.filled_lots as u64,
            o.notional as u64,
            (o.notional >> 64) as u64,
            o.priority,
            o.expire_time,
            pack(o.ticks, o.stop_ticks),
            o.display_lots as u64,
            u64::from(o.cl_ord_id.0) << 32 | u64::from(o.owner),
            u64::from(o.instrument.0) << 32 | u64::from(o.expiry),
            u64::from(o.own_before.0) << 32 | u64::from(o.own_after.0),
            (o.maker_ppm as u32 as u64) << 32 | o.taker_ppm as u32 as u64,
            flags,
        ];
        let hash = words.iter().fold(hash, |hash, word| mix(hash, *word));
        let hash = match o.distance {
            Distance::NONE => hash, // As before there were trailing stops.
            _ => mix(hash, o.reference as u64),
        };
        match o.role {
            ListRole::Single => hash, // As before there were lists.
            role => mix(hash, (role as u64) << 32 | u64::from(o.next_in_list.0)),
        }
    }
}

/// An order before it has its slot and rows.
impl Order {
    /// An order without content.
    pub(crate) const BLANK: Self = Self {
        id: OrderId(0),
        lots: 0,
        filled_lots: 0,
        notional: 0,
        priority: 0,
        expire_time: 0,
        ticks: 0,
        stop_ticks: 0,
        display_lots: 0,
        cl_ord_id: Id::NONE,
        owner: 0,
        instrument: InstrumentIndex(0),
        expiry: NO_EXPIRY,
        own_before: Slot::NONE,
        own_after: Slot::NONE,
        maker_ppm: 0,
        taker_ppm: 0,
        side: Side::Buy,
        ord_type: OrdType::Limit,
        time_in_force: TimeInForce::Day,
        conditions: Conditions::EMPTY,
        self_trade: SelfTrade::Allow,
        triggered: false,
        capacity: 0,
        parties: PartyRoles::EMPTY,
        is_quote: false,
        role: ListRole::Single,
        next_in_list: Slot::NONE,
        distance: Distance::NONE,
        reference: 0,
        counted_ticks: 0,
        is_by_amount: false,
        protected_limit: ProtectedLimit::NONE,
        is_of_new_day: false,
        enters_late: false,
    };
}
