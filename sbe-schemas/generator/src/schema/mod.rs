//! The model of an SBE 1.0 schema, with all offsets and lengths computed and all names resolved.
//!
//! `xml.rs` (elements), `types.rs` and `messages.rs` read it from XML; `rust/` and `pages/` write
//! it.

mod messages;
mod types;
mod xml;

use std::collections::BTreeMap;
use std::rc::Rc;

use anyhow::{Result, ensure};

use crate::names::is_taken;
pub use messages::read;

/// The type of the first field of every report. It exists only on the wire: stored reports have the
/// same data in front of the message. So the generated struct begins after it.
pub(crate) const REPORT_HEAD: &str = "ReportHead";

/// One schema file.
pub struct Schema {
    /// Name of the file, as given.
    pub file: String,
    /// `package`: the module of its messages.
    pub package: String,
    pub id: u16,
    pub version: u16,
    pub doc: String,
    /// Types by name, without the message header.
    pub defs: BTreeMap<String, Rc<Def>>,
    pub messages: Vec<Message>,
}

/// A type. Two schemas may both have it if everything but the description and the place is equal.
#[derive(Debug)]
pub struct Def {
    /// Empty for a primitive type.
    pub name: String,
    pub doc: String,
    /// `file:line`.
    pub place: String,
    pub since: u16,
    /// Bytes; 0 for a constant.
    pub size: usize,
    pub shape: Shape,
}

impl PartialEq for Def {
    fn eq(&self, other: &Self) -> bool {
        (&self.name, self.since, self.size) == (&other.name, other.since, other.size)
            && self.shape == other.shape
    }
}

/// The encoding of a type.
#[derive(Debug, PartialEq)]
pub enum Shape {
    /// `length` 1: one value; otherwise an array.
    Scalar {
        prim: Prim,
        length: usize,
    },
    Optional {
        prim: Prim,
        null: i128,
    },
    Constant {
        prim: Prim,
        length: usize,
        value: String,
    },
    Composite {
        fields: Vec<Field>,
    },
    Enum {
        prim: Prim,
        values: Vec<Choice>,
    },
    Set {
        prim: Prim,
        choices: Vec<Choice>,
    },
    /// Dimensions in front of a group.
    Dimensions {
        block_length: Prim,
        count: Prim,
    },
    /// The length in front of var-data.
    Data {
        length: Prim,
    },
}

/// A value of an enum, or a bit of a set; then `code` is the number of the bit.
#[derive(Debug)]
pub struct Choice {
    pub name: String,
    pub doc: String,
    pub code: u16,
    pub since: u16,
}

/// Schemas share a type, but each has its own descriptions and versions.
impl PartialEq for Choice {
    fn eq(&self, other: &Self) -> bool {
        (&self.name, self.code) == (&other.name, other.code)
    }
}

/// A field of a message or group, or a member of a composite.
#[derive(Debug)]
pub struct Field {
    pub name: String,
    /// Id of a message's field; members of composites have none.
    pub id: Option<u16>,
    pub doc: String,
    pub since: u16,
    pub offset: usize,
    pub def: Rc<Def>,
    /// `valueRef`: the field takes no bytes and always has this value (enum, value).
    pub value_ref: Option<(String, String)>,
}

impl PartialEq for Field {
    fn eq(&self, other: &Self) -> bool {
        (&self.name, self.since, self.offset) == (&other.name, other.since, other.offset)
            && self.value_ref == other.value_ref
            && self.def == other.def
    }
}

impl Field {
    /// Offset of its end. A constant takes no bytes.
    pub fn end(&self) -> usize {
        self.offset + self.size()
    }

    pub fn size(&self) -> usize {
        if self.value_ref.is_some() { 0 } else { self.def.size }
    }

    /// Its description, or that of its type if it has none.
    pub fn description(&self) -> &str {
        if self.doc.is_empty() { &self.def.doc } else { &self.doc }
    }

    pub fn is_constant(&self) -> bool {
        self.value_ref.is_some() || matches!(self.def.shape, Shape::Constant { .. })
    }
}

pub struct Message {
    pub id: u16,
    pub level: Level,
}

/// A block and its tail: those of a message, or of a group's entries.
pub struct Level {
    /// Name of its Rust type.
    pub name: String,
    pub doc: String,
    /// The version that added the message or group. Its fields form the base.
    pub base: u16,
    pub block_length: u16,
    /// Bytes between the start of the block and the fields here: the head of a report
    /// (`REPORT_HEAD`).
    pub head_length: u16,
    pub fields: Vec<Field>,
    pub groups: Vec<Group>,
    pub data: Vec<Data>,
}

impl Level {
    /// Removes the head of a report from the fields.
    pub(crate) fn behead(&mut self) {
        if self.fields.first().is_none_or(|first| first.def.name != REPORT_HEAD) {
            return;
        }
        let head = self.fields.remove(0);
        self.head_length = head.size() as u16;
        self.block_length -= self.head_length;
        self.fields.iter_mut().for_each(|field| field.offset -= head.size());
    }
}

pub struct Group {
    pub name: String,
    pub id: Option<u16>,
    pub since: u16,
    /// Sizes of block length and count in the dimensions, bytes.
    pub widths: (usize, usize),
    pub level: Level,
}

pub struct Data {
    pub name: String,
    pub doc: String,
    pub since: u16,
    /// Size of the length field, bytes.
    pub width: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Prim {
    Char,
    Unsigned(usize),
    Signed(usize),
}

impl Prim {
    pub fn named(name: &str) -> Option<Self> {
        Some(match name {
            "char" => Self::Char,
            "uint8" => Self::Unsigned(1),
            "uint16" => Self::Unsigned(2),
            "uint32" => Self::Unsigned(4),
            "uint64" => Self::Unsigned(8),
            "int8" => Self::Signed(1),
            "int16" => Self::Signed(2),
            "int32" => Self::Signed(4),
            "int64" => Self::Signed(8),
            _ => return None,
        })
    }

    pub fn size(self) -> usize {
        match self {
            Self::Char => 1,
            Self::Unsigned(bytes) | Self::Signed(bytes) => bytes,
        }
    }

    pub fn range(self) -> (i128, i128) {
        match self {
            Self::Char => (0, 255),
            Self::Unsigned(bytes) => (0, (1 << (8 * bytes)) - 1),
            Self::Signed(bytes) => (-(1 << (8 * bytes - 1)), (1 << (8 * bytes - 1)) - 1),
        }
    }

    pub fn holds(self, value: i128) -> bool {
        (self.range().0..=self.range().1).contains(&value)
    }

    /// The value for "absent" if the schema defines none. Source: SBE 1.0, "Null values".
    pub fn null(self) -> i128 {
        match self {
            Self::Char => 0,
            Self::Unsigned(_) => self.range().1,
            Self::Signed(_) => self.range().0,
        }
    }
}

/// All types of all schemas by name.
///
/// # Errors
/// Two different types have the same name, or a message has the name of a type.
pub(crate) fn merge(schemas: &[Schema]) -> Result<BTreeMap<String, Rc<Def>>> {
    let mut all: BTreeMap<String, Rc<Def>> = BTreeMap::new();
    for def in schemas.iter().flat_map(|schema| schema.defs.values()) {
        if let Some(first) = all.get(&def.name) {
            ensure!(
                first == def,
                "{}: {} is not the same as in {}: make them equal or rename one",
                def.place,
                def.name,
                first.place
            );
        } else {
            all.insert(def.name.clone(), def.clone());
        }
    }
    for def in all.values() {
        ensure!(
            !is_taken(&def.name),
            "{}: the name {} is taken: rename the type",
            def.place,
            def.name
        );
    }
    for schema in schemas {
        for message in &schema.messages {
            let name = &message.level.name;
            let free = !all.contains_key(name) && !is_taken(name);
            ensure!(free, "{}: the name of message {name} is taken: rename it", schema.file);
        }
    }
    Ok(all)
}
