//! The admin services of several partitions, on the engine's deterministic rig.

mod administration;
mod comparison;
mod debits;
mod in_force;
mod ledger;
mod placement;
mod reopenings;
mod restores;
mod restrictions;

use engine_rig::commands::order;
use engine_rig::reports::Output;
use sbe_schemas::header::fill_text;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Decimal8Null, OrdType, Side, TimeInForce};
use serde_json::Value;
use simulator::partitions::Venue;

/// Cuts the link of a host, and waits until both sides know.
fn cut(venue: &mut Venue, host: usize) {
    venue.rig.is_cut[host] = true;
    venue.rig.run(1100);
}

#[track_caller]
fn run_all(venue: &mut Venue, commands: &[&str]) {
    for command in commands {
        venue.operate_ok(command);
    }
}

/// Sends an order such as `buy 5 ONE @ 100` or `buy 5 ONE @ close`. Returns its last report.
fn enter(venue: &mut Venue, session: u32, terms: &str) -> Output {
    let [side, qty, symbol, "@", price] = terms.split(' ').collect::<Vec<_>>()[..] else {
        panic!("{terms}");
    };
    let side = if side == "buy" { Side::Buy } else { Side::Sell };
    let symbol = fill_text(symbol.as_bytes()).unwrap();
    let instrument = venue.rig.engine(0).find_instrument(&symbol).unwrap().number().into();
    // A restore logs sessions out.
    if venue.rig.engine(0).sessions()[session as usize - 1].bound.is_none() {
        venue.rig.hosts[0].heads[session as usize] = None;
    }
    let head = venue.rig.next(0, session).unwrap();
    let id = venue.rig.now.to_string();
    let new = match price {
        "close" => j::NewOrder {
            ord_type: OrdType::Market.into(),
            time_in_force: TimeInForce::AtTheClose.into(),
            price: Decimal8Null::NULL,
            ..order(head, &id, side, qty, "0")
        },
        _ => order(head, &id, side, qty, price),
    };
    venue.rig.send(0, &j::NewOrder { instrument, ..new });
    venue.rig.run(100);
    let mut reports = Output::all(&venue.rig.events(0));
    let is_own = |report: &Output| [report.get("clOrdId"), report.get("refId")].contains(&&*id);
    let last = reports.iter().rposition(is_own);
    let kinds = Vec::from_iter(reports.iter().map(|it| it.kind().to_owned()));
    reports.swap_remove(last.unwrap_or_else(|| panic!("no report of {terms} among {kinds:?}")))
}

fn is_accepted(venue: &mut Venue, session: u32, symbol: &str) -> bool {
    enter(venue, session, &format!("buy 1 {symbol} @ 10")).kind() == "ExecutionReportNew"
}

/// The USD of 1/CLIENT1 in each partition.
fn placed(venue: &mut Venue) -> Vec<i64> {
    let partitions = 1..=venue.rig.hosts.len();
    let in_partition = |number| {
        let table = venue.operate_ok(&format!("--partition {number} show balances 1/CLIENT1"));
        let row = table["rows"].as_array().unwrap().iter().find(|row| row["asset"] == "USD");
        row.map_or(0, |row| row["balance"].as_str().unwrap().parse().unwrap())
    };
    partitions.map(in_partition).collect()
}

/// The partitions that have the effect of a command, and those that lack it.
fn outcomes(response: &Value) -> [Vec<u64>; 2] {
    let all = response["partitions"].as_array().unwrap_or_else(|| panic!("{response}"));
    [true, false].map(|applied| {
        all.iter()
            .filter(|it| it["applied"] == applied)
            .filter_map(|it| it["partition"].as_u64())
            .collect()
    })
}

#[track_caller]
fn assert_rejected(venue: &mut Venue, command: &str, cause: &str) {
    let response = venue.operate(command);
    assert!(
        response["ok"] == false && response.to_string().contains(cause),
        "{command}: {response}"
    );
}
