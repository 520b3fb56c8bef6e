//! What a replay needs from the venue that it plays into.

use admin::Response;
use admin::envelope::Operation;
use std::net::SocketAddr;

/// A venue with a settable clock, without rate limits, and with a `secrets_key`.
pub trait Venue {
    /// Executes an admin request.
    ///
    /// # Errors
    /// It was rejected, or the venue did not respond.
    #[expect(deprecated, reason = "earlier programs implement only `admin`")]
    fn execute(&mut self, operation: Operation) -> anyhow::Result<Response> {
        self.admin(operation.try_into()?)
    }

    #[deprecated(note = "implement `execute`")]
    #[allow(deprecated, reason = "the released signature")]
    fn admin(&mut self, _operation: crate::compat::ClosedOperation) -> anyhow::Result<Response> {
        anyhow::bail!("this venue does not implement `execute`")
    }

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
