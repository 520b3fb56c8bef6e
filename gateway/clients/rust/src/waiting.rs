//! Waits for sockets and deadlines. A client's sockets change with each connection, so its
//! descriptor is an epoll that has them.

use crate::Error;
use rustix::event::epoll::{self, CreateFlags, EventData, EventFlags};
use rustix::event::{PollFd, PollFlags, Timespec};
use std::io;
use std::os::fd::{AsFd, BorrowedFd, OwnedFd};
use std::sync::Arc;
use std::time::Duration;

/// A client or feed. Its descriptor stays the same, and is readable when a poll has work.
pub trait Waitable: AsFd {
    /// The time until it must be polled even if its descriptor is not readable. Any other call may
    /// shorten it.
    fn next_deadline(&self) -> Duration;
}

/// Waits until one of `sources` must be polled, for at most `timeout`. A signal ends it early.
///
/// # Errors
/// An error of the operating system.
pub fn wait_for_any<const N: usize>(
    sources: [&dyn Waitable; N],
    timeout: Duration,
) -> Result<(), Error> {
    let timeout = sources.iter().map(|source| source.next_deadline()).fold(timeout, Duration::min);
    wait_for_descriptors(sources.map(|source| source.as_fd()), timeout)
}

pub(crate) fn wait_for_descriptors<const N: usize>(
    descriptors: [BorrowedFd<'_>; N],
    timeout: Duration,
) -> Result<(), Error> {
    if timeout.is_zero() {
        return Ok(());
    }
    let mut descriptors =
        descriptors.map(|descriptor| PollFd::from_borrowed_fd(descriptor, PollFlags::IN));
    match rustix::event::poll(&mut descriptors, Timespec::try_from(timeout).ok().as_ref()) {
        Ok(_) | Err(rustix::io::Errno::INTR) => Ok(()),
        Err(error) => Err(Error::system("poll", error)),
    }
}

const INPUT: EventFlags = EventFlags::IN.union(EventFlags::RDHUP);

/// A level-triggered epoll. It is readable while one of its sockets is ready.
#[derive(Clone)]
pub(crate) struct Poller(Arc<OwnedFd>);

impl Poller {
    pub(crate) fn new() -> Result<Self, Error> {
        let epoll =
            epoll::create(CreateFlags::CLOEXEC).map_err(|error| Error::system("epoll", error))?;
        Ok(Self(Arc::new(epoll)))
    }

    pub(crate) fn add(&self, socket: impl AsFd) -> io::Result<()> {
        Ok(epoll::add(&self.0, socket, EventData::new_u64(0), INPUT)?)
    }

    /// Sets whether room in the socket counts as ready, too.
    pub(crate) fn await_room(&self, socket: impl AsFd, awaits_room: bool) -> io::Result<()> {
        let flags = if awaits_room { INPUT | EventFlags::OUT } else { INPUT };
        Ok(epoll::modify(&self.0, socket, EventData::new_u64(0), flags)?)
    }

    /// Whether the peer has closed one of the sockets. Their input stays.
    pub(crate) fn has_closed_socket(&self) -> bool {
        let mut events = [std::mem::MaybeUninit::<epoll::Event>::uninit(); 4];
        let is_closed = |&epoll::Event { flags, .. }: &epoll::Event| {
            flags.intersects(EventFlags::RDHUP | EventFlags::HUP)
        };
        let ready = epoll::wait(&self.0, &mut events, Some(&Timespec::default()));
        ready.is_ok_and(|(ready, _)| ready.iter().any(is_closed))
    }

    /// Closing a socket is not enough, because a forked process may still have it.
    pub(crate) fn remove(&self, socket: impl AsFd) {
        let _ = epoll::delete(&self.0, socket);
    }
}

impl AsFd for Poller {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// Whether a call on a non-blocking socket is to be repeated later.
pub(crate) fn is_not_ready(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::Interrupted)
}

pub(crate) fn nanos(duration: Duration) -> u64 {
    // Over a century, and small enough for sums.
    duration.as_nanos().min(1 << 62) as u64
}
