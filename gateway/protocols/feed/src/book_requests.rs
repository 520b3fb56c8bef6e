//! Gets the books of the views from the shadow engine, as a snapshot cycle of their own.
//!
//! ```text
//! BookRequester ── request ──► BookSender        (shadow engine)
//!               ◄── Begun, the packets, Ended ──
//! ```
//! The cycle is sent at once, whatever the interval and the bandwidth of the snapshot channel.
//! Next: `replay/viewer.rs`.

use crate::publisher::Lines;
use crate::tap::{TapIn, TapOut, tap};
use engine::Engine;
use marketdata::snapshot::SnapshotCycle;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::sync::{Arc, OnceLock};
use sys::Doorbell;

const TAP_PACKETS: usize = 256;
/// Packets that either side handles before it returns to its other work.
const TURN_PACKETS_MAX: usize = 64;

/// Connects a requester with the sender of these cycles.
pub fn book_requests(cycle: SnapshotCycle) -> (BookRequester, BookSender) {
    let (tap_in, mut tap_out) = tap(TAP_PACKETS);
    tap_out.set_open(true);
    let (request, requests) = channel();
    let (report, reports) = channel();
    let doorbell = Arc::default();
    let requester = BookRequester {
        request,
        doorbell: Arc::clone(&doorbell),
        reports,
        tap: tap_out,
        progress: None,
    };
    let sender = BookSender { requests, doorbell, report, tap: tap_in, cycle, wanted_seq: None };
    (requester, sender)
}

#[derive(Clone, Copy)]
enum Progress {
    /// The books include the feed's messages before this sequence.
    Begun { next_seq: u64 },
    /// All packets are in the tap.
    Ended,
}

/// The end of the thread `feed`. It has one request at a time.
pub struct BookRequester {
    request: Sender<u64>,
    doorbell: Arc<OnceLock<Doorbell>>,
    reports: Receiver<Progress>,
    tap: TapOut,
    progress: Option<Progress>,
}

/// The result of [`BookRequester::receive`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Received {
    Part { packets: usize },
    All,
}

impl BookRequester {
    /// Requests books that include at least the messages before `next_seq`.
    pub(crate) fn request(&mut self, next_seq: u64) {
        // The shadow engine ends only when the venue stops.
        let _ = self.request.send(next_seq);
        if let Some(doorbell) = self.doorbell.get() {
            doorbell.ring();
        }
    }

    /// Passes packets on, but no book that is ahead of a reader whose next message is `next_seq`.
    pub(crate) fn receive(&mut self, next_seq: u64, mut take: impl FnMut(&[u8])) -> Received {
        if self.progress.is_none() {
            self.progress = self.reports.try_recv().ok();
        }
        match self.progress {
            None => return Received::Part { packets: 0 },
            Some(Progress::Begun { next_seq: of_books }) if of_books > next_seq => {
                return Received::Part { packets: 0 };
            }
            Some(Progress::Begun { .. }) => {
                self.progress = self.reports.try_recv().ok().or(self.progress);
            }
            Some(Progress::Ended) => {}
        }
        for packets in 0..TURN_PACKETS_MAX {
            match self.tap.next_packet() {
                Some(packet) => take(packet),
                None if matches!(self.progress, Some(Progress::Ended)) => {
                    self.progress = None;
                    return Received::All;
                }
                None => return Received::Part { packets },
            }
        }
        Received::Part { packets: TURN_PACKETS_MAX }
    }
}

/// The end of the shadow engine.
pub struct BookSender {
    requests: Receiver<u64>,
    doorbell: Arc<OnceLock<Doorbell>>,
    report: Sender<Progress>,
    tap: TapIn,
    cycle: SnapshotCycle,
    wanted_seq: Option<u64>,
}

impl BookSender {
    /// From now on each request rings the doorbell of this end's thread.
    pub fn wake_through(&self, doorbell: Doorbell) {
        self.doorbell.get_or_init(|| doorbell);
    }

    /// Whether [`Self::begin_cycle`] may have work.
    pub fn has_request(&mut self) -> bool {
        if self.wanted_seq.is_none() {
            self.wanted_seq = self.requests.try_recv().ok();
        }
        self.wanted_seq.is_some()
    }

    /// Begins the requested cycle, unless the engine is still too far behind the feed. `pause` is
    /// called between short stretches of work.
    pub fn begin_cycle(&mut self, engine: &Engine, pause: impl FnMut()) {
        let next_seq = engine.feed_seq();
        if self.wanted_seq.take_if(|wanted_seq| *wanted_seq <= next_seq).is_none() {
            return;
        }
        self.cycle.begin(engine, pause);
        // The requester ends only when the venue stops.
        let _ = self.report.send(Progress::Begun { next_seq });
        self.report_if_ended();
    }

    /// Whether the cycle has further packets.
    pub fn is_sending(&self) -> bool {
        self.cycle.is_sending()
    }

    /// Sends the next packets, if the requester has room for them.
    pub fn send_burst(&mut self) {
        if !self.is_sending() || !self.tap.has_room(TURN_PACKETS_MAX) {
            return;
        }
        for _ in 0..TURN_PACKETS_MAX {
            let Some(packet) = self.cycle.next_packet() else { break };
            self.tap.send(packet);
        }
        self.report_if_ended();
    }

    fn report_if_ended(&self) {
        if !self.is_sending() {
            let _ = self.report.send(Progress::Ended);
        }
    }
}
