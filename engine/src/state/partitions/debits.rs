//! The operator's debits that wait for other partitions, and the balances that censuses watch.
//!
//! Since rules 18. Next: `rules/partitions/debits.rs` and `census.rs`.

use super::asks::Supply;
use super::fetches::{Claims, save_claims};
use super::funds::{BalanceKey, sharing_peers};
use super::incarnation::rules_of_link;
use crate::log::command::{COMMAND_BYTES_MAX, COMMAND_HEAD_BYTES};
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::engine::Engine;
use sbe_schemas::header::{Message, text};
use sbe_schemas::journal as j;
use sbe_schemas::types::AdminResult;
use sbe_schemas::units::NS_PER_S;
use std::collections::{BTreeMap, VecDeque};

/// How long a debit waits. Its caller waits for five seconds.
pub(crate) const DEBIT_WAIT_NS: u64 = 3 * NS_PER_S;

#[derive(Default)]
pub(crate) struct Debits {
    /// By admin ticket. The admin service runs at most 64 requests.
    pub(crate) waiting: BTreeMap<u32, Debit>,
    pub(crate) last_census: u64,
    pub(crate) watches: BTreeMap<WatchKey, Watch>,

    // The other fields do not outlive a command.
    /// The tickets that have a turn.
    pub(crate) ready: VecDeque<(u32, Wakening)>,
    /// The sequence of a link's command in which no debit has run yet. Bookings, approvals and
    /// records are keyed by sequence, so a command runs one at most.
    pub(crate) vacant_seq: Option<u64>,
    pub(crate) executed: Option<ExecutedDebit>,
}

pub(crate) struct Debit {
    pub(crate) command: Box<[u8]>,
    /// The first balance that it debits.
    pub(crate) debited: BalanceKey,
    /// The sequence of its command.
    pub(crate) seq: u64,
    pub(crate) due: u64,
    /// The pending command that its request has approved.
    pub(crate) approval: Option<u64>,
    pub(crate) claims: Claims,
    pub(crate) awaits: Awaited,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Awaited {
    /// With this number.
    Census(u64),
    Funds(BalanceKey),
    /// Only its timeout.
    Nothing,
}

/// Why a debit gets a turn.
#[derive(Clone, Copy)]
pub(crate) enum Wakening {
    /// The debts of all partitions that are up have arrived.
    FirstLap,
    /// At some moment, the venue had at most `bound` available. `None`: a partition is missing.
    SecondLap { key: BalanceKey, bound: Option<i128> },
    /// An ask has ended.
    Fetched(Supply),
    /// Its census may be stuck.
    LinkLost,
    /// Its time is over, or its caller's term.
    Expired,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct WatchKey {
    pub(crate) balance: BalanceKey,
    pub(crate) origin: u8,
    pub(crate) census: u64,
}

impl WatchKey {
    pub(crate) const fn first_of(balance: BalanceKey) -> Self {
        Self { balance, origin: 0, census: 0 }
    }
}

/// A balance between the two laps of a census.
pub(crate) struct Watch {
    pub(crate) since: u64,
    /// The most that was available of the booked balance.
    pub(crate) peak: i128,
}

/// A debit that has run in a later command than its own.
pub struct ExecutedDebit {
    pub(crate) seq: u64,
    /// Its own command.
    pub command: Box<[u8]>,
    /// Its result.
    pub result: AdminResult,
    /// The booked balances that it has changed, with the change of their totals. A bust has none,
    /// because it has reports.
    pub changes: Vec<(BalanceKey, i128)>,
}

impl Debits {
    pub(crate) fn first_due(&self) -> u64 {
        self.waiting.values().map(|debit| debit.due).min().unwrap_or(u64::MAX)
    }

    pub(crate) fn watches_account(&self, account: u32) -> bool {
        let first = WatchKey::first_of(BalanceKey { account, asset: 0 });
        self.watches.range(first..).next().is_some_and(|(key, _)| key.balance.account == account)
    }
}

/// Whether the debits of funded accounts fetch their funds by themselves. They do once this
/// partition and its peers have rules 18.
pub fn debits_wait(engine: &Engine) -> bool {
    sharing_peers(engine).next().is_some()
        && sharing_peers(engine).all(|peer| rules_of_link(engine, peer).lets_debits_wait())
}

/// For log consumers: the last command is a debit that has begun to wait.
pub fn has_postponed_debit(engine: &Engine) -> bool {
    engine.partitions.debits.waiting.values().any(|debit| debit.seq == engine.seq)
}

/// For log consumers: the waiting debit that the last command has run.
pub fn executed_debit(engine: &Engine) -> Option<&ExecutedDebit> {
    engine.partitions.debits.executed.as_ref().filter(|debit| debit.seq == engine.seq)
}

/// Whether a ledger entry with this reference waits for its funds.
pub fn awaits_funds(engine: &Engine, reference: &[u8]) -> bool {
    let commands = engine.partitions.debits.waiting.values().map(|debit| &debit.command);
    let mut entries = commands.filter_map(|command| j::LedgerPost::read(command).ok());
    entries.any(|entry| text(&entry.reference) == reference)
}

impl Engine {
    pub(super) fn save_debits(&self, w: &mut Writer<'_>) {
        let debits = &self.partitions.debits;
        w.u64(debits.last_census);
        w.count(debits.waiting.len());
        for (ticket, Debit { command, debited, seq, due, approval, claims, awaits }) in
            &debits.waiting
        {
            w.u32(*ticket);
            w.blob(command);
            debited.save(w);
            w.u64(*seq);
            w.u64(*due);
            w.option(*approval);
            save_claims(w, claims);
            match awaits {
                Awaited::Nothing => w.u8(0),
                Awaited::Census(number) => {
                    w.u8(1);
                    w.u64(*number);
                }
                Awaited::Funds(key) => {
                    w.u8(2);
                    key.save(w);
                }
            }
        }
        w.count(debits.watches.len());
        for (key, watch) in &debits.watches {
            key.balance.save(w);
            w.u8(key.origin);
            w.u64(key.census);
            w.u64(watch.since);
            w.i128(watch.peak);
        }
    }

    pub(super) fn load_debits(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        let mut debits = Debits { last_census: r.u64()?, ..Debits::default() };
        for _ in 0..r.u32()? {
            let ticket = r.u32()?;
            let debit = Debit {
                command: r.blob()?.into(),
                debited: self.load_balance_key(r)?,
                seq: r.u64()?,
                due: r.u64()?,
                approval: r.option()?,
                claims: self.load_claims(r)?,
                awaits: match r.u8()? {
                    0 => Awaited::Nothing,
                    1 => Awaited::Census(r.u64()?),
                    2 => Awaited::Funds(self.load_balance_key(r)?),
                    _ => return Err(r.wrong("a debit that awaits something unknown")),
                },
            };
            let is_command =
                (COMMAND_HEAD_BYTES..=COMMAND_BYTES_MAX).contains(&debit.command.len());
            r.check(is_command && self.admin.requests.open.contains_key(&ticket), "a wrong debit")?;
            debits.waiting.insert(ticket, debit);
        }
        for _ in 0..r.u32()? {
            let key =
                WatchKey { balance: self.load_balance_key(r)?, origin: r.u8()?, census: r.u64()? };
            debits.watches.insert(key, Watch { since: r.u64()?, peak: r.i128()? });
            self.risk.set_watched(key.balance.account, true);
        }
        self.partitions.debits = debits;
        Ok(())
    }
}
