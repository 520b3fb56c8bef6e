//! `portcullis sandbox` and `portcullis certify`: starting and stopping here, the rest by subject.

mod access;
mod certify;
mod connections;
mod lenient;
mod market;
mod mutants;
mod outcomes;

use std::io::Write;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use testkit::rig::{Config, Setup, URING};
use testkit::sandbox::Sandbox;
use testkit::{FixClient, program, wait_until};

const MANUAL: &str = "--clock manual";

fn disk_bytes(path: &Path) -> u64 {
    let inside = std::fs::read_dir(path).into_iter().flatten().flatten();
    path.metadata().map_or(0, |it| it.blocks() * 512)
        + inside.map(|entry| disk_bytes(&entry.path())).sum::<u64>()
}

#[test]
fn sandboxes_are_small_share_nothing_and_leave_nothing() {
    let mut sandboxes = [Sandbox::start(""), Sandbox::start("")];
    for pointer in ["/fix", "/sbe", "/control", "/feed/a", "/feed/snapshot", "/data"] {
        assert_ne!(sandboxes[0].address(pointer), sandboxes[1].address(pointer));
    }
    let directories = sandboxes.each_ref().map(|it| PathBuf::from(it.address("/data")));
    let directories = directories.map(|data| data.parent().unwrap().to_owned());
    assert!((1..16 << 20).contains(&disk_bytes(&directories[0])));
    sandboxes[0].control("stop");
    assert!(sandboxes[0].process.wait().unwrap().success() && !directories[0].exists());
    sandboxes[1].process.kill().unwrap();
    wait_until("the venue of a killed driver cleans up", || !directories[1].exists());
}

#[test]
#[ignore = "full tier: a long load"]
fn a_new_log_is_small_and_grows_without_losing_an_order() {
    // The smallest segment that a new log does not allocate whole.
    const SEGMENT_BYTES: u64 = 16 << 20;
    for durability in ["disk", "process"] {
        let setup = Setup::on(URING).set("host.segment_kib", SEGMENT_BYTES >> 10);
        let mut venue = setup.set("host.durability", durability).start();
        let journal = venue.data().join("journal");
        assert!(disk_bytes(&journal) < 9 << 20, "{}", disk_bytes(&journal));
        let mut client = venue.log_on("CLIENT1");
        client.order("first", "1", "1", "1");
        client.expect("35=8 150=0");
        // A restart while it is small must not overwrite what is there.
        venue.kill_9();
        venue.launch();
        assert!(disk_bytes(&journal) < 9 << 20, "{}", disk_bytes(&journal));
        let mut client = venue.reconnect(&client);
        // Every round trip takes at least a sector, so this passes the part that was allocated.
        // A young log is allocated up to eight times its length, which then covers three segments.
        for n in 0..(9 << 20) / 512 {
            client.send("1", &format!("112={n}|"));
            client.expect_skipping(&format!("35=0 112={n}"));
        }
        wait_until("the next segments exist", || disk_bytes(&journal) >= 3 * SEGMENT_BYTES);
        venue.kill_9();
        venue.launch();
        let mut client = venue.reconnect(&client);
        client.send("F", "11=cancel|41=first|55=ACME|54=1|60=NOW|");
        client.expect_skipping("35=8 150=4");
    }
}

#[test]
fn a_preallocated_log_grows_without_an_order() {
    let setup = Setup::on(URING).remove("host.segment_kib");
    let venue = setup.set("host.preallocate_log", true).start();
    let journal = venue.data().join("journal");
    wait_until("the next segments exist", || disk_bytes(&journal) >= 3 * (64 << 20));
}

#[test]
fn a_reset_gives_a_new_venue_on_the_same_ports() {
    let sandbox = Sandbox::start(MANUAL);
    let before = sandbox.control("status");
    // During a reset, any socket on the host could get a port of the kernel's ephemeral range.
    let replay: std::net::SocketAddr = sandbox.address("/feed/replay").parse().unwrap();
    assert!(replay.port() < 32_768, "{replay}");
    let trade = |client: &mut FixClient| {
        client.order("same", "1", "3", "101");
        [client.expect("150=0").0, client.expect("150=F").0]
    };
    let mut client = sandbox.log_on("ANYONE");
    let first = trade(&mut client);
    sandbox.control("advance 1h");
    sandbox.control("gap 5");
    sandbox.control("reset");
    client.read_until_end();
    assert_eq!(sandbox.control("status"), before);
    assert_eq!(trade(&mut sandbox.log_on("ANYONE")), first);
}

#[test]
fn the_venue_of_a_sandbox_rejects_the_data_of_a_real_one() {
    let mut venue = Setup::on(URING).start();
    venue.kill_9();
    let data = venue.data().display().to_string();
    let config = Config::demo().set("host.data", &data).to_string();
    let clock = serde_json::json!({"time_ns": u64::MAX / 4});
    let start = serde_json::json!({"config": config, "clock": clock, "directory": data});
    let mut command = Command::new(program());
    command.arg("sandbox-venue").stdin(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().unwrap();
    writeln!(child.stdin.take().unwrap(), "{start}").unwrap();
    let output = child.wait_with_output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("in a new data directory"));
    assert!(!output.status.success() && venue.data().join("journal").exists());
}

#[test]
fn a_mistake_in_a_control_is_an_error_with_its_cause() {
    let sandbox = Sandbox::start(MANUAL);
    let fails = |command_line: &str, cause: &str| {
        let error = sandbox.try_control(command_line).expect_err(command_line);
        assert!(error.contains(cause), "{command_line}: {error}");
    };
    fails("gap", "there is no session yet");
    let mut client = sandbox.log_on("ONE");
    fails("fill 1", "ONE has no open order");
    fails("bust", "no such trade of the session");
    for name in ["a", "b"] {
        client.order(name, "1", "10", "90");
    }
    sandbox.control("member TWO");
    for (command_line, cause) in [
        ("gap", "name the session: ONE, TWO"),
        ("gap --session THREE", "there is no session `THREE`"),
        ("disconnect --session TWO", "TWO is not connected"),
        ("fill 1 --session ONE", "name one of the open orders"),
        ("fill 11 --session ONE --order a", "up to the open 10"),
        ("fill 0.5 --session ONE --order a", "a multiple of 1"),
        ("member TWO --protocol sbe", "in use over another protocol"),
        ("member KEY --protocol web", "--web"),
        ("halt NOPE", "there is no instrument `NOPE`"),
        ("price NOPE 0", "must be above 0"),
        ("price ACME 0", "has prices from 0.01"),
        ("market ACME --volatility 1000", "from 0 to 100"),
        ("advance 2020-01-01T00:00:00Z", "cannot go back"),
        ("bust 999999", "there is no trade 999999"),
    ] {
        fails(command_line, cause);
    }
}
