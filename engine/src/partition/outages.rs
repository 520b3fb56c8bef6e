//! The leader's decisions about recovery: when it begins, and when it ends.
//!
//! An outage is a time in which members could not cancel: the process was down or paused, its log
//! did not commit, or partition 1 was absent (`isolation.rs`).
//!
//! It has no clock and no log: `turn/` gives it the time and appends its commands. A new leader
//! finds the causes in the engine, and starts their times again. `carrier.rs` ends the causes `LINK`
//! and `ISOLATED` when the link has caught up. Next: `state/recovery.rs`.

use super::carrier::LINK_TIMEOUT_NS;
use super::isolation::Isolation;
use crate::log::Rules;
use crate::state::engine::Engine;
use crate::state::partitions::FIRST;
use crate::state::partitions::incarnation::oldest_rules_of_copies;
use crate::state::recovery::{Causes, OUTAGE_MS_MIN};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};

/// A further partition trades without partition 1 if it hears nothing from it for this long.
pub(crate) const LINK_WAIT_NS: u64 = 2 * NS_PER_S;

/// Time to read the requests that have waited in the sockets during a pause.
const DRAIN_NS: u64 = 100 * NS_PER_MS;

/// How a process with a real clock detects outages.
#[derive(Clone, Copy, Debug, Default)]
pub struct OutagePolicy {
    /// `serve --halted`, or a log that was restored.
    pub starts_halted: bool,
    /// The timeline of the log, if it may have lost commands whose reports were sent.
    pub shortened_timeline: Option<u32>,
    /// Added to the timeouts of a running process, as it is to that of the link.
    pub slack_ns: u64,
}

/// The log at the beginning of a turn.
#[derive(Clone, Copy)]
pub(super) struct LogProgress {
    pub(super) applied_batches: u64,
    pub(super) awaits_commit: bool,
}

#[derive(Default)]
pub(super) struct OutageWatch {
    /// `None`: a gap in time is no outage, as with a simulated clock.
    pub(super) policy: Option<OutagePolicy>,
    /// The last turn in which the log had committed something, or had nothing to commit. `None`: the
    /// partition does not serve clients yet.
    last_progress: Option<u64>,
    /// The batches that were applied by then.
    batches: u64,
    /// The causes that the silence since then has begun.
    begun: Causes,
    /// The silence has outlasted the timeout of links.
    pub(super) has_lost_links: bool,
    isolation: Isolation,
    /// Since when the recovery waits for partition 1.
    unlinked_since: Option<u64>,
    /// Since when members can cancel.
    reachable_since: Option<u64>,
    /// [`DRAIN_NS`] after a pause, and 0 after a start.
    drain_ns: u64,
}

impl OutageWatch {
    /// The causes with which a term begins. `leader_contact`: when the previous leader was last
    /// heard.
    pub(super) fn on_election(
        &mut self,
        engine: &Engine,
        leader_contact: Option<u64>,
        now: u64,
    ) -> Causes {
        *self = Self { policy: self.policy, ..Self::default() };
        let Some(policy) = &mut self.policy else { return Causes::NONE };
        let starts_halted = std::mem::take(&mut policy.starts_halted);
        let has_orders = awaits_cancels(engine);
        match leader_contact {
            Some(contact) => {
                let silence_ns = now.saturating_sub(contact + policy.slack_ns);
                let is_outage = has_orders && silence_ns >= engine.recovery.outage_ns();
                causes_after(
                    engine,
                    Silence { is_outage, has_unlinked: silence_ns > LINK_TIMEOUT_NS },
                )
            }
            None => {
                let silence_ns = now.saturating_sub(engine.now());
                let is_outage = has_orders && silence_ns >= engine.recovery.outage_ns();
                let causes = causes_after(engine, Silence { is_outage, has_unlinked: true });
                if starts_halted { causes.with(Causes::OPERATOR) } else { causes }
            }
        }
    }

    /// The command with which the first term on a shortened log begins.
    pub(super) fn take_ids_skip(&mut self, rules: Rules, now: u64) -> Option<j::IdsSkip> {
        if !rules.skips_lost_ids() {
            return None;
        }
        let timeline = self.policy.as_mut()?.shortened_timeline.take()?;
        Some(j::IdsSkip { resumes_at: now.into(), timeline: timeline.into(), ..Message::ZERO })
    }

    /// The ports are open, and turns follow each other from now on.
    pub(super) fn begin_serving(&mut self, now: u64) {
        *self = Self { policy: self.policy, last_progress: Some(now), ..Self::default() };
    }

    pub(super) fn note_first_partition_contact(&mut self) {
        self.unlinked_since = None;
    }

    /// The causes that begin now, after a pause of this process or during a stall of its log.
    #[inline]
    pub(super) fn on_turn(&mut self, engine: &Engine, log: LogProgress, now: u64) -> Causes {
        let Some(last_progress) = self.last_progress else { return Causes::NONE };
        let silence_ns = now.saturating_sub(last_progress);
        let is_short = silence_ns < u64::from(OUTAGE_MS_MIN) * NS_PER_MS;
        let causes = if is_short { Causes::NONE } else { self.on_silence(engine, silence_ns) };
        if !log.awaits_commit || log.applied_batches != self.batches {
            self.last_progress = Some(now);
            self.batches = log.applied_batches;
            self.begun = Causes::NONE;
        }
        causes
    }

    #[cold]
    fn on_silence(&mut self, engine: &Engine, silence_ns: u64) -> Causes {
        let Some(policy) = self.policy else { return Causes::NONE };
        let silence_ns = silence_ns.saturating_sub(policy.slack_ns);
        let has_unlinked = silence_ns > LINK_TIMEOUT_NS;
        self.has_lost_links |= has_unlinked;
        // An order that has waited in a socket must not trade in another partition either.
        let has_orders = engine.open_orders() != 0 || may_have_routed_orders(engine);
        let is_outage = has_orders && silence_ns >= engine.recovery.outage_ns();
        let causes = causes_after(engine, Silence { is_outage, has_unlinked }).without(self.begun);
        self.begun = self.begun.with(causes);
        if causes != Causes::NONE {
            self.unlinked_since = None;
            self.reachable_since = None;
            self.drain_ns = DRAIN_NS;
        }
        causes
    }

    pub(super) fn outage_ends(&self, engine: &Engine) -> Option<u64> {
        let reopen_ns = if awaits_cancels(engine) { engine.recovery.reopen_ns() } else { 0 };
        Some(self.reachable_since? + reopen_ns + self.drain_ns)
    }

    /// The next change of the causes. The engine must have applied all earlier ones.
    pub(super) fn decide(&mut self, engine: &Engine, now: u64) -> Option<j::RecoverySet> {
        let recovery = &engine.recovery;
        let partitions = &engine.partitions;
        if recovery.causes.has(Causes::QUEUE) {
            if !partitions.is_congested() {
                return Some(Causes::QUEUE.end());
            }
        } else if partitions.is_queue_full() && engine.rules.has_recovery() {
            return Some(Causes::QUEUE.begin());
        }
        if let Some(policy) = self.policy
            && self.last_progress.is_some()
            && self.isolation.begins(engine, now, policy.slack_ns)
        {
            return Some(Causes::ISOLATED.begin());
        }
        if recovery.causes.has(Causes::LINK) {
            if partitions.links.iter().any(|link| link.is_up) {
                self.unlinked_since = None;
            }
            let timeout_ns = LINK_WAIT_NS + self.policy.map_or(0, |policy| policy.slack_ns);
            let is_over = now >= *self.unlinked_since.get_or_insert(now) + timeout_ns;
            if is_over && self.isolation.follows_start(engine) {
                return Some(Causes::ISOLATED.begin());
            }
            return is_over.then(|| Causes::LINK.end());
        }
        if recovery.causes.has(Causes::ISOLATED) && partitions.lacks_first() {
            // The time for cancels begins when partition 1 is back.
            self.reachable_since = None;
            let owes_time = engine.rules.protects_routed_orders()
                && recovery.reopen_ms != 0
                && engine.open_orders() != 0;
            let begins = owes_time && !recovery.causes.has(Causes::OUTAGE);
            return begins.then(|| Causes::OUTAGE.begin());
        }
        if recovery.causes.has(Causes::OUTAGE) {
            self.reachable_since.get_or_insert(now);
            let is_over = self.outage_ends(engine).is_some_and(|ends| now >= ends);
            return is_over.then(|| Causes::OUTAGE.end());
        }
        None
    }
}

/// A time in which this partition has committed nothing.
#[derive(Clone, Copy)]
struct Silence {
    /// It was too long for the orders that are open.
    is_outage: bool,
    /// Partition 1 may have queued cancels meanwhile.
    has_unlinked: bool,
}

fn causes_after(engine: &Engine, Silence { is_outage, has_unlinked }: Silence) -> Causes {
    let awaits_link = has_unlinked && engine.partitions.number != FIRST;
    match (awaits_link, is_outage) {
        (true, true) => Causes::LINK.with(Causes::OUTAGE),
        (true, false) => Causes::LINK,
        (false, true) => Causes::OUTAGE,
        (false, false) => Causes::NONE,
    }
}

/// Whether members need time to cancel. Each partition gives them that for its own orders, except
/// that one under earlier rules relies on partition 1.
fn awaits_cancels(engine: &Engine) -> bool {
    engine.open_orders() != 0
        || may_have_routed_orders(engine)
            && !oldest_rules_of_copies(engine).protects_routed_orders()
}

/// Partition 1 does not know the orders of the others, and members cancel those through it.
fn may_have_routed_orders(engine: &Engine) -> bool {
    engine.partitions.number == FIRST
        && engine.recovery.reopen_ms != 0
        && engine.partitions.links.iter().any(|link| link.received.count != 0)
}
