//! Fixed reference data, for programs that embed a partition: tests, simulators and benchmarks.
//!
//! [`ReferenceData::difference`] returns the commands that define it, or the reason why the engine
//! cannot apply them. The server does not use it: there, admin requests change reference data.

use crate::log::Rules;
use crate::log::command::append_slot;
use crate::partition::reference_data::{AS_KNOWN, AS_KNOWN_OR_UNFUNDED, BY_CALENDAR};
use crate::rules::admin::validation::ReferenceDataError;
use crate::rules::admin::validation::{check_instrument, largest_orders};
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::sessions::hours::Calendar;
use crate::state::sessions::permissions::{Holder, is_free};
use crate::state::sessions::session::firm_of;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, Decimal8, Phase, PhaseCode};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Reference data from the configuration. At every start, what differs from the state is appended
/// to the log as commands. A replay reads only the log.
#[derive(Clone, Debug)]
pub struct ReferenceData {
    /// Settings of the venue.
    pub venue: j::VenueDefine,
    /// Instruments, by symbol.
    pub instruments: Vec<j::InstrumentDefine>,
    /// Sessions, by CompID.
    pub sessions: Vec<j::SessionDefine>,
    /// Firms, by number.
    pub firms: Vec<j::FirmDefine>,
    /// Accounts, by firm and name.
    pub accounts: Vec<j::AccountDefine>,
    /// Permissions of sessions and firms, page by page. Those without an entry keep what the log
    /// has.
    pub permissions: Vec<j::PermissionsDefine>,
    /// Limits of what the quotes of sessions trade, by CompID.
    pub quote_protections: Vec<j::QuoteProtectionDefine>,
    /// Fee tiers, by number.
    pub fees: Vec<j::FeesDefine>,
    /// Lines of the timetable, by number.
    pub schedule: Vec<j::ScheduleDefine>,
    /// Source of session hours; `None`: all sessions are always open.
    pub calendar: Option<Arc<dyn Calendar>>,
    /// First deposits of accounts (`initial`). Each is booked once.
    pub deposits: Vec<j::Transfer>,
}

impl Default for ReferenceData {
    fn default() -> Self {
        Self {
            venue: j::VenueDefine::ZERO,
            instruments: Vec::new(),
            sessions: Vec::new(),
            firms: Vec::new(),
            accounts: Vec::new(),
            permissions: Vec::new(),
            quote_protections: Vec::new(),
            fees: Vec::new(),
            schedule: Vec::new(),
            calendar: None,
            deposits: Vec::new(),
        }
    }
}

impl ReferenceData {
    /// The commands, as consecutive slots, that bring `engine` to this reference data.
    ///
    /// # Errors
    /// See [`ReferenceDataError`]. Nothing has changed then.
    pub fn difference(&self, engine: &Engine) -> Result<Vec<u8>, ReferenceDataError> {
        self.difference_under(Rules::NEWEST, engine)
    }

    /// [`Self::difference`] for a log that has these rules from now on.
    pub(super) fn difference_under(
        &self,
        rules: Rules,
        engine: &Engine,
    ) -> Result<Vec<u8>, ReferenceDataError> {
        let mut slots = Vec::new();
        append_slot(&self.venue, &mut slots);
        let orders_max = match self.venue.orders_max.get() {
            0 => engine.limits().orders_max,
            wanted => wanted as usize,
        };
        let mut instruments = engine.instruments().len();
        let largest = largest_orders(engine);
        for wanted in &self.instruments {
            let known = engine.find_instrument(&wanted.symbol).map(InstrumentIndex::place);
            check_instrument(engine, rules, wanted, known.map_or(0, |at| largest[at]), orders_max)?;
            instruments += usize::from(known.is_none());
            append_slot(wanted, &mut slots);
            // An earlier start has closed this instrument, and the configuration lists it again.
            if let Some(at) = known.filter(|at| engine.instruments()[*at].quantity_max == 0) {
                append_phase(at as u32, wanted.phase, &mut slots);
            }
        }
        self.close_delisted(engine, &mut slots);
        self.firms.iter().for_each(|firm| append_slot(firm, &mut slots));
        let accounts_before = engine.risk().accounts().count() as usize;
        let mut accounts = accounts_before;
        let is_new =
            |account: &[u8; 16], firm: u32| engine.risk().find_account(firm, account).is_none();
        for wanted in &self.accounts {
            let known = engine.risk().find_account(wanted.firm.get(), &wanted.account);
            accounts += usize::from(known.is_none());
            let mut wanted = *wanted;
            if wanted.funded == AS_KNOWN || wanted.funded == AS_KNOWN_OR_UNFUNDED {
                let if_new = wanted.funded == AS_KNOWN;
                let funded = known.map_or(if_new, |at| engine.risk().accounts().get(at).funded);
                wanted.funded = if funded { Boolean::True } else { Boolean::False }.into();
            }
            append_slot(&wanted, &mut slots);
        }
        let mut own = BTreeSet::new();
        let listed: BTreeSet<_> = self.accounts.iter().map(|a| (a.account, a.firm.get())).collect();
        let firms_with_accounts: BTreeSet<_> = listed.iter().map(|(_, firm)| *firm).collect();
        let mut sessions = engine.sessions().len();
        for wanted in &self.sessions {
            let known = engine.find_session(&wanted.comp_id).map(SessionIndex::place);
            let firm = firm_of(known.unwrap_or(sessions) as u32, wanted);
            sessions += usize::from(known.is_none());
            let account = (wanted.account, firm);
            let named = listed.contains(&account);
            if is_new(&wanted.account, firm) && !named && !own.contains(&account) {
                if wanted.account[0] != 0 && firms_with_accounts.contains(&firm) {
                    let name = |padded| String::from_utf8_lossy(text(padded)).into_owned();
                    let session = name(&wanted.comp_id);
                    let account = name(&wanted.account);
                    return Err(ReferenceDataError::UnknownAccount { session, account });
                }
                own.insert(account);
            }
            append_slot(wanted, &mut slots);
        }
        let restricted = self.append_permissions(engine, &mut slots);
        if rules.has_quote_protection() {
            self.append_protections(engine, &mut slots);
        }
        self.fees.iter().for_each(|tier| append_slot(tier, &mut slots));
        // An existing account may still lack its deposit: a crash can have come between the two
        // commands.
        let endowed =
            |d: &&j::Transfer| engine.risk().is_endowed(d.firm.get(), &d.account, &d.asset);
        for deposit in self.deposits.iter().filter(|d| !endowed(d)) {
            append_slot(deposit, &mut slots);
        }
        for line in &self.schedule {
            // `turn.rs` appends the next time of such a line once this one is struck out.
            let by_calendar = line.time_ns.get() == BY_CALENDAR;
            let active = if by_calendar { Boolean::False.into() } else { line.active };
            append_slot(&j::ScheduleDefine { active, ..*line }, &mut slots);
        }
        // The definition of the venue is applied first, with its sizes.
        let wanted = |size: u32, now: usize| if size == 0 { now } else { size as usize };
        let instruments_max =
            wanted(self.venue.instruments_max.get(), engine.limits().instruments_max);
        let sessions_max = wanted(self.venue.sessions_max.get(), engine.limits().sessions_max);
        let accounts_max = wanted(self.venue.accounts_max.get(), engine.limits().accounts_max);
        if accounts + own.len() > accounts_max {
            return Err(ReferenceDataError::TooManyAccounts { max: accounts_max });
        }
        if instruments > instruments_max {
            return Err(ReferenceDataError::TooManyInstruments { max: instruments_max });
        }
        if sessions > sessions_max {
            return Err(ReferenceDataError::TooManySessions { max: sessions_max });
        }
        if restricted > 2 * sessions_max {
            return Err(ReferenceDataError::TooManyPermissions { max: 2 * sessions_max });
        }
        Ok(slots)
    }

    /// Returns how many holders have restrictions afterwards.
    fn append_permissions(&self, engine: &Engine, slots: &mut Vec<u8>) -> usize {
        let mut restricted = engine.permissions().used();
        for wanted in &self.permissions {
            let known = holder_of(engine, wanted).is_some_and(|h| engine.permissions().has(h));
            if is_free(wanted) && !known {
                continue; // Unrestricted before and now, like most.
            }
            restricted += usize::from(wanted.page.get() == 0 && !known);
            append_slot(wanted, slots);
        }
        restricted
    }

    /// Sets the limits of quotes that differ. A session without one has none.
    fn append_protections(&self, engine: &Engine, slots: &mut Vec<u8>) {
        let by_session: BTreeMap<_, _> =
            self.quote_protections.iter().map(|d| (d.comp_id, d)).collect();
        for session in &self.sessions {
            let comp_id = session.comp_id;
            let wanted = by_session.get(&comp_id).copied();
            let none = j::QuoteProtectionDefine { comp_id, ..j::QuoteProtectionDefine::ZERO };
            let known = engine.find_session(&comp_id).map(|at| &engine.sessions[at]);
            let is_set = known.is_some_and(|s| s.quote_protection.notional_max != 0);
            if wanted.is_some() || is_set {
                append_slot(wanted.unwrap_or(&none), slots);
            }
        }
    }

    /// Closes instruments that the engine still has and the configuration does not. With a largest
    /// quantity of 0 nobody can trade them even if the timetable opens them.
    fn close_delisted(&self, engine: &Engine, slots: &mut Vec<u8>) {
        let listed: BTreeSet<_> = self.instruments.iter().map(|wanted| wanted.symbol).collect();
        for (at, i) in (0..).zip(engine.instruments()) {
            if self.instruments.is_empty() || listed.contains(&i.symbol) {
                continue;
            }
            let (base, quote) = engine.risk().assets_of(at);
            append_slot(
                &j::InstrumentDefine {
                    symbol: i.symbol,
                    tick_size: Decimal8::new(i.tick_size),
                    lot_size: Decimal8::new(i.lot_size),
                    price_max: Decimal8::new(i.price(i.ticks_max)),
                    ticks_below: i.ticks_below.into(),
                    base,
                    quote,
                    ..j::InstrumentDefine::ZERO
                },
                slots,
            );
            append_phase(at, Phase::Closed.into(), slots);
        }
    }
}

fn append_phase(at: u32, phase: PhaseCode, slots: &mut Vec<u8>) {
    let instrument = InstrumentIndex(at).number().into();
    append_slot(&j::PhaseSet { instrument, phase, ..j::PhaseSet::ZERO }, slots);
}

/// The session or firm of a definition, if the engine knows it.
fn holder_of(engine: &Engine, define: &j::PermissionsDefine) -> Option<Holder> {
    if define.comp_id[0] == 0 {
        return Some(Holder::Firm(define.firm.get()));
    }
    engine.find_session(&define.comp_id).map(Holder::Session)
}
