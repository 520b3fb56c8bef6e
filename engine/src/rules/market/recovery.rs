//! Halts a partition during its recovery, and gives a call phase to each auction that the recovery
//! has interrupted or hidden (docs/rulebook.md §4.2).
//!
//! The halt is one more fact for `halts.rs`. A reopening call ends by the timer of volatility
//! auctions.

use crate::log::output::Output;
use crate::state::admin::trading::PhaseFacts;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::market::instrument::is_call;
use crate::state::recovery::{Causes, IsolationRule, ReopeningCall};
use crate::state::tasks::UncrossPrices;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, Phase, PhaseReason};

/// Tells such a close from other requests. The feed shows it as a part of the recovery.
const CLOSE_OF_EARLIER_DAY: PhaseReason = PhaseReason::Start;

impl Engine {
    pub(crate) fn on_recovery_define(&mut self, define: &j::RecoveryDefine) -> AdminResult {
        self.recovery.outage_ms = define.outage_ms.get();
        self.recovery.reopen_ms = define.reopen_ms.get();
        AdminResult::Done
    }

    pub(crate) fn on_isolation_define(&mut self, define: &j::IsolationDefine) -> AdminResult {
        self.recovery.isolation = IsolationRule::of_command(define, self.rules);
        AdminResult::Done
    }

    /// Applies a decision of the leader, or the operator's `reopen`.
    pub(crate) fn on_recovery_set(&mut self, set: &j::RecoverySet, sink: &mut Output<'_>) {
        if self.context.operator().admin_ticket() != 0 {
            self.send_admin_result(AdminResult::Done, 0, sink);
        }
        self.change_recovery(Causes(set.begins), Causes(set.ends), sink);
    }

    pub(crate) fn change_recovery(&mut self, begins: Causes, ends: Causes, sink: &mut Output<'_>) {
        let recovery = &mut self.recovery;
        let was_active = recovery.is_active();
        recovery.causes = recovery.causes.without(ends).with(begins);
        if self.recovery.is_active() != was_active {
            // The feed's schema has no reason of its own, which older subscribers would not know.
            self.request_phase(None, None, PhaseReason::Start, sink);
        }
    }

    /// Holds or releases the timers. On release, the cancels of disconnected sessions fire first.
    pub(crate) fn on_timers_hold(&mut self, hold: &j::TimersHold) {
        self.recovery.holds_timers = hold.is_held == Boolean::True.into();
        if !self.recovery.holds_timers {
            for session in (0..self.sessions.len() as u32).map(SessionIndex) {
                if self.sessions[session].grace_ends.is_some_and(|ends| ends <= self.now) {
                    self.sessions[session].grace_ends = Some(0);
                    self.schedule_session_timers(session);
                }
            }
        }
        self.update_next_due();
    }

    /// Notes which call an instrument is owed, before a request for a phase reaches it.
    pub(super) fn update_reopening_call(
        &mut self,
        instrument: InstrumentIndex,
        request: Option<Phase>,
        reason: PhaseReason,
    ) {
        let is_recovering = self.recovery.is_active();
        let is_owed = self.recovery.calls.contains_key(&instrument);
        let is_reopening = !is_recovering && reason == PhaseReason::Start;
        if !(is_recovering || is_reopening || is_owed) || self.forced_phase(instrument).is_some() {
            return;
        }
        if self.rules.has_auction_collars() {
            // A missed close changes the prices that count.
            self.books.book_mut(instrument.0).indicated_at = None;
        }
        let definition = &self.instruments[instrument];
        let current = definition.phase;
        if is_recovering && is_call(current) {
            // An interrupted auction keeps at least its remaining time.
            let ends = Some(definition.volatility_ends).filter(|ends| *ends != u64::MAX);
            let call = ReopeningCall { phase: current, ends: ends.unwrap_or(0), is_halted: false };
            self.recovery.calls.insert(instrument, call);
        }
        let PhaseFacts { scheduled, is_halted } =
            self.admin.trading.instruments[instrument.place()];
        let was_halted = self.recovery.calls.get(&instrument).is_some_and(|call| call.is_halted);
        match request {
            Some(phase) if is_call(phase) => self.owe_call(instrument, phase),
            // The operator can end a reopening call like any other auction.
            Some(Phase::Continuous | Phase::Closed)
                if reason == PhaseReason::Operator && !is_recovering && is_call(current) =>
            {
                self.recovery.calls.remove(&instrument);
            }
            Some(Phase::Closed) if was_halted || reason == CLOSE_OF_EARLIER_DAY => {
                self.recovery.calls.remove(&instrument);
            }
            // An edit of the schedule has withdrawn the phase, and its call with it.
            None if scheduled.is_none() && self.rules.drops_missed_closes() => {
                self.recovery.calls.remove(&instrument);
            }
            // The missed close is that of an earlier trading session.
            Some(Phase::Continuous)
                if is_owed && !is_call(current) && scheduled == Some(Phase::Closed) =>
            {
                self.owe_call(instrument, Phase::OpeningAuction);
            }
            // An earlier halt, or the exit of a list, has left the book crossed.
            None if is_reopening
                && !is_owed
                && scheduled == Some(Phase::Continuous)
                && self.would_uncross(instrument) =>
            {
                self.owe_call(instrument, Phase::VolatilityAuction);
            }
            _ => {}
        }
        if let Some(call) = self.recovery.calls.get_mut(&instrument) {
            call.is_halted = is_halted || self.admin.trading.market.is_halted;
        }
    }

    /// The reason of the request that a line of the schedule makes, which was due at this time.
    pub(super) fn reason_of_line(&self, phase: Phase, due: u64) -> PhaseReason {
        let is_of_earlier_day = due <= self.recovery.day_began || self.day_ends <= self.now;
        let is_missed_close = phase == Phase::Closed && self.recovery.is_active();
        if is_missed_close && is_of_earlier_day && self.rules.drops_missed_closes() {
            CLOSE_OF_EARLIER_DAY
        } else {
            PhaseReason::Schedule
        }
    }

    /// The day has ended at this time, and its orders expire. An instrument that is due to be closed
    /// is owed no call any more.
    pub(crate) fn drop_missed_closes(&mut self, day_end: u64) {
        if !self.rules.drops_missed_closes() {
            return;
        }
        self.recovery.day_began = day_end;
        self.recovery.calls.retain(|instrument, _| {
            let scheduled = self.admin.trading.instruments[instrument.place()].scheduled;
            scheduled != Some(Phase::Closed) || is_call(self.instruments[*instrument].phase)
        });
    }

    fn would_uncross(&mut self, instrument: InstrumentIndex) -> bool {
        if !self.rules.has_auction_collars() {
            return self.auction_equilibrium(instrument, UncrossPrices::All).lots > 0;
        }
        self.renew_auction_limits(instrument);
        self.price_call(instrument, Phase::Continuous).result.lots > 0
    }

    fn owe_call(&mut self, instrument: InstrumentIndex, phase: Phase) {
        let new = ReopeningCall { phase, ends: 0, is_halted: false };
        self.recovery.calls.entry(instrument).or_insert(new).phase = phase;
    }

    /// Sets the end of a reopening call, after the instrument has left the phase `previous`.
    pub(super) fn time_reopening_call(&mut self, instrument: InstrumentIndex, previous: Phase) {
        let earliest_end = self.now + self.recovery.call_ns();
        let Some(call) = self.recovery.calls.get_mut(&instrument) else { return };
        let definition = &mut self.instruments[instrument];
        if definition.phase == Phase::Closed {
            self.recovery.calls.remove(&instrument);
        } else if is_call(definition.phase) {
            if !is_call(previous) {
                call.ends = call.ends.max(earliest_end);
            }
            // A missed close must come before the end of the day expires its orders.
            let scheduled = self.admin.trading.instruments[instrument.place()].scheduled;
            if scheduled == Some(Phase::Closed) && self.rules.drops_missed_closes() {
                call.ends = call.ends.min(self.day_ends - 1);
            }
            definition.volatility_ends = call.ends;
            self.schedule_instrument_timers(instrument);
        }
    }

    /// Ends a reopening call, and returns the phase that follows. `None`: the instrument has none.
    pub(super) fn end_reopening_call(&mut self, instrument: InstrumentIndex) -> Option<Phase> {
        self.recovery.calls.remove(&instrument)?;
        if self.rules.has_auction_collars() {
            self.books.book_mut(instrument.0).indicated_at = None;
        }
        match self.admin.trading.instruments[instrument.place()].scheduled {
            Some(Phase::VolatilityAuction) => Some(Phase::Continuous),
            scheduled => scheduled,
        }
    }
}
