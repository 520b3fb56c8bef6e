//! Owners: a session together with one of its accounts, and the list of its open orders.

use crate::collections::at::At;
use crate::collections::extent::tables;
use crate::collections::hash::{mix, mix_bytes};
use crate::collections::tables::Table;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::book::slot::Slot;
use crate::state::indices::SessionIndex;

/// The open orders of one owner, oldest first.
#[derive(Clone, Copy, Debug)]
pub struct OwnOrders {
    pub(super) first: Slot,
    pub(super) last: Slot,
    pub(super) count: u32,
}

impl Default for OwnOrders {
    fn default() -> Self {
        Self { first: Slot::NONE, last: Slot::NONE, count: 0 }
    }
}

impl OwnOrders {
    /// The oldest.
    pub fn first(&self) -> Option<Slot> {
        self.first.some()
    }
}

/// A session and one of its accounts.
#[derive(Clone, Copy, Debug)]
pub struct Owner {
    /// The session.
    pub session: SessionIndex,
    /// Index of the account.
    pub account: u32,
    /// Account (1), as reported to the client.
    pub name: [u8; 16],
    /// Its open orders.
    pub orders: OwnOrders,
}

/// All owners, in the order of their first use. None is ever removed.
pub struct Owners {
    owners: Vec<Owner>,
    table: Table,
    owners_max: usize,
}

tables!(Owners: owners, table);

impl Owners {
    /// Allocates room for `owners_max`.
    pub fn new(owners_max: usize) -> Self {
        Self { owners: Vec::with_capacity(owners_max), table: Table::new(owners_max), owners_max }
    }

    /// Changes the limit. Owners stay.
    pub fn resize(&mut self, owners_max: usize) {
        self.owners_max = owners_max;
        self.owners.reserve_exact(owners_max.saturating_sub(self.owners.len()));
        self.table.grow(owners_max);
    }

    fn key(session: SessionIndex, account: u32) -> u64 {
        mix(u64::from(session.0) << 32 | u64::from(account), 0)
    }

    /// The owner of a session and account, if it exists.
    #[inline]
    pub fn find(&self, session: SessionIndex, account: u32) -> Option<u32> {
        self.table.find(Self::key(session, account), |at| {
            (self.get(at).session, self.get(at).account) == (session, account)
        })
    }

    /// Whether another owner fits.
    pub fn has_room(&self) -> bool {
        self.owners.len() < self.owners_max
    }

    /// Adds an owner. `None`: no room.
    pub fn insert(&mut self, session: SessionIndex, account: u32, name: [u8; 16]) -> Option<u32> {
        if !self.has_room() {
            return None;
        }
        self.table.insert(Self::key(session, account), self.owners.len() as u32);
        self.owners.push(Owner { session, account, name, orders: OwnOrders::default() });
        Some(self.owners.len() as u32 - 1)
    }

    /// An owner.
    #[inline]
    pub fn get(&self, at: u32) -> &Owner {
        &self.owners[At(at)]
    }

    /// An owner.
    #[inline]
    pub fn get_mut(&mut self, at: u32) -> &mut Owner {
        &mut self.owners[At(at)]
    }

    /// All of them.
    pub fn all(&self) -> &[Owner] {
        &self.owners
    }

    /// Mixes all owners into a state hash.
    pub fn hash(&self, hash: u64) -> u64 {
        self.owners.iter().fold(hash, |hash, o| {
            let hash = mix(hash, u64::from(o.session.0) << 32 | u64::from(o.account));
            let hash = mix_bytes(hash, &o.name);
            let hash = mix(hash, u64::from(o.orders.first.0) << 32 | u64::from(o.orders.last.0));
            mix(hash, u64::from(o.orders.count))
        })
    }
}

impl Owners {
    /// Saves the owners; their lists are saved with the orders.
    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { owners, table: _, owners_max: _ } = self;
        w.count(owners.len());
        for Owner { session, account, name, orders: _ } in owners {
            w.u32(session.0);
            w.u32(*account);
            w.bytes(name);
        }
    }

    /// Loads into an empty table with room for `counts`.
    pub(crate) fn load(
        &mut self,
        r: &mut Reader<'_>,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        for at in 0..r.same_count(counts.owners)? as u32 {
            let session = r.u32()?;
            let session = SessionIndex(r.index(session, counts.sessions.get() as usize)?);
            let account = r.u32()?;
            let account = r.index(account, counts.accounts.get() as usize)?;
            r.check(self.find(session, account).is_none(), "an owner twice")?;
            let name = r.text()?;
            let orders = OwnOrders::default();
            self.owners.push(Owner { session, account, name, orders });
            self.table.insert(Self::key(session, account), at);
        }
        Ok(())
    }
}
