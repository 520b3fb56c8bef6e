//! `cargo run -p sbe-generator`: writes the generated modules of `sbe-schemas` from its XML.
//!
//! With the arguments SCHEMA and DIRECTORY, it writes only the C and Python messages of that order
//! entry schema. `scripts/test-codecs` tries a later version in this way.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};

fn main() -> Result<()> {
    let arguments: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let outputs = match arguments.as_slice() {
        [] => sbe_generator::outputs(&Path::new(env!("CARGO_MANIFEST_DIR")).join(".."))?,
        [schema, directory] => {
            let clients = sbe_generator::client_messages(schema)?;
            vec![
                (directory.join("portcullis_messages.h"), clients.c_header),
                (directory.join("messages.py"), clients.python_module),
            ]
        }
        _ => bail!("usage: sbe-generator [SCHEMA DIRECTORY]"),
    };
    for (path, text) in outputs {
        // An unchanged file keeps its time, so that Cargo does not compile it again.
        if !fs::read_to_string(&path).is_ok_and(|old| old == text) {
            fs::write(&path, text).with_context(|| path.display().to_string())?;
        }
    }
    Ok(())
}
