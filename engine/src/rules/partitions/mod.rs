//! Joins the partitions of a venue: their definition, and the commands of their links.
//!
//! An entry of a link takes effect only if it is the next one, and its count changes in the same
//! command. So a second copy has no effect. The engine never waits for a link.
//! Next: `routing.rs` (requests), `reports.rs` (to partition 1), `gather.rs` and `merge.rs` (requests
//! for all partitions), `sessions.rs` (disconnects), `transfers.rs` (funds),
//! `state/partitions/`.

mod gather;
mod merge;
mod reports;
pub mod routing;
mod sessions;
pub mod transfers;

use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::market::trades::ID_BITS;
use crate::state::partitions::link::{Defined, Link, Position, sender_of};
use crate::state::partitions::routed::Notice;
use crate::state::partitions::{EPOCH_MAX, FIRST, PARTITIONS_MAX, QUEUE_MIB_MAX};
use reports::Relayed;
use sbe_schemas::Amount;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};

/// An epoch skips more ExecIDs than a log can have lost. All skips take half of a partition's.
const EPOCH_ID_BITS: u32 = ID_BITS - 1 - EPOCH_MAX.ilog2();

/// Whether a command is one that this partition sends on a link.
pub(crate) fn is_valid_entry(command: &[u8], sender: u8) -> bool {
    Inbound::of(command).is_some_and(|m| {
        let is_known = match sender {
            _ if m.head.session.get() == 0 => j::LinkCredit::decode(command)
                .is_ok_and(|(credit, ..)| Amount::from(credit.amount).mantissa() > 0),
            FIRST => j::LinkSession::decode(command).is_ok() || routing::is_valid_request(&m),
            _ => Relayed::of(&m).is_some(),
        };
        is_known && sender_of(m.head) == Some(sender)
    })
}

impl Engine {
    /// A partition keeps its number, and none is removed. Only partition 1 can have a history.
    pub(crate) fn on_partition(&mut self, define: &j::PartitionDefine) -> AdminResult {
        let (number, count, partitions) = (define.number, define.count, &mut *self.partitions);
        if !(FIRST..=count).contains(&number)
            || !(partitions.count.max(2)..=PARTITIONS_MAX).contains(&count)
            || !(1..=QUEUE_MIB_MAX).contains(&define.queue_mib.get())
            || !(partitions.epoch..=EPOCH_MAX).contains(&define.epoch.get())
        {
            return AdminResult::OutOfRange;
        }
        if number != partitions.number {
            if partitions.are_defined() || !self.instruments.is_empty() {
                return AdminResult::InUse;
            }
            let first_id = u64::from(number - 1) << ID_BITS;
            self.counters.exec_id += first_id;
            self.trade_id += first_id;
            self.trades.begin_after(first_id);
            // Trades count as steps.
            let progress = &mut self.backlog.progress;
            progress.deadline = progress.deadline.saturating_add(first_id);
            self.books.set_partition(number);
        }
        if !self.partitions.are_defined() {
            self.announce_instruments_again(); // They get the number of their partition.
        }
        let partitions = &mut *self.partitions;
        let is_new_epoch = partitions.are_defined() && partitions.epoch != define.epoch.get();
        if is_new_epoch {
            // Clients drop a report whose ExecID they know, and this log may have lost some.
            let epochs = u64::from(define.epoch.get() - partitions.epoch);
            self.counters.exec_id += epochs << EPOCH_ID_BITS;
        }
        (partitions.number, partitions.count) = (number, count);
        (partitions.epoch, partitions.queue_mib) = (define.epoch.get(), define.queue_mib.get());
        partitions.add_links();
        (0..self.sessions.len() as u32).for_each(|at| self.find_remote(SessionIndex(at)));
        if is_new_epoch {
            self.begin_epoch();
        }
        self.update_fast_path();
        AdminResult::Done
    }

    /// Applies a command that a carrier has logged. `false`: it is any other.
    #[inline(never)]
    pub(crate) fn on_link_command(&mut self, m: Inbound<'_>, sink: &mut Output<'_>) -> bool {
        if m.template == j::LinkState::TEMPLATE_ID {
            self.on_link_state(m.get());
            return true;
        }
        let Some(sender) = sender_of(m.head) else { return false };
        let is_next = |link: &&mut Link| {
            link.is_up && m.head.link_entry_number() == (link.received.count + 1) as u32
        };
        let Some(link) = self.partitions.link_mut(sender).filter(is_next) else { return true };
        link.received = link.received.after(m.bytes);
        if m.template == j::LinkCredit::TEMPLATE_ID {
            self.on_link_credit(sender, m.get());
            return true;
        }
        // Only a log that was set back lacks it.
        let Some(session) = self.session_numbered(m.head.session.get()) else { return true };
        match m.template {
            j::LinkReport::TEMPLATE_ID => self.on_link_report(m, sink),
            j::LinkSession::TEMPLATE_ID => self.on_link_session(session, m.get(), sink),
            _ => self.on_link_request(session, m, sink),
        }
        true
    }

    fn on_link_state(&mut self, state: &j::LinkState) {
        let (epoch, bytes_max) = (self.partitions.epoch, self.partitions.queue_bytes_max());
        let links = &mut self.partitions.links;
        let Some(at) = links.iter().position(|link| link.peer == state.peer) else { return };
        let link = &mut links[at];
        link.last_state = state.number.get();
        if state.epoch.get() != epoch {
            return;
        }
        link.confirm(Position { count: state.acked.get(), chain: state.acked_chain.get() });
        link.has_overflowed &= link.queued_bytes() > bytes_max / 2;
        link.is_suspended = state.is_suspended == Boolean::True.into();
        link.delayed = state.delayed.get();
        let defined =
            Defined { sessions: state.sessions.get(), instruments: state.instruments.get() };
        let has_grown = std::mem::replace(&mut link.defined, defined) != defined;
        self.set_link(at, state.is_up == Boolean::True.into());
        if has_grown {
            self.send_notices(at);
        }
        self.update_fast_path();
    }

    fn set_link(&mut self, at: usize, is_up: bool) {
        if std::mem::replace(&mut self.partitions.links[at].is_up, is_up) == is_up {
            return;
        }
        if self.partitions.number == FIRST {
            self.send_notices(at);
            self.check_all_gathers();
        } else {
            self.set_protection_timers(is_up);
        }
    }

    /// A new term or epoch begins without connections.
    pub(crate) fn end_links(&mut self) {
        (0..self.partitions.links.len()).for_each(|at| self.set_link(at, false));
    }

    /// Either side may have lost anything, so nothing waits for the other, and all is sent again.
    fn begin_epoch(&mut self) {
        self.end_links();
        self.partitions.links.iter_mut().for_each(Link::reset);
        self.abandon_parts();
        for session in (0..self.partitions.routed.len() as u32).map(SessionIndex) {
            let has_ended = self.sessions[session].bound.is_none();
            self.notify_partitions(session, Notice { has_ended, cancel: None });
        }
    }
}
