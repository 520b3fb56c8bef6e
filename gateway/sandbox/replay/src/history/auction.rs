//! Infers an uncross from the fills that end a call phase.
//!
//! Quantity that trades without having been shown (stop orders, reserves of icebergs) is entered as
//! market orders. The venue then calculates price and fills by its own rules.

use super::book::Order;
use super::market::Market;
use super::request::{Lifetime, Name, Output, Request};
use super::trades::{Fill, Fills};
use crate::record::{Omission, Side, rank, row};
use admin::reference::Phase;

const SIDES: [Side; 2] = [Side::Buy, Side::Sell];

impl Market {
    /// Reproduces an auction, or counts its fills if the file does not explain them.
    pub(super) fn uncross(&mut self, fills: &Fills, output: &mut Output) {
        let matched = SIDES.map(|side| fills.in_priority(&self.book, side));
        let unshown = self.assign_unshown(fills, &matched);
        let Some(unshown) = unshown.filter(|_| self.clears_at_one_price(fills, &matched)) else {
            return output.count(Omission::AuctionFill, fills.records());
        };
        let mut expected = Vec::new();
        for (order, fill) in matched.iter().flatten() {
            let reserve = fill.qty.checked_sub(order.shown.qty).filter(|qty| *qty > 0).map(|qty| {
                output.count(Omission::IcebergReserve, 1);
                output.enter(order.shown.side, Some(order.shown.price), qty, Lifetime::Hidden)
            });
            expected.push(fill.expect(None, [Some(order.handle), reserve]));
        }
        for (side, fill) in unshown {
            output.count(Omission::UnshownAuctionOrder, 1);
            let handle = output.enter(side, None, fill.qty, Lifetime::Resting);
            expected.push(fill.expect(None, [Some(handle), None]));
        }
        output.requests.push(Request::Uncross(fills.all[0].price));
        output.requests.extend(&expected);
        self.phase = Phase::Continuous;
        for ((order, fill), expected) in matched.iter().flatten().zip(expected) {
            self.subtract(order, fill, output);
            if let Request::Expect(expected) = expected
                && let Some(handle) = expected.makers[1]
            {
                let side = order.shown.side;
                let order = Name { handle, version: 0 };
                output.requests.push(Request::Cancel { order, side, is_filled: true });
            }
        }
    }

    /// Gives each order that was never shown a side, so that both sides trade the same quantity.
    /// `None`: that fails, or a shown order traded out of priority.
    fn assign_unshown(
        &self,
        fills: &Fills,
        matched: &[Vec<(Order, Fill)>; 2],
    ) -> Option<Vec<(Side, Fill)>> {
        let mut unshown: Vec<Fill> =
            fills.all.iter().filter(|fill| self.book.get(fill.id).is_none()).copied().collect();
        if unshown.len() + matched[0].len() + matched[1].len() != fills.all.len() {
            return None;
        }
        let mut totals = matched.each_ref().map(|it| it.iter().map(|(_, it)| it.qty).sum::<u64>());
        unshown.sort_by_key(|fill| std::cmp::Reverse(fill.qty));
        let mut assign = |fill: Fill| {
            let side = if totals[0] <= totals[1] { Side::Buy } else { Side::Sell };
            totals[row(side)] += fill.qty;
            (side, fill)
        };
        let assigned = unshown.into_iter().map(&mut assign).collect();
        (totals[0] == totals[1]).then_some(assigned)
    }

    /// Whether all fills have one price within their limits, and leave the book uncrossed.
    fn clears_at_one_price(&self, fills: &Fills, matched: &[Vec<(Order, Fill)>; 2]) -> bool {
        let price = fills.all[0].price;
        let accepts = |(order, _): &(Order, Fill)| {
            rank(order.shown.side, order.shown.price) <= rank(order.shown.side, price)
        };
        let [bid, offer] = SIDES.map(|side| {
            let ended = matched[row(side)].iter().filter(|(it, fill)| fill.qty >= it.shown.qty);
            self.book.queue(side).nth(ended.count()).map(|order| order.shown.price)
        });
        fills.all.iter().all(|fill| fill.price == price)
            && matched.iter().flatten().all(accepts)
            && bid.zip(offer).is_none_or(|(bid, offer)| bid < offer)
    }
}
