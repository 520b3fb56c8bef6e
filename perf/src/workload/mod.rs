//! The workloads: a client's requests and their arrival times.

pub(crate) mod arrivals;
pub(crate) mod market;
pub(crate) mod mix;
