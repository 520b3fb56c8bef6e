//! Writes and syncs a snapshot. The shadow engine only encodes it in memory, and continues while
//! the thread `snapshots` writes it within the host's budget.

use crate::derived::chores::{Chore, run_chores};
use crate::derived::snapshots::Snapshots;
use engine::Engine;
use engine::log::Tail;
use problems::ProblemKind;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::Duration;
use sys::Disk;
use sys::fs::budget::WriteBudget;
use sys::threads::background::pause_point;
use sys::threads::thread::{give_way, spawn};

/// One huge page. Each chunk is freed once it is written.
const CHUNK_BYTES: usize = 2 << 20;
/// How long a snapshot that is due waits for the previous one.
const WAIT_MAX: Duration = Duration::from_secs(1);

/// A snapshot in memory.
pub(super) struct SnapshotJob {
    tail: Tail,
    batch: Option<u64>,
    /// For the files that must be on the device before the snapshot is.
    syncs: Vec<Chore>,
    chunks: Vec<Vec<u8>>,
}

impl SnapshotJob {
    pub(super) fn new(engine: &Engine, tail: Tail, batch: Option<u64>, syncs: Vec<Chore>) -> Self {
        let mut chunks = Vec::new();
        let mut chunk = Vec::new();
        engine.save(&mut |bytes| {
            pause_point();
            if chunk.len() + bytes.len() > CHUNK_BYTES {
                chunks.push(std::mem::replace(&mut chunk, Vec::with_capacity(CHUNK_BYTES)));
            }
            chunk.extend_from_slice(bytes);
        });
        chunks.push(chunk);
        Self { tail, batch, syncs, chunks }
    }

    pub(super) fn bytes(&self) -> u64 {
        self.chunks.iter().map(|chunk| chunk.len() as u64).sum()
    }

    /// Calls `pace` with the size of each write before it. Returns the last sequence that the log
    /// may delete.
    pub(super) fn run<D: Disk>(
        self,
        snapshots: &Snapshots<D>,
        mut pace: impl FnMut(u64),
    ) -> io::Result<u64> {
        // A failed sync cannot be repeated, so its error must not look like a full disk.
        run_chores(snapshots.disk(), &self.syncs).map_err(io::Error::other)?;
        let chunks = self.chunks.into_iter().inspect(|chunk| pace(chunk.len() as u64));
        snapshots.write_chunks(self.tail, self.batch, chunks)
    }
}

enum Task {
    Snapshot(SnapshotJob),
    /// Deletes what the last snapshot has released. The next one reports a failure.
    Cleanup(Vec<Chore>),
}

/// The shadow engine's end of the thread. It has at most one snapshot at a time.
pub(super) struct SnapshotWriter {
    tasks: Sender<Task>,
    results: Receiver<io::Result<u64>>,
    is_awaited: Arc<AtomicBool>,
}

impl SnapshotWriter {
    pub(super) fn start<D: Disk>(snapshots: Snapshots<D>, budget: WriteBudget) -> Self {
        let (tasks, submitted) = channel();
        let (finished, results) = channel();
        let is_awaited = Arc::<AtomicBool>::default();
        let is_urgent = Arc::clone(&is_awaited);
        spawn("snapshots", move || {
            give_way();
            let mut cleanup = Ok(());
            for task in submitted {
                let pace = |bytes| budget.spend(bytes, || is_urgent.load(Ordering::Relaxed));
                match task {
                    Task::Cleanup(chores) => {
                        cleanup = cleanup.and_then(|()| run_chores(snapshots.disk(), &chores));
                        if let Err(error) = &cleanup {
                            ProblemKind::FileAccessFails.raise(
                                "cleanup",
                                format!("{error}. The venue will stop at its next snapshot"),
                            );
                        }
                    }
                    Task::Snapshot(job) => {
                        let before =
                            std::mem::replace(&mut cleanup, Ok(())).map_err(io::Error::other);
                        let _ = finished.send(before.and_then(|()| job.run(&snapshots, pace)));
                    }
                }
            }
            if let Err(error) = cleanup {
                let _ = finished.send(Err(error));
            }
        });
        Self { tasks, results, is_awaited }
    }

    pub(super) fn submit(&self, job: SnapshotJob) {
        self.is_awaited.store(false, Ordering::Relaxed);
        self.send(Task::Snapshot(job));
    }

    pub(super) fn clean_up(&self, chores: Vec<Chore>) {
        self.send(Task::Cleanup(chores));
    }

    fn send(&self, task: Task) {
        assert!(self.tasks.send(task).is_ok(), "the snapshot thread has ended");
    }

    /// Waits for the last cleanup.
    pub(super) fn stop(self) -> io::Result<()> {
        drop(self.tasks);
        self.results.iter().try_for_each(|result| result.map(drop))
    }

    /// The result of the job, once it has ended.
    pub(super) fn poll(&self) -> Option<io::Result<u64>> {
        self.results.try_recv().ok()
    }

    pub(super) fn lift_budget(&self) {
        self.is_awaited.store(true, Ordering::Relaxed);
    }

    /// [`Self::finish`], but `None` after [`WAIT_MAX`].
    pub(super) fn try_finish(&self) -> Option<io::Result<u64>> {
        self.lift_budget();
        self.results.recv_timeout(WAIT_MAX).ok()
    }

    /// Lifts the budget for the job, and waits for its result.
    pub(super) fn finish(&self) -> io::Result<u64> {
        self.lift_budget();
        self.results.recv().expect("the snapshot thread has ended")
    }
}
