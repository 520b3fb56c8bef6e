//! What routed sessions see of a partition that is down, and what protects their orders there.

use super::rig::{DIRECT, Rig, TIMEOUT, buy, mass_status};
use super::venue::{boolean, instrument, partition, session};
use crate::common::MORNING;
use crate::common::commands::{cancel, disconnected, name, on_behalf_of, slot_of};
use engine::partition::carrier::LINK_TIMEOUT_NS;
use engine_rig::partitions::script::{extended, mass_action, quote};
use engine_rig::reports::Output;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AccountPart, BusinessRejectReason, CommandFlags, CommandHead, MassActionScope, MassActionType,
    Side,
};

fn test_request(head: CommandHead) -> j::TestRequest {
    j::TestRequest { head, test_req_id: fill_text(b"t").unwrap() }
}

#[test]
fn a_partition_that_is_down_stops_only_its_instruments_and_cancels_wait_for_it() {
    let mut rig = Rig::new();
    [("a", 1), ("b", 2), ("c", 2), ("d", 3)].into_iter().for_each(|(id, at)| rig.buy(1, id, at));
    rig.expect(1, &["ExecutionReportNew"; 4]);
    rig.cut_second();
    let down = &*format!("BusinessReject reason={}", BusinessRejectReason::PartitionDown.code());
    rig.buy(1, "e", 2);
    rig.buy(1, "f", 3);
    rig.send(1, mass_status);
    rig.expect(1, &[down, "ExecutionReportNew clOrdId=f", down]);

    rig.send(1, |head| j::CancelOrder {
        instrument: 2.into(),
        ..cancel(head, "x", "b", Side::Buy)
    });
    rig.send(1, |head| mass_action(head, "m", MassActionType::Cancel, MassActionScope::Session));
    rig.send(1, test_request);
    rig.expect(1, &["clOrdId=a cause=MassCancel", "clOrdId=d", "clOrdId=f", "HeartbeatSent"]);
    rig.send(1, |head| j::InstrumentListRequest { head, ..Message::ZERO });
    let listed = [
        "instrument=3 phase=Continuous",
        "instrument=1 isLast=False",
        "instrument=2 phase=Closed isLast=True",
    ];
    rig.expect(1, &listed);

    rig.venue.settle();
    rig.expect(
        1,
        &["clOrdId=x origClOrdId=b", "clOrdId=c cause=MassCancel", "MassActionReport affected=4"],
    );
}

#[test]
fn a_test_request_and_a_logout_follow_the_responses_of_all_partitions() {
    let mut rig = Rig::new();
    rig.venue.hosts[2].paused_until = rig.venue.now + LINK_TIMEOUT_NS / 2;
    rig.buy(2, "a", 3);
    rig.send(2, |head| j::AccountRequest {
        head,
        part: AccountPart::Positions.into(),
        ..Message::ZERO
    });
    rig.send(2, test_request);
    rig.send(2, |head| j::Logout { head });
    rig.expect(2, &[]);
    rig.venue.settle();
    rig.venue.run(200);
    let position = "PositionReport instrument=3 isLast=True total=1";
    rig.expect(
        2,
        &["ExecutionReportNew", position, "HeartbeatSent", "LogoutSent", "cause=Disconnect"],
    );
}

#[test]
fn a_partition_that_is_cut_off_cancels_the_orders_of_protected_sessions() {
    let mut rig = Rig::new();
    rig.buy(2, "protected", 2);
    rig.buy(1, "stays", 2);
    rig.venue.is_cut[1] = true;
    rig.buy(2, "late", 2);
    rig.buy(1, "waits", 2);
    rig.venue.run(TIMEOUT + 100);
    rig.sell_there("s");
    assert_eq!([1, 2].map(|session| rig.venue.open_orders(1, session)), [1, 0]);
    rig.venue.settle();
    let late =
        &*format!("BusinessReject refId=late reason={}", BusinessRejectReason::Delayed.code());
    rig.expect(2, &["ExecutionReportNew", "clOrdId=protected cause=Disconnect cumQty=0", late]);
    rig.seen = 0;
    rig.expect(1, &["clOrdId=stays", "ExecutionReportTrade", "BusinessReject refId=waits"]);
}

#[test]
fn an_outage_within_the_grace_period_cancels_nothing() {
    let mut rig = Rig::new();
    rig.buy(2, "a", 2);
    rig.venue.close(1, 1);
    rig.venue.run(500);
    assert_eq!(rig.venue.open_orders(1, 2), 1);
    rig.send(2, disconnected);
    rig.venue.run(200);
    rig.expect(2, &["ExecutionReportNew", "cause=Disconnect"]);
}

#[test]
fn the_dead_mans_switch_covers_all_partitions() {
    let mut rig = Rig::new();
    rig.venue.dead_man_ms = 300;
    (1..=3).for_each(|at| rig.buy(1, &format!("o{at}"), at));
    rig.expect(1, &["ExecutionReportNew"; 3]);
    rig.venue.run(400);
    rig.expect(1, &["cause=DeadMan"; 3]);
}

#[test]
fn subscriptions_cover_all_partitions_and_end_with_the_connection() {
    let mut rig = Rig::new();
    rig.buy(1, "a", 2);
    let part = AccountPart::PositionsSubscribe.into();
    rig.send(1, |head| j::AccountRequest { head, request_id: name("p"), part, ..Message::ZERO });
    rig.sell_there("s");
    rig.expect(
        1,
        &[
            "ExecutionReportNew",
            "result=Found isLast=True",
            "ExecutionReportTrade",
            "result=Changed position=1",
        ],
    );
    rig.send(1, disconnected);
    rig.sell_there("t");
    rig.expect(1, &["ExecutionReportTrade"]);
}

#[test]
fn a_held_row_is_sent_before_the_report_that_outdates_it() {
    let mut rig = Rig::new();
    rig.buy(1, "a", 2);
    rig.buy(1, "b", 1);
    rig.venue.hosts[2].paused_until = rig.venue.now + LINK_TIMEOUT_NS / 2;
    rig.send(1, mass_status);
    rig.sell_there("s");
    rig.venue.settle();
    let rows = [
        "ExecutionReportStatus clOrdId=a cumQty=0 isLast=0",
        "ExecutionReportTrade",
        "clOrdId=b isLast=1",
    ];
    rig.expect(1, &[&["ExecutionReportNew"; 2][..], &rows].concat());
}

#[test]
fn a_repeated_sbe_request_gets_the_state_from_its_partition() {
    let mut rig = Rig::new();
    let head = rig.venue.next(0, 3).unwrap();
    for _ in 0..2 {
        rig.venue.send(0, &buy(head, "a", 2));
    }
    rig.venue.run(40);
    rig.cut_second();
    rig.venue.send(0, &buy(head, "a", 2));
    rig.venue.settle();
    rig.expect(
        3,
        &[
            "ExecutionReportNew",
            "ExecutionReportStatus clOrdId=a",
            "ExecutionReportStatus clOrdId=a",
        ],
    );
    assert_eq!(rig.venue.open_orders(1, 3), 1);
}

#[test]
fn what_no_partition_can_execute_is_rejected_with_the_cause() {
    let mut rig = Rig::new();
    rig.send_slot(3, |head| quote(head, 1, &[1, 2]));
    rig.venue.send(0, &instrument(4, 2));
    rig.buy(3, "a", 4);
    rig.venue.send(1, &instrument(4, 2));
    rig.venue.settle();
    rig.buy(3, "b", 4);
    let [several, lacking] =
        [BusinessRejectReason::SeveralPartitions, BusinessRejectReason::NotInPartition]
            .map(|it| format!("reason={}", it.code()));
    rig.expect(3, &[&several, &lacking, "ExecutionReportNew instrument=4"]);

    rig.venue.is_suspended = true;
    rig.venue.run(200);
    rig.buy(3, "c", 2);
    rig.send(3, |head| j::CancelOrder {
        instrument: 4.into(),
        ..cancel(head, "x", "b", Side::Buy)
    });
    rig.expect(3, &["BusinessReject reason=4", "ExecutionReportCanceled"]);
}

#[test]
fn a_quote_cancel_without_a_response_still_ends() {
    let mut rig = Rig::new();
    rig.send_slot(1, |head| quote(head, 1, &[2]));
    let silent = j::RequestDetails {
        request_id: name("q"),
        acknowledge: sbe_schemas::types::Acknowledge::None.into(),
        ..Message::ZERO
    };
    rig.send_slot(1, |head| extended(&j::QuoteCancel { head, ..Message::ZERO }, &silent));
    rig.send(1, test_request);
    rig.expect(1, &["QuoteAck", "HeartbeatSent"]);
    assert_eq!(rig.venue.open_orders(1, 1), 0);
}

#[test]
fn responses_go_to_the_third_party_of_their_request() {
    let mut rig = Rig::new();
    let flagged = |head| CommandHead { flags: CommandFlags::ON_BEHALF_OF, ..head };
    rig.send_slot(1, |head| on_behalf_of(slot_of(&buy(flagged(head), "a", 2)), "FIRST"));
    rig.send_slot(1, |head| on_behalf_of(slot_of(&mass_status(flagged(head))), "SECOND"));
    let events = rig.venue.events(0);
    let of_trader = events.iter().filter(|it| it.head.session.get() == 1 && it.template().0 == 1);
    // Number 2 is the first firm in the drop copy session.
    assert_eq!(Vec::from_iter(of_trader.map(|it| it.third_party())), [1, 3]);
}

#[test]
fn a_new_epoch_ends_the_requests_that_wait() {
    let mut rig = Rig::new();
    rig.venue.is_cut[1] = true;
    rig.send(1, mass_status);
    for at in 0..3 {
        rig.venue.send(at, &j::PartitionDefine { epoch: 2.into(), ..partition(at as u8 + 1, 3) });
    }
    rig.venue.run(100);
    rig.venue.settle();
    let request_ended =
        format!("BusinessReject reason={}", BusinessRejectReason::PartitionDown.code());
    rig.expect(1, &["BusinessReject reason=112", "LogoutSent", &request_ended]);
}

#[test]
fn a_new_epoch_has_new_exec_ids_and_cannot_go_back() {
    let mut rig = Rig::new();
    for epoch in [3, 2] {
        let define = |at| j::PartitionDefine { epoch: epoch.into(), ..partition(at as u8 + 1, 3) };
        (0..3).for_each(|at| rig.venue.send(at, &define(at)));
        rig.venue.run(100);
    }
    rig.venue.settle();
    rig.buy(1, "a", 2);
    let last = Output::all(&rig.venue.events(0)).pop().unwrap();
    let seconds_since_2026 = MORNING / 1_000_000_000 - 1_767_225_600;
    let first = (1 << 49) + (2 << 36) + (seconds_since_2026 << 17);
    assert_eq!(last.get("execId"), first.to_string(), "{last:?}");
}

#[test]
fn mass_cancels_that_wait_for_a_partition_do_not_keep_the_next_from_running() {
    let mut rig = Rig::new();
    rig.cut_second();
    let cancel_all = |rig: &mut Rig, id: &str| {
        rig.send(1, |head| mass_action(head, id, MassActionType::Cancel, MassActionScope::Session));
    };
    (0..128).for_each(|n| cancel_all(&mut rig, &format!("m{n}")));
    rig.buy(1, "a", 1);
    cancel_all(&mut rig, "last");
    let reject = format!("BusinessReject reason={}", BusinessRejectReason::PartlyExecuted.code());
    rig.expect(1, &["ExecutionReportNew", "ExecutionReportCanceled", &reject]);
    rig.venue.settle();
    rig.expect(1, &["MassActionReport"; 128]);
}

#[test]
fn a_full_queue_keeps_subscriptions() {
    let mut rig = Rig::new();
    let account = fill_text(b"ACCOUNT6").unwrap();
    let watcher = j::SessionDefine { firm: 7.into(), is_direct: boolean(false), ..session(7) };
    (0..3).for_each(|at| rig.venue.send(at, &watcher));
    rig.venue.settle();
    let part = AccountPart::PositionsSubscribe.into();
    rig.send(7, |head| j::AccountRequest { head, account, part, ..Message::ZERO });
    rig.cut_second();
    for n in 0..4500 {
        let head = rig.venue.next(1, DIRECT).unwrap();
        rig.venue.send(1, &buy(head, &format!("o{n}"), 2));
    }
    rig.venue.run(1500);
    assert!(rig.venue.links(1)[0].queue_bytes < (1 << 20) + 100_000);
    rig.venue.settle();
    let last = Output::all(&rig.venue.events(0)).pop().unwrap();
    assert_eq!((last.session, last.get("result")), (7, "Changed"), "{last:?}");
}
