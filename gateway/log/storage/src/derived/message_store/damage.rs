//! Finds the messages that a message store should have and cannot give: damaged or missing ones.
//!
//! It changes no file. An error of the kernel proves nothing, and stays an error. Next:
//! `resends/losses.rs`, which tells the member and the operator.

use super::packed::BLOCK_MESSAGES;
use super::{Found, MessageStoreId, MessageStores};
use engine::{Engine, Event};
use std::io;
use std::ops::RangeInclusive;
use sys::{Disk, DiskFile};
use zerocopy::FromZeros;

/// Reads after which the search for the end of a damaged range stops. The rest is another range.
const PROBES_MAX: usize = 4096;

impl<D: Disk> MessageStores<D> {
    /// The message stores whose last message at this state cannot be read, with its number.
    pub fn lacking(&self, engine: &Engine) -> Vec<(MessageStoreId, u64)> {
        let stored = (1..)
            .zip(engine.sessions())
            .filter(|(_, it)| it.next_out > 1 && it.has_message_store());
        let ends = stored.map(|(session, it)| {
            (MessageStoreId { session, generation: it.generation }, it.next_out - 1)
        });
        ends.filter(|(id, last)| !matches!(self.has(*id, *last), Ok(true))).collect()
    }

    /// Reads up to `reports` reports with their details. Returns the number of events; 0: the
    /// first report is damaged or missing.
    pub(in crate::derived) fn read_intact(
        &mut self,
        id: MessageStoreId,
        from: u64,
        reports: usize,
        into: &mut [Event],
    ) -> io::Result<usize> {
        let read = self.read(id, from, &mut into[..reports]);
        match read.and_then(|count| self.insert_details(id, into, count)) {
            Err(error) if error.kind() == io::ErrorKind::InvalidData => match reports {
                1 => Ok(0),
                _ => self.read_intact(id, from, 1, into),
            },
            result => result,
        }
    }

    /// The damaged range that begins with message `from`, and ends at `last` or earlier.
    pub(in crate::derived) fn damaged_range(
        &mut self,
        id: MessageStoreId,
        from: u64,
        last: u64,
    ) -> io::Result<RangeInclusive<u64>> {
        let mut next = from;
        for _ in 0..PROBES_MAX {
            next = self.next_candidate(id, next)?;
            if next > last || self.read_intact(id, next, 1, &mut [Event::new_zeroed(); 2])? > 0 {
                break;
            }
        }
        Ok(from..=last.min(next - 1))
    }

    /// The first number after a damaged message that can be intact.
    fn next_candidate(&self, id: MessageStoreId, damaged: u64) -> io::Result<u64> {
        let (segment, later) = self.locate(id, damaged)?;
        let next_segment = later.first().map_or(u64::MAX, |next| next.skipped_from);
        let Some(mut messages) = self.messages(id, damaged)? else { return Ok(next_segment) };
        let number = messages.number();
        let next_block = number / BLOCK_MESSAGES + 1;
        // Only its details are damaged, or its block has the older form.
        if messages.read_at(number + 1, &mut Event::new_zeroed())? == Found::Message {
            return Ok(next_segment.min(number + 1));
        }
        if messages.file.bytes()? <= segment.offset_of(next_block) {
            return Ok(next_segment);
        }
        Ok(next_segment.min(next_block * BLOCK_MESSAGES))
    }

    /// Reads a whole message store up to message `last`, and returns what is damaged or missing.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn damaged_ranges(
        &mut self,
        id: MessageStoreId,
        last: u64,
    ) -> io::Result<Vec<RangeInclusive<u64>>> {
        let mut ranges = Vec::new();
        let mut events = vec![Event::new_zeroed(); 2 * BLOCK_MESSAGES as usize];
        let mut next = 1;
        while next <= last {
            let reports = (last - next + 1).min(BLOCK_MESSAGES - next % BLOCK_MESSAGES);
            let count = self.read_intact(id, next, reports as usize, &mut events)?;
            // A running venue can expire messages at any time, so that is checked after the read.
            if let Some(report) = events[..count].last() {
                next = report.head.number.get() + 1;
            } else if let Some(first_kept) = self.expired_until(id, next)? {
                next = first_kept;
            } else {
                let range = self.damaged_range(id, next, last)?;
                next = range.end() + 1;
                ranges.push(range);
            }
        }
        Ok(ranges)
    }
}
