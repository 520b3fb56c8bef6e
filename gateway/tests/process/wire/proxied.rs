//! Clients behind a load balancer that speaks the PROXY protocol.

use std::io::Write;
use std::net::TcpStream;
use std::process::Command;
use testkit::rig::{Config, OwnedChild, Setup, TRANSPORTS, URING, http};
use testkit::{FixClient, Venue, free_address, wait_until};

/// Of the client 192.0.2.`host`.
fn header(host: u8) -> Vec<u8> {
    [&b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c"[..], &[192, 0, 2, host, 10, 0, 0, 1, 9, 9, 9, 9]]
        .concat()
}

fn connect(venue: &Venue, comp_id: &str, start: &[u8]) -> FixClient {
    let mut client = venue.connect(comp_id);
    client.is_remote = true;
    client.send_bytes(start);
    client
}

fn one_for_each_address(setup: Setup, trusted: &str) -> Venue {
    let setup = setup.set("fix.connections_per_address_max", 1);
    setup.set("host.trusted_proxies", vec![trusted]).set("host.ready", free_address()).start()
}

#[test]
fn limits_apply_to_the_address_in_the_header() {
    for on in TRANSPORTS {
        let venue =
            one_for_each_address(Setup::on(on).edit(Config::with_own_passwords), "127.0.0.0/8");
        let _silent = TcpStream::connect(venue.address()).unwrap();
        let mut first = connect(&venue, "CLIENT1", &header(1));
        first.log_on();
        connect(&venue, "CLIENT2", &header(1)).expect_end();
        connect(&venue, "CLIENT2", b"PROXY TCP4 192.0.2.2 10.0.0.1 1 2\r\n").expect_end();
        venue.await_log("its header has version 1");
        let mut second = connect(&venue, "CLIENT2", &header(2));
        second.log_on();
        let mut direct = connect(&venue, "CLIENT3", b"");
        direct.log_on();
        first.order("a", "1", "1", "10");
        first.expect("35=8 150=0");
        second.order("b", "2", "1", "10");
        first.expect("35=8 150=F");
        let metrics = http::get(&venue.config().text("host.ready"), "/metrics").body;
        assert!(metrics.contains("portcullis_proxy_headers_rejected_total 1\n"));
    }
}

#[test]
fn the_demos_password_does_not_work_for_the_client_in_the_header() {
    let venue = one_for_each_address(Setup::on(URING), "127.0.0.1");
    let mut stranger = connect(&venue, "CLIENT1", &header(1));
    stranger.is_remote = false;
    assert!(!stranger.try_log_on());
    venue.await_log("the demo's passwords and keys work only from loopback");
    venue.log_on("CLIENT1");
}

#[test]
fn a_health_check_may_have_a_header() {
    let venue = one_for_each_address(Setup::on(URING), "127.0.0.1");
    let mut check = TcpStream::connect(venue.config().text("host.ready")).unwrap();
    check.write_all(&[&header(1), &b"GET /live HTTP/1.1\r\nHost: a\r\n\r\n"[..]].concat()).unwrap();
    assert!(std::io::read_to_string(check).unwrap().starts_with("HTTP/1.1 200"));
}

#[test]
fn another_address_cannot_name_a_client() {
    let venue = one_for_each_address(Setup::on(URING), "10.0.0.1");
    let _first = venue.log_on("CLIENT1");
    let mut second = venue.connect("CLIENT2");
    // The venue may have closed it already.
    let _ = second.socket().write_all(&header(2));
    second.expect_end();
}

#[test]
#[ignore = "full tier: haproxy"]
fn haproxy_names_its_clients() {
    if !testkit::tier::has_program("haproxy") {
        return;
    }
    let venue =
        one_for_each_address(Setup::on(URING).edit(Config::with_own_passwords), "127.0.0.1");
    let (fix, front) = (venue.address(), free_address());
    let file = venue.directory().join("haproxy.cfg");
    let settings = format!(
        "listen fix\n bind {front}\n tcp-request connection set-src str(192.0.2.1)\n \
         server venue {fix} send-proxy-v2 proxy-v2-options crc32c check\n"
    );
    std::fs::write(&file, settings).unwrap();
    let _haproxy =
        OwnedChild(Command::new("haproxy").args(["-q", "-f"]).arg(file).spawn().unwrap());
    wait_until("it listens", || TcpStream::connect(&front).is_ok());
    let mut client = None;
    wait_until("it has the only connection of its address", || {
        let client = client.insert(FixClient::connect(&front, "CLIENT1"));
        client.is_remote = true;
        client.try_log_on()
    });
    connect(&venue, "CLIENT2", &header(1)).expect_end();
    assert!(connect(&venue, "CLIENT2", &[]).try_log_on());
}
