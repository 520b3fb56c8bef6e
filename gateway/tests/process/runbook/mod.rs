//! The procedures of docs/cluster.md, and the mistakes that it says are caught, on real processes.

mod first_starts;
mod mistakes;
mod pinning;
mod preload;
mod procedures;

use crate::kill::venue::small;
use serde_json::Value;
use std::ops::{Deref, DerefMut};
use std::path::PathBuf;
use std::process::Command;
use testkit::rig::{Cluster, URING};
use testkit::{free_address, program, wait_until};

/// A cluster with the number of orders that it must have.
struct Rig {
    cluster: Cluster,
    orders: usize,
}

impl Deref for Rig {
    type Target = Cluster;

    fn deref(&self) -> &Cluster {
        &self.cluster
    }
}

impl DerefMut for Rig {
    fn deref_mut(&mut self) -> &mut Cluster {
        &mut self.cluster
    }
}

impl Rig {
    /// Files for a, b and c.
    fn new() -> Self {
        let setup = small(URING)
            .set("limits.orders_max", 1000)
            .set("host.segment_kib", 128)
            .set("host.durability", "disk");
        Self { cluster: Cluster::new(setup), orders: 0 }
    }

    /// The same for a test that waits for election timeouts, as a rejected membership change does.
    fn with_short_timeout() -> Self {
        let mut rig = Self::new();
        rig.configure(|config| config.set("cluster.election_ms", 1500));
        rig
    }

    /// Running, with one order. Host a leads.
    fn found(mut self) -> Self {
        self.settle();
        self.hand_over("a");
        self.trade();
        self
    }

    fn path(&self, name: &str, file: &str) -> PathBuf {
        self[name].directory().join(file)
    }

    fn start(&mut self, name: &str, options: &str) {
        self[name].spawn_with(options);
    }

    fn kill(&mut self, name: &str) {
        self[name].kill_9();
    }

    fn wipe(&mut self, name: &str) {
        self.kill(name);
        std::fs::remove_dir_all(self.path(name, "data")).unwrap();
    }

    fn copy(&self, (from, source): (&str, &str), (to, target): (&str, &str)) {
        let _ = std::fs::remove_dir_all(self.path(to, target));
        assert!(
            Command::new("cp")
                .arg("-a")
                .args([self.path(from, source), self.path(to, target)])
                .status()
                .unwrap()
                .success()
        );
    }

    /// The host exits with this error, and does not crash.
    fn await_exit(&mut self, name: &str, error: &str) {
        self[name].await_log(error);
        assert_eq!(self[name].wait_for_exit(), Some(1));
    }

    #[track_caller]
    fn rejected(&self, name: &str, command_line: &str, reason: &str) {
        let response = self[name].operate(command_line);
        assert!(
            response["outcome"] == "rejected" && response.to_string().contains(reason),
            "{command_line}: {response}"
        );
    }

    fn has_leader(&self) -> bool {
        self.hosts.iter().any(|host| host.operate("status")["ok"] == true)
    }

    /// The leader accepts another order, and has all earlier ones.
    fn trade(&mut self) {
        let leader = self.leader();
        let mut client = self.hosts[leader].connect(&format!("CLIENT{}", self.orders % 8 + 1));
        client.log_on_with("141=Y|");
        client.send(
            "D",
            &format!("11={}|55=ACME|54=1|60=NOW|38=1|40=2|44=1|59=1|", testkit::fix::now_ns()),
        );
        client.expect_skipping("35=8 150=0");
        self.orders += 1;
        assert_eq!(
            self.hosts[leader].operate_ok("show orders")["rows"].as_array().unwrap().len(),
            self.orders
        );
    }
}
