//! The kernel's TCP, with epoll. A timer of its own ends a sleep, because epoll has only milliseconds.

use super::network::{Arrival, CONNECT_TIMEOUT, Network};
use mio::net::TcpStream;
use mio::unix::SourceFd;
use mio::{Events, Interest, Poll, Token};
use net::stream::timestamps::TimestampSource;
use rustix::fd::{AsRawFd, OwnedFd, RawFd};
use rustix::time::{
    Itimerspec, TimerfdClockId, TimerfdFlags, TimerfdTimerFlags, Timespec, timerfd_create,
    timerfd_settime,
};
use sbe_schemas::units::NS_PER_S;
use std::io::{self, ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::time::Duration;
use sys::threads::clock::{monotonic_ns, utc_now_ns};

/// Of the descriptors that only end a sleep.
const ALARM: Token = Token(usize::MAX);

pub(crate) struct Sockets {
    poll: Poll,
    events: Events,
    timer: OwnedFd,
    /// When the timer expires. Setting it again is expensive in a virtual machine.
    timer_due: u64,
    /// UTC minus the monotonic clock. `None`: no receive timestamps.
    utc_offset_ns: Option<u64>,
    streams: Vec<Option<TcpStream>>,
}

impl Sockets {
    pub(crate) fn new() -> io::Result<Self> {
        let flags = TimerfdFlags::NONBLOCK | TimerfdFlags::CLOEXEC;
        let sockets = Self {
            poll: Poll::new()?,
            events: Events::with_capacity(1024),
            timer: timerfd_create(TimerfdClockId::Monotonic, flags)?,
            timer_due: 0,
            utc_offset_ns: None,
            streams: Vec::new(),
        };
        sockets.wake_for(sockets.timer.as_raw_fd())?;
        Ok(sockets)
    }

    /// Reads have the kernel's receive timestamps.
    pub(crate) fn with_timestamps() -> io::Result<Self> {
        Ok(Self { utc_offset_ns: Some(utc_offset_ns()), ..Self::new()? })
    }

    /// New input on this descriptor ends a sleep too.
    pub(crate) fn wake_for(&self, descriptor: RawFd) -> io::Result<()> {
        self.poll.registry().register(&mut SourceFd(&descriptor), ALARM, Interest::READABLE)
    }

    fn stream(&mut self, number: usize) -> io::Result<&mut TcpStream> {
        self.streams[number].as_mut().ok_or_else(|| ErrorKind::NotConnected.into())
    }
}

impl Network for Sockets {
    fn connect(&mut self, number: usize, address: SocketAddr) -> io::Result<()> {
        let stream = std::net::TcpStream::connect_timeout(&address, CONNECT_TIMEOUT)?;
        stream.set_nodelay(true)?;
        stream.set_nonblocking(true)?;
        if self.utc_offset_ns.is_some() {
            TimestampSource::Software.enable(&stream)?;
        }
        let mut stream = TcpStream::from_std(stream);
        let interest = Interest::READABLE | Interest::WRITABLE;
        self.poll.registry().register(&mut stream, Token(number), interest)?;
        self.streams.resize_with(self.streams.len().max(number + 1), || None);
        self.streams[number] = Some(stream);
        Ok(())
    }

    fn wait(&mut self, until: Option<u64>, woken: &mut Vec<usize>) -> io::Result<()> {
        if let Some(until) = until.filter(|until| *until != self.timer_due) {
            self.timer_due = until;
            let at =
                Timespec { tv_sec: (until / NS_PER_S) as i64, tv_nsec: (until % NS_PER_S) as i64 };
            let once = Itimerspec { it_interval: Timespec { tv_sec: 0, tv_nsec: 0 }, it_value: at };
            timerfd_settime(&self.timer, TimerfdTimerFlags::ABSTIME, &once)?;
        }
        match self.poll.poll(&mut self.events, until.is_none().then_some(Duration::ZERO)) {
            Err(error) if error.kind() == ErrorKind::Interrupted => return Ok(()),
            polled => polled?,
        }
        for event in self.events.iter().filter(|event| event.token() != ALARM) {
            // The first turn ends at a short read, and the end of the stream is not announced again.
            let turns = 1 + usize::from(event.is_read_closed());
            woken.extend(std::iter::repeat_n(event.token().0, turns));
        }
        Ok(())
    }

    fn write(&mut self, number: usize, bytes: &[u8]) -> io::Result<usize> {
        self.stream(number)?.write(bytes)
    }

    fn read(&mut self, number: usize, into: &mut [u8]) -> io::Result<Arrival> {
        let Some(offset) = self.utc_offset_ns else {
            return Ok(Arrival { bytes: self.stream(number)?.read(into)?, stamped: None });
        };
        let (bytes, utc) = TimestampSource::Software.read(&*self.stream(number)?, into)?;
        Ok(Arrival { bytes, stamped: utc.and_then(|utc| utc.checked_sub(offset)) })
    }

    fn close(&mut self, number: usize) {
        self.streams[number] = None;
    }
}

/// UTC minus the monotonic clock. The two differ by a constant unless the system clock is stepped.
pub(crate) fn utc_offset_ns() -> u64 {
    // An interruption between the two readings makes the difference smaller.
    let offset = |_| utc_now_ns().saturating_sub(monotonic_ns());
    (0..16).map(offset).max().unwrap_or_default()
}
