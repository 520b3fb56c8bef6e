//! Admin messages on the log stream port: requests of web gateways and of other hosts, and what
//! hosts report to each other.

use super::Service;
use super::routing::Routed;
use super::socket::{invalid, release_memory_after};
use admin::client::{self, Failure};
use admin::response::{Drift, HostDrift};
use admin::secrets::SecretsKey;
use admin::{Caller, Problem, Request, Response};
use config::planning::memory::Bytes;
use config::planning::plan::Plan;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;
use storage::log_stream::read_keys::PeerRole;
use storage::membership::{Member, Part};

const REPORT_TIMEOUT: Duration = Duration::from_secs(1);
const DRIFT_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Message {
    /// From a web gateway.
    Request(Request),
    /// From a follower to its leader.
    Forwarded(Routed),
    /// Asks for a [`Report`].
    Report,
    /// Asks for a [`HostDrift`].
    Drift,
    /// Asks for the [`Follower`](admin::inspect::Follower)s of the host's log stream.
    Followers,
}

/// What a leader must know about a host before it changes reference data.
#[derive(Deserialize, Serialize)]
struct Report {
    file_digest: String,
    /// Ids of its secrets keys.
    secrets_keys: Vec<String>,
    /// Tables that each engine allocated at startup.
    allocated: Bytes,
    available: Bytes,
}

impl Service {
    /// The response to a message from a peer that has a key of the log stream.
    pub fn on_message(self: &Arc<Self>, role: PeerRole, message: &[u8]) -> Vec<u8> {
        let response = match serde_json::from_slice(message) {
            Ok(Message::Request(request @ Request { caller: Caller::Token(_), .. })) => {
                self.handle(request)
            }
            Ok(_) if role == PeerRole::Reader => json!(Response::unauthorized()),
            // Outside a cluster the member key only reads.
            Ok(Message::Forwarded(routed)) if self.cluster.is_some() => {
                self.execute_as_leader(&routed)
            }
            Ok(Message::Request(_) | Message::Forwarded(_)) => json!(Response::unauthorized()),
            Ok(Message::Report) => json!(self.report()),
            Ok(Message::Drift) => json!(self.own_drift()),
            Ok(Message::Followers) => json!(self.own_followers()),
            Err(error) => invalid(error),
        };
        let (text, is_logged) = (response.to_string(), response["sequence"].is_u64());
        drop(response);
        release_memory_after(message.len() + text.len());
        if text.len() <= client::REQUEST_BYTES_MAX {
            return text.into_bytes();
        }
        let error = "the response exceeds 16 MiB; use `portcullis operate` on the leader";
        let response = if is_logged { json!(Response::unknown(error)) } else { invalid(error) };
        response.to_string().into_bytes()
    }

    pub(super) fn call<T: DeserializeOwned>(
        &self,
        address: &str,
        message: &Message,
        timeout: Duration,
    ) -> Result<T, Failure> {
        let (_, key) = self.cluster.as_ref().expect("only a cluster has peers");
        client::call(address, key, message, timeout)
    }

    /// The other hosts.
    pub(super) fn peers(&self) -> Vec<Member> {
        let status = self.cluster.as_ref().map(|(shared, _)| shared.status()).unwrap_or_default();
        status.members.into_iter().filter(|member| member.id != status.id).collect()
    }

    fn other_leader(&self) -> Option<Member> {
        let leader = self.cluster.as_ref()?.0.status().leader;
        self.peers().into_iter().find(|member| member.id == leader)
    }

    pub(super) fn leader_address(&self) -> Option<String> {
        self.other_leader().map(|leader| leader.address)
    }

    pub(super) fn not_leader(&self) -> Response {
        let leader = self.other_leader().map_or("(none)".into(), |leader| leader.name);
        Response::unavailable(format!("this host does not lead. Send the command to host {leader}"))
    }

    fn report(&self) -> Report {
        Report {
            file_digest: self.settled_file().map(|file| file.digest.clone()).unwrap_or_default(),
            secrets_keys: self.secrets_key.iter().flat_map(SecretsKey::ids).collect(),
            allocated: Bytes::of_tables(&self.host.engine_limits(0)),
            available: Bytes::available(),
        }
    }

    fn report_of(&self, peer: &Member) -> Option<Report> {
        self.call(&peer.address, &Message::Report, REPORT_TIMEOUT).ok()
    }

    /// Whether every voter is reachable and has this file.
    pub(super) fn voters_have(&self, digest: &str) -> bool {
        let mut voters = self.peers().into_iter().filter(|peer| peer.part == Part::Voter);
        voters
            .all(|voter| self.report_of(&voter).is_some_and(|report| report.file_digest == digest))
    }

    /// Adds a problem for each host that lacks the memory or the secrets key for a plan. A host
    /// that is down must not block administration, so it only causes a warning.
    pub(super) fn check_hosts(&self, plan: &mut Plan) {
        if !plan.problems.is_empty() || plan.growth.is_none() && !plan.seals {
            return;
        }
        self.check_own_host(plan);
        for peer in self.peers() {
            match self.report_of(&peer) {
                Some(report) => self.check_host(plan, &peer.name, &report),
                None => plan.warnings.push(format!(
                    "host {} is unreachable; its memory and keys were not checked",
                    peer.name
                )),
            }
        }
    }

    pub(super) fn check_own_host(&self, plan: &mut Plan) {
        self.check_host(plan, self.name(), &self.report());
    }

    fn check_host(&self, plan: &mut Plan, name: &str, report: &Report) {
        let host = format!("host {name}");
        if let Some(shortage) = plan.growth.shortage(report.allocated, report.available) {
            plan.problems.push(Problem::new(
                &host,
                shortage,
                "lower the limits or price ranges, or give the host more memory",
            ));
        }
        if plan.seals
            && self
                .secrets_key
                .as_ref()
                .is_some_and(|key| !report.secrets_keys.contains(&key.ids()[0]))
        {
            plan.problems.push(Problem::new(
                &host,
                "lacks the leader's secrets key",
                "set host.secrets_key there, and restart it",
            ));
        }
    }

    pub(super) fn drift(self: &Arc<Self>) -> Drift {
        let mut hosts = vec![self.own_drift()];
        for Member { name, address, .. } in self.peers() {
            let unreachable = |_| HostDrift {
                host: name,
                problems: vec!["unreachable".into()],
                ..HostDrift::default()
            };
            hosts.push(
                self.call(&address, &Message::Drift, DRIFT_TIMEOUT).unwrap_or_else(unreachable),
            );
        }
        hosts.sort_by(|a, b| a.host.cmp(&b.host));
        Drift { hosts }
    }
}
