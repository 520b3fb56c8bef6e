//! The result of a request as a type. `result` in a response or an audit entry is its name.

use crate::response::{Outcome, Response};
use crate::stored_names::result_name;
use sbe_schemas::types::{AdminResult, AdminResultCode};

/// The result of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResultCode {
    /// One that the log can hold.
    Logged(AdminResult),
    /// It waits for a second key.
    ApprovalPending,
    /// It has waited, and a key has discarded it.
    ApprovalRejected,
    /// It has waited until its time was over.
    ApprovalExpired,
    /// The token belongs to no active admin key.
    Unauthorized,
    /// It was not executed.
    Unavailable,
    /// It may have been executed.
    Unknown,
}

impl ResultCode {
    const UNLOGGED: &[Self] = &[
        Self::ApprovalPending,
        Self::ApprovalRejected,
        Self::ApprovalExpired,
        Self::Unauthorized,
        Self::Unavailable,
        Self::Unknown,
    ];

    /// Its name, which clients and databases compare.
    pub fn name(self) -> &'static str {
        match self {
            Self::Logged(result) => result_name(result),
            Self::ApprovalPending => "ApprovalPending",
            Self::ApprovalRejected => "ApprovalRejected",
            Self::ApprovalExpired => "ApprovalExpired",
            Self::Unauthorized => "Unauthorized",
            Self::Unavailable => "Unavailable",
            Self::Unknown => "Unknown",
        }
    }

    /// What the caller may conclude from it.
    pub const fn outcome(self) -> Outcome {
        use AdminResult::{AlreadyBooked, Done, InProgress, Interrupted};
        match self {
            Self::Logged(Done | AlreadyBooked) => Outcome::Done,
            Self::Logged(InProgress | Interrupted) | Self::Unknown => Outcome::Unknown,
            Self::Unavailable => Outcome::Unavailable,
            _ => Outcome::Rejected,
        }
    }
}

impl Response {
    /// Its result; `None`: a later version has added it.
    pub fn code(&self) -> Option<ResultCode> {
        let logged = (0..=u8::MAX).filter_map(|code| AdminResultCode(code).known());
        let mut all = logged.map(ResultCode::Logged).chain(ResultCode::UNLOGGED.iter().copied());
        all.find(|code| code.name() == self.result)
    }

    /// The same, if the log can hold it.
    pub fn logged_result(&self) -> Option<AdminResult> {
        if let ResultCode::Logged(result) = self.code()? { Some(result) } else { None }
    }

    /// The same response with another result.
    pub fn with_code(self, code: ResultCode, error: Option<String>) -> Self {
        let outcome = code.outcome();
        Self { ok: outcome == Outcome::Done, outcome, result: code.name().into(), error, ..self }
    }
}
