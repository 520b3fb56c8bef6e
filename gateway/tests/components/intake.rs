//! Commands reach the log in their order, through the next batch or the ring.

use acceptors::command_ring::{CommandReceivers, Ring};
use acceptors::intake::Intake;
use engine::log::command::{COMMAND_HEAD_BYTES, GRANULE_BYTES};
use engine::log::simulated::Dice;
use engine::{CommandBuffer, Inputs};
use sbe_schemas::header::Message;
use sbe_schemas::journal::Tick;
use sbe_schemas::types::CommandHead;
use zerocopy::{FromZeros, IntoBytes};

fn command(number: u64, granules: usize) -> Vec<u8> {
    let mut slot = vec![number as u8; granules * GRANULE_BYTES];
    let mut head = CommandHead::new_zeroed();
    head.length.set(slot.len() as u16);
    head.received.set(number);
    head.write_to_suffix(&mut slot[..COMMAND_HEAD_BYTES]).unwrap();
    slot
}

#[test]
fn a_lone_command_passes_no_ring() {
    let mut partition = CommandReceivers::default();
    let mut ring = partition.add();
    let slot = command(1, 2);
    assert!(Intake { batch: partition.next_batch(), ring: &mut ring }.offer(&slot));
    assert_eq!((ring.waiting_bytes(), partition.has_commands()), (0, true));
    let mut batch = CommandBuffer::new();
    assert_eq!((partition.take(&mut batch), batch.bytes()), (1, &slot[..]));
    assert!(!partition.has_commands());
}

#[test]
fn a_whole_turn_allocates_nothing_and_fills_a_batch_that_has_little_room() {
    let mut partition = CommandReceivers::default();
    let mut ring = partition.add();
    let slot = command(1, 3);
    let mut batch = CommandBuffer::new();
    while batch.free() > 30 * slot.len() {
        assert!(batch.push_slot(&slot));
    }
    let room = batch.free() / slot.len();
    let before = testkit::allocations::count();
    let mut intake = Intake { batch: partition.next_batch(), ring: &mut ring };
    assert!((0..170).all(|_| intake.offer(&slot)));
    assert_eq!(partition.take(&mut batch), room);
    batch.clear();
    assert_eq!(partition.take(&mut batch), 170 - room);
    assert_eq!(testkit::allocations::count(), before);
}

#[test]
fn the_log_gets_the_offered_bytes_in_their_order_whichever_way_they_take() {
    for seed in 0..20 {
        let mut dice = Dice(seed);
        let mut partition = CommandReceivers::default();
        let mut ring = partition.add();
        let mut offered: Vec<u8> = Vec::new();
        let mut logged = Vec::new();
        for turn in 0..200 {
            let mut intake = Intake { batch: partition.next_batch(), ring: &mut ring };
            for _ in 0..[0, 1, 1, 5, 300][dice.below(5) as usize] {
                let slot = command(offered.len() as u64 / 64, 1 + dice.below(4) as usize);
                let is_taken = match dice.below(100) {
                    0 => intake.ring.offer(&slot), // As the end of a connection.
                    1 => intake.offer_in_place(slot.len(), |_| None),
                    2..50 => intake.offer(&slot),
                    _ => intake.offer_in_place(slot.len(), |out| {
                        out.copy_from_slice(&slot);
                        Some(())
                    }),
                };
                offered.extend(slot.iter().filter(|_| is_taken));
            }
            // The log takes no batch, or one with commands of the partition, or an empty one.
            let mut takes = dice.below(3);
            while partition.has_commands() && (takes > 0 || turn == 199) {
                let mut batch = CommandBuffer::new();
                let own = [0, 0, 1, 1000][dice.below(4) as usize];
                assert!((0..own).all(|_| batch.push(&Tick::ZERO)));
                let own_bytes = batch.bytes().len();
                let taken = partition.take(&mut batch);
                assert!(taken <= 170 && batch.count() as usize == own + taken);
                logged.extend_from_slice(&batch.bytes()[own_bytes..]);
                takes = takes.saturating_sub(1);
            }
        }
        assert!(offered == logged, "seed {seed}");
    }
}
