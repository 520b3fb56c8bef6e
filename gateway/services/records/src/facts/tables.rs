//! The tables, once for all stores. Columns are only ever appended; `stores/sql/schema.rs` adds
//! them to existing databases, where earlier rows have null in them.

use crate::facts::table::table;
pub use crate::facts::table::{Column, Kind, Merge, Table};

table! {
    /// Instruments.
    pub static INSTRUMENTS = "instruments", by_day: false;
    struct Instrument {
        instrument: u32 = Key,
        symbol: String = Last,
        base: String = Last,
        quote: String = Last,
        tick_e8: i64 = Last,
        lot_e8: i64 = Last,
        phase: String = Last,
        changed_seq: u64 = Last,
        /// 0: never.
        expires_ns: Option<u64> = Last,
        archived: Option<bool> = Last,
    }
}

table! {
    /// Accounts, by the number that the log gives them.
    pub static ACCOUNTS = "accounts", by_day: false;
    struct Account {
        account: i64 = Key,
        firm: u32 = Last,
        name: String = Last,
        funded: bool = Last,
        changed_seq: u64 = Last,
    }
}

table! {
    /// Sessions of members.
    pub static SESSIONS = "sessions", by_day: false;
    struct Session {
        session: u64 = Key,
        comp_id: String = Last,
        protocol: String = Last,
        firm: u32 = Last,
        account: String = Last,
        changed_seq: u64 = Last,
    }
}

table! {
    /// Orders as they are, or were when they ended.
    pub static ORDERS = "orders", by_day: false;
    struct Order {
        order_id: u64 = Key,
        session: u32 = First,
        account: Option<i64> = First,
        instrument: u32 = First,
        cl_ord_id: String = Last,
        side: String = First,
        r#type: String = Last,
        time_in_force: String = Last,
        price_e8: Option<i64> = Last,
        stop_price_e8: Option<i64> = Last,
        quantity_e8: i64 = Last,
        filled_e8: i64 = Last,
        average_price_e8: i64 = Last,
        status: String = Last,
        reason: Option<String> = Last,
        entered_ns: Option<u64> = First,
        changed_ns: u64 = Last,
        changed_seq: u64 = Last,
        /// The bits of `Conditions`.
        conditions: Option<u32> = First,
        /// Of an iceberg; 0: no longer one.
        display_e8: Option<i64> = Last,
        trailing_bps: Option<i64> = First,
        self_trade: Option<String> = First,
        /// The first order of its list.
        list_order_id: Option<u64> = First,
        list_type: Option<String> = First,
        list_id: Option<String> = First,
    }
}

table! {
    /// The history of orders: every report that an owner got.
    pub static EXECUTIONS = "executions", by_day: true;
    struct Execution {
        exec_id: u64 = Key,
        seq: u64 = First,
        time_ns: u64 = First,
        session: u32 = First,
        order_id: Option<u64> = First,
        cl_ord_id: String = First,
        what: String = First,
        status: String = First,
        quantity_e8: i64 = First,
        filled_e8: i64 = First,
        reason: Option<String> = First,
        instrument: Option<u32> = First,
        account: Option<i64> = First,
        side: Option<String> = First,
        r#type: Option<String> = First,
        time_in_force: Option<String> = First,
        price_e8: Option<i64> = First,
        stop_price_e8: Option<i64> = First,
        average_price_e8: Option<i64> = First,
        /// Of a trade or its bust.
        trade_id: Option<u64> = First,
    }
}

table! {
    /// Both sides of each trade.
    pub static FILLS = "fills", by_day: true;
    struct Fill {
        trade_id: u64 = Key,
        side: String = Key,
        seq: u64 = First,
        time_ns: u64 = First,
        instrument: u32 = First,
        price_e8: i64 = First,
        quantity_e8: i64 = First,
        order_id: u64 = First,
        account: i64 = First,
        fee_e8: i64 = First,
        is_taker: bool = First,
        is_auction: bool = First,
        fee_asset: Option<String> = First,
        /// That of its order at that moment.
        cl_ord_id: Option<String> = First,
    }
}

table! {
    /// Trades that the operator has cancelled.
    pub static BUSTS = "busts", by_day: false;
    struct Bust {
        trade_id: u64 = Key,
        seq: u64 = First,
        time_ns: u64 = First,
        instrument: Option<u32> = First,
        price_e8: Option<i64> = First,
        quantity_e8: Option<i64> = First,
    }
}

table! {
    /// Every movement of money: for each asset the entries of a sequence add up to zero. Account 0
    /// has the fees, -1 stands for the world outside, and -2 for what is in transit between partitions.
    pub static LEDGER = "ledger", by_day: true;
    struct LedgerEntry {
        seq: u64 = Key,
        entry: u64 = Key,
        time_ns: u64 = First,
        account: i64 = First,
        asset: String = First,
        amount_e8: i128 = First,
        cause: String = First,
        trade_id: Option<u64> = First,
    }
}

table! {
    /// The sums of the ledger.
    pub static BALANCES = "balances", by_day: false;
    struct Balance {
        account: i64 = Key,
        asset: String = Key,
        amount_e8: i128 = Add,
    }
}

table! {
    /// Bought less sold.
    pub static POSITIONS = "positions", by_day: false;
    struct NetPosition {
        account: i64 = Key,
        instrument: u32 = Key,
        quantity_e8: i128 = Add,
    }
}

table! {
    /// Changes of positions other than fills: busts, adjustments and gaps.
    pub static POSITION_CHANGES = "position_changes", by_day: false;
    struct PositionChange {
        seq: u64 = Key,
        account: i64 = Key,
        instrument: u32 = Key,
        cause: String = Key,
        time_ns: u64 = Last,
        quantity_e8: i128 = Add,
    }
}

table! {
    /// Open, high, low and close of intervals from a second to a day, UTC; `bought_…`: where the
    /// buyer's order came last. A bust removes its trade.
    pub static CANDLES = "candles", by_day: false;
    struct Candle {
        instrument: u32 = Key,
        seconds: u64 = Key,
        begins_ns: u64 = Key,
        open_e8: i64 = First,
        high_e8: i64 = Greatest,
        low_e8: i64 = Least,
        close_e8: i64 = Last,
        volume_e8: i128 = Add,
        turnover_e8: i128 = Add,
        trades: u64 = Add,
        bought_e8: i128 = Add,
        bought_turnover_e8: i128 = Add,
        first_trade_id: Option<u64> = Least,
        last_trade_id: Option<u64> = Greatest,
    }
}

table! {
    /// What auctions did.
    pub static AUCTIONS = "auctions", by_day: false;
    struct Auction {
        seq: u64 = Key,
        instrument: u32 = Key,
        time_ns: u64 = First,
        price_e8: Option<i64> = First,
        /// `None`: beyond 64 bits.
        quantity_e8: Option<i64> = First,
        /// The same without that limit; `None`: it is beyond, under rules that did not publish it.
        volume_e8: Option<i128> = First,
    }
}

table! {
    /// Commands of the operator, and changes of the configuration.
    pub static OPERATOR_ACTIONS = "operator_actions", by_day: false;
    struct OperatorAction {
        seq: u64 = Key,
        time_ns: u64 = First,
        command: String = First,
        fields: String = First,
        /// `None`: the command had no result yet, or has none of its own.
        result: Option<String> = First,
    }
}

table! {
    /// Admin requests with their results. `arguments` and `problems` are JSON.
    pub static AUDIT = "audit", by_day: false;
    struct Audit {
        seq: u64 = Key,
        time_ns: u64 = First,
        request_id: String = First,
        author: String = First,
        command: String = First,
        arguments: String = First,
        result: String = First,
        affected: u32 = First,
        problems: String = First,
    }
}

table! {
    /// What each admin request changed. The values and `effects` are JSON.
    pub static AUDIT_CHANGES = "audit_changes", by_day: false;
    struct AuditChange {
        seq: u64 = Key,
        entry: u64 = Key,
        kind: String = First,
        name: String = First,
        value_before: Option<String> = First,
        value_after: String = First,
        effects: Option<String> = First,
    }
}

table! {
    /// Ledger entries with the caller's reference. Their movements are in the ledger under `seq`.
    pub static BOOKINGS = "bookings", by_day: false;
    struct Booking {
        seq: u64 = Key,
        time_ns: u64 = First,
        reference: String = First,
        kind: String = First,
        asset: String = First,
        amount_e8: i128 = First,
        from_account: Option<i64> = First,
        to_account: Option<i64> = First,
        hold: Option<String> = First,
    }
}

table! {
    /// When each trading day ends. `day` is its date in the venue's time zone.
    pub static TRADING_DAYS = "trading_days", by_day: false;
    struct TradingDay {
        day: String = Key,
        ends_ns: u64 = Last,
        changed_seq: u64 = Last,
    }
}

table! {
    /// The ends of trading days that have passed. Null: an earlier version has recorded the day.
    pub(crate) static DAY_ENDS = "day_ends", by_day: false;
    struct DayEnd {
        ends_ns: u64 = Key,
        day: String = First,
        last_seq: Option<u64> = First,
        /// How many there were.
        accounts: Option<u32> = First,
    }
}

table! {
    /// The symbols that instruments have had until a rename or their archiving.
    pub(crate) static FORMER_SYMBOLS = "former_symbols", by_day: false;
    struct FormerSymbol {
        instrument: u32 = Key,
        seq: u64 = Key,
        until_ns: u64 = First,
        symbol: String = First,
    }
}

table! {
    /// One row, with what converts an OrderID to the `orderId` of the web API.
    pub(crate) static NUMBERING = "numbering", by_day: false;
    struct Numbering {
        one: u32 = Key,
        slots: u64 = Last,
        partition_bits: u64 = Last,
    }
}

table! {
    /// The regulatory fields that an execution has reported. `fields` is JSON: all tags and values.
    pub(crate) static REGULATORY_FIELDS = "regulatory_fields", by_day: false;
    struct RegulatoryFields {
        exec_id: u64 = Key,
        seq: u64 = First,
        time_ns: u64 = First,
        order_id: Option<u64> = First,
        client: Option<String> = First,
        investment_decision: Option<String> = First,
        execution_decision: Option<String> = First,
        fields: String = First,
    }
}

/// All tables that are derived from the log.
pub fn all() -> impl Iterator<Item = &'static Table> + Clone {
    [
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
        &POSITION_CHANGES,
        &TRADING_DAYS,
        &DAY_ENDS,
        &FORMER_SYMBOLS,
        &NUMBERING,
        &REGULATORY_FIELDS,
    ]
    .into_iter()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::Value;

    #[test]
    fn a_row_survives_as_json() {
        let sums = [5, 6, 5, 6, -1_500_000_000, 0, 7, 1, 2, 3, 4].map(|n: i128| Value::Int(n));
        let row =
            [vec![Value::Int(1), Value::Int(60)], vec![Value::Int(9)], sums.to_vec()].concat();
        let row = row[..CANDLES.columns.len()].to_vec();
        let object = CANDLES.object(&row);
        assert_eq!(object["volume"], "-15");
        assert_eq!(CANDLES.row(&object), Some(row));
        let id = Value::Int(1 << 60);
        let text = Value::Text("Buy".into());
        let fill = [vec![id, text], vec![Value::Null; FILLS.columns.len() - 2]].concat();
        assert_eq!(FILLS.object(&fill)["trade_id"], (1_u64 << 60).to_string());
        assert_eq!(FILLS.row(&FILLS.object(&fill)), Some(fill));
    }
}
