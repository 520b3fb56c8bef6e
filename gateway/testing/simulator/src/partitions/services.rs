//! Each partition's admin service, and the calls of the further ones to partition 1.

use crate::administration::node::{Caller, Node, Setup};
use crate::cluster::host::Answers;
use acceptors::operator_responses::OperatorResponse;
use admin::client::Failure;
use config::Config;
use engine::state::partitions::incarnation::Incarnation;
use engine::{Event, Partition, Sink};
use engine_rig::partitions::{Administration, RigLog, Venue};
use serde_json::{Value, json};
use service::{Inbound, PeerCall};
use std::sync::Arc;
use storage::log_stream::read_keys::PeerRole;

/// The admin service of one partition's process.
pub struct Served {
    pub(super) node: Node,
    /// Identifies the process.
    pub(super) seed: u64,
    responses: rtrb::Producer<OperatorResponse>,
    answers: Answers,
    calls: Vec<Call>,
    /// Its shadow engine stands, as in an overload.
    pub is_shadow_held: bool,
    /// Its calls to partition 1 fail, whatever the state of the link.
    pub are_calls_cut: bool,
}

/// A call that partition 1 is executing.
struct Call {
    call: PeerCall,
    number: u64,
    deadline: u64,
    /// The process that has it.
    callee: u64,
}

impl Served {
    pub(super) fn new(config: Config, seed: u64) -> Self {
        let setup = Setup { config, cluster: None, reference: Arc::default(), planted: None };
        let (node, responses) = Node::new(setup, seed);
        Self {
            node,
            seed,
            responses,
            answers: Answers::new(),
            calls: Vec::new(),
            is_shadow_held: false,
            are_calls_cut: false,
        }
    }

    pub(super) fn take_reply(&mut self, caller: Caller) -> Option<Value> {
        let position = self.node.replies.iter().position(|(to, _)| *to == caller)?;
        Some(self.node.replies.remove(position).1)
    }
}

impl Administration for Served {
    fn before_turn(&mut self, partition: &mut Partition<RigLog>, own: Incarnation, now: u64) {
        if self.node.has_lost_lead(partition) {
            self.restart();
        }
        self.node.incarnation = own;
        self.node.serve_partition(partition, true, now).unwrap();
        // The shadow engine stands between two batches.
        self.node.is_busy = self.is_shadow_held || !partition.is_idle() && !partition.log().hangs;
        self.node.turn(now, partition.engine());
    }

    fn on_events(&mut self, events: &[Event]) {
        for event in events {
            *self.answers.slot() = *event;
            self.answers.publish();
        }
        for response in self.answers.of_operator.drain(..) {
            self.responses.push(response).unwrap();
        }
    }

    fn restart(&mut self) {
        *self = Self::new(self.node.setup().config, self.seed + 1);
    }

    fn copied_catalog(&self) -> Option<u64> {
        self.node.copied_catalog()
    }

    fn restrictions_version(&self) -> u64 {
        self.node.restrictions_version()
    }

    fn exchange_calls(venue: &mut Venue<Self>) {
        let (first, further) = venue.hosts.split_first_mut().unwrap();
        let first = &mut first.admin;
        for (host, &is_cut) in further.iter_mut().zip(&venue.is_cut[1..]) {
            let Self { node, calls, are_calls_cut, .. } = &mut host.admin;
            let is_cut = is_cut || *are_calls_cut;
            for call in std::mem::take(&mut node.calls) {
                if is_cut || !first.node.leads() {
                    node.complete(call.complete(Err(Failure::Unreachable("no route".into()))));
                    continue;
                }
                let number = venue.dice.roll();
                let message = json!(call.message()).to_string();
                let inbound = Inbound::from_peer(PeerRole::Member, message.as_bytes());
                first.node.submit(Caller::Peer(number), inbound);
                let deadline = venue.now + call.timeout.as_nanos() as u64;
                calls.push(Call { call, number, deadline, callee: first.seed });
            }
            for open in std::mem::take(calls) {
                let reply = if is_cut { None } else { first.take_reply(Caller::Peer(open.number)) };
                if reply.is_none() && open.callee == first.seed && venue.now < open.deadline {
                    calls.push(open);
                } else {
                    let result = reply.ok_or(Failure::NoResponse("no response".into()));
                    node.complete(open.call.complete(result));
                }
            }
        }
    }
}
