//! The log of a venue: the journal of this host alone, or one that several hosts replicate.

use crate::Replica;
use engine::{AppendError, CommandBuffer, Log, LogEvent};
use std::io;
use storage::applying;
use storage::journal::Journal;

/// The log; see the top of this file.
#[expect(clippy::large_enum_variant, reason = "there is one, and a single host needs no detour")]
pub enum VenueLog {
    /// One host.
    Alone(Journal),
    /// A host of a cluster.
    Replicated(Box<Replica>),
}

impl VenueLog {
    /// The files of this host.
    pub fn journal(&self) -> &Journal {
        match self {
            Self::Alone(journal) => journal,
            Self::Replicated(replica) => replica.journal(),
        }
    }

    /// The same, for writes.
    pub fn journal_mut(&mut self) -> &mut Journal {
        match self {
            Self::Alone(journal) => journal,
            Self::Replicated(replica) => replica.journal_mut(),
        }
    }

    /// The part of this host in its cluster.
    pub fn replica(&self) -> Option<&Replica> {
        match self {
            Self::Alone(_) => None,
            Self::Replicated(replica) => Some(replica),
        }
    }

    /// Writes everything to the device: the last step of a planned stop.
    ///
    /// # Errors
    /// An error of the kernel. Then the last batches are only as safe as with `process`.
    pub fn end(&mut self) -> io::Result<()> {
        match self {
            Self::Alone(journal) => journal.sync(),
            Self::Replicated(replica) => replica.end(),
        }
    }

    /// Whether batches wait to be committed.
    pub fn is_busy(&self) -> bool {
        match self {
            Self::Alone(journal) => journal.is_busy(),
            Self::Replicated(replica) => replica.is_busy(),
        }
    }
}

impl Log for VenueLog {
    #[inline]
    fn append(&mut self, commands: &CommandBuffer, time: u64) -> Result<(), AppendError> {
        match self {
            Self::Alone(journal) => journal.append(commands, time),
            Self::Replicated(replica) => replica.append(commands, time),
        }
    }

    #[inline]
    fn poll(&mut self) -> LogEvent<'_> {
        let event = match self {
            Self::Alone(journal) => journal.poll(),
            Self::Replicated(replica) => replica.poll(),
        };
        if let LogEvent::Committed(batch) = &event {
            applying::set_hot(Some(batch.header.first_seq.get()));
        }
        event
    }

    #[inline]
    fn release(&mut self) {
        applying::set_hot(None);
        match self {
            Self::Alone(journal) => journal.release(),
            Self::Replicated(replica) => replica.release(),
        }
    }

    fn snapshot_taken(&mut self, seq: u64) {
        self.journal_mut().snapshot_taken(seq);
    }

    #[inline]
    fn turn(&mut self, now: u64) -> usize {
        applying::set_hot(None); // The engine may have paused in a batch.
        match self {
            Self::Alone(journal) => journal.turn(now),
            Self::Replicated(replica) => replica.turn(now),
        }
    }

    /// A leader sends a batch to its followers at once.
    fn is_writing(&self) -> bool {
        matches!(self, Self::Alone(journal) if journal.is_writing())
    }

    fn leader_contact(&self) -> Option<u64> {
        self.replica()?.leader_contact()
    }

    fn rules(&self) -> u16 {
        match self {
            Self::Alone(journal) => journal.rules(),
            Self::Replicated(replica) => replica.rules(),
        }
    }
}
