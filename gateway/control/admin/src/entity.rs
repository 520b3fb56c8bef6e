//! Entities: the kinds of reference data, their stable ids, and their place in the catalog.
//!
//! The catalog stores an entity under `KIND/ID`, as the JSON object of its table without null
//! fields. Its secrets are hashed or encrypted (`secrets.rs`).

use crate::reference::{self, Status};
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::fmt;
use std::sync::OnceLock;

/// The fields of an entity.
pub type Fields = Map<String, Value>;

/// Fields that hold a credential. An entity has at most one.
pub const CREDENTIALS: [&str; 5] = ["password_hash", "hmac_key", "ed25519_key", "secret", "token"];

/// Stands for a credential in responses and the audit trail.
pub const REDACTED: &str = "(redacted)";

/// Catalog key of `orders_max` when the catalog began. Order ids of the web gateway derive from it.
pub const FIRST_ORDERS_MAX: &str = engine::rules::skipped_ids::FIRST_ORDERS_MAX;

/// Defines [`Kind`] from `variant(table type): name, table in a file, fields of the id`.
macro_rules! kinds {
    ($($kind:ident($table:ident): $name:literal, $in_file:literal, $id:expr;)*) => {
        /// A kind of entity. A request applies its changes in this order.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[derive(Deserialize, Serialize, JsonSchema)]
        #[serde(rename_all = "kebab-case")]
        pub enum Kind { $($kind),* }

        impl Kind {
            /// All kinds.
            pub const ALL: &[Self] = &[$(Self::$kind),*];

            /// Its name in commands.
            pub const fn name(self) -> &'static str {
                match self { $(Self::$kind => $name),* }
            }

            /// Its table in a TOML file.
            pub const fn table(self) -> &'static str {
                match self { $(Self::$kind => $in_file),* }
            }

            /// The fields that make up an id, joined by `/`; none if the venue has exactly one.
            pub const fn id_fields(self) -> &'static [&'static str] {
                match self { $(Self::$kind => &$id),* }
            }

            fn table_schema(self, generator: &mut SchemaGenerator) -> Schema {
                match self { $(Self::$kind => reference::$table::json_schema(generator)),* }
            }

            /// Checks names and types of the fields, and adds the defaults.
            ///
            /// # Errors
            /// A field is missing, unknown or of the wrong type.
            pub fn normalize(self, fields: &Fields) -> serde_json::Result<Fields> {
                Ok(match self {
                    $(Self::$kind => fields_of(&self.parse::<reference::$table>(fields)?)),*
                })
            }
        }
    };
}

kinds! {
    Venue(Venue): "venue", "venue", [];
    Limits(LimitsTable): "limits", "limits", [];
    Hours(Hours): "hours", "hours", ["name"];
    Instrument(Instrument): "instrument", "instrument", ["symbol"];
    Asset(Asset): "asset", "asset", ["name"];
    Firm(Firm): "firm", "firm", ["number"];
    Account(Account): "account", "account", ["firm", "name"];
    Session(Session): "session", "session", ["comp_id"];
    Fees(Fees): "fees", "fee_tier", [];
    Schedule(Schedule): "schedule", "schedule", [];
    ApiKey(ApiKey): "api-key", "api_key", ["key"];
    AdminKey(AdminKey): "admin-key", "admin_key", ["name"];
}

impl Kind {
    /// The kind with this name, in the singular or plural.
    pub fn named(name: &str) -> Option<Self> {
        let name = name.to_ascii_lowercase().replace('_', "-");
        Self::ALL
            .iter()
            .copied()
            .find(|kind| name == kind.name() || name.strip_suffix('s') == Some(kind.name()))
    }

    /// Whether the venue has exactly one.
    pub const fn is_singleton(self) -> bool {
        self.id_fields().is_empty()
    }

    /// Whether it can be suspended and closed.
    pub fn has_status(self) -> bool {
        !self.is_singleton() && self != Self::Hours
    }

    /// The field of a singleton that a file writes as an array of tables.
    pub const fn list_field(self) -> Option<&'static str> {
        match self {
            Self::Fees => Some("tiers"),
            Self::Schedule => Some("lines"),
            _ => None,
        }
    }

    /// The schema of the fields that a request can set.
    pub fn schema(self, generator: &mut SchemaGenerator) -> Schema {
        let mut schema = self.table_schema(generator);
        if let Some(properties) = schema.get_mut("properties")
            && self == Self::Session
        {
            let description = "FIX: the password (554). Stored as `password_hash`.";
            properties["password"] =
                json!({"type": "string", "writeOnly": true, "description": description});
        }
        schema
    }

    /// The schema of each such field, without references.
    pub fn properties(self) -> Fields {
        self.cached_properties().clone()
    }

    fn cached_properties(self) -> &'static Fields {
        static PROPERTIES: [OnceLock<Fields>; Kind::ALL.len()] = [const { OnceLock::new() }; _];
        PROPERTIES[self as usize].get_or_init(|| self.generate_properties())
    }

    fn generate_properties(self) -> Fields {
        let settings =
            schemars::generate::SchemaSettings::default().with(|s| s.inline_subschemas = true);
        let schema = self.schema(&mut settings.into_generator());
        schema.get("properties").and_then(Value::as_object).cloned().unwrap_or_default()
    }

    /// The fields without the id, and without those that have their default value.
    pub fn without_defaults(self, fields: &Fields) -> Fields {
        let properties = self.cached_properties();
        let default = |name: &str| properties.get(name).map(|schema| &schema["default"]);
        let stated = fields.iter().filter(|(name, value)| {
            default(name) != Some(value) && !self.id_fields().contains(&name.as_str())
        });
        stated.map(|(name, value)| (name.clone(), value.clone())).collect()
    }

    /// The fields as the table type of this kind.
    ///
    /// # Errors
    /// See [`Self::normalize`].
    pub fn parse<T: DeserializeOwned>(self, fields: &Fields) -> serde_json::Result<T> {
        if self != Self::Venue {
            return T::deserialize(fields);
        }
        let mut fields = fields.clone();
        // Only a host's file has these.
        fields.extend([("comp_id".into(), json!("")), ("partition".into(), json!(0))]);
        T::deserialize(fields)
    }
}

/// Identifies an entity for its whole life.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Deserialize, Serialize, JsonSchema,
)]
pub struct Key {
    /// Its kind.
    pub kind: Kind,
    /// Symbol, name, number, CompID or `FIRM/NAME`; empty for a singleton.
    pub id: String,
}

impl Key {
    /// The entity with this id.
    pub fn new(kind: Kind, id: impl ToString) -> Self {
        Self { kind, id: id.to_string() }
    }

    /// The entity that these fields describe.
    pub fn of(kind: Kind, fields: &Fields) -> Self {
        let mut id = String::new();
        for (n, name) in kind.id_fields().iter().enumerate() {
            if n > 0 {
                id.push('/');
            }
            match fields.get(*name) {
                Some(Value::String(text)) => id.push_str(text),
                Some(other) => id.push_str(&other.to_string()),
                None => {}
            }
        }
        Self { kind, id }
    }

    /// Its key in the catalog.
    pub fn in_catalog(&self) -> String {
        [self.kind.name(), "/", &self.id].concat()
    }

    /// The reverse; `None`: the entry is not an entity.
    pub fn from_catalog(key: &[u8]) -> Option<Self> {
        let (kind, id) = str::from_utf8(key).ok()?.split_once('/')?;
        Some(Self::new(*Kind::ALL.iter().find(|known| known.name() == kind)?, id))
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let space = if self.id.is_empty() { "" } else { " " };
        write!(f, "{}{space}{}", self.kind.name(), self.id)
    }
}

/// The fields of a struct, without the absent ones.
///
/// # Panics
/// If it is not a struct.
pub fn fields_of(table: &impl Serialize) -> Fields {
    fn prune(fields: &mut Fields) {
        fields.retain(|_, value| !value.is_null());
        let items = fields.values_mut().filter_map(Value::as_array_mut).flatten();
        items.filter_map(Value::as_object_mut).for_each(prune);
    }
    let Value::Object(mut fields) = json!(table) else { panic!("a table is a struct") };
    prune(&mut fields);
    fields
}

/// The lifecycle state of an entity.
pub fn status_of(fields: &Fields) -> Status {
    fields.get("status").and_then(|status| Status::deserialize(status).ok()).unwrap_or_default()
}

/// The fields with every credential replaced by [`REDACTED`].
pub fn redacted(mut fields: Fields) -> Fields {
    for name in CREDENTIALS {
        if let Some(value) = fields.get_mut(name).filter(|value| !value.is_null()) {
            *value = REDACTED.into();
        }
    }
    fields
}
