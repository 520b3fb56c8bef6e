//! Nobody trades on credit unless a table says so.

use super::*;

/// Accounts of firm 1 with these keys.
fn start_with(accounts: &[(&str, &str)]) -> Venue {
    let mut setup = small(URING);
    for (name, keys) in accounts {
        setup = setup.merge(&format!("[[account]]\nfirm = 1\nname = '{name}'\n{keys}"));
    }
    setup.start()
}

#[track_caller]
fn is_funded(venue: &Venue, account: &str) -> bool {
    done(venue, &format!("show accounts {account}"))["rows"][0]["funded"].as_bool().unwrap()
}

fn bid(id: &str, account: &str) -> String {
    format!("11={id}|1={account}|55=BTC-USD|54=1|60=NOW|38=1|40=2|44=1000|59=1|")
}

#[test]
fn an_account_of_the_file_is_funded_unless_it_states_otherwise() {
    let venue = start_with(&[("PLAIN", ""), ("CREDIT", "funded = false")]);
    done(&venue, "deposit 5 USD 1/CREDIT");
    let mut client = venue.log_on("CLIENT1");
    client.send("D", &bid("a", "PLAIN"));
    client.expect("35=8 150=8 58=insufficient balance of the account");
    client.send("D", &bid("b", "CREDIT"));
    client.expect("35=8 150=0");

    // The older bid goes, and the other one is covered.
    done(&venue, "deposit 1500 USD 1/CREDIT");
    client.send("D", &bid("c", "CREDIT"));
    client.expect("35=8 150=0");
    for option in ["--dry-run ", ""] {
        let response = done(&venue, &format!("{option}set account 1/CREDIT funded="));
        assert_eq!(response["changes"][0]["effects"][0], "cancels 1 open orders", "{response}");
    }
    client.expect("35=8 150=4 11=b");
    assert_eq!(done(&venue, "show orders")["rows"].as_array().unwrap().len(), 1);
    assert!(is_funded(&venue, "1/CREDIT"));
}

#[test]
fn a_file_that_stops_stating_credit_ends_it() {
    let mut venue = start_with(&[("IDLE", "funded = false"), ("BUSY", "funded = false")]);
    let mut client = venue.log_on("CLIENT1");
    client.send("D", &bid("a", "BUSY"));
    client.expect("35=8 150=0");
    venue.configure(|it| it.remove("account[IDLE].funded").remove("account[BUSY].funded"));
    restart(&mut venue);
    assert!(is_funded(&venue, "1/IDLE") && is_funded(&venue, "1/BUSY"));
    assert_eq!(done(&venue, "show orders")["rows"], serde_json::json!([]));
}

#[test]
fn a_reversal_counts_and_cancels_the_orders_that_it_uncovers() {
    let venue = start_with(&[("ANN", "")]);
    let deposits = ["1500 USD to=1/ANN reference=a", "1500 USD to=1/ANN reference=b"];
    deposits.iter().for_each(|it| _ = done(&venue, &format!("ledger deposit {it}")));
    let mut client = venue.log_on("CLIENT1");
    client.send("D", &bid("a", "ANN"));
    client.expect("35=8 150=0");
    for (deposit, cancelled) in deposits.into_iter().zip([0, 1]) {
        for option in ["--dry-run ", ""] {
            let response = done(&venue, &format!("{option}reverse deposit {deposit}"));
            assert_eq!(response["affected"], cancelled, "{response}");
        }
    }
    client.expect("35=8 150=4 11=a");
}
