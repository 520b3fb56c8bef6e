//! The web gateway of `portcullis sandbox --web`, and that its mode opens no real venue.

use crate::request::{Request, now_ms, signed};
use crate::web::{Web, venue};
use serde_json::Value;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};
use testkit::rig::MIO;
use testkit::sandbox::Sandbox;
use testkit::wait_until;

const KEY: &str = "aKeyOfSixtyFourCharactersAsBinanceHasThem00000000000000000000000";

#[test]
fn any_key_trades_with_past_candles_on_the_venues_clock() {
    check_sandbox("5m", [6, 2, 2]);
}

#[test]
#[ignore = "full tier: 20 hours of trades"]
fn a_long_history_fills_a_page_of_candles() {
    check_sandbox("20h", [1000, 241, 21]);
}

/// `counts`: of the candles of one, five and sixty minutes.
fn check_sandbox(history: &str, counts: [usize; 3]) {
    let sandbox = Sandbox::start(&format!("--web --clock manual --history {history}"));
    let address = sandbox.address("/web").trim_start_matches("http://");
    let get = |path: &str| Request::get(&format!("/api/v3/{path}")).send(address).1;
    let request = |method, path, terms: &str| signed(method, KEY, path, terms).send(address);
    let candles = |interval: &str| -> Vec<Value> {
        let path = format!("klines?symbol=BTCUSDT&interval={interval}&limit=1000");
        serde_json::from_value(get(&path)).unwrap()
    };
    let start_ms = 1_767_607_200_000_u64;
    wait_until("the last candle", || candles("1m").last().unwrap()[0] == start_ms);
    for (interval, count) in ["1m", "5m", "1h"].into_iter().zip(counts) {
        let candles = candles(interval);
        assert!(candles.len() == count && candles.iter().all(|it| it[8] != 0), "{interval}");
    }

    let buy = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.1&price=50000";
    let (status, order) = request("POST", "order", buy);
    assert_eq!(status, 200, "{order}");
    sandbox.control("fill 0.04");
    let query = format!("symbol=BTCUSDT&orderId={}", order["orderId"]);
    wait_until("the fill", || request("GET", "order", &query).1["status"] == "PARTIALLY_FILLED");
    assert_eq!(request("GET", "myTrades", "symbol=BTCUSDT").1[0]["commissionAsset"], "BTC");
    sandbox.control(&format!("reject --session {KEY}"));
    assert_eq!(request("POST", "order", &format!("{buy}&newClientOrderId=a")).0, 400);
    assert_eq!(request("POST", "order", &format!("{buy}&newClientOrderId=b")).0, 200);

    sandbox.control("advance 3d");
    wait_until("a later candle", || candles("1m").last().unwrap()[0] == start_ms + 3 * 86_400_000);
    assert_eq!(request("POST", "order", &format!("{buy}&newClientOrderId=c")).0, 200);
    sandbox.control("reset");
    assert_eq!(request("GET", "openOrders", "").1, Value::Array(Vec::new()));
}

#[test]
fn the_option_of_a_sandbox_accepts_no_wrong_signature_on_a_real_venue() {
    let (venue, sandbox) = (venue(MIO), Sandbox::start("--no-market"));
    let mut web = Web::start(&venue);
    let control = sandbox.address("/control").trim_start_matches("http://");
    web.command.stdin(std::process::Stdio::piped());
    web.restart_with(&["--sandbox", control]);
    let query = format!("timestamp={}&recvWindow=60000&signature=00", now_ms());
    let request = Request::get(&format!("/api/v3/account?{query}")).key("CLIENT1");
    assert_eq!(request.send(&web.address).1["code"], -1022);
}

#[test]
fn controls_give_web_clients_errors_delays_and_disconnects() {
    let sandbox = Sandbox::start("--web --clock manual --no-market");
    let address = sandbox.address("/web").trim_start_matches("http://");
    let order = |name: &str| {
        let terms = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.1&price=50000";
        let (status, body) =
            signed("POST", KEY, "order", &format!("{terms}&newClientOrderId={name}")).send(address);
        (status, body["code"].as_i64())
    };
    let open = || signed("GET", KEY, "openOrders", "").send(address).1.as_array().unwrap().len();
    assert_eq!(order("a"), (200, None));
    for (name, control, expected, count) in [
        ("b", "http-error 429".into(), (429, Some(-1003)), 1),
        ("c", format!("http-error 503 --session {KEY}"), (503, Some(-1001)), 1),
        ("d", "reject --reason InsufficientBalance".into(), (400, Some(-2010)), 1),
        ("e", "http-error 504 --executed".into(), (504, Some(-1007)), 2),
    ] {
        sandbox.control(&control);
        assert_eq!((order(name), open()), (expected, count), "{control}");
    }
    sandbox.control("cancel-reject");
    let cancel = signed("DELETE", KEY, "order", "symbol=BTCUSDT&origClientOrderId=a");
    assert_eq!((cancel.send(address).1["code"].as_i64(), open()), (Some(-2011), 2));
    sandbox.control("venue-cancel --order a");
    wait_until("the cancel", || open() == 1);

    sandbox.control("delay 200ms");
    let begun = Instant::now();
    assert!(order("f") == (200, None) && begun.elapsed() >= Duration::from_millis(200));

    let status = |host: &str| {
        let (mut stream, mut status) = (TcpStream::connect(address).unwrap(), [0; 12]);
        write!(stream, "GET /admin/demo-token HTTP/1.1\r\nHost: {host}\r\n\r\n").unwrap();
        stream.read_exact(&mut status).unwrap();
        (stream, status[9..].to_vec())
    };
    let ((mut kept, own), (_, foreign)) = (status(address), status("other.example"));
    assert_eq!([own, foreign], [b"200", b"403"]);
    sandbox.control("disconnect");
    // An idle connection would last longer than that.
    kept.set_read_timeout(Some(Duration::from_secs(5))).unwrap();
    kept.read_to_end(&mut Vec::new()).unwrap();
}

#[test]
fn the_controls_of_a_customers_key_reach_only_its_account() {
    let file = testkit::scratch("keys").join("members.toml");
    let members = r#"
        firm = [{number = 10}]
        account = [{name = "A", firm = 10, deposit = {USDT = "99999"}}, {name = "B", firm = 10, deposit = {USDT = "99999"}}]
        api_key = [{key = "KEY-A", account = "10/A", secret = "text:SECRET"}, {key = "KEY-B", account = "10/B", secret = "SECRET"}]"#;
    std::fs::write(&file, members.replace("SECRET", admin::secrets::SANDBOX_SECRET)).unwrap();
    let sandbox = Sandbox::start(&format!("--web --no-market --apply {}", file.display()));
    std::fs::remove_dir_all(file.parent().unwrap()).unwrap();
    let address = sandbox.address("/web").trim_start_matches("http://");
    let terms = "symbol=BTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=0.1&price=50000";
    let order = |key| signed("POST", key, "order", terms).send(address);
    let [a, b] = ["KEY-A", "KEY-B"].map(|key| order(key).1["orderId"].clone());
    assert_eq!(sandbox.control("venue-cancel --session KEY-B")["web_order_id"], b);
    assert_eq!(sandbox.control(&format!("fill --session KEY-A --order {a}"))["web_order_id"], a);
    sandbox.control("reject --session KEY-A");
    assert_eq!(["KEY-B", "KEY-A", "KEY-A"].map(|key| order(key).0), [200, 400, 200]);
}
