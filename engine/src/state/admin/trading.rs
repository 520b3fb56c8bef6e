//! The facts from which the trading state follows: the venue's block, halts and scheduled phases.
//!
//! Each command changes one fact, so lifting one restriction never lifts another. Empty before
//! rules 15. Next: `rules/market/halts.rs` changes them and derives the phases.

use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use sbe_schemas::types::{Phase, PhaseCode};
use std::collections::BTreeSet;

/// The facts of the whole market, or of one instrument.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PhaseFacts {
    /// The phase that the schedule or the operator has named last, halted or not. An instrument
    /// without one is halted.
    pub scheduled: Option<Phase>,
    /// The operator has halted it.
    pub is_halted: bool,
}

#[derive(Default)]
pub(crate) struct Trading {
    /// `block everyone`. Sessions cache it, since an order reads only its session's blocks.
    pub(crate) is_blocked: bool,
    /// Sessions that the operator blocked before rules 15, alone or with everyone.
    pub(crate) blocked_earlier: BTreeSet<u32>,
    pub(crate) market: PhaseFacts,
    /// By index.
    pub(crate) instruments: Vec<PhaseFacts>,
}

impl Trading {
    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { is_blocked, blocked_earlier, market, instruments } = self;
        w.flag(*is_blocked);
        w.count(blocked_earlier.len());
        blocked_earlier.iter().for_each(|session| w.u32(*session));
        for PhaseFacts { scheduled, is_halted } in [market].into_iter().chain(instruments) {
            w.u8(phase_code(*scheduled));
            w.flag(*is_halted);
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, counts: &Counts) -> Result<Self, SnapshotError> {
        let facts =
            |r: &mut Reader<'_>| Ok(PhaseFacts { scheduled: load_phase(r)?, is_halted: r.flag()? });
        Ok(Self {
            is_blocked: r.flag()?,
            blocked_earlier: (0..r.u32()?)
                .map(|_| r.index_below(counts.sessions))
                .collect::<Result<_, _>>()?,
            market: facts(r)?,
            instruments: (0..counts.instruments.get())
                .map(|_| facts(r))
                .collect::<Result<_, _>>()?,
        })
    }
}

const NO_PHASE: u8 = u8::MAX;

/// An optional phase in a snapshot.
pub(crate) fn phase_code(phase: Option<Phase>) -> u8 {
    phase.map_or(NO_PHASE, Phase::code)
}

pub(crate) fn load_phase(r: &mut Reader<'_>) -> Result<Option<Phase>, SnapshotError> {
    match r.u8()? {
        NO_PHASE => Ok(None),
        code => r.known(PhaseCode(code).known()).map(Some),
    }
}
