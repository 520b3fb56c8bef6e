//! Keeps the venue's book and phase of one instrument equal to the file's, one event at a time.
//!
//! An event becomes, in this order: the cancels of orders that leave without a trade, the
//! aggressors (`trades.rs`) or the uncross (`auction.rs`), and whatever still differs. Cancels come
//! first because self-trade prevention removes orders that the aggressor would meet.

use super::book::Book;
use super::changes::{Change, changes_of};
use super::checks::{check_sizes, check_terms, hidden_trades};
use super::events::Matching;
use super::prints::CENT;
use super::request::{Lifetime, Output, Request};
use crate::file::Format;
use crate::record::{Action, ONE, Omission, Shown, Side, Status, row};
use admin::reference::Phase;

pub(super) struct Market {
    pub(super) book: Book,
    /// The phase in the venue.
    pub(super) phase: Phase,
    pub(super) format: Format,
    /// All orders so far above 1 were at whole cents; `None`: there was none.
    pub(super) has_cent_prices: Option<bool>,
    /// The status in the file.
    status: Status,
}

impl Market {
    pub(super) fn new(format: Format) -> Self {
        let book = Book::default();
        Self {
            book,
            phase: Phase::Continuous,
            format,
            has_cent_prices: None,
            status: Status::Trading,
        }
    }

    pub(super) fn apply(&mut self, event: &Matching, output: &mut Output) {
        match event.records.first().map(|record| record.action) {
            Some(Action::Clear) => self.clear(output),
            Some(Action::Status(status)) => {
                self.status = status;
                match status {
                    Status::Halted => self.set_phase(Phase::Halted, output),
                    Status::Quoting => self.set_phase(Phase::PreOpen, output),
                    Status::Trading => {}
                }
            }
            _ => self.apply_orders(event, output),
        }
        // A crossed book stays in its call phase until the file has uncrossed it.
        let may_open = self.status == Status::Trading && self.phase != Phase::Continuous;
        if may_open && !self.book.is_crossed() {
            self.set_phase(Phase::Continuous, output);
        }
    }

    fn apply_orders(&mut self, event: &Matching, output: &mut Output) {
        let records = &event.records[..];
        let is_continuous = self.phase == Phase::Continuous;
        let changes = changes_of(records, &self.book, output);
        check_terms(event, &self.book, output);
        if is_continuous {
            check_sizes(event, &changes, &self.book, output);
        }
        let mut hidden = hidden_trades(event, &self.book, is_continuous, output);
        for change in changes.iter().filter(|it| !it.has_fill && it.shown.is_none()) {
            self.cancel(change.id, output);
        }
        // A hidden order trades before the displayed ones at worse prices, and after those at its own.
        hidden.retain(|(record, print)| !self.print(*record, *print, output));
        self.trade(records, output);
        for change in changes.iter().filter(|it| it.has_fill && it.shown.is_none()) {
            self.cancel(change.id, output);
        }
        for (record, print) in hidden {
            if !self.print(record, print, output) {
                output.count(Omission::HiddenTrade, 1);
                output.findings.add_not_shown(print.qty);
            }
        }
        // An event that moves both sides may cross the book half-way. Such a side moves last.
        let mut waits = [false; 2];
        let mut later = Vec::new();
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
        if price > ONE {
            *self.has_cent_prices.get_or_insert(true) &= price % CENT == 0;
        }
        let Some(before) = before else {
            let handle = output.enter(side, Some(price), qty, Lifetime::Resting);
            return self.book.add(change.id, handle, shown);
        };
        let order = before.name();
        let version = before.version + 1;
        let filled = before.filled;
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
            let side = order.shown.side;
            let order = order.name();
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
