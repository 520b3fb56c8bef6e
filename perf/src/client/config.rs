//! The configuration of a temporary venue, as TOML tables. An edit that misses its key is an error.
//!
//! It is the demo venue's with free ports, its own multicast groups, rate limits too high to matter,
//! a preallocated log, and the needed number of sessions: SESSION1, SESSION2 …, whose password or
//! key is the name in lower case.

use crate::client::hosts::binary;
use crate::client::venue::SESSION;
use crate::client::{ANY_PORT, Protocol};
use anyhow::{Context, ensure};
use argon2::password_hash::PasswordHasher;
use argon2::{Algorithm, Argon2, Params, Version};
use std::process::Command;
use toml::{Table, Value};

/// Number of accounts and firms of the demo venue. Sessions share them.
const ACCOUNTS: u32 = 8;
/// Sessions and connections that the demo configuration adds.
const DEMO_SESSIONS: u32 = 64;
const DEMO_INSTRUMENTS: u32 = 64;
const DEMO_PAGES: u32 = 16_384;
/// Of the mix `realistic`, with room for the reserve.
const PAGES_PER_INSTRUMENT: u32 = 16;

/// Keys are written `table.key`.
#[derive(Clone, Debug)]
pub(crate) struct Config(Table);

impl Config {
    /// The configuration for `--start`, with this number of sessions for `protocol`.
    ///
    /// # Errors
    /// `portcullis` is not beside this program, or its demo lacks a key.
    pub(crate) fn new(protocol: Protocol, sessions: usize) -> anyhow::Result<Self> {
        let binary = binary()?;
        let printed = Command::new(&binary).args(["serve", "--print-config"]).output()?;
        ensure!(printed.status.success(), "{} has no --print-config", binary.display());
        let mut config = Self(String::from_utf8(printed.stdout)?.parse()?);
        let sessions = u32::try_from(sessions)?;
        for table in ["fix", "sbe", "fix_market_data"] {
            config.replace(&format!("{table}.listen"), ANY_PORT)?;
        }
        for (line, group) in groups(1) {
            config.replace(&format!("feed.{line}"), group)?;
        }
        for (key, value) in [
            ("fix.connections_max", sessions + DEMO_SESSIONS),
            ("limits.sessions_max", sessions + DEMO_SESSIONS),
            ("fix.rate_soft", 100_000_000),
            ("fix.rate_hard", 100_000_000),
            ("feed.history_mib", 256),
        ] {
            config.replace(key, value)?;
        }
        config.add("host.preallocate_log", true)?;
        for number in 1..=sessions {
            config.push("session", session(number, protocol)?)?;
        }
        Ok(config)
    }

    /// Changes a value.
    ///
    /// # Errors
    /// The key is absent.
    pub(crate) fn replace(&mut self, path: &str, value: impl Into<Value>) -> anyhow::Result<()> {
        let (table, key) = self.table_of(path)?;
        let old = table.get_mut(key).with_context(|| format!("the demo has no `{path}`"))?;
        *old = value.into();
        Ok(())
    }

    /// Adds a key or a table. The venue rejects one that it does not know.
    ///
    /// # Errors
    /// It is present, or the table around it is not.
    pub(crate) fn add(&mut self, path: &str, value: impl Into<Value>) -> anyhow::Result<()> {
        let (table, key) = self.table_of(path)?;
        ensure!(!table.contains_key(key), "the demo already has `{path}`");
        table.insert(key.to_owned(), value.into());
        Ok(())
    }

    /// Adds or changes a key. The venue rejects one that it does not know.
    ///
    /// # Errors
    /// The table around it is absent.
    pub(crate) fn set(&mut self, path: &str, value: Value) -> anyhow::Result<()> {
        let (table, key) = self.table_of(path)?;
        table.insert(key.to_owned(), value);
        Ok(())
    }

    /// Appends to an array of tables, such as `instrument`.
    ///
    /// # Errors
    /// There is no such array.
    pub(crate) fn push(&mut self, array: &str, table: Table) -> anyhow::Result<()> {
        let tables = self.0.get_mut(array).and_then(Value::as_array_mut);
        tables.with_context(|| format!("the demo has no [[{array}]]"))?.push(table.into());
        Ok(())
    }

    /// A copy of an instrument's table.
    ///
    /// # Errors
    /// There is no such instrument.
    pub(crate) fn instrument(&self, symbol: &str) -> anyhow::Result<Table> {
        let all = self.0.get("instrument").and_then(Value::as_array).into_iter().flatten();
        let mut tables = all.filter_map(Value::as_table);
        let found = tables.find(|table| table.get("symbol") == Some(&symbol.into()));
        found.cloned().with_context(|| format!("the demo has no {symbol}"))
    }

    /// Adds the replay service, and instruments like `model`. The partitions get them in turn.
    ///
    /// # Errors
    /// The demo lacks a key.
    pub(crate) fn make_realistic(
        &mut self,
        symbols: &[String],
        model: &str,
        partitions: u32,
    ) -> anyhow::Result<()> {
        let mut instrument = self.instrument(model)?;
        instrument.insert("price_max".into(), "1000".into());
        for (symbol, partition) in symbols.iter().zip((1..=partitions).cycle()) {
            instrument.insert("symbol".into(), symbol.as_str().into());
            instrument.insert("partition".into(), partition.into());
            self.push("instrument", instrument.clone())?;
        }
        let added = u32::try_from(symbols.len())?;
        self.replace("limits.instruments_max", DEMO_INSTRUMENTS + added)?;
        self.replace("limits.pages_max", DEMO_PAGES + added * PAGES_PER_INSTRUMENT)?;
        self.add("feed.replay", ANY_PORT)
    }

    /// Appends a `[[partition]]` with its own groups, whose log stream and metrics listen here.
    ///
    /// # Errors
    /// None.
    pub(crate) fn push_partition(
        &mut self,
        number: u32,
        listen: &str,
        ready: &str,
    ) -> anyhow::Result<()> {
        let feed = Table::from_iter(groups(number).map(|(line, it)| (line.to_owned(), it.into())));
        self.0.entry("partition").or_insert(Value::Array(Vec::new()));
        self.push(
            "partition",
            toml::toml! { number = number  feed = feed  log_stream.listen = listen  host.ready = ready },
        )
    }

    /// Sets `direct` for the sessions whose name is chosen.
    pub(crate) fn make_sessions_direct(&mut self, is_chosen: impl Fn(&str) -> bool) {
        let all = self.0.get_mut("session").and_then(Value::as_array_mut).into_iter().flatten();
        for table in all.filter_map(Value::as_table_mut) {
            if table.get("comp_id").and_then(Value::as_str).is_some_and(&is_chosen) {
                table.insert("direct".into(), true.into());
            }
        }
    }

    /// The content of its file.
    pub(crate) fn text(&self) -> String {
        self.0.to_string()
    }

    fn table_of<'a>(&mut self, path: &'a str) -> anyhow::Result<(&mut Table, &'a str)> {
        let Some((name, key)) = path.split_once('.') else { return Ok((&mut self.0, path)) };
        let table = self.0.get_mut(name).and_then(Value::as_table_mut);
        Ok((table.with_context(|| format!("the demo has no [{name}]"))?, key))
    }
}

/// The keys of `[feed]` for a partition, with groups that no other process of this program has.
fn groups(partition: u32) -> impl Iterator<Item = (&'static str, String)> {
    let pid = std::process::id();
    ["a", "b", "snapshot"].into_iter().zip(3 * partition - 2..).map(move |(line, n)| {
        (line, format!("239.{}.{}.{n}:{}", 192 + pid / 256 % 60, pid % 256, 9100 + n))
    })
}

/// Passwords are hashed as cheaply as Argon2 allows: a thousand sessions log on, and nothing here
/// is secret.
fn session(number: u32, protocol: Protocol) -> anyhow::Result<Table> {
    let name = format!("{SESSION}{number}");
    let firm = (number - 1) % ACCOUNTS + 1;
    let secret = name.to_lowercase();
    let account = format!("CLIENT{firm}");
    let mut table = toml::toml! { comp_id = name  account = account  firm = firm };
    if protocol == Protocol::Sbe {
        table.insert("protocol".into(), "sbe".into());
        table.insert("hmac_key".into(), format!("text:{secret}").into());
    } else {
        let cheap = Params::new(8, 1, 1, None).context("parameters")?;
        let hasher = Argon2::new(Algorithm::Argon2id, Version::V0x13, cheap);
        let hash = hasher.hash_password(secret.as_bytes()).context("a password's hash")?;
        table.insert("password_hash".into(), hash.to_string().into());
    }
    Ok(table)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_that_misses_is_an_error() {
        let mut config = Config("[limits]\norders_max = 1".parse().unwrap());
        assert!(config.replace("limits.order_max", 2).is_err());
        assert!(config.replace("limit.orders_max", 2).is_err());
        assert!(config.add("limits.orders_max", 2).is_err());
        assert!(config.push("limits", Table::new()).is_err());
        config.replace("limits.orders_max", 2).unwrap();
        config.add("limits.pages_max", 3).unwrap();
        assert_eq!(config.text(), "[limits]\norders_max = 2\npages_max = 3\n");
    }
}
