//! `--transport xdp` and the unicast feed by AF_XDP, with the real program on a veth pair.

use crate::kill::venue::small;
use marketdata::packet::Packet;
use sbe_schemas::types::PacketFlags;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{TcpStream, UdpSocket};
use std::process::Command;
use std::time::{Duration, Instant};
use sys::interrupts::uninterrupted;
use testkit::rig::hosts::Host;
use testkit::rig::{AUTO, Cluster, Config, Setup, Transport, URING, XDP, http};
use testkit::{Veth, WAIT_TIMEOUT, program, wait_until};

/// Moves the listeners to the server's side, with FIX order entry at this port.
fn move_to_server(config: Config, port: u16) -> Config {
    let listeners = [("fix.listen", port), ("sbe.listen", 0), ("fix_market_data.listen", 0)];
    listeners
        .into_iter()
        .fold(config, |config, (key, port)| config.set(key, format!("{}:{port}", Veth::SERVER)))
}

fn setup(on: Transport) -> Setup {
    small(on)
        .edit(|config| move_to_server(config, 9001).with_own_passwords())
        .options("--first-host")
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_slow_reader_loses_nothing_and_a_crash_resets_idle_connections() {
    const ORDERS: usize = 4000; // Their reports exceed all buffers on the way.
    let Some(veth) = Veth::new() else { return };
    let mut venue = setup(XDP).prepare();
    veth.on_server(|| venue.launch());
    let (mut slow, mut other) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    slow.order("resting", "1", "5000", "10");
    slow.expect("35=8 150=0");
    for n in 0..ORDERS {
        other.order(&format!("o{n}"), "2", "1", "10");
        if n % 100 == 99 {
            other.expect_skipping(&format!("150=F 11=o{n}"));
        }
    }
    for filled in 1..=ORDERS {
        slow.expect_skipping(&format!("150=F 14={filled}"));
    }
    assert_eq!(veth.kernel_segments(), 0);

    // After its delayed ACK this client sends nothing, so only a reset can end its read.
    std::thread::sleep(Duration::from_millis(300));
    venue.kill_9();
    other.read_until_end();
    veth.on_server(|| venue.launch());
    let while_down = veth.kernel_segments();
    slow.read_until_end();
    let mut again = venue.reconnect(&slow);
    again.send("F", "11=gone|41=resting|55=ACME|54=1|60=NOW|");
    again.expect_skipping(&format!("150=4 14={ORDERS}"));
    assert_eq!(veth.kernel_segments(), while_down);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn an_address_with_a_label_takes_orders() {
    let Some(veth) = Veth::new() else { return };
    let server = veth.on_server(Host::current);
    server
        .run(&format!("ip addr flush dev v0; ip addr add {}/24 dev v0 label v0:vip", Veth::SERVER));
    let mut venue = setup(XDP).prepare();
    server.inside(|| venue.launch());
    let mut trader = venue.log_on("CLIENT1");
    trader.order("bid", "1", "1", "10");
    trader.expect("35=8 150=0");
    assert_eq!(veth.kernel_segments(), 0);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_leader_that_steps_down_resets_idle_clients_and_can_lead_again() {
    let Some(veth) = Veth::new() else { return };
    let mut cluster = Cluster::new(small(URING));
    for (port, host) in (9001..).zip(&mut cluster.hosts) {
        host.configure(|config| move_to_server(config, port).with_own_passwords());
    }
    // They share the interface, which takes one XDP program.
    cluster["a"].configure(|config| config.set("host.transport", XDP.name));
    veth.on_server(|| cluster.start_all());
    cluster.await_redundancy();
    let card = veth.on_server(Host::current);
    let pid = cluster["a"].pid();
    let link_id = || card.run(&format!("grep -hs link_id /proc/{pid}/fdinfo/* || true"));
    let attached = link_id();
    assert!(attached.starts_with("link_id"), "{attached}");
    let mut buyer = cluster.log_on("CLIENT1");
    buyer.order("bid", "1", "1", "10");
    buyer.expect("35=8 150=0");
    // After its delayed ACK the client sends nothing, so only the venue's reset can end its read.
    std::thread::sleep(Duration::from_millis(300));
    cluster.hand_over("b");
    buyer.read_until_end();
    wait_until("a refuses clients", || TcpStream::connect(cluster["a"].address()).is_err());
    cluster.await_redundancy();
    assert_eq!(link_id(), attached, "a follower keeps the attachment");
    cluster.hand_over("a");
    let mut seller = cluster.log_on("CLIENT2");
    seller.order("ask", "2", "1", "10");
    seller.expect_skipping("35=8 150=F");
    assert_eq!(link_id(), attached);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_lost_link_and_stray_segments_are_reported() {
    let Some(veth) = Veth::new() else { return };
    let (client, server) = (Host::current(), veth.on_server(Host::current));
    server.connect(&client, "v1");
    let mut venue = setup(XDP).set("host.ready", "127.0.0.1:9090").prepare();
    server.inside(|| venue.launch());
    venue.await_log("ARP on v1 answers for every address");
    let get = |path| server.inside(|| http::get("127.0.0.1:9090", path)).body;
    let mut trader = venue.log_on("CLIENT1");

    let address = venue.address().parse().unwrap();
    client.run(&format!(
        "ip addr add 10.79.1.2/24 dev v1; ip route add {} dev v1 src 10.79.1.2",
        Veth::SERVER
    ));
    let astray = TcpStream::connect_timeout(&address, Duration::from_secs(1));
    assert_eq!(astray.unwrap_err().kind(), ErrorKind::TimedOut);
    client.run(&format!("ip route del {}", Veth::SERVER));
    venue.await_log("have missed the XDP program");
    assert!(!get("/metrics").contains("portcullis_xdp_stray_segments_total 0"));

    client.run("ip link set v0 down");
    wait_until("it is not ready", || get("/ready").contains("order interface down"));
    venue.await_log("v0 has no carrier");
    assert!(get("/metrics").contains("portcullis_xdp_link_up 0"));
    client.run("ip link set v0 up");
    wait_until("it is ready", || get("/ready") == "ready\n");
    trader.order("a", "1", "1", "10");
    trader.expect_skipping("35=8 150=0");
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_leader_without_its_order_interface_gives_way_and_keeps_voting() {
    let Some(veth) = Veth::new() else { return };
    let (client, server) = (Host::current(), veth.on_server(Host::current));
    let mut cluster = Cluster::new(small(URING));
    cluster["a"].configure(|config| {
        with_feed_on_card(move_to_server(config, 9001)).set("host.transport", XDP.name)
    });
    server.inside(|| cluster.start_all());
    cluster.await_redundancy();
    // As systemd-networkd does.
    client.run("ip link set v0 down");
    server.run("ip addr flush dev v0");
    cluster["a"].await_log("unfit to lead: order interface down");
    let leader = Cluster::name(server.inside(|| cluster.successor(0)));
    cluster["a"].await_log("following");
    let unfit = |cluster: &Cluster| cluster.members(leader)[0]["unfit"].clone();
    wait_until("it says why", || unfit(&cluster) == "order-interface-down");
    client.run("ip link set v0 up");
    server.run(&format!("ip addr add {}/24 dev v0", Veth::SERVER));
    wait_until("it is fit", || unfit(&cluster).is_null());
    server.inside(|| cluster.hand_over("a"));
    cluster["a"].await_log("lines by AF_XDP on v0");
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_follower_finds_an_unsuitable_interface_when_it_starts() {
    let Some(veth) = Veth::new() else { return };
    let server = veth.on_server(Host::current);
    let mut cluster = Cluster::new(small(URING));
    server.inside(|| cluster.start_all());
    cluster.await_redundancy();
    cluster["b"].kill_9();
    cluster["b"].configure(|config| move_to_server(config, 9001).set("host.transport", XDP.name));
    Host::current().run("ip link set v0 mtu 65000");
    server.run("ip link set v0 mtu 65000");
    let error = server.inside(|| cluster["b"].start_another());
    assert!(error.contains("fix: set an MTU of 1500"), "{error}");
}

fn with_feed_on_card(config: Config) -> Config {
    config.set("feed.interface", Veth::SERVER).set("feed.ttl", 1).set("feed.transport", "xdp")
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn orders_and_the_feed_share_the_interface() {
    const ORDERS: u64 = 300;
    // The queues of the card, whether the publisher may have a thread, and who then sends.
    let cases = [
        (2, false, "queue 0\n"),
        (2, true, "queue 1, on a thread of its own\n"),
        (1, true, "queue 0\n"),
    ];
    for (queues, own_thread, sender) in cases {
        let Some(veth) = Veth::new() else { return };
        let server = veth.on_server(Host::current);
        Host::current().run(&format!("ethtool -L v0 tx {queues}"));
        server.run(&format!("ethtool -L v0 rx {queues} tx {queues}"));
        let line = UdpSocket::bind("239.255.79.1:9101").unwrap();
        line.join_multicast_v4(&[239, 255, 79, 1].into(), &Veth::CLIENT.parse().unwrap()).unwrap();
        line.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
        let mut venue = (setup(XDP).edit(with_feed_on_card))
            .set("feed.a", "239.255.79.1:9101")
            .set("feed.own_thread", own_thread)
            .prepare();
        server.inside(|| venue.launch());
        let banner = &venue.banner;
        assert!(banner.contains(&format!("lines by AF_XDP on v0, {sender}")), "{banner}");
        let mut trader = venue.log_on("CLIENT1");
        let (mut buffer, mut next) = ([0; 2048], None);
        let mut receive = || {
            let bytes = uninterrupted(|| line.recv(&mut buffer)).unwrap();
            let header = *Packet::parse(&buffer[..bytes]).unwrap().header;
            let first = header.sequence.get();
            let end = first + u64::from(header.message_count.get());
            assert!(next.replace(end).is_none_or(|next| next == first), "a gap before {first}");
            (end, header.flags)
        };
        for n in 0..ORDERS {
            trader.order(&format!("o{n}"), "1", "1", "10");
            trader.expect_skipping("35=8 150=0");
            while receive().0 <= n {}
        }
        assert_eq!(veth.kernel_segments(), 0);
        drop(trader);
        venue.stop();
        while !receive().1.has(PacketFlags::END_OF_SESSION) {}
    }
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn an_interface_that_returns_without_the_queue_of_the_feed_is_an_outage() {
    let Some(veth) = Veth::new() else { return };
    let server = veth.on_server(Host::current);
    let mut venue = setup(XDP).edit(with_feed_on_card).set("feed.own_thread", true).prepare();
    server.inside(|| venue.launch());
    server.run("ip link del v0");
    server.connect(&Host::current(), "v1");
    server.run(&format!("ethtool -L v1 rx 1 tx 1; ip addr add {}/24 dev v1", Veth::SERVER));
    venue.await_log("v1 no longer has queue 1, on which the feed is sent");
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn local_clients_trade_with_those_that_bypass_the_kernel() {
    let Some(veth) = Veth::new() else { return };
    let server = veth.on_server(Host::current);
    let mut venue = setup(XDP).set("sbe.listen", "127.0.0.1:9002").prepare();
    server.inside(|| venue.launch());
    assert!(venue.banner.contains("127.0.0.1:9002 · through the kernel"), "{}", venue.banner);
    let mut remote = venue.log_on("CLIENT1");
    remote.order("bid", "1", "1", "10");
    remote.expect("35=8 150=0");
    assert_eq!(veth.kernel_segments(), 0);
    let mut local = server.inside(|| venue.log_on("CLIENT2"));
    local.order("ask", "2", "1", "10");
    local.expect_skipping("35=8 150=F");
    remote.expect("35=8 150=F");
    assert!(veth.kernel_segments() > 0);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn the_unicast_feed_bypasses_the_kernel() {
    const ORDERS: usize = 300;
    let Some(veth) = Veth::new() else { return };
    let subscriber = UdpSocket::bind((Veth::CLIENT, 9101)).unwrap();
    subscriber.connect((Veth::SERVER, 9104)).unwrap();
    subscriber.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
    let mut venue = setup(URING)
        .set("feed.interface", Veth::SERVER)
        .set("feed.ttl", 1)
        .set("feed.transport", "xdp")
        .set("feed.replay", format!("{}:9104", Veth::SERVER))
        .set("feed.unicast", [format!("{}:9101", Veth::CLIENT)])
        .prepare();
    veth.on_server(|| venue.launch());
    let mut trader = venue.log_on("CLIENT1");
    let (mut orders, mut buffer, mut sequences) = (0, [0; 2048], BTreeSet::new());
    // The socket sends until ARP has a response, and one packet per second after that.
    let deadline = Instant::now() + WAIT_TIMEOUT;
    while sequences.len() <= veth.server_counter("Udp", "OutDatagrams") as usize + ORDERS {
        assert!(Instant::now() < deadline, "the kernel sends every packet");
        orders += 1;
        trader.order(&format!("o{orders}"), "1", "1", "10");
        trader.expect_skipping("35=8 150=0");
        let bytes = uninterrupted(|| subscriber.recv(&mut buffer)).unwrap();
        let header = Packet::parse(&buffer[..bytes]).unwrap().header;
        sequences.insert(header.sequence.get());
    }
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_missing_capability_is_named() {
    let Some(_veth) = Veth::new() else { return };
    let venue = setup(XDP).prepare();
    for (dropped, step) in [("-net_raw", "AF_XDP socket"), ("-net_admin,-sys_admin", "BPF map")] {
        let mut serve = Command::new("setpriv");
        serve.args(["--bounding-set", dropped, "--inh-caps", dropped]).arg(program());
        serve.args(["serve", "--first-host", "--transport", "xdp", "--data"]).arg(venue.data());
        let output = serve.arg(venue.directory().join("venue.toml")).output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert!(!output.status.success() && error.contains(step), "{error}");
        assert!(error.contains("grant CAP_NET_RAW, CAP_NET_ADMIN"), "{error}");
    }
}

#[test]
fn settings_that_xdp_cannot_serve_are_rejected() {
    let error = Setup::on(XDP).prepare().start_another();
    assert!(error.contains("fix.listen: transport xdp cannot listen on 127.0.0.1"), "{error}");
    let error = setup(AUTO).options("--transport xdp --gateways 2").prepare().start_another();
    assert!(error.contains("transport xdp supports one gateway"), "{error}");
    let error = Setup::on(XDP).set("host.receive_timestamps", "software").prepare().start_another();
    assert!(error.contains("host.receive_timestamps: transport xdp has none"), "{error}");
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn the_demo_script_trades_over_fix_and_sbe() {
    let Some(_veth) = Veth::new() else { return };
    let script = concat!(env!("CARGO_MANIFEST_DIR"), "/../scripts/xdp-demo");
    let output = Command::new(script).arg(program()).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert!(
        output.status.success() && text.contains("A and B in the server's kernel: 0\n"),
        "{text}"
    );
}
