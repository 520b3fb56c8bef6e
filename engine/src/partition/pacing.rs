//! Decides where the feed's packets end when several batches may share one.
//!
//! The log's times decide, so every host that applies the log ends the same packets, whenever it
//! started. The end is an event that is not hashed or stored; `marketdata/src/publish/packer.rs`
//! acts on it.

use crate::log::event::{CONTROL, Sink};
use sbe_schemas::journal::BatchEnd;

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
    /// younger than so many nanoseconds, and ends the packet as soon as no request waits. That
    /// needs no commit, so only a host without followers can do it.
    WhileBusy(u64),
}

#[derive(Default)]
pub(super) struct Pacing {
    pub(super) rule: PacketRule,
    /// The time from which no batch continues the packet that is held.
    pub(super) held_until: Option<u64>,
}

impl Pacing {
    /// The time of the next batch, which is at least `earliest`.
    #[inline]
    pub(super) fn batch_time(&self, earliest: u64, is_live: bool) -> u64 {
        match self.rule {
            PacketRule::WhileBusy(_)
                if is_live && self.held_until.is_some_and(|end| earliest < end) =>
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

    /// Ends the held packet if the rule does so when no request waits. Returns whether it has.
    #[inline]
    pub(super) fn on_idle(&mut self, sink: &mut dyn Sink) -> bool {
        self.held_until.is_some()
            && matches!(self.rule, PacketRule::WhileBusy(_))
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
    pub(super) fn hold_packet(&mut self, time: u64) {
        self.held_until = self.held_until.or_else(|| match self.rule {
            PacketRule::EachBatch => None,
            PacketRule::Windows(ns) => Some((time + 1).next_multiple_of(ns)),
            PacketRule::WhileBusy(ns) => Some(time + ns),
        });
    }

    /// The time from which the packet needs a batch to end it.
    pub(super) fn tick_due(&self) -> Option<u64> {
        if matches!(self.rule, PacketRule::Windows(_)) { self.held_until } else { None }
    }
}
