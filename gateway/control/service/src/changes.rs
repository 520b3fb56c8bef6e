//! Executes a change of reference data: drafts, plans, logs and publishes it.

use crate::catalog::{Catalog, Fixed};
use crate::commands::{Header, LOGGED_BUT_BEHIND};
use crate::queries::CHANGES_MAX;
use crate::{Core, Handled, bounds, last_administrator};
use admin::command::Command;
use admin::secrets::fingerprint;
use admin::{Key, Problem, Response};
use config::planning::draft::Draft;
use config::planning::plan::Plan;
use engine::Engine;
use engine::log::admin_request::Change;
use sbe_schemas::header::text;
use sbe_schemas::types::AdminResult;
use serde_json::{Value, json};

/// What is switched off from before a change is logged until its result is known.
#[derive(Clone, Copy, Default)]
pub(crate) struct Withheld {
    /// No logon may be verified with their old credentials.
    sessions: bool,
    /// The old calendar must not fill in the times of a new timetable.
    timetable: bool,
}

impl Catalog {
    /// `problems` are those of the command's credentials.
    pub(crate) fn draft(
        &self,
        command: &Command,
        problems: Vec<Problem>,
        engine: &Engine,
    ) -> Draft {
        let Self { store, fixed, .. } = self;
        let mut draft = Draft::default();
        draft.problems = problems;
        match command {
            Command::Create(kind, fields) => draft.create(store, *kind, fields),
            Command::Set(key, fields) => draft.set(store, key, fields),
            Command::Apply(tables) => {
                draft.apply(store, tables, |key, new, old| fixed.is_same_secret(key, new, old));
            }
            Command::Import(tables) => draft.import(store, engine, tables),
            _ => unreachable!("it changes no reference data"),
        }
        draft
    }
}

impl Core {
    /// Plans, logs and publishes a change of reference data.
    pub(crate) async fn change(
        &self,
        header: Header,
        dry_run: bool,
        draft: impl FnOnce(&Catalog, &Engine) -> Draft + Send + 'static,
    ) -> Handled<Response> {
        let _exclusive = self.io.exclusive().await;
        self.forget_revocations_in_plan();
        self.barrier().await?;
        let id = header.request.request_id;
        let author = header.author();
        let has_partitions = !self.further_partitions().is_empty();
        let plan = self.on_engine(move |catalog, engine| {
            let first = engine.admin().requests.find(text(&id));
            if !dry_run && first.is_some_and(|first| first.result != AdminResult::Interrupted) {
                // The engine repeats the first result, unless that expires just now.
                let steps = vec![Change::rejection(AdminResult::Interrupted)];
                return Ok((Plan { steps, ..Plan::default() }, None, false));
            }
            let mut draft = draft(catalog, engine);
            draft.rules = Some(catalog.rules);
            draft.is_dry_run = dry_run;
            if catalog.store.file_digest.is_none() && draft.file_digest.is_none() {
                return Err(Box::new(Response::unavailable(
                    "the leader's file is not in the log yet; `drift` shows why",
                )));
            }
            let warning = last_administrator::check(&mut draft, &author, &catalog.store);
            let trial = has_partitions.then(|| draft.trial()).flatten();
            let needs_all = has_partitions && draft.needs_every_partition();
            let mut plan = catalog.plan(draft, engine);
            plan.warnings.extend(warning);
            // What a turn would take long to free is freed here.
            plan.problems = bounds::bound_problems(plan.problems);
            if !dry_run {
                plan.changes = Vec::new();
            }
            if !plan.problems.is_empty() {
                plan.steps = Vec::new();
            }
            Ok((plan, trial, needs_all))
        });
        let (mut plan, trial, needs_all) = plan.await??;
        self.check_hosts(&mut plan).await;
        let is_tried = self.try_in_partitions(trial, &mut plan, dry_run).await;
        if needs_all && !is_tried && plan.problems.is_empty() {
            let error = "not every partition has checked this change; send it again, by itself";
            return Err(Response::unavailable(error).into());
        }
        if dry_run {
            return Ok(self.io.work(|| preview(plan)).await);
        }
        if !plan.problems.is_empty() {
            let result = plan.rejection.unwrap_or(AdminResult::Invalid);
            return self.reject(header, result, plan.problems).await;
        }
        plan.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        assert!(plan.changes.is_empty(), "only the log says what a request has changed");
        if plan.changes_calendar {
            self.state.borrow_mut().withheld.timetable = true;
            self.set_timetable((None, Vec::new())).await?;
        }
        if !plan.revoked.is_empty() {
            self.state.borrow_mut().withheld.sessions = true;
            self.io.on_catalog(|catalog| catalog.withhold(plan.revoked)).await;
        }
        let response = match (self.log_change(header, plan.steps).await?, plan.summary) {
            (response, Some(summary)) if response.ok => {
                let published = self.on_engine(|_, _| ()).await;
                published.map_err(|_| Response::unknown(LOGGED_BUT_BEHIND))?;
                let data = Some(self.io.work(move || json!(summary)).await);
                Response { data, ..response }
            }
            (response, _) => self.with_details(response).await?,
        };
        self.restore().await;
        Ok(Response { warnings: plan.warnings, ..response })
    }

    /// Logs a plan, unless a revocation has overtaken it that it would undo.
    async fn log_change(&self, header: Header, steps: Vec<Change>) -> Handled<Response> {
        let _logging = self.io.turn_to_log_change().await;
        if let Some(key) = self.state.borrow().revocations.undone_by(&steps) {
            let error = format!("{key} was suspended or closed meanwhile; send the command again");
            return Err(Response::unavailable(error).into());
        }
        self.log(header, steps).await
    }

    /// Restores what a request with an unknown outcome has left withheld.
    pub(crate) async fn restore_withheld(&self) -> Handled<()> {
        let _exclusive = self.io.exclusive().await;
        let withheld = self.state.borrow().withheld;
        if withheld.timetable || withheld.sessions {
            self.barrier().await?;
            self.on_engine(|_, _| ()).await?;
            self.restore().await;
        }
        Ok(())
    }

    async fn restore(&self) {
        let withheld = self.state.borrow().withheld;
        if withheld.sessions {
            self.io.on_catalog(Catalog::release).await;
            self.state.borrow_mut().withheld.sessions = false;
        }
        if withheld.timetable {
            let timetable = self.io.on_catalog(|it| it.fixed.timetable(&it.store)).await;
            let sent = self.set_timetable(timetable.expect("this host has validated it")).await;
            self.state.borrow_mut().withheld.timetable = sent.is_err();
        }
    }
}

impl Fixed {
    /// Whether a credential of a command is that of a host's file, which may be a fingerprint.
    fn is_same_secret(&self, key: &Key, new: &Value, of_file: &Value) -> bool {
        let opened =
            new.as_str().and_then(|sealed| self.secrets_key.as_ref()?.open(&key.id, sealed));
        new == of_file || opened.is_some_and(|secret| *of_file == fingerprint(&key.id, &secret))
    }
}

fn preview(mut plan: Plan) -> Response {
    if !plan.problems.is_empty() {
        return Response::of(plan.rejection.unwrap_or(AdminResult::Invalid))
            .with_problems(plan.problems);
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
