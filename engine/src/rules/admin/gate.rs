//! The one gate for money: whether statuses and controls permit a credit or debit.
//!
//! Ledger entries, reversals, transfers and first deposits pass it in the engine. The planner passes
//! the state after a request through it, so that a dry run and the engine agree.

use crate::state::admin::controls::AssetControls;
use crate::state::engine::Engine;
use sbe_schemas::types::EntityStatus::{self, Closed, Suspended};

/// A movement of money, by what decides about it. The status of an account includes its firm's.
#[derive(Clone, Copy, Debug)]
pub struct Gate {
    /// The direction of the movement.
    pub flow: Flow,
    /// The status of the asset.
    pub asset: EntityStatus,
    /// The controls of the asset.
    pub controls: AssetControls,
    /// The debited account; `None`: the money comes from outside, or from the fees.
    pub from: Option<EntityStatus>,
    /// The credited account; `None`: the money leaves, or stays with `from`.
    pub to: Option<EntityStatus>,
}

/// The direction of a movement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flow {
    /// Into the venue.
    In,
    /// Out of the venue. A hold counts, since its payment can always be settled.
    Out,
    /// Within the venue.
    Internal,
    /// Back, to correct an entry. What has happened outside the venue cannot be stopped.
    Reversal,
}

impl Gate {
    /// The reason why the movement is not permitted. A suspension freezes funds, and a closed
    /// account or asset can only be emptied.
    pub fn obstacle(self) -> Option<&'static str> {
        match (self.flow, self.asset, self.from, self.to) {
            (.., Some(Closed)) => Some("the account or its firm is closed"),
            (_, Closed, None, Some(_)) => Some("the asset is closed"),
            (Flow::Reversal, ..) => None,
            (_, Suspended, ..) => Some("the asset is suspended"),
            (_, _, Some(Suspended), _) => Some("the account or its firm is suspended"),
            (Flow::In, ..) if self.controls.stops_deposits => Some("its deposits are stopped"),
            (Flow::Out, ..) if self.controls.stops_withdrawals => {
                Some("its withdrawals are stopped")
            }
            _ => None,
        }
    }
}

impl Engine {
    pub(super) fn money_gate(
        &self,
        flow: Flow,
        asset: u32,
        from: Option<u32>,
        to: Option<u32>,
    ) -> Gate {
        let [from, to] = [from, to].map(|account| account.map(|at| self.risk.status(at)));
        let controls = self.admin.controls.of_asset(asset);
        Gate { flow, asset: self.admin.assets.get(asset), controls, from, to }
    }
}
