//! The feed uses only the interface that is named, and its losses there are counted.

use super::{Cable, alone, move_to, must};
use testkit::rig::{Config, Setup, URING};
use testkit::{Listener, Venue, program, wait_until};

fn start(cable: &Cable, change: impl Fn(Config) -> Config) -> Venue {
    let setup = Setup::on(URING).edit(Config::with_own_passwords).options("--first-host");
    let mut venue = setup.set("feed.heartbeat_ms", 100).prepare();
    venue.configure(|config| change(move_to("10.77.0.1", config)));
    venue.spawn_command(cable.portcullis(0).args(venue.serve_with(program()).get_args()));
    venue.await_log("\nready\n");
    venue
}

/// The packets of line A that a listener at this side and interface gets in a second.
fn packets(cable: &Cable, side: usize, interface: &str) -> u64 {
    let mut command = cable.portcullis(side);
    let lines = Listener::start(command.args([
        "listen",
        "--json",
        "--seconds",
        "1",
        "--interface",
        interface,
    ]))
    .lines();
    lines.iter().find(|line| line["type"] == "summary").unwrap()["packetsA"].as_u64().unwrap()
}

fn with_cable(tag: char, test: impl FnOnce(&Cable)) {
    let _alone = alone();
    match Cable::new(tag) {
        Ok(cable) => test(&cable),
        Err(why) => testkit::tier::skip_for_error(&why),
    }
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_subscriber_gets_nothing_from_an_interface_that_only_another_one_names() {
    with_cable('i', |cable| {
        let _venue = start(cable, |config| config);
        let _other = super::Listener::start(cable, &[]);
        assert_eq!(packets(cable, 1, "127.0.0.1"), 0);
    });
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_feed_with_ttl_0_stays_on_its_host() {
    with_cable('t', |cable| {
        let _venue = start(cable, |config| config.set("feed.ttl", 0));
        assert_eq!(packets(cable, 1, "10.77.0.2"), 0);
        wait_until("its own host gets it", || packets(cable, 0, "10.77.0.1") > 0);
    });
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn unicast_packets_that_the_interface_drops_are_counted() {
    with_cable('u', |cable| {
        let _venue = start(cable, |config| {
            let config =
                config.set("feed.interface", "127.0.0.1").set("host.ready", "127.0.0.1:9090");
            config.set("feed.replay", "10.77.0.1:9104").set("feed.unicast", vec!["10.77.0.2:9200"])
        });
        let venue = &cable.names[0];
        // A packet that waits for ARP counts as sent.
        must(&format!("ip -n {venue} neigh replace 10.77.0.2 lladdr 02:00:00:00:00:02 dev v0"))
            .unwrap();
        must(&format!("tc -n {venue} qdisc add dev v0 root pfifo limit 0")).unwrap();
        let scrape = "exec 3<>/dev/tcp/127.0.0.1/9090; printf 'GET /metrics HTTP/1.0\\r\\n\\r\\n' >&3; cat <&3";
        wait_until("a packet is counted", || {
            let output = cable.command(0, "bash").args(["-c", scrape]).output().unwrap();
            let text = String::from_utf8_lossy(&output.stdout);
            text.lines().any(|line| {
                line.starts_with("portcullis_feed_unsent_packets_total") && !line.ends_with(" 0")
            })
        });
    });
}
