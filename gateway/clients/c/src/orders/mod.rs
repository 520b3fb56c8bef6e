//! Order entry: `options.rs` ─► `api.rs`, with `requests.rs` and `reports.rs`. `queries.rs` has the
//! responses that are lists, and `event_loop.rs` the calls for a program that never waits.

mod api;
mod event_loop;
mod options;
mod queries;
mod reports;
mod requests;
