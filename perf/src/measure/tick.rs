//! `portcullis-perf latency --feed`: measures how soon an order appears on the feed, and how soon a
//! firm that sees it there can trade.
//!
//! ```text
//! sell order sent ──► its OrderAdd arrives by multicast ─► buy order sent ──► its execution arrives
//!       │      order > feed            │        feed > trade (tick to trade)          │
//!       └─ order > ack ─► the report
//! ```
//! One client has one session and a subscription to line A, and sleeps until either has data. It
//! recognises the order in the feed by side and price, so no other client may trade the instrument.

use crate::baseline::floor::Floors;
use crate::client::drive::{ClientProtocol, Received, Request};
use crate::client::line::Line;
use crate::report::distribution::{Distribution, head};
use crate::workload::mix::{Mix, STEPS};
use anyhow::{Context, anyhow, ensure};
use marketdata::packet::Packet;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use sbe_schemas::header::Message;
use sbe_schemas::market_data::OrderAdd;
use serde_json::{Value, json};
use socket2::{Domain, Protocol, Socket, Type};
use std::io::{ErrorKind, Read};
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

/// A packet that takes longer counts as lost.
const TIMEOUT: Duration = Duration::from_secs(5);
const DATAGRAM_BYTES_MAX: usize = 65_536;

/// The times of all rounds.
pub(crate) struct TickTimes {
    pub(crate) order_to_ack: Distribution,
    pub(crate) order_to_feed: Distribution,
    pub(crate) feed_to_trade: Distribution,
}

/// A subscription to one line of a feed.
pub(crate) struct Feed {
    socket: Socket,
    group: SocketAddrV4,
    buffer: Vec<u8>,
}

impl Feed {
    /// Joins the group on the interface with this address.
    ///
    /// # Errors
    /// Errors of the operating system.
    pub(crate) fn join(group: SocketAddrV4, interface: Ipv4Addr) -> anyhow::Result<Self> {
        let joined = || -> std::io::Result<Socket> {
            let socket = Socket::new(Domain::IPV4, Type::DGRAM, Some(Protocol::UDP))?;
            socket.set_reuse_address(true)?;
            // Bound to 0.0.0.0, the socket would also get packets of other groups on this port.
            socket.bind(&group.into())?;
            socket.set_multicast_all_v4(false)?;
            socket.join_multicast_v4(group.ip(), &interface)?;
            socket.set_nonblocking(true)?;
            Ok(socket)
        };
        let socket = joined().with_context(|| {
            format!("cannot join the feed {group} on {interface}\n  fix: --feed and --interface")
        })?;
        Ok(Self { socket, group, buffer: vec![0; DATAGRAM_BYTES_MAX] })
    }

    /// Reads the next packet, if there is one, and calls `on_order` for each new order in it:
    /// whether it is a buy order, and its price.
    fn next(&mut self, mut on_order: impl FnMut(bool, i64)) -> anyhow::Result<bool> {
        let bytes = match self.socket.read(&mut self.buffer) {
            Ok(bytes) => bytes,
            Err(error)
                if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) =>
            {
                return Ok(false);
            }
            Err(error) => return Err(error).context("the feed"),
        };
        let packet = Packet::parse(self.buffer.get(..bytes).unwrap_or_default())
            .map_err(|error| anyhow!("{} is no feed of ours: {error:?}", self.group))?;
        for message in packet.messages() {
            if let Ok((add, ..)) = OrderAdd::decode(message) {
                on_order(add.side.known() == Some(sbe_schemas::types::Side::Buy), add.price.get());
            }
        }
        Ok(true)
    }
}

/// Plays the rounds one after another. Those of the warm-up are not counted.
///
/// # Errors
/// A packet or a response is missing or unexpected.
pub(crate) fn play<T: ClientProtocol>(
    line: &mut Line,
    talk: &mut T,
    feed: &mut Feed,
    warmup: u64,
    rounds: u64,
    spin: bool,
) -> anyhow::Result<TickTimes> {
    let mut times = TickTimes {
        order_to_ack: Distribution::new(),
        order_to_feed: Distribution::new(),
        feed_to_trade: Distribution::new(),
    };
    for round in 0..warmup + rounds {
        let seen = one_round(line, talk, feed, round, spin)
            .with_context(|| format!("after {round} of {} rounds", warmup + rounds))?;
        if round >= warmup {
            times.order_to_ack.record(seen.ack - seen.order);
            times.order_to_feed.record(seen.tick - seen.order);
            times.feed_to_trade.record(seen.trade - seen.tick);
        }
    }
    Ok(times)
}

struct Seen {
    order: Instant,
    ack: Instant,
    tick: Instant,
    trade: Instant,
}

fn one_round<T: ClientProtocol>(
    line: &mut Line,
    talk: &mut T,
    feed: &mut Feed,
    round: u64,
    spin: bool,
) -> anyhow::Result<Seen> {
    let mut out = Vec::with_capacity(1024);
    let number = round * STEPS as u64;
    let request =
        |step: usize| Request { number: number + step as u64, previous: number, round, step };
    let wanted = Mix::Trade.act(round, 0, 1);
    talk.write_request(&request(0), &mut out)?;
    let order = Instant::now();
    line.send(&out)?;
    out.clear();
    let mut ack = None;
    let mut tick = None;
    let mut trade = None;
    loop {
        let (received, came) = wait(line, feed, spin)?;
        while came && {
            let mut is_there = false;
            let more = feed.next(|is_buyer, price| {
                is_there |= (is_buyer, price) == (wanted.is_buyer, wanted.price);
            })?;
            if is_there && tick.is_none() {
                tick = Some(Instant::now());
                talk.write_request(&request(1), &mut out)?;
                line.send(&out)?;
                out.clear();
            }
            more
        } {}
        if received {
            let came = line.receive()?;
            loop {
                match talk.read_message(line.received(), &mut out)? {
                    Received::Incomplete => break,
                    Received::Aside { bytes } | Received::Fill { bytes, .. } => line.take(bytes),
                    Received::Response { number: responded, bytes } => {
                        line.take(bytes);
                        ensure!(
                            responded >> 1 == number >> 1,
                            "a response to {responded}, which is not outstanding"
                        );
                        if responded == number { ack = Some(came) } else { trade = Some(came) }
                    }
                }
            }
            line.send(&out)?;
            out.clear();
        }
        if let (Some(ack), Some(tick), Some(trade)) = (ack, tick, trade) {
            return Ok(Seen { order, ack, tick, trade });
        }
        ensure!(
            tick.is_some() || order.elapsed() < TIMEOUT,
            "no packet of {} has the order\n  fix: give line A's address with --feed and --interface",
            feed.group
        );
    }
}

/// Waits until the session, the feed or both have data.
fn wait(line: &Line, feed: &Feed, spin: bool) -> anyhow::Result<(bool, bool)> {
    let seconds = if spin { 0 } else { TIMEOUT.as_secs() as i64 };
    let until = Instant::now() + TIMEOUT;
    loop {
        let mut fds = [
            PollFd::from_borrowed_fd(line.as_fd(), PollFlags::IN),
            PollFd::from_borrowed_fd(feed.socket.as_fd(), PollFlags::IN),
        ];
        let timeout = Timespec { tv_sec: seconds, tv_nsec: 0 };
        let ready = match poll(&mut fds, Some(&timeout)) {
            Err(rustix::io::Errno::INTR) => 0,
            ready => ready?,
        };
        if ready > 0 {
            let [line, feed] = fds.map(|fd| !fd.revents().is_empty());
            return Ok((line, feed));
        }
        ensure!(
            Instant::now() < until,
            "neither the session nor the feed {} has anything for {} seconds: a message is lost",
            feed.group,
            TIMEOUT.as_secs()
        );
    }
}

/// The result of `portcullis-perf latency --feed`.
pub(crate) struct TickReport {
    pub(crate) protocol: &'static str,
    pub(crate) spin: bool,
    pub(crate) venue: Vec<String>,
    pub(crate) times: TickTimes,
    pub(crate) floors: Option<Floors>,
}

impl TickReport {
    fn rows(&self) -> [(&'static str, &'static str, &Distribution); 3] {
        let times = &self.times;
        [
            ("order > ack", "order_to_ack", &times.order_to_ack),
            ("order > feed", "order_to_feed", &times.order_to_feed),
            ("feed > trade", "feed_to_trade", &times.feed_to_trade),
        ]
    }

    /// The result as text.
    pub(crate) fn text(&self) -> String {
        let waits = if self.spin { "client spins" } else { "client blocks" };
        let mut lines = self.venue.clone();
        lines.push(format!(
            "{} over TCP and line A of the feed, 1 at a time, {waits}",
            self.protocol
        ));
        lines.push(head());
        lines.extend(self.rows().iter().map(|(name, _, times)| times.row(name)));
        if let Some(floors) = &self.floors {
            lines.extend(floors.rows(&self.rows().map(|(_, name, times)| (name, times))));
        }
        lines.join("\n")
    }

    /// The result as JSON.
    pub(crate) fn json(&self) -> Value {
        let mut reported = json!({
            "command": "latency",
            "protocol": self.protocol,
            "feed": true,
            "depth": 1,
            "spin": self.spin,
            "venue": self.venue,
            "host": crate::report::host::json(),
            "ratio_p50": null,
        });
        for (_, name, times) in self.rows() {
            reported[name] = times.json();
        }
        if let Some(floors) = &self.floors {
            floors.report(&self.rows().map(|(_, name, times)| (name, times)), &mut reported);
        }
        reported
    }
}
