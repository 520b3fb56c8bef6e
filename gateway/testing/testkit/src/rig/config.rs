//! A TOML configuration that is edited by key. An edit that names nothing fails the test.
//!
//! A path is `table.key`. An entry of a list is selected by its name, symbol, CompID or number, as
//! in `session[CLIENT1].firm`, or by its position, as in `fee_tier[#0].taker_ppm`.

use serde::Serialize;
use std::fmt;
use std::path::Path;
use std::sync::LazyLock;
use toml::{Table, Value};

/// Lists the keys of every table. A test of the manual compares them with those of the parser.
static REFERENCE: LazyLock<String> = LazyLock::new(|| read_source("docs/configuration.md"));

/// What `portcullis serve --print-config` prints.
pub(crate) static DEMO: LazyLock<String> =
    LazyLock::new(|| read_source("gateway/control/config/src/demo.toml"));

/// Keys that identify an entry of a list.
const IDENTIFIERS: [&str; 4] = ["comp_id", "symbol", "name", "number"];

/// The death of a leader starts an election at once, so only a test that pauses or isolates a host
/// needs a short election timeout.
const LONG_TIMEOUTS: [(&str, u32); 9] = [
    ("cluster.election_ms", 10_000),
    ("cluster.clock_skew_ms", 60_000),
    ("host.stall_ms", 60_000),
    ("fix.logon_ms", 600_000),
    ("fix.slow_ms", 600_000),
    ("fix.sending_time_tolerance_s", 3600),
    ("sbe.timestamp_tolerance_s", 3600),
    ("fix_market_data.slow_ms", 600_000),
    ("feed.replay_slow_ms", 600_000),
];

/// The configuration of a venue, or of another program.
#[derive(Clone, Debug, PartialEq)]
pub struct Config {
    root: Table,
    is_venue: bool,
}

impl Config {
    /// The demo venue, unchanged.
    pub fn demo() -> Self {
        Self::parse(&DEMO)
    }

    /// The configuration of a venue.
    #[track_caller]
    pub fn parse(text: &str) -> Self {
        Self { root: parse_table(text), is_venue: true }
    }

    /// The same from a file.
    #[track_caller]
    pub fn read(file: &Path) -> Self {
        Self::parse(&std::fs::read_to_string(file).unwrap())
    }

    /// The configuration of another program. [`Self::set`] accepts only the keys that it has.
    #[track_caller]
    pub fn of_other_program(text: &str) -> Self {
        Self { root: parse_table(text), is_venue: false }
    }

    /// Raises the timeouts that a busy host could let expire. A test of one of them sets it again.
    #[must_use]
    pub fn with_long_timeouts(self) -> Self {
        LONG_TIMEOUTS.into_iter().fold(self, |config, (path, timeout)| {
            let has_table =
                path.split_once('.').is_some_and(|(table, _)| config.find(table).is_some());
            if has_table { config.set(path, timeout) } else { config }
        })
    }

    /// The demo's instruments without `base` and `quote`, so that a session needs no account.
    #[must_use]
    pub fn without_assets(mut self) -> Self {
        for symbol in ["BTC-USD", "ETH-USD"] {
            self = self.remove(&format!("instrument[{symbol}].base"));
            self = self.remove(&format!("instrument[{symbol}].quote"));
        }
        (1..=8).fold(self, |config, n| config.remove(&format!("account[CLIENT{n}].deposit")))
    }

    /// Writes it to a file.
    pub fn write(&self, file: &Path) {
        std::fs::write(file, self.to_string()).unwrap();
    }

    /// Sets a key, and creates its table if that is absent.
    #[must_use]
    #[track_caller]
    pub fn set(mut self, path: &str, value: impl Serialize) -> Self {
        let steps: Vec<_> = path.split('.').collect();
        let is_known = match steps[..] {
            [table, key, ..] if self.is_venue => is_documented(split(table).0, key),
            _ => self.find(path).is_some(),
        };
        assert!(is_known, "unknown configuration key: {path}");
        if self.is_venue && split(steps[0]).1.is_none() {
            self.root.entry(steps[0]).or_insert_with(|| Table::new().into());
        }
        let (table, key) = self.parent(path);
        table.insert(key.into(), Value::try_from(value).unwrap());
        self
    }

    /// Adds a key that is absent, for another program. That must reject keys that it does not know.
    #[must_use]
    #[track_caller]
    pub fn add(mut self, path: &str, value: impl Serialize) -> Self {
        assert!(!self.is_venue && self.find(path).is_none(), "use `set` for {path}");
        let (table, key) = self.parent(path);
        table.insert(key.into(), Value::try_from(value).unwrap());
        self
    }

    /// Removes a key, a table, a list or an entry of a list.
    #[must_use]
    #[track_caller]
    pub fn remove(mut self, path: &str) -> Self {
        self.get(path);
        let (table, last) = self.parent(path);
        match split(last) {
            (key, None) => drop(table.remove(key)),
            (key, Some(selector)) => {
                let list = table[key].as_array_mut().unwrap();
                list.remove(position(list, selector).unwrap());
            }
        }
        self
    }

    /// Merges a TOML fragment: its keys are set, and the entries of its lists are appended.
    #[must_use]
    #[track_caller]
    pub fn merge(mut self, fragment: &str) -> Self {
        for (name, value) in parse_table(fragment) {
            let entries = value.as_array().map_or(std::slice::from_ref(&value), Vec::as_slice);
            for entry in entries.iter().filter(|_| self.is_venue) {
                let Some(table) = entry.as_table() else { panic!("{name} is not in a table") };
                for key in table.keys() {
                    assert!(is_documented(&name, key), "unknown configuration key: {name}.{key}");
                }
            }
            match (self.root.get_mut(&name), value) {
                (Some(Value::Table(table)), Value::Table(keys)) => table.extend(keys),
                (Some(Value::Array(list)), Value::Array(entries)) => list.extend(entries),
                (_, value) => drop(self.root.insert(name, value)),
            }
        }
        self
    }

    /// The value at a path, if there is one.
    pub fn find(&self, path: &str) -> Option<&Value> {
        let mut found: Option<&Value> = None;
        for (key, selector) in path.split('.').map(split) {
            let value = found.map_or(Some(&self.root), Value::as_table)?.get(key)?;
            found = Some(match selector {
                Some(selector) => &value[position(value.as_array()?, selector)?],
                None => value,
            });
        }
        found
    }

    /// The value at a path.
    #[track_caller]
    pub fn get(&self, path: &str) -> &Value {
        let Some(value) = self.find(path) else { panic!("the configuration has no {path}") };
        value
    }

    /// The string at a path.
    #[track_caller]
    pub fn text(&self, path: &str) -> String {
        self.get(path).as_str().expect(path).to_owned()
    }

    /// The table that holds the last step of a path, and that step.
    #[track_caller]
    fn parent<'a>(&mut self, path: &'a str) -> (&mut Table, &'a str) {
        let Some((parent, last)) = path.rsplit_once('.') else { return (&mut self.root, path) };
        assert!(self.get(parent).is_table(), "{parent} is not a table; select an entry: name[…]");
        let mut table = &mut self.root;
        for (key, selector) in parent.split('.').map(split) {
            let mut value = &mut table[key];
            if let Some(selector) = selector {
                let at = position(value.as_array().unwrap(), selector).unwrap();
                value = &mut value[at];
            }
            table = value.as_table_mut().unwrap();
        }
        (table, last)
    }
}

impl fmt::Display for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.root.fmt(f)
    }
}

/// A file of the repository. It is read at run time, so that editing it recompiles no test.
fn read_source(path: &str) -> String {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    std::fs::read_to_string(root.join(path)).expect(path)
}

#[track_caller]
fn parse_table(text: &str) -> Table {
    text.parse().unwrap_or_else(|error| panic!("{error}"))
}

/// `session[CLIENT1]` as key and selector.
fn split(step: &str) -> (&str, Option<&str>) {
    let selected = step.strip_suffix(']').and_then(|step| step.split_once('['));
    selected.map_or((step, None), |(key, selector)| (key, Some(selector)))
}

fn position(list: &[Value], selector: &str) -> Option<usize> {
    if let Some(index) = selector.strip_prefix('#') {
        return index.parse().ok().filter(|index| *index < list.len());
    }
    list.iter().position(|entry| match IDENTIFIERS.iter().find_map(|key| entry.get(key)) {
        Some(Value::String(name)) => name == selector,
        Some(Value::Integer(number)) => selector.parse() == Ok(*number),
        _ => false,
    })
}

/// Whether the first column of the reference table of `table` has `key`.
fn is_documented(table: &str, key: &str) -> bool {
    let Some((_, section)) = REFERENCE.split_once(&format!("\n### {table}\n")) else {
        return false;
    };
    let rows = section.lines().skip_while(|line| !line.starts_with("| key |"));
    let mut keys = rows.take_while(|line| line.starts_with('|')).flat_map(|r| r.split('|').nth(1));
    keys.any(|cell| cell.contains(&format!("`{key}`")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn edits_reach_the_written_text() {
        let edited = Config::demo()
            .set("limits.event_slots", 64)
            .set("host.ready", "127.0.0.1:1")
            .set("log_stream.read_keys", ["a", "b"])
            .set("session[CLIENT2].firm", 7)
            .set("firm[3].open_orders_max", 5)
            .set("fee_tier[#0].taker_ppm", 9)
            .set("account[CLIENT1].deposit.USD", "1")
            .remove("instrument[ETH-USD]")
            .remove("sbe")
            .merge("[venue]\npartition = 4\n[[firm]]\nnumber = 70");
        let read: Table = edited.to_string().parse().unwrap();
        assert_eq!(read["limits"]["event_slots"], 64.into());
        assert_eq!(read["host"]["ready"], "127.0.0.1:1".into());
        assert_eq!(read["log_stream"]["read_keys"][1], "b".into());
        assert_eq!([0, 1].map(|n| read["session"][n]["firm"].as_integer()), [Some(1), Some(7)]);
        assert_eq!(read["firm"][2]["open_orders_max"], 5.into());
        assert_eq!(read["fee_tier"][0]["taker_ppm"], 9.into());
        assert_eq!(read["account"][0]["deposit"]["USD"], "1".into());
        assert_eq!(read["instrument"][1]["symbol"], "ACME".into());
        assert_eq!((read.get("sbe"), &read["venue"]["partition"]), (None, &4.into()));
        assert_eq!(read["venue"]["comp_id"], "PORTCULLIS".into());
        assert_eq!(read["firm"][8]["number"], 70.into());
    }

    #[test]
    fn an_edit_that_names_nothing_fails() {
        let edits: [fn(Config) -> Config; 10] = [
            |config| config.set("limits.event_slot", 64),
            |config| config.set("limit.event_slots", 64),
            |config| config.set("event_slots", 64),
            |config| config.set("session.firm", 1),
            |config| config.set("session[NOBODY].firm", 1),
            |config| config.set("fee_tier[#1].taker_ppm", 1),
            |config| config.remove("host.ready"),
            |config| config.merge("[[firm]]\nnumbr = 9"),
            |config| config.merge("partition = 2"),
            |_| Config::of_other_program("[a]\nb = 1").set("a.c", 2),
        ];
        for (n, edit) in edits.into_iter().enumerate() {
            assert!(std::panic::catch_unwind(|| edit(Config::demo())).is_err(), "edit {n}");
        }
    }
}
