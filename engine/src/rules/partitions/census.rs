//! Bounds what the venue had available of a balance at one moment, without stopping any order.
//!
//! A sum of single reads can count one reservation twice, or miss it. So a census makes two laps:
//!
//! ```text
//! first lap:  each other partition begins to note the peak of what is available there
//! origin:     reads its own amount                                  ◄─ the moment
//! second lap: each other partition adds its peak
//! ```
//! The amounts are of booked balances, which no move changes. Links keep their order, so the first
//! lap also brings every earlier debt to the origin. Since rules 18. Next: `debits.rs`.

use super::funds::{mantissa, wide};
use super::sessions::boolean;
use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::debits::{Awaited, DEBIT_WAIT_NS, Wakening, Watch, WatchKey};
use crate::state::partitions::funds::{BalanceKey, booked, sharing_peers};
use crate::state::partitions::incarnation::rules_of_link;
use crate::state::partitions::resources::{AMOUNT_MAX, Resource};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;

impl Engine {
    /// Returns the number of the census. A link must be up.
    pub(super) fn begin_census(&mut self, key: BalanceKey) -> u64 {
        self.partitions.debits.last_census += 1;
        let number = self.partitions.debits.last_census;
        self.pass_census_on(j::LinkCensus {
            balance: key.name(self),
            number: number.into(),
            origin: self.partitions.number,
            to_partition: FIRST,
            ..Message::ZERO
        });
        number
    }

    pub(super) fn on_link_census(&mut self, census: &j::LinkCensus) {
        let own = self.partitions.number;
        let mut census = *census;
        if own != FIRST && own == census.origin {
            return self.end_lap(&census);
        }
        if own == census.to_partition {
            self.take_part_in(&mut census);
            census.to_partition += 1;
        }
        self.pass_census_on(census);
    }

    /// Partition 1 finds the next available one, or else ends the lap.
    fn pass_census_on(&mut self, mut census: j::LinkCensus) {
        if self.partitions.number != FIRST {
            return self.queue_entry(FIRST, &census);
        }
        for peer in census.to_partition..=self.partitions.count {
            if peer == census.origin || sharing_peers(self).all(|sharing| sharing != peer) {
                continue;
            }
            if self.is_link_up(peer) && rules_of_link(self, peer).lets_debits_wait() {
                return self.queue_entry(peer, &j::LinkCensus { to_partition: peer, ..census });
            }
            census.has_skipped = boolean(true);
        }
        if census.origin == FIRST {
            self.end_lap(&census);
        } else if self.partitions.link(census.origin).is_some() {
            self.queue_entry(census.origin, &census);
        }
    }

    fn take_part_in(&mut self, census: &mut j::LinkCensus) {
        self.drop_expired_watches();
        // A partition that lacks the account or the asset has nothing of it.
        let Some(Resource::Funds(balance)) = Resource::find(self, &census.balance) else { return };
        let key = WatchKey { balance, origin: census.origin, census: census.number.get() };
        let peak = self.booked_available(balance);
        let watches = &mut self.partitions.debits.watches;
        if census.is_second_lap != boolean(true) {
            watches.insert(key, Watch { since: self.now, peak });
        } else if let Some(watch) = watches.remove(&key) {
            let sum = mantissa(census.sum).saturating_add(watch.peak.max(peak));
            census.sum = wide(sum.clamp(-AMOUNT_MAX, AMOUNT_MAX));
        } else {
            census.has_skipped = boolean(true);
        }
        self.risk.set_watched(balance.account, self.needs_watching(balance.account));
    }

    /// The second lap follows even if no debit needs it, because it ends the watches.
    fn end_lap(&mut self, census: &j::LinkCensus) {
        let Some(Resource::Funds(key)) = Resource::find(self, &census.balance) else { return };
        let awaited = Awaited::Census(census.number.get());
        if census.is_second_lap == boolean(true) {
            let bound = (census.has_skipped != boolean(true)).then(|| mantissa(census.sum));
            return self
                .wake_debits(|debit| debit.awaits == awaited, Wakening::SecondLap { key, bound });
        }
        self.wake_debits(|debit| debit.awaits == awaited, Wakening::FirstLap);
        self.pass_census_on(j::LinkCensus {
            sum: wide(self.booked_available(key).clamp(-AMOUNT_MAX, AMOUNT_MAX)),
            to_partition: FIRST,
            is_second_lap: boolean(true),
            ..*census
        });
    }

    /// Follows each change of a watched balance.
    pub(crate) fn note_peak(&mut self, balance: BalanceKey) {
        if self.partitions.debits.watches.is_empty() {
            return;
        }
        self.drop_expired_watches();
        let available = self.booked_available(balance);
        let watches = self.partitions.debits.watches.range_mut(WatchKey::first_of(balance)..);
        for (_, watch) in watches.take_while(|(key, _)| key.balance == balance) {
            watch.peak = watch.peak.max(available);
        }
    }

    /// A second lap leaves out a partition whose link has gone down.
    fn drop_expired_watches(&mut self) {
        let oldest = self.now.saturating_sub(DEBIT_WAIT_NS);
        let expired =
            self.partitions.debits.watches.extract_if(.., |_, watch| watch.since < oldest);
        for account in Vec::from_iter(expired.map(|(key, _)| key.balance.account)) {
            self.risk.set_watched(account, self.needs_watching(account));
        }
    }

    fn booked_available(&self, key: BalanceKey) -> i128 {
        booked(self, key.account, key.asset).available()
    }
}
