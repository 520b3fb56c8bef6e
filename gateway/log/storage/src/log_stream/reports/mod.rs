//! Consumers tell the venue of their health, so that its list of problems has theirs too.
//!
//! A report registers no retention. A venue of an earlier release closes the connection, which the
//! consumer ignores. This file has the messages and the venue's end.
//!
//! | file | has |
//! | --- | --- |
//! | `reporter.rs` | the consumer's end |
//! | `board.rs` | the problems that consumers have now |
//! | `standbys.rs` | the standbys that the venue expects to hear from |

mod board;
mod reporter;
mod standbys;

pub use board::ConsumerProblem;
pub use reporter::{Presence, Reporter, report_rejected_standby};
pub use standbys::StandbyStatus;

use crate::log_stream::consumers::call;
use crate::log_stream::messages::Kind;
use crate::truncation::files;
use board::Board;
use problems::{Problem, ProblemKind};
use serde::{Deserialize, Serialize};
use standbys::{Now, Standbys, Table};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;
use sys::RealDisk;
use sys::tcp::encrypted::SharedKey;
use sys::threads::clock::utc_now_ns;

const FILE: &str = "standbys.json";
/// In one report. The last one then says how many are left out.
const PROBLEMS_MAX: usize = 100;

/// The content of a `Report` message to a venue.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) enum ReportRequest {
    Report(Report),
    /// From another host of the cluster.
    Merge(Table),
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Report {
    /// As people see it, such as `recorder archive`.
    consumer: String,
    /// Tells two processes with the same name apart.
    instance: u64,
    /// Its name, if it is a standby and is copying now.
    standby: Option<String>,
    /// Its name, if it is a standby whose log the venue has rejected.
    #[serde(rename = "rejectedStandby", skip_serializing_if = "Option::is_none")]
    rejected_standby: Option<String>,
    problems: Vec<ReportedProblem>,
}

/// A problem as text, because the consumer may run a release with other kinds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedProblem {
    pub kind: String,
    pub severity: String,
    pub subject: String,
    pub text: String,
    pub remedy: String,
}

impl ReportedProblem {
    fn of(Problem { kind, subject, text }: Problem) -> Self {
        let severity = kind.severity().name().into();
        Self { kind: kind.name().into(), severity, subject, text, remedy: kind.remedy().into() }
    }
}

#[derive(Serialize, Deserialize)]
pub(super) struct ReportReceipt {
    rejection: Option<String>,
}

/// What one host has been told.
pub struct Reports {
    file: PathBuf,
    board: Mutex<Board>,
    standbys: Mutex<Standbys>,
    /// The names of the standbys that the file expects.
    saved: Mutex<Vec<String>>,
}

impl Reports {
    /// Reads the standbys in the data directory.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn open(data: &Path) -> io::Result<Self> {
        let file = data.join(FILE);
        let damaged = |_| {
            let fix = "remove it; running standbys register again";
            io::Error::other(format!("{}: damaged\n  fix: {fix}", file.display()))
        };
        let mut standbys = Standbys::default();
        if let Some(json) = files::read(&RealDisk, &file)? {
            standbys.merge(serde_json::from_slice(&json).map_err(damaged)?, Instant::now());
        }
        let saved = Mutex::new(standbys.expected_names());
        Ok(Self { file, board: Mutex::default(), standbys: Mutex::new(standbys), saved })
    }

    /// Of all consumers that report to this host.
    pub fn problems(&self) -> Vec<ConsumerProblem> {
        lock(&self.board).problems(Instant::now())
    }

    /// Those that are not dismissed.
    pub fn standbys(&self) -> Vec<StandbyStatus> {
        lock(&self.standbys).statuses(Instant::now())
    }

    /// Stops expecting a standby, until it reports again. `false`: unknown name.
    ///
    /// # Errors
    /// The table cannot be saved.
    pub fn dismiss(&self, name: &str) -> io::Result<bool> {
        let is_known = lock(&self.standbys).dismiss(name, now());
        self.save().map(|()| is_known)
    }

    /// Sends the standbys to another host of the cluster.
    ///
    /// # Errors
    /// It cannot be reached, or runs an earlier release.
    pub fn share_with(&self, host: &str, key: &SharedKey) -> io::Result<()> {
        let table = lock(&self.standbys).table();
        if table.is_empty() {
            return Ok(());
        }
        call::<ReportReceipt>(host, key, Kind::Report, &ReportRequest::Merge(table)).map(drop)
    }

    pub(super) fn on_request(&self, request: ReportRequest) -> ReportReceipt {
        let mut rejection = None;
        match request {
            ReportRequest::Report(report) => rejection = self.on_report(report).err(),
            ReportRequest::Merge(table) => lock(&self.standbys).merge(table, Instant::now()),
        }
        let failure = self.save().err().map(|error| format!("{}: {error}", self.file.display()));
        ProblemKind::FileAccessFails.set("standbys", failure);
        ReportReceipt { rejection }
    }

    fn on_report(&self, report: Report) -> Result<(), String> {
        let posted = lock(&self.board).post(&report, Instant::now());
        if let Some(name) = report.standby {
            lock(&self.standbys).on_report(name, report.instance, now())?;
        }
        if let Some(name) = report.rejected_standby {
            lock(&self.standbys).on_rejection(name, report.instance, now())?;
        }
        posted
    }

    fn save(&self) -> io::Result<()> {
        let mut saved = lock(&self.saved);
        let standbys = lock(&self.standbys).clone();
        if *saved != standbys.expected_names() {
            files::write(&RealDisk, &self.file, &serde_json::to_vec(&standbys.table())?)?;
            *saved = standbys.expected_names();
        }
        Ok(())
    }
}

fn now() -> Now {
    Now { instant: Instant::now(), utc_ns: utc_now_ns() }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
