//! What the two ends of a link say while the log of one of them does not commit. Since rules 19.
//!
//! The link goes down as after a timeout, but its connection stays open. So the peer can tell the
//! stall from a crash or a cut, also from one that follows. Afterwards both greet again on that
//! connection.
//!
//! ```text
//! stalled side   … entries, Restart, KeepAlive …  greeting …
//! its peer       … entries …   Restart, KeepAlive …  greeting …
//! ```
//! Used by `carrier.rs`.

use crate::state::partitions::link::StalledLog;

/// A frame of one byte.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Signal {
    /// The sender's next other frame is a greeting. The receiver responds with the same signal.
    Restart = 1,
    KeepAlive = 2,
}

impl Signal {
    pub(super) fn parse(frame: &[u8]) -> Option<Self> {
        [Self::Restart, Self::KeepAlive].into_iter().find(|signal| frame == [*signal as u8])
    }
}

/// The time from the first `Restart` until the link is up again.
#[derive(Clone, Copy)]
pub(super) struct Stall {
    /// The connection ends unless the link is up by then.
    pub(super) deadline: u64,
    /// The peer's frames are from before the stall until its `Restart` arrives.
    pub(super) awaits_restart: bool,
    signalled_ns: Option<u64>,
}

impl Stall {
    pub(super) fn new(log: StalledLog, deadline: u64) -> Self {
        Self { deadline, awaits_restart: log == StalledLog::Own, signalled_ns: None }
    }

    /// The signal that is due, if any.
    pub(super) fn take_signal(&mut self, now: u64, interval_ns: u64) -> Option<Signal> {
        let signal = match self.signalled_ns {
            None => Signal::Restart,
            Some(last) if now >= last + interval_ns => Signal::KeepAlive,
            Some(_) => return None,
        };
        self.signalled_ns = Some(now);
        Some(signal)
    }
}
