//! An Echo proves that a connection has everything up to its request.

use super::world::{Client, Got, OPEN, World};
use feed::replay::control::ControlPacket;
use sbe_schemas::market_data as md;

fn request_echo(client: &Client, world: &World, token: u64) {
    client.send(world, ControlPacket::new(0).of(&md::EchoRequest { token: token.into() }, 0));
}

#[test]
fn it_follows_all_messages_that_preceded_its_request() {
    for seed in 0..8 {
        let mut world = World::new(seed, 3000, 16, 16);
        world.publish();
        world.turn();
        let mut client = world.connect();
        client.send_request(&world, 1, OPEN);
        for step in 0..900 {
            if step < 600 {
                (0..world.random.below(4)).for_each(|_| world.publish());
                if world.random.below(20) == 0 {
                    request_echo(&client, &world, world.next);
                }
            } else if step == 600 {
                request_echo(&client, &world, world.next);
            }
            let lag = if step < 600 { world.random.below(200) } else { 0 };
            world.write_history(lag);
            world.turn();
            if world.random.below(10) == 0 {
                client.read(&world);
            }
        }
        client.read(&world);
        let mut next = 1;
        for got in &client.got {
            match got {
                Got::Message(_) => next += 1,
                Got::Echo(published) => assert!(next >= *published, "seed {seed}"),
                _ => {}
            }
        }
        assert_eq!(client.got.last(), Some(&Got::Echo(world.next)), "seed {seed}");
    }
}

#[test]
fn none_comes_while_the_lines_are_silent() {
    let mut world = World::new(1, 0, 16, 16);
    world.publish();
    world.turn();
    let mut client = world.connect();
    client.send_request(&world, OPEN, OPEN);
    (0..2100).for_each(|_| world.turn());
    request_echo(&client, &world, 7);
    for is_publishing in [false, true] {
        if is_publishing {
            world.heartbeat();
        }
        for _ in 0..100 {
            world.turn();
            client.read(&world);
        }
        assert_eq!(client.got.contains(&Got::Echo(7)), is_publishing);
    }
}
