//! Converts one message of an SBE client into one command of the log.
//!
//! An error becomes a *verdict* in the command; this file never responds. A message outside the
//! schema is fatal. An invalid field leads to a business reject with the field's id. The engine
//! decides whether an order is acceptable.
//! Next: `orders.rs`, `queries.rs` (the other requests) and `check.rs`.

mod check;
mod orders;
mod queries;

use crate::command_slot::Slot;
use crate::directory::Directory;
use check::{Check, Effect, block, is_text, whole};
use sbe_schemas::header::{self, Message};
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{Boolean, BusinessRejectReason, CommandHead, RefTag, Verdict};
use std::mem::offset_of;

/// A reject that names no field.
const NO_FIELD: u16 = 0;

/// State of the venue and the connection for the checks.
#[derive(Clone, Copy, Debug)]
pub struct Expected {
    /// The connection is above its soft rate: requests are rejected.
    pub throttled: bool,
    /// The venue accepts no new orders and replaces.
    pub refuses_orders: bool,
    /// A resend for the connection is still in progress.
    pub resending: bool,
}

/// Content of a Negotiate or Establish, and the command that follows if the signature is correct.
pub struct Entrance {
    /// CompID of the session.
    pub comp_id: [u8; 24],
    /// Time of the client.
    pub timestamp: u64,
    /// Number of signed bytes.
    pub signed_bytes: usize,
    /// The signature.
    pub signature: [u8; 64],
    /// The command, still without a session.
    pub command: Entering,
}

/// First message of a connection.
#[derive(Clone, Copy, Debug)]
pub enum Entering {
    /// Starts a new version of the session.
    Negotiate(oe::Negotiate),
    /// Connects to the last negotiated version.
    Establish(oe::Establish),
}

impl Entering {
    /// Encodes the command.
    pub fn slot(&self, head: CommandHead) -> Slot {
        match self {
            Self::Negotiate(request) => Slot::of(&j::Negotiate {
                head,
                version_id: request.version_id,
                timestamp: request.timestamp,
            }),
            Self::Establish(request) => Slot::of(&j::Establish {
                head,
                version_id: request.version_id,
                timestamp: request.timestamp,
                next_seq_no: request.next_seq_no,
                keepalive_ms: request.keepalive_ms,
                cancel_window_ms: request.cancel_window_ms,
                cancel_on_disconnect: request.cancel_on_disconnect,
                dead_man_ms: request.dead_man_ms,
            }),
        }
    }
}

/// Decodes the first message of a connection. `None`: it is neither, or malformed.
pub fn entrance(message: &[u8]) -> Option<Entrance> {
    let signed = |signature_at: usize| size_of::<header::MessageHeader>() + signature_at;
    let (comp_id, timestamp, signature, signed_bytes, command) =
        match header::header(message).ok()?.template_id.get() {
            oe::Negotiate::TEMPLATE_ID => {
                let m = whole::<oe::Negotiate>(message)?.into_owned();
                let bytes = signed(offset_of!(oe::Negotiate, signature));
                (m.session, m.timestamp, m.signature, bytes, Entering::Negotiate(m))
            }
            oe::Establish::TEMPLATE_ID => {
                let m = whole::<oe::Establish>(message)?.into_owned();
                m.cancel_on_disconnect.known()?;
                let bytes = signed(offset_of!(oe::Establish, signature));
                (m.session, m.timestamp, m.signature, bytes, Entering::Establish(m))
            }
            _ => return None,
        };
    is_text(&comp_id, 1).then_some(Entrance {
        comp_id,
        timestamp: timestamp.get(),
        signed_bytes,
        signature,
        command,
    })
}

/// Encodes the command for a message into `slot`. `head` has session, connection and time of
/// receipt.
pub fn command(
    message: &[u8],
    mut head: CommandHead,
    expected: &Expected,
    directory: &Directory,
    slot: &mut Slot,
) {
    head.msg_seq_num.set(0);
    let template = header::header(message).map_or(0, |header| header.template_id.get());
    if let Err(bad) = read(message, template, head, expected, directory, slot) {
        rejected(template, head, bad, slot);
    }
}

/// A verdict other than `Fine`.
enum Violation {
    /// The message is not part of the schema.
    Malformed,
    /// The request gets a reject.
    Request { number: u64, name: [u8; 36], verdict: Verdict, reason: u8, field: u16 },
}

#[cold]
fn rejected(template: u16, mut head: CommandHead, bad: Violation, slot: &mut Slot) {
    let mut rejected = j::Refused { ref_template: template.into(), ..j::Refused::ZERO };
    rejected.ref_tag = RefTag::NULL;
    match bad {
        Violation::Malformed => head.verdict = Verdict::Fatal.into(),
        Violation::Request { number, name, verdict, reason, field } => {
            head.msg_seq_num.set(number);
            head.verdict = verdict.into();
            head.reason = reason;
            rejected.ref_id = if is_text(&name, 0) { name } else { [0; 36] };
            rejected.ref_tag = RefTag::new((field != NO_FIELD).then(|| field.into()));
        }
    }
    slot.set(&j::Refused { head, ..rejected });
}

/// Whether this is a request, not a message of the session layer.
pub fn is_request(message: &[u8]) -> bool {
    !matches!(
        header::header(message).map_or(0, |header| header.template_id.get()),
        oe::Sequence::TEMPLATE_ID
            | oe::RetransmitRequest::TEMPLATE_ID
            | oe::Terminate::TEMPLATE_ID
            | oe::FinishedSending::TEMPLATE_ID
            | oe::Negotiate::TEMPLATE_ID
            | oe::Establish::TEMPLATE_ID
    )
}

fn read(
    message: &[u8],
    template: u16,
    head: CommandHead,
    expected: &Expected,
    directory: &Directory,
    slot: &mut Slot,
) -> Result<(), Violation> {
    let request = Request { message, head, expected, directory };
    match template {
        oe::NewOrder::TEMPLATE_ID => orders::new_order(request, slot),
        oe::NewOrderShort::TEMPLATE_ID => orders::new_order_short(request, slot),
        oe::CancelReplace::TEMPLATE_ID => orders::cancel_replace(request, slot),
        oe::Cancel::TEMPLATE_ID => orders::cancel(request, slot),
        oe::NewOrderList::TEMPLATE_ID => orders::new_order_list(request, slot),
        oe::MassQuote::TEMPLATE_ID => orders::mass_quote(request, slot),
        oe::QuoteCancel::TEMPLATE_ID => orders::quote_cancel(request, slot),
        oe::MassAction::TEMPLATE_ID => queries::mass_action(request, slot),
        oe::OrderStatusRequest::TEMPLATE_ID => queries::order_status(request, slot),
        oe::MassStatusRequest::TEMPLATE_ID => queries::mass_status(request, slot),
        oe::InstrumentListRequest::TEMPLATE_ID => queries::instrument_list(request, slot),
        oe::AccountRequest::TEMPLATE_ID => queries::account(request, slot),
        _ => session_message(template, request, slot),
    }
}

/// One message, and what its checks need.
#[derive(Clone, Copy)]
struct Request<'a> {
    message: &'a [u8],
    head: CommandHead,
    expected: &'a Expected,
    directory: &'a Directory,
}

fn session_message(template: u16, request: Request<'_>, slot: &mut Slot) -> Result<(), Violation> {
    let Request { message, head, expected, .. } = request;
    match template {
        oe::Sequence::TEMPLATE_ID => {
            let m = block::<oe::Sequence>(message)?;
            slot.set(&j::SequenceHeard { head, next_seq_no: m.next_seq_no });
        }
        oe::RetransmitRequest::TEMPLATE_ID => {
            let m = block::<oe::RetransmitRequest>(message)?;
            let in_progress = if expected.resending { Boolean::True } else { Boolean::False };
            slot.set(&j::RetransmitRequest {
                head,
                timestamp: m.timestamp,
                from_seq_no: m.from_seq_no,
                count: m.count,
                in_progress: in_progress.into(),
            });
        }
        oe::Terminate::TEMPLATE_ID => {
            block::<oe::Terminate>(message)?;
            slot.set(&j::Logout { head });
        }
        oe::FinishedSending::TEMPLATE_ID => {
            let m = block::<oe::FinishedSending>(message)?;
            slot.set(&j::FinishedSending { head, last_seq_no: m.last_seq_no });
        }
        // Not allowed here: the engine ends the session.
        oe::Negotiate::TEMPLATE_ID => {
            block::<oe::Negotiate>(message)?;
            slot.set(&j::Negotiate { head, ..j::Negotiate::ZERO });
        }
        oe::Establish::TEMPLATE_ID => {
            block::<oe::Establish>(message)?;
            slot.set(&j::Establish { head, ..j::Establish::ZERO });
        }
        _ => return Err(unknown(message, head, expected)),
    }
    Ok(())
}

/// A template of a later version, or one that clients may not send. All requests have their number
/// at the same offset.
fn unknown(message: &[u8], mut head: CommandHead, expected: &Expected) -> Violation {
    let Ok(header) = header::header(message) else { return Violation::Malformed };
    let is_request = (oe::NewOrder::TEMPLATE_ID..oe::ExecutionReportNew::TEMPLATE_ID)
        .contains(&header.template_id.get());
    let block = message.get(size_of::<header::MessageHeader>()..).unwrap_or_default();
    let numbers = zerocopy::FromBytes::read_from_prefix(block);
    let (true, oe::SCHEMA_ID, Ok((request, _))) = (is_request, header.schema_id.get(), numbers)
    else {
        return Violation::Malformed;
    };
    match Check::begin(&mut head, request, &[0; 36], expected, Effect::AddsNoRisk) {
        Ok(mut check) => check.business_reject(BusinessRejectReason::UnsupportedMessage, NO_FIELD),
        Err(bad) => bad,
    }
}
