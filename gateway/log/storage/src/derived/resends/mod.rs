//! Serves the gateways' requests for old messages, in bounded pieces.
//!
//! The resender owns the message stores and needs no engine. The shadow engine locks it only while
//! it applies batches, so another thread can serve resends during a snapshot. Next: `channel.rs`
//! (the gateways' side), `missed.rs` (reports that are not stored yet).

pub(super) mod channel;
mod missed;
#[cfg(test)]
mod tests;

use crate::derived::message_store::{MessageStoreId, MessageStores};
use channel::{MessageStoreServer, PIECE_MESSAGES, Piece, PieceRequest};
use engine::{Engine, Event};
use missed::MissedReports;
use sbe_schemas::journal::SequenceSkipped;
use sbe_schemas::types::{EventFlags, EventHead, EventKind, Protocol};
use std::cmp::Ordering;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use sys::{Disk, RealDisk};
use zerocopy::FromZeros;

/// The result of serving the requests once.
#[derive(Clone, Copy, Debug, Default)]
pub struct Served {
    /// Pieces sent to gateways.
    pub pieces: usize,
    /// Requests that wait for the shadow engine, or for room in their ring.
    pub waiting: usize,
}

/// The resender, for any thread.
#[derive(Clone)]
pub struct SharedResender<D: Disk = RealDisk>(Arc<Mutex<Resender<D>>>);

impl<D: Disk> SharedResender<D> {
    pub(super) fn new(
        engine: &Engine,
        message_stores: MessageStores<D>,
        servers: Vec<MessageStoreServer>,
    ) -> Self {
        Self(Arc::new(Mutex::new(Resender {
            message_stores,
            servers,
            sessions: SessionEnd::all_of(engine),
            missed: MissedReports::default(),
            stored_seq: engine.seq(),
            stored_time: engine.now(),
            next_cleanup_seq: 0,
        })))
    }

    /// Sends every piece whose messages are there.
    ///
    /// # Errors
    /// A message store cannot be read or is damaged. The process must stop.
    pub fn serve(&self) -> io::Result<Served> {
        self.lock().serve()
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, Resender<D>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Where the messages of a session ended at some point of the log.
#[derive(Clone, Copy)]
pub(super) struct SessionEnd {
    pub(super) generation: u32,
    pub(super) next: u64,
    protocol: Protocol,
}

impl SessionEnd {
    pub(super) fn all_of(engine: &Engine) -> Vec<Self> {
        let sessions = engine.sessions().iter();
        sessions
            .map(|session| Self {
                generation: session.generation,
                next: session.next_out,
                protocol: session.protocol,
            })
            .collect()
    }
}

pub(super) struct Resender<D: Disk> {
    pub(super) message_stores: MessageStores<D>,
    /// At the newest snapshot, or when the newest session was defined.
    pub(super) sessions: Vec<SessionEnd>,
    /// One for each gateway.
    servers: Vec<MessageStoreServer>,
    missed: MissedReports,
    /// The last command whose reports are in the message stores, and its time.
    stored_seq: u64,
    stored_time: u64,
    next_cleanup_seq: u64,
}

impl<D: Disk> Resender<D> {
    /// Notes that the message stores have all reports of this engine.
    pub(super) fn on_stored(&mut self, engine: &Engine) {
        self.stored_seq = engine.seq();
        self.stored_time = engine.now();
        if self.sessions.len() != engine.sessions().len() {
            self.sessions = SessionEnd::all_of(engine);
        }
        if self.stored_seq >= self.next_cleanup_seq {
            self.next_cleanup_seq = self.missed.drop_stored(self.stored_seq);
        }
    }

    pub(super) fn serve(&mut self) -> io::Result<Served> {
        let mut served = Served::default();
        for gateway in 0..self.servers.len() {
            self.take_inputs(gateway);
            for _ in 0..self.servers[gateway].waiting.len() {
                if self.servers[gateway].pieces.is_full() {
                    break;
                }
                let Some(request) = self.servers[gateway].waiting.pop_front() else { break };
                match self.read_piece(&request)? {
                    Some(piece) => {
                        served.pieces += 1;
                        let _ = self.servers[gateway].pieces.push(piece);
                    }
                    None => self.servers[gateway].waiting.push_back(request),
                }
            }
            served.waiting += self.servers[gateway].waiting.len();
        }
        Ok(served)
    }

    /// Takes the requests first, so that the missed reports before each of them are visible.
    fn take_inputs(&mut self, gateway: usize) {
        let server = &mut self.servers[gateway];
        while let Ok(request) = server.requests.pop() {
            // A connection waits for only one piece, so its earlier request is void.
            server.waiting.retain(|older| older.slot() != request.slot());
            server.waiting.push_back(request);
        }
        while let Ok(event) = server.missed.pop() {
            let details = server.details.take();
            if event.is_details() {
                server.details = Some(event);
            } else if event.head.seq.get() > self.stored_seq {
                self.missed.insert(event, details);
            }
        }
    }

    fn session_end(&self, id: MessageStoreId) -> Option<&SessionEnd> {
        self.sessions.get((id.session as usize).wrapping_sub(1))
    }

    /// The last number that may be read. Later ones in the file may belong to a log that has been
    /// truncated since.
    fn last_stored(&self, id: MessageStoreId) -> u64 {
        let at_snapshot = self.session_end(id).map(|end| (end.generation, end.next));
        let newest = self.message_stores.end_of_session(id.session).max(at_snapshot);
        let Some((generation, next)) = newest else { return 0 };
        match generation.cmp(&id.generation) {
            Ordering::Less => 0,
            Ordering::Equal => next - 1,
            Ordering::Greater => u64::MAX,
        }
    }

    /// The first messages of a request; `None`: some of them are not here yet.
    fn read_piece(&mut self, request: &PieceRequest) -> io::Result<Option<Piece>> {
        // Only whole pieces, so that what a client receives does not depend on any lag.
        let PieceRequest { ticket, id, from, to } = *request;
        let last = to.min(from.saturating_add(PIECE_MESSAGES as u64 - 1));
        let first_missed = from.max(self.last_stored(id).min(last) + 1);
        let Some(missed) = self.missed.range(id, first_missed..=last) else { return Ok(None) };
        let mut piece = Piece { ticket, count: 0, messages: [Event::new_zeroed(); PIECE_MESSAGES] };

        let stored = (first_missed - from) as usize;
        if stored > 0 {
            if let Some(first_kept) = self.message_stores.expired_until(id, from)? {
                self.skip_expired(request, first_kept, &mut piece);
                return Ok(Some(piece));
            }
            let count = self.message_stores.read(id, from, &mut piece.messages[..stored])?;
            piece.count = self.message_stores.insert_details(id, &mut piece.messages, count)?;
        }

        // A skip, or the room that details take, can end the piece within the stored reports.
        if piece.reports().count() == stored {
            for missed in missed {
                let place = piece.count + usize::from(missed.details.is_some());
                if place >= PIECE_MESSAGES {
                    break;
                }
                if let Some(details) = &missed.details {
                    piece.messages[piece.count] = **details;
                }
                piece.messages[place] = missed.report;
                piece.count = place + 1;
            }
        }
        Ok((piece.count > 0).then_some(piece))
    }

    /// FIX fills the gap with one message; SBE needs one for each number.
    fn skip_expired(&self, request: &PieceRequest, first_kept: u64, piece: &mut Piece) {
        let is_sbe = self.session_end(request.id).is_some_and(|end| end.protocol == Protocol::Sbe);
        let to = request.to.min(first_kept - 1);
        let from = if is_sbe { request.from } else { to };
        for (event, number) in piece.messages.iter_mut().zip(from..=to) {
            event.head = EventHead {
                kind: EventKind::Report.into(),
                flags: EventFlags::ADMIN,
                session: request.id.session.into(),
                generation: request.id.generation.into(),
                number: number.into(),
                time: self.stored_time.into(),
                ..EventHead::ZERO
            };
            event.set_message(&SequenceSkipped { begin_seq_no: request.from.into() });
            piece.count += 1;
        }
    }
}
