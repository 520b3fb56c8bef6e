//! Decides whether a client's request conflicts with unfinished work (docs/rulebook.md §11).
//!
//! Requests for one instrument keep their order. A session does not wait as a whole: its cancels
//! elsewhere must not fall behind other members' orders. Called by `queued.rs`.

use super::dead_orders::{DeadOrder, Path};
use crate::rules::orders::entry::Target;
use crate::rules::orders::lists::new_order;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::request::{entering_account, instruments_of};
use crate::state::backlog::{CancelFilter, JOBS_MAX, Job, Work};
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::orders::table::has_trigger;
use crate::state::tasks::Scope;
use crate::state::units::Ticks;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Conditions, Decimal8Null, MassActionType, OrdRejReason, Phase, Side};

/// How a kind of request is ordered.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Class {
    /// Enters orders.
    Entry,
    /// Cancels or replaces one order.
    Amendment,
    /// Takes effect at once, and also hits the orders that are queued before it.
    MassCancel,
    /// Follows everything that its session has requested before.
    Query,
    /// The same, and its response can be long.
    LongQuery,
    /// The same, and it is void when its connection has ended.
    SessionMessage,
}

impl Class {
    /// `None`: it never waits.
    pub(super) fn of(m: &Inbound<'_>, is_repeated: bool) -> Option<Self> {
        Some(match m.template {
            _ if is_repeated => Self::Query,
            j::NewOrder::TEMPLATE_ID | j::NewOrderList::TEMPLATE_ID | j::MassQuote::TEMPLATE_ID => {
                Self::Entry
            }
            j::CancelOrder::TEMPLATE_ID | j::ReplaceOrder::TEMPLATE_ID => Self::Amendment,
            j::QuoteCancel::TEMPLATE_ID => Self::MassCancel,
            j::MassAction::TEMPLATE_ID => match m.get::<j::MassAction>().action.known()? {
                MassActionType::Cancel | MassActionType::Kill => Self::MassCancel,
                MassActionType::Block | MassActionType::Unblock => return None,
            },
            j::OrderStatusRequest::TEMPLATE_ID | j::ListRequest::TEMPLATE_ID => Self::Query,
            j::OrderMassStatusRequest::TEMPLATE_ID
            | j::AccountRequest::TEMPLATE_ID
            | j::InstrumentListRequest::TEMPLATE_ID => Self::LongQuery,
            j::TestRequest::TEMPLATE_ID
            | j::Logout::TEMPLATE_ID
            | j::FinishedSending::TEMPLATE_ID => Self::SessionMessage,
            _ => return None,
        })
    }
}

/// Who else waits behind a request that waits.
#[derive(Clone, Copy)]
pub(super) enum Hold {
    /// Its session's queries.
    Queries,
    /// Its session's new orders too.
    Session,
    /// Everyone in this instrument, and its session's queries.
    Instrument(InstrumentIndex),
}

impl Engine {
    /// Whether a job keeps a request with this ticket from being executed now.
    pub(super) fn hold_by_jobs(
        &self,
        session: SessionIndex,
        m: &Inbound<'_>,
        class: Class,
        ticket: u64,
    ) -> Option<Hold> {
        let older = || self.backlog.older_jobs(ticket);
        let mut instruments = instruments_of(m.bytes, self.instruments.len());
        match class {
            Class::Entry | Class::Amendment => {
                let hits = |job: &Job| {
                    job.work
                        .cancels()
                        .is_some_and(|filter| self.enters_into(&filter, session, m.bytes))
                };
                if older().any(hits) || self.awaits_released_funds(session, m, ticket) {
                    return Some(Hold::Session);
                }
                instruments.find(|at| self.is_busy(*at)).map(Hold::Instrument)
            }
            Class::MassCancel => {
                instruments.next().filter(|_| older().count() >= JOBS_MAX).map(Hold::Instrument)
            }
            Class::LongQuery if older().count() >= JOBS_MAX => Some(Hold::Queries),
            Class::Query | Class::LongQuery | Class::SessionMessage => {
                // A status must not show a dead order as open.
                let may_be_dead = |job: &Job| match job.work {
                    Work::DayEnd(_) => true,
                    Work::Timers => self.has_overdue_expiries(),
                    _ => self.cancels_for(job, session),
                };
                let reads_orders = class != Class::SessionMessage;
                older()
                    .any(|job| job.origin.is_of(session) || reads_orders && may_be_dead(job))
                    .then_some(Hold::Queries)
            }
        }
    }

    /// Whether an instrument is in the middle of a phase change or a stop cascade.
    fn is_busy(&self, at: InstrumentIndex) -> bool {
        self.backlog.jobs.iter().any(|job| match &job.work {
            Work::Cascade(instrument) => *instrument == at,
            Work::Phases(changes) => {
                (changes.next..changes.end).contains(&at.0)
                    && self.admin.calendar.includes(changes.group, at)
            }
            Work::FollowUps => {
                self.reached_by_quote(at).is_some()
                    && !self.follows_other_job(&job.work, job.origin.ticket)
            }
            Work::Timers => {
                self.instruments[at].volatility_ends <= self.now || self.awaits_calendar(at)
            }
            _ => false,
        })
    }

    /// Whether a job cancels orders of a session's own account.
    fn cancels_for(&self, job: &Job, session: SessionIndex) -> bool {
        let both = job.work.cancels().zip(self.account_of(session, &[0; 16]));
        both.is_some_and(|(filter, account)| {
            job.origin.is_of(session) || self.is_in_scope(filter.scope, session, account)
        })
    }

    fn has_overdue_expiries(&self) -> bool {
        self.day_ends <= self.now || self.expiry.first().is_some_and(|(time, _)| time <= self.now)
    }

    /// Whether a request may need the balance, limits or ClOrdIDs that dead orders still hold.
    fn awaits_released_funds(&self, session: SessionIndex, m: &Inbound<'_>, ticket: u64) -> bool {
        use OrdRejReason as R;
        let is_releasing = self.days_over != 0
            || self.has_overdue_expiries()
            || self.backlog.older_jobs(ticket).any(|job| self.cancels_for(job, session));
        let is_used =
            |name| self.is_used(session, self.find_name(self.ids.named(session, name)), m);
        is_releasing
            && match m.template {
                j::NewOrder::TEMPLATE_ID => {
                    let new = m.get::<j::NewOrder>();
                    let lacks_room = |reason| {
                        [
                            R::AccountOpenOrders,
                            R::FirmOpenOrders,
                            R::AccountOpenNotional,
                            R::FirmOpenNotional,
                            R::AccountPosition,
                            R::FirmPosition,
                            R::InsufficientBalance,
                            R::CapacityReached,
                            R::CapacityReserved,
                        ]
                        .contains(&reason)
                    };
                    is_used(&new.cl_ord_id) || self.check_new(session, new).is_err_and(lacks_room)
                }
                j::ReplaceOrder::TEMPLATE_ID => self
                    .amended_order(session, m)
                    .is_some_and(|slot| self.check_replace_request(session, slot, m).is_err()),
                j::CancelOrder::TEMPLATE_ID => false,
                _ => self
                    .backlog
                    .older_jobs(ticket)
                    .any(|job| job.origin.is_of(session) && job.work.cancels().is_some()),
            }
    }

    /// Whether a request enters orders that a cancel with this filter could hit.
    fn enters_into(&self, filter: &CancelFilter, session: SessionIndex, command: &[u8]) -> bool {
        let account = entering_account(command).and_then(|name| self.account_of(session, name));
        let mut instruments = instruments_of(command, self.instruments.len());
        account.is_some_and(|account| self.is_in_scope(filter.scope, session, account))
            && instruments.any(|at| filter.instrument.is_none_or(|of| of == at))
    }

    /// The youngest queued request up to a ticket whose orders this job must cancel.
    pub(super) fn last_queued_order_hit_by(&self, work: &Work, ticket: u64) -> Option<u64> {
        let (filter, queue) = (work.cancels()?, &self.backlog.requests);
        if matches!(filter.scope, Scope::Session(session) if !queue.has_any_of(session)) {
            return None;
        }
        let mut requests = queue.up_to(ticket).filter(|queued| !queued.is_repeated);
        let hit = requests
            .rfind(|queued| self.enters_into(&filter, queued.session(), queue.command(queued)));
        hit.map(|queued| queued.origin.ticket)
    }

    /// The open order that a cancel or replace names.
    pub(super) fn amended_order(&self, session: SessionIndex, m: &Inbound<'_>) -> Option<Slot> {
        let (id, name) = if m.template == j::CancelOrder::TEMPLATE_ID {
            let cancel = m.get::<j::CancelOrder>();
            (cancel.order_id, &cancel.orig_cl_ord_id)
        } else {
            let replace = m.get::<j::ReplaceOrder>();
            (replace.order_id, &replace.orig_cl_ord_id)
        };
        match self.target(session, id.get(), name) {
            Target::Open(slot) => Some(slot),
            Target::Finished(_) | Target::Unknown => None,
        }
    }

    /// A dead order that a request would meet, name or be checked against.
    pub(super) fn dead_order_before(
        &mut self,
        session: SessionIndex,
        m: &Inbound<'_>,
    ) -> Option<DeadOrder> {
        match m.template {
            j::NewOrder::TEMPLATE_ID => self.dead_order_before_new(session, m.get()),
            j::NewOrderList::TEMPLATE_ID => {
                let list = j::NewOrderList::view(m.bytes).ok()?;
                let mut orders = list.orders.iter().map(|entry| new_order(list.block, entry.block));
                orders.find_map(|new| self.dead_order_before_new(session, &new))
            }
            j::MassQuote::TEMPLATE_ID => j::MassQuote::view(m.bytes)
                .ok()?
                .quotes
                .iter()
                .find_map(|entry| self.dead_order_before_quote(session, entry.block)),
            j::CancelOrder::TEMPLATE_ID => self.dead_order_at(self.amended_order(session, m)?),
            j::ReplaceOrder::TEMPLATE_ID => {
                let (slot, replace) = (self.amended_order(session, m)?, m.get::<j::ReplaceOrder>());
                self.dead_order_at(slot).or_else(|| {
                    let order = *self.orders.get(slot);
                    let limit = self.matching_limit(order.instrument, replace.price)?;
                    let lots = self.instruments[order.instrument].lots(replace.order_qty.get())?;
                    self.dead_order_for(
                        &order,
                        limit,
                        if order.is_waiting_stop() { 0 } else { lots },
                    )
                })
            }
            _ => None,
        }
    }

    fn dead_order_before_new(
        &mut self,
        session: SessionIndex,
        new: &j::NewOrder,
    ) -> Option<DeadOrder> {
        let (instrument, side) =
            (InstrumentIndex::from_number(new.instrument.get())?, new.side.known()?);
        let limit = self.matching_limit(instrument, new.price)?;
        if has_trigger(new.ord_type.known()?) {
            let top =
                new.conditions.has(Conditions::BY_QUOTE).then(|| Path::top(instrument, side))?;
            return self.dead_order_in(top);
        }
        let lots = match new.conditions.has(Conditions::BY_AMOUNT) {
            true => self.check_new(session, new).map_or(0, |checked| checked.order.lots) + 1,
            false => self.instruments[instrument].lots(new.order_qty.get())?,
        };
        let mode = self.self_trade_of(session, new.self_trade);
        let own = self.own_orders(session, self.account_of(session, &new.account)?, mode);
        self.dead_order_in(Path { instrument, side, limit, lots: Some(lots), own })
    }

    /// Earlier entries of the same request can take liquidity, so the quantity is no bound here.
    fn dead_order_before_quote(
        &mut self,
        session: SessionIndex,
        quote: &j::MassQuoteQuotes,
    ) -> Option<DeadOrder> {
        let at = InstrumentIndex::from_number(quote.instrument.get())?;
        [(Side::Buy, quote.bid_price), (Side::Sell, quote.offer_price)].into_iter().find_map(
            |(side, price)| {
                let replaced =
                    self.quote_of(session, at, side).and_then(|slot| self.dead_order_at(slot));
                replaced.or_else(|| {
                    self.dead_order_in(Path::up_to(
                        at,
                        side,
                        Some(self.matching_limit(at, price)??),
                    ))
                })
            },
        )
    }

    /// [`Path::limit`] of a request. `None`: it will not be matched.
    fn matching_limit(&self, at: InstrumentIndex, price: Decimal8Null) -> Option<Option<Ticks>> {
        let i = self.instruments.get(at.place()).filter(|i| i.phase == Phase::Continuous)?;
        price.get().map_or(Some(None), |price| {
            i.ticks(price).filter(|ticks| *ticks <= i.ticks_max.max(u32::MAX.into())).map(Some)
        })
    }
}
