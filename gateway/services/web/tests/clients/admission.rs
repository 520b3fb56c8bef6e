//! One client uses up each limit of an instance that has little memory. Another must be served.

use crate::admin_rig::{self, Admin};
use crate::request::{Request, signed};
use crate::socket::{Connection, Socket, authenticated, call, next, send, sign, user_stream};
use crate::web::{Web, setup};
use serde_json::json;
use std::io::Write;
use std::net::TcpStream;
use std::time::Duration;
use testkit::rig::{MIO, command};
use testkit::{Venue, wait_until};

const ORDER: &str = "symbol=BTCUSD&side=BUY&type=LIMIT_MAKER&quantity=1&price=9";
/// What the process may allocate after its start. Without its limit, each attack takes more.
const HEADROOM_MIB: u64 = 96;

struct Instance {
    venue: Venue,
    web: Web,
    /// The member's user stream, which is older than every connection of the other client.
    stream: Socket,
}

impl Instance {
    fn start(options: &[&str]) -> Self {
        let venue = admin_rig::venue(MIO);
        let web = Web::start_with(&venue, "WEB1", &[&["--buffer-mib", "16"], options].concat());
        let status = std::fs::read_to_string(format!("/proc/{}/status", web.pid())).unwrap();
        let used = status.lines().find_map(|line| line.strip_prefix("VmData:")).unwrap();
        let used_kib: u64 = used.trim().trim_end_matches(" kB").parse().unwrap();
        let cap = format!("--data={}", (used_kib << 10) + (HEADROOM_MIB << 20));
        let pid = format!("--pid={}", web.pid());
        assert!(command("prlimit").args([pid, cap]).status().unwrap().success());
        Self { stream: user_stream(&web, "CLIENT1"), venue, web }
    }

    /// A connection of the other client.
    fn connect(&self) -> TcpStream {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build().unwrap();
        let socket = tokio::net::TcpSocket::new_v4().unwrap();
        socket.set_recv_buffer_size(4096).unwrap();
        socket.bind("127.0.0.2:0".parse().unwrap()).unwrap();
        let connecting =
            async { socket.connect(self.web.address.parse().unwrap()).await?.into_std() };
        let connection = runtime.block_on(connecting).unwrap();
        connection.set_nonblocking(false).unwrap();
        connection
    }

    fn websocket(&self, path: &str) -> Option<Socket> {
        let url = format!("ws://{}/{path}", self.web.address);
        tungstenite::client(url, Connection(self.connect())).ok().map(|(socket, _)| socket)
    }

    /// The member trades and cancels, and the operator halts.
    #[track_caller]
    fn assert_serves_others(mut self, limit: &str) {
        let evictions = format!(r#"evictions_total{{limit="{limit}"}}"#);
        wait_until("the limit is reached", || self.web.metric(&evictions) > 0.0);
        let (status, order) = self.web.request("POST", "CLIENT1", "order", ORDER);
        assert_eq!(status, 200, "{order}");
        let which = format!("symbol=BTCUSD&orderId={}", order["orderId"]);
        assert_eq!(self.web.request("DELETE", "CLIENT1", "order", &which).1["status"], "CANCELED");
        while next(&mut self.stream).expect("its stream is open")["event"]["X"] != "CANCELED" {}
        Admin::of(&self.web).check(r#"POST phase {"instrument":"ACME","phase":"halted"}"#);
        let is_within = self.web.metric(limit) <= self.web.metric(&format!("{limit}_max")) + 1.0;
        assert!(is_within, "{}", self.web.text("/metrics"));
    }
}

#[test]
fn silent_connections_and_websockets_give_way() {
    let instance = Instance::start(&["--connections-max", "50"]);
    let _sockets = Vec::from_iter((0..60).map(|_| instance.websocket("ws/btcusd@trade")));
    let _silent = Vec::from_iter((0..200).map(|_| instance.connect()));
    instance.assert_serves_others("connections");
}

#[test]
fn unfinished_headers_bodies_and_messages_give_way() {
    let instance = Instance::start(&[]);
    let header = format!("GET /api/v3/ping HTTP/1.1\r\nX: {}", "x".repeat(400_000));
    let body = "POST /api/v3/order HTTP/1.1\r\nContent-Length: 65536\r\n\r\n".to_owned();
    let body = body + &"x".repeat(65_000);
    let frame = [&[0x81, 0xFE, 0xFF, 0xFF, 0, 0, 0, 0][..], &[b'x'; 65_000]].concat();
    let mut connections = Vec::new();
    for _ in 0..250 {
        let upgraded = instance.websocket("ws").map(|socket| socket.into_inner().0);
        let plain = [header.as_bytes(), body.as_bytes()].map(|it| (instance.connect(), it));
        for (mut connection, bytes) in plain.into_iter().chain(upgraded.map(|it| (it, &*frame))) {
            let _ = connection.write_all(bytes); // It may be evicted meanwhile.
            connections.push(connection);
        }
    }
    instance.assert_serves_others("buffer_bytes");
}

#[test]
fn responses_that_nobody_reads_give_way() {
    let instance = Instance::start(&["--weight-limit", "100000000"]);
    // Each response repeats the unknown method.
    let request = json!({"id": 1, "method": "x".repeat(60_000)}).to_string();
    let mut sockets = Vec::from_iter((0..200).flat_map(|_| instance.websocket("ws-api/v3")));
    for socket in &mut sockets {
        (0..2).find(|_| socket.send(request.clone().into()).is_err());
    }
    instance.assert_serves_others("buffer_bytes");
}

#[test]
fn requests_that_wait_for_the_venue_give_way() {
    let instance = Instance::start(&[]);
    let order = json!({"symbol": "BTCUSD", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 1});
    let query = sign("CLIENT2", json!({"unknown": "x".repeat(60_000)}));
    let query = json!({"id": 1, "method": "openOrders.status", "params": query}).to_string();
    let mut sockets = Vec::from_iter((0..100).flat_map(|_| instance.websocket("ws-api/v3")));
    instance.venue.pause();
    for (price, socket) in (1..).zip(&mut sockets) {
        let mut order = order.clone();
        order["price"] = price.into();
        send(socket, &json!({"id": 0, "method": "order.place", "params": sign("CLIENT2", order)}));
        (0..16).find(|_| socket.send(query.clone().into()).is_err());
    }
    let evictions = r#"evictions_total{limit="buffer_bytes"}"#;
    wait_until("the limit is reached", || instance.web.metric(evictions) > 0.0);
    instance.venue.signal("CONT");
    instance.assert_serves_others("buffer_bytes");
}

#[test]
fn admin_requests_whose_bodies_never_come_delay_no_halt() {
    const TOKEN: &str = "the-token-of-somebody-who-only-reads";
    let Instance { venue, web, .. } = Instance::start(&[]);
    venue.operate_ok(&format!("create admin-key reader role=viewer token=text:{TOKEN}"));
    let reader = Admin { token: TOKEN, ..Admin::of(&web) };
    wait_until("the key works", || reader.send(None, "GET status").0 == 200);
    let slow = Request::new("POST", "/admin/v1/phase")
        .header("Authorization", &format!("Bearer {TOKEN}"))
        .header("Idempotency-Key", "a")
        .header("Content-Length", "9");
    let waiting = Vec::from_iter((0..20).map(|_| slow.begin(&web.address)));
    Admin::of(&web).check(r#"POST phase {"instrument":"ACME","phase":"halted"}"#);
    for connection in waiting {
        connection.set_read_timeout(Some(Duration::from_millis(1))).unwrap();
        assert!(connection.peek(&mut [0]).is_err(), "the halt has waited for its timeout");
    }
}

#[test]
fn a_cancel_is_served_while_another_key_uses_up_the_venues_rate_limit() {
    let venue = setup(MIO).set("fix.rate_soft", 20).start();
    let web = Web::start(&venue);
    let order = web.request("POST", "CLIENT1", "order", ORDER).1;
    let mut busy = authenticated(&web, "CLIENT2", "session.logon");
    let terms = json!({"symbol": "BTCUSD", "side": "BUY", "type": "LIMIT_MAKER", "quantity": 1});
    let mut place = |price: u32| {
        let mut terms = terms.clone();
        terms["price"] = price.into();
        call(&mut busy, "order.place", &sign("CLIENT2", terms))["status"] == 200
    };
    let throttled = (1..).find(|price| !place(*price)).unwrap();
    let cancel = signed(
        "DELETE",
        "CLIENT1",
        "order",
        &format!("symbol=BTCUSD&orderId={}", order["orderId"]),
    );
    std::thread::scope(|scope| {
        let cancel = scope.spawn(|| cancel.send(&web.address));
        (throttled + 1..).take_while(|_| !cancel.is_finished()).for_each(|price| _ = place(price));
        assert_eq!(cancel.join().unwrap().1["status"], "CANCELED");
    });
}
