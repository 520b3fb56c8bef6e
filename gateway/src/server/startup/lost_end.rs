//! A start on a log that may have gone back: after a power loss, restore, promotion or truncation.
//!
//! It says so, raises the feed epoch, and has the engine skip ids, so that nothing that clients have
//! seen is used again. Unless the cause is a power loss or only suspected, the venue then waits for
//! `reopen`. `storage::lost_end` has the files.

use super::Start;
use super::log_sync::LogSync;
use anyhow::Context;
use cluster::venue_log::VenueLog;
use config::Config;
use std::io;
use std::path::Path;
use storage::feed_epoch::repair_epoch;
use storage::feed_epoch::{move_epoch, next_epoch};
use storage::identity::Identity;
use storage::journal::end_check::ExpectedEnd;
use storage::journal::synced::SyncedPosition;
use storage::lost_end::{LossMarks, Reopening};
use storage::truncation::Membership;
use sys::RealDisk;
use sys::host::boot;
use sys::threads::clock::utc_now_ns;

const MARKS_FAILED: &str = "cannot record whether the log is complete";

/// Why commands may be missing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Loss {
    Restored,
    Standby,
    UncleanBoot,
    /// A directory that was only moved looks the same.
    CopiedFiles,
}

impl Loss {
    const fn text(self) -> &'static str {
        match self {
            Self::Restored => "this log was restored",
            Self::Standby => "this log is a copy by `follow`",
            Self::UncleanBoot => {
                "power loss or unclean boot while the venue ran with durability `process`"
            }
            Self::CopiedFiles => "this data directory was copied or moved. If it is a backup",
        }
    }

    const fn reopening(self) -> Reopening {
        match self {
            Self::Restored | Self::Standby => Reopening::ByOperator,
            Self::UncleanBoot | Self::CopiedFiles => Reopening::Unattended,
        }
    }
}

/// What this start knows about the end of its log.
pub(super) struct LogEnd {
    marks: LossMarks<RealDisk>,
    /// A truncation has told the operator already.
    cause: Option<Loss>,
    /// The venue takes only cancels until `operate reopen`.
    pub(super) awaits_operator: bool,
    /// See `OutagePolicy::shortened_timeline`.
    pub(super) shortened_timeline: Option<u32>,
    /// `None`: other hosts have the log too.
    pub(super) expected: Option<ExpectedEnd>,
    /// See `EndRules`.
    pub(super) synced_before_power_loss: Option<u64>,
    /// The feed epoch from this start on, if it must rise.
    pub(super) next_epoch: Option<u32>,
    /// The log may have gone back behind `log.synced`.
    waives_synced: bool,
    sync: Option<LogSync>,
}

impl LogEnd {
    /// Called before the feed epoch is read. The log may still be refused, so the consequences wait
    /// for [`Self::declare_loss`].
    pub(super) fn examine(
        config: &Config,
        data: &Path,
        start: &Start,
        member: Option<&super::cluster::Host>,
    ) -> anyhow::Result<Self> {
        let marks = LossMarks::on(RealDisk, data);
        // A member of a cluster gets what it lacks from the others, and shares their feed epoch.
        let is_sole_copy = config.cluster.is_none()
            || start.is_first
                && matches!(Membership::read(&RealDisk, data)?, Membership::Standalone);
        let mut cause = None;
        if is_sole_copy {
            cause = cause_of_loss(&marks, start).context(MARKS_FAILED)?;
        } else if start.is_restored {
            tracing::warn!("--restored has no effect on a host that is in a cluster, or joins one");
        }
        if is_sole_copy && config.feed.epoch == 0 {
            repair_epoch(&RealDisk, data, utc_now_ns()).context("cannot check the feed epoch")?;
        }
        // A restored partition starts halted, and publishes before its link epoch declares the restore.
        let may_await_epoch = is_sole_copy && start.is_halted && config.venue.partitions.is_some();
        let raises_epoch = (cause.is_some() || may_await_epoch) && config.feed.epoch == 0;
        let next_epoch = raises_epoch.then(|| next_epoch(&RealDisk, data, utc_now_ns()));
        let next_epoch = next_epoch.transpose().context("cannot raise the feed epoch")?;
        let mut shortened_timeline = None;
        let reopenings = [cause.map(Loss::reopening), marks.required_skip().context(MARKS_FAILED)?];
        if reopenings.iter().any(Option::is_some) {
            shortened_timeline = Some(Identity::read(&RealDisk, data)?.map_or(1, |it| it.timeline));
        }
        let is_copy = marks.is_copy().context(MARKS_FAILED)?;
        let is_loss_certain = cause.is_some_and(|cause| cause != Loss::CopiedFiles);
        let waives_synced = start.is_restored || is_copy || may_await_epoch && !is_loss_certain;
        let synced_seq = SyncedPosition::read(&RealDisk, data)?.map(|synced| synced.seq);
        let is_boot_unclean = marks.is_boot_unclean(&boot()).context(MARKS_FAILED)?;
        let expected = match waives_synced {
            // A declared loss explains a missing last segment, as a power loss does.
            true => ExpectedEnd { synced_seq: None, is_boot_unclean: is_loss_certain },
            false => ExpectedEnd { synced_seq, is_boot_unclean },
        };
        // Neither a copy nor a member records a position.
        let synced_before_power_loss = match member {
            Some(member) if !is_sole_copy => member.has_lost_power().then_some(0),
            _ if !is_boot_unclean || !waives_synced => None,
            _ if is_copy => Some(0),
            _ => synced_seq,
        };
        Ok(Self {
            marks,
            cause,
            awaits_operator: reopenings.contains(&Some(Reopening::ByOperator)),
            shortened_timeline,
            expected: is_sole_copy.then_some(expected),
            synced_before_power_loss,
            next_epoch,
            waives_synced,
            sync: None,
        })
    }

    /// Records what [`Self::examine`] has found. The journal has been accepted.
    pub(super) fn declare_loss(&self, data: &Path) -> io::Result<()> {
        if let Some(cause) = self.cause {
            self.marks.require_skip(cause.reopening())?;
        }
        if let Some(epoch) = self.next_epoch {
            move_epoch(&RealDisk, data, epoch)?;
        }
        if self.waives_synced {
            SyncedPosition::remove(&RealDisk, data)?;
        }
        Ok(())
    }

    /// The journal ends at `last_seq`, and nothing has been appended yet.
    pub(super) fn begin_run(
        &mut self,
        config: &Config,
        log: &VenueLog,
        last_seq: u64,
    ) -> anyhow::Result<()> {
        if let Some(cause) = self.cause.map(Loss::text) {
            tracing::warn!(
                "{cause}: acknowledged orders, cancels, trades and admin commands after sequence \
                 {last_seq} may be lost. Their OrderIDs, trade ids and ExecIDs are skipped\n  fix: have members \
                 reconcile their orders and trades; see \"Lost commands\" in docs/outages.md"
            );
        } else if self.shortened_timeline.is_some() {
            tracing::info!("the log has lost its end: OrderIDs, trade ids and ExecIDs are skipped");
        }
        if self.awaits_operator {
            tracing::warn!(
                "the venue takes only cancels, and admin keys cannot pay out\n  fix: repeat what the \
                 log has lost, then run `portcullis operate reopen`"
            );
        }
        self.marks.end_copy().context(MARKS_FAILED)?;
        self.marks.adopt_files().context(MARKS_FAILED)?;
        let data = &config.host.data;
        match log {
            VenueLog::Alone(journal) => {
                self.sync = Some(LogSync::start(journal.syncer(data)));
            }
            VenueLog::Replicated(_) => {
                SyncedPosition::remove(&RealDisk, data).context(MARKS_FAILED)?
            }
        }
        match config.cluster {
            None => self.marks.begin_run(&boot(), config.host.durability),
            Some(_) => self.marks.end_run(),
        }
        .context(MARKS_FAILED)
    }

    /// Called before any client can connect, so that another power loss cannot undo the skip.
    pub(super) fn make_skip_durable(&self, log: &mut VenueLog) -> anyhow::Result<()> {
        if self.shortened_timeline.is_none() {
            return Ok(());
        }
        if let VenueLog::Alone(journal) = log {
            journal.sync().context("cannot sync the journal")?;
        }
        self.marks.confirm_skip().context(MARKS_FAILED)
    }

    /// The journal has been synced for the last time.
    pub(super) fn end_run(&self) -> anyhow::Result<()> {
        self.sync.iter().for_each(LogSync::record);
        self.marks.end_run().context(MARKS_FAILED)
    }
}

fn cause_of_loss(marks: &LossMarks<RealDisk>, start: &Start) -> io::Result<Option<Loss>> {
    if start.is_restored {
        return Ok(Some(Loss::Restored));
    }
    if marks.is_copy()? {
        return Ok(Some(Loss::Standby));
    }
    if marks.is_boot_unclean(&boot())? {
        return Ok(Some(Loss::UncleanBoot));
    }
    Ok(marks.has_other_files()?.then_some(Loss::CopiedFiles))
}
