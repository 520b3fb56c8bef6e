//! A request after a pause of the program, during which the venue may have closed the connection.
//!
//! A write to such a connection succeeds, so the request would wait for a poll that may never come.
//! The flush therefore checks the connection, and lasts until a new one has the request. If no host
//! accepts a logon, the request stays queued like any other that a connection has lost.

use super::Client;
use super::search::TICK_NS;
use crate::network::Network;
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::time::Duration;

/// A program that polls more often never pays for the check.
const PAUSE_NS: u64 = 50 * NS_PER_MS;
const RESUMPTION_NS_MAX: u64 = 2 * NS_PER_S;

/// What the client knows of the program's pauses, in steady time.
pub(super) struct Pauses {
    turned_at: u64,
    /// The program has missed a keep-alive, and no request has resumed the session since.
    has_hung: bool,
    /// The start of the last resumption.
    resumed_at: Option<u64>,
    /// A request has found the connection closed. Others are accepted until the program polls that.
    pub(super) hides_disconnect: bool,
}

impl Pauses {
    pub(super) fn new(now_ns: u64) -> Self {
        Self { turned_at: now_ns, has_hung: false, resumed_at: None, hides_disconnect: false }
    }

    pub(super) fn on_turn(&mut self, now_ns: u64, keepalive_ns: u64) {
        self.has_hung |= now_ns > self.turned_at + keepalive_ns;
        self.turned_at = now_ns;
    }
}

impl<N: Network> Client<N> {
    /// A request was queued without a connection. A program that polls on time does not wait.
    pub(super) fn resume_search(&mut self) {
        let now_ns = self.network.steady_ns();
        let has_hung = std::mem::take(&mut self.pauses.has_hung);
        if (has_hung || now_ns > self.pauses.turned_at + PAUSE_NS)
            && self.network.may_wait()
            && let Some(search) = &mut self.search
        {
            search.forget_failures();
            self.pauses.resumed_at = Some(now_ns);
        }
    }

    /// Called after a write, so that it delays no request.
    pub(super) fn check_after_pause(&mut self, now_ns: u64) {
        let Some(established) = &mut self.established else { return };
        if now_ns < established.connection.checked_at + PAUSE_NS || self.search.is_some() {
            return;
        }
        established.connection.checked_at = now_ns;
        if self.network.has_closed_connection() {
            established.may_have_input = true;
            self.pauses.resumed_at = Some(now_ns);
            self.pauses.hides_disconnect = true;
        }
    }

    pub(super) fn is_resuming(&self) -> bool {
        let Some(found_at) = self.pauses.resumed_at else { return false };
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
