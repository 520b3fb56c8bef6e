//! Derives from the orders and fills of version 4 what the web gateway needs to find them.
//!
//! Each function takes the SQL condition of a chunk, and can be repeated.

use crate::database::Database;
use crate::facts::money::CANDLE_SECONDS;
use crate::facts::stored::SessionAccount;
use crate::facts::table::table;
use crate::failure::Failure;
use sbe_schemas::units::NS_PER_S;
use std::collections::BTreeMap;

table! {
    static CANDLE_IDS = "candles", by_day: false;
    struct CandleIds {
        instrument: u32 = Key,
        seconds: u64 = Key,
        begins_ns: u64 = Key,
        first_trade_id: u64 = Least,
        last_trade_id: u64 = Greatest,
    }
}

pub(super) fn add_session_accounts(
    database: &mut dyn Database,
    which: &str,
) -> Result<(), Failure> {
    let accounts = database.all::<SessionAccount>(&format!(
        "SELECT session, account, MAX(order_id % 4294967296) FROM orders
         WHERE {which} AND account IS NOT NULL GROUP BY 1, 2"
    ))?;
    database.add(accounts)
}

pub(super) fn add_trade_ids(database: &mut dyn Database, which: &str) -> Result<(), Failure> {
    let sql = format!(
        "SELECT instrument, time_ns / {NS_PER_S}, MIN(trade_id), MAX(trade_id) FROM fills WHERE {which}
         AND NOT EXISTS (SELECT 1 FROM busts WHERE busts.trade_id = fills.trade_id) GROUP BY 1, 2"
    );
    let mut all = BTreeMap::new();
    database.each(&sql, |(instrument, second, first, last): (u32, u64, u64, u64)| {
        for seconds in CANDLE_SECONDS {
            let begins_ns = second / seconds * seconds * NS_PER_S;
            let ids = all.entry((instrument, seconds, begins_ns)).or_insert((first, last));
            *ids = (ids.0.min(first), ids.1.max(last));
        }
        Ok(())
    })?;
    database.add(all.into_iter().map(
        |((instrument, seconds, begins_ns), (first_trade_id, last_trade_id))| CandleIds {
            instrument,
            seconds,
            begins_ns,
            first_trade_id,
            last_trade_id,
        },
    ))
}
