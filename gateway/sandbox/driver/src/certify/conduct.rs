//! The rules that a client must keep throughout a case, whatever the current step is.

use crate::certify::scenario::Scenario;
use crate::controls::Direction::{ToClient, ToVenue};
use crate::proxy::transcript::Entry;
use crate::wire::Kind;
use anyhow::{bail, ensure};
use std::collections::BTreeSet;
use std::fmt;

/// A failure that any case can have, so it says nothing about the subject of this one.
#[derive(Debug)]
pub(super) struct Misconduct(pub(super) String);

impl fmt::Display for Misconduct {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Misconduct {}

#[derive(Default)]
pub(super) struct Conduct {
    /// Orders, cancels and replaces that the client was told to send, and has not sent yet.
    pub(super) requests_due: u32,
    /// The client was told to log out, and has not logged on again.
    pub(super) may_leave: bool,
    /// The random case is causing rejects.
    pub(super) tolerates_rejects: bool,
    /// The random case has broken a connection amid a logon or a request.
    pub(super) tolerates_disconnects: bool,
    /// The venue has accepted a logon, and no logout has followed.
    is_in_session: bool,
    /// The client has reset its sequence numbers after a disconnect.
    has_reset: bool,
    /// Sent by the venue.
    resend_requests: usize,
    /// Set by the random case. Otherwise the scenario's steps decide.
    resend_requests_max: Option<usize>,
    /// Of the client's requests. It may send one again.
    cl_ord_ids: BTreeSet<Option<String>>,
}

impl Conduct {
    /// A likely cause of a wrong report, to be appended to that failure.
    pub(super) fn hint(&self) -> &'static str {
        match self.has_reset {
            true => {
                "; it has reset its sequence numbers after a disconnect, so it must request the \
                 status of its orders"
            }
            false => "",
        }
    }

    /// The next gap in the client's messages must be closed after one resend request.
    pub(super) fn allow_one_resend_request(&mut self) {
        self.resend_requests_max = Some(self.resend_requests + 1);
    }

    /// A reconnect can lose any number of the client's messages.
    pub(super) fn allow_any_resend_requests(&mut self) {
        self.resend_requests_max = None;
    }

    /// Checks the next message.
    pub(super) fn check(&mut self, entry: &Entry, scenario: &Scenario) -> anyhow::Result<()> {
        let message = &entry.message;
        self.has_reset |= message.is_reset && entry.direction == ToVenue && self.is_in_session;
        let problem = match (entry.direction, message.kind) {
            (ToClient, Kind::Logon) => {
                self.is_in_session = true;
                self.may_leave = false;
                return Ok(());
            }
            (_, Kind::Logout | Kind::Disconnect) if self.may_leave => {
                self.is_in_session = false;
                return Ok(());
            }
            (ToVenue, Kind::Disconnect) if self.tolerates_disconnects => return Ok(()),
            // Many programs cancel their orders before they log out.
            (ToVenue, Kind::Cancel) | (ToClient, Kind::CancelReject) if self.may_leave => {
                return Ok(());
            }
            (ToClient, Kind::SessionReject | Kind::Rejected | Kind::CancelReject)
                if self.tolerates_rejects =>
            {
                return Ok(());
            }
            (ToVenue, Kind::NewOrder | Kind::Cancel | Kind::Replace) => {
                if self.cl_ord_ids.insert(message.cl_ord_id.clone()) {
                    let problem = "the client has sent a request of its own";
                    ensure!(self.requests_due > 0, Misconduct(problem.into()));
                    self.requests_due -= 1;
                }
                return Ok(());
            }
            // A repeated request would let a client that resends only part of a range catch up.
            (ToClient, Kind::ResendRequest) => {
                self.resend_requests += 1;
                let expected = scenario.expected_count(ToClient, Kind::ResendRequest);
                let allowed = self.resend_requests_max.or((expected > 0).then_some(expected));
                ensure!(
                    allowed.is_none_or(|allowed| self.resend_requests <= allowed),
                    "the venue had to repeat its resend request: the client did not send the whole range"
                );
                return Ok(());
            }
            (ToVenue, Kind::Garbled) => "the client has sent a message with wrong framing",
            (ToVenue, Kind::SessionReject) => "the client has rejected a message of the venue",
            (ToVenue, Kind::Logout) => "the client has logged out",
            (ToVenue, Kind::Disconnect) => "the client has closed the connection",
            (ToClient, Kind::Logout) => "the venue has logged the client out",
            (ToClient, Kind::Disconnect) if !self.is_in_session => {
                "the venue has rejected the logon"
            }
            (ToClient, Kind::SessionReject | Kind::Rejected | Kind::CancelReject) => {
                "the venue has rejected a message of the client"
            }
            _ => return Ok(()),
        };
        if !scenario.expects(entry.direction, message.kind) {
            ensure!(message.kind != Kind::Disconnect, Misconduct(problem.into()));
            bail!(Misconduct(format!("{problem}: {}", message.text)));
        }
        Ok(())
    }
}
