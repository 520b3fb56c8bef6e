//! Orders spend one account in all partitions, under one set of limits and fees.

mod calls;
mod every_request;
mod reductions;
mod waiting;

use super::links::FAULTS;
use super::rig::Rig;
use super::routed::check_responses;
use super::transfers::text;
use super::venue::{TRADERS, Venue, boolean, routed_venue, session};
use crate::common::commands::{order, slot_of};
use crate::common::{self, DAY_END_NS};
use engine::Engine;
use engine::log::simulated::Faults;
use engine::state::partitions::funds::{BalanceKey, booked};
use engine::state::partitions::waiting::waited;
use engine_rig::partitions::script::{Script, mass_action};
use engine_rig::reports::{Output, comparable};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AccountPart, Decimal8, MassActionScope, MassActionType, Side};
use sbe_schemas::units::{NS_PER_DAY, NS_PER_S};
use std::collections::BTreeSet;

const ONE: i64 = 100_000_000;
const DEPOSITS: [(&str, i64); 2] = [("USD", 120), ("GOLD", 12)];

fn firm(orders: u32, notional: i64) -> j::FirmDefine {
    j::FirmDefine {
        firm: 1.into(),
        open_orders_max: orders.into(),
        open_notional_max: Decimal8::new(notional * ONE),
        ..Message::ZERO
    }
}

fn with_assets(define: j::InstrumentDefine) -> j::InstrumentDefine {
    j::InstrumentDefine { base: text("GOLD"), quote: text("USD"), ..define }
}

fn dollars_of_first_trader(engine: &Engine) -> BalanceKey {
    let account = engine.risk().find_account(1, &session(1).account).unwrap();
    BalanceKey { account, asset: engine.risk().money().find_asset(&text("USD")).unwrap() }
}

/// Moves dollars of the first trader to a partition.
fn place(rig: &mut Rig, partition: usize, dollars: i64) {
    let engine = rig.venue.engine(partition - 1);
    let balance = dollars_of_first_trader(engine).name(engine);
    let amount = sbe_schemas::Amount::from_mantissa((dollars * ONE).into()).wide();
    rig.venue.send(partition - 1, &j::FundsRecall { balance, amount, ..Message::ZERO });
    rig.venue.settle();
}

/// All instruments trade the same two assets, which partition 1 has at first.
fn funded(mut venue: Venue) -> Venue {
    for (at, host) in venue.hosts.iter_mut().enumerate() {
        for slot in &mut host.admin.definitions {
            if let Ok(define) = j::InstrumentDefine::read(slot) {
                *slot = slot_of(&with_assets(define));
            }
        }
        let sessions = host
            .admin
            .definitions
            .iter()
            .position(|slot| j::SessionDefine::read(slot).is_ok())
            .unwrap();
        let mut more = Vec::from(
            [1, 2].map(|firm| slot_of(&j::FirmDefine { firm: firm.into(), ..Message::ZERO })),
        );
        for j::SessionDefine { account, firm, .. } in (1..=TRADERS).map(session) {
            more.push(slot_of(&j::AccountDefine {
                account,
                firm,
                funded: boolean(true),
                ..Message::ZERO
            }));
            for (asset, amount) in DEPOSITS.iter().filter(|_| at == 0) {
                more.push(slot_of(&j::Transfer {
                    account,
                    firm,
                    asset: text(asset),
                    amount: Decimal8::new(amount * ONE),
                    initial: boolean(true),
                    ..Message::ZERO
                }));
            }
        }
        host.admin.definitions.splice(sessions..sessions, more);
    }
    venue
}

fn define_everywhere(venue: &mut Venue, command: &impl Message) {
    (0..venue.hosts.len()).for_each(|at| venue.send(at, command));
    venue.settle();
}

fn request_balances(venue: &mut Venue, session: u32, part: AccountPart) {
    let head = venue.next(0, session).unwrap();
    venue.send(
        0,
        &j::AccountRequest { head, request_id: text("b"), part: part.into(), ..Message::ZERO },
    );
}

/// Three days with one request at a time, changing limits, and fee tiers.
fn play_in_turn(count: u8, seed: u64) -> Vec<Output> {
    let mut venue = funded(routed_venue(count, seed, Faults::default()));
    let mut script = Script::new(seed);
    venue.settle();
    for tier in 0..8 {
        let ppm = (8000 - 1000 * tier as i32).into();
        define_everywhere(
            &mut venue,
            &j::FeesDefine {
                tier: tier.into(),
                volume_min: Decimal8::new(i64::from(tier) * 50 * ONE),
                maker_ppm: ppm,
                taker_ppm: ppm,
                ..Message::ZERO
            },
        );
    }
    // An exit that waits makes two updates of one.
    let has_lists = seed.is_multiple_of(2);
    if !has_lists {
        request_balances(&mut venue, 1, AccountPart::BalancesSubscribe);
        venue.settle();
    }
    for day in 1..=3 {
        for _ in 0..70 {
            match script.dice.below(20) {
                0 => define_everywhere(
                    &mut venue,
                    &firm(script.dice.below(14) as u32, script.dice.below(8) as i64 * 50),
                ),
                1 => request_balances(&mut venue, TRADERS, AccountPart::Balances),
                2..5 if has_lists => script.trade_at_market(&mut venue).unwrap(),
                _ => script.trade(&mut venue).unwrap(),
            }
            venue.settle();
        }
        // The partitions end their orders one after the other, and would expire them by slot.
        request_balances(&mut venue, 1, AccountPart::BalancesUnsubscribe);
        venue.settle();
        for session in 1..=TRADERS {
            let head = venue.next(0, session).unwrap();
            venue.send(
                0,
                &mass_action(
                    head,
                    &format!("m{day}"),
                    MassActionType::Cancel,
                    MassActionScope::Session,
                ),
            );
            venue.settle();
        }
        venue.now = (common::MORNING / NS_PER_DAY + day - 1) * NS_PER_DAY + DAY_END_NS + NS_PER_S;
        venue.run(3000);
        venue.settle();
    }
    (1..count.into()).for_each(|at| drop(venue.events(at)));
    Output::all(&venue.events(0))
}

#[test]
fn with_scarce_funds_three_partitions_report_the_same_as_one() {
    let mut reasons = BTreeSet::new();
    for seed in 0..testkit::tier::cases(100) {
        let [one, three] = [1, 3].map(|count| play_in_turn(count, seed));
        let [expected, found] = [&one, &three].map(|reports| comparable(reports));
        for (key, reports) in &expected {
            reports
                .iter()
                .zip(&found[key])
                .for_each(|(a, b)| assert_eq!(a, b, "seed {seed}: {key:?}"));
        }
        assert_eq!(one.len(), three.len(), "seed {seed}");
        reasons.extend(
            three.iter().map(|report| format!("{} {}", report.kind(), report.get("reason"))),
        );
    }
    for reason in ["InsufficientBalance", "FirmOpenOrders", "FirmOpenNotional"] {
        assert!(reasons.contains(&format!("ExecutionReportRejected {reason}")), "{reasons:?}");
    }
    assert!(reasons.contains("CancelReject InsufficientBalance"), "{reasons:?}");
}

fn open_orders_of_firm(venue: &Venue) -> u32 {
    (0..3)
        .filter_map(|at| {
            Some(venue.engine(at).risk().accounts().firms().first()?.party.open_orders)
        })
        .sum()
}

#[test]
fn money_and_limits_hold_and_each_request_has_one_response_through_cuts_and_crashes() {
    let mut waits = 0;
    for seed in 0..testkit::tier::cases(100) {
        let mut venue = funded(routed_venue(3, seed, FAULTS));
        let limits = j::VenueDefine { slice_steps: (seed as u32 % 2).into(), ..common::venue() };
        for host in &mut venue.hosts {
            let last = host.admin.definitions.len() - 1;
            host.admin.definitions.splice(last..last, [slot_of(&limits), slot_of(&firm(7, 300))]);
        }
        let mut script = Script::new(seed);
        for _ in 0..4000 {
            match script.dice.below(40) {
                0 | 1 => script.ask_venue(&mut venue),
                2..12 => script.trade(&mut venue),
                _ => None,
            };
            venue.disturb();
            venue.step();
            if venue.hosts.iter().all(|host| host.partition.is_live()) {
                assert!(open_orders_of_firm(&venue) <= 7, "seed {seed}");
            }
        }
        venue.settle();
        check_responses(&venue).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        for (name, deposit) in DEPOSITS {
            let [mut placed, mut owned] = [0; 2];
            for engine in (0..3).map(|at| venue.engine(at)) {
                let asset = engine.risk().money().find_asset(&text(name)).unwrap();
                for account in 0..engine.risk().accounts().count() {
                    let balance = engine.risk().money().balance(account, asset);
                    assert!(balance.available() >= 0, "seed {seed}");
                    placed += balance.total;
                    owned += booked(engine, account, asset).total;
                }
            }
            assert_eq!([placed, owned], [i128::from(3 * deposit * ONE); 2], "seed {seed}");
        }
        (1..3).for_each(|at| drop(venue.events(at)));
        waits += (0..3).map(|at| waited(venue.engine(at)).requests).sum::<u64>();
    }
    assert!(waits > 500, "{waits}");
}

#[test]
fn the_second_fetch_of_a_burst_covers_all_of_its_orders() {
    let mut rig = Rig::of(funded(routed_venue(2, 7, Faults::default())));
    place(&mut rig, 2, 120);
    for id in 0..50 {
        let head = rig.venue.next(0, 1).unwrap();
        rig.venue.send(0, &order(head, &id.to_string(), Side::Buy, "1", "1"));
    }
    rig.venue.settle();
    let engine = rig.venue.engine(0);
    let BalanceKey { account, asset } = dollars_of_first_trader(engine);
    let balance = engine.risk().money().balance(account, asset);
    assert_eq!([balance.total, balance.reserved], [i128::from(50 * ONE); 2]);
}
