//! The frames that two partitions exchange (docs/wire/link.md): a head, followed by entries.

use crate::log::command::Commands;
use crate::rules::partitions::is_valid_entry;
use zerocopy::little_endian::{U32, U64};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

/// The version of the link's protocol.
pub(super) const VERSION: u8 = 1;

/// Most bytes of entries in a frame. With its head it fits one encrypted record.
pub(super) const ENTRY_BYTES_MAX: usize = 60 << 10;

/// Room for any frame.
pub const FRAME_BYTES_MAX: usize = size_of::<FrameHead>() + ENTRY_BYTES_MAX;

/// The sessions and instruments of a partition.
#[derive(
    Clone,
    Copy,
    Debug,
    Default,
    PartialEq,
    Eq,
    FromBytes,
    IntoBytes,
    Immutable,
    KnownLayout,
    Unaligned,
)]
#[repr(C)]
pub(super) struct Definitions {
    pub(super) sessions: U32,
    pub(super) instruments: U32,
    pub(super) hashes: [U64; 2],
}

#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
pub(super) struct FrameHead {
    pub(super) version: u8,
    pub(super) sender: u8,
    pub(super) receiver: u8,
    /// 1: the sender takes no new orders.
    pub(super) is_suspended: u8,
    pub(super) epoch: U32,
    /// The entries that the sender has applied, and their running hash.
    pub(super) received: U64,
    pub(super) chain: U64,
    /// The entries that the sender has ever queued.
    pub(super) queued: U64,
    pub(super) definitions: Definitions,
}

/// Splits a frame. `None`: it is not made of a head and valid entries.
pub(super) fn parse(frame: &[u8]) -> Option<(&FrameHead, &[u8])> {
    let (head, bytes) = FrameHead::ref_from_prefix(frame).ok()?;
    let mut entries = Commands::new(bytes);
    let is_valid = bytes.len() <= ENTRY_BYTES_MAX
        && entries.all(|entry| is_valid_entry(entry, head.sender))
        && entries.rest().is_empty();
    is_valid.then_some((head, bytes))
}
