//! Takes over the stores that earlier releases have written.

#[cfg(feature = "archive")]
pub(crate) mod archive;
pub(crate) mod sql;
