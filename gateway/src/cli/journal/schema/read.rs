//! Converts the generator's model of a schema into what `mod.rs` prints from.

use super::{Field, Group, Kind, Level, Prim, Schema};
use sbe_generator::schema as model;
use sbe_generator::schema::Shape;

/// Fields whose JSON name is the one that they had before the schema renamed them.
const RENAMED: [(&str, &str); 1] = [("baseAsset", "base")];

impl Schema {
    pub(super) fn read(xml: &str) -> anyhow::Result<Self> {
        let schema = model::read("journal.xml", xml)?;
        let messages = schema.messages.iter();
        let messages = messages.map(|it| (it.id, (it.level.name.clone(), level(&it.level))));
        Ok(Self { id: schema.id, messages: messages.collect() })
    }
}

fn level(of: &model::Level) -> Level {
    let unsigned = |bytes| Prim { bytes, signed: false };
    let group = |it: &model::Group| Group {
        name: it.name.clone(),
        dimensions: (unsigned(it.widths.0), unsigned(it.widths.1)),
        level: level(&it.level),
    };
    let renamed = |it: &model::Field| match RENAMED.iter().find(|(now, _)| *now == it.name) {
        Some((_, earlier)) => Field { name: (*earlier).into(), ..field(it) },
        None => field(it),
    };
    Level {
        block_length: of.block_length.into(),
        fields: of.fields.iter().map(renamed).collect(),
        groups: of.groups.iter().map(group).collect(),
        data: of.data.iter().map(|it| (it.name.clone(), unsigned(it.width))).collect(),
    }
}

fn field(of: &model::Field) -> Field {
    let kind = match &of.value_ref {
        Some((_, value)) => Kind::Constant(format!("{value:?}")),
        None => kind(&of.def.shape),
    };
    Field { name: of.name.clone(), offset: of.offset, kind }
}

fn kind(shape: &Shape) -> Kind {
    let of = |prim: &model::Prim| Prim {
        bytes: prim.size(),
        signed: matches!(prim, model::Prim::Signed(_)),
    };
    match shape {
        Shape::Scalar { prim: model::Prim::Char, length } => Kind::Text(*length),
        Shape::Scalar { prim, length: 1 } => Kind::Number(of(prim)),
        Shape::Scalar { prim, length } => Kind::Numbers(of(prim), *length),
        Shape::Optional { prim, null } => Kind::Optional(of(prim), *null),
        Shape::Constant { prim: model::Prim::Char, value, .. } => {
            Kind::Constant(format!("{value:?}"))
        }
        Shape::Constant { value, .. } => Kind::Constant(value.clone()),
        Shape::Enum { prim, values } => Kind::Enum(of(prim), named(values)),
        Shape::Set { prim, choices } => Kind::Set(of(prim), named(choices)),
        Shape::Composite { fields } => {
            let fields: Vec<Field> = fields.iter().map(field).collect();
            decimal(&fields).unwrap_or(Kind::Composite(fields))
        }
        Shape::Dimensions { .. } | Shape::Data { .. } => unreachable!("no field has this type"),
    }
}

fn named<T: From<u16>>(choices: &[model::Choice]) -> Vec<(T, String)> {
    choices.iter().map(|it| (it.code.into(), it.name.clone())).collect()
}

/// A composite of a mantissa and a constant exponent.
fn decimal(fields: &[Field]) -> Option<Kind> {
    let [mantissa, Field { name, kind: Kind::Constant(exponent), .. }] = fields else {
        return None;
    };
    match (mantissa.name.as_str(), &mantissa.kind, name.as_str()) {
        ("mantissa", Kind::Number(prim), "exponent") => {
            Some(Kind::Decimal(*prim, None, exponent.parse().ok()?))
        }
        ("mantissa", Kind::Optional(prim, null), "exponent") => {
            Some(Kind::Decimal(*prim, Some(*null), exponent.parse().ok()?))
        }
        _ => None,
    }
}
