//! Sends a further partition's feed to the FIX market data of partition 1 (docs/wire/link.md).
//!
//! It runs on a cold thread, and blocks while partition 1 reads slowly. What its tap drops meanwhile
//! comes from the history. Next: `remote.rs`, the other end.

use super::Packets;
use super::day_parts::DayParts;
use super::gaps::{Follower, Gaps};
use super::remote::{Connection, DAY_PARTS, INCREMENTAL, NOTHING, SILENCE_MAX, SNAPSHOT, Wanted};
use super::statistics::{Statistics, Update};
use crate::reference::{MarketWatch, Reference};
use marketdata::Line;
use marketdata::packet::Packet;
use std::collections::HashMap;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use sys::tcp::encrypted::Sender;
use sys::timeouts::with_slack;

/// Packets that are sent at once.
const TURN_PACKETS_MAX: usize = 256;
/// Interval at which packets are polled while they are wanted.
const SLEEP: Duration = Duration::from_millis(1);
/// An empty message is sent after this much silence.
const HEARTBEAT: Duration = Duration::from_millis(100);

/// See the top of this file.
pub struct Forwarder {
    packets: Packets,
    gaps: Gaps,
    statistics: Statistics,
    market: MarketWatch,
}

/// The connection, and what partition 1 has got on it.
struct Uplink {
    sender: Sender,
    position: Option<((u16, u32), u64)>,
    figures: Option<DayParts>,
    failure: io::Result<()>,
}

impl Forwarder {
    /// `data` has the feed history.
    pub fn new(packets: Packets, data: &Path, reference: Arc<Reference>) -> Self {
        let mut gaps = Gaps::default();
        let mut statistics = Statistics::default();
        gaps.open(data);
        statistics.open(data);
        Self { packets, gaps, statistics, market: MarketWatch::new(reference) }
    }

    /// Serves a connection until it fails or `stop` is set.
    ///
    /// # Errors
    /// The connection has ended.
    pub fn serve(
        &mut self,
        connection: Connection,
        stop: &AtomicBool,
        now: impl FnMut() -> u64,
    ) -> io::Result<()> {
        let result = self.send_wanted(connection, stop, now);
        self.open_taps(Wanted::default());
        result
    }

    fn send_wanted(
        &mut self,
        (sender, mut receiver): Connection,
        stop: &AtomicBool,
        mut now: impl FnMut() -> u64,
    ) -> io::Result<()> {
        sender.give_up_after(with_slack(10 * SILENCE_MAX))?;
        let mut out = Uplink { sender, position: None, figures: None, failure: Ok(()) };
        let mut wanted = Wanted::default();
        let mut sent_at = now();
        let mut done = 0;
        while !stop.load(Ordering::Relaxed) {
            let is_due = Duration::from_nanos(now().saturating_sub(sent_at)) >= HEARTBEAT;
            if done == 0 || is_due {
                if let Some(&[bits]) =
                    receiver.receive(if wanted.packets { SLEEP } else { HEARTBEAT })?
                {
                    wanted = Wanted::from_bits(bits);
                    if !wanted.packets {
                        out.position = None;
                    }
                    self.open_taps(wanted);
                }
                if is_due {
                    sent_at = now();
                    out.put(NOTHING, &[]);
                }
            }
            done = self.turn(now(), wanted, &mut out);
            std::mem::replace(&mut out.failure, Ok(())).and_then(|()| out.sender.flush())?;
        }
        Ok(())
    }

    fn open_taps(&mut self, wanted: Wanted) {
        if !wanted.packets {
            self.gaps.clear();
        }
        self.packets.incremental.set_open(wanted.packets);
        self.packets.snapshots.set_open(wanted.snapshots);
    }

    fn turn(&mut self, now: u64, wanted: Wanted, out: &mut Uplink) -> usize {
        let mut done = 0;
        while done < TURN_PACKETS_MAX
            && let sent @ 1.. = self.gaps.advance(&mut self.packets.incremental, out, now)
        {
            done += sent;
        }
        self.packets.incremental.report_progress(out.position.map(|(_, next)| next), 0);
        for _ in 0..TURN_PACKETS_MAX {
            let Some(packet) = self.packets.snapshots.next_packet() else { break };
            out.put(SNAPSHOT, packet);
            done += 1;
        }
        if let Some(market) = self.market.update() {
            self.statistics.trading_day = market.trading_day;
        }
        let (read, update) = self.statistics.turn(now, wanted.figures);
        match update {
            Update::Unchanged => {}
            Update::Withdrawn => out.figures = None,
            Update::Current(figures) => out.put_figures(figures),
        }
        done + read
    }
}

impl Uplink {
    fn put(&mut self, kind: u8, body: &[u8]) {
        if self.failure.is_ok() {
            self.failure = self.sender.put(&[&[kind], body]);
        }
    }

    /// Sends the figures that have changed. The first message is sent even if it is empty.
    fn put_figures(&mut self, current: DayParts) {
        let sent = self.figures.take();
        let numbers = current.keys().chain(sent.iter().flat_map(HashMap::keys));
        let changed = numbers.filter(|number| {
            sent.as_ref().and_then(|sent| sent.get(number)) != current.get(number)
        });
        let changed = DayParts::from_iter(
            changed.map(|number| (*number, current.get(number).copied().unwrap_or_default())),
        );
        if sent.is_none() || !changed.is_empty() {
            self.put(DAY_PARTS, &serde_json::to_vec(&changed).unwrap_or_default());
        }
        self.figures = Some(current);
    }
}

impl Follower for Uplink {
    fn position(&self) -> Option<((u16, u32), u64)> {
        self.position
    }

    fn take(&mut self, _: Line, packet: &[u8], _: u64) {
        if let Ok(Packet { header, .. }) = Packet::parse(packet) {
            let next = header.sequence.get() + u64::from(header.message_count.get());
            self.position = Some(((header.channel.get(), header.epoch.get()), next));
        }
        self.put(INCREMENTAL, packet);
    }
}
