//! Plans a draft: validates it, and computes the commands, catalog entries and audit notes that
//! carry it out. Changes nothing, so it also is the dry run.
//!
//! A check that depends on other entities or on the state applies only to the fields that an edit
//! changes. Otherwise a later change elsewhere could prevent the suspension of an entity.
//!
//! Next: `implied.rs`, `market.rs` (settings, instruments, assets), `members.rs` (firms to keys),
//! `calendar.rs`, `scheduled_phases.rs`, `deposits.rs`, `balances.rs`, `loosening.rs`, `partitions.rs`,
//! `rebalancing.rs`, `session_account.rs`, `hazards.rs` and `old_logs.rs`.

mod ambiguous_lines;
mod balances;
mod calendar;
mod deposits;
mod hazards;
mod implied;
mod loosening;
mod market;
mod members;
mod old_logs;
mod partitions;
mod rebalancing;
mod scheduled_phases;
mod session_account;

pub(super) use balances::firm_and_name;
pub use loosening::loosened;

use super::draft::{Draft, Edit, Origin};
use super::export::omit_unwritten;
use super::former_names::FileSymbols;
use super::import::Place;
use super::instrument_index::Instruments;
use super::memory::Growth;
use super::phases::Scheduled;
use super::reopening::Reopening;
use super::store::{
    BASELINE, Document, FILE_DIGEST, FILE_SYMBOLS, Store, document, firm_of, is_drop_copy,
    set_setting, stored, typed,
};
use crate::{Config, ConfigError, Instrument, StatedKeys, TableIndex};
use admin::audit::Note;
use admin::entity::status_of;
use admin::import::parts::PartResult;
use admin::reference::Status;
use admin::response::Change;
use admin::secrets::SEALED;
use admin::{Fields, Key, Kind, Problem};
use engine::log::admin_request as log;
use engine::partition::ReferenceDataError;
use engine::rules::admin::gate::Gate;
use engine::rules::admin::validation::Validator;
use engine::{Engine, Rules};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, EntityKind, EntityStatus, MassActionScope, MassActionType};
use scheduled_phases::{Earlier, can_change_phases};
use std::cell::{OnceCell, RefCell};
use std::collections::{BTreeMap, BTreeSet};

/// Baseline entries in one commit.
const BASELINE_CHUNK: usize = 64;

/// What a draft would do. It must not be logged if it has problems.
#[derive(Default)]
pub struct Plan {
    pub steps: Vec<log::Change>,
    pub changes: Vec<Change>,
    /// For a part of an import, in place of `changes`.
    pub summary: Option<PartResult>,
    pub problems: Vec<Problem>,
    /// A more specific result than `Invalid`.
    pub rejection: Option<AdminResult>,
    pub warnings: Vec<String>,
    /// Orders that would be cancelled.
    pub affected: usize,
    /// Sessions that lose their credential.
    pub revoked: Vec<String>,
    pub changes_calendar: bool,
    /// It encrypts a secret, which every host must be able to decrypt.
    pub seals: bool,
    pub growth: Growth,
}

impl Plan {
    /// `store` must be up to date with `engine`.
    pub fn new(mut draft: Draft, store: &Store, engine: &Engine, host: &Config) -> Self {
        let rules = draft.rules.unwrap_or(Rules::NEWEST);
        if let Some(rename) = &draft.rename {
            return rename.plan(store, engine, host);
        }
        let loosenings = complete(&mut draft, store, engine);
        let Draft {
            edits,
            problems,
            rejection,
            warnings,
            origin,
            place,
            is_dry_run,
            is_trial,
            baseline,
            file_digest,
            stated,
            file_symbols,
            balances,
            is_export,
            approval,
            now,
            ends_inherited_values,
            ..
        } = draft;
        let now = now.max(engine.now());
        let mut settings = store.settings(host);
        edits.iter().for_each(|edit| set_setting(&mut settings, &edit.key, &edit.after));
        let instruments = edits.iter().filter(|edit| edit.key.kind == Kind::Instrument);
        let instruments: Vec<Instrument> =
            instruments.map(|e| typed(e.key.kind, &e.after)).collect();
        let instruments = Instruments::new(store, &instruments);
        let listed = instruments.all().filter(|it| it.status != Some(Status::Closed));
        let scheduled = Scheduled::at(&settings, listed, engine, now);
        let before = edits.iter().any(can_change_phases).then(|| store.settings(host));
        let earlier = before.as_ref().map(|settings| Earlier {
            settings,
            scheduled: Scheduled::at(settings, store.listed_instruments(), engine, now),
        });
        let mut planner = Planner {
            store,
            engine,
            settings: &settings,
            origin,
            place,
            is_dry_run,
            is_trial,
            scheduled,
            earlier,
            stated,
            rules,
            baseline: baseline.iter().map(|(key, document)| (key, document)).collect(),
            edits: edits.iter().map(|edit| (&edit.key, edit)).collect(),
            instruments,
            index: TableIndex::over(store),
            asset_spellings: OnceCell::new(),
            deposit_gates: BTreeMap::new(),
            balances: BTreeSet::new(),
            now,
            statuses: RefCell::default(),
            noted: 0,
            validator: Validator::new(engine),
            step: log::Change::default(),
            effects: Vec::new(),
            plan: Self { problems, rejection, warnings, ..Self::default() },
        };
        planner.note_first_orders_max();
        planner.note_new_log();
        planner.build_index(&edits);
        planner.admit_balances(&balances);
        planner.plan_edits(&edits);
        planner.check_hazards(&edits, is_export);
        planner.plan_balances(&balances);
        for loosening in loosenings {
            let planned = planner.plan_loosening(loosening);
            planner.report(planned);
            planner.end_step();
        }
        if origin == Origin::File && store.file_digest.is_none() {
            planner.close_unlisted();
        }
        if ends_inherited_values {
            planner.note_own_defaults();
            planner.end_step();
        }
        let mut plan = planner.plan;
        plan.summary = planner.place.map(|place| place.result);
        plan.growth.set_limits(engine.limits(), &planner.validator.limits());
        plan.steps.extend(baseline.chunks(BASELINE_CHUNK).map(baseline_step));
        if let Some(digest) =
            file_digest.filter(|digest| store.file_digest.as_ref() != Some(digest))
        {
            plan.steps.push(digest_step(&digest, &file_symbols, store));
        }
        if let Some([first, last]) = approval {
            plan.steps.insert(0, first);
            plan.steps.push(last);
        }
        plan.without_repeated_problems()
    }

    fn without_repeated_problems(mut self) -> Self {
        let mut seen = BTreeSet::new();
        self.problems.retain(|problem| seen.insert(problem.to_string()));
        self
    }
}

/// Records what the file says of these entities.
fn baseline_step(entries: &[(Key, Document)]) -> log::Change {
    let mut step = log::Change::default();
    for (key, document) in entries {
        step.put(format!("{BASELINE}{}", key.in_catalog()).as_bytes(), document);
    }
    step
}

/// Records which file was applied last.
fn digest_step(digest: &str, file_symbols: &FileSymbols, store: &Store) -> log::Change {
    let mut step = log::Change::default();
    step.put(FILE_DIGEST.as_bytes(), digest.as_bytes());
    if file_symbols.renames.symbols != store.file_symbols {
        step.put(FILE_SYMBOLS.as_bytes(), &document(&file_symbols.renames.symbols));
    }
    step
}

/// Adds the edits that a draft implies, and takes out what must wait. Returns what waits for a key.
fn complete(draft: &mut Draft, store: &Store, engine: &Engine) -> Vec<loosening::Loosening> {
    if draft.file_digest.is_some() {
        draft.problems.append(&mut draft.file_symbols.problems);
    }
    if draft.origin == Origin::Apply {
        omit_unwritten(&mut draft.edits, engine);
    }
    let is_copy = draft.origin == Origin::Copy;
    if !is_copy {
        implied::add_to(draft, store, engine);
    }
    draft.edits.sort_by_key(|edit| edit.key.kind);
    let needs_second_key = draft.approval.is_none() && !is_copy;
    if needs_second_key { loosening::hold_back(draft) } else { Vec::new() }
}

type Checked = Result<(), ConfigError>;

/// Unless they say otherwise, its fields describe the state after all edits.
struct Planner<'a> {
    /// The state before.
    store: &'a Store,
    /// The state before.
    engine: &'a Engine,
    settings: &'a Config,
    origin: Origin,
    place: Option<Place>,
    is_dry_run: bool,
    is_trial: bool,
    scheduled: Scheduled<'a>,
    /// Set if an edit can change a scheduled phase.
    earlier: Option<Earlier<'a>>,
    /// Of a host's file.
    stated: StatedKeys,
    /// The rules that all hosts know.
    rules: Rules,
    /// The tables of a host's file that differ from `store.baseline`.
    baseline: BTreeMap<&'a Key, &'a Document>,
    edits: BTreeMap<&'a Key, &'a Edit>,
    instruments: Instruments<'a>,
    index: TableIndex<'a>,
    /// The assets before, by their name in capitals.
    asset_spellings: OnceCell<BTreeMap<String, &'a str>>,
    /// By asset, without an account: an import has millions of deposits in a few assets.
    deposit_gates: BTreeMap<String, Gate>,
    /// Account and asset of the balances that are set.
    balances: BTreeSet<(&'a str, &'a str)>,
    now: u64,
    /// Of the firms and assets that were looked up: every account of an import requests them.
    statuses: RefCell<BTreeMap<Key, Option<Status>>>,
    validator: Validator<'a>,
    /// Changes whose note is in a step.
    noted: usize,
    /// The step that is being built, and the effects of the current edit.
    step: log::Change,
    effects: Vec<String>,
    plan: Plan,
}

impl<'a> Planner<'a> {
    /// New instruments get their numbers in the order of `edits`.
    fn build_index(&mut self, edits: &'a [Edit]) {
        let known = &self.store.names.instruments;
        let mut new_positions = known.size()..;
        for edit in edits.iter().filter(|edit| edit.key.kind == Kind::Instrument) {
            let at = known.get(&edit.key.id).map(|number| *number as usize - 1);
            let at = at.or_else(|| new_positions.next()).expect("the range has no end");
            if let Some(instrument) = self.instruments.get(&edit.key.id) {
                self.index.add_instrument(at, instrument);
            }
        }
        let assets = edits.iter().filter(|edit| edit.key.kind == Kind::Asset);
        self.index.assets.extend(assets.map(|edit| edit.key.id.as_str()));
        for (firm, comp_id) in &self.store.drop_copies {
            if !self.edits.contains_key(&Key::new(Kind::Session, comp_id)) {
                self.index.drop_copies.insert(*firm, comp_id);
            }
        }
        for edit in edits.iter().filter(|edit| is_drop_copy(&edit.after)) {
            self.index.drop_copies.entry(firm_of(&edit.after)).or_insert(&edit.key.id);
        }
    }

    /// Each edit is a step of its own, except for those from which other commands derive: an
    /// interrupted request must not store the edit without these commands.
    fn plan_edits(&mut self, edits: &[Edit]) {
        let (settings, rest) =
            edits.split_at(edits.partition_point(|edit| edit.key.kind < Kind::Instrument));
        let (instruments, rest) =
            rest.split_at(rest.partition_point(|edit| edit.key.kind == Kind::Instrument));
        if !settings.is_empty() {
            let planned = self.plan_settings(settings);
            self.report(planned);
            settings.iter().for_each(|edit| self.store_edit(edit));
            self.end_step();
        }
        if instruments
            .iter()
            .any(|edit| self.instruments.known(&edit.key.id).archived == Some(true))
        {
            let planned = self.plan_venue();
            self.report(planned);
        }
        let regroups = !self.store.group_holders.is_empty()
            && instruments.iter().any(|edit| edit.changes(&["groups"]));
        for edit in instruments {
            self.plan_edit(edit);
            if !regroups {
                self.end_step();
            }
        }
        if regroups {
            self.refresh_group_holders();
            self.end_step();
        }
        // New customers come by the million, so they share a step and its note.
        let is_new_customer = |edit: &Edit| {
            edit.before.is_none() && matches!(edit.key.kind, Kind::Account | Kind::ApiKey)
        };
        let groups = rest.chunk_by(|a, b| is_new_customer(a) && is_new_customer(b));
        for group in groups.flat_map(|group| group.chunks(Note::PACKED_MAX)) {
            group.iter().for_each(|edit| self.plan_edit(edit));
            self.end_step();
        }
    }

    fn plan_edit(&mut self, edit: &Edit) {
        self.report(self.check_partitions(edit));
        let planned = match edit.key.kind {
            Kind::Instrument => self.plan_instrument(edit),
            Kind::Asset => self.plan_asset(edit),
            Kind::Firm => self.plan_firm(edit),
            Kind::Account => self.plan_account(edit),
            Kind::Session => self.plan_session(edit),
            Kind::Fees => self.plan_fees(edit),
            Kind::Schedule => self.plan_schedule(),
            Kind::ApiKey => self.plan_api_key(edit),
            Kind::AdminKey => self.plan_admin_key(edit),
            Kind::Venue | Kind::Limits | Kind::Hours => unreachable!("they are planned together"),
        };
        self.report(planned);
        self.store_edit(edit);
    }

    fn store_edit(&mut self, edit: &Edit) {
        let Edit { key, before, after, .. } = edit;
        let effects = std::mem::take(&mut self.effects);
        let change = if self.is_dry_run && self.place.is_some() && before.is_none() {
            // It is only counted.
            Change { key: key.clone(), before: None, after: Fields::new(), effects }
        } else {
            Change { effects, ..Change::between(key, before.as_ref(), after) }
        };
        if !self.is_dry_run {
            // The deposits of an import are paid, and are in the audit trail.
            let none = Fields::new().into();
            let kept = before.as_ref().and_then(|before| before.get("deposit")).unwrap_or(&none);
            let deposit =
                (self.origin == Origin::Import && key.kind == Kind::Account).then_some(kept);
            self.step.put(key.in_catalog().as_bytes(), &stored(key, after, deposit));
            let is_copied = self.origin != Origin::Copy && self.store.names.partitions.is_some();
            if is_copied && let Some(reopening) = Reopening::of(edit, self.store, self.now) {
                self.step.put(&reopening.catalog_key(), &document(&reopening));
            }
        }
        self.plan.changes.push(change);
        let hmac_key = after.get("hmac_key").and_then(|key| key.as_str());
        self.plan.seals |=
            edit.changes(&["hmac_key"]) && hmac_key.is_some_and(|key| key.starts_with(SEALED));
    }

    fn end_step(&mut self) {
        if !self.is_dry_run {
            for changes in self.plan.changes[self.noted..].chunks(Note::PACKED_MAX) {
                match changes {
                    [only] => self.step.note(&document(&Note::Change(only.clone()))),
                    several => self.step.note(&Note::pack(several)),
                }
            }
        }
        if let Some(place) = &mut self.place {
            self.plan.changes.drain(..).for_each(|change| place.count(change));
        }
        self.noted = self.plan.changes.len();
        self.plan.steps.push(std::mem::take(&mut self.step));
    }

    fn report(&mut self, checked: Checked) {
        if let Err(ConfigError { key, problem, fix, .. }) = checked {
            self.plan.problems.push(Problem { key, problem, fix });
        }
    }

    /// Adds a command to the step, if the engine would accept it.
    fn try_push<M: Message>(&mut self, command: &M) -> Result<(), ReferenceDataError> {
        let slot = self.step.push(command);
        self.validator.check(slot)?;
        let cancelled = self.engine.orders_cancelled_by(slot);
        if cancelled != 0 {
            self.effects.push(format!("cancels {cancelled} open orders"));
            self.plan.affected += cancelled;
            if self.origin == Origin::File {
                let warning = format!("a change of the file cancels {cancelled} open orders");
                self.plan.warnings.push(warning + "; see `portcullis operate audit`");
            }
        }
        Ok(())
    }

    fn push<M: Message>(&mut self, command: &M) -> Checked {
        self.try_push(command).map_err(|error| self.settings.rejection_error(&error))
    }

    fn push_all<M: Message>(&mut self, commands: &[M]) -> Checked {
        commands.iter().try_for_each(|command| self.push(command))
    }

    fn push_status(
        &mut self,
        kind: EntityKind,
        firm: u32,
        name: &str,
        status: EntityStatus,
    ) -> Checked {
        let name = fill_text(name.as_bytes()).expect("the name was checked");
        self.push(&j::StatusSet {
            name,
            firm: firm.into(),
            kind: kind.into(),
            status: status.into(),
            ..Message::ZERO
        })
    }

    /// Cancels the orders of an entity that is being closed.
    fn push_cancel(
        &mut self,
        edit: &Edit,
        scope: MassActionScope,
        filter: j::MassAction,
    ) -> Checked {
        if status_of(&edit.after) != Status::Closed || edit.keeps_orders {
            return Ok(());
        }
        self.push(&j::MassAction {
            scope: scope.into(),
            action: MassActionType::Cancel.into(),
            ..filter
        })
    }

    /// The status of an entity; `None`: it does not exist.
    fn status(&self, key: &Key) -> Option<Status> {
        if let Some(status) = self.statuses.borrow().get(key) {
            return *status;
        }
        let edited = self.edits.get(key).map(|edit| status_of(&edit.after));
        let status = edited.or_else(|| Some(status_of(&self.store.get(key)?)));
        if matches!(key.kind, Kind::Firm | Kind::Asset) {
            self.statuses.borrow_mut().insert(key.clone(), status);
        }
        status
    }

    fn error(&self, key: &Key, problem: impl Into<String>, fix: &str) -> Checked {
        Err(self.settings.error(key.to_string(), problem, fix))
    }
}
