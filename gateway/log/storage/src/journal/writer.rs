//! The journal's writing thread. It performs one write at a time, and responds when the device has
//! it.

use std::sync::mpsc::{Receiver, SyncSender, TryRecvError, sync_channel};
use std::sync::{Arc, OnceLock};
use sys::threads::thread;
use sys::{DiskFile, DiskWrite, DiskWritten, Doorbell};

/// Channels to and from the thread.
pub(super) struct WritingThread<F> {
    work: SyncSender<DiskWrite<F>>,
    done: Receiver<DiskWritten>,
    /// Rung when a write has ended. Set once, before the first write.
    pub(super) bell: Arc<OnceLock<Doorbell>>,
}

impl<F: DiskFile> WritingThread<F> {
    pub(super) fn start() -> Self {
        // There is one write at a time, so neither channel is ever full.
        let (work, waiting) = sync_channel::<DiskWrite<F>>(1);
        let (written, done) = sync_channel(1);
        let bell = Arc::new(OnceLock::<Doorbell>::new());
        let rings = Arc::clone(&bell);
        thread::spawn("journal", move || {
            while let Ok(write) = waiting.recv() {
                if written.send(write.run()).is_err() {
                    return; // The journal was dropped.
                }
                if let Some(bell) = rings.get() {
                    bell.ring();
                }
            }
        });
        Self { work, done, bell }
    }

    pub(super) fn write(&self, write: DiskWrite<F>) {
        assert!(self.work.send(write).is_ok(), "journal: the writer thread has ended");
    }

    pub(super) fn written(&self) -> Option<DiskWritten> {
        match self.done.try_recv() {
            Ok(written) => Some(written),
            Err(TryRecvError::Empty) => None,
            Err(TryRecvError::Disconnected) => panic!("journal: the writer thread has ended"),
        }
    }
}
