//! Keeps the admin API from losing its last administrator by accident.
//!
//! Only `operate` on a host could create another. A suspension stays possible, since the token may
//! have leaked.

use crate::authors::KEY_PREFIX;
use admin::entity::status_of;
use admin::reference::{Role, Status};
use admin::{Fields, Key, Kind, Problem};
use config::planning::draft::Draft;
use config::planning::store::{Store, fields};
use serde_json::json;

/// The key of an author; `None`: it is no admin key.
pub(crate) fn own_key(author: &str) -> Option<Key> {
    author.strip_prefix(KEY_PREFIX).map(|name| Key::new(Kind::AdminKey, name))
}

/// Rejects a draft in which its author closes the last administrator key, and returns a warning if
/// it ends the author's own access in any other way.
pub(crate) fn check(draft: &mut Draft, author: &str, store: &Store) -> Option<String> {
    let own = own_key(author)?;
    let after = &draft.edits.iter().find(|edit| edit.key == own)?.after;
    if administers(after) {
        return None;
    }
    let edited = || draft.edits.iter().filter(|edit| edit.key.kind == Kind::AdminKey);
    let mut unedited =
        store.range(Kind::AdminKey, "").filter(|(id, _)| edited().all(|edit| edit.key.id != *id));
    let has_other = edited().any(|edit| administers(&edit.after))
        || unedited.any(|(_, stored)| administers(&fields(stored)));
    if has_other {
        return Some(format!("{} is your own key", own.id));
    }
    if status_of(after) != Status::Closed {
        return Some(format!(
            "{} is your own key, and the last administrator: only a host's command line can undo this",
            own.id
        ));
    }
    let fix = "create another one first, or suspend it";
    draft.problems.push(Problem::new(own, "is the last administrator key", fix));
    None
}

fn administers(key: &Fields) -> bool {
    status_of(key) == Status::Active
        && key.get("role") == Some(&json!(Role::Administrator))
        && key.get("token").is_some_and(|token| !token.is_null())
}
