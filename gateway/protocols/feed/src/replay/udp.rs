//! Retransmission over UDP: a request is one datagram, the response a few packets to the sender's
//! address.
//!
//! The sender's address of a datagram can be forged. So responses are short, and rates are limited
//! per address and for all addresses together. A client above its limit gets one reject, then no
//! answers.

use crate::replay::control::{
    ControlPacket, FRAMED_BYTES_MAX, OPEN, Request, is_epoch, request_in,
};
use crate::replay::rate_limit::{Bucket, Rates};
use crate::replay::source::Supply;
pub use crate::unicast::Datagrams;
use crate::unicast::Fanout;
use sbe_schemas::market_data as md;
use sbe_schemas::types::ReplayRefusal;
use std::net::SocketAddr;
use std::path::Path;
use storage::derived::feed_history::HistoryReader;
use sys::Disk;

/// Packets in the response to one request.
pub const PACKETS_MAX: usize = 16;
/// Requests read in one turn.
const TURN_REQUESTS_MAX: usize = 64;
/// Packets per second for one address, and the burst.
const ADDRESS_RATE: (u64, u64) = (1000, 256);
/// Packets per second for all addresses together, and the burst.
const RATE: (u64, u64) = (10_000, 1000);
/// Cost in packets of a message that is not in the window and must be searched on disk.
const SEARCH_COST: u64 = 4;
/// Addresses tracked at the same time.
const ADDRESSES_MAX: usize = 1024;

/// Counts since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Requests served with messages.
    pub answered: u64,
    /// Packets in these responses.
    pub packets: u64,
    /// Requests rejected.
    pub refused: u64,
    /// Datagrams without a response: unreadable, or above the rate limit.
    pub ignored: u64,
}

/// The service; see the top of this file.
pub struct UdpReplay<D: Disk, U> {
    channel: u16,
    epoch: u32,
    datagrams: U,
    reader: HistoryReader<D>,
    rates: Rates,
    all: Bucket,
    control: ControlPacket,
    counts: Counts,
}

impl<D: Disk, U: Datagrams> UdpReplay<D, U> {
    /// For this channel, with the history under `data` on `disk`.
    pub fn new(channel: u16, epoch: u32, datagrams: U, disk: D, data: &Path, now: u64) -> Self {
        Self {
            channel,
            epoch,
            datagrams,
            reader: HistoryReader::open(disk, data),
            rates: Rates::new(ADDRESS_RATE.0, ADDRESS_RATE.1, ADDRESSES_MAX),
            all: Bucket::full(RATE.0, RATE.1, now),
            control: ControlPacket::new(epoch),
            counts: Counts::default(),
        }
    }

    /// Serves waiting requests. Returns how many were served with messages.
    pub fn turn(&mut self, supply: &mut Supply, fanout: &mut Fanout, now: u64, utc: u64) -> usize {
        let mut buffer = [0; 256];
        let before = self.counts.answered;
        for _ in 0..TURN_REQUESTS_MAX {
            let Some((length, peer)) = self.datagrams.receive(&mut buffer) else { break };
            let datagram = buffer.get(..length).unwrap_or_default();
            match request_in(datagram) {
                Some(Request::Replay(request)) => self.respond(&request, peer, supply, now, utc),
                Some(Request::Lease(request)) if self.admits_lease(&request, peer, now) => {
                    let next = supply.window.next().unwrap_or(0);
                    let lease = fanout.lease(&request, peer, next, now);
                    self.datagrams.send(self.control.of(&lease, utc), peer);
                }
                _ => self.counts.ignored += 1, // May not be a request at all: no response.
            }
        }
        (self.counts.answered - before) as usize
    }

    /// Counts since the start.
    pub fn counts(&self) -> Counts {
        self.counts
    }

    /// The socket, or its simulation.
    pub fn datagrams(&mut self) -> &mut U {
        &mut self.datagrams
    }

    fn admits_lease(&mut self, request: &md::LeaseRequest, peer: SocketAddr, now: u64) -> bool {
        let allowed = self.rates.of(peer.ip(), now).map_or(0, |bucket| bucket.take(1, now));
        allowed > 0 && is_epoch(request.epoch.get(), self.epoch) && self.all.take(1, now) > 0
    }

    fn respond(
        &mut self,
        request: &md::ReplayRequest,
        peer: SocketAddr,
        supply: &mut Supply,
        now: u64,
        utc: u64,
    ) {
        let Some(next) = supply.window.next() else { return };
        let from = request.from.get();
        let to = request.to.get();
        let in_window = supply.window.first().is_some_and(|first| first <= from);
        let search = if in_window { 0 } else { SEARCH_COST };
        let Some(packets) = self.allow(peer, search, now) else {
            self.counts.ignored += 1;
            return;
        };
        let rejection = if request.channel.get() != self.channel {
            Some(ReplayRefusal::Channel)
        } else if !is_epoch(request.epoch.get(), self.epoch) {
            Some(ReplayRefusal::Epoch)
        } else if from == 0 || from >= next || to < from || to == OPEN {
            Some(ReplayRefusal::Range)
        } else if packets == 0 {
            Some(ReplayRefusal::TooMuch)
        } else {
            None
        };
        let mut sent = 0;
        let rejection = rejection.or_else(|| {
            let datagrams = &mut self.datagrams;
            let give = supply.give(
                &mut self.reader,
                (from, to.min(next - 1)),
                packets * FRAMED_BYTES_MAX,
                |packet| {
                    // Counted in bytes, a few more short packets can fit.
                    if sent < packets {
                        datagrams.send(packet, peer);
                        sent += 1;
                    }
                },
            );
            match give {
                Err(_) if supply.is_whole => Some(ReplayRefusal::NotKept),
                Err(_) => Some(ReplayRefusal::Busy),
                Ok(_) if sent == 0 => Some(ReplayRefusal::Busy),
                Ok(_) => None,
            }
        });
        self.give_back(peer, packets.saturating_sub(sent.max(1)), now);
        self.counts.packets += sent as u64;
        match rejection {
            None => self.counts.answered += 1,
            Some(reason) => self.reject(request, reason, next, peer, utc),
        }
    }

    /// Packets that this address may get now; `None`: not even a reject.
    fn allow(&mut self, peer: SocketAddr, search: u64, now: u64) -> Option<usize> {
        let bucket = self.rates.of(peer.ip(), now)?;
        let most = PACKETS_MAX as u64 + search;
        let mine = bucket.take(most, now);
        let given = self.all.take(mine, now);
        bucket.give_back(mine - given);
        match given {
            0 => None,
            given => Some(given.saturating_sub(search) as usize),
        }
    }

    fn give_back(&mut self, peer: SocketAddr, unused: usize, now: u64) {
        if let Some(bucket) = self.rates.of(peer.ip(), now) {
            bucket.give_back(unused as u64);
        }
        self.all.give_back(unused as u64);
    }

    fn reject(
        &mut self,
        request: &md::ReplayRequest,
        reason: ReplayRefusal,
        next: u64,
        peer: SocketAddr,
        utc: u64,
    ) {
        self.counts.refused += 1;
        let first = self.reader.first_seq().ok().flatten().unwrap_or(next);
        let reject = md::ReplayReject {
            request_id: request.request_id,
            reason: reason.into(),
            first: first.into(),
            next: next.into(),
        };
        self.datagrams.send(self.control.of(&reject, utc), peer);
    }
}
