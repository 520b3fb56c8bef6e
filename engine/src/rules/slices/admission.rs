//! Decides whether a client's request conflicts with unfinished work (docs/rulebook.md §11).
//!
//! Requests for one instrument keep their order. A session does not wait as a whole: its cancels
//! elsewhere must not fall behind other members' orders. Called by `queued.rs`.

use super::pending_cancels::{Path, PendingCancel};
use crate::rules::orders::entry::Target;
use crate::rules::orders::lists::new_order;
use crate::rules::session::inbound::Inbound;
use crate::state::backlog::{CancelFilter, JOBS_MAX, Job, Work};
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::orders::table::has_trigger;
use crate::state::request_kind::{Class, Numbering, RequestKind};
use crate::state::tasks::Scope;
use crate::state::units::Ticks;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Conditions, Decimal8Null, OrdRejReason, Phase, Side};

/// Who else waits behind a request that waits.
#[derive(Clone, Copy)]
pub(super) enum Hold {
    /// The queries of the request's session.
    Queries,
    /// The queries and new orders of the request's session.
    Session,
    /// Everyone in this instrument, and the queries of the request's session.
    Instrument(InstrumentIndex),
}

impl Engine {
    /// Whether a job keeps a request with this ticket from being executed now.
    pub(super) fn hold_by_jobs(
        &self,
        session: SessionIndex,
        command: &Inbound<'_>,
        class: Class,
        ticket: u64,
    ) -> Option<Hold> {
        let older = || self.backlog.older_jobs(ticket);
        let mut instruments = self.books_changed_by(command);
        match class {
            Class::Entry | Class::Amendment => {
                let hits = |job: &Job| {
                    job.work
                        .cancels()
                        .is_some_and(|filter| self.enters_orders_within(&filter, session, command))
                };
                if older().any(hits) || self.awaits_released_funds(session, command, ticket) {
                    return Some(Hold::Session);
                }
                instruments.find(|at| self.is_instrument_busy(*at)).map(Hold::Instrument)
            }
            Class::MassCancel => {
                if older().count() >= JOBS_MAX {
                    instruments.next().map(Hold::Instrument)
                } else {
                    None
                }
            }
            Class::LongQuery if older().count() >= JOBS_MAX => Some(Hold::Queries),
            Class::Query | Class::LongQuery | Class::SessionMessage => {
                // A status must not show a pending cancel as open.
                let may_have_pending_cancels = |job: &Job| match job.work {
                    Work::DayEnd(_) => true,
                    Work::Timers => self.has_overdue_expiries(),
                    _ => self.job_cancels_orders_of(job, session),
                };
                let reads_orders = class != Class::SessionMessage;
                older()
                    .any(|job| {
                        job.origin.is_of(session) || reads_orders && may_have_pending_cancels(job)
                    })
                    .then_some(Hold::Queries)
            }
        }
    }

    /// Whether an instrument is in the middle of a phase change or a stop cascade.
    fn is_instrument_busy(&self, instrument_index: InstrumentIndex) -> bool {
        self.backlog.jobs.iter().any(|job| match &job.work {
            Work::Cascade(instrument) => *instrument == instrument_index,
            Work::Phases(changes) => {
                (changes.next..changes.end).contains(&instrument_index.0)
                    && self.admin.calendar.includes(changes.group, instrument_index)
            }
            Work::FollowUps => {
                self.next_stop_reached_by_quote(instrument_index).is_some()
                    && !self.follows_other_job(&job.work, job.origin.ticket)
            }
            Work::Timers => {
                self.instruments[instrument_index].volatility_ends <= self.now
                    || self.awaits_calendar(instrument_index)
            }
            _ => false,
        })
    }

    /// Whether a job cancels orders of a session's own account.
    fn job_cancels_orders_of(&self, job: &Job, session: SessionIndex) -> bool {
        let filter_and_account = job.work.cancels().zip(self.account_of(session, &[0; 16]));
        filter_and_account.is_some_and(|(filter, account)| {
            job.origin.is_of(session) || self.is_in_scope(filter.scope, session, account)
        })
    }

    fn has_overdue_expiries(&self) -> bool {
        self.day_ends <= self.now || self.expiry.first().is_some_and(|(time, _)| time <= self.now)
    }

    /// Whether a request may need the balance, limits or ClOrdIDs that pending cancels still hold.
    fn awaits_released_funds(
        &self,
        session: SessionIndex,
        command: &Inbound<'_>,
        ticket: u64,
    ) -> bool {
        use OrdRejReason as R;
        let is_releasing = self.days_over != 0
            || self.has_overdue_expiries()
            || self.backlog.older_jobs(ticket).any(|job| self.job_cancels_orders_of(job, session));
        let is_used = |cl_ord_id| {
            self.is_duplicate_cl_ord_id(
                session,
                self.find_cl_ord_id(self.cl_ord_id_key(session, cl_ord_id)),
                command,
            )
        };
        is_releasing
            && match command.kind {
                RequestKind::NewOrder => {
                    let new = command.get::<j::NewOrder>();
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
                    is_used(&new.cl_ord_id)
                        || self.check_new_order(session, new).is_err_and(lacks_room)
                }
                RequestKind::Replace => self.amended_order(session, command).is_some_and(|slot| {
                    self.check_replace_request(session, slot, command).is_err()
                }),
                RequestKind::Cancel => false,
                _ => self
                    .backlog
                    .older_jobs(ticket)
                    .any(|job| job.origin.is_of(session) && job.work.cancels().is_some()),
            }
    }

    /// Whether a request enters orders that a cancel with this filter could hit.
    fn enters_orders_within(
        &self,
        filter: &CancelFilter,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) -> bool {
        let account = command
            .subject()
            .account
            .and_then(|account_name| self.account_of(session, account_name));
        let mut instruments = self.books_changed_by(command);
        account.is_some_and(|account| self.is_in_scope(filter.scope, session, account))
            && instruments.any(|at| filter.instrument.is_none_or(|selected| selected == at))
    }

    /// The youngest queued request up to a ticket whose orders this job must cancel.
    pub(super) fn last_queued_order_hit_by(&self, work: &Work, ticket: u64) -> Option<u64> {
        let filter = work.cancels()?;
        let queue = &self.backlog.requests;
        if matches!(filter.scope, Scope::Session(session) if !queue.has_any_of(session)) {
            return None;
        }
        let mut requests = queue.up_to(ticket).filter(|queued| queued.numbering == Numbering::New);
        let hit = requests.rfind(|queued| {
            self.enters_orders_within(
                &filter,
                queued.session(),
                &Inbound::stored(queue.command(queued)),
            )
        });
        hit.map(|queued| queued.origin.ticket)
    }

    /// The open order that a cancel or replace names.
    pub(crate) fn amended_order(
        &self,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) -> Option<Slot> {
        let named = command.subject().order?;
        match self.find_target_order(session, named.order_id, &named.cl_ord_id) {
            Target::Open(slot) => Some(slot),
            Target::Finished(_) | Target::Unknown => None,
        }
    }

    /// A pending cancel that a request would meet, name or be checked against.
    pub(super) fn pending_cancel_before(
        &mut self,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) -> Option<PendingCancel> {
        match command.kind {
            RequestKind::NewOrder => self.pending_cancel_before_new(session, command.get()),
            RequestKind::OrderList => {
                let list = j::NewOrderList::view(command.bytes).ok()?;
                let mut orders = list.orders.iter().map(|entry| new_order(list.block, entry.block));
                orders.find_map(|new| self.pending_cancel_before_new(session, &new))
            }
            RequestKind::Quote => j::MassQuote::view(command.bytes)
                .ok()?
                .quotes
                .iter()
                .find_map(|entry| self.pending_cancel_before_quote(session, entry.block)),
            RequestKind::Cancel => self.pending_cancel_at(self.amended_order(session, command)?),
            RequestKind::Replace => {
                let slot = self.amended_order(session, command)?;
                let replace = command.get::<j::ReplaceOrder>();
                self.pending_cancel_at(slot).or_else(|| {
                    let order = *self.orders.get(slot);
                    let limit = self.matching_limit(order.instrument, replace.price)?;
                    let lots = self.instruments[order.instrument].lots(replace.order_qty.get())?;
                    self.pending_cancel_for(
                        &order,
                        limit,
                        if order.is_waiting_stop() { 0 } else { lots },
                    )
                })
            }
            other => {
                debug_assert!(!other.enters_orders(), "{other:?} may meet a pending cancel");
                None
            }
        }
    }

    fn pending_cancel_before_new(
        &mut self,
        session: SessionIndex,
        new: &j::NewOrder,
    ) -> Option<PendingCancel> {
        let instrument = InstrumentIndex::from_number(new.instrument.get())?;
        let side = new.side.known()?;
        let limit = self.matching_limit(instrument, new.price)?;
        if has_trigger(new.ord_type.known()?) {
            let top =
                new.conditions.has(Conditions::BY_QUOTE).then(|| Path::top(instrument, side))?;
            return self.pending_cancel_in(top);
        }
        let lots = if new.conditions.has(Conditions::BY_AMOUNT) {
            self.check_new_order(session, new).map_or(0, |checked| checked.order.lots) + 1
        } else {
            self.instruments[instrument].lots(new.order_qty.get())?
        };
        let mode = self.self_trade_of(session, new.self_trade);
        let own = self.self_trade_identity(session, self.account_of(session, &new.account)?, mode);
        self.pending_cancel_in(Path { instrument, side, limit, lots: Some(lots), own })
    }

    /// A pending cancel that a quote would replace or meet. Its quantity does not bound the search,
    /// because earlier entries of the same request can take liquidity.
    fn pending_cancel_before_quote(
        &mut self,
        session: SessionIndex,
        quote: &j::MassQuoteQuotes,
    ) -> Option<PendingCancel> {
        let instrument = InstrumentIndex::from_number(quote.instrument.get())?;
        [(Side::Buy, quote.bid_price), (Side::Sell, quote.offer_price)].into_iter().find_map(
            |(side, price)| {
                let replaced = self
                    .quote_of(session, instrument, side)
                    .and_then(|slot| self.pending_cancel_at(slot));
                replaced.or_else(|| {
                    self.pending_cancel_in(Path::up_to(
                        instrument,
                        side,
                        Some(self.matching_limit(instrument, price)??),
                    ))
                })
            },
        )
    }

    /// [`Path::limit`] of a request. `None`: it will not be matched.
    fn matching_limit(
        &self,
        instrument: InstrumentIndex,
        price: Decimal8Null,
    ) -> Option<Option<Ticks>> {
        let definition = self
            .instruments
            .get(instrument.place())
            .filter(|definition| definition.phase == Phase::Continuous)?;
        price.get().map_or(Some(None), |price| {
            definition
                .ticks(price)
                .filter(|ticks| *ticks <= definition.ticks_max.max(u32::MAX.into()))
                .map(Some)
        })
    }
}
