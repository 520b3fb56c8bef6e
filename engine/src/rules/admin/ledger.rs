//! Books ledger entries: deposits, withdrawals, transfers, holds, releases and fee payouts.
//!
//! A reference is booked at most once. A rejected entry does not use up its reference.

use crate::state::admin::ledger::{Booking, Posting};
use crate::state::admin::requests::Observed;
use crate::state::engine::Engine;
use sbe_schemas::header::text;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, EntityStatus, LedgerKind};

impl Engine {
    pub(super) fn on_ledger_post(&mut self, post: &j::LedgerPost) -> Result<(), AdminResult> {
        let posting = self.check_ledger_post(post)?;
        let Posting { kind, amount, .. } = posting;
        let before = self.totals(&posting);
        self.risk.post(&posting);
        let subjects = [Observed::FromBalance, Observed::ToBalance, Observed::Fees];
        for ((subject, before), after) in
            subjects.into_iter().zip(before).zip(self.totals(&posting))
        {
            if before != after {
                self.observe(subject, before, after);
            }
        }
        if let Some(hold) = self.admin.ledger.0.get_mut(&posting.hold) {
            hold.held -= amount;
            let left = hold.held;
            self.observe(Observed::Held, left + amount, left);
        }
        let mut booking = Booking { posting, held: 0, seq: self.seq, time: self.now };
        if kind == LedgerKind::Hold {
            booking.held = amount;
            self.observe(Observed::Held, 0, amount);
        }
        self.admin.ledger.0.insert(text(&post.reference).into(), booking);
        Ok(())
    }

    /// What an entry would book now.
    ///
    /// # Errors
    /// The result with which the engine would reject it.
    pub fn check_ledger_post(&self, post: &j::LedgerPost) -> Result<Posting, AdminResult> {
        let posting = self.posting_of(post)?;
        match self.admin.ledger.get(text(&post.reference)) {
            Some(booked) if booked.posting == posting => return Err(AdminResult::AlreadyBooked),
            Some(_) => return Err(AdminResult::ReferenceReused),
            None => {}
        }
        let Posting { kind, asset, amount, from, to, ref hold } = posting;
        // The payment behind a hold may have been sent already, so it can always be settled.
        let settles_hold = !hold.is_empty() && to.is_none();
        if !settles_hold && !self.may_move(asset, from, to) {
            return Err(AdminResult::NotActive);
        }
        if !settles_hold && from.is_some_and(|from| self.is_in_debt(from)) {
            return Err(AdminResult::InDebt);
        }
        if kind == LedgerKind::Deposit && !self.risk.money().can_take(asset, amount) {
            return Err(AdminResult::OutOfRange);
        }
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
        // Orders of an unfunded account can spend what is held.
        let overdraws =
            kind != LedgerKind::Release && from.is_some() && amount > self.totals(&posting)[0];
        if amount > available || overdraws {
            Err(AdminResult::InsufficientBalance)
        } else {
            Ok(posting)
        }
    }

    fn posting_of(&self, post: &j::LedgerPost) -> Result<Posting, AdminResult> {
        let account = |firm: u32, name| match firm {
            0 => Ok(None),
            _ if self.risk.accounts().find_firm(firm).is_none() => Err(AdminResult::UnknownFirm),
            _ => self.risk.find_account(firm, name).map(Some).ok_or(AdminResult::UnknownAccount),
        };
        let from = account(post.from_firm.get(), &post.from_account)?;
        let to = account(post.to_firm.get(), &post.to_account)?;
        let asset = self.risk.money().find_asset(&post.asset).ok_or(AdminResult::UnknownAsset)?;
        let kind = post.kind.known().ok_or(AdminResult::OutOfRange)?;
        let (amount, hold) = (post.exact_amount().mantissa(), text(&post.hold));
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

    fn is_in_debt(&self, account: u32) -> bool {
        self.rules.has_customers() && self.risk.money().is_in_debt(account)
    }

    /// A suspension freezes funds. What is closed can only be emptied.
    fn may_move(&self, asset: u32, from: Option<u32>, to: Option<u32>) -> bool {
        let is_asset_open = match self.admin.assets.get(asset) {
            EntityStatus::Active => true,
            EntityStatus::Suspended => false,
            EntityStatus::Closed => from.is_some() || to.is_none(),
        };
        is_asset_open
            && from.is_none_or(|at| self.risk.status(at) != EntityStatus::Suspended)
            && to.is_none_or(|at| self.risk.status(at) != EntityStatus::Closed)
    }

    /// The balances of both accounts, and the collected fees.
    fn totals(&self, posting: &Posting) -> [i128; 3] {
        let money = self.risk.money();
        let total = |at: Option<u32>| at.map_or(0, |at| money.balance(at, posting.asset).total);
        [total(posting.from), total(posting.to), money.fees(posting.asset)]
    }

    /// A deposit or withdrawal without a reference.
    pub(super) fn on_transfer(&mut self, transfer: &j::Transfer) -> AdminResult {
        let account = self.risk.find_account(transfer.firm.get(), &transfer.account);
        let known = account.zip(self.risk.money().find_asset(&transfer.asset));
        let Some((at, asset)) = known.filter(|_| transfer.initial.known() != Some(Boolean::True))
        else {
            return self.risk.transfer(transfer);
        };
        let amount = transfer.exact_amount().mantissa();
        let (subject, from, to) = match amount {
            ..0 => (Observed::FromBalance, account, None),
            _ => (Observed::ToBalance, None, account),
        };
        if !self.may_move(asset, from, to) {
            return AdminResult::NotActive;
        }
        if from.is_some_and(|from| self.is_in_debt(from)) {
            return AdminResult::InDebt;
        }
        let before = self.risk.money().balance(at, asset).total;
        let result = self.risk.transfer(transfer);
        if result == AdminResult::Done {
            self.observe(subject, before, before + amount);
        }
        result
    }
}
