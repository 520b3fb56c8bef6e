//! `portcullis serve`: startup, threads and monitoring.

pub mod administration;
pub mod monitoring;
pub mod operator;
mod sandbox_loop;
pub mod startup;
pub mod supervisor;
pub mod threads;

#[doc(hidden)]
pub use startup::{fix_market_data, open_feed};

/// The configuration: this host, and the exchange's reference data.
pub mod config {
    pub use ::config::{
        Account, Allocation, Asset, BandAction, Change, Cluster, Condition, Config, ConfigError,
        Cores, DEMO, FeeTier, Feed, FeedTransport, Firm, Fix, FixMarketData, Host, Hours,
        Instrument, LimitsTable, LogStream, OrderType, Phase, Placement, ReceiveTimestamps, Reset,
        Sbe, ScheduleLine, SelfTrade, SelfTradeScope, Session, SessionProtocol, TimeInForce,
        Timetables, Tls, Transport, Venue, WaitingMode, Weekday, key_at, log_stream_key,
        public_key,
    };
}
