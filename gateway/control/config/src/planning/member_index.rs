//! The accounts and sessions that the review of a setup must look at. A venue can have millions
//! of others, which this index leaves out.

use super::store::{fields, typed};
use crate::Session;
use crate::review::Sample;
use admin::entity::status_of;
use admin::reference::Status;
use admin::{Fields, Kind};
use std::collections::BTreeMap;

/// The account that a session names.
#[derive(Clone, Debug)]
pub(crate) struct NamedAccount {
    /// 0: the session is a firm of its own.
    pub(crate) firm: u32,
    /// Empty: it names none.
    pub(crate) name: String,
}

impl NamedAccount {
    pub(crate) fn id(&self) -> String {
        format!("{}/{}", self.firm, self.name)
    }
}

/// The user of a session.
#[derive(Clone, Copy, Debug)]
pub(crate) struct User {
    pub(crate) number: u32,
    pub(crate) firm: u32,
}

/// It has only accounts that are not closed, and sessions that are active.
#[derive(Clone, Default)]
pub(crate) struct MemberIndex {
    /// The accounts without the key `funded`, and whether each has a `deposit`.
    pub(crate) undecided_accounts: BTreeMap<String, bool>,
    /// The sessions whose account had no table when they were stored.
    pub(crate) implicit_accounts: BTreeMap<String, NamedAccount>,
    pub(crate) users: BTreeMap<String, User>,
    pub(crate) samples: BTreeMap<String, Sample>,
}

impl MemberIndex {
    /// Takes an account as the catalog stores it.
    pub(super) fn set_account(&mut self, id: &[u8], stored: &[u8]) {
        // The short form of a customer's account has no name, and implies `funded`.
        const NAME: &[u8] = br#""name":"#;
        let is_short = !stored.windows(NAME.len()).any(|bytes| bytes == NAME);
        if is_short && self.undecided_accounts.is_empty() {
            return;
        }
        let id = String::from_utf8_lossy(id);
        self.undecided_accounts.remove(&*id);
        if is_short {
            return;
        }
        let account = fields(stored);
        if !account.contains_key("funded") && status_of(&account) != Status::Closed {
            let has_deposit = super::funding::has_deposit(&account);
            self.undecided_accounts.insert(id.into(), has_deposit);
        }
    }

    /// `has_table` says whether the account with an id has one.
    pub(super) fn set_session(&mut self, session: &Fields, has_table: impl Fn(&str) -> bool) {
        let is_active = status_of(session) == Status::Active;
        let session: Session = typed(Kind::Session, session);
        let id = &session.comp_id;
        self.implicit_accounts.remove(id);
        self.users.remove(id);
        self.samples.remove(id);
        if !is_active {
            return;
        }
        let trades = !session.drop_copy && !session.acts_for_others && !session.customers;
        let name = session.account.clone().unwrap_or_default();
        let account = NamedAccount { firm: session.firm, name };
        if trades && !has_table(&account.id()) {
            self.implicit_accounts.insert(id.clone(), account);
        }
        if session.user != 0 {
            self.users.insert(id.clone(), User { number: session.user, firm: session.firm });
        }
        if let Some(sample) = Sample::of(&session) {
            self.samples.insert(id.clone(), sample);
        }
    }
}
