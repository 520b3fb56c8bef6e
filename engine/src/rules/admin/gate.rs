//! The one gate for money: whether statuses and controls permit a credit or debit.
//!
//! Ledger entries, reversals, transfers and first deposits pass it in the engine. The planner passes
//! the state after a request through it, so that a dry run and the engine agree.

use crate::state::admin::controls::AssetControls;
use crate::state::engine::Engine;
use sbe_schemas::types::EntityStatus::{self, Closed, Suspended};
use sbe_schemas::types::LedgerKind;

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

impl Flow {
    /// That of a ledger entry that credits the account `to`.
    pub const fn of_entry(kind: LedgerKind, to: Option<u32>) -> Self {
        match (kind, to) {
            (LedgerKind::Deposit, _) => Self::In,
            (_, None) => Self::Out,
            _ => Self::Internal,
        }
    }
}

/// Why a movement is not permitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// The credited account, or its firm.
    ClosedAccount,
    /// The asset can only leave.
    ClosedAsset,
    /// The asset cannot move.
    SuspendedAsset,
    /// The debited account, or its firm.
    SuspendedAccount,
    /// A control of the asset.
    StoppedDeposits,
    /// A control of the asset.
    StoppedWithdrawals,
}

impl Obstacle {
    /// In a sentence that has named the account and the asset.
    pub const fn text(self) -> &'static str {
        match self {
            Self::ClosedAccount => "the account or its firm is closed",
            Self::ClosedAsset => "the asset is closed",
            Self::SuspendedAsset => "the asset is suspended",
            Self::SuspendedAccount => "the account or its firm is suspended",
            Self::StoppedDeposits => "its deposits are stopped",
            Self::StoppedWithdrawals => "its withdrawals are stopped",
        }
    }
}

impl Gate {
    /// A suspension freezes funds, and a closed account or asset can only be emptied.
    pub const fn obstacle(self) -> Option<Obstacle> {
        match (self.flow, self.asset, self.from, self.to) {
            (.., Some(Closed)) => Some(Obstacle::ClosedAccount),
            (_, Closed, None, Some(_)) => Some(Obstacle::ClosedAsset),
            (Flow::Reversal, ..) => None,
            (_, Suspended, ..) => Some(Obstacle::SuspendedAsset),
            (_, _, Some(Suspended), _) => Some(Obstacle::SuspendedAccount),
            (Flow::In, ..) if self.controls.stops_deposits => Some(Obstacle::StoppedDeposits),
            (Flow::Out, ..) if self.controls.stops_withdrawals => {
                Some(Obstacle::StoppedWithdrawals)
            }
            _ => None,
        }
    }
}

impl Engine {
    /// The gate for a movement of an asset between accounts, all by their indices.
    pub fn money_gate(&self, flow: Flow, asset: u32, from: Option<u32>, to: Option<u32>) -> Gate {
        let [from, to] = [from, to].map(|account| account.map(|at| self.risk.status(at)));
        let controls = self.admin.controls.of_asset(asset);
        Gate { flow, asset: self.admin.assets.get(asset), controls, from, to }
    }
}
