//! What a replay needs from the venue that it plays into.

use admin::Response;
use admin::request::Operation;
use std::net::SocketAddr;

/// A venue with a settable clock, without rate limits, and with a `secrets_key`.
pub trait Venue {
    /// Executes an admin request.
    ///
    /// # Errors
    /// It was rejected, or the venue did not respond.
    fn execute(&mut self, operation: Operation) -> anyhow::Result<Response>;

    /// The address of SBE order entry.
    fn sbe_address(&self) -> SocketAddr;

    /// The venue's time, in nanoseconds since 1970 UTC.
    fn now_ns(&self) -> u64;

    /// Moves the clock forward. The step must not count as silence of the replay's session.
    ///
    /// # Errors
    /// The venue did not respond.
    fn set_clock(&mut self, utc_ns: u64) -> anyhow::Result<()>;
}
