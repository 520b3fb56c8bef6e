//! `--lenient`: adapts the FIX requests of a client that was written for another counterparty.
//!
//! The venue stays as strict as ever. `orders.rs` has the terms with which a replace is completed.

mod orders;

pub(super) use orders::Orders;

use crate::grid::{Fineness, Grid};
use crate::listing;
use crate::market::Market;
use crate::members::Members;
use crate::options::Options;
use crate::values::Decimal;
use crate::venue::Venue;
use crate::wire::fix::Fields;
use anyhow::ensure;
use codecs::fix::inbound::rejected_field::rejected_tags;
use codecs::fix::versions::tag_name;
use sbe_schemas::units::ONE;
use std::collections::{BTreeMap, BTreeSet};

/// Of the session, or without them it would be another order. The venue rejects their wrong values.
const ESSENTIAL_TAGS: [u16; 27] = [
    8, 9, 10, 34, 35, 43, 49, 52, 56, 97, 122, 11, 37, 41, 38, 40, 44, 54, 55, 59, 60, 99, 110,
    111, 126, 211, 432,
];
const EXEC_INST: u32 = 18;
/// Post-only, all-or-none and trailing stop.
const FOLLOWED_INSTRUCTIONS: [&[u8]; 3] = [b"6", b"G", b"a"];
/// Price, StopPx, BidPx and OfferPx.
const PRICE_TAGS: [u32; 4] = [44, 99, 132, 133];
/// Of a symbol whose first request has no price.
const DEFAULT_PRICE: Decimal = Decimal(100 * ONE);
/// A client that puts something else than a symbol into tag 55 reaches it.
const SYMBOLS_MAX: usize = 1000;
const WARNINGS_MAX: usize = 10_000;
/// Parts of the texts of those rejects that the option can avoid.
const AVOIDABLE: [&str; 5] = [
    "unknown symbol",
    "is not supported",
    "unsupported value",
    "(1) is too long",
    "tag not defined",
];

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Mode {
    #[default]
    Off,
    /// Off, and the log names the option.
    Suggested,
    On,
}

#[derive(Default)]
pub(crate) struct Leniency {
    pub(super) mode: Mode,
    has_market: bool,
    /// Those that requests have named, and that the venue has.
    symbols: BTreeSet<String>,
    /// Those that were listed without a price. The first one moves their market.
    unpriced: BTreeSet<String>,
    /// By CompID.
    pub(super) orders: BTreeMap<String, Orders>,
    warnings: BTreeSet<String>,
}

impl Leniency {
    pub(super) fn new(options: &Options) -> Self {
        let mode = match options {
            Options { lenient: true, .. } => Mode::On,
            Options { has_limits: true, .. } => Mode::Off,
            _ => Mode::Suggested,
        };
        Self { mode, has_market: !options.no_market, ..Self::default() }
    }

    pub(super) fn reset(&mut self) {
        *self = Self { mode: self.mode, has_market: self.has_market, ..Self::default() };
    }

    /// A control has set the price, so no order moves it.
    pub(crate) fn on_price(&mut self, symbol: &str) {
        self.unpriced.remove(symbol);
    }

    /// Lists the unknown symbols of an order, a quote or a request for market data.
    pub(super) fn list_symbols(
        &mut self,
        request: &Fields,
        venue: &mut Venue,
        members: &Members,
        market: &mut Market,
    ) {
        if !matches!(request.get(35), Some(b"D" | b"E" | b"S" | b"i" | b"V" | b"c" | b"e")) {
            return;
        }
        for entry in request.entries(55) {
            let symbol: String = entry.parsed(55).unwrap_or_default();
            if symbol == "[N/A]"
                || self.symbols.contains(&symbol) && !self.unpriced.contains(&symbol)
            {
                continue;
            }
            // Outside a repeating group, the price can come before the symbol.
            let terms = if matches!(request.get(35), Some(b"D" | b"S")) { request } else { &entry };
            if let Err(error) = self.list(&symbol, terms, venue, members, market) {
                self.warn_once(format!("cannot list {symbol:?}: {error:#}"));
            }
        }
    }

    fn list(
        &mut self,
        symbol: &str,
        terms: &Fields,
        venue: &mut Venue,
        members: &Members,
        market: &mut Market,
    ) -> anyhow::Result<()> {
        ensure!(
            self.symbols.len() < SYMBOLS_MAX,
            "clients have named {SYMBOLS_MAX} symbols already"
        );
        let price = PRICE_TAGS
            .iter()
            .filter_map(|tag| terms.parsed(*tag))
            .find(|price| *price > Decimal(0));
        let has_price = price.is_some();
        let price = price.unwrap_or(DEFAULT_PRICE);
        let is_new = listing::list(venue, members, market, symbol, price, Fineness::Open)?;
        if is_new && !has_price {
            self.unpriced.insert(symbol.into());
        }
        if is_new || has_price && self.unpriced.remove(symbol) {
            let price = market_price(symbol, terms, price);
            tracing::info!("sandbox: {symbol} is listed at {price}; the control `price` moves it");
            if self.has_market {
                market.move_to(symbol, price, venue.now_ns())?;
            }
            venue.settle()?;
        }
        self.symbols.insert(symbol.into());
        Ok(())
    }

    /// Removes the fields for which the venue would reject a request about an order.
    pub(super) fn drop_unsupported(&mut self, request: &mut Fields) {
        if !matches!(request.get(35), Some(b"D" | b"F" | b"G" | b"H")) {
            return;
        }
        if request.get(1).is_some_and(|account| account.contains(&b' ')) {
            request.remove(1);
            self.warn_once("--lenient drops an Account (1) that has a space".into());
        }
        while let Some(tags) = rejected_tags(&request.encode()) {
            let tag = tags[0];
            let Some(value) = request.get(tag.into()) else { return };
            if tags.iter().any(|tag| ESSENTIAL_TAGS.contains(tag)) {
                return;
            }
            let instructions = value.split(|byte| *byte == b' ');
            let followed =
                Vec::from_iter(instructions.filter(|it| FOLLOWED_INSTRUCTIONS.contains(it)))
                    .join(&b' ');
            if u32::from(tag) != EXEC_INST || followed.is_empty() {
                tags.iter().for_each(|tag| request.remove((*tag).into()));
            } else if followed != value {
                request.replace(EXEC_INST, &followed);
            } else {
                return;
            }
            let name = tag_name(tag).unwrap_or("a field");
            self.warn_once(format!(
                "--lenient drops {name} ({tag}) where a real venue would reject the request"
            ));
        }
    }

    /// Names the option after a reject that it can avoid.
    pub(super) fn suggest(&mut self, reject: &Fields) {
        let text = String::from_utf8_lossy(reject.get(58).unwrap_or_default());
        let lower_case = text.to_lowercase();
        let is_for_replace = reject.get(372) == Some(b"G") || reject.get(434) == Some(b"2");
        let is_incomplete =
            ["missing", "multiple of the tick"].iter().any(|part| lower_case.contains(part));
        let is_unknown_tag = reject.get(373) == Some(b"0");
        if is_for_replace && is_incomplete
            || is_unknown_tag
            || AVOIDABLE.iter().any(|part| lower_case.contains(part))
        {
            let tag =
                reject.parsed::<u32>(371).map(|tag| format!(" for tag {tag}")).unwrap_or_default();
            let effects = "lists new symbols, completes replaces and drops unsupported fields";
            self.warn_once(format!(
                "a request was rejected with {text:?}{tag}. The option --lenient {effects}"
            ));
        }
    }

    fn warn_once(&mut self, text: String) {
        if !self.warnings.contains(&text) {
            tracing::warn!("sandbox: {text}");
        }
        if self.warnings.len() < WARNINGS_MAX {
            self.warnings.insert(text);
        }
    }
}

/// A first limit order rests 1 % from its market, so that the client can replace and cancel it.
fn market_price(symbol: &str, terms: &Fields, Decimal(price): Decimal) -> Decimal {
    let tick = Grid::of(symbol, Decimal(price), Fineness::Fine).tick;
    let distance = price / 100 / tick * tick;
    match (terms.get(40), terms.get(54)) {
        (Some(b"2"), Some(b"1")) => Decimal(price.saturating_add(distance)),
        (Some(b"2"), Some(_)) => Decimal(price - distance),
        _ => Decimal(price),
    }
}

/// The parties with the role of a customer account.
pub(super) fn party_accounts(request: &Fields) -> Vec<String> {
    let customers = request.entries(448).filter(|party| party.get(452) == Some(b"24"));
    customers.filter_map(|party| party.parsed(448)).collect()
}
