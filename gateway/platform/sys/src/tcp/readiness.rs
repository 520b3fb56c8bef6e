//! Tells which of a few sockets can be read, and wakes their thread for them.
//!
//! A thread has at most one epoll, because preloaded stacks do not accelerate nested ones. All
//! calls go through the C library. Used by `inbox.rs`.

use crate::threads::doorbell::{Doorbell, WAKE_TOKEN};
use crate::threads::poll;
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, FromRawFd, OwnedFd, RawFd};
use std::time::Duration;

/// Sockets that an own epoll reports in one call.
const READY_MAX: usize = 8;

/// The key of another set in an own epoll. No socket has it.
const NESTED_KEY: u64 = u64::MAX;

/// A set of sockets, each with a key.
pub(super) enum Readiness {
    /// The thread sleeps on io_uring or an eventfd, and watches this epoll.
    OwnEpoll(OwnedFd),
    /// The sockets are in the thread's epoll. Reading that would consume the events of its owner,
    /// so they are checked with `ppoll`.
    SharedEpoll { bell: Doorbell, sockets: Vec<libc::pollfd>, keys: Vec<u64> },
}

impl Readiness {
    pub(super) fn new(bell: &Doorbell) -> io::Result<Self> {
        if bell.epoll().is_some() {
            let bell = bell.clone();
            return Ok(Self::SharedEpoll { bell, sockets: Vec::new(), keys: Vec::new() });
        }
        // WHY: mio has no level-triggered epoll.
        // SAFETY: the descriptor is new, checked, and has no other owner.
        let epoll =
            unsafe { OwnedFd::from_raw_fd(checked(libc::epoll_create1(libc::EPOLL_CLOEXEC))?) };
        let own = Self::OwnEpoll(epoll.try_clone()?);
        match bell.watched() {
            // A second set of this thread wakes it through the first.
            Some(first) => Self::OwnEpoll(first.try_clone()?).add(epoll.as_fd(), NESTED_KEY)?,
            None => bell.watch(epoll),
        }
        Ok(own)
    }

    pub(super) fn add(&mut self, socket: BorrowedFd<'_>, key: u64) -> io::Result<()> {
        self.control(libc::EPOLL_CTL_ADD, socket, key)?;
        if let Self::SharedEpoll { sockets, keys, .. } = self {
            sockets.push(poll::readable(socket));
            keys.push(key);
        }
        Ok(())
    }

    pub(super) fn remove(&mut self, socket: BorrowedFd<'_>, key: u64) {
        // Fails only if the epoll is closed.
        let _ = self.control(libc::EPOLL_CTL_DEL, socket, key);
        if let Self::SharedEpoll { sockets, keys, .. } = self {
            sockets.retain(|entry| entry.fd != socket.as_raw_fd());
            keys.retain(|other| *other != key);
        }
    }

    /// Appends the keys of readable sockets. Never blocks; after an error it appends none.
    pub(super) fn collect(&mut self, ready: &mut Vec<u64>) {
        match self {
            Self::OwnEpoll(epoll) => {
                let mut events = [libc::epoll_event { events: 0, u64: 0 }; READY_MAX];
                // WHY: as in `new`.
                // SAFETY: `events` has READY_MAX elements.
                let count = unsafe {
                    libc::epoll_wait(epoll.as_raw_fd(), events.as_mut_ptr(), READY_MAX as i32, 0)
                };
                let events = &events[..usize::try_from(count).unwrap_or(0)];
                ready.extend(events.iter().map(|event| event.u64));
            }
            Self::SharedEpoll { sockets, keys, .. } => {
                if matches!(poll::wait(sockets, Some(Duration::ZERO)), Ok(1..)) {
                    let all = sockets.iter().zip(keys);
                    ready.extend(all.filter(|(entry, _)| entry.revents != 0).map(|(_, key)| *key));
                }
            }
        }
    }

    fn control(&self, operation: i32, socket: BorrowedFd<'_>, key: u64) -> io::Result<()> {
        let (epoll, token): (RawFd, u64) = match self {
            Self::OwnEpoll(epoll) => (epoll.as_raw_fd(), key),
            Self::SharedEpoll { bell, .. } => {
                (bell.epoll().ok_or(io::ErrorKind::BrokenPipe)?, WAKE_TOKEN.0 as u64)
            }
        };
        let mut event = libc::epoll_event { events: libc::EPOLLIN as u32, u64: token };
        // WHY: as in `new`.
        // SAFETY: the call reads only `event`.
        let result =
            unsafe { libc::epoll_ctl(epoll, operation, socket.as_raw_fd(), &raw mut event) };
        checked(result).map(drop)
    }
}

/// While it lives, the sockets of a thread's second transport end the thread's sleep in its first.
pub struct SecondTransportWake {
    _readiness: Readiness,
}

impl SecondTransportWake {
    /// Takes the doorbells of both transports.
    ///
    /// # Errors
    /// The second transport has no epoll, or the process is out of descriptors.
    pub fn new(first: &Doorbell, second: &Doorbell) -> io::Result<Self> {
        let epoll = second.epoll().ok_or(io::ErrorKind::Unsupported)?;
        let mut readiness = Readiness::new(first)?;
        // WHY: a doorbell offers its epoll as a bare descriptor.
        // SAFETY: it is offered only while its transport, which belongs to this thread, has it open.
        readiness.add(unsafe { BorrowedFd::borrow_raw(epoll) }, 0)?;
        Ok(Self { _readiness: readiness })
    }
}

/// Lets a socket that belongs to no transport end the sleep of a transport's thread.
pub struct SocketWake {
    readiness: Readiness,
    is_on: bool,
}

impl SocketWake {
    /// Takes the doorbell of the transport. It begins switched off.
    ///
    /// # Errors
    /// The process is out of descriptors.
    pub fn new(bell: &Doorbell) -> io::Result<Self> {
        Ok(Self { readiness: Readiness::new(bell)?, is_on: false })
    }

    /// From now on, the thread does not sleep while `socket` can be read. Every call must name the
    /// same socket.
    ///
    /// # Errors
    /// An error of the kernel. The socket then ends no sleep.
    pub fn switch_on(&mut self, socket: BorrowedFd<'_>) -> io::Result<()> {
        if !self.is_on {
            self.readiness.add(socket, 0)?;
            self.is_on = true;
        }
        Ok(())
    }

    /// From now on, `socket` ends no sleep.
    pub fn switch_off(&mut self, socket: BorrowedFd<'_>) {
        if std::mem::take(&mut self.is_on) {
            self.readiness.remove(socket, 0);
        }
    }
}

fn checked(result: i32) -> io::Result<i32> {
    if result < 0 { Err(io::Error::last_os_error()) } else { Ok(result) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Sleeper;
    use std::net::UdpSocket;
    use std::time::Instant;

    #[test]
    fn a_datagram_ends_the_sleep_only_while_its_wake_is_on() {
        let short = Duration::from_millis(20);
        let long = Duration::from_secs(120);
        let sleeper = Sleeper::with_epoll().unwrap();
        let time_asleep = |timeout| {
            let begun = Instant::now();
            assert!(sleeper.announce());
            sleeper.wait(timeout);
            begun.elapsed()
        };
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        socket.send_to(b"request", socket.local_addr().unwrap()).unwrap();
        let mut wake = SocketWake::new(&sleeper.doorbell()).unwrap();
        for _ in 0..2 {
            assert!(time_asleep(short) >= short);
            wake.switch_on(socket.as_fd()).unwrap();
            wake.switch_on(socket.as_fd()).unwrap();
            assert!(time_asleep(long) < long);
            wake.switch_off(socket.as_fd());
        }
    }
}
