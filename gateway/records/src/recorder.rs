//! Starts the thread that copies the log, and one for each store.

use crate::config::{Config, StoreTable};
use crate::log;
use crate::log::copy::Shared;
use crate::stores::sql::{postgres, sqlite};
use crate::stores::writer::StoreWriter;
use crate::stores::{Connect, Failure, Progress, own_directory, status};
use anyhow::Context;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

/// A running writer of a store.
pub struct Running {
    /// Its store.
    pub name: String,
    /// How far it is.
    pub progress: Arc<Progress>,
    thread: JoinHandle<anyhow::Result<()>>,
}

/// Follows the venue and fills all stores until `stop` is set.
///
/// # Errors
/// What only a person can correct.
pub fn run(config: &Config, stop: &Arc<AtomicBool>) -> anyhow::Result<()> {
    let shared = Arc::new(Shared::default());
    let stores = config.store.iter().map(|store| start(config, store, &shared, stop));
    let stores = stores.collect::<anyhow::Result<Vec<_>>>()?;
    let (source, data) = (config.source()?, config.data.clone());
    let (of_copy, ends) = (Arc::clone(&shared), Arc::clone(stop));
    let copying = thread("copy", move || log::copy::run(&source, &data, &of_copy, &ends))?;
    let listener = config.listen.map(status::listen).transpose()?;
    while !stop.load(Ordering::Relaxed) {
        let needed = stores.iter().map(|store| store.progress.needed_from.load(Ordering::Relaxed));
        shared.needed_from.store(needed.min().unwrap_or(0), Ordering::Release);
        if copying.is_finished() || stores.iter().any(|store| store.thread.is_finished()) {
            break;
        }
        if let Some(listener) = &listener {
            status::answer(listener, &shared, &stores);
        }
        std::thread::sleep(Duration::from_millis(20));
    }
    stop.store(true, Ordering::Relaxed);
    for store in stores {
        let ended = store.thread.join().ok().context("a thread has panicked")?;
        ended.with_context(|| store.name.clone())?;
    }
    copying.join().ok().context("a thread has panicked")?
}

fn start(
    config: &Config,
    store: &StoreTable,
    shared: &Arc<Shared>,
    stop: &Arc<AtomicBool>,
) -> anyhow::Result<Running> {
    let progress = Arc::<Progress>::default();
    let writer = StoreWriter {
        name: store.name.clone(),
        connect: connect(config, store)?,
        keep_days: store.keep_days,
        data: config.data.clone(),
        own: own_directory(&config.data, &store.name),
        shared: Arc::clone(shared),
        progress: Arc::clone(&progress),
        stop: Arc::clone(stop),
    };
    let thread = thread(&format!("store {}", store.name), move || writer.run())?;
    Ok(Running { name: store.name.clone(), progress, thread })
}

fn thread(
    name: &str,
    work: impl FnOnce() -> anyhow::Result<()> + Send + 'static,
) -> anyhow::Result<JoinHandle<anyhow::Result<()>>> {
    Ok(std::thread::Builder::new().name(name.into()).spawn(work)?)
}

#[cfg_attr(not(feature = "archive"), expect(unused_variables, reason = "`config` is for archives"))]
fn connect(config: &Config, store: &StoreTable) -> anyhow::Result<Connect> {
    if let Some(path) = store.sqlite.clone() {
        if let Some(directory) = path.parent() {
            std::fs::create_dir_all(directory)
                .with_context(|| format!("{}: cannot be made", directory.display()))?;
        }
        return Ok(Box::new(move || sqlite::connect(&path)));
    }
    if let Some(url) = store.postgres.clone() {
        return Ok(Box::new(move || postgres::connect(&read(&url)?)));
    }
    #[cfg(feature = "archive")]
    if let Some(place) = store.archive.clone() {
        let (every, data) = (Duration::from_secs(store.every_s), config.data.clone());
        return Ok(Box::new(move || crate::stores::archive::connect(&place, every, &data)));
    }
    #[cfg(feature = "kafka")]
    if let Some(brokers) = store.kafka.clone() {
        let (name, settings) = (store.name.clone(), store.kafka_settings.clone());
        return Ok(Box::new(move || {
            let secret = |(key, value): (&String, &String)| Ok((key.clone(), read(value)?));
            let settings = settings.iter().map(secret).collect::<Result<_, Failure>>()?;
            crate::stores::kafka::connect(&brokers, &name, &settings)
        }));
    }
    #[cfg(feature = "redis")]
    if let Some(url) = store.redis.clone() {
        return Ok(Box::new(move || crate::stores::redis::connect(&read(&url)?)));
    }
    anyhow::bail!(
        "store {}: this build does not support its kind\n  fix: build with `--features stores`",
        store.name
    )
}

/// A text with a secret, or what is at its place. It is read for each connection, so it can be
/// changed.
fn read(text: &str) -> Result<String, Failure> {
    if !["env:", "file:", "credential:"].iter().any(|place| text.starts_with(place)) {
        return Ok(text.to_owned());
    }
    let found = app::keys::key_at(text, 1).and_then(|key| String::from_utf8(key).ok());
    found.ok_or_else(|| Failure::Away(format!("there is no text at {text}")))
}
