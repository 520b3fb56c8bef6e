//! Unicast has every message of the lines at the end of a turn, however it has joined them.

use super::world::{Got, MS, World, got};
use feed::unicast::Fanout;
use marketdata::arbiter::{Arbiter, Arrival};
use marketdata::gap_recovery::GapRequestLimits;
use marketdata::packet::Packet;
use std::net::SocketAddr;

/// The packets of a host whose thread finds so many batches in each turn, and the next sequence.
fn unicast(seed: u64, batches_per_turn: usize) -> (Vec<Vec<u8>>, u64) {
    let mut world = World::new(seed, 0, 64, 64);
    world.service.fanout = Fanout::new(vec![SocketAddr::from(([10, 0, 0, 1], 1))], 0);
    let mut packets = Vec::new();
    let mut next = 1;
    for _ in 0..300 / batches_per_turn {
        (0..batches_per_turn).for_each(|_| world.publish());
        world.turn();
        for (packet, _) in world.wire.0.borrow_mut().1.drain(..) {
            for message in got(&packet) {
                let Got::Message((sequence, time, bytes)) = message else { panic!("{message:?}") };
                let (_, logged, published) = world.message(next);
                assert_eq!((sequence, bytes), (next, published), "seed {seed}");
                assert!((time..=time + 5 * MS).contains(&logged), "seed {seed}");
                next += 1;
            }
            packets.push(packet);
        }
        assert_eq!(next, world.next, "seed {seed}: no message waits for a later turn");
    }
    (packets, next)
}

#[test]
fn two_hosts_that_join_differently_fill_each_others_gaps() {
    for seed in 1..=20 {
        let (single, end) = unicast(seed, 1);
        let (joined, _) = unicast(seed, 10);
        assert!(joined.len() < single.len() * 3 / 4, "seed {seed}");
        // One host loses every second packet, and the other's arrive in reverse.
        let mut arbiter = Arbiter::new(u64::MAX / 2, GapRequestLimits::NOBODY, usize::MAX);
        let mut delivered = Vec::new();
        for bytes in single.iter().step_by(2).chain(joined.iter().rev()) {
            arbiter.on_packet(&Packet::parse(bytes).unwrap(), bytes, 0, &mut |arrival| {
                if let Arrival::Message { sequence, .. } = arrival {
                    delivered.push(sequence);
                }
            });
        }
        assert_eq!(delivered, Vec::from_iter(1..end), "seed {seed}");
    }
}
