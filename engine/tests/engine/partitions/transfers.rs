//! Transfers between partitions: at every step, each amount is in exactly one balance or queue.

use super::links::FAULTS;
use super::venue::{Planted, Venue, direct_venue, partition};
use crate::common::commands::slot_of;
use engine::log::admin_request::{Change, encode};
use engine::log::simulated::Faults;
use engine::state::partitions::funds::net_deposits;
use engine::state::partitions::transfers::{credit_booking, in_transit, queued_entries};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::types::{AdminResult, Boolean, CommandHead};
use sbe_schemas::{Amount, journal as j};

pub(super) const ASSETS: [&str; 2] = ["USD", "EUR"];
/// Partition 3 lacks the last one, and returns what it gets for it.
pub(super) const ACCOUNTS: [&str; 3] = ["A", "B", "LATE"];
pub(super) const FIRM: u32 = 77;
/// Of each asset, in each account of partition 1.
pub(super) const DEPOSIT: i128 = 1000;

pub(super) fn text<const N: usize>(text: &str) -> [u8; N] {
    fill_text(text.as_bytes()).unwrap()
}

/// Sends a request. It is lost if the partition does not lead.
pub(super) fn request(venue: &mut Venue, at: usize, step: Change) -> String {
    let ticket = venue.dice.roll() as u32 | 1;
    let (id, head) = (ticket.to_string(), CommandHead::for_admin_ticket(ticket));
    let request = j::AdminRequest { request_id: text(&id), ..Message::ZERO };
    if venue.hosts[at].partition.is_live() {
        venue.hosts[at].partition.submit(encode(head, Some(&request), &[step]));
    }
    id
}

/// The result of a transfer, in a venue without faults.
fn execute(venue: &mut Venue, at: usize, transfer: &j::PartitionTransfer) -> AdminResult {
    let id = send(venue, at, transfer);
    venue.run(100);
    venue.engine(at).admin().requests.find(id.as_bytes()).unwrap().result
}

pub(super) fn send(venue: &mut Venue, at: usize, transfer: &j::PartitionTransfer) -> String {
    let mut step = Change::default();
    step.push(transfer);
    request(venue, at, step)
}

pub(super) fn transfer(reference: &str, amount: i128, to_partition: u8) -> j::PartitionTransfer {
    j::PartitionTransfer {
        reference: text(reference),
        asset: text(ASSETS[0]),
        amount: Amount::from_mantissa(amount).wide(),
        from_account: text(ACCOUNTS[0]),
        to_account: text(ACCOUNTS[0]),
        from_firm: FIRM.into(),
        to_firm: FIRM.into(),
        to_partition,
        ..Message::ZERO
    }
}

pub(super) fn funded(seed: u64, faults: Faults) -> Venue {
    let mut venue = direct_venue(3, seed, faults);
    for at in 0..3 {
        let mut step = Change::default();
        step.push(&j::FirmDefine { firm: FIRM.into(), ..Message::ZERO });
        ASSETS
            .iter()
            .for_each(|name| _ = step.push(&j::AssetDefine { name: text(name), ..Message::ZERO }));
        for name in &ACCOUNTS[..if at == 2 { 2 } else { 3 }] {
            let (account, firm, yes) = (text(name), FIRM.into(), Boolean::True.into());
            step.push(&j::AccountDefine { account, firm, funded: yes, ..Message::ZERO });
            for asset in ASSETS.map(text).into_iter().filter(|_| at == 0) {
                let wide_amount = Amount::from_mantissa(DEPOSIT).wide();
                step.push(&j::Transfer {
                    account,
                    firm,
                    asset,
                    wide_amount,
                    initial: yes,
                    ..Message::ZERO
                });
            }
        }
        while venue.engine(at).risk().accounts().find_firm(FIRM).is_none() {
            request(&mut venue, at, step.clone());
            venue.run(100);
        }
    }
    venue
}

/// The sum of an asset's balances in a partition.
pub(super) fn balances(venue: &Venue, at: usize, asset: &str) -> i128 {
    let risk = venue.engine(at).risk();
    let asset = risk.money().find_named(asset.as_bytes()).unwrap();
    (0..risk.accounts().count()).map(|account| risk.money().balance(account, asset).total).sum()
}

/// What the queues have, without the entries that their peer has applied.
fn queued(venue: &Venue, asset: &str) -> i128 {
    let of_partition = |at: usize| {
        let credits = in_transit(venue.engine(at))
            .map(|(peer, number, credit)| (peer, number, credit.asset_name, credit.amount));
        // A transfer fetches what its partition lacks.
        let fetched = queued_entries::<j::LinkFunds>(venue.engine(at))
            .map(|(peer, number, funds)| (peer, number, funds.balance.asset_name, funds.amount));
        credits.chain(fetched).filter(move |(peer, number, name, _)| {
            let link = venue.links(usize::from(*peer) - 1)[at.saturating_sub(1)];
            *number > link.received && *name == text(asset)
        })
    };
    (0..3).flat_map(of_partition).map(|(.., amount)| Amount::from(amount).mantissa()).sum()
}

/// Returns what is in transit.
fn check(venue: &Venue) -> Result<i128, String> {
    let mut all = 0;
    for asset in ASSETS {
        let (held, queued) =
            ((0..3).map(|at| balances(venue, at, asset)).sum::<i128>(), queued(venue, asset));
        let received = |at: usize| {
            let engine = venue.engine(at);
            let asset = engine.risk().money().find_named(asset.as_bytes()).unwrap();
            engine.risk().money().deposited(asset) - net_deposits(engine, asset)
        };
        if held + queued != 3 * DEPOSIT || (0..3).map(received).sum::<i128>() != -queued {
            return Err(format!("{held} {asset} in balances and {queued} in queues"));
        }
        all += queued;
    }
    Ok(all)
}

/// Returns the number of steps with funds in transit.
fn play(seed: u64, planted: Option<Planted>) -> Result<usize, String> {
    let (is_calm, mut steps) = (planted.is_some(), 0);
    let mut venue = funded(seed, if is_calm { Faults::default() } else { FAULTS });
    venue.hosts[1].planted = planted;
    for step in 0..2500 {
        let mut pick = |count: usize| venue.dice.below(count as u64) as usize;
        let (at, further) = (pick(3), 2 + pick(2) as u8);
        // Some references are used again, with the same content or with another.
        let reference = format!("r{}", step - pick(4).min(step));
        let transfer = j::PartitionTransfer {
            asset: text(ASSETS[pick(2)]),
            from_account: text(ACCOUNTS[pick(3)]),
            to_account: text(ACCOUNTS[pick(3)]),
            ..transfer(&reference, 1 + pick(200) as i128, if at == 0 { further } else { 1 })
        };
        (0..pick(3)).for_each(|_| _ = send(&mut venue, at, &transfer));
        if !is_calm {
            venue.disturb();
        }
        venue.step();
        // A partition that replays its log has an earlier state.
        if venue.hosts.iter().all(|host| host.partition.is_live()) {
            steps += usize::from(check(&venue)? != 0);
        }
    }
    venue.settle();
    (0..3).for_each(|at| drop(venue.events(at)));
    match check(&venue)? {
        0 => Ok(steps),
        left => Err(format!("{left} stays in transit")),
    }
}

#[test]
fn every_asset_is_conserved_through_cuts_crashes_and_failovers() {
    let seeds = 0..testkit::tier::cases(50);
    let played =
        seeds.map(|seed| play(seed, None).unwrap_or_else(|it| panic!("seed {seed}: {it}")));
    assert!(played.sum::<usize>() > 1000);
}

#[test]
fn a_planted_double_credit_is_found() {
    let mut earlier: Option<j::LinkCredit> = None;
    let mut credits = 0;
    let repeat = move |command: &mut Vec<u8>| {
        let Ok(credit) = j::LinkCredit::read(command) else { return };
        credits += 1;
        match earlier.replace(credit) {
            Some(earlier) if credits == 10 => {
                *command = slot_of(&j::LinkCredit {
                    head: credit.head,
                    reference: text("again"),
                    ..earlier
                });
            }
            _ => {}
        }
    };
    assert!(play(1, Some(Box::new(repeat))).unwrap_err().contains("in balances"));
}

#[test]
fn a_reference_is_booked_once_and_what_cannot_be_credited_returns() {
    let mut venue = funded(1, Faults::default());
    let to_late = j::PartitionTransfer { to_account: text("LATE"), ..transfer("late", 7, 3) };
    for (at, transfer, result) in [
        (0, transfer("a", 10, 2), AdminResult::Done),
        (0, transfer("a", 10, 2), AdminResult::AlreadyBooked),
        (0, transfer("a", 10, 3), AdminResult::ReferenceReused),
        (1, transfer("a", 11, 1), AdminResult::InsufficientBalance),
        (1, transfer("a", 4, 3), AdminResult::OutOfRange),
        (1, transfer("a", 4, 1), AdminResult::Done),
        (0, transfer("b", 0, 2), AdminResult::OutOfRange),
        (0, to_late, AdminResult::Done),
    ] {
        assert_eq!(execute(&mut venue, at, &transfer), result);
    }
    assert_eq!([0, 1, 2].map(|at| balances(&venue, at, "USD")), [3 * DEPOSIT - 6, 6, 0]);
}

#[test]
fn a_new_epoch_does_not_credit_again() {
    let mut venue = funded(2, Faults::default());
    send(&mut venue, 0, &transfer("a", 10, 2));
    while balances(&venue, 1, "USD") == 0 {
        venue.step();
    }
    venue.is_cut[1] = true;
    let (.., &credit) = in_transit(venue.engine(0)).next().expect("it is not confirmed");
    let first = credit_booking(venue.engine(1), &credit).unwrap().seq;
    (0..3).for_each(|at| {
        venue.send(at, &j::PartitionDefine { epoch: 2.into(), ..partition(at as u8 + 1, 3) })
    });
    venue.run(100);
    venue.settle();
    assert_eq!((venue.links(1)[0].received > 0, check(&venue)), (true, Ok(0)));
    assert_eq!(credit_booking(venue.engine(1), &credit).unwrap().seq, first);
}
