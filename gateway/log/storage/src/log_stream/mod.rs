//! The log stream: whoever follows the log has the exchange.
//!
//! The venue sends its committed batches to other programs, byte for byte, and nothing that they do
//! can delay it. A follower applies them with the same engine and so has the same books, orders and
//! events, each with its sequence in the log.
//!
//! | file | has |
//! | --- | --- |
//! | `messages.rs` | what both ends say (docs/wire/log-stream.md) |
//! | `server.rs` | the venue's end: reads the journal's files, one cold thread for each follower |
//! | `read_keys.rs` | the keys of peers that may only read |
//! | `consumers.rs` | named consumers, for which the venue retains its log |
//! | `reports/` | the problems of consumers, and whether standbys live |
//! | `entrance.rs` | passes connections of cluster members to the replica |
//! | `status_link.rs` | asks a host for its status |
//! | `subscription.rs` | one connection to a venue, for the two below |
//! | `currency/` | notices that the followed host serves an old log |
//! | `batches.rs` | the batches of a venue, through lost connections |
//! | `follower.rs` | a library: an engine that follows, and passes on every event |
//! | `mirror.rs` | a journal that is kept equal to the venue's |
//! | `copy.rs` | `portcullis follow`: a data directory that `serve` can start from |
//! | `replacement.rs` | replaces such a copy when it is too far behind |

#[doc(hidden)]
pub mod batches;
#[doc(hidden)]
pub mod consumers;
#[doc(hidden)]
pub mod copy;
#[doc(hidden)]
pub mod currency;
#[doc(hidden)]
pub mod entrance;
pub mod follower;
#[doc(hidden)]
pub mod lobby;
#[doc(hidden)]
pub mod messages;
#[doc(hidden)]
pub mod mirror;
#[doc(hidden)]
pub mod read_keys;
#[doc(hidden)]
pub mod replacement;
#[doc(hidden)]
pub mod reports;
#[doc(hidden)]
pub mod server;
#[doc(hidden)]
pub mod status_link;
#[doc(hidden)]
pub mod subscription;

#[doc(inline)]
pub use engine::Engine;
pub use follower::{Follower, Update};
#[doc(inline)]
pub use messages::{Rejection, StartAt};
#[doc(hidden)]
pub use server::LogStreamServer;
#[doc(inline)]
pub use subscription::{Source, StreamError};
