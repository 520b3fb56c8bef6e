//! `portcullis operate apply` of a file that exceeds one request: sends its tables in parts, each
//! after those that it refers to.

use super::{OperateArgs, caller, fail, input};
use admin::balance::Balance;
use admin::client::send_local;
use admin::command::Command;
use admin::properties::Property;
use admin::request::{Operation, Request};
use admin::{Fields, Kind, Response};
use anyhow::{Context, ensure};
use config::planning::export::{PART_OF_EXPORT, is_export};
use serde_json::json;
use service::credentials::entities_mut;
use std::process::ExitCode;

/// The tables that can be many, in the order in which they are sent, and how many a part has.
const LISTS: [(&str, usize); 6] = [
    (Kind::Instrument.table(), 5000),
    (Kind::Firm.table(), 5000),
    (Kind::Account.table(), 2000),
    // Passwords are hashed slowly.
    (Kind::Session.table(), 100),
    (Kind::ApiKey.table(), 2000),
    (Balance::TABLE, 5000),
];
const FIRMS: usize = 1;

/// Some tables of a file, as text.
#[derive(Default)]
struct Part {
    text: String,
    tables: usize,
    /// The line of the first.
    line: usize,
}

/// What a part leaves to a later one, because it would stop the parts in between.
#[derive(Clone, Copy)]
enum Deferred {
    Nothing,
    /// A closed firm takes no new account.
    FirmStatus,
    /// The schedule names instruments, and no balance is set under an approval limit.
    ScheduleAndApprovals,
}

pub(super) fn apply(args: &OperateArgs, text: &str) -> anyhow::Result<ExitCode> {
    ensure!(!args.dry_run, "a file that exceeds 16 MiB is applied in parts, and has no dry run");
    let (settings, lists) = split(text);
    let listed = lists.iter().enumerate().flat_map(|(at, parts)| {
        let deferred = if at == FIRMS { Deferred::FirmStatus } else { Deferred::Nothing };
        parts.iter().map(move |part| (part, deferred))
    });
    let again = lists[FIRMS].iter().chain([&settings]).map(|part| (part, Deferred::Nothing));
    let first = [(&settings, Deferred::ScheduleAndApprovals)];
    let all = Vec::from_iter(first.into_iter().chain(listed).chain(again));
    all.iter().try_for_each(|(part, deferred)| part.tables(*deferred).map(drop))?;
    let is_export = is_export(&settings.tables(Deferred::Nothing)?);
    let mut changes = 0;
    let mut warnings = Vec::new();
    for (number, (part, deferred)) in (1..).zip(&all) {
        let id = args.request_id.as_ref().map(|id| format!("{id}.{number}"));
        let mut tables = part.tables(*deferred)?;
        if is_export {
            tables.insert(PART_OF_EXPORT.into(), true.into());
        }
        let operation = Operation::Command(Command::Apply(tables));
        let mut reply = send_local(&args.data, &Request::new(id, caller(), operation));
        if reply["ok"] != true {
            eprintln!(
                "portcullis: part {number} of {} has failed; run the command again to continue",
                all.len()
            );
            reply.as_object_mut().and_then(|reply| reply.remove("request_id"));
            return Ok(fail(args, &reply));
        }
        let response: Response = serde_json::from_value(reply)?;
        changes += response.changes.len() + response.changes_omitted;
        warnings.extend(response.warnings.iter().map(|it| format!("part {number}: {it}")));
    }
    if args.json {
        let done = Response::of(sbe_schemas::types::AdminResult::Done);
        println!("{}", json!(Response { changes_omitted: changes, warnings, ..done }));
    } else {
        warnings.iter().for_each(|warning| eprintln!("portcullis: warning: {warning}"));
        println!("done: {changes} changes in {} parts", all.len());
    }
    Ok(ExitCode::SUCCESS)
}

/// The parts of each of [`LISTS`], and all other tables.
fn split(text: &str) -> (Part, [Vec<Part>; LISTS.len()]) {
    let mut settings = Part::default();
    let mut lists = LISTS.map(|_| Vec::<Part>::new());
    let mut current = None;
    for (number, line) in (1..).zip(text.split_inclusive('\n')) {
        let header = line.split('#').next().unwrap_or_default().trim();
        if let Some(name) = header.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')) {
            let mut path = name.trim_matches(['[', ']']).split('.').map(str::trim);
            current = path.next().and_then(|name| LISTS.iter().position(|(it, _)| *it == name));
            if let Some(at) = current.filter(|at| path.next().is_none() || lists[*at].is_empty()) {
                if lists[at].last().is_none_or(|part| part.tables == LISTS[at].1) {
                    lists[at].push(Part { line: number, ..Part::default() });
                }
                lists[at].last_mut().expect("it was added").tables += 1;
            }
        }
        current.and_then(|at| lists[at].last_mut()).unwrap_or(&mut settings).text += line;
    }
    (settings, lists)
}

impl Part {
    fn tables(&self, deferred: Deferred) -> anyhow::Result<Fields> {
        let place = || match self.line {
            0 => "among the tables without a list of their own".into(),
            line => format!("in the tables that begin at line {line}"),
        };
        let mut tables = input::parse_tables(&self.text).with_context(place)?;
        match deferred {
            Deferred::Nothing => {}
            Deferred::FirmStatus => {
                entities_mut(&mut tables, Kind::Firm).for_each(|firm| _ = firm.remove("status"));
            }
            Deferred::ScheduleAndApprovals => {
                tables.remove(Kind::Schedule.table());
                for asset in entities_mut(&mut tables, Kind::Asset) {
                    asset.retain(|name, _| !Property::Approval.is_of(Kind::Asset, name));
                }
            }
        }
        Ok(tables)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_stays_with_its_own_tables_wherever_it_stands() {
        let account = "[[account]] # one\nname = 'A'\n[account.deposit]\nUSD = '1'\n";
        let asset = "[[asset]]\nname = 'USD'\napproval_above = '5'\n";
        let text = format!("schedule = []\n{}{asset}{account}", account.repeat(2000));
        let (settings, lists) = split(&text);
        assert_eq!(lists.each_ref().map(Vec::len), [0, 0, 2, 0, 0, 0]);
        assert_eq!((&*lists[2][1].text, lists[2][1].line), (account, 8005));
        let first = settings.tables(Deferred::ScheduleAndApprovals).unwrap();
        assert_eq!(json!(first), json!({"asset": [{"name": "USD"}]}));
    }
}
