//! The one gate for money: whether statuses permit a credit or debit.
//!
//! Ledger entries, transfers and first deposits pass it in the engine. The planner passes the state
//! after a request through it, so that a dry run and the engine agree.

use crate::state::engine::Engine;
use sbe_schemas::types::EntityStatus::{self, Active, Closed, Suspended};

/// A movement of money, by the statuses that decide about it. That of an account includes its firm.
#[derive(Clone, Copy, Debug)]
pub struct Gate {
    /// The asset.
    pub asset: EntityStatus,
    /// The debited account; `None`: the money comes from outside, or from the fees.
    pub from: Option<EntityStatus>,
    /// The credited account; `None`: the money leaves, or stays with `from`.
    pub to: Option<EntityStatus>,
}

impl Gate {
    /// What prevents the movement. A suspension freezes funds, and what is closed can only be emptied.
    pub fn obstacle(self) -> Option<&'static str> {
        match (self.asset, self.from, self.to) {
            (Suspended, ..) => Some("the asset is suspended"),
            (Closed, None, Some(_)) => Some("the asset is closed"),
            (_, Some(Suspended), _) => Some("the account or its firm is suspended"),
            (_, _, Some(Closed)) => Some("the account or its firm is closed"),
            (Active | Closed, ..) => None,
        }
    }
}

impl Engine {
    pub(super) fn gate(&self, asset: u32, from: Option<u32>, to: Option<u32>) -> Gate {
        let [from, to] = [from, to].map(|account| account.map(|at| self.risk.status(at)));
        Gate { asset: self.admin.assets.get(asset), from, to }
    }
}
