//! Collects orders and trades for the compact layout, as the typed rows of `stored.rs`.
//!
//! Nothing is allocated for a row, and sums are added up before they become rows. Everything else,
//! and everything for other stores, is in [`Changes`].

use crate::facts::Changes;
use crate::facts::codes::{SELF_TRADES, SIDES, STATUSES, TIMES_IN_FORCE, TYPES};
use crate::facts::money::CANDLE_SECONDS;
use crate::facts::orders::Terms;
use crate::facts::stored::{NO_PRICE, Report, StoredFill, StoredOrder, narrow};
use crate::facts::tables::{Balance, Candle, NetPosition};
use crate::facts::text::{AssetName, Text};
use sbe_schemas::units::NS_PER_S;
use std::collections::HashMap;
use std::collections::hash_map::Entry;

/// See the top of this file.
#[derive(Default)]
pub(crate) struct Compact {
    /// Each order once. Those with an `exec_id` are new.
    pub(crate) orders: Vec<StoredOrder>,
    places: HashMap<u64, usize>,
    pub(crate) fills: Vec<StoredFill>,
    pub(crate) executions: Vec<Report>,
    balances: HashMap<(i64, AssetName), i128>,
    positions: HashMap<(i64, u32), i128>,
    /// Candles of a second, oldest first.
    seconds: Vec<Candle>,
    /// The place of each instrument's last one.
    last_seconds: HashMap<u32, usize>,
}

impl Compact {
    /// `fill`: the side of a trade that it reports.
    pub(super) fn add_report(&mut self, report: &Report, terms: &Terms, fill: Option<StoredFill>) {
        let order = report.order_id.zip(report.instrument).map(|(order_id, instrument)| {
            let at = *self.places.entry(order_id).or_insert(self.orders.len());
            if at == self.orders.len() {
                let account = report.account;
                let session = narrow(report.session);
                let side = SIDES.code(report.side);
                let blank = StoredOrder::default();
                self.orders.push(StoredOrder {
                    order_id,
                    instrument,
                    account,
                    session,
                    side,
                    ..blank
                });
            }
            &mut self.orders[at]
        });
        match order {
            Some(order) if report.what == "new" => return enter(order, report, terms),
            Some(order) => change(order, report, terms),
            None => {}
        }
        match fill {
            Some(fill) => self.fills.push(with_report(fill, report)),
            None => self.executions.push(*report),
        }
    }

    pub(super) fn add_money(&mut self, account: i64, asset: AssetName, amount: i128) {
        *self.balances.entry((account, asset)).or_default() += amount;
    }

    pub(super) fn add_position(&mut self, account: i64, instrument: u32, quantity: i128) {
        *self.positions.entry((account, instrument)).or_default() += quantity;
    }

    /// `trade`: the candle of one trade.
    pub(super) fn add_trade(&mut self, trade: Candle) {
        match self.last_seconds.entry(trade.instrument) {
            Entry::Occupied(at) if self.seconds[*at.get()].begins_ns == trade.begins_ns => {
                self.seconds[*at.get()].append(&trade);
            }
            place => {
                place.insert_entry(self.seconds.len());
                self.seconds.push(trade);
            }
        }
    }

    /// What it adds to balances, positions and candles.
    pub(crate) fn sums(&self) -> Changes {
        let mut sums = Changes::default();
        for (&(account, asset), &amount_e8) in &self.balances {
            sums.push(Balance { account, asset: asset.as_str().into(), amount_e8 });
        }
        for (&(account, instrument), &quantity_e8) in &self.positions {
            sums.push(NetPosition { account, instrument, quantity_e8 });
        }
        for (second, seconds) in self.seconds.iter().flat_map(|it| CANDLE_SECONDS.map(|n| (it, n)))
        {
            let begins_ns = second.begins_ns - second.begins_ns % (seconds * NS_PER_S);
            sums.push(Candle { seconds, begins_ns, ..*second });
        }
        sums
    }
}

fn enter(order: &mut StoredOrder, report: &Report, terms: &Terms) {
    *order = StoredOrder {
        exec_id: Some(report.exec_id),
        entered_seq: Some(report.seq),
        entered_ns: Some(report.time_ns),
        price_e8: report.price_e8,
        stop_price_e8: report.stop_price_e8,
        quantity_e8: Some(report.quantity_e8),
        trailing_bps: terms.trailing_bps,
        display_e8: terms.display_e8,
        filled_e8: Some(0),
        average_price_e8: Some(0),
        conditions: terms.conditions.map(narrow),
        r#type: Some(TYPES.code(report.r#type)),
        time_in_force: Some(TIMES_IN_FORCE.code(report.time_in_force)),
        self_trade: terms.self_trade.map(|word| SELF_TRADES.code(word)),
        status: STATUSES.code(report.status),
        cl_ord_id: Some(report.cl_ord_id),
        list_order_id: terms.list.map(|list| list.first),
        list_type: terms.list.map(|list| list.kind.schema_name()),
        list_id: terms.list.map(|list| list.name.into()),
        ..*order
    };
}

/// An order that is stored already has no terms of entry here, so it gets every value.
fn change(order: &mut StoredOrder, report: &Report, terms: &Terms) {
    let reason = report.reason.map(|word| Text::new(word.as_bytes()).expect("a short word"));
    let [price, stop_price] = [
        report.price_e8.or(order.last_price_e8),
        report.stop_price_e8.or(order.last_stop_price_e8),
    ];
    let whole_qty = order.exec_id.map(|_| report.quantity_e8);
    *order = StoredOrder {
        changed_seq: unless(report.seq, order.entered_seq),
        changed_ns: unless(report.time_ns, order.entered_ns),
        last_price_e8: price.and_then(|it| unless(it, order.price_e8)),
        last_stop_price_e8: stop_price.and_then(|it| unless(it, order.stop_price_e8)),
        last_quantity_e8: unless(report.quantity_e8, order.quantity_e8),
        display_e8: terms.display_e8.or(order.display_e8),
        filled_e8: unless(report.filled_e8, whole_qty),
        average_price_e8: unless(report.average_price_e8.unwrap_or(0), order.price_e8),
        status: STATUSES.code(report.status),
        last_type: unless(TYPES.code(report.r#type), order.r#type),
        last_time_in_force: unless(TIMES_IN_FORCE.code(report.time_in_force), order.time_in_force),
        last_cl_ord_id: unless(report.cl_ord_id, order.cl_ord_id),
        reason: reason.or(order.reason),
        ..*order
    };
}

fn with_report(fill: StoredFill, report: &Report) -> StoredFill {
    StoredFill {
        exec_id: Some(report.exec_id),
        filled_e8: unless(report.filled_e8, Some(fill.quantity_e8)),
        order_quantity_e8: unless(report.quantity_e8, Some(report.filled_e8)),
        order_price_e8: unless(report.price_e8.unwrap_or(NO_PRICE), Some(fill.price_e8)),
        average_price_e8: report.average_price_e8.and_then(|it| unless(it, Some(fill.price_e8))),
        session: Some(narrow(report.session)),
        status: Some(STATUSES.code(report.status)),
        r#type: Some(TYPES.code(report.r#type)),
        time_in_force: Some(TIMES_IN_FORCE.code(report.time_in_force)),
        ..fill
    }
}

/// Null for a value that the views take from another column.
fn unless<T: PartialEq>(value: T, implied: Option<T>) -> Option<T> {
    Some(value).filter(|value| Some(value) != implied.as_ref())
}
