//! Starts the writeback of a log that is written through the kernel's cache, on a cold thread.
//!
//! Left alone, Linux writes back half a minute of log at once, which stalls orders for tens of
//! milliseconds. This makes nothing durable, and never waits for the device to finish.

use super::mapped::MappedSegments;
use super::{Layout, Shared};
use problems::ProblemKind;
use std::io;
use std::ops::Range;
use std::sync::Weak;
use std::sync::atomic::Ordering;
use std::time::Duration;
use sys::{Access, Disk, DiskFile};

const INTERVAL: Duration = Duration::from_millis(250);
/// Only whole pieces are written, because an append can wait for a page that is being written back.
const PIECE_BYTES: u64 = 64 << 10;

/// See the top of this file.
pub(in crate::journal) struct Writeback<D: Disk> {
    pub(super) disk: D,
    pub(super) layout: Layout,
    pub(super) shared: Weak<Shared>,
    pub(super) mapped: Option<MappedSegments<D::File>>,
    /// The length of the log whose writeback has been started.
    pub(super) started_bytes: u64,
}

/// A range within one segment.
#[derive(Debug, PartialEq, Eq)]
struct Part {
    segment: u64,
    bytes: Range<u64>,
}

impl<D: Disk> Writeback<D> {
    /// Follows the log until the journal is dropped.
    pub(in crate::journal) fn run(mut self) {
        while let Some(log_bytes) = self.log_bytes() {
            while let Some(part) = self.next_part(log_bytes) {
                // The kernel still writes the log in its own time.
                let error = self.start(part).err();
                let text =
                    error.map(|it| format!("journal: cannot start its writeback early: {it}"));
                ProblemKind::SetupIsLimited.set("writeback", text);
            }
            std::thread::sleep(INTERVAL);
        }
    }

    fn log_bytes(&self) -> Option<u64> {
        Some(self.shared.upgrade()?.log_bytes.load(Ordering::Relaxed))
    }

    fn next_part(&mut self, log_bytes: u64) -> Option<Part> {
        let end = log_bytes - log_bytes % PIECE_BYTES;
        if end <= self.started_bytes {
            self.started_bytes = end; // A follower's log can be rewound.
            return None;
        }
        let segment = self.started_bytes / self.layout.segment_bytes;
        let offset = self.started_bytes % self.layout.segment_bytes;
        let bytes = (end - self.started_bytes).min(self.layout.segment_bytes - offset);
        self.started_bytes += bytes;
        Some(Part { segment, bytes: offset..offset + bytes })
    }

    fn start(&self, part: Part) -> io::Result<()> {
        if let Some(mapped) = &self.mapped {
            mapped.release(part.segment, part.bytes.clone());
        }
        match self.disk.open(&self.layout.path(part.segment), Access::Read) {
            // A snapshot has replaced the segment.
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
            opened => opened?.start_writeback(part.bytes),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_whole_piece_is_written_once_and_again_after_a_rewind() {
        const P: u64 = PIECE_BYTES;
        let layout = Layout::new("data".as_ref(), 4 * P);
        let mut writeback = Writeback {
            disk: sys::RealDisk,
            layout,
            shared: Weak::new(),
            mapped: None,
            started_bytes: 0,
        };
        let mut parts =
            |log_bytes| Vec::from_iter(std::iter::from_fn(|| writeback.next_part(log_bytes)));
        let part = |segment, bytes| Part { segment, bytes };
        assert_eq!(parts(P - 512), []);
        assert_eq!(parts(P + 512), [part(0, 0..P)]);
        assert_eq!(parts(9 * P), [part(0, P..4 * P), part(1, 0..4 * P), part(2, 0..P)]);
        assert_eq!(parts(9 * P + 512), []);
        assert_eq!(parts(7 * P + 512), []);
        assert_eq!(parts(8 * P), [part(1, 3 * P..4 * P)]);
    }
}
