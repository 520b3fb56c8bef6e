//! Passes the frames of one connection between the gateway's thread and the engine's. A few
//! buffers circulate in each direction, so a frame is never copied. Dropping an end closes the
//! connection.

use engine::partition::frame::FRAME_BYTES_MAX;
use rtrb::{Consumer, Producer, RingBuffer};
use sys::Doorbell;
use sys::tcp::records::RECORD_OVERHEAD_BYTES;

/// Frames that may be on their way in one direction.
const BUFFERS: usize = 8;

/// One thread's end.
pub(super) struct FramePipe {
    /// The frame that is being written.
    next: Option<Vec<u8>>,
    free: Consumer<Vec<u8>>,
    sent: Producer<Vec<u8>>,
    received: Consumer<Vec<u8>>,
    released: Producer<Vec<u8>>,
    /// The last field, so that it rings when the rings are dropped already.
    other_end: RingOnDrop,
}

struct RingOnDrop(Doorbell);

impl Drop for RingOnDrop {
    fn drop(&mut self) {
        self.0.ring();
    }
}

/// Returns the ends of the threads that have these doorbells.
pub(super) fn frame_pipe(first: Doorbell, second: Doorbell) -> (FramePipe, FramePipe) {
    let (first_sent, second_received) = RingBuffer::new(BUFFERS);
    let (second_sent, first_received) = RingBuffer::new(BUFFERS);
    let (second_released, first_free) = ring_of_buffers();
    let (first_released, second_free) = ring_of_buffers();
    (
        FramePipe {
            next: None,
            free: first_free,
            sent: first_sent,
            received: first_received,
            released: first_released,
            other_end: RingOnDrop(second),
        },
        FramePipe {
            next: None,
            free: second_free,
            sent: second_sent,
            received: second_received,
            released: second_released,
            other_end: RingOnDrop(first),
        },
    )
}

fn ring_of_buffers() -> (Producer<Vec<u8>>, Consumer<Vec<u8>>) {
    let (mut producer, consumer) = RingBuffer::new(BUFFERS);
    for _ in 0..BUFFERS {
        // Not zeros, so that the pages are resident before a hot thread gets them.
        let _ = producer.push(vec![1; FRAME_BYTES_MAX + RECORD_OVERHEAD_BYTES]);
    }
    (producer, consumer)
}

impl FramePipe {
    /// An empty buffer for the next frame. `None`: the other end has all, and rings for the next.
    pub(super) fn begin_frame(&mut self) -> Option<&mut Vec<u8>> {
        if self.next.is_none() {
            self.next = self.free.pop().ok();
        }
        let frame = self.next.as_mut()?;
        frame.clear();
        Some(frame)
    }

    /// Sends the buffer of [`Self::begin_frame`].
    pub(super) fn send_frame(&mut self) {
        let frame = self.next.take().expect("a frame was begun");
        assert!(self.sent.push(frame).is_ok(), "the ring has room for all buffers");
        self.other_end.0.ring();
    }

    pub(super) fn peek_frame(&self) -> Option<&[u8]> {
        self.received.peek().ok().map(Vec::as_slice)
    }

    /// Returns the buffer of [`Self::peek_frame`] to the other end.
    pub(super) fn release_frame(&mut self) {
        let frame = self.received.pop().expect("a frame was received");
        assert!(self.released.push(frame).is_ok(), "the ring has room for all buffers");
        // The other end may have found no free buffer.
        if self.released.slots() >= BUFFERS - 2 {
            self.other_end.0.ring();
        }
    }

    /// Whether the other end is dropped. Some of its frames may still wait.
    pub(super) fn is_closed(&self) -> bool {
        self.received.is_abandoned()
    }
}
