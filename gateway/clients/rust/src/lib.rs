//! The client library: [`Client`] for orders, and [`Feed`] for order books and trades.
//!
//! Neither blocks unless it is given a timeout. Each has a descriptor and a next deadline, so it
//! fits any event loop: wait for either, then poll until nothing is left. [`wait_for_any`] is the
//! simplest such loop. docs/clients.md describes the behaviour, and docs/examples/market_maker.rs
//! uses both. The C and Python libraries wrap this one.
//!
//! - `orders/`: the session across connections, failovers and resets
//! - `network/`: its names, sockets, TLS and clocks, behind a trait that the simulator implements
//! - `feed/`: lines, leases, TCP, replay, events and their readers
//! - `waiting.rs`: descriptors and deadlines; `notices.rs`: lines for a log

#![forbid(unsafe_code)]

mod error;
mod feed;
mod network;
mod notices;
mod orders;
mod waiting;

pub use error::{Error, ErrorKind};
pub use feed::Feed;
pub use feed::events::MarketEvent;
pub use feed::options::FeedOptions;
pub use feed::readers::{Interest, ReaderId};
pub use network::system::SystemNetwork;
pub use network::tls::TlsOptions;
pub use notices::Notice;
pub use orders::options::{Options, Secret};
pub use orders::queries::{ListedInstrument, Query, QueryId};
pub use orders::{Client, Event};
pub use sbe_client::{MassQuote, Memory, OrderList, Report, Request, TypedReport, Wants, Width};
pub use waiting::{Waitable, wait_for_any};
pub use {marketdata, sbe_schemas};

/// For the other crates of this workspace. It is not a part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::feed::diagnosis::{Diagnosis, Obstacle};
    pub use crate::feed::sockets::{FeedSockets, Input};
    pub use crate::feed::tcp_feed::TcpStart;
    pub use crate::network::{Endpoint, Network};
    pub use crate::orders::history::Encoded;
}
