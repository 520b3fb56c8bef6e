//! A venue that relies on the defaults of release 0.7.0 starts with its unedited file, and gets
//! today's.

use super::{replay_as_recorded, unpack};
use serde_json::Value;
use testkit::wait_until;

#[test]
fn a_venue_of_0_7_0_gets_todays_defaults_and_keeps_what_it_has_stated() {
    let mut venue = unpack("defaults-9965fa34", ".");
    let groups = [0, 1, 2].map(|line| venue.group(line).to_string());
    let [a, b, snapshot] = &groups;
    let feed = format!(
        "[feed]\na = '{a}'\nb = '{b}'\nsnapshot = '{snapshot}'\ninterface = '127.0.0.1'\nttl = 0"
    );
    venue.configure(|config| config.merge(&feed));
    replay_as_recorded(&venue);
    venue.launch();

    // The session that has left the file has lost its bid, and the other member has time to cancel.
    let orders = venue.operate_ok("show orders")["rows"].take();
    assert_eq!(orders.as_array().unwrap().len(), 1, "{orders}");
    assert_eq!(venue.operate_ok("status")["rows"][0]["recovery"], "outage");
    assert!(venue.log().contains("the 1 open orders of session LEFT"), "{}", venue.log());

    let funded = |id: &str| venue.operate(&format!("get account {id}"))["data"]["funded"].take();
    wait_until("the last account is decided", || funded("2/IMPLICIT") != Value::Null);
    let accounts = ["1/IDLE", "2/IMPLICIT", "1/BUSY", "1/CREDIT"];
    assert_eq!(accounts.map(funded), [true, true, false, false]);
    assert!(
        venue.stderr().contains("can sell what they do not have: LONE\n"),
        "{}",
        venue.stderr()
    );

    // What it has already stops no edit, but it gets no worse.
    venue.operate_ok("set firm 1 open_notional_max=5000");
    venue.operate_ok("suspend session LONE");
    venue.operate_ok("activate session LONE");
    let listing = |quote| {
        let fields = format!("base=SOL quote={quote} tick=1 lot=1 quantity_max=9");
        venue.operate(&format!("create instrument SOL-{quote} {fields}"))["ok"].take()
    };
    assert_eq!(["USD", "EUR"].map(listing), [true, false]);

    let entries = |venue: &testkit::Venue| {
        venue.operate_ok("audit").to_string().matches("apply-defaults").count()
    };
    assert_eq!(entries(&venue), 4);
    venue.stop();
    venue.launch_and_reopen();
    assert_eq!(entries(&venue), 4);

    // No table can have what the session without an account trades.
    let omits_balances = |venue: &testkit::Venue| {
        String::from_utf8(venue.run("operate --data data export").stderr).unwrap().contains("lacks")
    };
    assert!(!omits_balances(&venue));
    let mut lone = venue.connect("LONE");
    lone.log_on_with("141=Y|");
    lone.send("D", "11=a|55=BTC-USD|54=2|38=1|40=2|44=5|60=NOW|");
    lone.expect_skipping("35=8 150=F");
    wait_until("the export warns", || omits_balances(&venue));

    venue.stop();
    venue.configure(|it| it.set("session[LONE].firm", 1).set("session[LONE].account", "IDLE"));
    venue.launch();
    assert!(!venue.log().contains("have no account"), "{}", venue.log());
}
