//! The thread that tells a stack what the kernel knows about the network.
//!
//! It wakes when a link, address, route or neighbour changes, and once a second. It attaches again
//! when the interface has been replaced or reconfigured, and the connections survive that. It
//! writes each connection's next hop into its `FlowRecord`.

use problems::ProblemKind;
use std::collections::HashMap;
use std::io;
use std::net::Ipv4Addr;
use std::os::fd::{AsRawFd, OwnedFd};
use std::sync::atomic::Ordering::Relaxed;
use std::sync::mpsc::Sender;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use rustix::net::RecvFlags;
use rustix::net::netlink::SocketAddrNetlink;
use sys::threads::doorbell::Doorbell;
use sys::threads::{poll, thread};

use super::error::{explain, unusable_address};
use super::fence::Fence;
use super::queue::Queue;
use super::{arp, bond};
use crate::multicast::frame::Mac;
use crate::multicast::interfaces::Interface;
use crate::next_hops::{NextHops, netlink_socket};

const INTERVAL: Duration = Duration::from_secs(1);
/// Bounds the work in a network with constant changes.
const PAUSE: Duration = Duration::from_millis(20);
const WARNING_INTERVAL: Duration = Duration::from_secs(60);
const GROUPS: i32 = libc::RTMGRP_LINK
    | libc::RTMGRP_NEIGH
    | libc::RTMGRP_IPV4_IFADDR
    | libc::RTMGRP_IPV4_ROUTE
    | libc::RTMGRP_IPV4_RULE;

/// The queues of an interface, for the gateway's thread. The default has none.
#[derive(Default)]
pub(super) struct Attached {
    pub(super) queues: Box<[Queue]>,
    pub(super) mac: Mac,
    pub(super) mtu: usize,
}

/// The properties of an interface that an attachment depends on.
#[derive(PartialEq)]
struct Card {
    interface: Interface,
    mtu: usize,
    queues: u32,
}

impl Card {
    fn with(address: Ipv4Addr) -> io::Result<Self> {
        bond::check(address)?;
        Self::of(Interface::with(address).map_err(unusable_address)?)
    }

    fn of(interface: Interface) -> io::Result<Self> {
        let query = |error| explain(&format!("query {}", interface.name), &error);
        let mtu = interface.mtu();
        let queues = interface.receive_queues();
        Ok(Self { mtu: mtu.map_err(query)?, queues: queues.map_err(query)?, interface })
    }
}

struct Watch {
    notifications: OwnedFd,
    next_hops: NextHops,
    /// `None`: it is not attached.
    card: Option<Card>,
    busy_polls: bool,
    to_stack: (Sender<Attached>, Doorbell),
    /// What the log has last said is wrong.
    problem: Option<String>,
    stray_segments: u64,
    warning_due: Instant,
}

/// Attaches for the first time, and starts the thread. It ends with the stack.
pub(super) fn start(
    fence: &Arc<Fence>,
    busy_polls: bool,
    to_stack: Sender<Attached>,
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
        busy_polls,
        to_stack: (to_stack, doorbell),
        problem: None,
        stray_segments: 0,
        warning_due: Instant::now(),
    };
    let card = Card::with(fence.address)?;
    if let Some(problem) = arp::problem_on_this_host(&card.interface.name) {
        ProblemKind::SetupIsLimited.raise("ARP", format!("AF_XDP: {problem}\n  fix: {}", arp::FIX));
    }
    watch.attach(fence, &card.interface)?;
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
            let outage = self.keep_attached(&fence).err();
            fence.counters.set_down(outage.is_some());
            let problem = outage.or_else(|| self.look_at_traffic(&fence).err());
            self.report(problem.map(|error| error.to_string()), &fence);
        }
    }

    /// Returns why clients cannot connect.
    fn keep_attached(&mut self, fence: &Fence) -> io::Result<()> {
        let card = Card::with(fence.address);
        if self.card.is_some()
            && (card.as_ref().ok() != self.card.as_ref() || fence.link().has_lost_socket())
        {
            self.card = None;
            fence.counters.set_down(true);
            self.send(Attached::default());
            fence.link().detach()?;
        }
        if card.is_err() {
            bond::check(fence.address)?;
        }
        let gone = |_| io::Error::other(format!("no interface that is up has {}", fence.address));
        let card = card.map_err(gone)?;
        let has_carrier = card.interface.has_carrier()?;
        let name = &card.interface.name;
        if self.card.is_none() {
            self.attach(fence, &card.interface).inspect_err(|_| _ = fence.link().detach())?;
        }
        if !has_carrier {
            return Err(io::Error::other(format!("{name} has no carrier")));
        }
        if fence.counters.is_send_stalled.load(Relaxed) {
            return Err(io::Error::other(format!(
                "{name} accepts frames, but does not transmit them\n  fix: see `dmesg`, and reset \
                 the interface, or use a transport other than xdp"
            )));
        }
        Ok(())
    }

    fn attach(&mut self, fence: &Fence, interface: &Interface) -> io::Result<()> {
        // Some drivers offer zero-copy only while a program is attached.
        let map = fence.link().attach(interface)?;
        // The program can change the card: virtio-net then has more receive queues.
        let card = Card::of(interface.clone())?;
        let Card { interface: Interface { name, index, mac }, mtu, queues: count } = &card;
        let bind = |number| {
            Queue::open(*index, number, self.busy_polls)
                .and_then(|queue| map.insert(number, queue.descriptor()).map(|()| queue))
                .map_err(|error| explain(&format!("bind to queue {number} of {name}"), &error))
        };
        let queues = (0..*count).map(bind).collect::<io::Result<Box<[_]>>>()?;
        fence.link().sockets = queues.iter().map(Queue::duplicate).collect::<io::Result<_>>()?;
        let zero_copy = queues.iter().filter(|queue| queue.is_zero_copy).count();
        tracing::info!("AF_XDP on {name}: zero-copy on {zero_copy} of {count} queues, MTU {mtu}");
        fence.counters.attachments.fetch_add(1, Relaxed);
        self.send(Attached { queues, mac: *mac, mtu: *mtu });
        self.card = Some(card);
        Ok(())
    }

    fn send(&self, attached: Attached) {
        if self.to_stack.0.send(attached).is_ok() {
            self.to_stack.1.ring();
        }
    }

    fn look_at_traffic(&mut self, fence: &Fence) -> io::Result<()> {
        let stray = fence.link().stray_segments()?;
        if stray > self.stray_segments && Instant::now() >= self.warning_due {
            tracing::warn!(
                "AF_XDP: {} segments for the order ports have missed the XDP program, and were \
                 dropped. They came from this host, through another interface, or with a VLAN tag, \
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
