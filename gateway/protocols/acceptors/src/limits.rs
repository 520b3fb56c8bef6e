//! Bounds of a connection for both protocols: sizes, rates, silence.

pub(crate) const NS_PER_MS: u64 = 1_000_000;

pub(crate) const NS_PER_S: u64 = 1_000 * NS_PER_MS;

/// Silence limit in fifths of HeartBtInt: a client may be late by one fifth.
pub(crate) const SILENCE_FIFTHS: u64 = 6;

/// Bounds of a connection; all from the configuration.
#[derive(Clone, Copy, Debug)]
pub struct ConnectionLimits {
    /// Time from accept to a successful logon.
    pub logon_ns: u64,
    /// Longest message.
    pub message_bytes_max: usize,
    /// Largest difference of SendingTime (52) to the venue's clock.
    pub sending_time_tolerance_ns: u64,
    /// Largest difference of the timestamp in a Negotiate or Establish to the venue's clock.
    pub timestamp_tolerance_ns: u64,
    /// Application messages per second; further ones are rejected.
    pub rate_soft: u32,
    /// Messages per second; above it the connection is not read.
    pub rate_hard: u32,
}

/// Silence after which the venue sends a TestRequest.
pub(crate) fn silence_ns(heartbeat_ns: u64) -> u64 {
    heartbeat_ns / 5 * SILENCE_FIFTHS
}

/// Token bucket with a steady rate; holds the tokens of one second.
#[derive(Debug)]
pub(crate) struct Bucket {
    pub(crate) rate: u32,
    /// Tokens × 10⁹.
    pub(crate) tokens: u128,
    pub(crate) filled_at: u64,
}

impl Bucket {
    /// A full bucket.
    pub(crate) fn new(now: u64, rate: u32) -> Self {
        Self { rate, tokens: u128::from(rate) * u128::from(NS_PER_S), filled_at: now }
    }

    /// Takes a token. `false`: the bucket is empty.
    pub(crate) fn take(&mut self, now: u64) -> bool {
        let rate = u128::from(self.rate);
        let passed = u128::from(now.saturating_sub(self.filled_at));
        self.filled_at = self.filled_at.max(now);
        self.tokens = (self.tokens + passed * rate).min(rate * u128::from(NS_PER_S));
        match self.tokens.checked_sub(u128::from(NS_PER_S)) {
            Some(left) => {
                self.tokens = left;
                true
            }
            None => false,
        }
    }

    pub(crate) fn give_back(&mut self) {
        self.tokens += u128::from(NS_PER_S);
    }
}
