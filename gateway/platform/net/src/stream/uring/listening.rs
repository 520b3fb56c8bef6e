//! Listeners of the io_uring transport: each has a few accepts in flight, which are renewed when
//! they complete.
//!
//! A multishot accept would deliver connections even without a free slot. If new connections have
//! to wait, there are never more accepts than slots, and the rest waits in the kernel.

use std::io;
use std::net::SocketAddr;
use std::os::fd::{AsRawFd, FromRawFd, OwnedFd, RawFd};

use io_uring::opcode;
use io_uring::types::{CancelBuilder, Fd};
use socket2::Socket;

use crate::stream::busy_poll;
use crate::stream::connections::CLOSED;
use crate::stream::transport::CloseReason;
use crate::stream::uring::{Io, Operation, UringTransport};
use sys::tcp;
use sys::threads::clock;

/// Delay after a failed accept. Without descriptors, an immediate retry would be a busy loop.
const ACCEPT_RETRY_NS: u64 = 10_000_000;
/// Accepts in flight per listener: the number of connections that can arrive in one turn.
const ACCEPTS_PER_LISTENER: usize = 4;

/// One listening socket.
pub(super) struct Listener {
    /// `None`: closed. The descriptor must outlive the accepts in flight.
    socket: Option<Socket>,
    /// Accepts in flight.
    accepting: usize,
    stopped: bool,
    pub(super) retry_at_ns: u64,
}

impl UringTransport {
    pub(super) fn open_listener(
        &mut self,
        addr: SocketAddr,
        shares_port: bool,
    ) -> io::Result<SocketAddr> {
        tcp::listener_number(self.listeners.len())?;
        let (socket, bound) = tcp::listener(addr, shares_port)?;
        if let Some(source) = self.timestamps {
            source.enable(&socket)?;
        }
        let socket = Some(socket);
        self.listeners.push(Listener { socket, accepting: 0, stopped: false, retry_at_ns: 0 });
        self.lacks_accepts = true;
        Ok(bound)
    }

    pub(super) fn close_listeners(&mut self) {
        for number in 0..self.listeners.len() {
            let listener = &mut self.listeners[number];
            listener.stopped = true;
            match &listener.socket {
                Some(socket) if listener.accepting > 0 => {
                    let fd = Fd(socket.as_raw_fd());
                    let cancel = opcode::AsyncCancel2::new(CancelBuilder::fd(fd).all()).build();
                    self.push(cancel.user_data(Operation::CancelAccept.user_data(0, 0)));
                }
                _ => listener.socket = None,
            }
        }
    }

    /// Renews completed accepts, as far as there are free connection slots.
    #[inline]
    pub(super) fn arm_listeners(&mut self) {
        if self.lacks_accepts {
            self.renew_accepts();
        }
    }

    fn renew_accepts(&mut self) {
        let mut accepting: usize = self.listeners.iter().map(|listener| listener.accepting).sum();
        let room = self.connections.room().unwrap_or(usize::MAX);
        let mut lacks_slot = false;
        for number in 0..self.listeners.len() {
            let listener = &self.listeners[number];
            let Some(socket) = &listener.socket else { continue };
            let fd = Fd(socket.as_raw_fd());
            let is_backing_off =
                listener.retry_at_ns > 0 && clock::monotonic_ns() < listener.retry_at_ns;
            if listener.stopped || is_backing_off {
                continue;
            }
            self.listeners[number].retry_at_ns = 0;
            while self.listeners[number].accepting < ACCEPTS_PER_LISTENER && accepting < room {
                let accept = opcode::Accept::new(fd, std::ptr::null_mut(), std::ptr::null_mut());
                let accept = accept.flags(libc::SOCK_CLOEXEC).build();
                if !self.push(accept.user_data(Operation::Accept.user_data(number as u16, 0))) {
                    return;
                }
                self.listeners[number].accepting += 1;
                accepting += 1;
            }
            lacks_slot |= self.listeners[number].accepting == 0;
        }
        if lacks_slot {
            self.connections.make_room();
        }
        self.lacks_accepts = accepting < ACCEPTS_PER_LISTENER * self.listeners.len();
    }

    pub(super) fn on_accept(&mut self, number: u16, result: i32) {
        if result >= 0 {
            // WHY: a completion carries a bare descriptor.
            // SAFETY: the kernel has just made it for this accept and told nobody else.
            let socket = Socket::from(unsafe { OwnedFd::from_raw_fd(result as RawFd) });
            self.add_accepted_socket(number, socket);
        }
        let Some(listener) = self.listeners.get_mut(usize::from(number)) else { return };
        listener.accepting -= 1;
        self.lacks_accepts = true;
        if listener.stopped {
            if listener.accepting == 0 {
                listener.socket = None;
            }
        } else if result < 0 {
            listener.retry_at_ns = clock::monotonic_ns() + ACCEPT_RETRY_NS;
            self.connections.stats.accept_errors += 1;
        }
    }

    fn add_accepted_socket(&mut self, number: u16, socket: Socket) {
        if self.listeners.get(usize::from(number)).is_none_or(|listener| listener.stopped) {
            return;
        }
        // A peer that has disconnected already has no address.
        let Some(peer) = socket.peer_addr().ok().and_then(|peer| peer.as_socket()) else {
            self.connections.stats.accept_errors += 1;
            return;
        };
        self.has_napi_queue |= self.is_napi_registered && busy_poll::check_queue(&socket);
        self.admit(number as u8, peer, socket);
    }

    /// Gives a socket a slot, if one is free.
    pub(super) fn admit(&mut self, listener: u8, peer: SocketAddr, socket: Socket) -> Option<u16> {
        let fd = socket.as_raw_fd();
        let io = Io { socket: Some(socket), ..Io::default() };
        let slot = self.connections.admit(listener, peer, io)?;
        if let Some(order) = &mut self.ready_order
            && let Err(error) = order.watch(slot, fd)
        {
            // The kernel has no memory for this peer, so it cannot be served in its turn.
            let errno = error.raw_os_error().unwrap_or(libc::ENOMEM);
            self.connections.at(slot).ended = Some(CloseReason::Error(errno));
            self.connections.raise(slot, CLOSED);
        }
        Some(slot)
    }
}
