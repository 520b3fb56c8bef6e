//! Compares the fast and the general path on random instruments and limits. It needs no oracle, so
//! it reaches what the oracle lacks: negative prices with limits, tick tables, limits by instrument.

use crate::admin::{request, step};
use crate::common::commands::{cancel, conn, head, logon, order, replace, slot_of};
use crate::common::event_text::{lines_of, mantissa};
use crate::common::{Rig, limits, session};
use engine::Engine;
use engine::log::simulated::Dice;
use sbe_schemas::Amount;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    AdminResult, BandAction, Boolean, CommandHead, Conditions, Decimal8, Decimal8Null, OrdType,
    PartyRoles, Phase, Side, TimeInForce,
};
use testkit::tier::cases;
use zerocopy::IntoBytes;

/// Number of the instrument under test, after those of the rig.
const INSTRUMENT: u32 = 4;
const SESSIONS: u32 = 3;
/// Prices lie within so many ticks.
const SPAN: i64 = 120;

fn whole(value: i64) -> Decimal8 {
    Decimal8::new(value * mantissa("1"))
}

fn text<const N: usize>(text: &str) -> [u8; N] {
    fill_text(text.as_bytes()).unwrap()
}

fn instrument(ticks_below: i64) -> j::InstrumentDefine {
    j::InstrumentDefine {
        symbol: text("TEST"),
        tick_size: whole(1),
        lot_size: whole(1),
        quantity_max: whole(25),
        price_max: whole(SPAN - ticks_below),
        ticks_below: (ticks_below as u32).into(),
        volatility_auction_ms: 1.into(),
        phase: Phase::Continuous.into(),
        ..Message::ZERO
    }
}

/// Session `number` is of firm 1 or 2, and logged on.
fn rig(rules: u16) -> Rig {
    let define = |number: u32| j::SessionDefine {
        firm: (1 + number % 2).into(),
        ..session(number, false, 0)
    };
    let rules = j::RulesBegin { rules: u32::from(rules).into(), ..Message::ZERO };
    let mut rig = Rig::under(&rules, limits(), &Vec::from_iter((1..=SESSIONS).map(define)));
    for number in 1..=SESSIONS {
        rig.send(&logon(head(number, conn(number as u16, 1), 1), 3600));
    }
    rig
}

fn next_head(rig: &Rig, session: u32) -> CommandHead {
    head(session, conn(session as u16, 1), rig.engine.sessions()[session as usize - 1].next_in)
}

fn new_order(
    head: CommandHead,
    name: &str,
    side: Side,
    qty: i64,
    price: Option<i64>,
) -> j::NewOrder {
    j::NewOrder {
        instrument: INSTRUMENT.into(),
        ord_type: if price.is_some() { OrdType::Limit } else { OrdType::Market }.into(),
        price: Decimal8Null::new(price.map(|price| whole(price).get())),
        order_qty: whole(qty),
        ..order(head, name, side, "1", "1")
    }
}

/// Half of the time 0, which means no limit.
fn sometimes(dice: &mut Dice, most: u64) -> i64 {
    (dice.below(2) * (1 + dice.below(most))) as i64
}

/// Defines the instrument and the limits of a seed. Returns the lowest price.
fn define(rig: &mut Rig, seed: u64) -> i64 {
    let dice = &mut Dice(seed);
    let below = [0, 0, 1, SPAN / 2, SPAN - 5][dice.below(5) as usize];
    let mut d = j::InstrumentDefine {
        notional_max: whole(sometimes(dice, 2000)),
        notional_min: whole(sometimes(dice, 100) * dice.below(2) as i64),
        ..instrument(below)
    };
    if below == 0 {
        for bps in [
            &mut d.static_band_bps,
            &mut d.dynamic_band_bps,
            &mut d.collar_bps,
            &mut d.protection_bps,
        ] {
            bps.set(sometimes(dice, 6000) as u32);
        }
        d.band_action = [BandAction::Reject, BandAction::Auction][dice.below(2) as usize].into();
        (d.reference_price, d.base, d.quote) = (whole(SPAN / 2), text("BASE"), text("QUOTE"));
    }
    let mut steps = vec![step(&d)];
    if below == 0 && dice.below(2) == 0 {
        for (band, from, tick) in [(0, 0, 1), (1, 60, 2)] {
            let (from_price, tick_size) = (whole(from), whole(tick));
            steps.push(step(&j::TickBandDefine {
                symbol: d.symbol,
                from_price,
                tick_size,
                band,
                ..Message::ZERO
            }));
        }
    }
    for number in 1..=SESSIONS {
        let (firm, account) = ((1 + number % 2).into(), text(&format!("ACCOUNT{number}")));
        let [of_firm, own] = [(); 2].map(|()| {
            (
                (sometimes(dice, 12) as u32).into(),
                whole(sometimes(dice, 6000)),
                whole(sometimes(dice, 200)),
            )
        });
        let (open_orders_max, open_notional_max, position_max) = of_firm;
        steps.push(step(&j::FirmDefine {
            firm,
            open_orders_max,
            open_notional_max,
            position_max,
            ..Message::ZERO
        }));
        let (open_orders_max, open_notional_max, position_max) = own;
        let is_funded = below == 0 && dice.below(2) == 0;
        let funded = if is_funded { Boolean::True } else { Boolean::False }.into();
        steps.push(step(&j::AccountDefine {
            account,
            firm,
            open_orders_max,
            open_notional_max,
            position_max,
            funded,
            ..Message::ZERO
        }));
        for (asset, most) in [(d.base, 100), (d.quote, 8000)].into_iter().filter(|_| is_funded) {
            let amount = whole(1 + dice.below(most) as i64);
            steps.push(step(&j::Transfer { account, firm, asset, amount, ..Message::ZERO }));
        }
        if dice.below(6) == 0 {
            let position_max = Amount::from(whole(40)).wide();
            steps.push(step(&j::PositionLimitDefine {
                symbol: d.symbol,
                account,
                firm,
                position_max,
                ..Message::ZERO
            }));
        }
    }
    assert_eq!(request(rig, "define", 1, &steps), (AdminResult::Done, false), "seed {seed}");
    1 - below
}

/// Request number `n`. A cancel or replace names an earlier one, which may be another session's.
fn draw(dice: &mut Dice, rig: &Rig, n: u64, lowest: i64) -> Vec<u8> {
    let earlier = n.saturating_sub(u64::from(SESSIONS) * (1 + dice.below(4)));
    let (name, orig) = (n.to_string(), earlier.to_string());
    let head = next_head(rig, 1 + (n % u64::from(SESSIONS)) as u32);
    let side = Side::ALL[dice.below(2) as usize];
    let (qty, price) = (1 + dice.below(26) as i64, lowest + dice.below(SPAN as u64 + 1) as i64);
    let new = new_order(head, &name, side, qty, Some(price));
    let instrument = new.instrument;
    match dice.below(10) {
        0 => slot_of(&j::CancelOrder { instrument, ..cancel(head, &name, &orig, side) }),
        1 | 2 => {
            let (price, order_qty) = (new.price, new.order_qty);
            slot_of(&j::ReplaceOrder {
                instrument,
                price,
                order_qty,
                ..replace(head, &name, &orig, side, "1", "1")
            })
        }
        3 | 4 => slot_of(&new_order(head, &name, side, qty, None)),
        5 => slot_of(&j::NewOrder { time_in_force: TimeInForce::ImmediateOrCancel.into(), ..new }),
        6 => slot_of(&j::NewOrder { conditions: Conditions::POST_ONLY, ..new }),
        _ => slot_of(&new),
    }
}

#[test]
fn both_paths_agree_on_random_instruments_and_limits() {
    for seed in 1..=cases(2000) {
        let [mut fast, mut general] = [engine::log::RULES_VERSION; 2].map(rig);
        general.engine =
            std::mem::replace(&mut general.engine, Engine::new(limits())).without_short_ways();
        let [lowest, _] = [&mut fast, &mut general].map(|rig| define(rig, seed));
        let dice = &mut Dice(!seed);
        for n in 0..200 {
            let slot = draw(dice, &fast, n, lowest);
            let [events, expected] = [&mut fast, &mut general].map(|rig| {
                rig.now += 200_000;
                rig.send_slot(&slot)
            });
            assert!(events.as_bytes() == expected.as_bytes(), "seed {seed}, request {n}");
        }
        assert_eq!(fast.engine.state_hash(), general.engine.state_hash(), "seed {seed}");
    }
}

/// Whether a market buy of 20 trades with these offers of 10 each, under a `notional_max` of 1000.
fn passes_the_limit(rules: u16, offers: [i64; 2], has_parties: bool) -> bool {
    let mut rig = rig(rules);
    let define = instrument(SPAN - 10);
    rig.send(&define);
    for (name, price) in ["A", "B"].into_iter().zip(offers) {
        rig.send(&new_order(next_head(&rig, 1), name, Side::Sell, 10, Some(price)));
    }
    rig.send(&j::InstrumentDefine { notional_max: whole(1000), ..define });
    let mut buy = new_order(next_head(&rig, 2), "C", Side::Buy, 20, None);
    if has_parties {
        (buy.party_firm, buy.parties) = (1.into(), PartyRoles::EXECUTING_FIRM);
    }
    let events = rig.send(&buy);
    let first = &lines_of(&events)[0].0;
    assert!(["ok C", "rejected C NotionalTooLarge"].contains(&first.as_str()), "{first}");
    first == "ok C"
}

#[test]
fn a_market_buy_at_negative_prices_counts_at_its_largest_notional() {
    for has_parties in [false, true] {
        assert!(!passes_the_limit(16, [-100, -100], has_parties));
        assert!(!passes_the_limit(16, [-100, -1], has_parties));
        assert!(passes_the_limit(16, [-50, 5], has_parties));
    }
}

/// The programs of rules 13 and 14 had the fault only without Parties, that of rules 15 always.
#[test]
fn earlier_logs_replay_the_market_buys_that_passed_the_limit() {
    let passed =
        |rules| [false, true].map(|has_parties| passes_the_limit(rules, [-100, -100], has_parties));
    assert_eq!([13, 14, 15].map(passed), [[true, false], [true, false], [true, true]]);
}
