//! Reverses a ledger entry, once: a returned payment, a chargeback or a mistake.
//!
//! The command repeats the entry, since of an old one the engine has only a hash. It is booked even
//! if the debited account is suspended or no longer has the amount. A debt cancels the orders that
//! it uncovers: `orders/uncovered.rs`.

use super::approvals::Need;
use super::gate::Flow;
use crate::log::output::Output;
use crate::state::admin::approvals::Approvable;
use crate::state::admin::ledger::Posting;
use crate::state::admin::references::reversal;
use crate::state::engine::Engine;
use crate::state::partitions::funds::BalanceKey;
use sbe_schemas::Amount;
use sbe_schemas::header::text;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, LedgerKind};

impl Engine {
    /// Returns the number of orders that it cancels in this partition.
    pub(super) fn on_ledger_reverse(
        &mut self,
        command: &j::LedgerReverse,
        sink: &mut Output<'_>,
    ) -> Result<u32, AdminResult> {
        let posting = check_reversal(self, command)?;
        let need = Need::Limits { asset: posting.asset, amount: posting.amount };
        let permit = self.request_permit(Approvable::Reverse(*command), need)?;
        // The money returns as available, also if it left through a hold.
        self.move_money(&Posting { amount: -posting.amount, hold: Box::default(), ..posting });
        self.admin.note_reversal(text(&command.reference), &posting, self.seq);
        self.consume_permit(permit);
        let Some(account) = posting.to else { return Ok(0) };
        let key = BalanceKey { account, asset: posting.asset };
        if key.available(self) >= 0 {
            return Ok(0);
        }
        self.share_debt(key);
        Ok(self.cancel_uncovered_orders(key, sink))
    }
}

/// The entry that a command would reverse now.
///
/// # Errors
/// The result with which the engine would reject it.
pub fn check_reversal(engine: &Engine, command: &j::LedgerReverse) -> Result<Posting, AdminResult> {
    let posting = reversed_posting(engine, command)?;
    let reference = text(&command.reference);
    let Posting { kind, asset, amount, from, to, .. } = posting;
    match engine.admin.was_booked_as(reference, &posting) {
        None => Err(AdminResult::NotFound),
        Some(false) => Err(AdminResult::ReferenceReused),
        _ if matches!(kind, LedgerKind::Hold | LedgerKind::Release) => Err(AdminResult::Invalid),
        _ if reversal(&engine.admin, reference).is_some() => Err(AdminResult::AlreadyBooked),
        _ if engine.money_gate(Flow::Reversal, asset, to, from).obstacle().is_some() => {
            Err(AdminResult::NotActive)
        }
        _ if to.is_none() && !engine.risk.money().can_take(asset, amount) => {
            Err(AdminResult::OutOfRange)
        }
        _ => Ok(posting),
    }
}

/// The entry that a command describes, booked or not.
///
/// # Errors
/// The command is incomplete, or names an unknown account or asset.
pub fn reversed_posting(
    engine: &Engine,
    command: &j::LedgerReverse,
) -> Result<Posting, AdminResult> {
    let (amount, wide_amount) = Amount::from(command.amount).split();
    engine.posting_of(&j::LedgerPost {
        head: command.head,
        reference: command.reference,
        hold: command.hold,
        asset: command.asset,
        amount,
        wide_amount,
        from_account: command.from_account,
        to_account: command.to_account,
        from_firm: command.from_firm,
        to_firm: command.to_firm,
        kind: command.kind,
    })
}
