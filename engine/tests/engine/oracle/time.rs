//! §8: everything that only time causes, and the ends of connections that start a grace period.

use super::Oracle;
use super::mass::Whom;
use super::order::is_call;
use super::venue::PriceSource;
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, Boolean, CancelCause, Phase, PhaseReason, TimeInForce};

const NS_PER_DAY: u64 = 24 * 3600 * 1_000_000_000;
/// Lines of the timetable.
const LINES: u32 = 256;

/// One line of the timetable.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Line {
    /// Index of the instrument; `None`: every instrument.
    instrument: Option<usize>,
    time_ns: u64,
    phase: Phase,
    /// When it is due next.
    due: u64,
}

/// Kinds of timers, in the order in which §8 runs those due at the same instant.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    DayEnd,
    Expire(u32),
    Line(u32),
    VolatilityEnd(usize),
    Indicative(usize),
    Collar(usize),
    Grace(usize),
    Silence(usize),
}

impl Oracle {
    /// The next time after now at which a UTC clock shows `time_ns` after midnight.
    pub(crate) fn next_at(&self, time_ns: u64) -> u64 {
        next_after(self.now, time_ns)
    }

    /// This trading day ends earlier or later than by UTC.
    pub(crate) fn set_day_end(&mut self, d: &j::DayEndSet) {
        if d.time.get() <= self.now {
            return self.respond(AdminResult::OutOfRange, 0);
        }
        self.day_ends = Some(d.time.get());
        self.respond(AdminResult::Done, 0);
    }

    /// Runs everything that is due by now, earliest first.
    pub(crate) fn fire_due(&mut self) {
        for line in self.lines.values_mut().filter(|line| line.time_ns < NS_PER_DAY) {
            while line.due + NS_PER_DAY <= self.now {
                line.due += NS_PER_DAY;
            }
        }
        while let Some((_, due)) = self.all_due().into_iter().min() {
            match due {
                Due::DayEnd => self.end_day(),
                Due::Line(line) => self.fire_line(line),
                Due::VolatilityEnd(at) => {
                    self.end_auction(at);
                }
                Due::Expire(slot) => self.end(slot, CancelCause::ExpireTime),
                Due::Indicative(at) => self.fire_indicative(at),
                Due::Collar(at) => self.fire_collar(at),
                Due::Grace(at) => {
                    self.sessions[at].grace_ends = None;
                    self.cancel_all(Whom::Session(at), None, None, CancelCause::Disconnect);
                }
                Due::Silence(at) => {
                    self.sessions[at].heard = None;
                    self.cancel_all(Whom::Session(at), None, None, CancelCause::DeadMan);
                }
            }
            self.pull_quotes();
            self.look_at_quotes();
            self.enter_exits();
        }
    }

    fn all_due(&self) -> Vec<(u64, Due)> {
        let mut all = Vec::new();
        all.extend(self.day_ends.filter(|at| !self.ends_call(*at)).map(|at| (at, Due::DayEnd)));
        all.extend(self.lines.iter().map(|(number, line)| (line.due, Due::Line(*number))));
        for (at, i) in self.instruments.iter().enumerate() {
            all.extend(i.volatility_ends.map(|due| (due, Due::VolatilityEnd(at))));
            all.extend(i.indicative_due.map(|due| (due, Due::Indicative(at))));
            all.extend(i.collar_due.map(|due| (due, Due::Collar(at))));
        }
        for (slot, order) in &self.orders {
            if order.time_in_force == TimeInForce::GoodTillDate {
                all.push((order.expires, Due::Expire(*slot)));
            }
        }
        for (at, s) in self.sessions.iter().enumerate() {
            all.extend(s.grace_ends.map(|due| (due, Due::Grace(at))));
            if let Some(received) = s.heard.filter(|_| s.silence_ns > 0) {
                all.push((received + s.silence_ns, Due::Silence(at)));
            }
        }
        all.retain(|(at, _)| *at <= self.now);
        all
    }

    /// Whether a line of this time ends a call. The end of the day waits for that.
    fn ends_call(&self, time: u64) -> bool {
        let lines = self.lines.values().filter(|line| line.due == time);
        lines.filter(|line| matches!(line.phase, Phase::Continuous | Phase::Closed)).any(|line| {
            let mut all = self.instruments.iter().enumerate();
            all.any(|(at, i)| is_call(i.phase) && line.instrument.is_none_or(|only| only == at))
        })
    }

    /// Moves the static bands that reject, cancels DAY orders by the low half of their OrderID, then updates the fee tiers.
    fn end_day(&mut self) {
        let half_a_day = self.day_ends.unwrap_or(0) + NS_PER_DAY / 2;
        self.day_ends = Some(next_after(self.now.max(half_a_day), self.day_end_ns));
        for at in 0..self.instruments.len() {
            if self.instruments[at].has_price_limits() {
                self.instruments[at].set_price(PriceSource::DayEnd, 0);
                self.publish_bands(at);
                self.remove_beyond_band(at);
            }
        }
        use TimeInForce::{AtTheClose, AtTheOpening, Day};
        let ends = |time_in_force| matches!(time_in_force, Day | AtTheOpening | AtTheClose);
        let day = self.orders.iter().filter(|(_, o)| ends(o.time_in_force));
        let slots: Vec<u32> = day.map(|(slot, _)| *slot).collect();
        for slot in slots {
            // It may have ended with another one of its list.
            if self.orders.contains_key(&slot) {
                self.end(slot, CancelCause::DayEnd);
            }
        }
        self.end_volumes();
        self.day += 1;
    }

    fn fire_line(&mut self, number: u32) {
        let line = self.lines[&number];
        let due = if line.time_ns < NS_PER_DAY { self.next_at(line.time_ns) } else { u64::MAX };
        self.lines.insert(number, Line { due, ..line });
        for at in 0..self.instruments.len() {
            if line.instrument.is_none_or(|only| only == at) {
                self.set_phase(at, line.phase, PhaseReason::Schedule);
            }
        }
    }

    pub(crate) fn define_line(&mut self, d: &j::ScheduleDefine) {
        let (number, instrument) = (d.line.get(), d.instrument.get());
        let Some(phase) = d.phase.known().filter(|_| number < LINES) else {
            return self.respond(AdminResult::OutOfRange, 0);
        };
        let at = self.instrument_at(instrument);
        if instrument != 0 && at.is_none() {
            return self.respond(AdminResult::UnknownInstrument, 0);
        }
        let time_ns = d.time_ns.get();
        let due = if time_ns < NS_PER_DAY { self.next_at(time_ns) } else { time_ns };
        let line = Line { instrument: at, time_ns, phase, due };
        if d.active.known() == Some(Boolean::True) {
            self.lines.insert(number, line);
        } else {
            self.lines.remove(&number);
        }
        self.respond(AdminResult::Done, 0);
    }

    pub(crate) fn on_logon(&mut self, c: &j::Logon) {
        let s = &mut self.sessions[c.head.session.get() as usize - 1];
        s.bound = true;
        s.grace_ends = None;
        s.silence_ns = u64::from(c.dead_man_ms.get()) * super::venue::MS;
        s.cancels_this_time = c.cancel_on_disconnect.known() == Some(Boolean::True);
    }

    pub(crate) fn on_disconnected(&mut self, c: &j::Disconnected) {
        self.unbind(c.head.session.get() as usize - 1);
    }

    /// A connection has ended. Cancel on disconnect follows after the grace period.
    pub(crate) fn unbind(&mut self, at: usize) {
        let s = &mut self.sessions[at];
        if std::mem::take(&mut s.bound) && (s.cancels || s.cancels_this_time) {
            s.grace_ends = Some(self.now + s.grace_ns);
        }
    }
}

/// The first time after `time` that is `time_ns` after midnight UTC.
fn next_after(time: u64, time_ns: u64) -> u64 {
    let today = time - time % NS_PER_DAY + time_ns;
    if today > time { today } else { today + NS_PER_DAY }
}
