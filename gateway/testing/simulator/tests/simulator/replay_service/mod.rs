//! The replay service: old feed messages over TCP and UDP, on a simulated disk and network.
//!
//! A client gets the published bytes completely and in order, and no client gets more than its
//! share of the bandwidth. `world.rs` simulates a feed whose history lags behind and whose packet
//! buffer drops; the other files have the tests.

mod echo;
mod tcp;
mod udp;
mod unicast;
mod world;
