//! `portcullis-records`: what the exchange did, in databases.
//!
//! ```text
//! venue ─log stream─► copy of the log ─► an engine for each store ─► rows ─► stores
//!                             archive ───┘
//! ```
//! | | |
//! | --- | --- |
//! | `recorder.rs` | starts everything |
//! | `partitions.rs` | the places of each partition of the venue |
//! | `log/` | the copy of the log, and the engines that read it |
//! | `facts/` | events to rows; the tables |
//! | `stores/` | SQLite, PostgreSQL, Redis, Kafka, archives: everything once and in order |
//! | `position.rs` | which history a store holds |
//! | `health/` | status and metrics |
//! | `repair.rs` | `rewind`, `skip-gap`, `retry` |
//! | `archive/` | the layout of an archive; `restore`, `verify` |
//! | `report/` | end-of-day reports |
//! | `database/` | connections to SQLite and PostgreSQL |
//! | `history.rs`, `indexes.rs` | read the tables, for other programs |
//!
//! Without the feature `databases` only the tables and `history.rs` are built;
//! `archive`, `kafka` and `redis` each add one store, and `stores` adds all three.
#![doc(hidden)]
#![forbid(unsafe_code)]
#![cfg_attr(
    not(feature = "stores"),
    allow(dead_code, reason = "shared with the stores that are left out")
)]

mod compat;
mod database;
pub mod facts;
mod failure;
pub mod history;
pub mod indexes;

#[cfg(feature = "archive")]
pub mod archive;
#[cfg(feature = "databases")]
mod backoff;
#[cfg(feature = "databases")]
pub mod compaction;
#[cfg(feature = "databases")]
pub mod config;
#[cfg(feature = "databases")]
pub mod health;
#[cfg(feature = "databases")]
pub mod log;
#[cfg(feature = "databases")]
pub mod partitions;
#[cfg(feature = "databases")]
pub mod position;
#[cfg(feature = "databases")]
mod progress_bar;
#[cfg(feature = "databases")]
pub mod recorder;
#[cfg(feature = "databases")]
pub mod repair;
#[cfg(feature = "databases")]
pub mod report;
#[cfg(feature = "databases")]
pub mod stores;
