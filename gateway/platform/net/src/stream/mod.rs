//! Byte streams over TCP: one trait, four back ends, and TLS and the PROXY protocol over any of
//! them.

pub(crate) mod buffers;
mod busy_poll;
pub(crate) mod connections;
pub mod mio;
pub mod proxied;
pub mod reads;
#[cfg(any(test, feature = "simulation"))]
pub mod sim;
pub mod timestamps;
#[cfg(not(counted))]
pub mod tls;
pub mod transport;
pub mod uring;
pub mod xdp;
