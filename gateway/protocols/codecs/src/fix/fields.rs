//! Fields: one scan of a message body, after which every tag can be looked up directly.
//!
//! A [`Scanner`] is created once and reused, so a scan allocates nothing. The scan checks
//! everything that depends on the order of fields: where each one begins and ends (data fields may
//! contain SOH), its repeating group and entry, duplicates, and the order of header, body and
//! trailer. It always continues to the end, because a faulty message has a MsgSeqNum as well. It
//! keeps the first fault for `validate.rs`, which checks the values.
//!
//! ```text
//! 35=D|55=ACME|453=2|448=JOE|452=1|448=ANN|452=3|54=1|       453 NoPartyIDs, 448 its delimiter
//! 0    0       0     1┘      1     1┘      1     0           depth; ┘ starts an entry
//! ```
//! A member of a group is never found on the top level. In this example 54 is found there, because
//! no entry of 453 has it.

use crate::fix::SOH;
use crate::fix::decimal::{parse_int, parse_uint};
use crate::fix::dictionary::{self, Class, Field, Group, Kind, Layout, Message, Part, TagSet};
use crate::fix::syntax::split_tag;
pub use crate::fix::syntax::{Reason, Rejection};
use crate::fix::tables::{HEADER, TAG_MAX, tag};
use crate::fix::validate::USER_DEFINED;
use crate::fix::versions::FixVersion;
use crate::fix::versions::inbound::{Findings, to_fix44};
use crate::fix::window::Window;
use std::ops::RangeInclusive;
use wide::u8x64;

/// Fields per message. The longest messages that FIX 4.4 clients send to a venue have about a
/// hundred.
pub const FIELDS_MAX: usize = 256;
/// Nesting depth of groups. A test compares this with the tables.
pub const DEPTH_MAX: usize = 4;

/// Position of a field in the body and in the tree of groups.
#[derive(Clone, Copy, Default)]
struct Slot {
    start: u32,
    len: u32,
    tag: u16,
    depth: u8,
    starts_entry: bool,
}

/// A group that is being read.
#[derive(Clone, Copy)]
struct OpenGroup {
    group: &'static Group,
    /// Value of its NumInGroup.
    declared: u64,
    entries: u64,
    /// Tags of the current entry so far.
    seen: TagSet,
}

/// The table for one scanned message, about six kilobytes.
pub struct Scanner {
    slots: Box<[Slot; FIELDS_MAX]>,
    len: usize,
    message: Option<&'static Message>,
    /// Tags of the top level, with the index in `slots` of the first of each. Old indices are never
    /// cleared; an index is valid only if its tag is in the set.
    seen: TagSet,
    /// Of the tags that FIX 4.4 does not define; 0 if the message has none.
    highest_undefined: u16,
    /// Bit `tag % 64` of each of them, which saves most searches for an absent one.
    undefined_bits: u64,
    /// One of them is a standard tag of another version.
    has_borrowed: bool,
    slot_by_tag: Box<[u8; TAG_MAX as usize + 1]>,
    part: Part,
    open: [Option<OpenGroup>; DEPTH_MAX],
    depth: usize,
    /// The first fault, with the index of its field.
    fault: Option<(usize, Rejection)>,
    version: FixVersion,
    /// The body of a message of another version, as FIX 4.4.
    translated: Vec<u8>,
    /// An instruction that the translation has left out.
    unsupported: Option<u16>,
    /// The buffer for a message that is decoded by its shape instead.
    window: Box<Window>,
}

impl Default for Scanner {
    fn default() -> Self {
        Self::new()
    }
}

impl Scanner {
    /// Allocates the table.
    pub fn new() -> Self {
        Self {
            slots: Box::new([Slot::default(); FIELDS_MAX]),
            len: 0,
            message: None,
            seen: TagSet::EMPTY,
            highest_undefined: 0,
            undefined_bits: 0,
            has_borrowed: false,
            slot_by_tag: Box::new([0; TAG_MAX as usize + 1]),
            part: Part::Header,
            open: [None; DEPTH_MAX],
            depth: 0,
            fault: None,
            version: FixVersion::Fix44,
            translated: Vec::with_capacity(1 << 16),
            unsupported: None,
            window: Box::new(Window::EMPTY),
        }
    }

    #[inline]
    pub(super) fn window(&mut self) -> &mut Window {
        &mut self.window
    }

    /// Scans `body`, which comes from
    /// [`Frame::Message`](crate::fix::frame::Frame::Message).
    ///
    /// Never fails: [`check`](crate::fix::validate::check) reports faults of the message.
    pub fn scan<'a>(&'a mut self, body: &'a [u8]) -> Fields<'a> {
        self.reset();
        // `tag=` and length of the data field announced by the previous length field.
        let mut announced_data = None;
        let mut ends = FieldEnds::new(body);
        let mut offset = 0;
        while offset < body.len() {
            if self.len > 0 && self.depth == 0 && announced_data.is_none() {
                offset = self.scan_plain_fields(body, offset, &mut ends);
                if offset >= body.len() {
                    break;
                }
            }
            if self.len == FIELDS_MAX {
                self.record_fault(Reason::Other, None);
                break;
            }
            let rest = body.get(offset..).unwrap_or_default();
            let Some((tag, digits)) = split_tag(rest) else {
                let end = ends.next_soh(offset);
                self.record_fault(
                    Reason::InvalidTagNumber,
                    invalid_tag_number(body.get(offset..end).unwrap_or_default()),
                );
                offset = end + 1;
                continue;
            };
            let value_at = offset + digits + 1;
            let defined = dictionary::field(tag);
            let end = self.value_end(tag, defined, value_at, &mut ends, announced_data.take());
            let value = body.get(value_at..end).unwrap_or_default();
            if value.is_empty() {
                self.fault(Reason::TagSpecifiedWithoutValue, tag);
            }
            if let Some(&Field { kind: Kind::Length, pair: data @ 1.., .. }) = defined {
                announced_data = parse_uint(value).ok().map(|bytes| (data, bytes));
            }
            self.push_field(tag, defined, value, value_at);
            offset = end + 1;
        }
        if let Some((data, _)) = announced_data {
            self.fault(Reason::RequiredTagMissing, data);
        }
        while self.depth > 0 {
            self.close_group();
        }
        Fields { scanner: self, body }
    }

    /// [`Self::scan`] for a message of any version. The fields are those of its translation.
    #[inline]
    pub fn scan_in<'a>(&'a mut self, version: FixVersion, body: &'a [u8]) -> Fields<'a> {
        if version == FixVersion::Fix44 {
            self.scan(body)
        } else {
            self.scan_translated(version, body)
        }
    }

    #[inline(never)]
    fn scan_translated(&mut self, version: FixVersion, body: &[u8]) -> Fields<'_> {
        let mut translated = std::mem::take(&mut self.translated);
        translated.clear();
        let Findings { fault, unsupported } = to_fix44(version, body, &mut translated);
        self.scan(&translated);
        self.version = version;
        self.translated = translated;
        self.unsupported = unsupported;
        self.highest_undefined = self.highest_undefined.max(unsupported.unwrap_or(0));
        self.fault = self.fault.or(fault.map(|fault| (self.len, fault)));
        Fields { scanner: self, body: &self.translated }
    }

    /// Fast path: scans fields from `offset` on, while they are valid and independent of other fields,
    /// as nearly all are. Returns the offset of the first other field.
    #[inline(never)] // Registers for this loop alone.
    fn scan_plain_fields(
        &mut self,
        body: &[u8],
        mut offset: usize,
        ends: &mut FieldEnds<'_>,
    ) -> usize {
        let Self { slots, slot_by_tag, seen, .. } = self;
        let mut len = self.len;
        let mut part = self.part;
        while let Some(slot) = slots.get_mut(len) {
            let rest = body.get(offset..).unwrap_or_default();
            let Some((tag, digits)) = split_tag(rest) else { break };
            let class = dictionary::class(tag);
            // The search begins at the tag, which has no SOH, so it need not wait for the tag's
            // length.
            let start = offset + digits + 1;
            let end = ends.next_soh(offset);
            let Some(place) = slot_by_tag.get_mut(usize::from(tag)) else { break };
            if !class.is_plain() || class.part() < part || start == end || !seen.insert(tag) {
                break;
            }
            part = class.part();
            *place = len as u8;
            let bytes = (end - start) as u32;
            let start = start as u32;
            *slot = Slot { start, len: bytes, tag, depth: 0, starts_entry: false };
            len += 1;
            offset = end + 1;
        }
        self.len = len;
        self.part = part;
        offset
    }

    fn reset(&mut self) {
        self.len = 0;
        self.message = None;
        self.seen = TagSet::EMPTY;
        self.highest_undefined = 0;
        self.undefined_bits = 0;
        self.has_borrowed = false;
        // The frame has these fields already, so another one in the body is a duplicate.
        for framed in [tag::BEGIN_STRING, tag::BODY_LENGTH, tag::CHECK_SUM] {
            self.seen.insert(framed);
        }
        self.part = Part::Header;
        self.depth = 0;
        self.fault = None;
        self.version = FixVersion::Fix44;
        self.unsupported = None;
    }

    #[cold]
    fn fault(&mut self, reason: Reason, tag: u16) {
        self.record_fault(reason, Some(tag.into()));
    }

    /// Records a fault, unless there is an earlier one.
    fn record_fault(&mut self, reason: Reason, tag: Option<i32>) {
        if self.fault.is_none() {
            self.fault = Some((self.len, Rejection { reason, tag }));
        }
    }

    /// End of the value that begins at `offset`: the next SOH, or for a data field the announced
    /// length.
    fn value_end(
        &mut self,
        tag: u16,
        defined: Option<&Field>,
        offset: usize,
        ends: &mut FieldEnds<'_>,
        announced_data: Option<(u16, u64)>,
    ) -> usize {
        match announced_data {
            Some((data, bytes)) if data == tag => {
                let end = usize::try_from(bytes).unwrap_or(usize::MAX).saturating_add(offset);
                if ends.body.get(end) == Some(&SOH) {
                    return end;
                }
                let length = defined.map_or(0, |field| field.pair);
                self.fault(Reason::IncorrectDataFormat, length);
            }
            Some((data, _)) => self.fault(Reason::RequiredTagMissing, data),
            None => {
                if let Some(&Field { kind: Kind::Data, pair: length, .. }) = defined {
                    self.fault(Reason::RequiredTagMissing, length);
                }
            }
        }
        ends.next_soh(offset)
    }

    fn push_field(&mut self, tag: u16, defined: Option<&Field>, value: &[u8], start: usize) {
        if self.len == 0 && tag == tag::MSG_TYPE {
            self.message = dictionary::message(value);
        }
        // Undefined tags belong to the venue and its clients, and may occur anywhere.
        if defined.is_none() {
            self.highest_undefined = self.highest_undefined.max(tag);
            self.undefined_bits |= 1 << (tag % 64);
            self.has_borrowed |= !USER_DEFINED.contains(&tag);
        }
        let starts_entry = defined.is_some() && self.assign_to_group(tag);
        let depth = self.depth;
        if matches!(defined, Some(field) if field.kind == Kind::NumInGroup) {
            self.open_group(tag, value);
        }
        self.store_slot(depth, tag, start, value.len(), starts_entry);
    }

    #[inline]
    fn store_slot(&mut self, depth: usize, tag: u16, start: usize, len: usize, starts_entry: bool) {
        if let Some(free) = self.slots.get_mut(self.len) {
            let start = start as u32;
            let len = len as u32;
            *free = Slot { start, len, tag, depth: depth as u8, starts_entry };
            self.len += 1;
        }
    }

    /// Finds the level of `tag` and closes the groups that end before it. True: it starts an entry.
    fn assign_to_group(&mut self, tag: u16) -> bool {
        while let Some(open) = self.innermost() {
            let entry = &open.group.entry;
            if tag == open.group.delimiter {
                let missing = entry.required.first_not_in(&open.seen);
                let first = open.entries == 0;
                open.entries += 1;
                open.seen = TagSet::EMPTY;
                open.seen.insert(tag);
                if !first && let Some(missing) = missing {
                    self.fault(Reason::RequiredTagMissing, missing);
                }
                return true;
            }
            if entry.fields.contains(tag) {
                if open.entries == 0 {
                    self.fault(Reason::RepeatingGroupFieldsOutOfOrder, tag);
                } else if !open.seen.insert(tag) {
                    self.fault(Reason::TagAppearsMoreThanOnce, tag);
                }
                return false;
            }
            self.close_group();
        }
        self.index_top_level_tag(tag, dictionary::class(tag));
        false
    }

    #[inline]
    fn index_top_level_tag(&mut self, tag: u16, class: Class) {
        let part = class.part();
        if !self.seen.insert(tag) {
            return self.fault(Reason::TagAppearsMoreThanOnce, tag);
        }
        if let Some(place) = self.slot_by_tag.get_mut(usize::from(tag)) {
            *place = self.len as u8;
        }
        if part < self.part {
            self.fault(Reason::TagSpecifiedOutOfRequiredOrder, tag);
        } else {
            self.part = part;
        }
    }

    fn innermost(&mut self) -> Option<&mut OpenGroup> {
        self.open.get_mut(self.depth.checked_sub(1)?)?.as_mut()
    }

    /// If `tag` starts a group on this level, the following fields can be its entries.
    fn open_group(&mut self, tag: u16, value: &[u8]) {
        let starts = |layout: &Layout| layout.group(tag);
        let group = match self.innermost() {
            Some(open) => starts(&open.group.entry),
            None => {
                let message = self.message.and_then(|message| starts(&message.body));
                message.or_else(|| starts(&HEADER))
            }
        };
        let Some(group) = group else { return };
        // `validate.rs` reports a count that is not a number; it checks that field first.
        let declared = parse_uint(value).unwrap_or(0);
        if let Some(free) = self.open.get_mut(self.depth) {
            *free = Some(OpenGroup { group, declared, entries: 0, seen: TagSet::EMPTY });
            self.depth += 1;
        }
    }

    fn close_group(&mut self) {
        if let Some(&mut OpenGroup { group, declared, entries, seen }) = self.innermost() {
            let missing = group.entry.required.first_not_in(&seen);
            match missing {
                _ if entries != declared => {
                    self.fault(Reason::IncorrectNumInGroupCount, group.count);
                }
                Some(missing) if entries > 0 => self.fault(Reason::RequiredTagMissing, missing),
                _ => {}
            }
        }
        self.depth = self.depth.saturating_sub(1);
    }

    fn used_slots(&self) -> &[Slot] {
        self.slots.get(..self.len).unwrap_or_default()
    }
}

/// The number before `=`, if it is not a valid tag; `None`: it is not a number either.
fn invalid_tag_number(field: &[u8]) -> Option<i32> {
    let number = field.get(..memchr::memchr(b'=', field)?)?;
    i32::try_from(parse_int(number).ok()?).ok().filter(|number| *number != i32::MIN)
}

/// Finds the ends of fields: the SOHs in 64 bytes, searched at once and kept as bits.
struct FieldEnds<'a> {
    body: &'a [u8],
    /// Offset of the 64 bytes.
    start: usize,
    /// One bit per byte, the lowest for the first.
    bits: u64,
}

impl<'a> FieldEnds<'a> {
    const BYTES: usize = 64;

    fn new(body: &'a [u8]) -> Self {
        let mut ends = Self { body, start: 0, bits: 0 };
        ends.search_block(0);
        ends
    }

    /// The first SOH from `offset` on, or the end of the body. Fast if `offset` only increases.
    #[inline]
    fn next_soh(&mut self, mut offset: usize) -> usize {
        loop {
            let ahead = offset.wrapping_sub(self.start);
            let bits = if ahead < Self::BYTES { self.bits >> ahead } else { 0 };
            if bits != 0 {
                return offset + bits.trailing_zeros() as usize;
            }
            let seen = self.start + Self::BYTES;
            if offset >= self.start {
                if seen >= self.body.len() {
                    return self.body.len();
                }
                offset = offset.max(seen);
            }
            self.search_block(offset);
        }
    }

    /// Searches the 64 bytes from `offset` on, or the last ones of the body.
    fn search_block(&mut self, offset: usize) {
        self.start = offset.min(self.body.len().saturating_sub(Self::BYTES));
        let bytes = self.body.get(self.start..).unwrap_or_default();
        self.bits = if let Some(bytes) = bytes.first_chunk() {
            soh_bits(bytes)
        } else {
            let mut padded = [0; Self::BYTES];
            if let Some(place) = padded.get_mut(..bytes.len()) {
                place.copy_from_slice(bytes);
            }
            soh_bits(&padded)
        };
    }
}

/// One bit per SOH, the lowest for the first byte.
fn soh_bits(bytes: &[u8; FieldEnds::BYTES]) -> u64 {
    u8x64::new(*bytes).simd_eq(u8x64::splat(SOH)).to_bitmask()
}

/// The fields of one message. Borrows the scanner and the body, and is cheap to copy.
#[derive(Clone, Copy)]
pub struct Fields<'a> {
    scanner: &'a Scanner,
    body: &'a [u8],
}

impl<'a> Fields<'a> {
    /// Definition of the message in FIX 4.4; `None`: its MsgType (35) does not exist.
    pub fn message(&self) -> Option<&'static Message> {
        self.scanner.message
    }

    /// The value of `tag` on the top level, or the first of several; never that of a group member.
    /// A tag that FIX 4.4 does not define has no level, so it is searched in the whole message.
    #[inline]
    pub fn get(&self, tag: u16) -> Option<&'a [u8]> {
        if !self.scanner.seen.contains(tag) {
            if self.scanner.undefined_bits & 1 << (tag % 64) == 0
                || dictionary::field(tag).is_some()
            {
                return None;
            }
            let slot = self.scanner.used_slots().iter().find(|slot| slot.tag == tag)?;
            return value(self.body, slot);
        }
        let place = usize::from(*self.scanner.slot_by_tag.get(usize::from(tag))?);
        // The three tags of the frame are in the set but have no slot.
        let slot = self.scanner.used_slots().get(place).filter(|slot| slot.tag == tag)?;
        value(self.body, slot)
    }

    /// The tags of all fields, including group members.
    #[inline]
    pub(super) fn tags(&self) -> impl Iterator<Item = u16> {
        self.scanner.used_slots().iter().map(|slot| slot.tag)
    }

    /// Whether `tag`, which FIX 4.4 does not define, occurs more than once.
    #[inline]
    pub(super) fn is_repeated(&self, tag: u16) -> bool {
        self.has_undefined() && self.tags().filter(|other| *other == tag).count() > 1
    }

    /// The entries of a group on the top level, by its NumInGroup tag.
    #[inline]
    pub fn group(&self, count_tag: u16) -> Entries<'a> {
        if !self.scanner.seen.contains(count_tag) {
            return Entries { slots: &[], body: self.body, depth: 1 };
        }
        group(self.scanner.used_slots(), self.body, 0, count_tag)
    }

    /// All fields in the order of the message, including group members.
    pub fn iter(&self) -> impl Iterator<Item = Placed<'a>> {
        let body = self.body;
        self.scanner.used_slots().iter().map(move |slot| Placed {
            tag: slot.tag,
            value: value(body, slot).unwrap_or_default(),
            depth: slot.depth,
        })
    }

    /// The fields whose value can be invalid although it is printable text. Requires that all tags
    /// are defined in FIX 4.4.
    pub(super) fn values_to_validate(&self) -> impl Iterator<Item = (u16, &'a [u8])> {
        let body = self.body;
        let slots = self.scanner.used_slots().iter();
        let slots = slots.filter(|slot| !dictionary::class(slot.tag).is_any_text());
        slots.map(move |slot| (slot.tag, value(body, slot).unwrap_or_default()))
    }

    /// The FIX version in which the client has sent the message.
    pub fn version(&self) -> FixVersion {
        self.scanner.version
    }

    /// An instruction of that version which the venue does not have. It must reject the request.
    pub fn unsupported(&self) -> Option<u16> {
        self.scanner.unsupported
    }

    /// Whether the message has tags that FIX 4.4 does not define.
    pub(super) fn has_undefined(&self) -> bool {
        self.scanner.highest_undefined > 0
    }

    /// The first of these tags, which FIX 4.4 does not define, other than `except`.
    #[inline]
    pub(super) fn find_undefined(&self, tags: RangeInclusive<u16>, except: u16) -> Option<u16> {
        if self.scanner.highest_undefined < *tags.start() {
            return None;
        }
        self.iter().map(|field| field.tag).find(|tag| tags.contains(tag) && *tag != except)
    }

    /// Whether the message has a standard tag of another version than FIX 4.4.
    pub(super) fn has_borrowed(&self) -> bool {
        self.scanner.has_borrowed
    }

    /// The scanned body.
    pub(super) fn body(&self) -> &'a [u8] {
        self.body
    }

    /// Tags on the top level, including those of the frame.
    pub(super) fn seen(&self) -> &'a TagSet {
        &self.scanner.seen
    }

    /// The first fault of the scan, and the number of fields before it.
    pub(super) fn fault(&self) -> Option<(usize, Rejection)> {
        self.scanner.fault
    }
}

/// Fields of one level: a message, or an entry of a group.
pub trait Level<'a> {
    /// The value of `tag` on this level.
    fn get(&self, tag: u16) -> Option<&'a [u8]>;
}

impl<'a> Level<'a> for Fields<'a> {
    #[inline]
    fn get(&self, tag: u16) -> Option<&'a [u8]> {
        Fields::get(self, tag)
    }
}

impl<'a> Level<'a> for Entry<'a> {
    fn get(&self, tag: u16) -> Option<&'a [u8]> {
        Entry::get(self, tag)
    }
}

/// A field with its position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Placed<'a> {
    /// Its tag.
    pub tag: u16,
    /// The bytes between `=` and SOH.
    pub value: &'a [u8],
    /// Number of groups around the field; 0: top level.
    pub depth: u8,
}

/// Iterates over the entries of a repeating group.
#[derive(Clone, Copy)]
pub struct Entries<'a> {
    slots: &'a [Slot],
    body: &'a [u8],
    depth: u8,
}

impl<'a> Iterator for Entries<'a> {
    type Item = Entry<'a>;

    fn next(&mut self) -> Option<Entry<'a>> {
        let (_, behind_first) = self.slots.split_first()?;
        let starts = |slot: &Slot| slot.starts_entry && slot.depth == self.depth;
        let len = behind_first.iter().position(starts).unwrap_or(behind_first.len()) + 1;
        let (slots, rest) = self.slots.split_at_checked(len)?;
        self.slots = rest;
        Some(Entry { slots, body: self.body, depth: self.depth })
    }
}

/// One entry of a repeating group.
#[derive(Clone, Copy)]
pub struct Entry<'a> {
    slots: &'a [Slot],
    body: &'a [u8],
    depth: u8,
}

impl<'a> Entry<'a> {
    /// The value of `tag` in this entry; never that of a nested group.
    pub fn get(&self, tag: u16) -> Option<&'a [u8]> {
        // A tag that FIX 4.4 does not define ends no nested group.
        let here = |slot: &&Slot| {
            slot.tag == tag && (slot.depth == self.depth || dictionary::field(tag).is_none())
        };
        value(self.body, self.slots.iter().find(here)?)
    }

    /// The tags of FIX 4.4 on its own level.
    pub(super) fn tags(&self) -> TagSet {
        let mut tags = TagSet::EMPTY;
        for slot in self
            .slots
            .iter()
            .filter(|slot| slot.depth == self.depth && dictionary::field(slot.tag).is_some())
        {
            tags.insert(slot.tag);
        }
        tags
    }

    pub(super) fn is_repeated(&self, tag: u16) -> bool {
        self.slots.iter().filter(|slot| slot.tag == tag).count() > 1
    }

    /// The entries of a nested group, by its NumInGroup tag.
    pub fn group(&self, count_tag: u16) -> Entries<'a> {
        group(self.slots, self.body, self.depth, count_tag)
    }
}

fn value<'a>(body: &'a [u8], slot: &Slot) -> Option<&'a [u8]> {
    body.get(slot.start as usize..)?.get(..slot.len as usize)
}

fn group<'a>(slots: &'a [Slot], body: &'a [u8], depth: u8, count_tag: u16) -> Entries<'a> {
    let mut behind = slots.iter();
    let found = behind.any(|slot| slot.tag == count_tag && slot.depth == depth);
    let slots = if found { behind.as_slice() } else { &[] };
    let len = slots.iter().position(|slot| slot.depth <= depth).unwrap_or(slots.len());
    Entries { slots: slots.get(..len).unwrap_or_default(), body, depth: depth + 1 }
}

#[cfg(test)]
mod tests {
    use super::{FieldEnds, SOH};

    #[test]
    fn the_end_of_a_field_is_found_wherever_it_stands_and_whatever_stands_around_it() {
        for other in [0, 2, 0x80, 0x81, 0xFF, b'='] {
            for length in 0..200 {
                for offset in 0..length {
                    let mut body = vec![other; length];
                    body[offset] = SOH;
                    let mut ends = FieldEnds::new(&body);
                    assert_eq!(ends.next_soh(0), offset, "of {length}");
                    assert_eq!(
                        (ends.next_soh(offset), ends.next_soh(offset + 1)),
                        (offset, length),
                        "of {length}"
                    );
                }
                let body = vec![other; length];
                assert_eq!(FieldEnds::new(&body).next_soh(length / 2), length);
            }
        }
        // Backwards as well: a caller may request an earlier offset.
        let body: Vec<u8> =
            (0..200).map(|offset| if offset % 70 == 69 { SOH } else { b'x' }).collect();
        for (first, then) in (0..200).flat_map(|first| (0..200).map(move |then| (first, then))) {
            let end =
                |offset: usize| [69, 139, 200].into_iter().find(|end| *end >= offset).unwrap();
            let mut ends = FieldEnds::new(&body);
            assert_eq!((ends.next_soh(first), ends.next_soh(then)), (end(first), end(then)));
        }
        let ends = vec![SOH; 200];
        let mut found = FieldEnds::new(&ends);
        assert!((0..200).all(|offset| found.next_soh(offset) == offset));
    }
}
