//! A refusal names its one cause, and a warning what a command leaves as it is.

use super::*;

/// The dry run and the command give the same cause.
#[track_caller]
fn refused(venue: &Venue, command: &str, cause: &str) {
    for command in [&format!("--dry-run {command}"), command] {
        assert_eq!(response(venue, command)["error"], cause, "{command}");
    }
}

#[test]
fn a_refused_movement_names_the_entity_and_the_amount() {
    let venue = start();
    onboard(&venue);
    let withdrawal = "ledger withdrawal 5 USD from=70/MAIN reference=w";
    for (restriction, cause, undo) in [
        (
            "suspend firm 70",
            "firm 70, which has the account 70/MAIN, is suspended",
            "activate firm 70",
        ),
        ("suspend account 70/MAIN", "the account 70/MAIN is suspended", "activate account 70/MAIN"),
        ("suspend asset USD", "the asset USD is suspended", "activate asset USD"),
        (
            "set asset USD withdrawals_stopped=true",
            "withdrawals of USD are stopped",
            "set asset USD withdrawals_stopped=false",
        ),
        (
            "ledger hold 997 USD from=70/MAIN reference=h",
            "70/MAIN has 3 USD available, less than 5",
            "ledger release 996 USD from=70/MAIN hold=h reference=r",
        ),
    ] {
        done(&venue, restriction);
        refused(&venue, withdrawal, cause);
        done(&venue, undo);
    }
    refused(&venue, &format!("{withdrawal} hold=h"), "the hold h has 1 USD left, less than 5");
    done(&venue, withdrawal);
}

#[test]
fn a_refused_market_command_names_what_stands_in_its_way() {
    let venue = start();
    onboard(&venue);
    let mut seller = venue.log_on("CLIENT2");
    seller.send("D", "11=s|55=BTC-USD|54=2|60=NOW|38=2|40=2|44=100|59=1|");
    seller.expect("150=0");
    let mut buyer = log_on(venue.address(), "NEW", "new").unwrap();
    assert!(bids(&mut buyer, "BTC-USD", "100"));
    done(&venue, "ledger hold 0.75 BTC from=70/MAIN reference=h");
    let short = "70/MAIN has 0.25 BTC available, less than 1, which the bust would take back";
    refused(&venue, "bust 1", short);
    done(&venue, "ledger release 0.75 BTC from=70/MAIN hold=h reference=r");
    done(&venue, "bust 1");
    refused(&venue, "bust 1", "trade 1 is busted already");
    refused(&venue, "bust 2", "there is no trade 2");

    let off_tick = "100.005 is not a multiple of 0.01, the tick of BTC-USD";
    refused(&venue, "reference BTC-USD 100.005", off_tick);
    done(&venue, "phase * halted");
    let halted = "the market is halted, and so is BTC-USD; resume the market first";
    refused(&venue, "phase BTC-USD opening-auction", halted);
}

#[test]
fn a_warning_names_what_a_command_does_not_achieve() {
    let venue = start();
    onboard(&venue);
    done(&venue, "phase ACME halted");
    done(&venue, "suspend session NEW");
    done(&venue, "set asset USD approval_above=1");
    response(&venue, "ledger withdrawal 5 USD from=70/MAIN reference=w");
    for (command, warning) in [
        ("phase * opening-auction", "keeps ACME halted"),
        ("unblock session NEW", "the session NEW is not active"),
        ("ledger withdrawal 6 USD from=70/MAIN reference=w", "under the reference w"),
    ] {
        for command in [&format!("--dry-run {command}"), command] {
            let warnings = response(&venue, command)["warnings"].to_string();
            assert!(warnings.contains(warning), "{command}: {warnings}");
        }
    }
}
