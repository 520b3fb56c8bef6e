//! Cases of phase changes, auctions and expiry, with their timers.

use super::*;
use Phase::{Closed, ClosingAuction, Continuous, Halted, OpeningAuction, PreOpen};
use sbe_schemas::types::BandAction;

pub(super) fn one_instrument(rig: &mut Rig, Roles { empty, .. }: Roles) {
    for (name, instrument) in [("empty book", empty), ("resting orders", BACKGROUND)] {
        for next in [Halted, ClosingAuction, Closed, PreOpen, OpeningAuction, Continuous] {
            rig.case(&format!("{next:?}, {name}")).operate(phase(instrument, next));
            rig.expect::<md::TradingStatus>(1);
        }
    }
    let time_ns = rig.now + SECOND;
    rig.case("one instrument").operate(command!(ScheduleDefine {
        instrument: empty,
        time_ns: time_ns,
        phase: Halted,
        active: Boolean::True,
    }));
    rig.case("timetable").wait(1).expect::<md::TradingStatus>(1);
    rig.operate(phase(empty, Continuous));
}

pub(super) fn all_instruments(rig: &mut Rig, Roles { book: instruments, .. }: Roles) {
    rig.case("OpeningAuction, all").operate(phase(0, OpeningAuction));
    rig.expect::<md::TradingStatus>(instruments);
    rig.case("indicative prices, all").wait(1);
    rig.linear_in(Instruments, "every instrument has a timer that is due");
    rig.case("Continuous, all").operate(phase(0, Continuous));
    rig.expect::<md::TradingStatus>(instruments);
    rig.case("Closed, all").operate(phase(0, Closed)).expect::<md::TradingStatus>(instruments);
    rig.operate(phase(0, Continuous));
}

pub(super) fn uncross(rig: &mut Rig, Roles { maker, taker, book, .. }: Roles) {
    let orders = rig.size.orders();
    rig.operate(phase(book, OpeningAuction));
    rig.enter_many(maker, |n| sell(book, 1, MID + n));
    rig.case("in an auction").enter(taker, buy(book, 1, MID)).expect::<Accepted>(1);
    rig.case("indicative price, one crossed price").wait(1).expect::<md::AuctionIndicative>(1);
    rig.enter(taker, buy(book, orders, PRICE_MAX));
    rig.case("indicative price, many crossed prices").wait(1).expect::<md::AuctionIndicative>(1);
    rig.linear_in(Orders, "every crossed price is a candidate");
    rig.case("indicative price, unchanged book").wait(1).expect::<md::AuctionIndicative>(0);
    rig.case("uncross").operate(phase(book, Continuous)).expect::<Fill>(2 * orders);

    rig.operate(phase(book, OpeningAuction));
    rig.enter_many(maker, |n| buy(book, 1, MID - n).valid(TimeInForce::AtTheOpening));
    rig.case("ends auction orders").operate(phase(book, Continuous)).expect::<Canceled>(orders);
}

pub(super) fn volatility_auction(rig: &mut Rig, Roles { maker, taker, book, .. }: Roles) {
    rig.operate(command!(InstrumentDefine {
        dynamic_band_bps: 100, band_action: BandAction::Auction, volatility_auction_ms: 500;
        ..instrument(book)
    }));
    rig.enter_many(maker, |n| sell(book, 1, MID + 200 + n));
    rig.case("with bands");
    rig.operate(command!(ReferencePriceSet { instrument: book, price: decimal(MID) }));
    rig.case("starts a volatility auction").enter(taker, buy(book, 1, MID + 200));
    rig.expect::<md::TradingStatus>(1);
    rig.case("end of a volatility auction").wait(1).expect::<Fill>(2);

    rig.operate(command!(InstrumentDefine { protection_bps: 1; ..instrument(book) }));
    rig.operate(command!(ReferencePriceSet { instrument: book, price: decimal(MID) }));
    rig.operate(phase(book, OpeningAuction));
    rig.enter(taker, buy(book, 1, MID + 201));
    rig.case("extends an auction").operate(phase(book, Continuous)).expect::<Fill>(0);
    rig.case("of all auctions").operate(command!(AuctionRulesDefine {}));
    rig.linear_in(Instruments, "every indicative price may change");
    rig.case("of every uncross").operate(command!(AuctionFeesDefine {}));
    rig.case("of an extended auction");
    rig.operate(command!(AuctionRelease { instrument: book, price: decimal(MID + 201) }))
        .expect::<Fill>(2);
}

pub(super) fn expiry(rig: &mut Rig, Roles { maker, book, .. }: Roles) {
    let orders = rig.size.orders();
    let now = rig.now;
    let offer = sell(book, 1, MID);
    rig.enter_many(maker, |_| offer.expiring(now + 3 * SECOND));
    rig.enter(maker, offer.expiring(now + 2 * SECOND));
    rig.case("nothing due").wait(1).expect::<Expired>(0);
    rig.case("one order expires").wait(1).expect::<Expired>(1);
    rig.case("many orders expire").wait(1).expect::<Expired>(orders);

    rig.enter_many(maker, |_| offer.valid(TimeInForce::Day));
    rig.case("today").operate(command!(DayEndSet { time: now + 4 * SECOND }));
    rig.case("end of day").wait(1).expect::<Expired>(orders);
    rig.linear_in(Orders, "any order may be a day order");
    rig.linear_in(Instruments, "any instrument may have a band that moves daily");
    rig.linear_in(Accounts, "every account gets a new fee tier");
}
