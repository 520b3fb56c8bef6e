//! Long responses wait for the link, and leave room for the orders of other members.

use super::rig::{Rig, buy, mass_status};
use crate::common;
use engine_rig::partitions::script::mass_action;
use engine_rig::reports::Output;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{MassActionScope, MassActionType};

fn with_orders(count: u32) -> Rig {
    let mut rig = Rig::new();
    rig.venue.send(1, &j::VenueDefine { slice_steps: 128.into(), ..common::venue() });
    for n in 0..count {
        let head = rig.venue.next(0, 1).unwrap();
        rig.venue.send(0, &buy(head, &format!("o{n}"), 2));
        rig.venue.run(u32::from(n % 4 == 0));
    }
    rig.venue.settle();
    rig
}

/// Runs beside a slow partition 1. Returns the longest queue, in percent of its limit.
/// `is_unpaced` plants slices that do not wait.
fn peak_percent(rig: &mut Rig, is_unpaced: bool) -> usize {
    let mut peak = 0;
    for step in 0..2000 {
        if step % 50 == 10 {
            rig.venue.hosts[0].paused_until = rig.venue.now + 40_000_000;
        }
        if is_unpaced {
            rig.venue.send(1, &j::Tick::ZERO);
        }
        rig.venue.step();
        let link = rig.venue.links(1)[0];
        peak = peak.max(100 * link.queue_bytes / link.queue_bytes_max);
    }
    rig.venue.settle();
    peak
}

#[test]
fn many_mass_status_requests_never_fill_half_of_the_queue() {
    for is_unpaced in [false, true] {
        let mut rig = with_orders(200);
        for _ in 0..128 {
            let head = rig.venue.next(0, 1).unwrap();
            rig.venue.send(0, &mass_status(head));
        }
        assert!(peak_percent(&mut rig, is_unpaced) < 50);
        // Without pacing, only the throttle protects the queue.
        let reports = Output::all(&rig.venue.events(0));
        let complete = reports.iter().filter(|report| report.get("isLast") == "1").count();
        let throttled = reports.iter().filter(|report| report.get("throttled") == "1").count();
        assert_eq!((complete + throttled, throttled > 0), (128, is_unpaced));
    }
}

#[test]
fn a_mass_cancel_that_exceeds_the_queue_waits_for_the_link() {
    for is_unpaced in [false, true] {
        let mut rig = with_orders(4000);
        let head = rig.venue.next(0, 1).unwrap();
        rig.venue
            .send(0, &mass_action(head, "m", MassActionType::Cancel, MassActionScope::Session));
        assert_eq!(peak_percent(&mut rig, is_unpaced) >= 50, is_unpaced);
        assert_eq!(rig.venue.engine(1).open_orders(), 0);
    }
}
