//! What a fleet does as the guest of a running server: it checks that nobody's orders are in its way,
//! and cancels its own when it leaves.

use super::fleet::Fleet;
use super::seat::{Event, Request, Seat};
use super::speaker::State;
use crate::workload::mix::{Act, ActKind};
use anyhow::{Context, bail, ensure};
use sbe_schemas::units::NS_PER_S;
use std::collections::BTreeMap;
use std::time::Duration;

/// Outstanding cancels of a session.
const DEPTH: u64 = 64;
/// A server that is silent for so long has stopped.
const SILENCE_NS: u64 = 3 * NS_PER_S;
const RESPONSE_TIMEOUT_NS: u64 = 10 * NS_PER_S;
/// Rejected cancels are sent again after this time, as a rate limit requires.
const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// Attempts in a row that cancel nothing.
const FUTILE_ATTEMPTS_MAX: u32 = 10;

impl Fleet {
    /// Enters each order as post-only, and cancels it. So an order at that price would meet nobody.
    ///
    /// # Errors
    /// One is rejected.
    pub(crate) fn check_clear(&mut self, orders: impl Iterator<Item = Act>) -> anyhow::Result<()> {
        if !self.roster.identities[0].is_post_only {
            return Ok(());
        }
        for act in orders {
            let order = self.seats[0].next_number();
            self.ask(act, order).context("cannot check that the book is clear at these prices")?;
            self.ask(Act { kind: ActKind::Cancel, ..act }, order)?;
        }
        Ok(())
    }

    fn ask(&mut self, act: Act, order: u64) -> anyhow::Result<()> {
        let now = self.now();
        let number = self.seats[0].next_number();
        self.seats[0].send(Request::at(now, number, act, order));
        self.flush(0);
        while self.seats[0].events.is_empty() {
            ensure!(self.now() < now + RESPONSE_TIMEOUT_NS, "a request got no response");
            self.exchange(now + RESPONSE_TIMEOUT_NS)?;
        }
        for event in self.seats[0].events.drain(..) {
            match event {
                Event::Response { .. } => {}
                Event::Fill { .. } => bail!("an order traded"),
                Event::Failure { reason, .. } => bail!(reason),
            }
        }
        Ok(())
    }

    /// Cancels the open orders, and logs out. Returns what is wrong afterwards.
    pub(crate) fn leave(&mut self) -> Option<String> {
        // What cannot be done shows in the orders that are left.
        let _ = self.cancel_open_orders();
        let left: usize = self.seats.iter().map(open_orders).sum();
        let _ = self.log_out();
        (0..self.seats.len()).for_each(|n| self.network.close(n));
        self.seats.clear();
        let remedy = match self.roster.identities[0].cancels_on_disconnect {
            true => "The sessions have requested cancel on disconnect",
            false => "Cancel them at the server",
        };
        (left > 0).then(|| format!("the cancels of {left} orders are not confirmed. {remedy}"))
    }

    fn cancel_open_orders(&mut self) -> anyhow::Result<()> {
        let left = |fleet: &Self| fleet.seats.iter().map(open_orders).sum::<usize>();
        let mut futile_attempts = 0;
        while self.is_guest() && left(self) > 0 && futile_attempts < FUTILE_ATTEMPTS_MAX {
            let before = left(self);
            let is_reachable = self.reconnect().is_ok();
            if !self.cancel_once(DEPTH)? {
                // The server will find the rest in its socket, if it ever goes on.
                return self.cancel_once(u64::MAX).map(drop);
            }
            futile_attempts = if left(self) < before { 0 } else { futile_attempts + 1 };
            ensure!(is_reachable || futile_attempts < 2, "the server is gone");
            if left(self) > 0 {
                std::thread::sleep(RETRY_PAUSE);
            }
        }
        Ok(())
    }

    fn reconnect(&mut self) -> anyhow::Result<()> {
        for n in 0..self.seats.len() {
            if !self.seats[n].is_ready() && open_orders(&self.seats[n]) > 0 {
                self.network.close(n);
                self.connect(n)?;
                self.await_logons(n..n + 1)?;
            }
        }
        Ok(())
    }

    /// Sends a cancel for each open order. A session stops at one that is rejected although its
    /// order stays open. `false`: the server is silent.
    fn cancel_once(&mut self, depth: u64) -> anyhow::Result<bool> {
        let orders_of = |seat: &mut Seat| {
            drop(seat.abandon());
            seat.events.clear();
            seat.open.clone().unwrap_or_default()
        };
        let mut queues: Vec<BTreeMap<u64, Act>> = self.seats.iter_mut().map(orders_of).collect();
        let mut heard = self.now();
        loop {
            let now = self.now();
            for (n, queue) in queues.iter_mut().enumerate() {
                let seat = &mut self.seats[n];
                for event in std::mem::take(&mut seat.events) {
                    heard = now;
                    if let Event::Failure { request, .. } = event
                        && request.is_some_and(|it| is_open(seat, it.order))
                    {
                        queue.clear();
                    }
                }
                while seat.is_ready()
                    && seat.has_room()
                    && seat.in_flight() < depth
                    && let Some((order, act)) = queue.pop_last()
                {
                    let cancel = Act { kind: ActKind::Cancel, ..act };
                    seat.send(Request::at(now, seat.next_number(), cancel, order));
                }
                self.flush(n);
            }
            if self.in_flight() == 0 || now > heard + SILENCE_NS {
                return Ok(self.in_flight() == 0);
            }
            self.exchange(heard + SILENCE_NS)?;
        }
    }

    /// A session with open orders sends no logout, so that cancel on disconnect applies.
    fn log_out(&mut self) -> anyhow::Result<()> {
        for seat in self.seats.iter_mut().filter(|seat| seat.is_ready() && open_orders(seat) == 0) {
            seat.speaker.log_out(&mut seat.line.out)?;
            seat.flush(&mut *self.network);
        }
        let is_leaving =
            |seat: &Seat| seat.broken.is_none() && seat.speaker.state() == State::LoggingOut;
        let until = self.now() + SILENCE_NS;
        while self.now() < until && self.seats.iter().any(is_leaving) {
            self.exchange(until)?;
        }
        Ok(())
    }
}

impl Drop for Fleet {
    /// After an error.
    fn drop(&mut self) {
        if !self.seats.is_empty()
            && let Some(problem) = self.leave()
        {
            eprintln!("portcullis-perf: {problem}");
        }
    }
}

fn open_orders(seat: &Seat) -> usize {
    seat.open.as_ref().map_or(0, BTreeMap::len)
}

fn is_open(seat: &Seat, order: u64) -> bool {
    seat.open.as_ref().is_some_and(|open| open.contains_key(&order))
}
