//! The operating system: files, clocks, threads, memory and blocking TCP connections.
//!
//! Knows no message, session or order. This crate and `net` are the only ones with `unsafe` code.
//!
//! | module | contents |
//! | --- | --- |
//! | [`fs`] | the `Disk` trait, this host's disk, and a simulated disk with faults |
//! | [`threads`] | clocks, CPU pinning, idle strategy, doorbells and the event ring |
//! | [`tcp`] | listeners, and blocking connections in the clear or encrypted |
//! | [`local`] | Unix sockets |
//! | [`huge`] | an allocator that uses huge pages |
//! | [`memory`] | how much more this process can allocate |
//! | [`preload`] | detection of Onload, XLIO and VMA |
//! | [`host`] | limits, memory and restart of this process |
//! | [`teardown`] | closes the sockets of a killed process before its memory is freed |

mod bounded_read;
mod cgroups;
pub mod fs;
pub mod host;
pub mod huge;
mod interrupts;
pub mod local;
pub mod memory;
mod populate;
pub mod preload;
mod split_mix;
pub mod tcp;
pub mod teardown;
pub mod threads;
mod timeouts;

pub use fs::disk::{Access, Blocks, Disk, DiskFile, DiskWrite, DiskWritten};
pub use fs::file::RealDisk;
pub use threads::doorbell::{Doorbell, Sleeper};

/// For the other crates of portcullis. Not supported.
#[doc(hidden)]
pub mod internal {
    pub use crate::bounded_read::read_at_most;
    pub use crate::interrupts::uninterrupted;
    pub use crate::split_mix::{SPLIT_MIX_STEP, split_mix};
    pub use crate::tcp::proxy_header::ProxyHeader;
    pub use crate::timeouts::{timeout_slack, with_slack, with_slack_ns};

    /// Used and free bytes of the file system that holds `path`. Space that only root may use is
    /// in neither.
    ///
    /// # Errors
    /// An error of the kernel.
    pub fn used_and_free_bytes(path: &std::path::Path) -> std::io::Result<(u64, u64)> {
        let stat = rustix::fs::statvfs(path)?;
        let used = stat.f_blocks.saturating_sub(stat.f_bfree);
        Ok((used * stat.f_frsize, stat.f_bavail * stat.f_frsize))
    }

    /// Resident memory for the hot threads.
    pub mod populate {
        pub use crate::populate::{allocations_of, request, stack, start};
    }
}
