//! The views that show the tables of `facts/stored.rs` as those of `facts/tables.rs`, and after
//! them those of `views.sql`.
//!
//! A migration replaces each view, and the views of users may depend on them, so columns can only
//! be appended. Every expression is cast, so that it has the type of the earlier table's column.

use crate::database::Dialect;
use crate::facts::codes::{SELF_TRADES, SIDES, STATUSES, TIMES_IN_FORCE, TYPES};
use crate::facts::stored::NO_PRICE;
use crate::facts::tables::EXECUTIONS;
use admin::order_numbers::OrderNumbers;

/// The views that were tables up to version 4.
pub(super) const FORMER_TABLES: [&str; 5] =
    ["orders", "fills", "executions", "ledger", "trading_days"];

/// Creates or replaces all views.
pub(super) fn all(dialect: Dialect) -> String {
    let queries = [orders(), fills(), executions(), ledger(dialect), TRADING_DAYS.into()];
    let base = FORMER_TABLES.into_iter().zip(queries.iter().map(String::as_str));
    let create = |(name, sql)| match dialect {
        Dialect::Postgres => format!("CREATE OR REPLACE VIEW {name} AS {sql};\n"),
        Dialect::Sqlite => format!("DROP VIEW IF EXISTS {name}; CREATE VIEW {name} AS {sql};\n"),
    };
    base.chain(derived()).map(create).collect()
}

/// Name and query of each view of `views.sql`.
pub(super) fn derived<'a>() -> impl Iterator<Item = (&'a str, &'a str)> {
    let views = include_str!("views.sql").split("\nVIEW ").skip(1);
    views.map(|view| view.trim_end().trim_end_matches(';').split_once(" AS").expect("a view"))
}

/// SQL for the `orderId` that the web API gives an order.
pub(crate) fn web_order_id(order_id: &str) -> String {
    number(&format!("(SELECT {} FROM numbering)", OrderNumbers::sql(order_id)))
}

fn number(sql: &str) -> String {
    format!("CAST({sql} AS BIGINT)")
}

fn text(sql: &str) -> String {
    format!("CAST({sql} AS TEXT)")
}

/// The first of these numbers that is not null.
fn first(numbers: &str) -> String {
    number(&format!("COALESCE({numbers})"))
}

/// Each expression has the name of its column after it; an empty one is the column itself.
fn select(columns: &[(String, &str)]) -> String {
    let column = |(sql, name): &(String, &str)| match sql.is_empty() {
        true => (*name).to_owned(),
        false => format!("{sql} AS {name}"),
    };
    format!("SELECT {}", columns.iter().map(column).collect::<Vec<_>>().join(",\n    "))
}

const SAME: String = String::new();

fn orders() -> String {
    let columns = [
        (SAME, "order_id"),
        (number("session"), "session"),
        (SAME, "account"),
        (SAME, "instrument"),
        (text("COALESCE(last_cl_ord_id, cl_ord_id)"), "cl_ord_id"),
        (SIDES.decoded("side"), "side"),
        (TYPES.decoded("COALESCE(last_type, type)"), "type"),
        (TIMES_IN_FORCE.decoded("COALESCE(last_time_in_force, time_in_force)"), "time_in_force"),
        (first("last_price_e8, price_e8"), "price_e8"),
        (first("last_stop_price_e8, stop_price_e8"), "stop_price_e8"),
        (first("last_quantity_e8, quantity_e8"), "quantity_e8"),
        (first("filled_e8, last_quantity_e8, quantity_e8"), "filled_e8"),
        (first("average_price_e8, price_e8"), "average_price_e8"),
        (STATUSES.decoded("status"), "status"),
        (SAME, "reason"),
        (SAME, "entered_ns"),
        (first("changed_ns, entered_ns"), "changed_ns"),
        (first("changed_seq, entered_seq"), "changed_seq"),
        (number("conditions"), "conditions"),
        (SAME, "display_e8"),
        (SAME, "trailing_bps"),
        (SELF_TRADES.decoded("self_trade"), "self_trade"),
        (SAME, "list_order_id"),
        (SAME, "list_type"),
        (SAME, "list_id"),
        (web_order_id("order_id"), "web_order_id"),
    ];
    select(&columns) + " FROM orders_stored"
}

fn fills() -> String {
    let same = [
        "trade_id",
        "side",
        "seq",
        "time_ns",
        "instrument",
        "price_e8",
        "quantity_e8",
        "order_id",
        "account",
    ];
    let others = [
        (first("fee_e8, 0"), "fee_e8"),
        (number("is_taker"), "is_taker"),
        (number("is_auction"), "is_auction"),
        (text("COALESCE(fee_asset, quote)"), "fee_asset"),
        (SAME, "cl_ord_id"),
        (web_order_id("order_id"), "web_order_id"),
    ];
    select(&[&same.map(|name| (SAME, name))[..], &others].concat()) + " FROM fills_stored"
}

fn executions() -> String {
    let of_order = |column: &str| match column {
        "seq" => "entered_seq".into(),
        "time_ns" => "entered_ns".into(),
        "what" => text("'new'"),
        "status" => text("'New'"),
        "filled_e8" => number("0"),
        "side" => SIDES.decoded(column),
        "average_price_e8" | "trade_id" => number("NULL"),
        _ => of_both(column),
    };
    let of_fill = |column: &str| match column {
        "what" => text("'trade'"),
        "status" => STATUSES.decoded(column),
        "quantity_e8" => first("order_quantity_e8, filled_e8, quantity_e8"),
        "filled_e8" => first("filled_e8, quantity_e8"),
        "price_e8" => number(&format!("NULLIF(COALESCE(order_price_e8, price_e8), {NO_PRICE})")),
        "stop_price_e8" => number("NULL"),
        "average_price_e8" => first("average_price_e8, price_e8"),
        _ => of_both(column),
    };
    let list = |of: &dyn Fn(&str) -> String| {
        select(&Vec::from_iter(EXECUTIONS.columns.iter().map(|it| (of(it.name), it.name))))
    };
    format!(
        "{} FROM executions_stored
         UNION ALL SELECT * FROM ({} FROM orders_stored) entered WHERE exec_id IS NOT NULL
         UNION ALL SELECT * FROM ({} FROM fills_stored) traded WHERE exec_id IS NOT NULL",
        list(&|_| SAME),
        list(&of_order),
        list(&of_fill)
    )
}

fn of_both(column: &str) -> String {
    match column {
        "session" => number(column),
        "reason" => text("NULL"),
        "type" => TYPES.decoded(column),
        "time_in_force" => TIMES_IN_FORCE.decoded(column),
        _ => SAME,
    }
}

/// An amount of 0 has no entry.
fn ledger(dialect: Dialect) -> String {
    let amount = |sql: &str| match dialect {
        Dialect::Postgres => format!("CAST({sql} AS NUMERIC(39))"),
        // Without a column's affinity, in every part. Otherwise no index is used.
        Dialect::Sqlite => format!("+({sql})"),
    };
    let of_fill = |step: &str, account: &str, asset: &str, sum: &str, cause: &str| {
        let (entry, cause) = (number(&format!("entry + {step}")), text(cause));
        format!(
            "\nUNION ALL SELECT seq, {entry}, time_ns, {account}, {asset}, {}, {cause}, trade_id
             FROM fills_stored WHERE entry IS NOT NULL AND {sum} <> 0",
            amount(sum)
        )
    };
    let bought = "CASE side WHEN 'Buy' THEN quantity_e8 ELSE -quantity_e8 END";
    let (of_fee, paid) =
        (text("COALESCE(fee_asset, quote)"), "CASE paid_e8 WHEN 0 THEN 0 ELSE 1 END");
    format!(
        "SELECT seq, entry, time_ns, account, asset, {} AS amount_e8, cause, trade_id FROM ledger_stored",
        amount("amount_e8")
    ) + &of_fill("0", "account", "base", bought, "'trade'")
        + &of_fill("1", "account", "quote", "paid_e8", "'trade'")
        + &of_fill(&format!("1 + {paid}"), "account", &of_fee, "-fee_e8", "'fee'")
        + &of_fill(&format!("2 + {paid}"), &number("0"), &of_fee, "fee_e8", "'fee'")
}

/// A date ends once. If the calendar is changed so that it would end again, the next day goes on.
const TRADING_DAYS: &str = "
SELECT e.day, e.ends_ns, COALESCE(p.changed_seq, e.last_seq) AS changed_seq, 1 AS is_sealed, e.last_seq, e.accounts
    FROM day_ends e LEFT JOIN trading_days_stored p ON p.day = e.day
    WHERE NOT EXISTS (SELECT 1 FROM day_ends x WHERE x.day >= e.day AND x.ends_ns < e.ends_ns)
UNION ALL SELECT day, ends_ns, changed_seq, 0, NULL, NULL FROM trading_days_stored
    WHERE day > (SELECT COALESCE(MAX(day), '') FROM day_ends)";
