//! The auction rules before rules 19. They serve only the replay of such logs, and never change.
//!
//! Today's rule is `rules/market/call.rs`.

pub(crate) mod curves;
mod extension;
mod market_limits;
mod rules_17;
mod rules_18;
