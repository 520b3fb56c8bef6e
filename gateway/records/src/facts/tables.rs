//! The tables, once for all databases. `stores/sql/mod.rs` writes their SQL.

use crate::facts::{Row, Value};
use sbe_schemas::Amount;

use Kind::{Number, Sum, Text};
use Merge::{Add, First, Greatest, Key, Last, Least};

/// End of the names of columns with amounts of 10^-8.
pub(crate) const AMOUNT: &str = "_e8";

/// A column that rows of earlier versions lack.
pub(crate) const FEE_ASSET: &str = "fee_asset";

/// A table.
#[derive(Debug)]
pub struct Table {
    /// Its name.
    pub name: &'static str,
    /// Its columns; those of the key are first.
    pub columns: &'static [Column],
    /// Its rows can be deleted day by day; each has a `time_ns`.
    pub by_day: bool,
}

/// A column.
#[derive(Debug)]
pub struct Column {
    /// Its name. Amounts of 10^-8 end in `_e8`, times in nanoseconds since 1970 in `_ns`.
    pub name: &'static str,
    /// What it has.
    pub kind: Kind,
    /// What happens to the old value if a row with the same key comes.
    pub merge: Merge,
}

/// Type of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A whole number of 64 bits.
    Number,
    /// A sum, which may need more.
    Sum,
    /// Text.
    Text,
}

/// How two values become one. An absent value changes nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Merge {
    /// Part of the key.
    Key,
    /// The old one stays.
    First,
    /// The new one.
    Last,
    /// Their sum.
    Add,
    /// The lower one.
    Least,
    /// The higher one.
    Greatest,
}

impl Table {
    /// Number of columns in its key.
    pub fn keys(&self) -> usize {
        self.columns.iter().filter(|column| column.merge == Merge::Key).count()
    }

    /// A row as JSON: amounts are decimals, and ids text, because they need 64 bits.
    pub fn object(&self, row: &Row) -> serde_json::Value {
        let cells = self.columns.iter().zip(row).map(|(column, value)| {
            let name = column.name;
            let value = match value {
                Value::Null => serde_json::Value::Null,
                Value::Text(text) => text.clone().into(),
                Value::Int(mantissa) if name.ends_with(AMOUNT) => {
                    Amount::from_mantissa(*mantissa).to_string().into()
                }
                Value::Int(number) if name.ends_with("_id") => number.to_string().into(),
                Value::Int(number) => {
                    i64::try_from(*number).map_or_else(|_| number.to_string().into(), Into::into)
                }
            };
            (name.strip_suffix(AMOUNT).unwrap_or(name).to_owned(), value)
        });
        serde_json::Value::Object(cells.collect())
    }

    /// The row of such an object; `None`: it is another one.
    pub fn row(&self, object: &serde_json::Value) -> Option<Row> {
        let cell = |column: &Column| {
            let name = column.name;
            let Some(value) = object.get(name.strip_suffix(AMOUNT).unwrap_or(name)) else {
                return (name == FEE_ASSET).then_some(Value::Null);
            };
            Some(match value.as_str() {
                _ if value.is_null() => Value::Null,
                Some(text) if name.ends_with(AMOUNT) => Value::Int(mantissa(text)?),
                Some(text) if column.kind != Text => Value::Int(text.parse().ok()?),
                Some(text) => Value::Text(text.to_owned()),
                None => Value::Int(value.as_i64()?.into()),
            })
        };
        self.columns.iter().map(cell).collect()
    }

    /// Describes these objects: JSON Schema.
    pub fn schema(&self) -> serde_json::Value {
        let properties = self.columns.iter().map(|column| {
            let (name, is_amount) = match column.name.strip_suffix(AMOUNT) {
                Some(name) => (name, true),
                None => (column.name, false),
            };
            let is_text = column.kind == Text || is_amount || name.ends_with("_id");
            let kind = if is_text { "string" } else { "integer" };
            (name.to_owned(), serde_json::json!({"type": [kind, "null"]}))
        });
        let properties: serde_json::Map<_, _> = properties.collect();
        let required: Vec<_> = properties.keys().cloned().collect();
        serde_json::json!({
            "title": self.name, "type": "object", "properties": properties, "required": required,
        })
    }

    /// Rows are only ever added.
    pub fn is_log(&self) -> bool {
        self.columns.iter().all(|column| matches!(column.merge, Merge::Key | Merge::First))
    }
}

/// Units of 10^-8 in a decimal. A sum may be above [`Amount::MAX`], which is a limit of input.
fn mantissa(text: &str) -> Option<i128> {
    let (whole, part) = text.split_once('.').unwrap_or((text, ""));
    format!("{whole}{part:0<8}").parse().ok().filter(|_| part.len() <= 8)
}

const fn column(name: &'static str, kind: Kind, merge: Merge) -> Column {
    Column { name, kind, merge }
}

/// Instruments.
pub static INSTRUMENTS: Table = Table {
    name: "instruments",
    columns: &[
        column("instrument", Number, Key),
        column("symbol", Text, Last),
        column("base", Text, Last),
        column("quote", Text, Last),
        column("tick_e8", Number, Last),
        column("lot_e8", Number, Last),
        column("phase", Text, Last),
        column("changed_seq", Number, Last),
    ],
    by_day: false,
};

/// Accounts, by the number that the log gives them.
pub static ACCOUNTS: Table = Table {
    name: "accounts",
    columns: &[
        column("account", Number, Key),
        column("firm", Number, Last),
        column("name", Text, Last),
        column("funded", Number, Last),
    ],
    by_day: false,
};

/// Sessions of members.
pub static SESSIONS: Table = Table {
    name: "sessions",
    columns: &[
        column("session", Number, Key),
        column("comp_id", Text, Last),
        column("protocol", Text, Last),
        column("firm", Number, Last),
        column("account", Text, Last),
    ],
    by_day: false,
};

/// Orders as they are, or were when they ended.
pub static ORDERS: Table = Table {
    name: "orders",
    columns: &[
        column("order_id", Number, Key),
        column("session", Number, First),
        column("account", Number, First),
        column("instrument", Number, First),
        column("cl_ord_id", Text, Last),
        column("side", Text, First),
        column("type", Text, Last),
        column("time_in_force", Text, Last),
        column("price_e8", Number, Last),
        column("stop_price_e8", Number, Last),
        column("quantity_e8", Number, Last),
        column("filled_e8", Number, Last),
        column("average_price_e8", Number, Last),
        column("status", Text, Last),
        column("reason", Text, Last),
        column("entered_ns", Number, First),
        column("changed_ns", Number, Last),
        column("changed_seq", Number, Last),
    ],
    by_day: false,
};

/// The history of orders: every report that an owner got.
pub static EXECUTIONS: Table = Table {
    name: "executions",
    columns: &[
        column("exec_id", Number, Key),
        column("seq", Number, First),
        column("time_ns", Number, First),
        column("session", Number, First),
        column("order_id", Number, First),
        column("cl_ord_id", Text, First),
        column("what", Text, First),
        column("status", Text, First),
        column("quantity_e8", Number, First),
        column("filled_e8", Number, First),
        column("reason", Text, First),
    ],
    by_day: true,
};

/// Both sides of each trade.
pub static FILLS: Table = Table {
    name: "fills",
    columns: &[
        column("trade_id", Number, Key),
        column("side", Text, Key),
        column("seq", Number, First),
        column("time_ns", Number, First),
        column("instrument", Number, First),
        column("price_e8", Number, First),
        column("quantity_e8", Number, First),
        column("order_id", Number, First),
        column("account", Number, First),
        column("fee_e8", Number, First),
        column("is_taker", Number, First),
        column("is_auction", Number, First),
        column(FEE_ASSET, Text, First),
    ],
    by_day: true,
};

/// Trades that the operator has taken back.
pub static BUSTS: Table = Table {
    name: "busts",
    columns: &[
        column("trade_id", Number, Key),
        column("seq", Number, First),
        column("time_ns", Number, First),
    ],
    by_day: false,
};

/// Every movement of money: for each asset the entries of a sequence add up to zero. Account 0 has
/// the fees, and account -1 stands for the world outside.
pub static LEDGER: Table = Table {
    name: "ledger",
    columns: &[
        column("seq", Number, Key),
        column("entry", Number, Key),
        column("time_ns", Number, First),
        column("account", Number, First),
        column("asset", Text, First),
        column("amount_e8", Sum, First),
        column("cause", Text, First),
        column("trade_id", Number, First),
    ],
    by_day: true,
};

/// The sums of the ledger.
pub static BALANCES: Table = Table {
    name: "balances",
    columns: &[
        column("account", Number, Key),
        column("asset", Text, Key),
        column("amount_e8", Sum, Add),
    ],
    by_day: false,
};

/// Bought less sold.
pub static POSITIONS: Table = Table {
    name: "positions",
    columns: &[
        column("account", Number, Key),
        column("instrument", Number, Key),
        column("quantity_e8", Sum, Add),
    ],
    by_day: false,
};

/// Open, high, low and close of intervals from a second to a day, UTC; `bought_…`: where the
/// buyer's order came last. Busted trades stay in them.
pub static CANDLES: Table = Table {
    name: "candles",
    columns: &[
        column("instrument", Number, Key),
        column("seconds", Number, Key),
        column("begins_ns", Number, Key),
        column("open_e8", Number, First),
        column("high_e8", Number, Greatest),
        column("low_e8", Number, Least),
        column("close_e8", Number, Last),
        column("volume_e8", Sum, Add),
        column("turnover_e8", Sum, Add),
        column("trades", Number, Add),
        column("bought_e8", Sum, Add),
        column("bought_turnover_e8", Sum, Add),
    ],
    by_day: false,
};

/// What auctions did.
pub static AUCTIONS: Table = Table {
    name: "auctions",
    columns: &[
        column("seq", Number, Key),
        column("instrument", Number, Key),
        column("time_ns", Number, First),
        column("price_e8", Number, First),
        column("quantity_e8", Number, First),
    ],
    by_day: false,
};

/// Commands of the operator, and changes of the configuration.
pub static OPERATOR_ACTIONS: Table = Table {
    name: "operator_actions",
    columns: &[
        column("seq", Number, Key),
        column("time_ns", Number, First),
        column("command", Text, First),
        column("fields", Text, First),
    ],
    by_day: false,
};

/// Admin requests with their results. `arguments` and `problems` are JSON.
pub static AUDIT: Table = Table {
    name: "audit",
    columns: &[
        column("seq", Number, Key),
        column("time_ns", Number, First),
        column("request_id", Text, First),
        column("author", Text, First),
        column("command", Text, First),
        column("arguments", Text, First),
        column("result", Text, First),
        column("affected", Number, First),
        column("problems", Text, First),
    ],
    by_day: false,
};

/// What each admin request changed. The values and `effects` are JSON.
pub static AUDIT_CHANGES: Table = Table {
    name: "audit_changes",
    columns: &[
        column("seq", Number, Key),
        column("entry", Number, Key),
        column("kind", Text, First),
        column("name", Text, First),
        column("value_before", Text, First),
        column("value_after", Text, First),
        column("effects", Text, First),
    ],
    by_day: false,
};

/// Ledger entries with the caller's reference. Their movements are in the ledger under `seq`.
pub static BOOKINGS: Table = Table {
    name: "bookings",
    columns: &[
        column("seq", Number, Key),
        column("time_ns", Number, First),
        column("reference", Text, First),
        column("kind", Text, First),
        column("asset", Text, First),
        column("amount_e8", Sum, First),
        column("from_account", Number, First),
        column("to_account", Number, First),
        column("hold", Text, First),
    ],
    by_day: false,
};

/// All tables.
pub static ALL: [&Table; 16] = [
    &INSTRUMENTS,
    &ACCOUNTS,
    &SESSIONS,
    &ORDERS,
    &EXECUTIONS,
    &FILLS,
    &BUSTS,
    &LEDGER,
    &BALANCES,
    &POSITIONS,
    &CANDLES,
    &AUCTIONS,
    &OPERATOR_ACTIONS,
    &AUDIT,
    &AUDIT_CHANGES,
    &BOOKINGS,
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_survives_as_json() {
        let sums = [5, 6, 5, 6, -1_500_000_000, 0, 7, 1, 2].map(|n: i128| Value::Int(n));
        let row =
            [vec![Value::Int(1), Value::Int(60)], vec![Value::Int(9)], sums.to_vec()].concat();
        let row = row[..CANDLES.columns.len()].to_vec();
        let object = CANDLES.object(&row);
        assert_eq!(object["volume"], "-15");
        assert_eq!(CANDLES.row(&object), Some(row));
        let (id, text) = (Value::Int(1 << 60), Value::Text("Buy".into()));
        let fill = [vec![id, text], vec![Value::Null; FILLS.columns.len() - 2]].concat();
        assert_eq!(FILLS.object(&fill)["trade_id"], (1_u64 << 60).to_string());
        assert_eq!(FILLS.row(&FILLS.object(&fill)), Some(fill));
    }
}
