//! A log that goes back again and again issues no ExecID or trade id twice.

use super::venue::{limits, restored, routed_venue};
use crate::common::commands::order;
use engine::log::simulated::Faults;
use engine::partition::outages::OutagePolicy;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::Side;
use sbe_schemas::units::NS_PER_S;
use std::collections::BTreeSet;

/// Trades, and returns to a random earlier point of the log, which may precede earlier skips.
fn play(seed: u64, shortened_timeline: Option<u32>) {
    let mut venue = routed_venue(1, seed, Faults::default());
    venue.settle();
    let oldest = venue.back_up(0);
    venue.policy = Some(OutagePolicy { shortened_timeline, ..OutagePolicy::default() });
    let mut exec_ids = BTreeSet::new();
    let mut trade_ids = BTreeSet::new();
    for round in 0..8 {
        let seen = venue.events(0).len();
        for (session, side) in [(1, Side::Buy), (3, Side::Sell)] {
            let head = venue.next(0, session).unwrap();
            venue.send(0, &order(head, &format!("o{round}"), side, "1", "10"));
            venue.run(40);
        }
        for event in &venue.events(0)[seen..] {
            let Ok(fill) = oe::ExecutionReportTrade::read(event.message()) else { continue };
            if fill.copy_of.get() != 0 {
                continue;
            }
            assert!(exec_ids.insert(fill.exec_id.get()), "seed {seed}: an id is used twice");
            trade_ids.insert(fill.trade_id.get());
        }
        assert_eq!(trade_ids.len(), round + 1, "seed {seed}: an id is used twice");
        assert_eq!(restored(venue.engine(0), limits()).state_hash(), venue.engine(0).state_hash());

        let kept = venue.dice.roll() as usize % (venue.back_up(0) - oldest);
        venue.restore(0, oldest + kept);
        venue.now += NS_PER_S;
        venue.settle();
    }
}

#[test]
fn no_id_repeats_after_the_log_has_lost_its_end() {
    (0..20).for_each(|seed| play(seed, Some(1)));
}

#[test]
#[should_panic(expected = "an id is used twice")]
fn ids_repeat_if_the_loss_goes_unnoticed() {
    play(0, None);
}
