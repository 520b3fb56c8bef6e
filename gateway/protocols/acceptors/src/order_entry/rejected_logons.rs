//! Lines of the venue's log about Logons that the engine rejects. Those with a wrong secret or
//! invalid fields are logged before: `connection/logon.rs` and `auth/mod.rs`.

use crate::auth::{Complaint, RejectedLogon};
use crate::order_entry::Gateway;
use codecs::fix::outbound::texts::logout_text;
use engine::Event;
use net::ConnId;
use sbe_schemas::header::fill_text;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{EstablishRejectReason, LogoutReason, NegotiateRejectReason};

const ELSEWHERE: &str = "the session is logged on elsewhere";

impl Gateway {
    /// Logs the reason if `event` rejects the Logon of a connection.
    pub(super) fn log_rejected(&mut self, conn: ConnId, event: &Event) {
        let Some(reason) = reason(event) else { return };
        let Some(client) = self.client(conn) else { return };
        let comp_id = fill_text(client.connection.comp_id()).unwrap_or_default();
        let address = client.address;
        self.auth.log(address, Complaint::Logon(RejectedLogon { comp_id, reason, tag: None }));
    }
}

fn reason(event: &Event) -> Option<&'static str> {
    let rejected = event.get::<j::LogonRefused>().map(|rejected| rejected.reason);
    match rejected.or_else(|| event.get::<j::LogoutSent>().map(|sent| sent.reason)) {
        Some(engine::rules::partitions::routing::LOG_ON_AT_FIRST) => {
            return Some("it must log on at partition 1");
        }
        Some(reason) => return reason.known().and_then(fix_reason),
        None => {}
    }
    if let Some(reject) = event.get::<oe::NegotiateReject>() {
        // A client with a session has only asked who leads.
        if reject.version_id.get() == 0 && reject.current_version_id.get() != 0 {
            return None;
        }
        return reject.reason.known().map(|reason| match reason {
            NegotiateRejectReason::Credentials => "no binary session of this name",
            NegotiateRejectReason::Timestamp => "the timestamp is not above the last one",
            NegotiateRejectReason::VersionNotAbove => "versionId is not above the last one",
            NegotiateRejectReason::AlreadyEstablished => ELSEWHERE,
        });
    }
    event.get::<oe::EstablishReject>()?.reason.known().map(|reason| match reason {
        EstablishRejectReason::Credentials => "no binary session of this name",
        EstablishRejectReason::Timestamp => "the timestamp is not above the last one",
        EstablishRejectReason::Unnegotiated => "versionId is not the one negotiated last",
        EstablishRejectReason::AlreadyEstablished => ELSEWHERE,
        EstablishRejectReason::KeepaliveInterval => "keepaliveMs is out of range",
        EstablishRejectReason::NextSeqNo => "nextSeqNo is 0 or too far ahead",
        EstablishRejectReason::Finished => "this version of the session has ended",
        EstablishRejectReason::OutsideHours => "outside of session hours",
        EstablishRejectReason::DeadMan => "deadManMs is out of range",
    })
}

/// The text of the Logout up to its numbers.
fn fix_reason(reason: LogoutReason) -> Option<&'static str> {
    match reason {
        LogoutReason::AlreadyLoggedOn => Some(ELSEWHERE),
        LogoutReason::Operator => {
            Some("the session is disabled, or its secret or protocol differs")
        }
        LogoutReason::InvalidLogon => None, // Logged before the password was checked.
        reason => std::str::from_utf8(logout_text(reason)).ok()?.split(',').next(),
    }
}
