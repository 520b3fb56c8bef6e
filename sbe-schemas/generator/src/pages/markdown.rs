//! Writes the model as a Markdown page: every message with its fields and offsets, and then every
//! enum, set and composite.

use std::collections::BTreeSet;
use std::fmt::Write;

use crate::schema::{Def, Field, Group, Level, Message, Prim, REPORT_HEAD, Schema, Shape};

const COLUMNS: &str = "| offset | id | field | type | |\n| ---: | ---: | --- | --- | --- |";

/// The page of one schema.
pub(crate) fn page(schema: &Schema) -> String {
    let mut out = String::new();
    line!(out, "# {}: schema {}, version {}\n", schema.doc, schema.id, schema.version);
    line!(
        out,
        "<!-- Written by `cargo run -p sbe-generator` from {}; do not edit. -->\n",
        schema.file
    );
    line!(out, "All numbers are little-endian; offsets count from the end of the SBE header.\n");
    line!(out, "## Messages\n");
    for message in &schema.messages {
        one(&mut out, schema, message);
    }
    let used = used(schema);
    line!(out, "## Types\n");
    for def in used.iter().filter_map(|name| schema.defs.get(name)) {
        values(&mut out, def);
    }
    out
}

fn one(out: &mut String, schema: &Schema, message: &Message) {
    let Level { name, doc, block_length, head_length, fields, base, .. } = &message.level;
    let length = block_length + head_length;
    let from = since(*base, 0);
    line!(out, "### {name} ({}), {length} bytes{from}\n", message.id);
    if !doc.is_empty() {
        line!(out, "{}.\n", doc.trim_end_matches('.'));
    }
    line!(out, "{COLUMNS}");
    if *head_length > 0 {
        line!(out, "| 0 | | head | {} | |", link(&schema.defs[REPORT_HEAD]));
    }
    fields.iter().for_each(|field| row(out, field, usize::from(*head_length), *base));
    line!(out, "");
    message.level.groups.iter().for_each(|group| entries(out, group));
}

/// A group: its dimensions, then the fields of an entry.
fn entries(out: &mut String, group: &Group) {
    let Group { name, widths: (length, count), level, .. } = group;
    line!(
        out,
        "Then the group `{name}`: u{} blockLength, u{} numInGroup, and so many entries of {} bytes:\n",
        length * 8,
        count * 8,
        level.block_length
    );
    line!(out, "{COLUMNS}");
    level.fields.iter().for_each(|field| row(out, field, 0, level.base));
    line!(out, "");
}

/// A table row for a field. `from`: the start of its block, and the version that added the block.
fn row(out: &mut String, field: &Field, from: usize, base: u16) {
    let id = field.id.map_or(String::new(), |id| id.to_string());
    // A type with a section of its own is described there.
    let description = if is_named(&field.def) { &field.doc } else { field.description() };
    let description = description.replace('|', "\\|") + &since(field.since, base);
    let cells = format!(
        "| {} | {id} | {} | {} | {description} |",
        from + field.offset,
        field.name,
        kind(&field.def)
    );
    line!(out, "{}", cells.replace("|  |", "| |"));
}

/// The note "since version", if `version` is later than `base`.
fn since(version: u16, base: u16) -> String {
    if version > base { format!(", since version {version}") } else { String::new() }
}

/// Describes the encoding of a type.
fn kind(def: &Def) -> String {
    match &def.shape {
        Shape::Scalar { prim, length: 1 } => primitive(*prim),
        Shape::Scalar { prim, length } => format!("{}[{length}]", primitive(*prim)),
        Shape::Optional { prim, null } => format!("{}, absent: {null}", primitive(*prim)),
        Shape::Enum { .. } | Shape::Set { .. } | Shape::Composite { .. } => link(def),
        Shape::Constant { .. } | Shape::Dimensions { .. } | Shape::Data { .. } => def.name.clone(),
    }
}

fn link(def: &Def) -> String {
    format!("[{}](#{})", def.name, def.name.to_lowercase())
}

fn primitive(prim: Prim) -> String {
    match prim {
        Prim::Char => "char".to_owned(),
        Prim::Unsigned(bytes) => format!("u{}", bytes * 8),
        Prim::Signed(bytes) => format!("i{}", bytes * 8),
    }
}

/// Names of the types that have a section.
fn used(schema: &Schema) -> BTreeSet<String> {
    let mut used = BTreeSet::new();
    for message in &schema.messages {
        let inner = message.level.groups.iter().flat_map(|group| &group.level.fields);
        message.level.fields.iter().chain(inner).for_each(|field| collect(&field.def, &mut used));
    }
    if let Some(head) = schema.defs.get(REPORT_HEAD) {
        collect(head, &mut used);
    }
    used
}

fn collect(def: &Def, used: &mut BTreeSet<String>) {
    if is_named(def) {
        used.insert(def.name.clone());
    }
    if let Shape::Composite { fields } = &def.shape {
        fields.iter().for_each(|field| collect(&field.def, used));
    }
}

fn is_named(def: &Def) -> bool {
    matches!(def.shape, Shape::Enum { .. } | Shape::Set { .. } | Shape::Composite { .. })
}

fn composite(out: &mut String, def: &Def, fields: &[Field]) {
    line!(out, "### {}\n", def.name);
    let parts = Vec::from_iter(fields.iter().filter(|field| !field.is_constant()));
    if let [mantissa] = parts[..] {
        line!(out, "{}, × 10⁻⁸. {}.\n", kind(&mantissa.def), def.doc);
        return;
    }
    line!(out, "{}.\n\n{COLUMNS}", def.doc);
    parts.into_iter().for_each(|part| row(out, part, 0, 0));
    line!(out, "");
}

fn values(out: &mut String, def: &Def) {
    let (prim, choices, subject) = match &def.shape {
        Shape::Enum { prim, values } => (*prim, values, "value"),
        Shape::Set { prim, choices } => (*prim, choices, "bit"),
        Shape::Composite { fields } => return composite(out, def, fields),
        _ => return,
    };
    line!(out, "### {}\n", def.name);
    let description = if def.doc.is_empty() { String::new() } else { format!(" {}.", def.doc) };
    line!(out, "{}.{description}\n", primitive(prim));
    line!(out, "| {subject} | name | |\n| ---: | --- | --- |");
    for choice in choices {
        let code = match prim {
            Prim::Char if subject == "value" => format!("'{}'", char::from(choice.code as u8)),
            _ => choice.code.to_string(),
        };
        line!(out, "| {code} | {} | {} |", choice.name, choice.doc);
    }
    line!(out, "");
}
