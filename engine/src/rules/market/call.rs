//! Prices a call: what trades, and whether the call is extended first (docs/rulebook.md §§4.3,
//! 4.4).
//!
//! A pure function of the book and the instrument. The indicative price, the extension and the
//! uncross all ask it, so they cannot disagree. It walks only the crossed part of the book, and
//! does not allocate. Next: `collar.rs`, and `call_book.rs` for the engine's side. Since rules 19.

use super::auction_side::{reaches, worse_limit};
use super::collar;
use crate::log::Rules;
use crate::state::market::auction_bounds::Span;
use crate::state::market::instrument::{Indicative, Instrument};
use crate::state::units::{TickPrice, Ticks};
use sbe_schemas::types::Side;
use std::cmp::Ordering;

/// A price and its open lots.
pub(crate) type Level = (Ticks, i64);

/// The orders of a call. Levels come best first.
pub(super) trait CallBook: Copy {
    fn limits(&self, side: Side) -> impl Iterator<Item = Level>;

    /// By the price that their protection and their reservation allow.
    fn market_orders(&self, side: Side) -> impl Iterator<Item = Level>;

    /// Of both sides.
    fn market_lots(&self) -> i64;
}

#[derive(Clone, Copy)]
pub(super) struct Terms<'a> {
    pub(super) instrument: &'a Instrument,
    pub(super) closes: bool,
    pub(super) waits_for_operator: bool,
    pub(super) rules: Rules,
}

#[derive(Clone, Copy)]
pub(super) struct Outcome {
    pub(super) result: Indicative,
    /// No market order trades beyond it.
    pub(super) collar: Span,
    /// The call must go on, and the result is only indicative.
    pub(super) extends: bool,
}

pub(super) fn price(book: impl CallBook, terms: Terms<'_>) -> Outcome {
    let Terms { instrument, closes, waits_for_operator, rules } = terms;
    let all_prices = instrument.all_prices();
    let collar = collar::of(&book, instrument, rules);
    let call = Call {
        book,
        instrument,
        centre: collar.map(|collar| collar.centre),
        collar: collar.and_then(|collar| collar.span).unwrap_or(all_prices),
        range: instrument.auction_range().map_or(all_prices, Span::from),
        has_market_orders: book.market_lots() != 0,
    };

    // Find the prices that count. Market orders never take a call beyond a range that is firm.
    let mut allowed = all_prices;
    if closes && !waits_for_operator {
        allowed = instrument.last_range_of_close().unwrap_or(all_prices);
    }
    if call.has_market_orders && (waits_for_operator || instrument.has_price_limits()) {
        let alone = Call { has_market_orders: false, centre: call.market_price(), ..call };
        if alone.uncross(allowed).is_none_or(|result| call.range.contains(result.ticks)) {
            allowed = call.range;
        }
    }

    let result = call.uncross(allowed);
    let extends = result.is_some_and(|result| call.must_extend(result));
    Outcome { result: result.unwrap_or_default(), collar: call.collar, extends }
}

#[derive(Clone, Copy)]
struct Call<'a, B> {
    book: B,
    instrument: &'a Instrument,
    centre: Option<Ticks>,
    collar: Span,
    range: Span,
    /// If not, those of the book are left out.
    has_market_orders: bool,
}

/// The result of matching the best buyers with the best sellers.
struct GreatestVolume {
    lots: i64,
    /// The prices with that volume.
    prices: Span,
    /// Demand exceeds the volume up to this price.
    unfilled_bid: Ticks,
    /// Supply exceeds the volume from this price on.
    unfilled_offer: Ticks,
}

impl<B: CallBook> Call<'_, B> {
    /// Applies the rulebook's four steps. `None`: nothing trades.
    fn uncross(&self, allowed: Span) -> Option<Indicative> {
        let has_limits = Side::ALL.into_iter().any(|side| self.limits(side).next().is_some());
        if !has_limits && self.centre.is_none() {
            return None;
        }
        let greatest = self.greatest_volume(self.valid_prices(allowed)?)?;
        let candidates = self.between_limits_and_centre(greatest.prices);
        let mut ticks = self.least_surplus(&greatest, candidates);

        // Only more volume takes limit orders out of the range.
        if !self.has_market_orders
            && let Some(range) = self.valid_prices(self.range)
            && greatest.prices.contains(range.nearest_to(ticks))
        {
            ticks = range.nearest_to(ticks);
        }
        Some(Indicative { ticks, lots: greatest.lots, surplus_lots: self.surplus_at(ticks) })
    }

    /// Step 1.
    fn greatest_volume(&self, allowed: Span) -> Option<GreatestVolume> {
        let [mut bids, mut offers] = Side::ALL.map(|side| self.orders(side).peekable());
        let mut lots = 0;
        let mut prices = None;
        while let Some((bid, bid_lots)) = bids.peek_mut()
            && let Some((offer, offer_lots)) = offers.peek_mut()
            && let Some(crossed) = allowed.intersection(Span { low: *offer, high: *bid })
        {
            let traded = (*bid_lots).min(*offer_lots);
            *bid_lots -= traded;
            *offer_lots -= traded;
            lots += traded;
            prices = Some(crossed);
            bids.next_if(|(_, lots)| *lots == 0);
            offers.next_if(|(_, lots)| *lots == 0);
        }
        Some(GreatestVolume {
            lots,
            prices: prices?,
            unfilled_bid: bids.next().map_or(0, |(price, _)| price),
            unfilled_offer: offers.next().map_or(Ticks::MAX, |(price, _)| price),
        })
    }

    /// Step 2.
    fn between_limits_and_centre(&self, prices: Span) -> Span {
        let centre = self.centre.map(|centre| self.round_down(prices.nearest_to(centre)));
        let ends = self.named_limits(prices).chain(centre);
        ends.map(Span::at).reduce(Span::union).unwrap_or(prices)
    }

    /// Steps 3 and 4. The surplus falls as the price rises, so it is least where it changes sides.
    fn least_surplus(&self, greatest: &GreatestVolume, prices: Span) -> Ticks {
        let GreatestVolume { unfilled_bid, unfilled_offer, .. } = *greatest;
        let balanced =
            prices.intersection(Span { low: unfilled_bid + 1, high: unfilled_offer - 1 });
        if let Some(balanced) = balanced.and_then(|balanced| self.valid_prices(balanced)) {
            return self.nearest_to_market(balanced);
        }
        if unfilled_offer > prices.high {
            return self.price_of_surplus(Side::Buy, prices);
        }
        if unfilled_bid < prices.low {
            return self.price_of_surplus(Side::Sell, prices);
        }
        match self.surplus_at(unfilled_bid).cmp(&-self.surplus_at(unfilled_offer)) {
            Ordering::Less => {
                self.price_of_surplus(Side::Buy, Span { high: unfilled_bid, ..prices })
            }
            Ordering::Equal => {
                self.nearest_to_market(Span { low: unfilled_bid, high: unfilled_offer })
            }
            Ordering::Greater => {
                self.price_of_surplus(Side::Sell, Span { low: unfilled_offer, ..prices })
            }
        }
    }

    /// `side` has a surplus at all of these prices. For buyers it is least at the highest price,
    /// and the highest limit is taken instead if it has the same surplus.
    fn price_of_surplus(&self, side: Side, prices: Span) -> Ticks {
        let end = prices.end_for(side);
        match self.named_limits(prices).min_by_key(|limit| limit.abs_diff(end)) {
            Some(limit) if self.surplus_at(limit) == self.surplus_at(end) => limit,
            _ => end,
        }
    }

    fn nearest_to_market(&self, prices: Span) -> Ticks {
        let wanted = self.market_price().unwrap_or(prices.low.midpoint(prices.high));
        self.round_down(prices.nearest_to(wanted))
    }

    /// The limits among these prices, except those that only stand for "at any price".
    fn named_limits(&self, prices: Span) -> impl Iterator<Item = Ticks> {
        let has_static_ends = !self.has_market_orders && self.instrument.static_band().is_some();
        let ends = if has_static_ends { self.range } else { self.instrument.all_prices() };
        Side::ALL.into_iter().flat_map(move |side| {
            let extreme = self.valid_limit(side, ends.end_for(side));
            let least = worse_limit(side, prices.low, prices.high);
            self.limits(side)
                .map(|(limit, _)| limit)
                .take_while(move |limit| reaches(side, *limit, least))
                .filter(move |limit| prices.contains(*limit) && !reaches(side, *limit, extreme))
        })
    }

    /// Without a range, only market orders extend a call, and only once.
    fn must_extend(&self, result: Indicative) -> bool {
        let instrument = self.instrument;
        if instrument.auction_range().is_some() || instrument.widening.extensions != 0 {
            return !self.range.contains(result.ticks);
        }
        let fills_market_order = |side| {
            let better_price = if side == Side::Buy { result.ticks + 1 } else { result.ticks - 1 };
            lots_reaching(self.market_orders(side), side, result.ticks) != 0
                && lots_reaching(self.limits(side), side, better_price) < result.lots
        };
        instrument.collar_around(instrument.market).is_some_and(|near| !near.contains(result.ticks))
            && Side::ALL.into_iter().any(fills_market_order)
    }

    /// Demand less supply.
    fn surplus_at(&self, price: Ticks) -> i64 {
        let [demand, supply] = Side::ALL.map(|side| lots_reaching(self.orders(side), side, price));
        demand - supply
    }

    /// Limit orders and market orders together, best first.
    fn orders(&self, side: Side) -> impl Iterator<Item = Level> {
        let mut limits = self.limits(side).peekable();
        let mut market_orders = self.market_orders(side).peekable();
        std::iter::from_fn(move || {
            let Some(&(cap, _)) = market_orders.peek() else { return limits.next() };
            limits.next_if(|(limit, _)| reaches(side, *limit, cap)).or_else(|| market_orders.next())
        })
    }

    fn limits(&self, side: Side) -> impl Iterator<Item = Level> {
        self.book.limits(side).map(move |(limit, lots)| (self.valid_limit(side, limit), lots))
    }

    fn market_orders(&self, side: Side) -> impl Iterator<Item = Level> {
        let levels = self.book.market_orders(side).take_while(|_| self.has_market_orders);
        levels.map(move |(cap, lots)| {
            (self.valid_limit(side, worse_limit(side, cap, self.collar.end_for(side))), lots)
        })
    }

    fn market_price(&self) -> Option<Ticks> {
        (self.instrument.market != 0).then_some(self.instrument.market)
    }

    /// The last price of the tick table that an order with this limit reaches.
    fn valid_limit(&self, side: Side, limit: Ticks) -> Ticks {
        match side {
            Side::Buy => self.round_down(limit),
            Side::Sell => self.instrument.step_up(TickPrice(limit)).0,
        }
    }

    fn round_down(&self, price: Ticks) -> Ticks {
        self.instrument.step_down(TickPrice(price)).0
    }

    /// Rounds both ends inwards to the tick table.
    fn valid_prices(&self, prices: Span) -> Option<Span> {
        let [high, low] = Side::ALL.map(|side| self.valid_limit(side, prices.end_for(side)));
        prices.intersection(Span { low, high })
    }
}

fn lots_reaching(levels: impl Iterator<Item = Level>, side: Side, price: Ticks) -> i64 {
    levels.take_while(|(limit, _)| reaches(side, *limit, price)).map(|(_, lots)| lots).sum()
}
