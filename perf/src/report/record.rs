//! What makes a result fit to be kept: its target, date and duration, its problems, and its
//! histograms in the files that HdrHistogram's tools read.

use super::distribution::Distribution;
use anyhow::Context;
use clap::Args;
use hdrhistogram::serialization::V2DeflateSerializer;
use hdrhistogram::serialization::interval_log::{IntervalLogWriterBuilder, Tag};
use jiff::Timestamp;
use serde_json::{Value, json};
use std::path::{Path, PathBuf};
use std::time::Duration;
use sys::threads::clock::{monotonic_ns, utc_now_ns};

/// What a command prints. With problems, its exit status is 1.
pub(crate) struct Printed {
    pub(crate) text: String,
    pub(crate) problems: Vec<String>,
}

impl From<String> for Printed {
    fn from(text: String) -> Self {
        Self { text, problems: Vec::new() }
    }
}

/// Files for histograms.
#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Output")]
pub(crate) struct FileArgs {
    /// Write the latency's percentiles to this file, in HdrHistogram's format.
    #[arg(long, value_name = "FILE")]
    pub(crate) hgrm: Option<PathBuf>,
    /// Write an HdrHistogram interval log in nanoseconds. The times without a tag are end-to-end.
    #[arg(long, value_name = "FILE")]
    pub(crate) hlog: Option<PathBuf>,
}

/// One line of an interval log.
pub(crate) struct Interval<'a> {
    pub(crate) tag: Option<&'static str>,
    /// From the start of the measured time.
    pub(crate) from: Duration,
    pub(crate) length: Duration,
    pub(crate) times: &'a Distribution,
}

/// The head of a result.
pub(crate) struct Record {
    /// Of [`crate::client::target::TargetArgs::json`].
    pub(crate) target: Value,
    began: Timestamp,
    pub(crate) length: Duration,
    pub(crate) problems: Vec<String>,
}

impl Record {
    /// `began_ns` is on the monotonic clock.
    pub(crate) fn new(target: Value, began_ns: u64, length: Duration) -> Self {
        let began = Timestamp::from_nanosecond((utc_now_ns() - (monotonic_ns() - began_ns)).into());
        Self { target, began: began.expect("it is about now"), length, problems: Vec::new() }
    }

    /// A file that cannot be written is a problem, and no reason to lose the result.
    pub(crate) fn save(&mut self, files: &FileArgs, all: &Distribution, log: &[Interval<'_>]) {
        let write = |path: &Path, content: anyhow::Result<Vec<u8>>| {
            let written = content.and_then(|content| Ok(std::fs::write(path, content)?));
            written.with_context(|| format!("cannot write {}", path.display())).err()
        };
        let errors = [
            files.hgrm.as_ref().and_then(|path| write(path, Ok(all.hgrm().into()))),
            files.hlog.as_ref().and_then(|path| write(path, self.interval_log(log))),
        ];
        self.problems.extend(errors.iter().flatten().map(|error| format!("{error:#}")));
    }

    fn interval_log(&self, intervals: &[Interval<'_>]) -> anyhow::Result<Vec<u8>> {
        let mut bytes = Vec::new();
        let mut serializer = V2DeflateSerializer::new();
        let mut log = IntervalLogWriterBuilder::new()
            .add_comment(&format!("portcullis-perf {}: {}", app::VERSION, self.line()))
            .with_start_time(self.began.into())
            .with_base_time(self.began.into())
            .with_max_value_divisor(1e6)
            .begin_log_with(&mut bytes, &mut serializer)?;
        for Interval { tag, from, length, times } in intervals {
            log.write_histogram(times.histogram(), *from, *length, tag.and_then(Tag::new))?;
        }
        Ok(bytes)
    }

    fn line(&self) -> String {
        let address = self.target["address"].as_str().unwrap_or_default();
        let seconds = self.length.as_secs_f64();
        format!("{address} · {:.0} · {seconds:.1} s measured", self.began)
    }

    /// The problems come first.
    pub(crate) fn print(self, as_json: bool, text: String, mut json: Value) -> Printed {
        let flags = self.problems.iter().map(|problem| format!("FAILED: {problem}"));
        let text = Vec::from_iter(flags.chain([self.line(), text])).join("\n");
        json["problems"] = json!(self.problems);
        json["target"] = self.target;
        json["date"] = json!(format!("{:.3}", self.began));
        json["seconds"] = json!(self.length.as_secs_f64());
        Printed { text: if as_json { json.to_string() } else { text }, problems: self.problems }
    }
}
