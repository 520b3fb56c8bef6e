//! The output: results as text and JSON, and an HTML page made of such JSON.

pub(crate) mod distribution;
pub(crate) mod host;
pub(crate) mod latency;
pub(crate) mod page;
pub(crate) mod record;
pub(crate) mod stages;
pub(crate) mod steal;
pub(crate) mod thread_times;
pub(crate) mod venue_stages;
