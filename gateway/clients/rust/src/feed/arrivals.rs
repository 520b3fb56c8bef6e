//! What the sockets have delivered, in order. The kernel's buffers are often small, so packets are
//! moved here ahead of their turn.

use marketdata::Line;
use marketdata::packet::PACKET_BYTES_MAX;
use std::collections::VecDeque;
use std::io::{self, Read};
use std::time::Instant;

/// Further packets wait in the kernel.
pub(super) const ARRIVALS_MAX: usize = 4096;

#[derive(Clone, Copy)]
pub(super) enum Arrival {
    Packet(Line),
    /// See `Input::Position`.
    Position,
    /// See `Input::Interrupted`. It has no bytes.
    Interrupted,
    /// See `Input::Current`. It has no bytes.
    Current(Instant),
}

pub(super) struct Arrivals {
    /// Each with its length in `bytes`.
    queue: VecDeque<(Arrival, usize)>,
    bytes: VecDeque<u8>,
}

impl Arrivals {
    pub(super) fn new() -> Self {
        Self {
            queue: VecDeque::with_capacity(ARRIVALS_MAX),
            bytes: VecDeque::with_capacity(ARRIVALS_MAX * (PACKET_BYTES_MAX + 1)),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.queue.len()
    }

    pub(super) fn push(&mut self, arrival: Arrival, bytes: &[u8]) {
        self.queue.push_back((arrival, bytes.len()));
        self.bytes.extend(bytes);
    }

    /// The oldest arrival, with its bytes in `buffer`.
    pub(super) fn pop<'a>(
        &mut self,
        buffer: &'a mut [u8],
    ) -> io::Result<Option<(Arrival, &'a [u8])>> {
        let Some((arrival, length)) = self.queue.pop_front() else { return Ok(None) };
        self.bytes.read_exact(&mut buffer[..length])?;
        Ok(Some((arrival, &buffer[..length])))
    }
}
