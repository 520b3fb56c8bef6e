//! What the hosts of a cluster report to each other, on the log stream port.

use crate::Core;
use crate::catalog::Fixed;
use crate::request::Message;
use admin::response::{Drift, HostDrift};
use admin::secrets::SecretsKey;
use admin::{Problem, Response};
use config::planning::memory::Bytes;
use config::planning::plan::Plan;
use serde::{Deserialize, Serialize};
use std::time::Duration;
use storage::membership::{Member, Part, Shared};

const REPORT_TIMEOUT: Duration = Duration::from_secs(1);
const DRIFT_TIMEOUT: Duration = Duration::from_secs(10);

/// What a leader must know about a host before it changes reference data.
#[derive(Deserialize, Serialize)]
pub struct Report {
    file_digest: String,
    /// Ids of its secrets keys.
    secrets_keys: Vec<String>,
    /// Tables that each engine allocated at startup.
    allocated: Bytes,
    available: Bytes,
}

impl Core {
    /// The other hosts.
    pub(crate) fn peers(&self) -> Vec<Member> {
        let status = self.fixed.host.cluster().map(Shared::status).unwrap_or_default();
        status.members.into_iter().filter(|member| member.id != status.id).collect()
    }

    fn other_leader(&self) -> Option<Member> {
        let leader = self.fixed.host.cluster()?.status().leader;
        self.peers().into_iter().find(|member| member.id == leader)
    }

    pub(crate) fn leader_address(&self) -> Option<String> {
        self.other_leader().map(|leader| leader.address)
    }

    pub(crate) fn not_leader(&self) -> Response {
        let advice = match self.other_leader() {
            Some(leader) => format!("Send the command to host {}", leader.name),
            None => "It knows no leader: send the command again after the election".into(),
        };
        Response::unavailable(format!("this host does not lead. {advice}"))
    }

    pub(crate) async fn report(&self) -> Report {
        let available = self.on_host(|host| host.available_memory()).await;
        let file_digest = self.settled_file().map(|file| self.digest_of(&file)).unwrap_or_default();
        Report { file_digest, ..self.fixed.report(available) }
    }

    async fn report_of(&self, peer: &Member) -> Option<Report> {
        self.io.call_peer(&peer.address, Message::Report, REPORT_TIMEOUT).await.ok()
    }

    /// Whether every voter is reachable and has this file.
    pub(crate) async fn voters_have(&self, digest: &str) -> bool {
        for voter in self.peers().iter().filter(|peer| peer.part == Part::Voter) {
            if self.report_of(voter).await.is_none_or(|report| report.file_digest != digest) {
                return false;
            }
        }
        true
    }

    /// Adds a problem for each host that lacks the memory or the secrets key for a plan. A host
    /// that is down must not block administration, so it only causes a warning.
    pub(crate) async fn check_hosts(&self, plan: &mut Plan) {
        if !plan.problems.is_empty() || plan.growth.is_none() && !plan.seals {
            return;
        }
        self.fixed.check_host(plan, self.fixed.name(), &self.report().await);
        for peer in self.peers() {
            match self.report_of(&peer).await {
                Some(report) => self.fixed.check_host(plan, &peer.name, &report),
                None => plan.warnings.push(format!(
                    "host {} is unreachable; its memory and keys were not checked",
                    peer.name
                )),
            }
        }
    }

    pub(crate) async fn drift(&self) -> Drift {
        let mut hosts = vec![self.own_drift().await];
        for Member { name, address, .. } in self.peers() {
            let unreachable = |_| HostDrift {
                host: name,
                problems: vec!["unreachable".into()],
                ..HostDrift::default()
            };
            let drift = self.io.call_peer(&address, Message::Drift, DRIFT_TIMEOUT).await;
            hosts.push(drift.unwrap_or_else(unreachable));
        }
        hosts.sort_by(|a, b| a.host.cmp(&b.host));
        hosts.extend(self.drift_of_partitions().await);
        Drift { hosts }
    }
}

impl Fixed {
    /// Without the file's digest.
    fn report(&self, available: Bytes) -> Report {
        Report {
            file_digest: String::new(),
            secrets_keys: self.secrets_key.iter().flat_map(SecretsKey::ids).collect(),
            allocated: Bytes::of_tables(&self.config.engine_limits(0)),
            available,
        }
    }

    /// Only for jobs.
    pub(crate) fn check_own_host(&self, plan: &mut Plan) {
        self.check_host(plan, self.name(), &self.report(self.host.available_memory()));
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
}
