//! The fair price of a simulated instrument, and seeded random numbers.
//!
//! The price resembles a random walk, but is a function of seed and time: the sum of smooth noise
//! with periods from half a second to three months. It is therefore the same however the clock is
//! advanced, has a past, and continues after a restart.

use sbe_schemas::units::NS_PER_S;
use std::f64::consts::TAU;
use std::ops::RangeInclusive;

const OCTAVES: u32 = 25;
const SHORTEST_PERIOD_NS: u64 = NS_PER_S / 2;
/// Variance of the change of [`walk`] in a second, measured by the test below.
const VARIANCE_PER_S: f64 = 4.3;
const S_PER_DAY: f64 = 86_400.0;

/// Pseudorandom numbers from a seed.
pub(crate) struct Random(u64);

impl Random {
    pub(crate) fn new(seeds: impl IntoIterator<Item = u64>) -> Self {
        seeds.into_iter().fold(Self(0), |mut random, seed| Self(random.next() ^ seed))
    }

    pub(super) fn next(&mut self) -> u64 {
        sys::split_mix::split_mix(&mut self.0)
    }

    /// One of these numbers.
    pub(crate) fn within(&mut self, range: RangeInclusive<i64>) -> i64 {
        let count = range.end().abs_diff(*range.start()) + 1;
        range.start().wrapping_add_unsigned(self.next() % count)
    }

    /// From 0 to below 1.
    pub(super) fn uniform(&mut self) -> f64 {
        (self.next() >> 11) as f64 / (1_u64 << 53) as f64
    }

    pub(super) fn normal(&mut self) -> f64 {
        (-2.0 * (1.0 - self.uniform()).ln()).sqrt() * (TAU * self.uniform()).cos()
    }

    /// A positive factor that is 1 on average.
    pub(super) fn factor(&mut self) -> f64 {
        (0.7 * self.normal() - 0.245).exp()
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct FairPrice {
    seed: u64,
    /// Standard deviation of the logarithm over a day.
    volatility: f64,
    /// A price, and the value of the walk at which it applies.
    anchor: (f64, f64),
}

impl FairPrice {
    /// A price that wanders around `mean`.
    pub(super) fn around(mean: f64, seed: u64) -> Self {
        Self { seed, volatility: 0.0, anchor: (mean, 0.0) }
    }

    pub(super) fn at(&self, time_ns: u64) -> f64 {
        let (price, walked) = self.anchor;
        price * (self.volatility * (walk(self.seed, time_ns) - walked)).exp()
    }

    pub(super) fn set(&mut self, price: f64, time_ns: u64) {
        self.anchor = (price, walk(self.seed, time_ns));
    }

    /// Scales the whole path. Call [`Self::set`] afterwards to avoid a jump.
    pub(super) fn set_volatility(&mut self, percent_per_day: f64) {
        self.volatility = percent_per_day / 100.0;
    }
}

/// Changes by a standard deviation of 1 in a day.
fn walk(seed: u64, time_ns: u64) -> f64 {
    let octave = |octave: u32| {
        let period_ns = SHORTEST_PERIOD_NS << octave;
        let value = |index| Random::new([seed, octave.into(), index]).normal();
        let left = value(time_ns / period_ns);
        let right = value(time_ns / period_ns + 1);
        let part = (time_ns % period_ns) as f64 / period_ns as f64;
        (period_ns as f64 / NS_PER_S as f64).sqrt() * (left + (right - left) * part)
    };
    (0..OCTAVES).map(octave).sum::<f64>() / (VARIANCE_PER_S * S_PER_DAY).sqrt()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_volatility_is_the_stated_one_over_a_minute_an_hour_and_a_day() {
        for seconds in [60, 3600, 86_400] {
            let change = |seed: u64| {
                let from = Random::new([seed]).next() >> 3;
                walk(seed, from + seconds * NS_PER_S) - walk(seed, from)
            };
            let variance = (0..2000).map(|seed| change(seed).powi(2)).sum::<f64>() / 2000.0;
            let ratio = (variance * S_PER_DAY / seconds as f64).sqrt();
            assert!((0.93..1.07).contains(&ratio), "{ratio} over {seconds} s");
        }
    }
}
