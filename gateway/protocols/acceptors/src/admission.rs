//! Admission control: decides which connection is closed when too many have not logged on.
//!
//! `connections_max` bounds the clients that are logged on. [`PENDING_LOGONS_SPARE`] more
//! connections may wait for their logon. Beyond that the oldest connection of the address that has
//! most of them is closed, so one address that connects without end evicts only itself. A client
//! that is logged on, or whose Logon is on its way into the log, is never evicted. When
//! `connections_max` clients are logged on, every other connection is closed.
//!
//! The gateway reviews its connections in each turn that accepted one, after it has read their
//! bytes, so a Logon that has arrived counts. The transport accepts only while it has a free place;
//! further connections wait in the kernel's backlog, and none is lost.

use net::{ConnId, TransportLimits, WhenFull};
use std::cmp::Reverse;
use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

/// Connections that may wait for their logon while `connections_max` clients are logged on.
pub const PENDING_LOGONS_SPARE: u16 = 16;
/// Places of the transport beyond `connections_max`: the spare ones, and as many again for
/// connections that have just been accepted or are being closed.
pub const PLACES_SPARE: u16 = 2 * PENDING_LOGONS_SPARE;
/// Further places, for the links to other partitions.
const LINK_PLACES: u16 = engine::state::partitions::PARTITIONS_MAX as u16;

/// How much a connection has shown of itself before its logon. The less, the sooner it is evicted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Shown {
    /// No Logon.
    Nothing,
    /// A secret, which is being checked.
    Secret,
    /// The right secret: a binary client between Negotiate and Establish.
    RightSecret,
}

/// A connection that has not logged on.
#[derive(Clone, Copy, Debug)]
pub struct PendingLogon {
    /// The connection.
    pub conn: ConnId,
    /// Address of the client.
    pub address: IpAddr,
    /// The progress of the logon. Within an address, those with less are evicted first.
    pub shown: Shown,
    /// Logon deadline in ns. The older the connection, the earlier it is.
    pub deadline: u64,
}

impl PendingLogon {
    fn eviction_rank(&self) -> (Shown, u64, u16) {
        (self.shown, self.deadline, self.conn.slot)
    }
}

/// Decides which pending connections are closed; see the top of this file.
pub struct Admission {
    connections_max: usize,
    /// A connection was accepted since the last review.
    has_newcomers: bool,
    pending: Vec<PendingLogon>,
    excess: usize,
    evicted: Arc<AtomicU64>,
}

impl Admission {
    /// For a table with room for this many clients that are logged on.
    pub fn new(connections_max: u16) -> Self {
        let pending = Vec::with_capacity(Self::places(connections_max));
        let connections_max = connections_max.into();
        let evicted = Arc::default();
        Self { connections_max, has_newcomers: false, pending, excess: 0, evicted }
    }

    /// Places that the transport needs for such a table.
    pub fn places(connections_max: u16) -> usize {
        connections_max.saturating_add(PLACES_SPARE + LINK_PLACES).into()
    }

    /// Records that a connection was accepted.
    pub fn on_accepted(&mut self) {
        self.has_newcomers = true;
    }

    /// Decides how many connections must be closed. `connections` are all of them; `None` stands
    /// for a client that is logged on.
    pub fn review(&mut self, connections: impl Iterator<Item = Option<PendingLogon>>) {
        if !std::mem::take(&mut self.has_newcomers) {
            return;
        }
        self.pending.clear();
        let mut logged_on = 0;
        for connection in connections {
            match connection {
                Some(pending) => self.pending.push(pending),
                None => logged_on += 1,
            }
        }
        self.pending.sort_unstable_by_key(|pending| (pending.address, pending.eviction_rank()));
        let is_full = logged_on >= self.connections_max;
        let spare = if is_full { 0 } else { usize::from(PENDING_LOGONS_SPARE) };
        let all = self.pending.len() + logged_on;
        self.excess = all.saturating_sub(self.connections_max + spare);
    }

    /// Whether `connections_max` clients are logged on.
    pub fn is_full(&self, connections: impl Iterator<Item = Option<PendingLogon>>) -> bool {
        connections.filter(Option::is_none).count() >= self.connections_max
    }

    /// The next connection to close; `None`: no further one.
    #[inline(always)]
    pub(crate) fn next_to_evict(&mut self) -> Option<ConnId> {
        self.excess = self.excess.checked_sub(1)?;
        let mut index = 0;
        let mut largest = None;
        for of_address in self.pending.chunk_by(|one, next| one.address == next.address) {
            let rank =
                (of_address.len(), Reverse(of_address.first().map(PendingLogon::eviction_rank)));
            if largest.is_none_or(|(other, _)| rank > other) {
                largest = Some((rank, index));
            }
            index += of_address.len();
        }
        let (_, oldest) = largest?;
        self.evicted.fetch_add(1, Ordering::Relaxed);
        Some(self.pending.remove(oldest).conn)
    }

    /// Connections evicted since the start, for the monitor.
    pub fn evicted(&self) -> Arc<AtomicU64> {
        Arc::clone(&self.evicted)
    }
}

/// Limits of a transport with places for this many clients and for connections before their logon.
pub fn transport_limits(connections_max: u16, limits: TransportLimits) -> TransportLimits {
    let connections_max = Admission::places(connections_max) as u16;
    TransportLimits { connections_max, when_full: WhenFull::Wait, ..limits }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Slot, last byte of the address, deadline.
    fn pending_logon((slot, host, deadline): (u16, u8, u64)) -> PendingLogon {
        let conn = ConnId { slot, generation: 1 };
        PendingLogon { conn, address: [10, 0, 0, host].into(), shown: Shown::Nothing, deadline }
    }

    /// Slots in the order of eviction, with 4 places for clients and `others` clients logged on.
    fn order(pending: &[PendingLogon], others: usize) -> Vec<u16> {
        let mut admission = Admission::new(4);
        let room = admission.pending.capacity();
        let logged_on = std::iter::repeat_n(None, others);
        admission.on_accepted();
        admission.review(pending.iter().copied().map(Some).chain(logged_on));
        let order = std::iter::from_fn(|| admission.next_to_evict()).map(|c| c.slot).collect();
        assert_eq!(admission.pending.capacity(), room);
        order
    }

    #[test]
    fn the_oldest_of_the_address_that_has_the_most_goes_first() {
        let all = [(0, 1, 10), (1, 2, 7), (2, 2, 5), (3, 3, 20), (4, 2, 6), (5, 3, 4)];
        let all = all.map(pending_logon);
        // Three connections of .2 and two of .3. Once both have two, and once both have one, the
        // oldest goes.
        assert_eq!(order(&all, 4), [2, 5, 4, 1, 0, 3]);
        assert!(order(&[], 4).is_empty());
    }

    #[test]
    fn pending_logons_may_use_free_places_and_a_few_more() {
        let spare = PENDING_LOGONS_SPARE;
        let all: Vec<_> = (0..spare + 4).map(|n| pending_logon((n, 1, n.into()))).collect();
        assert!(order(&all, 0).is_empty());
        assert_eq!(order(&all, 3), [0, 1, 2]);
        assert_eq!(order(&all, 4).len(), all.len(), "no other client could log on");
    }

    #[test]
    fn of_one_address_those_that_have_shown_less_go_first() {
        let mut all = [(0, 1, 1), (1, 1, 2), (2, 1, 3), (3, 1, 4)].map(pending_logon);
        all[0].shown = Shown::RightSecret;
        all[1].shown = Shown::Secret;
        assert_eq!(order(&all, 4), [2, 3, 1, 0]);
    }
}
