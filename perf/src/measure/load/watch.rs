//! What the venue does in the background of a run: the shadow engine's lag, snapshots and reused
//! log segments. A thread of its own samples the venue's metrics and its journal directory.

use crate::report::venue_stages::get;
use anyhow::{Context, ensure};
use std::collections::{BTreeSet, HashMap};
use std::io::ErrorKind;
use std::ops::Range;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::{Duration, Instant, SystemTime};
use sys::threads::clock::monotonic_ns;

/// A scrape takes CPU time from the generator or the shadow engine, so they are rare.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(250);
const CATCH_UP_POLL_INTERVAL: Duration = Duration::from_millis(10);
/// The shadow engine must advance within this time.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Where to look.
#[derive(Clone, Debug)]
pub(super) struct Probe {
    /// `host.ready` of the venue.
    pub(super) metrics: String,
    /// `None`: the venue was not started here.
    pub(super) data: Option<PathBuf>,
}

/// The venue's metrics at one time.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Sample {
    at_ns: u64,
    lag_commands: u64,
    snapshot_commands: u64,
    log_bytes: u64,
    open_orders: u64,
    /// Requests that have waited for funds, and the sum of their waits.
    pub(super) waits: u64,
    pub(super) waited_us: u64,
}

/// The background of the measured time. Counts are lower bounds: two events of a kind between two
/// samples may count as one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Background {
    pub(crate) samples: usize,
    pub(crate) lag_commands_p50: u64,
    pub(crate) lag_commands_max: u64,
    /// From the last response until the shadow engine has applied everything.
    pub(crate) catch_up: Duration,
    pub(crate) snapshots: usize,
    /// Recycled segments that the log has entered. `None`: the data directory is unknown.
    pub(crate) segments_reused: Option<usize>,
    /// Requests that had waited for funds before the warm-up, while the book was filled.
    pub(crate) earlier_waits: u64,
}

impl Probe {
    /// Waits until the shadow engine has applied the whole log.
    ///
    /// # Errors
    /// There are no metrics, or the shadow engine has stopped.
    pub(super) fn catch_up(&self) -> anyhow::Result<Sample> {
        let mut least = u64::MAX;
        let mut since = Instant::now();
        loop {
            let sample = self.sample()?;
            match sample {
                Some(sample) if sample.lag_commands == 0 => return Ok(sample),
                Some(Sample { lag_commands, .. }) if lag_commands < least => {
                    least = lag_commands;
                    since = Instant::now();
                }
                _ => ensure!(since.elapsed() < TIMEOUT, "the shadow engine does not catch up"),
            }
            std::thread::sleep(CATCH_UP_POLL_INTERVAL);
        }
    }

    /// Verifies the venue's count of open orders, once it is at rest. While its shadow engine is
    /// busy, a scrape repeats an earlier count, so only a lasting difference is an error.
    pub(super) fn verify_open_orders(
        &self,
        verify: impl Fn(u64) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let began = Instant::now();
        loop {
            let result = verify(self.catch_up()?.open_orders);
            if result.is_ok() || began.elapsed() >= TIMEOUT {
                return result;
            }
            std::thread::sleep(CATCH_UP_POLL_INTERVAL);
        }
    }

    /// `None`: the venue could not yet read the state of its shadow engine.
    fn sample(&self) -> anyhow::Result<Option<Sample>> {
        let text = get(&self.metrics, "metrics")?;
        let float = |name: &str| {
            let mut lines = text.lines().filter_map(|line| line.strip_prefix("portcullis_"));
            let value = lines.find_map(|line| line.strip_prefix(name)?.strip_prefix(' '))?;
            value.parse::<f64>().ok()
        };
        let value = |name: &str| float(name).map(|value| value as u64);
        let required = |name: &str| {
            value(name).with_context(|| format!("{} lacks portcullis_{name}", self.metrics))
        };
        let log_bytes = required("log_bytes_total")?;
        let Some(lag_commands) = value("derived_data_behind_commands") else { return Ok(None) };
        // The engine's totals are absent until a busy shadow engine has answered a scrape.
        let Some(open_orders) = value("open_orders") else { return Ok(None) };
        Ok(Some(Sample {
            at_ns: monotonic_ns(),
            lag_commands,
            snapshot_commands: required("snapshot_commands")?,
            log_bytes,
            open_orders,
            waits: required("funds_waits_total")?,
            waited_us: float("funds_wait_seconds_total")
                .map_or(0, |seconds| (seconds * 1e6) as u64),
        }))
    }
}

/// Samples until it is finished or dropped.
pub(super) struct Watch {
    probe: Probe,
    stop: Sender<()>,
    thread: JoinHandle<anyhow::Result<(Vec<Sample>, Segments)>>,
}

impl Watch {
    /// Begins once the shadow engine has caught up with earlier work.
    pub(super) fn start(probe: &Probe) -> anyhow::Result<Self> {
        let (stop, stopped) = channel();
        let mut samples = vec![probe.catch_up()?];
        let own = probe.clone();
        let mut segments = Segments::default();
        segments.look(own.data.as_deref())?;
        let thread = std::thread::Builder::new().name("watch".into()).spawn(move || {
            loop {
                let is_last =
                    stopped.recv_timeout(SAMPLE_INTERVAL) != Err(RecvTimeoutError::Timeout);
                samples.extend(own.sample()?);
                segments.look(own.data.as_deref())?;
                if is_last {
                    return Ok((samples, segments));
                }
            }
        })?;
        Ok(Self { probe: probe.clone(), stop, thread })
    }

    /// Returns the background of the `measured` time, once the venue is at rest.
    pub(super) fn finish(self, measured: &Range<u64>) -> anyhow::Result<Background> {
        let began = Instant::now();
        drop(self.stop);
        let (samples, segments) = self.thread.join().ok().context("the watch has panicked")??;
        self.probe.catch_up()?;
        let segments = self.probe.data.is_some().then_some(&segments);
        Ok(summarise(&samples, measured, segments, began.elapsed()))
    }
}

/// Uses the samples from the first in the measured time to the first after it.
fn summarise(
    samples: &[Sample],
    measured: &Range<u64>,
    segments: Option<&Segments>,
    catch_up: Duration,
) -> Background {
    let first_from =
        |ns: u64| samples.iter().position(|one| one.at_ns >= ns).unwrap_or(samples.len() - 1);
    let earlier_waits = samples[0].waits;
    let samples = &samples[first_from(measured.start)..=first_from(measured.end)];
    let mut lags: Vec<_> = samples.iter().map(|sample| sample.lag_commands).collect();
    lags.sort_unstable();
    let is_new = |two: &&[Sample]| two[0].snapshot_commands != two[1].snapshot_commands;
    let written = samples[0].log_bytes..samples[samples.len() - 1].log_bytes;
    Background {
        samples: samples.len(),
        lag_commands_p50: lags[lags.len() / 2],
        lag_commands_max: lags[lags.len() - 1],
        catch_up,
        snapshots: samples.windows(2).filter(is_new).count(),
        segments_reused: segments.map(|segments| segments.reused_in(&written)),
        earlier_waits,
    }
}

/// Recognises a recycled segment: a file that was seen under another number.
#[derive(Default)]
struct Segments {
    /// By inode and creation time, because a new file can get the inode of a deleted one.
    numbers: HashMap<(u64, Option<SystemTime>), u64>,
    /// The log offsets at which recycled segments begin.
    reused: BTreeSet<u64>,
}

impl Segments {
    fn look(&mut self, data: Option<&Path>) -> anyhow::Result<()> {
        let Some(journal) = data.map(|data| data.join("journal")) else { return Ok(()) };
        let entries = std::fs::read_dir(&journal);
        for entry in entries.with_context(|| format!("cannot list {}", journal.display()))? {
            let entry = entry?;
            let name = entry.file_name();
            let number = name.to_str().and_then(|name| name.strip_suffix(".log")?.parse().ok());
            let Some(number) = number else { continue };
            let file = match entry.metadata() {
                // Renamed or deleted since the listing.
                Err(error) if error.kind() == ErrorKind::NotFound => continue,
                file => file?,
            };
            let before = self.numbers.insert((file.ino(), file.created().ok()), number);
            if before.is_some_and(|before| before != number) {
                self.reused.insert(number * file.len());
            }
        }
        Ok(())
    }

    /// Segments are recycled ahead of their use, so only those count that were written.
    fn reused_in(&self, log_bytes: &Range<u64>) -> usize {
        self.reused.iter().filter(|start| log_bytes.contains(start)).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;

    /// A venue without lag, which has these totals in its successive scrapes.
    fn probe_of(totals: [&'static str; 2]) -> Probe {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let metrics = listener.local_addr().unwrap().to_string();
        let head = "HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n";
        let lag = "portcullis_log_bytes_total 9\nportcullis_snapshot_commands 0\n\
            portcullis_derived_data_behind_commands 0\n";
        std::thread::spawn(move || {
            for totals in totals {
                let (mut stream, _) = listener.accept().unwrap();
                BufReader::new(&stream).lines().find(|line| line.as_ref().unwrap().is_empty());
                write!(stream, "{head}{lag}{totals}").unwrap();
            }
        });
        Probe { metrics, data: None }
    }

    const TOTALS: &str = "portcullis_open_orders 7\nportcullis_funds_waits_total 2\n";

    #[test]
    fn catching_up_waits_until_a_busy_shadow_engine_has_reported_its_totals() {
        let sample = probe_of(["", TOTALS]).catch_up().unwrap();
        assert_eq!((sample.open_orders, sample.waits), (7, 2));
    }

    #[test]
    fn an_outdated_count_of_open_orders_is_read_again() {
        let outdated = "portcullis_open_orders 9\nportcullis_funds_waits_total 2\n";
        let verify = |counted| {
            ensure!(counted == 7, "{counted} open orders");
            Ok(())
        };
        probe_of([outdated, TOTALS]).verify_open_orders(verify).unwrap();
    }

    #[test]
    fn only_the_measured_time_counts() {
        let sample = |(at_ns, lag_commands, snapshot_commands)| Sample {
            at_ns,
            lag_commands,
            snapshot_commands,
            log_bytes: at_ns * 10,
            ..Sample::default()
        };
        let samples = [(0, 900, 0), (10, 5, 1), (20, 70, 1), (30, 6, 2), (40, 800, 3)].map(sample);
        let segments = Segments { reused: [50, 150, 250, 350].into(), ..Segments::default() };
        let expected = Background {
            earlier_waits: 0,
            samples: 3,
            lag_commands_p50: 6,
            lag_commands_max: 70,
            catch_up: Duration::ZERO,
            snapshots: 1,
            segments_reused: Some(2),
        };
        assert_eq!(summarise(&samples, &(5..25), Some(&segments), Duration::ZERO), expected);
        let short = summarise(&samples, &(11..12), Some(&segments), Duration::ZERO);
        assert_eq!((short.samples, short.snapshots, short.segments_reused), (1, 0, Some(0)));
    }

    #[test]
    fn a_renamed_segment_is_reused_and_a_new_one_is_not() {
        let data = std::env::temp_dir().join(format!("portcullis-watch-{}", std::process::id()));
        let file = |number: u64| data.join(format!("journal/{number:012}.log"));
        std::fs::create_dir_all(data.join("journal")).unwrap();
        let mut segments = Segments::default();
        for number in 0..2 {
            std::fs::write(file(number), [0; 100]).unwrap();
            segments.look(Some(&data)).unwrap();
        }
        assert_eq!(segments.reused_in(&(0..1000)), 0);
        std::fs::rename(file(0), file(2)).unwrap();
        segments.look(Some(&data)).unwrap();
        std::fs::remove_dir_all(&data).unwrap();
        assert_eq!((segments.reused_in(&(0..200)), segments.reused_in(&(0..201))), (0, 1));
    }
}
