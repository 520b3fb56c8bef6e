//! The options with which a sandbox starts, and starts again after a reset.

use crate::values::{Decimal, Interval, parse_time};
use sbe_schemas::units::NS_PER_S;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::PathBuf;

/// 2026-01-05T10:00:00Z, a Monday.
pub(crate) const MANUAL_START_NS: u64 = 1_767_607_200 * NS_PER_S;

pub(crate) const DEFAULT_SEED: u64 = 1;

/// How the venue's time passes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum ClockMode {
    /// Runs in real time; `advance` moves it ahead
    #[default]
    Real,
    /// Moves only with `advance`, so that runs are repeatable
    Manual,
}

#[derive(Clone, Debug, Default, PartialEq, clap::Args)]
pub(crate) struct Options {
    /// Also start the web gateway (portcullis-web): REST, WebSocket and the trading page
    #[arg(long)]
    pub(crate) web: bool,
    /// How the venue's time passes
    #[arg(long, value_name = "MODE", default_value = "real")]
    pub(crate) clock: ClockMode,
    /// First time of the clock, or of a replay [default: now; with a manual clock 2026-01-05T10:00:00Z]
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub(crate) start: Option<u64>,
    /// With a manual clock, give FIX messages the host's time as SendingTime (52), for engines
    /// that check it
    #[arg(long)]
    pub(crate) real_sending_time: bool,
    /// Seed of the simulated market
    #[arg(long, default_value_t = DEFAULT_SEED)]
    pub(crate) seed: u64,
    /// Start with empty books, without makers and takers
    #[arg(long, conflicts_with_all = ["price", "spread", "volatility", "trades_per_minute", "history"])]
    pub(crate) no_market: bool,
    /// First price of an instrument, which is listed if it is new; may be repeated
    #[arg(long, value_name = "SYMBOL=PRICE", value_parser = symbol_and_price)]
    pub(crate) price: Vec<(String, Decimal)>,
    /// Distance between the makers' best bid and offer, in basis points [default: 2]
    #[arg(long, value_name = "BPS")]
    pub(crate) spread: Option<f64>,
    /// Standard deviation of the price over a day, in percent; 0 keeps it still [default: 3]
    #[arg(long, value_name = "PERCENT")]
    pub(crate) volatility: Option<f64>,
    /// Orders of takers in each instrument [default: 60]
    #[arg(long, value_name = "COUNT")]
    pub(crate) trades_per_minute: Option<f64>,
    /// Trade for this long before the start, which gives past candles [default: 10d with --web]
    #[arg(long, value_name = "DURATION")]
    pub(crate) history: Option<Interval>,
    /// Your own instruments, members, fees and so on: tables as for `portcullis operate apply`
    #[arg(long, value_name = "FILE")]
    pub(crate) apply: Option<PathBuf>,
    /// Use this port for FIX and the next five for SBE, FIX market data, feed replay, the controls
    /// and the web gateway [default: free ports]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=65_530))]
    pub(crate) port: Option<u16>,
    /// Listen on this address, such as 0.0.0.0 for other hosts and containers [default: 127.0.0.1]
    #[arg(long, value_name = "ADDRESS")]
    pub(crate) listen: Option<IpAddr>,
    /// Accept only the members of --apply, and check passwords, signatures, times and rate limits
    /// as `portcullis serve` does
    #[arg(long, conflicts_with = "replay")]
    pub(crate) strict: bool,
    /// Take FIX requests that were written for another counterparty: list a symbol on its first use,
    /// complete a replace that names only the change, and drop unsupported fields with a warning
    #[arg(long, conflicts_with = "strict")]
    pub(crate) lenient: bool,
    /// Check times and rate limits, even without `strict`.
    #[arg(skip)]
    pub(crate) has_limits: bool,
    #[command(flatten)]
    pub(crate) replay: crate::replay::ReplayOptions,
}

impl Options {
    /// The address on which the service with this number listens.
    pub(crate) fn address(&self, service: Service) -> SocketAddr {
        let ip = self.listen.unwrap_or(Ipv4Addr::LOCALHOST.into());
        (ip, self.port.map_or(0, |first| first + service as u16)).into()
    }

    /// Whether other hosts can connect.
    pub(crate) fn is_public(&self) -> bool {
        self.listen.is_some_and(|ip| !ip.is_loopback())
    }
}

/// What a sandbox listens for, in the order of `--port`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Service {
    Fix,
    Sbe,
    FixMarketData,
    FeedReplay,
    Control,
    Web,
}

pub(crate) fn symbol_and_price(text: &str) -> anyhow::Result<(String, Decimal)> {
    let Some((symbol, price)) = text.split_once('=') else {
        anyhow::bail!("write SYMBOL=PRICE, such as BTC-USD=42000");
    };
    Ok((symbol.into(), price.parse()?))
}
