//! A market buy in a call whose collar rises above the funds in its partition.

use super::{ONE, define_everywhere, funded, place, with_assets};
use crate::common::commands::order;
use crate::partitions::rig::Rig;
use crate::partitions::venue::{instrument, routed_venue};
use engine::log::simulated::Faults;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Decimal8, Decimal8Null, OrdType, Phase, Side};

const IN_CALL: u32 = 4;

/// The market price is 20. Partition 1 has 23 of the buyer's dollars, and the offer is at 23.50.
fn expect_fill(static_band_bps: u32, steps_until_uncross: u32) {
    let mut rig = Rig::of(funded(routed_venue(2, 7, Faults::default())));
    let define = j::InstrumentDefine {
        reference_price: Decimal8::new(20 * ONE),
        static_band_bps: static_band_bps.into(),
        phase: Phase::PreOpen.into(),
        ..with_assets(instrument(IN_CALL as u8, 1))
    };
    define_everywhere(&mut rig.venue, &define);
    place(&mut rig, 2, 97);
    let instrument = IN_CALL.into();
    rig.send(1, |head| j::NewOrder {
        instrument,
        ord_type: OrdType::Market.into(),
        price: Decimal8Null::NULL,
        ..order(head, "market", Side::Buy, "1", "1")
    });
    rig.send(3, |head| j::NewOrder { instrument, ..order(head, "bid", Side::Buy, "2", "23") });
    let head = rig.venue.next(0, 3).unwrap();
    rig.venue.send(0, &j::NewOrder { instrument, ..order(head, "offer", Side::Sell, "2", "23.5") });
    rig.venue.run(steps_until_uncross);

    // Without a range, the first request extends the call.
    let open = j::PhaseSet { instrument, phase: Phase::Continuous.into(), ..Message::ZERO };
    rig.venue.send(0, &open);
    rig.venue.send(0, &open);
    rig.venue.settle();
    rig.expect(1, &["ExecutionReportNew", "ExecutionReportTrade lastPx=23.5"]);
}

#[test]
fn the_funds_for_the_whole_range_come_with_the_order() {
    expect_fill(2000, 0);
}

#[test]
fn without_a_range_they_follow_the_collar_within_a_second() {
    expect_fill(0, 1100);
}
