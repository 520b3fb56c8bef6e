//! `portcullis-perf latency`: connects, logs on, sends orders and cancels, logs out, and reports.

mod between_floors;
mod routed;

use crate::baseline::floor::{Kind, Under};
use crate::baseline::skeleton::Shape;
use crate::client::config::Config;
use crate::client::cores::Cores;
use crate::client::fleet::{Fleet, Roster};
use crate::client::sockets::Sockets;
use crate::client::target::{Server, TargetArgs};
use crate::client::venue::{Launch, StartArgs, Venue};
use crate::client::{Load, interrupt};
use crate::measure::abuse;
use crate::measure::closed_loop::Rounds;
use crate::measure::tick::{Feed, TickTimes};
use crate::report::distribution::Distribution;
use crate::report::latency::{LatencyReport, Measured, Row};
use crate::report::record::{FileArgs, Interval, Printed, Record};
use crate::report::stages::Stages;
use crate::report::venue_stages::Timings;
use crate::workload::mix::{ActKind, Mix};
use anyhow::ensure;
use clap::Args;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::AsRawFd;
use std::time::Duration;

const HELP: &str = "\
Output
  order > ack      From just before sending an order to just after receiving its report.
  cancel > ack     The same for its cancel.
  - to gateway …   With SBE: a breakdown of order > ack, from the timestamps in the reports.
  in the venue …   With --start or --metrics: the venue's own times for the measured requests.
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
  portcullis-perf latency --connect venue.example:9001 --session FIRM1 --password file:secret --depth 8";

/// The defaults are those of the demo venue (`portcullis serve`).
#[derive(Args, Clone, Debug)]
#[command(after_long_help = HELP)]
pub(crate) struct LatencyArgs {
    #[command(flatten)]
    pub(crate) load: Load,
    /// Measure a baseline on this host before and after the run, and report the ratio.
    #[arg(long, value_name = "KIND", value_enum, num_args = 0..=1, require_equals = true, default_missing_value = "auto")]
    with_floor: Option<Kind>,
    /// With --with-floor: number of rounds. The round with the median ratio is reported.
    #[arg(long, value_name = "N", default_value_t = 1, hide_short_help = true, value_parser = clap::value_parser!(u16).range(1..=99))]
    rounds: u16,
    /// Also measure order-to-feed and tick-to-trade latency on this multicast group (line A).
    /// Default: the demo venue's.
    #[arg(long, value_name = "GROUP:PORT", num_args = 0..=1, default_missing_value = DEMO_FEED)]
    feed: Option<SocketAddrV4>,
    /// Address of the local interface to receive the feed on. Default: 127.0.0.1.
    #[arg(long, value_name = "ADDRESS", hide_short_help = true)]
    interface: Option<Ipv4Addr>,
    #[command(flatten)]
    target: TargetArgs,
    #[command(flatten)]
    start: StartArgs,
    /// Compare latency with and without concurrent abusive clients.
    #[arg(long, value_name = "ROUNDS", num_args = 0..=1, default_missing_value = "5", requires = "start", hide_short_help = true,
        conflicts_with_all = ["feed", "with_floor", "hgrm", "hlog"], value_parser = clap::value_parser!(u32).range(1..=1000))]
    beside_abuse: Option<u32>,
    /// Compare an order that partition 1 routes to partition 2 with a direct one.
    #[arg(long, requires = "start", hide_short_help = true, conflicts_with_all = ["feed", "with_floor", "hgrm", "hlog", "beside_abuse", "tls", "symbols", "bypass"])]
    routed: bool,
    #[command(flatten)]
    files: FileArgs,
}

const DEMO_FEED: &str = "239.255.42.1:9101";

/// Runs the command and returns its output.
///
/// # Errors
/// Nothing was measured: the server cannot be reached, or rejects the Logon or the first requests.
pub(crate) fn run(args: &LatencyArgs) -> anyhow::Result<Printed> {
    args.check()?;
    interrupt::catch()?;
    if args.routed {
        return routed::compare(args).map(Printed::from);
    }
    let mut args = args.clone();
    let start = || {
        let launch = Launch { namespace: None, has_tls: args.target.tls };
        Venue::launch(&args.start, Config::new(args.target.protocol, 1)?, &launch, |_, _| Ok(()))
    };
    let started =
        args.start.start.then(|| Cores::start_venue(args.load.cores, start)).transpose()?;
    Cores::put_client(args.load.cores)?;
    let server = args.target.server(started.as_ref())?;
    if let Some(venue) = &started {
        args.feed = args.feed.map(|_| venue.feed_a);
        args.target.metrics = Some(venue.metrics.to_string());
    }
    if let (Some(rounds), Some(venue)) = (args.beside_abuse, &started) {
        let reported = abuse::compare(rounds, venue.fix, || args.time_orders(&server))?;
        let described = format!("{}\n{}", venue.described.join("\n"), reported.text());
        return Ok(if args.load.json { reported.json().to_string() } else { described }.into());
    }
    let (measured, floors) = match args.with_floor {
        Some(kind) => {
            ensure!(server.is_local(), "--with-floor says nothing about a server on another host");
            let under = under(kind, started.as_ref())?;
            between_floors::measure(&under, &args.load, args.rounds, || args.measure(&server))?
        }
        None => (args.measure(&server)?, None),
    };
    let report = LatencyReport {
        load: args.load,
        measured,
        floors,
        protocol: args.target.protocol.name(),
        transport: server.transport(),
        venue: started.as_ref().map(|venue| venue.described.clone()).unwrap_or_default(),
    };
    let text = report.text();
    let json = report.json();
    let Measured { mut record, rows, .. } = report.measured;
    let length = record.length;
    let tags = [None].into_iter().chain(rows[1..].iter().map(|row| Some(row.key)));
    let intervals = tags.zip(&rows).map(|(tag, row)| Interval {
        tag,
        from: Duration::ZERO,
        length,
        times: &row.times,
    });
    record.save(&args.files, &rows[0].times, &Vec::from_iter(intervals));
    Ok(record.print(args.load.json, text, json))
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
    fn check(&self) -> anyhow::Result<()> {
        let Self { target, load, feed, .. } = self;
        target.check(&self.start)?;
        ensure!(target.session.len() <= 1, "several sessions need `portcullis-perf load`");
        ensure!(self.with_floor.is_some() || self.rounds == 1, "--rounds needs --with-floor");
        let Some(group) = feed else {
            ensure!(self.interface.is_none(), "--interface needs --feed");
            return Ok(());
        };
        ensure!(
            load.depth == 1,
            "with --feed there is one order at a time\n  fix: leave --depth out"
        );
        let symbols = target.symbols.as_ref().map_or(1, Vec::len);
        ensure!(symbols == 1, "with --feed there is one instrument");
        let is_own = group.to_string() == DEMO_FEED;
        ensure!(
            is_own || !self.start.start,
            "a started venue has its own group\n  fix: write only --feed"
        );
        Ok(())
    }

    /// From an order to its acknowledgement, in a run that has to be good.
    pub(crate) fn time_orders(&self, server: &Server) -> anyhow::Result<Distribution> {
        let Measured { record, mut rows, .. } = self.measure(server)?;
        ensure!(record.problems.is_empty(), record.problems.join("; "));
        Ok(rows.swap_remove(0).times)
    }

    fn measure(&self, server: &Server) -> anyhow::Result<Measured> {
        let symbols = self.target.symbols.clone().unwrap_or_else(|| vec!["ACME".into()]).into();
        let session = self.target.names(server, None, 1).swap_remove(0);
        let identity = self.target.identity(server, session, &symbols)?;
        let interface = self.interface.unwrap_or(Ipv4Addr::LOCALHOST);
        let feed = self.feed.map(|group| Feed::join(group, interface)).transpose()?;
        let sockets = Sockets::new()?;
        feed.iter().try_for_each(|feed| sockets.wake_for(feed.socket.as_raw_fd()))?;
        let roster = Roster::new(self.target.protocol, vec![identity]);
        let mut fleet = Fleet::new(server, roster, self.load.waiting(), sockets)?;
        fleet.log_on(1)?;
        let mut measured = match feed {
            Some(mut feed) => self.play_ticks(server, &mut fleet, &mut feed)?,
            None => self.play_rounds(server, &mut fleet)?,
        };
        let traffic = fleet.traffic().next().unwrap_or_default();
        let requests = measured.requests + 2 * self.load.warmup;
        measured.request_bytes = traffic.bytes_out / requests.max(1);
        measured.reply_bytes = traffic.bytes_in / requests.max(1);
        measured.record.problems.extend(fleet.leave());
        Ok(measured)
    }

    fn read_timings(&self) -> anyhow::Result<Option<Timings>> {
        Ok(self.target.metrics.as_deref().map(Timings::read).transpose()?.flatten())
    }

    fn play_rounds(&self, server: &Server, fleet: &mut Fleet) -> anyhow::Result<Measured> {
        let mut rounds = Rounds::new(self.target.prices()?, self.load, "latency");
        rounds.warm_up(fleet, 2 * self.load.warmup)?;
        let timings = self.read_timings()?;
        let stages = if server.is_running { Stages::default() } else { Stages::on_one_clock() };
        let mut outcome = rounds.measure(fleet, 2 * self.load.orders, Some(stages))?;
        let mut record =
            Record::new(self.target.json(server), outcome.measured.start, outcome.elapsed());
        record.problems = outcome.problems();
        let row = |label, key, kind| Row { label, key, times: outcome.latency(kind).clone() };
        Ok(Measured {
            record,
            rows: vec![
                row("order > ack", "order_to_ack", ActKind::Day),
                row("cancel > ack", "cancel_to_ack", ActKind::Cancel),
            ],
            stages: outcome.stages.take().unwrap_or_default(),
            venue_stages: timings.and_then(|timings| timings.since()),
            requests: outcome.completed,
            request_bytes: 0,
            reply_bytes: 0,
        })
    }

    fn play_ticks(
        &self,
        server: &Server,
        fleet: &mut Fleet,
        feed: &mut Feed,
    ) -> anyhow::Result<Measured> {
        let prices = self.target.prices()?;
        fleet.check_clear(Mix::Trade.reach(&prices, 0).into_iter())?;
        let mut warm_up = TickTimes::default();
        (0..self.load.warmup).try_for_each(|_| warm_up.play(fleet, feed, &prices))?;
        let timings = self.read_timings()?;
        let mut times = TickTimes::default();
        let began = fleet.now();
        let result = (0..self.load.orders).try_for_each(|_| times.play(fleet, feed, &prices));
        let length = Duration::from_nanos(fleet.now() - began);
        let mut record = Record::new(self.target.json(server), began, length);
        let TickTimes { order_to_ack, order_to_feed, feed_to_trade } = times;
        match result {
            Err(error) if order_to_ack.count() == 0 => return Err(error),
            result => record.problems.extend(result.err().map(|error| format!("{error:#}"))),
        }
        Ok(Measured {
            record,
            requests: 2 * order_to_ack.count(),
            rows: vec![
                Row { label: "order > ack", key: "order_to_ack", times: order_to_ack },
                Row { label: "order > feed", key: "order_to_feed", times: order_to_feed },
                Row { label: "feed > trade", key: "feed_to_trade", times: feed_to_trade },
            ],
            stages: Stages::default(),
            venue_stages: timings.and_then(|timings| timings.since()),
            request_bytes: 0,
            reply_bytes: 0,
        })
    }
}
