//! Encodes an admin request as commands of the log (docs/wire/journal.md).
//!
//! ```text
//! AdminRequest │ AdminData… commands… AdminCommit │ AdminData… commands… AdminCommit │ …
//! ```
//! Each [`Change`] has its commands and its commit in one batch, so a failover never separates a
//! definition from its catalog entry. Next: `rules/admin/mod.rs` applies them.

use crate::log::command::{
    BATCH_BYTES_MAX, COMMAND_BYTES_MAX, Commands, GRANULE_BYTES, append_slot, seal_slot,
};
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, CommandHead};
use zerocopy::FromBytes;

/// Offset of the data in the slot of an `AdminData`.
pub(crate) const DATA_AT: usize = size_of::<MessageHeader>() + size_of::<j::AdminData>();

/// Largest run of commands that is appended to one batch.
pub const RUN_BYTES_MAX: usize = BATCH_BYTES_MAX / 2;

/// Commands, and the catalog entries and audit notes that are stored if all of them succeed.
#[derive(Clone, Debug, Default)]
pub struct Change {
    commands: Vec<u8>,
    data: Vec<u8>,
    rejection: Option<AdminResult>,
}

impl Change {
    /// A change that only ends its request with this result.
    pub fn rejection(result: AdminResult) -> Self {
        Self { rejection: Some(result), ..Self::default() }
    }

    /// Adds a command, and returns its slot.
    pub fn push<M: Message>(&mut self, command: &M) -> &[u8] {
        let start = self.commands.len();
        append_slot(command, &mut self.commands);
        &self.commands[start..]
    }

    /// Adds a catalog entry.
    pub fn put(&mut self, key: &[u8], value: &[u8]) {
        for field in [key, value] {
            self.data.extend((field.len() as u32).to_le_bytes());
            self.data.extend(field);
        }
    }

    /// Adds an audit note: an entry without a key.
    pub fn note(&mut self, note: &[u8]) {
        self.put(&[], note);
    }

    /// Its commands.
    pub fn commands(&self) -> Commands<'_> {
        Commands::new(&self.commands)
    }

    /// Whether it has a catalog entry with this key.
    pub fn writes(&self, key: &[u8]) -> bool {
        let mut data = &self.data[..];
        std::iter::from_fn(|| next_entry(&mut data)).any(|(written, _)| written == key)
    }

    fn has_commit(&self) -> bool {
        !self.data.is_empty() || self.rejection.is_some()
    }
}

/// The next key and value of `data`; `None`: it is empty or truncated.
pub(crate) fn next_entry<'a>(data: &mut &'a [u8]) -> Option<(&'a [u8], &'a [u8])> {
    let mut field = || {
        let (length, rest) = data.split_first_chunk()?;
        let (field, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        *data = rest;
        Some(field)
    };
    Some((field()?, field()?))
}

/// The bytes that an `AdminData` carries; `None`: it is another command.
pub fn data_of(slot: &[u8]) -> Option<&[u8]> {
    let bytes = j::AdminData::read(slot).ok()?.bytes.get();
    slot.get(DATA_AT..)?.get(..bytes as usize)
}

/// The audit notes in the data of one commit. Its catalog entries, which hold credentials,
/// are left out.
pub fn notes_in(mut data: &[u8]) -> impl Iterator<Item = &[u8]> {
    let entries = std::iter::from_fn(move || next_entry(&mut data));
    entries.filter_map(|(key, value)| key.is_empty().then_some(value))
}

/// Encodes changes as runs of slots, all with this head. No run may be split between batches.
/// Without a `request` they are plain operator commands.
pub fn encode(
    head: CommandHead,
    request: Option<&j::AdminRequest>,
    changes: &[Change],
) -> Vec<Vec<u8>> {
    let mut runs = Runs { head, runs: Vec::new() };
    if let Some(request) = request {
        let steps: usize =
            changes.iter().map(|c| c.commands().count() + usize::from(c.has_commit())).sum();
        let mut slot = Vec::new();
        append_slot(&j::AdminRequest { steps: (steps as u32).into(), ..*request }, &mut slot);
        runs.push(&slot);
    }
    for change in changes {
        for data in change.data.chunks(COMMAND_BYTES_MAX - DATA_AT) {
            runs.push(&data_slot(data));
        }
        let mut slots = change.commands.clone();
        if change.has_commit() {
            let result = change.rejection.unwrap_or(AdminResult::Done).into();
            append_slot(&j::AdminCommit { result, ..Message::ZERO }, &mut slots);
        }
        runs.push(&slots);
    }
    runs.runs
}

fn data_slot(data: &[u8]) -> Vec<u8> {
    let mut slot = Vec::new();
    let end = DATA_AT + data.len();
    append_slot(&j::AdminData { bytes: (data.len() as u32).into(), ..Message::ZERO }, &mut slot);
    slot.resize(end.next_multiple_of(GRANULE_BYTES), 0);
    slot[DATA_AT..end].copy_from_slice(data);
    seal_slot(&mut slot, end);
    slot
}

struct Runs {
    head: CommandHead,
    runs: Vec<Vec<u8>>,
}

impl Runs {
    /// Keeps `slots` in one run if they fit. Otherwise the commit still comes last, so that a
    /// retry repeats the whole change.
    fn push(&mut self, slots: &[u8]) {
        for (n, slot) in Commands::new(slots).enumerate() {
            let needed = if n == 0 { slots.len() } else { slot.len() };
            if self.runs.last().is_none_or(|run| run.len() + needed > RUN_BYTES_MAX) {
                self.runs.push(Vec::new());
            }
            let run = self.runs.last_mut().expect("there is one");
            let head_at = run.len() + size_of::<MessageHeader>();
            run.extend(slot);
            let (head, _) =
                CommandHead::mut_from_prefix(&mut run[head_at..]).expect("a slot has a head");
            *head = CommandHead { length: head.length, ..self.head };
        }
    }
}
