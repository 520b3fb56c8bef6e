//! Which partition holds the positions and prices of an instrument that has moved. Since rules 17.
//!
//! The catalog says where an instrument belongs, its *home*. It trades there only once that
//! partition also *holds* it. Next: `rules/partitions/handovers.rs`.

use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::saved_messages::{load_message, save_message};
use sbe_schemas::journal as j;
use std::collections::BTreeMap;
use zerocopy::IntoBytes;

#[derive(Default)]
pub(crate) struct Handovers {
    /// An instrument without an entry has never moved, and its home holds it.
    pub(crate) custodies: BTreeMap<InstrumentIndex, Custody>,
    /// What the command with this sequence has changed. It is for log consumers, and no state.
    pub(crate) changes: (u64, Vec<PositionMove>),
}

#[derive(Default)]
pub(crate) struct Custody {
    /// That of the last handover that this partition has sent or applied.
    pub(crate) number: u32,
    pub(crate) is_held: bool,
    /// By partition, this one included: what it had added to the positions when it last gave the
    /// instrument away.
    pub(crate) parts: BTreeMap<u8, Part>,
    /// The sums of the parts that the positions here include.
    pub(crate) included: Quantities,
    /// The positions of parts whose end has not arrived.
    pub(crate) arriving: Vec<j::LinkPosition>,
    /// The end of a handover to this partition that is not applied yet.
    pub(crate) offer: Option<j::LinkHandover>,
    /// The parts have an account that this partition does not know yet, or do not fit the lot.
    pub(crate) has_unapplied_parts: bool,
    /// When this partition last began to hold it; 0: not under rules 18.
    pub(crate) arrival: u64,
}

/// Mantissas of quantities, by the index of their account.
pub(crate) type Quantities = BTreeMap<u32, i128>;

#[derive(Clone)]
pub(crate) struct Part {
    pub(crate) positions: Vec<j::LinkPosition>,
    pub(crate) end: j::LinkHandover,
}

/// A position that has left this partition or has arrived in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PositionMove {
    /// The index of the account.
    pub account: u32,
    /// The index of the instrument.
    pub instrument: u32,
    /// What it has added to the position here.
    pub lots: i64,
}

/// The positions that the last command has moved.
pub fn moved_positions(engine: &Engine) -> &[PositionMove] {
    let (seq, moves) = &engine.partitions.handovers.changes;
    if *seq == engine.seq { moves } else { &[] }
}

/// The indices of the instruments that have ever moved, as far as this partition knows.
pub fn moved_instruments(engine: &Engine) -> impl Iterator<Item = usize> {
    engine.partitions.handovers.custodies.keys().map(|instrument| instrument.place())
}

/// Whether one of them has this index.
pub fn has_moved(engine: &Engine, instrument: usize) -> bool {
    engine.partitions.handovers.custodies.contains_key(&InstrumentIndex(instrument as u32))
}

/// When an instrument (number minus 1) last came from another partition; 0: unknown.
#[doc(hidden)]
pub fn arrival_of(engine: &Engine, instrument: usize) -> u64 {
    let custody = engine.partitions.handovers.custodies.get(&InstrumentIndex(instrument as u32));
    custody.map_or(0, |custody| custody.arrival)
}

/// Whether this partition has the positions and prices of an instrument (number minus 1).
pub fn holds(engine: &Engine, instrument: usize) -> bool {
    let instrument = InstrumentIndex(instrument as u32);
    let custody = engine.partitions.handovers.custodies.get(&instrument);
    custody.map_or(!engine.is_in_other_partition(instrument), |custody| custody.is_held)
}

impl Engine {
    /// Whether an instrument has left this partition, or has not arrived yet.
    pub(crate) fn is_handed_over(&self, instrument: InstrumentIndex) -> bool {
        self.partitions.handovers.custodies.get(&instrument).is_some_and(|it| !it.is_held)
    }

    pub(super) fn save_handovers(&self, w: &mut Writer<'_>) {
        let custodies = &self.partitions.handovers.custodies;
        w.count(custodies.len());
        for (instrument, custody) in custodies {
            w.u32(instrument.0);
            custody.save(w);
        }
    }

    pub(super) fn load_handovers(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for _ in 0..r.u32()? {
            let instrument =
                InstrumentIndex(r.index_below((self.instruments.len() as u32).into())?);
            let custody = Custody::load(r, self.risk.accounts().count())?;
            self.partitions.handovers.custodies.insert(instrument, custody);
        }
        Ok(())
    }
}

impl Custody {
    fn save(&self, w: &mut Writer<'_>) {
        let Self {
            number,
            is_held,
            parts,
            included,
            arriving,
            offer,
            has_unapplied_parts,
            arrival: _,
        } = self;
        w.u32(*number);
        w.flag(*is_held);
        w.flag(*has_unapplied_parts);
        w.count(parts.len());
        for Part { positions, end } in parts.values() {
            save_positions(w, positions);
            save_message(w, end.as_bytes());
        }
        w.count(included.len());
        for (account, quantity) in included {
            w.u32(*account);
            w.i128(*quantity);
        }
        save_positions(w, arriving);
        w.flag(offer.is_some());
        offer.iter().for_each(|end| save_message(w, end.as_bytes()));
    }

    fn load(r: &mut Reader<'_>, accounts: u32) -> Result<Self, SnapshotError> {
        let mut custody = Self {
            number: r.u32()?,
            is_held: r.flag()?,
            has_unapplied_parts: r.flag()?,
            ..Self::default()
        };
        for _ in 0..r.u32()? {
            let part = Part { positions: load_positions(r)?, end: load_message(r)? };
            custody.parts.insert(part.end.from_partition, part);
        }
        for _ in 0..r.u32()? {
            custody.included.insert(r.index_below(accounts.into())?, r.i128()?);
        }
        custody.arriving = load_positions(r)?;
        if r.flag()? {
            custody.offer = Some(load_message(r)?);
        }
        Ok(custody)
    }
}

fn save_positions(w: &mut Writer<'_>, positions: &[j::LinkPosition]) {
    w.count(positions.len());
    positions.iter().for_each(|position| save_message(w, position.as_bytes()));
}

fn load_positions(r: &mut Reader<'_>) -> Result<Vec<j::LinkPosition>, SnapshotError> {
    (0..r.u32()?).map(|_| load_message(r)).collect()
}
