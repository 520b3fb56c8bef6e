//! Sends the cycles of the snapshot channel in small bursts, within its bandwidth.
//!
//! A logon to FIX market data waits for a cycle. So beside a limited channel, its taps get cycles of
//! their own while they are open. No tap delays the channel (`cycle_queue.rs`).

use crate::channels::OutLines;
use crate::cycle_queue::CycleQueue;
use crate::publisher::Lines;
use crate::replay::rate_limit::Bucket;
use crate::tap::TapIn;
use engine::Engine;
use marketdata::packet::PACKET_BYTES_MAX;
use marketdata::snapshot::SnapshotCycle;
use std::num::NonZeroU64;
use std::ops::Range;

/// Packets in one burst. Then the shadow engine runs again.
const BURST_PACKETS: usize = 16;
const PACKET_BYTES: u64 = PACKET_BYTES_MAX as u64;

/// The sender; see the top of this file. Times are nanoseconds of a monotonic clock.
pub struct SnapshotSender {
    public: Cycles,
    lines: OutLines,
    public_taps: Vec<CycleQueue>,
    internal: Cycles,
    /// Empty if the channel has no limit: then they are among the public taps.
    internal_taps: Vec<TapIn>,
}

struct Cycles {
    cycle: SnapshotCycle,
    next_due: u64,
    /// Bytes that may be sent; `None`: no limit.
    budget: Option<Bucket>,
}

impl SnapshotSender {
    /// `bytes_per_s` limits the payload on `lines` and its taps, but not on `internal_taps`.
    pub fn new(
        new_cycle: impl Fn() -> SnapshotCycle,
        mut lines: OutLines,
        mut internal_taps: Vec<TapIn>,
        bytes_per_s: Option<NonZeroU64>,
    ) -> Self {
        let budget =
            bytes_per_s.map(|it| Bucket::full(it.get(), BURST_PACKETS as u64 * PACKET_BYTES, 0));
        if budget.is_none() {
            lines.taps.append(&mut internal_taps);
        }
        let public_taps = lines.taps.drain(..).map(CycleQueue::new).collect();
        let cycles = |budget| Cycles { cycle: new_cycle(), next_due: 0, budget };
        Self { public: cycles(budget), lines, public_taps, internal: cycles(None), internal_taps }
    }

    /// Whether [`Self::begin_cycle`] has work.
    pub fn is_cycle_due(&self, now: u64) -> bool {
        self.public.is_due(now) || self.is_internal_due(now)
    }

    fn is_internal_due(&self, now: u64) -> bool {
        self.internal.is_due(now) && self.internal_taps.iter().any(TapIn::is_read)
    }

    /// `period` is from now to the earliest start of the next cycle. `pause` is called between short
    /// stretches of work.
    pub fn begin_cycle(&mut self, engine: &Engine, period: Range<u64>, mut pause: impl FnMut()) {
        let internal = self.is_internal_due(period.start).then_some(&mut self.internal);
        let public = self.public.is_due(period.start).then_some(&mut self.public);
        if public.is_some() {
            self.public_taps.iter_mut().for_each(CycleQueue::begin_cycle);
        }
        for cycles in internal.into_iter().chain(public) {
            cycles.next_due = period.end;
            cycles.cycle.begin(engine, &mut pause);
        }
    }

    /// Whether a cycle has further packets.
    pub fn is_sending(&self) -> bool {
        self.public.cycle.is_sending()
            || self.internal.cycle.is_sending()
            || self.public_taps.iter().any(CycleQueue::has_packets)
    }

    /// Sends the next packets.
    pub fn send_burst(&mut self, now: u64) {
        self.public.send_burst(now, |packet| {
            self.lines.send(packet);
            self.public_taps.iter_mut().for_each(|tap| tap.send(packet));
        });
        self.public_taps.iter_mut().for_each(CycleQueue::flush);
        // A book that is larger than a tap would lose packets in every cycle.
        if self.internal_taps.iter().all(|tap| tap.has_room(BURST_PACKETS)) {
            self.internal.send_burst(now, |packet| self.internal_taps.send(packet));
        }
        self.lines.flush();
    }
}

impl Cycles {
    fn is_due(&self, now: u64) -> bool {
        !self.cycle.is_sending() && now >= self.next_due
    }

    fn send_burst(&mut self, now: u64, mut send: impl FnMut(&[u8])) {
        for _ in 0..BURST_PACKETS {
            if self.budget.as_mut().is_some_and(|budget| budget.has(now) < PACKET_BYTES) {
                return;
            }
            let Some(packet) = self.cycle.next_packet() else { return };
            send(packet);
            if let Some(budget) = &mut self.budget {
                budget.take(packet.len() as u64, now);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tap::{TapOut, tap};
    use engine::{CommandBuffer, Commands, Limits};
    use net::multicast::datagram::{DatagramKind, DatagramRoute, open_datagrams};
    use sbe_schemas::header::{Message, fill_text};
    use sbe_schemas::journal as j;
    use sbe_schemas::types::{Decimal8, Phase};
    use sbe_schemas::units::NS_PER_MS;

    fn engine_with_an_instrument() -> Engine {
        let one = Decimal8::new(1);
        let mut batch = CommandBuffer::new();
        assert!(batch.push(&j::InstrumentDefine {
            symbol: fill_text(b"ACME").unwrap(),
            tick_size: one,
            lot_size: one,
            quantity_max: one,
            phase: Phase::Continuous.into(),
            ..Message::ZERO
        }));
        let mut engine = Engine::new(Limits::default());
        let step =
            engine.apply_commands(&mut 1, &mut Commands::new(batch.bytes()), &mut Vec::new());
        assert_eq!(step, engine::Step::Done);
        engine
    }

    /// The bytes of ten seconds on the channel and on an internal tap, with a cycle due every 2 ms.
    fn bytes_sent(bytes_per_s: u64) -> [u64; 2] {
        let route = DatagramRoute {
            groups: vec!["239.255.79.9:9".parse().unwrap()],
            interface: [127, 0, 0, 1].into(),
            ttl: 0,
            packet_bytes_max: PACKET_BYTES_MAX,
        };
        let mut lines = OutLines::new(open_datagrams(DatagramKind::Socket, &route).unwrap().0);
        let [(to_public, public), (to_internal, internal)] = [tap(2000), tap(2000)];
        let mut readers = [public, internal];
        readers.iter_mut().for_each(|reader| reader.set_open(true));
        lines.taps.push(to_public);
        // A reader that is stuck changes nothing for the others.
        let (to_stuck, mut stuck) = tap(BURST_PACKETS);
        stuck.set_open(true);
        lines.taps.push(to_stuck);
        let limit = NonZeroU64::new(bytes_per_s);
        let mut sender =
            SnapshotSender::new(|| SnapshotCycle::new(2, 1), lines, vec![to_internal], limit);
        let engine = engine_with_an_instrument();
        for now in (0..10_000).map(|ms| ms * NS_PER_MS) {
            if sender.is_cycle_due(now) {
                sender.begin_cycle(&engine, now..now + 2 * NS_PER_MS, || {});
            }
            sender.send_burst(now);
        }
        readers
            .map(|mut it: TapOut| std::iter::from_fn(|| Some(it.next_packet()?.len() as u64)).sum())
    }

    #[test]
    fn the_limit_holds_for_the_channel_but_not_for_fix_market_data() {
        let [unlimited, of_tap] = bytes_sent(0);
        assert!(unlimited > 500_000 && of_tap == unlimited);
        let [limited, of_tap] = bytes_sent(10_000);
        let burst = BURST_PACKETS as u64 * PACKET_BYTES;
        assert!((100_000..=100_000 + burst).contains(&limited), "{limited}");
        assert_eq!(of_tap, unlimited);
    }
}
