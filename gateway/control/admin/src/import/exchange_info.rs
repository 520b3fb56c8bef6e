//! Instruments from the response of Binance's `GET /api/v3/exchangeInfo`.

use super::{Fault, Import, Options};
use crate::entity::{Fields, Kind};
use sbe_schemas::Amount;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeSet;

/// Filter, its key, and the field.
const FIELDS: [(&str, &str, &str); 9] = [
    ("PRICE_FILTER", "tickSize", "tick"),
    ("PRICE_FILTER", "minPrice", "price_min"),
    ("PRICE_FILTER", "maxPrice", "price_max"),
    ("LOT_SIZE", "stepSize", "lot"),
    ("LOT_SIZE", "minQty", "quantity_min"),
    ("LOT_SIZE", "maxQty", "quantity_max"),
    ("NOTIONAL", "minNotional", "notional_min"),
    ("NOTIONAL", "maxNotional", "notional_max"),
    ("MIN_NOTIONAL", "minNotional", "notional_min"),
];

#[derive(Deserialize)]
struct ExchangeInfo {
    symbols: Vec<Symbol>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Symbol {
    symbol: String,
    status: Option<String>,
    base_asset: String,
    quote_asset: String,
    filters: Vec<Value>,
}

pub(super) fn read(text: &str, options: &Options, import: &mut Import) -> Vec<Fault> {
    if import.kind != Kind::Instrument || !options.columns.is_empty() {
        return vec![Fault::of_file("a JSON file has only instruments, and no columns")];
    }
    let symbols = match serde_json::from_str::<ExchangeInfo>(text) {
        Ok(info) => info.symbols,
        Err(error) => {
            return vec![Fault::at(error.line(), format!("not an exchangeInfo: {error}"))];
        }
    };
    let (mut faults, mut skipped) = (Vec::new(), BTreeSet::new());
    let mut lines = lines_of_symbols(text);
    for symbol in symbols {
        let line = lines.next().unwrap_or(1);
        match fields_of(&symbol, &mut skipped) {
            Ok(fields) => import.add(line, fields, options),
            Err(cause) => faults.push(Fault::at(line, format!("{}: {cause}", symbol.symbol))),
        }
    }
    if !skipped.is_empty() {
        import.notes.push(format!("not imported: {}", Vec::from_iter(skipped).join(", ")));
    }
    faults
}

fn lines_of_symbols(text: &str) -> impl Iterator<Item = usize> {
    let counts = (1..).zip(text.lines().map(|line| line.matches("\"symbol\"").count()));
    counts.flat_map(|(line, count)| std::iter::repeat_n(line, count))
}

fn fields_of(symbol: &Symbol, skipped: &mut BTreeSet<String>) -> Result<Fields, String> {
    let phase = match symbol.status.as_deref() {
        None | Some("TRADING") => "continuous",
        Some("HALT") => "halted",
        Some(_) => "closed",
    };
    let names = [
        ("symbol", symbol.symbol.as_str()),
        ("base", &symbol.base_asset),
        ("quote", &symbol.quote_asset),
        ("phase", phase),
    ];
    let mut fields: Fields =
        names.map(|(name, value)| (name.into(), value.into())).into_iter().collect();
    for filter in &symbol.filters {
        let kind = filter["filterType"].as_str().ok_or("a filter has no filterType")?;
        if FIELDS.iter().all(|(known, ..)| *known != kind) {
            skipped.insert(kind.into());
        }
        for (_, key, field) in FIELDS.iter().filter(|(known, ..)| *known == kind) {
            let Some(value) = filter.get(key) else { continue };
            let text = value.as_str().ok_or_else(|| format!("{key} is not a string"))?;
            let amount: Amount = text.parse().map_err(|error| format!("{key} {text} {error}"))?;
            // 0 switches a bound off.
            if amount != Amount::ZERO {
                fields.insert((*field).into(), amount.to_string().into());
            }
        }
    }
    if fields.get("price_min") == fields.get("tick") {
        fields.remove("price_min");
    }
    if fields.remove("quantity_min").is_some_and(|min| Some(&min) != fields.get("lot")) {
        skipped.insert("a minQty above stepSize".into());
    }
    Ok(fields)
}
