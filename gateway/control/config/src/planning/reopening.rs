//! Records that a closed entity is open again.
//!
//! The other partitions copy only an entity's newest state. One that has missed the close learns from
//! this entry of the catalog that it still has to cancel the entity's orders.

use super::copy::number_of;
use super::draft::Edit;
use super::store::{Store, name_of};
use admin::command::Command;
use admin::entity::status_of;
use admin::reference::Status;
use admin::request::{Action, MassAction, Scope};
use admin::{Key, Kind};
use engine::Engine;
use serde::{Deserialize, Serialize};

/// Begins its catalog key.
pub const PREFIX: &str = "reopened/";

/// The last reopening of an entity that can have orders.
#[derive(Clone, Deserialize, Serialize)]
pub struct Reopening {
    key: Key,
    /// The number of an instrument, whose symbol can differ in a partition that is behind.
    instrument: Option<u32>,
    /// Tells it from earlier ones.
    time_ns: u64,
}

impl Reopening {
    pub(super) fn of(edit: &Edit, store: &Store, time_ns: u64) -> Option<Self> {
        let Edit { key, before, after, .. } = edit;
        let has_orders =
            matches!(key.kind, Kind::Instrument | Kind::Firm | Kind::Account | Kind::Session);
        let reopens =
            status_of(before.as_ref()?) == Status::Closed && status_of(after) != Status::Closed;
        (has_orders && reopens).then(|| Self {
            key: key.clone(),
            instrument: number_of(key, store).filter(|_| key.kind == Kind::Instrument),
            time_ns,
        })
    }

    pub fn catalog_key(&self) -> Vec<u8> {
        format!("{PREFIX}{}", self.key.in_catalog()).into()
    }

    /// In a further partition: the cancel of the close, unless it has the close.
    pub fn missed_cancel(&self, store: &Store, engine: &Engine) -> Option<Command> {
        let id = match self.instrument {
            Some(number) if store.names.foreign.contains_key(&number) => return None,
            Some(number) => name_of(&engine.instruments().get(number as usize - 1)?.symbol),
            None => self.key.id.clone(),
        };
        if status_of(&store.get(&Key::new(self.key.kind, &id))?) == Status::Closed {
            return None;
        }
        let (scope, target, instrument) = match self.key.kind {
            Kind::Firm => (Scope::Firm, Some(id), None),
            Kind::Account => (Scope::Account, Some(id), None),
            Kind::Session => (Scope::Session, Some(id), None),
            _ => (Scope::Everyone, None, Some(id)),
        };
        Some(Command::MassAction(MassAction {
            action: Action::Cancel,
            scope,
            target,
            instrument,
            side: None,
        }))
    }
}
