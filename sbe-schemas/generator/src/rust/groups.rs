//! Generates messages that have groups or var-data, and the groups themselves.
//!
//! Each level becomes a struct, and a call of `sbe_tail!` for its view and its encoder. A const
//! parameter of the encoder counts the parts written so far, so that parts cannot be left out or
//! mixed up.

use std::fmt::Write;

use super::spell::doc;
use super::{block, constants, gaps, required_bytes, stored_fields, wire};
use crate::names::snake;
use crate::schema::{Group, Level, Message};

/// Whether a message has more than one block.
pub(super) fn needed(level: &Level) -> bool {
    !level.groups.is_empty() || !level.data.is_empty()
}

/// The generated text for the messages of a module that have a tail.
#[derive(Default)]
pub(super) struct Tails {
    /// Contents of `sbe_blocks!`.
    pub(super) blocks: String,
    /// Calls of `sbe_tail!`.
    pub(super) calls: String,
    pub(super) constants: String,
}

impl Tails {
    pub(super) fn message(&mut self, message: &Message, header_version: u16) {
        let last = super::last_change(&message.level);
        let own = if last > header_version { format!(" version {last}") } else { String::new() };
        self.level(&message.level, &format!(" = {}{own}", message.id));
    }

    /// Generates the struct, view and encoder of one level, after those of its groups. `id`: the
    /// template id and perhaps a version, if the level is a message.
    fn level(&mut self, level: &Level, id: &str) {
        for group in &level.groups {
            self.level(&group.level, "");
        }
        let Level { name, block_length, .. } = level;
        let fields = stored_fields(level);
        let length = fields.last().map_or(0, |field| field.end());
        line!(self.blocks, "");
        block(&mut self.blocks, &level.doc, name, &format!(": {length} bytes"), &fields);
        constants(&mut self.constants, name, &level.fields);
        let mut call = String::new();
        let end = parts(level);
        let terms =
            format!("{block_length} bytes{}, gaps {}", required_bytes(level), gaps(&fields));
        line!(call, "    {name}{id}, {name}View, {name}Encoder to {end}: {terms};");
        let mut next = 1;
        let mut part = |name: &str, description: &str, since: u16, kind: String| {
            doc(&mut call, 4, description, "");
            let since = if since > level.base { format!(", since {since}") } else { String::new() };
            let inner = snake(name);
            let wire = wire(name, snake);
            line!(call, "    {next} to {} {inner}{wire}:\n        {kind}{since};", next + 1);
            next += 1;
        };
        for Group { name, since, widths, level: entry, .. } in &level.groups {
            let end = parts(entry);
            let Level { name: of, block_length, doc, .. } = entry;
            let terms = format!("{of}Encoder to {end}, {block_length} bytes, widths {widths:?}");
            part(name, doc, *since, format!("group {{ {of}View, {terms} }}"));
        }
        for data in &level.data {
            part(&data.name, &data.doc, data.since, format!("data {{ width {} }}", data.width));
        }
        super::call(&mut self.calls, "sbe_tail", &call);
    }
}

/// Number of parts that an encoder of this level writes: the block, groups, var-data.
fn parts(level: &Level) -> usize {
    1 + level.groups.len() + level.data.len()
}
