//! Passes whole snapshot cycles to a tap whose reader may be slower than the snapshot channel.
//!
//! The channel never waits. What the tap cannot take is queued, and a cycle that begins before the
//! queue is empty is left out. So the queue holds at most one cycle.

use crate::publisher::Lines;
use crate::tap::TapIn;
use std::collections::VecDeque;

pub(crate) struct CycleQueue {
    tap: TapIn,
    packets: VecDeque<Box<[u8]>>,
    skips_cycle: bool,
}

impl CycleQueue {
    pub(crate) fn new(tap: TapIn) -> Self {
        Self { tap, packets: VecDeque::new(), skips_cycle: false }
    }

    pub(crate) fn begin_cycle(&mut self) {
        self.skips_cycle = self.has_packets();
    }

    pub(crate) fn has_packets(&self) -> bool {
        !self.packets.is_empty()
    }
}

impl Lines for CycleQueue {
    fn send(&mut self, packet: &[u8]) {
        if self.skips_cycle {
            return;
        }
        if self.has_packets() || !self.tap.has_room(1) {
            self.packets.push_back(packet.into());
        } else {
            self.tap.send(packet);
        }
    }

    fn flush(&mut self) {
        while self.tap.has_room(1)
            && let Some(packet) = self.packets.pop_front()
        {
            self.tap.send(&packet);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tap::tap;
    use marketdata::packet::PACKET_BYTES_MAX;

    #[test]
    fn a_slow_reader_gets_fewer_cycles_but_each_of_them_whole() {
        let (into, mut out) = tap(2);
        out.set_open(true);
        let mut queue = CycleQueue::new(into);
        let mut read = Vec::new();
        for number in 0..90 {
            if number % 10 == 0 {
                queue.begin_cycle();
            }
            queue.send(&[number; PACKET_BYTES_MAX]);
            queue.flush();
            if number % 3 == 0 {
                read.extend(out.next_packet().map(|packet| packet[0]));
            }
        }
        assert_eq!(read, Vec::from_iter((0..10).chain(30..40).chain(60..70)));
        assert_eq!(out.dropped(), 0);
    }
}
