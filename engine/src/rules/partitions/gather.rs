//! Runs a request that covers the venue: one part in each partition (`state/partitions/gather.rs`).
//!
//! - A cancel runs everywhere at once, and its part waits for a link that is down.
//! - A query runs in partition 1 last, and is rejected if a link is down.
//! - A session message follows a TestRequest to each partition whose link is up.
//!
//! Next: `merge.rs`, which makes one response of the parts'.

use super::routing::{Obstacle, queue_request};
use crate::log::command::{GRANULE_BYTES, begin_slot, slot_bytes};
use crate::log::event::Conn;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::partitions::FIRST;
use crate::state::partitions::gather::{GATHERS_MAX, Gather, PartitionSet, Request, Stage};
use crate::state::request_context::Requester;
use crate::state::request_kind::{Class, Numbering, RequestKind};
use crate::state::tasks::SessionRange;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AccountPart, BusinessRejectReason, CommandFlags, CommandHead};

const TEST_REQUEST_BYTES: usize = slot_bytes::<j::TestRequest>().next_multiple_of(GRANULE_BYTES);

impl Engine {
    /// Starts a gather for a request. `false`: the caller executes it in this partition alone.
    pub(super) fn begin_gather(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        peers: PartitionSet,
        sink: &mut Output<'_>,
    ) -> bool {
        // 1. Find the partitions that can participate.
        let is_session_message = command.kind.is(Class::SessionMessage);
        // Partition 1 knows the instruments of the others.
        let needs_all = !is_session_message && command.kind != RequestKind::InstrumentList;
        let mut participants = PartitionSet::default();
        let mut obstacle = None;
        for link in self.partitions.links.iter().filter(|link| peers.has(link.peer)) {
            match self.check_link_admits(link, session, command, false) {
                Ok(()) => participants.add(link.peer),
                Err(found) if needs_all => obstacle = Some(found),
                Err(_) => {}
            }
        }

        // 2. Reject the request if one is missing, or if the session has too many gathers.
        let gathers_max = if is_session_message { 2 * GATHERS_MAX } else { GATHERS_MAX };
        let is_full = self.partitions.routed[session.place()].gathers.len() >= gathers_max;
        if is_full && is_session_message {
            return false;
        }
        if is_full {
            // A cancel still runs here. Its gather waits for no link, so it ends at once.
            participants = PartitionSet::default();
            obstacle = obstacle.or(Some(Obstacle::Throttled));
        }
        if let Some(obstacle) = obstacle
            && (!command.kind.cancels() || command.kind.is(Class::Amendment))
        {
            self.reject_for_obstacle(session, command, obstacle, sink);
            return true;
        }

        // 3. Store the gather, and start its parts.
        let stage = if command.kind.cancels() || command.kind.is(Class::Amendment) {
            Stage::Local
        } else if self.needs_row_count(session, command) {
            Stage::Counting
        } else {
            Stage::Remote
        };
        let request = Request::of(command.bytes).expect("a gathered request has no orders");
        let routed = &mut self.partitions.routed[session.place()];
        let number = routed.next_gather();
        let position = routed.gathers.len();
        let total = match command.kind {
            RequestKind::InstrumentList => self.instruments.len() as u32,
            _ => 0,
        };
        routed.gathers.push_back(Gather {
            participants,
            total,
            ..Gather::new(number, stage, request)
        });
        self.send_gather_parts(session, position);
        if stage == Stage::Local {
            self.gather_mut(session, position).waiting.add(FIRST);
            if let Some(obstacle) = obstacle {
                self.fail_gather(session, position, obstacle);
            }
            self.execute_gather_part(session, command, number, sink);
        } else {
            self.schedule_gathers_of(session);
        }
        true
    }

    /// Whether each row of the response states the number of all rows, so that they must be counted
    /// first.
    fn needs_row_count(&self, session: SessionIndex, command: Inbound<'_>) -> bool {
        command.kind == RequestKind::AccountQuery
            && self.gets_details(session)
            && matches!(
                command.get::<j::AccountRequest>().part.known(),
                Some(AccountPart::Positions | AccountPart::PositionsSubscribe)
            )
    }

    pub(super) fn gather_mut(&mut self, session: SessionIndex, position: usize) -> &mut Gather {
        &mut self.partitions.routed[session.place()].gathers[position]
    }

    /// Queues the gather's request for each other partition that participates.
    fn send_gather_parts(&mut self, session: SessionIndex, position: usize) {
        debug_assert!(self.partitions.number == FIRST, "only partition 1 gathers");
        let request = &self.partitions.routed[session.place()].gathers[position].request;
        let recovery_flag = self.recovery_flag_for(request.bytes());
        let partitions = &mut *self.partitions;
        let gather = &mut partitions.routed[session.place()].gathers[position];
        let mut test_request = [0; TEST_REQUEST_BYTES];
        let head = CommandHead { session: session.number().into(), ..CommandHead::ZERO };
        begin_slot::<j::TestRequest>(&head, &mut test_request);
        let command = if gather.request.kind().is(Class::SessionMessage) {
            &test_request
        } else {
            gather.request.bytes()
        };
        let is_counting = gather.stage == Stage::Counting;
        let flags = if is_counting { CommandFlags::COUNTS } else { recovery_flag };
        for link in partitions.links.iter_mut().filter(|link| gather.participants.has(link.peer)) {
            queue_request(link, command, gather.number, flags);
        }
        gather.waiting = gather.participants;
    }

    /// Makes a request the current one again, as part `number` or 0. `false`: it is rejected.
    pub(super) fn begin_gather_part(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        number: u16,
        sink: &mut Output<'_>,
    ) -> bool {
        let requester = Requester::new(session, command.head.received.get());
        self.begin_request(Requester { part: number, ..requester }, command.head);
        let has_room = self.read_route(session, &command, sink);
        if !has_room {
            self.reject_throttled(session, command, sink);
        }
        has_room
    }

    /// Executes this partition's part of a gather.
    fn execute_gather_part(
        &mut self,
        session: SessionIndex,
        command: Inbound<'_>,
        number: u16,
        sink: &mut Output<'_>,
    ) {
        if !self.begin_gather_part(session, command, number, sink)
            || self.postpone_if_needed(session, command, Numbering::New, sink)
        {
            return;
        }
        if self.is_binary(session) {
            self.end_binary_flow(session, command, sink)
        } else {
            self.execute_message(session, command, sink)
        }
    }

    /// Adds a session to those whose gathers may be able to continue.
    pub(super) fn schedule_gathers_of(&mut self, session: SessionIndex) {
        let range =
            self.tasks_mut().gathers.get_or_insert(SessionRange { first: session, last: session });
        range.first = range.first.min(session);
        range.last = range.last.max(session);
    }

    pub(super) fn schedule_all_gathers(&mut self) {
        if let Some(last) = (self.partitions.routed.len() as u32).checked_sub(1) {
            self.tasks_mut().gathers =
                Some(SessionRange { first: SessionIndex(0), last: SessionIndex(last) });
        }
    }

    /// Takes the next step of one gather of the sessions in this range.
    pub(crate) fn continue_gathers(&mut self, range: SessionRange, sink: &mut Output<'_>) {
        let mut sessions = (range.first.0..=range.last.0).map(SessionIndex);
        let ready = sessions.find_map(|session| Some((session, self.ready_gather(session)?)));
        self.tasks.gathers = ready.map(|(first, _)| SessionRange { first, ..range });
        let Some((session, position)) = ready else { return };
        let gather = self.gather_mut(session, position);
        let Gather { number, stage, request, .. } = *gather;
        let command = Inbound::stored(request.bytes());
        if command.kind.is(Class::SessionMessage) {
            self.partitions.routed[session.place()].gathers.remove(position);
            if self.is_bound_to(session, command.conn()) {
                self.execute_gather_part(session, command, 0, sink);
            }
        } else if stage == Stage::Counting {
            let own_rows = self.count_positions(session, command);
            let gather = self.gather_mut(session, position);
            gather.stage = Stage::Remote;
            gather.total = gather.total.saturating_add(own_rows);
            self.send_gather_parts(session, position);
        } else if stage == Stage::Remote {
            gather.stage = Stage::Local;
            gather.waiting.add(FIRST);
            self.execute_gather_part(session, command, number, sink);
        } else {
            self.finish_gather(session, position, sink);
        }
    }

    /// The position of a gather whose parts have ended. Its local part must not overtake that of an
    /// older gather, unless the older one waits for a link that is down.
    fn ready_gather(&self, session: SessionIndex) -> Option<usize> {
        let mut follows_older_gather = false;
        self.partitions.routed[session.place()].gathers.iter().position(|gather| {
            let mut awaited =
                self.partitions.links.iter().filter(|link| gather.waiting.has(link.peer));
            let is_stalled = awaited.clone().any(|link| !link.is_up);
            let are_parts_done = if gather.request.kind().is(Class::SessionMessage) {
                awaited.all(|link| !link.is_up)
            } else {
                gather.waiting.is_empty()
            };
            let is_ready =
                are_parts_done && (gather.stage != Stage::Remote || !follows_older_gather);
            follows_older_gather |= gather.stage != Stage::Local && !is_stalled;
            is_ready
        })
    }

    /// Stops waiting for the other partitions, whose responses may be lost.
    pub(super) fn abandon_remote_parts(&mut self) {
        for session in (0..self.partitions.routed.len() as u32).map(SessionIndex) {
            for position in 0..self.partitions.routed[session.place()].gathers.len() {
                let gather = self.gather_mut(session, position);
                let before = gather.waiting;
                (FIRST + 1..=super::PARTITIONS_MAX).for_each(|peer| gather.waiting.remove(peer));
                gather.participants = PartitionSet::default();
                if gather.waiting != before || gather.stage == Stage::Counting {
                    self.fail_gather(
                        session,
                        position,
                        Obstacle::Rejected(BusinessRejectReason::PartitionDown),
                    );
                }
            }
        }
        self.schedule_all_gathers();
    }

    /// Whether the client of this connection has sent a Logout that waits for other partitions.
    pub(crate) fn has_gathered_logout(&self, session: SessionIndex, conn: Conn) -> bool {
        let gathers = self
            .partitions
            .routed
            .get(session.place())
            .into_iter()
            .flat_map(|routed| &routed.gathers);
        let mut requests = gathers.filter_map(|gather| Inbound::of(gather.request.bytes()));
        requests.any(|command| command.kind == RequestKind::Logout && command.conn() == conn)
    }

    /// Whether the current list of instruments has this one. Partition 1 lists a foreign one, as
    /// closed, if its partition cannot.
    pub(crate) fn lists_instrument(&self, instrument: InstrumentIndex) -> bool {
        let stands_in = || {
            let link = self.partitions.link(self.partitions.homes[instrument.place()])?;
            let requester = self.context.requester();
            let routed = self.partitions.routed.get(requester.session.checked_sub(1)? as usize)?;
            let gather = &routed.gathers[routed.position_of(requester.part)?];
            Some(!gather.participants.has(link.peer) || instrument.0 >= link.defined.instruments)
        };
        (!self.is_in_other_partition(instrument) || stands_in() == Some(true))
            && !self.admin.archived.contains(&instrument.0)
    }
}
