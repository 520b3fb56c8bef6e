//! Decides which partition executes a request, and passes it there or rejects it.
//!
//! The rejects are `BusinessReject`s, which claim nothing about the state of an order.

use crate::log::command::Commands;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::request::instruments_of;
use crate::state::book::slot::SLOT_BITS;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::partitions::link::{Link, head_mut};
use crate::state::partitions::{FIRST, PARTITIONS_MAX};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AccountPart, CloseWhy, CommandFlags, EventFlags, LogoutReasonCode, MassActionType, RequestKind,
    Verdict,
};

/// Of a Logout: a routed session has tried another partition than the first.
pub const LOG_ON_AT_FIRST: LogoutReasonCode = LogoutReasonCode(18);

/// BusinessRejectReason: the disk of the order's partition is low.
const SUSPENDED: u8 = 4;
/// A direct session names a foreign instrument.
pub const OTHER_PARTITION: u8 = 101;
/// The reports of the order would go to a link whose queue is too long.
pub const LINK_CONGESTED: u8 = 102;
/// The request needs a partition whose link is down.
pub const PARTITION_DOWN: u8 = 103;
/// That partition has not defined the session or the instrument yet.
pub const NOT_IN_PARTITION: u8 = 104;
/// The orders or quotes of one request are for several partitions.
pub const SEVERAL_PARTITIONS: u8 = 105;
/// The order of a protected session has waited for a link that was down.
pub const DELAYED: u8 = 106;
/// A cancel for all partitions may have missed one. It was executed in partition 1.
pub const PARTLY_EXECUTED: u8 = 107;

/// Where a request of a routed session is executed.
enum Destination {
    One(u8),
    Every,
    /// Nowhere: it names instruments of several.
    Mixed,
}

/// Why a request cannot go to a link.
#[derive(Clone, Copy)]
pub(super) enum Obstacle {
    /// With this BusinessRejectReason.
    Rejected(u8),
    Throttled,
}

impl Engine {
    /// Passes on or rejects a request that is not for this partition alone. `false`: the caller
    /// executes it.
    #[inline(always)]
    pub(crate) fn diverts(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        self.partitions.are_defined() && self.route(session, m, sink)
    }

    #[inline(never)]
    fn route(&mut self, session: SessionIndex, m: Inbound<'_>, sink: &mut Output<'_>) -> bool {
        // A request that another session sends for this one covers that session's partition.
        if m.head.session.get() != session.number() || !self.is_routed_here(session) {
            return self.rejects_here(session, m, sink);
        }
        let obstacle = match self.destination(m) {
            Destination::One(FIRST) => return false,
            Destination::One(peer) => self.forward(session, m, peer, CommandFlags::EMPTY).err(),
            Destination::Every => return self.begin_gather(session, m, sink),
            Destination::Mixed => Some(Obstacle::Rejected(SEVERAL_PARTITIONS)),
        };
        if let Some(obstacle) = obstacle {
            self.reject_for(session, m, obstacle, sink);
        }
        true
    }

    /// The same for a repeated SBE request, which requests the state of its orders.
    pub(crate) fn diverts_repeated(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        if !self.is_routed_here(session) || m.verdict() != Verdict::Fine {
            return false;
        }
        let Destination::One(peer @ 2..) = self.destination(m) else { return false };
        if self.forward(session, m, peer, CommandFlags::REPEATED).is_err() {
            self.reject_repeated(session, m, sink);
        }
        true
    }

    /// Rejects a request that this partition cannot execute by itself.
    pub(super) fn rejects_here(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        let is_foreign = self.named_instruments(m).any(|at| self.is_foreign(at));
        let reason = if is_foreign && !m.is_from_link() {
            OTHER_PARTITION
        } else if enters_orders(&m)
            && self.partitions.is_congested()
            && self.reports_over_link(session)
        {
            LINK_CONGESTED
        } else {
            return false;
        };
        self.reject_request(session, m, reason, sink);
        true
    }

    pub(super) fn reject_for(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        obstacle: Obstacle,
        sink: &mut Output<'_>,
    ) {
        match obstacle {
            Obstacle::Rejected(reason) => self.reject_request(session, m, reason, sink),
            Obstacle::Throttled => self.throttle(session, m, sink),
        }
    }

    fn destination(&self, m: Inbound<'_>) -> Destination {
        let order_id = match m.template {
            j::CancelOrder::TEMPLATE_ID => m.get::<j::CancelOrder>().order_id.get(),
            j::ReplaceOrder::TEMPLATE_ID => m.get::<j::ReplaceOrder>().order_id.get(),
            j::OrderStatusRequest::TEMPLATE_ID => m.read::<j::OrderStatusRequest>().order_id.get(),
            _ => 0,
        };
        let issuer = (order_id >> SLOT_BITS) as u8 % PARTITIONS_MAX + 1;
        if order_id != 0 && issuer <= self.partitions.count {
            return Destination::One(issuer);
        }
        if self.covers_venue(m) {
            return Destination::Every;
        }
        let mut homes = self.named_instruments(m).map(|at| self.partitions.homes[at.place()]);
        let home = homes.next().unwrap_or(FIRST);
        if homes.all(|other| other == home) { Destination::One(home) } else { Destination::Mixed }
    }

    fn covers_venue(&self, m: Inbound<'_>) -> bool {
        match m.template {
            j::MassAction::TEMPLATE_ID => {
                let action = m.get::<j::MassAction>();
                action.instrument.get() == 0 || action.action != MassActionType::Cancel.into()
            }
            j::QuoteCancel::TEMPLATE_ID => m.get::<j::QuoteCancel>().instrument.get() == 0,
            j::OrderMassStatusRequest::TEMPLATE_ID | j::InstrumentListRequest::TEMPLATE_ID => {
                self.queried_instrument(m) == 0
            }
            // The ClOrdID alone is enough.
            j::OrderStatusRequest::TEMPLATE_ID => self.named_instruments(m).next().is_none(),
            j::AccountRequest::TEMPLATE_ID => {
                let details = self.extension(&m).unwrap_or(j::RequestDetails::ZERO);
                let part = m.get::<j::AccountRequest>().part.known();
                let is_once = matches!(part, Some(AccountPart::Positions | AccountPart::Trades))
                    && details.kind == RequestKind::Plain.into();
                details.instrument.get() == 0 || !is_once
            }
            j::ListRequest::TEMPLATE_ID => true,
            _ => waits_for_earlier_requests(m.template),
        }
    }

    /// Queues a request for one partition.
    fn forward(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        peer: u8,
        flags: CommandFlags,
    ) -> Result<(), Obstacle> {
        let at = usize::from(peer - FIRST - 1);
        self.admits(&self.partitions.links[at], session, m)?;
        queue_request(&mut self.partitions.links[at], m.bytes, 0, flags);
        Ok(())
    }

    /// Whether a request can go to a link now. Cancels wait for one that is down.
    pub(super) fn admits(
        &self,
        link: &Link,
        session: SessionIndex,
        m: Inbound<'_>,
    ) -> Result<(), Obstacle> {
        let is_defined = session.0 < link.defined.sessions
            && self.named_instruments(m).all(|at| at.0 < link.defined.instruments);
        let bytes_max = self.partitions.queue_bytes_max() / if cancels(&m) { 1 } else { 2 };
        let has_room = link.queued_bytes() < bytes_max || waits_for_earlier_requests(m.template);
        Err(match link.is_up {
            false if !(cancels(&m) && is_defined && has_room) => Obstacle::Rejected(PARTITION_DOWN),
            true if !is_defined => Obstacle::Rejected(NOT_IN_PARTITION),
            true if link.is_suspended && enters_orders(&m) => Obstacle::Rejected(SUSPENDED),
            true if !has_room => Obstacle::Throttled,
            _ => return Ok(()),
        })
    }

    /// Applies a request that partition 1 has passed on.
    pub(super) fn on_link_request(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        if self.backlog.has_overdue_timers {
            self.fire_overdue_timers_of(session, sink);
        }
        if !self.begin_part(session, m, m.head.gather_number(), sink) {
            return;
        }
        let link = &self.partitions.links[0];
        // Its protection may have been due meanwhile.
        let is_delayed = link.received.count <= link.delayed
            && self.partitions.routed[session.place()].cancel_after_ms.is_some();
        if m.head.flags.has(CommandFlags::REPEATED) {
            if !self.postpones(session, m, true, sink) {
                self.respond_to_repeated(session, m, sink);
            }
        } else if m.head.flags.has(CommandFlags::COUNTS) {
            let total = self.count_positions(session, m).into();
            let count = j::RequestDetails { total, ..Message::ZERO };
            self.reply(session, &count, EventFlags::EMPTY, sink);
        } else if is_delayed && enters_orders(&m) {
            self.reject_request(session, m, DELAYED, sink);
        } else if !self.rejects_here(session, m, sink) && !self.postpones(session, m, false, sink) {
            self.execute(session, m, sink);
        }
    }

    /// SBE has no reason for this: its clients may not know a new one.
    pub(crate) fn reject_remote_logon(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) {
        if self.is_binary(session) {
            return self.control(
                session,
                m.conn(),
                &j::LogonRefused { reason: LOG_ON_AT_FIRST },
                sink,
            );
        }
        let logout = j::LogoutSent { reason: LOG_ON_AT_FIRST, ..Message::ZERO };
        self.report_to(session, m.conn(), &logout, EventFlags::ADMIN, sink);
        let close = j::ConnectionClose { why: CloseWhy::Refused.into() };
        self.control(session, m.conn(), &close, sink);
    }

    /// The known instruments of any request.
    fn named_instruments<'m>(
        &self,
        m: Inbound<'m>,
    ) -> impl Iterator<Item = InstrumentIndex> + use<'m> {
        let known = self.instruments.len();
        let batched = (m.template == j::OrderBatch::TEMPLATE_ID)
            .then(|| m.bytes.get(m.head.extension_offset()..));
        let commands = Commands::new(batched.flatten().unwrap_or_default()).chain([m.bytes]);
        let queried = InstrumentIndex::from_number(self.queried_instrument(m));
        let queried = queried.filter(|at| at.place() < known);
        commands.flat_map(move |command| instruments_of(command, known)).chain(queried)
    }

    /// 0: the request is no query for one instrument.
    fn queried_instrument(&self, m: Inbound<'_>) -> u32 {
        let number = match m.template {
            j::OrderStatusRequest::TEMPLATE_ID => m.read::<j::OrderStatusRequest>().instrument,
            j::OrderMassStatusRequest::TEMPLATE_ID => {
                m.get::<j::OrderMassStatusRequest>().instrument
            }
            j::InstrumentListRequest::TEMPLATE_ID => m.get::<j::InstrumentListRequest>().instrument,
            j::AccountRequest::TEMPLATE_ID => {
                self.extension(&m).unwrap_or(j::RequestDetails::ZERO).instrument
            }
            _ => 0.into(),
        };
        number.get()
    }
}

/// Queues a client's command as it is. `part` is the number of its gather, or 0.
pub(super) fn queue_request(link: &mut Link, command: &[u8], part: u16, flags: CommandFlags) {
    link.push(FIRST, command.len(), |slot| {
        slot.copy_from_slice(command);
        let head = head_mut(slot);
        head.set_gather_number(part);
        head.flags = head.flags.with(flags);
    });
}

/// Whether partition 1 can have passed on this command.
pub(super) fn is_valid_request(m: &Inbound<'_>) -> bool {
    fn is<M: Message>(m: &Inbound<'_>) -> bool {
        M::decode(m.bytes).is_ok()
    }
    let is_order = |command| Inbound::of(command).is_some_and(|m| is::<j::NewOrder>(&m));
    let batch = || Commands::new(m.bytes.get(m.head.extension_offset()..).unwrap_or_default());
    let is_known = match m.template {
        j::NewOrder::TEMPLATE_ID => is::<j::NewOrder>(m),
        j::CancelOrder::TEMPLATE_ID => is::<j::CancelOrder>(m),
        j::ReplaceOrder::TEMPLATE_ID => is::<j::ReplaceOrder>(m),
        j::NewOrderList::TEMPLATE_ID => j::NewOrderList::view(m.bytes).is_ok(),
        j::OrderBatch::TEMPLATE_ID => batch().all(is_order),
        j::MassQuote::TEMPLATE_ID => j::MassQuote::view(m.bytes).is_ok(),
        j::QuoteCancel::TEMPLATE_ID => is::<j::QuoteCancel>(m),
        j::MassAction::TEMPLATE_ID => is::<j::MassAction>(m),
        j::ListRequest::TEMPLATE_ID => is::<j::ListRequest>(m),
        j::OrderStatusRequest::TEMPLATE_ID => is::<j::OrderStatusRequest>(m),
        j::OrderMassStatusRequest::TEMPLATE_ID => is::<j::OrderMassStatusRequest>(m),
        j::InstrumentListRequest::TEMPLATE_ID => is::<j::InstrumentListRequest>(m),
        j::AccountRequest::TEMPLATE_ID => is::<j::AccountRequest>(m),
        j::TestRequest::TEMPLATE_ID => is::<j::TestRequest>(m),
        _ => false,
    };
    let may_count = m.template == j::AccountRequest::TEMPLATE_ID;
    is_known && (may_count || !m.head.flags.has(CommandFlags::COUNTS))
}

fn enters_orders(m: &Inbound<'_>) -> bool {
    matches!(
        m.template,
        j::NewOrder::TEMPLATE_ID
            | j::ReplaceOrder::TEMPLATE_ID
            | j::NewOrderList::TEMPLATE_ID
            | j::OrderBatch::TEMPLATE_ID
            | j::MassQuote::TEMPLATE_ID
    )
}

/// Includes blocks, and the unblocks that must follow them.
pub(super) fn cancels(m: &Inbound<'_>) -> bool {
    let templates =
        [j::CancelOrder::TEMPLATE_ID, j::MassAction::TEMPLATE_ID, j::QuoteCancel::TEMPLATE_ID];
    templates.contains(&m.template) || m.cancels_list()
}

/// Whether it is a session message that follows everything that its session has requested.
pub(super) fn waits_for_earlier_requests(template: u16) -> bool {
    [j::TestRequest::TEMPLATE_ID, j::Logout::TEMPLATE_ID, j::FinishedSending::TEMPLATE_ID]
        .contains(&template)
}
