//! Generates Rust from SBE 1.0 XML schemas: structs that are read in place, checked views,
//! encoders.
//!
//! It runs before a build, not as a part of it. Its output is committed, and a test checks that it
//! is current.
//!
//! - `schema/`: XML to a checked model
//! - `rust/`: the model as Rust
//! - `pages/`: the model as Markdown pages, and as a Wireshark dissector
//! - `clients/`: order entry as a C header and a Python module
//! - `names.rs`: converts names of the XML to Rust names
//! - `main.rs`: the command
#![doc(hidden)]

/// Appends one formatted line. Writing to a `String` cannot fail.
macro_rules! line {
    ($out:expr, $($text:tt)*) => {{ let _ = writeln!($out, $($text)*); }};
}

mod clients;
mod names;
mod pages;
mod rust;
pub mod schema;

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

use pages::{lua, markdown};
use schema::Schema;

/// The generated modules in this workspace: directory and schemas.
///
/// If several schemas have a type of the same name, the first one's description is used. The two
/// test schemas need separate directories, because one is the next version of the other.
const OUTPUTS: [(&str, &[&str]); 3] = [
    ("src/generated", &SCHEMAS),
    ("tests/schemas/test_schema/v0", &["generator/tests/quotes-v0.xml"]),
    ("tests/schemas/test_schema/v1", &["generator/tests/quotes-v1.xml"]),
];

const SCHEMAS: [&str; 3] =
    ["schemas/journal.xml", "schemas/order-entry.xml", "schemas/market-data.xml"];

/// The schemas for clients, and their pages in `docs/wire`.
const PUBLISHED: [(&str, &str); 2] = [
    ("schemas/order-entry.xml", "sbe-messages.md"),
    ("schemas/market-data.xml", "feed-messages.md"),
];

/// Path and contents of every generated file. `room` is the directory of `sbe-schemas`.
///
/// # Errors
/// A schema cannot be read; the errors of [`generate`].
pub fn outputs(room: &Path) -> Result<Vec<(PathBuf, String)>> {
    let mut outputs = vec![];
    for (directory, files) in OUTPUTS {
        let read = |file: &&str| fs::read_to_string(room.join(file)).context(file.to_string());
        let texts = files.iter().map(read).collect::<Result<Vec<String>>>()?;
        let schemas: Vec<(&str, &str)> =
            files.iter().copied().zip(texts.iter().map(String::as_str)).collect();
        for (module, text) in generate(&schemas)? {
            outputs.push((room.join(directory).join(module).with_extension("rs"), text));
        }
    }
    outputs.extend(published(room)?);
    let clients = client_messages(&room.join("schemas/order-entry.xml"))?;
    let libraries = room.join("../gateway/clients");
    outputs.push((libraries.join("c/include/portcullis_messages.h"), clients.c_header));
    outputs.push((libraries.join("python/src/portcullis/messages.py"), clients.python_module));
    outputs.push(request_fields(room)?);
    Ok(outputs)
}

/// The files for clients besides the XML: a page for each schema, and the dissector.
fn published(room: &Path) -> Result<Vec<(PathBuf, String)>> {
    let docs = room.join("../docs/wire");
    let mut schemas = vec![];
    for (file, page) in PUBLISHED {
        let xml = fs::read_to_string(room.join(file)).context(file)?;
        schemas.push((page, schema::read(file, &xml)?));
    }
    let mut outputs: Vec<(PathBuf, String)> =
        schemas.iter().map(|(page, schema)| (docs.join(page), markdown::page(schema))).collect();
    let both: Vec<&Schema> = schemas.iter().map(|(_, schema)| schema).collect();
    outputs.push((docs.join("portcullis.lua"), lua::dissector(&both)));
    Ok(outputs)
}

/// The ids with which the venue's decoder names a wrong field.
fn request_fields(room: &Path) -> Result<(PathBuf, String)> {
    let file = "schemas/order-entry.xml";
    let schema = schema::read(file, &fs::read_to_string(room.join(file)).context(file)?)?;
    let text = format(&rust::field_ids::module(&schema))?;
    Ok((room.join("src/generated/request_fields.rs"), text))
}

/// The typed messages of the C and Python libraries.
#[derive(Debug)]
pub struct ClientMessages {
    /// The text of `portcullis_messages.h`.
    pub c_header: String,
    /// The text of `messages.py`.
    pub python_module: String,
}

/// Generates the client libraries' messages from a version of the schema of order entry.
///
/// # Errors
/// The schema cannot be read, or has something that the libraries lack.
pub fn client_messages(path: &Path) -> Result<ClientMessages> {
    let file = path.display().to_string();
    let schema = schema::read(&file, &fs::read_to_string(path).context(file.clone())?)?;
    clients::check(&schema)?;
    Ok(ClientMessages {
        c_header: clients::c::header(&schema)?,
        python_module: clients::python::module(&schema)?,
    })
}

/// Rust modules for `schemas`, given as (file name, XML text): `types` first, then one per schema
/// in the order given, as (module name, formatted text).
///
/// # Errors
/// A schema is invalid or uses unsupported features, types differ between schemas, or `rustfmt` is
/// not installed. The message has the file, the line and a fix.
pub fn generate(schemas: &[(&str, &str)]) -> Result<Vec<(String, String)>> {
    let schemas = schemas
        .iter()
        .map(|(file, xml)| schema::read(file, xml))
        .collect::<Result<Vec<Schema>>>()?;
    let defs = schema::merge(&schemas)?;
    let files: Vec<String> = schemas.iter().map(|schema| format!("`{}`", schema.file)).collect();
    let types = rust::types(defs.values().map(|def| &**def), &files.join(", "));
    let mut modules = vec![("types".to_owned(), format(&types)?)];
    for schema in &schemas {
        modules.push((schema.package.clone(), format(&rust::messages(schema))?));
    }
    Ok(modules)
}

/// Formats `text` with `rustfmt` and this workspace's settings.
fn format(text: &str) -> Result<String> {
    let mut child = Command::new("rustfmt")
        .args(["--edition", "2024", "--config", "max_width=100,use_small_heuristics=Max"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .context("rustfmt did not start: rustup component add rustfmt")?;
    // rustfmt reads all of its input before it writes, so neither side waits for the other.
    child.stdin.take().context("rustfmt has no stdin")?.write_all(text.as_bytes())?;
    let output = child.wait_with_output()?;
    ensure!(
        output.status.success(),
        "rustfmt rejected generated code; this is a bug of the generator"
    );
    Ok(String::from_utf8(output.stdout)?)
}
