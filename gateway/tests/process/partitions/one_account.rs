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
