//! `portcullis-records`: what the exchange did, in databases.
//!
//! ```text
//! venue ─log stream─► copy of the log ─► an engine for each store ─► rows ─► databases
//! ```
//! | | |
//! | --- | --- |
//! | `recorder.rs` | starts everything |
//! | `log/` | the copy of the log, and the engines that read it |
//! | `facts/` | events to rows; the tables |
//! | `stores/` | SQLite, PostgreSQL, Redis, Kafka, archives: everything once and in order |
//! | `history.rs` | reads the tables, for other programs |
//!
//! Without the feature `databases` only the tables and `history.rs` are built;
//! `archive`, `kafka` and `redis` each add one store, and `stores` adds all three.
#![forbid(unsafe_code)]

pub mod facts;
pub mod history;

#[cfg(feature = "databases")]
pub mod config;
#[cfg(feature = "databases")]
pub mod log;
#[cfg(feature = "databases")]
pub mod recorder;
#[cfg(feature = "databases")]
pub mod stores;
