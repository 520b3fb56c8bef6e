//! The rigs of the AF_XDP transport on a veth pair, and the cases that only it has.

use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener, TcpStream, UdpSocket};
use std::time::{Duration, Instant};
use sys::interrupts::uninterrupted;

use net::stream::xdp::status::xdp_statuses;
use net::{StreamTransport, TransportKind, TransportLimits};
use socket2::{Domain, Protocol, Socket, Type};
use testkit::rig::hosts::Host;
use testkit::{Veth, WAIT_TIMEOUT, allocations, patterned};

use crate::transport::bench::Bench;
use crate::transport::limits;
use crate::transport::rigs::{Rig, SocketRig};
use crate::transport::tls::{self, TlsRig};

fn any_port() -> SocketAddr {
    SocketAddr::new(Veth::SERVER.parse().unwrap(), 0)
}

pub(crate) fn plain(veth: &Veth) -> impl FnOnce(TransportLimits) -> SocketRig {
    |limits| {
        let (transport, _) = net::open(TransportKind::Xdp, limits).unwrap();
        veth.on_server(|| SocketRig::at(transport, any_port()))
    }
}

/// A listener of the kernel, in a transport that also has one for AF_XDP.
pub(crate) fn on_loopback(limits: TransportLimits) -> SocketRig {
    let (transport, _) = net::open(TransportKind::Xdp, limits).unwrap();
    let mut rig = SocketRig::at(transport, ([127, 0, 0, 1], 0).into());
    rig.transport().listen(any_port()).unwrap();
    rig
}

pub(crate) fn with_tls(veth: &Veth) -> impl FnOnce(TransportLimits) -> TlsRig {
    |limits| veth.on_server(|| tls::over_at(TransportKind::Xdp, any_port())(limits))
}

/// Connects to any real transport. That of AF_XDP must run to respond to the SYN.
pub(crate) fn connect(transport: &mut dyn StreamTransport, to: SocketAddr) -> Option<TcpStream> {
    if to.ip().is_loopback() {
        return TcpStream::connect_timeout(&to, Duration::from_secs(5)).ok();
    }
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None).unwrap();
    socket.set_nonblocking(true).unwrap();
    let started = Instant::now();
    loop {
        match socket.connect(&to.into()) {
            Ok(()) => return Some(socket.into()),
            Err(error) if error.kind() == ErrorKind::ConnectionRefused => return None,
            Err(error) => assert!(started.elapsed() < WAIT_TIMEOUT, "{error}"),
        }
        transport.wait(Duration::from_millis(1));
    }
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn lost_segments_are_retransmitted_without_the_kernel() {
    let Some(veth) = Veth::new() else { return };
    let mut bench = Bench::new(plain(&veth), limits(8));
    veth.lose_segments(23);
    let (mut client, conn) = bench.connect();
    bench.assert_echoes(&mut client, conn, &patterned(1, 0..100_000));
    // Single segments, whose loss only a timer can detect.
    (0..25).for_each(|n| bench.assert_echoes(&mut client, conn, &[n]));
    assert!(veth.lost_segments().iter().all(|lost| *lost > 2));
    assert_eq!(veth.kernel_segments(), 0);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_first_burst_waits_for_no_acknowledgement() {
    const BYTES: usize = 40_000;
    let Some(veth) = Veth::new() else { return };
    let mut bench = Bench::new(plain(&veth), TransportLimits::default());
    let (mut client, conn) = bench.connect();
    bench.transport().reserve(conn, BYTES).unwrap().fill(7);
    bench.transport().commit(conn, BYTES);
    bench.transport().flush();
    client.set_nonblocking(false).unwrap();
    client.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
    client.read_exact(&mut [0; BYTES]).unwrap();
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_segment_that_is_lost_once_or_twice_waits_for_no_timeout() {
    // The first segment, and then also its first retransmission.
    lose_and_repair("0");
    lose_and_repair("{ 0, 2 }");
}

fn lose_and_repair(lost: &str) {
    let Some(veth) = Veth::new() else { return };
    let mut bench = Bench::new(plain(&veth), limits(8));
    let (mut client, conn) = bench.connect();
    let mut send = |byte| {
        bench.transport().reserve(conn, 1).unwrap().fill(byte);
        bench.transport().commit(conn, 1);
        bench.transport().flush();
    };
    let own = Host::current();
    own.run(&format!(
        "nft 'table ip first {{ chain in {{ type filter hook input priority 0; \
         ip protocol tcp numgen inc mod 1000 {lost} drop; }}; }}'"
    ));
    send(1);
    send(2);
    // The transport gets no turn after these, and its timer needs 200 ms.
    for turn_ms in 0..100 {
        bench.transport().begin_poll(turn_ms * 1_000_000);
        bench.transport().wait(Duration::from_millis(1));
    }
    client.set_nonblocking(false).unwrap();
    client.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
    let mut both = [0; 2];
    client.read_exact(&mut both).unwrap();
    assert_eq!(both, [1, 2]);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn busy_polling_asks_each_queue() {
    let Some(veth) = Veth::new() else { return };
    let open = |limits| {
        let (mut transport, _) = net::open(TransportKind::Xdp, limits).unwrap();
        transport.enable_busy_poll().unwrap();
        veth.on_server(|| SocketRig::at(transport, any_port()))
    };
    let mut bench = Bench::new(open, limits(8));
    let (mut client, conn) = bench.connect();
    let before = bench.transport().stats().enters;
    bench.transport().busy_poll();
    assert_eq!(bench.transport().stats().enters, before + 2);
    bench.assert_echoes(&mut client, conn, b"polled");
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn other_ports_and_protocols_reach_the_kernel() {
    let Some(veth) = Veth::new() else { return };
    let mut bench = Bench::new(plain(&veth), limits(8));
    let taken = bench.connect().0.peer_addr().unwrap();
    let (tcp, udp) = veth.on_server(|| {
        assert_eq!(TcpListener::bind(taken).unwrap_err().kind(), ErrorKind::AddrInUse);
        (TcpListener::bind(any_port()).unwrap(), UdpSocket::bind(taken).unwrap())
    });
    TcpStream::connect_timeout(&tcp.local_addr().unwrap(), WAIT_TIMEOUT).unwrap();
    UdpSocket::bind((Veth::CLIENT, 0)).unwrap().send_to(b"hello", taken).unwrap();
    udp.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
    assert_eq!(uninterrupted(|| udp.recv(&mut [0; 8])).unwrap(), 5);
    assert!(veth.kernel_segments() > 0);
}

/// For a segment from the client to the server.
fn fill_checksum(segment: &mut [u8]) {
    segment[16..18].fill(0);
    let [client, server] =
        [Veth::CLIENT, Veth::SERVER].map(|address| address.parse::<Ipv4Addr>().unwrap().octets());
    let covered = [&client, &server, &[0, 6, 0, segment.len() as u8], &*segment, &[0]].concat();
    let words = covered.as_chunks().0.iter().map(|word| u32::from(u16::from_be_bytes(*word)));
    let sum = (words.sum::<u32>() % 0xFFFF) as u16;
    segment[16..18].copy_from_slice(&(!sum).to_be_bytes());
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn malformed_segments_are_counted_and_disturb_no_connection() {
    let Some(veth) = Veth::new() else { return };
    let mut bench = Bench::new(plain(&veth), limits(8));
    let (mut client, conn) = bench.connect();
    let server = client.peer_addr().unwrap();
    let raw = Socket::new(Domain::IPV4, Type::RAW, Some(Protocol::TCP)).unwrap();
    for n in 0..4000 {
        let mut segment = patterned(n as u64, 0..4 + n % 80);
        segment[2..4].copy_from_slice(&server.port().to_be_bytes());
        // Only with a correct checksum does the rest of a segment reach the stack.
        if n >= 2000 && segment.len() >= 20 {
            fill_checksum(&mut segment);
        }
        raw.send_to(&segment, &server.into()).unwrap();
        bench.transport().wait(Duration::ZERO);
    }
    bench.assert_echoes(&mut client, conn, b"undisturbed");
    assert!(xdp_statuses().iter().any(|status| status.dropped_segments >= 2000));
    bench.until("failed handshakes", |bench| bench.transport().stats().accept_errors > 0);
    bench.connect();
    assert_eq!(bench.transport().stats().accepted, 2);
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn connecting_echoing_and_closing_allocate_nothing() {
    let Some(veth) = Veth::new() else { return };
    let (mut rig, mut events) = (plain(&veth)(limits(8)), Vec::with_capacity(1));
    let started = Instant::now();
    let mut serve_one = || {
        let mut client = rig.connect().unwrap();
        client.write_all(b"?").unwrap();
        let transport = rig.transport();
        while client.peek(&mut [0]).is_err() {
            assert!(started.elapsed() < WAIT_TIMEOUT);
            transport.poll(&mut events);
            if let [net::NetEvent::Readable { conn }] = events[..] {
                transport.reserve(conn, 1).unwrap().fill(b'!');
                transport.commit(conn, 1);
                transport.close(conn, net::Close::Flushed);
            }
        }
    };
    assert_eq!(allocations::during(|| (0..400).for_each(|_| serve_one())), 0);
}
