//! Lines that are sent by AF_XDP: ordinary sockets on the other side receive every packet, byte for
//! byte as in the history, on both lines, and the subscriber's books equal those of the venue.
//!
//! The packets pass the other side's kernel, which drops those with a wrong checksum, length or
//! address.

use super::{Cable, Listener, alone, mark_the_end, must, trade, venue};
use marketdata::packet::{Packet, PacketBuffer};
use sbe_schemas::types::PacketFlags;
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;
use storage::derived::feed_history::{HistoryReader, Limit};
use sys::RealDisk;
use testkit::Venue;
use testkit::rig::{Setup, URING};

const PCAP_HEADER: usize = 24;
const RECORD_HEADER: usize = 16;
const IP_AND_UDP: usize = 28;

/// Starts a venue whose lines use AF_XDP; `None`: this host does not allow it.
fn venue_by_xdp(cable: &Cable) -> Option<Venue> {
    let venue = venue(cable, Setup::on(URING).set("feed.transport", "xdp"));
    let log = venue.log();
    let by =
        log.lines().find(|line| line.trim_start().starts_with("lines by ")).expect("who sends");
    if by.contains("AF_XDP is unavailable") {
        testkit::tier::skip_for_error(by.trim());
        return None;
    }
    assert_eq!(by.trim(), "lines by AF_XDP on v0, queue 0");
    Some(venue)
}

/// Payloads of a recording, by the last number of their group's address.
fn recorded(file: &Path) -> BTreeMap<u8, Vec<Vec<u8>>> {
    let bytes = std::fs::read(file).unwrap();
    let (mut rest, mut found) = (&bytes[PCAP_HEADER..], BTreeMap::<u8, Vec<Vec<u8>>>::new());
    while !rest.is_empty() {
        let length = u32::from_le_bytes(rest[8..12].try_into().unwrap()) as usize;
        let packet = &rest[RECORD_HEADER..RECORD_HEADER + length];
        found.entry(packet[19]).or_default().push(packet[IP_AND_UDP..].to_vec());
        rest = &rest[RECORD_HEADER + length..];
    }
    found
}

/// Packet with as many messages as `like`, built from the history.
fn made_again(history: &mut HistoryReader, like: &Packet<'_>) -> Vec<u8> {
    let count = u64::from(like.header.message_count.get());
    let mut packet = PacketBuffer::new(1, like.header.epoch.get(), PacketFlags::EMPTY);
    let limit = Limit { messages: count, bytes: Limit::BYTES_MIN.max(1 << 16) };
    let read = history
        .read(like.header.sequence.get(), limit, |stored| {
            packet.push(stored.message, stored.seq, stored.time);
        })
        .unwrap();
    assert_eq!(read, count);
    packet.finish().to_vec()
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn lines_by_af_xdp_are_the_historys_packets_and_every_book_is_the_venues() {
    let _alone = alone();
    let cable = match Cable::new('x') {
        Ok(cable) => cable,
        Err(why) => return testkit::tier::skip_for_error(&why),
    };
    let Some(mut venue) = venue_by_xdp(&cable) else { return };
    let file = venue.directory().join("lines.pcap");
    let replay = ["--replay", "10.77.0.1:9104"];
    let mut truth = Listener::start(&cable, &[&replay[..], &["--tcp"]].concat());
    let record = ["--record", file.to_str().unwrap()];
    let mut listener = Listener::start(&cable, &[&replay[..], &record].concat());
    trade(&cable, &venue, "CLIENT1", 3000);
    mark_the_end(&venue);
    listener.await_the_end();
    truth.await_the_end();
    // The other line's copy of the last packet leaves no trace in the output.
    std::thread::sleep(Duration::from_secs(2));
    let (reported, orders) = listener.finish();
    let (_, truly) = truth.finish();
    println!("{reported}");
    assert!(orders.len() > 20 && orders == truly, "{} and {} orders", orders.len(), truly.len());
    // No message was requested before both lines had delivered it, and none had to be replayed.
    assert_eq!(reported["gaps"], 0, "{reported}");

    venue.kill_9();
    let mut history = HistoryReader::open(RealDisk, &venue.data());
    let recorded = recorded(&file);
    let reported = |line: u8| recorded[&line].iter().filter(|packet| has_messages(packet));
    let (a, b): (Vec<_>, Vec<_>) = (reported(1).collect(), reported(2).collect());
    assert!(a.len() > 50, "{} packets", a.len()); // How many depends on how busy the host is.
    assert!(a == b, "line A and line B have the same packets in the same order");
    let mut next = None;
    for bytes in a {
        let packet = Packet::parse(bytes).unwrap();
        let first = packet.header.sequence.get();
        assert!(next.is_none_or(|next| next == first), "a packet is missing before {first}");
        next = Some(first + u64::from(packet.header.message_count.get()));
        assert_eq!(*bytes, made_again(&mut history, &packet), "the packet of {first}");
    }
}

fn has_messages(packet: &[u8]) -> bool {
    Packet::parse(packet).unwrap().header.message_count.get() > 0
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn what_a_link_without_carrier_loses_is_said_and_asked_for() {
    let _alone = alone();
    let cable = match Cable::new('c') {
        Ok(cable) => cable,
        Err(why) => return testkit::tier::skip_for_error(&why),
    };
    let Some(venue) = venue_by_xdp(&cable) else { return };
    let arguments = ["--replay", "10.77.0.1:9104"];
    let mut listener = Listener::start(&cable, &arguments);
    trade(&cable, &venue, "CLIENT1", 300);
    let far = &cable.names[1];
    must(&format!("ip -n {far} link set v0 down")).unwrap();
    trade(&cable, &venue, "CLIENT2", 500);
    venue.await_log("packets of the feed could not be sent");
    must(&format!("ip -n {far} link set v0 up")).unwrap();
    // Heartbeats reveal a gap, and a request without a response is repeated after five seconds.
    mark_the_end(&venue);
    listener.await_the_end();
    let mut truth = Listener::start(&cable, &[&arguments[..], &["--tcp"]].concat());
    truth.await_the_end();
    let (reported, orders) = listener.finish();
    let (_, truly) = truth.finish();
    println!("{reported}");
    assert!(orders.len() > 20 && orders == truly, "{} and {} orders", orders.len(), truly.len());
}
