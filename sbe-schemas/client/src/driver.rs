//! Runs a [`Session`] over a blocking TCP connection.

use crate::session::{Heard, Request, Session};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// A single connection. For the next one, pass the session to [`Driver::connect`] again.
pub struct Driver {
    session: Session,
    stream: TcpStream,
    received: Vec<u8>,
    out: Vec<u8>,
}

impl Driver {
    /// Connects and sends the first message of the session. [`Driver::hear`] returns `Established`
    /// when requests may be sent.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn connect(address: SocketAddr, session: Session) -> io::Result<Self> {
        Self::connect_to_first(&[address], session)
    }

    /// The same for a venue on several hosts, of which only the leader accepts connections: tries
    /// them in this order. During a change of the leader none may answer for a moment.
    ///
    /// # Errors
    /// Errors of the connection to the last one.
    pub fn connect_to_first(addresses: &[SocketAddr], mut session: Session) -> io::Result<Self> {
        let mut stream = TcpStream::connect(addresses)?;
        stream.set_nodelay(true)?;
        let mut out = Vec::new();
        session.open(now_ns(), &mut out);
        stream.write_all(&out)?;
        out.clear();
        Ok(Self { session, stream, received: Vec::new(), out })
    }

    /// The session.
    pub fn session(&self) -> &Session {
        &self.session
    }

    /// Closes the connection and returns the session for the next one.
    pub fn into_session(self) -> Session {
        self.session
    }

    /// Sends a request and returns its number.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn send<R: Request>(&mut self, request: R) -> io::Result<u64> {
        let number = self.session.send(now_ns(), request, &mut self.out);
        self.flush()?;
        Ok(number)
    }

    /// Sends a request again, with its old number.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn repeat<R: Request>(&mut self, number: u64, request: R) -> io::Result<()> {
        self.session.repeat(now_ns(), number, request, &mut self.out);
        self.flush()
    }

    /// Sends any other message of the session: `say` writes it.
    ///
    /// # Errors
    /// Errors of the connection.
    pub fn say(&mut self, say: impl FnOnce(&mut Session, u64, &mut Vec<u8>)) -> io::Result<()> {
        say(&mut self.session, now_ns(), &mut self.out);
        self.flush()
    }

    /// Waits for the next message that the application must know. `None`: there was none within
    /// `patience`.
    ///
    /// # Errors
    /// Errors of the connection; `UnexpectedEof` once the venue has closed it; `InvalidData` for
    /// bytes that no venue sends.
    pub fn hear(&mut self, patience: Duration) -> io::Result<Option<Heard>> {
        let end = Instant::now() + patience;
        loop {
            let heard = self.session.on_bytes(now_ns(), &self.received, &mut self.out);
            let (used, heard) =
                heard.map_err(|what| io::Error::new(ErrorKind::InvalidData, what))?;
            self.received.drain(..used);
            self.session.on_time(now_ns(), &mut self.out);
            self.flush()?;
            if heard.is_some() {
                return Ok(heard);
            }
            if used > 0 {
                continue;
            }
            let left = end.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Ok(None);
            }
            self.read(left.min(Duration::from_millis(100)))?;
        }
    }

    fn read(&mut self, patience: Duration) -> io::Result<()> {
        self.stream.set_read_timeout(Some(patience))?;
        let mut bytes = [0; 4096];
        match self.stream.read(&mut bytes) {
            Ok(0) => Err(ErrorKind::UnexpectedEof.into()),
            Ok(count) => {
                self.received.extend_from_slice(&bytes[..count]);
                Ok(())
            }
            Err(error) => match error.kind() {
                // The caller reads again until its deadline.
                ErrorKind::WouldBlock | ErrorKind::TimedOut | ErrorKind::Interrupted => Ok(()),
                _ => Err(error),
            },
        }
    }

    fn flush(&mut self) -> io::Result<()> {
        self.stream.write_all(&self.out)?;
        self.out.clear();
        Ok(())
    }
}

fn now_ns() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64)
}
