//! Decides whose clock is wrong.

/// Another host's clock minus this host's.
#[derive(Clone, Copy, Debug, Default)]
pub struct Offset {
    /// The estimate.
    pub ns: i64,
    /// Its largest error: half a round trip.
    pub error_ns: u64,
}

/// Whether a host with the clock `own` must not lead. `all` has the known clocks of the voters,
/// its own included, and whether each is reachable.
///
/// If no majority agrees, the earliest clock leads: a late one expires orders irreversibly.
pub fn is_skewed(own: Offset, all: &[(Offset, bool)], quorum: usize, skew_max_ns: u64) -> bool {
    let agree = |a: Offset, b: Offset| a.ns.abs_diff(b.ns) <= skew_max_ns + a.error_ns + b.error_ns;
    let has_majority = |of| all.iter().filter(|(other, _)| agree(of, *other)).count() >= quorum;
    let overrules = |&(other, is_reachable): &(Offset, bool)| {
        has_majority(other) || is_reachable && other.ns < own.ns && !agree(own, other)
    };
    !has_majority(own) && all.iter().any(overrules)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn skewed(clocks: &[(i64, bool)]) -> Vec<bool> {
        let all: Vec<_> =
            clocks.iter().map(|&(ns, is_up)| (Offset { ns, error_ns: 0 }, is_up)).collect();
        all.iter().map(|(own, _)| is_skewed(*own, &all, 2, 10)).collect()
    }

    #[test]
    fn the_majority_decides_and_otherwise_the_earliest_reachable_clock() {
        assert_eq!(skewed(&[(0, true), (10, true), (99, true)]), [false, false, true]);
        assert_eq!(skewed(&[(0, false), (5, true), (-99, true)]), [false, false, true]);
        assert_eq!(skewed(&[(0, true), (99, true)]), [false, true]);
        assert_eq!(skewed(&[(0, false), (50, true), (99, true)]), [false, false, true]);
    }
}
