//! Three hosts in namespaces of their own, connected by a bridge. The leader is cut off from the
//! others, in one direction or both, but not from its client: it must answer nothing, and another
//! host goes on. Lines A and B of the feed leave different hosts and have the same packets.

use crate::namespaces::{Process, alone, directory, must, run};
use std::fs::File;
use std::io::{Read, Write};
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

const NAMES: [&str; 3] = ["a", "b", "c"];

/// Dropping this removes the namespaces.
struct Bridge {
    hosts: [String; 3],
    hub: String,
}

impl Bridge {
    /// Hosts 10.78.0.1 to 3; clients are at 10.78.0.100.
    fn new() -> Result<Self, String> {
        let pid = std::process::id();
        let bridge = Self { hosts: NAMES.map(|n| format!("pc{n}{pid}")), hub: format!("pch{pid}") };
        let hub = &bridge.hub;
        must("nft --version")?;
        must("python3 --version")?;
        must(&format!("ip netns add {hub}"))?;
        must(&format!("ip -n {hub} link add br0 type bridge"))?;
        must(&format!("ip -n {hub} addr add 10.78.0.100/24 dev br0"))?;
        must(&format!("ip -n {hub} link set br0 up"))?;
        for (n, host) in bridge.hosts.iter().enumerate() {
            must(&format!("ip netns add {host}"))?;
            must(&format!("ip link add v{n} netns {hub} type veth peer name v0 netns {host}"))?;
            must(&format!("ip -n {hub} link set v{n} master br0"))?;
            must(&format!("ip -n {hub} link set v{n} up"))?;
            must(&format!("ip -n {host} addr add 10.78.0.{}/24 dev v0", n + 1))?;
            must(&format!("ip -n {host} link set v0 up"))?;
            must(&format!("ip -n {host} link set lo up"))?;
        }
        Ok(bridge)
    }

    fn command(namespace: &str, program: &str) -> Command {
        let mut command = Command::new("ip");
        command.args(["netns", "exec", namespace, program]);
        command
    }

    /// Drops what host `n` gets from the other hosts, or sends to them.
    fn cut(&self, n: usize, to: bool, from: bool) {
        let chain = |hook: &str, field: &str| {
            format!(
                " chain {hook} {{\n  type filter hook {hook} priority 0;\n  ip {field} \
                 10.78.0.1-10.78.0.3 ip {field} != 10.78.0.{} drop\n }}\n",
                n + 1
            )
        };
        let mut rules = String::from("flush ruleset\ntable ip t {\n");
        rules += &if to { chain("output", "daddr") } else { String::new() };
        rules += &if from { chain("input", "saddr") } else { String::new() };
        rules += "}\n";
        let mut nft = Self::command(&self.hosts[n], "nft");
        let mut nft = nft.args(["-f", "-"]).stdin(Stdio::piped()).spawn().unwrap();
        nft.stdin.take().unwrap().write_all(rules.as_bytes()).unwrap();
        assert!(nft.wait().unwrap().success());
    }
}

impl Drop for Bridge {
    fn drop(&mut self) {
        for name in self.hosts.iter().chain([&self.hub]) {
            let _ = run(&format!("ip netns del {name}"));
        }
    }
}

struct Hosts<'a> {
    bridge: &'a Bridge,
    directory: PathBuf,
    processes: Vec<Process>,
}

impl<'a> Hosts<'a> {
    fn start(bridge: &'a Bridge) -> Self {
        let mut hosts = Self { bridge, directory: directory('c'), processes: Vec::new() };
        for (n, name) in NAMES.iter().enumerate() {
            let own = format!("10.78.0.{}", n + 1);
            let config = gateway::server::config::DEMO
                .replace("127.0.0.1:900", &format!("{own}:900"))
                .replace("interface = \"127.0.0.1\"", &format!("interface = \"{own}\""))
                .replace("ttl = 0 ", "ttl = 1 ")
                .replace("orders_max = 262144", "orders_max = 20000")
                .replace("disk_reserve_mib = 256", "disk_reserve_mib = 64")
                .replace("durability = \"disk\"", "durability = \"process\"");
            let cluster = format!(
                "\n[log_stream]\nlisten = \"{own}:9005\"\nkey = \"text:the key of the tests\"\n[cluster]\n\
                 name = \"{name}\"\nhosts = {{ a = \"10.78.0.1:9005\", b = \"10.78.0.2:9005\", c = \
                 \"10.78.0.3:9005\" }}\nelection_ms = 200\n"
            );
            std::fs::write(hosts.directory.join(format!("{name}.toml")), config + &cluster)
                .unwrap();
            // A disk of its own, small enough to fill.
            let data = hosts.data(n);
            std::fs::create_dir(&data).unwrap();
            must(&format!("mount -t tmpfs -o size=900m tmpfs {}", data.display())).unwrap();
            let process =
                hosts.serve(n, if n == 0 { "--first-host" } else { "" }, "the first boot");
            hosts.processes.push(process);
        }
        hosts
    }

    fn data(&self, n: usize) -> PathBuf {
        self.directory.join(NAMES[n])
    }

    /// Fills the disk of host `n` until less than its reserve is left, waits for another leader, and
    /// makes room again.
    fn fill_disk(&self, n: usize) {
        let disk = rustix::fs::statvfs(self.data(n)).unwrap();
        let bytes = disk.f_bavail * disk.f_frsize - (32 << 20);
        let filler = self.data(n).join("filler");
        must(&format!("fallocate -l {bytes} {}", filler.display())).unwrap();
        let deadline = Instant::now() + Duration::from_secs(30);
        while self.whole() == n {
            assert!(Instant::now() < deadline, "a host with a full disk leads");
        }
        std::fs::remove_file(filler).unwrap();
    }

    /// Starts host `n` on a machine that has been up since `boot`.
    fn serve(&self, n: usize, words: &str, boot: &str) -> Process {
        let path = |kind: &str| self.directory.join(NAMES[n]).with_extension(kind);
        std::fs::write(path("boot"), boot).unwrap();
        let log = File::options().create(true).append(true).open(path("log")).unwrap();
        let script = format!(
            "mount --bind {} /proc/sys/kernel/random/boot_id && exec {} serve {} --data {} {words}",
            path("boot").display(),
            env!("CARGO_BIN_EXE_portcullis"),
            path("toml").display(),
            path("").display(),
        );
        let mut shell = Bridge::command(&self.bridge.hosts[n], "sh");
        shell.args(["-c", &script]).stdout(log.try_clone().unwrap()).stderr(log);
        Process(shell.spawn().unwrap())
    }

    /// The machine of host `n` loses power and starts again.
    fn lose_power(&mut self, n: usize) {
        let _ = self.processes[n].0.kill();
        let _ = self.processes[n].0.wait();
        self.processes[n] = self.serve(n, "", "the second boot");
    }

    /// The cluster as host `n` sees it.
    fn status(&self, n: usize) -> serde_json::Value {
        self.operate(n, &["cluster"])["cluster"].take()
    }

    /// The answer of host `n` to an operator.
    fn operate(&self, n: usize, words: &[&str]) -> serde_json::Value {
        let mut operate = Command::new(env!("CARGO_BIN_EXE_portcullis"));
        operate.args(["operate", "--json", "--data"]).arg(self.directory.join(NAMES[n]));
        serde_json::from_slice(&operate.args(words).output().unwrap().stdout).unwrap_or_default()
    }

    /// Waits until all hosts follow one leader and are current; returns it.
    fn whole(&self) -> usize {
        let deadline = Instant::now() + Duration::from_secs(60);
        loop {
            let leads = (0..3).find(|n| self.status(*n)["leader"] == NAMES[*n]);
            let is_whole = |leader: &usize| {
                let hosts = self.status(*leader)["hosts"].as_array().cloned().unwrap_or_default();
                let current = |host: &serde_json::Value| {
                    host["part"] == "voter"
                        && host["batchesBehind"].as_u64().is_some_and(|n| n < 20)
                };
                let all_follow = (0..3).all(|n| self.status(n)["leader"] == NAMES[*leader]);
                hosts.len() == 3 && hosts.iter().all(current) && all_follow
            };
            if let Some(leader) = leads.filter(is_whole) {
                return leader;
            }
            assert!(Instant::now() < deadline, "the hosts do not agree: {:?}", self.status(0));
            std::thread::sleep(Duration::from_millis(50));
        }
    }
}

impl Drop for Hosts<'_> {
    fn drop(&mut self) {
        self.processes.clear();
        for n in 0..3 {
            let _ = run(&format!("umount -l {}", self.data(n).display()));
        }
    }
}

/// Both lines have the same packets, line A from the leader, line B from another host.
fn lines_leave_two_hosts(hosts: &Hosts<'_>, leader: usize) {
    let lines = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/process/namespaces/lines.py");
    let listener = Bridge::command(&hosts.bridge.hub, "python3")
        .args([lines, "10.78.0.100", "2"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let begun = Instant::now();
    while begun.elapsed() < Duration::from_secs(2) {
        for phase in ["halted", "continuous"] {
            hosts.operate(leader, &["phase", "ETH-USD", phase]);
        }
    }
    let listened = listener.wait_with_output().unwrap();
    let seen: serde_json::Value = serde_json::from_slice(&listened.stdout).unwrap_or_default();
    println!("{seen}");
    let leader = format!("10.78.0.{}", leader + 1);
    assert_eq!(seen["a"], serde_json::json!([leader]), "{seen}");
    assert!(seen["b"].as_array().is_some_and(|b| b.len() == 1 && b[0] != leader), "{seen}");
    assert!(seen["same"] == true && seen["packets"].as_u64() > Some(10), "{seen}");
}

#[test]
#[ignore = "full tier: root, network namespaces"]
fn a_leader_that_is_cut_off_answers_nothing_and_another_one_goes_on() {
    let _alone = alone();
    let bridge = match Bridge::new() {
        Ok(bridge) => bridge,
        Err(why) => return testkit::tier::skip_for_error(&why),
    };
    let mut hosts = Hosts::start(&bridge);
    let example = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/examples/keep_trading.py");
    hosts.whole();
    let mut client = Bridge::command(&bridge.hub, "python3");
    client.args([example, "10.78.0.1:9001", "10.78.0.2:9001", "10.78.0.3:9001"]);
    let mut client = Process(client.stdout(Stdio::piped()).spawn().unwrap());
    for (to, from) in [(true, true), (true, false), (false, true)] {
        std::thread::sleep(Duration::from_millis(500));
        let leader = hosts.whole();
        if to && from {
            lines_leave_two_hosts(&hosts, leader);
        }
        bridge.cut(leader, to, from);
        std::thread::sleep(Duration::from_millis(1500));
        let others = (0..3).filter(|n| *n != leader);
        let leads: Vec<_> = others.map(|n| hosts.status(n)["leader"].clone()).collect();
        assert!(
            leads.iter().all(|l| !l.is_null() && *l != NAMES[leader]),
            "{to} {from}: {leads:?}"
        );
        bridge.cut(leader, false, false);
        hosts.whole();
    }
    hosts.fill_disk(hosts.whole());
    let leader = hosts.whole();
    hosts.lose_power(leader);
    std::thread::sleep(Duration::from_millis(1500));
    lines_leave_two_hosts(&hosts, hosts.whole());
    let log = std::fs::read_to_string(hosts.directory.join(NAMES[leader]).with_extension("log"));
    assert!(log.unwrap().contains("has lost power"), "it takes part as another host");
    // `ip netns exec` has become the program.
    assert!(run(&format!("kill -TERM {}", client.0.id())).unwrap().status.success());
    let mut text = String::new();
    client.0.stdout.take().unwrap().read_to_string(&mut text).unwrap();
    println!("{text}");
    assert!(text.contains("all answered"), "{text}");
    assert!(text.matches("is logged on at").count() > 3, "it has changed the host: {text}");
}
