//! The same messages by multicast, by unicast to configured and leased addresses, and through a
//! relay.

use feed::replay::control::ControlPacket;
use marketdata::packet::Packet;
use net::multicast::udp::MulticastReceiver;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::PacketFlags;
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::net::{Ipv4Addr, UdpSocket};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use sys::interrupts::uninterrupted;
use testkit::rig::{MIO, Setup};
use testkit::{Venue, WAIT_TIMEOUT, is_live, orders};

/// Is this a packet of the lines with messages? Heartbeats depend on time, and snapshots never end.
fn is_told(bytes: &[u8]) -> bool {
    let packet = Packet::parse(bytes).unwrap();
    packet.header.message_count.get() > 0 && packet.header.flags == PacketFlags::EMPTY
}

/// Packets up to the one that adds the order `last`.
fn packets_until(
    last: u64,
    mut receive: impl FnMut(&mut [u8]) -> Option<usize>,
) -> BTreeSet<Vec<u8>> {
    let (mut packets, mut buffer, deadline) =
        (BTreeSet::new(), [0; 2000], Instant::now() + WAIT_TIMEOUT);
    loop {
        assert!(Instant::now() < deadline, "order {last} is not in {} packets", packets.len());
        let Some(length) = receive(&mut buffer) else { continue };
        let packet = &buffer[..length];
        if !is_told(packet) {
            continue;
        }
        packets.insert(packet.to_vec());
        let mut adds = Packet::parse(packet).unwrap().messages().filter_map(|message| {
            md::OrderAdd::decode(message).ok().map(|(add, ..)| add.order_id.get())
        });
        if adds.any(|id| id == last) {
            return packets;
        }
    }
}

fn messages_in(packets: &BTreeSet<Vec<u8>>) -> BTreeSet<(u64, &[u8])> {
    let packets = packets.iter().map(|bytes| Packet::parse(bytes).unwrap());
    packets.flat_map(|packet| (packet.header.sequence.get()..).zip(packet.messages())).collect()
}

fn subscriber() -> UdpSocket {
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
    socket
}

fn lease(socket: &UdpSocket, venue: &Venue, token: u64) -> (u16, u64) {
    let request = md::LeaseRequest {
        request_id: 1.into(),
        epoch: 0.into(),
        seconds: 30.into(),
        token: token.into(),
        lines_only: 0,
    };
    socket.send_to(ControlPacket::new(1).of(&request, 0), venue.replay()).unwrap();
    let mut buffer = [0; 2000];
    loop {
        let (length, _) = uninterrupted(|| socket.recv_from(&mut buffer)).unwrap();
        let packet = Packet::parse(&buffer[..length]).unwrap();
        let message = packet.messages().next();
        if let Some(Ok((lease, ..))) = message.map(md::Lease::decode) {
            return (lease.seconds.get(), lease.token.get());
        }
    }
}

#[test]
fn unicast_and_what_is_behind_a_relay_have_the_messages_of_the_line() {
    let listed = subscriber();
    let address = listed.local_addr().unwrap();
    let venue = Setup::on(MIO)
        .set("feed.replay", "127.0.0.1:0")
        .set("feed.unicast", [address])
        .set("feed.unicast_leases_max", 16)
        .start();
    let leased = subscriber();
    leased.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
    let (none, token) = lease(&leased, &venue, 0);
    assert_eq!(none, 0, "he might be anybody");
    assert_eq!(lease(&leased, &venue, token).0, 30);
    leased.set_read_timeout(Some(Duration::from_millis(50))).unwrap();

    // A relay to other groups and to an address.
    let beyond = subscriber();
    let to = |n: u8| {
        let group = venue.group(0);
        let [a, b, c, _] = group.ip().octets();
        std::net::SocketAddrV4::new(Ipv4Addr::new(a, b, c, 100 + n), group.port())
    };
    let mut relay = Command::new(env!("CARGO_BIN_EXE_portcullis"));
    relay.arg("relay").args(["--a", &venue.group(0).to_string()]);
    relay.args(["--b", &venue.group(1).to_string()]);
    relay.args(["--snapshot", &venue.group(2).to_string()]);
    relay.args(["--to-a", &to(1).to_string(), "--to-snapshot", &to(3).to_string()]);
    relay.args(["--unicast", &beyond.local_addr().unwrap().to_string()]);
    relay.args(["--source", "127.0.0.1", "--transport", "burst"]);
    let mut relay = relay.stdout(Stdio::piped()).spawn().unwrap();
    let mut printed = BufReader::new(relay.stdout.take().unwrap()).lines();
    let begun = printed.next().unwrap().unwrap();
    assert!(begun.starts_with("relaying, lines by "), "{begun}");

    let join = |group| {
        let receiver = MulticastReceiver::join(group, Ipv4Addr::LOCALHOST).unwrap();
        receiver.set_read_timeout(Duration::from_millis(50)).unwrap();
        receiver
    };
    let (line, relayed) = (join(venue.group(0)), join(to(1)));
    let mut a = venue.log_on("CLIENT1");
    let mut last = 0;
    for n in 0..50 {
        a.order(&format!("a{n}"), "1", "4", "10");
        last = a.expect("35=8 150=0").number("37");
    }
    let on_line = packets_until(last, |buffer| line.receive(buffer).unwrap());
    assert!(on_line.len() >= 50);
    assert!(
        packets_until(last, |buffer| relayed.receive(buffer).unwrap()) == on_line,
        "behind the relay"
    );
    assert!(on_line.is_subset(&packets_until(last, |buffer| beyond.recv(buffer).ok())), "relayed");
    for (socket, who) in [(&listed, "listed"), (&leased, "leased")] {
        let got = packets_until(last, |buffer| socket.recv(buffer).ok());
        assert!(messages_in(&on_line).is_subset(&messages_in(&got)), "{who}");
    }
    // A subscriber that has only unicast can build its books there, with snapshots.
    drop(beyond);
    let pid = relay.id().to_string();
    assert!(Command::new("kill").args(["-INT", &pid]).status().unwrap().success());
    assert!(relay.wait().unwrap().success());
    let counts = printed.next().unwrap().unwrap();
    assert!(counts.contains("unreadable 0") && !counts.contains("duplicates 0,"), "{counts}");
}

#[test]
fn only_burst_pads_full_packets_and_they_keep_their_messages() {
    let sweep = |transport: &str| {
        let venue = Setup::on(MIO).set("feed.transport", transport).start();
        let line = MulticastReceiver::join(venue.group(0), Ipv4Addr::LOCALHOST).unwrap();
        line.set_read_timeout(Duration::from_millis(50)).unwrap();
        let (mut maker, mut taker) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
        let mut last = 0;
        for n in 0..80 {
            maker.order(&format!("m{n}"), "1", "1", "10");
            last = maker.expect("35=8 150=0").number("37");
        }
        packets_until(last, |buffer| line.receive(buffer).unwrap());
        taker.order("sweep", "2", "81", "10");
        let rest = taker.expect("35=8 150=0").number("37");
        packets_until(rest, |buffer| line.receive(buffer).unwrap())
    };
    let padded = |packets: &BTreeSet<Vec<u8>>| {
        let is_padded = |it: &&Vec<u8>| Packet::parse(it).unwrap().header.header_length.get() > 32;
        Vec::from_iter(packets.iter().filter(is_padded).map(Vec::len))
    };
    let (plain, burst) = (sweep("socket"), sweep("burst"));
    assert_eq!(padded(&plain), [0; 0]);
    assert_eq!(BTreeSet::from_iter(padded(&burst)), BTreeSet::from([1472]));
    assert_eq!(messages_in(&burst).len(), messages_in(&plain).len());
}

#[test]
fn a_listener_by_unicast_has_every_book() {
    std::fs::remove_file(record_by_unicast().0).unwrap();
}

#[test]
#[ignore = "full tier: tshark"]
fn wireshark_decodes_a_recording_of_the_feed() {
    if testkit::tier::has_program("tshark") {
        let (file, port) = record_by_unicast();
        check_record(&file, port);
        check_dissected(&file, port);
        std::fs::remove_file(file).unwrap();
    }
}

/// Returns the listener's recording and its port.
fn record_by_unicast() -> (std::path::PathBuf, u16) {
    let free: std::net::SocketAddr = testkit::free_address().parse().unwrap();
    let venue = Setup::on(MIO)
        .set("feed.replay", "127.0.0.1:0")
        .set("feed.unicast", [free])
        .set("feed.snapshot_ms", 200)
        .start();
    let mut a = venue.log_on("CLIENT1");
    a.order("before", "1", "4", "9");
    a.expect("35=8 150=0");
    let arguments = ["--unicast", &free.to_string(), "--replay", venue.replay()];
    let file = std::path::Path::new(env!("CARGO_TARGET_TMPDIR"))
        .join(format!("spread-{}.pcap", free.port()));
    let record = ["--stats", "--record", file.to_str().unwrap()];
    let arguments = [&arguments[..], &["--print", "--orders", "--verify"], &record].concat();
    let mut listener = venue.listen(&arguments);
    listener.wait_until_live("ACME");
    a.order("after", "1", "4", "10");
    let id = a.expect("35=8 150=0");
    listener.wait_for_order("OrderAdd", id.get("37").unwrap());
    await_checksum(&mut a, &mut listener);
    listener.wait_until("two seconds, one with a delay", |lines| {
        let seconds = || lines.iter().filter(|line| line["type"] == "second");
        seconds().count() >= 2 && seconds().any(|line| line["delayUsMax"].as_u64().unwrap() > 0)
    });
    assert_eq!(orders(&listener.finish(), "ACME").len(), 2);
    (file, free.port())
}

/// `--verify` fails if it has compared nothing. A checksum follows every 64 messages of a book.
fn await_checksum(client: &mut testkit::FixClient, listener: &mut testkit::Listener) {
    let mut id = String::new();
    for n in 0..33 {
        client.order(&format!("add{n}"), "1", "1", "1");
        id = client.expect("35=8 150=0").get("37").unwrap().to_owned();
        client.send("F", &format!("11=cancel{n}|41=add{n}|55=ACME|54=1|60=NOW|"));
        client.expect("35=8 150=4");
    }
    listener.wait_for_order("OrderDelete", &id);
}

/// Wireshark with the published dissector decodes every message without an error.
fn check_dissected(file: &std::path::Path, port: u16) {
    let script =
        std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/wire/portcullis.lua");
    let mut tshark = Command::new("tshark");
    tshark.arg("-X").arg(format!("lua_script:{}", script.display())).arg("-r").arg(file);
    tshark.arg("-d").arg(format!("udp.port=={port},portcullis")).args(["-T", "fields"]);
    tshark.args(["-e", "portcullis.template", "-e", "portcullis.malformed"]);
    let output = tshark.output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    for line in text.lines() {
        assert_eq!(line.split('\t').nth(1).unwrap_or_default(), "", "{line}");
    }
    for name in ["OrderAdd", "SnapshotBegin", "SnapshotOrder", "SnapshotEnd"] {
        assert!(text.contains(name), "no {name}: {text}");
    }
}

/// tshark must read the file and find UDP packets to this port, each of them a packet of the feed.
fn check_record(file: &std::path::Path, port: u16) {
    let mut tshark = Command::new("tshark");
    tshark.arg("-r").arg(file).args(["-o", "ip.check_checksum:TRUE", "-T", "fields"]);
    tshark.args(["-e", "ip.checksum.status", "-e", "udp.dstport", "-e", "udp.payload"]);
    let output = tshark.output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    let mut snapshots = 0;
    for line in text.lines() {
        let fields: Vec<&str> = line.split('\t').collect();
        assert_eq!((fields[0], fields[1]), ("1", port.to_string().as_str()), "{line}");
        let hex = fields[2].replace(':', "");
        let bytes: Vec<u8> = (0..hex.len() / 2)
            .map(|at| u8::from_str_radix(&hex[2 * at..2 * at + 2], 16).unwrap())
            .collect();
        let packet = Packet::parse(&bytes).unwrap();
        snapshots += usize::from(packet.header.flags.has(PacketFlags::SNAPSHOT));
    }
    assert!(text.lines().count() > 4 && snapshots > 1, "{text}");
}

#[test]
fn a_subscriber_begins_anew_when_the_venue_has_a_new_log() {
    let mut venue = Setup::on(MIO).set("feed.replay", "127.0.0.1:0").start();
    let mut listener = venue.listen(&["--print", "--orders", "--verify"]);
    listener.wait_until_live("ACME");
    let mut a = venue.log_on("CLIENT1");
    a.order("of the old log", "1", "4", "9");
    let id = a.expect("35=8 150=0");
    listener.wait_for_order("OrderAdd", id.get("37").unwrap());
    drop(a);
    venue.stop();
    std::fs::remove_dir_all(venue.data()).unwrap();
    venue.launch();
    let mut a = venue.log_on("CLIENT1");
    let ids = ["one", "two"].map(|name| {
        a.order(name, "1", "5", "10");
        a.expect("35=8 150=0").get("37").unwrap().to_owned()
    });
    // A TCP client with an unknown epoch is told the current one.
    let mut by_tcp = venue.listen(&["--tcp", "--replay", venue.replay(), "--orders", "--print"]);
    by_tcp.wait_for_order("OrderAdd", &ids[1]);
    assert_eq!(orders(&by_tcp.finish(), "ACME").len(), 2);
    // It has the second order, which is only in the new log, and every book since the reset.
    listener.wait_for_order("OrderAdd", &ids[1]);
    listener.wait_until("every book again", |lines| {
        let reset = lines.iter().position(|line| line["type"] == "reset");
        let after = reset.map_or(&[][..], |at| &lines[at..]);
        ["ACME", "BTC-USD", "ETH-USD"]
            .iter()
            .all(|symbol| after.iter().any(|line| is_live(line, symbol)))
    });
    await_checksum(&mut a, &mut listener);
    let lines = listener.finish();
    let resets: Vec<_> = lines.iter().filter(|line| line["type"] == "reset").collect();
    assert_eq!(resets.len(), 1, "{lines:?}");
    assert!(resets[0]["epoch"].as_u64().unwrap() > 1_700_000_000, "seconds since 1970");
    assert_eq!(orders(&lines, "ACME").len(), 2, "the old one is forgotten: {lines:?}");
}
