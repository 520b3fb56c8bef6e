//! The indexes of each layout. `crate::indexes` has the expressions by which queries use them.
//!
//! An index keeps its name and definition for good, because an upgrade only adds the missing ones.
//! Of an order's columns that change, only `cl_ord_id` is indexed, so PostgreSQL applies a fill
//! without writing to an index. A query must repeat the condition of a partial index.

use super::views::{HAS_ENTRIES, HAS_FEE, LATEST_CL_ORD_ID};
use crate::config::Layout;
use crate::database::Dialect;
use crate::indexes::{FILL_KEY, ORDER_KEY};

const IN_LIST: &str = "list_order_id IS NOT NULL";
const FIRST_OF_LIST: &str = "list_order_id = order_id";
/// The column `day` of the views.
const DAY: &str = "(time_ns / 86400000000000)";
/// Those that only an upgraded database has.
const EARLIER_NAMES: [&str; 4] =
    ["orders_by_entry", "orders_of_list", "executions_of_order", "executions_by_name"];

pub(super) struct Index {
    name: &'static str,
    definition: String,
}

impl Index {
    pub(super) fn statement(&self) -> String {
        format!("CREATE INDEX IF NOT EXISTS {} ON {}", self.name, self.definition)
    }
}

fn index(name: &'static str, definition: impl Into<String>) -> Index {
    Index { name, definition: definition.into() }
}

/// For a value that rises as rows are appended. In PostgreSQL it takes next to no space.
fn by_range(name: &'static str, table: &str, value: &str, dialect: Dialect) -> Index {
    let options = "pages_per_range = 32, autosummarize = on";
    match dialect {
        Dialect::Postgres => index(name, format!("{table} USING BRIN ({value}) WITH ({options})")),
        Dialect::Sqlite => index(name, format!("{table} ({value})")),
    }
}

/// Creates each index of a layout, if it is missing.
pub(crate) fn statements(layout: Layout, dialect: Dialect) -> impl Iterator<Item = String> {
    all(layout, dialect).map(|index| index.statement())
}

/// The names of all our indexes that a plain database can have.
pub(super) fn plain_names(dialect: Dialect) -> Vec<&'static str> {
    all(Layout::Plain, dialect).map(|index| index.name).chain(EARLIER_NAMES).collect()
}

fn all(layout: Layout, dialect: Dialect) -> impl Iterator<Item = Index> {
    let executions = layout.executions().name;
    let ledger = layout.ledger().name;
    let of_orders_and_fills = match layout {
        Layout::Plain => of_plain_tables(dialect),
        Layout::Compact => of_typed_tables(dialect),
    };
    of_orders_and_fills.into_iter().chain([
        index("executions_by_order", format!("{executions} (order_id)")),
        index("executions_by_cl_ord_id", format!("{executions} (cl_ord_id)")),
        by_range("executions_by_time", executions, "time_ns", dialect),
        index("ledger_of_account", format!("{ledger} (account, asset)")),
        index("ledger_of_trade", format!("{ledger} (trade_id) WHERE trade_id IS NOT NULL")),
        by_range("ledger_by_time", ledger, "time_ns", dialect),
        index("movements_by_account", format!("{ledger} (account, seq) WHERE trade_id IS NULL")),
        index("holds_by_account", "bookings (from_account, seq) WHERE kind IN ('hold', 'release')"),
        index("bookings_by_time", "bookings (time_ns)"),
        index("busts_by_time", "busts (time_ns)"),
        index("position_changes_by_time", "position_changes (time_ns)"),
        index("regulatory_fields_by_order", "regulatory_fields (order_id)"),
        index("regulatory_fields_by_time", "regulatory_fields (time_ns)"),
        index("accounts_by_name", "accounts (firm, name)"),
        index("sessions_by_account", "session_accounts (account)"),
        index("day_ends_by_day", "day_ends (day)"),
    ])
}

fn of_plain_tables(dialect: Dialect) -> Vec<Index> {
    vec![
        index("orders_of_session", "orders (session, order_id)"),
        index("orders_of_account", "orders (account, order_id)"),
        index("orders_of_account_by_time", format!("orders (account, {ORDER_KEY})")),
        index("orders_of_account_by_instrument", "orders (account, instrument, order_id)"),
        index("orders_of_cl_ord_id", "orders (cl_ord_id)"),
        index("orders_of_web_order_id", "orders (web_order_id)"),
        index("orders_in_list", format!("orders (list_order_id) WHERE {IN_LIST}")),
        index(
            "lists_of_account_by_time",
            format!("orders (account, entered_ns) WHERE {FIRST_OF_LIST}"),
        ),
        index("lists_of_account", format!("orders (account, order_id) WHERE {FIRST_OF_LIST}")),
        index("lists_of_list_id", format!("orders (list_id) WHERE {FIRST_OF_LIST}")),
        index("fills_of_account", "fills (account, trade_id)"),
        index("fills_of_account_by_instrument", format!("fills (account, {FILL_KEY})")),
        index("fills_of_instrument", "fills (instrument, trade_id)"),
        index("fills_of_order", "fills (order_id)"),
        by_range("fills_of_time", "fills", "time_ns", dialect),
        by_range("fills_of_day", "fills", DAY, dialect),
    ]
}

/// Those of `orders_stored` and `fills_stored`.
pub(super) fn of_typed_tables(dialect: Dialect) -> Vec<Index> {
    let mut all = vec![
        index("orders_by_time", format!("orders_stored (account, {ORDER_KEY})")),
        index("orders_by_id", "orders_stored (account, instrument, order_id)"),
        index("orders_by_name", "orders_stored (cl_ord_id)"),
        index("orders_by_latest_name", format!("orders_stored (({LATEST_CL_ORD_ID}))")),
        index("orders_by_session", "orders_stored ((CAST(session AS BIGINT)))"),
        index("orders_by_list", format!("orders_stored (list_order_id) WHERE {IN_LIST}")),
        index(
            "lists_by_time",
            format!("orders_stored (account, entered_ns) WHERE {FIRST_OF_LIST}"),
        ),
        index("lists_by_id", format!("orders_stored (account, order_id) WHERE {FIRST_OF_LIST}")),
        index("lists_by_name", format!("orders_stored (list_id) WHERE {FIRST_OF_LIST}")),
        index("fills_by_account", format!("fills_stored (account, {FILL_KEY})")),
        index("fills_by_instrument", "fills_stored (instrument, trade_id)"),
        index("fills_by_order", "fills_stored (order_id)"),
        by_range("fills_by_seq", "fills_stored", "seq", dialect),
        index("fills_with_entries", format!("fills_stored (seq) WHERE {HAS_ENTRIES}")),
        by_range("fills_by_time", "fills_stored", "time_ns", dialect),
        by_range("fills_by_day", "fills_stored", DAY, dialect),
    ];
    all.extend(match dialect {
        // In a database of version 5, the names of SQLite's indexes belong to unordered ones.
        Dialect::Postgres => vec![
            index("orders_in_exec_id_order", "orders_stored (exec_id)"),
            index("fills_in_exec_id_order", "fills_stored (exec_id)"),
            // Where fees are rare, this index also serves the statement of one account.
            index("fills_with_fees", format!("fills_stored (seq, account) WHERE {HAS_FEE}")),
            index("fills_by_trade", "fills_stored (trade_id)"),
        ],
        Dialect::Sqlite => vec![
            index("orders_by_exec_id", "orders_stored (exec_id)"),
            index("fills_by_exec_id", "fills_stored (exec_id)"),
            index("fills_with_fees", format!("fills_stored (seq) WHERE {HAS_FEE}")),
        ],
    });
    all
}
