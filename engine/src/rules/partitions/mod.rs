//! Joins the partitions of a venue: their definition, and the commands of their links.
//!
//! docs/partitions.md describes their behaviour, and docs/wire/link.md the protocol between them.
//!
//! **A partition is a process.** `gateway/src/server/supervisor/` runs those of one file, and
//! `config/src/partitions/` derives an ordinary configuration for each. Only partition 1 has
//! several links.
//!
//! **Every partition defines every instrument and session under the same number.** A *foreign*
//! instrument is known, closed and absent from the feed, so gateways and codecs need no routing.
//! Partition 1 assigns the numbers, and the link compares a hash of them.
//!
//! **A link is a queue of commands in the sender's engine state** (`state/partitions/link.rs`), so
//! it replicates and snapshots with everything else. The *carrier* (`partition/carrier.rs`) moves
//! its *entries* into the peer's log. It is a state machine without I/O, which
//! `acceptors/src/links/` drives on the engine's thread. Four rules give exactly-once delivery:
//!
//! 1. Only committed commands fill the queue, so every replica has the same entries under the same
//!    numbers.
//! 2. An entry takes effect only if it is the next one, and the count changes in the same command.
//! 3. A side confirms only what it has applied. The sender drops entries when it applies that
//!    confirmation.
//! 4. The carrier keeps nothing. Each side greets with its count once it has applied all of the
//!    previous connection, and the other resumes there. A running hash of the entries detects a log
//!    that was set back.
//!
//! A link's socket is a connection in the first gateway's transport (`links/sockets.rs`). That
//! thread encrypts and decrypts the frames, and exchanges them with the carrier through rings. With
//! AF_XDP, links get their own epoll transport on that thread.
//!
//! The engine never waits for a link, so two partitions cannot deadlock. For back pressure, the
//! leader delays the next slice of long work by up to 250 ms (`partition/slice_pacing.rs`).
//! `state/partitions/incarnation.rs` fences off copies of a peer (docs/wire/link.md#fencing).
//!
//! **Reports.** `finish_report` copies the report of a *remote* session, with its details, into a
//! `LinkReport`. Partition 1 gives it the session's next sequence number and the flag `RELAYED`, so
//! message stores and resends need no change. Log consumers skip relayed reports, because the other
//! log has them too (`reports.rs`). Partition 1 logs consecutive reports of a frame as one command
//! (`log/packed_reports.rs`, docs/wire/journal.md#packed-reports).
//!
//! **Requests.** After its sequence number is checked, `rules/partitions/routing.rs` queues a
//! routed session's command unchanged for the partition of its instrument or OrderID. There the
//! link's entry number takes the place of the sequence number.
//!
//! **A request for all partitions is a *gather*** (`gather.rs`), of which each executes a *part*. A
//! part's responses carry the gather's number, also through the backlog, and `merge.rs` makes one
//! response of them. Cancels run everywhere at once. Queries run in partition 1 last, so that no
//! row is held while its own fast path reports a fill. FIX positions are counted first, because
//! each row has the total.
//!
//! **Session timers run in partition 1** (`sessions.rs`). It reports to the others how long a
//! session's orders may outlive a lost link, and when to cancel them. While a link is down, only
//! cancels are queued, up to half of the limit. Other notices stay state, so an outage cannot fill
//! the queue.
//!
//! **Partition 1 owns the catalog, and the others copy it** (`service/src/partitions/`). They poll
//! its log stream port with digests of what they have, so neither side stores a position. Each
//! plans the difference against its own state (`planning/copy.rs`). Actions for the whole venue are
//! catalog entries too, which is how a partition that was down gets them.
//!
//! **A transfer is a link entry** (`rules/partitions/transfers.rs`). The command that debits also
//! queues the `LinkCredit`, so each amount is in exactly one balance or queue.
//!
//! **An account's balance is the sum of its *booked* balances**, which leave out moves between
//! partitions. So no move changes the sum, at any positions of the logs. The debit of a funded
//! account waits in the engine for what it lacks; the ordinary checks then decide.
//!
//! **A request that lacks a *resource*, funds or a share of a limit, goes to the *waiting room*,**
//! and runs again once that is fetched. Partition 1 serves the *asks* for a resource in turn, and
//! givers never wait, so nothing deadlocks.
//!
//! | file | purpose |
//! | --- | --- |
//! | `state/partitions/funds.rs` | Booked balances, debts and reference claims |
//! | `funds.rs`, `debts.rs`, `demand.rs` | Moves; sharing debts; what a command debits |
//! | `debits.rs`, `census.rs` | An operator's debit that waits; the proof for its rejection |
//! | `epochs.rs` | Reconciles the moves after a restore |
//! | `handovers.rs`, `rerouting.rs` | Moves an instrument; changes a session's route |
//! | `halts.rs`, `recaps.rs` | What an instrument keeps when it moves |
//! | `rules/orders/needs.rs` | The resources that a request needs |
//! | `shortages.rs`, `asks.rs` | Whether a request waits; fetching a resource |
//! | `refunds.rs`, `rises.rs` | The size of a spare, and returns; market buys in a call |
//! | `rules/slices/waiting*.rs` | The waiting room, and the cancels and reductions that pass it |
//! | `shares.rs`, `volumes.rs`, `balance_rows.rs` | Limit shares; fee volumes; routed balances |
//! | service: `partitions/references.rs`, `recalls.rs` | References; the debits that do not wait |
//! | service: `partitions/reads.rs`, `sums.rs` | Reads of all partitions |
//! | web: `admin_api/venue.rs` | The same for the web gateway's own routes |
//!
//! **FIX market data of partition 1** has one subscriber for each partition. The others forward
//! their packets over TCP (`fix_market_data/forward.rs`), only while a client needs them. **The
//! recorder** runs its pipeline once for each partition.

mod asks;
mod balance_rows;
mod census;
mod debits;
mod debts;
pub mod demand;
pub mod epochs;
mod former_symbols;
pub mod funds;
mod gather;
mod halts;
pub mod handovers;
mod merge;
mod part_outcome;
mod recaps;
mod refunds;
pub(crate) mod reports;
pub mod rerouting;
mod rises;
pub mod routing;
mod sessions;
mod shares;
mod shortages;
pub mod transfers;
mod volumes;

use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::market::trades::ID_BITS;
use crate::state::partitions::debits::Wakening;
use crate::state::partitions::link::{Defined, Position, sender_of};
use crate::state::partitions::resources::AMOUNT_MAX;
use crate::state::partitions::{EPOCH_MAX, FIRST, PARTITIONS_MAX, QUEUE_MIB_MAX};
use reports::Relayed;
use sbe_schemas::Amount;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean};

/// Whether the partition `sender` can have sent this command on a link.
pub(crate) fn is_valid_entry(command: &[u8], sender: u8) -> bool {
    Inbound::of(command).is_some_and(|inbound| {
        let is_known = match sender {
            _ if inbound.head.session.get() == 0 => {
                j::LinkCredit::decode(command)
                    .is_ok_and(|(credit, ..)| Amount::from(credit.amount).mantissa() > 0)
                    || funds::is_valid_entry(command, sender)
            }
            FIRST => j::LinkSession::decode(command).is_ok() || routing::is_valid_request(&inbound),
            _ => Relayed::of(&inbound).is_some(),
        };
        is_known && sender_of(inbound.head) == Some(sender)
    })
}

impl Engine {
    /// Defines this partition and its peers. A partition keeps its number, and none is removed.
    pub(crate) fn on_partition_define(
        &mut self,
        define: &j::PartitionDefine,
        sink: &mut Output<'_>,
    ) -> AdminResult {
        let number = define.number;
        let count = define.count;
        let partitions = &mut *self.partitions;
        if !(FIRST..=count).contains(&number)
            || !(partitions.count.max(2)..=PARTITIONS_MAX).contains(&count)
            || !(1..=QUEUE_MIB_MAX).contains(&define.queue_mib.get())
            || !(partitions.epoch..=EPOCH_MAX).contains(&define.epoch.get())
        {
            return AdminResult::OutOfRange;
        }

        // A new partition moves its ids into a range of its own. Only partition 1 can have a
        // history.
        if number != partitions.number {
            if partitions.are_defined() || !self.instruments.is_empty() {
                return AdminResult::InUse;
            }
            let first_id = u64::from(number - 1) << ID_BITS;
            self.counters.exec_id += first_id;
            self.trade_id += first_id;
            self.trades.begin_after(first_id);
            // The budget of steps includes the trade id, so it moves too.
            let progress = &mut self.backlog.progress;
            progress.deadline = progress.deadline.saturating_add(first_id);
            self.books.set_partition(number);
        }
        if !self.partitions.are_defined() {
            self.announce_instruments_again(); // The definitions now name their partition.
        }
        let partitions = &mut *self.partitions;
        let new_epochs =
            if partitions.are_defined() { define.epoch.get() - partitions.epoch } else { 0 };
        partitions.number = number;
        partitions.count = count;
        partitions.epoch = define.epoch.get();
        partitions.queue_mib = define.queue_mib.get();
        partitions.add_links();
        (0..self.sessions.len() as u32).for_each(|index| self.find_remote(SessionIndex(index)));
        if new_epochs != 0 {
            self.begin_epoch(new_epochs, sink);
        }
        self.update_fast_path();
        AdminResult::Done
    }

    /// Applies a command that a carrier has logged. `false`: the command is not from a link.
    #[inline(never)]
    pub(crate) fn on_link_command(&mut self, command: Inbound<'_>, sink: &mut Output<'_>) -> bool {
        if command.template == j::LinkState::TEMPLATE_ID {
            self.partitions.debits.vacant_seq = Some(self.seq);
            self.on_link_state(command.get());
            return true;
        }
        if command.template == j::LinkStall::TEMPLATE_ID && self.rules.announces_stalls() {
            self.on_link_stall(command.get());
            return true;
        }
        if command.template == j::LinkPeer::TEMPLATE_ID && self.rules.fences_links() {
            self.on_link_peer(command.get(), sink);
            return true;
        }
        if command.template == j::LinkReports::TEMPLATE_ID && self.rules.packs_link_reports() {
            self.on_link_reports(command, sink);
            return true;
        }
        let Some(sender) = sender_of(command.head) else { return false };
        if !self.count_entry(sender, command) {
            return true;
        }
        match command.template {
            j::LinkCredit::TEMPLATE_ID => self.on_link_credit(sender, command.get()),
            j::LinkFunds::TEMPLATE_ID => self.on_link_funds(sender, command.get(), sink),
            j::ReferenceClaim::TEMPLATE_ID => _ = self.on_reference_claim(command.get()),
            j::LinkAsk::TEMPLATE_ID => {
                self.partitions.debits.vacant_seq = Some(self.seq);
                self.on_link_ask(sender, command.get(), AMOUNT_MAX);
            }
            j::LinkFetch::TEMPLATE_ID => self.on_link_fetch(sender, command.get()),
            j::LinkRefund::TEMPLATE_ID => self.on_link_refund(sender, command.get()),
            j::LinkCensus::TEMPLATE_ID if self.rules.lets_debits_wait() => {
                self.partitions.debits.vacant_seq = Some(self.seq);
                self.on_link_census(command.get());
            }
            j::LinkVolume::TEMPLATE_ID => self.on_link_volume(sender, command.get()),
            j::LinkDebt::TEMPLATE_ID => self.on_link_debt(command.get(), sink),
            j::LinkPosition::TEMPLATE_ID => self.on_link_position(command.get()),
            j::LinkHandover::TEMPLATE_ID => self.on_link_handover(command.get(), sink),
            j::LinkHalt::TEMPLATE_ID => self.on_link_halt(sender, command.get(), sink),
            j::LinkRecap::TEMPLATE_ID => self.on_link_recap(command.get()),
            j::LinkEpoch::TEMPLATE_ID => self.on_link_epoch(sender, command.get(), sink),
            _ => self.on_entry_of_session(command, sink),
        }
        true
    }

    /// Counts an entry if it is the next one of its link. `false`: it has no effect.
    #[inline]
    fn count_entry(&mut self, sender: u8, entry: Inbound<'_>) -> bool {
        match self.partitions.link_mut(sender) {
            Some(link) if link.expects(entry.head) => {
                link.received = link.received.after(entry.bytes);
                true
            }
            _ => false,
        }
    }

    fn on_entry_of_session(&mut self, command: Inbound<'_>, sink: &mut Output<'_>) {
        // The session is unknown only after a restore from backup.
        let Some(session) = self.session_by_number(command.head.session.get()) else { return };
        match command.template {
            j::LinkReport::TEMPLATE_ID => self.on_link_report(command, sink),
            j::LinkSession::TEMPLATE_ID => self.on_link_session(session, &command, sink),
            _ => self.on_link_request(session, command, sink),
        }
    }

    fn on_link_peer(&mut self, peer: &j::LinkPeer, sink: &mut Output<'_>) {
        if peer.epoch.get() == self.partitions.epoch
            && let Some(link) = self.partitions.link_mut(peer.peer)
        {
            let before = std::mem::replace(&mut link.last_peer, *peer);
            if (before.rules, before.epoch) != (peer.rules, peer.epoch) {
                self.share_all_debts();
                self.share_all_limits();
                self.schedule_volumes(0, u32::MAX);
                self.claim_all_references();
                self.restate_halts(peer.peer, 0);
                self.on_first_link_of_epoch(peer, sink);
            }
        }
    }

    /// Applies a carrier's report: whether the link is up, and what the peer has confirmed and
    /// defined.
    fn on_link_state(&mut self, state: &j::LinkState) {
        let epoch = self.partitions.epoch;
        let bytes_max = self.partitions.queue_bytes_max();
        let links = &mut self.partitions.links;
        let Some(link_index) = links.iter().position(|link| link.peer == state.peer) else {
            return;
        };
        let link = &mut links[link_index];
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
        let defined_before = std::mem::replace(&mut link.defined, defined);
        self.set_link_up(link_index, state.is_up == Boolean::True.into());
        if defined != defined_before {
            self.restate_halts(state.peer, defined_before.instruments);
            self.send_session_notices(link_index);
        }
        self.update_fast_path();
    }

    fn set_link_up(&mut self, link_index: usize, is_up: bool) {
        if std::mem::replace(&mut self.partitions.links[link_index].is_up, is_up) == is_up {
            return;
        }
        if self.partitions.number == FIRST {
            self.send_session_notices(link_index);
            self.schedule_all_gathers();
        } else {
            self.set_protection_timers(is_up);
        }
        if is_up {
            self.schedule_volumes(0, u32::MAX);
        } else {
            self.skip_peer(self.partitions.links[link_index].peer);
        }
    }

    fn schedule_partition_timers(&mut self) {
        self.partitions.find_due();
        self.update_next_due();
    }

    pub(crate) fn fire_partition_timer(&mut self, due: u64) {
        match self.partitions.waiting.first_due() {
            Some((first, waiter)) if first == due => self.wake_waiter(waiter),
            _ if self.partitions.debits.first_due() == due => {
                self.wake_debits(|debit| debit.due == due, Wakening::Expired);
            }
            _ => self.continue_volumes(),
        }
    }

    /// Marks all links as down, because a new term or epoch begins without connections.
    pub(crate) fn disconnect_links(&mut self) {
        self.set_link_stall(None);
        (0..self.partitions.links.len()).for_each(|link_index| self.set_link_up(link_index, false));
    }
}
