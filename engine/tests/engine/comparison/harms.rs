//! What a seller, a buyer or an operator who is asleep would complain of at the end of a day.
//!
//! The bounds are far wider than those of the rulebook, so that they hold for any sensible rules.

use super::days::UNTIL_CALL_ENDS;
use super::record::{Line, Market, ticks_of};
use sbe_schemas::types::{Phase, Side};
use std::collections::BTreeSet;

/// A market order is harmed by a price this many times worse than both the market price and the
/// quotes of its own side.
const FACTOR: i64 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Harm {
    /// A market order trades at an absurd price, in the auction that a band has started.
    AbsurdPriceAfterBand,
    /// The same at the open or the close.
    AbsurdPriceBySchedule,
    /// An opening auction is still running long after it was due to end.
    MarketDoesNotOpen,
    /// The same for any other call.
    CallDoesNotEnd,
    /// A market order takes several times its value of its firm's limit.
    ExcessiveReservation,
    /// A firm has more open notional than its limit.
    LimitExceeded,
}

impl Harm {
    pub(super) const ALL: [Self; 6] = [
        Self::AbsurdPriceAfterBand,
        Self::AbsurdPriceBySchedule,
        Self::MarketDoesNotOpen,
        Self::CallDoesNotEnd,
        Self::ExcessiveReservation,
        Self::LimitExceeded,
    ];

    fn is_done_by(self, line: &Line) -> bool {
        let has_absurd_price = || line.words.iter().any(|word| is_absurd(word, &line.before));
        let is_overdue = line.text == UNTIL_CALL_ENDS
            && line.after.is_extended
            && !line.after.waits_for_operator;
        let phase = line.before.phase;
        match self {
            Self::AbsurdPriceAfterBand => phase == Phase::VolatilityAuction && has_absurd_price(),
            Self::AbsurdPriceBySchedule => phase != Phase::VolatilityAuction && has_absurd_price(),
            Self::MarketDoesNotOpen => phase == Phase::OpeningAuction && is_overdue,
            Self::CallDoesNotEnd => phase != Phase::OpeningAuction && is_overdue,
            Self::ExcessiveReservation => reserves_too_much(line),
            Self::LimitExceeded => line.after.exceeds_credit(),
        }
    }
}

pub(super) fn harms_of(day: &[Line]) -> BTreeSet<Harm> {
    Harm::ALL.into_iter().filter(|harm| day.iter().any(|line| harm.is_done_by(line))).collect()
}

/// For `uncross L1xM2 5 @ 100`. The names of market orders begin with M, and those of stops with S.
fn is_absurd(event: &str, market: &Market) -> bool {
    let words: Vec<_> = event.split(' ').collect();
    let ["uncross", orders, _, "@", price, ..] = words[..] else { return false };
    let (buyer, seller) = orders.split_once('x').unwrap();
    let price = ticks_of(price);
    let quoted = |side| market.call.quoted_price(side, market.price);
    buyer.starts_with(['M', 'S']) && price > quoted(Side::Buy) * FACTOR
        || seller.starts_with(['M', 'S']) && price * FACTOR < quoted(Side::Sell)
}

/// For `s1: buy M1 5 market`.
fn reserves_too_much(line: &Line) -> bool {
    let words: Vec<_> = line.text.split(' ').collect();
    let [_, "buy", _, lots, "market", ..] = words[..] else { return false };
    let value = lots.parse::<i128>().unwrap() * i128::from(line.before.price * FACTOR);
    let mut firms = line.before.credit.iter().zip(&line.after.credit);
    value != 0 && firms.any(|(before, after)| after.used - before.used > value)
}
