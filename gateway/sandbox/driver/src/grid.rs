//! The tick and the lot of an instrument of which only the symbol and a price are known.

use crate::values::Decimal;
use sbe_schemas::units::ONE;

/// The most prices that the venue allows.
const TICKS_MAX: i64 = 1 << 48;
const CENT: i64 = ONE / 100;
/// The smallest usual lot of a pair.
const PAIR_LOT: i64 = ONE / 100_000;
const PRICE_HEADROOM: i64 = 1000;
const QUANTITY_MAX: i64 = 1_000_000_000 * ONE;

/// How many prices an instrument has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fineness {
    /// A pair has at least five digits. Seeded runs with `--price` depend on that.
    Plain,
    /// A pair has six, as brokers quote exchange rates.
    Fine,
    /// As fine as the venue can be, for clients whose real market is unknown.
    Open,
}

/// In units of 10^-8.
pub(crate) struct Grid {
    pub(crate) tick: i64,
    pub(crate) lot: i64,
    pub(crate) price_max: i64,
    pub(crate) quantity_max: i64,
}

impl Grid {
    pub(crate) fn of(symbol: &str, Decimal(price): Decimal, fineness: Fineness) -> Self {
        // EURUSD and BTCUSDT do not say where their assets end, but need the tick and lot of a
        // pair.
        let is_joined_pair = symbol.len() >= 6 && symbol.bytes().all(|it| it.is_ascii_uppercase());
        let is_rate = assets_of(symbol).is_some() || is_joined_pair && fineness != Fineness::Plain;
        let ticks_min = match (is_rate, fineness) {
            (_, Fineness::Open) => return Self::open(price),
            (false, _) if price >= ONE => 1,
            (false, _) | (_, Fineness::Plain) => 10_000,
            (_, Fineness::Fine) => 100_000,
        };
        let mut tick = CENT;
        while tick > 1 && (price % tick != 0 || price / tick < ticks_min) {
            tick /= 10;
        }
        // The value of a tick and a lot has at most eight decimals.
        let lot = if is_rate { PAIR_LOT.max(ONE / tick) } else { ONE };
        let price_max = price.saturating_mul(PRICE_HEADROOM) / tick * tick;
        Self { tick, lot, price_max, quantity_max: QUANTITY_MAX }
    }

    /// A book has 14 digits, so only a high price gives up the last decimals.
    fn open(price: i64) -> Self {
        let mut tick = 1;
        while price / tick > TICKS_MAX / PRICE_HEADROOM && price % (10 * tick) == 0 {
            tick *= 10;
        }
        let price_max = TICKS_MAX.saturating_mul(tick) / ONE * ONE;
        // A side of a book has 2^61 lots, and the cheapest assets trade by the billion.
        let lot = if price < ONE / 1000 { 100 } else { 1 };
        Self { tick, lot, price_max, quantity_max: 10 * QUANTITY_MAX }
    }
}

/// Base and quote of `BASE-QUOTE` and `BASE/QUOTE`. Any other symbol trades like a share.
pub(crate) fn assets_of(symbol: &str) -> Option<[&str; 2]> {
    let is_asset =
        |name: &&str| name.len() >= 3 && name.bytes().all(|it| it.is_ascii_alphanumeric());
    let assets = <[&str; 2]>::from(symbol.split_once(['-', '/'])?);
    assets.iter().all(is_asset).then_some(assets)
}
