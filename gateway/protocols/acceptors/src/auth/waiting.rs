//! The order in which waiting Logons are checked: guessing secrets delays only the address that
//! guesses.
//!
//! Next is the oldest Logon of the address with the fewest wrong secrets; of several such addresses,
//! that of the one whose last check is the longest ago. So a client from an address without wrong
//! secrets waits for the check in progress and, at most, for one of each other such address. No
//! check is delayed while nobody else waits.

use crate::auth::Credentials;
use net::ConnId;
use std::collections::{BTreeMap, VecDeque};
use std::net::IpAddr;

/// A wrong secret counts for so long after the last one of its address.
const REMEMBERED_NS: u64 = 600_000_000_000;
/// Addresses that are remembered for their wrong secrets.
const REMEMBERED_MAX: usize = 4096;

/// A Logon that waits for its check.
pub(super) struct Check {
    /// Which gateway sent it, from 0.
    pub(super) gateway: usize,
    pub(super) conn: ConnId,
    pub(super) address: IpAddr,
    pub(super) credentials: Credentials,
}

#[derive(Default)]
struct Address {
    checks: VecDeque<Check>,
    failures: u32,
    last_failure_ns: u64,
    /// Number of its last check.
    last_check: u64,
}

/// All waiting Logons; see the top of this file.
#[derive(Default)]
pub(super) struct Waiting {
    addresses: BTreeMap<IpAddr, Address>,
    checks: u64,
}

impl Waiting {
    pub(super) fn push(&mut self, check: Check) {
        self.addresses.entry(network(check.address)).or_default().checks.push_back(check);
    }

    pub(super) fn next(&mut self) -> Option<Check> {
        let waiting = self.addresses.values_mut().filter(|address| !address.checks.is_empty());
        let address = waiting.min_by_key(|address| (address.failures, address.last_check))?;
        self.checks += 1;
        address.last_check = self.checks;
        address.checks.pop_front()
    }

    /// Records the result of a check.
    pub(super) fn on_checked(&mut self, address: IpAddr, is_right: bool, now: u64) {
        if !is_right {
            let address = self.addresses.entry(network(address)).or_default();
            address.failures = address.failures.saturating_add(1);
            address.last_failure_ns = now;
        }
        self.addresses.retain(|_, address| {
            if now.saturating_sub(address.last_failure_ns) > REMEMBERED_NS {
                address.failures = 0;
            }
            address.failures > 0 || !address.checks.is_empty()
        });
        if self.addresses.len() > REMEMBERED_MAX {
            let idle = self.addresses.iter().filter(|(_, address)| address.checks.is_empty());
            let oldest = idle.min_by_key(|(_, address)| address.last_failure_ns).map(|(at, _)| *at);
            if let Some(oldest) = oldest {
                self.addresses.remove(&oldest);
            }
        }
    }
}

/// The address, or the /64 network of an IPv6 address: one host can have all addresses of it.
pub(super) fn network(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(v6) => IpAddr::V6((u128::from(v6) >> 64 << 64).into()),
        v4 @ IpAddr::V4(_) => v4,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::auth::Proof;

    fn address(host: u8) -> IpAddr {
        [10, 0, 0, host].into()
    }

    fn waiting(checks: &[(u16, u8)]) -> Waiting {
        let mut waiting = Waiting::default();
        for (slot, host) in checks {
            let conn = ConnId { slot: *slot, generation: 1 };
            let proof = Proof::Password { username: [0; 32], password: [0; 64] };
            let credentials = Credentials { comp_id: [0; 24], proof };
            waiting.push(Check { gateway: 0, conn, address: address(*host), credentials });
        }
        waiting
    }

    fn order(mut waiting: Waiting) -> Vec<u16> {
        std::iter::from_fn(|| waiting.next()).map(|check| check.conn.slot).collect()
    }

    #[test]
    fn addresses_take_turns() {
        let checks = [(0, 1), (1, 1), (2, 1), (3, 2), (4, 2), (5, 3)];
        assert_eq!(order(waiting(&checks)), [0, 3, 5, 1, 4, 2]);
    }

    #[test]
    fn an_address_with_wrong_secrets_waits_for_all_others_until_they_are_forgotten() {
        let checks = [(0, 1), (1, 1), (2, 2), (3, 2), (4, 3)];
        let mut guessed = waiting(&checks);
        guessed.on_checked(address(1), false, 5);
        assert_eq!(order(guessed), [2, 4, 3, 0, 1]);
        let mut forgotten = waiting(&checks);
        forgotten.on_checked(address(1), false, 5);
        forgotten.on_checked(address(3), true, 6 + REMEMBERED_NS);
        assert_eq!(order(forgotten), [0, 2, 4, 1, 3]);
    }

    #[test]
    fn the_memory_for_wrong_secrets_is_bounded() {
        let mut waiting = Waiting::default();
        for n in 0..2 * REMEMBERED_MAX as u32 {
            waiting.on_checked(IpAddr::V4(n.into()), false, n.into());
        }
        assert_eq!(waiting.addresses.len(), REMEMBERED_MAX);
    }

    #[test]
    fn a_host_cannot_guess_from_many_addresses_of_its_network() {
        let [a, b, c] = ["2001:db8::1", "2001:db8::ffff:2", "2001:db8:0:1::1"]
            .map(|text| network(text.parse().expect("an address")));
        assert!(a == b && a != c);
        assert_eq!(network("::ffff:10.0.0.1".parse().expect("an address")), address(1));
    }
}
