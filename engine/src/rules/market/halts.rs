//! Derives the phase of an instrument from its status, the halts and the schedule, and applies the
//! block of the whole venue.
//!
//! `state/admin/trading.rs` has the facts, and `phases.rs` carries out a change. The rules are
//! docs/rulebook.md §4 and §7.

use crate::log::output::Output;
use crate::rules::admin::audit::Unit;
use crate::state::admin::calendar::LATER_LISTINGS;
use crate::state::admin::requests::Observed;
use crate::state::admin::trading::PhaseFacts;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::market::instrument::Instrument;
use crate::state::risk::accounts::Blocker;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, Phase, PhaseReason};

impl Engine {
    /// The phase that follows from the facts. A halted instrument still closes, and its halt shows
    /// again when it would open.
    fn derived_phase(&self, instrument: InstrumentIndex) -> Phase {
        let trading = &self.admin.trading;
        let own = trading.instruments[instrument.place()];
        let is_halted = own.is_halted || trading.market.is_halted;
        let scheduled = if is_halted {
            own.scheduled.filter(|phase| *phase == Phase::Closed)
        } else {
            own.scheduled.map(|phase| self.recovery.phase_for(instrument, phase))
        };
        self.forced_phase(instrument).or(scheduled).unwrap_or(Phase::Halted)
    }

    /// Updates the facts that a request for a phase changes at once. Scheduled phases of
    /// instruments change in [`Self::next_phase`], so that each passes through all phases of queued
    /// requests.
    pub(super) fn record_phase_request(
        &mut self,
        instrument: Option<InstrumentIndex>,
        to: Phase,
        reason: PhaseReason,
    ) {
        if !self.rules.derives_trading_state() {
            return;
        }
        if reason == PhaseReason::Operator {
            self.set_halt(instrument, to == Phase::Halted);
        }
        if instrument.is_none() && !is_halt(to, reason) {
            self.set_market_phase(to);
        }
    }

    /// Sets the phase that later instruments join.
    fn set_market_phase(&mut self, to: Phase) {
        // A volatility auction ends by itself.
        let lasting = if to == Phase::VolatilityAuction { Phase::Continuous } else { to };
        self.admin.trading.market.scheduled = Some(lasting);
    }

    /// The phase that an instrument enters when a request reaches it.
    pub(super) fn next_phase(
        &mut self,
        instrument: InstrumentIndex,
        request: Option<Phase>,
        reason: PhaseReason,
    ) -> Phase {
        match request {
            Some(to) if !self.rules.derives_trading_state() || is_halt(to, reason) => {
                self.forced_phase(instrument).unwrap_or(to)
            }
            Some(to) => {
                self.admin.trading.instruments[instrument.place()].scheduled = Some(to);
                self.derived_phase(instrument)
            }
            None => self.updated_phase(instrument),
        }
    }

    /// The derived phase, except that a volatility auction runs to its end.
    fn updated_phase(&self, instrument: InstrumentIndex) -> Phase {
        match (self.instruments[instrument].phase, self.derived_phase(instrument)) {
            (Phase::VolatilityAuction, Phase::Continuous) => Phase::VolatilityAuction,
            (_, derived) => derived,
        }
    }

    /// Whether the halt of the market keeps a single instrument from taking orders in this phase.
    pub(super) fn market_halt_forbids(&self, phase: Phase) -> bool {
        self.admin.trading.market.is_halted && !matches!(phase, Phase::Halted | Phase::Closed)
    }

    /// Operator command: follows a change of status, or lifts a halt.
    pub(crate) fn on_phase_update(&mut self, command: &j::PhaseUpdate, sink: &mut Output<'_>) {
        let instrument = InstrumentIndex::from_number(command.instrument.get());
        let Some(phase) = command.phase.known() else {
            return self.send_admin_result(AdminResult::OutOfRange, 0, sink);
        };
        if command.instrument == LATER_LISTINGS && self.rules.updates_phase_of_listings() {
            self.set_market_phase(phase);
            return self.send_admin_result(AdminResult::Done, 0, sink);
        }
        let all = &mut self.admin.trading.instruments;
        let chosen = instrument.map_or(0..all.len(), |index| index.place()..index.place() + 1);
        let Some(chosen) = all.get_mut(chosen) else {
            return self.send_admin_result(AdminResult::UnknownInstrument, 0, sink);
        };
        let replaces = command.replaces_phase == Boolean::True.into();
        for facts in chosen.iter_mut().filter(|facts| replaces || facts.scheduled.is_none()) {
            facts.scheduled = unless_halted(phase);
        }
        let is_of_market = instrument.is_none() && replaces && phase != Phase::Halted;
        if is_of_market && self.rules.updates_market_phase() {
            self.set_market_phase(phase);
        }
        if command.lifts_halt == Boolean::True.into() {
            self.set_halt(instrument, false);
        }
        if let Some(index) = instrument {
            self.audit_phase(index, self.updated_phase(index));
            self.check_price_limits_later(index);
        }
        self.request_phase(instrument, None, PhaseReason::Operator, sink);
    }

    pub(super) fn audit_phase(&mut self, instrument: InstrumentIndex, to: Phase) {
        self.audit_value(Observed::Phase, self.instruments[instrument].phase.code(), to.code());
        self.name_audit_subject(None, Unit::Instrument(instrument));
    }

    /// Gives a new instrument its facts and its first phase. One that is defined for continuous
    /// trading joins the market in whatever phase that is.
    pub(crate) fn set_initial_phase(&mut self, new: &mut Instrument) {
        if !self.rules.derives_trading_state() {
            return;
        }
        let trading = &mut self.admin.trading;
        if new.phase == Phase::Continuous {
            new.phase = trading.market.scheduled.unwrap_or(Phase::Continuous);
        }
        let is_listed = new.quantity_max != 0;
        let scheduled = if is_listed { unless_halted(new.phase) } else { None };
        trading.instruments.push(PhaseFacts { scheduled, is_halted: false });
        if (trading.market.is_halted || self.recovery.is_active()) && new.phase != Phase::Closed {
            new.phase = Phase::Halted;
        }
    }

    /// Applies `block everyone` or `unblock everyone`.
    pub(crate) fn block_venue(&mut self, is_blocked: bool) {
        self.admin.trading.is_blocked = is_blocked;
        self.sessions.iter_mut().for_each(|session| session.blocks.set_venue(is_blocked));
        if !is_blocked {
            for at in std::mem::take(&mut self.admin.trading.blocked_earlier) {
                self.sessions[SessionIndex(at)].blocks.set(Blocker::Operator, false);
            }
        }
    }

    /// Derives the facts when rules 15 begin. Earlier rules did not record why a session is blocked
    /// or an instrument is halted, so every command that would have lifted that still does.
    pub(crate) fn adopt_trading_state(&mut self) {
        let blocked = (0..).zip(&self.sessions).filter(|(_, s)| s.blocks.has(Blocker::Operator));
        self.admin.trading.blocked_earlier = blocked.map(|(session, _)| session).collect();
        let facts = |instrument: InstrumentIndex| {
            let scheduled = match self.instruments[instrument].phase {
                _ if self.forced_phase(instrument).is_some() => None,
                Phase::VolatilityAuction => Some(Phase::Continuous),
                phase => unless_halted(phase),
            };
            PhaseFacts { scheduled, is_halted: false }
        };
        let all = (0..self.instruments.len() as u32).map(InstrumentIndex).map(facts).collect();
        self.admin.trading.instruments = all;
    }

    /// Sets or lifts the operator's halt of an instrument, or else of the market.
    fn set_halt(&mut self, instrument: Option<InstrumentIndex>, is_halted: bool) {
        match instrument {
            Some(instrument) => self.share_halt(instrument, is_halted, None),
            None => self.admin.trading.market.is_halted = is_halted,
        }
    }
}

/// Whether a request is an operator's halt. A halt by the schedule lasts only until the next line.
fn is_halt(to: Phase, reason: PhaseReason) -> bool {
    (to, reason) == (Phase::Halted, PhaseReason::Operator)
}

fn unless_halted(phase: Phase) -> Option<Phase> {
    Some(phase).filter(|phase| *phase != Phase::Halted)
}
