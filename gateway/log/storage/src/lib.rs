//! The files of a venue: the log on one host, and everything derived from it.
//!
//! | module | contents |
//! | --- | --- |
//! | [`journal`] | the log on this host |
//! | [`derived`] | snapshots, message stores and feed history, written by the shadow engine |
//! | [`log_stream`] | the log for consumers and other hosts |
//! | [`membership`] | the cluster's members and this host's vote; Raft itself is in `cluster` |
//! | [`recovery`] | restores all of it at startup |
//! | `lost_end` | whether the log may lack commands that clients have seen |
//! | [`retention`] | what must be kept for readers that lag |
//! | [`applying`], [`truncation`] | name and remove a batch that stops the engine |
#![forbid(unsafe_code)]

pub mod applying;
pub mod derived;
pub mod feed_epoch;
pub mod identity;
pub mod journal;
pub mod log_stream;
#[doc(hidden)]
pub mod lost_end;
pub mod membership;
pub mod recovery;
pub mod retention;
pub mod truncation;

/// What the programs need of this crate. It is not a part of the public API.
#[doc(hidden)]
pub mod internal {
    pub use crate::derived::message_store::directories::session_directories;
    pub use crate::feed_epoch::internal::{move_epoch, next_epoch};
    pub use crate::journal::segments::PagePreparer;

    /// Whether a consumer's host is current.
    pub mod currency {
        pub use crate::log_stream::currency::*;
    }
}
