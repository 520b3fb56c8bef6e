//! The next change of phase that the schedule, the end of a call or an expiry will make. Changes nothing.
//!
//! The timetable has only the next time of each line, which is enough for the first change.

use super::timetable::Line;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use sbe_schemas::types::{EntityStatus, Phase};

/// A phase, and when it is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NextPhase {
    /// The phase that begins. An auction before it can be extended.
    pub phase: Phase,
    /// Nanoseconds UTC.
    pub time: u64,
}

/// The pending lines of the schedule.
pub struct Outlook<'a> {
    engine: &'a Engine,
    /// In the order in which they will act.
    lines: Vec<PendingLine>,
}

struct PendingLine {
    line: Line,
    group: Option<u32>,
}

impl<'a> Outlook<'a> {
    /// For any number of instruments.
    pub fn of(engine: &'a Engine) -> Self {
        let with_group = |(number, line): (u32, &Option<Line>)| {
            let group = engine.admin.calendar.line_groups.get(&number).copied();
            Some(PendingLine { line: (*line)?, group })
        };
        let mut lines = Vec::from_iter((0..).zip(&engine.timetable).filter_map(with_group));
        lines.retain(|pending| pending.line.due != u64::MAX);
        lines.sort_by_key(|pending| pending.line.due);
        Self { engine, lines }
    }

    /// For the instrument with this index. `None`: nothing is scheduled, or its auction waits for
    /// the operator.
    pub fn next_phase(&self, at: usize) -> Option<NextPhase> {
        let admin = &self.engine.admin;
        let index = InstrumentIndex(at as u32);
        let instrument = self.engine.instruments.get(at)?;
        let is_listed = admin.instruments.get(index.0) == EntityStatus::Active
            && !admin.calendar.has_expired(index);
        if !is_listed {
            return None;
        }

        // A volatility auction, an extension and a reopening call have their own end.
        if instrument.volatility_ends != u64::MAX {
            let scheduled = admin.phase_facts(Some(at)).scheduled;
            let phase = match instrument.extension.map(|it| it.next_phase).or(scheduled) {
                None | Some(Phase::VolatilityAuction) => Phase::Continuous,
                Some(phase) => phase,
            };
            if phase != instrument.phase {
                return Some(NextPhase { phase, time: instrument.volatility_ends });
            }
        } else if instrument.is_extended() {
            return None;
        }

        // A halt outlasts every line but a close.
        let is_halted = admin.phase_facts(Some(at)).is_halted || admin.phase_facts(None).is_halted;
        let change_of = |PendingLine { line, .. }: &PendingLine| {
            let stays_halted = is_halted && line.phase != Phase::Closed;
            NextPhase {
                phase: if stays_halted { Phase::Halted } else { line.phase },
                time: line.due,
            }
        };
        let concerns = |PendingLine { line, group }: &&PendingLine| {
            line.instrument.is_none_or(|own| own == index) && admin.calendar.includes(*group, index)
        };
        let expiry = admin.expiry_time(at).map(|time| NextPhase { phase: Phase::Closed, time });
        let mut changes = self.lines.iter().filter(concerns).map(change_of).peekable();
        while let Some(change) = changes.next() {
            if expiry.is_some_and(|expiry| expiry.time <= change.time) {
                break;
            }
            // Of the lines with one time, the last decides.
            let is_overridden = changes.peek().is_some_and(|next| next.time == change.time);
            if !is_overridden && change.phase != instrument.phase {
                return Some(change);
            }
        }
        if instrument.phase == Phase::Closed { None } else { expiry }
    }
}
