//! Checks, at each hit, the values that the general decoder relates to others or to the directory.
//!
//! A shape has the outcome for the message from which it was learned. It accepts the messages with
//! the same outcome.

use super::values::{PARTIES_MAX, Values};
use crate::directory::{Directory, Symbol};
use crate::fix::inbound::attributes::{is_currency_of, is_id_of};
use crate::fix::inbound::parties::PARTY_ROLES;
use crate::fix::inbound::reader::{NO_SYMBOL, symbol_by_id};
use crate::fix::validate::LATER_SOURCES;
use crate::fix::vectors::LANES;
use sbe_schemas::header::{fill_text, text};
use sbe_schemas::types::PartyRoles;

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) struct Related {
    /// The shape holds for this instrument only.
    pub(super) symbol: Option<Symbol>,
    pub(super) security_id: Option<SecurityId>,
    /// The shape holds for this OrderCapacity (528) only.
    pub(super) capacity: Option<u8>,
    /// With Currency (15): whether the order is by amount.
    pub(super) currency: Option<bool>,
    /// The parties up to the last one whose PartyID matters.
    pub(super) party_count: u8,
    pub(super) parties: [Party; PARTIES_MAX],
    /// The message has Account (1).
    pub(super) has_account: bool,
}

/// The use of SecurityID (48).
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct SecurityId {
    /// SecurityIDSource (22): `None` if it is absent, otherwise whether it is the exchange.
    pub(super) is_of_exchange: Option<bool>,
    /// The message has Symbol (55).
    pub(super) has_symbol: bool,
    /// If the id selects the instrument: whether the id is the symbol, and not the number.
    pub(super) is_symbol: Option<bool>,
    /// The id is ignored when there is a symbol, as in a cancel.
    pub(super) is_ignored: bool,
}

/// What a PartyID (448) must be.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(super) enum Party {
    #[default]
    Any,
    /// Any text but a number: the client's own label.
    Name,
    /// This firm or user.
    Number([u8; LANES]),
    /// The order's account.
    Account,
}

impl Party {
    /// As `inbound/parties.rs` reads an entry. `None`: no shape can have it.
    pub(super) fn of(id: &[u8], source: &[u8], role: &[u8]) -> Option<Self> {
        Some(match PARTY_ROLES.iter().find(|(_, code)| *code == role) {
            Some((PartyRoles::CUSTOMER_ACCOUNT, _)) => Self::Account,
            Some(_) if LATER_SOURCES.contains(&source) => Self::Any,
            Some(_) if is_number(id) => Self::Number(fill_text(id)?),
            Some(_) => Self::Name,
            None => Self::Any,
        })
    }
}

impl SecurityId {
    /// The symbol of the message's instrument. `None`: the id has another use, or is rejected.
    fn symbol(&self, values: &Values, directory: &Directory) -> Option<Symbol> {
        let id = text(values.security_id.padded());
        let source = self.is_of_exchange;
        let has_symbol = self.has_symbol && text(&values.symbol) != NO_SYMBOL;
        match self.is_symbol {
            None => {
                let own = || directory.instrument_of(values.symbol);
                (has_symbol && (self.is_ignored || is_id_of(own(), id, source, directory)))
                    .then_some(values.symbol)
            }
            Some(is_symbol) => {
                let symbol = symbol_by_id(id, source, directory);
                fill_text(symbol).filter(|_| !has_symbol && is_symbol == (symbol == id))
            }
        }
    }
}

impl Related {
    /// If the values agree, sets the symbol and the account that follow from them.
    #[inline]
    pub(super) fn accepts(&self, values: &mut Values, directory: &Directory) -> Option<()> {
        if self.capacity.is_some_and(|capacity| capacity != values.capacity) {
            return None;
        }
        let mut account = self.has_account.then_some(values.account);
        for (party, id) in self.parties.iter().zip(&values.parties).take(self.party_count.into()) {
            let agrees = match party {
                Party::Any => true,
                Party::Name => !is_number(text(id.get(..LANES - 1)?)),
                Party::Number(number) => id == number,
                Party::Account => !Values::is_cut(id) && account.get_or_insert(*id) == id,
            };
            if !agrees {
                return None;
            }
        }
        if self.symbol.is_some() | self.security_id.is_some() | self.currency.is_some() {
            values.symbol = self.symbol_of(values, directory)?;
        }
        if let Some(account) = account
            && !self.has_account
        {
            values.account = account;
            values.account_len = text(&account).len() as u16;
        }
        Some(())
    }

    #[inline(never)]
    fn symbol_of(&self, values: &Values, directory: &Directory) -> Option<Symbol> {
        let symbol =
            self.security_id.map_or(Some(values.symbol), |id| id.symbol(values, directory))?;
        let has_currency = |by_amount| {
            let currency = text(values.currency.padded());
            match directory.instrument_of(symbol) {
                0 => is_currency_of(text(&symbol), currency, by_amount, directory),
                instrument => {
                    let quote = directory.quote(instrument);
                    let is_base = || !by_amount && directory.base(instrument) == currency;
                    quote.is_empty() || quote == currency || is_base()
                }
            }
        };
        (self.symbol.is_none_or(|only| only == symbol) && self.currency.is_none_or(has_currency))
            .then_some(symbol)
    }
}

fn is_number(id: &[u8]) -> bool {
    id.iter().all(u8::is_ascii_digit)
}
