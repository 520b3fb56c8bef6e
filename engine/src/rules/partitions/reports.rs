//! Queues the reports of remote sessions for partition 1, and relays them there.
//!
//! A relayed report gets its sequence number in partition 1, so message stores and resends treat it
//! like any other.

use crate::log::command::{GRANULE_BYTES, begin_slot, slot_bytes};
use crate::log::event::{DETAILS, Event, RELAYED, SINK_FREE_MIN, UNSTORED};
use crate::log::output::Output;
use crate::rules::emit::{Recipient, next_head};
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::Partitions;
use crate::state::partitions::gather::Response;
use crate::state::partitions::link::sender_of;
use crate::state::sessions::third_parties::Route;
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandFlags, CommandHead, EventFlags, EventHead};
use zerocopy::FromBytes;

/// Offset in its slot of the bytes that follow a `LinkReport`.
const BYTES_AT: usize = size_of::<MessageHeader>() + size_of::<j::LinkReport>();

/// A report on its way to a routed session.
#[derive(Clone, Copy)]
pub(crate) struct Relayed<'a> {
    pub(crate) session: SessionIndex,
    /// The partition that has written the report.
    pub(crate) partition: u8,
    /// The gather to which it responds; 0: none.
    pub(crate) part: u16,
    /// Log time of its partition.
    pub(crate) time: u64,
    pub(crate) flags: EventFlags,
    pub(crate) message: &'a [u8],
    /// The details that precede the report; empty: none.
    pub(crate) details: &'a [u8],
    pub(crate) route: Option<&'a Route>,
}

impl<'a> Relayed<'a> {
    /// `None`: the command is no valid `LinkReport`.
    pub(crate) fn of(command: &Inbound<'a>) -> Option<Self> {
        let (report, ..) = j::LinkReport::decode(command.bytes).ok()?;
        let (message, rest) =
            command.bytes.get(BYTES_AT..)?.split_at_checked(report.report_bytes.into())?;
        let (details, rest) = rest.split_at_checked(report.details_bytes.into())?;
        let route = Route::ref_from_bytes(rest.get(..report.route_bytes.into())?).ok();
        let is_resend = command.head.flags.has(CommandFlags::POSS_RESEND);
        (message.len().max(details.len()) <= Event::MESSAGE_BYTES_MAX).then_some(Self {
            session: SessionIndex::from_number(command.head.session.get())?,
            partition: sender_of(command.head)?,
            part: command.head.gather_number(),
            time: command.head.received.get(),
            flags: report.flags.with(RELAYED).with(if is_resend {
                EventFlags::POSS_RESEND
            } else {
                EventFlags::EMPTY
            }),
            message,
            details,
            route,
        })
    }

    pub(super) fn of_response(session: SessionIndex, response: &'a Response) -> Self {
        let Response { report, details, route, partition } = response;
        Self {
            session,
            partition: *partition,
            part: 0,
            time: report.head.received.get(),
            flags: report.head.flags,
            message: report.message(),
            details: details.as_ref().map_or(&[], Event::message),
            route: route.as_ref(),
        }
    }
}

impl Partitions {
    /// Queues a report of the fast path, which has neither details nor a third party.
    #[inline(always)]
    pub(crate) fn queue_plain_report(&mut self, event: &mut Event) {
        event.head.flags = event.head.flags.without(RELAYED);
        self.queue_report(&Relayed {
            session: SessionIndex(event.head.session.get() - 1),
            partition: self.number,
            part: 0,
            time: event.head.time.get(),
            flags: EventFlags::EMPTY,
            message: event.message(),
            details: &[],
            route: None,
        });
    }

    #[inline(always)]
    fn queue_report(&mut self, relayed: &Relayed<'_>) {
        let route = relayed.route.map_or(&[][..], |route| route.as_flattened());
        let pieces = [relayed.message, relayed.details, route];
        let length = BYTES_AT + pieces.iter().map(|piece| piece.len()).sum::<usize>();
        let mut head = CommandHead {
            session: relayed.session.number().into(),
            received: relayed.time.into(),
            ..CommandHead::ZERO
        };
        head.set_gather_number(relayed.part);

        self.links[0].push(self.number, length.next_multiple_of(GRANULE_BYTES), |slot| {
            let report: &mut j::LinkReport =
                begin_slot(&head, &mut slot[..slot_bytes::<j::LinkReport>()]);
            report.flags = relayed.flags;
            [report.report_bytes, report.details_bytes, report.route_bytes] =
                pieces.map(|piece| piece.len() as u8);
            let mut offset = BYTES_AT;
            for piece in pieces {
                slot[offset..offset + piece.len()].copy_from_slice(piece);
                offset += piece.len();
            }
        });
    }
}

impl Engine {
    /// Copies a remote session's report into the queue for partition 1.
    pub(crate) fn queue_remote_report(&mut self, event: &Event, third_party: u32) {
        if event.head.flags.has(EventFlags::ADMIN) {
            return; // A Logout that rejects a Logon here goes to the local connection.
        }
        let details = self.partitions.details;
        let route = self.third_parties.route(third_party);
        self.queue_relayed(&Relayed {
            session: SessionIndex(event.head.session.get() - 1),
            partition: self.partitions.number,
            part: 0,
            time: self.now,
            flags: event.head.flags.without(DETAILS).without(UNSTORED),
            message: event.message(),
            details: if event.has_details() { details.message() } else { &[] },
            route: route.as_ref(),
        });
    }

    /// Encodes a report as an entry of the link to partition 1.
    pub(super) fn queue_relayed(&mut self, relayed: &Relayed<'_>) {
        self.partitions.queue_report(relayed);
        if self.partitions.is_congested() {
            self.enforce_link_queue_limit();
        }
    }

    /// Rejections alone do not bound the queue, because open orders still trade. So the leader
    /// halts the partition at the limit. Rules 16 cancel the orders of remote sessions instead.
    fn enforce_link_queue_limit(&mut self) {
        self.update_fast_path();
        let bytes_max = self.partitions.queue_bytes_max();
        let link = &mut self.partitions.links[0];
        if self.rules.has_recovery() || link.has_overflowed || link.queued_bytes() <= bytes_max {
            return;
        }
        link.has_overflowed = true;
        for session in (0..self.sessions.len() as u32).map(SessionIndex) {
            if self.reports_over_link(session) {
                self.sessions[session].grace_ends = Some(self.now);
                self.schedule_session_timers(session);
            }
        }
    }

    /// Whether a long response to this session would take the room that orders need in the queue.
    pub(crate) fn lacks_room_for_query(&self, session: SessionIndex) -> bool {
        self.sessions[session].is_remote
            && self.rules.has_recovery()
            && self.partitions.links[0].queued_bytes() > self.partitions.queue_bytes_max() / 4
    }

    pub(super) fn on_link_reports(&mut self, command: Inbound<'_>, sink: &mut Output<'_>) {
        if let Some(unpacker) = &mut self.partitions.unpacker {
            unpacker.begin(command.bytes);
        }
        self.relay_packed_reports(sink);
    }

    pub(crate) fn has_packed_reports(&self) -> bool {
        self.partitions.unpacker.as_ref().is_some_and(|unpacker| unpacker.has_more())
    }

    /// Applies the next entries of a `LinkReports`. Like commands, they pause for the work that
    /// one of them leaves, and for a full sink.
    pub(crate) fn relay_packed_reports(&mut self, sink: &mut Output<'_>) {
        let mut unpacker = self.partitions.unpacker.take().expect("packed reports are not nested");
        while let Some(entry) = unpacker.next_entry().and_then(Inbound::of) {
            self.context.begin_command(entry.head);
            if sender_of(entry.head).is_some_and(|sender| self.count_entry(sender, entry)) {
                self.on_entry_of_session(entry, sink);
            }
            if self.has_work() || sink.free() < SINK_FREE_MIN {
                break;
            }
        }
        self.has_tasks |= unpacker.has_more();
        self.partitions.unpacker = Some(unpacker);
    }

    pub(super) fn on_link_report(&mut self, command: Inbound<'_>, sink: &mut Output<'_>) {
        let Some(report) = Relayed::of(&command) else { return }; // The carrier has checked it.
        if self.absorb_balance_report(&report, sink) {
            return;
        }
        if report.part == 0 {
            self.send_outdated_rows(&report, sink);
            return self.deliver_report(&report, sink);
        }
        let mut response =
            Response::new(report.message, report.details, report.route.copied(), report.partition);
        response.report.head.flags = report.flags;
        response.report.head.received = report.time.into();
        self.on_part_response(report.session, report.part, &response, sink);
    }

    /// Gives a report its sequence number, and sends it.
    pub(crate) fn deliver_report(&mut self, report: &Relayed<'_>, sink: &mut Output<'_>) {
        let Relayed { session, time, mut flags, message, details, route, .. } = *report;
        let third_party = route.and_then(|route| self.third_party_of(session, *route, sink));
        if !details.is_empty() && self.gets_details(session) {
            let event = sink.slot();
            let flags_of_details = if flags.has(RELAYED) { DETAILS.with(RELAYED) } else { DETAILS };
            event.head = EventHead { flags: flags_of_details, ..self.details_head(session) };
            event.set_encoded(details);
            self.counters.hash(event);
            sink.publish();
            flags = flags.with(DETAILS);
        }
        let event = sink.slot();
        let cause = EventHead { received: time.into(), ..self.head_of_command() };
        event.head = next_head(&mut self.sessions[session], session, flags, cause);
        event.set_encoded(message);
        let third_party = third_party.unwrap_or(0);
        if self.sessions[session].has_hours() {
            event.head.flags = flags;
            self.partitions.details.set_encoded(details);
            self.keep_undelivered(Recipient { session, third_party }, event);
        }
        self.hash_report(event, third_party);
        sink.publish();
    }
}
