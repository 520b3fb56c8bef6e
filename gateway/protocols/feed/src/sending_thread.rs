//! Sends the feed's datagrams on a thread of its own, so that no order waits for the kernel.
//!
//! The hot thread copies each packet into a ring. If that is full it waits, so no packet is lost
//! that it could have sent itself.

use marketdata::packet::PACKET_BYTES_MAX;
use net::multicast::datagram::{BoxedDatagrams, DatagramTransport, RETRY_DELAY};
use std::io;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock};
use std::thread::JoinHandle;
use std::time::Duration;
use sys::populate::{self, allocations_of};
use sys::threads::idle::{Idle, Waiting};
use sys::{Doorbell, Sleeper};

/// Some milliseconds of sending.
const RING_PACKETS: usize = 1024;
const SLEEP_MAX: Duration = Duration::from_secs(1);

struct Packet {
    bytes: [u8; PACKET_BYTES_MAX],
    length: usize,
    /// It goes to so many of the groups.
    groups: usize,
}

#[derive(Default)]
struct Shared {
    dropped: AtomicU64,
    is_ending: AtomicBool,
    /// Packets that were queued, and that the kernel does not have yet.
    unsent: AtomicUsize,
    /// Rung when the last of them is sent.
    watcher: OnceLock<Doorbell>,
}

/// Shows another thread whether packets wait to be sent.
pub struct SendingBacklog(Arc<Shared>);

impl SendingBacklog {
    /// Has `bell` rung whenever the backlog is gone.
    pub fn wakes(&self, bell: Doorbell) {
        assert!(self.0.watcher.set(bell).is_ok(), "the backlog has one watcher");
    }

    /// Whether a further packet would have to wait.
    pub fn is_behind(&self) -> bool {
        self.0.unsent.load(Ordering::Relaxed) != 0
    }
}

/// The hot thread's end. Dropping it sends what is left.
pub struct SendingThread {
    ring: rtrb::Producer<Packet>,
    shared: Arc<Shared>,
    bell: Doorbell,
    thread: Option<JoinHandle<()>>,
    groups: usize,
    has_new: bool,
    name: String,
}

impl SendingThread {
    /// `begin` runs first on the new thread.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn start(
        transport: BoxedDatagrams,
        waiting: Waiting,
        begin: impl FnOnce() + Send + 'static,
    ) -> io::Result<Self> {
        let (ring, packets) = allocations_of(|| rtrb::RingBuffer::new(RING_PACKETS));
        let shared = Arc::<Shared>::default();
        let sleeper = Sleeper::new()?;
        let bell = sleeper.doorbell();
        let name = format!("{}, on a thread of its own", transport.name());
        let of_thread = Arc::clone(&shared);
        let thread = sys::threads::thread::spawn("publisher", move || {
            begin();
            run(transport, packets, &of_thread, &sleeper, Idle::new(waiting));
        });
        Ok(Self {
            ring,
            shared,
            bell,
            thread: Some(thread),
            groups: usize::MAX,
            has_new: false,
            name,
        })
    }

    pub(crate) fn backlog(&self) -> SendingBacklog {
        SendingBacklog(Arc::clone(&self.shared))
    }
}

fn run(
    mut transport: BoxedDatagrams,
    mut packets: rtrb::Consumer<Packet>,
    shared: &Shared,
    sleeper: &Sleeper,
    mut idle: Idle,
) {
    populate::stack();
    loop {
        let is_ending = shared.is_ending.load(Ordering::Acquire);
        let waiting = packets.slots();
        for _ in 0..waiting {
            let packet = packets.peek().expect("it was counted");
            transport.send_to_first(packet.groups);
            transport.send(&packet.bytes[..packet.length]);
            packets.read_chunk(1).expect("it was counted").commit_all();
        }
        if waiting > 0 || transport.has_waiting() {
            transport.flush();
            shared.dropped.store(transport.dropped(), Ordering::Relaxed);
        }
        if waiting > 0 {
            if shared.unsent.fetch_sub(waiting, Ordering::Relaxed) == waiting
                && let Some(watcher) = shared.watcher.get()
            {
                watcher.ring();
            }
            idle.worked(0);
        } else if is_ending {
            return;
        } else if idle.should_sleep(0, false) && sleeper.announce() {
            if packets.is_empty() && !shared.is_ending.load(Ordering::Acquire) {
                sleeper.wait(if transport.has_waiting() { RETRY_DELAY } else { SLEEP_MAX });
            } else {
                sleeper.cancel();
            }
        }
    }
}

impl DatagramTransport for SendingThread {
    fn send(&mut self, packet: &[u8]) {
        while self.ring.is_full() {
            assert!(!self.ring.is_abandoned(), "the publisher's thread has ended");
            self.bell.ring();
            std::thread::yield_now();
        }
        let mut bytes = [0; PACKET_BYTES_MAX];
        bytes[..packet.len()].copy_from_slice(packet);
        self.shared.unsent.fetch_add(1, Ordering::Relaxed);
        self.has_new |=
            self.ring.push(Packet { bytes, length: packet.len(), groups: self.groups }).is_ok();
    }

    fn flush(&mut self) {
        if std::mem::take(&mut self.has_new) {
            self.bell.ring();
        }
    }

    fn send_to_first(&mut self, groups: usize) {
        self.groups = groups;
    }

    fn dropped(&self) -> u64 {
        self.shared.dropped.load(Ordering::Relaxed)
    }

    fn name(&self) -> String {
        self.name.clone()
    }
}

impl Drop for SendingThread {
    fn drop(&mut self) {
        self.shared.is_ending.store(true, Ordering::Release);
        self.bell.ring();
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::{SyncSender, sync_channel};

    /// It waits until each packet is taken.
    struct Slow(SyncSender<(Vec<u8>, usize)>, usize);

    impl DatagramTransport for Slow {
        fn send(&mut self, packet: &[u8]) {
            self.0.send((packet.to_vec(), self.1)).unwrap();
        }
        fn flush(&mut self) {}
        fn send_to_first(&mut self, groups: usize) {
            self.1 = groups;
        }
        fn dropped(&self) -> u64 {
            0
        }
        fn name(&self) -> String {
            String::new()
        }
    }

    /// A card that takes one packet with each flush.
    struct Narrow(SyncSender<()>, usize);

    impl DatagramTransport for Narrow {
        fn send(&mut self, _: &[u8]) {
            self.1 += 1;
        }
        fn flush(&mut self) {
            self.1 -= 1;
            self.0.send(()).unwrap();
        }
        fn has_waiting(&self) -> bool {
            self.1 > 0
        }
        fn send_to_first(&mut self, _: usize) {}
        fn dropped(&self) -> u64 {
            0
        }
        fn name(&self) -> String {
            String::new()
        }
    }

    #[test]
    fn the_end_of_a_burst_leaves_without_a_further_packet() {
        let (sender, sent) = sync_channel(0);
        let card = Box::new(Narrow(sender, 0));
        let mut thread = SendingThread::start(card, Waiting::for_cores(1), || {}).unwrap();
        (0..100).for_each(|_| thread.send(b"packet"));
        thread.flush();
        (0..100).for_each(|_| sent.recv_timeout(Duration::from_secs(30)).unwrap());
    }

    #[test]
    fn every_packet_leaves_in_order_through_a_full_ring_and_at_the_end() {
        let packets =
            || (0..3 * RING_PACKETS).map(|n| (vec![n as u8; 1 + n % PACKET_BYTES_MAX], 1 + n % 2));
        let (sender, sent) = sync_channel(0);
        std::thread::spawn(move || {
            let mut thread =
                SendingThread::start(Box::new(Slow(sender, 0)), Waiting::for_cores(1), || {})
                    .unwrap();
            for (packet, groups) in packets() {
                thread.send_to_first(groups);
                thread.send(&packet);
            }
        });
        assert!(sent.iter().eq(packets()));
    }
}
