//! An instrument as the auditor knows it: its settings, its prices and the bounds that follow.

use super::ONE;
use super::calls::ObservedBook;
use engine::Engine;
use sbe_schemas::journal as j;
use sbe_schemas::types::{BandAction, Phase, Side, TimeInForce};

/// A price from a trade, or with the id 0 from the operator.
#[derive(Clone, Copy)]
pub(super) struct Print {
    pub(super) trade_id: u64,
    pub(super) price: i64,
    /// A static band lies around the newest such price.
    pub(super) is_reference: bool,
}

pub(super) struct Market {
    pub(super) settings: j::InstrumentDefine,
    pub(super) phase: Phase,
    /// Oldest first, without busted trades.
    pub(super) prints: Vec<Print>,
    /// The trade that stands in for a reference price.
    pub(super) anchor: Option<Print>,
    /// The trades of a running uncross, which do not move its own range.
    pub(super) uncross: Vec<Print>,
    pub(super) released: Option<i64>,
    pub(super) published_band: Option<(i64, i64)>,
    /// The most steps by which the feed's phases allow this call to be wider.
    pub(super) steps: i64,
    /// Whole lengths of an extension for which this call has been seen extended.
    pub(super) extensions_elapsed: u32,
    last_elapsed_at: u64,
    /// A day has ended, and the feed has yet to show the moved band.
    is_band_due: bool,
    pub(super) best_bid: Option<i64>,
    pub(super) best_offer: Option<i64>,
    highest_bid_of_call: i64,
    pub(super) book: ObservedBook,
}

impl Market {
    pub(super) fn new(settings: &j::InstrumentDefine) -> Self {
        let first =
            Print { trade_id: 0, price: settings.reference_price.get(), is_reference: true };
        Self {
            settings: *settings,
            phase: settings.phase.known().unwrap(),
            prints: if first.price > 0 { vec![first] } else { Vec::new() },
            anchor: None,
            uncross: Vec::new(),
            released: None,
            published_band: None,
            steps: 0,
            extensions_elapsed: 0,
            last_elapsed_at: 0,
            is_band_due: false,
            best_bid: None,
            best_offer: None,
            highest_bid_of_call: 0,
            book: ObservedBook::default(),
        }
    }

    /// Reads what no event tells: the best prices with hidden orders, and whether the call is extended.
    pub(super) fn observe(&mut self, engine: &Engine, index: u32) {
        let instrument = &engine.instruments()[index as usize];
        let best = |side| engine.books().best_of(index, side).map(|ticks| instrument.price(ticks));
        self.best_bid = best(Side::Buy);
        self.best_offer = best(Side::Sell);
        self.highest_bid_of_call = match self.phase {
            Phase::Continuous => 0,
            _ => self.highest_bid_of_call.max(self.best_bid.unwrap_or(0)),
        };
        self.book.observe(engine, index);
        let length_ns = u64::from(self.settings.volatility_auction_ms.get()) * 1_000_000;
        if !instrument.is_extended() {
            self.extensions_elapsed = 0;
            self.last_elapsed_at = engine.now();
        } else if engine.now() >= self.last_elapsed_at + length_ns {
            self.extensions_elapsed += 1;
            self.last_elapsed_at = engine.now();
        }
    }

    pub(super) fn static_band(&self) -> Option<(i64, i64)> {
        let reference = self.prints.iter().rfind(|print| print.is_reference);
        around(reference.or(self.anchor.as_ref())?, self.settings.static_band_bps.get())
    }

    /// Lets a static band without a reference price lie around the newest trade.
    pub(super) fn anchor_band(&mut self) {
        if self.static_band().is_none() {
            self.anchor = self.prints.last().copied();
        }
    }

    /// A static band that rejects moves to the market price.
    pub(super) fn on_day_end(&mut self) {
        self.is_band_due =
            self.settings.band_action == BandAction::Reject.into() && self.static_band().is_some();
        self.move_band_to(self.static_band());
    }

    pub(super) fn on_bands(&mut self, trades: Option<(i64, i64)>, fixed: Option<(i64, i64)>) {
        self.published_band = trades;
        self.move_band_to(fixed);
    }

    /// The band is moved when it lies around the market price, but for rounding. After a bust, it lies
    /// around an earlier price of that day.
    fn move_band_to(&mut self, band: Option<(i64, i64)>) {
        let (Some((low, high)), Some(last)) = (band, self.prints.last()) else { return };
        if self.is_band_due && (low + high).abs_diff(2 * last.price) < self.tick() as u64 {
            self.is_band_due = false;
            self.prints.iter_mut().for_each(|print| print.is_reference = true);
        }
    }

    fn tick(&self) -> i64 {
        self.settings.tick_size.get()
    }

    /// How far a market order may go at most: by the market price, or by the best price of its side.
    pub(super) fn bound(&self, side: Side) -> Option<i64> {
        let own_best = if side == Side::Buy { self.best_bid } else { self.best_offer };
        let prices = self.prints.last().map(|print| print.price).into_iter().chain(own_best);
        let farthest = if side == Side::Buy { prices.max() } else { prices.min() };
        Some(factor_two(side, farthest?))
    }

    pub(super) fn auction_range(&self) -> Option<(i64, i64)> {
        let protected = || around(self.prints.last()?, self.settings.protection_bps.get());
        Some(self.widened(self.static_band().or_else(protected)?, self.steps))
    }

    /// The top of the collar is not above this price.
    pub(super) fn highest_collar(&self) -> Option<i64> {
        let market = self.prints.last()?;
        let centre = Print { price: market.price.max(self.highest_bid_of_call), ..*market };
        let bps = match self.settings.protection_bps.get() {
            0 => 1000,
            bps => 2 * bps,
        };
        let (_, high) = around(&centre, bps)?;
        Some(high.max(centre.price + self.settings.tick_size.get()).min(2 * centre.price))
    }

    fn widened(&self, (low, high): (i64, i64), steps: i64) -> (i64, i64) {
        let first_distance = (high - low) / 2;
        let distances = (1 + steps.min(10)) << (steps - 10).clamp(0, 16);
        let added = first_distance * (distances - 1);
        let released = self.released.unwrap_or(low);
        ((low - added).min(released), (high + added).max(released))
    }

    pub(super) fn protected(&self, side: Side, price: i64) -> i64 {
        let distance = match self.settings.protection_bps.get() {
            0 => (price / 10).max(self.settings.tick_size.get()),
            bps => price * i64::from(bps) / 10_000,
        };
        if side == Side::Buy { price + distance } else { price - distance }
    }

    pub(super) fn is_for_auction(&self, new: &j::NewOrder) -> bool {
        self.phase != Phase::Continuous || new.time_in_force == TimeInForce::AtTheClose.into()
    }

    /// Whether the published band lies within those around the prices that still stand.
    pub(super) fn has_current_band(&self) -> bool {
        let Some((low, high)) = self.published_band else { return true };
        let dynamic =
            self.prints.last().and_then(|last| around(last, self.settings.dynamic_band_bps.get()));
        [dynamic, self.static_band()]
            .into_iter()
            .flatten()
            .all(|band| band.0 <= low && high <= band.1)
    }

    pub(super) fn allows(&self, value: i128) -> bool {
        let limit = i128::from(self.settings.notional_max.get());
        limit == 0 || value <= limit * ONE
    }
}

fn around(print: &Print, bps: u32) -> Option<(i64, i64)> {
    let distance = print.price * i64::from(bps) / 10_000;
    (bps != 0).then_some((print.price - distance, print.price + distance))
}

/// Whether a price is worse than a limit for an order of `side`.
pub(super) fn beyond(side: Side, price: i64, limit: i64) -> bool {
    if side == Side::Buy { price > limit } else { price < limit }
}

/// Twice the price for a buyer, and half of it for a seller.
pub(super) fn factor_two(side: Side, price: i64) -> i64 {
    if side == Side::Buy { 2 * price } else { price / 2 }
}
