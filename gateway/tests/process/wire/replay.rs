//! Old feed messages from the real program: lines A and B, TCP, UDP and a restarted venue deliver
//! the same.

use feed::replay::control::{ControlPacket, Framed, next_framed, push_framed};
use marketdata::packet::Packet;
use net::multicast::udp::MulticastReceiver;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{self, PacketFlags, View};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpStream, UdpSocket};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};
use sys::interrupts::uninterrupted;
use testkit::rig::{MIO, MIO_SPLIT, Setup, Transport};
use testkit::{FixClient, Venue, WAIT_TIMEOUT, transport_tests, wait_until};

type Published = BTreeMap<u64, Vec<u8>>;

/// Number of the instrument in the demo configuration.
const ACME: u32 = 3;
const SNAPSHOT_CYCLE: Duration = Duration::from_millis(100);

/// Stores the messages of a packet by sequence. A message that is known must be the same. Returns
/// their number.
fn put(bytes: &[u8], reported: &mut Published) -> usize {
    let packet = Packet::parse(bytes).unwrap();
    let messages = (packet.header.sequence.get()..).zip(packet.messages());
    for (sequence, message) in messages {
        let before = reported.entry(sequence).or_insert_with(|| message.to_vec());
        assert_eq!(before, message, "message {sequence} is what it always was");
    }
    packet.header.message_count.get().into()
}

/// Packets of a line by sequence, up to a message for which `is_last` holds and the heartbeat after
/// it.
fn packets_until_idle(
    line: &MulticastReceiver,
    is_last: impl Fn(u64, &[u8]) -> bool,
) -> Vec<Vec<u8>> {
    let (mut packets, mut buffer, mut has_last) = (Vec::new(), vec![0; 65_536], false);
    let deadline = Instant::now() + WAIT_TIMEOUT;
    line.set_read_timeout(Duration::from_millis(60)).unwrap();
    while Instant::now() < deadline {
        let Some(length) = line.receive(&mut buffer).unwrap() else { continue };
        let packet = Packet::parse(&buffer[..length]).unwrap();
        if packet.header.message_count.get() > 0 {
            let mut messages = (packet.header.sequence.get()..).zip(packet.messages());
            has_last |= messages.any(|(sequence, message)| is_last(sequence, message));
            packets.push(buffer[..length].to_vec());
        } else if has_last {
            return packets;
        }
    }
    panic!("the last message is not in {} packets", packets.len());
}

fn request(from: u64, to: u64) -> Vec<u8> {
    let request = md::ReplayRequest {
        request_id: 1.into(),
        epoch: 0.into(),
        channel: 1.into(),
        from: from.into(),
        to: to.into(),
    };
    ControlPacket::new(1).of(&request, 0).to_vec()
}

/// Reads everything from 1 over TCP, up to message `to`.
fn replay(venue: &Venue, to: u64) -> Published {
    let mut messages = None;
    // When all places were taken, the venue needs a moment to notice that the others have gone.
    wait_until("the venue serves a replay", || {
        messages = try_replay(venue, to);
        messages.is_some()
    });
    messages.unwrap()
}

/// `None`: the venue closed the connection.
fn try_replay(venue: &Venue, to: u64) -> Option<Published> {
    let mut stream = TcpStream::connect(venue.replay()).unwrap();
    stream.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
    let mut framed = Vec::new();
    push_framed(&request(0, u64::MAX), &mut framed);
    let _ = stream.write_all(&framed);
    let (mut bytes, mut reported, begun) = (Vec::new(), Published::new(), Instant::now());
    while !reported.contains_key(&to) {
        assert!(begun.elapsed() < WAIT_TIMEOUT, "{:?}", reported.keys().last());
        let mut piece = [0; 10_000];
        match uninterrupted(|| stream.read(&mut piece)) {
            Ok(0) => return None,
            Ok(length) => bytes.extend_from_slice(&piece[..length]),
            Err(error) if error.kind() == ErrorKind::ConnectionReset => return None,
            Err(error) => assert_eq!(error.kind(), ErrorKind::WouldBlock),
        }
        while let Framed::Packet(packet, taken) = next_framed(&bytes) {
            let flags = Packet::parse(packet).unwrap().header.flags;
            if !flags.has(PacketFlags::CONTROL) {
                put(packet, &mut reported);
            }
            bytes.drain(..taken);
        }
    }
    Some(reported)
}

/// The view of ACME when `is_complete` first holds, and three snapshot cycles later.
fn view_of_acme<M: Message + Copy>(
    venue: &Venue,
    view: View,
    instrument: fn(&M) -> u32,
    is_complete: fn(&M) -> bool,
) -> M {
    let mut stream = TcpStream::connect(venue.replay()).unwrap();
    stream.set_read_timeout(Some(Duration::from_millis(50))).unwrap();
    let request = md::ViewRequest {
        request_id: 1.into(),
        epoch: 0.into(),
        view: view.into(),
        instrument: 0.into(),
        interval_ms: 20.into(),
    };
    let mut framed = Vec::new();
    push_framed(ControlPacket::new(1).of(&request, 0), &mut framed);
    stream.write_all(&framed).unwrap();
    let (mut bytes, mut latest, mut complete_at) = (Vec::new(), None, None);
    let begun = Instant::now();
    while complete_at.is_none_or(|at: Instant| at.elapsed() < 3 * SNAPSHOT_CYCLE) {
        assert!(begun.elapsed() < WAIT_TIMEOUT, "the view of ACME is never complete");
        let mut piece = [0; 10_000];
        match uninterrupted(|| stream.read(&mut piece)) {
            Ok(length) => bytes.extend_from_slice(&piece[..length]),
            Err(error) => assert_eq!(error.kind(), ErrorKind::WouldBlock),
        }
        while let Framed::Packet(packet, taken) = next_framed(&bytes) {
            for message in Packet::parse(packet).unwrap().messages() {
                let Ok((view, ..)) = M::decode(message) else { continue };
                if instrument(view) == ACME {
                    latest = Some(*view);
                    if is_complete(view) {
                        complete_at.get_or_insert_with(Instant::now);
                    }
                }
            }
            bytes.drain(..taken);
        }
    }
    latest.expect("it was complete")
}

/// Expected views of ACME after sixty trades of 4 at 10, with 5 bid at 9.5 and 7 offered at 11.
fn check_views(venue: &Venue, last: u64) {
    let level =
        |level: types::Level| (level.price.to_string(), level.qty.to_string(), level.orders.get());
    let (bid, ask) = (("9.5".into(), "5".into(), 1), ("11".into(), "7".into(), 1));
    let is_there = |level: types::Level| level.price.get().is_some();
    let top = view_of_acme::<md::TopOfBook>(
        venue,
        View::Top,
        |m| m.instrument.get(),
        |m| m.bid.price.get().is_some() && m.ask.price.get().is_some(),
    );
    assert_eq!((level(top.bid), level(top.ask)), (bid, ask));
    assert_eq!((top.last_price.to_string(), top.last_qty.to_string()), ("10".into(), "4".into()));
    assert!(top.to.get() >= last && top.from.get() <= top.to.get(), "{top:?}");
    let depth = view_of_acme::<md::BookDepth>(
        venue,
        View::Depth,
        |m| m.instrument.get(),
        |m| m.bid1.price.get().is_some() && m.ask1.price.get().is_some(),
    );
    assert_eq!((level(depth.bid1), level(depth.ask1)), (level(top.bid), level(top.ask)));
    assert!(!is_there(depth.bid2) && !is_there(depth.ask10));
    let instrument = |m: &md::Statistics| m.instrument.get();
    let day = view_of_acme(venue, View::Statistics, instrument, |m| m.trades.get() >= 60);
    let prices = [day.open, day.high, day.low, day.last, day.vwap].map(|price| price.to_string());
    assert_eq!(prices, ["10"; 5].map(String::from));
    assert_eq!((day.volume.to_string(), day.trades.get()), ("240".to_string(), 60));
    let turnover = u128::from(day.turnover_high.get()) << 64 | u128::from(day.turnover_low.get());
    assert_eq!(turnover, 2400 * 10_u128.pow(16));
}

/// `portcullis listen --view` must print the same.
fn check_shown(venue: &Venue) {
    let prints = |view: &str, wanted: Value| {
        let arguments = ["--replay", venue.replay(), "--view", view, "--interval-ms", "20"];
        let mut listener = venue.listen(&arguments);
        listener.wait_for(&wanted.to_string(), |line| {
            let mut fields = wanted.as_object().unwrap().iter();
            line["instrument"] == ACME && fields.all(|(name, value)| line[name] == *value)
        });
        listener.finish();
    };
    let (bid, ask) = (json!(["9.5", "5", 1]), json!(["11", "7", 1]));
    let last =
        json!({"type": "TopOfBook", "bid": bid, "ask": ask, "lastPrice": "10", "lastQty": "4"});
    prints("top", last);
    prints("depth", json!({"bids": [bid], "asks": [ask]}));
    prints("stats", json!({"vwap": "10", "volume": "240", "trades": 60}));
}

#[test]
fn views_are_told_by_tcp_and_survive_a_restart() {
    let mut venue =
        Setup::on(MIO).set("feed.replay", "127.0.0.1:0").set("feed.snapshot_ms", 100).start();
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    trade(&mut a, &mut b, 0..60);
    a.order("bid", "1", "5", "9.5");
    a.expect("35=8 150=0 11=bid");
    b.order("ask", "2", "7", "11");
    b.expect("35=8 150=0 11=ask");
    check_views(&venue, 120);
    check_shown(&venue);
    venue.kill_9();
    venue.launch();
    check_views(&venue, 120);
}

#[test]
fn the_first_view_after_a_restart_has_the_current_price() {
    let mut venue = Setup::on(MIO)
        .set("feed.replay", "127.0.0.1:0")
        .set("fix.rate_soft", 1_000_000)
        .set("fix.rate_hard", 1_000_000)
        .start();
    let mut client = venue.log_on("CLIENT1");
    for cents in 0..100 {
        for n in 0..50 {
            client.order(&format!("{cents}-{n}"), "1", "1", &format!("10.{cents:02}"));
        }
        (0..50).for_each(|_| drop(client.expect("35=8 150=0")));
    }
    venue.kill_9();
    venue.launch();
    let is_current = |view: &md::TopOfBook| {
        assert_eq!(view.bid.price.to_string(), "10.99");
        true
    };
    view_of_acme(&venue, View::Top, |view: &md::TopOfBook| view.instrument.get(), is_current);
}

#[test]
fn the_first_view_is_exact_and_waits_for_no_cycle_of_the_snapshot_channel() {
    let venue = Setup::on(MIO)
        .set("feed.replay", "127.0.0.1:0")
        .set("feed.snapshot_ms", 3_600_000)
        .set("feed.snapshot_kib_per_s", 2)
        .start();
    let mut buyer = venue.log_on("CLIENT1");
    let mut seller = venue.log_on("CLIENT2");
    trade(&mut buyer, &mut seller, 0..60);
    buyer.order("bid", "1", "5", "9.5");
    buyer.expect("35=8 150=0 11=bid");
    seller.order("ask", "2", "7", "11");
    seller.expect("35=8 150=0 11=ask");
    let is_exact = |view: &md::TopOfBook| {
        let prices = [view.bid.price, view.ask.price, view.last_price].map(|it| it.to_string());
        assert_eq!(prices, ["9.5", "11", "10"]);
        true
    };
    view_of_acme(&venue, View::Top, |view: &md::TopOfBook| view.instrument.get(), is_exact);
    check_views(&venue, 120);
}

/// Each round is a trade of 4 at 10; returns the TradeID (527) of the last.
fn trade(a: &mut FixClient, b: &mut FixClient, rounds: std::ops::Range<u32>) -> u64 {
    let mut trade_id = 0;
    for n in rounds {
        a.order(&format!("a{n}"), "1", "4", "10");
        a.expect("35=8 150=0");
        b.order(&format!("b{n}"), "2", "4", "10");
        b.expect("35=8 150=0");
        b.expect("35=8 150=F");
        trade_id = a.expect("35=8 150=F").number("527");
    }
    trade_id
}

transport_tests!(lines_replay_and_a_second_life_say_the_same, MIO_SPLIT);
fn lines_replay_and_a_second_life_say_the_same(on: Transport) {
    // Requests one message at a time and in bursts; the responses are the same.
    let by = if on == MIO_SPLIT { "burst" } else { "socket" };
    let mut venue = Setup::on(on)
        .set("feed.replay", "127.0.0.1:0")
        .set("feed.transport", by)
        .set("feed.heartbeat_ms", 100)
        .start();
    let lines =
        [0, 1].map(|line| MulticastReceiver::join(venue.group(line), Ipv4Addr::LOCALHOST).unwrap());
    // Heartbeats pile up while a line is not read, and the default buffer holds some 200 packets.
    lines.iter().for_each(|line| line.set_receive_buffer(4 << 20).unwrap());
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    let trade_id = trade(&mut a, &mut b, 0..60);
    let is_last_trade = |_, message: &[u8]| {
        let execute = md::OrderExecute::decode(message);
        execute.is_ok_and(|(execute, ..)| execute.trade_id.get() == trade_id)
    };
    let sequence = |packet: &Vec<u8>| Packet::parse(packet).unwrap().header.sequence.get();
    let on_lines = [0, 1].map(|line| packets_until_idle(&lines[line], is_last_trade));
    // The venue may have sent its first packet after one line was joined and before the other.
    let both_from = on_lines.iter().map(|packets| sequence(&packets[0])).max().unwrap();
    let [on_a, on_b] = on_lines.map(|mut packets| {
        packets.retain(|packet| sequence(packet) >= both_from);
        packets
    });
    assert!(on_a == on_b, "byte for byte");
    let mut reported = Published::new();
    on_a.iter().for_each(|packet| {
        put(packet, &mut reported);
    });
    let last = *reported.keys().last().unwrap();
    assert!(last > 120, "{last}");

    // TCP: the whole day, and live messages after it.
    let replayed = replay(&venue, last);
    assert_eq!(replayed.len() as u64, last, "every message from 1 on");
    assert!(reported.iter().all(|(sequence, bytes)| replayed[sequence] == *bytes));

    // UDP: the same messages, marked as resent.
    let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
    socket.set_read_timeout(Some(WAIT_TIMEOUT)).unwrap();
    socket.send_to(&request(20, 29), venue.replay()).unwrap();
    let (mut again, mut buffer) = (Published::new(), [0; 2000]);
    while again.len() < 10 {
        let (length, _) = uninterrupted(|| socket.recv_from(&mut buffer)).unwrap();
        put(&buffer[..length], &mut again);
    }
    assert!(again.iter().all(|(sequence, bytes)| replayed[sequence] == *bytes));
    assert_eq!((again.keys().next(), again.keys().last()), (Some(&20), Some(&29)));

    // After a restart, the feed begins with the last packets of the earlier process.
    venue.kill_9();
    venue.launch();
    let mut reported = replayed;
    let second = packets_until_idle(&lines[0], |sequence, _| sequence > last);
    assert!(sequence(&second[0]) < last);
    let repeated: Vec<_> = second.iter().filter(|packet| sequence(packet) <= last).collect();
    assert!(repeated.len() > 30, "{}", repeated.len());
    assert!(repeated.iter().all(|packet| on_a.contains(packet)), "the very same packets");
    second.iter().for_each(|packet| {
        put(packet, &mut reported);
    });
    let end = *reported.keys().last().unwrap();
    assert!(end > last && reported.len() as u64 == end, "and goes on without a hole");
    assert!(replay(&venue, end) == reported);

    // Both lines announce the end of the feed.
    venue.stop();
    for line in &lines {
        let (mut buffer, mut last) = ([0; 2000], None);
        while let Some(length) = line.receive(&mut buffer).unwrap() {
            let header = *Packet::parse(&buffer[..length]).unwrap().header;
            last = Some((header.flags, header.message_count.get(), header.sequence.get()));
        }
        assert_eq!(last, Some((PacketFlags::END_OF_SESSION, 0, end + 1)));
    }
}

#[test]
fn floods_and_garbage_at_the_replay_address_disturb_nobody() {
    let venue = Setup::on(MIO).set("feed.replay", "127.0.0.1:0").start();
    let (mut a, mut b) = (venue.log_on("CLIENT1"), venue.log_on("CLIENT2"));
    trade(&mut a, &mut b, 0..10);
    let stop = Arc::new(AtomicBool::new(false));
    let (address, ended) = (venue.replay().to_owned(), Arc::clone(&stop));
    let sent = Arc::new(AtomicU64::new(0));
    let requests = Arc::clone(&sent);
    let flood = std::thread::spawn(move || {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        socket.set_nonblocking(true).unwrap();
        let (whole, mut buffer) = (request(1, 30), [0; 2000]);
        let mut responses = 0_u64;
        let begun = Instant::now();
        while !ended.load(Ordering::Relaxed) {
            for n in 0..20 {
                let packet = if n == 0 { b"garbage that is no packet" } else { &whole[..] };
                let is_sent = socket.send_to(packet, &address).is_ok();
                requests.fetch_add(u64::from(is_sent), Ordering::Relaxed);
            }
            while socket.recv(&mut buffer).is_ok() {
                responses += 1;
            }
            std::thread::sleep(Duration::from_millis(1));
        }
        (responses, begun.elapsed())
    });
    // Silent connections, garbage and half requests: more connections than there are places.
    let pending: Vec<TcpStream> = (0..40)
        .filter_map(|n| {
            let mut stream = TcpStream::connect(venue.replay()).ok()?;
            let arguments: &[u8] = [&b""[..], b"GET / HTTP/1.1\r\n\r\n", b"\x3e\0FP"][n % 3];
            stream.write_all(arguments).ok()?;
            Some(stream)
        })
        .collect();
    // Orders trade before, during and after the flood.
    trade(&mut a, &mut b, 10..40);
    wait_until("a flood", || sent.load(Ordering::Relaxed) > 2000);
    trade(&mut a, &mut b, 40..60);
    stop.store(true, Ordering::Relaxed);
    let (responses, flooded) = flood.join().unwrap();
    let allowed = 256 + 1000 * (flooded.as_secs() + 1);
    assert!(responses <= allowed, "{responses} answers to {sent:?} requests in {flooded:?}");
    drop(pending);
    // Well-behaved clients are served.
    assert!(replay(&venue, 120).len() >= 120);
}
