//! Decides when a host's file is merged into the log, and reports drift until then.
//!
//! A host on its own merges at startup. A cluster merges once all voters have the same file, so a
//! failover changes nothing. The first file of a log is the leader's.

use super::commands::Header;
use super::routing::author;
use super::{Handled, Service, lock};
use admin::response::{Change, HostDrift};
use admin::secrets::random_id;
use admin::{Fields, Key, Kind, Problem, Request, Response};
use anyhow::{bail, ensure};
use app::operator::COMMAND_TIMEOUT;
use config::planning::draft::Draft;
use config::planning::file::HostFile;
use config::planning::plan::Plan;
use config::planning::store::{Store, fields};
use engine::log::admin_request::encode;
use engine::{Commands, Engine, Log, Partition, Rules};
use sbe_schemas::types::AdminResult;
use serde_json::{Value, json};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

const TURN_INTERVAL: Duration = Duration::from_millis(100);

/// Time until a file that was rejected, or that lacks a key, is tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Time for which drift must last before it is logged.
const DRIFT_GRACE: Duration = Duration::from_secs(2);

/// Entities in each list of a [`HostDrift`].
const DRIFT_CHANGES_MAX: usize = 1000;

impl Service {
    /// Begins the term of a partition that was elected under `rules`. `is_alone`: no other host votes.
    ///
    /// # Errors
    /// The host is alone, and its file does not fit the log.
    pub fn begin_term(
        &self,
        partition: &mut Partition<impl Log>,
        rules: Rules,
        is_alone: bool,
        now: u64,
    ) -> anyhow::Result<()> {
        let engine = partition.engine();
        self.follow(engine);
        self.follow_rules(rules);
        let store = self.store();
        let runs = if is_alone { self.merge_alone(&store, engine, rules)? } else { Vec::new() };
        // No client gets in before these runs have been applied, so their result is published now.
        let uses_file = !runs.is_empty() || store.file_digest.is_none();
        let merged = uses_file.then(|| self.publish_file(&self.file(), &store, engine));
        let merged = merged.as_ref().unwrap_or(&store);
        let (calendar, lines) = self.timetable(merged)?;
        self.listed.get_or_init(|| merged.listed_symbols());
        // Two more commands come before or after them.
        let commands = runs.iter().flat_map(|run| Commands::new(run)).count() as u64 + 2;
        self.confirmed.fetch_max(engine.seq() + commands, Ordering::AcqRel);
        partition.set_calendar(calendar, &lines);
        partition.begin_term(now, runs);
        Ok(())
    }

    fn merge_alone(
        &self,
        store: &Store,
        engine: &Engine,
        rules: Rules,
    ) -> anyhow::Result<Vec<Vec<u8>>> {
        if !rules.has_admin_requests() {
            ensure!(!engine.sessions().is_empty(), "a new cluster needs this version on all hosts");
            return Ok(Vec::new());
        }
        let file = self.file();
        let mut draft = file.merge(store, engine);
        draft.rules = Some(self.rules());
        let mut plan = Plan::new(draft, store, engine, &self.host);
        self.check_own_host(&mut plan);
        if !plan.problems.is_empty() {
            let lines: Vec<_> = plan
                .problems
                .iter()
                .map(|problem| format!("{}: {problem}", self.host.file))
                .collect();
            bail!(lines.join("\n"));
        }
        plan.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        if plan.steps.is_empty() {
            return Ok(Vec::new());
        }
        let Header { request, description } = self.merge_header(&file);
        plan.steps.insert(0, description);
        Ok(encode(self.link.next_head(), Some(&request), &plan.steps))
    }

    fn merge_header(&self, file: &HostFile) -> Header {
        let arguments = Fields::from_iter([("digest".into(), file.digest.clone().into())]);
        Header::new(
            &random_id(),
            &author("file", self.name()),
            ("merge-file".into(), arguments),
            &(),
        )
        .expect("id and author are valid")
    }

    /// Publishes the store as it will be with this file.
    fn publish_file(&self, file: &HostFile, store: &Store, engine: &Engine) -> Store {
        let merged =
            store.with(file.merge(store, engine).edits.iter().map(|edit| (&edit.key, &edit.after)));
        self.publish(&merged, &merged.keys());
        merged
    }

    /// Follows the log and merges the file when it is due, until `stop` is set.
    pub fn reconcile(self: &Arc<Self>, stop: &AtomicBool) {
        let (mut merge_due, mut keys_due) = (Instant::now(), Instant::now());
        let at_startup = self.file();
        let mut warning_due = Some(Instant::now() + DRIFT_GRACE);
        while !stop.load(Ordering::Acquire) {
            std::thread::sleep(TURN_INTERVAL);
            let (service, now) = (Arc::clone(self), Instant::now());
            if self.shadow.with(COMMAND_TIMEOUT, move |engine| service.follow(engine)).is_err() {
                continue;
            }
            // What fails here is tried again.
            if self.leader.get().is_some()
                && self.restore_withheld().is_ok()
                && now >= merge_due
                && let Err(response) = self.merge_if_agreed()
            {
                tracing::warn!(
                    "{} is not applied: {}",
                    self.host.file,
                    response.error.unwrap_or_default()
                );
                merge_due = now + RETRY_INTERVAL;
            }
            let lacks_keys = !lock(&self.without_key).is_empty();
            if lacks_keys && now >= keys_due {
                let _ = self.read_again(Kind::Session);
                keys_due = now + RETRY_INTERVAL;
            }
            let is_applied = self.is_applied(&at_startup) || self.is_applied(&self.file());
            let has_drift = lacks_keys || self.has_requests() && !is_applied;
            self.has_drift.store(has_drift, Ordering::Relaxed);
            if !has_drift {
                warning_due = Some(now + DRIFT_GRACE);
            } else if warning_due.take_if(|due| now >= *due).is_some() {
                tracing::warn!(
                    "drift: {} differs from the file in the log, or lacks a key. See `portcullis operate drift`",
                    self.host.file
                );
            }
        }
    }

    fn is_applied(&self, file: &HostFile) -> bool {
        self.store().file_digest.as_ref() == Some(&file.digest)
    }

    /// The digest, not the baseline, says whether a file is new: files that predate a
    /// `reload-secrets` must not undo it.
    fn merge_if_agreed(self: &Arc<Self>) -> Handled<()> {
        if !self.has_requests() || self.is_applied(&self.file()) {
            return Ok(());
        }
        let is_first = self.on_engine(|service, _| service.store().file_digest.is_none())?;
        let agreed = || {
            let file = self.settled_file().filter(|file| !self.is_applied(file))?;
            (is_first || self.voters_have(&file.digest)).then_some(file)
        };
        // The baseline must be older than the agreement. The first check only saves its copy.
        let Some(baseline) = agreed().map(|_| Arc::new(self.store().baseline.clone())) else {
            return Ok(());
        };
        let Some(file) = agreed() else { return Ok(()) };
        // The dry run keeps a file that is rejected again and again out of the audit trail.
        for dry_run in [true, false] {
            let (header, file) = (self.merge_header(&file), Arc::clone(&file));
            let baseline = Arc::clone(&baseline);
            let response = self.change(header, dry_run, move |_, store, engine| {
                // Otherwise a reload came in between, and the next turn decides again.
                if store.baseline == *baseline {
                    file.merge(store, engine)
                } else {
                    Draft::default()
                }
            })?;
            if !response.ok {
                return Err(response.into());
            }
        }
        Ok(())
    }

    /// The tables of one kind in the file as it is on disk now. Also learns its HMAC keys.
    pub(super) fn read_again(&self, kind: Kind) -> Handled<(Kind, Vec<Fields>)> {
        let loaded = self.host.read_again().and_then(|config| HostFile::load(&config));
        let (file, keys) =
            loaded.map_err(|error| Response::rejected(AdminResult::Invalid, error))?;
        lock(&self.file_keys).extend(keys);
        let (_no_change, lacking) = (lock(&self.changing), lock(&self.without_key).clone());
        lacking.iter().for_each(|id| self.publish_session(&self.store(), id));
        Ok((
            kind,
            file.entities
                .iter()
                .filter(|(key, _)| key.kind == kind)
                .map(|(_, table)| fields(table))
                .collect(),
        ))
    }

    /// `reload-secrets` and `add-instruments`: merges that part of one host's file at once.
    pub(super) fn reload(
        self: &Arc<Self>,
        request: &Request,
        author: &str,
        kind: Kind,
        tables: Vec<Fields>,
    ) -> Handled<Value> {
        if !self.has_requests() && !request.dry_run {
            let file = self.file().reloaded(kind, &tables);
            self.on_engine(move |service, engine| {
                drop(service.publish_file(&file, &service.store(), engine))
            })?;
            return Ok(json!(Response::of(AdminResult::Done)));
        }
        let name = if kind == Kind::Session { "reload-secrets" } else { "add-instruments" };
        let header = Header::new(&request.id, author, (name.into(), Fields::new()), &tables)?;
        let response = self.change(header, request.dry_run, move |_, store, engine| {
            let baseline = HostFile::new(store.baseline.clone().into_iter().collect());
            let mut draft = baseline.reloaded(kind, &tables).merge(store, engine);
            draft.file_digest = None;
            draft
        })?;
        let added = response
            .changes
            .iter()
            .filter(|change| change.key.kind == kind && change.before.is_none());
        let mut value = json!(response);
        if kind == Kind::Instrument && response.ok {
            value["added"] = added.map(|change| change.key.id.clone()).collect();
        }
        Ok(value)
    }

    /// Executes a reload, and adds its tables to this host's file if it succeeds.
    pub(super) fn remember_reload(
        &self,
        kind: Kind,
        tables: &[Fields],
        execute: impl FnOnce() -> Handled<Value>,
    ) -> Handled<Value> {
        self.reloads_under_way.fetch_add(1, Ordering::SeqCst);
        let response = execute();
        if response.as_ref().is_ok_and(|response| response["ok"] == true) {
            let mut file = lock(&self.file);
            *file = Arc::new(file.reloaded(kind, tables));
        }
        self.reloads_under_way.fetch_sub(1, Ordering::SeqCst);
        response
    }

    /// This host's file; `None` during a reload, which a merge of the file would undo.
    pub(super) fn settled_file(&self) -> Option<Arc<HostFile>> {
        (self.reloads_under_way.load(Ordering::SeqCst) == 0).then(|| self.file())
    }

    /// Whether this host's file differs from the log only by what other hosts have reloaded.
    fn lacks_only_reloads(self: &Arc<Self>) -> bool {
        if self.is_applied(&self.file()) {
            return true;
        }
        let (Ok((_, sessions)), Ok((_, instruments))) =
            (self.read_again(Kind::Session), self.read_again(Kind::Instrument))
        else {
            return false;
        };
        let file =
            self.file().reloaded(Kind::Session, &sessions).reloaded(Kind::Instrument, &instruments);
        let agrees = self.on_engine(move |service, engine| {
            let store = service.store();
            Plan::new(file.merge(&store, engine), &store, engine, &service.host).changes.is_empty()
        });
        agrees.is_ok_and(|agrees| agrees)
    }

    pub(super) fn own_drift(self: &Arc<Self>) -> HostDrift {
        let mut drift = HostDrift {
            host: self.name().into(),
            file: Some(self.file().digest.clone()),
            ..HostDrift::default()
        };
        let plan = self.on_engine(|service, engine| {
            let store = service.store();
            Plan::new(service.file().merge(&store, engine), &store, engine, &service.host)
        });
        match plan {
            Ok(plan) if !plan.changes.is_empty() && self.lacks_only_reloads() => {
                let note = "it was loaded before `reload-secrets` or `add-instruments` ran on another host";
                drift.problems.push(format!("{note}. Update it, and run the same command here"));
            }
            Ok(mut plan) => {
                self.check_own_host(&mut plan);
                drift.problems = plan
                    .problems
                    .iter()
                    .take(DRIFT_CHANGES_MAX)
                    .map(Problem::to_string)
                    .chain(plan.warnings)
                    .collect();
                drift.pending = plan.changes.into_iter().take(DRIFT_CHANGES_MAX).collect();
            }
            Err(response) => drift.problems.extend(response.error),
        }
        let store = self.store();
        let overridden = |(key, baseline): (&Key, &config::planning::store::Document)| {
            Some(Change::between(key, Some(&fields(baseline)), &store.get(key)?))
        };
        drift.overridden = store
            .baseline
            .iter()
            .filter_map(overridden)
            .filter(|change| !change.after.is_empty())
            .take(DRIFT_CHANGES_MAX)
            .collect();
        drift.problems.extend(self.timetable(&store).err().map(|error| error.to_string()));
        let lacks = |id| {
            format!(
                "session {id} cannot log on here: its HMAC key is not in this file, or host.secrets_key differs"
            )
        };
        drift.problems.extend(lock(&self.without_key).clone().into_iter().map(lacks));
        if self.leader.get().is_none() {
            drift.problems.extend(self.host.unusable_addresses());
        }
        drift
    }
}
