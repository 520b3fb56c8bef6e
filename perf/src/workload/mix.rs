//! The requests of a measuring client: `market.rs`, or rounds of two requests each.
//!
//! ```text
//! order-cancel   an order that rests ─► its cancel            sides alternate, one instrument
//! limit-cancel   the same, side and instrument at random      the workload of AWS's trading-latency-benchmark
//! trade          a sell order that rests ─► a buy order that trades with one, fully and at once
//! ```
//! Orders of the first two never trade: the buy prices are far below the sell prices. In the third,
//! every buy order follows a sell order of its own session. So there is always a resting order to
//! trade with, however many sessions share the book, and after all rounds the book is empty again.

use microbench::random::Rng;

/// Requests of a round.
pub(crate) const STEPS: usize = 2;
/// One unit of price or quantity: decimals are counted in 10⁻⁸.
pub(crate) const ONE: i64 = sbe_schemas::units::ONE;
/// Buy orders pay at most 115 and sell orders ask at least 200, so they never trade.
pub(crate) const BID: i64 = 100 * ONE;
pub(crate) const OFFER: i64 = 200 * ONE;
/// Price of the orders of `trade`, and the middle of the book of `market`.
pub(crate) const MEETING: i64 = 150 * ONE;
/// Number of price levels that orders are spread over.
const LEVELS: u64 = 16;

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
    pub(crate) fn act(self, round: u64, step: usize, instruments: usize) -> Act {
        let level = (round / 2 % LEVELS) as i64 * ONE;
        let (is_buyer, instrument) = match self {
            Self::OrderCancel => (round.is_multiple_of(2), 0),
            Self::Trade => (step == 1, 0),
            Self::Market | Self::Realistic => unreachable!("a market has no rounds"),
            Self::LimitCancel => {
                let drawn = Rng(round.wrapping_mul(sys::split_mix::SPLIT_MIX_STEP)).next_u64();
                (drawn & 1 == 0, (drawn >> 1) as usize % instruments.max(1))
            }
        };
        let price = match self {
            Self::Trade => MEETING,
            _ if is_buyer => BID + level,
            _ => OFFER + level,
        };
        let kind = if step == 1 && self != Self::Trade { ActKind::Cancel } else { ActKind::Day };
        Act { kind, is_buyer, price, quantity: ONE, instrument }
    }

    /// Whether requests with an odd number are orders that trade on arrival.
    pub(crate) fn trades(self) -> bool {
        self == Self::Trade || self.is_market()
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
                let order = mix.act(round, 0, 3);
                let cancel = mix.act(round, 1, 3);
                assert_eq!(order.kind, ActKind::Day);
                assert_eq!(Act { kind: ActKind::Cancel, ..order }, cancel);
                let away = if order.is_buyer { BID..OFFER } else { OFFER..i64::MAX };
                assert!(away.contains(&order.price) && order.instrument < 3);
            }
        }
    }

    #[test]
    fn trades_meet_and_the_seller_is_first() {
        for round in 0..100 {
            let [sell, buy] = [0, 1].map(|step| Mix::Trade.act(round, step, 1));
            assert!(!sell.is_buyer && buy.is_buyer);
            assert_eq!([sell.kind, buy.kind], [ActKind::Day; 2]);
            assert_eq!(sell.price, buy.price);
        }
    }

    #[test]
    fn the_draws_of_limit_cancel_never_change() {
        // The first outputs of SplitMix64 with seed 0.
        let drawn = [0xE220_A839_7B1D_CDAF_u64, 0x6E78_9E6A_A1B9_65F4, 0x06C4_5D18_8009_454F];
        for (drawn, round) in drawn.into_iter().zip(0..) {
            let act = Mix::LimitCancel.act(round, 0, 1000);
            assert_eq!((act.is_buyer, act.instrument as u64), (drawn % 2 == 0, drawn / 2 % 1000));
        }
    }

    #[test]
    fn drawn_sides_and_instruments_are_even() {
        let acts: Vec<Act> = (0..30_000).map(|n| Mix::LimitCancel.act(n, 0, 3)).collect();
        let buys = acts.iter().filter(|act| act.is_buyer).count();
        assert!(buys.abs_diff(15_000) < 500, "{buys}");
        let first = acts.iter().filter(|act| act.instrument == 0).count();
        assert!(first.abs_diff(10_000) < 500, "{first}");
    }
}
