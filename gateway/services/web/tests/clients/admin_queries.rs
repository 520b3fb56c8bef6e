//! The admin API's queries for the operator console: status, search, message logs and trades.

use crate::admin_rig::{Admin, TOKEN, venue};
use crate::web::{Web, order};
use serde_json::{Value, json};
use testkit::rig::MIO;
use testkit::wait_until;

/// One field of every match, through all pages of at most two items.
fn matches(admin: &Admin, path: &str, field: &str) -> Value {
    let (mut found, mut after) = (Vec::new(), String::new());
    loop {
        let page = admin.data(&format!("{path}&limit=2{after}"));
        let items = page["items"].as_array().or(page["rows"].as_array()).unwrap();
        assert!(items.len() <= 2, "{page}");
        found.extend(items.iter().map(|item| item[field].clone()));
        let Some(next) = page["next"].as_str() else { return found.into() };
        after = format!("&after={next}");
    }
}

#[test]
fn a_search_returns_each_match_once_and_never_matches_a_credential() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let admin = Admin::of(&web);
    let public_key = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
    admin.check(&format!(
        r#"
        POST accounts {{"firm":2,"name":"Mixed"}}
        POST api-keys {{"key":"k1","account":"2/Mixed","ed25519_key":"{public_key}"}}
        POST phase {{"instrument":"ACME","phase":"halted"}}
        POST bust {{"trade_id":7}} -> 422 UnknownTrade
        GET firms?search= -> 400 Malformed
        GET state/orders?filter=NOBODY&search=a -> 422 Invalid
    "#
    ));
    let binary = json!(["BINARY1", "BINARY2", "BINARY3", "BINARY4"]);
    let hash = admin::secrets::token_hash(TOKEN);
    for (path, field, expected) in [
        ("accounts?search=mIXE", "name", json!(["Mixed"])),
        ("sessions?search=nary", "comp_id", binary.clone()),
        ("sessions?search=2/", "comp_id", json!(["BINARY2", "CLIENT2", "CUSTOMERS-2"])),
        ("api-keys?search=2/mixed", "key", json!(["k1"])),
        ("api-keys?search=2/mixed%20read%20and%20trade", "key", json!(["k1"])),
        ("api-keys?search=2/mixed%20read%20only", "key", json!([])),
        ("state/sessions?search=disconnected%20member%20client3", "session", json!(["CLIENT3"])),
        ("api-keys?search=d75a98", "key", json!([])),
        ("sessions?search=argon2", "comp_id", json!([])),
        (&format!("admin-keys?search={}", &hash[hash.len() - 12..]), "name", json!([])),
        ("state/sessions?search=sbe", "session", binary),
        ("state/instruments?search=halted", "symbol", json!(["ACME"])),
        ("state/accounts?filter=2/Mixed", "account", json!(["Mixed"])),
        ("audit/recent?search=key:ops", "command", json!(["bust", "phase", "create", "create"])),
        ("audit/recent?search=mixed%20ACCOUNT%202/", "command", json!(["create", "create"])),
        ("state/balances?search=3/client3%20usd", "asset", json!(["USD"])),
        ("audit/recent?search=acme", "command", json!(["phase", "merge-file"])),
        ("audit/recent?search=unknowntrade", "command", json!(["bust"])),
    ] {
        assert_eq!(matches(&admin, path, field), expected, "{path}");
    }
}

#[test]
fn only_the_last_administrator_key_cannot_close_itself() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let viewer = json!({"name": "other", "role": "viewer", "token": "x".repeat(32)});
    Admin::of(&web).check(&format!(
        r#"
        POST admin-keys {viewer}
        PATCH admin-keys/ops {{"status":"closed"}} -> 422 Invalid
        POST import {{"admin_key":[{{"name":"ops","status":"closed"}}]}} -> 422 Invalid
        PATCH admin-keys/other {{"role":"administrator"}}
        PATCH admin-keys/ops {{"status":"closed"}}
    "#
    ));
}

#[test]
fn status_message_log_and_trades_follow_the_venue() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let admin = Admin::of(&web);
    admin.check(r#"PATCH sessions/CLIENT1 {"message_log":true}"#);
    let (mut buyer, mut seller) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    order(&mut buyer, "b1", 1, "5", "100.5");
    for name in ["s1", "s2", "s3"] {
        order(&mut seller, name, 2, "1", "100");
    }

    wait_until("the status has the order", || admin.data("status")["usage"]["open_orders"] == 1);
    let status = admin.data("status");
    assert_eq!([&status["caller"], &status["role"]], ["key:ops", "administrator"]);
    assert_eq!((&status["leads"], &status["cluster"]), (&json!(true), &Value::Null));
    assert_eq!(status["health"]["diskIsLow"], false);
    assert_eq!(status["followers"].as_array().unwrap().len(), 1);
    assert!(status["timings"]["commit_and_match"]["count"].as_u64().unwrap() >= 4, "{status}");

    let log = |parameters: &str| admin.data(&format!("messages/CLIENT1?{parameters}"));
    wait_until("the fills are logged", || log("search=150=F")["items"][2].is_object());
    let newest = log("search=150=F&limit=2");
    assert!(newest["items"][0]["message"].as_str().unwrap().contains("|14=3|"), "{newest}");
    assert_eq!([&newest["more"], &newest["is_recording"]], [true, true]);
    assert_eq!([&newest["items"][1]["direction"], &newest["tags"]["14"]], ["out", "CumQty"]);
    assert!(log("search=35=A").to_string().contains("554=***"));
    assert_eq!(admin.data("messages/CLIENT2")["items"], json!([]));

    wait_until("the trades have arrived", || admin.data("trades")["items"][2].is_object());
    assert_eq!(matches(&admin, "trades?filter=BTC-USD", "trade_id"), json!([3, 2, 1]));
    assert_eq!(matches(&admin, "trades?filter=ACME", "trade_id"), json!([]));
    let trade = admin.data("trades/2");
    assert_eq!(trade["notional"], "100.50000000");
    assert_eq!([&trade["buyer"], &trade["seller"]], ["1/CLIENT1", "2/CLIENT2"]);
    admin.check("GET trades?filter=NONE -> 422 UnknownInstrument\nPOST bust {\"trade_id\":2}");
    wait_until("the busted trade is gone", || admin.send(None, "GET trades/2").0 == 404);
}
