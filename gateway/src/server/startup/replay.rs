//! Replays the log until this process leads, before any client can connect. In a cluster that
//! can take days: the host follows another one.

use crate::server::administration::{Admin, Elected};
use crate::server::startup::line_b::LineB;
use crate::server::threads::{EnginePart, carry_writes};
use config::Config;

use anyhow::bail;
use net::StreamTransport;
use sandbox::venue::protocol::Clock;
use storage::membership::status::Fault;
use sys::threads::clock::{STEP_NS, SteadyClock};

use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use storage::log_stream::copy::begin_receiving;
use storage::membership::{Part, Shared};
use sys::Sleeper;
use sys::host::start_again;
use sys::threads::idle::{Idle, Waiting};

/// Longest sleep of a follower; bounds how late it notices that the leader is silent.
const FOLLOWER_SLEEP: Duration = Duration::from_millis(5);

/// Replays the log and becomes the leader. `ring`: the transport of the engine's thread.
///
/// # Errors
/// The configuration cannot be applied to the state of the log.
pub(super) fn replay(
    engine: &mut EnginePart,
    mut ring: Ring<'_>,
    admin: &Admin,
    simulated: Option<Clock>,
) -> anyhow::Result<Elected> {
    let mut elected = Elected::default();
    while !engine.partition.is_live() {
        let now = simulated.map_or_else(|| log_time(engine), |clock| clock.now_ns());
        turn(engine, &mut ring, admin, &mut elected, now)?;
    }
    Ok(elected)
}

type Ring<'a> = Option<&'a mut (dyn StreamTransport + Send + 'static)>;

fn log_time(engine: &mut EnginePart) -> u64 {
    // The log may come from a host whose clock was ahead of this one.
    engine.clock.not_before(engine.partition.engine().now());
    engine.clock.now_ns()
}

fn turn(
    engine: &mut EnginePart,
    ring: &mut Ring<'_>,
    admin: &Admin,
    elected: &mut Elected,
    now: u64,
) -> anyhow::Result<usize> {
    let mut done = engine.turn(now);
    if let Some(ring) = ring {
        done += carry_writes(engine, *ring);
        ring.flush();
    }
    if let Some(rules) = engine.partition.elected() {
        let members = engine.partition.log().replica().map_or(&[][..], |replica| replica.members());
        let is_alone = members.iter().filter(|member| member.part == Part::Voter).count() <= 1;
        if is_alone {
            super::clock_jump::warn(engine.partition.engine(), now);
        }
        *elected = admin.begin_term(&mut engine.partition, rules, is_alone, now)?;
        done += 1;
    }
    Ok(done)
}

/// A host of a cluster that does not lead.
pub(super) struct Follower<'a> {
    /// The feed's incremental channel.
    pub(super) channel: u16,
    pub(super) data: &'a Path,
    pub(super) shared: &'a Arc<Shared>,
    pub(super) stop: &'a AtomicBool,
    pub(super) waiting: Waiting,
    pub(super) admin: &'a Admin,
}

impl Follower<'_> {
    /// Follows until this host leads. `None`: it was stopped.
    ///
    /// # Errors
    /// See [`replay`].
    pub(super) fn follow(
        &self,
        engine: &mut EnginePart,
        mut ring: Ring<'_>,
        sleeper: &Sleeper,
        config: &Config,
        out: &mut impl Write,
    ) -> anyhow::Result<Option<Elected>> {
        let mut elected = Elected::default();
        let mut line_b = LineB::open(config, self.channel, self.shared)?;
        let mut known_leader = 0;
        let mut ahead_ns = 0;
        // It stays awake a little: the sender of a message would pay for waking this processor.
        let mut idle = Idle::new(self.waiting.of_follower());
        while !engine.partition.is_live() {
            if self.stop.load(Ordering::Relaxed) {
                return Ok(None);
            }
            let now = log_time(engine);
            let done = turn(engine, &mut ring, self.admin, &mut elected, now)?;
            let now = engine.clock.now_ns();
            line_b.turn(&mut engine.partition, now);
            let Some(replica) = engine.partition.log().replica() else { continue };
            match replica.fault() {
                Some(Fault::RolledBack) => {
                    engine.partition.log_mut().end()?;
                    start_again()
                }
                Some(fault) => bail!("{}: {fault}", self.data.display()),
                None => {}
            }
            // A follower has no timers, so it takes a correction of its clock at once.
            // A lasting difference is no step: the log can be ahead, and Raft's time must run on.
            let ahead_now = engine.clock.ahead_ns();
            if replica.leader() != replica.id()
                && std::mem::replace(&mut ahead_ns, ahead_now).abs_diff(ahead_now) > STEP_NS
            {
                engine.clock = SteadyClock::default();
            }
            if replica.needs_snapshot() {
                tracing::warn!("cluster: no host has the log from here on. Copying its state");
                begin_receiving(self.data)?;
                start_again();
            }
            let leader = replica.leader();
            if leader != known_leader && leader != replica.id() {
                let named = replica.members().iter().find(|member| member.id == leader);
                if let Some(member) = named {
                    writeln!(out, "following {} at {}", member.name, member.address)?;
                    out.flush()?;
                }
            }
            known_leader = leader;
            if done > 0 {
                idle.worked(now);
            }
            if done > 0 || !idle.should_sleep(now, false) {
                continue;
            }
            match &mut ring {
                Some(ring) => ring.wait(FOLLOWER_SLEEP),
                None if sleeper.announce() => {
                    sleeper.wait(FOLLOWER_SLEEP);
                }
                None => {}
            }
        }
        Ok(Some(elected))
    }
}
