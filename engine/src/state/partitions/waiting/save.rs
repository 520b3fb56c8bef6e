//! The waiting room in a snapshot.

use super::{Attempts, Shortage, Waiter, WaitingRequest};
use crate::log::command::{COMMAND_BYTES_MAX, COMMAND_HEAD_BYTES};
use crate::snapshot::{Reader, SnapshotError, Writer};
use crate::state::backlog::Origin;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::quotes::{QuoteMarks, SideSet};
use crate::state::partitions::fetches::save_claims;
use crate::state::partitions::resources::Resource;
use crate::state::request_kind::Numbering;

/// Stands in the place of a session's number.
const RISE: u32 = u32::MAX;

type Loaded<T> = Result<T, SnapshotError>;

impl Engine {
    pub(crate) fn save_waiting_room(&self, w: &mut Writer<'_>) {
        let room = &self.partitions.waiting;
        w.count(room.waits.len());
        for (waiter, wait) in &room.waits {
            save_waiter(w, *waiter);
            let Attempts { since, asks, first_ask, exhausted, .. } = &wait.attempts;
            w.u64(*since);
            w.u8(*asks);
            w.option(*first_ask);
            w.count(exhausted.len());
            for (resource, shortage) in exhausted {
                resource.save(w);
                w.flag(*shortage == Shortage::PartitionDown);
            }
            w.flag(wait.awaited.is_some());
            wait.awaited.iter().for_each(|resource| resource.save(w));
            w.count(wait.requests.len());
            wait.requests.iter().for_each(|request| save_request(w, request));
        }
        w.count(room.ready.len());
        room.ready.iter().for_each(|waiter| save_waiter(w, *waiter));
    }

    pub(crate) fn load_waiting_room(&mut self, r: &mut Reader<'_>) -> Loaded<()> {
        for _ in 0..r.u32()? {
            let waiter = self.load_waiter(r)?;
            let mut attempts = Attempts::since(r.u64()?);
            attempts.asks = r.u8()?;
            attempts.first_ask = r.option()?;
            for _ in 0..r.u32()? {
                let resource = Resource::load(self, r)?;
                let shortage = if r.flag()? { Shortage::PartitionDown } else { Shortage::Spent };
                attempts.exhausted.insert(resource, shortage);
            }
            self.partitions.waiting.wait_mut(waiter, 0).attempts = attempts;
            if r.flag()? {
                let resource = Resource::load(self, r)?;
                self.partitions.waiting.await_resource(waiter, resource);
            }
            let count = r.u32()?;
            r.check(
                (count != 0) == matches!(waiter, Waiter::Client(..)),
                "a wrong number of waiting requests",
            )?;
            for _ in 0..count {
                let request = self.load_request(r)?;
                self.partitions.waiting.push(waiter, request);
            }
            if let Waiter::Client(session, _) = waiter {
                self.sessions[session].has_waiting = true;
            }
        }
        for _ in 0..r.u32()? {
            let waiter = self.load_waiter(r)?;
            r.check(self.partitions.waiting.waits.contains_key(&waiter), "an unknown waiter")?;
            self.partitions.waiting.ready.push_back(waiter);
        }
        Ok(())
    }

    /// What the waiters have gained with rules 18.
    pub(crate) fn save_waiting_additions(&self, w: &mut Writer<'_>) {
        for wait in self.partitions.waiting.waits.values() {
            save_claims(w, &wait.attempts.claims);
            for request in &wait.requests {
                let QuoteMarks { withdrawn, cancelled, superseded } = request.quote;
                [withdrawn, cancelled, superseded].into_iter().for_each(|sides| w.u32(sides.0));
            }
        }
    }

    pub(crate) fn load_waiting_additions(&mut self, r: &mut Reader<'_>) -> Loaded<()> {
        for waiter in Vec::from_iter(self.partitions.waiting.waits.keys().copied()) {
            self.partitions.waiting.wait_mut(waiter, 0).attempts.claims = self.load_claims(r)?;
            for request in self.partitions.waiting.queue_mut(waiter) {
                request.quote = QuoteMarks {
                    withdrawn: SideSet(r.u32()?),
                    cancelled: SideSet(r.u32()?),
                    superseded: SideSet(r.u32()?),
                };
            }
        }
        Ok(())
    }

    fn load_waiter(&self, r: &mut Reader<'_>) -> Loaded<Waiter> {
        let number = r.u32()?;
        if number == RISE {
            return r.u64().map(Waiter::Rise);
        }
        let Some(session) = SessionIndex::from_number(number) else {
            return r.u64().map(Waiter::Exit);
        };
        r.index(session.0, self.sessions.len())?;
        Ok(Waiter::Client(session, self.load_optional_account(r)?))
    }

    fn load_optional_account(&self, r: &mut Reader<'_>) -> Loaded<Option<u32>> {
        Ok(r.index_below((self.risk.accounts().count() + 1).into())?.checked_sub(1))
    }

    fn load_request(&self, r: &mut Reader<'_>) -> Loaded<WaitingRequest> {
        let request = WaitingRequest {
            origin: Origin::load(r, true)?,
            since: r.u64()?,
            numbering: if r.flag()? { Numbering::Repeated } else { Numbering::New },
            account: self.load_optional_account(r)?,
            is_cancelled: r.flag()?,
            precedes_cancel: r.flag()?,
            quote: QuoteMarks::default(),
            command: r.blob()?.into(),
        };
        r.check(
            (COMMAND_HEAD_BYTES..=COMMAND_BYTES_MAX).contains(&request.command.len()),
            "a wrong request",
        )?;
        Ok(request)
    }
}

fn save_waiter(w: &mut Writer<'_>, waiter: Waiter) {
    match waiter {
        Waiter::Exit(order) => {
            w.u32(0);
            w.u64(order);
        }
        Waiter::Rise(order) => {
            w.u32(RISE);
            w.u64(order);
        }
        Waiter::Client(session, customer) => {
            w.u32(session.number());
            w.u32(customer.map_or(0, |account| account + 1));
        }
    }
}

fn save_request(w: &mut Writer<'_>, request: &WaitingRequest) {
    request.origin.save(w, true);
    w.u64(request.since);
    w.flag(request.numbering == Numbering::Repeated);
    w.u32(request.account.map_or(0, |account| account + 1));
    w.flag(request.is_cancelled);
    w.flag(request.precedes_cancel);
    w.blob(&request.command);
}
