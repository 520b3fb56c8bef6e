//! Reads the output of `listen --dbn` with Databento's own library: its books equal those of
//! `listen`.

use serde_json::{Value, json};
use std::path::Path;
use std::process::Command;
use testkit::python;
use testkit::rig::{MIO, Setup};

/// Books and trades that the library finds in a file.
fn read(python: &Path, file: &Path) -> Value {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/process/wire/dbn.py");
    let output = Command::new(python).arg(script).arg(file).output().unwrap();
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{errors}");
    serde_json::from_slice(&output.stdout).unwrap()
}

/// A decimal of the feed in units of 10⁻⁹.
fn nanos(decimal: &Value) -> i64 {
    codecs::fix::decimal::parse(decimal.as_str().unwrap().as_bytes()).unwrap() * 10
}

/// Orders that `listen --orders` has printed, in the format of the script. The lot of ACME is 1.
fn orders(lines: &[Value]) -> Vec<Value> {
    let orders = lines.iter().filter(|line| line["type"] == "order");
    let mut orders: Vec<Value> = orders
        .map(|line| {
            let side = if line["side"] == "buy" { "B" } else { "A" };
            let size = nanos(&line["qty"]) / 1_000_000_000;
            json!([line["symbol"], line["orderId"], side, nanos(&line["price"]), size])
        })
        .collect();
    orders.sort_by_key(Value::to_string);
    orders
}

fn sorted(orders: &Value) -> Vec<Value> {
    let mut orders = orders.as_array().unwrap().clone();
    orders.sort_by_key(Value::to_string);
    orders
}

#[test]
#[ignore = "full tier: Databento's library"]
fn a_dbn_file_is_consistent_across_a_gap_that_is_repaired() {
    let Some(python) = python(&["databento-dbn"]) else { return };
    let venue = Setup::on(MIO).set("feed.unicast_leases_max", 1);
    let mut venue = venue.set("feed.replay", testkit::free_address()).start();
    let file = venue.directory().join("gap.dbn");
    let mut client = venue.log_on("CLIENT1");
    for name in ["gone", "stays"] {
        client.order(name, "1", "1", "10");
        client.expect("35=8 150=0");
    }
    let arguments = ["--lease", "--replay", venue.replay(), "--orders", "--print", "--dbn"];
    let mut listener = venue.listen(&[&arguments[..], &[file.to_str().unwrap()]].concat());
    listener.wait_until_live("ACME");
    // The restart ends the lease, and the paused listener cannot renew it.
    listener.signal("STOP");
    venue.kill_9();
    venue.launch();
    let mut client = venue.reconnect(&client);
    client.send("F", "41=gone|11=cancel|55=ACME|54=1|60=NOW|");
    let gone = client.expect("35=8 150=4");
    venue.operate_ok("show firms");
    listener.signal("CONT");
    listener.wait_for_order("OrderDelete", gone.get("37").unwrap());
    assert!(listener.has(|line| line["type"] == "state" && line["state"] == "stale"));
    let lines = listener.finish();
    assert_eq!(orders(&lines).len(), 1);
    assert_eq!(sorted(&read(&python, &file)["orders"]), orders(&lines));
}

#[test]
#[ignore = "full tier: Databento's library"]
fn a_dbn_file_has_the_books_and_trades_of_the_feed() {
    let Some(python) = python(&["databento-dbn"]) else { return };
    let venue = Setup::on(MIO).set("feed.replay", "127.0.0.1:0").start();
    let file = |name: &str| {
        let name = format!("{name}-{}.dbn", std::process::id());
        Path::new(env!("CARGO_TARGET_TMPDIR")).join(name)
    };
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    for (n, price) in ["10", "9.5", "9"].iter().enumerate() {
        a.order(&format!("bid{n}"), "1", "40", price);
        a.expect(&format!("35=8 150=0 11=bid{n}"));
    }
    // One listener joins late, after the first snapshot, and then receives every message.
    let late = file("late");
    let mut listener = venue.listen(&["--dbn", late.to_str().unwrap(), "--orders", "--print"]);
    listener.wait_until_live("ACME");
    // One order trades in full and the next in part; one is reduced, and one is cancelled.
    b.order("ask", "2", "50", "9.5");
    b.expect("35=8 150=0 11=ask");
    b.expect("35=8 150=F 32=40");
    b.expect("35=8 150=F 32=10");
    b.order("rest", "2", "7", "11");
    b.expect("35=8 150=0 11=rest");
    b.send("G", "41=rest|11=less|55=ACME|54=2|60=NOW|38=5|40=2|44=11|");
    b.expect("35=8 150=5 11=less");
    a.expect("35=8 150=F 11=bid0");
    a.expect("35=8 150=F 11=bid1");
    a.send("F", "41=bid2|11=gone|55=ACME|54=1|60=NOW|");
    let gone = a.expect("35=8 150=4 41=bid2");
    let gone = gone.get("37").unwrap();

    let whole = file("whole");
    let arguments = ["--replay", venue.replay(), "--tcp", "--dbn", whole.to_str().unwrap()];
    let mut by_tcp = venue.listen(&[&arguments[..], &["--orders", "--print"]].concat());
    by_tcp.wait_for_order("OrderDelete", gone);
    let lines = by_tcp.finish();
    let reported = read(&python, &whole);
    assert_eq!(sorted(&reported["orders"]), orders(&lines));
    assert_eq!(orders(&lines).len(), 2, "{lines:?}");
    let trades =
        json!([["ACME", "A", 10_000_000_000_i64, 40], ["ACME", "A", 9_500_000_000_i64, 10]]);
    assert_eq!(reported["trades"], trades);

    listener.wait_for_order("OrderDelete", gone);
    let lines = listener.finish();
    let reported = read(&python, &late);
    assert_eq!(sorted(&reported["orders"]), orders(&lines));
    assert_eq!(reported["trades"], trades, "it has joined before them");
    [whole, late].iter().for_each(|file| std::fs::remove_file(file).unwrap());
}

#[test]
#[ignore = "full tier: Databento's library"]
fn a_dbn_file_keeps_its_book_when_the_lot_changes() {
    let Some(python) = python(&["databento-dbn"]) else { return };
    let venue = Setup::on(MIO).start();
    let file = venue.directory().join("lot.dbn");
    let mut listener = venue.listen(&["--print", "--dbn", file.to_str().unwrap()]);
    listener.wait_until_live("ACME");
    let mut client = venue.log_on("CLIENT1");
    let stays = ["gone", "stays"].map(|name| {
        client.order(name, "1", "50", "10");
        client.expect("35=8 150=0").number("37")
    })[1];
    venue.operate_ok("set instrument ACME lot=10");
    client.send("F", "41=gone|11=cancel|55=ACME|54=1|60=NOW|");
    let gone = client.expect_skipping("35=8 150=4");
    listener.wait_for_order("OrderDelete", gone.get("37").unwrap());
    listener.finish();
    assert_eq!(
        read(&python, &file)["orders"],
        json!([["ACME", stays, "B", 10_000_000_000_u64, 5]])
    );
}

#[test]
fn a_dbn_file_replays_across_a_rename() {
    let venue = Setup::on(MIO).start();
    let file = venue.directory().join("rename.dbn");
    let mut listener = venue.listen(&["--print", "--dbn", file.to_str().unwrap()]);
    listener.wait_until_live("ACME");
    let (mut buyer, mut seller) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    buyer.order("bid", "1", "50", "10");
    let bid = buyer.expect("35=8 150=0");
    venue.operate_ok("set instrument ACME symbol=NEW");
    seller.send("D", "11=ask|55=NEW|54=2|60=NOW|38=10|40=2|44=10|");
    listener.wait_for_order("OrderExecute", bid.get("37").unwrap());
    listener.finish();

    let mut replay = Command::new(testkit::program());
    let output = replay.args(["sandbox", "--verify", "--replay"]).arg(&file).output().unwrap();
    let report = String::from_utf8_lossy(&output.stdout);
    assert!(output.status.success() && report.contains("1 of 1 fills"), "{output:?}");
}
