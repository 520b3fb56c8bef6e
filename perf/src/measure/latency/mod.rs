//! `portcullis-perf latency`: connects, logs on, sends orders and cancels, logs out, and reports.

mod routed;

use crate::baseline::floor::{self, Kind, Under};
use crate::baseline::skeleton::Shape;
use crate::client::cores::Cores;
use crate::client::drive::{ClientProtocol, Plan, Received, drive};
use crate::client::fix::{self, Identity};
use crate::client::line::Line;
use crate::client::sbe;
use crate::client::tls::Certificate;
use crate::client::venue::{self, StartArgs, Venue};
use crate::client::{Load, Protocol};
use crate::measure::abuse;
use crate::measure::tick::{self, Feed, TickReport, TickTimes};
use crate::report::latency::LatencyReport;
use crate::workload::mix::Mix;
use anyhow::{Context, anyhow, ensure};
use clap::Args;
use rustls::ClientConfig;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::SystemTime;

const HELP: &str = "\
Output
  order > ack      From just before sending an order to just after receiving its report.
  cancel > ack     The same for its cancel.
  - to gateway …   With SBE: a breakdown of order > ack, from the timestamps in the reports.
  in the venue …   With --start: latency by stage as measured by the venue, including the warm-up.
  order > feed     With --feed: from sending an order to receiving its multicast packet.
  feed > trade     With --feed: from that packet to the execution of the order sent in response.
  floor            With --with-floor: baselines before and after the run. These are a TCP echo, a
                   skeleton (the venue's transport, rings and threads, without processing) and, for
                   `disk`, a durable write. Ratios are relative to skeleton plus write; with --hosts,
                   to an echo that waits for one of two followers. If the baselines drift by more
                   than 15 %, the run is repeated, at most three times.

This is a closed-loop test. To measure latency at a given request rate, use `load --rate`.

Examples
  portcullis-perf latency --start --durability process --with-floor
  portcullis-perf latency --start --durability process --hosts 3 --with-floor
  portcullis-perf latency --start --feed --protocol sbe
  portcullis-perf latency --start --durability process --tls
  portcullis-perf latency --start --beside-abuse --orders 5000
  portcullis-perf latency --start --durability process --routed
  portcullis-perf latency --connect 10.0.0.5:9001 --session FIRM1 --password … --depth 8";

/// The defaults are those of the demo venue (`portcullis serve`).
#[derive(Args, Clone, Debug)]
#[command(after_long_help = HELP)]
pub(crate) struct LatencyArgs {
    /// Order entry protocol.
    #[arg(long, value_enum, default_value_t = Protocol::Fix)]
    protocol: Protocol,
    #[command(flatten)]
    start: StartArgs,
    /// Address of the venue. Default: the demo venue's port, 9001 for FIX and 9002 for SBE.
    #[arg(long, value_name = "ADDRESS:PORT", conflicts_with = "start")]
    pub(crate) connect: Option<SocketAddr>,
    /// SenderCompID (49) or SBE session name. Default: CLIENT1 or BINARY1.
    #[arg(long)]
    session: Option<String>,
    /// Password (554) or HMAC-SHA-256 key. Default: the session name in lower case.
    #[arg(long)]
    password: Option<String>,
    /// TargetCompID (56).
    #[arg(long, default_value = "PORTCULLIS")]
    venue: String,
    /// Symbol (55). Its order book should be empty, because a trade aborts the run.
    #[arg(long, default_value = "ACME")]
    symbol: String,
    /// With --start: connect over TLS, using a generated certificate.
    #[arg(long, requires = "start")]
    tls: bool,
    /// Measure a baseline before and after the run, and report the ratio.
    #[arg(long, value_name = "KIND", value_enum, num_args = 0..=1, require_equals = true, default_missing_value = "auto")]
    with_floor: Option<Kind>,
    /// With --with-floor: number of rounds. The round with the median ratio is reported.
    #[arg(long, value_name = "N", default_value_t = 1, value_parser = clap::value_parser!(u16).range(1..=99))]
    rounds: u16,
    /// Also measure order-to-feed and tick-to-trade latency on this multicast group (line A).
    /// Default: the demo venue's.
    #[arg(long, value_name = "GROUP:PORT", num_args = 0..=1, default_missing_value = "239.255.42.1:9101")]
    feed: Option<SocketAddrV4>,
    /// Address of the local interface to receive the feed on.
    #[arg(long, value_name = "ADDRESS", default_value = "127.0.0.1", requires = "feed")]
    interface: Ipv4Addr,
    /// Compare latency with and without concurrent abusive clients.
    #[arg(long, value_name = "ROUNDS", num_args = 0..=1, default_missing_value = "5", requires = "start",
        conflicts_with_all = ["feed", "with_floor", "hgrm"], value_parser = clap::value_parser!(u32).range(1..=1000))]
    beside_abuse: Option<u32>,
    /// With --start: compare an order that partition 1 routes to partition 2 with a direct one.
    #[arg(long, requires = "start", conflicts_with_all = ["feed", "with_floor", "hgrm", "beside_abuse", "tls", "symbol", "session"])]
    routed: bool,
    /// Write order-to-acknowledgement percentiles to this file in HdrHistogram format.
    #[arg(long, value_name = "FILE")]
    hgrm: Option<PathBuf>,
    #[command(flatten)]
    pub(crate) load: Load,
    /// Settings for TLS, once there is a certificate.
    #[arg(skip)]
    trusts: Option<Arc<ClientConfig>>,
}

/// Runs the command and returns its output.
///
/// # Errors
/// The venue cannot be reached, rejects the Logon, or sends anything but the expected response.
pub(crate) fn run(args: &LatencyArgs) -> anyhow::Result<String> {
    if args.routed {
        return routed::compare(args);
    }
    let mut args = args.clone();
    let certificate = args.tls.then(Certificate::new).transpose()?;
    args.trusts = certificate.as_ref().map(|certificate| Arc::clone(&certificate.client));
    let started = match args.start.start {
        true => {
            let start = || match &certificate {
                Some(certificate) => Venue::start_with_tls(&args.start, args.protocol, certificate),
                None => Venue::start(&args.start, args.protocol, 1),
            };
            Some(Cores::start_venue(args.load.cores, start)?)
        }
        false => None,
    };
    Cores::put_client(args.load.cores)?;
    if let Some(venue) = &started {
        args.connect = Some(venue.address(args.protocol));
        args.session = Some(format!("{}1", venue::SESSION));
        args.feed = args.feed.map(|_| venue.feed_a);
    }
    ensure!(
        args.feed.is_none() || args.load.depth == 1,
        "with --feed there is one order at a time\n  fix: leave --depth out"
    );
    if let (Some(rounds), Some(venue)) = (args.beside_abuse, &started) {
        let orders = || match measure(&args)? {
            Measured::Acks(report) => Ok(report.order),
            Measured::Ticks(_) => Err(anyhow!("no feed was requested")),
        };
        let reported = abuse::compare(rounds, venue.address(Protocol::Fix), orders)?;
        let described = format!("{}\n{}", venue.described.join("\n"), reported.text());
        return Ok(if args.load.json { reported.json().to_string() } else { described });
    }
    let (measured, floors) = match args.with_floor {
        Some(kind) => {
            let under = under(kind, started.as_ref())?;
            let round = || measure(&args);
            floor::around(&under, &args.load, args.rounds, round, Measured::p50_ns)
                .map(|(measured, floors, ratios)| (measured, Some((floors, ratios))))?
        }
        None => (measure(&args)?, None),
    };
    let venue = started.as_ref().map(|venue| venue.described.clone()).unwrap_or_default();
    let (order, text, json) = match measured {
        Measured::Acks(report) => {
            let inside = started.as_ref().map(Venue::timings).transpose()?;
            let report = LatencyReport { floors, venue, inside, ..report };
            (report.order.hgrm(), report.text(), report.json())
        }
        Measured::Ticks(times) => {
            let protocol = args.protocol.name();
            let spin = args.load.spin;
            let floors = floors.map(|(floors, _)| floors);
            let report = TickReport { protocol, spin, venue, times, floors };
            (report.times.order_to_ack.hgrm(), report.text(), report.json())
        }
    };
    if let Some(file) = &args.hgrm {
        std::fs::write(file, order).with_context(|| format!("cannot write {}", file.display()))?;
    }
    Ok(if args.load.json { json.to_string() } else { text })
}

/// The result of a session.
#[expect(clippy::large_enum_variant, reason = "there is one of them")]
enum Measured {
    Acks(LatencyReport),
    Ticks(TickTimes),
}

impl Measured {
    fn p50_ns(&self) -> u64 {
        match self {
            Self::Acks(report) => report.order.p50_ns(),
            Self::Ticks(times) => times.order_to_ack.p50_ns(),
        }
    }
}

/// The floor for this venue.
fn under(kind: Kind, started: Option<&Venue>) -> anyhow::Result<Under> {
    let shape = match kind {
        Kind::Auto => return started.map_or(Ok(Under::echo()), Venue::floor),
        Kind::Echo => None,
        Kind::Fused => Some(Shape::Fused),
        Kind::Split => Some(Shape::Split),
    };
    Ok(Under { shape, ..Under::echo() })
}

impl LatencyArgs {
    fn address(&self) -> SocketAddr {
        let port = if self.protocol == Protocol::Fix { 9001 } else { 9002 };
        self.connect.unwrap_or(SocketAddr::from(([127, 0, 0, 1], port)))
    }

    fn mix(&self) -> Mix {
        if self.feed.is_some() { Mix::Trade } else { Mix::OrderCancel }
    }

    fn session(&self) -> String {
        let demo = if self.protocol == Protocol::Fix { "CLIENT1" } else { "BINARY1" };
        self.session.clone().unwrap_or_else(|| demo.to_owned())
    }

    fn password(&self) -> String {
        self.password.clone().unwrap_or_else(|| self.session().to_lowercase())
    }
}

fn measure(args: &LatencyArgs) -> anyhow::Result<Measured> {
    let mut line = Line::connect(args.address(), args.load.spin, args.trusts.as_ref()).map_err(|error| {
        anyhow!(
            "no venue at {}: {error}\n  fix: start one with `portcullis serve` in another terminal, or \
             give its address with --connect",
            args.address()
        )
    })?;
    match args.protocol {
        Protocol::Fix => measure_fix(args, &mut line),
        Protocol::Sbe => measure_sbe(args, &mut line),
    }
}

fn measure_fix(args: &LatencyArgs, line: &mut Line) -> anyhow::Result<Measured> {
    let identity = Identity {
        session: args.session(),
        password: args.password(),
        venue: args.venue.clone(),
        symbols: [args.symbol.clone()].into(),
        mix: args.mix(),
    };
    let mut client = fix::Client::new(identity, SystemTime::now());
    let mut out = Vec::new();
    client.logon(&mut out)?;
    exchange(line, &mut client, &mut out, fix::Client::is_logged_on).with_context(|| {
        format!(
            "the venue rejects the Logon of {} (check the password, the clock, and whether the session is \
             already logged on)",
            args.session()
        )
    })?;
    let report = play(args, line, &mut client)?;
    client.logout(&mut out)?;
    exchange(line, &mut client, &mut out, fix::Client::is_logged_out).context("logout")?;
    Ok(report)
}

fn measure_sbe(args: &LatencyArgs, line: &mut Line) -> anyhow::Result<Measured> {
    let name = args.session();
    let key = args.password();
    let mut client =
        sbe::Client::new(&name, &key, [args.symbol.clone()].into(), args.mix(), SystemTime::now());
    let mut out = Vec::new();
    client.open(&mut out);
    exchange(line, &mut client, &mut out, sbe::Client::is_ready)
        .with_context(|| format!("the venue does not let {name} in"))?;
    let report = play(args, line, &mut client)?;
    client.terminate(&mut out);
    exchange(line, &mut client, &mut out, sbe::Client::is_terminated).context("terminate")?;
    Ok(report)
}

/// Plays the measured rounds.
fn play<T: ClientProtocol>(
    args: &LatencyArgs,
    line: &mut Line,
    client: &mut T,
) -> anyhow::Result<Measured> {
    if let Some(group) = args.feed {
        let mut feed = Feed::join(group, args.interface)?;
        return tick::play(
            line,
            client,
            &mut feed,
            args.load.warmup,
            args.load.orders,
            args.load.spin,
        )
        .map(Measured::Ticks);
    }
    let plan = Plan {
        rounds: args.load.orders,
        warmup: args.load.warmup,
        depth: args.load.depth,
        title: (!args.load.json).then_some("latency"),
    };
    let bytes_out = line.bytes_out;
    let bytes_in = line.bytes_in;
    let timings = drive(line, client, plan)?;
    let requests = (plan.rounds + plan.warmup) * T::STEPS as u64;
    let message_bytes =
        ((line.bytes_out - bytes_out) / requests, (line.bytes_in - bytes_in) / requests);
    let [order, cancel] = <[_; 2]>::try_from(timings.steps)
        .map_err(|_| anyhow!("a round is an order and a cancel"))?;
    let elapsed = timings.elapsed;
    Ok(Measured::Acks(LatencyReport {
        load: args.load,
        order,
        cancel,
        stages: timings.stages,
        elapsed,
        message_bytes,
        floors: None,
        protocol: args.protocol.name(),
        uses_tls: args.trusts.is_some(),
        venue: Vec::new(),
        inside: None,
    }))
}

/// Sends `out` and handles messages until `done`.
fn exchange<T: ClientProtocol>(
    line: &mut Line,
    client: &mut T,
    out: &mut Vec<u8>,
    done: impl Fn(&T) -> bool,
) -> anyhow::Result<()> {
    line.send(out)?;
    out.clear();
    while !done(client) {
        match client.read_message(line.received(), out)? {
            Received::Incomplete => line.receive().map(drop)?,
            Received::Aside { bytes } | Received::Fill { bytes, .. } => line.take(bytes),
            Received::Response { number, .. } => {
                return Err(anyhow!("a response to request {number}, which was not sent"));
            }
        }
        line.send(out)?;
        out.clear();
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::TcpListener;

    fn args(connect: SocketAddr) -> LatencyArgs {
        LatencyArgs {
            protocol: Protocol::Fix,
            start: StartArgs {
                start: false,
                durability: "disk".into(),
                placement: "auto".into(),
                gateways: 1,
                transport: "auto".into(),
                data: None,
                hosts: 1,
            },
            tls: false,
            routed: false,
            trusts: None,
            feed: None,
            beside_abuse: None,
            interface: Ipv4Addr::LOCALHOST,
            hgrm: None,
            connect: Some(connect),
            session: None,
            password: None,
            venue: "PORTCULLIS".into(),
            symbol: "ACME".into(),
            with_floor: None,
            rounds: 1,
            load: Load { orders: 1, warmup: 0, depth: 1, spin: false, cores: None, json: true },
        }
    }

    #[test]
    fn without_a_venue_the_error_says_how_to_start_one() {
        let nobody = crate::client::hosts::free_addresses(1).unwrap()[0];
        let error = run(&args(nobody)).unwrap_err().to_string();
        assert!(error.contains("portcullis serve") && error.contains("--connect"), "{error}");
    }

    #[test]
    fn something_else_than_a_venue_is_an_error_not_a_wait() {
        use std::io::Write;
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap();
        let other = std::thread::spawn(move || {
            let (mut stream, _) = listener.accept().unwrap();
            stream.write_all(b"SSH-2.0-OpenSSH_9.9\r\n").unwrap();
            stream
        });
        let error = format!("{:#}", run(&args(address)).unwrap_err());
        assert!(error.contains("no FIX message"), "{error}");
        drop(other.join().unwrap());
    }
}
