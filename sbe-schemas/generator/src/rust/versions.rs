//! Decides which structs a message has, and the versions in their headers.
//!
//! A struct never changes once it is released. So fields of a later version go into a longer struct
//! beside it, such as `LeaseRequestV1`. A header has the version of its struct's last field, not
//! that of the schema. A log that is replayed thus has the same bytes as when it was written.

use std::collections::BTreeSet;

use crate::schema::{Field, Level, Schema};

/// How a schema was when its Rust structs were released.
#[derive(Clone, Copy)]
pub(super) struct Release {
    /// The lowest version in a header.
    pub(super) header_version: u16,
    /// Fields up to this version are in the first struct of their message.
    struct_version: u16,
}

/// One struct of a message.
pub(super) struct Layout<'a> {
    pub(super) name: String,
    pub(super) doc: String,
    /// The version that has added its last field.
    pub(super) version: u16,
    pub(super) fields: Vec<&'a Field>,
    pub(super) block_length: usize,
}

impl Release {
    pub(super) fn of(schema: &Schema) -> Self {
        match schema.package.as_str() {
            "order_entry" => Self { header_version: 1, struct_version: 9 },
            _ => Self { header_version: 0, struct_version: 0 },
        }
    }

    /// The structs of a message without groups and var-data, the shortest first.
    pub(super) fn layouts(self, level: &Level) -> Vec<Layout<'_>> {
        let first_version = self.struct_version.max(level.base);
        let all = || level.fields.iter().filter(|field| !field.is_constant());
        let later = all().map(|field| field.since).filter(|since| *since > first_version);
        let versions = BTreeSet::from_iter(later.chain([first_version]));
        let layout = |version: u16| {
            let (fields, omitted): (Vec<&Field>, Vec<&Field>) =
                all().partition(|field| field.since <= version);
            let mut layout = Layout {
                name: level.name.clone(),
                doc: level.doc.clone(),
                version: fields.last().map_or(level.base, |field| field.since),
                // The padding of a released block lies before the first appended field.
                block_length: omitted.first().map_or(level.block_length.into(), |it| it.offset),
                fields,
            };
            if version > first_version {
                layout.name = format!("{}V{version}", level.name);
                layout.doc = format!(
                    "[`{}`] with the fields of version {version}. `read` takes the message of any \
                     version, and leaves absent fields zero",
                    level.name
                );
            }
            layout
        };
        versions.into_iter().map(layout).collect()
    }
}
