//! Venues of several partitions. `venue.rs` simulates one, with its logs and links.

mod back_pressure;
mod fencing;
pub(crate) mod funds;
mod handovers;
mod ids;
mod isolation;
mod links;
mod lost_ids;
mod outages;
mod recovery;
mod refused_replaces;
mod rejects;
mod restores;
mod rig;
mod routed;
mod spending;
mod stalls;
mod transfers;
mod venue;
