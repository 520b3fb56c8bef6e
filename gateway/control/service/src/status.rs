//! The venue's health in one response. It logs nothing and needs no quorum, so it can be polled,
//! and it works during an outage.

use crate::operator::cluster::Overview;
use crate::operator::host::{HealthRow, HostReply};
use crate::request::Message;
use crate::{Catalog, Core, Handled, markets};
use admin::Fields;
use admin::current_problems::StatusWithProblems;
use admin::entity::fields_of;
use admin::inspect::{Follower, Usage, VenueStatus};
use admin::market_state::MarketState;
use admin::reference::Role;
use engine::Engine;
use serde_json::json;
use std::time::Duration;
use storage::journal::Durability;

/// After this timeout, the status omits the engine's values.
const ENGINE_QUERY_TIMEOUT: Duration = Duration::from_millis(500);
/// The same for the followers and the problems of another host.
pub(crate) const PEER_TIMEOUT: Duration = Duration::from_millis(300);

impl Core {
    pub(crate) async fn status(&self, caller: String, role: Role) -> StatusWithProblems {
        let problems = self.problems_of_venue().await;
        let (followers, unreported_hosts) = self.all_followers().await;
        let health = self.health().await;
        let usage = self.io.on_engine(ENGINE_QUERY_TIMEOUT, |_, engine| usage(engine)).await;
        // An engine that has not answered would make the status wait twice.
        let markets = if usage.is_some() { self.markets().await } else { None };
        let host = &self.fixed.host;
        let status = VenueStatus {
            caller,
            role,
            host: self.fixed.name().into(),
            leads: self.leads(),
            version: app::VERSION.into(),
            has_drift: self.state.borrow().has_drift,
            health,
            cluster: host.cluster().map(|shared| json!(Overview::of(shared))),
            usage,
            followers,
            unreported_hosts,
            // Callers compute rates from these three, so nothing waits between them.
            timings: self.leading().map(|leading| leading.stages.json()),
            sequence: host.committed_seq(),
            time_ms: host.utc_ns() / 1_000_000,
        };
        let mut status = StatusWithProblems::new(status, problems);
        status.timing_conditions = Some(self.timing_conditions());
        status.markets = markets;
        status
    }

    /// `None`: the engine has not answered in time.
    async fn markets(&self) -> Option<Vec<MarketState>> {
        let now = self.fixed.host.utc_ns();
        let states = move |catalog: &mut Catalog, engine: &Engine| {
            markets::states(engine, &catalog.store.settings(&catalog.fixed.config), now)
        };
        self.io.on_engine(ENGINE_QUERY_TIMEOUT, states).await
    }

    /// Each of them can multiply the latency.
    pub(crate) fn timing_conditions(&self) -> String {
        let durability = match self.fixed.config.host.durability {
            Durability::Disk => "durability disk (each commit waits for the device)",
            Durability::Process => "durability process",
            Durability::None => "durability none",
        };
        let build = if app::IS_OPTIMISED { "" } else { ", unoptimised build" };
        format!("{durability}{build}")
    }

    /// `operate status`. Scripts find the leader with it.
    pub(crate) async fn status_line(&self) -> Handled<HostReply> {
        let health = HealthRow::of(&self.leading().ok_or_else(|| self.not_leader())?.health);
        let consumers = self.on_host(|host| host.consumers().ok()).await;
        let problems = self.problems_of_venue().await;
        let markets = self.markets().await;
        let partition = self.partitions().map(|(own, _)| own);
        Ok(HostReply::Status { health, consumers, problems, markets, partition })
    }

    /// `None`: this host does not lead.
    async fn health(&self) -> Option<Fields> {
        let mut health = fields_of(&HealthRow::of(&self.leading()?.health));
        health.insert("consumers".into(), json!(self.on_host(|host| host.consumers().ok()).await));
        Some(health)
    }

    pub(crate) fn own_followers(&self) -> Vec<Follower> {
        let follower =
            |(address, sequence)| Follower { host: self.fixed.name().into(), address, sequence };
        self.fixed.host.followers().into_iter().map(follower).collect()
    }

    /// A consumer can follow any host. Also returns the hosts that did not respond.
    async fn all_followers(&self) -> (Vec<Follower>, Vec<String>) {
        let mut followers = self.own_followers();
        let mut unreported = Vec::new();
        for peer in self.peers() {
            let is_up = self.fixed.host.cluster().is_some_and(|it| it.peer(peer.id).is_some());
            let call = self.io.ask_peer::<Vec<_>>(&peer.address, Message::Followers, PEER_TIMEOUT);
            if is_up && let Some(more) = call.await {
                followers.extend(more);
            } else {
                unreported.push(peer.name);
            }
        }
        (followers, unreported)
    }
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
