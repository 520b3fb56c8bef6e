//! What one WebSocket can make the gateway hold.

use crate::load::peak_rss_mib;
use crate::socket::{call, close_code, connect, logged_on, next, send};
use crate::web::{Web, venue};
use serde_json::{Value, json};
use std::io::Write;
use testkit::rig::MIO;
use tungstenite::Message;
use tungstenite::protocol::frame::coding::CloseCode;

#[test]
fn every_endpoint_rejects_a_long_id_and_a_long_message() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    for (path, method, code) in [
        ("ws-api/v3", "ping", -1135),
        ("ws", "LIST_SUBSCRIPTIONS", 2),
        ("ws/btcusd@trade", "LIST_SUBSCRIPTIONS", 2),
        ("stream", "LIST_SUBSCRIPTIONS", 2),
    ] {
        let mut socket = connect(&web, path);
        let mut query = |id: &Value| {
            send(&mut socket, &json!({"id": id, "method": method}));
            let mut response = next(&mut socket).unwrap();
            (response["id"].take(), response["error"]["code"].take())
        };
        for id in [json!(-7), json!("x".repeat(254))] {
            assert_eq!(query(&id), (id, Value::Null), "{path}");
        }
        for id in [json!("x".repeat(255)), json!(vec![0; 200])] {
            assert_eq!(query(&id), (Value::Null, code.into()), "{path}");
        }
        let request = json!({"id": 1, "method": method}).to_string();
        let padded = |bytes: usize| request.clone() + &" ".repeat(bytes - request.len());
        socket.send(padded(64 << 10).into()).unwrap();
        socket.send(padded((64 << 10) + 1).into()).unwrap();
        assert_eq!(next(&mut socket).unwrap()["id"], 1, "{path}");
        assert_eq!(close_code(&mut socket), CloseCode::Size, "{path}");
    }
}

#[test]
fn empty_frames_without_end_close_the_connection() {
    let venue = venue(MIO);
    let web = Web::without_accounts(&venue, venue.log_stream(), &[]);
    let mut socket = connect(&web, "ws");
    let frame = |opcode: u8| [opcode, 0x80, 0, 0, 0, 0];
    let continuations = frame(0).repeat(100_000);
    let connection = &mut socket.get_mut().0;
    connection.write_all(&frame(1)).unwrap();
    // More than the sockets' buffers hold.
    assert!((0..100).any(|_| connection.write_all(&continuations).is_err()));
}

#[test]
fn large_requests_that_wait_for_the_venue_take_little_memory() {
    let venue = venue(MIO);
    let web = Web::start(&venue);
    let mut socket = logged_on(&venue, &web);
    let many: Value = (0..6000).map(|n| (n.to_string(), 0)).collect();
    assert_eq!(call(&mut socket, "ping", &many)["error"]["code"], -1101);
    let tree = json!({"id": vec![json!({"": 0}); 9000], "method": "ping"});
    send(&mut socket, &tree);
    assert_eq!(next(&mut socket).unwrap()["error"]["code"], -1135);

    // Each query waits for the order before it, and the order for the venue.
    let before = peak_rss_mib(web.pid());
    venue.pause();
    let order = json!({"symbol": "BTCUSD", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 1,
                       "price": 9, "recvWindow": 60_000});
    send(&mut socket, &json!({"id": 0, "method": "order.place", "params": order}));
    let params = json!({"unknown": "x".repeat(60_000), "recvWindow": 60_000});
    let query = json!({"id": 1, "method": "openOrders.status", "params": params});
    let query = Message::from(query.to_string());
    // A write that has blocked for this long shows that the gateway has stopped reading. If it was
    // only slow, the test is no less valid.
    let blocked = std::time::Duration::from_millis(200);
    socket.get_ref().0.set_write_timeout(Some(blocked)).unwrap();
    let sent = (1..=500).find(|_| socket.send(query.clone()).is_err()).unwrap_or(500);
    venue.signal("CONT");
    socket.get_ref().0.set_write_timeout(None).unwrap();
    socket.flush().unwrap();
    assert_eq!(next(&mut socket).unwrap()["status"], 200);
    for _ in 0..sent {
        assert_eq!(next(&mut socket).unwrap()["error"]["code"], -1104);
    }
    let grown = peak_rss_mib(web.pid()) - before;
    assert!(grown < 16, "{grown} MiB for {sent} requests");
}
