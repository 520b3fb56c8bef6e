//! Orders: entry, validation, matching, lists, quotes, mass actions, execution reports.
//! `fast_path/` handles the most common orders.

mod batches;
mod capacity;
mod counted_price;
mod details;
pub(crate) mod entry;
mod fast_path;
pub mod forgotten;
mod list_requests;
pub mod lists;
pub(crate) mod market_limits;
pub(crate) mod mass_actions;
pub(crate) mod matching;
mod minimum;
mod needs;
pub(crate) mod quote_changes;
mod quote_protection;
pub mod quotes;
mod refused_replaces;
pub(crate) mod rejections;
pub(crate) mod replace;
pub(crate) mod reports;
mod slice_limit;
pub(crate) mod uncovered;
pub(crate) mod validation;
