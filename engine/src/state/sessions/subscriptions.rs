//! Who is notified when a position or a balance changes (docs/rulebook.md §9).
//!
//! Subscriptions end with the connection. `rules/account_queries.rs` sends the reports.

use crate::collections::hash::{mix, mix_bytes};
use crate::collections::ordered_map::OrderedMap;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::ClOrdId;

/// Subscriptions of a partition.
pub(crate) const ALL_MAX: usize = 4096;

/// Subscriptions to the positions, and to the balances, of one account: all are served in one step.
const OF_ACCOUNT_MAX: usize = 32;

/// What is requested about an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Part {
    Positions,
    Balances,
    Trades,
}

/// One session that wants to know of one part of an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Subscription {
    pub(crate) session: SessionIndex,
    pub(crate) account: u32,
    pub(crate) part: Part,
    /// Name of the request, which every report repeats.
    pub(crate) request: ClOrdId,
    /// The route of the request, since rules 18.
    pub(crate) third_party: u32,
}

impl Subscription {
    fn subject(&self) -> (SessionIndex, u32, Part) {
        (self.session, self.account, self.part)
    }
}

/// All subscriptions. A serial number orders them by age.
#[derive(Default)]
pub(crate) struct Subscriptions {
    serials: OrderedMap<(SessionIndex, u32, Part), u64>,
    by_account: OrderedMap<(u32, Part, u64), Subscription>,
    last_serial: u64,
    count: usize,
}

impl Subscriptions {
    /// Allocates room for all.
    pub(crate) fn new() -> Self {
        let mut all = Self::default();
        all.serials.reserve(ALL_MAX);
        all.by_account.reserve(ALL_MAX);
        all
    }

    /// Adds a subscription, or changes the name of a known one. `false`: there are too many.
    pub(crate) fn add(&mut self, new: Subscription) -> bool {
        let known = self.serials.get(new.subject());
        if known.is_none() {
            let next = |serial| self.after(new.account, new.part, serial).map(|(serial, _)| serial);
            let of_account = std::iter::successors(next(0), |serial| next(*serial)).count();
            if self.count >= ALL_MAX || of_account >= OF_ACCOUNT_MAX {
                return false;
            }
            self.count += 1;
            self.last_serial += 1;
            self.serials.insert(new.subject(), self.last_serial);
        }
        self.by_account.insert((new.account, new.part, known.unwrap_or(self.last_serial)), new);
        true
    }

    pub(crate) fn count(&self) -> usize {
        self.count
    }

    pub(crate) fn find(
        &self,
        session: SessionIndex,
        account: u32,
        part: Part,
    ) -> Option<Subscription> {
        self.by_account.get((account, part, self.serials.get((session, account, part))?))
    }

    /// Ends one subscription.
    pub(crate) fn remove(&mut self, session: SessionIndex, account: u32, part: Part) {
        if let Some(serial) = self.serials.get((session, account, part)) {
            self.serials.remove((session, account, part));
            self.by_account.remove((account, part, serial));
            self.count -= 1;
        }
    }

    /// Account and part of any subscription of a session.
    pub(crate) fn any_of(&self, session: SessionIndex) -> Option<(u32, Part)> {
        let ((found, account, part), _) = self.serials.first_from((session, 0, Part::Positions))?;
        (found == session).then_some((account, part))
    }

    /// The next younger subscription to a part of an account, with its serial number.
    pub(crate) fn after(
        &self,
        account: u32,
        part: Part,
        serial: u64,
    ) -> Option<(u64, Subscription)> {
        let ((.., serial), found) = self.by_account.first_from((account, part, serial + 1))?;
        ((found.account, found.part) == (account, part)).then_some((serial, found))
    }

    pub(crate) fn watches(&self, account: u32) -> bool {
        [Part::Positions, Part::Balances].iter().any(|part| self.after(account, *part, 0).is_some())
    }

    /// All of them, oldest first.
    pub(crate) fn all(&self) -> Vec<Subscription> {
        let first = self.by_account.first_from((0, Part::Positions, 0));
        let entries = std::iter::successors(first, |&((account, part, serial), _)| {
            self.by_account.first_from((account, part, serial + 1))
        });
        let mut all: Vec<_> = entries.collect();
        all.sort_unstable_by_key(|((.., serial), _)| *serial);
        all.into_iter().map(|(_, subscription)| subscription).collect()
    }

    pub(crate) fn hash(&self, hash: u64) -> u64 {
        self.all().iter().fold(hash, |hash, s| {
            let who = u64::from(s.session.0) << 32 | u64::from(s.account);
            mix_bytes(mix(mix(hash, who), s.part as u64), &s.request)
        })
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        w.count(self.count);
        for Subscription { session, account, part, request, third_party: _ } in &self.all() {
            w.u32(session.0);
            w.u32(*account);
            w.flag(*part == Part::Balances);
            w.bytes(request);
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, counts: &Counts) -> Result<Self, SnapshotError> {
        let mut all = Self::new();
        for _ in 0..r.u32()? {
            let session = r.u32()?;
            let account = r.u32()?;
            let session = SessionIndex(r.index(session, counts.sessions.get() as usize)?);
            let account = r.index(account, counts.accounts.get() as usize)?;
            let part = if r.flag()? { Part::Balances } else { Part::Positions };
            let fits = all.add(Subscription {
                session,
                account,
                part,
                request: r.text()?,
                third_party: 0,
            });
            r.check(fits, "too many subscriptions")?;
        }
        Ok(all)
    }
}
