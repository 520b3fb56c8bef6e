//! Finds out up to which moment a TCP connection has delivered all that the venue had. Packets can
//! wait for any time in the buffers of both ends and of the path, and do not show it.
//!
//! The venue's Echo proves it without a clock (docs/wire/feed-replay.md). Until the first one, and
//! so always with a venue before 0.7.0, it is estimated from the times in the packets.

use crate::waiting::nanos;
use sbe_schemas::market_data as md;
use std::time::{Duration, Instant};

/// The longest interval of EchoRequests. A short limit of the age needs several within it.
const ECHO_INTERVAL_MAX: Duration = Duration::from_millis(200);
const ECHOES_PER_LIMIT: u32 = 4;
/// The path's own delay is no backlog, as on any other source. A program that reads rarely measures
/// its pause instead, so the discount is bounded.
const ROUND_TRIP_MAX: Duration = Duration::from_millis(250);
/// In an estimate, the venue's clock may be slower than this host's by one part in so many.
const DRIFT_PART: u32 = 1000;

pub(super) struct TcpAge {
    /// When the request for the feed was sent, at the earliest. Tokens count from here.
    requested_at: Instant,
    /// The last read that found nothing: what is read now has arrived later.
    empty_at: Instant,
    echo_requested_at: Option<Instant>,
    evidence: Evidence,
}

enum Evidence {
    /// The venue has not accepted the request yet.
    None,
    /// The venue's time at a local moment.
    Clock {
        local: Instant,
        venue_ns: u64,
    },
    Echoes {
        round_trip: Duration,
        answered: Instant,
    },
}

impl TcpAge {
    pub(super) fn new(now: Instant) -> Self {
        Self { requested_at: now, empty_at: now, echo_requested_at: None, evidence: Evidence::None }
    }

    /// Nothing has arrived until now.
    pub(super) fn on_empty(&mut self, now: Instant) {
        self.empty_at = now;
    }

    /// The venue has accepted the request at its time `venue_ns`. Returns that moment, or an earlier.
    pub(super) fn on_begin(&mut self, venue_ns: u64) -> Instant {
        self.requested_at = self.empty_at;
        self.evidence = Evidence::Clock { local: self.empty_at, venue_ns };
        self.empty_at
    }

    /// Estimates when the venue had nothing after this packet. `None`: echoes say that, or the packet
    /// is older than the connection.
    pub(super) fn on_packet(
        &mut self,
        time_ns: u64,
        is_heartbeat: bool,
        now: Instant,
    ) -> Option<Instant> {
        let Evidence::Clock { local, venue_ns } = self.evidence else { return None };
        let passed = time_ns.checked_sub(venue_ns).map(Duration::from_nanos);
        let by_clock = passed.map(|passed| now.min(local + passed + passed / DRIFT_PART));
        // Only a connection that has everything gets heartbeats, also if the venue's clock stands.
        let current_at = if is_heartbeat { by_clock.max(Some(self.empty_at)) } else { by_clock }?;
        self.evidence = Evidence::Clock { local: current_at, venue_ns: time_ns };
        Some(current_at)
    }

    /// Returns when the venue had nothing after this Echo.
    pub(super) fn on_echo(&mut self, echo: &md::Echo, now: Instant) -> Instant {
        let answered = now.min(self.requested_at + Duration::from_nanos(echo.token.get()));
        let quickest = match self.evidence {
            Evidence::Echoes { round_trip, .. } => round_trip,
            Evidence::None | Evidence::Clock { .. } => ROUND_TRIP_MAX,
        };
        let round_trip = quickest.min(now - answered);
        self.evidence = Evidence::Echoes { round_trip, answered };
        answered + round_trip
    }

    /// The request to send now, if one is due. An older venue gets only one, which it never reads.
    pub(super) fn take_echo_request(
        &mut self,
        age_limit: Duration,
        now: Instant,
    ) -> Option<md::EchoRequest> {
        let is_due = match (&self.evidence, self.echo_requested_at) {
            (Evidence::None, _) | (Evidence::Clock { .. }, Some(_)) => false,
            (_, None) => true,
            (Evidence::Echoes { .. }, Some(last)) => now >= last + interval(age_limit),
        };
        if !is_due {
            return None;
        }
        self.echo_requested_at = Some(now);
        Some(md::EchoRequest { token: nanos(now - self.requested_at).into() })
    }

    /// When to read the connection again, even if nothing arrives.
    pub(super) fn due(&self, age_limit: Duration) -> Instant {
        match (&self.evidence, self.echo_requested_at) {
            (Evidence::Echoes { .. }, Some(last)) => last + interval(age_limit),
            _ => self.empty_at + ECHO_INTERVAL_MAX,
        }
    }

    /// Whether an Echo will show that nothing has waited since before `moment`.
    pub(super) fn awaits_echo(&self, moment: Instant) -> bool {
        match self.evidence {
            Evidence::Echoes { answered, round_trip } => {
                answered + round_trip + ECHO_INTERVAL_MAX < moment
            }
            Evidence::None | Evidence::Clock { .. } => false,
        }
    }
}

fn interval(age_limit: Duration) -> Duration {
    (age_limit / ECHOES_PER_LIMIT).clamp(Duration::from_millis(1), ECHO_INTERVAL_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sbe_schemas::units::NS_PER_S;

    const LIMIT: Duration = Duration::from_secs(3);
    /// Far from any clock of this host.
    const VENUE_NS: u64 = 1000 * NS_PER_S;

    fn begun() -> (TcpAge, impl Fn(u64) -> Instant) {
        let start = Instant::now();
        let mut age = TcpAge::new(start);
        assert_eq!(age.on_begin(VENUE_NS), start);
        (age, move |ms| start + Duration::from_millis(ms))
    }

    fn echo_of(request: Option<md::EchoRequest>) -> md::Echo {
        md::Echo { token: request.unwrap().token }
    }

    #[test]
    fn an_echo_is_as_old_as_its_request_less_the_quickest_round_trip() {
        let (mut age, at) = begun();
        let first = echo_of(age.take_echo_request(LIMIT, at(0)));
        assert_eq!(age.on_echo(&first, at(20)), at(20));
        assert_eq!(age.take_echo_request(LIMIT, at(199)), None);
        let second = echo_of(age.take_echo_request(LIMIT, at(200)));
        assert_eq!(age.on_packet(VENUE_NS, true, at(13_000)), None, "a heartbeat proves nothing");
        assert_eq!(age.on_echo(&second, at(13_000)), at(220));
        assert!(age.awaits_echo(at(13_000)) && !age.awaits_echo(at(420)));
    }

    #[test]
    fn a_venue_without_echoes_gets_one_request_and_is_judged_by_its_times() {
        let (mut age, at) = begun();
        assert!(age.take_echo_request(LIMIT, at(0)).is_some());
        assert_eq!(age.take_echo_request(LIMIT, at(9000)), None);
        assert_eq!(age.on_packet(VENUE_NS - 1, false, at(10)), None, "of the history");
        assert_eq!(age.on_packet(VENUE_NS + NS_PER_S, false, at(9000)), Some(at(1001)));
        assert_eq!(age.on_packet(VENUE_NS + 2 * NS_PER_S, true, at(9000)), Some(at(2002)));
        assert_eq!(age.on_packet(VENUE_NS + 60 * NS_PER_S, false, at(9000)), Some(at(9000)));
        age.on_empty(at(20_000));
        assert_eq!(age.on_packet(0, true, at(20_100)), Some(at(20_000)), "its clock stands");
    }
}
