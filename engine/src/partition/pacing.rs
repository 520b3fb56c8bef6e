//! Decides where the feed's packets end when several batches may share one.
//!
//! The log's times decide, so every host that applies the log ends the same packets, whenever it
//! started. The end is an event that is not hashed or stored; `marketdata/src/publish/packer.rs`
//! acts on it.

use crate::log::event::{CONTROL, Sink};
use sbe_schemas::journal::BatchEnd;

/// Commands after which a packet ends although the publisher is behind. A successor repeats the
/// last packets from such an end, which must be among its recent events.
const BEHIND_COMMANDS_MAX: u64 = 64;

/// Which batches share packets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PacketRule {
    /// Every batch ends its own.
    #[default]
    EachBatch,
    /// Log time is divided into windows of so many nanoseconds. A packet ends before the first
    /// batch of a later window, and the leader appends a `Tick` if no other batch comes.
    Windows(u64),
    /// A batch with an odd time continues the packet. The leader appends one only if the packet is
    /// younger than so many nanoseconds, or the publisher is behind. Otherwise it ends the packet
    /// as soon as no request waits or is expected. That needs no commit, so only a host without followers can
    /// do it.
    WhileBusy(u64),
}

#[derive(Default)]
pub(super) struct Pacing {
    pub(super) rule: PacketRule,
    /// The time from which no batch continues the packet that is held.
    pub(super) held_until: Option<u64>,
    /// The publisher's thread has not sent all earlier packets, so this one would only wait.
    is_publisher_behind: bool,
    /// Further requests are likely before the packet's time is over.
    pub(super) expects_requests: bool,
    /// The log's sequence number after the first batch of the packet that is held.
    held_after_seq: u64,
    /// Batches in flight up to the last one with an odd time; 0: there is none.
    pub(super) continuing_in_flight: u64,
}

impl Pacing {
    /// Call before each turn. `seq` is the last command that was applied.
    #[inline]
    pub(super) fn set_publisher_behind(&mut self, is_behind: bool, seq: u64) {
        let has_room = self.held_until.is_none() || seq < self.held_after_seq + BEHIND_COMMANDS_MAX;
        self.is_publisher_behind = is_behind && has_room;
    }

    /// The time of the next batch, which is at least `earliest`.
    #[inline]
    pub(super) fn batch_time(&self, earliest: u64, is_live: bool) -> u64 {
        match self.rule {
            PacketRule::WhileBusy(_)
                if is_live
                    && self
                        .held_until
                        .is_some_and(|end| earliest < end || self.is_publisher_behind) =>
            {
                earliest | 1
            }
            PacketRule::WhileBusy(_) => earliest.next_multiple_of(2),
            _ => earliest,
        }
    }

    /// Ends the held packet unless a batch of this time continues it. `false`: the sink is full,
    /// call again.
    #[inline]
    pub(super) fn end_packet(&mut self, time: u64, sink: &mut dyn Sink) -> bool {
        let ends = self.held_until.is_some_and(|end| match self.rule {
            PacketRule::WhileBusy(_) => time.is_multiple_of(2),
            _ => time >= end,
        });
        !ends || self.release_packet(sink)
    }

    /// Between two batches: ends the held packet if no later batch will continue it. Returns
    /// whether it has.
    #[inline]
    pub(super) fn end_packet_early(
        &mut self,
        now: u64,
        is_idle: bool,
        sink: &mut dyn Sink,
    ) -> bool {
        self.held_until.is_some_and(|end| is_idle && !self.expects_requests || now >= end)
            && matches!(self.rule, PacketRule::WhileBusy(_))
            && !self.is_publisher_behind
            && self.continuing_in_flight == 0
            && self.release_packet(sink)
    }

    fn release_packet(&mut self, sink: &mut dyn Sink) -> bool {
        if sink.free() == 0 {
            return false;
        }
        sink.slot().write(CONTROL, &BatchEnd { commands: 0.into() });
        sink.publish();
        self.held_until = None;
        true
    }

    /// Holds the packet open after a batch of this time that has market data.
    #[inline]
    pub(super) fn hold_packet(&mut self, time: u64, seq: u64) {
        if self.held_until.is_some() {
            return;
        }
        self.held_after_seq = seq;
        self.held_until = match self.rule {
            PacketRule::EachBatch => None,
            PacketRule::Windows(ns) => Some((time + 1).next_multiple_of(ns)),
            PacketRule::WhileBusy(ns) => Some(time + ns),
        };
    }

    /// The time from which the packet needs a batch to end it.
    pub(super) fn tick_due(&self) -> Option<u64> {
        if matches!(self.rule, PacketRule::Windows(_)) { self.held_until } else { None }
    }
}
