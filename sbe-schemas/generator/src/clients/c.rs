//! Writes `portcullis_messages.h`: packed structures that are the messages on the wire.

use std::fmt::Write;

use anyhow::{Result, ensure};

use super::{Codes, REQUEST_HEAD, Value, comment, composite_fields, own_fields};
use super::{reports, requests, used_codes};
use crate::names::{screaming, snake};
use crate::schema::{Field, Level, Message, Prim, REPORT_HEAD, Schema};

const HEADER_BYTES: usize = 8;

pub(crate) fn header(schema: &Schema) -> Result<String> {
    let mut out = String::from(include_str!("prelude.h"));
    line!(out, "\n#define PC_MSG_SCHEMA_ID {}", schema.id);
    line!(out, "#define PC_MSG_SCHEMA_VERSION {}", schema.version);
    for codes in used_codes(schema)? {
        write_codes(&mut out, &codes);
    }
    for name in [REQUEST_HEAD, REPORT_HEAD] {
        line!(out, "\ntypedef struct PC_MSG_LAYOUT {} {{", type_name(name));
        write_fields(&mut out, name, composite_fields(schema, name)?.iter(), 0)?;
        line!(out, "}} {};", type_name(name));
    }
    for message in requests(schema) {
        write_request(&mut out, message)?;
    }
    for message in reports(schema) {
        write_report(&mut out, message)?;
    }
    line!(out, "\n#endif  // PORTCULLIS_MESSAGES_H");
    Ok(out)
}

fn type_name(name: &str) -> String {
    format!("pc_msg_{}", snake(name))
}

fn write_codes(out: &mut String, codes: &Codes<'_>) {
    let name = type_name(&codes.def.name);
    let constant = |choice: &str| format!("{}_{}", name.to_ascii_uppercase(), screaming(choice));
    line!(out, "");
    comment(out, "//", &codes.def.doc);
    line!(out, "enum {name} {{");
    for choice in codes.choices {
        comment(out, "  //", &choice.doc);
        line!(out, "  {} = {},", constant(&choice.name), codes.value(choice));
    }
    line!(out, "}};");
    if codes.is_set {
        return;
    }
    line!(out, "\nstatic inline const char *{name}_name(uint8_t value) {{\n  switch (value) {{");
    for choice in codes.choices {
        line!(out, "    case {}: return \"{}\";", constant(&choice.name), choice.name);
    }
    line!(out, "    default: return \"Unknown\";\n  }}\n}}");
}

/// Returns the offset of their end.
fn write_fields<'a>(
    out: &mut String,
    owner: &str,
    fields: impl Iterator<Item = &'a Field>,
    mut end: usize,
) -> Result<usize> {
    for field in fields {
        ensure!(field.offset >= end, "{owner}.{}: it overlaps the field before", field.name);
        write_padding(out, end, field.offset);
        end = field.end();
        let name = snake(&field.name);
        comment(out, "  //", field.description());
        match Value::of(owner, field)? {
            Value::Integer(Prim::Signed(bytes)) => line!(out, "  int{}_t {name};", 8 * bytes),
            Value::Integer(prim) => line!(out, "  uint{}_t {name};", 8 * prim.size()),
            Value::Text => line!(out, "  char {name}[{}];", field.size()),
            Value::Boolean => line!(out, "  uint8_t {name};"),
            Value::Code(codes) => line!(out, "  uint8_t {name};  // enum {}", type_name(codes)),
            Value::Decimal | Value::OptionalDecimal => line!(out, "  int64_t {name};"),
            Value::WideDecimal => line!(out, "  pc_msg_wide_decimal {name};"),
        }
    }
    Ok(end)
}

fn write_padding(out: &mut String, from: usize, to: usize) {
    if from < to {
        line!(out, "  uint8_t padding_{from}[{}];", to - from);
    }
}

/// `head` is that of a message; an entry of a group has none.
fn write_structure(out: &mut String, level: &Level, head: Option<&str>) -> Result<()> {
    let name = type_name(&level.name);
    let mut bytes = usize::from(level.head_length + level.block_length);
    line!(out, "");
    comment(out, "//", &level.doc);
    line!(out, "typedef struct PC_MSG_LAYOUT {name} {{");
    if let Some(head) = head {
        line!(out, "  pc_msg_header header;\n  {} head;", type_name(head));
        bytes += HEADER_BYTES;
    }
    let start = if head == Some(REQUEST_HEAD) { level.fields[0].end() } else { 0 };
    let end = write_fields(out, &level.name, own_fields(level), start)?;
    write_padding(out, end, level.block_length.into());
    line!(out, "}} {name};");
    line!(out, "static_assert(sizeof({name}) == {bytes}, \"packed\");");
    Ok(())
}

fn write_init(out: &mut String, level: &Level, template: Option<u16>) -> Result<()> {
    let name = type_name(&level.name);
    line!(out, "\nstatic inline {name} {name}_init(void) {{");
    line!(out, "  {name} message;\n  memset(&message, 0, sizeof message);");
    if let Some(template) = template {
        let block_length = level.block_length;
        line!(out, "  message.header.block_length = {block_length};");
        line!(out, "  message.header.template_id = {template};");
        line!(out, "  message.header.schema_id = PC_MSG_SCHEMA_ID;");
        line!(out, "  message.header.version = PC_MSG_SCHEMA_VERSION;");
    }
    for field in own_fields(level) {
        if let Value::OptionalDecimal = Value::of(&level.name, field)? {
            line!(out, "  message.{} = PC_NO_PRICE;", snake(&field.name));
        }
    }
    line!(out, "  return message;\n}}");
    Ok(())
}

fn write_request(out: &mut String, message: &Message) -> Result<()> {
    let level = &message.level;
    let name = type_name(&level.name);
    write_structure(out, level, Some(REQUEST_HEAD))?;
    write_init(out, level, Some(message.id))?;
    let signature = format!("\nstatic inline pc_status {name}_queue(\n    pc_session *session");
    let Some(group) = level.groups.first() else {
        line!(out, "{signature}, const {name} *message) {{");
        line!(
            out,
            "  return pc_session_request(session, (const uint8_t *)message, sizeof *message);"
        );
        line!(out, "}}");
        return Ok(());
    };
    write_structure(out, &group.level, None)?;
    write_init(out, &group.level, None)?;
    let entry = type_name(&group.level.name);
    let entries = snake(&group.name);
    line!(
        out,
        "{signature}, const {name} *message,\n    const {entry} *{entries}, size_t count) {{"
    );
    line!(out, "  return pc_msg_queue_with_group(");
    line!(
        out,
        "      session, message, sizeof *message, {entries}, sizeof *{entries}, count);\n}}"
    );
    Ok(())
}

fn write_report(out: &mut String, message: &Message) -> Result<()> {
    let name = type_name(&message.level.name);
    write_structure(out, &message.level, Some(REPORT_HEAD))?;
    line!(out, "static_assert(sizeof({name}) <= sizeof(((pc_report *)0)->message), \"it fits\");");
    line!(out, "\nstatic inline const {name} *{name}_of(const pc_report *report) {{");
    line!(out, "  return (const {name} *)pc_msg_of_template(report, {});\n}}", message.id);
    Ok(())
}
