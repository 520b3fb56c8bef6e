//! A venue in memory: the planner's steps go straight to an engine.

use crate::steps::{Path, RENAMED, Step, required};
use admin::command::Command;
use admin::entity::fields_of;
use admin::reference::Role;
use admin::request::Operation;
use admin::words::{parse_market_command, parse_operation};
use admin::{Fields, Key, Kind};
use config::Config;
use config::planning::draft::Draft;
use config::planning::export::Export;
use config::planning::file::{HostFile, host_part};
use config::planning::plan::Plan;
use config::planning::store::{Store, document};
use engine::log::RULES_VERSION;
use engine::log::admin_request::{Change, encode};
use engine::{Commands, Engine, Event, Limits};
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{AdminResult, CommandHead};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use service::controls;
use std::collections::BTreeMap;

pub(crate) const HOUR_NS: u64 = 3600 * 1_000_000_000;

/// Half past noon.
pub(crate) const START_NS: u64 = (20_000 * 24 + 12) * HOUR_NS + HOUR_NS / 2;

/// Faults that administration has had.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// A kill or a halt of all has no effect.
    IgnoredRestriction,
    /// An import pays a first deposit again.
    RepeatedDeposit,
    /// A suspension validates all fields again.
    RevalidatedFields,
    /// The export leaves `shared` to the defaults.
    ExportedDefaults,
}

pub(crate) struct Venue {
    pub(crate) engine: Engine,
    pub(crate) store: Store,
    /// Why the last plan was rejected.
    pub(crate) problems: String,
    host: Config,
    file: BTreeMap<Key, Fields>,
    now: u64,
    fault: Option<Fault>,
}

impl Venue {
    pub(crate) fn new(fault: Option<Fault>) -> Self {
        let mut host = host_part(&Config::demo());
        (host.limits.orders_max, host.limits.pages_max, host.limits.trades_kept) = (64, 64, 16);
        (host.limits.sessions_max, host.limits.accounts_max, host.limits.assets_max) = (8, 16, 8);
        host.limits.instruments_max = 4; // The model has three, and `listing.rs` one.
        let settings =
            [(Kind::Venue, fields_of(&host.venue)), (Kind::Limits, fields_of(&host.limits))];
        let mut venue = Self {
            engine: Engine::new(limits(&host)),
            store: Store::default(),
            problems: String::new(),
            file: settings.into_iter().map(|(kind, it)| (Key::new(kind, ""), it)).collect(),
            host,
            now: START_NS,
            fault,
        };
        venue.send(&j::RulesBegin { rules: u32::from(RULES_VERSION).into(), ..Message::ZERO });
        assert_eq!(venue.merge(venue.file.clone()), Ok(AdminResult::Done));
        venue
    }

    /// # Errors
    /// The engine has rejected what the planner accepted.
    pub(crate) fn execute(&mut self, step: &Step) -> Result<AdminResult, String> {
        match step {
            Step::Edit(path, key, fields) => return self.edit(*path, key, fields),
            Step::Words(line) => {
                return Ok(match line.split_once(' ') {
                    Some((verb @ ("approve" | "reject"), key)) => {
                        let oldest =
                            self.engine.admin().pending_approvals().keys().next().unwrap_or(&0);
                        self.command_line(&format!("{verb} {oldest}"), &format!("key:{key}"))
                    }
                    _ => self.command_line(line, "key:first"),
                });
            }
            Step::Unlist(key) => {
                let mut file = self.file.clone();
                return file.remove(key).map_or(Ok(AdminResult::NotFound), |_| self.merge(file));
            }
            Step::Wait(hours) => {
                for _ in 0..*hours {
                    self.now += HOUR_NS;
                    self.send(&j::Tick::ZERO);
                    if self.engine.admin().next_approval_expiry() <= self.now {
                        let mut step = Change::default();
                        step.push(&j::ApprovalsExpire::ZERO);
                        self.log("venue", vec![step]);
                    }
                }
            }
            Step::RenameAsset => {
                let [old, new] = if self.store.has(&Key::new(Kind::Asset, RENAMED[1])) {
                    [1, 0]
                } else {
                    [0, 1]
                };
                return self.command(&format!("set asset {} name={}", RENAMED[old], RENAMED[new]));
            }
            Step::Listing(_) => unreachable!("`listing.rs` executes it"),
            Step::Restart => {
                let mut snapshot = Vec::new();
                self.engine.save(&mut |piece| snapshot.extend(piece));
                let restored = Engine::restore(*self.engine.limits(), &snapshot);
                (self.engine, self.store) =
                    (restored.map_err(|it| it.to_string())?, Store::default());
                self.store.update(&self.engine);
            }
        }
        Ok(AdminResult::Done)
    }

    fn edit(&mut self, path: Path, key: &Key, fields: &Fields) -> Result<AdminResult, String> {
        let whole = |mut base: Fields| {
            base.extend(fields.clone());
            base
        };
        let table = whole(required(key));
        let value = key.kind.list_field().map_or(json!(table), |field| table[field].clone());
        let tables = Fields::from_iter([(key.kind.table().into(), value)]);
        let mut draft = Draft::default();
        match path {
            Path::File => {
                let mut file = self.file.clone();
                let earlier = file.remove(key).unwrap_or_else(|| required(key));
                file.insert(key.clone(), key.kind.normalize(&whole(earlier)).unwrap());
                return self.merge(file);
            }
            Path::Command => {
                // Only tables may have a former name.
                let (key, fields, table) =
                    self.with_current_name(&(key.clone(), fields.clone(), table));
                match self.store.has(&key) {
                    true => draft.set(&self.store, &key, &fields),
                    false => draft.create(&self.store, key.kind, &table),
                }
            }
            Path::Apply => return self.apply(&tables),
            Path::Import => draft.import(&self.store, &self.engine, &tables),
        }
        // Earlier releases let a plan end under its accounts, and a copy is not checked either.
        if key.kind == Kind::Fees && matches!(path, Path::Import) {
            draft.origin = config::planning::draft::Origin::Copy;
        }
        if self.fault == Some(Fault::RevalidatedFields) {
            let before = draft.edits.iter_mut().filter_map(|edit| edit.before.as_mut());
            before.for_each(|before| drop(before.remove("fee_plan")));
        }
        let result = self.change(draft);
        let has_paid = result == Ok(AdminResult::Done) && fields.contains_key("deposit");
        if self.fault == Some(Fault::RepeatedDeposit) && has_paid {
            self.send(&j::Transfer {
                account: fill_text(&key.id.as_bytes()[2..]).unwrap(),
                firm: key.id[..1].parse::<u32>().unwrap().into(),
                asset: fill_text(b"USD").unwrap(),
                wide_amount: sbe_schemas::Amount::ONE.wide(),
                ..Message::ZERO
            });
        }
        result
    }

    fn with_current_name<T: Serialize + DeserializeOwned>(&self, value: &T) -> T {
        let is_renamed = self.store.has(&Key::new(Kind::Asset, RENAMED[1]));
        let text = json!(value).to_string().replace(RENAMED[0], RENAMED[usize::from(is_renamed)]);
        serde_json::from_str(&text).unwrap()
    }

    /// A line that creates or changes an entity.
    pub(crate) fn command(&mut self, line: &str) -> Result<AdminResult, String> {
        let mut draft = Draft::default();
        match parse_operation(&Vec::from_iter(line.split(' '))).unwrap() {
            Operation::Command(Command::Create(kind, it)) => draft.create(&self.store, kind, &it),
            Operation::Command(Command::Set(key, it)) => draft.set(&self.store, &key, &it),
            _ => unreachable!("{line}"),
        }
        self.change(draft)
    }

    /// Creates an entity by an import, or else by a command.
    pub(crate) fn create(
        &mut self,
        kind: Kind,
        fields: &Fields,
        is_import: bool,
    ) -> Result<AdminResult, String> {
        let mut draft = Draft::default();
        if is_import {
            let tables = Fields::from_iter([(kind.table().into(), json!([fields]))]);
            draft.import(&self.store, &self.engine, &tables);
        } else {
            draft.create(&self.store, kind, fields);
        }
        self.change(draft)
    }

    pub(crate) fn restart_with(&mut self, file: &HostFile) -> Result<AdminResult, String> {
        self.execute(&Step::Restart)?;
        self.change(file.merge(&self.store))
    }

    pub(crate) fn apply(&mut self, tables: &Fields) -> Result<AdminResult, String> {
        let mut draft = Draft::default();
        draft.apply(&self.store, tables, |_, _, _| false);
        self.change(draft)
    }

    pub(crate) fn export(&self) -> Fields {
        let export = Export::of(&self.store, &self.engine, true);
        let mut tables = export.tables(0..export.count());
        if self.fault == Some(Fault::ExportedDefaults) {
            for account in tables["account"].as_array_mut().unwrap() {
                account.as_object_mut().unwrap().remove("shared");
            }
        }
        tables
    }

    /// An operator takes back an edit of the file that is rejected.
    fn merge(&mut self, file: BTreeMap<Key, Fields>) -> Result<AdminResult, String> {
        let tables = file.iter().map(|(key, fields)| (key.clone(), document(fields)));
        let result = self.change(
            HostFile::new(tables.collect(), config::StatedKeys::default()).merge(&self.store),
        )?;
        if result == AdminResult::Done {
            self.file = file;
        }
        Ok(result)
    }

    fn change(&mut self, mut draft: Draft) -> Result<AdminResult, String> {
        draft.rules = Some(self.engine.active_rules());
        let plan = Plan::new(draft, &self.store, &self.engine, &self.host);
        self.problems = plan.problems.iter().map(ToString::to_string).collect();
        if !plan.problems.is_empty() {
            return Ok(AdminResult::Invalid);
        }
        match self.log("key:first", plan.steps) {
            AdminResult::Done => Ok(AdminResult::Done),
            result => Err(format!("the dry run passes, and the engine stops with {result:?}")),
        }
    }

    fn command_line(&mut self, line: &str, author: &str) -> AdminResult {
        let line = &self.with_current_name(&line.to_owned());
        let is_for_all = ["kill everyone", "phase * halted"].contains(&line.as_str());
        if self.fault == Some(Fault::IgnoredRestriction) && is_for_all {
            return AdminResult::Done;
        }
        let command = parse(line);
        let step = if is_control(&command) {
            let Self { store, engine, host, .. } = &*self;
            let planned =
                controls::plan(&command, author, Role::Administrator, store, engine, host);
            if planned.as_ref().is_ok_and(|planned| planned.edit.is_some()) {
                let plan = Plan::new(planned.unwrap().into_draft(store), store, engine, host);
                assert_eq!(plan.problems, []);
                return self.log(author, plan.steps);
            }
            planned.map(|planned| planned.step).map_err(|(result, _)| result)
        } else {
            service::actions::encode(&command, &self.store.names).map_err(|_| AdminResult::NotFound)
        };
        step.map_or_else(|result| result, |step| self.log(author, vec![step]))
    }

    fn log(&mut self, author: &str, mut steps: Vec<Change>) -> AdminResult {
        let request = j::AdminRequest {
            request_id: fill_text(self.engine.seq().to_string().as_bytes()).unwrap(),
            author: fill_text(author.as_bytes()).unwrap(),
            ..Message::ZERO
        };
        steps.insert(0, Change::rejection(AdminResult::Done));
        let head = CommandHead::for_admin_ticket(1);
        let events = self.send_slots(&encode(head, Some(&request), &steps).concat());
        let finished = events.iter().find_map(|event| event.get::<j::AdminFinished>());
        finished.unwrap().result.known().unwrap()
    }

    pub(crate) fn send<M: Message>(&mut self, command: &M) {
        self.send_slots(Change::default().push(command));
    }

    fn send_slots(&mut self, slots: &[u8]) -> Vec<Event> {
        let mut events = Vec::new();
        for slot in Commands::new(slots) {
            let seq = self.engine.seq() + 1;
            self.engine.begin_batch(seq, self.now);
            assert_eq!(self.engine.step(&mut events), engine::Step::Done);
            assert_eq!(self.engine.apply(seq, slot, &mut events), engine::Step::Done);
            self.engine.end_batch(1, &mut events);
        }
        self.store.update(&self.engine);
        events
    }
}

fn limits(host: &Config) -> Limits {
    Limits { finished_kept: 16, parked_max: 16, ..host.engine_limits(1) }
}

fn parse(line: &str) -> Command {
    match parse_operation(&Vec::from_iter(line.split(' '))).unwrap() {
        Operation::Command(command) => command,
        _ => parse_market_command(line).unwrap(),
    }
}

fn is_control(command: &Command) -> bool {
    use Command::{Approve, CancelOrder, Reject, Reopen, Resume, Reverse, Uncross};
    matches!(
        command,
        CancelOrder(_) | Uncross(_) | Reopen(_) | Resume(_) | Reverse(_) | Approve(_) | Reject(_)
    )
}
