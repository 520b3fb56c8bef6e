//! Tick tables by name, or written out as `FROM:TICK` pairs.

use sbe_schemas::Amount;

/// Price ranges of MiFID II's table.
const MIFID_RANGES: u32 = 19;

/// The lowest price and the tick of each band; `None`: the text is not a table.
pub fn tick_bands(table: &str) -> Option<Vec<(Amount, Amount)>> {
    if let Some(liquidity) = table.strip_prefix("mifid2-") {
        return liquidity.parse().ok().filter(|band| (1..=6).contains(band)).map(mifid2);
    }
    // Source: SEC Regulation NMS, Rule 612.
    let table = if table == "us-equities" { "0:0.0001 1:0.01" } else { table };
    let band = |pair: &str| {
        let (from, tick) = pair.split_once(':')?;
        from.parse().ok().zip(tick.parse().ok())
    };
    let bands: Vec<_> =
        table.split([' ', ',']).filter(|pair| !pair.is_empty()).map(band).collect::<Option<_>>()?;
    (!bands.is_empty()).then_some(bands)
}

/// Source: the annex of Commission Delegated Regulation (EU) 2017/588. Its prices and ticks follow
/// the series 1, 2, 5, and each liquidity band is one step finer than the one before.
fn mifid2(liquidity: u32) -> Vec<(Amount, Amount)> {
    let series = |n: u32| {
        Amount::from_mantissa([1, 2, 5][n as usize % 3] * 10_i128.pow(4 + n / 3)) // From 0.0001.
    };
    let from = |range| if range == 0 { Amount::ZERO } else { series(range + 8) };
    (0..MIFID_RANGES).map(|at| (from(at), series((at + 3).saturating_sub(liquidity)))).collect()
}

#[test]
fn named_tables_have_the_published_ticks() {
    let tick = |table: &str, price: &str| {
        let bands = tick_bands(table).unwrap();
        let price = price.parse().unwrap();
        bands.iter().rfind(|(from, _)| *from <= price).unwrap().1.to_string()
    };
    for (table, price, expected) in [
        ("us-equities", "0.9999", "0.0001"),
        ("us-equities", "1", "0.01"),
        ("mifid2-1", "0.05", "0.0005"),
        ("mifid2-1", "50000", "500"),
        ("mifid2-4", "25", "0.02"),
        ("mifid2-6", "0.9", "0.0001"),
        ("mifid2-6", "100", "0.02"),
        ("mifid2-6", "60000", "10"),
    ] {
        assert_eq!(tick(table, price), expected, "{table} at {price}");
    }
    assert_eq!([tick_bands("mifid2-7"), tick_bands("1:"), tick_bands("")], [None, None, None]);
}
