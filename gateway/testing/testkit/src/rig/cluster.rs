//! Venues that share a replicated log. Host `n` has the `n`th letter as its name.

use super::{Config, Setup, XDP};
use crate::{FixClient, Venue, free_address, wait_until};
use serde_json::Value;
use std::net::TcpStream;
use std::ops::{Index, IndexMut};
use std::path::PathBuf;

/// `log_stream.key` of every cluster.
pub const LOG_KEY: &str = "text:the key of the tests";

const NAMES: [&str; 5] = ["a", "b", "c", "d", "e"];

/// Under load, a host that lacks fewer batches counts as current.
const LAG_MAX: u64 = 100;

/// The hosts, which keep their addresses across restarts and publish to the same multicast groups.
#[derive(Debug)]
pub struct Cluster {
    /// By number. `cluster["b"]` is `cluster.hosts[1]`.
    pub hosts: Vec<Venue>,
    setup: Setup,
}

/// Whether the host's current process accepts clients. The listener of one that was killed stays
/// open until the kernel has torn down its io_uring, which may be after the restart.
fn listens(host: &Venue) -> bool {
    let Ok(server) = TcpStream::connect(host.address()).and_then(|it| it.peer_addr()) else {
        return false;
    };
    if host.config().find("host.transport") == Some(&XDP.name.into()) {
        return true; // The process itself has responded, and the kernel has no listener.
    }
    let process = PathBuf::from(format!("/proc/{}", host.pid()));
    let descriptors = process.join("fd").read_dir().into_iter().flatten().flatten();
    let own: Vec<_> = descriptors.filter_map(|entry| entry.path().read_link().ok()).collect();
    let port = format!(":{:04X}", server.port());
    let sockets = std::fs::read_to_string(process.join("net/tcp")).unwrap_or_default();
    sockets.lines().any(|line| match line.split_whitespace().collect::<Vec<_>>()[..] {
        [_, local, _, "0A", _, _, _, _, _, inode, ..] => {
            local.ends_with(&port) && own.contains(&format!("socket:[{inode}]").into())
        }
        _ => false,
    })
}

impl Cluster {
    /// Three hosts, not started yet.
    pub fn new(setup: Setup) -> Self {
        let defaults = Config::demo().set("cluster.name", NAMES[0]).with_long_timeouts();
        let keys = ["cluster.election_ms", "cluster.clock_skew_ms"];
        let setup = keys.into_iter().fold(setup, |setup, key| {
            if setup.config().find(key).is_some() {
                setup
            } else {
                setup.set(key, defaults.get(key))
            }
        });
        let setup = setup.set("log_stream.key", LOG_KEY);
        let mut cluster = Self { hosts: Vec::new(), setup };
        (0..3).for_each(|_| cluster.add_host());
        cluster
    }

    /// Three hosts that all vote.
    pub fn start(setup: Setup) -> Self {
        let mut cluster = Self::new(setup);
        cluster.settle();
        cluster
    }

    /// The name of host `n`.
    pub fn name(n: usize) -> &'static str {
        NAMES[n]
    }

    /// The number of a host.
    #[track_caller]
    pub fn number(name: &str) -> usize {
        NAMES.iter().position(|known| *known == name).expect(name)
    }

    /// Adds a host to the configuration of all hosts, and does not start it.
    pub fn add_host(&mut self) {
        let n = self.hosts.len();
        let mut setup = self.setup.clone().set("cluster.name", NAMES[n]);
        for key in ["fix.listen", "sbe.listen", "fix_market_data.listen", "host.ready"] {
            if key == "host.ready" || setup.config().find(key).is_some() {
                setup = setup.set(key, free_address());
            }
        }
        if let Some(first) = self.hosts.first() {
            for key in ["feed.a", "feed.b", "feed.snapshot"] {
                setup = setup.set(key, first.config().get(key));
            }
        }
        self.hosts.push(setup.prepare());
        self.move_host(n, &free_address());
    }

    /// Changes the log stream address of host `n` in the configuration of all hosts.
    pub fn move_host(&mut self, n: usize, address: &str) {
        self.hosts[n].configure(|config| config.set("log_stream.listen", address));
        let members = NAMES.iter().zip(&self.hosts);
        let members: toml::Table =
            members.map(|(name, host)| ((*name).into(), host.log_stream().into())).collect();
        self.configure(|config| config.set("cluster.hosts", &members));
    }

    /// Changes the configuration of every host.
    pub fn configure(&mut self, change: impl Fn(Config) -> Config) {
        self.hosts.iter_mut().for_each(|host| host.configure(&change));
    }

    /// Starts the hosts that do not run. Host a founds the cluster if none exists.
    pub fn start_all(&mut self) {
        for (n, host) in self.hosts.iter_mut().enumerate().filter(|(_, host)| !host.is_running()) {
            host.spawn_with(if n == 0 { "--first-host" } else { "" });
        }
    }

    /// Starts the hosts that do not run. Returns the leader once all vote and serve requests.
    pub fn settle(&mut self) -> usize {
        self.start_all();
        self.await_redundancy();
        for host in &self.hosts {
            wait_until("the host serves requests", || host.operate("get venue")["ok"] == true);
        }
        self.leader()
    }

    /// Waits until a host accepts clients, which only the leader does.
    pub fn leader(&mut self) -> usize {
        self.leader_among(|_| true)
    }

    /// The same without host `old`, whose port stays open while it is paused or stepping down.
    pub fn successor(&mut self, old: usize) -> usize {
        self.leader_among(|n| n != old)
    }

    fn leader_among(&mut self, is_candidate: impl Fn(usize) -> bool) -> usize {
        let mut leader = None;
        wait_until("a host accepts clients", || {
            self.assert_no_exit();
            let mut running = self.running().filter(|n| is_candidate(*n));
            leader = running.find(|n| listens(&self.hosts[*n]));
            leader.is_some()
        });
        leader.unwrap()
    }

    /// Waits until every host is a voter that follows one leader and lags little, so that the
    /// cluster survives a failure. Returns the leader.
    pub fn await_redundancy(&mut self) -> usize {
        let mut leader = None;
        wait_until("all hosts are current voters", || {
            self.assert_no_exit();
            leader = self.agreed_leader(&NAMES[..self.hosts.len()], LAG_MAX);
            leader.is_some()
        });
        leader.unwrap()
    }

    /// Waits until these hosts of an idle cluster are voters with the whole log.
    pub fn await_voters(&self, names: &[&str]) {
        wait_until("the voters have the whole log", || self.agreed_leader(names, 0).is_some());
    }

    /// The leader, if each of these hosts sees the same one, and sees all of them as voters at
    /// their addresses that lack at most `lag_max` batches.
    fn agreed_leader(&self, names: &[&str], lag_max: u64) -> Option<usize> {
        let mut leader = None;
        for viewer in names {
            let status = self[*viewer].operate("cluster")["cluster"].take();
            let seen = Self::number(status["leader"].as_str()?);
            let mut voters = status["hosts"].as_array()?.clone();
            voters.retain(|member| member["part"] == "voter");
            let is_current = |name: &&str| {
                voters.iter().any(|voter| {
                    voter["address"] == self[*name].log_stream()
                        && voter["batchesBehind"].as_u64().is_some_and(|lag| lag <= lag_max)
                })
            };
            let is_voter = voters.iter().any(|voter| voter["here"] == true);
            if *leader.get_or_insert(seen) != seen || !is_voter || !names.iter().all(is_current) {
                return None;
            }
        }
        leader
    }

    /// The members as this host sees them; none if it does not respond.
    pub fn members(&self, name: &str) -> Vec<Value> {
        self[name].operate("cluster")["cluster"]["hosts"].as_array().cloned().unwrap_or_default()
    }

    /// Makes this voter the leader.
    #[track_caller]
    pub fn hand_over(&mut self, name: &str) {
        let old = self.leader();
        if old != Self::number(name) {
            let response = self.hosts[old].operate(&format!("cluster hand-over {name}"));
            assert_eq!(response["ok"], true, "{response}");
            assert_eq!(NAMES[self.successor(old)], name);
            // Until then, `leader` could return it.
            wait_until("the old leader has stepped down", || !listens(&self.hosts[old]));
        }
    }

    /// The response to a query, from whichever host leads by then. A host does not forward
    /// `status` or `timings`, and a busy machine can cause an election at any time.
    #[track_caller]
    pub fn ask_leader(&mut self, query: &str) -> Value {
        let mut response = Value::Null;
        wait_until("a leader responds", || {
            let leader = self.leader();
            response = self.hosts[leader].operate(query);
            !response.is_null() && response["result"] != "Unavailable"
        });
        assert_eq!(response["ok"], true, "{query}: {response}");
        response
    }

    /// Waits until the running hosts agree on a leader that accepts clients. None may be paused.
    pub fn elected_leader(&mut self) -> usize {
        let mut leader = 0;
        wait_until("the running hosts follow one leader", || {
            leader = self.leader();
            let mut views = self.running().map(|n| self.hosts[n].operate("cluster"));
            views.all(|view| view["cluster"]["leader"] == NAMES[leader])
        });
        leader
    }

    /// Kills the host that leads now, and returns its elected successor.
    pub fn fail_over(&mut self) -> usize {
        let leader = self.leader();
        self.hosts[leader].kill_9();
        self.elected_leader()
    }

    /// The host that leads now.
    pub fn leading_host(&mut self) -> &Venue {
        let leader = self.leader();
        &self.hosts[leader]
    }

    /// A new FIX session with the leader.
    pub fn log_on(&mut self, comp_id: &str) -> FixClient {
        self.leading_host().log_on(comp_id)
    }

    /// The value of a key on every host, such as the addresses of `log_stream.listen`.
    pub fn each(&self, key: &str) -> Vec<String> {
        self.hosts.iter().map(|host| host.config().text(key)).collect()
    }

    /// The hosts that were started and not killed.
    pub fn running(&self) -> impl Iterator<Item = usize> {
        (0..self.hosts.len()).filter(|n| self.hosts[*n].is_running())
    }

    fn assert_no_exit(&mut self) {
        for (host, name) in self.hosts.iter_mut().zip(NAMES).filter(|(host, _)| host.is_running()) {
            let status = host.has_ended();
            assert!(status.is_none(), "host {name} has exited with {status:?}: {}", host.log());
        }
    }
}

impl Index<&str> for Cluster {
    type Output = Venue;

    fn index(&self, name: &str) -> &Venue {
        &self.hosts[Self::number(name)]
    }
}

impl IndexMut<&str> for Cluster {
    fn index_mut(&mut self, name: &str) -> &mut Venue {
        &mut self.hosts[Self::number(name)]
    }
}
