//! An edit after which money could be lost is refused on every path, and changes only what it
//! names.

use super::*;
use serde_json::json;
use testkit::rig::{Config, Setup};

const SHARE: &str = "instrument SHARE tick=1 lot=1 quantity_max=9";
const ETH_BTC: &str = "instrument ETH-BTC base=ETH quote=BTC tick=0.01 lot=1 quantity_max=9";
const FEES: &str = "set fees tiers=[{maker_ppm=0,taker_ppm=1000}]";

fn without_assets() -> Setup {
    small(URING).edit(Config::without_assets)
}

/// The file with this edit does not start, and the file without it still does.
#[track_caller]
pub(super) fn assert_edit_is_refused(
    venue: &mut Venue,
    edit: impl FnOnce(Config) -> Config,
    cause: &str,
) {
    let before = venue.config();
    venue.stop();
    venue.configure(edit);
    let error = venue.start_another();
    assert!(error.contains(cause) && error.contains("fix: "), "{error}");
    venue.configure(|_| before);
    venue.launch();
}

fn apply(venue: &Venue, text: &str) -> Value {
    let path = venue.directory().join("tables.toml");
    std::fs::write(&path, text).unwrap();
    response(venue, &format!("apply {}", path.display()))
}

#[test]
fn a_session_needs_an_account_once_there_are_assets() {
    let lone = |config: Config| config.remove("session[CLIENT7].account");
    assert_edit_is_refused(&mut start(), lone, "These have none: CLIENT7");

    // A suspension can be lifted, so only a closed session does not count.
    let venue = without_assets().edit(lone).start();
    for (command, is_listed) in [("suspend", false), ("close", true)] {
        done(&venue, &format!("{command} session CLIENT7"));
        assert_eq!(response(&venue, &format!("create {ETH_BTC}"))["ok"], is_listed);
    }
    rejected(&venue, "activate session CLIENT7", "These have none: CLIENT7");
    done(&venue, "set session CLIENT7 account=CLIENT7 status=active");
}

#[test]
fn several_quote_assets_need_rates_for_a_limit_or_a_volume_tier() {
    let mut venue = start();
    done(&venue, "set account 1/CLIENT1 open_notional_max=10000");
    rejected(&venue, &format!("create {ETH_BTC}"), "have no rate: BTC, USD");
    let pair = "[[instrument]]\nsymbol = 'ETH-BTC'\nbase = 'ETH'\nquote = 'BTC'\ntick = '1'\n\
                lot = '1'\nquantity_max = '9'";
    assert_eq!(apply(&venue, pair)["outcome"], "rejected");
    assert_edit_is_refused(&mut venue, |it| it.merge(pair), "have no rate: BTC, USD");

    done(&venue, "set account 1/CLIENT1 open_notional_max=");
    done(&venue, &format!("create {ETH_BTC}"));
    done(&venue, "set asset USD rate=1");
    rejected(&venue, "set firm 1 open_notional_max=10000", "have no rate: BTC");
    let tiers = "[{maker_ppm=0,taker_ppm=5},{volume_min=\"9\",maker_ppm=0,taker_ppm=1}]";
    rejected(&venue, &format!("set fees tiers={tiers}"), "have no rate: BTC");
    done(&venue, "set asset BTC rate=60000");
    done(&venue, "set firm 1 open_notional_max=10000");
    rejected(&venue, "set asset BTC rate=", "have no rate: BTC");
    done(&venue, "close instrument ETH-BTC");
    done(&venue, "set asset BTC rate=");
    rejected(&venue, "activate instrument ETH-BTC", "have no rate: BTC");
}

#[test]
fn fees_need_an_instrument_that_can_charge_them_but_stop_no_closing() {
    let venue = without_assets().start();
    rejected(&venue, FEES, "no instrument can charge a fee");
    for symbol in ["ACME", "BTC-USD", "ETH-USD"] {
        done(&venue, &format!("close instrument {symbol}"));
    }
    done(&venue, FEES);
    rejected(&venue, &format!("create {SHARE}"), "no instrument can charge a fee");
    done(&venue, &format!("create {ETH_BTC}"));
    done(&venue, &format!("create {SHARE}"));
    done(&venue, "close instrument ETH-BTC");

    // Its export rebuilds this venue all the same.
    let export = String::from_utf8(run(&venue, "export").stdout).unwrap();
    let rebuilt = apply(&without_assets().start(), &export);
    assert_eq!(rebuilt["ok"], true, "{rebuilt}");
    assert!(rebuilt["warnings"].to_string().contains("no instrument can charge"), "{rebuilt}");
}

#[test]
fn a_fee_plan_ends_only_after_its_accounts_have_left_it() {
    let venue = start();
    done(
        &venue,
        "set fees tiers=[{maker_ppm=9,taker_ppm=9},{plan=\"mm\",maker_ppm=0,taker_ppm=0}]",
    );
    done(&venue, "set account 1/CLIENT1 fee_plan=mm");
    done(&venue, "set account 2/CLIENT2 fee_plan=mm");
    rejected(&venue, FEES, "1/CLIENT1 (mm), 2/CLIENT2 (mm)");
    done(&venue, "set account 1/CLIENT1 fee_plan=");
    done(&venue, "close account 2/CLIENT2");
    done(&venue, FEES);
    rejected(&venue, "activate account 2/CLIENT2", "no fee tier has this plan");
}

#[test]
fn apply_leaves_the_fields_that_its_tables_do_not_state() {
    let venue = start();
    done(&venue, "set venue holidays=2037-12-25");
    done(&venue, "set firm 1 open_notional_max=1000");
    done(&venue, "set instrument ACME protection_bps=200");
    done(&venue, &format!("apply {}", venue.config_file().display()));
    assert_eq!(get(&venue, "venue")["holidays"], json!(["2037-12-25"]));
    assert_eq!(get(&venue, "firm 1")["open_notional_max"], "1000");
    assert_eq!(get(&venue, "instrument ACME")["protection_bps"], 200);
}

#[test]
fn the_accounts_that_await_a_deposit_in_an_earlier_export_are_funded() {
    let venue = start();
    let tables =
        "accounts_await_deposit = true\n[[account]]\nfirm = 1\nname = 'NEW'\nshared = true";
    assert_eq!(apply(&venue, tables)["ok"], true);
    assert_eq!(done(&venue, "show accounts 1/NEW")["rows"][0]["funded"], true);
}
