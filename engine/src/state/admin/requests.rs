//! Recent admin requests: their results make retries safe, and their notes are the audit trail.

use crate::snapshot::{Reader, SnapshotError, Writer};
use sbe_schemas::types::{AdminResult, AdminResultCode};
use sbe_schemas::units::NS_PER_DAY;
use std::collections::BTreeMap;
use std::ops::Bound::{Excluded, Unbounded};
use std::sync::Arc;

/// A request is kept for at least this long. Replays depend on this value.
pub const RETENTION_NS: u64 = 30 * NS_PER_DAY;

/// Expired requests that each new one evicts.
const EVICTIONS_MAX: usize = 4;

/// An admin request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Request {
    /// Sequence of its `AdminRequest`.
    pub seq: u64,
    /// Time of that command.
    pub time: u64,
    /// The caller's request id.
    pub id: Arc<[u8]>,
    /// Who sent it.
    pub author: Box<[u8]>,
    /// Digest of its content.
    pub digest: u64,
    /// `InProgress` until its last step has finished.
    pub result: AdminResult,
    /// Orders that it cancelled.
    pub affected: u32,
    /// Audit notes, which the engine does not interpret.
    pub notes: Vec<Arc<[u8]>>,
    /// Values of the trading state that it changed, before and after.
    pub observed: Vec<(Observed, [i128; 2])>,
}

/// A value that only the engine knows at the moment of a change. Amounts and prices are in 10^-8.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Observed {
    /// Balance of the debited account.
    FromBalance,
    /// Balance of the credited account.
    ToBalance,
    /// Amount of a hold.
    Held,
    /// Collected fees.
    Fees,
    /// Code of an instrument's phase.
    Phase,
    /// An instrument's reference price.
    ReferencePrice,
    /// Next sequence number expected from a client.
    NextIn,
    /// Next sequence number sent to a client.
    NextOut,
    /// Position of an account.
    Position,
}

impl Observed {
    const ALL: [Self; 9] = [
        Self::FromBalance,
        Self::ToBalance,
        Self::Held,
        Self::Fees,
        Self::Phase,
        Self::ReferencePrice,
        Self::NextIn,
        Self::NextOut,
        Self::Position,
    ];
}

/// A request with unfinished steps.
pub(crate) struct Open {
    /// Sequence of its [`Request`]; 0: it is a duplicate.
    pub(crate) seq: u64,
    pub(crate) steps_left: u32,
    /// The first result other than `Done`. The steps after it are skipped.
    pub(crate) result: AdminResult,
    /// `AdminData` since the last `AdminCommit`.
    pub(crate) data: Vec<u8>,
}

/// The requests of the retention period.
#[derive(Default)]
pub struct Requests {
    pub(crate) by_seq: BTreeMap<u64, Request>,
    /// The latest request with each id. Only an interrupted request shares its id with a later one.
    by_id: BTreeMap<Arc<[u8]>, u64>,
    /// By the admin ticket of their commands.
    pub(crate) open: BTreeMap<u32, Open>,
}

impl Requests {
    /// The request that began at this sequence.
    pub fn at(&self, seq: u64) -> Option<&Request> {
        self.by_seq.get(&seq)
    }

    /// The request with this id, without padding.
    pub fn find(&self, id: &[u8]) -> Option<&Request> {
        self.at(*self.by_id.get(id)?)
    }

    /// The requests that began after this sequence, oldest first.
    pub fn after(&self, seq: u64) -> impl DoubleEndedIterator<Item = &Request> {
        self.by_seq.range((Excluded(seq), Unbounded)).map(|(_, request)| request)
    }

    pub(crate) fn insert(&mut self, request: Request) {
        self.by_id.insert(Arc::clone(&request.id), request.seq);
        self.by_seq.insert(request.seq, request);
    }

    pub(crate) fn evict_expired(&mut self, now: u64) {
        for _ in 0..EVICTIONS_MAX {
            let Some(oldest) = self.by_seq.first_entry() else { return };
            if now - oldest.get().time <= RETENTION_NS
                || oldest.get().result == AdminResult::InProgress
            {
                return;
            }
            let Request { id, seq, .. } = oldest.remove();
            if self.by_id.get(&id) == Some(&seq) {
                self.by_id.remove(&id);
            }
        }
    }

    pub(super) fn save(&self, w: &mut Writer<'_>) {
        w.count(self.by_seq.len());
        self.by_seq.values().for_each(|request| request.save(w));
        w.count(self.open.len());
        for (ticket, Open { seq, steps_left, result, data }) in &self.open {
            w.u32(*ticket);
            w.u64(*seq);
            w.u32(*steps_left);
            w.u8(result.code());
            w.blob(data);
        }
    }

    pub(super) fn load(&mut self, r: &mut Reader<'_>) -> Result<(), SnapshotError> {
        for _ in 0..r.u32()? {
            self.insert(Request::load(r)?);
        }
        for _ in 0..r.u32()? {
            let ticket = r.u32()?;
            let seq = r.u64()?;
            let steps_left = r.u32()?;
            self.open.insert(
                ticket,
                Open { seq, steps_left, result: load_result(r)?, data: r.blob()?.into() },
            );
        }
        Ok(())
    }
}

impl Request {
    fn save(&self, w: &mut Writer<'_>) {
        let Self { seq, time, id, author, digest, result, affected, notes, observed } = self;
        w.u64(*seq);
        w.u64(*time);
        w.blob(id);
        w.blob(author);
        w.u64(*digest);
        w.u8(result.code());
        w.u32(*affected);
        w.count(notes.len());
        notes.iter().for_each(|note| w.blob(note));
        w.count(observed.len());
        for (subject, values) in observed {
            w.u8(*subject as u8);
            values.iter().for_each(|value| w.i128(*value));
        }
    }

    fn load(r: &mut Reader<'_>) -> Result<Self, SnapshotError> {
        let observed = |r: &mut Reader<'_>| {
            let subject = Observed::ALL.get(usize::from(r.u8()?));
            Ok((*r.known(subject)?, [r.i128()?, r.i128()?]))
        };
        Ok(Self {
            seq: r.u64()?,
            time: r.u64()?,
            id: r.blob()?.into(),
            author: r.blob()?.into(),
            digest: r.u64()?,
            result: load_result(r)?,
            affected: r.u32()?,
            notes: (0..r.u32()?).map(|_| r.blob().map(Arc::from)).collect::<Result<_, _>>()?,
            observed: (0..r.u32()?).map(|_| observed(r)).collect::<Result<_, _>>()?,
        })
    }
}

fn load_result(r: &mut Reader<'_>) -> Result<AdminResult, SnapshotError> {
    let code = AdminResultCode(r.u8()?);
    r.known(code.known())
}
