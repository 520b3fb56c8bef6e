//! Extends cancel on disconnect, the dead man's switch and the end of subscriptions to the venue.
//!
//! Their timers run in partition 1, which notifies the others. A partition that loses its link
//! cannot be notified, so it treats that as a disconnect of every routed session. If the cause is a
//! stalled log (`partition/stalls.rs`), it runs at most the dead-man timers.

use super::reports::Relayed;
use crate::log::command::{begin_slot, seal_slot, slot_bytes};
use crate::log::event::Event;
use crate::log::output::Output;
use crate::rules::account_queries::no_rows;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::gather::Response;
use crate::state::partitions::link::StalledLog;
use crate::state::partitions::routed::{Notice, cause_of};
use crate::state::sessions::session::Ending;
use crate::state::sessions::subscriptions::Part;
use crate::state::tasks::Scope;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AccountResult, Boolean, BooleanCode, CancelCause, CommandHead};
use sbe_schemas::units::NS_PER_MS;

impl Engine {
    /// Notifies the other partitions that a session's connection or protection has changed.
    #[inline]
    pub(crate) fn notify_partitions(&mut self, session: SessionIndex, notice: Notice) {
        if !self.is_routed_here(session) {
            return;
        }
        for link_index in 0..self.partitions.links.len() {
            let due =
                self.partitions.routed[session.place()].notices[link_index].get_or_insert_default();
            let is_first_cancel = due.cancel.is_none() && notice.cancel.is_some();
            due.has_ended |= notice.has_ended;
            due.cancel = due.cancel.or(notice.cancel);
            // A cancel waits in the queue, so that the peer applies it before it trades again. One
            // is enough for an outage, because no order is queued behind it.
            let may_wait = is_first_cancel && self.rules.has_recovery();
            if may_wait || self.partitions.links[link_index].is_up {
                self.send_session_notice(session, link_index);
            }
        }
    }

    /// Sends the notices that have waited for a link.
    pub(super) fn send_session_notices(&mut self, link_index: usize) {
        if !self.partitions.links[link_index].is_up {
            return;
        }
        for session in (0..self.partitions.routed.len() as u32).map(SessionIndex) {
            self.send_session_notice(session, link_index);
        }
    }

    /// Queues the notice that is due. While the link is down, it remains due.
    fn send_session_notice(&mut self, session: SessionIndex, link_index: usize) {
        let link = &self.partitions.links[link_index];
        if session.0 >= link.defined.sessions {
            return;
        }
        let due = &mut self.partitions.routed[session.place()].notices[link_index];
        let Some(notice) = *due else { return };
        if link.is_up {
            *due = None;
        }
        let cancel_after_ms = self.cancel_delay_ms_of(session);
        let bound = self.sessions[session].bound;
        let mut head = CommandHead {
            session: session.number().into(),
            received: self.now.into(),
            ..CommandHead::ZERO
        };
        let terms = self.dead_man_terms_of(session);
        let entry_bytes = slot_bytes::<j::LinkSession>();
        let mut length = entry_bytes;
        if terms.is_some() {
            head.set_extension_offset(entry_bytes as u16);
            length += slot_bytes::<j::DeadManTerms>();
        }
        self.partitions.links[link_index].push(FIRST, length, |slot| {
            let entry: &mut j::LinkSession = begin_slot(&head, &mut slot[..entry_bytes]);
            entry.cancel_after_ms = cancel_after_ms.unwrap_or(0).into();
            entry.is_protected = boolean(cancel_after_ms.is_some());
            entry.is_connected = boolean(bound.is_some());
            entry.has_ended = boolean(notice.has_ended);
            entry.cancel = notice.cancel.map_or(0, CancelCause::code);
            if let Some(terms) = terms {
                let terms_bytes = terms.encode(&mut slot[entry_bytes..]).expect("they have room");
                seal_slot(slot, entry_bytes + terms_bytes);
            }
        });
    }

    fn dead_man_terms_of(&self, session: SessionIndex) -> Option<j::DeadManTerms> {
        let dead_man = self.sessions[session].dead_man;
        let dead_man_ms =
            dead_man.due.map_or(0, |_| (dead_man.silence_ns / NS_PER_MS) as u32).into();
        self.rules.announces_stalls().then_some(j::DeadManTerms { dead_man_ms })
    }

    /// The shortest time after which a client that has vanished loses its orders.
    fn cancel_delay_ms_of(&self, session: SessionIndex) -> Option<u32> {
        let session_state = &self.sessions[session];
        let grace = session_state
            .bound
            .and_then(|bound| session_state.grace_after(&bound, Ending::Disconnected));
        let running = session_state.grace_ends.map(|ends| ends.saturating_sub(self.now));
        let silence = session_state.dead_man.due.map(|_| session_state.dead_man.silence_ns);
        let ns = [grace, running, silence].into_iter().flatten().min()?;
        Some(ns.div_ceil(NS_PER_MS).try_into().unwrap_or(u32::MAX))
    }

    /// Applies partition 1's notice about a routed session.
    pub(super) fn on_link_session(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        let entry = command.get::<j::LinkSession>();
        let terms = self.extension::<j::DeadManTerms>(command);
        let routed = &mut self.partitions.routed[session.place()];
        routed.is_connected = entry.is_connected == boolean(true);
        routed.cancel_after_ms =
            (entry.is_protected == boolean(true)).then(|| entry.cancel_after_ms.get());
        routed.dead_man_ms = match terms {
            Some(terms) => Some(terms.dead_man_ms.get()).filter(|ms| *ms != 0),
            None => routed.cancel_after_ms, // Earlier rules do not say which timer that is.
        };
        if entry.has_ended == boolean(true) {
            self.end_subscriptions(session);
            self.release_third_parties(session);
        }
        if let Some(cause) = cause_of(entry.cancel) {
            self.cancel_all_of(Scope::Session(session), cause, sink);
        }
    }

    /// Starts cancel on disconnect when the link to partition 1 goes down, and stops it when it is
    /// up.
    pub(super) fn set_protection_timers(&mut self, is_up: bool) {
        if is_up {
            self.partitions.links[0].stall = None;
        }
        for session in (0..self.partitions.routed.len() as u32).map(SessionIndex) {
            let state = &self.sessions[session];
            if state.is_remote && state.grace_ends.is_none_or(|ends| ends > self.now) {
                self.sessions[session].grace_ends =
                    if is_up { None } else { self.end_of_protection(session) };
                self.schedule_session_timers(session);
            }
        }
    }

    /// When a routed session loses its orders, if the link stays down.
    fn end_of_protection(&self, session: SessionIndex) -> Option<u64> {
        let routed = &self.partitions.routed[session.place()];
        let after_ms = match self.partitions.links[0].stall {
            // Partition 1 runs the timers, and nothing trades here before its cancels have arrived.
            Some(StalledLog::Own) => None,
            Some(StalledLog::OfPeer) if routed.is_connected => routed.dead_man_ms,
            _ => routed.cancel_after_ms,
        };
        let ends = self.now + u64::from(after_ms?) * NS_PER_MS;
        match self.sessions[session].grace_ends {
            Some(running) if self.rules.announces_stalls() => Some(running.min(ends)),
            _ => Some(ends),
        }
    }

    /// Precedes the loss of the link to partition 1 in a stall, or turns that loss into a
    /// disconnect.
    pub(super) fn on_link_stall(&mut self, stall: &j::LinkStall) {
        let log = if stall.is_own == boolean(true) { StalledLog::Own } else { StalledLog::OfPeer };
        self.set_link_stall((stall.is_stalled == boolean(true)).then_some(log));
    }

    pub(super) fn set_link_stall(&mut self, stall: Option<StalledLog>) {
        if self.partitions.number == FIRST {
            return;
        }
        let link = &mut self.partitions.links[0];
        let before = std::mem::replace(&mut link.stall, stall);
        if before.is_some() && !link.is_up {
            self.set_protection_timers(false);
        }
    }

    /// Begins rules 19. A further partition assumes a dead-man timer until partition 1 says more.
    pub(crate) fn adopt_dead_man_terms(&mut self) {
        for session in (0..self.partitions.routed.len() as u32).map(SessionIndex) {
            let routed = &mut self.partitions.routed[session.place()];
            routed.dead_man_ms = routed.cancel_after_ms;
            if self.sessions[session].bound.is_some() {
                self.notify_partitions(session, Notice::default());
            }
        }
    }

    /// Rules 16: if the link's queue has overflowed, ends a remote session's subscriptions.
    pub(crate) fn cancel_remote_subscriptions(&mut self, session: SessionIndex) {
        let session_state = &self.sessions[session];
        if !session_state.is_remote || !self.partitions.links[0].has_overflowed {
            return;
        }
        let accounts = self
            .subscriptions
            .all()
            .into_iter()
            .filter(|subscription| subscription.session == session);
        let accounts = accounts.map(|subscription| {
            (subscription.request, Some(subscription.account), subscription.part)
        });
        let trades = self.trade_subscriptions.of_firm(session_state.firm).iter();
        let trades = trades.filter(|subscription| subscription.session == session);
        let trades = trades.map(|subscription| {
            (subscription.request.request_id, subscription.account, Part::Trades)
        });
        for (request_id, account, part) in Vec::from_iter(accounts.chain(trades)) {
            let account = account.map_or([0; 16], |index| self.risk.accounts().get(index).name);
            let request = j::AccountRequest { request_id, account, ..Message::ZERO };
            let report = no_rows(&request, part, AccountResult::TooManySubscriptions);
            let details = Event::of(&j::RequestDetails { request_id, ..Message::ZERO });
            let response = Response::new(report.message(), details.message(), None, 0);
            self.queue_relayed(&Relayed {
                time: self.now,
                ..Relayed::of_response(session, &response)
            });
        }
        self.end_subscriptions(session);
    }
}

pub(super) fn boolean(value: bool) -> BooleanCode {
    if value { Boolean::True } else { Boolean::False }.into()
}
