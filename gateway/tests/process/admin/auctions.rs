//! Extended auctions, and the setting that makes them wait for the operator.

use super::*;
use testkit::wait_until;

const SETTING: &str = "auctions_wait_for_operator";

/// Lets ACME's opening auction cross 20 % above its range. Returns the warning of `phase`.
fn open_after_a_gap(venue: &Venue) -> String {
    venue.operate_ok("set instrument ACME protection_bps=500 volatility_auction_ms=20");
    venue.operate_ok("reference ACME 100");
    venue.operate_ok("phase ACME opening-auction");
    for (session, side) in [("CLIENT1", "1"), ("CLIENT2", "2")] {
        let mut client = venue.log_on(session);
        client.send("D", &format!("11=gap|55=ACME|54={side}|60=NOW|38=1|40=2|44=125|59=1|"));
        client.expect("35=8 150=0 11=gap");
    }
    venue.operate_ok("phase ACME continuous")["warnings"][0].as_str().unwrap_or_default().into()
}

fn acme(venue: &Venue) -> Value {
    let table = venue.operate_ok("show instruments");
    table["rows"].as_array().unwrap().iter().find(|row| row["symbol"] == "ACME").unwrap().clone()
}

fn await_continuous_trading(venue: &Venue) {
    wait_until("ACME has opened", || acme(venue)["phase"] == "Continuous");
    assert!(venue.operate_ok("show orders")["rows"].as_array().unwrap().is_empty());
}

#[test]
fn by_default_an_auction_outside_its_range_ends_without_the_operator() {
    let venue = start();
    open_after_a_gap(&venue);
    await_continuous_trading(&venue);
}

#[test]
fn the_file_can_make_it_wait_and_a_command_lets_it_end() {
    // A slow restart must not count as an outage, which would begin a reopening call.
    let setup = small(URING).set("venue.outage_ms", 3_600_000);
    let mut venue = setup.set(&format!("venue.{SETTING}"), true).start();
    assert_eq!(
        open_after_a_gap(&venue),
        "the auction of ACME is extended, because 125 is outside its range; `uncross ACME 125` \
         releases it"
    );
    restart(&mut venue);
    assert_eq!(venue.operate_ok("get venue")["data"][SETTING], true);
    assert_eq!(acme(&venue)["extendedPrice"], "125");
    assert_eq!(venue.operate(&format!("set venue {SETTING}=perhaps"))["ok"], false);

    venue.operate_ok(&format!("set venue {SETTING}=false"));
    await_continuous_trading(&venue);
    restart(&mut venue);
    assert_eq!(venue.operate_ok("get venue")["data"][SETTING], false);
}
