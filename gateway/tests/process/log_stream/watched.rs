//! A cluster whose host a leads, and standbys that show which hosts they have followed.

use super::copy::{Copy, end_of_log};
use crate::kill::venue::small;
use std::path::PathBuf;
use std::process::Command;
use testkit::rig::{Cable, Cluster, LOG_KEY, Setup, URING, command};
use testkit::{FixClient, program, scratch, wait_until};

pub struct Watched {
    pub cluster: Cluster,
    /// The other members reach c through it. Consumers reach c directly.
    pub link_to_c: Cable,
}

impl Watched {
    pub fn setup() -> Setup {
        small(URING).set("cluster.election_ms", 3000).set("limits.orders_max", 20_000)
    }

    pub fn start() -> Self {
        let mut cluster = Cluster::new(Self::setup());
        let link_to_c = Cable::to(cluster["c"].log_stream());
        cluster.configure(|config| config.set("cluster.hosts.c", &link_to_c.address));
        cluster.start_all();
        let mut watched = Self { cluster, link_to_c };
        watched.await_current_followers();
        watched.cluster.hand_over("a");
        watched
    }

    pub fn await_current_followers(&self) {
        wait_until("three voters have the whole log", || {
            let members = self.cluster.members("a");
            let current =
                members.iter().filter(|it| it["part"] == "voter" && it["batchesBehind"] == 0);
            current.count() == 3
        });
    }

    /// The log streams of a, b and c.
    pub fn streams(&self) -> [&str; 3] {
        ["a", "b", "c"].map(|name| self.cluster[name].log_stream())
    }

    /// Logs a command, and returns its sequence.
    pub fn halt(&self) -> u64 {
        self.cluster["a"].operate_ok("phase ETH-USD halted")["sequence"].as_u64().unwrap()
    }

    /// A standby that is current on the first of these hosts.
    pub fn standby(&self, hosts: &[&str]) -> Standby {
        Standby::start(hosts, command(program()))
    }
}

/// `portcullis follow`.
pub struct Standby {
    pub copy: Copy,
    data: PathBuf,
}

impl Standby {
    /// `program` is `portcullis`, in the environment that the test needs.
    pub fn start(hosts: &[&str], program: Command) -> Self {
        let data = scratch("standby").join("data");
        let copy = Copy::with_program(program, &hosts.join(","), &data, LOG_KEY, &[]);
        copy.wait_for("current at");
        let standby = Self { copy, data };
        assert_eq!(standby.followed_hosts(), hosts[..1]);
        standby
    }

    pub fn output(&self) -> String {
        self.copy.said()
    }

    /// One for each connection.
    pub fn followed_hosts(&self) -> Vec<String> {
        let output = self.output();
        let hosts = output.lines().filter_map(|line| line.split_once(": following from"));
        hosts.map(|(host, _)| host.to_owned()).collect()
    }

    pub fn await_command(&self, seq: u64) {
        wait_until("the standby has the command", || end_of_log(&self.data) >= seq);
    }
}

/// Each order is a batch of its own.
pub fn rest_orders(client: &mut FixClient, prefix: &str, count: u32) {
    for number in 0..count {
        client.order(&format!("{prefix}-{number}"), "1", "1", "10");
        client.expect_skipping(&format!("35=8 150=0 11={prefix}-{number}"));
    }
}
