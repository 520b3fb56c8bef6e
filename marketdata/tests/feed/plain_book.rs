//! The book against a plain sorted list, on random messages of which many are wrong.

use crate::books::{add, delete, reduce};
use marketdata::{Book, BookError, BookMessage, Level, RestingOrder};
use proptest::prelude::*;
use sbe_schemas::header::Message;
use sbe_schemas::market_data as md;
use sbe_schemas::types::{Decimal8, Side};

/// Snapshot orders have earlier priorities.
const FIRST_RPT_SEQ: u64 = 2000;

#[derive(Clone, Copy, Debug)]
enum Action {
    Add,
    Put,
    Reduce,
    Execute,
    Delete,
}

/// Bids first, and each side in priority order.
#[derive(Default)]
struct PlainBook(Vec<RestingOrder>);

fn place(order: &RestingOrder) -> (bool, i128, u64) {
    let price = i128::from(order.price.get());
    let is_ask = order.side == Side::Sell;
    (is_ask, if is_ask { price } else { -price }, order.priority)
}

impl PlainBook {
    fn insert(&mut self, order: RestingOrder, rpt_seq: u64) -> Result<(), BookError> {
        let Err(at) = self.0.binary_search_by_key(&place(&order), place) else {
            return Err(BookError::RptSeq { at: rpt_seq, seen: order.priority });
        };
        if self.0.iter().any(|known| known.order_id == order.order_id) {
            return Err(BookError::KnownOrder);
        }
        self.0.insert(at, order);
        Ok(())
    }

    /// Returns the order as it was.
    fn lower(&mut self, order: &RestingOrder, qty: i64) -> Result<Option<RestingOrder>, BookError> {
        let at = self.0.iter().position(|known| known.order_id == order.order_id);
        let at = at.ok_or(BookError::UnknownOrder)?;
        let before = self.0[at];
        match qty {
            _ if before.side != order.side => return Err(BookError::Side),
            _ if qty >= before.qty.get() => return Err(BookError::Qty),
            0 => _ = self.0.remove(at),
            _ => self.0[at].qty = Decimal8::new(qty),
        }
        Ok(Some(before))
    }

    /// `probe` chooses the side, and the place from which it is read.
    fn assert_equals(&self, book: &Book, probe: &RestingOrder) {
        let RestingOrder { side, price, priority, .. } = *probe;
        assert!(book.walk().eq(&self.0));
        assert_eq!(book.orders(), self.0.len());
        assert_eq!(
            book.checksum(),
            self.0.iter().map(RestingOrder::sum).fold(0, u64::wrapping_add)
        );
        let mut orders = Vec::from_iter(self.0.iter().filter(|order| order.side == side));
        assert!(book.levels(side).eq(levels_of(&orders)));
        orders.retain(|order| place(order) > place(probe));
        assert!(book.side_after(side, price, priority).eq(orders.iter().copied()));
        orders.retain(|order| order.price != price);
        assert!(book.levels_after(side, price).eq(levels_of(&orders)));
    }
}

fn levels_of(orders: &[&RestingOrder]) -> impl Iterator<Item = Level> {
    orders.chunk_by(|a, b| a.price == b.price).map(|queue| Level {
        price: queue[0].price,
        qty: queue.iter().map(|order| i128::from(order.qty.get())).sum(),
        orders: queue.len() as u32,
    })
}

fn snapshot_order(order: &RestingOrder) -> md::SnapshotOrder {
    md::SnapshotOrder {
        instrument: 1.into(),
        side: order.side.into(),
        order_id: order.order_id.into(),
        price: order.price,
        qty: order.qty,
        priority: order.priority.into(),
    }
}

fn apply(book: &mut Book, plain: &mut PlainBook, action: Action, order: RestingOrder) {
    let RestingOrder { order_id, side, price, qty, .. } = order;
    let next = book.rpt_seq() + 1;
    let (message, expected) = match action {
        Action::Put => {
            return assert_eq!(book.put(&snapshot_order(&order)), plain.insert(order, next - 1));
        }
        Action::Add => {
            let inserted = plain.insert(RestingOrder { priority: next, ..order }, next - 1);
            (add(next, order_id, side, price.get(), qty.get()), inserted.map(|()| None))
        }
        Action::Reduce => (reduce(next, order_id, side, qty.get()), plain.lower(&order, qty.get())),
        Action::Delete => (delete(next, order_id, side), plain.lower(&order, 0)),
        Action::Execute => {
            let known = *plain.0.iter().find(|it| it.order_id == order_id).unwrap_or(&order);
            let leaves = (known.qty.get() - qty.get()).max(0);
            let trade = md::OrderExecute {
                side: side.into(),
                rpt_seq: next.into(),
                order_id: order_id.into(),
                price: known.price,
                qty: Decimal8::new(known.qty.get() - leaves),
                leaves_qty: Decimal8::new(leaves),
                ..Message::ZERO
            };
            (BookMessage::Execute(trade), plain.lower(&order, leaves))
        }
    };
    assert_eq!(book.change(&message, 1), expected);
}

prop_compose! {
    /// Most orders share one long queue.
    fn step()(
        action in prop::sample::select(&[Action::Add, Action::Put, Action::Reduce, Action::Execute, Action::Delete]),
        id in 0..500_u64,
        is_ask in prop::bool::weighted(0.2),
        price in prop_oneof![12 => Just(0), 5 => -9..9_i64, 1 => Just(i64::MIN), 1 => Just(i64::MAX)],
        qty in prop_oneof![9 => 1..5_i64, 1 => Just(i64::MAX)],
        priority in 0..FIRST_RPT_SEQ,
    ) -> (Action, RestingOrder) {
        let side = if is_ask { Side::Sell } else { Side::Buy };
        let [price, qty] = [price, qty].map(Decimal8::new);
        (action, RestingOrder { order_id: id << 32, side, price, qty, priority })
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(16))]

    #[test]
    fn a_book_equals_a_plain_one_while_it_grows_and_empties(
        steps in prop::collection::vec(step(), 1..1500),
    ) {
        let mut book = Book::empty_at(FIRST_RPT_SEQ);
        let mut plain = PlainBook::default();
        for (action, order) in steps {
            apply(&mut book, &mut plain, action, order);
            plain.assert_equals(&book, &order);
        }
        let mut reversed = Book::empty_at(book.rpt_seq());
        plain.0.iter().rev().for_each(|order| reversed.put(&snapshot_order(order)).unwrap());
        prop_assert_eq!(&reversed, &book);
        while let Some(&order) = plain.0.iter().min_by_key(|order| order.order_id) {
            apply(&mut book, &mut plain, Action::Delete, order);
            plain.assert_equals(&book, &order);
        }
        prop_assert_eq!(Book::empty_at(book.rpt_seq()), book);
    }
}
