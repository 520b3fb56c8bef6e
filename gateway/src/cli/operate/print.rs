//! Prints the responses of `portcullis operate` for people.

use super::vocabulary;
use crate::cli::venue_problems;
use acceptors::order_entry::stage_times::{RECEIVE_STAGE, STAGES, WAIT};
use acceptors::order_entry::step_times::STEPS;
use admin::audit::{AuditEntry, ValueChange};
use admin::market_state::MarketState;
use admin::request::Operation;
use admin::response::{Change, Drift, Page};
use admin::words::type_of;
use admin::{Fields, Kind, Query};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::iter::repeat_n;

/// Lines that `status` has for the phases, and the symbols in each.
const MARKETS_MAX: usize = 5;
const SYMBOLS_MAX: usize = 3;
const COLUMN_GAP: usize = 2;

/// Prints a successful response.
pub(super) fn response(operation: &Operation, response: &Value) -> anyhow::Result<()> {
    warnings(response);
    if let Operation::Query(query) = operation {
        print_data(query, &response["data"])?;
    } else if let Some(stages) = response["timings"].as_object() {
        print_timings(stages);
    } else if let Some(cluster) = response["cluster"].as_object() {
        print!("{}", cluster_table(cluster));
    } else if let Some(columns) = response["columns"].as_array() {
        if let Some(problems) = response.get("current_problems") {
            venue_problems::print(&Vec::deserialize(problems)?);
        }
        print_markets(&Option::<Vec<_>>::deserialize(&response["markets"])?.unwrap_or_default());
        if let Some(own) = response["markets_partition"].as_u64() {
            eprintln!("these are the phases of partition {own}; `--partition N status` has others");
        }
        print_table(columns, response);
    } else if let Some(added) = response["added"].as_array()
        && response["dry_run"] != true
    {
        match &added.iter().filter_map(Value::as_str).collect::<Vec<_>>()[..] {
            [] => println!("the configuration file has no new instrument"),
            symbols => println!("listed: {}", symbols.join(", ")),
        }
        // A new table for an existing instrument sets the keys that it states.
        let changes = Option::<Vec<Change>>::deserialize(&response["changes"])?.unwrap_or_default();
        let is_edit = |it: &Change| it.key.kind == Kind::Instrument && it.before.is_some();
        print_changes(&Vec::from_iter(changes.into_iter().filter(is_edit)), "");
    } else {
        print_result(operation, response)?;
    }
    Ok(())
}

pub(super) fn is_status(operation: &Operation) -> bool {
    matches!(operation, Operation::Words(words) if words == "status")
}

pub(super) fn warnings(response: &Value) {
    for warning in response["warnings"].as_array().into_iter().flatten().filter_map(Value::as_str) {
        eprintln!("portcullis: warning: {warning}");
    }
}

/// On standard error, like the problems: scripts read the table.
fn print_markets(markets: &[MarketState]) {
    for MarketState { instruments, symbols, text, .. } in markets.iter().take(MARKETS_MAX) {
        let named = &symbols[..symbols.len().min(SYMBOLS_MAX)];
        let more = match instruments - named.len() {
            0 => String::new(),
            count => format!(" and {count} more"),
        };
        eprintln!("{text} ({}{more})", named.join(", "));
    }
    let others: usize = markets.iter().skip(MARKETS_MAX).map(|market| market.instruments).sum();
    if others > 0 {
        eprintln!("… and {others} more instruments; see --json");
    }
}

fn print_result(operation: &Operation, response: &Value) -> anyhow::Result<()> {
    use admin::command::Command::{Apply, Set};
    let changes = Option::<Vec<Change>>::deserialize(&response["changes"])?.unwrap_or_default();
    let waiting = response["data"]["approvals"].as_array().filter(|_| response["repeated"] != true);
    if let Some(ids) = waiting {
        println!(
            "waits for approval: {}",
            Vec::from_iter(ids.iter().map(Value::to_string)).join(", ")
        );
    } else if matches!(operation, Operation::Command(Apply(_) | Set(..))) && changes.is_empty() {
        println!("no changes");
    }
    // A command that acts on the market prints only its result.
    if !matches!(operation, Operation::Words(_)) || response["dry_run"] == true {
        print_changes(&changes, "");
    }

    if let Some(more) = response["changes_omitted"].as_u64() {
        println!("… and {more} more changes");
    }
    let effects = response["data"]["effects"].as_array().into_iter().flatten();
    effects.filter_map(Value::as_str).for_each(|effect| println!("effect: {effect}"));
    let repeated = if response["repeated"] == true { " (earlier; not executed again)" } else { "" };
    match (response["dry_run"] == true, response["affected"].as_u64().unwrap_or(0)) {
        (true, 0) if !repeated.is_empty() => println!("dry run: it is booked already"),
        (true, 0) => println!("dry run: valid; nothing was changed"),
        (true, count) => println!("dry run: would cancel {count} orders; nothing was changed"),
        (false, 0) => println!("done{repeated}"),
        (false, count) => println!("done{repeated}: {count} orders cancelled"),
    }
    if let Some(outcomes) = response["partitions"].as_array() {
        let applied = outcomes.iter().filter(|it| it["applied"] == true);
        let numbers = Vec::from_iter(applied.map(|it| it["partition"].to_string()));
        println!("partitions that have it: {}", numbers.join(", "));
    }
    Ok(())
}

/// With one write: an import has thousands.
fn print_changes(changes: &[Change], indent: &str) {
    let mut lines = String::new();
    for Change { key, before, after, effects } in changes {
        match before {
            None => {
                let fields = assignments(&key.kind.without_defaults(after));
                lines += &format!("{indent}+ {key}{fields}\n");
            }
            Some(before) => {
                lines += &format!("{indent}~ {key}\n");
                for (name, value) in after {
                    let absent = if name == "status" { "\"active\"" } else { "(none)" };
                    let text = |value: &Value| {
                        if value.is_null() { absent.into() } else { value.to_string() }
                    };
                    let [before, after] = [&before[name], value].map(text);
                    lines += &format!("{indent}    {name}: {before} -> {after}\n");
                }
            }
        }
        lines.extend(effects.iter().map(|effect| format!("{indent}    ! {effect}\n")));
    }
    print!("{lines}");
}

/// `toml::to_string` gives the same text, in a time that grows with the square of the tables.
pub(super) fn toml_text(tables: &impl Serialize) -> anyhow::Result<String> {
    let mut buffer = toml::ser::Buffer::new();
    tables.serialize(toml::Serializer::new(&mut buffer))?;
    Ok(buffer.to_string())
}

fn assignments(fields: &Fields) -> String {
    fields.iter().map(|(name, value)| format!(" {name}={value}")).collect()
}

fn print_data(query: &Query, data: &Value) -> anyhow::Result<()> {
    match query {
        Query::Get(_) | Query::Ledger(_) | Query::Export | Query::Show(..) => {
            print!("{}", toml_text(data)?)
        }
        Query::List(kind, _) => {
            for fields in Page::<Fields>::deserialize(data)?.items {
                println!(
                    "{}{}",
                    admin::Key::of(*kind, &fields),
                    assignments(&kind.without_defaults(&fields))
                );
            }
        }
        Query::Audit(_) => {
            Page::<AuditEntry>::deserialize(data)?.items.iter().for_each(print_audit)
        }
        Query::Search(_) | Query::Status => println!("{data:#}"),
        Query::Request(_) => print_audit(&AuditEntry::deserialize(data)?),
        Query::Drift => print_drift(&Drift::deserialize(data)?),
    }
    if let Some(next) = data["next"].as_str() {
        println!("… and more: add after={next}");
    }
    Ok(())
}

fn print_audit(entry: &AuditEntry) {
    let AuditEntry { sequence, time, author, request_id, command, arguments, result, .. } = entry;
    let result = match entry.approval_state.as_deref() {
        None | Some("pending") => result.clone(),
        Some(state) => format!("{result} (since {state})"),
    };
    println!(
        "{sequence}  {time}  {author}  {request_id}  {result}\n    {command}{}",
        assignments(arguments)
    );
    print_changes(&entry.changes, "    ");
    for value in &entry.values {
        let ValueChange { name, before, after, .. } = value;
        let subject = value.subject().join(", ");
        let subject = if subject.is_empty() { subject } else { format!(" ({subject})") };
        println!("    {name}: {before} -> {after}{subject}");
    }
    entry.approvals.iter().for_each(|id| println!("    waits for approval {id}"));
    entry.decisions.iter().for_each(|it| println!("    approval {} is {}", it.approval, it.state));
    // A rejected request can contain any text.
    entry.problems.iter().for_each(|p| {
        println!("    {}", format!("{}: {}", p.key, p.problem).replace(char::is_control, "?"))
    });
}

fn print_drift(drift: &Drift) {
    for host in &drift.hosts {
        let is_current = host.pending.is_empty() && host.problems.is_empty();
        println!(
            "{}: file {}{}",
            host.host,
            host.file.as_deref().unwrap_or("unknown"),
            if is_current { ", applied" } else { "" }
        );
        if !host.pending.is_empty() {
            println!("  not applied:");
        }
        print_changes(&host.pending, "    ");
        host.problems
            .iter()
            .for_each(|problem| println!("  problem: {}", problem.replace('\n', "\n  ")));
    }
    if let Some(host) = drift.hosts.iter().find(|host| !host.overridden.is_empty()) {
        println!("changed by admin commands (file -> venue):");
        print_changes(&host.overridden, "    ");
    }
}

/// The fields of a kind, with their types and meanings.
pub(super) fn fields(kind: Kind) {
    fn choices(schema: &Value) -> Vec<&str> {
        let list = |name: &str| schema[name].as_array().into_iter().flatten();
        let nested =
            list("oneOf").chain(list("anyOf")).chain(schema.get("items")).flat_map(choices);
        list("enum").chain(schema.get("const")).filter_map(Value::as_str).chain(nested).collect()
    }
    for (name, schema) in kind.properties() {
        let description = schema["description"].as_str().unwrap_or_default();
        let description = Vec::from_iter(description.split_whitespace()).join(" ");
        let keys = schema["items"]["properties"]
            .as_object()
            .into_iter()
            .flat_map(Fields::keys)
            .map(String::as_str);
        let values = choices(&schema).into_iter().chain(keys).collect::<Vec<_>>().join(", ");
        let values = if values.is_empty() { values } else { format!(" [{values}]") };
        println!("{name:<27}{:<9}{description}{values}", type_of(&schema));
    }
}

/// A row for each stage, in the order in which a request passes them.
fn print_timings(stages: &Fields) {
    println!("{:<18}{:>12}{:>10}{:>10}{:>10}", "", "requests", "p50 µs", "p99 µs", "max µs");
    for name in [RECEIVE_STAGE, WAIT].into_iter().chain(STAGES).chain(STEPS) {
        let Some(stage) = stages.get(name) else { continue };
        if name == STEPS[0] {
            println!("a sample, by step:");
        }
        let us = |key: &str| stage[key].as_f64().unwrap_or_default() / 1000.0;
        let p50 = us("p50_ns");
        let p99 = us("p99_ns");
        let longest = us("max_ns");
        let name = name.replace('_', " ");
        let count = stage["count"].to_string();
        println!("{name:<18}{count:>12}{p50:>10.1}{p99:>10.1}{longest:>10.1}");
    }
}

/// The rows of `show`, in columns as wide as their content.
fn print_table(columns: &[Value], response: &Value) {
    let names: Vec<&str> = columns.iter().filter_map(|column| column.as_str()).collect();
    let headings: Vec<String> = names.iter().map(|name| vocabulary::heading(name)).collect();
    let shown = |column: &str, value: &Value| match value {
        Value::Null => "-".to_owned(),
        Value::Bool(yes) => if *yes { "yes" } else { "no" }.to_owned(),
        Value::String(text) => vocabulary::cell(column, text),
        other => other.to_string(),
    };
    let rows = response["rows"].as_array().map_or(&[][..], Vec::as_slice);
    let rows: Vec<Vec<String>> = rows
        .iter()
        .map(|row| names.iter().map(|name| shown(name, &row[*name])).collect())
        .collect();
    let width = |at: usize| {
        let cells = rows.iter().map(|row| row[at].chars().count());
        cells.chain([headings[at].len()]).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..names.len()).map(width).collect();
    let mut lines = String::new();
    for row in [&headings].into_iter().chain(&rows) {
        for (cell, width) in row.iter().zip(&widths) {
            lines += cell;
            lines.extend(repeat_n(' ', width - cell.chars().count() + COLUMN_GAP));
        }
        lines.truncate(lines.trim_end_matches(' ').len());
        lines.push('\n');
    }
    print!("{lines}");
    if let Some(next) = response["next"].as_str() {
        println!("… and more: add after={next}");
    }
}

pub(crate) fn cluster_table(cluster: &Fields) -> String {
    let leader = cluster["leader"].as_str().unwrap_or("nobody");
    let batches = &cluster["committedBatches"];
    let mut table = format!("{leader} leads in term {}; {batches} batches\n", cluster["term"]);
    for host in cluster["hosts"].as_array().into_iter().flatten() {
        let text = |key: &str| host[key].as_str().unwrap_or_default().to_owned();
        let behind = match host["batchesBehind"].as_u64() {
            Some(0) => "current".into(),
            Some(batches) => format!("{batches} batches behind"),
            None => text("state"),
        };
        let clock =
            host["clockOffsetMs"].as_i64().map_or(String::new(), |ms| format!("clock {ms:+} ms"));
        let rules = host["rules"].as_u64().map_or(String::new(), |rules| format!(" rules {rules}"));
        let unfit =
            host["unfit"].as_str().map_or(String::new(), |cause| format!("  UNFIT: {cause}"));
        let disk = if host["diskLow"] == true { "  DISK LOW" } else { "" };
        let name = text("name");
        let part = text("part");
        let address = text("address");
        let version = text("version");
        table += &format!(
            "  {name:<11} {part:<9}{address:<23} {behind:<20} {clock:<14} {version}{rules}{unfit}{disk}\n"
        );
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn tables_are_written_as_the_library_writes_a_string() {
        // `tick` follows a nested table, so it is inserted before that table.
        let instrument = json!({"bands": [{"from": "1"}], "fees": {"maker": "0"}, "tick": "0.01"});
        let tables = json!({"instrument": [instrument, instrument], "venue": {}, "version": 1});
        assert_eq!(toml_text(&tables).unwrap(), toml::to_string(&tables).unwrap());
    }
}
