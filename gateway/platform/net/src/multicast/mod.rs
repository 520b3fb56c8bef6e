//! Datagrams to multicast groups and single peers.

#[cfg(not(counted))]
pub mod af_xdp;
pub mod burst;
pub mod datagram;
#[cfg(not(counted))]
pub(crate) mod frame;
#[cfg(not(counted))]
pub(crate) mod interfaces;
pub mod udp;
pub mod unicast_batch;
#[cfg(not(counted))]
pub mod xdp_unicast;
