//! The highest price of an instrument that states none.

use crate::Instrument;
use engine::state::market::instrument::TICKS_MAX_DEFAULT;
use sbe_schemas::Amount;

/// Prices of an instrument that has a tick table and no `price_max`.
pub(crate) const TABLE_TICKS_DEFAULT: i64 = 1 << 40;

/// `None`: it states `price_max`, or its tick is invalid.
pub fn default_price_max(instrument: &Instrument) -> Option<Amount> {
    if instrument.price_max.is_some() {
        return None;
    }
    let mantissa = |text: &str| text.parse().ok().and_then(Amount::narrow).map(|it| it.get());
    let tick = mantissa(&instrument.tick).filter(|tick| *tick > 0)?;
    // The prices from `price_min` to 0 are among the default's.
    let lowest = instrument.price_min.as_deref().and_then(mantissa).filter(|price| *price <= 0);
    let ticks_below = lowest.map_or(0, |price| 1 - price / tick);
    let ticks = match instrument.tick_table {
        Some(_) => TABLE_TICKS_DEFAULT,
        None => TICKS_MAX_DEFAULT - ticks_below,
    };
    Some(Amount::from_mantissa((tick * ticks.clamp(i64::MIN / tick, i64::MAX / tick)).into()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Config;
    use engine::state::market::instrument;
    use serde_json::json;

    #[test]
    fn it_is_the_highest_price_that_the_engine_takes() {
        let config = Config::demo();
        for (key, value) in [
            ("lot", "1"),
            ("price_min", "-5"),
            ("price_min", "1000"),
            ("tick_table", "us-equities"),
        ] {
            for tick in ["0.0001", "0.01", "1", "1000"] {
                let mut table =
                    json!({"symbol": "X", "tick": tick, "lot": "1", "quantity_max": "9"});
                table[key] = json!(if (value, tick) == ("-5", "1000") { "0" } else { value });
                let table: Instrument = serde_json::from_value(table).unwrap();
                let known =
                    instrument::Instrument::new(&config.define_instrument(0, &table).unwrap());
                let highest = Amount::from_mantissa(known.price(known.ticks_max).into());
                assert_eq!(default_price_max(&table), Some(highest), "{table:?}");
            }
        }
    }
}
