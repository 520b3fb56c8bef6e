//! Derives the text of each partition: the file's tables with its own keys, and its instruments.

use super::{PARTITIONS_MAX, directory_of};
use std::collections::BTreeSet;
use std::path::Path;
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
    let overlays = take_overlays(&mut base)?;
    let homes = take_homes(&mut base, overlays.len() + 1)?;
    let mut all = vec![base.clone()];
    for (number, overlay) in (2..).zip(overlays) {
        let mut own = base.clone();
        set(&mut own, "venue", "partition", i64::from(number));
        let data = get(&base, "host", "data").and_then(Value::as_str).unwrap_or_default();
        set(
            &mut own,
            "host",
            "data",
            directory_of(Path::new(data), number).to_string_lossy().as_ref(),
        );
        tables_mut(&mut own, "account").for_each(|account| _ = account.remove("deposit"));
        merge(&mut own, overlay);
        all.push(own);
    }
    let addresses: Vec<_> =
        all.iter().map(|own| get(own, "fix", "listen").filter(|it| it.is_str()).cloned()).collect();
    for (at, own) in all.iter_mut().enumerate() {
        let foreign = keep_own_instruments(own, homes.iter().map(|home| *home == at));
        declare_assets(own, &foreign);
        let homes = homes.iter().filter(|home| **home != at);
        let elsewhere = foreign.iter().zip(homes).filter_map(|(instrument, home)| {
            Some((instrument.get("symbol")?.as_str()?.to_owned(), addresses[*home].clone()?))
        });
        if let Some(Value::Table(table)) = own.get_mut("fix_market_data") {
            // The file's own entries win: a listening address may not be the public one.
            let mut listed =
                Table::from_iter([("elsewhere".to_owned(), Table::from_iter(elsewhere).into())]);
            merge(&mut listed, std::mem::take(table));
            *table = listed;
        }
    }
    Ok(all.iter().map(Table::to_string).collect())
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

/// Removes each instrument's `partition`. Returns them, minus 1.
fn take_homes(base: &mut Table, count: usize) -> Result<Vec<usize>, Mistake> {
    let home = |(at, instrument): (usize, &mut Table)| {
        let value = instrument.remove("partition").unwrap_or(Value::Integer(1));
        let number = value.as_integer().filter(|number| (1..=count as i64).contains(number));
        number.map(|number| number as usize - 1).ok_or_else(|| {
            let fix = "use 1 or the number of a [[partition]]";
            (format!("instrument[{at}].partition"), format!("there is no partition {value}"), fix)
        })
    };
    let homes = tables_mut(base, "instrument").enumerate().map(home).collect();
    let mut symbols = BTreeSet::new();
    for (at, instrument) in tables_mut(base, "instrument").enumerate() {
        if let Some(symbol) =
            instrument.get("symbol").filter(|symbol| !symbols.insert(symbol.to_string()))
        {
            let fix = "an instrument trades in one partition: remove one of its tables";
            return Err((
                format!("instrument[{at}].symbol"),
                format!("{symbol} is defined twice"),
                fix,
            ));
        }
    }
    homes
}

/// Removes the other partitions' instruments and all references to them. Returns their tables.
fn keep_own_instruments(own: &mut Table, is_own: impl Iterator<Item = bool>) -> Vec<Table> {
    let all = tables_mut(own, "instrument").map(std::mem::take).zip(is_own);
    let (kept, foreign): (Vec<_>, Vec<_>) = all.partition(|(_, is_own)| *is_own);
    let [kept, foreign] =
        [kept, foreign].map(|all| Vec::from_iter(all.into_iter().map(|(table, _)| table)));
    let [symbols, groups, fee_groups] =
        ["symbol", "groups", "fee_group"].map(|key| &names(&foreign, key) - &names(&kept, key));
    own.insert("instrument".into(), kept.into());

    let is_in = |names: &BTreeSet<String>, value: &Value| {
        value.as_str().is_some_and(|name| names.contains(name))
    };
    for kind in ["firm", "session", "account"] {
        for (key, value) in tables_mut(own, kind).flatten() {
            match (key.as_str(), value) {
                ("instruments", Value::Array(list)) => list.retain(|it| !is_in(&symbols, it)),
                ("instrument_groups", Value::Array(list)) => list.retain(|it| !is_in(&groups, it)),
                ("position_limits", Value::Table(limits)) => {
                    limits.retain(|symbol, _| !symbols.contains(symbol))
                }
                _ => {}
            }
        }
    }
    for (kind, key, names) in [
        ("schedule", "instrument", &symbols),
        ("schedule", "group", &groups),
        ("fee_tier", "fee_group", &fee_groups),
    ] {
        if let Some(Value::Array(tables)) = own.get_mut(kind) {
            tables.retain(|table| !table.get(key).is_some_and(|it| is_in(names, it)));
        }
    }
    foreign
}

/// Every partition knows every asset, so that the first can book all first deposits.
fn declare_assets(own: &mut Table, foreign: &[Table]) {
    let assets = |instruments: &[Table]| &names(instruments, "base") | &names(instruments, "quote");
    let mut list = |kind| Vec::from_iter(tables_mut(own, kind).map(|table| table.clone()));
    let known = &assets(&list("instrument")) | &names(&list("asset"), "name");
    for name in &assets(foreign) - &known {
        if let Value::Array(tables) = own.entry("asset").or_insert(Value::Array(Vec::new())) {
            tables.push(Table::from_iter([("name".to_owned(), name.into())]).into());
        }
    }
}

/// The strings that these tables have under a key, alone or in a list.
fn names(tables: &[Table], key: &str) -> BTreeSet<String> {
    let values = tables.iter().filter_map(|table| table.get(key));
    let values = values
        .flat_map(|value| value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice));
    values.filter_map(|value| Some(value.as_str()?.to_owned())).collect()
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
