//! When the requests of an open loop are due. Nothing here depends on a response or a clock, so a
//! venue and its floor get the same times.

use microbench::random::Rng;
use sbe_schemas::units::NS_PER_S;

/// How requests are spread over time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Arrivals {
    /// At equal intervals, from one session after the other.
    Even,
    /// Each session is an independent Poisson process, so requests come in bursts.
    Poisson,
}

impl Arrivals {
    /// Its name on the command line.
    pub(crate) fn name(self) -> &'static str {
        if self == Self::Even { "even" } else { "poisson" }
    }
}

/// The arrivals of all sessions together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Offer {
    /// Requests per second.
    pub(crate) rate: u64,
    pub(crate) arrivals: Arrivals,
    pub(crate) seed: u64,
    /// Requests are due together, at multiples of this time; 0: each at its own.
    pub(crate) tick_ns: u64,
}

/// The due times of one session.
#[derive(Clone, Debug)]
pub(crate) struct Schedule {
    offer: Offer,
    sessions: u64,
    /// Even arrivals: the position of the next request among those of all sessions.
    turn: u64,
    rng: Rng,
    arrival_ns: u64,
    due_ns: u64,
}

impl Schedule {
    pub(crate) fn new(offer: Offer, session: usize, sessions: usize) -> Self {
        let turn = session as u64;
        let sessions = sessions as u64;
        let rng = Rng::stream(offer.seed, turn);
        let mut schedule = Self { offer, sessions, turn, rng, arrival_ns: 0, due_ns: 0 };
        schedule.advance();
        schedule
    }

    /// When the next request is due, from the start of the run.
    pub(crate) fn due_ns(&self) -> u64 {
        self.due_ns
    }

    pub(crate) fn advance(&mut self) {
        let Offer { rate, arrivals, tick_ns, .. } = self.offer;
        match arrivals {
            Arrivals::Even => {
                let due_ns = u128::from(self.turn) * u128::from(NS_PER_S) / u128::from(rate);
                self.arrival_ns = due_ns as u64;
                self.turn += self.sessions;
            }
            Arrivals::Poisson => {
                // Above 0, so that its logarithm is finite.
                let uniform = ((self.rng.next_u64() >> 11) + 1) as f64 / (1_u64 << 53) as f64;
                let mean_ns = (self.sessions * NS_PER_S) as f64 / rate as f64;
                self.arrival_ns += (0.5 - uniform.ln() * mean_ns) as u64;
            }
        }
        if tick_ns == 0 {
            self.due_ns = self.arrival_ns;
        } else if self.arrival_ns >= self.due_ns + tick_ns {
            self.due_ns = self.arrival_ns - self.arrival_ns % tick_ns;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The due times of 16 sessions in the first second, in order.
    fn second(arrivals: Arrivals, seed: u64) -> Vec<u64> {
        in_ticks(arrivals, seed, 0)
    }

    fn in_ticks(arrivals: Arrivals, seed: u64, tick_ns: u64) -> Vec<u64> {
        let mut times = Vec::new();
        for session in 0..16 {
            let mut schedule =
                Schedule::new(Offer { rate: 50_000, arrivals, seed, tick_ns }, session, 16);
            while schedule.due_ns() < NS_PER_S {
                times.push(schedule.due_ns());
                schedule.advance();
            }
        }
        times.sort_unstable();
        times
    }

    #[test]
    fn even_arrivals_have_equal_intervals() {
        assert!(second(Arrivals::Even, 1).into_iter().eq((0..50_000).map(|n| n * 20_000)));
    }

    #[test]
    fn poisson_arrivals_have_the_rate_and_exponential_intervals() {
        let times = second(Arrivals::Poisson, 1);
        assert!(times.len().abs_diff(50_000) < 700, "{}", times.len());
        for means in [0.1, 1.0, 3.0_f64] {
            let longer = times.windows(2).filter(|two| (two[1] - two[0]) as f64 > means * 2e4);
            let share = longer.count() as f64 / times.len() as f64;
            assert!((share - (-means).exp()).abs() < 0.01, "{share} above {means} means");
        }
    }

    #[test]
    fn ticks_gather_the_same_arrivals() {
        let exact = second(Arrivals::Poisson, 1).into_iter();
        assert!(exact.map(|ns| ns - ns % 1_000_000).eq(in_ticks(Arrivals::Poisson, 1, 1_000_000)));
    }

    #[test]
    fn the_seed_determines_poisson_arrivals() {
        assert_eq!(second(Arrivals::Poisson, 1), second(Arrivals::Poisson, 1));
        assert_ne!(second(Arrivals::Poisson, 1), second(Arrivals::Poisson, 2));
    }
}
