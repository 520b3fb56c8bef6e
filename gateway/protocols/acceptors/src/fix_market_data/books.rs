//! Books for FIX market data: price levels and recent changes, built from the feed's packets.
//!
//! A `marketdata::Subscriber` keeps the orders. This file adds the price levels of both sides and a
//! ring of the last changes, each with its effect on the order and on the level. Every subscription
//! reads the ring with its own cursor (`streams.rs`), so a thousand subscriptions need no more
//! memory than one. A cursor that the ring has overtaken starts again with a snapshot. The
//! *generation* of a book rises whenever the book was lost and recovered; changes sent before that
//! are void. In partition 1, the other partitions' channels feed their instruments (`remote.rs`).

use super::gaps::Follower;
use super::statistics::Figures;
use marketdata::{
    AuctionQuantities, AuctionReader, BookMessage, FeedEvent, Line, State, Subscriber,
    SubscriberLimits,
};
use sbe_schemas::Amount;
use sbe_schemas::description::Description;
use sbe_schemas::header::{Message, text};
use sbe_schemas::internal::{RESULT, Recap};
use sbe_schemas::market_data as md;
use sbe_schemas::types::{AuctionRecap, Decimal8, Phase, PhaseCode, PhaseReason, Side};
use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, HashMap, VecDeque};
use sys::timeouts::with_slack_ns;

/// Changes kept per instrument. A client that is further behind gets a snapshot instead, unless it
/// has subscribed to trades: then the ring grows while it catches up.
pub const CHANGES_MAX: usize = 4096;
/// How far such a client may be behind while it reads, beside twice the largest event.
const READER_LAG_MAX: u64 = 65_536;
/// Snapshot cycles after which a book that is still not live is no longer waited for.
const CYCLES_ENOUGH: u32 = 3;
/// In place of a partition's number: the channels of this process.
pub(super) const OWN: u8 = 0;
/// A partition without instruments has no snapshots, so it is waited for only this long.
const JOIN_TIMEOUT_NS: u64 = 3_000_000_000;
/// The packets arrive over one line only, so a missing packet is lost, not late.
const LATE_NS: u64 = 1;

/// Open quantity at a price.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Level {
    /// Mantissa of 10⁻⁸. The sum can exceed the range of a single order.
    pub qty: i128,
    /// Number of orders; 0: the level does not exist.
    pub orders: u32,
}

/// A change of an order, and of its level.
#[derive(Clone, Copy, Debug)]
pub struct BookChange {
    /// Side of the order.
    pub side: Side,
    /// Price of the order.
    pub price: Decimal8,
    /// `rptSeq` of the change that gave the order its place in the queue.
    pub priority: u64,
    /// OrderID (37).
    pub order_id: u64,
    /// Whether the order was in the book before.
    pub was: bool,
    /// Open quantity now; 0: the order has left the book.
    pub qty: i64,
    /// The level before the change.
    pub level_before: Level,
    /// The level after the change.
    pub level: Level,
}

/// A trade.
#[derive(Clone, Copy, Debug)]
pub struct PublishedTrade {
    /// TrdMatchID of the execution reports.
    pub trade_id: u64,
    /// Price.
    pub price: i64,
    /// Quantity.
    pub qty: i64,
    /// Time of the batch, nanoseconds UTC.
    pub time: u64,
}

/// Price of an auction: indicative, or the result.
#[derive(Clone, Copy, Debug)]
pub struct AuctionOutcome {
    /// Result of an auction; otherwise an indicative price.
    pub is_result: bool,
    /// The closing auction; otherwise an opening or a volatility auction.
    pub is_closing: bool,
    /// `None`: no trade.
    pub price: Option<i64>,
    /// Quantity that trades, or would trade; `i64::MAX`: that or more.
    pub qty: i64,
    /// Side with quantity left over: 1 buy, 2 sell, 0 none.
    pub imbalance_side: u8,
    /// Quantity left over; `i64::MAX`: that or more.
    pub imbalance_qty: i64,
    /// Both quantities at any size.
    pub exact: AuctionQuantities,
    /// Time of the batch, nanoseconds UTC.
    pub time: u64,
}

/// One entry of the ring.
#[derive(Clone, Copy, Debug)]
pub enum ChangeKind {
    /// An order was added, changed or removed.
    Book(BookChange),
    /// Orders traded.
    Trade(PublishedTrade),
    /// A trade was busted.
    Bust(PublishedTrade),
    /// An auction price.
    Auction(AuctionOutcome),
}

/// An entry of the ring, with its cause.
#[derive(Clone, Copy, Debug)]
pub struct Change {
    /// Log sequence.
    pub seq: u64,
    /// The book's `rptSeq` after the change.
    pub rpt_seq: u64,
    /// The change.
    pub what: ChangeKind,
}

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
    /// Keyed by rank; a lower rank is a better price.
    levels: [BTreeMap<i64, Level>; 2],
    changes: VecDeque<Change>,
    /// Number of the first entry of the ring.
    first: u64,
    /// The oldest entry that a subscriber of trades still needs.
    held_from: u64,
    /// Number of the first entry with the current log sequence.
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
    /// The levels must be rebuilt from the orders: the changes do not lead to them.
    rebuild: bool,
}

/// A subscriber of trades in one instrument.
pub(super) struct Hold {
    pub(super) instrument: u32,
    /// `None`: it begins with the next change.
    pub(super) cursor: Option<u64>,
    /// Its connection has no room.
    pub(super) is_blocked: bool,
}

/// The books of all instruments; see the top of this file.
pub struct Books {
    limits: SubscriberLimits,
    /// By partition: [`OWN`], and the others that are connected.
    sources: BTreeMap<u8, Source>,
    listed: BTreeMap<u32, Listed>,
    /// Stands for the books of a partition that is not connected.
    no_orders: marketdata::Book,
    /// Rises with every change of any book.
    version: u64,
}

/// The two channels of a partition.
struct Source {
    subscriber: Subscriber,
    auctions: AuctionReader,
    /// See [`Books::is_complete`].
    is_complete: bool,
    /// Snapshot cycles completed so far.
    cycles: u32,
    /// After this time, a partition that has sent no snapshot counts as complete.
    deadline: u64,
}

impl Source {
    fn new(limits: SubscriberLimits, deadline: u64) -> Self {
        let subscriber = Subscriber::new(limits);
        let auctions = AuctionReader::default();
        Self { subscriber, auctions, is_complete: false, cycles: 0, deadline }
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
        let sources = BTreeMap::from([(OWN, Source::new(limits, u64::MAX))]);
        Self { limits, sources, listed: BTreeMap::new(), no_orders: Default::default(), version: 0 }
    }

    /// Applies a packet that arrived on `line`.
    pub fn on_packet(&mut self, line: Line, packet: &[u8], now: u64) {
        self.on_packet_of(OWN, line, packet, now);
    }

    /// [`Self::on_packet`] for a partition that has joined.
    pub(super) fn on_packet_of(&mut self, partition: u8, line: Line, packet: &[u8], now: u64) {
        let Self { sources, listed, version, .. } = self;
        let Some(source) = sources.get_mut(&partition) else { return };
        let Source { subscriber, auctions, .. } = source;
        let mut time = 0;
        let mut has_rebuilds = false;
        subscriber.on_packet(line, packet, now, &mut |event| {
            has_rebuilds |= needs_rebuild(&event);
            auctions.on_event(&event);
            on_event(listed, partition, auctions, &mut time, &event);
        });
        *version += 1;
        for (number, instrument) in
            listed.iter_mut().filter(|(_, it)| has_rebuilds && it.source == partition)
        {
            if std::mem::take(&mut instrument.rebuild) {
                instrument.rebuild_levels(subscriber.instrument(*number));
            }
        }
        if line == Line::Snapshot
            && let Some(last) = end_of_cycle(packet)
        {
            source.cycles += 1;
            let own = || listed.values().filter(|it| it.source == partition);
            // The tap may have opened within the first cycle.
            let has_all = own().count() >= last || source.cycles > 1;
            source.is_complete |=
                has_all && own().all(Listed::is_live) || source.cycles >= CYCLES_ENOUGH;
        }
    }

    /// Expects the packets of another partition, unless it does already.
    pub(super) fn join_partition(&mut self, partition: u8, now: u64) {
        let deadline = now + with_slack_ns(JOIN_TIMEOUT_NS);
        if let Entry::Vacant(entry) = self.sources.entry(partition) {
            entry.insert(Source::new(self.limits, deadline));
            // Partition 1 may have no instrument either.
            self.sources.entry(OWN).and_modify(|own| own.deadline = own.deadline.min(deadline));
        }
        for source in self.sources.values_mut() {
            source.is_complete |=
                now > source.deadline && source.subscriber.statistics().packets_snapshot == 0;
        }
    }

    /// Marks the books of a partition as unknown, until it has joined again.
    pub(super) fn lose_partition(&mut self, partition: u8) {
        self.sources.remove(&partition);
        for listed in self.listed.values_mut().filter(|it| it.source == partition && it.is_live) {
            listed.discard_changes();
            listed.rebuild_levels(None);
            listed.status = Status { phase: None, reason: None, count: listed.status.count + 1 };
        }
        // Unknown figures would hold back the empty snapshot.
        self.set_figures(partition, Some(&HashMap::new()));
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
        self.sources.get(&listed.source).is_none_or(|it| it.subscriber.is_between_events())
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
    pub(super) fn retain_unread_changes(&mut self, holds: impl Iterator<Item = Hold>) {
        self.listed.values_mut().for_each(|listed| listed.held_from = u64::MAX);
        for Hold { instrument, cursor, is_blocked } in holds {
            let Some(listed) = self.listed.get_mut(&instrument) else { continue };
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

    /// Sets the statistics of a partition's instruments. `traded` has those with trades; `None`:
    /// the statistics are not read.
    pub(super) fn set_figures(&mut self, partition: u8, traded: Option<&HashMap<u32, Figures>>) {
        for (number, listed) in self.listed.iter_mut().filter(|(_, it)| it.source == partition) {
            let figures = traded.map(|all| all.get(number).copied().unwrap_or_default());
            self.version += u64::from(std::mem::replace(&mut listed.figures, figures) != figures);
        }
    }

    /// Rises with every packet.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// All instruments, in the order of their numbers.
    pub fn iter(&self) -> impl Iterator<Item = (u32, &Listed)> {
        self.listed.iter().map(|(number, listed)| (*number, listed))
    }

    /// One instrument by its number.
    pub fn get(&self, number: u32) -> Option<&Listed> {
        self.listed.get(&number)
    }

    /// The number of a symbol.
    pub fn number(&self, symbol: &[u8]) -> Option<u32> {
        // A linear search is enough: there are few instruments, and each subscription searches
        // once.
        self.iter().find(|(_, listed)| listed.symbol() == symbol).map(|(number, _)| number)
    }

    /// Orders of an instrument; empty if it has no book yet.
    pub fn orders(&self, number: u32) -> Option<&marketdata::Book> {
        let known = self.sources.get(&self.listed.get(&number)?.source);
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

impl Listed {
    fn new(source: u8, definition: &md::InstrumentDefinition) -> Self {
        Self {
            source,
            definition: *definition,
            status: Status { phase: definition.phase.known(), reason: None, count: 0 },
            is_live: false,
            generation: 0,
            levels: Default::default(),
            changes: VecDeque::new(),
            first: 0,
            held_from: u64::MAX,
            event_from: 0,
            largest_event: 0,
            last_trade: None,
            newest_trade_id: 0,
            auctions: [None; 2],
            figures: None,
            seq: 0,
            rpt_seq: 0,
            rebuild: true,
        }
    }

    /// Symbol (55).
    pub fn symbol(&self) -> &[u8] {
        text(&self.definition.symbol)
    }

    /// Definition of the instrument.
    pub fn definition(&self) -> &md::InstrumentDefinition {
        &self.definition
    }

    /// Phase of the instrument.
    pub fn status(&self) -> Status {
        self.status
    }

    /// Whether the book is complete.
    pub fn is_live(&self) -> bool {
        self.is_live
    }

    /// Rises whenever the book is lost or recovered.
    pub fn generation(&self) -> u64 {
        self.generation
    }

    /// Price levels of a side, best first.
    pub fn levels(&self, side: Side) -> impl Iterator<Item = (Decimal8, Level)> {
        self.levels_of(side).iter().map(move |(rank, level)| (price_of(side, *rank), *level))
    }

    /// Price levels of a side after `price`.
    pub fn levels_after(
        &self,
        side: Side,
        price: Decimal8,
    ) -> impl Iterator<Item = (Decimal8, Level)> {
        let behind = (std::ops::Bound::Excluded(rank_of(side, price)), std::ops::Bound::Unbounded);
        let levels = self.levels_of(side).range(behind);
        levels.map(move |(rank, level)| (price_of(side, *rank), *level))
    }

    /// The entry of the ring with this number, from [`Self::first`] up to but not including
    /// [`Self::end`].
    pub fn change(&self, number: u64) -> Option<&Change> {
        self.changes.get(usize::try_from(number.checked_sub(self.first)?).ok()?)
    }

    /// Number of the oldest entry of the ring.
    pub fn first(&self) -> u64 {
        self.first
    }

    /// Number of the next entry.
    pub fn end(&self) -> u64 {
        self.first + self.changes.len() as u64
    }

    /// The last trade, unless it was busted.
    pub fn last_trade(&self) -> Option<PublishedTrade> {
        self.last_trade
    }

    /// Indicative price of the current auction, or the result of the last one.
    pub fn auction(&self) -> Option<AuctionOutcome> {
        self.auctions().last()
    }

    /// [`Self::auction`] for both the opening and the closing auction, the older one first.
    pub(super) fn auctions(&self) -> impl Iterator<Item = AuctionOutcome> {
        let mut auctions = self.auctions;
        auctions.sort_by_key(|auction| auction.map(|auction| (!auction.is_result, auction.time)));
        auctions.into_iter().flatten()
    }

    /// Log sequence of the last event of this instrument; 0: none since its book was taken from a
    /// snapshot.
    pub fn seq(&self) -> u64 {
        self.seq
    }

    /// `rptSeq` up to which the book includes changes.
    pub fn rpt_seq(&self) -> u64 {
        self.rpt_seq
    }

    fn levels_of(&self, side: Side) -> &BTreeMap<i64, Level> {
        let [bids, asks] = &self.levels;
        if side == Side::Buy { bids } else { asks }
    }

    fn push_change(&mut self, seq: u64, subject: ChangeKind) {
        if self.changes.back().is_none_or(|last| last.seq != seq) {
            self.event_from = self.end();
        }
        self.largest_event = self.largest_event.max(self.end() + 1 - self.event_from);
        if self.changes.len() >= CHANGES_MAX && self.first < self.held_from {
            self.changes.pop_front();
            self.first += 1;
        }
        self.seq = seq;
        self.changes.push_back(Change { seq, rpt_seq: self.rpt_seq, what: subject });
    }

    /// Returns the memory of changes that are no longer held.
    fn trim_changes(&mut self) {
        let excess = self.changes.len().saturating_sub(CHANGES_MAX) as u64;
        let dropped = excess.min(self.held_from.saturating_sub(self.first));
        self.changes.drain(..dropped as usize);
        self.first += dropped;
        if self.changes.capacity() > 4 * self.changes.len().max(CHANGES_MAX) {
            self.changes.shrink_to(CHANGES_MAX);
        }
    }

    /// Discards the ring, so that every subscription starts again with a snapshot.
    fn discard_changes(&mut self) {
        self.first = self.end() + 1;
        self.changes.clear();
        self.last_trade = None;
        self.newest_trade_id = 0;
        self.auctions = [None; 2];
        self.rebuild = true;
    }

    /// Takes what happened before the book was joined, or while messages were lost.
    fn take_recap(&mut self, recap: &Recap) {
        let message = &recap.0;
        self.last_trade = (message.trade_id.get() != 0).then(|| PublishedTrade {
            trade_id: message.trade_id.get(),
            price: message.trade_price.get(),
            qty: message.trade_qty.get(),
            time: message.trade_time.get(),
        });
        self.status.reason = if message.has_reason != 0 { message.reason.known() } else { None };
        let outcome = |auction: AuctionRecap, is_closing| {
            let [qty, imbalance_qty] = [auction.qty, auction.imbalance_qty].map(Amount::from);
            let narrow = |qty: Amount| i64::try_from(qty.mantissa()).unwrap_or(i64::MAX);
            AuctionOutcome {
                is_result: auction.state == RESULT,
                is_closing,
                price: auction.price.get(),
                qty: narrow(qty),
                imbalance_side: auction.imbalance_side,
                imbalance_qty: narrow(imbalance_qty),
                exact: AuctionQuantities { qty: Some(qty), imbalance_qty: Some(imbalance_qty) },
                time: auction.time.get(),
            }
        };
        let [opening, closing] = recap.auctions();
        self.auctions = [opening.map(|it| outcome(it, false)), closing.map(|it| outcome(it, true))];
    }

    /// Rebuilds the levels from the orders. Every subscription starts again with a snapshot.
    fn rebuild_levels(&mut self, known: Option<&marketdata::Instrument>) {
        self.levels = Default::default();
        self.is_live = known.is_some_and(|known| known.state() == State::Live);
        self.generation += 1;
        if let Some((recap, true)) = known.map(marketdata::Instrument::recap) {
            self.take_recap(recap);
        }
        let Some(book) = known.map(marketdata::Instrument::book) else { return };
        self.rpt_seq = book.rpt_seq();
        for order in book.walk() {
            self.add_to_level(order.side, order.price, i128::from(order.qty.get()), 1);
        }
    }

    /// Adds to a level; returns the level before and after.
    fn add_to_level(
        &mut self,
        side: Side,
        price: Decimal8,
        qty: i128,
        orders: i32,
    ) -> (Level, Level) {
        let [bids, asks] = &mut self.levels;
        let levels = if side == Side::Buy { bids } else { asks };
        let rank = rank_of(side, price);
        let before = levels.get(&rank).copied().unwrap_or_default();
        let after =
            Level { qty: before.qty + qty, orders: before.orders.saturating_add_signed(orders) };
        if after.orders == 0 {
            levels.remove(&rank);
            return (before, Level::default());
        }
        levels.insert(rank, after);
        (before, after)
    }

    fn on_change(&mut self, message: &BookMessage, before: Option<marketdata::RestingOrder>) {
        let (qty, seq) = match message {
            BookMessage::Add(body) => (body.qty.get(), body.seq.get()),
            BookMessage::Reduce(body) => (body.qty.get(), body.seq.get()),
            BookMessage::Delete(body) => (0, body.seq.get()),
            BookMessage::Execute(body) => (body.leaves_qty.get(), body.seq.get()),
            BookMessage::Clear(_) | BookMessage::Checksum(_) => return,
        };
        let (side, price, priority, order_id) = match (&before, message) {
            (Some(order), _) => (order.side, order.price, order.priority, order.order_id),
            (None, BookMessage::Add(body)) => {
                let Some(side) = body.side.known() else { return };
                (side, body.price, body.rpt_seq.get(), body.order_id.get())
            }
            (None, _) => return,
        };
        let was_in_book = before.is_some();
        let open_before = before.map_or(0, |order| order.qty.get());
        let orders = i32::from(qty > 0) - i32::from(was_in_book);
        let qty_change = i128::from(qty) - i128::from(open_before);
        let (level_before, level) = self.add_to_level(side, price, qty_change, orders);
        self.rpt_seq = message.rpt_seq();
        let change = BookChange {
            side,
            price,
            priority,
            order_id,
            was: was_in_book,
            qty,
            level_before,
            level,
        };
        self.push_change(seq, ChangeKind::Book(change));
    }

    fn on_trade(&mut self, seq: u64, trade: PublishedTrade) {
        // An uncross reports each trade twice, once per order.
        if self.newest_trade_id < trade.trade_id {
            self.last_trade = Some(trade);
            self.newest_trade_id = trade.trade_id;
            self.push_change(seq, ChangeKind::Trade(trade));
        }
    }

    fn on_bust(&mut self, seq: u64, trade: PublishedTrade) {
        if self.last_trade.is_some_and(|last| last.trade_id == trade.trade_id) {
            self.last_trade = None;
        }
        self.push_change(seq, ChangeKind::Bust(trade));
    }

    fn on_auction(&mut self, seq: u64, auction: AuctionOutcome) {
        let is_closing = self.status.phase == Some(Phase::ClosingAuction);
        let auction = AuctionOutcome { is_closing, ..auction };
        let [opening, closing] = &mut self.auctions;
        *(if is_closing { closing } else { opening }) = Some(auction);
        self.push_change(seq, ChangeKind::Auction(auction));
    }

    fn on_phase(&mut self, phase: PhaseCode, reason: Option<PhaseReason>) {
        let phase = phase.known();
        let ends = |auction: &mut AuctionOutcome| {
            Recap::ends(auction.is_result, auction.is_closing, phase)
        };
        let ended = self.auctions.each_mut().map(|auction| auction.take_if(ends));
        for auction in ended.into_iter().flatten().filter(|auction| !auction.is_result) {
            // The auction ended without a result, so its indicative price is void.
            let exact = AuctionQuantities { qty: Some(Amount::ZERO), ..auction.exact };
            let nothing = AuctionOutcome { is_result: true, price: None, qty: 0, exact, ..auction };
            self.push_change(self.seq, ChangeKind::Auction(nothing));
        }
        self.status = Status { phase, reason, count: self.status.count + 1 };
    }
}

/// Applies one event of the subscriber. `time` keeps the time of the current batch.
fn on_event(
    listed: &mut BTreeMap<u32, Listed>,
    partition: u8,
    auctions: &AuctionReader,
    time: &mut u64,
    event: &FeedEvent<'_>,
) {
    match event {
        FeedEvent::Message { time: of_batch, bytes, .. } => {
            *time = *of_batch;
            if let Ok((body, ..)) = md::OrderExecute::decode(bytes)
                && let Some(listed) = listed.get_mut(&body.instrument.get())
            {
                let trade_id = body.trade_id.get();
                let price = body.price.get();
                let qty = body.qty.get();
                listed
                    .on_trade(body.seq.get(), PublishedTrade { trade_id, price, qty, time: *time });
            }
        }
        FeedEvent::Defined { definition } => on_definition(listed, partition, definition),
        FeedEvent::Phase { status } => {
            if let Some(listed) = listed.get_mut(&status.instrument.get()) {
                listed.seq = status.seq.get();
                listed.on_phase(status.phase, status.reason.known());
            }
        }
        FeedEvent::Changed { instrument, message: BookMessage::Clear(body), .. } => {
            if let Some(listed) = listed.get_mut(instrument) {
                listed.seq = body.seq.get();
                listed.rebuild = true;
            }
        }
        FeedEvent::Changed { instrument, message, before } => {
            let live = listed.get_mut(instrument).filter(|listed| !listed.rebuild);
            if let Some(listed) = live {
                listed.on_change(message, *before);
            }
        }
        FeedEvent::Trade { trade: body } => {
            if let Some(listed) = listed.get_mut(&body.instrument.get()) {
                let trade_id = body.trade_id.get();
                let price = body.price.get();
                let qty = body.qty.get();
                listed
                    .on_trade(body.seq.get(), PublishedTrade { trade_id, price, qty, time: *time });
            }
        }
        FeedEvent::Bust { bust: body } => {
            if let Some(listed) = listed.get_mut(&body.instrument.get()) {
                let trade_id = body.trade_id.get();
                let price = body.price.get();
                let qty = body.qty.get();
                listed
                    .on_bust(body.seq.get(), PublishedTrade { trade_id, price, qty, time: *time });
            }
        }
        FeedEvent::Indicative { indicative: body } => {
            let reported = AuctionOutcome {
                is_result: false,
                is_closing: false,
                price: body.price.get(),
                qty: body.qty.get(),
                imbalance_side: body.imbalance_side,
                imbalance_qty: body.imbalance_qty.get(),
                exact: auctions.indicative(body),
                time: *time,
            };
            if let Some(listed) = listed.get_mut(&body.instrument.get()) {
                listed.on_auction(body.seq.get(), reported);
            }
        }
        FeedEvent::AuctionResult { result: body } => {
            let reported = AuctionOutcome {
                is_result: true,
                is_closing: false,
                price: body.price.get(),
                qty: body.qty.get(),
                imbalance_side: 0,
                imbalance_qty: 0,
                exact: auctions.result(body),
                time: *time,
            };
            if let Some(listed) = listed.get_mut(&body.instrument.get()) {
                listed.on_auction(body.seq.get(), reported);
            }
        }
        FeedEvent::State { instrument, .. } | FeedEvent::Snapshot { instrument, .. }
            if needs_rebuild(event) =>
        {
            if let Some(listed) = listed.get_mut(instrument) {
                listed.rebuild = true;
            }
        }
        FeedEvent::Reset { .. } => {
            // The venue started a new log: no subscription may continue from the old books.
            listed
                .values_mut()
                .filter(|it| it.source == partition)
                .for_each(Listed::discard_changes);
        }
        _ => {}
    }
}

fn on_definition(
    listed: &mut BTreeMap<u32, Listed>,
    partition: u8,
    definition: &md::InstrumentDefinition,
) {
    let number = definition.instrument.get();
    match listed.get_mut(&number) {
        Some(listed) => {
            listed.definition = *definition;
            if listed.status.phase != definition.phase.known() {
                listed.on_phase(definition.phase, None);
            }
        }
        None => {
            listed.insert(number, Listed::new(partition, definition));
        }
    }
}

/// Whether the levels of an instrument must be rebuilt after this event.
fn needs_rebuild(event: &FeedEvent<'_>) -> bool {
    use marketdata::SnapshotUse;
    match event {
        FeedEvent::State { .. }
        | FeedEvent::Reset { .. }
        | FeedEvent::Defined { .. }
        | FeedEvent::Changed { message: BookMessage::Clear(_), .. } => true,
        FeedEvent::Snapshot { used, .. } => {
            matches!(used, SnapshotUse::Adopted | SnapshotUse::Differs)
        }
        _ => false,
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

/// Rank of a price: lower is better, on both sides.
fn rank_of(side: Side, price: Decimal8) -> i64 {
    if side == Side::Buy { !price.get() } else { price.get() }
}

fn price_of(side: Side, rank: i64) -> Decimal8 {
    Decimal8::new(if side == Side::Buy { !rank } else { rank })
}

#[doc(hidden)]
pub use crate::compat::in_books::*;
