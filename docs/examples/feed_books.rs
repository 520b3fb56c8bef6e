//! Builds the books of a venue from its multicast feed with the library `marketdata`, and prints
//! the best prices when they change.
//!
//! ```text
//! cargo run -p gateway --example feed_books -- [INTERFACE] [SECONDS]
//! ```
//! It can start at any time: books become live with their next snapshot. INTERFACE is the address
//! of the network interface that gets the feed; the demo venue uses 127.0.0.1.

use marketdata::{Level, Line, State, Subscriber, SubscriberLimits};
use sbe_schemas::types::Side;
use socket2::{Domain, Socket, Type};
use std::collections::BTreeMap;
use std::error::Error;
use std::io;
use std::io::ErrorKind::{Interrupted, WouldBlock};
use std::net::{Ipv4Addr, SocketAddrV4, UdpSocket};
use std::time::{Duration, Instant};

/// `[feed]` of the demo venue.
const GROUPS: [(Line, &str); 3] = [
    (Line::A, "239.255.42.1:9101"),
    (Line::B, "239.255.42.2:9102"),
    (Line::Snapshot, "239.255.42.3:9103"),
];

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args().skip(1);
    let interface = arguments.next().map_or(Ok(Ipv4Addr::LOCALHOST), |text| text.parse())?;
    let seconds = arguments.next().map_or(Ok(u64::MAX / 2), |text| text.parse())?;
    let mut sockets = Vec::new();
    for (line, group) in GROUPS {
        sockets.push((line, join(group.parse()?, interface)?));
    }
    let mut subscriber = Subscriber::new(SubscriberLimits::default());
    let mut shown = BTreeMap::new();
    let (begun, mut packet) = (Instant::now(), [0; 2048]);
    while begun.elapsed() < Duration::from_secs(seconds) {
        for (line, socket) in &sockets {
            match socket.recv(&mut packet) {
                Ok(length) => {
                    let now = begun.elapsed().as_nanos() as u64;
                    subscriber.on_packet(*line, &packet[..length], now, &mut |_| ());
                }
                Err(error) if matches!(error.kind(), WouldBlock | Interrupted) => {}
                Err(error) => return Err(error.into()),
            }
        }
        show(&subscriber, &mut shown);
    }
    Ok(())
}

fn join(group: SocketAddrV4, interface: Ipv4Addr) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
    socket.set_reuse_address(true)?; // Other subscribers on this host use the same port.
    socket.bind(&group.into())?;
    socket.set_multicast_all_v4(false)?; // Linux would add the group from other interfaces.
    socket.join_multicast_v4(group.ip(), &interface)?;
    socket.set_read_timeout(Some(Duration::from_millis(1)))?;
    Ok(socket.into())
}

/// Prints the live books whose best prices are not those of the last line.
fn show(subscriber: &Subscriber, shown: &mut BTreeMap<u32, String>) {
    if !subscriber.is_between_events() {
        return; // Amid an event, a book may be crossed.
    }
    for (number, instrument) in subscriber.instruments() {
        let (State::Live, Some(definition)) = (instrument.state(), instrument.definition()) else {
            continue;
        };
        let symbol = String::from_utf8_lossy(&definition.symbol);
        let [bid, ask] = [Side::Buy, Side::Sell].map(|side| {
            let best = instrument.book().levels(side).next();
            best.map_or_else(
                || "-".to_owned(),
                |Level { price, qty, .. }| format!("{price} x {}", qty as f64 / 1e8),
            )
        });
        let line = format!("{}: {bid} | {ask}", symbol.trim_end_matches('\0'));
        if shown.get(&number) != Some(&line) {
            println!("{line}");
            shown.insert(number, line);
        }
    }
}
