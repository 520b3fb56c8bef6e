//! Administration through `portcullis operate` (docs/administration.md).

mod approvals;
mod asset_names;
mod auctions;
mod bounds;
mod capacity;
mod cluster;
mod commands;
mod effects;
mod exports;
mod files;
mod funding;
mod hazards;
mod help;
mod import;
mod journal;
mod lifecycle;
mod markets;
mod money;
mod outdated_fields;
mod outlook;
mod refusals;
mod renames;
mod restrictions;
mod schedule;
mod session_accounts;

use crate::kill::venue::small;
use serde_json::Value;
use std::process::{Command, Output};
use testkit::rig::URING;
use testkit::{FixClient, Venue, program};

const WIDGET: &str = "instrument WIDGET tick=0.01 lot=1 quantity_max=100 price_max=100";

fn start() -> Venue {
    small(URING)
        .set("host.secrets_key", "text:0123456789abcdef0123456789abcdef")
        .set("feed.replay", "127.0.0.1:0")
        .set("limits.orders_max", 1000)
        .set("host.snapshot_commands", 40)
        .start()
}

fn restart(venue: &mut Venue) {
    venue.kill_9();
    venue.launch();
}

fn run(host: &Venue, command_line: &str) -> Output {
    Command::new(program())
        .args(["operate", "--data"])
        .arg(host.data())
        .args(command_line.split(' '))
        .output()
        .unwrap()
}

fn response(host: &Venue, command_line: &str) -> Value {
    serde_json::from_slice(&run(host, &format!("--json {command_line}")).stdout).unwrap()
}

#[track_caller]
fn done(host: &Venue, command_line: &str) -> Value {
    let response = response(host, command_line);
    assert_eq!(response["ok"], true, "{command_line}: {response}");
    response
}

#[track_caller]
fn rejected(host: &Venue, command_line: &str, reason: &str) -> Value {
    let response = response(host, command_line);
    assert!(
        response["outcome"] == "rejected" && response.to_string().contains(reason),
        "{command_line}: {response}"
    );
    response
}

#[track_caller]
fn get(host: &Venue, entity: &str) -> Value {
    done(host, &format!("get {entity}"))["data"].take()
}

/// Firm 70 with the account 70/MAIN, 1000 USD, and the session NEW with the password "new".
fn onboard(host: &Venue) {
    done(host, "create firm 70");
    done(host, "create account 70/MAIN");
    done(host, "create session NEW firm=70 account=MAIN password=text:new");
    done(host, "ledger deposit 1000 USD to=70/MAIN reference=first");
}

/// Balance and reserved amount of that account.
fn funds(host: &Venue) -> [String; 2] {
    let rows = &done(host, "show balances 70/MAIN")["rows"];
    ["balance", "reserved"].map(|column| rows[0][column].as_str().unwrap_or("0").to_owned())
}

fn log_on(address: &str, comp_id: &str, password: &str) -> Option<FixClient> {
    let mut client = FixClient::connect(address, comp_id);
    client.send("A", &format!("98=0|108=30|141=Y|554={password}|"));
    client.next_in = 2;
    client.read_message()?.has("35=A").then_some(client)
}

/// Whether a bid for 1 at this price is accepted.
fn bids(client: &mut FixClient, symbol: &str, price: &str) -> bool {
    let id = testkit::fix::now_ns();
    client.send("D", &format!("11={id}|55={symbol}|54=1|60=NOW|38=1|40=2|44={price}|59=1|"));
    client.expect_skipping(&format!("35=8 11={id}")).has("150=0")
}
