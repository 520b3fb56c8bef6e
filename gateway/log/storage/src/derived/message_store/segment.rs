//! The files of a message store.
//!
//! A message store is one file until the operator skips sequence numbers. Each skip begins a
//! further segment with a `SequenceSkipped` report, so the skipped range takes no room, also in a
//! copy.
//!
//! ```text
//! 1.out          generation 1, messages 1 to 41
//! 1.42-999.out   42 to 999 were skipped; the report of that has number 999, and 1000 follows
//! 1.77-77.out    can also begin with an ordinary message 77: the file before it lacks message 76
//! ```

use crate::derived::message_store::MessageStoreId;
use crate::derived::message_store::packed::{BLOCK_BYTES, BLOCK_MESSAGES};
use engine::Event;
use sbe_schemas::journal::SequenceSkipped;
use std::path::Path;

const DETAILS: &str = ".details";

/// One file of a message store. Segments are ordered like their messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Segment {
    /// Its message store.
    pub id: MessageStoreId,
    /// First skipped number; 0: it is the first segment.
    pub skipped_from: u64,
    /// Last skipped number, under which its first message is stored; 0: it is the first segment.
    pub skipped_to: u64,
    /// It has the details of that segment's reports (`details.rs`).
    pub is_details: bool,
}

impl Segment {
    pub(super) fn first(id: MessageStoreId) -> Self {
        Self { id, skipped_from: 0, skipped_to: 0, is_details: false }
    }

    /// The segment that this report begins, if any.
    pub(super) fn begun_by(id: MessageStoreId, report: &Event) -> Option<Self> {
        let skipped_from = report.get::<SequenceSkipped>()?.begin_seq_no.get();
        Some(Self { id, skipped_from, skipped_to: report.head.number.get(), is_details: false })
    }

    /// The segment in a file of this session; `None`: the name is not that of a segment.
    pub fn of_file(session: u32, path: &Path) -> Option<Self> {
        let stem = path.file_stem()?.to_str()?;
        let (stem, is_details) =
            stem.strip_suffix(DETAILS).map_or((stem, false), |stem| (stem, true));
        let (generation, skipped) = stem.split_once('.').unwrap_or((stem, "0-0"));
        let (from, to) = skipped.split_once('-')?;
        let id = MessageStoreId { session, generation: generation.parse().ok()? };
        Some(Self {
            id,
            skipped_from: from.parse().ok()?,
            skipped_to: to.parse().ok()?,
            is_details,
        })
    }

    pub(super) fn file_name(self) -> String {
        let kind = if self.is_details { DETAILS } else { "" };
        match self.skipped_from {
            0 => format!("{}{kind}.out", self.id.generation),
            from => format!("{}.{from}-{}{kind}.out", self.id.generation, self.skipped_to),
        }
    }

    /// Where a block begins in the file.
    pub(super) fn offset_of(self, block: u64) -> u64 {
        (block - self.skipped_to / BLOCK_MESSAGES) * BLOCK_BYTES
    }

    /// Where a message of the older form begins in the file.
    pub(super) fn offset_of_slot(self, number: u64) -> u64 {
        self.offset_of(number / BLOCK_MESSAGES)
            + number % BLOCK_MESSAGES * size_of::<Event>() as u64
    }
}
