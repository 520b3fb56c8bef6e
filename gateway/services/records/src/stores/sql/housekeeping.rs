//! What a store does between writes: partitions, `keep_days`, the backfill, row policies and
//! subscribers.
//!
//! Work that meets a lock is postponed, so that no reader delays the recording.

use super::layout::shown_tables;
use super::partitions::DAYS_AHEAD;
use super::subscribers::SubscriberWatch;
use super::{SqlStore, access, backfill, expiry};
use crate::config::Layout;
use crate::database::Dialect;
use crate::failure::Failure;
use admin::order_numbers::OrderNumbers;
use engine::Engine;
use problems::ProblemKind;
use sbe_schemas::units::NS_PER_DAY;
use std::time::{Duration, Instant};

/// Pause before postponed work is tried again.
const RETRY: Duration = Duration::from_secs(60);
/// Pause after `keep_days` has failed, since each attempt reads all expired rows.
const RETRY_AFTER_FAILURE: Duration = Duration::from_secs(3600);
/// After this time, the backfill gives way to the recording.
const BACKFILL_TURN: Duration = Duration::from_secs(1);
const USERS_INTERVAL: Duration = Duration::from_secs(3);

/// When each task is due.
pub(super) struct Schedule {
    /// The last day whose daily work is done.
    done_day: u64,
    daily_at: Instant,
    layout_at: Instant,
    users_at: Instant,
    subscribers: SubscriberWatch,
}

impl Schedule {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            done_day: 0,
            daily_at: now,
            layout_at: now,
            users_at: now,
            subscribers: SubscriberWatch::default(),
        }
    }
}

impl SqlStore {
    /// What a user has built can make each task fail, and the recording needs none.
    pub(super) fn keep_house(&mut self, engine: &Engine) {
        if Instant::now() >= self.schedule.layout_at {
            let (task, result) = match self.layout {
                Layout::Plain => ("completing earlier orders and fills", self.backfill(engine)),
                Layout::Compact => ("applying readers' rights in the views", self.secure_views()),
            };
            if result.is_err() {
                self.schedule.layout_at = Instant::now() + RETRY;
            }
            self.report_postponed("layout", task, result.err());
        }
        if Instant::now() >= self.schedule.users_at && self.database.dialect() == Dialect::Postgres
        {
            self.schedule.users_at = Instant::now() + USERS_INTERVAL;
            let result = self.check_users();
            self.report_postponed("readers", "checking policies and subscribers", result.err());
        }
        let day = engine.now() / NS_PER_DAY;
        if day > self.schedule.done_day && Instant::now() >= self.schedule.daily_at {
            let result = self.begin_day(day);
            let name = &self.config.name;
            let mut lock_timeout = None;
            match result {
                Ok(()) => {
                    ProblemKind::RetentionFails.clear(name);
                    self.schedule.done_day = day;
                }
                Err(failure) if failure.is_lock_timeout() => {
                    lock_timeout = Some(failure);
                    self.schedule.daily_at = Instant::now() + RETRY;
                }
                // A user's foreign key can forbid a deletion. Writes create their own partitions.
                Err(failure) => {
                    ProblemKind::RetentionFails
                        .raise(name, format!("{name}: housekeeping has failed: {failure}"));
                    self.schedule.daily_at = Instant::now() + RETRY_AFTER_FAILURE;
                }
            }
            self.report_postponed("day", "housekeeping", lock_timeout);
        }
    }

    fn report_postponed(&self, subject: &str, task: &str, failure: Option<Failure>) {
        let name = &self.config.name;
        let text = failure.map(|failure| format!("{name}: {task} is postponed: {failure}"));
        ProblemKind::HousekeepingIsPostponed.set(format!("{name}: {subject}"), text);
    }

    fn check_users(&mut self) -> Result<(), Failure> {
        let name = &self.config.name;
        let views = access::views_that_bypass_policies(&mut *self.database)?;
        let describe = || {
            format!("{name}: these views ignore their readers' row policies: {}", views.join(", "))
        };
        ProblemKind::ViewBypassesPolicy.set(name, (!views.is_empty()).then(describe));
        self.schedule.subscribers.check(&mut *self.database, name, self.layout)
    }

    fn backfill(&mut self, engine: &Engine) -> Result<(), Failure> {
        let deadline = Instant::now() + BACKFILL_TURN;
        while backfill::is_pending(&mut *self.database)? && Instant::now() < deadline {
            self.in_turn(|store| {
                store.database.limit_lock_wait("1500ms")?;
                store.rows().set_numbering(OrderNumbers::of(Some(engine)))?;
                backfill::step(&mut *store.database)
            })?;
        }
        Ok(())
    }

    fn secure_views(&mut self) -> Result<(), Failure> {
        for view in shown_tables() {
            if access::bypasses_policies(&mut *self.database, view.name)? {
                self.in_turn(|store| {
                    store.database.limit_lock_wait("500ms")?;
                    access::secure(&mut *store.database, view.name)
                })?;
            }
        }
        access::revoke_from_former_readers(&mut *self.database)
    }

    /// Creates the partitions of the next days, and applies `keep_days`.
    fn begin_day(&mut self, day: u64) -> Result<(), Failure> {
        self.in_turn(|store| {
            store.database.limit_lock_wait("100ms")?;
            for table in store.layout.partitioned() {
                let midnights = (day..=day + DAYS_AHEAD).map(|day| day * NS_PER_DAY);
                store.partitions.cover(&mut *store.database, table, midnights)?;
            }
            Ok(())
        })?;
        let Some(days) = self.config.keep_days else { return Ok(()) };
        let before_ns = day.saturating_sub(days.into()) * NS_PER_DAY;
        self.in_turn(|store| expiry::delete_before(store.rows(), before_ns))
    }
}
