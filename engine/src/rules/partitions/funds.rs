//! Moves resources between partitions. Since rules 17.
//!
//! A move is always booked, however late. What the receiver does not know goes back.
//! Next: `asks.rs`, `debts.rs`, `state/partitions/funds.rs`.

use crate::log::command::{begin_slot, slot_bytes};
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::admin::ledger::Posting;
use crate::state::admin::references::old_booking;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::debits::awaits_funds;
use crate::state::partitions::funds::{BalanceKey, awaits_approval, sharing_peers};
use crate::state::partitions::link::head_mut;
use crate::state::partitions::resources::{AMOUNT_MAX, FUNDS, Resource};
use crate::state::partitions::transfers::destination_of;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::types::{
    AdminResult, BalanceName, Boolean, BusinessRejectReason, BusinessRejectReasonCode, CommandHead,
    EventFlags, LedgerKind, WideDecimal8,
};
use sbe_schemas::{Amount, journal as j};

/// The funds of a `FundsMove` are not available in this partition. No SBE client can get it.
pub const NOT_AT_HAND: BusinessRejectReasonCode = BusinessRejectReasonCode(111);

/// Whether this is an entry about funds that the partition `sender` can have sent.
pub(super) fn is_valid_entry(command: &[u8], sender: u8) -> bool {
    let fits = |amount| (-AMOUNT_MAX..=AMOUNT_MAX).contains(&mantissa(amount));
    j::LinkFunds::decode(command).is_ok_and(|(funds, ..)| fits(funds.amount))
        || j::LinkVolume::decode(command)
            .is_ok_and(|(entry, ..)| (0..=AMOUNT_MAX).contains(&mantissa(entry.volume)))
        || j::LinkAsk::decode(command).is_ok_and(|(ask, ..)| fits(ask.wanted) && fits(ask.shortage))
        || j::LinkCensus::decode(command).is_ok_and(|(census, ..)| fits(census.sum))
        || j::LinkFetch::decode(command).is_ok_and(|(fetch, ..)| {
            [fetch.wanted, fetch.shortage, fetch.spare_max].into_iter().all(fits)
        })
        || j::LinkRefund::decode(command).is_ok()
        || j::LinkHalt::decode(command).is_ok()
        || j::LinkRecap::decode(command).is_ok()
        || j::LinkEpoch::decode(command).is_ok()
        || j::LinkPosition::decode(command).is_ok_and(|(position, ..)| fits(position.quantity))
        || j::LinkHandover::decode(command).is_ok()
        || j::ReferenceClaim::decode(command).is_ok_and(|(claim, ..)| claim.partition == sender)
        || j::LinkDebt::decode(command).is_ok_and(|(debt, ..)| fits(debt.amount) && sender == FIRST)
}

pub(super) fn mantissa(amount: WideDecimal8) -> i128 {
    Amount::from(amount).mantissa()
}

pub(super) fn wide(amount: i128) -> WideDecimal8 {
    Amount::from_mantissa(amount).wide()
}

impl Engine {
    /// A customer's own move, which a web gateway has passed on.
    pub(crate) fn on_funds_move(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let j::FundsMove { balance, amount, to_partition, .. } = *command.get();
        let amount = i128::from(amount.get());
        if !sharing_peers(self).any(|peer| peer == to_partition) {
            return self.reject_request(
                session,
                command,
                BusinessRejectReason::NotInPartition,
                sink,
            );
        }
        if self
            .partitions
            .link(to_partition)
            .is_some_and(|link| link.queued_bytes() > self.partitions.queue_bytes_max() / 4)
        {
            return self.reject_throttled(session, command, sink);
        }
        let covered = Resource::find(self, &balance)
            .filter(|funds| (1..=self.free_amount(*funds)).contains(&amount));
        let Some(funds) = covered else {
            return self.reject_request(session, command, NOT_AT_HAND, sink);
        };
        self.send_funds(to_partition, funds, amount);
        // The web gateway sends a move in a Heartbeat, and awaits one as its confirmation.
        self.send_to_session(session, &j::HeartbeatSent::ZERO, EventFlags::ADMIN, sink);
    }

    /// What the orders of this partition have not taken of a resource. It can be negative.
    pub(crate) fn free_amount(&self, resource: Resource) -> i128 {
        match resource {
            Resource::Funds(key) => key.available(self),
            Resource::Limit(limit) => self.share_of(limit) - self.risk.use_of(limit),
        }
    }

    /// Sends what is free of an amount, and returns that.
    pub(super) fn give_up_to(&mut self, peer: u8, resource: Resource, amount: i128) -> i128 {
        let given = amount.min(self.free_amount(resource)).max(0);
        self.send_funds(peer, resource, given);
        given
    }

    pub(super) fn send_funds(&mut self, peer: u8, resource: Resource, amount: i128) {
        if amount != 0 {
            self.book_move(resource, -amount);
            self.queue_entry(
                peer,
                &j::LinkFunds {
                    balance: resource.name(self),
                    amount: wide(amount),
                    ..Message::ZERO
                },
            );
        }
    }

    pub(super) fn on_link_funds(
        &mut self,
        sender: u8,
        funds: &j::LinkFunds,
        sink: &mut Output<'_>,
    ) {
        let is_return = funds.is_return == Boolean::True.into();
        let Some(resource) = self.credited_resource(&funds.balance, is_return) else {
            if !is_return {
                self.queue_entry(
                    sender,
                    &j::LinkFunds { is_return: Boolean::True.into(), ..*funds },
                );
            }
            return;
        };

        let amount = mantissa(funds.amount);
        self.book_move(resource, amount);
        if amount > 0 && self.rules.bounds_fetches() {
            self.note_gift(sender, resource, amount);
        }
        if let Resource::Funds(key) = resource
            && self.partitions.number == FIRST
        {
            if funds.is_restated == Boolean::True.into() {
                self.partitions.reconciliation.correct(key, amount);
            }
            if amount < 0 {
                self.announce_debt(key);
            }
            // Until all moves are restated, a balance says nothing.
            if amount < 0 && !self.is_reconciling() && key.available(self) < 0 {
                self.cancel_uncovered_orders(key, sink);
            }
        }
    }

    /// An asset has the same name in all partitions. A returned one has the code of this one.
    fn credited_resource(&self, name: &BalanceName, is_return: bool) -> Option<Resource> {
        if name.kind != FUNDS {
            return Resource::find(self, name);
        }
        let money = self.risk.money();
        let asset = if is_return {
            money.find_asset(&name.asset)
        } else {
            money.find_named(text(&name.asset_name))
        }?;
        let account = self.risk.find_account(name.firm.get(), &name.account)?;
        Some(Resource::Funds(BalanceKey { account, asset }))
    }

    pub(super) fn book_move(&mut self, resource: Resource, amount: i128) {
        let key = match resource {
            Resource::Funds(key) => key,
            Resource::Limit(limit) => {
                self.partitions.asks.shares.entry(limit).or_default().moved += amount;
                return self.apply_share(limit);
            }
        };
        let to = Some(key.account);
        self.risk.post(&Posting {
            kind: LedgerKind::Deposit,
            asset: key.asset,
            amount,
            from: None,
            to,
            hold: Box::default(),
        });
        self.admin.controls.has_only_first_deposits = false;
        self.partitions.funds.count_move(key, amount);
    }

    pub(super) fn queue_entry<M: Message>(&mut self, peer: u8, entry: &M) {
        let number = self.partitions.number;
        let head = CommandHead { received: self.now.into(), ..CommandHead::ZERO };
        let link = self.partitions.link_mut(peer).expect("the caller has found this link");
        link.push(number, slot_bytes::<M>(), |slot| {
            *begin_slot(&head, slot) = *entry;
            *head_mut(slot) = head;
        });
        self.update_fast_path();
    }

    /// After an upgrade or restore: tells partition 1 the references of the last 30 days, so that
    /// it does not book one again while this partition is down.
    pub(super) fn claim_all_references(&mut self) {
        if sharing_peers(self).next() != Some(FIRST) {
            return;
        }
        // The key of a credit from another partition has a space.
        let own = self.admin.ledger.0.iter().filter(|(key, booking)| {
            !key.contains(&b' ') && destination_of(&booking.posting).is_none()
        });
        let partition = self.partitions.number;
        for reference in Vec::from_iter(own.filter_map(|(key, _)| fill_text(key))) {
            self.queue_entry(FIRST, &j::ReferenceClaim { reference, partition, ..Message::ZERO });
        }
    }

    /// Leaves a reference to another partition, unless it is in use.
    pub(crate) fn on_reference_claim(&mut self, claim: &j::ReferenceClaim) -> AdminResult {
        let reference = text(&claim.reference);
        let is_booked = self.admin.ledger.get(reference).is_some()
            || old_booking(&self.admin, reference).is_some();
        if is_booked
            || awaits_approval(self, reference)
            || awaits_funds(self, reference)
            || self.partitions.link(claim.partition).is_none()
        {
            return AdminResult::InUse;
        }
        self.partitions.funds.claims.entry(reference.into()).or_insert(claim.partition);
        AdminResult::Done
    }
}
