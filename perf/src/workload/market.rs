//! The mixes `market` and `realistic`: orders, cancels and trades on books that stay full.
//!
//! ```text
//!   deep orders     quotes   middle    quotes     deep orders
//!   2000 prices    20 prices    │    20 prices    2000 prices
//!   all sessions    makers      │     makers      all sessions
//!   only cancelled  only traded │   only traded   only cancelled
//! ```
//! Every second session is a *maker*, the others are *takers*. One in five requests of a taker is
//! an IOC order that fills one quote, which the next maker replaces. All other requests add a deep
//! order, or cancel a random one. That gives about 50 % orders, 40 % cancels and 10 % trades.
//!
//! `realistic` also moves deep orders to other prices: 35 % orders, 30 % replaces, 25 % cancels and
//! 10 % trades. Instrument *n* has 1 / *n* of the first one's activity, and 200 deep prices a side.
//!
//! The venue may read the sessions in any order. No cancel can lose a race against a trade, and
//! takers count only on acknowledged quotes, so every reject is a failure. `load/audit.rs` checks
//! the venue's reports.

use super::mix::{Act, ActKind, Prices};
use microbench::random::Rng;
use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

/// Prices on each side.
pub(super) const QUOTE_LEVELS: u32 = 20;
const DEEP_LEVELS: u32 = 2000;
const REALISTIC_DEEP_LEVELS: u32 = 200;
/// The quotes of one side are this fraction of the book.
const ORDERS_PER_QUOTE: u64 = 20;
/// Each side of each instrument has a quote, and most orders must be deep ones.
pub(crate) const ORDERS_PER_INSTRUMENT_MIN: u64 = 10;
const TAKER_REQUESTS_PER_TRADE: u32 = 5;
/// Of eight requests for deep orders.
const REPLACES_IN_EIGHT: u32 = 3;
/// The least active instrument's entries in the table of activity.
const LEAST_ACTIVITY: usize = 4;

/// A request, and the number of the order that it replaces or cancels, or else its own.
pub(crate) type Choice = (Act, u64);

#[derive(Clone, Copy, Debug)]
pub(crate) struct Terms {
    /// The number of orders that stay open.
    pub(crate) book: u64,
    pub(crate) instruments: usize,
    pub(crate) prices: Prices,
    pub(crate) seed: u64,
    pub(crate) is_realistic: bool,
}

/// One side of one instrument.
#[derive(Clone, Copy, Debug)]
struct BookSide {
    instrument: u16,
    is_buyer: bool,
}

#[derive(Clone, Copy)]
struct Resting {
    number: u64,
    side: BookSide,
    /// Its distance from the middle.
    ticks: u32,
}

/// The resting orders of one session.
struct Trader {
    rng: Rng,
    is_maker: bool,
    deep: Vec<Resting>,
    deep_target: usize,
    quotes: BTreeSet<u64>,
}

/// The quotes of a [`BookSide`].
#[derive(Clone, Copy)]
struct Quotes {
    /// Acknowledged, and not claimed by an IOC order.
    available: u64,
    /// Takers leave this many.
    reserve: u64,
}

/// Chooses the requests of its sessions. A new order gets the given `number`.
pub(crate) struct Market {
    terms: Terms,
    traders: Vec<Trader>,
    /// Each instrument, as often as it is active.
    activity: Vec<u16>,
    /// By instrument: sell side, buy side.
    quotes: Vec<[Quotes; 2]>,
    /// The quotes that are still to be sent.
    owed: VecDeque<BookSide>,
    trades_in_flight: u64,
    /// IOC orders that were left out because the venue was too far behind.
    pub(crate) trades_skipped: u64,
}

impl Market {
    /// `sessions` are counted among those of all threads. The other methods count them from 0.
    pub(crate) fn new(sessions: Range<usize>, terms: Terms) -> Self {
        let weights = (1..=terms.instruments).map(|rank| LEAST_ACTIVITY * terms.instruments / rank);
        let total: usize = weights.clone().sum();
        let mut activity = Vec::new();
        let mut quotes = Vec::new();
        let mut owed = VecDeque::new();
        for (instrument, weight) in (0..=u16::MAX).zip(weights) {
            activity.extend(std::iter::repeat_n(instrument, weight));
            let count = (terms.book / ORDERS_PER_QUOTE * weight as u64).div_ceil(total as u64);
            quotes.push([Quotes { available: 0, reserve: count / 2 }; 2]);
            owed.extend((0..2 * count).map(|n| BookSide { instrument, is_buyer: n % 2 == 1 }));
        }

        let deep = terms.book as usize - owed.len();
        let trader = |session: usize| Trader {
            // The streams from 0 on are those of the arrival times.
            rng: Rng::stream(terms.seed, !(session as u64)),
            is_maker: session.is_multiple_of(2),
            deep: Vec::new(),
            deep_target: (deep + session - sessions.start) / sessions.len(),
            quotes: BTreeSet::new(),
        };
        let traders = sessions.clone().map(trader).collect();
        Self { terms, traders, activity, quotes, owed, trades_in_flight: 0, trades_skipped: 0 }
    }

    /// The next order that fills the book. `None`: the session has its share.
    pub(crate) fn opening(&mut self, session: usize, number: u64) -> Option<Choice> {
        let trader = &self.traders[session];
        let lacks_orders = trader.deep.len() < trader.deep_target;
        self.quote(session, number).or_else(|| lacks_orders.then(|| self.add(session, number)))
    }

    /// The next request under load.
    pub(crate) fn next(&mut self, session: usize, number: u64) -> Choice {
        if let Some(choice) = self.quote(session, number).or_else(|| self.take(session, number)) {
            return choice;
        }
        let Trader { rng, deep, deep_target, .. } = &mut self.traders[session];
        if self.terms.is_realistic && !deep.is_empty() && rng.below(8) < REPLACES_IN_EIGHT {
            return self.replace(session, number);
        }
        if deep.len() <= *deep_target {
            return self.add(session, number);
        }
        let victim = deep.swap_remove(rng.below(deep.len() as u32) as usize);
        self.terms.choice(ActKind::Cancel, victim)
    }

    pub(crate) fn on_accepted(&mut self, order: Act) {
        let Prices { middle, tick, .. } = self.terms.prices;
        if (order.price - middle).abs() <= i64::from(QUOTE_LEVELS) * tick {
            let side = BookSide { instrument: order.instrument as u16, is_buyer: order.is_buyer };
            self.quotes_of(side).available += 1;
        }
    }

    pub(crate) fn on_taker_filled(&mut self) {
        self.trades_in_flight -= 1;
    }

    /// `false`: the session has no such quote.
    pub(crate) fn on_maker_filled(&mut self, session: usize, number: u64) -> bool {
        self.traders[session].quotes.remove(&number)
    }

    fn quotes_of(&mut self, side: BookSide) -> &mut Quotes {
        &mut self.quotes[usize::from(side.instrument)][usize::from(side.is_buyer)]
    }

    fn draw_side(&mut self, session: usize) -> BookSide {
        let drawn = self.traders[session].rng.below(2 * self.activity.len() as u32) as usize;
        BookSide { instrument: self.activity[drawn / 2], is_buyer: drawn % 2 == 1 }
    }

    fn quote(&mut self, session: usize, number: u64) -> Option<Choice> {
        let trader = Some(&mut self.traders[session]).filter(|trader| trader.is_maker)?;
        let side = self.owed.pop_front()?;
        let quote = Resting { number, side, ticks: 1 + trader.rng.below(QUOTE_LEVELS) };
        trader.quotes.insert(number);
        Some(self.terms.choice(ActKind::Day, quote))
    }

    fn take(&mut self, session: usize, number: u64) -> Option<Choice> {
        let trader = &mut self.traders[session];
        if trader.is_maker || !trader.rng.one_in(TAKER_REQUESTS_PER_TRADE) {
            return None;
        }
        let side = self.draw_side(session);
        let is_far_behind = self.trades_in_flight >= self.terms.book / ORDERS_PER_QUOTE / 2;
        let quotes = self.quotes_of(side);
        if quotes.available <= quotes.reserve || is_far_behind {
            self.trades_skipped += 1;
            return None;
        }
        quotes.available -= 1;
        self.owed.push_back(side);
        self.trades_in_flight += 1;
        let worst_quote = Resting { number, side, ticks: QUOTE_LEVELS };
        let (act, number) = self.terms.choice(ActKind::Immediate, worst_quote);
        Some((Act { is_buyer: !side.is_buyer, ..act }, number))
    }

    fn add(&mut self, session: usize, number: u64) -> Choice {
        let side = self.draw_side(session);
        let Trader { rng, deep, .. } = &mut self.traders[session];
        let order = Resting { number, side, ticks: self.terms.draw_deep_ticks(rng) };
        deep.push(order);
        self.terms.choice(ActKind::Day, order)
    }

    fn replace(&mut self, session: usize, number: u64) -> Choice {
        let Trader { rng, deep, .. } = &mut self.traders[session];
        let chosen = rng.below(deep.len() as u32) as usize;
        let order = &mut deep[chosen];
        let ticks = self.terms.draw_deep_ticks(rng);
        order.ticks = ticks + u32::from(ticks == order.ticks);
        let choice = self.terms.choice(ActKind::Replace, *order);
        order.number = number;
        choice
    }
}

impl Terms {
    /// No order is further from the middle.
    pub(crate) fn ticks_max(&self) -> u32 {
        QUOTE_LEVELS + self.deep_levels() + 1
    }

    fn deep_levels(&self) -> u32 {
        if self.is_realistic { REALISTIC_DEEP_LEVELS } else { DEEP_LEVELS }
    }

    /// The book is thickest near the best prices.
    fn draw_deep_ticks(&self, rng: &mut Rng) -> u32 {
        let levels = self.deep_levels();
        QUOTE_LEVELS + 1 + rng.below(levels).min(rng.below(levels))
    }

    fn choice(&self, kind: ActKind, order: Resting) -> Choice {
        let BookSide { instrument, is_buyer } = order.side;
        let Prices { middle, tick, quantity, .. } = self.prices;
        let away = i64::from(order.ticks) * tick;
        let price = if is_buyer { middle - away } else { middle + away };
        let instrument = instrument.into();
        (Act { kind, is_buyer, price, quantity, instrument }, order.number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOOK: u64 = 4000;
    const MEETING: i64 = Prices::USUAL.middle;
    const TERMS: Terms =
        Terms { book: BOOK, instruments: 1, prices: Prices::USUAL, seed: 1, is_realistic: false };

    /// A market and a plain order book that reads each session's requests when it likes.
    struct Model {
        market: Market,
        number: u64,
        unread: Vec<VecDeque<Choice>>,
        /// Sell side, buy side: distance from the middle, number, session.
        book: [BTreeSet<(i64, u64, usize)>; 2],
        cancels: u64,
        trades: u64,
        traded_prices: BTreeSet<i64>,
    }

    impl Model {
        fn filled(sessions: usize) -> Self {
            let mut model = Self {
                market: Market::new(0..sessions, TERMS),
                number: 0,
                unread: vec![VecDeque::new(); sessions],
                book: Default::default(),
                cancels: 0,
                trades: 0,
                traded_prices: BTreeSet::new(),
            };
            for session in 0..sessions {
                while let Some(choice) = model.market.opening(session, model.number) {
                    model.number += 2;
                    model.apply(session, choice);
                }
            }
            model
        }

        fn send(&mut self, session: usize) {
            self.unread[session].push_back(self.market.next(session, self.number));
            self.number += 2;
        }

        fn read(&mut self, session: usize) {
            while let Some(choice) = self.unread[session].pop_front() {
                self.apply(session, choice);
            }
        }

        fn apply(&mut self, session: usize, (act, number): Choice) {
            let entry = ((act.price - MEETING).abs(), number, session);
            let is_immediate = act.kind == ActKind::Immediate;
            assert_eq!(is_immediate, act.is_buyer == (act.price > MEETING), "it crosses");
            if act.kind == ActKind::Cancel {
                assert!(self.book[usize::from(act.is_buyer)].remove(&entry), "cancel rejected");
                self.cancels += 1;
            } else if is_immediate {
                let best = self.book[usize::from(!act.is_buyer)].pop_first().unwrap();
                let (distance, quote, maker) = best;
                assert!(distance <= entry.0 && maker != session);
                assert!(self.market.on_maker_filled(maker, quote));
                self.market.on_taker_filled();
                self.traded_prices.insert(if act.is_buyer { distance } else { -distance });
                self.trades += 1;
            } else {
                self.book[usize::from(act.is_buyer)].insert(entry);
                self.market.on_accepted(act);
            }
        }

        fn open(&self) -> u64 {
            self.book.iter().map(|side| side.len() as u64).sum()
        }
    }

    #[test]
    fn the_book_stays_full_with_many_prices_and_a_tenth_of_the_requests_trade() {
        let mut model = Model::filled(16);
        let mut rng = Rng(7);
        assert_eq!(model.open(), BOOK);
        for _ in 0..50_000 {
            let session = rng.below(16) as usize;
            model.send(session);
            model.read(session);
            assert!(model.open().abs_diff(BOOK) <= 20, "{}", model.open());
        }
        assert!(model.trades.abs_diff(5000) < 300 && model.cancels.abs_diff(20_000) < 300);
        assert_eq!(model.market.trades_skipped, 0);
        assert!(model.traded_prices.len() > 30, "{:?}", model.traded_prices);
        let prices: BTreeSet<_> = model.book[0].iter().map(|order| order.0).collect();
        assert!(prices.len() > 1000, "{}", prices.len());
    }

    #[test]
    fn the_realistic_flow_has_its_shares_of_requests_and_instruments() {
        let terms = Terms { book: 20_000, instruments: 1000, is_realistic: true, ..TERMS };
        let mut market = Market::new(0..200, terms);
        let mut kinds = [0_u32; 4];
        let mut requests = [0_u32; 1000];
        for number in 0..200_000 {
            let (act, _) = market.next(number as usize % 200, 2 * number);
            match act.kind {
                ActKind::Day => market.on_accepted(act),
                ActKind::Immediate => market.on_taker_filled(),
                ActKind::Replace | ActKind::Cancel => {}
            }
            // By then, the books are full.
            if number >= 100_000 {
                kinds[act.kind as usize] += 1;
                requests[act.instrument] += 1;
            }
        }
        assert_eq!(kinds.map(|count| (count + 500) / 1000), [35, 10, 30, 25]);
        assert!((8..=12).contains(&(requests[0] / requests[9])), "{:?}", &requests[..10]);
        assert!(requests.iter().filter(|count| **count == 0).count() < 10);
    }

    #[test]
    fn no_request_fails_when_the_venue_reads_sessions_late_and_in_any_order() {
        for sessions in [2, 3, 16] {
            let mut model = Model::filled(sessions);
            let mut rng = Rng(7);
            for _ in 0..50_000 {
                model.send(rng.below(sessions as u32) as usize);
                if rng.one_in(2000) {
                    model.read(rng.below(sessions as u32) as usize);
                    assert!(model.open().abs_diff(BOOK) <= BOOK / 10, "{}", model.open());
                }
            }
            assert!(model.trades > 0 && model.market.trades_skipped > 0);
        }
    }
}
