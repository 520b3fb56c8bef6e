//! Wakes a sleeping thread. While the thread is awake, this costs no system call.
//!
//! One atomic word has the state, and both sides change it with a single exchange:
//!
//! ```text
//!   AWAKE --announce--> ASLEEP --ring--> RUNG   (this ring, and only this, writes the eventfd)
//!   AWAKE --ring------> RUNG --announce--> AWAKE  (rejected: look at your queues again first)
//! ```
//! So no ring is lost, even if it comes between "queues are empty" and "asleep". The transports'
//! `wait` sleeps on the same word, so one doorbell wakes a thread for sockets and rings.

use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd, RawFd};
use std::sync::atomic::{AtomicBool, AtomicI32, AtomicU32, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use rustix::event::EventfdFlags;

use super::poll;

/// Token of the events in a thread's epoll that only end its sleep.
pub const WAKE_TOKEN: mio::Token = mio::Token(1 << 20);
const NO_EPOLL: RawFd = -1;

const AWAKE: u32 = 0;
const ASLEEP: u32 = 1;
const RUNG: u32 = 2;

/// Has its own cache lines (two, because processors fetch them in pairs), because producers write
/// it.
#[repr(align(128))]
struct State(AtomicU32);

struct Shared {
    state: State,
    /// The thread has work, but no room for its output.
    awaits_room: AtomicBool,
    wake: Wake,
    /// Ends a sleep while it is readable.
    watched: OnceLock<OwnedFd>,
    /// The epoll in which the thread sleeps. Not a duplicate, which a preloaded stack may not know.
    epoll: AtomicI32,
}

/// What the thread sleeps on.
enum Wake {
    Eventfd(OwnedFd),
    /// An eventfd as well, but one for which only its `mio::Poll` can wait.
    Poll(mio::Waker),
    /// The same with a poll that no transport owns. Only the sleeping thread takes the lock.
    OwnPoll(mio::Waker, Mutex<(mio::Poll, mio::Events)>),
}

/// The producer's side: rings when there is work. One per producer.
#[derive(Clone)]
pub struct Doorbell(Arc<Shared>);

/// The side of the thread that sleeps.
pub struct Sleeper(Arc<Shared>);

impl Doorbell {
    /// Rings the bell. Call it after the work is visible. Costs one atomic exchange, and a system
    /// call only if the thread sleeps.
    pub fn ring(&self) {
        // The exchange orders both sides: either the sleeper's `announce` comes later, is rejected,
        // and the sleeper sees the work; or it came earlier, and this call sees it and wakes the
        // thread.
        if self.0.state.0.swap(RUNG, Ordering::AcqRel) == ASLEEP {
            let woken = match &self.0.wake {
                Wake::Eventfd(fd) => rustix::io::write(fd, &1u64.to_ne_bytes()).is_ok(),
                Wake::Poll(waker) | Wake::OwnPoll(waker, _) => waker.wake().is_ok(),
            };
            // The descriptor is valid, and its counter is far below 2^64 - 2.
            assert!(woken, "an eventfd refused a write");
        }
    }

    /// The epoll in which the thread sleeps, if it has one. Sockets are added with [`WAKE_TOKEN`].
    pub fn epoll(&self) -> Option<RawFd> {
        Some(self.0.epoll.load(Ordering::Acquire)).filter(|fd| *fd != NO_EPOLL)
    }

    /// Rings once after [`Sleeper::await_room`]. Otherwise it costs one read.
    #[doc(hidden)]
    #[inline]
    pub fn on_room(&self) {
        if self.0.awaits_room.load(Ordering::Relaxed) {
            self.0.awaits_room.store(false, Ordering::Relaxed);
            self.ring();
        }
    }

    /// The descriptor of [`Self::watch`], if there is one.
    pub fn watched(&self) -> Option<&OwnedFd> {
        self.0.watched.get()
    }

    /// From now on the thread also wakes when `readable` can be read. One descriptor per thread.
    pub fn watch(&self, readable: OwnedFd) {
        let set = self.0.watched.set(readable);
        assert!(set.is_ok(), "this thread already wakes for another descriptor");
    }
}

impl Sleeper {
    /// A sleeper that is awake.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn new() -> io::Result<Self> {
        // Blocking on purpose: with a non-blocking eventfd, io_uring completes the read with EAGAIN
        // instead of waiting. It is read only after poll has reported an event.
        let eventfd = rustix::event::eventfd(0, EventfdFlags::CLOEXEC)?;
        Ok(Self::on(Wake::Eventfd(eventfd)))
    }

    /// A sleeper that sleeps in the poll of `waker`. Must not call `wait`.
    pub(crate) fn in_poll(waker: mio::Waker) -> Self {
        Self::on(Wake::Poll(waker))
    }

    /// The same, and [`Doorbell::epoll`] offers `poll` to others. Drop the sleeper before the poll.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn sharing(poll: &mio::Poll) -> io::Result<Self> {
        let sleeper = Self::in_poll(mio::Waker::new(poll.registry(), WAKE_TOKEN)?);
        sleeper.0.epoll.store(poll.as_raw_fd(), Ordering::Release);
        Ok(sleeper)
    }

    /// A sleeper with an epoll of its own, which [`Doorbell::epoll`] offers in place of
    /// [`Doorbell::watch`]. Its timeouts are rounded up to milliseconds.
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn with_epoll() -> io::Result<Self> {
        let poll = mio::Poll::new()?;
        let waker = mio::Waker::new(poll.registry(), WAKE_TOKEN)?;
        let fd = poll.as_raw_fd();
        let events = mio::Events::with_capacity(8);
        let sleeper = Self::on(Wake::OwnPoll(waker, Mutex::new((poll, events))));
        sleeper.0.epoll.store(fd, Ordering::Release);
        Ok(sleeper)
    }

    fn on(wake: Wake) -> Self {
        Self(Arc::new(Shared {
            state: State(AtomicU32::new(AWAKE)),
            awaits_room: AtomicBool::new(false),
            wake,
            watched: OnceLock::new(),
            epoll: AtomicI32::new(NO_EPOLL),
        }))
    }

    /// A bell that wakes this sleeper.
    pub fn doorbell(&self) -> Doorbell {
        Doorbell(Arc::clone(&self.0))
    }

    /// Has the next [`Doorbell::on_room`] ring. Look for room once more before a sleep, and limit
    /// the sleep: room that arises at this very moment does not ring.
    #[doc(hidden)]
    pub fn await_room(&self) {
        self.0.awaits_room.store(true, Ordering::Relaxed);
    }

    /// Announces that the thread is about to sleep. `false`: the bell was rung since the last
    /// sleep, so look for work again.
    pub fn announce(&self) -> bool {
        let state = &self.0.state.0;
        if state.compare_exchange(AWAKE, ASLEEP, Ordering::AcqRel, Ordering::Acquire).is_ok() {
            return true;
        }
        state.swap(AWAKE, Ordering::AcqRel);
        false
    }

    /// Withdraws the announcement, or ends a sleep.
    pub fn cancel(&self) {
        // Only ASLEEP is withdrawn. RUNG stays, because that ring was not handled yet; it rejects
        // the next announcement, which costs one turn.
        let _ = self.0.state.0.compare_exchange(ASLEEP, AWAKE, Ordering::AcqRel, Ordering::Acquire);
    }

    /// Sleeps until the bell rings or `timeout`. Call it only after `announce` has returned `true`.
    /// Returns whether the bell rang.
    pub fn wait(&self, timeout: Duration) -> bool {
        if let Wake::OwnPoll(_, own) = &self.0.wake {
            let (poll, events) = &mut *own.lock().unwrap_or_else(PoisonError::into_inner);
            // An interrupted sleep counts as a short one.
            let _ = poll.poll(events, Some(timeout));
            self.cancel();
            return self.0.state.0.load(Ordering::Acquire) == RUNG;
        }
        let fd = self.fd();
        let watched = self.watched();
        let mut fds = [fd, watched.unwrap_or(fd)].map(poll::readable);
        let used = if watched.is_some() { 2 } else { 1 };
        // An interrupted sleep counts as a short one.
        let _ = poll::wait(&mut fds[..used], Some(timeout));
        let woken = fds[0].revents & libc::POLLIN != 0;
        if woken {
            let _ = rustix::io::read(fd, &mut [0u8; 8]);
        }
        self.cancel();
        woken
    }

    /// The other descriptor for which the thread wakes.
    pub fn watched(&self) -> Option<BorrowedFd<'_>> {
        self.0.watched.get().map(OwnedFd::as_fd)
    }

    /// The eventfd, for a transport that waits for it together with its sockets.
    pub fn fd(&self) -> BorrowedFd<'_> {
        match &self.0.wake {
            Wake::Eventfd(fd) => fd.as_fd(),
            Wake::Poll(_) | Wake::OwnPoll(..) => panic!("this sleeper sleeps in its poll"),
        }
    }
}

impl Drop for Sleeper {
    fn drop(&mut self) {
        self.0.epoll.store(NO_EPOLL, Ordering::Release);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::AtomicU64;

    #[test]
    fn a_ring_while_awake_writes_nothing_and_forbids_the_next_sleep() {
        let sleeper = Sleeper::new().unwrap();
        sleeper.doorbell().ring();
        let mut fds = [poll::readable(sleeper.fd())];
        assert_eq!(poll::wait(&mut fds, Some(Duration::ZERO)).unwrap(), 0);
        assert!(!sleeper.announce());
        assert!(sleeper.announce());
    }

    #[test]
    fn room_wakes_only_a_thread_that_awaits_it_and_only_once() {
        let sleeper = Sleeper::new().unwrap();
        let is_woken_by_room = || {
            while !sleeper.announce() {}
            sleeper.doorbell().on_room();
            sleeper.wait(Duration::ZERO)
        };
        assert!(!is_woken_by_room());
        sleeper.await_room();
        assert!(is_woken_by_room());
        assert!(!is_woken_by_room());
    }

    #[test]
    fn a_sleep_nobody_ends_takes_its_timeout() {
        let sleeper = Sleeper::new().unwrap();
        let started = std::time::Instant::now();
        assert!(sleeper.announce());
        assert!(!sleeper.wait(Duration::from_millis(20)));
        assert!(started.elapsed() >= Duration::from_millis(20));
    }

    #[test]
    fn no_ring_is_lost_between_two_threads() {
        const ROUNDS: u64 = 50_000;
        let sleeper = Sleeper::new().unwrap();
        let bell = sleeper.doorbell();
        let work = Arc::new(AtomicU64::new(0));
        let done = Arc::new(AtomicU64::new(0));
        let their_work = Arc::clone(&work);
        let their_done = Arc::clone(&done);
        let producer = std::thread::spawn(move || {
            for round in 1..=ROUNDS {
                their_work.store(round, Ordering::Release);
                bell.ring();
                while their_done.load(Ordering::Acquire) < round {
                    std::thread::yield_now();
                }
            }
        });
        let mut seen = 0;
        while seen < ROUNDS {
            let now = work.load(Ordering::Acquire);
            if now > seen {
                seen = now;
                done.store(seen, Ordering::Release);
            } else if sleeper.announce() {
                assert!(sleeper.wait(Duration::from_secs(10)), "slept through round {}", seen + 1);
            }
        }
        producer.join().unwrap();
    }
}
