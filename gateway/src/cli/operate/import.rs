//! `portcullis operate import`: checks a whole file with dry runs, and then applies it in parts.
//!
//! Next: `admin/src/import/parts.rs` explains how the check of a part covers the earlier ones.

use super::{EXIT_UNKNOWN, OperateArgs, caller, input};
use admin::import::parts::{Added, Part, PartResult, Tally, send};
use admin::import::{FILE_BYTES_MAX, Fault, File, Import, Row};
use admin::response::Change;
use admin::{Kind, Problem};
use anyhow::{bail, ensure};
use indicatif::{ProgressBar, ProgressStyle};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeSet, HashMap};
use std::process::ExitCode;
use sys::bounded_read::read_at_most;

/// Rows in one request. The venue plans it in a fraction of a second.
const fn part_rows(kind: Kind) -> usize {
    match kind {
        // Passwords are hashed slowly.
        Kind::Session => 100,
        // Tokens must differ, and are never repeated to another part.
        Kind::AdminKey => usize::MAX,
        // The plan of a small part stays in the processor's cache.
        Kind::Account | Kind::ApiKey => 2000,
        _ => 5000,
    }
}

/// Faults or changes that are printed as text.
const LINES_SHOWN: usize = 50;

/// What an import does, or would do.
#[derive(Default, Serialize)]
struct Summary {
    created: usize,
    changed: usize,
    unchanged: usize,
    /// Other changes, and what is not taken as the file has it.
    notes: BTreeSet<String>,
    /// The entities that existed, each with its changed fields and their effects.
    changes: Vec<String>,
    /// Orders that are cancelled.
    affected: u64,
    faults: Vec<Fault>,
    /// The bad rows, with `on_error=skip`.
    skipped: Vec<Fault>,
    /// Rows that were applied before a fault.
    #[serde(skip)]
    applied: usize,
    #[serde(skip)]
    is_unknown: bool,
}

pub(super) fn run(args: &OperateArgs, arguments: &[&str]) -> ExitCode {
    let summary = import(args, arguments).unwrap_or_else(|error| Summary {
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
        skipped,
        applied,
        is_unknown,
    } = &summary;
    let file = arguments.get(1).map_or(String::new(), |file| format!("{file}: "));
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
        skipped.iter().for_each(|fault| println!("skipped: {file}{fault}"));
        let mut counts = format!("{created} created, {changed} changed, {unchanged} unchanged");
        if !skipped.is_empty() {
            counts += &format!(", {} errors skipped", skipped.len());
        }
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

fn import(args: &OperateArgs, arguments: &[&str]) -> anyhow::Result<Summary> {
    let [kind, path, options @ ..] = arguments else {
        bail!("write: import KIND FILE [FIELD=VALUE]...")
    };
    let kind = admin::words::kind(kind)?;
    ensure!(args.request_id.is_none(), "an import is safe to repeat, and takes no --request-id");
    let bytes = match read_at_most(path.as_ref(), FILE_BYTES_MAX) {
        Err(error) if error.kind() == std::io::ErrorKind::FileTooLarge => {
            bail!("the file exceeds 1 GiB; split it")
        }
        read => read?,
    };
    let rejected = |faults| Ok(Summary { faults, ..Summary::default() });
    let File { import, mut bad_rows, skips_bad_rows } = match File::read(kind, &bytes, options) {
        Ok(file) if file.skips_bad_rows || file.bad_rows.is_empty() => file,
        Ok(file) => return rejected(file.bad_rows),
        Err(fault) => return rejected(vec![fault]),
    };
    drop(bytes);
    let mut check = Pass::new(args, &import, true)?;
    let parts = check.check(&mut bad_rows)?;
    bad_rows.sort();
    let mut summary = check.finish();
    if parts.is_empty() || !skips_bad_rows {
        summary.faults.append(&mut bad_rows);
    }
    if !args.dry_run && summary.faults.is_empty() {
        let mut pass = Pass::new(args, &import, false)?;
        pass.apply(&parts)?;
        summary = pass.finish();
    }
    summary.faults.sort();
    Ok(Summary { skipped: bad_rows, ..summary })
}

/// The rows of a part that have passed the check, and the room that they take.
type Checked<'a> = (Vec<&'a Row>, Added);

/// Sends a file once: as dry runs, or to apply it.
struct Pass<'a> {
    args: &'a OperateArgs,
    import: &'a Import,
    dry_run: bool,
    summary: Summary,
    tally: Tally,
    bar: ProgressBar,
}

impl<'a> Pass<'a> {
    fn new(args: &'a OperateArgs, import: &'a Import, dry_run: bool) -> anyhow::Result<Self> {
        let style = ProgressStyle::with_template("{msg} {wide_bar} {human_pos}/{human_len} {eta}")?;
        let bar = ProgressBar::new(import.rows.len() as u64).with_style(style);
        bar.set_message(if dry_run { "checking" } else { "importing" });
        let summary =
            Summary { notes: import.notes.iter().cloned().collect(), ..Summary::default() };
        Ok(Self { args, import, dry_run, summary, tally: Tally::default(), bar })
    }

    /// Checks each part as if the good rows before it were applied. Stops at a fault of no row.
    fn check(&mut self, bad_rows: &mut Vec<Fault>) -> anyhow::Result<Vec<Checked<'a>>> {
        let kind = self.import.kind;
        let mut parts = Vec::new();
        let mut part =
            Part { kind, others: Added::default(), earlier: Vec::new(), instruments_listed: 0 };
        for chunk in self.import.rows.chunks(part_rows(kind)) {
            let mut rows: Vec<&Row> = chunk.iter().collect();
            while !rows.is_empty() {
                let faults = match self.send(&rows, &part)? {
                    Ok((added, shared)) => {
                        part.others = part.others.plus(added);
                        part.earlier.extend(shared);
                        parts.push((rows, added));
                        break;
                    }
                    Err(faults) => faults,
                };
                let bad: BTreeSet<&str> = faults.iter().filter_map(|(id, _)| *id).collect();
                if bad.is_empty() {
                    self.summary.faults.extend(faults.into_iter().map(|(_, fault)| fault));
                    return Ok(parts);
                }
                // A fault of no row may follow from these rows. If not, it comes again.
                rows.retain(|row| !bad.contains(row.id.as_str()));
                bad_rows.extend(faults.into_iter().filter_map(|(id, fault)| id.map(|_| fault)));
            }
            self.bar.inc(chunk.len() as u64);
        }
        Ok(parts)
    }

    /// The first part makes room for all, so the tables are resized once.
    fn apply(&mut self, parts: &[Checked<'a>]) -> anyhow::Result<()> {
        for (at, (rows, _)) in parts.iter().enumerate() {
            let others = parts[at + 1..].iter().fold(Added::default(), |sum, it| sum.plus(it.1));
            let instruments_listed = parts[..at].iter().map(|it| it.1.instruments).sum();
            let part =
                Part { kind: self.import.kind, others, earlier: Vec::new(), instruments_listed };
            if let Err(faults) = self.send(rows, &part)? {
                self.summary.faults.extend(faults.into_iter().map(|(_, fault)| fault));
                break;
            }
            self.summary.applied += rows.len();
            self.bar.inc(rows.len() as u64);
        }
        Ok(())
    }

    /// Sends rows, and adds their result to the summary.
    fn send(&mut self, rows: &[&'a Row], part: &Part) -> anyhow::Result<Sent<'a>> {
        let kind = part.kind;
        let json = match encode(kind, rows) {
            Ok(json) => json,
            Err(faults) => return Ok(Err(faults)),
        };
        let response = send(&self.args.data, caller(), self.dry_run, kind, &json, part);
        if response["ok"] != true {
            self.summary.is_unknown = response["outcome"] == "unknown";
            let Some(problems) = Option::<Vec<Problem>>::deserialize(&response["problems"])? else {
                let error = response["error"].as_str().unwrap_or("rejected");
                return Ok(Err(vec![(None, Fault::of_file(error))]));
            };
            return Ok(Err(faults(kind, &problems, rows)));
        }
        let PartResult { mut tally, added, shared } =
            Option::deserialize(&response["data"])?.unwrap_or_default();
        // A request that was repeated lists the changes.
        let changes = Option::<Vec<Change>>::deserialize(&response["changes"])?;
        changes.into_iter().flatten().for_each(|change| tally.add(kind, change));
        self.summary.unchanged += rows.len() - tally.created - tally.changes.len();
        self.summary.affected += response["affected"].as_u64().unwrap_or(0);
        let warnings = Option::<Vec<String>>::deserialize(&response["warnings"])?;
        self.summary.notes.extend(warnings.into_iter().flatten());
        self.tally.append(tally);
        Ok(Ok((added, shared)))
    }

    fn finish(mut self) -> Summary {
        self.bar.finish_and_clear();
        self.summary.notes.extend(self.tally.notes());
        let Tally { created, changes, .. } = self.tally;
        Summary { created, changed: changes.len(), changes, ..self.summary }
    }
}

/// Each with the id of its row, if it has one.
type Faults<'a> = Vec<(Option<&'a str>, Fault)>;

/// What later parts must know about a part, or why it was rejected.
type Sent<'a> = Result<(Added, Vec<(Kind, admin::Fields)>), Faults<'a>>;

/// The JSON of rows with their secrets, separated by commas.
fn encode<'a>(kind: Kind, rows: &[&'a Row]) -> Result<String, Faults<'a>> {
    let mut json = String::new();
    let mut faults = Vec::new();
    for row in rows {
        if matches!(kind, Kind::Session | Kind::ApiKey | Kind::AdminKey) {
            let mut fields = row.fields();
            if let Err(error) = input::read_secrets(&mut fields) {
                faults.push((Some(row.id.as_str()), Fault::at(row.line, format!("{error:#}"))));
            }
            json += &Value::Object(fields).to_string();
        } else {
            json += row.json();
        }
        json.push(',');
    }
    json.pop();
    if faults.is_empty() { Ok(json) } else { Err(faults) }
}

/// The problems of a response, with the rows that cause them.
fn faults<'a>(kind: Kind, problems: &[Problem], rows: &[&'a Row]) -> Faults<'a> {
    let mut named = HashMap::<(Kind, String), Vec<&Row>>::new();
    for row in rows {
        named.entry((kind, row.id.clone())).or_default().push(row);
        if kind == Kind::Instrument {
            let fields = row.fields();
            let assets = ["base", "quote"].iter().filter_map(|name| fields.get(*name)?.as_str());
            for asset in assets.collect::<BTreeSet<_>>() {
                named.entry((Kind::Asset, asset.into())).or_default().push(row);
            }
        }
    }
    let rows_of = |key: &str| {
        // `KIND ID`, `KIND ID FIELD` or `KIND[ID].FIELD`
        let (kind, rest) = key.split_once([' ', '['])?;
        let kind = Kind::named(kind)?;
        let ends = rest.rmatch_indices([' ', ']']).map(|(at, _)| at);
        [rest.len()].into_iter().chain(ends).find_map(|end| named.get(&(kind, rest[..end].into())))
    };
    let mut faults = Vec::new();
    for problem in problems {
        let of_row = |row: &&'a Row| (Some(row.id.as_str()), Fault::at(row.line, problem));
        match rows_of(&problem.key) {
            Some(rows) => faults.extend(rows.iter().map(of_row)),
            None => faults.push((None, Fault::of_file(problem))),
        }
    }
    faults
}
