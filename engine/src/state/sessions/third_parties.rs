//! Third parties for whom a session sends orders: FIX 4.4 vol. 1, "Third party routing". Their
//! CompID comes with a request in OnBehalfOfCompID (115) and goes back with every report of the
//! order in DeliverToCompID (128). A venue whose clients send no 115 pays one comparison for each
//! report.

use crate::collections::hash::{mix, mix_bytes};
use crate::collections::ordered_map::OrderedMap;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::book::slot::Slot;
use crate::state::indices::SessionIndex;

/// Third parties of one session.
const SESSION_MAX: u32 = 1000;

/// CompID, NUL padded.
pub(crate) type CompId = [u8; 24];

/// All third parties, numbered from 1 in the order of their first message.
#[derive(Default)]
pub(crate) struct ThirdParties {
    names: Vec<(SessionIndex, CompId)>,
    numbers: OrderedMap<(SessionIndex, CompId), u32>,
    counts: OrderedMap<SessionIndex, u32>,
    /// By order slot: the third party of the order; 0: none.
    of_order: Vec<u32>,
}

impl ThirdParties {
    /// Number of a third party, and whether it is new. `None`: the session has too many.
    pub(crate) fn number(&mut self, session: SessionIndex, comp_id: CompId) -> Option<(u32, bool)> {
        if let Some(number) = self.numbers.get((session, comp_id)) {
            return Some((number, false));
        }
        let count = self.counts.get(session).unwrap_or(0);
        if count >= SESSION_MAX {
            return None;
        }
        self.names.push((session, comp_id));
        let number = self.names.len() as u32;
        self.numbers.insert((session, comp_id), number);
        self.counts.insert(session, count + 1);
        Some((number, true))
    }

    /// All of them, in the order of their numbers (from 1).
    pub(crate) fn names(&self) -> &[(SessionIndex, CompId)] {
        &self.names
    }

    /// Records for whom the new order in a slot is.
    #[inline(always)]
    pub(crate) fn set(&mut self, slot: Slot, party: u32) {
        if !self.names.is_empty() {
            self.store(slot.0 as usize, party);
        }
    }

    #[cold]
    fn store(&mut self, at: usize, party: u32) {
        if self.of_order.len() <= at {
            self.of_order.resize(at + 1, 0);
        }
        self.of_order[at] = party;
    }

    /// For whom the order in a slot is; 0: for the session itself.
    #[inline]
    pub(crate) fn of(&self, slot: Slot) -> u32 {
        if self.names.is_empty() {
            return 0;
        }
        self.of_order.get(slot.0 as usize).copied().unwrap_or(0)
    }

    fn orders(&self) -> impl Iterator<Item = (u32, u32)> {
        (0..).zip(self.of_order.iter().copied()).filter(|(_, party)| *party != 0)
    }

    pub(crate) fn hash(&self, hash: u64) -> u64 {
        let hash = self.names.iter().fold(hash, |hash, (session, comp_id)| {
            mix_bytes(mix(hash, u64::from(session.0)), comp_id)
        });
        self.orders()
            .fold(hash, |hash, (slot, party)| mix(hash, u64::from(slot) << 32 | u64::from(party)))
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { names, numbers: _, counts: _, of_order: _ } = self;
        w.count(names.len());
        for (session, comp_id) in names {
            w.u32(session.0);
            w.bytes(comp_id);
        }
        w.count(self.orders().count());
        for (slot, party) in self.orders() {
            w.u32(slot);
            w.u32(party);
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, counts: &Counts) -> Result<Self, SnapshotError> {
        let mut all = Self::default();
        for _ in 0..r.u32()? {
            let session = r.u32()?;
            let session = SessionIndex(r.index(session, counts.sessions.get() as usize)?);
            let is_new = all.number(session, r.text()?).is_some_and(|(_, is_new)| is_new);
            r.check(is_new, "a third party twice, or too many")?;
        }
        for _ in 0..r.u32()? {
            let (slot, party) = (r.u32()?, r.u32()?);
            let slot = r.index(slot, counts.slots.get() as usize)?;
            r.check((1..=all.names.len() as u32).contains(&party), "an unknown third party")?;
            all.set(Slot(slot), party);
        }
        Ok(all)
    }
}
