//! The finished names of each session: a ring in which the newest overwrites the oldest.
//!
//! The history is only appended to. Nearly every lookup is for a new name, which a Bloom filter
//! decides from one cache line. The filter has two generations, one for each of the last two laps
//! of the ring, so nothing is ever removed from it. A hit scans 16-bit tags, newest first; fewer
//! than 1 % of new names need that. Records are allocated in blocks during the first lap, so a
//! session that trades little takes little memory.

use super::{ClOrdId, ClOrdIdKey, Id, Outcome, RELEASED, same};
use crate::collections::at::At;
use crate::collections::extent::{Extent, Tables};
use crate::collections::hash::mix;
use crate::collections::prefetch::prefetch;
use crate::collections::tables::grow_zeroed;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::indices::SessionIndex;
use prefetch_index::prefetch_index;

const BLOCK_RECORDS: u32 = 32;

/// Tags that a scan compares at once.
const SCAN_TAGS: usize = 64;

/// Names of one lap for each word of the filter.
const NAMES_PER_WORD: u32 = 4;

/// Records by which prefetching is ahead: a cancel finishes two names.
const RECORDS_AHEAD: usize = 2;

/// Sessions whose filters and tags are made resident. Of more, most are probably idle.
const POPULATED_SESSIONS_MAX: usize = 4096;

/// The position of a session in its ring of finished names.
#[derive(Clone, Copy, Debug, Default)]
pub struct FinishedNames {
    /// The position after the newest name.
    next: u32,
    /// The block of the newest name, and the position at which that block ends.
    block: u32,
    block_end: u32,
    is_odd_lap: bool,
    has_wrapped: bool,
}

/// A record: its block and its index there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Place(u32);

impl Place {
    const fn new(block: u32, position: u32) -> Self {
        Self(block * BLOCK_RECORDS + position % BLOCK_RECORDS)
    }

    const fn block(self) -> usize {
        (self.0 / BLOCK_RECORDS) as usize
    }

    const fn index(self) -> usize {
        (self.0 % BLOCK_RECORDS) as usize
    }
}

/// A finished name. Only the last name of an order uses the second cache line.
#[derive(Clone, Copy)]
#[repr(C)]
pub(super) struct Record {
    pub(super) name: ClOrdId,
    /// See [`ClOrdIdKey`].
    pub(super) customer: u32,
    /// Trading day on which it finished, `RELEASED`, `REJECTED`, or 0 under rules 1.
    pub(super) day: u32,
    /// `true`: `outcome` is valid. `false`: `successor` and `slot` are.
    pub(super) ends_order: bool,
    pub(super) successor: Id,
    /// Where the successor is while it is open.
    pub(super) slot: Slot,
    pub(super) outcome: Outcome,
}

const _: () = assert!(size_of::<Record>() == 128);

impl Record {
    const NONE: Self = Self {
        name: [0; 36],
        customer: 0,
        day: 0,
        ends_order: false,
        successor: Id::NONE,
        slot: Slot::NONE,
        outcome: Outcome::NONE,
    };

    #[inline(always)]
    fn prefetch(&self) {
        prefetch_index(self.name.as_slice(), 0);
        prefetch_index(std::slice::from_ref(&self.outcome), 0);
    }

    #[inline(always)]
    pub(super) fn succeed(&mut self, successor: Id, slot: Slot) {
        self.ends_order = false;
        self.successor = successor;
        self.slot = slot;
    }
}

/// What scans compare, apart from the records so that they read little memory.
#[derive(Clone, Copy)]
pub(super) struct Mark {
    /// `NONE`: the record is not used yet.
    id: Id,
    /// Generation and slot of its order in 32 bits.
    order: u32,
}

impl Mark {
    #[inline(always)]
    pub(super) const fn new(id: Id, order: OrderId) -> Self {
        Self { id, order: order.0 as u32 ^ ((order.0 >> 32) as u32).rotate_left(20) }
    }
}

struct Block {
    marks: [Mark; BLOCK_RECORDS as usize],
    records: [Record; BLOCK_RECORDS as usize],
    session: SessionIndex,
    /// Position of its first record in the ring.
    first: u32,
}

pub(super) struct History {
    kept: u32,
    /// By session, `filter_words` each: one word of each generation.
    filters: Vec<[u64; 2]>,
    /// A power of two.
    filter_words: usize,
    /// The same - 1.
    filter_mask: u32,
    /// By session and position; 0: no name.
    tags: Vec<u16>,
    tags_per_session: usize,
    /// By session and position ÷ [`BLOCK_RECORDS`]: the block + 1; 0: not allocated yet.
    block_numbers: Vec<u32>,
    blocks_per_session: usize,
    blocks: Vec<Block>,
    /// Takes the names if none are kept.
    pub(super) discarded: Box<Record>,
}

/// Bits that a name sets in its word of the filter.
const PATTERN_BITS: u32 = 6;

/// Random words with [`PATTERN_BITS`] bits. Reading one costs less than making it from the hash.
static PATTERNS: [u64; 256] = {
    let mut patterns = [0_u64; 256];
    let mut at = 0;
    let mut random = 0;
    while at < patterns.len() {
        random = mix(random, 1);
        patterns[at] |= 1 << (random >> 58);
        at += (patterns[at].count_ones() == PATTERN_BITS) as usize;
    }
    patterns
};

/// The bits of a name in its word of the filter, which the lowest bits of the hash select.
#[inline(always)]
fn filter_bits(hash: u32) -> u64 {
    PATTERNS[(hash >> 24) as usize].rotate_left(hash >> 18)
}

#[inline(always)]
const fn tag(hash: u32) -> u16 {
    hash as u16 | 0x8000
}

impl History {
    pub(super) fn new(kept: u32) -> Self {
        let filter_words = kept.div_ceil(NAMES_PER_WORD).next_power_of_two();
        Self {
            kept,
            filters: Vec::new(),
            filter_words: filter_words as usize,
            filter_mask: filter_words - 1,
            tags: Vec::new(),
            tags_per_session: (kept as usize).next_multiple_of(SCAN_TAGS),
            block_numbers: Vec::new(),
            blocks_per_session: kept.div_ceil(BLOCK_RECORDS) as usize,
            blocks: Vec::new(),
            discarded: Box::new(Record::NONE),
        }
    }

    pub(super) fn resize(&mut self, sessions_max: usize) {
        let blocks_max = sessions_max * self.blocks_per_session;
        assert!(blocks_max < (u32::MAX / BLOCK_RECORDS) as usize);
        grow_zeroed(&mut self.filters, sessions_max * self.filter_words);
        grow_zeroed(&mut self.tags, sessions_max * self.tags_per_session);
        grow_zeroed(&mut self.block_numbers, blocks_max);
        self.blocks.reserve_exact(blocks_max.saturating_sub(self.blocks.len()));
    }

    /// As [`Tables::visit_tables`], for this many sessions.
    pub(super) fn visit_tables(&self, sessions: usize, visit: &mut impl FnMut(Extent)) {
        let populated = sessions.min(POPULATED_SESSIONS_MAX);
        visit(Extent::prefix(&self.filters, populated * self.filter_words));
        visit(Extent::prefix(&self.tags, populated * self.tags_per_session));
        visit(Extent::prefix(&self.block_numbers, populated * self.blocks_per_session));
        self.blocks.visit_tables(visit);
    }

    pub(super) fn kept(&self) -> u32 {
        self.kept
    }

    pub(super) fn len(&self, row: &FinishedNames) -> u32 {
        if row.has_wrapped { self.kept } else { row.next }
    }

    pub(super) fn is_full(&self, row: &FinishedNames) -> bool {
        self.len(row) == self.kept
    }

    pub(super) fn get(&self, place: Place) -> &Record {
        &self.blocks[place.block()].records[place.index()]
    }

    pub(super) fn get_mut(&mut self, place: Place) -> &mut Record {
        &mut self.blocks[place.block()].records[place.index()]
    }

    pub(super) fn id(&self, place: Place) -> Id {
        self.blocks[place.block()].marks[place.index()].id
    }

    pub(super) fn session(&self, place: Place) -> SessionIndex {
        self.blocks[place.block()].session
    }

    /// The names of a session, oldest first.
    pub(super) fn places(
        &self,
        session: SessionIndex,
        row: &FinishedNames,
    ) -> impl Iterator<Item = Place> + Clone {
        let positions = (row.next..self.len(row)).chain(0..row.next);
        positions.filter_map(move |position| self.place(session, position))
    }

    /// The names of all sessions, in no particular order.
    pub(super) fn all(&self) -> impl Iterator<Item = (Id, Place)> {
        let places = (0..self.blocks.len() as u32 * BLOCK_RECORDS).map(Place);
        places.map(|place| (self.id(place), place)).filter(|(id, _)| *id != Id::NONE)
    }

    /// All records, with those that are not used yet.
    pub(super) fn records_mut(&mut self) -> impl Iterator<Item = &mut Record> {
        self.blocks.iter_mut().flat_map(|block| &mut block.records)
    }

    fn place(&self, session: SessionIndex, position: u32) -> Option<Place> {
        let block = self.block_numbers[self.block_number_at(session, position)].checked_sub(1)?;
        Some(Place::new(block, position))
    }

    fn block_number_at(&self, session: SessionIndex, position: u32) -> usize {
        session.place() * self.blocks_per_session + (position / BLOCK_RECORDS) as usize
    }

    #[inline(always)]
    fn filter_at(&self, session: SessionIndex, hash: u32) -> usize {
        session.place() * self.filter_words + (hash & self.filter_mask) as usize
    }

    pub(super) fn prefetch_record(&self, place: Place) {
        self.get(place).prefetch();
        prefetch(&self.blocks[place.block()].session);
    }

    #[inline(always)]
    pub(super) fn prefetch_filter(&self, session: SessionIndex, hash: u32) {
        prefetch_index(&self.filters, self.filter_at(session, hash));
    }
}

/// Lookups.
impl History {
    /// `false`: no name of the session has this hash.
    #[inline(always)]
    pub(super) fn may_have(&self, session: SessionIndex, hash: u32) -> bool {
        let [even, odd] = self.filters[At(self.filter_at(session, hash))];
        let bits = filter_bits(hash);
        even & bits == bits || odd & bits == bits
    }

    /// `row` only tells where the newest names are.
    pub(super) fn find(&self, named: ClOrdIdKey<'_>, row: &FinishedNames) -> Option<Place> {
        self.may_have(named.session, named.hash).then(|| self.scan(named, row.next)).flatten()
    }

    /// Keeps scans from a released name. The updates of one quote can fill the ring with it.
    pub(super) fn clear_tag(&mut self, place: Place) {
        let session = self.session(place);
        let mut positions = (place.index() as u32..self.kept).step_by(BLOCK_RECORDS as usize);
        if let Some(position) =
            positions.find(|position| self.place(session, *position) == Some(place))
        {
            self.tags[session.place() * self.tags_per_session + position as usize] = 0;
        }
    }

    fn scan(&self, named: ClOrdIdKey<'_>, next: u32) -> Option<Place> {
        let wanted = tag(named.hash);
        let first = named.session.place() * self.tags_per_session;
        let (chunks, _) = self.tags[first..][..self.tags_per_session].as_chunks::<SCAN_TAGS>();
        let end = (next as usize).div_ceil(SCAN_TAGS);
        for numbers in [0..end, end..chunks.len()] {
            for (number, tags) in numbers.clone().zip(&chunks[numbers]).rev() {
                // Without an early exit, this compiles to vector compares.
                if tags.iter().fold(false, |any, tag| any | (*tag == wanted))
                    && let Some(place) = self.find_in_chunk(named, number, tags)
                {
                    return Some(place);
                }
            }
        }
        None
    }

    #[inline(never)]
    fn find_in_chunk(&self, named: ClOrdIdKey<'_>, number: usize, tags: &[u16]) -> Option<Place> {
        let positions = ((number * SCAN_TAGS) as u32..).zip(tags);
        let tagged = positions.filter(|(_, found)| **found == tag(named.hash));
        tagged.filter_map(|(position, _)| self.place(named.session, position)).find(|place| {
            let record = self.get(*place);
            same(&record.name, named.name)
                && record.customer == named.customer
                && record.day != RELEASED
        })
    }

    /// The last name of a finished order. Scans the ring, newest block first, because an index
    /// would slow down the end of every order.
    #[cold]
    pub(super) fn find_order(
        &self,
        session: SessionIndex,
        row: &FinishedNames,
        order: OrderId,
    ) -> Option<Place> {
        let (newer, older) = self.blocks_of(session, row.next.div_ceil(BLOCK_RECORDS));
        let wanted = Mark::new(Id::NONE, order).order;
        older.iter().chain(newer).rev().find_map(|block| {
            self.marked(*block, |mark| mark.order == wanted).find(|place| {
                let record = self.get(*place);
                record.ends_order && record.outcome.order_id == order
            })
        })
    }

    /// The name with this number, which has finished after the one at `place`.
    #[cold]
    pub(super) fn find_after(&self, place: Place, id: Id) -> Option<Place> {
        let Block { session, first, marks, .. } = &self.blocks[place.block()];
        if id == Id::NONE {
            return None;
        }
        // A chain of names is followed in one pass over the ring.
        if let Some(distance) = marks[place.index()..].iter().position(|mark| mark.id == id) {
            return Some(Place(place.0 + distance as u32));
        }
        let (earlier, later) = self.blocks_of(*session, first / BLOCK_RECORDS + 1);
        let mut blocks = later.iter().chain(earlier);
        blocks.find_map(|block| self.marked(*block, |mark| mark.id == id).next())
    }

    /// The entries of a session in `block_numbers`, split after `count`.
    fn blocks_of(&self, session: SessionIndex, count: u32) -> (&[u32], &[u32]) {
        let first = self.block_number_at(session, 0);
        self.block_numbers[first..][..self.blocks_per_session].split_at(count as usize)
    }

    /// The places with a wanted mark, for an entry of `block_numbers`.
    #[inline(always)]
    fn marked(&self, entry: u32, is_wanted: impl Fn(&Mark) -> bool) -> impl Iterator<Item = Place> {
        let block = entry.wrapping_sub(1);
        let marks = self.blocks.get(block as usize).map(|block| &block.marks);
        let marks = marks.filter(|marks| marks.iter().fold(false, |any, m| any | is_wanted(m)));
        let marks = (0..).zip(marks.into_iter().flatten());
        marks.filter(move |(_, mark)| is_wanted(mark)).map(move |(at, _)| Place::new(block, at))
    }
}

/// Changes.
impl History {
    /// Appends a name. The caller writes its day and its meaning. The number of the name that is
    /// forgotten for it goes to `free`.
    #[inline(always)]
    pub(super) fn push(
        &mut self,
        named: ClOrdIdKey<'_>,
        mark: Mark,
        row: &mut FinishedNames,
        free: &mut Vec<Id>,
    ) -> &mut Record {
        if row.next == row.block_end && !self.enter_next_block(named.session, row) {
            free.push(mark.id);
            return &mut self.discarded;
        }
        let position = row.next;
        row.next += 1;
        self.index(named.session, named.hash, position, row);
        let block = &mut self.blocks[At(row.block)];
        let at = Place(position).index();
        let forgotten = std::mem::replace(&mut block.marks[at], mark).id;
        if forgotten != Id::NONE {
            free.push(forgotten);
        }
        block.records[(at + RECORDS_AHEAD) % BLOCK_RECORDS as usize].prefetch();
        let record = &mut block.records[at];
        record.name = *named.name;
        record.customer = named.customer;
        record
    }

    /// Gives a name of a snapshot to a customer, for whom it has this hash.
    pub(super) fn rehash(&mut self, place: Place, customer: u32, hash: u32) {
        let Block { session, first, .. } = self.blocks[place.block()];
        self.get_mut(place).customer = customer;
        self.index(session, hash, first + place.index() as u32, &FinishedNames::default());
    }

    #[inline(always)]
    fn index(&mut self, session: SessionIndex, hash: u32, position: u32, row: &FinishedNames) {
        let word = self.filter_at(session, hash);
        self.filters[At(word)][usize::from(row.is_odd_lap)] |= filter_bits(hash);
        self.tags[At(session.place() * self.tags_per_session + position as usize)] = tag(hash);
    }

    /// The marks of a block, and the records that [`Self::push`] does not prefetch.
    fn prefetch_start_of(&self, block: u32) {
        let Some(Block { marks, records, .. }) = self.blocks.get(block as usize) else { return };
        (0..marks.len()).step_by(64 / size_of::<Mark>()).for_each(|at| prefetch_index(marks, at));
        records[..RECORDS_AHEAD].iter().for_each(Record::prefetch);
    }

    /// `false`: no names are kept.
    #[cold]
    fn enter_next_block(&mut self, session: SessionIndex, row: &mut FinishedNames) -> bool {
        if self.kept == 0 {
            return false;
        }
        if row.next == self.kept {
            row.next = 0;
            row.has_wrapped = true;
            row.is_odd_lap = !row.is_odd_lap;
            // The names of the lap before the last have all been overwritten.
            let first = self.filter_at(session, 0);
            for word in &mut self.filters[first..][..self.filter_words] {
                word[usize::from(row.is_odd_lap)] = 0;
            }
        }
        let entry = self.block_number_at(session, row.next);
        if self.block_numbers[entry] == 0 {
            self.blocks.push(Block {
                marks: [Mark::new(Id::NONE, OrderId(0)); _],
                records: [Record::NONE; _],
                session,
                first: row.next,
            });
            self.block_numbers[entry] = self.blocks.len() as u32;
        }
        row.block = self.block_numbers[entry] - 1;
        if let Some(next) = self.block_numbers.get(entry + 1) {
            self.prefetch_start_of(next.wrapping_sub(1));
        }
        row.block_end = self.kept.min(row.next + BLOCK_RECORDS);
        true
    }
}
