//! `listen --tcp`: subscribes to all kept messages and to the live feed.

use super::EPOCH;
use config::partitions::PARTITIONS_MAX;
use marketdata::packet::Packet;
use marketdata::replay::OPEN;
use marketdata::{GapRequest, Way};
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{ReplayRefusal, ReplayRefusalCode};
use std::io;
use venue_client::internal::FeedSockets;

pub(super) fn follow(sockets: &mut FeedSockets, source: u16, partition: u16) -> io::Result<()> {
    sockets.request(
        source,
        GapRequest { way: Way::Tcp, from: 0, to: OPEN },
        2 * partition - 1,
        EPOCH,
    )
}

/// Why the service has rejected a subscription, if this packet says so.
pub(super) fn refusal_in(packet: &[u8]) -> Option<ReplayRefusalCode> {
    let (reject, ..) =
        Packet::parse(packet).ok()?.messages().flat_map(md::ReplayReject::decode).next()?;
    Some(reject.reason)
}

/// A single source may be the service of any partition, so their channels are tried in turn.
pub(super) fn may_be_later_partition(refusal: ReplayRefusalCode, tried: u16) -> bool {
    refusal.known() == Some(ReplayRefusal::Channel) && tried < PARTITIONS_MAX
}
