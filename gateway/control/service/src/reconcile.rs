//! Decides when a host's file is merged into the log, and reports drift until then.
//!
//! A host on its own merges at startup (`catalog.rs`). A cluster merges once all voters have the
//! same file, so a failover changes nothing. The first file of a log is the leader's.

use crate::authors::author;
use crate::commands::Header;
use crate::io::NEVER;
use crate::reply::Body;
use crate::request::Tables;
use crate::{Catalog, Core, ENGINE_TIMEOUT, Handled, busy};
use admin::request::Request;
use admin::response::{Change, HostDrift};
use admin::{Fields, Key, Kind, Problem, Response};
use app::operator::COMMAND_TIMEOUT;
use config::planning::draft::Draft;
use config::planning::file::HostFile;
use config::planning::store::{Document, fields};
use engine::log::admin_request;
use engine::{Engine, Rules};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;
use std::sync::Arc;
use std::time::Duration;

const TURN_INTERVAL: Duration = Duration::from_millis(100);

/// Time until a file that was rejected, or that lacks a key, is tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// Time for which drift must last before it is logged.
const DRIFT_GRACE: Duration = Duration::from_secs(2);

/// Entities in each list of a [`HostDrift`].
const DRIFT_CHANGES_MAX: usize = 1000;

/// What a turn has read from the engine.
struct Followed {
    approval_expiry: u64,
    log_time: u64,
    has_inherited_setting: bool,
}

/// The last call of [`Core::apply_defaults`] by this leader.
#[derive(Default)]
struct DefaultsCheck {
    /// The version of the catalog, and the rules.
    state: Option<(u64, Rules)>,
    /// Set if it has left something.
    retry_due: Option<u64>,
}

impl Core {
    /// Follows the log, and merges the file or ends approvals when that is due.
    pub(crate) async fn reconcile(&self) {
        // A host on its own has merged its file when it leads, and has no drift before.
        let is_started = || (self.fixed.host.cluster().is_some() || self.leads()).then_some(());
        self.io.until(NEVER, is_started).await;
        let mut merge_due = 0;
        let mut keys_due = 0;
        let mut expiry_due = 0;
        let mut setting_due = 0;
        let mut defaults = DefaultsCheck::default();
        let at_startup = self.view().file;
        let path = &self.fixed.config.file;
        let mut warning_due = Some(self.io.after(DRIFT_GRACE));
        loop {
            self.io.pause(TURN_INTERVAL).await;
            let follow = |catalog: &mut Catalog, engine: &Engine| {
                catalog.follow(engine);
                Followed {
                    approval_expiry: engine.admin().next_approval_expiry(),
                    log_time: engine.now(),
                    has_inherited_setting: catalog.has_inherited_setting(engine),
                }
            };
            let Some(followed) = self.io.on_engine(COMMAND_TIMEOUT, follow).await else {
                continue;
            };
            self.drop_idle_exports().await;
            if self.leads()
                && followed.approval_expiry <= followed.log_time.max(self.fixed.host.utc_ns())
                && self.io.now() >= expiry_due
                && !self.expire_approvals().await.is_ok_and(|has_ended| has_ended)
            {
                expiry_due = self.io.after(RETRY_INTERVAL); // The log's clock is behind.
            }
            // What fails here is tried again.
            if self.leads()
                && self.restore_withheld().await.is_ok()
                && self.io.now() >= merge_due
                && let Err(response) = self.merge_if_agreed().await
            {
                tracing::warn!("{path} is not applied: {}", response.error.unwrap_or_default());
                merge_due = self.io.after(RETRY_INTERVAL);
            }
            if self.leads()
                && followed.has_inherited_setting
                && self.io.now() >= setting_due
                && !self.record_inherited_setting().await.is_ok_and(|response| response.ok)
            {
                setting_due = self.io.after(RETRY_INTERVAL);
            }
            self.apply_defaults_if_due(&mut defaults).await;
            if self.view().lacks_keys && self.io.now() >= keys_due {
                let _ = self.read_again(Kind::Session).await; // `drift` reports the missing key.
                keys_due = self.io.after(RETRY_INTERVAL);
            }
            let view = self.view();
            let is_applied = match self.is_copy() {
                true => self.state.borrow().copy.problems.is_empty(),
                false => view.is_applied(&at_startup) || view.is_applied(&view.file),
            };
            let has_drift = view.lacks_keys
                || !self.adoption_problems().is_empty()
                || view.seq != 0 && !is_applied;
            self.state.borrow_mut().has_drift = has_drift;
            if !has_drift {
                if warning_due.is_none() && !self.is_copy() {
                    tracing::info!("{path} has been applied");
                }
                warning_due = Some(self.io.after(DRIFT_GRACE));
            } else if warning_due.take_if(|due| self.io.now() >= *due).is_some()
                && (view.lacks_keys || !self.is_copy())
            {
                tracing::warn!(
                    "drift: {path} differs from the file in the log, or lacks a key. See `portcullis operate drift`"
                );
            }
        }
    }

    async fn apply_defaults_if_due(&self, last: &mut DefaultsCheck) {
        if !self.leads() {
            *last = DefaultsCheck::default();
            return;
        }
        let state = Some((self.view().version, self.rules()));
        if state != last.state || last.retry_due.is_some_and(|due| self.io.now() >= due) {
            let is_complete = self.apply_defaults().await.is_ok_and(|is_complete| is_complete);
            let retry_due = (!is_complete).then(|| self.io.after(RETRY_INTERVAL));
            *last = DefaultsCheck { state, retry_due };
        }
    }

    /// Whether this is a further partition that has begun its log, after which its file has no say.
    fn is_copy(&self) -> bool {
        self.fixed.config.is_further_partition() && self.view().applied_digest.is_some()
    }

    /// Logs the end of commands whose time is over, so that the audit trail has it. `false`: none was.
    async fn expire_approvals(&self) -> Handled<bool> {
        let id = self.fixed.host.random_id();
        let author = author("venue", self.fixed.name());
        let header = Header::new(&id, &author, "expire".into(), Fields::new(), &())?;
        let mut step = admin_request::Change::default();
        step.push(&j::ApprovalsExpire::ZERO);
        let seq = self.log(header, vec![step]).await?.sequence.unwrap_or(0);
        // Its first note is its name.
        self.on_engine(move |_, it| {
            it.admin().requests.at(seq).is_some_and(|it| it.notes.len() > 1)
        })
        .await
    }

    /// The digest, not the baseline, says whether a file is new: files that predate a
    /// `reload-secrets` must not undo it.
    async fn merge_if_agreed(&self) -> Handled<()> {
        let view = self.view();
        if view.is_applied(&view.file) || self.is_copy() {
            return Ok(());
        }
        let is_first = self.on_engine(|catalog, _| catalog.store.file_digest.is_none()).await?;
        // The baseline must be older than the agreement. The first check only saves its copy.
        if self.agreed_file(is_first).await.is_none() {
            return Ok(());
        }
        let baseline = self.io.on_catalog(|catalog| Arc::new(catalog.store.baseline.clone())).await;
        let Some(file) = self.agreed_file(is_first).await else { return Ok(()) };
        // The dry run keeps a file that is rejected again and again out of the audit trail.
        for dry_run in [true, false] {
            let header = self.fixed.merge_header(&file);
            let file = Arc::clone(&file);
            let baseline = Arc::clone(&baseline);
            let draft = move |catalog: &Catalog, _: &Engine| {
                // A reload came in between, and the next turn decides again.
                if catalog.store.baseline != *baseline {
                    return Draft::default();
                }
                file.merge_under(catalog.rules, &catalog.store)
            };
            let response = self.change(header, dry_run, draft).await?;
            if !response.ok {
                return Err(response.into());
            }
        }
        Ok(())
    }

    async fn agreed_file(&self, is_first: bool) -> Option<Arc<HostFile>> {
        let file = self.settled_file().filter(|file| !self.view().is_applied(file))?;
        (is_first || self.voters_have(&self.digest_of(&file)).await).then_some(file)
    }

    /// The digest by which hosts compare their files.
    pub(crate) fn digest_of(&self, file: &HostFile) -> String {
        file.digest_under(self.view().rules).into()
    }

    /// The tables of one kind in the file as it is on disk now. Also learns its HMAC keys.
    pub(crate) async fn read_again(&self, kind: Kind) -> Handled<Tables> {
        let loaded = self.on_host(move |host| {
            let (file, keys) = HostFile::load(&host.read_config()?)?;
            Ok((file.tables_to_reload(kind), keys))
        });
        let invalid = |error: config::ConfigError| Response::rejected(AdminResult::Invalid, error);
        let (tables, keys) = loaded.await.map_err(invalid)?;
        let learn = self.io.on_engine(ENGINE_TIMEOUT, |catalog, _| catalog.learn_keys(keys));
        learn.await.ok_or_else(busy)?;
        Ok((kind, tables))
    }

    /// `reload-secrets` and `add-instruments`: merges that part of one host's file at once.
    pub(crate) async fn reload(
        &self,
        request: &Request,
        author: String,
        tables: Arc<Tables>,
    ) -> Handled<Body> {
        let kind = tables.0;
        if self.fixed.config.is_further_partition() {
            // This host has read its keys already.
            let done = || Body::Response(Response::of(AdminResult::Done));
            return (kind == Kind::Session).then(done).ok_or_else(|| self.owned_by_first());
        }
        let name = if kind == Kind::Session { "reload-secrets" } else { "add-instruments" };
        let id = request.id.clone();
        let content = Arc::clone(&tables);
        let header = move || Header::new(&id, &author, name.into(), Fields::new(), &content.1);
        let header = self.io.work(header).await?;
        let draft = move |Catalog { store, .. }: &Catalog, _: &Engine| {
            let baseline = HostFile::new(
                store.baseline.clone().into_iter().collect(),
                config::StatedKeys::default(),
            );
            let mut draft = baseline.reloaded(kind, &tables.1).merge(store);
            draft.file_digest = None;
            draft
        };
        let response = self.change(header, request.dry_run, draft).await?;
        if kind != Kind::Instrument || !response.ok {
            return Ok(Body::Response(response));
        }
        let added = response.changes.iter().filter(|it| it.key.kind == kind && it.before.is_none());
        let added = added.map(|change| change.key.id.clone()).collect();
        Ok(Body::Added(response, added))
    }

    /// Executes a reload, and adds its tables to this host's file if it succeeds.
    pub(crate) async fn remember_reload(
        &self,
        tables: Arc<Tables>,
        execute: impl Future<Output = Handled<Body>>,
    ) -> Handled<Body> {
        self.state.borrow_mut().reloads_under_way += 1;
        let result = execute.await;
        if result.as_ref().is_ok_and(Body::is_ok) {
            let add = move |catalog: &mut Catalog| {
                catalog.file = Arc::new(catalog.file.reloaded(tables.0, &tables.1));
            };
            self.io.on_catalog(add).await;
        }
        self.state.borrow_mut().reloads_under_way -= 1;
        result
    }

    /// This host's file; `None` during a reload, which a merge of the file would undo.
    pub(crate) fn settled_file(&self) -> Option<Arc<HostFile>> {
        (self.state.borrow().reloads_under_way == 0).then(|| self.view().file)
    }

    /// Whether this host's file differs from the log only by what other hosts have reloaded.
    async fn lacks_only_reloads(&self) -> bool {
        let view = self.view();
        if view.is_applied(&view.file) {
            return true;
        }
        let (Ok((_, sessions)), Ok((_, instruments))) =
            (self.read_again(Kind::Session).await, self.read_again(Kind::Instrument).await)
        else {
            return false;
        };
        let agrees = self.on_engine(move |catalog, engine| {
            let file = catalog.file.reloaded(Kind::Session, &sessions);
            let file = file.reloaded(Kind::Instrument, &instruments);
            catalog.plan(file.merge_under(catalog.rules, &catalog.store), engine).changes.is_empty()
        });
        agrees.await.is_ok_and(|agrees| agrees)
    }

    pub(crate) async fn own_drift(&self) -> HostDrift {
        let mut drift = HostDrift {
            host: self.fixed.name().into(),
            file: Some(self.digest_of(&self.view().file)),
            ..HostDrift::default()
        };
        if self.is_copy() {
            drift.problems = self.io.on_catalog(|it| it.lacks()).await;
            drift.problems.extend(self.state.borrow().copy.problems.iter().cloned());
            return drift;
        }
        match self.on_engine(|catalog, engine| catalog.pending_edits(engine)).await {
            Ok((pending, _)) if !pending.is_empty() && self.lacks_only_reloads().await => {
                let note = "it was loaded before `reload-secrets` or `add-instruments` ran on another host";
                drift.problems.push(format!("{note}. Update it, and run the same command here"));
            }
            Ok(edits) => (drift.pending, drift.problems) = edits,
            // Further jobs would wait behind the shadow engine.
            Err(response) => {
                return HostDrift { problems: Vec::from_iter(response.error), ..drift };
            }
        }
        let (overridden, problems) = self.io.on_catalog(|it| (it.overridden(), it.lacks())).await;
        drift.overridden = overridden;
        drift.problems.extend(problems);
        if self.state.borrow().leading.is_none() {
            drift.problems.extend(self.on_host(|host| host.unusable_addresses()).await);
        }
        drift
    }
}

impl Catalog {
    /// What a merge of the file would change, and its problems and warnings.
    fn pending_edits(&self, engine: &Engine) -> (Vec<Change>, Vec<String>) {
        let mut plan = self.plan(self.file.merge_under(self.rules, &self.store), engine);
        self.fixed.check_own_host(&mut plan);
        plan.changes.truncate(DRIFT_CHANGES_MAX);
        let problems = plan.problems.iter().take(DRIFT_CHANGES_MAX).map(Problem::to_string);
        (plan.changes, problems.chain(plan.warnings).collect())
    }

    /// What admin commands have changed in the entities of the last applied file.
    fn overridden(&self) -> Vec<Change> {
        let change = |(key, baseline): (&Key, &Document)| {
            // A table that came after its entity has only the keys that it states.
            let stated = fields(baseline);
            let table = key.kind.normalize(&stated).unwrap_or(stated);
            Some(Change::between(key, Some(&table), &self.store.get(key)?))
        };
        let changes = self.store.baseline.iter().filter_map(change);
        changes.filter(|change| !change.after.is_empty()).take(DRIFT_CHANGES_MAX).collect()
    }

    /// The time zones and keys of the log that this host does not have.
    fn lacks(&self) -> Vec<String> {
        let key = |id| {
            format!(
                "session {id} cannot log on here: its HMAC key is not in this file, or host.secrets_key differs"
            )
        };
        let zone = self.fixed.timetable(&self.store).err().map(|error| error.to_string());
        zone.into_iter().chain(self.without_key.iter().map(key)).collect()
    }
}
