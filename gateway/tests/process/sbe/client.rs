//! A binary client for tests: sends valid and invalid messages, and decodes the responses strictly.

use crate::sbe::schema::{Decoded, Schema};
use hmac::{Hmac, KeyInit, Mac};
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};
use sys::interrupts::uninterrupted;
use testkit::{WAIT_TIMEOUT, fix::now_ns};

pub const KEY: &[u8] = b"secret-key";
const KEEPALIVE_MS: &str = "60000";

pub struct SbeClient {
    name: String,
    narrow: bool,
    socket: Option<TcpStream>,
    received: Vec<u8>,
    next_request: u64,
    version: u64,
    /// Last Negotiate or Establish: the given fields, and its bytes.
    entrance: (String, Pairs, Vec<u8>),
    address: String,
    is_established: bool,
    /// An established connection has ended, and the venue may not have noticed it yet.
    may_be_bound: bool,
    /// Every frame, and whether this client has sent it.
    pub frames: Vec<(bool, Vec<u8>)>,
}

/// Names and values of a message's fields.
pub type Pairs = Vec<(String, String)>;

impl SbeClient {
    pub fn new(name: String, narrow: bool) -> Self {
        Self {
            name,
            narrow,
            socket: None,
            received: Vec::new(),
            next_request: 1,
            version: 0,
            entrance: Default::default(),
            address: String::new(),
            is_established: false,
            may_be_bound: false,
            frames: Vec::new(),
        }
    }

    pub fn connect(&mut self, address: &str) -> Result<(), String> {
        let socket = TcpStream::connect(address).map_err(|error| error.to_string())?;
        socket.set_nodelay(true).map_err(|error| error.to_string())?;
        self.received.clear();
        (self.socket, self.address) = (Some(socket), address.to_owned());
        Ok(())
    }

    pub fn disconnect(&mut self) {
        self.socket = None;
        self.may_be_bound |= std::mem::take(&mut self.is_established);
    }

    pub fn log_on(&mut self, schema: &Schema, address: &str) -> Result<(), String> {
        self.connect(address)?;
        self.version += 1;
        let version = ("versionId".to_owned(), self.version.to_string());
        self.send_message(schema, "Negotiate", vec![version])?;
        self.expect(schema, "NegotiateResponse")?;
        self.next_request = 1;
        self.establish(schema)
    }

    pub fn come_back(&mut self, schema: &Schema, address: &str) -> Result<(), String> {
        self.connect(address)?;
        self.establish(schema)
    }

    fn establish(&mut self, schema: &Schema) -> Result<(), String> {
        let pairs =
            [("versionId", self.version.to_string()), ("nextSeqNo", self.next_request.to_string())];
        let pairs = pairs.map(|(name, value)| (name.to_owned(), value)).to_vec();
        self.send_message(schema, "Establish", pairs)?;
        self.expect(schema, "EstablishAck")
    }

    fn expect(&mut self, schema: &Schema, name: &str) -> Result<(), String> {
        let message = self.receive(schema)?;
        if message.name == name {
            Ok(())
        } else {
            Err(format!("{} came: {:?}", message.name, message.fields))
        }
    }

    /// Sends a message. Number, times, session and signature are filled in unless the test gives
    /// them. `again` repeats the last Negotiate or Establish, byte for byte.
    pub fn send_message(
        &mut self,
        schema: &Schema,
        message: &str,
        mut pairs: Pairs,
    ) -> Result<(), String> {
        if message == "again" {
            self.entrance.0 = message.to_owned();
            return self.send_framed(&self.entrance.2.clone());
        }
        let given = pairs.clone();
        let mut add = |name: &str, value: String| {
            if !pairs.iter().any(|(given, _)| given == name) {
                pairs.push((name.to_owned(), value));
            }
        };
        let enters = matches!(message, "Negotiate" | "Establish");
        let session = ["Sequence", "RetransmitRequest", "Terminate", "FinishedSending"];
        if enters {
            add("session", self.name.clone());
            add("timestamp", now_ns().to_string());
        } else if !session.contains(&message) {
            add("msgSeqNum", self.next_request.to_string());
        }
        if message == "Establish" {
            add("keepaliveMs", KEEPALIVE_MS.to_owned());
        }
        if message == "RetransmitRequest" {
            add("timestamp", "7".to_owned());
        }
        let value =
            |name: &str| pairs.iter().find(|(given, _)| given == name).map(|(_, v)| v.clone());
        if let Some(version) = value("versionId") {
            self.version = version.parse().expect("a number");
        }
        if let Some(number) = value("msgSeqNum") {
            self.next_request = number.parse::<u64>().expect("a number") + 1;
        }
        let mut bytes = schema.encode(message, &pairs);
        if enters && value("signature").is_none() {
            let (at, size) = schema.place(message, "signature");
            let mut mac = Hmac::<sha2::Sha256>::new_from_slice(KEY).expect("a key");
            mac.update(&bytes[..at]);
            bytes[at..at + size].fill(0);
            bytes[at..at + 32].copy_from_slice(&mac.finalize().into_bytes());
        }
        if enters {
            self.entrance = (message.to_owned(), given, bytes.clone());
        }
        self.send_framed(&bytes)
    }

    pub fn send_framed(&mut self, message: &[u8]) -> Result<(), String> {
        let mut bytes = match self.narrow {
            true => (message.len() as u16 + 4).to_le_bytes().to_vec(),
            false => (message.len() as u32 + 6).to_le_bytes().to_vec(),
        };
        bytes.extend([0x50, 0xEB]);
        bytes.extend(message);
        self.frames.push((true, bytes.clone()));
        self.send(&bytes)
    }

    pub fn send(&mut self, bytes: &[u8]) -> Result<(), String> {
        let socket = self.socket.as_mut().ok_or("not connected")?;
        socket.write_all(bytes).map_err(|error| error.to_string())
    }

    /// The next message. The venue rejects a new connection until it has noticed the end of the
    /// earlier one; in that case this connects again.
    pub fn receive(&mut self, schema: &Schema) -> Result<Decoded, String> {
        let deadline = Instant::now() + WAIT_TIMEOUT;
        loop {
            let Some(message) = self.message(WAIT_TIMEOUT)? else {
                return Err("nothing came".to_owned());
            };
            // A client ignores templates that its schema does not have.
            if schema.name_of(&message).is_none() {
                continue;
            }
            let message = schema.decode(&message)?;
            let reason = message.fields.get("reason").map(String::as_str);
            let may_be_bound = self.may_be_bound && Instant::now() < deadline;
            if may_be_bound && reason == Some("AlreadyEstablished") {
                self.frames.truncate(self.frames.len() - 2); // As if it had not happened.
                std::thread::sleep(Duration::from_millis(5));
                self.connect(&self.address.clone())?;
                let (entrance, pairs, _) = self.entrance.clone();
                self.send_message(schema, &entrance, pairs)?;
                continue;
            }
            if message.name == "EstablishAck" {
                (self.is_established, self.may_be_bound) = (true, false);
            }
            return Ok(message);
        }
    }

    pub fn expect_closed(&mut self, schema: &Schema) -> Result<(), String> {
        match self.message(WAIT_TIMEOUT) {
            Err(why) if why == "closed" => {
                self.disconnect();
                Ok(())
            }
            Err(why) => Err(why),
            Ok(None) => Err("still open".to_owned()),
            Ok(Some(message)) => Err(format!("{:?} came", schema.decode(&message)?)),
        }
    }

    /// The next message; `Ok(None)`: none within `patience`.
    fn message(&mut self, patience: Duration) -> Result<Option<Vec<u8>>, String> {
        let end = Instant::now() + patience;
        loop {
            let width = if self.narrow { 2 } else { 4 };
            if self.received.len() >= width + 2 {
                let mut length = [0; 4];
                length[..width].copy_from_slice(&self.received[..width]);
                let length = u32::from_le_bytes(length) as usize;
                assert_eq!(self.received[width..width + 2], [0x50, 0xEB], "the encoding");
                if self.received.len() >= length {
                    let message = self.received[width + 2..length].to_vec();
                    self.frames.push((false, self.received[..length].to_vec()));
                    self.received.drain(..length);
                    return Ok(Some(message));
                }
            }
            let left = end.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Ok(None);
            }
            let socket = self.socket.as_mut().ok_or("not connected")?;
            socket.set_read_timeout(Some(left)).map_err(|error| error.to_string())?;
            let mut bytes = [0; 4096];
            match uninterrupted(|| socket.read(&mut bytes)) {
                Ok(0) => return Err("closed".to_owned()),
                Ok(count) => self.received.extend_from_slice(&bytes[..count]),
                Err(e) if matches!(e.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {}
                Err(e) if e.kind() == ErrorKind::ConnectionReset => return Err("closed".to_owned()),
                Err(error) => return Err(error.to_string()),
            }
        }
    }
}
