//! The snapshot channel encodes only the price levels that have changed.

use crate::venue::{CHANNEL_SNAPSHOT, EPOCH, Venue};
use marketdata::packet::Packet;
use marketdata::snapshot::SnapshotCycle;
use sbe_schemas::header::Message;
use sbe_schemas::market_data::SnapshotOrder;
use sbe_schemas::types::Side;

#[test]
fn only_a_changed_level_is_encoded_again() {
    let mut venue = Venue::new(2, 1);
    for order in 0..200 {
        venue.order(1 + order % 2, Side::Buy, 100 + i64::from(order / 10), 1);
    }
    venue.commit();
    let mut cycle = SnapshotCycle::new(CHANNEL_SNAPSHOT, EPOCH);
    assert_eq!(cycle.begin(&venue.engine, || {}), 200);
    assert_eq!(cycle.begin(&venue.engine, || {}), 0);
    venue.order(1, Side::Buy, 107, 1);
    venue.commit();
    assert_eq!(cycle.begin(&venue.engine, || {}), 6);
}

#[test]
fn every_cycle_has_the_orders_of_the_engine() {
    for seed in 0..20 {
        let mut venue = Venue::new(3, seed);
        for _ in 0..200 {
            (0..=seed % 7).for_each(|_| venue.random());
            venue.commit();
            let packets = venue.snapshot();
            let messages =
                packets.iter().flat_map(|bytes| Packet::parse(bytes).unwrap().messages());
            let sent = messages
                .flat_map(SnapshotOrder::decode)
                .map(|(order, ..)| (order.order_id.get(), order.qty.get()));
            let resting = (0..3).flat_map(|at| venue.engine.resting(at));
            assert!(
                sent.eq(resting.map(|(order, lots)| (order.id.0, lots * crate::venue::LOT))),
                "seed {seed}"
            );
        }
    }
}
