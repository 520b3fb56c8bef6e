//! Checks the account that a session trades for.
//!
//! The engine gives a session whose account does not exist an *implicit* one, without limits and
//! balance checks. Only a host's file may request that, so that a command sent too early, or with a
//! misspelt name, never grants unlimited credit. `hazards.rs` refuses it once there are assets.

use super::super::draft::{Edit, Origin};
use super::super::store::{fields, typed};
use super::{Checked, Planner};
use crate::Session;
use admin::properties::Property;
use admin::{Fields, Key, Kind};
use engine::partition::ReferenceDataError;
use sbe_schemas::journal as j;

impl Planner<'_> {
    pub(super) fn check_session_account(
        &mut self,
        edit: &Edit,
        define: &j::SessionDefine,
    ) -> Checked {
        let session: Session = typed(Kind::Session, &edit.after);
        if session.customers
            || self.origin == Origin::Copy
            || !edit.changes_any(Property::SessionAccount)
            || self.has_account(&session)
        {
            return Ok(());
        }
        // An account of an earlier version's log can be missing from the catalog.
        let risk = self.engine.risk();
        let known = risk.find_account(session.firm, &define.account);
        let trades = !session.drop_copy && !session.acts_for_others;
        // Other sessions of the firm could trade for a named account, even if this one cannot.
        let is_unused = !trades && session.account.is_none();
        if is_unused || known.is_some_and(|at| risk.accounts().get(at).funded) {
            return Ok(());
        }
        if !self.is_implicit_in_file(edit) {
            return self.reject_missing_account(&edit.key, &session);
        }
        if let Some(account) = session.account
            && known.is_none()
            && self.has_accounts(session.firm)
        {
            let unknown = ReferenceDataError::UnknownAccount { session: session.comp_id, account };
            return Err(self.settings.rejection_error(&unknown));
        }
        Ok(())
    }

    /// Whether the host's file requests an implicit account. A command can only return to the one
    /// that the file has created.
    fn is_implicit_in_file(&self, edit: &Edit) -> bool {
        let edited = self.baseline.get(&edit.key).copied();
        let Some(table) = edited.or_else(|| self.store.baseline.get(&edit.key)) else {
            return false;
        };
        let table: Fields = fields(table);
        if self.origin == Origin::File {
            !self.has_account(&typed(Kind::Session, &table))
        } else {
            Property::SessionAccount
                .fields(Kind::Session)
                .all(|name| table.get(name) == edit.after.get(name))
        }
    }

    fn reject_missing_account(&self, key: &Key, session: &Session) -> Checked {
        let unchecked = "with `funded=false` if its orders need no balance";
        match &session.account {
            Some(account) if session.firm != 0 => {
                let id = format!("{}/{account}", session.firm);
                let fix = format!("run `create account {id}` first, {unchecked}");
                self.error(key, format!("its firm has no account {account}"), &fix)
            }
            _ => {
                let fix = format!("set `firm` and `account` to an existing account, {unchecked}");
                self.error(key, "it has no account to trade for", &fix)
            }
        }
    }

    fn has_account(&self, session: &Session) -> bool {
        session.account.as_ref().is_some_and(|name| {
            self.status(&Key::new(Kind::Account, format!("{}/{name}", session.firm))).is_some()
        })
    }

    fn has_accounts(&self, firm: u32) -> bool {
        let prefix = format!("{firm}/");
        let stored = self.store.range(Kind::Account, &prefix).next().map(|(id, _)| id);
        let edited = self.edits.range::<Key, _>(Key::new(Kind::Account, &prefix)..).next();
        let edited = edited.map(|(key, _)| key).filter(|key| key.kind == Kind::Account);
        stored.into_iter().chain(edited.map(|key| &key.id[..])).any(|id| id.starts_with(&prefix))
    }
}
