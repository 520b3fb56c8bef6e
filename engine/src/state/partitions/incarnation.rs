//! Which process leads a partition. It fences off copies of that partition and its former leaders.

use crate::log::Rules;
use crate::state::engine::Engine;
use sbe_schemas::journal as j;
use sbe_schemas::types::Boolean;

/// The rules of a peer that an old log records without any.
pub(crate) const RULES_OF_FIRST_LINK: u16 = 16;

/// One leader of one log.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Incarnation {
    /// Every copy of the log has it.
    pub log_id: u64,
    /// Rises when the log is cut short.
    pub timeline: u32,
    /// Rises with each leader. A standalone copy counts on by itself, so it can have any term.
    pub term: u64,
    /// Random.
    pub process: u64,
    /// A cluster has elected it.
    pub is_replicated: bool,
}

impl Incarnation {
    /// `None`: the peer has not identified itself.
    pub(crate) fn of(peer: &j::LinkPeer) -> Option<Self> {
        (peer.term.get() != 0).then(|| Self {
            log_id: peer.log_id.get(),
            timeline: peer.timeline.get(),
            term: peer.term.get(),
            process: peer.process.get(),
            is_replicated: peer.is_replicated == Boolean::True.into(),
        })
    }

    /// Whether it is `earlier` itself, or a later leader of the same history.
    pub fn continues(self, earlier: Self) -> bool {
        let has_same_history = self.log_id == earlier.log_id && self.timeline == earlier.timeline;
        self == earlier || has_same_history && self.term > earlier.term
    }

    /// Whether it may take the link from a peer that still responds. Only an election proves that
    /// the other process has been deposed.
    pub(crate) fn supersedes(self, linked: Self) -> bool {
        self.continues(linked) && (self.is_replicated || self.process == linked.process)
    }
}

/// Whether another process holds the link to the partition that `caller` claims to be. `None`: the
/// caller has not identified itself.
pub fn is_rival(engine: &Engine, peer: u8, caller: Option<Incarnation>) -> bool {
    let link = engine.partitions.link(peer).filter(|link| link.is_up);
    let linked = link.and_then(|link| Incarnation::of(&link.last_peer));
    linked.is_some_and(|linked| caller.is_none_or(|caller| !caller.supersedes(linked)))
}

/// The rules of a peer when it was last linked. One that never was will have the newest.
pub fn rules_of_peer(engine: &Engine, peer: u8) -> Rules {
    match engine.partitions.link(peer) {
        Some(link) if link.last_state != 0 => {
            Rules::new(link.last_peer.rules.get().max(RULES_OF_FIRST_LINK))
        }
        _ => Rules::NEWEST,
    }
}

/// The rules that both ends of a link know. One that never was up has no entries of later rules.
pub(crate) fn rules_of_link(engine: &Engine, peer: u8) -> Rules {
    let of_peer = engine.partitions.link(peer).map_or(0, |link| link.last_peer.rules.get());
    engine.rules.min(Rules::new(of_peer.max(RULES_OF_FIRST_LINK)))
}

/// The oldest rules among the partitions that copy this one's reference data.
pub fn oldest_rules_of_copies(engine: &Engine) -> Rules {
    let further = super::FIRST + 1..=engine.partitions.count;
    further.map(|peer| rules_of_peer(engine, peer)).min().unwrap_or(Rules::NEWEST)
}

/// The process of a peer that was linked last in this epoch.
pub fn last_linked(engine: &Engine, peer: u8) -> Option<Incarnation> {
    Incarnation::of(&engine.partitions.link(peer)?.last_peer)
}

/// Whether a peer has ever linked, in any epoch.
pub fn has_ever_linked(engine: &Engine, peer: u8) -> bool {
    engine.partitions.link(peer).is_some_and(|link| link.last_state != 0)
}

/// `venue.link_epoch` as the log has it.
pub fn epoch_of(engine: &Engine) -> u32 {
    engine.partitions.epoch
}
