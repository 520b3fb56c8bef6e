//! Cases of stops, trailing stops and cascades.

use super::*;
use oe::ExecutionReportRestated as Triggered;

pub(super) fn cascade(rig: &mut Rig, Roles { maker, taker, book, .. }: Roles) {
    let orders = rig.size.orders();
    let take = buy(book, 1, PRICE_MAX);
    rig.enter(maker, sell(book, 1, MID)).enter_many(maker, |n| sell(book, 1, MID + 1 + n));
    rig.enter_many(taker, |n| take.stop(MID + 1 + n));
    rig.case("stop").enter(taker, take.stop(MID + 1));
    let cancel = cancel_of_last(rig);
    rig.case("stop").send(taker, cancel).expect::<Canceled>(1);
    rig.case("trade beside stops").enter(taker, take).expect::<Fill>(2);
    rig.case("stop cascade").enter(taker, take).expect::<Triggered>(orders);
}

pub(super) fn trailing(rig: &mut Rig, Roles { maker, taker, book, .. }: Roles) {
    let orders = rig.size.orders();
    let take = buy(book, 1, PRICE_MAX);
    // Every other distance is in basis points.
    let trailing = |n: u32| {
        let unit = [Conditions::EMPTY, Conditions::TRAILING_BPS][n as usize % 2];
        sell(book, 1, 1).stop(100 + n).unpriced(OrdType::Stop).with(Conditions::TRAILING).with(unit)
    };
    rig.enter_many(maker, trailing);
    rig.case("trailing stop").enter(maker, trailing(orders / 4 * 2));
    let cancel = cancel_of_last(rig);
    for (name, price) in [("new high", MID + 2), ("no new high", MID + 1)] {
        rig.enter(maker, sell(book, 1, price));
        rig.case(&format!("{name} beside trailing stops")).enter(taker, take).expect::<Fill>(2);
    }
    rig.case("trailing stop").send(maker, cancel).expect::<Canceled>(1);
    rig.enter(maker, trailing(0)).enter(maker, sell(book, 1, MID + 3));
    rig.case("new high joins trailing stops").enter(taker, take).expect::<Fill>(2);

    let stops = orders.div_ceil(30);
    rig.enter(maker, sell(book, 1, MID + 4));
    for n in 0..stops {
        rig.enter(maker, sell(book, 1, MID + 5 + n));
        rig.enter(taker, take.stop(MID + 5).with(Conditions::BY_QUOTE));
    }
    rig.case("triggers stops by quote beside trailing stops").enter(taker, take);
    rig.expect::<Triggered>(stops);
    rig.case("trailing stops").send(maker, mass_cancel(MassActionScope::Session, book));
    rig.expect::<Canceled>(orders + 1);

    rig.enter_many(maker, trailing);
    rig.enter(taker, buy(book, 1, 1));
    // Each finds no bid, and is restated again when its rest enters the book.
    rig.case("triggers trailing stops").enter(maker, sell(book, 1, 1));
    rig.expect::<Triggered>(2 * orders);
}
