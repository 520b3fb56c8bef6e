//! The books and trades of one partition: `sockets.rs` and `replay.rs` ─► `marketdata::Subscriber`
//! ─► `events.rs`.

pub(crate) mod events;
mod replay;
pub(crate) mod sockets;

use crate::waiting::nanos;
use crate::{Error, Waitable, wait_for_any};
use events::{Events, MarketEvent};
use marketdata::{Book, GapRequestLimits, Line, State, Subscriber, SubscriberLimits, Way};
use sockets::{FeedSockets, Input};
use std::net::{Ipv4Addr, ToSocketAddrs};
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

/// Packets in a poll that finds no event, so that a large snapshot does not hold up the caller.
const POLL_PACKETS_MAX: usize = 256;

/// Addresses are `HOST:PORT`. Without any line, call [`Feed::put_packet`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct FeedOptions {
    /// The group of line A.
    pub line_a: Option<String>,
    /// The group of line B.
    pub line_b: Option<String>,
    /// The group of the snapshots, from which books begin and recover.
    pub snapshot: Option<String>,
    /// The address of the interface that gets the feed; `None`: the kernel chooses.
    pub interface: Option<Ipv4Addr>,
    /// The replay service of each host, separated by commas.
    pub replay: Option<String>,
}

impl FeedOptions {
    /// For these three groups.
    pub fn new(line_a: &str, line_b: &str, snapshot: &str) -> Self {
        Self {
            line_a: Some(line_a.into()),
            line_b: Some(line_b.into()),
            snapshot: Some(snapshot.into()),
            ..Self::default()
        }
    }
}

/// The feed of one partition.
pub struct Feed {
    sockets: FeedSockets,
    subscriber: Subscriber,
    events: Events,
    event_time: u64,
    is_silent: bool,
    /// A feed that has not joined the snapshot group expects none.
    expects_snapshots: bool,
    lacks_snapshots: bool,
    started: Instant,
}

impl Feed {
    /// Joins the groups.
    ///
    /// # Errors
    /// An address is wrong, or a group cannot be joined.
    pub fn open(options: &FeedOptions) -> Result<Self, Error> {
        let mut sockets = FeedSockets::new()?;
        let interface = options.interface.unwrap_or(Ipv4Addr::UNSPECIFIED);
        for (line, name, group) in [
            (Line::A, "line_a", &options.line_a),
            (Line::B, "line_b", &options.line_b),
            (Line::Snapshot, "snapshot", &options.snapshot),
        ] {
            let Some(group) = group else { continue };
            let address = group.trim().to_socket_addrs().ok().and_then(Iterator::last);
            let address = address.ok_or_else(|| {
                Error::invalid(format_args!("{name}: {group:?} is not HOST:PORT"))
            })?;
            sockets
                .add_line(line, address, interface, None)
                .map_err(|error| Error::system(group, error))?;
        }
        let mut limits = SubscriberLimits::growing();
        if let Some(hosts) = &options.replay {
            if sockets.is_offline() {
                return Err(Error::invalid("replay needs a line"));
            }
            sockets.add_replay(1, hosts)?;
            limits.ask = GapRequestLimits::BOTH;
        }
        let mut subscriber = Subscriber::new(limits);
        if !sockets.is_offline() {
            subscriber.watch_for_silence(None);
        }
        Ok(Self {
            sockets,
            subscriber,
            events: Events::new(),
            event_time: 0,
            is_silent: false,
            expects_snapshots: options.snapshot.is_some(),
            lacks_snapshots: false,
            started: Instant::now(),
        })
    }

    /// Sets the silence after which no book is live. By default that is three heartbeats and at
    /// least 3 s, and never for a feed without sockets.
    pub fn set_stale_after(&mut self, silence: Duration) {
        self.subscriber.watch_for_silence(Some(nanos(silence)));
    }

    /// Waits for the next event; with zero it does not block. The books already include it, and
    /// those that follow in the same packet.
    ///
    /// # Errors
    /// An error of the operating system.
    pub fn poll(&mut self, timeout: Duration) -> Result<Option<MarketEvent>, Error> {
        let started = Instant::now();
        loop {
            if !self.sockets.is_offline() {
                self.receive().map_err(|error| Error::system("feed", error))?;
            }
            if self.has_event()
                && let Some((event, time)) = self.events.queue.pop_front()
            {
                self.event_time = time;
                return Ok(Some(event));
            }
            match timeout.checked_sub(started.elapsed()) {
                Some(rest) if !self.sockets.is_offline() => wait_for_any([self], rest)?,
                _ => return Ok(None),
            }
        }
    }

    /// The venue's time of the last event: nanoseconds since 1970 UTC.
    pub fn event_time(&self) -> u64 {
        self.event_time
    }

    /// The book of an instrument, if it is complete and current. Read it after a poll has returned
    /// an event: otherwise it may be in the middle of a change.
    pub fn book(&self, instrument: u32) -> Option<&Book> {
        let instrument = self.subscriber.instrument(instrument)?;
        (instrument.state() == State::Live).then(|| instrument.book())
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
        self.report_silence();
        Ok(())
    }

    /// Events wait until the venue's event is whole, because a book may be crossed before.
    fn has_event(&self) -> bool {
        !self.events.queue.is_empty() && (self.subscriber.is_between_events() || self.is_silent)
    }

    /// Handles packets until there is an event.
    fn receive(&mut self) -> std::io::Result<()> {
        for _ in 0..POLL_PACKETS_MAX {
            if self.has_event() {
                break;
            }
            let now_ns = nanos(self.started.elapsed());
            let listen = &mut |event: marketdata::FeedEvent<'_>| self.events.on_event(event);
            let input = self.sockets.next_input()?;
            let is_drained = input.is_none();
            match input {
                Some(Input::Packet(line, packet) | Input::Response(_, line, packet)) => {
                    self.subscriber.on_packet(line, packet, now_ns, listen)
                }
                Some(Input::TcpFailed(..)) => self.subscriber.on_unavailable(Way::Tcp),
                None => {}
            }
            self.subscriber.on_tick(now_ns, listen);
            self.report_silence();
            if let Some(gap) = self.subscriber.take_gap_request()
                && let Some((channel, epoch)) = self.subscriber.channel()
                && self.sockets.request(1, gap, channel, epoch).is_err()
            {
                self.subscriber.on_unavailable(gap.way);
            }
            if is_drained {
                break;
            }
        }
        Ok(())
    }

    fn report_silence(&mut self) {
        let lacks_snapshots = self.expects_snapshots && self.subscriber.lacks_snapshots();
        if lacks_snapshots && !self.lacks_snapshots {
            self.events.push(MarketEvent::NoSnapshot);
        }
        self.lacks_snapshots = lacks_snapshots;
        if self.is_silent != self.subscriber.is_silent() {
            self.is_silent = !self.is_silent;
            self.events.push(if self.is_silent {
                MarketEvent::Silent
            } else {
                MarketEvent::Resumed
            });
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
        if self.has_event() {
            return Duration::ZERO;
        }
        let tick_ns = if self.sockets.is_offline() {
            None
        } else {
            self.subscriber.next_tick_in(nanos(self.started.elapsed()))
        };
        tick_ns.map_or(Duration::MAX, Duration::from_nanos).min(self.sockets.next_deadline())
    }
}
