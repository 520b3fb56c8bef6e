//! TCP sockets: listeners for the transports, and blocking connections for programs that serve one
//! peer per thread, in the clear or encrypted.

pub mod client;
pub mod encrypted;
pub mod fence;
#[doc(hidden)]
pub mod handshakes;
pub mod inbox;
mod listener;
#[cfg(not(counted))]
mod noise_crypto;
pub mod own_addresses;
pub mod proxy_header;
pub mod readiness;
pub mod records;
pub mod reserved_port;
mod retransmissions;

pub use listener::{free_address, listener, listener_number};
