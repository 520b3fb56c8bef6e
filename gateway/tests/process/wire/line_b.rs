//! The heartbeats of line B, which a follower sends.

use marketdata::packet::Packet;
use marketdata::{FeedEvent, Line, Subscriber, SubscriberLimits};
use net::multicast::udp::MulticastReceiver;
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::net::Ipv4Addr;
use std::time::Duration;
use testkit::fix::now_ns;
use testkit::rig::{Cluster, MIO, Setup};
use testkit::wait_until;

const ELECTION_MS: u64 = 3000;

#[test]
fn a_follower_announces_no_sequence_while_its_leader_hangs() {
    let setup = Setup::on(MIO).set("cluster.election_ms", ELECTION_MS);
    let mut cluster = Cluster::start(setup.set("feed.heartbeat_ms", 100));
    let leader = cluster.await_redundancy();
    let lines = [(Line::A, 0), (Line::B, 1)].map(|(line, number)| {
        let group = cluster.hosts[leader].group(number);
        let socket = MulticastReceiver::join(group, Ipv4Addr::LOCALHOST).unwrap();
        socket.set_read_timeout(Duration::from_millis(1)).unwrap();
        (line, socket)
    });
    let mut client = cluster.log_on("CLIENT1");
    (0..50).for_each(|n| client.order(&format!("o{n}"), "1", "1", "10"));
    client.expect("35=8 150=0");
    cluster.hosts[leader].signal("STOP");
    let hung_at = now_ns();

    let without_leader = hung_at + NS_PER_S..hung_at + ELECTION_MS * NS_PER_MS * 2 / 3;
    let mut subscriber = Subscriber::new(SubscriberLimits::default());
    let mut later_heartbeats = 0;
    let mut buffer = [0; 2048];
    wait_until("line B has heartbeats again", || {
        for (line, socket) in &lines {
            while let Some(length) = socket.receive(&mut buffer).unwrap() {
                let header = Packet::parse(&buffer[..length]).unwrap().header;
                if *line == Line::B && header.message_count.get() == 0 {
                    assert!(!without_leader.contains(&header.time.get()));
                    later_heartbeats += u32::from(header.time.get() >= without_leader.end);
                }
                subscriber.on_packet(*line, &buffer[..length], 0, &mut |event| {
                    assert!(!matches!(event, FeedEvent::Reset { .. }));
                });
            }
        }
        later_heartbeats >= 5
    });
}
