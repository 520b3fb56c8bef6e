//! `portcullis top`: one screen about a running venue, drawn again every second.
//!
//! It queries the operator's socket, as `portcullis operate` does. Times and rates are those of the
//! last interval.

use acceptors::order_entry::stage_times::{RECEIVE_STAGE, STAGES, WAIT, timings_between};
use admin::current_problems::CurrentProblem;
use app::operator::request;
use problems::{ProblemKind, Severity};
use serde_json::Value;
use std::fmt::Write as _;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Moves the cursor to the top left and clears the screen.
const CLEAR: &str = "\u{1b}[H\u{1b}[J";
/// Rows of sessions and of instruments.
const ROWS: usize = 10;
const RESTART_WAIT: Duration = Duration::from_secs(3);

/// Monitor a running venue's health, latency and sessions. Press q to quit.
#[derive(Clone, Debug, clap::Args)]
pub struct TopArgs {
    /// Data directory of the running venue.
    #[arg(long, value_name = "DIR", default_value = "portcullis-data")]
    data: PathBuf,
    /// Refresh interval in seconds.
    #[arg(long, value_name = "SECONDS", default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..=3600))]
    every: u64,
    /// Print one screen after the first interval and exit.
    #[arg(long)]
    once: bool,
}

/// What the venue has said, and when.
struct Seen {
    at: Instant,
    problems: Vec<CurrentProblem>,
    timings: Value,
    sessions: Value,
    instruments: Value,
}

impl Seen {
    fn request(data: &Path) -> anyhow::Result<Self> {
        let at = Instant::now();
        let problems = super::venue_problems::read(data);
        let has_leader =
            problems.iter().all(|problem| problem.kind != ProblemKind::NobodyCanTrade.name());
        // These reads would wait for a leader.
        let read = |line| if has_leader { request(data, line) } else { Ok(Value::Null) };
        Ok(Self {
            at,
            problems,
            timings: request(data, "timings")?,
            sessions: read("show sessions")?,
            instruments: read("show instruments")?,
        })
    }

    /// `None`: no leader has responded.
    fn commands(&self) -> Option<u64> {
        self.sessions["sequence"].as_u64()
    }
}

/// Runs until `q` or an interrupt, or the venue ends.
///
/// # Errors
/// The venue cannot be reached.
pub fn run(args: &TopArgs) -> anyhow::Result<ExitCode> {
    let mut before = Seen::request(&args.data)?;
    let _quit_key = if args.once { None } else { super::quit_key::QuitKey::watch() };
    loop {
        std::thread::sleep(Duration::from_secs(args.every));
        let now = Seen::request(&args.data).or_else(|_| {
            // A leader that has lost its quorum restarts as a follower.
            std::thread::sleep(RESTART_WAIT);
            Seen::request(&args.data)
        })?;
        let screen = draw(&before, &now);
        let mut out = std::io::stdout().lock();
        if args.once {
            out.write_all(screen.as_bytes())?;
            return Ok(ExitCode::SUCCESS);
        }
        write!(out, "{CLEAR}{screen}")?;
        out.flush()?;
        before = now;
    }
}

fn draw(before: &Seen, now: &Seen) -> String {
    let mut out = String::new();
    let seconds = now.at.duration_since(before.at).as_secs_f64();
    let Some(commands) = now.commands() else {
        let why = now.sessions["error"].as_str().unwrap_or("there is no leader");
        return format!(
            "sessions and instruments are unknown: {why}\n{}\n",
            health(now.problems.clone())
        );
    };
    let rate = commands.saturating_sub(before.commands().unwrap_or(commands)) as f64 / seconds;
    let _ = writeln!(out, "{commands} commands in the log, {rate:.0} a second");
    let _ = writeln!(out, "{}\n", health(now.problems.clone()));

    let _ = writeln!(out, "{:<18}{:>10}{:>10}{:>10}", "", "requests", "p50 µs", "p99 µs");
    let recent = timings_between(&before.timings["timings"], &now.timings["timings"]);
    let is_recorded = |stage: &&str| now.timings["timings"].get(stage).is_some();
    for stage in [RECEIVE_STAGE, WAIT].into_iter().filter(is_recorded).chain(STAGES) {
        let [p50, p99] =
            ["p50_ns", "p99_ns"].map(|key| recent[stage][key].as_f64().unwrap_or(0.0) / 1000.0);
        let count = recent[stage]["count"].as_u64().unwrap_or(0);
        let stage = stage.replace('_', " ");
        let _ = writeln!(out, "{stage:<18}{count:>10}{p50:>10.1}{p99:>10.1}");
    }
    if let Some(conditions) = now.timings["timing_conditions"].as_str() {
        let _ = writeln!(out, "with {conditions}");
    }

    let rows = |table: &Value| table["rows"].as_array().cloned().unwrap_or_default();
    let mut sessions = rows(&now.sessions);
    let all = sessions.len();
    sessions.retain(|session| session["connected"] == true);
    let _ = writeln!(out, "\n{} of {all} sessions are logged on", sessions.len());
    sessions.sort_by_key(|session| std::cmp::Reverse(session["openOrders"].as_u64()));
    for session in sessions.iter().take(ROWS) {
        let blocked = if session["blocked"] == true { ", blocked" } else { "" };
        let name = text(&session["session"]);
        let orders = session["openOrders"].to_string();
        let silent = &session["silentSeconds"];
        let _ =
            writeln!(out, "  {name:<26}{orders:>8} open orders, silent for {silent} s{blocked}");
    }

    let mut instruments = rows(&now.instruments);
    let _ = writeln!(out, "\n{} instruments", instruments.len());
    instruments.sort_by_key(|instrument| std::cmp::Reverse(instrument["shownOrders"].as_u64()));
    instruments.truncate(ROWS);
    out + &instrument_lines(&instruments)
}

/// Each column is as wide as its longest value, so that a line fits 80 columns.
fn instrument_lines(instruments: &[Value]) -> String {
    let mut rows = vec![["", "phase", "bid", "offer", "last", "orders"].map(String::from)];
    for instrument in instruments {
        let [symbol, phase, bid, offer, last] = ["symbol", "phase", "bid", "offer", "last"]
            .map(|column| text(&instrument[column]).to_owned());
        rows.push([symbol, phase, bid, offer, last, instrument["shownOrders"].to_string()]);
    }
    let mut out = String::new();
    for row in &rows {
        out.push(' ');
        for (column, cell) in row.iter().enumerate() {
            let width = rows.iter().map(|row| row[column].len()).max().unwrap_or(0);
            let is_number = column >= 2;
            out += &if is_number { format!(" {cell:>width$}") } else { format!(" {cell:<width$}") };
        }
        out.push('\n');
    }
    out
}

fn health(mut problems: Vec<CurrentProblem>) -> String {
    problems.retain(|problem| problem.known_severity() != Severity::Advice);
    let mut lines = Vec::from_iter(problems.iter().take(ROWS).map(ToString::to_string));
    if problems.len() > ROWS {
        lines.push(format!(
            "and {} more; `portcullis operate status` has all",
            problems.len() - ROWS
        ));
    }
    if lines.is_empty() { "healthy".into() } else { lines.join("\n") }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or("-")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_symbol_in_an_auction_fits_80_columns() {
        let instrument = serde_json::json!({
            "symbol": "1000000SHIB-USDT", "phase": "volatility-auction", "bid": "0.00001234",
            "offer": "0.00001235", "last": "0.00001234", "shownOrders": 1_000_000,
        });
        let lines = instrument_lines(&[instrument]);
        assert_eq!(Vec::from_iter(lines.lines().map(str::len)), [78, 78]);
    }
}
