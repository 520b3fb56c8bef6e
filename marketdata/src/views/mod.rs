//! Conflated views of an instrument: best prices, ten price levels, statistics of the day.
//!
//! A subscriber of the full channel records what has changed per instrument. A view is built on
//! request from the current book. Nothing is queued, so slow clients get fewer views. Each view has
//! the last message of the full channel that it includes, so both can be combined. For cold
//! threads.

pub mod daily;
pub mod statistics;

use crate::book::{Book, Level};
use crate::feed_event::{FeedEvent, State};
use crate::instrument_map::InstrumentMap;
use crate::packet::Packet;
use crate::subscriber::{Line, Subscriber, SubscriberLimits};
use crate::{BookMessage, Instrument, ends_event};
use daily::{Traded, day_end};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{self, Decimal8, Decimal8Null, PhaseCode, Side};
use statistics::TradingStatistics;

/// Price levels per side in a [`md::BookDepth`].
const DEPTH: usize = 10;
const NOTHING: types::Level = types::Level { price: Decimal8Null::NULL, ..types::Level::ZERO };

/// Changes of an instrument beside its book.
#[derive(Clone, Debug, Default)]
struct Of {
    /// First sequence after the last change of book, phase or state; 0: none yet.
    changed: u64,
    /// The same for its trades.
    traded: u64,
    statistics: TradingStatistics,
    depth: Option<(u64, md::BookDepth)>,
}

/// The views; see the top of this file.
pub struct Views {
    subscriber: Subscriber,
    instruments: InstrumentMap<Of>,
    days: DayEnds,
    next: u64,
    limits: SubscriberLimits,
    keeps_books: bool,
    /// The last message that the subscriber did not get has not ended its event.
    is_amid_event: bool,
    /// The end of the last day of which messages are missing.
    partial_day_end: u64,
    /// Statistics that begin on an earlier day, until they have caught up.
    recounted: InstrumentMap<Of>,
    has_adopted_recount: bool,
}

/// The end of the trading day that a time belongs to, in nanoseconds UTC.
pub type DayEnds = Box<dyn Fn(u64) -> u64 + Send + Sync>;

impl Views {
    /// Before the first packet. Days end `day_end_ns` after midnight UTC.
    pub fn new(limits: SubscriberLimits, day_end_ns: u64) -> Self {
        Self::with_days(limits, Box::new(move |time| day_end(time, day_end_ns)))
    }

    /// The same with days that end when `days` says, such as by the clock of a place.
    pub fn with_days(limits: SubscriberLimits, days: DayEnds) -> Self {
        let subscriber = Subscriber::new(limits);
        let instruments = InstrumentMap::default();
        Self {
            subscriber,
            instruments,
            days,
            next: 0,
            limits,
            keeps_books: true,
            is_amid_event: false,
            partial_day_end: 0,
            recounted: InstrumentMap::default(),
            has_adopted_recount: false,
        }
    }

    /// From now on only the statistics follow the feed. Its packets must come once, and in order.
    #[doc(hidden)]
    pub fn drop_books(&mut self) {
        self.is_amid_event = !self.is_between_events();
        self.keeps_books = false;
        self.subscriber = Subscriber::new(self.limits);
        self.instruments.values_mut().for_each(|of| of.depth = None);
    }

    /// Undoes [`Self::drop_books`]. The books join at the next packet, and need a snapshot.
    #[doc(hidden)]
    pub fn keep_books(&mut self) {
        self.keeps_books = true;
    }

    /// Messages before `time` are missing, so its day and earlier ones have no statistics.
    pub fn withhold_statistics(&mut self, time: u64) {
        self.partial_day_end = (self.days)(time);
    }

    /// Counts a packet's trades a second time, apart from the views. The packets must come in order.
    #[doc(hidden)]
    pub fn recount(&mut self, packet: &[u8]) {
        let Ok(packet) = Packet::parse(packet) else { return };
        let time = packet.header.time.get();
        for message in packet.messages() {
            count_trade(&mut self.recounted, message, time, &self.days, self.next);
        }
    }

    /// Whether the second count has found a trade.
    #[doc(hidden)]
    pub fn has_recounted_trades(&self) -> bool {
        self.recounted.iter_from(0).any(|(_, of)| of.statistics.daily().has_traded())
    }

    /// Replaces the statistics by the second count. It must have begun with the day that began at
    /// `began`, and have reached [`Self::next`].
    #[doc(hidden)]
    pub fn adopt_recount(&mut self, began: u64) {
        for (number, whole) in std::mem::take(&mut self.recounted).iter_mut() {
            let of = self.instruments.get_or_insert_with(number, Of::default);
            of.statistics = std::mem::take(&mut whole.statistics);
            of.traded = self.next;
        }
        self.withhold_statistics(began.saturating_sub(1));
        self.has_adopted_recount = true;
    }

    /// Whether [`Self::adopt_recount`] has changed the last trades, which no sequence shows.
    #[doc(hidden)]
    pub fn has_adopted_recount(&self) -> bool {
        self.has_adopted_recount
    }

    /// Handles a packet of the full channel or of the snapshot channel.
    pub fn on_packet(&mut self, line: Line, packet: &[u8], now: u64) {
        if !self.keeps_books {
            return self.count_trades(line, packet);
        }
        let Self { subscriber, instruments, days, next, is_amid_event, .. } = self;
        subscriber.on_packet(line, packet, now, &mut |event| {
            let changed = match event {
                FeedEvent::Message { sequence, time, bytes } => {
                    *next = sequence.saturating_add(1);
                    *is_amid_event = false;
                    count_trade(instruments, bytes, time, days, *next);
                    match BookMessage::decode(bytes) {
                        None | Some(BookMessage::Checksum(_)) => None,
                        Some(message) => Some(message.instrument()),
                    }
                }
                FeedEvent::Defined { definition } => Some(definition.instrument.get()),
                FeedEvent::Phase { status } => Some(status.instrument.get()),
                FeedEvent::State { instrument, .. } => Some(instrument),
                _ => None,
            };
            if let Some(instrument) = changed {
                instruments.get_or_insert_with(instrument, Of::default).changed = (*next).max(1);
            }
        });
    }

    fn count_trades(&mut self, line: Line, packet: &[u8]) {
        let Ok(packet) = Packet::parse(packet) else { return };
        if line == Line::Snapshot {
            return;
        }
        let time = packet.header.time.get();
        let mut next = packet.header.sequence.get();
        let mut last = None;
        for message in packet.messages() {
            next = next.saturating_add(1);
            count_trade(&mut self.instruments, message, time, &self.days, next);
            last = Some(message);
        }
        if let Some(last) = last {
            self.next = next;
            self.is_amid_event = !ends_event(last);
        }
    }

    fn is_between_events(&self) -> bool {
        !self.is_amid_event && self.subscriber.is_between_events()
    }

    /// Sequence of the first message of the full channel that is not included; 0 before the first.
    pub fn next(&self) -> u64 {
        self.next
    }

    /// The subscriber with all books.
    pub fn subscriber(&self) -> &Subscriber {
        &self.subscriber
    }

    /// The first instrument from `number` on.
    pub fn instrument_from(&self, number: u32) -> Option<u32> {
        self.instruments.iter_from(number).next().map(|(number, _)| number)
    }

    /// Whether a view has changed for a client that has seen everything below `seen`. False in the
    /// middle of an event; the rest of it follows.
    pub fn has_news(&self, view: types::View, instrument: u32, seen: u64) -> bool {
        if !self.is_between_events() {
            return false;
        }
        self.instruments.get(instrument).is_some_and(|of| match view {
            types::View::Top => of.changed.max(of.traded) > seen,
            types::View::Depth => of.changed > seen,
            types::View::Statistics => of.traded > seen,
        })
    }

    /// Current best prices, for a client that has seen everything below `seen`. `None` while the
    /// book is not complete, or in the middle of an event.
    pub fn top(&self, number: u32, seen: u64) -> Option<md::TopOfBook> {
        let instrument = self.live(number)?;
        let of = self.instruments.get(number)?;
        let best = |side| instrument.book().levels(side).next().map_or(NOTHING, level);
        Some(md::TopOfBook {
            instrument: number.into(),
            phase: phase(instrument),
            from: seen.max(1).into(),
            to: self.next.saturating_sub(1).into(),
            bid: best(Side::Buy),
            ask: best(Side::Sell),
            last_price: of.statistics.daily().some(of.statistics.daily().last),
            last_qty: Decimal8::new(of.statistics.daily().last_qty),
        })
    }

    /// Ten price levels of both sides, under the same conditions as [`Self::top`].
    pub fn depth(&mut self, number: u32, seen: u64) -> Option<md::BookDepth> {
        let of = self.instruments.get(number)?;
        if !self.is_between_events() {
            return None;
        }
        let changed = of.changed;
        let known = of.depth;
        let depth = match known.filter(|(at, _)| *at == changed) {
            Some((_, depth)) => depth,
            None => {
                let instrument = self.live(number)?;
                let made = depth_of(number, phase(instrument), instrument.book());
                self.instruments.get_or_insert_with(number, Of::default).depth =
                    Some((changed, made));
                made
            }
        };
        let to = self.next.saturating_sub(1).into();
        Some(md::BookDepth { from: seen.max(1).into(), to, ..depth })
    }

    /// Statistics of the day, under the same conditions as [`Self::top`]; `None`: there was no
    /// trade, or a part of the day is missing.
    pub fn statistics(&self, number: u32, seen: u64) -> Option<md::Statistics> {
        let is_whole = self.is_between_events();
        let of = self
            .instruments
            .get(number)
            .filter(|of| is_whole && of.statistics.daily().day_end > self.partial_day_end)?;
        Some(of.statistics.daily().message(number, (seen.max(1), self.next.saturating_sub(1))))
    }

    /// The quantities of a view that its fields cannot hold, in the order of these.
    pub fn exact_totals(&self, view: types::View, number: u32) -> Vec<md::ExactTotal> {
        let levels = |side, first_id: u32, count| {
            let levels = self.live(number).into_iter().flat_map(move |it| it.book().levels(side));
            (first_id..).zip(levels.take(count).map(|level| level.qty))
        };
        let volume = self.instruments.get(number).map_or(0, |of| of.statistics.daily().volume);
        let totals: Vec<(u32, i128)> = match view {
            types::View::Top => levels(Side::Buy, 5, 1).chain(levels(Side::Sell, 6, 1)).collect(),
            types::View::Depth => {
                levels(Side::Buy, 11, 10).chain(levels(Side::Sell, 21, 10)).collect()
            }
            types::View::Statistics => vec![(10, volume)],
        };
        let exact = |(id, total): (u32, i128)| md::ExactTotal {
            instrument: number.into(),
            field_id: id.into(),
            total: sbe_schemas::Amount::from_mantissa(total).wide(),
        };
        totals.into_iter().filter(|(_, total)| *total >= i64::MAX.into()).map(exact).collect()
    }

    fn live(&self, number: u32) -> Option<&Instrument> {
        let is_whole = self.is_between_events();
        self.subscriber.instrument(number).filter(|i| is_whole && i.state() == State::Live)
    }
}

/// Adds a trade or a bust to the statistics. `next` is the sequence after its message.
fn count_trade(
    instruments: &mut InstrumentMap<Of>,
    message: &[u8],
    time: u64,
    days: &DayEnds,
    next: u64,
) {
    if let Some(traded) = Traded::in_message(message) {
        let of = instruments.get_or_insert_with(traded.instrument, Of::default);
        if of.statistics.on_trade(&traded, time, days) {
            of.traded = next;
        }
    } else if let Ok((bust, ..)) = md::TradeBust::decode(message) {
        let of = instruments.get_or_insert_with(bust.instrument.get(), Of::default);
        if of.statistics.on_bust(bust) {
            of.traded = next;
        }
    }
}

fn phase(instrument: &Instrument) -> PhaseCode {
    instrument.definition().map_or(PhaseCode(u8::MAX), |definition| definition.phase)
}

fn level(level: Level) -> types::Level {
    types::Level {
        price: Decimal8Null::new(Some(level.price.get())),
        qty: Decimal8::new(i64::try_from(level.qty).unwrap_or(i64::MAX)),
        orders: level.orders.into(),
    }
}

fn ten(book: &Book, side: Side) -> [types::Level; DEPTH] {
    let mut levels = [NOTHING; DEPTH];
    levels.iter_mut().zip(book.levels(side)).for_each(|(into, from)| *into = level(from));
    levels
}

fn depth_of(number: u32, phase: PhaseCode, book: &Book) -> md::BookDepth {
    let [bid1, bid2, bid3, bid4, bid5, bid6, bid7, bid8, bid9, bid10] = ten(book, Side::Buy);
    let [ask1, ask2, ask3, ask4, ask5, ask6, ask7, ask8, ask9, ask10] = ten(book, Side::Sell);
    md::BookDepth {
        instrument: number.into(),
        phase,
        bid1,
        bid2,
        bid3,
        bid4,
        bid5,
        bid6,
        bid7,
        bid8,
        bid9,
        bid10,
        ask1,
        ask2,
        ask3,
        ask4,
        ask5,
        ask6,
        ask7,
        ask8,
        ask9,
        ask10,
        ..md::BookDepth::ZERO
    }
}
