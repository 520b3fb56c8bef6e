//! Files: one trait, implemented by the disk of this host and by a simulated disk with faults.

pub mod budget;
pub mod disk;
pub mod file;
mod mapping;
pub mod mounts;
pub mod reading;
pub mod rotating;
pub mod secret;
#[cfg(any(test, feature = "simulation"))]
pub mod sim_disk;
