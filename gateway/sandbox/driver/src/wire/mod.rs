//! Messages of FIX and SBE sessions, as the proxy reads and changes them.
//!
//! [`Message`] is what both protocols have in common. `fix.rs` and `sbe.rs` have the rest.

pub(crate) mod fix;
mod order_kind;
pub(crate) mod sbe;

pub(crate) use order_kind::OrderKind;

use crate::proxy::rejects::{Damage, Reason};
use crate::values::Decimal;
use serde::Serialize;
use std::fmt;
use std::time::Duration;

/// Protocol of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Protocol {
    /// FIX 4.2, 4.4 or 5.0 SP2
    Fix,
    /// SBE over FIXP
    Sbe,
}

impl Protocol {
    /// Length of the first frame; `None`: it is incomplete. Bytes that are no message also make a
    /// frame, so that the venue gets them as they were sent.
    pub fn frame_length(self, bytes: &[u8]) -> Option<usize> {
        match self {
            Self::Fix => fix::frame_length(bytes),
            Self::Sbe => sbe::frame_length(bytes),
        }
    }

    /// Reads a frame.
    pub fn read(self, frame: &[u8]) -> Message {
        let message = match self {
            Self::Fix => fix::read(frame),
            Self::Sbe => sbe::read(frame),
        };
        message.unwrap_or_else(|| Message::of(Kind::Garbled, frame.escape_ascii().to_string()))
    }

    /// Gives a cancel or a replace the other side, for which the venue rejects it.
    pub(crate) fn reverse_side(self, frame: &mut Vec<u8>) {
        match self {
            Self::Fix => fix::edit(frame, fix::Fields::reverse_side),
            Self::Sbe => sbe::reverse_side(frame),
        }
    }

    /// Makes an order or a replace invalid, so that the venue rejects the message instead of the request.
    pub(crate) fn damage(self, frame: &mut Vec<u8>, damage: Damage) {
        match (self, damage) {
            (Self::Fix, Damage::SessionLevel) => fix::edit(frame, |fields| fields.remove(60)),
            (Self::Fix, Damage::BusinessLevel) => fix::edit(frame, |fields| fields.remove(38)),
            (Self::Sbe, _) => sbe::invalidate_side(frame),
        }
    }

    /// Changes the reason of an order's reject or of a cancel reject.
    pub(crate) fn set_reason(self, frame: &mut Vec<u8>, reason: Reason) {
        match self {
            Self::Fix => fix::edit(frame, |fields| fields.set_reason(reason)),
            Self::Sbe => sbe::set_reason(frame, reason),
        }
    }
}

/// What a message means.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, clap::ValueEnum)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    Negotiate,
    Logon,
    Logout,
    Heartbeat,
    TestRequest,
    ResendRequest,
    /// SequenceReset, and the session messages of SBE that have no other kind.
    SequenceReset,
    /// A session-level or business reject, or a rejected logon.
    SessionReject,
    NewOrder,
    Cancel,
    Replace,
    Accepted,
    Trade,
    Replaced,
    Canceled,
    Expired,
    Rejected,
    CancelReject,
    Bust,
    /// Any other application message.
    #[default]
    Other,
    Garbled,
    /// Not a message: the sender has closed the connection.
    Disconnect,
}

impl Kind {
    pub(crate) fn is_application(self) -> bool {
        (Self::NewOrder as u8..=Self::Other as u8).contains(&(self as u8))
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(serde_json::json!(self).as_str().unwrap_or_default())
    }
}

/// The fields of a message that controls and scenarios use.
#[derive(Clone, Debug, Default)]
pub struct Message {
    pub(crate) kind: Kind,
    /// The whole message, without secrets.
    pub(crate) text: String,
    pub(crate) seq: Option<u64>,
    /// FIX: PossDupFlag.
    pub(crate) is_resent: bool,
    /// A logon that begins the sequence numbers again.
    pub(crate) is_reset: bool,
    /// The sender of a logon, or the session on whose behalf an order is sent.
    pub(crate) comp_id: Option<String>,
    /// Of a logon.
    pub(crate) heartbeat_interval: Option<Duration>,
    /// The accounts that its orders or quotes name.
    pub(crate) accounts: Vec<String>,
    pub(crate) test_req_id: Option<String>,
    pub(crate) cl_ord_id: Option<String>,
    pub(crate) orig_cl_ord_id: Option<String>,
    pub(crate) order_id: Option<u64>,
    pub(crate) trade_id: Option<u64>,
    /// The symbol in FIX, the number in SBE.
    pub(crate) instrument: Option<String>,
    pub(crate) is_buy: Option<bool>,
    pub(crate) quantity: Option<Decimal>,
    pub(crate) price: Option<Decimal>,
    /// Of a new order.
    pub(crate) order_kinds: Vec<OrderKind>,
    /// Of a trade or a bust.
    pub(crate) last_qty: Option<Decimal>,
    pub(crate) last_px: Option<Decimal>,
    /// SBE: the sender's next sequence number, as an EstablishAck or a Sequence states it.
    pub(crate) next_seq: Option<u64>,
}

impl Message {
    pub(crate) fn of(kind: Kind, text: String) -> Self {
        Self { kind, text, ..Self::default() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn any_bytes_are_framed_with_progress_and_read(bytes: Vec<u8>, start in 0..3_usize) {
            let starts: [&[u8]; 3] = [b"", b"8=FIX.4.4\x019=5\x0135=", &[20, 0, 0x50, 0xEB]];
            let bytes = [starts[start], &bytes].concat();
            for protocol in [Protocol::Fix, Protocol::Sbe] {
                if let Some(length) = protocol.frame_length(&bytes) {
                    prop_assert!((1..=bytes.len()).contains(&length));
                    prop_assert!(!protocol.read(&bytes[..length]).text.is_empty());
                }
            }
        }
    }
}
