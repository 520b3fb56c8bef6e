//! The collar, within which the market orders of a call trade, and its centre (docs/rulebook.md
//! §4.3).
//!
//! Pure functions for `call.rs`, and for the reservations of `rules/orders/market_limits.rs`.

use super::auction_side::{better_limit, reaches, worse_limit};
use super::call::{CallBook, Level};
use crate::state::book::opposite;
use crate::state::market::auction_bounds::Span;
use crate::state::market::instrument::Instrument;
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::Side;

/// Half of the collar, for an instrument without protection.
const DEFAULT_WIDTH_BPS: i64 = 1000;

/// The market price, moved to where limit orders of some size remain on both sides.
pub(super) fn centre(book: &impl CallBook, instrument: &Instrument) -> Option<Ticks> {
    let market = instrument.market;
    if market == 0 {
        return None;
    }
    let market_lots = book.market_lots();
    if market_lots == 0 {
        return Some(market);
    }
    let stray_lots = (market_lots / 100).max(1);
    let mut moved = Side::ALL.into_iter().map(|side| moved_by(side, book, market, stray_lots));
    Some(moved.find(|price| *price != market).unwrap_or(market))
}

/// How far the limits of `side` move the centre. For bids: the highest price at or above which more
/// than `stray_lots` of bids and of offers remain, once the cheaper offers are matched.
fn moved_by(side: Side, book: &impl CallBook, market: Ticks, stray_lots: i64) -> Ticks {
    let mut own = Depth::new(book.limits(side));
    let mut others = Depth::new(book.limits(opposite(side)));
    let mut centre = market;
    let mut matched_lots = 0;
    for (other_price, lots) in book.limits(opposite(side)) {
        let Some(own_price) = own.price_beyond(matched_lots + stray_lots) else { break };
        if others.price_beyond(matched_lots + stray_lots).is_none() {
            break;
        }
        centre = better_limit(side, centre, worse_limit(side, own_price, other_price));
        if reaches(side, other_price, own_price) {
            break;
        }
        matched_lots += lots;
    }
    centre
}

/// A position among the levels of one side, which only moves away from the best price.
struct Depth<I> {
    levels: I,
    price: Ticks,
    /// Up to and including `price`.
    lots: i64,
}

impl<I: Iterator<Item = Level>> Depth<I> {
    const fn new(levels: I) -> Self {
        Self { levels, price: 0, lots: 0 }
    }

    /// The price of the first lot after so many.
    fn price_beyond(&mut self, lots: i64) -> Option<Ticks> {
        while self.lots <= lots {
            let (price, level_lots) = self.levels.next()?;
            self.price = price;
            self.lots += level_lots;
        }
        Some(self.price)
    }
}

impl Instrument {
    /// The limits of market sells and of market buys. After a large gap, `low` can be above `high`.
    /// `None`: there is no market price, or prices can be 0, where a share of the price means
    /// nothing.
    pub(crate) fn collar_around(&self, centre: Ticks) -> Option<Span> {
        if self.market == 0 || self.ticks_below != 0 {
            return None;
        }
        let bps = match self.bands.protection_bps {
            0 => DEFAULT_WIDTH_BPS,
            protection => 2 * i64::from(protection),
        };
        // A product that saturates is above every price.
        let width = centre.saturating_mul(bps) / 10_000;
        let TickPrice(price_below) = self.step_down(TickPrice(centre - 1));
        let TickPrice(price_above) = self.step_up(TickPrice(centre + 1));
        Some(Span {
            low: (centre - width).min(price_below).max((self.market + 1) / 2),
            high: (centre + width).max(price_above).min(2 * self.market).min(self.ticks_max),
        })
    }
}
