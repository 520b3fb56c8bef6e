//! Customers: accounts with API keys, without a session of their own.

use crate::admin_rig::{SECRETS_KEY, venue, web};
use crate::api_keys::await_status;
use crate::recorded::Recorded;
use crate::socket::{next, user_stream};
use crate::web::Web;
use crate::workload::{UNLIMITED, catch_up};
use serde_json::Value;
use testkit::Venue;
use testkit::rig::URING;

const KEYS: [&str; 2] = ["THE-KEY-OF-CUSTOMER-A", "THE-KEY-OF-CUSTOMER-B"];
const SYMBOL: &str = "symbol=1000000BABYDOGEUSD";

fn place(web: &Web, key: &str, terms: &str) -> (u16, Value) {
    web.request("POST", key, "order", &format!("{SYMBOL}&type=LIMIT&timeInForce=GTC&{terms}"))
}

fn list(web: &Web, key: &str, path: &str) -> Vec<Value> {
    serde_json::from_value(web.request("GET", key, path, SYMBOL).1).unwrap()
}

/// Customer 70/A with funds, and its gateway.
fn with_customer(venue: &Venue) -> Web {
    let web = web(venue, "WEB1");
    venue.operate_ok(
        "create instrument DOGE base=1000000BABYDOGE quote=USD tick=1 lot=1 quantity_max=99",
    );
    venue.operate_ok("create firm 70");
    venue.operate_ok("create account 70/A");
    venue.operate_ok("deposit 100 USD 70/A");
    venue.operate_ok("deposit 100 1000000BABYDOGE 70/A");
    let secret = KEYS[0].to_lowercase();
    venue.operate_ok(&format!("create api-key {} account=70/A secret=text:{secret}", KEYS[0]));
    await_status(&web, KEYS[0], 200);
    web
}

#[test]
fn a_customer_trades_with_itself_only_if_it_asks_to() {
    let venue = venue(URING);
    let web = with_customer(&venue);
    let published = || {
        let info: Value = serde_json::from_str(&web.text("/api/v3/exchangeInfo")).unwrap();
        info["symbols"][0]["defaultSelfTradePreventionMode"].clone()
    };
    assert_eq!(published(), "EXPIRE_MAKER");
    place(&web, KEYS[0], "side=BUY&quantity=1&price=2");
    let (_, offer) = place(&web, KEYS[0], "side=SELL&quantity=1&price=2");
    assert_eq!([&offer["status"], &offer["selfTradePreventionMode"]], ["NEW", "EXPIRE_MAKER"]);
    let (_, bid) = place(&web, KEYS[0], "side=BUY&quantity=1&price=2&selfTradePreventionMode=NONE");
    assert_eq!(bid["status"], "FILLED");

    venue.operate_ok("set session CUSTOMERS-70 self_trade=allow");
    testkit::wait_until("the gateway publishes that", || published() == "NONE");
}

#[test]
fn a_restricted_cancel_replace_enters_no_second_order_after_a_fill() {
    let venue = venue(URING);
    let web = with_customer(&venue);
    place(&web, KEYS[0], "side=SELL&quantity=10&price=2&newClientOrderId=old");
    let replace = |restriction: &str| {
        let query = format!(
            "{SYMBOL}&cancelReplaceMode=STOP_ON_FAILURE&cancelOrigClientOrderId=old&side=SELL\
             &type=LIMIT&timeInForce=GTC&quantity=10&price=3&cancelRestrictions={restriction}"
        );
        web.request("POST", KEYS[0], "order/cancelReplace", &query).1
    };
    let assert_restricted = |response: Value| {
        let message = "Order was not canceled due to cancel restrictions.";
        assert_eq!(response["data"]["cancelResponse"]["msg"], message, "{response}");
        assert_eq!(response["data"]["newOrderResult"], "NOT_ATTEMPTED");
    };
    assert_restricted(replace("ONLY_PARTIALLY_FILLED"));
    place(&web, KEYS[0], "side=BUY&quantity=4&price=2&selfTradePreventionMode=NONE");
    assert_restricted(replace("ONLY_NEW"));
    assert_eq!(replace("ONLY_PARTIALLY_FILLED")["newOrderResult"], "SUCCESS");
}

#[test]
fn customers_of_one_firm_trade_with_each_other_and_see_only_their_own() {
    let (mut venue, [a, b]) = (venue(URING), KEYS);
    let one = web(&venue, "WEB1");
    venue.operate_ok(
        "create instrument DOGE base=1000000BABYDOGE quote=USD tick=0.01 lot=1 quantity_max=1000 fee_asset=received",
    );
    venue.operate_ok("set fees tiers=[{maker_ppm=1000,taker_ppm=1000}]");
    venue.operate_ok("create firm 70");
    for (name, key) in ["A", "B"].into_iter().zip(KEYS) {
        venue.operate_ok(&format!("create account 70/{name}"));
        venue.operate_ok(&format!(
            "create api-key {key} account=70/{name} secret=text:{}",
            key.to_lowercase()
        ));
        await_status(&one, key, 200);
    }
    assert_eq!(place(&one, a, "side=BUY&quantity=10&price=2").1["code"], -2010);
    let mut stream = user_stream(&one, b);
    venue.operate_ok("deposit 100 USD 70/A");
    venue.operate_ok("deposit 150000000000 1000000BABYDOGE 70/B");
    let deposit = next(&mut stream).unwrap()["event"].take();
    assert!(
        deposit["a"] == "1000000BABYDOGE" && deposit["d"] == "150000000000.00000000",
        "{deposit}"
    );

    let (_, offer) = place(&one, b, "side=SELL&quantity=30&price=2&newClientOrderId=same");
    let (_, taken) = place(&one, a, "side=BUY&quantity=10&price=2&newClientOrderId=same");
    let fills = taken["fills"].as_array().unwrap();
    assert!(fills.len() == 1 && fills[0]["commissionAsset"] == "1000000BABYDOGE", "{taken}");
    assert_eq!(list(&one, b, "myTrades")[0]["commissionAsset"], "USD");
    let theirs = format!("{SYMBOL}&orderId={}", offer["orderId"]);
    assert_eq!(
        [one.request("GET", a, "order", &theirs).0, one.request("DELETE", a, "order", &theirs).0],
        [400; 2]
    );
    let oco = "side=SELL&quantity=1&aboveType=LIMIT_MAKER&abovePrice=9&belowType=STOP_LOSS&belowStopPrice=1";
    let (status, body) = one.request("POST", a, "orderList/oco", &format!("{SYMBOL}&{oco}"));
    assert_eq!(status, 200, "{body}");

    // A new instance and a restarted venue know whose orders are whose.
    venue.kill_9();
    venue.launch();
    let two = web(&venue, "WEB2");
    await_status(&two, a, 200);
    assert_eq!(KEYS.map(|key| list(&two, key, "openOrders").len()), [2, 1]);
    assert_eq!(two.request("DELETE", a, "openOrders", SYMBOL).0, 200);
    assert_eq!(KEYS.map(|key| list(&two, key, "openOrders").len()), [0, 1]);
    assert_eq!(
        two.request("DELETE", b, "order", &format!("{SYMBOL}&origClientOrderId=same")).0,
        200
    );
    let balances =
        two.request("GET", a, "account", "omitZeroBalances=true").1["balances"].to_string();
    assert!(
        balances.contains("\"80.00000000\"") && balances.contains("\"9.99000000\""),
        "{balances}"
    );

    venue.operate_ok("close account 70/A");
    await_status(&two, a, 401);
    await_status(&two, b, 200);
    venue.stop(); // The shadow engine writes the stores in the background.
    let stores = std::fs::read_dir(venue.data().join("sessions")).unwrap().count();
    assert_eq!(stores, 2, "only the sessions of the two instances store messages");
}

#[test]
#[ignore = "full tier: four starts with hundreds of trades"]
fn history_beyond_the_configured_limits_comes_from_the_records() {
    const TRADES: usize = 210;
    let (recorded, key) = (Recorded::beside(venue(URING), None), KEYS[0]);
    let venue = &recorded.venue;
    venue.operate_ok("create firm 70");
    venue.operate_ok("create account 70/A");
    venue.operate_ok("deposit 1000 USD 70/A");
    let secret = key.to_lowercase();
    venue.operate_ok(&format!("create api-key {key} account=70/A secret=text:{secret}"));
    let start = |session, options: &[&str]| {
        let options = [&UNLIMITED[..], &["--secrets-key", SECRETS_KEY], options].concat();
        let web = Web::start_with(venue, session, &options);
        await_status(&web, key, 200);
        web
    };
    let mut web = start("WEB1", &[]);
    let mut seller = venue.log_on("CLIENT1");
    for n in 0..TRADES {
        seller.send("D", &format!("11=o{n}|55=BTC-USD|54=2|60=NOW|38=0.001|40=2|44=100|"));
        seller.expect_skipping(&format!("35=8 150=0 11=o{n}"));
        let terms = "symbol=BTCUSD&side=BUY&type=LIMIT&timeInForce=IOC&quantity=0.001&price=100";
        let (_, body) = web.request("POST", key, "order", terms);
        assert_eq!(body["status"], "FILLED", "{body}");
    }
    let histories = |web: &Web| {
        catch_up(web);
        let query = |key, path| web.request("GET", key, path, "symbol=BTCUSD&limit=1000").1;
        ["CLIENT1", key].map(|key| ["allOrders", "myTrades"].map(|path| query(key, path)))
    };
    let complete = histories(&web);
    assert!(complete.iter().flatten().all(|rows| rows.as_array().unwrap().len() == TRADES));

    for (limit, evicts) in
        [("--history-reports=100", [false, true]), ("--history-orders=100", [true, true])]
    {
        web.kill_9();
        web = start("WEB1", &[limit]);
        let codes = histories(&web).map(|bodies| bodies.map(|body| body["code"] == -2026));
        assert_eq!(codes, evicts.map(|evicts| [evicts; 2]), "{limit}");
        web.restart_with(&["--records", &recorded.database]);
        testkit::wait_until("the records complete it", || histories(&web) == complete);
    }
}
