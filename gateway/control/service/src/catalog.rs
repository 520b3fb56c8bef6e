//! This host's reference data: the store, its file and its keys.
//!
//! Planning holds the catalog for seconds, so the service does not own it. The driver runs the
//! service's jobs on it, and each returns a small [`View`], with which a command is authenticated
//! and encoded without a wait. Next: `publish.rs`.

use crate::authors::author;
use crate::commands::Header;
use crate::host::Host;
use crate::link::{MERGE_TICKET, head};
use crate::partitions::backlog::Backlog;
use acceptors::reference::{Market, Reference};
use admin::entity::status_of;
use admin::reference::{AdminKey, Status};
use admin::secrets::SecretsKey;
use admin::{Fields, Key, Kind};
use config::planning::draft::Draft;
use config::planning::file::{FileKeys, HostFile, host_part};
use config::planning::plan::Plan;
use config::planning::store::{Names, Store, fields, typed};
use config::{Config, ConfigError};
use engine::log::admin_request::encode;
use engine::{Engine, Log, Partition, Rules};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// What a host needs from its files in order to lead. Loaded before it joins its cluster.
pub struct Loaded {
    file: HostFile,
    file_keys: FileKeys,
    secrets_key: Option<SecretsKey>,
    /// The configuration without its reference data.
    pub config: Config,
}

impl Loaded {
    /// Reads the secrets that a configuration names.
    pub fn from(config: &Config) -> Result<Self, ConfigError> {
        let (file, file_keys) = HostFile::load(config)?;
        let unreadable = |error: anyhow::Error| {
            let fix = "write env:NAME or file:PATH with the output of `openssl rand -hex 32`";
            config.error("host.secrets_key", error.to_string(), fix)
        };
        let secrets_key = config.host.secrets_key.as_deref().map(SecretsKey::read);
        let secrets_key = secrets_key.transpose().map_err(unreadable)?;
        Ok(Self { file, file_keys, secrets_key, config: host_part(config) })
    }
}

/// What the service and its jobs share, and nobody replaces.
pub(crate) struct Fixed {
    pub(crate) config: Config,
    pub(crate) secrets_key: Option<SecretsKey>,
    pub(crate) host: Arc<dyn Host>,
    pub(crate) reference: Arc<Reference>,
}

impl Fixed {
    pub(crate) fn name(&self) -> &str {
        self.config.cluster.as_ref().map_or("local", |cluster| &cluster.name)
    }

    pub(crate) fn merge_header(&self, file: &HostFile) -> Header {
        let arguments = Fields::from_iter([("digest".into(), file.digest.clone().into())]);
        let id = self.host.random_id();
        let author = author("file", self.name());
        Header::new(&id, &author, "merge-file".into(), arguments, &())
            .expect("id and author are valid")
    }
}

/// The part of the catalog that the service needs in a turn.
#[derive(Clone)]
pub(crate) struct View {
    pub(crate) generation: u64,
    /// Of the catalog.
    pub(crate) version: u64,
    /// It has the changes up to this sequence.
    pub(crate) seq: u64,
    pub(crate) rules: Rules,
    pub(crate) names: Arc<Names>,
    pub(crate) admin_keys: Arc<[AdminKey]>,
    pub(crate) file: Arc<HostFile>,
    /// Digest of the last file in the log.
    pub(crate) applied_digest: Option<String>,
    pub(crate) lacks_keys: bool,
}

impl View {
    pub(crate) fn is_applied(&self, file: &HostFile) -> bool {
        let digests = [&file.digest, file.digest_under(self.rules)];
        self.applied_digest.as_deref().is_some_and(|applied| digests.contains(&applied))
    }
}

/// The start of a term, for [`Service::begin_term`](crate::Service::begin_term).
pub struct Term {
    /// The instruments that are listed.
    pub symbols: Vec<String>,
    /// That key of `[venue]`, once the commands that begin the term have been applied.
    pub auctions_wait_for_operator: Option<bool>,
    /// Reads must see the commands that begin the term.
    pub(crate) ready_seq: u64,
    pub(crate) view: View,
}

pub struct Catalog {
    pub(crate) fixed: Arc<Fixed>,
    pub(crate) store: Store,
    /// As loaded at startup, plus what `reload-secrets` and `add-instruments` have read since.
    pub(crate) file: Arc<HostFile>,
    pub(crate) file_keys: FileKeys,
    /// Sessions whose HMAC key this host does not have.
    pub(crate) without_key: BTreeSet<String>,
    /// Sessions that must not log on, because a change of their credential may be in the log.
    pub(crate) withheld: BTreeSet<String>,
    /// The newest rules version that all hosts know.
    pub(crate) rules: Rules,
    /// In partition 1: what each other partition lacks.
    pub(crate) backlogs: BTreeMap<u8, Backlog>,
    /// As published from the store; `None`: it must be built anew.
    pub(crate) market: Option<Market>,
    /// Copies of parts of the store, for views.
    names: Arc<Names>,
    admin_keys: Arc<[AdminKey]>,
    views: u64,
    followed_seq: u64,
}

impl Catalog {
    /// An empty catalog that publishes to the gateways through `reference`.
    pub fn new(loaded: Loaded, host: Arc<dyn Host>, reference: Arc<Reference>) -> Self {
        let Loaded { file, file_keys, secrets_key, config } = loaded;
        Self {
            fixed: Arc::new(Fixed { config, secrets_key, host, reference }),
            store: Store::default(),
            file: Arc::new(file),
            file_keys,
            without_key: BTreeSet::new(),
            withheld: BTreeSet::new(),
            rules: Rules::OLDEST_SERVED,
            backlogs: BTreeMap::new(),
            market: None,
            names: Arc::default(),
            admin_keys: Arc::default(),
            views: 0,
            followed_seq: 0,
        }
    }

    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Begins the term of a partition that was elected under `rules`. `is_alone`: no other host
    /// votes.
    ///
    /// # Errors
    /// The host is alone, and its file does not fit the log.
    pub fn begin_term(
        &mut self,
        partition: &mut Partition<impl Log>,
        rules: Rules,
        is_alone: bool,
        now: u64,
    ) -> anyhow::Result<Term> {
        let engine = partition.engine();
        self.follow(engine);
        self.rules = self.rules.max(rules);
        // A further partition takes only the first settings from its file.
        let is_copy = self.fixed.config.is_further_partition() && self.store.file_digest.is_some();
        let mut runs =
            if is_alone && !is_copy { self.merge_alone(engine, now)? } else { Vec::new() };
        // No client gets in before these runs have been applied, so their result is published now.
        let uses_file = !runs.is_empty() || self.store.file_digest.is_none();
        let merged = uses_file.then(|| self.publish_file(&Arc::clone(&self.file)));
        let merged = merged.as_ref().unwrap_or(&self.store);
        let (calendar, lines) = self.fixed.timetable(merged)?;
        let symbols = merged.listed_symbols();
        let venue = merged.get(&Key::new(Kind::Venue, "")).unwrap_or_default();
        let auctions_wait_for_operator =
            venue.get(crate::auctions::WAIT_FOR_OPERATOR).and_then(serde_json::Value::as_bool);

        // They precede the file, and the end of a recovery that this term begins with.
        if is_alone && let Some(step) = self.announce_step_to_defaults(engine) {
            let Header { request, description, .. } = self.fixed.defaults_header();
            runs.splice(..0, encode(head(MERGE_TICKET), Some(&request), &[description, step]));
        }
        self.warn_of_sessions_without_account();

        partition.set_calendar(calendar, &lines);
        partition.begin_term(now, runs);
        Ok(Term {
            symbols,
            auctions_wait_for_operator,
            ready_seq: partition.term_start_seq(),
            view: self.view(),
        })
    }

    fn merge_alone(&self, engine: &Engine, now: u64) -> anyhow::Result<Vec<Vec<u8>>> {
        let mut draft = self.file.merge(&self.store);
        draft.rules = Some(self.rules);
        draft.now = now;
        let mut plan = self.plan(draft, engine);
        self.fixed.check_own_host(&mut plan);
        if !plan.problems.is_empty() {
            let line = |problem| format!("{}: {problem}", self.fixed.config.file);
            anyhow::bail!(Vec::from_iter(plan.problems.iter().map(line)).join("\n"));
        }
        plan.warnings.iter().for_each(|warning| tracing::warn!("{warning}"));
        if plan.steps.is_empty() {
            return Ok(Vec::new());
        }
        let Header { request, description, .. } = self.fixed.merge_header(&self.file);
        plan.steps.insert(0, description);
        Ok(encode(head(MERGE_TICKET), Some(&request), &plan.steps))
    }

    pub(crate) fn plan(&self, draft: Draft, engine: &Engine) -> Plan {
        Plan::new(draft, &self.store, engine, &self.fixed.config)
    }

    /// Catches up with an engine. One that is behind changes nothing.
    pub(crate) fn follow(&mut self, engine: &Engine) {
        self.rules = self.rules.max(engine.active_rules());
        self.followed_seq = self.followed_seq.max(engine.seq());
        if !self.store.is_current(engine) {
            self.update_store(engine);
        }
    }

    fn update_store(&mut self, engine: &Engine) {
        let had_file = self.store.file_digest.is_some();
        let changed = self.store.update(engine);
        self.copy_for_views(&changed);
        // Until a whole file is in the log, this host's own counts (`begin_term`).
        if self.store.file_digest.is_some() {
            let changed = if had_file { changed } else { self.store.keys() };
            self.publish(None, &changed);
        }
    }

    fn copy_for_views(&mut self, changed: &[Key]) {
        let has = |kinds: &[Kind]| changed.iter().any(|key| kinds.contains(&key.kind));
        let sizes = |it: &Names| [it.instruments.size(), it.sessions.size(), it.assets.size()];
        if has(&[Kind::Venue, Kind::Instrument, Kind::Asset])
            || sizes(&self.names) != sizes(&self.store.names)
        {
            self.names = Arc::new(self.store.names.clone());
        }
        if has(&[Kind::AdminKey]) {
            let all = self.store.range(Kind::AdminKey, "").map(|(_, key)| fields(key));
            let active = all.filter(|key| status_of(key) == Status::Active);
            self.admin_keys = active.map(|key| typed(Kind::AdminKey, &key)).collect();
        }
    }

    pub(crate) fn view(&mut self) -> View {
        self.views += 1;
        View {
            generation: self.views,
            version: self.store.version(),
            seq: self.followed_seq,
            rules: self.rules,
            names: Arc::clone(&self.names),
            admin_keys: Arc::clone(&self.admin_keys),
            file: Arc::clone(&self.file),
            applied_digest: self.store.file_digest.clone(),
            lacks_keys: !self.without_key.is_empty(),
        }
    }
}
