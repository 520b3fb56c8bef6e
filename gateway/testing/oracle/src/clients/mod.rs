//! What is generated for clients, all from the one list in `messages.rs`.
//!
//! `version.rs` adapts the list to a FIX version. `quickfix.rs` prints the dictionaries, and
//! `markdown.rs` the tables of the manual, with the descriptions in `notes.rs`.

mod markdown;
pub(crate) mod messages;
mod notes;
mod own_fields;
mod quickfix;
mod version;

use anyhow::{Context as _, ensure};
use std::path::Path;
use version::Versions;

/// Writes the dictionaries and tables in docs/fix, or checks that nothing would change.
pub(crate) fn generate(write: bool) -> anyhow::Result<()> {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../docs/fix");
    let publish = |(file, text): (&str, String)| {
        let path = docs.join(file);
        if std::fs::read_to_string(&path).is_ok_and(|before| before == text) {
            return Ok(());
        }
        ensure!(write, "docs/fix/{file} is outdated: cargo run -p fix-oracle -- docs");
        std::fs::write(&path, text).with_context(|| format!("docs/fix/{file}"))
    };
    let versions = Versions::read()?;
    quickfix::dictionaries(&versions)?.into_iter().try_for_each(publish)?;
    markdown::pages(&versions, &docs)?.into_iter().try_for_each(publish)
}
