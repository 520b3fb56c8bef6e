//! Steal time: CPU time that the hypervisor withheld from this machine. Source: proc_stat(5).

use anyhow::Context;

/// Clock ticks of all cores together.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Steal {
    stolen: u64,
    all: u64,
}

impl Steal {
    /// The ticks since the boot.
    pub(crate) fn read() -> anyhow::Result<Self> {
        let text = std::fs::read_to_string("/proc/stat").context("cannot read /proc/stat")?;
        Self::parse(&text).context("/proc/stat has no steal time")
    }

    fn parse(text: &str) -> Option<Self> {
        // Steal time is the eighth counter. The later ones repeat parts of the first two.
        let counters = text.strip_prefix("cpu ")?.split_whitespace().take(8);
        let ticks: Vec<u64> = counters.map(|word| word.parse().ok()).collect::<Option<_>>()?;
        Some(Self { stolen: *ticks.get(7)?, all: ticks.iter().sum() })
    }

    pub(crate) fn since(self, before: Self) -> Self {
        let stolen = self.stolen.saturating_sub(before.stolen);
        Self { stolen, all: self.all.saturating_sub(before.all) }
    }

    pub(crate) fn ms(self) -> u64 {
        self.stolen * 1000 / rustix::param::clock_ticks_per_second()
    }

    pub(crate) fn percent(self) -> f64 {
        100.0 * self.stolen as f64 / self.all.max(1) as f64
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steal_time_is_a_share_of_all_time_without_that_of_guests() {
        let before = Steal::parse("cpu  10 0 10 100 0 0 0 3 5 0\ncpu0 1").unwrap();
        let after = Steal::parse("cpu  60 0 30 125 0 0 0 8 45 0\ncpu0 1").unwrap();
        assert_eq!(after.since(before), Steal { stolen: 5, all: 100 });
        assert!((after.since(before).percent() - 5.0).abs() < 1e-9);
        assert_eq!(Steal::parse("cpu  1 2 3"), None);
    }
}
