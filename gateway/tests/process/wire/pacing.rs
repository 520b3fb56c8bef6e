//! `feed.pacing_us` on real processes. `marketdata/tests/feed/pacing.rs` checks the timing.

use marketdata::packet::Packet;
use net::multicast::udp::MulticastReceiver;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{PacketFlags, PacketHeader};
use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::time::Instant;
use testkit::rig::{Cluster, MIO_SPLIT, Setup, Transport};
use testkit::{FixClient, Venue, WAIT_TIMEOUT, transport_tests};

const PACING_US: u64 = 1000;
const ORDERS: usize = 50;

fn paced(on: Transport) -> Setup {
    Setup::on(on).set("host.durability", "process").set("feed.pacing_us", PACING_US)
}

fn join(venue: &Venue, line: usize) -> MulticastReceiver {
    let line = MulticastReceiver::join(venue.group(line), Ipv4Addr::LOCALHOST).unwrap();
    line.set_read_timeout(WAIT_TIMEOUT).unwrap();
    line
}

/// One batch for each order.
fn enter_orders(client: &mut FixClient) {
    for n in 0..ORDERS {
        client.order(&format!("o{n}"), "1", "1", "10");
        client.expect("35=8 150=0");
    }
}

/// Passes each packet on, until `is_last` holds.
fn read(line: &MulticastReceiver, mut is_last: impl FnMut(&PacketHeader, usize, &[u8]) -> bool) {
    let (mut buffer, begun) = (vec![0; 65_536], Instant::now());
    loop {
        assert!(begun.elapsed() < WAIT_TIMEOUT, "the last packet is missing");
        let length = line.receive(&mut buffer).unwrap().expect("a packet");
        let packet = Packet::parse(&buffer[..length]).unwrap();
        let adds = packet.messages().filter(|message| md::OrderAdd::decode(message).is_ok());
        if is_last(packet.header, adds.count(), &buffer[..length]) {
            return;
        }
    }
}

/// The packets that have the orders, by sequence number. While a follower lags, the leader sends
/// line B too, so a packet may come twice. Both copies must be equal.
fn packets_of_orders(line: &MulticastReceiver) -> BTreeMap<u64, Vec<u8>> {
    let (mut packets, mut orders) = (BTreeMap::new(), 0);
    read(line, |header, adds, bytes| {
        if adds > 0 {
            match packets.insert(header.sequence.get(), bytes.to_vec()) {
                Some(first) => assert!(first == bytes, "two packets have one sequence number"),
                None => orders += adds,
            }
        }
        orders >= ORDERS
    });
    packets
}

fn window_of(packet: &[u8]) -> u64 {
    Packet::parse(packet).unwrap().header.time.get() / (PACING_US * 1000)
}

transport_tests!(a_window_has_one_partial_packet_and_a_stop_sends_what_is_held, URING);
fn a_window_has_one_partial_packet_and_a_stop_sends_what_is_held(on: Transport) {
    let mut venue = paced(on).start();
    let line = join(&venue, 0);
    let mut client = venue.log_on("CLIENT1");
    enter_orders(&mut client);
    let all: Vec<_> = packets_of_orders(&line).into_values().collect();
    for packets in all.chunk_by(|a, b| window_of(a) == window_of(b)) {
        assert!(packets.iter().rev().skip(1).all(|packet| packet.len() > 1400));
    }
    client.order("last", "1", "1", "10");
    client.expect("35=8 150=0");
    drop(client);
    venue.stop();
    let mut orders = 0;
    read(&line, |header, adds, _| {
        orders += adds;
        header.flags.has(PacketFlags::END_OF_SESSION)
    });
    assert_eq!(orders, 1);
}

#[test]
fn line_b_of_a_follower_is_identical() {
    let mut cluster = Cluster::start(paced(MIO_SPLIT));
    let leader = cluster.await_redundancy();
    let lines = [0, 1].map(|line| join(&cluster.hosts[leader], line));
    enter_orders(&mut cluster.log_on("CLIENT1"));
    assert!(packets_of_orders(&lines[0]) == packets_of_orders(&lines[1]));
}
