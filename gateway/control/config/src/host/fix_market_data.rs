//! The table of market data over FIX, and its checks.

use crate::index::TableIndex;
use crate::{Config, ConfigError, is_name};
use acceptors::fix_market_data::Settings;
use acceptors::limits::ConnectionLimits;
use sbe_schemas::units::NS_PER_MS;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::net::SocketAddr;

/// `[fix_market_data]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FixMarketData {
    /// Address and port.
    ///
    /// Range: other than `fix.listen`.
    pub listen: SocketAddr,
    /// Connections that have logged on.
    ///
    /// Default: 64.
    /// Range: 1 to 4096.
    #[serde(default = "market_data_connections_max")]
    pub connections_max: u16,
    /// Connections from one address, logged on or not.
    ///
    /// Default: no limit.
    /// Range: 1 or more.
    pub connections_per_address_max: Option<u16>,
    /// Instruments that one connection follows, counted once for each subscription.
    ///
    /// Default: 200.
    /// Range: 1 to 100000.
    #[serde(default = "subscriptions_max")]
    pub subscriptions_max: u32,
    /// Requests per second and connection; more are rejected.
    ///
    /// Default: 100.
    /// Range: 1 to 1000000.
    #[serde(default = "market_data_rate")]
    pub rate: u32,
    /// Time after which a client that does not read its messages is disconnected.
    ///
    /// Default: 10000.
    /// Range: 1 to 3600000.
    #[serde(default = "market_data_slow_ms")]
    pub slow_ms: u64,
    /// Instruments of the venue's other partitions, with the address for their orders, which
    /// SecurityList (y) names unless it has their books: `{ GOLD = "10.0.0.6:9001" }`.
    ///
    /// Default: none.
    /// See docs/fix/market-data.md#partitions.
    #[serde(default)]
    pub elsewhere: BTreeMap<String, String>,
}

fn market_data_connections_max() -> u16 {
    64
}

fn subscriptions_max() -> u32 {
    200
}

fn market_data_rate() -> u32 {
    100
}

fn market_data_slow_ms() -> u64 {
    10_000
}

impl Config {
    pub(crate) fn check_market_data(&self) -> Result<(), ConfigError> {
        let Some(table) = &self.fix_market_data else { return Ok(()) };
        let sizes = [
            ("connections_max", u64::from(table.connections_max), 4096),
            (
                "connections_per_address_max",
                table.connections_per_address_max.unwrap_or(1).into(),
                u64::from(u16::MAX),
            ),
            ("subscriptions_max", table.subscriptions_max.into(), 100_000),
            ("rate", table.rate.into(), 1_000_000),
            ("slow_ms", table.slow_ms, 3_600_000),
        ];
        for (key, value, most) in sizes {
            if value == 0 || value > most {
                let key = format!("fix_market_data.{key}");
                let fix = format!("choose 1 to {most}");
                return Err(self.error(key, format!("{value} is out of range"), &fix));
            }
        }
        let index = TableIndex::of(self);
        for (symbol, address) in &table.elsewhere {
            let is_here = index.instrument(symbol).is_some_and(|at| {
                let home = self.instrument[at].partition.unwrap_or(1);
                self.venue.partitions.is_none() || u32::from(home) == self.venue.partition
            });
            let fits = is_name(symbol) && symbol.len() <= 16 && is_name(address);
            if is_here || !fits || !(3..=64).contains(&address.len()) || !address.contains(':') {
                let problem = match is_here {
                    true => "this partition has the instrument itself",
                    false => "the symbol or the address is not possible",
                };
                let fix = "name instruments of other partitions, like { \"ETH-USD\" = \
                           \"10.0.0.6:9001\" }";
                let key = format!("fix_market_data.elsewhere.{symbol}");
                return Err(self.error(key, problem, fix));
            }
        }
        let others = [("fix.listen", self.fix.listen)];
        for (other, address) in others {
            if address == table.listen && address.port() != 0 {
                let problem = format!("{address} is also used by {other}");
                return Err(self.error("fix_market_data.listen", problem, "choose another port"));
            }
        }
        Ok(())
    }

    /// Settings of the FIX market data gateway.
    pub fn market_data_settings(&self, table: &FixMarketData) -> Settings {
        let of_orders = self.connection_limits();
        Settings {
            venue: self.venue.comp_id.clone(),
            limits: ConnectionLimits { rate_soft: table.rate, ..of_orders },
            heartbeat_s: (self.venue.heartbeat_min_s, self.venue.heartbeat_max_s),
            slow_ns: table.slow_ms * NS_PER_MS,
            per_address_max: table.connections_per_address_max.unwrap_or(u16::MAX),
            subscriptions_max: table.subscriptions_max as usize,
            instruments_max: self.limits.instruments_max as usize,
            orders_max: self.limits.orders_max as usize,
            currencies: self.currencies().into_iter().collect(),
            elsewhere: table.elsewhere.clone().into_iter().collect(),
            venue_tags_for: self.comp_ids(|session| session.venue_tags),
        }
    }
}
