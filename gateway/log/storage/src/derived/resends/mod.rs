//! Serves the gateways' requests for old messages, in bounded pieces.
//!
//! The resender owns the message stores and needs no engine. The shadow engine locks it only while
//! it applies batches, so another thread can serve resends during a snapshot. Next: `channel.rs`
//! (the gateways' side), `missed.rs` (reports that are not stored yet), `losses.rs` (damage).

pub(super) mod channel;
mod losses;
mod missed;
pub(super) mod rebuild;
#[cfg(test)]
mod tests;

use crate::derived::message_store::{GENERATIONS_KEPT, MessageStoreId, MessageStores};
use channel::{MessageStoreServer, PIECE_MESSAGES, Piece, PieceRequest};
use engine::{Engine, Event};
use losses::Damage;
use missed::MissedReports;
use rebuild::{Rebuilder, ReportSource};
use sbe_schemas::header::Message;
use sbe_schemas::journal::SequenceSkipped;
use sbe_schemas::types::{EventFlags, EventHead, EventKind, Protocol};
use std::cmp::Ordering;
use std::collections::BTreeMap;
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
        let mut resender = Resender {
            message_stores,
            servers,
            sessions: SessionEnd::all_of(engine),
            missed: MissedReports::default(),
            stored_seq: engine.seq(),
            stored_time: engine.now(),
            next_cleanup_seq: 0,
            damage: BTreeMap::new(),
            rebuilder: None,
        };
        resender.report_damage_at_start();
        Self(Arc::new(Mutex::new(resender)))
    }

    /// From now on, damaged reports are resent from the log if it has them.
    pub fn rebuild_from(&self, source: ReportSource) {
        self.lock().rebuilder = Some(Rebuilder::new(source));
    }

    /// Sends every piece whose messages are there.
    ///
    /// # Errors
    /// A message store cannot be written. The process must stop.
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
    comp_id: [u8; 24],
}

impl SessionEnd {
    pub(super) fn all_of(engine: &Engine) -> Vec<Self> {
        let sessions = engine.sessions().iter();
        sessions
            .map(|session| Self {
                generation: session.generation,
                next: session.next_out,
                protocol: session.protocol,
                comp_id: session.comp_id,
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
    damage: BTreeMap<MessageStoreId, Damage>,
    rebuilder: Option<Rebuilder>,
}

impl<D: Disk> Resender<D> {
    /// Notes that the message stores have all reports of this engine.
    pub(super) fn on_stored(&mut self, engine: &Engine) {
        self.stored_seq = engine.seq();
        self.stored_time = engine.now();
        if self.sessions.len() != engine.sessions().len() {
            self.sessions = SessionEnd::all_of(engine);
        }
        self.forget_past_damage(engine);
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

    /// The generation and the next number of the session.
    fn newest_end(&self, id: MessageStoreId) -> Option<(u32, u64)> {
        let at_snapshot = self.session_end(id).map(|end| (end.generation, end.next));
        self.message_stores.end_of_session(id.session).max(at_snapshot)
    }

    /// The last number that may be read. Later ones in the file may belong to a log that has been
    /// truncated since.
    fn last_stored(&self, id: MessageStoreId) -> u64 {
        let Some((generation, next)) = self.newest_end(id) else { return 0 };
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
        if self.missed.range(id, first_missed..=last).is_none() {
            return Ok(None);
        }

        let stored = (first_missed - from) as usize;
        let mut piece = Piece::empty(ticket);
        if stored > 0 {
            self.message_stores.flush_session(id.session)?;
            match self.read_stored(request, stored) {
                Ok(Some(read)) => piece = read,
                Ok(None) => return Ok(None),
                Err(error) => self.report_read_error(id, &error),
            }
        }

        // A skip, or the room that details take, can end the piece within the stored reports.
        let end = piece.reports().last().map_or(from, |(report, _)| report.head.number.get() + 1);
        if end == first_missed {
            piece.extend(self.missed.range(id, first_missed..=last).into_iter().flatten());
        }
        Ok(Some(piece))
    }

    /// Up to so many stored reports, or what replaces them; `None`: they are being rebuilt.
    fn read_stored(&mut self, request: &PieceRequest, reports: usize) -> io::Result<Option<Piece>> {
        let PieceRequest { ticket, id, from, .. } = *request;
        let mut piece = Piece::empty(ticket);
        self.message_stores.list_session_once(id.session)?;
        if let Some(first_kept) = self.message_stores.expired_until(id, from)? {
            self.skip_numbers(request, first_kept, &mut piece);
            return Ok(Some(piece));
        }
        piece.count = self.message_stores.read_intact(id, from, reports, &mut piece.messages)?;
        let is_kept = |(newest, _)| id.generation + GENERATIONS_KEPT > newest;
        if piece.count == 0 && self.newest_end(id).is_some_and(is_kept) {
            return self.replace_damaged(request);
        }
        Ok(Some(piece))
    }

    /// FIX fills the gap with one message; SBE needs one for each number.
    fn skip_numbers(&self, request: &PieceRequest, first_kept: u64, piece: &mut Piece) {
        let is_sbe = self.session_end(request.id).is_some_and(|end| end.protocol == Protocol::Sbe);
        let to = request.to.min(first_kept - 1);
        let from = if is_sbe { request.from } else { to };
        let skipped = SequenceSkipped { begin_seq_no: request.from.into() };
        for (event, number) in piece.messages.iter_mut().zip(from..=to) {
            *event = self.stand_in(request.id, number, EventFlags::ADMIN, &skipped);
            piece.count += 1;
        }
    }

    /// A report in place of one that is not stored.
    fn stand_in(
        &self,
        id: MessageStoreId,
        number: u64,
        flags: EventFlags,
        message: &impl Message,
    ) -> Event {
        let mut event = Event::new_zeroed();
        event.head = EventHead {
            kind: EventKind::Report.into(),
            flags,
            session: id.session.into(),
            generation: id.generation.into(),
            number: number.into(),
            time: self.stored_time.into(),
            ..EventHead::ZERO
        };
        event.set_message(message);
        event
    }
}
