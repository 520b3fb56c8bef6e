//! A consumer of the log stream, with the real detector. It must leave a host that serves an old
//! log, and no other.

use storage::internal::currency::{CHECKS_MIN, Detector, Probe};

/// Steps between two checks. An election takes up to 200.
const CHECK_STEPS: u64 = 100;

/// A host that runs, as consumers see it.
#[derive(Clone, Copy)]
pub struct Served {
    /// The last sequence that its log stream has.
    pub seq: u64,
    pub(crate) probe: Probe,
}

#[derive(Default)]
pub struct Consumer {
    detector: Detector,
    host: usize,
    seq: u64,
    /// When it last got a batch or a connection.
    advanced_at: u64,
    /// Since when another host could have served more.
    behind_since: Option<u64>,
    /// Changes of host that the detector has demanded.
    pub moves: u64,
}

impl Consumer {
    /// `hosts` has `None` for each that is down or paused.
    pub fn step(&mut self, now: u64, hosts: &[Option<Served>]) -> Result<(), String> {
        let Some(followed) = hosts[self.host].filter(|it| it.seq >= self.seq) else {
            let can_continue = |it: &Option<Served>| it.is_some_and(|it| it.seq >= self.seq);
            hosts.iter().position(can_continue).into_iter().for_each(|it| self.connect(now, it));
            return Ok(());
        };
        if followed.seq > self.seq {
            self.seq = followed.seq;
            self.advanced_at = now;
            self.behind_since = None;
        }
        self.detector.on_report(followed.seq, self.seq);
        let others = hosts.iter().enumerate().filter(|(n, _)| *n != self.host);
        let others = Vec::from_iter(others.filter_map(|(n, it)| Some((n, it.as_ref()?.probe))));
        let best = others.iter().max_by_key(|(_, probe)| probe.rank());
        let best = best.filter(|(_, probe)| probe.committed_seq > self.seq && !probe.is_stalled);
        self.behind_since = best.map(|_| self.behind_since.unwrap_or(now));
        if now.is_multiple_of(CHECK_STEPS)
            && let Some(seq) = self.detector.begin_check()
        {
            let probes = Vec::from_iter(others.iter().map(|(_, probe)| *probe));
            self.detector.end_check(seq, Some(followed.probe), &probes);
        }

        let checks = u64::from(CHECKS_MIN);
        if self.behind_since.is_some_and(|since| now - since > (checks + 2) * CHECK_STEPS) {
            return Err(format!("the consumer stays on host {} at {}", self.host + 1, self.seq));
        }
        if self.detector.must_leave()
            && let Some((better, _)) = best
        {
            if now - self.advanced_at < (checks - 1) * CHECK_STEPS {
                return Err(format!("the consumer leaves host {}, whose log moves", self.host + 1));
            }
            self.moves += 1;
            self.connect(now, *better);
        }
        Ok(())
    }

    fn connect(&mut self, now: u64, host: usize) {
        self.host = host;
        self.advanced_at = now;
        self.behind_since = None;
        self.detector.on_connected();
    }
}
