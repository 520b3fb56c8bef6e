//! Problems that the code raises where it meets them appear in the status and the metric, and clear.

use std::io::{Read, Write};
use std::net::TcpListener;
use testkit::free_address;
use testkit::rig::problems::{await_cleared, await_raised};
use testkit::rig::{Cluster, MIO, Setup, http};

#[test]
fn a_setting_without_effect_is_advice() {
    let ready = free_address();
    let core = sys::threads::cpu::allowed_cores().unwrap()[0];
    let setup = Setup::on(MIO).set("host.ready", &ready).set("host.placement", "fused");
    let mut venue = setup.set("host.engine_core", core).start();
    let series = r#"portcullis_problem{kind="SetupIsLimited",severity="advice",subject="host.engine_core"} 1"#;
    assert!(http::get(&ready, "/metrics").body.contains(series));
    venue.stop();
    venue.configure(|config| config.remove("host.engine_core"));
    venue.launch();
    assert!(!http::get(&ready, "/metrics").body.contains(series));
}

#[test]
fn traces_are_lost_until_the_collector_responds() {
    let address = free_address();
    let venue = Setup::on(MIO)
        .set("host.traces", format!("http://{address}"))
        .set("host.traces_one_in", 1)
        .start();
    let mut client = venue.log_on("CLIENT1");
    client.order("lost", "1", "1", "5");
    await_raised("TracesLost", || venue.problems());

    let collector = TcpListener::bind(address).unwrap();
    client.order("traced", "1", "1", "5");
    let (mut socket, _) = collector.accept().unwrap();
    socket.read_exact(&mut [0]).unwrap();
    socket.write_all(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n").unwrap();
    await_cleared("TracesLost", || venue.problems());
}

#[test]
fn the_leader_lists_a_follower_that_could_not_listen() {
    let mut cluster = Cluster::start(Setup::on(MIO));
    let follower = (cluster.settle() + 1) % 3;
    cluster.hosts[follower].stop();
    let taken = TcpListener::bind(cluster.hosts[follower].config().text("fix.listen")).unwrap();
    cluster.hosts[follower].spawn();
    let mut problems = || cluster.ask_leader("status")["current_problems"].clone();
    assert_eq!(await_raised("HostCannotServe", &mut problems)["host"], Cluster::name(follower));
    drop(taken);
    await_cleared("HostCannotServe", problems);

    cluster.hosts[(follower + 1) % 3].kill_9();
    testkit::wait_until("a follower prints the problems", || {
        let status = cluster.hosts[follower].run("operate --data data status");
        !status.status.success() && String::from_utf8_lossy(&status.stderr).contains("HostIsDown")
    });
}

/// It clears by time, which the list's own test shows.
#[test]
fn a_full_replay_service_names_its_limit() {
    let address = free_address();
    let setup = Setup::on(MIO).set("feed.replay", &address);
    let venue = setup.set("feed.replay_connections_max", 1).start();
    let _reader = std::net::TcpStream::connect(address).unwrap();
    let problem = await_raised("ReaderLimitReached", || venue.problems());
    assert_eq!(problem["subject"], "feed.replay_connections_max");
}

#[test]
fn the_venue_understands_every_command_in_a_remedy() {
    let venue = Setup::on(MIO).start();
    // A healthy single host has nothing for these to act on.
    let states = ["NotActive", "there is no consumer nobody", "[cluster]"];
    let is_understood = |response: &serde_json::Value| {
        response["ok"] == true || states.iter().any(|state| response.to_string().contains(state))
    };
    for command in testkit::rig::remedies::commands_of("portcullis") {
        let response = venue.operate(command.strip_prefix("operate ").unwrap());
        assert!(is_understood(&response), "{command}: {response}");
    }
    for incomplete in ["uncross ACME", "set limits", "consumers remove"] {
        assert!(!is_understood(&venue.operate(incomplete)), "{incomplete}");
    }
}
