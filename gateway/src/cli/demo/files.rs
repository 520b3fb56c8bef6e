//! The configuration files of the demo. Each start writes them again.
//!
//! Keys, sessions and instruments are in the logs of existing demo directories, and must not change.

use anyhow::Context;
use config::partitions::demo_with_partitions;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddr, SocketAddrV4};
use std::path::Path;
use sys::bounded_read::{TABLES_BYTES_MAX, read_at_most};
use toml::{Table, Value, toml};

pub(super) const READ_KEY: &str = "text:only for this demo";
pub(super) const SECRETS_KEY: &str = "text:only-for-the-secrets-of-this-demo";
pub(super) const MARKET_KEY: &str = "text:only-for-the-market-of-this-demo";
const HOSTS_KEY: &str = "text:only for the hosts of this demo";
const WEB_ACCOUNTS: &str = include_str!("../../../../docs/examples/web-accounts.toml");

pub(super) const CLUSTER_HOSTS: [&str; 3] = ["a", "b", "c"];
/// Between the ports of two hosts of the cluster.
const HOST_PORT_DISTANCE: u16 = 10;
const LOG_STREAM_PORT: u16 = 9005;
const MAKER_FIRM: u16 = 7;
const TAKER_FIRM: u16 = 8;

/// What a new demo keeps. Later starts take these keys from the previous files.
const KEEP_DAYS: i64 = 1;
const HISTORY_MIB: i64 = 256;
const MESSAGES_KEPT: i64 = 1_000_000;

/// Where a demo listens.
#[derive(Clone, Copy)]
pub(super) struct Place {
    pub(super) address: Ipv4Addr,
    pub(super) port_offset: u16,
}

/// The simulated market of a partition. It has its own sessions, so that an outage stalls no other.
pub(super) struct Market {
    pub(super) maker: String,
    pub(super) taker: String,
    /// What it trades against USD. Partition 1 has the demo's own instruments.
    pub(super) coin: Option<String>,
}

#[derive(Deserialize)]
pub(super) struct Listener {
    pub(super) listen: SocketAddr,
}

#[derive(Deserialize)]
pub(super) struct Listeners {
    pub(super) fix: Listener,
    pub(super) sbe: Listener,
    pub(super) fix_market_data: Listener,
    pub(super) log_stream: Listener,
}

#[derive(Serialize)]
struct Session {
    comp_id: String,
    protocol: &'static str,
    account: String,
    firm: u16,
    hmac_key: &'static str,
}

#[derive(Serialize)]
struct LogStream {
    listen: SocketAddrV4,
    key: &'static str,
    read_keys: [&'static str; 1],
}

#[derive(Serialize)]
struct Cluster {
    name: &'static str,
    hosts: BTreeMap<&'static str, SocketAddrV4>,
}

/// Where a service finds a further partition.
#[derive(Serialize)]
struct PartitionHosts {
    number: u16,
    hosts: [SocketAddr; 1],
}

pub(super) struct VenueFile {
    tables: Value,
    pub(super) place: Place,
    /// By partition.
    pub(super) listeners: Vec<Listeners>,
}

impl Market {
    pub(super) fn of(partition: usize) -> Self {
        let suffix = if partition == 1 { String::new() } else { partition.to_string() };
        let coin = (partition > 1).then(|| format!("COIN{partition}"));
        Self { maker: format!("MAKER{suffix}"), taker: format!("TAKER{suffix}"), coin }
    }

    fn add_to(self, venue: &mut Value, partition: usize) -> anyhow::Result<()> {
        for (comp_id, firm) in [(self.maker, MAKER_FIRM), (self.taker, TAKER_FIRM)] {
            let account = format!("CLIENT{firm}");
            let session = Session { comp_id, protocol: "sbe", account, firm, hmac_key: MARKET_KEY };
            rows(venue, "session").push(Value::try_from(session)?);
        }
        let Some(coin) = self.coin else { return Ok(()) };
        for deposit in rows(venue, "account").iter_mut().filter_map(|it| it.get_mut("deposit")) {
            set(deposit, &coin, "500000")?;
        }
        let symbol = format!("{coin}-USD");
        let instrument = toml! {
            symbol = symbol
            partition = partition
            tick = "0.01"
            lot = "0.001"
            quantity_max = "100000"
            price_max = "50000"
            base = coin
            quote = "USD"
            protection_bps = 500
            indicative_ms = 1000
        };
        rows(venue, "instrument").push(instrument.into());
        Ok(())
    }
}

impl Listeners {
    pub(super) fn addresses(&self) -> [SocketAddr; 4] {
        [&self.fix, &self.sbe, &self.fix_market_data, &self.log_stream].map(|it| it.listen)
    }
}

impl VenueFile {
    pub(super) fn with_markets(place: Place, partitions: u16) -> anyhow::Result<Self> {
        let mut file = Self::built_in(place, 0, partitions)?;
        set(&mut file.tables["host"], "secrets_key", SECRETS_KEY)?;
        for partition in 1..=partitions.into() {
            Market::of(partition).add_to(&mut file.tables, partition)?;
        }
        Ok(file)
    }

    /// For the host at this position in [`CLUSTER_HOSTS`].
    pub(super) fn of_host(place: Place, at: u16) -> anyhow::Result<Self> {
        let mut file = Self::built_in(place, at * HOST_PORT_DISTANCE, 1)?;
        set(&mut file.tables["host"], "durability", "process")?;
        let first_port = LOG_STREAM_PORT + place.port_offset;
        let log_stream =
            |at| SocketAddrV4::new(place.address, first_port + at * HOST_PORT_DISTANCE);
        let hosts = CLUSTER_HOSTS.into_iter().zip((0..).map(log_stream)).collect();
        set(&mut file.tables, "cluster", Cluster { name: CLUSTER_HOSTS[usize::from(at)], hosts })?;
        Ok(file)
    }

    fn built_in(place: Place, host_offset: u16, partitions: u16) -> anyhow::Result<Self> {
        let mut tables = Value::from(demo_with_partitions(partitions).parse::<Table>()?);
        let listen = SocketAddrV4::new(Ipv4Addr::LOCALHOST, LOG_STREAM_PORT);
        set(
            &mut tables,
            "log_stream",
            LogStream { listen, key: HOSTS_KEY, read_keys: [READ_KEY] },
        )?;
        // The simulated market always leaves orders, and a second start must trade at once.
        set(&mut tables["venue"], "reopen_ms", 0)?;
        relocate(&mut tables, place, host_offset);
        let further = tables.get("partition").and_then(Value::as_array).into_iter().flatten();
        let listeners = [&tables].into_iter().chain(further).cloned().map(Value::try_into);
        Ok(Self { listeners: listeners.collect::<Result<_, _>>()?, tables, place })
    }

    /// Bounds the disk use of a new venue. An existing one keeps what its file at `path` has.
    pub(super) fn limit_history(&mut self, path: &Path) -> anyhow::Result<()> {
        let is_new = !path.with_file_name("journal").exists();
        let previous = read(path);
        for (table, key, limit) in
            [("feed", "history_mib", HISTORY_MIB), ("host", "messages_kept", MESSAGES_KEPT)]
        {
            let earlier = || previous.as_ref()?.get(table)?.get(key)?.as_integer();
            if let Some(value) = is_new.then_some(limit).or_else(earlier) {
                set(&mut self.tables[table], key, value)?;
            }
        }
        Ok(())
    }

    pub(super) fn write(&self, path: &Path) -> anyhow::Result<()> {
        write(path, &self.tables)
    }

    /// Writes the recorder's file. `database` is in the demo's directory. Returns `keep_days`.
    pub(super) fn write_recorder(
        &self,
        path: &Path,
        listen: SocketAddr,
        database: &Path,
    ) -> anyhow::Result<Option<i64>> {
        let mut tables = Value::from(toml! {
            [venue]
            key = READ_KEY
            [[store]]
            name = "sqlite"
        });
        set(&mut tables, "data", database.with_file_name("records"))?;
        set(&mut tables, "listen", listen)?;
        set(&mut tables["store"][0], "sqlite", database)?;
        self.set_hosts(&mut tables, |listeners| listeners.log_stream.listen)?;
        let is_new = !database.metadata().is_ok_and(|file| file.len() > 0);
        let earlier = || read(path)?.get("store")?.get(0)?.get("keep_days")?.as_integer();
        let keep_days = is_new.then_some(KEEP_DAYS).or_else(earlier);
        if let Some(days) = keep_days {
            set(&mut tables["store"][0], "keep_days", days)?;
        }
        write(path, &tables)?;
        Ok(keep_days)
    }

    pub(super) fn write_web_accounts(&self, path: &Path, data: &Path) -> anyhow::Result<()> {
        let mut tables = Value::from(WEB_ACCOUNTS.parse::<Table>()?);
        set(&mut tables["venue"], "data", data)?;
        self.set_hosts(&mut tables, |listeners| listeners.fix.listen)?;
        write(path, &tables)
    }

    fn set_hosts(
        &self,
        service: &mut Value,
        port: fn(&Listeners) -> SocketAddr,
    ) -> anyhow::Result<()> {
        set(&mut service["venue"], "hosts", [port(&self.listeners[0])])?;
        let further = (2..).zip(&self.listeners[1..]);
        let further =
            further.map(|(number, listeners)| PartitionHosts { number, hosts: [port(listeners)] });
        set(service, "partition", Vec::from_iter(further))
    }
}

/// Moves all listeners to this place. Each place has its own feed, which a cluster's hosts share.
fn relocate(value: &mut Value, place: Place, host_offset: u16) {
    let Place { address, port_offset } = place;
    match value {
        Value::Table(table) => {
            table.iter_mut().for_each(|(_, it)| relocate(it, place, host_offset))
        }
        Value::Array(rows) => rows.iter_mut().for_each(|it| relocate(it, place, host_offset)),
        Value::String(text) => match text.parse::<SocketAddrV4>() {
            Ok(group) if group.ip().is_multicast() => {
                let middle_octets = (address.to_bits() ^ Ipv4Addr::LOCALHOST.to_bits()) & 0xFFFF;
                let moved = Ipv4Addr::from_bits(group.ip().to_bits() ^ (middle_octets << 8));
                *text = SocketAddrV4::new(moved, group.port() + port_offset).to_string();
            }
            Ok(listener) => {
                *text = SocketAddrV4::new(address, listener.port() + port_offset + host_offset)
                    .to_string()
            }
            Err(_) => {}
        },
        _ => {}
    }
}

fn set(table: &mut Value, key: &str, value: impl Serialize) -> anyhow::Result<()> {
    table
        .as_table_mut()
        .expect("the demo has this table")
        .insert(key.into(), Value::try_from(value)?);
    Ok(())
}

fn rows<'a>(tables: &'a mut Value, name: &str) -> &'a mut Vec<Value> {
    tables[name].as_array_mut().expect("the demo has such tables")
}

/// `None`: no earlier start has left a usable file.
fn read(path: &Path) -> Option<Table> {
    toml::from_slice(&read_at_most(path, TABLES_BYTES_MAX).ok()?).ok()
}

fn write(path: &Path, tables: &Value) -> anyhow::Result<()> {
    let text = format!(
        "# Each start of `portcullis demo` replaces this file.\n\
         # It takes over only keep_days, history_mib and messages_kept.\n{}",
        toml::to_string(tables)?
    );
    sys::fs::file::write(path, &text).with_context(|| format!("cannot write {}", path.display()))
}
