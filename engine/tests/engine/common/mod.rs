//! What the engine's tests share: a venue, commands, and checks that hold for every event.
//!
//! [`Rig`] is an engine that gets one command per batch. In every test, [`Watch`] also checks all
//! events: sequence numbers of sessions and feed have no gap, only the owner of an order receives
//! its reports, quantities add up, and the book built from the feed is the engine's.
//! Next: `event_text.rs` (events as the words of a script), and the crate `engine-rig`.
#![allow(dead_code, reason = "each test file takes the part it needs")]

pub(crate) mod event_text;
pub(crate) mod ledger;
pub(crate) mod watch;

pub(crate) use engine_rig::rings::{Narrow, Queue};
pub(crate) use engine_rig::{MORNING, commands};

use commands::slot_of;
use engine::log::RULES_VERSION;
use engine::{Commands, Engine, Event, Limits, ReferenceData, Step};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{CancelOnDisconnect, Decimal8, Phase, Protocol};
use watch::Watch;

pub(crate) const NS_PER_S: u64 = 1_000_000_000;
pub(crate) const DAY_END_NS: u64 = 17 * 3600 * NS_PER_S;

/// Symbol, tick, lot and largest quantity of the instruments 1, 2, …
pub(crate) const INSTRUMENTS: [(&str, &str, &str, &str); 3] = [
    ("ACME", "0.01", "1", "1000000"),
    ("BTC", "0.5", "0.001", "100"),
    ("FINE", "0.00000001", "1", "1000"),
];

/// Limits small enough for a script to reach each of them.
pub(crate) fn limits() -> Limits {
    Limits {
        sessions_max: 8,
        instruments_max: 4,
        orders_max: 1000,
        pages_max: 1000,
        accounts_max: 32,
        assets_max: 8,
        finished_kept: 64,
        parked_max: 100,
        hash_seed: 7,
    }
}

/// What a partition appends behind the first `TermStarted` of a new log.
pub(crate) fn newest_rules() -> j::RulesBegin {
    j::RulesBegin { rules: u32::from(RULES_VERSION).into(), ..j::RulesBegin::ZERO }
}

pub(crate) fn venue() -> j::VenueDefine {
    j::VenueDefine {
        day_end_ns: DAY_END_NS.into(),
        heartbeat_min_s: 5.into(),
        heartbeat_max_s: 3600.into(),
        dead_man_min_ms: 100.into(),
        dead_man_max_ms: 60_000.into(),
        ..j::VenueDefine::ZERO
    }
}

pub(crate) fn instruments() -> Vec<j::InstrumentDefine> {
    let define = |&(symbol, tick, lot, max): &(&str, &str, &str, &str)| j::InstrumentDefine {
        symbol: fill_text(symbol.as_bytes()).unwrap(),
        tick_size: Decimal8::new(event_text::mantissa(tick)),
        lot_size: Decimal8::new(event_text::mantissa(lot)),
        quantity_max: Decimal8::new(event_text::mantissa(max)),
        price_max: Decimal8::new(500_000 * event_text::mantissa(tick)),
        phase: Phase::Continuous.into(),
        ..j::InstrumentDefine::ZERO
    };
    INSTRUMENTS.iter().map(define).collect()
}

/// Definition of session 1, 2, … With `cancels`, its orders are cancelled `grace_ms` after a
/// disconnect.
pub(crate) fn session(number: u32, cancels: bool, grace_ms: u32) -> j::SessionDefine {
    let policy = if cancels { CancelOnDisconnect::Session } else { CancelOnDisconnect::No };
    j::SessionDefine {
        comp_id: fill_text(format!("CLIENT{number}").as_bytes()).unwrap(),
        account: fill_text(format!("ACCOUNT{number}").as_bytes()).unwrap(),
        user: (100 + number).into(),
        grace_ms: grace_ms.into(),
        protocol: Protocol::Fix44.into(),
        cancel_on_disconnect: policy.into(),
        ..j::SessionDefine::ZERO
    }
}

pub(crate) fn reference_data(sessions: &[j::SessionDefine]) -> ReferenceData {
    ReferenceData {
        venue: venue(),
        instruments: instruments(),
        sessions: sessions.to_vec(),
        ..ReferenceData::default()
    }
}

/// An engine that gets one command per batch, and a copy of all commands for the replay.
pub(crate) struct Rig {
    pub(crate) engine: Engine,
    pub(crate) now: u64,
    limits: Limits,
    log: Vec<(u64, Vec<u8>)>,
    watch: Watch,
}

impl Rig {
    /// The venue above with these sessions. Nobody is logged on.
    pub(crate) fn new(limits: Limits, sessions: &[j::SessionDefine]) -> Self {
        Self::under(&newest_rules(), limits, sessions)
    }

    /// The same under these rules.
    pub(crate) fn under(
        rules: &j::RulesBegin,
        limits: Limits,
        sessions: &[j::SessionDefine],
    ) -> Self {
        let watch = Watch::default();
        let mut rig =
            Self { engine: Engine::new(limits), now: MORNING, limits, log: Vec::new(), watch };
        rig.send(&j::TermStarted { term: 1.into(), ..j::TermStarted::ZERO });
        rig.send(rules);
        rig.send(&venue());
        for instrument in instruments() {
            rig.send(&instrument);
        }
        for session in sessions {
            rig.send(session);
        }
        rig
    }

    /// Applies a batch of one command and returns its events, without details.
    pub(crate) fn send<M: Message>(&mut self, message: &M) -> Vec<Event> {
        self.send_slot(&slot_of(message))
    }

    pub(crate) fn send_slot(&mut self, slot: &[u8]) -> Vec<Event> {
        let mut events = Vec::new();
        self.log.push((self.now, slot.to_vec()));
        apply(&mut self.engine, self.now, slot, &mut events);
        self.watch.see(&events);
        self.watch.check(&self.engine);
        events.retain(|event| !event.is_details());
        events
    }

    /// A replay must give the same state and events, whatever the seed of the hash tables.
    pub(crate) fn check_replay(&self) {
        let mut again = Engine::new(Limits { hash_seed: !self.limits.hash_seed, ..self.limits });
        for (time, slot) in &self.log {
            apply(&mut again, *time, slot, &mut Vec::new());
        }
        assert_eq!(again.event_hash(), self.engine.event_hash());
        assert_eq!(again.state_hash(), self.engine.state_hash());
    }
}

/// Applies a batch of one command.
fn apply(engine: &mut Engine, time: u64, slot: &[u8], events: &mut Vec<Event>) {
    assert_eq!(Commands::new(slot).count(), 1, "one command");
    let seq = engine.seq() + 1;
    engine.begin_batch(seq, time);
    assert_eq!(engine.step(events), Step::Done);
    assert_eq!(engine.apply(seq, slot, events), Step::Done);
    engine.end_batch(1, events);
}
