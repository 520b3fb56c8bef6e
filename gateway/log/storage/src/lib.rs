//! The files of a venue: the log on one host, and everything derived from it.
//!
//! Programs outside portcullis use [`log_stream::Follower`]. The other modules are internal.
//!
//! | module | contents |
//! | --- | --- |
//! | `journal` | the log on this host |
//! | `derived` | snapshots, message stores and feed history, written by the shadow engine |
//! | [`log_stream`] | the log for consumers and other hosts |
//! | `membership` | the cluster's members and this host's vote; Raft itself is in `cluster` |
//! | `recovery` | restores all of it at startup |
//! | `lost_end` | whether the log may lack commands that clients have seen |
//! | `retention` | what must be kept for readers that lag |
//! | `applying`, `truncation` | name and remove a batch that stops the engine |
#![forbid(unsafe_code)]

#[doc(hidden)]
pub mod applying;
#[doc(hidden)]
pub mod derived;
#[doc(hidden)]
pub mod feed_epoch;
#[doc(hidden)]
pub mod identity;
#[doc(hidden)]
pub mod journal;
pub mod log_stream;
#[doc(hidden)]
pub mod lost_end;
#[doc(hidden)]
pub mod membership;
#[doc(hidden)]
pub mod recovery;
#[doc(hidden)]
pub mod retention;
#[doc(hidden)]
pub mod truncation;
