//! The names in a snapshot. The hash table is filled again, because its places depend on the seed.

use super::{
    ClOrdId, Entry, FinishedNames, Gone, Id, Ids, Outcome, PLACES_AHEAD, RELEASED, State,
    fingerprint,
};
use crate::snapshot::wire::*;
use crate::snapshot::{Counts, Marks, Reader, SnapshotError, Writer, narrow_ticks};
use crate::state::book::slot::OrderId;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use sbe_schemas::types::{OrdStatusCode, OrdTypeCode, SideCode, TimeInForceCode};

/// Kind of an entry in a snapshot.
const FREE: u8 = 0;

const OPEN: u8 = 1;

const FINISHED: u8 = 2;

const USED: u8 = 3;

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

impl Ids {
    /// Saves all entries, the free ones in their order of use; names; final states; and the
    /// finished names of each session, oldest first, with their days if rules 2 hold.
    pub(crate) fn save<'a>(
        &self,
        rows: impl Iterator<Item = &'a FinishedNames>,
        w: &mut Writer<'_>,
    ) {
        let Self {
            places: _,
            released: _,
            entries,
            outcomes,
            finished,
            entries_max: _,
            free,
            live,
            finished_kept: _,
            day,
            seed: _,
            customers: _,
            selected: _,
        } = self;
        w.count(entries.len());
        for entry in entries {
            w.u8(match entry.state {
                State::Free(_) => FREE,
                State::Open(_) => OPEN,
                State::Finished => FINISHED,
                State::Used(_) => USED,
            });
        }
        w.count(entries.len() - live);
        let mut next = *free;
        while let Some(Entry { state: State::Free(after), .. }) = entries.get(next.0 as usize) {
            w.u32(next.0);
            next = *after;
        }
        for Entry { name, session, hash: _, day: _, state } in entries {
            let means = match *state {
                State::Free(_) => continue,
                State::Open(order) => order.0,
                State::Finished => 0,
                State::Used(successor) => u64::from(successor.0),
            };
            w.record(&NameRecord { name: *name, session: (*session).into(), means: means.into() });
        }
        let is_finished = |(entry, _): &(&Entry, &Outcome)| entry.state == State::Finished;
        let ended = entries.iter().zip(outcomes).filter(is_finished).map(|(_, outcome)| outcome);
        ended.clone().for_each(|outcome| w.record(&OutcomeRecord::of(outcome)));
        ended.for_each(|outcome| w.rest_of_ticks(outcome.ticks));
        for (session, FinishedNames { oldest, count }) in (0..).zip(rows) {
            let id = |nth| finished[self.ring_slot(session, self.ring_after(*oldest, nth))].id;
            w.u32(*count);
            (0..*count).for_each(|nth| w.u32(id(nth).0));
            if *day != 0 {
                (0..*count).for_each(|nth| w.u32(entries[id(nth).0 as usize].day));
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
        let count = r.u32()? as usize;
        let kinds = r.bytes(count)?;
        let free = r.list()?;
        self.live = kinds.iter().filter(|kind| **kind != FREE).count();
        r.check(self.live == counts.names.get() as usize, "the count differs from the header")?;
        r.check(self.live + free.len() == count, "an entry that is neither free nor used")?;
        self.places.grow(count.saturating_mul(2).min(self.entries_max).max(count), true);
        crate::collections::tables::grow_zeroed(&mut self.customers, count);
        let mut names = r.records::<NameRecord>(self.live)?.iter();
        let finished = kinds.iter().filter(|kind| **kind == FINISHED).count();
        let mut outcomes = r.records::<OutcomeRecord>(finished)?.iter();
        for kind in kinds {
            let name = if *kind == FREE { None } else { names.next() };
            let outcome = if *kind == FINISHED { outcomes.next() } else { None };
            self.load_entry(r, *kind, name, kinds)?;
            self.outcomes.push(match outcome {
                Some(outcome) => outcome.load(r, counts)?,
                None => Outcome::NONE,
            });
        }
        self.load_free(r, free)?;
        self.load_rows(r, counts, rows)?;
        self.load_table();
        Ok(())
    }

    fn load_entry(
        &mut self,
        r: &Reader<'_>,
        kind: u8,
        name: Option<&NameRecord>,
        kinds: &[u8],
    ) -> Result<(), SnapshotError> {
        let Some(NameRecord { name, session, means }) = name else {
            let (name, state) = ([0; 36], State::Free(Id::NONE));
            self.entries.push(Entry { name, session: 0, hash: 0, day: 0, state });
            return Ok(());
        };
        let (session, means) = (session.get(), means.get());
        let state = match kind {
            OPEN => State::Open(OrderId(means)),
            FINISHED if means == 0 => State::Finished,
            USED => {
                let successor = Id(u32::try_from(means).unwrap_or(u32::MAX));
                let known = kinds.get(successor.0 as usize).is_some_and(|kind| *kind != FREE);
                r.check(known || successor == Id::NONE, "an invalid successor")?;
                State::Used(successor)
            }
            _ => return Err(r.wrong("a name without a meaning")),
        };
        let hash = self.named(SessionIndex(session), name).hash;
        self.entries.push(Entry { name: *name, session, hash, day: 0, state });
        Ok(())
    }

    /// Fills the hash table. Its places are random, so their memory is prefetched a few names
    /// ahead.
    fn load_table(&mut self) {
        self.released = 0;
        for (at, entry) in (0..).zip(&self.entries) {
            if let Some(ahead) = self.entries.get(at as usize + PLACES_AHEAD) {
                self.places.prefetch(ahead.hash);
            }
            match (entry.state, entry.day) {
                (State::Free(_), _) => {}
                (_, RELEASED) => self.released += 1,
                _ => self.places.insert(entry.hash, at),
            }
        }
    }

    /// The names of the sessions for which `is_meant` holds.
    pub(crate) fn names_in(
        &self,
        is_meant: impl Fn(SessionIndex) -> bool,
    ) -> impl Iterator<Item = Id> {
        let used = (0..).zip(&self.entries).filter(|(_, e)| !matches!(e.state, State::Free(_)));
        used.filter(move |(_, entry)| is_meant(SessionIndex(entry.session))).map(|(at, _)| Id(at))
    }

    /// The account of a name in a customer session.
    pub(crate) fn customer_of(&self, id: Id) -> u32 {
        self.customers[id.0 as usize] - 1
    }

    /// Gives a name that was loaded to its customer.
    pub(crate) fn assign_customer(&mut self, id: Id, account: u32) {
        let Entry { name, session, hash: old, day, .. } = self.entries[id.0 as usize];
        self.select_customer(SessionIndex(session), account);
        let new = self.named(SessionIndex(session), &name).hash;
        (self.entries[id.0 as usize].hash, self.customers[id.0 as usize]) = (new, account + 1);
        if day != RELEASED {
            self.places.remove(old, id.0);
            self.places.insert(new, id.0);
        }
    }

    /// The rings have copies of the hashes that [`Self::assign_customer`] has changed.
    pub(crate) fn rehash_row(&mut self, session: SessionIndex, row: &FinishedNames) {
        for nth in 0..row.count {
            let at = self.ring_slot(session.0, self.ring_after(row.oldest, nth));
            self.finished[at].hash = self.entries[self.finished[at].id.0 as usize].hash;
        }
    }

    fn load_free(&mut self, r: &Reader<'_>, free: &[U32]) -> Result<(), SnapshotError> {
        let mut seen = Marks::new(self.entries.len());
        for at in free.iter().rev().map(|at| at.get()) {
            r.check(seen.first_time(at), "a free entry twice")?;
            let State::Free(next) = &mut self.entries[at as usize].state else {
                return Err(r.wrong("a used entry in the free list"));
            };
            *next = std::mem::replace(&mut self.free, Id(at));
        }
        Ok(())
    }

    /// Loads the rings. Every name without an open order must be in the ring of its session, once.
    fn load_rows<'a>(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
        rows: impl Iterator<Item = &'a mut FinishedNames>,
    ) -> Result<(), SnapshotError> {
        let mut seen = Marks::new(self.entries.len());
        let mut in_rows = 0;
        for (session, row) in (0..).zip(rows) {
            let list = r.list()?;
            r.check(list.len() <= self.finished_kept as usize, "more names than are kept")?;
            let days = if self.day == 0 { &[] } else { r.records::<U32>(list.len())? };
            for (nth, at) in (0..).zip(list) {
                let at = at.get();
                r.check(seen.first_time(at), "a finished name twice")?;
                let entry = &mut self.entries[at as usize];
                entry.day = days.get(nth as usize).map_or(0, |day| day.get());
                let ended = matches!(entry.state, State::Finished | State::Used(_));
                r.check(
                    ended && entry.session == session,
                    "an open name in a list of finished ones",
                )?;
                let end = self.ring_slot(session, nth);
                self.finished[end] = Gone {
                    id: Id(at),
                    hash: self.entries[at as usize].hash,
                    order: fingerprint(self.outcomes[at as usize].order_id),
                };
            }
            *row = FinishedNames { oldest: 0, count: list.len() as u32 };
            in_rows += list.len();
        }
        r.check(self.live == self.open() + in_rows, "a finished name in no list")?;
        let sessions = counts.sessions.get();
        let known = |e: &Entry| e.session < sessions || matches!(e.state, State::Free(_));
        r.check(self.entries.iter().all(known), "an index out of range")
    }

    /// Whether an entry is the current name of this order.
    pub(crate) fn is_open(&self, id: Id, order: OrderId) -> bool {
        self.entries.get(id.0 as usize).is_some_and(|entry| entry.state == State::Open(order))
    }

    /// Number of names of open orders.
    pub(crate) fn open(&self) -> usize {
        self.entries.iter().filter(|entry| matches!(entry.state, State::Open(_))).count()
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
