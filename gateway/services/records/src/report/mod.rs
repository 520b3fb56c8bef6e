//! End-of-day reports for each member, from a database: trades, positions, fees and balances.
//!
//! The sums at the end of a day are the current ones less what came later. All queries see one
//! snapshot of the database, so the recorder may run. Next: `sheet.rs`.

mod day;
mod sheet;

use crate::config::Config;
use crate::database::{Database, Dialect};
use crate::facts::Row;
use crate::facts::table::{FromRow, decimal, timestamp};
use crate::facts::tables::{FILLS, Fill};
use crate::failure::Failure;
use crate::stores::sql::{LONG_TIMEOUT, VERSION, connection, schema};
use anyhow::{Context, ensure};
use day::Day;
use jiff::civil::Date;
use sheet::{Sheets, text};
use std::collections::HashMap;
use std::path::{Path, PathBuf};

/// What was written.
#[derive(Clone, Debug)]
pub struct Report {
    /// It has a folder for each member.
    pub directory: PathBuf,
    /// Members.
    pub members: usize,
    /// The time at which the report ends, if the day has not ended in the database.
    pub partial_until: Option<jiff::Timestamp>,
}

/// Writes the report of a trading day into `out/DAY`, in place of an earlier one.
///
/// # Errors
/// The database does not have the whole day, or a file cannot be written.
pub fn write(
    config: &Config,
    store: Option<&str>,
    date: Date,
    out: &Path,
) -> anyhow::Result<Report> {
    let store = config.databases(store)?[0];
    let mut database = connection::open(store).with_context(|| store.name.clone())?;
    let database = &mut *database;
    ensure!(schema::version(database)? == VERSION, "{}: start the recorder first", store.name);
    database.set_timeout(LONG_TIMEOUT)?;
    database.execute(match database.dialect() {
        Dialect::Postgres => "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY",
        Dialect::Sqlite => "BEGIN",
    })?;
    let day = Day::find(database, date).with_context(|| format!("{}: {date}", store.name))?;
    let firms: Vec<(u32,)> = database.all("SELECT DISTINCT firm FROM accounts")?;
    let firms: Vec<u32> = firms.into_iter().map(|(firm,)| firm).collect();
    let (directory, unfinished) = (out.join(date.to_string()), out.join(format!(".{date}")));
    let write_all = |database: &mut dyn Database| -> Result<(), Failure> {
        remove_if_exists(&unfinished)?;
        std::fs::create_dir_all(&unfinished)?;
        for (name, header, write) in SHEETS {
            let mut sheets = Sheets::create(&unfinished, &firms, name, header)?;
            write(database, &day, &mut sheets)?;
            sheets.finish()?;
        }
        remove_if_exists(&directory)?;
        Ok(std::fs::rename(&unfinished, &directory)?)
    };
    write_all(database).with_context(|| directory.display().to_string())?;
    Ok(Report { directory, members: firms.len(), partial_until: day.partial_until.map(timestamp) })
}

fn remove_if_exists(directory: &Path) -> std::io::Result<()> {
    if directory.exists() { std::fs::remove_dir_all(directory) } else { Ok(()) }
}

type WriteSheet = fn(&mut dyn Database, &Day, &mut Sheets) -> Result<(), Failure>;

const SHEETS: [(&str, &str, WriteSheet); 4] = [
    (
        "trades",
        "time,event,trade_id,account,symbol,side,price,quantity,value,fee,fee_asset,liquidity,order_id,cl_ord_id",
        trades,
    ),
    ("positions", "account,symbol,opening,change,closing", positions),
    ("fees", "account,symbol,fee_asset,fills,fee", fees),
    ("balances", "account,asset,opening,trades,fees,other,closing", balances),
];

/// The fills of the day, and the busts of the day with the opposite amounts, as a subquery.
fn fills_and_busts(day: &Day) -> String {
    let columns: Vec<_> = FILLS.columns.iter().map(|column| format!("f.{}", column.name)).collect();
    let (columns, [of_fill, of_bust]) = (columns.join(", "), ["f", "x"].map(|it| day.contains(it)));
    format!(
        "(SELECT {columns}, f.time_ns AS event_ns, 1 AS sign FROM fills f WHERE {of_fill} UNION ALL
          SELECT {columns}, x.time_ns, -1 FROM busts x JOIN fills f ON f.trade_id = x.trade_id WHERE {of_bust}) e
         JOIN accounts a ON a.account = e.account JOIN instruments i ON i.instrument = e.instrument"
    )
}

fn trades(database: &mut dyn Database, day: &Day, to: &mut Sheets) -> Result<(), Failure> {
    let sql = format!(
        "SELECT e.*, a.firm, a.name, i.symbol, o.cl_ord_id FROM {}
         LEFT JOIN orders o ON o.order_id = e.order_id ORDER BY a.firm, e.event_ns, e.trade_id, e.side",
        fills_and_busts(day)
    );
    database.each(&sql, |mut row: Row| {
        let [names, event] = [2, 0].map(|after| row.split_off(FILLS.columns.len() + after));
        let typed = || {
            let names: (u32, String, String, Option<String>) = FromRow::from_row(names)?;
            Some((Fill::from_row(row)?, <(u64, i128)>::from_row(event)?, names))
        };
        let (fill, (time_ns, sign), (firm, account, symbol, cl_ord_id)) =
            typed().ok_or(Failure::Away("a fill has an unexpected value".into()))?;
        let liquidity = match (fill.is_auction, fill.is_taker) {
            (true, _) => "auction",
            (_, true) => "taker",
            (_, false) => "maker",
        };
        let cells = [
            format!("{:.9}", timestamp(time_ns)),
            if sign > 0 { "trade" } else { "bust" }.into(),
            fill.trade_id.to_string(),
            text(&account),
            text(&symbol),
            fill.side.clone(),
            decimal(fill.price_e8),
            decimal(sign * i128::from(fill.quantity_e8)),
            decimal(sign * fill.value_e8()),
            decimal(sign * i128::from(fill.fee_e8)),
            text(&fill.fee_asset.unwrap_or_default()),
            liquidity.into(),
            fill.order_id.to_string(),
            text(&cl_ord_id.unwrap_or_default()),
        ];
        Ok(to.add(firm, &cells)?)
    })
}

fn fees(database: &mut dyn Database, day: &Day, to: &mut Sheets) -> Result<(), Failure> {
    let sql = format!(
        "SELECT a.firm, a.name, i.symbol, COALESCE(e.fee_asset, i.quote), SUM(e.sign), {}(e.sign * e.fee_e8)
         FROM {} GROUP BY 1, 2, 3, 4 ORDER BY 1, 2, 3, 4",
        database.dialect().total(),
        fills_and_busts(day)
    );
    database.each(
        &sql,
        |(firm, account, symbol, asset, fills, fee): (u32, String, String, String, i64, i128)| {
            Ok(to.add(
                firm,
                &[text(&account), text(&symbol), text(&asset), fills.to_string(), decimal(fee)],
            )?)
        },
    )
}

fn positions(database: &mut dyn Database, day: &Day, to: &mut Sheets) -> Result<(), Failure> {
    let since = format!("WHERE time_ns >= {}", day.begins_ns);
    let movements = format!(
        "(SELECT account, instrument, time_ns, 'other' AS cause,
            CASE WHEN side = 'Buy' THEN quantity_e8 ELSE -quantity_e8 END AS amount_e8 FROM fills {since}
          UNION ALL SELECT account, instrument, time_ns, 'other', quantity_e8 FROM position_changes {since}) m"
    );
    let current =
        "SELECT a.firm, a.name, i.symbol, p.account, CAST(p.instrument AS TEXT), p.quantity_e8
        FROM positions p JOIN accounts a ON a.account = p.account
        JOIN instruments i ON i.instrument = p.instrument ORDER BY 1, 2, 3";
    sums(database, day, (current, "CAST(instrument AS TEXT)", &movements), to, |[.., change]| {
        vec![change]
    })
}

fn balances(database: &mut dyn Database, day: &Day, to: &mut Sheets) -> Result<(), Failure> {
    let movements = format!(
        "ledger WHERE time_ns >= {} AND cause NOT IN ('carried forward', 'opening')",
        day.begins_ns
    );
    let current = "SELECT a.firm, a.name, b.asset, b.account, b.asset, b.amount_e8
        FROM balances b JOIN accounts a ON a.account = b.account ORDER BY 1, 2, 3";
    sums(database, day, (current, "asset", &movements), to, Vec::from)
}

/// Writes opening, changes and closing of each row of `current` that is not all zero. `movements`
/// has the changes since the day began, for an account and a `key`.
fn sums(
    database: &mut dyn Database,
    day: &Day,
    (current, key, movements): (&str, &str, &str),
    to: &mut Sheets,
    shown: fn([i128; 3]) -> Vec<i128>,
) -> Result<(), Failure> {
    // Trades, fees and others of the day, and everything after it.
    let mut moved = HashMap::<(i64, String), [i128; 4]>::new();
    let sql = format!(
        "SELECT account, {key}, CASE WHEN time_ns >= {} THEN 3 WHEN cause IN ('trade', 'bust') THEN 0
            WHEN cause IN ('fee', 'fee of a bust') THEN 1 ELSE 2 END, {}(amount_e8)
         FROM {movements} GROUP BY 1, 2, 3",
        day.ends_ns,
        database.dialect().total()
    );
    database.each(&sql, |(account, key, kind, amount): (i64, String, u32, i128)| {
        moved.entry((account, key)).or_default()[kind as usize] = amount;
        Ok(())
    })?;
    database.each(
        current,
        |(firm, name, label, account, key, now): (u32, String, String, i64, String, i128)| {
            let [changes @ .., later] = moved.remove(&(account, key)).unwrap_or_default();
            let closing = now - later;
            let opening = closing - changes.iter().sum::<i128>();
            if closing != 0 || changes != [0; 3] {
                let amounts =
                    [opening].into_iter().chain(shown(changes)).chain([closing]).map(decimal);
                to.add(
                    firm,
                    &[text(&name), text(&label)].into_iter().chain(amounts).collect::<Vec<_>>(),
                )?;
            }
            Ok(())
        },
    )
}
