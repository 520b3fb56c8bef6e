//! Collects orders and executions for the plain layout, as typed rows without allocations.
//!
//! They have the values that `orders.rs` gives to [`super::Changes`] for other stores.

use crate::facts::encoding::encoded;
use crate::facts::orders::Terms;
use crate::facts::stored::Report;
use crate::facts::text::ClOrdId;
use std::collections::HashMap;
use std::collections::hash_map::Entry;

encoded! {
    /// A row of `orders`.
    static PLAIN_ORDERS = "orders", by_day: false;
    struct PlainOrder {
        order_id: u64 = Key,
        session: u32 = First,
        account: Option<i64> = First,
        instrument: u32 = First,
        cl_ord_id: ClOrdId = Last,
        side: &'static str = First,
        r#type: &'static str = Last,
        time_in_force: &'static str = Last,
        price_e8: Option<i64> = Last,
        stop_price_e8: Option<i64> = Last,
        quantity_e8: i64 = Last,
        filled_e8: i64 = Last,
        average_price_e8: i64 = Last,
        status: &'static str = Last,
        reason: Option<&'static str> = Last,
        /// `None`: an earlier write has the order's entry.
        entered_ns: Option<u64> = First,
        changed_ns: u64 = Last,
        changed_seq: u64 = Last,
        conditions: Option<u32> = First,
        display_e8: Option<i64> = Last,
        trailing_bps: Option<i64> = First,
        self_trade: Option<&'static str> = First,
        list_order_id: Option<u64> = First,
        list_type: Option<&'static str> = First,
        list_id: Option<ClOrdId> = First,
        /// Set by the store, which has the numbering.
        web_order_id: Option<u64> = First,
    }
}

/// See the top of this file.
#[derive(Default)]
pub(crate) struct Plain {
    /// Each order once.
    pub(crate) orders: Vec<PlainOrder>,
    places: HashMap<u64, usize>,
    pub(crate) executions: Vec<Report>,
    /// Rows that were added, including those that were merged.
    pub(super) count: usize,
}

impl Plain {
    pub(super) fn add_report(&mut self, report: &Report, terms: &Terms) {
        self.executions.push(*report);
        self.count += 1;
        let Some(order) = PlainOrder::after(report, terms) else { return };
        self.count += 1;
        match self.places.entry(order.order_id) {
            Entry::Occupied(place) => self.orders[*place.get()].merge(order),
            Entry::Vacant(place) => {
                place.insert(self.orders.len());
                self.orders.push(order);
            }
        }
    }
}

impl PlainOrder {
    /// `None`: the order was rejected.
    pub(super) fn after(report: &Report, terms: &Terms) -> Option<Self> {
        Some(Self {
            order_id: report.order_id?,
            session: report.session,
            account: report.account,
            instrument: report.instrument?,
            cl_ord_id: report.cl_ord_id,
            side: report.side,
            r#type: report.r#type,
            time_in_force: report.time_in_force,
            price_e8: report.price_e8,
            stop_price_e8: report.stop_price_e8,
            quantity_e8: report.quantity_e8,
            filled_e8: report.filled_e8,
            average_price_e8: report.average_price_e8.unwrap_or(0),
            status: report.status,
            reason: report.reason,
            entered_ns: (report.what == "new").then_some(report.time_ns),
            changed_ns: report.time_ns,
            changed_seq: report.seq,
            conditions: terms.conditions,
            display_e8: terms.display_e8,
            trailing_bps: terms.trailing_bps,
            self_trade: terms.self_trade,
            list_order_id: terms.list.map(|list| list.first),
            list_type: terms.list.map(|list| list.kind.schema_name()),
            list_id: terms.list.map(|list| list.name.into()),
            web_order_id: None,
        })
    }

    /// Follows the rules of its columns.
    fn merge(&mut self, later: Self) {
        *self = Self {
            session: self.session,
            account: self.account.or(later.account),
            instrument: self.instrument,
            side: self.side,
            price_e8: later.price_e8.or(self.price_e8),
            stop_price_e8: later.stop_price_e8.or(self.stop_price_e8),
            reason: later.reason.or(self.reason),
            entered_ns: self.entered_ns.or(later.entered_ns),
            conditions: self.conditions.or(later.conditions),
            display_e8: later.display_e8.or(self.display_e8),
            trailing_bps: self.trailing_bps.or(later.trailing_bps),
            self_trade: self.self_trade.or(later.self_trade),
            list_order_id: self.list_order_id.or(later.list_order_id),
            list_type: self.list_type.or(later.list_type),
            list_id: self.list_id.or(later.list_id),
            ..later
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::facts::encoding::Encode;
    use crate::facts::tables::ORDERS;

    /// An order whose every value depends on `number`.
    fn complete(number: u8, word: &'static str) -> PlainOrder {
        let text = ClOrdId::new(word.as_bytes());
        PlainOrder {
            session: number.into(),
            account: Some(number.into()),
            instrument: number.into(),
            cl_ord_id: text.unwrap(),
            side: word,
            r#type: word,
            time_in_force: word,
            price_e8: Some(number.into()),
            stop_price_e8: Some(number.into()),
            quantity_e8: number.into(),
            filled_e8: number.into(),
            average_price_e8: number.into(),
            status: word,
            reason: Some(word),
            entered_ns: Some(number.into()),
            changed_ns: number.into(),
            changed_seq: number.into(),
            conditions: Some(number.into()),
            display_e8: Some(number.into()),
            trailing_bps: Some(number.into()),
            self_trade: Some(word),
            list_order_id: Some(number.into()),
            list_type: Some(word),
            list_id: text,
            order_id: 0,
            web_order_id: None,
        }
    }

    #[test]
    fn typed_orders_have_the_columns_and_the_merges_of_the_table() {
        let (_, shown) = PLAIN_ORDERS.table.columns.split_last().unwrap();
        assert_eq!(format!("{shown:?}"), format!("{:?}", ORDERS.columns));
        let orders = [PlainOrder::default(), complete(1, "one"), complete(2, "two")];
        for later in orders {
            for mut order in orders {
                let mut row = order.row();
                ORDERS.merge(&mut row, later.row());
                order.merge(later);
                assert_eq!(order.row(), row);
            }
        }
    }
}
