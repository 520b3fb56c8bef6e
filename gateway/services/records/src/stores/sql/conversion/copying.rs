//! Copies orders and fills to the tables of the compact layout, a chunk at a time.
//!
//! A copy stands for no execution or ledger entry, since those keep their own rows.

use crate::database::{Database, Dialect};
use crate::facts::codes::{SELF_TRADES, SIDES, STATUSES, TIMES_IN_FORCE, TYPES};
use crate::failure::Failure;
use crate::progress_bar::progress_bar;
use crate::stores::sql::chunks::{Cursor, count_rows};
use crate::stores::sql::partitions::Partitions;
use sbe_schemas::units::NS_PER_DAY;

pub(super) fn copy_rows(
    database: &mut dyn Database,
    mut partitions: Partitions,
) -> Result<(), Failure> {
    let bar = progress_bar("copying", count_rows(database)?);
    let mut orders = Cursor::ORDERS;
    while !orders.has_ended {
        let chunk = orders.next_chunk(database)?;
        copy_orders(database, &chunk)?;
        bar.set_position(orders.rows);
    }
    let mut fills = Cursor::FILLS;
    while !fills.has_ended {
        let chunk = fills.next_chunk(database)?;
        copy_fills(database, &mut partitions, &chunk)?;
        bar.set_position(orders.rows + fills.rows);
    }
    bar.finish_and_clear();
    if database.dialect() == Dialect::Postgres {
        database.execute("ANALYZE orders_stored, fills_stored")?;
    }
    Ok(())
}

fn copy_orders(database: &mut dyn Database, which: &str) -> Result<(), Failure> {
    let same = "order_id, account, instrument, entered_ns, trailing_bps, list_order_id, changed_seq, changed_ns,
        display_e8, filled_e8, average_price_e8, session, conditions, reason, list_type, list_id";
    let columns = [
        SIDES.encoded("side"),
        SELF_TRADES.encoded("self_trade"),
        STATUSES.encoded("status"),
        TYPES.encoded("type"),
        TIMES_IN_FORCE.encoded("time_in_force"),
    ];
    database.execute(&format!(
        "INSERT INTO orders_stored ({same}, last_price_e8, last_stop_price_e8, last_quantity_e8, last_cl_ord_id,
            side, self_trade, status, last_type, last_time_in_force)
         SELECT {same}, price_e8, stop_price_e8, quantity_e8, cl_ord_id, {} FROM orders WHERE {which}",
        columns.join(", ")
))
}

fn copy_fills(
    database: &mut dyn Database,
    partitions: &mut Partitions,
    which: &str,
) -> Result<(), Failure> {
    let sql = format!("SELECT DISTINCT time_ns / {NS_PER_DAY} FROM fills WHERE {which} ORDER BY 1");
    let days: Vec<(u64,)> = database.all(&sql)?;
    partitions.cover(database, "fills_stored", days.into_iter().map(|(day,)| day * NS_PER_DAY))?;
    let same =
        "trade_id, seq, time_ns, instrument, account, order_id, price_e8, quantity_e8, fee_e8,
        is_taker, is_auction, side, fee_asset, cl_ord_id";
    database.execute(&format!(
        "INSERT INTO fills_stored ({same}) SELECT {same} FROM fills WHERE {which}"
    ))
}
