//! A venue of two partitions from one file: real processes under their supervisor.

use serde_json::json;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use testkit::rig::{MIO, Setup, command};
use testkit::{FixClient, Listener, Venue, free_address, program, wait_until};

/// The second partition, which has ACME.
struct Second {
    address: String,
    /// Lines A and B, and the snapshots.
    groups: [String; 3],
    replay: String,
    /// Reserves the groups.
    _owner: Venue,
}

/// A venue that has not started, and the FIX address of its first partition.
fn prepare() -> (Venue, String, Second) {
    prepare_from(Setup::on(MIO))
}

fn prepare_from(setup: Setup) -> (Venue, String, Second) {
    let (first, address, _owner) =
        (free_address().to_string(), free_address().to_string(), Setup::on(MIO).prepare());
    let groups = [0, 1, 2].map(|line| _owner.group(line).to_string());
    let setup = setup.set("fix.listen", &first).set("feed.snapshot_ms", 50);
    let setup = setup.set("log_stream.listen", free_address()).set("session[CLIENT1].direct", true);
    let venue = setup.prepare();
    let [a, b, snapshot] = &groups;
    let mut file: toml::Table =
        std::fs::read_to_string(venue.config_file()).unwrap().parse().unwrap();
    file["instrument"][2].as_table_mut().unwrap().insert("partition".into(), 2.into());
    let replay = free_address().to_string();
    let second = format!(
        "number = 2\nfix.listen = '{address}'\nlog_stream.listen = '127.0.0.1:0'\nfeed = {{ a = '{a}', b = '{b}', snapshot = '{snapshot}', replay = '{replay}' }}"
    );
    std::fs::write(venue.config_file(), format!("{file}\n[[partition]]\n{second}\n")).unwrap();
    (venue, first, Second { address, groups, replay, _owner })
}

/// The process id of each running partition, in the order of their start.
fn children(venue: &Venue) -> Vec<u32> {
    let is_child = |pid: &u32| {
        let status = std::fs::read_to_string(format!("/proc/{pid}/status")).unwrap_or_default();
        status.contains(&format!("\nPPid:\t{}\n", venue.pid()))
    };
    let pids = std::fs::read_dir("/proc")
        .unwrap()
        .filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok());
    pids.filter(is_child).collect()
}

fn is_running(pid: u32) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/status"))
        .is_ok_and(|status| !status.contains("State:\tZ"))
}

fn is_partition(pid: u32, number: u32) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/cmdline"))
        .unwrap()
        .contains(&format!("--only={number}\0"))
}

fn log_on(address: &str) -> FixClient {
    let mut client = FixClient::connect(address, "CLIENT1");
    client.log_on_with("141=Y|");
    client
}

fn bid(client: &mut FixClient, name: &str, symbol: &str, expected: &str) {
    client.send("D", &format!("11={name}|55={symbol}|54=1|60=NOW|38=1|40=2|44=10|59=1|"));
    client.expect(&format!("35=8 11={name} {expected}"));
}

#[test]
fn each_partition_trades_its_instruments_and_comes_back_alone() {
    let (mut venue, first, second) = prepare();
    assert!(venue.run("check venue.toml").status.success());
    venue.launch();
    assert_eq!(venue.operate_ok("show links")["rows"][0]["up"], true);
    let [a, b, snapshot] = &second.groups;
    let mut feed = Listener::start(command(program()).args([
        "listen",
        "--json",
        "--print",
        "--a",
        a,
        "--b",
        b,
        "--snapshot",
        snapshot,
    ]));
    feed.wait_until_live("ACME");
    let (mut one, mut two) = (log_on(&first), log_on(&second.address));
    bid(&mut one, "a", "BTC-USD", "150=0");
    one.send("D", "11=b|55=ACME|54=1|60=NOW|38=1|40=2|44=10|");
    one.expect("35=j 379=b 380=2");
    for (kind, fields) in [
        ("S", "117=id|55=ACME|132=1|134=1|"),
        ("i", "117=id|296=1|302=s|304=1|295=1|299=e|55=ACME|132=1|134=1|"),
        ("E", "66=id|394=3|68=1|73=1|11=l|67=1|55=ACME|54=1|38=1|40=2|44=10|"),
        ("H", "11=id|55=ACME|54=1|"),
        ("x", "320=id|559=0|55=ACME|"),
        ("c", "320=id|321=0|55=ACME|"),
        ("e", "324=id|55=ACME|263=0|"),
        ("g", "335=id|336=ACME|263=0|"),
    ] {
        one.send(kind, fields);
        one.expect(&format!("35=j 372={kind} 379=id 380=2"));
    }
    let response = venue.operate("--partition 2 disconnect CLIENT2");
    assert!(
        response["ok"] == false && response.to_string().contains("--partition 1"),
        "{response}"
    );
    bid(
        &mut two,
        "c",
        "ACME",
        &format!("150=0 37={} 17={}", 1_u64 << 32 | 1 << 28, (1_u64 << 49) + 1),
    );
    feed.wait_for("the order", |line| line["type"] == "OrderAdd");
    let tcp = ["listen", "--json", "--print", "--tcp", "--replay", &second.replay];
    Listener::start(command(program()).args(tcp))
        .wait_for("the order over TCP", |line| line["type"] == "OrderAdd");
    let mut all = Listener::start(
        command(program())
            .args(["listen", "--json", "--orders", "--config"])
            .arg(venue.config_file()),
    );
    ["BTC-USD", "ACME"].into_iter().for_each(|symbol| all.wait_until_live(symbol));
    assert!(all.has(|line| line["symbol"] == "ACME" && line["partition"] == 2));
    let orders = all.finish().into_iter().filter(|line| line["type"] == "order");
    assert_eq!(Vec::from_iter(orders.map(|line| line["symbol"].clone())), ["BTC-USD", "ACME"]);
    assert!(!feed.has(|line| line["symbol"] == "BTC-USD"));
    let balances = |partition| {
        venue.operate_ok(&format!("--partition {partition} show balances 1/CLIENT1"))["rows"]
            .to_string()
    };
    assert!(balances(1).contains("100000000") && !balances(2).contains("100000000"));

    let pid = children(&venue).into_iter().find(|pid| is_partition(*pid, 2)).unwrap();
    let pid = rustix::process::Pid::from_raw(pid as i32).unwrap();
    rustix::process::kill_process(pid, rustix::process::Signal::KILL).unwrap();
    two.read_until_end();
    bid(&mut one, "d", "BTC-USD", "150=0");
    wait_until("partition 2 is back", || {
        venue.operate("--partition 2 phase ACME continuous")["ok"] == true
    });
    assert_eq!(venue.operate_ok("--partition 2 cancel everyone")["affected"], json!(1));
    venue.operate_ok("add-instruments");
    drop(one);
    venue.stop();
    assert!(Path::new(&venue.data()).join("partition-2/journal").is_dir());
    let key = venue.data().join("log-stream.key").metadata().unwrap();
    assert_eq!(key.permissions().mode() & 0o777, 0o600);
    let is_link_up = |line: &str| line.starts_with("partition 1: ") && line.ends_with("2: up");
    assert!(venue.stderr().lines().any(is_link_up), "{}", venue.stderr());
}

#[test]
fn no_partition_outlives_its_supervisor() {
    let (mut venue, _, _second) = prepare();
    venue.launch();
    let partitions = children(&venue);
    assert_eq!(partitions.len(), 2);
    venue.kill_9();
    venue.launch(); // It waits for their locks.
    wait_until("both have stopped", || !partitions.iter().any(|pid| is_running(*pid)));
    venue.stop();
}

#[test]
fn no_further_partition_begins_its_log_before_the_first_has_started() {
    let (mut venue, first, _second) = prepare();
    let _taken = std::net::TcpListener::bind(&first).unwrap();
    venue.spawn();
    assert_eq!(venue.wait_for_exit(), Some(1));
    assert!(venue.stderr().contains("portcullis: partition 1: "), "{}", venue.stderr());
    assert!(!venue.data().join("partition-2").exists());
}

#[test]
fn a_partition_that_cannot_start_stops_the_venue() {
    let (mut venue, _, second) = prepare();
    let _taken = std::net::TcpListener::bind(&second.address).unwrap();
    venue.spawn();
    assert!(!venue.await_ready());
    assert_eq!(venue.wait_for_exit(), Some(1));
    assert!(venue.stderr().contains("partition 2 did not start"), "{}", venue.stderr());
}

#[test]
fn check_and_serve_agree_that_partitions_do_not_fit() {
    if !sys::threads::cpu::isolated_cores().unwrap().is_empty() {
        return testkit::tier::skip_for_kernel("the plan would use the isolated cores");
    }
    let (venue, ..) = prepare();
    let file = std::fs::read_to_string(venue.config_file()).unwrap();
    let file = file.replacen("[host]\n", "[host]\ndedicated = true\n", 1);
    std::fs::write(venue.config_file(), file).unwrap();
    // The programs inherit this mask.
    sys::threads::cpu::pin(sys::threads::cpu::allowed_cores().unwrap()[0]).unwrap();
    for command in ["check", "serve"] {
        let output = venue.run(&format!("{command} venue.toml"));
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(text.contains("the threads of 2 partitions need"), "{command}: {text}");
        assert!(text.contains("run fewer partitions on this host"), "{command}: {text}");
    }
    sys::threads::cpu::unpin();
}

#[test]
fn a_separate_partition_starts_also_if_the_common_plan_does_not_fit() {
    if sys::threads::cpu::allowed_cores().unwrap().len() < 2 {
        return testkit::tier::skip("pinning needs two cores");
    }
    let setup = Setup::on(MIO).set("host.dedicated", true).options("--only 1");
    let (mut venue, first, _) = prepare_from(setup);
    venue.spawn();
    assert!(venue.await_ready(), "{}", venue.stderr());
    log_on(&first).expect_silence();
    if std::fs::read_to_string("/sys/devices/system/cpu/online").unwrap() == "0-1\n" {
        assert!(venue.stderr().contains("plans for itself alone"), "{}", venue.stderr());
    }
}
