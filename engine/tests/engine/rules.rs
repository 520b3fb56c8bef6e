//! A log replays under the rules it was written under.
//!
//! `rules_1/` has a log of three batches and the snapshot after the second, both written by a program
//! that knew only rules 1. Later rules answer some of its orders differently. [`SAID`] has the
//! reports of that program, and the hashes are those that it printed.

use crate::common::commands::{cancel, conn, head, logon, order, slot_of};
use crate::common::event_text::{lines_of, mantissa};
use crate::common::{
    MORNING, NS_PER_S, Queue, limits, newest_rules, reference_data, session, venue,
};
use engine::log::simulated::{FakeLog, Faults};
use engine::log::{BatchRef, RULES_VERSION};
use engine::snapshot::Header;
use engine::{
    AppendError, CommandBuffer, Engine, Event, FixedPartition, Limits, Log, LogEvent, Rules, Step,
};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, CommandFlags, CommandHead, Decimal8Null, Side};

static LOG: &[u8] = include_bytes!("../rules_1/log");
static SNAPSHOT: &[u8] = include_bytes!("../rules_1/snapshot");

/// Event hash and state hash after each batch.
const HASHES: [(u64, u64); 3] = [
    (0x06bb_e3e7_64b3_d84d, 0x2f70_8cc7_e974_ef70),
    (0xccd5_35c6_741d_22fe, 0xe4ac_7f80_4257_42a6),
    (0x3796_9bf4_5e2d_126a, 0x5e3c_45f5_2bf8_b91d),
];

/// Reports of the second and the third batch.
const SAID: [&[&str]; 2] = [
    &[
        "ok a",
        "replaced a as b 9 @ 100",
        "refused c UnknownOrder",
        "unknown a",
        "ok x",
        "trade xxb 4 @ 100",
        "again a PartiallyFilled 4 of 9 avg 100",
        "ok i0",
        "cancelled i0 ioc",
        "ok i1",
        "cancelled i1 ioc",
        "ok i2",
        "cancelled i2 ioc",
        "ok i3",
        "cancelled i3 ioc",
        "ok i4",
        "cancelled i4 ioc",
        "ok i0",
    ],
    &[
        "replaced b as d 8 @ 100",
        "refused e UnknownOrder",
        "unknown b",
        "ok i1",
        "ok y",
        "trade yxd 1 @ 100",
    ],
];

fn old_limits() -> Limits {
    Limits { finished_kept: 4, ..limits() }
}

fn batches(mut log: &[u8]) -> Vec<BatchRef<'_>> {
    let mut all = Vec::new();
    while let Ok(batch) = BatchRef::parse(log) {
        log = &log[batch.encoded_bytes()..];
        all.push(batch);
    }
    all
}

fn apply(engine: &mut Engine, batch: &BatchRef<'_>) -> Vec<String> {
    let mut events: Vec<Event> = Vec::new();
    let first = batch.header.first_seq.get();
    engine.begin_batch(first, batch.header.time.get());
    assert_eq!(engine.step(&mut events), Step::Done);
    for (seq, command) in (first..).zip(batch.commands()) {
        assert_eq!(engine.apply(seq, command, &mut events), Step::Done);
    }
    engine.end_batch(batch.header.count.get(), &mut events);
    lines_of(&events).into_iter().map(|(printed, _)| printed).collect()
}

fn send<M: Message>(engine: &mut Engine, message: &M) -> Vec<String> {
    let mut events: Vec<Event> = Vec::new();
    let seq = engine.seq() + 1;
    engine.begin_batch(seq, MORNING + 10 * NS_PER_S);
    assert_eq!(engine.step(&mut events), Step::Done);
    assert_eq!(engine.apply(seq, &slot_of(message), &mut events), Step::Done);
    engine.end_batch(1, &mut events);
    lines_of(&events).into_iter().map(|(printed, _)| printed).collect()
}

fn saved(engine: &Engine) -> Vec<u8> {
    let mut bytes = Vec::new();
    engine.save(&mut |piece| bytes.extend_from_slice(piece));
    bytes
}

fn hashes(engine: &Engine) -> (u64, u64) {
    (engine.event_hash(), engine.state_hash())
}

/// The state after the whole log.
fn old() -> Engine {
    let mut engine = Engine::new(old_limits());
    batches(LOG).iter().for_each(|batch| drop(apply(&mut engine, batch)));
    engine
}

/// Session 1 has logged on in the log and sent 16 messages.
fn me(number: u64) -> CommandHead {
    head(1, conn(1, 1), 16 + number)
}

#[test]
fn a_log_of_rules_1_leads_to_the_same_reports_and_the_same_state() {
    let mut engine = Engine::new(old_limits());
    let all = batches(LOG);
    assert_eq!(all.len(), HASHES.len());
    for (at, batch) in all.iter().enumerate() {
        let printed = apply(&mut engine, batch);
        if at > 0 {
            assert_eq!(printed, SAID[at - 1], "batch {at}");
        }
        assert_eq!(hashes(&engine), HASHES[at], "batch {at}");
        if at == 1 {
            assert!(saved(&engine) == SNAPSHOT, "a snapshot has the same bytes");
        }
    }
    assert_eq!(engine.rules(), 1);
}

#[test]
fn a_snapshot_of_rules_1_goes_on_under_them() {
    let mut engine = Engine::restore(old_limits(), SNAPSHOT).unwrap();
    assert_eq!((engine.rules(), hashes(&engine)), (1, HASHES[1]));
    assert_eq!(apply(&mut engine, &batches(LOG)[2]), SAID[1]);
    assert_eq!(hashes(&engine), HASHES[2]);
}

#[test]
fn newer_rules_hold_from_their_command_on_and_a_snapshot_keeps_them() {
    let mut live = old();
    let mut restored = Engine::restore(old_limits(), &saved(&live)).unwrap();
    for engine in [&mut live, &mut restored] {
        assert_eq!(send(engine, &newest_rules()), [""; 0]);
        assert_eq!(engine.rules(), u32::from(RULES_VERSION));
    }
    assert_eq!(hashes(&live), hashes(&restored));
    let bytes = saved(&live);
    assert_eq!(Header::read(&bytes).unwrap().rules_version.get(), RULES_VERSION);
    let again = Engine::restore(old_limits(), &bytes).unwrap();
    assert_eq!((again.rules(), hashes(&again)), (live.rules(), hashes(&live)));
    // An earlier command does not bring the old rules back.
    send(&mut live, &j::RulesBegin { rules: 1.into(), ..j::RulesBegin::ZERO });
    assert_eq!(live.rules(), u32::from(RULES_VERSION));
}

/// `b` was replaced by `d` in the log, and a cancel of `b` rejected there.
#[test]
fn an_order_of_an_old_log_is_found_by_its_earlier_name_once_rules_2_hold() {
    let mut engine = old();
    let by_old_name = |number, name| cancel(me(number), name, "b", Side::Buy);
    assert_eq!(send(&mut engine, &by_old_name(1, "f")), ["refused f UnknownOrder"]);
    send(&mut engine, &newest_rules());
    assert_eq!(send(&mut engine, &by_old_name(2, "f")), ["cancelled d by f"]);
}

/// The log ends with four finished names, as many as are kept; `i2` is the oldest of them.
#[test]
fn a_possible_resend_with_a_forgotten_name_is_executed_under_rules_1_only() {
    let mut engine = old();
    let again = |number, name| {
        let head = CommandHead { flags: CommandFlags::POSS_RESEND, ..me(number) };
        order(head, name, Side::Buy, "1", "90")
    };
    assert_eq!(send(&mut engine, &again(1, "new")), ["ok new"]);
    send(&mut engine, &newest_rules());
    assert_eq!(send(&mut engine, &again(2, "newer")), ["rejected newer DuplicateOrder"]);
    assert_eq!(send(&mut engine, &again(3, "i2")), ["again i2 Canceled 0 of 1 avg 0"]);
}

#[test]
fn a_session_acts_for_others_from_rules_4_on() {
    let mut engine = old();
    let define = j::SessionDefine { drop_copy: Boolean::True.into(), ..session(3, false, 0) };
    send(&mut engine, &j::RulesBegin { rules: 3.into(), ..j::RulesBegin::ZERO });
    send(&mut engine, &define);
    let other = |number| head(3, conn(3, 1), number);
    send(&mut engine, &logon(other(1), 30));
    let sent = |number| {
        let mut head = other(number);
        head.set_on_behalf_of(1);
        order(head, "for1", Side::Buy, "1", "90")
    };
    assert_eq!(send(&mut engine, &sent(2)), ["business 2 35=D  380=6"]);
    send(&mut engine, &newest_rules());
    assert_eq!(send(&mut engine, &sent(3)), ["ok for1"]);
}

/// Event hash and state hash as a program printed them that knew only rules 1 and 2.
#[test]
fn a_log_of_rules_2_keeps_its_hashes() {
    let mut engine = old();
    send(&mut engine, &j::RulesBegin { rules: 2.into(), ..j::RulesBegin::ZERO });
    for (number, price) in (1..=40).zip(["90", "100", "110"].into_iter().cycle()) {
        let (name, side) = (format!("z{number}"), [Side::Buy, Side::Sell][number as usize % 2]);
        send(&mut engine, &order(me(number), &name, side, "2", price));
    }
    assert_eq!(hashes(&engine), (0x9ed1_02c9_31f0_e001, 0xd747_700d_eac1_72e7));
}

#[test]
fn the_state_hash_tells_rules_apart() {
    let (mut one, mut two) = (old(), old());
    send(&mut one, &j::Tick::ZERO);
    // The last version that no event announces.
    send(&mut two, &j::RulesBegin { rules: 9.into(), ..j::RulesBegin::ZERO });
    assert_eq!(one.event_hash(), two.event_hash());
    assert_ne!(one.state_hash(), two.state_hash());
}

#[test]
fn the_first_start_over_an_old_log_begins_the_newer_rules_once() {
    let mut disk = LOG.to_vec();
    for start in 0..3 {
        let sessions = [1, 2].map(|n| session(n, false, 0));
        let log = FakeLog::new(disk, Faults::default(), 1);
        let mut partition = FixedPartition::new(old_limits(), log, reference_data(&sessions));
        let mut events: Vec<Event> = Vec::new();
        for turn in 0..100 {
            let now = MORNING + (start * 100 + turn + 10) * NS_PER_S;
            partition.turn(now, &mut Queue::default(), &mut events);
        }
        assert!(partition.is_live());
        assert_eq!(partition.engine().rules(), u32::from(RULES_VERSION));
        disk = partition.into_log().disk().to_vec();
    }
    let commands = batches(&disk).into_iter().flat_map(|batch| batch.commands());
    let templates: Vec<u16> = commands
        .map(|command| sbe_schemas::header::header(command).unwrap().template_id.get())
        .collect();
    let begins = templates.iter().filter(|id| **id == j::RulesBegin::TEMPLATE_ID).count();
    assert_eq!(begins, 1);
    let at = templates.iter().position(|id| *id == j::RulesBegin::TEMPLATE_ID).unwrap();
    assert_eq!(templates[at - 1], j::TermStarted::TEMPLATE_ID);
}

#[test]
fn an_iceberg_of_older_rules_is_cancelled_if_it_exceeds_the_configured_limit() {
    let iceberg = |number, name, qty| j::NewOrder {
        display_qty: Decimal8Null::new(Some(mantissa("1"))),
        ..order(me(number), name, Side::Buy, qty, "50")
    };
    let define = j::VenueDefine { iceberg_slices_max: 20_000.into(), ..venue() };
    let mut engine = old();
    send(&mut engine, &j::RulesBegin { rules: 6.into(), ..j::RulesBegin::ZERO });
    // A new leader sends the limit to hosts that do not know it: all must ignore it.
    send(&mut engine, &define);
    assert_eq!(send(&mut engine, &iceberg(1, "large", "20001")), ["ok large"]);
    assert_eq!(send(&mut engine, &iceberg(2, "small", "20000")), ["ok small"]);
    assert_eq!(send(&mut engine, &newest_rules()), [""; 0]);
    assert_eq!(send(&mut engine, &define), ["cancelled large slices"]);
    let mut engine = Engine::restore(old_limits(), &saved(&engine)).unwrap();
    assert_eq!(send(&mut engine, &iceberg(3, "next", "20001")), ["rejected next TooManySlices"]);
    assert_eq!(send(&mut engine, &iceberg(4, "last", "20000")), ["ok last"]);
}

/// The log of a cluster whose oldest program knows these rules.
struct MixedCluster {
    log: FakeLog,
    rules: u16,
}

impl Log for MixedCluster {
    fn append(&mut self, commands: &CommandBuffer, time: u64) -> Result<(), AppendError> {
        self.log.append(commands, time)
    }

    fn poll(&mut self) -> LogEvent<'_> {
        self.log.poll()
    }

    fn release(&mut self) {
        self.log.release();
    }

    fn snapshot_taken(&mut self, seq: u64) {
        self.log.snapshot_taken(seq);
    }

    fn turn(&mut self, now: u64) -> usize {
        self.log.turn(now)
    }

    fn rules(&self) -> u16 {
        self.rules
    }
}

#[test]
fn the_slice_limit_takes_effect_when_the_last_host_is_upgraded() {
    let mut data = reference_data(&[session(1, false, 0)]);
    data.venue.iceberg_slices_max = 5.into();
    let log = MixedCluster { log: FakeLog::new(Vec::new(), Faults::default(), 1), rules: 6 };
    let mut partition = FixedPartition::new(limits(), log, data);
    let mut run = |rules, commands: Vec<Vec<u8>>| {
        partition.log_mut().rules = rules;
        let (mut queue, mut events) = (Queue(commands.into()), Vec::<Event>::new());
        for _ in 0..20 {
            partition.turn(MORNING, &mut queue, &mut events);
        }
        lines_of(&events).into_iter().map(|(printed, _)| printed).collect::<Vec<_>>()
    };
    let from = |number| head(1, conn(1, 1), number);
    let iceberg = |number, name| {
        let display_qty = Decimal8Null::new(Some(mantissa("1")));
        slot_of(&j::NewOrder { display_qty, ..order(from(number), name, Side::Buy, "6", "50") })
    };
    run(6, vec![slot_of(&logon(from(1), 30))]);
    assert_eq!(run(6, vec![iceberg(2, "a")]), ["ok a"]);
    assert_eq!(run(7, Vec::new()), ["cancelled a slices"]);
    assert_eq!(run(7, vec![iceberg(3, "b")]), ["rejected b TooManySlices"]);
}

#[test]
fn gateways_learn_of_the_newest_rules_without_a_new_term() {
    let announced = |engine: &mut Engine, rules: u32| {
        let begin = slot_of(&j::RulesBegin { rules: rules.into(), ..j::RulesBegin::ZERO });
        let mut events: Vec<Event> = Vec::new();
        let mut step = engine.apply(engine.seq() + 1, &begin, &mut events);
        while step != Step::Done {
            step = engine.step(&mut events);
        }
        let active = events.iter().filter_map(Event::get::<j::RulesActive>);
        active.map(|it| it.rules.get()).collect::<Vec<_>>()
    };
    let newest = u32::from(RULES_VERSION);
    for earlier in 2..newest {
        let mut engine = old();
        announced(&mut engine, earlier);
        assert_eq!(announced(&mut engine, newest), [newest], "from rules {earlier}");
        assert!(announced(&mut engine, newest).is_empty());
    }
    // Released logs replay to the same events.
    let mut engine = old();
    assert_eq!(announced(&mut engine, 14), [14]);
    assert!(announced(&mut engine, 15).is_empty());
}

#[test]
fn instrument_info_has_price_min_from_rules_6_on() {
    let info = |rules: u32, instrument: u32| {
        let mut engine = old();
        send(&mut engine, &j::RulesBegin { rules: rules.into(), ..j::RulesBegin::ZERO });
        let request = j::InstrumentListRequest {
            head: me(1),
            request_id: 1.into(),
            instrument: instrument.into(),
        };
        let mut events: Vec<Event> = Vec::new();
        assert_eq!(engine.apply(engine.seq() + 1, &slot_of(&request), &mut events), Step::Done);
        events[0]
    };
    let (short, long) = (info(5, 1), info(6, 1));
    assert_eq!(short.message().len() + size_of::<i64>(), long.message().len());
    assert!(short.equals_in_common_fields(&long) && long.equals_in_common_fields(&short));
    assert!(!short.equals_in_common_fields(&info(6, 2)));
    assert!(Rules::FIRST.has_two_lengths(&short) && !Rules::NEWEST.has_two_lengths(&long));
}

#[test]
fn the_event_hash_of_a_snapshot_with_another_state_is_not_adopted() {
    let mut engine = old();
    assert!(!engine.adopt_event_hash(Header::read(SNAPSHOT).unwrap()));
    assert_eq!(hashes(&engine), HASHES[2]);
}
