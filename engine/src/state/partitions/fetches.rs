//! What asks have brought, until their requests have ended. Since rules 18.
//!
//! Next: `rules/partitions/refunds.rs`.

use super::resources::Resource;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub(crate) struct Fetches {
    /// Those of this partition's requests.
    pub(crate) own: BTreeMap<Resource, Fetch>,
    /// In partition 1, by origin: what the others have given for its last ask.
    pub(crate) relayed: BTreeMap<(Resource, u8), Gifts>,
    /// The last fetch of each resource that was kept.
    pub(crate) kept: BTreeMap<Resource, Kept>,
    /// In partition 1, by origin and number: the largest spare of each ask that it is serving.
    pub(crate) spares_max: BTreeMap<(u8, u64), i128>,
    /// The claims of the request that has just ended. They do not outlive a command.
    pub(crate) ended: Vec<(Resource, Outcome)>,
}

/// Amounts by the partition that has given them.
pub(crate) type Gifts = BTreeMap<u8, i128>;

#[derive(Default)]
pub(crate) struct Fetch {
    pub(crate) gifts: Gifts,
    /// The waiting requests that have asked for the resource.
    pub(crate) claims: u32,
    /// One of those that have ended was rejected.
    pub(crate) has_failure: bool,
}

pub(crate) struct Kept {
    pub(crate) time: u64,
    pub(crate) amount: i128,
}

/// The resources for which one request has asked.
pub(crate) type Claims = BTreeSet<Resource>;

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Outcome {
    #[default]
    Accepted,
    Rejected,
    /// A debit has run. It says nothing about what orders will need.
    Booked,
}

impl Fetches {
    pub(crate) fn claim(&mut self, claims: &mut Claims, resource: Resource) {
        if claims.insert(resource) {
            self.own.entry(resource).or_default().claims += 1;
        }
    }
}

pub(super) fn save_claims(w: &mut Writer<'_>, claims: &Claims) {
    w.count(claims.len());
    claims.iter().for_each(|resource| resource.save(w));
}

fn save_gifts(w: &mut Writer<'_>, gifts: &Gifts) {
    w.count(gifts.len());
    for (giver, amount) in gifts {
        w.u8(*giver);
        w.i128(*amount);
    }
}

fn load_gifts(r: &mut Reader<'_>) -> Result<Gifts, SnapshotError> {
    (0..r.u32()?).map(|_| Ok((r.u8()?, r.i128()?))).collect()
}

impl Engine {
    pub(super) fn save_fetches(&self, w: &mut Writer<'_>) {
        let Fetches { own, relayed, kept, spares_max, ended: _ } = &self.partitions.fetches;
        w.count(own.len());
        for (resource, fetch) in own {
            resource.save(w);
            save_gifts(w, &fetch.gifts);
            w.flag(fetch.has_failure);
        }
        w.count(relayed.len());
        for ((resource, origin), gifts) in relayed {
            resource.save(w);
            w.u8(*origin);
            save_gifts(w, gifts);
        }
        w.count(kept.len());
        for (resource, Kept { time, amount }) in kept {
            resource.save(w);
            w.u64(*time);
            w.i128(*amount);
        }
        w.count(spares_max.len());
        for ((origin, number), amount) in spares_max {
            w.u8(*origin);
            w.u64(*number);
            w.i128(*amount);
        }
    }

    pub(super) fn load_fetches(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let mut fetches = Fetches::default();
        for _ in 0..r.u32()? {
            let resource = Resource::load(self, r)?;
            fetches.own.insert(
                resource,
                Fetch { gifts: load_gifts(r)?, claims: 0, has_failure: r.flag()? },
            );
        }
        for _ in 0..r.u32()? {
            fetches.relayed.insert((Resource::load(self, r)?, r.u8()?), load_gifts(r)?);
        }
        for _ in 0..r.u32()? {
            fetches
                .kept
                .insert(Resource::load(self, r)?, Kept { time: r.u64()?, amount: r.i128()? });
        }
        for _ in 0..r.u32()? {
            fetches.spares_max.insert((r.u8()?, r.u64()?), r.i128()?);
        }
        self.partitions.fetches = fetches;
        Ok(())
    }

    /// Follows [`Self::load_fetches`].
    pub(super) fn load_claims(&mut self, r: &mut Reader<'_>) -> Result<Claims, SnapshotError> {
        let mut claims = Claims::new();
        for _ in 0..r.u32()? {
            let resource = Resource::load(self, r)?;
            self.partitions.fetches.claim(&mut claims, resource);
        }
        Ok(claims)
    }
}
