//! Generates the key of the links for partitions on one host, if their file names none.

use admin::secrets::random_id;
use anyhow::Context;
use config::Config;
use config::partitions::generated_key_of;
use sys::fs::secret::create_secret_once;

/// `first` is partition 1. Any number of partitions may call this at once.
///
/// # Errors
/// The file cannot be written.
pub fn generate_link_key(first: &Config) -> anyhow::Result<()> {
    let path = generated_key_of(&first.host.data);
    let place = format!("file:{}", path.display());
    if first.log_stream.as_ref().is_none_or(|table| table.key != place) || path.exists() {
        return Ok(());
    }
    let key = format!("{}{}\n", random_id(), random_id());
    create_secret_once(&path, &key, &random_id())
        .with_context(|| format!("cannot write {}", path.display()))
}
