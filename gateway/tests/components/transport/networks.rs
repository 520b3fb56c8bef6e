//! Every real transport on an ordinary network: a router, a tunnel, a switch, a client that reboots.

use std::net::{Ipv4Addr, SocketAddr, TcpStream};
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::Duration;

use net::multicast::datagram::{DatagramRoute, DatagramTransport};
use net::multicast::xdp_sender::XdpSender;
use net::stream::xdp::status::{XdpStatus, xdp_statuses};
use net::{ConnId, TransportKind};
use socket2::{Domain, SockRef, Socket, Type};
use std::collections::BTreeSet;
use std::net::{SocketAddrV4, UdpSocket};
use testkit::rig::hosts::Host;
use testkit::{Veth, patterned};

use crate::transport::bench::Bench;
use crate::transport::limits;
use crate::transport::rigs::{Rig, SocketRig};

macro_rules! on_every_transport {
    ($($case:ident)*) => {
        on_every_transport!(uring Uring: $($case)*);
        on_every_transport!(mio Mio: $($case)*);
        on_every_transport!(af_xdp Xdp: $($case)*);
    };
    ($name:ident $kind:ident: $($case:ident)*) => {
        mod $name {
            $(#[test] #[ignore = "full tier: root, network namespaces"] fn $case() {
                super::Network::new(net::TransportKind::$kind).into_iter().for_each(super::$case);
            })*
        }
    };
}

on_every_transport! {
    an_idle_client_is_reached_after_a_failover_of_the_router
    a_tunnel_with_a_smaller_mtu_passes_everything
    so_does_a_tunnel_that_filters_icmp
    a_second_interface_on_the_switch_keeps_nobody_out
    a_rebooted_client_connects_from_the_same_port
    a_connection_survives_the_replacement_of_the_interface
}

const CLIENT: &str = "10.82.0.1";

/// `server` ─s0─ `router` ─c0─ `client`. The test's thread is the client.
struct Network {
    kind: TransportKind,
    /// Differs between tests, so that it identifies a stack.
    address: SocketAddr,
    server: Host,
    router: Host,
    client: Host,
    _namespace: Veth,
}

impl Network {
    fn new(kind: TransportKind) -> Option<Self> {
        static NEXT: AtomicU8 = AtomicU8::new(10);
        if kind == TransportKind::Uring && !crate::transport::rigs::uring_available() {
            return None;
        }
        let _namespace = Veth::new()?;
        let address = (Ipv4Addr::new(10, 81, 0, NEXT.fetch_add(1, Ordering::Relaxed)), 9001).into();
        let (server, router, client) = (Host::create(), Host::create(), Host::current());
        router.connect(&client, "c0");
        router.run("ip addr add 10.82.0.2/24 dev c0; echo 1 >/proc/sys/net/ipv4/ip_forward");
        client.run(&format!("ip addr add {CLIENT}/24 dev c0; ip route add default via 10.82.0.2"));
        let network = Self { kind, address, server, router, client, _namespace };
        network.plug_in_server();
        Some(network)
    }

    /// Its way back is a policy route, as is usual for a second interface.
    fn plug_in_server(&self) {
        let own = self.address.ip();
        self.server.connect(&self.router, "s0");
        self.router.run("ip addr add 10.81.0.2/24 dev s0");
        self.server.run(&format!(
            "ip addr add {own}/24 dev s0; ip route add default via 10.81.0.2 table 7
             ip rule add from {own} table 7"
        ));
    }

    fn listen(&self) -> Bench<SocketRig> {
        let open = |limits| SocketRig::at(net::open(self.kind, limits).unwrap().0, self.address);
        self.server.inside(|| Bench::new(open, limits(8)))
    }

    /// Holds for the kernel's TCP too.
    #[track_caller]
    fn assert_xdp(&self, holds: impl Fn(&XdpStatus) -> bool) {
        let own = xdp_statuses().into_iter().find(|it| it.address == self.address.ip());
        assert_eq!(own.is_some(), self.kind == TransportKind::Xdp);
        assert!(own.as_ref().is_none_or(holds), "{own:?}");
    }

    fn add_tunnel(&self) {
        self.router.run("ip route replace 10.82.0.0/24 dev c0 mtu lock 1200");
    }
}

/// The client sends nothing first.
fn assert_delivers(bench: &mut Bench<SocketRig>, (client, conn): &mut (TcpStream, ConnId)) {
    let (sent, mut received) = (patterned(1, 0..4000), Vec::new());
    assert_eq!(bench.server_sends(*conn, &sent), sent.len());
    bench.until("the client has it", |bench| {
        bench.rig.recv(client, &mut received);
        received.len() >= sent.len()
    });
    assert!(received == sent);
}

fn an_idle_client_is_reached_after_a_failover_of_the_router(network: Network) {
    let mut bench = network.listen();
    let mut connection = bench.connect();
    network.router.run(
        "echo 1 >/proc/sys/net/ipv4/conf/s0/arp_notify; ip link set s0 address 02:00:00:00:00:99",
    );
    assert_delivers(&mut bench, &mut connection);
}

fn a_tunnel_with_a_smaller_mtu_passes_everything(network: Network) {
    network.add_tunnel();
    let mut bench = network.listen();
    let mut connection = bench.connect();
    assert_delivers(&mut bench, &mut connection);
    network.assert_xdp(|it| it.mtu_reductions == 1 && it.retransmissions > 0);
}

fn so_does_a_tunnel_that_filters_icmp(network: Network) {
    network.add_tunnel();
    let filter = "type filter hook output priority 0; ip protocol icmp drop;";
    network.router.run(&format!("nft 'table ip tunnel {{ chain out {{ {filter} }}; }}'"));
    network.server.run("echo 1 >/proc/sys/net/ipv4/tcp_mtu_probing");
    let mut bench = network.listen();
    let mut connection = bench.connect();
    assert_delivers(&mut bench, &mut connection);
    network.assert_xdp(|it| it.mtu_reductions == 2);
}

fn a_second_interface_on_the_switch_keeps_nobody_out(network: Network) {
    let Network { server, router, .. } = &network;
    server.connect(router, "s1");
    server.run("ip addr add 10.81.0.5/24 dev s1; echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore");
    router.run(
        "ip addr flush dev s0; ip link add lan up type bridge; ip addr add 10.81.0.2/24 dev lan
         ip link set s0 master lan; ip link set s1 master lan; ethtool -K lan tx off",
    );
    let mut bench = network.listen();
    for _ in 0..3 {
        router.run("ip neigh flush all");
        let mut connection = bench.connect();
        assert_delivers(&mut bench, &mut connection);
    }
    network.assert_xdp(|it| it.stray_segments == Some(0));
}

fn a_rebooted_client_connects_from_the_same_port(network: Network) {
    let mut bench = network.listen();
    let (mut before, old) = bench.connect();
    bench.assert_echoes(&mut before, old, b"before");
    let (own, filter) = (before.local_addr().unwrap(), "type filter hook output priority 0;");
    network.client.run(&format!("nft 'table ip off {{ chain out {{ {filter} drop; }}; }}'"));
    SockRef::from(&before).set_linger(Some(Duration::ZERO)).unwrap();
    drop(before);
    let after = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    // A process that another test is starting holds a copy of the socket until its `exec`.
    testkit::wait_until("the port is free", || after.bind(&own.into()).is_ok());
    after.set_nonblocking(true).unwrap();
    assert!(after.connect(&network.address.into()).is_err(), "it is in progress");
    network.client.run("nft delete table ip off");
    let mut connection = (after.into(), bench.accept());
    assert_delivers(&mut bench, &mut connection);
    network.assert_xdp(|it| it.challenge_acks > 0);
}

fn a_connection_survives_the_replacement_of_the_interface(network: Network) {
    let mut bench = network.listen();
    let mut connection = bench.connect();
    network.server.run("ip link del s0; ip rule del table 7");
    bench.settle();
    network.plug_in_server();
    assert_delivers(&mut bench, &mut connection);
    bench.connect();
    network.assert_xdp(|it| it.attachments == 2 && it.sockets.len() == 6);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn xdp_serves_every_client_of_a_card_with_more_receive_queues_than_send_queues() {
    let Some(veth) = Veth::new() else { return };
    veth.on_server(Host::current).run("ethtool -L v0 rx 2 tx 1");
    let mut bench = Bench::new(super::xdp::plain(&veth), limits(32));
    for mut connection in Vec::from_iter((0..32).map(|_| bench.connect())) {
        assert_delivers(&mut bench, &mut connection);
    }
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_burst_of_datagrams_that_exceeds_the_send_ring_of_a_slow_card_is_whole() {
    const PACKETS: u32 = 6000;
    let Some(veth) = Veth::new() else { return };
    // A frame is completed when the kernel frees it, so the queue of a lower device holds it up.
    veth.on_server(Host::current).run(&format!(
        "ip addr flush dev v0; ip link add m0 link v0 up type macvlan; ip addr add {}/24 dev m0
         tc qdisc add dev v0 root tbf rate 10mbit burst 4k limit 100m",
        Veth::SERVER
    ));
    let group: SocketAddrV4 = "239.255.79.1:9101".parse().unwrap();
    let line = UdpSocket::bind(group).unwrap();
    line.join_multicast_v4(group.ip(), &Veth::CLIENT.parse().unwrap()).unwrap();
    line.set_nonblocking(true).unwrap();
    rustix::net::sockopt::set_socket_recv_buffer_size_force(&line, 64 << 20).unwrap();
    let interface = Veth::SERVER.parse().unwrap();
    let route = DatagramRoute { groups: vec![group], interface, ttl: 1, packet_bytes_max: 1472 };
    let mut sender = veth.on_server(|| XdpSender::open(&route, 0)).unwrap();
    (0..PACKETS).for_each(|n| sender.send(&n.to_be_bytes()));
    // Two processors empty the lower queue, so the order is not kept.
    let (mut arrived, mut packet) = (BTreeSet::new(), [0; 4]);
    testkit::wait_until("all have arrived", || {
        sender.flush();
        assert_eq!(sender.dropped(), 0);
        while line.recv(&mut packet).is_ok() {
            assert!(arrived.insert(u32::from_be_bytes(packet)));
        }
        arrived.iter().copied().eq(0..PACKETS)
    });
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn xdp_has_an_outage_while_its_frames_are_not_completed() {
    let Some(network) = Network::new(TransportKind::Xdp) else { return };
    // A frame is completed when the kernel frees it, so the queue of a lower device can hold it up.
    let own = network.address.ip();
    network.server.run(&format!(
        "ip addr flush dev s0; ip link add m0 link s0 up type macvlan
         echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore
         ip addr add {own}/24 dev m0; ip route add default via 10.81.0.2"
    ));
    let mut bench = network.listen();
    let (mut client, conn) = bench.connect();
    let is_up = || xdp_statuses().iter().any(|it| it.address == own && it.is_up);
    assert!(is_up());
    network.server.run("tc qdisc add dev s0 root tbf rate 8bit burst 1600 limit 1000000");
    bench.server_sends(conn, &[0; 4000]);
    bench.until("it is an outage", |_| !is_up());
    network.server.run("tc qdisc del dev s0 root");
    let mut received = Vec::new();
    bench.until("it has recovered", |bench| {
        bench.rig.recv(&mut client, &mut received);
        is_up() && received.len() == 4000
    });
}
