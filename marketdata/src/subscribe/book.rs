//! A subscriber's book of one instrument: every resting order in priority order, and the running
//! checksum.
//!
//! The place of an order is (price, priority), best first. The priority is the `rptSeq` of the
//! message that gave the order its place. A message that contradicts the book is rejected and
//! changes nothing. A crossed book is valid: outside continuous trading, books stay crossed until
//! the uncross. The caller first checks whether a message is the next one ([`Book::rpt_seq`]):
//! `instrument.rs`. Next: `order_store.rs`.

use super::order_store::{ORDERS_MAX, OrderStore, Slot};
use sbe_schemas::checksum::order_sum;
use sbe_schemas::header::{self, Message};
use sbe_schemas::market_data as md;
use sbe_schemas::types::{Decimal8, Side, SideCode};
use std::fmt;

/// A message that concerns the book of one instrument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BookMessage {
    /// A new order, at the back of the queue at its price.
    Add(md::OrderAdd),
    /// An order has less open quantity and keeps its place.
    Reduce(md::OrderReduce),
    /// An order has left without a trade.
    Delete(md::OrderDelete),
    /// An order has traded.
    Execute(md::OrderExecute),
    /// All orders have left.
    Clear(md::BookClear),
    /// Checksum of the book. Changes nothing and has no `rptSeq` of its own.
    Checksum(md::BookChecksum),
}

impl BookMessage {
    /// Decodes SBE header and body. `None`: another message, or not readable.
    #[inline(always)] // A copy of the result would stall the CPU.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        fn read<M: Message>(bytes: &[u8], of: fn(M) -> BookMessage) -> Option<BookMessage> {
            M::decode(bytes).ok().map(|(message, _, _)| of(*message))
        }
        match header::header(bytes).ok()?.template_id.get() {
            md::OrderAdd::TEMPLATE_ID => read(bytes, Self::Add),
            md::OrderReduce::TEMPLATE_ID => read(bytes, Self::Reduce),
            md::OrderDelete::TEMPLATE_ID => read(bytes, Self::Delete),
            md::OrderExecute::TEMPLATE_ID => read(bytes, Self::Execute),
            md::BookClear::TEMPLATE_ID => read(bytes, Self::Clear),
            md::BookChecksum::TEMPLATE_ID => read(bytes, Self::Checksum),
            _ => None,
        }
    }

    /// The instrument.
    pub fn instrument(&self) -> u32 {
        match self {
            Self::Add(m) => m.instrument.get(),
            Self::Reduce(m) => m.instrument.get(),
            Self::Delete(m) => m.instrument.get(),
            Self::Execute(m) => m.instrument.get(),
            Self::Clear(m) => m.instrument.get(),
            Self::Checksum(m) => m.instrument.get(),
        }
    }

    /// `rptSeq` of the message; of a checksum, that of the last change it includes.
    pub fn rpt_seq(&self) -> u64 {
        match self {
            Self::Add(m) => m.rpt_seq.get(),
            Self::Reduce(m) => m.rpt_seq.get(),
            Self::Delete(m) => m.rpt_seq.get(),
            Self::Execute(m) => m.rpt_seq.get(),
            Self::Clear(m) => m.rpt_seq.get(),
            Self::Checksum(m) => m.rpt_seq.get(),
        }
    }

    /// The `rptSeq` that a book must have for this message to be the next one. A change with
    /// `rptSeq` 0 is invalid (they begin at 1) and never the next one.
    pub fn follows(&self) -> u64 {
        match self {
            Self::Checksum(m) => m.rpt_seq.get(),
            change => change.rpt_seq().wrapping_sub(1),
        }
    }
}

/// Why a message contradicts the book. The book is unchanged and must be recovered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BookError {
    /// It is not the next message.
    RptSeq {
        /// `rptSeq` of the book.
        at: u64,
        /// `rptSeq` of the message.
        seen: u64,
    },
    /// The side is neither buy nor sell, or not that of the order.
    Side,
    /// The order is not in the book.
    UnknownOrder,
    /// The order is in the book already.
    KnownOrder,
    /// The quantity is not positive, exceeds the open quantity, or the remaining quantity does not
    /// match the trade.
    Qty,
    /// The order traded at a price worse than its own.
    Price,
    /// The checksum differs from that of the book.
    Checksum,
    /// The subscriber's limit of orders is reached.
    Full,
}

/// One resting order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestingOrder {
    /// OrderID (37), as in reports to its owner.
    pub order_id: u64,
    /// Side (54).
    pub side: Side,
    /// Limit price.
    pub price: Decimal8,
    /// Open quantity.
    pub qty: Decimal8,
    /// `rptSeq` of the message that gave it its place.
    pub priority: u64,
}

impl RestingOrder {
    /// Contribution to the checksum of its book.
    pub fn sum(&self) -> u64 {
        let price = self.price.get();
        let qty = self.qty.get();
        order_sum(self.order_id, self.side.code(), price, qty, self.priority)
    }

    /// The order of a snapshot; `None`: its side is unknown.
    #[inline]
    pub(crate) fn of_snapshot(m: &md::SnapshotOrder) -> Option<Self> {
        Some(Self {
            order_id: m.order_id.get(),
            side: m.side.known()?,
            price: m.price,
            qty: m.qty,
            priority: m.priority.get(),
        })
    }
}

/// All orders of one side at one price.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Level {
    /// Price.
    pub price: Decimal8,
    /// Open quantity, a mantissa of 10^-8. The sum can exceed the range of a single order.
    pub qty: i128,
    /// Number of orders.
    pub orders: u32,
}

/// What a message has done to a book.
#[derive(Clone, Copy, Default)]
pub(crate) struct Effect {
    /// The order before the change, if it existed.
    pub(crate) before: Option<RestingOrder>,
    /// The order's level after the change, also if it has no order left.
    pub(crate) level: Option<Level>,
}

/// The book of one instrument.
#[derive(Clone, Default)]
pub struct Book {
    /// `None` before the first order, because most books of a large venue are empty.
    store: Option<Box<OrderStore>>,
    rpt_seq: u64,
    checksum: u64,
}

impl PartialEq for Book {
    fn eq(&self, other: &Self) -> bool {
        self.rpt_seq == other.rpt_seq
            && self.checksum == other.checksum
            && self.walk().eq(other.walk())
    }
}

impl Eq for Book {}

impl fmt::Debug for Book {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Book")
            .field("bids", &Vec::from_iter(self.side(Side::Buy)))
            .field("asks", &Vec::from_iter(self.side(Side::Sell)))
            .field("rpt_seq", &self.rpt_seq)
            .field("checksum", &self.checksum)
            .finish()
    }
}

impl Book {
    /// An empty book after the message `rpt_seq` (0: before the first).
    pub fn empty_at(rpt_seq: u64) -> Self {
        Self { rpt_seq, ..Self::default() }
    }

    /// `rptSeq` of the last message included.
    pub fn rpt_seq(&self) -> u64 {
        self.rpt_seq
    }

    /// Wrapping sum over all orders (docs/wire/feed.md).
    pub fn checksum(&self) -> u64 {
        self.checksum
    }

    /// Number of resting orders.
    pub fn orders(&self) -> usize {
        self.store().len()
    }

    /// The orders of one side in priority order: best price first, then the queue.
    pub fn side(&self, side: Side) -> impl Iterator<Item = &RestingOrder> {
        self.store().orders(side, None)
    }

    /// All orders, bids first, each side in priority order.
    pub fn walk(&self) -> impl Iterator<Item = &RestingOrder> {
        self.side(Side::Buy).chain(self.side(Side::Sell))
    }

    /// The price levels of one side, best price first.
    pub fn levels(&self, side: Side) -> impl Iterator<Item = Level> {
        self.store().levels(side, None)
    }

    /// The price levels of one side that are worse than `price`, best first.
    pub fn levels_after(&self, side: Side, price: Decimal8) -> impl Iterator<Item = Level> {
        self.store().levels(side, Some(price))
    }

    /// The orders of one side after the place (`price`, `priority`), in priority order.
    pub fn side_after(
        &self,
        side: Side,
        price: Decimal8,
        priority: u64,
    ) -> impl Iterator<Item = &RestingOrder> {
        let store = self.store();
        store.rest_of_queue(side, price, priority).chain(store.orders(side, Some(price)))
    }

    /// Applies the next message, or compares the checksum. `room`: number of further orders for
    /// which the caller has memory.
    ///
    /// # Errors
    /// See [`BookError`].
    pub fn apply(&mut self, message: &BookMessage, room: usize) -> Result<(), BookError> {
        self.change(message, room).map(|_| ())
    }

    /// As [`Self::apply`]; also returns the order before the change, if it existed.
    ///
    /// # Errors
    /// See [`BookError`].
    pub fn change(
        &mut self,
        message: &BookMessage,
        room: usize,
    ) -> Result<Option<RestingOrder>, BookError> {
        self.apply_with_effect(message, room).map(|effect| effect.before)
    }

    pub(crate) fn apply_with_effect(
        &mut self,
        message: &BookMessage,
        room: usize,
    ) -> Result<Effect, BookError> {
        if message.follows() != self.rpt_seq {
            return Err(BookError::RptSeq { at: self.rpt_seq, seen: message.rpt_seq() });
        }
        let effect = match message {
            BookMessage::Add(m) => self.add(m, room),
            BookMessage::Reduce(m) => self.reduce(m),
            BookMessage::Delete(m) => self.find(m.order_id.get(), m.side).map(|it| self.remove(it)),
            BookMessage::Execute(m) => self.execute(m),
            BookMessage::Clear(_) => {
                *self = Self::default();
                Ok(Effect::default())
            }
            BookMessage::Checksum(m) => {
                let same = m.checksum.get() == self.checksum
                    && usize::try_from(m.orders.get()) == Ok(self.orders());
                if same { Ok(Effect::default()) } else { Err(BookError::Checksum) }
            }
        }?;
        self.rpt_seq = message.rpt_seq();
        Ok(effect)
    }

    /// Applies a message to a book that lacks orders. Its `rptSeq` becomes that of the message.
    ///
    /// # Errors
    /// See [`BookError`]; `UnknownOrder`: it is one of the missing ones.
    pub(crate) fn change_known(&mut self, message: &BookMessage) -> Result<(), BookError> {
        if let BookMessage::Checksum(_) = message {
            return Ok(());
        }
        self.rpt_seq = message.follows();
        let changed = self.change(message, usize::MAX);
        self.rpt_seq = message.rpt_seq();
        changed.map(|_| ())
    }

    /// Inserts an order of a snapshot; `rptSeq` does not change.
    ///
    /// # Errors
    /// `Side`, `Qty`, `KnownOrder`; `RptSeq`: its priority is after this book's `rptSeq`, or
    /// belongs to another order.
    pub fn put(&mut self, m: &md::SnapshotOrder) -> Result<(), BookError> {
        self.put_order(RestingOrder::of_snapshot(m).ok_or(BookError::Side)?)
    }

    /// Inserts the orders of `other` that this book lacks, as far as they fit in.
    pub(crate) fn complete_from(&mut self, other: &Self) {
        for order in other.walk() {
            if self.store().find(order.order_id).is_none() {
                let _ = self.put_order(*order); // The checksum shows whether an order is missing.
            }
        }
    }

    pub(crate) fn put_order(&mut self, order: RestingOrder) -> Result<(), BookError> {
        if order.priority > self.rpt_seq || self.store().has_place_of(&order) {
            return Err(BookError::RptSeq { at: self.rpt_seq, seen: order.priority });
        }
        self.check_new(&order)?;
        self.insert(order);
        Ok(())
    }

    fn add(&mut self, m: &md::OrderAdd, room: usize) -> Result<Effect, BookError> {
        let order = RestingOrder {
            order_id: m.order_id.get(),
            side: m.side.known().ok_or(BookError::Side)?,
            price: m.price,
            qty: m.qty,
            priority: m.rpt_seq.get(),
        };
        self.check_new(&order)?;
        if room == 0 {
            return Err(BookError::Full);
        }
        Ok(self.insert(order))
    }

    fn reduce(&mut self, m: &md::OrderReduce) -> Result<Effect, BookError> {
        let slot = self.find(m.order_id.get(), m.side)?;
        let order = self.store().order(slot);
        if m.qty.get() <= 0 || m.qty.get() >= order.qty.get() {
            return Err(BookError::Qty);
        }
        Ok(self.set_qty(slot, m.qty))
    }

    fn execute(&mut self, m: &md::OrderExecute) -> Result<Effect, BookError> {
        let slot = self.find(m.order_id.get(), m.side)?;
        let order = self.store().order(slot);
        // Any order can trade next (pro-rata, auctions, all-or-none), and an uncross can give it a
        // better price.
        let is_worse = match order.side {
            Side::Buy => m.price.get() > order.price.get(),
            Side::Sell => m.price.get() < order.price.get(),
        };
        if is_worse {
            return Err(BookError::Price);
        }
        let open = order.qty.get();
        let traded = m.qty.get();
        let leaves = m.leaves_qty.get();
        if traded <= 0 || traded > open || open - traded != leaves {
            return Err(BookError::Qty);
        }
        Ok(if leaves == 0 { self.remove(slot) } else { self.set_qty(slot, m.leaves_qty) })
    }

    #[inline]
    pub(super) fn store(&self) -> &OrderStore {
        static EMPTY: OrderStore = OrderStore::new();
        self.store.as_deref().unwrap_or(&EMPTY)
    }

    fn store_mut(&mut self) -> &mut OrderStore {
        self.store.get_or_insert_with(|| Box::new(OrderStore::new()))
    }

    fn check_new(&self, order: &RestingOrder) -> Result<(), BookError> {
        if order.qty.get() <= 0 {
            return Err(BookError::Qty);
        }
        if self.store().find(order.order_id).is_some() {
            return Err(BookError::KnownOrder);
        }
        if self.orders() == ORDERS_MAX {
            return Err(BookError::Full);
        }
        Ok(())
    }

    fn find(&self, order_id: u64, reported: SideCode) -> Result<Slot, BookError> {
        let slot = self.store().find(order_id).ok_or(BookError::UnknownOrder)?;
        if reported.known() != Some(self.store().order(slot).side) {
            return Err(BookError::Side);
        }
        Ok(slot)
    }

    fn insert(&mut self, order: RestingOrder) -> Effect {
        self.checksum = self.checksum.wrapping_add(order.sum());
        Effect { before: None, level: Some(self.store_mut().insert(order)) }
    }

    fn remove(&mut self, slot: Slot) -> Effect {
        let before = *self.store().order(slot);
        self.checksum = self.checksum.wrapping_sub(before.sum());
        Effect { before: Some(before), level: Some(self.store_mut().remove(slot)) }
    }

    fn set_qty(&mut self, slot: Slot, qty: Decimal8) -> Effect {
        let before = *self.store().order(slot);
        let after = RestingOrder { qty, ..before };
        self.checksum = self.checksum.wrapping_sub(before.sum()).wrapping_add(after.sum());
        Effect { before: Some(before), level: Some(self.store_mut().set_qty(slot, qty)) }
    }
}
