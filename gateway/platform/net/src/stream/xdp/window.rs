//! Congestion control: limits the bytes that a connection passes to smoltcp.
//!
//! smoltcp's own windows begin at 2 KiB, and return there after a loss. A peer that delays its
//! acknowledgement then holds up the next response by as much as 40 ms. This one halves after a loss
//! and grows as Reno's does (RFC 5681), but never falls below Linux's first window.

use smoltcp::wire::TcpSeqNumber;

const SEGMENT_BYTES: usize = 1460;
const BYTES_MIN: usize = 10 * SEGMENT_BYTES;
const BYTES_FIRST: usize = 64 << 10;
/// The size of a socket's send buffer.
pub(super) const BYTES_MAX: usize = 128 << 10;

pub(super) struct Window {
    bytes: usize,
    has_lost: bool,
    /// Until this number is acknowledged, further losses belong to the last one.
    recovers_at: Option<TcpSeqNumber>,
}

impl Default for Window {
    fn default() -> Self {
        Self { bytes: BYTES_FIRST, has_lost: false, recovers_at: None }
    }
}

impl Window {
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// `bytes` before `next` were acknowledged.
    pub(super) fn on_acknowledged(&mut self, bytes: usize, next: TcpSeqNumber) {
        self.recovers_at = self.recovers_at.filter(|end| next < *end);
        if self.bytes < BYTES_MAX && self.recovers_at.is_none() {
            let more = if self.has_lost { SEGMENT_BYTES * bytes / self.bytes } else { bytes };
            self.bytes = BYTES_MAX.min(self.bytes + more);
        }
    }

    /// A segment was sent again, while everything before `next` had been sent.
    pub(super) fn on_loss(&mut self, next: TcpSeqNumber) {
        if self.recovers_at.is_none() {
            self.recovers_at = Some(next);
            self.has_lost = true;
            self.bytes = BYTES_MIN.max(self.bytes / 2);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn it_halves_once_for_each_flight_and_then_grows_by_a_segment_for_each() {
        let mut window = Window::default();
        window.on_acknowledged(1 << 20, TcpSeqNumber(0));
        assert_eq!(window.bytes(), BYTES_MAX);
        (0..3).for_each(|_| window.on_loss(TcpSeqNumber(5000)));
        window.on_acknowledged(4000, TcpSeqNumber(4000));
        assert_eq!(window.bytes(), BYTES_MAX / 2);
        window.on_acknowledged(BYTES_MAX / 2, TcpSeqNumber(70_000));
        assert_eq!(window.bytes(), BYTES_MAX / 2 + SEGMENT_BYTES);
        for flight in 100_000..100_010 {
            window.on_acknowledged(1, TcpSeqNumber(flight));
            window.on_loss(TcpSeqNumber(flight + 1));
        }
        assert_eq!(window.bytes(), BYTES_MIN);
    }
}
