//! State of administration: the catalog, recent requests, the ledger and lifecycle states.
//!
//! Orders never read or write it, so it allocates as it grows. Next: `rules/admin/`.

pub mod catalog;
pub mod ledger;
pub mod requests;
pub(crate) mod subject;
pub(crate) mod trading;

use crate::log::Rules;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use catalog::Catalog;
use ledger::Ledger;
use requests::Requests;
use sbe_schemas::types::{EntityStatus, EntityStatusCode};
use std::collections::BTreeMap;
use trading::Trading;

/// For the other crates of the server. Not supported.
#[doc(hidden)]
pub mod internal {
    pub use super::subject::Subject;
    pub use super::trading::PhaseFacts;

    /// The facts of an instrument, by index, or of the whole market.
    pub fn phase_facts(admin: &super::Admin, instrument: Option<usize>) -> PhaseFacts {
        let trading = &admin.trading;
        instrument
            .map_or(trading.market, |at| trading.instruments.get(at).copied().unwrap_or_default())
    }
}

/// Everything that only admin requests change.
#[derive(Default)]
pub struct Admin {
    /// Reference data and credentials as operators wrote them.
    pub catalog: Catalog,
    /// Recent requests with their results.
    pub requests: Requests,
    /// Booked ledger entries.
    pub ledger: Ledger,
    /// Status of instruments.
    pub instruments: Statuses,
    /// Status of assets.
    pub assets: Statuses,
    /// When the credentials of sessions were revoked in this term, by index.
    pub(crate) revoked: BTreeMap<u32, u64>,
    pub(crate) trading: Trading,
}

/// Lifecycle states by index.
#[derive(Default)]
pub struct Statuses(BTreeMap<u32, EntityStatus>);

impl Statuses {
    /// The status at this index.
    pub fn get(&self, at: u32) -> EntityStatus {
        self.0.get(&at).copied().unwrap_or(EntityStatus::Active)
    }

    pub(crate) fn set(&mut self, at: u32, status: EntityStatus) {
        self.0.insert(at, status);
    }
}

impl Admin {
    pub(crate) fn save(&self, rules: Rules, w: &mut Writer<'_>) {
        let Self { catalog, requests, ledger, instruments, assets, revoked, trading } = self;
        catalog.save(w);
        requests.save(w);
        ledger.save(w);
        for Statuses(statuses) in [instruments, assets] {
            w.count(statuses.len());
            for (at, status) in statuses {
                w.u32(*at);
                w.u8(status.code());
            }
        }
        w.count(revoked.len());
        for (at, time) in revoked {
            w.u32(*at);
            w.u64(*time);
        }
        if rules.derives_trading_state() {
            trading.save(w);
        }
    }

    pub(crate) fn load(
        &mut self,
        r: &mut Reader<'_>,
        rules: Rules,
        counts: &Counts,
    ) -> Result<(), SnapshotError> {
        self.catalog.load(r)?;
        self.requests.load(r)?;
        self.ledger.load(r)?;
        for statuses in [&mut self.instruments, &mut self.assets] {
            for _ in 0..r.u32()? {
                let (at, status) = (r.u32()?, EntityStatusCode(r.u8()?));
                statuses.set(at, r.known(status.known())?);
            }
        }
        for _ in 0..r.u32()? {
            self.revoked.insert(r.u32()?, r.u64()?);
        }
        if rules.derives_trading_state() {
            self.trading = Trading::load(r, counts)?;
        }
        Ok(())
    }
}
