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
//! | `migrations/` | takes over the stores of earlier releases |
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
//!
//! **Position.** Each store keeps log id, timeline, sequence and chain checksum with its content.
//! The recorder replays to that sequence and compares the checksum. Every fork begins a term, so a
//! store's recent terms locate it (`position.rs`).
//!
//! **Layouts.** A table's name is an interface, and a view has only a part of it, so an upgrade
//! never changes the kind of a relation. Every store takes the rows of `facts/tables.rs`. The
//! optional compact layout also takes orders and fills as typed rows (`facts/stored.rs`), from
//! which views derive executions and the ledger. One writer serves both layouts
//! (`stores/sql/rows.rs`), and tests require the same rows in both.
//!
//! **Retention.** Consumer positions are not in the log, because a read-only key cannot write
//! there. Hosts exchange them, and an outdated one only retains more
//! (`gateway/log/storage/src/log_stream/consumers.rs`).
//!
//! **Copy.** The recorder mirrors the log without a shadow engine, so it has no message stores. A
//! restore from a base snapshot therefore begins them empty, and starts one base earlier to fill
//! them.
//!
//! **Archive.** A write's log file is created first and fixes its end; its other files follow from
//! that. A repeated write makes the same files, so nothing has to be deleted.
#![doc(hidden)]
#![forbid(unsafe_code)]
#![cfg_attr(
    not(feature = "stores"),
    allow(dead_code, unreachable_pub, reason = "shared with the stores that are left out")
)]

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
mod migrations;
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
