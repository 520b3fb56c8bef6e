//! A venue that relies on the defaults of an earlier release starts with its unedited file, and gets
//! today's.

use super::{replay_as_recorded, unpack};
use serde_json::{Value, json};
use testkit::rig::Config;
use testkit::{Venue, wait_until};

fn launch(fixture: &str, edit: impl FnOnce(Config) -> Config) -> Venue {
    let mut venue = unpack(fixture, ".");
    let groups = [0, 1, 2].map(|line| venue.group(line).to_string());
    let [a, b, snapshot] = &groups;
    let feed = format!(
        "[feed]\na = '{a}'\nb = '{b}'\nsnapshot = '{snapshot}'\ninterface = '127.0.0.1'\nttl = 0"
    );
    venue.configure(|config| edit(config.merge(&feed)));
    replay_as_recorded(&venue);
    venue.launch();
    venue
}

fn funded(venue: &Venue, id: &str) -> Value {
    venue.operate(&format!("get account {id}"))["data"]["funded"].take()
}

fn audit_entries(venue: &Venue) -> usize {
    venue.operate_ok("audit").to_string().matches("apply-defaults").count()
}

#[track_caller]
fn assert_cannot_sell(venue: &Venue, comp_id: &str) {
    let mut seller = venue.connect(comp_id);
    seller.log_on_with("141=Y|");
    seller.send("D", "11=short|55=BTC-USD|54=2|38=1|40=2|44=5|60=NOW|");
    seller.expect_skipping("35=8 150=8 11=short 58=insufficient balance of the account");
}

#[test]
fn a_venue_of_0_8_0_takes_back_the_credit_that_it_has_granted_by_itself() {
    let stated = |file: Config| file.set("instrument[ETH-BTC].band_action", "reject");
    let mut venue = launch("credit-3785b1d2", stated);
    wait_until("the venue's credit has ended", || funded(&venue, "1/BUSY") == true);
    assert_eq!(["1/CREDIT", "1/GRANTED"].map(|id| funded(&venue, id)), [false, false]);
    assert_eq!(venue.operate_ok("show orders")["rows"], json!([]));
    venue.operate_ok("reopen");
    ["BUSY", "LONE"].into_iter().for_each(|comp_id| assert_cannot_sell(&venue, comp_id));
    let action = |venue: &Venue, symbol| {
        venue.operate_ok(&format!("get instrument {symbol}"))["data"]["band_action"].take()
    };
    assert_eq!(["BTC-USD", "ETH-BTC"].map(|it| action(&venue, it)), ["auction", "reject"]);

    // What an operator states from now on stays.
    venue.operate_ok("set account 1/BUSY funded=false");
    venue.operate_ok("set instrument BTC-USD band_action=reject");
    let entries = audit_entries(&venue);
    venue.stop();
    venue.launch_and_reopen();
    assert_eq!(audit_entries(&venue), entries);
    assert_eq!(
        [funded(&venue, "1/BUSY"), action(&venue, "BTC-USD")],
        [json!(false), json!("reject")]
    );
}

#[test]
fn a_venue_of_0_7_0_gets_todays_defaults_and_keeps_what_it_has_stated() {
    let mut venue = launch("defaults-9965fa34", |file| file);

    // The session that has left the file has lost its bid, and the other member has time to cancel.
    assert_eq!(venue.operate_ok("status")["rows"][0]["recovery"], "outage");
    assert!(venue.log().contains("the 1 open orders of session LEFT"), "{}", venue.log());

    wait_until("the last entry is logged", || audit_entries(&venue) == 5);
    let accounts = ["1/IDLE", "2/IMPLICIT", "1/BUSY", "1/CREDIT"];
    assert_eq!(accounts.map(|id| funded(&venue, id)), [true, true, true, false]);
    assert_eq!(venue.operate_ok("show orders")["rows"], json!([]));
    assert!(venue.stderr().contains("no instrument with assets: LONE\n"), "{}", venue.stderr());

    // What it has already stops no edit, but it gets no worse.
    venue.operate_ok("set firm 1 open_notional_max=5000");
    venue.operate_ok("suspend session LONE");
    venue.operate_ok("activate session LONE");
    let listing = |quote| {
        let fields = format!("base=SOL quote={quote} tick=1 lot=1 quantity_max=9");
        venue.operate(&format!("create instrument SOL-{quote} {fields}"))["ok"].take()
    };
    assert_eq!(["USD", "EUR"].map(listing), [true, false]);

    venue.stop();
    venue.launch_and_reopen();
    assert_eq!(audit_entries(&venue), 5);
    assert_cannot_sell(&venue, "LONE");

    venue.stop();
    venue.configure(|it| it.set("session[LONE].firm", 1).set("session[LONE].account", "IDLE"));
    venue.launch();
    assert!(!venue.log().contains("have no account"), "{}", venue.log());
}
