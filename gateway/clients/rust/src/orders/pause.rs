//! A request after a pause of the program, during which the venue may have closed the connection.
//!
//! A write to such a connection succeeds, so the request would wait for a poll that may never come.
//! The flush therefore checks the connection, and lasts until a new one has the request. If no host
//! accepts a logon, the request stays queued like any other that a connection has lost.

use super::Client;
use super::search::TICK_NS;
use crate::network::Network;
use sbe_schemas::internal::{NS_PER_MS, NS_PER_S};
use std::time::Duration;

/// A program that polls more often never pays for the check.
const PAUSE_NS: u64 = 50 * NS_PER_MS;
const RESUMPTION_NS_MAX: u64 = 2 * NS_PER_S;

impl<N: Network> Client<N> {
    /// Called after a write, so that it delays no request.
    pub(super) fn check_after_pause(&mut self, now_ns: u64) {
        let Some(established) = &mut self.established else { return };
        if now_ns < established.connection.checked_at + PAUSE_NS || self.search.is_some() {
            return;
        }
        established.connection.checked_at = now_ns;
        if self.network.has_closed_connection() {
            established.may_have_input = true;
            self.found_closed_at = Some(now_ns);
        }
    }

    pub(super) fn is_resuming(&self) -> bool {
        let Some(found_at) = self.found_closed_at else { return false };
        if self.network.steady_ns() > found_at + RESUMPTION_NS_MAX {
            return false;
        }
        match &self.established {
            Some(established) => {
                established.logged_on_at < found_at
                    || established.reads_previous
                    || !established.connection.session.is_caught_up()
            }
            None => self.search.as_ref().is_some_and(|search| !search.has_failed_everywhere()),
        }
    }

    pub(super) fn await_resumption(&mut self) {
        while self.is_resuming()
            && self.network.may_wait()
            && self.network.wait(self.next_turn().min(Duration::from_nanos(TICK_NS))).is_ok()
        {
            self.turn();
        }
    }
}
