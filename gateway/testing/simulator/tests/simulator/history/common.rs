//! Messages that depend only on a seed and their sequence, and histories with small files, so that
//! they have many.

use engine::log::event::HEAD_BYTES;
pub(crate) use engine::log::simulated::Dice;
use engine::{EVENT_BYTES, Event};
use marketdata::Published;
use sbe_schemas::types::{EventHead, EventKind, EventKindCode, FeedFlags};
use std::path::Path;
use storage::derived::feed_history::{History, HistoryError, Settings, Stored};
use sys::fs::sim_disk::SimDisk;

pub(crate) const DATA: &str = "data";

/// Sequence, time and bytes of a message.
pub(crate) type Message = (u64, u64, Vec<u8>);

pub(crate) fn owned(stored: Stored<'_>) -> Message {
    (stored.seq, stored.time, stored.message.to_vec())
}

pub(crate) fn message(seed: u64, seq: u64) -> Message {
    let event = market(seed, seq);
    (seq, event.head.time.get(), event.message().to_vec())
}

/// The message of a market event.
pub(crate) fn published(event: &Event) -> Published<'_> {
    let (sequence, time) = (event.head.number.get(), event.head.time.get());
    Published { sequence, time, message: event.message() }
}

/// The market event with this feed sequence.
pub(crate) fn market(seed: u64, seq: u64) -> Event {
    let mut random = Dice(seed.wrapping_mul(0x1_0000_0001) ^ seq << 20);
    // Every third seed has only short messages, so that files are full by count and not by size.
    let most = if seed.is_multiple_of(3) { 20 } else { EVENT_BYTES - HEAD_BYTES };
    let length = 1 + random.below(most as u64) as usize;
    let mut bytes = [0; EVENT_BYTES - HEAD_BYTES];
    for piece in bytes[..length].chunks_mut(8) {
        piece.copy_from_slice(&random.roll().to_le_bytes()[..piece.len()]);
    }
    if length > 12 {
        bytes[12] = FeedFlags::END_OF_EVENT.0; // Each is an event by itself, and no trade.
    }
    let head = EventHead {
        length: ((HEAD_BYTES + length) as u16).into(),
        kind: EventKindCode(EventKind::Market.code()),
        number: seq.into(),
        seq: seq.into(),
        time: (1_000_000 + seq / 7).into(),
        ..EventHead::ZERO
    };
    Event { head, message: bytes }
}

pub(crate) fn settings(seed: u64) -> Settings {
    Settings {
        file_messages: 500 + seed % 200,
        file_bytes: 50_000 + seed % 5000,
        kept_bytes: if seed.is_multiple_of(3) { 30_000 } else { 100_000 },
        ..Settings::new(7, 1)
    }
}

/// A history that continues with message `next`.
pub(crate) fn begun(
    disk: &SimDisk,
    settings: Settings,
    next: u64,
) -> Result<History<SimDisk>, HistoryError> {
    let mut history = History::open(disk.clone(), Path::new(DATA), settings)?;
    history.begin_at(next)?;
    Ok(history)
}
