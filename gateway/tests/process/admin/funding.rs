//! An account of the file gets balance checks with its first deposit.

use super::money::{as_checker, pending};
use super::*;

/// Accounts of firm 1 without `funded`, and a session with the implicit account 9/OWN.
fn start_with(names: &[&str]) -> Venue {
    let mut setup = small(URING).merge("[[firm]]\nnumber = 9");
    for name in names {
        setup = setup.merge(&format!("[[account]]\nfirm = 1\nname = '{name}'"));
    }
    setup.set("session[CLIENT8].firm", 9).set("session[CLIENT8].account", "OWN").start()
}

#[track_caller]
fn is_funded(venue: &Venue, account: &str) -> bool {
    done(venue, &format!("show accounts {account}"))["rows"][0]["funded"].as_bool().unwrap()
}

fn bid(id: &str, account: &str) -> String {
    format!("11={id}|1={account}|55=BTC-USD|54=1|60=NOW|38=1|40=2|44=1000|")
}

#[test]
fn money_from_any_source_funds_an_account() {
    let mut venue = start_with(&["LEDGER", "PLAIN", "MOVED", "SET", "APPROVED", "FILE", "NEVER"]);
    for (account, command) in [
        ("1/LEDGER", "ledger deposit 5 USD to=1/LEDGER reference=a"),
        ("1/PLAIN", "deposit 5 USD 1/PLAIN"),
        ("1/MOVED", "ledger transfer 5 USD from=2/CLIENT2 to=1/MOVED reference=b"),
        ("1/SET", "set account 1/SET deposit={USD=\"5\"}"),
        ("9/OWN", "deposit 5 USD 9/OWN"),
    ] {
        let preview = done(&venue, &format!("--dry-run {command}"));
        assert!(preview.to_string().contains("funded"), "{preview}");
        assert!(!is_funded(&venue, account), "{command}");
        done(&venue, command);
        assert!(is_funded(&venue, account), "{command}");
    }
    // The implicit account can still be created, once.
    done(&venue, "create account 9/OWN");
    rejected(&venue, "create account 9/OWN", "exists already");
    rejected(&venue, "ledger deposit 5 USD to=1/NEVER reference=a", "ReferenceReused");

    done(&venue, "set asset USD approval_above=100");
    let approval = pending(&venue, "deposit 500 USD 1/APPROVED");
    assert!(!is_funded(&venue, "1/APPROVED"));
    assert_eq!(as_checker(&venue, &format!("approve {approval}"))["ok"], true);

    venue.configure(|it| it.set("account[FILE].deposit", serde_json::json!({"USD": "5"})));
    restart(&mut venue);
    assert!(!venue.stderr().rsplit("funded: ").next().unwrap().contains("1/FILE"));
    let mut client = venue.log_on("CLIENT1");
    for account in ["LEDGER", "APPROVED", "FILE"] {
        client.send("D", &bid(account, account));
        client.expect("35=8 150=8 58=insufficient balance of the account");
    }
    client.send("D", &bid("a", "NEVER"));
    client.expect("35=8 150=0");
}

#[test]
fn a_stated_choice_or_an_open_order_keeps_an_account_unchecked() {
    let venue = start_with(&["CREDIT", "BUSY"]);
    done(&venue, "set account 1/CREDIT funded=false");
    assert_eq!(done(&venue, "deposit 5 USD 1/CREDIT")["warnings"], Value::Null);
    assert!(!is_funded(&venue, "1/CREDIT"));

    let mut client = venue.log_on("CLIENT1");
    client.send("D", &bid("a", "BUSY"));
    client.expect("35=8 150=0");
    let deposit = "ledger deposit 5 USD to=1/BUSY reference=a";
    let warnings = done(&venue, deposit)["warnings"].to_string();
    assert!(warnings.contains("its balance is not checked; it has open orders"), "{warnings}");
    assert_eq!(done(&venue, "show balances 1/BUSY")["rows"][0]["balance"], "5");
    assert!(!is_funded(&venue, "1/BUSY"));

    // A retry books nothing, and completes the rest.
    done(&venue, "cancel account 1/BUSY");
    assert_eq!(done(&venue, deposit)["repeated"], true);
    assert!(is_funded(&venue, "1/BUSY"));
}
