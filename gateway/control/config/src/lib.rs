//! The configuration: this host, and the exchange's reference data.
//!
//! One TOML file. Unknown keys are errors, and every error names the file, the key and the fix. The
//! built-in demo venue is `demo.toml` in this folder; `serve --print-config` prints it. The
//! log owns the reference data: `planning/file.rs` merges edits of the file into it.
#![doc(hidden)]
#![forbid(unsafe_code)]

use acceptors::admission;
use acceptors::auth::Secret;
use acceptors::limits::ConnectionLimits;
use acceptors::order_entry::connection::WireProtocol;
pub use app::keys::{key_at, log_stream_key, public_key};
pub use checks::ConfigError;
pub(crate) use checks::limit_max;
pub use checks::secrets::{KEY_BYTES_MIN, is_place};
pub(crate) use checks::{secrets::is_usable, text_of};
use codecs::sbe::frame::Width;
use codecs::trading_day::TradingDay;
use engine::{Limits, ReferenceData};
pub use feed::channels::FeedTransport;
pub use host::{
    Cluster, Cores, Feed, Fix, FixMarketData, Host, LogStream, Placement, ReceiveTimestamps, Sbe,
    Tls, Transport, WaitingMode,
};
pub use hours::{Change, Timetables};
pub use index::TableIndex;
use jiff::tz::TimeZone;
use net::TransportLimits;
pub use price_max::default_price_max;
use sbe_schemas::units::NS_PER_MS;
pub use stated_keys::StatedKeys;
pub use warnings::listed;

pub use admin::reference::{
    Account, Allocation, Asset, BandAction, Condition, FeeTier, Firm, Hours, Instrument,
    LimitsTable, OrderType, Phase, Reset, ScheduleLine, SelfTrade, SelfTradeScope, Session,
    SessionProtocol, TimeInForce, Venue, Weekday,
};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::types::Decimal8;
use sbe_schemas::{Amount, AmountError, journal as j};
use serde::Deserialize;
use std::collections::HashMap;
use std::fmt::Display;
use std::net::SocketAddr;
use std::time::Duration;

mod checks;
mod host;
mod hours;
mod index;
pub mod partitions;
mod permissions;
pub mod planning;
mod price_max;
mod reading;
mod reference_data;
mod required_keys;
mod stated_keys;
mod terms;
pub(crate) mod warnings;

/// Configuration of the demo venue.
pub const DEMO: &str = include_str!("demo.toml");

/// Rings, sockets that listen, and connections before their logon, of each gateway after the first.
const FILES_OF_GATEWAY: u64 = 64;
/// Log, snapshots, message stores, feed history, sockets that listen, and connections before their
/// logon or, on the log stream, their handshake.
const FILES_BESIDES_CONNECTIONS: u64 = 256;

/// Names a table in errors: its position in a file, or its id.
pub trait Label: std::fmt::Display + Copy {}
impl Label for usize {}
impl Label for &str {}

/// The whole file.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Config {
    /// Settings of the exchange.
    pub venue: Venue,
    /// Settings of this host.
    pub host: Host,
    /// FIX order entry, and limits of connections.
    pub fix: Fix,
    /// SBE order entry; absent: none.
    pub sbe: Option<Sbe>,
    /// The same over TLS; absent: none.
    pub tls: Option<Tls>,
    /// Market data over FIX.
    pub fix_market_data: Option<FixMarketData>,
    /// Multicast market data; absent: for this host only.
    #[serde(default = "Feed::on_this_host")]
    pub feed: Feed,
    /// The log for followers; absent: none.
    pub log_stream: Option<LogStream>,
    /// Several hosts with one log; absent: this one alone.
    pub cluster: Option<Cluster>,
    /// Sizes of the engine's tables, allocated at startup.
    #[serde(default)]
    pub limits: LimitsTable,
    /// Instruments.
    #[serde(default)]
    pub instrument: Vec<Instrument>,
    /// Assets that no instrument has, or that are not active.
    #[serde(default)]
    pub asset: Vec<Asset>,
    /// Client sessions.
    #[serde(default)]
    pub session: Vec<Session>,
    /// Firms, to which sessions and accounts belong.
    #[serde(default)]
    pub firm: Vec<Firm>,
    /// Accounts with their balances and positions.
    #[serde(default)]
    pub account: Vec<Account>,
    /// Fees.
    #[serde(default)]
    pub fee_tier: Vec<FeeTier>,
    /// Hours in which sessions may be logged on.
    #[serde(default)]
    pub hours: Vec<Hours>,
    /// Timetable of trading phases.
    #[serde(default)]
    pub schedule: Vec<ScheduleLine>,
    /// Path of the file, for errors.
    #[serde(skip)]
    pub file: String,
    /// The keys that its tables of reference data state.
    #[serde(skip)]
    pub stated: StatedKeys,
}

impl Config {
    pub fn error(
        &self,
        key: impl Into<String>,
        problem: impl Into<String>,
        fix: &str,
    ) -> ConfigError {
        ConfigError {
            file: self.file.clone(),
            line: None,
            key: key.into(),
            problem: problem.into(),
            fix: fix.into(),
        }
    }

    /// When trading days end.
    ///
    /// # Errors
    /// None after [`Self::parse`].
    pub fn trading_day(&self) -> Result<TradingDay, ConfigError> {
        let text = &self.venue.day_end;
        let end = hours::time_of_day(text).ok_or_else(|| self.no_time("venue.day_end", text))?;
        let zone = match &self.venue.time_zone {
            Some(name) => self.zone("venue.time_zone", name)?,
            None => TimeZone::UTC,
        };
        Ok(TradingDay::new(end, zone))
    }

    fn no_time(&self, key: &str, text: &str) -> ConfigError {
        let fix = "write HH:MM, like \"21:00\"";
        self.error(key, format!("{text:?} is not a time of day"), fix)
    }

    /// A positive decimal that fits 64 bits.
    fn decimal(&self, key: impl Display, text: &str) -> Result<Decimal8, ConfigError> {
        self.amount(&key, text)?.narrow().ok_or_else(|| {
            self.error(
                key.to_string(),
                format!("{text:?} is too large for this key"),
                "use at most \"92233720368\"",
            )
        })
    }

    /// A positive amount.
    fn amount(&self, key: impl Display, text: &str) -> Result<Amount, ConfigError> {
        let problem = match text.parse() {
            Ok(amount) if amount > Amount::ZERO => return Ok(amount),
            Ok(_) | Err(AmountError::Format) => {
                "is not a positive decimal with at most 8 places".into()
            }
            Err(error) => error.to_string(),
        };
        let fix = "write it as a string from \"0.00000001\" up, like \"0.01\"";
        Err(self.error(key.to_string(), format!("{text:?} {problem}"), fix))
    }

    /// The definitions in the file, for a partition without the admin service. Tick tables, rates,
    /// long asset names and the limits and fee groups of instruments need that service.
    ///
    /// # Errors
    /// Two long asset names have the same code. There is no other after [`Self::parse`].
    pub fn reference_data(&self) -> Result<ReferenceData, ConfigError> {
        let has_expiry = self.instrument.iter().any(|i| i.expires_at.is_some());
        if has_expiry || !self.scheduled_groups().is_empty() {
            let problem = "expires_at and groups in the schedule need the admin service";
            return Err(self.error("instrument", problem, "remove them, or start the server"));
        }
        let venue = self.define_venue()?;
        let index = TableIndex::of(self);
        let codes = self.fixed_asset_codes()?;
        let code = |name: Option<&String>| name.map_or([0; 8], |name| codes[name]);
        let instruments = self.instrument.iter().enumerate().map(|(n, i)| {
            let base = code(i.base.as_ref());
            let quote = code(i.quote.as_ref());
            Ok(j::InstrumentDefine { base, quote, ..self.define_instrument(n, i)? })
        });
        let sessions =
            (0..self.session.len()).map(|n| self.define_session(n, &self.session[n], &index));
        let firms = (0..self.firm.len()).map(|n| self.define_firm(n, &self.firm[n]));
        let accounts =
            (0..self.account.len()).map(|n| self.define_account(n, &self.account[n], &index));
        let deposits = self.account.iter().enumerate().map(|(n, account)| {
            let named = account.deposit.keys().zip(self.deposits_of(n, account, &index)?);
            Ok(named.map(|(name, it)| j::Transfer { asset: code(Some(name)), ..it }).collect())
        });
        Ok(ReferenceData {
            venue,
            instruments: instruments.collect::<Result<_, _>>()?,
            sessions: sessions.collect::<Result<_, _>>()?,
            firms: firms.collect::<Result<_, _>>()?,
            accounts: accounts.collect::<Result<_, _>>()?,
            permissions: self.define_permissions(&index)?,
            quote_protections: self.define_quote_protections()?,
            fees: self.define_fees()?,
            schedule: self.define_schedule(&index)?,
            calendar: self.calendar()?,
            deposits: deposits.collect::<Result<Vec<Vec<_>>, _>>()?.concat(),
        })
    }

    /// [`Self::define_venue`] with room for so many archived instruments, which keep their numbers.
    pub(crate) fn define_venue_with(&self, archived: u32) -> Result<j::VenueDefine, ConfigError> {
        let rows = self.limits.instruments_max + archived;
        let most = limit_max("instruments_max");
        if rows > most && archived > 0 {
            let problem = format!("with the {archived} archived instruments, it exceeds {most}");
            return Err(self.error("limits.instruments_max", problem, "lower it"));
        }
        Ok(j::VenueDefine { instruments_max: rows.into(), ..self.define_venue()? })
    }

    /// `[venue]` and `[limits]` as a command.
    pub(crate) fn define_venue(&self) -> Result<j::VenueDefine, ConfigError> {
        Ok(j::VenueDefine {
            day_end_ns: self.trading_day()?.in_winter().into(),
            heartbeat_min_s: self.venue.heartbeat_min_s.into(),
            heartbeat_max_s: self.venue.heartbeat_max_s.into(),
            dead_man_min_ms: self.venue.dead_man_min_ms.into(),
            dead_man_max_ms: self.venue.dead_man_max_ms.into(),
            sessions_max: self.limits.sessions_max.into(),
            instruments_max: self.limits.instruments_max.into(),
            orders_max: self.limits.orders_max.into(),
            pages_max: self.limits.pages_max.into(),
            accounts_max: self.limits.accounts_max.into(),
            assets_max: self.limits.assets_max.into(),
            iceberg_slices_max: self.limits.iceberg_slices_max.into(),
            fills_max: self.limits.fills_max.into(),
            trailing_stops_max: self.limits.trailing_stops_max.into(),
            reserve_percent: self.limits.reserve_percent.into(),
            slice_steps: self.limits.slice_steps.into(),
            trades_kept: self.limits.trades_kept.into(),
            ..j::VenueDefine::ZERO
        })
    }

    /// Secrets by CompID. Keys outside the file are read here.
    ///
    /// # Errors
    /// A key is not at the configured place.
    pub fn secrets(&self) -> Result<HashMap<[u8; 24], Secret>, ConfigError> {
        let mut secrets = HashMap::new();
        for (n, session) in self.session.iter().enumerate().filter(|(_, it)| !it.customers) {
            let comp_id = fill_text::<24>(session.comp_id.as_bytes()).unwrap_or_default();
            secrets.insert(comp_id, self.secret_of(n)?);
        }
        Ok(secrets)
    }

    /// Files that a venue may have open at a time.
    pub fn open_files(&self) -> u64 {
        self.open_files_with(self.host.gateway_count())
    }

    /// The same with so many gateways.
    pub fn open_files_with(&self, gateways: u16) -> u64 {
        let data = self.fix_market_data.as_ref().map_or(0, |table| table.connections_max);
        let replay = self.feed.replay.map_or(0, |_| self.feed.replay_connections_needed());
        let connections = [self.fix.connections_max, data, replay].map(u64::from);
        let gateways = u64::from(gateways - 1) * FILES_OF_GATEWAY;
        let health = self.host.ready.map_or(0, |_| app::health::CONNECTIONS_MAX as u64);
        connections.iter().sum::<u64>() + health + gateways + FILES_BESIDES_CONNECTIONS
    }

    /// Name and address of each listener of order entry; FIX is the first. Those with TLS are the
    /// last ones.
    pub fn listeners(&self) -> Vec<(&'static str, SocketAddr, WireProtocol)> {
        let width = |sbe: &Sbe| if sbe.wide_frames { Width::Wide } else { Width::Narrow };
        let sbe = self.sbe.as_ref().map(|sbe| (sbe.listen, WireProtocol::Sbe(width(sbe))));
        let fix_over_tls = self.tls.as_ref().and_then(|tls| tls.fix);
        let sbe_over_tls = self.tls.as_ref().and_then(|tls| tls.sbe).zip(sbe);
        let all = [
            Some(("fix.listen", self.fix.listen, WireProtocol::Fix)),
            sbe.map(|(address, speaks)| ("sbe.listen", address, speaks)),
            fix_over_tls.map(|address| ("tls.fix", address, WireProtocol::Fix)),
            sbe_over_tls.map(|(address, (_, speaks))| ("tls.sbe", address, speaks)),
        ];
        all.into_iter().flatten().collect()
    }

    /// Name and address of every listener for clients.
    pub fn client_addresses(&self) -> Vec<(&'static str, SocketAddr)> {
        let others = [
            ("fix_market_data.listen", self.fix_market_data.as_ref().map(|table| table.listen)),
            ("tls.fix_market_data", self.tls.as_ref().and_then(|tls| tls.fix_market_data)),
            ("feed.replay", self.feed.replay),
        ];
        let others = others.into_iter().filter_map(|(key, address)| Some((key, address?)));
        self.listeners().into_iter().map(|(key, address, _)| (key, address)).chain(others).collect()
    }

    /// Why this host could not listen for clients now. Not an error on a follower: the leader may
    /// hold an address that moves with the leadership.
    pub fn unusable_addresses(&self) -> Vec<String> {
        let problem = |(key, address)| {
            let error = sys::tcp::free_address(address).err()?;
            Some(format!(
                "{key}: cannot listen on {address}: {error}. This host needs the address to lead"
            ))
        };
        self.client_addresses().into_iter().filter_map(problem).collect()
    }

    /// CompIDs of the sessions for which this holds.
    pub fn comp_ids(&self, holds: impl Fn(&Session) -> bool) -> Vec<[u8; 24]> {
        let those = self.session.iter().filter(|session| holds(session));
        those.filter_map(|session| fill_text(session.comp_id.as_bytes())).collect()
    }

    /// Currency (15) by symbol, for instruments with a quote asset.
    pub fn currencies(&self) -> HashMap<Vec<u8>, String> {
        let paid = |i: &Instrument| Some((i.symbol.clone().into_bytes(), i.quote.clone()?));
        self.instrument.iter().filter_map(paid).collect()
    }

    /// Sizes of the engine's tables.
    pub fn engine_limits(&self, hash_seed: u64) -> Limits {
        Limits {
            sessions_max: self.limits.sessions_max as usize,
            instruments_max: self.limits.instruments_max as usize,
            orders_max: self.limits.orders_max as usize,
            pages_max: self.limits.pages_max as usize,
            accounts_max: self.limits.accounts_max as usize,
            assets_max: self.limits.assets_max as usize,
            hash_seed,
            ..Limits::default()
        }
    }

    /// Limits of a connection.
    pub fn connection_limits(&self) -> ConnectionLimits {
        ConnectionLimits {
            logon_ns: self.fix.logon_ms * NS_PER_MS,
            message_bytes_max: self.fix.message_bytes_max,
            sending_time_tolerance_ns: self.fix.sending_time_tolerance_s * 1000 * NS_PER_MS,
            timestamp_tolerance_ns: {
                let sbe_s = self.sbe.as_ref().map(|sbe| sbe.timestamp_tolerance_s);
                sbe_s.unwrap_or_else(host::timestamp_tolerance_s) * 1000 * NS_PER_MS
            },
            rate_soft: self.fix.rate_soft,
            rate_hard: self.fix.rate_hard,
        }
    }

    /// Sizes of the transport.
    pub fn transport_limits(&self) -> TransportLimits {
        let limits =
            TransportLimits { linger: Duration::from_secs(1), ..TransportLimits::default() };
        admission::transport_limits(self.fix.connections_max, limits)
    }
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic())
}

/// `HH:MM` in nanoseconds after midnight.
fn time_of_day_ns(text: &str) -> Option<u64> {
    let (hours, minutes) = text.split_once(':')?;
    match (hours.parse::<u64>().ok()?, minutes.parse::<u64>().ok()?) {
        (hours @ 0..=23, minutes @ 0..=59) => Some((hours * 60 + minutes) * 60_000 * NS_PER_MS),
        _ => None,
    }
}

#[cfg(test)]
mod tests;
