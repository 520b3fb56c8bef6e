//! An export of any size rebuilds the balances, once.

use super::*;
use std::fmt::Write;

fn export_to_file(venue: &Venue) -> String {
    let file = venue.directory().join("export.toml");
    std::fs::write(&file, run(venue, "export").stdout).unwrap();
    file.display().to_string()
}

#[test]
fn a_new_venue_gets_the_same_balances_and_no_venue_gets_them_twice() {
    let (first, second) = (start(), start());
    onboard(&first);
    for command in [
        "withdraw 5 USD 1/CLIENT1",
        "ledger transfer 1000 USD from=70/MAIN to=2/CLIENT2 reference=t",
        "reverse deposit 1000 USD to=70/MAIN reference=first",
        "set asset USD approval_above=10",
        "create account 70/UNPAID deposit={USD='11'}",
        "close firm 70",
    ] {
        done(&first, command);
    }
    let apply = format!("apply {}", export_to_file(&first));
    let balances = |venue| done(venue, "show balances")["rows"].take();
    let expected = balances(&first);
    for venue in [&first, &second, &second] {
        done(venue, &apply);
        assert_eq!(balances(venue), expected);
    }
    assert_eq!(done(&second, "show approvals")["rows"][0], Value::Null);
    done(&second, "withdraw 1 USD 1/CLIENT1");
    let before = balances(&second);
    assert!(done(&second, &apply)["warnings"].to_string().contains("1 balances differ"));
    assert_eq!(balances(&second), before);
}

#[test]
fn a_large_export_is_read_in_pages_and_applied_in_parts() {
    let (first, second) = (start(), start());
    let mut sheet = "name,deposit USD\n".to_owned();
    (1..=5100).for_each(|n| writeln!(sheet, "C{n},{n}").unwrap());
    let file = first.directory().join("accounts.csv");
    std::fs::write(&file, sheet).unwrap();
    done(&first, "create firm 70");
    done(&first, &format!("import accounts {} firm=70", file.display()));
    done(&first, "set asset USD approval_above=10");
    done(&first, "close firm 70");
    let export = export_to_file(&first);
    // Spaces make it too long to be read as one request.
    let padded = std::fs::read_to_string(&export).unwrap() + &" ".repeat(32 << 20);
    std::fs::write(&export, padded).unwrap();
    rejected(&second, &format!("--dry-run apply {export}"), "is applied in parts");
    done(&second, &format!("apply {export}"));
    let [before, after] = [&first, &second].map(|venue| done(venue, "export")["data"].take());
    assert!(before["balance"].as_array().unwrap().len() > 5100 && before == after);
}

#[test]
fn an_export_says_which_accounts_trade_on_credit() {
    let accounts = "[[account]]\nfirm = 1\nname = 'PLAIN'\n\
                    [[account]]\nfirm = 1\nname = 'CREDIT'\nfunded = false";
    let first = small(URING).merge(accounts).start();
    let apply = format!("apply {}", export_to_file(&first));
    let second = small(URING).start();
    for venue in [&first, &second] {
        done(venue, &apply);
        let is_funded =
            |id| done(venue, &format!("show accounts {id}"))["rows"][0]["funded"].take();
        assert_eq!(["1/PLAIN", "1/CREDIT"].map(is_funded), [true, false]);
    }
}
