//! A field that other changes have made invalid does not prevent a change of its entity.

use super::*;
use testkit::rig::{MIO, Setup};

const USUAL: &str = "{maker_ppm=0,taker_ppm=0}";
const WELCOME: &str = "{plan='welcome',maker_ppm=0,taker_ppm=0}";

fn setup() -> Setup {
    Setup::on(MIO).set("limits.orders_max", 1000).set("host.durability", "process")
}

#[test]
fn an_account_can_be_restricted_after_its_fee_plan_has_ended() {
    let mut venue = setup()
        .merge("[[fee_tier]]\nplan = 'welcome'\nmaker_ppm = 0\ntaker_ppm = 0")
        .set("account[CLIENT1].fee_plan", "welcome")
        .start();
    done(&venue, "close account 1/CLIENT1");
    done(&venue, &format!("set fees tiers=[{USUAL}]"));
    done(&venue, "set account 1/CLIENT1 open_orders_max=5");
    done(&venue, "suspend account 1/CLIENT1");
    rejected(&venue, "withdraw 1 USD 1/CLIENT1", "NotActive");
    rejected(&venue, "set account 1/CLIENT1 fee_plan=gold", "no fee tier has this plan");
    rejected(&venue, "set account 2/CLIENT2 fee_plan=welcome", "no fee tier has this plan");

    venue.configure(|config| config.set("account[CLIENT1].position_max", "3"));
    restart(&mut venue);
    let account = get(&venue, "account 1/CLIENT1");
    let fields = ["status", "fee_plan", "position_max"].map(|name| &account[name]);
    assert_eq!(fields, ["suspended", "welcome", "3"]);
}

#[test]
fn every_entity_can_be_suspended_and_closed_after_changes_around_it() {
    let venue = setup().start();
    onboard(&venue);
    for command in [
        // An account's plan and an instrument's fee group end.
        &format!("set fees tiers=[{USUAL},{WELCOME},{{fee_group='g',maker_ppm=0,taker_ppm=0}}]"),
        "set account 70/MAIN fee_plan=welcome position_limits={ACME='5'}",
        "set instrument ETH-USD fee_group=g",
        "close account 70/MAIN",
        &format!("set fees tiers=[{USUAL}]"),
        "suspend account 70/MAIN",
        // An instrument has more lots than a new one may have with this many orders.
        "create instrument FINE tick=1 lot=0.00000001 quantity_max=90000000",
        "set limits orders_max=2000",
        // Permissions and limits name an instrument that is delisted.
        "set instrument ACME groups=shares",
        "set firm 70 instrument_groups=shares position_limits={ACME='5'}",
        "set session NEW instruments=ACME",
        "close instrument ACME",
        // A first deposit names an asset that is closed.
        "create asset OLD",
        "set account 70/MAIN deposit={OLD='1'}",
        "close asset OLD",
        // A key's firm has no customer session, and there is no room for one.
        "create api-key K account=71/A status=suspended",
        "create firm 71",
        "create api-key L session=NEW",
        "set limits sessions_max=15",
    ] {
        done(&venue, command);
    }
    rejected(&venue, "set instrument FINE quantity_max=90000001", "2^47 lots");
    let export = venue.directory().join("export.toml");
    std::fs::write(&export, run(&venue, "export").stdout).unwrap();
    done(&venue, &format!("apply {}", export.display()));

    // Owners come first, so that what they own is changed under a closed owner.
    for (kind, id_fields) in [
        ("firm", &["number"][..]),
        ("account", &["firm", "name"]),
        ("session", &["comp_id"]),
        ("api-key", &["key"]),
        ("instrument", &["symbol"]),
        ("asset", &["name"]),
    ] {
        let page = done(&venue, &format!("list {kind}"))["data"].take();
        let entities = page["items"].as_array().unwrap();
        assert!(!entities.is_empty() && page["next"].is_null(), "{page}");
        for entity in entities {
            let id: Vec<_> = id_fields.iter().map(|name| entity[name].to_string()).collect();
            for verb in ["suspend", "close"] {
                done(&venue, &format!("{verb} {kind} {}", id.join("/").replace('"', "")));
            }
        }
    }
}
