//! The same clients and checks with three hosts: the leader is killed or stopped for a while, and
//! another one goes on.

use crate::kill::client::Client;
use crate::kill::listener::Listener;
use crate::kill::{CLIENTS, Seen, checks, history, setting, story};
use crate::tools::truncate;
use engine::log::simulated::Dice;
use history::History;
use std::cell::RefCell;
use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use testkit::{FixClient, PATIENCE, Venue, free_address, program, wait_until};

const HOSTS: usize = 3;
const NAMES: [&str; HOSTS] = ["a", "b", "c"];

#[test]
fn nobody_outside_notices_more_than_a_lost_connection_when_a_leader_goes() {
    let (first, runs) = (setting("KILL_SEED", 1), setting("KILL_RUNS", testkit::tier::cases(4)));
    let mut all = Seen::default();
    for seed in first..first + runs {
        println!("KILL_SEED={seed} KILL_RUNS=1 … nobody_outside_notices");
        let mut cluster = Cluster::new(seed);
        all.add(&cluster.play(setting("KILL_KILLS", 4)));
    }
    println!("all: {all:?}");
    assert!(runs < 4 || all.fills > 0 && all.asked > 0 && all.known > 0, "{all:?}");
}

/// The others get the log up to the batch from which they can count, although the snapshots are
/// older than the cluster.
#[test]
fn a_cluster_begins_with_the_data_of_a_single_host() {
    let mut single = Venue::new("single", &["--durability", "process"], |config| {
        config.replace("snapshot_commands = 1000000", "snapshot_commands = 50")
    });
    single.launch();
    let mut client = single.log_on("CLIENT1");
    for n in 0..120 {
        client.order(&format!("single{n}"), "1", "1", "5");
        client.expect_skipping(&format!("35=8 11=single{n}"));
    }
    single.signal("TERM");
    assert_eq!(single.wait_for_exit(), Some(0));
    assert!(single.data().join("snapshots").exists());

    let mut cluster = Cluster::new(0);
    for host in &cluster.hosts {
        host.reconfigure(|config| config.replace("election_ms = 300", "election_ms = 3000"));
    }
    std::fs::rename(single.data(), cluster.hosts[0].data()).unwrap();
    cluster.start_all();
    let mut next_out = client.next_out;
    for gone in [None, Some(0)] {
        let leader = cluster.leader(gone);
        let mut client = FixClient::connect(&cluster.addresses[leader], "CLIENT1");
        client.next_out = next_out;
        client.log_on_after_gap();
        client.order(&format!("cluster{leader}"), "1", "1", "5");
        client.expect_skipping(&format!("35=8 11=cluster{leader}"));
        next_out = client.next_out;
        if gone.is_none() {
            assert_eq!(leader, 0, "the others have begun empty");
            wait_until("all hosts count", || cluster.is_whole(leader));
            wait_until("the metrics say so", || {
                let told = |host: usize, line: &str| {
                    get(&cluster.ready[host], "/metrics").lines().any(|l| l.starts_with(line))
                };
                told(0, "portcullis_cluster_leads 1")
                    && told(0, "portcullis_cluster_behind_batches{host=\"c\"} ")
                    && told(1, "portcullis_cluster_leads 0")
                    && told(1, "portcullis_cluster_has_leader 1")
            });
            cluster.hosts[leader].kill_9();
            cluster.runs[leader] = false;
        }
    }
}

/// The request for a vote is the first message between two followers. A host that is elected without
/// it needs another term.
#[test]
fn a_hand_over_elects_the_named_host_in_one_election() {
    let mut cluster = Cluster::new(1);
    for host in &cluster.hosts {
        // No election timeout may expire on a busy machine.
        host.reconfigure(|config| config.replace("election_ms = 300", "election_ms = 3000"));
    }
    cluster.start_all();
    let mut leader = cluster.leader(None);
    for successor in [1, 2] {
        wait_until("all hosts are voters", || cluster.is_whole(leader));
        // Followers connect to each other once they have applied the membership.
        std::thread::sleep(Duration::from_secs(2));
        let term = cluster.operate(leader, &["cluster"])["cluster"]["term"].as_u64().unwrap();
        cluster.operate(leader, &["cluster", "hand-over", NAMES[successor]]);
        leader = cluster.leader(Some(leader));
        assert_eq!(leader, successor);
        wait_until("all hosts are back", || cluster.is_whole(leader));
        assert_eq!(cluster.operate(leader, &["cluster"])["cluster"]["term"], term + 1);
    }
}

#[test]
fn a_cluster_is_rebuilt_from_one_truncated_host() {
    let mut cluster = Cluster::new(1);
    for host in &cluster.hosts {
        host.reconfigure(|config| config.replace("commands = 500", "commands = 20"));
    }
    cluster.start_all();
    let leader = cluster.leader(None);
    wait_until("all hosts are voters", || cluster.is_whole(leader));
    let mut client = FixClient::connect(&cluster.addresses[leader], "CLIENT1");
    client.log_on();
    truncate::rest_orders(&mut client, "kept", 30);
    let end = |host: &Venue| crate::log_stream::copy::end_of_log(&host.data());
    wait_until("all logs are equal", || {
        cluster.hosts.iter().all(|h| end(h) == end(&cluster.hosts[leader]))
    });
    [1, 2, 0].into_iter().for_each(|n| cluster.hosts[(leader + n) % HOSTS].kill_9());
    let poison: Vec<u64> = cluster.hosts.iter().map(truncate::append_poison).collect();
    for (host, seq) in cluster.hosts.iter().zip(&poison) {
        truncate::assert_has(&host.start_another(), &format!("batch at sequence {seq}."));
    }

    let (_, checksum) = truncate::preview(&cluster.hosts[0].data(), poison[0]);
    let done = truncate::run(&cluster.hosts[0].data(), poison[0], &["--confirm", &checksum]);
    truncate::assert_has(&done.unwrap(), "--first-host");
    cluster.hosts[0].launch();
    cluster.runs = [true, false, false];
    for host in &cluster.hosts[1..] {
        truncate::assert_has(&host.start_another(), "host a has truncated the log");
        std::fs::rename(host.data(), host.directory().join("old")).unwrap();
    }
    cluster.start_all();
    wait_until("all hosts are voters again", || cluster.is_whole(0));
    let epoch = |n: usize| truncate::epoch(&cluster.hosts[n]);
    assert_eq!([epoch(1), epoch(2)], [epoch(0); 2]);

    cluster.hosts[0].kill_9();
    cluster.runs[0] = false;
    let leader = cluster.leader(None);
    let mut client = FixClient::connect(&cluster.addresses[leader], "CLIENT1");
    client.log_on_with("141=Y|");
    truncate::rest_orders(&mut client, "new", 1);
    wait_until("the orders are listed", || {
        cluster.operate(leader, &["show", "orders"])["rows"].as_array().map(Vec::len) == Some(31)
    });
    // The new members refuse the old directories, too.
    let second = &mut cluster.hosts[1];
    second.kill_9();
    std::fs::remove_dir_all(second.data()).unwrap();
    std::fs::rename(second.directory().join("old"), second.data()).unwrap();
    truncate::assert_has(&second.start_another(), "has truncated the log");
}

pub(crate) struct Cluster {
    dice: Dice,
    pub(crate) hosts: Vec<Venue>,
    /// Of FIX order entry. Only the leader listens there.
    pub(crate) addresses: Vec<String>,
    /// Of `host.ready`, which load balancers ask.
    ready: Vec<String>,
    runs: [bool; HOSTS],
    clients: Vec<Client>,
    life: usize,
}

/// The answer, or a part of it if the host starts again meanwhile.
fn get(address: &str, path: &str) -> String {
    let mut socket = TcpStream::connect(address).unwrap();
    let mut answer = String::new();
    let _ = write!(socket, "GET {path} HTTP/1.1\r\n\r\n");
    let _ = socket.read_to_string(&mut answer);
    answer
}

impl Cluster {
    pub(crate) fn new(seed: u64) -> Self {
        let [addresses, ready, streams] = [(); 3].map(|()| NAMES.map(|_| free_address()).to_vec());
        let named = NAMES.iter().zip(&streams).map(|(name, at)| format!("{name} = \"{at}\""));
        let named = named.collect::<Vec<_>>().join(", ");
        let transport = if seed.is_multiple_of(2) { "uring" } else { "mio" };
        let durability = if seed % 4 < 2 { "process" } else { "disk" };
        let groups = RefCell::new(None);
        let all = NAMES.iter().zip(&addresses).zip(streams.iter().zip(&ready));
        let hosts = all.map(|((name, fix), (stream, ready))| {
            let arguments = ["--durability", durability, "--transport", transport, "--host", name];
            let arguments = [&arguments[..], if *name == "a" { &["--first-host"] } else { &[] }];
            Venue::new("cluster", &arguments.concat(), |config| {
                // All hosts send to the groups of the first.
                let (_, group) = config.split_once("\na = \"").unwrap();
                let own = group.split(".1:").next().unwrap().to_owned();
                let group = groups.borrow_mut().get_or_insert_with(|| own.clone()).clone();
                config
                    .replace(&own, &group)
                    .replacen("127.0.0.1:0", fix, 1)
                    .replace("orders_max = 262144", "orders_max = 20000")
                    .replace("pages_max = 16384", "pages_max = 4096")
                    .replace("snapshot_commands = 1000000", "snapshot_commands = 500")
                    .replace("disk_reserve_mib = 256", &format!("disk_reserve_mib = 0\nready = \"{ready}\""))
                    + &format!(
                        "\n[log_stream]\nlisten = \"{stream}\"\nkey = \"text:the key of the tests\"\n\
                         [cluster]\nname = \"a\"\nhosts = {{ {named} }}\nelection_ms = 300\n"
                    )
            })
        });
        let hosts = hosts.collect();
        let clients = (0..CLIENTS).map(|n| Client::new(n, seed << 8 | n as u64)).collect();
        let (dice, runs) = (Dice(seed), [false; HOSTS]);
        Self { dice, hosts, addresses, ready, runs, clients, life: 0 }
    }

    fn play(&mut self, kills: u64) -> Seen {
        let listener = Listener::new(&self.hosts[0]);
        self.start_all();
        for _ in 0..kills {
            listener.life.store(self.life, Ordering::Relaxed);
            self.live_until_the_leader_goes();
            self.life += 1;
        }
        listener.life.store(self.life, Ordering::Relaxed);
        let last = self.live_and_stop();
        self.check(last, listener.finish())
    }

    /// Starts what does not run, and returns the leader once all hosts vote.
    pub(crate) fn settle(&mut self) -> usize {
        self.start_all();
        let mut leader = 0;
        wait_until("all hosts are voters", || {
            leader = self.leader(None);
            self.is_whole(leader)
                && self
                    .hosts
                    .iter()
                    .enumerate()
                    .all(|(n, _)| self.operate(n, &["get", "venue"])["ok"] == true)
        });
        leader
    }

    pub(crate) fn kill(&mut self, host: usize) {
        self.hosts[host].kill_9();
        self.runs[host] = false;
    }

    fn start_all(&mut self) {
        for (host, runs) in self.hosts.iter_mut().zip(&mut self.runs) {
            if !std::mem::replace(runs, true) {
                host.spawn();
            }
        }
    }

    /// Waits until a host other than `gone` leads: only then it accepts clients.
    pub(crate) fn leader(&mut self, gone: Option<usize>) -> usize {
        let mut leader = None;
        wait_until("a host leads", || {
            for (host, name) in
                self.hosts.iter_mut().zip(NAMES).filter(|(host, _)| host.is_running())
            {
                let ended = host.has_ended();
                assert!(ended.is_none(), "host {name} has ended, {ended:?}: {}", host.stderr());
            }
            leader = (0..HOSTS)
                .filter(|n| self.runs[*n] && Some(*n) != gone)
                .find(|n| TcpStream::connect(&self.addresses[*n]).is_ok());
            leader.is_some()
        });
        leader.unwrap()
    }

    /// The response of a host to an operator command; null if there is none.
    fn operate(&self, host: usize, command: &[&str]) -> serde_json::Value {
        let mut operate = Command::new(program());
        operate.args(["operate", "--json", "--data"]).arg(self.hosts[host].data());
        serde_json::from_slice(&operate.args(command).output().unwrap().stdout).unwrap_or_default()
    }

    /// Whether every host counts for the majority and is nearly current.
    fn is_whole(&self, leader: usize) -> bool {
        let answer = self.operate(leader, &["cluster"]);
        let hosts = answer["cluster"]["hosts"].as_array().cloned().unwrap_or_default();
        let counts = |host: &&serde_json::Value| {
            host["part"] == "voter" && host["batchesBehind"].as_u64().is_some_and(|n| n < 100)
        };
        hosts.iter().filter(counts).count() == HOSTS
    }

    fn connect(&mut self, leader: usize) {
        let (life, address) = (self.life, &self.addresses[leader]);
        self.clients.iter_mut().for_each(|client| client.connect(life, address));
    }

    fn live_until_the_leader_goes(&mut self) {
        let leader = self.leader(None);
        self.connect(leader);
        let requests = 50 + self.dice.below(1500);
        let begun = Instant::now();
        while self.requests() < requests && begun.elapsed() < PATIENCE {
            self.turn(true);
            if !self.clients.iter().all(Client::is_connected) {
                // On a busy host the others can take a leader for dead.
                return self.clients.iter_mut().for_each(Client::drain);
            }
        }
        // With two of three hosts in the cluster, nobody could take over.
        wait_until("all hosts count", || self.is_whole(leader) || self.leader(None) != leader);
        if self.leader(None) != leader {
            return self.clients.iter_mut().for_each(Client::drain);
        }
        for (n, name) in NAMES.iter().enumerate() {
            let answer = get(&self.ready[n], "/ready");
            let expected = if n == leader { "HTTP/1.1 200" } else { "HTTP/1.1 503" };
            assert!(answer.starts_with(expected), "{name}, {} leads: {answer}", NAMES[leader]);
        }
        self.clients.iter_mut().for_each(Client::trade);
        println!("  host {} is gone after {} requests", NAMES[leader], self.requests());
        if self.dice.below(3) == 0 {
            // Another host takes over. What this one has not committed must not be answered later.
            self.hosts[leader].signal("STOP");
            self.leader(Some(leader));
            self.hosts[leader].signal("CONT");
            let address = self.addresses[leader].clone();
            wait_until("it follows", || TcpStream::connect(&address).is_err());
        } else {
            self.hosts[leader].kill_9();
            self.runs[leader] = false;
            self.leader(None);
        }
        self.clients.iter_mut().for_each(Client::drain);
        self.start_all();
    }

    /// All open requests get their answer, then all hosts are stopped. Returns the last leader.
    fn live_and_stop(&mut self) -> usize {
        let mut leader = self.leader(None);
        self.connect(leader);
        let deadline = Instant::now() + PATIENCE;
        while !self.clients.iter().all(Client::is_quiet) {
            assert!(Instant::now() < deadline, "not yet: everything is answered");
            self.turn(false);
            if !self.clients.iter().all(Client::is_connected) {
                self.clients.iter_mut().for_each(Client::drain);
                self.life += 1;
                leader = self.leader(None);
                self.connect(leader);
            }
        }
        // One after the other: each hands over to the next, and the last has nobody left.
        let mut last = leader;
        for _ in 0..HOSTS {
            self.hosts[last].signal("TERM");
            assert_eq!(self.hosts[last].wait_for_exit(), Some(0), "{}", self.hosts[last].stderr());
            self.runs[last] = false;
            self.clients.iter_mut().for_each(Client::drain);
            match self.runs.iter().filter(|runs| **runs).count() {
                2 => last = self.leader(None),
                1 => last = self.runs.iter().position(|runs| *runs).unwrap(),
                _ => {}
            }
        }
        last
    }

    fn requests(&self) -> u64 {
        self.clients.iter().map(|client| client.sent_in_life).sum()
    }

    fn turn(&mut self, trade: bool) {
        for client in &mut self.clients {
            client.read();
            if trade {
                client.trade();
            }
        }
        std::thread::sleep(Duration::from_micros(200));
    }

    fn check(&self, last: usize, feed: Vec<history::FeedMessage>) -> Seen {
        let host = &self.hosts[last];
        let comp_ids: Vec<_> = self.clients.iter().map(|client| client.comp_id.clone()).collect();
        let log = story::log(host, &comp_ids);
        let sessions = self.clients.iter().map(|client| client.record.clone()).collect();
        let replays = (0..2).map(|_| story::replay(host)).collect();
        let history = History { sessions, feed, log, replays };
        let seen = Seen::of(&history);
        println!("  {} leaders, {seen:?}", self.life + 1);
        for (name, check) in checks::ALL {
            check(&history).unwrap_or_else(|why| panic!("{name}: {why}"));
        }
        seen
    }
}
