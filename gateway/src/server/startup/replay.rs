//! Replays the log until this process leads, before any client can connect, and compares the
//! configuration with the log. In a cluster that can take days: the host follows another one.

use crate::server::config::{Config, Instrument, ScheduleLine};
use crate::server::operator::FollowerDesk;
use crate::server::startup::line_b::LineB;
use crate::server::threads::{EnginePart, carry_writes};
use anyhow::bail;
use net::StreamTransport;
use sbe_schemas::header::text;
use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use storage::log_stream::copy::begin_receiving;
use storage::membership::Shared;
use sys::Sleeper;
use sys::host::start_again;
use sys::threads::idle::{Idle, Waiting};

/// Longest sleep of a follower; bounds how late it notices that the leader is silent.
const FOLLOWER_SLEEP: Duration = Duration::from_millis(5);

/// Replays the log and becomes the leader. `ring`: the transport that also writes the journal.
///
/// # Errors
/// The configuration cannot be applied to the state of the log.
pub(super) fn replay(
    engine: &mut EnginePart,
    mut ring: Ring<'_>,
    config: &Config,
) -> anyhow::Result<()> {
    while !engine.partition.is_live() {
        turn(engine, &mut ring, config)?;
    }
    check_numbers(engine, config)
}

type Ring<'a> = Option<&'a mut (dyn StreamTransport + Send + 'static)>;

fn turn(engine: &mut EnginePart, ring: &mut Ring<'_>, config: &Config) -> anyhow::Result<usize> {
    // The log may come from a host whose clock was ahead of this one.
    engine.clock.not_before(engine.partition.engine().now());
    let now = engine.clock.now_ns();
    let mut done = engine.turn(now);
    if let Some(ring) = ring {
        done += carry_writes(engine, *ring);
        ring.flush();
    }
    if let Some(refused) = engine.partition.refused() {
        bail!("{}", config.refused(refused));
    }
    Ok(done)
}

/// A host of a cluster that does not lead.
pub(super) struct Follower<'a> {
    pub(super) data: &'a Path,
    pub(super) shared: &'a Arc<Shared>,
    pub(super) stop: &'a AtomicBool,
    pub(super) waiting: Waiting,
}

impl Follower<'_> {
    /// Follows until this host leads. `false`: it was stopped.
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
    ) -> anyhow::Result<bool> {
        let desk = FollowerDesk::open(self.data, Arc::clone(self.shared))?;
        let mut line_b = LineB::open(config, self.shared)?;
        let mut known_leader = 0;
        // It stays awake a little: the sender of a message would pay for waking this processor.
        let mut idle = Idle::new(self.waiting.of_follower());
        while !engine.partition.is_live() {
            if self.stop.load(Ordering::Relaxed) {
                return Ok(false);
            }
            let (done, now) = (turn(engine, &mut ring, config)?, engine.clock.now_ns());
            line_b.turn(&mut engine.partition, now);
            let Some(replica) = engine.partition.log().replica() else { continue };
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
        drop(desk);
        check_numbers(engine, config)?;
        Ok(true)
    }
}

/// Timetable and permissions name an instrument by its number, so the file must list instruments in
/// the order of the log.
fn check_numbers(engine: &EnginePart, config: &Config) -> anyhow::Result<()> {
    let known = engine.partition.engine().instruments();
    let names = |line: &ScheduleLine| line.instrument.is_some();
    let same = |(i, known): (&Instrument, &engine::instrument::Instrument)| {
        text(&known.symbol) == i.symbol.as_bytes()
    };
    let numbers_count = config.schedule.iter().any(names) || config.names_instruments();
    if numbers_count && !config.instrument.iter().zip(known).all(same) {
        let symbols: Vec<_> =
            known.iter().map(|i| String::from_utf8_lossy(text(&i.symbol))).collect();
        bail!(
            "{}: [[schedule]], or the instruments of a [[session]] or [[firm]], do not match the \
             log in this data directory\n  fix: list [[instrument]] in the order of the log: {}",
            config.file,
            symbols.join(", ")
        );
    }
    Ok(())
}
