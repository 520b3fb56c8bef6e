//! One FIX connection to a host: its Logon, and the messages in both directions.

use super::Request;
use crate::accounts::keys::Venue;
use codecs::fix::fields::Scanner;
use codecs::fix::frame::{self, Frame};
use codecs::fix::inbound::msg_type_of;
use codecs::fix::outbound::{session, texts};
use codecs::fix::tables::{msg_type, tag};
use codecs::fix::time::Precision;
use codecs::fix::write::Writer;
use std::io;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout_at};

/// Longest message in either direction.
const MESSAGE_BYTES_MAX: usize = 8192;
/// Time to connect and log on, and for a response after a request's deadline.
pub(super) const TIMEOUT: Duration = Duration::from_secs(5);
/// HeartBtInt (108).
pub(super) const HEARTBEAT_S: u32 = 10;
/// Marks the errors between a Logon and its response.
pub(super) const LOGON_REJECTED: io::ErrorKind = io::ErrorKind::InvalidData;

/// What the venue sends on this connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Logon,
    Other,
}

pub(super) struct Connection {
    venue: Venue,
    /// Its position among the venue's hosts.
    pub(super) host: usize,
    socket: TcpStream,
    /// MsgSeqNum (34) of the last message.
    pub(super) number: u64,
    /// Room for the message that is being written.
    message: Box<[u8; MESSAGE_BYTES_MAX]>,
    out: Vec<u8>,
    received: Vec<u8>,
}

impl Connection {
    /// `timeout` covers the TCP connection and the Logon.
    pub(super) async fn log_on(venue: Venue, host: usize, timeout: Duration) -> io::Result<Self> {
        let deadline = Instant::now() + timeout;
        let socket = timeout_at(deadline, TcpStream::connect(&venue.hosts[host])).await??;
        socket.set_nodelay(true)?;
        let password = venue.password.clone();
        let message = Box::new([0; MESSAGE_BYTES_MAX]);
        let mut connection =
            Self { venue, host, socket, number: 0, message, out: Vec::new(), received: Vec::new() };
        connection.begin(msg_type::LOGON, |w| {
            session::logon(w, HEARTBEAT_S, true);
            w.text(tag::PASSWORD, password.as_bytes());
        });
        connection.flush().await?;
        let response = timeout_at(deadline, connection.read()).await?;
        let kinds = response.map_err(|error| io::Error::new(LOGON_REJECTED, error))?;
        if !kinds.contains(&Kind::Logon) {
            return Err(io::Error::new(LOGON_REJECTED, "refused"));
        }
        Ok(connection)
    }

    pub(super) fn address(&self) -> &str {
        &self.venue.hosts[self.host]
    }

    pub(super) fn begin(&mut self, kind: &[u8], fields: impl FnOnce(&mut Writer<'_>)) {
        self.message(kind, "", fields);
    }

    fn message(&mut self, kind: &[u8], of: &str, fields: impl FnOnce(&mut Writer<'_>)) {
        self.number += 1;
        let mut w = Writer::begin(&mut *self.message, kind);
        w.uint(tag::MSG_SEQ_NUM, self.number);
        w.text(tag::SENDER_COMP_ID, self.venue.session.as_bytes());
        w.text(tag::TARGET_COMP_ID, self.venue.comp_id.as_bytes());
        w.text(tag::ON_BEHALF_OF_COMP_ID, of.as_bytes());
        w.timestamp(tag::SENDING_TIME, now_ns(), Precision::Millis);
        fields(&mut w);
        self.out.extend_from_slice(w.finish().expect("requests have bounded fields"));
    }

    pub(super) fn request(&mut self, request: &Request) {
        let is_own = request.kind == msg_type::HEARTBEAT;
        self.message(request.kind, if is_own { "" } else { &request.session }, |w| {
            // An order list has it in its orders.
            if !is_own
                && ![msg_type::NEW_ORDER_LIST, msg_type::TEST_REQUEST].contains(&request.kind)
            {
                w.timestamp(tag::TRANSACT_TIME, now_ns(), Precision::Millis);
            }
            request.fields.iter().for_each(|(tag, value)| w.text(*tag, value.as_bytes()));
        });
    }

    pub(super) async fn flush(&mut self) -> io::Result<()> {
        let sent = self.socket.write_all(&self.out).await;
        self.out.clear();
        sent
    }

    /// Reads messages and responds to those that need it.
    pub(super) async fn read(&mut self) -> io::Result<Vec<Kind>> {
        // Dropped while it waits, this loses nothing.
        let mut kinds = Vec::new();
        while kinds.is_empty() {
            self.received.reserve(MESSAGE_BYTES_MAX);
            if self.socket.read_buf(&mut self.received).await? == 0 {
                return Err(io::Error::other("the venue has closed the connection"));
            }
            let mut received = std::mem::take(&mut self.received);
            let mut used = 0;
            let mut scanner = Scanner::new();
            while let Some(rest) = received.get(used..).filter(|rest| !rest.is_empty()) {
                match frame::next(rest, MESSAGE_BYTES_MAX) {
                    Frame::Message { body, len } => {
                        used += len;
                        kinds.push(self.on_message(body, &mut scanner)?);
                    }
                    Frame::Incomplete { .. } => break,
                    _ => return Err(io::Error::other("what it sends is not FIX 4.4")),
                }
            }
            received.drain(..used);
            self.received = received;
        }
        Ok(kinds)
    }

    fn on_message(&mut self, body: &[u8], scanner: &mut Scanner) -> io::Result<Kind> {
        let fields = scanner.scan(body);
        let text = |tag| String::from_utf8_lossy(fields.get(tag).unwrap_or_default());
        match msg_type_of(body) {
            msg_type::LOGON => return Ok(Kind::Logon),
            msg_type::LOGOUT => {
                return Err(io::Error::other(format!("logged out: {}", text(tag::TEXT))));
            }
            msg_type::TEST_REQUEST => {
                let id = fields.get(tag::TEST_REQ_ID).unwrap_or_default().to_vec();
                self.begin(msg_type::HEARTBEAT, |w| session::heartbeat(w, &id));
            }
            // The client gets this one, and a busy one would fill the log.
            msg_type::BUSINESS_MESSAGE_REJECT
                if fields.get(tag::TEXT) == Some(texts::business_rejected(0, true)) => {}
            msg_type::REJECT | msg_type::BUSINESS_MESSAGE_REJECT => {
                tracing::warn!("the venue has rejected a request: {}", text(tag::TEXT));
            }
            _ => {}
        }
        Ok(Kind::Other)
    }
}

pub(super) fn now_ns() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_nanos() as u64)
}
