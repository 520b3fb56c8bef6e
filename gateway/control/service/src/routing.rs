//! Decides where a request is executed, and who has sent it.

use crate::authors::{KEY_PREFIX, author};
use crate::operator::cluster::{self, Begun, ClusterCommand};
use crate::operator::host::{self, HostReply};
use crate::partitions::confirmation::Awaited;
use crate::reply::{Body, Relayed, Reply};
use crate::request::{Inbound, Line, Message, Parsed, Routed, Source};
use crate::{Core, Handled, Host, Leading};
use admin::client::{self, Failure};
use admin::reference::Role;
use admin::request::{Operation, Request};
use admin::secrets::token_hash;
use admin::{Caller, Outcome, Query, Response};
use app::operator::COMMAND_TIMEOUT;
use sbe_schemas::types::AdminResult;
use std::sync::Arc;
use std::time::Duration;

/// Requests of the admin API that run at once. The socket has as many more, for emergencies.
const ACTIVE_MAX: usize = 32;

const _: () = assert!(2 * ACTIVE_MAX <= acceptors::operator_responses::RESPONSES_MAX);

const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Time for the leader to report its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// The result of one attempt to reach the leader; `Ok(None)`: that host does not lead.
type Attempt = Result<Option<Body>, Failure>;

impl Core {
    pub(crate) async fn serve(&self, Inbound(source): Inbound) -> Reply {
        let body = match source {
            Source::Client(parsed) => return self.serve_client(&parsed).await,
            // Outside a cluster the member key only reads.
            Source::Forwarded(_) if self.fixed.host.cluster().is_none() => {
                Body::Response(Response::unauthorized())
            }
            Source::Forwarded(routed) if self.leads() => self.execute_as_leader(&routed).await,
            Source::Forwarded(_) => Body::NotLeader,
            Source::Report => Body::Report(self.report().await),
            Source::Drift => Body::Drift(self.own_drift().await),
            Source::Followers => Body::Followers(self.own_followers()),
            Source::Problems => Body::Problems(self.problems_of_host()),
            Source::Survey(request) => {
                self.on_survey(*request).await.map_or_else(Body::from, Body::Response)
            }
            Source::Poll(poll) => Body::Polled(self.on_poll(poll).await),
            Source::Urgent(poll) => Body::Urgent(self.on_urgent_poll(poll).await),
        };
        body.into()
    }

    /// Executes a request here or on the leader.
    async fn serve_client(&self, parsed: &Arc<Parsed>) -> Reply {
        let parsed = &self.with_partitions_resolved(parsed);
        let body = self.route(parsed).await.unwrap_or_else(Body::from);
        let request = &parsed.request;
        let request_id = parsed.is_command.then(|| request.id.clone());
        Reply { body: body.into(), request_id, dry_run: request.dry_run }
    }

    async fn route(&self, parsed: &Arc<Parsed>) -> Handled<Body> {
        let request = &parsed.request;
        let host = self.fixed.name().into();
        let mut routed = Routed { parsed: Arc::clone(parsed), host, tables: None };
        match (&request.operation, &parsed.line) {
            (Operation::Words(_), None) => return Err(Response::of(AdminResult::Forbidden).into()),
            (Operation::Query(Query::Status), _) => return self.route_status(&routed).await,
            (_, Some(line)) if request.dry_run && line.is_immediate() => {
                let error = "this command has no dry run";
                return Err(Response::rejected(AdminResult::Invalid, error).into());
            }
            (_, Some(Line::Reload(kind))) => {
                let tables = Arc::new(self.read_again(*kind).await?);
                routed.tables = Some(Arc::clone(&tables));
                if !request.dry_run {
                    return self.remember_reload(tables, self.send_to_leader(&routed)).await;
                }
            }
            (_, Some(line)) => {
                if let Some(body) = self.execute_here(line).await? {
                    return Ok(body);
                }
            }
            (_, None) => {}
        }
        self.send_to_leader(&routed).await
    }

    /// `None`: the line is for the leader.
    async fn execute_here(&self, line: &Line) -> Handled<Option<Body>> {
        let reply = match line {
            Line::Cluster(command @ ClusterCommand::Overview) => {
                return Ok(Some(self.cluster_command(command).await));
            }
            Line::LogLevel(level) => {
                let level = level.clone();
                self.on_host(move |host| host::done(host.set_log_level(&level))).await
            }
            Line::Consumers => self.on_host(host::consumers).await,
            Line::RemoveConsumer(name) => {
                let name = name.clone();
                self.on_host(move |host| host::remove_consumer(host, &name)).await
            }
            Line::InvalidConsumers => {
                HostReply::Failed("expected `consumers` or `consumers remove NAME`".into())
            }
            Line::Status => self.status_line().await?,
            Line::Timings => {
                let stages = self.leading().ok_or_else(|| self.not_leader())?.stages.json();
                HostReply::Timings { stages, conditions: Some(self.timing_conditions()) }
            }
            _ => return Ok(None),
        };
        Ok(Some(Body::Host(reply)))
    }

    /// Runs a job that calls the host's blocking methods.
    pub(crate) async fn on_host<T: Send + 'static>(
        &self,
        job: impl FnOnce(&dyn Host) -> T + Send + 'static,
    ) -> T {
        let host = Arc::clone(&self.fixed.host);
        self.io.work(move || job(&*host)).await
    }

    /// Without a reachable leader, this host reports what it sees.
    async fn route_status(&self, routed: &Routed) -> Handled<Body> {
        if let Some(address) = self.leader_address()
            && let Ok(Some(body)) = self.forward(&address, routed, STATUS_TIMEOUT).await
        {
            return Ok(body);
        }
        match self.execute(routed).await {
            // A host that is still in recovery may not know the caller's key yet.
            Err(_) if !self.leads() => Err(no_leader().into()),
            result => result,
        }
    }

    async fn forward(&self, address: &str, routed: &Routed, timeout: Duration) -> Attempt {
        let message = Message::Forwarded(routed.clone());
        let reply: Option<Relayed> = self.io.call_peer(address, message, timeout).await?;
        Ok(reply.map(Body::Relayed))
    }

    /// Retries across an election. The request id makes that safe.
    async fn send_to_leader(&self, routed: &Routed) -> Handled<Body> {
        let deadline = self.io.deadline(COMMAND_TIMEOUT);
        let mut doubt = None;
        loop {
            let led = self.leads();
            let attempt = match self.leader_address() {
                _ if led => Ok(Some(self.execute_as_leader(routed).await)),
                Some(address) => self.forward(&address, routed, client::TIMEOUT).await,
                None => Ok(None),
            };
            match attempt {
                // Only a logged result resolves the doubt about an earlier attempt.
                Ok(Some(body)) if doubt.is_none() || body.is_logged() => return Ok(body),
                Err(Failure::NoResponse(cause)) if routed.parsed.is_command => {
                    doubt = Some(cause);
                }
                Ok(_) | Err(Failure::NoResponse(_) | Failure::Unreachable(_)) => {}
                Err(failure) => return Err(failure.response(false).into()),
            }
            if self.io.now() > deadline {
                return Err(doubt.map_or_else(no_leader, Response::unknown).into());
            }
            let has_taken_over = || (!led && self.leads()).then_some(());
            self.io.until(self.io.after(RETRY_INTERVAL), has_taken_over).await;
        }
    }

    pub(crate) fn leads(&self) -> bool {
        self.state.borrow().leading.is_some() && !self.fixed.host.has_lost_lead()
    }

    pub(crate) fn leading(&self) -> Option<Leading> {
        self.state.borrow().leading.clone().filter(|_| self.leads())
    }

    async fn execute_as_leader(&self, routed: &Routed) -> Body {
        let is_local = matches!(routed.parsed.request.caller, Caller::Local(_));
        if self.state.borrow().active >= if is_local { 2 * ACTIVE_MAX } else { ACTIVE_MAX } {
            let error = "too many admin requests are running; try again";
            return Body::Response(Response::unavailable(error));
        }
        self.state.borrow_mut().active += 1;
        let result = self.execute(routed).await;
        self.state.borrow_mut().active -= 1;
        if let Ok(Body::Response(response)) = &result {
            assert_eq!(response.ok, response.outcome == Outcome::Done, "`ok` is its outcome");
            let is_dry_run = routed.parsed.request.dry_run;
            assert!(!is_dry_run || response.sequence.is_none(), "a dry run logs nothing");
        }
        result.unwrap_or_else(Body::from)
    }

    async fn execute(&self, routed: &Routed) -> Handled<Body> {
        let parsed = &routed.parsed;
        let (author, role) = self.authenticate(&parsed.request.caller, &routed.host)?;
        if let Operation::Venue(read) = &parsed.request.operation {
            return self.read_venue(read, parsed.line.as_ref()).await;
        }
        if let Some(Line::Relay(relay)) = &parsed.line {
            let request = Request { operation: relay.operation.clone(), ..parsed.request.clone() };
            return self.relay(relay.partition, request, author).await;
        }
        let body = self.execute_for(routed, author, role).await?;
        Ok(self.with_scope(parsed, body))
    }

    async fn execute_for(
        &self,
        Routed { parsed, tables, .. }: &Routed,
        author: String,
        role: Role,
    ) -> Handled<Body> {
        let request = &parsed.request;
        let invalid = |error: &str| Response::rejected(AdminResult::Invalid, error);
        Ok(Body::Response(match (&request.operation, &parsed.line, tables) {
            (Operation::Query(query), ..) => self.query(query.clone(), author, role).await?,
            (Operation::Command(_), ..) | (_, Some(Line::Command(_)), _) => {
                return self.command_for_venue(parsed, author, role, None).await;
            }
            (_, Some(Line::Reload(_)), Some(tables)) => {
                let mut body = self.reload(request, author, Arc::clone(tables)).await?;
                let awaited = Awaited::of_changes(&mut body);
                return Ok(self.with_copies(body, awaited, request.dry_run).await);
            }
            (Operation::Export(page), ..) => {
                self.export_page(page, self.begin_export(page.has_balances)).await?
            }
            (Operation::Show(table, paging), ..) => self.show_page(table.clone(), paging).await?,
            (_, Some(Line::Show(table, paging)), _) => {
                return Ok(Body::Rows(self.show_line(table.clone(), paging).await?));
            }
            (_, Some(Line::Cluster(command)), _) => return Ok(self.cluster_command(command).await),
            (_, Some(Line::Invalid(error)), _) => invalid(error),
            (_, Some(_), _) => invalid("this command is for one host, and cannot be forwarded"),
            (_, None, _) => Response::of(AdminResult::Forbidden),
        }))
    }

    async fn cluster_command(&self, command: &ClusterCommand) -> Body {
        let host = &self.fixed.host;
        let change = match cluster::begin(command, host.cluster()) {
            Begun::Rejected(response) => return response.into(),
            Begun::Overview(overview) => return Body::Host(HostReply::Cluster(*overview)),
            Begun::Pending(change) => change,
        };
        let deadline = self.io.deadline(cluster::CHANGE_TIMEOUT);
        while self.io.now() < deadline {
            host.wake_replica();
            if let Some(response) = change.outcome() {
                return Body::Response(response);
            }
            self.io.pause(cluster::POLL_INTERVAL).await;
        }
        Body::Response(cluster::timed_out())
    }

    /// The caller's name in the audit trail, and its role.
    fn authenticate(&self, caller: &Caller, host: &str) -> Handled<(String, Role)> {
        let hash = match caller {
            Caller::Local(name) => return Ok((author(name, host), Role::Administrator)),
            Caller::Token(token) => Some(token_hash(token)),
        };
        let view = self.view();
        let key = view.admin_keys.iter().find(|key| key.token == hash);
        let key =
            key.filter(|key| !self.state.borrow().revocations.has_admin_key(&key.name, view.seq));
        let key = key.ok_or_else(Response::unauthorized)?;
        Ok((format!("{KEY_PREFIX}{}", key.name), key.role))
    }
}

fn no_leader() -> Response {
    Response::unavailable("the venue has no reachable leader")
}
