//! Decides whether a request that lacks a resource here waits for it. Since rules 17.
//!
//! It asks for one resource at a time, and then runs again. So only the ordinary checks accept it,
//! and it gets their reject once the venue has no more. Next: `rules/orders/needs.rs`,
//! `rules/slices/waiting.rs`.

use super::routing::Obstacle;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::OrderId;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::asks::Supply;
use crate::state::partitions::debits::{Awaited, Wakening};
use crate::state::partitions::funds::sharing_peers;
use crate::state::partitions::resources::Resource;
use crate::state::partitions::waiting::{Need, Shortage, Waiter};
use crate::state::request_kind::RequestKind;
use crate::state::risk::exposure::Exposure;
use sbe_schemas::types::BusinessRejectReason;

/// A mass quote can need many assets, and other orders can take what has arrived.
const ASKS_MAX: u8 = 128;

pub(super) enum Verdict {
    /// The ordinary checks decide.
    Check,
    Fetch(Resource, i128),
    GiveUp(Obstacle),
}

impl Engine {
    /// Lets a request wait for what it lacks, or rejects it. `false`: the ordinary checks decide.
    #[inline(never)]
    pub(crate) fn wait_if_short(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        if sharing_peers(self).next().is_none() {
            return false;
        }
        let waiter = self.current_waiter(session);
        match self
            .judge(waiter, |engine, needs| engine.add_needs_of_request(needs, session, &command))
        {
            Verdict::Check => return false,
            // Its other sides must still replace the quotes before them.
            Verdict::GiveUp(_) if command.kind == RequestKind::Quote => return false,
            Verdict::GiveUp(obstacle) => self.reject_for_obstacle(session, command, obstacle, sink),
            Verdict::Fetch(..) if self.only_reduces_quotes(session, &command) => return false,
            Verdict::Fetch(resource, amount) => {
                if !self.hold_request(session, command, sink) {
                    return true;
                }
                if self.rules.reduces_on_arrival()
                    && self.withdraw_changed_sides(session, &command, 0)
                {
                    // That changes what it lacks, so it asks in its next turn.
                    self.partitions.waiting.await_resource(waiter, resource);
                    self.wake_waiter(waiter);
                } else {
                    self.fetch_for(waiter, resource, amount);
                }
            }
        }
        true
    }

    /// Whether this partition has all that a request takes beyond what it frees.
    pub(crate) fn has_all_that_it_adds(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) -> bool {
        let mut needs = std::mem::take(&mut self.partitions.waiting.needs);
        needs.clear();
        self.add_needs_of_request(&mut needs, session, command);
        let is_lacking =
            |need: &Need| need.peak.is_some_and(|peak| peak > 0 && self.lacks(need.resource, peak));
        let has_all = !needs.iter().any(is_lacking);
        self.partitions.waiting.needs = needs;
        has_all
    }

    fn lacks(&self, resource: Resource, amount: i128) -> bool {
        amount > self.free_amount(resource) || self.is_frozen(resource)
    }

    /// The same for the exit of a list.
    pub(crate) fn wait_if_exit_is_short(&mut self, exit: OrderId, exposure: &Exposure) -> bool {
        let waiter = Waiter::Exit(exit.0);
        if sharing_peers(self).next().is_some()
            && let Verdict::Fetch(resource, amount) =
                self.judge(waiter, |engine, needs| engine.add_needs_of_new(needs, exposure, None))
        {
            self.fetch_for(waiter, resource, amount);
            return true;
        }
        false
    }

    pub(super) fn judge(
        &mut self,
        waiter: Waiter,
        add_needs: impl FnOnce(&Self, &mut Vec<Need>),
    ) -> Verdict {
        let mut needs = std::mem::take(&mut self.partitions.waiting.needs);
        needs.clear();
        add_needs(self, &mut needs);
        if self.rules.renews_spent_resources() {
            self.forget_covered_shortages(waiter, &needs);
        }
        let mut verdict = Verdict::Check;
        for need in &needs {
            match (self.judge_need(waiter, need), &verdict) {
                (Verdict::Check, _) | (_, Verdict::Fetch(..)) => {}
                (found, _) => verdict = found,
            }
        }
        self.partitions.waiting.needs = needs;
        verdict
    }

    /// An ask can end as spent although this waiter has enough. If the resource goes to another
    /// partition later, the waiter must ask again.
    fn forget_covered_shortages(&mut self, waiter: Waiter, needs: &[Need]) {
        let Some(wait) = self.partitions.waiting.waits.get(&waiter) else { return };
        if wait.attempts.exhausted.is_empty() {
            return;
        }
        for &Need { resource, peak, .. } in needs {
            if peak.is_some_and(|amount| self.lacks(resource, amount)) {
                continue;
            }
            let attempts = &mut self.partitions.waiting.wait_mut(waiter, self.now).attempts;
            if attempts.exhausted.get(&resource) == Some(&Shortage::Spent) {
                attempts.exhausted.remove(&resource);
            }
        }
    }

    fn judge_need(&self, waiter: Waiter, &Need { resource, peak, .. }: &Need) -> Verdict {
        let is_lacking = |amount: &i128| self.lacks(resource, *amount);
        let Some(amount) = peak.filter(is_lacking) else { return Verdict::Check };
        let down = Verdict::GiveUp(Obstacle::Rejected(BusinessRejectReason::PartitionDown));
        if let Some(wait) = self.partitions.waiting.waits.get(&waiter) {
            match wait.attempts.exhausted.get(&resource) {
                Some(Shortage::Spent) => return Verdict::Check,
                Some(Shortage::PartitionDown) => return down,
                None if wait.attempts.due() <= self.now => return down,
                None if wait.attempts.asks >= ASKS_MAX => {
                    return Verdict::GiveUp(Obstacle::Throttled);
                }
                None => {}
            }
        }
        if self.partitions.number == FIRST || self.is_link_up(FIRST) {
            Verdict::Fetch(resource, amount)
        } else {
            down
        }
    }

    /// A waiter that finds an ask on its way awaits that one first.
    pub(super) fn fetch_for(&mut self, waiter: Waiter, resource: Resource, amount: i128) {
        let next_number = self.partitions.asks.last_number + 1;
        let has_own_ask = !self.partitions.asks.open.contains_key(&resource);
        let partitions = &mut *self.partitions;
        let attempts = &mut partitions.waiting.wait_mut(waiter, self.now).attempts;
        if self.rules.bounds_fetches() {
            partitions.fetches.claim(&mut attempts.claims, resource);
        }
        attempts.first_ask = attempts.first_ask.or(Some(next_number));
        attempts.asks += u8::from(has_own_ask);
        self.partitions.waiting.await_resource(waiter, resource);
        self.schedule_partition_timers();
        if has_own_ask {
            self.ask_for(resource, amount, self.spare_max_for(waiter, resource, amount));
        }
    }

    /// Ends the ask for a resource. Its oldest waiter gets the first turn.
    pub(super) fn wake_waiters_of(&mut self, resource: Resource, supply: Supply) {
        let number = self.partitions.asks.open.remove(&resource);
        if let Resource::Funds(key) = resource {
            self.wake_debits(
                |debit| debit.awaits == Awaited::Funds(key),
                Wakening::Fetched(supply),
            );
        }
        while let Some(waiter) = self.partitions.waiting.newest_awaiting(resource) {
            let attempts = &mut self.partitions.waiting.wait_mut(waiter, self.now).attempts;
            // An older ask may have missed a deposit that came before the request.
            if supply != Supply::Ample && number >= attempts.first_ask {
                let shortage = if supply == Supply::CutOff {
                    Shortage::PartitionDown
                } else {
                    Shortage::Spent
                };
                attempts.exhausted.insert(resource, shortage);
            }
            self.wake_waiter(waiter);
        }
        self.settle_fetch(resource);
    }

    pub(crate) fn wake_waiter(&mut self, waiter: Waiter) {
        self.partitions.waiting.wake(waiter);
        self.has_tasks = true;
        self.schedule_partition_timers();
    }
}
