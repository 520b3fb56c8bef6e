//! ClOrdIDs: finds a client's order by name, and detects names that were used before.
//!
//! A name is unique among a session's open orders and those that finished on the same trading day;
//! the last `finished_kept` finished ones are known. The partition has one hash table
//! (`collections/hash_index.rs`). Its key is a seed set at startup, and it is never iterated, so no
//! state depends on the seed. The entries are in a slab whose order follows from the log. `save.rs`
//! has them as bytes.

mod save;

use crate::collections::extent::{Extent, Tables};
use crate::collections::hash::{mix, mix_bytes, name_hash};
use crate::collections::hash_index::HashIndex;
use crate::collections::tables::{grow_zeroed, zeroed};
use crate::state::book::slot::OrderId;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::units::Ticks;
use prefetch_index::prefetch_index;
use sbe_schemas::types::{OrdStatus, OrdType, Side, TimeInForce};
use zerocopy::{FromZeros, Immutable, IntoBytes};

/// ClOrdID (11), NUL padded.
pub type ClOrdId = [u8; 36];

/// Index of an entry in the slab.
#[derive(Clone, Copy, Debug, PartialEq, Eq, FromZeros, IntoBytes, Immutable)]
#[repr(transparent)]
pub struct Id(pub u32);

impl Id {
    /// No entry.
    pub const NONE: Self = Self(u32::MAX);
}

/// Final state of an order, used to answer status requests and PossResend.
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
    /// The last name of a finished order: see [`Ids::outcome`].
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

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// Free, with the next free entry.
    Free(Id),
    Open(OrderId),
    /// The final state is in `outcomes`.
    Finished,
    Used(Id),
}

/// One cache line: everything that a look-up reads.
#[derive(Clone, Copy)]
#[repr(align(64))]
struct Entry {
    name: ClOrdId,
    session: u32,
    hash: u32,
    /// Trading day on which the name finished, [`RELEASED`], or 0: open, or finished under rules 1.
    day: u32,
    state: State,
}

/// Instead of a day: a later request has the same name. The entry is not in the hash table any
/// more, but earlier names of its order still lead to it.
const RELEASED: u32 = u32::MAX;
/// Instead of a day: the name of a rejected replace. It leads to the order, but is not used up.
const REJECTED: u32 = u32::MAX - 1;

const _: () = assert!(size_of::<Entry>() == 64);

/// A finished name, with everything needed to remove it.
#[derive(Clone, Copy, FromZeros, IntoBytes, Immutable)]
#[repr(C)]
struct Gone {
    id: Id,
    hash: u32,
    /// The [`fingerprint`] of its order.
    order: u32,
}

/// Generation and slot in 32 bits.
const fn fingerprint(order: OrderId) -> u32 {
    order.0 as u32 ^ ((order.0 >> 32) as u32).rotate_left(20)
}

/// The finished names of a session: a range of a ring, oldest first.
#[derive(Clone, Copy, Debug, Default)]
pub struct FinishedNames {
    oldest: u32,
    count: u32,
}

/// A name with its session and its hash, which is calculated once.
#[derive(Clone, Copy)]
pub struct Named<'a> {
    /// The session.
    pub session: SessionIndex,
    /// The name.
    pub name: &'a ClOrdId,
    hash: u32,
    /// In a customer session, the account + 1; otherwise 0.
    customer: u32,
}

/// The table of names.
pub struct Ids {
    places: HashIndex,
    entries: Vec<Entry>,
    outcomes: Vec<Outcome>,
    /// One ring of `finished_kept` entries per session.
    finished: Vec<Gone>,
    entries_max: usize,
    free: Id,
    live: usize,
    finished_kept: u32,
    /// Entries that are [`RELEASED`].
    released: usize,
    /// See [`Ids::begin_day`].
    day: u32,
    seed: u64,
    /// By entry, of names in customer sessions only: see [`Named`].
    customers: Vec<u32>,
    /// The session and customer of the latest request of any customer.
    selected: (u32, u32),
}

impl Ids {
    /// As [`Tables::visit_tables`], for this many sessions.
    pub(crate) fn visit_tables(&self, sessions: usize, visit: &mut impl FnMut(Extent)) {
        self.places.visit_tables(visit);
        self.entries.visit_tables(visit);
        self.outcomes.visit_tables(visit);
        visit(Extent::prefix(
            &self.finished,
            sessions.min(POPULATED_SESSIONS_MAX) * self.finished_kept as usize,
        ));
        visit(Extent::prefix(&self.customers, self.entries.len()));
    }
}

/// Names for which the table has room at first. Few venues use more, and a larger table would
/// become resident as a whole.
const FIRST_ROOM: usize = 1 << 21;

/// Sessions whose rings of finished names are made resident. Of more, most are probably idle.
const POPULATED_SESSIONS_MAX: usize = 2048;

/// Entries by which prefetching is ahead while a table is filled.
const PLACES_AHEAD: usize = 16;

impl Ids {
    /// Allocates room for `names_max` names. Each of `sessions_max` sessions keeps its last
    /// `finished_kept` finished names.
    pub fn new(names_max: usize, sessions_max: usize, finished_kept: u32, seed: u64) -> Self {
        assert!(names_max < (u32::MAX / 4) as usize);
        Self {
            places: HashIndex::new(names_max.min(FIRST_ROOM)),
            entries: Vec::with_capacity(names_max),
            outcomes: Vec::with_capacity(names_max),
            finished: zeroed(sessions_max * finished_kept as usize),
            entries_max: names_max,
            free: Id::NONE,
            live: 0,
            finished_kept,
            released: 0,
            day: 0,
            seed,
            customers: zeroed(names_max),
            selected: (u32::MAX, 0),
        }
    }

    /// Changes the limits. Known names stay.
    pub fn resize(&mut self, names_max: usize, sessions_max: usize) {
        assert!(names_max < (u32::MAX / 4) as usize);
        self.entries_max = names_max;
        let more = names_max.saturating_sub(self.entries.len());
        self.entries.reserve_exact(more);
        self.outcomes.reserve_exact(more);
        let rings = sessions_max * self.finished_kept as usize;
        grow_zeroed(&mut self.finished, rings);
        grow_zeroed(&mut self.customers, names_max);
        self.places.grow(names_max.min(FIRST_ROOM), self.entries.is_empty());
    }

    /// The names of this session are now those of one customer.
    pub(crate) fn select_customer(&mut self, session: SessionIndex, account: u32) {
        self.selected = (session.0, account + 1);
    }

    /// The account of the current request, if this is a customer session.
    #[inline]
    pub(crate) fn customer(&self, session: SessionIndex) -> Option<u32> {
        (self.selected.0 == session.0).then(|| self.selected.1 - 1)
    }

    /// Sets the number of the trading day. Names that finished on an earlier one may be used again.
    /// 0: under rules 1 they may not until they are forgotten.
    pub(crate) fn begin_day(&mut self, day: u32) {
        self.day = day;
    }

    pub(crate) fn day(&self) -> u32 {
        self.day
    }

    /// Whether a new request may have this known name.
    pub(crate) fn is_free_again(&self, id: Id) -> bool {
        let Entry { day, state, .. } = self.entries[id.0 as usize];
        matches!(state, State::Finished | State::Used(_))
            && (day == REJECTED || (1..self.day).contains(&day))
    }

    /// Whether only a rejected replace had this name.
    pub(crate) fn is_rejected(&self, id: Id) -> bool {
        self.entries[id.0 as usize].day == REJECTED
    }

    /// Adds the name of a rejected replace of the order that has the name `order`.
    pub(crate) fn add_rejected(&mut self, named: Named<'_>, order: Id, row: &mut FinishedNames) {
        let id = self.insert(named, OrderId(0));
        self.end(id, Some(order), row);
        self.entries[id.0 as usize].day = REJECTED;
    }

    /// The last name of a finished order of a session. Scans its ring, newest first, because an index
    /// would slow down the end of every order.
    #[cold]
    pub(crate) fn find_finished(
        &self,
        session: SessionIndex,
        row: &FinishedNames,
        order: OrderId,
    ) -> Option<Id> {
        let ring = &self.finished[self.ring_slot(session.0, 0)..][..row.count as usize];
        let (newer, older) = ring.split_at(row.oldest as usize);
        let is_it = |gone: &&Gone| {
            gone.order == fingerprint(order)
                && self.meaning(gone.id) == Meaning::Finished
                && self.outcome(gone.id).order_id == order
        };
        older.iter().chain(newer).rfind(is_it).map(|gone| gone.id)
    }

    /// Leaves the name to a new request: see [`Self::is_free_again`].
    #[inline]
    pub(crate) fn release(&mut self, known: Option<Id>) {
        if let Some(id) = known {
            self.released += 1;
            let entry = &mut self.entries[id.0 as usize];
            entry.day = RELEASED;
            self.places.remove(entry.hash, id.0);
        }
    }

    /// Whether another `names` names fit.
    #[inline]
    pub fn has_room(&self, names: usize) -> bool {
        self.live + names <= self.entries_max
    }

    /// Number of known names.
    #[inline]
    pub fn live(&self) -> usize {
        self.live
    }

    /// A name of a session, for look-ups.
    #[inline]
    pub fn named<'a>(&self, session: SessionIndex, name: &'a ClOrdId) -> Named<'a> {
        self.named_for(
            session,
            if self.selected.0 == session.0 { self.selected.1 } else { 0 },
            name,
        )
    }

    /// The same for a customer's account number; 0: none.
    #[inline]
    pub(crate) fn named_for<'a>(
        &self,
        session: SessionIndex,
        customer: u32,
        name: &'a ClOrdId,
    ) -> Named<'a> {
        let hash = (name_hash(self.seed ^ u64::from(customer), session.0, name) >> 32) as u32;
        Named { session, name, hash, customer }
    }

    /// Looks up a name.
    #[inline(always)]
    pub fn find(&self, named: Named<'_>) -> Option<Id> {
        if named.customer != 0 || self.places.has_grown() {
            return self.find_anywhere(named.session, named.name, named.hash, named.customer);
        }
        let is_it = |at: u32| {
            let e = &self.entries[at as usize];
            e.session == named.session.0 && e.name == *named.name
        };
        self.places.find_here(named.hash, is_it).map(Id)
    }

    /// Takes the parts of a [`Named`], so that the usual case need not store one.
    #[inline(never)]
    fn find_anywhere(
        &self,
        session: SessionIndex,
        name: &ClOrdId,
        hash: u32,
        customer: u32,
    ) -> Option<Id> {
        let named = Named { session, name, hash, customer };
        let is_it = |at: u32| {
            let e = &self.entries[at as usize];
            e.session == named.session.0
                && e.name == *named.name
                && (named.customer == 0 || self.customers[at as usize] == named.customer)
        };
        self.places.find(named.hash, is_it).map(Id)
    }

    /// Prefetches what [`Self::find`] reads first. Returns the hash of the name.
    #[inline]
    pub fn prefetch(&self, named: Named<'_>) -> u32 {
        self.places.prefetch(named.hash);
        named.hash
    }

    /// Prefetches what [`Self::find`] reads next: the probable entry of the name with this hash.
    #[inline]
    pub fn prefetch_entry(&self, hash: u32) -> Option<Id> {
        let id = Id(self.places.find(hash, |_| true)?);
        self.prefetch_name(id);
        Some(id)
    }

    /// Prefetches what the end of the order with this open name will use.
    #[inline]
    pub fn prefetch_name(&self, id: Id) {
        prefetch_index(&self.entries, id.0 as usize);
        prefetch_index(&self.outcomes, id.0 as usize);
    }

    /// The order of an open name. Its entry must have been fetched.
    #[inline]
    pub fn glance(&self, id: Id) -> Option<OrderId> {
        match self.entries.get(id.0 as usize)?.state {
            State::Open(order) => Some(order),
            _ => None,
        }
    }

    /// The meaning of an existing entry.
    #[inline]
    pub fn meaning(&self, id: Id) -> Meaning {
        match self.entries[id.0 as usize].state {
            State::Open(order) => Meaning::Open(order),
            State::Finished => Meaning::Finished,
            State::Used(successor) => Meaning::Used { successor },
            State::Free(_) => unreachable!("a known name has a meaning"),
        }
    }

    /// The final state of the order with a finished name.
    #[inline]
    pub fn outcome(&self, id: Id) -> &Outcome {
        &self.outcomes[id.0 as usize]
    }

    /// The final state of the order with a finished name, to be corrected.
    pub(crate) fn outcome_mut(&mut self, id: Id) -> &mut Outcome {
        &mut self.outcomes[id.0 as usize]
    }

    /// Changes the final states of orders in an instrument. `None`: it cannot be told any more, which is
    /// kept as a quantity of 0.
    pub(crate) fn change_outcomes(
        &mut self,
        at: InstrumentIndex,
        to: impl Fn(&Outcome) -> Option<Outcome>,
    ) {
        for (entry, outcome) in self.entries.iter().zip(&mut self.outcomes) {
            if entry.state == State::Finished && outcome.instrument == at && outcome.lots != 0 {
                *outcome = to(outcome).unwrap_or(Outcome { lots: 0, ..*outcome });
            }
        }
    }

    /// The name of an existing entry.
    #[inline]
    pub fn name(&self, id: Id) -> &ClOrdId {
        &self.entries[id.0 as usize].name
    }

    /// Adds the name of an open order. Needs room; `find` must not know the name.
    #[inline]
    pub fn insert(&mut self, named: Named<'_>, order: OrderId) -> Id {
        assert!(self.has_room(1));
        let Named { session, name, hash, customer } = named;
        let entry = || {
            let state = State::Open(order);
            Entry { name: *name, session: session.0, hash, day: 0, state }
        };
        let id = match self.entries.get_mut(self.free.0 as usize) {
            None => {
                self.entries.push(entry());
                self.outcomes.push(Outcome::NONE);
                if self.entries.len() > self.places.room() {
                    self.places.grow((4 * self.places.room()).min(self.entries_max), false);
                }
                Id(self.entries.len() as u32 - 1)
            }
            Some(place) => {
                let State::Free(next) = place.state else { unreachable!("it is free") };
                *place = entry();
                std::mem::replace(&mut self.free, next)
            }
        };
        self.live += 1;
        self.places.insert(hash, id.0);
        if customer != 0 {
            self.customers[id.0 as usize] = customer;
        }
        id
    }

    /// Adds the name of a request that has no order of its own: see [`Meaning::Used`].
    #[inline]
    pub fn use_up(&mut self, named: Named<'_>, successor: Id, row: &mut FinishedNames) {
        let id = self.insert(named, OrderId(0));
        self.end(id, Some(successor), row);
    }

    /// Adds a finished name to the end of its session's ring. If there are more than
    /// `finished_kept`, the oldest one is removed.
    pub fn finish(&mut self, id: Id, end: End, row: &mut FinishedNames) {
        match end {
            End::Used { successor } => self.end(id, Some(successor), row),
            End::Order(outcome) => *self.finish_order(id, row) = outcome,
        }
    }

    /// As [`Self::finish`], for an order. The caller writes its final state.
    #[inline]
    pub fn finish_order(&mut self, id: Id, row: &mut FinishedNames) -> &mut Outcome {
        self.end(id, None, row);
        &mut self.outcomes[id.0 as usize]
    }

    fn end(&mut self, id: Id, successor: Option<Id>, row: &mut FinishedNames) {
        let entry = &mut self.entries[id.0 as usize];
        let (session, hash) = (entry.session, entry.hash);
        let order = if let State::Open(order) = entry.state { fingerprint(order) } else { 0 };
        entry.day = self.day;
        entry.state = successor.map_or(State::Finished, State::Used);
        let gone = Gone { id, hash, order };
        if self.finished_kept == 0 {
            return self.remove(gone);
        }
        if row.count == self.finished_kept {
            self.remove(self.finished[self.ring_slot(session, row.oldest)]);
            row.oldest = self.ring_after(row.oldest, 1);
            row.count -= 1;
            self.prefetch_eviction(session, row);
        }
        let end = self.ring_slot(session, self.ring_after(row.oldest, row.count));
        self.finished[end] = gone;
        row.count += 1;
    }

    /// The ring of a session is full: names that were in it may have been forgotten.
    pub fn forgets(&self, row: &FinishedNames) -> bool {
        row.count >= self.finished_kept
    }

    #[inline]
    fn ring_slot(&self, session: u32, at: u32) -> usize {
        session as usize * self.finished_kept as usize + at as usize
    }

    /// Moves on by `by` places, at most once around.
    #[inline]
    fn ring_after(&self, at: u32, by: u32) -> u32 {
        let end = at + by;
        if end >= self.finished_kept { end - self.finished_kept } else { end }
    }

    /// Prefetches what removing the next name of a session will use, and the next part of the ring.
    #[inline]
    fn prefetch_eviction(&self, session: u32, row: &FinishedNames) {
        let next = self.ring_slot(session, row.oldest);
        let gone = self.finished[next];
        prefetch_index(&self.entries, gone.id.0 as usize);
        self.places.prefetch(gone.hash);
        prefetch_index(&self.finished, next + 1);
    }

    fn remove(&mut self, Gone { id, hash, .. }: Gone) {
        let entry = &mut self.entries[id.0 as usize];
        // The entry is seldom in a cache: it is read only if it must be. Writing does not wait.
        if self.released != 0 && entry.day == RELEASED {
            self.released -= 1;
        } else {
            self.places.remove(hash, id.0);
        }
        entry.state = State::Free(self.free);
        self.free = id;
        self.live -= 1;
    }

    /// Mixes all names and their slots into a state hash, but not the hash table.
    pub fn hash(&self, mut hash: u64) -> u64 {
        for (entry, o) in self.entries.iter().zip(&self.outcomes) {
            let word = match entry.state {
                State::Free(next) => u64::from(next.0) | 1 << 63,
                State::Open(order) => order.0,
                State::Finished => {
                    mix(o.order_id.0, o.filled_lots as u64 ^ (o.status as u64) << 56)
                }
                State::Used(successor) => u64::from(successor.0) << 32,
            };
            hash = mix(hash, word);
            if !matches!(entry.state, State::Free(_)) {
                hash = mix_bytes(mix(hash, u64::from(entry.session)), &entry.name);
            }
            if !matches!(entry.state, State::Free(_) | State::Open(_)) && entry.day != 0 {
                hash = mix(hash, u64::from(entry.day));
            }
        }
        hash
    }

    /// Mixes the finished names of a session into a state hash, oldest first.
    pub fn hash_row(
        &self,
        SessionIndex(session): SessionIndex,
        row: &FinishedNames,
        hash: u64,
    ) -> u64 {
        let at = |n| self.ring_slot(session, self.ring_after(row.oldest, n));
        (0..row.count).fold(hash, |hash, n| mix(hash, u64::from(self.finished[at(n)].id.0)))
    }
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

#[cfg(test)]
mod tests {
    use super::*;

    const ONE: SessionIndex = SessionIndex(1);
    const OTHER: SessionIndex = SessionIndex(2);

    fn name(n: u32) -> ClOrdId {
        let mut name = [0; 36];
        name[..4].copy_from_slice(&n.to_le_bytes());
        name
    }

    #[test]
    fn every_name_is_found_until_it_is_forgotten_and_never_after() {
        let mut ids = Ids::new(100, 3, 10, 42);
        let mut row = FinishedNames::default();
        for n in 0..1000 {
            assert_eq!(ids.find(ids.named(ONE, &name(n))), None);
            let id = ids.insert(ids.named(ONE, &name(n)), OrderId(u64::from(n)));
            ids.finish(id, End::Used { successor: Id::NONE }, &mut row);
            for known in 0..=n {
                assert_eq!(
                    ids.find(ids.named(ONE, &name(known))).is_some(),
                    known + 10 > n,
                    "{known} of {n}"
                );
            }
            assert_eq!(ids.find(ids.named(OTHER, &name(n))), None, "names are the session's own");
        }
        assert!(ids.has_room(90) && !ids.has_room(91));
    }

    #[test]
    fn a_bigger_table_knows_what_the_smaller_one_knew() {
        let mut ids = Ids::new(10, 3, 10, 7);
        (0..10).for_each(|n| _ = ids.insert(ids.named(ONE, &name(n)), OrderId(u64::from(n))));
        assert!(!ids.has_room(1));
        ids.resize(1000, 3);
        (10..1000).for_each(|n| _ = ids.insert(ids.named(ONE, &name(n)), OrderId(u64::from(n))));
        assert!(
            (0..1000).all(|n| ids.find(ids.named(ONE, &name(n))).is_some()) && !ids.has_room(1)
        );
    }

    #[test]
    fn the_seed_changes_no_answer_and_no_hash() {
        let run = |seed| {
            let mut ids = Ids::new(100, 3, 5, seed);
            let mut row = FinishedNames::default();
            for n in 0..80 {
                let id = ids.insert(ids.named(ONE, &name(n)), OrderId(u64::from(n)));
                if n % 2 == 0 {
                    ids.finish(id, End::Used { successor: Id::NONE }, &mut row);
                }
            }
            ids.hash(0)
        };
        assert_eq!(run(1), run(2));
    }
}
