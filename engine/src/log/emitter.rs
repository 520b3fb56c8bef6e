//! Numbers events and hashes them. `rules/emit.rs` writes their content.
//!
//! An [`Emitter`] borrows only these counters from the engine. So its caller can keep its references
//! to the order, the book and the session while it writes their events.

use super::Rules;
use super::event::{Event, HEAD_BYTES};
use super::output::Output;
use crate::collections::hash::{mix, mix_event};
use sbe_schemas::types::{EventHead, EventKind};
use zerocopy::IntoBytes;

/// The running hash has the number and length of every event, and all bytes of those whose number
/// is a multiple of this. Every byte of every event would take a tenth of the engine's time.
const WHOLE_EVERY: u64 = 16;

/// The sequence numbers and the hash of the events so far.
pub(crate) struct Counters {
    /// The next ExecID (17).
    pub(crate) exec_id: u64,
    /// Number of the next message of the feed.
    pub(crate) feed_seq: u64,
    /// The current batch has published on the feed.
    pub(crate) feed_changed: bool,
    pub(crate) event_hash: u64,
    /// An event is hashed whole if its number has none of these bits.
    sample_mask: u64,
}

impl Counters {
    pub(crate) const FIRST: Self =
        Self { exec_id: 1, feed_seq: 1, feed_changed: false, event_hash: 0, sample_mask: 0 };

    /// Rules 1 and 2 hash all bytes of every event.
    pub(crate) fn set_rules(&mut self, rules: Rules) {
        self.sample_mask = if rules.samples_event_hash() { WHOLE_EVERY - 1 } else { 0 };
    }

    #[inline(always)]
    pub(crate) fn take_exec_id(&mut self) -> u64 {
        self.exec_id += 1;
        self.exec_id - 1
    }

    #[inline(always)]
    pub(crate) fn take_feed_seq(&mut self) -> u64 {
        self.feed_seq += 1;
        self.feed_seq - 1
    }

    /// The head of the next message of the feed; `instrument` is its number.
    #[inline(always)]
    pub(crate) fn market_head(&mut self, instrument: u32, cause: EventHead) -> EventHead {
        self.feed_changed = true;
        let kind = EventKind::Market.into();
        let number = self.take_feed_seq().into();
        EventHead { kind, session: instrument.into(), number, ..cause }
    }

    /// Mixes a finished event into the running hash.
    #[inline(always)]
    pub(crate) fn hash(&mut self, event: &Event) {
        let number = event.head.number.get();
        self.event_hash = if number & self.sample_mask == 0 {
            mix_whole(self.event_hash, event)
        } else {
            mix(self.event_hash, number ^ u64::from(event.head.length.get()) << 48)
        };
    }
}

/// Writes the events of the current command. Made by [`emitter!`].
pub(crate) struct Emitter<'a, 'slots> {
    pub(crate) counters: &'a mut Counters,
    pub(crate) sink: &'a mut Output<'slots>,
    pub(crate) seq: &'a u64,
    pub(crate) now: &'a u64,
    pub(crate) received: &'a u64,
}

/// The [`Emitter`] of an engine. A method would borrow the whole engine.
macro_rules! emitter {
    ($engine:ident, $sink:ident) => {
        $crate::log::emitter::Emitter {
            counters: &mut $engine.counters,
            sink: &mut *$sink,
            seq: &$engine.seq,
            now: &$engine.now,
            received: &$engine.context.requester().received,
        }
    };
}
pub(crate) use emitter;

impl Emitter<'_, '_> {
    /// A head that has only the current command and its times.
    #[inline(always)]
    pub(crate) fn cause(&self) -> EventHead {
        let seq = *self.seq;
        let time = *self.now;
        let received = *self.received;
        EventHead {
            seq: seq.into(),
            time: time.into(),
            received: received.into(),
            ..EventHead::ZERO
        }
    }

    /// Begins a message of the feed in the next slot; `instrument` is its number.
    #[inline(always)]
    pub(crate) fn begin_market(&mut self, instrument: u32) -> &mut Event {
        let head = self.counters.market_head(instrument, self.cause());
        let event = self.sink.slot();
        event.head = head;
        event
    }

    /// Hashes and publishes the event in the next slot.
    #[inline(always)]
    pub(crate) fn publish(&mut self) {
        self.counters.hash(self.sink.slot());
        self.sink.publish();
    }
}

#[cold]
fn mix_whole(hash: u64, event: &Event) -> u64 {
    // Bytes beyond the length are zero.
    let (blocks, _) = event.as_bytes().as_chunks::<32>();
    mix_event(hash, &blocks[..(HEAD_BYTES + event.message().len()).div_ceil(32)])
}
