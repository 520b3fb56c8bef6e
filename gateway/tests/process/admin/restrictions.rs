//! Halts, blocks and statuses hold for what changes later, and the audit trail names its subjects.

use super::*;
use serde_json::json;

#[test]
fn a_block_of_everyone_covers_a_later_session_and_lifts_no_other_block() {
    let mut venue = start();
    done(&venue, "kill everyone");
    onboard(&venue);
    restart(&mut venue);
    let mut client = venue.log_on("NEW");
    assert!(!bids(&mut client, "ACME", "1"));
    done(&venue, "block firm 70");
    done(&venue, "unblock everyone");
    assert!(!bids(&mut client, "ACME", "1"));
    done(&venue, "unblock firm 70");
    assert!(bids(&mut client, "ACME", "1"));
}

#[test]
fn what_enters_the_market_takes_the_phase_that_the_schedule_has_now() {
    let venue = start();
    let phase = |symbol: &str| {
        let rows = done(&venue, "show instruments")["rows"].take();
        rows.as_array().unwrap().iter().find(|row| row["symbol"] == symbol).unwrap()["phase"]
            .clone()
    };
    let line = |hours: i64, phase: &str| {
        let time = jiff::Timestamp::now() + jiff::SignedDuration::from_hours(hours);
        format!("{{time='{}',time_zone='UTC',phase='{phase}'}}", time.strftime("%H:%M"))
    };
    // Neither line has acted in this venue.
    done(&venue, &format!("set schedule lines=[{},{}]", line(-6, "closed"), line(6, "continuous")));
    done(&venue, &format!("create {WIDGET}"));
    assert_eq!(phase("WIDGET"), "Closed");

    for command in ["suspend instrument ACME", "phase BTC-USD halted", "phase * pre-open"] {
        done(&venue, command);
    }
    done(&venue, "phase * halted");
    rejected(&venue, "phase WIDGET continuous", "the market is halted");
    done(&venue, "activate instrument ACME");
    assert_eq!(phase("ACME"), "Halted");
    assert!(done(&venue, "resume *")["warnings"].to_string().contains("keeps BTC-USD halted"));
    assert_eq!([phase("ACME"), phase("BTC-USD")], ["PreOpen", "Halted"]);
    done(&venue, "resume BTC-USD");
    assert_eq!(phase("BTC-USD"), "PreOpen");
    rejected(&venue, "resume NONE", "no instrument NONE");
}

#[test]
fn an_import_with_a_deposit_for_a_closed_account_changes_nothing() {
    let venue = start();
    for command in ["create firm 30", "create account 30/GONE", "close account 30/GONE"] {
        done(&venue, command);
    }
    let file = venue.directory().join("customers.csv");
    std::fs::write(&file, "name,deposit USD\nNEW,20\nGONE,700\n").unwrap();
    let import = format!("import accounts {} firm=30", file.display());
    let report = response(&venue, &import);
    let reason = "deposits no USD, because the account or its firm is closed";
    assert!(report["ok"] == false && report.to_string().contains(reason), "{report}");
    rejected(&venue, "get account 30/NEW", "NotFound");
}

#[test]
fn every_value_in_the_audit_trail_names_its_subject() {
    let venue = start();
    onboard(&venue);
    let values = |command: &str| {
        let id = done(&venue, command)["request_id"].take();
        get(&venue, &format!("request {}", id.as_str().unwrap()))["values"].take()
    };
    done(&venue, "position adjust ACME 70/MAIN 7");
    assert_eq!(
        values("position settle *"),
        json!([{"name": "position", "before": "7", "after": "0", "account": "70/MAIN", "instrument": "ACME"}])
    );
    assert_eq!(
        values("withdraw 1 USD 70/MAIN"),
        json!([{"name": "from_balance", "before": "1000", "after": "999", "account": "70/MAIN", "asset": "USD"}])
    );
    assert!(bids(&mut venue.log_on("NEW"), "BTC-USD", "100"));
    let mut seller = venue.log_on("CLIENT1");
    seller.send("D", "11=s|55=BTC-USD|54=2|60=NOW|38=1|40=2|44=100|");
    seller.expect_skipping("150=F");
    let bust = values("bust 1");
    let refund = json!({"name": "to_balance", "before": "899", "after": "999", "account": "70/MAIN", "asset": "USD"});
    assert!(bust.as_array().is_some_and(|all| all.len() == 6 && all.contains(&refund)), "{bust}");
    let printed = String::from_utf8(run(&venue, "audit").stdout).unwrap();
    assert!(printed.contains("position: 7 -> 0 (account 70/MAIN, instrument ACME)"), "{printed}");
}

#[test]
fn an_edit_of_a_list_in_the_file_keeps_the_entries_of_commands() {
    let mut venue = start();
    done(&venue, "set venue holidays=2031-01-01");
    venue.configure(|config| config.set("venue.holidays", ["2031-12-24"]));
    restart(&mut venue);
    assert_eq!(get(&venue, "venue")["holidays"], json!(["2031-12-24", "2031-01-01"]));
}
