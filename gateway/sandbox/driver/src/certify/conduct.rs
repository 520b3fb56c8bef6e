//! The rules that a client must keep throughout a case, whatever the current step is.

use crate::certify::scenario::Scenario;
use crate::controls::Direction::{ToClient, ToVenue};
use crate::proxy::transcript::Entry;
use crate::values::NS_PER_S;
use crate::wire::Kind;
use anyhow::{bail, ensure};
use sys::threads::clock::utc_now_ns;

/// The default of a real venue.
const SENDING_TIME_TOLERANCE_NS: u64 = 120 * NS_PER_S;

#[derive(Default)]
pub(super) struct Conduct {
    /// Orders, cancels and replaces that the client was told to send, and has not sent yet.
    pub(super) requests_due: u32,
    /// The client was told to log out, and has not logged on again.
    pub(super) may_leave: bool,
    /// The venue has accepted a logon, and no logout has followed.
    is_in_session: bool,
    /// Highest sequence number of the client's requests.
    request_seq: Option<u64>,
}

impl Conduct {
    /// Checks the next message.
    pub(super) fn check(&mut self, entry: &Entry, scenario: &Scenario) -> anyhow::Result<()> {
        let message = &entry.message;
        if message.is_reset && entry.direction == ToVenue {
            ensure!(
                !self.is_in_session,
                "the client has reset its sequence numbers after a disconnect, which loses the \
                 reports that it has missed"
            );
            self.request_seq = None;
        }
        let problem = match (entry.direction, message.kind) {
            // The sandbox's venue cannot check this, because its clock is not the client's.
            (ToVenue, Kind::Logon) => {
                let is_near = |sent: u64| sent.abs_diff(utc_now_ns()) <= SENDING_TIME_TOLERANCE_NS;
                let is_right = message.sending_time_ns.is_none_or(is_near);
                ensure!(is_right, "SendingTime (52) is not the time in UTC: {}", message.text);
                return Ok(());
            }
            (ToClient, Kind::Logon) => {
                (self.is_in_session, self.may_leave) = (true, false);
                return Ok(());
            }
            (_, Kind::Logout | Kind::Disconnect) if self.may_leave => {
                self.is_in_session = false;
                return Ok(());
            }
            (ToVenue, Kind::NewOrder | Kind::Cancel | Kind::Replace) => {
                if !message.is_resent && message.seq > self.request_seq {
                    ensure!(self.requests_due > 0, "the client has sent a request of its own");
                    (self.requests_due, self.request_seq) = (self.requests_due - 1, message.seq);
                }
                return Ok(());
            }
            (ToVenue, Kind::Garbled) => "the client has sent a message with wrong framing",
            (ToVenue, Kind::SessionReject) => "the client has rejected a message of the venue",
            (ToVenue, Kind::Logout) => "the client has logged out",
            (ToVenue, Kind::Disconnect) => "the client has closed the connection",
            (ToClient, Kind::Logout) => "the venue has logged the client out",
            (ToClient, Kind::Disconnect) if !self.is_in_session => {
                "the venue has refused the logon"
            }
            (ToClient, Kind::SessionReject | Kind::Rejected | Kind::CancelReject) => {
                "the venue has rejected a message of the client"
            }
            _ => return Ok(()),
        };
        if !scenario.expects(entry.direction, message.kind) {
            ensure!(message.kind != Kind::Disconnect, problem);
            bail!("{problem}: {}", message.text);
        }
        Ok(())
    }
}
