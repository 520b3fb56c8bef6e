//! Venues of several partitions. `venue.rs` simulates one, with its logs and links.

mod back_pressure;
mod fencing;
mod funds;
mod handovers;
mod ids;
mod isolation;
mod links;
mod lost_ids;
mod outages;
mod recovery;
mod rejects;
mod restores;
mod rig;
mod routed;
mod spending;
mod transfers;
mod venue;
