//! Restores the order in which sockets became ready, on kernels that complete receives in another.
//!
//! Linux 6.1 runs a ring's deferred work newest first. Reversing its completions is not enough: work
//! that arrives meanwhile runs in further passes of the same call, and nothing marks where a pass
//! ends. So on such a kernel an epoll also watches the sockets, only for the order of its events.
//! That costs one system call after each enter that has received bytes.

use std::io::{self, Write};
use std::os::fd::{AsRawFd, RawFd};
use std::os::unix::net::UnixStream;
use std::time::Duration;

use io_uring::opcode::PollAdd;
use io_uring::types::Fd;
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};
use sys::interrupts::uninterrupted;

use crate::stream::reads::Read;
use crate::stream::uring::setup;

/// The place of a socket without an event. That of a client that has let its send buffer fill up can
/// be missing, so such a client goes last.
const NO_PLACE: u64 = u64::MAX;

/// Tries whether this kernel completes operations in the order in which their sockets became ready.
pub(super) fn completions_keep_order() -> io::Result<bool> {
    const ORDER: [usize; 3] = [1, 2, 0];
    let pairs = [UnixStream::pair()?, UnixStream::pair()?, UnixStream::pair()?];
    let mut ring = setup::build(8, 32)?;
    ring.submitter().register_enable_rings()?;
    for (number, (receiver, _)) in (0..).zip(&pairs) {
        let poll = PollAdd::new(Fd(receiver.as_raw_fd()), libc::POLLIN as u32).build();
        // WHY: pushing is unsafe because entries can point to memory.
        // SAFETY: a poll points to none.
        let pushed = unsafe { ring.submission().push(&poll.user_data(number)) };
        assert!(pushed.is_ok(), "a new ring has no room");
    }
    ring.submit()?;
    for number in ORDER {
        let (_, sender) = &pairs[number];
        (&*sender).write_all(&[0])?;
    }
    uninterrupted(|| ring.submit_and_wait(ORDER.len()))?;
    Ok(ring.completion().map(|completion| completion.user_data() as usize).eq(ORDER))
}

/// See the top of this file.
pub(super) struct ReadyOrder {
    poll: Poll,
    events: Events,
    /// For each slot, the number of its first event since it was last read.
    places: Box<[u64]>,
    last_place: u64,
    /// Kept for its capacity.
    sorted: Vec<PlacedRead>,
}

struct PlacedRead {
    place: u64,
    /// Keeps the reads of one connection in order. A stable sort would allocate.
    index: usize,
    read: Read,
}

impl ReadyOrder {
    pub(super) fn new(connections_max: u16) -> io::Result<Self> {
        let slots = usize::from(connections_max);
        Ok(Self {
            poll: Poll::new()?,
            events: Events::with_capacity(slots),
            places: vec![NO_PLACE; slots].into(),
            last_place: 0,
            sorted: Vec::new(),
        })
    }

    /// Allocates the room for sorting so many reads.
    pub(super) fn reserve(&mut self, reads_max: usize) {
        self.sorted.reserve(reads_max);
    }

    /// Watches a new connection, until its socket is closed.
    pub(super) fn watch(&mut self, slot: u16, socket: RawFd) -> io::Result<()> {
        // epoll drops the event of a socket that is no longer ready. After the ring has taken a
        // socket's bytes, it is still writable.
        let interest = Interest::READABLE | Interest::WRITABLE;
        self.poll.registry().register(&mut SourceFd(&socket), Token(slot.into()), interest)?;
        // The registration itself causes an event, which must not count.
        self.take_events();
        self.places[usize::from(slot)] = NO_PLACE;
        Ok(())
    }

    /// Sorts the reads of the last enter.
    pub(super) fn sort(&mut self, reads: &mut [Read]) {
        self.take_events();
        for (index, &read) in reads.iter().enumerate() {
            let place = self.places[usize::from(read.conn.slot)];
            self.sorted.push(PlacedRead { place, index, read });
        }
        self.sorted.sort_unstable_by_key(|placed| (placed.place, placed.index));
        for (read, placed) in reads.iter_mut().zip(self.sorted.drain(..)) {
            *read = placed.read;
            self.places[usize::from(read.conn.slot)] = NO_PLACE;
        }
        // Sockets can have received more since the enter.
        self.give_places();
        // An event without waiting bytes, such as one for room to send, reserves no place.
        for event in self.events.iter().filter(|event| !event.is_readable()) {
            self.places[event.token().0] = NO_PLACE;
        }
    }

    fn take_events(&mut self) {
        let polled = uninterrupted(|| self.poll.poll(&mut self.events, Some(Duration::ZERO)));
        assert!(polled.is_ok(), "epoll_wait: {polled:?}");
        self.give_places();
    }

    fn give_places(&mut self) {
        for event in &self.events {
            let place = &mut self.places[event.token().0];
            if *place == NO_PLACE {
                self.last_place += 1;
                *place = self.last_place;
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ConnId;
    use std::io::Read as _;

    #[test]
    fn reads_of_several_reversed_passes_get_the_order_of_their_sockets() {
        let mut order = ReadyOrder::new(5).unwrap();
        let mut pairs: Vec<_> = (0..5).map(|_| UnixStream::pair().unwrap()).collect();
        for (slot, (receiver, _)) in (0..).zip(&pairs) {
            order.watch(slot, receiver.as_raw_fd()).unwrap();
        }
        for slots in [[3, 0, 4, 1, 2], [2, 4, 3, 0, 1]] {
            for slot in slots {
                let (receiver, sender) = &mut pairs[usize::from(slot)];
                sender.write_all(&[0]).unwrap();
                receiver.read_exact(&mut [0]).unwrap();
            }
            let read = |slot| Read {
                conn: ConnId { slot, generation: 1 },
                bytes: 1,
                timestamp_ns: None,
                start: Default::default(),
            };
            let [a, b, c, d, e] = slots.map(read);
            let more_of_b = Read { bytes: 2, ..b };
            let mut reads = [c, b, more_of_b, a, e, d];
            order.sort(&mut reads);
            assert_eq!(reads, [a, b, more_of_b, c, d, e]);
        }
    }
}
