//! What the driver and the venue's process tell each other: one line of JSON for each message.
//!
//! The driver writes a [`Start`], and then an [`Instruction`] whenever the venue must catch up.
//! The venue responds with its [`Addresses`], and then with a [`Queue`] to each instruction, once
//! it has processed everything that was sent to it before.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use sys::threads::clock::monotonic_ns;

/// The first message to the venue.
#[derive(Debug, Deserialize, Serialize)]
pub struct Start {
    /// The configuration, as TOML.
    pub config: String,
    /// The clock at the start.
    pub clock: Clock,
    /// The sandbox's directory.
    pub directory: PathBuf,
}

impl Start {
    /// Deletes the sandbox's directory, for a venue whose driver has died.
    pub fn clean_up(&self) {
        crate::directory::remove(&self.directory);
    }
}

/// The time of the venue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub struct Clock {
    /// Nanoseconds since 1970 UTC.
    pub time_ns: u64,
    /// The host's monotonic time at which it was `time_ns`; `None`: the clock stands still.
    pub runs_since_ns: Option<u64>,
}

/// A later message to the venue.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Instruction {
    /// The clock from now on.
    pub clock: Clock,
    /// It has jumped, and clients had no chance to send anything meanwhile.
    pub is_step: bool,
    /// OrderID of the order that the response is about.
    pub order_id: Option<u64>,
    /// FIX market data is sent only with the next instruction that is no step. What a control does
    /// is then conflated in the same way in every run.
    #[serde(default)]
    pub holds_market_data: bool,
}

/// Any message to the venue after the first.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(untagged)]
#[doc(hidden)]
pub enum Request {
    /// Its response is a [`Queue`].
    Instruction(Instruction),
    /// Its response is a [`Traded`].
    Trades { comp_id: String, cl_ord_ids: BTreeSet<String> },
}

/// The sums of trades that are not busted, in units of 10^-8. No admin query shows them.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
#[non_exhaustive]
pub struct Traded {
    pub quantity: i64,
    /// Bought minus sold.
    pub position: i64,
    /// Received minus paid.
    pub cash: i64,
    pub oldest_trade_id: Option<u64>,
}

/// The public quantity that trades before an order, in units of 10^-8. No admin query shows it.
#[derive(Clone, Copy, Debug, Default, Deserialize, Serialize)]
pub struct Queue {
    /// All that is open at better prices.
    pub at_better_prices: i64,
    /// What is shown ahead of the order at its own price.
    pub at_its_price: i64,
}

impl Clock {
    /// A clock that stands still.
    pub(crate) fn stopped_at(time_ns: u64) -> Self {
        Self { time_ns, runs_since_ns: None }
    }

    /// The current time.
    pub fn now_ns(&self) -> u64 {
        self.time_ns + self.runs_since_ns.map_or(0, |since| monotonic_ns().saturating_sub(since))
    }
}

/// Where the venue listens.
#[derive(Clone, Copy, Debug, Deserialize, Serialize)]
pub struct Addresses {
    pub fix: SocketAddr,
    pub sbe: SocketAddr,
    pub fix_market_data: SocketAddr,
    pub feed_replay: SocketAddr,
    pub log_stream: SocketAddr,
}
