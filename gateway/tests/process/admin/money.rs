//! Controls over money: stopped deposits and withdrawals, holds, reversals and approvals.

use super::*;
use serde_json::json;
use testkit::rig::{Cluster, MIO};

/// The response to a command of another user.
pub(super) fn as_checker(host: &Venue, command_line: &str) -> Value {
    let mut command = Command::new(program());
    command.args(["operate", "--json", "--data"]).arg(host.data()).args(command_line.split(' '));
    serde_json::from_slice(&command.env("SUDO_USER", "checker").output().unwrap().stdout).unwrap()
}

/// The id under which a command waits.
#[track_caller]
pub(super) fn pending(host: &Venue, command_line: &str) -> Value {
    rejected(host, command_line, "ApprovalPending")["data"]["approvals"][0].take()
}

#[test]
fn deposits_and_withdrawals_stop_separately_and_apply_lifts_neither() {
    let venue = start();
    onboard(&venue);
    done(&venue, "ledger hold 100 USD from=70/MAIN reference=h");
    done(&venue, "set asset USD withdrawals_stopped=true");
    let file = venue.directory().join("assets.toml");
    std::fs::write(&file, "[[asset]]\nname = 'USD'\n").unwrap();
    done(&venue, &format!("apply {}", file.display()));
    for entry in ["withdrawal 1 USD from=70/MAIN", "hold 1 USD from=70/MAIN"] {
        rejected(&venue, &format!("ledger {entry} reference=out"), "NotActive");
    }
    rejected(&venue, "withdraw 1 USD 70/MAIN", "NotActive");
    done(&venue, "ledger withdrawal 100 USD from=70/MAIN hold=h reference=paid");
    done(&venue, "ledger transfer 10 USD from=70/MAIN to=1/CLIENT1 reference=moved");
    done(&venue, "deposit 5 USD 70/MAIN");

    done(&venue, "set asset USD withdrawals_stopped= deposits_stopped=true");
    rejected(&venue, "ledger deposit 1 USD to=70/MAIN reference=in", "NotActive");
    rejected(&venue, "create account 70/B deposit={USD='1'}", "its deposits are stopped");
    done(&venue, "withdraw 1 USD 70/MAIN");
    assert_eq!(funds(&venue), ["894", "0"]);
}

#[test]
fn pages_of_holds_do_not_shift_when_one_is_settled() {
    let venue = start();
    onboard(&venue);
    for (n, account) in ["70/MAIN", "1/CLIENT1", "70/MAIN", "70/MAIN"].iter().enumerate() {
        done(&venue, &format!("ledger hold 5 USD from={account} reference=h{n}"));
    }
    done(&venue, "ledger release 2 USD from=70/MAIN hold=h3 reference=part");
    let column = |page: &Value, name: &str| -> Value {
        page["rows"].as_array().unwrap().iter().map(|row| row[name].clone()).collect()
    };
    let first = done(&venue, "show holds 70/MAIN limit=2");
    assert_eq!(column(&first, "reference"), json!(["h0", "h2"]));
    done(&venue, "ledger release 5 USD from=70/MAIN hold=h0 reference=all");
    let second =
        done(&venue, &format!("show holds 70/MAIN after={}", first["next"].as_str().unwrap()));
    assert_eq!((column(&second, "held"), &second["next"]), (json!(["3"]), &Value::Null));
    assert_eq!(column(&done(&venue, "show holds"), "reference"), json!(["h1", "h2", "h3"]));
    rejected(&venue, "show holds 70/NONE", "no account");
}

#[test]
fn a_reversal_is_booked_once_also_into_debt_on_a_suspended_account() {
    let mut venue = start();
    onboard(&venue);
    done(&venue, "withdraw 300 USD 70/MAIN");
    done(&venue, "suspend account 70/MAIN");
    let reverse = "reverse deposit 1000 USD to=70/MAIN reference=first";
    rejected(&venue, &reverse.replace("1000", "999"), "other content");
    let preview = done(&venue, &format!("--dry-run {reverse}"));
    assert_eq!(preview["warnings"], json!(["leaves 70/MAIN with -300 USD available"]));
    done(&venue, &format!("--request-id chargeback {reverse}"));
    restart(&mut venue);
    assert_eq!(done(&venue, reverse)["result"], "AlreadyBooked");
    assert_eq!(funds(&venue), ["-300", "0"]);
    assert!(get(&venue, "ledger first")["reversal_sequence"].is_u64());
    let value = get(&venue, "request chargeback")["values"][0].take();
    assert_eq!([&value["account"], &value["after"]], ["70/MAIN", "-300"]);
}

#[test]
fn busts_and_first_deposits_wait_for_a_second_user() {
    let venue = start();
    done(&venue, "set venue bust_approval=true");
    done(&venue, "set asset USD approval_above=100");
    let file = venue.directory().join("customers.csv");
    std::fs::write(&file, "name,deposit USD\nBIG,700\nSMALL,20\n").unwrap();
    done(&venue, &format!("import accounts {} firm=1", file.display()));
    let balance =
        |id: &str| done(&venue, &format!("show balances {id}"))["rows"][0]["balance"].clone();
    assert_eq!([balance("1/BIG"), balance("1/SMALL")], [Value::Null, json!("20")]);
    let row = done(&venue, "show approvals")["rows"][0].take();
    assert_eq!([&row["command"], &row["to"], &row["amount"]], ["first-deposit", "1/BIG", "700"]);
    assert_eq!(as_checker(&venue, &format!("approve {}", row["approval"]))["ok"], true);
    assert_eq!(balance("1/BIG"), "700");

    let (mut buyer, mut seller) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    assert!(bids(&mut buyer, "ACME", "5"));
    seller.send("D", "11=s|55=ACME|54=2|60=NOW|38=1|40=2|44=5|");
    seller.expect_skipping("150=F");
    let first = pending(&venue, "bust 1");
    done(&venue, &format!("reject {first}"));
    assert_eq!(as_checker(&venue, &format!("approve {first}"))["result"], "NotFound");
    seller.expect_silence();
    let second = pending(&venue, "bust 1");
    assert_eq!(as_checker(&venue, &format!("approve {second}"))["ok"], true);
    seller.expect_skipping("150=H");
}

#[test]
fn a_pending_entry_survives_a_failover_and_is_booked_once() {
    let mut cluster = Cluster::new(small(MIO));
    let leader = cluster.settle();
    let (host, entry) =
        (&cluster.hosts[leader], "ledger withdrawal 600 USD from=70/MAIN reference=w");
    onboard(host);
    done(host, "set asset USD approval_above=500");
    assert!(
        done(host, &format!("--dry-run {entry}"))["warnings"].to_string().contains("second key")
    );
    let id = pending(host, entry);
    cluster.hosts[leader].kill_9();
    cluster.settle();

    let host = &cluster.hosts[(leader + 1) % 3];
    assert_eq!(pending(host, entry), id);
    rejected(host, &format!("approve {id}"), "its author cannot approve it");
    rejected(host, "get ledger w", "NotFound");
    let approve = format!("--request-id second approve {id}");
    let responses = [(); 2].map(|()| as_checker(host, &approve));
    assert!(responses.iter().all(|it| it["ok"] == true) && responses[1]["repeated"] == true);
    assert_eq!(done(host, entry)["result"], "AlreadyBooked");
    assert_eq!(funds(host), ["400", "0"]);
    assert_eq!(get(host, "request second")["arguments"]["reference"], "w");
    assert_eq!(done(host, "show approvals")["rows"], json!([]));
}
