//! Session hours in a partition: the leader writes the session windows to the log ahead of time,
//! and a replay reads them from there without a calendar.

use crate::common::{MORNING, NS_PER_S, limits, reference_data};
use engine::log::simulated::{FakeLog, Faults};
use engine::partition::reference_data::BY_CALENDAR;
use engine::state::sessions::hours::{Calendar, Window};
use engine::{CommandBuffer, Event, FixedPartition, Inputs, ReferenceData};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::market_data as md;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Boolean, EstablishRejectReason, LogoutReason, Phase, Protocol, TerminateReason,
};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

/// A window from the 10th to the 50th second of every minute. Sequence numbers restart every hour.
#[derive(Debug, Default)]
struct EveryMinute {
    asked: AtomicUsize,
}

const MINUTE: u64 = 60 * NS_PER_S;

impl Calendar for EveryMinute {
    fn rows(&self) -> u32 {
        1
    }

    fn window_after(&self, _: u32, time: u64) -> Option<Window> {
        self.asked.fetch_add(1, Ordering::Relaxed);
        let of = |minute: u64| Window {
            opens: minute * MINUTE + 10 * NS_PER_S,
            closes: minute * MINUTE + 50 * NS_PER_S,
            numbers_from: minute / 60 * 60 * MINUTE + 10 * NS_PER_S,
        };
        let window = of(time / MINUTE);
        Some(if window.closes > time { window } else { of(time / MINUTE + 1) })
    }
}

/// Logs client 1 on when the test sets `logs_on`.
#[derive(Default)]
struct Client {
    logs_on: bool,
    next: u64,
}

impl Inputs for Client {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        if !std::mem::take(&mut self.logs_on) {
            return 0;
        }
        let head = crate::common::commands::head(1, crate::common::commands::conn(1, 1), self.next);
        usize::from(batch.push(&crate::common::commands::logon(head, 30)))
    }
}

fn partition(disk: Vec<u8>, calendar: &Arc<EveryMinute>) -> FixedPartition<FakeLog> {
    let mut session = crate::common::session(1, false, 0);
    session.hours = 1.into();
    let calendar: Arc<dyn Calendar> = Arc::clone(calendar) as _;
    let reference_data = ReferenceData { calendar: Some(calendar), ..reference_data(&[session]) };
    FixedPartition::new(limits(), FakeLog::new(disk, Faults::default(), 1), reference_data)
}

fn logouts(events: &[Event], reason: LogoutReason) -> usize {
    let out = events.iter().filter_map(|event| event.get::<j::LogoutSent>());
    out.filter(|out| out.reason.known() == Some(reason)).count()
}

#[test]
fn windows_follow_each_other_for_hours_and_a_replay_asks_nobody() {
    let calendar = Arc::new(EveryMinute::default());
    let mut partition = partition(Vec::new(), &calendar);
    let (mut client, mut events) = (Client { logs_on: false, next: 1 }, Vec::<Event>::new());
    let mut generations = Vec::new();
    // Two and a half hours, one turn per second. In each minute the client logs on once inside the
    // window and once after it.
    for second in 0..9000u64 {
        client.logs_on = second % 60 == 20 || second % 60 == 55;
        client.next = partition.engine().sessions().first().map_or(1, |s| s.next_in);
        partition.turn(MORNING + second * NS_PER_S, &mut client, &mut events);
        partition.turn(MORNING + second * NS_PER_S, &mut client, &mut events);
        let generation = partition.engine().sessions().first().map(|s| s.generation);
        if generations.last() != Some(&generation) {
            generations.push(generation);
        }
        let bound = partition.engine().sessions().first().is_some_and(|s| s.bound.is_some());
        assert_eq!(bound, (20..50).contains(&(second % 60)), "second {second}");
    }
    assert_eq!(generations.into_iter().flatten().collect::<Vec<_>>(), [1, 2, 3, 4]);
    assert_eq!(logouts(&events, LogoutReason::HoursOver), 150);
    assert_eq!(logouts(&events, LogoutReason::OutsideHours), 150);
    let request = calendar.asked.load(Ordering::Relaxed);
    assert!(request < 400, "it is not asked in every turn: {request}");

    let (state, seq) = (partition.engine().state_hash(), partition.engine().seq());
    let mut again = engine::Engine::new(limits());
    let mut log = FakeLog::new(partition.into_log().crash(), Faults::default(), 1);
    replay(&mut log, &mut again);
    assert_eq!((again.state_hash(), again.seq()), (state, seq));
    assert_eq!(calendar.asked.load(Ordering::Relaxed), request);
}

/// Applies the batches of a log as a follower does.
fn replay(log: &mut FakeLog, engine: &mut engine::Engine) {
    use engine::{Log, LogEvent, NoSink};
    loop {
        match log.poll() {
            LogEvent::Committed(batch) => {
                let header = batch.header;
                engine.begin_batch(header.first_seq.get(), header.time.get());
                let mut sink = NoSink::default();
                while engine.step(&mut sink) == engine::Step::More {}
                let commands = engine::Commands::new(batch.bytes);
                for (seq, command) in (header.first_seq.get()..).zip(commands) {
                    while engine.apply(seq, command, &mut sink) == engine::Step::More {}
                }
                engine.end_batch(header.count.get(), &mut sink);
                log.release();
            }
            LogEvent::Leading { .. } => return,
            _ => {
                log.turn(MORNING);
            }
        }
    }
}

/// A process that starts inside a window, or between two, finds its sessions open or closed
/// according to the clock.
#[test]
fn a_start_finds_the_hours_as_they_are() {
    let calendar = Arc::new(EveryMinute::default());
    let mut disk = Vec::new();
    for (second, open) in [(5, false), (15, true), (55, false), (130 + 60 * 60, true)] {
        let mut partition = partition(disk, &calendar);
        let now = MORNING + second * NS_PER_S;
        let mut client = Client { logs_on: false, next: 1 };
        for _ in 0..20 {
            partition.turn(now, &mut client, &mut Vec::<Event>::new());
        }
        let hours = partition.engine().hours()[0];
        assert_eq!((hours.now.is_some(), hours.next.is_some()), (open, true), "second {second}");
        // Sequence numbers restart although no process was leading when the window began.
        let generation = partition.engine().sessions()[0].generation;
        assert_eq!(generation, 1 + u32::from(second > 10) + u32::from(second > 3600));
        disk = partition.into_log().crash();
    }
}

/// Halts at the 30th second of every minute, in the first ten. Days end every seven minutes.
#[derive(Debug, Default)]
struct Halts;

impl Calendar for Halts {
    fn rows(&self) -> u32 {
        0
    }

    fn window_after(&self, _: u32, _: u64) -> Option<Window> {
        None
    }

    fn line_after(&self, line: u32, time: u64) -> Option<u64> {
        assert_eq!(line, 3);
        let next = (time + MINUTE / 2) / MINUTE * MINUTE + MINUTE / 2;
        Some(next).filter(|next| *next < MORNING + 10 * MINUTE)
    }

    /// Short days.
    fn day_end_after(&self, time: u64) -> Option<u64> {
        Some(time - time % (7 * MINUTE) + 7 * MINUTE)
    }
}

#[test]
fn phases_follow_the_calendar_of_the_leader_and_a_replay_asks_nobody() {
    let line = |line: u32, time_ns: u64, phase: Phase| j::ScheduleDefine {
        line: line.into(),
        time_ns: time_ns.into(),
        phase: phase.into(),
        active: Boolean::True.into(),
        ..j::ScheduleDefine::ZERO
    };
    let schedule = vec![line(3, BY_CALENDAR, Phase::Halted)];
    let mut disk = Vec::new();
    let mut halted = Vec::new();
    // The second process begins when a halt is due.
    for seconds in [0..150, 270..900] {
        let calendar: Arc<dyn Calendar> = Arc::new(Halts);
        let schedule = schedule.clone();
        let data = ReferenceData {
            calendar: Some(calendar),
            schedule,
            ..reference_data(&[crate::common::session(1, false, 0)])
        };
        let mut partition =
            FixedPartition::new(limits(), FakeLog::new(disk, Faults::default(), 1), data);
        for second in seconds {
            let mut events = Vec::<Event>::new();
            let mut inputs = Continue { again: second % 60 == 45 };
            let now = MORNING + second * NS_PER_S;
            for _ in 0..6 {
                partition.turn(now, &mut inputs, &mut events);
            }
            let ends = partition.engine().day_ends();
            assert_eq!(Some(ends), Halts.day_end_after(now), "second {second}");
            let statuses = events.iter().filter_map(|event| event.get::<md::TradingStatus>());
            let halts = statuses.filter(|status| status.phase.known() == Some(Phase::Halted));
            halted.extend(halts.map(|_| second));
        }
        let state = partition.engine().state_hash();
        disk = partition.into_log().crash();
        let mut again = engine::Engine::new(limits());
        replay(&mut FakeLog::new(disk.clone(), Faults::default(), 1), &mut again);
        assert_eq!(again.state_hash(), state);
    }
    halted.dedup();
    // The halt of second 150 comes late, with the new process.
    assert_eq!(halted, [30, 90, 270, 330, 390, 450, 510, 570]);
}

/// An operator who ends a halt.
struct Continue {
    again: bool,
}

impl Inputs for Continue {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        let phase = Phase::Continuous.into();
        let set = j::PhaseSet { phase, ..j::PhaseSet::ZERO };
        usize::from(std::mem::take(&mut self.again) && batch.push(&set))
    }
}

/// A binary client that establishes its session in the 20th second of every minute. It negotiates
/// when that is rejected because its session version has ended.
#[derive(Default)]
struct Binary {
    commands: Vec<Vec<u8>>,
    version: u64,
}

impl Binary {
    fn negotiates(&mut self, now: u64) {
        self.version += 1;
        let head = crate::common::commands::head(1, crate::common::commands::conn(1, 1), 0);
        let (version_id, timestamp) = (self.version.into(), now.into());
        let negotiate = j::Negotiate { head, version_id, timestamp };
        self.commands.push(crate::common::commands::slot_of(&negotiate));
    }

    fn establishes(&mut self, now: u64) {
        let head = crate::common::commands::head(1, crate::common::commands::conn(1, 1), 0);
        let (version_id, timestamp) = (self.version.into(), now.into());
        self.commands.push(crate::common::commands::slot_of(&j::Establish {
            head,
            version_id,
            timestamp,
            next_seq_no: 1.into(),
            keepalive_ms: 30_000.into(),
            ..j::Establish::ZERO
        }));
    }
}

impl Inputs for Binary {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        let taken = self.commands.drain(..).filter(|slot| batch.push_slot(slot));
        taken.count()
    }
}

fn refusals(events: &[Event], reason: EstablishRejectReason) -> usize {
    let rejected = events.iter().filter_map(|event| event.get::<oe::EstablishReject>());
    rejected.filter(|rejected| rejected.reason.known() == Some(reason)).count()
}

#[test]
fn hours_end_a_binary_session_and_a_reset_ends_its_version() {
    let calendar = Arc::new(EveryMinute::default());
    let mut session = crate::common::session(1, false, 0);
    (session.hours, session.protocol) = (1.into(), Protocol::Sbe.into());
    let reference_data =
        ReferenceData { calendar: Some(calendar as _), ..reference_data(&[session]) };
    let mut partition =
        FixedPartition::new(limits(), FakeLog::new(vec![], Faults::default(), 1), reference_data);
    let (mut client, mut events) = (Binary::default(), Vec::<Event>::new());
    for second in 0..4000u64 {
        let now = MORNING + second * NS_PER_S;
        if second == 15 {
            client.negotiates(now);
        }
        if second % 60 == 20 || second % 60 == 55 {
            client.establishes(now);
        }
        let rejected = refusals(&events, EstablishRejectReason::Finished);
        partition.turn(now, &mut client, &mut events);
        partition.turn(now, &mut client, &mut events);
        if refusals(&events, EstablishRejectReason::Finished) > rejected {
            client.negotiates(now + 1);
            client.establishes(now + 2);
            partition.turn(now + 2, &mut client, &mut events);
            partition.turn(now + 2, &mut client, &mut events);
        }
        let bound = partition.engine().sessions().first().is_some_and(|s| s.bound.is_some());
        assert_eq!(bound, (20..50).contains(&(second % 60)), "second {second}");
    }
    let terminated = events.iter().filter_map(|event| event.get::<oe::Terminate>());
    let over = TerminateReason::OutsideHours;
    assert_eq!(terminated.filter(|t| t.reason.known() == Some(over)).count(), 66);
    assert_eq!(
        refusals(&events, EstablishRejectReason::OutsideHours),
        66,
        "too late, every minute"
    );
    // The 10th second of the next hour ended version 1.
    assert_eq!((client.version, partition.engine().sessions()[0].generation), (2, 2));
}
