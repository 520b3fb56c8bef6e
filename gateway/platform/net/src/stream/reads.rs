//! A transport's record of its reads, from which a gateway derives time priority.
//!
//! Events say which connections have new bytes. Reads also say in which order and when the bytes
//! came. Contract: [`crate::StreamTransport::take_reads`].

use crate::stream::transport::ConnId;
use sys::threads::clock;

/// Bytes that one system call, completion or frame has added to a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Read {
    /// The connection.
    pub conn: ConnId,
    /// How many bytes.
    pub bytes: usize,
    /// When the kernel received the last of the bytes, UTC. TCP keeps no time for the others.
    pub timestamp_ns: Option<u64>,
    /// Whether its place among the reads says when its first byte came.
    pub start: ReadStart,
}

/// What has caused a read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ReadStart {
    /// The connection became ready.
    #[default]
    Ready,
    /// The connection's previous read had no room for all waiting bytes. Other connections may have
    /// been read in between.
    Continued,
}

/// The clock of the timestamps, between two readings of a clock that is never stepped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockReading {
    /// The monotonic clock before `utc_ns` was read.
    pub before_ns: u64,
    /// The clock of [`Read::timestamp_ns`].
    pub utc_ns: u64,
    /// The monotonic clock afterwards.
    pub after_ns: u64,
}

impl ClockReading {
    pub(super) fn of_host() -> Self {
        let before_ns = clock::monotonic_ns();
        let utc_ns = clock::utc_now_ns();
        Self { before_ns, utc_ns, after_ns: clock::monotonic_ns() }
    }
}

/// The reads that the caller has not taken. By default it has no room, and records nothing.
#[derive(Default)]
pub(super) struct ReadLog(Vec<Read>);

impl ReadLog {
    pub(super) fn with_capacity(reads_max: usize) -> Self {
        Self(Vec::with_capacity(reads_max))
    }

    /// Records a read if there is room. Otherwise only its event announces the bytes.
    pub(super) fn record(&mut self, read: Read) {
        if self.0.len() < self.0.capacity() {
            self.0.push(read);
        }
    }

    pub(super) fn len(&self) -> usize {
        self.0.len()
    }

    /// The reads after the first `count`.
    pub(super) fn after(&mut self, count: usize) -> &mut [Read] {
        &mut self.0[count..]
    }

    pub(super) fn move_to(&mut self, reads: &mut Vec<Read>) {
        if !self.0.is_empty() {
            reads.append(&mut self.0);
        }
    }
}
