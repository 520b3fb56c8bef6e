//! The views that show the tables of `facts/stored.rs` as those of `facts/tables.rs`, and after
//! them those of `views.sql`.
//!
//! An upgrade replaces each view, and the views of users may depend on them, so columns can only
//! be appended. Every expression is cast, so that it has the type of the plain table's column.
//!
//! PostgreSQL passes joins and orderings on to the parts of a union only if those have no WHERE.
//! So its unions are filtered as a whole.

use super::{trading_days, triggers};
use crate::config::Layout;
use crate::database::{Database, Dialect};
use crate::facts::codes::{SELF_TRADES, SIDES, STATUSES, TIMES_IN_FORCE, TYPES};
use crate::facts::stored::NO_PRICE;
use crate::facts::tables::{EXECUTIONS, LEDGER};
use crate::failure::Failure;
use admin::order_numbers::OrderNumbers;
use problems::ProblemKind;

/// The column `cl_ord_id` of `orders`. It has an index.
pub(super) const LATEST_CL_ORD_ID: &str = "CAST(COALESCE(last_cl_ord_id, cl_ord_id) AS TEXT)";
/// The stored fills that yield entries of the ledger, and those that yield fees. Each condition has
/// a partial index, so that a reader of the ledger skips the other fills.
pub(super) const HAS_ENTRIES: &str = "entry IS NOT NULL";
pub(super) const HAS_FEE: &str = "entry IS NOT NULL AND fee_e8 <> 0";

/// Name and query of each view that is a table in the plain layout.
pub(crate) fn of_compact_layout(dialect: Dialect) -> [(&'static str, String); 5] {
    [
        ("orders", orders()),
        ("fills", fills()),
        ("executions", executions(dialect)),
        ("ledger", ledger(dialect)),
        ("trading_days", trading_days::query(Layout::Compact)),
    ]
}

/// Creates or replaces a view. It keeps the options and triggers that a user has given it.
pub(crate) fn replace(database: &mut dyn Database, name: &str, query: &str) -> Result<(), Failure> {
    if database.dialect() == Dialect::Sqlite {
        let sql = format!("DROP VIEW IF EXISTS {name}; CREATE VIEW {name} AS {query}");
        return triggers::suspended(database, name, |database| database.execute(&sql));
    }
    let options = database.texts(&format!(
        "SELECT 'WITH (' || array_to_string(reloptions, ', ') || ')' FROM pg_class
         WHERE oid = to_regclass('{name}') AND reloptions IS NOT NULL"
    ))?;
    database.execute(&format!("CREATE OR REPLACE VIEW {name} {} AS {query}", options.concat()))
}

/// As [`replace`], within a transaction. A view to which a user has added a column stays as it is.
pub(crate) fn update(database: &mut dyn Database, name: &str, query: &str) -> Result<(), Failure> {
    let before = database.columns_of(name)?;
    let named = |failure: Failure| match failure.is_lock_timeout() {
        true => failure,
        false => Failure::Away(format!("the view {name} cannot be replaced: {failure}")),
    };
    if !before.is_empty() {
        database.execute(&format!("CREATE VIEW {name}_next AS {query}")).map_err(named)?;
        let after = database.columns_of(&format!("{name}_next"))?;
        database.execute(&format!("DROP VIEW {name}_next"))?;
        if let Some(column) = before.iter().find(|column| !after.contains(column)) {
            let text = format!(
                "the view {name} keeps its definition, because it has the user's column {column}"
            );
            ProblemKind::SetupIsLimited.raise(format!("view {name}"), text);
            return Ok(());
        }
    }
    replace(database, name, query).map_err(named)
}

/// Name and query of each view of `views.sql`.
pub(super) fn derived<'a>() -> impl Iterator<Item = (&'a str, &'a str)> {
    let views = include_str!("views.sql").split("\nVIEW ").skip(1);
    views.map(|view| view.trim_end().trim_end_matches(';').split_once(" AS").expect("a view"))
}

/// The views of `views.sql`, in the form that finds the indexes of a layout.
pub(crate) fn derived_for(
    layout: Layout,
    dialect: Dialect,
) -> impl Iterator<Item = (&'static str, String)> {
    derived().map(move |(name, query)| match (name, layout, dialect) {
        // SQLite does not move a join into the union `ledger` if the reader sorts by a column that
        // it does not select. An empty second part keeps the reader's ORDER BY away from the join.
        ("statement", Layout::Compact, Dialect::Sqlite) => {
            (name, format!("{query}\n    UNION ALL {query} AND 0"))
        }
        _ => (name, query.into()),
    })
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
        (LATEST_CL_ORD_ID.into(), "cl_ord_id"),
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

fn executions(dialect: Dialect) -> String {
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
    if dialect == Dialect::Postgres {
        return format!(
            "SELECT * FROM ({} FROM executions_stored UNION ALL {} FROM orders_stored
             UNION ALL {} FROM fills_stored) reports WHERE exec_id IS NOT NULL",
            list(&|_| SAME),
            list(&of_order),
            list(&of_fill)
        );
    }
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
    let of_fill = |step: &str, account: &str, asset: &str, sum: &str, cause: &str, exists: &str| {
        let entry = number(&format!("entry + {step}"));
        let part = format!(
            "\nUNION ALL SELECT seq, {entry}, time_ns, {account}, {asset}, {}, {}, trade_id",
            amount(sum),
            text(cause)
        );
        match dialect {
            Dialect::Postgres => format!("{part}, {exists} FROM fills_stored"),
            Dialect::Sqlite => format!("{part} FROM fills_stored WHERE {exists}"),
        }
    };
    let bought = "CASE side WHEN 'Buy' THEN quantity_e8 ELSE -quantity_e8 END";
    let has_payment = format!("{HAS_ENTRIES} AND paid_e8 <> 0");
    let payments = "CASE paid_e8 WHEN 0 THEN 0 ELSE 1 END";
    let fee_asset = text("COALESCE(fee_asset, quote)");
    let of_fills = [
        of_fill("0", "account", "base", bought, "'trade'", HAS_ENTRIES),
        of_fill("1", "account", "quote", "paid_e8", "'trade'", &has_payment),
        of_fill(&format!("1 + {payments}"), "account", &fee_asset, "-fee_e8", "'fee'", HAS_FEE),
        of_fill(&format!("2 + {payments}"), &number("0"), &fee_asset, "fee_e8", "'fee'", HAS_FEE),
    ]
    .concat();
    let stored = format!(
        "SELECT seq, entry, time_ns, account, asset, {} AS amount_e8, cause, trade_id",
        amount("amount_e8")
    );
    match dialect {
        Dialect::Postgres => format!(
            "SELECT {} FROM ({stored}, true AS is_entry FROM ledger_stored {of_fills}) entries WHERE is_entry",
            LEDGER.column_list()
        ),
        Dialect::Sqlite => format!("{stored} FROM ledger_stored {of_fills}"),
    }
}
