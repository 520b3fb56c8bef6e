//! Keeps the venue's book and phase of one instrument equal to the file's, one event at a time.
//!
//! An event becomes, in this order: the cancels of orders that leave without a trade, the
//! aggressors (`trades.rs`) or the uncross (`auction.rs`), and whatever still differs. Cancels come
//! first because self-trade prevention removes orders that the aggressor would meet.

use super::book::{Book, row};
use super::changes::{Change, changes_of};
use super::request::{Lifetime, Output, Request};
use crate::file::Format;
use crate::record::{Action, Omission, Record, Shown, Side, Status};
use admin::tables::Phase;

pub(super) struct Market {
    pub(super) book: Book,
    /// The phase in the venue.
    pub(super) phase: Phase,
    pub(super) format: Format,
    /// The status in the file.
    status: Status,
}

impl Market {
    pub(super) fn new(format: Format) -> Self {
        Self { book: Book::default(), phase: Phase::Continuous, format, status: Status::Trading }
    }

    pub(super) fn apply(&mut self, records: &[Record], output: &mut Output) {
        match records[0].action {
            Action::Clear => self.clear(output),
            Action::Status(status) => {
                self.status = status;
                match status {
                    Status::Halted => self.set_phase(Phase::Halted, output),
                    Status::Quoting => self.set_phase(Phase::PreOpen, output),
                    Status::Trading => {}
                }
            }
            _ => self.apply_orders(records, output),
        }
        // A crossed book stays in its call phase until the file has uncrossed it.
        let may_open = self.status == Status::Trading && self.phase != Phase::Continuous;
        if may_open && !self.book.is_crossed() {
            self.set_phase(Phase::Continuous, output);
        }
    }

    fn apply_orders(&mut self, records: &[Record], output: &mut Output) {
        let changes = changes_of(records, &self.book, output);
        for change in changes.iter().filter(|it| !it.has_fill && it.shown.is_none()) {
            self.cancel(change.id, output);
        }
        self.trade(records, output);
        for change in changes.iter().filter(|it| it.has_fill && it.shown.is_none()) {
            self.cancel(change.id, output);
        }
        // An event that moves both sides may cross the book half-way. Such a side moves last.
        let (mut waits, mut later) = ([false; 2], Vec::new());
        for (change, shown) in changes.iter().filter_map(|it| Some((it, it.shown?))) {
            let waits = &mut waits[row(shown.side)];
            *waits |= self.book.crossed_by(shown.side, shown.price).is_some();
            if *waits { later.push((change, shown)) } else { self.show(change, shown, output) }
        }
        later.into_iter().for_each(|(change, shown)| self.show(change, shown, output));
    }

    /// Enters or replaces an order, unless it already shows this.
    fn show(&mut self, change: &Change, shown: Shown, output: &mut Output) {
        let Shown { side, price, qty } = shown;
        if change.is_new || self.book.get(change.id).is_some_and(|it| it.shown.side != side) {
            self.cancel(change.id, output);
        }
        let before = self.book.get(change.id).copied();
        if before.is_some_and(|order| order.shown == shown) {
            return;
        }
        self.prepare_entry(shown, output);
        let Some(before) = before else {
            let handle = output.enter(side, Some(price), qty, Lifetime::Resting);
            return self.book.add(change.id, handle, shown);
        };
        let (order, version, filled) = (before.name(), before.version + 1, before.filled);
        output.requests.push(Request::Replace { order, version, side, price, filled, open: qty });
        self.book.replace(before, shown);
    }

    /// Makes sure that the venue accepts the order, and that it rests without a trade.
    fn prepare_entry(&mut self, shown: Shown, output: &mut Output) {
        // Nasdaq takes orders during a halt, and this venue does not.
        if self.phase == Phase::Halted {
            self.set_phase(Phase::PreOpen, output);
        }
        while self.phase == Phase::Continuous
            && let Some(crossed) = self.book.crossed_by(shown.side, shown.price)
        {
            // MBO data has no trading status: only a crossed book shows a call phase.
            if self.format == Format::Dbn {
                self.set_phase(Phase::PreOpen, output);
            } else {
                self.remove_stale(crossed, output);
            }
        }
    }

    /// Cancels an order whose end the file does not show.
    pub(super) fn remove_stale(&mut self, id: u64, output: &mut Output) {
        output.count(Omission::StaleOrder, 1);
        self.cancel(id, output);
    }

    /// Cancels an order if it is in the book.
    pub(super) fn cancel(&mut self, id: u64, output: &mut Output) {
        if let Some(order) = self.book.remove(id) {
            let (side, order) = (order.shown.side, order.name());
            output.requests.push(Request::Cancel { order, side, is_filled: false });
        }
    }

    fn clear(&mut self, output: &mut Output) {
        let orders = self.book.queue(Side::Buy).chain(self.book.queue(Side::Sell));
        let ids: Vec<u64> = orders.map(|order| order.id).collect();
        ids.into_iter().for_each(|id| self.cancel(id, output));
    }

    fn set_phase(&mut self, phase: Phase, output: &mut Output) {
        if std::mem::replace(&mut self.phase, phase) != phase {
            output.requests.push(Request::Phase(phase));
        }
    }
}
