//! Writes the requests and reports of order entry for the C and Python libraries.
//!
//! Session messages are left out, because the libraries send them. This file reduces the model to
//! what both languages need; `c.rs` and `python.rs` spell it.

pub(crate) mod c;
pub(crate) mod python;

use std::fmt::Write;

use anyhow::{Result, bail};

use crate::schema::{Choice, Def, Field, Level, Message, Prim, Schema, Shape};

/// The type of the first field of every request. The session sets its values.
const REQUEST_HEAD: &str = "RequestHead";

/// Fields that the schema has as plain numbers, with the enum that names their values.
const NAMED_NUMBERS: [(&str, &str, &str); 3] = [
    ("BusinessReject", "reason", "BusinessRejectReason"),
    ("QuoteAck", "bidReason", "OrdRejReason"),
    ("QuoteAck", "offerReason", "OrdRejReason"),
];

/// What a field holds.
enum Value<'a> {
    Integer(Prim),
    Text,
    Boolean,
    /// An enum or a set, of one byte.
    Code(&'a str),
    Decimal,
    OptionalDecimal,
    WideDecimal,
}

impl<'a> Value<'a> {
    /// `owner` is the name of the field's message.
    fn of(owner: &str, field: &'a Field) -> Result<Self> {
        let named = NAMED_NUMBERS.iter().find(|it| it.0 == owner && it.1 == field.name);
        if let Some((_, _, name)) = named {
            return Ok(Self::Code(name));
        }
        Ok(match (field.def.name.as_str(), &field.def.shape) {
            ("Boolean", _) => Self::Boolean,
            ("Decimal8", _) => Self::Decimal,
            ("Decimal8Null", _) => Self::OptionalDecimal,
            ("WideDecimal8", _) => Self::WideDecimal,
            (_, Shape::Scalar { prim: Prim::Char, .. }) => Self::Text,
            (_, Shape::Scalar { prim, length: 1 }) => Self::Integer(*prim),
            (name, Shape::Enum { .. } | Shape::Set { .. }) if field.size() == 1 => Self::Code(name),
            _ => bail!("{owner}.{}: the client libraries lack this type: add it here", field.name),
        })
    }
}

fn requests(schema: &Schema) -> impl Iterator<Item = &Message> {
    let has_head = |level: &Level| level.fields.first().is_some_and(is_request_head);
    schema.messages.iter().filter(move |message| has_head(&message.level))
}

fn reports(schema: &Schema) -> impl Iterator<Item = &Message> {
    schema.messages.iter().filter(|message| message.level.head_length > 0)
}

fn is_request_head(field: &Field) -> bool {
    field.def.name == REQUEST_HEAD
}

/// The fields that a program sets or reads.
fn own_fields(level: &Level) -> impl Iterator<Item = &Field> {
    level.fields.iter().filter(|field| !is_request_head(field) && !field.is_constant())
}

fn composite_fields<'a>(schema: &'a Schema, name: &str) -> Result<&'a [Field]> {
    match schema.defs.get(name).map(|def| &def.shape) {
        Some(Shape::Composite { fields }) => Ok(fields),
        _ => bail!("{}: the client libraries need the composite {name}", schema.file),
    }
}

/// Rejects a schema whose messages the libraries would get wrong.
pub(crate) fn check(schema: &Schema) -> Result<()> {
    check_tails(schema)?;
    for message in requests(schema) {
        check_appended_fields(&message.level)?;
        for group in &message.level.groups {
            check_appended_fields(&group.level)?;
        }
    }
    Ok(())
}

/// The venue reads zeros where an older client sends nothing. In an optional decimal, that would be
/// a value.
fn check_appended_fields(level: &Level) -> Result<()> {
    for field in own_fields(level).filter(|field| field.since > level.base) {
        if let Value::OptionalDecimal = Value::of(&level.name, field)? {
            bail!("{}.{}: append a Decimal8 instead, whose 0 means none", level.name, field.name);
        }
    }
    Ok(())
}

/// Both libraries encode at most one group, of a request, with 16-bit dimensions.
fn check_tails(schema: &Schema) -> Result<()> {
    let is_flat = |level: &Level| level.groups.is_empty() && level.data.is_empty();
    let is_encoded = |level: &Level| match level.groups.as_slice() {
        [group] => group.widths == (2, 2) && is_flat(&group.level) && level.data.is_empty(),
        _ => is_flat(level),
    };
    let request = requests(schema).find(|message| !is_encoded(&message.level));
    if let Some(message) = request.or(reports(schema).find(|message| !is_flat(&message.level))) {
        bail!("{}: the client libraries lack such a tail: add it here", message.level.name);
    }
    Ok(())
}

/// An enum or a set.
struct Codes<'a> {
    def: &'a Def,
    choices: &'a [Choice],
    is_set: bool,
}

impl Codes<'_> {
    fn value(&self, choice: &Choice) -> u16 {
        if self.is_set { 1 << choice.code } else { choice.code }
    }
}

/// The enums and sets that requests and reports use.
fn used_codes(schema: &Schema) -> Result<Vec<Codes<'_>>> {
    let mut names = vec![];
    let mut note = |owner: &str, field| {
        if let Value::Code(name) = Value::of(owner, field)? {
            names.push(name);
        }
        anyhow::Ok(())
    };
    for field in composite_fields(schema, crate::schema::REPORT_HEAD)? {
        note("", field)?;
    }
    for message in requests(schema).chain(reports(schema)) {
        let groups = message.level.groups.iter().map(|group| &group.level);
        for level in groups.chain([&message.level]) {
            own_fields(level).try_for_each(|field| note(&level.name, field))?;
        }
    }
    let used = schema.defs.values().filter(|def| names.contains(&def.name.as_str()));
    let codes = used.filter_map(|def| match &def.shape {
        Shape::Enum { values, .. } => Some(Codes { def, choices: values, is_set: false }),
        Shape::Set { choices, .. } => Some(Codes { def, choices, is_set: true }),
        _ => None,
    });
    Ok(codes.collect())
}

/// Writes `text` in lines of at most 100 columns that begin with `start`. Empty text has none.
fn comment(out: &mut String, start: &str, text: &str) {
    let mut row = start.to_owned();
    for word in text.split_whitespace() {
        if row.len() + 1 + word.len() > 100 {
            line!(out, "{row}");
            row = start.to_owned();
        }
        row = row + " " + word;
    }
    if row != start {
        line!(out, "{row}");
    }
}
