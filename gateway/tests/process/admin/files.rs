//! The three-way merge of a single host's file, and `portcullis check`.

use super::*;
use testkit::rig::{AUTO, Config, Setup};

#[test]
fn a_restart_applies_only_the_fields_that_were_edited() {
    let mut venue = start();
    onboard(&venue);
    done(&venue, "set instrument ACME tick=0.05 quantity_max=7");
    done(&venue, "set session CLIENT1 password=text:rotated");
    venue.configure(|config| {
        config.set("instrument[ACME].quantity_max", "9").set("session[CLIENT1].venue_tags", true)
    });
    restart(&mut venue);
    let preview =
        done(&venue, &format!("--dry-run apply {}/venue.toml", venue.directory().display()));
    assert_eq!(preview["changes"].as_array().unwrap().len(), 1, "only the tick: {preview}");
    assert!(preview["warnings"][0].as_str().unwrap().contains("CLIENT1 keeps its credential"));
    let acme = get(&venue, "instrument ACME");
    assert_eq!([&acme["tick"], &acme["quantity_max"]], ["0.05", "9"]);
    assert!(log_on(venue.address(), "CLIENT1", "client1").is_none());
    assert!(
        log_on(venue.address(), "CLIENT1", "rotated").is_some()
            && log_on(venue.address(), "NEW", "new").is_some()
    );
    assert_eq!(
        done(&venue, "drift")["data"]["hosts"][0]["overridden"].as_array().unwrap().len(),
        2
    );

    let definitions = |venue: &Venue| {
        String::from_utf8(venue.journal("dump", &[]).stdout).unwrap().matches("Define ").count()
    };
    let before = definitions(&venue);
    restart(&mut venue);
    assert!(before > 20 && definitions(&venue) == before);
}

#[test]
fn permissions_survive_the_removal_and_return_of_an_instrument() {
    let rename = |config: Config, from: &str, to: &str| {
        config.set(&format!("instrument[{from}].symbol"), to).set("firm[1].instruments", [to])
    };
    let mut venue = start();
    assert!(bids(&mut venue.log_on("CLIENT2"), "BTC-USD", "1"));
    venue.configure(|config| rename(config, "BTC-USD", "XBT-USD"));
    restart(&mut venue);
    assert!(bids(&mut venue.log_on("CLIENT1"), "XBT-USD", "1"));
    assert_eq!(get(&venue, "instrument BTC-USD")["status"], "closed");
    assert_eq!(done(&venue, "show orders CLIENT2")["rows"].as_array().unwrap().len(), 1);
    venue.configure(|config| rename(config, "XBT-USD", "BTC-USD"));
    restart(&mut venue);
    assert!(bids(&mut log_on(venue.address(), "CLIENT1", "client1").unwrap(), "BTC-USD", "1"));
}

#[test]
fn check_reports_the_errors_of_tables_and_of_the_engine_together() {
    let venue = Setup::on(AUTO)
        .set("limits.assets_max", 2)
        .remove("instrument[ACME].price_max")
        .set("instrument[ACME].price_min", "-1")
        .set("instrument[ACME].collar_bps", 1)
        .set("fee_tier[#0].maker_ppm", 999_999)
        .prepare();
    let output = Command::new(program())
        .args(["check", "--json"])
        .arg(venue.directory().join("venue.toml"))
        .output()
        .unwrap();
    let response: Value = serde_json::from_slice(&output.stdout).unwrap();
    let keys: Vec<&Value> =
        response["mistakes"].as_array().unwrap().iter().map(|error| &error["key"]).collect();
    assert_eq!(keys, ["fee_tier[0].maker_ppm", "limits.assets_max", "instrument ACME"]);
}

/// Each reload makes a merge of the whole file due, which then races with the next reload.
#[test]
fn a_merge_never_undoes_a_reload() {
    let mut venue = start();
    for number in 0..20 {
        let table = format!("[[instrument]]\nsymbol = 'NEW{number}'\ntick = '1'\nlot = '1'");
        venue.configure(|config| config.merge(&format!("{table}\nquantity_max = '10'")));
        done(&venue, "add-instruments");
    }
    let audit = response(&venue, "audit").to_string();
    assert!(audit.contains("NEW19") && !audit.contains("closed"), "{audit}");
}

#[test]
fn drift_lists_no_default_of_a_table_that_came_after_its_entity() {
    let mut venue = start();
    onboard(&venue);
    done(&venue, &format!("create {WIDGET} protection_bps=100"));
    let tables = "[[firm]]\nnumber = 70\n[[instrument]]\nsymbol = 'WIDGET'\ntick = '0.01'\n\
                  lot = '1'\nquantity_max = '100'\nprice_max = '100'";
    venue.configure(|config| config.merge(tables));
    restart(&mut venue);
    let overridden = done(&venue, "drift")["data"]["hosts"][0]["overridden"].take();
    let [change] = &overridden.as_array().unwrap()[..] else { panic!("{overridden}") };
    assert_eq!(change["after"], serde_json::json!({"protection_bps": 100}));
}
