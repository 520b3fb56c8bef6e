//! Lets a watchdog see that a thread's loop still turns.
//!
//! A thread holds a [`Pulse`] while it serves clients, and beats it in each pass of its loop, at least
//! once a second. Hot threads have counters of their own.

use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};

static WATCHED: Mutex<Vec<Weak<Watched>>> = Mutex::new(Vec::new());

struct Watched {
    thread: String,
    /// Calls of [`silent_threads`] since the last beat.
    silent_samples: AtomicU32,
}

/// The calling thread is watched until this is dropped.
pub struct Pulse(Arc<Watched>);

impl Pulse {
    /// Begins to watch the calling thread, under its name.
    pub fn start() -> Self {
        let thread = std::thread::current().name().unwrap_or_default().to_owned();
        let watched = Arc::new(Watched { thread, silent_samples: AtomicU32::new(0) });
        let mut all = WATCHED.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|other| other.strong_count() > 0);
        all.push(Arc::downgrade(&watched));
        Self(watched)
    }

    /// Notes a pass of the loop.
    pub fn beat(&self) {
        self.0.silent_samples.store(0, Ordering::Relaxed);
    }
}

/// Takes a sample, and names the threads that have not beaten during the last `samples` of them.
/// Samples are counted instead of time, so that a pause of the whole process is no stall.
pub fn silent_threads(samples: u32) -> Vec<String> {
    let all = WATCHED.lock().unwrap_or_else(PoisonError::into_inner);
    all.iter()
        .filter_map(Weak::upgrade)
        .filter(|watched| watched.silent_samples.fetch_add(1, Ordering::Relaxed) >= samples)
        .map(|watched| watched.thread.clone())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thread_is_silent_from_its_last_beat_until_the_next_or_its_end() {
        let name = std::thread::current().name().unwrap().to_owned();
        let is_silent = || silent_threads(2).contains(&name);
        let pulse = Pulse::start();
        assert_eq!([is_silent(), is_silent(), is_silent()], [false, false, true]);
        pulse.beat();
        assert_eq!([is_silent(), is_silent(), is_silent()], [false, false, true]);
        drop(pulse);
        assert!(!is_silent());
    }
}
