//! Converts between OrderID (37) and the `orderId` of the web API.
//!
//! An OrderID has its generation in the upper half, which would be too large for the numbers of
//! JavaScript. So `orderId` is `generation × slots + slot`, where `slots` is the venue's first
//! `orders_max`. Slots that were added later have a range of their own: no order is renumbered.
//! Each further partition adds 2⁴⁸, so that a number names one order in the venue.

use engine::Engine;
use engine::rules::skipped_ids::first_orders_max;
use engine::state::book::slot::{first_order_id, slot_of};
use engine::state::orders::table::OrderId;
use engine::state::partitions::partition_of;
use std::ops::RangeInclusive;

/// Start of the second range, and its number of slots.
const EXTENDED: u64 = 1 << 52;
const EXTENDED_SLOTS: u64 = 1 << 28;
/// From `partition_bits` to what a partition adds.
const PARTITION_FACTOR: u64 = 1 << 20;

/// The numbering of one venue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OrderNumbers {
    /// The venue's first `orders_max`.
    pub slots: u64,
    /// What the OrderIDs of this partition have above their slot.
    pub partition_bits: u64,
}

impl OrderNumbers {
    /// `None`: the venue is not known yet.
    pub fn of(engine: Option<&Engine>) -> Self {
        let Some(engine) = engine else { return Self { slots: 1, partition_bits: 0 } };
        let partition_bits = partition_of(engine).map_or(0, |(number, _)| first_order_id(number));
        Self { slots: first_orders_max(engine), partition_bits }
    }

    /// The `orderId` of an order.
    pub fn number(self, id: OrderId) -> u64 {
        let generation = id.0 >> 32;
        let slot = u64::from(slot_of(id).0);
        let own = match generation * self.slots + slot {
            number if slot < self.slots && number < EXTENDED => number,
            _ => EXTENDED + generation * EXTENDED_SLOTS + slot,
        };
        self.first() + own
    }

    fn first(self) -> u64 {
        self.partition_bits * PARTITION_FACTOR
    }

    /// A number beyond the last generation gives an id that no order has.
    pub fn id(self, number: u64) -> OrderId {
        let Some(number) = number.checked_sub(self.first()) else { return OrderId(u64::MAX) };
        let (number, slots) = number
            .checked_sub(EXTENDED)
            .map_or((number, self.slots), |rest| (rest, EXTENDED_SLOTS));
        let generation = u32::try_from(number / slots);
        let slot = self.partition_bits | (number % slots);
        OrderId(generation.map_or(u64::MAX, |it| (u64::from(it) << 32) | slot))
    }

    /// The orders from a number on, as ranges of slots with the first OrderID in each. Within a
    /// range, numbers rise with OrderIDs.
    pub fn ranges_from(self, number: u64) -> impl Iterator<Item = (RangeInclusive<u64>, OrderId)> {
        let low = self.partition_bits;
        let added = self.partition_bits + self.slots;
        let number = number.max(self.first());
        let extended = self.first() + EXTENDED;
        let first = (number < extended).then(|| (low..=added - 1, self.id(number)));
        let second = (added..=u32::MAX.into(), self.id(number.max(extended)));
        first.into_iter().chain([second])
    }

    /// SQL for [`Self::number`], where `slots` and `partition_bits` are columns.
    pub fn sql(order_id: &str) -> String {
        let generation = format!("{order_id} / 4294967296");
        let slot = format!("({order_id} % 4294967296 - partition_bits)");
        format!(
            "partition_bits * {PARTITION_FACTOR} + CASE WHEN {slot} < slots AND {generation} * slots + {slot} < {EXTENDED} \
             THEN {generation} * slots + {slot} ELSE {EXTENDED} + {generation} * {EXTENDED_SLOTS} + {slot} END"
        )
    }
}

#[test]
fn slots_beyond_the_first_limit_have_numbers_of_their_own() {
    let numbers = OrderNumbers { slots: 1000, partition_bits: first_order_id(3) };
    assert_eq!(numbers.number(OrderId(3 << 32 | first_order_id(3) | 7)), (2 << 48) + 3007);
    for slot in [0, 999, 1000, 50_000_000] {
        for generation in [1, 2, 10_000_000] {
            let order = OrderId(generation << 32 | first_order_id(3) | slot);
            assert_eq!(numbers.id(numbers.number(order)), order);
            assert!(numbers.number(order) < 1 << 53);
        }
    }
}
