//! Deprecated items. Existing programs keep compiling; our own code does not use them.
//!
//! Each is re-exported at its former path.
#![allow(deprecated)]

#[cfg(feature = "databases")]
mod stores;

#[cfg(feature = "databases")]
pub use stores::*;

pub(crate) mod in_tables {
    use crate::facts::table::Table;
    use crate::facts::tables::*;

    #[deprecated(note = "use `all`, which also has the later tables")]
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
}
