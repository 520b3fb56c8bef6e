//! What each author has moved without an approval, in the assets that have a daily limit.

use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use sbe_schemas::units::NS_PER_HOUR;
use std::collections::BTreeMap;

/// A sum covers the current hour and so many before it, so no 24 hours exceed the limit.
const HOURS: u64 = 24;

/// Amounts by their hour since 1970.
type ByHour = BTreeMap<u64, i128>;

#[derive(Default)]
pub(crate) struct DailySums {
    /// By asset.
    pub(crate) limits: BTreeMap<u32, i128>,
    /// By asset and author.
    moved: BTreeMap<(u32, Box<[u8]>), ByHour>,
}

impl DailySums {
    /// Whether this amount would take an author above the limit.
    pub(crate) fn exceeds(&self, asset: u32, author: &[u8], amount: i128, now: u64) -> bool {
        self.limits.get(&asset).is_some_and(|limit| {
            let hours = self.moved.get(&(asset, author.into())).into_iter();
            let recent = hours.flat_map(|hours| hours.range(first_hour(now)..));
            recent.fold(amount, |sum, (_, moved)| sum.saturating_add(*moved)) > *limit
        })
    }

    pub(crate) fn add(&mut self, asset: u32, author: &[u8], amount: i128, now: u64) {
        if self.limits.contains_key(&asset) {
            let hours = self.moved.entry((asset, author.into())).or_default();
            hours.retain(|hour, _| *hour >= first_hour(now));
            *hours.entry(now / NS_PER_HOUR).or_default() += amount;
        }
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { limits, moved } = self;
        w.count(limits.len());
        for (asset, limit) in limits {
            w.u32(*asset);
            w.i128(*limit);
        }
        w.count(moved.values().map(ByHour::len).sum());
        for ((asset, author), hours) in moved {
            for (hour, amount) in hours {
                w.u32(*asset);
                w.blob(author);
                w.u64(*hour);
                w.i128(*amount);
            }
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, counts: &Counts) -> Result<Self, SnapshotError> {
        let mut sums = Self::default();
        for _ in 0..r.u32()? {
            sums.limits.insert(r.index_below(counts.assets)?, r.i128()?);
        }
        for _ in 0..r.u32()? {
            let key = (r.index_below(counts.assets)?, r.blob()?.into());
            sums.moved.entry(key).or_default().insert(r.u64()?, r.i128()?);
        }
        Ok(sums)
    }
}

const fn first_hour(now: u64) -> u64 {
    (now / NS_PER_HOUR).saturating_sub(HOURS)
}
