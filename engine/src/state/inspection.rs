//! Reads the state for monitoring and for the operator's lists. Changes nothing.

use crate::limits::owners_max;
use crate::state::backlog::Work;
use crate::state::book::slot::OrderId;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::orders::cl_ord_ids::ClOrdId;
use crate::state::orders::table::Order;
use crate::state::sessions::hours::HOURS_MAX;
use crate::state::sessions::{permissions, subscriptions};
use crate::state::tasks::Scope;
use sbe_schemas::order_entry::ExecutionReportTrade;
use std::collections::BTreeSet;

/// A table that rejects additions when it is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Capacity {
    /// The label of its metrics.
    pub name: &'static str,
    /// Entries in use.
    pub used: usize,
    /// Entries that fit.
    pub limit: usize,
}

/// Every such table of the partition. The work grows with the number of sessions only.
pub fn capacities(engine: &Engine) -> Vec<Capacity> {
    let limits = &engine.limits;
    let accounts = engine.risk.accounts();
    let parked = engine.sessions.iter().map(|session| session.parked.count()).sum();
    let hours = engine.hours.iter().filter(|row| row.now.or(row.next).is_some()).count();
    let (queued, queued_max) = engine.backlog.requests.used_and_max_bytes(limits);
    let archived = engine.admin.archived.len();
    let all = [
        ("sessions", engine.sessions.len(), limits.sessions_max),
        ("instruments", engine.instruments.len() - archived, limits.instruments_max - archived),
        ("assets", engine.risk.money().assets_len() as usize, limits.assets_max),
        ("firms", accounts.firms().len(), limits.accounts_max),
        ("accounts", accounts.count() as usize, limits.accounts_max),
        ("orders", engine.books.live(), limits.orders_max),
        ("price_pages", engine.books.used_pages(), limits.pages_max),
        ("trailing_stops", engine.trailing.count(), engine.venue.work.trailing_stops_max as usize),
        ("session_accounts", engine.owners.all().len(), owners_max(limits)),
        ("permissions", engine.permissions.used(), permissions::sizes(limits).0),
        ("account_subscriptions", engine.subscriptions.count(), subscriptions::ALL_MAX),
        ("messages_after_gaps", parked, limits.parked_max),
        ("waiting_request_bytes", queued, queued_max),
        ("hours", hours, HOURS_MAX),
        ("schedule_lines", engine.timetable.iter().flatten().count(), engine.schedule_lines_max()),
    ];
    all.map(|(name, used, limit)| Capacity { name, used, limit }).into()
}

/// A session's reports of the trades that are kept and not busted, in no particular order.
pub fn trades_of(
    engine: &Engine,
    session: SessionIndex,
) -> impl Iterator<Item = &ExecutionReportTrade> {
    let sides = engine.trades.standing().flat_map(|trade| trade.owners.iter().zip(&trade.reports));
    sides
        .filter(move |(owner, _)| engine.owners.get(**owner).session == session)
        .map(|(_, report)| report)
}

/// A trade that is kept and not busted.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct StandingTrade<'a> {
    /// Nanoseconds UTC.
    pub time: u64,
    /// The index of the buyer's account.
    pub buyer: u32,
    /// The index of the seller's account.
    pub seller: u32,
    /// The buyer's report.
    pub report: &'a ExecutionReportTrade,
}

/// The trade with this id, if it can still be busted.
pub fn standing_trade(engine: &Engine, trade_id: u64) -> Option<StandingTrade<'_>> {
    let kept = engine.trades.get(trade_id)?;
    let [buyer, seller] = kept.owners.map(|owner| engine.owners.get(owner).account);
    Some(StandingTrade { time: kept.time, buyer, seller, report: &kept.reports[0] })
}

/// The open order with this id, and the index of its account.
pub fn open_order(engine: &Engine, id: OrderId) -> Option<(&Order, u32)> {
    let order = engine.orders.get(engine.books.find(id)?);
    Some((order, engine.owners.get(order.owner).account))
}

/// Whose orders are listed.
#[derive(Clone, Copy, Debug)]
pub enum OrdersOf {
    /// A session's, account by account.
    Session(SessionIndex),
    /// An account's, session by session.
    Account(u32),
}

/// Lists open orders from `first` on, without reading those before it. `None`: that order has
/// ended, or is not in the list.
pub fn orders_from(
    engine: &Engine,
    of: OrdersOf,
    first: Option<OrderId>,
) -> Option<impl Iterator<Item = (SessionIndex, &Order, &ClOrdId)>> {
    let scope = match of {
        OrdersOf::Session(session) => Scope::Session(session),
        OrdersOf::Account(account) => Scope::Account(account),
    };
    let owner_from = move |at| engine.lookups.owners.member_from(scope, at);
    let first = match first {
        None => None,
        Some(id) => {
            let slot = Some(id.slot()).filter(|slot| engine.books.lives(*slot))?;
            let order = Some(engine.orders.get(slot)).filter(|order| order.id == id)?;
            Some((owner_from(order.owner).filter(|at| *at == order.owner)?, slot))
        }
    };
    let first_owner = owner_from(first.map_or(0, |(owner, _)| owner));
    let owners = std::iter::successors(first_owner, move |at| owner_from(at + 1));
    Some(owners.flat_map(move |at| {
        let owner = engine.owners.get(at);
        let resumed = first.filter(|(owner, _)| *owner == at).map(|(_, slot)| slot);
        let slots = std::iter::successors(resumed.or(owner.orders.first()), move |slot| {
            engine.orders.own_after(*slot)
        });
        slots.map(move |slot| (owner.session, engine.orders.get(slot), engine.ids.of_open(slot)))
    }))
}

/// Whether the instrument with this index has expired.
pub fn has_expired(engine: &Engine, at: usize) -> bool {
    engine.admin.calendar.has_expired(InstrumentIndex(at as u32))
}

/// The number of each group with the index of each of its instruments.
pub fn group_members(engine: &Engine) -> &BTreeSet<(u32, u32)> {
    &engine.admin.calendar.members
}

/// The number of each line in use, and whether it names a group.
pub fn schedule_lines(engine: &Engine) -> impl Iterator<Item = (u32, bool)> {
    let used = (0..).zip(&engine.timetable).filter(|(_, line)| line.is_some());
    used.map(|(number, _)| (number, engine.admin.calendar.line_groups.contains_key(&number)))
}

/// The end of the day whose closing auctions are due by this time, and are not over yet.
pub fn day_with_open_close(engine: &Engine, time: u64) -> Option<u64> {
    if engine.recovery.is_active() || !engine.rules.uncrosses_before_day_end() {
        return None;
    }
    let has_suspended_phases =
        engine.backlog.jobs.iter().any(|it| matches!(it.work, Work::Phases(_)));
    if engine.day_ends <= time {
        let is_open = engine.schedule_ends_call_at(engine.day_ends) || has_suspended_phases;
        return is_open.then_some(engine.day_ends);
    }
    let is_open = has_suspended_phases && engine.backlog.day_end_cursor().is_some();
    Some(engine.recovery.day_began).filter(|began| is_open && *began != 0)
}
