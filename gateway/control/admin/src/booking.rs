//! The data of `get ledger`.

use crate::request::LedgerEntry;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// A booked ledger entry. After 30 days, only the records have its content.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize, JsonSchema)]
pub struct Booking {
    /// What was booked; absent: it is older.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub entry: Option<LedgerEntry>,
    /// Of a hold: the amount that is still held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub held: Option<String>,
    /// Its sequence in the log, and `seq` in the records.
    pub sequence: u64,
    /// When it was booked, RFC 3339; absent: it is older.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub time: Option<String>,
    /// The sequence of its reversal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversal_sequence: Option<u64>,
    /// Of a transfer to another partition: that one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to_partition: Option<u8>,
    /// Of such a transfer: `in-transit`, `credited`, or `returned` to the debited account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
}
