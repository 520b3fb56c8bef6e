//! Gives full packets one length, so that the kernel can send them as one (`UDP_SEGMENT`).
//!
//! The padding lies between the header and the messages, and `headerLength` includes it. Whether a
//! packet is padded depends only on its length, so all hosts send the same bytes.

use marketdata::packet::{HEADER_BYTES, PACKET_BYTES_MAX};
use sbe_schemas::types::PacketHeader;
use zerocopy::FromBytes;

/// No message is longer, so a packet with more room was not closed for being full.
const PADDING_BYTES_MAX: usize = engine::EVENT_BYTES;

pub(crate) struct Padding(Box<[u8; PACKET_BYTES_MAX]>);

impl Padding {
    pub(crate) fn new() -> Self {
        Self(Box::new([0; PACKET_BYTES_MAX]))
    }

    /// `packet` must have a header of the usual length.
    pub(crate) fn apply<'a>(&'a mut self, packet: &'a [u8]) -> &'a [u8] {
        let padding_bytes = PACKET_BYTES_MAX - packet.len();
        if !(1..=PADDING_BYTES_MAX).contains(&padding_bytes) {
            return packet;
        }
        let header_bytes = HEADER_BYTES + padding_bytes;
        self.0[..HEADER_BYTES].copy_from_slice(&packet[..HEADER_BYTES]);
        self.0[HEADER_BYTES..header_bytes].fill(0);
        self.0[header_bytes..].copy_from_slice(&packet[HEADER_BYTES..]);
        let (header, _) = PacketHeader::mut_from_prefix(&mut *self.0).expect("it is long enough");
        header.header_length.set(header_bytes as u16);
        &*self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use marketdata::packet::{Packet, PacketBuffer};
    use sbe_schemas::types::PacketFlags;

    #[test]
    fn only_a_full_packet_is_padded_and_it_keeps_its_messages() {
        let mut padding = Padding::new();
        for message_bytes in [8, 56, 100, 224] {
            let mut buffer = PacketBuffer::new(1, 1, PacketFlags::EMPTY);
            let mut messages = Vec::new();
            while buffer.fits(message_bytes) {
                messages.push(vec![messages.len() as u8 + 1; message_bytes]);
                buffer.push(messages.last().unwrap(), 7, 9);
                let is_full = !buffer.fits(message_bytes);
                let plain = buffer.finish();
                let sent = padding.apply(plain);
                assert!(!is_full || sent.len() == PACKET_BYTES_MAX);
                assert!(plain.len() >= 1216 || sent == plain);
                let packet = Packet::parse(sent).unwrap();
                assert_eq!(packet.header.sequence.get(), 7);
                assert!(packet.messages().eq(&messages));
            }
        }
    }
}
