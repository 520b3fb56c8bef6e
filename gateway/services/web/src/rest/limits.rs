//! Counts what each client uses in the current interval: weight by API key or address, and orders
//! by API key. Each instance counts for itself.

use crate::now_ms;
use std::collections::HashMap;
use std::hash::Hash;
use std::sync::{Mutex, PoisonError};

/// Default of the weight that an API key or an address may use in a minute.
pub const WEIGHT_MAX: u32 = 6000;
/// Orders that an API key may enter in ten seconds.
pub const ORDERS_MAX: u32 = 100_000;
const MINUTE_MS: i64 = 60_000;
const TEN_SECONDS_MS: i64 = 10_000;

/// The counters of an interval.
pub struct Limits<K> {
    interval_ms: i64,
    used: Mutex<(i64, HashMap<K, u32>)>,
}

impl<K: Hash + Eq> Limits<K> {
    fn every(interval_ms: i64) -> Self {
        Self { interval_ms, used: Mutex::default() }
    }

    /// Counters of a minute, for weights.
    pub(crate) fn of_minute() -> Self {
        Self::every(MINUTE_MS)
    }

    /// Counters of ten seconds, for orders.
    pub(crate) fn of_ten_seconds() -> Self {
        Self::every(TEN_SECONDS_MS)
    }

    /// What this client has used in this interval.
    pub fn used(&self, client: K) -> u32 {
        self.add(client, 0)
    }

    /// Adds to it, and returns the sum.
    pub fn add(&self, client: K, amount: u32) -> u32 {
        let (interval, used) = &mut *self.used.lock().unwrap_or_else(PoisonError::into_inner);
        let now = now_ms() / self.interval_ms;
        if *interval != now {
            *interval = now;
            used.clear();
        }
        let used = used.entry(client).or_default();
        *used = used.saturating_add(amount);
        *used
    }
}

/// Seconds until the next minute begins.
pub(crate) fn seconds_left() -> i64 {
    (MINUTE_MS - now_ms() % MINUTE_MS) / 1000 + 1
}
