//! The rings between a gateway and the resender: requests and missed reports in, pieces out.

use super::missed::MissedReport;
use crate::derived::message_store::MessageStoreId;
use engine::Event;
use engine::log::event::UNSTORED;
use std::collections::VecDeque;
use sys::Doorbell;
use zerocopy::FromZeros;

/// Messages in one piece of a message store.
pub const PIECE_MESSAGES: usize = 64;
/// Missed reports and their details that may be on their way to the resender.
const MISSED_EVENTS: usize = 2048;

/// A request of a gateway for messages `from` to `to`, of which it gets at most one piece.
#[derive(Clone, Copy, Debug)]
pub struct PieceRequest {
    /// Returned with the piece.
    pub ticket: u64,
    /// The message store.
    pub id: MessageStoreId,
    /// First number.
    pub from: u64,
    /// Last number.
    pub to: u64,
}

impl PieceRequest {
    /// A unique ticket: `count` rises, `slot` is the connection's slot.
    pub fn ticket(count: u64, slot: u16) -> u64 {
        count << 16 | u64::from(slot)
    }

    pub(super) fn slot(&self) -> u16 {
        self.ticket as u16
    }
}

/// Messages with consecutive numbers, or the one report that stands for skipped numbers.
#[derive(Clone)]
pub struct Piece {
    /// Ticket of the request.
    pub ticket: u64,
    /// Valid entries of `messages`; 0: the message store cannot be read, and the connection ends.
    pub count: usize,
    /// The messages, each behind its details if it has any.
    pub messages: [Event; PIECE_MESSAGES],
}

impl Piece {
    pub(super) fn empty(ticket: u64) -> Self {
        Self { ticket, count: 0, messages: [Event::new_zeroed(); PIECE_MESSAGES] }
    }

    /// Appends as many reports as fit.
    pub(super) fn extend<'a>(&mut self, reports: impl Iterator<Item = &'a MissedReport>) {
        for MissedReport { report, details } in reports {
            let place = self.count + usize::from(details.is_some());
            if place >= PIECE_MESSAGES {
                break;
            }
            if let Some(details) = details {
                self.messages[self.count] = **details;
            }
            self.messages[place] = *report;
            self.count = place + 1;
        }
    }

    /// The reports with their details.
    pub fn reports(&self) -> impl Iterator<Item = (&Event, Option<&Event>)> {
        let mut events = self.messages.iter().take(self.count);
        std::iter::from_fn(move || {
            let first = events.next()?;
            Some(if first.is_details() { (events.next()?, Some(first)) } else { (first, None) })
        })
    }
}

/// The gateway's end of the channel to the resender.
pub struct MessageStoreClient {
    requests: rtrb::Producer<PieceRequest>,
    missed: rtrb::Producer<Event>,
    /// Doorbell of the thread that serves resends.
    bell: Option<Doorbell>,
    /// Requested pieces.
    pub pieces: rtrb::Consumer<Piece>,
}

impl MessageStoreClient {
    /// Sets the doorbell of the thread that serves resends.
    pub fn wakes(&mut self, resender: Doorbell) {
        self.bell = Some(resender);
    }

    /// Passes on a report that its client is likely to request soon. If the ring is full, that
    /// request waits for the shadow engine.
    #[cold]
    pub fn offer_missed(&mut self, report: &Event, details: Option<&Event>) {
        if report.head.flags.has(UNSTORED) || self.missed.slots() < 2 {
            return;
        }
        for event in details.into_iter().chain([report]) {
            let _ = self.missed.push(*event);
        }
        if self.missed.slots() < MISSED_EVENTS / 2
            && let Some(bell) = &self.bell
        {
            bell.ring();
        }
    }

    /// Sends a request; at most one per connection may be open. `false`: no room.
    pub fn request(&mut self, request: PieceRequest) -> bool {
        let requested = self.requests.push(request).is_ok();
        if let Some(bell) = &self.bell {
            bell.ring();
        }
        requested
    }
}

/// The resender's end of the channel.
pub struct MessageStoreServer {
    pub(super) requests: rtrb::Consumer<PieceRequest>,
    pub(super) missed: rtrb::Consumer<Event>,
    /// The details of the next report in `missed`.
    pub(super) details: Option<Event>,
    pub(super) pieces: rtrb::Producer<Piece>,
    /// Requests for messages that are in the log, but that the shadow engine has not reached yet.
    pub(super) waiting: VecDeque<PieceRequest>,
}

/// A channel with room for `connections_max` requests.
pub fn message_store_channel(connections_max: usize) -> (MessageStoreClient, MessageStoreServer) {
    let (request_in, request_out) = rtrb::RingBuffer::new(connections_max);
    let (missed_in, missed_out) =
        sys::populate::allocations_of(|| rtrb::RingBuffer::new(MISSED_EVENTS));
    let (piece_in, piece_out) = rtrb::RingBuffer::new(connections_max);
    (
        MessageStoreClient {
            requests: request_in,
            missed: missed_in,
            bell: None,
            pieces: piece_out,
        },
        MessageStoreServer {
            requests: request_out,
            missed: missed_out,
            details: None,
            pieces: piece_in,
            waiting: VecDeque::new(),
        },
    )
}
