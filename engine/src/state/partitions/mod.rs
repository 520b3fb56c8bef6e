//! This partition's place in a venue of several (docs/partitions.md).
//!
//! Every partition defines every instrument and session under the same number. An instrument that
//! trades elsewhere is *foreign*. A *routed* session logs on at partition 1, and is *remote* in the
//! others. Next: `link.rs` (the queue to a peer), `routed.rs`, `gather.rs`,
//! `transfers.rs`, `save.rs` and `rules/partitions/`.

mod additions;
pub(crate) mod asks;
pub(crate) mod balance_rows;
pub mod debits;
pub(crate) mod fetches;
pub mod funds;
pub(crate) mod gather;
pub mod handovers;
pub mod incarnation;
pub mod link;
pub mod reconciliation;
pub(crate) mod resources;
pub(crate) mod routed;
mod save;
pub mod transfers;
pub(crate) mod volumes;
pub mod waiting;

use crate::collections::extent::{Extent, Tables};
use crate::collections::hash::{mix, mix_bytes};
use crate::log::event::Event;
use crate::log::packed_reports::Unpacker;
use crate::state::book::slot::SLOT_BITS;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::market::trades::ID_BITS;
use crate::state::sessions::session::{OWN_FIRM, Session};
use gather::PartitionSet;
use link::Link;
use routed::Routed;
use std::collections::BTreeMap;
use zerocopy::FromZeros;

pub use sbe_schemas::internal::PARTITIONS_MAX;

/// Largest `link_queue_mib`.
pub const QUEUE_MIB_MAX: u32 = 2048;

/// Largest `link_epoch`. Each epoch has its own ExecIDs and trade ids.
pub const EPOCH_MAX: u32 = 4096;

/// The partition at which routed sessions log on. It has a link to each of the others.
pub(crate) const FIRST: u8 = 1;

/// Partition 1 queues orders only while a link is up, so this fraction of the limit is enough.
const REQUEST_QUEUE_SHARE: usize = 16;

pub(crate) struct Partitions {
    pub(crate) number: u8,
    /// 0: no `PartitionDefine` was applied, and this is the whole venue.
    pub(crate) count: u8,
    pub(crate) epoch: u32,
    pub(crate) queue_mib: u32,
    /// By instrument: the partition in which it trades.
    pub(crate) homes: Vec<u8>,
    /// In the order of their peers.
    pub(crate) links: Vec<Link>,
    /// By session, if partitions are defined.
    pub(crate) routed: Vec<Routed>,
    /// By symbol: the partitions whose orders a FIX client may know by it. It follows from the
    /// renames.
    pub(crate) symbol_holders: BTreeMap<[u8; 16], PartitionSet>,
    /// The rest of the current `LinkReports`; `None` only while an entry of it is applied.
    pub(crate) unpacker: Option<Box<Unpacker>>,
    pub(crate) funds: funds::SharedFunds,
    pub(crate) asks: asks::Asks,
    pub(crate) fetches: fetches::Fetches,
    pub(crate) debits: debits::Debits,
    pub(crate) waiting: waiting::WaitingRoom,
    pub(crate) volumes: volumes::SharedVolumes,
    pub(crate) balance_rows: balance_rows::BalanceRows,
    pub(crate) reconciliation: reconciliation::Reconciliation,
    pub(crate) handovers: handovers::Handovers,
    /// The earliest timer of `waiting`, `debits` and `volumes`.
    pub(crate) due: u64,
    /// By asset: transfers from other partitions less those to them, without those that are moves.
    net_received: BTreeMap<u32, i128>,
    /// The details of the next report, if that goes to a link or a gather. No state outlives a step here.
    pub(crate) details: Event,
}

impl Tables for Partitions {
    fn visit_tables(&self, visit: &mut impl FnMut(Extent)) {
        self.links.iter().for_each(|link| link.memory().visit_tables(visit));
    }
}

impl Partitions {
    pub(crate) fn new(instruments_max: usize) -> Self {
        Self {
            number: FIRST,
            count: 0,
            epoch: 0,
            queue_mib: 0,
            homes: Vec::with_capacity(instruments_max),
            links: Vec::new(),
            routed: Vec::new(),
            net_received: BTreeMap::new(),
            funds: funds::SharedFunds::default(),
            asks: asks::Asks::default(),
            fetches: fetches::Fetches::default(),
            debits: debits::Debits::default(),
            waiting: waiting::WaitingRoom::default(),
            volumes: volumes::SharedVolumes::default(),
            balance_rows: balance_rows::BalanceRows::default(),
            reconciliation: reconciliation::Reconciliation::default(),
            handovers: handovers::Handovers::default(),
            due: u64::MAX,
            symbol_holders: BTreeMap::new(),
            unpacker: Some(Box::default()),
            details: Event::new_zeroed(),
        }
    }

    #[inline(always)]
    pub(crate) fn are_defined(&self) -> bool {
        self.count != 0
    }

    pub(crate) fn find_due(&mut self) {
        let volumes = self.volumes.scan.map_or(u64::MAX, |scan| scan.due);
        self.due = self
            .waiting
            .first_due()
            .map_or(u64::MAX, |(due, _)| due)
            .min(volumes)
            .min(self.debits.first_due());
    }

    /// The limit of each link's queue.
    pub(crate) fn queue_bytes_max(&self) -> usize {
        let share = if self.number == FIRST { REQUEST_QUEUE_SHARE } else { 1 };
        ((self.queue_mib as usize) << 20) / share
    }

    /// Adds the links that are missing, and reserves their queues.
    pub(crate) fn add_links(&mut self) {
        let peers = if self.number == FIRST { FIRST + 1..=self.count } else { FIRST..=FIRST };
        let known = self.links.len();
        let bytes_max = self.queue_bytes_max();
        self.links.extend(peers.skip(known).map(Link::new));
        self.links.iter_mut().for_each(|link| link.reserve(bytes_max));
    }

    pub(crate) fn link(&self, peer: u8) -> Option<&Link> {
        self.links.iter().find(|link| link.peer == peer)
    }

    pub(crate) fn link_mut(&mut self, peer: u8) -> Option<&mut Link> {
        self.links.iter_mut().find(|link| link.peer == peer)
    }

    /// Whether orders that report over the link to partition 1 are rejected.
    pub(crate) fn is_congested(&self) -> bool {
        self.number != FIRST && self.links[0].queued_bytes() > self.queue_bytes_max() / 2
    }

    /// Whether this is a further partition whose link is down.
    #[inline]
    pub(crate) fn lacks_first(&self) -> bool {
        self.number != FIRST && !self.links[0].is_up
    }

    /// Whether the reports that wait for partition 1 have reached their limit.
    #[inline]
    pub(crate) fn is_queue_full(&self) -> bool {
        self.number != FIRST && self.links[0].queued_bytes() > self.queue_bytes_max()
    }

    /// Whether a session logs on at partition 1 only.
    pub(crate) fn routes(&self, s: &Session) -> bool {
        self.are_defined() && !(s.is_direct || s.serves_customers || acts_for_others(s))
    }
}

pub(crate) fn acts_for_others(session: &Session) -> bool {
    session.is_drop_copy && session.firm & OWN_FIRM != 0
}

/// A link as the operator sees it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinkStatus {
    /// The partition at its other end.
    pub peer: u8,
    /// Both sides have accepted the connection.
    pub is_up: bool,
    /// Entries ever queued for the peer.
    pub queued: u64,
    /// Entries ever applied from the peer.
    pub received: u64,
    /// Of the entries that the peer has not confirmed.
    pub queue_bytes: usize,
    /// Their limit.
    pub queue_bytes_max: usize,
    /// Log time at which the oldest of them was caused.
    pub oldest_time: Option<u64>,
}

/// This partition's number and that of all partitions; `None`: the venue has only this one.
pub fn partition_of(engine: &Engine) -> Option<(u8, u8)> {
    let partitions = &engine.partitions;
    partitions.are_defined().then_some((partitions.number, partitions.count))
}

/// The partition that has issued a trade id, if the venue has several.
pub fn partition_of_trade(trade_id: u64) -> u64 {
    (trade_id >> ID_BITS) + 1
}

/// The same for an OrderID.
pub fn partition_of_order(order_id: u64) -> u64 {
    u64::from(order_id as u32 >> SLOT_BITS) + 1
}

/// The partition of a foreign instrument (number minus 1); `None`: it trades here, or is unknown.
pub fn foreign_home(engine: &Engine, instrument: usize) -> Option<u8> {
    let partitions = &engine.partitions;
    partitions.homes.get(instrument).copied().filter(|home| *home != partitions.number)
}

/// Whether the session with this CompID logs on at partition 1, and this is another.
pub fn is_remote(engine: &Engine, comp_id: &[u8; 24]) -> bool {
    engine.find_session(comp_id).is_some_and(|session| engine.sessions[session].is_remote)
}

/// Whether the link has said that `peer` has this many sessions and instruments; `None`: it is down.
pub fn has_definitions(
    engine: &Engine,
    peer: u8,
    sessions: usize,
    instruments: usize,
) -> Option<bool> {
    let defined = engine.partitions.link(peer).filter(|link| link.is_up)?.defined;
    Some(defined.sessions as usize >= sessions && defined.instruments as usize >= instruments)
}

/// The links of this partition, in the order of their peers.
#[inline]
pub fn links(engine: &Engine) -> impl ExactSizeIterator<Item = LinkStatus> {
    engine.partitions.links.iter().map(|link| LinkStatus {
        peer: link.peer,
        is_up: link.is_up,
        queued: link.queued,
        received: link.received.count,
        queue_bytes: link.queued_bytes(),
        queue_bytes_max: engine.partitions.queue_bytes_max(),
        oldest_time: link.oldest_time(),
    })
}

impl Engine {
    #[inline]
    pub(crate) fn is_in_other_partition(&self, at: InstrumentIndex) -> bool {
        foreign_home(self, at.place()).is_some()
    }

    /// Whether the reports of a session's orders go to a link, themselves or as drop copies.
    pub(crate) fn reports_over_link(&self, session: SessionIndex) -> bool {
        let s = &self.sessions[session];
        s.is_remote || s.copied_to.is_some_and(|copy| self.sessions[copy].is_remote)
    }

    /// Whether a session that can send orders is connected to this partition itself.
    pub(crate) fn has_connected_trader(&self) -> bool {
        let mut connected = self.sessions.iter().filter(|session| session.bound.is_some());
        connected.any(|session| !session.is_drop_copy || acts_for_others(session))
    }

    /// Whether a session that can cancel only through partition 1 has an order here.
    pub(crate) fn has_routed_orders(&self) -> bool {
        let mut sessions = (0..self.sessions.len() as u32).map(SessionIndex);
        sessions.any(|at| self.sessions[at].is_remote && self.orders_of(at).next().is_some())
    }

    /// Whether this is partition 1, and the session is routed.
    #[inline]
    pub(crate) fn is_routed_here(&self, session: SessionIndex) -> bool {
        self.partitions.routes(&self.sessions[session]) && self.partitions.number == FIRST
    }

    pub(crate) fn find_remote(&mut self, session: SessionIndex) {
        if self.partitions.are_defined() {
            self.partitions.routed.resize_with(self.sessions.len(), Routed::default);
        }
        let is_routed = self.partitions.routes(&self.sessions[session]);
        self.sessions[session].is_remote = is_routed && self.partitions.number != FIRST;
    }

    /// The fast path knows nothing of a congested link.
    pub(crate) fn update_fast_path(&mut self) {
        self.fast_path_enabled = self.allows_short_ways && !self.partitions.is_congested();
    }

    /// Hash of what the first sessions and instruments must have in common in all partitions.
    pub(crate) fn hash_definitions(&self, sessions: usize, instruments: usize) -> [u64; 2] {
        let session = |hash, s: &Session| {
            let role = u64::from(s.is_drop_copy) << 1 | u64::from(self.partitions.routes(s));
            mix(mix_bytes(hash, &s.comp_id), u64::from(s.firm) << 2 | role)
        };
        let homes = self.instruments.iter().zip(&self.partitions.homes).take(instruments);
        [
            self.sessions.iter().take(sessions).fold(0, session),
            homes.fold(0, |hash, (i, home)| mix(mix_bytes(hash, &i.symbol), (*home).into())),
        ]
    }
}
