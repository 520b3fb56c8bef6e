//! Orders that a suspended mass cancel or an overdue timer has hit, but not removed yet.
//!
//! Such an order is *pending cancel*, and never trades. It is not marked, since that would visit all
//! of them at once: it is recognised by the job or timer. Before an order is matched, the pending
//! cancels in its *path* are completed out of turn, one per step. So matching never meets one.

use crate::log::output::Output;
use crate::old_rules::calls::curves::Curve;
use crate::rules::market::auction_side::{AuctionSide, better_limit};
use crate::rules::orders::reports::outcome_of;
use crate::state::backlog::{CancelFilter, Job, Work};
use crate::state::book::slot::{OrderId, Slot};
use crate::state::book::{Identity, Kind, opposite};
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::orders::cl_ord_ids::Entry;
use crate::state::orders::lists::ListRole;
use crate::state::orders::table::{Order, Owner};
use crate::state::sessions::session::firm_of_user;
use crate::state::tasks::{Held, MassResponse, Scope};
use crate::state::units::Ticks;
use sbe_schemas::types::{CancelCause, OrdStatus, SelfTrade, SelfTradeScope, Side};

/// Live orders that one step looks at.
const ORDERS_PER_STEP: u64 = 16;

#[derive(Clone, Copy)]
pub(super) struct PendingCancel {
    pub(super) slot: Slot,
    source: CancelSource,
}

/// The unfinished work that has hit an order.
#[derive(Clone, Copy)]
enum CancelSource {
    /// A job, by its position in the backlog.
    Job(usize),
    Timer(OrdStatus, CancelCause),
}

/// The resting orders that an arriving one may meet.
#[derive(Clone, Copy)]
pub(super) struct Path {
    pub(super) instrument: InstrumentIndex,
    pub(super) side: Side,
    /// `None`: any price.
    pub(super) limit: Option<Ticks>,
    /// `None`: everything within the limit.
    pub(super) lots: Option<i64>,
    /// The owner whose orders the arriving order does not trade with.
    pub(super) own: Option<(Identity, SelfTradeScope)>,
}

impl Path {
    /// Everything that an order of this side could trade with.
    pub(super) fn up_to(instrument: InstrumentIndex, side: Side, limit: Option<Ticks>) -> Self {
        Self { instrument, side, limit, lots: None, own: None }
    }

    /// The best opposite price.
    pub(super) fn top(instrument: InstrumentIndex, side: Side) -> Self {
        Self { lots: Some(1), ..Self::up_to(instrument, side, None) }
    }
}

impl Engine {
    /// Removes one pending cancel before this stop is triggered: itself, or one in its path. `false`:
    /// there is none.
    #[inline]
    pub(crate) fn cancel_pending_before_order(
        &mut self,
        slot: Slot,
        sink: &mut Output<'_>,
    ) -> bool {
        if !self.backlog.is_active {
            return false;
        }
        let order = *self.orders.get(slot);
        // The limit of a trailing stop is still to be set.
        let limit = (!order.is_market()).then_some(order.ticks);
        let pending = self
            .pending_cancel_at(slot)
            .or_else(|| self.pending_cancel_for(&order, limit, order.open_lots()));
        self.cancel_any_pending(pending, sink)
    }

    /// [`Self::cancel_pending_before_order`] for an exit and its sibling.
    pub(crate) fn cancel_pending_before_exit(
        &mut self,
        exit: OrderId,
        sink: &mut Output<'_>,
    ) -> bool {
        let waits = |slot: &Slot| self.orders.get(*slot).role == ListRole::Exit;
        let Some(slot) = self.books.find(exit).filter(waits) else { return false };
        let [other, _] = self.orders.others(slot);
        self.cancel_pending_before_order(slot, sink)
            || other.is_some_and(|other| self.cancel_pending_before_order(other, sink))
    }

    /// Removes one pending cancel from the crossed part of a book. `false`: there is none.
    pub(crate) fn cancel_pending_before_uncross(
        &mut self,
        instrument: InstrumentIndex,
        sink: &mut Output<'_>,
    ) -> bool {
        self.backlog.is_active
            && [Side::Buy, Side::Sell].into_iter().any(|side| {
                let best = AuctionSide::of(self, instrument, side)
                    .for_pricing()
                    .best()
                    .map(|(ticks, _)| ticks);
                // Under rules 16, market orders take part wherever they rest.
                let market = AuctionSide::of(self, instrument, opposite(side))
                    .for_pricing()
                    .worst_market_price();
                let best = best.map(|best| better_limit(side, best, market.unwrap_or(best)));
                let pending = best.and_then(|best| {
                    self.pending_cancel_in(Path::up_to(instrument, side, Some(best)))
                });
                self.cancel_any_pending(pending, sink)
            })
    }

    /// Removes a pending cancel anywhere in a call with market orders: any limit can move their
    /// collar.
    pub(crate) fn cancel_pending_before_collar(
        &mut self,
        instrument: InstrumentIndex,
        sink: &mut Output<'_>,
    ) -> bool {
        self.backlog.is_active
            && self.rules.has_auction_collars()
            && self.has_market_orders(instrument)
            && Side::ALL.into_iter().any(|side| {
                let end = self.instruments[instrument].all_prices().end_for(side);
                let pending = self.pending_cancel_in(Path::up_to(instrument, side, Some(end)));
                self.cancel_any_pending(pending, sink)
            })
    }

    /// Removes this order if it is pending cancel.
    pub(crate) fn cancel_if_pending(&mut self, slot: Slot, sink: &mut Output<'_>) -> bool {
        self.cancel_any_pending(self.pending_cancel_at(slot), sink)
    }

    /// Returns whether there was an order to remove.
    fn cancel_any_pending(
        &mut self,
        pending: Option<PendingCancel>,
        sink: &mut Output<'_>,
    ) -> bool {
        let Some(pending) = pending else { return false };
        self.complete_pending_cancel(pending, sink);
        true
    }

    /// A pending cancel in the path of an open order with these terms.
    pub(super) fn pending_cancel_for(
        &mut self,
        order: &Order,
        limit: Option<Ticks>,
        lots: i64,
    ) -> Option<PendingCancel> {
        let Owner { session, account, .. } = *self.owners.get(order.owner);
        let own = self.self_trade_identity(session, account, order.self_trade);
        let Order { instrument, side, .. } = *order;
        let by_quote = order.stop_kind() == Kind::QuotedStop;
        let at_top =
            if by_quote { self.pending_cancel_in(Path::top(instrument, side)) } else { None };
        at_top.or_else(|| {
            self.pending_cancel_in(Path { instrument, side, limit, lots: Some(lots), own })
        })
    }

    /// See [`Path::own`].
    pub(super) fn self_trade_identity(
        &self,
        session: SessionIndex,
        account: u32,
        mode: SelfTrade,
    ) -> Option<(Identity, SelfTradeScope)> {
        let scope = self.sessions[session].self_trade_scope;
        (mode != SelfTrade::Allow).then(|| (self.identity_of(session, account), scope))
    }

    pub(super) fn pending_cancel_in(&mut self, path: Path) -> Option<PendingCancel> {
        let mut visited = 0;
        let mut kinds = [Kind::Shown, Kind::Hidden, Kind::Whole].into_iter();
        let pending = kinds.find_map(|kind| self.pending_cancel_of_kind(&path, kind, &mut visited));
        self.charge_steps(visited / ORDERS_PER_STEP);
        pending
    }

    /// Walks one ladder until the path's limit or quantity is reached. With pro rata matching, all
    /// orders of the last price are in the path.
    fn pending_cancel_of_kind(
        &self,
        path: &Path,
        kind: Kind,
        visited: &mut u64,
    ) -> Option<PendingCancel> {
        let is_shared = kind == Kind::Shown && self.books.book(path.instrument.0).is_pro_rata();
        let mut lots = 0;
        let mut previous_ticks = 0;
        for (count, slot) in
            (0..).zip(self.books.walk(path.instrument.0, kind, opposite(path.side)))
        {
            let ticks = self.orders.get(slot).ticks;
            let is_beyond =
                |limit| if path.side == Side::Buy { ticks > limit } else { ticks < limit };
            let has_enough = |wanted| lots >= wanted || count > self.venue.work.fills_max;
            let shares_price = is_shared && ticks == previous_ticks;
            if path.limit.is_some_and(is_beyond)
                || path.lots.is_some_and(has_enough) && !shares_price
            {
                break;
            }
            if let Some(pending) = self.pending_cancel_at(slot) {
                return Some(pending);
            }
            if !path.own.is_some_and(|(own, scope)| self.books.belongs_to(own, scope, slot)) {
                lots += self.books.shown_lots(slot);
            }
            previous_ticks = ticks;
            *visited += 1;
        }
        None
    }

    /// This order if it is pending cancel, or else such an order of its list.
    pub(super) fn pending_cancel_at(&self, slot: Slot) -> Option<PendingCancel> {
        if !self.backlog.is_active {
            return None;
        }
        let mut list = std::iter::once(slot).chain(self.orders.others(slot).into_iter().flatten());
        list.find_map(|slot| {
            Some(PendingCancel { slot, source: self.cancel_source(self.orders.get(slot))? })
        })
    }

    pub(crate) fn is_pending_cancel(&self, slot: Slot) -> bool {
        self.backlog.is_active && self.cancel_source(self.orders.get(slot)).is_some()
    }

    fn cancel_source(&self, order: &Order) -> Option<CancelSource> {
        let Owner { session, account, .. } = *self.owners.get(order.owner);
        let hits = |filter: CancelFilter| {
            self.is_in_scope(filter.scope, session, account)
                && filter.instrument.is_none_or(|at| at == order.instrument)
                && filter.side.is_none_or(|side| side == order.side)
                && (order.is_quote || !filter.quotes_only)
        };
        let is_cancelled_by =
            |job: &Job| job.work.cancels().is_some_and(hits) && !self.job_spares(job, order);
        if let Some(job) = self.backlog.jobs.iter().position(is_cancelled_by) {
            return Some(CancelSource::Job(job));
        }
        let session_state = &self.sessions[session];
        let now = self.now;
        let is_over = |due: Option<u64>| due.is_some_and(|due| due <= now);
        let (status, cause) = if !order.is_of_new_day && self.is_ahead_of_day_end(order) {
            (OrdStatus::Expired, CancelCause::DayEnd)
        } else if (1..=now).contains(&order.expire_time) {
            (OrdStatus::Expired, CancelCause::ExpireTime)
        } else if is_over(session_state.grace_ends) && !session_state.spares(order.time_in_force) {
            (OrdStatus::Canceled, CancelCause::Disconnect)
        } else if is_over(session_state.dead_man.due)
            && session_state.last_in + session_state.dead_man.silence_ns <= now
        {
            (OrdStatus::Canceled, CancelCause::DeadMan)
        } else {
            return None;
        };
        Some(CancelSource::Timer(status, cause))
    }

    /// Whether a job leaves an order in its scope open.
    fn job_spares(&self, job: &Job, order: &Order) -> bool {
        let firm = self.cancelling_hub_firm(&job.work, &job.origin.requester);
        !self.is_seen_by(firm, Entry::Open(order.slot()))
            || matches!(job.work, Work::Mass(mass) if self.is_spared(order, &mass))
    }

    /// Whether this is an order of the day, in a slot that an unfinished end of day will still check.
    pub(crate) fn is_ahead_of_day_end(&self, order: &Order) -> bool {
        let is_ahead = || self.backlog.day_end_cursor().is_some_and(|from| from <= order.slot().0);
        (self.day_ends <= self.now || is_ahead()) && self.ends_with_day(order)
    }

    pub(super) fn is_in_scope(&self, scope: Scope, session: SessionIndex, account: u32) -> bool {
        match scope {
            Scope::Session(selected) => selected == session,
            Scope::User(user) => user == self.sessions[session].user,
            Scope::UserOfFirm { firm, user } => {
                let own = &self.sessions[session];
                firm == firm_of_user(own.firm) && user == own.user
            }
            Scope::Account(selected)
            | Scope::Reserving { account: selected, .. }
            | Scope::Uncovered(selected) => selected == account,
            Scope::Firm(firm) => firm == self.risk.accounts().get(account).firm,
            Scope::Everyone => true,
        }
    }

    /// Ends a pending cancel as its job or timer would have.
    pub(super) fn complete_pending_cancel(
        &mut self,
        PendingCancel { slot, source }: PendingCancel,
        sink: &mut Output<'_>,
    ) {
        let job = match source {
            CancelSource::Timer(status, cause) => {
                return self.end_order(slot, status, cause, None, sink);
            }
            CancelSource::Job(job) => job,
        };
        debug_assert!(
            self.backlog.jobs[job].work.cancels().is_some(),
            "only a cancel job has pending cancels"
        );
        let before = self.books.live();
        match self.backlog.jobs[job].work {
            Work::Mass(mass) => self.end_order(slot, mass.status(), mass.cause, None, sink),
            Work::QuoteCancel(cancel) => self.cancel_quote(&cancel, slot, sink),
            _ => unreachable!("no other job cancels"),
        }
        // Other orders of its list may have ended with it.
        let ended = (before - self.books.live()) as u32;
        match &mut self.backlog.jobs[job].work {
            Work::Mass(mass) => mass.affected += ended,
            Work::QuoteCancel(cancel) => cancel.withdrawn += ended,
            _ => unreachable!("no other job cancels"),
        }
    }

    /// An order is about to lose its slot: moves the suspended mass actions that point at it.
    #[cold]
    pub(crate) fn move_jobs_past(&mut self, slot: Slot, status: OrdStatus) {
        let mut jobs = std::mem::take(&mut self.backlog.jobs);
        for job in &mut jobs {
            let Work::Mass(mass) = &mut job.work else { continue };
            if mass.next == Some(slot) {
                mass.next = self.order_after(slot, mass.instrument);
            }
            if let MassResponse::Status { held: Some(held), .. } = &mut mass.response
                && matches!(*held, Held::Open(open) if open == slot)
            {
                let order = self.orders.get(slot);
                let outcome = outcome_of(&self.instruments[order.instrument], order, status);
                *held = Held::Ended(self.status_report(self.ids.of_open(slot), &outcome));
            }
        }
        self.backlog.jobs = jobs;
    }
}
