//! Settings that change between two starts on the same data.

use testkit::rig::{AUTO, Config, Setup};
use testkit::{FixClient, Venue};

/// Restarts with a changed configuration, and logs on as CLIENT1.
fn restart(venue: &mut Venue, change: impl FnOnce(Config) -> Config) -> FixClient {
    venue.kill_9();
    venue.configure(change);
    venue.launch();
    let mut client = venue.connect("CLIENT1");
    client.log_on_with("141=Y|");
    client
}

#[test]
fn an_account_stays_funded_without_its_deposit_line() {
    let (deposit, funded) = ("account[CASH].deposit", "account[CASH].funded");
    let cash = serde_json::json!({"USD": "100"});
    let account = |name| format!("[[account]]\nname = '{name}'\nfirm = 1");
    let credit = account("CREDIT") + "\nfunded = false";
    let setup = Setup::on(AUTO).merge(&credit).merge(&account("CASH"));
    let mut venue = setup.set(deposit, &cash).start();
    let buy =
        |id, account| format!("11={id}|1={account}|55=BTC-USD|54=1|60=NOW|38=10|40=2|44=60000|");

    let mut client = restart(&mut venue, |config| config.remove(deposit));
    client.send("D", &buy("a", "CASH"));
    client.expect("35=8 150=8 58=insufficient balance of the account");
    client.send("D", &buy("b", "CREDIT"));
    client.expect("35=8 150=0");

    let mut client = restart(&mut venue, |config| config.set(funded, false));
    client.send("D", &buy("c", "CASH"));
    client.expect("35=8 150=0");
    assert!(!venue.stderr().contains("1/CASH"), "{}", venue.stderr());

    // The check begins again, and the open order has no cover.
    let mut client = restart(&mut venue, |config| config.set(funded, true));
    client.send("H", "11=c|55=BTC-USD|54=1|");
    client.expect("35=8 150=I 39=4");
}

#[test]
fn the_iceberg_slice_limit_follows_the_configuration() {
    const TEXT: &str = "58=too many iceberg slices: raise MaxFloor or lower OrderQty";
    let iceberg = |id, display| {
        format!("11={id}|55=BTC-USD|54=2|60=NOW|38=1000|40=2|44=60000|59=1|111={display}|")
    };
    let mut venue = Setup::on(AUTO).start();
    let mut client = venue.log_on("CLIENT1");
    client.send("D", &iceberg("a", "0.00001"));
    client.expect(&format!("35=8 150=8 103=99 {TEXT}"));
    client.send("D", &iceberg("b", "0.1"));
    client.expect("35=8 150=0");
    testkit::wait_until("the operator sees the slice size", || {
        crate::wire::operator::operate(&venue, "show orders").0["rows"][0]["displayQty"] == "0.1"
    });
    client.send("G", &(iceberg("c", "0.09999") + "41=b|"));
    client.expect(&format!("35=9 102=99 {TEXT}"));

    let mut client = restart(&mut venue, |config| config.set("limits.iceberg_slices_max", 10));
    client.send("H", "11=b|55=BTC-USD|54=2|");
    client.expect("35=8 150=I 39=4");
    client.send("D", &iceberg("d", "99"));
    client.expect(&format!("35=8 150=8 {TEXT}"));
    client.send("D", &iceberg("e", "100"));
    client.expect("35=8 150=0");
}
