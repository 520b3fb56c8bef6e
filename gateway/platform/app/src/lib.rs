//! What all portcullis programs share: version, keys, health endpoint, metrics, manual pages, and
//! the client of the operator socket. Nothing here runs on a hot thread.
#![forbid(unsafe_code)]

pub mod health;
#[doc(hidden)]
mod http;
pub mod keys;
pub mod manual;
pub mod metrics;
pub mod operator;
pub mod post;

/// For the other crates of portcullis; not a stable interface.
#[doc(hidden)]
pub mod internal {
    /// The HTTP server behind [`crate::health`].
    pub mod http {
        pub use crate::http::{Listener, Request, RequestId, Response, Server};
    }
}

/// Version of the programs; a release build also names its commit.
pub const VERSION: &str = env!("PORTCULLIS_VERSION");
