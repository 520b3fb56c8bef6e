//! Plays the script of a day, and records the events of each line with the market around it.

use crate::common::event_text::mantissa;
use crate::play::{Play, Setup};
use engine::state::book::Kind;
use engine::{Engine, Event};
use sbe_schemas::journal as j;
use sbe_schemas::types::{EventHead, EventKind, Phase, Side};
use zerocopy::IntoBytes;

/// Index of the one instrument that a day trades.
const ACME: u32 = 0;

/// A line of a script, as one rules version has played it.
pub(super) struct Line {
    pub(super) text: String,
    pub(super) words: Vec<String>,
    /// The bytes of its reports and market data.
    pub(super) events: Vec<u8>,
    pub(super) before: Market,
    pub(super) after: Market,
}

/// The state of ACME and of the accounts. Prices are in ticks.
#[derive(Clone)]
pub(super) struct Market {
    pub(super) phase: Phase,
    pub(super) is_extended: bool,
    pub(super) price: i64,
    /// The lowest and the highest price of an auction.
    pub(super) range: Option<[i64; 2]>,
    pub(super) book: Vec<BookOrder>,
    /// By account: its firm's.
    pub(super) credit: Vec<Credit>,
}

#[derive(Clone, Copy)]
pub(super) struct BookOrder {
    pub(super) side: Side,
    pub(super) limit: i64,
    pub(super) is_market: bool,
}

/// Open notional and its limit, in ticks × lots.
#[derive(Clone, Copy)]
pub(super) struct Credit {
    pub(super) used: i128,
    pub(super) limit: i128,
}

impl Line {
    /// Whether the words of an event begin with this text.
    pub(super) fn has_event(&self, start: &str) -> bool {
        self.words.iter().any(|word| word.starts_with(start))
    }

    /// The indicative prices and results of its events.
    pub(super) fn auction_prices(&self) -> impl Iterator<Item = i64> {
        self.words.iter().filter_map(|event| match event.split(' ').collect::<Vec<_>>()[..] {
            ["indicative" | "result", _, "@", price, ..] => Some(ticks_of(price)),
            _ => None,
        })
    }

    /// Whether something was rejected or cancelled for lack of funds or of room in a limit.
    pub(super) fn has_shortage(&self) -> bool {
        let reasons = ["OpenNotional", "InsufficientBalance", "uncovered"];
        self.words.iter().any(|word| reasons.iter().any(|reason| word.contains(reason)))
    }
}

impl Market {
    fn of(engine: &Engine) -> Self {
        let instrument = &engine.instruments()[ACME as usize];
        let mut book = Vec::new();
        for kind in [Kind::Shown, Kind::Hidden, Kind::Waiting] {
            let slots =
                Side::ALL.into_iter().flat_map(|side| engine.books().walk(ACME, kind, side));
            book.extend(slots.map(|slot| engine.order(slot)).map(|order| BookOrder {
                side: order.side,
                limit: order.ticks,
                is_market: order.is_market(),
            }));
        }
        let unit = i128::from(instrument.tick_size) * i128::from(instrument.lot_size);
        let accounts = engine.risk().accounts();
        let credit_of = |account| {
            let firm = &accounts.firm_of(account).party;
            Credit { used: firm.open_notional / unit, limit: firm.limits.open_notional_max / unit }
        };
        Self {
            phase: instrument.phase,
            is_extended: instrument.is_extended(),
            price: instrument.market_price(),
            range: instrument.auction_range().map(Into::into),
            book,
            credit: (0..accounts.count()).map(credit_of).collect(),
        }
    }

    pub(super) fn has_market_order(&self) -> bool {
        self.book.iter().any(|order| order.is_market)
    }

    /// Whether every market order may trade at this price.
    pub(super) fn market_orders_reach(&self, price: i64) -> bool {
        self.book.iter().filter(|order| order.is_market).all(|order| match order.side {
            Side::Buy => price <= order.limit,
            Side::Sell => price >= order.limit,
        })
    }

    /// Whether a limit order has a price at which some market order may not trade.
    pub(super) fn has_order_beyond_market_order(&self) -> bool {
        self.book.iter().any(|order| !order.is_market && !self.market_orders_reach(order.limit))
    }

    /// Whether a market sell meets a bid at the top of the range or above, or the reverse.
    pub(super) fn has_gap_against_market_order(&self) -> bool {
        let Some([low, high]) = self.range else { return false };
        let has_market_order = |side| self.book.iter().any(|it| it.is_market && it.side == side);
        self.book.iter().filter(|order| !order.is_market).any(|order| match order.side {
            Side::Buy => order.limit >= high && has_market_order(Side::Sell),
            Side::Sell => order.limit <= low && has_market_order(Side::Buy),
        })
    }

    /// Whether two market orders of one side have different limits.
    pub(super) fn has_unequal_market_orders(&self) -> bool {
        let orders = || self.book.iter().filter(|order| order.is_market);
        orders().any(|a| orders().any(|b| a.side == b.side && a.limit != b.limit))
    }

    pub(super) fn credit_in_use(&self) -> i128 {
        self.credit.iter().map(|credit| credit.used).sum()
    }

    pub(super) fn exceeds_credit(&self) -> bool {
        self.credit.iter().any(|credit| credit.used > credit.limit)
    }
}

pub(super) fn ticks_of(price: &str) -> i64 {
    mantissa(price) / mantissa("0.01")
}

/// The first line of the script is `venue`. Each of its clients is a firm of its own.
pub(super) fn play(script: &[String], rules: u16) -> Vec<Line> {
    let options = script[0].strip_prefix("venue").unwrap();
    let mut setup = Setup::venue(&format!("{options} rules={rules}"));
    for (firm, client) in (1..).zip(&mut setup.clients) {
        client.firm.set(firm);
    }
    let mut play = Play::new(&setup);
    let mut before = Market::of(&play.rig.engine);
    let mut lines = Vec::new();
    let mut test_requests = Vec::new();
    for text in &script[1..] {
        let mut words = play.act(text);
        words.retain(|word| word != "testrequest");
        let events = visible_bytes(&play.events, &mut test_requests);
        let after = Market::of(&play.rig.engine);
        let before = std::mem::replace(&mut before, after.clone());
        lines.push(Line { text: text.clone(), words, events, before, after });
    }
    lines
}

/// The reports and market data, numbered as if no TestRequest had been sent. Rules 18 send some on
/// every day, and as a difference they would hide the rest of it.
fn visible_bytes(events: &[Event], test_requests: &mut Vec<EventHead>) -> Vec<u8> {
    let mut bytes = Vec::new();
    for mut event in events.iter().copied() {
        let head = event.head;
        if event.get::<j::TestRequestSent>().is_some() {
            test_requests.push(head);
            continue;
        }
        if event.kind() == Some(EventKind::Report) {
            let is_in_sequence =
                |it: &&EventHead| it.session == head.session && it.generation == head.generation;
            event.head.number -= test_requests.iter().filter(is_in_sequence).count() as u64;
        }
        if event.kind() != Some(EventKind::Control) {
            bytes.extend(event.as_bytes());
        }
    }
    bytes
}
