//! Executes commands on the leader. Accepted or rejected, each is logged with its author.

use super::actions::{self, padded, result_of};
use super::credentials::Protector;
use super::queries::{CHANGES_MAX, audit_entry};
use super::{Handled, Service, lock, positions};
use admin::audit::Note;
use admin::entity::{fields_of, redacted};
use admin::request::SetPosition;
use admin::secrets::{fingerprint, random_id, sha256};
use admin::tables::Role;
use admin::{Command, Fields, Key, Problem, Request, Response};
use config::planning::draft::Draft;
use config::planning::plan::Plan;
use config::planning::plan::mixed_versions::has_wide_amount;
use config::planning::store::{Store, document};
use engine::Engine;
use engine::log::admin_request::Change;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;
use serde::Serialize;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// Validation errors of one request that are logged and returned.
const PROBLEMS_MAX: usize = 1000;

pub(super) const UPGRADE_FIRST: &str = "a host of the cluster runs an earlier version; this command and --request-id need the new one on all hosts";

/// Id, author and description of a request.
pub(super) struct Header {
    pub(super) request: j::AdminRequest,
    /// The first step.
    pub(super) description: Change,
}

impl Header {
    /// `content` tells a retry from another command with the same id.
    pub(super) fn new(
        id: &str,
        author: &str,
        (name, arguments): (String, Fields),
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
        let mut description = Change::default();
        description.note(&document(&Note::Command(name, arguments)));
        Ok(Self { request, description })
    }
}

/// What is switched off from before a change is logged until its result is known.
#[derive(Default)]
pub(super) struct Withheld {
    /// No logon may be verified with their old credentials.
    sessions: Vec<String>,
    /// The old calendar must not fill in the times of a new timetable.
    timetable: bool,
}

impl Service {
    pub(super) fn command(
        self: &Arc<Self>,
        request: &Request,
        author: &str,
        role: Role,
        mut command: Command,
    ) -> Handled<Response> {
        if !command.is_permitted(role) {
            // Logged under an id of its own, so that it does not use up another caller's.
            let header = Header::new(&random_id(), author, describe(&command), &())?;
            if !request.dry_run {
                self.log(header, vec![Change::rejection(AdminResult::Forbidden)])?;
            }
            return Ok(Response::rejected(
                AdminResult::Forbidden,
                format!("this command needs the role {}", json!(command.role())),
            ));
        }
        let problems = Protector::protect(&mut command, self.secrets_key.as_ref(), &request.id);
        let header = Header::new(&request.id, author, describe(&command), &command)?;
        match command {
            Command::Create(..) | Command::Set(..) | Command::Apply(_) | Command::Import(_) => {}
            Command::Position(set) => return self.set_positions(header, request.dry_run, set),
            action => return self.act(request, header, action),
        }
        self.change(header, request.dry_run, move |service, store, engine| {
            let mut draft = Draft::default();
            draft.problems = problems;
            match &command {
                Command::Create(kind, fields) => draft.create(store, *kind, fields),
                Command::Set(key, fields) => draft.set(store, key, fields),
                Command::Apply(tables) => draft
                    .apply(store, tables, |key, new, old| service.is_same_secret(key, new, old)),
                Command::Import(tables) => draft.import(store, engine, tables),
                _ => unreachable!("it is an action"),
            }

            draft
        })
    }

    /// Whether a credential of a command is that of a host's file, which may be a fingerprint.
    fn is_same_secret(&self, key: &Key, new: &Value, of_file: &Value) -> bool {
        let opened =
            new.as_str().and_then(|sealed| self.secrets_key.as_ref()?.open(&key.id, sealed));
        new == of_file || opened.is_some_and(|secret| *of_file == fingerprint(&key.id, &secret))
    }

    /// Executes a command that changes no reference data.
    fn act(
        self: &Arc<Self>,
        request: &Request,
        header: Header,
        command: Command,
    ) -> Handled<Response> {
        let encode = || actions::encode(&command, &self.store().names);
        let mut step = encode();
        if step.is_err() {
            // Right after a start, the name may be on its way.
            self.on_engine(|_, _| ())?;
            step = encode();
        }
        if !self.is_upgraded()
            && step.as_ref().is_ok_and(|step| step.commands().any(has_wide_amount))
        {
            return Err(Response::unavailable(UPGRADE_FIRST).into());
        }
        if request.dry_run || !self.has_requests() {
            let step = step.map_err(|error| Response::rejected(result_of(&error), error))?;
            return if request.dry_run {
                self.preview_action(command, step)
            } else {
                self.act_without_id(request, &command, step)
            };
        }
        let step = step.unwrap_or_else(|error| {
            rejection(result_of(&error), vec![Problem::new(describe(&command).0, error, "")])
        });
        let response = self.log(header, vec![step])?;
        if let Command::Disconnect(of) = &command
            && response.ok
            && !response.repeated
            && let Ok(comp_id) = padded(&of.session, "a CompID")
        {
            self.reference.disconnect(comp_id);
        }
        let has_problem =
            matches!(response.result.as_str(), "Invalid" | "UnknownAsset" | "Forbidden");
        if has_problem { self.with_details(response) } else { Ok(response) }
    }

    fn set_positions(
        self: &Arc<Self>,
        header: Header,
        dry_run: bool,
        set: SetPosition,
    ) -> Handled<Response> {
        if !self.is_upgraded() {
            return Err(Response::unavailable(UPGRADE_FIRST).into());
        }
        let planned = self.on_engine(move |service, engine| {
            positions::plan(&set, &service.store().names, engine)
        })?;
        match planned {
            Ok(step) if dry_run => {
                let warning = format!("would change {} positions", step.commands().count());
                Ok(Response { warnings: vec![warning], ..Response::of(AdminResult::Done) })
            }
            Ok(step) => self.log(header, vec![step]),
            Err(error) if dry_run => Ok(Response::rejected(AdminResult::Invalid, error)),
            Err(error) => {
                let step =
                    rejection(AdminResult::Invalid, vec![Problem::new("position", error, "")]);
                self.with_details(self.log(header, vec![step])?)
            }
        }
    }

    /// During a rolling upgrade, the commands of earlier versions work as they did there.
    fn act_without_id(
        &self,
        request: &Request,
        command: &Command,
        step: Change,
    ) -> Handled<Response> {
        let is_unsafe_retry =
            request.is_id_given && matches!(command, Command::Deposit(_) | Command::Withdraw(_));
        if is_unsafe_retry
            || matches!(command, Command::Ledger(_) | Command::Disconnect(_) | Command::Sequence(_))
        {
            return Err(Response::unavailable(UPGRADE_FIRST).into());
        }
        let answer = self.link.execute(None, &[step])?;
        Ok(Response {
            affected: answer.affected,
            sequence: Some(answer.seq),
            ..Response::of(answer.result)
        })
    }

    fn preview_action(self: &Arc<Self>, command: Command, step: Change) -> Handled<Response> {
        self.on_engine(move |_, engine| {
            let slot = step.commands().next().expect("an action is one command");
            match (command, j::LedgerPost::read(slot)) {
                (_, Ok(post)) => super::ledger::preview(engine, &post),
                (Command::MassAction(_), _) => Response {
                    affected: engine.orders_cancelled_by(slot) as u32,
                    ..Response::of(AdminResult::Done)
                },
                _ => Response::rejected(
                    AdminResult::Invalid,
                    "only reference data, ledger entries, positions and mass actions have a dry run",
                ),
            }
        })
    }

    /// Plans, logs and publishes a change of reference data.
    pub(super) fn change(
        self: &Arc<Self>,
        header: Header,
        dry_run: bool,
        draft: impl FnOnce(&Self, &Store, &Engine) -> Draft + Send + 'static,
    ) -> Handled<Response> {
        if !self.has_requests() {
            return Err(Response::unavailable(UPGRADE_FIRST).into());
        }
        let mut withheld = lock(&self.changing);
        self.barrier()?;
        let id = header.request.request_id;
        let mut plan = self.on_engine(move |service, engine| {
            let (store, first) = (service.store(), engine.admin().requests.find(text(&id)));
            if !dry_run && first.is_some_and(|first| first.result != AdminResult::Interrupted) {
                // The engine repeats the first result, unless that expires just now.
                return Ok(Plan {
                    steps: vec![Change::rejection(AdminResult::Interrupted)],
                    ..Plan::default()
                });
            }
            let mut draft = draft(service, &store, engine);
            (draft.rules, draft.is_dry_run) = (Some(service.rules()), dry_run);
            if store.file_digest.is_none() && draft.file_digest.is_none() {
                return Err(Box::new(Response::unavailable(
                    "the leader's file is not in the log yet; `drift` shows why",
                )));
            }
            Ok(Plan::new(draft, &store, engine, &service.host))
        })??;
        self.check_hosts(&mut plan);
        if dry_run {
            return Ok(preview(plan));
        }
        if !plan.problems.is_empty() {
            let step = rejection(plan.rejection.unwrap_or(AdminResult::Invalid), plan.problems);
            return self.with_details(self.log(header, vec![step])?);
        }
        plan.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        if plan.changes_calendar {
            withheld.timetable = true;
            self.link.set_timetable((None, Vec::new()))?;
        }
        plan.revoked.iter().for_each(|id| self.set_access(id, None));
        withheld.sessions.extend(plan.revoked);
        let response = match (self.log(header, plan.steps)?, plan.summary) {
            (response, Some(summary)) if response.ok => {
                let published = self.on_engine(|_, _| ());
                published.map_err(|_| Response::unknown("the venue is still catching up"))?;
                Response { data: Some(json!(summary)), ..response }
            }
            (response, _) => self.with_details(response)?,
        };
        self.restore(&mut withheld);
        Ok(Response { warnings: plan.warnings, ..response })
    }

    /// Restores what a request with an unknown outcome has left withheld.
    pub(super) fn restore_withheld(self: &Arc<Self>) -> Handled<()> {
        let mut withheld = lock(&self.changing);
        if withheld.timetable || !withheld.sessions.is_empty() {
            self.barrier()?;
            self.on_engine(|_, _| ())?;
            self.restore(&mut withheld);
        }
        Ok(())
    }

    fn restore(&self, withheld: &mut Withheld) {
        let store = self.store();
        withheld.sessions.drain(..).for_each(|id| self.publish_session(&store, &id));
        if withheld.timetable {
            let timetable = self.timetable(&store).expect("this host has validated it");
            withheld.timetable = self.link.set_timetable(timetable).is_err();
        }
    }

    pub(super) fn log(&self, header: Header, mut steps: Vec<Change>) -> Handled<Response> {
        steps.insert(0, header.description);
        let answer = self.link.execute(Some(&header.request), &steps)?;
        self.confirmed.fetch_max(answer.seq, Ordering::AcqRel);
        let response = Response::of(answer.result);
        Ok(Response {
            affected: answer.affected,
            sequence: Some(answer.seq),
            repeated: answer.repeated || response.repeated,
            ..response
        })
    }

    /// Adds the changes and problems from the log, so that a retry gets the same response. Returns
    /// once this host has published them.
    pub(super) fn with_details(self: &Arc<Self>, response: Response) -> Handled<Response> {
        let seq = response.sequence.filter(|_| response.result != "RequestIdReused");
        let stored = self.on_engine(move |_, engine| engine.admin().requests.at(seq?).cloned());
        let stored =
            stored.map_err(|_| Response::unknown("the venue is still catching up with its log"))?;
        let Some(stored) = stored.as_ref().map(audit_entry) else { return Ok(response) };
        let (entry, response) =
            (stored.entry, super::approvals::named_in(response, &stored.approvals));
        Ok(Response { changes: entry.changes, changes_omitted: entry.changes_omitted, ..response }
            .with_problems(entry.problems))
    }
}

fn preview(mut plan: Plan) -> Response {
    if !plan.problems.is_empty() {
        return Response::of(plan.rejection.unwrap_or(AdminResult::Invalid))
            .with_problems(limited(plan.problems));
    }
    let changes_omitted = plan.changes.len().saturating_sub(CHANGES_MAX);
    plan.changes.truncate(CHANGES_MAX);
    Response {
        affected: plan.affected as u32,
        changes: plan.changes,
        data: plan.summary.map(|summary| json!(summary)),
        warnings: plan.warnings,
        changes_omitted,
        ..Response::of(AdminResult::Done)
    }
}

pub(super) fn rejection(result: AdminResult, problems: Vec<Problem>) -> Change {
    let mut step = Change::rejection(result);
    limited(problems).into_iter().for_each(|problem| step.note(&document(&Note::Problem(problem))));
    step
}

fn limited(mut problems: Vec<Problem>) -> Vec<Problem> {
    if problems.len() > PROBLEMS_MAX {
        let more = problems.drain(PROBLEMS_MAX..).count();
        problems.push(Problem::new(
            "request",
            format!("{more} more errors"),
            "correct those above first",
        ));
    }
    problems
}

/// Name and arguments of a command, for the audit trail.
fn describe(command: &Command) -> (String, Fields) {
    let entity = |key: &Key, fields: &Fields| {
        // A misspelt field may hold a secret.
        let (known, mut fields) = (key.kind.properties(), redacted(fields.clone()));
        fields.retain(|name, _| known.contains_key(name) && name != "password");
        fields_of(&json!({"kind": key.kind, "id": key.id, "fields": fields}))
    };
    match command {
        Command::Create(kind, fields) => ("create".into(), entity(&Key::of(*kind, fields), fields)),
        Command::Set(key, fields) => ("set".into(), entity(key, fields)),
        Command::Apply(_) => ("apply".into(), Fields::new()),
        Command::Import(_) => ("import".into(), Fields::new()),
        action => {
            let (name, arguments) =
                fields_of(action).into_iter().next().expect("serde tags a variant");
            (name, fields_of(&arguments))
        }
    }
}
