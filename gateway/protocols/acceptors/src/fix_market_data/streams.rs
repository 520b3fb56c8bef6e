//! One stream per subscription and instrument: what the client has received, and what it gets next.
//!
//! A stream has no queue, only a position in the instrument's ring of changes. The next message is
//! composed when there is room to send it, so a slow client gets fewer and larger messages. A
//! client that is behind by more than the ring starts again with a snapshot (W).
//!
//! ```text
//! full depth:  W with the best of each side ─► X: changes from the ring, and the rest of the book
//! N levels:    W ─► X: differences between the levels sent and the best N now
//! ```

use crate::fix_market_data::books::{
    AuctionOutcome, BookChange, Change, ChangeKind, Cursor, Hold, Level, Listed, PublishedTrade,
};
use crate::fix_market_data::day_parts::{ENTRY_TYPES, Figures};
use crate::fix_market_data::messages::Entry;
use marketdata::Book;
use sbe_schemas::Amount;
use sbe_schemas::types::{Decimal8, Side};
use std::sync::Arc;

/// Levels or orders per side in a snapshot. The rest follows in X, if the subscription has X.
pub(crate) const SIDE_MAX: usize = 1000;
/// Entries after which an X is complete.
pub(crate) const ENTRIES_MAX: usize = 128;
/// Largest MarketDepth (264); 0 means the full book.
pub const DEPTH_MAX: usize = 100;
/// Most entries of a message: a snapshot with both sides, a trade and two auctions, or an X whose
/// last change had the largest number of entries.
pub(crate) const MESSAGE_ENTRIES_MAX: usize = 2 * SIDE_MAX + 16;
/// Shortest time between two full refreshes (265=0) of an instrument.
const REFRESH_NS: u64 = 100_000_000;

/// Values of MDUpdateAction (279).
const NEW: u8 = 0;
const CHANGE: u8 = 1;
const DELETE: u8 = 2;

const SIDES: [Side; 2] = [Side::Buy, Side::Sell];

/// Set of entry types.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Kinds(u16);

impl Kinds {
    const BIDS: u16 = 1;
    const OFFERS: u16 = 2;
    const TRADES: Self = Self(4);
    const OPENING_PRICE: u16 = 8;
    const CLOSING_PRICE: u16 = 16;
    const IMBALANCE: u16 = 32;
    /// The lowest bit of the statistics: high, low, average price and volume.
    const STATISTICS: u16 = 64;

    /// The bit of an MDEntryType (269); `None`: not supported.
    pub fn of(kind: &[u8]) -> Option<Self> {
        Some(Self(match kind {
            b"0" => Self::BIDS,
            b"1" => Self::OFFERS,
            b"2" => Self::TRADES.0,
            b"4" => Self::OPENING_PRICE,
            b"5" => Self::CLOSING_PRICE,
            b"A" => Self::IMBALANCE,
            b"7" => Self::STATISTICS,
            b"8" => Self::STATISTICS << 1,
            b"9" => Self::STATISTICS << 2,
            b"B" => Self::STATISTICS << 3,
            // Index value, settlement price and open interest never have entries.
            b"3" | b"6" | b"C" => 0,
            _ => return None,
        }))
    }

    /// Union of both sets.
    pub fn with(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }

    pub(super) fn has_statistics(self) -> bool {
        self.0 >= Self::STATISTICS
    }

    fn has(self, bit: u16) -> bool {
        self.0 & bit != 0
    }

    fn has_side(self, side: Side) -> bool {
        self.has(if side == Side::Buy { Self::BIDS } else { Self::OFFERS })
    }

    fn has_trades(self) -> bool {
        self.has(Self::TRADES.0)
    }
}

/// The data that a subscription requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Wants {
    /// Levels per side; 0: all.
    pub depth: usize,
    /// Aggregated by price level; otherwise order by order.
    pub aggregated: bool,
    /// X after the first W; otherwise W again.
    pub incremental: bool,
    /// One W only.
    pub once: bool,
    /// Types of entries.
    pub kinds: Kinds,
}

/// How far the book of one side was sent, in priority order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Walk {
    /// Up to and including this order or level.
    To { price: Decimal8, priority: u64 },
    /// Completely. Every further change is sent.
    All,
}

/// The part of the book that the client has received.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Sent {
    /// Nothing valid.
    Nothing,
    /// That the book is being recovered.
    Recovering,
    /// These levels of both sides. Streams in the same position share them.
    Window(Arc<[Vec<(Decimal8, Level)>; 2]>),
    /// The full book, as far as it was sent.
    Full([Walk; 2]),
}

/// A stream; see the top of this file.
#[derive(Clone, Debug)]
pub struct Stream {
    /// Number of its instrument.
    pub instrument: u32,
    pub(super) position: Position,
    refresh_at: u64,
    /// Since when it is in its client's queue (`due_streams.rs`).
    pub(super) due_since: Option<u64>,
}

/// What a client has received. Streams with the same position and wants get the same next X.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Position {
    cursor: u64,
    generation: u64,
    sent: Sent,
    /// `None`: the subscription has no statistics.
    figures: Option<Arc<Figures>>,
}

/// The message that is due next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Due {
    /// None.
    Nothing,
    /// A snapshot (W).
    Snapshot,
    /// Changes (X); log sequence and `rptSeq` of the last one.
    Increment(u64, u64),
    /// Changes that this subscription does not include.
    Unconcerned,
    /// A snapshot, but not before this time.
    Later(u64),
}

/// State of the stream after the message is sent.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    cursor: u64,
    walked: [Walk; 2],
}

impl Stream {
    /// A stream that has sent nothing.
    pub fn new(instrument: u32) -> Self {
        Self {
            instrument,
            position: Position { cursor: 0, generation: 0, sent: Sent::Nothing, figures: None },
            refresh_at: 0,
            due_since: None,
        }
    }

    pub(super) fn expire_interval(&mut self) {
        self.refresh_at = 0;
    }

    pub(super) fn has_sent_snapshot(&self) -> bool {
        !matches!(self.position.sent, Sent::Nothing)
    }

    /// Starts again with a snapshot, after the trades that are due.
    pub fn restart(&mut self) {
        // As if the book had been cleared since.
        self.position.generation = self.position.generation.wrapping_sub(1);
        self.refresh_at = 0;
    }

    /// Composes the next message and writes its entries to `entries`. The stream changes only in
    /// `record_sent`.
    pub fn next(
        &self,
        now: u64,
        listed: &Listed,
        book: &Book,
        wants: &Wants,
        entries: &mut Vec<Entry>,
    ) -> (Due, Progress) {
        entries.clear();
        let mut progress = Progress { cursor: listed.end(), walked: [Walk::All; 2] };
        let is_current = self.position.generation == listed.generation()
            && self.position.cursor >= listed.first();
        let has_begun = is_current && self.has_sent_snapshot();
        let Some(figures) = figures(listed, wants) else { return (Due::Nothing, progress) };
        if !is_current && let Some(due) = self.last_trades(listed, wants, entries, &mut progress) {
            return (due, progress);
        }
        if self.has_everything(listed, wants) {
            return (Due::Nothing, progress);
        }

        // A snapshot, for a stream that begins or takes only full refreshes.
        if !has_begun || !wants.incremental {
            if has_begun
                && figures == self.sent_figures()
                && !self.has_relevant_change(listed, book, wants)
            {
                return (Due::Unconcerned, progress);
            }
            if has_begun && now < self.refresh_at {
                return (Due::Later(self.refresh_at), progress);
            }
            progress.walked = snapshot(listed, book, wants, entries);
            figure_entries([None; 5], figures, entries);
            return (Due::Snapshot, progress);
        }

        // Otherwise an increment: the changes, and then the levels that the client lacks.
        let mut seq = listed.seq();
        let mut rpt_seq = listed.rpt_seq();
        if let Some(last) = self.read_changes(listed, wants, entries, &mut progress) {
            seq = last.seq;
            rpt_seq = last.rpt_seq;
        }
        match &self.position.sent {
            Sent::Window(sent) if progress.cursor == listed.end() => {
                for (side, sent) in SIDES.into_iter().zip(sent.iter()) {
                    let best = levels_in(book, side).take(wants.depth);
                    if wants.kinds.has_side(side) {
                        write_level_differences(side, sent, best, entries);
                    }
                }
            }
            // The book is newer than the cursor until the end of the ring is reached; only then can
            // the rest of it be sent.
            Sent::Full(walked) if progress.cursor == listed.end() => {
                progress.walked = *walked;
                for (side, walked) in SIDES.into_iter().zip(&mut progress.walked) {
                    let room = ENTRIES_MAX.saturating_sub(entries.len());
                    *walked = walk(*walked, side, room, book, wants, entries);
                }
            }
            Sent::Full(walked) => progress.walked = *walked,
            _ => {}
        }
        figure_entries(self.sent_figures(), figures, entries);
        if entries.is_empty() {
            return (Due::Unconcerned, progress);
        }
        (Due::Increment(seq, rpt_seq), progress)
    }

    /// Records that the message was sent, or that none was needed.
    pub(crate) fn record_sent<Levels: Iterator<Item = (Decimal8, Level)>>(
        &mut self,
        now: u64,
        due: Due,
        progress: Progress,
        listed: &Listed,
        levels_of: impl Fn(Side) -> Levels,
        wants: &Wants,
    ) {
        match due {
            Due::Nothing | Due::Later(_) => return,
            Due::Snapshot => {
                self.position.generation = listed.generation();
                self.refresh_at = now + REFRESH_NS;
                self.position.sent = match wants.depth {
                    _ if !listed.is_live() => Sent::Recovering,
                    0 => Sent::Full(progress.walked),
                    _ => Sent::Window(Arc::default()),
                };
            }
            Due::Increment(..) | Due::Unconcerned => {}
        }
        self.position.cursor = progress.cursor;
        if wants.kinds.has_statistics() {
            self.position.figures = figures(listed, wants).map(Arc::new);
        }
        match &mut self.position.sent {
            // The client's levels are still the best ones.
            Sent::Window(_) if due == Due::Unconcerned => {}
            Sent::Window(sent) if progress.cursor == listed.end() => {
                *sent = Arc::new(SIDES.map(|side| {
                    let mut levels = Vec::with_capacity(wants.depth);
                    levels.extend(levels_of(side).take(wants.depth));
                    levels
                }));
            }
            Sent::Full(walked) => *walked = progress.walked,
            _ => {}
        }
    }

    /// `None`: it begins with a snapshot.
    pub(super) fn cursor(&self) -> Option<Cursor> {
        let cursor = Cursor { instrument: self.instrument, next: self.position.cursor };
        self.has_sent_snapshot().then_some(cursor)
    }

    /// Where this stream must find every change; `None`: it may skip some.
    pub(super) fn hold(&self, wants: &Wants, is_blocked: bool) -> Option<Hold> {
        let cursor = self.has_sent_snapshot().then_some(self.position.cursor);
        (wants.incremental && wants.kinds.has_trades()).then_some(Hold {
            instrument: self.instrument,
            cursor,
            is_blocked,
        })
    }

    /// The unsent trades of a book that was cleared or lost. They precede its snapshot.
    fn last_trades(
        &self,
        listed: &Listed,
        wants: &Wants,
        entries: &mut Vec<Entry>,
        progress: &mut Progress,
    ) -> Option<Due> {
        self.hold(wants, false)?.cursor?;
        let mut rest = *progress;
        let last = self.read_changes(
            listed,
            &Wants { kinds: Kinds::TRADES, ..*wants },
            entries,
            &mut rest,
        )?;
        if entries.is_empty() {
            return None;
        }
        *progress = rest;
        Some(Due::Increment(last.seq, last.rpt_seq))
    }

    pub(super) fn has_everything(&self, listed: &Listed, wants: &Wants) -> bool {
        self.position.cursor == listed.end()
            && self.position.generation == listed.generation()
            && self.has_sent_snapshot()
            && !(wants.incremental && self.has_more_to_walk())
            && (!wants.kinds.has_statistics()
                || figures(listed, wants) == Some(self.sent_figures()))
    }

    fn sent_figures(&self) -> Figures {
        self.position.figures.as_deref().copied().unwrap_or_default()
    }

    fn has_more_to_walk(&self) -> bool {
        matches!(self.position.sent, Sent::Full(walked) if walked != [Walk::All; 2])
    }

    /// Whether a change after the cursor has a type that the subscription includes.
    fn has_relevant_change(&self, listed: &Listed, book: &Book, wants: &Wants) -> bool {
        let window_differs = |sent: &[Vec<(Decimal8, Level)>; 2]| {
            SIDES.into_iter().zip(sent).any(|(side, sent)| {
                wants.kinds.has_side(side)
                    && !sent.iter().copied().eq(levels_in(book, side).take(wants.depth))
            })
        };
        let mut changes =
            (self.position.cursor..listed.end()).filter_map(|number| listed.change(number));
        changes.any(|change| match (&change.what, &self.position.sent) {
            (ChangeKind::Book(_), Sent::Window(_)) => false,
            (ChangeKind::Book(book), _) => wants.kinds.has_side(book.side),
            (ChangeKind::Trade(_) | ChangeKind::Bust(_), _) => wants.kinds.has_trades(),
            (ChangeKind::Auction(auction), _) => {
                wants.kinds.has(auction_bit(auction) | Kinds::IMBALANCE)
            }
        }) || matches!(&self.position.sent, Sent::Window(sent) if window_differs(sent))
    }

    /// Reads entries from the ring until the message is full. Returns the last change that was
    /// read.
    fn read_changes(
        &self,
        listed: &Listed,
        wants: &Wants,
        entries: &mut Vec<Entry>,
        progress: &mut Progress,
    ) -> Option<Change> {
        let mut last = None;
        progress.cursor = self.position.cursor;
        while entries.len() < ENTRIES_MAX
            && let Some(change) = listed.change(progress.cursor)
        {
            progress.cursor += 1;
            last = Some(*change);
            match &change.what {
                ChangeKind::Trade(trade) if wants.kinds.has_trades() => {
                    entries.push(trade_entry(trade))
                }
                ChangeKind::Bust(trade) if wants.kinds.has_trades() => {
                    entries.push(Entry { action: DELETE, ..trade_entry(trade) });
                }
                ChangeKind::Trade(_) | ChangeKind::Bust(_) => {}
                ChangeKind::Auction(auction) => auction_entries(auction, wants, entries),
                ChangeKind::Book(book)
                    if wants.kinds.has_side(book.side) && self.has_sent(book, wants) =>
                {
                    if wants.aggregated {
                        level_entry(book, entries)
                    } else {
                        entries.push(order_entry(book))
                    }
                }
                ChangeKind::Book(_) => {}
            }
        }
        // Removes levels that appeared and disappeared within this message.
        entries.retain(|entry| entry.action != ACTION_NONE);
        last
    }

    /// Whether the client knows the place of this change; the rest of the side comes with the walk.
    /// A window is compared as a whole.
    fn has_sent(&self, change: &BookChange, wants: &Wants) -> bool {
        let Sent::Full([bids, asks]) = &self.position.sent else { return false };
        let walk = if change.side == Side::Buy { bids } else { asks };
        match walk {
            Walk::All => true,
            Walk::To { price, priority } => {
                let better = match change.side {
                    Side::Buy => change.price.get() > price.get(),
                    Side::Sell => change.price.get() < price.get(),
                };
                let same = change.price.get() == price.get();
                better || same && (wants.aggregated || change.priority <= *priority)
            }
        }
    }
}

/// The statistics that a subscription includes; `None`: it must wait for them.
fn figures(listed: &Listed, wants: &Wants) -> Option<Figures> {
    let mut figures =
        if wants.kinds.has_statistics() { listed.figures? } else { return Some([None; 5]) };
    for (figure, kind) in figures.iter_mut().zip(ENTRY_TYPES) {
        figure.take_if(|_| !Kinds::of(&[kind]).is_some_and(|of| wants.kinds.has(of.0)));
    }
    Some(figures)
}

fn figure_entries(sent: Figures, now: Figures, entries: &mut Vec<Entry>) {
    for ((sent, now), kind) in
        sent.into_iter().zip(now).zip(ENTRY_TYPES).filter(|((sent, now), _)| sent != now)
    {
        // The flag tells the day's first trade from the price of an auction.
        let entry = Entry {
            flag: (kind == b'4').then_some(b'0'),
            ..Entry::of(action(sent.is_some(), now.is_some()), kind)
        };
        entries.push(if kind == b'B' {
            Entry { qty: now, ..entry }
        } else {
            Entry { price: now.map(|price| price as i64), ..entry }
        });
    }
}

/// Marks an entry that is not sent. Not a value of MDUpdateAction.
const ACTION_NONE: u8 = 9;

/// The price levels of a side, best first.
pub(super) fn levels_in(book: &Book, side: Side) -> impl Iterator<Item = (Decimal8, Level)> {
    book.levels(side).map(priced)
}

fn priced(level: marketdata::Level) -> (Decimal8, Level) {
    (level.price, Level::of(level))
}

/// Writes a snapshot. Returns how far each side was sent.
fn snapshot(listed: &Listed, book: &Book, wants: &Wants, entries: &mut Vec<Entry>) -> [Walk; 2] {
    let mut walked = [Walk::All; 2];
    if !listed.is_live() {
        return walked;
    }
    for (side, walked) in SIDES.into_iter().zip(&mut walked) {
        if !wants.kinds.has_side(side) {
            continue;
        }
        let room = if wants.depth == 0 { SIDE_MAX } else { wants.depth };
        let before = entries.len();
        if wants.aggregated {
            let levels = levels_in(book, side).take(room);
            entries.extend(levels.map(|(price, level)| entry_of_level(NEW, side, price, level)));
            let next = levels_in(book, side).nth(room);
            if let Some((price, _)) = next.and_then(|_| levels_in(book, side).nth(room - 1)) {
                *walked = Walk::To { price, priority: 0 };
            }
        } else {
            let mut orders = book.side(side);
            entries.extend(orders.by_ref().take(room).map(|order| {
                entry_of_order(NEW, side, order.order_id, order.price, order.qty.get())
            }));
            let sent = entries.len() - before;
            if let (Some(_), Some(last)) = (orders.next(), book.side(side).nth(sent.max(1) - 1)) {
                *walked = Walk::To { price: last.price, priority: last.priority };
            }
        }
    }
    if wants.kinds.has_trades()
        && let Some(trade) = listed.last_trade()
    {
        entries.push(Entry { id: 0, ..trade_entry(&trade) });
    }
    listed.auctions().for_each(|auction| auction_entries(&auction, wants, entries));
    entries.retain(|entry| entry.action != DELETE);
    walked
}

/// Writes the next part of a side that was not sent completely.
fn walk(
    from: Walk,
    side: Side,
    room: usize,
    book: &Book,
    wants: &Wants,
    entries: &mut Vec<Entry>,
) -> Walk {
    let Walk::To { price, priority } = from else { return from };
    let before = entries.len();
    let mut to = from;
    if wants.aggregated {
        for (price, level) in book.levels_after(side, price).map(priced).take(room) {
            entries.push(entry_of_level(NEW, side, price, level));
            to = Walk::To { price, priority: 0 };
        }
    } else {
        for order in book.side_after(side, price, priority).take(room) {
            entries.push(entry_of_order(NEW, side, order.order_id, order.price, order.qty.get()));
            to = Walk::To { price: order.price, priority: order.priority };
        }
    }
    // Fewer entries than room: the side is complete.
    if entries.len() - before < room { Walk::All } else { to }
}

/// Writes the entries that change `sent` into `best`. Both are sorted, best first.
fn write_level_differences(
    side: Side,
    sent: &[(Decimal8, Level)],
    best: impl Iterator<Item = (Decimal8, Level)>,
    entries: &mut Vec<Entry>,
) {
    let is_better = |a: Decimal8, b: Decimal8| match side {
        Side::Buy => a.get() > b.get(),
        Side::Sell => a.get() < b.get(),
    };
    let mut sent = sent.iter().peekable();
    for (price, level) in best {
        while let Some((deleted, _)) = sent.next_if(|(known, _)| is_better(*known, price)) {
            entries.push(entry_of_level(DELETE, side, *deleted, Level::default()));
        }
        match sent.next_if(|(known, _)| known.get() == price.get()) {
            Some((_, known)) if *known == level => {}
            Some(_) => entries.push(entry_of_level(CHANGE, side, price, level)),
            None => entries.push(entry_of_level(NEW, side, price, level)),
        }
    }
    entries
        .extend(sent.map(|(deleted, _)| entry_of_level(DELETE, side, *deleted, Level::default())));
}

/// A level of the full depth has changed: one entry per message and level, with the level's final
/// state.
fn level_entry(change: &BookChange, entries: &mut Vec<Entry>) {
    let kind = kind_of(change.side);
    let is_same = |entry: &&mut Entry| {
        entry.kind == kind && entry.price == Some(change.price.get()) && !entry.is_order
    };
    let existed = change.level_before.orders > 0;
    match entries.iter_mut().find(is_same) {
        Some(entry) => {
            // The client knows the level unless this message adds it.
            let known = matches!(entry.action, CHANGE | DELETE);
            let action = action(known, change.level.orders > 0);
            *entry = entry_of_level(action, change.side, change.price, change.level);
        }
        None => {
            let action = action(existed, change.level.orders > 0);
            entries.push(entry_of_level(action, change.side, change.price, change.level));
        }
    }
}

fn action(existed: bool, exists: bool) -> u8 {
    match (existed, exists) {
        (false, true) => NEW,
        (true, true) => CHANGE,
        (true, false) => DELETE,
        (false, false) => ACTION_NONE,
    }
}

fn order_entry(change: &BookChange) -> Entry {
    let action = action(change.was, change.qty > 0);
    entry_of_order(action, change.side, change.order_id, change.price, change.qty)
}

fn entry_of_level(action: u8, side: Side, price: Decimal8, level: Level) -> Entry {
    let deleted = !matches!(action, NEW | CHANGE);
    Entry {
        price: Some(price.get()),
        qty: (!deleted).then_some(level.qty),
        orders: if deleted { 0 } else { level.orders },
        ..Entry::of(action, kind_of(side))
    }
}

fn entry_of_order(action: u8, side: Side, order_id: u64, price: Decimal8, qty: i64) -> Entry {
    let deleted = action == DELETE;
    Entry {
        id: order_id,
        is_order: true,
        price: Some(price.get()),
        qty: (!deleted).then_some(qty.into()),
        ..Entry::of(action, kind_of(side))
    }
}

fn trade_entry(trade: &PublishedTrade) -> Entry {
    Entry {
        id: trade.trade_id,
        price: Some(trade.price),
        qty: Some(trade.qty.into()),
        time: trade.time,
        ..Entry::of(NEW, b'2')
    }
}

/// Opening or closing price, and imbalance. Each replaces the value sent before.
fn auction_entries(auction: &AuctionOutcome, wants: &Wants, entries: &mut Vec<Entry>) {
    let kind = if auction.is_closing { b'5' } else { b'4' };
    if wants.kinds.has(auction_bit(auction)) {
        entries.push(match auction.price {
            None => Entry::of(DELETE, kind),
            Some(price) => Entry {
                price: Some(price),
                qty: auction.exact.qty.map(Amount::mantissa),
                time: auction.time,
                // Session price, or theoretical price.
                flag: Some(if auction.is_result { b'1' } else { b'5' }),
                ..Entry::of(NEW, kind)
            },
        });
    }
    if wants.kinds.has(Kinds::IMBALANCE) {
        // More buyers, or more sellers.
        let condition = match auction.imbalance_side {
            1 => Some(b'P'),
            2 => Some(b'Q'),
            _ => None,
        };
        let imbalance = Entry {
            qty: auction.exact.imbalance_qty.map(Amount::mantissa),
            time: auction.time,
            condition,
            ..Entry::of(NEW, b'A')
        };
        let nothing = condition.is_none() || auction.is_result;
        entries.push(if nothing { Entry::of(DELETE, b'A') } else { imbalance });
    }
}

fn auction_bit(auction: &AuctionOutcome) -> u16 {
    if auction.is_closing { Kinds::CLOSING_PRICE } else { Kinds::OPENING_PRICE }
}

fn kind_of(side: Side) -> u8 {
    if side == Side::Buy { b'0' } else { b'1' }
}
