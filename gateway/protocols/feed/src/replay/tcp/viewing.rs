//! Views over TCP: best prices, depth and statistics of instruments, conflated per connection.
//!
//! Nothing is queued beyond the connection's buffer. When the interval is over and there is room,
//! the client gets the current state of what has changed. A slow client gets fewer updates, but
//! never old ones.

use crate::replay::control::{is_epoch, push_framed};
use crate::replay::rate_limit::Bucket;
use crate::replay::source::Supply;
use crate::replay::tcp::{PIECE_BYTES, PIECE_ROOM, Peer, State, TcpReplay};
use marketdata::packet::{PACKET_BYTES_MAX, PacketBuffer};
use marketdata::views::Views;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{PacketFlags, ReplayRefusal, View};
use std::collections::BTreeMap;
use sys::Disk;

/// Channel of these packets. Each connection numbers its own messages from 1.
pub const CHANNEL_VIEWS: u16 = 3;

/// A connection with a view request; see the top of this file.
pub(super) struct Viewing {
    view: View,
    /// Number of the instrument; 0: all.
    instrument: u32,
    interval_ns: u64,
    /// Time of the next update.
    due: u64,
    /// The instrument that is checked next.
    at: u32,
    /// Per instrument, the sequence below which the client has seen every change.
    seen: BTreeMap<u32, u64>,
    /// What it has seen includes the last trades of earlier days.
    has_earlier_days: bool,
    packet: PacketBuffer,
    sequence: u64,
    bucket: Bucket,
    /// Number of the last heartbeat of the full channel that was forwarded.
    heartbeat: u64,
    /// Time of the last packet to this connection.
    sent_at: u64,
}

impl Viewing {
    fn put<M: Message>(&mut self, message: &M, utc: u64, piece: &mut Vec<u8>) {
        let mut bytes = [0; 512];
        let length = message.encode(&mut bytes).expect("views are short");
        if !self.packet.fits(length) {
            self.close(piece);
        }
        self.packet.push(&bytes[..length], self.sequence, utc);
        self.sequence += 1;
    }

    fn close(&mut self, piece: &mut Vec<u8>) {
        if !self.packet.is_empty() {
            push_framed(self.packet.finish(), piece);
            self.packet.clear();
        }
    }

    fn put_view<M: Message>(
        &mut self,
        totals: &[md::ExactTotal],
        view: &M,
        utc: u64,
        piece: &mut Vec<u8>,
    ) {
        totals.iter().for_each(|total| self.put(total, utc, piece));
        self.put(view, utc, piece);
    }

    /// Writes the view of an instrument, if it has one.
    fn show(&mut self, views: &mut Views, number: u32, utc: u64, piece: &mut Vec<u8>) {
        let seen = self.seen.get(&number).copied().unwrap_or(0);
        if !views.has_news(self.view, number, seen) {
            return;
        }
        let totals = views.exact_totals(self.view, number);
        let is_reported = match self.view {
            View::Top => views.top(number, seen).map(|m| self.put_view(&totals, &m, utc, piece)),
            View::Depth => {
                views.depth(number, seen).map(|m| self.put_view(&totals, &m, utc, piece))
            }
            View::Statistics => {
                views.statistics(number, seen).map(|m| self.put_view(&totals, &m, utc, piece))
            }
        };
        if is_reported.is_some() {
            self.seen.insert(number, views.next());
        }
    }

    /// Writes the views that have changed, as far as the rate limit allows.
    fn update(
        &mut self,
        supply: &Supply,
        views: &mut Views,
        now: u64,
        utc: u64,
        piece: &mut Vec<u8>,
    ) {
        let allowed = self.bucket.take(PIECE_BYTES as u64, now) as usize;
        if self.view == View::Top && !self.has_earlier_days && views.has_adopted_recount() {
            self.has_earlier_days = true;
            self.seen.clear();
        }
        let is_one = self.instrument != 0;
        self.at = self.at.max(self.instrument);
        while piece.len() + 2 * PACKET_BYTES_MAX <= allowed {
            let wanted = |number: &u32| !is_one || *number == self.instrument;
            let Some(number) = views.instrument_from(self.at).filter(wanted) else {
                self.at = 0;
                self.due = now + self.interval_ns;
                break;
            };
            self.show(views, number, utc, piece);
            self.at = number.saturating_add(1);
        }
        self.close(piece);
        let (heartbeat, number) = supply.window.heartbeat();
        if std::mem::replace(&mut self.heartbeat, number) != number {
            push_framed(heartbeat, piece);
        }
        self.bucket.give_back(allowed.saturating_sub(piece.len()) as u64);
    }
}

impl<D: Disk> TcpReplay<D> {
    pub(super) fn begin_viewing(
        &mut self,
        peer: &mut Peer<D>,
        request: &md::ViewRequest,
        next: u64,
        now: u64,
        utc: u64,
    ) {
        let request_id = request.request_id.get();
        let rejection = match request.view.known() {
            _ if !is_epoch(request.epoch.get(), self.settings.epoch) => Err(ReplayRefusal::Epoch),
            None => Err(ReplayRefusal::Channel),
            Some(view) => Ok(view),
        };
        let view = match rejection {
            Ok(view) => view,
            Err(reason) => return self.reject(peer, request_id, reason, next..next, utc),
        };
        self.counts.requests += 1;
        let epoch = self.settings.epoch;
        peer.state = State::Viewing(Box::new(Viewing {
            view,
            instrument: request.instrument.get(),
            interval_ns: u64::from(request.interval_ms.get()) * 1_000_000,
            due: now,
            at: 0,
            seen: BTreeMap::new(),
            has_earlier_days: false,
            packet: PacketBuffer::new(CHANNEL_VIEWS, epoch, PacketFlags::EMPTY),
            sequence: 1,
            bucket: self.new_bucket(now),
            heartbeat: 0,
            sent_at: now,
        }));
        let begin = md::ReplayBegin {
            request_id: request_id.into(),
            from: next.into(),
            to: crate::replay::tcp::OPEN.into(),
        };
        self.send(peer, &begin, utc);
    }

    /// Sends what has changed, if an update is due and there is room. Returns the bytes sent.
    pub(super) fn show(
        &mut self,
        peer: &mut Peer<D>,
        supply: &Supply,
        views: &mut Views,
        now: u64,
        utc: u64,
    ) -> usize {
        let State::Viewing(viewing) = &mut peer.state else { return 0 };
        let is_due = now >= viewing.due && !supply.are_views_past;
        let is_quiet = now.saturating_sub(viewing.sent_at) >= self.settings.heartbeat_ns;
        if !(is_due || is_quiet) || self.transport.reserve(peer.conn, PIECE_ROOM).is_none() {
            return 0;
        }
        self.piece.clear();
        if is_due {
            viewing.update(supply, views, now, utc, &mut self.piece);
        }
        if is_quiet && self.piece.is_empty() {
            let heartbeat = viewing.packet.heartbeat(viewing.sequence, utc);
            push_framed(heartbeat, &mut self.piece);
        }
        if !self.piece.is_empty() {
            viewing.sent_at = now;
        }
        let bytes = self.piece.len();
        self.commit(peer);
        bytes
    }
}
