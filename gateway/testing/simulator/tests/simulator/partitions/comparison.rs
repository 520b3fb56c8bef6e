//! Three partitions give the reports, ledger results and rows of one.

use engine::Rules;
use engine::log::simulated::Dice;
use engine_rig::partitions::script::Script;
use engine_rig::reports::{Output, comparable};
use serde_json::Value;
use simulator::partitions::Venue;
use std::collections::BTreeSet;

const TABLES: [&str; 9] = [
    "balances",
    "balances 1/CLIENT1",
    "fees",
    "firms",
    "accounts",
    "orders",
    "positions",
    "holds",
    "instruments",
];

/// The entries before the random ones. They leave the traders little.
const FIRST_ENTRIES: [&str; 7] = [
    "ledger withdrawal 900 USD from=2/CLIENT2 reference=scarce",
    "ledger deposit 900 USD to=1/CLIENT1 reference=card",
    "ledger withdrawal 1900 USD from=1/CLIENT1 reference=spent",
    "reverse deposit 900 USD to=1/CLIENT1 reference=card",
    "ledger withdrawal 10 GOLD from=1/CLIENT1 reference=barred",
    "ledger deposit 900 USD to=1/CLIENT1 reference=paid",
    "ledger deposit 100 USD to=1/CLIENT1 reference=more",
];

/// What members and the operator have seen.
struct Seen {
    reports: Vec<Output>,
    /// Each line with its result.
    results: Vec<(String, Value)>,
    tables: [Vec<Value>; TABLES.len()],
    export: Value,
}

/// The rows of all pages, without what depends on the log.
fn rows(venue: &mut Venue, show: &str, limit: usize) -> Vec<Value> {
    let mut rows = Vec::new();
    let mut after = Some(String::new());
    while let Some(cursor) = after {
        let page = venue.operate_ok(&format!("{show} limit={limit} {cursor}"));
        assert!(page["warnings"].is_null() && page["missing"].is_null(), "{page}");
        rows.extend(page["rows"].as_array().unwrap().iter().cloned());
        after = page["next"].as_str().map(|next| format!("after={next}"));
    }
    let of_log = ["partition", "sequence", "time", "orderId", "webOrderId", "silentSeconds"];
    rows.iter_mut().for_each(|row| {
        row.as_object_mut().unwrap().retain(|name, _| !of_log.contains(&name.as_str()))
    });
    rows.sort_by_key(Value::to_string);
    rows
}

fn random_entry(dice: &mut Dice, step: usize) -> String {
    let amount = 10 * (1 + dice.below(9));
    let asset = ["USD", "USD", "GOLD"][dice.below(3) as usize];
    let mut accounts = ["1/CLIENT1", "2/CLIENT2", "1/CREDIT"];
    accounts.rotate_left(dice.below(3) as usize);
    let [from, to, _] = accounts;
    let kind = match dice.below(8) {
        0..=2 => format!("deposit {amount} {asset} to={to}"),
        3..=5 => format!("withdrawal {amount} {asset} from={from}"),
        6 => format!("transfer {amount} {asset} from={from} to={to}"),
        _ => format!("hold {amount} {asset} from={from}"),
    };
    format!("{kind} reference=r{step}")
}

fn play(rules: &[u16], seed: u64) -> Seen {
    let mut venue = Venue::start_under(rules, seed);
    venue.operate_ok("create account 1/CREDIT funded=false");
    let mut script = Script::new(seed);
    let mut booked = Vec::<String>::new();
    let mut results = Vec::new();
    let mut first_entries = FIRST_ENTRIES.into_iter();
    for step in 0..80 {
        let dice = &mut script.dice;
        let partition = 1 + dice.below(3) as usize % rules.len();
        let earlier = booked.get(dice.below(booked.len() as u64) as usize);
        let line = match (dice.below(10), earlier) {
            _ if first_entries.len() != 0 => first_entries.next().unwrap().into(),
            (0, Some(entry)) => format!("reverse {entry}"),
            (1, Some(entry)) => format!("ledger {entry}"),
            (2, Some(entry)) => format!("ledger {}", entry.replace("0 ", "1 ")),
            _ => format!("ledger {}", random_entry(dice, step)),
        };
        let result = if let Some(entry) = line.strip_prefix("ledger ") {
            let preview = venue.operate(&format!("--partition {partition} --dry-run {line}"));
            let response = venue.operate(&format!("--partition {partition} {line}"));
            assert_eq!(preview["result"], response["result"], "seed {seed}: {line}: {response}");
            booked.extend((response["result"] == "Done").then(|| entry.into()));
            response["result"].clone()
        } else {
            venue.operate(&line)["result"].take()
        };
        results.push((line, result));
        if step >= FIRST_ENTRIES.len() {
            venue.rig.settle();
            script.trade(&mut venue.rig).unwrap();
            venue.rig.settle();
        }
    }
    (1..rules.len()).for_each(|host| drop(venue.rig.events(host)));
    let limit = if rules.len() == 1 { 1000 } else { 3 };
    Seen {
        reports: Output::all(&venue.rig.events(0)),
        results,
        tables: TABLES.map(|name| rows(&mut venue, &format!("--partition all show {name}"), limit)),
        export: venue.operate_ok("--partition all export")["data"]["balance"].take(),
    }
}

#[test]
fn three_partitions_trade_and_book_like_one() {
    let mut kinds = BTreeSet::new();
    for seed in crate::seeds(60) {
        let rules = [Rules::NEWEST, Rules::OLDEST_SERVED][seed as usize % 2].version() as u16;
        let one = play(&[rules], seed);
        let three = play(&[rules; 3], seed);
        for (expected, found) in one.results.iter().zip(&three.results) {
            assert_eq!(expected, found, "seed {seed}");
            kinds.insert(found.1.as_str().unwrap().to_owned());
        }
        let found = comparable(&three.reports);
        for (stream, expected) in comparable(&one.reports) {
            assert_eq!(expected, found[&stream], "seed {seed}");
        }
        for (expected, found) in one.tables.iter().zip(&three.tables) {
            assert_eq!(expected, found, "seed {seed}");
        }
        assert_eq!(one.export, three.export, "seed {seed}");
    }
    for kind in ["Done", "InDebt", "InsufficientBalance", "AlreadyBooked", "ReferenceReused"] {
        assert!(kinds.contains(kind), "{kinds:?}");
    }
}
