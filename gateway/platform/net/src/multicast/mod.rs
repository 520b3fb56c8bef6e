//! Datagrams to multicast groups and single peers.

pub mod burst;
pub mod datagram;
pub(crate) mod frame;
pub(crate) mod interfaces;
mod overflow;
pub mod udp;
pub mod unicast_batch;
pub mod xdp_sender;
pub mod xdp_unicast;
