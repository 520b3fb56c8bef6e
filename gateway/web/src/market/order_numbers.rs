//! Converts between OrderID (37) and `orderId`.
//!
//! An OrderID has its generation in the upper half, which would be too large for the numbers of
//! JavaScript. So `orderId` is `generation × slots + slot`, where `slots` is the venue's first
//! `orders_max`. Slots that were added later have a range of their own: no order is renumbered.

use admin::entity::FIRST_ORDERS_MAX;
use engine::Engine;
use engine::state::orders::table::OrderId;

/// Start of the second range, and its number of slots.
const EXTENDED: u64 = 1 << 52;
const EXTENDED_SLOTS: u64 = 1 << 28;

pub(super) fn slots(engine: &Engine) -> u64 {
    // Logs of earlier rules have no such entry.
    let entry = engine.admin().catalog.get(FIRST_ORDERS_MAX.as_bytes());
    let first = entry.and_then(|entry| str::from_utf8(entry.value()).ok()?.parse().ok());
    first.unwrap_or(engine.limits().orders_max as u64).max(1)
}

pub(super) fn number(id: OrderId, slots: u64) -> u64 {
    let (generation, slot) = (id.0 >> 32, u64::from(id.0 as u32));
    match generation * slots + slot {
        number if slot < slots && number < EXTENDED => number,
        _ => EXTENDED + generation * EXTENDED_SLOTS + slot,
    }
}

pub(super) fn id(number: u64, slots: u64) -> OrderId {
    let (number, slots) =
        number.checked_sub(EXTENDED).map_or((number, slots), |rest| (rest, EXTENDED_SLOTS));
    OrderId(((number / slots) << 32) | (number % slots))
}

#[test]
fn slots_beyond_the_first_limit_have_numbers_of_their_own() {
    assert_eq!(number(OrderId(3 << 32 | 7), 1000), 3007);
    for slot in [0, 999, 1000, 50_000_000] {
        for generation in [1, 2, 10_000_000] {
            let order = OrderId(generation << 32 | slot);
            assert_eq!(id(number(order, 1000), 1000), order);
            assert!(number(order, 1000) < 1 << 53);
        }
    }
}
