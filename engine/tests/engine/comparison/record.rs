//! Plays the script of a day, and records the events of each line with the market around it.

use super::calls::{PricedCall, call_of};
use super::days::UNTIL_CALL_ENDS;
use crate::common::event_text::mantissa;
use crate::oracle::call::Call;
use crate::play::{Play, Setup};
use engine::rules::market::extension::waits_for_operator;
use engine::state::book::Kind;
use engine::state::market::instrument::Bands;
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
    priced_calls: Vec<PricedCall>,
    pub(super) before: Market,
    pub(super) after: Market,
}

/// The state of ACME and of the accounts. Prices are in ticks.
#[derive(Clone)]
pub(super) struct Market {
    pub(super) now: u64,
    pub(super) day_ends: u64,
    pub(super) phase: Phase,
    pub(super) is_extended: bool,
    pub(super) price: i64,
    pub(super) bands: Bands,
    pub(super) reference: i64,
    pub(super) call: Call,
    /// In the book, or waiting for the close.
    has_market_order: bool,
    /// In a call, as a market order.
    pub(super) has_triggered_stop: bool,
    /// By its own choice.
    pub(super) waits_for_operator: bool,
    /// By account: its firm's.
    pub(super) credit: Vec<Credit>,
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

    /// Whether an order has ended with this cause.
    pub(super) fn has_ending(&self, cause: &str) -> bool {
        self.words.iter().any(|word| word.ends_with(cause))
    }

    /// Whether its indicative prices and results are the model's.
    pub(super) fn agrees_with_model(&self) -> bool {
        self.priced_calls.iter().all(PricedCall::agrees_with_model)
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
        let kinds = [Kind::Shown, Kind::Hidden, Kind::Waiting].into_iter();
        let slots = kinds
            .flat_map(|kind| Side::ALL.map(|side| engine.books().walk(ACME, kind, side)))
            .flatten();
        let market_orders = slots.map(|slot| engine.order(slot)).filter(|order| order.is_market());
        let market_orders = Vec::from_iter(market_orders);
        let unit = i128::from(instrument.tick_size) * i128::from(instrument.lot_size);
        let accounts = engine.risk().accounts();
        let credit_of = |account| {
            let firm = &accounts.firm_of(account).party;
            Credit { used: firm.open_notional / unit, limit: firm.limits.open_notional_max / unit }
        };
        Self {
            now: engine.now(),
            day_ends: engine.day_ends(),
            phase: instrument.phase,
            is_extended: instrument.is_extended(),
            price: instrument.market_price(),
            bands: instrument.bands,
            reference: instrument.reference,
            call: call_of(engine),
            has_market_order: !market_orders.is_empty(),
            has_triggered_stop: market_orders.iter().any(|order| order.triggered),
            waits_for_operator: engine.rules() >= 18 && waits_for_operator(engine),
            credit: (0..accounts.count()).map(credit_of).collect(),
        }
    }

    pub(super) fn has_market_order(&self) -> bool {
        self.has_market_order
    }

    /// Whether a bid is at the top of the range or above, or an offer at its bottom or below.
    pub(super) fn has_limit_at_end_of_range(&self) -> bool {
        let Some(range) = &self.call.range else { return false };
        let end = |side| if side == Side::Buy { *range.end() } else { *range.start() };
        self.call.orders.iter().any(|order| order.takes(end(order.side)))
    }

    /// Whether a bid or an offer says that the market is far from its price, or it has none.
    pub(super) fn is_quoted_away(&self) -> bool {
        let far = |side| if side == Side::Buy { self.price * 3 / 2 } else { self.price * 2 / 3 };
        let mut limits = self.call.orders.iter().filter(|order| !order.is_market);
        self.price == 0 || limits.any(|order| order.takes(far(order.side)))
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
        let is_stuck = text == UNTIL_CALL_ENDS && after.is_extended && after.waits_for_operator;
        let priced_calls = std::mem::take(&mut play.priced_calls);
        lines.push(Line { text: text.clone(), words, events, priced_calls, before, after });
        if is_stuck {
            break;
        }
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
