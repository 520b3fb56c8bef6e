//! Third parties for whom a session sends orders: FIX 4.4 vol. 1, "Third party routing". Their
//! route comes with a request in tags 115, 116 and 144, and goes back with every report of the
//! order in 128, 129 and 145. A venue whose clients send no 115 pays one comparison for each
//! report.

use crate::collections::hash::{mix, mix_bytes};
use crate::collections::ordered_map::OrderedMap;
use crate::log::Rules;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::book::slot::Slot;
use crate::state::indices::SessionIndex;
use std::cmp::Reverse;
use std::collections::BinaryHeap;

/// Third parties of one session. Stored reports refer to them by number, so only a reset of the
/// session's sequence numbers can release any.
const SESSION_MAX: u32 = 100_000;
/// The same before rules 16. From this many on, a reset looks for unused ones.
pub(crate) const SESSION_USUAL: u32 = 1000;

/// CompID, SubID and LocationID, NUL padded.
pub(crate) type Route = [[u8; 24]; 3];

/// In the place of a released third party.
const RELEASED: Route = [[0; 24]; 3];

/// The route that has only the CompID of this one; `None`: it has none.
pub(crate) fn route_of_firm([comp_id, ..]: Route) -> Option<Route> {
    (comp_id[0] != 0).then_some([comp_id, [0; 24], [0; 24]])
}

/// All third parties, numbered from 1.
#[derive(Default)]
pub(crate) struct ThirdParties {
    names: Vec<(SessionIndex, Route)>,
    numbers: OrderedMap<(SessionIndex, Route), u32>,
    counts: OrderedMap<SessionIndex, u32>,
    released: BinaryHeap<Reverse<u32>>,
    /// By order slot: the third party of the order; 0: none.
    of_order: Vec<u32>,
}

impl ThirdParties {
    /// Number of a third party, and whether it is new. `None`: the session has too many.
    pub(crate) fn number(
        &mut self,
        rules: Rules,
        session: SessionIndex,
        route: Route,
    ) -> Option<(u32, bool)> {
        if let Some(number) = self.numbers.get((session, route)) {
            return Some((number, false));
        }
        let max = if rules.routes_third_parties() { SESSION_MAX } else { SESSION_USUAL };
        if self.counts.get(session).unwrap_or(0) >= max {
            return None;
        }
        let number =
            self.released.pop().map_or(self.names.len() as u32 + 1, |Reverse(lowest)| lowest);
        self.define(number, session, route);
        Some((number, true))
    }

    fn define(&mut self, number: u32, session: SessionIndex, route: Route) {
        match self.names.get_mut(number as usize - 1) {
            Some(released) => *released = (session, route),
            None => self.names.push((session, route)),
        }
        self.numbers.insert((session, route), number);
        self.counts.insert(session, self.counts.get(session).unwrap_or(0) + 1);
    }

    /// The session's reports can no longer be resent: releases its third parties, except those with
    /// an open order and those of `waiting` requests.
    pub(crate) fn release_unused(
        &mut self,
        session: SessionIndex,
        is_open: impl Fn(Slot) -> bool,
        waiting: impl Iterator<Item = u32>,
    ) {
        let Some(mut count) = self.counts.get(session).filter(|count| *count >= SESSION_USUAL)
        else {
            return;
        };
        let mut is_used = vec![false; self.names.len() + 1];
        let of_orders =
            self.orders().filter(|(slot, _)| is_open(Slot(*slot))).map(|(_, party)| party);
        of_orders.chain(waiting).for_each(|number| is_used[number as usize] = true);
        for (number, name) in (1..).zip(&mut self.names) {
            if name.0 == session && name.1 != RELEASED && !is_used[number as usize] {
                self.numbers.remove(*name);
                self.released.push(Reverse(number));
                name.1 = RELEASED;
                count -= 1;
            }
        }
        self.counts.insert(session, count);
    }

    pub(crate) fn count_of(&self, session: SessionIndex) -> u32 {
        self.counts.get(session).unwrap_or(0)
    }

    /// The number of the first route of each of a session's CompIDs. That is its firm's.
    pub(crate) fn numbers_of(&self, session: SessionIndex) -> impl Iterator<Item = u32> {
        let first_from = move |route| {
            self.numbers.first_from((session, route)).filter(|((owner, _), _)| *owner == session)
        };
        let routes = std::iter::successors(first_from(RELEASED), move |((_, [comp_id, ..]), _)| {
            first_from([*comp_id, [u8::MAX; 24], [u8::MAX; 24]])
        });
        routes.map(|(_, number)| number)
    }

    /// The number of [`route_of_firm`] for a third party of this session.
    pub(crate) fn firm_of(&self, session: SessionIndex, number: u32) -> Option<u32> {
        let (owner, route) = *self.names.get(number.checked_sub(1)? as usize)?;
        let firm = route_of_firm(route)?;
        if owner != session {
            None
        } else if firm == route {
            Some(number)
        } else {
            self.numbers.get((session, firm))
        }
    }

    /// The route of a third party; `None` for number 0.
    pub(crate) fn route(&self, number: u32) -> Option<Route> {
        number.checked_sub(1).map(|index| self.names[index as usize].1)
    }

    /// OnBehalfOfCompID (115) of a third party, if it has one.
    pub(crate) fn comp_id(&self, number: u32) -> Option<[u8; 24]> {
        self.route(number).map(|[comp_id, ..]| comp_id).filter(|comp_id| comp_id[0] != 0)
    }

    /// All of them, in the order of their numbers (from 1).
    pub(crate) fn names(&self) -> &[(SessionIndex, Route)] {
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
        let hash = self.names.iter().fold(hash, |hash, (session, route)| {
            let parts = if route[1..] == RELEASED[1..] { &route[..1] } else { route };
            mix_bytes(mix(hash, u64::from(session.0)), parts.as_flattened())
        });
        self.orders()
            .fold(hash, |hash, (slot, party)| mix(hash, u64::from(slot) << 32 | u64::from(party)))
    }

    pub(crate) fn save(&self, rules: Rules, w: &mut Writer<'_>) {
        let Self { names, numbers: _, counts: _, released: _, of_order: _ } = self;
        w.count(names.len());
        for (session, route) in names {
            w.u32(session.0);
            w.bytes(route[..saved_parts(rules)].as_flattened());
        }
        w.count(self.orders().count());
        for (slot, party) in self.orders() {
            w.u32(slot);
            w.u32(party);
        }
    }

    pub(crate) fn load(
        rules: Rules,
        r: &mut Reader<'_>,
        counts: &Counts,
    ) -> Result<Self, SnapshotError> {
        let mut all = Self::default();
        for number in 1..=r.u32()? {
            let session = r.u32()?;
            let session = SessionIndex(r.index(session, counts.sessions.get() as usize)?);
            let mut route = RELEASED;
            for part in &mut route[..saved_parts(rules)] {
                *part = r.text()?;
            }
            r.check(all.numbers.get((session, route)).is_none(), "a third party twice")?;
            if route == RELEASED && rules.routes_third_parties() {
                all.names.push((session, route));
                all.released.push(Reverse(number));
            } else {
                all.define(number, session, route);
            }
        }
        for _ in 0..r.u32()? {
            let slot = r.u32()?;
            let party = r.u32()?;
            let slot = r.index(slot, counts.slots.get() as usize)?;
            r.check((1..=all.names.len() as u32).contains(&party), "an unknown third party")?;
            all.set(Slot(slot), party);
        }
        Ok(all)
    }
}

fn saved_parts(rules: Rules) -> usize {
    if rules.routes_third_parties() { 3 } else { 1 }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn route(n: u32) -> Route {
        let mut route = RELEASED;
        route[0][..8].copy_from_slice(format!("F{n:07}").as_bytes());
        route
    }

    #[test]
    fn a_reset_releases_the_numbers_that_nothing_refers_to() {
        let mut all = ThirdParties::default();
        let hub = SessionIndex(0);
        let other = SessionIndex(1);
        let number =
            |all: &mut ThirdParties, session, n| all.number(Rules::NEWEST, session, route(n));
        assert_eq!(number(&mut all, other, 0), Some((1, true)));
        for n in 0..SESSION_MAX {
            assert_eq!(number(&mut all, hub, n), Some((n + 2, true)));
        }
        assert_eq!(number(&mut all, hub, SESSION_MAX), None);
        all.set(Slot(0), 2);
        all.set(Slot(1), 3);
        all.release_unused(hub, |slot| slot == Slot(0), [4].into_iter());

        assert_eq!(number(&mut all, other, 0), Some((1, false)));
        assert_eq!(number(&mut all, hub, 0), Some((2, false)), "it has an open order");
        assert_eq!(number(&mut all, hub, 2), Some((4, false)), "its request waits");
        assert_eq!(number(&mut all, hub, SESSION_MAX), Some((3, true)));
        assert_eq!(number(&mut all, hub, 1), Some((5, true)));
    }
}
