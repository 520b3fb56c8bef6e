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

use crate::client::fleet::Fleet;
use crate::client::interrupt;
use crate::client::seat::{Event, Request};
use crate::report::distribution::Distribution;
use crate::workload::mix::{Act, ActKind, Mix, Prices};
use anyhow::{Context, anyhow, bail, ensure};
use marketdata::packet::Packet;
use sbe_schemas::header::Message;
use sbe_schemas::market_data::OrderAdd;
use sbe_schemas::types::Side;
use sbe_schemas::units::NS_PER_S;
use socket2::{Domain, Protocol, Socket, Type};
use std::io::{ErrorKind, Read};
use std::net::{Ipv4Addr, SocketAddrV4};

/// A packet or a response that takes longer counts as lost.
const TIMEOUT_NS: u64 = 5 * NS_PER_S;
const DATAGRAM_BYTES_MAX: usize = 65_536;

/// The times of all rounds.
#[derive(Default)]
pub(crate) struct TickTimes {
    pub(crate) order_to_ack: Distribution,
    pub(crate) order_to_feed: Distribution,
    pub(crate) feed_to_trade: Distribution,
}

/// A subscription to one line of a feed.
pub(crate) struct Feed {
    pub(crate) socket: Socket,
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

    /// Reads packets until one has this sell order. `false`: none has.
    fn shows(&mut self, order: &Act) -> anyhow::Result<bool> {
        loop {
            let bytes = match self.socket.read(&mut self.buffer) {
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(false),
                read => read.context("the feed")?,
            };
            let packet = Packet::parse(&self.buffer[..bytes])
                .map_err(|error| anyhow!("{} is no feed of ours: {error:?}", self.group))?;
            let mut added = packet.messages().filter_map(|message| OrderAdd::decode(message).ok());
            if added
                .any(|(add, ..)| add.side == Side::Sell.into() && add.price.get() == order.price)
            {
                return Ok(true);
            }
        }
    }
}

impl TickTimes {
    /// Plays one round, and adds its times.
    ///
    /// # Errors
    /// A packet or a response is missing or unexpected.
    pub(crate) fn play(
        &mut self,
        fleet: &mut Fleet,
        feed: &mut Feed,
        prices: &Prices,
    ) -> anyhow::Result<()> {
        ensure!(!interrupt::is_requested(), "interrupted");
        let [sell, buy] = [0, 1].map(|step| Mix::Trade.act(prices, 0, step, 1));
        let sent = send(fleet, sell);
        let mut acknowledged = None;
        let mut seen = None;
        let mut traded = None;
        loop {
            if let (Some(acknowledged), Some(seen), Some(traded)) = (acknowledged, seen, traded) {
                self.order_to_ack.record_many(acknowledged - sent, 1);
                self.order_to_feed.record_many(seen - sent, 1);
                self.feed_to_trade.record_many(traded - seen, 1);
                return Ok(());
            }
            if fleet.now() > sent + TIMEOUT_NS {
                ensure!(acknowledged.is_some() && seen.is_none(), "a request got no response");
                let fix = "give line A's address with --feed and --interface";
                bail!("no packet of {} has the order\n  fix: {fix}", feed.group);
            }
            fleet.sleep(sent + TIMEOUT_NS)?;
            if seen.is_none() && feed.shows(&sell)? {
                seen = Some(send(fleet, buy));
            }
            if !fleet.woken.is_empty() {
                fleet.receive(0);
                fleet.flush(0);
            }
            for event in fleet.seats[0].events.drain(..) {
                match event {
                    Event::Response { request, received, .. }
                        if request.act.kind == ActKind::Day =>
                    {
                        acknowledged = Some(received.read);
                    }
                    Event::Response { received, .. } => traded = Some(received.read),
                    Event::Fill { .. } => {}
                    Event::Failure { reason, .. } => bail!(reason),
                }
            }
        }
    }
}

/// Returns the time of sending.
fn send(fleet: &mut Fleet, act: Act) -> u64 {
    let now = fleet.now();
    let number = fleet.seats[0].next_number();
    fleet.seats[0].send(Request::at(now, number, act, number));
    fleet.flush(0);
    now
}
