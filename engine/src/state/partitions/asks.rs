//! The asks for resources that are on their way, and this partition's shares of limits. Since rules 17.
//!
//! Next: `rules/partitions/asks.rs` and `shares.rs`.

use super::FIRST;
use super::resources::{Limit, Resource};
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::saved_messages::{load_message, save_message};
use sbe_schemas::journal as j;
use std::collections::{BTreeMap, VecDeque};
use zerocopy::IntoBytes;

#[derive(Default)]
pub(crate) struct Asks {
    pub(crate) last_number: u64,
    /// The number of this partition's last ask for a resource, until that has ended.
    pub(crate) open: BTreeMap<Resource, u64>,
    /// In partition 1.
    pub(crate) turns: BTreeMap<Resource, Turn>,
    /// The resources whose turns go on at the end of the current command.
    pub(crate) paused: Vec<Resource>,
    pub(crate) shares: BTreeMap<Limit, Share>,
}

/// The asks for one resource. The first is being served.
#[derive(Default)]
pub(crate) struct Turn {
    pub(crate) asks: VecDeque<j::LinkAsk>,
    /// The partition whose response the first awaits; 0: it has not begun.
    pub(crate) giver: u8,
    /// How often it has gone back to a giver.
    pub(crate) repeats: u8,
}

/// How an ask has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Supply {
    /// The resource has arrived, or another ask may bring it.
    Ample,
    /// All that the venue had has arrived.
    Exhausted,
    /// The rest may be in a partition that is down.
    CutOff,
}

/// Partition 1 begins with the whole of a limit, and the others with nothing.
#[derive(Clone, Copy, Default)]
pub(crate) struct Share {
    /// What has moved here, less what has moved away.
    pub(crate) moved: i128,
    /// The venue's limit for which the share holds; 0: none, or the limit is not shared yet.
    pub(crate) limit: i128,
    /// The limit has changed, so the venue may exceed it. Orders must ask partition 1 first.
    pub(crate) is_frozen: bool,
}

impl Engine {
    pub(crate) fn share_of(&self, limit: Limit) -> i128 {
        let share = self.partitions.asks.shares.get(&limit).copied().unwrap_or_default();
        share.moved + if self.partitions.number == FIRST { share.limit } else { 0 }
    }

    /// Makes the checks of orders follow a share.
    pub(crate) fn apply_share(&mut self, limit: Limit) {
        if let Some(share) = self.partitions.asks.shares.get(&limit)
            && share.limit != 0
        {
            self.risk.set_share(limit, if share.is_frozen { 0 } else { self.share_of(limit) });
        }
    }

    pub(super) fn save_asks(&self, w: &mut Writer<'_>) {
        let Asks { last_number, open, turns, paused: _, shares } = &self.partitions.asks;
        w.u64(*last_number);
        w.count(open.len());
        for (resource, number) in open {
            resource.save(w);
            w.u64(*number);
        }
        w.count(turns.len());
        for (resource, turn) in turns {
            resource.save(w);
            w.u8(turn.giver);
            w.u8(turn.repeats);
            w.count(turn.asks.len());
            turn.asks.iter().for_each(|ask| save_message(w, ask.as_bytes()));
        }
        w.count(shares.len());
        for (limit, share) in shares {
            Resource::Limit(*limit).save(w);
            w.i128(share.moved);
            w.i128(share.limit);
            w.flag(share.is_frozen);
        }
    }

    pub(super) fn load_asks(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let mut asks = Asks { last_number: r.u64()?, ..Asks::default() };
        for _ in 0..r.u32()? {
            asks.open.insert(Resource::load(self, r)?, r.u64()?);
        }
        for _ in 0..r.u32()? {
            let turn = asks.turns.entry(Resource::load(self, r)?).or_default();
            turn.giver = r.u8()?;
            turn.repeats = r.u8()?;
            for _ in 0..r.u32()? {
                turn.asks.push_back(load_message(r)?);
            }
        }
        self.partitions.asks = asks;
        for _ in 0..r.u32()? {
            let Resource::Limit(limit) = Resource::load(self, r)? else {
                return Err(r.wrong("a share of funds"));
            };
            let share = Share { moved: r.i128()?, limit: r.i128()?, is_frozen: r.flag()? };
            r.check(share.moved.checked_add(share.limit).is_some(), "a share out of range")?;
            self.partitions.asks.shares.insert(limit, share);
            self.apply_share(limit);
        }
        Ok(())
    }
}
