//! `serve` starts with what `check` accepts, unless that warns of this host.

use testkit::rig::{AUTO, Setup};

/// The output of `check`, or the error.
fn check(venue: &testkit::Venue) -> Result<String, String> {
    let mut command = std::process::Command::new(testkit::program());
    let output = command.arg("check").arg(venue.config_file()).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    if output.status.success() { Ok(text) } else { Err(text) }
}

#[test]
fn the_largest_durations_and_sizes_serve_orders() {
    let keys = "host.stall_ms host.snapshot_log_mib fix.logon_ms fix.slow_ms feed.heartbeat_ms \
                fix.sending_time_tolerance_s sbe.timestamp_tolerance_s feed.snapshot_ms feed.history_mib";
    let mut largest = Setup::on(AUTO).set("fix.connections_max", 10_000);
    for key in keys.split(' ') {
        let error = check(&Setup::on(AUTO).set(key, i64::MAX).prepare()).unwrap_err();
        let most = error.split("at most ").nth(1).unwrap().split_whitespace().next().unwrap();
        largest = largest.set(key, most.parse::<i64>().unwrap());
    }
    let mut venue = largest.prepare();
    if check(&venue).unwrap().contains("open files") {
        venue.configure(|config| config.set("fix.connections_max", 64));
    }
    venue.launch();
    let mut client = venue.log_on("CLIENT1");
    client.order("a", "1", "1", "1");
    client.expect("35=8 150=0");
    venue.stop();
}

#[test]
fn check_warns_of_what_this_host_lacks() {
    let setup =
        Setup::on(AUTO).set("fix.listen", "192.0.2.1:9001").set("fix.connections_max", 5000);
    let venue = setup.set("limits.orders_max", 100_000_000).prepare();
    let mut command = std::process::Command::new("sh");
    command.args(["-c", "ulimit -n 1000; ulimit -v 4000000; exec \"$0\" check \"$1\""]);
    let output = command.arg(testkit::program()).arg(venue.config_file()).output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    for key in ["fix.listen", "fix.connections_max", "limits"] {
        assert!(text.contains(&format!("{key}: the venue would not start on this host")), "{text}");
    }
}
