//! What monitoring reads of a stack, from any thread. `ss` and `tcpdump` do not see it.

use std::net::Ipv4Addr;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Duration;

use sys::threads::clock::monotonic_ns;

use super::fence::{self, Fence};
use crate::socket_option;

#[derive(Default)]
pub(super) struct Counters {
    pub(super) retransmissions: AtomicU64,
    pub(super) dropped_segments: AtomicU64,
    pub(super) mtu_reductions: AtomicU64,
    pub(super) challenge_acks: AtomicU64,
    pub(super) attachments: AtomicU64,
    /// The watch has sent the stack a change.
    pub(super) has_changes: AtomicBool,
    pub(super) is_send_stalled: AtomicBool,
    /// 0: the link is up.
    down_since_ns: AtomicU64,
}

impl Counters {
    pub(super) fn set_down(&self, is_down: bool) {
        if is_down != (self.down_since_ns.load(Relaxed) != 0) {
            self.down_since_ns.store(if is_down { monotonic_ns() } else { 0 }, Relaxed);
        }
    }

    pub(super) fn down_for(&self) -> Option<Duration> {
        let since = self.down_since_ns.load(Relaxed);
        (since != 0).then(|| Duration::from_nanos(monotonic_ns().saturating_sub(since)))
    }
}

/// Fields of `struct xdp_statistics`, in its order.
const SOCKET_STATISTICS: [&str; 6] = [
    "rx_dropped",
    "rx_invalid_descs",
    "tx_invalid_descs",
    "rx_ring_full",
    "rx_fill_ring_empty_descs",
    "tx_ring_empty_descs",
];

/// The counters of one stack.
#[derive(Debug)]
pub struct XdpStatus {
    /// Of its listeners.
    pub address: Ipv4Addr,
    /// It is attached to an interface that has a carrier, and that transmits.
    pub is_up: bool,
    /// Times it has attached a program. One that it has inherited does not count.
    pub attachments: u64,
    /// Segments that were sent again.
    pub retransmissions: u64,
    /// Received segments that were truncated, far outside the window, or found no room.
    pub dropped_segments: u64,
    /// Segments for its ports that have reached the kernel; `None`: it does not report it.
    pub stray_segments: Option<u64>,
    /// Times a connection's MTU was lowered.
    pub mtu_reductions: u64,
    /// Responses to a SYN on an established connection.
    pub challenge_acks: u64,
    /// The kernel's counters of the current sockets, by name.
    pub sockets: Vec<(&'static str, u64)>,
}

/// Those of this process.
pub fn xdp_statuses() -> Vec<XdpStatus> {
    fence::all().iter().map(|fence| status_of(fence)).collect()
}

/// How long clients have been unable to reach a stack of this process.
pub fn xdp_outage() -> Option<Duration> {
    fence::all().iter().filter_map(|fence| fence.counters.down_for()).max()
}

fn status_of(fence: &Fence) -> XdpStatus {
    let counters = &fence.counters;
    let link = fence.link();
    let read = |socket| socket_option::get_all(socket, libc::SOL_XDP, libc::XDP_STATISTICS).ok();
    let all: Vec<[u64; SOCKET_STATISTICS.len()]> = link.sockets.iter().filter_map(read).collect();
    let sum = |(at, name)| (name, all.iter().map(|values: &[u64; 6]| values[at]).sum::<u64>());
    XdpStatus {
        address: fence.address,
        is_up: counters.down_for().is_none(),
        attachments: counters.attachments.load(Relaxed),
        retransmissions: counters.retransmissions.load(Relaxed),
        dropped_segments: counters.dropped_segments.load(Relaxed),
        stray_segments: link.stray_segments().ok(),
        mtu_reductions: counters.mtu_reductions.load(Relaxed),
        challenge_acks: counters.challenge_acks.load(Relaxed),
        sockets: SOCKET_STATISTICS.into_iter().enumerate().map(sum).collect(),
    }
}
