//! One TLS connection: the state of rustls between the buffers of the caller and of the inner
//! transport.

use crate::stream::buffers::ReceiveBuffer;
use crate::stream::transport::{CloseReason, ConnId, StreamTransport};
use rustls::{ServerConfig, ServerConnection};
use std::io::{ErrorKind, Read, Write};
use std::net::IpAddr;
use std::sync::Arc;

/// Room in the inner transport for one piece of encrypted bytes. A turn's reports usually fit.
const PIECE_BYTES: usize = 4096;
/// Bytes of a handshake that are passed to its thread at once.
const WIRE_BYTES: usize = 16 << 10;
/// The receive buffer of rustls begins with this size, and grows to that of a record.
const FIRST_READ_BYTES: usize = 4096;
/// That buffer doubles to 32 KiB for the longest record, and is copied from its former 16 KiB. A
/// reserve of 64 KiB would be a mapping of its own, and leave the heap when it is freed.
const HEAP_RESERVE_BYTES: usize = 56 << 10;

/// Buffer sizes of a connection, as in `TransportLimits`.
#[derive(Clone, Copy)]
pub(super) struct Sizes {
    pub(super) receive: usize,
    pub(super) send: usize,
}

/// See the top of this file.
pub(super) struct Session {
    tls: ServerConnection,
    peer: IpAddr,
    /// Decrypted bytes that the caller has not consumed.
    received: ReceiveBuffer,
    /// Bytes of the caller that are not encrypted yet, the first `filled`.
    send: Box<[u8]>,
    filled: usize,
    /// Size of the last `reserve` that found no room; 0: none.
    wanted: usize,
    /// Handshake: bytes from the peer, and after a step those to the peer.
    wire: Vec<u8>,
    /// Resident memory in the handshake thread's heap, where rustls has its receive buffer. It is
    /// freed just before that buffer grows, which then takes no page fault.
    heap_reserve: Vec<u8>,
    /// The peer has ended the stream, or TLS has failed.
    end: Option<CloseReason>,
    /// Decrypting has stopped because the caller does not consume.
    is_full: bool,
    /// Notify the peer that no more bytes follow, after the last ones.
    sends_close_notify: bool,
}

impl Session {
    pub(super) fn new(
        config: Arc<ServerConfig>,
        sizes: Sizes,
        peer: IpAddr,
    ) -> Result<Self, rustls::Error> {
        let mut tls = ServerConnection::new(config)?;
        // `encrypt` gives it more only when it has sent everything.
        tls.set_buffer_limit(None);
        // Filled once, so that this thread takes the page faults.
        let mut wire = vec![1; WIRE_BYTES];
        std::hint::black_box(&mut wire).clear();
        Ok(Self {
            tls,
            peer,
            received: ReceiveBuffer::new(sizes.receive),
            send: vec![0; sizes.send].into(),
            filled: 0,
            wanted: 0,
            wire,
            heap_reserve: Vec::new(),
            end: None,
            is_full: false,
            sends_close_notify: false,
        })
    }

    /// Address of the client.
    pub(super) fn peer(&self) -> IpAddr {
        self.peer
    }

    // ----- handshake -----

    pub(super) fn is_handshaking(&self) -> bool {
        self.tls.is_handshaking() && self.end.is_none()
    }

    /// Takes bytes for the next step of the handshake. Returns how many.
    pub(super) fn take_wire(&mut self, bytes: &[u8]) -> usize {
        let taken = bytes.len().min(WIRE_BYTES - self.wire.len());
        self.wire.extend_from_slice(&bytes[..taken]);
        taken
    }

    /// The next step, on the handshake thread. Costs up to a millisecond.
    ///
    /// # Errors
    /// The handshake has failed; the peer gets an alert.
    pub(super) fn step(&mut self) -> Result<(), String> {
        let mut result = Ok(());
        let mut rest = self.wire.as_slice();
        while !rest.is_empty() && result.is_ok() {
            result = match (self.tls.read_tls(&mut rest), self.tls.process_new_packets()) {
                // After a close_notify, rustls reads nothing more. `decrypt` reports the end.
                (Ok(0), Ok(_)) => break,
                (Ok(_), Ok(_)) => Ok(()),
                (Err(error), _) => Err(error.to_string()),
                (_, Err(error)) => Err(error.to_string()),
            };
        }
        self.wire.clear();
        while self.tls.wants_write() && self.tls.write_tls(&mut self.wire).is_ok() {}
        if result.is_err() {
            self.fail();
        } else if !self.tls.is_handshaking() {
            // So that this thread takes the page faults, and only for a completed handshake.
            for buffer in [self.received.room(0), &mut self.send] {
                std::hint::black_box(buffer).fill(0);
            }
            self.heap_reserve = vec![1; HEAP_RESERVE_BYTES];
        }
        result
    }

    /// Sends what the last step has written. It fits: nothing else was sent before.
    pub(super) fn send_wire(&mut self, inner: &mut dyn StreamTransport, conn: ConnId) {
        for piece in self.wire.chunks(PIECE_BYTES) {
            match inner.reserve(conn, piece.len()) {
                Some(room) => room.copy_from_slice(piece),
                None => break,
            }
            inner.commit(conn, piece.len());
        }
        self.wire.clear();
    }

    // ----- bytes in -----

    /// Decrypts up to `wire_bytes` of what has arrived, as long as the caller keeps up. Returns the
    /// number of new bytes for the caller.
    pub(super) fn decrypt(
        &mut self,
        inner: &mut dyn StreamTransport,
        conn: ConnId,
        mut wire_bytes: usize,
    ) -> usize {
        let mut new_bytes = 0;
        self.is_full = false;
        while self.end.is_none() {
            if self.received.is_full() {
                self.is_full = true;
                break;
            }
            match self.tls.reader().read(self.received.room(PIECE_BYTES)) {
                Ok(0) => {
                    self.end = Some(CloseReason::Eof);
                    break;
                }
                Ok(bytes) => {
                    self.received.filled(bytes);
                    new_bytes += bytes;
                    continue;
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => {}
                Err(_) => self.fail(),
            }
            let wire = inner.received(conn);
            if wire.len() > FIRST_READ_BYTES {
                self.heap_reserve = Vec::new();
            }
            let wire = &wire[..wire.len().min(wire_bytes)];
            if wire.is_empty() {
                break;
            }
            let mut rest = wire;
            let read = self.tls.read_tls(&mut rest);
            let used = wire.len() - rest.len();
            wire_bytes -= used;
            inner.consume(conn, used);
            if used == 0 || read.is_err() || self.tls.process_new_packets().is_err() {
                self.fail();
            }
        }
        new_bytes
    }

    pub(super) fn received(&self) -> &[u8] {
        self.received.held()
    }

    /// `true`: decrypting can go on.
    pub(super) fn consume(&mut self, bytes: usize) -> bool {
        self.received.consume(bytes);
        self.is_full && !self.received.is_full()
    }

    /// Decrypted bytes wait until the caller consumes.
    pub(super) fn is_full(&self) -> bool {
        self.is_full
    }

    fn fail(&mut self) {
        self.end = Some(CloseReason::Error(libc::EPROTO));
    }

    /// Why TLS has no more bytes for the caller; `None`: it may have.
    pub(super) fn end(&self) -> Option<CloseReason> {
        self.end
    }

    // ----- bytes out -----

    pub(super) fn reserve(
        &mut self,
        inner: &mut dyn StreamTransport,
        conn: ConnId,
        bytes: usize,
    ) -> Option<&mut [u8]> {
        assert!(bytes <= self.send.len(), "reserved more than an out buffer holds");
        if self.filled + bytes > self.send.len() {
            self.encrypt(inner, conn);
        }
        if self.filled + bytes > self.send.len() {
            self.wanted = bytes;
        }
        self.send.get_mut(self.filled..self.filled + bytes)
    }

    pub(super) fn commit(&mut self, bytes: usize) {
        self.filled += bytes;
        assert!(self.filled <= self.send.len(), "committed more than was reserved");
    }

    /// `true`, once: a rejected `reserve` would now succeed.
    pub(super) fn has_room_again(&mut self) -> bool {
        let has_room = self.wanted > 0 && self.filled + self.wanted <= self.send.len();
        if has_room {
            self.wanted = 0;
        }
        has_room
    }

    pub(super) fn queued_bytes(&self) -> usize {
        self.filled + usize::from(self.tls.wants_write())
    }

    /// Sends a closing alert after everything else.
    pub(super) fn send_close_notify(&mut self) {
        self.sends_close_notify = true;
    }

    /// Encrypts what is committed and passes it on. `false`: the inner transport has no room for
    /// all of it; it reports when it has.
    pub(super) fn encrypt(&mut self, inner: &mut dyn StreamTransport, conn: ConnId) -> bool {
        loop {
            while self.tls.wants_write() {
                let Some(mut room) = inner.reserve(conn, PIECE_BYTES) else { return false };
                let written = self.tls.write_tls(&mut room).unwrap_or(0);
                inner.commit(conn, written);
            }
            if self.filled > 0 {
                let bytes = &self.send[..std::mem::take(&mut self.filled)];
                if self.tls.writer().write_all(bytes).is_err() {
                    self.fail();
                    return true;
                }
            } else if std::mem::take(&mut self.sends_close_notify) {
                self.tls.send_close_notify();
            } else {
                return true;
            }
        }
    }
}
