//! The cold threads of the shadow engine. One follows the log, writes message stores, feed history
//! and snapshots, and sends the snapshot channel (`snapshot_feed.rs`). Between its turns, the second
//! thread serves queries. The third serves resends at any time.

use crate::server::monitoring::shadow_lag::ShadowLag;
use crate::server::operator::Question;
use crate::server::startup::placement::pin;
use crate::server::startup::snapshot_feed::{SnapshotFeed, TimeShare};
use acceptors::back_pressure::Health;
use parking_lot::FairMutex;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, channel};
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::Duration;
use storage::derived::SharedResender;
use storage::derived::shadow_engine::{Done, ShadowEngine, Stop};
use storage::journal::{Durability, JournalReader};
use sys::threads::background::Bursts;
use sys::threads::clock::{monotonic_ns, thread_cpu_ns};
use sys::threads::lag::LagMeter;
use sys::threads::pulse::Pulse;
use sys::threads::thread::{give_way, spawn};
use sys::{Doorbell, Sleeper};

const THREAD_NAME: &str = "shadow engine";
/// Longest interval at which the shadow engine polls for batches while it is not behind. On a core
/// shared with hot threads, fewer and longer turns delay fewer orders.
const SLEEP_MAX: Duration = Duration::from_millis(10);
/// The interval once the log has stood still for [`IDLE_AFTER_NS`]. A request to it ends that.
const IDLE_SLEEP: Duration = Duration::from_millis(50);
const IDLE_AFTER_NS: u64 = 1_000_000_000;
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
    let turns = Turns {
        shared,
        settings,
        stop,
        sleeper: own,
        gateways,
        to_come,
        feed: None,
        share: TimeShare::default(),
        bursts: Bursts::default(),
        lag_meter: LagMeter::default(),
        pause: SLEEP_MAX,
        last_work_ns: monotonic_ns(),
        retention_due: 0,
        is_behind: false,
        has_replayed: false,
    };
    spawn(THREAD_NAME, move || run(Box::new(turns)))
}

/// At normal priority the shadow engine raises the tail latency of orders on a shared core, and at
/// low priority it starves near saturation. A thread cannot raise its priority again without a
/// privilege. So the turns move between two threads: this one has them only during an overload,
/// or if it has a core of its own.
fn run(mut turns: Box<Turns>) {
    let core = turns.settings.core;
    pin(core).unwrap_or_else(|error| panic!("{error:#}"));
    turns.apply_retention();
    if core.is_some() || !turns.settings.is_background {
        while turns.turn().is_continue() {}
        return;
    }
    let (lend, lent) = channel::<Box<Turns>>();
    let (give_back, given_back) = channel();
    spawn(THREAD_NAME, move || {
        give_way();
        for mut turns in lent {
            if turns.run_while(|bursts| !bursts.is_overloaded()).is_break() {
                return;
            }
            give_back.send(turns).expect("the other thread waits");
        }
    });
    loop {
        lend.send(turns).expect("the other thread waits");
        let Ok(overloaded) = given_back.recv() else { return };
        turns = overloaded;
        if turns.run_while(Bursts::is_overloaded).is_break() {
            return;
        }
    }
}

/// The work of the shadow engine's thread.
struct Turns {
    shared: Arc<FairMutex<ShadowEngine<JournalReader>>>,
    settings: ShadowSettings,
    stop: Arc<AtomicBool>,
    sleeper: Sleeper,
    gateways: Vec<Doorbell>,
    to_come: Receiver<SnapshotFeed>,
    /// `None`: this host does not lead yet.
    feed: Option<SnapshotFeed>,
    share: TimeShare,
    bursts: Bursts,
    lag_meter: LagMeter,
    pause: Duration,
    last_work_ns: u64,
    retention_due: u64,
    is_behind: bool,
    has_replayed: bool,
}

impl Turns {
    /// `Break`: the venue stops, and all work is done.
    fn run_while(&mut self, holds: impl Fn(&Bursts) -> bool) -> ControlFlow<()> {
        while holds(&self.bursts) {
            self.turn()?;
        }
        ControlFlow::Continue(())
    }

    fn turn(&mut self) -> ControlFlow<()> {
        if self.settings.health.disk_is_low() && monotonic_ns() >= self.retention_due {
            self.apply_retention();
        }
        if self.feed.is_none() {
            self.feed = self.to_come.try_recv().ok();
            if let Some(books) = self.feed.as_ref().and_then(|feed| feed.books.as_ref()) {
                books.wake_through(self.sleeper.doorbell());
            }
        }
        self.bursts.on_turn(self.is_behind);
        if let Some(feed) = &mut self.feed {
            if self.settings.is_background {
                self.bursts.begin_burst();
            }
            feed.monitor.look();
        }
        // Read before the turn, which then sees every batch committed before the stop.
        let is_stopping = self.stop.load(Ordering::Acquire);
        let done = self.follow_log();
        if let Some(feed) = &mut self.feed {
            feed.turn(&self.shared, self.settings.snapshot_interval, &mut self.share);
        }
        if done.is_nothing() && is_stopping {
            self.shared.lock().finish_snapshot().unwrap_or_else(|error| fail(&Stop::Io(error)));
            return ControlFlow::Break(());
        }
        if !self.is_behind && self.sleeper.announce() {
            self.sleep_after(done);
        }
        ControlFlow::Continue(())
    }

    fn follow_log(&mut self) -> Done {
        let begun_cpu_ns = thread_cpu_ns();
        let done = self.shared.lock().turn().unwrap_or_else(|stop| fail(&stop));
        self.share.on_other_time(thread_cpu_ns() - begun_cpu_ns);
        self.settings.lag.on_turn(&mut self.lag_meter);
        self.is_behind = done.is_behind();
        if !done.is_nothing() {
            self.last_work_ns = monotonic_ns();
        }
        if !self.has_replayed && !self.is_behind {
            self.has_replayed = true;
            self.apply_retention();
        }
        if done.pieces > 0 {
            self.gateways.iter().for_each(Doorbell::ring);
        }
        done
    }

    fn sleep_after(&mut self, done: Done) {
        let delays_orders = self.feed.is_some() && self.settings.durability != Durability::Disk;
        let pause_min = if delays_orders { SLEEP_MIN } else { SLEEP_MAX };
        self.pause = pause_after(self.pause, done.commands as u32).max(pause_min);
        let begun_ns = monotonic_ns();
        let idle_end_ns = begun_ns + IDLE_SLEEP.as_nanos() as u64;
        let sleep = match &self.feed {
            Some(feed) if feed.is_sending() => self.pause.min(BURST_SLEEP),
            Some(feed) if feed.sender.is_cycle_due(idle_end_ns) => self.pause,
            _ if begun_ns - self.last_work_ns > IDLE_AFTER_NS => IDLE_SLEEP,
            _ => self.pause,
        };
        self.sleeper.wait(sleep);
        self.share.on_other_time(monotonic_ns() - begun_ns);
    }

    fn apply_retention(&mut self) {
        self.shared.lock().apply_retention().unwrap_or_else(|error| fail(&Stop::Io(error)));
        self.retention_due = monotonic_ns() + LOW_DISK_RETENTION_NS;
    }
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
        let pulse = Pulse::start();
        while !stop.load(Ordering::Acquire) {
            pulse.beat();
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
