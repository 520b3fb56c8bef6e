//! Computes candles again from the fills: after a bust, a rewind or a retry.
//!
//! A second comes from its fills, and each longer candle from the next shorter ones, so the cost
//! does not depend on the trades of the day.

use crate::database::Database;
use crate::facts::Row;
use crate::facts::money::CANDLE_SECONDS;
use crate::facts::table::{FromRow, Record};
use crate::facts::tables::{CANDLES, Candle, Fill};
use crate::failure::Failure;
use sbe_schemas::units::NS_PER_S;
use std::ops::Range;

/// The candles that a recorded trade belongs to.
pub(crate) fn rebuild_for(database: &mut dyn Database, trade_id: u64) -> Result<(), Failure> {
    let sql = format!("SELECT instrument, time_ns FROM fills WHERE trade_id = {trade_id}");
    match database.one(&sql)? {
        Some((instrument, time_ns)) => rebuild(database, instrument, time_ns, trade_id),
        None => {
            tracing::warn!(
                "trade {trade_id} is not among the fills, so its candles stay as they are"
            );
            Ok(())
        }
    }
}

/// The candles of an instrument at a time. `trade_id` is that of any trade near this time.
pub(super) fn rebuild(
    database: &mut dyn Database,
    instrument: u32,
    time_ns: u64,
    trade_id: u64,
) -> Result<(), Failure> {
    let mut shorter = None;
    for seconds in CANDLE_SECONDS {
        let length = seconds * NS_PER_S;
        let begins_ns = time_ns / length * length;
        let ends_ns = begins_ns + length;
        let pieces: Vec<Candle> = match shorter.replace(seconds) {
            None => {
                let fills = buys(database, instrument, begins_ns..ends_ns, trade_id)?;
                fills.iter().map(|fill| fill.candle(seconds)).collect()
            }
            Some(shorter) => database.select(&format!(
                "WHERE instrument = {instrument} AND seconds = {shorter}
                 AND begins_ns >= {begins_ns} AND begins_ns < {ends_ns} ORDER BY begins_ns"
            ))?,
        };
        database.execute(&format!(
            "DELETE FROM candles
             WHERE instrument = {instrument} AND seconds = {seconds} AND begins_ns = {begins_ns}"
        ))?;
        let rows = pieces.into_iter().map(|it| Candle { seconds, begins_ns, ..it }.into_row());
        let whole = rows.reduce(|mut whole: Row, piece| {
            CANDLES.merge(&mut whole, piece);
            whole
        });
        database.add(whole.and_then(Candle::from_row))?;
    }
    Ok(())
}

/// The buyers' fills of a time that are not busted. Times have no index, but trade ids rise with
/// them.
fn buys(
    database: &mut dyn Database,
    instrument: u32,
    Range { start: begins_ns, end: ends_ns }: Range<u64>,
    near: u64,
) -> Result<Vec<Fill>, Failure> {
    let mut edge = |condition: String, order| -> Result<Option<(i64,)>, Failure> {
        database.one(&format!(
            "SELECT trade_id FROM fills WHERE {condition} ORDER BY trade_id {order} LIMIT 1"
        ))
    };
    let (after,) =
        edge(format!("trade_id < {near} AND time_ns < {begins_ns}"), "DESC")?.unwrap_or((0,));
    let (before,) =
        edge(format!("trade_id > {near} AND time_ns >= {ends_ns}"), "ASC")?.unwrap_or((i64::MAX,));
    database.select(&format!(
        "WHERE trade_id > {after} AND trade_id < {before} AND side = 'Buy' AND instrument = {instrument}
         AND time_ns >= {begins_ns} AND time_ns < {ends_ns}
         AND NOT EXISTS (SELECT 1 FROM busts WHERE busts.trade_id = fills.trade_id) ORDER BY trade_id"
    ))
}
