//! `portcullis sandbox --replay`: paces the `replay` crate's player, and shows its progress.
//!
//! The venue's clock stands still and follows the file. The manual is docs/replay.md.

use crate::driver::Sandbox;
use crate::options::{ClockMode, Options};
use crate::values::format_time;
use crate::venue::Venue;
use crate::venue::protocol::Clock;
use admin::Response;
use admin::request::Operation;
use anyhow::{Context, ensure};
use indicatif::{ProgressBar, ProgressFinish, ProgressStyle};
use market_replay::Player;
use market_replay::file::StatedKind;
use market_replay::verdict::{SHARE_MIN_PERCENT, Verdict};
use sbe_schemas::units::NS_PER_S;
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
/// Records between two checks for a warning.
const JUDGED_RECORDS: u64 = 1000;
/// A pause that would take longer is skipped.
const PAUSE_NS_MAX: u64 = 10 * NS_PER_S;
/// Between events, the venue's clock moves at this interval of real time.
const CLOCK_INTERVAL_NS: u64 = 20_000_000;

#[derive(Clone, Debug, Default, PartialEq, clap::Args)]
#[command(next_help_heading = "Replay (docs/replay.md)")]
pub(crate) struct ReplayOptions {
    /// Replay DBN, CSV, LOBSTER or ITCH 5.0 files instead of the simulated market
    #[arg(long = "replay", id = "replay", value_name = "FILE", num_args = 1..)]
    #[arg(conflicts_with_all = ["price", "spread", "volatility", "trades_per_minute", "history"])]
    files: Vec<PathBuf>,
    /// This CSV file of --replay has price levels, although its header does not show it
    #[arg(long, requires = "replay", value_name = "FILE", num_args = 1..)]
    levels: Vec<PathBuf>,
    /// This CSV file of --replay has trades, although its header does not show it
    #[arg(long, requires = "replay", value_name = "FILE", num_args = 1..)]
    trades: Vec<PathBuf>,
    /// Replay only this symbol; may be repeated
    #[arg(long, requires = "replay")]
    symbol: Vec<String>,
    /// A multiple of real time, `max`, or `step` to wait for the control `step` [default: 1]
    #[arg(long, requires = "replay")]
    speed: Option<Speed>,
    /// Compare the venue's fills and books with the file's, and exit with 1 if they differ or
    /// too little of the file is reproduced
    #[arg(long, requires = "replay", conflicts_with_all = ["speed", "web", "start"])]
    pub(crate) verify: bool,
    /// Share of the fills and volume below which --verify fails and a replay warns [default: 90]
    #[arg(long, requires = "replay", value_name = "PERCENT")]
    #[arg(value_parser = clap::value_parser!(u8).range(..=100))]
    min_share: Option<u8>,
    /// Print the report of --verify as JSON
    #[arg(long, requires = "verify")]
    json: bool,
    /// The time up to which the files are played before the sandbox is ready.
    #[arg(skip)]
    skips_to_ns: Option<u64>,
}

impl ReplayOptions {
    fn open(&self) -> anyhow::Result<Option<Player>> {
        let options = market_replay::Options { symbols: self.symbol.clone() };
        let levels = self.levels.iter().map(|path| (path.clone(), StatedKind::Levels));
        let trades = self.trades.iter().map(|path| (path.clone(), StatedKind::Trades));
        let kinds: Vec<_> = levels.chain(trades).collect();
        (!self.files.is_empty())
            .then(|| Player::with_kinds(&self.files, &options, &kinds))
            .transpose()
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
        options.replay.skips_to_ns = options.start;
        let first_ns = player.next_time_ns().into_iter().chain(options.start).min();
        options.clock = ClockMode::Manual;
        options.start = first_ns;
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
    let mut verdict = replay.player.verify()?;
    verdict.share_min_percent = replay.share_min_percent;
    let text = if prints_json { verdict.json().to_string() } else { verdict.to_string() };
    writeln!(std::io::stdout(), "{text}")?;
    Ok(if verdict.failures().is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// A running replay.
pub(crate) struct Replay {
    player: Player,
    speed: Speed,
    /// A monotonic time, and the file's time at that moment; `None`: the next turn sets it.
    anchor: Option<(u64, u64)>,
    /// Monotonic time at which the venue's clock was last set.
    clock_set_ns: u64,
    share_min_percent: u8,
    /// Records after which the replay is judged next; `None`: it gives no more warnings.
    judged_after: Option<u64>,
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
        let share_min_percent = options.min_share.unwrap_or(SHARE_MIN_PERCENT);
        let judged_after = (!options.verify).then_some(0);
        if !options.verify {
            for note in player.report().notes.iter() {
                tracing::warn!("replay: {note}");
            }
        }
        Ok(Some(Self {
            player,
            speed,
            anchor: None,
            clock_set_ns: 0,
            share_min_percent,
            judged_after,
            bar,
        }))
    }

    /// Plays the files up to `--start` at full speed, which builds the books of that time.
    pub(crate) fn skip(
        &mut self,
        options: &ReplayOptions,
        venue: &mut Venue,
    ) -> anyhow::Result<()> {
        let Some(start_ns) = options.skips_to_ns else { return Ok(()) };
        // A record at exactly that time is still to come.
        self.player.step_until(venue, start_ns - 1, u64::MAX)?;
        let last = format_time(venue.now_ns());
        ensure!(
            self.player.next_time_ns().is_some(),
            "--start is after the last record, at {last}"
        );
        self.after_records(venue);
        venue.set_clock(Clock::stopped_at(start_ns))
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
            self.after_records(venue);
        } else if now_ns >= self.clock_set_ns + CLOCK_INTERVAL_NS {
            self.player.advance_to(venue, due_ns)?;
            self.clock_set_ns = now_ns;
        }
        Ok(Duration::from_nanos(wait_ns.min(CLOCK_INTERVAL_NS)))
    }

    pub(crate) fn step(&mut self, venue: &mut Venue, records: u64) -> anyhow::Result<()> {
        self.anchor = None;
        self.player.step(venue, records)?;
        self.after_records(venue);
        Ok(())
    }

    pub(crate) fn advance_to(&mut self, venue: &mut Venue, time_ns: u64) -> anyhow::Result<()> {
        self.anchor = None;
        self.player.advance_to(venue, time_ns)?;
        self.after_records(venue);
        Ok(())
    }

    pub(crate) fn set_speed(&mut self, speed: Speed) {
        self.speed = speed;
        self.anchor = None;
    }

    /// The report so far, with speed and progress.
    pub(crate) fn status(&self, venue: &Venue) -> Value {
        let mut status = self.verdict().json();
        status["progress"] = json!(self.player.progress());
        status["speed"] = self.speed.into();
        status["time"] = json!(format_time(venue.now_ns()));
        status["next_time"] = json!(self.player.next_time_ns().map(format_time));
        status
    }

    fn verdict(&self) -> Verdict {
        let mut verdict = self.player.verdict();
        verdict.share_min_percent = self.share_min_percent;
        verdict
    }

    /// Shows the progress, and warns once if the market is not the recorded one.
    fn after_records(&mut self, venue: &Venue) {
        let progress = self.player.progress();
        if self.judged_after.is_some_and(|due| progress.finished || progress.records >= due) {
            let warnings = self.verdict().warnings().join("; ");
            self.judged_after = warnings.is_empty().then_some(progress.records + JUDGED_RECORDS);
            if !warnings.is_empty() {
                tracing::warn!("replay: so far {warnings}. --verify shows the causes");
            }
        }
        if !self.bar.is_hidden() {
            self.bar.set_position(progress.bytes_read);
            let time = format_time(venue.now_ns());
            let records = progress.records;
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

impl market_replay::Venue for Venue {
    fn execute(&mut self, operation: Operation) -> anyhow::Result<Response> {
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
