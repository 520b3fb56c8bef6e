//! `portcullis operate import`: validates a whole file with dry runs, and then applies it in parts.

use super::{EXIT_UNKNOWN, OperateArgs, caller, input};
use admin::import::{FILE_BYTES_MAX, Fault, Import, Row};
use admin::response::Change;
use admin::{Command, Fields, Kind, Operation, Problem, Request};
use anyhow::{Context, bail, ensure};
use indicatif::{ProgressBar, ProgressStyle};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeSet, HashMap};
use std::process::ExitCode;
use sys::{Access, Disk, DiskFile, RealDisk};

/// Entities in one request. The venue plans it in a fraction of a second.
const PART_ROWS: usize = 5000;
/// Passwords are hashed slowly.
const PART_SESSIONS: usize = 100;
/// Faults or changes that are printed as text.
const LINES_SHOWN: usize = 50;

/// What an import does, or would do.
#[derive(Default, Serialize)]
struct Summary {
    created: usize,
    changed: usize,
    unchanged: usize,
    /// Other changes, and the parts of the file that are skipped.
    notes: BTreeSet<String>,
    /// The entities that existed, each with its changed fields and their effects.
    changes: Vec<String>,
    /// Orders that are cancelled.
    affected: u64,
    faults: Vec<Fault>,
    /// Rows that were applied before a fault.
    #[serde(skip)]
    applied: usize,
    #[serde(skip)]
    is_unknown: bool,
}

pub(super) fn run(args: &OperateArgs, words: &[&str]) -> ExitCode {
    let summary = import(args, words).unwrap_or_else(|error| Summary {
        faults: vec![Fault::of_file(format!("{error:#}"))],
        ..Summary::default()
    });
    let Summary {
        created,
        changed,
        unchanged,
        notes,
        changes,
        affected,
        faults,
        applied,
        is_unknown,
    } = &summary;
    let file = words.get(1).map_or(String::new(), |file| format!("{file}: "));
    if args.json {
        let mut response = json!(summary);
        response["ok"] = faults.is_empty().into();
        response["dry_run"] = args.dry_run.into();
        response["applied"] = (*applied).into();
        println!("{response}");
    } else if faults.is_empty() {
        notes.iter().for_each(|note| println!("{note}"));
        changes.iter().take(LINES_SHOWN).for_each(|change| println!("{change}"));
        if changes.len() > LINES_SHOWN {
            println!("… and {} more; --json lists them", changes.len() - LINES_SHOWN);
        }
        let mut counts = format!("{created} created, {changed} changed, {unchanged} unchanged");
        if *affected != 0 {
            counts += &format!(", {affected} orders cancelled");
        }
        match args.dry_run {
            true => println!("dry run: valid: {counts}; nothing was changed"),
            false => println!("done: {counts}"),
        }
    } else {
        faults.iter().take(LINES_SHOWN).for_each(|fault| eprintln!("{file}{fault}"));
        if faults.len() > LINES_SHOWN {
            eprintln!("… and {} more; --json lists them", faults.len() - LINES_SHOWN);
        }
        match (applied, is_unknown) {
            (0, false) => eprintln!("portcullis: nothing was imported"),
            _ => eprintln!(
                "portcullis: stopped after at least {applied} rows; it is safe to run the command again"
            ),
        }
    }
    match (faults.is_empty(), is_unknown) {
        (true, _) => ExitCode::SUCCESS,
        (false, true) => ExitCode::from(EXIT_UNKNOWN),
        (false, false) => ExitCode::FAILURE,
    }
}

fn import(args: &OperateArgs, words: &[&str]) -> anyhow::Result<Summary> {
    let [kind, path, options @ ..] = words else {
        bail!("write: import KIND FILE [FIELD=VALUE]...")
    };
    let kind = admin::words::kind(kind)?;
    ensure!(args.request_id.is_none(), "an import is safe to repeat, and takes no --request-id");
    let bytes = RealDisk.open(path.as_ref(), Access::Read)?.bytes()?;
    ensure!(bytes <= FILE_BYTES_MAX, "the file exceeds 1 GiB; split it");
    let import = match Import::read(kind, &sys::fs::file::read(path.as_ref())?, options) {
        Ok(import) => import,
        Err(faults) => return Ok(Summary { faults, ..Summary::default() }),
    };
    let checked = send(args, &import, true)?;
    if args.dry_run || !checked.faults.is_empty() {
        return Ok(checked);
    }
    send(args, &import, false)
}

fn send(args: &OperateArgs, import: &Import, dry_run: bool) -> anyhow::Result<Summary> {
    let mut summary =
        Summary { notes: import.notes.iter().cloned().collect(), ..Summary::default() };
    let style = ProgressStyle::with_template("{msg} {wide_bar} {human_pos}/{human_len} {eta}")?;
    let bar = ProgressBar::new(import.rows.len() as u64).with_style(style);
    bar.set_message(if dry_run { "checking" } else { "importing" });
    let mut besides = HashMap::<Kind, BTreeSet<String>>::new();
    // The first new entity with each effect, and their number.
    let mut new_with = HashMap::<String, (String, usize)>::new();
    let size = if import.kind == Kind::Session { PART_SESSIONS } else { PART_ROWS };
    for part in import.rows.chunks(size) {
        let operation = Operation::Command(Command::Import(tables(import.kind, part)?));
        let request = Request { dry_run, ..Request::new(None, caller(), operation) };
        let response = admin::client::local(&args.data, &request);
        if response["ok"] != true {
            summary.is_unknown = response["outcome"] == "unknown";
            summary.faults.extend(faults(&response, part)?);
            if dry_run && response["problems"].is_array() {
                continue;
            }
            break;
        }
        let changes = Option::<Vec<Change>>::deserialize(&response["changes"])?;
        summary.unchanged += part.len();
        summary.affected += response["affected"].as_u64().unwrap_or(0);
        summary.notes.extend(
            Option::<Vec<String>>::deserialize(&response["warnings"])?.into_iter().flatten(),
        );
        for Change { key, before, after, effects } in changes.unwrap_or_default() {
            if key.kind != import.kind {
                besides.entry(key.kind).or_default().insert(key.id);
                continue;
            }
            summary.unchanged -= 1;
            if before.is_some() {
                summary.changed += 1;
                let fields = after.iter().map(|(name, value)| format!(" {name}={value}"));
                let effects = effects.iter().map(|effect| format!("; {effect}"));
                summary
                    .changes
                    .push(format!("~ {key}{}", String::from_iter(fields.chain(effects))));
            } else {
                summary.created += 1;
                let is_asked =
                    |it: &String| it.starts_with("deposits ") || it.starts_with("sets the phase");
                for effect in effects.into_iter().filter(|effect| !is_asked(effect)) {
                    new_with.entry(effect).or_insert((key.id.clone(), 0)).1 += 1;
                }
            }
        }
        summary.applied += if dry_run { 0 } else { part.len() };
        bar.inc(part.len() as u64);
    }
    bar.finish_and_clear();
    summary.notes.extend(besides.into_iter().map(|(kind, ids)| match kind {
        Kind::Limits => "raises the limits to make room".into(),
        _ => format!("new {}s: {}", kind.name(), ids.len()),
    }));
    let noted = |(effect, (first, count))| format!("{count} new, such as {first}: {effect}");
    summary.notes.extend(new_with.into_iter().map(noted));
    summary.faults.sort();
    Ok(summary)
}

fn tables(kind: Kind, part: &[Row]) -> anyhow::Result<Fields> {
    let with_secrets = |row: &Row| {
        let mut fields = row.fields();
        input::read_secrets(&mut fields).with_context(|| format!("line {}", row.line))?;
        Ok(Value::Object(fields))
    };
    let rows = part.iter().map(with_secrets).collect::<anyhow::Result<_>>()?;
    Ok(Fields::from_iter([(kind.table().into(), Value::Array(rows))]))
}

/// The problems of a response, with the lines of the entities that they name.
fn faults(response: &Value, part: &[Row]) -> anyhow::Result<Vec<Fault>> {
    let Some(problems) = Option::<Vec<Problem>>::deserialize(&response["problems"])? else {
        return Ok(vec![Fault::of_file(response["error"].as_str().unwrap_or("rejected"))]);
    };
    let lines: HashMap<&str, usize> = part.iter().map(|row| (row.id.as_str(), row.line)).collect();
    let line_of = |key: &str| {
        // `KIND ID`, `KIND ID FIELD` or `KIND[ID].FIELD`
        let (_, rest) = key.split_once([' ', '['])?;
        let ends = rest.rmatch_indices([' ', ']']).map(|(at, _)| at);
        [rest.len()].into_iter().chain(ends).find_map(|end| lines.get(&rest[..end]).copied())
    };
    let fault =
        |problem: &Problem| Fault { line: line_of(&problem.key), message: problem.to_string() };
    Ok(problems.iter().map(fault).collect())
}
