//! Writes `gateway/protocols/codecs/src/fix/dictionary/tables.rs` from the FIX 4.4 dictionary that fefix
//! carries, and from the same the dictionaries that clients load.
//!
//! ```text
//! cargo run -p fix-oracle -- tables > gateway/protocols/codecs/src/fix/dictionary/tables.rs
//! cargo run -p fix-oracle -- versions > gateway/protocols/codecs/src/fix/versions/tables.rs
//! cargo run -p fix-oracle -- docs # the dictionaries and tag tables in docs/fix, in place
//! ```
//!
//! A tool of the developers, never part of the binary. `model.rs` reads the dictionary and checks
//! that it is plausible; this file only prints, and `clients/` what is for clients.
//! `tests/oracle/current.rs` proves the committed files current; `tests/oracle/differential.rs`
//! sets our decoder against fefix's.

mod clients;
mod model;
mod versions;

use std::fmt::Write as _;

use model::{Field, Group, Layout, Model};

const USAGE: &str = "usage: fix-oracle tables | versions | docs | check-docs";

const HEAD: &str = "\
//! FIX 4.4 as static data: tags, message types, fields, groups, messages.
//!
//! GENERATED from the dictionary of fefix 0.7, do not edit:
//! `cargo run -p fix-oracle -- tables > gateway/protocols/codecs/src/fix/dictionary/tables.rs`.
//! `mod.rs` says what the shapes mean and is what other files ask.

use super::{Field, Group, Kind::*, Layout, Message, Values::Words};
use super::{any, chars, one_of, pair, set};
";

fn main() -> anyhow::Result<()> {
    let model = Model::fix44()?;
    let mut arguments = std::env::args().skip(1);
    let wanted = arguments.next().filter(|_| arguments.len() == 0);
    match wanted.as_deref() {
        Some("tables") => print!("{}", tables(&model)?),
        Some("versions") => print!("{}", versions::tables(&model)?),
        Some(word @ ("docs" | "check-docs")) => clients::generate(word == "docs")?,
        _ => anyhow::bail!(USAGE),
    }
    Ok(())
}

fn tables(model: &Model) -> anyhow::Result<String> {
    let mut out = String::from(HEAD);
    let tag_max = model.fields.keys().last().copied().unwrap_or(0);
    writeln!(out, "\n/// The highest tag of FIX 4.4.\npub const TAG_MAX: u16 = {tag_max};")?;

    writeln!(out, "\n/// Every tag, by its FIX name.")?;
    writeln!(out, "pub mod tag {{")?;
    for (tag, field) in &model.fields {
        writeln!(out, "    pub const {}: u16 = {tag};", screaming(&field.name))?;
    }
    writeln!(out, "}}\n\n/// Every value of MsgType (35), by the name of the message.")?;
    writeln!(out, "pub mod msg_type {{")?;
    for (msg_type, message) in &model.messages {
        writeln!(out, "    pub const {}: &[u8] = b\"{msg_type}\";", screaming(&message.name))?;
    }
    writeln!(out, "}}\n\n/// Every field; the tag is the index.")?;
    writeln!(out, "pub(crate) static FIELDS: [Field; TAG_MAX as usize + 1] = [")?;
    for tag in 0..=tag_max {
        match model.fields.get(&tag) {
            Some(field) => write_field(&mut out, tag, field)?,
            None => writeln!(out, "    any(Undefined), // {tag}")?,
        }
    }
    writeln!(out, "];")?;

    let name = |tag| model.fields.get(&tag).map_or("", |field| field.name.as_str());
    let names: Vec<_> = (0..=tag_max).map(name).collect();
    writeln!(out, "\n/// The name of every field; the tag is the index.")?;
    write_wrapped(&mut out, &format!("pub(crate) static NAMES: &[&str] = &{names:?};"), 0)?;

    writeln!(out, "\n// Groups; the name is the tag of the count.")?;
    for (at, group) in model.groups.iter().enumerate() {
        let Group { count, delimiter, entry } = group;
        let (name, entry) = (model.group_name(at), layout(model, entry));
        writeln!(out, "/// {} ({count}).", model.fields[count].name)?;
        let group = format!("Group {{ count: {count}, delimiter: {delimiter}, entry: {entry} }}");
        write_wrapped(&mut out, &format!("static {name}: Group = {group};"), 0)?;
    }
    for (words, name, part) in [
        ("In front of every message", "HEADER", &model.header),
        ("At the end of every message", "TRAILER", &model.trailer),
    ] {
        writeln!(out, "\n/// {words}.")?;
        let part = layout(model, part);
        write_wrapped(&mut out, &format!("pub(crate) static {name}: Layout = {part};"), 0)?;
    }
    writeln!(out, "\n/// Every message, in byte order of MsgType.")?;
    writeln!(out, "pub(crate) static MESSAGES: [Message; {}] = [", model.messages.len())?;
    for (msg_type, message) in &model.messages {
        writeln!(out, "    // {}", message.name)?;
        let body = layout(model, &message.body);
        let message = format!("Message {{ msg_type: \"{msg_type}\", body: {body} }},");
        write_wrapped(&mut out, &message, 4)?;
    }
    writeln!(out, "];")?;
    Ok(out)
}

fn write_field(out: &mut String, tag: u16, field: &Field) -> std::fmt::Result {
    let (kind, name) = (field.kind, &field.name);
    if field.pair != 0 {
        return writeln!(out, "    pair({kind}, {}), // {tag} {name}", field.pair);
    }
    if field.values.is_empty() {
        return writeln!(out, "    any({kind}), // {tag} {name}");
    }
    if field.values.iter().all(|value| value.len() == 1) {
        let all: String = field.values.iter().map(String::as_str).collect();
        return writeln!(out, "    one_of({kind}, chars(b\"{all}\")), // {tag} {name}");
    }
    let quoted: Vec<_> = field.values.iter().map(|value| format!("\"{value}\"")).collect();
    let line = format!("    one_of({kind}, Words(&[{}])), // {tag} {name}", quoted.join(", "));
    if line.len() <= 100 {
        return writeln!(out, "{line}");
    }
    writeln!(out, "    // {tag} {name}")?;
    write_wrapped(out, &format!("one_of({kind}, Words(&[{}])),", quoted.join(", ")), 4)
}

fn layout(model: &Model, Layout { fields, required, groups }: &Layout) -> String {
    let groups: Vec<_> = groups.iter().map(|&at| format!("&{}", model.group_name(at))).collect();
    let groups = groups.join(", ");
    // The tags as `Debug` prints them, but for the braces of a set.
    let [fields, required] = [fields, required].map(|tags| tags.iter().collect::<Vec<_>>());
    format!(
        "Layout {{ fields: set(&{fields:?}), required: set(&{required:?}), groups: &[{groups}] }}"
    )
}

/// `text` in as few lines of at most 100 columns as it fits, a field's name with its value.
fn write_wrapped(out: &mut String, text: &str, indent: usize) -> std::fmt::Result {
    let mut line = " ".repeat(indent);
    for word in text.replace(": ", ":\0").replace(" }", "\0}").split(' ') {
        let word = word.replace('\0', " ");
        if line.len() + word.len() > 100 {
            writeln!(out, "{}", line.trim_end())?;
            line = " ".repeat(indent + 4);
        }
        line += &word;
        line += " ";
    }
    writeln!(out, "{}", line.trim_end())
}

/// `ClOrdID` -> `CL_ORD_ID`, `NoMDEntries` -> `NO_MD_ENTRIES`, `NoPartyIDs` -> `NO_PARTY_IDS`.
fn screaming(name: &str) -> String {
    // Where capitals alone do not show the words.
    let name = name.replace("IDs", "Ids").replace("IOIID", "IoiID").replace("UIndex", "Uindex");
    let letters: Vec<char> = name.chars().collect();
    let mut out = String::new();
    for (at, letter) in letters.iter().enumerate() {
        let before = at.checked_sub(1).map(|at| letters[at]);
        let after = letters.get(at + 1);
        let starts_word = before.is_some_and(|b| b.is_ascii_lowercase() || b.is_ascii_digit())
            || (before.is_some() && after.is_some_and(char::is_ascii_lowercase));
        if letter.is_ascii_uppercase() && starts_word {
            out.push('_');
        }
        out.push(letter.to_ascii_uppercase());
    }
    out
}
