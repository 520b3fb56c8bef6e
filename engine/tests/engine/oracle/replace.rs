//! §1.3: cancels and replaces.

use super::Oracle;
use super::names::{Ending, Target};
use super::order::{Order, Place, has_price, is_stop, opposite};
use super::output::{Name, Output, Text};
use super::permissions::{Denied, Requested};
use super::risk::{Risk, RiskQuery};
use super::venue::Instrument;
use sbe_schemas::journal as j;
use sbe_schemas::types::CxlRejReason as No;
use sbe_schemas::types::{
    Boolean, CancelCause, Conditions, CxlRejResponseTo, OrdStatus, OrdType, Phase, Side, SideCode,
    TimeInForce,
};

/// The fields that a cancel and a replace have in common.
#[derive(Clone, Copy)]
struct Change {
    session: usize,
    may_be_a_repeat: bool,
    name: Name,
    orig: Name,
    target: Target,
    instrument: u32,
    side: SideCode,
    response_to: CxlRejResponseTo,
}

/// The new terms of an accepted replace.
pub(crate) struct Terms {
    limit: i64,
    counted: Option<i64>,
    stop: Option<i64>,
    pub(crate) lots: i64,
    display: Option<i64>,
    pub(crate) loses_place: bool,
    /// Type, time in force and ExpireTime; `None`: they stay.
    kind: Option<(OrdType, TimeInForce, u64)>,
}

impl Oracle {
    /// Cancels are accepted in every phase, and from blocked clients.
    pub(crate) fn on_cancel_order(&mut self, c: &j::CancelOrder) {
        let session = c.head.session.get() as usize - 1;
        let (name, orig) = (Text(c.cl_ord_id), Text(c.orig_cl_ord_id));
        if self.is_answered(session, &c.head, name) {
            return;
        }
        let target = self.target(session, c.order_id.get(), orig);
        let cannot_have_run = matches!(target, Target::Open(_));
        let change = Change {
            session,
            may_be_a_repeat: self.may_be_a_repeat(session, &c.head, name) && !cannot_have_run,
            name,
            orig,
            target,
            instrument: c.instrument.get(),
            side: c.side,
            response_to: CxlRejResponseTo::Cancel,
        };
        match self.find_changed(change) {
            Err(reason) => self.reject_change(change, reason),
            Ok(slot) => {
                let order = self.order(slot).id;
                self.use_up(session, name, Ending::Used { order });
                self.end_on_request(slot, CancelCause::Client, Some(name));
            }
        }
    }

    pub(crate) fn on_replace_order(&mut self, c: &j::ReplaceOrder) {
        let session = c.head.session.get() as usize - 1;
        let (name, orig) = (Text(c.cl_ord_id), Text(c.orig_cl_ord_id));
        if self.is_answered(session, &c.head, name) {
            return;
        }
        let target = self.target(session, c.order_id.get(), orig);
        let cannot_have_run = matches!(target, Target::Open(slot) if self.order(slot).name == orig);
        let change = Change {
            session,
            may_be_a_repeat: self.may_be_a_repeat(session, &c.head, name) && !cannot_have_run,
            name,
            orig,
            target,
            instrument: c.instrument.get(),
            side: c.side,
            response_to: CxlRejResponseTo::Replace,
        };
        let found = self.find_changed(change);
        match found.and_then(|slot| Ok((slot, self.check_replace(slot, c)?))) {
            Err(reason) => self.reject_change(change, reason),
            Ok((slot, terms)) => self.replace(slot, name, &terms),
        }
    }

    pub(crate) fn on_order_status(&mut self, c: &j::OrderStatusRequest) {
        let session = c.head.session.get() as usize - 1;
        let name = Text(c.cl_ord_id);
        let known = if self.is_rejected(session, name) { Text([0; 36]) } else { name };
        let target = self.target(session, c.order_id.get(), known);
        let name = self.name_of(session, target).filter(|_| known == Text([0; 36])).unwrap_or(name);
        self.report_status(session, name, target, false);
    }

    pub(crate) fn report_status(&mut self, session: usize, name: Name, of: Target, again: bool) {
        let (order_id, status) = self.known_as(of);
        let session = session as u32 + 1;
        let terms = match of {
            Target::Open(slot) => self.terms_published(slot),
            _ => (None, None, 0, 0),
        };
        self.emit(Output::Status { session, order_id, cl_ord_id: name, status, terms, again });
    }

    /// StopPx, DisplayQty, ExpireTime and conditions.
    fn terms_published(&self, slot: u32) -> (Option<i64>, Option<i64>, u64, u8) {
        let order = self.order(slot);
        let i = &self.instruments[order.instrument];
        let (stop, display) = (order.stop.map(|s| s * i.tick), order.display.map(|d| d * i.lot));
        (stop, display, order.expires, order.conditions.0)
    }

    fn known_as(&self, target: Target) -> (u64, OrdStatus) {
        match target {
            Target::Open(slot) => (self.order(slot).id, self.order(slot).status()),
            Target::Finished { id, status } => (id, status),
            Target::Unknown => (0, OrdStatus::Rejected),
        }
    }

    /// The first checks of both: a used ClOrdID, an unknown order, a different instrument or side.
    fn find_changed(&self, change: Change) -> Result<u32, No> {
        if self.is_used(change.session, change.name) || change.may_be_a_repeat {
            return Err(No::DuplicateClOrdId);
        }
        match change.target {
            Target::Unknown => Err(No::UnknownOrder),
            Target::Finished { .. } => Err(No::TooLateToCancel),
            Target::Open(slot) => {
                let order = self.order(slot);
                let same = change.instrument == order.instrument as u32 + 1
                    && change.side.known() == Some(order.side);
                if same { Ok(slot) } else { Err(No::NotChangeable) }
            }
        }
    }

    fn reject_change(&mut self, change: Change, reason: No) {
        let (order_id, status) = self.known_as(change.target);
        self.emit(Output::CancelReject {
            session: change.session as u32 + 1,
            order_id,
            cl_ord_id: change.name,
            orig: self
                .name_of(change.session, change.target)
                .filter(|_| !self.was_accepted(change.session, change.orig))
                .unwrap_or(change.orig),
            status,
            response_to: change.response_to,
            reason,
        });
        if change.response_to == CxlRejResponseTo::Replace
            && matches!(change.target, Target::Open(_))
            && !change.may_be_a_repeat
            && !self.is_used(change.session, change.name)
        {
            self.use_up(change.session, change.name, Ending::Rejected { order: order_id });
        }
    }

    /// The generator asks this, so that books move.
    pub(crate) fn would_reject_replace(&self, slot: u32, c: &j::ReplaceOrder) -> bool {
        self.check_replace(slot, c).is_err()
    }

    #[expect(
        clippy::too_many_lines,
        reason = "the rulebook's checks, in the order of their rejects"
    )]
    pub(crate) fn check_replace(&self, slot: u32, c: &j::ReplaceOrder) -> Result<Terms, No> {
        let order = &self.with_new_terms(slot, c).ok_or(No::NotChangeable)?;
        let kind = (order.ord_type, order.time_in_force, order.expires);
        let i = &self.instruments[order.instrument];
        if !is_changeable(order, i, c) {
            return Err(No::NotChangeable);
        }
        match i.phase {
            Phase::Closed => return Err(No::ExchangeClosed),
            Phase::Halted => return Err(No::Halted),
            _ => {}
        }
        self.check_replace_blocks(order)?;
        let request = Requested {
            instrument: order.instrument,
            ord_type: order.ord_type,
            time_in_force: order.time_in_force,
            conditions: order.conditions,
            is_iceberg: order.display.is_some(),
            has_min: false,
        };
        self.check_permitted(order.session, &request).map_err(|denied| match denied {
            Denied::Instrument => No::NotPermittedInstrument,
            Denied::OrderType => No::NotPermittedOrderType,
        })?;
        let waits =
            order.place == Place::Trigger || (order.place == Place::Exit && order.is_stop());
        let (price, stop) = check_prices(order, i, c, waits)?;
        let lots = check_order_qty(order, i, c)?;
        if lots <= order.filled {
            // The new OrderQty is already filled, so the order ends and its other new terms do not
            // matter.
            let Order { limit, counted, stop, filled: lots, display, .. } = *order;
            return Ok(Terms {
                limit,
                counted,
                stop,
                lots,
                display,
                loses_place: true,
                kind: None,
            });
        }
        let display = check_display_qty(i, c, lots)?;
        let other_display = order.depends.other.and_then(|id| self.order(id as u32).display);
        if self.too_many_slices(lots - order.filled, display)
            || self.too_many_slices(lots, other_display)
        {
            return Err(No::TooManySlices);
        }
        let is_exit = order.depends.entry.is_some();
        if waits && !is_exit && self.is_reached(order.instrument, order.terms(), stop) {
            return Err(No::StopPxReached);
        }
        if let Some(price) = price
            && price != order.limit
            && !is_exit
        {
            let collared = matches!(order.ord_type, OrdType::Limit | OrdType::MarketToLimit);
            if self.outside_band(order.instrument, price) {
                return Err(No::PriceOutsideBand);
            }
            if collared && self.through_collar(order.instrument, order.side, price) {
                return Err(No::PriceThroughCollar);
            }
        }
        let (is_market, best) =
            (order.ord_type == OrdType::Market, self.best(order.instrument, opposite(order.side)));
        let mut limit = price.unwrap_or_else(|| match is_market {
            true => {
                i.protected(order.side, best, self.own_quote(order.instrument, order.side, lots))
            }
            false => i.provisional(order.side, stop),
        });
        let is_for_auction = self.order(slot).is_market();
        if is_for_auction {
            limit = order.limit;
        } else if is_market && order.side == Side::Buy {
            limit =
                Some(self.farthest(order.account, order.instrument, limit, lots - order.filled))
                    .filter(|price| *price != 0)
                    .unwrap_or(order.limit);
        }
        let kept_price = price.is_none_or(|price| price == order.limit);
        let same = kept_price && display == order.display && stop == order.stop;
        let loses_place = self.order(slot).may_rest() && !order.may_rest()
            || waits
            || is_exit
            || !same
            || lots > order.lots
            || i.replace_loses_place;
        let limit = if loses_place {
            self.behind(order.instrument, order.side, order.conditions, limit)
                .ok_or(No::PostOnlyWouldTrade)?
        } else {
            limit
        };
        if i.is_too_small(
            if price.is_some() {
                limit
            } else if is_for_auction {
                i.market.unwrap_or(i.price_max)
            } else {
                stop.or(best).unwrap_or(order.limit)
            },
            display.unwrap_or(lots),
        ) {
            return Err(No::NotionalTooSmall);
        }
        let changed = Order { limit, stop, lots, ..order.clone() };
        let mut counted = self.kept_price(&changed);
        if is_exit {
            return Ok(Terms {
                limit,
                counted,
                stop,
                lots,
                display,
                loses_place,
                kind: Some(kind),
            });
        }
        let other = order.depends.other.map(|other| self.order(other as u32).value());
        let query = RiskQuery {
            account: order.account,
            instrument: order.instrument,
            side: order.side,
            limit: self.counted_price(&changed).max(other.unwrap_or(0)),
            open: lots - order.filled,
            instead_of: Some(slot),
        };
        if self.is_reduction(order, &changed) {
            counted = self.kept_price_of_reduction(order, &changed);
            let other = other.unwrap_or(0);
            let limit = counted.unwrap_or(limit).max(other);
            if limit * query.open > order.value().max(other) * order.open() {
                self.check_open_notional(RiskQuery { limit, ..query }).map_err(reason)?;
            }
            self.check_balance(query, self.rates(order.account)).map_err(reason)?;
        } else {
            self.check_risk(query).map_err(reason)?;
        }
        Ok(Terms { limit, counted, stop, lots, display, loses_place, kind: Some(kind) })
    }

    /// The order with the type and time in force of a replace, if it may have them.
    fn with_new_terms(&self, slot: u32, c: &j::ReplaceOrder) -> Option<Order> {
        use TimeInForce::{Day, FillOrKill, GoodTillCancel, GoodTillDate, ImmediateOrCancel};
        let (order, ord_type, time_in_force) =
            (self.order(slot), c.ord_type.known()?, c.time_in_force.known()?);
        let lasts =
            matches!(order.time_in_force, Day | GoodTillCancel | GoodTillDate) && !order.is_quote;
        let is_listed = order.depends.other.is_some()
            || order.depends.entry.is_some()
            || self.orders.values().any(|exit| exit.depends.entry == Some(order.id));
        let may_end = lasts
            && !is_listed
            && order.ord_type == OrdType::Limit
            && order.display.is_none()
            && self.instruments[order.instrument].phase == Phase::Continuous
            && !order.has(Conditions::POST_ONLY)
            && !order.has(Conditions::POST_ONLY_SLIDE);
        let type_fits = match ord_type {
            OrdType::Market if order.ord_type != ord_type => {
                may_end && !order.has(Conditions::ALL_OR_NONE)
            }
            _ => ord_type == order.ord_type,
        };
        let time_fits = match time_in_force {
            _ if time_in_force == order.time_in_force => true,
            Day | GoodTillCancel => lasts,
            ImmediateOrCancel | FillOrKill => may_end,
            _ => false,
        };
        let expires = if time_in_force == GoodTillDate { order.expires } else { 0 };
        (type_fits && time_fits).then(|| Order {
            ord_type,
            time_in_force,
            expires,
            ..order.clone()
        })
    }

    fn check_replace_blocks(&self, order: &Order) -> Result<(), No> {
        let [by_session, by_user, by_account, by_firm] = self.blocked(order.session, order.account);
        match () {
            () if by_session => Err(No::BlockedSession),
            () if by_user => Err(No::BlockedUser),
            () if by_account => Err(No::BlockedAccount),
            () if by_firm => Err(No::BlockedFirm),
            () => Ok(()),
        }
    }

    fn replace(&mut self, slot: u32, name: Name, terms: &Terms) {
        let at = self.order(slot).instrument;
        let orig = self.change(slot, name, terms);
        self.report_replaced(slot, orig);
        self.replace_other(slot);
        if self.order(slot).open() == 0 {
            self.forget(slot, OrdStatus::Filled);
        } else if terms.loses_place && self.order(slot).depends.entry.is_none() {
            self.go(slot);
            self.look_at_stops(at);
        }
    }

    /// Gives an order its new terms and returns its previous ClOrdID.
    pub(crate) fn change(&mut self, slot: u32, name: Name, terms: &Terms) -> Name {
        let is_exit = self.order(slot).depends.entry.is_some();
        if terms.loses_place {
            self.unrest(slot);
        }
        let rates = self.rates(self.order(slot).account);
        let order = self.order_mut(slot);
        let (id, orig, session, before) = (order.id, order.name, order.session, order.part);
        if is_exit {
            order.place = Place::Exit;
        }
        if let Some(kind) = terms.kind {
            (order.ord_type, order.time_in_force, order.expires) = kind;
        }
        order.name = name;
        order.limit = terms.limit;
        order.counted = terms.counted;
        order.stop = terms.stop;
        order.lots = terms.lots;
        order.display = terms.display;
        (order.maker_ppm, order.taker_ppm) = rates;
        order.refit();
        self.use_up(session, orig, Ending::Used { order: id });
        if !terms.loses_place {
            self.publish_reduced(slot, before);
        }
        orig
    }

    fn report_replaced(&mut self, slot: u32, orig: Name) {
        let report = self.report(slot, self.order(slot).status());
        let order = self.order(slot);
        let i = &self.instruments[order.instrument];
        self.emit(Output::Replaced {
            session: order.session as u32 + 1,
            report,
            orig,
            leaves_qty: order.open() * i.lot,
            stop_px: order.stop.map(|stop| stop * i.tick),
            display_qty: order.display.map(|display| display * i.lot),
        });
    }
}

/// `NotChangeable`: what §1.3 says about type, time in force, StopPx and DisplayQty.
fn is_changeable(order: &Order, i: &Instrument, c: &j::ReplaceOrder) -> bool {
    let stop_px = c.stop_px.get();
    let stop_fits = match order.stop {
        None => stop_px.is_none(),
        // Its StopPx follows the market and is not given.
        Some(_) if !order.triggered && order.distance.is_some() => stop_px.is_none(),
        Some(_) if !order.triggered => stop_px.is_some(),
        Some(stop) => stop_px.is_none_or(|px| px == stop * i.tick),
    };
    c.ord_type.known() == Some(order.ord_type)
        && c.time_in_force.known() == Some(order.time_in_force)
        && c.unsupported.known() == Some(Boolean::False)

        && stop_fits
        // A stop has no Price that could be changed.
        && (has_price(order.ord_type) || c.price.get().is_none())
        && c.display_qty.get().is_some() == order.display.is_some()
}

/// Checks Price and StopPx and returns them in ticks. A triggered stop keeps its StopPx.
fn check_prices(
    order: &Order,
    i: &Instrument,
    c: &j::ReplaceOrder,
    waits: bool,
) -> Result<(Option<i64>, Option<i64>), No> {
    let ticks = |price: i64| i.ticks(price).ok_or(No::InvalidPriceIncrement);
    let price = match has_price(order.ord_type) {
        true => Some(ticks(c.price.get().ok_or(No::InvalidPriceIncrement)?)?),
        false => None,
    };
    let stop = match c.stop_px.get() {
        Some(stop) if waits && is_stop(order.ord_type) => Some(ticks(stop)?),
        _ => order.stop,
    };
    let above = |price: Option<i64>| price.is_some_and(|price| price > i.price_max);
    if above(price) || above(stop) { Err(No::PriceAboveMax) } else { Ok((price, stop)) }
}

fn check_order_qty(order: &Order, i: &Instrument, c: &j::ReplaceOrder) -> Result<i64, No> {
    let lots = i.lots(c.order_qty.get()).ok_or(No::IncorrectQuantity)?;
    if c.order_qty.get() > i.quantity_max && lots > order.lots {
        Err(No::QuantityTooLarge)
    } else {
        Ok(lots)
    }
}

fn check_display_qty(i: &Instrument, c: &j::ReplaceOrder, lots: i64) -> Result<Option<i64>, No> {
    let Some(qty) = c.display_qty.get() else { return Ok(None) };
    let display = i.lots(qty).filter(|display| *display <= lots);
    display.map(Some).ok_or(No::InvalidDisplayQty)
}

fn reason(risk: Risk) -> No {
    match risk {
        Risk::Notional => No::NotionalTooLarge,
        Risk::AccountOpenNotional => No::AccountOpenNotional,
        Risk::FirmOpenNotional => No::FirmOpenNotional,
        Risk::AccountPosition => No::AccountPosition,
        Risk::FirmPosition => No::FirmPosition,
        Risk::Balance => No::InsufficientBalance,
        Risk::AccountOpenOrders | Risk::FirmOpenOrders => unreachable!("not asked of a replace"),
    }
}
