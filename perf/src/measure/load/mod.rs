//! `portcullis-perf load`: many sessions at a given rate, or at a given depth.
//!
//! ```text
//! args.rs     the options
//! mod.rs      the runs against the venue and against its floor
//! crew.rs     the threads of the generator
//! fleet.rs    the sessions of one thread
//! play.rs     when requests are sent: open and closed loop
//! outcome.rs  how long they take
//! audit.rs    checks of the work that the venue reports
//! watch.rs    the venue's background work: shadow engine, snapshots, log segments
//! result.rs   the result as text and JSON
//! search.rs   the rates that `--find-max` tries
//! subscriber.rs  a client of FIX market data
//! partitions.rs  the same load on one partition and on several
//! ```

mod args;
mod audit;
mod crew;
mod fleet;
mod outcome;
mod partitions;
mod play;
mod result;
mod search;
mod subscriber;
mod watch;

use crate::baseline::responder::{Duties, Responder};
use crate::client::Protocol;
use crate::client::config::Config;
use crate::client::cores::Cores;
use crate::client::venue::{self, Launch, Venue};
use crate::report::steal::Steal;
use crate::report::thread_times::ThreadTime;
use crate::workload::arrivals::Arrivals;
use crate::workload::mix::Mix;
use anyhow::{Context, ensure};
pub(crate) use args::LoadArgs;
use audit::Audit;
use crew::Crew;
use outcome::Outcome;
use play::{Pace, Span};
use result::{LoadReport, Memory, Step};
use search::Search;
use std::net::Ipv4Addr;
use std::time::Duration;
use subscriber::Subscriber;
use watch::{Probe, Watch};

/// The first rate of a search, requests a second.
const FIRST_RATE: u64 = 1_000;
const RATE_MAX: u64 = 10_000_000;
/// A rate holds if at least this share of the due requests gets its response in time, percent.
const ACHIEVED_PERCENT: u64 = 98;

/// Runs the command and returns its output.
///
/// # Errors
/// The venue cannot be reached, rejects a logon or a request, or closes a connection; a file cannot
/// be written.
pub(crate) fn run(args: &LoadArgs) -> anyhow::Result<String> {
    args.check()?;
    if let Some(count) = args.partitions {
        return partitions::compare(args, count.into());
    }
    let mut report = load_venue(args)?;
    if args.with_floor {
        report.floor = Some(load_floor(args, report.reported().pace).context("the floor")?);
    }
    if let Some(file) = &args.hgrm {
        std::fs::write(file, report.reported().outcome.all().hgrm())
            .with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(if args.json { report.json().to_string() } else { report.text() })
}

/// A started venue has ended when this returns, so it takes nothing from the floor.
fn load_venue(args: &LoadArgs) -> anyhow::Result<LoadReport<'_>> {
    let sessions = args.sessions() + usize::from(args.idle);
    let small_kib = small_kib(args, sessions)?;
    let started = args.venue.start.then(|| start(args, sessions)).transpose()?;
    let pid = started.as_ref().map(Venue::pid).or(args.pid);
    let metrics = started.as_ref().map_or(args.metrics, |venue| venue.metrics);
    let probe = metrics.map(|metrics| Probe { metrics, data: started.as_ref().map(Venue::data) });
    let audit = args.book().map(|book| Audit::new(book, args.sessions()));
    let mut crew = Crew::new(args, args.address(started.as_ref()), audit)?;
    let memory = log_on(&mut crew, sessions, pid, small_kib)?;
    let subscriber = subscribe(args, started.as_ref())?;
    crew.fill_book()?;
    let mut target = Target { args, name: "", crew, pid, probe };
    let (steps, found) = match args.find_max {
        true => find_max(&mut target)?,
        false => (vec![target.step(args.pace())?], None),
    };
    let memory = match (memory, pid) {
        (Some(memory), Some(pid)) => {
            Some(Memory { after_kib: venue::resident_kib(pid)?, ..memory })
        }
        _ => None,
    };
    let pushed_back = target.crew.pushed_back();
    let subscription = subscriber.map(Subscriber::finish).transpose()?;
    if started.is_none() && steps.iter().all(|step| step.outcome.lost == 0) {
        target.crew.empty_book()?;
    }
    target.crew.log_out()?;
    let described = started.as_ref().map(|v| v.described.clone()).unwrap_or_default();
    Ok(LoadReport {
        args,
        steps,
        found,
        floor: None,
        memory,
        pushed_back,
        subscription,
        venue: described,
    })
}

/// The same sessions, requests and arrival times against a responder that does no work.
fn load_floor(args: &LoadArgs, pace: Pace) -> anyhow::Result<Step> {
    let (namespace, ip) = match &args.namespace {
        Some(namespace) => (Some(namespace.name.as_str()), namespace.address),
        None => (None, Ipv4Addr::LOCALHOST.into()),
    };
    let duties =
        Duties { writes_in: args.floor_writes_in.clone(), replicated: args.floor_replicated };
    let start = || Responder::start(namespace, ip, args.has_separate_cores(), &duties);
    let responder = Cores::start_venue(args.cores, start)?;
    let mut crew = Crew::new(args, responder.address, None)?;
    crew.log_on(args.sessions() + usize::from(args.idle))?;
    crew.fill_book()?;
    Target { args, name: "floor, ", crew, pid: Some(responder.pid()), probe: None }.step(pace)
}

fn start(args: &LoadArgs, sessions: usize) -> anyhow::Result<Venue> {
    let mut options = args.venue.clone();
    let mut config = configure(args, sessions, 1)?;
    if let Some(cores) = args.cores {
        config.add("host.gateway_core", u32::try_from(cores.venue)?)?;
        if options.placement == "auto" {
            options.placement = "fused".into();
        }
    }
    let has_metrics = args.is_open() || args.watch;
    let launch = Launch { namespace: args.namespace.clone(), has_metrics };
    let start = || Venue::launch(&options, config, &launch, |_, _| Ok(()));
    Cores::start_pinned_venue(args.cores, start)
}

/// The configuration of a started venue.
fn configure(args: &LoadArgs, sessions: usize, partitions: u32) -> anyhow::Result<Config> {
    let mut config = Config::new(args.protocol, sessions)?;
    if args.mix() == Mix::Realistic {
        let added = if args.symbols.is_none() { args.symbols() } else { Vec::new() };
        config.make_realistic(&added, args.model(), partitions)?;
    }
    for (key, value) in &args.settings {
        config.set(key, value.clone())?;
    }
    Ok(config)
}

fn subscribe(args: &LoadArgs, started: Option<&Venue>) -> anyhow::Result<Option<Subscriber>> {
    let own = started.filter(|_| args.mix() == Mix::Realistic).and_then(|venue| venue.market_data);
    let Some(address) = own.or(args.market_data) else { return Ok(None) };
    let names = args.names_from(0);
    let prefix = if args.protocol == Protocol::Fix { &names.prefix } else { "CLIENT" };
    let start = || Subscriber::start(address, names.identity(&format!("{prefix}1")));
    Cores::start_aside(args.cores, start).context("the subscriber").map(Some)
}

/// Resident memory of a venue with capacity for one session and with one logged on. The difference
/// to this is the memory of all other sessions, including what is allocated for them at the start.
/// `None`: the venue was not started here, there is only one session, or the ports are fixed.
fn small_kib(args: &LoadArgs, sessions: usize) -> anyhow::Result<Option<u64>> {
    if !args.venue.start || sessions == 1 || args.namespace.is_some() {
        return Ok(None);
    }
    let venue = start(args, 1)?;
    let mut crew = Crew::new(args, venue.address(args.protocol), None)?;
    crew.log_on(1)?;
    let kib = venue::settled_resident_kib(venue.pid())?;
    crew.log_out()?;
    Ok(Some(kib))
}

/// Logs all sessions on, and measures the venue's memory with one of them and with all.
fn log_on(
    crew: &mut Crew,
    sessions: usize,
    pid: Option<u32>,
    small_kib: Option<u64>,
) -> anyhow::Result<Option<Memory>> {
    let resident = || pid.map(venue::settled_resident_kib).transpose();
    crew.log_on(1)?;
    let one_kib = resident()?;
    crew.log_on(sessions)?;
    let all_kib = resident()?;
    Ok(one_kib.zip(all_kib).map(|(one_kib, all_kib)| Memory {
        small_kib,
        one_kib,
        all_kib,
        after_kib: all_kib,
        sessions: sessions as u64,
    }))
}

/// A server under load: the venue or its floor.
struct Target<'a> {
    args: &'a LoadArgs,
    /// Start of the progress line.
    name: &'static str,
    crew: Crew,
    pid: Option<u32>,
    probe: Option<Probe>,
}

impl Target<'_> {
    /// One run at one rate or depth.
    fn step(&mut self, pace: Pace) -> anyhow::Result<Step> {
        let Self { args, name, crew, pid, probe } = self;
        let span = Span {
            warmup: Duration::from_secs_f64(args.warmup),
            measured: Duration::from_secs_f64(args.seconds),
            requests: args.requests,
        };
        let title = (!args.json).then(|| match pace {
            Pace::Open(offer) => format!("{name}{} requests/s", offer.rate),
            Pace::Closed(depth) => format!("{name}depth {depth}"),
        });
        let watch =
            Cores::start_aside(args.cores, || probe.as_ref().map(Watch::start).transpose())?;
        let cpu = || pid.map(ThreadTime::by_name).transpose();
        let before = cpu()?;
        let steal = Steal::read()?;
        let outcome = Cores::on_client(args.cores, || crew.run(pace, span, title.as_deref()))?;
        let steal = Steal::read()?.since(steal);
        ensure!(
            outcome.completed > 0,
            "no response arrived in the measured time: {} requests are lost",
            outcome.lost
        );
        // The times include the work with which the shadow engine catches up.
        let background = watch.map(|watch| watch.finish(&outcome.measured)).transpose()?;
        let used = before.zip(cpu()?).map(|(before, mut after)| {
            for (thread, time) in &mut after {
                *time =
                    time.since(before.get(thread).copied().unwrap_or_default()).per(outcome.sent);
            }
            after
        });
        // A running venue may have the orders of others too.
        if let Some((audit, probe)) = crew.audit.as_ref().zip(probe.as_ref())
            && args.venue.start
            && outcome.lost == 0
        {
            probe.verify_open_orders(|counted| audit.lock().verify_open_orders(counted))?;
        }
        Ok(Step { pace, outcome, times_per_request: used, steal, background })
    }
}

/// Returns all runs, and which of them had the highest rate that held.
fn find_max(target: &mut Target<'_>) -> anyhow::Result<(Vec<Step>, Option<usize>)> {
    let args = target.args;
    let mut steps: Vec<Step> = Vec::new();
    let mut best: Option<usize> = None;
    let mut search = Search::new(args.seconds);
    let mut next = Some(args.rate.unwrap_or(FIRST_RATE));
    while let Some(rate) = next {
        let step = target.step(args.open_loop(rate))?;
        let offered =
            if args.arrivals() == Arrivals::Even { rate } else { step.outcome.due_rate() };
        let held = is_held(&step.outcome, offered, args.p99_us);
        if held {
            best = Some(steps.len());
        }
        // Late responses would be mistaken for those of the next rate.
        next = search.next_rate(rate, held).filter(|_| step.outcome.lost == 0);
        steps.push(step);
    }
    Ok((steps, best))
}

fn is_held(outcome: &Outcome, rate: u64, p99_us: u64) -> bool {
    outcome.lost == 0
        && outcome.rate() * 100 >= rate * ACHIEVED_PERCENT
        && outcome.all().at_ns(0.99) <= p99_us * 1_000
}
