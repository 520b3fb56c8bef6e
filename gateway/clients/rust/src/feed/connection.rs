//! A TCP connection to a replay service: requests out, packets in. It never blocks.

use crate::network::tcp::Tcp;
use crate::waiting::{Poller, is_not_ready};
use marketdata::packet::{PACKET_BYTES_MAX, Packet};
use marketdata::replay::{ResponseReader, push_framed};
use sbe_schemas::header::Message;
use sbe_schemas::types::{PacketFlags, PacketHeader};
use std::io::{self, Read, Write};
use std::net::SocketAddr;
use zerocopy::FromBytes;

pub(super) struct ReplayConnection {
    stream: Tcp,
    unsent: Vec<u8>,
    response: ResponseReader,
}

/// The result of a step without an error.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Progress {
    None,
    /// The request was sent.
    Sent,
    /// Bytes were received.
    Moved,
    /// The response is complete, or is a rejection.
    Ended,
}

impl ReplayConnection {
    pub(super) fn open(address: SocketAddr, poller: &Poller, request: &[u8]) -> io::Result<Self> {
        let stream = Tcp::connect(address, poller)?;
        let mut connection =
            Self { stream, unsent: Vec::new(), response: ResponseReader::default() };
        connection.request(request)?;
        Ok(connection)
    }

    /// Sends a request, with a later step at the latest. The last response must have ended,
    /// except for an EchoRequest.
    pub(super) fn request(&mut self, packet: &[u8]) -> io::Result<()> {
        push_framed(packet, &mut self.unsent);
        self.send().map(drop)
    }

    /// Sends what is left of the request, or passes on the packets of one read.
    pub(super) fn step(&mut self, on_packet: impl FnMut(&[u8])) -> io::Result<Progress> {
        if !self.unsent.is_empty() {
            return self.send();
        }
        let mut buffer = [0; 16 * PACKET_BYTES_MAX];
        match self.stream.read(&mut buffer) {
            Ok(0) => Err(io::Error::other("the venue has closed the connection")),
            Ok(length) => {
                let has_ended = self.response.on_bytes(&buffer[..length], on_packet)?;
                Ok(if has_ended { Progress::Ended } else { Progress::Moved })
            }
            Err(error) if is_not_ready(&error) => Ok(Progress::None),
            Err(error) => Err(error),
        }
    }

    fn send(&mut self) -> io::Result<Progress> {
        while !self.unsent.is_empty() {
            match self.stream.write(&self.unsent) {
                Ok(written) => drop(self.unsent.drain(..written)),
                Err(error) if is_not_ready(&error) => return Ok(Progress::None),
                Err(error) => return Err(error),
            }
        }
        Ok(Progress::Sent)
    }
}

pub(super) fn header_of(packet: &[u8]) -> Option<&PacketHeader> {
    PacketHeader::ref_from_prefix(packet).ok().map(|(header, _)| header)
}

pub(super) fn is_control(packet: &[u8]) -> bool {
    header_of(packet).is_some_and(|header| header.flags.has(PacketFlags::CONTROL))
}

/// The message of a control packet, if it has this type.
pub(super) fn control_message<M: Message + Copy>(packet: &[u8]) -> Option<M> {
    if !is_control(packet) {
        return None;
    }
    let message = Packet::parse(packet).ok()?.messages().next()?;
    M::decode_owned(message).ok().map(|(message, ..)| message)
}
