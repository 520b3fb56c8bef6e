//! Steps a detector with a consumer's subscription, and runs its probes.
//!
//! Each probe has a thread, so that a silent host delays neither the consumer nor another probe.

use super::probes::response_to;
use super::{AfterCheck, Detector, Verdict};
use crate::identity::Identity;
use crate::log_stream::status_link::status_of;
use crate::log_stream::subscription::{Source, Subscription};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use sys::threads::clock::utc_now_ns;
use sys::threads::thread::spawn;

/// Four missed reports. A consumer without another host waits longer.
const SILENCE_MAX: Duration = Duration::from_secs(1);
/// Interval of a search's probes. A host that responds within it counts as prompt.
const SEARCH_INTERVAL: Duration = Duration::from_millis(100);
/// After this time a search ends, although the connection may wait for a silent host.
const SEARCH_MAX: Duration = Duration::from_secs(3);

/// Watches the hosts that one consumer follows.
pub struct HostWatch(Arc<Shared>);

struct Shared {
    source: Source,
    /// The detector's times count from here.
    started: Instant,
    state: Mutex<State>,
    probe_ended: Condvar,
}

struct State {
    detector: Detector,
    /// The log of the last connection, if its host has named it.
    log: Option<Identity>,
    /// By host.
    is_probing: Vec<bool>,
}

impl HostWatch {
    /// Connects to nobody yet.
    pub fn new(source: Source) -> Self {
        let host_count = source.hosts.len();
        let detector = Detector::new(host_count);
        let state = Mutex::new(State { detector, log: None, is_probing: vec![false; host_count] });
        let started = Instant::now();
        Self(Arc::new(Shared { source, started, state, probe_ended: Condvar::new() }))
    }

    /// The consumer has a new subscription to one of the hosts, and has received its files.
    pub fn on_connected(&self, subscription: &mut Subscription) {
        let hosts = &self.0.source.hosts;
        if hosts.len() > 1 {
            subscription.end_after_silence(SILENCE_MAX);
        }
        let host = hosts.iter().position(|host| host == subscription.host());
        let host = host.expect("a consumer follows one of its hosts");
        let log = subscription.begin().log;
        let mut state = self.0.lock();
        // A position of another timeline says nothing about this one.
        if state.log != log {
            state.log = log;
            state.detector = Detector::new(hosts.len());
        }
        state.detector.on_connected(host, subscription.received().seq);
        if !state.detector.is_proven_current() {
            self.probe_hosts(&mut state);
        }
    }

    /// The consumer has taken a message of the subscription.
    pub fn after_message(&self, subscription: &mut Subscription) {
        let Some(served_seq) = subscription.take_report() else { return };
        let received = subscription.received();
        let now = self.0.started.elapsed();
        let mut state = self.0.lock();
        state.detector.on_report(served_seq, received.seq);
        if !state.detector.is_check_due(now) || !subscription.is_waiting_for_host() {
            return;
        }
        subscription.restart_wait_meter();
        let age = Duration::from_nanos(utc_now_ns().abs_diff(received.time));
        if state.detector.check(now, age) == AfterCheck::ProbeHosts {
            self.probe_hosts(&mut state);
        }
    }

    /// See [`Detector::verdict`].
    pub fn verdict(&self) -> Verdict {
        self.0.lock().detector.verdict()
    }

    /// See [`Detector::is_proven_current`].
    pub(crate) fn is_proven_current(&self) -> bool {
        self.0.lock().detector.is_proven_current()
    }

    /// Whether the last [`Self::search`] has probed this host without a response.
    pub fn is_silent(&self, host: &str) -> bool {
        let hosts = &self.0.source.hosts;
        let detector = &self.0.lock().detector;
        let has_searched = hosts.len() > 1 && detector.followed().is_some();
        let position = hosts.iter().position(|other| other == host);
        has_searched && position.is_some_and(|host| detector.responses().is_silent(host))
    }

    /// See [`Detector::must_leave`].
    pub fn must_leave(&self) -> bool {
        self.0.lock().detector.must_leave()
    }

    /// The hosts in the order in which the next connection should try them. Except for the first
    /// connection, this probes them, so that the connection waits for no silent host.
    pub fn search(&self) -> Source {
        let Shared { source, probe_ended, .. } = &*self.0;
        let mut state = self.0.lock();
        let Some(followed) = state.detector.followed().filter(|_| source.hosts.len() > 1) else {
            return source.clone();
        };
        state.detector.begin_search();

        let began = Instant::now();
        loop {
            self.probe_hosts(&mut state);
            let is_open = |state: &mut State| {
                let responses = state.detector.responses();
                !(responses.is_complete_without(followed) && responses.has_choice_after(followed))
            };
            let waited = probe_ended.wait_timeout_while(state, SEARCH_INTERVAL, is_open);
            (state, _) = waited.unwrap_or_else(PoisonError::into_inner);
            if state.detector.responses().has_choice_after(followed) || began.elapsed() > SEARCH_MAX
            {
                break;
            }
        }

        let hosts = state.detector.hosts_to_try().into_iter();
        let hosts = hosts.map(|host| source.hosts[host].clone()).collect();
        Source { hosts, key: source.key.clone() }
    }

    /// Leaves out the hosts whose last probe has not ended.
    fn probe_hosts(&self, state: &mut State) {
        for (host, is_probing) in state.is_probing.iter_mut().enumerate() {
            if !*is_probing {
                *is_probing = true;
                let shared = Arc::clone(&self.0);
                spawn("host probe", move || shared.probe(host));
            }
        }
    }
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn probe(&self, host: usize) {
        let asked_at = self.started.elapsed();
        let status = status_of(&self.source.hosts[host], &self.source.key);
        let mut state = self.lock();
        let response = response_to(status, state.log);
        state.detector.on_response(host, response, asked_at, self.started.elapsed());
        state.is_probing[host] = false;
        self.probe_ended.notify_all();
    }
}
