//! Suspends or closes a session or a key while the shadow engine is behind.
//!
//! The entity is read from the hot engine, and the revocation overtakes the changes that wait for
//! their plan. One of those that would undo it is refused (`changes.rs`).

use crate::commands::Header;
use crate::last_administrator::own_key;
use crate::{CATCH_UP_INTERVAL, Core, Handled};
use admin::command::Command;
use admin::{Key, Kind, Response};
use config::planning::revocation::{plan, revoked_by};
use engine::log::admin_request::Change;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::AdminResult;
use std::collections::BTreeMap;
use std::time::Duration;

/// A shadow engine that catches up in this time plans a revocation like any other change.
const CATCH_UP_TIME: Duration = Duration::from_millis(250);

/// The revocations that the shadow engine may lack.
#[derive(Default)]
pub(crate) struct Revocations {
    /// Those since the current change of reference data began.
    pub(crate) overtaking: Vec<Key>,
    /// The sequence at which each admin key was revoked.
    admin_keys: BTreeMap<String, u64>,
}

impl Revocations {
    /// Whether an admin key was revoked after this sequence.
    pub(crate) fn has_admin_key(&self, name: &str, after_seq: u64) -> bool {
        self.admin_keys.get(name).is_some_and(|seq| *seq > after_seq)
    }

    /// An entity that these steps would write as it was before its revocation.
    pub(crate) fn undone_by(&self, steps: &[Change]) -> Option<&Key> {
        self.overtaking.iter().find(|key| {
            let catalog_key = key.in_catalog();
            steps.iter().any(|step| step.writes(catalog_key.as_bytes()))
        })
    }
}

impl Core {
    /// A change begins, whose plan will include the revocations so far. A copy from partition 1 can
    /// be older than they are.
    pub(crate) fn forget_revocations_in_plan(&self) {
        let state = &mut *self.state.borrow_mut();
        state.revocations.overtaking.retain(|key| state.copy.begun.is_copy_before_revocation(key));
    }

    /// Whether a revocation would have to wait, and can be logged without the shadow engine.
    pub(crate) async fn is_shadow_behind(&self) -> bool {
        self.view().applied_digest.is_some() && self.is_shadow_behind_after(CATCH_UP_TIME).await
    }

    /// Waits at most this long for the shadow engine to have all that is committed.
    pub(crate) async fn is_shadow_behind_after(&self, time: Duration) -> bool {
        let needed = self.fixed.host.committed_seq();
        let deadline = self.io.after(time);
        while let Some(seq) = self.io.on_engine_until(deadline, |_, engine| engine.seq()).await {
            if seq >= needed {
                return false;
            }
            self.io.pause(CATCH_UP_INTERVAL).await;
        }
        true
    }

    /// `None`: the command needs the shadow engine, and nothing was logged.
    pub(crate) async fn revoke_at_once(
        &self,
        id: &str,
        author: &str,
        command: &Command,
    ) -> Handled<Option<Response>> {
        let Some(key) = revoked_by(command) else { return Ok(None) };
        // Only the catalog shows whether another administrator remains.
        let closes = matches!(command, Command::Set(_, fields) if fields["status"] == "closed");
        if closes && own_key(author).is_some_and(|own| own == key) {
            return Ok(None);
        }
        let (name, arguments) = command.description();
        let header = Header::new(id, author, name, arguments, &command.content())?;
        let _logging = self.io.turn_to_log_change().await;
        self.barrier().await?;
        let Some(plan) = plan(command, self.read_hot_entity(&key).await?) else { return Ok(None) };
        if !plan.problems.is_empty() {
            let result = plan.rejection.unwrap_or(AdminResult::Invalid);
            let response = self.log_rejection(header, result, plan.problems.clone()).await?;
            let is_own = response.logged_result() == Some(result);
            return Ok(Some(if is_own { response.with_problems(plan.problems) } else { response }));
        }

        let response = self.log(header, plan.steps).await;
        // Without a result, it may still be committed.
        self.state.borrow_mut().revocations.overtaking.push(key.clone());
        let response = response?;
        if !response.ok || response.repeated && !plan.changes.is_empty() {
            return Ok(Some(response));
        }
        if let (Kind::Session, Some(comp_id)) = (key.kind, fill_text(key.id.as_bytes())) {
            self.fixed.reference.set_access(comp_id, None);
        }
        if let (Kind::AdminKey, Some(seq)) = (key.kind, response.sequence) {
            self.state.borrow_mut().revocations.admin_keys.insert(key.id, seq);
        }
        Ok(Some(Response { changes: plan.changes, ..response }))
    }
}
