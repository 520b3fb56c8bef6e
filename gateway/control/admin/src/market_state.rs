//! The phase of instruments and what comes next, as `status` has them.

use crate::reference::Phase;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Instruments that have the same phase, and the same next one.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct MarketState {
    /// The number of instruments.
    pub instruments: usize,
    /// The first ten of them.
    pub symbols: Vec<String>,
    /// Their phase.
    pub phase: Phase,
    /// The phase that the schedule or an expiry begins next; null: none is known.
    pub next_phase: Option<Phase>,
    /// When it is due, in milliseconds since 1970.
    pub next_time_ms: Option<u64>,
    /// Both phases in words, by the venue's clock: "Closed. Opening auction on Monday at 08:50 CET".
    pub text: String,
}

impl MarketState {
    /// One without instruments and without a next phase.
    pub const fn new(phase: Phase, text: String) -> Self {
        Self {
            instruments: 0,
            symbols: Vec::new(),
            phase,
            next_phase: None,
            next_time_ms: None,
            text,
        }
    }
}
