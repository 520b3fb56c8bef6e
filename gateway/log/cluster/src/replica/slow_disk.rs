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
/// The leader hands over after so many slow writes in a row, over at least this time.
const SLOW_WRITES_MIN: u32 = 4;
const SLOW_NS_MIN: u64 = 3_000_000_000;

#[derive(Default)]
pub(super) struct SlowDisk {
    sample: Option<Sample>,
    /// In a row.
    slow_writes: u32,
    /// The tick in which the first of them began.
    slow_since: u64,
}

#[derive(Clone, Copy)]
struct Sample {
    batch: u64,
    began: u64,
    /// Until a quorum of others had written it.
    others_ticks: Option<u64>,
}

impl<D: Disk> Replica<D> {
    /// Called every tick.
    pub(super) fn compare_disks(&mut self) {
        if !self.leads() {
            self.slow_disk = SlowDisk::default();
            return;
        }
        if let Some(sample) = self.slow_disk.sample.take() {
            self.follow_sample(sample);
        }
    }

    /// Times the batch that was just appended, unless another one is being timed.
    pub(super) fn sample_write(&mut self) {
        let sample =
            Sample { batch: self.node.store().last(), began: self.ticks, others_ticks: None };
        self.slow_disk.sample.get_or_insert(sample);
    }

    fn follow_sample(&mut self, mut sample: Sample) {
        let ticks = self.ticks - sample.began;
        if self.written < sample.batch {
            if sample.others_ticks.is_none() && self.have_others_written(sample.batch) {
                sample.others_ticks = Some(ticks);
            }
            self.slow_disk.sample = Some(sample);
            return;
        }
        let is_slow = ticks * self.settings.tick_ns >= WRITE_NS_MIN
            && sample.others_ticks.is_some_and(|others| ticks >= RATIO_MIN * others);
        let disk = &mut self.slow_disk;
        disk.slow_writes = if is_slow { disk.slow_writes + 1 } else { 0 };
        if disk.slow_writes == 1 {
            disk.slow_since = sample.began;
        }
        let slow_ns = (self.ticks - disk.slow_since) * self.settings.tick_ns;
        if disk.slow_writes >= SLOW_WRITES_MIN && slow_ns >= SLOW_NS_MIN {
            disk.slow_writes = 0;
            self.leave_slow_disk(ticks * self.settings.tick_ns / 1_000_000);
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
