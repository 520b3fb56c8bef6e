//! Books ledger entries: deposits, withdrawals, transfers, holds, releases and fee payouts.
//!
//! A reference is booked at most once. A rejected entry does not use up its reference.

use super::approvals::Need;
use super::audit::Unit;
use super::gate::Flow;
use crate::state::admin::approvals::Approvable;
use crate::state::admin::ledger::{Booking, Posting};
use crate::state::admin::requests::Observed;
use crate::state::engine::Engine;
use crate::state::market::trades::ID_BITS;
use crate::state::partitions::funds::claimant;
use sbe_schemas::Amount;
use sbe_schemas::header::text;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, LedgerKind};

impl Engine {
    pub(super) fn on_ledger_post(&mut self, post: &j::LedgerPost) -> Result<(), AdminResult> {
        let posting = self.check_ledger_post(post)?;
        let permit = self.request_permit(Approvable::Post(*post), need_of(&posting))?;
        debug_assert!(posting.amount > 0, "the check rejects other amounts");
        self.move_money(&posting);
        let Posting { kind, asset, amount, from, .. } = posting;
        let held = if kind == LedgerKind::Hold { amount } else { 0 };
        let change = match self.admin.draw_on_hold(&posting.hold, amount) {
            Some(left) => Some((left + amount, left)),
            None => (held != 0).then_some((0, held)),
        };
        if let Some((before, after)) = change {
            self.audit_value(Observed::Held, before, after);
            self.name_audit_subject(from, Unit::Asset(asset));
        }
        let booking = Booking { posting, held, seq: self.seq, time: self.now };
        self.admin.book(text(&post.reference), booking);
        self.consume_permit(permit);
        Ok(())
    }

    /// Changes the balances, and adds them to the audit trail.
    pub(crate) fn move_money(&mut self, posting: &Posting) {
        let owners = posting.from.into_iter().chain(posting.to).map(Some).chain([None]);
        let unit = Unit::Asset(posting.asset);
        let before: Vec<_> = owners.map(|owner| self.read_audited_value(owner, unit)).collect();
        self.risk.post(posting);
        self.admin.controls.has_only_first_deposits = false;
        self.audit_changes(before);
    }

    /// Checks an entry, and returns the posting that it would book now.
    ///
    /// # Errors
    /// The result with which the engine would reject it.
    pub fn check_ledger_post(&self, post: &j::LedgerPost) -> Result<Posting, AdminResult> {
        let posting = self.posting_of(post)?;
        self.check_reference(text(&post.reference), &posting)?;
        if claimant(self, text(&post.reference)).is_some() {
            return Err(AdminResult::ReferenceReused);
        }
        let Posting { kind, asset, amount, from, to, ref hold } = posting;
        if !settles_hold(&posting) {
            self.check_movement(Flow::of_entry(kind, to), asset, from, to)?;
        }
        if kind == LedgerKind::Deposit && !self.risk.money().can_take(asset, amount) {
            return Err(AdminResult::OutOfRange);
        }

        // The amount comes from a hold, from a balance or from the fees.
        let available = match from {
            _ if !hold.is_empty() => {
                let is_its_hold =
                    |p: &Posting| (p.kind, p.asset, p.from) == (LedgerKind::Hold, asset, from);
                let booked =
                    self.admin.ledger.get(hold).filter(|booked| is_its_hold(&booked.posting));
                booked.ok_or(AdminResult::UnknownHold)?.held
            }
            Some(account) => self.risk.money().balance(account, asset).available(),
            None if kind == LedgerKind::FeePayout => self.risk.money().fees(asset),
            None => amount,
        };
        // A reversal, or the orders of an unfunded account, can take what is held.
        let overdraws = kind != LedgerKind::Release
            && !(settles_hold(&posting) && self.rules.settles_uncovered_holds())
            && from.is_some_and(|debited| amount > self.risk.money().balance(debited, asset).total);
        if amount > available || overdraws {
            Err(AdminResult::InsufficientBalance)
        } else {
            Ok(posting)
        }
    }

    pub(crate) fn check_reference(
        &self,
        reference: &[u8],
        posting: &Posting,
    ) -> Result<(), AdminResult> {
        match self.admin.was_booked_as(reference, posting) {
            Some(true) => Err(AdminResult::AlreadyBooked),
            Some(false) => Err(AdminResult::ReferenceReused),
            None => Ok(()),
        }
    }

    pub(crate) fn account_named(&self, firm: u32, name: &[u8; 16]) -> Result<u32, AdminResult> {
        self.risk.accounts().find_firm(firm).ok_or(AdminResult::UnknownFirm)?;
        self.risk.find_account(firm, name).ok_or(AdminResult::UnknownAccount)
    }

    pub(super) fn posting_of(&self, post: &j::LedgerPost) -> Result<Posting, AdminResult> {
        let account = |firm, name| (firm != 0).then(|| self.account_named(firm, name)).transpose();
        let from = account(post.from_firm.get(), &post.from_account)?;
        let to = account(post.to_firm.get(), &post.to_account)?;
        let asset = self.risk.money().find_asset(&post.asset).ok_or(AdminResult::UnknownAsset)?;
        let kind = post.kind.known().ok_or(AdminResult::OutOfRange)?;
        let amount = post.exact_amount().mantissa();
        let hold = text(&post.hold);
        let is_complete = match (kind, from, to) {
            (LedgerKind::Deposit, None, Some(_))
            | (LedgerKind::Hold, Some(_), None)
            | (LedgerKind::FeePayout, None, _) => hold.is_empty(),
            (LedgerKind::Release, Some(_), None) => !hold.is_empty(),
            (LedgerKind::Withdrawal, Some(_), None) => true,
            (LedgerKind::Transfer, Some(from), Some(to)) => from != to,
            _ => false,
        };
        if !is_complete || amount <= 0 || text(&post.reference).is_empty() {
            return Err(AdminResult::OutOfRange);
        }
        Ok(Posting { kind, asset, amount, from, to, hold: hold.into() })
    }

    pub(crate) fn check_movement(
        &self,
        flow: Flow,
        asset: u32,
        from: Option<u32>,
        to: Option<u32>,
    ) -> Result<(), AdminResult> {
        if self.money_gate(flow, asset, from, to).obstacle().is_some() || self.is_reconciling() {
            return Err(AdminResult::NotActive);
        }
        let money = self.risk.money();
        let is_in_debt = |account| {
            if self.rules.settles_uncovered_holds() {
                money.balances_of(account).any(|(_, balance)| balance.available() < 0)
                    || self.partitions.funds.is_in_debt(account)
            } else {
                self.rules.has_customers() && money.is_in_debt(account)
            }
        };
        if from.is_some_and(is_in_debt) { Err(AdminResult::InDebt) } else { Ok(()) }
    }

    /// Applies a deposit or withdrawal that has no reference.
    pub(crate) fn on_transfer(&mut self, transfer: &j::Transfer) -> AdminResult {
        let account = self.risk.find_account(transfer.firm.get(), &transfer.account);
        let is_first = transfer.initial.known() == Some(Boolean::True);
        let asset = self.risk.money().find_asset(&transfer.asset);
        let is_checked = account.is_some() && (!is_first || self.rules.checks_every_transfer());
        let (Some(asset), true) = (asset, is_checked) else {
            return self.risk.transfer(transfer);
        };
        let amount = transfer.exact_amount().mantissa();
        let (flow, from, to) =
            if amount < 0 { (Flow::Out, account, None) } else { (Flow::In, None, account) };
        // An uncovered withdrawal is rejected at once, not after its approval.
        let is_covered = |debited| {
            self.risk.money().balance(debited, asset).available() >= amount.saturating_neg()
        };
        let need = if from.is_none_or(is_covered) {
            Need::Limits { asset, amount: amount.saturating_abs() }
        } else {
            Need::Fixed(false)
        };
        let is_large = self.admin.controls.of_asset(asset).is_above_limit(amount)
            && from.is_none_or(is_covered);
        let checked = self.check_movement(flow, asset, from, to);
        let permit = match checked
            .and_then(|()| self.request_permit(Approvable::Transfer(*transfer), need))
        {
            Ok(permit) => permit,
            Err(result) => return result,
        };
        // First deposits can number millions, so the audit trail has them only in the change of
        // their account. A deposit that is approved later has no such change, and is audited here.
        let is_late = is_large || permit.is_approval() && self.rules.tracks_approvals();
        let before =
            (!is_first || is_late).then(|| self.read_audited_value(account, Unit::Asset(asset)));
        let result = self.risk.transfer(transfer);
        self.audit_changes(before);
        if result == AdminResult::Done {
            self.admin.controls.has_only_first_deposits &= is_first && !is_late;
            self.consume_permit(permit);
        }
        result
    }

    /// Rebuilds the balance of another venue. It counts as the first deposit.
    pub(super) fn on_balance_set(&mut self, command: &j::BalanceSet) -> Result<(), AdminResult> {
        let account = self.risk.find_account(command.firm.get(), &command.account);
        let account = account.ok_or(AdminResult::UnknownAccount)?;
        let asset =
            self.risk.money().find_asset(&command.asset).ok_or(AdminResult::UnknownAsset)?;
        if !takes_opening_balances(self) {
            return Err(AdminResult::InUse);
        }
        let before = self.read_audited_value(Some(account), Unit::Asset(asset));
        self.risk.set_opening_balance(account, asset, Amount::from(command.amount).mantissa())?;
        self.audit_changes([before]);
        Ok(())
    }
}

/// Whether no money has moved, except for first deposits.
pub fn takes_opening_balances(engine: &Engine) -> bool {
    engine.admin.controls.has_only_first_deposits && engine.trade_id.is_multiple_of(1 << ID_BITS)
}

/// Checks a transfer, and returns the rule for its approval.
///
/// # Errors
/// The result with which the engine would reject it now.
pub fn check_transfer(engine: &Engine, command: &j::Transfer) -> Result<Need, AdminResult> {
    let money = engine.risk.money();
    let amount = command.exact_amount().mantissa();
    let account = engine.account_named(command.firm.get(), &command.account)?;
    let asset = money.find_asset(&command.asset).ok_or(AdminResult::UnknownAsset)?;
    match amount {
        ..0 => engine.check_movement(Flow::Out, asset, Some(account), None)?,
        _ => engine.check_movement(Flow::In, asset, None, Some(account))?,
    }
    money
        .check_transfer(account, command)
        .map(|_| Need::Limits { asset, amount: amount.saturating_abs() })
}

/// Whether an entry settles a hold. That is always permitted, since the payment may have been sent.
fn settles_hold(posting: &Posting) -> bool {
    !posting.hold.is_empty() && posting.to.is_none()
}

/// The rule for the approval of an entry. The approval of a hold covers its settlement.
pub fn need_of(posting: &Posting) -> Need {
    if settles_hold(posting) {
        Need::Fixed(false)
    } else {
        Need::Limits { asset: posting.asset, amount: posting.amount }
    }
}
