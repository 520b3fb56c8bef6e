//! Resets a transport's connections from any thread, also while its own thread is stuck.
//!
//! The kernel does not know these connections, so it cannot close them when a leader steps down.
//! The stack therefore publishes their addresses and sequence numbers in atomics. Fencing sends
//! resets through a raw socket and closes the XDP program's ports; then the kernel rejects every
//! segment.

use std::io;
use std::mem::ManuallyDrop;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};
use std::sync::atomic::{AtomicI32, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard, Once, PoisonError, Weak};
use std::time::Duration;
use sys::interrupts::uninterrupted;

use smoltcp::wire::{TCP_HEADER_LEN, TcpPacket, TcpSeqNumber};
use socket2::{Domain, Protocol, Socket, Type};

use super::device::FlowKey;
use super::link::Link;
use super::status::Counters;
use crate::multicast::frame::Mac;

/// Longest wait for room in the raw socket, for each reset.
const SEND_TIMEOUT: Duration = Duration::from_millis(1);

static FENCES: Mutex<Vec<Weak<Fence>>> = Mutex::new(Vec::new());

/// Resets the connections of every XDP transport in this process, and rejects new ones for good.
pub fn disconnect_all() {
    all().iter().for_each(|fence| fence.disconnect());
}

pub(super) fn all() -> Vec<Arc<Fence>> {
    FENCES.lock().unwrap_or_else(PoisonError::into_inner).iter().filter_map(Weak::upgrade).collect()
}

/// Bits of an Ethernet address.
const MAC_BITS: u32 = 48;

/// What other threads know of one connection. Stale numbers only yield a reset that the peer ignores.
#[derive(Default)]
pub(super) struct FlowRecord {
    /// Peer address, peer port and local port; 0: no connection.
    key: AtomicU64,
    sent: AtomicI32,
    acknowledged: AtomicI32,
    /// The kernel's next hop to the peer, or 0. The bits above it count the keys.
    next_hop: AtomicU64,
}

impl FlowRecord {
    pub(super) fn set_key(&self, key: Option<FlowKey>) {
        let pack = |FlowKey { peer, port }| {
            u64::from(peer.ip().to_bits()) << 32 | u64::from(peer.port()) << 16 | u64::from(port)
        };
        self.key.store(key.map_or(0, pack), Relaxed);
        self.next_hop.store(((self.next_hop.load(Relaxed) >> MAC_BITS) + 1) << MAC_BITS, Release);
    }

    pub(super) fn next_hop(&self) -> Option<Mac> {
        let [_, _, mac @ ..] = self.next_hop.load(Relaxed).to_be_bytes();
        (mac != [0; 6]).then_some(mac)
    }

    /// Stores what `find` returns for the peer, unless the connection has changed meanwhile.
    pub(super) fn update_next_hop(
        &self,
        find: impl FnOnce(Ipv4Addr) -> io::Result<Option<Mac>>,
    ) -> io::Result<()> {
        let before = self.next_hop.load(Acquire);
        let Some(key) = self.key() else { return Ok(()) };
        let mut bytes = before.to_be_bytes();
        bytes[2..].copy_from_slice(&find(*key.peer.ip())?.unwrap_or_default());
        if bytes != before.to_be_bytes() {
            let after = u64::from_be_bytes(bytes);
            let _ = self.next_hop.compare_exchange(before, after, Relaxed, Relaxed);
        }
        Ok(())
    }

    fn key(&self) -> Option<FlowKey> {
        let key = self.key.load(Relaxed);
        let peer = SocketAddrV4::new(Ipv4Addr::from_bits((key >> 32) as u32), (key >> 16) as u16);
        (key != 0).then_some(FlowKey { peer, port: key as u16 })
    }

    pub(super) fn on_sent(&self, next: TcpSeqNumber) {
        self.sent.store(next.0, Relaxed);
    }

    pub(super) fn on_acknowledged(&self, next: TcpSeqNumber) {
        self.acknowledged.store(next.0, Relaxed);
    }
}

/// The part of a stack that other threads can reach.
pub(super) struct Fence {
    pub(super) address: Ipv4Addr,
    link: Mutex<Link>,
    pub(super) counters: Counters,
    pub(super) records: Box<[FlowRecord]>,
    disconnected: Once,
}

impl Fence {
    pub(super) fn register(address: Ipv4Addr, flows: usize) -> io::Result<Arc<Self>> {
        let records = (0..flows).map(|_| FlowRecord::default()).collect();
        let link = Mutex::new(Link::new(address)?);
        let counters = Counters::default();
        let fence = Arc::new(Self { address, link, counters, records, disconnected: Once::new() });
        let mut fences = FENCES.lock().unwrap_or_else(PoisonError::into_inner);
        fences.retain(|fence| fence.strong_count() > 0);
        fences.push(Arc::downgrade(&fence));
        Ok(fence)
    }

    pub(super) fn link(&self) -> MutexGuard<'_, Link> {
        self.link.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn disconnect(&self) {
        self.disconnected.call_once(|| {
            if let Err(error) = self.close_link().and(self.reset_all()) {
                tracing::warn!("cannot reset all AF_XDP connections ({error}): some will time out");
            }
        });
    }

    /// Resets the connections also when this process is killed, as the kernel does with its own.
    pub(super) fn reset_after_crash(self: &Arc<Self>) {
        let fence = Arc::downgrade(self);
        sys::teardown::leave_will(move || {
            // Dropping it could free memory.
            let fence = fence.upgrade().map(ManuallyDrop::new);
            let _ = fence.as_ref().map(|fence| fence.reset_all());
        });
    }

    fn close_link(&self) -> io::Result<()> {
        self.link().close()
    }

    fn reset_all(&self) -> io::Result<()> {
        if self.records.iter().all(|record| record.key().is_none()) {
            return Ok(());
        }
        let socket = Socket::new(Domain::IPV4, Type::RAW, Some(Protocol::TCP))?;
        socket.bind(&SocketAddrV4::new(self.address, 0).into())?;
        socket.set_write_timeout(Some(SEND_TIMEOUT))?;
        let mut result = Ok(());
        for record in &self.records {
            let Some(key) = record.key() else { continue };
            // A peer accepts only the number that it expects next. If that is between these two,
            // it sends a challenge ACK (RFC 5961), which the kernel rejects with the exact reset.
            for next in [&record.sent, &record.acknowledged] {
                let reset = self.reset(key, TcpSeqNumber(next.load(Relaxed)));
                result = result
                    .and(uninterrupted(|| socket.send_to(&reset, &key.peer.into())).map(drop));
            }
        }
        result
    }

    fn reset(&self, key: FlowKey, next: TcpSeqNumber) -> [u8; TCP_HEADER_LEN] {
        let mut segment = TcpPacket::new_unchecked([0; TCP_HEADER_LEN]);
        segment.set_src_port(key.port);
        segment.set_dst_port(key.peer.port());
        segment.set_seq_number(next);
        segment.set_header_len(TCP_HEADER_LEN as u8);
        segment.set_rst(true);
        segment.fill_checksum(&self.address.into(), &(*key.peer.ip()).into());
        segment.into_inner()
    }
}
