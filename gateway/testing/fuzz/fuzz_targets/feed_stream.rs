//! Framed packets of the feed, as a subscriber and the replay service read them: neither panics, and
//! a frame is found only when it is complete.
#![no_main]

use feed::replay::control::request_in;
use marketdata::replay::{Framed, next_framed};
use marketdata::{GapRequestLimits, Line, Subscriber, SubscriberLimits};

/// Long enough for the timeouts of a gap to pass within a few packets.
const PACKET_INTERVAL_NS: u64 = 5_000_000;
const LINES: [Line; 4] = [Line::A, Line::B, Line::Udp, Line::Tcp];

libfuzzer_sys::fuzz_target!(|stream: &[u8]| {
    let mut subscriber = Subscriber::new(SubscriberLimits {
        instruments_max: 8,
        orders_max: 256,
        waiting_max: 256,
        held_bytes_max: 1 << 16,
        ask: GapRequestLimits::BOTH,
        ..SubscriberLimits::default()
    });
    let mut unread = stream;
    let mut lines = LINES.into_iter().cycle();
    let mut now = 0;
    while let Framed::Packet(packet, length) = next_framed(unread)
        && let Some(line) = lines.next()
    {
        assert!(matches!(next_framed(&unread[..length - 1]), Framed::Short));
        request_in(packet);
        now += PACKET_INTERVAL_NS;
        subscriber.on_packet(line, packet, now, &mut |_| {});
        subscriber.take_gap_request();
        unread = &unread[length..];
    }
});
