//! The names in a snapshot and in the state hash. Both list them by [`Id`]. Index and filters are
//! filled again, because they depend on the seed.

use super::history::Mark;
use super::{ClOrdId, ClOrdIdKey, ClOrdIds, Entry, FinishedNames, Id, Numbers, Outcome};
use crate::collections::hash::{mix, mix_bytes};
use crate::snapshot::wire::*;
use crate::snapshot::{Counts, Marks, Reader, SnapshotError, Writer, narrow_ticks};
use crate::state::book::slot::{OrderId, Slot};
use crate::state::indices::{InstrumentIndex, SessionIndex};
use sbe_schemas::types::{OrdStatusCode, OrdTypeCode, SideCode, TimeInForceCode};

/// Kind of an entry in a snapshot.
const FREE: u8 = 0;

const OPEN: u8 = 1;

const FINISHED: u8 = 2;

const USED: u8 = 3;

/// Numbers by which a pass over all names prefetches.
const NUMBERS_AHEAD: usize = 16;

/// Saved for every entry that is not free.
#[derive(FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct NameRecord {
    name: ClOrdId,
    session: U32,
    /// OrderID of an open name, successor of a replaced one, otherwise 0.
    means: U64,
}

/// Saved for every finished order whose name is known.
#[derive(FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
struct OutcomeRecord {
    order_id: U64,
    instrument: U32,
    owner: U32,
    side: SideCode,
    ord_type: OrdTypeCode,
    time_in_force: TimeInForceCode,
    status: OrdStatusCode,
    ticks: U32,
    lots: I64,
    filled_lots: I64,
    average: I64,
}

/// The use of a number.
#[derive(Clone, Copy)]
enum Number {
    Free { next: Id },
    Used(Entry),
}

/// The records of a snapshot, and where those of each number are.
struct Saved<'a> {
    kinds: &'a [u8],
    names: &'a [NameRecord],
    outcomes: Vec<Outcome>,
    /// By number: the index in `names`, and that in `outcomes`.
    indices: Vec<(u32, u32)>,
}

impl<'a> Saved<'a> {
    fn read(r: &mut Reader<'a>, counts: &Counts, kinds: &'a [u8]) -> Result<Self, SnapshotError> {
        let mut indices = Vec::with_capacity(kinds.len());
        let mut names = 0;
        let mut outcomes = 0;
        for kind in kinds {
            indices.push((names, outcomes));
            names += u32::from(*kind != FREE);
            outcomes += u32::from(*kind == FINISHED);
        }
        let names = r.records(names as usize)?;
        let outcomes = r.records::<OutcomeRecord>(outcomes as usize)?;
        let outcomes = outcomes.iter().map(|o| o.load(r, counts)).collect::<Result<_, _>>()?;
        Ok(Self { kinds, names, outcomes, indices })
    }

    /// The kind and name of a number that is not free.
    fn get(&self, id: Id) -> Option<(u8, &'a NameRecord)> {
        let kind = *self.kinds.get(id.0 as usize).filter(|kind| **kind != FREE)?;
        Some((kind, &self.names[self.indices[id.0 as usize].0 as usize]))
    }

    /// The number of a successor, and its slot if it is open.
    fn successor(&self, means: u64) -> Option<(Id, Slot)> {
        let id = Id(u32::try_from(means).unwrap_or(u32::MAX));
        match self.get(id) {
            Some((OPEN, open)) => Some((id, OrderId(open.means.get()).slot())),
            found => (found.is_some() || id == Id::NONE).then_some((id, Slot::NONE)),
        }
    }
}

impl ClOrdIds {
    /// The use of every number. Only snapshots and hashes need this, so it is not stored.
    fn by_number(&self) -> Vec<Number> {
        let Numbers { assigned, free } = &self.numbers;
        let mut numbers = vec![Number::Free { next: Id::NONE }; *assigned as usize];
        for pair in free.windows(2) {
            numbers[pair[1].0 as usize] = Number::Free { next: pair[0] };
        }
        for (id, entry) in self.entries() {
            numbers[id.0 as usize] = Number::Used(entry);
        }
        numbers
    }

    /// Consecutive numbers are far apart in memory, so each would be a cache miss.
    fn prefetching(&self, numbers: &[Number]) -> impl Iterator<Item = Number> {
        numbers.iter().enumerate().map(|(at, number)| {
            match numbers.get(at + NUMBERS_AHEAD) {
                Some(Number::Used(Entry::Open(slot))) => self.open.prefetch(*slot),
                Some(Number::Used(Entry::Finished(place))) => self.history.prefetch_record(*place),
                Some(Number::Free { .. }) | None => {}
            }
            *number
        })
    }

    fn entries(&self) -> impl Iterator<Item = (Id, Entry)> {
        let open = self.open.all().map(|(slot, open)| (open.id, Entry::Open(slot)));
        open.chain(self.history.all().map(|(id, place)| (id, Entry::Finished(place))))
    }

    fn session_of(&self, entry: Entry) -> SessionIndex {
        match entry {
            Entry::Open(slot) => self.open.get(slot).session,
            Entry::Finished(place) => self.history.session(place),
        }
    }

    /// The kind of an entry, and [`NameRecord::means`].
    fn kind_of(&self, entry: Entry) -> (u8, u64) {
        match entry {
            Entry::Open(slot) => (OPEN, self.open.get(slot).order.0),
            Entry::Finished(place) if self.ends_order(place) => (FINISHED, 0),
            Entry::Finished(place) => (USED, self.history.get(place).successor.0.into()),
        }
    }

    /// Mixes all names and their numbers into a state hash.
    pub(crate) fn hash(&self, hash: u64) -> u64 {
        self.prefetching(&self.by_number()).fold(hash, |hash, number| {
            let entry = match number {
                Number::Free { next } => return mix(hash, u64::from(next.0) | 1 << 63),
                Number::Used(entry) => entry,
            };
            let word = match entry {
                Entry::Open(slot) => self.open.get(slot).order.0,
                Entry::Finished(place) if self.ends_order(place) => {
                    let o = self.outcome(place);
                    mix(o.order_id.0, o.filled_lots as u64 ^ (o.status as u64) << 56)
                }
                Entry::Finished(place) => u64::from(self.history.get(place).successor.0) << 32,
            };
            let hash = mix(mix(hash, word), self.session_of(entry).0.into());
            let hash = mix_bytes(hash, self.cl_ord_id(entry));
            self.day_of(entry).filter(|day| *day != 0).map_or(hash, |day| mix(hash, day.into()))
        })
    }

    /// Mixes the finished names of a session into a state hash, oldest first.
    pub(crate) fn hash_row(&self, session: SessionIndex, row: &FinishedNames, hash: u64) -> u64 {
        let places = self.history.places(session, row);
        places.fold(hash, |hash, place| mix(hash, self.history.id(place).0.into()))
    }

    /// Saves the kind of every number; the free ones in their order of use; names; final states;
    /// and the finished names of each session, oldest first, with their days if rules 2 hold.
    pub(crate) fn save<'a>(
        &self,
        rows: impl Iterator<Item = &'a FinishedNames>,
        w: &mut Writer<'_>,
    ) {
        let Self { open: _, history, numbers, names_max: _, day, seed: _ } = self;
        let mut uses = self.by_number();
        let entry_of = |number: Number| match number {
            Number::Free { .. } => None,
            Number::Used(entry) => Some(entry),
        };
        w.count(uses.len());
        let mut kinds = vec![FREE; uses.len()];
        for (id, entry) in self.entries() {
            kinds[id.0 as usize] = self.kind_of(entry).0;
        }
        kinds.iter().for_each(|kind| w.u8(*kind));
        w.count(numbers.free.len());
        numbers.free.iter().rev().for_each(|id| w.u32(id.0));
        for entry in self.prefetching(&uses).filter_map(entry_of) {
            let session = self.session_of(entry).0.into();
            let means = self.kind_of(entry).1.into();
            w.record(&NameRecord { name: *self.cl_ord_id(entry), session, means });
        }
        let mut kinds = kinds.into_iter();
        uses.retain(|_| kinds.next() == Some(FINISHED));
        let mut prices = Vec::with_capacity(uses.len());
        for number in self.prefetching(&uses) {
            let Number::Used(Entry::Finished(place)) = number else { continue };
            let outcome = self.outcome(place);
            w.record(&OutcomeRecord::of(outcome));
            prices.push(outcome.ticks);
        }
        prices.into_iter().for_each(|ticks| w.rest_of_ticks(ticks));
        for (session, row) in (0..).map(SessionIndex).zip(rows) {
            let places = history.places(session, row);
            w.u32(history.len(row));
            places.clone().for_each(|place| w.u32(history.id(place).0));
            if *day != 0 {
                places.for_each(|place| w.u32(history.get(place).day));
            }
        }
    }

    /// Loads into an empty table.
    pub(crate) fn load<'a>(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
        rows: impl Iterator<Item = &'a mut FinishedNames>,
    ) -> Result<(), SnapshotError> {
        let count = r.u32()?;
        let kinds = r.bytes(count as usize)?;
        let free = r.list()?;
        let live = kinds.iter().filter(|kind| **kind != FREE).count();
        r.check(live == counts.names.get() as usize, "the count differs from the header")?;
        r.check(live + free.len() == kinds.len(), "an entry that is neither free nor used")?;
        let mut seen = Marks::new(kinds.len());
        for at in free.iter().rev().map(|at| at.get()) {
            r.check(seen.first_time(at), "a free entry twice")?;
            r.check(kinds[at as usize] == FREE, "a used entry in the free list")?;
            self.numbers.free.push(Id(at));
        }
        self.numbers.assigned = count;
        let saved = Saved::read(r, counts, kinds)?;
        let mut loaded = self.load_open(r, counts, &saved)?;
        for (session, row) in (0..).map(SessionIndex).zip(rows) {
            self.load_row(r, &saved, &mut seen, session, row)?;
            loaded += self.history.len(row) as usize;
        }
        r.check(live == loaded, "a finished name in no list")
    }

    /// Returns the number of open names.
    fn load_open(
        &mut self,
        r: &Reader<'_>,
        counts: &Counts,
        saved: &Saved<'_>,
    ) -> Result<usize, SnapshotError> {
        self.open.extend_to(counts.slots.get() as usize);
        let mut count = 0;
        for id in (0..self.numbers.assigned).map(Id) {
            let Some((OPEN, NameRecord { name, session, means })) = saved.get(id) else { continue };
            let session = SessionIndex(r.index(session.get(), counts.sessions.get() as usize)?);
            let named = self.key(session, name);
            let has_slot = self.open.restore(named, id, OrderId(means.get()));
            r.check(has_slot, "a name without an order")?;
            count += 1;
        }
        self.open.fill_index();
        Ok(count)
    }

    /// Every name without an open order must be in the ring of its session, once.
    fn load_row(
        &mut self,
        r: &mut Reader<'_>,
        saved: &Saved<'_>,
        seen: &mut Marks,
        session: SessionIndex,
        row: &mut FinishedNames,
    ) -> Result<(), SnapshotError> {
        let list = r.list()?;
        r.check(list.len() <= self.history.kept() as usize, "more names than are kept")?;
        let days = if self.day == 0 { &[] } else { r.records::<U32>(list.len())? };
        for (nth, id) in list.iter().map(|at| Id(at.get())).enumerate() {
            r.check(seen.first_time(id.0), "a finished name twice")?;
            let found = saved.get(id).filter(|(_, name)| name.session.get() == session.0);
            let Some((kind @ (FINISHED | USED), NameRecord { name, means, .. })) = found else {
                return Err(r.wrong("an open name in a list of finished ones"));
            };
            let outcome_at = saved.indices[id.0 as usize].1 as usize;
            let outcome = (kind == FINISHED).then(|| saved.outcomes[outcome_at]);
            let mark = Mark::new(id, outcome.map_or(OrderId(0), |outcome| outcome.order_id));
            let named = self.key(session, name);
            let record = self.history.push(named, mark, row, &mut self.numbers.free);
            record.day = days.get(nth).map_or(0, |day| day.get());
            if let Some(outcome) = outcome {
                r.check(means.get() == 0, "a name without a meaning")?;
                record.ends_order = true;
                record.outcome = outcome;
            } else {
                let successor = saved.successor(means.get());
                let (id, slot) = successor.ok_or_else(|| r.wrong("an invalid successor"))?;
                record.succeed(id, slot);
            }
        }
        Ok(())
    }

    /// The names of the sessions for which `is_meant` holds, by number.
    pub(crate) fn names_in(&self, is_meant: impl Fn(SessionIndex) -> bool) -> Vec<Entry> {
        let meant = self.entries().filter(|(_, entry)| is_meant(self.session_of(*entry)));
        let mut names: Vec<_> = meant.collect();
        names.sort_unstable_by_key(|(id, _)| id.0);
        names.into_iter().map(|(_, entry)| entry).collect()
    }

    /// The account of a name in a customer session.
    pub(crate) fn customer_of(&self, entry: Entry) -> u32 {
        match entry {
            Entry::Open(slot) => self.open.get(slot).customer - 1,
            Entry::Finished(place) => self.history.get(place).customer - 1,
        }
    }

    /// Gives a name that was loaded to its customer.
    pub(crate) fn assign_customer(&mut self, entry: Entry, account: u32) {
        self.set_customer(entry, account + 1);
    }

    pub(super) fn set_customer(&mut self, entry: Entry, customer: u32) {
        let session = self.session_of(entry);
        let name = *self.cl_ord_id(entry);

        let hash = self.hash_for(session, customer, &name);
        match entry {
            Entry::Open(slot) => {
                let (id, open) = self.open.remove(slot);
                let order = open.order;
                self.open.insert(
                    slot,
                    ClOrdIdKey { session, name: &name, hash, customer },
                    id,
                    order,
                );
            }
            Entry::Finished(place) => self.history.rehash(place, customer, hash),
        }
    }

    /// Whether a number is that of the current name of this order.
    pub(crate) fn is_open(&self, id: Id, order: OrderId) -> bool {
        let slot = order.slot();
        self.open.has(slot, id) && self.open.get(slot).order == order
    }

    /// Number of names of open orders.
    pub(crate) fn open(&self) -> usize {
        self.open.all().count()
    }
}

impl OutcomeRecord {
    fn of(outcome: &Outcome) -> Self {
        let Outcome {
            order_id,
            instrument,
            owner,
            side,
            ord_type,
            time_in_force,
            status,
            ticks,
            lots,
            filled_lots,
            average,
        } = *outcome;
        Self {
            order_id: order_id.0.into(),
            instrument: instrument.0.into(),
            owner: owner.into(),
            side: side.into(),
            ord_type: ord_type.into(),
            time_in_force: time_in_force.into(),
            status: status.into(),
            ticks: narrow_ticks(ticks).into(),
            lots: lots.into(),
            filled_lots: filled_lots.into(),
            average: average.into(),
        }
    }

    fn load(&self, r: &mut Reader<'_>, counts: &Counts) -> Result<Outcome, SnapshotError> {
        Ok(Outcome {
            order_id: OrderId(self.order_id.get()),
            instrument: InstrumentIndex(
                r.index(self.instrument.get(), counts.instruments.get() as usize)?,
            ),
            owner: r.index(self.owner.get(), counts.owners.get() as usize)?,
            side: r.known(self.side.known())?,
            ord_type: r.known(self.ord_type.known())?,
            time_in_force: r.known(self.time_in_force.known())?,
            status: r.known(self.status.known())?,
            ticks: r.rest_of_ticks(self.ticks.get())?,
            lots: self.lots.get(),
            filled_lots: self.filled_lots.get(),
            average: self.average.get(),
        })
    }
}
