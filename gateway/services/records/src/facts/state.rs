//! The engine's state in the terms of the tables: for opening entries, reconciliation and repairs.

use crate::facts::collected::Collected;
use crate::facts::money::{FEES, IN_TRANSIT, Ledger, Moment, own_balance};
use crate::facts::reference::Known;
use crate::facts::tables::NetPosition;
use crate::facts::{audit, orders, text_of};
use engine::Engine;
use engine::state::partitions::funds::booked_balances;
use sbe_schemas::types::AdminResult;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// The engine's place in the log.
pub(crate) fn moment(engine: &Engine) -> Moment {
    Moment { seq: engine.seq(), time: engine.now() }
}

/// The numbers of all accounts of the ledger.
pub(crate) fn accounts(engine: &Engine) -> RangeInclusive<i64> {
    IN_TRANSIT..=engine.risk().accounts().count().into()
}

/// The balances of an account by asset; none for an unknown account.
pub(crate) fn balances(engine: &Engine, account: i64) -> BTreeMap<String, i128> {
    let money = engine.risk().money();
    let named = |(asset, amount)| (text_of(&money.full_name(asset)), amount);
    let assets = 0..money.assets_len();
    match (account, index_of(engine, account)) {
        (IN_TRANSIT..=FEES, _) => {
            assets.map(|it| named((it, own_balance(engine, account, it)))).collect()
        }
        (_, Some(at)) => booked_balances(engine, at)
            .into_iter()
            .map(|(asset, it)| named((asset, it.total)))
            .collect(),
        (_, None) => BTreeMap::new(),
    }
}

/// Its positions by instrument.
pub(crate) fn positions(engine: &Engine, account: i64) -> BTreeMap<u32, i128> {
    let all = index_of(engine, account).into_iter();
    let all = all.flat_map(|at| engine.risk().positions_from(at, 0));
    all.map(|(at, position)| (at + 1, quantity(engine, at, position.net))).collect()
}

/// Lots of the instrument with this index, as 10^-8.
pub(crate) fn quantity(engine: &Engine, instrument: u32, lots: i64) -> i128 {
    engine.instruments()[instrument as usize].amount(lots).mantissa()
}

fn index_of(engine: &Engine, account: i64) -> Option<u32> {
    u32::try_from(account - 1).ok().filter(|at| *at < engine.risk().accounts().count())
}

/// The rows with which records begin that start at a snapshot. `on_chunk` may remove rows.
pub(crate) fn opening(
    to: &mut Collected,
    engine: &Engine,
    mut on_chunk: impl FnMut(&mut Collected, &Engine),
) {
    let at = moment(engine);
    let mut ledger = Ledger::default();
    Known::default().add_new(to, engine, &mut on_chunk);
    for account in accounts(engine) {
        for (asset, amount) in balances(engine, account) {
            ledger.opening(&mut to.changes, at, (account, asset.as_bytes()), amount);
        }
        for (instrument, quantity_e8) in positions(engine, account) {
            if quantity_e8 != 0 {
                to.changes.push(NetPosition { account, instrument, quantity_e8 });
            }
        }
        on_chunk(to, engine);
    }
    for order in orders::open_orders(at, engine) {
        to.changes.push(order);
        on_chunk(to, engine);
    }
    let requests = engine.admin().requests.after(0);
    for request in requests.filter(|request| request.result != AdminResult::InProgress) {
        audit::request(&mut to.changes, request);
        on_chunk(to, engine);
    }
}
