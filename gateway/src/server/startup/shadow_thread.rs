//! The cold threads of the shadow engine. One follows the log, writes message stores, feed history
//! and snapshots, and sends the snapshot channel in small bursts. Between its turns, the second
//! thread serves queries. The third serves resends at any time.

use crate::server::monitoring::monitor::Monitor;
use crate::server::monitoring::shadow_lag::ShadowLag;
use crate::server::operator::Question;
use crate::server::startup::placement::pin;
use acceptors::back_pressure::Health;
use feed::snapshot_sender::SnapshotSender;
use parking_lot::FairMutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::Receiver;
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::Duration;
use storage::derived::internal::SharedResender;
use storage::derived::shadow_engine::{ShadowEngine, Stop};
use storage::journal::{Durability, JournalReader};
use sys::threads::background::{Bursts, pause_point};
use sys::threads::clock::monotonic_ns;
use sys::threads::lag::LagMeter;
use sys::threads::thread::{give_way, spawn};
use sys::{Doorbell, Sleeper};

/// Longest interval at which the shadow engine polls for batches while it is not behind. On a core
/// shared with hot threads, fewer and longer turns delay fewer orders.
const SLEEP_MAX: Duration = Duration::from_millis(10);
/// Shortest interval, while many orders arrive. Not on a host that follows, where no client waits.
/// And not with `disk`: there a hot thread yields while the device writes, and would more often
/// have to wait until a turn is over.
const SLEEP_MIN: Duration = Duration::from_micros(250);
/// Commands that a turn should find. Orders that arrive on the same core wait for the end of the
/// turn, so many short turns are better than a long one.
const TURN_COMMANDS: u32 = 256;
/// Time between two bursts of snapshot packets.
const BURST_SLEEP: Duration = Duration::from_millis(1);
/// Interval at which the idle thread `resends` checks for a stop.
const RESENDS_SLEEP: Duration = Duration::from_secs(1);

/// Interval at which retention is applied while the disk is low.
const LOW_DISK_RETENTION_NS: u64 = 1_000_000_000;

/// The doorbells of these threads, and those of the gateways.
pub(super) struct Doorbells {
    pub(super) own: Sleeper,
    pub(super) resends: Sleeper,
    pub(super) gateways: Vec<Doorbell>,
}

/// What the thread does beside following, once this host leads.
pub(super) struct SnapshotFeed {
    pub(super) sender: SnapshotSender,
    pub(super) monitor: Monitor,
    /// Subscribers cannot use books from before this sequence.
    pub(super) begins_at: u64,
}

pub(super) struct ShadowSettings {
    pub(super) snapshot_interval: Duration,
    pub(super) durability: Durability,
    /// It gives way to other threads.
    pub(super) is_background: bool,
    pub(super) core: Option<usize>,
    pub(super) lag: Arc<ShadowLag>,
    pub(super) health: Arc<Health>,
}

/// Runs until `stop` is set and all work is done. Ends the process if acknowledged data cannot be
/// written.
pub(super) fn spawn_shadow_engine(
    shadow_engine: ShadowEngine<JournalReader>,
    doorbells: Doorbells,
    to_come: Receiver<SnapshotFeed>,
    questions: Receiver<Question>,
    settings: ShadowSettings,
    stop: Arc<AtomicBool>,
) -> JoinHandle<()> {
    let ShadowSettings { snapshot_interval, durability, is_background, core, lag, health } =
        settings;
    let Doorbells { own, resends, gateways } = doorbells;
    spawn_resends(
        shadow_engine.resender(),
        resends,
        own.doorbell(),
        gateways.clone(),
        Arc::clone(&stop),
    );
    let shared = Arc::new(FairMutex::new(shadow_engine));
    spawn_queries(Arc::downgrade(&shared), questions);
    let work = move || {
        pin(core).unwrap_or_else(|error| panic!("{error:#}"));
        // At normal priority, this thread raises the tail latency of orders on a shared core.
        if is_background {
            give_way();
        }

        let mut feed = None;
        let mut pause = SLEEP_MAX;
        let mut bursts = Bursts::default();
        let mut is_behind = false;
        let mut lag_meter = LagMeter::default();
        let apply_retention = || {
            shared.lock().apply_retention().unwrap_or_else(|error| fail(&Stop::Io(error)));
            monotonic_ns() + LOW_DISK_RETENTION_NS
        };
        let mut retention_due = apply_retention();
        let mut has_replayed = false;
        loop {
            if health.disk_is_low() && monotonic_ns() >= retention_due {
                retention_due = apply_retention();
            }
            if feed.is_none() {
                feed = to_come.try_recv().ok();
            }
            if let Some(feed) = &mut feed {
                if is_background {
                    bursts.begin_turn(is_behind);
                }
                feed.monitor.look();
            }
            // Read before the turn, which then sees every batch committed before the stop.
            let is_stopping = stop.load(Ordering::Acquire);
            let done = shared.lock().turn().unwrap_or_else(|stop| fail(&stop));
            lag.on_turn(&mut lag_meter);
            is_behind = done.is_behind();
            if !has_replayed && !is_behind {
                has_replayed = true;
                retention_due = apply_retention();
            }
            if done.pieces > 0 {
                gateways.iter().for_each(Doorbell::ring);
            }
            if let Some(feed) = &mut feed {
                let now = monotonic_ns();
                if feed.sender.is_cycle_due(now)
                    && let shadow_engine = shared.lock()
                    && shadow_engine.engine().seq() >= feed.begins_at
                {
                    let next = now + snapshot_interval.as_nanos() as u64;
                    feed.sender.begin_cycle(shadow_engine.engine(), now..next, pause_point);
                }
                feed.sender.send_burst(now);
            }
            if done.is_nothing() && is_stopping {
                let finished = shared.lock().finish_snapshot();
                return finished.unwrap_or_else(|error| fail(&Stop::Io(error)));
            }
            if !is_behind && own.announce() {
                let delays_orders = feed.is_some() && durability != Durability::Disk;
                let pause_min = if delays_orders { SLEEP_MIN } else { SLEEP_MAX };
                pause = pause_after(pause, done.commands as u32).max(pause_min);
                let is_sending = feed.as_ref().is_some_and(|feed| feed.sender.is_sending());
                let rest = if is_sending { pause.min(BURST_SLEEP) } else { pause };
                own.wait(rest);
            }
        }
    };
    spawn("shadow engine", work)
}

/// A request that this thread cannot serve yet is served by a later turn of the shadow engine.
fn spawn_resends(
    resender: SharedResender,
    sleeper: Sleeper,
    shadow_engine: Doorbell,
    gateways: Vec<Doorbell>,
    stop: Arc<AtomicBool>,
) {
    spawn("resends", move || {
        while !stop.load(Ordering::Acquire) {
            let served = resender.serve().unwrap_or_else(|error| fail(&Stop::Io(error)));
            // The shadow engine may have served the request just before a snapshot.
            gateways.iter().for_each(Doorbell::ring);
            if served.waiting > 0 {
                shadow_engine.ring();
            }
            if sleeper.announce() {
                sleeper.wait(RESENDS_SLEEP);
            }
        }
    });
}

/// Queries run at normal priority: planning a large import takes seconds of CPU time, an operator
/// waits for it, and so does the shadow engine.
fn spawn_queries(
    shared: Weak<FairMutex<ShadowEngine<JournalReader>>>,
    questions: Receiver<Question>,
) {
    spawn("queries", move || {
        for question in questions.into_iter().filter_map(Question::respond_without_engine) {
            let Some(shadow_engine) = shared.upgrade() else { return };
            question.respond(shadow_engine.lock().engine());
        }
    });
}

/// The pause until [`TURN_COMMANDS`] are there, if they arrive as in the last one.
fn pause_after(last: Duration, commands: u32) -> Duration {
    (last * TURN_COMMANDS / commands.max(1)).clamp(SLEEP_MIN, SLEEP_MAX)
}

fn fail(stop: &Stop) -> ! {
    tracing::error!("{stop}");
    eprintln!("portcullis: {stop}");
    std::process::exit(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn turns_become_short_when_many_orders_arrive_and_rare_when_few_do() {
        let settled = |per_ms: u32| {
            let found = |pause: Duration| pause.as_micros() as u32 * per_ms / 1000;
            (0..20).fold(SLEEP_MAX, |pause, _| pause_after(pause, found(pause)))
        };
        assert_eq!(settled(0), SLEEP_MAX);
        assert_eq!(settled(10), SLEEP_MAX);
        assert_eq!(settled(256).as_millis(), 1);
        assert_eq!(settled(100_000), SLEEP_MIN);
    }
}
