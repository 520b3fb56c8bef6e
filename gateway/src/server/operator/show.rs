//! `portcullis operate show`: what the venue has of members, orders and instruments.
//!
//! The shadow engine answers between two batches. No client
//! waits for it. Decimals are text, as exact as the venue has them.

use anyhow::Context;
use engine::book::Kind;
use engine::state::indices::SessionIndex;
use engine::state::risk::accounts::{Account, RiskLimits};
use engine::state::sessions::session::OWN_FIRM;
use engine::{Engine, orders::Order};
use sbe_schemas::header::{fill_text, text};
use sbe_schemas::show::Decimal;
use sbe_schemas::types::{Protocol, Side};
use serde_json::{Value, json};
use std::ops::Range;
use std::sync::mpsc::{Receiver, Sender, channel, sync_channel};
use std::time::Duration;
use sys::Doorbell;

/// Rows of one answer.
pub(crate) const ROWS_MAX: usize = 10_000;

const FIX: &str = "use show instruments, sessions, firms, accounts, fees, balances, positions or orders; the last three \
                   take FIRM/ACCOUNT, and orders also a COMPID";

/// A question to the thread of the shadow engine.
pub struct Question(Box<dyn FnOnce(&Engine) + Send>);

impl Question {
    /// Answers it from the state of `engine`.
    pub fn answer(self, engine: &Engine) {
        self.0(engine);
    }
}

/// The asking end.
#[derive(Clone)]
pub struct Asker(Sender<Question>, Option<Doorbell>);

/// Both ends of the way to the shadow engine.
pub fn questions() -> (Asker, Receiver<Question>) {
    let (sender, receiver) = channel();
    (Asker(sender, None), receiver)
}

impl Asker {
    /// Rings this doorbell after each question.
    pub(crate) fn waking(self, bell: Doorbell) -> Self {
        Self(self.0, Some(bell))
    }

    /// Waits for what `look` finds in the state of the engine.
    ///
    /// # Errors
    /// The venue is busy for longer than `patience`.
    pub(crate) fn with<T: Send + 'static>(
        &self,
        patience: Duration,
        look: impl FnOnce(&Engine) -> T + Send + 'static,
    ) -> anyhow::Result<T> {
        let (found, answered) = sync_channel(1);
        let question = move |engine: &Engine| {
            let _ = found.send(look(engine)); // Nobody may wait any more.
        };
        let _ = self.0.send(Question(Box::new(question)));
        self.1.iter().for_each(Doorbell::ring);
        answered.recv_timeout(patience).context("the venue is busy; try again")
    }
}

/// Columns and rows.
pub(crate) type Table = (&'static [&'static str], Vec<Vec<Value>>);

/// The first `rows_max` rows of a table, and at least one more if there are more.
pub(crate) fn table(words: &str, engine: &Engine, rows_max: usize) -> Result<Table, String> {
    let words: Vec<&str> = words.split_whitespace().collect();
    match words[..] {
        ["instruments"] => Ok(instruments(engine, rows_max)),
        ["sessions"] => Ok(sessions(engine, rows_max)),
        ["fees"] => Ok(fees(engine)),
        ["firms"] => Ok(firms(engine)),
        ["accounts"] => Ok(accounts(engine, rows_max)),
        ["balances"] => Ok(balances(engine, rows_max, None)),
        ["positions"] => Ok(positions(engine, rows_max, None)),
        ["orders"] => Ok(orders(engine, rows_max, |_, _| true)),
        ["balances", whose] => {
            account(engine, whose).map(|at| balances(engine, rows_max, Some(at)))
        }
        ["positions", whose] => {
            account(engine, whose).map(|at| positions(engine, rows_max, Some(at)))
        }
        ["orders", whose] if whose.contains('/') => {
            account(engine, whose).map(|at| orders(engine, rows_max, |_, account| account == at))
        }
        ["orders", name] => {
            session(engine, name).map(|at| orders(engine, rows_max, |owner, _| owner == at))
        }
        _ => Err(format!("\"show {}\" is not a command: {FIX}", words.join(" "))),
    }
}

/// These rows of a table, as an `admin::response::Table`.
pub(crate) fn response((columns, rows): Table, wanted: Range<usize>, sequence: u64) -> Value {
    let more = rows.len() > wanted.end;
    let columns: Vec<String> = columns.iter().map(|column| (*column).to_owned()).collect();
    let rows = rows
        .into_iter()
        .take(wanted.end)
        .skip(wanted.start)
        .map(|row| columns.iter().cloned().zip(row).collect())
        .collect();
    json!(admin::response::Table {
        columns,
        rows,
        more,
        next: more.then(|| wanted.end.to_string()),
        sequence
    })
}

/// Fees that can be paid out, and deposits minus withdrawals.
fn fees(engine: &Engine) -> Table {
    let money = engine.risk().money();
    let row = |at| {
        vec![
            name(&money.asset_name(at)),
            json!(decimal(money.fees(at))),
            json!(decimal(money.deposited(at))),
        ]
    };
    (&["asset", "fees", "netDeposits"], (0..money.assets_len()).map(row).collect())
}

fn instruments(engine: &Engine, rows_max: usize) -> Table {
    let row = |at: usize| {
        let i = &engine.instruments()[at];
        let price = |ticks: u32| (ticks != 0).then(|| decimal(i.price(ticks).into()));
        let best = |side| engine.books().best(at as u32, Kind::Shown, side).and_then(price);
        vec![
            name(&i.symbol),
            json!(format!("{:?}", i.phase)),
            json!(best(Side::Buy)),
            json!(best(Side::Sell)),
            json!(price(i.last)),
            json!(price(i.reference)),
            json!(engine.book(at).map_or(0, |book| book.orders)),
        ]
    };
    let columns = &["symbol", "phase", "bid", "offer", "last", "reference", "shownOrders"];
    (columns, (0..engine.instruments().len()).take(rows_max + 1).map(row).collect())
}

fn sessions(engine: &Engine, rows_max: usize) -> Table {
    let row = |(at, s): (u32, &engine::state::sessions::session::Session)| {
        let silent = engine.now().saturating_sub(s.last_heard()) / 1_000_000_000;
        vec![
            name(&s.comp_id),
            json!(if s.protocol == Protocol::Sbe { "SBE" } else { "FIX 4.4" }),
            firm(s.firm),
            json!(s.bound.is_some()),
            json!(s.bound.map(|_| silent)),
            json!(s.next_in - 1),
            json!(s.next_out - 1),
            json!(engine.orders_of(SessionIndex(at)).count()),
            json!(s.blocked().is_some()),
        ]
    };
    let columns = &[
        "session",
        "protocol",
        "firm",
        "connected",
        "silentSeconds",
        "received",
        "sent",
        "openOrders",
        "blocked",
    ];
    (columns, (0..).zip(engine.sessions()).take(rows_max + 1).map(row).collect())
}

fn firms(engine: &Engine) -> Table {
    let configured = engine.risk().accounts().firms().iter().filter(|f| f.number & OWN_FIRM == 0);
    let row = |f: &engine::state::risk::accounts::Firm| {
        let mut row = vec![firm(f.number)];
        row.extend(used(&f.party));
        row
    };
    (
        &["firm", "openOrders", "ordersMax", "notional", "notionalMax", "positionMax", "blocked"],
        configured.map(row).collect(),
    )
}

fn accounts(engine: &Engine, rows_max: usize) -> Table {
    let row = |at: u32| {
        let account = engine.risk().accounts().get(at);
        let mut row = owner(engine, account);
        row.push(json!(account.funded));
        row.extend(used(&account.party));
        row.extend([json!(account.rates.maker_ppm), json!(account.rates.taker_ppm)]);
        row
    };
    let columns = &[
        "firm",
        "account",
        "funded",
        "openOrders",
        "ordersMax",
        "notional",
        "notionalMax",
        "positionMax",
        "blocked",
        "makerPpm",
        "takerPpm",
    ];
    (columns, (0..engine.risk().accounts().count()).take(rows_max + 1).map(row).collect())
}

/// What a firm or account has open, its limits, and whether it is blocked.
fn used(party: &engine::state::risk::accounts::Party) -> [Value; 6] {
    let limits = &party.limits;
    let limit = |max: i128, exponent| (max != i128::MAX).then(|| scaled(max, exponent));
    let orders_max = limits.open_orders_max;
    [
        json!(party.open_orders),
        json!((orders_max != RiskLimits::NONE.open_orders_max).then_some(orders_max)),
        json!(scaled(party.open_notional, -16)),
        json!(limit(limits.open_notional_max, -16)),
        json!(limit(limits.position_max, -8)),
        json!(party.blocks.any()),
    ]
}

fn balances(engine: &Engine, rows_max: usize, only: Option<u32>) -> Table {
    let money = engine.risk().money();
    let mut rows = Vec::new();
    for at in chosen(engine, only) {
        if rows.len() > rows_max {
            break;
        }
        for asset in 0..money.assets_len() {
            let balance = money.balance(at, asset);
            if balance.total != 0 || balance.reserved != 0 {
                let mut row = owner(engine, engine.risk().accounts().get(at));
                row.push(name(&money.asset_name(asset)));
                row.extend([balance.total, balance.reserved].map(|units| json!(decimal(units))));
                rows.push(row);
            }
        }
    }
    (&["firm", "account", "asset", "balance", "reserved"], rows)
}

fn positions(engine: &Engine, rows_max: usize, only: Option<u32>) -> Table {
    let risk = engine.risk();
    let mut rows = Vec::new();
    for at in chosen(engine, only) {
        if rows.len() > rows_max {
            break;
        }
        for (instrument, i) in (0..).zip(engine.instruments()) {
            let open = [Side::Buy, Side::Sell].map(|side| risk.open_lots(at, instrument, side));
            let net = risk.position(at, instrument);
            if (net, open) != (0, [0; 2]) {
                let mut row = owner(engine, risk.accounts().get(at));
                row.push(name(&i.symbol));
                let qty = |lots: i64| json!(decimal(i128::from(lots) * i128::from(i.lot_size)));
                row.extend([net, open[0], open[1]].map(qty));
                rows.push(row);
            }
        }
    }
    (&["firm", "account", "symbol", "position", "buying", "selling"], rows)
}

/// Open orders of the owners (session and account) that are `wanted`.
fn orders(engine: &Engine, rows_max: usize, wanted: impl Fn(SessionIndex, u32) -> bool) -> Table {
    let mut rows = Vec::new();
    for (at, s) in (0..).map(SessionIndex).zip(engine.sessions()) {
        let its =
            engine.orders_of(at).filter(|(order, _)| wanted(at, engine.account_of_order(order)));
        for (order, cl_ord_id) in its.take(rows_max + 1 - rows.len()) {
            rows.push(open_order(engine, &s.comp_id, order, cl_ord_id));
        }
    }
    let columns = &[
        "session",
        "account",
        "orderId",
        "clOrdId",
        "symbol",
        "side",
        "type",
        "timeInForce",
        "price",
        "stopPx",
        "quantity",
        "filled",
        "displayQty",
    ];
    (columns, rows)
}

fn open_order(engine: &Engine, comp_id: &[u8], order: &Order, cl_ord_id: &[u8]) -> Vec<Value> {
    let i = &engine.instruments()[order.instrument.0 as usize];
    let account = engine.risk().accounts().get(engine.account_of_order(order));
    let price = |ticks: u32| (ticks != 0).then(|| decimal(i.price(ticks).into()));
    vec![
        name(comp_id),
        name(&account.name),
        json!(order.id.0),
        name(cl_ord_id),
        name(&i.symbol),
        json!(format!("{:?}", order.side)),
        json!(format!("{:?}", order.ord_type)),
        json!(format!("{:?}", order.time_in_force)),
        json!(price(order.ticks).filter(|_| !order.is_market())),
        json!(price(engine.stop_ticks(order))),
        json!(decimal(i.qty(order.lots).into())),
        json!(decimal(i.qty(order.filled_lots).into())),
        json!((order.display_lots != 0).then(|| decimal(i.qty(order.display_lots).into()))),
    ]
}

fn chosen(engine: &Engine, only: Option<u32>) -> std::ops::Range<u32> {
    only.map_or(0..engine.risk().accounts().count(), |at| at..at + 1)
}

/// The account `FIRM/NAME`. Without a firm the number is left out, as in `/CLIENT1`.
fn account(engine: &Engine, whose: &str) -> Result<u32, String> {
    let (number, account) = whose.split_once('/').unwrap_or(("", whose));
    let named = |at: &u32| {
        let known = engine.risk().accounts().get(*at);
        let of_firm = engine.risk().accounts().firm_of(*at).number;
        let firm =
            if number.is_empty() { of_firm & OWN_FIRM != 0 } else { number == of_firm.to_string() };
        firm && text(&known.name) == account.as_bytes()
    };
    let found = (0..engine.risk().accounts().count()).find(named);
    found.ok_or_else(|| {
        format!("there is no account {whose}; an account is FIRM/NAME, as in 1/MAIN")
    })
}

fn session(engine: &Engine, name: &str) -> Result<SessionIndex, String> {
    let comp_id = fill_text::<24>(name.as_bytes());
    let found = engine.sessions().iter().position(|s| Some(s.comp_id) == comp_id);
    found.map(|at| SessionIndex(at as u32)).ok_or_else(|| format!("there is no session {name}"))
}

fn owner(engine: &Engine, account: &Account) -> Vec<Value> {
    vec![firm(engine.risk().accounts().firm(account.firm).number), name(&account.name)]
}

/// A session without a firm has one of its own, which has no number for people.
fn firm(number: u32) -> Value {
    if number & OWN_FIRM == 0 { json!(number) } else { Value::Null }
}

pub(crate) fn name(padded: &[u8]) -> Value {
    json!(String::from_utf8_lossy(text(padded)))
}

fn decimal(units: i128) -> String {
    scaled(units, -8)
}

fn scaled(mantissa: i128, exponent: i8) -> String {
    Decimal { mantissa, exponent }.to_string()
}
