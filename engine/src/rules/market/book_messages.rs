//! The three messages of the feed that nearly every order causes: add, delete and execute.
//!
//! Each has the next `rptSeq` of its instrument and updates the checksum of its book. They work on
//! references that the caller holds; `feed.rs` has the other messages.

use crate::collections::hash::order_sum;
use crate::log::emitter::Emitter;
use crate::log::event::write_message;
use crate::state::book::Book;
use crate::state::indices::InstrumentIndex;
use crate::state::market::instrument::Instrument;
use crate::state::orders::table::{Order, Record};
use crate::state::units::Ticks;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{Decimal8, FeedFlags};

/// Book messages of an instrument between two published checksums.
const CHECKSUM_EVERY: u64 = 64;

/// A trade of a shown order.
#[derive(Clone, Copy)]
pub(crate) struct Execution {
    pub(crate) trade_id: u64,
    pub(crate) ticks: Ticks,
    pub(crate) lots: i64,
    /// Lots that the order still shows. With 0 it has left the book, or its next part follows.
    pub(crate) left: i64,
    pub(crate) flags: FeedFlags,
}

impl Emitter<'_, '_> {
    /// Publishes an order that joins the back of the queue at its price, showing `shown` lots.
    #[inline(always)]
    pub(crate) fn publish_add(
        mut self,
        book: &mut Book,
        definition: &Instrument,
        record: &mut Record,
        shown: i64,
    ) {
        let Record { order, checksum_share, .. } = record;
        let Order { instrument, side, id, ticks, .. } = *order;
        let price = definition.price(ticks);
        let qty = definition.qty(shown);
        let rpt_seq = book.rpt_seq + 1;
        let share = order_sum(id.0, side.code(), price, qty, rpt_seq);
        order.priority = rpt_seq;
        *checksum_share = share;
        book.rpt_seq = rpt_seq;
        book.checksum = book.checksum.wrapping_add(share);
        book.orders += 1;
        let seq = *self.seq;
        write_message!(
            self.begin_market(instrument.number()),
            md::OrderAdd {
                instrument: instrument.number().into(),
                flags: FeedFlags::EMPTY,
                side: side.into(),
                rpt_seq: rpt_seq.into(),
                seq: seq.into(),
                order_id: id.0.into(),
                price: Decimal8::new(price),
                qty: Decimal8::new(qty),
            }
        );
        self.publish();
        self.checksum_if_due(instrument, book);
    }

    /// Publishes that an order with this share of the checksum has left.
    #[inline(always)]
    pub(crate) fn publish_delete(mut self, book: &mut Book, order: &Order, share: u64) {
        if book.orders == 0 {
            return; // A BookClear covers this order.
        }
        let instrument = order.instrument;
        let rpt_seq = book.rpt_seq + 1;
        let seq = *self.seq;
        book.rpt_seq = rpt_seq;
        book.checksum = book.checksum.wrapping_sub(share);
        book.orders -= 1;
        write_message!(
            self.begin_market(instrument.number()),
            md::OrderDelete {
                instrument: instrument.number().into(),
                flags: FeedFlags::EMPTY,
                side: order.side.into(),
                rpt_seq: rpt_seq.into(),
                seq: seq.into(),
                order_id: order.id.0.into(),
            }
        );
        self.publish();
        self.checksum_if_due(instrument, book);
    }

    /// Publishes that a shown order has traded.
    #[inline(always)]
    pub(crate) fn publish_execute(
        mut self,
        book: &mut Book,
        definition: &Instrument,
        record: &mut Record,
        execution: Execution,
    ) {
        let Execution { trade_id, ticks, lots, left, flags } = execution;
        let before = checksum_share(definition, record, left + lots);
        let Record { order, checksum_share: share, .. } = record;
        *share = if left == 0 { 0 } else { compute_checksum_share(definition, order, left) };
        let instrument = order.instrument;
        let rpt_seq = book.rpt_seq + 1;
        let seq = *self.seq;
        book.checksum = book.checksum.wrapping_sub(before).wrapping_add(*share);
        book.orders -= u32::from(left == 0);
        book.rpt_seq = rpt_seq;
        write_message!(
            self.begin_market(instrument.number()),
            md::OrderExecute {
                instrument: instrument.number().into(),
                flags: flags,
                side: order.side.into(),
                rpt_seq: rpt_seq.into(),
                seq: seq.into(),
                order_id: order.id.0.into(),
                trade_id: trade_id.into(),
                price: Decimal8::new(definition.price(ticks)),
                qty: Decimal8::new(definition.qty(lots)),
                leaves_qty: Decimal8::new(definition.qty(left)),
            }
        );
        self.publish();
        self.checksum_if_due(instrument, book);
    }

    /// Publishes the book's checksum if it is due. Call it after every message that takes an
    /// `rptSeq`.
    #[inline(always)]
    pub(super) fn checksum_if_due(mut self, instrument: InstrumentIndex, book: &Book) {
        if !book.rpt_seq.is_multiple_of(CHECKSUM_EVERY) {
            return;
        }
        write_message!(
            self.begin_market(instrument.number()),
            md::BookChecksum {
                instrument: instrument.number().into(),
                flags: FeedFlags::EMPTY,
                orders: book.orders.into(),
                rpt_seq: book.rpt_seq.into(),
                checksum: book.checksum.into(),
            }
        );
        self.publish();
    }
}

/// An order's share in the checksum of its book, while it shows `shown` lots.
#[inline(always)]
pub(crate) fn checksum_share(definition: &Instrument, record: &Record, shown: i64) -> u64 {
    if record.is_special {
        compute_checksum_share(definition, &record.order, shown)
    } else {
        record.checksum_share
    }
}

/// [`checksum_share`], without the value that the record of a plain order keeps.
#[inline]
pub(crate) fn compute_checksum_share(definition: &Instrument, order: &Order, shown: i64) -> u64 {
    let price = definition.price(order.ticks);
    let qty = definition.qty(shown);
    order_sum(order.id.0, order.side.code(), price, qty, order.priority)
}
