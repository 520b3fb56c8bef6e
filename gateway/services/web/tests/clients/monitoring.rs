//! Metrics, request ids, the request log, and the restrictions of API keys.

use crate::admin_rig::{self, Admin, SECRETS_KEY, TOKEN};
use crate::request::{Request, now_ms, signed};
use crate::socket::{authenticated, call, close_code, connect, sign};
use crate::web::{Web, accounts, accounts_file};
use serde_json::{Value, json};
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::rig::{MIO, http};
use testkit::wait_until;
use tungstenite::protocol::frame::coding::CloseCode;

const ORDER: &str = "symbol=BTCUSD&side=BUY&type=LIMIT_MAKER&quantity=1&price=9";

#[test]
fn each_request_is_counted_and_logged_under_its_id_without_secrets() {
    let venue = admin_rig::venue(MIO);
    let file = venue.directory().join("requests.log");
    let web = Web::start_with(&venue, "WEB1", &["--request-log", file.to_str().unwrap()]);
    let line_with = |field: &str, value: Value| {
        let find = || {
            let text = std::fs::read_to_string(&file).unwrap_or_default();
            assert!(!text.contains("signature") && !text.contains(TOKEN), "{text}");
            let mut lines =
                text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
            lines.find(|line| line[field] == value)
        };
        wait_until("the line is written", || find().is_some());
        find().unwrap()
    };
    let order = signed("POST", "CLIENT1", "order", ORDER);
    let send = |id| {
        let headers = [("X-MBX-APIKEY", "CLIENT1"), ("X-Request-Id", id)];
        http::send(&web.address, "POST", &order.target, &headers, "").unwrap()
    };
    let (first, second) = (send("a \"first\" one"), send(""));
    assert_eq!(first.body, second.body);
    assert_eq!(first.header("x-request-id"), Some("a \"first\" one"));
    assert_eq!([&first, &second].map(|it| it.header("x-repeated-response")), [None, Some("true")]);
    let line = line_with("request_id", "a \"first\" one".into());
    let id = serde_json::from_str::<Value>(&first.body).unwrap()["orderId"].take();
    let fields = ["api", "method", "path", "status", "key", "address", "order_ids"];
    let expected = json!(["rest", "POST", "/api/v3/order", 200, "CLIENT1", "127.0.0.1", [id]]);
    assert_eq!(json!(fields.map(|field| &line[field])), expected);
    assert_eq!(line_with("request_id", second.header("x-request-id").into())["repeated"], true);

    std::fs::rename(&file, file.with_extension("1")).unwrap();
    let mut socket = connect(&web, "ws-api/v3");
    let terms = json!({"symbol": "BTCUSD", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 1, "price": 8});
    let terms = sign("CLIENT1", terms);
    let repeated = [0; 2].map(|_| call(&mut socket, "order.place", &terms)["repeated"].take());
    assert_eq!(json!(repeated), json!([null, true]));
    call(&mut socket, "depth", &json!({"symbol": "NONE"}));
    let line = line_with("method", "depth".into());
    assert_eq!(json!([line["message_id"], line["status"], line["code"]]), json!([1, 400, -1121]));
    assert_eq!(line_with("status", 101.into())["request_id"], line["request_id"]);
    Admin::of(&web).data("accounts/1/CLIENT1");
    assert_eq!(line_with("api", "admin".into())["key"], "ops");

    for (series, value) in [
        (r#"requests_total{api="rest",method="POST",route="order",status="200"}"#, 2),
        (r#"requests_total{api="websocket",method="GET",route="depth",status="400"}"#, 1),
        (r#"requests_total{api="admin",method="GET",route="accounts/{id}",status="200"}"#, 1),
        (r#"request_seconds_count{api="websocket"}"#, 3),
        ("repeated_requests_total", 2),
        ("ready", 1),
    ] {
        assert_eq!(web.metric(series), f64::from(value), "{series}: {}", web.text("/metrics"));
    }
    let manual = include_str!("../../../../../docs/web-operation.md");
    for line in
        web.text("/metrics").lines().filter_map(|it| it.strip_prefix("# TYPE portcullis_web_"))
    {
        let name = line.split(' ').next().unwrap();
        assert!(manual.contains(&format!("`{name}`")), "the manual lacks {name}");
    }
}

#[test]
fn a_key_works_only_from_its_addresses_and_until_it_expires() {
    const KEY: &str = "A-KEY-WITH-RESTRICTIONS";
    let venue = admin_rig::venue(MIO);
    let web = Web::behind_proxy(&venue, "WEB1", &["--secrets-key", SECRETS_KEY]);
    let from = |address, path| {
        signed("GET", KEY, path, "").header("X-Forwarded-For", address).send(&web.address)
    };
    let secret = KEY.to_lowercase();
    venue.operate_ok(&format!(
        "create api-key {KEY} session=CLIENT1 secret=text:{secret} addresses=192.0.2.0/24,2001:db8::1"
    ));
    wait_until("the key works", || from("192.0.2.7", "account").0 == 200);
    assert_eq!(from("2001:db8::1", "account/apiRestrictions").1["ipRestrict"], true);
    let (status, error) = from("192.0.3.7", "account");
    assert_eq!((status, &error["code"]), (401, &json!(-2015)));
    assert!(error["msg"].as_str().unwrap().ends_with("the address 192.0.3.7."), "{error}");
    for method in ["session.logon", "userDataStream.subscribe.signature", "account.status"] {
        let response = call(&mut connect(&web, "ws-api/v3"), method, &sign(KEY, json!({})));
        assert_eq!(response["error"]["code"], -2015, "{method}");
    }
    let unsigned = Request::get("/api/v3/account?timestamp=1&signature=00").key(KEY);
    assert_eq!(unsigned.send(&web.address).1["code"], -1022, "a stranger learns nothing");

    let admin = Admin::of(&web);
    admin.check(&format!(
        r#"PATCH api-keys/{KEY} {{"addresses":["192.0.2.1/24"]}} -> 422 Invalid
           PATCH api-keys/{KEY} {{"expires_at":"2100-01-01"}} -> 422 Invalid
           PATCH api-keys/{KEY} {{"addresses":[],"expires_at":"2100-01-01T00:00:00Z"}}"#
    ));
    wait_until("every address works", || from("192.0.3.7", "account").0 == 200);
    let mut socket = authenticated(&web, KEY, "session.logon");
    let soon = jiff::Timestamp::from_millisecond(now_ms() as i64 + 300).unwrap();
    venue.operate_ok(&format!("set api-key {KEY} expires_at={soon}"));
    assert_eq!(close_code(&mut socket), CloseCode::Policy);
    let message = || from("192.0.3.7", "account").1["msg"].take();
    wait_until("it expires", || message().as_str().is_some_and(|it| it.contains("expired at")));
}

#[test]
fn the_status_has_the_gateways_problems_and_its_orders_latency() {
    let venue = admin_rig::venue(MIO);
    let web = admin_rig::web(&venue, "WEB1");
    let status = || Admin::of(&web).data("status?partition=all");
    let samples = || status()["timings"]["commit_and_match"]["count"].as_u64().unwrap();
    let before = samples();
    for price in 0..10 {
        let order = signed("POST", "CLIENT1", "order", &format!("{ORDER}{price}"));
        let response =
            http::send(&web.address, "POST", &order.target, &[("X-MBX-APIKEY", "CLIENT1")], "");
        assert_eq!(response.unwrap().status, 200);
    }
    wait_until("each order has a sample", || samples() >= before + 10);

    let key = "[[key]]\nkey = \"K1\"\nsession = \"LATER\"\nsecret = \"text:k1\"\n";
    accounts(&venue, "WEB1").merge(key).write(&accounts_file(&venue, "WEB1"));
    let problems = || status()["current_problems"].clone();
    assert_eq!(await_raised("ApiKeyIsUnusable", problems)["host"], "the web gateway");
    venue.operate_ok("create session LATER firm=1 account=CLIENT1 password=text:later");
    await_cleared("ApiKeyIsUnusable", problems);
}
