//! Checks from the venue's reports that a market did the work that it claims: every trade
//! is between two different sessions, and the book stays full and bounded. It does not rely on what
//! `market.rs` intended. Any reject ends a run.

use anyhow::{Context, bail, ensure};
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// How far the open orders may be from their target. Reports of different sessions overtake each
/// other, and makers replace their quotes a little later.
const TOLERANCE_PERCENT: u64 = 15;

/// One side of a trade.
#[derive(Clone, Copy, Debug)]
pub(super) struct Party {
    pub(super) session: usize,
    pub(super) is_taker: bool,
}

/// What the venue has reported during a run, including its warm-up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Work {
    pub(crate) trades: u64,
    pub(crate) open_orders_min: u64,
    pub(crate) open_orders_max: u64,
}

/// A report that concerns the audit.
#[derive(Clone, Copy)]
pub(super) enum Reported {
    Accepted,
    Cancelled,
    Filled { trade: Option<u64>, party: Party },
}

/// The audit, for any thread.
#[derive(Clone)]
pub(super) struct SharedAudit(Arc<Mutex<Audit>>);

impl SharedAudit {
    pub(super) fn new(audit: Audit) -> Self {
        Self(Arc::new(Mutex::new(audit)))
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Audit> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn take(&self, reports: &[Reported]) -> anyhow::Result<()> {
        let mut audit = self.lock();
        for report in reports {
            match *report {
                Reported::Accepted => audit.on_order_accepted(),
                Reported::Cancelled => audit.on_order_removed()?,
                Reported::Filled { trade, party } => {
                    let problem = "a fill has neither SecondaryExecID (527) nor TrdMatchID (880), which this mix needs";
                    audit.on_fill(trade.context(problem)?, party)?;
                }
            }
        }
        Ok(())
    }
}

pub(super) struct Audit {
    target: u64,
    tolerance: u64,
    open_orders: u64,
    work: Work,
    /// By trade ID, the side that was reported first.
    unpaired: HashMap<u64, Party>,
}

impl Audit {
    pub(super) fn new(target: u64, sessions: usize) -> Self {
        // Each session alternates between an order and a cancel.
        let tolerance = target * TOLERANCE_PERCENT / 100 + sessions as u64;
        Self { target, tolerance, open_orders: 0, work: Work::default(), unpaired: HashMap::new() }
    }

    pub(super) fn begin_run(&mut self) {
        let open = self.open_orders;
        self.work = Work { trades: 0, open_orders_min: open, open_orders_max: open };
    }

    fn on_order_accepted(&mut self) {
        self.open_orders += 1;
        self.work.open_orders_max = self.work.open_orders_max.max(self.open_orders);
    }

    fn on_order_removed(&mut self) -> anyhow::Result<()> {
        ensure!(self.open_orders > 0, "the venue has removed more orders than it has accepted");
        self.open_orders -= 1;
        self.work.open_orders_min = self.work.open_orders_min.min(self.open_orders);
        Ok(())
    }

    fn on_fill(&mut self, trade: u64, party: Party) -> anyhow::Result<()> {
        if !party.is_taker {
            self.on_order_removed()?;
        }
        match self.unpaired.entry(trade) {
            Entry::Vacant(first) => _ = first.insert(party),
            Entry::Occupied(first) => {
                let other = first.remove();
                ensure!(
                    other.session != party.session,
                    "session {} has traded with itself in trade {trade}",
                    party.session + 1
                );
                ensure!(other.is_taker != party.is_taker, "trade {trade} lacks a maker or a taker");
                self.work.trades += 1;
            }
        }
        Ok(())
    }

    pub(super) fn awaits_fills(&self) -> bool {
        !self.unpaired.is_empty()
    }

    /// Ends a run in which every request got its response.
    ///
    /// # Errors
    /// The run did other work than it claims.
    pub(super) fn verify(&self) -> anyhow::Result<Work> {
        if let Some(trade) = self.unpaired.keys().min() {
            bail!(
                "only one side of trade {trade} was reported\n  fix: use an instrument that nobody \
                 else trades"
            );
        }
        let Work { open_orders_min: min, open_orders_max: max, .. } = self.work;
        let target = self.target;
        ensure!(
            min + self.tolerance >= target,
            "the book has shrunk from {target} to {min} orders"
        );
        ensure!(max <= target + self.tolerance, "the book has grown from {target} to {max} orders");
        Ok(self.work)
    }

    /// Compares with the venue's own count, while nothing is in flight.
    pub(super) fn verify_open_orders(&self, counted: u64) -> anyhow::Result<()> {
        let reported = self.open_orders;
        ensure!(
            counted == reported,
            "the venue has {counted} open orders, but reported {reported}"
        );
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn full() -> Audit {
        let mut audit = Audit::new(1000, 2);
        (0..1000).for_each(|_| audit.on_order_accepted());
        audit.begin_run();
        audit
    }

    fn maker(session: usize) -> Party {
        Party { session, is_taker: false }
    }

    fn taker(session: usize) -> Party {
        Party { session, is_taker: true }
    }

    #[track_caller]
    fn fails<T: std::fmt::Debug>(result: anyhow::Result<T>, reason: &str) {
        let error = result.unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
    }

    #[test]
    fn trades_between_two_sessions_pass_in_either_order() {
        let mut audit = full();
        audit.on_order_accepted();
        for (trade, party) in [(1, maker(0)), (2, taker(1)), (1, taker(1)), (2, maker(0))] {
            audit.on_fill(trade, party).unwrap();
        }
        let work = Work { trades: 2, open_orders_min: 999, open_orders_max: 1001 };
        assert_eq!(audit.verify().unwrap(), work);
        audit.verify_open_orders(999).unwrap();
    }

    #[test]
    fn a_trade_of_a_session_with_itself_fails() {
        let mut audit = full();
        audit.on_fill(7, maker(1)).unwrap();
        fails(audit.on_fill(7, taker(1)), "session 2 has traded with itself");
    }

    #[test]
    fn a_trade_without_a_maker_fails() {
        let mut audit = full();
        audit.on_fill(7, taker(1)).unwrap();
        assert!(audit.awaits_fills());
        fails(audit.verify(), "only one side of trade 7");
        fails(audit.on_fill(7, taker(3)), "lacks a maker");
    }

    #[test]
    fn a_book_that_drains_fails_although_it_fills_again() {
        let mut audit = full();
        (0..152).for_each(|_| audit.on_order_removed().unwrap());
        audit.verify().unwrap();
        audit.on_order_removed().unwrap();
        (0..153).for_each(|_| audit.on_order_accepted());
        fails(audit.verify(), "shrunk from 1000 to 847");
    }

    #[test]
    fn a_book_that_was_never_filled_fails() {
        let mut audit = Audit::new(1000, 2);
        audit.begin_run();
        fails(audit.verify(), "shrunk from 1000 to 0");
        fails(audit.on_order_removed(), "removed more orders");
    }

    #[test]
    fn a_book_that_grows_fails() {
        let mut audit = full();
        (0..152).for_each(|_| audit.on_order_accepted());
        audit.verify().unwrap();
        audit.on_order_accepted();
        fails(audit.verify(), "grown from 1000 to 1153");
    }

    #[test]
    fn a_venue_that_acknowledges_orders_without_keeping_them_fails() {
        fails(full().verify_open_orders(0), "has 0 open orders, but reported 1000");
    }
}
