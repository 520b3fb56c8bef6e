//! Decides which partition executes a request, and passes it there or rejects it.
//!
//! The rejects are `BusinessReject`s, which claim nothing about the state of an order.

use super::part_outcome::Signal;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::SLOT_BITS;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::partitions::gather::PartitionSet;
use crate::state::partitions::handovers::has_moved;
use crate::state::partitions::incarnation::rules_of_link;
use crate::state::partitions::link::{Link, head_mut};
use crate::state::partitions::{FIRST, PARTITIONS_MAX};
use crate::state::request_kind::{Class, Numbering, RequestKind, only_removes};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AccountPart, BusinessRejectReason, CloseWhy, CommandFlags, EventFlags, FieldFaultCode,
    LogoutReasonCode, Objection, RequestKind as FixForm, Verdict,
};
use zerocopy::little_endian::U16;

/// Logout reason: a routed session has tried to log on at another partition than the first.
pub const LOG_ON_AT_FIRST: LogoutReasonCode = LogoutReasonCode(18);

/// A reduction has superseded a replace that waited. Only FIX reports have this fault, so the schema
/// has no such value.
pub const SUPERSEDED: Objection = Objection { tag: U16::new(11), fault: FieldFaultCode(129) };

/// Where a request of a routed session is executed.
pub(super) enum Destination {
    One(u8),
    /// Partition 1 and these.
    Each(PartitionSet),
    /// Nowhere: the request names instruments of several partitions.
    Mixed,
}

/// Why a request cannot go to a link.
#[derive(Clone, Copy)]
pub(crate) enum Obstacle {
    Rejected(BusinessRejectReason),
    Throttled,
}

impl Engine {
    /// Passes on or rejects a request that is not for this partition alone. `false`: the caller
    /// executes it.
    #[inline(always)]
    pub(crate) fn route_if_needed(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        self.partitions.are_defined() && self.route_request(session, command, sink)
    }

    #[inline(never)]
    fn route_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        // A request that another session sends for this one covers that session's partition.
        if command.head.session.get() != session.number() || !self.is_routed_here(session) {
            return self.reject_if_not_local(session, command, sink);
        }
        let obstacle = match self.destination_of(session, command) {
            Destination::One(FIRST) => return false,
            Destination::One(peer) => {
                self.forward_request(session, command, peer, CommandFlags::EMPTY).err()
            }
            Destination::Each(peers) => return self.begin_gather(session, command, peers, sink),
            Destination::Mixed => Some(Obstacle::Rejected(BusinessRejectReason::SeveralPartitions)),
        };
        if let Some(obstacle) = obstacle {
            self.reject_for_obstacle(session, command, obstacle, sink);
            self.forward_refused_replace(session, command);
        }
        true
    }

    /// Queues a replace that has had its reject, also for a link that is down. `false`: the request
    /// is no replace for another partition.
    #[cold]
    pub(crate) fn forward_refused_replace(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
    ) -> bool {
        if command.kind != RequestKind::Replace || !self.is_routed_here(session) {
            return false;
        }
        let Destination::One(peer @ 2..) = self.destination_of(session, command) else {
            return false;
        };
        let link_index = usize::from(peer - FIRST - 1);
        let link = &self.partitions.links[link_index];
        // Half of the room for orders and resends stays free. Earlier rules would execute it.
        if link.queued_bytes() < self.partitions.queue_bytes_max() / 4
            && self.is_defined_behind(link, session, command)
            && rules_of_link(self, peer).names_refused_replaces()
        {
            self.partitions.links[link_index].push(FIRST, command.bytes.len(), |slot| {
                slot.copy_from_slice(command.bytes);
                let head = head_mut(slot);
                head.set_gather_number(0);
                head.verdict = Verdict::BusinessReject.into();
            });
        }
        true
    }

    /// Whether a link's peer knows the session and the instruments of a request.
    fn is_defined_behind(&self, link: &Link, session: SessionIndex, command: Inbound<'_>) -> bool {
        session.0 < link.defined.sessions
            && self.named_instruments(command).all(|named| named.0 < link.defined.instruments)
    }

    /// [`Self::route_if_needed`] for a repeated SBE request, which asks for the state of its
    /// orders.
    pub(crate) fn route_repeated_if_needed(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        if !self.is_routed_here(session) || command.verdict() != Verdict::Fine {
            return false;
        }
        let Destination::One(peer @ 2..) = self.destination_of(session, command) else {
            return false;
        };
        if self.forward_request(session, command, peer, CommandFlags::REPEATED).is_err() {
            self.reject_repeated(session, command, sink);
        }
        true
    }

    /// Rejects a request that this partition cannot execute by itself.
    pub(super) fn reject_if_not_local(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        let is_in_other_partition = self
            .named_instruments(command)
            .any(|instrument| self.is_in_other_partition(instrument));
        let reason = if is_in_other_partition && !command.is_from_link() {
            BusinessRejectReason::OtherPartition
        } else if command.kind.enters_orders()
            && self.partitions.is_congested()
            && self.reports_over_link(session)
        {
            BusinessRejectReason::LinkCongested
        } else {
            return false;
        };
        self.reject_for_obstacle(session, command, Obstacle::Rejected(reason), sink);
        true
    }

    pub(crate) fn reject_for_obstacle(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        obstacle: Obstacle,
        sink: &mut Output<'_>,
    ) {
        self.note_rejection();
        // The original of a resend cannot have passed a lasting obstacle.
        let is_lasting = matches!(
            obstacle,
            Obstacle::Rejected(
                BusinessRejectReason::OtherPartition
                    | BusinessRejectReason::SeveralPartitions
                    | BusinessRejectReason::NotInPartition
            )
        );
        if self.is_resent_order(&command) && !is_lasting {
            return self.reject_request(
                session,
                command,
                BusinessRejectReason::ResendUnchecked,
                sink,
            );
        }
        match obstacle {
            Obstacle::Rejected(reason) => self.reject_request(session, command, reason, sink),
            Obstacle::Throttled => self.reject_throttled(session, command, sink),
        }
    }

    fn destination_of(&self, session: SessionIndex, command: Inbound<'_>) -> Destination {
        let order_id = command.subject().order.map_or(0, |order| order.order_id);
        let issuer = issuer_of(order_id);
        if order_id != 0 && issuer <= self.partitions.count {
            return Destination::One(issuer);
        }
        if self.covers_venue(command) {
            return Destination::Each(PartitionSet::ALL);
        }
        if !self.partitions.symbol_holders.is_empty()
            && let Some(destination) = self.destination_by_former_symbol(session, command)
        {
            return destination;
        }
        let mut homes = self
            .named_instruments(command)
            .map(|instrument| self.partitions.homes[instrument.place()]);
        let home = homes.next().unwrap_or(FIRST);
        if homes.all(|other| other == home) { Destination::One(home) } else { Destination::Mixed }
    }

    fn covers_venue(&self, command: Inbound<'_>) -> bool {
        use RequestKind as Kind;
        match command.kind {
            Kind::NewOrder | Kind::OrderList | Kind::OrderBatch | Kind::Quote => false,
            Kind::Replace | Kind::Cancel | Kind::NoRequest => false,
            Kind::Kill | Kind::Block | Kind::ListCancel | Kind::ListStatus => true,
            Kind::TestRequest | Kind::Logout | Kind::FinishedSending => true,
            Kind::MassCancel | Kind::QuoteCancel | Kind::MassStatus | Kind::InstrumentList => {
                command.subject().instrument == 0
            }
            // A status request may have only a ClOrdID, whose order can be anywhere.
            Kind::OrderStatus => self.named_instruments(command).next().is_none(),
            Kind::AccountQuery => {
                let details = self.extension(&command).unwrap_or(j::RequestDetails::ZERO);
                let part = command.get::<j::AccountRequest>().part.known();
                let is_once = matches!(part, Some(AccountPart::Positions | AccountPart::Trades))
                    && details.kind == FixForm::Plain.into();
                let Some(instrument) = InstrumentIndex::from_number(details.instrument.get())
                else {
                    return true;
                };
                // Trades stay in the partition that has made them.
                let is_scattered = part == Some(AccountPart::Trades)
                    && self.rules.moves_history()
                    && has_moved(self, instrument.place());
                !is_once || is_scattered
            }
        }
    }

    /// Queues a request for one partition.
    fn forward_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        peer: u8,
        flags: CommandFlags,
    ) -> Result<(), Obstacle> {
        debug_assert!(peer > FIRST, "partition 1 executes its own requests");
        let link_index = usize::from(peer - FIRST - 1);
        let is_repeated =
            flags.has(CommandFlags::REPEATED) && self.rules.routes_doubtful_requests();
        let is_resend = is_repeated || self.is_resent_order(&command);
        self.check_link_admits(&self.partitions.links[link_index], session, command, is_resend)?;
        let flags = flags.with(self.recovery_flag_for(command.bytes));
        queue_request(&mut self.partitions.links[link_index], command.bytes, 0, flags);
        Ok(())
    }

    /// Marks a request that must enter no order, because this partition is in recovery. Its own
    /// partition responds, since only that knows the original of a resend.
    pub(super) fn recovery_flag_for(&self, command: &[u8]) -> CommandFlags {
        let is_stopped = self.recovery.is_active()
            && self.rules.shares_recovery()
            && RequestKind::of(command).enters_orders()
            && !only_removes(command);
        if is_stopped { CommandFlags::IN_RECOVERY } else { CommandFlags::EMPTY }
    }

    /// Whether a request can go to a link now. Cancels and resends wait for one that is down.
    pub(super) fn check_link_admits(
        &self,
        link: &Link,
        session: SessionIndex,
        command: Inbound<'_>,
        is_resend: bool,
    ) -> Result<(), Obstacle> {
        let is_defined = self.is_defined_behind(link, session, command);
        let bytes_max =
            self.partitions.queue_bytes_max() / if command.kind.cancels() { 1 } else { 2 };
        let has_room = link.queued_bytes() < bytes_max || command.kind.is(Class::SessionMessage);
        let would_ignore_recovery = self.recovery_flag_for(command.bytes) != CommandFlags::EMPTY
            && !rules_of_link(self, link.peer).shares_recovery();
        Err(match link.is_up {
            true if would_ignore_recovery => {
                Obstacle::Rejected(BusinessRejectReason::PartitionDown)
            }
            false if !((command.kind.cancels() || is_resend) && is_defined && has_room) => {
                Obstacle::Rejected(BusinessRejectReason::PartitionDown)
            }
            true if !is_defined => Obstacle::Rejected(BusinessRejectReason::NotInPartition),
            true if link.is_suspended && command.kind.enters_orders() => {
                Obstacle::Rejected(BusinessRejectReason::NotAvailable)
            }
            true if !has_room => Obstacle::Throttled,
            _ => return Ok(()),
        })
    }

    /// Applies a request that partition 1 has passed on.
    pub(super) fn on_link_request(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        self.follow_rerouting(session, sink);
        if self.backlog.has_overdue_timers {
            self.fire_overdue_timers_of(session, sink);
        }
        if !self.begin_gather_part(session, command, command.head.gather_number(), sink) {
            return;
        }
        let link = &self.partitions.links[0];
        // Its owner may have cancelled an order while it waited. Rules 16 protect only some
        // sessions.
        let is_protected = self.rules.has_recovery()
            || self.partitions.routed[session.place()].cancel_after_ms.is_some();
        let is_delayed = link.received.count <= link.delayed && is_protected;
        if command.head.flags.has(CommandFlags::REPEATED) {
            if !self.postpone_if_needed(session, command, Numbering::Repeated, sink) {
                self.respond_to_repeated(session, command, sink);
            }
        } else if command.head.flags.has(CommandFlags::COUNTS) {
            let rows = self.count_positions(session, command);
            self.signal_gather(session, Signal::Count(rows), sink);
        } else if command.is_refused_replace() {
            self.pass_on_refused_replace(session, command, sink);
        } else if is_delayed && command.kind.enters_orders() {
            self.reject_unexecuted(session, command, BusinessRejectReason::Delayed, sink);
        } else if command.head.flags.has(CommandFlags::IN_RECOVERY)
            && (!self.recovery.is_active() || self.backlog.is_active)
            && !self.only_reduces(session, &command)
        {
            self.reject_unexecuted(session, command, BusinessRejectReason::PartitionDown, sink);
        } else if !self.reject_if_not_local(session, command, sink)
            && !self.postpone_if_needed(session, command, Numbering::New, sink)
        {
            self.execute_message(session, command, sink);
        }
    }

    /// Responds to an order that must not enter. A resend gets the fate of its original.
    fn reject_unexecuted(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        cause: BusinessRejectReason,
        sink: &mut Output<'_>,
    ) {
        if !self.is_resent_order(&command) {
            return self.reject_request(session, command, cause, sink);
        }
        let mut reason = BusinessRejectReason::ResendUnchecked;
        if let Some(cl_ord_id) = command.cl_ord_id() {
            if self.report_status_by_cl_ord_id(session, &cl_ord_id, sink) {
                return;
            }
            let earlier_use = self.find_cl_ord_id(self.cl_ord_id_key(session, &cl_ord_id));
            let may_exist = self.is_duplicate_cl_ord_id(session, earlier_use, &command)
                || self.backlog.requests.has_any_of(session)
                || self.sessions[session].has_waiting;
            if !may_exist {
                reason = cause;
            }
        }
        self.reject_request(session, command, reason, sink);
    }

    fn is_resent_order(&self, command: &Inbound<'_>) -> bool {
        command.poss_resend()
            && command.kind.enters_orders()
            && self.rules.routes_doubtful_requests()
    }

    /// Rejects the Logon of a session that belongs to partition 1. An SBE client gets no reason,
    /// because it may not know a new one.
    pub(crate) fn reject_remote_logon(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        if self.is_binary(session) {
            return self.send_to_gateway(
                session,
                command.conn(),
                &j::LogonRefused { reason: LOG_ON_AT_FIRST },
                sink,
            );
        }
        let logout = j::LogoutSent { reason: LOG_ON_AT_FIRST, ..Message::ZERO };
        self.send_to_connection(session, command.conn(), &logout, EventFlags::ADMIN, sink);
        let close = j::ConnectionClose { why: CloseWhy::Refused.into() };
        self.send_to_gateway(session, command.conn(), &close, sink);
    }

    /// The known instruments of any request.
    pub(super) fn named_instruments<'inbound>(
        &self,
        inbound: Inbound<'inbound>,
    ) -> impl Iterator<Item = InstrumentIndex> + use<'inbound> {
        let known = self.instruments.len();
        let commands = inbound.kind.batched(inbound.bytes).chain([inbound.bytes]);
        commands.flat_map(move |command| RequestKind::of(command).instruments(command, known))
    }
}

/// An OrderID contains the number of the partition that has issued it.
pub(crate) fn issuer_of(order_id: u64) -> u8 {
    (order_id >> SLOT_BITS) as u8 % PARTITIONS_MAX + 1
}

/// Queues a client's command as it is. `part` is the number of its gather, or 0.
pub(crate) fn queue_request(link: &mut Link, command: &[u8], part: u16, flags: CommandFlags) {
    link.push(FIRST, command.len(), |slot| {
        slot.copy_from_slice(command);
        let head = head_mut(slot);
        head.set_gather_number(part);
        head.flags = head.flags.with(flags);
    });
}

/// Whether partition 1 can have passed on this command.
pub(super) fn is_valid_request(command: &Inbound<'_>) -> bool {
    let kind = command.kind;
    let is_well_formed = kind.subject(command.bytes).is_some()
        && kind.batched(command.bytes).all(|order| j::NewOrder::decode(order).is_ok());
    // A TestRequest stands in for the other session messages.
    let is_forwarded = !kind.is(Class::SessionMessage) || kind == RequestKind::TestRequest;
    let counts = command.head.flags.has(CommandFlags::COUNTS);
    is_well_formed && is_forwarded && (!counts || kind == RequestKind::AccountQuery)
}
