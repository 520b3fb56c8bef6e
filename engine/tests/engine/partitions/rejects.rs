//! A reject says only what is true, whichever partition has the order.

use super::rig::{Rig, TIMEOUT, buy};
use super::venue::instrument;
use crate::common::commands::{cancel, name, replace};
use engine::Commands;
use engine::log::admin_request::{Change, encode};
use engine_rig::partitions::script::quote;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CommandFlags, CommandHead, Side};

fn resent(head: CommandHead) -> CommandHead {
    CommandHead { flags: CommandFlags::POSS_RESEND, ..head }
}

#[test]
fn a_resend_waits_for_its_partition_and_gets_the_fate_of_its_original() {
    let mut rig = Rig::new();
    rig.buy(1, "works", 2);
    rig.venue.is_cut[1] = true;
    rig.buy(1, "late", 2);
    rig.venue.run(TIMEOUT);
    rig.send(1, |head| buy(resent(head), "works", 2));
    rig.send(1, |head| buy(resent(head), "late", 2));
    rig.send_slot(1, |head| quote(resent(head), 1, &[2]));
    rig.expect(1, &["ExecutionReportNew"]);
    rig.venue.settle();
    let not_executed = "BusinessReject refId=late reason=106";
    rig.expect(
        1,
        &[not_executed, "ExecutionReportStatus clOrdId=works", not_executed, "reason=108"],
    );
    assert_eq!(rig.venue.engine(1).open_orders(), 1);

    rig.venue.is_suspended = true;
    rig.venue.run(200);
    rig.send(1, |head| buy(resent(head), "works", 2));
    rig.expect(1, &["BusinessReject reason=108"]);
}

/// Renames an instrument, and gives its symbol to instrument 4 in the partition `home`.
fn pass_symbol(rig: &mut Rig, from: u8, home: u8) {
    let mut step = Change::default();
    let symbol = fill_text(b"RENAMED").unwrap();
    step.push(&j::InstrumentRename { instrument: u32::from(from).into(), symbol, ..Message::ZERO });
    let request = j::AdminRequest { request_id: fill_text(b"r").unwrap(), ..Message::ZERO };
    let run = encode(CommandHead::for_admin_ticket(1), Some(&request), &[step]).concat();
    for at in 0..3 {
        rig.venue.hosts[at].inputs.0.extend(Commands::new(&run).map(<[u8]>::to_vec));
        rig.venue.send(at, &instrument(from, home));
    }
    rig.venue.settle();
}

#[test]
fn an_order_is_found_by_a_symbol_that_has_passed_to_another_partition() {
    for (from, home) in [(1, 2), (2, 1), (2, 3)] {
        let mut rig = Rig::new();
        rig.buy(1, "old", from.into());
        pass_symbol(&mut rig, from, home);
        rig.buy(1, "new", 4);
        rig.expect(1, &["clOrdId=old", "ExecutionReportRestated", "clOrdId=new instrument=4"]);
        let instrument = 4.into();
        for id in ["old", "new"] {
            let [replaced, first, second] = [2, 3, 4].map(|n| format!("{id}{n}"));
            rig.send(1, |head| j::OrderStatusRequest {
                head,
                instrument,
                cl_ord_id: name(id),
                ..Message::ZERO
            });
            rig.send(1, |head| j::ReplaceOrder {
                instrument,
                ..replace(head, &replaced, id, Side::Buy, "4", "10")
            });
            for id in [first, second] {
                rig.send(1, |head| j::CancelOrder {
                    instrument,
                    ..cancel(head, &id, &replaced, Side::Buy)
                });
            }
            rig.expect(
                1,
                &[
                    "ExecutionReportStatus",
                    "ExecutionReportReplaced",
                    "ExecutionReportCanceled",
                    "reason=TooLateToCancel",
                ],
            );
        }
        rig.send(1, |head| j::CancelOrder { instrument, ..cancel(head, "x", "none", Side::Buy) });
        rig.expect(1, &["CancelReject reason=UnknownOrder"]);
    }
}
