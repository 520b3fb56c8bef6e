//! Rate limits per peer: a token bucket, and a bounded table of them by address.

use sbe_schemas::units::NS_PER_S;
use std::collections::BTreeMap;
use std::net::IpAddr;

/// Token bucket: fills with `per_s` tokens per second up to `most`.
#[derive(Clone, Copy, Debug)]
pub struct Bucket {
    per_s: u64,
    most: u64,
    /// Tokens × 10⁹, so that a refill needs no division and loses no fraction.
    nanotokens: u128,
    filled_at_ns: u64,
}

const ONE_TOKEN: u128 = NS_PER_S as u128;

impl Bucket {
    /// A full bucket at `now`, nanoseconds of a monotonic clock.
    pub fn full(per_s: u64, most: u64, now: u64) -> Self {
        let nanotokens = u128::from(most) * ONE_TOKEN;
        Self { per_s: per_s.max(1), most, nanotokens, filled_at_ns: now }
    }

    /// A full bucket that holds the tokens of one second.
    pub fn of_one_second(now: u64, per_s: u32) -> Self {
        Self::full(per_s.into(), per_s.into(), now)
    }

    /// Tokens in the bucket.
    pub fn has(&mut self, now: u64) -> u64 {
        self.refill(now);
        (self.nanotokens / ONE_TOKEN) as u64
    }

    /// Takes up to `wanted` tokens; returns how many.
    pub fn take(&mut self, wanted: u64, now: u64) -> u64 {
        let taken = wanted.min(self.has(now));
        self.nanotokens -= u128::from(taken) * ONE_TOKEN;
        taken
    }

    /// Takes a token. `false`: the bucket is empty.
    #[inline]
    pub fn take_one(&mut self, now: u64) -> bool {
        self.refill(now);
        let Some(left) = self.nanotokens.checked_sub(ONE_TOKEN) else { return false };
        self.nanotokens = left;
        true
    }

    /// Returns tokens that were not used.
    pub fn give_back(&mut self, unused: u64) {
        self.add(u128::from(unused) * ONE_TOKEN);
    }

    #[inline]
    fn refill(&mut self, now: u64) {
        let passed_ns = now.saturating_sub(self.filled_at_ns);
        self.filled_at_ns += passed_ns;
        self.add(u128::from(passed_ns) * u128::from(self.per_s));
    }

    #[inline]
    fn add(&mut self, nanotokens: u128) {
        let capacity = u128::from(self.most) * ONE_TOKEN;
        self.nanotokens = self.nanotokens.saturating_add(nanotokens).min(capacity);
    }
}

/// One bucket per address. Full buckets need no entry.
#[derive(Debug)]
pub struct Rates {
    per_s: u64,
    most: u64,
    addresses_max: usize,
    buckets: BTreeMap<IpAddr, Bucket>,
}

impl Rates {
    /// For at most `addresses_max` addresses at the same time.
    pub fn new(per_s: u64, most: u64, addresses_max: usize) -> Self {
        Self { per_s, most, addresses_max, buckets: BTreeMap::new() }
    }

    /// The bucket of an address; `None`: the table is full of buckets that are not.
    pub fn of(&mut self, address: IpAddr, now: u64) -> Option<&mut Bucket> {
        if !self.buckets.contains_key(&address) && self.buckets.len() >= self.addresses_max {
            let most = self.most;
            self.buckets.retain(|_, bucket| bucket.has(now) < most);
            if self.buckets.len() >= self.addresses_max {
                return None;
            }
        }
        let per_s = self.per_s;
        let most = self.most;
        Some(self.buckets.entry(address).or_insert_with(|| Bucket::full(per_s, most, now)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::Ipv4Addr;

    #[test]
    fn over_any_time_no_more_is_taken_than_has_come_and_a_full_bucket() {
        let mut bucket = Bucket::full(1000, 50, 0);
        let mut taken = 0;
        for ms in 0..10_000 {
            taken += bucket.take(7, ms * 300_000); // 0.3 ms apart: 0.3 come each time.
        }
        assert_eq!(taken, 50 + 3 * 1000 - 1);
        assert_eq!(bucket.take(100, u64::MAX), 50);
        bucket.give_back(20);
        assert_eq!(bucket.take(100, u64::MAX), 20);
    }

    #[test]
    fn strangers_find_no_bucket_while_too_many_others_are_in_debt() {
        let mut rates = Rates::new(10, 5, 2);
        let address = |n| IpAddr::V4(Ipv4Addr::new(10, 0, 0, n));
        for n in 1..=2 {
            assert_eq!(rates.of(address(n), 0).unwrap().take(1, 0), 1);
        }
        assert!(rates.of(address(3), 0).is_none());
        assert!(rates.of(address(1), 0).is_some());
        assert!(rates.of(address(3), NS_PER_S).is_some(), "the others are full again");
    }
}
