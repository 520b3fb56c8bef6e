//! Code that only the replay of old logs needs. It never changes, and the fixtures of each rules
//! version test it.
//!
//! | | |
//! | --- | --- |
//! | `transitions.rs` | converts the state when newer rules begin |
//! | `commands.rs` | the operator's commands that early rules do not know |
//! | `calls/` | auctions before rules 19 |
//! | `carry_of_rules_17.rs` | reports that a client may have missed, under rules 17 |
//! | `trailing_ungrouped.rs` | trailing stops under rules 5 to 7 |
//!
//! A difference of a few lines stays in `rules/`, behind its condition of `log/rules_version.rs`.

pub(crate) mod calls;
mod carry_of_rules_17;
pub(crate) mod commands;
mod trailing_ungrouped;
mod transitions;
