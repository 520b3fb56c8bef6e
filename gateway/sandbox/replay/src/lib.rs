//! Replays recorded markets into a venue, through its public interfaces: admin commands and SBE
//! order entry. The manual is docs/replay.md.
//!
//! ```text
//! file ─► file/ ─records─► history/ ─requests─► play/ ─SBE─► venue
//!                             └─expected fills─►  └◄─reports─┘
//! ```
//!
//! | module | responsibility |
//! | --- | --- |
//! | [`file`](mod@file) | decompresses a file, and reads orders or price levels as [`record`]s |
//! | [`history`] | keeps the file's own order books, and turns records into order requests |
//! | [`play`] | sends the requests, and compares the venue's reports with the file |
//! | [`report`] | the result, as text and JSON |
//! | `findings`, `verdict` | how much of the file was reproduced, and whether that suffices |
//!
//! Pacing is the caller's job: it calls [`Player::step`] or [`Player::advance_to`].
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod file;
mod findings;
pub mod history;
pub mod play;
pub mod record;
pub mod report;
pub mod verdict;

pub use play::venue::Venue;
pub use play::{Options, Player, Progress};
pub use report::Report;
