//! Plans the phases that follow from an edit of the schedule, the holidays or an instrument's groups.
//!
//! An instrument changes where the edit changes what the schedule gives for now. So the phase that an
//! operator has set survives an edit of other hours.

use super::super::draft::Edit;
use super::super::phases::{Begun, Scheduled, applies};
use super::market::phase_update;
use super::{Checked, Planner};
use crate::Config;
use admin::reference::Instrument;
use admin::stored_names::phase_name;
use admin::{Key, Kind};
use engine::state::admin::calendar::LATER_LISTINGS;
use engine::state::inspection::has_expired;
use sbe_schemas::journal as j;
use sbe_schemas::types::Phase;
use std::collections::BTreeMap;

/// The schedule before the edits.
pub(super) struct Earlier<'a> {
    pub(super) settings: &'a Config,
    pub(super) scheduled: Scheduled<'a>,
}

struct PhaseChange {
    phase: Phase,
    /// A call that was to open the market ends without trades if that stays closed.
    drops_call: bool,
}

/// Whether an edit can change the scheduled phase of an instrument that exists.
pub(super) fn can_change_phases(edit: &Edit) -> bool {
    match edit.key.kind {
        Kind::Schedule => true,
        Kind::Venue => edit.sets_field("holidays"),
        Kind::Instrument => edit.before.is_some() && edit.sets_field("groups"),
        _ => false,
    }
}

impl Planner<'_> {
    /// For the market, and for the first `count` instruments, which are defined by now.
    pub(super) fn plan_scheduled_phases(&mut self, count: usize) -> Checked {
        let mut phases = BTreeMap::new();
        for table in self.listed_instruments() {
            let at = self.index.position_of(&table.symbol);
            if at < count {
                phases.extend(self.phase_change(table).map(|change| (at, change)));
            }
        }
        self.push_phases(&phases)?;
        match self.new_phase(None).filter(|_| self.rules.updates_phase_of_listings()) {
            Some(phase) => {
                let instrument = LATER_LISTINGS.into();
                self.push(&j::PhaseUpdate { instrument, ..phase_update(0, phase, true) })
            }
            None => Ok(()),
        }
    }

    /// For an instrument that joins or leaves the lines of a group, or the market.
    pub(super) fn plan_own_lines(&mut self, edit: &Edit, table: &Instrument) -> Checked {
        // Whether a holiday postpones a line depends on the other lines of its instruments.
        let has_holidays = !self.settings.venue.holidays.is_empty();
        let has_own_lines = self.settings.schedule.iter().any(|line| !applies(line, None));
        self.plan.changes_calendar |=
            has_holidays && has_own_lines && edit.changes(&["groups", "status"]);
        let is_planned_for_all = [Kind::Schedule, Kind::Venue].into_iter().any(|kind| {
            self.edits.get(&Key::new(kind, "")).is_some_and(|edit| can_change_phases(edit))
        });
        if is_planned_for_all || !can_change_phases(edit) {
            return Ok(());
        }
        let at = self.index.position_of(&table.symbol);
        let phases = BTreeMap::from_iter(self.phase_change(table).map(|change| (at, change)));
        self.push_phases(&phases)
    }

    /// The phase into which the edits put an instrument or the market.
    fn new_phase(&self, table: Option<&Instrument>) -> Option<Phase> {
        let earlier = self.earlier.as_ref().filter(|_| self.store.file_digest.is_some())?;
        let after = self.scheduled.begun(table)?;
        let at = table.map(|table| self.index.position_of(&table.symbol));
        let is_new = at.is_some_and(|at| at >= self.engine.instruments().len());
        if !is_new && at.is_some_and(|at| has_expired(self.engine, at)) {
            return None;
        }
        let has_default_phase = table.is_none_or(|table| table.phase.known() == Phase::Continuous);
        if is_new {
            return Some(after.phase)
                .filter(|it| has_default_phase && self.new_phase(None) == Some(*it));
        }
        let current = self.engine.admin().phase_facts(at).scheduled;
        let before = table.and_then(|table| self.store.instruments.get(&table.symbol));
        let changes = if earlier.settings.schedule.iter().any(|line| applies(line, before)) {
            // A host that starts has not seen the lines of its downtime yet.
            let is_missed = |line: Begun| line.time > self.engine.now();
            let replaced = earlier.scheduled.begun(before);
            let is_same = replaced.is_some_and(|it| it.phase == after.phase);
            let is_left = current != Some(after.phase) || replaced.is_some_and(is_missed);
            is_missed(after) || !is_same && is_left
        } else {
            // First lines open nothing that the operator has closed.
            let is_trading =
                current == Some(Phase::Continuous) || at.is_none() && current.is_none();
            is_trading && has_default_phase && after.phase != Phase::Continuous
        };
        changes.then_some(after.phase)
    }

    fn phase_change(&self, table: &Instrument) -> Option<PhaseChange> {
        let phase = self.new_phase(Some(table))?;
        Some(PhaseChange { phase, drops_call: phase == Phase::Closed && self.is_opening(table) })
    }

    /// Whether an instrument is in a call that is to open it, or gets one after an outage.
    fn is_opening(&self, table: &Instrument) -> bool {
        let at = self.index.position_of(&table.symbol);
        let Some(current) = self.engine.instruments().get(at) else { return false };
        let before = self.store.instruments.get(&table.symbol);
        let replaced = self.earlier.as_ref().and_then(|earlier| earlier.scheduled.begun(before));
        let is_owed = replaced.is_some_and(|line| {
            let has_waited = line.time > self.engine.now() || current.phase == Phase::Halted;
            has_waited && !matches!(line.phase, Phase::ClosingAuction | Phase::Closed)
        });
        is_owed || matches!(current.phase, Phase::PreOpen | Phase::OpeningAuction)
    }

    fn push_phases(&mut self, phases: &BTreeMap<usize, PhaseChange>) -> Checked {
        for phase in Phase::ALL {
            let count = phases.values().filter(|it| it.phase == phase).count();
            if count != 0 {
                let noun = if count == 1 { "instrument" } else { "instruments" };
                self.effects
                    .push(format!("puts {count} {noun} into the phase {}", phase_name(phase)));
            }
        }
        for (&at, &PhaseChange { phase, drops_call }) in phases {
            if drops_call {
                self.push(&phase_update(at, Phase::Halted, true))?;
            }
            self.push(&phase_update(at, phase, true))?;
        }
        Ok(())
    }
}
