//! Why a partition takes only cancels, and the call phases that its instruments are owed
//! afterwards.
//!
//! Since rules 17. `partition/outages.rs` decides when a recovery begins and ends, and
//! `rules/market/recovery.rs` applies that.

use crate::log::Rules;
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::is_call;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, BooleanCode, Phase, PhaseCode};
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::collections::BTreeMap;

/// Default of `venue.outage_ms`.
pub const OUTAGE_MS_DEFAULT: u32 = 5000;

/// Default of `venue.reopen_ms`. An engine has 0 until its log says otherwise.
pub const REOPEN_MS_DEFAULT: u32 = 30_000;

/// Smallest `venue.outage_ms`. An idle thread sleeps for a tenth of it.
pub const OUTAGE_MS_MIN: u32 = 100;

/// Largest `venue.outage_ms` and `venue.reopen_ms`: a day.
pub const RECOVERY_MS_MAX: u32 = 86_400_000;

/// Length of a reopening call if `venue.reopen_ms` is 0.
const CALL_NS_DEFAULT: u64 = 30 * NS_PER_S;

/// A set of causes of a recovery. Trading resumes when the last one has ended.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Causes(pub u8);

impl Causes {
    /// No recovery.
    pub const NONE: Self = Self(0);
    /// The partition was silent, and members get time to cancel.
    pub const OUTAGE: Self = Self(1);
    /// Cancels, kills and halts may wait in partition 1.
    pub const LINK: Self = Self(2);
    /// The queue of reports for partition 1 is full.
    pub const QUEUE: Self = Self(4);
    /// `serve --halted`, a log that was set back, or a new link epoch.
    pub const OPERATOR: Self = Self(8);
    /// The partitions have not all reconciled a new link epoch.
    pub const RESTORE: Self = Self(16);
    /// Routed members cannot reach this partition, or partition 1 has not reopened since.
    pub const ISOLATED: Self = Self(32);
    /// Each cause with its name in metrics and responses.
    pub const NAMED: [(Self, &'static str); 6] = [
        (Self::OUTAGE, "outage"),
        (Self::LINK, "link"),
        (Self::QUEUE, "queue"),
        (Self::OPERATOR, "operator"),
        (Self::RESTORE, "restore"),
        (Self::ISOLATED, "isolated"),
    ];

    /// Whether it has one of these.
    pub const fn has(self, causes: Self) -> bool {
        self.0 & causes.0 != 0
    }

    /// The union.
    #[must_use]
    pub const fn with(self, causes: Self) -> Self {
        Self(self.0 | causes.0)
    }

    /// The intersection.
    #[must_use]
    pub const fn among(self, causes: Self) -> Self {
        Self(self.0 & causes.0)
    }

    /// The difference.
    #[must_use]
    pub const fn without(self, causes: Self) -> Self {
        Self(self.0 & !causes.0)
    }

    /// The names of its causes.
    pub fn names(self) -> Vec<&'static str> {
        let own = Self::NAMED.into_iter().filter(|(cause, _)| self.has(*cause));
        own.map(|(_, name)| name).collect()
    }

    /// The command that begins these causes.
    pub fn begin(self) -> j::RecoverySet {
        j::RecoverySet { begins: self.0, ..Message::ZERO }
    }

    /// The command that ends them.
    pub fn end(self) -> j::RecoverySet {
        j::RecoverySet { ends: self.0, ..Message::ZERO }
    }
}

/// When a further partition halts without partition 1: `venue.halt_without_first_partition`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum IsolationRule {
    /// `false`: if it has open orders, and no direct session is connected.
    Unattended,
    /// The key is absent: also if a routed session has open orders. Since rules 22.
    RoutedOrders,
    /// `true`.
    Always,
}

/// The null value of a `Boolean`.
const ABSENT: BooleanCode = BooleanCode(u8::MAX);

impl IsolationRule {
    /// The rule for a value of the key.
    pub const fn of_key(halts: Option<bool>) -> Self {
        match halts {
            Some(false) => Self::Unattended,
            None => Self::RoutedOrders,
            Some(true) => Self::Always,
        }
    }

    /// The command that sets it.
    pub fn define(self) -> j::IsolationDefine {
        let halts_direct_sessions = match self {
            Self::Unattended => Boolean::False.into(),
            Self::RoutedOrders => ABSENT,
            Self::Always => Boolean::True.into(),
        };
        j::IsolationDefine { halts_direct_sessions, ..Message::ZERO }
    }

    pub(crate) fn of_command(define: &j::IsolationDefine, rules: Rules) -> Self {
        match define.halts_direct_sessions.known() {
            Some(Boolean::True) => Self::Always,
            None if rules.protects_routed_orders() => Self::RoutedOrders,
            _ => Self::Unattended,
        }
    }
}

/// The last start on a log that may have lost commands.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct PossibleLoss {
    /// When the venue resumed.
    pub resumed_at: u64,
    /// The sequence of the skip. The lost commands came just before it.
    pub seq: u64,
}

/// The call phase that must precede an instrument's next uncross.
#[derive(Clone, Copy)]
pub(crate) struct ReopeningCall {
    pub(crate) phase: Phase,
    /// The call does not end before this time.
    pub(crate) ends: u64,
    /// The operator has halted the instrument, and so can close it without the call.
    pub(crate) is_halted: bool,
}

pub(crate) struct Recovery {
    pub(crate) causes: Causes,
    pub(crate) outage_ms: u32,
    pub(crate) reopen_ms: u32,
    pub(crate) isolation: IsolationRule,
    /// No timer fires, although the time advances.
    pub(crate) holds_timers: bool,
    pub(crate) calls: BTreeMap<InstrumentIndex, ReopeningCall>,
    /// The last end of a trading day. Since rules 23.
    pub(crate) day_began: u64,
}

impl Default for Recovery {
    fn default() -> Self {
        Self {
            causes: Causes::NONE,
            outage_ms: OUTAGE_MS_DEFAULT,
            reopen_ms: 0,
            isolation: IsolationRule::Unattended,
            holds_timers: false,
            calls: BTreeMap::new(),
            day_began: 0,
        }
    }
}

impl Recovery {
    pub(crate) fn is_active(&self) -> bool {
        self.causes != Causes::NONE
    }

    pub(crate) fn outage_ns(&self) -> u64 {
        u64::from(self.outage_ms) * NS_PER_MS
    }

    pub(crate) fn reopen_ns(&self) -> u64 {
        u64::from(self.reopen_ms) * NS_PER_MS
    }

    pub(crate) fn call_ns(&self) -> u64 {
        if self.reopen_ms == 0 { CALL_NS_DEFAULT } else { self.reopen_ns() }
    }

    /// The phase that an instrument is in instead of its scheduled one.
    pub(crate) fn phase_for(&self, instrument: InstrumentIndex, scheduled: Phase) -> Phase {
        let phase = match (self.calls.get(&instrument), scheduled) {
            (Some(call), Phase::Continuous | Phase::Closed) => call.phase,
            _ => scheduled,
        };
        if self.is_active() && phase != Phase::Closed { Phase::Halted } else { phase }
    }

    pub(crate) fn save(&self, w: &mut Writer<'_>) {
        let Self { causes, outage_ms, reopen_ms, isolation: _, holds_timers, calls, day_began: _ } =
            self;
        w.u8(causes.0);
        w.u32(*outage_ms);
        w.u32(*reopen_ms);
        w.flag(*holds_timers);
        w.count(calls.len());
        for (instrument, call) in calls {
            w.u32(instrument.0);
            w.u8(call.phase.code());
            w.u64(call.ends);
            w.flag(call.is_halted);
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, instruments: usize) -> Result<Self, SnapshotError> {
        let mut recovery = Self {
            causes: Causes(r.u8()?),
            outage_ms: r.u32()?,
            reopen_ms: r.u32()?,
            isolation: IsolationRule::Unattended,
            holds_timers: r.flag()?,
            calls: BTreeMap::new(),
            day_began: 0,
        };
        for _ in 0..r.u32()? {
            let index = r.u32()?;
            let instrument = InstrumentIndex(r.index(index, instruments)?);
            let phase = PhaseCode(r.u8()?).known().filter(|phase| is_call(*phase));
            let call =
                ReopeningCall { phase: r.known(phase)?, ends: r.u64()?, is_halted: r.flag()? };
            recovery.calls.insert(instrument, call);
        }
        Ok(recovery)
    }
}

/// Why this partition takes only cancels now.
#[inline]
pub fn causes_of(engine: &Engine) -> Causes {
    engine.recovery.causes
}

/// The value of `venue.reopen_ms` that is in effect.
pub fn reopen_ms_of(engine: &Engine) -> u32 {
    engine.recovery.reopen_ms
}

/// The rule for an absence of partition 1 that is in effect.
pub fn isolation_rule_of(engine: &Engine) -> IsolationRule {
    engine.recovery.isolation
}

/// Whether an instrument (number minus 1) is in a reopening call, or will be.
pub fn has_reopening_call(engine: &Engine, instrument: usize) -> bool {
    engine.recovery.calls.contains_key(&InstrumentIndex(instrument as u32))
}
