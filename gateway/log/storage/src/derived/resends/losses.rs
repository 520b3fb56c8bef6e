//! Serves a request for damaged or missing messages, and tells the operator which they are.
//!
//! What the log still has is sent exactly (`rebuild.rs`). Of the rest, the first number carries a
//! notice to the member, and the others are skipped like expired messages.

use super::Resender;
use super::channel::{Piece, PieceRequest};
use crate::derived::message_store::MessageStoreId;
use engine::{Engine, Event};
use problems::ProblemKind;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal::SequenceSkipped;
use sbe_schemas::order_entry::BusinessReject;
use sbe_schemas::types::{BusinessRejectReason, EventFlags};
use std::io;
use std::ops::RangeInclusive;
use sys::Disk;

/// What is known of one damaged message store.
pub(super) struct Damage {
    /// From the first to the last damaged message.
    extent: RangeInclusive<u64>,
    /// The damaged range that was found last.
    latest: RangeInclusive<u64>,
    /// A request from this number continues a range whose notice was sent.
    announced_until: Option<u64>,
    /// The session's generation when the damage was found.
    found_in: u32,
}

impl<D: Disk> Resender<D> {
    /// A piece for a request whose first message is damaged; `None`: the log is being replayed.
    pub(super) fn replace_damaged(&mut self, request: &PieceRequest) -> io::Result<Option<Piece>> {
        let PieceRequest { id, from, .. } = *request;
        let mut last_lost = self.end_of_damage(request)?;
        let mut piece = Piece::empty(request.ticket);
        let last = self.last_known(request);
        if let Some(rebuilder) = &mut self.rebuilder {
            let Some(rebuilt) = rebuilder.get(id, from..=last)? else { return Ok(None) };
            let later = rebuilt.reports.range(from..).map(|(_, it)| it);
            let first_rebuilt = later
                .clone()
                .next()
                .map_or(rebuilt.numbers.end() + 1, |it| first_number(&it.report));
            if first_rebuilt <= from {
                piece.extend(later.take_while(|it| first_number(&it.report) <= request.to));
                return Ok(Some(piece));
            }
            last_lost = last_lost.min(first_rebuilt - 1);
        }

        if self.damage.get(&id).and_then(|damage| damage.announced_until) == Some(from) {
            self.skip_numbers(request, last_lost + 1, &mut piece);
        } else {
            let notice = BusinessReject {
                ref_msg_type: *b"8\0\0\0\0\0\0\0",
                reason: BusinessRejectReason::ReportsDropped.code(),
                ..Message::ZERO
            };
            piece.messages[0] = self.stand_in(id, from, EventFlags::EMPTY, &notice);
            piece.count = 1;
        }
        let last_sent = piece.messages[piece.count - 1].head.number.get();
        let announced_until = (last_sent < request.to).then_some(last_sent + 1);
        self.damage.entry(id).and_modify(|damage| damage.announced_until = announced_until);
        Ok(Some(piece))
    }

    /// The last number that the message store must have. An earlier generation has no known end.
    fn last_known(&self, request: &PieceRequest) -> u64 {
        match self.last_stored(request.id) {
            u64::MAX => request.to,
            last => last,
        }
    }

    fn end_of_damage(&mut self, request: &PieceRequest) -> io::Result<u64> {
        let PieceRequest { id, from, .. } = *request;
        if let Some(known) = self.damage.get(&id).filter(|it| it.latest.contains(&from)) {
            return Ok(*known.latest.end());
        }
        let range = self.message_stores.damaged_range(id, from, self.last_known(request))?;
        self.report_damage(id, range.clone());
        Ok(*range.end())
    }

    /// Reports the message stores that this start had to do without.
    pub(super) fn report_damage_at_start(&mut self) {
        for (id, last) in std::mem::take(&mut self.message_stores.lacking_at_start) {
            match self.message_stores.damaged_ranges(id, last) {
                Ok(ranges) => {
                    for range in ranges.first().into_iter().chain(ranges.last()) {
                        self.report_damage(id, range.clone());
                    }
                }
                Err(error) => self.report_read_error(id, &error),
            }
        }
    }

    fn report_damage(&mut self, id: MessageStoreId, latest: RangeInclusive<u64>) {
        let known = self.damage.get(&id);
        let extent = known.map_or(&latest, |known| &known.extent);
        let first = *extent.start().min(latest.start());
        let last = *extent.end().max(latest.end());
        let announced_until = known.and_then(|known| known.announced_until);
        let found_in = self.newest_end(id).map_or(id.generation, |(generation, _)| generation);
        self.damage.insert(id, Damage { extent: first..=last, latest, announced_until, found_in });
        let name = self.name_of(id);
        let MessageStoreId { session, generation } = id;
        let text = format!(
            "session {name}: messages within {first} to {last} are damaged or missing in sessions/{session}/{generation}.*"
        );
        ProblemKind::MessageStoreDamaged.raise(name, text);
    }

    pub(super) fn report_read_error(&self, id: MessageStoreId, error: &io::Error) {
        let name = self.name_of(id);
        let text = format!(
            "session {name}: cannot read sessions/{}, so a resend ends its connection: {error}",
            id.session
        );
        ProblemKind::FileAccessFails.raise_briefly(format!("message store of {name}"), text);
    }

    /// Ends the problems of the sessions that have reset their sequence numbers.
    pub(super) fn forget_past_damage(&mut self, engine: &Engine) {
        self.damage.retain(|id, damage| {
            let session = &engine.sessions()[id.session as usize - 1];
            let is_current = session.generation <= damage.found_in;
            if !is_current {
                ProblemKind::MessageStoreDamaged
                    .clear(String::from_utf8_lossy(text(&session.comp_id)));
            }
            is_current
        });
    }

    fn name_of(&self, id: MessageStoreId) -> String {
        match self.session_end(id) {
            Some(end) => String::from_utf8_lossy(text(&end.comp_id)).into_owned(),
            None => id.session.to_string(),
        }
    }
}

/// The report of a skip stands for all skipped numbers.
fn first_number(report: &Event) -> u64 {
    report.get::<SequenceSkipped>().map_or(report.head.number, |skip| skip.begin_seq_no).get()
}
