//! Decides where a request is executed, and who has sent it.

use super::commands::UPGRADE_FIRST;
use super::peers::Message;
use super::{Handled, Service};
use crate::operator::{cluster, host};
use admin::client::{self, Failure};
use admin::entity::status_of;
use admin::internal::Control;
use admin::secrets::token_hash;
use admin::tables::{AdminKey, Role, Status};
use admin::words::market_command;
use admin::{Caller, Fields, Kind, Operation, Query, Request, Response};
use app::operator::COMMAND_TIMEOUT;
use config::planning::store::{fields, typed};
use engine::log::Rules;
use sbe_schemas::types::AdminResult;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// Requests of the admin API that run at once. The socket has as many more, for emergencies.
const ACTIVE_MAX: usize = 32;

const _: () = assert!(2 * ACTIVE_MAX <= acceptors::operator_answers::ANSWERS_MAX);

const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// Time for the leader to report its status.
const STATUS_TIMEOUT: Duration = Duration::from_secs(2);

/// Length of `AdminRequest.author`.
const AUTHOR_BYTES: usize = 64;

/// A request on its way to the leader.
#[derive(Clone, Deserialize, Serialize)]
pub(super) struct Routed {
    pub(super) request: Request,
    /// The host that received it.
    pub(super) host: String,
    /// For `reload-secrets` and `add-instruments`: the tables of that host's file.
    pub(super) tables: Option<(Kind, Vec<Fields>)>,
}

impl Service {
    /// Executes a request here or on the leader.
    pub(super) fn handle(self: &Arc<Self>, request: Request) -> Value {
        let (id, is_command, dry_run) = (request.id.clone(), request.is_command(), request.dry_run);
        let mut response = self.route(request).unwrap_or_else(|response| json!(response));
        if is_command && self.has_requests() {
            response["request_id"] = id.into();
        }
        if dry_run {
            response["dry_run"] = true.into();
        }
        response
    }

    fn route(self: &Arc<Self>, request: Request) -> Handled<Value> {
        let mut tables = None;
        if let Operation::Words(line) = &request.operation {
            if !matches!(request.caller, Caller::Local(_)) && Control::parse(line).is_none() {
                return Err(Response::of(AdminResult::Forbidden).into());
            }
            let words: Vec<&str> = line.split_whitespace().collect();
            let consumers = self.consumers.get().expect("set before the first request");
            match (&words[..], self.leader.get().filter(|_| self.leads())) {
                (["cluster" | "consumers" | "log-level", _, ..], _) if request.dry_run => {
                    return Err(Response::rejected(
                        AdminResult::Invalid,
                        "this command has no dry run",
                    )
                    .into());
                }
                (["cluster"], _) => return Ok(self.cluster_command("")),
                (["log-level", level], _) => return Ok(host::log_level(level, self.set_log_level)),
                (["consumers", words @ ..], _) => return Ok(host::consumers(consumers, words)),
                (["status"], Some((health, _))) => {
                    let mut status = host::status(health);
                    status["consumers"] = host::consumers(consumers, &[])["rows"].take();
                    return Ok(status);
                }
                (["timings"], Some((_, stages))) => return Ok(host::timings(stages)),
                // Scripts find the leader with these.
                (["status" | "timings"], None) => return Err(self.not_leader().into()),
                (["reload-secrets"], _) => tables = Some(self.read_again(Kind::Session)?),
                (["add-instruments"], _) => tables = Some(self.read_again(Kind::Instrument)?),
                _ => {}
            }
        }
        let routed = Routed { request, host: self.name().into(), tables };
        if matches!(routed.request.operation, Operation::Query(Query::Status)) {
            return self.route_status(&routed);
        }
        let Some((kind, tables)) = routed.tables.as_ref().filter(|_| !routed.request.dry_run)
        else {
            return self.send_to_leader(&routed);
        };
        self.remember_reload(*kind, tables, || self.send_to_leader(&routed))
    }

    /// Without a reachable leader, this host reports what it sees.
    fn route_status(self: &Arc<Self>, routed: &Routed) -> Handled<Value> {
        let message = Message::Forwarded(routed.clone());
        let leader = self.leader_address();
        match leader.and_then(|address| self.call(&address, &message, STATUS_TIMEOUT).ok()) {
            None | Some(Value::Null) if self.leads() => self.execute(routed),
            // A host that is still in recovery may not know the caller's key yet.
            None | Some(Value::Null) => self
                .execute(routed)
                .map_err(|_| Response::unavailable("the venue has no reachable leader").into()),
            Some(response) => Ok(response),
        }
    }

    /// Retries across an election. The request id makes that safe.
    fn send_to_leader(self: &Arc<Self>, routed: &Routed) -> Handled<Value> {
        let (deadline, mut doubt) = (Instant::now() + COMMAND_TIMEOUT, None);
        loop {
            let response = match self.leader_address() {
                _ if self.leads() => Ok(self.execute_as_leader(routed)),
                // Just after startup, this host has yet to learn the rules from its log.
                Some(_) if self.rules() == Rules::FIRST => Ok(Value::Null),
                Some(_) if !self.has_requests() => return Err(self.not_leader().into()),
                Some(address) => {
                    self.call(&address, &Message::Forwarded(routed.clone()), client::TIMEOUT)
                }
                None => Ok(Value::Null),
            };
            match response {
                Ok(Value::Null) | Err(Failure::Unreachable(_)) => {}
                // Only a logged result resolves the doubt about an earlier attempt.
                Ok(response) if doubt.is_none() || response["sequence"].is_u64() => {
                    return Ok(response);
                }
                Err(Failure::NoResponse(cause)) if routed.request.is_command() => {
                    doubt = Some(cause)
                }
                Ok(_) | Err(Failure::NoResponse(_)) => {}
                Err(failure) => return Err(failure.response(false).into()),
            }
            if Instant::now() > deadline {
                return Err(doubt
                    .map_or(
                        Response::unavailable("the venue has no reachable leader"),
                        Response::unknown,
                    )
                    .into());
            }
            std::thread::sleep(RETRY_INTERVAL);
        }
    }

    pub(super) fn leads(&self) -> bool {
        let is_deposed = self
            .cluster
            .as_ref()
            .is_some_and(|(shared, _)| shared.has_lost_lead.load(Ordering::Acquire));
        self.leader.get().is_some() && !is_deposed
    }

    /// Null: this host does not lead.
    pub(super) fn execute_as_leader(self: &Arc<Self>, routed: &Routed) -> Value {
        if !self.leads() {
            return Value::Null;
        }
        let active_max = if matches!(routed.request.caller, Caller::Local(_)) {
            2 * ACTIVE_MAX
        } else {
            ACTIVE_MAX
        };
        let result = match self.active.fetch_add(1, Ordering::AcqRel) {
            active if active < active_max => self.execute(routed),
            _ => {
                Err(Response::unavailable("too many admin requests are running; try again").into())
            }
        };
        self.active.fetch_sub(1, Ordering::AcqRel);
        result.unwrap_or_else(|response| json!(response))
    }

    fn execute(self: &Arc<Self>, Routed { request, host, tables }: &Routed) -> Handled<Value> {
        let (author, role) = self.authenticate(&request.caller, host)?;
        let command = match (&request.operation, tables) {
            (Operation::Query(query), _) => {
                return Ok(json!(self.query(query.clone(), author, role)?));
            }
            (Operation::Command(command), _) => command.clone(),
            (Operation::Words(_), Some((Kind::Instrument, _))) if !self.has_requests() => {
                return Err(Response::unavailable(UPGRADE_FIRST).into());
            }
            (Operation::Words(_), Some((kind, tables))) => {
                return self.reload(request, &author, *kind, tables.clone());
            }
            (Operation::Words(line), None) => {
                if let Some(control) = Control::parse(line) {
                    let invalid = |error| Response::rejected(AdminResult::Invalid, error);
                    return Ok(json!(self.control(
                        request,
                        &author,
                        role,
                        control.map_err(invalid)?
                    )?));
                }
                match line.trim().split_once(char::is_whitespace).unwrap_or((line.trim(), "")) {
                    ("show", words) => {
                        let mut table = self.show_words(words)?;
                        table["ok"] = true.into();
                        return Ok(table);
                    }
                    ("cluster", words) => return Ok(self.cluster_command(words)),
                    _ => market_command(line)
                        .map_err(|error| Response::rejected(AdminResult::Invalid, error))?,
                }
            }
        };
        Ok(json!(self.command(request, &author, role, command)?))
    }

    fn cluster_command(&self, words: &str) -> Value {
        cluster::execute(words, self.cluster.as_ref().map(|(shared, _)| shared), || {
            self.link.wake()
        })
    }

    /// The caller's name in the audit trail, and its role.
    fn authenticate(&self, caller: &Caller, host: &str) -> Handled<(String, Role)> {
        let hash = match caller {
            Caller::Local(name) => return Ok((author(name, host), Role::Administrator)),
            Caller::Token(token) => Some(token_hash(token)),
        };
        let store = self.store();
        let active = store
            .range(Kind::AdminKey, "")
            .map(|(_, key)| fields(key))
            .filter(|key| status_of(key) == Status::Active);
        let key =
            active.map(|key| typed::<AdminKey>(Kind::AdminKey, &key)).find(|key| key.token == hash);
        key.map(|key| (format!("key:{}", key.name), key.role))
            .ok_or_else(|| Response::unauthorized().into())
    }
}

/// `NAME@HOST` in printable ASCII. A name that is too long ends in `...`.
pub(super) fn author(name: &str, host: &str) -> String {
    let printable = |text: &str| text.as_bytes().escape_ascii().to_string().replace(' ', "_");
    let (mut name, host) = (printable(name), printable(host));
    let room = AUTHOR_BYTES.saturating_sub(host.len() + 1);
    if name.len() > room {
        name.replace_range(room.saturating_sub(3).., "...");
    }
    format!("{name}@{host}")
}
