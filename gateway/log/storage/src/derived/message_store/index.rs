//! Knows which files each session has, so that no logon or resend lists a directory.
//!
//! The one writer of the message stores lists a session's directory once. A reader beside a running
//! venue lists it for each lookup, unless it calls [`MessageStores::list_session`].

use super::{MessageStoreId, MessageStores, Segment};
use std::collections::BTreeSet;
use std::io;
use std::ops::RangeInclusive;
use sys::Disk;

impl<D: Disk> MessageStores<D> {
    /// Lists the files of a session now, and uses that list from now on.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn list_session(&mut self, session: u32) -> io::Result<()> {
        self.index.insert(session, self.read_directory(session)?);
        Ok(())
    }

    /// [`Self::list_session`], unless that has happened.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn list_session_once(&mut self, session: u32) -> io::Result<()> {
        if self.index.contains_key(&session) { Ok(()) } else { self.list_session(session) }
    }

    /// The segments of these generations, in order.
    pub(super) fn segments_of(
        &self,
        session: u32,
        generations: RangeInclusive<u32>,
    ) -> io::Result<Vec<Segment>> {
        let first = Segment::first(MessageStoreId { session, generation: *generations.start() });
        let select = |all: &BTreeSet<Segment>| {
            let later = all.range(first..).copied();
            later.take_while(|it| it.id.generation <= *generations.end()).collect()
        };
        match self.index.get(&session) {
            Some(all) => Ok(select(all)),
            None => Ok(select(&self.read_directory(session)?)),
        }
    }

    pub(super) fn on_segment_written(&mut self, segment: Segment) {
        self.dirty.insert(segment);
        self.index.entry(segment.id.session).and_modify(|all| _ = all.insert(segment));
    }

    pub(super) fn forget_segment(&mut self, segment: Segment) {
        self.dirty.remove(&segment);
        self.index.entry(segment.id.session).and_modify(|all| _ = all.remove(&segment));
    }

    fn read_directory(&self, session: u32) -> io::Result<BTreeSet<Segment>> {
        let paths = self.disk.list(&self.directory_of(session), ".out")?;
        Ok(paths.iter().filter_map(|path| Segment::of_file(session, path)).collect())
    }
}
