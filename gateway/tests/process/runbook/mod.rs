//! The procedures of docs/cluster.md, and the mistakes that it says are caught, on real processes.

mod mistakes;
mod pinning;
mod preload;
mod procedures;

use serde_json::Value;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::{Child, Command, Output};
use testkit::{FixClient, Venue, free_address, program, wait_until};

/// Hosts by name. Each has a directory with `venue.toml`, `data` and `log`.
struct Rig {
    hosts: BTreeMap<&'static str, Host>,
    orders: usize,
}

struct Host {
    files: Venue,
    fix: String,
    stream: String,
    process: Option<Child>,
}

impl Drop for Host {
    fn drop(&mut self) {
        self.kill();
    }
}

impl Host {
    fn kill(&mut self) {
        if let Some(mut process) = self.process.take() {
            let _ = (process.kill(), process.wait());
        }
    }
}

impl Rig {
    /// Files for a, b and c.
    fn new() -> Self {
        let mut rig = Self { hosts: BTreeMap::new(), orders: 0 };
        ["a", "b", "c"].into_iter().for_each(|name| rig.configure(name));
        rig
    }

    /// The same, running, with one order. Host a leads.
    fn founded() -> Self {
        let mut rig = Self::new();
        rig.start("a", "--first-host");
        ["b", "c"].into_iter().for_each(|name| rig.start(name, ""));
        rig.await_voters(&["a", "b", "c"]);
        rig.done("b", "cluster hand-over a");
        rig.trade();
        rig
    }

    /// Adds a host, or gives it a new address, in all files.
    fn configure(&mut self, name: &'static str) {
        let new = || {
            let fix = free_address();
            let files = Venue::new("runbook", &[], |config| {
                config
                    .replacen("127.0.0.1:0", &fix, 1)
                    .replace("orders_max = 262144", "orders_max = 1000")
                    .replace("\n[host]", "\n[host]\nsegment_kib = 128")
            });
            Host { files, fix, stream: String::new(), process: None }
        };
        self.hosts.entry(name).or_insert_with(new).stream = free_address();
        let all: Vec<String> =
            self.hosts.iter().map(|(name, host)| format!("{name} = '{}'", host.stream)).collect();
        for (name, Host { files, stream, .. }) in &self.hosts {
            let log_stream =
                format!("\n[log_stream]\nlisten = '{stream}'\nkey = 'text:the key of the tests'\n");
            let cluster = format!(
                "[cluster]\nname = '{name}'\nelection_ms = 700\nhosts = {{ {} }}\n",
                all.join(", ")
            );
            files.reconfigure(|config| {
                [config.split("\n[log_stream]\nlisten = '").next().unwrap(), &log_stream, &cluster]
                    .concat()
            });
        }
    }

    fn path(&self, name: &str, file: &str) -> PathBuf {
        self.hosts[name].files.directory().join(file)
    }

    fn command(&self, name: &str, words: &str) -> Command {
        let mut command = Command::new(program());
        command.args(words.split_whitespace()).current_dir(self.path(name, ""));
        command.envs(self.hosts[name].files.environment.iter().cloned());
        command
    }

    fn start(&mut self, name: &str, options: &str) {
        let log = std::fs::File::create(self.path(name, "log")).unwrap();
        let mut serve = self.command(name, &format!("serve venue.toml --data data {options}"));
        let process = serve.stdout(log.try_clone().unwrap()).stderr(log).spawn().unwrap();
        assert!(self.hosts.get_mut(name).unwrap().process.replace(process).is_none());
    }

    fn kill(&mut self, name: &str) {
        self.hosts.get_mut(name).unwrap().kill();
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

    fn log(&self, name: &str) -> String {
        std::fs::read_to_string(self.path(name, "log")).unwrap_or_default()
    }

    fn await_log(&self, name: &str, text: &str) {
        wait_until(text, || self.log(name).contains(text));
    }

    /// The host exits with this error, and does not crash.
    fn await_exit(&mut self, name: &str, error: &str) {
        self.await_log(name, error);
        let status = self.hosts.get_mut(name).unwrap().process.take().unwrap().wait().unwrap();
        assert_eq!(status.code(), Some(1));
    }

    fn run(&self, name: &str, words: &str) -> Output {
        self.command(name, words).output().unwrap()
    }

    fn operate(&self, name: &str, words: &str) -> Value {
        serde_json::from_slice(
            &self.run(name, &format!("operate --json --data data {words}")).stdout,
        )
        .unwrap()
    }

    #[track_caller]
    fn done(&self, name: &str, words: &str) -> Value {
        let response = self.operate(name, words);
        assert_eq!(response["ok"], true, "{words}: {response}");
        response
    }

    #[track_caller]
    fn rejected(&self, name: &str, words: &str, reason: &str) {
        let response = self.operate(name, words);
        assert!(
            response["outcome"] == "rejected" && response.to_string().contains(reason),
            "{words}: {response}"
        );
    }

    fn members(&self, name: &str) -> Vec<Value> {
        self.operate(name, "cluster")["cluster"]["hosts"].as_array().cloned().unwrap_or_default()
    }

    /// Waits until each of these hosts sees all of them as current voters at their addresses.
    fn await_voters(&self, names: &[&str]) {
        let is_current = |member: &Value, name: &&str| {
            member["address"] == self.hosts[*name].stream
                && member["part"] == "voter"
                && member["batchesBehind"] == 0
        };
        for viewer in names {
            wait_until("the voters are current", || {
                let members = self.members(viewer);
                members.iter().any(|m| m["here"] == true && m["part"] == "voter")
                    && names.iter().all(|name| members.iter().any(|m| is_current(m, name)))
            });
        }
    }

    fn leader(&self) -> Option<&'static str> {
        self.hosts.keys().copied().find(|name| self.operate(name, "status")["ok"] == true)
    }

    /// Makes this host the leader, also if a loaded machine causes an election meanwhile.
    fn hand_over(&self, name: &str) {
        wait_until("the host leads", || {
            self.operate(name, &format!("cluster hand-over {name}"));
            self.operate(name, "status")["ok"] == true
        });
    }

    /// The leader accepts another order, and has all earlier ones.
    fn trade(&mut self) {
        let mut leader = None;
        wait_until("a host leads", || {
            leader = self.leader();
            leader.is_some()
        });
        let mut client = FixClient::connect(
            &self.hosts[leader.unwrap()].fix,
            &format!("CLIENT{}", self.orders % 8 + 1),
        );
        client.log_on_with("141=Y|");
        client.send(
            "D",
            &format!("11={}|55=ACME|54=1|60=NOW|38=1|40=2|44=1|59=1|", testkit::fix::now_ns()),
        );
        client.expect_skipping("35=8 150=0");
        self.orders += 1;
        assert_eq!(
            self.done(leader.unwrap(), "show orders")["rows"].as_array().unwrap().len(),
            self.orders
        );
    }
}

impl Drop for Rig {
    fn drop(&mut self) {
        for name in self.hosts.keys().filter(|_| std::thread::panicking()) {
            println!("--- {name}: {}\n{}", self.operate(name, "cluster"), self.log(name));
        }
    }
}
