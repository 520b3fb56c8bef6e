//! Lines of the schedule for groups, the expiry of instruments, and the operator's single cancel.

use crate::common::commands::{conn, head, logon, order};
use crate::common::{Rig, limits, session, venue};
use engine::state::admin::calendar::FIRST_GROUP;
use engine::{Engine, Event};
use sbe_schemas::header::Message;
use sbe_schemas::types::Phase::{Closed, Continuous, OpeningAuction, PreOpen};
use sbe_schemas::types::{AdminResult as R, Boolean, CancelCause, Phase, Side};
use sbe_schemas::{journal as j, order_entry as oe};

#[test]
fn the_operator_cancels_one_order_and_learns_when_there_is_none() {
    let mut rig = with_bids(2);
    let id = rig.engine.resting(0).next().unwrap().0.id.0;
    let cancel = |id: u64| j::OperatorCancel { order_id: id.into(), ..Message::ZERO };
    let events = rig.send(&cancel(id));
    let report = events.iter().find_map(Event::get::<oe::ExecutionReportCanceled>).unwrap();
    assert_eq!((report.order_id.get(), report.cause), (id, CancelCause::Operator.into()));
    assert_eq!(result(&events), R::Done);
    // This order takes the slot of the first.
    rig.send(&bid(4));
    let results = [id, id + (2 << 32), 0, u64::MAX].map(|id| result(&rig.send(&cancel(id))));
    assert_eq!(results, [R::NotActive, R::NotFound, R::NotFound, R::NotFound]);
    assert_eq!(rig.engine.open_orders(), 2);
    rig.check_replay();
}

#[test]
fn a_line_for_a_group_changes_only_its_members_in_slices_and_after_restarts() {
    let mut rig = Rig::new(limits(), &[]);
    rig.send(&j::VenueDefine { slice_steps: 1.into(), ..venue() });
    let is_member = Boolean::True.into();
    rig.send(&j::GroupMemberSet {
        group: 3.into(),
        instrument: 2.into(),
        is_member,
        ..Message::ZERO
    });
    let at = |number: u32, line| j::ScheduleDefine { line: number.into(), ..line };
    let closes = line(FIRST_GROUP + 3, rig.now + 1, PreOpen);
    assert_eq!(result(&rig.send(&at(256, closes))), R::OutOfRange);
    rig.send(&at(255, closes));
    rig.send(&line(FIRST_GROUP + 4, rig.now + 1, Closed));
    rig.now += 1;
    finish(&mut rig);
    assert_eq!(phases(&rig), [Continuous, PreOpen]);
    rig.check_replay();
}

#[test]
fn an_expired_instrument_has_no_orders_and_never_opens_again() {
    for slice_steps in [0_u32, 1, 3] {
        let mut rig = with_bids(20);
        rig.send(&j::VenueDefine { slice_steps: slice_steps.into(), ..venue() });
        rig.send(&expiry(rig.now + 5));
        rig.send(&expiry(rig.now + 10));
        rig.send(&line(0, rig.now + 20, Continuous));
        rig.now += 9;
        finish(&mut rig);
        assert_eq!((phases(&rig), rig.engine.open_orders()), ([Continuous; 2], 20));
        rig.now += 1;
        let mut events = rig.send(&order(head(1, conn(1, 1), 22), "late", Side::Sell, "1", "1"));
        events.extend(finish(&mut rig));
        assert_eq!(count::<oe::ExecutionReportExpired>(&events), 20);
        assert_eq!(count::<oe::ExecutionReportRejected>(&events), 1);
        assert_eq!(count::<oe::ExecutionReportTrade>(&events), 0);

        rig.now += 10;
        finish(&mut rig);
        let open = j::PhaseSet { instrument: 1.into(), phase: Continuous.into(), ..Message::ZERO };
        assert_eq!([result(&rig.send(&open)), result(&rig.send(&expiry(0)))], [R::NotActive; 2]);
        let lifts_halt = Boolean::True.into();
        rig.send(&j::PhaseUpdate { phase: Continuous.into(), lifts_halt, ..Message::ZERO });
        finish(&mut rig);
        assert_eq!((phases(&rig), rig.engine.open_orders()), ([Closed, Continuous], 0));
        rig.check_replay();
    }
}

#[test]
fn an_auction_trades_at_the_expiry_time_only_if_the_schedule_ends_it() {
    for (is_scheduled, reports) in [(true, 2), (false, 0)] {
        let mut rig = with_bids(1);
        rig.send(&j::PhaseSet {
            instrument: 1.into(),
            phase: OpeningAuction.into(),
            ..Message::ZERO
        });
        rig.send(&order(head(1, conn(1, 1), 3), "sell", Side::Sell, "1", "10"));
        rig.send(&expiry(rig.now + 1));
        rig.send(&line(1, rig.now + if is_scheduled { 1 } else { 2 }, Closed));
        rig.now += 2;
        assert_eq!(count::<oe::ExecutionReportTrade>(&finish(&mut rig)), reports);
        assert_eq!(rig.engine.open_orders(), 0);
    }
}

fn with_bids(count: u64) -> Rig {
    let mut rig = Rig::new(limits(), &[session(1, false, 0)]);
    rig.send(&logon(head(1, conn(1, 1), 1), 30));
    (2..2 + count).for_each(|number| drop(rig.send(&bid(number))));
    rig
}

fn bid(number: u64) -> j::NewOrder {
    order(head(1, conn(1, 1), number), &number.to_string(), Side::Buy, "1", "10")
}

fn line(target: u32, time: u64, phase: Phase) -> j::ScheduleDefine {
    let (time_ns, phase, active) = (time.into(), phase.into(), Boolean::True.into());
    j::ScheduleDefine { instrument: target.into(), time_ns, phase, active, ..Message::ZERO }
}

fn expiry(time: u64) -> j::ExpirySet {
    j::ExpirySet { time: time.into(), instrument: 1.into(), ..Message::ZERO }
}

/// Runs all slices, each in an engine that is restored from a snapshot.
fn finish(rig: &mut Rig) -> Vec<Event> {
    let mut events = Vec::new();
    loop {
        let mut snapshot = Vec::new();
        rig.engine.save(&mut |piece| snapshot.extend(piece));
        rig.engine = Engine::restore(limits(), &snapshot).unwrap();
        events.extend(rig.send(&j::Tick::ZERO));
        if !rig.engine.has_backlog() {
            return events;
        }
    }
}

fn count<M: Message>(events: &[Event]) -> usize {
    events.iter().filter_map(Event::get::<M>).count()
}

fn result(events: &[Event]) -> R {
    events.iter().find_map(Event::get::<j::AdminAnswer>).unwrap().result.known().unwrap()
}

fn phases(rig: &Rig) -> [Phase; 2] {
    [0, 1].map(|at| rig.engine.instruments()[at].phase)
}
