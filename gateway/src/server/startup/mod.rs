//! The start-up sequence of `portcullis serve`: builds the parts from a configuration and starts
//! their threads.
//!
//! ```text
//! TCP ─► gateway ─ring─► partition ─► journal      cold threads: shadow engine ─► message stores, snapshots
//! TCP ◄─ gateway ◄─event ring─ partition                         passwords, operator, feed replay
//! UDP ◄─ publisher ◄─event ring─┘                                market data over FIX
//! ```
//! Each stage takes the result of the one before: `process.rs` (locks, signals, monitoring),
//! `standby.rs` (recovery and everything that a follower runs) and `leader.rs` (clients, market
//! data and the hot threads). A host of a cluster stays in standby until it is elected.

mod banner;
mod clock_jump;
mod cluster;
mod consumers;
mod feed_claim;
mod first_memory;
pub mod fix_market_data;
mod gateways;
mod leader;
mod line_b;
mod link_dialer;
mod log_stream;
mod log_sync;
mod lost_end;
mod missing_journal;
pub mod new_log;
pub mod open_feed;
mod placement;
mod process;
mod replay;
mod replay_service;
mod shadow_thread;
mod snapshot_feed;
mod standby;

use crate::server::threads::EnginePart;
use anyhow::Context;
use config::Config;
use engine::partition::outages::OutagePolicy;
use leader::Leader;
use lost_end::LogEnd;
pub use placement::{Assignment, Launch};
use problems::ProblemKind;
use process::{ColdThreads, Process};
use sandbox::venue::protocol::Clock;
use standby::Standby;
use std::io::Write;
use std::sync::atomic::Ordering;
use sys::timeouts::with_slack_ns;

const HALT_INSTEAD: &str = "To stop trading, run `portcullis operate phase '*' halted`";

/// Runs a sandbox's venue on the clock of its driver, until that one has gone.
///
/// # Errors
/// See [`run`].
pub(crate) fn serve_simulated(config: &Config, clock: Clock) -> anyhow::Result<()> {
    let mut fixed = config.clone();
    fixed.host.gateways = Some(config.host.gateway_count());
    let start = Start {
        is_first: false,
        is_halted: false,
        is_restored: false,
        threads: Assignment::of(&[fixed], 0, Launch::Separate)?,
        simulated: Some(clock),
    };
    run(config, start, &mut std::io::sink())
}

/// What a start depends on besides the keys of the configuration.
#[derive(Clone)]
pub struct Start {
    /// This host begins the venue of the configuration, alone or as a cluster.
    pub is_first: bool,
    /// The venue takes only cancels until `operate reopen`.
    pub is_halted: bool,
    /// The log is a copy that may lack commands which clients have seen.
    pub is_restored: bool,
    /// This partition's part of the plan for the host's cores.
    pub threads: Assignment,
    /// The clock of a sandbox.
    pub simulated: Option<Clock>,
}

/// Runs the venue until SIGTERM or SIGINT, then stops it gracefully.
///
/// # Errors
/// What prevents the start, or ends the venue because a commit can no longer be guaranteed.
pub fn run(config: &Config, start: Start, mut out: &mut dyn Write) -> anyhow::Result<()> {
    let Start { is_first, is_halted, simulated, .. } = start;
    let out = &mut out;
    let channel = config.venue.partitions.map_or(1, |_| 2 * config.venue.partition as u16 - 1);
    let (mut process, loaded) = Process::start(config, start.threads.clone(), channel)?;
    let _feed_claim = simulated.is_none().then(|| feed_claim::claim(config)).transpose()?;
    let data = process.data.path();
    let stop = &process.flags.stop;
    let cluster = match cluster::Host::prepare(config, data, is_first, stop, out) {
        Err(error) if stop.load(Ordering::Relaxed) => return Ok(writeln!(out, "{error:#}")?),
        prepared => prepared?,
    };
    if is_halted && cluster.is_some() {
        tracing::warn!(
            "--halted takes effect only if this host is the first to lead, so give it to all hosts. {HALT_INSTEAD}"
        );
    }
    let mut log_end = LogEnd::examine(config, data, &start, cluster.as_ref())?;
    if let Some(warning) = config.fixed_epoch_warning()
        && simulated.is_none()
    {
        ProblemKind::SetupIsLimited.raise("feed.epoch", warning);
    }
    let mut config = process.complete(&loaded.config)?;
    config.feed.epoch = log_end.next_epoch.unwrap_or(config.feed.epoch);
    let config = &config;
    let mut standby = Standby::open(&mut process, config, loaded, cluster, &start, &log_end)?;
    if simulated.is_none() {
        log_end.begin_run(
            config,
            standby.engine.partition.log(),
            standby.log.recovered.commands,
        )?;
        let policy = OutagePolicy {
            starts_halted: is_halted || log_end.awaits_operator,
            shortened_timeline: log_end.shortened_timeline,
            slack_ns: with_slack_ns(0),
        };
        standby.engine.partition.detect_outages(policy);
    }
    let engine = match standby.wait_for_election(&mut process, config, simulated, out)? {
        None => standby.engine,
        Some(elected) => {
            log_end.make_skip_durable(standby.engine.partition.log_mut())?;
            let leader = Leader::open(&mut process, config, standby, elected, &start, out)?;
            leader.run(&process.flags, config, simulated)?
        }
    };
    end(engine, process.cold, &log_end, out)
}

/// Writes everything and stops the other threads.
fn end(
    mut engine: EnginePart,
    cold: ColdThreads,
    log_end: &LogEnd,
    out: &mut impl Write,
) -> anyhow::Result<()> {
    let synced = engine.partition.log_mut().end();
    cold.join()?;
    synced.context("the journal could not be synced at the end")?;
    log_end.end_run()?;
    writeln!(out, "stopped in good order at sequence {}", engine.partition.engine().seq())?;
    Ok(())
}

/// Touches and locks all memory, so that no hot thread has to allocate pages later.
fn lock_memory(config: &Config) -> anyhow::Result<()> {
    sys::host::lock_memory().map_err(|error| {
        config
            .error(
                "host.lock_memory",
                format!("the kernel does not lock the memory of this process: {error}"),
                "raise the limit (`ulimit -l unlimited`, systemd: LimitMEMLOCK=infinity), add \
                 memory, lower [limits], or remove the key",
            )
            .into()
    })
}
