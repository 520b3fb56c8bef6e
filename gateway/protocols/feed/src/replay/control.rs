//! Requests and responses of the replay service: packets of one message, marked as control, that
//! belong to no channel.
//!
//! Over UDP a datagram is one packet. Over TCP a frame of four bytes precedes each packet: the
//! length including the frame, and [`PACKET_ENCODING`].

use marketdata::packet::{FRAME_BYTES, PACKET_BYTES_MAX, Packet, PacketBuffer};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{MessageFrame, PacketFlags};
use zerocopy::{FromBytes, IntoBytes};

/// `encoding` of the frame before a packet on TCP: `FP`.
pub const PACKET_ENCODING: u16 = 0x5046;
/// Longest packet with its frame.
pub const FRAMED_BYTES_MAX: usize = FRAME_BYTES + PACKET_BYTES_MAX;
/// As `to` of a request: no end. As `from`: the next message.
pub const OPEN: u64 = u64::MAX;

/// Encodes control packets.
pub struct ControlPacket(PacketBuffer);

/// Whether a request applies to the epoch `ours`. 0 means the current one. So does 1: programs ask
/// for it that were written when every venue began with that epoch.
pub fn is_epoch(request: u32, ours: u32) -> bool {
    request <= 1 || request == ours
}

impl ControlPacket {
    /// For this epoch.
    pub fn new(epoch: u32) -> Self {
        Self(PacketBuffer::new(0, epoch, PacketFlags::CONTROL))
    }

    /// Encodes a packet of one message, with time `now` (nanoseconds UTC).
    pub fn of<M: Message>(&mut self, message: &M, now: u64) -> &[u8] {
        let mut bytes = [0; 128];
        let length = message.encode(&mut bytes).expect("control messages are short");
        self.0.clear();
        self.0.push(&bytes[..length], 0, now);
        self.0.finish()
    }
}

/// A request of a subscriber.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Request {
    /// Old messages.
    Replay(md::ReplayRequest),
    /// Best prices, depth or statistics; TCP only.
    View(md::ViewRequest),
    /// The lines by unicast; UDP only.
    Lease(md::LeaseRequest),
}

/// Decodes the request in a packet; `None`: the packet has none.
pub fn request_in(bytes: &[u8]) -> Option<Request> {
    let packet = Packet::parse(bytes).ok()?;
    let message = packet.messages().next()?;
    if !packet.header.flags.has(PacketFlags::CONTROL) {
        return None;
    }
    if let Ok((request, ..)) = md::ReplayRequest::decode(message) {
        return Some(Request::Replay(*request));
    }
    if let Ok((request, ..)) = md::LeaseRequest::decode(message) {
        return Some(Request::Lease(*request));
    }
    md::ViewRequest::decode(message).ok().map(|(request, ..)| Request::View(*request))
}

/// Appends a packet with its frame to `out`.
pub fn push_framed(packet: &[u8], out: &mut Vec<u8>) {
    let length = (FRAME_BYTES + packet.len()) as u16;
    let frame = MessageFrame { length: length.into(), encoding: PACKET_ENCODING.into() };
    out.extend_from_slice(frame.as_bytes());
    out.extend_from_slice(packet);
}

/// Result of reading a frame from a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framed<'a> {
    /// A packet, and the bytes it used.
    Packet(&'a [u8], usize),
    /// Incomplete: more bytes are needed.
    Short,
    /// Not a frame of this protocol. The stream cannot be read further.
    Wrong,
}

/// Splits the next packet off a stream.
pub fn next_framed(bytes: &[u8]) -> Framed<'_> {
    let Ok((frame, rest)) = MessageFrame::ref_from_prefix(bytes) else { return Framed::Short };
    let length = usize::from(frame.length.get());
    if frame.encoding.get() != PACKET_ENCODING
        || !(FRAME_BYTES..=FRAMED_BYTES_MAX).contains(&length)
    {
        return Framed::Wrong;
    }
    match rest.get(..length - FRAME_BYTES) {
        Some(packet) => Framed::Packet(packet, length),
        None => Framed::Short,
    }
}
