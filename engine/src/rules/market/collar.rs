//! The collar, within which the market orders of a call trade, and its centre (docs/rulebook.md
//! §4.3).
//!
//! Pure functions for `call.rs`, and for the reservations of `rules/orders/market_limits.rs`.

use super::auction_side::{better_limit, reaches, worse_limit};
use super::call::{CallBook, Level};
use crate::log::Rules;
use crate::state::book::opposite;
use crate::state::market::auction_bounds::Span;
use crate::state::market::instrument::Instrument;
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::Side;

/// Half of the collar, for an instrument without protection.
const DEFAULT_WIDTH_BPS: i64 = 1000;

/// The prices within which market orders trade.
#[derive(Clone, Copy)]
pub(super) struct Collar {
    pub(super) centre: Ticks,
    /// `None`: prices can be 0.
    pub(super) span: Option<Span>,
}

/// The collar of a call. `None`: there is neither a market price, nor a limit order to stand for it.
pub(super) fn of(book: &impl CallBook, instrument: &Instrument, rules: Rules) -> Option<Collar> {
    let market = instrument.market;
    let reads_quotes =
        rules.bounds_orders_by_quotes() && instrument.ticks_below == 0 && book.market_lots() != 0;
    if market == 0 {
        return if reads_quotes { of_first_call(book, instrument) } else { None };
    }
    let centre = centre(book, market);
    if !reads_quotes || centre == market {
        return Some(Collar { centre, span: instrument.collar_around(centre) });
    }

    // As in continuous trading, an offer below the market price or a bid above it moves the bound.
    // Orders that only cross each other do not.
    let Equilibrium { bid, offer, .. } = Equilibrium::of(book);
    let halved = offer.map_or(market, |offer| offer.min(market));
    let doubled = bid.map_or(market, |bid| bid.max(market));
    let span = instrument.bound_collar(instrument.width_around(centre), halved, doubled);
    Some(Collar { centre, span: Some(span) })
}

/// The prices at which the limit orders are in balance stand for the market price. If these lie far
/// apart, one end is a lone order, and no market order reaches either.
fn of_first_call(book: &impl CallBook, instrument: &Instrument) -> Option<Collar> {
    let Equilibrium { bid, offer, last_match } = Equilibrium::of(book);
    let lowest = bid.into_iter().chain(last_match.map(|prices| prices.low)).max();
    let highest = offer.into_iter().chain(last_match.map(|prices| prices.high)).min();
    let low = lowest.or(highest)?;
    let high = highest.unwrap_or(low);
    let centre = low.midpoint(high);

    // A market order goes as far as a limit order of its side. Otherwise it would lower the price.
    let Span { low: sell_limit, high: buy_limit } = instrument.width_around(centre);
    let reach = |side, limit| {
        book.limits(side).next().map_or(limit, |(best, _)| better_limit(side, limit, best))
    };
    let wanted = Span { low: reach(Side::Sell, sell_limit), high: reach(Side::Buy, buy_limit) };
    Some(Collar { centre, span: Some(instrument.bound_collar(wanted, high, low)) })
}

/// The limit orders of a call, after they have matched each other.
struct Equilibrium {
    /// The best that remain.
    bid: Option<Ticks>,
    offer: Option<Ticks>,
    /// From the last offer to the last bid that have matched.
    last_match: Option<Span>,
}

impl Equilibrium {
    fn of(book: &impl CallBook) -> Self {
        let [mut bids, mut offers] = Side::ALL.map(|side| Depth::new(book.limits(side)));
        let mut matched_lots = 0;
        let mut last_match = None;
        loop {
            let bid = bids.price_beyond(matched_lots);
            let offer = offers.price_beyond(matched_lots);
            let Some((low, high)) = offer.zip(bid).filter(|(offer, bid)| offer <= bid) else {
                return Self { bid, offer, last_match };
            };
            last_match = Some(Span { low, high });
            matched_lots = bids.lots.min(offers.lots);
        }
    }
}

/// The market price, moved to where limit orders of some size remain on both sides.
fn centre(book: &impl CallBook, market: Ticks) -> Ticks {
    let market_lots = book.market_lots();
    if market_lots == 0 {
        return market;
    }
    let stray_lots = (market_lots / 100).max(1);
    let mut moved = Side::ALL.into_iter().map(|side| moved_by(side, book, market, stray_lots));
    moved.find(|price| *price != market).unwrap_or(market)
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
    /// The collar, bounded by the market price. `None`: there is no market price, or prices can be
    /// 0, where a share of the price means nothing.
    pub(crate) fn collar_around(&self, centre: Ticks) -> Option<Span> {
        let has_collar = self.market != 0 && self.ticks_below == 0;
        has_collar.then(|| self.bound_collar(self.width_around(centre), self.market, self.market))
    }

    /// The limits of market sells and of market buys, from half of one price to twice another. So
    /// `low` can be above `high`.
    fn bound_collar(&self, wanted: Span, halved: Ticks, doubled: Ticks) -> Span {
        Span {
            low: self.within_factor_two(Side::Sell, wanted.low, halved),
            high: self.within_factor_two(Side::Buy, wanted.high, doubled),
        }
    }

    fn width_around(&self, centre: Ticks) -> Span {
        let bps = match self.bands.protection_bps {
            0 => DEFAULT_WIDTH_BPS,
            protection => 2 * i64::from(protection),
        };
        // A product that saturates is above every price.
        let width = centre.saturating_mul(bps) / 10_000;
        let TickPrice(price_below) = self.step_down(TickPrice(centre - 1));
        let TickPrice(price_above) = self.step_up(TickPrice(centre + 1));
        Span {
            low: (centre - width).min(price_below),
            high: (centre + width).max(price_above).min(self.ticks_max),
        }
    }
}
