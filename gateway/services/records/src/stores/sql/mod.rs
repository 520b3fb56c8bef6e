//! SQLite and PostgreSQL as a store. The tables are those of `facts/tables.rs`.
//!
//! | file | job |
//! | --- | --- |
//! | `connection.rs`, `sqlite_file.rs` | connects as the only writer; notices a restored or damaged file |
//! | `store.rs`, `rows.rs` | transactions; their rows |
//! | `layout.rs` | the tables of the plain and the compact layout |
//! | `schema.rs`, `indexes.rs`, `views.rs`, `views.sql`, `trading_days.rs` | definitions |
//! | `access.rs` | applies readers' rights in the compact layout |
//! | `backfill.rs` | completes rows after a migration or a rewind |
//! | `conversion/` | from the plain layout to the compact one |
//! | `chunks.rs`, `triggers.rs` | walks through large tables; suspends users' triggers |
//! | `housekeeping.rs`, `partitions.rs`, `expiry.rs` | upkeep, partitions and `keep_days` |
//! | `candles.rs` | corrects candles |
//! | `reconcile.rs` | compares balances with the engine's |
//! | `dead_letters.rs` | rejected rows, and their retry |
//! | `jumps.rs` | `rewind` and `skip-gap` |

pub(crate) mod access;
pub(crate) mod backfill;
pub(crate) mod candles;
pub(crate) mod chunks;
pub(crate) mod connection;
pub(crate) mod conversion;
pub(crate) mod dead_letters;
mod expiry;
mod housekeeping;
pub(crate) mod indexes;
mod jumps;
pub(crate) mod layout;
pub(crate) mod partitions;
mod reconcile;
mod rows;
pub(crate) mod schema;
mod sqlite_file;
mod store;
pub(crate) mod subscribers;
pub(crate) mod trading_days;
pub(crate) mod triggers;
pub(crate) mod venue_views;
pub(crate) mod views;

pub use crate::database::Dialect;
pub use schema::VERSION;
pub(crate) use store::{LONG_TIMEOUT, SqlStore, connector};
