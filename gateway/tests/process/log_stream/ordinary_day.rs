//! Nothing that happens on an ordinary day makes a standby blame its host.
//!
//! These tests wait for a time, since they show that timers of the product do not act.

use super::copy::{Copy, end_of_log, venue};
use super::watched::{Standby, Watched, rest_orders};
use crate::wire::clock::faketime_library;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};
use testkit::rig::{Cable, Cluster, LOG_KEY};
use testkit::{FixClient, Venue, program, scratch, wait_until};

/// Longer than any verdict takes.
const OBSERVATION: Duration = Duration::from_secs(4);

/// A standby of this cluster that follows c.
fn standby_of(cluster: &Cluster) -> Standby {
    Standby::start(&["c", "b", "a"].map(|name| cluster[name].log_stream()), Command::new(program()))
}

fn cluster_led_by_a() -> Cluster {
    let mut cluster = Cluster::start(Watched::setup().set("host.snapshot_commands", 2000));
    cluster.hand_over("a");
    cluster.await_redundancy();
    cluster
}

fn trickle(client: &mut FixClient, prefix: &str, duration: Duration) {
    let began = Instant::now();
    for number in (0..).take_while(|_| began.elapsed() < duration) {
        rest_orders(client, &format!("{prefix}{number}"), 1);
        sleep(Duration::from_millis(70 * (number % 7)));
    }
}

fn burst(client: &mut FixClient, prefix: &str, count: u32) {
    for round in 0..count / 100 {
        (0..100).for_each(|n| client.order(&format!("{prefix}{round}-{n}"), "1", "1", "10"));
        client.expect_skipping(&format!("35=8 150=0 11={prefix}{round}-99"));
    }
}

/// The standby has the leader's log, and has never had another connection.
#[track_caller]
fn assert_stayed(standby: &Standby, leader: &Venue) {
    standby.await_command(end_of_log(&leader.data()));
    assert_eq!(standby.followed_hosts().len(), 1, "{}", standby.output());
}

fn signal(pid: u32, name: &str) {
    assert!(
        Command::new("kill")
            .arg(format!("-{name}"))
            .arg(pid.to_string())
            .status()
            .unwrap()
            .success()
    );
}

#[test]
#[ignore = "full tier: real timers"]
fn a_quiet_venue_a_trickle_and_a_burst_with_a_snapshot_move_nobody() {
    let cluster = cluster_led_by_a();
    let standby = standby_of(&cluster);
    sleep(OBSERVATION);
    let mut client = cluster["a"].log_on("CLIENT1");
    trickle(&mut client, "trickle", OBSERVATION);
    burst(&mut client, "burst", 5000);
    wait_until("c has a snapshot", || cluster["c"].has_snapshot());
    trickle(&mut client, "after", OBSERVATION / 2);
    assert_stayed(&standby, &cluster["a"]);
}

#[test]
#[ignore = "full tier: real timers"]
fn hand_overs_a_killed_leader_and_a_host_that_is_off_move_nobody() {
    let mut cluster = cluster_led_by_a();
    let standby = standby_of(&cluster);
    for name in ["b", "a"] {
        cluster.hand_over(name);
        cluster.await_redundancy();
    }
    let leader = cluster.fail_over();
    // Its address now accepts connections, and responds to none.
    let mut silent_a = None;
    wait_until("the port of a is free", || {
        silent_a = std::net::TcpListener::bind(cluster["a"].log_stream()).ok();
        silent_a.is_some()
    });
    trickle(&mut cluster.log_on("CLIENT1"), "trickle", OBSERVATION);
    assert_stayed(&standby, &cluster.hosts[leader]);

    let hosts = cluster.each("log_stream.listen").join(",");
    let data = scratch("backup").join("data");
    let output = Copy::from_hosts(&hosts, &data, LOG_KEY, &["--once"]).wait();
    let warning = format!("not compared with {}", cluster["a"].log_stream());
    assert!(output.contains(&warning), "{output}");
}

#[test]
#[ignore = "full tier: real timers"]
fn a_consumer_that_is_paused_for_six_seconds_does_not_blame_its_host() {
    let cluster = cluster_led_by_a();
    let standby = standby_of(&cluster);
    let mut client = cluster["a"].log_on("CLIENT1");
    trickle(&mut client, "before", OBSERVATION / 4);
    signal(standby.copy.pid(), "STOP");
    burst(&mut client, "burst", 2000);
    trickle(&mut client, "during", Duration::from_secs(6));
    signal(standby.copy.pid(), "CONT");
    trickle(&mut client, "after", OBSERVATION / 2);
    assert_stayed(&standby, &cluster["a"]);
}

#[test]
#[ignore = "full tier: real timers"]
fn a_long_path_a_round_robin_balancer_and_a_single_host_move_nobody() {
    let cluster = cluster_led_by_a();
    let streams = ["c", "b", "a"].map(|name| cluster[name].log_stream());
    let paths = streams.map(Cable::to);
    paths.iter().for_each(|path| path.set_delay(Duration::from_millis(150)));
    let addresses = paths.each_ref().map(|path| path.address.as_str());
    let distant = Standby::start(&addresses, Command::new(program()));
    let balancer = Cable::balancing(&streams);
    let balanced = Standby::start(&[&balancer.address], Command::new(program()));
    let mut single = venue("process", 0);
    single.launch();
    let of_single = Standby::start(&[single.log_stream()], Command::new(program()));

    let mut client = cluster["a"].log_on("CLIENT1");
    trickle(&mut client, "before", OBSERVATION / 2);
    burst(&mut client, "burst", 2000);
    trickle(&mut client, "after", OBSERVATION);
    trickle(&mut single.log_on("CLIENT1"), "single", OBSERVATION / 2);
    assert_stayed(&distant, &cluster["a"]);
    assert_stayed(&balanced, &cluster["a"]);
    assert_stayed(&of_single, &single);
}

#[test]
#[ignore = "full tier: libfaketime"]
fn steps_of_the_consumers_clock_move_nobody() {
    let Some(library) = faketime_library() else {
        return testkit::tier::skip("no libfaketime (Debian package faketime)");
    };
    let cluster = cluster_led_by_a();
    let clock = scratch("clock").join("offset");
    std::fs::write(&clock, "+0").unwrap();
    let mut follow = Command::new(program());
    follow.env("LD_PRELOAD", library).env("FAKETIME_TIMESTAMP_FILE", &clock);
    follow.envs([("FAKETIME_CACHE_DURATION", "1"), ("FAKETIME_DONT_FAKE_MONOTONIC", "1")]);
    let standby = Standby::start(&["c", "b", "a"].map(|name| cluster[name].log_stream()), follow);
    let mut client = cluster["a"].log_on("CLIENT1");
    for offset in ["+30", "-30"] {
        let next = clock.with_extension("new");
        std::fs::write(&next, offset).unwrap();
        std::fs::rename(next, &clock).unwrap();
        trickle(&mut client, offset, OBSERVATION);
    }
    assert_stayed(&standby, &cluster["a"]);
}

/// Each process runs for a tenth of the time, as beside nine busy ones on its core. Real ones would
/// starve the other tests.
#[test]
#[ignore = "full tier: real timers"]
fn a_consumer_does_not_circle_between_hosts_whose_cores_are_overloaded_tenfold() {
    const TURN: Duration = Duration::from_millis(20);
    let cluster = cluster_led_by_a();
    let standby = standby_of(&cluster);
    let mut client = cluster["a"].log_on("CLIENT1");
    let pids = Vec::from_iter(cluster.hosts.iter().map(Venue::pid).chain([standby.copy.pid()]));
    let end = Instant::now() + 3 * OBSERVATION;
    std::thread::scope(|scope| {
        for pid in pids {
            scope.spawn(move || {
                while Instant::now() < end {
                    signal(pid, "STOP");
                    sleep(9 * TURN);
                    signal(pid, "CONT");
                    sleep(TURN);
                }
            });
        }
        for round in (0..).take_while(|_| Instant::now() < end) {
            burst(&mut client, &format!("load{round}-"), 100);
            sleep(5 * TURN); // The orders must fit the venue's table.
        }
    });
    standby.await_command(end_of_log(&cluster["a"].data()));
    assert!(standby.followed_hosts().len() <= 2, "{}", standby.output());
}
