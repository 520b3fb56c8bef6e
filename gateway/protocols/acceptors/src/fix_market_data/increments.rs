//! Composes and encodes the entries of an X once for all clients that get the same one.
//!
//! Clients that keep up are served from the same books in each turn, so their streams are in the
//! same position. An increment is valid until the books change. Used by `clients.rs`.

use super::messages::{ENTRY_BYTES_MAX, Entry, write_increment_entries};
use super::streams::{Due, Position, Stream, Wants};
use codecs::fix::write::Writer;
use marketdata::internal::InstrumentMap;

/// Increments kept for one instrument. It bounds the search if all clients differ.
const KEPT_MAX: usize = 64;

/// One step of a stream.
pub(super) struct Increment {
    pub(super) wants: Wants,
    pub(super) before: Position,
    pub(super) after: Position,
    /// [`Due::Increment`] or [`Due::Unconcerned`].
    pub(super) due: Due,
    /// The encoded repeating group.
    pub(super) entries: Vec<u8>,
}

#[derive(Default)]
pub(super) struct Increments {
    by_instrument: InstrumentMap<Vec<Increment>>,
    /// The instruments that have increments.
    instruments: Vec<u32>,
    scratch: Vec<u8>,
}

impl Increments {
    /// The next step of this stream, if another one has taken it.
    pub(super) fn find(&self, stream: &Stream, wants: &Wants) -> Option<&Increment> {
        let kept = self.by_instrument.get(stream.instrument)?;
        kept.iter().find(|it| it.wants == *wants && it.before == stream.position)
    }

    pub(super) fn add(&mut self, instrument: u32, increment: Increment) {
        let kept = self.by_instrument.get_or_insert_with(instrument, || Vec::with_capacity(1));
        if kept.is_empty() {
            self.instruments.push(instrument);
        }
        kept.truncate(KEPT_MAX - 1);
        kept.push(increment);
    }

    pub(super) fn encode(&mut self, symbol: &[u8], entries: &[Entry]) -> Vec<u8> {
        if entries.is_empty() {
            return Vec::new();
        }
        let room = (1 + entries.len()) * ENTRY_BYTES_MAX;
        self.scratch.resize(room.max(self.scratch.len()), 0);
        let length =
            Writer::fields(&mut self.scratch, |w| write_increment_entries(w, symbol, entries));
        let encoded = length.ok().and_then(|length| self.scratch.get(..length));
        encoded.expect("there is room for the longest entries").to_vec()
    }

    /// The books are about to change.
    pub(super) fn clear(&mut self) {
        for instrument in self.instruments.drain(..) {
            self.by_instrument.get_mut(instrument).into_iter().for_each(Vec::clear);
        }
    }
}
