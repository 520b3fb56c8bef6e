//! Cluster state that is stored or reported outside of Raft.
//!
//! | file | contents |
//! | --- | --- |
//! | `members.rs` | members, and the log command that changes them |
//! | `vote_file.rs` | this host's durable term, vote and member list |
//! | `status.rs` | the cluster's status for operators and the log stream |

pub mod clocks;
pub(crate) mod disks;
pub mod members;
pub mod status;
pub mod vote_file;

pub use members::{Member, Part};
pub use status::{Shared, Status};
pub use vote_file::{StoredVote, VoteFile};

pub use disks::{DiskSpace, disk_of, set_own_disk, successor_with_room};
