//! The tables of order entry: `[fix]`, `[sbe]` and `[tls]`.

use serde::Deserialize;
use std::net::SocketAddr;
use std::path::PathBuf;

/// `[fix]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Fix {
    /// Address and port.
    pub listen: SocketAddr,
    /// Connections that have logged on.
    ///
    /// Default: 64.
    /// Range: 1 to 65503.
    #[serde(default = "connections_max")]
    pub connections_max: u16,
    /// Connections from one address, logged on or not.
    ///
    /// Default: no limit.
    /// Range: 1 or more.
    pub connections_per_address_max: Option<u16>,
    /// Logon timeout, from connection to accepted Logon.
    ///
    /// Default: 10000.
    /// Range: 1 or more.
    #[serde(default = "logon_ms")]
    pub logon_ms: u64,
    /// Longest message.
    ///
    /// Default: 8192.
    /// Range: 1024 to 32768.
    #[serde(default = "message_bytes_max")]
    pub message_bytes_max: usize,
    /// Largest difference between SendingTime (52) and the venue's clock.
    ///
    /// Default: 120.
    #[serde(default = "sending_time_tolerance_s")]
    pub sending_time_tolerance_s: u64,
    /// Application messages per second and session; more are rejected, except cancels.
    ///
    /// Default: 50000.
    /// Range: 1 or more.
    #[serde(default = "rate_soft")]
    pub rate_soft: u32,
    /// Messages per second and session; above it the connection is throttled.
    ///
    /// Default: 100000.
    /// Range: `rate_soft` or more.
    #[serde(default = "rate_hard")]
    pub rate_hard: u32,
    /// Time after which a client that does not read its messages is disconnected.
    ///
    /// Default: 30000.
    #[serde(default = "slow_ms")]
    pub slow_ms: u64,
}

fn connections_max() -> u16 {
    64
}

fn logon_ms() -> u64 {
    10_000
}

fn message_bytes_max() -> usize {
    8192
}

fn sending_time_tolerance_s() -> u64 {
    120
}

fn rate_soft() -> u32 {
    50_000
}

fn rate_hard() -> u32 {
    100_000
}

fn slow_ms() -> u64 {
    30_000
}

/// `[sbe]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sbe {
    /// Address and port.
    pub listen: SocketAddr,
    /// Length prefix of four bytes instead of two.
    ///
    /// Default: false.
    #[serde(default)]
    pub wide_frames: bool,
    /// Largest difference between the timestamp of a Negotiate or Establish and the venue's clock.
    ///
    /// Default: 10.
    #[serde(default = "timestamp_tolerance_s")]
    pub timestamp_tolerance_s: u64,
}

pub(crate) fn timestamp_tolerance_s() -> u64 {
    10
}

/// `[tls]`
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tls {
    /// PEM file with the venue's certificate, followed by the intermediate certificates.
    pub certificate: PathBuf,
    /// PEM file with its private key, without a passphrase: RSA, ECDSA or Ed25519.
    pub key: PathBuf,
    /// PEM file with CA certificates for mutual TLS: a client needs a certificate from one of them,
    /// besides its password or key.
    ///
    /// Default: clients need none.
    pub client_ca: Option<PathBuf>,
    /// Address and port of order entry over FIX.
    ///
    /// Default: none.
    pub fix: Option<SocketAddr>,
    /// Address and port of order entry over SBE. It needs `[sbe]`.
    ///
    /// Default: none.
    pub sbe: Option<SocketAddr>,
    /// Address and port of market data over FIX. It needs `[fix_market_data]`.
    ///
    /// Default: none.
    pub fix_market_data: Option<SocketAddr>,
}
