//! Permissions of sessions and firms: `instruments`, `instrument_groups`, `order_types`,
//! `times_in_force` and `conditions` of `[[session]]` and `[[firm]]`. An absent key permits
//! everything of its kind. If both a session and its firm have a key, both must permit the order.

use crate::index::TableIndex;
use crate::{Config, ConfigError, Label};
use admin::reference::{Condition, Firm, OrderType, Session, TimeInForce};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, InstrumentSet, OrderTerms};

/// Instruments in one command.
const PAGE: usize = 512;

/// The permission keys of one table.
struct Permitted<'a> {
    /// Name of the table in errors, like `session[3]`.
    table: String,
    instruments: &'a Option<Vec<String>>,
    groups: &'a Option<Vec<String>>,
    order_types: &'a Option<Vec<OrderType>>,
    times_in_force: &'a Option<Vec<TimeInForce>>,
    conditions: &'a Option<Vec<Condition>>,
}

impl Config {
    /// Permissions of all firms and sessions.
    pub(super) fn define_permissions(
        &self,
        index: &TableIndex<'_>,
    ) -> Result<Vec<j::PermissionsDefine>, ConfigError> {
        let firms =
            self.firm.iter().enumerate().map(|(n, firm)| self.firm_permissions(n, firm, index));
        let sessions =
            self.session.iter().enumerate().map(|(n, s)| self.session_permissions(n, s, index));
        Ok(firms.chain(sessions).collect::<Result<Vec<_>, _>>()?.concat())
    }

    /// The permissions of a firm, page by page.
    pub(crate) fn firm_permissions(
        &self,
        n: impl Label,
        firm: &Firm,
        index: &TableIndex<'_>,
    ) -> Result<Vec<j::PermissionsDefine>, ConfigError> {
        let Firm {
            instruments,
            instrument_groups: groups,
            order_types,
            times_in_force,
            conditions,
            ..
        } = firm;
        let table = format!("firm[{n}]");
        let keys =
            Permitted { table, instruments, groups, order_types, times_in_force, conditions };
        self.pages(&keys, index, j::PermissionsDefine { firm: firm.number.into(), ..Message::ZERO })
    }

    /// The permissions of a session, page by page.
    pub(crate) fn session_permissions(
        &self,
        n: impl Label,
        session: &Session,
        index: &TableIndex<'_>,
    ) -> Result<Vec<j::PermissionsDefine>, ConfigError> {
        let Session {
            instruments,
            instrument_groups: groups,
            order_types,
            times_in_force,
            conditions,
            ..
        } = session;
        let table = format!("session[{n}]");
        let keys =
            Permitted { table, instruments, groups, order_types, times_in_force, conditions };
        self.pages(
            &keys,
            index,
            j::PermissionsDefine {
                comp_id: fill_text(session.comp_id.as_bytes()).unwrap_or_default(),
                ..Message::ZERO
            },
        )
    }

    /// Limits of what the quotes of sessions trade.
    pub(super) fn define_quote_protections(
        &self,
    ) -> Result<Vec<j::QuoteProtectionDefine>, ConfigError> {
        let limited =
            self.session.iter().enumerate().filter(|(_, s)| s.quote_protection_notional.is_some());
        limited.map(|(n, session)| self.define_quote_protection(n, session)).collect()
    }

    /// The same for one session, with or without a limit.
    pub(crate) fn define_quote_protection(
        &self,
        n: impl Label,
        session: &Session,
    ) -> Result<j::QuoteProtectionDefine, ConfigError> {
        let comp_id = fill_text(session.comp_id.as_bytes()).unwrap_or_default();
        let none = j::QuoteProtectionDefine { comp_id, ..Message::ZERO };
        let Some(notional) = &session.quote_protection_notional else { return Ok(none) };
        let notional_max =
            self.decimal(format!("session[{n}].quote_protection_notional"), notional)?;
        Ok(j::QuoteProtectionDefine {
            notional_max,
            window_ms: session.quote_protection_ms.into(),
            ..none
        })
    }

    fn pages(
        &self,
        keys: &Permitted<'_>,
        index: &TableIndex<'_>,
        whose: j::PermissionsDefine,
    ) -> Result<Vec<j::PermissionsDefine>, ConfigError> {
        let listed = self.listed(keys, index)?;
        let forbidden = forbidden(keys.order_types, OrderType::ALL, OrderType::bit)
            | forbidden(keys.times_in_force, TimeInForce::ALL, TimeInForce::bit)
            | forbidden(keys.conditions, Condition::ALL, Condition::bit);
        let first = j::PermissionsDefine {
            forbidden: OrderTerms(forbidden.into()),
            all_instruments: match listed {
                None => Boolean::True.into(),
                Some(_) => Boolean::False.into(),
            },
            ..whose
        };
        let mut all = vec![first];
        for (page, listed) in listed.iter().flat_map(|listed| listed.chunks(PAGE)).enumerate() {
            let at = all.len() - 1;
            if page > 0 {
                all.push(j::PermissionsDefine { page: (page as u32).into(), ..first });
            }
            all[at + usize::from(page > 0)].instruments = set_of(listed);
        }
        Ok(all)
    }

    /// The permitted instruments; `None`: all.
    fn listed(
        &self,
        keys: &Permitted<'_>,
        index: &TableIndex<'_>,
    ) -> Result<Option<Vec<bool>>, ConfigError> {
        if keys.instruments.is_none() && keys.groups.is_none() {
            return Ok(None);
        }
        let mut listed = vec![false; index.instrument_count()];
        for symbol in keys.instruments.iter().flatten() {
            let at = index.instrument(symbol).ok_or_else(|| {
                let fix = "use symbols of [[instrument]] tables, or remove the key to permit all \
                           instruments";
                let key = format!("{}.instruments", keys.table);
                self.error(key, format!("no [[instrument]] has the symbol {symbol}"), fix)
            })?;
            listed[at] = true;
        }
        for group in keys.groups.iter().flatten() {
            let members = index.members_of(group);
            if members.is_empty() {
                let fix = "use a group that an [[instrument]] lists under groups";
                let key = format!("{}.instrument_groups", keys.table);
                return Err(self.error(key, format!("no instrument is in {group}"), fix));
            }
            members.iter().for_each(|at| listed[*at] = true);
        }
        Ok(Some(listed))
    }
}

/// Everything that is not in the list; nothing without a list.
fn forbidden<T: Copy + PartialEq>(list: &Option<Vec<T>>, all: &[T], bit: fn(T) -> u32) -> u32 {
    let Some(list) = list else { return 0 };
    let missing = all.iter().filter(|term| !list.contains(term));
    missing.fold(0, |bits, term| bits | bit(*term))
}

/// Set of at most 512 instruments.
fn set_of(listed: &[bool]) -> InstrumentSet {
    let word = |at: usize| {
        let its = listed.iter().skip(64 * at).take(64).enumerate();
        its.fold(0u64, |word, (bit, is)| word | u64::from(*is) << bit).into()
    };
    InstrumentSet {
        word0: word(0),
        word1: word(1),
        word2: word(2),
        word3: word(3),
        word4: word(4),
        word5: word(5),
        word6: word(6),
        word7: word(7),
    }
}
