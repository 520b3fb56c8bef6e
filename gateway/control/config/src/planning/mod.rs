//! Compiles a change of reference data into commands. Everything here is a function of a request,
//! the store and the engine; the crate `service` decides when it runs.
//!
//! ```text
//! file ─► draft ─► plan ─► (the log) ─► store
//! ```
//! It is in this crate because `Config::check` plans a file's first start.

mod check;
pub mod copy;
pub mod draft;
pub mod export;
pub mod file;
mod former_names;
mod import;
mod lists;
pub mod memory;
pub mod phases;
pub mod plan;
mod rename;
pub mod store;
