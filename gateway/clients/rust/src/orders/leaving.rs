//! The end of a session. Neither a logout nor a drop leaves an open cancel behind silently.

use super::Client;
use crate::Error;
use crate::network::Network;
use sbe_schemas::units::NS_PER_S;
use std::io::Write;
use std::time::Duration;

/// How long the end of a session waits for open cancels. That covers a failover.
pub(super) const CANCEL_WAIT_NS: u64 = 3 * NS_PER_S;

impl<N: Network> Client<N> {
    /// Ends the session once the venue has all requests and the client all reports. That includes a
    /// reconnect, if one is needed, and up to 3 s for open cancels.
    pub fn begin_logout(&mut self) {
        self.logout_begun_at.get_or_insert(self.network.steady_ns());
        self.turn();
    }

    /// Whether the venue has confirmed the logout.
    ///
    /// # Errors
    /// The venue rejects the session, or it has ended as [`Self::are_cancels_done`] describes.
    pub fn is_logged_out(&self) -> Result<bool, Error> {
        let Some(end) = self.end.clone() else { return Ok(false) };
        end?;
        self.are_cancels_done()
    }

    /// Whether every cancel has its final response.
    ///
    /// # Errors
    /// Orders may still be open: the session has ended before that, or a cancel has failed and its
    /// reject is not polled yet.
    pub fn are_cancels_done(&self) -> Result<bool, Error> {
        if !self.cancels.is_empty() && self.end.is_none() {
            return Ok(false);
        }
        self.check_cancels().map(|()| true)
    }

    /// Stops following the cancels, so that a drop does not wait.
    ///
    /// # Errors
    /// One was still open, or has failed and its reject is not polled yet.
    pub fn abandon_cancels(&mut self) -> Result<(), Error> {
        let result = self.check_cancels();
        self.cancels.clear();
        result
    }

    /// `None`: no cancel is open.
    pub(super) fn describe_open_cancels(&self) -> Option<String> {
        let mut open = self.cancels.open();
        let first = open.next()?;
        let subject = match open.count() {
            0 => format!("{first} is"),
            others => format!("{first} and {others} more are"),
        };
        Some(format!("{subject} not confirmed, so orders may still be open"))
    }

    fn check_cancels(&self) -> Result<(), Error> {
        if let Some(description) = self.describe_open_cancels() {
            return Err(Error::unconfirmed(description));
        }
        match self.cancels.failed() {
            Some(cancel) => Err(Error::rejected(format_args!(
                "{cancel} is rejected, so orders may still be open"
            ))),
            None => Ok(()),
        }
    }
}

/// Waits for open cancels for up to 3 s, and writes to standard error if one does not succeed.
impl<N: Network> Drop for Client<N> {
    fn drop(&mut self) {
        if !self.network.may_wait() {
            return;
        }
        let deadline = self.network.steady_ns() + CANCEL_WAIT_NS;
        while self.are_cancels_done() == Ok(false)
            && let Some(rest_ns) = deadline.checked_sub(self.network.steady_ns())
            && self.network.wait(self.next_turn().min(Duration::from_nanos(rest_ns))).is_ok()
        {
            self.turn();
        }
        if let Err(error) = self.check_cancels() {
            let _ = writeln!(
                std::io::stderr(),
                "portcullis: session {}: {error}",
                self.options.comp_id
            );
        }
    }
}
