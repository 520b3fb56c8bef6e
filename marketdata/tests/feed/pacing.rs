//! Packets that span batches: a leader on a log with slow commits, and a host that replays it.

use crate::venue::{CHANNEL, EPOCH, LOT, NOON_NS, TICK};
use engine::log::simulated::{Dice, FakeLog, Faults};
use engine::partition::pacing::PacketRule;
use engine::{CommandBuffer, Event, FixedPartition, Inputs, Limits, NoSink, ReferenceData};
use marketdata::packer::Packer;
use marketdata::packet::{PACKET_BYTES_MAX, Packet};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Allocation, Decimal8, Phase};

const WINDOW_NS: u64 = 100_000;
const WINDOWS: PacketRule = PacketRule::Windows(WINDOW_NS);
const WHILE_BUSY: PacketRule = PacketRule::WhileBusy(WINDOW_NS);
const TURN_NS: u64 = 2000;
const TURNS: u64 = 20_000;
const COMMIT_TURNS_MAX: u64 = 10;

/// Halts and resumes an instrument; each command is one message of the feed.
#[derive(Default)]
struct Toggles {
    waiting: u64,
    sent: u64,
}

impl Inputs for Toggles {
    fn take(&mut self, batch: &mut CommandBuffer) -> usize {
        let count = std::mem::take(&mut self.waiting);
        for _ in 0..count {
            let phase = [Phase::Halted, Phase::Continuous][self.sent as usize % 2].into();
            assert!(batch.push(&j::PhaseSet { instrument: 1.into(), phase, ..j::PhaseSet::ZERO }));
            self.sent += 1;
        }
        count as usize
    }
}

fn partition(log: FakeLog, rule: PacketRule) -> FixedPartition<FakeLog> {
    let instrument = j::InstrumentDefine {
        symbol: fill_text(b"SYM").expect("short"),
        tick_size: Decimal8::new(TICK),
        lot_size: Decimal8::new(LOT),
        quantity_max: Decimal8::new(LOT),
        allocation: Allocation::PriceTime.into(),
        phase: Phase::Continuous.into(),
        ..j::InstrumentDefine::ZERO
    };
    let reference = ReferenceData { instruments: vec![instrument], ..ReferenceData::default() };
    let limits = Limits { orders_max: 64, ..Limits::default() };
    let mut partition = FixedPartition::new(limits, log, reference);
    partition.pace_feed(rule);
    partition
}

fn packer() -> Packer {
    Packer::new(CHANNEL, EPOCH).paced(true)
}

/// Packets with the times at which they left.
type Line = Vec<(u64, Vec<u8>)>;

/// Line A, the number of commands, and the log.
fn lead(seed: u64, rule: PacketRule) -> (Line, u64, Vec<u8>) {
    lead_with_publisher(seed, rule, 0)
}

/// The publisher takes `send_ns` for each packet.
fn lead_with_publisher(seed: u64, rule: PacketRule, send_ns: u64) -> (Line, u64, Vec<u8>) {
    let mut sent_ns = 0;
    let delay_turns_max = if rule == WINDOWS || seed % 2 == 1 { COMMIT_TURNS_MAX } else { 0 };
    let faults = Faults { delay_turns_max, ..Faults::default() };
    let mut leader = partition(FakeLog::new(Vec::new(), faults, seed), rule);
    let (mut dice, mut inputs, mut packer) = (Dice(seed), Toggles::default(), packer());
    let (mut line, mut events) = (Vec::new(), Vec::<Event>::new());
    for turn in 0..TURNS {
        // Bursts that fill packets, single commands, and silence at the end.
        let chance = [900, 100, 5, 0][(4 * turn / TURNS) as usize];
        inputs.waiting = u64::from(leader.is_live() && leader.is_idle() && dice.hits(chance));
        // A host with a slow log appends one batch for each write.
        if send_ns > 0 && turn % (delay_turns_max + 1) != 0 {
            inputs.waiting = 0;
        }
        let now = NOON_NS + turn * TURN_NS;
        leader.set_publisher_behind(now < sent_ns);
        leader.turn(now, &mut inputs, &mut events);
        for event in events.drain(..) {
            packer.on_event(&event, |packet| {
                sent_ns = sent_ns.max(now) + send_ns;
                line.push((sent_ns, packet.to_vec()));
            });
        }
    }
    (line, inputs.sent, leader.log().disk().to_vec())
}

#[test]
fn a_window_has_one_partial_packet_which_leaves_a_commit_after_its_end() {
    for seed in 0..8 {
        let (line, commands, _) = lead(seed, WINDOWS);
        let (mut next, mut last_partial) = (1, 0);
        for (sent_ns, bytes) in &line {
            let header = Packet::parse(bytes).unwrap().header;
            assert_eq!(header.sequence.get(), next, "seed {seed}");
            next += u64::from(header.message_count.get());
            let window_end = (header.time.get() / WINDOW_NS + 1) * WINDOW_NS;
            // The last batch of the window may be committed first, and then the Tick.
            let commits_ns = 2 * (COMMIT_TURNS_MAX + 2) * TURN_NS;
            assert!(*sent_ns <= window_end + commits_ns, "seed {seed}: message {next} is late");
            if bytes.len() < PACKET_BYTES_MAX - 100 {
                assert!(window_end > last_partial && *sent_ns >= window_end, "seed {seed}");
                last_partial = window_end;
            }
        }
        assert!(next > commands && line.len() as u64 * 10 < commands, "seed {seed}");
    }
}

#[test]
fn packets_are_held_only_while_requests_wait_and_cost_no_commit() {
    for seed in [0, 2, 4] {
        let (line, commands, log) = lead(seed, WHILE_BUSY);
        assert_eq!(log.len(), lead(seed, PacketRule::EachBatch).2.len());
        let delays = Vec::from_iter(line.iter().map(|(sent_ns, bytes)| {
            let header = Packet::parse(bytes).unwrap().header;
            (header.message_count.get(), sent_ns - header.time.get())
        }));
        assert!(delays.iter().all(|(_, ns)| *ns <= WINDOW_NS + 3 * TURN_NS), "seed {seed}");
        assert!(delays.iter().all(|(messages, ns)| *messages > 1 || *ns <= 3 * TURN_NS));
        assert!(line.len() as u64 * 4 < commands, "seed {seed}");
    }
}

#[test]
fn a_follower_and_a_successor_build_the_same_packets_from_the_log() {
    for (seed, rule) in (0..20).zip(
        [WINDOWS, WINDOWS, WHILE_BUSY, WHILE_BUSY, PacketRule::WhileBusy(0)].into_iter().cycle(),
    ) {
        let (line, _, log) = lead_with_publisher(seed, rule, seed / 10 * WINDOW_NS);
        let line_a: Vec<_> = line.into_iter().map(|(_, packet)| packet).collect();
        let mut follower = partition(FakeLog::new(log, Faults::default(), seed), rule);
        let (mut of_line_b, mut line_b) = (packer(), Vec::new());
        while !follower.is_live() {
            let events = follower.recent_events_mut();
            events.read(|event| of_line_b.on_event(event, |packet| line_b.push(packet.to_vec())));
            follower.turn(2 * NOON_NS, &mut Toggles::default(), &mut NoSink::default());
        }
        // No batch says that the last packet has ended.
        of_line_b.release(|packet| line_b.push(packet.to_vec()));
        assert!(line_b == line_a, "seed {seed}");

        let (mut of_successor, mut again) = (packer(), Vec::new());
        for event in follower.recent_events().events() {
            of_successor.on_event(event, |packet| again.push(packet.to_vec()));
        }
        of_successor.release(|packet| again.push(packet.to_vec()));
        assert!(again.len() > 10 && line_a.ends_with(&again), "seed {seed}");
    }
}

#[test]
fn a_slow_publisher_gets_fuller_packets_instead_of_a_queue() {
    let send_ns = 20 * TURN_NS;
    for seed in 0..4 {
        for rule in [WHILE_BUSY, PacketRule::WhileBusy(0)] {
            for (sent_ns, bytes) in lead_with_publisher(seed, rule, send_ns).0 {
                let delay_ns = sent_ns - Packet::parse(&bytes).unwrap().header.time.get();
                assert!(delay_ns <= WINDOW_NS + 5 * send_ns, "seed {seed}, {rule:?}: {delay_ns}");
            }
        }
    }
}
