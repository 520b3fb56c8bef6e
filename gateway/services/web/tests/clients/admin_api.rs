//! The admin API: resources, statuses, idempotency and authentication.

use crate::admin_rig::{Admin, TOKEN, create_admin_key, venue};
use crate::request::{Request, signed};
use crate::web::Web;
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::thread;
use testkit::rig::MIO;
use testkit::{free_address, wait_until};

const DEPOSIT: &str = r#"POST ledger {"reference":"a/b+c?%","kind":"deposit","asset":"BTC","amount":"5","to":"1/CLIENT1"}"#;
const BOOKING: &str = "ledger/a/b+c%3F%25";

#[test]
fn firms_and_accounts_are_found_by_their_display_names() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let admin = Admin::of(&web);
    admin.check(
        r#"
        POST firms {"number":9,"display_name":"Ärzte\"Bank"}
        POST accounts {"firm":9,"name":"A","display_name":"Pension"}
    "#,
    );
    let found = |path| admin.data(path)["items"].as_array().unwrap().len();
    let searches =
        ["firms?search=%C3%A4RZTE%22", "accounts?search=pens", "accounts?search=display"];
    assert_eq!(searches.map(found), [1, 1, 0]);
}

#[test]
fn no_admin_key_pays_out_of_a_restored_venue_until_it_is_reopened() {
    let mut venue = venue(MIO);
    venue.operate_ok("set asset USD approval_above=100");
    let waiting = venue.operate("ledger withdrawal 500 USD from=1/CLIENT1 reference=large");
    let approval = &waiting["data"]["approvals"][0];
    venue.operate_ok("ledger hold 5 USD from=1/CLIENT1 reference=sent");
    venue.stop();
    venue.launch_with("--restored");
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let admin = Admin::of(&web);
    let entry = |kind: &str, more: &str| {
        format!(r#"POST ledger {{"kind":"{kind}","asset":"USD","amount":"5",{more}}}"#)
    };
    let payouts = [
        entry("withdrawal", r#""from":"1/CLIENT1","reference":"a""#),
        entry("hold", r#""from":"1/CLIENT1","reference":"b""#),
        format!(r#"POST approve {{"approval":{approval}}}"#),
    ];
    for payout in &payouts {
        admin.check(&format!("{payout} -> 503 Unavailable"));
    }
    // What has happened outside can be booked.
    admin.check(&entry("deposit", r#""to":"1/CLIENT1","reference":"c""#));
    admin.check(&entry("withdrawal", r#""from":"1/CLIENT1","hold":"sent","reference":"d""#));
    venue.operate_ok("reopen");
    payouts.iter().for_each(|payout| admin.check(payout));
}

#[test]
fn the_public_api_follows_a_rename() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    Admin::of(&web).check(
        r#"
        POST instruments {"symbol":"OLD","tick":"1","lot":"1","quantity_max":"10"}
        PATCH instruments/OLD {"symbol":"ACME"} -> 409 AlreadyExists
        PATCH instruments/OLD {"symbol":"NEW"}
        GET instruments/OLD -> 404 NotFound
    "#,
    );
    let has_book = |symbol: &str| web.get(&format!("depth?symbol={symbol}"))["bids"].is_array();
    wait_until("the new name", || has_book("NEW"));
    assert!(!has_book("OLD"));
}

#[test]
fn commands_and_their_errors_have_the_documented_statuses() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let admin = Admin::of(&web);
    admin.check(
        r#"
        POST firms?dry_run=true {"number":9}
        GET firms/9 -> 404 NotFound
        POST firms {"number":9}
        POST firms {"number":9} -> 409 AlreadyExists
        POST accounts {"firm":9,"name":"A"}
        PATCH accounts/9%2FA {"status":"suspended"}
        POST sessions {"comp_id":"NEW","firm":9,"account":"A","password":"hush-hush"}
        POST instruments {"symbol":"A/B","tick":"1","lot":"1","quantity_max":"10"}
        PATCH instruments/A/B {"tick":"0"} -> 422 Invalid
        PATCH instruments/A/B {"tik":"1"} -> 422 Invalid
        PATCH instruments/A/B {"tik":null} -> 422 Invalid
        PATCH instruments/NONE {"tick":"1"} -> 404 NotFound
        PATCH limits {"sessions_max":100}
        POST apply {"asset":[{"name":"EUR"}]}
        POST phase {"instrument":"A/B","phase":"halted"}
        POST resume {"instrument":"A/B"}
        POST resume {"instrument":"A B"} -> 422 UnknownInstrument
        POST reference-price {"instrument":"ACME","price":"10"}
        POST mass-action {"action":"kill","scope":"firm","target":"9"}
        POST cancel-order {"order_id":7} -> 404 NotFound
        POST cancel-order {"order_id":"18446744073709551615"} -> 404 NotFound
        POST cancel-order {"order_id":1.5} -> 400 Malformed
        POST bust {"trade_id":7} -> 422 UnknownTrade
        POST disconnect {"session":"NEW"}
        POST sequence {"session":"NEW","next_in":5}
        POST bust {"trade_id":7,"more":1} -> 400 Malformed
        POST bust [7] -> 400 Malformed
        POST firms?dryrun=true {"number":10} -> 400 Malformed
        POST firms?dry_run=1 {"number":10} -> 400 Malformed
        GET firms?limit=1&limit=2 -> 400 Malformed
        GET firms?limit=1001 -> 400 Malformed
        GET state/firms?filter=1 -> 400 Malformed
        GET firms/%FF -> 400 Malformed
        GET firms {} -> 413 TooLarge
        DELETE firms/9 -> 405 MethodNotAllowed
        GET ledger/r -> 404 NotFound
        GET ledger/ -> 404 NoSuchRoute
        GET ledgers/r -> 404 NoSuchRoute
    "#,
    );
    assert_eq!(admin.data("accounts/9/A")["status"], "suspended");
    let next = admin.data("firms?limit=8")["next"].take();
    let rest = admin.data(&format!("firms?after={}", next.as_str().unwrap()));
    assert_eq!(rest["items"][0]["number"], 9);
    assert_eq!(admin.data("state/balances?filter=1/CLIENT1")["rows"].as_array().unwrap().len(), 3);
    let export = admin.data("export");
    let (status, applied) = admin.send(Some("again"), &format!("POST apply {export}"));
    assert_eq!((status, &applied["changes"]), (200, &Value::Null), "{applied}");
    let visible = format!("{}{}{export}{}", web.log(), venue.stderr(), admin.data("audit"));
    assert!(!visible.contains(TOKEN) && !visible.contains("hush-hush"));
}

#[test]
fn the_openapi_document_is_complete_and_its_queries_work() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let admin = Admin::of(&web);
    let (_, document) = admin.send(None, "GET openapi.json");
    for reference in document.to_string().split("\"$ref\":\"#").skip(1) {
        let pointer = reference.split('"').next().unwrap();
        assert!(document.pointer(pointer).is_some(), "{pointer}");
    }
    let manual = include_str!("../../../../../docs/admin-api.md");
    for (path, methods) in document["paths"].as_object().unwrap() {
        let path = path.strip_prefix("/admin/v1/").unwrap();
        let name = path.trim_start_matches("state/").trim_end_matches("/{id}");
        assert!(manual.contains(name), "{name} is not in the manual");
        if matches!(path, "orders" | "rejected-orders") {
            admin.check(&format!("GET {path}?search=a -> 404 NoRecords"));
        } else if path == "orders/{id}" {
            admin.check("GET orders/1 -> 404 NoRecords");
        } else if methods["get"].is_object() && path.ends_with("{id}") {
            admin.check(&format!("GET {name}/99/99 -> 404 NotFound"));
        } else if methods["get"].is_object() {
            assert!(admin.data(path).is_object(), "{path}");
        }
    }
}

#[test]
fn a_second_key_with_the_right_role_approves_and_the_balance_follows() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let admin = Admin::of(&web);
    let [wallet, subscriptions] = [
        ("treasury", "the-token-of-the-wallet-0123456789"),
        ("market-operations", "the-token-of-the-desk-012345678901"),
    ]
    .map(|(role, token)| {
        admin.check(&format!(
            "POST admin-keys {}",
            json!({"name": role, "role": role, "token": token})
        ));
        Admin { token, ..Admin::of(&web) }
    });
    let entry = r#"{"reference":"r","kind":"deposit","asset":"BTC","amount":"5","to":"1/CLIENT1"}"#;
    admin.check(r#"PATCH assets/BTC {"approval_above":"1"}"#);
    wallet.check(r#"PATCH assets/BTC {"approval_above":null} -> 403 Forbidden"#);
    subscriptions.check(&format!("POST reverse {entry} -> 403 Forbidden"));
    for (route, balance) in [("ledger", "1005.00000000"), ("reverse", "1000.00000000")] {
        wallet.check(&format!("POST {route} {entry} -> 409 ApprovalPending"));
        let id = wallet.data("state/approvals")["rows"][0]["approval"].take();
        let approve = format!("POST approve {}", json!({"approval": id}));
        wallet.check(&format!("{approve} -> 403 Forbidden"));
        subscriptions.check(&format!("{approve} -> 403 Forbidden"));
        admin.check(&format!("{approve}\n{approve} -> 404 NotFound"));
        wait_until("the balance follows", || {
            web.request("GET", "CLIENT1", "account", "").1["balances"][0]["free"] == balance
        });
    }
    let (_, document) = admin.send(None, "GET openapi.json");
    let schemas = &document["components"]["schemas"];
    assert!(schemas["ValueChange"]["properties"]["account"].is_object(), "{schemas}");
    assert!(schemas["ValueChange2"].is_null() && schemas["Booking"].is_object());
}

#[test]
fn retries_are_executed_once() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let admin = Admin::of(&web);
    let create = r#"POST firms {"number":9}"#;
    assert_eq!(admin.send(None, create).0, 400);
    assert_eq!(admin.send(None, &create.replace("firms", "firms?dry_run=true")).0, 200);
    let [first, second] = [(); 2].map(|()| admin.send(Some("id/1"), create).1);
    assert_eq!((&second["sequence"], &second["repeated"]), (&first["sequence"], &json!(true)));
    assert_eq!(admin.send(Some("id/1"), &create.replace('9', "10")).0, 409);
    assert_eq!(admin.data("requests/id/1")["author"], "key:ops");

    thread::scope(|scope| {
        for _ in 0..20 {
            scope.spawn(|| assert_eq!(admin.send(None, DEPOSIT).0, 200));
        }
    });
    assert_eq!(admin.send(None, &DEPOSIT.replace('5', "6")).0, 409);
    assert_eq!(admin.data(BOOKING)["entry"]["reference"], "a/b+c?%");

    let request = signed("POST", "OPERATOR", "operator/command", "words=deposit+1+BTC+1/CLIENT1");
    let digits = &request.target.split_once("signature=").unwrap().1[..64];
    let escaped: String = digits.bytes().map(|digit| format!("%{digit:02x}")).collect();
    for (attempt, spelling) in [digits, &digits.to_uppercase(), &escaped].iter().enumerate() {
        let (_, body) = request.altered(digits, spelling).send(&web.address);
        assert_eq!((body["ok"] == true, body["repeated"] == true), (true, attempt > 0), "{body}");
        let entry = admin.data(&format!("requests/{}", body["request_id"].as_str().unwrap()));
        assert!(entry["author"].as_str().unwrap().starts_with("web-key:OPERATOR"), "{entry}");
    }
    wait_until("each deposit is booked once", || {
        web.request("GET", "CLIENT1", "account", "").1["balances"][0]["free"] == "1006.00000000"
    });
}

#[test]
fn only_active_admin_keys_open_the_api_and_only_at_its_listener() {
    let (venue, address) = (crate::web::venue(MIO), free_address());
    let web = Web::without_accounts(&venue, venue.log_stream(), &["--admin-listen", &address]);
    let admin = Admin { address: address.clone(), token: TOKEN };
    let viewer = Admin { address: address.clone(), token: "the-token-of-the-viewer-0123456789" };
    admin.check("GET ledger/r -> 404 NoSuchRoute");
    create_admin_key(&venue);
    admin.check("GET ledger/r -> 404 NotFound");
    // That may have been a probe. Until it has the key, the instance says that the API is off.
    let stranger = Admin { address: address.clone(), token: "" };
    wait_until("it has the key", || stranger.send(None, "GET venue").0 == 401);
    Admin::of(&web).check("GET venue -> 404 -");
    assert_eq!(Request::get("/api/v3/ping").send(&address).0, 404);

    // These bodies are never sent.
    for (token, status) in [(viewer.token, 401), ("", 401), (TOKEN, 413)] {
        let request = Request::new("POST", "/admin/v1/apply?dry_run=true")
            .header("Content-Length", "99000000")
            .header("Authorization", &format!("Bearer {token}"));
        let response = std::io::read_to_string(request.begin(&address)).unwrap();
        assert!(response.starts_with(&format!("HTTP/1.1 {status} ")), "{response}");
    }
    let key = json!({"name": "v", "role": "viewer", "token": viewer.token});
    admin.check(&format!("POST admin-keys {key}"));
    viewer.check(&format!("GET venue\n{DEPOSIT} -> 403 Forbidden"));
    admin.check(r#"PATCH admin-keys/v {"status":"closed"}"#);
    viewer.check("GET venue -> 401 Unauthorized");
    web.hang_up();
    venue.operate_ok("suspend admin-key ops");
    wait_until("the API is off", || admin.send(None, "GET venue").1["result"] == "NoSuchRoute");
}

#[test]
fn a_lagging_instance_accepts_a_new_key_and_a_lost_response_is_unknown() {
    let mut venue = crate::web::venue(MIO);
    let (address, faults) = proxy(venue.log_stream().into());
    let web = Web::without_accounts(&venue, &address, &[]);
    let admin = Admin::of(&web);
    faults.delays_log.store(true, SeqCst);
    create_admin_key(&venue);
    admin.check("GET venue");
    faults.delays_log.store(false, SeqCst);
    wait_until("it has the key", || {
        Admin { token: "", ..Admin::of(&web) }.send(None, "GET venue").0 == 401
    });

    faults.loses_responses.store(true, SeqCst);
    admin.check(&format!("{DEPOSIT} -> 504 Unknown"));
    faults.loses_responses.store(false, SeqCst);
    admin.check(&format!("{DEPOSIT} -> 200 AlreadyBooked"));
    venue.kill_9();
    admin.check(&format!("{DEPOSIT} -> 503 Unavailable\nGET {BOOKING} -> 503 Unavailable"));
}

#[derive(Default)]
struct Faults {
    delays_log: AtomicBool,
    loses_responses: AtomicBool,
}

/// Forwards to a log stream port. The first connection is the one that follows the log.
fn proxy(target: String) -> (String, Arc<Faults>) {
    const HANDSHAKE_BYTES_MAX: usize = 200;
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let faults = Arc::<Faults>::default();
    let handle = (listener.local_addr().unwrap().to_string(), Arc::clone(&faults));
    thread::spawn(move || {
        for (number, client) in listener.incoming().flatten().enumerate() {
            let Ok(server) = TcpStream::connect(&target) else { continue };
            let (faults, sent) = (Arc::clone(&faults), Arc::new(AtomicUsize::new(0)));
            let counter = Arc::clone(&sent);
            forward(&client, &server, move |bytes| {
                counter.fetch_add(bytes, SeqCst);
                true
            });
            forward(&server, &client, move |_| {
                wait_until("the delay ends", || number > 0 || !faults.delays_log.load(SeqCst));
                let is_response = number > 0 && sent.load(SeqCst) > HANDSHAKE_BYTES_MAX;
                !(is_response && faults.loses_responses.load(SeqCst))
            });
        }
    });
    handle
}

fn forward(from: &TcpStream, to: &TcpStream, passes: impl Fn(usize) -> bool + Send + 'static) {
    let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
    thread::spawn(move || {
        let mut buffer = [0; 4096];
        while let Ok(bytes @ 1..) = from.read(&mut buffer) {
            if !passes(bytes) || to.write_all(&buffer[..bytes]).is_err() {
                break;
            }
        }
        let _ = to.shutdown(Shutdown::Both);
    });
}
