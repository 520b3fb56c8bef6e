//! `portcullis sandbox --replay`: paces the `replay` crate's player, and shows its progress.
//!
//! The venue's clock stands still and follows the file. The manual is docs/replay.md.

use crate::driver::Sandbox;
use crate::options::{ClockMode, Options};
use crate::values::{NS_PER_S, format_time};
use crate::venue::Venue;
use crate::venue::protocol::Clock;
use admin::{Operation, Response};
use anyhow::{Context, ensure};
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use replay::Player;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::io::Write;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use sys::threads::clock::monotonic_ns;

/// Records in one turn, after which clients and controls are served.
const TURN_RECORDS_MAX: u64 = 4096;
/// Records between two updates of the progress bar, when there is nobody to serve.
const VERIFY_RECORDS: u64 = 200_000;
/// A pause that would take longer is skipped.
const PAUSE_NS_MAX: u64 = 10 * NS_PER_S;
/// Between events, the venue's clock moves at this interval of real time.
const CLOCK_INTERVAL_NS: u64 = 20_000_000;

#[derive(Clone, Debug, Default, clap::Args)]
#[command(next_help_heading = "Replay (docs/replay.md)")]
pub(crate) struct ReplayOptions {
    /// Replay a DBN, LOBSTER or ITCH 5.0 file instead of the simulated market
    #[arg(long = "replay", id = "replay", value_name = "FILE")]
    #[arg(conflicts_with_all = ["start", "price", "spread", "volatility", "trades_per_minute", "history"])]
    file: Option<PathBuf>,
    /// Replay only this symbol; may be repeated
    #[arg(long, requires = "replay")]
    symbol: Vec<String>,
    /// A multiple of real time, `max`, or `step` to wait for the control `step` [default: 1]
    #[arg(long, requires = "replay")]
    speed: Option<Speed>,
    /// Compare the venue's fills and books with the file's, and exit with 1 if they differ
    #[arg(long, requires = "replay", conflicts_with_all = ["speed", "web"])]
    pub(crate) verify: bool,
    /// Print the report of --verify as JSON
    #[arg(long, requires = "verify")]
    json: bool,
}

impl ReplayOptions {
    fn open(&self) -> anyhow::Result<Option<Player>> {
        let options = replay::Options { symbols: self.symbol.clone() };
        self.file.as_ref().map(|file| Player::open(file, &options)).transpose()
    }
}

/// How fast a replay runs.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize, Serialize)]
#[serde(try_from = "Value", into = "Value")]
pub(crate) enum Speed {
    /// A multiple of real time.
    Times(f64),
    Max,
    Step,
}

impl std::str::FromStr for Speed {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> anyhow::Result<Self> {
        let factor = text.parse().ok().filter(|it: &f64| it.is_finite() && *it > 0.0);
        match text {
            "max" => Ok(Self::Max),
            "step" => Ok(Self::Step),
            _ => factor.map(Self::Times).context("a speed is a number above 0, `max` or `step`"),
        }
    }
}

impl TryFrom<Value> for Speed {
    type Error = anyhow::Error;

    fn try_from(value: Value) -> anyhow::Result<Self> {
        value.as_str().map_or_else(|| value.to_string().parse(), str::parse)
    }
}

impl From<Speed> for Value {
    fn from(speed: Speed) -> Self {
        match speed {
            Speed::Times(factor) => json!(factor),
            Speed::Max => json!("max"),
            Speed::Step => json!("step"),
        }
    }
}

/// Adapts the options of a sandbox to its replay, if it has one.
pub(crate) fn prepare(options: &mut Options) -> anyhow::Result<()> {
    if let Some(player) = options.replay.open()? {
        options.real_sending_time |= options.clock == ClockMode::Real;
        (options.clock, options.start) = (ClockMode::Manual, player.next_time_ns());
        options.no_market = true;
    }
    Ok(())
}

/// Replays the whole file into a sandbox without clients, and prints the report.
pub(crate) fn verify(options: Options, stop: &AtomicBool) -> anyhow::Result<ExitCode> {
    let prints_json = options.replay.json;
    let mut sandbox = Sandbox::start(options, None)?;
    let mut replay = sandbox.replay.take().expect("--verify requires --replay");
    while replay.player.next_time_ns().is_some() {
        ensure!(!stop.load(Ordering::Relaxed), "interrupted");
        replay.step(&mut sandbox.venue, VERIFY_RECORDS)?;
    }
    replay.bar.finish_and_clear();
    let report = replay.player.finish()?;
    let text = if prints_json { json!(report).to_string() } else { report.to_string() };
    writeln!(std::io::stdout(), "{text}")?;
    Ok(if report.comparison.differences() == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// A running replay.
pub(crate) struct Replay {
    player: Player,
    speed: Speed,
    /// A monotonic time, and the file's time at that moment; `None`: the next turn sets it.
    anchor: Option<(u64, u64)>,
    /// Monotonic time at which the venue's clock was last set.
    clock_set_ns: u64,
    /// Hidden unless standard error is a terminal.
    bar: ProgressBar,
}

impl Replay {
    /// Begins the file in a new venue. `None`: the sandbox has no replay.
    pub(crate) fn start(
        options: &ReplayOptions,
        venue: &mut Venue,
    ) -> anyhow::Result<Option<Self>> {
        let Some(mut player) = options.open()? else { return Ok(None) };
        player.start(venue)?;
        let style = ProgressStyle::with_template("{bar:30} {percent:>3}% {msg}")?;
        let bar = ProgressBar::new(player.progress().bytes).with_style(style);
        let speed = options.speed.unwrap_or(Speed::Times(1.0));
        let bar = bar.with_finish(ProgressFinish::AndClear);
        Ok(Some(Self { player, speed, anchor: None, clock_set_ns: 0, bar }))
    }

    /// Plays what is due. Returns how long the caller may sleep.
    pub(crate) fn turn(&mut self, venue: &mut Venue) -> anyhow::Result<Duration> {
        match (self.speed, self.player.next_time_ns()) {
            (Speed::Step, _) | (_, None) => Ok(Duration::MAX),
            (Speed::Max, _) => self.step(venue, TURN_RECORDS_MAX).map(|()| Duration::ZERO),
            (Speed::Times(factor), Some(next_ns)) => self.pace(venue, factor, next_ns),
        }
    }

    fn pace(&mut self, venue: &mut Venue, factor: f64, next_ns: u64) -> anyhow::Result<Duration> {
        let now_ns = monotonic_ns();
        let (since_ns, from_ns) = *self.anchor.get_or_insert((now_ns, venue.now_ns()));
        let due_ns = from_ns.saturating_add(((now_ns - since_ns) as f64 * factor) as u64);
        let wait_ns = (next_ns.saturating_sub(due_ns) as f64 / factor) as u64;
        if wait_ns > PAUSE_NS_MAX {
            self.anchor = Some((now_ns, next_ns));
            return Ok(Duration::ZERO);
        }
        if due_ns >= next_ns {
            self.player.step_until(venue, due_ns, TURN_RECORDS_MAX)?;
            self.show_progress(venue);
        } else if now_ns >= self.clock_set_ns + CLOCK_INTERVAL_NS {
            self.player.advance_to(venue, due_ns)?;
            self.clock_set_ns = now_ns;
        }
        Ok(Duration::from_nanos(wait_ns.min(CLOCK_INTERVAL_NS)))
    }

    pub(crate) fn step(&mut self, venue: &mut Venue, records: u64) -> anyhow::Result<()> {
        self.anchor = None;
        self.player.step(venue, records)?;
        self.show_progress(venue);
        Ok(())
    }

    pub(crate) fn advance_to(&mut self, venue: &mut Venue, time_ns: u64) -> anyhow::Result<()> {
        self.anchor = None;
        self.player.advance_to(venue, time_ns)?;
        self.show_progress(venue);
        Ok(())
    }

    pub(crate) fn set_speed(&mut self, speed: Speed) {
        (self.speed, self.anchor) = (speed, None);
    }

    /// The report so far, with speed and progress.
    pub(crate) fn status(&self, venue: &Venue) -> Value {
        let mut status = json!(self.player.report());
        status["progress"] = json!(self.player.progress());
        status["speed"] = self.speed.into();
        status["time"] = json!(format_time(venue.now_ns()));
        status["next_time"] = json!(self.player.next_time_ns().map(format_time));
        status
    }

    fn show_progress(&self, venue: &Venue) {
        if !self.bar.is_hidden() {
            let progress = self.player.progress();
            self.bar.set_position(progress.bytes_read);
            let (time, records) = (format_time(venue.now_ns()), progress.records);
            let end = if progress.finished { ", end of file" } else { "" };
            self.bar.set_message(format!("{time}, {records} records{end}"));
        }
    }
}

impl Sandbox {
    /// Executes a control of the replay, and returns the replay's status.
    pub(crate) fn control_replay(
        &mut self,
        control: impl FnOnce(&mut Replay, &mut Venue) -> anyhow::Result<()>,
    ) -> anyhow::Result<Value> {
        let replay = self.replay.as_mut().context("start the sandbox with --replay FILE")?;
        control(replay, &mut self.venue)?;
        Ok(replay.status(&self.venue))
    }
}

impl replay::Venue for Venue {
    fn admin(&mut self, operation: Operation) -> anyhow::Result<Response> {
        Self::admin(self, operation)
    }

    fn sbe_address(&self) -> SocketAddr {
        self.addresses.sbe
    }

    fn now_ns(&self) -> u64 {
        Self::now_ns(self)
    }

    fn set_clock(&mut self, utc_ns: u64) -> anyhow::Result<()> {
        Self::set_clock(self, Clock::stopped_at(utc_ns))
    }
}
