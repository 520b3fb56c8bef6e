//! Parts of the crate `cluster` by themselves. The simulator tests the whole.

use cluster::chunks::Chunks;
use cluster::replica::contact::{LeaderContact, PAUSE_NS};
use std::collections::VecDeque;

#[test]
fn a_chunk_is_reused_only_when_its_batches_are_gone() {
    let mut chunks = Chunks::new(1000);
    let mut window = VecDeque::new();
    for n in 0..10_000_usize {
        window.push_back(chunks.copy(&[n as u8; 300]));
        if let Some(gone) = n.checked_sub(30) {
            assert_eq!(window.pop_front().unwrap(), [gone as u8; 300][..]);
        }
    }
    assert!((10..=11).contains(&chunks.full_count()), "{}", chunks.full_count());
}

#[test]
fn heartbeats_that_have_waited_in_a_socket_are_no_contact() {
    let mut contact = LeaderContact::default();
    for (second, expected) in [(5, 5), (6, 6), (14, 6), (15, 15)] {
        contact.on_turn(second * PAUSE_NS, true);
        assert_eq!(contact.last, Some(expected * PAUSE_NS));
    }
}
