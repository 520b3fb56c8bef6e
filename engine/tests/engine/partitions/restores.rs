//! A new epoch after restores: each account can spend what it owns, and no id is issued twice.

use super::funds::{act, available, booked_in, check_at_rest, entry, execute, recall};
use super::rig::{DIRECT, Rig};
use super::transfers::{ACCOUNTS, ASSETS, DEPOSIT, funded, send, transfer};
use super::venue::{Planted, Venue, begin_epoch};
use crate::common::commands::slot_of;
use engine::log::simulated::Faults;
use engine::state::partitions::reconciliation::{corrections, link_losses, unreconciled_peers};
use engine::state::recovery::{Causes, causes_of};
use sbe_schemas::header::Message;
use sbe_schemas::types::{AdminResult, Boolean};
use sbe_schemas::{Amount, journal as j, order_entry as oe};

fn owned(venue: &Venue) -> Vec<i128> {
    let balances = ACCOUNTS.iter().flat_map(|account| ASSETS.map(|asset| (account, asset)));
    balances
        .map(|(account, asset)| (0..3).map(|at| booked_in(venue, at, account, asset)).sum())
        .collect()
}

/// Any partitions lose any part of their logs, twice. Returns the number of corrected balances.
fn play(seed: u64, planted: Option<Planted>) -> Result<usize, String> {
    let is_calm = planted.is_some();
    let mut venue = funded(seed, Faults::default());
    venue.settle();
    venue.hosts[0].planted = planted;
    let mut backups = [0, 1, 2].map(|at| venue.back_up(at));
    let mut deposits = Vec::new();
    let mut corrected = 0;
    for epoch in 2..4 {
        for step in 0..600 {
            let (at, _) = act(&mut venue, 1000 * epoch + step, &mut deposits);
            if venue.dice.hits(10) {
                backups[at] = venue.back_up(at);
            }
            venue.step();
        }
        let restored = 1 + venue.dice.below(7);
        (0..3).filter(|at| restored >> at & 1 != 0).for_each(|at| venue.restore(at, backups[at]));
        venue.run(50);
        begin_epoch(&mut venue, epoch);
        let before = owned(&venue);
        for _ in 0..300 {
            if !is_calm {
                venue.disturb();
            }
            venue.step();
        }
        venue.settle();
        venue.run(100);
        venue.settle();
        assert_eq!(owned(&venue), before, "seed {seed}");
        assert!((0..3).all(|at| causes_of(venue.engine(at)) == Causes::OPERATOR), "seed {seed}");
        check_at_rest(&venue)?;
        corrected += corrections(venue.engine(0)).len();
        (0..3).for_each(|at| venue.send(at, &Causes::OPERATOR.end()));
    }
    (0..3).for_each(|at| drop(venue.events(at)));
    Ok(corrected)
}

#[test]
fn each_account_can_spend_what_it_owns_whichever_logs_were_restored() {
    let seeds = 0..testkit::tier::cases(100);
    let corrected =
        seeds.map(|seed| play(seed, None).unwrap_or_else(|error| panic!("seed {seed}: {error}")));
    assert!(corrected.sum::<usize>() > 0);
}

#[test]
fn a_planted_loss_of_the_restatement_is_found() {
    let erase = |command: &mut Vec<u8>| {
        if let Ok(funds) = j::LinkFunds::read(command)
            && funds.is_restated == Boolean::True.into()
        {
            *command = slot_of(&j::LinkFunds { amount: Amount::ZERO.wide(), ..funds });
        }
    };
    assert!(play(1, Some(Box::new(erase))).unwrap_err().contains("can spend"));
}

#[test]
fn the_ledger_waits_for_every_partition_and_the_lost_move_is_listed() {
    let mut venue = funded(2, Faults::default());
    venue.settle();
    let backup = venue.back_up(1);
    recall(&mut venue, 1, "A", "USD", 400);
    venue.run(100);
    assert_eq!(available(&venue, "A", "USD"), [DEPOSIT - 400, 400, 0]);
    venue.restore(1, backup);
    venue.is_cut[2] = true;
    begin_epoch(&mut venue, 2);
    venue.run(300);
    assert_eq!(Vec::from_iter(unreconciled_peers(venue.engine(0))), [3]);
    for at in 0..2 {
        assert_eq!(execute(&mut venue, at, &entry("early", "USD", 1)), AdminResult::NotActive);
    }

    venue.settle();
    assert_eq!(available(&venue, "A", "USD"), [DEPOSIT, 0, 0]);
    assert_eq!(Vec::from_iter(corrections(venue.engine(0)).values()), [&400]);
    let lost = link_losses(venue.engine(0)).map(|loss| (loss.lost_by_first, loss.lost_by_peer));
    assert_eq!(Vec::from_iter(lost), [(0, 1), (0, 0)]);
    assert_eq!(execute(&mut venue, 0, &entry("all", "USD", -DEPOSIT)), AdminResult::Done);
}

#[test]
fn a_restored_order_trades_again_only_after_a_notice_and_a_reopen_and_under_a_new_id() {
    let mut rig = Rig::new();
    rig.buy(1, "a", 2);
    let backup = rig.venue.back_up(1);
    rig.sell_there("first");
    rig.expect(1, &["ExecutionReportNew", "ExecutionReportTrade"]);
    rig.venue.restore(1, backup);
    begin_epoch(&mut rig.venue, 2);
    rig.venue.settle();
    rig.expect(1, &["BusinessReject reason=112", "LogoutSent"]);
    rig.sell_there("halted");
    rig.expect(1, &[]);

    (0..3).for_each(|at| rig.venue.send(at, &Causes::OPERATOR.end()));
    rig.venue.run(40);
    rig.sell_there("second");
    let events = rig.venue.events(0);
    let fills = events.iter().filter(|event| event.head.session.get() == 1);
    let ids = Vec::from_iter(
        fills.filter_map(|event| Some(event.get::<oe::ExecutionReportTrade>()?.trade_id)),
    );
    assert!(ids.len() == 2 && ids[0].get() < ids[1].get(), "{ids:?}");
    let is_notice = |event: &engine::Event| {
        event.get::<oe::BusinessReject>().is_some_and(|it| it.reason == 112)
    };
    let told =
        rig.venue.events(1).into_iter().filter(is_notice).map(|event| event.head.session.get());
    assert_eq!(Vec::from_iter(told), [DIRECT]);
}

#[test]
fn a_lost_transfer_can_be_repeated_under_its_reference() {
    let mut venue = funded(3, Faults::default());
    venue.settle();
    let backup = venue.back_up(0);
    send(&mut venue, 0, &transfer("wire", 400, 2));
    venue.settle();
    venue.restore(0, backup);
    begin_epoch(&mut venue, 2);
    venue.settle();
    send(&mut venue, 0, &transfer("wire", 400, 2));
    venue.settle();
    assert_eq!(available(&venue, "A", "USD"), [DEPOSIT - 800, 800, 0]);
}
