//! Runs a [`Session`] over a TCP connection. Once its buffers have grown, it allocates nothing.

use crate::requests::Request;
use crate::session::{Received, Session};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::ops::Range;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// Free room for each read.
const READ_BYTES: usize = 64 << 10;
/// Longest time without a look at the keep-alive.
const READ_TIMEOUT: Duration = Duration::from_millis(100);
/// A write that waits for this long reads instead, because the venue may wait for that.
const WRITE_TIMEOUT: Duration = Duration::from_millis(5);
const STALL_MAX: Duration = Duration::from_secs(60);

/// A single connection. For the next one, pass the session to [`Driver::connect`] again.
///
/// To pipeline, [`Driver::queue`] any number of requests and then [`Driver::receive`] their
/// reports.
pub struct Driver {
    session: Session,
    stream: TcpStream,
    /// That of the socket; zero: it does not block.
    read_timeout: Duration,
    received: Vec<u8>,
    /// The part of `received` that is not handled yet.
    unread: Range<usize>,
    received_at: Instant,
    out: Vec<u8>,
    /// `None`: the system's clock.
    time_ns: Option<u64>,
}

impl Driver {
    /// Connects and sends the first message of the session. [`Driver::receive`] returns
    /// `Established` when requests may be sent.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn connect(address: SocketAddr, session: Session) -> io::Result<Self> {
        Self::connect_to_first(&[address], session)
    }

    /// The same for a venue on several hosts, of which only the leader accepts connections: tries
    /// them in this order. During a change of the leader none may respond for a moment.
    ///
    /// # Errors
    /// Errors of the connection to the last one.
    pub fn connect_to_first(addresses: &[SocketAddr], session: Session) -> io::Result<Self> {
        Self::over(TcpStream::connect(addresses)?, session, None)
    }

    /// As [`Self::connect`], with a session whose clock stands at `time_ns`.
    ///
    /// # Errors
    /// Errors of the connection.
    #[doc(hidden)]
    pub fn connect_at(address: SocketAddr, session: Session, time_ns: u64) -> io::Result<Self> {
        Self::over(TcpStream::connect(address)?, session, Some(time_ns))
    }

    /// The same over a new connection. With `time_ns`, the session's clock stands at that time, for
    /// a venue whose clock is simulated.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn over(stream: TcpStream, session: Session, time_ns: Option<u64>) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(READ_TIMEOUT))?;
        stream.set_write_timeout(Some(WRITE_TIMEOUT))?;
        let mut driver = Self {
            session,
            stream,
            read_timeout: READ_TIMEOUT,
            received: vec![0; 2 * READ_BYTES],
            unread: 0..0,
            received_at: Instant::now(),
            out: Vec::with_capacity(READ_BYTES),
            time_ns,
        };
        driver.send_session_message(Session::open).map(|()| driver)
    }

    /// The session.
    pub fn session(&self) -> &Session {
        &self.session
    }

    /// Closes the connection and returns the session for the next one.
    pub fn into_session(self) -> Session {
        self.session
    }

    /// When the last bytes were read. The venue sends some in every keep-alive interval.
    pub fn received_at(&self) -> Instant {
        self.received_at
    }

    /// Sends a request, after those that are queued, and returns its number.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn send<R: Request>(&mut self, request: R) -> io::Result<u64> {
        let number = self.queue(request);
        self.flush().map(|()| number)
    }

    /// Returns the number of a request that the next call of any other method sends.
    pub fn queue<R: Request>(&mut self, request: R) -> u64 {
        self.session.send(self.now_ns(), request, &mut self.out)
    }

    /// Sends a request again, with its old number.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn repeat<R: Request>(&mut self, number: u64, request: R) -> io::Result<()> {
        self.send_session_message(|session, now, out| session.repeat(now, number, request, out))
    }

    /// Sends any other message of the session: `write_message` writes it.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn send_session_message(
        &mut self,
        write_message: impl FnOnce(&mut Session, u64, &mut Vec<u8>),
    ) -> io::Result<()> {
        let now = self.now_ns();
        write_message(&mut self.session, now, &mut self.out);
        self.flush()
    }

    /// Sends what is queued. While the venue takes no more, it keeps the reports that arrive.
    ///
    /// # Errors
    /// Errors of the connection; `TimedOut` if the venue takes nothing for a minute.
    pub fn flush(&mut self) -> io::Result<()> {
        let mut sent = 0;
        let mut stalled_at = None;
        let result = loop {
            if sent == self.out.len() {
                break Ok(());
            }
            match self.stream.write(&self.out[sent..]) {
                Ok(count) => {
                    sent += count;
                    stalled_at = None;
                }
                Err(error) if !is_transient(&error) => break Err(error),
                Err(_) if stalled_at.get_or_insert_with(Instant::now).elapsed() > STALL_MAX => {
                    break Err(ErrorKind::TimedOut.into());
                }
                Err(_) => {
                    if let Err(error) = self.read(Duration::from_millis(1)) {
                        break Err(error);
                    }
                }
            }
        };
        self.out.drain(..sent);
        result
    }

    /// Waits for the next message that the application must know. `None`: there was none within
    /// `timeout`. With zero, it reads once without blocking.
    ///
    /// # Errors
    /// Errors of the connection; `UnexpectedEof` once the venue has closed it; `InvalidData` for
    /// bytes that no venue sends.
    pub fn receive(&mut self, timeout: Duration) -> io::Result<Option<Received>> {
        let mut started = None;
        loop {
            let now = self.now_ns();
            let bytes = &self.received[self.unread.clone()];
            let received = self.session.on_bytes(now, bytes, &mut self.out);
            let (used, received) =
                received.map_err(|subject| io::Error::new(ErrorKind::InvalidData, subject))?;
            self.unread.start += used;
            self.session.on_time(now, &mut self.out);
            let flushed = self.flush();
            if received.is_some() {
                return Ok(received); // It counts as received. An error comes again with the next call.
            }
            flushed?;
            if used > 0 {
                continue;
            }
            let left = started.map_or(timeout, |it: Instant| timeout.saturating_sub(it.elapsed()));
            if left.is_zero() && started.is_some() {
                return Ok(None);
            }
            started.get_or_insert_with(Instant::now);
            self.read(left.min(READ_TIMEOUT))?;
        }
    }

    fn read(&mut self, timeout: Duration) -> io::Result<()> {
        if timeout.is_zero() != self.read_timeout.is_zero() {
            self.stream.set_nonblocking(timeout.is_zero())?;
        }
        if std::mem::replace(&mut self.read_timeout, timeout) != timeout && !timeout.is_zero() {
            self.stream.set_read_timeout(Some(timeout))?;
        }
        if self.unread.start > 0 {
            self.received.copy_within(self.unread.clone(), 0);
            self.unread = 0..self.unread.len();
        }
        self.received.resize(self.received.len().max(self.unread.end + READ_BYTES), 0);
        match self.stream.read(&mut self.received[self.unread.end..]) {
            Ok(0) => Err(ErrorKind::UnexpectedEof.into()),
            Ok(count) => {
                self.unread.end += count;
                self.received_at = Instant::now();
                Ok(())
            }
            Err(error) if is_transient(&error) => Ok(()), // The caller has a deadline.
            Err(error) => Err(error),
        }
    }

    fn now_ns(&self) -> u64 {
        let system = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        self.time_ns.unwrap_or_else(|| system().as_nanos() as u64)
    }
}

fn is_transient(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::wire::{Width, append};
    use crate::{Key, Memory, Wants};
    use sbe_schemas::header::Message;
    use sbe_schemas::order_entry as oe;
    use std::net::TcpListener;

    #[test]
    fn a_pipeline_larger_than_all_buffers_passes_a_peer_that_writes_before_it_reads() {
        const COUNT: usize = 400_000;
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let session = Session::new(
            "A",
            Key::Hmac(vec![]),
            Width::Narrow,
            Wants::default(),
            Memory::default(),
        );
        let mut driver = Driver::connect(listener.local_addr().unwrap(), session).unwrap();
        let peer = std::thread::spawn(move || {
            let mut stream = listener.accept().unwrap().0;
            let mut out = Vec::new();
            (0..COUNT).for_each(|_| append(&oe::FinishedReceiving::ZERO, Width::Narrow, &mut out));
            stream.write_all(&out).unwrap();
            io::copy(&mut stream, &mut io::sink()).unwrap()
        });
        (0..COUNT / 2).for_each(|_| _ = driver.queue(oe::NewOrderShort::ZERO));
        for _ in 0..COUNT {
            assert_eq!(driver.receive(STALL_MAX).unwrap(), Some(Received::FinishedReceiving));
        }
        assert_eq!(driver.receive(Duration::ZERO).unwrap(), None);
        drop(driver);
        assert!(peer.join().unwrap() as usize > COUNT / 2 * size_of::<oe::NewOrderShort>());
    }
}
