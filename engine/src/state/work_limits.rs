//! Limits on the work of one command and on one account's share of the tables (docs/rulebook.md §11).

use crate::limits::{FILLS_DEFAULT, SLICE_STEPS_DEFAULT, TRAILING_STOPS_DEFAULT};
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::orders::trailing::TRAILING_MAX;
use sbe_schemas::journal as j;

#[derive(Clone, Copy, Debug)]
pub(crate) struct WorkLimits {
    pub(crate) fills_max: u64,
    pub(crate) slice_steps: u64,
    pub(crate) trailing_stops_max: u32,
    pub(crate) reserve_percent: u32,
}

impl WorkLimits {
    /// Under rules that do not bound work.
    pub(crate) const NONE: Self = Self {
        fills_max: u64::MAX,
        slice_steps: u64::MAX,
        trailing_stops_max: TRAILING_MAX as u32,
        reserve_percent: 0,
    };

    pub(crate) fn of(define: &j::VenueDefine) -> Self {
        let or = |value: u32, default| if value == 0 { default } else { value };
        Self {
            fills_max: or(define.fills_max.get(), FILLS_DEFAULT).into(),
            slice_steps: or(define.slice_steps.get(), SLICE_STEPS_DEFAULT).into(),
            trailing_stops_max: or(define.trailing_stops_max.get(), TRAILING_STOPS_DEFAULT),
            reserve_percent: define.reserve_percent.get(),
        }
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { fills_max, slice_steps, trailing_stops_max, reserve_percent } = *self;
        for limit in [fills_max as u32, slice_steps as u32, trailing_stops_max, reserve_percent] {
            w.u32(limit);
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let fills_max = r.u32()?.into();
        let slice_steps = r.u32()?.into();
        r.check(fills_max != 0 && slice_steps != 0, "a limit of 0")?;
        Ok(Self { fills_max, slice_steps, trailing_stops_max: r.u32()?, reserve_percent: r.u32()? })
    }
}

/// Entries of a table that any account may take.
pub(crate) fn unreserved(size: usize, reserve_percent: u32) -> usize {
    size.saturating_sub(size * reserve_percent as usize / 100)
}
