//! What was before this process remembers, from the tables that `portcullis-records` writes.

use super::candles::{Candle, Interval};
use super::trades::Trade;
use crate::accounts::orders::{Fill, Name, Order};
use engine::state::indices::SessionIndex;
use engine::state::orders::table::OrderId;
use records::facts::tables::{CANDLES, FILLS, INSTRUMENTS, ORDERS, Table};
use records::facts::{Row, Value};
use records::history::History;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::{CancelCause, Conditions, OrdStatus, OrdType, Side, TimeInForce};
use std::fmt::Debug;
use std::sync::{Mutex, PoisonError};

/// Lengths of the candles in the table, seconds.
const LENGTHS: [i64; 6] = [86_400, 14_400, 3600, 300, 60, 1];
const DAY_MS: i64 = 86_400_000;
const NS_PER_MS: i128 = 1_000_000;

/// See the top of this file.
pub struct Past(Mutex<History>);

/// Which rows, by their ids or times.
#[derive(Clone, Copy, Debug)]
pub struct Span {
    /// Place of the instrument.
    pub market: usize,
    /// From here on, oldest first; `None`: the newest.
    pub from: Option<i64>,
    /// What this process remembers begins here.
    pub before: i64,
    /// First and last millisecond, of trades.
    pub times: (i64, i64),
    /// Most rows.
    pub most: usize,
}

/// All times.
pub const ALWAYS: (i64, i64) = (0, i64::MAX);

impl Span {
    /// SQL for a column in which one step of these numbers is `unit`.
    fn sql(&self, column: &str, unit: i64, most: usize) -> String {
        let from = self.from.map_or(i64::MIN, |from| from.saturating_mul(unit));
        let before = self.before.saturating_mul(unit);
        let order = if self.from.is_some() { "ASC" } else { "DESC" };
        let instrument = self.market + 1;
        format!(
            "instrument = {instrument} AND {column} >= {from} AND {column} < {before} \
             ORDER BY {column} {order} LIMIT {most}"
        )
    }

    /// SQL for trades within the times.
    fn trades(&self) -> String {
        let ns = |ms: i64| ms.saturating_mul(1_000_000);
        let (first, last) = (ns(self.times.0), ns(self.times.1.saturating_add(1)));
        let ids = self.sql("trade_id", 1, self.most);
        format!("{NOT_BUSTED} AND time_ns >= {first} AND time_ns < {last} AND {ids}")
    }
}

impl Past {
    /// `place`: a database of PostgreSQL, or a file of SQLite.
    pub fn at(place: String) -> Self {
        Self(Mutex::new(History::at(place)))
    }

    /// Oldest first. Without a database there is nothing.
    fn rows(&self, table: &Table, span: &Span, rest: &str) -> Vec<Row> {
        let mut history = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let mut rows = history.rows(table, rest).unwrap_or_else(|error| {
            tracing::warn!("{error:#}");
            Vec::new()
        });
        if span.from.is_none() {
            rows.reverse();
        }
        rows
    }

    /// Candles with trades, by the milliseconds at which they begin.
    pub fn candles(&self, span: &Span, interval: Interval) -> Vec<Candle> {
        let length = match interval {
            Interval::Fixed(length) => length,
            Interval::Week | Interval::Month => DAY_MS,
        };
        let divides = |seconds: &&i64| length % (**seconds * 1000) == 0;
        let seconds = LENGTHS.iter().find(divides).copied().unwrap_or(1);
        let of_one = match interval {
            Interval::Month => 31,
            Interval::Week => 7,
            Interval::Fixed(length) => length / (seconds * 1000),
        };
        let most = span.most.saturating_mul(of_one as usize);
        let rest =
            format!("WHERE seconds = {seconds} AND {}", span.sql("begins_ns", 1_000_000, most));
        let mut candles: Vec<Candle> = Vec::new();
        for part in self.rows(&CANDLES, span, &rest).iter().filter_map(candle) {
            let begin = interval.begin(part.begin);
            match candles.last_mut().filter(|last| last.begin == begin) {
                Some(last) => last.add(&part),
                None => candles.push(Candle { begin, ..part }),
            }
        }
        candles
    }

    /// Trades, by their ids.
    pub fn trades(&self, span: &Span) -> Vec<Trade> {
        let rest = format!("WHERE {ONE_SIDE} AND {}", span.trades());
        let trade = |row: &Row| {
            let fill = fill(row)?;
            let (id, price, qty, time) = (fill.trade, fill.price, fill.quantity, fill.time);
            let seq = number(row, &FILLS, "seq")? as u64;
            let taker = (number(row, &FILLS, "is_auction")? == 0).then_some(fill.order);
            let is_buyer_maker = fill.is_maker == (fill.side == Side::Buy);
            Some(Trade { id, seq, time, price, qty, is_buyer_maker, taker })
        };
        self.rows(&FILLS, span, &rest).iter().filter_map(trade).collect()
    }

    /// Trades of a session, or of one of its orders, by their ids.
    pub fn fills(&self, span: &Span, session: SessionIndex, order: Option<OrderId>) -> Vec<Fill> {
        let one = order.map_or(String::new(), |id| format!(" AND order_id = {}", id.0));
        let own = format!("SELECT order_id FROM orders WHERE {}{one}", orders_of(session));
        let rest = format!("WHERE order_id IN ({own}) AND {}", span.trades());
        let instrument = format!("WHERE instrument = {}", span.market + 1);
        let instrument = self.rows(&INSTRUMENTS, span, &instrument);
        let base = instrument
            .first()
            .map(|row| text(row, &INSTRUMENTS, "base"))
            .filter(|it| !it.is_empty());
        let own = |row: &Row| {
            Some(Fill {
                is_fee_in_base: base == Some(text(row, &FILLS, "fee_asset")),
                ..fill(row)?
            })
        };
        self.rows(&FILLS, span, &rest).iter().filter_map(own).collect()
    }

    /// Finished orders of a session, by the milliseconds at which they were entered.
    pub fn orders(&self, span: &Span, session: SessionIndex) -> Vec<Order> {
        let own = orders_of(session);
        let rest = format!("WHERE {own} AND {}", span.sql("entered_ns", 1_000_000, span.most));
        self.rows(&ORDERS, span, &rest).iter().filter_map(order).collect()
    }

    /// When an order of a session was entered, in milliseconds.
    pub fn entered(&self, session: SessionIndex, id: OrderId) -> Option<i64> {
        self.order(session, &format!("order_id = {}", id.0)).map(|order| order.entered)
    }

    /// The last order of a session with this id or ClOrdID.
    pub fn one(
        &self,
        session: SessionIndex,
        id: Option<OrderId>,
        name: Option<&str>,
    ) -> Option<Order> {
        let id = id.map(|id| format!("order_id = {}", id.0));
        // Names have no quotation marks: `client_name` refuses them.
        let name = name.filter(|name| !name.contains('\''));
        let name = name.map(|name| format!("cl_ord_id = '{name}'"));
        let which: Vec<String> = id.into_iter().chain(name).collect();
        if which.is_empty() { None } else { self.order(session, &which.join(" AND ")) }
    }

    fn order(&self, session: SessionIndex, which: &str) -> Option<Order> {
        let newest = Span { market: 0, from: None, before: i64::MAX, times: ALWAYS, most: 1 };
        let own = orders_of(session);
        let rest = format!("WHERE {own} AND {which} ORDER BY entered_ns DESC LIMIT 1");
        self.rows(&ORDERS, &newest, &rest).iter().find_map(order)
    }
}

/// SQL for the orders of a session or customer.
fn orders_of(client: SessionIndex) -> String {
    let of_customers = "SELECT session FROM sessions WHERE comp_id = 'CUSTOMERS-' || firm";
    match crate::accounts::customers::account_of(client) {
        Some(account) => format!("account = {} AND session IN ({of_customers})", account + 1),
        None => format!("session = {}", client.number()),
    }
}

/// One fill of each trade: the taker's, or in an auction the buyer's.
const ONE_SIDE: &str = "(is_auction = 0 AND is_taker = 1 OR is_auction = 1 AND side = 'Buy')";
const NOT_BUSTED: &str = "trade_id NOT IN (SELECT trade_id FROM busts)";

fn cell<'a>(row: &'a Row, table: &Table, name: &str) -> Option<&'a Value> {
    row.get(table.columns.iter().position(|column| column.name == name)?)
}

fn number(row: &Row, table: &Table, name: &str) -> Option<i128> {
    match cell(row, table, name)? {
        Value::Int(number) => Some(*number),
        _ => None,
    }
}

fn text<'a>(row: &'a Row, table: &Table, name: &str) -> &'a str {
    match cell(row, table, name) {
        Some(Value::Text(text)) => text,
        _ => "",
    }
}

/// The value whose name the table has.
fn word<T: Debug + Copy>(all: &[T], name: &str) -> Option<T> {
    all.iter().copied().find(|value| format!("{value:?}") == name)
}

fn candle(row: &Row) -> Option<Candle> {
    let of = |name: &str| number(row, &CANDLES, name);
    let price = |name: &str| of(name).map(|price| price as i64);
    // Products have eight more places here.
    let product = |name: &str| of(name).map(|sum| sum * crate::decimal::ONE);
    Some(Candle {
        begin: (of("begins_ns")? / NS_PER_MS) as i64,
        open: price("open_e8")?,
        high: price("high_e8")?,
        low: price("low_e8")?,
        close: price("close_e8")?,
        volume: of("volume_e8")?,
        turnover: product("turnover_e8")?,
        bought: of("bought_e8")?,
        bought_turnover: product("bought_turnover_e8")?,
        trades: of("trades")? as i64,
        first_id: 0,
        last_id: 0,
    })
}

fn fill(row: &Row) -> Option<Fill> {
    let of = |name: &str| number(row, &FILLS, name);
    Some(Fill {
        order: OrderId(of("order_id")? as u64),
        trade: of("trade_id")? as u64,
        market: of("instrument")? as usize - 1,
        price: of("price_e8")? as i64,
        quantity: of("quantity_e8")? as i64,
        fee: of("fee_e8")? as i64,
        is_fee_in_base: false,
        time: (of("time_ns")? / NS_PER_MS) as i64,
        side: word(&Side::ALL, text(row, &FILLS, "side"))?,
        is_maker: of("is_taker")? == 0,
    })
}

fn order(row: &Row) -> Option<Order> {
    let of = |name: &str| number(row, &ORDERS, name);
    let amount = |name: &str| of(name).unwrap_or(0) as i64;
    let name: Name = fill_text(text(row, &ORDERS, "cl_ord_id").as_bytes())?;
    let (filled, changed) = (of("filled_e8")?, (of("changed_ns")? / NS_PER_MS) as i64);
    Some(Order {
        id: OrderId(of("order_id")? as u64),
        market: of("instrument")? as usize - 1,
        name,
        price: amount("price_e8"),
        stop: amount("stop_price_e8"),
        display: 0,
        quantity: of("quantity_e8")? as i64,
        filled: filled as i64,
        paid: filled * of("average_price_e8")?,
        side: word(&Side::ALL, text(row, &ORDERS, "side"))?,
        kind: word(&OrdType::ALL, text(row, &ORDERS, "type"))?,
        time_in_force: word(&TimeInForce::ALL, text(row, &ORDERS, "time_in_force"))?,
        conditions: Conditions::EMPTY,
        status: word(&OrdStatus::ALL, text(row, &ORDERS, "status"))?,
        is_waiting: false,
        cause: word(&CancelCause::ALL, text(row, &ORDERS, "reason")),
        entered: of("entered_ns").map_or(changed, |time| (time / NS_PER_MS) as i64),
        changed,
        list: None,
    })
}
