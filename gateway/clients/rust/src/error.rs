//! The error of every call: a kind that says what to do, and a text with the cause.

use std::fmt;

/// What the caller can do about an [`Error`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An argument is wrong. Nothing was sent.
    Invalid,
    /// There is no connection, or no response in time. Poll, and try again.
    Disconnected,
    /// The venue rejects the session, the query or a cancel.
    Rejected,
    /// A call of the operating system has failed.
    System,
}

/// A failed call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    kind: ErrorKind,
    cause: String,
}

impl Error {
    /// Its kind.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }

    pub(crate) fn invalid(cause: impl fmt::Display) -> Self {
        Self { kind: ErrorKind::Invalid, cause: cause.to_string() }
    }

    pub(crate) fn disconnected(consequence: impl fmt::Display) -> Self {
        Self { kind: ErrorKind::Disconnected, cause: format!("no connection: {consequence}") }
    }

    pub(crate) fn unconfirmed(cause: String) -> Self {
        Self { kind: ErrorKind::Disconnected, cause }
    }

    pub(crate) fn rejected(cause: impl fmt::Display) -> Self {
        Self { kind: ErrorKind::Rejected, cause: cause.to_string() }
    }

    pub(crate) fn system(subject: &str, cause: impl fmt::Display) -> Self {
        Self { kind: ErrorKind::System, cause: format!("{subject}: {cause}") }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.cause)
    }
}

impl std::error::Error for Error {}
