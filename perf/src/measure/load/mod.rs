//! `portcullis-perf load`: many sessions at a given rate, or at a given depth.
//!
//! ```text
//! args.rs     the options
//! mod.rs      the runs against the venue and against its floor
//! crew.rs     the threads of the generator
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
pub(crate) mod outcome;
mod partitions;
pub(crate) mod play;
mod result;
mod search;
mod subscriber;
mod watch;

use crate::baseline::responder::{Responder, ResponderArgs};
use crate::client::config::Config;
use crate::client::cores::Cores;
use crate::client::speaker::Identity;
use crate::client::target::Server;
use crate::client::venue::{self, Launch, Venue};
use crate::client::{Protocol, interrupt};
use crate::report::record::Printed;
use crate::report::steal::Steal;
use crate::report::thread_times::ThreadTime;
use crate::report::venue_stages::Timings;
use crate::workload::mix::Mix;
use anyhow::{Context, ensure};
pub(crate) use args::LoadArgs;
use audit::Audit;
use crew::Crew;
use play::Pace;
use result::{LoadReport, Memory, Step};
use search::Search;
use std::net::Ipv4Addr;
use subscriber::Subscriber;
use watch::{Probe, Watch};

/// The first rate of a search, requests a second.
const FIRST_RATE: u64 = 1_000;
const RATE_MAX: u64 = 10_000_000;

/// Runs the command and returns its output.
///
/// # Errors
/// Nothing was measured: the server cannot be reached, rejects a logon, or never responds.
pub(crate) fn run(args: &LoadArgs) -> anyhow::Result<Printed> {
    args.check()?;
    interrupt::catch()?;
    if let Some(count) = args.partitions {
        return partitions::compare(args, count.into()).map(Printed::from);
    }
    let mut report = load_venue(args)?;
    if args.with_floor && report.reported().outcome.failure.is_none() {
        match load_floor(args, &report) {
            Ok(floor) => report.floor = Some(floor),
            Err(error) => report.problems.push(format!("the floor: {error:#}")),
        }
    }
    Ok(report.print())
}

/// A started venue has ended when this returns, so it takes nothing from the floor.
fn load_venue(args: &LoadArgs) -> anyhow::Result<LoadReport<'_>> {
    let sessions = args.sessions() + usize::from(args.idle);
    let small_kib = small_kib(args, sessions)?;
    let started = args.venue.start.then(|| start(args, sessions)).transpose()?;
    let mut server = args.target.server(started.as_ref())?;
    server.is_running &= !args.is_partition;
    ensure!(
        !args.with_floor || !server.is_running || server.is_local(),
        "--with-floor runs on this host, and says nothing about a server on another"
    );
    let pid = started.as_ref().map(Venue::pid).or(args.pid);
    let metrics = started.as_ref().map(|it| it.metrics.to_string()).or(args.target.metrics.clone());
    let is_watched = args.is_open() || args.watch || started.is_none();
    let data = started.as_ref().map(Venue::data);
    let probe = metrics.clone().filter(|_| is_watched).map(|metrics| Probe { metrics, data });
    let audit = args.book().map(|book| Audit::new(book, args.sessions()));
    let identities = args.identities(&server, sessions)?;
    let mut crew = Crew::new(args, &server, &identities, audit)?;
    let memory = log_on(&mut crew, sessions, pid, small_kib)?;
    let subscriber = subscribe(args, started.as_ref(), identities[0].clone())?;
    crew.fill_book()?;
    let mut target = Target { args, name: "", crew, pid, probe, metrics };
    let (steps, found) = match args.find_max {
        true => find_max(&mut target)?,
        false => (vec![target.step(args.pace())?], None),
    };
    if steps[0].outcome.failure.is_none() {
        steps[0].outcome.check_measured()?;
    }
    let after_kib = pid.and_then(|pid| venue::resident_kib(pid).ok());
    Ok(LoadReport {
        args,
        server,
        identities,
        steps,
        found,
        floor: None,
        memory: memory.zip(after_kib).map(|(memory, after_kib)| Memory { after_kib, ..memory }),
        pushed_back: target.crew.pushed_back(),
        subscription: subscriber.map(Subscriber::finish).transpose()?,
        problems: target.crew.leave(),
        venue: started.as_ref().map(|venue| venue.described.clone()).unwrap_or_default(),
    })
}

/// The same sessions, requests and arrival times against a responder that does no work.
fn load_floor(args: &LoadArgs, report: &LoadReport<'_>) -> anyhow::Result<Step> {
    let namespace = args.namespace.as_ref();
    let options = ResponderArgs {
        address: namespace.map_or(Ipv4Addr::LOCALHOST.into(), |it| it.address),
        spin: args.has_separate_cores(),
        bypass: args.venue.transport == "xdp",
        replicated: args.floor_replicated,
        writes_in: args.floor_writes_in.clone(),
        port: 0,
        attached: true,
    };
    let start = || Responder::start(namespace.map(|it| it.name.as_str()), &options);
    let responder = Cores::start_venue(args.cores, start)?;
    let mut server = Server::own(responder.address);
    server.is_bypassed = args.target.bypass;
    let mut crew = Crew::new(args, &server, &report.identities, None)?;
    crew.log_on(report.identities.len())?;
    crew.fill_book()?;
    let pid = Some(responder.pid());
    let mut floor = Target { args, name: "floor, ", crew, pid, probe: None, metrics: None };
    let step = floor.step(report.reported().pace)?;
    step.outcome.check().map(|()| step)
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
    let launch = Launch { namespace: args.namespace.clone(), has_tls: args.target.tls };
    let start = || Venue::launch(&options, config, &launch, |_, _| Ok(()));
    Cores::start_pinned_venue(args.cores, start)
}

/// The configuration of a started venue.
fn configure(args: &LoadArgs, sessions: usize, partitions: u32) -> anyhow::Result<Config> {
    let mut config = Config::new(args.target.protocol, sessions)?;
    if args.mix() == Mix::Realistic {
        let added = if args.target.symbols.is_none() { args.symbols() } else { Vec::new() };
        config.make_realistic(&added, args.model(), partitions)?;
    }
    for (key, value) in &args.settings {
        config.set(key, value.clone())?;
    }
    Ok(config)
}

fn subscribe(
    args: &LoadArgs,
    started: Option<&Venue>,
    mut identity: Identity,
) -> anyhow::Result<Option<Subscriber>> {
    let own = started.filter(|_| args.mix() == Mix::Realistic).and_then(|venue| venue.market_data);
    let given = args.market_data.as_ref().map(|name| args.target.server_at(name)).transpose()?;
    let Some(server) = given.or(own.map(Server::own)) else { return Ok(None) };
    if args.target.protocol == Protocol::Sbe {
        identity = Identity { session: "CLIENT1".into(), password: "client1".into(), ..identity };
    }
    let start = || Subscriber::start(&server, identity);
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
    let server = args.target.server(Some(&venue))?;
    let mut crew = Crew::new(args, &server, &args.identities(&server, sessions)?, None)?;
    crew.log_on(1)?;
    venue::settled_resident_kib(venue.pid()).map(Some)
}

/// Logs all sessions on, and measures the venue's memory with one of them and with all.
fn log_on(
    crew: &mut Crew<'_>,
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
    crew: Crew<'a>,
    pid: Option<u32>,
    probe: Option<Probe>,
    /// `host.ready` of a venue.
    metrics: Option<String>,
}

impl Target<'_> {
    /// One run at one rate or depth. Once it has begun, no error of the server loses its result.
    fn step(&mut self, pace: Pace) -> anyhow::Result<Step> {
        let Self { args, name, crew, pid, probe, metrics } = self;
        let title = (!args.json).then(|| match pace {
            Pace::Open(offer) => format!("{name}{} requests/s", offer.rate),
            Pace::Closed(depth) => format!("{name}depth {depth}"),
        });
        let watch =
            Cores::start_aside(args.cores, || probe.as_ref().map(Watch::start).transpose())?;
        let timings = metrics.as_deref().map(Timings::read).transpose()?.flatten();
        let cpu = || pid.map(ThreadTime::by_name).transpose();
        let before = cpu()?;
        let steal = Steal::read()?;
        let mut outcome = Cores::on_client(args.cores, || crew.run(pace, title.as_deref()))?;
        let steal = Steal::read()?.since(steal);
        let venue_stages = timings.and_then(|timings| timings.since());

        // The times include the work with which the shadow engine catches up.
        let watch = watch.filter(|_| outcome.failure.is_none());
        let background = watch.map(|watch| watch.finish(&outcome.measured)).transpose();
        let used = before.zip(cpu().ok().flatten()).map(|(before, mut after)| {
            for (thread, time) in &mut after {
                *time =
                    time.since(before.get(thread).copied().unwrap_or_default()).per(outcome.sent);
            }
            after
        });
        // A running venue may have the orders of others too.
        let verified = background.and_then(|background| {
            if let Some((audit, probe)) = crew.audit.as_ref().zip(probe.as_ref())
                && args.venue.start
                && outcome.work.is_some()
            {
                probe.verify_open_orders(|counted| audit.lock().verify_open_orders(counted))?;
            }
            Ok(background)
        });
        let background = verified.unwrap_or_else(|error| {
            outcome.failure = Some(format!("{error:#}"));
            None
        });
        Ok(Step { pace, outcome, times_per_request: used, steal, background, venue_stages })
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
        let step = match (target.step(args.open_loop(rate)), steps.last_mut()) {
            (Err(error), Some(last)) => {
                last.outcome.failure = Some(format!("{error:#}"));
                break;
            }
            (step, _) => step?,
        };
        let outcome = &step.outcome;
        let is_whole = outcome.lost == 0 && outcome.failure.is_none();
        let is_fast = outcome.all().at_ns(0.99) <= args.p99_us() * 1_000;
        let held = is_whole && is_fast && outcome.keeps_up();
        if held {
            best = Some(steps.len());
        }
        // Late responses would be mistaken for those of the next rate.
        next = search.next_rate(rate, held).filter(|_| is_whole);
        steps.push(step);
    }
    Ok((steps, best))
}
