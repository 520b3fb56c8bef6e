//! What an instance keeps between requests is never out of date: each response is compared with
//! one that is built anew.

use crate::admin_rig::{Admin, venue, web};
use crate::request::{Request, now_ms};
use crate::web::Web;
use serde_json::{Value, json};
use std::io::Read;
use testkit::rig::MIO;
use testkit::{Venue, wait_until};

const LISTS: [&str; 7] = [
    "exchangeInfo?",
    "exchangeInfo?showPermissionSets=false&symbolStatus=TRADING&",
    "ticker/24hr?",
    "ticker/24hr?type=MINI&",
    "ticker/price?",
    "ticker/price?symbolStatus=TRADING&",
    "ticker/bookTicker?",
];

/// Head and body.
fn fetch(web: &Web, request: Request) -> (String, Vec<u8>) {
    let mut response = Vec::new();
    request.begin(&web.address).read_to_end(&mut response).unwrap();
    let body = response.windows(4).position(|it| it == b"\r\n\r\n").unwrap() + 4;
    let body = response.split_off(body);
    (String::from_utf8(response).unwrap().to_lowercase(), body)
}

/// Checks that the times of the clock are recent, and removes their numbers.
fn without_clock(body: Vec<u8>, asked_ms: u64) -> String {
    let mut text = String::from_utf8(body).unwrap();
    for (key, age_ms_max) in [("\"serverTime\":", 0), ("\"closeTime\":", 100)] {
        let mut parts = text.split(key);
        let mut rest = parts.next().unwrap().to_owned();
        for part in parts {
            let (time, after) = part.split_at(part.find(',').unwrap());
            assert!((asked_ms - age_ms_max..=now_ms()).contains(&time.parse().unwrap()), "{time}");
            rest.extend([key, after]);
        }
        text = rest;
    }
    text
}

/// A list of symbols is never kept.
fn check_lists(web: &Web, symbols: &[&str]) {
    let named =
        form_urlencoded::byte_serialize(json!(symbols).to_string().as_bytes()).collect::<String>();
    for list in LISTS {
        let text_of = |query: String| {
            let asked_ms = now_ms();
            without_clock(fetch(web, Request::get(&format!("/api/v3/{query}"))).1, asked_ms)
        };
        // The window of a ticker moves with each minute.
        let (minute, kept, built) =
            (now_ms() / 60_000, text_of(list.into()), text_of(format!("{list}symbols={named}")));
        assert!(kept == built || minute != now_ms() / 60_000, "{list}\n{kept}\n{built}");
    }
}

fn check_balances(web: &Web) {
    let balances = |query| web.request("GET", "CLIENT1", "account", query).1["balances"].take();
    let Value::Array(mut all) = balances("") else { panic!("no balances") };
    all.retain(|it| it["free"] != "0.00000000" || it["locked"] != "0.00000000");
    assert_eq!(balances("omitZeroBalances=true"), json!(all));
}

/// Returns once the instance has applied everything so far.
fn await_log(web: &Web) {
    let order = "symbol=ETHUSD&side=BUY&type=LIMIT&timeInForce=IOC&quantity=1&price=1";
    assert_eq!(web.request("POST", "CLIENT8", "order", order).0, 200);
}

fn place(web: &Web, key: &str, order: &str) {
    let (status, body) =
        web.request("POST", key, "order", &format!("type=LIMIT&timeInForce=GTC&{order}"));
    assert_eq!(status, 200, "{order}: {body}");
}

#[test]
fn lists_and_balances_follow_every_kind_of_change_at_once() {
    let venue = venue(MIO);
    let web = web(&venue, "WEB1");
    let check = |symbols: &[&str]| {
        await_log(&web);
        check_lists(&web, symbols);
        check_balances(&web);
    };
    let first = Vec::from_iter(
        web.get("ticker/price")
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["symbol"].as_str().unwrap().to_owned()),
    );
    let mut symbols = Vec::from_iter(first.iter().map(String::as_str));
    check(&symbols);
    for (key, order) in [
        ("CLIENT1", "symbol=BTCUSD&side=BUY&quantity=2&price=60000"),
        ("CLIENT2", "symbol=BTCUSD&side=SELL&quantity=1&price=60000"),
        ("CLIENT1", "symbol=ACME&side=SELL&quantity=3&price=100"),
        ("CLIENT2", "symbol=ACME&side=BUY&quantity=2&price=100"),
    ] {
        place(&web, key, order);
        check(&symbols);
    }
    let trade = web.get("trades?symbol=BTCUSD")[0]["id"].take();
    assert_eq!(web.get("ticker/24hr?symbol=BTCUSD")["count"], 1);
    venue.operate_ok(&format!("bust {trade}"));
    check(&symbols);
    assert_eq!(web.get("ticker/24hr?symbol=BTCUSD")["count"], 0);

    list_pair(&web, "SOL");
    symbols.push("SOLUSD");
    for command_line in [
        "deposit 5 SOL 1/CLIENT1",
        "create asset EUR",
        "deposit 7 EUR 1/CLIENT1",
        "set instrument SOL-USD tick=2 lot=0.5",
        "suspend instrument SOL-USD",
        "activate instrument SOL-USD",
        "phase ACME halted",
    ] {
        venue.operate_ok(command_line);
        check(&symbols);
    }
    rename_and_archive(&venue, &web, symbols, check);
}

fn rename_and_archive(venue: &Venue, web: &Web, mut symbols: Vec<&str>, check: impl Fn(&[&str])) {
    venue.operate_ok("set asset SOL name=SUN");
    *symbols.last_mut().unwrap() = "SUNUSD";
    check(&symbols);
    let (_, account) = web.request("GET", "CLIENT1", "account", "omitZeroBalances=true");
    let renamed = json!({"asset": "SUN", "free": "5.00000000", "locked": "0.00000000"});
    assert!(account["balances"].as_array().unwrap().contains(&renamed), "{account}");
    venue.operate_ok("close instrument SOL-USD");
    check(&symbols);
    venue.operate_ok("archive instrument SOL-USD");
    symbols.pop();
    check(&symbols);
}

fn list_pair(web: &Web, base: &str) {
    let steps = r#""tick":"1","lot":"1","quantity_max":"100","price_max":"1000""#;
    let names = format!(r#""symbol":"{base}-USD","base":"{base}","quote":"USD""#);
    Admin::of(web).check(&format!("POST instruments {{{names},{steps}}}"));
}

#[test]
fn a_long_list_is_compressed_only_for_a_client_that_asks() {
    let venue = venue(MIO);
    let web = web(&venue, "WEB1");
    (0..12).for_each(|number| list_pair(&web, &format!("A{number}")));
    wait_until("the pairs are listed", || {
        web.get("ticker/price?symbol=A11USD")["price"].is_string()
    });
    let asked_ms = now_ms();
    let request = Request::get("/api/v3/exchangeInfo");
    let (plain_head, plain) = fetch(&web, request.clone());
    let (head, gzip) = fetch(&web, request.header("Accept-Encoding", "gzip, deflate, br"));
    assert!(!plain_head.contains("content-encoding"), "{plain_head}");
    for line in
        ["content-encoding: gzip", "vary: accept-encoding", "content-type: application/json"]
    {
        assert!(head.contains(line), "{head}");
    }
    assert!(gzip.len() < plain.len() / 10, "{} of {}", gzip.len(), plain.len());
    let mut read = Vec::new();
    flate2::read::GzDecoder::new(&gzip[..]).read_to_end(&mut read).unwrap();
    assert_eq!(without_clock(read, asked_ms), without_clock(plain, asked_ms));
}
