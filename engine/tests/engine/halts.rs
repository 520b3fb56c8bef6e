//! Halts, suspensions, the schedule and the venue's block are separate facts.

use crate::common::{Rig, instruments, limits, newest_rules, session, venue};
use engine::{Engine, Step};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::Phase::{Closed, Continuous, Halted, PreOpen};
use sbe_schemas::types::{AdminResult, Boolean, MassActionScope, MassActionType, Phase};

#[test]
fn resuming_the_market_and_resuming_an_instrument_lift_one_halt_each() {
    let mut rig = Rig::new(limits(), &[]);
    rig.send(&phase(1, Halted));
    rig.send(&phase(0, Halted));
    let events = rig.send(&phase(2, Continuous));
    let response = events.iter().find_map(|event| event.get::<j::AdminAnswer>()).unwrap();
    assert_eq!(response.result, AdminResult::NotActive.into());
    rig.send(&phase(0, Continuous));
    assert_eq!(phases(&rig.engine), [Halted, Continuous]);
    rig.send(&phase(0, Halted));
    rig.send(&resume(1));
    assert_eq!(phases(&rig.engine), [Halted, Halted]);
    rig.send(&resume(0));
    assert_eq!(phases(&rig.engine), [Continuous, Continuous]);
    rig.check_replay();
}

#[test]
fn the_schedule_lifts_no_halt_and_decides_where_a_resumed_or_new_instrument_begins() {
    let mut rig = Rig::new(limits(), &[]);
    rig.send(&phase(1, Halted));
    for (of_halted, scheduled) in [(Closed, Closed), (Halted, PreOpen)] {
        rig.now += 2;
        let (time_ns, active) = (rig.now.into(), Boolean::True.into());
        rig.send(&j::ScheduleDefine { time_ns, phase: scheduled.into(), active, ..Message::ZERO });
        assert_eq!(phases(&rig.engine), [of_halted, scheduled]);
    }
    rig.send(&resume(1));
    rig.send(&phase(0, Halted));
    rig.send(&j::InstrumentDefine { symbol: fill_text(b"NEW").unwrap(), ..instruments()[0] });
    assert_eq!(rig.engine.instruments().last().unwrap().phase, Halted);
    rig.send(&resume(0));
    assert!(rig.engine.instruments().iter().all(|i| i.phase == PreOpen));
}

#[test]
fn a_close_that_a_halt_has_overtaken_also_holds_for_a_later_instrument() {
    let mut rig = Rig::new(limits(), &[]);
    rig.send(&phase(0, Halted));
    let replaces_phase = Boolean::True.into();
    rig.send(&j::PhaseUpdate { phase: Closed.into(), replaces_phase, ..Message::ZERO });
    rig.send(&resume(0));
    rig.send(&j::InstrumentDefine { symbol: fill_text(b"NEW").unwrap(), ..instruments()[0] });
    assert!(rig.engine.instruments().iter().all(|i| i.phase == Closed));
}

#[test]
fn the_block_of_the_venue_covers_later_sessions() {
    let mut rig = Rig::new(limits(), &[session(1, false, 0)]);
    rig.send(&everyone(MassActionType::Kill));
    let mut snapshot = Vec::new();
    rig.engine.save(&mut |piece| snapshot.extend(piece));
    rig.engine = Engine::restore(limits(), &snapshot).unwrap();
    rig.send(&session(2, false, 0));
    assert_eq!(blocked(&rig.engine), [true, true]);
    rig.send(&everyone(MassActionType::Unblock));
    assert_eq!(blocked(&rig.engine), [false, false]);
}

#[test]
fn a_block_and_a_halt_of_earlier_rules_are_lifted_as_before() {
    let mut engine = Engine::new(limits());
    apply(&mut engine, &j::RulesBegin { rules: 14.into(), ..newest_rules() });
    apply(&mut engine, &venue());
    instruments().iter().for_each(|instrument| apply(&mut engine, instrument));
    apply(&mut engine, &session(1, false, 0));
    apply(&mut engine, &everyone(MassActionType::Block));
    apply(&mut engine, &phase(0, Halted));
    apply(&mut engine, &newest_rules());
    assert_eq!((blocked(&engine), phases(&engine)), (vec![true], [Halted, Halted]));
    apply(&mut engine, &everyone(MassActionType::Unblock));
    apply(&mut engine, &phase(1, PreOpen));
    assert_eq!((blocked(&engine), phases(&engine)), (vec![false], [PreOpen, Halted]));
    apply(&mut engine, &resume(0));
    assert_eq!(phases(&engine), [PreOpen, Continuous]);
}

fn apply<M: Message>(engine: &mut Engine, command: &M) {
    let (seq, slot) = (engine.seq() + 1, crate::common::commands::slot_of(command));
    engine.begin_batch(seq, 1);
    assert_eq!(engine.apply(seq, &slot, &mut Vec::new()), Step::Done);
    engine.end_batch(1, &mut Vec::new());
}

fn phase(instrument: u32, phase: Phase) -> j::PhaseSet {
    j::PhaseSet { instrument: instrument.into(), phase: phase.into(), ..Message::ZERO }
}

fn resume(instrument: u32) -> j::PhaseUpdate {
    j::PhaseUpdate {
        instrument: instrument.into(),
        phase: Continuous.into(),
        lifts_halt: Boolean::True.into(),
        ..Message::ZERO
    }
}

fn everyone(action: MassActionType) -> j::MassAction {
    let scope = MassActionScope::Everyone.into();
    j::MassAction { action: action.into(), scope, ..Message::ZERO }
}

fn phases(engine: &Engine) -> [Phase; 2] {
    [0, 1].map(|at| engine.instruments()[at].phase)
}

fn blocked(engine: &Engine) -> Vec<bool> {
    engine.sessions().iter().map(|session| session.blocked().is_some()).collect()
}
