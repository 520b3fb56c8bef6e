//! Writes the model as Rust text: `types.rs`, and one module of messages per schema.
//!
//! The output consists of macro calls; `sbe-schemas/src/macros.rs` has all the code. Fields, values
//! and numbers are listed, one per line. Offsets are not written: they follow from the order of the
//! fields and the `_ gap_n` lines, and the macros check that the compiler's layout agrees with the
//! model.
//! Next: `groups.rs` (groups and var-data) and `spell.rs` (types, values, comments).

pub(crate) mod field_ids;
mod groups;
mod spell;

use std::fmt::Write;

use crate::names::{self, pascal, screaming, snake};
use crate::schema::{Choice, Def, Field, Level, Message, Prim, Schema, Shape};
use groups::Tails;
use spell::{doc, native, since, spell};

/// Generates the module of all types.
pub(crate) fn types<'a>(defs: impl Iterator<Item = &'a Def>, files: &str) -> String {
    let description =
        "Types of all schemas, each once: optional values, composites, enums and sets.";
    let mut out = opening(description, files);
    let mut enums = String::new();
    let mut sets = String::new();
    let mut blocks = String::new();
    // The constants of composites come after all macro calls.
    let mut constants = String::new();
    for def in defs {
        let name = pascal(&def.name);
        match &def.shape {
            Shape::Optional { prim, null } => {
                number(&mut out, def, &format!("({})", native(*prim)), Some(*null), false);
            }
            Shape::Composite { fields } => {
                composite(&mut out, &mut blocks, def, fields);
                self::constants(&mut constants, &name, fields);
            }
            Shape::Enum { prim, values } => enumeration(&mut enums, def, *prim, values),
            Shape::Set { prim, choices } => set(&mut sets, def, *prim, choices),
            // Plain integers, arrays and constants need no type of their own.
            _ => {}
        }
    }
    call(&mut out, "sbe_enums", &enums);
    call(&mut out, "sbe_sets", &sets);
    call(&mut out, "sbe_blocks", &blocks);
    out + &constants
}

/// Generates the module of one schema's messages.
pub(crate) fn messages(schema: &Schema) -> String {
    let description = format!("{}: the messages of schema {}.", schema.doc, schema.id);
    let mut out = opening(&description, &format!("`{}`", schema.file));
    line!(out, "use super::types::*;");
    let (grouped, plain): (Vec<&Message>, Vec<&Message>) =
        schema.messages.iter().partition(|message| groups::needed(&message.level));
    let names: Vec<&str> = grouped.iter().map(|message| message.level.name.as_str()).collect();
    let id = schema.id;
    let version = lowest_header_version(schema);
    let names = names.join(", ");
    let mut body = format!("    schema {id}, version {version}, groups [{names}];\n");
    let mut tails = Tails::default();
    grouped.into_iter().for_each(|message| tails.message(message, version));
    for message in plain {
        plain_message(&mut body, message, version);
        constants(&mut tails.constants, &message.level.name, &message.level.fields);
    }
    out += "\n/// The version of the schema. A header has that of its message.\n";
    out += &format!("pub const SCHEMA_VERSION: u16 = {};\n", schema.version);
    call(&mut out, "sbe_messages", &body);
    call(&mut out, "sbe_blocks", &tails.blocks);
    out + &tails.calls + &tails.constants
}

/// A header has this version, or that of its message's last change, but not that of the schema. A
/// log that is replayed thus has the same bytes as when it was written.
fn lowest_header_version(schema: &Schema) -> u16 {
    if schema.package == "order_entry" { 1 } else { 0 }
}

/// Writes the struct of a message without groups and var-data.
fn plain_message(out: &mut String, message: &Message, header_version: u16) {
    let level = &message.level;
    let fields = stored_fields(level);
    let end = fields.last().map_or(0, |field| field.end());
    let padding = usize::from(level.block_length) - end;
    let version = last_change(level);
    let mut terms = format!(" = {}, {end}", message.id);
    if padding > 0 {
        let _ = write!(terms, " + {padding}");
    }
    terms += " bytes";
    terms += &required_bytes(level);
    if version > header_version {
        let _ = write!(terms, ", version {version}");
    }
    if level.head_length > 0 {
        let _ = write!(terms, ", head {}", level.head_length);
    }
    let gaps = gaps(&fields);
    if gaps != "[]" {
        let _ = write!(terms, ", gaps {gaps}");
    }
    line!(out, "");
    block(out, &level.doc, &level.name, &terms, &fields);
}

/// The fields that take bytes.
fn stored_fields(level: &Level) -> Vec<&Field> {
    level.fields.iter().filter(|field| !field.is_constant()).collect()
}

/// If the block has grown: the term with the length of the fields that every version has.
fn required_bytes(level: &Level) -> String {
    let (original, appended): (Vec<&Field>, Vec<&Field>) =
        stored_fields(level).into_iter().partition(|field| field.since <= level.base);
    if appended.is_empty() {
        return String::new();
    }
    format!(", required {}", original.last().map_or(0, |field| field.end()))
}

/// The latest version that has added something to a message or group.
fn last_change(level: &Level) -> u16 {
    let fields = level.fields.iter().map(|field| field.since);
    let groups = level.groups.iter().map(|group| group.since.max(last_change(&group.level)));
    let data = level.data.iter().map(|data| data.since);
    fields.chain(groups).chain(data).fold(level.base, u16::max)
}

fn opening(description: &str, files: &str) -> String {
    format!(
        "//! {description}\n//!\n\
         //! Generated by `cargo run -p sbe-generator`; do not edit. Source:\n//! {files}.\n\n\
         use super::macros::*;\n"
    )
}

/// Writes a macro call. `rustfmt` does not format its `body`, so that must be formatted already.
fn call(out: &mut String, name: &str, body: &str) {
    if !body.is_empty() {
        line!(out, "\n{name}! {{\n{}}}", body.strip_prefix('\n').unwrap_or(body));
    }
}

// ---- types -----------------------------------------------------------------------------------

/// Generates a type that wraps one integer: an optional type, or a composite with a single member.
fn number(out: &mut String, def: &Def, body: &str, null: Option<i128>, decimal: bool) {
    let name = pascal(&def.name);
    let null = null.map_or(String::new(), |null| format!(" null {null}"));
    let decimal = if decimal { " as Decimal" } else { "" };
    line!(out, "\nsbe_number! {{");
    doc(out, 4, &def.doc, &name);
    line!(out, "    pub struct {name}{body}{null}{decimal}\n}}");
}

fn composite(out: &mut String, blocks: &mut String, def: &Def, fields: &[Field]) {
    let members: Vec<&Field> = fields.iter().filter(|field| !field.is_constant()).collect();
    if let [field] = &members[..]
        && field.offset == 0
        && let Shape::Optional { prim, .. } | Shape::Scalar { prim, length: 1 } = field.def.shape
    {
        let null = match field.def.shape {
            Shape::Optional { null, .. } => Some(null),
            _ => None,
        };
        let body = format!(" {{ {}: {} }}", snake(&field.name), native(prim));
        let decimal = fields.iter().any(|field| field.is_constant() && field.name == "exponent");
        return number(out, def, &body, null, decimal);
    }
    line!(blocks, "");
    block(blocks, &def.doc, &pascal(&def.name), &format!(": {} bytes", def.size), &members);
}

fn enumeration(out: &mut String, def: &Def, prim: Prim, values: &[Choice]) {
    let name = pascal(&def.name);
    line!(out, "");
    doc(out, 4, &def.doc, &name);
    line!(out, "    pub enum {name}: {} as {name}Code {{", native(prim));
    for value in values {
        let code = match prim {
            Prim::Char => format!("b'{}'", char::from(value.code as u8)),
            _ => value.code.to_string(),
        };
        doc(out, 8, &since(&value.doc, value.since), "");
        line!(out, "        {} = {code}{},", pascal(&value.name), wire(&value.name, pascal));
    }
    line!(out, "    }}");
}

fn set(out: &mut String, def: &Def, prim: Prim, choices: &[Choice]) {
    let name = pascal(&def.name);
    line!(out, "");
    doc(out, 4, &def.doc, &format!("{name}: a set of bits; those without a name are kept"));
    line!(out, "    pub struct {name}: {} {{", native(prim));
    for Choice { name, doc: description, code, since: version } in choices {
        doc(out, 8, &since(description, *version), "");
        line!(out, "        {} = {code} => {name},", screaming(name));
    }
    line!(out, "    }}");
}

// ---- blocks ----------------------------------------------------------------------------------

/// Writes a struct in the form that the macros read.
fn block(out: &mut String, description: &str, name: &str, terms: &str, fields: &[&Field]) {
    let mut at = 0;
    let mut gap_count = 0;
    doc(out, 4, description, name);
    if fields.is_empty() {
        return line!(out, "    pub struct {name}{terms} {{}}");
    }
    line!(out, "    pub struct {name}{terms} {{");
    for field in fields {
        if field.offset > at {
            gap_count += 1;
            line!(out, "        _ gap_{gap_count}: [u8; {}],", field.offset - at);
        }
        at = field.end();
        doc(out, 8, field.description(), "");
        let (name, wire) = names::field(&field.name);
        let of = spell(&field.def);
        line!(out, "        {name}: {of}{wire},");
    }
    line!(out, "    }}");
}

/// The suffix `=> name` with the name in the schema, if the Rust name differs.
fn wire(name: &str, spelled: fn(&str) -> String) -> String {
    if spelled(name) == name { String::new() } else { format!(" => {name}") }
}

/// Start and end of all unused bytes, including those inside composites, as an array.
fn gaps(fields: &[&Field]) -> String {
    let mut gaps = vec![];
    gaps_of(fields, 0, &mut gaps);
    format!("{gaps:?}")
}

/// `at`: the offset in the struct from which the offsets of `fields` count.
fn gaps_of(fields: &[&Field], at: usize, gaps: &mut Vec<(usize, usize)>) {
    let mut end = 0;
    for field in fields {
        if field.offset > end {
            gaps.push((at + end, at + field.offset));
        }
        if let Shape::Composite { fields } = &field.def.shape {
            let fields: Vec<&Field> = fields.iter().filter(|field| !field.is_constant()).collect();
            gaps_of(&fields, at + field.offset, gaps);
        }
        end = field.end();
    }
}

/// Writes the constant fields among `fields` as constants of the type `name`.
fn constants(out: &mut String, name: &str, fields: &[Field]) {
    let constants: Vec<&Field> = fields.iter().filter(|field| field.is_constant()).collect();
    if constants.is_empty() {
        return;
    }
    line!(out, "\nimpl {name} {{");
    for field in constants {
        let name = screaming(&field.name);
        doc(
            out,
            4,
            field.description(),
            &format!("Constant `{}`; no bytes on the wire", field.name),
        );
        if let Some((of, value)) = &field.value_ref {
            line!(out, "    pub const {name}: {0} = {0}::{1};", pascal(of), pascal(value));
        } else if let Shape::Constant { prim, length, value } = &field.def.shape {
            let padded = value.bytes().chain([0].into_iter().cycle()).take(*length);
            let text = padded.collect::<Vec<u8>>().escape_ascii().to_string();
            match prim {
                Prim::Char if *length > 1 => {
                    line!(out, "    pub const {name}: [u8; {length}] = *b\"{text}\";");
                }
                Prim::Char => line!(out, "    pub const {name}: u8 = b'{text}';"),
                _ => line!(out, "    pub const {name}: {} = {value};", native(*prim)),
            }
        }
    }
    line!(out, "}}");
}
