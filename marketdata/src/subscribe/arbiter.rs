//! Merges two lines into one sequence of messages: each once, in order, with every gap reported.
//!
//! Both lines carry the same packets. The first copy of a message counts, the second is a
//! duplicate. A packet after a gap is held for a while, because the other line or a retransmission
//! (`gap_recovery.rs`) may still deliver what is missing. After that, or when too many bytes are
//! held, the gap is reported as lost. A heartbeat has the sequence of the next message, so a loss
//! at the end is detected as well. Next: `subscriber.rs`, which uses the messages.

use crate::gap_recovery::{GapRecovery, GapRequest, GapRequestLimits, Verdict, Way};
use crate::packet::Packet;
use sbe_schemas::types::PacketFlags;
use std::collections::BTreeMap;

/// A packet that is this much newer than all before, but has a lower sequence, comes from a venue
/// that was restarted with a new log but the old epoch. Far above the skew between two lines.
const BEGAN_ANEW_NS: u64 = 1_000_000_000;

/// Output of the arbiter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arrival<'a> {
    /// The first packet has arrived. From here on, every message is delivered or reported as lost.
    Joined {
        /// Sequence of the first message.
        sequence: u64,
    },
    /// The next message.
    Message {
        /// Its sequence.
        sequence: u64,
        /// Time of its packet's batch, nanoseconds UTC.
        time: u64,
        /// SBE header and body.
        bytes: &'a [u8],
    },
    /// The next message is late on both lines, and was requested; or both lines are silent.
    Doubt,
    /// The late messages have arrived; nothing is missing.
    Whole,
    /// These messages arrived neither on a line nor by retransmission.
    Lost {
        /// First lost message.
        from: u64,
        /// First message after the gap.
        to: u64,
    },
}

/// Result of a packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PacketOutcome {
    /// It had new messages, which were delivered.
    Fresh,
    /// It has no message; its sequence was recorded.
    Heartbeat,
    /// The other line was faster.
    Duplicate,
    /// It is held until the messages before it arrive.
    Held,
    /// Its sequences exceed the range of u64.
    Senseless,
}

/// The arbiter; see the top of this file.
#[derive(Debug)]
pub struct Arbiter {
    recovery: GapRecovery,
    held_bytes_max: usize,
    /// Sequence of the next message to deliver; `None` before the first packet.
    expected: Option<u64>,
    /// The sender has published everything below this sequence. If it is above `expected`, there is
    /// a gap.
    published_to: u64,
    /// Packets after the gap, by first sequence, with their time of arrival.
    held: BTreeMap<u64, (u64, Vec<u8>)>,
    held_bytes: usize,
    /// Latest time of any packet.
    time_last: u64,
    /// `Doubt` was the last event reported.
    is_doubted: bool,
    /// The packets are in order, but old. They end no doubt.
    is_behind: bool,
}

impl Arbiter {
    /// Before the first packet. A gap stays open while at most `held_bytes_max` bytes are held
    /// behind it: for `wait_ns`, or according to `request` if retransmission is available.
    pub fn new(wait_ns: u64, request: GapRequestLimits, held_bytes_max: usize) -> Self {
        Self {
            recovery: GapRecovery::new(request, wait_ns),
            held_bytes_max,
            expected: None,
            published_to: 0,
            held: BTreeMap::new(),
            held_bytes: 0,
            time_last: 0,
            is_doubted: false,
            is_behind: false,
        }
    }

    /// Sequence of the next message; `None` before the first packet.
    pub fn expected(&self) -> Option<u64> {
        self.expected
    }

    /// Whether the packet comes from a venue that has restarted at sequence 1 without a new epoch.
    pub fn began_anew(&self, packet: &Packet<'_>) -> bool {
        let sequence = packet.header.sequence.get();
        let time = packet.header.time.get();
        self.expected.is_some_and(|expected| sequence < expected)
            && time > self.time_last.saturating_add(BEGAN_ANEW_NS)
    }

    /// Handles a packet of either line; `raw` has the bytes of the packet.
    pub fn on_packet(
        &mut self,
        packet: &Packet<'_>,
        raw: &[u8],
        now: u64,
        give: &mut impl FnMut(Arrival<'_>),
    ) -> PacketOutcome {
        let start = packet.header.sequence.get();
        let count = u64::from(packet.header.message_count.get());
        let Some(end) = start.checked_add(count) else { return PacketOutcome::Senseless };
        self.time_last = self.time_last.max(packet.header.time.get());
        let expected = match self.expected {
            Some(expected) => expected,
            None => {
                self.is_doubted = false;
                give(Arrival::Joined { sequence: start });
                self.expected = Some(start);
                start
            }
        };
        let was_whole = expected >= self.published_to;
        self.published_to = self.published_to.max(end);
        if was_whole && expected < start {
            self.recovery.begin(expected, now);
        }
        if count == 0 {
            if start == expected && !packet.header.flags.has(PacketFlags::END_OF_SESSION) {
                self.end_doubt(give);
            }
            return PacketOutcome::Heartbeat;
        }
        if end <= expected {
            return PacketOutcome::Duplicate;
        }
        if start > expected {
            return self.hold(start, raw, now, give);
        }
        self.give_out(packet, give);
        self.drain(now, give);
        self.end_doubt(give);
        PacketOutcome::Fresh
    }

    pub(super) fn latest_time(&self) -> u64 {
        self.time_last
    }

    pub(super) fn has_gap(&self) -> bool {
        self.expected.is_some_and(|expected| expected < self.published_to)
    }

    pub(super) fn begin_doubt(&mut self, give: &mut impl FnMut(Arrival<'_>)) {
        if !std::mem::replace(&mut self.is_doubted, true) {
            give(Arrival::Doubt);
        }
    }

    pub(super) fn set_behind(&mut self, is_behind: bool, give: &mut impl FnMut(Arrival<'_>)) {
        let was_behind = std::mem::replace(&mut self.is_behind, is_behind);
        if is_behind {
            self.begin_doubt(give);
        } else if was_behind {
            self.end_doubt(give);
        }
    }

    fn end_doubt(&mut self, give: &mut impl FnMut(Arrival<'_>)) {
        if self.is_doubted && !self.is_behind && !self.has_gap() {
            self.is_doubted = false;
            give(Arrival::Whole);
        }
    }

    /// Gives up a gap that has been open for too long, or returns the next request.
    pub fn on_tick(&mut self, now: u64, give: &mut impl FnMut(Arrival<'_>)) -> Option<GapRequest> {
        let from = self.expected.filter(|expected| *expected < self.published_to)?;
        // Requests everything published so far. A few duplicates cost less than another request for
        // the next gap.
        match self.recovery.look(from, self.published_to, now) {
            Verdict::Wait => None,
            Verdict::Request(request) => {
                self.begin_doubt(give);
                Some(request)
            }
            Verdict::GiveUp => {
                self.give_up(now, give);
                None
            }
        }
    }

    /// The service requested by `way` does not have the messages. `is_kept`: another one may.
    pub fn on_rejected(&mut self, way: Way, is_kept: bool) {
        self.recovery.rejected(way, is_kept);
    }

    fn hold(
        &mut self,
        start: u64,
        raw: &[u8],
        now: u64,
        give: &mut impl FnMut(Arrival<'_>),
    ) -> PacketOutcome {
        // Unicast joins packets, so two with one sequence can differ in length.
        let (_, held) = self.held.entry(start).or_insert((now, Vec::new()));
        if held.len() >= raw.len() {
            return PacketOutcome::Duplicate;
        }
        self.held_bytes += raw.len() - held.len();
        *held = raw.to_vec();
        while self.held_bytes > self.held_bytes_max {
            self.give_up(now, give);
        }
        PacketOutcome::Held
    }

    /// Reports the gap at `expected` as lost and delivers what was held behind it. Each call
    /// empties at least one held packet, if there is any.
    fn give_up(&mut self, now: u64, give: &mut impl FnMut(Arrival<'_>)) {
        let Some(from) = self.expected else { return };
        let to = self.held.keys().next().copied().unwrap_or(self.published_to);
        self.is_doubted = false;
        give(Arrival::Lost { from, to });
        self.expected = Some(to);
        self.drain(now, give);
    }

    /// Delivers held packets that are no longer behind a gap.
    fn drain(&mut self, now: u64, give: &mut impl FnMut(Arrival<'_>)) {
        let before = self.held.len();
        while let Some(entry) = self.held.first_entry()
            && Some(*entry.key()) <= self.expected
        {
            let (_, raw) = entry.remove();
            self.held_bytes -= raw.len();
            if let Ok(packet) = Packet::parse(&raw) {
                self.give_out(&packet, give);
            }
        }
        // Another gap follows. It has been open since the packet after it arrived.
        if self.held.len() < before
            && let Some(expected) = self.expected.filter(|expected| *expected < self.published_to)
        {
            let since = self.held.values().next().map_or(now, |(since, _)| *since);
            self.recovery.begin(expected, since);
        }
    }

    fn give_out(&mut self, packet: &Packet<'_>, give: &mut impl FnMut(Arrival<'_>)) {
        let start = packet.header.sequence.get();
        let time = packet.header.time.get();
        // The range is the second iterator: it advances only for existing messages, so it never
        // passes u64::MAX.
        for (bytes, sequence) in packet.messages().zip(start..) {
            if Some(sequence) == self.expected {
                self.expected = Some(sequence + 1);
                give(Arrival::Message { sequence, time, bytes });
            }
        }
    }
}
