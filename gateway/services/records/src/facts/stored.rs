//! The tables of the compact layout, which stores each fact about orders and trades once.
//!
//! ```text
//! orders_stored ─────┬─► orders
//!                    └─► executions: new
//! fills_stored ──────┬─► fills
//!                    ├─► executions: trade
//!                    └─► ledger: trade, fee
//! executions_stored ───► executions: all others
//! ledger_stored ───────► ledger: all others
//! ```
//! A row without `exec_id` or `entry` stands for no execution or ledger entry, which then has a row
//! of its own: earlier versions, opening entries and dead letters have such rows. Wide columns come
//! first, to avoid padding. Next: `compact.rs`, and `stores/sql/views.rs`.

use crate::facts::codes::{SELF_TRADES, SIDES, STATUSES, TIMES_IN_FORCE, TYPES};
use crate::facts::encoding::encoded;
use crate::facts::table::{Table, table};
use crate::facts::tables::{Fill, LEDGER, Order, TRADING_DAYS};
use crate::facts::text::{AssetName, ClOrdId, Text};
use sbe_schemas::types::{ListType, Side};

/// In `order_price_e8`: the order has no price.
pub(crate) const NO_PRICE: i64 = i64::MIN;

encoded! {
    /// An order as it was entered, and as it is. Null in `last_…` and `changed_…`: as entered.
    static ORDERS_STORED = "orders_stored", by_day: false;
    struct StoredOrder {
        order_id: u64 = Key,
        account: Option<i64> = First,
        instrument: u32 = First,
        exec_id: Option<u64> = First,
        entered_seq: Option<u64> = First,
        entered_ns: Option<u64> = First,
        price_e8: Option<i64> = First,
        stop_price_e8: Option<i64> = First,
        quantity_e8: Option<i64> = First,
        trailing_bps: Option<i64> = First,
        list_order_id: Option<u64> = First,
        changed_seq: Option<u64> = Last,
        changed_ns: Option<u64> = Last,
        last_price_e8: Option<i64> = Last,
        last_stop_price_e8: Option<i64> = Last,
        last_quantity_e8: Option<i64> = Last,
        display_e8: Option<i64> = Last,
        /// Null: the whole quantity.
        filled_e8: Option<i64> = Last,
        /// Null: the price at entry.
        average_price_e8: Option<i64> = Last,
        session: i32 = First,
        conditions: Option<i32> = First,
        side: i16 = First,
        r#type: Option<i16> = First,
        time_in_force: Option<i16> = First,
        self_trade: Option<i16> = First,
        status: i16 = Last,
        last_type: Option<i16> = Last,
        last_time_in_force: Option<i16> = Last,
        cl_ord_id: Option<ClOrdId> = First,
        last_cl_ord_id: Option<ClOrdId> = Last,
        reason: Option<Text<40>> = Last,
        list_type: Option<&'static str> = First,
        list_id: Option<ClOrdId> = First,
    }
}

encoded! {
    /// A side of a trade, with its order at that moment and the assets that it has moved.
    static FILLS_STORED = "fills_stored", by_day: true;
    struct StoredFill {
        trade_id: u64 = First,
        seq: u64 = First,
        time_ns: u64 = First,
        instrument: u32 = First,
        account: i64 = First,
        order_id: u64 = First,
        price_e8: i64 = First,
        quantity_e8: i64 = First,
        /// Null: 0.
        fee_e8: Option<i64> = First,
        /// What the quote asset has gained, before the fee.
        paid_e8: Option<i64> = First,
        exec_id: Option<u64> = First,
        /// Null: `quantity_e8`.
        filled_e8: Option<i64> = First,
        /// Null: what is filled.
        order_quantity_e8: Option<i64> = First,
        /// Null: `price_e8`.
        order_price_e8: Option<i64> = First,
        /// Null: `price_e8`.
        average_price_e8: Option<i64> = First,
        /// Its first entry in the ledger.
        entry: Option<i32> = First,
        session: Option<i32> = First,
        is_taker: bool = First,
        is_auction: bool = First,
        status: Option<i16> = First,
        r#type: Option<i16> = First,
        time_in_force: Option<i16> = First,
        side: &'static str = First,
        cl_ord_id: Option<ClOrdId> = First,
        base: Option<AssetName> = First,
        quote: Option<AssetName> = First,
        /// Null: `quote`.
        fee_asset: Option<AssetName> = First,
    }
}

encoded! {
    /// A report to the owner of an order. It has the columns of `executions`.
    static EXECUTIONS_STORED = "executions_stored", by_day: true;
    struct Report {
        exec_id: u64 = Key,
        seq: u64 = First,
        time_ns: u64 = First,
        session: u32 = First,
        order_id: Option<u64> = First,
        cl_ord_id: ClOrdId = First,
        what: &'static str = First,
        status: &'static str = First,
        quantity_e8: i64 = First,
        filled_e8: i64 = First,
        reason: Option<&'static str> = First,
        instrument: Option<u32> = First,
        account: Option<i64> = First,
        side: &'static str = First,
        r#type: &'static str = First,
        time_in_force: &'static str = First,
        price_e8: Option<i64> = First,
        stop_price_e8: Option<i64> = First,
        average_price_e8: Option<i64> = First,
        trade_id: Option<u64> = First,
    }
}

pub(crate) static LEDGER_STORED: Table = Table { name: "ledger_stored", ..LEDGER };
/// The planned ends. The view prefers `day_ends`.
pub(crate) static TRADING_DAYS_STORED: Table =
    Table { name: "trading_days_stored", ..TRADING_DAYS };

table! {
    /// The accounts for which each session has entered orders. The indexes are by account.
    pub(crate) static SESSION_ACCOUNTS = "session_accounts", by_day: false;
    struct SessionAccount {
        session: u32 = Key,
        account: i64 = Key,
        /// The highest lower half of their OrderIDs.
        slot_max: u32 = Greatest,
    }
}

/// For a session's number, or the bits of `Conditions`.
pub(super) fn narrow(number: u32) -> i32 {
    number.try_into().expect("it has fewer than 31 bits")
}

impl StoredOrder {
    /// A row that stands for no execution. `None`: a text is too long.
    pub(crate) fn of(order: &Order) -> Option<Self> {
        let mut list_types = ListType::ALL.into_iter().map(ListType::schema_name);
        Some(Self {
            order_id: order.order_id,
            account: order.account,
            instrument: order.instrument,
            entered_ns: order.entered_ns,
            trailing_bps: order.trailing_bps,
            list_order_id: order.list_order_id,
            changed_seq: Some(order.changed_seq),
            changed_ns: Some(order.changed_ns),
            last_price_e8: order.price_e8,
            last_stop_price_e8: order.stop_price_e8,
            last_quantity_e8: Some(order.quantity_e8),
            display_e8: order.display_e8,
            filled_e8: Some(order.filled_e8),
            average_price_e8: Some(order.average_price_e8),
            session: narrow(order.session),
            conditions: order.conditions.map(narrow),
            side: SIDES.code(&order.side),
            self_trade: order.self_trade.as_ref().map(|word| SELF_TRADES.code(word)),
            status: STATUSES.code(&order.status),
            last_type: Some(TYPES.code(&order.r#type)),
            last_time_in_force: Some(TIMES_IN_FORCE.code(&order.time_in_force)),
            last_cl_ord_id: Some(Text::new(order.cl_ord_id.as_bytes())?),
            reason: optional_text(order.reason.as_deref())?,
            list_type: list_types.find(|name| Some(*name) == order.list_type.as_deref()),
            list_id: optional_text(order.list_id.as_deref())?,
            ..Self::default()
        })
    }
}

impl StoredFill {
    /// A row that stands for no execution and no ledger entry. `None`: a text is too long.
    pub(crate) fn of(fill: &Fill) -> Option<Self> {
        Some(Self {
            trade_id: fill.trade_id,
            seq: fill.seq,
            time_ns: fill.time_ns,
            instrument: fill.instrument,
            account: fill.account,
            order_id: fill.order_id,
            price_e8: fill.price_e8,
            quantity_e8: fill.quantity_e8,
            fee_e8: Some(fill.fee_e8),
            is_taker: fill.is_taker,
            is_auction: fill.is_auction,
            side: Side::ALL.into_iter().map(Side::schema_name).find(|side| *side == fill.side)?,
            cl_ord_id: optional_text(fill.cl_ord_id.as_deref())?,
            fee_asset: optional_text(fill.fee_asset.as_deref())?,
            ..Self::default()
        })
    }
}

fn optional_text<const N: usize>(text: Option<&str>) -> Option<Option<Text<N>>> {
    text.map_or(Some(None), |text| Text::new(text.as_bytes()).map(Some))
}
