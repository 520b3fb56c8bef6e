//! The ledger covers the whole account. The simulator has the other cases.

use super::{bid, log_on, start};
use serde_json::json;
use testkit::Venue;
use testkit::rig::{Setup, URING, command, output};

fn setup() -> Setup {
    Setup::on(URING).set("instrument[ETH-USD].partition", 2)
}

fn run_all(venue: &Venue, commands: &[&str]) {
    commands.iter().for_each(|command| drop(venue.operate_ok(command)));
}

#[test]
fn a_bust_and_an_approval_fetch_their_funds_and_a_chargeback_stops_orders() {
    let (one, two, _cable) = start(&setup());
    let card = "deposit 30 USD to=1/ANN reference=card";
    run_all(
        &one,
        &[
            "create account 1/ANN shared=true",
            &format!("ledger {card}"),
            "ledger transfer 30 USD from=1/ANN to_partition=2 reference=a",
            "ledger transfer 1 ETH from=2/CLIENT2 to_partition=2 reference=b",
        ],
    );
    let [mut buyer, mut seller] = ["CLIENT1", "CLIENT2"].map(|name| log_on(one.address(), name));
    buyer.send("D", &(bid("a", "ETH-USD") + "1=ANN|"));
    buyer.expect("150=0");
    seller.send("D", &bid("a", "ETH-USD").replace("54=1", "54=2"));
    let trade = buyer.expect("150=F").number("527");
    two.operate_ok("ledger transfer 1 ETH from=1/ANN to_partition=1 reference=c");
    let effect = |command: &str| {
        one.operate_ok(&format!("--dry-run {command}"))["data"]["effects"][0].to_string()
    };
    assert!(effect(&format!("bust {trade}")).contains("1/ANN bought 1 ETH-USD"));
    one.operate_ok(&format!("bust {trade}"));
    // All of that money is in partition 2.
    let withdrawal = effect("ledger withdrawal 12 USD from=1/ANN reference=dry");
    assert!(withdrawal.contains("1/ANN would have 18 USD, with 18 available"), "{withdrawal}");

    one.operate_ok(&format!("reverse {card}"));
    buyer.send("D", &(bid("b", "ETH-USD") + "1=ANN|"));
    assert!(buyer.expect_skipping("11=b").has("150=8"));

    two.operate_ok("ledger deposit 50 USD to=1/ANN reference=wire");
    one.operate_ok("set asset USD approval_above=40");
    let waiting = one.operate("--request-id out ledger withdrawal 50 USD from=1/ANN reference=out");
    one.operate_ok("ledger transfer 40 USD from=1/ANN to_partition=2 reference=d");
    let result = || one.operate_ok("get request out")["data"]["result"].take();
    assert_eq!(result(), "ApprovalPending");
    let approve = format!("operate --data data approve {}", waiting["data"]["approvals"][0]);
    let mut other = command(testkit::program());
    other.args(approve.split(' ')).env("SUDO_USER", "second").current_dir(one.directory());
    assert!(output(&mut other).status.success());
    assert_eq!(result(), "Done");
    assert_eq!(one.operate_ok("--partition all show balances 1/ANN")["rows"], json!([]));
}

#[test]
fn a_reversal_cancels_in_every_partition_but_only_if_the_venue_lacks_the_funds() {
    for booked_in_first in [true, false] {
        let (one, two, _cable) = start(&setup());
        one.operate_ok("create account 1/ANN shared=true");
        let [covered, uncovered] =
            ["a", "b"].map(|it| format!("deposit 30 USD to=1/ANN reference={it}"));
        let (home, other) = if booked_in_first { (&one, 2) } else { (&two, 1) };
        home.operate_ok(&format!("ledger {covered}"));
        home.operate_ok(&format!("ledger {uncovered}"));
        let mut buyer = log_on(one.address(), "CLIENT1");
        for symbol in ["BTC-USD", "ETH-USD"] {
            buyer.send("D", &(bid(symbol, symbol) + "1=ANN|"));
            buyer.expect("150=0");
        }
        // Whatever is free leaves the partition that has the deposits.
        let available = |table: serde_json::Value| {
            let amount = |name: &str| table["rows"][0][name].as_str().unwrap().parse::<u32>();
            amount("balance").unwrap() - amount("reserved").unwrap()
        };
        let free = available(home.read_partition("show balances 1/ANN"));
        if free != 0 {
            let place = format!("from=1/ANN to_partition={other} reference=c");
            home.operate_ok(&format!("ledger transfer {free} USD {place}"));
        }
        testkit::wait_until("the funds have arrived", || {
            one.operate_ok("show transfers")["rows"] == json!([])
        });
        let open_orders = || one.operate_ok("show orders 1/ANN")["rows"].as_array().unwrap().len();

        assert_eq!(one.operate_ok(&format!("--dry-run reverse {covered}"))["affected"], 0);
        one.operate_ok(&format!("reverse {covered}"));
        assert_eq!(available(one.operate_ok("show balances 1/ANN")), 10);
        assert_eq!(open_orders(), 2);

        assert_eq!(one.operate_ok(&format!("--dry-run reverse {uncovered}"))["affected"], 2);
        one.operate_ok(&format!("reverse {uncovered}"));
        buyer.expect("150=4");
        buyer.expect("150=4");
        assert_eq!(open_orders(), 0);
    }
}

#[test]
fn a_read_without_a_partition_covers_the_venue_or_fails() {
    let (one, mut two, _cable) = start(&setup());
    one.operate_ok("create account 1/ANN");
    one.operate_ok("ledger deposit 400 USD to=1/ANN reference=a");
    two.operate_ok("ledger deposit 600 USD to=1/ANN reference=b");
    let balance = |option| {
        one.operate_ok(&format!("{option} show balances 1/ANN"))["rows"][0]["balance"].take()
    };
    assert_eq!(["", "--partition 1"].map(balance), ["1000", "400"]);
    let exported = one.operate_ok("export")["data"]["balance"].take();
    let of_ann = exported.as_array().unwrap().iter().find(|it| it["account"] == "1/ANN").unwrap();
    assert_eq!(of_ann["amount"], "1000");
    assert_eq!(one.operate_ok("get ledger b")["data"]["partition"], 2);

    two.kill_9();
    testkit::rig::partitions::await_link(&one, false);
    let succeeds = |words: &str| one.run(&format!("operate --data data {words}")).status.success();
    for read in ["export", "show orders"] {
        assert!(!succeeds(read) && succeeds(&format!("--partition 1 {read}")), "{read}");
    }
    assert!(succeeds("--partition all show orders") && succeeds("show links"));
    let verifies =
        |option: &str| one.run(&format!("journal verify data {option}")).status.success();
    assert_eq!(["", "--partition 1", "--partition 2"].map(verifies), [false, true, false]);
}
