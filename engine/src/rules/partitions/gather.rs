//! Runs a request that covers the venue: one part in each partition (`state/partitions/gather.rs`).
//!
//! - A cancel runs everywhere at once, and its part waits for a link that is down.
//! - A query runs in partition 1 last, and is rejected if a link is down.
//! - A session message follows a TestRequest to each partition whose link is up.
//!
//! Next: `merge.rs`, which makes one response of the parts'.

use super::routing::{
    Obstacle, PARTITION_DOWN, cancels, queue_request, waits_for_earlier_requests,
};
use crate::log::command::{GRANULE_BYTES, begin_slot, slot_bytes};
use crate::log::event::Conn;
use crate::log::output::Output;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::partitions::FIRST;
use crate::state::partitions::gather::{GATHERS_MAX, Gather, PartitionSet, Request, Stage};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AccountPart, CommandFlags, CommandHead};

const TEST_REQUEST_BYTES: usize = slot_bytes::<j::TestRequest>().next_multiple_of(GRANULE_BYTES);

impl Engine {
    /// `false`: the caller executes the request in this partition alone.
    pub(super) fn begin_gather(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        let is_session_message = waits_for_earlier_requests(m.template);
        // Partition 1 knows the instruments of the others.
        let needs_all = !is_session_message && m.template != j::InstrumentListRequest::TEMPLATE_ID;
        let (mut requested, mut obstacle) = (PartitionSet::default(), None);
        for link in &self.partitions.links {
            match self.admits(link, session, m) {
                Ok(()) => requested.add(link.peer),
                Err(found) if needs_all => obstacle = Some(found),
                Err(_) => {}
            }
        }
        let room = if is_session_message { 2 * GATHERS_MAX } else { GATHERS_MAX };
        let is_full = self.partitions.routed[session.place()].gathers.len() >= room;
        if is_full && is_session_message {
            return false;
        }
        if is_full {
            // A cancel still runs here. Its gather waits for no link, so it ends at once.
            (requested, obstacle) =
                (PartitionSet::default(), obstacle.or(Some(Obstacle::Throttled)));
        }
        if let Some(obstacle) = obstacle.filter(|_| !cancels(&m)) {
            self.reject_for(session, m, obstacle, sink);
            return true;
        }
        let stage = match () {
            () if cancels(&m) => Stage::Local,
            () if self.has_total(session, m) => Stage::Counting,
            () => Stage::Remote,
        };
        let request = Request::of(m.bytes).expect("it has no orders");
        let routed = &mut self.partitions.routed[session.place()];
        let (number, at) = (routed.next_gather(), routed.gathers.len());
        let total = match m.template {
            j::InstrumentListRequest::TEMPLATE_ID => self.instruments.len() as u32,
            _ => 0,
        };
        routed.gathers.push_back(Gather {
            participants: requested,
            total,
            ..Gather::new(number, stage, request)
        });
        self.send_parts(session, at);
        if stage == Stage::Local {
            self.gather_mut(session, at).waiting.add(FIRST);
            if let Some(obstacle) = obstacle {
                self.fail_gather(session, at, obstacle);
            }
            self.execute_part(session, m, number, sink);
        } else {
            self.check_gathers_of(session);
        }
        true
    }

    /// Whether each row of the response has the number of all rows, which nobody knows yet.
    fn has_total(&self, session: SessionIndex, m: Inbound<'_>) -> bool {
        m.template == j::AccountRequest::TEMPLATE_ID
            && self.gets_details(session)
            && matches!(
                m.get::<j::AccountRequest>().part.known(),
                Some(AccountPart::Positions | AccountPart::PositionsSubscribe)
            )
    }

    pub(super) fn gather_mut(&mut self, session: SessionIndex, at: usize) -> &mut Gather {
        &mut self.partitions.routed[session.place()].gathers[at]
    }

    fn send_parts(&mut self, session: SessionIndex, at: usize) {
        let partitions = &mut *self.partitions;
        let gather = &mut partitions.routed[session.place()].gathers[at];
        let mut test_request = [0; TEST_REQUEST_BYTES];
        let head = CommandHead { session: session.number().into(), ..CommandHead::ZERO };
        begin_slot::<j::TestRequest>(&head, &mut test_request);
        let command = match waits_for_earlier_requests(gather.request.template()) {
            true => &test_request,
            false => gather.request.bytes(),
        };
        let is_counting = gather.stage == Stage::Counting;
        let flags = if is_counting { CommandFlags::COUNTS } else { CommandFlags::EMPTY };
        for link in partitions.links.iter_mut().filter(|link| gather.participants.has(link.peer)) {
            queue_request(link, command, gather.number, flags);
        }
        gather.waiting = gather.participants;
    }

    /// Makes a request the current one again, as part `number` or 0. `false`: it is rejected.
    pub(super) fn begin_part(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        number: u16,
        sink: &mut Output<'_>,
    ) -> bool {
        (self.requester, self.received) = (session.number(), m.head.received.get());
        (self.on_behalf_of, self.part) = (0, number);
        self.has_tasks |= number != 0; // `end_command` ends the part.
        if m.is_on_behalf() {
            match self.third_party_of(session, self.route_of(&m), sink) {
                Some(number) => self.on_behalf_of = number,
                None => {
                    self.throttle(session, m, sink);
                    return false;
                }
            }
        }
        true
    }

    fn execute_part(
        &mut self,
        session: SessionIndex,
        m: Inbound<'_>,
        number: u16,
        sink: &mut Output<'_>,
    ) {
        if !self.begin_part(session, m, number, sink) || self.postpones(session, m, false, sink) {
            return;
        }
        match self.is_binary(session) {
            true => self.end_binary_flow(session, m, sink),
            false => self.execute(session, m, sink),
        }
    }

    /// Adds a session to those whose gathers may be able to continue.
    pub(super) fn check_gathers_of(&mut self, session: SessionIndex) {
        let (first, last) = self.tasks.gathers.unwrap_or((session.0, session.0));
        self.tasks_mut().gathers = Some((first.min(session.0), last.max(session.0)));
    }

    pub(super) fn check_all_gathers(&mut self) {
        if let Some(last) = (self.partitions.routed.len() as u32).checked_sub(1) {
            self.tasks_mut().gathers = Some((0, last));
        }
    }

    /// Takes the next step of one gather of the sessions in this range.
    pub(crate) fn continue_gathers(&mut self, first: u32, last: u32, sink: &mut Output<'_>) {
        let mut sessions = (first..=last).map(SessionIndex);
        let ready = sessions.find_map(|session| Some((session, self.ready_gather(session)?)));
        self.tasks.gathers = ready.map(|(session, _)| (session.0, last));
        let Some((session, at)) = ready else { return };
        let gather = self.gather_mut(session, at);
        let Gather { number, stage, request, .. } = *gather;
        let m = Inbound::of(request.bytes()).expect("it was read before");
        if waits_for_earlier_requests(m.template) {
            self.partitions.routed[session.place()].gathers.remove(at);
            if self.is_bound_to(session, m.conn()) {
                self.execute_part(session, m, 0, sink);
            }
        } else if stage == Stage::Counting {
            let own = self.count_positions(session, m);
            let gather = self.gather_mut(session, at);
            (gather.stage, gather.total) = (Stage::Remote, gather.total.saturating_add(own));
            self.send_parts(session, at);
        } else if stage == Stage::Remote {
            gather.stage = Stage::Local;
            gather.waiting.add(FIRST);
            self.execute_part(session, m, number, sink);
        } else {
            self.finish_gather(session, at, sink);
        }
    }

    /// A gather that waits for no part, and for no older gather that can still get here first.
    fn ready_gather(&self, session: SessionIndex) -> Option<usize> {
        let mut follows = false;
        self.partitions.routed[session.place()].gathers.iter().position(|gather| {
            let mut awaited = self.partitions.links.iter().filter(|it| gather.waiting.has(it.peer));
            let is_stalled = awaited.clone().any(|link| !link.is_up);
            let has_parts = match waits_for_earlier_requests(gather.request.template()) {
                true => awaited.all(|link| !link.is_up),
                false => gather.waiting.is_empty(),
            };
            let is_ready = has_parts && (gather.stage != Stage::Remote || !follows);
            follows |= gather.stage != Stage::Local && !is_stalled;
            is_ready
        })
    }

    /// The responses of the other partitions may be lost: no gather waits for them any more.
    pub(super) fn abandon_parts(&mut self) {
        for session in (0..self.partitions.routed.len() as u32).map(SessionIndex) {
            for at in 0..self.partitions.routed[session.place()].gathers.len() {
                let gather = self.gather_mut(session, at);
                let before = gather.waiting;
                (FIRST + 1..=super::PARTITIONS_MAX).for_each(|peer| gather.waiting.remove(peer));
                gather.participants = PartitionSet::default();
                if gather.waiting != before || gather.stage == Stage::Counting {
                    self.fail_gather(session, at, Obstacle::Rejected(PARTITION_DOWN));
                }
            }
        }
        self.check_all_gathers();
    }

    /// Whether the client of this connection has sent a Logout that waits for other partitions.
    pub(crate) fn has_gathered_logout(&self, session: SessionIndex, conn: Conn) -> bool {
        let gathers =
            self.partitions.routed.get(session.place()).into_iter().flat_map(|it| &it.gathers);
        let mut requests = gathers.filter_map(|gather| Inbound::of(gather.request.bytes()));
        requests.any(|m| m.template == j::Logout::TEMPLATE_ID && m.conn() == conn)
    }

    /// Whether the current list of instruments has this one. Partition 1 lists a foreign one, as
    /// closed, if its partition cannot.
    pub(crate) fn lists(&self, at: InstrumentIndex) -> bool {
        let stands_in = || {
            let link = self.partitions.link(self.partitions.homes[at.place()])?;
            let routed = self.partitions.routed.get(self.requester.checked_sub(1)? as usize)?;
            let gather = &routed.gathers[routed.position_of(self.part)?];
            Some(!gather.participants.has(link.peer) || at.0 >= link.defined.instruments)
        };
        (!self.is_foreign(at) || stands_in() == Some(true)) && !self.admin.archived.contains(&at.0)
    }
}
