//! Three hosts in namespaces of their own, connected by a bridge. The leader is cut off from the
//! others, in one direction or both, but not from its client: it must answer nothing, and another
//! host goes on. Lines A and B of the feed leave different hosts and have the same packets.

use crate::kill::venue::small;
use crate::namespaces::{alone, move_to, must, run};
use std::io::{Read, Write};
use std::process::{Command, Stdio};
use std::time::Duration;
use testkit::rig::{Cluster, OwnedChild, URING};
use testkit::{program, wait_until};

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
    cluster: Cluster,
}

impl<'a> Hosts<'a> {
    fn start(bridge: &'a Bridge) -> Self {
        let setup = small(URING).set("host.disk_reserve_mib", 64).set("cluster.election_ms", 500);
        let mut hosts = Self { bridge, cluster: Cluster::new(setup) };
        for n in 0..NAMES.len() {
            let own = format!("10.78.0.{}", n + 1);
            hosts.cluster.move_host(n, &format!("{own}:9005"));
            hosts.cluster.hosts[n].configure(|config| move_to(&own, config).with_own_passwords());
            // A disk of its own, small enough to fill.
            let data = hosts.cluster.hosts[n].data();
            std::fs::create_dir(&data).unwrap();
            must(&format!("mount -t tmpfs -o size=900m tmpfs {}", data.display())).unwrap();
        }
        (0..NAMES.len()).for_each(|n| hosts.serve(n, "the first boot"));
        hosts
    }

    /// Fills the disk of host `n` until less than its reserve is left, waits for another leader, and
    /// makes room again.
    fn fill_disk(&mut self, n: usize) {
        let data = self.cluster.hosts[n].data();
        let disk = rustix::fs::statvfs(&data).unwrap();
        let bytes = disk.f_bavail * disk.f_frsize - (32 << 20);
        must(&format!("fallocate -l {bytes} {}/filler", data.display())).unwrap();
        wait_until("another host leads", || self.cluster.await_redundancy() != n);
        std::fs::remove_file(data.join("filler")).unwrap();
    }

    /// Starts host `n` on a machine that has been up since `boot`.
    fn serve(&mut self, n: usize, boot: &str) {
        let host = &mut self.cluster.hosts[n];
        std::fs::write(host.directory().join("boot"), boot).unwrap();
        let script = "mount --bind boot /proc/sys/kernel/random/boot_id && \
                      exec \"$0\" serve venue.toml --data data --first-host";
        let mut shell = Bridge::command(&self.bridge.hosts[n], "sh");
        shell.args(["-c", script]).arg(program()).current_dir(host.directory());
        host.spawn_command(&mut shell);
    }
}

impl Drop for Hosts<'_> {
    fn drop(&mut self) {
        for host in &mut self.cluster.hosts {
            if host.is_running() {
                host.kill_9();
            }
            let _ = run(&format!("umount -l {}", host.data().display()));
        }
    }
}

/// Both lines have the same packets, line A from the leader, line B from another host.
fn lines_leave_two_hosts(hosts: &Hosts<'_>, leader: usize) {
    let lines = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/process/namespaces/lines.py");
    let mut listener = Bridge::command(&hosts.bridge.hub, "python3")
        .args([lines, "10.78.0.100", "2"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    while listener.try_wait().unwrap().is_none() {
        for phase in ["halted", "continuous"] {
            hosts.cluster.hosts[leader].operate(&format!("phase ETH-USD {phase}"));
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
    hosts.cluster.await_redundancy();
    let mut client = Bridge::command(&bridge.hub, "python3");
    client.args([example, "10.78.0.1:9001", "10.78.0.2:9001", "10.78.0.3:9001"]);
    client.env("SESSION_SECRET", "own-client2");
    let mut client = OwnedChild(client.stdout(Stdio::piped()).spawn().unwrap());
    for (to, from) in [(true, true), (true, false), (false, true)] {
        std::thread::sleep(Duration::from_millis(500));
        let leader = hosts.cluster.await_redundancy();
        if to && from {
            lines_leave_two_hosts(&hosts, leader);
        }
        bridge.cut(leader, to, from);
        for other in (0..3).filter(|n| *n != leader) {
            wait_until("the others have a new leader", || {
                let seen = &hosts.cluster.hosts[other].operate("cluster")["cluster"]["leader"];
                !seen.is_null() && seen != NAMES[leader]
            });
        }
        bridge.cut(leader, false, false);
        hosts.cluster.await_redundancy();
    }
    let leader = hosts.cluster.await_redundancy();
    hosts.fill_disk(leader);
    let leader = hosts.cluster.await_redundancy();
    hosts.cluster.hosts[leader].kill_9();
    hosts.serve(leader, "the second boot");
    hosts.cluster.hosts[leader].await_log("has lost power");
    let leader = hosts.cluster.await_redundancy();
    lines_leave_two_hosts(&hosts, leader);
    // `ip netns exec` has become the program.
    assert!(run(&format!("kill -TERM {}", client.0.id())).unwrap().status.success());
    let mut text = String::new();
    client.0.stdout.take().unwrap().read_to_string(&mut text).unwrap();
    println!("{text}");
    assert!(text.contains("all answered"), "{text}");
    assert!(text.matches("is logged on at").count() > 3, "it has changed the host: {text}");
}
