//! Times of one kind of request, with their percentiles as text and JSON.
//!
//! Times are in nanoseconds, and printed in microseconds with one decimal. The histogram keeps
//! three significant digits, so percentiles are exact to 0.1 %.

use hdrhistogram::Histogram;
use serde_json::{Value, json};
use std::time::Duration;

/// A histogram allocates only for a longer time.
const TIME_NS_MAX: u64 = 60_000_000_000;
const SIGNIFICANT_DIGITS: u8 = 3;

/// Times of one kind of request.
#[derive(Clone, Debug)]
pub(crate) struct Distribution {
    histogram: Histogram<u64>,
}

impl Default for Distribution {
    fn default() -> Self {
        Self::new()
    }
}

impl Distribution {
    /// A distribution without times.
    pub(crate) fn new() -> Self {
        let histogram = Histogram::new_with_bounds(1, TIME_NS_MAX, SIGNIFICANT_DIGITS);
        let mut histogram = histogram.expect("constant bounds that the histogram takes");
        histogram.auto(true);
        Self { histogram }
    }

    pub(crate) fn histogram(&self) -> &Histogram<u64> {
        &self.histogram
    }

    /// Counts one time.
    pub(crate) fn record(&mut self, time: Duration) {
        self.record_many(time.as_nanos() as u64, 1);
    }

    /// Counts one time, in nanoseconds, several times.
    pub(crate) fn record_many(&mut self, ns: u64, count: u64) {
        if count != 0 {
            self.histogram.record_n(ns, count).expect("it grows");
        }
    }

    /// Adds all times of another distribution.
    pub(crate) fn add(&mut self, other: &Self) {
        self.histogram.add(&other.histogram).expect("it grows");
    }

    /// The time that this share of all times does not exceed, nanoseconds.
    pub(crate) fn at_ns(&self, quantile: f64) -> u64 {
        self.histogram.value_at_quantile(quantile)
    }

    /// Number of recorded times.
    pub(crate) fn count(&self) -> u64 {
        self.histogram.len()
    }

    /// The median, nanoseconds.
    pub(crate) fn p50_ns(&self) -> u64 {
        self.histogram.value_at_quantile(0.5)
    }

    /// p50, p90, p99, p99.9 and the maximum, nanoseconds.
    fn figures_ns(&self) -> [u64; 5] {
        let at = |quantile| self.histogram.value_at_quantile(quantile);
        [at(0.5), at(0.9), at(0.99), at(0.999), self.histogram.max()]
    }

    /// The percentile file that HdrHistogram's tools read and plot (`.hgrm`), in microseconds.
    pub(crate) fn hgrm(&self) -> String {
        let mut text = "       Value     Percentile TotalCount 1/(1-Percentile)\n\n".to_owned();
        for step in self.histogram.iter_quantiles(5) {
            let us = step.value_iterated_to() as f64 / 1000.0;
            let quantile = step.quantile();
            let behind = match 1.0 / (1.0 - quantile) {
                inverse if inverse.is_finite() => format!(" {inverse:14.2}"),
                _ => String::new(),
            };
            let until = self.histogram.count_between(0, step.value_iterated_to());
            text += &format!("{us:12.3} {quantile:14.12} {until:10}{behind}\n");
        }
        let mean = self.histogram.mean() / 1000.0;
        let deviation = self.histogram.stdev() / 1000.0;
        text += &format!("#[Mean    = {mean:12.3}, StdDeviation   = {deviation:12.3}]\n");
        let max = self.histogram.max() as f64 / 1000.0;
        text + &format!("#[Max     = {max:12.3}, Total count    = {:12}]\n", self.count())
    }

    /// Points of the percentile curve: quantile and nanoseconds, closer together towards the tail.
    fn curve(&self) -> Vec<(f64, u64)> {
        let steps = self.histogram.iter_quantiles(4);
        let mut curve: Vec<_> =
            steps.map(|s| (s.quantile_iterated_to(), s.value_iterated_to())).collect();
        curve.dedup_by_key(|point| point.0);
        curve
    }

    /// Histogram for the page: the upper bound of each bucket in nanoseconds, and its count. Eight
    /// buckets cover a factor of two.
    fn buckets(&self) -> Vec<(u64, u64)> {
        let mut buckets: Vec<(u64, u64)> = Vec::new();
        let mut edge = 100.0_f64;
        for step in self.histogram.iter_recorded() {
            while (edge as u64) < step.value_iterated_to() {
                edge *= 2_f64.powf(0.125);
            }
            match buckets.last_mut().filter(|last| last.0 == edge as u64) {
                Some(last) => last.1 += step.count_at_value(),
                None => buckets.push((edge as u64, step.count_at_value())),
            }
        }
        buckets
    }

    pub(crate) fn row(&self, name: &str) -> String {
        let mut row = format!("{name:<16}{:>10}", self.count());
        for ns in self.figures_ns() {
            row += &format!(" {:>9}", micros(ns));
        }
        row
    }

    pub(crate) fn json(&self) -> Value {
        let [p50, p90, p99, p99_9, max] = self.figures_ns();
        json!({
            "count": self.count(),
            "p50_ns": p50, "p90_ns": p90, "p99_ns": p99, "p99_9_ns": p99_9, "max_ns": max,
            "curve": self.curve(), "buckets": self.buckets(),
        })
    }
}

pub(crate) fn head() -> String {
    format!(
        "{:<16}{:>10}{:>10}{:>10}{:>10}{:>10}{:>10}",
        "us", "count", "p50", "p90", "p99", "p99.9", "max"
    )
}

/// Nanoseconds as microseconds with one decimal, rounded half up.
pub(crate) fn micros(ns: u64) -> String {
    let tenths = ns.saturating_add(50) / 100;
    format!("{}.{}", tenths / 10, tenths % 10)
}

/// `part / whole` with two decimals, rounded half up.
pub(crate) fn ratio(part: u64, whole: u64) -> String {
    let hundredths = (part * 100 + whole / 2) / whole.max(1);
    format!("{}.{:02}", hundredths / 100, hundredths % 100)
}

pub(crate) fn per_second(count: u64, elapsed: Duration) -> u64 {
    let per_s = u128::from(count) * 1_000_000_000 / elapsed.as_nanos().max(1);
    u64::try_from(per_s).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Times of 1, 2, … 1000 microseconds.
    fn thousand() -> Distribution {
        let mut times = Distribution::new();
        (1..=1_000).for_each(|us| times.record(Duration::from_micros(us)));
        times
    }

    #[test]
    fn percentiles_are_right_to_a_thousandth() {
        let wanted = [500_000, 900_000, 990_000, 999_000, 1_000_000];
        for (seen, wanted) in thousand().figures_ns().into_iter().zip(wanted) {
            assert!(seen.abs_diff(wanted) <= wanted / 1_000, "{seen} is not {wanted}");
        }
    }

    #[test]
    fn a_row_has_its_columns_under_the_head() {
        let head = head();
        let row = thousand().row("order > ack");
        assert_eq!(head.len(), row.len());
        let columns: Vec<_> = row.split_whitespace().skip(3).collect();
        assert_eq!(columns, ["1000", "500.2", "900.1", "990.2", "999.4", "1000.4"]);
    }

    #[test]
    fn a_very_long_time_is_not_cut() {
        let mut times = Distribution::new();
        times.record(Duration::from_secs(1_000_000));
        assert_eq!(times.count(), 1);
        assert!(times.figures_ns()[4] >= 1_000_000_000_000_000);
    }

    #[test]
    fn curve_buckets_and_file_count_everything_and_rise() {
        let times = thousand();
        let curve = times.curve();
        assert!(curve.is_sorted_by(|a, b| a.0 < b.0 && a.1 <= b.1), "{curve:?}");
        assert_eq!(curve.last().unwrap().0, 1.0);
        let buckets = times.buckets();
        assert!(buckets.is_sorted_by(|a, b| a.0 < b.0));
        assert_eq!(buckets.iter().map(|bucket| bucket.1).sum::<u64>(), 1_000);
        let file = times.hgrm();
        let last = file.lines().rfind(|line| !line.starts_with('#')).unwrap();
        let words: Vec<_> = last.split_whitespace().collect();
        assert_eq!(words[1..], ["1.000000000000", "1000"], "{last}");
    }

    #[test]
    fn numbers_are_rounded_where_they_are_printed() {
        assert_eq!(micros(0), "0.0");
        assert_eq!(micros(14_949), "14.9");
        assert_eq!(micros(14_950), "15.0");
        assert_eq!(ratio(15_000, 10_000), "1.50");
        assert_eq!(ratio(9_999, 10_000), "1.00");
        assert_eq!(per_second(5, Duration::from_millis(500)), 10);
    }
}
