//! Long work in slices (docs/rulebook.md §11), with slices so short that most work needs several.

use crate::agree::{answers_last, engine_state};
use crate::common::commands::{conn, head, logon, order, slot_of};
use crate::common::watch::Watch;
use crate::common::{Narrow, Rig, limits, session};
use crate::oracle::commands::Generator;
use crate::oracle::random::Random;
use crate::oracle::setup::MORNING;
use crate::oracle::{Command, Oracle, Output};
use engine::state::indices::SessionIndex;
use engine::state::orders::table::Slot;
use engine::{Engine, Event, Limits, Sink, Step};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{AccountPart, MassActionScope, MassActionType, Side, TimeInForce};
use std::collections::BTreeSet;
use testkit::allocations;
use testkit::tier::cases;
use zerocopy::IntoBytes;

/// The command, with slices of this many steps if it defines the venue.
fn sliced(command: Command, steps: u32) -> Vec<u8> {
    match command {
        Command::Venue(venue) => slot_of(&j::VenueDefine { slice_steps: steps.into(), ..venue }),
        other => other.slot(),
    }
}

/// Applies a batch of one command. `drain` makes room in the sink.
fn apply<S: Sink>(
    engine: &mut Engine,
    time: u64,
    slot: &[u8],
    sink: &mut S,
    mut drain: impl FnMut(&mut S),
) {
    let seq = engine.seq() + 1;
    let mut finish = |engine: &mut Engine, sink: &mut S| {
        while engine.step(sink) == Step::More {
            drain(sink);
        }
        drain(sink);
    };
    engine.begin_batch(seq, time);
    finish(engine, sink);
    let _ = engine.apply(seq, slot, sink);
    finish(engine, sink);
    engine.end_batch(1, sink);
    drain(sink);
}

/// If nothing else arrives meanwhile, slices change no event.
#[test]
fn work_in_slices_agrees_with_the_oracle() {
    let tick = Command::Tick(j::Tick::ZERO);
    let mut compared = 0;
    for seed in 1..=cases(300) {
        let (mut generator, definitions) = Generator::new(seed);
        let (mut engine, mut oracle) = (Engine::new(limits()), Oracle::new(64));
        let mut definitions = definitions.into_iter().map(|command| (MORNING, command));
        for _ in 0..1000 {
            let (time, command) = definitions.next().unwrap_or_else(|| generator.next(&oracle));
            // Separate timers, and the entries of a mass quote, take turns with each other's work.
            let steps =
                if matches!(command, Command::MassQuote(_)) { 0 } else { 1 + seed as u32 % 3 };
            for (command, steps) in [(tick, 0), (command, steps)] {
                if let Some(venue) = oracle.venue {
                    apply(
                        &mut engine,
                        oracle.now,
                        &sliced(Command::Venue(venue), steps),
                        &mut Vec::new(),
                        |_| {},
                    );
                }
                let mut events = Vec::new();
                apply(&mut engine, time, &command.slot(), &mut events, |_| {});
                compared += u64::from(engine.has_backlog());
                let is_sliced = engine.has_backlog();
                while engine.has_backlog() {
                    apply(&mut engine, time, &tick.slot(), &mut events, |_| {});
                }
                let reported = answers_last(events.iter().filter_map(Output::of).collect());
                let expected = answers_last(oracle.apply(time, &command));
                assert_eq!(reported, expected, "seed {seed}: {command:?}");
                assert!(!is_sliced || engine_state(&engine) == oracle.state(), "seed {seed}");
            }
        }
    }
    assert!(compared > cases(1000), "only {compared} commands needed a second slice");
}

/// An engine, and a replica with the smallest sink that restarts from snapshots in mid-work.
struct Interleaved {
    engine: Engine,
    replica: Engine,
    watch: Watch,
    /// OrderIDs that a mass cancel or a timer has hit.
    dead: BTreeSet<u64>,
    /// Sequences of postponed commands.
    pending: BTreeSet<u64>,
    resumed: Option<u64>,
    trades_beside_backlog: u64,
}

impl Interleaved {
    fn send(&mut self, time: u64, slot: &[u8]) {
        let hit = self.hit_by(time, slot);
        let had_backlog = self.engine.has_backlog();
        let (mut events, mut same) = (Vec::with_capacity(4096), Vec::new());
        let before = allocations::count();
        apply(&mut self.engine, time, slot, &mut events, |_| {});
        assert!(!had_backlog || allocations::count() == before, "it has allocated");
        apply(&mut self.replica, time, slot, &mut Narrow::new(), |sink| {
            same.append(&mut sink.events)
        });
        assert!(events.as_bytes() == same.as_bytes(), "the replica has other events");
        self.watch.see(&events);
        self.watch.check(&self.engine);
        events.iter().for_each(|event| self.see(event, had_backlog));
        self.dead.extend(hit);
        assert_eq!(self.resumed, None);
        if !self.engine.has_backlog() {
            assert_eq!(self.pending, BTreeSet::new());
            let open = |id: &u64| {
                self.engine.books().find(engine::state::orders::table::OrderId(*id)).is_some()
            };
            assert!(!std::mem::take(&mut self.dead).iter().any(open), "a dead order is left");
        } else if self.engine.seq().is_multiple_of(5) {
            assert_eq!(self.replica.state_hash(), self.engine.state_hash());
            let mut snapshot = Vec::new();
            self.replica.save(&mut |bytes| snapshot.extend_from_slice(bytes));
            self.replica =
                Engine::restore(Limits { hash_seed: time, ..limits() }, &snapshot).unwrap();
        }
    }

    fn see(&mut self, event: &Event, had_backlog: bool) {
        if let Some(trade) = event.get::<oe::ExecutionReportTrade>() {
            assert!(!self.dead.contains(&trade.order_id.get()), "a dead order has traded");
            self.trades_beside_backlog += u64::from(had_backlog);
        } else if let Some(m) = event.get::<j::Postponed>() {
            assert_eq!(self.resumed.take().unwrap_or(event.head.seq.get()), m.seq.get());
            assert!(self.pending.insert(m.seq.get()));
        } else if let Some(m) = event.get::<j::Resumed>() {
            assert!(
                self.pending.remove(&m.seq.get()) && self.resumed.replace(m.seq.get()).is_none()
            );
        } else if let Some(m) = event.get::<j::Completed>() {
            assert_eq!(self.resumed.take(), Some(m.seq.get()));
        }
    }

    /// The open orders that expire by this time, or that this command cancels for a session.
    fn hit_by(&self, time: u64, slot: &[u8]) -> Vec<u64> {
        let engine = &self.engine;
        let live =
            (0..engine.books().used_slots()).map(Slot).filter(|slot| engine.books().lives(*slot));
        let day_ends = (engine.now() + 1..=time).contains(&engine.day_ends());
        let expired = live.map(|slot| engine.order(slot)).filter(|order| {
            (1..=time).contains(&order.expire_time)
                || day_ends && order.time_in_force == TimeInForce::Day
        });
        let mut hit: Vec<u64> = expired.map(|order| order.id.0).collect();
        if let Ok((m, ..)) = j::MassAction::decode(slot)
            && (m.scope, m.action)
                == (MassActionScope::Session.into(), MassActionType::Cancel.into())
            && let Some(session) = SessionIndex::from_number(m.head.session.get())
        {
            let orders = engine.orders_of(session).map(|(order, _)| order);
            let meant = orders.filter(|order| {
                [0, order.instrument.number()].contains(&m.instrument.get())
                    && [0, order.side.code()].contains(&m.side)
            });
            hit.extend(meant.map(|order| order.id.0));
        }
        hit
    }
}

/// Requests that the oracle's generator sends rarely or never.
fn long_request(generator: &mut Generator, random: &mut Random, at: usize) -> Vec<u8> {
    let (head, instrument) = (generator.head(at), random.pick(&[0, 1, 2, 3]).into());
    match random.between(0, 5) {
        0 => slot_of(&j::OrderMassStatusRequest { head, instrument, ..Message::ZERO }),
        1 => slot_of(&j::AccountRequest {
            head,
            part: random.pick(&AccountPart::ALL).into(),
            ..Message::ZERO
        }),
        2 => slot_of(&j::InstrumentListRequest { head, ..Message::ZERO }),
        3 => slot_of(&j::TestRequest { head, ..Message::ZERO }),
        _ => slot_of(&j::MassAction { head, instrument, ..mass_cancel() }),
    }
}

fn mass_cancel() -> j::MassAction {
    j::MassAction {
        scope: MassActionScope::Session.into(),
        action: MassActionType::Cancel.into(),
        ..Message::ZERO
    }
}

#[test]
fn requests_between_slices_meet_no_dead_order_and_survive_a_snapshot() {
    let tick = slot_of(&j::Tick::ZERO);
    let mut trades = 0;
    for seed in 1..=cases(300) {
        println!("seed {seed}");
        let (mut generator, definitions) = Generator::new(seed);
        let (mut oracle, mut random) = (Oracle::new(64), Random(!seed));
        let (steps, ticks) = (random.pick(&[1, 2, 5]), random.pick(&[200, 600]));
        let mut play = Interleaved {
            engine: Engine::new(limits()),
            replica: Engine::new(limits()),
            watch: Watch::default(),
            dead: BTreeSet::new(),
            pending: BTreeSet::new(),
            resumed: None,
            trades_beside_backlog: 0,
        };
        let mut definitions = definitions.into_iter().map(|command| (MORNING, command));
        for _ in 0..1000 {
            let (time, command) = definitions.next().unwrap_or_else(|| generator.next(&oracle));
            oracle.apply(time, &command);
            play.send(time, &sliced(command, steps));
            if let Some(at) = command.session().filter(|_| random.chance(40)) {
                play.send(time, &long_request(&mut generator, &mut random, at));
            }
            if random.chance(ticks) {
                play.send(time, &tick);
            }
        }
        if seed.is_multiple_of(2) {
            play.send(oracle.now, &slot_of(&j::TermStarted { term: 2.into(), ..Message::ZERO }));
        }
        for slices in 0.. {
            if !play.engine.has_backlog() {
                break;
            }
            assert!(slices < 10_000, "the backlog does not end");
            play.send(oracle.now, &tick);
        }
        assert!(play.engine.risk().sums_to_zero());
        trades += play.trades_beside_backlog;
    }
    assert!(trades > cases(3000), "only {trades} trades beside a backlog");
}

#[test]
fn a_full_queue_rejects_one_session_and_loses_nothing() {
    let mut rig = Rig::new(limits(), &[session(1, false, 0), session(2, false, 0)]);
    rig.send(&j::VenueDefine { slice_steps: 1.into(), ..crate::common::venue() });
    let mut numbers = [0, 0];
    let mut next = |session: u32| {
        numbers[session as usize - 1] += 1;
        head(session, conn(session as u16, 1), numbers[session as usize - 1])
    };
    rig.send(&logon(next(1), 30));
    rig.send(&logon(next(2), 30));
    for name in ["a", "b", "c"] {
        rig.send(&order(next(1), name, Side::Buy, "1", "10"));
    }
    let mut events = rig.send(&j::MassAction { head: next(1), ..mass_cancel() });
    for n in 0..500 {
        events.extend(rig.send(&order(next(1), &format!("n{n}"), Side::Buy, "1", "9")));
    }
    events.extend(rig.send(&order(next(2), "other", Side::Sell, "1", "10")));
    while rig.engine.has_backlog() {
        events.extend(rig.send(&j::Tick::ZERO));
    }
    let rejects: Vec<_> = events.iter().filter_map(Event::get::<oe::BusinessReject>).collect();
    assert!(
        rejects.len() > 100
            && rejects.iter().all(|reject| reject.throttled == 1 && reject.ref_id[0] == b'n')
    );
    let open = |at| rig.engine.orders_of(SessionIndex(at)).count();
    assert_eq!((open(0), open(1)), (500 - rejects.len(), 1));
    rig.check_replay();
}
