//! Keeps the copy current through lost connections and a log that has moved on.

use super::FollowArgs;
use super::heartbeat::Heartbeat;
use anyhow::{Context, ensure};
use config::partitions::directory_of;
use std::io::ErrorKind;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use storage::identity::Identity;
use storage::log_stream::copy::LogCopy;
use storage::log_stream::currency::{
    HostWatch, Ranking, Verdict, is_leaderless, subscribe_to_current_host,
};
use storage::log_stream::subscription::Subscription;
use storage::log_stream::{Rejection, Source, StartAt, StreamError, replacement};
use storage::lost_end::LossMarks;
use sys::RealDisk;
use sys::host::boot;
use sys::timeouts::with_slack;

/// Longest wait for the next batch; bounds how late a signal is noticed.
const WAIT: Duration = Duration::from_millis(100);
/// Shortest time between two attempts to connect.
const RETRY: Duration = Duration::from_secs(1);
/// With `--once`. A backup that is slower than the venue would never end.
const REPLACEMENTS_MAX: u32 = 3;
/// With `--once`: time without a batch, after which the missing commands are given up.
const STALL_MAX: Duration = Duration::from_secs(15);

pub(super) struct Copying<'a> {
    args: &'a FollowArgs,
    source: &'a Source,
    watch: HostWatch,
    /// With `--once`: the hosts as they were at the start.
    at_start: Option<Ranking>,
    stop: &'a AtomicBool,
    copy: Option<LogCopy>,
    pub(super) heartbeat: Heartbeat,
    /// The venue has accepted the key once, so a hang-up means that it is stopping.
    was_accepted: bool,
    replacements: u32,
    /// When a host last had a batch that the copy lacked.
    advanced_at: Instant,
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
        let log = Identity::read(&RealDisk, &args.data)?;
        Ok(Self {
            args,
            source,
            watch: HostWatch::new(source.clone()),
            at_start: args.once.then(|| Ranking::of(source, log)),
            stop,
            copy,
            heartbeat: Heartbeat::default(),
            was_accepted: false,
            replacements: 0,
            advanced_at: Instant::now(),
            failure: String::new(),
        })
    }

    pub(super) fn run(mut self) -> anyhow::Result<()> {
        let end = self.copy_until_end();
        let is_once = self.args.once;
        // A failed run must not look like a power loss after the next reboot.
        let closed = self.close();
        let end = end?;
        if let Some(seq) = closed? {
            println!("stopped at sequence {seq}");
        }
        ensure!(
            end == End::Current || !is_once,
            "the copy was stopped before it was current\n  fix: run the same command again; it continues"
        );
        Ok(())
    }

    /// Syncs the copy, if there is one, and returns its last sequence.
    fn close(self) -> anyhow::Result<Option<u64>> {
        let Some(copy) = self.copy else { return Ok(None) };
        let seq = copy.seq();
        copy.finish()?;
        let marks = LossMarks::on(RealDisk, &self.args.data);
        if marks.is_copy()? {
            marks.end_run()?;
        }
        Ok(Some(seq))
    }

    fn copy_until_end(&mut self) -> anyhow::Result<End> {
        while !self.is_stopped() {
            let retry_at = Instant::now() + RETRY;
            let mut subscription = match self.connect() {
                Ok(subscription) => subscription,
                Err(error) => {
                    self.await_retry(error, retry_at)?;
                    continue;
                }
            };
            match self.follow(&mut subscription) {
                Ok(End::Current) => return Ok(End::Current),
                Ok(End::Left | End::Stopped) => {}
                // Another host may have the batches. Otherwise `connect` replaces the copy.
                Err(error) if host_ahead(&error).is_some() => {}
                Err(error) if self.backup_can_move(&error) => {
                    eprintln!("portcullis: {error:#}. Trying the other hosts");
                    self.sleep_until(retry_at);
                }
                Err(error) => self.await_retry(error, retry_at)?,
            }
        }
        Ok(End::Stopped)
    }

    fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// With `--once`, a lost connection is a failure only if no other host continues the copy.
    fn backup_can_move(&self, error: &anyhow::Error) -> bool {
        self.args.once
            && self.source.hosts.len() > 1
            && StreamError::is_passing(error)
            && self.advanced_at.elapsed() < with_slack(STALL_MAX)
    }

    /// Returns the error if only a person can correct it.
    fn await_retry(&mut self, error: anyhow::Error, until: Instant) -> anyhow::Result<()> {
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
        self.sleep_until(until);
        Ok(())
    }

    fn sleep_until(&self, until: Instant) {
        while Instant::now() < until && !self.is_stopped() {
            std::thread::sleep(WAIT);
        }
    }

    /// Afterwards there is a copy, which the subscription continues.
    fn connect(&mut self) -> anyhow::Result<Subscription> {
        let FollowArgs { data, durability, .. } = self.args;
        let source = match &self.at_start {
            Some(ranking) if !self.was_accepted => ranking.source().clone(),
            _ => self.watch.search(),
        };
        let Some(copy) = &self.copy else {
            let open = |source: &Source| Subscription::open(source, StartAt::Newest, true);
            let mut subscription = subscribe_to_current_host(&source, open)?;
            println!("{}: receiving a snapshot", subscription.host());
            self.was_accepted = true;
            mark_as_copy(self.args)?;
            self.copy = Some(LogCopy::receive(data, &mut subscription, *durability)?);
            self.advanced_at = Instant::now();
            return Ok(subscription);
        };
        let resumed = subscribe_to_current_host(&source, |source| copy.resume(data, source));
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
        self.advanced_at = Instant::now();
        Ok(subscription)
    }

    fn follow(&mut self, subscription: &mut Subscription) -> anyhow::Result<End> {
        let copy = self.copy.as_mut().expect("`connect` has opened it");
        mark_as_copy(self.args)?;
        let host = subscription.host().to_owned();
        println!("{host}: following from sequence {}", copy.seq());
        self.was_accepted = true;
        self.failure.clear();
        self.watch.on_connected(subscription);
        let needed_seq = self.at_start.as_ref().map_or(0, Ranking::committed_seq);
        let mut was_current = false;
        let mut named = Vec::new();
        while !self.stop.load(Ordering::Relaxed) {
            if self.watch.must_leave() {
                eprintln!("portcullis: {host}: this host lags, or is cut off from its cluster");
                return Ok(End::Left);
            }
            let seq = copy.seq();
            copy.turn(subscription, WAIT)?;
            self.watch.after_message(subscription);
            let is_behind = self.watch.verdict() == Verdict::Behind;
            if self.watch.verdict() == Verdict::Current {
                self.heartbeat.beat();
            }
            let has_all_of_host = copy.lag() == Some(0);
            if copy.seq() > seq || copy.lag().is_some_and(|lag| lag > 0) {
                self.advanced_at = Instant::now();
            }
            ensure!(
                !self.args.once || self.advanced_at.elapsed() < with_slack(STALL_MAX),
                "{host} serves the log only up to sequence {seq}, and the cluster has committed \
                 {needed_seq}\n  fix: give --from all hosts, and check `portcullis operate cluster`"
            );
            let is_current = has_all_of_host && !is_behind && copy.seq() >= needed_seq;
            if is_current && copy.other_partitions() != named {
                named = copy.other_partitions();
                warn_of_missing_partitions(&self.args.data, copy.partition(), &named);
            }
            if is_current && !was_current {
                println!("current at sequence {}", copy.seq());
                was_current = true;
                if self.args.once {
                    warn_of_missing_leader(self.source, &host);
                    self.at_start.iter().for_each(warn_of_silent_hosts);
                    return Ok(End::Current);
                }
            }
        }
        Ok(End::Stopped)
    }
}

/// Why a connection has ended without an error.
#[derive(Clone, Copy, PartialEq, Eq)]
enum End {
    /// With `--once`.
    Current,
    /// Another host has more.
    Left,
    /// By a signal.
    Stopped,
}

/// Makes a promotion skip the ids that the venue may have used since, and lets the next start
/// recognise a power loss.
fn mark_as_copy(FollowArgs { data, durability, .. }: &FollowArgs) -> anyhow::Result<()> {
    let marks = LossMarks::on(RealDisk, data);
    let marked = marks.mark_as_copy().and_then(|()| marks.begin_run(&boot(), *durability));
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

/// No error, because a cluster with a host that is down needs a backup too.
fn warn_of_silent_hosts(ranking: &Ranking) {
    let silent = ranking.silent_members().join(", ");
    if !silent.is_empty() {
        eprintln!(
            "portcullis: warning: the copy was not compared with {silent}, which gave no position \
             in this log\n  fix: check `portcullis operate cluster`"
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
