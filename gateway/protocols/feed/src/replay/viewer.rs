//! Keeps the views current: the day's statistics always, and the books while a client wants views.
//!
//! Books cost more than all other work of the thread together. Statistics cost little, and
//! could not be restored later if the history is shorter than the day.
//!
//! ```text
//! Dropped ──a client──► Restoring ──cycle──► Kept ──a book is not live──► Repairing
//!    ▲                                       │  ▲                             │
//!    └────────── no client for a minute ─────┘  └─────────── cycle ───────────┘
//! ```
//! Next: `book_requests.rs`, and `tcp/viewing.rs`, which sends the views.

use crate::book_requests::{BookRequester, Received};
use crate::day_start::{find_day_start, time_of};
use crate::replay::earlier_days::EarlierDays;
use crate::replay::source::Supply;
use codecs::trading_day::TradingDay;
use marketdata::packet::PacketBuffer;
use marketdata::views::Views;
use marketdata::{Line, State};
use sbe_schemas::types::PacketFlags;
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::sync::Mutex;
use storage::derived::feed_history::{HistoryError, HistoryReader};
use sys::Disk;

/// Books are kept this long after the last client has left.
const LINGER_NS: u64 = 60 * NS_PER_S;
/// Interval at which the books are checked. It doubles while a cycle leaves one that is not live.
const CHECK_NS_MIN: u64 = 20 * NS_PER_MS;
const CHECK_NS_MAX: u64 = 10 * NS_PER_S;

/// Follows the channel from the start of the day, by sequence. It reads from the window and the
/// history, so no message is lost.
pub struct Viewer<D: Disk> {
    /// Views built from the messages.
    pub views: Views,
    reader: HistoryReader<D>,
    trading_day: TradingDay,
    /// Sequence of the next message; `None` before the first one.
    next: Option<u64>,
    /// It has reached the live feed since the start.
    has_caught_up: bool,
    earlier_days: EarlierDays,
    /// `None`: the books are always kept, and restored by the snapshot channel.
    on_demand: Option<Box<BooksOnDemand>>,
}

impl<D: Disk> Viewer<D> {
    /// For a channel whose old messages are in the history of `reader`.
    pub fn new(views: Views, reader: HistoryReader<D>, trading_day: TradingDay) -> Self {
        Self {
            views,
            reader,
            trading_day,
            next: None,
            has_caught_up: false,
            earlier_days: EarlierDays::Done,
            on_demand: None,
        }
    }

    /// Keeps the books of this channel only while views are wanted, and gets them from `requester`.
    #[must_use]
    pub fn with_books_on_demand(
        mut self,
        requester: BookRequester,
        channel: u16,
        epoch: u32,
    ) -> Self {
        self.views.drop_books();
        self.on_demand = Some(Box::new(BooksOnDemand {
            requester: Mutex::new(requester),
            heartbeat: PacketBuffer::new(channel, epoch, PacketFlags::EMPTY),
            books: Books::Dropped,
            wanted_until_ns: 0,
            check_interval_ns: CHECK_NS_MIN,
        }));
        self
    }

    pub(super) fn next(&self) -> Option<u64> {
        self.next
    }

    /// Whether the views may be sent.
    pub(super) fn is_current(&self) -> bool {
        let books = self.on_demand.as_ref().map(|on_demand| on_demand.books);
        self.has_caught_up && !matches!(books, Some(Books::Dropped | Books::Restoring))
    }

    pub(super) fn reads_public_snapshots(&self) -> bool {
        self.on_demand.is_none()
    }

    pub(super) fn on_public_snapshot(&mut self, packet: &[u8], now: u64) {
        if self.reads_public_snapshots() {
            self.views.on_packet(Line::Snapshot, packet, now);
        }
    }

    /// Restores or drops the books. Returns the amount of work done.
    pub(super) fn follow_demand(&mut self, has_clients: bool, now: u64) -> usize {
        let (Some(on_demand), Some(next)) = (&mut self.on_demand, self.next) else { return 0 };
        if has_clients && self.has_caught_up {
            on_demand.wanted_until_ns = now + LINGER_NS;
        }
        on_demand.turn(&mut self.views, next, now)
    }

    /// Reads a piece of the earlier days, after the current one. Returns the amount of work done.
    pub(super) fn read_earlier_days(&mut self, supply: &mut Supply) -> usize {
        if !self.has_caught_up || self.next != Some(self.views.next()) {
            return 0;
        }
        self.earlier_days.turn(&mut self.views, supply, &mut self.reader, &self.trading_day)
    }

    pub(super) fn turn(
        &mut self,
        supply: &mut Supply,
        bytes_max: usize,
        now: u64,
        utc: u64,
    ) -> usize {
        let Some(newest) = supply.window.first() else { return 0 };
        let from = match self.next {
            Some(next) => next,
            None => match self.first_of_day(newest, utc) {
                Some(first) => first,
                None => return 0,
            },
        };
        let views = &mut self.views;
        let take = |packet: &[u8]| views.on_packet(Line::Tcp, packet, now);
        let to = match supply.give(&mut self.reader, (from, u64::MAX), bytes_max, take) {
            Ok(to) => to,
            // Messages that are no longer kept are a gap. The next snapshots restore the books.
            Err(error) => {
                self.withhold_statistics(&error, utc);
                newest.max(from)
            }
        };
        self.next = Some(to);
        self.has_caught_up |= self.next >= supply.window.next();
        (to - from) as usize
    }

    /// First message of today that is still kept; at most `newest`, which exists. `None`: the
    /// history has not caught up yet. A start writes it again from the last snapshot on.
    fn first_of_day(&mut self, newest: u64, utc: u64) -> Option<u64> {
        if newest == 1 {
            return Some(1);
        }
        let began = self.trading_day.begun(utc);
        let start = match time_of(&mut self.reader, newest - 1) {
            Ok(None) => return None,
            Ok(Some(_)) => find_day_start(&mut self.reader, began),
            Err(error) => Err(error),
        };
        let first = match start {
            Ok(first) => {
                // A start sends its last packets again, and they may be the end of an earlier day.
                if first > 1 {
                    self.views.withhold_statistics(began.saturating_sub(1));
                }
                self.earlier_days = EarlierDays::Before(first);
                first
            }
            Err(error) => {
                self.withhold_statistics(&error, utc);
                // The kept part of the day still has the last trades.
                self.reader.first_seq().ok().flatten().unwrap_or(newest)
            }
        };
        Some(first.min(newest))
    }

    fn withhold_statistics(&mut self, error: &HistoryError, utc: u64) {
        self.views.withhold_statistics(utc);
        self.earlier_days = EarlierDays::Done;
        tracing::warn!(
            "feed: the views have no statistics until the next trading day: {error}\n  fix: let \
             feed.history_mib cover a day"
        );
    }
}

/// See the top of this file.
#[derive(Clone, Copy)]
enum Books {
    Dropped,
    Restoring,
    Kept { check_due_ns: u64 },
    Repairing,
}

struct BooksOnDemand {
    /// Never locked. It lets a viewer be `Sync`.
    requester: Mutex<BookRequester>,
    heartbeat: PacketBuffer,
    books: Books,
    wanted_until_ns: u64,
    check_interval_ns: u64,
}

impl BooksOnDemand {
    /// `next` is the sequence of the views' next message. Returns the amount of work done.
    fn turn(&mut self, views: &mut Views, next: u64, now: u64) -> usize {
        let is_wanted = now < self.wanted_until_ns;
        match self.books {
            Books::Dropped if is_wanted => {
                views.keep_books();
                // The views join the channel here, also if it is quiet.
                views.on_packet(Line::Tcp, self.heartbeat.heartbeat(next, 0), now);
                self.requester().request(next);
                self.books = Books::Restoring;
            }
            Books::Restoring | Books::Repairing => {
                let take = |packet: &[u8]| views.on_packet(Line::Snapshot, packet, now);
                if let Received::Part { packets } = self.requester().receive(next, take) {
                    return packets;
                }
                self.books = Books::Kept { check_due_ns: now + self.check_interval_ns };
                return 1;
            }
            Books::Kept { .. } if !is_wanted => {
                views.drop_books();
                self.books = Books::Dropped;
            }
            Books::Kept { check_due_ns } if now >= check_due_ns => self.check(views, next, now),
            Books::Dropped | Books::Kept { .. } => {}
        }
        0
    }

    fn requester(&mut self) -> &mut BookRequester {
        self.requester.get_mut().expect("it is never locked")
    }

    /// Requests a cycle after a gap, or for an instrument that was listed since the last one.
    fn check(&mut self, views: &mut Views, next: u64, now: u64) {
        // A gap counts as lost only at a later packet, which a quiet market does not send.
        views.on_packet(Line::Tcp, self.heartbeat.heartbeat(next, 0), now);
        if views.subscriber().instruments().all(|(_, it)| it.state() == State::Live) {
            self.check_interval_ns = CHECK_NS_MIN;
            self.books = Books::Kept { check_due_ns: now + CHECK_NS_MIN };
        } else {
            self.check_interval_ns = CHECK_NS_MAX.min(2 * self.check_interval_ns);
            self.requester().request(next);
            self.books = Books::Repairing;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::book_requests::{BookSender, book_requests};
    use engine::{CommandBuffer, Commands, Engine, Limits};
    use marketdata::SubscriberLimits;
    use marketdata::packer::Packer;
    use marketdata::snapshot::SnapshotCycle;
    use sbe_schemas::header::{Message, fill_text};
    use sbe_schemas::journal as j;
    use sbe_schemas::types::{Decimal8, Phase};
    use sys::fs::sim_disk::SimDisk;

    /// The hot engine and the shadow engine list instruments, each at its own pace.
    struct Rig {
        hot: Engine,
        shadow: Engine,
        packer: Packer,
        supply: Supply,
        viewer: Viewer<SimDisk>,
        books: BookSender,
        now: u64,
    }

    /// Returns the events of the next listing.
    fn list_instrument(engine: &mut Engine) -> Vec<engine::Event> {
        let one = Decimal8::new(1);
        let symbol = format!("S{}", engine.instruments().len());
        let mut batch = CommandBuffer::new();
        if engine.seq() == 0 {
            assert!(batch.push(&j::TermStarted { term: 1.into(), ..Message::ZERO }));
        }
        assert!(batch.push(&j::InstrumentDefine {
            symbol: fill_text(symbol.as_bytes()).unwrap(),
            tick_size: one,
            lot_size: one,
            quantity_max: one,
            phase: Phase::Continuous.into(),
            ..Message::ZERO
        }));
        let mut events = Vec::new();
        engine.begin_batch(engine.seq() + 1, 1);
        assert_eq!(engine.step(&mut events), engine::Step::Done);
        for command in Commands::new(batch.bytes()) {
            assert_eq!(engine.apply(engine.seq() + 1, command, &mut events), engine::Step::Done);
        }
        engine.end_batch(batch.count(), &mut events);
        events
    }

    impl Rig {
        fn new() -> Self {
            let (requester, books) = book_requests(SnapshotCycle::new(2, 1));
            let reader = HistoryReader::open(SimDisk::new(1), "data".as_ref());
            let views = Views::new(SubscriberLimits::default(), 0);
            let viewer = Viewer::new(views, reader, TradingDay::default());
            Self {
                hot: Engine::new(Limits::default()),
                shadow: Engine::new(Limits::default()),
                packer: Packer::new(1, 1),
                supply: Supply::new(1, 1, 64),
                viewer: viewer.with_books_on_demand(requester, 1, 1),
                books,
                now: 1,
            }
        }

        fn publish_listing(&mut self) {
            for event in list_instrument(&mut self.hot) {
                self.packer.on_event(&event, |packet| self.supply.window.push(packet));
            }
            assert_eq!(self.supply.window.next(), Some(self.hot.feed_seq()));
        }

        /// Runs both threads, and returns the live books; `None`: no view may be sent.
        fn run(&mut self, has_clients: bool, ms: u64) -> Option<usize> {
            for _ in 0..ms {
                self.now += NS_PER_MS;
                self.viewer.turn(&mut self.supply, 1 << 20, self.now, 0);
                self.viewer.follow_demand(has_clients, self.now);
                if self.books.has_request() {
                    self.books.begin_cycle(&self.shadow, || {});
                }
                self.books.send_burst();
            }
            let is_live = |number: &u32| self.viewer.views.top(*number, 0).is_some();
            self.viewer.is_current().then(|| (1..10).filter(is_live).count())
        }
    }

    #[test]
    fn books_exist_only_from_the_first_client_until_a_minute_after_the_last() {
        let mut rig = Rig::new();
        rig.publish_listing();
        list_instrument(&mut rig.shadow);
        for _ in 0..2 {
            assert_eq!(rig.run(false, 100), None);
            assert_eq!(rig.viewer.views.subscriber().instruments().count(), 0);
            assert_eq!(rig.run(true, 3), Some(1));
            assert_eq!(rig.run(false, 59_990), Some(1));
        }
    }

    #[test]
    fn no_view_is_sent_from_books_that_are_behind_the_feed_or_ahead_of_it() {
        let mut rig = Rig::new();
        rig.publish_listing();
        assert_eq!(rig.run(true, 100), None);
        list_instrument(&mut rig.shadow);
        list_instrument(&mut rig.shadow);
        assert_eq!(rig.run(true, 100), None);
        rig.publish_listing();
        assert_eq!(rig.run(true, 3), Some(2));
    }

    #[test]
    fn an_instrument_that_is_listed_later_gets_its_book_without_an_order() {
        let mut rig = Rig::new();
        for instruments in 1..4 {
            rig.publish_listing();
            list_instrument(&mut rig.shadow);
            assert_eq!(rig.run(true, 100), Some(instruments));
        }
    }
}
