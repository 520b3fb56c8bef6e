//! A process's one list of its current problems. `status`, `top`, the console and the metric
//! `portcullis_problem` show it. `kinds.rs` has the kinds.
//!
//! A problem gets there in one of two ways. The code that meets it calls [`ProblemKind::raise`] in
//! place of `warn!`, and later clears it. What follows from counters and state is found by one
//! function of each program, which calls [`set_observed`]. Like logging, neither is for a hot path.
#![doc(hidden)]
#![forbid(unsafe_code)]

mod certificate;
mod increase;
mod kinds;
mod list;

pub use certificate::Validity;
pub use increase::Increase;
pub use kinds::{Alerting, ProblemKind, Severity};

use list::List;
use std::fmt::Display;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// How long a problem stays that is only noticed now and then.
const RECENT: Duration = Duration::from_secs(300);

static LIST: Mutex<List> = Mutex::new(List::new());

/// One current problem.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// It has the severity and the remedy.
    pub kind: ProblemKind,
    /// What tells it from others of its kind, such as a symbol or a store. It may be empty. No client
    /// chooses it.
    pub subject: String,
    /// The particulars.
    pub text: String,
}

impl ProblemKind {
    /// A problem of this kind, for [`set_observed`].
    pub fn of(self, subject: impl Display, text: impl Display) -> Problem {
        Problem { kind: self, subject: subject.to_string(), text: text.to_string() }
    }

    /// Lists a problem until it is cleared. Logs it, unless it is listed with this text.
    pub fn raise(self, subject: impl Display, text: impl Display) {
        raise(self.of(subject, text), None);
    }

    /// The same for a problem whose end nobody notices. It stays for five minutes.
    pub fn raise_briefly(self, subject: impl Display, text: impl Display) {
        raise(self.of(subject, text), Some(Instant::now() + RECENT));
    }

    /// Ends a problem, if it was raised.
    pub fn clear(self, subject: impl Display) {
        list().clear(self, subject.to_string());
    }

    /// Raises a problem if there is a text, and otherwise clears it.
    pub fn set(self, subject: impl Display, text: Option<impl Display>) {
        match text {
            Some(text) => self.raise(subject, text),
            None => self.clear(subject),
        }
    }
}

/// Lists that readers are rejected because of this setting.
pub fn on_reader_limit(setting: &'static str) {
    let text = format!("{setting} is reached, so further readers are rejected");
    ProblemKind::ReaderLimitReached.raise_briefly(setting, text);
}

/// Replaces the problems of the last call.
pub fn set_observed(problems: Vec<Problem>) {
    list().observed = problems;
}

/// Most urgent first. Each kind has a subject once.
pub fn current() -> Vec<Problem> {
    list().current(Instant::now())
}

fn raise(problem: Problem, until: Option<Instant>) {
    let is_new = list().raise(problem.clone(), until);
    if is_new {
        tracing::warn!("{}", problem.text);
    }
}

fn list() -> MutexGuard<'static, List> {
    LIST.lock().unwrap_or_else(PoisonError::into_inner)
}
