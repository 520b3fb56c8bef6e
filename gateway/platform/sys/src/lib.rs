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
//! | [`small_blocks`] | an allocator that leaves large blocks to the system |
//! | [`memory`] | how much more this process can allocate |
//! | [`prefetch`] | loads memory into the cache before it is needed |
//! | [`preload`] | detection of Onload, XLIO and VMA |
//! | [`host`] | limits, memory and restart of this process |
//! | [`teardown`] | closes the sockets of a killed process before its memory is freed |
#![doc(hidden)]

pub mod bounded_read;
mod cgroups;
pub mod checksum;
pub mod fs;
pub mod heirloom;
pub mod host;
pub mod huge;
pub mod interrupts;
pub mod local;
pub mod memory;
pub mod populate;
pub mod prefetch;
pub mod preload;
pub mod small_blocks;
pub mod split_mix;
#[cfg(feature = "tcp")]
pub mod tcp;
pub mod teardown;
pub mod threads;
pub mod timeouts;

pub use fs::disk::{Access, Blocks, Disk, DiskFile, DiskWrite, DiskWritten};
pub use fs::file::RealDisk;
pub use threads::doorbell::{Doorbell, Sleeper};
