//! The simulated operator. Several roles work at once, each on one operation, which it sends to
//! random hosts until it has a definite response. A retry can overtake the attempt before it.

use super::AdminFault;
use super::files::{
    ASSET, CUSTOMERS, ROTATED, TREASURY, TREASURY_ACCOUNTS, firm_of_version, password,
    password_hash, table,
};
use super::lifecycle::Lifecycle;
use super::model::{Entry, Model, Summary, check_catalogs};
use admin::command::Command;
use admin::request::Paging;
use admin::request::{Operation, Request};
use admin::{Caller, Key, Kind, Outcome, Query, Response};
use config::planning::store::Store;
use engine::Engine;
use engine::log::simulated::Dice;
use sbe_schemas::types::AdminResult;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// Parts of the import.
const PARTS: u32 = 4;
/// Steps for which all hosts get time to follow the log before the last check.
const REST_STEPS: u64 = 250;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Treasury(u8),
    Security,
    Importer,
    Deployer,
    Auditor,
    Lifecycle,
}

const ROLES: [Role; 7] = [
    Role::Treasury(0),
    Role::Treasury(1),
    Role::Security,
    Role::Importer,
    Role::Deployer,
    Role::Lifecycle,
    Role::Auditor,
];

enum Task {
    Book(Entry),
    /// Replaces the password by that of this generation.
    Revoke(u32),
    /// Accounts with their first deposits.
    Import(Vec<(String, i64)>),
    /// Waits until this version of the file is in the log.
    AwaitFile(u32),
    /// Reads an entity that was confirmed before.
    Read(Key),
    ShowBalances,
    Lifecycle(Request),
}

struct Pending {
    role: Role,
    task: Task,
    attempts: u32,
    /// The step of the next attempt.
    due: u64,
}

pub(crate) struct Operator {
    dice: Dice,
    planted: Option<AdminFault>,
    /// Most accounts in a part of the import.
    part_accounts_max: u64,
    now: u64,
    operations: u64,
    pending: BTreeMap<u64, Pending>,
    model: Model,
    lifecycle: Lifecycle,
    /// Passwords before this one are revoked.
    generation: u32,
    parts: u32,
    /// The file that a host loads when it starts, and the last one that was seen in the log.
    file_version: u32,
    merged_version: Option<u32>,
    /// The last read, and its step.
    balances: Option<(Vec<Value>, u64)>,
    pub(crate) summary: Summary,
}

impl Operator {
    pub(crate) fn new(seed: u64, part_accounts_max: u64, planted: Option<AdminFault>) -> Self {
        Self {
            dice: Dice(seed ^ 0xAD31),
            planted,
            part_accounts_max,
            now: 0,
            operations: 0,
            pending: BTreeMap::new(),
            model: Model::default(),
            lifecycle: Lifecycle::default(),
            generation: 0,
            parts: 0,
            file_version: 0,
            merged_version: None,
            balances: None,
            summary: Summary::default(),
        }
    }

    pub(crate) fn planted(&self) -> Option<AdminFault> {
        self.planted
    }

    pub(crate) fn file_version(&self) -> u32 {
        self.file_version
    }

    /// The password that must log on.
    pub(crate) fn generation(&self) -> u32 {
        self.generation
    }

    /// Now and then: a password whose revocation was confirmed, for a logon.
    pub(crate) fn revoked_password(&mut self) -> Option<u32> {
        if self.generation == 0 || !self.dice.hits(30) {
            return None;
        }
        self.summary.revoked_logons_tried += 1;
        Some(if self.dice.hits(700) { self.generation - 1 } else { 0 })
    }

    /// One step. Returns lines for the operator socket, each with the number of its operation.
    /// Unless `is_working`, it only completes what it has begun, and then reads the balances.
    pub(crate) fn turn(&mut self, is_working: bool) -> Vec<(u64, String)> {
        self.now += 1;
        for role in ROLES {
            if self.pending.values().all(|pending| pending.role != role)
                && let Some(task) = self.next_task(role, is_working)
            {
                self.operations += 1;
                self.pending.insert(self.operations, Pending { role, task, attempts: 0, due: 0 });
            }
        }
        let mut lines = Vec::new();
        for (&number, pending) in self.pending.iter_mut().filter(|(_, it)| it.due <= self.now) {
            let is_command =
                matches!(pending.task, Task::Book(_) | Task::Revoke(_) | Task::Import(_));
            self.summary.retries += u64::from(is_command && pending.attempts > 0);
            pending.attempts += 1;
            // Sometimes too impatient for the response.
            let patience = if self.dice.hits(100) { 10 } else { 400 };
            pending.due = self.now + 1 + patience / 2 + self.dice.below(patience);
            lines.push((number, json!(pending.request(number, self.planted)).to_string()));
        }
        if self.planted == Some(AdminFault::MintsMoney) && is_working && self.dice.hits(10) {
            lines.push((0, format!("deposit 1 {ASSET} {TREASURY}/T0")));
        }
        lines
    }

    fn next_task(&mut self, role: Role, is_working: bool) -> Option<Task> {
        let dice = &mut self.dice;
        Some(match role {
            Role::Deployer if self.merged_version != Some(self.file_version) => {
                Task::AwaitFile(self.file_version)
            }
            _ if self.merged_version.is_none() => return None,
            Role::Lifecycle if self.lifecycle.is_within_round() || is_working && dice.hits(2) => {
                Task::Lifecycle(self.lifecycle.request())
            }
            Role::Auditor if !is_working && self.pending.is_empty() && self.balances.is_none() => {
                Task::ShowBalances
            }
            _ if !is_working => return None,
            Role::Treasury(_) if dice.hits(50) => Task::Book(self.random_entry()),
            Role::Security if dice.hits(6) => Task::Revoke(self.generation + 1),
            Role::Importer if self.parts < PARTS && dice.hits(4) => {
                self.parts += 1;
                let count = 1 + dice.below(self.part_accounts_max);
                let account = |n| (format!("P{}N{n}", self.parts), 1 + dice.below(1000) as i64);
                Task::Import((0..count).map(account).collect())
            }
            Role::Deployer if self.file_version < 2 && dice.hits(2) => {
                self.file_version += 1;
                Task::AwaitFile(self.file_version)
            }
            Role::Auditor if dice.hits(30) => Task::Read(self.model.entities.last()?.clone()),
            _ => return None,
        })
    }

    fn random_entry(&mut self) -> Entry {
        let (dice, count) = (&mut self.dice, TREASURY_ACCOUNTS as u64);
        let (first, kind) = (dice.below(count), dice.below(4));
        let account = |n: u64| format!("{TREASURY}/T{}", n % count);
        Entry {
            reference: format!("entry-{}", self.operations),
            amount: 1 + dice.below(1000) as i64,
            from: (kind > 0).then(|| account(first)),
            to: (kind != 1).then(|| account(first + 1)),
        }
    }

    /// # Errors
    /// No correct venue gives this response.
    pub(crate) fn on_reply(&mut self, number: u64, json: Value) -> Result<(), String> {
        let Some(pending) = self.pending.get_mut(&number) else { return Ok(()) };
        let response: Response = table(json);
        let is_early = matches!(pending.task, Task::AwaitFile(_))
            && response.logged_result() == Some(AdminResult::NotFound);
        if is_early || matches!(response.outcome, Outcome::Unavailable | Outcome::Unknown) {
            pending.due = self.now + 20 + self.dice.below(60);
            return Ok(());
        }
        self.summary.repeated += u64::from(response.repeated);
        match (self.pending.remove(&number).expect("it was found").task, response.ok) {
            (Task::Book(entry), is_booked)
                if is_booked
                    || response.logged_result() == Some(AdminResult::InsufficientBalance) =>
            {
                self.model.decide(&entry, is_booked);
                self.summary.entries_booked += u64::from(is_booked);
                self.summary.entries_rejected += u64::from(!is_booked);
            }
            (Task::Revoke(generation), true) => {
                self.generation = generation;
                self.summary.revocations += 1;
            }
            (Task::Import(accounts), true) => {
                for (name, deposit) in accounts {
                    let account = format!("{CUSTOMERS}/{name}");
                    self.model.credit(&account, deposit);
                    self.model.entities.push(Key::new(Kind::Account, account));
                    self.summary.accounts_imported += 1;
                }
            }
            (Task::AwaitFile(version), true) => {
                self.merged_version = Some(version);
                self.model.entities.push(mark_of(version));
                self.summary.files_merged += u64::from(version > 0);
            }
            (Task::Lifecycle(_), _) => {
                self.lifecycle.on_response(&response)?;
                self.summary.lifecycle_rounds = self.lifecycle.rounds() as u64;
            }
            (Task::Read(_), true) => {}
            (Task::Read(key), false) => {
                return Err(format!("a confirmed change is lost: a later read lacks {key}"));
            }
            (Task::ShowBalances, true) => {
                let mut data = response.data.expect("a query has data");
                assert_eq!(data["more"], false, "one page has all balances");
                self.balances = Some((table(data["rows"].take()), self.now));
            }
            _ => return Err(format!("operation {number} is rejected: {:?}", response.error)),
        }
        Ok(())
    }

    /// Every operation has its result, and the hosts have had time to follow.
    pub(crate) fn is_done(&self) -> bool {
        self.balances.as_ref().is_some_and(|(_, step)| self.now > step + REST_STEPS)
    }

    /// For the error of a run that does not come to rest.
    pub(crate) fn describe(&self) -> String {
        let line = |(number, it): (&u64, &Pending)| json!(it.request(*number, None)).to_string();
        self.pending.iter().map(line).collect::<Vec<_>>().join("\n")
    }

    /// The last checks, once it [is done](Self::is_done).
    pub(crate) fn check<'a>(
        &self,
        engine: &Engine,
        stores: impl Iterator<Item = &'a Store>,
    ) -> Result<(), String> {
        self.model.check(&self.balances.as_ref().expect("it is done").0, engine)?;
        self.lifecycle.check(engine)?;
        check_catalogs(stores, engine)
    }
}

/// An entity that this version of the file adds.
fn mark_of(version: u32) -> Key {
    Key::new(Kind::Firm, if version == 0 { CUSTOMERS } else { firm_of_version(version) })
}

impl Pending {
    fn request(&self, number: u64, planted: Option<AdminFault>) -> Request {
        let mut id = format!("operation-{number}");
        let operation = match &self.task {
            Task::Book(Entry { reference, amount, from, to }) => {
                let kind = match (from, to) {
                    (None, _) => "deposit",
                    (_, None) => "withdrawal",
                    _ => "transfer",
                };
                let forgets = planted == Some(AdminFault::RetriesAreNew) && kind == "transfer";
                let attempt = format!("-{}", self.attempts);
                let reference =
                    reference.clone() + if forgets && self.attempts > 1 { &attempt } else { "" };
                // A deposit is never rejected, so its reference alone makes a retry safe.
                if forgets || kind == "deposit" && number.is_multiple_of(2) {
                    id += &attempt;
                }
                Operation::Command(Command::Ledger(table(json!({
                    "reference": reference,
                    "kind": kind,
                    "asset": ASSET,
                    "amount": amount.to_string(),
                    "from": from,
                    "to": to,
                }))))
            }
            Task::Revoke(generation) => {
                let fields = table(json!({"password_hash": password_hash(&password(*generation))}));
                Operation::Command(Command::Set(Key::new(Kind::Session, ROTATED), fields))
            }
            Task::Import(accounts) => {
                let row = |(name, deposit): &(String, i64)| json!({"firm": CUSTOMERS, "name": name, "deposit": {ASSET: deposit.to_string()}});
                let rows: Vec<Value> = accounts.iter().map(row).collect();
                Operation::Command(Command::Import(table(json!({"account": rows}))))
            }
            Task::Lifecycle(request) => return request.clone(),
            Task::AwaitFile(version) => Operation::Query(Query::Get(mark_of(*version))),
            Task::Read(key) => Operation::Query(Query::Get(key.clone())),
            Task::ShowBalances => {
                let paging = Paging { after: None, limit: Some(1000) };
                Operation::Query(Query::Show("balances".into(), paging))
            }
        };
        let mut request = Request::new(Some(id), Caller::Local("operator".into()), operation);
        request.dry_run =
            planted == Some(AdminFault::ConfirmsUnlogged) && matches!(self.task, Task::Import(_));
        request
    }
}
