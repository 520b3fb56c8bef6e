//! A table that is added to the file for an existing entity changes only the keys that it states.

use crate::steps::Generator;
use crate::venue::Venue;
use admin::entity::CREDENTIALS;
use admin::{Fields, Key, Kind};
use config::Config;
use config::planning::file::HostFile;
use sbe_schemas::types::AdminResult;
use serde_json::{Value, json};

pub(crate) const HEAD: &str = "venue = { comp_id = 'V', day_end = '22:00' }\n\
                    host = { data = 'data', durability = 'none' }\n\
                    fix = { listen = '127.0.0.1:9001' }\n";

const PUBLIC_KEY: &str = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";

/// An entity with its required keys, and a value other than the default for each further key.
struct Sample {
    kind: Kind,
    required: Fields,
    further: Fields,
    /// Keys that the others of `further` exclude, or that need another state of the venue.
    untried: &'static [&'static str],
}

fn samples() -> Vec<Sample> {
    let object = |value: Value| value.as_object().unwrap().clone();
    let sample = |kind, required, further, untried| Sample {
        kind,
        required: object(required),
        further: object(further),
        untried,
    };
    let permissions = json!({
        "instruments": ["X"], "instrument_groups": ["spot"], "order_types": ["limit"],
        "times_in_force": ["day"], "conditions": ["hidden"], "status": "suspended",
    });
    let limits = json!({
        "display_name": "A", "open_orders_max": 7, "open_notional_max": "900", "position_max": "80",
        "position_limits": {"X": "5"}, "status": "suspended",
    });
    let joined =
        |a: &Value, b: Value| Value::from_iter(object(a.clone()).into_iter().chain(object(b)));
    let hours = json!({
        "name": "week", "days": ["monday"], "start": "08:00", "end": "18:00", "time_zone": "UTC",
    });
    let instrument = json!({
        "price_max": "900", "price_min": "2", "notional_max": "5000", "notional_min": "1",
        "base": "GOLD", "quote": "EUR", "fee_group": "metals", "fee_asset": "received",
        "position_max": "70", "reference_price": "100", "static_band_bps": 1000,
        "dynamic_band_bps": 500, "collar_bps": 300, "protection_bps": 200,
        "volatility_auction_ms": 9000, "indicative_ms": 500, "allocation": "pro-rata",
        "top_order_percent": 20, "minimum_lots": 2, "band_action": "auction",
        "replace_loses_place": true, "iceberg_counts_fills": true, "phase": "closed",
        "expires_at": "2100-01-01T00:00:00Z", "groups": ["spot"], "status": "suspended",
    });
    let asset = json!({
        "rate": "2", "deposits_stopped": true, "withdrawals_stopped": true, "approval_above": "5",
        "approval_daily": "50", "status": "suspended",
    });
    let session = json!({
        "username": "desk", "protocol": "sbe", "user": 4, "self_trade": "cancel-both",
        "self_trade_scope": "firm", "cancel_on_disconnect": true, "grace_ms": 100,
        "keep_on_logout": true, "keep_good_till": true, "venue_tags": true, "message_log": true,
        "quote_protection_notional": "10", "quote_protection_ms": 20, "hours": "week",
        "firm": 1, "account": "MAIN", "direct": true,
    });
    vec![
        sample(Kind::Hours, hours, json!({"reset": "daily"}), &[]),
        sample(
            Kind::Instrument,
            json!({"symbol": "X", "tick": "1", "lot": "1", "quantity_max": "50"}),
            instrument,
            &["archived", "partition", "tick_table"],
        ),
        sample(Kind::Asset, json!({"name": "USD"}), asset, &[]),
        sample(Kind::Firm, json!({"number": 1}), joined(&limits, permissions.clone()), &[]),
        sample(
            Kind::Account,
            json!({"firm": 1, "name": "MAIN"}),
            joined(&limits, json!({"shared": true, "funded": false})),
            &["deposit", "fee_plan"],
        ),
        sample(
            Kind::Session,
            json!({"comp_id": "DESK", "ed25519_key": PUBLIC_KEY}),
            joined(&permissions, session),
            &["acts_for_others", "customers", "drop_copy", "password"],
        ),
    ]
}

#[test]
fn the_samples_have_every_key() {
    for Sample { kind, required, further, untried } in samples() {
        let is_missing = |name: &&String| {
            let is_listed = untried.iter().chain(&CREDENTIALS).any(|it| it == name);
            !is_listed && !required.contains_key(*name) && !further.contains_key(*name)
        };
        assert_eq!(kind.properties().keys().find(is_missing), None, "{kind:?}");
    }
}

#[test]
fn an_added_table_changes_only_the_keys_that_it_states() {
    for seed in 1..=testkit::tier::cases(100).max(10) {
        println!("SEED={seed}");
        add_tables(&mut Generator::new(seed));
    }
}

fn add_tables(random: &mut Generator) {
    let mut venue = Venue::new(None);
    assert_eq!(venue.restart_with(&file_of(HEAD)), Ok(AdminResult::Done));
    let mut tables = Fields::new();
    let mut expected = Vec::new();
    for Sample { kind, required, further, .. } in samples() {
        let key = Key::of(kind, &required);
        let whole = Fields::from_iter(required.clone().into_iter().chain(further.clone()));
        let result = venue.create(kind, &whole, random.below(2) == 0);
        assert_eq!(result, Ok(AdminResult::Done), "{key}: {}", venue.problems);

        // A default that the table states does count.
        let mut table = required;
        let mut wanted = venue.store.get(&key).unwrap();
        let independent = ["open_orders_max", "collar_bps", "grace_ms", "user", "minimum_lots"];
        for name in independent.into_iter().filter(|name| further.contains_key(*name)) {
            if random.below(3) == 0 {
                table.insert(name.into(), 0.into());
                wanted[name] = 0.into();
            }
        }
        tables.insert(kind.table().into(), json!([table]));
        expected.push((key, wanted));
    }
    let text = format!("{HEAD}{}", toml::to_string(&tables).unwrap());
    for _ in 0..2 {
        let result = venue.restart_with(&file_of(&text));
        assert_eq!(result, Ok(AdminResult::Done), "{}", venue.problems);
        for (key, wanted) in &expected {
            assert_eq!(venue.store.get(key).as_ref(), Some(wanted), "{key}");
        }
    }

    // So does one that it states later.
    let text = text.replace("[[instrument]]", "[[instrument]]\nstatic_band_bps = 0");
    assert_eq!(venue.restart_with(&file_of(&text)), Ok(AdminResult::Done), "{}", venue.problems);
    let instrument = &venue.store.instruments["X"];
    assert_eq!([instrument.static_band_bps, instrument.dynamic_band_bps], [0, 500]);
}

pub(crate) fn file_of(text: &str) -> HostFile {
    HostFile::of(&Config::parse(text, "test").unwrap())
}
