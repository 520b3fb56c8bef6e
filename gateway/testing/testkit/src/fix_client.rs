//! A blocking FIX client for tests: it sends what the test says, right or wrong, and checks that
//! what comes is in sequence.

use crate::WAIT_TIMEOUT;
use crate::fix::{Message, Reader, Route, now_ns};
use std::io::{ErrorKind, Read, Write};
use std::net::{Shutdown, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The venue's CompID in its demo configuration.
const VENUE: &str = "PORTCULLIS";

/// The longest heartbeat interval of the demo venue. This client does not answer TestRequests (35=1),
/// so a test must end before the venue sends one, even on a slow host.
const HEARTBEAT_S: u32 = 3600;

/// See `Config::with_own_passwords`.
pub(crate) const OWN_PASSWORD_PREFIX: &str = "own-";

/// One connection of a session.
#[derive(Debug)]
pub struct FixClient {
    socket: TcpStream,
    route: Route,
    reader: Reader,
    /// MsgSeqNum of the next message to the venue.
    pub next_out: u64,
    /// MsgSeqNum that the venue's next message must have.
    pub next_in: u64,
    /// HeartBtInt (108) of the Logon.
    pub heartbeat_s: u32,
    /// The venue sees it beyond loopback, so it has a password of its own.
    pub is_remote: bool,
}

impl FixClient {
    /// A connection without a Logon.
    pub fn connect(address: &str, comp_id: &str) -> Self {
        let socket = TcpStream::connect(address).unwrap();
        socket.set_nodelay(true).unwrap();
        Self {
            is_remote: !socket.local_addr().unwrap().ip().is_loopback(),
            socket,
            route: Route::new(comp_id, VENUE),
            reader: Reader::default(),
            next_out: 1,
            next_in: 1,
            heartbeat_s: HEARTBEAT_S,
        }
    }

    /// The same client with this BeginString (8).
    pub fn in_version(mut self, version: &'static str) -> Self {
        self.route.version = version;
        self
    }

    /// SenderCompID (49).
    pub fn comp_id(&self) -> &str {
        &self.route.sender
    }

    /// A message with this number; see [`Route::message`].
    pub fn numbered(&self, kind: &str, number: u64, fields: &str) -> Vec<u8> {
        self.route.message(kind, number, now_ns(), fields)
    }

    /// A message with the next number, which is used up.
    pub fn message(&mut self, kind: &str, fields: &str) -> Vec<u8> {
        self.next_out += 1;
        self.numbered(kind, self.next_out - 1, fields)
    }

    /// Sends these bytes. The venue may have closed the connection: what is read next shows it.
    pub fn send_bytes(&mut self, bytes: &[u8]) {
        let _ = self.socket.write_all(bytes);
    }

    /// Sends a message with the next number.
    pub fn send(&mut self, kind: &str, fields: &str) {
        let message = self.message(kind, fields);
        self.send_bytes(&message);
    }

    /// Sends a message with this number.
    pub fn send_numbered(&mut self, kind: &str, number: u64, fields: &str) {
        let message = self.numbered(kind, number, fields);
        self.send_bytes(&message);
    }

    /// A limit order in ACME.
    pub fn order(&mut self, name: &str, side: &str, qty: &str, price: &str) {
        self.send("D", &format!("11={name}|55=ACME|54={side}|60=NOW|38={qty}|40=2|44={price}|"));
    }

    /// Logs on with the next number.
    pub fn log_on(&mut self) {
        self.log_on_with("");
    }

    /// Logs on with more fields in the Logon.
    pub fn log_on_with(&mut self, more: &str) {
        self.send_logon(more);
        self.expect("35=A");
    }

    /// Logs on; the number of the response may be higher than expected, by what was missed.
    /// `false`: the venue ended the connection instead.
    pub fn try_log_on(&mut self) -> bool {
        self.response_to_logon().is_some_and(|message| message.has("35=A"))
    }

    fn response_to_logon(&mut self) -> Option<Message> {
        self.send_logon("");
        self.read_message().inspect(|message| self.next_in = message.seq() + 1)
    }

    /// The same, and it must succeed.
    pub fn log_on_after_gap(&mut self) {
        let response = self.response_to_logon();
        let is_logon = response.as_ref().is_some_and(|message| message.has("35=A"));
        assert!(is_logon, "{} is refused: {response:?}", self.route.sender);
    }

    /// With 5026=Y: tests look at the venue's own tags, too.
    fn send_logon(&mut self, more: &str) {
        let (name, heartbeat_s) = (self.route.sender.clone(), self.heartbeat_s);
        let prefix = if self.is_remote { OWN_PASSWORD_PREFIX } else { "" };
        let password = format!("{prefix}{}", name.to_lowercase());
        let more = if self.route.version == "FIXT.1.1" { &format!("1137=9|{more}") } else { more };
        self.send("A", &format!("98=0|108={heartbeat_s}|553={name}|554={password}|5026=Y|{more}"));
    }

    /// Writes on a thread of its own: the venue may stop reading for a while.
    pub fn write_in_background(&self, bytes: Vec<u8>) -> JoinHandle<std::io::Result<()>> {
        let mut socket = self.socket();
        std::thread::spawn(move || socket.write_all(&bytes))
    }

    /// Writes `bytes`, then heartbeats that repeat an old number, until `stop` or the end of the
    /// connection.
    pub fn write_until(&self, bytes: Vec<u8>, stop: Arc<AtomicBool>) -> JoinHandle<()> {
        let mut socket = self.socket();
        let repeated = self.numbered("0", 2, "43=Y|122=NOW|");
        std::thread::spawn(move || {
            for piece in bytes.chunks(4096) {
                if stop.load(Ordering::Relaxed) || socket.write_all(piece).is_err() {
                    return;
                }
            }
            while !stop.load(Ordering::Relaxed) && socket.write_all(&repeated).is_ok() {}
        })
    }

    /// Reads on a thread of its own until a message with this TestReqID (112) comes.
    pub fn read_in_background(&self, test_req_id: &str) -> JoinHandle<()> {
        let mut socket = self.socket();
        let last = format!("112={test_req_id}\u{1}").into_bytes();
        std::thread::spawn(move || {
            let (mut received, mut buffer) = (Vec::new(), [0; 65_536]);
            loop {
                let read = match socket.read(&mut buffer) {
                    Ok(0) => panic!("the connection ended"),
                    Ok(read) => read,
                    Err(_) => continue, // A timeout: the test that joins this thread has a deadline.
                };
                received.extend_from_slice(&buffer[..read]);
                if received.windows(last.len()).any(|window| window == last) {
                    return;
                }
                received.drain(..received.len().saturating_sub(last.len()));
            }
        })
    }

    /// The same connection, for another thread.
    pub fn socket(&self) -> TcpStream {
        self.socket.try_clone().unwrap()
    }

    /// Sends no more, and still reads.
    pub fn close_half(&self) {
        self.socket.shutdown(Shutdown::Write).unwrap();
    }

    /// Closes the connection. It may have ended already.
    pub fn hang_up(&self) {
        let _ = self.socket.shutdown(Shutdown::Both);
    }

    /// The next message has all these fields ([`Message::has`]).
    pub fn expect(&mut self, fields: &str) -> Message {
        let message = self.next_message(fields);
        assert!(message.has(fields), "{}: {message}\n  has not {fields}", self.route.sender);
        message
    }

    /// Some later message has all these fields.
    pub fn expect_skipping(&mut self, fields: &str) -> Message {
        loop {
            let message = self.next_message(fields);
            if message.has(fields) {
                return message;
            }
        }
    }

    /// Proves that the venue has sent nothing more: the response to a TestRequest comes next.
    pub fn expect_silence(&mut self) {
        let marker = format!("112=marker{}", self.next_out);
        self.send("1", &format!("{marker}|"));
        self.expect(&format!("35=0 {marker}"));
    }

    fn next_message(&mut self, wanted: &str) -> Message {
        let message = self.read_message();
        let message = message.unwrap_or_else(|| {
            panic!("{}: the connection ended, expected {wanted}", self.route.sender)
        });
        self.check_sequence(&message);
        message
    }

    /// Every message up to one with these fields, in whatever sequence.
    pub fn collect_until(&mut self, fields: &str) -> Vec<Message> {
        let mut messages = Vec::new();
        while !messages.last().is_some_and(|message: &Message| message.has(fields)) {
            messages.push(self.read_message().expect("more messages"));
        }
        messages
    }

    /// The connection ends; until then only heartbeats come.
    pub fn expect_end(&mut self) {
        while let Some(message) = self.read_message() {
            assert!(message.has("35=0"), "{}: not the end but {message}", self.route.sender);
        }
    }

    /// Reads until the connection ends; returns how many messages came.
    pub fn read_until_end(&mut self) -> usize {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        let on_time = |_: &Message| assert!(Instant::now() < deadline, "the connection goes on");
        std::iter::from_fn(|| self.read_message()).inspect(on_time).count()
    }

    fn check_sequence(&mut self, message: &Message) {
        assert_eq!(message.get("8"), Some(self.route.version), "{message}");
        if message.is_resent() {
            return;
        }
        if message.kind() != "5" {
            assert_eq!(message.seq(), self.next_in, "{}: {message}", self.route.sender);
        }
        self.next_in = message.seq() + 1;
    }

    /// The next message; `None`: the connection has ended.
    pub fn read_message(&mut self) -> Option<Message> {
        if let Some(message) = self.reader.message() {
            return Some(message);
        }
        let deadline = Instant::now() + WAIT_TIMEOUT;
        self.socket.set_read_timeout(Some(Duration::from_secs(1))).unwrap();
        let mut buffer = [0; 16_384];
        loop {
            match self.socket.read(&mut buffer) {
                Ok(0) => return None,
                Ok(read) => {
                    self.reader.push(&buffer[..read]);
                    if let Some(message) = self.reader.message() {
                        return Some(message);
                    }
                }
                Err(error) => match error.kind() {
                    ErrorKind::ConnectionReset => return None,
                    ErrorKind::Interrupted => {}
                    ErrorKind::WouldBlock => {
                        let name = &self.route.sender;
                        assert!(
                            Instant::now() < deadline,
                            "{name}: no message in {WAIT_TIMEOUT:?}"
                        );
                    }
                    _ => panic!("{}: {error}", self.route.sender),
                },
            }
        }
    }
}
