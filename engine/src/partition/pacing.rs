//! Decides where the feed's packets end when several batches may share one.
//!
//! Log time is divided into windows that begin at multiples of their length. A packet ends before
//! the first batch of a later window, and the leader appends a `Tick` if no other batch comes. So
//! every host that applies the log ends the same packets, whenever it started. The end is an event
//! that is not hashed or stored; `marketdata/src/publish/packer.rs` acts on it.

use crate::log::event::{CONTROL, Sink};
use sbe_schemas::journal::BatchEnd;

#[derive(Default)]
pub(super) struct Pacing {
    /// 0: every batch ends its packets.
    pub(super) window_ns: u64,
    /// The end of the window whose messages are held.
    pub(super) held_until: Option<u64>,
}

impl Pacing {
    /// Before a batch of this time. `false`: the sink is full, call again.
    #[inline]
    pub(super) fn end_packet(&mut self, time: u64, sink: &mut dyn Sink) -> bool {
        if self.held_until.is_some_and(|end| time >= end) {
            if sink.free() == 0 {
                return false;
            }
            sink.slot().write(CONTROL, &BatchEnd { commands: 0.into() });
            sink.publish();
            self.held_until = None;
        }
        true
    }

    /// After a batch of this time that has market data.
    #[inline]
    pub(super) fn hold(&mut self, time: u64) {
        if self.window_ns != 0 && self.held_until.is_none() {
            self.held_until = Some((time + 1).next_multiple_of(self.window_ns));
        }
    }
}
