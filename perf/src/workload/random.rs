//! Pseudo-random numbers that are the same on every machine.

/// A sequence of numbers, determined by its seed.
#[derive(Clone, Debug)]
pub(crate) struct Rng(pub(crate) u64);

impl Rng {
    /// One of many unrelated sequences of a seed.
    pub(crate) fn stream(seed: u64, stream: u64) -> Self {
        Self(Self(Self(seed).next() ^ stream).next())
    }

    pub(crate) fn next(&mut self) -> u64 {
        sys::internal::split_mix(&mut self.0)
    }

    /// A number from 0 to n - 1.
    pub(crate) fn below(&mut self, n: u32) -> u32 {
        (((self.next() >> 32) * u64::from(n)) >> 32) as u32
    }

    pub(crate) fn one_in(&mut self, n: u32) -> bool {
        self.below(n) == 0
    }
}
