//! Checks of a configuration, and the errors that they find.
//!
//! Every part and every table is checked on its own, so that all of them are reported at once. The
//! tables of the exchange are in `reference_data.rs`, passwords and keys in `secrets.rs`.

use crate::{Config, Cores, Placement};
use acceptors::admission;
use acceptors::back_pressure::GATEWAYS_MAX;
use app::redaction::{TomlError, shown_url};
use engine::state::admin::approvals::APPROVAL_HOURS_MAX;
use engine::state::partitions::{EPOCH_MAX, QUEUE_MIB_MAX};
use engine::state::recovery::{OUTAGE_MS_MIN, RECOVERY_MS_MAX};
use feed::channels::FeedTransport;
use sbe_schemas::header::fill_text;
use std::fmt;
use std::path::Path;
use storage::derived::message_store::MESSAGES_KEPT_MIN;
use sys::bounded_read::{TABLES_BYTES_MAX, read_text_at_most};

mod magnitudes;
pub(super) mod secrets;
mod tls;
mod xdp;

/// Shortest dead-man timer: each expiry writes to the log.
const DEAD_MAN_MS_MIN: u32 = 100;

/// Slots have 16-bit numbers; some are reserved for connections before their logon.
const CONNECTIONS_MAX: u16 = u16::MAX - admission::PLACES_SPARE;

/// An error in a configuration.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError {
    /// The file.
    pub file: String,
    /// Its line in the file, if known.
    pub line: Option<usize>,
    /// The key, with the number of its table if there are several.
    pub key: String,
    /// The error.
    pub problem: String,
    /// How to correct it.
    pub fix: String,
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { file, line, key, problem, fix } = self;
        let line = line.map(|line| format!(":{line}")).unwrap_or_default();
        write!(f, "{file}{line}: {key}: {problem}\n  fix: {fix}")
    }
}

impl std::error::Error for ConfigError {}

impl Config {
    /// The errors of all parts and tables, at most one of each.
    pub(crate) fn mistakes(&self) -> Vec<ConfigError> {
        let parts = [
            Self::check_venue,
            Self::check_threads,
            Self::check_traces,
            Self::check_fix,
            Self::check_tls,
            Self::check_market_data,
            Self::check_feed,
            Self::check_replay,
            Self::check_cluster,
            Self::check_limits,
            Self::check_magnitudes,
        ];
        let mut all: Vec<_> = parts.iter().filter_map(|check| check(self).err()).collect();
        all.extend(self.mistakes_in_reference_data());
        all
    }

    pub(crate) fn check_venue(&self) -> Result<(), ConfigError> {
        self.trading_day()?;
        if fill_text::<24>(self.venue.comp_id.as_bytes()).is_none() || self.venue.comp_id.is_empty()
        {
            let fix = "use 1 to 24 printable characters";
            return Err(self.error("venue.comp_id", "too long or empty", fix));
        }
        let min = self.venue.heartbeat_min_s;
        let max = self.venue.heartbeat_max_s;
        if min == 0 || min > max || max > 86_400 {
            let problem = format!("{min} to {max} seconds is not a valid range");
            let fix = "set heartbeat_min_s to at least 1 and at most heartbeat_max_s";
            return Err(self.error("venue.heartbeat_min_s", problem, fix));
        }
        let min = self.venue.dead_man_min_ms;
        let max = self.venue.dead_man_max_ms;
        if max != 0 && !(DEAD_MAN_MS_MIN..=max).contains(&min) {
            let problem = format!("{min} to {max} ms is not a valid range");
            let fix = "set dead_man_min_ms to at least 100 and at most dead_man_max_ms, or \
                       dead_man_max_ms to 0 to disable the timer";
            return Err(self.error("venue.dead_man_min_ms", problem, fix));
        }
        self.holidays().map(|_| ())
    }

    fn check_threads(&self) -> Result<(), ConfigError> {
        let host = &self.host;
        if !(1..=GATEWAYS_MAX).contains(&host.gateway_count().into()) {
            let problem = format!("{} is out of range", host.gateway_count());
            let fix = format!("choose 1 to {GATEWAYS_MAX}");
            return Err(self.error("host.gateways", problem, &fix));
        }
        self.check_dedicated()?;
        let cores = host.gateway_core.as_ref().map_or(&[][..], Cores::all);
        if cores.len() > host.gateway_count().into() {
            let problem = format!("{} cores for {} gateways", cores.len(), host.gateway_count());
            return Err(self.error("host.gateway_core", problem, "name one core for each gateway"));
        }
        if host.receive_timestamps == Some(super::ReceiveTimestamps::Hardware) && !host.stage_times
        {
            let fix = "remove stage_times or receive_timestamps";
            return Err(self.error("host.receive_timestamps", "nothing would record them", fix));
        }
        self.trusted_proxies()?;
        self.check_xdp()?;
        if host.gateway_count() == 1 {
            return Ok(()); // The start may be given another placement than the file's.
        }
        self.check_placement(host.placement)
    }

    pub fn check_dedicated(&self) -> Result<(), ConfigError> {
        let key = match &self.host {
            host if !host.dedicated => return Ok(()),
            host if host.gateway_core.is_some() => "host.gateway_core",
            host if host.engine_core.is_some() => "host.engine_core",
            _ => return Ok(()),
        };
        let fix = "remove gateway_core and engine_core, or remove dedicated";
        Err(self.error(key, "host.dedicated chooses all cores", fix))
    }

    /// Whether the hot threads can be placed so. The start checks again, when options and the
    /// number of cores have decided.
    pub fn check_placement(&self, placement: Placement) -> Result<(), ConfigError> {
        let host = &self.host;
        if placement == Placement::Fused && host.gateway_count() > 1 {
            let problem =
                format!("with {} gateways the engine needs its own thread", host.gateway_count());
            let fix = "use \"split\" or \"auto\", or one gateway";
            return Err(self.error("host.placement", problem, fix));
        }
        let is_split = placement == Placement::Split || host.gateway_count() > 1;
        let mut pinned: Vec<usize> = host.engine_core.into_iter().filter(|_| is_split).collect();
        for core in host.gateway_core.iter().flat_map(Cores::all) {
            if pinned.contains(core) {
                let problem = format!("two threads have core {core}");
                let fix = "choose different cores, or remove gateway_core and engine_core";
                return Err(self.error("host.gateway_core", problem, fix));
            }
            pinned.push(*core);
        }
        Ok(())
    }

    fn check_traces(&self) -> Result<(), ConfigError> {
        let Some(collector) = &self.host.traces else { return Ok(()) };
        let place = collector.strip_prefix("http://").unwrap_or_default();
        if place.trim_matches('/').is_empty() || place.contains(char::is_whitespace) {
            let fix = "name an OpenTelemetry collector on this host or in its network, like \
                       http://127.0.0.1:4318; it can send the traces on over TLS";
            return Err(self.error(
                "host.traces",
                format!("{:?} is no http address", shown_url(collector)),
                fix,
            ));
        }
        if !self.host.stage_times || self.host.traces_one_in == 0 {
            let fix = "remove stage_times, and set traces_one_in to at least 1";
            return Err(self.error("host.traces", "nothing would be traced", fix));
        }
        Ok(())
    }

    fn check_fix(&self) -> Result<(), ConfigError> {
        if self.fix.rate_soft == 0 || self.fix.rate_hard < self.fix.rate_soft {
            let fix = "set rate_soft to at least 1 and rate_hard to at least rate_soft";
            return Err(self.error("fix.rate_hard", "below rate_soft", fix));
        }
        if self.fix.logon_ms == 0 {
            let fix = "allow time for a logon, such as 5000";
            return Err(self.error("fix.logon_ms", "0 closes every connection", fix));
        }
        if !(1024..=32_768).contains(&self.fix.message_bytes_max) {
            let fix = "choose 1024 to 32768";
            return Err(self.error("fix.message_bytes_max", "out of range", fix));
        }
        if !(1..=CONNECTIONS_MAX).contains(&self.fix.connections_max) {
            let problem = format!("{} is out of range", self.fix.connections_max);
            let fix = format!("choose 1 to {CONNECTIONS_MAX}");
            return Err(self.error("fix.connections_max", problem, &fix));
        }
        if self.fix.connections_per_address_max == Some(0) {
            let key = "fix.connections_per_address_max";
            let fix = "use at least 1, or remove the key";
            return Err(self.error(key, "0 rejects every connection", fix));
        }
        Ok(())
    }

    fn check_feed(&self) -> Result<(), ConfigError> {
        for (key, address) in [
            ("feed.a", self.feed.a),
            ("feed.b", self.feed.b),
            ("feed.snapshot", self.feed.snapshot),
        ] {
            if !address.ip().is_multicast() {
                let problem = format!("{address} is not a multicast address");
                return Err(self.error(key, problem, "use 224.0.0.0 to 239.255.255.255"));
            }
        }
        if self.feed.heartbeat_ms == 0 || self.feed.snapshot_ms == 0 {
            let fix = "use at least 1";
            return Err(self.error("feed.heartbeat_ms, feed.snapshot_ms", "must not be 0", fix));
        }
        Ok(())
    }

    pub(crate) fn check_limits(&self) -> Result<(), ConfigError> {
        if self.log_stream.as_ref().is_some_and(|table| !(1..=256).contains(&table.followers_max)) {
            return Err(self.error("log_stream.followers_max", "out of range", "choose 1 to 256"));
        }
        if !storage::journal::Settings::is_segment_size(u64::from(self.host.segment_kib) << 10) {
            return Err(self.error(
                "host.segment_kib",
                "out of range",
                "use a power of two from 128 to 65536",
            ));
        }
        if (1..MESSAGES_KEPT_MIN).contains(&self.host.messages_kept) {
            let fix = format!("use at least {MESSAGES_KEPT_MIN}, or 0 to keep all");
            return Err(self.error("host.messages_kept", "out of range", &fix));
        }
        let limits = &self.limits;
        let sizes = [
            ("sessions_max", limits.sessions_max),
            ("instruments_max", limits.instruments_max),
            ("orders_max", limits.orders_max),
            ("pages_max", limits.pages_max),
            ("accounts_max", limits.accounts_max),
            ("assets_max", limits.assets_max),
            ("iceberg_slices_max", limits.iceberg_slices_max),
            ("fills_max", limits.fills_max),
            ("trailing_stops_max", limits.trailing_stops_max),
            ("slice_steps", limits.slice_steps),
            ("trades_kept", limits.trades_kept),
        ];
        for (key, size) in sizes {
            let most = limit_max(key);
            if size == 0 || size > most {
                let key = format!("limits.{key}");
                let problem = format!("{size} is out of range");
                return Err(self.error(key, problem, &format!("choose 1 to {most}")));
            }
        }
        if limits.reserve_percent > 50 {
            let problem = format!("{} is out of range", limits.reserve_percent);
            return Err(self.error("limits.reserve_percent", problem, "choose 0 to 50"));
        }
        if let Some(mib) = limits.link_queue_mib.filter(|mib| !(1..=QUEUE_MIB_MAX).contains(mib)) {
            let fix = format!("choose 1 to {QUEUE_MIB_MAX}");
            return Err(self.error(
                "limits.link_queue_mib",
                format!("{mib} is out of range"),
                &fix,
            ));
        }
        let is_out_of_range = |hours: &u32| !(1..=APPROVAL_HOURS_MAX).contains(hours);
        if let Some(hours) = self.venue.approval_hours.filter(is_out_of_range) {
            let fix = format!("choose 1 to {APPROVAL_HOURS_MAX}");
            return Err(self.error(
                "venue.approval_hours",
                format!("{hours} is out of range"),
                &fix,
            ));
        }
        if let Some(epoch) = self.venue.link_epoch.filter(|it| !(1..=EPOCH_MAX).contains(it)) {
            let fix = format!("choose 1 to {EPOCH_MAX}");
            return Err(self.error("venue.link_epoch", format!("{epoch} is out of range"), &fix));
        }
        for (key, value, min) in [
            ("venue.outage_ms", self.venue.outage_ms, OUTAGE_MS_MIN),
            ("venue.reopen_ms", self.venue.reopen_ms, 0),
        ] {
            if let Some(ms) = value.filter(|ms| !(min..=RECOVERY_MS_MAX).contains(ms)) {
                let fix = format!("choose {min} to {RECOVERY_MS_MAX}");
                return Err(self.error(key, format!("{ms} is out of range"), &fix));
            }
        }
        let slots = self.limits.event_slots;
        if !slots.is_power_of_two() || !(engine::SINK_FREE_MIN..=1 << 24).contains(&slots) {
            let fix = "use a power of two from 64 to 16777216";
            return Err(self.error("limits.event_slots", format!("{slots} is not allowed"), fix));
        }
        Ok(())
    }

    fn check_replay(&self) -> Result<(), ConfigError> {
        let feed = &self.feed;
        let least = [
            ("pacing_us", feed.pacing_us, 0, 1000),
            ("replay_connections_max", u64::from(feed.replay_connections_max), 1, 4096),
            ("replay_mib_s", u64::from(feed.replay_mib_s), 1, 10_000),
            ("replay_slow_ms", feed.replay_slow_ms, 100, 600_000),
            ("unicast_leases_max", u64::from(feed.unicast_leases_max), 0, 256),
        ];
        for (key, value, least, most) in least {
            if !(least..=most).contains(&value) {
                let fix = format!("choose {least} to {most}");
                let problem = format!("{value} is out of range");
                return Err(self.error(format!("feed.{key}"), problem, &fix));
            }
        }
        if feed.transport == FeedTransport::Xdp && feed.ttl == 0 {
            let problem = "xdp needs feed.ttl above 0: packets with ttl 0 stay on this host";
            return Err(self.error("feed.transport", problem, "set feed.ttl, or use \"socket\""));
        }
        if feed.replay.is_none() && !(feed.unicast.is_empty() && feed.unicast_leases_max == 0) {
            let fix = "set feed.replay: its socket sends the unicast packets";
            return Err(self.error("feed.unicast", "feed.replay is missing", fix));
        }
        Ok(())
    }
}

/// The highest value of a key in `[limits]`.
pub(crate) fn limit_max(key: &str) -> u32 {
    match key {
        "sessions_max" | "instruments_max" => 65_536,
        "assets_max" => 131_072,
        "slice_steps" => 1_000_000,
        "pages_max" | "fills_max" => 10_000_000,
        "trades_kept" => engine::state::market::trades::TRADES_KEPT_MAX as u32,
        "accounts_max" => 20_000_000,
        "orders_max" | "trailing_stops_max" => 100_000_000,
        "iceberg_slices_max" => 1_000_000_000,
        _ => unreachable!("{key} is not a size"),
    }
}

pub(super) fn first(mistakes: Vec<ConfigError>) -> ConfigError {
    mistakes.into_iter().next().expect("an error has a reason")
}

/// Path and text of a file.
pub(crate) fn text_of(path: &Path) -> Result<(String, String), ConfigError> {
    let file = path.display().to_string();
    let text = read_text_at_most(path, TABLES_BYTES_MAX).map_err(|cause| {
        let fix = if cause.kind() == std::io::ErrorKind::FileTooLarge {
            "load accounts and instruments in such numbers with `portcullis operate import`"
        } else {
            "give the path of a readable TOML file; `portcullis serve --print-config` prints one to \
             start from"
        };
        ConfigError {
            file: file.clone(),
            line: None,
            key: "(the file)".into(),
            problem: cause.to_string(),
            fix: fix.into(),
        }
    })?;
    Ok((file, text))
}

impl ConfigError {
    /// Adds the line of the key, or of its table.
    pub(crate) fn found_in(self, text: &str) -> Self {
        Self { line: line_of(&self.key, text), ..self }
    }
}

/// Line of a key such as `venue.day_end`, `session[3].account` or `instrument BTC-USD`.
fn line_of(key: &str, text: &str) -> Option<usize> {
    let is_key = |line: &str, key: &str| {
        line.trim_start().strip_prefix(key).is_some_and(|rest| rest.trim_start().starts_with('='))
    };
    if let Some((_, name)) = key.split_once(' ') {
        let name = format!("\"{name}\"");
        let names = |line: &str| ["symbol", "comp_id"].iter().any(|key| is_key(line, key));
        return text.lines().position(|line| names(line) && line.contains(&name)).map(|at| at + 1);
    }
    let (table, rest) = key.split_once('.').unwrap_or((key, ""));
    let (table, nth) = table.split_once('[').unwrap_or((table, "0]"));
    let nth: usize = nth.trim_end_matches(']').parse().ok()?;
    let begins = |line: &str| {
        let name = line.trim_start().trim_start_matches('[').split(']').next().unwrap_or("");
        line.trim_start().starts_with('[') && name.trim() == table
    };
    let lines = || text.lines().enumerate();
    let (begin, _) = lines().filter(|(_, line)| begins(line)).nth(nth)?;
    let mut inside =
        lines().skip(begin + 1).take_while(|(_, line)| !line.trim_start().starts_with('['));
    let name = rest.split('.').next().unwrap_or("");
    let found = inside.find(|(_, line)| !name.is_empty() && is_key(line, name));
    Some(found.map_or(begin, |(at, _)| at) + 1)
}

/// The fix for a number or a time that must be a string, as decimals are.
pub(super) fn quoting_fix(error: &toml::de::Error, text: &str) -> Option<String> {
    let span = error.span().filter(|_| error.message().ends_with("expected a string"))?;
    let value = text.get(span.clone())?.replace('_', "");
    if !value.starts_with(|first: char| first.is_ascii_digit() || first == '-') {
        return None;
    }
    let is_secret = TomlError::new(text, error.span(), error.message()).may_have_secret();
    let value = if is_secret { "…" } else { &value };
    let before = text[..span.start].trim_end().strip_suffix('=').map(str::trim_end);
    let key = before.and_then(|it| it.rsplit([' ', '\t', '\n', '{', ',']).next());
    let assignment = key.map_or(String::new(), |key| format!("{key} = "));
    Some(format!("write it in quotes: {assignment}\"{value}\""))
}
