//! A cancel names its order by the ClOrdID of a replace that got a business reject.

use super::rig::Rig;
use crate::common::commands::{cancel, replace};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandHead, Side, Verdict};

pub(super) fn amend(rig: &mut Rig, instrument: u32, [id, orig]: [&str; 2], verdict: Verdict) {
    rig.send(1, |head| j::ReplaceOrder {
        head: CommandHead { verdict: verdict.into(), ..head },
        instrument: instrument.into(),
        ..replace(head, id, orig, Side::Buy, "1", "9")
    });
}

pub(super) fn cancel_as_z(rig: &mut Rig, instrument: u32, orig: &str) {
    rig.send(1, |head| j::CancelOrder {
        instrument: instrument.into(),
        ..cancel(head, "z", orig, Side::Buy)
    });
}

#[test]
fn throttled_replaces_change_nothing_and_name_their_order_in_any_partition() {
    for instrument in [1, 2] {
        let mut rig = Rig::new();
        rig.buy(1, "a", instrument);
        amend(&mut rig, instrument, ["b", "a"], Verdict::Throttled);
        amend(&mut rig, instrument, ["c", "b"], Verdict::Throttled);
        rig.expect(1, &["clOrdId=a", "refId=b throttled=1", "refId=c throttled=1"]);
        cancel_as_z(&mut rig, instrument, "c");
        rig.expect(1, &["ExecutionReportCanceled origClOrdId=a orderQty=5"]);
    }
}

#[test]
fn a_throttled_burst_evicts_no_finished_cl_ord_id() {
    let mut rig = Rig::new();
    rig.buy(1, "done", 1);
    rig.send(1, |head| cancel(head, "x", "done", Side::Buy));
    rig.buy(1, "0", 1);
    for number in 1..=2000 {
        let head =
            CommandHead { verdict: Verdict::Throttled.into(), ..rig.venue.next(0, 1).unwrap() };
        let [id, orig] = [number, number - 1].map(|it| it.to_string());
        rig.venue.send(0, &replace(head, &id, &orig, Side::Buy, "1", "9"));
        rig.venue.run(1);
    }
    rig.venue.settle();
    rig.expect(
        1,
        &[&["clOrdId=done", "clOrdId=x", "clOrdId=0"][..], &["throttled=1"; 2000]].concat(),
    );
    rig.buy(1, "done", 1);
    cancel_as_z(&mut rig, 1, "2000");
    rig.expect(1, &["reason=DuplicateOrder", "ExecutionReportCanceled origClOrdId=0"]);
}

#[test]
fn a_throttled_replace_can_be_sent_again() {
    let mut rig = Rig::new();
    rig.buy(1, "a", 2);
    amend(&mut rig, 2, ["b", "a"], Verdict::Throttled);
    amend(&mut rig, 2, ["b", "a"], Verdict::Fine);
    rig.expect(1, &["clOrdId=a", "refId=b throttled=1", "ExecutionReportReplaced clOrdId=b"]);
}

#[test]
fn replaces_that_an_outage_has_rejected_name_their_order() {
    let mut rig = Rig::new();
    rig.buy(1, "a", 2);
    rig.venue.is_cut[1] = true;
    amend(&mut rig, 2, ["b", "a"], Verdict::Fine);
    rig.cut_second();
    amend(&mut rig, 2, ["c", "b"], Verdict::Fine);
    cancel_as_z(&mut rig, 2, "c");
    rig.expect(1, &["clOrdId=a", "refId=c reason=103"]);
    rig.venue.settle();
    rig.expect(1, &["refId=b reason=106", "ExecutionReportCanceled origClOrdId=a orderQty=5"]);
}
