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
    /// The last handover, because its receiver may lose it in a restore.
    pub(crate) sent: Handover,
    pub(crate) arriving: Handover,
}

#[derive(Clone, Default)]
pub(crate) struct Handover {
    pub(crate) positions: Vec<j::LinkPosition>,
    /// `None`: it is not complete.
    pub(crate) end: Option<j::LinkHandover>,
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
        for (instrument, Custody { number, is_held, sent, arriving }) in custodies {
            w.u32(instrument.0);
            w.u32(*number);
            w.flag(*is_held);
            sent.save(w);
            arriving.save(w);
        }
    }

    pub(super) fn load_handovers(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for _ in 0..r.u32()? {
            let instrument =
                InstrumentIndex(r.index_below((self.instruments.len() as u32).into())?);
            let custody = Custody {
                number: r.u32()?,
                is_held: r.flag()?,
                sent: Handover::load(r)?,
                arriving: Handover::load(r)?,
            };
            self.partitions.handovers.custodies.insert(instrument, custody);
        }
        Ok(())
    }
}

impl Handover {
    fn save(&self, w: &mut Writer<'_>) {
        w.count(self.positions.len());
        self.positions.iter().for_each(|position| save_message(w, position.as_bytes()));
        w.flag(self.end.is_some());
        self.end.iter().for_each(|end| save_message(w, end.as_bytes()));
    }

    fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let positions = (0..r.u32()?).map(|_| load_message(r)).collect::<Result<_, _>>()?;
        let end = if r.flag()? { Some(load_message(r)?) } else { None };
        Ok(Self { positions, end })
    }
}
