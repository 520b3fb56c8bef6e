//! One instrument of a subscriber: its book, the state of the book, and its recovery.
//!
//! ```text
//!            messages lost, or requested   next message does not follow
//!   Live ───────────────────→ Stale ─────────────────────────────────→ Recovering
//!    ↑ └──────────────────────────────────────────────────────────────────↑ │
//!    │   a message contradicts the book, or a checksum differs               │
//!    ├──── Stale: the next message follows, or what was late has come        │
//!    └──── Stale, Recovering: a snapshot from which on no message is missing ┘
//! ```
//! A new instrument has an empty, stale book at `rptSeq` 0. If its first message follows, no
//! snapshot is needed. If the subscriber has received the channel from its first message on, the
//! book is live at once. During a recovery, messages are kept and applied after the snapshot.

use super::description::DescriptionTracker;
use super::digest::Digest;
use super::listener::Listener;
use super::look_ahead::prefetch;
use super::recap::RecapTracker;
use crate::book::{Book, BookError, BookMessage, Effect};
use crate::feed_event::{FeedEvent, SnapshotUse, State};
use crate::pieces::Piece;
use sbe_schemas::description::Description;
use sbe_schemas::internal::Recap;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{BandPrices, FeedFlags, Phase, PhaseCode};
use std::cmp::Ordering;
use std::collections::VecDeque;

/// Memory in use, or memory that is left.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Memory {
    pub(crate) orders: usize,
    pub(crate) waiting: usize,
}

/// An instrument; see the top of this file.
#[derive(Debug)]
pub struct Instrument {
    number: u32,
    definition: Option<md::InstrumentDefinition>,
    /// Sequence of the channel at which the definition was valid.
    defined_at: u64,
    /// The last phase, and the sequence up to which it is valid.
    phase: Option<(u64, PhaseCode)>,
    /// The last bands, and the sequence up to which they are valid.
    bands: Option<(u64, BandPrices)>,
    state: State,
    /// The next messages of the channel are late, so the book may be outdated.
    is_doubted: bool,
    /// It becomes live when they arrive.
    is_waiting: bool,
    book: Book,
    /// From this sequence of the channel on, no message of the instrument is missing.
    complete_from: u64,
    /// During a recovery: messages since `complete_from`, with their sequences.
    waiting: VecDeque<(u64, BookMessage)>,
    /// During a recovery: orders of incomplete snapshots.
    piece: Option<Box<Piece>>,
    pub(crate) recap: RecapTracker,
    pub(crate) description: DescriptionTracker,
}

impl Instrument {
    pub(crate) fn new(number: u32, complete_from: u64, is_doubted: bool) -> Self {
        Self {
            number,
            definition: None,
            defined_at: 0,
            phase: None,
            bands: None,
            state: State::Stale,
            is_doubted,
            is_waiting: false,
            book: Book::default(),
            complete_from,
            waiting: VecDeque::new(),
            piece: None,
            recap: RecapTracker::NEW,
            description: DescriptionTracker::default(),
        }
    }

    /// Its definition, once received on either channel.
    pub fn definition(&self) -> Option<&md::InstrumentDefinition> {
        self.definition.as_ref()
    }

    /// Its assets, price range, tick table, limits and status. `None`: not received yet, or
    /// absent from a recording of an early release.
    pub fn description(&self) -> Option<&Description> {
        self.description.get()
    }

    /// Its trading phase; `None`: not received yet, or a phase of a later version.
    pub fn phase(&self) -> Option<Phase> {
        self.phase.and_then(|(_, phase)| phase.known())
    }

    /// Its price bands; `None`: not received yet.
    pub fn bands(&self) -> Option<BandPrices> {
        self.bands.map(|(_, bands)| bands)
    }

    /// Its last trade and auction prices, and whether they include what preceded this subscriber.
    #[doc(hidden)]
    pub fn recap(&self) -> (&Recap, bool) {
        (self.recap.get(), self.recap.has_snapshot())
    }

    /// State of its book.
    pub fn state(&self) -> State {
        self.state
    }

    /// Its book, which is complete only while it is live.
    pub fn book(&self) -> &Book {
        &self.book
    }

    /// Whether it is not live, and late messages will not make it so.
    pub(super) fn needs_snapshot(&self) -> bool {
        self.state == State::Recovering || self.state == State::Stale && !self.is_waiting
    }

    /// Prefetches what every message of its book reads.
    #[inline]
    pub(super) fn prefetch(&self) {
        prefetch(&self.book);
        prefetch(&self.waiting);
        prefetch(&self.state);
        prefetch(&self.piece);
    }

    #[inline]
    pub(crate) fn memory(&self) -> Memory {
        let in_piece = self.piece.as_ref().map_or(0, |piece| piece.book.orders());
        Memory { orders: self.book.orders() + in_piece, waiting: self.waiting.len() }
    }

    /// Handles a definition. Every start of the venue and every snapshot repeats it, so only
    /// changes are reported. A snapshot can be older than the last messages: its tick, lot,
    /// phase and bands are valid up to `sequence`.
    pub(crate) fn define(
        &mut self,
        sequence: u64,
        definition: &md::InstrumentDefinition,
        report: &mut impl Listener,
    ) {
        let reported = (sequence, definition.phase);
        let (at, phase) = self.phase.filter(|(known, _)| *known > sequence).unwrap_or(reported);
        self.phase = Some((at, phase));
        let reported = (sequence, definition.bands);
        let (at, bands) = self.bands.filter(|(known, _)| *known > sequence).unwrap_or(reported);
        self.bands = Some((at, bands));
        let flags = FeedFlags::EMPTY; // The flags belong to a message, not to the definition.
        let newest = self.definition.filter(|_| self.defined_at > sequence).unwrap_or(*definition);
        self.defined_at = self.defined_at.max(sequence);
        let definition = &md::InstrumentDefinition { phase, bands, flags, ..newest };
        if self.definition.as_ref() != Some(definition) {
            self.definition = Some(*definition);
            report.on_event(FeedEvent::Defined { definition });
        }
        // A subscriber that has received every message since the first knows that the book is
        // empty.
        if self.complete_from == 1 && self.state == State::Stale && self.book.rpt_seq() == 0 {
            self.become_live(report);
        }
    }

    /// Handles the definition in a snapshot. `next`: sequence of the next incremental message.
    pub(crate) fn define_by_snapshot(
        &mut self,
        begin: &md::SnapshotBegin,
        next: u64,
        report: &mut impl Listener,
    ) {
        if !self.is_early(begin.sequence.get(), next) {
            self.recap.on_definition(begin.sequence.get(), begin.phase.known());
        }
        self.define(begin.sequence.get(), &definition_in(begin), report);
    }

    /// The same for the recap in a snapshot.
    pub(crate) fn on_recap(&mut self, recap: &md::SnapshotRecap, next: u64) {
        if !self.is_early(recap.sequence.get(), next) {
            self.recap.on_snapshot(recap);
        }
    }

    /// Whether a snapshot has overtaken incremental messages that will still be applied.
    fn is_early(&self, snapshot: u64, next: u64) -> bool {
        snapshot >= next && (self.state == State::Live || self.is_waiting)
    }

    /// Handles the phase in message `sequence`.
    pub(crate) fn on_status(
        &mut self,
        sequence: u64,
        status: &md::TradingStatus,
        report: &mut impl Listener,
    ) {
        self.phase = Some((sequence, status.phase));
        self.recap.on_status(sequence, status);
        if let Some(definition) = &mut self.definition {
            definition.phase = status.phase;
        }
        report.on_event(FeedEvent::Phase { status });
    }

    /// Handles the bands in message `sequence`.
    pub(crate) fn on_bands(
        &mut self,
        sequence: u64,
        reported: &md::PriceBands,
        report: &mut impl Listener,
    ) {
        self.bands = Some((sequence, reported.bands));
        if let Some(definition) = &mut self.definition {
            definition.bands = reported.bands;
        }
        report.on_event(FeedEvent::Bands { told: reported });
    }

    /// The next messages of the channel are late and were requested.
    pub(crate) fn on_doubt(&mut self, report: &mut impl Listener) {
        self.is_doubted = true;
        if self.state == State::Live {
            self.is_waiting = true;
            self.become_state(State::Stale, report);
        }
    }

    /// The late messages have arrived, and those of this instrument are applied.
    pub(crate) fn on_whole(&mut self, report: &mut impl Listener) {
        self.is_doubted = false;
        if std::mem::take(&mut self.is_waiting) && self.state == State::Stale {
            self.become_state(State::Live, report);
        }
    }

    /// Messages of the channel below `to` were lost. Some may have concerned this instrument.
    pub(crate) fn on_loss(&mut self, to: u64, report: &mut impl Listener) {
        // The kept messages are before the gap: no snapshot can connect them to what follows.
        self.waiting.clear();
        self.piece = None;
        self.is_doubted = false;
        self.is_waiting = false;
        self.complete_from = to;
        if self.state == State::Live {
            self.become_state(State::Stale, report);
        }
    }

    /// Handles the next message of this instrument.
    pub(crate) fn on_message(
        &mut self,
        sequence: u64,
        message: &BookMessage,
        room: Memory,
        report: &mut impl Listener,
    ) {
        if self.state == State::Recovering {
            return self.keep(sequence, *message, room);
        }
        match message.follows().cmp(&self.book.rpt_seq()) {
            Ordering::Less => {} // A snapshot has included it already.
            Ordering::Equal => self.apply(sequence, message, room, report),
            Ordering::Greater => {
                self.become_state(State::Recovering, report);
                self.keep(sequence, *message, room);
            }
        }
    }

    /// Handles a complete and consistent snapshot.
    pub(crate) fn on_snapshot(
        &mut self,
        begin: &md::SnapshotBegin,
        snapshot: Book,
        room: Memory,
        report: &mut impl Listener,
    ) {
        let instrument = self.number;
        let rpt_seq = snapshot.rpt_seq();
        let used = if self.state == State::Live {
            match rpt_seq == self.book.rpt_seq() {
                true if snapshot == self.book => SnapshotUse::Verified,
                true => SnapshotUse::Differs,
                false => SnapshotUse::Unused,
            }
        } else {
            // Both are checked: sequences reveal lost messages, `rptSeq` reveals messages that were
            // never published.
            let after = |(sequence, _): &&(u64, BookMessage)| *sequence > begin.sequence.get();
            let next = self.waiting.iter().find(after).map(|(_, message)| message.follows());
            let reaches = begin.sequence.get().saturating_add(1) >= self.complete_from
                && next.is_none_or(|next| next <= rpt_seq);
            let older = self.state == State::Stale && rpt_seq < self.book.rpt_seq();
            let fits = snapshot.orders() <= room.orders.saturating_add(self.book.orders());
            if reaches && !older && fits { SnapshotUse::Adopted } else { SnapshotUse::Unused }
        };
        report.on_event(FeedEvent::Snapshot { instrument, rpt_seq, used });
        if matches!(used, SnapshotUse::Adopted | SnapshotUse::Differs) {
            let room = Memory {
                orders: (room.orders + self.book.orders()).saturating_sub(snapshot.orders()),
                ..room
            };
            self.book = snapshot;
            // Messages that the snapshot includes are dropped without a check, so an inconsistent
            // one cannot prevent the recovery.
            self.waiting.retain(|(sequence, _)| *sequence > begin.sequence.get());
            self.become_live(report);
            self.catch_up(room, report);
        }
    }

    /// Handles a snapshot that began while the book was live.
    pub(super) fn on_digest(&mut self, digest: &Digest, room: Memory, report: &mut impl Listener) {
        let rpt_seq = digest.begin.rpt_seq.get();
        let is_live = self.state == State::Live;
        let used = if !is_live || rpt_seq != self.book.rpt_seq() {
            SnapshotUse::Unused
        } else if digest.has_orders_of(&self.book) {
            SnapshotUse::Verified
        } else {
            SnapshotUse::Differs
        };
        let needs_book = !is_live || used == SnapshotUse::Differs;
        if needs_book && let Some(book) = digest.to_book() {
            return self.on_snapshot(&digest.begin, book, room, report);
        }
        let instrument = self.number;
        if used == SnapshotUse::Differs {
            report.on_event(FeedEvent::Checksum { instrument, rpt_seq, verified: false });
            self.distrust(digest.begin.sequence.get(), report);
        } else {
            report.on_event(FeedEvent::Snapshot { instrument, rpt_seq, used });
        }
    }

    /// Handles what has arrived of an incomplete snapshot. `next`: sequence of the next message of
    /// the channel.
    pub(crate) fn on_piece(
        &mut self,
        mut piece: Piece,
        next: u64,
        mut room: Memory,
        report: &mut impl Listener,
    ) {
        if self.state == State::Live {
            return;
        }
        let to = piece.begin.sequence.get();
        if let Some(earlier) = self.piece.take() {
            room.orders += earlier.book.orders();
            let from = earlier.begin.sequence.get();
            // All messages between the two are known: none is lost, and none is still to come.
            if from.saturating_add(1) >= self.complete_from && from <= to && to < next {
                let between = self.waiting.iter().filter(|(at, _)| (from + 1..=to).contains(at));
                piece.join(*earlier, between.map(|(_, message)| message));
            }
        }
        if piece.is_whole() {
            self.on_snapshot(&piece.begin, piece.book, room, report);
        } else if piece.book.orders() < (piece.begin.orders.get() as usize).min(room.orders) {
            self.piece = Some(Box::new(piece));
        }
    }

    /// Applies the kept messages. If they do not follow either, the instrument waits for the next
    /// snapshot.
    fn catch_up(&mut self, mut room: Memory, report: &mut impl Listener) {
        for (sequence, message) in std::mem::take(&mut self.waiting) {
            let before = self.book.orders();
            self.on_message(sequence, &message, room, report);
            room.orders = (room.orders + before).saturating_sub(self.book.orders());
        }
    }

    fn apply(
        &mut self,
        sequence: u64,
        message: &BookMessage,
        room: Memory,
        report: &mut impl Listener,
    ) {
        let instrument = self.number;
        let rpt_seq = message.rpt_seq();
        match (self.book.apply_with_effect(message, room.orders), message) {
            (Ok(_), BookMessage::Checksum(_)) => {
                report.on_event(FeedEvent::Checksum { instrument, rpt_seq, verified: true });
                self.become_live(report);
            }
            (Ok(Effect { before, level }), _) => {
                if let Some(level) = level {
                    report.on_level(level);
                }
                report.on_event(FeedEvent::Changed { instrument, message, before });
                self.become_live(report);
            }
            (Err(BookError::Checksum), _) => {
                report.on_event(FeedEvent::Checksum { instrument, rpt_seq, verified: false });
                self.distrust(sequence, report);
            }
            (Err(error), _) => {
                report.on_event(FeedEvent::Refused { instrument, sequence, error });
                self.distrust(sequence, report);
            }
        }
    }

    /// The book is wrong and must be recovered from a snapshot that includes `sequence`.
    fn distrust(&mut self, sequence: u64, report: &mut impl Listener) {
        self.book = Book::default();
        self.complete_from = sequence.saturating_add(1);
        self.become_state(State::Recovering, report);
    }

    /// Keeps a message. If there is no room, all kept messages are dropped: they are useful only
    /// together.
    fn keep(&mut self, sequence: u64, message: BookMessage, room: Memory) {
        if room.waiting > 0 {
            self.waiting.push_back((sequence, message));
        } else {
            self.waiting = VecDeque::new();
            self.complete_from = sequence.saturating_add(1);
        }
    }

    /// No message is missing. The book becomes live, unless the channel is behind.
    fn become_live(&mut self, report: &mut impl Listener) {
        self.is_waiting = self.is_doubted;
        self.piece = None;
        let state = if self.is_doubted { State::Stale } else { State::Live };
        self.become_state(state, report);
    }

    fn become_state(&mut self, state: State, report: &mut impl Listener) {
        if self.state != state {
            self.state = state;
            report.on_event(FeedEvent::State { instrument: self.number, state });
        }
    }
}

fn definition_in(begin: &md::SnapshotBegin) -> md::InstrumentDefinition {
    md::InstrumentDefinition {
        instrument: begin.instrument,
        flags: FeedFlags::EMPTY,
        phase: begin.phase,
        symbol: begin.symbol,
        tick_size: begin.tick_size,
        lot_size: begin.lot_size,
        quantity_max: begin.quantity_max,
        bands: begin.bands,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::header::Message;
    use sbe_schemas::types::Decimal8;

    #[test]
    fn an_older_snapshot_does_not_undo_a_change_of_the_tick() {
        let mut instrument = Instrument::new(1, 1, false);
        for (sequence, tick, expected) in [(1, 10, 10), (9, 5, 5), (8, 10, 5), (12, 1, 1)] {
            let definition =
                md::InstrumentDefinition { tick_size: Decimal8::new(tick), ..Message::ZERO };
            instrument.define(sequence, &definition, &mut |_: FeedEvent<'_>| {});
            assert_eq!(instrument.definition().map(|d| d.tick_size.get()), Some(expected));
        }
    }
}
