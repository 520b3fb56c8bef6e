//! Keeps the copy current through lost connections and a log that has moved on.

use super::FollowArgs;
use super::heartbeat::Heartbeat;
use anyhow::{Context, bail, ensure};
use config::partitions::directory_of;
use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use storage::log_stream::copy::LogCopy;
use storage::log_stream::isolation::{IsolationWatch, is_leaderless, subscribe_to_current_host};
use storage::log_stream::subscription::Subscription;
use storage::log_stream::{Rejection, Source, StartAt, StreamError, replacement};
use storage::lost_end::LossMarks;
use sys::RealDisk;

/// Longest wait for the next batch; bounds how late a signal is noticed.
const WAIT: Duration = Duration::from_millis(100);
/// Pause before the next attempt to connect.
const RETRY: Duration = Duration::from_secs(1);
/// With `--once`. A backup that is slower than the venue would never end.
const REPLACEMENTS_MAX: u32 = 3;

pub(super) struct Copying<'a> {
    args: &'a FollowArgs,
    source: &'a Source,
    stop: &'a AtomicBool,
    copy: Option<LogCopy>,
    pub(super) heartbeat: Heartbeat,
    /// The venue has accepted the key once, so a hang-up means that it is stopping.
    was_accepted: bool,
    replacements: u32,
    /// The last reason for a retry. It is printed once.
    failure: String,
}

impl<'a> Copying<'a> {
    pub(super) fn open(
        args: &'a FollowArgs,
        source: &'a Source,
        stop: &'a AtomicBool,
    ) -> anyhow::Result<Self> {
        let copy = LogCopy::existing(&args.data, args.durability)
            .with_context(|| args.data.display().to_string())?;
        Ok(Self {
            args,
            source,
            stop,
            copy,
            heartbeat: Heartbeat::default(),
            was_accepted: false,
            replacements: 0,
            failure: String::new(),
        })
    }

    pub(super) fn run(mut self) -> anyhow::Result<()> {
        while !self.is_stopped() {
            let mut subscription = match self.connect() {
                Ok(subscription) => subscription,
                Err(error) => {
                    self.await_retry(error)?;
                    continue;
                }
            };
            match self.follow(&mut subscription) {
                Ok(()) => break,
                // Another host may have the batches. Otherwise `connect` replaces the copy.
                Err(error) if host_ahead(&error).is_some() => {}
                Err(error) => self.await_retry(error)?,
            }
        }
        if let Some(copy) = self.copy {
            let seq = copy.seq();
            copy.finish()?;
            println!("stopped at sequence {seq}");
        }
        Ok(())
    }

    fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Returns the error if only a person can correct it.
    fn await_retry(&mut self, error: anyhow::Error) -> anyhow::Result<()> {
        if error.downcast_ref().is_some_and(has_diverged) {
            self.heartbeat.report_rejection(self.source);
        }
        let is_mistake = !self.was_accepted && error.downcast_ref().is_some_and(suggests_mistake);
        if self.args.once || is_mistake || !StreamError::is_passing(&error) {
            return Err(error);
        }
        let failure = format!("{error:#}");
        if failure != self.failure {
            eprintln!("portcullis: {failure}. Retrying");
            self.failure = failure;
        }
        let until = Instant::now() + RETRY;
        while Instant::now() < until && !self.is_stopped() {
            std::thread::sleep(WAIT);
        }
        Ok(())
    }

    /// Afterwards there is a copy, which the subscription continues.
    fn connect(&mut self) -> anyhow::Result<Subscription> {
        let FollowArgs { data, durability, .. } = self.args;
        let Some(copy) = &self.copy else {
            let open = |source: &Source| Subscription::open(source, StartAt::Newest, true);
            let mut subscription = subscribe_to_current_host(self.source, open)?;
            println!("{}: receiving a snapshot", subscription.host());
            self.was_accepted = true;
            mark_as_copy(data)?;
            self.copy = Some(LogCopy::receive(data, &mut subscription, *durability)?);
            return Ok(subscription);
        };
        let resumed = subscribe_to_current_host(self.source, |source| copy.resume(data, source));
        match resumed.as_ref().err().and_then(host_ahead) {
            Some(host) => self.replace_copy(host),
            None => resumed,
        }
    }

    fn replace_copy(&mut self, host: &str) -> anyhow::Result<Subscription> {
        let FollowArgs { data, durability, once, .. } = self.args;
        self.was_accepted = true;
        self.replacements += 1;
        ensure!(
            !once || self.replacements <= REPLACEMENTS_MAX,
            "the venue deletes its log faster than this copy receives it\n  fix: use a faster disk \
             or network, or raise the venue's host.snapshot_commands"
        );
        let old = self.copy.as_ref().expect("only a copy can be behind");
        let source = Source { hosts: vec![host.into()], ..self.source.clone() };
        let mut subscription = replacement::subscribe(data, old, &source)?;
        println!(
            "{host}: the venue no longer has the log after sequence {}; receiving a snapshot",
            old.seq()
        );
        let new = replacement::receive(data, &mut subscription, *durability)?;
        if new.is_damaged() {
            eprintln!(
                "portcullis: warning: the message stores of {host} are damaged\n  fix: run \
                 `portcullis snapshot verify` there; see docs/troubleshooting.md"
            );
        }
        let old = self.copy.take().expect("only a copy can be behind");
        let kept = replacement::swap(data, old, &new)?;
        println!("the previous copy is kept in {}", kept.display());
        self.copy = LogCopy::existing(data, *durability)?;
        Ok(subscription)
    }

    fn follow(&mut self, subscription: &mut Subscription) -> anyhow::Result<()> {
        let copy = self.copy.as_mut().expect("`connect` has opened it");
        mark_as_copy(&self.args.data)?;
        println!("{}: following from sequence {}", subscription.host(), copy.seq());
        self.was_accepted = true;
        self.failure.clear();
        let mut was_current = false;
        let mut named = Vec::new();
        let watch = IsolationWatch::start(self.source, subscription.host());
        while !self.stop.load(Ordering::Relaxed) {
            if watch.other_hosts().is_some() {
                let error = io::Error::other("this host is cut off from its cluster");
                bail!(StreamError::Io { host: subscription.host().into(), error });
            }
            copy.turn(subscription, WAIT)?;
            self.heartbeat.beat();
            let is_current = copy.lag() == Some(0);
            if is_current && copy.other_partitions() != named {
                named = copy.other_partitions();
                warn_of_missing_partitions(&self.args.data, copy.partition(), &named);
            }
            if is_current && !was_current {
                println!("current at sequence {}", copy.seq());
                was_current = true;
                if self.args.once {
                    warn_of_missing_leader(self.source, subscription.host());
                    return Ok(());
                }
            }
        }
        Ok(())
    }
}

/// Makes a promotion skip the ids that the venue may have used since.
fn mark_as_copy(data: &Path) -> anyhow::Result<()> {
    let marked = LossMarks::on(RealDisk, data).mark_as_copy();
    marked.with_context(|| format!("{}: cannot mark it as a copy", data.display()))
}

/// A wrong key, or a text that is no address.
fn suggests_mistake(error: &StreamError) -> bool {
    error.suggests_wrong_key()
        || matches!(error, StreamError::Io { error, .. } if error.kind() == ErrorKind::InvalidInput)
}

/// The host whose log begins after the end of the copy.
fn host_ahead(error: &anyhow::Error) -> Option<&str> {
    match error.downcast_ref()? {
        StreamError::Refused { host, refusal: Rejection::Behind } => Some(host),
        _ => None,
    }
}

/// The copy is of this venue, but has commands that the venue lacks.
fn has_diverged(error: &StreamError) -> bool {
    match error {
        StreamError::Refused { refusal: Rejection::OtherLog { .. }, .. } => true,
        StreamError::Refused { refusal: Rejection::Identity { venue, copy, .. }, .. } => {
            venue.id == copy.id
        }
        _ => false,
    }
}

/// No error, because a cluster that has lost its quorum needs a backup too.
fn warn_of_missing_leader(source: &Source, host: &str) {
    if is_leaderless(source, host) {
        eprintln!(
            "portcullis: warning: {host} has no leader, so other hosts may have later commands\n  \
             fix: give --from all hosts of the cluster, and check `portcullis operate cluster`"
        );
    }
}

/// A partition is not missing if its copy is where a data directory has it.
fn warn_of_missing_partitions(data: &Path, own: u32, others: &[u8]) {
    let first = if own == 1 { data.into() } else { data.join("..") };
    let is_missing = |other: &&u8| !directory_of(&first, (**other).into()).join("journal").is_dir();
    let missing = Vec::from_iter(others.iter().filter(is_missing).map(u8::to_string));
    if !missing.is_empty() {
        eprintln!(
            "portcullis: this copy has only partition {own}, and lacks partition {}\n  \
             fix: run one `follow` for each, into DIR/partition-K for a further one",
            missing.join(", ")
        );
    }
}
