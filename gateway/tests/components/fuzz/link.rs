//! Changes bytes of a link's entries at random.

use super::properties::{Draw, link::frames};
use engine::log::command::begin_slot;
use sbe_schemas::journal as j;
use sbe_schemas::types::CommandHead;

#[test]
fn a_changed_entry_is_rejected_or_applied() {
    let mut head = CommandHead { session: 1.into(), gateway: 0xFFE2.into(), ..CommandHead::ZERO };
    head.set_link_entry_number(1);
    let mut entry = [0; 64];
    begin_slot::<j::LinkReport>(&head, &mut entry).report_bytes = 8;
    assert!(frames(&entry));
    let mut counts = [0, 0];
    for seed in 0..testkit::tier::cases(5000) {
        let (mut draw, mut changed) = (Draw(seed), entry);
        (0..=draw.below(3)).for_each(|_| changed[draw.below(64)] = draw.roll() as u8);
        counts[usize::from(frames(&changed))] += 1;
    }
    assert!(counts.iter().all(|count| *count > 50), "{counts:?}");
}
