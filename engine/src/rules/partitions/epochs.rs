//! Begins a new link epoch, after any partition may have lost the end of its log.
//!
//! A move never changes a booked balance, so the venue's money is right whichever logs were lost.
//! Only the sums of the moves can disagree. Partition 1 therefore undoes all of its own, and each
//! other partition restates its sum:
//!
//! ```text
//! further partition ─ LinkFunds for each sum, LinkEpoch ─► partition 1
//!                   ◄─ once all have: debts, LinkEpoch ──
//! ```
//! Meanwhile the cause `RESTORE` halts trading and the ledger. Before rules 17, an epoch only resets
//! the links. Next: `state/partitions/reconciliation.rs`.

use super::funds::wide;
use super::sessions::boolean;
use crate::log::Rules;
use crate::log::command::head;
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::funds::sharing_peers;
use crate::state::partitions::link::Link;
use crate::state::partitions::reconciliation::{Reconciliation, unreconciled_peers};
use crate::state::partitions::resources::Resource;
use crate::state::partitions::routed::Notice;
use crate::state::partitions::volumes::LOST;
use crate::state::recovery::Causes;
use crate::state::tasks::{Walk, WalkPurpose};
use sbe_schemas::header::Message;
use sbe_schemas::types::{BusinessRejectReason, CommandFlags, EventFlags, LogoutReason};
use sbe_schemas::{journal as j, order_entry as oe};

impl Engine {
    /// Resets all links. Either side may have lost any entry, so the sessions' states are sent
    /// again. `epochs` is the rise of the epoch's number.
    pub(super) fn begin_epoch(&mut self, epochs: u32, sink: &mut Output<'_>) {
        let reconciles = self.rules.reconciles_epochs();
        // Clients drop a report whose ExecID they know, and this log may have lost some.
        self.counters.exec_id += self.ids_to_skip_for_epochs(self.counters.exec_id, epochs);
        self.skip_order_ids(0);
        self.disconnect_links();
        if reconciles {
            self.skip_trade_ids(self.ids_to_skip_for_epochs(self.trade_id, epochs));
            self.note_ends_of_links();
            self.partitions.links.iter_mut().for_each(|link| link.drop_entries(is_restated));
        }
        self.partitions.links.iter_mut().for_each(Link::reset);
        self.abandon_remote_parts();
        self.partitions.asks.open.clear();
        self.partitions.fetches.own.retain(|_, fetch| fetch.claims != 0);
        self.partitions.volumes.sent.values_mut().for_each(|volume| *volume = LOST);
        for session in (0..self.partitions.routed.len() as u32).map(SessionIndex) {
            let has_ended = self.sessions[session].bound.is_none();
            self.notify_partitions(session, Notice { has_ended, cancel: None });
        }
        if reconciles {
            self.begin_reconciliation(sink);
        }
    }

    fn note_ends_of_links(&mut self) {
        let end_of = |link: &Link| j::LinkEpoch {
            queued: link.queued.into(),
            received: link.received.count.into(),
            last_trade_id: self.trades.last_before_skip().into(),
            ..Message::ZERO
        };
        let own = self.partitions.links.iter().map(|link| (link.peer, end_of(link))).collect();
        self.partitions.reconciliation = Reconciliation { own, ..Reconciliation::default() };
    }

    fn begin_reconciliation(&mut self, sink: &mut Output<'_>) {
        let is_first = self.partitions.number == FIRST;
        // A partition that joins the venue copies its epoch, and has nothing to recover.
        if is_first || self.partitions.links[0].last_state != 0 {
            self.change_recovery(Causes::RESTORE.with(Causes::OPERATOR), Causes::NONE, sink);
            self.tasks_mut().walk = Some(Walk { row: 0, purpose: WalkPurpose::Restored, next: 0 });
        }
        self.restate_parts(sink);
        self.forget_all_debts();
        let funds = self.partitions.funds.moves().map(|(key, sum)| (Resource::Funds(key), sum));
        let shares = self.partitions.asks.shares.iter();
        let shares = shares.map(|(limit, share)| (Resource::Limit(*limit), share.moved));
        for (resource, sum) in Vec::from_iter(funds.chain(shares).filter(|(_, sum)| *sum != 0)) {
            if is_first {
                self.undo_moves(resource, sum);
            } else {
                self.restate_moves(resource, sum);
            }
        }

        // Another partition may use the same share, so it goes back as after a change of the limit.
        let shares = self.partitions.asks.shares.iter();
        for (limit, value) in Vec::from_iter(shares.map(|(limit, share)| (*limit, share.limit))) {
            self.on_limit_changed(limit, value);
            self.apply_share(limit);
        }
    }

    fn undo_moves(&mut self, resource: Resource, sum: i128) {
        self.book_move(resource, -sum);
        if let Resource::Funds(key) = resource {
            self.partitions.reconciliation.correct(key, -sum);
        }
    }

    fn restate_moves(&mut self, resource: Resource, sum: i128) {
        let funds = j::LinkFunds {
            balance: resource.name(self),
            amount: wide(-sum),
            is_restated: boolean(true),
            ..Message::ZERO
        };
        self.queue_entry(FIRST, &funds);
    }

    /// Ends the restatement of a further partition, now that the rules of the peer are known. A peer
    /// under earlier rules has no moves, and knows no reconciliation.
    pub(super) fn on_first_link_of_epoch(&mut self, peer: &j::LinkPeer, sink: &mut Output<'_>) {
        let Some(&own) = self.partitions.reconciliation.own.get(&peer.peer) else { return };
        let reconciles = Rules::new(peer.rules.get().max(1)).reconciles_epochs();
        if !reconciles {
            let unknown = j::LinkEpoch { queued: own.received, ..Message::ZERO };
            self.on_link_epoch(peer.peer, &unknown, sink);
        } else if peer.peer == FIRST {
            self.queue_entry(FIRST, &own);
        }
    }

    pub(super) fn on_link_epoch(
        &mut self,
        sender: u8,
        entry: &j::LinkEpoch,
        sink: &mut Output<'_>,
    ) {
        if sender == FIRST {
            return self.end_reconciliation(sink);
        }
        let was_reconciling = self.is_reconciling();
        self.partitions.reconciliation.restated.entry(sender).or_insert(*entry);
        if unreconciled_peers(self).next().is_some() {
            return;
        }
        if was_reconciling {
            self.end_reconciliation(sink);
            self.share_all_debts();
        }
        let waiting = sharing_peers(self).filter(|peer| was_reconciling || *peer == sender);
        for peer in Vec::from_iter(waiting) {
            self.queue_entry(peer, &j::LinkEpoch::ZERO);
        }
    }

    fn end_reconciliation(&mut self, sink: &mut Output<'_>) {
        self.change_recovery(Causes::NONE, Causes::RESTORE, sink);
        self.hand_over_all_that_are_due();
    }

    pub(crate) fn is_reconciling(&self) -> bool {
        self.recovery.causes.has(Causes::RESTORE)
    }

    /// The notice has a sequence number, so a client that is not logged on gets it later.
    pub(crate) fn announce_restore(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        if self.sessions[session].has_message_store() {
            let notice = oe::BusinessReject {
                ref_msg_type: *b"8\0\0\0\0\0\0\0",
                reason: BusinessRejectReason::VenueRestored.code(),
                ..Message::ZERO
            };
            self.send_to_session(session, &notice, EventFlags::EMPTY, sink);
            self.log_out(session, LogoutReason::Operator, 0, 0, sink);
        }
    }
}

/// Whether a new epoch replaces a queued entry by a restatement of the state.
fn is_restated(entry: &[u8]) -> bool {
    if j::LinkCredit::decode(entry).is_ok() {
        return head(entry).is_some_and(|head| head.flags.has(CommandFlags::MOVES));
    }
    head(entry).is_some_and(|head| head.session.get() == 0)
}
