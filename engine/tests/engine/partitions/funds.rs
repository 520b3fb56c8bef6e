//! One account in three partitions: moves, recalls and debts.

use super::links::FAULTS;
use super::transfers::{
    ACCOUNTS, ASSETS, DEPOSIT, FIRM, balances, funded, request, send, text, transfer,
};
use super::venue::{Planted, Venue, partition};
use crate::common::commands::slot_of;
use engine::log::admin_request::Change;
use engine::log::simulated::Faults;
use engine::state::partitions::funds::{BalanceKey, booked, is_recalling, net_deposits};
use sbe_schemas::header::Message;
use sbe_schemas::types::{AdminResult, LedgerKind};
use sbe_schemas::{Amount, journal as j};

/// `None`: that partition lacks the account, or is replaying its log.
pub(super) fn key(venue: &Venue, at: usize, account: &str, asset: &str) -> Option<BalanceKey> {
    let risk = venue.engine(at).risk();
    let asset = risk.money().find_named(asset.as_bytes())?;
    Some(BalanceKey { account: risk.find_account(FIRM, &text(account))?, asset })
}

pub(super) fn submit(venue: &mut Venue, at: usize, command: &impl Message) -> String {
    let mut step = Change::default();
    step.push(command);
    request(venue, at, step)
}

pub(super) fn execute(venue: &mut Venue, at: usize, command: &impl Message) -> AdminResult {
    let id = submit(venue, at, command);
    venue.run(100);
    venue.engine(at).admin().requests.find(id.as_bytes()).unwrap().result
}

pub(super) fn recall(venue: &mut Venue, at: usize, account: &str, asset: &str, amount: i128) {
    let Some(key) = key(venue, at, account, asset) else { return };
    let balance = key.name(venue.engine(at));
    submit(
        venue,
        at,
        &j::FundsRecall { balance, amount: Amount::from_mantissa(amount).wide(), ..Message::ZERO },
    );
}

/// A deposit to the first account, or with a negative amount a withdrawal.
pub(super) fn entry(reference: &str, asset: &str, amount: i128) -> j::LedgerPost {
    let (narrow, wide_amount) = Amount::from_mantissa(amount.abs()).split();
    let post = j::LedgerPost {
        reference: text(reference),
        asset: text(asset),
        amount: narrow,
        wide_amount,
        ..Message::ZERO
    };
    let account = text(ACCOUNTS[0]);
    if amount < 0 {
        j::LedgerPost {
            kind: LedgerKind::Withdrawal.into(),
            from_firm: FIRM.into(),
            from_account: account,
            ..post
        }
    } else {
        j::LedgerPost {
            kind: LedgerKind::Deposit.into(),
            to_firm: FIRM.into(),
            to_account: account,
            ..post
        }
    }
}

pub(crate) fn reversal(deposit: &j::LedgerPost) -> j::LedgerReverse {
    let j::LedgerPost { reference, asset, to_account, to_firm, kind, .. } = *deposit;
    j::LedgerReverse {
        reference,
        asset,
        to_account,
        to_firm,
        kind,
        amount: deposit.exact_amount().wide(),
        ..Message::ZERO
    }
}

pub(super) fn available(venue: &Venue, account: &str, asset: &str) -> [i128; 3] {
    [0, 1, 2]
        .map(|at| key(venue, at, account, asset).map_or(0, |key| key.available(venue.engine(at))))
}

pub(super) fn booked_in(venue: &Venue, at: usize, account: &str, asset: &str) -> i128 {
    key(venue, at, account, asset)
        .map_or(0, |key| booked(venue.engine(at), key.account, key.asset).total)
}

/// Maybe moves or books funds. Returns the partition and the asset.
pub(super) fn act(
    venue: &mut Venue,
    step: u32,
    deposits: &mut Vec<(usize, j::LedgerPost)>,
) -> (usize, &'static str) {
    let mut pick = |count: usize| venue.dice.below(count as u64) as usize;
    let [at, account, asset, amount, action] = [3, 3, 2, 900, 30].map(&mut pick);
    let asset = ASSETS[asset];
    let amount = 1 + amount as i128;
    let reference = format!("r{step}");
    match action {
        0..=5 => recall(venue, at, ACCOUNTS[account], asset, amount),
        6 | 7 => _ = submit(venue, at, &entry(&reference, asset, -amount)),
        8 | 9 => {
            deposits.push((at, entry(&reference, asset, amount)));
            submit(venue, at, &entry(&reference, asset, amount));
        }
        10 if !deposits.is_empty() => {
            let (at, deposit) = deposits.remove(0);
            submit(venue, at, &reversal(&deposit));
        }
        11 => {
            let to_partition = if at == 0 { 3 } else { 1 };
            let to_account = text(ACCOUNTS[account]);
            send(
                venue,
                at,
                &j::PartitionTransfer {
                    to_account,
                    ..transfer(&reference, amount / 9, to_partition)
                },
            );
        }
        _ => {}
    }
    (at, asset)
}

/// Returns the sum of the moves that have remained.
fn play(seed: u64, planted: Option<Planted>) -> Result<i128, String> {
    let is_calm = planted.is_some();
    let mut venue = funded(seed, if is_calm { Faults::default() } else { FAULTS });
    venue.settle();
    venue.hosts[1].planted = planted;
    let mut deposits = Vec::new();
    for step in 0..2500 {
        let (at, asset) = act(&mut venue, step, &mut deposits);
        if !is_calm {
            venue.disturb();
        }
        venue.step();
        // It holds in each partition by itself, and so at any mix of their positions.
        if let Some(key) = key(&venue, at, ACCOUNTS[0], asset) {
            let sum: i128 =
                ACCOUNTS.iter().map(|account| booked_in(&venue, at, account, asset)).sum();
            assert_eq!(sum, net_deposits(venue.engine(at), key.asset), "seed {seed}");
        }
    }
    venue.settle();
    venue.run(100);
    venue.settle();
    (0..3).for_each(|at| drop(venue.events(at)));
    check_at_rest(&venue).map(|()| balances(&venue, 1, "EUR"))
}

pub(super) fn check_at_rest(venue: &Venue) -> Result<(), String> {
    for (account, asset) in ACCOUNTS.iter().flat_map(|account| ASSETS.map(|asset| (account, asset)))
    {
        let parts = available(venue, account, asset);
        let owned: i128 = (0..3).map(|at| booked_in(venue, at, account, asset)).sum();
        let is_open = |at| {
            key(venue, at, account, asset).is_some_and(|key| is_recalling(venue.engine(at), key))
        };
        if parts.iter().sum::<i128>() != owned {
            return Err(format!("{account} owns {owned} {asset}, and can spend {parts:?}"));
        } else if parts.iter().any(|part| *part < 0) && parts != [owned, 0, 0] {
            return Err(format!("{account} has funds beside its debt: {parts:?}"));
        } else if (0..3).any(is_open) {
            return Err(format!("a recall of {account} has not ended"));
        }
    }
    Ok(())
}

#[test]
fn moves_change_no_balance_and_every_recall_ends_through_cuts_and_crashes() {
    let seeds = 0..testkit::tier::cases(50);
    let moved =
        seeds.map(|seed| play(seed, None).unwrap_or_else(|error| panic!("seed {seed}: {error}")));
    assert!(moved.sum::<i128>() > 0);
}

#[test]
fn a_planted_double_move_is_found() {
    let double = |command: &mut Vec<u8>| {
        if let Ok(funds) = j::LinkFunds::read(command) {
            let amount = Amount::from_mantissa(2 * Amount::from(funds.amount).mantissa()).wide();
            *command = slot_of(&j::LinkFunds { amount, ..funds });
        }
    };
    assert!(play(1, Some(Box::new(double))).unwrap_err().contains("can spend"));
}

#[test]
fn withdrawals_after_a_recall_equal_those_of_one_partition() {
    let mut venue = funded(3, Faults::default());
    let mut left = DEPOSIT;
    for step in 0..60 {
        let at = venue.dice.below(3) as usize;
        let amount = 1 + i128::from(venue.dice.below(700));
        let amount = if venue.dice.hits(400) { amount } else { -amount };
        recall(&mut venue, at, "A", "USD", -amount);
        venue.run(100);
        let expected =
            if left + amount >= 0 { AdminResult::Done } else { AdminResult::InsufficientBalance };
        assert_eq!(execute(&mut venue, at, &entry(&format!("r{step}"), "USD", amount)), expected);
        left += if expected == AdminResult::Done { amount } else { 0 };
    }
}

#[test]
fn a_debtor_withdraws_nowhere_until_a_deposit_anywhere_has_paid() {
    for (charged, paid) in [(0, 1), (1, 2), (2, 0), (1, 1)] {
        let mut venue = funded(4, Faults::default());
        (1..3).for_each(|at| recall(&mut venue, at, "A", "EUR", 10));
        let card = entry("card", "USD", 500);
        execute(&mut venue, charged, &card);
        execute(&mut venue, charged, &entry("spent", "USD", -500));
        execute(&mut venue, 0, &entry("rest", "USD", -DEPOSIT));
        execute(&mut venue, charged, &reversal(&card));
        for (expected, reference) in
            [(AdminResult::InDebt, "a"), (AdminResult::InDebt, "b"), (AdminResult::Done, "c")]
        {
            let results = [0, 1, 2].map(|at| execute(&mut venue, at, &entry("out", "EUR", -1)));
            assert_eq!(results, [expected; 3], "{charged} {paid} {reference}");
            execute(&mut venue, paid, &entry(reference, "USD", 250));
        }
    }
}

#[test]
fn the_first_partition_learns_the_references_that_were_booked_without_it() {
    let mut venue = funded(6, Faults::default());
    assert_eq!(execute(&mut venue, 1, &entry("wire", "USD", 5)), AdminResult::Done);
    (0..3).for_each(|at| {
        venue.send(at, &j::PartitionDefine { epoch: 2.into(), ..partition(at as u8 + 1, 3) })
    });
    venue.run(100);
    venue.settle();
    assert_eq!(execute(&mut venue, 0, &entry("wire", "USD", 5)), AdminResult::ReferenceReused);
}

#[test]
fn a_new_epoch_does_not_move_again() {
    let mut venue = funded(5, Faults::default());
    recall(&mut venue, 1, "A", "USD", 10);
    while balances(&venue, 1, "USD") == 0 {
        venue.step();
    }
    venue.is_cut[1] = true;
    assert_ne!(venue.links(0)[0].queue_bytes, 0);
    (0..3).for_each(|at| {
        venue.send(at, &j::PartitionDefine { epoch: 2.into(), ..partition(at as u8 + 1, 3) })
    });
    venue.run(100);
    venue.settle();
    assert_eq!(available(&venue, "A", "USD"), [DEPOSIT - 10, 10, 0]);
}
