//! Reloads the accounts file when it changes. SIGHUP reloads it and the secrets key.

use super::keyring::Keyring;
use super::keys::{Keys, Venue};
use crate::json::unpadded;
use crate::{App, Trading};
use admin::secrets::SecretsKey;
use problems::ProblemKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tokio::signal::unix::Signal;
use tokio::task::block_in_place;
use tokio::time::timeout;

const POLL_INTERVAL: Duration = Duration::from_millis(150);

/// Tells the versions of a file apart.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct FileVersion {
    inode: u64,
    bytes: u64,
    changed: (i64, i64),
}

impl FileVersion {
    /// `None`: there is no regular file.
    pub(crate) fn of(path: &Path) -> Option<Self> {
        let file = path.metadata().ok().filter(|file| file.is_file())?;
        let changed = (file.ctime(), file.ctime_nsec());
        Some(Self { inode: file.ino(), bytes: file.len(), changed })
    }
}

/// Runs until the process ends. `secrets_key` is the place of that key.
pub(crate) async fn watch(app: &App, secrets_key: Option<&str>, mut hangups: Signal) {
    let Some(trading) = &app.trading else { return };
    let (path, loaded) = trading.keys.file().origin.clone();
    let mut file = WatchedFile { path, loaded, at_last_poll: loaded, has_known_sessions: false };
    loop {
        let is_hangup = timeout(POLL_INTERVAL, hangups.recv()).await.is_ok();
        block_in_place(|| {
            if is_hangup && let Some(place) = secrets_key {
                reload_secrets_key(app, &trading.keys, place);
            }
            let has_changed = file.poll();
            if is_hangup || has_changed {
                file.reload(app, trading);
            }
            // The other partitions copy their keys and sessions from the first.
            if app.is_current() && app.number == 1 {
                file.report_unusable_keys(app, trading);
            }
        });
    }
}

struct WatchedFile {
    path: PathBuf,
    loaded: Option<FileVersion>,
    at_last_poll: Option<FileVersion>,
    /// The venue has the session of each loaded key.
    has_known_sessions: bool,
}

impl WatchedFile {
    /// Whether there is a new version. One that is still changing may be half written.
    fn poll(&mut self) -> bool {
        let version = FileVersion::of(&self.path);
        let is_settled = version == self.at_last_poll;
        self.at_last_poll = version;
        is_settled && version != self.loaded
    }

    fn reload(&mut self, app: &App, trading: &Trading) {
        self.loaded = self.at_last_poll;
        self.has_known_sessions = false;
        reload_file(app, trading, &self.path);
        if app.number == 1 {
            trading.keys.file().samples.report();
        }
    }

    fn report_unusable_keys(&mut self, app: &App, trading: &Trading) {
        trading.keys.report_unreadable();
        if !self.has_known_sessions {
            self.has_known_sessions = !report_unknown_sessions(app, &trading.keys.file());
        }
    }
}

/// Such a key stays loaded, since its session may be created later. Returns whether there is one.
fn report_unknown_sessions(app: &App, keys: &Keys) -> bool {
    let exchange = app.exchange();
    let unknown = keys.with_sessions().filter(|(_, session)| exchange.history(session).is_none());
    let mut lines = Vec::from_iter(unknown.map(|(name, session)| {
        format!(
            "API key {name} cannot be used: the venue has no trading session {}",
            unpadded(&session)
        )
    }));
    lines.sort();
    ProblemKind::ApiKeyIsUnusable.set("--accounts", (!lines.is_empty()).then(|| lines.join("\n")));
    !lines.is_empty()
}

fn reload_file(app: &App, trading: &Trading, path: &Path) {
    let subject = if app.number == 1 {
        "--accounts".into()
    } else {
        format!("--accounts, partition {}", app.number)
    };
    let keys = match Keys::read(path) {
        Ok(keys) => keys,
        Err(error) => {
            return ProblemKind::ReloadFails
                .raise(&subject, format!("{error:#}. The previous API keys stay in effect"));
        }
    };
    let password = trading.venue.password.clone();
    let venue = keys.venue_of(app.number).map(|venue| Venue { password, ..venue });
    let describe =
        || format!("{}: changes of [venue] need a restart, except `password`", path.display());
    ProblemKind::ReloadFails.set(&subject, (venue.as_ref() != Some(&trading.venue)).then(describe));
    app.exchange_mut().follow_keys(keys.sessions());
    app.request_seed_if_needed(&app.exchange());
    trading.keys.set_file(keys);
    tracing::info!("{}: reloaded the API keys", path.display());
}

fn reload_secrets_key(app: &App, keys: &Keyring, place: &str) {
    match SecretsKey::read(place) {
        Ok(key) => {
            ProblemKind::ReloadFails.clear("--secrets-key");
            keys.set_secrets_key(key);
            app.exchange_mut().follow_keys([]);
            app.request_seed_if_needed(&app.exchange());
        }
        Err(error) => ProblemKind::ReloadFails.raise(
            "--secrets-key",
            format!("--secrets-key: {error:#}. The previous key stays in effect"),
        ),
    }
}
