//! The common parts of all SBE messages: the header, the checks of schema and template, text
//! fields.
//!
//! A message is a `MessageHeader`, a block of fixed fields and possibly a tail of groups and
//! var-data. The block of a message without a tail is a [`Message`] and is read in place. Decoding
//! never panics and copies nothing, whatever the bytes are.
//! Next: `types.rs` (enums, sets, composites), `journal.rs`, `order_entry.rs`, `market_data.rs`
//! (the messages), `tail.rs` (groups and var-data), `show.rs` (fields as text).

use zerocopy::little_endian::U16;
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

/// The header of every message; 8 bytes, little-endian. Source: SBE 1.0, "Message header".
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned,
)]
#[repr(C)]
pub struct MessageHeader {
    /// Length of the fixed fields that follow, in bytes, without groups and var-data.
    pub block_length: U16,
    /// Number of the message in its schema.
    pub template_id: U16,
    /// Number of the schema.
    pub schema_id: U16,
    /// Version of the schema that the sender uses.
    pub version: U16,
}

impl MessageHeader {
    /// A header from its fields, in the order of the wire.
    #[inline]
    pub const fn new(block_length: u16, template_id: u16, schema_id: u16, version: u16) -> Self {
        Self {
            block_length: U16::new(block_length),
            template_id: U16::new(template_id),
            schema_id: U16::new(schema_id),
            version: U16::new(version),
        }
    }
}

/// The reason why bytes cannot be read as a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecodeError {
    /// The message is incomplete: at least `missing` more bytes are needed. While it is still
    /// arriving this is not an error of the peer. In a complete frame the message is cut short.
    Short {
        /// Bytes.
        missing: usize,
    },
    /// The header has another schema. Close the connection.
    Schema {
        /// `schema_id` of the header.
        seen: u16,
    },
    /// The header has another template than expected, or one that the schema does not have. Skip
    /// the message.
    Template {
        /// `template_id` of the header.
        seen: u16,
    },
    /// The fixed block of the message, or of a group's entries, is shorter than in any version.
    Block {
        /// Block length of the sender, in bytes.
        seen: u16,
        /// Bytes up to the end of the last field that every version has.
        least: u16,
    },
    /// A group's dimensions or entries reach past the end.
    Group {
        /// Bytes.
        missing: usize,
    },
    /// Var-data reaches past the end.
    Data {
        /// Bytes.
        missing: usize,
    },
}

/// The block of a message without groups and var-data, with the fields of all its versions. Only
/// generated code implements this trait.
pub trait Message:
    FromBytes + IntoBytes + Immutable + KnownLayout + Unaligned + Copy + 'static
{
    /// Number of the message in its schema.
    const TEMPLATE_ID: u16;
    /// Number of the schema.
    const SCHEMA_ID: u16;
    /// Version of the schema that [`Self::encode`] writes.
    const VERSION: u16;
    /// Length of the written block: `size_of::<Self>()`, plus padding if the schema has any.
    const BLOCK_LENGTH: u16;
    /// Length of the fields that every version of the message has.
    const REQUIRED_BYTES: usize = size_of::<Self>();
    /// Bytes on the wire between header and this block: the head of a report. It is not part of
    /// this struct, because it is stored in another form (order-entry.xml).
    const HEAD_LENGTH: u16 = 0;
    /// Name of the message in its schema.
    const NAME: &'static str;
    /// A message in which every byte is zero. Its optional fields are 0, not absent.
    const ZERO: Self;
    /// Start and end of each range of bytes that the schema leaves unused. They are written as
    /// zero.
    const GAPS: &'static [(usize, usize)] = &[];

    /// Reads the message at the start of `bytes` (header first). Returns it with the header and the
    /// bytes after the block. If a newer peer sends a longer block, the unknown part is skipped.
    /// The shorter block of an older peer needs [`Self::decode_owned`].
    ///
    /// # Errors
    /// `Short`, `Schema`, `Template` or `Block`, in this order.
    #[inline]
    fn decode(bytes: &[u8]) -> Result<(&Self, &MessageHeader, &[u8]), DecodeError> {
        let (header, rest) = split(bytes, Self::SCHEMA_ID, Self::TEMPLATE_ID)?;
        let (block, rest) = cut(rest, usize::from(header.block_length.get()))?;
        Ok((base(block)?, header, rest))
    }

    /// The same as a copy, also from an older peer. Fields that were appended after its version are
    /// zero.
    ///
    /// # Errors
    /// `Short`, `Schema`, `Template` or `Block`, in this order.
    #[inline]
    fn decode_owned(bytes: &[u8]) -> Result<(Self, &MessageHeader, &[u8]), DecodeError> {
        let (header, rest) = split(bytes, Self::SCHEMA_ID, Self::TEMPLATE_ID)?;
        let (block, rest) = cut(rest, usize::from(header.block_length.get()))?;
        Ok((completed(block, Self::REQUIRED_BYTES)?, header, rest))
    }

    /// Reads the message at the start of `bytes`, however short its block is. Fields that are not
    /// in the block are as in [`Self::ZERO`].
    ///
    /// # Errors
    /// `Short`, `Schema` or `Template`.
    fn read(bytes: &[u8]) -> Result<Self, DecodeError> {
        let (header, rest) = split(bytes, Self::SCHEMA_ID, Self::TEMPLATE_ID)?;
        let (block, _) = cut(rest, usize::from(header.block_length.get()))?;
        completed(block, 0)
    }

    /// Writes header and block to the start of `out` and returns their length in bytes. `None`:
    /// there is not enough room, and nothing was written.
    #[inline]
    fn encode(&self, out: &mut [u8]) -> Option<usize> {
        let header = MessageHeader::new(
            Self::BLOCK_LENGTH,
            Self::TEMPLATE_ID,
            Self::SCHEMA_ID,
            Self::VERSION,
        );
        let length = HEADER_BYTES + usize::from(Self::BLOCK_LENGTH);
        let (head, block) = out.get_mut(..length)?.split_at_mut_checked(HEADER_BYTES)?;
        let (fields, padding) = block.split_at_mut_checked(size_of::<Self>())?;
        head.copy_from_slice(header.as_bytes());
        fields.copy_from_slice(self.as_bytes());
        padding.fill(0);
        for (start, end) in Self::GAPS {
            fields.get_mut(*start..*end)?.fill(0);
        }
        Some(length)
    }
}

/// Bytes of a [`MessageHeader`].
const HEADER_BYTES: usize = size_of::<MessageHeader>();

/// Reads only the header at the start of `bytes`, so that a caller can choose by schema and
/// template.
///
/// # Errors
/// `Short` only.
#[inline]
pub fn header(bytes: &[u8]) -> Result<&MessageHeader, DecodeError> {
    match MessageHeader::ref_from_prefix(bytes) {
        Ok((header, _)) => Ok(header),
        Err(_) => Err(DecodeError::Short { missing: HEADER_BYTES.saturating_sub(bytes.len()) }),
    }
}

/// Checks that the header has this schema and template. Returns it with the bytes after it.
///
/// # Errors
/// `Short`, `Schema` or `Template`, in this order.
#[inline]
pub(crate) fn split(
    bytes: &[u8],
    schema_id: u16,
    template_id: u16,
) -> Result<(&MessageHeader, &[u8]), DecodeError> {
    let header = header(bytes)?;
    if header.schema_id.get() != schema_id {
        return Err(DecodeError::Schema { seen: header.schema_id.get() });
    }
    if header.template_id.get() != template_id {
        return Err(DecodeError::Template { seen: header.template_id.get() });
    }
    Ok((header, bytes.get(HEADER_BYTES..).unwrap_or_default()))
}

/// Splits `bytes` after `length`. Error: `Short`.
#[inline]
pub(crate) fn cut(bytes: &[u8], length: usize) -> Result<(&[u8], &[u8]), DecodeError> {
    let missing = length.saturating_sub(bytes.len());
    bytes.split_at_checked(length).ok_or(DecodeError::Short { missing })
}

/// Reads the fields at the start of `block` in place. Error: `Block`.
#[inline]
pub(crate) fn base<T: FromBytes + Immutable + KnownLayout + Unaligned>(
    block: &[u8],
) -> Result<&T, DecodeError> {
    // A sender may end its block before the padding that ours has: only the fields matter.
    match T::ref_from_prefix(block) {
        Ok((fields, _)) => Ok(fields),
        // The cast is lossless: block lengths are u16 on the wire, and the generator checks ours.
        Err(_) => {
            Err(DecodeError::Block { seen: block.len() as u16, least: size_of::<T>() as u16 })
        }
    }
}

/// Copies the fields at the start of `block`, and leaves those zero that it lacks. Error: `Block`.
#[inline]
pub(crate) fn completed<T: FromBytes + IntoBytes>(
    block: &[u8],
    required_bytes: usize,
) -> Result<T, DecodeError> {
    if block.len() < required_bytes {
        return Err(DecodeError::Block { seen: block.len() as u16, least: required_bytes as u16 });
    }
    let mut fields = T::new_zeroed();
    for (field, byte) in fields.as_mut_bytes().iter_mut().zip(block) {
        *field = *byte;
    }
    Ok(fields)
}

/// The text of a char array: the bytes before the first NUL, or all of them.
#[inline]
pub fn text(field: &[u8]) -> &[u8] {
    let length = field.iter().position(|byte| *byte == 0).unwrap_or(field.len());
    field.get(..length).unwrap_or(field)
}

/// Makes a char array of `text`, padded with NUL. `None`: it is longer than `N`.
#[inline]
pub fn fill_text<const N: usize>(text: &[u8]) -> Option<[u8; N]> {
    let mut field = [0; N];
    field.get_mut(..text.len())?.copy_from_slice(text);
    Some(field)
}
