//! What happens around an order that waits for its funds. Each order costs 50 of the 120 USD.

use super::{define_everywhere, firm, funded};
use crate::common::commands::{cancel, order, replace, slot_of};
use crate::partitions::rig::{Rig, mass_status};
use crate::partitions::venue::{boolean, routed_venue, session};
use engine::log::simulated::Faults;
use engine_rig::partitions::script::mass_action;
use engine_rig::reports::Output;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{MassActionScope, MassActionType, Side};
use sbe_schemas::units::NS_PER_S;

fn cancel_order(rig: &mut Rig, id: &str, instrument: u32) {
    rig.send(1, |head| j::CancelOrder {
        instrument: instrument.into(),
        ..cancel(head, &format!("c{id}"), id, Side::Buy)
    });
}

/// The order `a` is open in partition 1. There `w` waits for the silent partition 2.
fn with_waiting_order() -> Rig {
    let mut rig = Rig::of(funded(routed_venue(3, 7, Faults::default())));
    rig.buy(1, "a", 1);
    rig.buy(1, "b", 2);
    cancel_order(&mut rig, "b", 2);
    rig.venue.is_cut[1] = true;
    rig.buy(1, "w", 1);
    rig.expect(1, &["clOrdId=a", "clOrdId=b", "clOrdId=cb"]);
    rig
}

#[test]
fn only_other_members_and_cancels_of_open_orders_overtake() {
    let mut rig = with_waiting_order();
    rig.buy(2, "other", 1);
    rig.expect(2, &["ExecutionReportNew"]);
    rig.send(1, |head| order(head, "small", Side::Buy, "1", "1"));
    cancel_order(&mut rig, "w", 1);
    cancel_order(&mut rig, "a", 1);
    rig.send(1, |head| j::OrderMassStatusRequest { instrument: 1.into(), ..mass_status(head) });
    rig.expect(1, &["clOrdId=ca"]);
    rig.venue.settle();
    rig.expect(
        1,
        &[
            "ExecutionReportNew clOrdId=w",
            "ExecutionReportCanceled clOrdId=cw",
            "ExecutionReportNew clOrdId=small",
            "ExecutionReportStatus clOrdId=small",
        ],
    );
}

#[test]
fn a_waiting_order_does_not_trade_after_its_cancel() {
    let mut rig = with_waiting_order();
    cancel_order(&mut rig, "a", 1);
    cancel_order(&mut rig, "w", 1);
    rig.send(3, |head| order(head, "offer", Side::Sell, "1", "10"));
    rig.venue.settle();
    rig.expect(1, &["clOrdId=ca", "refId=w reason=110", "CancelReject reason=UnknownOrder"]);
}

#[test]
fn a_cancel_overtakes_the_waiting_replace_that_it_names() {
    let mut rig = with_waiting_order();
    rig.send(1, |head| replace(head, "r", "a", Side::Buy, "5", "11"));
    cancel_order(&mut rig, "r", 1);
    rig.expect(1, &["ExecutionReportCanceled clOrdId=cr origClOrdId=a"]);
    rig.venue.settle();
    rig.expect(1, &["clOrdId=w", "CancelReject reason=TooLateToCancel"]);
}

#[test]
fn a_mass_cancel_rejects_the_waiting_orders_in_its_scope() {
    let mut rig = with_waiting_order();
    rig.send(1, |head| order(head, "offer", Side::Sell, "1", "20"));
    rig.send(1, |head| j::MassAction {
        instrument: 1.into(),
        side: 1,
        ..mass_action(head, "m", MassActionType::Cancel, MassActionScope::Session)
    });
    rig.venue.settle();
    rig.expect(
        1,
        &[
            "ExecutionReportCanceled",
            "MassActionReport",
            "refId=w reason=110",
            "ExecutionReportNew clOrdId=offer",
        ],
    );
}

#[test]
fn no_order_waits_for_a_second_or_enters_after_an_outage() {
    let mut rig = with_waiting_order();
    rig.send(1, |head| order(head, "small", Side::Buy, "1", "1"));
    rig.venue.run(900);
    rig.expect(1, &["refId=w reason=103", "ExecutionReportNew clOrdId=small"]);

    let mut rig = with_waiting_order();
    rig.send(1, |head| order(head, "small", Side::Buy, "1", "1"));
    rig.venue.stop_for(0, 2 * NS_PER_S);
    rig.venue.settle();
    rig.expect(1, &["refId=w reason=106", "refId=small reason=106"]);
}

#[test]
fn of_orders_that_compete_for_funds_exactly_one_enters() {
    for seed in 0..30 {
        let mut rig = Rig::of(funded(routed_venue(3, seed, Faults::default())));
        for instrument in [2, 3] {
            rig.send(1, |head| j::NewOrder {
                instrument: instrument.into(),
                ..order(head, "spread", Side::Buy, "1", "1")
            });
        }
        for instrument in 1..=3 {
            let head = rig.venue.next(0, 1).unwrap();
            rig.venue.send(
                0,
                &j::NewOrder {
                    instrument: instrument.into(),
                    ..order(head, "all", Side::Buy, "10", "11")
                },
            );
        }
        rig.venue.settle();
        let reports = Output::all(&rig.venue.events(0));
        let own =
            reports.iter().filter(|report| report.session == 1 && report.get("clOrdId") == "all");
        let mut reasons = Vec::from_iter(own.map(|report| report.get("reason")));
        reasons.sort_unstable();
        assert_eq!(reasons, ["", "InsufficientBalance", "InsufficientBalance"], "seed {seed}");
    }
}

#[test]
fn a_partition_does_not_reuse_its_share_of_a_limit_that_was_lowered() {
    let mut rig = Rig::of(funded(routed_venue(3, 7, Faults::default())));
    rig.buy(1, "a", 2);
    rig.buy(1, "b", 3);
    define_everywhere(&mut rig.venue, &firm(0, 60));
    cancel_order(&mut rig, "a", 2);
    rig.buy(1, "c", 2);
    cancel_order(&mut rig, "b", 3);
    rig.buy(1, "d", 2);
    rig.expect(
        1,
        &[
            "clOrdId=a",
            "clOrdId=b",
            "clOrdId=ca",
            "reason=FirmOpenNotional",
            "clOrdId=cb",
            "ExecutionReportNew",
        ],
    );
}

/// Session 2 has one small bid at a time, which its account always covers. The other sessions of the
/// account bid for more than it has. Returns how often the small bid was rejected for its funds.
fn rejects_of_covered_bids(rules: u16, seed: u64) -> usize {
    let mut venue = routed_venue(3, seed, Faults::default());
    let j::SessionDefine { account, firm: number, .. } = session(1);
    for host in &mut venue.hosts {
        host.partition.log_mut().rules = rules;
        for slot in &mut host.admin.definitions {
            if let Some(define) = j::SessionDefine::read(slot).ok().filter(|it| !is_drop_copy(it)) {
                *slot = slot_of(&j::SessionDefine { account, firm: number, ..define });
            }
        }
    }
    let mut venue = funded(venue);
    venue.settle();
    define_everywhere(&mut venue, &firm(2, 0));
    for round in 0..30 {
        let id = round.to_string();
        for (session, lots) in [(1, "50"), (2, "1"), (3, "50"), (1, "50"), (3, "50")] {
            let instrument = (1 + venue.dice.below(3) as u32).into();
            let head = venue.next(0, session).unwrap();
            venue.send(0, &j::NewOrder { instrument, ..order(head, &id, Side::Buy, lots, "10") });
            let paused = venue.dice.below(3) as usize;
            venue.hosts[paused].paused_until = venue.now + venue.dice.below(8) * 1_000_000;
            let steps = venue.dice.below(4) as u32;
            venue.run(steps);
        }
        venue.run(100);
        let head = venue.next(0, 2).unwrap();
        let cancel =
            mass_action(head, &format!("m{id}"), MassActionType::Cancel, MassActionScope::Session);
        venue.send(0, &cancel);
        venue.run(30);
    }
    let reports = Output::all(&venue.events(0));
    reports.iter().filter(|it| it.session == 2 && it.get("reason") == "InsufficientBalance").count()
}

fn is_drop_copy(session: &j::SessionDefine) -> bool {
    session.drop_copy == boolean(true)
}

#[test]
fn an_order_that_its_funds_cover_all_the_time_is_not_rejected_for_them() {
    let rejects = |rules| (0..40).map(|seed| rejects_of_covered_bids(rules, seed)).sum::<usize>();
    assert_ne!(rejects(20), 0, "the seeds reach the race");
    assert_eq!(rejects(engine::log::RULES_VERSION), 0);
}
