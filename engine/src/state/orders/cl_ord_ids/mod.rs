//! ClOrdIDs: finds a client's order by name, and detects names that were used before.
//!
//! A name is unique among a session's open orders and those that finished on the same trading day;
//! the last `finished_kept` finished ones are known. Hashes are keyed by a seed that is set at
//! startup, and nothing is iterated in hash order, so no state depends on the seed.
//!
//! | file | has |
//! | --- | --- |
//! | `open.rs` | the names of open orders, by slot, and their index |
//! | `history.rs` | the finished names of each session, in a ring behind a Bloom filter |
//! | `save.rs` | snapshots and the state hash |
//!
//! The hash index holds open orders only, and leads straight to the order's slot. A finished name
//! is appended to its session's ring, where it overwrites the oldest of 4096. A Bloom filter with
//! one generation for each of the last two laps recognises over 99 % of new names from one cache
//! line; any other lookup scans the ring's 16-bit tags, 8 KiB at most. Every name also has a number
//! that only snapshots and the state hash use. The key includes the web customer or the hub's firm
//! (`rules/session/hubs.rs`), which gives each its own ClOrdIDs.

mod history;
mod open;
mod save;
#[cfg(test)]
mod tests;

use crate::collections::extent::{Extent, Tables};
use crate::collections::hash::name_hash;
use crate::limits::NameCapacity;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::units::Ticks;
pub use history::FinishedNames;
pub(crate) use history::Place;
use history::{History, Mark, Record};
use open::{OpenName, OpenNames};
use sbe_schemas::types::{OrdStatus, OrdType, Side, TimeInForce};
use zerocopy::{FromZeros, Immutable, IntoBytes};

/// ClOrdID (11), NUL padded.
pub type ClOrdId = [u8; 36];

/// The number of a known name. Numbers are reused in an order that follows from the log, and state
/// hashes and snapshots contain them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, FromZeros, IntoBytes, Immutable)]
#[repr(transparent)]
pub struct Id(pub u32);

impl Id {
    /// No name.
    pub const NONE: Self = Self(u32::MAX);
}

/// Final state of an order, used to respond to status requests and PossResend.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(align(64))]
pub struct Outcome {
    /// OrderID (37).
    pub order_id: OrderId,
    /// Its instrument.
    pub instrument: InstrumentIndex,
    /// Index of the order's owner.
    pub owner: u32,
    /// Side (54).
    pub side: Side,
    /// OrdType (40).
    pub ord_type: OrdType,
    /// TimeInForce (59).
    pub time_in_force: TimeInForce,
    /// Final OrdStatus (39).
    pub status: OrdStatus,
    /// Limit price.
    pub ticks: Ticks,
    /// OrderQty (38) in lots.
    pub lots: i64,
    /// CumQty (14) in lots.
    pub filled_lots: i64,
    /// AvgPx (6), mantissa.
    pub average: i64,
}

/// Meaning of a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Meaning {
    /// The current name of an open order.
    Open(OrderId),
    /// The last name of a finished order: see `outcome`.
    Finished,
    /// A name that no longer refers to an order: it was replaced by a later one, or belongs to a
    /// cancel request.
    Used {
        /// The name that replaced it.
        successor: Id,
    },
}

/// Why a name refers to no open order.
#[derive(Clone, Copy, Debug)]
pub enum End {
    /// The order has ended.
    Order(Outcome),
    /// See [`Meaning::Used`].
    Used {
        /// The name that replaced it.
        successor: Id,
    },
}

impl Outcome {
    const NONE: Self = Self {
        order_id: OrderId(0),
        instrument: InstrumentIndex(0),
        owner: 0,
        side: Side::Buy,
        ord_type: OrdType::Limit,
        time_in_force: TimeInForce::Day,
        status: OrdStatus::New,
        ticks: 0,
        lots: 0,
        filled_lots: 0,
        average: 0,
    };
}

/// A ClOrdID with its session and its hash, which is calculated once.
#[derive(Clone, Copy)]
pub struct ClOrdIdKey<'a> {
    /// The session.
    pub session: SessionIndex,
    /// The ClOrdID.
    pub name: &'a ClOrdId,
    hash: u32,
    /// In a customer session, the account + 1; for a hub's firm, [`HUB_FIRM`] + its number;
    /// otherwise 0.
    customer: u32,
}

/// The keyed hash of a ClOrdID in a session without customers.
#[derive(Clone, Copy, Default)]
pub(crate) struct ClOrdIdHash(u32);

impl ClOrdIdHash {
    /// The key of the ClOrdID that has this hash.
    #[inline(always)]
    pub(crate) fn of(self, session: SessionIndex, name: &ClOrdId) -> ClOrdIdKey<'_> {
        ClOrdIdKey { session, name, hash: self.0, customer: 0 }
    }
}

/// Where a known name is stored. Valid until the next name of its session finishes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Entry {
    /// The current name of the order in this slot.
    Open(Slot),
    /// The last name of a finished order, or a name that a later one has succeeded.
    Finished(Place),
}

/// Instead of a day: a later request has the same name. It is not found any more, but earlier names
/// of its order still lead to it.
const RELEASED: u32 = u32::MAX;
/// Instead of a day: the name of a rejected replace. It leads to the order, but is not used up.
const REJECTED: u32 = u32::MAX - 1;

/// Tells a hub's firm from an account.
const HUB_FIRM: u32 = 1 << 31;

/// Compares by words: `==` would call `memcmp`.
#[inline(always)]
fn same(a: &ClOrdId, b: &ClOrdId) -> bool {
    let (a, a_tail) = a.as_chunks::<16>();
    let (b, b_tail) = b.as_chunks::<16>();
    a[0] == b[0] && a[1] == b[1] && a_tail == b_tail
}

/// Assigns [`Id`]s. The last one that was freed is the next.
struct Numbers {
    /// All numbers below have been assigned at some time.
    assigned: u32,
    free: Vec<Id>,
}

impl Numbers {
    #[inline(always)]
    fn take(&mut self) -> Id {
        self.free.pop().unwrap_or_else(|| {
            self.assigned += 1;
            Id(self.assigned - 1)
        })
    }
}

/// The names of all sessions.
pub(crate) struct ClOrdIds {
    open: OpenNames,
    history: History,
    numbers: Numbers,
    names_max: usize,
    /// See [`Self::begin_day`].
    day: u32,
    seed: u64,
}

impl ClOrdIds {
    /// Each session keeps its last `finished_kept` finished names.
    pub(crate) fn new(capacity: NameCapacity, finished_kept: u32, seed: u64) -> Self {
        let mut ids = Self {
            open: OpenNames::new(),
            history: History::new(finished_kept),
            numbers: Numbers { assigned: 0, free: Vec::new() },
            names_max: 0,
            day: 0,
            seed,
        };
        ids.resize(capacity);
        ids
    }

    /// Known names stay.
    pub(crate) fn resize(&mut self, NameCapacity { names, orders, sessions }: NameCapacity) {
        assert!(names < (u32::MAX / 4) as usize);
        self.names_max = names;
        self.numbers.free.reserve_exact(names.saturating_sub(self.numbers.free.len()));
        self.open.resize(orders);
        self.history.resize(sessions);
    }

    /// As [`Tables::visit_tables`], for this many sessions.
    pub(crate) fn visit_tables(&self, sessions: usize, visit: &mut impl FnMut(Extent)) {
        self.open.visit_tables(visit);
        self.history.visit_tables(sessions, visit);
        // Every order that ends can free a number.
        visit(Extent::prefix(&self.numbers.free, self.open.slots()));
    }

    /// Sets the number of the trading day. Names that finished on an earlier one may be used again.
    /// 0: under rules 1 they may not until they are forgotten.
    pub(crate) fn begin_day(&mut self, day: u32) {
        self.day = day;
    }

    pub(crate) fn day(&self) -> u32 {
        self.day
    }

    /// Whether another `names` names fit.
    #[inline]
    pub(crate) fn has_room(&self, names: usize) -> bool {
        self.live() + names <= self.names_max
    }

    /// Number of known names.
    #[inline]
    pub(crate) fn live(&self) -> usize {
        self.numbers.assigned as usize - self.numbers.free.len()
    }

    /// The history of a session is full: names that were in it may have been forgotten.
    pub(crate) fn has_evicted(&self, row: &FinishedNames) -> bool {
        self.history.is_full(row)
    }
}

/// Lookups.
impl ClOrdIds {
    /// A name of a session itself.
    #[inline]
    pub(crate) fn key<'a>(&self, session: SessionIndex, name: &'a ClOrdId) -> ClOrdIdKey<'a> {
        ClOrdIdKey { session, name, hash: self.hash_for(session, 0, name), customer: 0 }
    }

    pub(crate) fn key_of_customer<'a>(
        &self,
        session: SessionIndex,
        account: u32,
        name: &'a ClOrdId,
    ) -> ClOrdIdKey<'a> {
        let customer = account + 1;
        ClOrdIdKey { session, name, hash: self.hash_for(session, customer, name), customer }
    }

    pub(crate) fn key_of_hub_firm<'a>(
        &self,
        session: SessionIndex,
        firm: u32,
        name: &'a ClOrdId,
    ) -> ClOrdIdKey<'a> {
        let customer = HUB_FIRM + firm;
        ClOrdIdKey { session, name, hash: self.hash_for(session, customer, name), customer }
    }

    /// The hub's firm that a name belongs to; 0: none.
    pub(crate) fn hub_firm_of(&self, entry: Entry) -> u32 {
        let customer = match entry {
            Entry::Open(slot) => self.open.get(slot).customer,
            Entry::Finished(place) => self.history.get(place).customer,
        };
        customer.saturating_sub(HUB_FIRM)
    }

    #[inline(always)]
    fn hash_for(&self, session: SessionIndex, customer: u32, name: &ClOrdId) -> u32 {
        (name_hash(self.seed ^ u64::from(customer), session.0, name) >> 32) as u32
    }

    /// Hashes a name, and prefetches what its lookup reads first.
    #[inline(always)]
    pub(crate) fn prepare(&self, session: SessionIndex, name: &ClOrdId) -> ClOrdIdHash {
        let hash = self.hash_for(session, 0, name);
        self.open.prefetch_index(hash);
        self.history.prefetch_filter(session, hash);
        ClOrdIdHash(hash)
    }

    /// The slot in which the name with this hash probably is, if it is open. Prefetches the name.
    #[inline(always)]
    pub(crate) fn probable_slot(&self, ClOrdIdHash(hash): ClOrdIdHash) -> Slot {
        let slot = self.open.probable_slot(hash);
        self.prefetch_open(slot);
        slot
    }

    #[inline(always)]
    pub(crate) fn prefetch_open(&self, slot: Slot) {
        self.open.prefetch(slot);
    }

    /// Prefetches what the end of an order changes. Its name must have been fetched.
    #[inline(always)]
    pub(crate) fn prefetch_end(&self, slot: Slot) {
        let OpenName { session, hash, .. } = *self.open.get(slot);
        self.open.prefetch_index(hash);
        self.history.prefetch_filter(session, hash);
    }

    /// `row` is that of the name's session.
    #[cold]
    pub(crate) fn find(&self, named: ClOrdIdKey<'_>, row: &FinishedNames) -> Option<Entry> {
        let finished = || self.history.find(named, row).map(Entry::Finished);
        self.open.find(named).map(Entry::Open).or_else(finished)
    }

    /// Whether [`Self::find`] finds nothing.
    #[inline(always)]
    pub(crate) fn is_new(&self, named: ClOrdIdKey<'_>, row: &FinishedNames) -> bool {
        let ClOrdIdKey { session, name, hash, customer } = named;
        !(self.open.may_have(hash) || self.history.may_have(session, hash))
            || self.is_false_hit(session, name, hash, customer, row)
    }

    /// Takes the parts of a [`ClOrdIdKey`], which then need not be stored for this rare call.
    #[cold]
    #[inline(never)]
    fn is_false_hit(
        &self,
        session: SessionIndex,
        name: &ClOrdId,
        hash: u32,
        customer: u32,
        row: &FinishedNames,
    ) -> bool {
        self.find(ClOrdIdKey { session, name, hash, customer }, row).is_none()
    }

    /// The open order whose current name this is. It is looked for in `probable_slot` first.
    #[inline(always)]
    pub(crate) fn find_open(&self, named: ClOrdIdKey<'_>, probable_slot: Slot) -> Option<Slot> {
        self.open.find_expected(named, probable_slot)
    }

    /// The last name of a finished order of a session.
    pub(crate) fn find_finished(
        &self,
        session: SessionIndex,
        row: &FinishedNames,
        order: OrderId,
    ) -> Option<Place> {
        self.history.find_order(session, row, order)
    }

    /// The current name of an open order.
    #[inline(always)]
    pub(crate) fn of_open(&self, slot: Slot) -> &ClOrdId {
        &self.open.get(slot).name
    }

    pub(crate) fn cl_ord_id(&self, entry: Entry) -> &ClOrdId {
        match entry {
            Entry::Open(slot) => self.of_open(slot),
            Entry::Finished(place) => &self.history.get(place).name,
        }
    }

    /// Whether a finished name is the last one of its order, and so has an outcome.
    pub(crate) fn ends_order(&self, place: Place) -> bool {
        self.history.get(place).ends_order
    }

    /// The final state of the order with this last name.
    pub(crate) fn outcome(&self, place: Place) -> &Outcome {
        &self.history.get(place).outcome
    }

    /// The same, to be corrected.
    pub(crate) fn outcome_mut(&mut self, place: Place) -> &mut Outcome {
        &mut self.history.get_mut(place).outcome
    }

    /// The name that has succeeded one that does not end its order.
    pub(crate) fn successor(&self, place: Place) -> Option<Entry> {
        let Record { successor, slot, .. } = *self.history.get(place);
        if self.open.has(slot, successor) {
            return Some(Entry::Open(slot));
        }
        self.history.find_after(place, successor).map(Entry::Finished)
    }

    /// Whether a new request may have this known name.
    pub(crate) fn is_free_again(&self, entry: Entry) -> bool {
        self.day_of(entry).is_some_and(|day| day == REJECTED || (1..self.day).contains(&day))
    }

    /// Whether only a rejected replace had this name.
    pub(crate) fn is_rejected(&self, entry: Entry) -> bool {
        self.day_of(entry) == Some(REJECTED)
    }

    fn day_of(&self, entry: Entry) -> Option<u32> {
        let Entry::Finished(place) = entry else { return None };
        Some(self.history.get(place).day)
    }
}

/// Changes. A new name needs room, and [`ClOrdIds::find`] must not know it. `row` is that of the
/// name's session.
impl ClOrdIds {
    /// Adds the name of a new order.
    #[inline(always)]
    pub(crate) fn insert(&mut self, named: ClOrdIdKey<'_>, order: OrderId) -> Id {
        let id = self.numbers.take();
        self.open.insert(order.slot(), named, id, order);
        id
    }

    /// Gives an open order a new name, which succeeds its current one.
    #[inline(always)]
    pub(crate) fn rename(
        &mut self,
        slot: Slot,
        named: ClOrdIdKey<'_>,
        row: &mut FinishedNames,
    ) -> Id {
        let id = self.numbers.take();
        let order = self.open.get(slot).order;
        self.finish(slot, row).succeed(id, slot);
        self.open.insert(slot, named, id, order);
        id
    }

    /// Adds the name of a cancel request for the order in a slot. It is finished at once.
    #[inline(always)]
    pub(crate) fn add_of_cancel(
        &mut self,
        named: ClOrdIdKey<'_>,
        slot: Slot,
        row: &mut FinishedNames,
    ) {
        let successor = self.open.get(slot).id;
        self.add_finished(named, self.day, row).succeed(successor, slot);
    }

    /// Adds the name of a rejected replace of the order in a slot.
    pub(crate) fn add_rejected(
        &mut self,
        named: ClOrdIdKey<'_>,
        slot: Slot,
        row: &mut FinishedNames,
    ) {
        let successor = self.open.get(slot).id;
        self.add_finished(named, REJECTED, row).succeed(successor, slot);
    }

    /// Finishes the name of an order that ends. The caller writes its final state.
    #[inline(always)]
    pub(crate) fn finish_order(&mut self, slot: Slot, row: &mut FinishedNames) -> &mut Outcome {
        let record = self.finish(slot, row);
        record.ends_order = true;
        &mut record.outcome
    }

    /// Leaves the name to a new request: see [`Self::is_free_again`].
    pub(crate) fn release(&mut self, known: Option<Entry>) {
        if let Some(entry) = known {
            let Entry::Finished(place) = entry else { unreachable!("an open name is in use") };
            self.history.get_mut(place).day = RELEASED;
        }
    }

    /// Gives a name of the hub itself to one of its firms, unless that is 0.
    pub(crate) fn assign_hub_firm(&mut self, entry: Entry, firm: u32) {
        if firm != 0 {
            self.set_customer(entry, HUB_FIRM + firm);
        }
    }

    /// Leaves a name to a new request, however many finished orders have had it.
    pub(crate) fn release_finished(&mut self, named: ClOrdIdKey<'_>, row: &FinishedNames) {
        while let Some(place) = self.history.find(named, row) {
            self.release(Some(Entry::Finished(place)));
            self.history.clear_tag(place);
        }
    }

    /// Changes the final states of orders in an instrument. `None`: it is no longer known,
    /// which is kept as a quantity of 0.
    pub(crate) fn change_outcomes(
        &mut self,
        at: InstrumentIndex,
        to: impl Fn(&Outcome) -> Option<Outcome>,
    ) {
        for Record { ends_order, outcome, .. } in self.history.records_mut() {
            if *ends_order && outcome.instrument == at && outcome.lots != 0 {
                *outcome = to(outcome).unwrap_or(Outcome { lots: 0, ..*outcome });
            }
        }
    }

    /// Moves the name of an open order to the history.
    #[inline(always)]
    fn finish(&mut self, slot: Slot, row: &mut FinishedNames) -> &mut Record {
        let (id, open) = self.open.remove(slot);
        let OpenName { name, session, hash, customer, order, .. } = open;
        let named = ClOrdIdKey { session: *session, name, hash: *hash, customer: *customer };
        let record = self.history.push(named, Mark::new(id, *order), row, &mut self.numbers.free);
        record.day = self.day;
        record
    }

    #[inline(always)]
    fn add_finished(
        &mut self,
        named: ClOrdIdKey<'_>,
        day: u32,
        row: &mut FinishedNames,
    ) -> &mut Record {
        let mark = Mark::new(self.numbers.take(), OrderId(0));
        let record = self.history.push(named, mark, row, &mut self.numbers.free);
        record.day = day;
        record
    }
}
