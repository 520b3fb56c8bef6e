//! Why an operation on a store has failed, by what the caller does next.

use std::fmt;

/// See the top of this file.
#[derive(Clone, Debug)]
pub enum Failure {
    /// It cannot be reached, or does not respond: try again.
    Away(String),
    /// It rejects these rows: they become a dead letter.
    Refused(String),
    /// It holds another history than the log. The text names the fix.
    Mismatch(String),
    /// Its position is not the expected one, and nothing was written.
    Conflict,
    /// A cache has discarded its content: fill it again.
    Refill,
}

impl Failure {
    /// [`Self::Away`] with the whole chain of causes.
    pub(crate) fn away(error: impl Into<anyhow::Error>) -> Self {
        let mut text = String::new();
        for cause in error.into().chain().map(ToString::to_string) {
            // Some libraries repeat the cause in their own message.
            if !text.contains(&cause) {
                text += &if text.is_empty() { cause } else { format!(": {cause}") };
            }
        }
        Self::Away(text)
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Away(why) | Self::Refused(why) | Self::Mismatch(why) => why,
            Self::Conflict => "its position was changed from outside",
            Self::Refill => "it is filled again",
        })
    }
}

impl std::error::Error for Failure {}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        error.downcast_ref().cloned().unwrap_or_else(|| Self::away(error))
    }
}

impl From<std::io::Error> for Failure {
    fn from(error: std::io::Error) -> Self {
        Self::away(error)
    }
}

impl From<serde_json::Error> for Failure {
    fn from(error: serde_json::Error) -> Self {
        Self::away(error)
    }
}
