//! Only the process that continues a partition's log gets its link.

use super::rig::Rig;
use super::venue::{limits, partition, restored, routed_venue};
use engine::Engine;
use engine::Rules;
use engine::log::simulated::Faults;
use engine::partition::carrier::{Carrier, LINK_TIMEOUT_NS, LinkError};
use engine::state::partitions::incarnation::Incarnation;
use sbe_schemas::journal as j;

/// Partition 1's verdict on the greeting of another process of partition 2.
fn verdict(rig: &mut Rig, copy: &Engine, sender: Incarnation) -> Result<(), LinkError> {
    let mut carrier = Carrier::new(sender, 1, LINK_TIMEOUT_NS);
    let mut greeting = Vec::new();
    carrier.connect(1);
    assert_eq!(carrier.next_frame(copy, 1, &mut greeting), Ok(true));
    let first = restored(rig.venue.engine(0), limits());
    rig.venue.hosts[0].carrier(2).unwrap().check_rival(&first, &greeting)
}

fn in_term(term: u64) -> Incarnation {
    Incarnation { term, process: 77, ..Incarnation::default() }
}

#[test]
fn a_copy_never_ends_a_link_and_an_elected_successor_does() {
    let mut rig = Rig::new();
    rig.venue.crash(1, 0);
    rig.venue.settle();
    let copy = restored(rig.venue.engine(1), limits());
    let elected = |term| Incarnation { is_replicated: true, ..in_term(term) };
    for (sender, expected) in [
        (elected(1), Err(LinkError::Outdated)),
        (in_term(2), Err(LinkError::Outdated)),
        (in_term(3), Err(LinkError::Rival)),
        (Incarnation { timeline: 2, ..elected(3) }, Err(LinkError::Outdated)),
        (Incarnation { log_id: 2, ..elected(3) }, Err(LinkError::Outdated)),
        (elected(3), Ok(())),
    ] {
        assert_eq!(verdict(&mut rig, &copy, sender), expected, "{sender:?}");
    }
    rig.buy(1, "a", 2);
    assert_eq!(verdict(&mut rig, &copy, elected(3)), Err(LinkError::SetBack));
}

#[test]
fn another_timeline_needs_a_new_epoch_also_while_the_link_is_down() {
    let mut rig = Rig::new();
    rig.cut_second();
    let sender = Incarnation { timeline: 2, ..in_term(2) };
    for (epoch, expected) in [(1, Err(LinkError::Outdated)), (2, Ok(()))] {
        for at in 0..2 {
            rig.venue.send(
                at,
                &j::PartitionDefine { epoch: epoch.into(), ..partition(at as u8 + 1, 3) },
            );
        }
        rig.venue.run(40);
        let copy = restored(rig.venue.engine(1), limits());
        assert_eq!(verdict(&mut rig, &copy, sender), expected);
    }
}

#[test]
fn a_partition_before_the_last_release_is_refused_with_the_fix() {
    let oldest = Rules::OLDEST_SERVED.version() as u16;
    let mut rig = Rig::of(routed_venue(2, 7, Faults::default()));
    let mut old = routed_venue(2, 7, Faults::default());
    old.hosts[1].partition.log_mut().rules = oldest - 1;
    old.run(40);
    let copy = restored(old.engine(1), limits());
    assert_eq!(verdict(&mut rig, &copy, in_term(9)), Err(LinkError::OldRelease));
    assert!(LinkError::OldRelease.to_string().contains("upgrade to 0.8.0 first"));
}
