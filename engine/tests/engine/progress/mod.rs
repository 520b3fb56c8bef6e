//! The guarantees of progress (docs/rulebook.md §12), in a market that runs for weeks without an
//! operator.
//!
//! Seeded members quote, trade, leave stops and go away (`members.rs`), through the days of
//! `calendar.rs`. They judge the venue by their own reports and by the public book.

mod calendar;
mod members;

use crate::oracle::random::Random;
use crate::play::{Play, Setup};
use engine::log::RULES_VERSION;
use std::collections::{BTreeMap, BTreeSet};
use testkit::tier::cases;

const DAYS: usize = 15;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Progress {
    /// A triggered stop has traded or is in the book.
    StopStays,
    /// Two members who offer each other a price come to trade.
    MembersMeet,
    /// The same within a static band that rejects, around the last price of the day before.
    MembersMeetWithinBand,
    /// A market order trades where both sides are quoted.
    MarketOrderTrades,
    /// No order without a price trades with a lone order far away.
    LoneOrderOutOfReach,
}

impl Progress {
    const ALL: [Self; 5] = [
        Self::StopStays,
        Self::MembersMeet,
        Self::MembersMeetWithinBand,
        Self::MarketOrderTrades,
        Self::LoneOrderOutOfReach,
    ];
}

/// The instrument's settings, in basis points; 0: not stated.
#[derive(Clone, Copy, Debug)]
struct Listing {
    static_bps: i64,
    dynamic_bps: i64,
    protection_bps: i64,
    states_reject: bool,
    has_reference: bool,
    has_auctions: bool,
}

/// One instrument from its listing on. Prices are in ticks of 0.01.
struct Market {
    play: Play,
    random: Random,
    listing: Listing,
    /// What the members think it is worth.
    fair_price: i64,
    /// The last trade before today.
    last_close: Option<i64>,
    /// Every line with its events.
    story: Vec<String>,
    /// The names of the orders that have traded.
    traded: BTreeSet<String>,
    /// The names of the stops whose rest has a price.
    resting_stops: BTreeSet<String>,
    /// How often each guarantee was put to the test.
    trials: BTreeMap<Progress, u32>,
    /// With the length of the story at the first breach.
    broken: BTreeMap<Progress, usize>,
}

#[test]
fn a_market_without_an_operator_keeps_the_guarantees_of_progress() {
    let mut trials = BTreeMap::new();
    for seed in 1..=cases(1000) {
        let market = Market::after_weeks(seed, RULES_VERSION);
        if let Some((guarantee, &end)) = market.broken.first_key_value() {
            let story = market.story[end.saturating_sub(40)..end].join("\n");
            panic!("seed {seed} breaks {guarantee:?} with {:?}\n{story}", market.listing);
        }
        for (guarantee, count) in market.trials {
            *trials.entry(guarantee).or_insert(0) += count;
        }
    }
    println!("{trials:?}");
    assert!(Progress::ALL.iter().all(|it| trials.get(it) > Some(&20)), "{trials:?}");
}

#[test]
fn release_0_8_0_breaks_each_of_them() {
    let mut unbroken = BTreeSet::from(Progress::ALL);
    for seed in 1..=1000 {
        let broken = Market::after_weeks(seed, 22).broken;
        unbroken.retain(|guarantee| !broken.contains_key(guarantee));
        if unbroken.is_empty() {
            return;
        }
    }
    panic!("not broken: {unbroken:?}");
}

impl Market {
    fn after_weeks(seed: u64, rules: u16) -> Self {
        let mut random = Random(seed);
        let listing = Listing {
            static_bps: random.pick(&[0, 0, 500, 1000]),
            dynamic_bps: random.pick(&[0, 0, 200]),
            protection_bps: random.pick(&[0, 0, 200, 500]),
            states_reject: random.chance(250),
            has_reference: random.chance(400),
            has_auctions: random.chance(600),
        };
        let mut market = Self {
            play: Play::new(&Setup::venue(&format!("sessions={} rules={rules}", members::COUNT))),
            random,
            listing,
            fair_price: 10_000,
            last_close: None,
            story: Vec::new(),
            traded: BTreeSet::new(),
            resting_stops: BTreeSet::new(),
            trials: BTreeMap::new(),
            broken: BTreeMap::new(),
        };
        // The default of `band_action` has changed together with rules 23.
        market.list(if listing.states_reject || rules < 23 { "reject" } else { "auction" });
        (0..DAYS).for_each(|_| market.live_through_day());
        market
    }

    /// Plays a line, and judges what it has caused.
    fn act(&mut self, line: &str) -> Vec<String> {
        let mut events = self.play.act(line);
        events.retain(|event| event != "testrequest");
        self.story.push(format!("{line:<40} -> {}", events.join(", ")));
        for event in &events {
            match event.split(' ').collect::<Vec<_>>()[..] {
                ["trade" | "uncross", orders, ..] => self.on_trade(orders),
                ["triggered", _] => self.judge(Progress::StopStays, true),
                ["rests", stop, ..] => drop(self.resting_stops.insert(stop.into())),
                // No member has limits or self-trade prevention, and none cancels a stop.
                ["cancelled", name, ..] if name.starts_with('S') => {
                    self.judge(Progress::StopStays, false)
                }
                _ => {}
            }
        }
        events
    }

    /// For `M1xX2`. Market orders begin with M, stops with S, and lone orders with X.
    fn on_trade(&mut self, orders: &str) {
        let (one, other) = orders.split_once('x').unwrap();
        for (order, counterpart) in [(one, other), (other, one)] {
            if order.starts_with(['M', 'S']) && !self.resting_stops.contains(order) {
                self.judge(Progress::LoneOrderOutOfReach, !counterpart.starts_with('X'));
            }
            self.traded.insert(order.into());
        }
    }

    fn judge(&mut self, guarantee: Progress, holds: bool) {
        *self.trials.entry(guarantee).or_insert(0) += 1;
        if !holds {
            self.broken.entry(guarantee).or_insert(self.story.len());
        }
    }
}
