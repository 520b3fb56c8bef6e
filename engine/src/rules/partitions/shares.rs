//! Makes the limits on open orders and open notional hold for the venue. Since rules 17.
//!
//! Each partition checks orders against its share of a limit, and shares move like funds. When a
//! limit changes, a further partition keeps only what it uses, and may not use that again without
//! asking.

use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::asks::Supply;
use crate::state::partitions::funds::sharing_peers;
use crate::state::partitions::resources::{Limit, Resource};
use crate::state::risk::Blocked;

impl Engine {
    /// For a peer that is new or was upgraded.
    pub(super) fn share_all_limits(&mut self) {
        let accounts = self.risk.accounts();
        let firms = (0..accounts.firms().len() as u32).map(Blocked::Firm);
        firms
            .chain((0..accounts.count()).map(Blocked::Account))
            .for_each(|party| self.share_limits(party));
    }

    /// Follows the definition of an account or firm.
    pub(crate) fn share_limits(&mut self, party: Blocked) {
        for limit in [Limit::Orders(party), Limit::Notional(party)] {
            let known = self.partitions.asks.shares.get(&limit).map_or(0, |share| share.limit);
            let value = self.risk.venue_limit(limit).unwrap_or(0);
            if value != known && (known != 0 || sharing_peers(self).next().is_some()) {
                self.on_limit_changed(limit, value);
            }
            self.apply_share(limit);
        }
    }

    pub(super) fn on_limit_changed(&mut self, limit: Limit, value: i128) {
        let resource = Resource::Limit(limit);
        let is_further = self.partitions.number != FIRST;
        let share = self.partitions.asks.shares.entry(limit).or_default();
        share.limit = value;
        share.is_frozen = is_further && value != 0;
        if is_further {
            self.send_funds(FIRST, resource, self.free_amount(resource));
            // The response to an open ask may be from before the change.

            self.wake_waiters_of(resource, Supply::Ample);
        }
    }

    pub(super) fn is_frozen(&self, resource: Resource) -> bool {
        let Resource::Limit(limit) = resource else { return false };
        self.partitions.asks.shares.get(&limit).is_some_and(|share| share.is_frozen)
    }

    pub(super) fn thaw_share(&mut self, limit: Limit) {
        self.partitions.asks.shares.entry(limit).or_default().is_frozen = false;
        self.apply_share(limit);
    }
}
