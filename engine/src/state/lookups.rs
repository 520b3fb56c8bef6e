//! Secondary indexes, so that no command scans a table for the rows it needs.
//!
//! They follow from the rest of the state. Snapshots and the state hash do not include them.

use crate::collections::bit_grid::BitGrid;
use crate::collections::extent::tables;
use crate::collections::ordered_map::{Groups, OrderedMap};
use crate::limits::{Limits, owners_max};
use crate::state::book::Kind;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::orders::by_instrument::OrdersByInstrument;
use crate::state::orders::table::Owner;
use crate::state::sessions::session::{Session, firm_of_user};
use crate::state::tasks::Scope;
use sbe_schemas::types::{Side, TimeInForce};
use std::ops::RangeInclusive;

/// Sessions by user number or firm number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SessionGroup {
    User { user: u32, firm: u32 },
    Firm(u32),
    DropCopies(u32),
    Customers(u32),
}

impl SessionGroup {
    /// The groups of a user number in all firms.
    pub(crate) const fn of_user(user: u32) -> RangeInclusive<Self> {
        Self::User { user, firm: 0 }..=Self::User { user, firm: u32::MAX }
    }

    pub(crate) const fn of_user_in_firm(user: u32, firm: u32) -> RangeInclusive<Self> {
        Self::User { user, firm }..=Self::User { user, firm }
    }
}

/// The phase change that ends an order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum EndsWith {
    AnyAuction,
    /// The same for a market order in the book.
    AnyAuctionAsMarketOrder,
    Close,
}

pub(crate) struct Lookups {
    pub(crate) symbols: OrderedMap<[u8; 16], InstrumentIndex>,
    pub(crate) comp_ids: OrderedMap<[u8; 24], SessionIndex>,
    pub(crate) sessions: Groups<SessionGroup>,
    /// For every scope but `Everyone`, `Reserving` and `Uncovered`. User 0 has no `UserOfFirm`.
    pub(crate) owners: Groups<Scope>,
    pub(crate) orders: OrdersByInstrument,
    /// Slots of the orders that end with a phase.
    pub(crate) auction_orders: Groups<(InstrumentIndex, EndsWith)>,
    /// By session: bid and offer of each instrument, where it may have a quote.
    pub(crate) quoted_sides: BitGrid,
    /// Room to rank the orders of a call. The content does not outlive a command.
    call_buyers: Vec<Slot>,
    call_sellers: Vec<Slot>,
}

tables!(Lookups: sessions, owners, auction_orders, quoted_sides, orders, call_buyers, call_sellers);

impl Lookups {
    pub(crate) fn new(seed: u64) -> Self {
        Self {
            symbols: OrderedMap::default(),
            comp_ids: OrderedMap::default(),
            sessions: Groups::default(),
            owners: Groups::default(),
            orders: OrdersByInstrument::new(seed),
            auction_orders: Groups::default(),
            quoted_sides: BitGrid::default(),
            call_buyers: Vec::new(),
            call_sellers: Vec::new(),
        }
    }

    pub(crate) fn resize(&mut self, limits: &Limits) {
        self.symbols.reserve(limits.instruments_max);
        self.comp_ids.reserve(limits.sessions_max);
        self.sessions.reserve(3 * limits.sessions_max);
        self.owners.reserve(5 * owners_max(limits));
        self.orders.resize(limits);
        self.auction_orders.reserve(limits.orders_max);
        self.quoted_sides.grow(limits.sessions_max, limits.orders_max);
        for stack in [&mut self.call_buyers, &mut self.call_sellers] {
            stack.clear();
            stack.reserve_exact(limits.orders_max);
        }
    }

    pub(crate) const fn call_stack_mut(&mut self, side: Side) -> &mut Vec<Slot> {
        match side {
            Side::Buy => &mut self.call_buyers,
            Side::Sell => &mut self.call_sellers,
        }
    }
}

impl Engine {
    /// The instrument with this symbol, NUL padded.
    pub fn find_instrument(&self, symbol: &[u8; 16]) -> Option<InstrumentIndex> {
        self.lookups.symbols.get(*symbol)
    }

    /// The session with this CompID, NUL padded.
    pub fn find_session(&self, comp_id: &[u8; 24]) -> Option<SessionIndex> {
        self.lookups.comp_ids.get(*comp_id)
    }

    /// Adds a session to its groups, or removes it before its definition changes.
    pub(crate) fn index_session(&mut self, at: SessionIndex, is_member: bool) {
        let s = &self.sessions[at];
        let lookups = &mut self.lookups;
        lookups.comp_ids.insert(s.comp_id, at);
        let firm = firm_of_user(s.firm);
        let user = s.user;
        lookups.sessions.set(SessionGroup::User { user, firm }, at.0, is_member);
        lookups.sessions.set(SessionGroup::Firm(s.firm), at.0, is_member);
        if s.is_drop_copy {
            lookups.sessions.set(SessionGroup::DropCopies(s.firm), at.0, is_member);
        }
        if s.serves_customers {
            lookups.sessions.set(SessionGroup::Customers(s.firm), at.0, is_member);
        }
        let mut from = 0;
        while let Some(owner) = lookups.owners.member_from(Scope::Session(at), from) {
            lookups.owners.set(Scope::User(user), owner, is_member);
            if user != 0 {
                lookups.owners.set(Scope::UserOfFirm { firm, user }, owner, is_member);
            }
            from = owner + 1;
        }
    }

    pub(crate) fn index_owner(&mut self, owner: u32) {
        let Owner { session, account, .. } = *self.owners.get(owner);
        self.lookups.orders.add_owner(owner);
        let user = Scope::User(self.sessions[session].user);
        let firm = Scope::Firm(self.risk.accounts().get(account).firm);
        for scope in [Scope::Session(session), user, Scope::Account(account), firm] {
            self.lookups.owners.set(scope, owner, true);
        }
        let Session { firm, user, .. } = self.sessions[session];
        if user != 0 {
            self.lookups.owners.set(
                Scope::UserOfFirm { firm: firm_of_user(firm), user },
                owner,
                true,
            );
        }
    }

    /// Adds an order that rests or waits, or removes one that ends, if it ends with a phase.
    #[inline]
    pub(crate) fn index_auction_order(&mut self, slot: Slot, is_member: bool) {
        let order = self.orders.get(slot);
        let is_market = order.is_active_market();
        let of = |end| (order.instrument, end);
        if order.time_in_force == TimeInForce::AtTheClose {
            self.lookups.auction_orders.set(of(EndsWith::Close), slot.0, is_member);
        }
        // A market order that waits for the close is not in the book yet.
        let waits = || self.books.resting_as(slot) == Some(Kind::Waiting);
        if is_market && !waits() {
            let group = of(EndsWith::AnyAuctionAsMarketOrder);
            self.lookups.auction_orders.set(group, slot.0, is_member);
        } else if order.time_in_force == TimeInForce::AtTheOpening {
            self.lookups.auction_orders.set(of(EndsWith::AnyAuction), slot.0, is_member);
        }
    }

    /// Builds the indexes and the timer queue after a snapshot was read. Sessions are indexed
    /// already.
    pub(crate) fn rebuild_lookups(&mut self) {
        for at in (0..self.instruments.len() as u32).map(InstrumentIndex) {
            self.lookups.symbols.insert(self.instruments[at].symbol, at);
            self.schedule_instrument_timers(at);
        }
        (0..self.sessions.len() as u32)
            .for_each(|at| self.schedule_session_timers(SessionIndex(at)));
        for owner in 0..self.owners.all().len() as u32 {
            self.index_owner(owner);
            let mut next = self.owners.get(owner).orders.first();
            while let Some(slot) = next {
                self.lookups.orders.push(&mut self.orders, slot);
                self.index_auction_order(slot, true);
                next = self.orders.own_after(slot);
            }
        }
        self.update_calendar_due();
    }
}
