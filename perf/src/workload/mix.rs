//! The requests of a measuring client: `market.rs`, or rounds of two requests each.
//!
//! ```text
//! order-cancel   an order that rests ─► its cancel            sides and instruments alternate
//! limit-cancel   the same, side and instrument at random      the workload of AWS's trading-latency-benchmark
//! trade          a sell order that rests ─► an IOC buy order that trades with one
//! ```
//! Orders of the first two never trade: the buy prices are far below the sell prices. In the third,
//! every buy order follows a sell order of its own session. So there is always a resting order to
//! trade with, however many sessions share the book, and after all rounds the book is empty again.

use super::market::QUOTE_LEVELS;
use anyhow::ensure;
use microbench::random::Rng;

/// One unit of price or quantity: decimals are counted in 10⁻⁸.
pub(crate) const ONE: i64 = sbe_schemas::units::ONE;
/// Number of price levels that orders are spread over.
const LEVELS: i64 = 16;
/// Orders that never trade rest this fraction of the price from it.
const DISTANCE_DIVISOR: i64 = 20;

/// The terms of all orders, in 10⁻⁸.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Prices {
    /// Price of the orders of `trade`, and the middle of the book of `market`.
    pub(crate) middle: i64,
    pub(crate) tick: i64,
    pub(crate) quantity: i64,
    /// The lowest bid and the lowest offer that never trade, and the step to the next ones.
    pub(crate) bid: i64,
    pub(crate) offer: i64,
    pub(crate) step: i64,
}

impl Prices {
    pub(crate) const USUAL: Self = Self {
        middle: 150 * ONE,
        tick: ONE / 100,
        quantity: ONE,
        bid: 100 * ONE,
        offer: 200 * ONE,
        step: ONE,
    };

    /// # Errors
    /// The price does not suit the tick.
    pub(crate) fn around(self, middle: i64, tick: i64) -> anyhow::Result<Self> {
        ensure!(middle % tick == 0, "--price must be a multiple of --tick");
        let distance = (middle / DISTANCE_DIVISOR / tick).max(1) * tick;
        let bid = middle - distance - (LEVELS - 1).saturating_mul(tick);
        ensure!(bid > 0, "--price must be more than {LEVELS} times --tick");
        Ok(Self { middle, tick, bid, offer: middle + distance, step: tick, ..self })
    }
}

/// A flow of requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Mix {
    /// A resting order followed by its cancel, alternating between buy and sell.
    OrderCancel,
    /// As order-cancel, with a random side and instrument, as in AWS's trading-latency-benchmark.
    LimitCancel,
    /// A resting order followed by an aggressive order that fills it.
    Trade,
    /// Orders, cancels and trades between different sessions, on a full book with many prices.
    Market,
    /// As market, with replaces, 200 sessions, 1000 instruments of uneven activity, the replay service
    /// and a subscriber of FIX market data.
    Realistic,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ActKind {
    /// A day order.
    Day,
    /// An IOC order.
    Immediate,
    Replace,
    Cancel,
}

impl ActKind {
    /// Whether it leaves an order in the book.
    pub(crate) fn rests(self) -> bool {
        matches!(self, Self::Day | Self::Replace)
    }

    /// Whether it is for an earlier order.
    pub(crate) fn names_order(self) -> bool {
        matches!(self, Self::Replace | Self::Cancel)
    }

    /// In results. The response to an IOC order is its fill.
    pub(crate) fn name(self) -> &'static str {
        ["order", "trade", "replace", "cancel"][self as usize]
    }
}

/// One request, independent of the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Act {
    pub(crate) kind: ActKind,
    pub(crate) is_buyer: bool,
    /// Price and quantity in 10⁻⁸.
    pub(crate) price: i64,
    pub(crate) quantity: i64,
    /// Index of the instrument among those of the session.
    pub(crate) instrument: usize,
}

impl Mix {
    /// The request `step` of `round`, for a session that trades this number of `instruments`.
    ///
    /// # Panics
    /// For a market, which has no rounds.
    pub(crate) fn act(self, prices: &Prices, round: u64, step: usize, instruments: usize) -> Act {
        let (is_buyer, instrument) = match self {
            Self::OrderCancel => (round.is_multiple_of(2), round / 2),
            Self::Trade => (step == 1, round),
            Self::Market | Self::Realistic => unreachable!("a market has no rounds"),
            Self::LimitCancel => {
                let drawn = Rng(round.wrapping_mul(sys::split_mix::SPLIT_MIX_STEP)).next_u64();
                (drawn & 1 == 0, drawn >> 1)
            }
        };
        let level = (round / 2 % LEVELS as u64) as i64 * prices.step;
        let price = match self {
            Self::Trade => prices.middle,
            _ if is_buyer => prices.bid + level,
            _ => prices.offer + level,
        };
        let kind = match (step, self) {
            (0, _) => ActKind::Day,
            (_, Self::Trade) => ActKind::Immediate,
            _ => ActKind::Cancel,
        };
        let instrument = instrument as usize % instruments;
        Act { kind, is_buyer, price, quantity: prices.quantity, instrument }
    }

    /// Orders at the worst prices of its IOC orders, for one instrument.
    pub(crate) fn reach(self, prices: &Prices, instrument: usize) -> Vec<Act> {
        let order = |is_buyer, price| Act {
            kind: ActKind::Day,
            is_buyer,
            price,
            quantity: prices.quantity,
            instrument,
        };
        let away = i64::from(QUOTE_LEVELS) * prices.tick;
        match self {
            Self::OrderCancel | Self::LimitCancel => Vec::new(),
            Self::Trade => vec![order(true, prices.middle)],
            Self::Market | Self::Realistic => {
                vec![order(true, prices.middle + away), order(false, prices.middle - away)]
            }
        }
    }

    pub(crate) fn kinds(self) -> &'static [ActKind] {
        use ActKind::{Cancel, Day, Immediate, Replace};
        match self {
            Self::OrderCancel | Self::LimitCancel => &[Day, Cancel],
            Self::Trade => &[Day, Immediate],
            Self::Market => &[Day, Cancel, Immediate],
            Self::Realistic => &[Day, Replace, Cancel, Immediate],
        }
    }

    /// Whether `market.rs` chooses its requests.
    pub(crate) fn is_market(self) -> bool {
        matches!(self, Self::Market | Self::Realistic)
    }

    /// Its name on the command line.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::OrderCancel => "order-cancel",
            Self::LimitCancel => "limit-cancel",
            Self::Trade => "trade",
            Self::Market => "market",
            Self::Realistic => "realistic",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_cancelled_never_trades_and_both_requests_of_a_round_are_of_one_order() {
        for mix in [Mix::OrderCancel, Mix::LimitCancel] {
            for round in 0..10_000 {
                let order = mix.act(&Prices::USUAL, round, 0, 3);
                let cancel = mix.act(&Prices::USUAL, round, 1, 3);
                assert_eq!(order.kind, ActKind::Day);
                assert_eq!(Act { kind: ActKind::Cancel, ..order }, cancel);
                let away = if order.is_buyer { 100 * ONE..150 * ONE } else { 200 * ONE..i64::MAX };
                assert!(away.contains(&order.price) && order.instrument < 3);
            }
        }
    }

    #[test]
    fn orders_rest_a_twentieth_from_a_given_price_and_on_its_ticks() {
        let prices = Prices::USUAL.around(2500 * ONE, ONE / 2).unwrap();
        for round in 0..100 {
            let Act { price, .. } = Mix::OrderCancel.act(&prices, round, 0, 1);
            assert!((125 * ONE..135 * ONE).contains(&(price - 2500 * ONE).abs()), "{price}");
            assert_eq!(price % (ONE / 2), 0);
        }
        assert!(Prices::USUAL.around(10 * ONE, ONE).is_err());
        assert!(Prices::USUAL.around(100 * ONE, 3 * ONE).is_err());
    }

    #[test]
    fn trades_meet_and_the_seller_is_first() {
        for round in 0..100 {
            let [sell, buy] = [0, 1].map(|step| Mix::Trade.act(&Prices::USUAL, round, step, 1));
            assert!(!sell.is_buyer && buy.is_buyer);
            assert_eq!([sell.kind, buy.kind], [ActKind::Day, ActKind::Immediate]);
            assert_eq!(sell.price, buy.price);
        }
    }

    #[test]
    fn the_draws_of_limit_cancel_never_change() {
        // The first outputs of SplitMix64 with seed 0.
        let drawn = [0xE220_A839_7B1D_CDAF_u64, 0x6E78_9E6A_A1B9_65F4, 0x06C4_5D18_8009_454F];
        for (drawn, round) in drawn.into_iter().zip(0..) {
            let act = Mix::LimitCancel.act(&Prices::USUAL, round, 0, 1000);
            assert_eq!((act.is_buyer, act.instrument as u64), (drawn % 2 == 0, drawn / 2 % 1000));
        }
    }

    #[test]
    fn drawn_sides_and_instruments_are_even() {
        let acts: Vec<Act> =
            (0..30_000).map(|n| Mix::LimitCancel.act(&Prices::USUAL, n, 0, 3)).collect();
        let buys = acts.iter().filter(|act| act.is_buyer).count();
        assert!(buys.abs_diff(15_000) < 500, "{buys}");
        let first = acts.iter().filter(|act| act.instrument == 0).count();
        assert!(first.abs_diff(10_000) < 500, "{first}");
    }
}
