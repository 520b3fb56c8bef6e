//! Compiles a change of reference data into commands. Everything here is a function of a request,
//! the store and the engine; the crate `service` decides when it runs.
//!
//! ```text
//! file ─► draft ─► plan ─► (the log) ─► store
//! ```
//! It is in this crate because `Config::check` plans a file's first start.
//!
//! Planning runs off the hot thread. The engine's `Validator` checks the commands against the state
//! with an overlay of what they create, which avoids copying the state for a dry run. The engine
//! runs it again on each step. Ledger and market commands need no plan, so a kill switch never
//! waits for the shadow engine. Admin commands allocate on the engine's thread; orders do not.
//!
//! A change comes by one of four paths, named by `Origin` in `draft.rs`: a command, a host's file,
//! `apply` or `import`. All use the same planner, so a rule such as the second key for a looser
//! control holds on each.
//!
//! **Imports.** The CLI sends a file in parts, first as dry runs and then to apply them. The venue
//! keeps nothing between parts. Instead each part states how much room the others take, and a dry
//! run repeats the earlier changes that a row can conflict with: new assets, drop copy sessions and
//! customer sessions (`is_shared` in `import.rs`). A new check that relates two entities of one
//! kind must extend that list.

mod check;
pub mod copy;
pub mod draft;
pub mod export;
pub mod file;
mod former_names;
pub mod funding;
mod import;
pub mod inherited;
mod instrument_index;
pub(crate) mod lists;
pub(crate) mod member_index;
pub mod memory;
mod names;
pub mod phases;
pub mod plan;
mod rename;
pub mod reopening;
pub mod revocation;
pub mod store;
mod web_names;
