//! The measuring clients, and the venue that they start.
//!
//! ```text
//! target.rs ─► fleet.rs ─► seat.rs ─► speaker.rs: fix.rs, sbe.rs
//! (options)       │           └─────► line.rs ─► network.rs: sockets.rs, bypass.rs
//!              guest.rs: leaves a running server as it was
//! ```
//! `venue.rs` starts a venue, with `config.rs` and `hosts.rs`. The loop is `measure/load/play.rs`.

mod bypass;
pub(crate) mod config;
pub(crate) mod cores;
pub(crate) mod fix;
mod fix_requests;
pub(crate) mod fleet;
mod guest;
pub(crate) mod hosts;
pub(crate) mod interrupt;
pub(crate) mod line;
pub(crate) mod network;
pub(crate) mod partitions;
mod sbe;
pub(crate) mod seat;
pub(crate) mod sockets;
pub(crate) mod speaker;
pub(crate) mod target;
pub(crate) mod tls;
pub(crate) mod venue;

use clap::Args;
use cores::Cores;
use fleet::Waiting;

/// Any free port on loopback.
pub(crate) const ANY_PORT: &str = "127.0.0.1:0";

/// The protocol of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Protocol {
    /// FIX 4.4.
    Fix,
    /// SBE with a FIXP session.
    Sbe,
}

impl Protocol {
    /// The name as text.
    pub(crate) fn name(self) -> &'static str {
        if self == Self::Fix { "FIX" } else { "SBE" }
    }
}

/// Length and concurrency of a run.
#[derive(Args, Clone, Copy, Debug)]
pub(crate) struct Load {
    /// Measured iterations. Each is an order and its cancel, or one baseline request.
    #[arg(long, value_name = "N", default_value_t = 20_000, value_parser = clap::value_parser!(u64).range(1..=100_000_000))]
    pub(crate) orders: u64,
    /// Warm-up iterations.
    #[arg(long, value_name = "N", default_value_t = 2_000, value_parser = clap::value_parser!(u64).range(0..=100_000_000))]
    pub(crate) warmup: u64,
    /// Requests in flight; 1 measures the latency of a single order.
    #[arg(long, value_name = "D", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=256))]
    pub(crate) depth: u16,
    /// Busy-poll for responses. Requires a dedicated core.
    #[arg(long)]
    pub(crate) spin: bool,
    /// Pin the client and the server to these cores, which may be the same. Default: unpinned, so
    /// placement varies between runs.
    #[arg(long, value_name = "CLIENT,VENUE")]
    pub(crate) cores: Option<Cores>,
    /// Print only JSON.
    #[arg(long)]
    pub(crate) json: bool,
}

impl Load {
    /// These options as text.
    pub(crate) fn described(&self) -> String {
        let waits = if self.spin { "client spins" } else { "client blocks" };
        format!("{} at a time, {waits}, {}", self.depth, Cores::describe(self.cores))
    }

    pub(crate) fn waiting(&self) -> Waiting {
        if self.spin { Waiting::Spin } else { Waiting::Sleep }
    }
}
