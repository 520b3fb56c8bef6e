//! Rows as text: in the format of COPY, and as the VALUES of an INSERT.
//!
//! A column reads both with its type's own input function, so they store the same values, also if
//! a user has changed that type.

use crate::facts::{Row, Value};

/// Replaces NUL, which PostgreSQL cannot store.
const REPLACEMENT: char = '\u{fffd}';

/// A row in the text format of COPY.
pub(super) fn write_copy_row(out: &mut String, row: &Row) {
    for (at, cell) in row.iter().enumerate() {
        if at > 0 {
            out.push('\t');
        }
        match cell {
            Value::Null => out.push_str("\\N"),
            Value::Int(number) => write_number(out, *number),
            Value::Text(text) if text.bytes().all(|byte| byte >= b' ' && byte != b'\\') => {
                out.push_str(text);
            }
            Value::Text(text) => text.chars().for_each(|c| match c {
                '\\' => out.push_str("\\\\"),
                '\t' => out.push_str("\\t"),
                '\n' => out.push_str("\\n"),
                '\r' => out.push_str("\\r"),
                '\0' => out.push(REPLACEMENT),
                other => out.push(other),
            }),
        }
    }
    out.push('\n');
}

/// The list after `VALUES`. Numbers are quoted too, which leaves their type to the column.
pub(super) fn write_values(out: &mut String, rows: &[Row]) {
    for (number, row) in rows.iter().enumerate() {
        out.push_str(if number == 0 { "(" } else { ",(" });
        for (at, cell) in row.iter().enumerate() {
            if at > 0 {
                out.push(',');
            }
            write_literal(out, cell);
        }
        out.push(')');
    }
}

fn write_literal(out: &mut String, cell: &Value) {
    match cell {
        Value::Null => out.push_str("NULL"),
        Value::Int(number) => {
            out.push('\'');
            write_number(out, *number);
            out.push('\'');
        }
        Value::Text(text) => {
            // Only this form means the same with either `standard_conforming_strings`.
            out.push_str("E'");
            text.chars().for_each(|c| match c {
                '\\' => out.push_str("\\\\"),
                '\'' => out.push_str("''"),
                '\0' => out.push(REPLACEMENT),
                other => out.push(other),
            });
            out.push('\'');
        }
    }
}

fn write_number(out: &mut String, number: i128) {
    let mut digits = itoa::Buffer::new();
    // Most numbers fit 64 bits, which are formatted faster.
    out.push_str(match i64::try_from(number) {
        Ok(number) => digits.format(number),
        Err(_) => digits.format(number),
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_members_text_stays_inside_its_literal() {
        let text = Value::Text("a'); DROP \\'\0".into());
        let mut sql = String::new();
        write_values(
            &mut sql,
            &[vec![Value::Int(-1), text], vec![Value::Null, Value::Int(1 << 70)]],
        );
        assert_eq!(sql, "('-1',E'a''); DROP \\\\''\u{fffd}'),(NULL,'1180591620717411303424')");
    }
}
