//! The HTTP server of the health endpoints, over loopback.

use app::health::{CONNECTIONS_MAX, HealthListener, HealthResponse};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant};

const READY: &str = "GET /ready HTTP/1.1\r\n\r\n";

/// A server on which only `/ready` gets its response immediately.
fn server() -> (HealthListener, SocketAddr) {
    let ready = |path: &str| {
        (path == "/ready").then(|| HealthResponse { is_ok: true, text: "ready\n".into() })
    };
    HealthListener::open(([127, 0, 0, 1], 0).into(), ready).unwrap()
}

fn send(address: SocketAddr, request: &str) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(testkit::WAIT_TIMEOUT)).unwrap();
    stream.write_all(request.as_bytes()).unwrap();
    stream
}

fn response(mut stream: &TcpStream) -> String {
    let mut text = String::new();
    stream.read_to_string(&mut text).unwrap();
    text
}

#[test]
#[ignore = "full tier: a race with the server's timeout"]
fn idle_connections_and_a_slow_scrape_do_not_delay_a_health_check() {
    let (begun, (listener, address)) = (Instant::now(), server());
    let scrape = send(address, "GET /metrics HTTP/1.1\r\n\r\n");
    let idle = Vec::from_iter((0..2 * CONNECTIONS_MAX).map(|_| send(address, "")));
    let mut slow = send(address, &READY[..7]);
    assert!(response(&send(address, READY)).ends_with("ready\n"));
    for evicted in &idle[..CONNECTIONS_MAX] {
        assert_eq!(response(evicted), "");
    }
    slow.write_all(&READY.as_bytes()[7..]).unwrap();
    assert!(response(&slow).ends_with("ready\n"));

    let text = "more than a socket buffer\n".repeat(400_000);
    listener.respond(|_| HealthResponse { is_ok: true, text: text.clone() });
    assert!(response(&send(address, READY)).ends_with("ready\n"));
    assert!(response(&scrape).ends_with(&text));
    assert!(begun.elapsed() < Duration::from_secs(10), "the server's timeout made room");
}

#[test]
fn too_many_scrapes_are_rejected() {
    let (_listener, address) = server();
    let scrape = |_| send(address, "GET /metrics HTTP/1.1\r\n\r\n");
    let scrapes = Vec::from_iter((0..=CONNECTIONS_MAX).map(scrape));
    assert!(response(&scrapes[CONNECTIONS_MAX]).starts_with("HTTP/1.1 503"));
    assert!(response(&send(address, READY)).ends_with("ready\n"));
}

#[test]
fn load_balancers_get_their_answer_and_other_input_an_error() {
    let (_listener, address) = server();
    let too_long = format!("GET /{}", "a".repeat(20_000));
    for (request, status, body) in [
        ("GET /ready?from=balancer HTTP/1.1\r\nHost: a\r\n\r\n", "200", "ready\n"),
        ("GET /ready HTTP/1.0\r\nContent-Length: 0\r\n\r\n", "200", "ready\n"),
        ("OPTIONS /ready HTTP/1.0\r\nContent-Length: 0\r\n\r\n", "200", "ready\n"),
        ("HEAD /ready HTTP/1.1\r\n\r\n", "200", ""),
        ("POST /ready HTTP/1.1\r\nContent-Length: 2\r\n\r\nab", "400", ""),
        ("CONNECT /ready HTTP/1.1\r\n\r\n", "400", ""),
        ("8=FIX.4.4\x019=5\x01", "400", ""),
        (&too_long, "400", ""),
    ] {
        let text = response(&send(address, request));
        let seen = (&text[9..12], text.split_once("\r\n\r\n").unwrap().1);
        assert_eq!(seen, (status, body), "{request}");
    }
}
