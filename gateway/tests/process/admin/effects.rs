//! A dry run says what a command would do that moves money or cannot be undone.

use super::*;

#[track_caller]
fn effect(venue: &Venue, command: &str) -> String {
    let output = String::from_utf8(run(venue, &format!("--dry-run {command}")).stdout).unwrap();
    let [effect, result] = output.lines().collect::<Vec<_>>()[..] else { panic!("{output}") };
    assert!(result.starts_with("dry run: "), "{output}");
    effect.strip_prefix("effect: ").unwrap().to_owned()
}

#[test]
fn the_balance_that_a_dry_run_names_is_the_one_after_the_command() {
    let venue = start();
    onboard(&venue);
    for (command, action) in [
        ("ledger deposit 1.000 USD to=70/MAIN reference=a", "deposit of 1 USD to 70/MAIN"),
        ("ledger hold 300 USD from=70/MAIN reference=h", "hold of 300 USD from 70/MAIN"),
        ("ledger release 50 USD from=70/MAIN hold=h reference=r", "release of 50 USD"),
        ("ledger withdrawal 100 USD from=70/MAIN hold=h reference=w", "withdrawal of 100 USD"),
        (
            "reverse withdrawal 100 USD from=70/MAIN hold=h reference=w",
            "reversal of the withdrawal",
        ),
        ("ledger transfer 7.5 USD from=1/CLIENT1 to=70/MAIN reference=t", "transfer of 7.5 USD"),
        ("reverse deposit 1 USD to=70/MAIN reference=a", "reversal of the deposit of 1 USD"),
        ("withdraw 8 USD 70/MAIN", "withdrawal of 8 USD from 70/MAIN"),
        ("deposit 3 USD 70/MAIN", "deposit of 3 USD to 70/MAIN"),
    ] {
        let effect = effect(&venue, command);
        done(&venue, command);
        let [total, reserved] = funds(&venue).map(|amount| amount.parse::<f64>().unwrap());
        let after =
            format!(". 70/MAIN would have {total} USD, with {} available", total - reserved);
        assert!(effect.starts_with(action) && effect.ends_with(&after), "{effect} ({after})");
    }
    let repeated = done(&venue, "--dry-run ledger hold 300 USD from=70/MAIN reference=h");
    assert_eq!(repeated["data"], Value::Null);
    let reversed = done(&venue, "--dry-run reverse deposit 1 USD to=70/MAIN reference=a");
    assert_eq!(reversed["data"], Value::Null);
}

#[test]
fn a_dry_run_names_the_trade_the_order_or_the_position() {
    let venue = start();
    let mut seller = venue.log_on("CLIENT2");
    seller.send("D", "11=s|55=ACME|54=2|60=NOW|38=150|40=2|44=216.25|59=1|");
    let order_id = seller.expect("150=0").number("37");
    let mut buyer = venue.log_on("CLIENT1");
    buyer.send("D", "11=b|55=ACME|54=1|60=NOW|38=137|40=2|44=216.25|");
    let trade_id = buyer.expect_skipping("150=F").number("527");

    let bust = effect(&venue, &format!("bust {trade_id}"));
    assert!(bust.contains("1/CLIENT1 bought 137 ACME at 216.25 from 2/CLIENT2, at 20"), "{bust}");
    let cancel = effect(&venue, &format!("cancel order {order_id}"));
    assert!(cancel.ends_with("2/CLIENT2 sells 13 ACME at 216.25"), "{cancel}");
    let position = "the position of 2/CLIENT2 in ACME would go from -137 to";
    assert_eq!(effect(&venue, "position settle ACME 2/CLIENT2"), format!("{position} 0"));
    assert_eq!(effect(&venue, "position adjust ACME 2/CLIENT2 7"), format!("{position} -130"));
}

#[test]
fn the_dry_run_of_a_decision_names_the_command_that_waits() {
    let venue = start();
    onboard(&venue);
    done(&venue, "set asset USD approval_above=10");
    let waiting = response(&venue, "ledger withdrawal 11 USD from=70/MAIN reference=w");
    let id = &waiting["data"]["approvals"][0];
    let discarded = effect(&venue, &format!("reject {id}"));
    assert_eq!(discarded, "discards the withdrawal of 11 USD from 70/MAIN");
}
