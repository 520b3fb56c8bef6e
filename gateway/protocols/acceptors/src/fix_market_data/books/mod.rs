//! Books for FIX market data: price levels and recent changes, built from the feed's packets.
//!
//! A `marketdata::Subscriber` keeps the orders and the price levels. This module adds a
//! ring of the last changes, each with its effect on the order and on the level. Every subscription
//! reads the ring with its own cursor (`streams.rs`), so a thousand subscriptions need no more
//! memory than one. A cursor that the ring has overtaken starts again with a snapshot. The
//! *generation* of a book rises whenever the book was lost and recovered; changes sent before that
//! are void. In partition 1, the other partitions' channels feed their instruments (`remote.rs`).
//! Next: `feed_events.rs`.

mod changed;
mod changes;
mod feed_events;
mod figures;
mod instrument;

pub use changes::{AuctionOutcome, BookChange, Change, ChangeKind, Level, PublishedTrade};

use super::day_parts::{DayParts, Figures};
use super::gaps::Follower;
use crate::reference::Listings;
use changed::ChangedInstruments;
use feed_events::Updater;
use marketdata::internal::InstrumentMap;
use marketdata::{AuctionReader, Line, Subscriber, SubscriberLimits};
use sbe_schemas::description::Description;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{Phase, PhaseReason};
use std::collections::{BTreeMap, VecDeque};

/// Changes kept per instrument. A client that is further behind gets a snapshot instead, unless it
/// has subscribed to trades: then the ring grows while it catches up.
pub const CHANGES_MAX: usize = 4096;
/// How far such a client may be behind while it reads, beside twice the largest event.
const READER_LAG_MAX: u64 = 65_536;
/// Snapshot cycles after which a book that is still not live is no longer waited for.
const CYCLES_ENOUGH: u32 = 3;
/// In place of a partition's number: the channels of this process.
pub(super) const OWN: u8 = 0;
/// The packets arrive over one line only, so a missing packet is lost, not late.
const LATE_NS: u64 = 1;

/// Phase of an instrument and its reason.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Status {
    /// `None`: a phase that this version does not know.
    pub phase: Option<Phase>,
    /// `None`: not received yet.
    pub reason: Option<PhaseReason>,
    /// Rises with each change of the phase.
    pub count: u64,
}

/// One instrument.
#[derive(Debug)]
pub struct Listed {
    /// The partition whose channels carry this instrument.
    source: u8,
    definition: md::InstrumentDefinition,
    status: Status,
    is_live: bool,
    generation: u64,
    changes: VecDeque<Change>,
    /// Number of the first entry of the ring.
    first: u64,
    /// The oldest entry that a subscriber of trades still needs.
    held_from: u64,
    /// Set during [`Books::retain_unread_changes`] if a stream has not read all entries.
    has_unread: bool,
    /// The log sequence of the newest entry, and the number of the first entry that has it.
    event_seq: u64,
    event_from: u64,
    /// Most entries that one event has added.
    largest_event: u64,
    last_trade: Option<PublishedTrade>,
    /// The highest id of the trades in the ring.
    newest_trade_id: u64,
    /// The opening and the closing auction.
    auctions: [Option<AuctionOutcome>; 2],
    /// The statistics of the day; `None`: they are not read yet.
    pub(super) figures: Option<Figures>,
    /// Log sequence of the last event received.
    seq: u64,
    rpt_seq: u64,
    /// A new generation must begin: the changes do not lead to the book.
    rebuild: bool,
    /// It is among the [`ChangedInstruments`].
    has_changed: bool,
    /// The count of its status that [`Books::status_changes`] includes.
    counted_status: u64,
}

/// A subscriber of trades in one instrument.
pub(super) struct Hold {
    pub(super) instrument: u32,
    /// `None`: it begins with the next change.
    pub(super) cursor: Option<u64>,
    /// Its connection has no room.
    pub(super) is_blocked: bool,
}

/// The next change that a stream reads.
pub(super) struct Cursor {
    pub(super) instrument: u32,
    pub(super) next: u64,
}

/// The books of all instruments; see the top of this file.
pub struct Books {
    limits: SubscriberLimits,
    /// By partition: [`OWN`], and the others that are connected.
    sources: BTreeMap<u8, Source>,
    listed: InstrumentMap<Listed>,
    /// By partition. Those of one that is down stay, for the instruments that have left it.
    day_parts: BTreeMap<u8, DayParts>,
    /// Stands for the books of a partition that is not connected.
    no_orders: marketdata::Book,
    /// Rises with every change of any book.
    version: u64,
    changed: ChangedInstruments,
    status_changes: u64,
}

/// The two channels of a partition.
struct Source {
    subscriber: Subscriber,
    auctions: AuctionReader,
    /// See [`Books::is_complete`].
    is_complete: bool,
    /// Snapshot cycles completed so far.
    cycles: u32,
}

impl Source {
    fn new(limits: SubscriberLimits) -> Self {
        let subscriber = Subscriber::new(limits);
        let auctions = AuctionReader::default();
        Self { subscriber, auctions, is_complete: false, cycles: 0 }
    }
}

impl Books {
    /// No instrument yet. The venue's own limits bound the memory.
    pub fn new(instruments_max: usize, orders_max: usize) -> Self {
        let limits = SubscriberLimits {
            instruments_max,
            orders_max,
            late_ns: LATE_NS,
            ..SubscriberLimits::default()
        };
        let sources = BTreeMap::from([(OWN, Source::new(limits))]);
        Self {
            limits,
            sources,
            listed: InstrumentMap::default(),
            day_parts: BTreeMap::new(),
            no_orders: Default::default(),
            version: 0,
            changed: ChangedInstruments::default(),
            status_changes: 0,
        }
    }

    /// Applies a packet that arrived on `line`.
    pub fn on_packet(&mut self, line: Line, packet: &[u8], now: u64) {
        self.on_packet_of(OWN, line, packet, now);
    }

    /// [`Self::on_packet`] for a partition that has joined.
    pub(super) fn on_packet_of(&mut self, partition: u8, line: Line, packet: &[u8], now: u64) {
        let Self { sources, listed, version, changed, .. } = self;
        let Some(source) = sources.get_mut(&partition) else { return };
        let Source { subscriber, auctions, .. } = source;
        let level = Level::default();
        let mut updater =
            Updater { listed, changed, partition, auctions, time: 0, level, has_rebuilds: false };
        subscriber.on_packet_for(line, packet, now, &mut updater);
        *version += 1;
        let candidates = updater.has_rebuilds.then(|| listed.iter_mut()).into_iter().flatten();
        for (number, instrument) in candidates.filter(|(_, it)| it.source == partition) {
            if std::mem::take(&mut instrument.rebuild) {
                instrument.begin_generation(subscriber.instrument(number));
                changed.add(instrument);
            }
        }
        if line == Line::Snapshot
            && let Some(last) = end_of_cycle(packet)
        {
            source.cycles += 1;
            let own = || listed.values().filter(|listed| listed.source == partition);
            // The tap may have opened within the first cycle.
            let has_all = own().count() >= last || source.cycles > 1;
            source.is_complete |=
                has_all && own().all(Listed::is_live) || source.cycles >= CYCLES_ENOUGH;
        }
    }

    /// Expects the packets of another partition, unless it does already.
    pub(super) fn join_partition(&mut self, partition: u8) {
        self.sources.entry(partition).or_insert_with(|| Source::new(self.limits));
    }

    /// A partition without instruments sends no snapshots, so nothing waits for them.
    pub(super) fn skip_empty_partitions(&mut self, listings: &Listings) {
        for (partition, source) in &mut self.sources {
            let partition = if *partition == OWN { listings.own_partition } else { *partition };
            source.is_complete |= !listings.has_any_in(partition);
        }
    }

    /// Marks the books of a partition as unknown, until it has joined again.
    pub(super) fn lose_partition(&mut self, partition: u8) {
        self.sources.remove(&partition);
        for listed in
            self.listed.values_mut().filter(|listed| listed.source == partition && listed.is_live)
        {
            listed.discard_changes();
            listed.begin_generation(None);
            listed.status = Status { phase: None, reason: None, count: listed.status.count + 1 };
        }
        // Unknown figures would hold back the empty snapshot.
        for listed in self.listed.values_mut().filter(|listed| listed.source == partition) {
            listed.figures = Some(Figures::default());
            self.changed.add(listed);
        }
        self.version += 1;
    }

    /// Whether every instrument is defined and its book live, except books that are too large to
    /// become live.
    pub fn is_complete(&self) -> bool {
        self.sources.values().all(|source| source.is_complete)
    }

    /// Whether a book is not live, so that snapshots are needed.
    pub fn needs_snapshots(&self) -> bool {
        self.needs_snapshots_of(OWN)
    }

    pub(super) fn needs_snapshots_of(&self, partition: u8) -> bool {
        self.sources.get(&partition).is_some_and(|source| !source.is_complete)
            || self.listed.values().any(|listed| listed.source == partition && !listed.is_live)
    }

    /// Whether the books of this partition show the state after a whole command, not a part of its
    /// changes.
    pub fn is_between_events(&self) -> bool {
        self.sources.get(&OWN).is_none_or(|own| own.subscriber.is_between_events())
    }

    /// [`Self::is_between_events`] for the partition of one instrument.
    pub(super) fn is_between_events_of(&self, listed: &Listed) -> bool {
        self.sources.get(&listed.source).is_none_or(|source| source.subscriber.is_between_events())
    }

    /// An instrument's description. `None`: it has not arrived, or the active rules publish none.
    pub(super) fn description(&self, listed: &Listed) -> Option<&Description> {
        let subscriber = &self.sources.get(&listed.source)?.subscriber;
        subscriber.instrument(listed.definition.instrument.get())?.description()
    }

    /// The number of instruments.
    pub(super) fn len(&self) -> usize {
        self.listed.len()
    }

    /// Keeps the changes that these subscribers of trades have not read, instead of earlier ones.
    /// A ring that all streams have read is emptied, so it stays small and in the cache.
    pub(super) fn retain_unread_changes(
        &mut self,
        holds: impl Iterator<Item = Hold>,
        cursors: impl Iterator<Item = Cursor>,
    ) {
        for Cursor { instrument, next } in cursors {
            let Some(listed) = self.listed.get_mut(instrument) else { continue };
            listed.has_unread |= next < listed.end();
        }
        self.listed.values_mut().for_each(|listed| listed.held_from = u64::MAX);
        for Hold { instrument, cursor, is_blocked } in holds {
            let Some(listed) = self.listed.get_mut(instrument) else { continue };
            let cursor = cursor.unwrap_or(listed.end());
            let lag_max = if is_blocked { CHANGES_MAX as u64 } else { READER_LAG_MAX };
            if cursor >= listed.first
                && listed.end().saturating_sub(cursor) <= lag_max + 2 * listed.largest_event
            {
                listed.held_from = listed.held_from.min(cursor);
            }
        }
        self.listed.values_mut().for_each(Listed::trim_changes);
    }

    /// Rises with every packet.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// All instruments, in the order of their numbers.
    pub fn iter(&self) -> impl Iterator<Item = (u32, &Listed)> {
        self.listed.iter_from(0)
    }

    /// One instrument by its number.
    pub fn get(&self, number: u32) -> Option<&Listed> {
        self.listed.get(number)
    }

    /// The number of a symbol.
    pub fn number(&self, symbol: &[u8]) -> Option<u32> {
        // A linear search is enough: there are few instruments, and each subscription searches
        // once.
        self.iter().find(|(_, listed)| listed.symbol() == symbol).map(|(number, _)| number)
    }

    /// Orders of an instrument; empty if it has no book yet.
    pub fn orders(&self, number: u32) -> Option<&marketdata::Book> {
        let known = self.sources.get(&self.listed.get(number)?.source);
        let known = known.and_then(|source| source.subscriber.instrument(number));
        Some(known.map_or(&self.no_orders, marketdata::Instrument::book))
    }
}

impl Follower for Books {
    fn position(&self) -> Option<((u16, u32), u64)> {
        let own = &self.sources.get(&OWN)?.subscriber;
        own.channel().zip(own.next_sequence())
    }

    fn take(&mut self, line: Line, packet: &[u8], now: u64) {
        self.on_packet(line, packet, now);
    }
}

/// The number of the last instrument, if the packet ends a snapshot cycle.
fn end_of_cycle(packet: &[u8]) -> Option<usize> {
    let packet = marketdata::packet::Packet::parse(packet).ok()?;
    let (end, ..) = packet
        .messages()
        .flat_map(md::SnapshotEnd::decode)
        .find(|(end, ..)| end.last_of_cycle == 1)?;
    Some(end.instrument.get() as usize)
}
