//! Lists the file's instruments in the venue, and changes them with admin commands.
//!
//! No format gives a tick, a lot or a price range, and a file is read only once. So they start from
//! the first events, and are widened before an order that does not fit. The same goes for the
//! venue's limits on open orders.

use super::link::Link;
use super::venue::Venue;
use crate::file::MarketFile;
use crate::history::{History, Request};
use crate::record::{ONE, Price};
use admin::command::Command;
use admin::import::parts::listing_on_demand;
use admin::reference::Phase;
use admin::request::Operation;
use admin::request::{SetPhase, SetReferencePrice};
use admin::{Fields, Key, Kind, Query};
use anyhow::Context;
use sbe_schemas::amount::Amount;
use serde_json::json;

/// Largest order. Most formats have sizes of 32 bits.
const QUANTITY_MAX: i64 = ONE << 32;
/// The venue's limit for an order.
const LOTS_MAX: i64 = 1 << 47;
/// A price beyond half of the range widens it to this many times the price.
const PRICE_HEADROOM: i64 = 4;
/// New orders between two checks of the venue's limits.
const ROOM_CHECK_ORDERS: usize = 1024;

/// The prices and quantities that an instrument accepts.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Terms {
    tick: Price,
    /// A power of ten.
    lot: i64,
    /// `None`: one tick.
    min: Option<Price>,
    max: Price,
}

impl Terms {
    /// Before the first price. A stock has a tick of a cent at most, whatever its first prices.
    const fn first(is_cme: bool) -> Self {
        Self { tick: if is_cme { ONE } else { ONE / 100 }, lot: ONE, min: None, max: ONE }
    }

    fn widened_for(self, price: Price) -> Self {
        let tick = match price % self.tick {
            0 => self.tick,
            rest => greatest_common_divisor(self.tick, rest.abs()),
        };
        let far = price.saturating_mul(PRICE_HEADROOM) / tick * tick;
        let is_below = price <= 0 && self.min.is_none_or(|min| price < min / 2);
        Self {
            tick,
            lot: self.lot,
            min: if is_below { Some(far) } else { self.min },
            max: if price > self.max / 2 { far } else { self.max },
        }
    }

    /// `unit` is the mantissa of a quantity of 1.
    fn with_lot_for(mut self, qty: u64, unit: i64) -> Self {
        while self.lot > unit && !qty.is_multiple_of((self.lot / unit) as u64) {
            self.lot /= 10;
        }
        self
    }
}

#[derive(Clone, Copy)]
struct Listing {
    prices: Terms,
    /// The instrument's number in the venue.
    number: u32,
}

pub(super) struct Listings {
    /// By instrument of the file; `None`: it is not listed yet.
    all: Vec<Option<Listing>>,
    is_cme: bool,
    /// The mantissa of a quantity of 1 in the requests.
    unit: i64,
    /// Orders that can be entered before the limits are checked again.
    room: usize,
    /// The limits suffice for this many resting orders.
    orders_max: usize,
}

impl Listings {
    pub(super) fn new(file: &MarketFile) -> Self {
        let is_cme = file.is_cme();
        let unit = file.layout().quantity_unit();
        Self { all: Vec::new(), is_cme, unit, room: 0, orders_max: 0 }
    }

    /// The venue's number of an instrument; 0: it has had no request.
    pub(super) fn number(&self, instrument: usize) -> u32 {
        self.all.get(instrument).copied().flatten().map_or(0, |listing| listing.number)
    }

    /// Lists the instruments of the events that were read ahead.
    pub(super) fn list_first(
        &mut self,
        history: &History,
        link: &mut Link,
        venue: &mut dyn Venue,
    ) -> anyhow::Result<()> {
        let mut all = vec![Terms::first(self.is_cme); history.file().symbols().len()];
        for (at, shown) in history.coming_orders() {
            all[at] = all[at].widened_for(shown.price).with_lot_for(shown.qty, self.unit);
        }
        self.list(history, &all.into_iter().enumerate().collect::<Vec<_>>(), link, venue)
    }

    /// Makes sure that the venue accepts these requests.
    pub(super) fn prepare(
        &mut self,
        history: &History,
        instrument: usize,
        requests: &[Request],
        link: &mut Link,
        venue: &mut dyn Venue,
    ) -> anyhow::Result<()> {
        let listed = self.all.get(instrument).copied().flatten().map(|listing| listing.prices);
        let widened = |it: Terms, request: &Request| match *request {
            Request::New { price, qty, .. } => {
                price.map_or(it, |price| it.widened_for(price)).with_lot_for(qty, self.unit)
            }
            Request::Replace { price, open, .. } => {
                it.widened_for(price).with_lot_for(open, self.unit)
            }
            Request::Uncross(price) => it.widened_for(price),
            _ => it,
        };
        let wanted = requests.iter().fold(listed.unwrap_or(Terms::first(self.is_cme)), widened);
        if listed != Some(wanted) {
            self.list(history, &[(instrument, wanted)], link, venue)?;
        }
        if self.room < requests.len() {
            self.room = ROOM_CHECK_ORDERS + requests.len();
            self.make_room(history.resting_orders() + self.room, link, venue)?;
        }
        self.room -= requests.len();
        Ok(())
    }

    fn list(
        &mut self,
        history: &History,
        wanted: &[(usize, Terms)],
        link: &mut Link,
        venue: &mut dyn Venue,
    ) -> anyhow::Result<()> {
        let symbols = history.file().symbols();
        let table = |(instrument, prices): &(usize, Terms)| {
            let mut table = json!({
                "symbol": symbols[*instrument], "lot": decimal(prices.lot),
                "quantity_max": decimal(prices.lot.saturating_mul(LOTS_MAX).min(QUANTITY_MAX)),
                "tick": decimal(prices.tick), "price_max": decimal(prices.max),
                "indicative_ms": 1000, "iceberg_counts_fills": self.is_cme,
            });
            if let Some(min) = prices.min {
                table["price_min"] = json!(decimal(min));
            }
            table
        };
        let tables = listing_on_demand(&Vec::from_iter(wanted.iter().map(table)));
        execute(Command::Import(tables), link, venue)
            .context("cannot list the file's instruments")?;
        let numbers = link.instrument_numbers()?;
        self.all.resize(symbols.len(), None);
        for (instrument, prices) in wanted {
            let symbol = &symbols[*instrument];
            let number = *numbers.get(symbol).with_context(|| format!("{symbol} is not listed"))?;
            self.all[*instrument] = Some(Listing { prices: *prices, number });
        }
        Ok(())
    }

    /// Raises the limits so that half of them is left to clients and to the venue's reserve.
    fn make_room(
        &mut self,
        orders: usize,
        link: &mut Link,
        venue: &mut dyn Venue,
    ) -> anyhow::Result<()> {
        if orders <= self.orders_max {
            return Ok(());
        }
        let key = Key::new(Kind::Limits, "");
        let limits = venue.execute(Operation::Query(Query::Get(key.clone())))?.data;
        let limits = limits.context("the venue has no limits")?;
        self.orders_max = orders.next_power_of_two();
        // A page has 64 prices. Far from the market an order may have one to itself.
        let wanted = [("orders_max", self.orders_max * 2), ("pages_max", self.orders_max)];
        let is_short = |(name, size): &(&str, usize)| limits[name].as_u64() < Some(*size as u64);
        let raised: Fields =
            wanted.into_iter().filter(is_short).map(|(name, n)| (name.into(), json!(n))).collect();
        if raised.is_empty() {
            return Ok(());
        }
        execute(Command::Set(key, raised), link, venue).context("cannot raise the venue's limits")
    }
}

pub(super) fn set_phase(
    symbol: &str,
    phase: Phase,
    link: &mut Link,
    venue: &mut dyn Venue,
) -> anyhow::Result<()> {
    execute(Command::Phase(SetPhase { instrument: symbol.into(), phase }), link, venue)
}

/// The file does not show the reference price, which decides between equally good auction prices.
pub(super) fn set_reference_price(
    symbol: &str,
    price: Price,
    link: &mut Link,
    venue: &mut dyn Venue,
) -> anyhow::Result<()> {
    if price == 0 {
        return Ok(()); // For the venue, 0 means that there is none.
    }
    let reference = SetReferencePrice { instrument: symbol.into(), price: decimal(price) };
    execute(Command::Reference(reference), link, venue)
}

/// Executes a command after all requests that were sent before.
fn execute(command: Command, link: &mut Link, venue: &mut dyn Venue) -> anyhow::Result<()> {
    link.sync()?;
    link.expect_reports();
    venue.execute(Operation::Command(command)).map(drop)
}

fn decimal(price: Price) -> String {
    Amount::from_mantissa(price.into()).to_string()
}

fn greatest_common_divisor(a: i64, b: i64) -> i64 {
    if b == 0 { a } else { greatest_common_divisor(b, a % b) }
}
