//! Market data, also after a crash and with wrong requests.

use crate::request::Request;
use crate::web::{Web, order, venue};
use serde_json::{Value, json};
use testkit::rig::{URING, http};
use testkit::wait_until;

#[test]
fn it_shows_what_the_exchange_has_also_after_a_crash() {
    let mut venue = venue(URING);
    let web = Web::start(&venue);
    let (mut buyer, mut seller) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    order(&mut buyer, "b1", 1, "0.5", "50000");
    order(&mut buyer, "b2", 1, "0.25", "50000");
    order(&mut buyer, "b3", 1, "1", "49999.5");
    order(&mut seller, "s1", 2, "0.6", "50000");
    order(&mut seller, "s2", 2, "2", "50001");
    let book = json!([["50000.00000000", "0.15000000"], ["49999.50000000", "1.00000000"]]);
    wait_until("the book is current", || web.get("depth?symbol=BTCUSD")["bids"] == book);
    let asks = json!([["50001.00000000", "2.00000000"]]);
    wait_until("the book is complete", || web.get("depth?symbol=BTCUSD")["asks"] == asks);
    let trades = web.get("trades?symbol=BTCUSD");
    let of = |trade: &Value| {
        [&trade["qty"], &trade["quoteQty"], &trade["isBuyerMaker"]].map(Value::clone)
    };
    let seen: Vec<_> = trades.as_array().unwrap().iter().map(of).collect();
    assert_eq!(seen[0], [json!("0.50000000"), json!("25000.00000000"), json!(true)]);
    assert_eq!(seen[1], [json!("0.10000000"), json!("5000.00000000"), json!(true)]);
    let together = web.get("aggTrades?symbol=BTCUSD");
    assert_eq!((&together[0]["q"], &together[1]), (&json!("0.60000000"), &Value::Null));
    let candle = &web.get("klines?symbol=BTCUSD&interval=1d")[0];
    assert_eq!(
        (&candle[5], &candle[8], &candle[9]),
        (&json!("0.60000000"), &json!(2), &json!("0.00000000"))
    );
    let ticker = web.get("ticker/24hr?symbol=BTCUSD");
    assert_eq!(
        (&ticker["lastPrice"], &ticker["volume"]),
        (&json!("50000.00000000"), &json!("0.60000000"))
    );
    let info = &web.get("exchangeInfo?symbol=BTCUSD")["symbols"][0];
    assert_eq!(
        (&info["filters"][0]["tickSize"], &info["status"]),
        (&json!("0.01000000"), &json!("TRADING"))
    );

    venue.kill_9();
    assert_eq!(web.get("depth?symbol=BTCUSD")["bids"], book, "it answers without the venue");
    venue.launch();
    let mut buyer = venue.reconnect(&buyer);
    order(&mut buyer, "b4", 1, "1", "50000");
    let after = json!(["50000.00000000", "1.15000000"]);
    wait_until("it follows again", || web.get("depth?symbol=BTCUSD")["bids"][0] == after);
    assert_eq!(web.get("trades?symbol=BTCUSD"), trades);

    venue.kill_9();
    std::fs::remove_dir_all(venue.data()).unwrap();
    venue.launch();
    wait_until("it shows the new log", || web.get("trades?symbol=BTCUSD") == json!([]));
    assert_eq!(web.get("depth?symbol=BTCUSD")["bids"], json!([]));
}

#[test]
fn wrong_requests_get_the_errors_that_clients_know() {
    let venue = venue(URING);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let cases = [
        ("depth", 400, -1102),
        ("depth?symbol=btcusd", 400, -1100),
        ("depth?symbol=NOPE", 400, -1121),
        ("depth?symbol=BTCUSD&limit=x", 400, -1100),
        ("depth?symbol=BTCUSD&limit=0", 400, -1130),
        ("depth?symbol=BTCUSD&symbol=ETHUSD", 400, -1101),
        ("depth?symbol=BTCUSD&more=1", 400, -1104),
        ("klines?symbol=BTCUSD&interval=7m", 400, -1120),
        ("ticker?symbol=BTCUSD&windowSize=8d", 400, -1130),
        ("ticker/price?symbol=BTCUSD&symbols=[]", 400, -1128),
        ("aggTrades?symbol=BTCUSD&fromId=1&startTime=2", 400, -1128),
        ("klines?symbol=BTCUSD&interval=1M&startTime=9223372036854775807", 400, -1130),
        ("nothing%00%3Cscript%3E", 404, -1020),
    ];
    for (path, status, code) in cases {
        let response = http::get(&web.address, &format!("/api/v3/{path}"));
        assert_eq!((response.status, &response.json()["code"]), (status, &json!(code)), "{path}");
        assert!(response.header("content-type").unwrap().starts_with("application/json"), "{path}");
    }
    // 5000 levels weigh 250 of 6000 a minute. A new minute may begin in between.
    let heavy = |_| http::get(&web.address, "/api/v3/depth?symbol=BTCUSD&limit=5000");
    let rejected = (0..60).map(heavy).find(|response| response.status == 429).unwrap();
    assert!(rejected.header("retry-after").is_some() && rejected.json()["code"] == -1003);
}

/// A right value of a parameter.
fn example(name: &str) -> &str {
    match name {
        "symbol" => "BTCUSD",
        "omitZeroBalances" | "showPermissionSets" | "computeCommissionRates" => "true",
        "symbols" => "%5B%22BTCUSD%22%5D",
        "interval" => "1m",
        "windowSize" => "1h",
        "timeZone" => "0",
        "side" => "BUY",
        "type" => "MARKET",
        "cancelReplaceMode" => "ALLOW_FAILURE",
        "startTime" => "1",
        "endTime" => "2",
        _ => "1",
    }
}

#[test]
fn requests_take_the_parameters_that_the_openapi_document_names() {
    let (_venues, web) = crate::partitions::start();
    let (_, document) = Request::get("/openapi.json").send(&web.address);
    for (path, operations) in document["paths"].as_object().unwrap() {
        for (method, operation) in operations.as_object().unwrap() {
            let path = path.strip_prefix("/api/v3/").unwrap();
            let parameters = operation["parameters"].as_array().unwrap();
            let name = |parameter: &Value| parameter["name"].as_str().unwrap().to_owned();
            let needed = parameters.iter().filter(|parameter| parameter["required"] == true);
            let signs =
                |name: &String| matches!(name.as_str(), "signature" | "timestamp" | "recvWindow");
            let needed: Vec<String> = needed.map(name).filter(|name| !signs(name)).collect();
            for one in parameters.iter().map(name).filter(|name| !signs(name)) {
                let mut all = needed.clone();
                let excludes = one == "symbols" && all.contains(&"symbol".to_owned());
                if !excludes && !all.contains(&one) {
                    all.push(one.clone());
                }
                let pairs = all.iter().map(|name| format!("{name}={}", example(name)));
                let query = pairs.collect::<Vec<_>>().join("&");
                let response = match operation["security"].is_array() {
                    true => {
                        let is_operators = path.starts_with("operator/");
                        let member = if is_operators { "OPERATOR" } else { "CLIENT1" };
                        web.request(&method.to_uppercase(), member, path, &query).1
                    }
                    false => web.get(&format!("{path}?{query}")),
                };
                assert_ne!(response["code"], -1104, "{method} {path}?{query}: {response}");
                assert_ne!(response["code"], -1020, "{method} {path}: {response}");
            }
        }
    }
}
