//! Encrypted connections between programs that share a key: messages of any length over TCP.
//!
//! The handshake is `NNpsk0` of the Noise protocol (crate `snow`): both ends prove that they have
//! the key, and every connection gets secrets of its own. There are no certificates to issue or to
//! renew, because both ends belong to one operator.
//!
//! ```text
//! record:  | length u16 | last u8 | sealed bytes |   little-endian; `length`: of the sealed bytes
//! message: records up to and including the first with `last` = 1
//! ```
//! Everything here blocks, so each connection has a thread of its own; `inbox.rs` reads several on
//! one thread.

use super::records::{RECORD_HEAD_BYTES, RECORD_OVERHEAD_BYTES, RecordCipher, TAG_BYTES};
use crate::interrupts::uninterrupted;
use crate::threads::poll;
use crate::timeouts::with_slack;
use sha2::{Digest, Sha256};
use snow::{Builder, HandshakeState};
use socket2::SockRef;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream, ToSocketAddrs};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// Handshakes, the fastest cipher first. Earlier programs, and other clients of the log stream, may
/// know only the last one. AES-GCM becomes weaker the more one connection carries: after a year at
/// 40 MB/s, an attack still succeeds with a probability of less than 2^-35.
///
/// Encryption is on the commit path of a cluster: a pure Rust cipher halves its throughput.
const PATTERNS: [&str; 2] =
    ["Noise_NNpsk0_25519_AESGCM_SHA256", "Noise_NNpsk0_25519_ChaChaPoly_SHA256"];
/// Longest sealed record, a limit of the Noise protocol.
const SEALED_BYTES_MAX: usize = 65_535;

/// Longest message that is received. It bounds the memory that a peer can use.
pub const MESSAGE_BYTES_MAX: usize = 16 << 20;
/// Pause after a failed accept.
const ACCEPT_RETRY: Duration = Duration::from_millis(10);
/// Time in which a peer must prove the key.
pub(super) const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// The kernel takes a timeout of zero for none.
const READ_TIMEOUT_MIN: Duration = Duration::from_micros(1);
/// A peer that does not read for so long is disconnected.
const WRITE_TIMEOUT: Duration = Duration::from_secs(10);

/// The key that both ends have.
#[derive(Clone, PartialEq, Eq)]
pub struct SharedKey {
    own: [u8; 32],
    /// Also accepted from a peer that connects, during a rotation.
    accepted: Vec<[u8; 32]>,
}

impl SharedKey {
    /// A key from a secret of any length.
    pub fn new(secret: &[u8]) -> Self {
        Self { own: Sha256::digest(secret).into(), accepted: Vec::new() }
    }

    /// This key, with which a listener also accepts `other`. [`connect`] never uses `other`.
    #[must_use]
    pub fn accepting(mut self, other: &Self) -> Self {
        self.accepted.extend(other.secrets());
        self
    }

    /// Whether a listener with this key accepts a peer that connects with `other`.
    pub fn accepts(&self, other: &Self) -> bool {
        self.secrets().any(|secret| *secret == other.own)
    }

    fn secrets(&self) -> impl Iterator<Item = &[u8; 32]> {
        std::iter::once(&self.own).chain(&self.accepted)
    }
}

impl std::fmt::Debug for SharedKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("a key")
    }
}

/// Accepts connections.
pub struct EncryptedListener(TcpListener);

impl EncryptedListener {
    /// Listens on `address`. Also returns the address to which it is bound.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn open(address: SocketAddr) -> io::Result<(Self, SocketAddr)> {
        let (socket, bound) = super::listener(address, false)?;
        socket.set_nonblocking(true)?;
        Ok((Self(socket.into()), bound))
    }

    /// The next connection, if one arrives within `timeout`. Nothing is known about the peer yet.
    pub fn accept(&self, timeout: Duration) -> Option<(Unproven, SocketAddr)> {
        let ready = poll::wait(&mut [poll::readable(&self.0)], Some(timeout));
        let accepted = self.0.accept().ok();
        if accepted.is_none() && ready.is_ok_and(|count| count > 0) {
            // Without descriptors, the next attempt would fail at once as well.
            std::thread::sleep(ACCEPT_RETRY);
        }
        accepted.map(|(stream, peer)| (Unproven(stream, Step::default()), peer))
    }

    pub(super) fn readable(&self) -> libc::pollfd {
        poll::readable(&self.0)
    }
}

/// A connection whose peer has not proved the key.
pub struct Unproven(TcpStream, Step);

impl Unproven {
    pub(super) fn readable(&self) -> libc::pollfd {
        poll::readable(&self.0)
    }

    /// Reads what has arrived of the peer's first message. Returns whether that is complete.
    pub(super) fn read_some(&mut self) -> io::Result<bool> {
        self.0.set_nonblocking(true)?;
        match self.1.read(&self.0) {
            Err(error) if error.kind() == ErrorKind::WouldBlock => Ok(false),
            result => result.map(|_| true),
        }
    }

    /// Waits until the peer has proved the key.
    ///
    /// # Errors
    /// `PermissionDenied`: it has another key, or speaks another protocol. Others: the connection
    /// has ended, or the peer is too slow.
    pub fn prove(self, key: &SharedKey) -> io::Result<(Sender, Receiver)> {
        self.prove_any([key]).map(|(_, ends)| ends)
    }

    /// The same for one of several keys. Also returns the first one that matches.
    ///
    /// # Errors
    /// See [`Self::prove`].
    pub fn prove_any<'k>(
        self,
        keys: impl IntoIterator<Item = &'k SharedKey>,
    ) -> io::Result<(&'k SharedKey, (Sender, Receiver))> {
        let Self(stream, mut step) = self;
        stream.set_nonblocking(false)?;
        prepare(&stream, with_slack(HANDSHAKE_TIMEOUT))?;
        let step = step.read(&stream)?;
        for key in keys {
            for builder in key.secrets().flat_map(|secret| PATTERNS.map(|p| builder(p, secret))) {
                let mut noise = builder?.build_responder().map_err(io::Error::other)?;
                if noise.read_message(step, &mut []).is_ok() {
                    write_step(&stream, &mut noise)?;
                    return Ok((key, ends(stream, noise)?));
                }
            }
        }
        Err(other_key())
    }
}

/// How long [`connect_within`] waits for each address of a host.
#[derive(Clone, Copy, Debug)]
pub struct Timeouts {
    /// For the TCP connection. A host that is switched off uses this up.
    pub tcp: Duration,
    /// For that and the handshake together. A host that hangs uses this up.
    pub total: Duration,
}

impl Timeouts {
    /// The TCP connection may take all of it.
    pub const fn total(total: Duration) -> Self {
        Self { tcp: total, total }
    }
}

/// Connects to `host`, a name or an address with a port. The handshake has five seconds more.
///
/// # Errors
/// `PermissionDenied`: the peer has another key, or speaks another protocol. Others: there is no
/// such host, or no connection within `timeout`.
pub fn connect(host: &str, key: &SharedKey, timeout: Duration) -> io::Result<(Sender, Receiver)> {
    let total = timeout.saturating_add(with_slack(HANDSHAKE_TIMEOUT));
    connect_within(host, key, Timeouts { tcp: timeout, total })
}

/// The same with a limit for the handshake.
///
/// # Errors
/// See [`connect`].
pub fn connect_within(
    host: &str,
    key: &SharedKey,
    timeouts: Timeouts,
) -> io::Result<(Sender, Receiver)> {
    let mut failed = io::Error::new(ErrorKind::NotFound, "this name has no address");
    for address in host.to_socket_addrs()? {
        for pattern in PATTERNS {
            let began = Instant::now();
            let shaken = match TcpStream::connect_timeout(&address, timeouts.tcp) {
                Ok(stream) => {
                    let rest = timeouts.total.saturating_sub(began.elapsed());
                    handshake(stream, key, pattern, rest)
                }
                Err(error) => {
                    failed = error;
                    break; // Another address may respond.
                }
            };
            match shaken {
                Err(error) if error.kind() == ErrorKind::PermissionDenied => failed = error,
                shaken => return shaken,
            }
        }
    }
    Err(failed)
}

/// Two messages, one in each direction: `psk, e` and `e, ee`.
fn handshake(
    stream: TcpStream,
    key: &SharedKey,
    pattern: &str,
    timeout: Duration,
) -> io::Result<(Sender, Receiver)> {
    prepare(&stream, timeout)?;
    let mut noise = builder(pattern, &key.own)?.build_initiator().map_err(io::Error::other)?;
    write_step(&stream, &mut noise)?;
    let mut step = Step::default();
    let step = step.read(&stream).map_err(|error| match error.kind() {
        // A peer that cannot read the first step hangs up.
        ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset => other_key(),
        ErrorKind::WouldBlock => io::Error::new(ErrorKind::TimedOut, "the handshake timed out"),
        _ => error,
    })?;
    noise.read_message(step, &mut []).map_err(|_| other_key())?;
    ends(stream, noise)
}

fn prepare(stream: &TcpStream, handshake_timeout: Duration) -> io::Result<()> {
    stream.set_nodelay(true)?;
    stream.set_read_timeout(Some(handshake_timeout.max(READ_TIMEOUT_MIN)))?;
    stream.set_write_timeout(Some(WRITE_TIMEOUT))
}

#[cfg(counted)]
fn builder<'k>(_pattern: &str, _secret: &'k [u8; 32]) -> io::Result<Builder<'k>> {
    Err(io::Error::other("this build has no encryption"))
}

#[cfg(not(counted))]
fn builder<'k>(pattern: &str, secret: &'k [u8; 32]) -> io::Result<Builder<'k>> {
    let pattern = pattern.parse().map_err(io::Error::other)?;
    Builder::with_resolver(pattern, Box::new(super::noise_crypto::AwsLcResolver))
        .psk(0, secret)
        .map_err(io::Error::other)
}

/// Both ends of a connection whose handshake is complete.
fn ends(stream: TcpStream, noise: HandshakeState) -> io::Result<(Sender, Receiver)> {
    let cipher = Arc::new(noise.into_stateless_transport_mode().map_err(io::Error::other)?);
    let stream = Arc::new(stream);
    let to_peer = Arc::clone(&stream);
    let of_peer = RecordCipher::new(Arc::clone(&cipher));
    let sender = Sender { stream: to_peer, cipher: RecordCipher::new(cipher), waiting: Vec::new() };
    Ok((sender, Receiver::new(stream, of_peer)))
}

fn write_step(mut stream: &TcpStream, noise: &mut HandshakeState) -> io::Result<()> {
    let mut step = [0; 128];
    let length = noise.write_message(&[], &mut step[1..]).map_err(io::Error::other)?;
    step[0] = length as u8;
    stream.write_all(&step[..=length])
}

/// What has arrived of a message of the handshake, which begins with its length.
#[derive(Default)]
struct Step(Vec<u8>);

impl Step {
    /// Reads the rest, and returns the message. After an error, a further call continues.
    fn read(&mut self, mut stream: &TcpStream) -> io::Result<&[u8]> {
        let mut buffer = [0; u8::MAX as usize];
        loop {
            let length = 1 + self.0.first().map_or(0, |length| usize::from(*length));
            let missing = &mut buffer[..length - self.0.len()];
            if missing.is_empty() {
                return Ok(&self.0[1..]);
            }
            match uninterrupted(|| stream.read(missing))? {
                0 => return Err(ErrorKind::UnexpectedEof.into()),
                count => self.0.extend_from_slice(&missing[..count]),
            }
        }
    }
}

fn other_key() -> io::Error {
    let why = "the other end has another key, or speaks another protocol";
    io::Error::new(ErrorKind::PermissionDenied, why)
}

/// Sends messages.
pub struct Sender {
    /// Shared and not duplicated: a preloaded stack may not know a duplicate descriptor.
    stream: Arc<TcpStream>,
    cipher: RecordCipher,

    /// Sealed records that are not sent yet.
    waiting: Vec<u8>,
}

impl Sender {
    /// Adds a message that consists of `parts`. The next [`Self::flush`] sends it.
    ///
    /// # Errors
    /// The cipher fails, which only a bug can cause.
    pub fn put(&mut self, parts: &[&[u8]]) -> io::Result<()> {
        let joined;
        let message = match parts {
            [one] if !one.is_empty() => *one,
            _ => {
                joined = parts.concat();
                if joined.is_empty() { &[0] } else { joined.as_slice() }
            }
        };
        let mut pieces = message.chunks(SEALED_BYTES_MAX - TAG_BYTES).peekable();
        while let Some(piece) = pieces.next() {
            let start = self.waiting.len();
            self.waiting.resize(start + piece.len() + RECORD_OVERHEAD_BYTES, 0);
            self.cipher.seal(piece, pieces.peek().is_none(), &mut self.waiting[start..])?;
        }
        Ok(())
    }

    /// Bytes that the next [`Self::flush`] sends.
    pub fn waiting_bytes(&self) -> usize {
        self.waiting.len()
    }

    /// Sends all added messages.
    ///
    /// # Errors
    /// The connection has ended, or the peer does not read.
    pub fn flush(&mut self) -> io::Result<()> {
        let sent = (&*self.stream).write_all(&self.waiting);
        self.waiting.clear();
        sent
    }

    /// Sends as much as the kernel takes now, and never waits.
    ///
    /// # Errors
    /// The connection has ended, or the peer reads so slowly that a whole message waits.
    pub fn flush_some(&mut self) -> io::Result<()> {
        let mut sent = 0;
        while sent < self.waiting.len() {
            let rest = &self.waiting[sent..];
            match SockRef::from(&self.stream).send_with_flags(rest, libc::MSG_DONTWAIT) {
                Ok(0) => return Err(ErrorKind::WriteZero.into()),
                Ok(bytes) => sent += bytes,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(error) => return Err(error),
            }
        }
        self.waiting.drain(..sent);
        if self.waiting.len() > MESSAGE_BYTES_MAX {
            Err(ErrorKind::TimedOut.into())
        } else {
            Ok(())
        }
    }

    /// Ends the connection when the peer has not confirmed data for so long. Without it the kernel
    /// tries for many minutes, at longer and longer intervals.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn give_up_after(&self, timeout: Duration) -> io::Result<()> {
        SockRef::from(&self.stream).set_tcp_user_timeout(Some(timeout))
    }

    /// Segments that were sent again since the connection began.
    pub fn retransmissions(&self) -> u32 {
        super::retransmissions::retransmissions(&self.stream)
    }

    /// Ends the connection for both directions.
    pub fn close(&self) {
        let _ = self.stream.shutdown(std::net::Shutdown::Both);
    }

    /// For a thread that waits for the end of the connection while others use it.
    ///
    /// # Errors
    /// None.
    pub fn end(&self) -> io::Result<End> {
        Ok(End(Arc::clone(&self.stream)))
    }
}

/// A connection for a caller that performs its I/O itself.
pub struct Detached {
    /// It blocks.
    pub socket: TcpStream,
    /// For what is sent.
    pub outbound: RecordCipher,
    /// For what is received.
    pub inbound: RecordCipher,
    /// Bytes that were read from the socket, but not opened.
    pub unread: Vec<u8>,
}

impl Detached {
    /// Takes both ends of a connection, between two messages.
    ///
    /// # Errors
    /// The connection has ended, or it has an [`End`].
    pub fn of(mut sender: Sender, receiver: Receiver) -> io::Result<Self> {
        sender.flush()?;
        drop(sender.stream);
        let socket = Arc::into_inner(receiver.stream).ok_or(ErrorKind::ResourceBusy)?;
        let unread = receiver.bytes[receiver.begin..receiver.end].to_vec();
        Ok(Self { socket, outbound: sender.cipher, inbound: receiver.cipher, unread })
    }
}

/// The end of a connection.
pub struct End(Arc<TcpStream>);

impl End {
    /// Waits until either side has closed the connection, or it was lost.
    pub fn wait(&self) {
        let mut connection = [libc::pollfd { events: libc::POLLRDHUP, ..poll::readable(&self.0) }];
        while matches!(poll::wait(&mut connection, None), Ok(0)) {}
    }
}

/// Receives messages.
pub struct Receiver {
    stream: Arc<TcpStream>,
    cipher: RecordCipher,

    /// Received bytes; those before `begin` were read.
    bytes: Vec<u8>,
    begin: usize,
    end: usize,
    message: Vec<u8>,
    /// The message was returned and can be dropped.
    is_complete: bool,
    read_bytes: u64,
    timeout: Duration,
    /// Its socket no longer blocks.
    is_polled: bool,
}

impl Receiver {
    fn new(stream: Arc<TcpStream>, cipher: RecordCipher) -> Self {
        let bytes = vec![0; 2 * (SEALED_BYTES_MAX + RECORD_HEAD_BYTES)];
        Self {
            stream,
            cipher,
            bytes,
            begin: 0,
            end: 0,
            message: Vec::new(),
            is_complete: false,
            read_bytes: 0,
            timeout: Duration::ZERO,
            is_polled: false,
        }
    }

    /// From now on, [`Self::receive_some`] is called instead of [`Self::receive`].
    pub(super) fn never_wait(&self) -> io::Result<()> {
        self.stream.set_nonblocking(true)
    }

    /// Reads once what has arrived, and calls `take` with each complete message.
    pub(super) fn receive_some(&mut self, mut take: impl FnMut(&[u8])) -> io::Result<()> {
        let read = self.read_now();
        // `receive` may have buffered messages; they precede the end of the connection.
        while self.open_record()? {
            take(&self.message);
        }
        read.map(drop)
    }

    /// Ends the connection for both directions.
    pub(super) fn close(&self) {
        let _ = self.stream.shutdown(std::net::Shutdown::Both);
    }

    pub(super) fn socket(&self) -> BorrowedFd<'_> {
        self.stream.as_fd()
    }

    /// The next message. `None`: none was complete within `timeout`, which is at least a
    /// microsecond.
    ///
    /// # Errors
    /// The connection has ended, or somebody has changed what was sent.
    pub fn receive(&mut self, timeout: Duration) -> io::Result<Option<&[u8]>> {
        Ok(self.await_message(timeout)?.then(|| self.message()))
    }

    /// Like [`Self::receive`]. If this returns `true`, [`Self::message`] has the message.
    ///
    /// # Errors
    /// See [`Self::receive`].
    pub fn await_message(&mut self, timeout: Duration) -> io::Result<bool> {
        while !self.open_record()? {
            if !self.read(timeout.max(READ_TIMEOUT_MIN))? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// [`Self::await_message`] without any wait. From now on the socket never blocks, so the
    /// connection's [`Sender`] must have sent everything.
    ///
    /// # Errors
    /// See [`Self::receive`].
    pub fn poll_message(&mut self) -> io::Result<bool> {
        if !std::mem::replace(&mut self.is_polled, true) {
            self.never_wait()?;
        }
        while !self.open_record()? {
            if !self.read_now()? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// For a caller that waits between its calls of [`Self::poll_message`].
    ///
    /// # Errors
    /// Out of descriptors.
    pub fn duplicate_socket(&self) -> io::Result<TcpStream> {
        self.stream.try_clone()
    }

    /// The message that [`Self::await_message`] has just completed.
    pub fn message(&self) -> &[u8] {
        &self.message
    }

    /// All bytes since the handshake, also those of an incomplete message.
    pub const fn read_bytes(&self) -> u64 {
        self.read_bytes
    }

    /// Whether anything has arrived behind the last message.
    pub fn has_unread(&self) -> bool {
        let mut connection = [poll::readable(&self.stream)];
        self.begin < self.end || !matches!(poll::wait(&mut connection, Some(Duration::ZERO)), Ok(0))
    }

    /// Opens whole records until one completes the message.
    fn open_record(&mut self) -> io::Result<bool> {
        if std::mem::take(&mut self.is_complete) {
            self.message.clear();
        }
        while let Some(opened) =
            self.cipher.open(&self.bytes[self.begin..self.end], &mut self.message)?
        {
            self.begin += opened.bytes;
            if opened.is_last {
                self.is_complete = true;
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Reads what has arrived. `false`: nothing has, in time.
    fn read(&mut self, timeout: Duration) -> io::Result<bool> {
        if self.is_polled {
            poll::wait(&mut [poll::readable(&self.stream)], Some(timeout))?;
        } else if timeout != self.timeout {
            self.stream.set_read_timeout(Some(timeout))?;
            self.timeout = timeout;
        }
        self.read_now()
    }

    fn read_now(&mut self) -> io::Result<bool> {
        self.bytes.copy_within(self.begin..self.end, 0);
        self.end -= self.begin;
        self.begin = 0;
        match uninterrupted(|| (&*self.stream).read(&mut self.bytes[self.end..])) {
            Ok(0) => Err(ErrorKind::UnexpectedEof.into()),
            Ok(bytes) => {
                self.end += bytes;
                self.read_bytes += bytes as u64;
                Ok(true)
            }
            Err(error) => match error.kind() {
                ErrorKind::WouldBlock | ErrorKind::TimedOut => Ok(false),
                _ => Err(error),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Duration = Duration::from_secs(5);

    fn listener() -> (EncryptedListener, String) {
        let (listener, address) = EncryptedListener::open("127.0.0.1:0".parse().unwrap()).unwrap();
        (listener, address.to_string())
    }

    fn accept(listener: &EncryptedListener) -> Unproven {
        listener.accept(TIMEOUT).unwrap().0
    }

    #[test]
    fn messages_of_any_length_arrive_in_both_directions() {
        let (listener, address) = listener();
        let echo = std::thread::spawn(move || {
            let proved = accept(&listener).prove(&SharedKey::new(b"secret"));
            let (mut sender, mut receiver) = proved.unwrap();
            while let Ok(message) = receiver.receive(TIMEOUT) {
                sender.put(&[message.unwrap()]).unwrap();
                sender.flush().unwrap();
            }
        });
        let (mut sender, mut receiver) =
            connect(&address, &SharedKey::new(b"secret"), TIMEOUT).unwrap();
        assert_eq!(receiver.receive(Duration::from_millis(1)).unwrap(), None);
        for length in [1, 65_519, 65_520, 1_000_000] {
            let message: Vec<u8> = (0..length).map(|n| n as u8).collect();
            sender.put(&[&message[..length / 2], &message[length / 2..]]).unwrap();
            sender.flush().unwrap();
            assert_eq!(receiver.receive(TIMEOUT).unwrap().unwrap(), message);
        }
        sender.close();
        echo.join().unwrap();
    }

    #[test]
    fn a_peer_with_another_key_is_rejected() {
        let (listener, address) = listener();
        let client = std::thread::spawn(move || {
            connect(&address, &SharedKey::new(b"other"), TIMEOUT).map(|_| ()).unwrap_err()
        });
        for _ in PATTERNS {
            let rejected = accept(&listener).prove(&SharedKey::new(b"secret")).map(|_| ());
            assert_eq!(rejected.unwrap_err().kind(), ErrorKind::PermissionDenied);
        }
        assert_eq!(client.join().unwrap().kind(), ErrorKind::PermissionDenied);
    }

    #[test]
    fn a_peer_that_knows_only_the_older_cipher_is_served() {
        let (listener, address) = listener();
        let client = std::thread::spawn(move || {
            let stream = TcpStream::connect(address).unwrap();
            let (mut sender, _) =
                handshake(stream, &SharedKey::new(b"secret"), PATTERNS[1], TIMEOUT).unwrap();
            sender.put(&[b"buy 100"]).unwrap();
            sender.flush().unwrap();
        });
        let (_, mut receiver) = accept(&listener).prove(&SharedKey::new(b"secret")).unwrap();
        assert_eq!(receiver.receive(TIMEOUT).unwrap(), Some(b"buy 100".as_slice()));
        client.join().unwrap();
    }

    #[test]
    fn an_older_server_is_asked_again_with_its_cipher() {
        let (listener, address) = listener();
        let client = std::thread::spawn(move || {
            connect(&address, &SharedKey::new(b"secret"), TIMEOUT).map(|_| ()).unwrap();
        });
        let older = PATTERNS[1];
        let key = SharedKey::new(b"secret");
        let first = accept(&listener).0;
        first.set_nonblocking(false).unwrap();
        let mut noise = builder(older, &key.own).unwrap().build_responder().unwrap();
        assert!(noise.read_message(Step::default().read(&first).unwrap(), &mut []).is_err());
        drop(first);
        let second = accept(&listener).0;
        second.set_nonblocking(false).unwrap();
        let mut noise = builder(older, &key.own).unwrap().build_responder().unwrap();
        noise.read_message(Step::default().read(&second).unwrap(), &mut []).unwrap();
        write_step(&second, &mut noise).unwrap();
        client.join().unwrap();
    }

    #[test]
    fn the_total_timeout_ends_the_handshake_with_a_host_that_hangs() {
        let (_never_accepts, address) = listener();
        let timeouts = Timeouts { tcp: TIMEOUT, total: Duration::from_millis(20) };
        let error = connect_within(&address, &SharedKey::new(b"secret"), timeouts).err().unwrap();
        assert_eq!(error.kind(), ErrorKind::TimedOut);
    }

    #[test]
    fn a_receiver_knows_whether_more_has_arrived() {
        let (listener, address) = listener();
        let server = std::thread::spawn(move || {
            accept(&listener).prove(&SharedKey::new(b"secret")).unwrap().0
        });
        let (_sender, mut receiver) =
            connect(&address, &SharedKey::new(b"secret"), TIMEOUT).unwrap();
        let mut sender = server.join().unwrap();
        sender.put(&[b"first"]).unwrap();
        sender.put(&[b"second"]).unwrap();
        sender.flush().unwrap();
        for has_more in [true, false] {
            receiver.receive(TIMEOUT).unwrap().unwrap();
            assert_eq!(receiver.has_unread(), has_more);
        }
        assert_eq!(receiver.read_bytes(), 11 + 2 * RECORD_OVERHEAD_BYTES as u64);
    }

    #[test]
    fn changed_bytes_are_noticed() {
        let (listener, address) = listener();
        let server = std::thread::spawn(move || {
            let (sender, _) = accept(&listener).prove(&SharedKey::new(b"secret")).unwrap();
            sender
        });
        let (_, mut receiver) = connect(&address, &SharedKey::new(b"secret"), TIMEOUT).unwrap();
        let mut sender = server.join().unwrap();
        sender.put(&[b"buy 100"]).unwrap();
        *sender.waiting.last_mut().unwrap() ^= 1;
        sender.flush().unwrap();
        let error = receiver.receive(TIMEOUT).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::InvalidData);
    }
}
