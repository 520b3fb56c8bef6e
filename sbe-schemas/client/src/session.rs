//! The FIXP session of a client, without socket and clock.
//!
//! ```text
//! open ─ Negotiate (only for a new version) ─► NegotiateResponse ─ Establish ─► EstablishAck ─► established
//! ```
//! After a lost connection the client connects again, and [`Memory`] carries the session over.
//! Requests that had no response when a connection ended may be sent again with
//! [`Session::repeat`]: the venue never executes a number twice.

use crate::requests::Request;
use crate::wire::{Report, Width, append, append_with, first};
use ed25519_dalek::Signer;
use hmac::{Hmac, KeyInit, Mac};
use sbe_schemas::header::{self, Message, MessageHeader, fill_text};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    CancelOnDisconnectType, EstablishRejectReason, NegotiateRejectReason, RequestHead,
    RetransmitRejectReason, TerminateReason,
};
use sbe_schemas::units::NS_PER_MS;
use sha2::Sha256;
use std::collections::BTreeMap;
use zerocopy::FromBytes;

/// Most reports of one RetransmitRequest; the venue accepts no more.
const RETRANSMIT_MAX: u64 = 1000;

/// The key that signs Negotiate and Establish.
pub enum Key {
    /// HMAC-SHA-256 with a key that the venue also has.
    Hmac(Vec<u8>),
    /// Ed25519; the venue has the public key.
    Ed25519(Box<ed25519_dalek::SigningKey>),
}

impl Key {
    fn sign(&self, bytes: &[u8]) -> [u8; 64] {
        match self {
            Self::Hmac(key) => {
                let mut signature = [0; 64];
                let mut mac = Hmac::<Sha256>::new_from_slice(key).expect("a key of any length");
                mac.update(bytes);
                signature[..32].copy_from_slice(&mac.finalize().into_bytes());
                signature
            }
            Self::Ed25519(key) => key.sign(bytes).to_bytes(),
        }
    }
}

/// The state of a session that must survive the client. Store it durably.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Memory {
    /// The last negotiated version; 0: none, so the next connection negotiates.
    pub version_id: u64,
    /// Number of the next request.
    pub next_request: u64,
    /// Number of the next report.
    pub next_report: u64,
}

impl Default for Memory {
    fn default() -> Self {
        Self { version_id: 0, next_request: 1, next_report: 1 }
    }
}

/// The options of a connection.
#[derive(Clone, Copy, Debug)]
pub struct Wants {
    /// Longest time without a message in either direction, milliseconds.
    pub keepalive_ms: u32,
    /// The events after which the venue cancels the session's orders.
    pub cancel_on_disconnect: CancelOnDisconnectType,
    /// Time between such an event and the cancels, milliseconds.
    pub cancel_window_ms: u32,
    /// Silence after which the venue cancels the session's orders, connected or not, milliseconds;
    /// 0: never.
    pub dead_man_ms: u32,
}

impl Default for Wants {
    fn default() -> Self {
        Self {
            keepalive_ms: 10_000,
            cancel_on_disconnect: CancelOnDisconnectType::Never,
            cancel_window_ms: 0,
            dead_man_ms: 0,
        }
    }
}

/// A message of the venue that the application must know.
#[allow(
    clippy::large_enum_variant,
    reason = "a report is copied, not allocated; one lives at a time"
)]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Received {
    /// Requests may be sent.
    Established {
        /// Number of the last request that the venue has received.
        last_taken: u64,
    },
    /// The next report.
    Report(Report),
    /// The venue rejects a new version: the reason, and the version that it knows.
    NegotiateRejected(NegotiateRejectReason, u64),
    /// The venue rejects the connection, with the reason.
    EstablishRejected(EstablishRejectReason),
    /// The venue cannot send old reports again, with the reason.
    RetransmitRejected(RetransmitRejectReason),
    /// The venue has received all requests: the response to [`Session::finish`].
    FinishedReceiving,
    /// The session has ended on this connection.
    Terminated(TerminateReason),
}

/// The session of a client; see the top of this file. Times are nanoseconds since 1970 UTC.
pub struct Session {
    comp_id: [u8; 24],
    key: Key,
    width: Width,
    wants: Wants,
    memory: Memory,
    established: bool,
    establish_timestamp: u64,
    /// A Terminate was sent, as the first one or as the response to the venue's.
    terminated: bool,
    last_sent: u64,
    /// Reports that arrived before an earlier, missing one.
    early: BTreeMap<u64, Report>,
    /// Reports before this number have been requested again.
    requested_to: u64,
    /// The number of the venue's next new report, when it last said so.
    venue_next: u64,
    tick_tables: BTreeMap<u32, Vec<oe::TickTableBands>>,
    /// Not taken yet.
    renames: BTreeMap<u32, [u8; 16]>,
}

impl Session {
    /// A session with this CompID that continues from `memory`.
    ///
    /// # Panics
    /// If the CompID has more than 24 characters.
    pub fn new(comp_id: &str, key: Key, width: Width, wants: Wants, memory: Memory) -> Self {
        Self {
            comp_id: fill_text(comp_id.as_bytes()).expect("a CompID of at most 24 characters"),
            key,
            width,
            wants,
            memory,
            established: false,
            establish_timestamp: 0,
            terminated: false,
            last_sent: 0,
            early: BTreeMap::new(),
            requested_to: 0,
            venue_next: 0,
            tick_tables: BTreeMap::new(),
            renames: BTreeMap::new(),
        }
    }

    /// The state to store.
    pub fn memory(&self) -> Memory {
        self.memory
    }

    /// The current symbol of an instrument that was renamed or archived. Take all before you look up
    /// the instrument of a report.
    pub fn take_rename(&mut self) -> Option<oe::InstrumentRenamed> {
        let (instrument, symbol) = self.renames.pop_first()?;
        Some(oe::InstrumentRenamed { instrument: instrument.into(), symbol })
    }

    /// The bands that have come with this InstrumentInfo, by ascending price.
    pub fn tick_table(&self, info: &oe::InstrumentInfo) -> &[oe::TickTableBands] {
        let table = self.tick_tables.get(&info.instrument.get());
        table.filter(|_| info.tick_bands != 0).map_or(&[], Vec::as_slice)
    }

    /// Requests may be sent.
    pub fn is_established(&self) -> bool {
        self.established
    }

    /// Writes the first message on a new connection: a Negotiate if there is no version yet,
    /// otherwise an Establish.
    pub fn open(&mut self, now: u64, out: &mut Vec<u8>) {
        if self.memory.version_id == 0 {
            self.negotiate(now, out)
        } else {
            self.begin();
            self.establish(now, out)
        }
    }

    /// Writes a Negotiate for a new version on a new connection. Once the venue accepts it, the
    /// numbers of both sides begin at 1.
    pub fn negotiate(&mut self, now: u64, out: &mut Vec<u8>) {
        self.negotiate_version(now, now, out);
    }

    /// [`Self::negotiate`] for this version, which must exceed all earlier ones.
    pub fn negotiate_version(&mut self, now: u64, version_id: u64, out: &mut Vec<u8>) {
        self.begin();
        let request = oe::Negotiate {
            session: self.comp_id,
            version_id: version_id.into(),
            timestamp: now.into(),
            signature: [0; 64],
        };
        self.write_signed(now, &request, out);
    }

    /// The timestamp of the last Establish, which names its connection in [`Self::take_over`].
    pub fn establish_timestamp(&self) -> u64 {
        self.establish_timestamp
    }

    /// Writes the first message on a connection that replaces a silent one. The venue does not count
    /// that as a disconnect.
    pub fn take_over(&mut self, now: u64, establish_timestamp: u64, out: &mut Vec<u8>) {
        self.begin();
        self.write_establish(now, establish_timestamp, out);
    }

    /// Writes the first message on a connection that reads the reports of the memory's version,
    /// after a newer one was negotiated. It takes no requests.
    pub fn open_previous(&mut self, now: u64, out: &mut Vec<u8>) {
        self.begin();
        self.write_establish(now, 0, out);
    }

    /// Whether no report is known to be missing.
    pub fn is_caught_up(&self) -> bool {
        self.memory.next_report >= self.venue_next && self.early.is_empty()
    }

    /// Right after `Established`: whether the memory has reports that the venue does not know.
    pub fn is_ahead_of_venue(&self) -> bool {
        self.memory.next_report > self.venue_next
    }

    /// Gives the next request at least this number.
    pub fn skip_to_request(&mut self, number: u64) {
        self.memory.next_request = self.memory.next_request.max(number);
    }

    /// Resets the state of the previous connection.
    fn begin(&mut self) {
        self.established = false;
        self.terminated = false;
        self.requested_to = 0;
        self.early.clear();
    }

    fn establish(&mut self, now: u64, out: &mut Vec<u8>) {
        // Requests that the venue has not received may be sent again with their old numbers, so the
        // lowest possible number is given.
        self.write_establish(now, 1, out);
    }

    fn write_establish(&mut self, now: u64, next_seq_no: u64, out: &mut Vec<u8>) {
        self.establish_timestamp = now;
        let request = oe::Establish {
            session: self.comp_id,
            version_id: self.memory.version_id.into(),
            timestamp: now.into(),
            next_seq_no: next_seq_no.into(),
            keepalive_ms: self.wants.keepalive_ms.into(),
            cancel_window_ms: self.wants.cancel_window_ms.into(),
            cancel_on_disconnect: self.wants.cancel_on_disconnect.into(),
            dead_man_ms: self.wants.dead_man_ms.into(),
            signature: [0; 64],
        };
        self.write_signed(now, &request, out);
    }

    /// Signs header and block without the signature, which is the last field.
    fn write_signed<M: Message>(&mut self, now: u64, message: &M, out: &mut Vec<u8>) {
        self.last_sent = now;
        append_with(size_of::<MessageHeader>() + size_of::<M>(), self.width, out, |out| {
            let length = message.encode(out)?;
            MessageHeader::mut_from_prefix(out).ok()?.0.version.set(oe::SCHEMA_VERSION);
            let (signed, signature) = out.split_last_chunk_mut()?;
            *signature = self.key.sign(signed);
            Some(length)
        });
    }

    fn write_message<M: Message>(&mut self, now: u64, message: &M, out: &mut Vec<u8>) {
        self.last_sent = now;
        append(message, self.width, out);
    }

    /// Writes a request and returns its number.
    pub fn send<R: Request>(&mut self, now: u64, request: R, out: &mut Vec<u8>) -> u64 {
        let number = self.memory.next_request;
        self.memory.next_request += 1;
        self.repeat(now, number, request, out);
        number
    }

    /// Writes a request again with its old number, because it got no response.
    pub fn repeat<R: Request>(&mut self, now: u64, number: u64, request: R, out: &mut Vec<u8>) {
        let head = RequestHead { msg_seq_num: number.into(), sending_time: now.into() };
        self.last_sent = now;
        request.append(head, self.width, out);
    }

    /// Notifies the venue that this version of the session will send no more requests.
    pub fn finish(&mut self, now: u64, out: &mut Vec<u8>) {
        let last_seq_no = (self.memory.next_request - 1).into();
        self.write_message(now, &oe::FinishedSending { last_seq_no }, out);
    }

    /// Writes a Terminate, which ends the connection gracefully.
    pub fn terminate(&mut self, now: u64, out: &mut Vec<u8>) {
        self.terminated = true;
        self.write_message(now, &oe::Terminate { reason: TerminateReason::Finished.into() }, out);
    }

    /// Writes a keep-alive if nothing else was sent for some time. Call this regularly.
    pub fn on_time(&mut self, now: u64, out: &mut Vec<u8>) {
        let quiet_ns = u64::from(self.wants.keepalive_ms) * NS_PER_MS;
        if self.established && now.saturating_sub(self.last_sent) >= quiet_ns / 4 * 3 {
            self.write_sequence(now, out);
        }
    }

    /// Writes the number of the next request. The venue reports any that it lacks as NotApplied.
    pub fn write_sequence(&mut self, now: u64, out: &mut Vec<u8>) {
        let next_seq_no = self.memory.next_request.into();
        self.write_message(now, &oe::Sequence { next_seq_no, ..oe::Sequence::ZERO }, out);
    }

    /// Handles the first frame of `bytes`. Returns how many bytes are finished (0: wait for more)
    /// and the message, if the application must know it. Immediate responses are appended to `out`.
    ///
    /// # Errors
    /// The bytes are from no venue: close the connection.
    pub fn on_bytes(
        &mut self,
        now: u64,
        bytes: &[u8],
        out: &mut Vec<u8>,
    ) -> Result<(usize, Option<Received>), String> {
        if let Some(report) = self.early.remove(&self.memory.next_report) {
            self.memory.next_report += 1;
            return Ok((0, Some(Received::Report(report))));
        }
        let Some((message, length)) = first(bytes, self.width)? else { return Ok((0, None)) };
        Ok((length, self.on_message(now, message, out)?))
    }

    fn on_message(
        &mut self,
        now: u64,
        message: &[u8],
        out: &mut Vec<u8>,
    ) -> Result<Option<Received>, String> {
        let unread = |error| format!("cannot be read: {error:?}");
        let template = header::header(message).map_err(unread)?.template_id.get();
        match template {
            oe::NegotiateResponse::TEMPLATE_ID => {
                let m = get::<oe::NegotiateResponse>(message)?;
                self.memory = Memory { version_id: m.version_id.get(), ..Memory::default() };
                // The timestamp must be above the Negotiate's, or the venue would take this for an
                // old message.
                self.establish(now.max(m.request_timestamp.get() + 1), out);
                Ok(None)
            }
            oe::NegotiateReject::TEMPLATE_ID => {
                let m = get::<oe::NegotiateReject>(message)?;
                let reason = m.reason.known().unwrap_or(NegotiateRejectReason::Credentials);
                Ok(Some(Received::NegotiateRejected(reason, m.current_version_id.get())))
            }
            oe::EstablishAck::TEMPLATE_ID => {
                let m = get::<oe::EstablishAck>(message)?;
                let last_taken = m.last_incoming_seq_no.get();
                self.established = true;
                // The client may have lost its memory. The venue knows the last number.
                self.memory.next_request = self.memory.next_request.max(last_taken + 1);
                self.request_up_to(now, m.next_seq_no.get(), out);
                Ok(Some(Received::Established { last_taken }))
            }
            oe::EstablishReject::TEMPLATE_ID => {
                let m = get::<oe::EstablishReject>(message)?;
                let reason = m.reason.known().unwrap_or(EstablishRejectReason::Credentials);
                Ok(Some(Received::EstablishRejected(reason)))
            }
            oe::Sequence::TEMPLATE_ID => {
                let m = get::<oe::Sequence>(message)?;
                self.request_up_to(now, m.next_seq_no.get(), out);
                if m.lapsed.0 != 0 {
                    self.write_sequence(now, out);
                }
                Ok(None)
            }
            oe::Retransmission::TEMPLATE_ID => Ok(None),
            oe::TickTable::TEMPLATE_ID => {
                let table = oe::TickTable::view(message).map_err(unread)?;
                let bands = table.bands.iter().map(|band| *band.block).collect();
                self.tick_tables.insert(table.block.instrument.get(), bands);
                Ok(None)
            }
            oe::InstrumentRenamed::TEMPLATE_ID => {
                let renamed = get::<oe::InstrumentRenamed>(message)?;
                self.renames.insert(renamed.instrument.get(), renamed.symbol);
                Ok(None)
            }
            oe::RetransmitReject::TEMPLATE_ID => {
                let m = get::<oe::RetransmitReject>(message)?;
                let reason = m.reason.known().unwrap_or(RetransmitRejectReason::OutOfRange);
                self.requested_to = 0; // The next Sequence reports again which reports are missing.
                Ok(Some(Received::RetransmitRejected(reason)))
            }
            oe::FinishedReceiving::TEMPLATE_ID => Ok(Some(Received::FinishedReceiving)),
            oe::Terminate::TEMPLATE_ID => {
                let m = get::<oe::Terminate>(message)?;
                self.established = false;
                if !std::mem::replace(&mut self.terminated, true) {
                    self.write_message(now, &oe::Terminate { reason: m.reason }, out);
                }
                let reason = m.reason.known().unwrap_or(TerminateReason::Violation);
                Ok(Some(Received::Terminated(reason)))
            }
            _ => match Report::read(message) {
                Some(report) => Ok(self.on_report(report)),
                None => Err(format!("template {template} is nothing that a venue sends")),
            },
        }
    }

    /// Handles a report: the next one, one that came early, or one that was received before.
    fn on_report(&mut self, report: Report) -> Option<Received> {
        let number = report.head.msg_seq_num.get();
        if number > self.memory.next_report {
            self.early.insert(number, report);
            return None;
        }
        if number < self.memory.next_report {
            return None;
        }
        self.memory.next_report += 1;
        Some(Received::Report(report))
    }

    /// The venue's next report will be `next`. Requests missing earlier ones again, with one
    /// request at a time.
    fn request_up_to(&mut self, now: u64, next: u64, out: &mut Vec<u8>) {
        self.venue_next = next;
        if self.memory.next_report < self.requested_to {
            return; // Reports of the last request are still arriving.
        }
        let missing = self.memory.next_report..next;
        let missing = match self.early.first_key_value() {
            Some((first, _)) => missing.start..missing.end.min(*first),
            None => missing,
        };
        if missing.is_empty() {
            return;
        }
        let count = (missing.end - missing.start).min(RETRANSMIT_MAX);
        self.requested_to = missing.start + count;
        let request = oe::RetransmitRequest {
            timestamp: now.into(),
            from_seq_no: missing.start.into(),
            count: (count as u32).into(),
        };
        self.write_message(now, &request, out);
    }
}

fn get<M: Message>(message: &[u8]) -> Result<M, String> {
    let read = M::decode_owned(message).map(|(message, ..)| message);
    read.map_err(|error| format!("{} cannot be read: {error:?}", M::NAME))
}
