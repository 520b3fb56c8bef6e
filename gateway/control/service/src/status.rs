//! The venue's health in one response. It logs nothing and needs no quorum, so it can be polled,
//! and it works during an outage.

use super::Service;
use super::peers::Message;
use admin::inspect::{Follower, Usage, VenueStatus};
use admin::tables::Role;
use admin::{Caller, Fields, Operation, Request};
use engine::Engine;
use serde_json::Value;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;
use sys::threads::clock::utc_now_ns;

/// After this timeout, the status omits the engine's values.
const ENGINE_QUERY_TIMEOUT: Duration = Duration::from_millis(500);
/// The same for the followers of another host.
const PEER_TIMEOUT: Duration = Duration::from_millis(300);

impl Service {
    pub(super) fn status(self: &Arc<Self>, caller: String, role: Role) -> VenueStatus {
        let (followers, unreported_hosts) = self.all_followers();
        VenueStatus {
            caller,
            role,
            host: self.name().into(),
            leads: self.leads(),
            version: app::VERSION.into(),
            has_drift: self.has_drift.load(Ordering::Relaxed),
            health: self.host_report("status").map(flattened),
            cluster: self.host_report("cluster").and_then(|mut all| all.remove("cluster")),
            usage: self.shadow.with(ENGINE_QUERY_TIMEOUT, usage).ok(),
            followers,
            unreported_hosts,
            // Callers compute rates from these three, so nothing waits between them.
            timings: self.host_report("timings").and_then(|mut all| all.remove("timings")),
            sequence: self.journal.committed_seq().saturating_sub(1),
            time_ms: utc_now_ns() / 1_000_000,
        }
    }

    pub(super) fn own_followers(&self) -> Vec<Follower> {
        let all = self.followers.get().map(|all| all.list()).unwrap_or_default();
        let follower = |(address, sequence)| Follower {
            host: self.name().into(),
            address: format!("{address}"),
            sequence,
        };
        all.into_iter().map(follower).collect()
    }

    /// A consumer can follow any host. Also returns the hosts that did not respond.
    fn all_followers(&self) -> (Vec<Follower>, Vec<String>) {
        let (mut followers, mut unreported) = (self.own_followers(), Vec::new());
        for peer in self.peers() {
            let is_up =
                self.cluster.as_ref().is_some_and(|(shared, _)| shared.peer(peer.id).is_some());
            let call =
                || self.call::<Vec<Follower>>(&peer.address, &Message::Followers, PEER_TIMEOUT);
            match is_up.then(call) {
                Some(Ok(more)) => followers.extend(more),
                _ => unreported.push(peer.name),
            }
        }
        (followers, unreported)
    }

    /// What `portcullis operate` gets for this command. `None`: it does not apply to this host.
    fn host_report(self: &Arc<Self>, command: &str) -> Option<Fields> {
        let operation = Operation::Words(command.into());
        match self.handle(Request::new(None, Caller::Local("status".into()), operation)) {
            Value::Object(report) if report.get("ok").is_some_and(|ok| ok == true) => Some(report),
            _ => None,
        }
    }
}

/// The cells of a table with one row, and the values beside the table.
fn flattened(mut report: Fields) -> Fields {
    let row = report.get("rows").and_then(|rows| rows[0].as_object()).cloned();
    report.retain(|name, _| !["ok", "columns", "rows", "more"].contains(&name.as_str()));
    report.extend(row.unwrap_or_default());
    report
}

fn usage(engine: &Engine) -> Usage {
    let sessions = engine.sessions();
    Usage {
        open_orders: engine.open_orders(),
        orders_max: engine.limits().orders_max,
        sessions: sessions.len(),
        sessions_connected: sessions.iter().filter(|session| session.bound.is_some()).count(),
    }
}
