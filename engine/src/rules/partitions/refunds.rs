//! Keeps funds and shares where they are used. Since rules 18.
//!
//! What lies in a partition is out of reach while that is down. So a spare is bounded by its asker's
//! use, and what a rejected request has fetched goes back to its givers. Next: `asks.rs`.

use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::fetches::{Claims, Gifts, Kept, Outcome};
use crate::state::partitions::incarnation::rules_of_link;
use crate::state::partitions::resources::{AMOUNT_MAX, Resource};
use crate::state::partitions::waiting::Waiter;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::units::NS_PER_S;

/// The largest spare, as a multiple of the use.
const SPARE_FACTOR: i128 = 4;

/// A fetch that is spent within this time counts as use. A taker has no open orders to count.
const SPENT_WITHIN_NS: u64 = 600 * NS_PER_S;

impl Engine {
    /// The largest spare for a request that needs this amount.
    pub(super) fn spare_max_for(&self, waiter: Waiter, resource: Resource, amount: i128) -> i128 {
        if !self.rules.bounds_fetches() {
            return AMOUNT_MAX;
        }
        let open = match resource {
            Resource::Funds(key) => self.risk.money().balance(key.account, key.asset).reserved,
            Resource::Limit(limit) => self.risk.use_of(limit),
        };
        let last = self.partitions.fetches.kept.get(&resource);
        let spent = last
            .filter(|last| self.now - last.time < SPENT_WITHIN_NS)
            .map_or(0, |last| last.amount);
        let for_use = open.saturating_add(amount).max(spent).saturating_mul(SPARE_FACTOR);
        // Otherwise the last orders of a burst would wait through many fetches, and time out.
        let for_queue =
            amount.saturating_mul(self.partitions.waiting.orders_behind(waiter) as i128);
        for_use.max(for_queue).clamp(0, AMOUNT_MAX)
    }

    /// Notes an amount that has arrived, if it responds to an ask.
    pub(super) fn note_gift(&mut self, giver: u8, resource: Resource, amount: i128) {
        let partitions = &mut *self.partitions;
        let served = partitions.asks.turns.get(&resource).filter(|turn| turn.giver == giver);
        let origin = match served.and_then(|turn| turn.asks.front()) {
            Some(ask) => ask.origin,
            None if giver == FIRST && partitions.asks.open.contains_key(&resource) => {
                partitions.number
            }
            None => return,
        };
        let gifts = if origin == partitions.number {
            partitions.fetches.own.get_mut(&resource).map(|fetch| &mut fetch.gifts)
        } else {
            Some(partitions.fetches.relayed.entry((resource, origin)).or_default())
        };
        if let Some(gifts) = gifts {
            let given = gifts.entry(giver).or_default();
            *given = given.saturating_add(amount).min(AMOUNT_MAX);
        }
    }

    /// The current request, or a side of it, is rejected.
    pub(crate) fn note_rejection(&mut self) {
        let partitions = &mut *self.partitions;
        if let Some(waiter) = partitions.waiting.running {
            partitions.waiting.wait_mut(waiter, self.now).attempts.outcome = Outcome::Rejected;
        }
        // The sides of a quote are checked after it has left the waiting room.
        partitions.fetches.ended.iter_mut().for_each(|(_, outcome)| *outcome = Outcome::Rejected);
    }

    /// A request has ended. Its claims end after its tasks.
    pub(crate) fn end_claims(&mut self, claims: Claims, outcome: Outcome) {
        self.has_tasks |= !claims.is_empty();
        self.partitions
            .fetches
            .ended
            .extend(claims.into_iter().map(|resource| (resource, outcome)));
    }

    /// Follows each attempt of an exit or a rise.
    pub(crate) fn end_attempt(&mut self, waiter: Waiter, outcome: Outcome) {
        if let Some(wait) = self.partitions.waiting.remove_unless_waiting(waiter) {
            self.end_claims(wait.attempts.claims, outcome);
        }
    }

    pub(crate) fn end_claim(&mut self, resource: Resource, outcome: Outcome) {
        let fetch = self.partitions.fetches.own.get_mut(&resource).expect("it has a claim");
        fetch.claims -= 1;
        fetch.has_failure |= outcome == Outcome::Rejected;
        if outcome == Outcome::Booked && fetch.claims == 0 && !fetch.has_failure {
            fetch.gifts.clear();
        }
        self.settle_fetch(resource);
    }

    /// Keeps or returns what was fetched, once nobody waits for it and no more is on its way.
    pub(super) fn settle_fetch(&mut self, resource: Resource) {
        let partitions = &mut *self.partitions;
        let is_unclaimed = partitions.fetches.own.get(&resource).is_some_and(|it| it.claims == 0);
        if !is_unclaimed || partitions.asks.open.contains_key(&resource) {
            return;
        }
        let fetch = partitions.fetches.own.remove(&resource).expect("it was just found");
        if fetch.has_failure {
            self.refund(resource, fetch.gifts);
        } else if !fetch.gifts.is_empty() {
            let kept = Kept { time: self.now, amount: fetch.gifts.values().sum() };
            partitions.fetches.kept.insert(resource, kept);
        }
    }

    pub(super) fn on_link_refund(&mut self, origin: u8, refund: &j::LinkRefund) {
        if let Some(resource) = Resource::find(self, &refund.balance)
            && let Some(gifts) = self.partitions.fetches.relayed.remove(&(resource, origin))
        {
            self.refund(resource, gifts);
        }
    }

    fn refund(&mut self, resource: Resource, gifts: Gifts) {
        // An ask that is being served would miss what goes to a giver that it has passed.
        if self.partitions.asks.turns.get(&resource).is_some_and(|turn| turn.giver != FIRST) {
            return;
        }
        for (giver, amount) in gifts {
            if !self.is_link_up(giver) {
                continue;
            }
            let returned = self.give_up_to(giver, resource, amount);
            if giver == FIRST && returned != 0 && rules_of_link(self, FIRST).bounds_fetches() {
                self.queue_entry(
                    FIRST,
                    &j::LinkRefund { balance: resource.name(self), ..Message::ZERO },
                );
            }
        }
    }
}
