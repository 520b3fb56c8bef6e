//! Reads the snapshot channel, one book at a time.
//!
//! The channel's own sequence reveals a missing packet. A snapshot without one must match its own
//! checksum; `instrument.rs` decides how it is used. What has arrived of an incomplete one is kept:
//! `pieces.rs` joins it with parts of later cycles. A live book needs only a digest (`digest.rs`).

use super::digest::{Digest, ORDERS_KEPT_MAX};
use crate::book::{Book, RestingOrder};
use crate::packet::Packet;
use crate::pieces::{Piece, is_right};
use sbe_schemas::header::{self, Message};
use sbe_schemas::market_data as md;

/// Output of the collector.
#[derive(Debug)]
pub enum Collected {
    /// A snapshot begins. This message also defines its instrument.
    Begun(md::SnapshotBegin),
    /// A snapshot is complete.
    Complete(md::SnapshotBegin, Book),
    /// A snapshot is incomplete: a packet is missing or out of order.
    Cut(md::SnapshotBegin),
    /// A snapshot is complete but inconsistent.
    Wrong(md::SnapshotBegin),
}

/// Receives the collector's output.
pub(crate) trait SnapshotSink {
    /// Otherwise the snapshot that has just begun becomes a digest.
    fn needs_book(&self, instrument: u32) -> bool;
    fn on_collected(&mut self, collected: Collected);
    /// It is complete and consistent.
    fn on_digest(&mut self, digest: &Digest);
}

impl<F: FnMut(Collected)> SnapshotSink for F {
    fn needs_book(&self, _: u32) -> bool {
        true
    }

    fn on_collected(&mut self, collected: Collected) {
        self(collected);
    }

    fn on_digest(&mut self, _: &Digest) {
        unreachable!("this sink needs every book");
    }
}

/// Collects snapshots.
#[derive(Debug, Default)]
pub struct Collector {
    orders_max: usize,
    /// The previous packet: its first sequence, and the first one after it.
    last: Option<(u64, u64)>,
    under_way: Option<(md::SnapshotBegin, Book)>,
    /// Instead of `under_way`.
    digest: Option<Digest>,
    /// For the next digest. It grows only for a larger snapshot than any before.
    buffer: Vec<RestingOrder>,
    /// What follows a missing packet of a snapshot.
    cut: Option<(md::SnapshotBegin, Book)>,
    pieces: Vec<Piece>,
}

impl Collector {
    /// With room for `orders_max` orders per book. Larger books are dropped.
    pub fn new(orders_max: usize) -> Self {
        Self { orders_max, ..Self::default() }
    }

    /// Handles a packet of the snapshot channel. `false`: a duplicate.
    pub fn on_packet(&mut self, packet: &Packet<'_>, give: &mut impl FnMut(Collected)) -> bool {
        self.read(packet, give)
    }

    pub(crate) fn read(&mut self, packet: &Packet<'_>, sink: &mut impl SnapshotSink) -> bool {
        let start = packet.header.sequence.get();
        let end = start.wrapping_add(packet.header.message_count.get().into());
        if self.last == Some((start, end)) {
            return false;
        }
        if self.last.is_some_and(|(_, next)| next != start) {
            self.cut(sink);
        }
        self.last = Some((start, end));
        for message in packet.messages() {
            self.on_message(message, sink);
        }
        true
    }

    /// The incomplete snapshots that have ended since the last call.
    pub(crate) fn take_pieces(&mut self) -> Vec<Piece> {
        std::mem::take(&mut self.pieces)
    }

    fn on_message(&mut self, bytes: &[u8], sink: &mut impl SnapshotSink) {
        let Ok(header) = header::header(bytes) else { return self.cut(sink) };
        match header.template_id.get() {
            md::SnapshotBegin::TEMPLATE_ID => match md::SnapshotBegin::decode(bytes) {
                Ok((begin, ..)) => self.begin(*begin, sink),
                Err(_) => self.cut(sink),
            },
            md::SnapshotOrder::TEMPLATE_ID => match md::SnapshotOrder::decode(bytes) {
                Ok((order, ..)) => self.order(order, sink),
                Err(_) => self.cut(sink),
            },
            md::SnapshotEnd::TEMPLATE_ID => match md::SnapshotEnd::decode(bytes) {
                Ok((end, ..)) => self.end(end, sink),
                Err(_) => self.cut(sink),
            },
            _ => {} // From a later version; it does not change the book.
        }
    }

    fn begin(&mut self, begin: md::SnapshotBegin, sink: &mut impl SnapshotSink) {
        self.cut(sink);
        self.end_piece(None);
        sink.on_collected(Collected::Begun(begin));
        self.buffer.reserve(begin.orders.get().min(ORDERS_KEPT_MAX) as usize);
        if begin.orders.get() as usize > self.orders_max {
            sink.on_collected(Collected::Cut(begin));
        } else if sink.needs_book(begin.instrument.get()) {
            self.under_way = Some((begin, Book::empty_at(begin.rpt_seq.get())));
        } else {
            self.digest = Some(Digest::new(begin, &mut self.buffer));
        }
    }

    fn order(&mut self, order: &md::SnapshotOrder, sink: &mut impl SnapshotSink) {
        if let Some(digest) = &mut self.digest {
            if !digest.add(order) {
                sink.on_collected(Collected::Wrong(digest.begin));
                self.digest = None;
            }
            return;
        }
        if let Some((begin, book)) = &mut self.cut {
            if order.instrument != begin.instrument || book.put(order).is_err() {
                self.cut = None; // Of another snapshot, whose beginning is missing.
            }
            return;
        }
        // No snapshot is in progress: it began before the subscriber joined.
        let Some((begin, book)) = &mut self.under_way else { return };
        let fits = book.orders() < begin.orders.get() as usize;
        if order.instrument != begin.instrument || !fits || book.put(order).is_err() {
            let begin = *begin;
            self.under_way = None;
            sink.on_collected(Collected::Wrong(begin));
        }
    }

    fn end(&mut self, end: &md::SnapshotEnd, sink: &mut impl SnapshotSink) {
        self.end_piece(Some(*end));
        match self.digest.take() {
            Some(digest) if digest.is_right(end) => {
                sink.on_digest(&digest);
                digest.return_buffer(&mut self.buffer);
            }
            Some(digest) => sink.on_collected(Collected::Wrong(digest.begin)),
            None => {}
        }
        let Some((begin, book)) = self.under_way.take() else { return };
        let right = is_right(&begin, end, &book);
        sink.on_collected(if right {
            Collected::Complete(begin, book)
        } else {
            Collected::Wrong(begin)
        });
    }

    fn end_piece(&mut self, end: Option<md::SnapshotEnd>) {
        if let Some((begin, book)) = self.cut.take() {
            self.pieces.push(Piece { begin, end, book });
        }
    }

    fn cut(&mut self, sink: &mut impl SnapshotSink) {
        if let Some(digest) = self.digest.take() {
            sink.on_collected(Collected::Cut(digest.begin));
        }
        if let Some((begin, book)) = self.under_way.take() {
            sink.on_collected(Collected::Cut(begin));
            self.cut = Some((begin, book));
        }
    }
}
