//! Reading of a data directory: journal files, snapshots, and a progress bar.

pub(super) mod files;
pub(in crate::cli) mod progress;
pub(in crate::cli) mod snapshots;
pub(super) mod waypoints;
