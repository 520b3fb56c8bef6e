//! What rules 8 add to a snapshot and to the state hash: the accounts of price pages, the groups of
//! trailing stops, and the backlog (docs/wire/snapshot.md).

use super::{Backlog, Job, Origin, Work};
use crate::log::command::{COMMAND_BYTES_MAX, COMMAND_HEAD_BYTES};
use crate::log::event::Conn;
use crate::snapshot::{Counts, Reader, SnapshotError, Writer};
use crate::state::admin::trading::{load_phase, phase_code};
use crate::state::book::slot::{OrderId, Slot};
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::orders::table::Order;
use crate::state::request_context::Requester;
use crate::state::request_kind::Numbering;
use crate::state::saved_messages::{load_message, save_message};
use crate::state::sessions::subscriptions::Part;
use crate::state::tasks::{
    AccountResponse, Changes, Held, Listing, Mass, MassResponse, QuoteCancel, Scope,
};
use crate::state::work_limits::WorkLimits;
use sbe_schemas::header::Message;
use sbe_schemas::types::{CancelCauseCode, PhaseReasonCode, Side, SideCode};
use zerocopy::IntoBytes;

type Loaded<T> = Result<T, SnapshotError>;

/// The kind of a job that changes the phases of a group.
const GROUP_PHASES: u32 = 9;

impl Engine {
    pub(crate) fn save_bounded_work(&self, w: &mut Writer<'_>) {
        self.venue.work.save(w);
        self.books.page_accounts().for_each(|account| w.u32(account));
        let instruments = || (0..self.instruments.len() as u32).map(InstrumentIndex);
        let stops = instruments().flat_map(|at| self.trailing.waiting.all(at));
        save_each(w, stops, |w, stop| {
            w.u32(stop.slot.0);
            w.ticks(stop.stop_ticks);
            w.ticks(stop.reference);
        });

        words(w, &[self.days_over as u32, self.ids.day()]);
        let live = (0..self.books.used_slots()).map(Slot).filter(|slot| self.books.lives(*slot));
        save_each(w, live.filter(|slot| self.orders.get(*slot).is_of_new_day), |w, slot| {
            w.u32(slot.0)
        });

        let Backlog {
            jobs,
            requests,
            follow_ups,
            last_ticket,
            arrivals,
            is_active: _,
            has_overdue_timers: _,
            progress: _,
        } = &self.backlog;
        let has_parts = self.partitions.are_defined();
        w.u64(*last_ticket);
        w.u64(*arrivals);
        save_each(w, instruments().filter(|at| follow_ups.quotes.contains(*at)), |w, at| {
            w.u32(at.0)
        });
        save_each(w, &follow_ups.exits, |w, exit| w.u64(exit.0));
        save_each(w, jobs, |w, Job { work, origin, awaits }| {
            work.save(w);
            origin.save(w, has_parts);
            w.option(*awaits);
        });
        save_each(w, requests.up_to(u64::MAX), |w, queued| {
            queued.origin.save(w, has_parts);
            w.flag(queued.numbering == Numbering::Repeated);
            w.count(requests.command(queued).len());
            w.bytes(requests.command(queued));
        });
    }

    pub(crate) fn load_bounded_work(&mut self, r: &mut Reader<'_>, counts: &Counts) -> Loaded<()> {
        self.venue.work = WorkLimits::load(r)?;
        self.books.set_reserve(self.venue.work.reserve_percent);
        self.books.load_page_accounts(r, counts)?;
        while r.flag()? {
            let slot = self.load_slot(r)?;
            let stop_ticks = r.ticks()?;
            let reference = r.ticks()?;
            let order = Order { stop_ticks, reference, ..*self.orders.get(slot) };
            let is_new =
                self.is_in_trailing_group(&order) && self.trailing.waiting.get(&order).is_none();
            r.check(is_new, "a wrong trailing stop")?;
            self.trailing.waiting.insert(slot, &order);
            self.books.book_mut(order.instrument.0).has_trailing_stops = true;
        }

        self.days_over = r.u32()?.into();
        self.ids.begin_day(r.u32()?);
        while r.flag()? {
            let slot = self.load_slot(r)?;
            self.orders.get_mut(slot).is_of_new_day = true;
        }

        let has_parts = self.partitions.are_defined();
        self.backlog.last_ticket = r.u64()?;
        self.backlog.arrivals = r.u64()?;
        while r.flag()? {
            self.backlog
                .follow_ups
                .quotes
                .note(InstrumentIndex(r.index_below(counts.instruments)?));
        }
        while r.flag()? {
            self.backlog.follow_ups.exits.push_back(OrderId(r.u64()?));
        }
        while r.flag()? {
            let work = self.load_work(r, counts)?;
            let origin = Origin::load(r, has_parts)?;
            self.backlog.has_overdue_timers |= matches!(work, Work::Timers);
            self.backlog.jobs.push_back(Job { work, origin, awaits: r.option()? });
        }
        while r.flag()? {
            let origin = Origin::load(r, has_parts)?;
            let numbering = if r.flag()? { Numbering::Repeated } else { Numbering::New };
            let length = r.u32()? as usize;
            r.index(origin.requester.session.wrapping_sub(1), self.sessions.len())?;
            r.check((COMMAND_HEAD_BYTES..=COMMAND_BYTES_MAX).contains(&length), "a wrong request")?;
            self.backlog.requests.push(origin, r.bytes(length)?, numbering);
        }
        self.backlog.is_active = !self.backlog.is_empty();
        Ok(())
    }

    fn load_slot(&self, r: &mut Reader<'_>) -> Loaded<Slot> {
        let slot = Slot(r.u32()?);
        r.check(self.books.lives(slot), "a slot without an order").map(|()| slot)
    }

    fn load_work(&self, r: &mut Reader<'_>, counts: &Counts) -> Loaded<Work> {
        let session = |r: &mut Reader<'_>| r.index_below(counts.sessions).map(SessionIndex);
        Ok(match r.u32()? {
            0 => Work::Timers,
            1 => Work::FollowUps,
            2 => Work::Cascade(InstrumentIndex(r.index_below(counts.instruments)?)),
            3 => Work::DayEnd(r.u32()?),
            kind @ (4 | GROUP_PHASES) => {
                let group = if kind == GROUP_PHASES { Some(r.u32()?) } else { None };
                let next = r.u32()?;
                let end = r.u32()?;
                let to = load_phase(r)?;
                let reason = r.u8()?;
                r.check(next <= end && end <= counts.instruments.get(), "an index out of range")?;
                let reason = r.known(PhaseReasonCode(reason).known())?;
                Work::Phases(Changes { next, end, group, to, reason, responds: r.flag()? })
            }
            5 => Work::QuoteCancel(QuoteCancel {
                session: session(r)?,
                instrument: r.u32()?,
                next: r.u32()?,
                withdrawn: r.u32()?,
                quote_id: r.u64()?,
                reason: r.u8()?,
                details: Message::ZERO,
            }),
            6 => Work::Listing(Listing {
                session: session(r)?,
                next: r.u32()?,
                last: r.u32()?,
                request: r.u64()?,
                details: Message::ZERO,
            }),
            7 => Work::Account(AccountResponse {
                session: session(r)?,
                account: r.index_below(counts.accounts)?,
                part: [Part::Positions, Part::Balances, Part::Trades]
                    [r.index_below(3.into())? as usize],
                next: r.u32()?,
                held: r.u32()?.checked_sub(1),
                last_trade: r.u64()?,
                is_of_firm: false,
                details: Message::ZERO,
                request: r.text()?,
            }),
            8 => Work::Mass(self.load_mass(r, counts)?),
            10 => Work::Waiters,
            _ => return Err(r.wrong("an unknown code")),
        })
    }

    fn load_mass(&self, r: &mut Reader<'_>, counts: &Counts) -> Loaded<Mass> {
        let session = |r: &mut Reader<'_>| r.index_below(counts.sessions).map(SessionIndex);
        let scope = match r.u32()? {
            0 => Scope::Everyone,
            1 => Scope::Session(session(r)?),
            2 => Scope::User(r.u32()?),
            3 => Scope::Account(r.u32()?),
            4 => Scope::Firm(r.u32()?),
            5 => Scope::UserOfFirm { firm: r.u32()?, user: r.u32()? },
            6 => Scope::Reserving { account: r.u32()?, asset: r.u32()? },
            7 => Scope::Uncovered(r.u32()?),
            _ => return Err(r.wrong("an unknown code")),
        };
        let instrument = InstrumentIndex::from_number(r.u32()?);
        let owner = r.u32()?;
        let affected = r.u32()?;
        let side = r.u8()?;
        let cause = r.u8()?;
        let side = if side == 0 { None } else { Some(r.known(SideCode(side).known())?) };
        let cause = r.known(CancelCauseCode(cause).known())?;
        let next = if r.flag()? { Some(self.load_slot(r)?) } else { None };
        let response = match r.u32()? {
            0 => MassResponse::Nobody,
            1 => MassResponse::Operator,
            2 => MassResponse::Client { session: session(r)?, report: load_message(r)? },
            3 => MassResponse::Status {
                session: session(r)?,
                request: r.text()?,
                held: match r.u32()? {
                    0 => None,
                    1 => Some(Held::Open(self.load_slot(r)?)),
                    2 => Some(Held::Ended(load_message(r)?)),
                    _ => return Err(r.wrong("an unknown code")),
                },
            },
            _ => return Err(r.wrong("an unknown code")),
        };
        Ok(Mass { scope, instrument, side, cause, owner, next, affected, response, account: None })
    }
}

impl Work {
    fn save(&self, w: &mut Writer<'_>) {
        match *self {
            Self::Timers => w.u32(0),
            Self::Waiters => w.u32(10),
            Self::FollowUps => w.u32(1),
            Self::Cascade(at) => words(w, &[2, at.0]),
            Self::DayEnd(from) => words(w, &[3, from]),
            Self::Phases(Changes { next, end, group, to, reason, responds: responses }) => {
                match group {
                    Some(group) => words(w, &[GROUP_PHASES, group, next, end]),
                    None => words(w, &[4, next, end]),
                }
                w.bytes(&[phase_code(to), reason.code(), responses.into()]);
            }
            Self::QuoteCancel(QuoteCancel {
                session,
                quote_id,
                instrument,
                next,
                withdrawn,
                reason,
                details: _,
            }) => {
                words(w, &[5, session.0, instrument, next, withdrawn]);
                w.u64(quote_id);
                w.u8(reason);
            }
            Self::Listing(Listing { session, request, next, last, details: _ }) => {
                words(w, &[6, session.0, next, last]);
                w.u64(request);
            }
            Self::Account(AccountResponse {
                session,
                request,
                account,
                part,
                next,
                held,
                last_trade,
                is_of_firm: _,
                details: _,
            }) => {
                words(w, &[7, session.0, account, part as u32, next, held.map_or(0, |at| at + 1)]);
                w.u64(last_trade);
                w.bytes(&request);
            }
            Self::Mass(mass) => {
                w.u32(8);
                save_mass(w, &mass);
            }
        }
    }
}

fn save_mass(w: &mut Writer<'_>, mass: &Mass) {
    let Mass { scope, instrument, side, cause, owner, next, affected, response, account: _ } =
        *mass;
    match scope {
        Scope::Everyone => w.u32(0),
        Scope::Session(at) => words(w, &[1, at.0]),
        Scope::User(user) => words(w, &[2, user]),
        Scope::Account(account) => words(w, &[3, account]),
        Scope::Firm(firm) => words(w, &[4, firm]),
        Scope::UserOfFirm { firm, user } => words(w, &[5, firm, user]),
        Scope::Reserving { account, asset } => words(w, &[6, account, asset]),
        Scope::Uncovered(account) => words(w, &[7, account]),
    }
    words(w, &[instrument.map_or(0, InstrumentIndex::number), owner, affected]);
    w.bytes(&[side.map_or(0, Side::code), cause.code()]);
    w.flag(next.is_some());
    words(w, next.map(|slot| slot.0).as_slice());
    match response {
        MassResponse::Nobody => w.u32(0),
        MassResponse::Operator => w.u32(1),
        MassResponse::Client { session, report } => {
            words(w, &[2, session.0]);
            save_message(w, report.as_bytes());
        }
        MassResponse::Status { session, request, held } => {
            words(w, &[3, session.0]);
            w.bytes(&request);
            match held {
                None => w.u32(0),
                Some(Held::Open(slot)) => words(w, &[1, slot.0]),
                Some(Held::Ended(report)) => {
                    w.u32(2);
                    save_message(w, report.as_bytes());
                }
            }
        }
    }
}

impl Origin {
    pub(crate) fn save(&self, w: &mut Writer<'_>, has_parts: bool) {
        let Self { ticket, seq, requester, operator_conn } = *self;
        let Requester { received, session, third_party, part } = requester;
        [ticket, seq, received].into_iter().for_each(|number| w.u64(number));
        words(w, &[session, third_party]);
        operator_conn.save(w);
        if has_parts {
            w.u32(part.into());
        }
    }

    pub(crate) fn load(r: &mut Reader<'_>, has_parts: bool) -> Loaded<Self> {
        let ticket = r.u64()?;
        let seq = r.u64()?;
        let mut requester =
            Requester { received: r.u64()?, session: r.u32()?, third_party: r.u32()?, part: 0 };
        let operator_conn = Conn::load(r)?;
        if has_parts {
            requester.part = r.u32()? as u16;
        }
        Ok(Self { ticket, seq, requester, operator_conn })
    }
}

fn words(w: &mut Writer<'_>, words: &[u32]) {
    words.iter().for_each(|word| w.u32(*word));
}

/// Writes a set flag before each item, and a clear one at the end.
fn save_each<T>(
    w: &mut Writer<'_>,
    items: impl IntoIterator<Item = T>,
    save: impl Fn(&mut Writer<'_>, T),
) {
    for item in items {
        w.flag(true);
        save(w, item);
    }
    w.flag(false);
}
