//! The test rig: configures and starts venues and clusters.
//!
//! - `config.rs`: a configuration that is edited by key
//! - `setup.rs`: a configuration with a transport and options, from which venues are made
//! - `cluster.rs`: venues that share a replicated log
//! - `partitions.rs`: venues of two partitions
//! - `process.rs`: child processes with long timeouts and deadlines
//! - `cable.rs`: a TCP connection that can be cut
//! - `http.rs`: the HTTP client
//! - `shapes.rs`: the hit rate of a real FIX client

mod cable;
mod cluster;
mod config;
pub mod hosts;
pub mod http;
pub mod partitions;
pub mod problems;
mod process;
pub mod remedies;
mod setup;
pub mod shapes;

pub use cable::Cable;
pub use cluster::{Cluster, LOG_KEY};
pub use config::Config;
pub use process::{Deadline, OwnedChild, command, output, real_timeouts};
pub use setup::{AUTO, MIO, MIO_SPLIT, Setup, TRANSPORTS, Transport, URING, URING_GATEWAYS, XDP};
