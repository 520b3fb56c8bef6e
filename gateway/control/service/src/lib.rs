//! The admin service: executes the requests of the `admin` crate. It runs on every host, on cold
//! threads, and no other thread waits for it.
//!
//! ```text
//! socket ─┐            ┌─► queries, search, status
//!         ├─► routing ─┼─► commands ─┬─► actions ───────┬─► link ─► log ─► store ─► publish
//! peers ──┘            │             └─► draft ─► plan ─┘
//!                      └─► peers           ▲
//!                        (a follower)      └─ file ◄─ reconcile
//! ```
//! Only the leader's service changes reference data, one request at a time. So a plan that it has
//! made from the shadow engine still holds when the engine applies it, except where trading
//! interferes; the engine validates each step again.
#![doc(hidden)]
#![forbid(unsafe_code)]

pub mod actions;
mod commands;
mod controls;
pub mod credentials;
mod link;
pub mod operator;
mod peers;
mod positions;
mod publish;
mod queries;
mod reconcile;
mod routing;
mod search;
pub mod socket;
mod status;

pub use link::AdminInputs;
pub use link::Link;

use crate::operator::Asker;
use acceptors::back_pressure::Health;
use acceptors::order_entry::stage_times::StageReader;
use acceptors::reference::Reference;
use admin::Response;
use admin::secrets::SecretsKey;
use config::planning::file::{self, FileKeys, HostFile};
use config::planning::store::Store;
use config::{Config, ConfigError};
use engine::log::admin_request::Change;
use engine::{Engine, Rules};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, RwLock, RwLockReadGuard};
use std::time::{Duration, Instant};
use storage::journal::JournalReaders;
use storage::log_stream::consumers::Consumers;
use storage::log_stream::server::Followers;
use storage::membership::Shared;
use sys::tcp::encrypted::SharedKey;

/// Time for the shadow engine to catch up, and again for planning or reading.
const ENGINE_TIMEOUT: Duration = Duration::from_secs(20);

/// The error is the response.
type Handled<T> = Result<T, Box<Response>>;

/// What a host needs from its files in order to lead. Loaded before it joins its cluster.
pub struct Loaded {
    file: HostFile,
    file_keys: FileKeys,
    secrets_key: Option<SecretsKey>,
    log_key: Option<SharedKey>,
    /// The configuration without its reference data.
    pub host: Config,
}

impl Loaded {
    pub fn from(config: &Config) -> Result<Self, ConfigError> {
        let (file, file_keys) = HostFile::load(config)?;
        let secrets_key =
            config.host.secrets_key.as_deref().map(SecretsKey::read).transpose().map_err(
                |error| {
                    config.error(
                        "host.secrets_key",
                        error.to_string(),
                        "write env:NAME or file:PATH with the output of `openssl rand -hex 32`",
                    )
                },
            )?;
        let log_key =
            config.log_stream.as_ref().map(|table| config.log_stream_key(table)).transpose()?;
        Ok(Self { file, file_keys, secrets_key, log_key, host: file::host_part(config) })
    }
}

/// The service of one host.
pub struct Service {
    host: Config,
    /// As loaded at startup, plus what `reload-secrets` and `add-instruments` have read since.
    file: Mutex<Arc<HostFile>>,
    /// Such commands that the log may have, but `file` does not yet.
    reloads_under_way: AtomicUsize,
    file_keys: Mutex<FileKeys>,
    secrets_key: Option<SecretsKey>,
    store: RwLock<Store>,
    pub reference: Arc<Reference>,
    /// Sessions whose HMAC key this host does not have.
    without_key: Mutex<BTreeSet<String>>,
    /// Held while reference data changes.
    changing: Mutex<commands::Withheld>,
    link: Link,
    set_log_level: fn(&str) -> anyhow::Result<()>,
    shadow: Asker,
    journal: JournalReaders,
    cluster: Option<(Arc<Shared>, SharedKey)>,
    listed: OnceLock<Vec<String>>,
    pub consumers: OnceLock<Arc<Consumers>>,
    /// Set once this host leads.
    pub leader: OnceLock<(Arc<Health>, StageReader)>,
    /// Set if this host has a log stream.
    pub followers: OnceLock<Arc<Followers>>,
    /// The newest rules version that all hosts know.
    rules: AtomicU32,
    /// Reads must see at least this sequence.
    confirmed: AtomicU64,
    /// Requests that are being executed.
    active: AtomicUsize,
    /// This host's file has edits that are not in the log, or lacks a key.
    pub has_drift: Arc<AtomicBool>,
}

impl Service {
    pub fn new(
        loaded: Loaded,
        link: Link,
        shadow: Asker,
        journal: JournalReaders,
        cluster: Option<Arc<Shared>>,
        set_log_level: fn(&str) -> anyhow::Result<()>,
    ) -> Arc<Self> {
        let Loaded { file, file_keys, secrets_key, log_key, host } = loaded;
        Arc::new(Self {
            host,
            file: Mutex::new(Arc::new(file)),
            reloads_under_way: AtomicUsize::new(0),
            file_keys: Mutex::new(file_keys),
            secrets_key,
            store: RwLock::default(),
            reference: Arc::default(),
            without_key: Mutex::default(),
            changing: Mutex::default(),
            link,
            set_log_level,
            shadow,
            journal,
            cluster: cluster.zip(log_key),
            listed: OnceLock::new(),
            consumers: OnceLock::new(),
            leader: OnceLock::new(),
            followers: OnceLock::new(),
            rules: AtomicU32::new(Rules::FIRST.version()),
            confirmed: AtomicU64::new(0),
            active: AtomicUsize::new(0),
            has_drift: Arc::default(),
        })
    }

    /// The instruments that were listed when this host began to lead.
    pub fn symbols(&self) -> Vec<String> {
        self.listed.get().cloned().unwrap_or_default()
    }

    /// The CompID of the session with this number.
    pub fn comp_id(&self, session: u32) -> Option<String> {
        self.store().names.comp_ids.get((session as usize).checked_sub(1)?).cloned()
    }

    fn name(&self) -> &str {
        self.host.cluster.as_ref().map_or("local", |cluster| &cluster.name)
    }

    fn store(&self) -> RwLockReadGuard<'_, Store> {
        self.store.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn file(&self) -> Arc<HostFile> {
        Arc::clone(&lock(&self.file))
    }

    fn rules(&self) -> Rules {
        Rules::new(self.rules.load(Ordering::Acquire))
    }

    /// False while a host of the cluster has a version without admin requests.
    fn has_requests(&self) -> bool {
        self.rules().has_admin_requests()
    }

    /// False while one has a version without rules 12.
    fn is_upgraded(&self) -> bool {
        self.rules().has_customers()
    }

    /// Learns which rules all hosts know.
    fn follow_rules(&self, rules: Rules) {
        self.rules.fetch_max(rules.version(), Ordering::AcqRel);
    }

    /// Logs an empty command. Its commit proves that this host still leads, and that every earlier
    /// request has been applied.
    fn barrier(&self) -> Handled<()> {
        let mut step = Change::default();
        step.push(&j::AdminCommit::ZERO);
        let answer = self.link.execute(None, &[step]);
        let answer = answer.map_err(|_| {
            Response::unavailable("the log does not commit; check the disk and the quorum")
        })?;
        self.confirmed.fetch_max(answer.seq, Ordering::AcqRel);
        Ok(())
    }

    /// Runs `read` on the shadow engine, once it has everything that is committed now.
    fn on_engine<T: Send + 'static>(
        self: &Arc<Self>,
        read: impl FnOnce(&Self, &Engine) -> T + Send + 'static,
    ) -> Handled<T> {
        let needed = self
            .confirmed
            .load(Ordering::Acquire)
            .max(self.journal.committed_seq().saturating_sub(1));
        let (service, deadline) = (Arc::clone(self), Instant::now() + ENGINE_TIMEOUT);
        while self.shadow.with(ENGINE_TIMEOUT, Engine::seq).map_err(Response::unavailable)? < needed
        {
            if Instant::now() > deadline {
                return Err(Response::unavailable(
                    "the venue is still catching up with its log; try again",
                )
                .into());
            }
            std::thread::sleep(Duration::from_micros(200));
        }
        let result = self.shadow.with(ENGINE_TIMEOUT, move |engine| {
            service.follow(engine);
            read(&service, engine)
        });
        Ok(result.map_err(Response::unavailable)?)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
