//! Rebalancing: an instrument moves with its positions, and a session changes its route.

use super::rig::{DIRECT, Rig};
use super::transfers::{ACCOUNTS, FIRM, funded, request, text};
use super::venue::{Planted, Venue, begin_epoch, boolean, instrument, session};
use crate::common::commands::slot_of;
use engine::Engine;
use engine::log::admin_request::Change;
use engine::log::simulated::Faults;
use engine::rules::partitions::handovers::unfit_positions;
use engine::state::partitions::foreign_home;
use engine::state::partitions::handovers::holds;
use engine::state::recovery::Causes;
use sbe_schemas::header::Message;
use sbe_schemas::types::{Decimal8, EntityKind, EntityStatus, Phase};
use sbe_schemas::{Amount, journal as j};

/// The index of the instrument that moves. It begins in partition 2.
const MOVED: usize = 1;

fn status(status: EntityStatus) -> Change {
    let mut step = Change::default();
    let kind = EntityKind::Instrument.into();
    step.push(&j::StatusSet { name: text("I2"), kind, status: status.into(), ..Message::ZERO });
    step.push(&j::PhaseUpdate {
        instrument: 2.into(),
        phase: Phase::Continuous.into(),
        ..Message::ZERO
    });
    step
}

fn positions(engine: &Engine) -> [i64; 2] {
    let risk = engine.risk();
    [0, 1].map(|at| {
        risk.find_account(FIRM, &text(ACCOUNTS[at]))
            .map_or(0, |account| risk.position(account, MOVED as u32))
    })
}

fn home_in(venue: &Venue, at: usize) -> u8 {
    foreign_home(venue.engine(at), MOVED).unwrap_or(at as u8 + 1)
}

fn is_open(venue: &Venue, at: usize) -> bool {
    venue.hosts[at].partition.is_live()
        && venue.engine(at).instruments()[MOVED].phase == Phase::Continuous
}

/// As a copy of the catalog: closes the instrument, moves it and activates it.
fn follow(venue: &mut Venue, at: usize, home: u8, is_calm: bool) {
    while !venue.hosts[at].partition.is_live() || home_in(venue, at) != home {
        let mut step = status(EntityStatus::Closed);
        step.push(&j::InstrumentMove { instrument: 2.into(), partition: home, ..Message::ZERO });
        request(venue, at, step);
        request(venue, at, status(EntityStatus::Active));
        for _ in 0..30 {
            if !is_calm {
                venue.disturb();
            }
            venue.step();
            assert!((0..3).filter(|at| is_open(venue, *at)).count() <= 1, "it is open twice");
        }
    }
}

/// Changes two positions, as a trade does.
fn trade(venue: &mut Venue, at: usize, lots: i64) {
    let definition = venue.engine(at).instruments()[MOVED];
    let mut step = Change::default();
    for (account, lots) in ACCOUNTS.iter().zip([lots, -lots]) {
        step.push(&j::PositionAdjust {
            account: text(account),
            firm: FIRM.into(),
            instrument: 2.into(),
            quantity: definition.amount(lots).wide(),
            ..Message::ZERO
        });
    }
    request(venue, at, step);
    venue.settle();
}

/// `traded` has the lots of the trades in each partition's log.
fn check_at_rest(
    venue: &mut Venue,
    home: u8,
    traded: [i64; 3],
    reference: i64,
) -> Result<(), String> {
    venue.settle();
    let lots = traded.iter().sum::<i64>();
    for at in 0..3 {
        let is_home = at + 1 == usize::from(home);
        let found = positions(venue.engine(at));
        if found != if is_home { [lots, -lots] } else { [0; 2] }
            || holds(venue.engine(at), MOVED) != is_home
        {
            return Err(format!(
                "partition {} has the positions {found:?}; the home is {home}, with {traded:?}",
                at + 1
            ));
        }
    }
    assert_eq!(venue.engine(usize::from(home) - 1).instruments()[MOVED].reference, reference);
    Ok(())
}

fn play(seed: u64, planted: Option<Planted>) -> Result<(), String> {
    let is_calm = planted.is_some();
    let mut venue = funded(seed, Faults::default());
    let definition = venue.engine(1).instruments()[MOVED];
    let mut step = Change::default();
    let reference = 123;
    step.push(&j::ReferencePriceSet {
        instrument: 2.into(),
        price: Decimal8::new(definition.price(reference)),
        ..Message::ZERO
    });
    request(&mut venue, 1, step);
    venue.settle();
    trade(&mut venue, 1, 7);
    let mut traded = [0, 7, 0];
    venue.hosts[0].planted = planted;
    let mut backups = [0, 1, 2].map(|at| (venue.back_up(at), traded[at]));
    let mut home = 2;
    let mut epoch = 1;
    for _ in 0..8 {
        home = (home + venue.dice.below(2) as u8) % 3 + 1;
        let first = venue.dice.below(3) as usize;
        (first..first + 3).for_each(|at| follow(&mut venue, at % 3, home, is_calm));
        if venue.dice.hits(400) && !is_calm {
            let restored = 1 + venue.dice.below(7);
            for at in (0..3).filter(|at| restored >> at & 1 != 0) {
                venue.restore(at, backups[at].0);
                traded[at] = backups[at].1;
            }
            venue.is_cut.fill(true);
            epoch += 1;
            begin_epoch(&mut venue, epoch);
            (0..3).for_each(|at| follow(&mut venue, at, home, true));
            check_at_rest(&mut venue, home, traded, reference)?;
            (0..3).for_each(|at| venue.send(at, &Causes::OPERATOR.end()));
        }
        check_at_rest(&mut venue, home, traded, reference)?;
        let at = venue.dice.below(3) as usize;
        backups[at] = (venue.back_up(at), traded[at]);
        let lots = 1 + venue.dice.below(9) as i64;
        trade(&mut venue, usize::from(home) - 1, lots);
        traded[usize::from(home) - 1] += lots;
    }
    (0..3).for_each(|at| drop(venue.events(at)));
    Ok(())
}

#[test]
fn positions_are_those_of_the_logged_trades_through_moves_crashes_and_restores() {
    for seed in 0..testkit::tier::cases(100) {
        assert_eq!(play(seed, None), Ok(()), "seed {seed}");
    }
}

#[test]
fn a_planted_loss_of_a_position_is_found() {
    let erase = |command: &mut Vec<u8>| {
        if let Ok(position) = j::LinkPosition::read(command) {
            *command = slot_of(&j::LinkPosition { quantity: Amount::ZERO.wide(), ..position });
        }
    };
    assert!(play(1, Some(Box::new(erase))).unwrap_err().contains("has the positions"));
}

fn multiply_lot(venue: &mut Venue, factor: i64) {
    let first = instrument(2, 2);
    let lot_size = Decimal8::new(first.lot_size.get() * factor);
    for at in 0..3 {
        let mut step = Change::default();
        step.push(&j::InstrumentDefine { lot_size, ..first });
        request(venue, at, step);
    }
    venue.settle();
}

#[test]
fn restored_positions_that_do_not_fit_the_lot_are_listed_and_follow_a_smaller_lot() {
    let mut venue = funded(1, Faults::default());
    let definition = venue.engine(1).instruments()[MOVED];
    trade(&mut venue, 1, 7);
    let backup = venue.back_up(1);
    trade(&mut venue, 1, 3);
    (0..3).for_each(|at| follow(&mut venue, at, 1, true));
    venue.settle();
    multiply_lot(&mut venue, 5);
    assert_eq!(positions(venue.engine(0)), [2, -2]);
    assert_eq!(unfit_positions(venue.engine(0), MOVED), []);

    venue.restore(1, backup);
    venue.is_cut.fill(true);
    begin_epoch(&mut venue, 2);
    (0..3).for_each(|at| follow(&mut venue, at, 1, true));
    venue.settle();
    // The new epoch has dropped the copy of the 10, and the restated 7 do not fit.
    assert_eq!(positions(venue.engine(0)), [0, 0]);
    let lacking = unfit_positions(venue.engine(0), MOVED).into_iter().map(|(_, amount)| amount);
    assert_eq!(Vec::from_iter(lacking), [definition.amount(7), definition.amount(-7)]);

    multiply_lot(&mut venue, 1);
    assert_eq!(positions(venue.engine(0)), [7, -7]);
    assert_eq!(unfit_positions(venue.engine(0), MOVED), []);
}

#[test]
fn a_routed_request_that_overtakes_the_copy_gets_its_report() {
    let mut rig = Rig::new();
    let routed = j::SessionDefine { firm: 7.into(), is_direct: boolean(false), ..session(DIRECT) };
    rig.venue.send(0, &routed);
    rig.venue.run(40);
    rig.buy(DIRECT, "a", 2);
    rig.expect(DIRECT, &["ExecutionReportNew"]);

    // The copy then changes nothing, and partition 1 refuses a change while the session is in use.
    rig.venue.send(1, &routed);
    rig.venue.send(0, &j::SessionDefine { is_direct: boolean(true), ..routed });
    rig.venue.run(40);
    rig.buy(DIRECT, "b", 2);
    rig.expect(DIRECT, &["ExecutionReportNew"]);
}
