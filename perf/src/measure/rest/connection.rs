//! One HTTP connection that has one request in flight at most, and never blocks.

use mio::net::TcpStream;
use std::io::{self, ErrorKind, Read, Write};

/// More than the web gateway and a load balancer send.
const HEADERS_MAX: usize = 32;
/// So much of a response is kept, for its head and the text of an error.
const KEPT_BYTES: usize = 4096;

pub(super) struct Connection {
    socket: TcpStream,
    unsent: Vec<u8>,
    /// The beginning of the response.
    kept: Vec<u8>,
    received_bytes: usize,
}

/// A complete response.
pub(super) struct Response {
    pub(super) status: u16,
    /// Its beginning.
    pub(super) body: String,
    pub(super) closes_connection: bool,
}

impl Connection {
    pub(super) const fn new(socket: TcpStream) -> Self {
        Self { socket, unsent: Vec::new(), kept: Vec::new(), received_bytes: 0 }
    }

    pub(super) fn send(&mut self, message: String) -> io::Result<()> {
        self.unsent = message.into_bytes();
        self.kept.clear();
        self.received_bytes = 0;
        self.flush()
    }

    fn flush(&mut self) -> io::Result<()> {
        while !self.unsent.is_empty() {
            match self.socket.write(&self.unsent) {
                Ok(bytes) => drop(self.unsent.drain(..bytes)),
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(error) => return Err(error),
            }
        }
        Ok(())
    }

    /// Continues the request. `buffer` is room for a read.
    pub(super) fn on_ready(&mut self, buffer: &mut [u8]) -> io::Result<Option<Response>> {
        self.flush()?;
        loop {
            let bytes = match self.socket.read(buffer) {
                Ok(0) => return Err(io::Error::other("the server has closed the connection")),
                Ok(bytes) => bytes,
                Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(None),
                Err(error) => return Err(error),
            };
            self.received_bytes += bytes;
            self.kept.extend_from_slice(&buffer[..bytes.min(KEPT_BYTES - self.kept.len())]);
            if let Some(response) = Response::of(&self.kept, self.received_bytes)? {
                return Ok(Some(response));
            }
        }
    }
}

impl Response {
    /// From the first of so many bytes. `None`: it is not complete.
    fn of(beginning: &[u8], received_bytes: usize) -> io::Result<Option<Self>> {
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut head = httparse::Response::new(&mut headers);
        let httparse::Status::Complete(head_bytes) =
            head.parse(beginning).map_err(io::Error::other)?
        else {
            return Ok(None);
        };
        let value_of = |name: &str| {
            let header = head.headers.iter().find(|it| it.name.eq_ignore_ascii_case(name))?;
            str::from_utf8(header.value).ok()
        };
        let body_bytes = value_of("content-length").and_then(|it| it.parse::<usize>().ok());
        let body_bytes = body_bytes.ok_or_else(|| io::Error::other("a response has no length"))?;
        if received_bytes - head_bytes < body_bytes {
            return Ok(None);
        }
        Ok(Some(Self {
            status: head.code.unwrap_or_default(),
            body: String::from_utf8_lossy(&beginning[head_bytes..]).into(),
            closes_connection: value_of("connection").is_some_and(|it| it == "close"),
        }))
    }
}

#[test]
fn a_response_counts_only_when_it_is_complete() {
    let text =
        b"HTTP/1.1 429 Too Many Requests\r\nContent-Length: 4\r\nconnection: close\r\n\r\nslow";
    for length in 0..text.len() {
        assert!(Response::of(&text[..length], length).unwrap().is_none(), "{length}");
    }
    let response = Response::of(text, text.len()).unwrap().unwrap();
    assert_eq!((response.status, &*response.body, response.closes_connection), (429, "slow", true));
    let head = b"HTTP/1.1 200 OK\r\ncontent-length: 9000\r\n\r\n";
    assert!(Response::of(head, head.len() + 9000).unwrap().is_some());
    assert!(Response::of(b"HTTP/1.1 200 OK\r\n\r\n", 19).is_err());
}
