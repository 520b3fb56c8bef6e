//! What all portcullis programs share: version, keys, health endpoint, metrics, manual pages, and
//! the client of the operator socket. Nothing here runs on a hot thread.
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod fetch;
pub mod health;
pub mod http;
pub mod keys;
pub mod manual;
pub mod metrics;
pub mod operator;
pub mod post;
pub mod redaction;

/// Version of the programs; a release build also names its commit.
pub const VERSION: &str = env!("PORTCULLIS_VERSION");

/// Whether the times of this build say anything about the product.
#[doc(hidden)]
pub const IS_OPTIMISED: bool = !matches!(env!("PORTCULLIS_OPT_LEVEL").as_bytes(), b"0" | b"1");
