//! The frames that two partitions exchange (docs/wire/link.md): a head, an introduction, and entries.

use crate::log::command::Commands;
use crate::rules::partitions::is_valid_entry;
use crate::state::engine::Engine;
use crate::state::partitions::incarnation::Incarnation;
use sbe_schemas::header::Message;
use sbe_schemas::journal::LinkPeer;
use sbe_schemas::types::BooleanCode;
use zerocopy::little_endian::{U16, U32, U64};
use zerocopy::{FromBytes, Immutable, IntoBytes, KnownLayout, Unaligned};

/// The version of the link's protocol.
pub const VERSION: u8 = 2;

/// Most bytes of entries in a frame. With its head it fits one encrypted record.
pub(super) const ENTRY_BYTES_MAX: usize = 60 << 10;

/// Room for any frame.
pub const FRAME_BYTES_MAX: usize =
    size_of::<FrameHead>() + size_of::<Introduction>() + ENTRY_BYTES_MAX;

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

/// The sender of a frame.
#[derive(Clone, Copy, FromBytes, IntoBytes, Immutable, KnownLayout, Unaligned)]
#[repr(C)]
pub(super) struct Introduction {
    log_id: U64,
    term: U64,
    process: U64,
    /// The version of its catalog, which has the kills and halts of the venue.
    pub(super) catalog: U64,
    timeline: U32,
    rules: U16,
    is_replicated: u8,
    /// 1: the sender is in recovery.
    pub(super) is_recovering: u8,
}

impl Introduction {
    pub(super) fn new(sender: Incarnation, engine: &Engine) -> Self {
        Self {
            log_id: sender.log_id.into(),
            term: sender.term.into(),
            process: sender.process.into(),
            catalog: engine.admin.catalog.version().into(),
            timeline: sender.timeline.into(),
            rules: (engine.rules.version() as u16).into(),
            is_replicated: sender.is_replicated.into(),
            is_recovering: engine.recovery.is_active().into(),
        }
    }
}

pub(super) struct Frame<'a> {
    pub(super) head: &'a FrameHead,
    pub(super) introduction: &'a Introduction,
    pub(super) entries: &'a [u8],
}

impl<'a> Frame<'a> {
    /// `None`: the bytes are not a head of this version followed by valid entries.
    pub(super) fn parse(bytes: &'a [u8]) -> Option<Self> {
        let (head, rest) = FrameHead::ref_from_prefix(bytes).ok()?;
        let (introduction, entries) = Introduction::ref_from_prefix(rest).ok()?;
        let mut commands = Commands::new(entries);
        let is_valid = head.version == VERSION
            && entries.len() <= ENTRY_BYTES_MAX
            && commands.all(|entry| is_valid_entry(entry, head.sender))
            && commands.rest().is_empty();
        is_valid.then_some(Self { head, introduction, entries })
    }

    /// The command that logs its sender.
    pub(super) fn sender(&self) -> LinkPeer {
        let Introduction { log_id, term, process, timeline, rules, is_replicated, .. } =
            *self.introduction;
        LinkPeer {
            log_id,
            term,
            process,
            timeline,
            rules,
            epoch: self.head.epoch,
            peer: self.head.sender,
            is_replicated: BooleanCode(is_replicated),
            ..LinkPeer::ZERO
        }
    }
}
