//! Venues of two partitions, as real processes. The second has ACME.

mod administration;
mod drop_copy;
mod market_data;
mod monitoring;
mod one_account;
mod rebalancing;
mod recovery;
mod restores;
mod routed;
mod supervisor;
mod transfers;

use serde_json::Value;
use testkit::rig::partitions::{await_link, first, second};
use testkit::rig::{Cable, Setup};
use testkit::{FixClient, Venue};

/// Logs on with new sequence numbers.
fn log_on(address: &str, comp_id: &str) -> FixClient {
    let mut client = FixClient::connect(address, comp_id);
    client.log_on_with("141=Y|");
    client
}

fn bid(name: &str, symbol: &str) -> String {
    format!("11={name}|21=1|55={symbol}|54=1|60=NOW|38=1|40=2|44=10|59=1|")
}

fn recovery_of(venue: &Venue) -> Value {
    venue.operate_ok("status")["rows"][0]["recovery"].clone()
}

/// Partition 1 and 2, linked by a cable.
fn start(setup: &Setup) -> (Venue, Venue, Cable) {
    let mut one = first(setup);
    one.launch();
    let cable = Cable::to(one.log_stream());
    let mut two = second(setup, std::slice::from_ref(&cable.address));
    two.launch();
    await_link(&one, true);
    (one, two, cable)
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
fn assert_rejected(venue: &Venue, command: &str, cause: &str) {
    let response = venue.operate(command);
    assert!(
        response["ok"] == false && response.to_string().contains(cause),
        "{command}: {response}"
    );
}
