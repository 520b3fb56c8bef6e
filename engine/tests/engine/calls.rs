//! Seeded calls with gaps, strays, tick tables and hidden quantity, against `oracle/call.rs` and
//! the auditor. The books of `agree.rs` stay near one price, so they rarely meet the collar.

use crate::admin::{request, step};
use crate::guarantees::Guarantee;
use crate::guarantees::calls::ObservedBook;
use crate::oracle::call::{Call, CallOrder, Prices};
use crate::oracle::random::Random;
use crate::play::{Play, Setup};
use engine::log::RULES_VERSION;
use sbe_schemas::header::{Message, fill_text, text};
use sbe_schemas::types::{AdminResult, Decimal8, Phase, Side};
use sbe_schemas::{journal as j, order_entry as oe};
use std::collections::BTreeSet;
use testkit::tier::cases;

const MARKET: i64 = 1000;
/// Mantissas of ACME's tick and lot.
const TICK: i64 = 1_000_000;
const LOT: i64 = 100_000_000;
/// From this price on, the tick table has only every tenth one.
const COARSE_FROM: i64 = 900;

#[derive(Debug)]
struct Book {
    static_bps: i64,
    protection_bps: i64,
    rejects: bool,
    waits: bool,
    closes: bool,
    has_tick_table: bool,
    /// Displayed orders come first, as they do at one price.
    orders: Vec<CallOrder>,
    first_hidden: usize,
}

#[derive(Debug, Default, PartialEq)]
struct Ending {
    /// Price, volume and surplus before the call was due.
    indicative: [i64; 3],
    extensions: i64,
    price: Option<i64>,
    fills: Vec<i64>,
}

#[test]
fn the_engine_ends_seeded_calls_as_the_model_does() {
    let mut extensions = BTreeSet::new();
    for seed in 1..=cases(20_000) {
        let book = Book::seeded(seed);
        let (ending, broken) = book.play(RULES_VERSION, RULES_VERSION);
        assert_eq!(ending, book.expected(), "seed {seed}: {book:?}");
        assert_eq!(broken, BTreeSet::new(), "seed {seed}: {book:?}");
        extensions.insert(ending.extensions);
    }
    assert!(extensions.len() > 10, "{extensions:?}");
}

#[test]
fn an_upgrade_during_a_call_keeps_its_orders() {
    for seed in 1..=cases(3000) {
        let book = Book::seeded(seed);
        assert_eq!(book.play(18, RULES_VERSION).0, book.expected(), "seed {seed}: {book:?}");
    }
}

#[test]
fn the_auditor_finds_the_harms_of_earlier_rules() {
    for (rules, guarantee) in
        [(18, Guarantee::BetterLimitFilled), (17, Guarantee::MarketOrderWithinFactorTwo)]
    {
        let breaks = |seed| Book::seeded(seed).play(rules, rules).1.contains(&guarantee);
        assert!((1..2000).any(breaks), "{guarantee:?}");
    }
}

#[test]
fn a_protected_market_order_keeps_its_age() {
    for (rules, expected) in [(18, Some(Guarantee::MarketOrdersByAge)), (RULES_VERSION, None)] {
        let mut call = AuditedCall::new(rules);
        call.act(
            "instrument ACME static=2000 dynamic=200 protection=500 action=auction volatility=2s",
        );
        for line in ["s2: sell A 1 @ 10.30", "buy B 1 market", "buy C 1 market", "wait 2s"] {
            call.act(line);
        }
        assert_eq!(call.broken, BTreeSet::from_iter(expected));
    }
}

struct AuditedCall {
    play: Play,
    book: ObservedBook,
    fills: Vec<oe::ExecutionReportTrade>,
    broken: BTreeSet<Guarantee>,
}

impl AuditedCall {
    fn new(rules: u16) -> Self {
        let mut play = Play::new(&Setup::venue(&format!("rules={rules}")));
        play.act("operator: reference ACME 10");
        Self { play, book: ObservedBook::default(), fills: Vec::new(), broken: BTreeSet::new() }
    }

    fn act(&mut self, line: &str) {
        self.play.act(line);
        for fill in self.play.events.iter().filter_map(|it| it.get::<oe::ExecutionReportTrade>()) {
            self.book.on_fill(fill.order_id.get(), fill.last_qty.get());
            self.fills.push(*fill);
        }
        if let Some(fill) = self.fills.last() {
            self.broken = self.book.judge(fill.last_px.get());
        }
        self.book.observe(&self.play.rig.engine, 0);
    }

    fn define_tick_table(&mut self) {
        let steps = [(0, 0, 1), (1, COARSE_FROM, 10)].map(|(band, from, tick)| {
            step(&j::TickBandDefine {
                symbol: fill_text(b"ACME").unwrap(),
                from_price: Decimal8::new(from * TICK),
                tick_size: Decimal8::new(tick * TICK),
                band,
                ..Message::ZERO
            })
        });
        assert_eq!(request(&mut self.play.rig, "table", 1, &steps).0, AdminResult::Done);
    }
}

impl Book {
    fn seeded(seed: u64) -> Self {
        let mut random = Random(seed);
        let has_tick_table = random.chance(300);
        let fair = MARKET + random.pick(&[0, 0, 10, 40, 100, 180, 350]) * random.pick(&[1, -1]);
        let spacing = random.pick(&[1, 1, 10, 50]);
        let mut orders = Vec::new();
        for _ in 0..random.pick(&[2, 3, 5, 8, 12]) {
            let side = random.pick(&Side::ALL);
            let mut limit = fair + spacing * random.pick(&[-3, -2, -1, 0, 1, 2, 3]);
            if random.chance(200) {
                limit = random.pick(&[1, 300, 510, 880, 1400, 2500]);
            }
            if has_tick_table && limit > COARSE_FROM {
                limit -= limit % 10;
            }
            let is_market = random.chance(300);
            if is_market {
                limit = if side == Side::Buy { 10 * MARKET } else { 1 };
            }
            orders.push(CallOrder {
                side,
                lots: random.pick(&[1, 3, 10, 10, 20, 300]),
                limit,
                is_market,
            });
        }
        Self {
            static_bps: random.pick(&[0, 0, 500, 2000]),
            protection_bps: random.pick(&[0, 0, 300]),
            rejects: random.chance(300),
            waits: random.chance(300),
            closes: random.chance(500),
            has_tick_table,
            orders,
            first_hidden: random.pick(&[1, 4, 12]),
        }
    }

    /// Enters the orders under `first_rules`, and ends the call under `rules`.
    fn play(&self, first_rules: u16, rules: u16) -> (Ending, BTreeSet<Guarantee>) {
        let mut call = AuditedCall::new(first_rules);
        let [phase, next] =
            if self.closes { ["closing", "closed"] } else { ["opening", "continuous"] };
        call.act("instrument ACME indicative=1s");
        call.act(&format!("operator: phase ACME {phase}"));
        if self.has_tick_table {
            call.define_tick_table();
        }
        if self.waits && first_rules >= 18 {
            call.act("operator: auctions wait");
        }
        (0..self.orders.len()).for_each(|at| call.act(&self.line_of(at)));
        // The orders are older than the band, which could reject them.
        let Self { static_bps, protection_bps, .. } = self;
        let action = if self.rejects { "reject" } else { "auction" };
        call.act(&format!(
            "instrument ACME static={static_bps} protection={protection_bps} action={action} \
             volatility=2s indicative=1s"
        ));
        if rules != first_rules {
            call.act("operator: upgrade");
        }
        call.act("wait 1s");

        let instrument = |call: &AuditedCall| call.play.rig.engine.instruments()[0];
        let indicative = instrument(&call).indicative;
        let indicative = [indicative.ticks, indicative.lots, indicative.surplus_lots];
        let mut ending = Ending { indicative, ..Ending::default() };
        call.act(&format!("operator: phase ACME {next}"));
        while instrument(&call).is_extended() && ending.extensions < self.extensions_max() {
            ending.extensions += 1;
            call.act("wait 2s");
        }
        let [bid, offer] = Side::ALL.map(|side| call.play.rig.engine.books().best_of(0, side));
        let is_crossed = bid.zip(offer).is_some_and(|(bid, offer)| bid >= offer);
        assert!(!is_crossed || instrument(&call).phase != Phase::Continuous, "{self:?}");

        ending.price = call.fills.first().map(|fill| fill.last_px.get() / TICK);
        for at in 0..self.orders.len() {
            let name = format!("O{at}");
            let own = call.fills.iter().filter(|fill| text(&fill.cl_ord_id) == name.as_bytes());
            ending.fills.push(own.map(|fill| fill.last_qty.get() / LOT).sum());
        }
        (ending, call.broken)
    }

    fn line_of(&self, at: usize) -> String {
        let CallOrder { side, lots, limit, is_market } = self.orders[at];
        let verb = if side == Side::Buy { "buy" } else { "s2: sell" };
        if is_market {
            return format!("{verb} O{at} {lots} market");
        }
        // The model does not know that slices take turns.
        let is_alone = self.orders.iter().filter(|it| it.limit == limit).count() == 1;
        let display = match lots {
            _ if at >= self.first_hidden => " hidden",
            20 if is_alone => " show=7",
            _ => "",
        };
        format!("{verb} O{at} {lots} @ {}.{:02}{display}", limit / 100, limit % 100)
    }

    fn expected(&self) -> Ending {
        let first = self.call_after(0).indicative();
        let indicative = [first.price.unwrap_or(0), first.lots, first.surplus];
        let Some(extensions) =
            (0..=self.extensions_max()).find(|it| !self.call_after(*it).extends())
        else {
            assert!(self.waits, "the call needs an operator: {self:?}");
            let fills = vec![0; self.orders.len()];
            return Ending { indicative, extensions: self.extensions_max(), price: None, fills };
        };
        let call = self.call_after(extensions);
        let result = call.result();
        assert!(extensions == 0 || result.lots > 0, "a useless extension: {self:?}");
        Ending { indicative, extensions, price: result.price, fills: call.fills(result) }
    }

    const fn extensions_max(&self) -> i64 {
        if self.waits { 2 } else { 20 }
    }

    fn call_after(&self, extensions: i64) -> Call {
        let is_on_table = |price| price < COARSE_FROM || price % 10 == 0;
        Call {
            orders: self.orders.clone(),
            market: Some(MARKET),
            protection_bps: Some(self.protection_bps),
            price_max: 1 << 24,
            is_on_tick_table: if self.has_tick_table { is_on_table } else { |_| true },
            range: self.range_after(if self.waits { 0 } else { extensions }),
            is_range_static: self.static_bps != 0,
            is_range_firm: self.waits || self.rejects && self.static_bps != 0,
            last_range: if self.closes && !self.waits { self.range_after(2) } else { None },
            was_extended: extensions > 0,
        }
    }

    fn range_after(&self, steps: i64) -> Option<Prices> {
        let bps = [self.static_bps, self.protection_bps].into_iter().find(|bps| *bps != 0)?;
        let distance = (MARKET * bps / 10_000 * (1 + steps.min(10))) << (steps - 10).max(0);
        Some((MARKET - distance).max(1)..=MARKET + distance)
    }
}
