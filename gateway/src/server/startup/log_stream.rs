//! Opens the log stream, if the configuration has an address for it.

use crate::server::config::Config;
use anyhow::anyhow;
use engine::Limits;
use std::net::SocketAddr;
use storage::journal::JournalReaders;
use storage::log_stream::LogStreamServer;
use storage::log_stream::entrance::Entrance;
use storage::log_stream::server::Stored;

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
    opened.map(Some).map_err(|error| {
        anyhow!(
            "{}: log_stream.listen: cannot listen on {}: {error}\n  fix: stop the program that \
             uses it, or choose another address",
            config.file,
            table.listen
        )
    })
}
