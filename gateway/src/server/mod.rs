//! `portcullis serve`: startup, threads and monitoring.

pub mod monitoring;
mod simulation;
pub mod startup;
pub mod threads;

#[doc(hidden)]
pub use startup::{fix_market_data, open_feed};

/// The admin service's channel to the partition, and the names that it resolves.
pub mod administration {
    pub use config::planning::store::Names;
    pub use service::AdminInputs;
}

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

/// Queries on the shadow engine, and the results of operator commands.
pub mod operator {
    #[doc(hidden)]
    #[allow(deprecated)]
    pub use crate::compat::operator_service::{FollowerDesk, Names, Operator};
    pub use acceptors::operator_answers::{ANSWERS_MAX, Answer, OPERATOR};
    pub use service::operator::{Asker, Question, questions};
}
