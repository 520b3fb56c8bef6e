//! A venue of several partitions with their admin services, on the engine's deterministic rig.
//!
//! An operator types the lines of `portcullis operate`. Members send commands, without gateways.
//! Next: `services.rs`, `file.rs`, and `engine-rig/src/partitions/` for logs, links and faults.

mod file;
mod services;

pub use file::{DIRECT, SYMBOLS, USD};

use crate::administration::node::Caller;
use admin::request::{Operation, Relay, Request};
use engine::log::RULES_VERSION;
use engine::log::simulated::Faults;
use serde_json::{Value, json};
use service::Inbound;
use services::Served;

/// Simulated time after which a wait has failed.
const TIMEOUT_NS: u64 = 60_000_000_000;

pub struct Venue {
    pub rig: engine_rig::partitions::Venue<Served>,
    requests: u64,
}

/// A request whose reply is awaited.
#[derive(Clone, Copy)]
pub struct Sent {
    host: usize,
    process: u64,
    number: u64,
}

impl Venue {
    /// Starts this many partitions, and waits for their links.
    pub fn start(count: u8, seed: u64) -> Self {
        Self::start_under(&vec![RULES_VERSION; count.into()], seed)
    }

    /// The same with a partition for each of these rules versions.
    pub fn start_under(rules: &[u16], seed: u64) -> Self {
        let count = rules.len() as u8;
        let served = |number: u8| {
            Served::new(file::config(number, count), seed << 32 | u64::from(number) << 24)
        };
        let admins = (1..=count).map(served).collect();
        let mut rig = engine_rig::partitions::Venue::administered_by(
            admins,
            file::limits(),
            seed,
            Faults::default(),
        );
        for (host, version) in rig.hosts.iter_mut().zip(rules) {
            host.partition.log_mut().rules = *version;
        }
        let mut venue = Self { rig, requests: 0 };
        venue.wait_until("each partition has its reference data", |venue| {
            venue.rig.hosts.iter().all(|host| !host.partition.engine().sessions().is_empty())
        });
        venue.rig.settle();
        venue
    }

    /// Sends a line, which can begin with options. `--as NAME` stands for the user.
    pub fn send(&mut self, line: &str) -> Sent {
        self.requests += 1;
        let words = Vec::from_iter(line.split_whitespace());
        let mut words = words.as_slice();
        let mut id = self.requests.to_string();
        let mut partition = "";
        let mut user = "first";
        let mut dry_run = false;
        loop {
            match words {
                ["--dry-run", ..] => dry_run = true,
                ["--partition", value, ..] => partition = value,
                ["--request-id", value, ..] => id = (*value).into(),
                ["--as", value, ..] => user = value,
                _ => break,
            }
            words = &words[if words[0] == "--dry-run" { 1 } else { 2 }..];
        }
        let mut operation = admin::words::parse_operation(words).expect(line);
        if partition == "all" {
            operation = Operation::Venue(operation.into());
        } else if partition == "1" && operation.covers_venue_by_default() {
            operation = Relay { partition: 1, operation }.wrap();
        } else if let Some(number) = partition.strip_suffix("-via-1") {
            operation = Relay { partition: number.parse().expect(line), operation }.wrap();
        }
        let caller = admin::Caller::Local(user.into());
        let request = Request { dry_run, ..Request::new(Some(id), caller, operation) };
        let host = partition.parse().unwrap_or(1_usize) - 1;
        let served = &mut self.rig.hosts[host].admin;
        let inbound = Inbound::from_line(&json!(request).to_string());
        served.node.submit(Caller::Operator(self.requests), inbound);
        Sent { host, process: served.seed, number: self.requests }
    }

    /// The reply, if it has come. Its outcome is unknown if the process has ended.
    pub fn reply_to(&mut self, sent: Sent) -> Option<Value> {
        let served = &mut self.rig.hosts[sent.host].admin;
        if served.seed != sent.process {
            return Some(json!(admin::Response::unknown("the process has ended")));
        }
        served.take_reply(Caller::Operator(sent.number))
    }

    #[track_caller]
    pub fn await_reply(&mut self, sent: Sent) -> Value {
        let mut reply = None;
        self.wait_until("the reply has come", |venue| {
            reply = venue.reply_to(sent);
            reply.is_some()
        });
        reply.unwrap()
    }

    #[track_caller]
    pub fn operate(&mut self, line: &str) -> Value {
        let sent = self.send(line);
        self.await_reply(sent)
    }

    #[track_caller]
    pub fn operate_ok(&mut self, line: &str) -> Value {
        let response = self.operate(line);
        assert_eq!(response["ok"], true, "{line}: {response}");
        response
    }

    #[track_caller]
    pub fn wait_until(&mut self, subject: &str, mut holds: impl FnMut(&mut Self) -> bool) {
        let deadline = self.rig.now + TIMEOUT_NS;
        while !holds(self) {
            assert!(self.rig.now < deadline, "timeout: {subject}");
            self.rig.step();
        }
    }

    /// Starts a partition from a backup, with `--halted`.
    pub fn restore(&mut self, host: usize, backup: usize) {
        self.rig.restore(host, backup);
        self.rig.hosts[host].admin.node.starts_halted = true;
    }
}
