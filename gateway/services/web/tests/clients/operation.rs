//! Rate limits, readiness, shutdown and TLS.

use crate::recorded::Recorded;
use crate::request::{Request, now_ms, signed};
use crate::socket::{close_code, logged_on, next, try_connect};
use crate::trading::LIMIT;
use crate::web::{Web, venue};
use crate::workload::rows;
use serde_json::json;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use testkit::rig::{Cable, MIO, http};
use testkit::wait_until;
use tungstenite::Message;
use tungstenite::protocol::frame::coding::CloseCode;

#[test]
fn weight_counts_by_key_and_by_the_address_behind_a_trusted_proxy() {
    let venue = venue(MIO);
    let trusting = Web::behind_proxy(&venue, "WEB1", &["--weight-limit=5"]);
    let direct = Web::start_with(&venue, "WEB2", &["--weight-limit=5"]);
    let depth = Request::get("/api/v3/depth?symbol=BTCUSD");
    let account = |key: &str| signed("GET", key, "account", "");
    // The counters begin again each minute.
    wait_until("the minute has time left", || now_ms() % 60_000 < 55_000);
    let minute = now_ms() / 60_000;
    for (web, request, host, expected) in [
        (&trusting, depth.clone(), 1, 200),
        (&trusting, depth.clone(), 1, 429),
        (&trusting, depth.clone(), 2, 200),
        (&trusting, account("CLIENT1").altered("recvWindow=", "recvWindow=0"), 1, 429),
        (&trusting, account("CLIENT1"), 1, 200),
        (&trusting, account("CLIENT1"), 3, 429),
        (&trusting, account("CLIENT2"), 3, 200),
        (&trusting, signed("DELETE", "CLIENT1", "openOrders", "symbol=BTCUSD"), 1, 400),
        (&direct, depth.clone(), 1, 200),
        (&direct, depth, 2, 429),
    ] {
        let request = request.header("X-Forwarded-For", &format!("192.0.2.{host}"));
        let (status, _) = request.send(&web.address);
        let is_reset = expected == 429 && now_ms() / 60_000 != minute;
        assert!(status == expected || is_reset, "{status} for {request:?}");
    }
}

#[test]
fn an_instance_that_is_cut_off_is_not_ready() {
    let mut venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let ready = || http::get(&web.address, "/ready").status;
    venue.kill_9();
    wait_until("it is stale", || ready() == 503);
    assert!(http::get(&web.address, "/api/v3/depth?symbol=BTCUSD").header("age").is_some());
    assert_eq!(try_connect(&web, "ws").err(), Some(503));
    venue.launch();
    wait_until("it follows again", || ready() == 200);
}

#[test]
fn an_instance_gets_ready_if_its_logon_precedes_the_snapshot_that_it_starts_from() {
    let recorded = Recorded::start(MIO, None);
    let venue = &recorded.venue;
    let await_session = |is_connected: bool| {
        wait_until("the venue has noticed", || {
            let sessions = venue.operate_ok("show sessions");
            let mut rows = sessions["rows"].as_array().unwrap().iter();
            rows.any(|it| it["session"] == "WEB1" && it["connected"] == is_connected)
        })
    };
    let (mut web, cable) = (Web::start(venue), Cable::to(venue.log_stream()));
    web.signal("KILL");
    await_session(false);
    // A cut cable closes each connection, like a venue with another key, and the gateway gives up.
    cable.silence();
    web.respawn_from(&cable.address);
    await_session(true);
    recorded.age(|| {});
    cable.end_silence();
    web.await_ready();
    let order = format!("{LIMIT}&side=BUY&quantity=1&price=1");
    assert_eq!(web.request("POST", "CLIENT1", "order", &order).0, 200);
}

#[test]
fn sigterm_lets_requests_finish() {
    let venue = venue(MIO);
    let mut web = Web::start(&venue);
    let mut socket = logged_on(&venue, &web);
    // An HTTP request that waits for its body, and an order that waits for the venue.
    let order = signed("POST", "CLIENT1", "order", &format!("{LIMIT}&side=BUY&quantity=1&price=1"));
    let body = order.target.rsplit_once('&').unwrap().1;
    let mut http = order
        .altered(&format!("&{body}"), "")
        .header("Expect", "100-continue")
        .header("Content-Length", &body.len().to_string())
        .begin(&web.address);
    http.read_exact(&mut [0; "HTTP/1.1 100 Continue\r\n\r\n".len()]).unwrap();
    venue.pause();
    let params = json!({"symbol": "BTCUSD", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 1, "price": 2, "recvWindow": 60_000});
    socket
        .send(json!({"id": 1, "method": "order.place", "params": params}).to_string().into())
        .unwrap();
    socket.send(json!({"id": 2, "method": "session.status"}).to_string().into()).unwrap();
    assert_eq!(next(&mut socket).unwrap()["id"], 2);

    web.signal("TERM");
    wait_until("it accepts no more connections", || TcpStream::connect(&web.address).is_err());
    venue.signal("CONT");
    http.write_all(body.as_bytes()).unwrap();
    let mut response = String::new();
    http.read_to_string(&mut response).unwrap();
    assert!(response.starts_with("HTTP/1.1 200"), "{response}");
    assert_eq!(next(&mut socket).unwrap()["status"], 200);
    assert_eq!(close_code(&mut socket), CloseCode::Away);
    assert!(web.wait_for_exit().success());
    web.launch();
    assert_eq!(rows(&web.request("GET", "CLIENT1", "openOrders", "").1).len(), 2);
}

#[test]
fn https_and_wss_work_and_a_new_certificate_needs_no_restart() {
    let venue = venue(MIO);
    let [certificate, key] =
        ["certificate.pem", "key.pem"].map(|name| venue.directory().join(name));
    let issue = || {
        let issued = rcgen::generate_simple_self_signed(["localhost".to_owned()]).unwrap();
        for (path, text) in
            [(&certificate, issued.cert.pem()), (&key, issued.signing_key.serialize_pem())]
        {
            std::fs::write(path.with_extension("new"), text).unwrap();
            std::fs::rename(path.with_extension("new"), path).unwrap();
        }
        let mut roots = rustls::RootCertStore::empty();
        roots.add(issued.cert.der().clone()).unwrap();
        let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
        let config = rustls::ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions();
        Arc::new(config.unwrap().with_root_certificates(roots).with_no_client_auth())
    };
    let first = issue();
    let mut web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    web.kill_9();
    web.command.arg("--tls-certificate").arg(&certificate).arg("--tls-key").arg(&key);
    web.spawn();
    let connect = |config: &Arc<rustls::ClientConfig>| {
        let tls =
            rustls::ClientConnection::new(Arc::clone(config), "localhost".try_into().unwrap());
        TcpStream::connect(&web.address)
            .map(|socket| rustls::StreamOwned::new(tls.unwrap(), socket))
    };
    let is_ready = |config| {
        let mut status = [0; 12];
        let read = connect(config).and_then(|mut stream| {
            stream.write_all(b"GET /ready HTTP/1.1\r\nHost: a\r\n\r\n")?;
            stream.read_exact(&mut status)
        });
        read.is_ok() && status == *b"HTTP/1.1 200"
    };
    wait_until("it is ready", || is_ready(&first));
    let (mut socket, _) =
        tungstenite::client("wss://localhost/ws-api/v3", connect(&first).unwrap()).unwrap();
    let second = issue();
    wait_until("it has the new certificate", || is_ready(&second));
    assert!(!is_ready(&first));
    std::fs::write(&key, "half a key").unwrap();
    wait_until("it keeps the last valid one", || is_ready(&second));
    socket.send(r#"{"id":1,"method":"ping"}"#.into()).unwrap();
    let response = std::iter::repeat_with(|| socket.read().unwrap()).find(Message::is_text);
    assert!(response.unwrap().to_text().unwrap().contains(r#""status":200"#));
}
