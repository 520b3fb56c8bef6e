//! After a start or a pause, cancels and call phases come before any trade.

use super::rig::{DIRECT, Rig, TIMEOUT, buy};
use super::venue::{Venue, boolean, routed_venue};
use crate::common::commands::{cancel, disconnected, order};
use crate::common::{self, MORNING};
use engine::log::simulated::Faults;
use engine::partition::outages::OutagePolicy;
use engine::state::recovery::{Causes, causes_of};
use sbe_schemas::header::Message;
use sbe_schemas::types::{Phase, Side, TimeInForce};
use sbe_schemas::units::{NS_PER_DAY, NS_PER_MS, NS_PER_S};
use sbe_schemas::{journal as j, market_data as md, order_entry as oe};

const REOPEN_MS: u32 = 300;

#[derive(Clone, Copy, Debug)]
enum Outage {
    Crash,
    Pause,
}

impl Outage {
    const ALL: [Self; 2] = [Self::Crash, Self::Pause];

    fn begin(self, venue: &mut Venue, at: usize, ns: u64) {
        match self {
            Self::Crash => venue.stop_for(at, ns),
            Self::Pause => venue.hosts[at].paused_until = venue.now + ns,
        }
    }
}

/// `is_planted`: its partitions notice no outage.
fn rig(partitions: u8, seed: u64, is_planted: bool) -> Rig {
    let faults = Faults { delay_turns_max: seed % 4, ..Faults::default() };
    let mut venue = routed_venue(partitions, seed, faults);
    venue.policy.take_if(|_| is_planted);
    let mut rig = Rig::of(venue);
    let limits = j::VenueDefine { slice_steps: (seed as u32 % 2).into(), ..common::venue() };
    (0..partitions.into()).for_each(|at| rig.venue.send(at, &limits));
    rig
}

fn fills(venue: &Venue, at: usize) -> usize {
    venue
        .events(at)
        .iter()
        .filter(|event| event.get::<oe::ExecutionReportTrade>().is_some())
        .count()
}

/// Bids are cancelled while partition 2 is away, and a direct session sells from its first moment.
fn fills_of_cancelled_orders(seed: u64, outage: Outage, is_planted: bool) -> usize {
    let mut rig = rig(2, seed, is_planted);
    rig.buy(2, "disconnected", 2);
    for n in 0..200 {
        let head = rig.venue.next(0, 1).unwrap();
        rig.venue.send(0, &buy(head, &format!("o{n}"), 2));
        rig.venue.step();
    }
    rig.venue.settle();
    outage.begin(&mut rig.venue, 1, 2 * NS_PER_S);
    rig.buy(1, "on its way", 2);
    rig.venue.run(TIMEOUT);
    rig.send(2, disconnected);
    for n in 0..200 {
        let head = rig.venue.next(0, 1).unwrap();
        let cancel = cancel(head, &format!("c{n}"), &format!("o{n}"), Side::Buy);
        rig.venue.send(0, &j::CancelOrder { instrument: 2.into(), ..cancel });
    }
    for n in 0..1100 {
        if let Some(head) = rig.venue.next(1, DIRECT) {
            let sell = order(head, &format!("s{n}"), Side::Sell, "1", "10");
            rig.venue.send(1, &j::NewOrder { instrument: 2.into(), ..sell });
        }
        rig.venue.step();
    }
    assert_eq!(causes_of(rig.venue.engine(1)), Causes::NONE);
    rig.venue.settle();
    assert!(rig.venue.open_orders(1, DIRECT) > 0, "trading has resumed");
    fills(&rig.venue, 1)
}

#[test]
fn cancels_that_have_waited_come_before_any_trade() {
    for outage in Outage::ALL {
        for seed in 0..8 {
            assert_eq!(
                fills_of_cancelled_orders(seed, outage, false),
                0,
                "{outage:?}, seed {seed}"
            );
        }
        assert!(fills_of_cancelled_orders(0, outage, true) > 0, "{outage:?}");
    }
}

#[test]
fn a_partition_that_starts_cut_off_trades_after_two_seconds() {
    let mut rig = rig(2, 0, false);
    rig.buy(1, "a", 2);
    rig.venue.is_cut[1] = true;
    rig.venue.crash(1, 0);
    for (steps, expected) in [(1900, false), (100, true)] {
        rig.venue.run(steps);
        rig.sell_there(&format!("s{steps}"));
        assert_eq!(fills(&rig.venue, 1) > 0, expected);
    }
}

#[test]
fn a_partition_that_learns_of_its_lost_reports_waits_for_the_operator() {
    let mut rig = rig(2, 0, false);
    (0..20).for_each(|n| rig.buy(1, &format!("o{n}"), 2));
    rig.venue.crash(1, 10);
    rig.venue.run(5000);
    assert_eq!([0, 1].map(|at| causes_of(rig.venue.engine(at))), [Causes::NONE, Causes::OPERATOR]);
    rig.venue.run(200);
    rig.venue.send(1, &Causes::OPERATOR.with(Causes::ISOLATED).end());
    rig.venue.run(2000);
    assert_eq!(causes_of(rig.venue.engine(1)), Causes::NONE);
}

/// A trading day, with one phase in each second.
const SCHEDULE: [Phase; 5] = [
    Phase::PreOpen,
    Phase::OpeningAuction,
    Phase::Continuous,
    Phase::ClosingAuction,
    Phase::Closed,
];

fn scheduled_venue(seed: u64, is_planted: bool) -> Rig {
    let mut rig = rig(1, seed, is_planted);
    let settings =
        j::RecoveryDefine { outage_ms: 200.into(), reopen_ms: REOPEN_MS.into(), ..Message::ZERO };
    rig.venue.send(0, &settings);
    for (line, phase) in (1..).zip(SCHEDULE) {
        rig.venue.send(
            0,
            &j::ScheduleDefine {
                line: line.into(),
                time_ns: (MORNING % NS_PER_DAY + u64::from(line) * NS_PER_S).into(),
                phase: phase.into(),
                active: boolean(true),
                ..Message::ZERO
            },
        );
    }
    rig
}

/// Enters two orders that trade with each other.
fn cross(rig: &mut Rig, time_in_force: TimeInForce) {
    for (session, side) in [(1, Side::Buy), (3, Side::Sell)] {
        let id = format!("{time_in_force:?}");
        rig.send(session, |head| j::NewOrder {
            time_in_force: time_in_force.into(),
            ..order(head, &id, side, "1", "10")
        });
    }
}

fn run_until(venue: &mut Venue, ms: u64) {
    while venue.now < MORNING + ms * NS_PER_MS {
        venue.step();
    }
}

/// Checks from the feed that each uncross follows a call in which the venue was up.
fn check_calls(
    outage: Outage,
    from_ms: u64,
    until_ms: u64,
    is_planted: bool,
) -> Result<(), String> {
    let mut rig = scheduled_venue(from_ms / 500 + until_ms / 500, is_planted);
    run_until(&mut rig.venue, 1050);
    cross(&mut rig, TimeInForce::Day);
    cross(&mut rig, TimeInForce::AtTheClose);
    run_until(&mut rig.venue, from_ms);
    outage.begin(&mut rig.venue, 0, (until_ms - from_ms) * NS_PER_MS);
    run_until(&mut rig.venue, 7000);
    let back = MORNING + until_ms * NS_PER_MS;
    let mut call_since = None;
    for event in rig.venue.events(0) {
        let time = event.transact_time();
        if let Some(status) =
            event.get::<md::TradingStatus>().filter(|status| status.instrument == 1)
        {
            let is_call = !matches!(
                status.phase.known(),
                Some(Phase::Halted | Phase::Closed | Phase::Continuous)
            );
            call_since = is_call.then(|| call_since.unwrap_or(time));
        } else if event.get::<oe::ExecutionReportTrade>().is_some() && time >= back {
            let length_ms = call_since.map_or(0, |since: u64| (time - since.max(back)) / NS_PER_MS);
            if length_ms < REOPEN_MS.into() {
                return Err(format!("a call of {length_ms} ms"));
            }
        }
    }
    assert_eq!(rig.venue.engine(0).instruments()[0].phase, Phase::Closed);
    // Each of the four orders has a drop copy.
    assert_eq!(fills(&rig.venue, 0), 8, "{outage:?} from {from_ms} until {until_ms}");
    Ok(())
}

#[test]
fn after_an_outage_at_each_point_of_a_schedule_a_call_precedes_each_uncross() {
    for outage in Outage::ALL {
        for from_ms in (1200..5000).step_by(500) {
            for until_ms in (from_ms + 300..6000).step_by(500) {
                assert_eq!(
                    check_calls(outage, from_ms, until_ms, false),
                    Ok(()),
                    "{outage:?} from {from_ms} until {until_ms}"
                );
            }
        }
        assert!(check_calls(outage, 3500, 5500, true).is_err());
    }
}

#[test]
fn after_several_days_the_phase_is_that_of_the_last_day() {
    for (ms, expected) in [(3500, Phase::Continuous), (5500, Phase::Closed), (1500, Phase::PreOpen)]
    {
        let mut rig = scheduled_venue(0, false);
        run_until(&mut rig.venue, 2500);
        rig.venue.crash(0, 0);
        rig.venue.now = MORNING + 3 * NS_PER_DAY + ms * NS_PER_MS;
        rig.venue.run(50);
        assert_eq!(rig.venue.engine(0).instruments()[0].phase, expected);
    }
}

#[test]
fn a_term_begins_with_the_disconnects_even_without_a_recovery() {
    let mut rig = scheduled_venue(0, true);
    rig.venue.send(0, &j::SessionDefine { firm: 1.into(), ..common::session(1, true, 0) });
    run_until(&mut rig.venue, 2500);
    cross(&mut rig, TimeInForce::Day);
    rig.venue.stop_for(0, 600 * NS_PER_MS);
    run_until(&mut rig.venue, 3500);
    rig.expect(1, &["ExecutionReportNew", "cause=Disconnect"]);
}

#[test]
fn a_halted_start_takes_only_cancels_through_restarts_until_it_is_reopened() {
    let mut rig = rig(1, 0, false);
    rig.buy(1, "a", 1);
    for starts_halted in [true, false] {
        rig.venue.policy = Some(OutagePolicy { starts_halted, ..OutagePolicy::default() });
        rig.venue.crash(0, 0);
        rig.venue.run(200);
    }
    rig.buy(1, "b", 1);
    rig.send(1, |head| cancel(head, "c", "a", Side::Buy));
    rig.venue.send(0, &Causes::OPERATOR.end());
    rig.buy(1, "d", 1);
    rig.expect(1, &["clOrdId=a", "reason=Halted", "ExecutionReportCanceled", "ExecutionReportNew"]);
}
