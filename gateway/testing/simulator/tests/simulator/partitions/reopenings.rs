//! A close cancels its orders in a partition that sees only the state after it.

use super::{cut, is_accepted, run_all};
use engine_rig::commands::disconnected;
use simulator::partitions::Venue;

const ENTITIES: [&str; 4] = ["session CLIENT1", "account 1/CLIENT1", "firm 1", "instrument TWO"];

/// CLIENT1 has an order in partition 2, and CLIENT2 one in another instrument there.
fn with_orders(seed: u64) -> Venue {
    let mut venue = Venue::start(2, seed);
    assert!(is_accepted(&mut venue, 1, "TWO") && is_accepted(&mut venue, 2, "THREE"));
    venue
}

fn close_and_activate(venue: &mut Venue, entity: &str) {
    run_all(venue, &[&format!("close {entity}"), &format!("activate {entity}")]);
    if entity.starts_with("session") {
        let head = venue.rig.hosts[0].heads[1].take().unwrap();
        venue.rig.send(0, &disconnected(head));
    }
}

fn orders_once_current(venue: &mut Venue) -> usize {
    venue.rig.is_cut[1] = false;
    venue.rig.run(3000);
    venue.rig.settle();
    venue.rig.engine(1).open_orders()
}

#[test]
fn a_partition_that_was_cut_off_cancels_the_orders_of_each_close() {
    for (entity, seed) in ENTITIES.into_iter().zip(1..) {
        let mut venue = with_orders(seed);
        for round in 0..2 {
            cut(&mut venue, 1);
            close_and_activate(&mut venue, entity);
            assert_eq!(orders_once_current(&mut venue), 1, "{entity}, round {round}");
            assert!(is_accepted(&mut venue, 1, "TWO"), "{entity}, round {round}");
        }
    }
}

#[test]
fn so_does_one_that_was_down_while_the_instrument_was_also_renamed() {
    let mut venue = with_orders(1);
    venue.rig.stop_for(1, 5_000_000_000);
    venue.rig.run(1100);
    venue.operate_ok("set instrument TWO symbol=DUO");
    close_and_activate(&mut venue, "instrument DUO");
    venue.rig.run(4000);
    assert_eq!(orders_once_current(&mut venue), 1);
}

#[test]
fn a_later_order_outlasts_restarts_of_both_partitions() {
    for (entity, seed) in ENTITIES.into_iter().zip(1..) {
        let mut venue = with_orders(seed);
        close_and_activate(&mut venue, entity);
        assert!(is_accepted(&mut venue, 1, "TWO"), "{entity}");
        for host in [1, 0] {
            venue.rig.stop_for(host, 100_000_000);
            assert_eq!(orders_once_current(&mut venue), 2, "{entity}");
        }
    }
}
