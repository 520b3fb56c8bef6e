//! The workloads: files of orders to match, and a client's requests and their arrival times.

pub(crate) mod arrivals;
pub(crate) mod flow;
pub(crate) mod market;
pub(crate) mod mix;
pub(crate) mod random;
