//! What each field of an entity means beyond its type. The tables in `reference/` declare it.

use crate::entity::{Fields, Kind};
use crate::reference::{
    Account, AdminKey, ApiKey, Asset, FeeTier, Fees, Firm, Hours, Instrument, LimitsTable,
    Schedule, ScheduleLine, Session, Venue,
};

/// A property of a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Property {
    /// Its text is a decimal; of a table, each value.
    Decimal,
    /// The role `market-operations` may set it.
    Operational,
    /// It decides what needs an approval, so only an administrator may set it.
    Approval,
    /// It is part of `AssetControls`.
    AssetControl,
    /// It restricts what a firm or session may enter.
    Permission,
    /// It is part of `QuoteProtectionDefine`.
    QuoteProtection,
    /// It is part of `InstrumentTerms`.
    Term,
    /// A connection is granted it at its logon, so a change disconnects.
    Grant,
    /// A change needs no new definition of its instrument or session.
    OutsideDefinition,
    /// It says whether a session is routed between partitions, and cannot change with them.
    Routing,
    /// It is part of `PartitionDefine`.
    Links,
    /// It decides which account a session needs.
    SessionAccount,
    /// Its text, its items or its keys are symbols.
    Symbols,
    /// The same for names of assets.
    Assets,
}

/// The keys of a table with their properties.
pub(crate) type Declared = &'static [(&'static str, &'static [Property])];

/// Declares the struct of a table. A field may end with its properties: `rate: String = [Decimal]`.
macro_rules! table {
    ($(#[$attribute:meta])* pub struct $name:ident {
        $($(#[$of_field:meta])* pub $field:ident: $type:ty $(= [$($property:expr),*])?,)*
    }) => {
        $(#[$attribute])*
        pub struct $name {
            $($(#[$of_field])* pub $field: $type,)*
        }

        impl $name {
            pub(crate) const KEYS: $crate::properties::Declared =
                &[$((stringify!($field), &[$($($property),*)?])),*];
        }
    };
}

pub(crate) use table;

/// For a list, such as the fees: the fields of its items.
const fn declared(kind: Kind) -> Declared {
    match kind {
        Kind::Venue => Venue::KEYS,
        Kind::Limits => LimitsTable::KEYS,
        Kind::Hours => Hours::KEYS,
        Kind::Instrument => Instrument::KEYS,
        Kind::Asset => Asset::KEYS,
        Kind::Firm => Firm::KEYS,
        Kind::Account => Account::KEYS,
        Kind::Session => Session::KEYS,
        Kind::Fees => FeeTier::KEYS,
        Kind::Schedule => ScheduleLine::KEYS,
        Kind::ApiKey => ApiKey::KEYS,
        Kind::AdminKey => AdminKey::KEYS,
    }
}

const _: () = assert!(Fees::KEYS.len() == 1 && Schedule::KEYS.len() == 1, "each is only its list");

impl Property {
    /// The fields of a kind that have it.
    pub fn fields(self, kind: Kind) -> impl Iterator<Item = &'static str> + Clone {
        declared(kind).iter().filter(move |(_, all)| all.contains(&self)).map(|(name, _)| *name)
    }

    /// Whether this field has it.
    pub fn is_of(self, kind: Kind, field: &str) -> bool {
        self.fields(kind).any(|name| name == field)
    }

    /// Whether an entity has a value for such a field.
    pub fn is_in(self, kind: Kind, entity: &Fields) -> bool {
        self.fields(kind).any(|name| entity.contains_key(name))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_properties_agree_with_the_schema() {
        for &kind in Kind::ALL.iter().filter(|kind| kind.list_field().is_none()) {
            for (name, schema) in kind.properties() {
                let description = schema["description"].as_str().unwrap_or_default();
                if description.contains("a decimal") || description.contains("decimals") {
                    assert!(Property::Decimal.is_of(kind, &name), "{name}");
                }
            }
        }
    }
}
