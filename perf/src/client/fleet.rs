//! A fleet: many sessions, served by one thread that waits for all of them at once.
//!
//! The thread never waits for a single peer: bytes that the network does not accept count as
//! back-pressure. Next: `seat.rs` for one session, and `guest.rs` for how they all leave.

use super::bypass::Bypass;
use super::line::{Line, READ_BYTES, Traffic};
use super::network::Network;
use super::seat::Seat;
use super::sockets::Sockets;
use super::speaker::{Identity, Speaker, State};
use super::target::Server;
use super::{Protocol, fix, interrupt, sbe};
use anyhow::{bail, ensure};
use sbe_schemas::units::{NS_PER_MS, NS_PER_S};
use std::ops::Range;
use std::time::Duration;
use sys::threads::clock::monotonic_ns;

/// Outstanding logons: each costs the venue a password check.
const LOGONS_MAX: usize = 32;
/// For the next response to a logon.
const LOGON_TIMEOUT_NS: u64 = 20 * NS_PER_S;
/// A server needs a moment to notice that a connection has ended.
const RETRY_PAUSE: Duration = Duration::from_millis(200);
/// The longest sleep, which bounds how late a stop is noticed.
const TICK_NS: u64 = 250 * NS_PER_MS;
const KEEP_ALIVE_NS: u64 = 5 * NS_PER_S;
/// How long before a deadline [`Waiting::Yield`] stops sleeping.
const YIELD_NS: u64 = 200_000;
/// A longer time between two readings of the clock is a pause of the thread.
const PAUSE_NS: u64 = 15_000;
/// The requests that queued during a pause delay others for about this long.
const AFTER_PAUSE_NS: u64 = 200_000;
const WITHOUT_CANCEL_ON_DISCONNECT: &str = "warning: the server rejects cancel on disconnect, so orders stay open if this program is killed";

/// How the thread waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Waiting {
    Sleep,
    /// Polls shortly before a deadline, and yields between polls. A timer and a wakeup for each
    /// request would cost more than the request, and pure spinning would starve a shadow engine on
    /// the same core.
    Yield,
    Spin,
}

/// The sessions of a fleet.
#[derive(Clone)]
pub(crate) struct Roster {
    pub(crate) identities: Vec<Identity>,
    pub(crate) speaker: fn(Identity) -> Box<dyn Speaker>,
}

impl Roster {
    pub(crate) fn new(protocol: Protocol, identities: Vec<Identity>) -> Self {
        let speaker: fn(Identity) -> Box<dyn Speaker> = match protocol {
            Protocol::Fix => |identity| Box::new(fix::Client::new(identity)),
            Protocol::Sbe => |identity| Box::new(sbe::Client::new(identity)),
        };
        Self { identities, speaker }
    }
}

pub(crate) struct Fleet {
    pub(super) network: Box<dyn Network>,
    server: Server,
    pub(super) roster: Roster,
    waiting: Waiting,
    pub(crate) seats: Vec<Seat>,
    /// Seats with news since the last [`Fleet::sleep`].
    pub(crate) woken: Vec<usize>,
    buffer: Vec<u8>,
    tick_due: u64,
    keep_alive_due: u64,
    last_reading: u64,
    /// No pause has affected the requests that were due from then on.
    undisturbed_from: u64,
}

impl Fleet {
    /// A fleet whose sessions are not logged on yet.
    ///
    /// # Errors
    /// Errors of the operating system.
    pub(crate) fn new(
        server: &Server,
        roster: Roster,
        waiting: Waiting,
        sockets: Sockets,
    ) -> anyhow::Result<Self> {
        let (network, waiting): (Box<dyn Network>, _) = match server.is_bypassed {
            true => (Box::new(Bypass::new(roster.identities.len().try_into()?)?), Waiting::Spin),
            false => (Box::new(sockets), waiting),
        };
        Ok(Self {
            network,
            server: server.clone(),
            roster,
            waiting,
            seats: Vec::new(),
            woken: Vec::new(),
            buffer: vec![0; READ_BYTES],
            tick_due: 0,
            keep_alive_due: 0,
            last_reading: 0,
            undisturbed_from: 0,
        })
    }

    pub(super) fn is_guest(&self) -> bool {
        self.server.is_running
    }

    /// Logs on sessions until `wanted` are logged on.
    ///
    /// # Errors
    /// A connection or a logon is rejected, or gets no response.
    pub(crate) fn log_on(&mut self, wanted: usize) -> anyhow::Result<()> {
        if self.seats.is_empty() && wanted > 0 && self.roster.identities[0].cancels_on_disconnect {
            self.connect(0)?;
            // FIX has no standard tag for cancel on disconnect, and a strict server rejects ours.
            if self.await_logons(0..1).is_err() {
                self.network.close(0);
                self.seats.clear();
                self.roster.identities.iter_mut().for_each(|it| it.cancels_on_disconnect = false);
                std::thread::sleep(RETRY_PAUSE);
                self.log_on(1)?;
                eprintln!("{WITHOUT_CANCEL_ON_DISCONNECT}");
            }
        }
        while self.seats.len() < wanted {
            ensure!(!interrupt::is_requested(), "interrupted");
            let next = self.seats.len()..wanted.min(self.seats.len() + LOGONS_MAX);
            next.clone().try_for_each(|n| self.connect(n))?;
            self.await_logons(next)?;
        }
        Ok(())
    }

    /// Opens the connection of a new or a broken seat, and sends its logon.
    pub(super) fn connect(&mut self, n: usize) -> anyhow::Result<()> {
        let identity = self.roster.identities[n].clone();
        let name = identity.session.clone();
        let mut speaker = (self.roster.speaker)(identity);
        let mut line = Line::connect(&mut *self.network, n, &self.server)?;
        speaker.log_on(&mut line.out)?;
        match self.seats.get_mut(n) {
            Some(seat) => {
                seat.speaker = speaker;
                seat.line = line;
                seat.broken = None;
            }
            None => self.seats.push(Seat::new(name, speaker, line, self.server.is_running)),
        }
        self.flush(n);
        Ok(())
    }

    pub(super) fn await_logons(&mut self, seats: Range<usize>) -> anyhow::Result<()> {
        for n in seats {
            let until = monotonic_ns() + LOGON_TIMEOUT_NS;
            while !self.seats[n].is_ready() {
                let Seat { name, broken, .. } = &self.seats[n];
                let silence = (monotonic_ns() >= until).then_some("no response");
                if let Some(reason) = broken.as_deref().or(silence) {
                    bail!(
                        "the server rejects the Logon of {name}: {reason}\n  fix: check --session, \
                         --password, --comp-id and --tls, both clocks, and whether the session is \
                         logged on already"
                    );
                }
                ensure!(!interrupt::is_requested() || self.seats[n].has_orders(), "interrupted");
                self.exchange(until)?;
            }
        }
        Ok(())
    }

    /// Reads the monotonic clock, and notices whether the thread was paused.
    pub(crate) fn now(&mut self) -> u64 {
        let now = monotonic_ns();
        if now - self.last_reading > PAUSE_NS {
            self.undisturbed_from = now + AFTER_PAUSE_NS;
        }
        self.last_reading = now;
        now
    }

    /// Whether the thread has polled without a pause since shortly before this time.
    pub(crate) fn has_run_since(&self, time: u64) -> bool {
        self.waiting != Waiting::Sleep && time >= self.undisturbed_from
    }

    /// Sleeps until a seat has news, or at most until the given time; then see [`Fleet::woken`].
    ///
    /// # Errors
    /// Errors of the operating system.
    pub(crate) fn sleep(&mut self, until: u64) -> std::io::Result<()> {
        let now = self.now();
        if now >= self.tick_due {
            self.tick(now);
        }
        let early = if self.waiting == Waiting::Yield { YIELD_NS } else { 0 };
        let alarm = until.saturating_sub(early).min(self.tick_due);
        let sleeps = self.waiting != Waiting::Spin && alarm > now;
        self.woken.clear();
        self.network.wait(sleeps.then_some(alarm), &mut self.woken)?;
        if sleeps {
            self.last_reading = monotonic_ns();
            self.undisturbed_from = self.undisturbed_from.max(self.last_reading);
        } else if self.waiting == Waiting::Yield && self.woken.is_empty() && now < until {
            std::thread::yield_now();
        }
        Ok(())
    }

    fn tick(&mut self, now: u64) {
        self.tick_due = now + TICK_NS;
        if now < self.keep_alive_due {
            return;
        }
        self.keep_alive_due = now + KEEP_ALIVE_NS;
        for seat in self.seats.iter_mut().filter(|seat| seat.speaker.state() == State::Ready) {
            let written = seat.speaker.keep_alive(&mut seat.line.out);
            seat.check(written);
            seat.flush(&mut *self.network);
        }
    }

    /// Sleeps once, and serves the seats that have news. They keep their events.
    pub(crate) fn exchange(&mut self, until: u64) -> std::io::Result<()> {
        self.sleep(until)?;
        for at in 0..self.woken.len() {
            self.receive(self.woken[at]);
            self.flush(self.woken[at]);
        }
        Ok(())
    }

    pub(crate) fn receive(&mut self, n: usize) {
        self.seats[n].receive(&mut *self.network, &mut self.buffer);
    }

    pub(crate) fn flush(&mut self, n: usize) {
        self.seats[n].flush(&mut *self.network);
    }

    pub(crate) fn in_flight(&self) -> u64 {
        self.seats.iter().map(Seat::in_flight).sum()
    }

    pub(crate) fn traffic(&self) -> impl Iterator<Item = Traffic> {
        self.seats.iter().map(|seat| seat.line.traffic)
    }

    /// The number of instruments.
    pub(crate) fn instruments(&self) -> usize {
        self.roster.identities[0].symbols.len()
    }
}
