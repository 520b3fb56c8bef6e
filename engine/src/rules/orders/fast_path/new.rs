//! The fast path of a new order.

use super::terms::{
    Placement, has_special_checks, limit_price, may_count_above_limit, tradable_lots,
};
use super::{count_request, is_next_in_sequence, sender};
use crate::log::Rules;
use crate::log::emitter::emitter;
use crate::log::event::{Event, write_message};
use crate::log::output::Output;
use crate::rules::emit::next_head;
use crate::rules::orders::counted_price::Pricing;
use crate::rules::prefetch::Prepared;
use crate::state::book::slot::Slot;
use crate::state::book::{Books, Kind, opposite};
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::market::instrument::Instrument;
use crate::state::orders::table::{Order, Owner};
use crate::state::risk::exposure::Exposure;
use crate::state::sessions::session::Session;
use crate::state::units::TickPrice;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{
    Boolean, Conditions, Decimal8Null, EventFlags, OrdType, SelfTrade, Side, TimeInForce,
};

impl Engine {
    #[inline(always)]
    pub(super) fn enter_plain<const IS_ROUTED: bool>(
        &mut self,
        new: &j::NewOrder,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        match new.price.get() {
            Some(_) => self.enter_plain_order::<IS_ROUTED, false>(new, prepared, sink),
            None => self.enter_market_order::<IS_ROUTED>(new, prepared, sink),
        }
    }

    /// Market orders have their own copy of the code, so that limit orders do not pay for their
    /// checks.
    #[inline(never)]
    fn enter_market_order<const IS_ROUTED: bool>(
        &mut self,
        new: &j::NewOrder,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        self.enter_plain_order::<IS_ROUTED, true>(new, prepared, sink)
    }

    #[inline(always)]
    fn enter_plain_order<const IS_ROUTED: bool, const IS_MARKET: bool>(
        &mut self,
        new: &j::NewOrder,
        prepared: &Prepared<'_>,
        sink: &mut Output<'_>,
    ) -> Option<()> {
        // 1. Check.
        let session_index = sender(&new.head);
        let session = self.sessions.get(session_index.place())?;
        if !is_next_in_sequence::<IS_ROUTED>(session, &new.head) || has_rare_terms(new) {
            return None;
        }
        let cl_ord_id = prepared.cl_ord_id.of(session_index, &new.cl_ord_id);
        if !(self.ids.is_new(cl_ord_id, &session.finished) && self.ids.has_room(1)) {
            return None;
        }
        let owner_index = self.find_plain_owner(session_index, session, new)?;
        let self_trade = match new.self_trade.known()? {
            SelfTrade::SessionDefault => session.self_trade,
            mode => mode,
        };
        let instrument = InstrumentIndex(new.instrument.get().wrapping_sub(1));
        let definition = self.instruments.get(instrument.place())?;
        let placement =
            placement::<IS_MARKET>(&self.books, self.rules, instrument, definition, new)?;
        let Placement { side, ord_type, time_in_force, conditions, price, lots, .. } = placement;
        let is_admissible = (!has_special_checks(session, definition, conditions)
            || self.passes_special_checks(session_index, &{ placement }))
            && self.books.has_unreserved_slot()
            && self.books.has_unreserved_price(instrument.0, Kind::Shown, side, price.0);
        if !is_admissible {
            return None;
        }
        let account = self.owners.get(owner_index).account;
        let exposure = self.risk.new_exposure(account, instrument.0, side, price, lots);
        if may_count_above_limit(&self.books, definition, &exposure)
            && !self.passes_at_counted_price(&{ exposure })
        {
            return None;
        }
        // A market buy counts at a price up to its limit. Unless that can be negative, passing at
        // the limit saves the walk through the book.
        let is_market_buy = IS_MARKET && side == Side::Buy;
        if is_market_buy && definition.ticks_below != 0 || !self.risk.enter_plain(None, &exposure) {
            if !is_market_buy {
                return None;
            }
            let counted = self.count_market_buy(session_index, new, &{ exposure })?;
            if !self.risk.enter_market_buy(&{ exposure }, counted) {
                return None;
            }
        }

        // 2. Store.
        let session = &mut self.sessions[session_index];
        let owner = self.owners.get_mut(owner_index);
        count_request!(self, session, new.head, IS_ROUTED);
        let id = self.books.allocate_order_id(owner_index);
        let slot = id.slot();
        let order = Order {
            id,
            lots: lots.0,
            ticks: price.0,
            cl_ord_id: self.ids.insert(cl_ord_id, id),
            owner: owner_index,
            instrument,
            maker_ppm: exposure.maker_ppm,
            taker_ppm: exposure.taker_ppm,
            side,
            ord_type,
            time_in_force,
            conditions,
            self_trade,
            capacity: new.capacity,
            parties: new.parties,
            ..Order::BLANK
        };
        self.third_parties.set(slot, 0);
        let link = self.lookups.orders.append(&mut self.orders, &order);
        let record = self.orders.insert_plain(order, link, &mut owner.orders);
        if conditions != Conditions::EMPTY || session.copied_to.is_some() || session.has_hours() {
            self.confirm_with_extra_events(session_index, slot, sink);
            return Some(());
        }

        // 3. Report, then trade or rest.
        let mut emitter = emitter!(self, sink);
        let exec_id = emitter.counters.take_exec_id();
        let cause = emitter.cause();
        let event = emitter.sink.slot();
        event.head = next_head(session, session_index, EventFlags::EMPTY, cause);
        write_confirmation(event, new, Confirmed { order: &order, exec_id, owner, session });
        if IS_ROUTED {
            self.partitions.queue_plain_report(event);
        }
        emitter.publish();
        if self.books.may_trade(instrument.0, side, price.0) {
            self.trade_with_book(slot, false, 0, sink);
        } else if ord_type == OrdType::Market || time_in_force == TimeInForce::ImmediateOrCancel {
            self.rest_or_cancel(slot, sink);
        } else {
            self.books.rest_shown(slot, instrument.0, side, price.0, lots.0);
            emitter.publish_add(self.books.book_mut(instrument.0), definition, record, lots.0);
            self.note_best_price_change(instrument);
        }
        Some(())
    }

    /// The price at which a market order to buy counts for the risk checks.
    #[inline(never)]
    fn count_market_buy(
        &self,
        session: SessionIndex,
        new: &j::NewOrder,
        order: &Exposure,
    ) -> Option<TickPrice> {
        if self.rules.shares_market_buy_check() {
            return Some(self.counted_exposure(order, Pricing::CurrentOffers).price());
        }
        // Earlier programs counted the order at its limit, which is too little at negative prices.
        // Their logs replay with that fault for exactly the orders that their fast path took.
        let own = self.owners.get(self.sessions[session].own?).account;
        let has_parties = new.party_firm.get() | new.party_user.get() != 0;
        let has_collar = self.instruments[InstrumentIndex(order.instrument)].bands.collar_bps != 0;
        let was_fast = (self.rules.has_fast_path_for_all_accounts()
            || order.account == own && !has_parties)
            && (self.rules.has_fast_path_with_collars() || !has_collar);
        was_fast.then(|| order.price())
    }

    /// The owner for the order's account, if its Parties are those of the session. The first order
    /// for an account takes the general path, which adds the owner.
    #[inline(always)]
    fn find_plain_owner(
        &self,
        session_index: SessionIndex,
        session: &Session,
        new: &j::NewOrder,
    ) -> Option<u32> {
        let firm = new.party_firm.get();
        let user = new.party_user.get();
        if firm | user != 0 && !self.are_own_parties(session_index, firm, user) {
            return None;
        }
        let own = session.own?;
        if new.account == [0; 16] || new.account == self.owners.get(own).name {
            return Some(own);
        }
        self.known_owner(session_index, &new.account)
    }

    /// Reports and places an order that has further events: details, which the FIX reports of a
    /// post-only order need, or a drop copy.
    #[cold]
    #[inline(never)]
    fn confirm_with_extra_events(
        &mut self,
        session: SessionIndex,
        slot: Slot,
        sink: &mut Output<'_>,
    ) {
        if self.orders.get(slot).conditions == Conditions::EMPTY {
            self.report_new(slot, 0, sink);
            return self.place_order(slot, 0, sink);
        }
        self.store_order_details(session, slot, None);
        self.report_new(slot, 0, sink);
        self.rest_plain(slot, sink);
    }
}

/// Converts the terms of a new order. `None`: they are invalid, or not those of a plain order.
#[inline(always)]
fn placement<const IS_MARKET: bool>(
    books: &Books,
    rules: Rules,
    instrument: InstrumentIndex,
    definition: &Instrument,
    new: &j::NewOrder,
) -> Option<Placement> {
    use TimeInForce::{Day, GoodTillCancel, ImmediateOrCancel};
    let is_plain = |time: &_| matches!(time, Day | GoodTillCancel | ImmediateOrCancel);
    let time_in_force = new.time_in_force.known().filter(is_plain)?;
    let side = new.side.known()?;
    let lots = tradable_lots(definition, new.order_qty.get())?;
    let (ord_type, price) = match new.price.get() {
        Some(price) if !IS_MARKET && new.ord_type == OrdType::Limit.into() => {
            (OrdType::Limit, limit_price(definition, price)?)
        }
        None if IS_MARKET && new.ord_type == OrdType::Market.into() => {
            let best = books.best_of(instrument.0, opposite(side));
            let own_side = move || books.own_side(instrument.0, side, lots.0);
            (OrdType::Market, TickPrice(definition.protected(side, best, own_side, rules)))
        }
        _ => return None,
    };
    let conditions = new.conditions;
    Some(Placement { instrument, side, ord_type, time_in_force, conditions, price, lots })
}

/// The sources of a new order's report, other than its request.
struct Confirmed<'a> {
    order: &'a Order,
    exec_id: u64,
    owner: &'a Owner,
    session: &'a Session,
}

/// Writes the same report as `report_new`, for an order without conditions.
#[inline(always)]
fn write_confirmation(event: &mut Event, new: &j::NewOrder, confirmed: Confirmed<'_>) {
    let Confirmed { order, exec_id, owner, session } = confirmed;
    write_message!(
        event,
        oe::ExecutionReportNew {
            order_id: order.id.0.into(),
            exec_id: exec_id.into(),
            cl_ord_id: new.cl_ord_id,
            account: owner.name,
            instrument: new.instrument,
            user: session.user.into(),
            price: new.price,
            order_qty: new.order_qty,
            side: new.side,
            ord_type: new.ord_type,
            time_in_force: new.time_in_force,
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
            min_qty: Decimal8Null::NULL,
            expire_time: 0.into(),
            conditions: Conditions::EMPTY,
            copy_of: 0.into(),
            capacity: new.capacity,
            parties: new.parties,
            firm: session.firm.into(),
        }
    );
}

/// Whether the order has a term that only the general path handles. The optional values are
/// combined bit by bit, so that they cost one branch.
#[inline(always)]
fn has_rare_terms(new: &j::NewOrder) -> bool {
    let given = |value: Decimal8Null| (value.get().unwrap_or(i64::MIN) ^ i64::MIN) as u64;
    given(new.stop_px) | given(new.display_qty) | given(new.min_qty) | new.expire_time.get() != 0
        || new.head.extension_offset() != 0
        || new.unsupported != Boolean::False.into()
}
