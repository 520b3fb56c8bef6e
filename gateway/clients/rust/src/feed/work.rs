//! Lets one call bring the books up to date, for a program that reads them without polling.
//!
//! Multicast packets collect in the kernel while the program does something else. A connection, a
//! lease, a gap and a full TCP window advance only during calls, so a call waits for them.

use super::Feed;
use crate::Error;
use marketdata::State;
use std::time::{Duration, Instant};

/// A venue that does not respond keeps a call for at most this part of the pause before it. So a
/// program that calls often is not delayed, and gets on without waiting.
const PATIENCE_PART: u64 = 4;

/// The feed as a call has found it.
struct Call {
    started: Instant,
    started_ns: u64,
    patience_ns: u64,
    overflows: u64,
    starts: u64,
}

impl Feed {
    /// Applies all that has arrived, and takes no event. For at most `timeout` it then waits for the
    /// end of a change, and for what has not advanced since the last call: a connection, a lease, a
    /// gap, packets that had no room in the socket, and the first books after any of these. Returns
    /// [`Self::is_whole`].
    ///
    /// # Errors
    /// An error of the operating system.
    pub fn work(&mut self, timeout: Duration) -> Result<bool, Error> {
        let started_ns = self.now_ns();
        let call = Call {
            started: Instant::now(),
            started_ns,
            patience_ns: (started_ns - self.received_at) / PATIENCE_PART,
            overflows: self.overflows,
            starts: self.sockets.starts(),
        };
        self.receive()?;
        while let Some(duration) = self.duration_of(&call)
            && self.wait(call.started, duration.min(timeout))?
        {
            self.receive()?;
        }
        Ok(self.is_whole())
    }

    /// How long the call may last, as things stand; `None`: it has nothing to wait for.
    fn duration_of(&self, call: &Call) -> Option<Duration> {
        let has_overflowed = self.overflows > call.overflows && !self.is_silent;
        let has_started = self.sockets.starts() > call.starts;
        if !self.is_whole() || (has_overflowed || has_started) && self.lacks_books() {
            return Some(Duration::MAX);
        }
        let awaits_venue = self.subscriber.has_gap()
            || self.age.as_ref().is_some_and(|age| age.is_behind)
            || self.sockets.may_have_backlog(call.started)
            || self.sockets.is_connecting(call.started) && self.lacks_books();
        let heard_after_ns = self.input_at.saturating_sub(call.started_ns);
        awaits_venue.then(|| Duration::from_nanos(heard_after_ns + call.patience_ns))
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
