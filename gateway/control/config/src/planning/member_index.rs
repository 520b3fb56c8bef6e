//! The accounts and sessions that may trade on credit without saying so. A venue can have millions
//! of others, which this index leaves out.

use super::store::{fields, typed};
use crate::Session;
use admin::entity::status_of;
use admin::reference::Status;
use admin::{Fields, Kind};
use std::collections::{BTreeMap, BTreeSet};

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

    pub(crate) const fn can_have_table(&self) -> bool {
        self.firm != 0 && !self.name.is_empty()
    }

    /// `None`: the session is closed, or neither trades for an account nor creates one.
    pub(crate) fn of_session(session: &Fields) -> Option<Self> {
        let is_closed = status_of(session) == Status::Closed;
        let session: Session = typed(Kind::Session, session);
        let trades = !session.drop_copy && !session.acts_for_others;
        // Other sessions of the firm could trade for a named account, even if this one cannot.
        let is_unused = !trades && session.account.is_none();
        if is_closed || is_unused || session.customers {
            return None;
        }
        Some(Self { firm: session.firm, name: session.account.unwrap_or_default() })
    }
}

/// It has only accounts and sessions that are not closed.
#[derive(Clone, Default)]
pub(crate) struct MemberIndex {
    /// The accounts without the key `funded`.
    pub(crate) undecided_accounts: BTreeSet<String>,
    /// The sessions whose account had no table when they were stored.
    pub(crate) implicit_accounts: BTreeMap<String, NamedAccount>,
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
            self.undecided_accounts.insert(id.into());
        }
    }

    /// `has_table` says whether the account with an id has one.
    pub(super) fn set_session(
        &mut self,
        id: &str,
        session: &Fields,
        has_table: impl Fn(&str) -> bool,
    ) {
        self.implicit_accounts.remove(id);
        if let Some(account) = NamedAccount::of_session(session).filter(|it| !has_table(&it.id())) {
            self.implicit_accounts.insert(id.into(), account);
        }
    }
}
