//! `cargo run -p sbe-generator`: writes the generated modules of `sbe-schemas` from its XML.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result};

fn main() -> Result<()> {
    let room = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    for (path, text) in sbe_generator::outputs(&room)? {
        // An unchanged file keeps its time, so that Cargo does not compile it again.
        if !fs::read_to_string(&path).is_ok_and(|old| old == text) {
            fs::write(&path, text).with_context(|| path.display().to_string())?;
        }
    }
    Ok(())
}
