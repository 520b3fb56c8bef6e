//! The read model follows reference data and ledger entries that arrive while the venue trades.

use crate::admin_rig::{Admin, venue, web};
use crate::api_keys::await_status;
use crate::socket::{next, user_stream};
use crate::web::Web;
use serde_json::{Value, json};
use testkit::rig::MIO;
use testkit::wait_until;

fn place(web: &Web, key: &str, order: &str) -> Value {
    let (status, body) =
        web.request("POST", key, "order", &format!("type=LIMIT&timeInForce=GTC&{order}"));
    assert_eq!(status, 200, "{order}: {body}");
    body
}

/// These decimal fields, separated by spaces and without trailing zeros.
fn numbers(object: &Value, names: &[&str]) -> String {
    let number =
        |name: &&str| object[name].as_str().unwrap().trim_end_matches('0').trim_end_matches('.');
    names.iter().map(number).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_new_customer_trades_a_new_instrument_through_its_whole_life() {
    const KEY: &str = "THE-NEW-CUSTOMERS-KEY";
    let venue = venue(MIO);
    let mut web = web(&venue, "WEB1");
    let admin = Admin::of(&web);
    admin.check(r#"
        POST instruments {"symbol":"SOL-USD","base":"SOL","quote":"USD","tick":"1","lot":"1","quantity_max":"100","price_max":"1000"}
        POST firms {"number":9}
        POST accounts {"firm":9,"name":"A","deposit":{"SOL":"50"}}
        POST sessions {"comp_id":"NEW","firm":9,"account":"A","password":"new"}
    "#);
    let mut fix = venue.log_on("NEW");
    fix.send("D", "11=early|55=SOL-USD|54=2|60=NOW|38=10|40=2|44=100|59=1|");
    fix.expect("35=8 150=0");
    venue.operate_ok(&format!(
        "create api-key {KEY} session=NEW secret=text:{}",
        KEY.to_lowercase()
    ));
    await_status(&web, KEY, 200);
    let open = |web: &Web| web.request("GET", KEY, "openOrders", "symbol=SOLUSD").1;
    assert_eq!(open(&web)[0]["clientOrderId"], "early");
    place(&web, KEY, "symbol=SOLUSD&side=SELL&quantity=1&price=101");

    venue.operate_ok("set instrument SOL-USD tick=2 lot=0.5");
    let info = |web: &Web| web.get("exchangeInfo?symbol=SOLUSD")["symbols"][0].take();
    wait_until("the tick is new", || info(&web)["filters"][0]["tickSize"] == "2.00000000");
    place(&web, "CLIENT1", "symbol=SOLUSD&side=BUY&quantity=2.5&price=100");
    let orders = open(&web);
    assert_eq!(numbers(&orders[0], &["price", "origQty", "executedQty"]), "100 10 2.5");
    assert_eq!(orders[1], Value::Null, "101 is not a multiple of the tick");
    assert_eq!(web.get("depth?symbol=SOLUSD")["asks"], json!([["100.00000000", "7.50000000"]]));
    web.kill_9();
    web.launch();
    wait_until("a replay gives the same orders", || open(&web) == orders);

    venue.operate_ok("suspend instrument SOL-USD");
    wait_until("it is halted", || info(&web)["status"] == "HALT");
    venue.operate_ok("close instrument SOL-USD");
    venue.operate_ok("suspend account 9/A");
    wait_until("it cannot trade", || web.request("GET", KEY, "account", "").1["canTrade"] == false);
    assert_eq!(info(&web)["status"], "BREAK");
    assert_eq!((open(&web), web.get("depth?symbol=SOLUSD")["asks"].take()), (json!([]), json!([])));
}

#[test]
fn order_ids_survive_a_larger_order_table() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let buy =
        || place(&web, "CLIENT1", "symbol=ACME&side=BUY&quantity=1&price=1")["orderId"].take();
    let cancel =
        |id| web.request("DELETE", "CLIENT1", "order", &format!("symbol=ACME&orderId={id}")).0;
    assert_eq!(cancel(buy()), 200);
    let before = buy();
    venue.operate_ok("set limits orders_max=300000");
    assert_eq!([buy(), before].map(cancel), [200, 200]);
}

#[test]
fn user_streams_report_each_booked_ledger_entry_once() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    venue.operate_ok("create asset EUR");
    Admin::of(&web).check(r#"PATCH fees {"tiers":[{"maker_ppm":0,"taker_ppm":1000}]}"#);
    place(&web, "CLIENT3", "symbol=BTCUSD&side=BUY&quantity=1&price=60000");
    place(&web, "CLIENT4", "symbol=BTCUSD&side=SELL&quantity=1&price=60000");
    let mut streams = ["CLIENT1", "CLIENT2"].map(|key| user_stream(&web, key));
    // For each stream: deltas, and "free locked".
    let mut check = |command_line: &str, expected: [&[&str]; 2]| {
        venue.operate_ok(command_line);
        for (stream, expected) in streams.iter_mut().zip(expected) {
            for expected in expected {
                let event = next(stream).unwrap()["event"].take();
                let seen = match event["e"].as_str() {
                    Some("balanceUpdate") => numbers(&event, &["d"]),
                    _ => numbers(&event["B"][0], &["f", "l"]),
                };
                assert_eq!(seen, *expected, "{command_line}: {event}");
            }
        }
    };
    check("ledger deposit 10 EUR to=1/CLIENT1 reference=d", [&["10", "10 0"], &[]]);
    check("ledger deposit 10 EUR to=1/CLIENT1 reference=d", [&[], &[]]);
    Admin::of(&web).check(r#"POST ledger {"reference":"x","kind":"withdrawal","asset":"EUR","amount":"11","from":"1/CLIENT1"} -> 409 InsufficientBalance"#);
    check("ledger hold 4 EUR from=1/CLIENT1 reference=h", [&["6 4"], &[]]);
    check("ledger release 1 EUR from=1/CLIENT1 hold=h reference=r", [&["7 3"], &[]]);
    check("ledger withdrawal 3 EUR from=1/CLIENT1 hold=h reference=w", [&["-3", "7 0"], &[]]);
    check(
        "ledger transfer 2 EUR from=1/CLIENT1 to=2/CLIENT2 reference=t",
        [&["-2", "5 0"], &["2", "2 0"]],
    );
    check("--request-id once withdraw 1 EUR 2/CLIENT2", [&[], &["-1", "1 0"]]);
    check("--request-id once withdraw 1 EUR 2/CLIENT2", [&[], &[]]);
    check("ledger fee-payout 60 USD to=2/CLIENT2 reference=p", [&[], &["60", "100000060 0"]]);
    let (_, account) = web.request("GET", "CLIENT1", "account", "");
    let euros = json!({"asset": "EUR", "free": "5.00000000", "locked": "0.00000000"});
    assert!(account["balances"].as_array().unwrap().contains(&euros), "{account}");

    check("set session CLIENT2 firm=1 account=CLIENT1", [&[], &[]]);
    check("deposit 1 EUR 2/CLIENT2", [&[], &[]]);
    check("deposit 2 EUR 1/CLIENT1", [&["2", "7 0"], &["2", "7 0"]]);
}
