//! The configuration as it was released. It accepts later keys, and has no field for them.

use ::config as working;
use acceptors::auth::Secret;
use acceptors::limits::ConnectionLimits;
use acceptors::order_entry::connection::WireProtocol;
use admin::{convert_each, freeze};
use codecs::trading_day::TradingDay;
use engine::{Limits, ReferenceData};
use net::TransportLimits;
use net::stream::tls::certificates::Certificates;
use sbe_schemas::header::fill_text;
use std::collections::{BTreeMap, HashMap};
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::{Path, PathBuf};
use storage::journal::Durability;
use sys::tcp::encrypted::SharedKey;

pub use ::config::{
    Change, ConfigError, Cores, DEMO, FeedTransport, Placement, ReceiveTimestamps, Timetables,
    Transport, WaitingMode, key_at, log_stream_key, public_key,
};
pub use admin::tables::{
    Account, Allocation, Asset, BandAction, Condition, FeeTier, Firm, Hours, Instrument,
    LimitsTable, OrderType, Phase, Reset, ScheduleLine, SelfTrade, SelfTradeScope, Session,
    SessionProtocol, TimeInForce, Venue, Weekday,
};

freeze! {
    struct Config = working::Config {
        venue: Venue = Into::into,
        host: Host = Into::into,
        fix: Fix = Into::into,
        sbe: Option<Sbe> = convert_optional,
        tls: Option<Tls> = convert_optional,
        fix_market_data: Option<FixMarketData> = convert_optional,
        feed: Feed = Into::into,
        log_stream: Option<LogStream> = convert_optional,
        cluster: Option<Cluster> = convert_optional,
        limits: LimitsTable = Into::into,
        instrument: Vec<Instrument> = convert_each,
        asset: Vec<Asset> = convert_each,
        session: Vec<Session> = convert_each,
        firm: Vec<Firm> = convert_each,
        account: Vec<Account> = convert_each,
        fee_tier: Vec<FeeTier> = convert_each,
        hours: Vec<Hours> = convert_each,
        schedule: Vec<ScheduleLine> = convert_each,
        file: String,
    }
    struct Cluster = working::Cluster {
        name: String,
        hosts: BTreeMap<String, String>,
        election_ms: u64,
        clock_skew_ms: u64,
    }
    struct LogStream = working::LogStream {
        listen: SocketAddr,
        key: String,
        accepted_keys: Vec<String>,
        read_keys: Vec<String>,
        followers_max: usize,
        retention_mib: u64,
        first_partition: Vec<String>,
    }
    struct Feed = working::Feed {
        a: SocketAddrV4,
        b: SocketAddrV4,
        snapshot: SocketAddrV4,
        interface: Ipv4Addr,
        ttl: u8,
        epoch: u32,
        transport: FeedTransport,
        xdp_queue: u32,
        pacing_us: u64,
        own_thread: Option<bool>,
        heartbeat_ms: u64,
        snapshot_ms: u64,
        history_mib: u64,
        replay: Option<SocketAddr>,
        replay_connections_max: u16,
        replay_mib_s: u32,
        replay_slow_ms: u64,
        unicast: Vec<SocketAddr>,
        unicast_leases_max: u16,
    }
    struct FixMarketData = working::FixMarketData {
        listen: SocketAddr,
        connections_max: u16,
        connections_per_address_max: Option<u16>,
        subscriptions_max: u32,
        rate: u32,
        slow_ms: u64,
        elsewhere: BTreeMap<String, String>,
    }
    struct Host = working::Host {
        data: PathBuf,
        secrets_key: Option<String>,
        durability: Durability,
        segment_kib: u32,
        preallocate_log: bool,
        message_log_mib: std::num::NonZeroU32,
        transport: Transport,
        placement: Placement,
        waiting: WaitingMode,
        dedicated: bool,
        gateway_core: Option<Cores>,
        engine_core: Option<usize>,
        snapshot_commands: u64,
        snapshot_events: u64,
        snapshot_log_mib: u64,
        background_mib_per_s: u32,
        messages_kept: u64,
        disk_reserve_mib: u64,
        stall_ms: u64,
        ready: Option<SocketAddr>,
        stage_times: bool,
        traces: Option<String>,
        traces_one_in: u32,
        lock_memory: bool,
        trusted_proxies: Vec<String>,
    } and {
        receive_timestamps: ReceiveTimestamps = read_receive_timestamps,
        gateways: u16 = working::Host::gateway_count,
        /// The host is dedicated, and neither the file nor an option has set `gateways`. Not a key.
        plans_gateways: bool = read_plans_gateways,
    } stored by store_optional_keys;
    struct Fix = working::Fix {
        listen: SocketAddr,
        connections_max: u16,
        connections_per_address_max: Option<u16>,
        logon_ms: u64,
        message_bytes_max: usize,
        sending_time_tolerance_s: u64,
        rate_soft: u32,
        rate_hard: u32,
        slow_ms: u64,
    }
    struct Sbe = working::Sbe {
        listen: SocketAddr,
        wide_frames: bool,
        timestamp_tolerance_s: u64,
    }
    struct Tls = working::Tls {
        certificate: PathBuf,
        key: PathBuf,
        client_ca: Option<PathBuf>,
        fix: Option<SocketAddr>,
        sbe: Option<SocketAddr>,
        fix_market_data: Option<SocketAddr>,
    }
}

fn convert_optional<A, B: From<A>>(table: Option<A>) -> Option<B> {
    table.map(B::from)
}

fn read_receive_timestamps(host: &working::Host) -> ReceiveTimestamps {
    host.receive_timestamps.unwrap_or_default()
}

fn read_plans_gateways(host: &working::Host) -> bool {
    host.dedicated && host.gateways.is_none()
}

/// The released fields cannot tell their defaults from an absent key.
fn store_optional_keys(released: &Host, host: &mut working::Host) {
    let is_planned = released.plans_gateways && released.gateways == 1;
    host.gateways = (!is_planned).then_some(released.gateways);
    host.receive_timestamps =
        Some(released.receive_timestamps).filter(|source| *source != ReceiveTimestamps::Off);
}

impl Host {
    pub fn core_of_gateway(&self, at: usize) -> Option<usize> {
        working::Host::from(self.clone()).core_of_gateway(at)
    }
}

/// Declares methods that the working type has under the same name.
macro_rules! forward {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty;)*) => {$(
        pub fn $name(&self, $($argument: $type),*) -> $result {
            self.to_working().$name($($argument),*)
        }
    )*};
}

impl Config {
    pub(super) fn to_working(&self) -> working::Config {
        self.clone().into()
    }

    pub fn demo() -> Self {
        working::Config::demo().into()
    }

    pub fn parse(text: &str, file: &str) -> Result<Self, ConfigError> {
        working::Config::parse(text, file).map(Self::from)
    }

    pub fn read(path: &Path) -> Result<Self, ConfigError> {
        Self::read_for(path, None)
    }

    pub fn read_for(path: &Path, host: Option<&str>) -> Result<Self, ConfigError> {
        working::Config::read(path, host).map(Self::from)
    }

    pub fn read_again(&self) -> Result<Self, ConfigError> {
        self.to_working().read_again().map(Self::from)
    }

    pub fn check(path: &Path) -> Result<Self, Vec<ConfigError>> {
        working::Config::check(path).map(Self::from)
    }

    pub fn comp_ids(&self, holds: impl Fn(&Session) -> bool) -> Vec<[u8; 24]> {
        let those = self.session.iter().filter(|session| holds(session));
        those.filter_map(|session| fill_text(session.comp_id.as_bytes())).collect()
    }

    pub fn log_stream_key(&self, table: &LogStream) -> Result<SharedKey, ConfigError> {
        self.to_working().log_stream_key(&table.clone().into())
    }

    pub fn market_data_settings(
        &self,
        table: &FixMarketData,
    ) -> acceptors::fix_market_data::Settings {
        self.to_working().market_data_settings(&table.clone().into())
    }

    pub fn warnings(&self) -> Vec<String> {
        Vec::from_iter(self.to_working().fixed_epoch_warning())
    }

    forward! {
        fn certificates() -> Result<Option<Certificates>, ConfigError>;
        fn connection_limits() -> ConnectionLimits;
        fn currencies() -> HashMap<Vec<u8>, String>;
        fn engine_limits(hash_seed: u64) -> Limits;
        fn fits_an_empty_log() -> Result<(), ConfigError>;
        fn listeners() -> Vec<(&'static str, SocketAddr, WireProtocol)>;
        fn names_instruments() -> bool;
        fn open_files() -> u64;
        fn phase_changes(now_ns: u64, days: u64) -> Result<Vec<Change>, ConfigError>;
        fn reference_data() -> Result<ReferenceData, ConfigError>;
        fn secrets() -> Result<HashMap<[u8; 24], Secret>, ConfigError>;
        fn trading_day() -> Result<TradingDay, ConfigError>;
        fn transport_limits() -> TransportLimits;
    }
}
