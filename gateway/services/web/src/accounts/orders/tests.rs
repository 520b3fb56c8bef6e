//! Every indexed query of a table against a scan of its rows, while the rows change.

use super::fill_table::FillTable;
use super::order_table::OrderTable;
use super::{Fill, Moment, Order, entered};
use crate::gap::Page;
use admin::order_numbers::OrderNumbers;
use engine::state::orders::table::OrderId;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{OrdStatus, Side};
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

const MARKETS: u64 = 3;
/// Half of the slots are beyond it, where numbers do not rise with OrderIDs.
const NUMBERS: OrderNumbers = OrderNumbers { slots: 4, partition_bits: 0 };

struct Dice(u64);

impl Dice {
    fn below(&mut self, end: u64) -> u64 {
        self.0 = BuildHasherDefault::<DefaultHasher>::default().hash_one(self.0);
        self.0 % end
    }

    fn maybe_below(&mut self, end: u64) -> Option<u64> {
        (self.below(3) == 0).then(|| self.below(end))
    }

    /// Its bounds may be the wrong way round.
    fn page(&mut self, id_end: u64, time_end: u64) -> Page {
        Page {
            from_id: self.maybe_below(id_end),
            start: self.maybe_below(time_end).map(|time| time as i64),
            end: self.maybe_below(time_end).map_or(i64::MAX, |time| time as i64),
            ..Page::newest(1 + self.below(6) as usize)
        }
    }
}

fn order(step: u64, dice: &mut Dice) -> Order {
    let new = oe::ExecutionReportNew {
        order_id: (step << 32 | dice.below(8)).into(),
        instrument: (1 + dice.below(MARKETS) as u32).into(),
        // As of restored orders.
        exec_id: (step * dice.below(2)).into(),
        side: Side::Buy.into(),
        ..oe::ExecutionReportNew::ZERO
    };
    entered(&new, Moment { time: step as i64 / 4, seq: step }).unwrap()
}

fn ids<'a>(orders: impl IntoIterator<Item = &'a Order>) -> Vec<OrderId> {
    orders.into_iter().map(|order| order.id).collect()
}

#[test]
fn queries_of_orders_find_what_a_scan_does() {
    for seed in 0..20 {
        let mut dice = Dice(seed);
        let mut table = OrderTable::default();
        let mut model: Vec<Order> = Vec::new();
        let mut by_naming: Vec<OrderId> = Vec::new();
        for step in 1..300 {
            let at = dice.below(model.len().max(1) as u64) as usize;
            let name = [dice.below(20) as u8; 36];
            match dice.below(8) {
                kind if kind < 3 || model.is_empty() => {
                    model.push(Order { name, ..order(step, &mut dice) });
                    table.add(model[model.len() - 1].clone());
                    by_naming.push(model[model.len() - 1].id);
                }
                3 => assert!(table.remove(model.remove(at).id).is_some()),
                kind => {
                    let changed = &mut model[at];
                    match kind {
                        4 => changed.entered = dice.below(step) as i64 / 4,
                        5 if changed.name != name => {
                            changed.name = name;
                            by_naming.push(changed.id);
                        }
                        _ => changed.status = OrdStatus::Filled,
                    }
                    table.change(changed.id, |order| order.clone_from(changed));
                }
            }
            // The indexes are built at another moment for each seed.
            if step > 10 * seed {
                check_orders(
                    &table,
                    &model,
                    dice.below(MARKETS) as usize,
                    dice.page(4 * step, step / 4 + 1),
                );
                let named = model.iter().filter(|order| order.name == name);
                let last =
                    named.max_by_key(|order| by_naming.iter().rposition(|id| *id == order.id));
                assert_eq!(ids(table.named(&name)), ids(last), "seed {seed}");
            }
        }
    }
}

fn check_orders(table: &OrderTable, model: &[Order], market: usize, page: Page) {
    let mut open = Vec::from_iter(model.iter().filter(|order| order.is_open()));
    open.sort_by_key(|order| order.entry_exec_id);
    let listed = |market| Vec::from_iter(table.open(market, Order::clone).in_order_of_entry());
    assert_eq!(ids(&listed(None)), ids(open.clone()));
    open.retain(|order| order.market == market);
    assert_eq!(table.has_more_open(Some(market), 1), open.len() > 1);
    assert_eq!(ids(&listed(Some(market))), ids(open));

    let mut wanted = Vec::from_iter(model.iter().filter(|order| order.market == market));
    wanted.retain(|order| page.contains(NUMBERS.number(order.id), order.entered));
    wanted.sort_by_key(|order| match page.from_id {
        Some(_) => (0, NUMBERS.number(order.id)),
        None => (order.entered, order.entry_exec_id),
    });
    assert_eq!(
        ids(&table.page(market, &page, NUMBERS)),
        ids(page.cut(wanted.into_iter())),
        "{page:?}"
    );
}

#[test]
fn pages_of_fills_have_what_a_scan_finds() {
    let places = |fills: Vec<Fill>| Vec::from_iter(fills.iter().map(|it| (it.trade, it.side)));
    for seed in 0..20 {
        let mut dice = Dice(seed);
        let mut table = FillTable::default();
        let mut model: Vec<Fill> = Vec::new();
        for trade in 1..300 {
            let market = dice.below(MARKETS) as usize;
            // Two are a self-trade, whose seller comes first.
            for side in [Side::Sell, Side::Buy].into_iter().skip(dice.below(2) as usize) {
                let order = OrderId(2 * dice.below(4) + side as u64);
                let time = trade as i64 / 4;
                let (price, quantity, fee, is_fee_in_base, is_maker) = Default::default();
                let fill = Fill {
                    order,
                    trade,
                    market,
                    price,
                    quantity,
                    fee,
                    is_fee_in_base,
                    time,
                    side,
                    is_maker,
                };
                table.add(fill, trade);
                model.push(fill);
            }
            let removed = match dice.below(20) {
                0 => Some(dice.below(trade)).inspect(|busted| table.remove_trade(*busted)),
                1..=5 => table.remove_oldest_trade().map(|(_, gap)| gap.trade_id),
                _ => None,
            };
            model.retain(|fill| Some(fill.trade) != removed);

            let page = dice.page(trade, trade / 4 + 1);
            let order = dice.maybe_below(10).map(OrderId);
            let after = dice.maybe_below(trade).unwrap_or(0);
            let mut wanted = model.clone();
            wanted.retain(|fill| fill.market == market && order.is_none_or(|id| id == fill.order));
            wanted.retain(|fill| fill.trade > after && page.contains(fill.trade, fill.time));
            wanted.sort_by_key(|fill| (fill.trade, fill.side as u8));
            let expected = places(page.cut(wanted.into_iter()));
            assert_eq!(places(table.page(market, order, &page, after)), expected, "seed {seed}");
        }
    }
}
