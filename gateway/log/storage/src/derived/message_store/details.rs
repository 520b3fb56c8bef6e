//! The details of FIX reports. A block has no room for both, so `1.details.out` lies beside `1.out`.
//! It has the same form and the same numbers, with gaps for the reports without details.

use super::packed::{BLOCK_HEAD, BLOCK_MESSAGES, Packed};
use super::{Access, Found, MessageStoreId, MessageStores, Messages, Run, Segment};
use engine::Event;
use std::io;
use sys::Disk;
use zerocopy::FromZeros;

impl<D: Disk> MessageStores<D> {
    /// Adds the details of the last report in run `at`. Their run ends with that one.
    pub(super) fn put_details(&mut self, at: usize, details: &Event) -> io::Result<()> {
        if let (Some(reports), None) = (&self.runs[at], &self.runs[at + 1]) {
            let segment = Segment { is_details: true, ..reports.segment };
            let next = details.head.number.get();
            let place =
                Messages::in_segment(self.open(segment)?, segment, next).place_after_earlier()?;
            let block = next / BLOCK_MESSAGES;
            let bytes = if place.is_some() { Vec::new() } else { BLOCK_HEAD.to_vec() };
            let (from, packed) = place
                .unwrap_or_else(|| (segment.offset_of(block), Packed::begin(segment.id, block)));
            self.runs[at + 1] =
                Some(Box::new(Run { segment, next, bytes, from, packed: Some(packed) }));
        }
        self.append(at + 1, details);
        Ok(())
    }

    /// Whether the newest report up to `number` that needs details has them. It looks back two
    /// blocks, so that a start does not grow with the message store.
    pub(super) fn has_recent_details(&self, id: MessageStoreId, number: u64) -> io::Result<bool> {
        let segment = self.locate(id, number)?.0;
        let mut event = Event::new_zeroed();
        let first = number.saturating_sub(2 * BLOCK_MESSAGES).max(segment.skipped_to).max(1);
        let (Some(mut reports), mut newest) = (self.messages(id, first)?, None) else {
            return Ok(false);
        };
        for _ in first..=number {
            if reports.read(&mut event)? == Found::Message
                && event.has_details()
                && event.head.number.get() <= number
            {
                newest = Some(event.head.number.get());
            }
        }
        let (Some(newest), segment) = (newest, Segment { is_details: true, ..segment }) else {
            return Ok(true);
        };
        match self.disk.open(&self.path_of(segment), Access::Read) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(false),
            opened => {
                Ok(Messages::in_segment(opened?, segment, newest).read(&mut event)?
                    == Found::Message)
            }
        }
    }

    /// Puts their details before the `count` reports that [`Self::read`] has read into `events`.
    /// Returns the number of events; reports that no longer fit are left out.
    ///
    /// # Errors
    /// An error of the kernel, or missing or damaged details.
    pub(crate) fn insert_details(
        &mut self,
        id: MessageStoreId,
        events: &mut [Event],
        count: usize,
    ) -> io::Result<usize> {
        let Some(first) = events[..count].iter().position(Event::has_details) else {
            return Ok(count);
        };
        let number = events[first].head.number.get();
        let segment = Segment { is_details: true, ..self.locate(id, number)?.0 };
        let mut details =
            self.messages_in(segment, number)?.ok_or_else(|| self.damaged(segment, number))?;
        let reports = events[first..count].to_vec();
        let mut count = first;
        for report in reports {
            let at = count + usize::from(report.has_details());
            let Some(place) = events.get_mut(at) else { break };
            *place = report;
            if report.has_details() {
                details.skip_to(report.head.number.get());
                if details.read(&mut events[count])? != Found::Message {
                    return Err(self.damaged(segment, report.head.number.get()));
                }
            }
            count = at + 1;
        }
        Ok(count)
    }
}
