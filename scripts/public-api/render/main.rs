//! Prints the id and the signature of each item in a rustdoc JSON file, separated by a tab.

use std::io::{BufWriter, Write, stdout};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let file = std::env::args_os().nth(1).ok_or("usage: render-api FILE")?;
    let mut out = BufWriter::new(stdout().lock());
    for item in public_api::Builder::from_rustdoc_json(file).sorted(false).build()?.items() {
        writeln!(out, "{}\t{item}", item.id().0)?;
    }
    Ok(out.flush()?)
}
