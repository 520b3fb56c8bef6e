//! The floor: what a machine needs to carry one request and its response, without any work on them.
//!
//! There are four kinds. Echoes and skeleton are measured with the client and the loop of a venue:
//!
//! ```text
//! echo            a thread that reads requests and writes responses with plain blocking calls
//! and followers   the same, with a majority of three instead of one (`followers.rs`)
//! skeleton        a process with the venue's transport, rings and threads, but no work on orders
//! durable write   one block written to the device: the least that `disk` waits for
//! ```
//! The ratio of a venue to its floor can be compared between machines and days; microseconds
//! cannot. A venue's floor is the skeleton with the same placement, plus one durable write if it
//! promises `disk`.

use super::followers::Followers;
use super::report::{FloorReport, MeasuredFloor};
use super::{REPLY_BYTES, REQUEST_BYTES};
use crate::baseline::machine::{self, Machine};
use crate::baseline::skeleton::{Shape, Skeleton};
use crate::client::Load;
use crate::client::cores::Cores;
use crate::client::fleet::{Fleet, Roster};
use crate::client::sockets::Sockets;
use crate::client::speaker::{Identity, Incoming, Report, Speaker, State};
use crate::client::target::Server;
use crate::measure::closed_loop::Rounds;
use crate::measure::load::outcome::Outcome;
use crate::report::distribution::Distribution;
use crate::workload::mix::{Act, Prices};
use anyhow::Context;
use clap::Args;
use serde_json::Value;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::path::{Path, PathBuf};

/// Requests that the echo reads in one call.
const ECHO_REQUESTS_MAX: usize = 256;

const HELP: &str = "\
Output
  durable write   A synchronous 4 KiB write with direct I/O: the commit cost of `disk`.
  UDP send        One multicast datagram: the cost of a feed packet.
  ring hop        A handoff between threads through a ring. `split` placement adds two.
  clock           One clock read.
  echo            Round trip to a TCP echo server, with the client and message sizes of `latency`.
  and followers   The cluster baseline: an echo that waits for one of two followers.
  fused, split    Round trip to a skeleton: the venue's transport, rings and threads, without processing.

Examples
  portcullis-perf floor
  portcullis-perf floor --directory /mnt/nvme --json > floor.json";

/// How much, and where to write.
#[derive(Args, Debug)]
#[command(after_long_help = HELP)]
pub(crate) struct FloorArgs {
    /// Directory for the durable write test. Default: the system's temporary directory.
    #[arg(long, value_name = "DIR")]
    directory: Option<PathBuf>,
    /// I/O back end of the skeleton servers: uring, mio or auto.
    #[arg(long, value_name = "MODE", default_value = "auto")]
    transport: String,
    #[command(flatten)]
    load: Load,
}

/// Runs `portcullis-perf floor` and returns its output.
///
/// # Errors
/// Loopback connections fail on this machine.
pub(crate) fn run(args: &FloorArgs) -> anyhow::Result<String> {
    Cores::put_client(args.load.cores)?;
    let directory = args.directory.clone().unwrap_or_else(std::env::temp_dir);
    let machine = Machine::measure(&directory)?;
    let floor = Under::echo().measure(&args.load)?;
    let replicated = Under::followers().measure(&args.load)?.echo;
    let skeletons = [
        skeleton(Shape::Fused, &args.transport, None, &args.load)?,
        skeleton(Shape::Split, &args.transport, None, &args.load)?,
    ];
    let report = FloorReport { load: args.load, floor, replicated, skeletons, machine };
    Ok(if args.load.json { report.json().to_string() } else { report.text() })
}

/// The floor that a venue is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Kind {
    /// The baseline that matches the venue with --start, otherwise the TCP echo.
    Auto,
    /// TCP echo.
    Echo,
    /// Skeleton server with fused placement.
    Fused,
    /// Skeleton server with split placement.
    Split,
}

/// The floors that are measured before and after a venue.
#[derive(Clone, Debug)]
pub(crate) struct Under {
    /// The skeleton to measure besides the echo.
    pub(crate) shape: Option<Shape>,
    /// Transport of the skeleton.
    pub(crate) transport: String,
    /// Directory for durable writes, if they are measured.
    pub(crate) writes_in: Option<PathBuf>,
    /// The echo responds once one of two followers has the request.
    pub(crate) has_followers: bool,
}

impl Under {
    /// Only the echo.
    pub(crate) fn echo() -> Self {
        Self { shape: None, transport: "auto".into(), writes_in: None, has_followers: false }
    }

    /// The echo with two followers: the floor of a cluster.
    pub(crate) fn followers() -> Self {
        Self { has_followers: true, ..Self::echo() }
    }

    /// Name of the floor that ratios refer to.
    pub(crate) fn name(&self) -> String {
        let write = if self.writes_in.is_some() { " + durable write" } else { "" };
        match self.shape {
            None if self.has_followers => "TCP echo with followers".into(),
            None => format!("TCP echo{write}"),
            Some(shape) => format!("{} skeleton{write}", shape.name()),
        }
    }

    /// Measures the echo, the skeleton and durable writes once.
    ///
    /// # Errors
    /// Loopback connections fail on this machine, or the directory does not allow durable writes.
    pub(crate) fn measure(&self, load: &Load) -> anyhow::Result<MeasuredFloor> {
        let timings = echo_timings(load, self.has_followers)?;
        let elapsed = timings.elapsed();
        let of = |shape, writes_in| skeleton(shape, &self.transport, writes_in, load);
        let skeleton = self.shape.map(|shape| of(shape, None)).transpose()?;
        let write = self.writes_in.as_deref().map(machine::writes).transpose()?;
        let on_ring = self.shape == Some(Shape::Fused) && self.transport == "uring";
        let writes_in = self.writes_in.as_deref().filter(|_| on_ring);
        let writing = writes_in.map(|into| of(Shape::Fused, Some(into))).transpose()?;
        Ok(MeasuredFloor { echo: timings.all(), elapsed, skeleton, write, writing })
    }
}

fn skeleton(
    shape: Shape,
    transport: &str,
    writes_in: Option<&Path>,
    load: &Load,
) -> anyhow::Result<Distribution> {
    let start = || Skeleton::start(shape, transport, writes_in);
    let skeleton = Cores::start_venue(load.cores, start)?;
    let timings = timings_of(skeleton.address, load).context("skeleton")?;
    skeleton.end()?;
    Ok(timings.all())
}

fn echo_timings(load: &Load, is_replicated: bool) -> anyhow::Result<Outcome> {
    let listener = TcpListener::bind("127.0.0.1:0").context("cannot listen on loopback")?;
    let address = listener.local_addr()?;
    let echo = Cores::start_venue(load.cores, || {
        let followers = is_replicated.then(Followers::start).transpose()?;
        let thread = std::thread::Builder::new().name("echo".into());
        thread
            .spawn(move || echo(listener.accept()?.0, followers))
            .context("cannot start the echo's thread")
    })?;
    let timings = timings_of(address, load).context("floor")?;
    echo.join().map_err(|_| anyhow::anyhow!("the echo's thread failed"))?.context("echo")?;
    Ok(timings)
}

/// Runs the loop of `latency` against the echo or skeleton at `address`, then disconnects.
fn timings_of(address: SocketAddr, load: &Load) -> anyhow::Result<Outcome> {
    let identity = Identity { symbols: [String::new()].into(), ..Identity::default() };
    let roster =
        Roster { identities: vec![identity], speaker: |_| Box::new(FixedSize(State::Ready)) };
    let mut fleet = Fleet::new(&Server::own(address), roster, load.waiting(), Sockets::new()?)?;
    fleet.log_on(1)?;
    let mut rounds = Rounds::new(Prices::USUAL, *load, "floor");
    rounds.warm_up(&mut fleet, load.warmup)?;
    let outcome = rounds.measure(&mut fleet, load.orders, None)?;
    anyhow::ensure!(outcome.problems().is_empty(), outcome.problems().join("; "));
    Ok(outcome)
}

/// Responds to requests until the peer disconnects.
fn echo(mut stream: TcpStream, mut followers: Option<Followers>) -> std::io::Result<()> {
    stream.set_nodelay(true)?;
    let mut requests = vec![0; REQUEST_BYTES * ECHO_REQUESTS_MAX];
    let mut replies = vec![0; REPLY_BYTES * ECHO_REQUESTS_MAX];
    let mut have = 0;
    loop {
        match stream.read(requests.get_mut(have..).unwrap_or_default())? {
            0 => return Ok(()),
            bytes => have += bytes,
        }
        let whole = have / REQUEST_BYTES;
        if let (Some(followers), Some(bytes)) =
            (&mut followers, requests.get(..whole * REQUEST_BYTES))
            && !bytes.is_empty()
        {
            followers.pass(bytes)?;
        }
        for (request, reply) in requests
            .chunks_exact(REQUEST_BYTES)
            .zip(replies.chunks_exact_mut(REPLY_BYTES))
            .take(whole)
        {
            if let Some(start) = reply.get_mut(..REQUEST_BYTES.min(REPLY_BYTES)) {
                start.copy_from_slice(request);
            }
        }
        stream.write_all(replies.get(..whole * REPLY_BYTES).unwrap_or_default())?;
        requests.copy_within(whole * REQUEST_BYTES..have, 0);
        have -= whole * REQUEST_BYTES;
    }
}

/// The protocol of the floor: a request is its number, whose lowest bit marks a cancel, and padding.
struct FixedSize(State);

impl Speaker for FixedSize {
    fn log_on(&mut self, _: &mut Vec<u8>) -> anyhow::Result<()> {
        Ok(())
    }

    fn state(&self) -> State {
        self.0
    }

    fn send(&mut self, act: Act, number: u64, _: u64, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let end = out.len() + REQUEST_BYTES;
        out.extend_from_slice(&(number << 1 | u64::from(act.kind.names_order())).to_le_bytes());
        out.resize(end, b'.');
        Ok(())
    }

    fn read(&mut self, received: &[u8], _: &mut Vec<u8>) -> anyhow::Result<Option<Incoming>> {
        let head = received.get(..REPLY_BYTES).and_then(<[u8]>::first_chunk);
        let report = head.map(|head| match u64::from_le_bytes(*head) {
            marked if marked & 1 == 0 => Report::Accepted { number: marked >> 1, stamps: None },
            marked => Report::Changed { number: marked >> 1 },
        });
        Ok(report.map(|report| Incoming { bytes: REPLY_BYTES, report: Some(report) }))
    }

    fn log_out(&mut self, _: &mut Vec<u8>) -> anyhow::Result<()> {
        self.0 = State::Closed;
        Ok(())
    }
}

/// The floors before and after a measurement.
#[derive(Debug)]
pub(crate) struct Floors {
    /// Kinds of the floors.
    pub(crate) under: Under,
    /// Measured before it.
    pub(crate) before: MeasuredFloor,
    /// Measured after it.
    pub(crate) after: MeasuredFloor,
}

/// If two floors differ by more than this, in percent of the lower one, the machine has changed
/// during the measurement, and no ratio is reported.
pub(crate) const FLOORS_APART_PERCENT_MAX: u64 = 15;

impl Floors {
    /// Difference of the medians, in percent of the lower one, rounded up.
    pub(crate) fn apart_percent(&self) -> u64 {
        let a = self.before.at_ns(0.5);
        let b = self.after.at_ns(0.5);
        (a.abs_diff(b) * 100).div_ceil(a.min(b).max(1))
    }

    /// The floor at this quantile, nanoseconds: the mean of both. `None`: they disagree.
    pub(crate) fn at_ns(&self, quantile: f64) -> Option<u64> {
        let agree = self.apart_percent() <= FLOORS_APART_PERCENT_MAX;
        let mean = || self.before.at_ns(quantile).midpoint(self.after.at_ns(quantile)).max(1);
        agree.then(mean)
    }

    /// Ratio of `times` to the floor at each of [`QUANTILES`].
    pub(crate) fn ratios(&self, times: &Distribution) -> Option<[f64; 4]> {
        let [a, b, c, d] = QUANTILES.map(|q| Some(times.at_ns(q) as f64 / self.at_ns(q)? as f64));
        Some([a?, b?, c?, d?])
    }
}

/// Quantiles that have a ratio.
const QUANTILES: [f64; 4] = [0.5, 0.9, 0.99, 0.999];
/// Their names in JSON.
const QUANTILE_KEYS: [&str; 4] = ["p50", "p90", "p99", "p99_9"];

impl Floors {
    /// The message that explains why there is no ratio.
    pub(crate) fn no_ratio(&self) -> String {
        format!(
            "NO RATIO: the floors before and after are {} % apart, more than \
             {FLOORS_APART_PERCENT_MAX} %. The machine was busy with something else: do not use these \
             times, run again",
            self.apart_percent(),
        )
    }

    /// Text rows: the floors, and the ratio of each distribution.
    pub(crate) fn rows(&self, of: &[(&str, &Distribution)]) -> Vec<String> {
        let mut lines = self.before.rows("before");
        lines.extend(self.after.rows("after"));
        lines.push(format!("times the {}:", self.under.name()));
        for (name, times) in of {
            match self.ratios(times) {
                Some(ratios) => {
                    let columns = ratios.map(|ratio| format!("{ratio:>9.2}x"));
                    lines.push(format!("{name:<14}{:>10}{}", "", columns.concat()));
                }
                None => return [lines, vec![self.no_ratio()]].concat(),
            }
        }
        lines
    }

    /// Adds both floors and the ratios to the JSON. `ratio_p50` and `ratio` are null if the floors
    /// disagree.
    pub(crate) fn report(&self, of: &[(&str, &Distribution)], reported: &mut Value) {
        reported["floor"] = self.under.name().into();
        for (name, times) in of {
            let Some(ratios) = self.ratios(times) else { break };
            reported["ratio_p50"][name] = ratios[0].into();
            for (key, ratio) in QUANTILE_KEYS.into_iter().zip(ratios) {
                reported["ratio"][name][key] = ratio.into();
            }
        }
        reported["floor_before"] = self.before.json();
        reported["floor_after"] = self.after.json();
        reported["floors_apart_percent"] = self.apart_percent().into();
        reported["unreliable"] = self.at_ns(0.5).is_none().into();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::Duration;

    fn floor_of(p50_ns: u64) -> MeasuredFloor {
        let mut echo = Distribution::new();
        echo.record(Duration::from_nanos(p50_ns));
        let elapsed = Duration::from_secs(1);
        MeasuredFloor { echo, elapsed, skeleton: None, write: None, writing: None }
    }

    fn floors_of(before: u64, after: u64) -> Floors {
        Floors { under: Under::echo(), before: floor_of(before), after: floor_of(after) }
    }

    #[test]
    fn every_request_of_every_depth_is_answered_and_counted_once() {
        for (depth, spin) in [(1, false), (7, false), (256, false), (3, true)] {
            let load = Load { orders: 1_000, warmup: 10, depth, spin, cores: None, json: true };
            let floor = Under::echo().measure(&load).unwrap();
            assert_eq!(floor.echo.count(), 1_000, "depth {depth}");
        }
    }

    #[test]
    fn floors_that_agree_give_one_floor() {
        let floors = floors_of(10_000, 11_000);
        assert_eq!(floors.apart_percent(), 10);
        assert!(floors.at_ns(0.5).unwrap().abs_diff(10_500) < 20);
    }

    #[test]
    fn floors_that_disagree_give_none() {
        let floors = floors_of(20_000, 10_000);
        assert!(floors.apart_percent().abs_diff(100) <= 1);
        assert_eq!(floors.at_ns(0.5), None);
        let text = floors.rows(&[("order", &floor_of(10).echo)]).join("\n");
        assert!(text.contains("NO RATIO"), "{text}");
    }

    #[test]
    fn a_durable_write_lies_on_top_of_a_skeleton_and_the_echo_counts_no_more() {
        let on = |skeleton, write| {
            let part = |ns| Some(floor_of(ns).echo);
            MeasuredFloor { skeleton: part(skeleton), write: part(write), ..floor_of(1_000) }
        };
        let under =
            Under { shape: Some(Shape::Split), writes_in: Some(".".into()), ..Under::echo() };
        let floors = Floors { under, before: on(20_000, 80_000), after: on(20_000, 80_000) };
        let [p50, ..] = floors.ratios(&floor_of(150_000).echo).unwrap();
        assert!((p50 - 1.5).abs() < 0.01, "{p50}");
        assert_eq!(floors.under.name(), "split skeleton + durable write");
    }
}
