//! `LinkReports`: consecutive `LinkReport` entries of a frame as one command.
//!
//! Reports of one kind differ in few words, so each is stored as its difference to the last one of
//! its *kind*. Unpacking gives the entries byte for byte, and the rules apply those.
//!
//! ```text
//! slot:   | LinkReports, padded to 56 bytes | report | report | … | zeros |
//! report: | 56 bits: which words of 8 bytes follow | 8 bits: kind | those words |
//! ```

use super::command::{COMMAND_BYTES_MAX, Commands, GRANULE_BYTES, seal_slot};
use sbe_schemas::header::{Message, MessageHeader};
use sbe_schemas::journal as j;
use zerocopy::little_endian::U64;
use zerocopy::{FromBytes, IntoBytes};

const WORD_BYTES: usize = 8;
/// Words of the longest entry that is packed.
const ENTRY_WORDS: usize = 56;
/// A report's kind is its template, modulo this.
const KINDS: usize = 8;
/// Words of the slot before the first report.
const HEAD_WORDS: usize = 7;
const COMMAND_WORDS: usize = COMMAND_BYTES_MAX / WORD_BYTES;
/// Offset in an entry of the low byte of its report's template.
const TEMPLATE_AT: usize = size_of::<MessageHeader>() + size_of::<j::LinkReport>() + 2;

/// The last entry of each kind. A command begins with zeros.
type Latest = [[U64; ENTRY_WORDS]; KINDS];
const NO_ENTRIES: Latest = [[U64::ZERO; ENTRY_WORDS]; KINDS];

/// Appends valid entries of a link to `commands`, with each run of reports packed.
pub fn append_packed(entries: &[u8], commands: &mut Vec<u8>) {
    let mut entries = Commands::new(entries);
    loop {
        let mut ahead = entries.clone();
        let Some(first) = ahead.next() else { return };
        if is_packable(first) && ahead.next().is_some_and(is_packable) {
            append_run(&mut entries, commands);
        } else {
            commands.extend_from_slice(first);
            entries.next();
        }
    }
}

/// A response to a gather may cause local work, which log consumers attribute to its command.
#[inline]
fn is_packable(entry: &[u8]) -> bool {
    entry.len() <= ENTRY_WORDS * WORD_BYTES
        && j::LinkReport::decode(entry).is_ok_and(|(report, ..)| report.head.gather_number() == 0)
}

/// Packs the next reports, as many as fit one command.
fn append_run(entries: &mut Commands<'_>, commands: &mut Vec<u8>) {
    let mut latest = NO_ENTRIES;
    let mut slot = [U64::ZERO; COMMAND_WORDS];
    let mut length = HEAD_WORDS;
    let mut count = 0;
    while let Some(entry) = entries.clone().next()
        && is_packable(entry)
        && length + entry.len() / WORD_BYTES < COMMAND_WORDS
    {
        entries.next();
        let kind = usize::from(entry[TEMPLATE_AT]) % KINDS;
        let words = <[U64]>::ref_from_bytes(entry).expect("a slot has whole words");
        let earlier = &mut latest[kind];
        let mut changed = differences(words, earlier);
        slot[length] = (changed | (kind as u64) << ENTRY_WORDS).into();
        length += 1;
        while changed != 0 {
            let index = changed.trailing_zeros() as usize;
            earlier[index] = words[index];
            slot[length] = words[index];
            length += 1;
            changed &= changed - 1;
        }
        count += 1;
    }
    let bytes = length * WORD_BYTES;
    let slot = &mut slot.as_mut_bytes()[..bytes.next_multiple_of(GRANULE_BYTES)];
    j::LinkReports { count: count.into(), ..Message::ZERO }
        .encode(slot)
        .expect("the slot has room");
    seal_slot(slot, bytes);
    commands.extend_from_slice(slot);
}

/// One bit for each word of `entry` that differs, the lowest for the first.
#[inline]
fn differences(entry: &[U64], earlier: &[U64; ENTRY_WORDS]) -> u64 {
    let granules = entry.as_chunks::<8>().0.iter().zip(earlier.as_chunks::<8>().0);
    granules.rev().fold(0, |bits, (new, old)| {
        new.iter()
            .zip(old)
            .rev()
            .fold(bits, |bits, (new, old)| bits << 1 | u64::from(new.get() != old.get()))
    })
}

/// Reads the entries of one `LinkReports`. It keeps a copy, so its reader may pause.
pub struct Unpacker {
    words: Vec<U64>,
    position: usize,
    remaining: u16,
    latest: Latest,
}

impl Default for Unpacker {
    fn default() -> Self {
        Self {
            words: Vec::with_capacity(COMMAND_WORDS),
            position: 0,
            remaining: 0,
            latest: NO_ENTRIES,
        }
    }
}

impl Unpacker {
    /// Begins a command. Any other than a `LinkReports` has no entries.
    pub fn begin(&mut self, command: &[u8]) {
        self.remaining =
            j::LinkReports::decode(command).map_or(0, |(packed, ..)| packed.count.get());
        self.words.clear();
        self.words.extend_from_slice(<[U64]>::ref_from_bytes(command).unwrap_or_default());
        self.position = HEAD_WORDS;
        self.latest = NO_ENTRIES;
    }

    /// Whether the command has further entries.
    pub fn has_more(&self) -> bool {
        self.remaining != 0
    }

    /// The next entry. `None`: the command has ended, or its rest is invalid.
    #[inline]
    pub fn next_entry(&mut self) -> Option<&[u8]> {
        let remaining = std::mem::take(&mut self.remaining).checked_sub(1)?;
        let mut words = self.words.get(self.position..)?.iter();
        let key = words.next()?.get();
        let entry = self.latest.get_mut((key >> ENTRY_WORDS) as usize)?;
        let mut changed = key % (1 << ENTRY_WORDS);
        while changed != 0 {
            entry[changed.trailing_zeros() as usize] = *words.next()?;
            changed &= changed - 1;
        }
        let entry = Commands::new(entry.as_bytes()).next().filter(|entry| is_packable(entry))?;
        self.position = self.words.len() - words.len();
        self.remaining = remaining;
        Some(entry)
    }
}
