//! Makes the partitions of a venue one administration (docs/partitions.md).
//!
//! ```text
//! partition 1                                              a further partition
//! command ─► fan_out ─► log ─► catalog ─► backlog ─► source ◄── Poll ─── copier ─► its log
//!               └─► a job: a command for there, or a trial ──── Delivery ─►┘
//! ```
//! Partition 1 owns the catalog, which also has the last of each action for the whole venue
//! (`actions.rs`). The others poll for what differs from theirs, so partition 1 needs no address of
//! them, and neither side stores a position. `messages.rs` has what they exchange.
//! `reopenings.rs` makes up for a close that the newest state no longer shows.
//! Restrictions also take a faster way (`urgent/`), and `confirmation.rs` waits for either.
//! `reads.rs` and `funds.rs` make them one venue for queries and for the ledger. `restores.rs`
//! precedes a copy.

pub(crate) mod action_copy;
pub(crate) mod actions;
pub(crate) mod backlog;
pub(crate) mod confirmation;
pub(crate) mod copier;
mod differences;
mod fan_out;
mod funds;
pub(crate) mod messages;
mod old_transfers;
pub(crate) mod reads;
mod recalls;
mod references;
mod relay;
mod reopenings;
pub(crate) mod restores;
mod restrictions;
mod reversals;
mod revocations;
pub(crate) mod source;
mod sums;
mod survey;
pub(crate) mod transfers;
mod trial;
pub(crate) mod urgent;

use crate::Core;

/// The partition that owns the catalog.
const FIRST: u8 = 1;

impl Core {
    /// This partition's number and that of all; `None`: the venue has only this one.
    pub(crate) fn partitions(&self) -> Option<(u8, u8)> {
        let venue = &self.fixed.config.venue;
        let of_file = venue.partitions.map(|count| (venue.partition as u8, count));
        self.state.borrow().view.names.partitions.or(of_file)
    }

    /// In partition 1, the numbers of the others.
    pub(crate) fn further_partitions(&self) -> std::ops::RangeInclusive<u8> {
        FIRST + 1..=self.partitions().filter(|(own, _)| *own == FIRST).map_or(FIRST, |it| it.1)
    }

    /// Whether this partition has logged that its link to another is up. If its own engine does not
    /// respond, the other partition is not called down.
    async fn is_linked(&self, peer: u8) -> bool {
        let is_up = self.on_hot_engine(move |engine| {
            engine::state::partitions::links(engine).any(|link| link.peer == peer && link.is_up)
        });
        is_up.await.unwrap_or(true)
    }
}
