//! Builds the response to a Prometheus scrape from values that are read at that moment.
//!
//! The `prometheus` crate writes the text format. Its registry is not used: hot threads keep their
//! own counters.

use prometheus::TextEncoder;
use prometheus::proto::{
    Bucket, Counter, Gauge, Histogram, LabelPair, Metric, MetricFamily, MetricType,
};

/// Names and values of the labels of one series.
pub type Labels<'a> = &'a [(&'a str, &'a str)];

/// The value of a sample. Prometheus stores each as a 64-bit float.
pub trait Sample {
    /// The nearest float; 0 or 1 for a condition.
    fn to_f64(self) -> f64;
}

impl Sample for f64 {
    fn to_f64(self) -> f64 {
        self
    }
}

impl Sample for u64 {
    fn to_f64(self) -> f64 {
        self as f64
    }
}

impl Sample for usize {
    fn to_f64(self) -> f64 {
        self as f64
    }
}

impl Sample for bool {
    fn to_f64(self) -> f64 {
        self.into()
    }
}

/// The series of one scrape. They may be added in any order.
pub struct Scrape {
    prefix: &'static str,
    families: Vec<MetricFamily>,
}

impl Scrape {
    /// All names will begin with `prefix` and an underscore.
    pub fn new(prefix: &'static str) -> Self {
        Self { prefix, families: Vec::new() }
    }

    /// Adds a gauge without labels.
    pub fn gauge(&mut self, name: &str, help: &str, value: impl Sample) {
        self.gauge_with(name, help, &[], value);
    }

    /// Adds a counter without labels.
    pub fn counter(&mut self, name: &str, help: &str, value: u64) {
        self.counter_with(name, help, &[], value);
    }

    /// Adds one series of a gauge.
    pub fn gauge_with(&mut self, name: &str, help: &str, labels: Labels, value: impl Sample) {
        let mut gauge = Gauge::default();
        gauge.set_value(value.to_f64());
        self.add(name, help, MetricType::GAUGE, labels).set_gauge(gauge);
    }

    /// Adds one series of a counter.
    pub fn counter_with(&mut self, name: &str, help: &str, labels: Labels, value: u64) {
        let mut counter = Counter::default();
        counter.set_value(value.to_f64());
        self.add(name, help, MetricType::COUNTER, labels).set_counter(counter);
    }

    /// Adds a counter of seconds.
    pub fn time_counter(&mut self, name: &str, help: &str, ns: u64) {
        let mut counter = Counter::default();
        counter.set_value(ns.to_f64() / 1e9);
        self.add(name, help, MetricType::COUNTER, &[]).set_counter(counter);
    }

    /// Adds one series of a histogram. `buckets` are finite upper bounds with cumulative counts.
    pub fn histogram_with(
        &mut self,
        name: &str,
        help: &str,
        labels: Labels,
        buckets: impl Iterator<Item = (f64, u64)>,
        sum: f64,
        count: u64,
    ) {
        let buckets = buckets.map(|(upper_bound, count)| {
            let mut bucket = Bucket::default();
            bucket.set_upper_bound(upper_bound);
            bucket.set_cumulative_count(count);
            bucket
        });
        let mut histogram = Histogram::default();
        histogram.set_bucket(buckets.collect());
        histogram.set_sample_sum(sum);
        histogram.set_sample_count(count);
        self.add(name, help, MetricType::HISTOGRAM, labels).set_histogram(histogram);
    }

    /// Adds the process's current problems. That metric has the same name in every program.
    pub fn add_problems(&mut self) {
        let mut shared = Self::new("portcullis");
        for problems::Problem { kind, subject, .. } in problems::current() {
            let labels = [
                ("kind", kind.name()),
                ("severity", kind.severity().name()),
                ("subject", &subject),
            ];
            shared.gauge_with("problem", "A current problem; always 1", &labels, true);
        }
        self.families.extend(shared.families);
    }

    /// The series in the text format, version 0.0.4.
    pub fn encode(&self) -> String {
        let text = TextEncoder::new().encode_to_string(&self.families);
        text.expect("every family has a name and a series")
    }

    fn add(&mut self, name: &str, help: &str, kind: MetricType, labels: Labels) -> &mut Metric {
        let name = format!("{}_{name}", self.prefix);
        let known = self.families.iter().position(|family| family.name() == name);
        let index = known.unwrap_or_else(|| {
            let mut family = MetricFamily::default();
            family.set_name(name);
            family.set_help(help.into());
            family.set_field_type(kind);
            self.families.push(family);
            self.families.len() - 1
        });
        let labels = labels.iter().map(|&(name, value)| {
            let mut label = LabelPair::default();
            label.set_name(name.into());
            label.set_value(value.into());
            label
        });
        let series = self.families[index].mut_metric();
        series.push(Metric::from_label(labels.collect()));
        series.last_mut().expect("just added")
    }
}
