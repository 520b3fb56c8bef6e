//! Opens the log stream, if the configuration has an address for it, and reloads its read-only keys.

use crate::server::threads::LOG_STREAM_PORT;
use anyhow::anyhow;
use config::Config;
use engine::Limits;
use problems::ProblemKind;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use storage::journal::JournalReaders;
use storage::log_stream::LogStreamServer;
use storage::log_stream::entrance::Entrance;
use storage::log_stream::read_keys::ReadKeys;
use storage::log_stream::server::Stored;
use sys::threads::thread::spawn;

const KEY_RELOAD_INTERVAL: Duration = Duration::from_millis(500);

/// The server, which is to be moved to its thread, and its address.
///
/// # Errors
/// The address cannot be used, or the key is missing.
pub(super) fn open_log_stream(
    config: &Config,
    journal: JournalReaders,
    limits: Limits,
    cluster: Option<Entrance>,
) -> anyhow::Result<Option<(LogStreamServer, SocketAddr)>> {
    let Some(table) = &config.log_stream else { return Ok(None) };
    let key = config.log_stream_key(table)?;
    let stored = Stored {
        data: config.host.data.clone(),
        journal,
        partition: config.venue.partition,
        feed_epoch: config.feed.epoch,
        limits,
        cluster,
    };
    let opened = LogStreamServer::open(table.listen, key, table.followers_max, stored);
    if let Ok((_, address)) = &opened {
        let _ = LOG_STREAM_PORT.set(address.port());
    }
    opened.map(Some).map_err(|error| {
        anyhow!(
            "{}: log_stream.listen: cannot listen on {}: {error}\n  fix: stop the program that \
             uses it, or choose another address",
            config.file,
            table.listen
        )
    })
}

/// Loads `log_stream.read_keys` into `keys`, and reloads them until `stop` is set.
///
/// # Errors
/// A key is missing now. Later, that only causes a warning.
pub(super) fn watch_read_keys(
    config: &Config,
    keys: ReadKeys,
    stop: Arc<AtomicBool>,
) -> anyhow::Result<()> {
    let Some(table) = config.log_stream.clone().filter(|table| !table.read_keys.is_empty()) else {
        return Ok(());
    };
    keys.replace(&config.read_keys(&table)?);
    let config = config.clone();
    // Not joined: it writes nothing.
    let _ = spawn("read keys", move || {
        while !stop.load(Ordering::Acquire) {
            std::thread::sleep(KEY_RELOAD_INTERVAL);
            let loaded = config.read_keys(&table);
            if let Ok(new) = &loaded
                && keys.replace(new)
            {
                tracing::info!("log stream: read-only keys in use: {}", new.len());
            }
            let describe =
                |error| format!("log stream: the previous read-only keys stay in use: {error}");
            ProblemKind::ReloadFails.set("log_stream.read_keys", loaded.err().map(describe));
        }
    });
    Ok(())
}
