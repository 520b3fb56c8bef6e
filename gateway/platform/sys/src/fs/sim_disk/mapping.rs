//! The mapping of a simulated file. A process can die in the middle of a copy, between any two
//! bytes.

use super::{Fault, SimFile};
use crate::fs::disk::{FileMapping, NotCopied, Piece, WORD_BYTES};
use std::io;
use std::ops::Range;

pub(super) struct SimMapping(pub(super) SimFile);

impl FileMapping for SimMapping {
    fn prepare(&self, range: Range<u64>) -> io::Result<()> {
        self.0.check()?;
        let mut state = self.0.disk.state();
        state.operation()?;
        state.changes()?;
        state.take_space(self.0.inode, range.start as usize, (range.end - range.start) as usize)
    }

    fn copy(&self, pieces: &[Piece<'_>]) -> Result<(), NotCopied> {
        self.0.check().map_err(|_| NotCopied)?;
        let mut state = self.0.disk.state();
        if state.dead || state.changes().is_err() {
            return Err(NotCopied);
        }
        let is_cut = state.operation().is_err() || state.is_planned(Fault::Write);
        let whole_pieces = if is_cut { state.below(pieces.len()) } else { pieces.len() };
        for piece in &pieces[..whole_pieces] {
            state.store(self.0.inode, piece.bytes, piece.offset as usize);
        }
        let Some(cut) = pieces.get(whole_pieces) else {
            state.copies.whole += 1;
            return Ok(());
        };
        state.copies.cut += 1;
        let offset = cut.offset as usize;
        if cut.bytes.len() != WORD_BYTES || !offset.is_multiple_of(WORD_BYTES) {
            // A `memcpy` may begin at either end.
            let bytes_max = if state.below(2) == 0 { WORD_BYTES } else { cut.bytes.len() };
            let front = state.below(bytes_max.min(cut.bytes.len()) + 1);
            let back = front + state.below(cut.bytes.len() - front + 1);
            state.store(self.0.inode, &cut.bytes[..front], offset);
            state.store(self.0.inode, &cut.bytes[back..], offset + back);
        }
        Err(NotCopied)
    }

    fn release(&self, _: Range<u64>) {}

    fn mark_modified(&self) -> io::Result<()> {
        self.0.check()?;
        self.0.disk.state().changes()
    }
}
