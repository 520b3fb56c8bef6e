//! SQLite and PostgreSQL as a store. The tables are those of `facts/tables.rs`.
//!
//! | file | job |
//! | --- | --- |
//! | `connection.rs` | connects as the only writer |
//! | `store.rs`, `rows.rs` | transactions; their rows |
//! | `layout.rs` | the tables of the plain and the compact layout |
//! | `schema.rs`, `indexes.rs`, `views.rs`, `views.sql`, `trading_days.rs` | definitions |
//! | `access.rs` | applies readers' rights in the compact layout |
//! | `upgrade/`, `backfill.rs` | upgrades the tables of earlier versions; completes their rows |
//! | `conversion/` | from the plain layout to the compact one |
//! | `chunks.rs`, `triggers.rs` | walks through large tables; suspends users' triggers |
//! | `housekeeping.rs`, `partitions.rs`, `expiry.rs` | upkeep, partitions and `keep_days` |
//! | `candles.rs` | corrects candles |
//! | `reconcile.rs` | compares balances with the engine's |
//! | `dead_letters.rs` | rejected rows, and their retry |
//! | `jumps.rs` | `rewind` and `skip-gap` |

mod access;
pub(crate) mod backfill;
mod candles;
mod chunks;
pub(crate) mod connection;
pub(crate) mod conversion;
pub(crate) mod dead_letters;
mod expiry;
mod housekeeping;
mod indexes;
mod jumps;
mod layout;
mod partitions;
mod reconcile;
mod rows;
pub(crate) mod schema;
mod store;
mod subscribers;
mod trading_days;
mod triggers;
mod upgrade;
pub(crate) mod venue_views;
pub(crate) mod views;

pub use crate::database::Dialect;
pub use schema::VERSION;
pub(crate) use store::{LONG_TIMEOUT, SqlStore, connector};
