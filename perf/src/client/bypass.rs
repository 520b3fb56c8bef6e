//! The venue's own TCP over AF_XDP, as a client. It never sleeps.
//!
//! On veth, a server's send then runs none of the client's TCP, as if the client had its own host.

use super::network::{Arrival, CONNECT_TIMEOUT, Network};
use net::stream::xdp::XdpTransport;
use net::{Close, ConnId, NetEvent, StreamTransport, TransportLimits};
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::time::Instant;
use sys::threads::clock::monotonic_ns;

const WRITE_BYTES_MAX: usize = 16 << 10;

struct Connection {
    id: ConnId,
    has_ended: bool,
    /// The end of the last poll that brought news.
    stamped: Option<u64>,
}

pub(super) struct Bypass {
    transport: XdpTransport,
    events: Vec<NetEvent>,
    connections: Vec<Option<Connection>>,
    /// By slot of the transport.
    numbers: Vec<usize>,
    woken: Vec<usize>,
}

impl Bypass {
    pub(super) fn new(connections: u16) -> io::Result<Self> {
        // A closed connection keeps its place for a moment.
        let connections_max = connections * 2;
        let limits = TransportLimits { connections_max, ..TransportLimits::default() };
        Ok(Self {
            transport: XdpTransport::new(limits)?,
            events: Vec::with_capacity(1024),
            connections: (0..connections).map(|_| None).collect(),
            numbers: vec![0; connections_max.into()],
            woken: Vec::new(),
        })
    }

    /// `connecting` is the number of the connection that may become established.
    fn poll(&mut self, connecting: usize) {
        let stamped = (self.transport.poll(&mut self.events) > 0).then(monotonic_ns);
        for event in &self.events {
            let id = event.conn();
            if matches!(event, NetEvent::Accepted { .. }) {
                self.numbers[usize::from(id.slot)] = connecting;
                self.connections[connecting] = Some(Connection { id, has_ended: false, stamped });
            }
            let number = self.numbers[usize::from(id.slot)];
            if let Some(connection) = &mut self.connections[number] {
                connection.has_ended |= matches!(event, NetEvent::Closed { .. });
                connection.stamped = stamped;
                self.woken.push(number);
            }
        }
    }

    fn connection(&self, number: usize) -> io::Result<&Connection> {
        self.connections[number].as_ref().ok_or_else(|| ErrorKind::NotConnected.into())
    }
}

impl Network for Bypass {
    fn connect(&mut self, number: usize, address: SocketAddr) -> io::Result<()> {
        self.close(number);
        let refusals = self.transport.stats().accept_errors;
        self.transport.connect(address)?;
        let began = Instant::now();
        while self.connections[number].is_none() {
            if self.transport.stats().accept_errors != refusals {
                return Err(ErrorKind::ConnectionRefused.into());
            }
            if began.elapsed() > CONNECT_TIMEOUT {
                let fix = "on veth, turn off the peer's checksum offload: ethtool -K PEER tx off";
                return Err(io::Error::other(format!("no valid response\n  fix: {fix}")));
            }
            self.poll(number);
            std::thread::yield_now();
        }
        Ok(())
    }

    fn wait(&mut self, _: Option<u64>, woken: &mut Vec<usize>) -> io::Result<()> {
        self.poll(0);
        woken.append(&mut self.woken);
        Ok(())
    }

    fn write(&mut self, number: usize, bytes: &[u8]) -> io::Result<usize> {
        let id = self.connection(number)?.id;
        let count = bytes.len().min(WRITE_BYTES_MAX);
        let room = self.transport.reserve(id, count).ok_or(ErrorKind::WouldBlock)?;
        room.copy_from_slice(&bytes[..count]);
        self.transport.commit(id, count);
        self.transport.flush();
        Ok(count)
    }

    fn read(&mut self, number: usize, into: &mut [u8]) -> io::Result<Arrival> {
        let &Connection { id, has_ended, stamped } = self.connection(number)?;
        let received = self.transport.received(id);
        if received.is_empty() && !has_ended {
            return Err(ErrorKind::WouldBlock.into());
        }
        let bytes = received.len().min(into.len());
        into[..bytes].copy_from_slice(&received[..bytes]);
        self.transport.consume(id, bytes);
        Ok(Arrival { bytes, stamped })
    }

    fn close(&mut self, number: usize) {
        if let Some(connection) = self.connections[number].take() {
            self.transport.close(connection.id, Close::Flushed);
        }
    }
}
