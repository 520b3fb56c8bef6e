//! The options of `portcullis-perf load`, and the defaults that depend on other options.

use super::RATE_MAX;
use super::play::Pace;
use crate::client::Protocol;
use crate::client::cores::Cores;
use crate::client::fleet::Waiting;
use crate::client::speaker::Identity;
use crate::client::target::{Server, TargetArgs};
use crate::client::venue::{Namespace, StartArgs};
use crate::report::record::FileArgs;
use crate::workload::arrivals::{Arrivals, Offer};
use crate::workload::market::{ORDERS_PER_INSTRUMENT_MIN, Terms};
use crate::workload::mix::{Mix, ONE, Prices};
use anyhow::ensure;
use clap::Args;
use std::path::PathBuf;

const BOOK: u64 = 100_000;
const REALISTIC_SESSIONS: usize = 200;
const REALISTIC_INSTRUMENTS: u16 = 1000;
/// With fewer requests than this, Poisson arrivals might leave the measured time empty.
const MARKET_REQUESTS_MIN: f64 = 20.0;
/// Keys that the command line of `portcullis serve` would override.
const OWN_OPTIONS: [&str; 5] = ["durability", "placement", "gateways", "transport", "data"];

const HELP: &str = "\
Load models
  --rate R    Open loop: R requests per second, regardless of responses. Latency is measured from the
              scheduled send time, which corrects for coordinated omission.
  --depth D   Closed loop: each session keeps D requests in flight, so slow responses reduce the load.
              Measures throughput, not latency at a given rate.

Output
  order, cancel, trade, …    Scheduled send time to response.
  service                    Actual send time to response (uncorrected).
  wire                       Open loop: actual send time to the network stack's receive timestamp. Leaves out
                             the client's own delays, and so also the time for which a request was held back.
  unpaused                   A client that polls: the requests during which it never paused for 15 us.
  client late                Scheduled to actual send time. If close to the latency, the client is the bottleneck.
  lost                       Requests without a response. Each counts with its age when the run gave up.
  held back                  Requests delayed because 8192 were already in flight.
  pushed back                Sends that found the socket buffer full.
  spread                     Open loop: the lowest, median and highest p99 of the run's seconds.
  verified                   market, realistic: trades and open orders, from the venue's reports. A reject, a trade
                             within one session, or a book that is 15 % off its size fails the run, also with
                             --partitions. A trade is skipped while no order is ready for it.
  in the venue, by step      With --start or --metrics: the venue's own times for this run and its warm-up.
  subscriber                 Messages of FIX market data, and how long they kept coming after the load.
  waited for a core          Time in which a thread was ready to run, but another had the CPU.
  background                 The shadow engine's lag, snapshots and reused log segments, sampled every 250 ms.
  venue                      CPU time per request, total memory, memory per logon and memory per configured
                             session. Requires --start; --pid provides all but the last.

The exit status is 1 if the rate is missed, a request is lost or rejected, or the run is interrupted. What was
measured is printed even then. On a running server, resting orders are post-only, and are cancelled at any exit.

Examples
  portcullis-perf load --connect venue.example:9011 --tls --ca venue.crt --comp-id METALS \\
      --session LOAD --password file:LOAD.password --symbols GOLD-EUR --price 2500 --quantity 0.1 --rate 500
  portcullis-perf load --start --durability process --rate 50000 --cores 1,0 --with-floor
  portcullis-perf load --start --sessions 1000 --rate 20000 --mix trade --protocol sbe
  portcullis-perf load --start --durability process --mix realistic --rate 50000 --tick-us 1000
  portcullis-perf load --start --sessions 16 --find-max --p99-us 1000 --json > max.json

limit-cancel with --depth 1 is the workload of AWS's trading-latency-benchmark: a limit order with a random
side and instrument, cancelled as soon as it is acknowledged.";

/// How many, how much, how long.
#[derive(Args, Clone, Debug)]
#[command(after_long_help = HELP)]
pub(crate) struct LoadArgs {
    /// Open loop: total requests per second across all sessions.
    #[arg(long, value_name = "R", value_parser = clap::value_parser!(u64).range(1..=RATE_MAX), conflicts_with = "depth")]
    pub(super) rate: Option<u64>,
    /// Closed loop: requests in flight per session. Default without --rate: 1.
    #[arg(long, value_name = "D", value_parser = clap::value_parser!(u16).range(1..=1024))]
    pub(super) depth: Option<u16>,
    /// Measurement duration in seconds; with --find-max, per rate tested.
    #[arg(long, value_name = "S", default_value_t = 5.0, value_parser = seconds)]
    pub(super) seconds: f64,
    /// Closed loop: measure this many requests, however long they take, instead of --seconds.
    #[arg(long, value_name = "N", hide_short_help = true, conflicts_with_all = ["rate", "find_max", "seconds"], value_parser = clap::value_parser!(u64).range(1..))]
    pub(super) requests: Option<u64>,
    /// Warm-up duration in seconds.
    #[arg(long, value_name = "S", default_value_t = 1.0, value_parser = seconds)]
    pub(super) warmup: f64,
    /// Find the highest rate with p99 below --p99-us, 98 % answered in time and none lost.
    #[arg(long, conflicts_with = "depth")]
    pub(super) find_max: bool,
    /// The p99 limit for --find-max, in microseconds from scheduled send time to response. Default: 1000.
    #[arg(long, value_name = "US", value_parser = clap::value_parser!(u64).range(1..=60_000_000))]
    p99_us: Option<u64>,
    /// Request mix. Default: market for an open loop with --start, unless it has --sessions 1,
    /// --symbols or fewer than 20 requests; otherwise order-cancel.
    #[arg(long, value_enum)]
    mix: Option<Mix>,
    /// Number of active sessions. Default: those of --session, or 1; for market 16, or 4 without --start;
    /// for realistic 200.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=4000))]
    sessions: Option<u16>,
    /// Instead of --session: the sessions are this name and a number from 1.
    #[arg(long, value_name = "NAME", conflicts_with = "session")]
    prefix: Option<String>,
    /// Number of additional sessions that log on but stay idle.
    #[arg(long, value_name = "N", default_value_t = 0, hide_short_help = true, value_parser = clap::value_parser!(u16).range(0..=4000))]
    pub(super) idle: u16,
    /// Open orders of the mixes market and realistic, at least 1000. Default: 100000.
    #[arg(long, value_name = "N", hide_short_help = true, value_parser = clap::value_parser!(u64).range(1000..=10_000_000))]
    book: Option<u64>,
    /// Instruments of the mix realistic, named STOCK1, STOCK2 and so on. Default: 1000.
    #[arg(long, value_name = "N", hide_short_help = true, conflicts_with = "symbols", value_parser = clap::value_parser!(u16).range(1..=10_000))]
    instruments: Option<u16>,
    /// Trade ETH-USD, for which the demo's accounts are funded: every order reserves funds, and
    /// every trade moves them. The instruments of the mix realistic get its assets.
    #[arg(long, hide_short_help = true, conflicts_with = "symbols")]
    pub(super) funded: bool,
    /// Open loop: how requests are spread over time. Default: poisson for market and realistic, and
    /// otherwise even.
    #[arg(long, value_enum, hide_short_help = true)]
    arrivals: Option<Arrivals>,
    /// Open loop: send the requests of each interval of this length together, which costs less CPU
    /// time on both sides. Latency is measured from the tick.
    #[arg(long, value_name = "US", hide_short_help = true, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    pub(super) tick_us: Option<u64>,
    /// Seed of the arrivals and the requests.
    #[arg(long, value_name = "N", default_value_t = 1, hide_short_help = true)]
    pub(super) seed: u64,
    /// Threads of the generator. Each serves its share of the sessions: at least two in the mixes
    /// market and realistic. Several cannot be pinned with --cores.
    #[arg(long, value_name = "N", default_value_t = 1, hide_short_help = true, value_parser = clap::value_parser!(u8).range(1..=64))]
    pub(super) threads: u8,
    /// Pin the client and the started venue's hot thread to these cores. The venue's other threads
    /// get the remaining cores, or share the client's. Default: unpinned.
    #[arg(long, value_name = "CLIENT,VENUE", hide_short_help = true)]
    pub(super) cores: Option<Cores>,
    /// Busy-poll for responses. Requires a dedicated core.
    #[arg(long, hide_short_help = true)]
    pub(super) spin: bool,
    /// Repeat the load against a FIX responder on this host that does no work, and print the ratios.
    /// It spins if --cores gives it a core of its own.
    #[arg(long)]
    pub(super) with_floor: bool,
    /// The floor writes 4 KiB durably in this directory before it responds to the requests of a
    /// read. With one session, this is the floor of durability `disk`.
    #[arg(long, value_name = "DIR", hide = true)]
    pub(super) floor_writes_in: Option<PathBuf>,
    /// The floor forwards the requests to two peers, and responds once one has confirmed them.
    #[arg(long, hide = true)]
    pub(super) floor_replicated: bool,
    #[command(flatten)]
    pub(super) target: TargetArgs,
    /// The FIX market data of a running venue. A subscriber follows the first 100 instruments there,
    /// as the first session, or with --protocol sbe as CLIENT1. With --start, the mix realistic has one.
    #[arg(long, value_name = "HOST:PORT", hide_short_help = true)]
    pub(super) market_data: Option<String>,
    /// Process ID of a local server, to report its memory and CPU time.
    #[arg(long, value_name = "PID", hide_short_help = true)]
    pub(super) pid: Option<u32>,
    #[command(flatten)]
    pub(super) venue: StartArgs,
    /// Set a configuration key, as in host.snapshot_commands=500000. Repeatable.
    #[arg(long = "set", value_name = "KEY=VALUE", requires = "start", value_parser = setting)]
    pub(super) settings: Vec<(String, toml::Value)>,
    /// Sample the venue's background work in a closed loop too.
    #[arg(long, requires = "start", hide = true)]
    pub(super) watch: bool,
    /// Run the venue and the floor in this network namespace (ip netns), listening on this address.
    #[arg(long, value_name = "NAME,ADDRESS", requires = "start", hide_short_help = true, conflicts_with_all = ["hosts", "tls"])]
    pub(super) namespace: Option<Namespace>,
    /// Divide the load among this many partitions with direct sessions, and compare their hot
    /// threads' CPU time with that of a single partition. With --funded, all spend the same balances.
    #[arg(long, value_name = "N", requires = "start", hide_short_help = true, value_parser = clap::value_parser!(u8).range(2..=16),
        conflicts_with_all = ["hosts", "namespace", "cores", "with_floor", "find_max", "symbols", "watch", "hgrm", "hlog", "tls", "bypass"])]
    pub(super) partitions: Option<u8>,
    #[command(flatten)]
    pub(super) files: FileArgs,
    /// Print only JSON.
    #[arg(long)]
    pub(super) json: bool,
    /// It is the share of one partition that this program has started.
    #[arg(skip)]
    pub(super) is_partition: bool,
}

fn seconds(text: &str) -> Result<f64, String> {
    match text.parse::<f64>() {
        Ok(s) if (0.05..=86_400.0).contains(&s) => Ok(s),
        _ => Err("not a number of seconds from 0.05 to 86400".into()),
    }
}

fn setting(text: &str) -> Result<(String, toml::Value), String> {
    let (key, value) = text.split_once('=').ok_or("not KEY=VALUE")?;
    if let Some(option) = key.strip_prefix("host.").filter(|key| OWN_OPTIONS.contains(key)) {
        return Err(format!("use --{option}"));
    }
    Ok((key.to_owned(), value.parse().unwrap_or_else(|_| value.into())))
}

impl LoadArgs {
    pub(super) fn p99_us(&self) -> u64 {
        self.p99_us.unwrap_or(1000)
    }

    pub(super) fn symbols(&self) -> Vec<String> {
        match (&self.target.symbols, self.mix()) {
            (Some(symbols), _) => symbols.clone(),
            (None, Mix::Realistic) => {
                let count = self.instruments.unwrap_or(REALISTIC_INSTRUMENTS);
                (1..=count).map(|number| format!("STOCK{number}")).collect()
            }
            (None, Mix::LimitCancel) if !self.funded => {
                ["ACME", "BTC-USD", "ETH-USD"].map(String::from).into()
            }
            (None, _) => vec![self.model().into()],
        }
    }

    /// The demo's instrument that is traded, or whose terms added instruments have.
    pub(super) fn model(&self) -> &'static str {
        if self.funded { "ETH-USD" } else { "ACME" }
    }

    pub(super) fn identities(
        &self,
        server: &Server,
        count: usize,
    ) -> anyhow::Result<Vec<Identity>> {
        let symbols = self.symbols().into();
        let names = self.target.names(server, self.prefix.as_deref(), count);
        names.into_iter().map(|name| self.target.identity(server, name, &symbols)).collect()
    }

    pub(super) fn prices(&self) -> anyhow::Result<Prices> {
        let mut prices = self.target.prices()?;
        if self.funded && self.mix().is_market() && self.target.quantity.is_none() {
            // Small enough for the balances of the demo's accounts to cover the whole book.
            prices.quantity = ONE / 100;
        }
        Ok(prices)
    }

    pub(super) fn is_open(&self) -> bool {
        self.rate.is_some() || self.find_max
    }

    /// A market is the default only where it is sure to work: on a venue of our own.
    pub(super) fn mix(&self) -> Mix {
        let requests = self.rate.map_or(f64::MAX, |rate| rate as f64 * self.seconds);
        let suits = self.venue.start && self.is_open() && requests >= MARKET_REQUESTS_MIN;
        let is_market = suits && self.sessions != Some(1) && self.target.symbols.is_none();
        self.mix.unwrap_or(if is_market { Mix::Market } else { Mix::OrderCancel })
    }

    /// Number of sessions that trade.
    pub(super) fn sessions(&self) -> usize {
        let usual = match self.mix() {
            _ if !self.target.session.is_empty() => {
                self.target.session.len().saturating_sub(self.idle.into())
            }
            Mix::Market if self.venue.start => 16,
            // The demo venue has no more for SBE.
            Mix::Market => 4,
            Mix::Realistic => REALISTIC_SESSIONS,
            _ => 1,
        };
        self.sessions.map_or(usual, usize::from)
    }

    /// Open orders of a market. `None`: it is another mix.
    pub(super) fn book(&self) -> Option<u64> {
        self.mix().is_market().then(|| self.book.unwrap_or(BOOK))
    }

    pub(super) fn market(&self) -> anyhow::Result<Option<Terms>> {
        let prices = self.prices()?;
        Ok(self.book().map(|book| Terms {
            book,
            instruments: self.symbols().len(),
            prices,
            seed: self.seed,
            is_realistic: self.mix() == Mix::Realistic,
        }))
    }

    pub(super) fn arrivals(&self) -> Arrivals {
        let usual = if self.mix().is_market() { Arrivals::Poisson } else { Arrivals::Even };
        self.arrivals.unwrap_or(usual)
    }

    pub(super) fn open_loop(&self, rate: u64) -> Pace {
        let tick_ns = self.tick_us.unwrap_or(0) * 1000;
        Pace::Open(Offer { rate, arrivals: self.arrivals(), seed: self.seed, tick_ns })
    }

    pub(super) fn pace(&self) -> Pace {
        self.rate.map_or(Pace::Closed(self.depth.unwrap_or(1)), |rate| self.open_loop(rate))
    }

    pub(super) fn has_separate_cores(&self) -> bool {
        self.cores.is_some_and(|cores| cores.client != cores.venue)
    }

    pub(super) fn waiting(&self) -> Waiting {
        match (self.spin, self.is_open() && self.tick_us.is_none() && self.has_separate_cores()) {
            (true, _) => Waiting::Spin,
            (false, true) => Waiting::Yield,
            (false, false) => Waiting::Sleep,
        }
    }

    /// The load of one of `count` running partitions.
    pub(super) fn share(&self, count: usize) -> anyhow::Result<Self> {
        let divide = |option: &str, total: u64| {
            ensure!(
                total.is_multiple_of(count as u64),
                "--{option} {total} is not a multiple of --partitions"
            );
            Ok(total / count as u64)
        };
        let share = Self {
            venue: StartArgs { start: false, ..self.venue.clone() },
            is_partition: true,
            mix: Some(self.mix()),
            sessions: Some(divide("sessions", self.sessions() as u64)? as u16),
            rate: self.rate.map(|rate| divide("rate", rate)).transpose()?,
            requests: self.requests.map(|requests| divide("requests", requests)).transpose()?,
            book: self.book().map(|book| divide("book", book)).transpose()?,
            instruments: (self.mix() == Mix::Realistic)
                .then(|| divide("instruments", self.symbols().len() as u64).map(|it| it as u16))
                .transpose()?,
            json: true, // No progress lines.
            ..self.clone()
        };
        share.check().map(|()| share)
    }

    /// Rejects the combinations that clap cannot express.
    pub(super) fn check(&self) -> anyhow::Result<()> {
        let threads = usize::from(self.threads);
        self.target.check(&self.venue)?;
        ensure!(
            !self.venue.start
                || self.prefix.is_none() && self.pid.is_none() && self.market_data.is_none(),
            "--prefix, --pid and --market-data are for a running server, and cannot be used with --start"
        );
        let named = self.target.session.len();
        ensure!(
            named == 0 || named == self.sessions() + usize::from(self.idle),
            "--session must name each session, the idle ones last\n  fix: or number them with --prefix"
        );
        if let Some(terms @ Terms { book, instruments, is_realistic, prices, .. }) =
            self.market()?
        {
            let ticks = terms.ticks_max();
            ensure!(
                prices.middle / prices.tick > ticks.into(),
                "this mix needs a --price of more than {ticks} ticks"
            );
            let name = self.mix().name();
            ensure!(self.is_open(), "--mix {name} is an open loop\n  fix: add --rate");
            ensure!(
                self.sessions() >= 2 * threads,
                "--mix {name} needs two sessions or more in each partition and thread"
            );
            ensure!(is_realistic || instruments == 1, "--mix market trades one instrument");
            let least = ORDERS_PER_INSTRUMENT_MIN * (instruments.max(4) * threads) as u64;
            ensure!(
                book >= least,
                "these instruments and threads need a --book of at least {least}"
            );
        } else {
            ensure!(self.book.is_none(), "--book needs --mix market or realistic");
        }
        ensure!(self.is_open() || self.arrivals.is_none(), "--arrivals needs --rate");
        ensure!(self.is_open() || self.tick_us.is_none(), "--tick-us needs --rate");
        let measured_us = (self.seconds * 1e6).round() as u64;
        ensure!(
            self.tick_us.is_none_or(|tick_us| measured_us.is_multiple_of(tick_us)),
            "--seconds must be a whole number of ticks\n  fix: change it or --tick-us"
        );
        ensure!(
            self.mix() == Mix::Realistic || self.instruments.is_none(),
            "--instruments needs --mix realistic"
        );
        ensure!(
            self.sessions() >= threads && self.requests.is_none_or(|all| all >= threads as u64),
            "each of the --threads needs a session and a request"
        );
        ensure!(
            self.cores.is_none() || threads == 1,
            "--cores pins one thread of the client\n  fix: with --threads, use taskset"
        );
        ensure!(
            threads == 1 || !self.target.bypass,
            "--bypass serves an interface from one thread"
        );
        ensure!(self.find_max || self.p99_us.is_none(), "--p99-us needs --find-max");
        ensure!(
            !self.with_floor || self.target.protocol == Protocol::Fix && !self.target.tls,
            "--with-floor needs --protocol fix without --tls: the responder has nothing else"
        );
        ensure!(
            self.with_floor || !self.floor_replicated && self.floor_writes_in.is_none(),
            "the floor's options need --with-floor"
        );
        let StartArgs { placement, gateways, hosts, .. } = &self.venue;
        ensure!(
            self.cores.is_none() || (placement != "split" && *gateways == 1 && *hosts == 1),
            "--cores pins one hot thread\n  fix: remove --placement split, --gateways and --hosts"
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser;

    #[derive(Parser)]
    struct Line {
        #[command(flatten)]
        args: LoadArgs,
    }

    fn parse(command_line: &str) -> Result<LoadArgs, String> {
        let line =
            Line::try_parse_from(["load"].into_iter().chain(command_line.split_whitespace()));
        let args = line.map_err(|error| error.to_string())?.args;
        args.check().map_err(|error| error.to_string())?;
        Ok(args)
    }

    #[test]
    fn a_market_is_the_default_of_an_open_loop_on_a_started_venue() {
        for (arguments, mix, sessions) in [
            ("--start --rate 50000", Mix::Market, 16),
            ("--start --find-max --sessions 8 --funded", Mix::Market, 8),
            ("--rate 5000 --mix market", Mix::Market, 4),
            ("--start --rate 5000 --mix trade", Mix::Trade, 1),
            ("--start --rate 5000 --sessions 1 --idle 999", Mix::OrderCancel, 1),
            ("--start --rate 5000 --symbols ACME,BTC-USD", Mix::OrderCancel, 1),
            ("--start --rate 1", Mix::OrderCancel, 1),
            ("--start --depth 256", Mix::OrderCancel, 1),
            ("--rate 5000 --session A,B,C --idle 1", Mix::OrderCancel, 2),
            ("--rate 5000 --sessions 8", Mix::OrderCancel, 8),
        ] {
            let args = parse(arguments).unwrap();
            assert_eq!((args.mix(), args.sessions()), (mix, sessions), "{arguments}");
            assert_eq!(args.arrivals() == Arrivals::Poisson, mix == Mix::Market, "{arguments}");
        }
    }

    #[test]
    fn an_option_that_would_have_no_effect_is_rejected() {
        for (arguments, reason) in [
            ("--mix market --depth 4", "add --rate"),
            ("--mix market --rate 500 --sessions 1", "two sessions"),
            ("--mix market --rate 500 --symbols A,B", "one instrument"),
            ("--mix trade --rate 500 --book 1000", "needs --mix market"),
            ("--mix realistic --rate 500 --book 5000", "at least 10000"),
            ("--mix market --rate 500 --threads 3", "two sessions"),
            ("--instruments 5", "needs --mix realistic"),
            ("--tick-us 1000", "needs --rate"),
            ("--rate 500 --tick-us 1000000 --seconds 1.5", "whole number of ticks"),
            ("--threads 2", "a session"),
            ("--sessions 2 --threads 2 --cores 0,1", "one thread"),
            ("--arrivals poisson", "needs --rate"),
            ("--with-floor --protocol sbe", "needs --protocol fix"),
            ("--start --cores 0,1 --placement split", "one hot thread"),
            ("--start --cores 0,1 --hosts 3", "one hot thread"),
            ("--start --set host.durability=none", "use --durability"),
            ("--connect a:1 --durability disk", "--start"),
            ("--connect a:1 --set host.waiting=poll", "--start"),
            ("--prefix A --hosts 3", "--start"),
            ("--start --connect a:1 --partitions 2", "for a running server"),
            ("--start --password file:x", "for a running server"),
            ("--start --pid 1", "for a running server"),
            ("--depth 2 --p99-us 5", "needs --find-max"),
            ("--session A,B --sessions 3", "name each session"),
            ("--protocol sbe --comp-id X", "needs --protocol fix"),
            ("--ca x", "--tls"),
            ("--mix market --rate 500 --price 20", "2021 ticks"),
            ("--start --namespace venue", "not a name and an address"),
        ] {
            let error = parse(arguments).unwrap_err();
            assert!(error.contains(reason), "{arguments}: {error}");
        }
    }

    #[test]
    fn a_setting_is_toml_or_else_text() {
        assert_eq!(setting("host.segment_kib=128").unwrap().1, 128.into());
        assert_eq!(setting("host.lock_memory=true").unwrap().1, true.into());
        assert_eq!(setting("host.waiting=poll").unwrap().1, "poll".into());
    }
}
