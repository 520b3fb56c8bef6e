//! Lists an instrument of which only the symbol and a price are known.

use crate::grid::{Fineness, Grid, assets_of};
use crate::market::Market;
use crate::members::Members;
use crate::values::Decimal;
use crate::venue::Venue;
use admin::command::Command;
use admin::import::parts::listing_on_demand;
use admin::{Fields, Kind};
use anyhow::ensure;
use serde_json::{Value, json};

/// Creates the instrument, and funds the members in its assets. `false`: the venue has it already.
pub(crate) fn list(
    venue: &mut Venue,
    members: &Members,
    market: &mut Market,
    symbol: &str,
    price: Decimal,
    fineness: Fineness,
) -> anyhow::Result<bool> {
    if venue.get(Kind::Instrument, symbol)?.is_some() {
        return Ok(false);
    }
    ensure!(price.0 > 0, "the price must be above 0");
    let table = table(symbol, price, fineness);
    let mut funded_assets = Vec::new();
    for asset in ["base", "quote"].into_iter().filter_map(|key| table[key].as_str()) {
        // A million of a pair at 100 costs all the ordinary funds in an existing asset.
        let needs_more = fineness == Fineness::Open && !venue.ample_assets.contains(asset);
        if needs_more || venue.get(Kind::Asset, asset)?.is_none() {
            funded_assets.push(asset);
        }
    }
    let mut imported = table.clone();
    if fineness == Fineness::Open {
        imported["quantity_max"] = json!("1");
    }
    venue.command(Command::Import(listing_on_demand(&[imported])))?;
    if fineness == Fineness::Open {
        // Only an import raises the venue's limits, and only `apply` accepts so many lots. A side
        // of the book then has room for 23 billion units.
        let tables = Fields::from_iter([("instrument".into(), json!([table]))]);
        venue.command_without_warnings(Command::Apply(tables))?;
        market.open_symbols.insert(symbol.into());
        venue.ample_assets.extend(funded_assets.iter().map(ToString::to_string));
    }
    funded_assets.into_iter().try_for_each(|asset| members.fund(venue, asset))?;
    Ok(true)
}

fn table(symbol: &str, price: Decimal, fineness: Fineness) -> Value {
    let Grid { tick, lot, price_max, quantity_max } = Grid::of(symbol, price, fineness);
    let mut table = json!({
        "symbol": symbol, "tick": Decimal(tick), "lot": Decimal(lot),
        "quantity_max": Decimal(quantity_max), "price_max": Decimal(price_max),
        "protection_bps": 500, "indicative_ms": 1000,
    });
    if let Some([base, quote]) = assets_of(symbol) {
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
            let table = table(symbol, price.parse().unwrap(), Fineness::Plain);
            let found = ["tick", "lot", "quote"].map(|key| table[key].as_str().unwrap_or_default());
            assert_eq!(found, expected, "{symbol}");
        }
    }
}
