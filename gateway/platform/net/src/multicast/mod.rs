//! Datagrams to multicast groups and single peers.

pub mod burst;
pub mod datagram;
#[cfg(not(counted))]
pub(crate) mod frame;
#[cfg(not(counted))]
pub(crate) mod interfaces;
pub mod udp;
pub mod unicast_batch;
#[cfg(not(counted))]
pub mod xdp_sender;
#[cfg(not(counted))]
pub mod xdp_unicast;
