//! Work that outlives its command: suspended jobs, and requests that wait for them.
//!
//! Every job and request has a *ticket*, which rises in log order. Nothing waits for something that
//! itself waits for a younger ticket, so there is no deadlock. The rules are in `rules/slices/`.
//! Next: `queue.rs` (requests), `save.rs` (snapshots).

pub(crate) mod queue;
pub(super) mod save;

use crate::collections::extent::tables;
use crate::limits::Limits;
use crate::log::command::COMMAND_BYTES_MAX;
use crate::log::event::Conn;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::request_context::{Awaits, Requester};
use crate::state::tasks::{
    AccountResponse, Changes, FollowUps, Listing, Mass, MassResponse, QuoteCancel, Scope,
};
use queue::RequestQueue;
use sbe_schemas::types::Side;
use std::collections::VecDeque;

/// With this many jobs, a request that could start another one waits. Several checks read all jobs.
pub(crate) const JOBS_MAX: usize = 256;

/// A task between two slices.
#[derive(Clone, Copy)]
pub(crate) enum Work {
    /// Stops that trades have triggered, or a pause after an order with many fills.
    Cascade(InstrumentIndex),
    /// See [`Backlog::follow_ups`].
    FollowUps,
    Phases(Changes),
    Mass(Mass),
    QuoteCancel(QuoteCancel),
    /// With the first order slot that is not checked yet.
    DayEnd(u32),
    Listing(Listing),
    Account(AccountResponse),
    /// Timers that are overdue.
    Timers,
    /// Requests of the waiting room that could go on.
    Waiters,
}

/// The orders that a job cancels.
#[derive(Clone, Copy)]
pub(crate) struct CancelFilter {
    pub(crate) scope: Scope,
    pub(crate) instrument: Option<InstrumentIndex>,
    pub(crate) side: Option<Side>,
    pub(crate) quotes_only: bool,
}

impl Work {
    pub(crate) fn cancels(&self) -> Option<CancelFilter> {
        match *self {
            Self::Mass(Mass { response: MassResponse::Status { .. }, .. }) => None,
            Self::Mass(Mass { scope, instrument, side, .. }) => {
                Some(CancelFilter { scope, instrument, side, quotes_only: false })
            }
            Self::QuoteCancel(cancel) => Some(CancelFilter {
                scope: Scope::Session(cancel.session),
                instrument: InstrumentIndex::from_number(cancel.instrument),
                side: None,
                quotes_only: true,
            }),
            _ => None,
        }
    }

    pub(crate) fn awaits(&self) -> Awaits {
        if self.has_response() { Awaits::Response } else { Awaits::Nothing }
    }

    /// Whether the response to a request is incomplete until this is done.
    pub(crate) fn has_response(&self) -> bool {
        match self {
            Self::Mass(mass) => !matches!(mass.response, MassResponse::Nobody),
            Self::QuoteCancel(cancel) => cancel.reason == 0,
            Self::Phases(changes) => changes.responds,
            Self::Listing(_) | Self::Account(_) => true,
            Self::Cascade(_) | Self::FollowUps | Self::DayEnd(_) | Self::Timers | Self::Waiters => {
                false
            }
        }
    }
}

/// The command that has caused a job or is queued.
#[derive(Clone, Copy)]
pub(crate) struct Origin {
    pub(crate) ticket: u64,
    pub(crate) seq: u64,
    pub(crate) requester: Requester,
    pub(crate) operator_conn: Conn,
}

impl Origin {
    pub(crate) fn is_of(&self, session: SessionIndex) -> bool {
        self.requester.session == session.number()
    }
}

#[derive(Clone, Copy)]
pub(crate) struct Job {
    pub(crate) work: Work,
    pub(crate) origin: Origin,
    /// Ticket of a queued order that this job must cancel too, and therefore waits for.
    pub(crate) awaits: Option<u64>,
}

/// Progress of the current slice.
#[derive(Clone, Copy)]
pub(crate) enum Slice {
    /// Number of jobs that have not had their turn.
    Jobs(usize),
    /// Position in the queue, and the number of requests that may still be executed.
    Requests { next: usize, left: u64 },
}

#[derive(Default)]
pub(crate) struct Backlog {
    /// In the order of their turns.
    pub(crate) jobs: VecDeque<Job>,
    pub(crate) requests: RequestQueue,
    /// Not empty while there is a [`Work::FollowUps`].
    pub(crate) follow_ups: FollowUps,
    pub(crate) last_ticket: u64,
    /// Requests queued since the last slice. They lengthen the next one, so that it keeps up.
    pub(crate) arrivals: u64,
    /// There are jobs or requests, or there were during the current command.
    pub(crate) is_active: bool,
    /// There is a [`Work::Timers`].
    pub(crate) has_overdue_timers: bool,
    pub(crate) progress: Progress,
}

tables!(Backlog: jobs, requests, follow_ups);

/// State within a batch; no snapshot needs it.
#[derive(Default)]
pub(crate) struct Progress {
    pub(crate) slice: Option<Slice>,
    /// The job or request that is running.
    pub(crate) resumed: Option<Origin>,
    /// `Resumed` was emitted for it, and neither `Postponed` nor `Completed` yet.
    pub(crate) is_span_open: bool,
    /// Steps taken, without trades.
    pub(crate) steps: u64,
    /// Steps and trades at which long work is suspended.
    pub(crate) deadline: u64,
    /// The current command has got its minimum of steps.
    pub(crate) has_minimum: bool,
    /// A command that is applied when the whole backlog is finished; empty: none.
    pub(crate) barrier: Vec<u8>,
}

impl Backlog {
    pub(crate) fn resize(&mut self, limits: &Limits) {
        let jobs_max = JOBS_MAX + 3 * limits.sessions_max + limits.instruments_max;
        self.jobs.reserve_exact(jobs_max.saturating_sub(self.jobs.len()));
        self.requests.resize(limits);
        self.follow_ups.resize(limits);
        self.progress.barrier.reserve_exact(COMMAND_BYTES_MAX);
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.jobs.is_empty() && self.requests.is_empty()
    }

    pub(crate) fn older_jobs(&self, ticket: u64) -> impl Iterator<Item = &Job> {
        self.jobs.iter().filter(move |job| job.origin.ticket < ticket)
    }

    /// The first slot that a suspended end of day has not checked.
    pub(crate) fn day_end_cursor(&self) -> Option<u32> {
        self.jobs.iter().find_map(|job| match job.work {
            Work::DayEnd(from) => Some(from),
            _ => None,
        })
    }
}
