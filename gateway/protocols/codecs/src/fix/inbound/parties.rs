//! Parties (453): the account, firm and user of a request.

use super::reader::{Reader, Source};
use crate::fix::decimal::parse_uint;
use crate::fix::tables::tag;
use crate::fix::validate::LATER_SOURCES;
use sbe_schemas::header::fill_text;
use sbe_schemas::types::{FieldFault, PartyRoles};

/// PartyRole (452) of parties that reports return.
pub const PARTY_ROLES: [(PartyRoles, &[u8]); 5] = [
    (PartyRoles::EXECUTING_FIRM, b"1"),
    (PartyRoles::ORIGINATION_TRADER, b"11"),
    (PartyRoles::EXECUTING_TRADER, b"12"),
    (PartyRoles::CUSTOMER_ACCOUNT, b"24"),
    (PartyRoles::ENTERING_TRADER, b"36"),
];

/// 0: not given.
pub(super) struct Parties {
    pub(super) firm: u32,
    pub(super) user: u32,
    pub(super) roles: PartyRoles,
}

/// A customer account must agree with `account`, if that is set. Firms and users are numbers here:
/// names, LEIs and short codes are the client's own notes.
pub(super) fn read<'a>(r: &mut Reader<impl Source<'a>>, account: &mut [u8; 16]) -> Parties {
    let mut parties = Parties { firm: 0, user: 0, roles: PartyRoles::EMPTY };
    for party in r.group(tag::NO_PARTY_IDS) {
        let Some(&(role, _)) =
            PARTY_ROLES.iter().find(|(_, code)| party.get(tag::PARTY_ROLE) == Some(code))
        else {
            continue;
        };
        let id = party.get(tag::PARTY_ID).unwrap_or_default();
        let source = party.get(tag::PARTY_ID_SOURCE).unwrap_or_default();
        if role == PartyRoles::CUSTOMER_ACCOUNT {
            match fill_text(id) {
                Some(id) if [[0; 16], id].contains(account) => *account = id,
                Some(_) => r.object(tag::PARTY_ID, FieldFault::Conflict),
                None => r.object(tag::PARTY_ID, FieldFault::TooLong),
            }
        } else if id.iter().all(u8::is_ascii_digit) && !LATER_SOURCES.contains(&source) {
            // The engine rejects a number that is not the session's.
            let id = match parse_uint(id).map(u32::try_from) {
                Ok(Ok(id @ 1..)) => id,
                _ => NOBODY,
            };
            let number = if role == PartyRoles::EXECUTING_FIRM {
                &mut parties.firm
            } else {
                &mut parties.user
            };
            if ![0, id].contains(&std::mem::replace(number, id)) {
                r.object(tag::PARTY_ID, FieldFault::Conflict);
            }
        } else {
            continue;
        }
        parties.roles = parties.roles.with(role);
    }
    parties
}

const NOBODY: u32 = u32::MAX;

/// Account (1) or the customer account among the parties.
pub(super) fn account<'a>(r: &mut Reader<impl Source<'a>>) -> [u8; 16] {
    let mut account = r.text(tag::ACCOUNT);
    read(r, &mut account);
    account
}
