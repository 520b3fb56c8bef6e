//! Checks on its own thread that the hot threads, and all others that serve clients, still turn.
//!
//! A stalled thread fails `/ready`. systemd is notified while all threads turn, and restarts the
//! service after `WatchdogSec=` without a notification.

use crate::server::monitoring::metrics::Known;
use acceptors::back_pressure::Health;
use problems::ProblemKind;
use sd_notify::NotifyState;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use sys::threads::pulse::silent_threads;
use sys::threads::thread::spawn;
use sys::timeouts::with_slack;

const SAMPLE_INTERVAL: Duration = Duration::from_millis(50);
/// An idle engine sleeps between turns, so a shorter silence is no stall, whatever `stall_ms` is.
const STALL_MIN: Duration = Duration::from_millis(100);
/// A thread off the order path is stalled after this time, since it may wait for a core or the disk.
const COLD_STALL: Duration = Duration::from_secs(10);

/// Watches until `ends` is set. The engine is stalled when it has not turned for `stall`.
pub(crate) fn start(
    health: Arc<Health>,
    known: Arc<Known>,
    stall: Duration,
    ends: Arc<AtomicBool>,
) {
    let timeout = sd_notify::watchdog_enabled();
    spawn("watchdog", move || {
        let mut turns = Turns::default();
        let mut next_notification = Instant::now();
        let cold_samples = with_slack(COLD_STALL).div_duration_f32(SAMPLE_INTERVAL) as u32;
        while !ends.load(Ordering::Acquire) {
            let now = Instant::now();
            let silences = turns.silences(&health, now);
            known.is_engine_stalled.store(silences[0] > stall.max(STALL_MIN), Ordering::Release);
            let stalled = silent_threads(cold_samples);
            report_stalled(&stalled, &known);
            if let Some(timeout) = timeout
                && stalled.is_empty()
                && now >= next_notification
                && silences.iter().all(|silence| *silence < timeout / 2)
            {
                next_notification = now + timeout / 8;
                // If this fails, systemd reports the timeout.
                let _ = sd_notify::notify(&[NotifyState::Watchdog]);
            }
            std::thread::sleep(SAMPLE_INTERVAL);
        }
    });
}

fn report_stalled(threads: &[String], known: &Known) {
    let is_stalled = !threads.is_empty();
    let was_stalled = known.is_thread_stalled.swap(is_stalled, Ordering::AcqRel);
    if is_stalled {
        let text = format!("these threads do not turn: {}", threads.join(", "));
        ProblemKind::ThreadStalled.raise("", text);
    } else if was_stalled {
        ProblemKind::ThreadStalled.clear("");
    }
}

/// The last turn of each hot thread, and when it was first seen.
#[derive(Default)]
struct Turns(Vec<(u64, Instant)>);

impl Turns {
    /// How long each thread has not turned, the engine first. Zero before a thread's first turn.
    fn silences(&mut self, health: &Health, now: Instant) -> Vec<Duration> {
        self.0.resize(health.turns().count(), (0, now));
        let silences = health.turns().zip(&mut self.0).map(|(turn, (before, since))| {
            if turn != *before || turn == 0 {
                *before = turn;
                *since = now;
            }
            now.duration_since(*since)
        });
        silences.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_thread_that_has_turned_and_stops_is_noticed() {
        let health = Health::default();
        let mut turns = Turns::default();
        let begun = Instant::now();
        let mut silence_at =
            |seconds| turns.silences(&health, begun + Duration::from_secs(seconds))[0].as_secs();
        assert_eq!([0, 100].map(&mut silence_at), [0, 0], "it is starting");
        health.engine_turns_at(5);
        assert_eq!([101, 110].map(&mut silence_at), [0, 9]);
        health.engine_turns_at(6);
        assert_eq!([112, 122].map(&mut silence_at), [0, 10]);
    }
}
