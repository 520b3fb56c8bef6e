//! Lets one call bring the books up to date, for a program that reads them without polling.
//!
//! Multicast packets collect in the kernel while the program does something else. A connection, a
//! lease, a gap and a full TCP window advance only during calls, so a call waits for them.

use super::Feed;
use crate::Error;
use marketdata::State;
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::time::{Duration, Instant};

/// A venue that does not respond is awaited for at most this part of the pause before. So a program
/// that calls often is not delayed, and gets on without waiting.
const PATIENCE_PART: u64 = 4;
const PATIENCE_NS_MAX: u64 = NS_PER_S;
/// A program that waits for the feed's descriptor reads a connection or lease more often than this.
pub(super) const LONG_PAUSE_NS: u64 = 500 * NS_PER_MS;
/// Later calls continue a catch-up for this long after its start.
const CATCH_UP_MAX: Duration = Duration::from_secs(3);

/// The feed as it was before the first read of a catch-up.
#[derive(Clone, Copy)]
pub(super) struct CatchUp {
    started: Instant,
    started_ns: u64,
    patience_ns: u64,
    overflows: u64,
    starts: u64,
}

impl Feed {
    /// Applies all that has arrived, and takes no event. For at most `timeout` it then waits for the
    /// end of a change, and for what has not advanced during a pause of the program: a connection, a
    /// lease, a gap, packets that had no room in the socket, and the first books after any of these.
    /// It continues what a poll or a shorter call has just begun. Returns [`Self::is_whole`].
    ///
    /// # Errors
    /// An error of the operating system.
    pub fn work(&mut self, timeout: Duration) -> Result<bool, Error> {
        let called = Instant::now();
        self.catch_up.take_if(|earlier| called - earlier.started >= CATCH_UP_MAX);
        if self.catch_up.is_none() {
            self.begin_catch_up();
        }
        self.receive()?;
        let catch_up = self.catch_up.expect("it has begun");
        while let Some(rest) = self.rest_of(&catch_up) {
            if !self.wait(called, timeout.min(called.elapsed().saturating_add(rest)))? {
                self.catch_up = Some(catch_up);
                return Ok(self.is_whole());
            }
            self.receive()?;
        }
        self.catch_up = None;
        Ok(self.is_whole())
    }

    pub(super) fn begin_catch_up(&mut self) {
        let started_ns = self.now_ns();
        self.catch_up = Some(CatchUp {
            started: Instant::now(),
            started_ns,
            patience_ns: PATIENCE_NS_MAX.min((started_ns - self.received_at) / PATIENCE_PART),
            overflows: self.overflows,
            starts: self.sockets.starts(),
        });
    }

    /// How much longer a catch-up may last, as things stand; `None`: it is over.
    fn rest_of(&self, catch_up: &CatchUp) -> Option<Duration> {
        let has_overflowed = self.overflows > catch_up.overflows && !self.is_silent;
        let has_started = self.sockets.starts() > catch_up.starts;
        if !self.is_whole() || (has_overflowed || has_started) && self.lacks_books() {
            return Some(Duration::MAX);
        }
        let awaits_venue = self.subscriber.has_gap()
            || self.age.as_ref().is_some_and(|age| age.is_behind)
            || self.sockets.may_have_backlog(catch_up.started)
            || self.sockets.is_connecting(catch_up.started) && self.lacks_books();
        if !awaits_venue {
            return None;
        }
        let end_ns = self.input_at.max(catch_up.started_ns) + catch_up.patience_ns;
        end_ns.checked_sub(self.now_ns()).map(Duration::from_nanos)
    }

    fn lacks_books(&self) -> bool {
        let lacks_instruments = self.subscriber.channel().is_none()
            || self.expects_snapshots
                && !self.lacks_snapshots
                && self.subscriber.awaits_first_cycle();
        let mut instruments = self.subscriber.instruments();
        lacks_instruments || instruments.any(|(_, instrument)| instrument.state() != State::Live)
    }
}
