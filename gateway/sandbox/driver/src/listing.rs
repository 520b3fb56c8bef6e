//! Lists an instrument of which only the symbol and a price are known.

use crate::members::Members;
use crate::values::Decimal;
use crate::venue::Venue;
use admin::command::Command;
use admin::{Fields, Kind};
use anyhow::ensure;
use sbe_schemas::internal::ONE;
use serde_json::{Value, json};

const CENT: i64 = ONE / 100;
/// The smallest lot of a pair.
const PAIR_LOT: i64 = ONE / 100_000;
const PRICE_HEADROOM: i64 = 1000;

/// The tick of a pair without a known price, which suits exchange rates.
const RATE_TICK: i64 = ONE / 100_000;

/// How many prices an instrument has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Grid {
    /// A pair has at least five digits. Seeded runs with `--price` depend on that.
    Plain,
    /// A pair has six, as brokers quote exchange rates.
    Fine,
    /// The given price is only a guess.
    AnyPrice,
}

/// Creates the instrument, and funds the members in its assets. `false`: the venue has it already.
pub(crate) fn list(
    venue: &Venue,
    members: &Members,
    symbol: &str,
    price: Decimal,
    grid: Grid,
) -> anyhow::Result<bool> {
    if venue.get(Kind::Instrument, symbol)?.is_some() {
        return Ok(false);
    }
    ensure!(price.0 > 0, "the price must be above 0");
    let table = table(symbol, price, grid);
    let mut new_assets = Vec::new();
    for asset in ["base", "quote"].into_iter().filter_map(|key| table[key].as_str()) {
        if venue.get(Kind::Asset, asset)?.is_none() {
            new_assets.push(asset);
        }
    }
    let tables: Fields = serde_json::from_value(json!({"instrument": [table]}))?;
    venue.command(Command::Import(tables))?;
    new_assets.into_iter().try_for_each(|asset| members.fund(venue, asset))?;
    Ok(true)
}

/// `BASE-QUOTE` and `BASE/QUOTE` are pairs of assets. Any other symbol trades like a share.
fn table(symbol: &str, Decimal(price): Decimal, grid: Grid) -> Value {
    let is_asset =
        |name: &str| name.len() >= 3 && name.bytes().all(|it| it.is_ascii_alphanumeric());
    let pair =
        symbol.split_once(['-', '/']).filter(|(base, quote)| is_asset(base) && is_asset(quote));
    // EURUSD and BTCUSDT do not say where their assets end, but need the tick and lot of a pair.
    let is_joined_pair = symbol.len() >= 6 && symbol.bytes().all(|it| it.is_ascii_uppercase());
    let is_rate = pair.is_some() || is_joined_pair && grid != Grid::Plain;
    let ticks_min = match (is_rate, grid) {
        (false, _) if price >= ONE => 1,
        (false, _) | (_, Grid::Plain) => 10_000,
        (_, Grid::Fine) => 100_000,
        (_, Grid::AnyPrice) => price / RATE_TICK,
    };
    let headroom = if grid == Grid::AnyPrice { 10 * PRICE_HEADROOM } else { PRICE_HEADROOM };
    let mut tick = CENT;
    while tick > 1 && (price % tick != 0 || price / tick < ticks_min) {
        tick /= 10;
    }
    // The value of a tick and a lot has at most eight decimals.
    let lot = if is_rate { PAIR_LOT.max(ONE / tick) } else { ONE };
    let mut table = json!({
        "symbol": symbol, "tick": Decimal(tick), "lot": Decimal(lot), "quantity_max": "1000000000",
        "price_max": Decimal(price.saturating_mul(headroom) / tick * tick),
        "protection_bps": 500, "indicative_ms": 1000,
    });
    if let Some((base, quote)) = pair {
        table["base"] = json!(base);
        table["quote"] = json!(quote);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tick_and_lot_suit_the_symbol_and_the_price() {
        for (symbol, price, expected) in [
            ("AAPL", "190", ["0.01", "1", ""]),
            ("BRK-B", "410.5", ["0.01", "1", ""]),
            ("ZN", "110.515625", ["0.000001", "1", ""]),
            ("PENNY", "0.25", ["0.00001", "1", ""]),
            ("SOL-USD", "150", ["0.01", "0.00001", "USD"]),
            ("EUR/USD", "1.085", ["0.0001", "0.0001", "USD"]),
            ("SHIB-USDT", "0.00001234", ["0.00000001", "1", "USDT"]),
        ] {
            let table = table(symbol, price.parse().unwrap(), Grid::Plain);
            let found = ["tick", "lot", "quote"].map(|key| table[key].as_str().unwrap_or_default());
            assert_eq!(found, expected, "{symbol}");
        }
    }
}
