//! The books and trades of one partition: `options.rs` and `sockets.rs` ─► `marketdata::Subscriber`
//! ─► `events.rs` ─► `readers.rs`. This file has what a program calls, `receive.rs` applies packets,
//! and `work.rs` waits for them.
//!
//! A book is state: every read applies all that has arrived. Only events wait for a slow reader.

mod age;
mod arrivals;
mod backlog;
mod connection;
pub(crate) mod diagnosis;
pub(crate) mod events;
mod lease;
pub(crate) mod options;
mod queue;
pub(crate) mod readers;
mod receive;
mod replay;
pub(crate) mod sockets;
mod tcp_age;
pub(crate) mod tcp_feed;
mod tcp_patience;
mod tcp_snapshots;
mod work;

use crate::notices::{Notice, Notices};
use crate::waiting::{nanos, wait_for_descriptors};
use crate::{Error, Waitable};
use age::Age;
use diagnosis::Diagnosis;
use events::{Events, MarketEvent};
use marketdata::{Book, Line, State, Subscriber, SubscriberLimits};
use options::FeedOptions;
use readers::{Interest, ReaderId, Readers};
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use sockets::FeedSockets;
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

/// The unread events of one reader.
const EVENTS_MAX: usize = 1 << 20;
/// A read that has an event waiting leaves the sockets alone for this time.
const RECEIVE_INTERVAL_NS: u64 = NS_PER_MS;
/// The default wait for the first packet.
const START_TIMEOUT_NS: u64 = 3 * NS_PER_S;
/// The number of a feed's only source in its sockets.
const SOURCE: u16 = 1;

/// The feed of one partition.
pub struct Feed {
    sockets: FeedSockets,
    subscriber: Subscriber,
    events: Events,
    readers: Readers,
    notices: Notices,
    event_time: u64,
    /// When the sockets were last read.
    received_at: u64,
    /// When they last had something.
    input_at: u64,
    /// `None`: the source is not TCP, so its packets show their age when they arrive.
    age: Option<Age>,
    /// The source sends nothing before a response to this program's requests.
    needs_handshake: bool,
    /// What the next call of `work` continues.
    catch_up: Option<work::CatchUp>,
    overflows: u64,
    /// Without any packet the feed is silent from this time on. `None`: it is, or it has had one.
    start_deadline: Option<u64>,
    is_silent: bool,
    silence_advice: &'static str,
    expects_snapshots: bool,
    lacks_snapshots: bool,
    /// When to check again whether snapshots are needed.
    snapshot_check_due: u64,
    diagnosis: Diagnosis,
    started: Instant,
}

impl Feed {
    /// Joins the groups, or begins to connect. It waits only for the first address of a name.
    ///
    /// # Errors
    /// An address is wrong, or a group cannot be joined.
    pub fn open(options: &FeedOptions) -> Result<Self, Error> {
        let mut sockets = options.open_sockets()?;
        let ask = options.gap_request_limits();
        let limits = SubscriberLimits { ask, ..SubscriberLimits::growing() };
        let mut subscriber = Subscriber::new(limits);
        let is_offline = sockets.is_offline();
        if !is_offline {
            subscriber.watch_for_silence(None);
        }
        sockets.watch_backlogs().map_err(|error| Error::system("feed", error))?;
        Ok(Self {
            sockets,
            subscriber,
            events: Events::new(),
            // The program sets the pace of an offline feed, and may pass a whole capture at once.
            readers: Readers::new(
                if is_offline { usize::MAX } else { EVENTS_MAX },
                !is_offline && options.expects_snapshots(),
            ),
            notices: Notices::default(),
            event_time: 0,
            received_at: 0,
            input_at: 0,
            age: options.tcp.as_ref().map(|_| Age::default()),
            needs_handshake: options.tcp.is_some() || options.lease.is_some(),
            catch_up: None,
            overflows: 0,
            start_deadline: (!is_offline).then_some(START_TIMEOUT_NS),
            is_silent: false,
            silence_advice: options.silence_advice(),
            expects_snapshots: options.expects_snapshots(),
            lacks_snapshots: false,
            snapshot_check_due: 0,
            diagnosis: Diagnosis::default(),
            started: Instant::now(),
        })
    }

    /// Sets the silence, or the age of the newest packet, after which no book is live. By default
    /// that is three heartbeats and at least 3 s, and never for a feed without sockets.
    pub fn set_stale_after(&mut self, silence: Duration) {
        self.subscriber.watch_for_silence(Some(nanos(silence)));
        self.start_deadline = self.start_deadline.and(Some(nanos(silence)));
    }

    /// Waits for the next event; with zero it does not block. The books have all that has arrived,
    /// so they may be ahead of the event.
    ///
    /// # Errors
    /// An error of the operating system.
    pub fn poll(&mut self, timeout: Duration) -> Result<Option<MarketEvent>, Error> {
        let started = Instant::now();
        loop {
            if let Some(event) = self.read(ReaderId::MAIN)? {
                return Ok(Some(event));
            }
            if !self.wait(started, timeout)? {
                return Ok(None);
            }
        }
    }

    /// Whether the books may be read. In the middle of a change a book may be crossed, so events
    /// wait for its end.
    pub fn is_whole(&self) -> bool {
        self.subscriber.is_between_events() || self.is_silent
    }

    /// Adds a reader, which gets its own events from now on: those of these symbols, or of all.
    pub fn open_reader(&mut self, interest: Interest, symbols: &[&str]) -> ReaderId {
        self.readers.open(interest, symbols)
    }

    /// Drops a reader and its events.
    ///
    /// # Errors
    /// No such reader was opened.
    pub fn close_reader(&mut self, reader: ReaderId) -> Result<(), Error> {
        self.readers.close(reader)
    }

    /// As [`Self::poll`] without waiting, for any reader.
    ///
    /// # Errors
    /// There is no such reader, or an error of the operating system.
    pub fn read(&mut self, reader: ReaderId) -> Result<Option<MarketEvent>, Error> {
        let now_ns = self.now_ns();
        let has_event = !self.readers.use_queue(reader)?.is_empty() && self.is_whole();
        if !has_event || now_ns >= self.received_at + RECEIVE_INTERVAL_NS {
            self.receive()?;
        }
        if !self.is_whole() {
            return Ok(None);
        }
        let Some(timed) = self.readers.use_queue(reader)?.pop(now_ns, &mut self.notices) else {
            return Ok(None);
        };
        self.event_time = timed.time;
        Ok(Some(timed.event))
    }

    /// The first reader from this one on that has an event.
    pub fn next_ready_reader(&self, from: ReaderId) -> Option<ReaderId> {
        if self.is_whole() { self.readers.next_with_event(from) } else { None }
    }

    /// The time until [`Self::work`] is due, unless the descriptor is readable earlier. Unlike
    /// `next_deadline`, it does not count the events that wait for a poll.
    pub fn next_work(&self) -> Duration {
        if self.sockets.is_offline() {
            return Duration::MAX;
        }
        let now_ns = self.now_ns();
        let start_in_ns = self.start_deadline.map(|deadline| deadline.saturating_sub(now_ns));
        let tick_in_ns = self.subscriber.next_tick_in(now_ns).or(start_in_ns);
        let tick_in = tick_in_ns.map_or(Duration::MAX, Duration::from_nanos);
        let too_old_at = self.age.as_ref().and_then(|age| age.deadline(self.age_limit()));
        let too_old_in = too_old_at.map_or(Duration::MAX, |at| at - Instant::now());
        tick_in.min(too_old_in).min(self.sockets.next_deadline())
    }

    /// The next line for the program's log: a gap, a silence, a slow reader, or why no book is live.
    pub fn take_notice(&mut self) -> Option<Notice> {
        self.notices.take()
    }

    /// The venue's time up to which the live books are current: nanoseconds since 1970 UTC.
    pub fn time(&self) -> u64 {
        self.subscriber.time()
    }

    /// The venue's time of the last event: nanoseconds since 1970 UTC.
    pub fn event_time(&self) -> u64 {
        self.event_time
    }

    /// The book of an instrument, if it is complete and current. Read it after a poll has returned
    /// an event, or [`Self::work`] has returned true: otherwise it may be in the middle of a change.
    pub fn book(&self, instrument: u32) -> Option<&Book> {
        let instrument = self.subscriber.instrument(instrument)?;
        (instrument.state() == State::Live).then(|| instrument.book())
    }

    /// The last symbol that the feed has given an instrument, even if that has left it since.
    pub fn symbol_of(&self, instrument: u32) -> Option<&str> {
        str::from_utf8(sbe_schemas::header::text(self.readers.symbol(instrument)?)).ok()
    }

    /// For instruments, phases, bands and statistics.
    pub fn subscriber(&self) -> &Subscriber {
        &self.subscriber
    }

    /// Passes a packet, or only the time, to a feed without sockets. `now_ns` is any steady clock.
    ///
    /// # Errors
    /// The feed has sockets.
    pub fn put_packet(&mut self, packet: Option<(Line, &[u8])>, now_ns: u64) -> Result<(), Error> {
        if !self.sockets.is_offline() {
            return Err(Error::invalid("this feed reads its own sockets"));
        }
        let listen = &mut |event: marketdata::FeedEvent<'_>| self.events.on_event(event);
        match packet {
            Some((line, packet)) => self.subscriber.on_packet(line, packet, now_ns, listen),
            None => self.subscriber.on_tick(now_ns, listen),
        }
        self.publish_events(0);
        Ok(())
    }

    fn age_limit(&self) -> Duration {
        Duration::from_nanos(self.subscriber.age_limit_ns().unwrap_or(START_TIMEOUT_NS))
    }

    /// No time passes for the readers of an offline feed.
    fn now_ns(&self) -> u64 {
        if self.sockets.is_offline() { 0 } else { nanos(self.started.elapsed()) }
    }

    /// Waits until there is work. `false`: the time is over, or the feed is offline.
    fn wait(&self, started: Instant, timeout: Duration) -> Result<bool, Error> {
        match timeout.checked_sub(started.elapsed()) {
            Some(rest) if !self.sockets.is_offline() => {
                wait_for_descriptors([self.as_fd()], rest.min(self.next_work())).map(|()| true)
            }
            _ => Ok(false),
        }
    }
}

impl AsFd for Feed {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.sockets.as_fd()
    }
}

impl Waitable for Feed {
    fn next_deadline(&self) -> Duration {
        if self.is_whole() && self.readers.has_awaited_event() {
            Duration::ZERO
        } else {
            self.next_work()
        }
    }
}
