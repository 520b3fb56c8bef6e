//! Learns how long a silent TCP connection is kept, because the venue's heartbeats may be rare.

use super::connection::{control_message, header_of, is_control};
use sbe_schemas::market_data as md;
use std::net::SocketAddr;
use std::time::Duration;

/// Three heartbeats by default. It doubles whenever the venue turns out to have been only quiet.
pub(super) const SILENCE_MIN: Duration = Duration::from_secs(3);
const DOUBLINGS_MAX: u32 = 8;

#[derive(Default)]
pub(super) struct Patience {
    doublings: u32,
    /// The host that was last left for its silence.
    silent_host: Option<SocketAddr>,
    /// The venue's time at which that host has served again, until its next packet.
    resumed_ns: Option<u64>,
}

impl Patience {
    pub(super) fn silence_max(&self) -> Duration {
        SILENCE_MIN * (1 << self.doublings)
    }

    pub(super) fn on_silence(&mut self, host: SocketAddr) {
        self.silent_host = Some(host);
        self.resumed_ns = None;
    }

    pub(super) fn on_packet(&mut self, packet: &[u8], host: SocketAddr) {
        let Some(header) = header_of(packet) else { return };
        if control_message::<md::ReplayBegin>(packet).is_some() {
            if self.silent_host.take() == Some(host) && self.doublings < DOUBLINGS_MAX {
                self.doublings += 1;
                self.resumed_ns = Some(header.time.get());
            }
        } else if !is_control(packet)
            && let Some(resumed_ns) = self.resumed_ns.take()
        {
            // Messages from the time of the silence show that the path or the host has failed.
            let was_missed = header.message_count.get() > 0 && header.time.get() < resumed_ns;
            self.doublings -= u32::from(was_missed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use marketdata::packet::PacketBuffer;
    use marketdata::replay::ControlPacket;
    use sbe_schemas::header::Message;
    use sbe_schemas::types::PacketFlags;

    #[test]
    fn it_grows_only_if_the_silent_host_has_published_nothing_meanwhile() {
        let host = SocketAddr::from(([10, 0, 0, 1], 1));
        for (message_ns, seconds) in [(99, 3), (101, 6)] {
            let mut patience = Patience::default();
            patience.on_silence(host);
            patience.on_packet(ControlPacket::new(1).of(&md::ReplayBegin::ZERO, 100), host);
            let mut packet = PacketBuffer::new(1, 1, PacketFlags::EMPTY);
            packet.push(&[0; 8], 1, message_ns);
            patience.on_packet(packet.finish(), host);
            assert_eq!(patience.silence_max().as_secs(), seconds);
        }
    }
}
