//! The phase that the schedule gives an instrument: when it is listed, activated or resumed, and
//! when its lines or the holidays change.
//!
//! The engine remembers each phase that the schedule has set. It cannot know one from before the
//! schedule was defined or rules 15 began, so the calendar supplies that.

use crate::Config;
use admin::reference::{Instrument, ScheduleLine};
use engine::Engine;
use engine::state::inspection::has_expired;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, Phase};

/// The schedule at one time.
pub struct Scheduled<'a> {
    /// Those that have acted, with their last times, oldest first.
    lines: Vec<(u64, &'a ScheduleLine)>,
    /// Those that will begin a phase in which orders are accepted.
    openings: Vec<&'a ScheduleLine>,
    /// The phase of the whole market, if the engine knows it.
    market: Option<Phase>,
}

/// The phase that the last line has begun.
#[derive(Clone, Copy)]
pub(super) struct Begun {
    pub(super) phase: Phase,
    pub(super) time: u64,
}

impl<'a> Scheduled<'a> {
    /// An invalid schedule has no lines.
    pub fn at<'b>(
        settings: &'a Config,
        instruments: impl Iterator<Item = &'b Instrument>,
        engine: &Engine,
        now: u64,
    ) -> Self {
        let clocks = settings.clocks(instruments).unwrap_or_default();
        Self {
            lines: clocks.past_lines(now),
            openings: clocks.coming_lines(now).filter(|line| opens(line)).collect(),
            market: engine.admin().phase_facts(None).scheduled,
        }
    }

    /// By the lines alone, for an instrument or the market. `None`: none has acted, or none would
    /// open it again.
    pub(super) fn begun(&self, instrument: Option<&Instrument>) -> Option<Begun> {
        self.openings.iter().find(|line| applies(line, instrument))?;
        let (time, last) = self.lines.iter().rfind(|(_, line)| applies(line, instrument))?;
        Some(Begun { phase: lasting(last.phase.known()), time: *time })
    }

    /// The current phase of an instrument, or of the market; `None`: nothing has set one.
    pub fn phase(&self, instrument: Option<&Instrument>) -> Option<Phase> {
        let last = self.lines.iter().map(|(_, line)| line).rfind(|line| applies(line, instrument));
        let phase = match last.map(|line| line.phase.known()) {
            own if last.is_some_and(|line| !is_for_all(line)) => own,
            common => self.market.or(common),
        };
        phase.map(lasting)
    }

    /// Whether the engine would give a new instrument this phase by itself.
    pub fn is_of_market(&self, phase: Phase) -> bool {
        self.market == Some(phase)
    }

    pub(crate) fn has_own_lines(&self, instrument: &Instrument) -> bool {
        self.lines.iter().any(|(_, line)| names(line, instrument))
    }
}

/// A volatility auction ends by itself.
fn lasting(phase: Phase) -> Phase {
    if phase == Phase::VolatilityAuction { Phase::Continuous } else { phase }
}

/// Whether orders are accepted after this line.
pub(crate) fn opens(line: &ScheduleLine) -> bool {
    !matches!(line.phase.known(), Phase::Closed | Phase::Halted)
}

/// Whether two lines have the same target, or one is for all instruments.
pub(crate) fn overlap(one: &ScheduleLine, other: &ScheduleLine) -> bool {
    let has_same_target = one.instrument == other.instrument && one.group == other.group;
    has_same_target || is_for_all(one) || is_for_all(other)
}

/// Whether a line acts on an instrument, or on the market as a whole.
pub(super) fn applies(line: &ScheduleLine, instrument: Option<&Instrument>) -> bool {
    instrument.map_or(is_for_all(line), |instrument| concerns(line, instrument))
}

/// Whether a line acts on an instrument.
pub(crate) fn concerns(line: &ScheduleLine, instrument: &Instrument) -> bool {
    is_for_all(line) || names(line, instrument)
}

pub(crate) const fn is_for_all(line: &ScheduleLine) -> bool {
    line.instrument.is_none() && line.group.is_none()
}

/// Whether a line names an instrument or one of its groups.
fn names(line: &ScheduleLine, instrument: &Instrument) -> bool {
    line.instrument.as_ref() == Some(&instrument.symbol)
        || line.group.as_ref().is_some_and(|group| instrument.groups.contains(group))
}

/// The phase of an active instrument after this command.
pub fn phase_after(engine: &Engine, at: usize, update: &j::PhaseUpdate) -> Phase {
    if has_expired(engine, at) {
        return Phase::Closed;
    }
    let [own, market] = [Some(at), None].map(|of| engine.admin().phase_facts(of));
    let is_set = |flag| flag == Boolean::True.into();
    let lifts = is_set(update.lifts_halt);
    let is_of_market = update.instrument == 0;
    let is_halted =
        own.is_halted && (!lifts || is_of_market) || market.is_halted && !(lifts && is_of_market);
    let scheduled = own.scheduled.filter(|_| !is_set(update.replaces_phase));
    let scheduled = scheduled.or(update.phase.known());
    scheduled.filter(|phase| !is_halted || *phase == Phase::Closed).unwrap_or(Phase::Halted)
}
