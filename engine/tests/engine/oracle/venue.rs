//! Definitions, and an instrument with its price rules (§1, §5). Prices are in ticks, quantities in
//! lots.

use super::output::Output;
use super::phases::Indicative;
use super::shifted::NO_BOUNDS_BPS;
use super::{Oracle, Session};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AdminResult, Allocation, BandAction, Boolean, CancelCause, CancelOnDisconnect, Phase,
    SelfTrade, SelfTradeScope, Side,
};
use std::collections::VecDeque;

/// 100 % in basis points.
const WHOLE_BPS: i64 = 10_000;
/// Nanoseconds per millisecond.
pub(crate) const MS: u64 = 1_000_000;

/// An instrument: its rules and its current state.
#[derive(Clone, Debug)]
pub(crate) struct Instrument {
    symbol: [u8; 16],
    pub(crate) tick: i64,
    pub(crate) lot: i64,
    pub(crate) quantity_max: i64,
    pub(crate) price_max: i64,
    pub(crate) notional_max: i64,
    pub(crate) notional_min: i64,
    /// Base and quote asset; only instruments with both have balances and fees.
    pub(crate) assets: Option<(usize, usize)>,
    pub(crate) static_bps: i64,
    pub(crate) dynamic_bps: i64,
    pub(crate) collar_bps: i64,
    pub(crate) protection_bps: i64,
    pub(crate) volatility_ns: u64,
    pub(crate) indicative_ns: u64,
    pub(crate) top_percent: i64,
    pub(crate) minimum_lots: i64,
    pub(crate) allocation: Allocation,
    pub(crate) band_action: BandAction,
    pub(crate) replace_loses_place: bool,
    pub(crate) iceberg_counts_fills: bool,
    pub(crate) phase: Phase,
    pub(crate) reference: Option<i64>,
    pub(crate) last_trade: Option<i64>,
    pub(crate) market: Option<i64>,
    /// Everything that has set a price and was not busted, oldest first.
    pub(crate) prices: Vec<(PriceSource, i64)>,
    /// Highest and lowest trade price since stops were last checked (§3).
    pub(crate) unseen: Option<(i64, i64)>,
    /// §4: the phase that follows an extended auction, and the price that the operator has released.
    pub(crate) extended: Option<(Phase, Option<i64>)>,
    /// §4.4: the extensions of this call, and the steps of its range.
    pub(crate) extensions: i64,
    pub(crate) range_steps: i64,
    /// §4.3: the centre at its last calculation, unless that is the market price.
    pub(crate) moved_centre: Option<i64>,
    /// The limits of market buys and sells at that time, if the quotes have bounded them.
    pub(crate) quoted_collar: Option<[Option<i64>; 2]>,
    pub(crate) collar_due: Option<u64>,
    pub(crate) volatility_ends: Option<u64>,
    pub(crate) indicative_due: Option<u64>,
    pub(crate) indicative_published: Indicative,
    pub(crate) bands_told: Bands,
}

/// What has set a price; a trade with its id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PriceSource {
    Operator,
    Trade(u64),
    Auction(u64),
    /// §5: the static band has taken the price of this trade as its reference price.
    Anchor(u64),
    /// §5: the end of a day has moved a static band that rejects to the market price of that time.
    DayEnd,
}

/// Lowest and highest price of a trade, and of the static band, on the wire.
pub(crate) type Bands = (Option<(i64, i64)>, Option<(i64, i64)>);

impl Instrument {
    pub(crate) fn set_price(&mut self, source: PriceSource, price: i64) {
        self.prices.push((source, price));
        self.derive_prices();
    }

    /// §5: each price is the newest one from its sources.
    pub(crate) fn derive_prices(&mut self) {
        (self.market, self.last_trade, self.reference) = (None, None, None);
        for &(source, price) in &self.prices {
            let price = Some(price);
            match source {
                PriceSource::Operator => (self.market, self.reference) = (price, price),
                PriceSource::Trade(_) => (self.market, self.last_trade) = (price, price),
                PriceSource::Auction(_) => {
                    (self.market, self.last_trade, self.reference) = (price, price, price)
                }
                PriceSource::Anchor(_) => self.reference = price,
                PriceSource::DayEnd => self.reference = self.market,
            }
        }
        if self.lacks_reference()
            && let Some(&(PriceSource::Trade(id), price)) = self.prices.last()
        {
            self.set_price(PriceSource::Anchor(id), price);
        }
    }

    pub(crate) fn lacks_reference(&self) -> bool {
        self.static_bps > 0 && self.reference.is_none()
    }

    /// A wire price in ticks. `None`: it is not a positive multiple of the tick.
    pub(crate) fn ticks(&self, price: i64) -> Option<i64> {
        (price > 0 && price % self.tick == 0).then_some(price / self.tick)
    }

    /// A wire quantity in lots. `None`: it is not a positive multiple of the lot.
    pub(crate) fn lots(&self, qty: i64) -> Option<i64> {
        (qty > 0 && qty % self.lot == 0).then_some(qty / self.lot)
    }

    /// Notional on the wire, times 10^8: mantissa of price times mantissa of quantity.
    pub(crate) fn notional(&self, ticks: i64, lots: i64) -> i128 {
        i128::from(ticks * self.tick) * i128::from(lots * self.lot)
    }

    pub(crate) fn is_too_small(&self, ticks: i64, lots: i64) -> bool {
        self.notional(ticks, lots) < i128::from(self.notional_min) * 100_000_000
    }

    /// The ± of §1: the last price that an order of `side` may reach from `price`.
    pub(crate) fn reach(&self, side: Side, price: i64, bps: i64) -> i64 {
        match side {
            Side::Buy => (price * (WHOLE_BPS + bps) / WHOLE_BPS).min(self.price_max),
            Side::Sell => ceil(price * (WHOLE_BPS - bps), WHOLE_BPS).max(1),
        }
    }

    /// §5: around the reference price, both ends allowed. `None`: no static band.
    pub(crate) fn static_band(&self) -> Option<(i64, i64)> {
        band(self.reference?, self.static_bps)
    }

    /// §5: a trade at `price` is inside both bands. `anchor` is the last trade before the incoming
    /// order, or the reference price.
    pub(crate) fn takes_trade(&self, price: i64, anchor: Option<i64>) -> bool {
        let dynamic = anchor.and_then(|anchor| band(anchor, self.dynamic_bps));
        let inside = |band: Option<(i64, i64)>| band.is_none_or(|(l, h)| l <= price && price <= h);
        inside(self.static_band()) && inside(dynamic)
    }

    /// §5: the bands as published. An end beyond the valid prices becomes the last valid price.
    pub(crate) fn bands(&self) -> Bands {
        let moving = self.market;
        let moving = moving.and_then(|price| band(price, self.dynamic_bps));
        let fixed = self.static_band();
        let inner = match (fixed, moving) {
            (Some(a), Some(b)) => Some((a.0.max(b.0), a.1.min(b.1))),
            (a, b) => a.or(b),
        };
        let prices = |(low, high): (i64, i64)| {
            (low.max(1) * self.tick, high.min(self.price_max) * self.tick)
        };
        (inner.map(prices), fixed.map(prices))
    }

    /// §1: the far end of the static band; without a band, of all valid prices.
    pub(crate) fn extreme(&self, side: Side) -> i64 {
        match (side, self.static_band()) {
            (Side::Buy, Some((_, high))) => high.min(self.price_max),
            (Side::Sell, Some((low, _))) => low.max(1),
            (Side::Buy, None) => self.price_max,
            (Side::Sell, None) => 1,
        }
    }

    /// §4.3: the centre of an auction's range, and its first distance.
    fn first_range(&self) -> Option<(i64, i64)> {
        let (centre, bps) = match self.static_band() {
            Some(_) => (self.reference?, self.static_bps),
            None => (self.market?, self.protection_bps),
        };
        (bps > 0).then_some((centre, centre * bps / WHOLE_BPS))
    }

    /// §4.3 and §4.4: the price range of an auction.
    pub(crate) fn range(&self) -> Option<(i64, i64)> {
        let (centre, first) = self.first_range()?;
        let mut distance = first;
        for step in 0..self.range_steps {
            distance += if step < 10 { first.max(1) } else { distance.min(self.price_max) };
        }
        Some((self.bound(Side::Sell, centre, distance), self.bound(Side::Buy, centre, distance)))
    }

    pub(crate) fn has_price_limits(&self) -> bool {
        self.band_action == BandAction::Reject && self.static_band().is_some()
    }

    /// The last valid price for an order of `side`.
    pub(crate) fn last_price(&self, side: Side) -> i64 {
        if side == Side::Buy { self.price_max } else { 1 }
    }

    fn bound(&self, side: Side, centre: i64, distance: i64) -> i64 {
        let released = self.extended.and_then(|(_, price)| price).unwrap_or(centre);
        match side {
            Side::Buy => (centre + distance).max(released).min(self.price_max),
            Side::Sell => (centre - distance).min(released).max(1),
        }
    }

    /// §1: the limit of an active order: `price` ± protection, within the bound.
    pub(crate) fn protected(&self, side: Side, price: Option<i64>, own_best: Option<i64>) -> i64 {
        let limit = price.map_or(self.extreme(side), |price| self.with_protection(side, price));
        self.near_market(side, limit, own_best)
    }

    /// §3: where a stop rests that measures from this price.
    pub(crate) fn resting(&self, side: Side, price: i64) -> i64 {
        let factor_two_bps = if side == Side::Buy { WHOLE_BPS } else { WHOLE_BPS / 2 };
        if self.protection_bps < factor_two_bps { self.with_protection(side, price) } else { price }
    }

    /// §1: the limit of a stop that waits.
    pub(crate) fn provisional(&self, side: Side, stop: Option<i64>) -> i64 {
        let limit = self.with_protection(side, stop.expect("a stop has a StopPx"));
        match side {
            _ if self.protection_bps > 0 => limit,
            Side::Buy => limit.min(self.extreme(side)),
            Side::Sell => limit.max(self.extreme(side)),
        }
    }

    fn with_protection(&self, side: Side, price: i64) -> i64 {
        match side {
            _ if self.protection_bps > 0 => self.reach(side, price, self.protection_bps),
            Side::Buy => self.reach(side, price, 1000).max(price + 1).min(self.price_max),
            Side::Sell => self.reach(side, price, 1000).min(price - 1).max(1),
        }
    }

    /// §1: at most twice the higher of market price and best bid, at least half the lower of market
    /// price and best offer.
    pub(crate) fn near_market(&self, side: Side, limit: i64, own_best: Option<i64>) -> i64 {
        let prices = [self.market, own_best].into_iter().flatten();
        let limits = prices.map(|price| self.within_factor_two(side, limit, price));
        if side == Side::Buy { limits.max() } else { limits.min() }.unwrap_or(limit)
    }

    pub(crate) fn within_factor_two(&self, side: Side, limit: i64, price: i64) -> i64 {
        match side {
            _ if self.protection_bps == i64::from(NO_BOUNDS_BPS) => limit,
            Side::Buy => limit.min(2 * price),
            Side::Sell => limit.max(ceil(price, 2)),
        }
    }

    /// §5: whether an order without a price reaches the end of the bands, and `next` is beyond it.
    pub(crate) fn band_stops(
        &self,
        side: Side,
        limit: i64,
        next: i64,
        anchor: Option<i64>,
    ) -> bool {
        let bands = [self.static_band(), anchor.and_then(|anchor| band(anchor, self.dynamic_bps))];
        bands.into_iter().flatten().any(|(low, high)| match side {
            Side::Buy => limit >= high && next > high,
            Side::Sell => limit <= low && next < low,
        })
    }
}

/// A band around a price, rounded inwards. `None`: 0 basis points mean no band.
fn band(around: i64, bps: i64) -> Option<(i64, i64)> {
    let low = ceil(around * (WHOLE_BPS - bps), WHOLE_BPS);
    (bps > 0).then_some((low, around * (WHOLE_BPS + bps) / WHOLE_BPS))
}

/// `a / b`, rounded up; `b` above 0.
pub(crate) fn ceil(a: i64, b: i64) -> i64 {
    -(-a).div_euclid(b)
}

impl Oracle {
    pub(crate) fn define_venue(&mut self, d: &j::VenueDefine) {
        if self.day_ends.is_none() || self.day_end_ns != d.day_end_ns.get() {
            self.day_end_ns = d.day_end_ns.get();
            self.day_ends = Some(self.next_at(self.day_end_ns));
        }
        self.define_limits(d);
        self.slices_max = match d.iceberg_slices_max.get() {
            0 => 10_000,
            max => max.into(),
        };
        for slot in self.orders.keys().copied().collect::<Vec<_>>() {
            // It may have ended with another order of its list.
            if self.orders.get(&slot).is_some_and(|o| self.too_many_slices(o.open(), o.display)) {
                self.end(slot, CancelCause::TooManySlices);
            }
        }
    }

    /// The slice limit of §2.
    pub(crate) fn too_many_slices(&self, open: i64, display: Option<i64>) -> bool {
        display.is_some_and(|display| (open + display - 1) / display > self.slices_max)
    }

    /// Defines a new instrument or changes the rules of an existing one: its tick, lot, highest
    /// price, assets, phase and reference price stay.
    pub(crate) fn define_instrument(&mut self, d: &j::InstrumentDefine) {
        let (tick, lot) = (d.tick_size.get(), d.lot_size.get());
        let known = self.instruments.iter().position(|i| i.symbol == d.symbol);
        let at = known.unwrap_or_else(|| {
            let assets = self.assets_of(d);
            self.instruments.push(new_instrument(d, tick, lot, assets));
            self.instruments.len() - 1
        });
        let i = &mut self.instruments[at];
        i.quantity_max = d.quantity_max.get();
        i.notional_max = d.notional_max.get();
        i.notional_min = d.notional_min.get();
        i.static_bps = i64::from(d.static_band_bps.get());
        i.dynamic_bps = i64::from(d.dynamic_band_bps.get());
        i.collar_bps = i64::from(d.collar_bps.get());
        i.protection_bps = i64::from(d.protection_bps.get());
        i.volatility_ns = u64::from(d.volatility_auction_ms.get()) * MS;
        i.indicative_ns = u64::from(d.indicative_ms.get()) * MS;
        i.top_percent = i64::from(d.top_order_percent.get());
        i.minimum_lots = i64::from(d.minimum_lots.get());
        i.allocation = d.allocation.known().expect("a known allocation");
        i.band_action = d.band_action.known().expect("a known action");
        i.replace_loses_place = d.replace_loses_place.known() == Some(Boolean::True);
        i.iceberg_counts_fills = d.iceberg_counts_fills.known() == Some(Boolean::True);
        if known.is_none() {
            if let Some(reference) = i.reference {
                i.set_price(PriceSource::Operator, reference);
            }
            i.bands_told = i.bands();
        }
        i.derive_prices();
        self.move_market_orders(at);
        self.publish_bands(at);
    }

    /// Publishes the bands if they have changed.
    pub(crate) fn publish_bands(&mut self, at: usize) {
        let i = &mut self.instruments[at];
        let now = i.bands();
        if std::mem::replace(&mut i.bands_told, now) != now {
            let (trades, fixed) = now;
            self.emit(Output::PriceBands { instrument: at as u32 + 1, trades, fixed });
        }
    }

    /// Indices of both assets, or `None` unless both are named.
    fn assets_of(&mut self, d: &j::InstrumentDefine) -> Option<(usize, usize)> {
        let named = d.base != [0; 8] && d.quote != [0; 8];
        named.then(|| (self.asset_or_new(d.base), self.asset_or_new(d.quote)))
    }

    fn asset_or_new(&mut self, name: [u8; 8]) -> usize {
        self.assets.iter().position(|known| *known == name).unwrap_or_else(|| {
            self.assets.push(name);
            self.assets.len() - 1
        })
    }

    pub(crate) fn define_session(&mut self, d: &j::SessionDefine) {
        let known = self.sessions.iter().position(|s| s.comp_id == d.comp_id);
        let at = known.unwrap_or_else(|| {
            self.sessions.push(new_session(d.comp_id));
            self.sessions.len() - 1
        });
        let s = &mut self.sessions[at];
        s.account = d.account;
        s.user = d.user.get();
        // A session without a firm gets a firm number that no client can name.
        s.firm = if d.firm.get() == 0 { u32::MAX - at as u32 } else { d.firm.get() };
        s.grace_ns = u64::from(d.grace_ms.get()) * MS;
        s.cancels = d.cancel_on_disconnect.known() == Some(CancelOnDisconnect::Session);
        s.self_trade = d.self_trade.known().expect("a known mode");
        s.scope = d.self_trade_scope.known().expect("a known scope");
        let (firm, name) = (s.firm, s.account);
        if let Some(account) = self.accounts.iter().position(|a| (a.firm, a.name) == (firm, name))
            && !self.pairs.contains(&(at, account))
        {
            self.pairs.push((at, account));
        }
    }

    /// Index (number minus 1) of a known instrument.
    pub(crate) fn instrument_at(&self, number: u32) -> Option<usize> {
        let at = number.checked_sub(1)? as usize;
        (at < self.instruments.len()).then_some(at)
    }

    /// Sets the price that bands and auctions refer to.
    pub(crate) fn on_reference_price_set(&mut self, c: &j::ReferencePriceSet) {
        let Some(at) = self.instrument_at(c.instrument.get()) else {
            return self.respond(AdminResult::UnknownInstrument, 0);
        };
        let i = &mut self.instruments[at];
        match i.ticks(c.price.get()) {
            Some(ticks) if ticks <= i.price_max => {
                i.set_price(PriceSource::Operator, ticks);
                self.move_market_orders(at);
                self.publish_bands(at);
                self.respond(AdminResult::Done, 0);
            }
            _ => self.respond(AdminResult::OutOfRange, 0),
        }
    }
}

fn new_instrument(
    d: &j::InstrumentDefine,
    tick: i64,
    lot: i64,
    assets: Option<(usize, usize)>,
) -> Instrument {
    Instrument {
        symbol: d.symbol,
        tick,
        lot,
        quantity_max: 0,
        price_max: d.price_max.get() / tick,
        notional_max: 0,
        notional_min: 0,
        assets,
        static_bps: 0,
        dynamic_bps: 0,
        collar_bps: 0,
        protection_bps: 0,
        volatility_ns: 0,
        indicative_ns: 0,
        top_percent: 0,
        minimum_lots: 0,
        allocation: Allocation::PriceTime,
        band_action: BandAction::Reject,
        replace_loses_place: false,
        iceberg_counts_fills: false,
        phase: d.phase.known().expect("a known phase"),
        reference: Some(d.reference_price.get() / tick).filter(|ticks| *ticks > 0),
        last_trade: None,
        market: None,
        prices: Vec::new(),
        unseen: None,
        extended: None,
        extensions: 0,
        range_steps: 0,
        moved_centre: None,
        quoted_collar: None,
        collar_due: None,
        volatility_ends: None,
        indicative_due: None,
        indicative_published: Indicative::default(),
        bands_told: (None, None),
    }
}

fn new_session(comp_id: [u8; 24]) -> Session {
    Session {
        comp_id,
        account: [0; 16],
        user: 0,
        firm: 0,
        grace_ns: 0,
        cancels: false,
        cancels_this_time: false,
        silence_ns: 0,
        heard: None,
        bound: false,
        grace_ends: None,
        self_trade: SelfTrade::Allow,
        scope: SelfTradeScope::Account,
        finished: VecDeque::new(),
        protection: (0, 0),
        quoted: (0, 0),
        pulled: None,
    }
}
