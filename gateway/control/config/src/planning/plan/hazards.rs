//! Refuses the edit after which money could be lost, although each entity is valid by itself.
//!
//! Each check compares the venue before and after the edits. A hazard that the venue already has
//! stops no edit, so an unedited file starts, and a suspension or closing always succeeds.

use super::super::draft::{Edit, Origin};
use super::super::funding::{find, undecided_accounts};
use super::super::member_index::NamedAccount;
use super::super::store::{entity, name_of, typed};
use super::super::web_names::check_web_names;
use super::{Checked, Planner};
use crate::{Instrument, listed};
use admin::entity::status_of;
use admin::properties::Property;
use admin::reference::{Fees, Status};
use admin::{Fields, Key, Kind};
use engine::rules::admin::ledger::takes_opening_balances;
use engine::state::risk::accounts::{Party, RiskLimits};
use sbe_schemas::Amount;
use sbe_schemas::types::EntityStatus;
use std::collections::{BTreeMap, BTreeSet};

const NOTIONAL_LIMIT: &str = "open_notional_max";

impl Planner<'_> {
    pub(super) fn check_hazards(&mut self, edits: &[Edit], is_export: bool) {
        // These edits describe a venue that exists: in partition 1, or in a log without a catalog.
        let is_first_file_of_log =
            self.store.file_digest.is_none() && !self.engine.sessions().is_empty();
        if self.origin == Origin::Copy || is_first_file_of_log {
            return;
        }
        let rebuilds_venue = is_export && takes_opening_balances(self.engine);
        let checks = [
            Self::check_credit,
            Self::check_rates,
            Self::check_fees,
            Self::check_fee_plans,
            Self::check_zones,
            Self::check_holidays,
            Self::check_names,
        ];
        for check in checks {
            match check(self, edits) {
                Err(error) if rebuilds_venue => {
                    self.plan
                        .warnings
                        .push(format!("{}: {}; {}", error.key, error.problem, error.fix));
                }
                checked => self.report(checked),
            }
        }
    }

    /// The instruments that are not closed after the edits.
    pub(super) fn listed_instruments(&self) -> impl Iterator<Item = &Instrument> {
        self.instruments.all().filter(|it| it.status != Some(Status::Closed))
    }

    fn check_names(&self, edits: &[Edit]) -> Checked {
        let names_anew =
            |edit: &&Edit| edit.key.kind == Kind::Instrument && edit.changes(&["base", "quote"]);
        let table = |edit: &Edit| {
            (self.index.position_of(&edit.key.id), self.instruments.known(&edit.key.id))
        };
        let mut edited = BTreeMap::from_iter(edits.iter().filter(names_anew).map(table));
        if edited.is_empty() {
            return Ok(());
        }
        // The same request may close the instrument whose name it takes.
        edited.extend(edits.iter().filter(|edit| edit.key.kind == Kind::Instrument).map(table));
        // The rows of one file settle their names among themselves.
        let own = self.place.as_ref().map_or(0, |place| place.instruments_listed);
        let protected = self.store.names.instruments.size().saturating_sub(own as usize);
        check_web_names(self.store, &edited, protected)
            .map_err(|it| self.settings.error(it.key, it.problem, &it.fix))
    }

    /// With assets, an order that needs no balance can sell what nobody has.
    fn check_credit(&self, edits: &[Edit]) -> Checked {
        if self.instruments.listed_quotes().is_empty() {
            return Ok(());
        }
        let is_first_listing = !self.store.has_listed_assets();
        let sessions = self.sessions_on_credit(edits, is_first_listing);
        if let Some(first) = sessions.first() {
            let problem = format!(
                "instruments with assets need an account for each session, or it could sell what it \
                 does not have. These have none: {}",
                listed(sessions.iter())
            );
            let fix = "add an account, with `funded = false` if its orders need no balance, and \
                       set the session's `firm` and `account`";
            return self.error(&Key::new(Kind::Session, first), problem, fix);
        }
        if !is_first_listing {
            return Ok(());
        }
        let mut accounts = undecided_accounts(self.store, self.engine);
        accounts.retain(|id| {
            let edit = self.edits.get(&Key::new(Kind::Account, id));
            edit.is_none_or(|edit| !edit.after.contains_key("funded") && !is_closed(&edit.after))
        });
        let Some(first) = accounts.first() else { return Ok(()) };
        let problem = format!(
            "these accounts would trade the first assets on credit: {}",
            listed(accounts.iter())
        );
        let fix = "state `funded = true` for each, or `false` if its orders need no balance";
        self.error(&Key::new(Kind::Account, first), problem, fix)
    }

    /// The CompIDs that the edits leave with an implicit account. Without `includes_all`, only
    /// those that did not have it.
    fn sessions_on_credit(&self, edits: &[Edit], includes_all: bool) -> BTreeSet<String> {
        let is_implicit = |account: &NamedAccount| {
            let id = account.id();
            self.status(&Key::new(Kind::Account, &id)).is_none()
                && find(self.engine, &id).is_none_or(|(_, account)| !account.funded)
        };
        let mut comp_ids = BTreeSet::new();
        for (comp_id, account) in &self.store.member_index.implicit_accounts {
            let is_edited = self.edits.contains_key(&Key::new(Kind::Session, comp_id));
            if includes_all && !is_edited && is_implicit(account) {
                comp_ids.insert(comp_id.clone());
            }
        }
        // For a request, `session_account.rs` has refused a new one already.
        let is_allowed = |edit: &Edit| self.origin == Origin::File || edit.before.is_some();
        for edit in edits.iter().filter(|edit| edit.key.kind == Kind::Session && is_allowed(edit)) {
            let is_new = edit.changes_any(Property::SessionAccount)
                || edit.before.as_ref().is_some_and(is_closed);
            let account = NamedAccount::of_session(&edit.after);
            if (includes_all || is_new) && account.is_some_and(|it| is_implicit(&it)) {
                comp_ids.insert(edit.key.id.clone());
            }
        }
        comp_ids
    }

    /// An unrated quote asset counts one to one against a limit, and adds no volume to a fee tier.
    fn check_rates(&self, edits: &[Edit]) -> Checked {
        let is_relevant = |edit: &Edit| match edit.key.kind {
            Kind::Instrument | Kind::Asset | Kind::Fees => true,
            Kind::Firm | Kind::Account => has_notional_limit(&edit.after),
            _ => false,
        };
        if !edits.iter().any(|edit| is_relevant(edit) && !is_restriction(edit)) {
            return Ok(());
        }
        let after = |key: &Key| match self.edits.get(key) {
            Some(edit) => Some(edit.after.clone()),
            None => self.store.get(key),
        };
        let unrated = unrated_quotes(self.instruments.listed_quotes(), after);
        if unrated.is_empty() || !self.needs_rates_after(edits) {
            return Ok(());
        }
        let quotes = self.store.instrument_index.listed_quotes.keys().map(String::as_str);
        let before = unrated_quotes(quotes.collect(), |key| self.store.get(key));
        if unrated.is_subset(&before) && self.needed_rates() {
            return Ok(());
        }
        let first = unrated.first().expect("there are some");
        let problem = format!(
            "notional limits and volume tiers add up several quote assets, and these have no rate: {}",
            Vec::from_iter(unrated.iter().copied()).join(", ")
        );
        let fix =
            "give each asset a `rate` first: the value of one unit in a currency of your choice";
        self.error(&Key::new(Kind::Asset, first), problem, fix)
    }

    fn needed_rates(&self) -> bool {
        let fees = self.store.get(&Key::new(Kind::Fees, ""));
        let mut tiers = fees.iter().flat_map(|fees| typed::<Fees>(Kind::Fees, fees).tiers);
        tiers.any(|tier| tier.volume_min.is_some()) || self.limited_parties().next().is_some()
    }

    fn needs_rates_after(&self, edits: &[Edit]) -> bool {
        self.settings.fee_tier.iter().any(|tier| tier.volume_min.is_some())
            || edits.iter().any(|edit| has_notional_limit(&edit.after))
            || self.limited_parties().any(|key| !self.edits.contains_key(&key))
    }

    /// The firms and accounts that have a notional limit before the edits.
    fn limited_parties(&self) -> impl Iterator<Item = Key> {
        let is_limited = |party: &Party| {
            party.limits.open_notional_max != RiskLimits::NONE.open_notional_max
                && party.blocks.status() != EntityStatus::Closed
        };
        let all = self.engine.risk().accounts();
        let firms = all.firms().iter().filter(move |firm| is_limited(&firm.party));
        let accounts = (0..all.count()).filter(move |at| is_limited(&all.get(*at).party));
        let account_key = |at| {
            let name = name_of(&all.get(at).name);
            Key::new(Kind::Account, format!("{}/{name}", all.firm_of(at).number))
        };
        firms.map(|firm| Key::new(Kind::Firm, firm.number)).chain(accounts.map(account_key))
    }

    /// Only an instrument with assets charges fees. They may be set before the first listing.
    fn check_fees(&self, edits: &[Edit]) -> Checked {
        let tiers = &self.settings.fee_tier;
        let has_fees = tiers.iter().any(|tier| tier.maker_ppm != 0 || tier.taker_ppm != 0);
        if !has_fees || !charges_nothing(self.listed_instruments()) {
            return Ok(());
        }
        let key = Key::new(Kind::Fees, "");
        let lists = |edit: &Edit| edit.key.kind == Kind::Instrument && !is_restriction(edit);
        let is_first_listing =
            self.store.listed_instruments().next().is_none() && edits.iter().any(lists);
        if !is_first_listing && !self.edits.contains_key(&key) {
            return Ok(());
        }
        let problem = "no instrument can charge a fee, because none has `base` and `quote`";
        self.error(&key, problem, "list an instrument with assets, or set the fees to 0")
    }

    /// An account whose plan has ended would pay the default rates.
    fn check_fee_plans(&self, _: &[Edit]) -> Checked {
        let key = Key::new(Kind::Fees, "");
        let Some(Edit { before: Some(before), .. }) = self.edits.get(&key) else { return Ok(()) };
        let tiers = typed::<Fees>(Kind::Fees, before).tiers;
        let mut ended = BTreeSet::from_iter(tiers.into_iter().filter_map(|tier| tier.plan));
        ended.retain(|plan| self.settings.fee_tier.iter().all(|it| it.plan.as_ref() != Some(plan)));
        if ended.is_empty() {
            return Ok(());
        }
        let ended_plan = |(id, stored): (&str, &[u8])| {
            // Accounts can be millions, and few have a plan.
            memchr::memmem::find(stored, b"fee_plan")?;
            let edit = self.edits.get(&Key::new(Kind::Account, id));
            let account =
                edit.map_or_else(|| entity(Kind::Account, id, stored), |it| it.after.clone());
            let plan = account.get("fee_plan")?.as_str()?;
            (ended.contains(plan) && !is_closed(&account)).then(|| format!("{id} ({plan})"))
        };
        let accounts = Vec::from_iter(self.store.range(Kind::Account, "").filter_map(ended_plan));
        if accounts.is_empty() {
            return Ok(());
        }
        let problem = format!(
            "no tier is left for the fee plan of these accounts: {}",
            listed(accounts.iter())
        );
        self.error(&key, problem, "keep the tiers of that plan, or change their `fee_plan` first")
    }
}

fn is_closed(entity: &Fields) -> bool {
    status_of(entity) == Status::Closed
}

/// Whether an edit only suspends or closes an entity that was in use.
fn is_restriction(edit: &Edit) -> bool {
    let Some(before) = edit.before.as_ref().filter(|before| !is_closed(before)) else {
        return false;
    };
    let mut names = edit.after.keys().chain(before.keys());
    status_of(&edit.after) != Status::Active
        && names.all(|name| name == "status" || !edit.changes(&[name]))
}

/// A limit of 0 is none.
fn has_notional_limit(entity: &Fields) -> bool {
    let limit = entity.get(NOTIONAL_LIMIT).and_then(|limit| limit.as_str()?.parse::<Amount>().ok());
    limit.is_some_and(|limit| limit != Amount::ZERO) && !is_closed(entity)
}

/// Whether there are instruments, and none has assets.
fn charges_nothing<'a>(instruments: impl Iterator<Item = &'a Instrument>) -> bool {
    let mut instruments = instruments.peekable();
    instruments.peek().is_some() && instruments.all(|it| it.base.is_none())
}

/// A single quote asset needs no rate.
fn unrated_quotes(
    mut quotes: BTreeSet<&str>,
    table_of: impl Fn(&Key) -> Option<Fields>,
) -> BTreeSet<&str> {
    if quotes.len() < 2 {
        return BTreeSet::new();
    }
    let has_rate = |asset: Fields| asset.contains_key("rate");
    quotes.retain(|name| !table_of(&Key::new(Kind::Asset, name)).is_some_and(has_rate));
    quotes
}
