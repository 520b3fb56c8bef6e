//! Byte streams over TCP: one trait, three back ends, and TLS over any of them.

pub(crate) mod buffers;
pub(crate) mod connections;
pub mod mio;
pub mod sim;
pub mod tls;
pub mod transport;
pub mod uring;
