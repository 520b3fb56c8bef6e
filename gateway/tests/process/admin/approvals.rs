//! The states of an approval, daily sums, and the second key for a looser control.

use super::money::{as_checker, pending};
use super::*;
use serde_json::json;

#[test]
fn a_dry_run_and_a_retry_say_what_is_true_now() {
    let mut venue = start();
    onboard(&venue);
    done(&venue, "set asset USD approval_above=100");
    let [paid, dropped] =
        ["--request-id a withdraw 600 USD 70/MAIN", "--request-id b withdraw 700 USD 70/MAIN"];
    let [first, second] = [paid, dropped].map(|line| pending(&venue, line));
    assert_eq!(as_checker(&venue, &format!("--dry-run approve {second}"))["ok"], true);
    assert_eq!(as_checker(&venue, &format!("approve {first}"))["ok"], true);
    let preview = as_checker(&venue, &format!("--dry-run approve {second}"));
    assert_eq!(preview["result"], "InsufficientBalance");
    assert_eq!(as_checker(&venue, &format!("reject {second}"))["ok"], true);
    restart(&mut venue);

    assert_eq!(done(&venue, paid)["repeated"], true);
    rejected(&venue, dropped, "ApprovalRejected");
    rejected(&venue, &format!("approve {second}"), "user:checker@local rejected it");
    assert_eq!(funds(&venue), ["400", "0"]);
    let rows = done(&venue, "show approvals decided")["rows"].take();
    assert_eq!([&rows[0]["state"], &rows[1]["state"]], ["rejected", "approved"]);
    assert!(
        done(&venue, "audit")
            .to_string()
            .contains(&json!([{"approval": first, "state": "approved"}]).to_string())
    );
}

#[test]
fn neither_splitting_nor_a_higher_limit_avoids_the_second_key() {
    let mut venue = start();
    onboard(&venue);
    done(&venue, "set asset USD approval_above=100 approval_daily=250");
    (0..2).for_each(|_| drop(done(&venue, "deposit 100 USD 70/MAIN")));
    restart(&mut venue);
    assert!(done(&venue, "--dry-run deposit 51 USD 70/MAIN")["warnings"].is_array());
    pending(&venue, "ledger transfer 51 USD from=70/MAIN to=1/CLIENT1 reference=t");
    assert_eq!(as_checker(&venue, "deposit 100 USD 70/MAIN")["ok"], true);

    let file = venue.directory().join("raise.toml");
    let tables = "[[asset]]\nname = 'USD'\nrate = '2'\napproval_above = '1000000'\n\
                  [[account]]\nfirm = 70\nname = 'RICH'\ndeposit = { USD = '900000' }";
    std::fs::write(&file, tables).unwrap();
    let waiting = done(&venue, &format!("apply {}", file.display()))["data"]["approvals"].take();
    assert_eq!(done(&venue, "show balances 70/RICH")["rows"], json!([]));
    let asset = get(&venue, "asset USD");
    assert_eq!([&asset["rate"], &asset["approval_above"]], ["2", "100"]);
    let approve = format!("approve {}", waiting[1]);
    rejected(&venue, &approve, "its author cannot approve it");
    let preview = as_checker(&venue, &format!("--dry-run {approve}"));
    assert_eq!(preview["changes"][0]["after"], json!({"approval_above": "1000000"}));
    assert_eq!(as_checker(&venue, &approve)["ok"], true);
    assert_eq!(get(&venue, "asset USD")["approval_above"], "1000000");

    done(&venue, "set venue bust_approval=true");
    assert!(done(&venue, "set venue bust_approval=false")["data"]["approvals"].is_array());
    assert_eq!(get(&venue, "venue")["bust_approval"], true);
}
