//! Plans the suspension or closure of one session or key from its catalog entry alone.
//!
//! The admin service uses it while the shadow engine is behind, which `plan/` needs. Both log the
//! same commands and entries.

use super::draft::{Draft, Edit};
use super::plan::Plan;
use super::store::{Store, document, is_drop_copy, stored};
use admin::audit::Note;
use admin::command::Command;
use admin::entity::status_of;
use admin::reference::Status;
use admin::response::Change;
use admin::{Fields, Key, Kind};
use engine::Engine;
use engine::log::admin_request as log;
use engine::state::admin::catalog::Entry;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{EntityKind, MassActionScope, MassActionType, SessionAction};

/// What an engine has about an entity. Reading it takes two lookups and allocates nothing.
#[derive(Clone)]
pub struct EntityFacts {
    entry: Option<Entry>,
    /// The number of the session with its name.
    session: Option<u32>,
}

impl EntityFacts {
    pub fn read(engine: &Engine, catalog_key: &[u8], name: &[u8]) -> Self {
        let session = fill_text(name).and_then(|comp_id| engine.find_session(&comp_id));
        let entry = engine.admin().catalog.get(catalog_key).cloned();
        Self { entry, session: session.map(|at| at.number()) }
    }
}

/// The session or key that a command suspends or closes, if it does nothing else.
pub fn revoked_by(command: &Command) -> Option<Key> {
    let revokes = |fields: &Fields| {
        fields.get("status").is_some_and(|it| it == "suspended" || it == "closed")
    };
    let key = match command {
        Command::Set(key, fields) if fields.len() == 1 && revokes(fields) => key.clone(),
        // This overrides a key in the file of a web gateway.
        Command::Create(Kind::ApiKey, fields) if fields.len() == 2 && revokes(fields) => {
            Key::of(Kind::ApiKey, fields)
        }
        _ => return None,
    };
    let is_name =
        (1..=128).contains(&key.id.len()) && key.id.bytes().all(|it| it.is_ascii_graphic());
    (is_name && matches!(key.kind, Kind::Session | Kind::ApiKey | Kind::AdminKey)).then_some(key)
}

/// Plans a command that [`revoked_by`] accepts. `None`: it needs the whole state after all.
pub fn plan(command: &Command, facts: EntityFacts) -> Option<Plan> {
    let store = Store::of_entries(facts.entry);
    let mut draft = Draft::default();
    match command {
        Command::Set(key, fields) => draft.set(&store, key, fields),
        Command::Create(kind, fields) => draft.create(&store, *kind, fields),
        _ => return None,
    }
    let mut plan = Plan { problems: draft.problems, rejection: draft.rejection, ..Plan::default() };
    let Some(Edit { key, before, after, .. }) = draft.edits.pop() else { return Some(plan) };
    let changes_more = |before: &Fields| {
        status_of(before) == Status::Closed || is_drop_copy(before) != is_drop_copy(&after)
    };
    if before.as_ref().is_some_and(changes_more) {
        return None;
    }
    let mut step = log::Change::default();
    if key.kind == Kind::Session {
        push_session_commands(&key.id, facts.session?, status_of(&after), &mut step)?;
        plan.revoked.push(key.id.clone());
    }
    let change = Change::between(&key, before.as_ref(), &after);
    step.put(key.in_catalog().as_bytes(), &stored(&key, &after, None));
    step.note(&document(&Note::Change(change.clone())));
    plan.steps.push(step);
    plan.changes.push(change);
    Some(plan)
}

fn push_session_commands(
    name: &str,
    number: u32,
    status: Status,
    step: &mut log::Change,
) -> Option<()> {
    let comp_id = fill_text(name.as_bytes())?;
    step.push(&j::SessionControl {
        comp_id,
        action: SessionAction::Revoke.into(),
        ..Message::ZERO
    });
    step.push(&j::StatusSet {
        name: fill_text(name.as_bytes())?,
        kind: EntityKind::Session.into(),
        status: status.known().into(),
        ..Message::ZERO
    });
    if status == Status::Closed {
        step.push(&j::MassAction {
            scope: MassActionScope::Session.into(),
            action: MassActionType::Cancel.into(),
            target: number.into(),
            ..Message::ZERO
        });
    }
    Some(())
}
