//! Reproduces a trade with a hidden order: that order enters just before its aggressor.
//!
//! This works only between the best bid and offer, as a displayed order would trade first.

use super::market::Market;
use super::request::{Lifetime, Name, Output, Request};
use super::trades::Fill;
use crate::record::{ONE, Price, Print, Side, opposite};
use admin::reference::Phase;

pub(super) const CENT: Price = ONE / 100;

impl Market {
    /// Makes the trade of this record. `false`: the book does not allow it now.
    pub(super) fn print(&self, record: u64, print: Print, output: &mut Output) -> bool {
        let is_inside = |price: &Price| {
            [Side::Buy, Side::Sell].iter().all(|side| self.book.crossed_by(*side, *price).is_none())
        };
        // A midpoint trade must not make the tick finer, or a client could pass any queue with it.
        let rest = print.price.rem_euclid(CENT);
        let is_rounded = rest != 0 && print.price > ONE && self.has_cent_prices == Some(true);
        let mut prices = [print.price; 2];
        if is_rounded {
            prices = [print.price - rest, (print.price - rest).saturating_add(CENT)];
            prices.sort_by_key(|price| price.abs_diff(print.price));
        }
        let is_possible = output.has_prints && self.phase == Phase::Continuous && print.qty > 0;
        let Some(price) = prices.into_iter().find(is_inside) else {
            return false;
        };
        if !is_possible {
            return false;
        }
        let side = opposite(print.aggressor.unwrap_or(Side::Buy));
        let qty = print.qty;
        let maker = output.enter(side, Some(price), qty, Lifetime::Hidden);
        let taker = output.enter(opposite(side), Some(price), qty, Lifetime::Immediate);
        let fill = Fill { id: 0, price, qty, record, records: 1 };
        output.requests.push(fill.expect(Some(taker), [Some(maker), None]));
        let order = Name { handle: maker, version: 0 };
        output.requests.push(Request::Cancel { order, side, is_filled: true });
        output.findings.add_not_shown(qty);
        output.findings.printed.add(1, qty);
        output.findings.rounded_prints += u64::from(is_rounded);
        true
    }
}
