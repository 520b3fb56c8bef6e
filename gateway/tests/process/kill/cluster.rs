//! The same clients and checks with three hosts: the leader is killed or stopped for a while, and
//! another one goes on.

use crate::kill::client::Client;
use crate::kill::listener::Listener;
use crate::kill::venue::small;
use crate::kill::{CLIENTS, Seen, checks, history, setting, story};
use crate::tools::truncate;
use engine::log::simulated::Dice;
use history::History;
use std::net::TcpStream;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};
use testkit::rig::{Cluster, MIO, Setup, URING, http};
use testkit::{Venue, WAIT_TIMEOUT, wait_until};

const HOSTS: usize = 3;

/// With seed 1 the transport is epoll. The seeds of the full tier add io_uring: see [`Run::new`].
#[test]
fn nobody_outside_notices_more_than_a_lost_connection_when_a_leader_dies() {
    lose_leaders(1, 1, Failures::Kills);
}

#[test]
#[ignore = "full tier: election timeouts"]
fn nobody_outside_notices_more_than_a_lost_connection_when_a_leader_is_paused() {
    lose_leaders(2, 3, Failures::KillsAndPauses);
}

#[derive(Clone, Copy, PartialEq)]
enum Failures {
    Kills,
    /// With a short election timeout, which a busy host can also let expire.
    KillsAndPauses,
}

fn lose_leaders(first: u64, runs: u64, failures: Failures) {
    let (first, runs) = (setting("KILL_SEED", first), setting("KILL_RUNS", runs));
    let mut all = Seen::default();
    for seed in first..first + runs {
        println!("KILL_SEED={seed} KILL_RUNS=1 … nobody_outside_notices");
        all.add(&Run::new(seed, failures).play(setting("KILL_KILLS", 4)));
    }
    println!("all: {all:?}");
    all.assert_coverage();
}

/// The others get the log up to the batch from which they can count, although the snapshots are
/// older than the cluster.
#[test]
fn a_cluster_begins_with_the_data_of_a_single_host() {
    let mut single = Setup::on(URING).set("host.snapshot_commands", 50).start();
    let mut client = single.log_on("CLIENT1");
    for n in 0..120 {
        client.order(&format!("single{n}"), "1", "1", "5");
        client.expect_skipping(&format!("35=8 11=single{n}"));
    }
    let mut next_out = client.next_out;
    drop(client);
    single.stop();
    assert!(single.data().join("snapshots").exists());

    let mut cluster = Cluster::new(small(URING));
    std::fs::rename(single.data(), cluster.hosts[0].data()).unwrap();
    cluster.start_all();
    for is_first in [true, false] {
        let leader = if is_first { cluster.leader() } else { cluster.elected_leader() };
        let mut client = cluster.hosts[leader].connect("CLIENT1");
        client.next_out = next_out;
        client.log_on_after_gap();
        client.order(&format!("cluster{leader}"), "1", "1", "5");
        client.expect_skipping(&format!("35=8 11=cluster{leader}"));
        next_out = client.next_out;
        if is_first {
            assert_eq!(leader, 0, "the others have begun empty");
            cluster.await_redundancy();
            let ready = cluster.each("host.ready");
            wait_until("the metrics say so", || {
                let reported = |host: usize, line: &str| {
                    http::get(&ready[host], "/metrics").body.lines().any(|l| l.starts_with(line))
                };
                reported(0, "portcullis_cluster_leads 1")
                    && reported(0, "portcullis_cluster_behind_batches{host=\"c\"} ")
                    && reported(1, "portcullis_cluster_leads 0")
                    && reported(1, "portcullis_cluster_has_leader 1")
            });
            cluster.hosts[leader].kill_9();
        }
    }
}

/// The request for a vote is the first message between two followers. A host that is elected without
/// it needs another term.
#[test]
fn a_hand_over_elects_the_named_host_in_one_election() {
    let mut cluster = Cluster::start(small(MIO));
    let term = |cluster: &Cluster| cluster["a"].operate("cluster")["cluster"]["term"].as_u64();
    for successor in ["b", "c"] {
        let before = term(&cluster).unwrap();
        cluster.hand_over(successor);
        cluster.await_redundancy();
        assert_eq!(term(&cluster), Some(before + 1));
    }
}

#[test]
fn a_cluster_is_rebuilt_from_one_truncated_host() {
    let mut cluster = Cluster::new(small(MIO).set("host.snapshot_commands", 20));
    let leader = cluster.settle();
    let mut client = cluster.hosts[leader].connect("CLIENT1");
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
    cluster.hosts[0].spawn_with("--first-host");
    cluster["a"].await_log("ready\n");
    for host in &cluster.hosts[1..] {
        truncate::assert_has(&host.start_another(), "host a has truncated the log");
        std::fs::rename(host.data(), host.directory().join("old")).unwrap();
    }
    cluster.settle();
    assert_eq!(cluster.hosts[0].operate_ok("status")["rows"][0]["recovery"], "operator");
    cluster.hosts[0].operate_ok("reopen");
    cluster.hosts[0].await_healthy();
    let epoch = |n: usize| truncate::epoch(&cluster.hosts[n]);
    assert_eq!([epoch(1), epoch(2)], [epoch(0); 2]);

    cluster.hosts[0].kill_9();
    let leader = cluster.elected_leader();
    let mut client = cluster.hosts[leader].connect("CLIENT1");
    client.log_on_with("141=Y|");
    truncate::rest_orders(&mut client, "new", 1);
    wait_until("the orders are listed", || {
        cluster.hosts[leader].operate("show orders")["rows"].as_array().map(Vec::len) == Some(31)
    });
    // The new members reject the old directories, too.
    let second = &mut cluster.hosts[1];
    second.kill_9();
    std::fs::remove_dir_all(second.data()).unwrap();
    std::fs::rename(second.directory().join("old"), second.data()).unwrap();
    truncate::assert_has(&second.start_another(), "has truncated the log");
}

struct Run {
    dice: Dice,
    cluster: Cluster,
    failures: Failures,
    clients: Vec<Client>,
    life: usize,
}

impl Run {
    fn new(seed: u64, failures: Failures) -> Self {
        let mut setup = small(if seed.is_multiple_of(2) { URING } else { MIO })
            .set("host.durability", if seed % 4 < 2 { "process" } else { "disk" })
            .set("host.snapshot_commands", 500);
        if failures == Failures::KillsAndPauses {
            setup = setup.set("cluster.election_ms", 500);
        }
        let clients = (0..CLIENTS).map(|n| Client::new(n, seed << 8 | n as u64)).collect();
        Self { dice: Dice(seed), cluster: Cluster::new(setup), failures, clients, life: 0 }
    }

    fn play(&mut self, failovers: u64) -> Seen {
        let listener = Listener::new(&self.cluster.hosts[0]);
        let mut done = 0;
        while done < failovers {
            listener.life.store(self.life, Ordering::Relaxed);
            self.cluster.start_all();
            match self.trade() {
                Some(leader) => {
                    self.fail_over(leader, done);
                    done += 1;
                }
                None => self.allow_unplanned_election(),
            }
            self.clients.iter_mut().for_each(Client::drain);
            self.life += 1;
        }
        listener.life.store(self.life, Ordering::Relaxed);
        self.cluster.start_all();
        let last = self.live_and_stop();
        self.check(last, listener.finish())
    }

    fn allow_unplanned_election(&self) {
        assert!(self.failures == Failures::KillsAndPauses, "the leader has changed by itself");
        assert!(self.life < 100, "no leader lasts");
    }

    fn connect(&mut self) -> usize {
        let leader = self.cluster.leader();
        let address = self.cluster.hosts[leader].address();
        self.clients.iter_mut().for_each(|client| client.connect(self.life, address));
        leader
    }

    /// Returns the leader once another host could take over. `None`: one already has.
    fn trade(&mut self) -> Option<usize> {
        let leader = self.connect();
        let requests = 300 + self.dice.below(1200);
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while self.requests() < requests {
            assert!(Instant::now() < deadline, "not yet: {requests} requests");
            // Load would slow down the resends to the clients that still recover.
            self.turn(self.clients.iter().all(Client::is_trading));
            self.clients.iter().all(Client::is_connected).then_some(())?;
        }
        let is_leader = self.cluster.await_redundancy() == leader;
        let is_ready = |address: &String| {
            http::try_get(address, "/ready").is_ok_and(|response| response.status == 200)
        };
        let ready: Vec<_> = self.cluster.each("host.ready").iter().map(is_ready).collect();
        self.turn(true);
        let is_intact = is_leader && self.clients.iter().all(Client::is_connected);
        (is_intact && ready.into_iter().eq((0..HOSTS).map(|n| n == leader))).then_some(leader)
    }

    fn fail_over(&mut self, leader: usize, number: u64) {
        println!("  host {} fails after {} requests", Cluster::name(leader), self.requests());
        let host = &mut self.cluster.hosts[leader];
        if number == 0 {
            // These orders are certainly lost.
            host.pause();
            self.clients.iter_mut().for_each(Client::order);
            host.kill_9();
        } else if number % 2 == 1 && self.failures == Failures::KillsAndPauses {
            // What this host has not committed must not be answered later.
            host.pause();
            self.cluster.successor(leader);
            let host = &self.cluster.hosts[leader];
            host.signal("CONT");
            wait_until("it follows", || TcpStream::connect(host.address()).is_err());
        } else {
            self.clients.iter_mut().for_each(Client::trade);
            host.kill_9();
        }
        self.cluster.successor(leader);
    }

    /// All open requests get their response, then all hosts are stopped. Returns the last leader.
    fn live_and_stop(&mut self) -> usize {
        let mut last = self.connect();
        let deadline = Instant::now() + WAIT_TIMEOUT;
        while !self.clients.iter().all(Client::is_quiet) {
            assert!(Instant::now() < deadline, "not yet: everything is answered");
            self.turn(false);
            if !self.clients.iter().all(Client::is_connected) {
                self.allow_unplanned_election();
                self.clients.iter_mut().for_each(Client::drain);
                self.life += 1;
                last = self.connect();
            }
        }
        self.cluster.await_redundancy();
        // One after the other: each hands over to the next, and the last has nobody left.
        for left in (0..HOSTS).rev() {
            self.cluster.hosts[last].stop();
            self.clients.iter_mut().for_each(Client::drain);
            match left {
                2 => last = self.cluster.leader(),
                1 => last = self.cluster.running().next().unwrap(),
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
        let host = &self.cluster.hosts[last];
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
