//! Orders: entry, validation, matching, lists, quotes, mass actions, execution reports.
//! `fast_path/` handles the most common orders.

mod capacity;
pub(crate) mod entry;
mod fast_path;
pub mod lists;
pub(crate) mod mass_actions;
pub(crate) mod matching;
pub mod quotes;
pub(crate) mod reports;
mod slice_limit;
pub(crate) mod validation;
