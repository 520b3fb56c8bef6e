//! Transfers funds between partitions at the operator's command. One command debits them and queues
//! their credit, so each amount is in exactly one balance or queue.
//!
//! The receiver books the reference too: a new epoch sends entries again that it may have applied.
//! What it cannot credit goes back the same way. Since rules 17 the payee owns the funds at once,
//! and they travel as a move (`funds.rs`). Next: `state/partitions/transfers.rs`.

use crate::log::command::{GRANULE_BYTES, begin_slot, slot_bytes};
use crate::rules::admin::approvals::Need;
use crate::rules::admin::gate::Flow;
use crate::state::admin::approvals::Approvable;
use crate::state::admin::ledger::{Booking, Posting};
use crate::state::admin::references::old_booking;
use crate::state::engine::Engine;
use crate::state::partitions::funds::{BalanceKey, sharing_peers};
use crate::state::partitions::transfers::{credit_key, destination_mark};
use sbe_schemas::header::text;
use sbe_schemas::types::{AdminResult, Boolean, CommandFlags, CommandHead, LedgerKind};
use sbe_schemas::{Amount, journal as j};

/// What a transfer would book now. Its `to` is the account as this partition knows it.
///
/// # Errors
/// The result with which the engine would reject it.
pub fn check_partition_transfer(
    engine: &Engine,
    command: &j::PartitionTransfer,
) -> Result<Posting, AdminResult> {
    let money = engine.risk.money();
    let partitions = &engine.partitions;
    let link = partitions.link(command.to_partition).ok_or(AdminResult::OutOfRange)?;
    let from = engine.account_named(command.from_firm.get(), &command.from_account)?;
    let to = engine.account_named(command.to_firm.get(), &command.to_account)?;
    let asset = money.find_asset(&command.asset).ok_or(AdminResult::UnknownAsset)?;
    let amount = Amount::from(command.amount).mantissa();
    if amount <= 0 || text(&command.reference).is_empty() {
        return Err(AdminResult::OutOfRange);
    }
    let kind = LedgerKind::Transfer;
    let hold = destination_mark(command.to_partition);
    let posting = Posting { kind, asset, amount, from: Some(from), to: Some(to), hold };
    engine.check_reference(text(&command.reference), &posting)?;
    engine.check_movement(Flow::Internal, asset, Some(from), Some(to))?;
    if amount > money.balance(from, asset).available() {
        Err(AdminResult::InsufficientBalance)
    } else if link.queued_bytes() > partitions.queue_bytes_max() / 2 {
        Err(AdminResult::CapacityReached)
    } else {
        Ok(posting)
    }
}

impl Engine {
    /// Debits the amount here, and queues its credit for the other partition.
    pub(crate) fn on_partition_transfer(
        &mut self,
        command: &j::PartitionTransfer,
    ) -> Result<(), AdminResult> {
        let posting = check_partition_transfer(self, command)?;
        let Posting { asset, amount, from, to, .. } = posting;
        debug_assert!(amount > 0, "the check rejects other amounts");
        let permit =
            self.request_permit(Approvable::Send(*command), Need::Limits { asset, amount })?;
        let kind = LedgerKind::Withdrawal;
        let hold = Box::default();
        self.move_money(&Posting { kind, asset, amount, from, to: None, hold });
        let is_move = sharing_peers(self).any(|peer| peer == command.to_partition);
        let flags = if is_move { CommandFlags::MOVES } else { CommandFlags::EMPTY };
        self.count_transfer(flags, to, asset, -amount);
        self.record_booking(text(&command.reference), posting);
        let credit = j::LinkCredit {
            head: CommandHead { flags, ..CommandHead::ZERO },
            reference: command.reference,
            asset: command.asset,
            asset_name: self.risk.money().full_name(asset),
            amount: command.amount,
            from_account: command.from_account,
            to_account: command.to_account,
            from_firm: command.from_firm,
            to_firm: command.to_firm,
            is_return: Boolean::False.into(),
        };
        self.queue_credit(command.to_partition, &credit);
        self.consume_permit(permit);
        Ok(())
    }

    /// Credits a transfer once, or returns it to its sender. The sender has checked statuses and
    /// controls, so only an unknown account or asset, or an overflow, prevents the credit.
    pub(super) fn on_link_credit(&mut self, sender: u8, command: &j::LinkCredit) {
        let is_return = command.is_return == Boolean::True.into();
        let key = credit_key(sender, is_return, text(&command.reference));
        let is_booked =
            self.admin.ledger.get(&key).is_some() || old_booking(&self.admin, &key).is_some();
        // A move is never sent twice. Its reference is known if a restored sender uses it again.
        if is_booked && !command.head.flags.has(CommandFlags::MOVES) {
            return;
        }
        let money = self.risk.money();
        let amount = Amount::from(command.amount).mantissa();
        let target = if is_return {
            let account = self.risk.find_account(command.from_firm.get(), &command.from_account);
            account.zip(money.find_asset(&command.asset))
        } else {
            let asset = money.find_named(text(&command.asset_name));
            let asset = asset.filter(|asset| money.can_take(*asset, amount));
            self.risk.find_account(command.to_firm.get(), &command.to_account).zip(asset)
        };
        let to = target.map(|target| target.0);
        let asset = target.map_or(0, |target| target.1);
        let posting =
            Posting { kind: LedgerKind::Deposit, asset, amount, from: None, to, hold: [].into() };
        if target.is_some() {
            self.risk.post(&posting);
            self.admin.controls.has_only_first_deposits = false;
            let payee = self.risk.find_account(command.to_firm.get(), &command.to_account);
            self.count_transfer(command.head.flags, payee, asset, amount);
        } else if !is_return {
            self.queue_credit(
                sender,
                &j::LinkCredit { is_return: Boolean::True.into(), ..*command },
            );
        }
        self.record_booking(&key, posting);
    }

    fn count_transfer(
        &mut self,
        flags: CommandFlags,
        payee: Option<u32>,
        asset: u32,
        amount: i128,
    ) {
        match payee {
            Some(account) if flags.has(CommandFlags::MOVES) => {
                self.partitions.funds.count_move(BalanceKey { account, asset }, amount)
            }
            _ => self.partitions.count_received(asset, amount),
        }
    }

    fn record_booking(&mut self, reference: &[u8], posting: Posting) {
        self.admin.book(reference, Booking { posting, held: 0, seq: self.seq, time: self.now });
    }

    fn queue_credit(&mut self, peer: u8, credit: &j::LinkCredit) {
        let number = self.partitions.number;
        let length = slot_bytes::<j::LinkCredit>();
        let flags = credit.head.flags.without(CommandFlags::POSS_RESEND);
        let head = CommandHead { flags, received: self.now.into(), ..CommandHead::ZERO };
        let link = self.partitions.link_mut(peer).expect("the caller has found this link");
        link.push(number, length.next_multiple_of(GRANULE_BYTES), |slot| {
            let entry: &mut j::LinkCredit = begin_slot(&head, slot);
            *entry = j::LinkCredit { head: entry.head, ..*credit };
        });
        self.update_fast_path();
    }
}
