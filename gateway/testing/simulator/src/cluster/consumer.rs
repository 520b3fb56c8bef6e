//! A consumer of the log stream, with the real detector and probes that take time. It must leave a
//! host that serves an old log, and no other. Times are steps of a millisecond.

use engine::log::simulated::Dice;
use std::time::Duration;
use storage::log_stream::currency::{AfterCheck, Detector, Probe, Response, Verdict};

/// An idle host's interval between two reports.
const REPORT_STEPS: u64 = 250;
const SILENCE_STEPS_MAX: u64 = 1000;
const PROBE_TIMEOUT_STEPS: u64 = 1500;
/// A host that lacks only newer commands must not be called behind.
const LAG_STEPS_MIN: u64 = 400;
/// With instant probes, a host that lacks older commands must be: an interval of the probes, and
/// five reports.
const LAG_STEPS_MAX: u64 = 1000 + 5 * REPORT_STEPS;

/// A host as consumers see it.
#[derive(Clone, Copy)]
pub enum Seen {
    /// It refuses connections.
    Down,
    /// It accepts them, and sends nothing.
    Paused,
    Running(Served),
}

#[derive(Clone, Copy)]
pub struct Served {
    /// The last sequence that its log stream has.
    pub seq: u64,
    pub(crate) probe: Probe,
}

impl Seen {
    const fn served(self) -> Option<Served> {
        match self {
            Self::Running(served) => Some(served),
            Self::Down | Self::Paused => None,
        }
    }
}

#[derive(Clone, Copy)]
struct RunningProbe {
    asked_at: u64,
    responds_at: u64,
}

/// How far the log was committed at one time.
struct Commit {
    at: u64,
    seq: u64,
}

pub struct Consumer {
    detector: Detector,
    /// Its own, so that the consumer does not change what happens to the hosts.
    dice: Dice,
    probe_steps_max: u64,
    /// By host.
    probes: Vec<Option<RunningProbe>>,
    /// `None`: it searches a host.
    host: Option<usize>,
    seq: u64,
    reported_at: u64,
    /// The history of all hosts together, which the detector does not see.
    commits: Vec<Commit>,
    /// Since when every host has run, and the consumer has had its connection.
    undisturbed_since: u64,
    /// Changes of host that the detector has demanded.
    pub moves: u64,
    /// A planted fault: it never probes.
    pub is_blind: bool,
}

impl Consumer {
    pub fn new(seed: u64, host_count: usize, probe_steps_max: u64) -> Self {
        Self {
            detector: Detector::new(host_count),
            dice: Dice(seed),
            probe_steps_max,
            probes: vec![None; host_count],
            host: None,
            seq: 0,
            reported_at: 0,
            commits: Vec::new(),
            undisturbed_since: 0,
            moves: 0,
            is_blind: false,
        }
    }

    /// The host that it follows.
    pub const fn host(&self) -> Option<usize> {
        self.host
    }

    pub fn step(&mut self, now: u64, hosts: &[Seen]) -> Result<(), String> {
        self.observe(now, hosts);
        self.end_probes(now, hosts);
        let Some(host) = self.host else {
            self.connect(now, hosts);
            return Ok(());
        };
        match hosts[host] {
            Seen::Running(served) if served.seq >= self.seq => {
                self.receive(now, served);
                self.judge(now, host)?;
            }
            Seen::Paused if now - self.reported_at < SILENCE_STEPS_MAX => {}
            _ => self.begin_search(now),
        }
        if self.host.is_some() && self.detector.must_leave() {
            self.moves += 1;
            self.begin_search(now);
        }
        Ok(())
    }

    fn observe(&mut self, now: u64, hosts: &[Seen]) {
        let running = hosts.iter().filter_map(|host| host.served());
        let seq = running.map(|served| served.probe.committed_seq).max().unwrap_or(0);
        if self.commits.last().is_none_or(|last| seq > last.seq) {
            self.commits.push(Commit { at: now, seq });
        }
        if hosts.iter().any(|host| host.served().is_none()) {
            self.undisturbed_since = now;
        }
    }

    /// Steps since the command `seq` was committed; 0: no host has said so yet.
    fn age_of(&self, now: u64, seq: u64) -> u64 {
        let first = self.commits.partition_point(|commit| commit.seq < seq);
        self.commits.get(first).map_or(0, |commit| now - commit.at)
    }

    fn receive(&mut self, now: u64, served: Served) {
        if served.seq == self.seq && now - self.reported_at < REPORT_STEPS {
            return;
        }
        self.seq = served.seq;
        self.reported_at = now;
        self.detector.on_report(served.seq, self.seq);
        if !self.detector.is_check_due(time(now)) {
            return;
        }
        let age = time(self.age_of(now, self.seq));
        if self.detector.check(time(now), age) == AfterCheck::ProbeHosts && !self.is_blind {
            self.begin_probes(now);
        }
    }

    /// Compares the verdict with the history.
    fn judge(&self, now: u64, host: usize) -> Result<(), String> {
        let lag = self.age_of(now, self.seq + 1);
        let is_behind = self.detector.verdict() == Verdict::Behind;
        if is_behind && lag < LAG_STEPS_MIN {
            return Err(format!("host {} is called behind after {lag} ms", host + 1));
        }
        // A commit may take three times as long as the probe that has found it.
        let lag_max = LAG_STEPS_MAX + 5 * self.probe_steps_max;
        if !is_behind && lag.min(now - self.undisturbed_since) > lag_max {
            return Err(format!("host {} is called current after {lag} ms", host + 1));
        }
        Ok(())
    }

    fn begin_probes(&mut self, now: u64) {
        for probe in &mut self.probes {
            let responds_at = now + self.dice.below(self.probe_steps_max + 1);
            probe.get_or_insert(RunningProbe { asked_at: now, responds_at });
        }
    }

    fn end_probes(&mut self, now: u64, hosts: &[Seen]) {
        for (host, running) in self.probes.iter_mut().enumerate() {
            let Some(probe) = running.filter(|probe| now >= probe.responds_at) else { continue };
            let response = match hosts[host] {
                Seen::Running(served) => Response::Member(served.probe),
                Seen::Paused if now - probe.asked_at < PROBE_TIMEOUT_STEPS => continue,
                Seen::Paused => Response::Silent,
                Seen::Down => Response::Failed,
            };
            self.detector.on_response(host, response, time(probe.asked_at), time(now));
            *running = None;
        }
    }

    fn begin_search(&mut self, now: u64) {
        self.host = None;
        self.detector.begin_search();
        self.begin_probes(now);
    }

    fn connect(&mut self, now: u64, hosts: &[Seen]) {
        let responses = self.detector.responses();
        if !self.detector.followed().is_none_or(|lost| responses.has_choice_after(lost)) {
            return self.begin_probes(now);
        }
        let can_continue =
            |host: &usize| hosts[*host].served().is_some_and(|it| it.seq >= self.seq);
        self.host = self.detector.hosts_to_try().into_iter().find(can_continue);
        if let Some(host) = self.host {
            self.detector.on_connected(host, self.seq);
            self.reported_at = now;
            self.undisturbed_since = now;
        }
    }
}

const fn time(steps: u64) -> Duration {
    Duration::from_millis(steps)
}
