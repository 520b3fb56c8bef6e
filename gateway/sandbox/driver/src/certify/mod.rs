//! `portcullis certify`: leads a client through cases, each on a new venue, and gives verdicts.
//!
//! `scenario.rs` parses a case, `runner.rs` runs it against the `client.rs`, `conduct.rs` has the
//! rules that always apply, and `verdict.rs` writes the result. `cases.rs` has the built-in ones,
//! `random/` the one that a seed generates, and `capability.rs` what a client may leave out.

mod books;
mod capability;
mod cases;
mod client;
mod conduct;
mod program;
mod random;
mod runner;
pub mod scenario;
mod session;
mod verdict;
mod views;

use crate::command::stop_on_signals;
use crate::driver::Sandbox;
use crate::options::{MANUAL_START_NS, Options, Service};
use crate::values::Interval;
use crate::wire::Protocol;
use anyhow::{Context, ensure};
use capability::NotRun;
use client::Client;
use conduct::Misconduct;
use program::Program;
use runner::Runner;
use scenario::{Action, Scenario, Step};
use std::ffi::OsString;
use std::io::Write;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use sys::bounded_read::{SMALL_FILE_BYTES_MAX, read_text_at_most};
use verdict::{Outcome, Totals, Verdict};

/// Suggested heartbeat intervals. A case that waits for a heartbeat is faster with a short one.
const HEARTBEAT_S: u32 = 30;
const SHORT_HEARTBEAT_S: u32 = 2;
const PROGRAM_TIMEOUT: Duration = Duration::from_secs(10);
const PERSON_TIMEOUT: Duration = Duration::from_secs(600);

/// Certify a FIX or SBE client: its session, its orders and its recovery from faults.
///
/// Each case starts CLIENT against a new venue at PORTCULLIS_HOST and PORTCULLIS_PORT, and writes
/// instructions such as `buy A 10 ACME 99.50` to its standard input. Without CLIENT, it prints the
/// instructions for you to carry out. Exit code 0: no case has failed.
/// Docs: docs/test-your-client.md.
#[derive(Debug, clap::Args)]
pub struct CertifyArgs {
    /// Protocol of the client
    #[arg(long, default_value = "fix")]
    protocol: Protocol,
    /// A built-in case or a scenario file; may be repeated [default: all built-in cases]
    #[arg(long, value_name = "NAME|FILE")]
    case: Vec<PathBuf>,
    /// Run the built-in cases for market data instead of those for order entry
    #[arg(long, conflicts_with = "case")]
    market_data: bool,
    /// Seed of the case `random`
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Print the scenarios instead of running them
    #[arg(long)]
    print: bool,
    /// Print the messages of passed cases too
    #[arg(long)]
    messages: bool,
    /// Also write the verdicts, with all messages, as JUnit XML
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Time for one step; six times as long for a logon [default: 10s; without CLIENT 10m]
    #[arg(long, value_name = "DURATION")]
    timeout: Option<Interval>,
    /// Use this port for FIX and the next one for SBE; two more follow [default: free ports]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=65_530))]
    port: Option<u16>,
    /// Your own instruments and members: tables as for `portcullis operate apply`
    #[arg(long, value_name = "FILE")]
    apply: Option<PathBuf>,
    /// Accept only the members of --apply, with their own passwords and keys
    #[arg(long, requires = "apply")]
    strict: bool,
    /// Listen on this address, such as 0.0.0.0 for a client on another host [default: 127.0.0.1]
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<std::net::IpAddr>,
    /// The client's program and its arguments
    #[arg(last = true)]
    client: Vec<OsString>,
}

/// Runs the cases.
///
/// # Errors
/// A scenario is not valid, or the sandbox or the client cannot start.
pub fn run(args: &CertifyArgs) -> anyhow::Result<ExitCode> {
    let mut out = std::io::stdout();
    let texts = texts(args)?;
    if args.print {
        texts.iter().try_for_each(|(name, text)| writeln!(out, "# {name}\n{text}"))?;
        return Ok(ExitCode::SUCCESS);
    }
    let parse = |(name, text): &(String, String)| {
        Scenario::parse(name, text, args.protocol).with_context(|| name.clone())
    };
    let scenarios = texts.iter().map(parse).collect::<anyhow::Result<Vec<_>>>()?;
    let verdicts = run_cases(args, &scenarios)?;
    if let Some(path) = &args.junit {
        let suite = if args.protocol == Protocol::Fix { "certify.fix" } else { "certify.sbe" };
        std::fs::write(path, verdict::junit(suite, &verdicts))
            .with_context(|| format!("--junit {}", path.display()))?;
    }
    let Totals { passed, failed, not_run } = Totals::of(&verdicts);
    if not_run > 0 {
        writeln!(out, "{not_run} not run; each line above says what the client needs")?;
    }
    writeln!(out, "{passed} of {} cases passed", passed + failed)?;
    // A case that `--case` names must be run.
    let is_complete = args.case.is_empty() || passed == scenarios.len();
    Ok(if failed == 0 && is_complete { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Name and text of each case.
fn texts(args: &CertifyArgs) -> anyhow::Result<Vec<(String, String)>> {
    let text = |case: &PathBuf| {
        let name = case.display().to_string();
        let problem = || format!("{name} is not one of {}, nor a text file", cases::names());
        let text = match cases::text(&name) {
            Some(text) => text.into(),
            None => read_text_at_most(case, SMALL_FILE_BYTES_MAX).with_context(problem)?,
        };
        Ok((name, text))
    };
    match &args.case[..] {
        [] => Ok(cases::of(args.protocol, args.market_data)),
        named => named.iter().map(text).collect(),
    }
}

/// The variables that tell a client's program where the venue is.
fn environment(
    sandbox: &Sandbox,
    address: SocketAddr,
    scenario: &Scenario,
) -> Vec<(&'static str, String)> {
    let feed = sandbox.addresses()["feed"].take();
    let line = |name: &str| feed[name].as_str().unwrap_or_default().to_owned();
    let heartbeat_s = if scenario.awaits_heartbeat() { SHORT_HEARTBEAT_S } else { HEARTBEAT_S };
    vec![
        ("PORTCULLIS_HOST", address.ip().to_string()),
        ("PORTCULLIS_PORT", address.port().to_string()),
        (
            "PORTCULLIS_MARKET_DATA_PORT",
            sandbox.proxy.address(Service::FixMarketData).port().to_string(),
        ),
        ("PORTCULLIS_FEED_A", line("a")),
        ("PORTCULLIS_FEED_B", line("b")),
        ("PORTCULLIS_FEED_SNAPSHOT", line("snapshot")),
        ("PORTCULLIS_FEED_REPLAY", line("replay")),
        ("PORTCULLIS_HEARTBEAT_S", heartbeat_s.to_string()),
    ]
}

fn run_cases(args: &CertifyArgs, scenarios: &[Scenario]) -> anyhow::Result<Vec<Verdict>> {
    let mut out = std::io::stdout();
    let stop = stop_on_signals()?;
    // The fixed start keeps the end of the day out of a case.
    let port = args.port;
    let apply = args.apply.clone();
    let start = Some(MANUAL_START_NS);
    let options = Options {
        no_market: true,
        port,
        apply,
        start,
        strict: args.strict,
        listen: args.listen,
        has_limits: true,
        ..Options::default()
    };
    let mut sandbox = Sandbox::start(options, None)?;
    let service = if args.protocol == Protocol::Fix { Service::Fix } else { Service::Sbe };
    let address = sandbox.proxy.address(service);
    let typed = args.client.is_empty().then(|| client::lines_of(std::io::stdin()));
    let by_default = if typed.is_some() { PERSON_TIMEOUT } else { PROGRAM_TIMEOUT };
    let timeout = args.timeout.map_or(by_default, |timeout| Duration::from_nanos(timeout.ns));
    let mut verdicts = Vec::new();
    for scenario in scenarios {
        if !verdicts.is_empty() {
            sandbox.reset()?;
        }
        let begun = Instant::now();
        let case = scenario.name.clone();
        let mut client = match &typed {
            None => {
                let environment = environment(&sandbox, address, scenario);
                let program = Program::start(&args.client, &environment, sandbox.directory.path())?;
                Client::Program(Box::new(program))
            }
            Some(lines) => {
                writeln!(out, "{case}: a new venue is at {address}; sequence numbers begin at 1")?;
                if args.market_data {
                    let all = sandbox.addresses();
                    writeln!(
                        out,
                        "market data: FIX {}, feed {}",
                        all["fix_market_data"], all["feed"]
                    )?;
                }
                Client::Person(lines)
            }
        };
        let mut runner = Runner {
            sandbox: &mut sandbox,
            client: &mut client,
            scenario,
            protocol: args.protocol,
            timeout,
            seed: args.seed,
            stop: &stop,
            progress: Default::default(),
        };
        let failure = runner.run();
        ensure!(!stop.load(Ordering::Relaxed), "interrupted");
        let missing = runner.progress.missing_capabilities;
        let (outcome, meaning) = match failure {
            None => (Outcome::Passed, None),
            Some((_, error)) if error.is::<NotRun>() => {
                (Outcome::NotRun(error.root_cause().to_string()), None)
            }
            Some((step, error)) => {
                let failure = format!("line {}, `{}`: {error:#}", step.line, step.text);
                (Outcome::Failed(failure), meaning(scenario, step, &error))
            }
        };
        let messages = sandbox.proxy.lanes.iter().flat_map(|lane| lane.transcript.after(0));
        let printed = verdicts.len();
        verdicts.push(Verdict {
            case: case.clone(),
            duration: begun.elapsed(),
            outcome,
            meaning,
            messages: messages.map(ToString::to_string).collect(),
            client_errors: client.errors(),
        });
        if !missing.is_empty() {
            let reason = NotRun::for_lack_of(&missing).to_string();
            verdicts.push(Verdict::not_run(format!("{case}, in part"), reason));
        }
        for verdict in &verdicts[printed..] {
            out.write_all(verdict.text(args.messages).as_bytes())?;
        }
    }
    Ok(verdicts)
}

/// What a failure means. A built-in case says that only if its own check has failed.
fn meaning(scenario: &Scenario, step: &Step, error: &anyhow::Error) -> Option<String> {
    let is_first = step.line == scenario.steps[0].line;
    let is_built_in = cases::text(&scenario.name).is_some();
    match step.action {
        _ if scenario.name == "logon" => scenario.meaning.clone(),
        Action::Logon if is_first => Some("The client has not logged on.".into()),
        Action::Logout if is_built_in => None,
        _ if is_built_in && error.is::<Misconduct>() => None,
        _ => scenario.meaning.clone(),
    }
}
