//! Decodes the requests of the replay service. `marketdata::replay` has the packets and their frames.

use marketdata::packet::Packet;
pub use marketdata::replay::{
    ControlPacket, FRAMED_BYTES_MAX, Framed, OPEN, PACKET_ENCODING, next_framed, push_framed,
};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::PacketFlags;

/// Whether a request applies to the epoch `ours`. 0 means the current one.
pub(crate) fn is_epoch(request: u32, ours: u32) -> bool {
    request == 0 || request == ours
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

/// The message of a control packet.
fn message_in(bytes: &[u8]) -> Option<&[u8]> {
    let packet = Packet::parse(bytes).ok()?;
    if !packet.header.flags.has(PacketFlags::CONTROL) {
        return None;
    }
    packet.messages().next()
}

/// The EchoRequest in a packet. It belongs to a running request, so it is no [`Request`].
pub(super) fn echo_request_in(bytes: &[u8]) -> Option<md::EchoRequest> {
    md::EchoRequest::decode_owned(message_in(bytes)?).ok().map(|(request, ..)| request)
}

/// Decodes the request in a packet; `None`: the packet has none.
pub fn request_in(bytes: &[u8]) -> Option<Request> {
    let message = message_in(bytes)?;
    if let Ok((request, ..)) = md::ReplayRequest::decode_owned(message) {
        return Some(Request::Replay(request));
    }
    if let Ok((request, ..)) = md::LeaseRequest::decode_owned(message) {
        return Some(Request::Lease(request));
    }
    md::ViewRequest::decode_owned(message).ok().map(|(request, ..)| Request::View(request))
}
