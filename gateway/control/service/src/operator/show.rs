//! `portcullis operate show`: what the venue has of members, orders and instruments.
//!
//! Queries read the shadow engine between two batches, so no order waits for them. Decimals are
//! text, as exact as the venue has them.

use admin::order_numbers::OrderNumbers;
use admin::state_table::{StateTable, TableName as Name};
use engine::Engine;
use engine::rules::market::extension::extended_price;
use engine::rules::market::phases::expected_uncross;
use engine::state::book::Kind;
use engine::state::book::slot::OrderId;
use engine::state::indices::SessionIndex;
use engine::state::inspection::{OrdersOf, orders_from};
use engine::state::orders::table::Order;
use engine::state::partitions::funds::net_deposits;
use engine::state::risk::Blocked;
use engine::state::risk::accounts::{Account, RiskLimits};
use engine::state::risk::exposure::Position;
use engine::state::sessions::session::OWN_FIRM;
use sbe_schemas::header::{fill_text, text};
use sbe_schemas::show::Decimal;
use sbe_schemas::types::{FixVersion, Protocol, Side};
use serde_json::{Value, json};
use std::ops::Range;

/// Rows of one response.
pub const ROWS_MAX: usize = 10_000;

/// Columns and rows.
type Table = (&'static [&'static str], Vec<Vec<Value>>);

/// Where a page begins. Its text is one decimal number, and a plain count of rows is valid too.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    /// Rows to skip, in the low [`ROW_BITS`]. The bits above count groups, such as accounts, to
    /// skip first.
    rows: usize,
    /// The id of the page's first order, which saves counting while it is open; 0: none.
    order: u64,
}

const ROW_BITS: u32 = 32;

impl Cursor {
    /// The cursor of a request's `after`.
    ///
    /// # Errors
    /// It is not the `next` of a page.
    pub fn parse(after: Option<&str>) -> Result<Self, String> {
        let number = after.map_or(Some(0), |after| after.parse::<u128>().ok());
        let cursor = number.map(|it| Self { rows: it as usize, order: (it >> u64::BITS) as u64 });
        cursor.filter(|it| it.rows < 1 << 62).ok_or("after must be the `next` of a page".into())
    }

    /// At a row of a table, or at the first row of a group.
    pub(crate) const fn at(group: u32, row: u32) -> Self {
        Self { rows: (group as usize) << ROW_BITS | row as usize, order: 0 }
    }

    /// The reverse of [`Self::at`].
    pub(crate) const fn place(self) -> (u32, u32) {
        ((self.rows >> ROW_BITS) as u32, self.rows as u32)
    }

    pub(crate) fn text(self) -> String {
        (u128::from(self.order) << u64::BITS | self.rows as u128).to_string()
    }
}

/// Selects the rows of a page, and one more if there is one. Rows before it are not read.
struct Page {
    first: Cursor,
    limit: usize,
    next: Cursor,
}

impl Page {
    fn new(first: Cursor, limit: usize) -> Self {
        Self { first, limit, next: Cursor { rows: first.rows + limit, order: 0 } }
    }

    /// One row for each index.
    fn of(
        &self,
        all: impl Iterator<Item = u32>,
        row: impl Fn(u32) -> Vec<Value>,
    ) -> Vec<Vec<Value>> {
        all.skip(self.first.rows).take(self.limit + 1).map(row).collect()
    }

    /// Any number of rows for each index.
    fn of_groups<I: Iterator>(
        &mut self,
        groups: Range<u32>,
        items_of: impl Fn(u32) -> I,
        row: impl Fn(I::Item) -> Vec<Value>,
    ) -> Vec<Vec<Value>> {
        let items_from = |group, order: Option<_>| order.is_none().then(|| items_of(group));
        self.of_orders(groups, items_from, |_| 0, row)
    }

    /// The same for large groups, which `items_from` can enter at an order if that is still there.
    fn of_orders<I: Iterator>(
        &mut self,
        groups: Range<u32>,
        items_from: impl Fn(u32, Option<OrderId>) -> Option<I>,
        id_of: impl Fn(&I::Item) -> u64,
        row: impl Fn(I::Item) -> Vec<Value>,
    ) -> Vec<Vec<Value>> {
        let Cursor { rows: first, order } = self.first;
        let groups = groups.enumerate().skip(first >> ROW_BITS);
        let group = groups.clone().next().filter(|_| order != 0);
        let mut resumed = group.and_then(|(_, group)| items_from(group, Some(OrderId(order))));
        let skipped = if resumed.is_some() { 0 } else { first % (1 << ROW_BITS) };
        let all = groups.flat_map(|(at, group)| {
            let (start, items) = match resumed.take() {
                None => (at << ROW_BITS, items_from(group, None)),
                items => (first, items),
            };
            (start..).zip(items.into_iter().flatten())
        });
        let page: Vec<_> = all.skip(skipped).take(self.limit + 1).collect();
        if let Some((rows, item)) = page.get(self.limit) {
            self.next = Cursor { rows: *rows, order: id_of(item) };
        }
        page.into_iter().map(|(_, item)| row(item)).collect()
    }
}

/// A page of a table.
///
/// # Errors
/// The filter names no account or session.
pub fn table(
    of: &StateTable,
    engine: &Engine,
    first: Cursor,
    limit: usize,
) -> Result<admin::response::Table, String> {
    let page = &mut Page::new(first, limit);
    let everyone = 0..engine.risk().accounts().count();
    let only = |whose| account(engine, whose).map(|at| at..at + 1);
    let of_session = |at| OrdersOf::Session(SessionIndex(at));
    let whose = || of.filter.as_deref().map_or(Ok(everyone), only);
    let (columns, mut rows) = match (of.name, of.filter.as_deref()) {
        // The cursor of these two is a sequence of the log.
        (Name::Holds, filter) => {
            let holds = crate::ledger::holds(engine, filter, first.rows as u64, limit);
            return holds.map_err(|error| error.to_string());
        }
        (Name::Approvals, filter @ (None | Some("decided"))) => {
            return Ok(crate::approvals::table(engine, filter.is_some(), first.rows as u64, limit));
        }
        (Name::Transfers, None) => {
            return Ok(crate::partitions::transfers::table(engine, first.rows as u64, limit));
        }
        (Name::Instruments, None) => instruments(engine, page),
        (Name::Sessions, None) => sessions(engine, page),
        (Name::Links, None) => links(engine, page),
        (Name::Fees, None) => fees(engine, page),
        (Name::Firms, None) => firms(engine, page),
        (Name::Accounts, _) => accounts(engine, page, whose()?),
        (Name::Balances, _) => balances(engine, page, whose()?),
        (Name::Positions, _) => positions(engine, page, whose()?),
        (Name::Orders, None) => orders(engine, page, 0..engine.sessions().len() as u32, of_session),
        (Name::Orders, Some(id)) if id.contains('/') => {
            orders(engine, page, only(id)?, OrdersOf::Account)
        }
        (Name::Orders, Some(name)) => {
            let SessionIndex(at) = session(engine, name)?;
            orders(engine, page, at..at + 1, of_session)
        }
        (_, Some(_)) => return Err(of.wrong_filter()),
    };
    let more = rows.len() > limit;
    rows.truncate(limit);
    let columns: Vec<String> = columns.iter().map(|column| (*column).to_owned()).collect();
    let rows = rows.into_iter().map(|row| columns.iter().cloned().zip(row).collect()).collect();
    let next = more.then(|| page.next.text());
    Ok(admin::response::Table { columns, rows, more, next, sequence: engine.seq() })
}

/// Fees that can be paid out, and deposits minus withdrawals.
fn fees(engine: &Engine, page: &Page) -> Table {
    let money = engine.risk().money();
    let row = |at| {
        vec![
            name(&money.full_name(at)),
            json!(decimal(money.fees(at))),
            json!(decimal(net_deposits(engine, at))),
        ]
    };
    (&["asset", "fees", "netDeposits"], page.of(0..money.assets_len(), row))
}

/// The links to other partitions.
fn links(engine: &Engine, page: &Page) -> Table {
    let all = Vec::from_iter(engine::state::partitions::links(engine));
    let row = |at: u32| {
        let link = all[at as usize];
        vec![
            json!(link.peer),
            json!(link.is_up),
            json!(link.queue_bytes),
            json!(link.queued),
            json!(link.received),
        ]
    };
    (&["partition", "up", "queueBytes", "queued", "received"], page.of(0..all.len() as u32, row))
}

fn instruments(engine: &Engine, page: &Page) -> Table {
    let row = |at: u32| {
        let i = &engine.instruments()[at as usize];
        let price = |ticks: i64| (ticks != 0).then(|| decimal(i.price(ticks).into()));
        let uncross = expected_uncross(engine, at as usize);
        let best = |side| engine.books().best(at, Kind::Shown, side).and_then(price);
        vec![
            name(&i.symbol),
            json!(i.phase.schema_name()),
            json!(best(Side::Buy)),
            json!(best(Side::Sell)),
            json!(price(i.last)),
            json!(price(i.reference)),
            json!(engine.book(at as usize).map_or(0, |book| book.orders)),
            json!(engine.admin().expiry_time(at as usize).map(admin::audit::timestamp)),
            json!(price(i.market_price())),
            json!(extended_price(engine, at as usize).and_then(price)),
            json!(uncross.and_then(|it| price(it.ticks))),
            json!(uncross.map(|it| i.amount(it.lots).to_string())),
        ]
    };
    let columns = &[
        "symbol",
        "phase",
        "bid",
        "offer",
        "last",
        "reference",
        "shownOrders",
        "expiresAt",
        "marketPrice",
        "extendedPrice",
        "auctionPrice",
        "auctionVolume",
    ];
    let own = (0..engine.instruments().len() as u32)
        .filter(|at| engine::state::partitions::foreign_home(engine, *at as usize).is_none())
        .filter(|at| !engine.admin().is_archived(*at as usize));
    (columns, page.of(own, row))
}

fn sessions(engine: &Engine, page: &Page) -> Table {
    let row = |at: u32| {
        let s = &engine.sessions()[at as usize];
        let silent = engine.now().saturating_sub(s.last_received_ns()) / 1_000_000_000;
        vec![
            name(&s.comp_id),
            json!(match s.fix_version.known() {
                _ if s.protocol == Protocol::Sbe => "SBE",
                Some(FixVersion::Fix42) => "FIX 4.2",
                Some(FixVersion::Fix50Sp2) => "FIX 5.0 SP2",
                Some(FixVersion::Fix44) | None => "FIX 4.4",
            }),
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
    (columns, page.of(0..engine.sessions().len() as u32, row))
}

fn firms(engine: &Engine, page: &mut Page) -> Table {
    let all = engine.risk().accounts().firms();
    let configured = |at: u32| {
        std::iter::once((at, &all[at as usize])).filter(|(_, f)| f.number & OWN_FIRM == 0)
    };
    let row = |(at, f): (u32, &engine::state::risk::accounts::Firm)| {
        let mut row = vec![firm(f.number)];
        row.extend(used(&f.party, engine.risk().open_value(Blocked::Firm(at))));
        row
    };
    (
        &["firm", "openOrders", "ordersMax", "notional", "notionalMax", "positionMax", "blocked"],
        page.of_groups(0..all.len() as u32, configured, row),
    )
}

fn accounts(engine: &Engine, page: &Page, chosen: Range<u32>) -> Table {
    let row = |at: u32| {
        let account = engine.risk().accounts().get(at);
        let mut row = owner(engine, account);
        row.push(json!(account.funded));
        row.extend(used(&account.party, engine.risk().open_value(Blocked::Account(at))));
        let rates = engine.risk().rates(at, None);
        row.extend([json!(rates.maker_ppm), json!(rates.taker_ppm)]);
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
    (columns, page.of(chosen, row))
}

/// What a firm or account has open, its limits, and whether it is blocked.
fn used(party: &engine::state::risk::accounts::Party, open_value: i128) -> [Value; 6] {
    let limits = &party.limits;
    let limit = |max: i128, exponent| (max != i128::MAX).then(|| scaled(max, exponent));
    let orders_max = limits.open_orders_max;
    [
        json!(party.open_orders),
        json!((orders_max != RiskLimits::NONE.open_orders_max).then_some(orders_max)),
        json!(scaled(open_value, -16)),
        json!(limit(limits.open_notional_max, -16)),
        json!(limit(limits.position_max, -8)),
        json!(party.blocks.any()),
    ]
}

fn balances(engine: &Engine, page: &mut Page, chosen: Range<u32>) -> Table {
    let money = engine.risk().money();
    let held = |at| {
        let all = money.balances_of(at).map(move |(asset, it)| (at, asset, it));
        all.filter(|(.., it)| it.total != 0 || it.reserved != 0)
    };
    let rows = page.of_groups(chosen, held, |(at, asset, it)| {
        let mut row = owner(engine, engine.risk().accounts().get(at));
        row.push(name(&money.full_name(asset)));
        row.extend([it.total, it.reserved].map(|units| json!(decimal(units))));
        row
    });
    (&["firm", "account", "asset", "balance", "reserved"], rows)
}

fn positions(engine: &Engine, page: &mut Page, chosen: Range<u32>) -> Table {
    let risk = engine.risk();
    let held = |at| {
        let lots = move |(i, it): (u32, Position)| {
            (at, i, [it.net, it.open_qty(Side::Buy).0, it.open_qty(Side::Sell).0])
        };
        risk.positions_from(at, 0).map(lots).filter(|(.., lots)| *lots != [0; 3])
    };
    let rows = page.of_groups(chosen, held, |(at, instrument, lots)| {
        let mut row = owner(engine, risk.accounts().get(at));
        let i = &engine.instruments()[instrument as usize];
        row.push(name(&i.symbol));
        row.extend(lots.map(|lots| json!(i.amount(lots).to_string())));
        row
    });
    (&["firm", "account", "symbol", "position", "buying", "selling"], rows)
}

fn orders(
    engine: &Engine,
    page: &mut Page,
    owners: Range<u32>,
    of: impl Fn(u32) -> OrdersOf,
) -> Table {
    let numbers = OrderNumbers::of(Some(engine));
    let from = |at, first| orders_from(engine, of(at), first);
    let rows = page.of_orders(
        owners,
        from,
        |(_, order, _)| order.id.0,
        |(at, order, cl_ord_id)| {
            open_order(engine, numbers, &engine.sessions()[at.place()].comp_id, order, cl_ord_id)
        },
    );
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
        "webOrderId",
    ];
    (columns, rows)
}

fn open_order(
    engine: &Engine,
    numbers: OrderNumbers,
    comp_id: &[u8],
    order: &Order,
    cl_ord_id: &[u8],
) -> Vec<Value> {
    let i = &engine.instruments()[order.instrument.0 as usize];
    let account = engine.risk().accounts().get(engine.account_of_order(order));
    let price = |ticks: i64| (ticks != 0).then(|| decimal(i.price(ticks).into()));
    vec![
        name(comp_id),
        name(&account.name),
        json!(order.id.0),
        name(cl_ord_id),
        name(&i.symbol),
        json!(order.side.schema_name()),
        json!(order.ord_type.schema_name()),
        json!(order.time_in_force.schema_name()),
        json!(price(order.ticks).filter(|_| !order.is_market())),
        json!(price(engine.stop_ticks(order))),
        json!(decimal(i.qty(order.lots).into())),
        json!(decimal(i.qty(order.filled_lots).into())),
        json!((order.display_lots != 0).then(|| decimal(i.qty(order.display_lots).into()))),
        json!(numbers.number(order.id)),
    ]
}

/// The account `FIRM/NAME`. Without a firm the number is left out, as in `/CLIENT1`.
pub(crate) fn account(engine: &Engine, whose: &str) -> Result<u32, String> {
    let (number, account) = whose.split_once('/').unwrap_or(("", whose));
    let accounts = engine.risk().accounts();
    let account = fill_text(account.as_bytes());
    let in_firm = |firm| accounts.find(firm, &account?);
    let found = match number {
        "" => accounts
            .firms()
            .iter()
            .map(|f| f.number)
            .filter(|n| n & OWN_FIRM != 0)
            .find_map(in_firm),
        number => number.parse().ok().and_then(in_firm),
    };
    found.ok_or_else(|| {
        format!("there is no account {whose}; an account is FIRM/NAME, as in 1/MAIN")
    })
}

fn session(engine: &Engine, name: &str) -> Result<SessionIndex, String> {
    let found = fill_text(name.as_bytes()).and_then(|comp_id| engine.find_session(&comp_id));
    found.ok_or_else(|| format!("there is no session {name}"))
}

fn owner(engine: &Engine, account: &Account) -> Vec<Value> {
    vec![firm(engine.risk().accounts().firm(account.firm).number), name(&account.name)]
}

/// A session without a firm has one of its own, which has no number for people.
pub(crate) fn firm(number: u32) -> Value {
    if number & OWN_FIRM == 0 { json!(number) } else { Value::Null }
}

pub fn name(padded: &[u8]) -> Value {
    json!(String::from_utf8_lossy(text(padded)))
}

fn decimal(units: i128) -> String {
    scaled(units, -8)
}

pub(crate) fn scaled(mantissa: i128, exponent: i8) -> String {
    Decimal { mantissa, exponent }.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    /// Group n has n % 4 rows. Returns a page of two, the next cursor, and the groups read.
    fn page_from(first: usize) -> (Vec<Vec<Value>>, Option<usize>, u32) {
        let mut page = Page::new(Cursor { rows: first, order: 0 }, 2);
        let read = Cell::new(0);
        let items_of = |group| {
            read.set(read.get() + 1);
            (0..group % 4).map(move |item| [group, item])
        };
        let mut rows = page.of_groups(5..200, items_of, |item| vec![json!(item)]);
        let next = (rows.len() > 2).then_some(page.next.rows);
        rows.truncate(2);
        (rows, next, read.get())
    }

    #[test]
    fn a_cursor_gives_the_page_of_a_row_count_without_reading_earlier_groups() {
        let mut cursor = Some(0);
        let mut count = 0;
        while let Some(first) = cursor {
            let (rows, next, read) = page_from(first);
            assert_eq!(rows, page_from(count).0);
            assert!(read <= 4, "{read} groups for the rows from {count} on");
            cursor = next;
            count += rows.len();
        }
        assert_eq!(count, (5..200).map(|group| group % 4).sum::<usize>());
    }

    /// A page of ten from two sessions of 1000 orders, without the order `ended`. Returns its ids,
    /// the next cursor, and the orders read.
    fn orders_page(after: Option<&str>, ended: u64) -> (Vec<u64>, Option<String>, usize) {
        let mut page = Page::new(Cursor::parse(after).unwrap(), 10);
        let read = Cell::new(0);
        let from = |group: u32, first: Option<OrderId>| {
            let end = u64::from(group + 1) * 1000;
            let start = first.map_or(end - 999, |id| id.0);
            let ids = (start..=end).filter(move |id| *id != ended);
            (start != ended).then(|| ids.inspect(|_| read.set(read.get() + 1)))
        };
        let rows = page.of_orders(0..2, from, |id| *id, |id| vec![json!(id)]);
        let ids = rows.iter().take(10).map(|row| row[0].as_u64().unwrap()).collect();
        (ids, (rows.len() > 10).then(|| page.next.text()), read.get())
    }

    #[test]
    fn a_page_of_orders_reads_only_its_own_rows_at_any_offset() {
        let mut after = Some("0".to_owned());
        let mut all = Vec::new();
        while after.is_some() {
            let (ids, next, read) = orders_page(after.as_deref(), 0);
            assert!(read <= 11, "{read} orders read after {}", all.len());
            all.extend(ids);
            after = next;
        }
        assert!(all.into_iter().eq(1..=2000));
    }

    #[test]
    fn a_cursor_whose_order_has_ended_counts_rows() {
        let (_, next, _) = orders_page(Some("1490"), 0);
        assert_eq!(orders_page(next.as_deref(), 1501).0, Vec::from_iter(1502..1512));
        assert!(Cursor::parse(Some("-1")).is_err());
    }
}
