//! Decides when a further partition stops trading because partition 1 is absent.
//!
//! Routed members then cannot cancel, and direct ones can. [`IsolationRule`] says whose orders
//! count. Called by `outages.rs`.

use crate::state::engine::Engine;
use crate::state::recovery::{Causes, IsolationRule};
use sbe_schemas::units::NS_PER_MS;

/// Interval at which the sessions are searched for a connected one.
const SEARCH_INTERVAL_NS: u64 = 100 * NS_PER_MS;

/// One absence of partition 1.
#[derive(Default)]
pub(super) struct Isolation {
    /// The number of the `LinkState` with which it began.
    link_state: Option<u64>,
    /// When it began, or when a direct session was last seen.
    since: u64,
    next_search: u64,
    /// It has had its recovery, which the operator may have ended.
    has_halted: bool,
}

impl Isolation {
    /// Whether the cause `ISOLATED` begins now.
    pub(super) fn begins(&mut self, engine: &Engine, now: u64, slack_ns: u64) -> bool {
        if !engine.partitions.lacks_first() || !engine.rules.shares_recovery() {
            return false;
        }
        let link_state = Some(engine.partitions.links[0].last_state);
        if self.link_state != link_state {
            *self = Self { link_state, since: now, ..Self::default() };
        }
        self.has_halted |= engine.recovery.causes.has(Causes::ISOLATED);
        if self.has_halted || now < self.next_search {
            return false;
        }
        self.next_search = now + SEARCH_INTERVAL_NS;
        let may_trade_alone = !halts_direct_sessions(engine)
            && (engine.open_orders() == 0 || engine.has_connected_trader());
        if may_trade_alone {
            self.since = now;
        }
        now >= self.since + engine.recovery.outage_ns() + slack_ns
    }

    /// Whether that cause follows a vain wait for the link at once, so that nothing trades between.
    pub(super) fn follows_start(&self, engine: &Engine) -> bool {
        !self.has_halted
            && !engine.recovery.causes.has(Causes::ISOLATED)
            && halts_direct_sessions(engine)
    }
}

fn halts_direct_sessions(engine: &Engine) -> bool {
    match engine.recovery.isolation {
        IsolationRule::Unattended => false,
        IsolationRule::RoutedOrders => engine.has_routed_orders(),
        IsolationRule::Always => true,
    }
}
