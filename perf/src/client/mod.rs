//! The measuring clients: FIX and SBE over TCP, the loop that times them, and the venue they start.
//!
//! `drive.rs` has the loop. It sends the requests of `fix.rs` or `sbe.rs` over a `line.rs` and
//! times the responses. `venue.rs` starts a venue, with `config.rs` and `hosts.rs`.

pub(crate) mod config;
pub(crate) mod cores;
pub(crate) mod drive;
pub(crate) mod fix;
mod fix_requests;
pub(crate) mod hosts;
pub(crate) mod line;
pub(crate) mod partitions;
pub(crate) mod sbe;
pub(crate) mod tls;
pub(crate) mod venue;

use clap::Args;
use cores::Cores;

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
    #[arg(long, value_name = "D", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=drive::DEPTH_MAX as i64))]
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
}
