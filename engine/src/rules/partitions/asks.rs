//! Fetches a resource from the other partitions. Since rules 17.
//!
//! ```text
//! origin ─ask─► partition 1 ─ask─► each other one in turn, while the resource is short
//!        ◄─move, ask─       ◄─move, ask─
//! ```
//! Partition 1 serves the asks for one resource in turn, so of two that compete the first wins. Givers
//! never wait, so nothing deadlocks. Next: `funds.rs`, `shortages.rs`.

use super::funds::{mantissa, wide};
use super::sessions::boolean;
use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::asks::Supply;
use crate::state::partitions::funds::sharing_peers;
use crate::state::partitions::incarnation::rules_of_link;
use crate::state::partitions::resources::{AMOUNT_MAX, Resource};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;

/// Orders of partition 1 can take what it has collected. It then asks the same giver again.
const REPEATS_MAX: u8 = 32;

impl Engine {
    pub(crate) fn on_funds_recall(&mut self, recall: &j::FundsRecall) -> Result<(), AdminResult> {
        let resource = Resource::find(self, &recall.balance).ok_or(AdminResult::UnknownAccount)?;
        if !sharing_peers(self).any(|peer| self.is_link_up(peer)) {
            return Err(AdminResult::NotActive);
        }
        self.ask_for(resource, mantissa(recall.amount), 0);
        Ok(())
    }

    /// Asks that this amount be free here. A giver adds half of what it has left, up to `spare_max`,
    /// so that later orders seldom have to ask.
    pub(super) fn ask_for(&mut self, resource: Resource, amount: i128, spare_max: i128) {
        let origin = self.partitions.number;
        let asks = &mut self.partitions.asks;
        asks.last_number += 1;
        asks.open.insert(resource, asks.last_number);
        let number = asks.last_number.into();
        let ask = j::LinkAsk {
            balance: resource.name(self),
            wanted: wide(amount.min(AMOUNT_MAX)),
            number,
            origin,
            wants_spare: boolean(spare_max != 0),
            ..Message::ZERO
        };
        if origin == FIRST {
            return self.begin_to_serve(resource, ask, spare_max);
        }
        if self.is_frozen(resource) {
            self.send_funds(FIRST, resource, self.free_amount(resource));
        }
        let wanted = wide(amount.saturating_sub(self.free_amount(resource)).clamp(0, AMOUNT_MAX));
        self.send_ask(FIRST, &j::LinkAsk { wanted, ..ask }, spare_max);
    }

    fn send_ask(&mut self, peer: u8, ask: &j::LinkAsk, spare_max: i128) {
        if ask.wants_spare != boolean(true) || !rules_of_link(self, peer).bounds_fetches() {
            return self.queue_entry(peer, ask);
        }
        let j::LinkAsk { head, balance, wanted, shortage, number, origin, .. } = *ask;
        let spare_max = wide(spare_max);
        self.queue_entry(
            peer,
            &j::LinkFetch { head, balance, wanted, shortage, spare_max, number, origin },
        );
    }

    pub(super) fn on_link_fetch(&mut self, sender: u8, fetch: &j::LinkFetch) {
        let j::LinkFetch { head, balance, wanted, shortage, spare_max, number, origin } = *fetch;
        let wants_spare = boolean(true);
        let ask = j::LinkAsk {
            head,
            balance,
            wanted,
            shortage,
            number,
            origin,
            wants_spare,
            ..Message::ZERO
        };
        self.on_link_ask(sender, &ask, mantissa(spare_max));
    }

    pub(super) fn on_link_ask(&mut self, sender: u8, ask: &j::LinkAsk, spare_max: i128) {
        let own = self.partitions.number;
        let is_response = if own == FIRST { sender != ask.origin } else { own == ask.origin };
        match (Resource::find(self, &ask.balance), own, is_response) {
            (Some(resource), FIRST, false) => self.begin_to_serve(resource, *ask, spare_max),
            (Some(resource), FIRST, true) => self.on_response_of_giver(resource, sender, ask),
            (Some(resource), _, false) => {
                self.give_for(ask, FIRST, resource, mantissa(ask.shortage), spare_max);
                self.queue_entry(
                    FIRST,
                    &j::LinkAsk { shortage: wide(self.free_amount(resource)), ..*ask },
                );
            }
            (Some(resource), _, true) => self.end_ask(resource, ask),
            (None, FIRST, false) => {
                self.queue_entry(sender, &j::LinkAsk { shortage: ask.wanted, ..*ask })
            }
            (None, _, false) => self.queue_entry(FIRST, &j::LinkAsk { shortage: wide(0), ..*ask }),
            (None, _, true) => {}
        }
    }

    fn give_for(
        &mut self,
        ask: &j::LinkAsk,
        peer: u8,
        resource: Resource,
        amount: i128,
        spare_max: i128,
    ) {
        let spare = if ask.wants_spare == boolean(true) {
            (self.free_amount(resource) - amount).max(0) / 2
        } else {
            0
        };
        self.give_up_to(peer, resource, amount + spare.min(spare_max));
    }

    fn begin_to_serve(&mut self, resource: Resource, ask: j::LinkAsk, spare_max: i128) {
        if self.rules.bounds_fetches() {
            let fetches = &mut self.partitions.fetches;
            fetches.spares_max.insert((ask.origin, ask.number.get()), spare_max);
            fetches.relayed.remove(&(resource, ask.origin));
        }
        let turn = self.partitions.asks.turns.entry(resource).or_default();
        turn.asks.push_back(ask);
        if turn.asks.len() == 1 {
            self.serve_asks(resource, FIRST);
        }
    }

    fn on_response_of_giver(&mut self, resource: Resource, giver: u8, response: &j::LinkAsk) {
        let Some(turn) = self.partitions.asks.turns.get_mut(&resource) else { return };
        // A response comes late if its link was down.
        let is_awaited =
            |ask: &j::LinkAsk| (ask.origin, ask.number) == (response.origin, response.number);
        if turn.giver == giver && turn.asks.front().is_some_and(is_awaited) {
            let has_more = mantissa(response.shortage) > 0 && turn.repeats < REPEATS_MAX;
            turn.repeats += u8::from(has_more);
            self.serve_asks(resource, if has_more { giver } else { giver + 1 });
        }
    }

    /// In partition 1: responds to the asks for a resource, until one has to wait for a giver.
    pub(crate) fn serve_asks(&mut self, resource: Resource, mut first_giver: u8) {
        let Some(mut turn) = self.partitions.asks.turns.remove(&resource) else { return };
        while let Some(ask) = turn.asks.front_mut() {
            let shortage = (mantissa(ask.wanted) - self.free_amount(resource)).clamp(0, AMOUNT_MAX);
            ask.shortage = wide(shortage);
            let giver =
                sharing_peers(self).find(|peer| *peer >= first_giver && *peer != ask.origin);
            match giver {
                Some(giver) if shortage > 0 && self.is_link_up(giver) => {
                    self.send_ask(giver, ask, self.spare_max_of(ask));
                    turn.giver = giver;
                    self.partitions.asks.turns.insert(resource, turn);
                    return;
                }
                Some(giver) if shortage > 0 => {
                    ask.has_skipped = boolean(true);
                    first_giver = giver + 1;
                }
                _ => {
                    self.respond_to_origin(resource, ask);
                    self.partitions.fetches.spares_max.remove(&(ask.origin, ask.number.get()));
                    let is_own = ask.origin == FIRST;
                    turn.asks.pop_front();
                    turn.repeats = 0;
                    first_giver = FIRST;
                    if is_own && !turn.asks.is_empty() {
                        // The orders of this partition must reserve the resource before the next
                        // ask is served.
                        turn.giver = FIRST;
                        self.partitions.asks.turns.insert(resource, turn);
                        self.partitions.asks.paused.push(resource);
                        self.has_tasks = true;
                        return;
                    }
                }
            }
        }
    }

    /// An ask of rules 17 has no bound.
    fn spare_max_of(&self, ask: &j::LinkAsk) -> i128 {
        let known = self.partitions.fetches.spares_max.get(&(ask.origin, ask.number.get()));
        known.copied().unwrap_or(AMOUNT_MAX)
    }

    fn respond_to_origin(&mut self, resource: Resource, ask: &j::LinkAsk) {
        if self.partitions.link(ask.origin).is_none() {
            return self.end_ask(resource, ask);
        }
        // The orders of a partition that is down no longer wait, and would only strand the
        // resource.
        if self.is_link_up(ask.origin) {
            self.give_for(ask, ask.origin, resource, mantissa(ask.wanted), self.spare_max_of(ask));
        }
        let is_in_debt = match resource {
            Resource::Funds(key) => self.partitions.funds.is_in_debt(key.account),
            Resource::Limit(_) => self.free_amount(resource) < 0,
        };
        self.queue_entry(ask.origin, &j::LinkAsk { is_in_debt: boolean(is_in_debt), ..*ask });
    }

    fn end_ask(&mut self, resource: Resource, ask: &j::LinkAsk) {
        if self.partitions.asks.open.get(&resource) != Some(&ask.number.get()) {
            return;
        }

        if self.partitions.number != FIRST && ask.is_in_debt != boolean(true) {
            match resource {
                Resource::Funds(key) => self.forget_debts_of(key.account),
                Resource::Limit(limit) => self.thaw_share(limit),
            }
        }
        let supply = match mantissa(ask.shortage) {
            0 => Supply::Ample,
            _ if ask.has_skipped == boolean(true) => Supply::CutOff,
            _ => Supply::Exhausted,
        };
        self.wake_waiters_of(resource, supply);
    }

    /// Stops waiting for a peer whose link has gone down.
    pub(super) fn skip_peer(&mut self, peer: u8) {
        let stalled = self.partitions.asks.turns.iter().filter(|(_, turn)| turn.giver == peer);
        for resource in Vec::from_iter(stalled.map(|(resource, _)| *resource)) {
            self.serve_asks(resource, peer);
        }
        while peer == FIRST
            && let Some(resource) = self.partitions.waiting.any_awaited()
        {
            self.wake_waiters_of(resource, Supply::CutOff);
        }
        self.wake_debits_without(peer);
    }

    pub(super) fn is_link_up(&self, peer: u8) -> bool {
        self.partitions.link(peer).is_some_and(|link| link.is_up)
    }
}
