//! The parts after a message's first block: repeating groups and var-data.
//!
//! Reading: generated views implement [`Take`] and are read with a [`Cursor`]. It checks the whole
//! message before it returns the view, so later access cannot fail. Writing: generated encoders
//! wrap a [`Writer`]. It writes header, dimensions, counts and lengths, and reports a lack of room
//! only at the end.
//! Source: SBE 1.0, "Repeating group encoding" and "Variable-length data".

use core::fmt;
use core::marker::PhantomData;

use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

use crate::header::{DecodeError, base, completed, cut, split};

/// A view of a message or of a group's entry: its block and its tail, read with a [`Cursor`].
pub trait Take<'a>: Sized {
    /// Reads the block, whose length the sender gives, and its tail.
    ///
    /// # Errors
    /// `Short`, `Block`, `Group` or `Data`.
    fn take(at: &mut Cursor<'a>, block_length: u16) -> Result<Self, DecodeError>;
}

/// Reads the view of the message at the start of `bytes`, header first.
///
/// # Errors
/// `Short`, `Schema`, `Template`, or the errors of [`Take::take`].
pub fn view<'a, V: Take<'a>>(
    bytes: &'a [u8],
    schema_id: u16,
    template_id: u16,
) -> Result<V, DecodeError> {
    let (header, bytes) = split(bytes, schema_id, template_id)?;
    V::take(&mut Cursor { bytes, version: header.version.get() }, header.block_length.get())
}

/// The reading position in a message.
#[derive(Clone, Copy, Debug)]
pub struct Cursor<'a> {
    /// The bytes that are not read yet.
    bytes: &'a [u8],
    /// The sender's version of the schema.
    version: u16,
}

impl<'a> Cursor<'a> {
    fn bytes(&mut self, length: usize) -> Result<&'a [u8], DecodeError> {
        let (bytes, rest) = cut(self.bytes, length)?;
        self.bytes = rest;
        Ok(bytes)
    }

    /// Reads a little-endian number of at most 4 bytes.
    fn number(&mut self, width: usize) -> Result<u32, DecodeError> {
        Ok(self.bytes(width)?.iter().rev().fold(0, |high, byte| (high << 8) | u32::from(*byte)))
    }

    /// Reads a block in place.
    ///
    /// # Errors
    /// `Short` or `Block`.
    pub fn block<T>(&mut self, block_length: u16) -> Result<&'a T, DecodeError>
    where
        T: FromBytes + Immutable + KnownLayout + Unaligned,
    {
        base(self.bytes(usize::from(block_length))?)
    }

    /// Copies a block of which every version has `required_bytes`. Absent fields are zero.
    ///
    /// # Errors
    /// `Short` or `Block`.
    pub fn grown_block<T: FromBytes + IntoBytes>(
        &mut self,
        block_length: u16,
        required_bytes: usize,
    ) -> Result<T, DecodeError> {
        completed(self.bytes(usize::from(block_length))?, required_bytes)
    }

    /// Reads a part of the tail that `version` added; `None` if the sender is older.
    ///
    /// # Errors
    /// The errors of `take`.
    pub fn since<T>(
        &mut self,
        version: u16,
        take: impl FnOnce(&mut Self) -> Result<T, DecodeError>,
    ) -> Result<Option<T>, DecodeError> {
        if self.version < version { Ok(None) } else { take(self).map(Some) }
    }

    /// Reads a group and checks all its entries. `widths`: sizes of block length and count, bytes.
    ///
    /// # Errors
    /// `Group`; `Block` and `Data` for the contents of an entry.
    pub fn group<E: Take<'a>>(
        &mut self,
        widths: (usize, usize),
    ) -> Result<Group<'a, E>, DecodeError> {
        let mut read = || {
            let block_length = self.number(widths.0)? as u16;
            let count = self.number(widths.1)? as u16;
            // Checks the blocks' total length first, so that a large count is rejected before a long
            // walk.
            cut(self.bytes, usize::from(block_length) * usize::from(count))?;
            let group = Group { at: *self, block_length, count, entries: PhantomData };
            for _ in 0..count {
                E::take(self, block_length)?;
            }
            Ok(group)
        };
        read().map_err(|error| match error {
            DecodeError::Short { missing } => DecodeError::Group { missing },
            other => other,
        })
    }

    /// Reads var-data. `width`: size of its length field, bytes.
    ///
    /// # Errors
    /// `Data` only.
    pub fn data(&mut self, width: usize) -> Result<&'a [u8], DecodeError> {
        let length = self.number(width).and_then(|length| self.bytes(length as usize));
        length.map_err(|error| match error {
            DecodeError::Short { missing } => DecodeError::Data { missing },
            other => other,
        })
    }
}

/// A repeating group whose entries have been checked.
#[derive(Clone, Copy, Debug)]
pub struct Group<'a, E> {
    /// The position of the first entry.
    at: Cursor<'a>,
    block_length: u16,
    count: u16,
    entries: PhantomData<E>,
}

impl<'a, E: Take<'a>> Group<'a, E> {
    /// Number of entries.
    pub fn len(&self) -> usize {
        usize::from(self.count)
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.count == 0
    }

    /// The entries, in the order of the wire.
    pub fn iter(&self) -> impl Iterator<Item = E> + use<'a, E> {
        let mut at = self.at;
        let block_length = self.block_length;
        // All entries were read once when the group was checked, so this never ends early.
        (0..self.count).map_while(move |_| E::take(&mut at, block_length).ok())
    }
}

impl<'a, E: Take<'a> + fmt::Display> fmt::Display for Group<'a, E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("[")?;
        for (at, entry) in self.iter().enumerate() {
            write!(f, "{}({entry})", if at == 0 { "" } else { " " })?;
        }
        f.write_str("]")
    }
}

/// The writing position in a message.
#[derive(Debug)]
pub struct Writer<'a> {
    out: &'a mut [u8],
    /// Number of bytes written.
    at: usize,
    /// Something did not fit, so there is no valid message.
    failed: bool,
}

impl<'a> Writer<'a> {
    /// A writer to the start of `out`.
    pub fn new(out: &'a mut [u8]) -> Self {
        Self { out, at: 0, failed: false }
    }

    /// Number of bytes written. `None`: there was not enough room, or a group or var-data was too
    /// long.
    pub fn finish(self) -> Option<usize> {
        (!self.failed).then_some(self.at)
    }

    /// Takes the next `length` bytes, all zero.
    fn reserve(&mut self, length: usize) -> Option<&mut [u8]> {
        let place = self.out.get_mut(self.at..).and_then(|rest| rest.get_mut(..length));
        self.failed |= place.is_none();
        let place = place?;
        place.fill(0);
        self.at += length;
        Some(place)
    }

    /// Writes a little-endian number of `width` bytes.
    fn number(&mut self, width: usize, value: usize) {
        let bytes = (value as u64).to_le_bytes();
        self.failed |= bytes.iter().skip(width).any(|byte| *byte != 0);
        if let Some(place) = self.reserve(width) {
            place.iter_mut().zip(bytes).for_each(|(place, byte)| *place = byte);
        }
    }

    /// Writes `bytes` unchanged.
    pub fn bytes(&mut self, bytes: &[u8]) {
        if let Some(place) = self.reserve(bytes.len()) {
            place.copy_from_slice(bytes);
        }
    }

    /// Writes a block of `length` bytes that begins with `fields`. Its padding and its `gaps`, as
    /// (start, end), are zero.
    pub fn block(&mut self, length: u16, fields: &[u8], gaps: &[(usize, usize)]) {
        let Some(block) = self.reserve(usize::from(length)) else { return };
        let Some(place) = block.get_mut(..fields.len()) else {
            // The generator places all fields inside their block.
            self.failed = true;
            return;
        };
        place.copy_from_slice(fields);
        for (start, end) in gaps {
            place.get_mut(*start..*end).unwrap_or_default().fill(0);
        }
    }

    /// Writes a group: its dimensions, then each of `entries` with `write`. `widths`: sizes of
    /// block length and count, bytes.
    pub fn group<T>(
        mut self,
        widths: (usize, usize),
        block_length: u16,
        entries: impl IntoIterator<Item = T>,
        mut write: impl FnMut(Self, T) -> Self,
    ) -> Self {
        self.number(widths.0, usize::from(block_length));
        let count_at = self.at;
        let mut count = 0;
        self.number(widths.1, 0);
        for entry in entries {
            self = write(self, entry);
            count += 1;
            // An endless iterator ends here, when there is no room left.
            if self.failed {
                return self;
            }
        }
        let end = core::mem::replace(&mut self.at, count_at);
        self.number(widths.1, count);
        self.at = end;
        self
    }

    /// Writes var-data. `width`: size of its length field, bytes.
    pub fn data(&mut self, width: usize, data: &[u8]) {
        self.number(width, data.len());
        self.bytes(data);
    }
}
