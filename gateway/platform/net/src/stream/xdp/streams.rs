//! Connects the stack's flows to the transport's connections: accepts, copies bytes, raises events
//! and closes. It sends no frames; `stack.rs` does that for the flows that are scheduled here.

use smoltcp::socket::tcp::{RecvError, Socket, State};

use super::flows::{FlowId, Flows, Stage};
use super::stack::Tcp;
use crate::stream::connections::{CLOSED, Connections, Phase, WRITABLE};
use crate::stream::mio::Io;
use crate::stream::reads::ReadStart;
use crate::stream::transport::CloseReason;

/// A connection without a flow belongs to the kernel.
pub(super) type Streams = Connections<Io<Option<FlowId>>>;

/// Gives slots to the flows in the accept queue.
pub(super) fn accept(streams: &mut Streams, tcp: &mut Tcp, now_ns: u64) {
    while let Some(&id) = tcp.flows.accept_queue.front() {
        if tcp.is_listening && streams.lets_wait() {
            return streams.make_room();
        }
        tcp.flows.accept_queue.pop_front();
        let key = tcp.flows.at(id).key.expect("an ended flow leaves the queue");
        let listener = tcp.listeners.iter().find(|(port, _)| *port == key.port);
        let admit = |&(_, number)| streams.admit(number, key.peer.into(), Io::of(Some(id)));
        match listener.filter(|_| tcp.is_listening).and_then(admit) {
            Some(slot) => tcp.flows.at(id).stage = Stage::Accepted { slot },
            None => tcp.flows.close(id, now_ns),
        }
    }
}

/// Reads a segment before the next frame is processed, so that reads have the order of the frames.
pub(super) fn on_segment(streams: &mut Streams, slot: u16, flows: &mut Flows) {
    let conn = streams.at(slot);
    let is_open = conn.phase == Phase::Open;
    // An acknowledgement may have made room.
    let has_more = !is_open || conn.send.queued_bytes() > 0;
    if let Some(id) = conn.io.bypass.filter(|_| is_open) {
        read(streams, slot, flows.at(id).socket());
    }
    if has_more {
        streams.touch(slot);
    }
}

/// Processes a connection that has received a segment, or that the caller has used.
pub(super) fn settle(streams: &mut Streams, slot: u16, flows: &mut Flows, id: FlowId, now_ns: u64) {
    let window = flows.at(id).path.sent.congestion.bytes();
    let socket = flows.at(id).socket();
    match streams.at(slot).phase {
        Phase::Open => {
            if !streams.hold_send(slot) {
                write(streams, slot, socket, window);
            }
            read(streams, slot, socket);
        }
        Phase::Draining { .. } | Phase::Lingering { .. } => {
            wind_down(streams, slot, socket, window)
        }
        Phase::Free | Phase::Dying => {}
    }
    flows.schedule(id);
    if streams.at(slot).phase == Phase::Dying {
        flows.close(id, now_ns);
        streams.release(slot);
    }
}

#[inline]
fn read(streams: &mut Streams, slot: u16, socket: &mut Socket<'_>) {
    let has_news = socket.can_recv() || socket.state() != State::Established;
    if has_news && streams.at(slot).ended.is_none() {
        take_bytes(streams, slot, socket);
    }
}

fn take_bytes(streams: &mut Streams, slot: u16, socket: &mut Socket<'_>) {
    let conn = streams.at(slot);
    let mut received = 0;
    while conn.ended.is_none() && !conn.receive.is_full() {
        let room = conn.receive.room(socket.recv_queue());
        let copy = |waiting: &mut [u8]| {
            let bytes = waiting.len().min(room.len());
            room[..bytes].copy_from_slice(&waiting[..bytes]);
            (bytes, bytes)
        };
        match socket.recv(copy) {
            Ok(0) => break,
            Ok(bytes) => {
                conn.receive.filled(bytes);
                received += bytes;
            }
            Err(RecvError::Finished) => conn.ended = Some(CloseReason::Eof),
            Err(RecvError::InvalidState) => conn.ended = Some(CloseReason::Reset),
        }
        if !socket.can_recv() && socket.state() == State::Established {
            break;
        }
    }
    let has_ended = conn.ended.is_some();
    let is_paused = conn.receive.is_full();
    if received > 0 {
        streams.stats.reads_paused += u64::from(is_paused);
        streams.on_read(slot, received, None, ReadStart::Ready);
    }
    if has_ended {
        streams.raise(slot, CLOSED);
    }
}

/// Fills the socket up to `window` bytes.
fn write(streams: &mut Streams, slot: u16, socket: &mut Socket<'_>, window: usize) {
    while streams.at(slot).send.queued_bytes() > 0 {
        let buffer = &mut streams.at(slot).send;
        let offered = buffer.next().len();
        let room = window.saturating_sub(socket.send_queue());
        let taken = match socket.send_slice(&buffer.next()[..offered.min(room)]) {
            Ok(0) => return,
            Ok(taken) => taken,
            Err(_) => return buffer.break_off(), // `read` reports the reset.
        };
        if buffer.sent(taken) {
            streams.raise(slot, WRITABLE);
        }
        streams.stats.bytes_out += taken as u64;
        streams.stats.short_sends += u64::from(taken < offered);
    }
}

/// One step of `Close::Flushed`: sends the rest and a FIN, and discards input until the peer's FIN.
fn wind_down(streams: &mut Streams, slot: u16, socket: &mut Socket<'_>, window: usize) {
    write(streams, slot, socket, window);
    while socket.recv(|bytes| (bytes.len(), !bytes.is_empty())) == Ok(true) {}
    let conn = streams.at(slot);
    if let (Phase::Draining { deadline_ns }, 0) = (conn.phase, conn.send.queued_bytes()) {
        socket.close();
        conn.phase = Phase::Lingering { deadline_ns };
    }
    if matches!(conn.phase, Phase::Lingering { .. }) && !socket.may_recv() {
        conn.phase = Phase::Dying;
    }
}
