//! Who is told when a position or a balance changes (docs/rulebook.md §9).
//!
//! Subscriptions end with the connection. `rules/account_queries.rs` sends the reports.

use crate::collections::hash::{mix, mix_bytes};
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::ClOrdId;

/// Subscriptions of a partition.
const ALL_MAX: usize = 4096;

/// Subscriptions to the positions, and to the balances, of one account: all are served in one step.
const OF_ACCOUNT_MAX: usize = 32;

/// What is asked about an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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
}

impl Subscription {
    fn subject(&self) -> (SessionIndex, u32, Part) {
        (self.session, self.account, self.part)
    }
}

/// All subscriptions, oldest first.
pub(crate) struct Subscriptions(Vec<Subscription>);

impl Subscriptions {
    /// Allocates room for all.
    pub(crate) fn new() -> Self {
        Self(Vec::with_capacity(ALL_MAX))
    }

    /// Adds a subscription, or changes the name of a known one. `false`: there are too many.
    pub(crate) fn add(&mut self, new: Subscription) -> bool {
        if let Some(known) = self.0.iter_mut().find(|known| known.subject() == new.subject()) {
            known.request = new.request;
            return true;
        }
        let has_room =
            self.0.len() < ALL_MAX && self.of(new.account, new.part).count() < OF_ACCOUNT_MAX;
        if has_room {
            self.0.push(new);
        }
        has_room
    }

    /// Ends one subscription.
    pub(crate) fn remove(&mut self, session: SessionIndex, account: u32, part: Part) {
        self.0.retain(|known| known.subject() != (session, account, part));
    }

    /// Ends all subscriptions of a session. `false`: it has none.
    pub(crate) fn remove_all(&mut self, session: SessionIndex) -> bool {
        let before = self.0.len();
        self.0.retain(|known| known.session != session);
        self.0.len() < before
    }

    /// Those to one part of an account.
    pub(crate) fn of(&self, account: u32, part: Part) -> impl Iterator<Item = &Subscription> {
        self.0.iter().filter(move |known| (known.account, known.part) == (account, part))
    }

    /// The accounts that somebody watches; some more than once.
    pub(crate) fn accounts(&self) -> impl Iterator<Item = u32> {
        self.0.iter().map(|known| known.account)
    }

    pub(crate) fn hash(&self, hash: u64) -> u64 {
        self.0.iter().fold(hash, |hash, s| {
            let who = u64::from(s.session.0) << 32 | u64::from(s.account);
            mix_bytes(mix(mix(hash, who), s.part as u64), &s.request)
        })
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        w.count(self.0.len());
        for Subscription { session, account, part, request } in &self.0 {
            w.u32(session.0);
            w.u32(*account);
            w.flag(*part == Part::Balances);
            w.bytes(request);
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, counts: &Counts) -> Result<Self, SnapshotError> {
        let mut all = Self::new();
        for _ in 0..r.u32()? {
            let (session, account) = (r.u32()?, r.u32()?);
            let session = SessionIndex(r.index(session, counts.sessions.get() as usize)?);
            let account = r.index(account, counts.accounts.get() as usize)?;
            let part = if r.flag()? { Part::Balances } else { Part::Positions };
            let fits = all.add(Subscription { session, account, part, request: r.text()? });
            r.check(fits, "too many subscriptions")?;
        }
        Ok(all)
    }
}
