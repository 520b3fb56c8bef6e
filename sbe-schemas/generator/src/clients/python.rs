//! Writes `portcullis/messages.py`: a dataclass for each message. `_codec.py` beside it encodes and
//! decodes them.

use std::fmt::Write;

use anyhow::Result;

use super::{Codes, Value, comment, composite_fields, own_fields};
use super::{reports, requests, used_codes};
use crate::names::{screaming, snake};
use crate::schema::{Field, Level, Prim, REPORT_HEAD, Schema};

const START: &str = r#""""The requests and reports of binary order entry, with the names of the schema.

Written by `cargo run -p sbe-generator`; do not edit. Fields that a request leaves out are 0, empty or absent.
"""

# ruff: noqa: RUF009

from __future__ import annotations

import enum
from dataclasses import dataclass
from decimal import Decimal

from . import _codec
"#;

pub(crate) fn module(schema: &Schema) -> Result<String> {
    let mut out = String::from(START);
    line!(out, "\nSCHEMA_ID = {}\nSCHEMA_VERSION = {}", schema.id, schema.version);
    for codes in used_codes(schema)? {
        write_codes(&mut out, &codes);
    }

    line!(out, "\n\n@dataclass(frozen=True)\nclass {REPORT_HEAD}:");
    for field in composite_fields(schema, REPORT_HEAD)? {
        write_field(&mut out, REPORT_HEAD, field, 0)?;
    }
    out += include_str!("bases.py.in");

    for message in requests(schema) {
        for group in &message.level.groups {
            write_class(&mut out, &group.level, "_codec.Block", None)?;
        }
        write_class(&mut out, &message.level, "Request", Some(message.id))?;
    }
    for message in reports(schema) {
        write_class(&mut out, &message.level, "Report", Some(message.id))?;
    }

    line!(out, "\n\n_REPORTS: dict[int, type[Report]] = {{");
    for message in reports(schema) {
        line!(out, "    {}: {},", message.id, message.level.name);
    }
    line!(out, "}}");
    Ok(out)
}

/// Programs check their input with the constructors of these enums.
const ARGUMENT_ENUMS: [&str; 5] = ["ListType", "OrdType", "SelfTrade", "Side", "TimeInForce"];

fn write_codes(out: &mut String, codes: &Codes<'_>) {
    let base = if codes.is_set {
        "enum.IntFlag"
    } else if ARGUMENT_ENUMS.contains(&codes.def.name.as_str()) {
        "_codec.SchemaEnum"
    } else {
        "_codec.OpenEnum"
    };
    line!(out, "\n");
    comment(out, "#", &codes.def.doc);
    line!(out, "class {}({base}):", codes.def.name);
    if codes.def.name == "Conditions" {
        line!(out, "    NONE = 0");
    }
    for choice in codes.choices {
        comment(out, "    #", &choice.doc);
        line!(out, "    {} = {}", screaming(&choice.name), codes.value(choice));
    }
}

fn write_class(out: &mut String, level: &Level, base: &str, template: Option<u16>) -> Result<()> {
    line!(out, "\n");
    comment(out, "#", &level.doc);
    line!(out, "@dataclass(frozen=True)\nclass {}({base}):", level.name);
    if let Some(template) = template {
        line!(out, "    TEMPLATE_ID = {template}");
    }
    line!(out, "    BLOCK_LENGTH = {}\n", level.head_length + level.block_length);
    for field in own_fields(level) {
        write_field(out, &level.name, field, level.head_length.into())?;
    }
    for group in &level.groups {
        let entry = &group.level.name;
        line!(out, "    {}: tuple[{entry}, ...] = _codec.group({entry})", snake(&group.name));
    }
    // `Order` and `Report` have this name for the same value.
    if own_fields(level).into_iter().any(|field| field.name == "orderQty") {
        line!(
            out,
            "\n    @property\n    def quantity(self) -> Decimal:\n        return self.order_qty"
        );
    }
    Ok(())
}

/// `start` is the offset in the block from which the field's own offset counts.
fn write_field(out: &mut String, owner: &str, field: &Field, start: usize) -> Result<()> {
    let offset = start + field.offset;
    let size = field.size();
    let declaration = match Value::of(owner, field)? {
        Value::Integer(Prim::Signed(_)) => format!("int = _codec.signed({offset}, {size})"),
        Value::Integer(_) => format!("int = _codec.unsigned({offset}, {size})"),
        Value::Text => format!("str = _codec.text({offset}, {size})"),
        Value::Boolean => format!("bool = _codec.boolean({offset})"),
        Value::Code(name) => format!("{name} = _codec.code({offset}, {name})"),
        Value::Decimal | Value::WideDecimal => {
            format!("Decimal = _codec.decimal({offset}, {size})")
        }
        Value::OptionalDecimal => format!("Decimal | None = _codec.optional_decimal({offset})"),
    };
    comment(out, "    #", field.description());
    line!(out, "    {}: {declaration}", snake(&field.name));
    Ok(())
}
