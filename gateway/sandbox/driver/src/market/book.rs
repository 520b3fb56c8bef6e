//! The simulated participants of one instrument: where makers quote and what takers send.
//!
//! It decides only; `mod.rs` sends the orders.

use crate::market::prices::{FairPrice, Random};
use crate::market::trader::{Instrument, Order};
use crate::values::Decimal;
use anyhow::ensure;
use sbe_schemas::types::Side;
use sbe_schemas::units::NS_PER_S;
use serde::Serialize;
use std::collections::BTreeMap;

/// Quotes have several distances between them, in basis points: dense near the best price, and
/// deep far from it. Each distance has this many quotes on each side.
const GAPS_BPS: [f64; 3] = [1.0, 5.0, 25.0];
const QUOTES_PER_GAP: i64 = 8;
/// Mean values of an order in the quote asset: of a maker at the best price, and of a taker.
const QUOTE_NOTIONAL: f64 = 20_000.0;
const TAKER_NOTIONAL: f64 = 3000.0;
/// Most orders of takers in one step, however long it is.
const TAKERS_PER_STEP_MAX: f64 = 4.0;

/// How makers and takers behave.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Behaviour {
    /// Basis points.
    spread: f64,
    /// Percent over a day.
    volatility: f64,
    trades_per_minute: f64,
}

impl Default for Behaviour {
    fn default() -> Self {
        Self { spread: 2.0, volatility: 3.0, trades_per_minute: 60.0 }
    }
}

impl Behaviour {
    /// With the given spread, volatility and trades per minute.
    pub(crate) fn with(mut self, values: [Option<f64>; 3]) -> anyhow::Result<Self> {
        let fields = [
            (&mut self.spread, "spread", 5000.0),
            (&mut self.volatility, "volatility", 100.0),
            (&mut self.trades_per_minute, "trades per minute", 480.0),
        ];
        for ((field, name, most), value) in fields.into_iter().zip(values) {
            *field = value.unwrap_or(*field);
            ensure!((0.0..=most).contains(field), "{name} must be from 0 to {most}, not {field}");
        }
        Ok(self)
    }
}

pub(super) struct Book {
    pub(super) instrument: Instrument,
    pub(super) behaviour: Behaviour,
    pub(super) fair: FairPrice,
    random: Random,
    /// The makers' open orders, by ClOrdID.
    pub(super) quotes: BTreeMap<u64, Order>,
}

impl Book {
    /// A market whose price wanders around `mean`.
    pub(super) fn new(
        instrument: Instrument,
        mean: Decimal,
        behaviour: Behaviour,
        seed: u64,
    ) -> Self {
        // Pairs with the same base move together.
        let base = instrument.symbol.split('-').next().unwrap_or_default();
        let seed = Random::new(base.bytes().map(u64::from).chain([seed])).next();
        let mut fair = FairPrice::around(mean.to_f64(), seed);
        fair.set_volatility(behaviour.volatility);
        let random = Random::new([seed, instrument.number.into()]);
        Self { instrument, behaviour, fair, random, quotes: BTreeMap::new() }
    }

    pub(super) fn set_behaviour(&mut self, behaviour: Behaviour, now_ns: u64) {
        let price = self.fair.at(now_ns);
        self.behaviour = behaviour;
        self.fair.set_volatility(behaviour.volatility);
        self.fair.set(price, now_ns);
    }

    /// The fair price in ticks.
    fn ticks_at(&self, time_ns: u64) -> f64 {
        self.fair.at(time_ns) * 1e8 / self.instrument.tick as f64
    }

    /// The fair price, on a tick.
    pub(super) fn price_at(&self, time_ns: u64) -> i64 {
        (self.ticks_at(time_ns).round() as i64).saturating_mul(self.instrument.tick)
    }

    /// Side and price of the quotes that makers want now. Apart from the best ones, they are
    /// multiples of their gap, so that most of them keep their place when the price moves.
    pub(super) fn wanted(&self, now_ns: u64) -> Vec<(Side, i64)> {
        let middle = self.ticks_at(now_ns);
        let mut wanted = Vec::new();
        let half_spread = (middle * self.behaviour.spread / 20_000.0).max(0.5);
        let bid = (middle - half_spread + 1e-6).floor() as i64;
        let offer = ((middle + half_spread - 1e-6).ceil() as i64).max(bid.saturating_add(1));
        let ticks_max = self.instrument.price_max / self.instrument.tick;
        // A power of ten, so that the gaps stay as they are while the price moves.
        let basis_point = 10_f64.powf((middle / 10_000.0).log10().round());
        for (side, mut ticks, sign) in [(Side::Buy, bid, -1), (Side::Sell, offer, 1)] {
            let gaps = GAPS_BPS.map(|bps| ((bps * basis_point) as i64).max(1));
            for gap in gaps.into_iter().flat_map(|gap| (0..QUOTES_PER_GAP).map(move |_| gap)) {
                if !(1..=ticks_max).contains(&ticks) {
                    break;
                }
                wanted.push((side, ticks * self.instrument.tick));
                ticks = sign * ((sign * ticks).div_euclid(gap) + 1) * gap;
            }
        }
        wanted
    }

    /// Orders for the `count` deepest wanted quotes that are not open. They are larger the further
    /// they are from the fair price.
    pub(super) fn missing(
        &mut self,
        wanted: &[(Side, i64)],
        now_ns: u64,
        count: usize,
    ) -> Vec<Order> {
        let open: Vec<_> = self.quotes.values().map(|quote| (quote.side, quote.price)).collect();
        let fair = self.price_at(now_ns) as f64;
        let quote = |&(side, price): &(Side, i64)| {
            let distance = (price as f64 / fair - 1.0).abs();
            self.order(side, price, QUOTE_NOTIONAL * (1.0 + (500.0 * distance).min(20.0)))
        };
        let mut missing: Vec<_> = wanted.iter().filter(|quote| !open.contains(quote)).collect();
        missing.split_off(missing.len().saturating_sub(count)).into_iter().map(quote).collect()
    }

    pub(super) fn taker_order(&mut self, side: Side, price: i64) -> Order {
        self.order(side, price, TAKER_NOTIONAL)
    }

    /// The orders of takers for the time from `from_ns` to `now_ns`. They follow the trend, and
    /// trade only at the makers' best price or a better one.
    pub(super) fn takers(&mut self, from_ns: u64, now_ns: u64) -> Vec<Order> {
        let minutes = (now_ns - from_ns) as f64 / (60 * NS_PER_S) as f64;
        let mean = (self.behaviour.trades_per_minute * minutes).min(TAKERS_PER_STEP_MAX);
        let trend = (self.fair.at(now_ns) - self.fair.at(from_ns)).signum();
        let count = (mean + self.random.uniform()) as usize;
        let wanted = self.wanted(now_ns);
        let order = |_| {
            let buys = self.random.uniform() < 0.5 + 0.2 * trend;
            let side = if buys { Side::Buy } else { Side::Sell };
            let (_, best) = wanted.iter().find(|(quoted, _)| *quoted != side)?;
            Some(self.taker_order(side, *best))
        };
        (0..count).filter_map(order).collect()
    }

    fn order(&mut self, side: Side, price: i64, mean_notional: f64) -> Order {
        let Instrument { number, lot, quantity_max, .. } = self.instrument;
        let units = mean_notional * self.random.factor() / Decimal(price).to_f64();
        let lots = ((units * 1e8 / lot as f64) as i64).clamp(1, quantity_max / lot);
        Order { instrument: number, side, price, quantity: lots * lot }
    }
}
