//! Executes commands on the leader. Accepted or rejected, each is logged with its author.
//!
//! Next: `changes.rs` (reference data), `controls.rs` (what depends on the state) and `actions.rs`.

use crate::actions::{self, padded, result_of};
use crate::approvals::{named_in, state_of};
use crate::bounds::{self, ARGUMENTS_BYTES_MAX, FORBIDDEN_BYTES_MAX, FORBIDDEN_COST_NS};
use crate::catalog::Catalog;
use crate::credentials::Protector;
use crate::preview::preview;
use crate::queries::{CHANGES_MAX, audit_entry};
use crate::request::{LIGHT_BYTES_MAX, Parsed};
use crate::{Core, ENGINE_TIMEOUT, Handled, positions};
use admin::audit::Note;
use admin::command::Command;
use admin::reference::{Phase, Role};
use admin::request::Request;
use admin::request::{Disconnect, SetPosition, SetSequence};
use admin::secrets::sha256;
use admin::{Fields, Problem, Response};
use anyhow::anyhow;
use config::planning::store::{document, name_of};
use engine::Engine;
use engine::log::admin_request::Change;
use engine::state::admin::references::reversal;
use engine::state::partitions::is_remote;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;
use serde::Serialize;
use serde_json::json;
use std::sync::Arc;
use std::time::Duration;

pub(crate) const LOGGED_BUT_BEHIND: &str = "the command is logged, but its result waits for the shadow engine, which is still catching up with the log";

/// The audit entry of a request with more notes is decoded in a job.
const LIGHT_NOTES_MAX: usize = 4;

const OVER_BUDGET: &str =
    "this key has sent too many rejected requests, so this one was not logged";

/// Id, author and description of a request.
pub(crate) struct Header {
    pub(crate) request: j::AdminRequest,
    /// The first step.
    pub(crate) description: Change,
    sharing: Option<Sharing>,
}

/// What makes a request an action of the whole venue.
#[derive(Clone)]
pub(crate) struct Sharing {
    /// The last step, which stores the action.
    pub(crate) step: Option<Change>,
    /// In a further partition: the request is not logged once a later restriction has overtaken it.
    pub(crate) lift: Option<Lift>,
}

/// An action of partition 1 that lifts the restriction of a subject.
#[derive(Clone)]
pub(crate) struct Lift {
    pub(crate) subject: Vec<u8>,
    /// Its version in partition 1's catalog, or the number of its job.
    pub(crate) version: u64,
}

impl Header {
    /// `content` tells a retry from another command with the same id.
    pub(crate) fn new(
        id: &str,
        author: &str,
        name: String,
        mut arguments: Fields,
        content: &impl Serialize,
    ) -> Handled<Self> {
        let invalid = |error| Response::rejected(AdminResult::Invalid, error);
        let digest = sha256(&document(&(&name, content)));
        let request = j::AdminRequest {
            request_id: padded(id, "a request id").map_err(invalid)?,
            author: padded(author, "an author").map_err(invalid)?,
            digest: u64::from_le_bytes(*digest.first_chunk().expect("it has 32 bytes")).into(),
            ..Message::ZERO
        };
        bounds::bound_arguments(&mut arguments, ARGUMENTS_BYTES_MAX);
        let mut description = Change::default();
        description.note(&document(&Note::Command(name, arguments)));
        Ok(Self { request, description, sharing: None })
    }

    pub(crate) fn author(&self) -> String {
        name_of(&self.request.author)
    }
}

impl Core {
    pub(crate) async fn command(
        &self,
        parsed: &Arc<Parsed>,
        author: String,
        role: Role,
        sharing: Option<Sharing>,
    ) -> Handled<Response> {
        let request = &parsed.request;
        let command = parsed.command().expect("it is a command");
        if !command.is_permitted(role) {
            let error = format!("this command needs the role {}", json!(command.role()));
            return self.forbid(parsed, author, error).await;
        }
        self.check_payout(command, &author).await?;
        let fixed = Arc::clone(&self.fixed);
        let original = Arc::clone(parsed);
        let prepare = move || -> Handled<_> {
            let mut command = original.command().expect("it is a command").clone();
            let id = &original.request.id;
            let problems = Protector::protect(&mut command, fixed.secrets_key.as_ref(), id);
            let (name, arguments) = command.description();
            let header = Header::new(id, &author, name, arguments, &command.content())?;
            Ok((header, command, problems))
        };
        let may_hash_passwords = match command {
            Command::Create(_, fields) | Command::Set(_, fields) => fields.contains_key("password"),
            _ => matches!(command, Command::Apply(_) | Command::Import(_)),
        };
        let (header, command, problems) =
            self.io.work_if(may_hash_passwords || parsed.is_large, prepare).await?;
        let header = Header { sharing, ..header };
        let response = match command {
            Command::Create(..) | Command::Set(..) | Command::Apply(_) | Command::Import(_) => {
                let draft = move |catalog: &Catalog, engine: &Engine| {
                    catalog.draft(&command, problems, engine)
                };
                return self.change(header, request.dry_run, draft).await;
            }
            Command::Position(set) => self.set_positions(header, request.dry_run, set).await,
            Command::CancelOrder(_)
            | Command::Uncross(_)
            | Command::Reopen(_)
            | Command::Resume(_)
            | Command::Reverse(_)
            | Command::Approve(_)
            | Command::Reject(_) => self.control(header, request.dry_run, command, role).await,
            Command::Ledger(_)
            | Command::Transfer(_)
            | Command::Deposit(_)
            | Command::Withdraw(_)
            | Command::Phase(_)
            | Command::Reference(_)
            | Command::MassAction(_)
            | Command::Bust(_)
            | Command::Disconnect(_)
            | Command::Sequence(_) => self.act(request, header, command).await,
        }?;
        let command = parsed.command().expect("it is a command");
        let response = self.with_cause(response, command).await;
        let response = self.with_caveats(response, command, request.dry_run).await;
        if request.dry_run { self.with_effects(response, command).await } else { Ok(response) }
    }

    /// Rejects a command that the caller's role does not permit.
    async fn forbid(
        &self,
        parsed: &Arc<Parsed>,
        author: String,
        error: String,
    ) -> Handled<Response> {
        let response = Response::rejected(AdminResult::Forbidden, error);
        if parsed.request.dry_run {
            return Ok(response);
        }
        let Some(unlogged) = self.spend(&author, FORBIDDEN_COST_NS) else {
            return Ok(Response { warnings: vec![OVER_BUDGET.into()], ..response });
        };
        // Logged under an id of its own, so that it does not use up another caller's.
        let id = self.fixed.host.random_id();
        let original = Arc::clone(parsed);
        let header = move || {
            let (name, mut arguments) = original.command().expect("it is a command").description();
            bounds::bound_arguments(&mut arguments, FORBIDDEN_BYTES_MAX);
            Header::new(&id, &author, name, arguments, &())
        };
        let header = self.io.work_if(parsed.is_large, header).await?;
        self.log(header, vec![rejection(AdminResult::Forbidden, Vec::new(), unlogged)]).await?;
        Ok(response)
    }

    /// Logs a request that has failed validation.
    pub(crate) async fn reject(
        &self,
        header: Header,
        result: AdminResult,
        problems: Vec<Problem>,
    ) -> Handled<Response> {
        self.with_details(self.log_rejection(header, result, problems).await?).await
    }

    pub(crate) async fn log_rejection(
        &self,
        header: Header,
        result: AdminResult,
        mut problems: Vec<Problem>,
    ) -> Handled<Response> {
        problems.iter_mut().for_each(bounds::shorten_problem);
        // Not `rejected`: only the log knows whether an earlier attempt with this id has succeeded.
        let Some(unlogged) = self.spend(&header.author(), bounds::cost_ns(&problems)) else {
            let error = Some(format!("{OVER_BUDGET}; correct it, or try again later"));
            return Err(Response { problems, error, ..Response::unavailable("") }.into());
        };
        self.log(header, vec![rejection(result, problems, unlogged)]).await
    }

    fn spend(&self, author: &str, cost_ns: u64) -> Option<u64> {
        self.state.borrow_mut().budgets.spend(author, cost_ns, self.io.now())
    }

    /// Executes a command that changes no reference data.
    async fn act(&self, request: &Request, header: Header, command: Command) -> Handled<Response> {
        let encode = || actions::encode(&command, &self.view().names);
        let mut step = encode();
        if step.is_err() {
            // Right after a start, the name may be on its way.
            self.on_engine(|_, _| ()).await?;
            step = encode();
        }
        if let Command::Disconnect(Disconnect { session })
        | Command::Sequence(SetSequence { session, .. }) = &command
            && header.sharing.as_ref().is_none_or(|sharing| sharing.step.is_none())
            && self.fixed.config.is_further_partition()
            && let Ok(comp_id) = padded(session, "a CompID")
            && self.on_engine(move |_, engine| is_remote(engine, &comp_id)).await?
        {
            step = Err(anyhow!("{session} logs on at partition 1; use `operate --partition 1`"));
        }
        if request.dry_run {
            let step = step.map_err(|error| Response::rejected(result_of(&error), error))?;
            return self.preview_action(header.author(), step).await;
        }
        let mut response = match step {
            Ok(step) => self.log(header, vec![step]).await?,
            Err(error) => {
                let result = result_of(&error);
                let name = command.name();
                return self.reject(header, result, vec![Problem::new(name, error, "")]).await;
            }
        };
        if let Command::Disconnect(of) = &command
            && response.ok
            && !response.repeated
            && let Ok(comp_id) = padded(&of.session, "a CompID")
        {
            self.fixed.reference.disconnect(comp_id);
        }
        if let Command::Phase(set) = &command
            && set.phase != Phase::Halted
            && response.ok
            && !response.repeated
        {
            response.warnings.extend(self.phase_warnings(&set.instrument).await);
        }
        if let Command::Ledger(entry) = &command
            && response.ok
        {
            let current = self.view().names.former_assets.get(&entry.asset).cloned();
            response.warnings.extend(
                current.map(|name| format!("{} is read as {name}, its current name", entry.asset)),
            );
            if response.repeated {
                let reference = entry.reference.clone();
                let seq =
                    self.on_engine(move |_, engine| reversal(engine.admin(), reference.as_bytes()));
                response.warnings.extend(seq.await?.map(|seq| {
                    format!("it was reversed at sequence {seq}, and is not booked again")
                }));
            }
        }
        use AdminResult::{Forbidden, Invalid, UnknownAsset};
        let has_problem =
            matches!(response.logged_result(), Some(Invalid | UnknownAsset | Forbidden));
        if has_problem { self.with_details(response).await } else { Ok(response) }
    }

    async fn set_positions(
        &self,
        header: Header,
        dry_run: bool,
        set: SetPosition,
    ) -> Handled<Response> {
        let plan = self.on_engine(move |it, engine| positions::plan(&set, &it.store.names, engine));
        match plan.await? {
            Ok(step) if dry_run => {
                let warning = format!("would change {} positions", step.commands().count());
                Ok(Response { warnings: vec![warning], ..Response::of(AdminResult::Done) })
            }
            Ok(step) => self.log(header, vec![step]).await,
            Err(error) if dry_run => Ok(Response::rejected(AdminResult::Invalid, error)),
            Err(error) => {
                let problems = vec![Problem::new("position", error, "")];
                self.reject(header, AdminResult::Invalid, problems).await
            }
        }
    }

    async fn preview_action(&self, author: String, step: Change) -> Handled<Response> {
        self.on_engine(move |_, engine| {
            let slot = step.commands().next().expect("an action is one command");
            if j::MassAction::read(slot).is_ok() {
                let affected = engine.orders_cancelled_by(slot) as u32;
                return Response { affected, ..Response::of(AdminResult::Done) };
            }
            preview(engine, Some(&author), slot).unwrap_or_else(|| {
                Response::rejected(AdminResult::Invalid, "this command has no dry run")
            })
        })
        .await
    }

    pub(crate) async fn log(&self, header: Header, mut steps: Vec<Change>) -> Handled<Response> {
        steps.insert(0, header.description);
        if let Some(Sharing { step, lift }) = header.sharing {
            // It may have waited for the shadow engine since it was delivered.
            if lift.is_some_and(|lift| self.state.borrow().copy.begun.has_overtaken(&lift)) {
                return Err(Response::unavailable("a later restriction has overtaken it").into());
            }
            steps.extend(step);
        }
        let reply = self.submit(Some(header.request), steps).await?;
        assert!(reply.seq != 0, "a request has a sequence, also if it is repeated");
        self.confirm(reply.seq);
        let response = Response::of(reply.result);
        Ok(Response {
            affected: reply.affected,
            sequence: Some(reply.seq),
            repeated: reply.repeated || response.repeated,
            ..response
        })
    }

    /// Adds the changes and problems from the log, so that a retry gets the same response. Returns
    /// once this host has published them.
    pub(crate) async fn with_details(&self, response: Response) -> Handled<Response> {
        let is_own = response.logged_result() != Some(AdminResult::RequestIdReused);
        let seq = response.sequence.filter(|_| is_own);
        let has_ended = response.logged_result() != Some(AdminResult::InProgress);
        let read = move |_: &mut Catalog, engine: &Engine| {
            let request = engine.admin().requests.at(seq?)?;
            Some((request.clone(), state_of(engine, request)))
        };
        let behind = || Response::unknown(LOGGED_BUT_BEHIND);
        let deadline = self.io.deadline(ENGINE_TIMEOUT);
        // A debit that has waited ends in a later command than its request.
        let (stored, approval) = loop {
            match self.on_engine(read).await.map_err(|_| behind())? {
                None => return Ok(response),
                Some((stored, _)) if has_ended && stored.result == AdminResult::InProgress => {}
                Some(found) => break found,
            }
            if self.io.now() > deadline {
                return Err(behind().into());
            }
            self.io.pause(Duration::from_millis(1)).await;
        };
        let is_heavy = stored.notes.len() > LIGHT_NOTES_MAX
            || stored.notes.iter().any(|note| Note::json_bytes(note) > LIGHT_BYTES_MAX);
        let entry = self.io.work_if(is_heavy, move || audit_entry(&stored, CHANGES_MAX)).await;
        let response = named_in(response, &entry.approvals, approval);
        Ok(Response { changes: entry.changes, changes_omitted: entry.changes_omitted, ..response }
            .with_problems(entry.problems))
    }
}

/// `unlogged`: earlier rejections of the author that are not in the audit trail.
fn rejection(result: AdminResult, mut problems: Vec<Problem>, unlogged: u64) -> Change {
    if unlogged > 0 {
        let problem = format!("{unlogged} earlier rejected requests of this key were not logged");
        problems.push(Problem::new("key", problem, ""));
    }
    let mut step = Change::rejection(result);
    problems.into_iter().for_each(|problem| step.note(&document(&Note::Problem(problem))));
    step
}
