//! Steps a detector on a thread of its own, so that a silent host delays no consumer.

use super::{Detector, Ranking, Verdict};
use crate::identity::Identity;
use crate::log_stream::subscription::{Source, Subscription, status_of};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;
use sys::threads::thread::spawn;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// Watches the hosts that one consumer follows, from its first connection until it is dropped.
pub struct HostWatch(Arc<Shared>);

struct Shared {
    source: Source,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    detector: Detector,
    /// `None`: there has been no connection, so no thread runs.
    followed: Option<Followed>,
    /// The order for the next connection, once the followed host must be left.
    better: Option<Source>,
    /// Whether the followed host is a venue by itself; `None`: it has not been asked yet.
    is_alone: Option<bool>,
}

#[derive(Clone, PartialEq, Eq)]
struct Followed {
    host: String,
    log: Option<Identity>,
    /// Counts the connections.
    number: u64,
}

impl HostWatch {
    /// Connects to nobody yet.
    pub fn new(source: Source) -> Self {
        Self(Arc::new(Shared { source, state: Mutex::default() }))
    }

    /// The consumer has a new subscription.
    pub fn on_connected(&self, subscription: &Subscription) {
        let mut state = self.0.lock();
        let number = state.followed.as_ref().map_or(0, |earlier| earlier.number + 1);
        let host = subscription.host().into();
        state.followed = Some(Followed { host, log: subscription.begin().log, number });
        state.better = None;
        state.is_alone = None;
        state.detector.on_connected();
        if number == 0 {
            let shared = Arc::downgrade(&self.0);
            spawn("host watch", move || run(&shared));
        }
    }

    /// See [`Detector::on_report`].
    pub fn on_report(&self, served_seq: u64, own_seq: u64) {
        self.0.lock().detector.on_report(served_seq, own_seq);
    }

    /// See [`Detector::verdict`].
    pub fn verdict(&self) -> Verdict {
        self.0.lock().detector.verdict()
    }

    /// See [`Detector::must_leave`].
    pub fn must_leave(&self) -> bool {
        self.0.lock().detector.must_leave()
    }

    /// The hosts in the order in which the next connection should try them.
    pub fn source(&self) -> Source {
        self.0.lock().better.clone().unwrap_or_else(|| self.0.source.clone())
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Asks the hosts only while the log does not move.
    fn check(&self) {
        let mut state = self.lock();
        let stayed_seq = state.detector.begin_check();
        let Some((stayed_seq, followed)) = stayed_seq.zip(state.followed.clone()) else { return };
        let is_alone = state.is_alone;
        drop(state);
        let ask = || Some(status_of(&followed.host, &self.source.key).ok()?.is_none());
        let is_alone = is_alone.or_else(ask);
        if is_alone == Some(true) {
            self.lock().is_alone = is_alone;
            return;
        }
        let ranking = Ranking::of(&self.source, followed.log);
        let (own, others) = ranking.split(&followed.host);
        let mut state = self.lock();
        if state.followed.as_ref() != Some(&followed) {
            return;
        }
        state.is_alone = is_alone;
        state.detector.end_check(stayed_seq, own, &others);
        if state.detector.must_leave() {
            let mut better = ranking.source().clone();
            better.hosts.sort_by_key(|host| *host == followed.host);
            state.better = Some(better);
        }
    }
}

fn run(shared: &Weak<Shared>) {
    loop {
        std::thread::sleep(CHECK_INTERVAL);
        let Some(shared) = shared.upgrade() else { return };
        shared.check();
    }
}
