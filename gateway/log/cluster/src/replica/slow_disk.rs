//! Makes a leader hand over whose disk is much slower than those of a quorum of others.
//!
//! Raft applies a batch only when the leader has written it too, so such a disk delays every order. One
//! batch at a time is timed. A disk that does not write at all is a matter of `fitness.rs`.

use super::Replica;
use storage::membership::status::MembershipRequest;
use sys::Disk;

/// A write is slow if it takes this many times as long as the others need, with their round trip.
const RATIO_MIN: u64 = 4;
/// It must also take this long, or a hand-over costs clients more than it gains.
const WRITE_NS_MIN: u64 = 30_000_000;
/// The leader hands over after a series with so many slow writes, over at least this time.
const SLOW_WRITES_MIN: u32 = 4;
const SLOW_NS_MIN: u64 = 3_000_000_000;
/// A series ends when it has fewer slow writes for each other one.
const SLOW_PER_OTHER_MIN: u32 = 3;

#[derive(Default)]
pub(super) struct SlowDisk {
    /// The time of the last turn.
    now: u64,
    sample: Option<Sample>,
    /// The tick in which the last one began.
    sampled_in: u64,
    series: Option<Series>,
}

/// The writes since a slow one.
struct Series {
    began: u64,
    slow_writes: u32,
    other_writes: u32,
}

#[derive(Clone, Copy)]
struct Sample {
    batch: u64,
    began: u64,
    /// Until a quorum of others had written it.
    others_ns: Option<u64>,
}

impl<D: Disk> Replica<D> {
    /// Called in every turn. `has_news`: a write has ended, or a message has arrived.
    pub(super) fn compare_disks(&mut self, now: u64, has_news: bool) {
        self.slow_disk.now = now;
        let Some(sample) = self.slow_disk.sample.take_if(|_| has_news) else { return };
        if self.leads() {
            self.follow_sample(sample, now);
        } else {
            self.slow_disk.series = None;
        }
    }

    /// Times the batch that was just appended, but only one at a time and one in a tick.
    pub(super) fn sample_write(&mut self) {
        let disk = &mut self.slow_disk;
        if disk.sample.is_none() && disk.sampled_in != self.ticks {
            let batch = self.node.store().last();
            disk.sample = Some(Sample { batch, began: disk.now, others_ns: None });
            disk.sampled_in = self.ticks;
        }
    }

    fn follow_sample(&mut self, mut sample: Sample, now: u64) {
        // The clock can step back.
        let taken_ns = now.saturating_sub(sample.began);
        if self.written < sample.batch {
            if sample.others_ns.is_none() && self.have_others_written(sample.batch) {
                sample.others_ns = Some(taken_ns);
            }
            self.slow_disk.sample = Some(sample);
            return;
        }
        let is_slow = taken_ns >= WRITE_NS_MIN
            && sample.others_ns.is_some_and(|others_ns| taken_ns >= RATIO_MIN * others_ns);
        let new = Series { began: sample.began, slow_writes: 0, other_writes: 0 };
        let mut series = self.slow_disk.series.take().unwrap_or(new);
        series.slow_writes += u32::from(is_slow);
        series.other_writes += u32::from(!is_slow);
        let is_long = now.saturating_sub(series.began) >= SLOW_NS_MIN;
        if is_slow && is_long && series.slow_writes >= SLOW_WRITES_MIN {
            self.leave_slow_disk(taken_ns / 1_000_000);
        } else if series.slow_writes >= SLOW_PER_OTHER_MIN * series.other_writes {
            self.slow_disk.series = Some(series);
        }
    }

    /// Whether a quorum without this host has the batch.
    pub(super) fn have_others_written(&self, batch: u64) -> bool {
        let has_it =
            |id: &u64| *id != self.id() && self.is_alive(*id) && self.matched(*id) >= batch;
        self.voters().filter(has_it).count() >= self.quorum()
    }

    fn leave_slow_disk(&self, write_ms: u64) {
        let Some(successor) = self.successor() else { return };
        let name = self.name_of(successor);
        tracing::warn!(
            "cluster: a write takes {write_ms} ms here, far longer than on other hosts. Handing over \
             to {name}"
        );
        self.shared.request(MembershipRequest::HandOver(name));
    }
}
