//! Decides when the snapshot channel has shown all instruments, after a late start or a gap.

use crate::packet::Packet;

/// On a lossy path no cycle may be whole. An instrument is then hardly missing from all of these.
const CYCLES_MAX: u8 = 7;

#[derive(Default)]
pub(super) struct Discovery {
    /// Ends of cycles after which the search is over in any case.
    ends_left: u8,
    /// The sequence of the next packet, if none was lost since the end of the last cycle.
    unbroken_next: Option<u64>,
}

impl Discovery {
    /// The current cycle does not count, because it may be older than the messages that were missed.
    pub(super) const BEGUN: Self = Self { ends_left: CYCLES_MAX, unbroken_next: None };

    pub(super) fn is_running(&self) -> bool {
        self.ends_left > 0
    }

    pub(super) fn awaits_first_end(&self) -> bool {
        self.ends_left == CYCLES_MAX
    }

    /// Takes a packet of the snapshot channel that is no duplicate.
    pub(super) fn on_packet(&mut self, packet: &Packet<'_>) {
        if !self.is_running() {
            return;
        }
        let sequence = packet.header.sequence.get();
        let is_unbroken = self.unbroken_next.take() == Some(sequence);
        let is_end = packet.ends_snapshot_cycle();
        if is_end {
            self.ends_left = if is_unbroken { 0 } else { self.ends_left - 1 };
        }
        if is_unbroken || is_end {
            self.unbroken_next = sequence.checked_add(packet.header.message_count.get().into());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::packet::PacketBuffer;
    use sbe_schemas::header::Message;
    use sbe_schemas::market_data as md;
    use sbe_schemas::types::PacketFlags;

    /// The cycle with which the search ends. Each has three packets, from sequence 0 on.
    fn last_cycle(is_lost: impl Fn(u64) -> bool) -> u64 {
        let mut discovery = Discovery::BEGUN;
        let mut received = (0..).filter(|sequence| !is_lost(*sequence));
        let last = received.find(|sequence| {
            let end =
                md::SnapshotEnd { last_of_cycle: (sequence % 3 == 2).into(), ..Message::ZERO };
            let mut message = [0; 64];
            let length = end.encode(&mut message).unwrap();
            let mut packet = PacketBuffer::new(2, 1, PacketFlags::SNAPSHOT);
            packet.push(&message[..length], *sequence, 0);
            discovery.on_packet(&Packet::parse(packet.finish()).unwrap());
            !discovery.is_running()
        });
        1 + last.unwrap() / 3
    }

    #[test]
    fn it_ends_with_the_first_whole_cycle_after_an_end_or_after_many() {
        assert_eq!(last_cycle(|_| false), 2);
        assert_eq!(last_cycle(|sequence| sequence == 3), 3);
        assert_eq!(last_cycle(|sequence| sequence % 3 == 1), u64::from(CYCLES_MAX));
    }
}
