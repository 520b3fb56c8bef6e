//! What a store has recorded beyond a fork, and the venue no longer knows.

use crate::facts::table::table;

/// See the top of this file.
#[derive(Debug, Default)]
pub struct Lost {
    pub(crate) fills: Vec<LostFill>,
    /// Only databases list these.
    pub(crate) transfers: Vec<LostTransfer>,
    /// And these.
    pub(crate) requests: Vec<LostRequest>,
}

table! {
    /// The sides of lost trades. Their ids, and the numbers of new accounts, are used again.
    pub(crate) static LOST_FILLS = "lost_fills", by_day: false;
    struct LostFill {
        time_ns: u64 = Key,
        trade_id: u64 = Key,
        side: String = Key,
        seq: u64 = First,
        symbol: Option<String> = First,
        price_e8: i64 = First,
        quantity_e8: i64 = First,
        fee_e8: i64 = First,
        fee_asset: Option<String> = First,
        firm: Option<u32> = First,
        account_name: Option<String> = First,
    }
}

table! {
    /// Lost movements of money other than trades: deposits, withdrawals, busts and so on. Those of
    /// the fee account have no firm.
    pub(crate) static LOST_TRANSFERS = "lost_transfers", by_day: false;
    struct LostTransfer {
        time_ns: u64 = Key,
        seq: u64 = Key,
        entry: u64 = Key,
        cause: String = First,
        asset: String = First,
        amount_e8: i128 = First,
        firm: Option<u32> = First,
        account_name: Option<String> = First,
        reference: Option<String> = First,
    }
}

table! {
    /// Lost admin requests that had succeeded.
    pub(crate) static LOST_REQUESTS = "lost_requests", by_day: false;
    struct LostRequest {
        time_ns: u64 = Key,
        seq: u64 = Key,
        request_id: String = First,
        author: String = First,
        command: String = First,
        arguments: String = First,
    }
}
