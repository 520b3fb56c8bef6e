//! Members cannot cancel because a disk hangs, or because partition 1 is absent.

use super::rig::{DIRECT, Rig, TIMEOUT, buy};
use super::venue::routed_venue;
use crate::common::commands::{cancel, order};
use engine::log::simulated::Faults;
use engine::state::recovery::{Causes, IsolationRule, causes_of};
use sbe_schemas::header::Message;
use sbe_schemas::types::{CommandFlags, CommandHead, Side};
use sbe_schemas::units::NS_PER_S;
use sbe_schemas::{journal as j, order_entry as oe};

const REOPEN_MS: u32 = 3000;

/// Session 1 bids in instrument 2. No other order is open.
fn with_bid(partitions: u8) -> Rig {
    let mut rig = Rig::of(routed_venue(partitions, 3, Faults::default()));
    let define =
        j::RecoveryDefine { outage_ms: 5000.into(), reopen_ms: REOPEN_MS.into(), ..Message::ZERO };
    (0..partitions.into()).for_each(|at| rig.venue.send(at, &define));
    rig.buy(1, "bid", 2);
    rig.expect(1, &["ExecutionReportNew"]);
    rig
}

fn sell(rig: &mut Rig, id: &str) {
    rig.send(3, |head| j::NewOrder {
        instrument: 2.into(),
        ..order(head, id, Side::Sell, "1", "10")
    });
}

fn has_traded(rig: &Rig) -> bool {
    let events = rig.venue.events(rig.venue.hosts.len() - 1);
    events.iter().any(|event| event.get::<oe::ExecutionReportTrade>().is_some())
}

fn causes(rig: &Rig) -> [Causes; 2] {
    [0, 1].map(|at| causes_of(rig.venue.engine(at)))
}

#[test]
fn no_order_that_came_while_a_disk_hung_trades_afterwards() {
    for (partitions, hanging) in [(1, 0), (2, 0), (2, 1)] {
        for delay_ms in [0, 500, 3000, 6000] {
            let mut rig = with_bid(partitions);
            rig.buy(3, "logs on", 1);
            rig.venue.hosts[hanging].partition.log_mut().hangs = true;
            rig.buy(1, "is being written", 2);
            rig.venue.run(delay_ms);
            sell(&mut rig, "late");
            rig.venue.run(7000 - delay_ms);
            if partitions == 2 {
                assert!(!rig.venue.links(1 - hanging)[0].is_up);
            }
            rig.venue.hosts[hanging].partition.log_mut().hangs = false;
            rig.venue.settle();
            // The bid is in the last partition.
            assert!(causes_of(rig.venue.engine(usize::from(partitions) - 1)).has(Causes::OUTAGE));
            rig.venue.run(REOPEN_MS + 200);
            assert!(!has_traded(&rig), "{partitions} partitions, {hanging}, {delay_ms} ms");
            sell(&mut rig, "after");
            assert!(has_traded(&rig));
        }
    }
}

#[test]
fn a_slow_write_halts_nothing() {
    let mut rig = with_bid(2);
    rig.venue.hosts[1].partition.log_mut().hangs = true;
    rig.buy(1, "is being written", 2);
    sell(&mut rig, "late");
    rig.venue.run(800);
    rig.venue.hosts[1].partition.log_mut().hangs = false;
    rig.venue.settle();
    assert!(has_traded(&rig));
}

#[test]
fn a_partition_without_direct_sessions_takes_only_cancels_until_members_have_had_their_time() {
    let mut rig = with_bid(2);
    rig.venue.stop_for(0, 8 * NS_PER_S);
    rig.venue.run(4900);
    assert_eq!(causes(&rig)[1], Causes::NONE);
    rig.venue.run(400);
    rig.sell_there("too late");
    rig.venue.crash(1, 0);
    rig.venue.settle();
    assert_eq!(causes(&rig), [Causes::NONE, Causes::OUTAGE]);
    sell(&mut rig, "quick");
    rig.expect(3, &["reason=Halted"]);
    rig.send(1, |head| j::CancelOrder {
        instrument: 2.into(),
        ..cancel(head, "c", "bid", Side::Buy)
    });
    rig.venue.run(REOPEN_MS);
    rig.buy(1, "new", 2);
    rig.expect(1, &["ExecutionReportCanceled", "ExecutionReportNew"]);
    assert!(!has_traded(&rig));
}

#[test]
fn a_direct_session_trades_against_routed_orders_only_if_the_venue_says_so() {
    for (key, halts) in [(Some(false), false), (None, true), (Some(true), true)] {
        let mut rig = with_bid(2);
        rig.venue.send(1, &IsolationRule::of_key(key).define());
        let head = rig.venue.next(1, DIRECT).unwrap();
        rig.venue.send(1, &buy(head, "logs on", 2));
        rig.venue.stop_for(0, 8 * NS_PER_S);
        rig.venue.run(6000);
        rig.sell_there("alone");
        assert_eq!(has_traded(&rig), !halts);

        // Members get time to cancel, and a resend still gets the state of its order.
        rig.venue.settle();
        rig.buy(3, "quick", 2);
        rig.expect(3, if halts { &["reason=Halted"] } else { &["ExecutionReportNew"] });
        rig.send(1, |head| buy(CommandHead { flags: CommandFlags::POSS_RESEND, ..head }, "bid", 2));
        rig.expect(1, &["ExecutionReportStatus"]);
        rig.venue.run(REOPEN_MS);
        assert_eq!(causes(&rig), [Causes::NONE; 2]);
    }
}

#[test]
fn the_operator_can_reopen_a_partition_for_the_rest_of_one_absence() {
    let mut rig = with_bid(2);
    for _ in 0..2 {
        rig.venue.is_cut[1] = true;
        rig.venue.run(TIMEOUT + 5200);
        let halt = Causes::ISOLATED.with(Causes::OUTAGE);
        assert_eq!(causes(&rig)[1], halt);
        rig.venue.send(1, &halt.end());
        rig.venue.run(6000);
        assert_eq!(causes(&rig)[1], Causes::NONE);
        rig.venue.settle();
    }
}

#[test]
fn direct_sessions_trade_on_among_themselves_and_the_first_reopens_at_once() {
    let mut rig = with_bid(2);
    rig.venue.send(1, &IsolationRule::RoutedOrders.define());
    rig.send(1, |head| j::CancelOrder {
        instrument: 2.into(),
        ..cancel(head, "c", "bid", Side::Buy)
    });
    rig.expect(1, &["ExecutionReportCanceled"]);
    let head = rig.venue.next(1, DIRECT).unwrap();
    rig.venue.send(1, &buy(head, "direct", 2));
    rig.venue.stop_for(0, 8 * NS_PER_S);
    rig.venue.run(7000);
    assert_eq!(causes(&rig)[1], Causes::NONE);
    rig.venue.settle();
    assert_eq!(causes(&rig), [Causes::NONE; 2]);
}

#[test]
fn the_time_for_cancels_ends_with_the_last_open_order() {
    let mut rig = with_bid(1);
    rig.venue.stop_for(0, 8 * NS_PER_S);
    rig.venue.settle();
    assert_eq!(causes_of(rig.venue.engine(0)), Causes::OUTAGE);
    rig.send(1, |head| j::CancelOrder {
        instrument: 2.into(),
        ..cancel(head, "c", "bid", Side::Buy)
    });
    assert_eq!(causes_of(rig.venue.engine(0)), Causes::NONE);
}
