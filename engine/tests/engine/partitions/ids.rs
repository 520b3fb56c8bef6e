//! A partition's number changes its ids and nothing else, and a foreign instrument does not trade.

use super::venue::{boolean, direct_venue, partition, restored};
use crate::common::commands::{cancel, order, slot_of};
use crate::oracle::commands::Generator;
use crate::oracle::setup::MORNING;
use crate::oracle::{Command, Oracle};
use engine::log::simulated::Faults;
use engine::{Engine, Event, Limits, Step};
use sbe_schemas::header::Message;
use sbe_schemas::types::{BusinessRejectReason, CxlRejReason, EventKind, Phase, Side};
use sbe_schemas::{journal as j, market_data as md, order_entry as oe};
use testkit::tier::cases;
use zerocopy::little_endian::U64;

/// An engine that has all instruments, as the partition with this number.
struct Numbered {
    number: u8,
    engine: Engine,
}

impl Numbered {
    /// What the partition adds to OrderIDs, and to ExecIDs and trade ids.
    fn offsets(&self) -> [u64; 2] {
        [28, 49].map(|bits| u64::from(self.number - 1) << bits)
    }

    fn apply(&mut self, time: u64, mut command: Command) -> Vec<String> {
        let [of_orders, of_trades] = self.offsets();
        let shift = |id: &mut U64, by: u64| *id = (id.get() ^ if *id == 0 { 0 } else { by }).into();
        match &mut command {
            Command::Instrument(define) => define.partition = self.number,
            Command::Session(define) => define.is_direct = boolean(true),
            Command::CancelOrder(m) => shift(&mut m.order_id, of_orders),
            Command::ReplaceOrder(m) => shift(&mut m.order_id, of_orders),
            Command::OrderStatus(m) => shift(&mut m.order_id, of_orders),
            Command::TradeBust(m) => shift(&mut m.trade_id, of_trades),
            _ => {}
        }
        let mut events = self.apply_slot(time, &command.slot());
        if matches!(command, Command::RulesBegin(_)) {
            events.extend(self.apply_slot(time, &slot_of(&partition(self.number, 16))));
        }
        events.iter().map(|event| self.without_offsets(event)).collect()
    }

    fn apply_slot(&mut self, time: u64, slot: &[u8]) -> Vec<Event> {
        let (engine, mut events) = (&mut self.engine, Vec::new());
        engine.begin_batch(engine.seq() + 1, time);
        assert_eq!(engine.step(&mut events), Step::Done);
        assert_eq!(engine.apply(engine.seq(), slot, &mut events), Step::Done);
        engine.end_batch(1, &mut events);
        events
    }

    /// The event as text. Checksums are left out, because they cover OrderIDs.
    fn without_offsets(&self, event: &Event) -> String {
        let [of_orders, of_trades] = self.offsets();
        let field = |field: &str| {
            let (name, value) = field.split_once('=').unwrap_or((field, ""));
            let offset = match name.to_lowercase() {
                name if name.contains("checksum") || name == "partition" => return String::new(),
                name if name.ends_with("orderid") => of_orders,
                name if ["execid", "execrefid", "tradeid"].contains(&&*name) => of_trades,
                _ => return field.into(),
            };
            let id: u64 = value.parse().unwrap();
            format!("{name}={}", if id == 0 { 0 } else { id ^ offset })
        };
        let text = crate::fixtures::describe(event.message());
        format!("{:?} {:?}", event.head, Vec::from_iter(text.split_whitespace().map(field)))
    }
}

#[test]
fn the_same_script_differs_only_in_its_ids() {
    let mut trades = 0;
    for seed in 1..=cases(40) {
        let limits = Limits { finished_kept: 64, orders_max: 10_000, ..Limits::default() };
        let mut all = [1, 2, 16].map(|number| Numbered { number, engine: Engine::new(limits) });
        let ((mut generator, definitions), mut oracle) = (Generator::new(seed), Oracle::new(64));
        let mut definitions = definitions.into_iter().map(|command| (MORNING, command));
        for count in 0..1000 {
            let (time, command) = definitions.next().unwrap_or_else(|| generator.next(&oracle));
            oracle.apply(time, &command);
            let [first, second, last] = all.each_mut().map(|it| it.apply(time, command));
            assert_eq!([&second, &last], [&first; 2], "seed {seed}, {command:?}");
            if count % 250 == 249 {
                all.iter_mut().for_each(|it| it.engine = restored(&it.engine, limits));
            }
        }
        trades += all[0].engine.last_trade_id();
        assert!(all[2].engine.last_trade_id() < 1 << 53);
    }
    assert!(trades > 100);
}

#[test]
fn a_foreign_instrument_and_a_foreign_order_id_find_nothing() {
    let mut venue = direct_venue(2, 1, Faults::default());
    venue.settle();
    for (at, instrument) in [(0, 1), (1, 2), (1, 1)] {
        let head = venue.next(at, 1).unwrap();
        let new = order(head, &format!("a{instrument}"), Side::Buy, "1", "10");
        venue.send(at, &j::NewOrder { instrument: instrument.into(), ..new });
    }
    venue.send(1, &j::PhaseSet { phase: Phase::Halted.into(), ..Message::ZERO });
    venue.send(1, &j::PhaseSet { phase: Phase::Continuous.into(), ..Message::ZERO });
    venue.settle();
    let id_at = |at| venue.engine(at).resting(at).next().unwrap().0.id.0;
    assert_eq!([0, 1].map(id_at), [1 << 32, 1 << 32 | 1 << 28]);
    let request = cancel(venue.next(1, 1).unwrap(), "b", "", Side::Buy);
    venue.send(1, &j::CancelOrder { instrument: 2.into(), order_id: (1 << 32).into(), ..request });
    venue.settle();

    let events = venue.events(1);
    let rejected = events.iter().find_map(Event::get::<oe::BusinessReject>).unwrap();
    assert_eq!(
        (rejected.reason, &rejected.ref_id[..3]),
        (BusinessRejectReason::OtherPartition.code(), &b"a1\0"[..])
    );
    let rejected = events.iter().find_map(Event::get::<oe::CancelReject>).unwrap();
    assert_eq!(rejected.reason, CxlRejReason::UnknownOrder.into());
    assert_eq!(
        (venue.engine(1).open_orders(), venue.engine(1).instruments()[0].phase),
        (1, Phase::Closed)
    );
    let is_public = |event: &Event| event.kind() == Some(EventKind::Market);
    assert!(!events.iter().any(|event| is_public(event) && event.head.session.get() == 1));
    let mut definitions = events.iter().filter_map(Event::get::<md::InstrumentDefinition>);
    assert!(definitions.any(|it| it.instrument.get() == 1), "the gateways need its symbol");
}
