//! Infers the aggressors of a matching event from its fills.
//!
//! An aggressor becomes an immediate-or-cancel order for the sum of its fills, at their worst
//! price. It does not name its counterparties: the venue's matching must find them. Fills that
//! price-time priority cannot produce in the file's own book are counted and left out; the caller
//! then reduces those orders.

use super::book::{Book, Order};
use super::market::Market;
use super::request::{Expected, Handle, Lifetime, Name, Output, Request};
use crate::file::Format;
use crate::record::{Action, Omission, Price, Record, Side, opposite, rank};
use admin::reference::Phase;
use rustc_hash::FxHashMap;

/// What one order has traded with one aggressor, or in one auction.
#[derive(Clone, Copy)]
pub(super) struct Fill {
    pub(super) id: u64,
    pub(super) price: Price,
    pub(super) qty: u64,
    /// Number of its first record, and how many it has.
    pub(super) record: u64,
    pub(super) records: u64,
}

/// Fills with distinct ids, in the order of the file.
#[derive(Default)]
pub(super) struct Fills {
    pub(super) all: Vec<Fill>,
    places: FxHashMap<u64, usize>,
}

impl Fills {
    pub(super) fn add(&mut self, fill: Fill) {
        let at = *self.places.entry(fill.id).or_insert(self.all.len());
        match self.all.get_mut(at) {
            Some(known) => {
                known.qty += fill.qty;
                known.records += 1;
            }
            None => self.all.push(fill),
        }
    }

    pub(super) fn records(&self) -> u64 {
        self.all.iter().map(|fill| fill.records).sum()
    }

    /// The fills that price-time priority produces on one side, with their orders.
    pub(super) fn in_priority(&self, book: &Book, side: Side) -> Vec<(Order, Fill)> {
        let mut matched: Vec<(Order, Fill)> = Vec::new();
        for order in book.queue(side) {
            let fill = self.places.get(&order.id).map(|at| self.all[*at]);
            matched.extend(fill.map(|fill| (*order, fill)));
            if fill.is_none_or(|fill| fill.qty < order.shown.qty) {
                // Reserves trade only after everything that is shown at their price.
                let is_early = |(it, fill): &(Order, Fill)| {
                    it.shown.price == order.shown.price && fill.qty > it.shown.qty
                };
                matched.truncate(matched.iter().position(is_early).unwrap_or(matched.len()));
                break;
            }
        }
        matched
    }
}

impl Fill {
    pub(super) fn expect(&self, taker: Option<Handle>, makers: [Option<Handle>; 2]) -> Request {
        let Self { id, price, qty, record, records: fills } = *self;
        Request::Expect(Expected { record, fills, id, taker, makers, price, qty })
    }
}

/// An aggressor whose fills are being collected.
#[derive(Default)]
struct Taker {
    /// 0: the file does not name it.
    id: u64,
    maker_side: Option<Side>,
    fills: Fills,
}

impl Market {
    /// Reproduces the trades of an event, and subtracts them from the book.
    pub(super) fn trade(&mut self, records: &[Record], output: &mut Output) {
        let is_fill =
            |it: &Record| matches!(it.action, Action::Fill { .. } | Action::Execute { .. });
        let mut taker = Taker::default();
        let mut auction = Fills::default();
        for (at, record) in records.iter().enumerate() {
            let (id, price, qty, is_cross) = match record.action {
                Action::Trade { id } => {
                    if records.get(at + 1).is_some_and(is_fill) && id != taker.id {
                        self.send(&mut taker, output);
                        taker.id = id;
                    }
                    continue;
                }
                Action::Fill { id, price, qty } => (id, Some(price), qty, false),
                Action::Execute { id, price, qty, is_cross } => (id, price, qty, is_cross),
                _ => continue,
            };
            let shown = self.book.get(id).map(|order| order.shown);
            let fill = |price| Fill { id, price, qty, record: record.number, records: 1 };
            let is_taker = id == taker.id && id != 0 && self.phase == Phase::Continuous;
            // A cross has its whole volume in another record.
            if qty > 0 && !is_taker && !is_cross {
                output.findings.in_file.add(1, qty);
            }
            match (shown, price) {
                _ if qty == 0 => output.count(Omission::UnusableOrder, 1),
                (_, Some(price)) if self.phase == Phase::PreOpen && self.format == Format::Dbn => {
                    auction.add(fill(price));
                }
                _ if is_cross || self.phase != Phase::Continuous => {
                    output.count(Omission::AuctionFill, 1);
                }
                // A resting order was modified through the spread. It enters again as the taker.
                _ if is_taker => self.cancel(id, output),
                (None, _) => output.count(Omission::UnknownOrder, 1),
                (Some(shown), Some(price)) if price != shown.price => {
                    output.count(Omission::OtherPrice, 1);
                    // On Nasdaq an order can have a better price than it displays.
                    if !output.contradicting.contains(&Omission::OtherPrice) {
                        output.findings.not_shown.add(1, qty);
                    }
                }
                (Some(shown), _) => {
                    if taker.maker_side != Some(shown.side) {
                        self.send(&mut taker, output);
                    }
                    taker.maker_side = Some(shown.side);
                    taker.fills.add(fill(shown.price));
                }
            }
        }
        self.send(&mut taker, output);
        if !auction.all.is_empty() {
            self.uncross(&auction, output);
        }
    }

    /// Sends an aggressor for the fills that were collected.
    fn send(&mut self, taker: &mut Taker, output: &mut Output) {
        let Some(side) = taker.maker_side.take() else { return };
        let fills = std::mem::take(&mut taker.fills);
        if self.format == Format::Lobster {
            self.remove_passed_orders(side, &fills, output);
        }
        let matched = fills.in_priority(&self.book, side);
        let left_out = fills.records() - matched.iter().map(|(_, it)| it.records).sum::<u64>();
        if left_out > 0 {
            output.count(Omission::OutOfPriority, left_out);
        }
        let Some((_, last)) = matched.last() else { return };
        // A hidden order trades after the shown ones of its price, as the next part of an iceberg.
        let mut reserve_of = |(order, fill): &(Order, Fill)| {
            let qty = fill.qty.checked_sub(order.shown.qty).filter(|qty| *qty > 0)?;
            output.count(Omission::IcebergReserve, 1);
            Some(output.enter(side, Some(fill.price), qty, Lifetime::Hidden))
        };
        let reserves: Vec<Option<Handle>> = matched.iter().map(&mut reserve_of).collect();
        let qty = matched.iter().map(|(_, fill)| fill.qty).sum();
        let handle = output.enter(opposite(side), Some(last.price), qty, Lifetime::Immediate);
        for ((order, fill), reserve) in matched.iter().zip(&reserves) {
            output.requests.push(fill.expect(Some(handle), [Some(order.handle), *reserve]));
        }
        for handle in reserves.into_iter().flatten() {
            let order = Name { handle, version: 0 };
            output.requests.push(Request::Cancel { order, side, is_filled: true });
        }
        matched.iter().for_each(|(order, fill)| self.subtract(order, fill, output));
    }

    /// Subtracts a trade from the book. An order that ends in the file must end in the venue too,
    /// even if a client has taken its fill.
    pub(super) fn subtract(&mut self, order: &Order, fill: &Fill, output: &mut Output) {
        if fill.qty < order.shown.qty {
            return self.book.fill_partly(order.id, fill.qty);
        }
        self.book.remove(order.id);
        let side = order.shown.side;
        let order = order.name();
        output.requests.push(Request::Cancel { order, side, is_filled: true });
    }

    /// LOBSTER omits the events beyond its number of levels. So an order at a better price than an
    /// execution was cancelled while it was out there.
    fn remove_passed_orders(&mut self, side: Side, fills: &Fills, output: &mut Output) {
        let worst = fills.all.iter().map(|fill| rank(side, fill.price)).max();
        let better =
            self.book.queue(side).take_while(|it| Some(rank(side, it.shown.price)) < worst);
        let ids: Vec<u64> =
            better.map(|order| order.id).filter(|id| !fills.places.contains_key(id)).collect();
        ids.into_iter().for_each(|id| self.remove_stale(id, output));
    }
}
