//! The thread that tells a stack what the kernel knows about the network.
//!
//! It wakes when a link, address, route or neighbour changes, and once a second. Attaching resets
//! many cards, so the program stays on its interface until another one has the address. The
//! connections survive that move. It writes each connection's next hop into its `FlowRecord`.

use problems::ProblemKind;
use std::collections::HashMap;
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::atomic::Ordering::{Relaxed, Release};
use std::sync::mpsc::Sender;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use rustix::net::RecvFlags;
use rustix::net::netlink::SocketAddrNetlink;
use sys::threads::doorbell::Doorbell;
use sys::threads::{poll, thread};

use super::error::{explain, unusable_address};
use super::fence::Fence;
use super::{arp, bond};
use crate::af_xdp::{self, receiver::Receiver};
use crate::links;
use crate::multicast::frame::Mac;
use crate::multicast::interfaces::{Interface, Queues};
use crate::next_hops::{NextHops, netlink_socket};

const INTERVAL: Duration = Duration::from_secs(1);
/// Bounds the work in a network with constant changes.
pub(super) const PAUSE: Duration = Duration::from_millis(20);
const CARRIER_SETTLES: Duration = Duration::from_secs(3);
const WARNING_INTERVAL: Duration = Duration::from_secs(60);
const GROUPS: i32 = libc::RTMGRP_LINK
    | libc::RTMGRP_NEIGH
    | libc::RTMGRP_IPV4_IFADDR
    | libc::RTMGRP_IPV4_ROUTE
    | libc::RTMGRP_IPV4_RULE;

/// News for the gateway's thread.
pub(super) enum Change {
    /// The queues so far have lost their interface.
    Detached,
    Queue(Receiver),
    Card {
        mac: Mac,
        mtu: usize,
    },
}

/// The interface that has the stack's address.
#[derive(PartialEq)]
struct Card {
    interface: Interface,
    mtu: usize,
    queues: Queues,
}

impl Card {
    fn of(interface: Interface) -> io::Result<Self> {
        let query = |error| explain(&format!("query {}", interface.name), &error);
        let mtu = interface.mtu();
        let queues = interface.queues();
        Ok(Self { mtu: mtu.map_err(query)?, queues: queues.map_err(query)?, interface })
    }
}

/// The device that is up and has this address.
fn device_with(address: Ipv4Addr) -> io::Result<Option<links::Link>> {
    bond::check(address)?;
    Ok(links::with_address(address)?.into_iter().find(|device| device.is_up))
}

/// Whether the interface with this address has a carrier.
pub(super) fn has_carrier(address: Ipv4Addr) -> bool {
    device_with(address).is_ok_and(|device| device.is_some_and(|device| device.has_carrier))
}

struct Watch {
    notifications: OwnedFd,
    next_hops: NextHops,
    /// What the stack was told last.
    card: Option<Card>,
    to_stack: (Sender<Change>, Doorbell),
    /// What the log has last said is wrong.
    problem: Option<String>,
    /// When the interface was last seen without one.
    without_carrier: Option<Instant>,
    stray_segments: u64,
    warning_due: Instant,
}

/// Attaches if an interface has the address, and starts the thread. It ends with the stack.
pub(super) fn start(
    fence: &Arc<Fence>,
    to_stack: Sender<Change>,
    doorbell: Doorbell,
) -> io::Result<()> {
    let subscribe = || {
        let socket = netlink_socket()?;
        rustix::net::bind(&socket, &SocketAddrNetlink::new(0, GROUPS as u32))?;
        Ok((socket, NextHops::open()?))
    };
    let (notifications, next_hops) = subscribe().map_err(|error: io::Error| {
        io::Error::other(format!("cannot watch the link: {error}\n  fix: allow AF_NETLINK"))
    })?;
    let mut watch = Watch {
        notifications,
        next_hops,
        card: None,
        to_stack: (to_stack, doorbell),
        problem: None,
        without_carrier: None,
        stray_segments: 0,
        warning_due: Instant::now(),
    };
    fence.link().inherit();
    if let Some(device) = device_with(fence.address)? {
        watch.follow(fence, &Interface::of(device).map_err(unusable_address)?)?;
    }
    watch.look(fence);
    let fence = Arc::downgrade(fence);
    thread::spawn("xdp watch", move || watch.run(&fence));
    Ok(())
}

impl Watch {
    fn run(mut self, fence: &Weak<Fence>) {
        loop {
            let fd = self.notifications.as_raw_fd();
            let mut descriptors = [libc::pollfd { fd, events: libc::POLLIN, revents: 0 }];
            let _ = poll::wait(&mut descriptors, Some(INTERVAL)); // An early end does no harm.
            std::thread::sleep(PAUSE);
            // Their content does not matter, nor whether some were lost.
            while rustix::net::recv(&self.notifications, &mut [0; 1], RecvFlags::empty()).is_ok() {}
            let Some(fence) = fence.upgrade().filter(|it| !it.link().is_closed) else { return };
            self.look(&fence);
        }
    }

    fn look(&mut self, fence: &Fence) {
        let outage = self.keep_attached(fence).err();
        fence.counters.set_down(outage.is_some());
        let problem = outage.or_else(|| self.look_at_traffic(fence).err());
        self.report(problem.map(|error| error.to_string()), fence);
    }

    /// Returns why clients cannot connect.
    fn keep_attached(&mut self, fence: &Fence) -> io::Result<()> {
        if fence.link().has_lost_socket() {
            self.detach(fence);
        }
        let gone = || io::Error::other(format!("no interface that is up has {}", fence.address));
        let device = device_with(fence.address)?.ok_or_else(gone)?;
        let has_carrier = device.has_carrier;
        let interface = Interface::of(device).map_err(unusable_address)?;
        self.follow(fence, &interface)?;
        let name = &interface.name;
        let is_stalled = fence.counters.is_send_stalled.load(Relaxed);
        if !has_carrier {
            self.without_carrier = Some(Instant::now());
        }
        // Frames from the time without a carrier are still in flight.
        let is_back = self.without_carrier.is_none_or(|then| then.elapsed() > CARRIER_SETTLES);
        if !has_carrier || is_stalled && !is_back {
            return Err(io::Error::other(format!("{name} has no carrier")));
        }
        if let Some(queue) = fence.link().missing_queue() {
            return Err(io::Error::other(format!(
                "{name} no longer has queue {queue}, on which the feed is sent\n  fix: add queues \
                 with `ethtool -L`, or restart the server"
            )));
        }
        if is_stalled {
            return Err(io::Error::other(format!(
                "{name} accepts frames, but does not transmit them\n  fix: see `dmesg`, and reset \
                 the interface, or use a transport other than xdp"
            )));
        }
        Ok(())
    }

    fn detach(&mut self, fence: &Fence) {
        self.card = None;
        fence.counters.set_down(true);
        self.send(fence, Change::Detached);
        fence.link().detach();
    }

    /// Has the program on this interface, and a socket on each of its receive queues.
    fn follow(&mut self, fence: &Fence, interface: &Interface) -> io::Result<()> {
        if fence.link().interface() != Some(interface.index) {
            self.detach(fence);
            // Some drivers offer zero-copy only while a program is attached.
            fence.link().attach(interface)?;
            fence.counters.attachments.fetch_add(1, Relaxed);
        }
        // The program can change the card: virtio-net then has more receive queues.
        let card = Card::of(interface.clone())?;
        if self.card.as_ref() == Some(&card) {
            return Ok(());
        }
        let Interface { name, mac, .. } = interface;
        if let Some(problem) = arp::problem_on_this_host(name) {
            let text = format!("AF_XDP: {problem}\n  fix: {}", arp::FIX);
            ProblemKind::SetupIsLimited.raise("ARP", text);
        }
        let mtu = card.mtu;
        self.send(fence, Change::Card { mac: *mac, mtu });
        let bound = fence.link().sockets.len() as u32;
        for queue in bound..card.queues.receive {
            self.bind(fence, interface, queue)
                .map_err(|error| explain(&format!("bind to queue {queue} of {name}"), &error))?;
        }
        let sockets = fence.link().sockets.clone();
        let count = sockets.len();
        let zero_copy = sockets.iter().filter(|socket| socket.is_zero_copy()).count();
        tracing::info!("AF_XDP on {name}: zero-copy on {zero_copy} of {count} queues, MTU {mtu}");
        self.card = Some(card);
        Ok(())
    }

    fn bind(&self, fence: &Fence, interface: &Interface, queue: u32) -> io::Result<()> {
        let (receiver, sender) = af_xdp::open(interface, queue)?;
        let mut link = fence.link();
        link.add_socket(Arc::clone(&receiver.socket))?;
        link.lane(queue).replace(Some(sender));
        self.send(fence, Change::Queue(receiver));
        Ok(())
    }

    fn send(&self, fence: &Fence, change: Change) {
        if self.to_stack.0.send(change).is_ok() {
            fence.counters.has_changes.store(true, Release);
            self.to_stack.1.ring();
        }
    }

    fn look_at_traffic(&mut self, fence: &Fence) -> io::Result<()> {
        let stray = fence.link().stray_segments()?;
        if stray > self.stray_segments && Instant::now() >= self.warning_due {
            tracing::warn!(
                "AF_XDP: {} segments for the order ports have missed the XDP program, and were \
                 dropped. They came through another interface, or with a VLAN tag, \
                 IP options or fragments. See \"Limits\" and the ARP setting in docs/xdp.md",
                stray - self.stray_segments
            );
            self.stray_segments = stray;
            self.warning_due = Instant::now() + WARNING_INTERVAL;
        }
        self.update_next_hops(fence).map_err(|it| explain("read the routes and neighbours", &it))
    }

    fn update_next_hops(&self, fence: &Fence) -> io::Result<()> {
        let through = self.card.as_ref().map(|card| card.interface.index);
        let mut known = HashMap::new();
        for record in &fence.records {
            record.update_next_hop(|peer| {
                if let Some(mac) = known.get(&peer) {
                    return Ok(*mac);
                }
                let mut mac = None;
                if let Some(hop) = self.next_hops.route(fence.address, peer, through)? {
                    let neighbour = self.next_hops.neighbour(hop)?;
                    if !neighbour.is_maintained {
                        self.next_hops.probe(hop)?;
                    }
                    mac = neighbour.mac;
                }
                known.insert(peer, mac);
                Ok(mac)
            })?;
        }
        Ok(())
    }

    fn report(&mut self, problem: Option<String>, fence: &Fence) {
        match &problem {
            _ if problem == self.problem || fence.link().is_closed => return,
            Some(problem) => tracing::warn!("AF_XDP: {problem}"),
            None => tracing::info!("AF_XDP: the link works again"),
        }
        self.problem = problem;
    }
}
