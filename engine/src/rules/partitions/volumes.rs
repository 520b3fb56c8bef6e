//! Makes an account's volume in all partitions count for its fee tier. Since rules 17.
//!
//! Each link carries the sum of the volumes behind it. A volume changes only at the end of a day,
//! and a timer then spreads the work. Next: `state/partitions/volumes.rs`.

use super::funds::{mantissa, wide};
use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::funds::sharing_peers;
use crate::state::partitions::resources::AMOUNT_MAX;
use crate::state::partitions::volumes::{Scan, VolumeKey};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::units::NS_PER_MS;
use std::collections::BTreeMap;

const ACCOUNTS_PER_STEP: u32 = 128;
const STEP_INTERVAL_NS: u64 = 2 * NS_PER_MS;
/// Volumes take at most about this fraction of a link's queue.
const QUEUE_SHARE: usize = 8;

impl Engine {
    /// Sends the volumes of these accounts that the peers lack.
    pub(crate) fn schedule_volumes(&mut self, first: u32, last: u32) {
        if sharing_peers(self).next().is_some() {
            let scan =
                self.partitions.volumes.scan.get_or_insert(Scan { due: self.now, first, last });
            scan.first = scan.first.min(first);
            scan.last = scan.last.max(last);
            self.schedule_partition_timers();
        }
    }

    pub(super) fn continue_volumes(&mut self) {
        let Scan { mut first, last, .. } =
            self.partitions.volumes.scan.expect("its timer has fired");
        let end = self.risk.accounts().count().min(last.saturating_add(1));
        let bytes_max = self.partitions.queue_bytes_max() / QUEUE_SHARE;
        if self.partitions.links.iter().all(|link| !link.is_up || link.queued_bytes() <= bytes_max)
        {
            let next = end.min(first.saturating_add(ACCOUNTS_PER_STEP));
            (first..next).for_each(|account| self.send_volumes_of(account));
            first = next;
        }
        self.partitions.volumes.scan =
            (first < end).then_some(Scan { due: self.now + STEP_INTERVAL_NS, first, last });
        self.schedule_partition_timers();
    }

    fn send_volumes_of(&mut self, account: u32) {
        let of_venue = self.risk.own_volume(account) + self.update_foreign_volume(account);
        for link_index in 0..self.partitions.links.len() {
            let peer = self.partitions.links[link_index].peer;
            if !self.is_link_up(peer) || sharing_peers(self).all(|sharing| sharing != peer) {
                continue;
            }
            let key = self.volume_key(account, peer);
            let volumes = &mut self.partitions.volumes;
            let volume = (of_venue - volumes.received.get(&key).unwrap_or(&0)).min(AMOUNT_MAX);
            if replace_volume(&mut volumes.sent, key, volume) != volume {
                self.queue_entry(
                    peer,
                    &j::LinkVolume {
                        firm: key.firm.into(),
                        account: key.account,
                        volume: wide(volume),
                        ..Message::ZERO
                    },
                );
            }
        }
    }

    pub(super) fn on_link_volume(&mut self, sender: u8, entry: &j::LinkVolume) {
        let key = VolumeKey { firm: entry.firm.get(), account: entry.account, peer: sender };
        replace_volume(&mut self.partitions.volumes.received, key, mantissa(entry.volume));
        if let Some(account) = self.risk.find_account(key.firm, &key.account) {
            self.update_foreign_volume(account);
            if self.partitions.number == FIRST && self.partitions.links.len() > 1 {
                self.schedule_volumes(account, account);
            }
        }
    }

    /// Makes the received volumes of an account count, and returns their sum.
    pub(crate) fn update_foreign_volume(&mut self, account: u32) -> i128 {
        let keys = self.volume_key(account, 0)..=self.volume_key(account, u8::MAX);
        let sum: i128 =
            self.partitions.volumes.received.range(keys).map(|(_, volume)| volume).sum();
        self.risk.set_foreign_volume(account, sum.min(AMOUNT_MAX));
        sum
    }

    fn volume_key(&self, account: u32, peer: u8) -> VolumeKey {
        let accounts = self.risk.accounts();
        VolumeKey {
            firm: accounts.firm_of(account).number,
            account: accounts.get(account).name,
            peer,
        }
    }
}

/// Returns the volume before.
fn replace_volume(volumes: &mut BTreeMap<VolumeKey, i128>, key: VolumeKey, volume: i128) -> i128 {
    let before = if volume == 0 { volumes.remove(&key) } else { volumes.insert(key, volume) };
    before.unwrap_or(0)
}
