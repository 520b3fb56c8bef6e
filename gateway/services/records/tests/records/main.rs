//! A venue trades while its records are written to real databases, a real broker and a bucket. Recorder, venue
//! and stores are killed, and afterwards everything is there once.
//!
//! `recorder.rs` has the process and the clients, `servers.rs` what others have written, and
//! `books.rs` and `layouts.rs` the scenarios for both databases.
#![allow(clippy::unwrap_used, missing_docs, unreachable_pub, reason = "a test")]
#![cfg_attr(not(feature = "stores"), allow(dead_code, reason = "helpers of the other stores"))]

mod administered;
mod age;
#[cfg(feature = "archive")]
mod archive;
mod books;
mod conversion;
mod days;
#[cfg(feature = "archive")]
mod faulty_http;
mod health;
mod history;
#[cfg(feature = "kafka")]
mod kafka;
mod large_batches;
mod layouts;
mod load;
mod partitions;
mod postgres;
mod queries;
mod recorder;
#[cfg(feature = "redis")]
mod redis;
mod released_partitions;
mod retention;
#[cfg(feature = "archive")]
mod s3;
mod servers;
mod sqlite;
mod upgrades;
