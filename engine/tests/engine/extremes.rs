//! Extreme values in every number that a client or an operator controls, with definitions between
//! the orders. Tests have overflow checks, so a wrapped integer is a panic too.

use crate::common::commands::{
    conn, disconnected, head, list_entry, logon, mass_quote, name, order_list, slot_of,
};
use crate::common::{MORNING, NS_PER_S, limits, newest_rules, reference_data, session};
use crate::oracle::commands::text;
use crate::oracle::random::Random;
use crate::oracle::setup::boolean;
use engine::state::indices::SessionIndex;
use engine::state::market::instrument::Instrument;
use engine::{Commands, Engine, Event, ReferenceData, Step};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::*;
use testkit::tier::cases;

const WIDE: [i64; 14] = [
    i64::MIN + 1,
    -100_000_000,
    -1,
    0,
    1,
    2,
    3,
    100_000_000,
    1 << 31,
    1 << 33,
    1 << 48,
    i64::MAX / 4,
    i64::MAX / 2,
    i64::MAX,
];
const NARROW: [u32; 8] = [0, 1, 2, 9999, 10_000, 1 << 30, 1 << 31, u32::MAX];

#[test]
fn extreme_values_and_redefinitions_neither_panic_nor_wrap() {
    let (mut trades, mut failed) = (0, Vec::new());
    for seed in 1..=cases(2000) {
        match std::panic::catch_unwind(|| Play::run(seed)) {
            Ok(traded) => trades += traded,
            Err(_) => failed.push(seed),
        }
    }
    assert!(failed.is_empty(), "seeds {failed:?}");
    assert!(trades > cases(10_000), "only {trades} trades");
}

struct Play {
    engine: Engine,
    data: ReferenceData,
    random: Random,
    now: u64,
    last_trade: u64,
}

impl Play {
    /// Returns the number of trades.
    fn run(seed: u64) -> u64 {
        let sessions =
            [1, 2, 3].map(|n| j::SessionDefine { firm: n.min(2).into(), ..session(n, false, 0) });
        let mut play = Self {
            engine: Engine::new(limits()),
            data: reference_data(&sessions),
            random: Random(seed),
            now: MORNING,
            last_trade: 0,
        };
        play.data.instruments.clear();
        play.send(&slot_of(&newest_rules()));
        while play.data.instruments.is_empty() {
            play.redefine();
        }
        for count in 1..=1000 {
            play.now +=
                play.random.weighted(&[(500, 0), (20, NS_PER_S), (1, 400 * 86_400 * NS_PER_S)]);
            let command =
                if play.random.chance(100) { play.operator_command() } else { play.request() };
            play.send(&command);
            if play.random.chance(30) {
                play.redefine();
            }
            if count % 250 == 0 {
                let mut snapshot = Vec::new();
                play.engine.save(&mut |bytes| snapshot.extend_from_slice(bytes));
                play.engine = Engine::restore(limits(), &snapshot).unwrap();
                assert!(play.engine.risk().sums_to_zero());
            }
        }
        play.last_trade
    }

    fn send(&mut self, slot: &[u8]) {
        let (seq, mut events) = (self.engine.seq() + 1, Vec::new());
        self.engine.begin_batch(seq, self.now);
        assert_eq!(self.engine.step(&mut events), Step::Done);
        assert_eq!(self.engine.apply(seq, slot, &mut events), Step::Done);
        self.engine.end_batch(1, &mut events);
        for trade in events.iter().filter_map(Event::get::<oe::ExecutionReportTrade>) {
            assert!(trade.last_qty.get() > 0 && trade.leaves_qty.get() >= 0, "{trade}");
            self.last_trade = trade.trade_id.get();
        }
    }

    fn wide(&mut self) -> Decimal8 {
        Decimal8::new(self.random.pick(&WIDE))
    }

    /// Mostly 0, which switches a setting off.
    fn rare(&mut self) -> Decimal8 {
        if self.random.chance(150) { self.wide() } else { Decimal8::new(0) }
    }

    fn narrow(&mut self) -> u32 {
        if self.random.chance(200) { self.random.pick(&NARROW) } else { 0 }
    }

    /// Changes the reference data as a start does, if its checks accept the change.
    fn redefine(&mut self) {
        while self.engine.has_backlog() {
            self.send(&slot_of(&j::Tick::ZERO));
        }
        let mut data = self.data.clone();
        let (tick, lot) = (self.random.pick(&WIDE[3..]), self.random.pick(&WIDE[3..]));
        let is_settled =
            data.instruments.first().map_or(self.random.chance(500), |i| i.base[0] != 0);
        data.instruments = vec![j::InstrumentDefine {
            symbol: text("ACME"),
            tick_size: Decimal8::new(tick),
            lot_size: Decimal8::new(lot),
            quantity_max: Decimal8::new(lot.saturating_mul(self.random.pick(&[
                3,
                i64::MAX / 1000,
                i64::MAX / 16,
            ]))),
            price_max: Decimal8::new(tick.saturating_mul(self.random.pick(&[
                -1,
                0,
                1,
                3,
                1000,
                1000,
                1 << 30,
            ]))),
            notional_max: self.rare(),
            notional_min: self.rare(),
            reference_price: self.rare(),
            base: text(if is_settled { "A" } else { "" }),
            quote: text(if is_settled { "B" } else { "" }),
            static_band_bps: self.narrow().into(),
            dynamic_band_bps: self.narrow().into(),
            collar_bps: self.narrow().into(),
            protection_bps: self.narrow().into(),
            volatility_auction_ms: self.narrow().into(),
            indicative_ms: self.narrow().into(),
            top_order_percent: (self.narrow() as u16).into(),
            minimum_lots: self.narrow().into(),
            ticks_below: self.narrow().into(),
            allocation: self.random.pick(&Allocation::ALL).into(),
            band_action: self.random.pick(&BandAction::ALL).into(),
            phase: Phase::Continuous.into(),
            ..Message::ZERO
        }];
        data.venue = j::VenueDefine {
            orders_max: self.random.pick(&[16, 1000]).into(),
            pages_max: self.random.pick(&[4, 1000]).into(),
            fills_max: self.random.pick(&[1, 50]).into(),
            iceberg_slices_max: self.narrow().into(),
            trailing_stops_max: self.narrow().into(),
            reserve_percent: self.narrow().into(),
            slice_steps: self.narrow().into(),
            heartbeat_max_s: u32::MAX.into(),
            dead_man_max_ms: u32::MAX.into(),
            ..data.venue
        };
        let session = &mut data.sessions[self.random.between(0, 2) as usize];
        (session.user, session.grace_ms) = (self.narrow().into(), self.narrow().into());
        session.firm = self.random.pick(&[1, 2]).into();
        session.self_trade_scope = self.random.pick(&SelfTradeScope::ALL).into();
        if let Ok(slots) = data.difference(&self.engine) {
            let last_trade = self.last_trade;
            Commands::new(&slots).for_each(|slot| self.send(slot));
            let listed = self.engine.instruments().first().map(|i| (i.tick_size, i.lot_size));
            assert!(
                listed == Some((tick, lot)) || self.last_trade != last_trade,
                "an accepted definition was ignored"
            );
            self.data = data;
        }
    }

    fn operator_command(&mut self) -> Vec<u8> {
        let (account, firm) =
            (text(self.random.pick(&["ACCOUNT1", "ACCOUNT2"])), self.random.pick(&[1, 2]).into());
        let (time, phase) =
            ((self.wide().get() as u64).into(), self.random.pick(&Phase::ALL).into());
        let ppm =
            [0, 1].map(|_| self.random.pick(&[i32::MIN, -100_000, 0, 100_000, i32::MAX]).into());
        match self.random.between(0, 17) {
            0 => slot_of(&j::PhaseSet { phase, instrument: self.narrow().into(), ..Message::ZERO }),
            1..5 => slot_of(&j::PhaseSet { phase: Phase::Continuous.into(), ..Message::ZERO }),
            5 => slot_of(&j::ReferencePriceSet {
                instrument: 1.into(),
                price: Decimal8::new(self.price()),
                ..Message::ZERO
            }),
            6 | 7 => slot_of(&j::Transfer {
                account,
                firm,
                asset: text(self.random.pick(&["A", "B"])),
                amount: self.wide(),
                ..Message::ZERO
            }),
            8 | 9 => slot_of(&j::TradeBust {
                trade_id: (self.random.between(0, self.last_trade as i64) as u64).into(),
                ..Message::ZERO
            }),
            10 => slot_of(&j::FeesDefine {
                tier: self.narrow().into(),
                volume_min: self.rare(),
                maker_ppm: ppm[0],
                taker_ppm: ppm[1],
                ..Message::ZERO
            }),
            11 => slot_of(&j::AccountDefine {
                account,
                firm,
                funded: boolean(self.random.chance(300)),
                open_orders_max: self.narrow().into(),
                open_notional_max: self.rare(),
                position_max: self.rare(),
                ..Message::ZERO
            }),
            12 => slot_of(&j::ScheduleDefine {
                line: self.narrow().into(),
                time_ns: time,
                phase,
                active: boolean(true),
                ..Message::ZERO
            }),
            13 => slot_of(&j::DayEndSet { time, ..Message::ZERO }),
            14 => slot_of(&j::QuoteProtectionDefine {
                comp_id: text("CLIENT1"),
                notional_max: self.wide(),
                window_ms: self.narrow().into(),
                ..Message::ZERO
            }),
            15 => slot_of(&j::PermissionsDefine {
                firm,
                page: self.narrow().into(),
                all_instruments: boolean(true),
                ..Message::ZERO
            }),
            _ => slot_of(&j::Tick::ZERO),
        }
    }

    fn instrument(&self) -> Instrument {
        self.engine.instruments()[0]
    }

    fn price(&mut self) -> i64 {
        let i = self.instrument();
        let ticks = self.random.pick(&[1, 2, i.ticks_max / 2, i.ticks_max - 1, i.ticks_max]);
        if self.random.chance(50) {
            self.wide().get()
        } else {
            i.price(ticks.clamp(1, i.ticks_max))
        }
    }

    fn qty(&mut self) -> i64 {
        let i = self.instrument();
        let most = i.quantity_max / i.lot_size;
        if self.random.chance(50) {
            self.wide().get()
        } else {
            i.qty(self.random.pick(&[1, most / 2, most, most]))
        }
    }

    fn order(&mut self, head: CommandHead) -> j::NewOrder {
        let ord_type =
            if self.random.chance(500) { OrdType::Limit } else { self.random.pick(&OrdType::ALL) };
        let time_in_force = if self.random.chance(700) {
            TimeInForce::GoodTillCancel
        } else {
            self.random.pick(&TimeInForce::ALL)
        };
        let has_price =
            matches!(ord_type, OrdType::Limit | OrdType::StopLimit | OrdType::LimitIfTouched);
        let has_stop =
            !matches!(ord_type, OrdType::Limit | OrdType::Market | OrdType::MarketToLimit);
        let conditions = if self.random.chance(500) {
            0
        } else {
            self.random.pick(&[1, 2, 4, 8, 16, 16, 32, 32, 96, 128])
        };
        let stop = if conditions == 96 {
            self.random.pick(&[1, 9999]) * 100_000_000
        } else {
            self.price()
        };
        j::NewOrder {
            head,
            cl_ord_id: name(&self.random.next().to_string()),
            instrument: 1.into(),
            side: self.random.pick(&Side::ALL).into(),
            ord_type: ord_type.into(),
            time_in_force: time_in_force.into(),
            price: Decimal8Null::new(has_price.then(|| self.price())),
            stop_px: Decimal8Null::new(has_stop.then_some(stop)),
            order_qty: Decimal8::new(self.qty()),
            display_qty: Decimal8Null::new(self.random.chance(100).then(|| self.qty())),
            min_qty: Decimal8Null::new(self.random.chance(50).then(|| self.qty())),
            expire_time: if time_in_force == TimeInForce::GoodTillDate {
                self.random.pick(&[self.now + 1, u64::MAX])
            } else {
                0
            }
            .into(),
            conditions: Conditions(conditions),
            self_trade: self.random.pick(&SelfTrade::ALL).into(),
            ..Message::ZERO
        }
    }

    fn request(&mut self) -> Vec<u8> {
        let at = SessionIndex(self.random.between(0, 2) as u32);
        let s = &self.engine.sessions()[at.place()];
        let head = head(at.number(), conn(at.0 as u16, 1), s.next_in);
        if s.bound.is_none() {
            return slot_of(&j::Logon {
                dead_man_ms: self.narrow().into(),
                cancel_on_disconnect: boolean(true),
                ..logon(head, self.random.pick(&NARROW))
            });
        }
        let (new, number) = (self.order(head), (self.wide().get() as u64).into());
        let open: Vec<_> = self.engine.orders_of(at).map(|(order, _)| *order).collect();
        match self.random.between(0, 199) {
            0 => slot_of(&disconnected(head)),
            1 => slot_of(&j::ResendRequest { head, begin_seq_no: 1.into(), end_seq_no: number }),
            2 => slot_of(&j::SequenceReset { head, new_seq_no: number, ..Message::ZERO }),
            3 => slot_of(&j::Heartbeat { head: CommandHead { msg_seq_num: number, ..head } }),
            4..8 => slot_of(&j::AccountRequest {
                head,
                part: self.random.pick(&AccountPart::ALL).into(),
                ..Message::ZERO
            }),
            8 => slot_of(&j::OrderMassStatusRequest {
                head,
                instrument: self.narrow().into(),
                ..Message::ZERO
            }),
            9 => slot_of(&j::QuoteCancel {
                head,
                instrument: self.narrow().into(),
                quote_id: number,
            }),
            10..13 => slot_of(&j::MassAction {
                head,
                instrument: self.narrow().into(),
                action: MassActionType::Cancel.into(),
                scope: self.random.pick(&MassActionScope::ALL).into(),
                ..Message::ZERO
            }),
            13..25 => {
                let quote = j::MassQuoteQuotes {
                    instrument: self.narrow().max(1).into(),
                    bid_price: new.price,
                    bid_qty: new.order_qty,
                    offer_price: Decimal8Null::new(Some(self.price())),
                    offer_qty: Decimal8::new(self.qty()),
                };
                mass_quote(
                    &j::MassQuote {
                        head,
                        quote_id: self.random.next().into(),
                        ..zerocopy::FromZeros::new_zeroed()
                    },
                    &[quote],
                )
            }
            25..65 => {
                let other =
                    j::NewOrder { side: new.side, order_qty: new.order_qty, ..self.order(head) };
                let list = j::NewOrderList {
                    head,
                    instrument: 1.into(),
                    list_type: self.random.pick(&ListType::ALL).into(),
                    ..zerocopy::FromZeros::new_zeroed()
                };
                order_list(&list, &[list_entry(&new), list_entry(&other)])
            }
            65..95 if !open.is_empty() => {
                let (
                    old,
                    j::NewOrder {
                        cl_ord_id,
                        instrument,
                        price,
                        order_qty,
                        stop_px,
                        display_qty,
                        ..
                    },
                ) = (self.random.pick(&open), new);
                slot_of(&j::ReplaceOrder {
                    head,
                    cl_ord_id,
                    instrument,
                    price,
                    order_qty,
                    stop_px,
                    display_qty,
                    order_id: old.id.0.into(),
                    side: old.side.into(),
                    ord_type: old.ord_type.into(),
                    time_in_force: old.time_in_force.into(),
                    ..Message::ZERO
                })
            }
            _ => slot_of(&new),
        }
    }
}
