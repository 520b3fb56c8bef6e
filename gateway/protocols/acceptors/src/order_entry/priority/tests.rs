//! The rules of time priority on made-up reads, in which each byte is one message.

use super::arrivals::Arrivals;
use super::queue_watch::QueueWatch;
use super::read_queue::{Progress, ReadQueue, Scope, Stop, Visit};
use super::turn_budget::{Load, TurnBudget};
use net::ConnId;
use net::stream::reads::{ClockReading, Read, ReadStart};
use sbe_schemas::units::NS_PER_MS;

struct Rig {
    arrivals: Arrivals,
    queue: ReadQueue,
    utc_ahead_ms: u64,
    /// Capital letters are cancels.
    received: [String; 3],
}

fn clock(now_ms: u64, utc_ahead_ms: u64) -> ClockReading {
    let now_ns = now_ms * NS_PER_MS;
    ClockReading { before_ns: now_ns, utc_ns: now_ns + utc_ahead_ms * NS_PER_MS, after_ns: now_ns }
}

impl Rig {
    fn new() -> Self {
        let arrivals = Arrivals::new(clock(0, 0));
        Self { arrivals, queue: ReadQueue::new(3), utc_ahead_ms: 0, received: Default::default() }
    }

    /// `Aa@3 b`: connection a has sent a cancel and an order until 3 ms, and b has no timestamp.
    /// `+a` continues the previous read of a.
    fn poll(&mut self, now_ms: u64, reads: &str) -> &mut Self {
        let mut parse = |word: &str| {
            let start = if word.starts_with('+') { ReadStart::Continued } else { ReadStart::Ready };
            let word = word.trim_start_matches('+');
            let (messages, time_ms) = word.split_once('@').unwrap_or((word, ""));
            let slot = messages.as_bytes()[0].to_ascii_lowercase() - b'a';
            self.received[usize::from(slot)] += messages;
            Read {
                conn: ConnId { slot: slot.into(), generation: 1 },
                start,
                bytes: messages.len(),
                timestamp_ns: time_ms.parse().ok().map(|ms: u64| ms * NS_PER_MS),
            }
        };
        let reads: Vec<Read> = reads.split_whitespace().map(&mut parse).collect();
        let clock = clock(now_ms, self.utc_ahead_ms);
        let mut ranked = Vec::new();
        self.arrivals.begin_poll(clock.utc_ns);
        self.arrivals.end_poll(clock.utc_ns, clock.after_ns, || clock);
        let mut short_way = self.arrivals.clone();
        self.arrivals.rank(&reads, &mut ranked);
        if let [read] = &reads[..] {
            assert_eq!((short_way.of_lone_read(read), &short_way), (ranked[0], &self.arrivals));
        }
        self.queue.keep_cancels_ahead_of(&ranked);
        for (read, arrival) in reads.iter().zip(ranked) {
            self.queue.add(read.conn.slot, read.bytes, arrival);
        }
        self
    }

    /// The messages of the next visit.
    fn visit(&mut self) -> Option<String> {
        let slot = self.queue.next_slot(&self.arrivals)?;
        let visit = self.queue.begin_visit(&self.arrivals);
        let received = &mut self.received[usize::from(slot)];
        let has_turn = |it: &char| visit.scope == Scope::WholeRead || it.is_uppercase();
        let count = received[..visit.bytes].chars().take_while(has_turn).count();
        let messages = count.min(visit.messages_max);
        let stop = if messages == visit.messages_max {
            Stop::ShareUsed
        } else if messages < visit.bytes {
            Stop::CancelsFinished
        } else {
            Stop::Finished
        };
        let progress = Progress { bytes: messages, messages, stop };
        self.queue.end_visit(&visit, progress, &mut self.arrivals);
        Some(received.drain(..messages).collect())
    }

    fn decode(&mut self) -> String {
        std::iter::from_fn(|| self.visit()).collect()
    }

    /// A visit that decodes nothing.
    fn stop(&mut self, stop: Stop) -> Visit {
        let visit = self.queue.begin_visit(&self.arrivals);
        self.queue.end_visit(&visit, Progress { bytes: 0, messages: 0, stop }, &mut self.arrivals);
        visit
    }
}

#[test]
fn a_read_counts_with_its_last_byte_and_its_leading_cancels_with_the_first() {
    for (reads, expected) in [
        ("aa@3 B@2", "Baa"),
        ("AAa@3 b@2", "AAba"),
        ("AA@3 +Aa@3 b@2", "AAAba"),
        ("AA@3 b@2 +Aa@3", "AAAba"),
        ("aa@3 b@2 +A@3", "baaA"),
        ("c@1 b@2 A@3 +c@1", "ccbA"),
        ("aA@3 b@2", "baA"),
        ("c@1 Aa@4 b@3", "cAba"),
        ("a@1 b@2 a@3", "aba"),
        ("c@5 a@5 b@5", "cab"),
        ("c a b", "cab"),
        ("c a@1 b", "cab"),
        ("c@1 a b@2", "cab"),
    ] {
        assert_eq!(Rig::new().poll(9, reads).decode(), expected, "{reads}");
    }
}

#[test]
fn bytes_that_come_during_a_poll_wait_for_the_earlier_ones_that_it_has_missed() {
    let mut rig = Rig::new();
    assert_eq!(rig.poll(5, "c@1 aa@7").decode(), "c");
    assert_eq!(rig.poll(9, "B@6 c@8").decode(), "Baac");
}

#[test]
fn a_cancel_keeps_its_place_if_a_heartbeat_joins_it_during_the_poll() {
    let mut rig = Rig::new();
    assert_eq!(rig.poll(5, "c@6 Aa@8").decode(), "");
    assert_eq!(rig.poll(9, "b@7").decode(), "cAba");
}

#[test]
fn later_reads_move_nothing_back_while_the_ring_is_full() {
    let mut rig = Rig::new();
    for ms in (10..=1500).step_by(10) {
        rig.poll(ms, &format!("a@{} b@{}", ms - 2, ms - 1)).stop(Stop::RingFull);
    }
    assert_eq!(rig.decode(), "ab".repeat(150));
}

#[test]
fn more_reads_than_are_kept_apart_lose_no_byte() {
    let mut rig = Rig::new();
    for ms in 1..=400 {
        rig.poll(ms, &format!("a@{ms}"));
    }
    assert_eq!([0; 4].map(|_| rig.poll(500, "").decode().len()), [170, 170, 60, 0]);
}

#[test]
fn an_old_timestamp_passes_nobody_and_helps_no_cancel() {
    let mut rig = Rig::new();
    assert_eq!(rig.poll(5, "a@4").decode(), "a");
    assert_eq!(rig.poll(9, "a@6 B@7 c@1").decode(), "aBc");
}

#[test]
fn a_step_of_the_clock_reorders_nothing_and_is_no_wait() {
    let mut rig = Rig::new();
    rig.utc_ahead_ms = 1000;
    assert_eq!(rig.poll(5, "c@4 a@1005").stop(Stop::RingFull).wait_ns, 0);
    rig.poll(6, "").poll(9, "b@1008");
    rig.utc_ahead_ms = 0;
    assert_eq!(rig.poll(15, "a@1010 c@12").decode(), "cabac");
    assert_eq!(rig.poll(16, "").poll(20, "aa@19 B@18").decode(), "Baa");
}

#[test]
fn a_connection_yields_after_170_messages_and_is_first_in_the_next_turn() {
    let mut rig = Rig::new();
    let half = "a".repeat(100);
    assert_eq!(rig.poll(5, &format!("{half}@1 {half}@2 b@3")).decode(), "a".repeat(170) + "b");
    assert_eq!(rig.poll(9, "c@6 a@7").decode(), "a".repeat(30) + "ca");
}

#[test]
fn a_steady_sender_never_yields() {
    let mut rig = Rig::new();
    rig.poll(0, "a b a b");
    for ms in 1..400 {
        rig.poll(ms, "a b");
        assert_eq!(rig.visit().unwrap() + &rig.visit().unwrap(), "ab");
    }
}

#[test]
fn a_throttled_connection_yields_and_its_wait_is_no_queue() {
    let mut rig = Rig::new();
    rig.poll(5, "a@1 b@2").stop(Stop::Throttled);
    assert_eq!(rig.decode(), "b");
    rig.poll(900, "").stop(Stop::Throttled);
    let visit = rig.poll(901, "").stop(Stop::RingFull);
    assert_eq!([visit.wait_ns, visit.queue_ns], [900 * NS_PER_MS, NS_PER_MS]);
}

#[test]
fn a_new_connection_inherits_no_place_from_its_slot() {
    let mut rig = Rig::new();
    rig.poll(5, "a@1 b@2 a@3").queue.remove(0);
    rig.received[0].clear();
    assert_eq!(rig.poll(9, "a@6").decode(), "ba");
}

#[test]
fn the_turns_of_each_burst_begin_short_and_grow() {
    let mut budget = TurnBudget::default();
    for _ in 0..2 {
        let mut slots = (0..100).peekable();
        let turns = [0; 4].map(|_| {
            budget.begin_turn();
            let mut connections = 0;
            while let Some(slot) = slots.next_if(|slot| budget.admit(*slot)) {
                budget.spend(slot, 1);
                connections += 1;
            }
            connections
        });
        budget.begin_turn();
        budget.end_turn(Load::Idle);
        assert_eq!(turns, [8, 16, 32, 44]);
    }
}

#[test]
fn only_a_long_burst_holds_sends_and_only_for_seven_turns() {
    let mut budget = TurnBudget::default();
    let mut turn = |load| {
        budget.begin_turn();
        budget.spend(0, 10_000);
        budget.admit(1);
        budget.end_turn(load);
        if budget.holds_sends() { '.' } else { 'S' }
    };
    assert_eq!(String::from_iter([Load::Backlog; 14].map(&mut turn)), "SSSS.......S..");
    assert_eq!(turn(Load::Busy), 'S', "the log has stalled, or the backlog has ended");
}

#[test]
fn only_long_waits_that_keep_coming_are_a_lasting_queue() {
    let is_lasting = |wait_ms: u64, ends_ms: &[u64], now_ms: u64| {
        let mut watch = QueueWatch::default();
        ends_ms.iter().for_each(|ms| watch.on_wait(ms * NS_PER_MS, wait_ms * NS_PER_MS));
        watch.lasting_wait_ns(now_ms * NS_PER_MS).is_some()
    };
    assert!(is_lasting(50, &[1000, 2000, 3000], 3000));
    assert!(!is_lasting(50, &[1000, 2000, 3000], 8000), "it has ended");
    assert!(!is_lasting(49, &[1000, 2000, 3000], 3000));
    assert!(!is_lasting(9000, &[9000, 9001], 9001), "one pause");
    assert!(!is_lasting(100, &[1000, 3000, 5000], 5000), "separate bursts");
}

#[test]
fn only_a_changed_difference_of_the_clocks_costs_a_full_reading() {
    let mut arrivals = Arrivals::new(clock(0, 7));
    let mut reads_again = |utc_error_ns: i64| {
        let clock = clock(10, 7);
        let mut has_read = false;
        let read_clock = || {
            has_read = true;
            clock
        };
        let utc_ns = clock.utc_ns.checked_add_signed(utc_error_ns).unwrap();
        arrivals.end_poll(utc_ns, clock.after_ns, read_clock);
        has_read
    };
    assert_eq!([0, -900, 900].map(&mut reads_again), [false; 3]);
    assert_eq!([-1100, 1100].map(&mut reads_again), [true; 2]);
}
