//! Tells a subscriber how old its packets are, without any common clock.
//!
//! An Echo follows all messages that existed when its request was read. So a subscriber that gets
//! it has everything up to the time at which it has sent that request.

use crate::replay::control::{Framed, echo_request_in, next_framed};
use crate::replay::recent_packets::Window;
use crate::replay::source::Supply;
use crate::replay::tcp::{PIECE_ROOM, Peer, State, TcpReplay};
use sbe_schemas::market_data as md;
use sbe_schemas::units::NS_PER_S;
use sys::Disk;

/// How late a heartbeat may be before the publisher counts as stopped.
const HEARTBEAT_DELAY_NS_MAX: u64 = NS_PER_S;

/// When the lines last had a packet. The thread of this service can outlive the publisher's.
#[derive(Default)]
pub(super) struct LineActivity {
    next: Option<u64>,
    heartbeats: u64,
    last_packet_at: u64,
}

impl LineActivity {
    pub(super) fn observe(&mut self, window: &Window, now: u64) {
        let (_, heartbeats) = window.heartbeat();
        if window.next() != self.next || heartbeats != self.heartbeats {
            *self = Self { next: window.next(), heartbeats, last_packet_at: now };
        }
    }
}

impl<D: Disk> TcpReplay<D> {
    /// Reads the EchoRequests of a running request, and responds to the newest once it can.
    pub(super) fn echo(&mut self, peer: &mut Peer<D>, supply: &Supply, now: u64, utc: u64) {
        let State::Running(run) = &mut peer.state else { return };
        while let Framed::Packet(packet, length) = next_framed(self.transport.received(peer.conn))
            && let Some(md::EchoRequest { token }) = echo_request_in(packet)
        {
            run.echo = Some(md::Echo { token });
            self.transport.consume(peer.conn, length);
        }
        let Some(echo) = run.echo else { return };
        let silence_ns = now.saturating_sub(self.lines.last_packet_at);
        let is_publishing = silence_ns <= self.settings.heartbeat_ns + HEARTBEAT_DELAY_NS_MAX;
        let has_everything = Some(run.next) == supply.window.next();
        if is_publishing
            && has_everything
            && self.transport.reserve(peer.conn, PIECE_ROOM).is_some()
        {
            run.echo = None;
            self.send(peer, &echo, utc);
        }
    }
}
