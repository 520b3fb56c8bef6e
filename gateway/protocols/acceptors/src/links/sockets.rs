//! The connections of the links, on the first gateway's thread and in its transport. This side
//! encrypts, sends, receives and decrypts. It does not look into the frames.

use super::pipe::FramePipe;
use net::{
    BoxedTransport, Close, ConnId, NetEvent, StreamTransport, TransportKind, TransportLimits,
};
use std::io;
use std::sync::mpsc::{Receiver, SyncSender};
use sys::tcp::encrypted::Detached;
use sys::tcp::readiness::SecondTransportWake;
use sys::tcp::records::{RECORD_OVERHEAD_BYTES, RecordCipher};

/// For the links of all partitions, and some rivals.
const OWN_TRANSPORT_PLACES: u16 = 32;

/// A connection on its way to the gateway.
pub(super) struct NewSocket {
    pub(super) connection: Detached,
    pub(super) pipe: FramePipe,
    /// Dropped when the connection ends.
    pub(super) alive: SyncSender<()>,
}

/// The gateway's part of the links.
pub struct LinkSockets {
    arrivals: Receiver<NewSocket>,
    sockets: Vec<LinkSocket>,
    /// Only if the gateway's transport bypasses the kernel.
    own: Option<OwnTransport>,
}

struct OwnTransport {
    _wake: SecondTransportWake,
    transport: BoxedTransport,
    events: Vec<NetEvent>,
}

struct LinkSocket {
    conn: ConnId,
    outbound: RecordCipher,
    inbound: RecordCipher,
    /// Bytes that came with the handshake, and the rest of their last record.
    unread: Vec<u8>,
    pipe: FramePipe,
    /// No more bytes will arrive.
    has_ended: bool,
    _alive: SyncSender<()>,
}

impl LinkSockets {
    pub(super) fn new(arrivals: Receiver<NewSocket>) -> Self {
        Self { arrivals, sockets: Vec::new(), own: None }
    }

    /// Notes a `Closed` event of the gateway's transport, which may be that of a client.
    pub(crate) fn on_closed(&mut self, conn: ConnId) {
        if self.own.is_none() {
            mark_ended(&mut self.sockets, conn);
        }
    }

    /// Passes received frames to the engine's thread. Returns their number.
    pub(crate) fn receive(&mut self, gateway: &mut dyn StreamTransport) -> usize {
        while let Ok(arrival) = self.arrivals.try_recv() {
            if let Err(error) = self.adopt(arrival, gateway) {
                tracing::warn!("link: the gateway cannot serve a new connection: {error}");
            }
        }
        if let Some(own) = &mut self.own {
            own.transport.poll(&mut own.events);
            for event in &own.events {
                if let NetEvent::Closed { conn, .. } = event {
                    mark_ended(&mut self.sockets, *conn);
                }
            }
        }
        self.for_each_socket(gateway, LinkSocket::receive)
    }

    /// Queues the frames of the engine's thread for the gateway's next flush. Returns their number.
    pub(crate) fn send(&mut self, gateway: &mut dyn StreamTransport) -> usize {
        let frames = self.for_each_socket(gateway, LinkSocket::send);
        if let Some(own) = &mut self.own {
            own.transport.flush();
        }
        frames
    }

    /// Closes each connection for which `work` returns `None`.
    fn for_each_socket(
        &mut self,
        gateway: &mut dyn StreamTransport,
        work: fn(&mut LinkSocket, &mut dyn StreamTransport) -> Option<usize>,
    ) -> usize {
        let transport = match &mut self.own {
            Some(own) => &mut *own.transport,
            None => gateway,
        };
        let mut done = 0;
        self.sockets.retain_mut(|socket| {
            let frames = work(socket, transport);
            if frames.is_none() {
                transport.close(socket.conn, Close::Flushed);
            }
            done += frames.unwrap_or(1);
            frames.is_some()
        });
        done
    }

    #[cold]
    fn adopt(&mut self, arrival: NewSocket, gateway: &mut dyn StreamTransport) -> io::Result<()> {
        if !gateway.adopts_sockets() && self.own.is_none() {
            let limits = TransportLimits {
                connections_max: OWN_TRANSPORT_PLACES,
                ..TransportLimits::default()
            };
            let (transport, _) = net::open(TransportKind::Mio, limits)?;
            let wake = SecondTransportWake::new(&gateway.doorbell(), &transport.doorbell())?;
            let events = Vec::with_capacity(4 * usize::from(OWN_TRANSPORT_PLACES));
            self.own = Some(OwnTransport { _wake: wake, transport, events });
        }
        let Detached { socket, outbound, inbound, unread } = arrival.connection;
        let conn = match &mut self.own {
            Some(own) => own.transport.adopt(socket)?,
            None => gateway.adopt(socket)?,
        };
        self.sockets.push(LinkSocket {
            conn,
            outbound,
            inbound,
            unread,
            pipe: arrival.pipe,
            has_ended: false,
            _alive: arrival.alive,
        });
        Ok(())
    }
}

fn mark_ended(sockets: &mut [LinkSocket], conn: ConnId) {
    for socket in sockets {
        socket.has_ended |= socket.conn == conn;
    }
}

impl LinkSocket {
    /// `None`: the peer has closed the connection, or has sent something other than frames.
    fn receive(&mut self, transport: &mut dyn StreamTransport) -> Option<usize> {
        let mut frames = 0;
        while let Some(frame) = self.pipe.begin_frame() {
            let is_buffered = !self.unread.is_empty();
            let received = if is_buffered { &self.unread } else { transport.received(self.conn) };
            if let Some(record) = self.inbound.open(received, frame).ok()? {
                if !record.is_last {
                    return None; // A frame fits one record.
                }
                if is_buffered {
                    self.unread.drain(..record.bytes);
                } else {
                    transport.consume(self.conn, record.bytes);
                }
                self.pipe.send_frame();
                frames += 1;
            } else if is_buffered && let further @ [_, ..] = transport.received(self.conn) {
                self.unread.extend_from_slice(further);
                transport.consume(self.conn, further.len());
            } else if self.has_ended {
                return None;
            } else {
                break;
            }
        }
        Some(frames)
    }

    /// `None`: the engine's thread has closed the connection.
    fn send(&mut self, transport: &mut dyn StreamTransport) -> Option<usize> {
        // Read first, so that the peer gets the frames before the end.
        let is_closed = self.pipe.is_closed();
        let mut frames = 0;
        while let Some(frame) = self.pipe.peek_frame() {
            let bytes = frame.len() + RECORD_OVERHEAD_BYTES;
            let Some(room) = transport.reserve(self.conn, bytes) else { break };
            self.outbound.seal(frame, true, &mut room[..bytes]).expect("a frame fits one record");
            transport.commit(self.conn, bytes);
            self.pipe.release_frame();
            frames += 1;
        }
        if is_closed { None } else { Some(frames) }
    }
}
