//! Frames that wait for room in a send ring, oldest first, in memory that is allocated once.

use std::collections::VecDeque;
use std::io::Read;

const LENGTH_BYTES: usize = size_of::<u16>();

/// Each frame is preceded by its length.
pub(super) struct Overflow(VecDeque<u8>);

impl Overflow {
    pub(super) fn new(bytes: usize) -> Self {
        Self(VecDeque::with_capacity(bytes))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// `false`: there is no room.
    pub(super) fn push(&mut self, headers: &[u8], packet: &[u8]) -> bool {
        let bytes = headers.len() + packet.len();
        let has_room = self.0.len() + LENGTH_BYTES + bytes <= self.0.capacity();
        if has_room {
            self.0.extend(&(bytes as u16).to_ne_bytes());
            self.0.extend(headers);
            self.0.extend(packet);
        }
        has_room
    }

    /// The length of the oldest frame.
    pub(super) fn next_bytes(&self) -> Option<usize> {
        Some(u16::from_ne_bytes([*self.0.front()?, self.0[1]]).into())
    }

    /// Moves the oldest frame into `frame`, which has [`Self::next_bytes`].
    pub(super) fn pop_into(&mut self, frame: &mut [u8]) {
        self.0.drain(..LENGTH_BYTES);
        self.0.read_exact(frame).expect("a frame is pushed as a whole");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_come_out_in_order_across_the_end_and_one_without_room_is_refused() {
        let mut overflow = Overflow::new(64);
        assert!(overflow.push(&[0; 4], &[0; 20]));
        for n in 1..50 {
            assert!(overflow.push(&[n; 4], &[n; 20]));
            assert!(!overflow.push(&[0xFF; 4], &[0xFF; 20]));
            let mut frame = vec![0; overflow.next_bytes().unwrap()];
            overflow.pop_into(&mut frame);
            assert_eq!(frame, [n - 1; 24]);
        }
    }
}
