//! The commands that wait for an approval, and how earlier ones have ended.
//!
//! Next: `rules/admin/approvals.rs`.

use super::requests::RETENTION_NS;
use crate::log::command::append_slot;
use crate::snapshot::{Reader, SnapshotError, Writer};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, CommandHead};
use sbe_schemas::units::NS_PER_HOUR;
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// How long a command waits, unless the venue sets another time.
pub const APPROVAL_HOURS_DEFAULT: u32 = 7 * 24;
/// Its request is kept for 30 days, and a retry must find it.
pub const APPROVAL_HOURS_MAX: u32 = 30 * 24;

/// Old decisions that each new one evicts.
const EVICTIONS_MAX: usize = 4;

/// A command that can need an approval.
#[derive(Clone, Copy, Debug)]
pub enum Approvable {
    /// A ledger entry.
    Post(j::LedgerPost),
    /// The reversal of one.
    Reverse(j::LedgerReverse),
    /// A first deposit, or a deposit or withdrawal without a reference.
    Transfer(j::Transfer),
    /// A transfer to another partition.
    Send(j::PartitionTransfer),
    /// A trade bust.
    Bust(j::TradeBust),
    /// A looser control.
    Loosen(j::ControlLoosen),
}

impl Approvable {
    /// `None`: the command in this slot never needs one.
    pub fn read(slot: &[u8]) -> Option<Self> {
        let post = j::LedgerPost::read(slot).map(Self::Post);
        post.or_else(|_| j::LedgerReverse::read(slot).map(Self::Reverse))
            .or_else(|_| j::Transfer::read(slot).map(Self::Transfer))
            .or_else(|_| j::PartitionTransfer::read(slot).map(Self::Send))
            .or_else(|_| j::TradeBust::read(slot).map(Self::Bust))
            .or_else(|_| j::ControlLoosen::read(slot).map(Self::Loosen))
            .ok()
    }

    /// Without its head, so that a repeat has the same bytes.
    pub fn slot(&self) -> Vec<u8> {
        let head = CommandHead::ZERO;
        let mut slot = Vec::new();
        match *self {
            Self::Post(m) => append_slot(&j::LedgerPost { head, ..m }, &mut slot),
            Self::Reverse(m) => append_slot(&j::LedgerReverse { head, ..m }, &mut slot),
            Self::Transfer(m) => append_slot(&j::Transfer { head, ..m }, &mut slot),
            Self::Send(m) => append_slot(&j::PartitionTransfer { head, ..m }, &mut slot),
            Self::Bust(m) => append_slot(&j::TradeBust { head, ..m }, &mut slot),
            Self::Loosen(m) => append_slot(&j::ControlLoosen { head, ..m }, &mut slot),
        }
        slot
    }

    /// Two equal deposits without a reference are two payments.
    fn happens_once(&self) -> bool {
        !matches!(self, Self::Transfer(m) if m.initial != Boolean::True.into())
    }
}

/// A command that waits for an approval. Its sequence is its id.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Pending {
    /// The command.
    pub command: Approvable,
    /// When it was logged.
    pub time: u64,
    /// The id of its request.
    pub request_id: Box<[u8]>,
    /// Who sent it.
    pub author: Box<[u8]>,
    /// When it can no longer be approved; `u64::MAX` before rules 16.
    pub expires: u64,
}

/// How a command has stopped waiting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// A second key has executed it.
    Approved,
    /// A key has discarded it.
    Rejected,
    /// Nobody has decided in time.
    Expired,
    /// Another request has executed the same command, which no longer needed an approval.
    Superseded,
}

impl Ending {
    pub(crate) const ALL: [Self; 4] =
        [Self::Approved, Self::Rejected, Self::Expired, Self::Superseded];

    /// Its name in tables and in the audit trail.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Approved => "approved",
            Self::Rejected => "rejected",
            Self::Expired => "expired",
            Self::Superseded => "superseded",
        }
    }
}

/// The end of a command's wait.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Decision {
    /// How it has ended.
    pub ending: Ending,
    /// Of the request that has ended it.
    pub author: Box<[u8]>,
    /// The sequence of that request.
    pub seq: u64,
    /// When it was logged.
    pub time: u64,
}

pub(crate) struct Approvals {
    pub(crate) pending: BTreeMap<u64, Pending>,
    /// Ids by slot, of the pending commands that happen at most once.
    ids: BTreeMap<Vec<u8>, u64>,
    /// Expiry time and id of the pending commands.
    by_expiry: BTreeSet<(u64, u64)>,
    /// The sequence of the last request that approved a command, and that command's id.
    pub(crate) granted: (u64, u64),
    /// By id, for at least 30 days after the decision. Empty before rules 16.
    pub(crate) decided: BTreeMap<u64, (Pending, Decision)>,
    /// Their ids, oldest decision first.
    history: VecDeque<u64>,
    pub(crate) hours: u32,
}

impl Default for Approvals {
    fn default() -> Self {
        let (pending, ids, by_expiry, granted, decided, history) = Default::default();
        Self { pending, ids, by_expiry, granted, decided, history, hours: APPROVAL_HOURS_DEFAULT }
    }
}

impl Approvals {
    /// The id under which the same command waits already.
    pub(crate) fn find(&self, command: &Approvable) -> Option<u64> {
        if self.ids.is_empty() { None } else { self.ids.get(&command.slot()).copied() }
    }

    /// Expiry time and id of the command that expires first.
    pub(crate) fn next_expiry(&self) -> Option<(u64, u64)> {
        self.by_expiry.first().copied()
    }

    /// The expiry time of a command that begins to wait now.
    pub(crate) fn deadline(&self, now: u64) -> u64 {
        now + u64::from(self.hours) * NS_PER_HOUR
    }

    /// The commands of earlier rules get their whole time from now on.
    pub(crate) fn begin_expiry(&mut self, now: u64) {
        let expires = self.deadline(now);
        self.pending.values_mut().for_each(|pending| pending.expires = expires);
        self.by_expiry = self.pending.keys().map(|id| (expires, *id)).collect();
    }

    pub(crate) fn add(&mut self, id: u64, pending: Pending) {
        if pending.command.happens_once() {
            self.ids.insert(pending.command.slot(), id);
        }
        self.by_expiry.insert((pending.expires, id));
        self.pending.insert(id, pending);
    }

    /// Ends a wait. `decision` is `None` under rules without a history.
    pub(crate) fn end(&mut self, id: u64, decision: Option<Decision>) {
        let pending = self.pending.remove(&id).expect("only a pending command ends");
        self.ids.remove(&pending.command.slot());
        self.by_expiry.remove(&(pending.expires, id));
        let Some(decision) = decision else { return };
        for _ in 0..EVICTIONS_MAX {
            let is_old = |id: &&u64| decision.time - self.decided[*id].1.time > RETENTION_NS;
            let Some(oldest) = self.history.front().filter(is_old).copied() else { break };
            self.decided.remove(&oldest);
            self.history.pop_front();
        }
        self.history.push_back(id);
        assert!(self.decided.insert(id, (pending, decision)).is_none(), "a command ends once");
    }

    /// `is_tracked`: under rules 16 or later.
    pub(crate) fn save(&self, is_tracked: bool, w: &mut Writer<'_>) {
        let Self { pending, ids: _, by_expiry: _, granted, decided, history, hours } = self;
        w.u64(granted.0);
        w.u64(granted.1);
        w.count(pending.len());
        pending.iter().for_each(|(id, pending)| pending.save(*id, is_tracked, w));
        if !is_tracked {
            return;
        }
        w.u32(*hours);
        w.count(history.len());
        for id in history {
            let (pending, Decision { ending, author, seq, time }) = &decided[id];
            pending.save(*id, true, w);
            w.u8(*ending as u8);
            w.blob(author);
            w.u64(*seq);
            w.u64(*time);
        }
    }

    pub(crate) fn load(is_tracked: bool, r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let mut approvals = Self { granted: (r.u64()?, r.u64()?), ..Self::default() };
        for _ in 0..r.u32()? {
            let (id, pending) = Pending::load(is_tracked, r)?;
            approvals.add(id, pending);
        }
        if !is_tracked {
            return Ok(approvals);
        }
        approvals.hours = r.u32()?;
        for _ in 0..r.u32()? {
            let (id, pending) = Pending::load(true, r)?;
            let ending = Ending::ALL.get(usize::from(r.u8()?)).copied();
            let ending = r.known(ending)?;
            let author = r.blob()?.into();
            let decision = Decision { ending, author, seq: r.u64()?, time: r.u64()? };
            let is_new = approvals.decided.insert(id, (pending, decision)).is_none();
            r.check(is_new && !approvals.pending.contains_key(&id), "an approval has two states")?;
            approvals.history.push_back(id);
        }
        Ok(approvals)
    }
}

impl Pending {
    fn save(&self, id: u64, is_tracked: bool, w: &mut Writer<'_>) {
        let Self { command, time, request_id, author, expires } = self;
        w.u64(id);
        w.blob(&command.slot());
        w.u64(*time);
        w.blob(request_id);
        w.blob(author);
        if is_tracked {
            w.u64(*expires);
        }
    }

    fn load(is_tracked: bool, r: &mut Reader<'_>) -> Result<(u64, Self), SnapshotError> {
        let id = r.u64()?;
        let command = Approvable::read(r.blob()?);
        let command = r.known(command)?;
        let time = r.u64()?;
        let request_id = r.blob()?.into();
        let author = r.blob()?.into();
        let expires = if is_tracked { r.u64()? } else { u64::MAX };
        Ok((id, Self { command, time, request_id, author, expires }))
    }
}
