//! Derives the text of each partition: the file's tables with its own keys.

use super::{PARTITIONS_MAX, directory_of, generated_key_of};
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use toml::{Table, Value};

/// Key, problem and fix.
pub(super) type Mistake = (String, String, &'static str);

/// The tables that a partition can override.
const HOST_TABLES: [&str; 8] =
    ["host", "fix", "sbe", "tls", "fix_market_data", "feed", "log_stream", "cluster"];

/// The texts of partition 1, 2, …
pub(super) fn texts(text: &str, data: Option<&Path>) -> Result<Vec<String>, Mistake> {
    let mut base: Table = text.parse().map_err(|error: toml::de::Error| {
        let line = error
            .span()
            .and_then(|span| text.get(..span.start))
            .map_or(0, |before| before.matches('\n').count());
        (format!("line {}", line + 1), error.message().replace('\n', " "), "correct the syntax")
    })?;
    if get(&base, "venue", "partition").is_some_and(|number| number.as_integer() != Some(1)) {
        return Err((
            "venue.partition".into(),
            "the top-level tables describe partition 1".into(),
            "set it to 1",
        ));
    }
    if let Some(data) = data {
        set(&mut base, "host", "data", data.to_string_lossy().as_ref());
    }
    let data =
        PathBuf::from(get(&base, "host", "data").and_then(Value::as_str).unwrap_or_default());
    base.entry("feed").or_insert_with(|| crate::Feed::table_on_this_host().into());
    let overlays = take_overlays(&mut base)?;
    set_count(&mut base, overlays.len() + 1)?;
    let hosts = complete_log_stream(&mut base, &data)?;
    let mut all = vec![base.clone()];
    for (number, overlay) in (2..).zip(overlays) {
        let mut own = base.clone();
        set(&mut own, "venue", "partition", i64::from(number));
        set(&mut own, "host", "data", directory_of(&data, number).to_string_lossy().as_ref());
        if get(&own, "log_stream", "first_partition").is_none() {
            set(&mut own, "log_stream", "first_partition", hosts.clone());
        }
        // Each partition's cluster has its own members.
        if let Some(members) = get(&overlay, "cluster", "hosts") {
            set(&mut own, "cluster", "hosts", members.clone());
        }
        merge(&mut own, overlay);
        all.push(own);
    }
    list_foreign_instruments(&mut all);
    Ok(all.iter().map(Table::to_string).collect())
}

/// Removes the tables of the host and of its partitions, and returns their names.
pub(super) fn remove_host_tables(file: &mut Table) -> Result<Vec<&'static str>, Mistake> {
    let mut removed =
        Vec::from_iter(HOST_TABLES.into_iter().filter(|it| file.remove(*it).is_some()));
    if file.get("partition").is_some_and(Value::is_array) {
        let overlays = take_overlays(file)?;
        set_count(file, overlays.len() + 1)?;
        removed.push("[[partition]]");
    }
    Ok(removed)
}

/// Removes the `[[partition]]` tables. Returns them without their numbers.
fn take_overlays(base: &mut Table) -> Result<Vec<Table>, Mistake> {
    let mut overlays: Vec<Table> = tables_mut(base, "partition").map(std::mem::take).collect();
    base.remove("partition");
    if overlays.len() >= PARTITIONS_MAX.into() {
        let problem = format!("a venue has at most {PARTITIONS_MAX} partitions");
        return Err(("partition".into(), problem, "put several instruments into one"));
    }
    for (at, overlay) in overlays.iter_mut().enumerate() {
        if overlay.remove("number") != Some(Value::Integer(at as i64 + 2)) {
            let fix = "number the [[partition]] tables 2, 3, … in their order";
            return Err((format!("partition[{at}].number"), format!("expected {}", at + 2), fix));
        }
        if let Some(key) = overlay.keys().find(|key| !HOST_TABLES.contains(&key.as_str())) {
            let fix = "a partition can set keys of host, fix, sbe, tls, fix_market_data, feed, log_stream and cluster";
            return Err((format!("partition[{at}].{key}"), "unknown here".into(), fix));
        }
    }
    Ok(overlays)
}

/// An export has `venue.partitions`, so a file may have it too.
fn set_count(base: &mut Table, count: usize) -> Result<(), Mistake> {
    let count = Value::Integer(count as i64);
    if get(base, "venue", "partitions").is_some_and(|given| *given != count) {
        let problem = format!("the [[partition]] tables make {count}");
        return Err(("venue.partitions".into(), problem, "remove the key"));
    }
    set(base, "venue", "partitions", count);
    Ok(())
}

/// Adds the default key. Returns the addresses at which the others reach partition 1.
fn complete_log_stream(base: &mut Table, data: &Path) -> Result<Vec<Value>, Mistake> {
    let Some(listen) = get(base, "log_stream", "listen").cloned() else {
        let fix = "add [log_stream] with `listen`, and log_stream.listen to each [[partition]]";
        return Err(("log_stream".into(), "missing: the partitions link there".into(), fix));
    };
    if let Some(Value::Table(hosts)) = get(base, "cluster", "hosts") {
        return Ok(hosts.values().cloned().collect());
    }
    if get(base, "log_stream", "key").is_none() {
        set(base, "log_stream", "key", format!("file:{}", generated_key_of(data).display()));
    }
    let any = listen.as_str().and_then(|it| it.parse::<SocketAddr>().ok());
    Ok(vec![any.filter(|it| it.ip().is_unspecified()).map_or(listen, |mut address| {
        address.set_ip(match address {
            SocketAddr::V4(_) => Ipv4Addr::LOCALHOST.into(),
            SocketAddr::V6(_) => Ipv6Addr::LOCALHOST.into(),
        });
        address.to_string().into()
    })])
}

/// Fills `fix_market_data.elsewhere` with the other partitions' instruments.
fn list_foreign_instruments(all: &mut [Table]) {
    let addresses: Vec<_> =
        all.iter().map(|own| get(own, "fix", "listen").filter(|it| it.is_str()).cloned()).collect();
    for (at, own) in all.iter_mut().enumerate() {
        let entry = |instrument: &mut Table| {
            let number = instrument.get("partition").map_or(Some(1), Value::as_integer)?;
            let home = usize::try_from(number).ok()?.checked_sub(1).filter(|home| *home != at)?;
            Some((instrument.get("symbol")?.as_str()?.to_owned(), addresses.get(home)?.clone()?))
        };
        let elsewhere = Table::from_iter(tables_mut(own, "instrument").filter_map(entry));
        if let Some(Value::Table(table)) = own.get_mut("fix_market_data") {
            // The file's own entries win: a listening address may not be the public one.
            let mut listed = Table::from_iter([("elsewhere".to_owned(), elsewhere.into())]);
            merge(&mut listed, std::mem::take(table));
            *table = listed;
        }
    }
}

fn merge(into: &mut Table, from: Table) {
    for (key, value) in from {
        match (into.get_mut(&key), value) {
            (Some(Value::Table(into)), Value::Table(from)) => merge(into, from),
            (_, value) => _ = into.insert(key, value),
        }
    }
}

/// A value of another type is left for the parser to reject.
fn tables_mut<'a>(
    file: &'a mut Table,
    kind: &str,
) -> impl Iterator<Item = &'a mut Table> + use<'a> {
    file.get_mut(kind)
        .and_then(Value::as_array_mut)
        .into_iter()
        .flatten()
        .filter_map(Value::as_table_mut)
}

fn get<'a>(file: &'a Table, table: &str, key: &str) -> Option<&'a Value> {
    file.get(table)?.get(key)
}

fn set(file: &mut Table, table: &str, key: &str, value: impl Into<Value>) {
    if let Some(Value::Table(table)) = file.get_mut(table) {
        table.insert(key.into(), value.into());
    }
}
