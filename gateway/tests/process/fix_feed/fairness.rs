//! A busy instrument or a slow client holds back no other, and only the venue's own delay is lag.

use crate::fix_feed::client::Peer;
use crate::fix_feed::world::{World, settings};
use acceptors::fix_market_data::Settings;
use sbe_schemas::types::Side;
use std::collections::BTreeSet;

const INSTRUMENTS: u32 = 8;

fn world() -> World {
    let settings = Settings { slow_ns: u64::MAX, subscriptions_max: 20, ..settings() };
    World::new(INSTRUMENTS as usize, 1, settings)
}

/// Follows the bids and trades of all instruments, order by order.
fn follower(world: &mut World, comp_id: char) -> Peer {
    let mut peer = world.connect(comp_id);
    peer.send(&world.net, "A", &[("98", "0"), ("108", "3600"), ("554", "secret")], world.now);
    world.pass(60, &mut [&mut peer]);
    (1..=INSTRUMENTS).for_each(|number| request(world, &mut peer, number, "1"));
    world.pass(20, &mut [&mut peer]);
    assert_eq!(symbols_in(&mut peer, "W").len(), INSTRUMENTS as usize);
    peer
}

fn request(world: &World, peer: &mut Peer, number: u32, request_type: &str) {
    let text = format!(
        "262=r{number} 263={request_type} 264=0 265=1 266=N 267=2 269=0 269=2 146=1 55=SYM{number}"
    );
    let fields = Vec::from_iter(text.split(' ').filter_map(|field| field.split_once('=')));
    peer.send(&world.net, "V", &fields, world.now);
}

fn symbols_in(peer: &mut Peer, kind: &str) -> BTreeSet<String> {
    let messages = peer.inbox.drain(..).filter(|message| message.kind() == kind);
    messages.map(|message| message.get("55").unwrap().to_owned()).collect()
}

fn churn_first_instrument(world: &mut World) {
    (0..100).for_each(|_| world.venue.order(1, Side::Buy, 1000, 1));
    world.venue.order(1, Side::Sell, 1000, 100);
    world.commit();
}

#[test]
fn one_turn_serves_every_changed_instrument_beside_a_busy_one_and_a_client_that_does_not_read() {
    let mut world = world();
    let _stuck = follower(&mut world, 'A');
    let mut reader = follower(&mut world, 'B');
    for round in 0..100 {
        churn_first_instrument(&mut world);
        (2..=INSTRUMENTS).for_each(|number| world.venue.order(number, Side::Buy, 1000, 1));
        world.commit();
        world.turn(&mut [&mut reader]);
        world.pass(20, &mut [&mut reader]);
        let times = BTreeSet::from_iter(reader.inbox.iter().map(|message| message.get("52")));
        assert_eq!(times.len(), 1, "round {round}");
        assert_eq!(symbols_in(&mut reader, "X").len(), INSTRUMENTS as usize);
        assert_eq!(world.incremental.gauge().lag_ns(0), 0, "round {round}");
    }
}

#[test]
fn a_change_reaches_its_stream_after_other_subscriptions_have_ended() {
    let mut world = world();
    let mut peer = follower(&mut world, 'A');
    for ended in 1..=4 {
        request(&world, &mut peer, ended, "2");
        request(&world, &mut peer, ended, "0");
        world.pass(10, &mut [&mut peer]);
        assert_eq!(symbols_in(&mut peer, "W"), [format!("SYM{ended}")].into());
        world.venue.order(ended, Side::Buy, 1000, 1);
        world.venue.order(6, Side::Buy, 1000, 1);
        world.commit();
        world.pass(10, &mut [&mut peer]);
        assert_eq!(symbols_in(&mut peer, "X"), ["SYM6".to_owned()].into());
    }
}
