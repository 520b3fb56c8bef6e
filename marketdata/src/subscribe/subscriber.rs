//! A subscriber: packets of three groups in, books and events out. It owns no socket and no clock.
//!
//! `arbiter.rs` merges lines A and B and reports lost messages, `recovery.rs` reads the snapshot
//! channel, and `books.rs` has the instruments. This file connects them, and tracks the epoch. No
//! input causes a panic, and [`SubscriberLimits`] bounds the memory. docs/wire/feed.md describes the
//! procedure.

use super::books::{Books, SnapshotUser};
use super::description::Part;
use super::listener::{Listener, counted};
use super::look_ahead::look_ahead;
use super::silence::{SilenceWatch, SnapshotWatch};
use crate::arbiter::{Arbiter, PacketOutcome};
use crate::feed_event::{FeedEvent, Statistics};
use crate::gap_recovery::{GapRequest, GapRequestLimits, Way};
use crate::instrument::Instrument;
use crate::packet::Packet;
use crate::recovery::Collector;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{PacketFlags, PacketHeader, ReplayRefusal};

/// The timeouts of a gap are a few of these.
const GAP_TICK_NS: u64 = 1_000_000;

/// Source of a packet. It is determined by the group, because packets of A and B are identical. A
/// snapshot is recognised by its flag, whatever its source.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Line {
    /// Incremental channel, line A.
    A,
    /// Incremental channel, line B.
    B,
    /// Snapshot channel.
    Snapshot,
    /// Responses to UDP requests.
    Udp,
    /// Responses to TCP requests, or the live feed over TCP: packets without their frames.
    Tcp,
}

/// Limits of a subscriber.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SubscriberLimits {
    /// Number of instruments. Others are ignored and counted.
    pub instruments_max: usize,
    /// Orders in all books, and again in the snapshot that is being collected.
    pub orders_max: usize,
    /// Messages kept by all instruments that wait for a snapshot.
    pub waiting_max: usize,
    /// Bytes of packets held behind a gap. When they are exceeded, the gap counts as lost.
    pub held_bytes_max: usize,
    /// Time that a packet may be late on both lines before it counts as lost, if retransmission is
    /// not available.
    pub late_ns: u64,
    /// Available retransmission services.
    pub ask: GapRequestLimits,
}

impl Default for SubscriberLimits {
    fn default() -> Self {
        Self {
            instruments_max: 1024,
            orders_max: 1 << 20,
            waiting_max: 1 << 18,
            held_bytes_max: 4 << 20,
            late_ns: 20_000_000,
            ask: GapRequestLimits::NOBODY,
        }
    }
}

impl SubscriberLimits {
    /// For a trusted feed: instruments and books grow with the venue, whose operator can raise its
    /// limits at any time. Memory is allocated as it is needed.
    pub fn growing() -> Self {
        let unlimited = usize::MAX / 2;
        Self { instruments_max: unlimited, orders_max: unlimited, ..Self::default() }
    }
}

/// The subscriber; see the top of this file.
pub struct Subscriber {
    limits: SubscriberLimits,
    /// Numbers of the incremental and the snapshot channel, from their first packets.
    channels: [Option<u16>; 2],
    /// From the first packet of either channel. It can rise.
    epoch: Option<u32>,
    arbiter: Arbiter,
    collector: Collector,
    books: Books,
    statistics: Statistics,
    /// The next request, until the driver takes it.
    gap_request: Option<GapRequest>,
    silence: Option<SilenceWatch>,
    snapshot_watch: SnapshotWatch,
    compares_orders: bool,
}

impl Subscriber {
    /// Before the first packet. A subscriber can join at any time.
    pub fn new(limits: SubscriberLimits) -> Self {
        Self {
            limits,
            channels: [None; 2],
            epoch: None,
            arbiter: arbiter(&limits),
            collector: Collector::new(limits.orders_max),
            books: Books::new(limits),
            statistics: Statistics::default(),
            gap_request: None,
            silence: None,
            snapshot_watch: SnapshotWatch::default(),
            compares_orders: false,
        }
    }

    /// Handles a packet received at `now` (nanoseconds of a monotonic clock).
    pub fn on_packet(
        &mut self,
        line: Line,
        bytes: &[u8],
        now: u64,
        listen: &mut impl FnMut(FeedEvent<'_>),
    ) {
        self.on_packet_for(line, bytes, now, listen);
    }

    /// The same for any listener.
    #[doc(hidden)]
    pub fn on_packet_for(
        &mut self,
        line: Line,
        bytes: &[u8],
        now: u64,
        listen: &mut impl Listener,
    ) {
        self.check_gap(now, listen);
        let packet = Packet::parse(bytes);
        let line = match &packet {
            Ok(packet) if packet.header.flags.has(PacketFlags::SNAPSHOT) => Line::Snapshot,
            _ => line,
        };
        match line {
            Line::A => self.statistics.packets_a += 1,
            Line::B => self.statistics.packets_b += 1,
            Line::Snapshot => self.statistics.packets_snapshot += 1,
            Line::Udp | Line::Tcp => self.statistics.packets_replay += 1,
        }
        let Ok(packet) = packet else {
            self.statistics.unreadable += 1;
            return;
        };
        if packet.header.flags.has(PacketFlags::CONTROL) {
            return self.on_control(line, &packet);
        }
        if !self.is_for_us(line, &packet, listen) {
            return;
        }
        match line {
            Line::A | Line::B | Line::Udp | Line::Tcp => {
                if line != Line::Udp
                    && let Some(silence) = &mut self.silence
                {
                    silence.on_packet(line == Line::B, packet.header, now);
                }
                let before = self.statistics.messages;
                self.on_incremental(&packet, bytes, now, listen);
                self.snapshot_watch.on_incremental_packet(now, || self.books.need_snapshot());
                if matches!(line, Line::Udp | Line::Tcp) {
                    self.statistics.messages_replayed += self.statistics.messages - before;
                }
            }
            Line::Snapshot => {
                self.snapshot_watch.on_snapshot_packet();
                self.on_snapshot(&packet, listen);
            }
        }
    }

    /// From now on, a live book is compared with its snapshots order by order, and not only by their
    /// checksum. That builds every book again in each cycle.
    pub fn compare_snapshot_orders(&mut self) {
        self.compares_orders = true;
    }

    /// From now on, [`Self::on_tick`] makes all books stale once both lines have been silent for
    /// `limit_ns`, or the venue has stopped. `None`: three heartbeats, and at least 3 s.
    pub fn watch_for_silence(&mut self, limit_ns: Option<u64>) {
        self.silence.get_or_insert_default().limit_ns = limit_ns;
    }

    /// The last packet had waited this long before it was handled, so the silence began earlier.
    pub fn backdate_last_packet(&mut self, waited_ns: u64) {
        if let Some(SilenceWatch { deadline: Some(deadline), .. }) = &mut self.silence {
            *deadline = deadline.saturating_sub(waited_ns);
        }
    }

    /// A full buffer has dropped the newest packets. The books are stale until a later packet shows
    /// what is missing.
    pub fn on_overflow(&mut self, listen: &mut impl FnMut(FeedEvent<'_>)) {
        let Self { arbiter, books, statistics, .. } = self;
        let mut report = counted(statistics, listen);
        arbiter.begin_doubt(&mut |arrival| books.on_arrival(arrival, &mut report));
    }

    /// For a source that queues packets without losing any, such as TCP. While it is behind the
    /// venue, packets are applied, but the books stay stale. Call it before books are read.
    #[doc(hidden)]
    pub fn set_behind(&mut self, is_behind: bool, listen: &mut impl FnMut(FeedEvent<'_>)) {
        let is_behind = is_behind || self.is_silent();
        let Self { arbiter, books, statistics, .. } = self;
        let mut report = counted(statistics, listen);
        arbiter.set_behind(is_behind, &mut |arrival| books.on_arrival(arrival, &mut report));
    }

    /// The age of the newest packet at which no book is live; `None`: there is no limit.
    #[doc(hidden)]
    pub fn age_limit_ns(&self) -> Option<u64> {
        self.silence.as_ref().map(SilenceWatch::limit_ns)
    }

    /// Whether messages are missing that may still come.
    #[doc(hidden)]
    pub fn has_gap(&self) -> bool {
        self.arbiter.has_gap()
    }

    /// Whether no snapshot cycle has ended since a late start or a gap.
    #[doc(hidden)]
    pub fn awaits_first_cycle(&self) -> bool {
        self.books.discovery.awaits_first_end()
    }

    /// The venue's time of the latest packet or heartbeat of the incremental channel; 0 before the
    /// first.
    pub fn time(&self) -> u64 {
        self.arbiter.latest_time()
    }

    /// Whether the books are stale because of a silence.
    pub fn is_silent(&self) -> bool {
        self.silence.as_ref().is_some_and(|silence| silence.is_silent)
    }

    /// Whether books wait for a snapshot, and only the incremental channel has had packets for 5 s.
    /// The snapshot group is then wrong or blocked, or the venue's cycles are further apart.
    pub fn lacks_snapshots(&self) -> bool {
        self.snapshot_watch.is_lacking
    }

    /// Whether a book waits for a snapshot, or instruments may be unknown after a late start or a
    /// gap. Otherwise the snapshot channel can be left. It takes a step for each instrument.
    pub fn needs_snapshots(&self) -> bool {
        self.books.discovery.is_running() || self.instruments().any(|(_, it)| it.needs_snapshot())
    }

    /// Nanoseconds until [`Self::on_tick`] is due; `None`: only a packet can change anything.
    pub fn next_tick_in(&self, now: u64) -> Option<u64> {
        if self.arbiter.has_gap() {
            return Some(GAP_TICK_NS);
        }
        Some(self.silence.as_ref()?.deadline?.saturating_sub(now))
    }

    /// Detects silence, and packets that neither line has delivered in time. `on_packet` does the
    /// latter as well.
    pub fn on_tick(&mut self, now: u64, listen: &mut impl FnMut(FeedEvent<'_>)) {
        self.check_gap(now, listen);
        let Self { arbiter, books, statistics, silence, .. } = self;
        if silence.as_mut().is_some_and(|silence| silence.on_tick(now)) {
            let mut report = counted(statistics, listen);
            arbiter.begin_doubt(&mut |arrival| books.on_arrival(arrival, &mut report));
        }
    }

    fn check_gap(&mut self, now: u64, listen: &mut impl Listener) {
        let Self { arbiter, books, statistics, .. } = self;
        let mut report = counted(statistics, listen);
        let request = arbiter.on_tick(now, &mut |arrival| books.on_arrival(arrival, &mut report));
        if let Some(GapRequest { from, to, .. }) = request {
            report.on_event(FeedEvent::Asked { from, to });
            self.gap_request = request;
        }
    }

    /// Messages that the driver must request now. Each request is returned once, and again if no
    /// response arrives. Only with [`SubscriberLimits::ask`]. Call it after every packet and tick.
    pub fn take_gap_request(&mut self) -> Option<GapRequest> {
        self.gap_request.take()
    }

    /// Channel and epoch for requests; `None` before the first packet.
    pub fn channel(&self) -> Option<(u16, u32)> {
        Some((self.channels[0]?, self.epoch?))
    }

    /// The service for `way` is not available (no connection, an error). The other one is used.
    pub fn on_unavailable(&mut self, way: Way) {
        self.arbiter.on_rejected(way, true);
    }

    /// Handles a response without messages.
    fn on_control(&mut self, line: Line, packet: &Packet<'_>) {
        let way = match line {
            Line::Udp => Way::Udp,
            Line::Tcp => Way::Tcp,
            _ => {
                self.statistics.unreadable += 1;
                return;
            }
        };
        for message in packet.messages() {
            if let Ok((reject, ..)) = md::ReplayReject::decode(message) {
                match reject.reason.known() {
                    Some(ReplayRefusal::Busy) => {} // The request is repeated.
                    Some(ReplayRefusal::NotKept) => self.arbiter.on_rejected(way, false),
                    _ => self.arbiter.on_rejected(way, true),
                }
            }
        }
    }

    /// All known instruments, in the order of their numbers.
    pub fn instruments(&self) -> impl Iterator<Item = (u32, &Instrument)> {
        let all = self.books.instruments.iter_from(0);
        all.filter(|(_, instrument)| !self.has_left(instrument))
    }

    /// One instrument by its number.
    pub fn instrument(&self, number: u32) -> Option<&Instrument> {
        self.books.instruments.get(number).filter(|instrument| !self.has_left(instrument))
    }

    /// Whether an instrument has moved to the channels of another partition.
    fn has_left(&self, instrument: &Instrument) -> bool {
        let home = instrument.description.partition();
        home != 0 && self.channels[0].is_some_and(|channel| channel.div_ceil(2) != u16::from(home))
    }

    /// Whether the last message was the end of its event, as far as is known, so that the books are
    /// consistent. Check this after a packet, before books are shown or used.
    pub fn is_between_events(&self) -> bool {
        !self.books.is_amid_event
    }

    /// Counts since the start.
    pub fn statistics(&self) -> &Statistics {
        &self.statistics
    }

    /// Sequence of the next message of the incremental channel; `None` before its first packet.
    pub fn next_sequence(&self) -> Option<u64> {
        self.arbiter.expected()
    }

    /// Whether the packet belongs to this channel, group and epoch. A later epoch, or a venue that
    /// has lost its log, resets the subscriber.
    fn is_for_us(&mut self, line: Line, packet: &Packet<'_>, listen: &mut impl Listener) -> bool {
        let PacketHeader { flags, channel, epoch, .. } = *packet.header;
        let channel = channel.get();
        let epoch = epoch.get();
        let is_snapshot = flags.has(PacketFlags::SNAPSHOT);
        let [incremental, snapshot] = &mut self.channels;
        let ours = if is_snapshot { snapshot } else { incremental };
        if is_snapshot != (line == Line::Snapshot) || *ours.get_or_insert(channel) != channel {
            self.statistics.unreadable += 1;
            return false;
        }
        let known_epoch = *self.epoch.get_or_insert(epoch);
        if epoch < known_epoch {
            self.statistics.outdated += 1;
            return false;
        }
        if epoch > known_epoch || (!is_snapshot && self.arbiter.began_anew(packet)) {
            self.epoch = Some(epoch);
            self.arbiter = arbiter(&self.limits);
            self.collector = Collector::new(self.limits.orders_max);
            self.books = Books::new(self.limits);
            counted(&mut self.statistics, listen).on_event(FeedEvent::Reset { epoch });
        }
        true
    }

    fn on_incremental(
        &mut self,
        packet: &Packet<'_>,
        bytes: &[u8],
        now: u64,
        listen: &mut impl Listener,
    ) {
        let Self { arbiter, books, statistics, .. } = self;
        if arbiter.expected() == Some(packet.header.sequence.get()) {
            look_ahead(&books.instruments, packet, listen);
        }
        let outcome = {
            let mut report = counted(statistics, listen);
            arbiter.on_packet(packet, bytes, now, &mut |a| books.on_arrival(a, &mut report))
        };
        match outcome {
            PacketOutcome::Fresh => {}
            PacketOutcome::Heartbeat => statistics.heartbeats += 1,
            PacketOutcome::Duplicate => statistics.duplicates += 1,
            PacketOutcome::Held => statistics.held += 1,
            PacketOutcome::Senseless => statistics.unreadable += 1,
        }
    }

    fn on_snapshot(&mut self, packet: &Packet<'_>, listen: &mut impl Listener) {
        let Self { arbiter, collector, books, statistics, .. } = self;
        let fresh = {
            let mut report = counted(statistics, listen);
            // Before the first message of the channel, no snapshot is of use.
            let next = arbiter.expected().unwrap_or(0);
            for message in packet.messages() {
                if let Ok((recap, ..)) = md::SnapshotRecap::decode(message) {
                    books.with(recap.instrument.get(), &mut report, |instrument, _, _| {
                        instrument.on_recap(recap, next)
                    });
                } else if let Some(part) = Part::decode(message) {
                    books.describe(part.origin().1, &part, &mut report);
                }
            }
            let compares_orders = self.compares_orders;
            let mut user = SnapshotUser { books, report: &mut report, next, compares_orders };
            let fresh = collector.read(packet, &mut user);
            for piece in collector.take_pieces() {
                books.with(
                    piece.begin.instrument.get(),
                    &mut report,
                    |instrument, room, report| {
                        instrument.on_piece(piece, next, room, report);
                    },
                );
            }
            fresh
        };
        statistics.duplicates += u64::from(!fresh);
        if fresh {
            books.discovery.on_packet(packet);
        }
    }
}

fn arbiter(limits: &SubscriberLimits) -> Arbiter {
    Arbiter::new(limits.late_ns, limits.ask, limits.held_bytes_max)
}
