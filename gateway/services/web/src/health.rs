//! Whether this instance's state is fit to be served.

use crate::history::Unavailable;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use sys::timeouts::with_slack;
use tokio::sync::{Notify, watch};

/// The state is stale when it has not been at the end of the venue's log for this long.
const STALE_AFTER: Duration = Duration::from_secs(3);

pub(crate) struct Health {
    started: Instant,
    has_been_ready: AtomicBool,
    /// When the state was last at the end of the log.
    current_at: Mutex<Option<Instant>>,
    /// The records have completed the state (`history/seed.rs`).
    is_seeded: AtomicBool,
    pub(crate) seed_is_needed: Notify,
    /// Why the last attempt at that has failed.
    records_failure: Mutex<Option<Unavailable>>,
    /// `true` once the process is shutting down. Each connection holds a receiver until it ends.
    pub(crate) draining: watch::Sender<bool>,
}

impl Health {
    pub(crate) fn new(draining: watch::Sender<bool>) -> Self {
        let (has_been_ready, current_at, is_seeded, records_failure) = Default::default();
        Self {
            started: Instant::now(),
            has_been_ready,
            current_at,
            is_seeded,
            seed_is_needed: Notify::new(),
            records_failure,
            draining,
        }
    }

    pub(crate) fn since_start(&self) -> Duration {
        self.started.elapsed()
    }

    /// The result of `check`, until that has been `Ok` once.
    pub(crate) fn until_first_ready<E>(
        &self,
        check: impl FnOnce() -> Result<(), E>,
    ) -> Result<(), E> {
        if !self.has_been_ready.load(Ordering::Relaxed) {
            check()?;
            self.has_been_ready.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    fn current_at(&self) -> MutexGuard<'_, Option<Instant>> {
        self.current_at.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn set_current(&self) {
        *self.current_at() = Some(Instant::now());
    }

    pub(crate) fn has_been_current(&self) -> bool {
        self.current_at().is_some()
    }

    /// Time since the state was at the end of the log.
    pub(crate) fn age(&self) -> Option<Duration> {
        self.current_at().map(|at| at.elapsed())
    }

    /// The age of a stale state.
    pub(crate) fn staleness(&self) -> Option<Duration> {
        self.age().filter(|age| *age > with_slack(STALE_AFTER))
    }

    pub(crate) fn set_seeded(&self) {
        self.is_seeded.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_seeded(&self) -> bool {
        self.is_seeded.load(Ordering::Relaxed)
    }

    /// Returns the previous one.
    pub(crate) fn set_records_failure(&self, why: Option<Unavailable>) -> Option<Unavailable> {
        let mut failure = self.records_failure.lock().unwrap_or_else(PoisonError::into_inner);
        std::mem::replace(&mut failure, why)
    }

    pub(crate) fn records_failure(&self) -> Option<Unavailable> {
        *self.records_failure.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a load balancer should send clients here, as far as the log is concerned.
    pub(crate) fn following(&self) -> Result<(), &'static str> {
        if *self.draining.borrow() {
            Err("this instance is shutting down")
        } else if !self.has_been_current() {
            Err("this instance has not caught up with the venue's log")
        } else if self.staleness().is_some() {
            Err("this instance has lost the venue's log stream, or lags behind it")
        } else {
            Ok(())
        }
    }
}
