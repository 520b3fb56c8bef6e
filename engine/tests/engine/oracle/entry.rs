//! §1.1: the reasons to reject a new order, in the order of the text; §1.2 up to its arrival.

use super::Oracle;
use super::lists::Depends;
use super::order::{Class, Order, Place, has_price, is_call, is_stop, opposite};
use super::output::{Output, Text};
use super::permissions::{Denied, Requested};
use super::risk::{Risk, RiskQuery};
use super::stops::behind;
use super::venue::Instrument;
use sbe_schemas::journal as j;
use sbe_schemas::types::OrdRejReason as No;
use sbe_schemas::types::{
    BandAction, Boolean, Conditions, OrdStatus, OrdType, Phase, SelfTrade, Side, TimeInForce,
};

/// The fields of a new order whose values the venue knows.
struct Attributes {
    at: usize,
    side: Side,
    ord_type: OrdType,
    time_in_force: TimeInForce,
    conditions: Conditions,
    self_trade: SelfTrade,
}

impl Oracle {
    pub(crate) fn on_new_order(&mut self, c: &j::NewOrder) {
        let session = c.head.session.get() as usize - 1;
        if self.is_answered(session, &c.head, Text(c.cl_ord_id)) {
            return;
        }
        match self.check_new_order(session, c) {
            Ok(order) => self.accept(order, c),
            Err(reason) => self.reject(session, c, reason),
        }
    }

    pub(crate) fn reject(&mut self, session: usize, c: &j::NewOrder, reason: No) {
        let exec_id = self.next_exec_id();
        self.emit(Output::Rejected {
            session: session as u32 + 1,
            exec_id,
            cl_ord_id: Text(c.cl_ord_id),
            account: Text(c.account),
            price: c.price.get(),
            order_qty: c.order_qty.get(),
            terms: [c.side.0, c.ord_type.0, c.time_in_force.0],
            reason,
        });
    }

    /// The generator asks this, so that books fill.
    pub(crate) fn would_reject(&self, session: usize, c: &j::NewOrder) -> bool {
        self.check_new_order(session, c).is_err()
    }

    /// §1.2.1.
    fn accept(&mut self, order: Order, c: &j::NewOrder) {
        let at = order.instrument;
        let slot = self.take(order);
        self.report_new(slot, c);
        self.go(slot);
        self.look_at_stops(at);
    }

    pub(crate) fn report_new(&mut self, slot: u32, c: &j::NewOrder) {
        let report = self.report(slot, OrdStatus::New);
        self.emit(Output::New {
            session: self.order(slot).session as u32 + 1,
            report,
            stop_px: self.stop_px_of(slot),
            display_qty: c.display_qty.get(),
            min_qty: c.min_qty.get(),
            expire_time: c.expire_time.get(),
            conditions: self.order(slot).conditions.0,
        });
    }

    /// Registers an accepted order, before it trades or rests.
    pub(crate) fn take(&mut self, mut order: Order) -> u32 {
        let pair = (order.session, order.account);
        if !self.pairs.contains(&pair) {
            self.pairs.push(pair);
        }
        order.born = self.next_age();
        self.take_slot(order)
    }

    /// Sends an accepted or replaced order to its place in the current phase.
    pub(crate) fn go(&mut self, slot: u32) {
        let order = self.order(slot);
        let phase = self.instruments[order.instrument].phase;
        if order.is_stop() && !order.triggered {
            // An exit may enter when its StopPx has been reached.
            match self.is_reached(order.instrument, order.terms(), order.stop) {
                true => self.trigger(slot),
                false => self.wait_for_trigger(slot),
            }
        } else if order.time_in_force == TimeInForce::AtTheClose && phase != Phase::ClosingAuction {
            let age = self.next_age();
            let order = self.order_mut(slot);
            (order.place, order.age) = (Place::Close, age);
        } else if phase != Phase::Continuous {
            self.rest(slot);
        } else {
            self.arrive(slot);
        }
    }

    pub(crate) fn check_new_order(&self, session: usize, c: &j::NewOrder) -> Result<Order, No> {
        self.check_terms(session, c, false)
    }

    /// An exit of a list is not compared with the market, limits and balances yet.
    #[expect(
        clippy::too_many_lines,
        reason = "the rulebook's checks, in the order of their rejects"
    )]
    pub(crate) fn check_terms(
        &self,
        session: usize,
        c: &j::NewOrder,
        is_exit: bool,
    ) -> Result<Order, No> {
        if self.is_used(session, Text(c.cl_ord_id))
            || self.may_be_a_repeat(session, &c.head, Text(c.cl_ord_id))
        {
            return Err(No::DuplicateOrder);
        }
        let at = self.instrument_at(c.instrument.get()).ok_or(No::UnknownSymbol)?;
        let i = &self.instruments[at];
        let attributes = attributes(at, c).ok_or(No::UnsupportedOrderCharacteristic)?;
        let s = &self.sessions[session];
        let name = if c.account == [0; 16] { s.account } else { c.account };
        let account = self.account_at(s.firm, name).ok_or(No::UnknownAccount)?;
        let (firm, user) = (c.party_firm.get(), c.party_user.get());
        if (firm != 0 && firm != s.firm) || (user != 0 && user != s.user) {
            return Err(No::PartyNotOwn);
        }
        self.check_blocks(session, account)?;
        let request = Requested {
            instrument: at,
            ord_type: attributes.ord_type,
            time_in_force: attributes.time_in_force,
            conditions: attributes.conditions,
            is_iceberg: c.display_qty.get().is_some(),
            has_min: c.min_qty.get().is_some(),
        };
        self.check_permitted(session, &request).map_err(|denied| match denied {
            Denied::Instrument => No::NotPermittedInstrument,
            Denied::OrderType => No::NotPermittedOrderType,
        })?;
        check_phase(i.phase, &attributes, c)?;
        let price = check_price(i, &attributes, c)?;
        let trails = attributes.conditions.0 & 0b110_0000 != 0;
        let (stop, distance) = match trails {
            true => check_trailing_stop(i, &attributes, c)?,
            false => (check_stop(i, &attributes, c)?, None),
        };
        if trails {
            self.check_trailing_room(account)?;
        }
        let reference = distance.and(i.market).unwrap_or(0);
        let by_amount = c.conditions.has(Conditions::BY_AMOUNT);
        let (mut spent, mut unspent) = (None, 0);
        let (lots, display, min) = if by_amount {
            let (lots, amount, rest) = self.lots_for(&attributes, c)?;
            (spent, unspent) = (Some(amount), rest);
            (lots, None, None)
        } else {
            check_quantities(i, c)?
        };
        if self.too_many_slices(lots, display) {
            return Err(No::TooManySlices);
        }
        if conflict(&attributes, display.is_some(), min.is_some()) {
            return Err(No::ConditionsConflict);
        }
        self.check_expire_time(&attributes, c.expire_time.get())?;
        let mut limit = match price {
            Some(price) if is_exit => price,
            None if is_exit => i.provisional(attributes.side, stop),
            _ => self.check_market(&attributes, lots, price, stop)?,
        };
        let Attributes { side, ord_type, time_in_force, .. } = attributes;
        if (ord_type, side) == (OrdType::Market, Side::Buy)
            && (is_call(i.phase) || time_in_force == TimeInForce::AtTheClose)
        {
            let offer = self
                .queue(at, Side::Sell)
                .into_iter()
                .map(|slot| self.order(slot))
                .find(|o| o.is_public());
            let least = i.market.or(offer.map(|offer| offer.limit)).unwrap_or(limit);
            let passes = |&limit: &i64| {
                self.check_risk(RiskQuery {
                    account,
                    instrument: at,
                    side,
                    limit,
                    open: lots,
                    instead_of: None,
                })
                .is_ok()
            };
            if i.market.is_none() && !passes(&limit) {
                limit = limit.min(2 * least);
            }
            // The collar can end below the market price.
            limit = (least.min(limit)..=limit).rfind(passes).unwrap_or(least);
        }
        let best = self.best(at, opposite(side)).filter(|_| i.phase == Phase::Continuous);
        let value = if has_price(ord_type) { Some(limit) } else { stop.or(best).or(i.market) };
        let is_too_small = if by_amount {
            c.order_qty.get() < i.notional_min
        } else {
            value.is_some_and(|price| i.is_too_small(price, display.unwrap_or(lots)))
        };
        if is_too_small {
            return Err(No::NotionalTooSmall);
        }
        let spends_at_once = (ord_type, side) == (OrdType::Market, Side::Buy)
            && !is_call(i.phase)
            && time_in_force != TimeInForce::AtTheClose;
        let order = Order {
            limit,
            stop,
            distance,
            reference,
            began_after: self.trade_id,
            lots: lots + unspent,
            unspent,
            display,
            min,
            ..self.blank_order(session, account, &attributes, c)
        };
        let counted = match spent {
            // The whole amount is checked below.
            Some(spent) if spends_at_once && self.own_sellers(account, at) == 0 => spent / lots,
            _ if spends_at_once => self.farthest(account, at, limit, lots),
            _ => self.counted_price(&order),
        };
        let query = RiskQuery {
            account,
            instrument: at,
            side,
            limit: counted,
            open: lots,
            instead_of: None,
        };
        if !is_exit {
            self.check_risk(query).map_err(reason)?;
            if let Some(spent) = spent.filter(|spent| counted == spent / lots && side == Side::Buy)
            {
                self.check_risk(RiskQuery { limit: spent, open: 1, ..query }).map_err(reason)?;
            }
        }
        self.check_slots(account, 1)?;
        Ok(Order { counted: self.kept_price(&order), ..order })
    }

    /// §7: the farthest price that a market order to buy can reach in the current book, if all
    /// sellers of its firm are in its way; 0: it cannot trade.
    pub(super) fn farthest(&self, account: usize, at: usize, limit: i64, lots: i64) -> i64 {
        let i = &self.instruments[at];
        let wanted = lots + self.own_sellers(account, at);
        let (mut open, mut farthest) = (0, 0);
        for seller in self.queue(at, Side::Sell).into_iter().map(|slot| self.order(slot)) {
            let anchor = i.market;
            let is_met = i.takes_trade(seller.limit, anchor);
            if seller.limit > limit || (open >= wanted && seller.limit > farthest) {
                break;
            }
            // Below the band it may be an all-or-none order that is too large to trade.
            if !is_met && farthest == 0 {
                continue;
            }
            if !is_met {
                break;
            }
            farthest = seller.limit;
            if seller.class() != Class::AllOrNone {
                open += seller.open();
            }
        }
        farthest
    }

    /// Open lots of all sellers of the account's firm.
    fn own_sellers(&self, account: usize, at: usize) -> i64 {
        let firm = self.accounts[account].firm;
        let own = self.orders.values().filter(|o| {
            o.instrument == at
                && o.side == Side::Sell
                && self.counts(o)
                && self.accounts[o.account].firm == firm
        });
        own.map(Order::open).sum()
    }

    /// §1: what an amount of money buys or must be sold for it now, and its price in ticks × lots.
    fn lots_for(&self, w: &Attributes, c: &j::NewOrder) -> Result<(i64, i64, i64), No> {
        let i = &self.instruments[w.at];
        let is_alone = w.conditions == Conditions::EMPTY
            && c.display_qty.get().is_none()
            && c.min_qty.get().is_none()
            && w.ord_type == OrdType::Market
            && !is_for_an_auction(w);
        if !is_alone {
            return Err(No::ConditionsConflict);
        }
        if i.phase != Phase::Continuous {
            return Err(No::NotInAuction);
        }
        // In ticks x lots.
        let all =
            i128::from(c.order_qty.get()) * 100_000_000 / i128::from(i.tick) / i128::from(i.lot);
        let at_best = all / i128::from(self.best(w.at, opposite(w.side)).unwrap_or(1));
        let at_best = i64::try_from(at_best).unwrap_or(i64::MAX);
        let best = self.first_price(w.at, w.side, at_best)?;
        if !i.takes_trade(best, i.market) {
            return Err(No::PriceOutsideBand);
        }
        let limit = i.protected(w.side, Some(best), self.own_quote(w.at, w.side, at_best));
        let (mut left, mut lots, mut prices) = (all, 0, std::collections::BTreeSet::new());
        let mut unspent = 0;
        for slot in self.trading_queue(w.at, opposite(w.side)) {
            let maker = self.order(slot);
            let price = maker.limit;
            let is_within = if w.side == Side::Buy { price <= limit } else { price >= limit };
            prices.insert(price);
            if !is_within
                || prices.len() as i64 > self.limits.fills_max + 1
                || !i.takes_trade(price, i.market)
            {
                break;
            }
            let here = i128::from(maker.open()).min(left / i128::from(price));
            lots += here as i64;
            left -= here * i128::from(price);
            unspent = i64::from(left >= i128::from(price));
            if here < i128::from(maker.open()) {
                break;
            }
        }
        if lots <= 0 {
            return Err(No::IncorrectQuantity);
        }
        if (lots + unspent) * i.lot > i.quantity_max {
            return Err(No::OrderExceedsLimit);
        }
        Ok((lots, (all - left) as i64, unspent))
    }

    /// A new order without its prices and quantities.
    fn blank_order(
        &self,
        session: usize,
        account: usize,
        w: &Attributes,
        c: &j::NewOrder,
    ) -> Order {
        let (maker_ppm, taker_ppm) = self.rates(account);
        Order {
            id: 0,
            session,
            account,
            user: self.sessions[session].user,
            firm: self.sessions[session].firm,
            instrument: w.at,
            side: w.side,
            ord_type: w.ord_type,
            time_in_force: w.time_in_force,
            conditions: w.conditions,
            self_trade: w.self_trade,
            limit: 0,
            counted: None,
            stop: None,
            triggered: false,
            lots: 0,
            filled: 0,
            unspent: 0,
            is_quote: false,
            is_by_amount: c.conditions.has(Conditions::BY_AMOUNT),
            display: None,
            min: None,
            expires: c.expire_time.get(),
            part: 0,
            place: Place::Arriving,
            age: 0,
            born: 0,
            paid: 0,
            maker_ppm,
            taker_ppm,
            name: Text(c.cl_ord_id),
            depends: Depends::default(),
            distance: None,
            reference: 0,
            began_after: 0,
            protected: None,
            outputs: None,
        }
    }

    fn check_blocks(&self, session: usize, account: usize) -> Result<(), No> {
        let [by_session, by_user, by_account, by_firm] = self.blocked(session, account);
        match () {
            () if by_session => Err(No::BlockedSession),
            () if by_user => Err(No::BlockedUser),
            () if by_account => Err(No::BlockedAccount),
            () if by_firm => Err(No::BlockedFirm),
            () => Ok(()),
        }
    }

    fn check_expire_time(&self, w: &Attributes, expires: u64) -> Result<(), No> {
        match (w.time_in_force == TimeInForce::GoodTillDate, expires) {
            (false, 0) => Ok(()),
            (false, _) => Err(No::ExpireTimeNotAllowed),
            (true, 0) => Err(No::ExpireTimeMissing),
            (true, _) if expires <= self.now => Err(No::ExpireTimePast),
            (true, _) => Ok(()),
        }
    }

    /// The checks from `StopPxReached` to `PostOnlyWouldTrade`. Returns the order's limit price
    /// (§1).
    fn check_market(
        &self,
        w: &Attributes,
        lots: i64,
        price: Option<i64>,
        stop: Option<i64>,
    ) -> Result<i64, No> {
        let i = &self.instruments[w.at];
        if self.is_reached(w.at, (w.ord_type, w.side, w.conditions), stop) {
            return Err(No::StopPxReached);
        }
        if price.is_some_and(|price| self.outside_band(w.at, price)) {
            return Err(No::PriceOutsideBand);
        }
        let is_limit = w.ord_type == OrdType::Limit;
        if is_limit && price.is_some_and(|price| self.through_collar(w.at, w.side, price)) {
            return Err(No::PriceThroughCollar);
        }
        let opposite_price = self.best(w.at, opposite(w.side));
        match w.ord_type {
            OrdType::MarketToLimit => self.first_price(w.at, w.side, lots),
            OrdType::Stop | OrdType::MarketIfTouched => Ok(i.provisional(w.side, stop)),
            // The order trades in a call phase, so the current book does not matter.
            OrdType::Market if w.time_in_force == TimeInForce::AtTheClose || is_call(i.phase) => {
                Ok(i.market.and(i.collar(w.side)).unwrap_or(i.last_price(w.side)))
            }
            OrdType::Market => {
                Ok(i.protected(w.side, opposite_price, self.own_quote(w.at, w.side, lots)))
            }
            OrdType::Limit | OrdType::StopLimit | OrdType::LimitIfTouched => {
                let price = price.expect("checked");
                let limit = self.behind(w.at, w.side, w.conditions, price);
                limit.ok_or(No::PostOnlyWouldTrade)
            }
        }
    }

    /// §1: the best opposite price, if it is within the bound.
    fn first_price(&self, at: usize, side: Side, lots: i64) -> Result<i64, No> {
        let best = self.best(at, opposite(side)).ok_or(No::NoOppositePrice)?;
        let is_near =
            self.instruments[at].near_market(side, best, self.own_quote(at, side, lots)) == best;
        if is_near { Ok(best) } else { Err(No::OppositePriceTooFar) }
    }

    /// §5: the band action is Reject, and the price is outside the static band.
    pub(crate) fn outside_band(&self, at: usize, price: i64) -> bool {
        let i = &self.instruments[at];
        let band = i.static_band().filter(|_| i.band_action == BandAction::Reject);
        band.is_some_and(|(low, high)| price < low || price > high)
    }

    /// §5: in continuous trading, the price crosses the best opposite price by more than the
    /// collar.
    pub(crate) fn through_collar(&self, at: usize, side: Side, price: i64) -> bool {
        let i = &self.instruments[at];
        let Some(best) = self.best(at, opposite(side)) else { return false };
        let furthest = i.reach(side, best, i.collar_bps);
        let beyond = if side == Side::Buy { price > furthest } else { price < furthest };
        i.collar_bps > 0 && i.phase == Phase::Continuous && beyond
    }

    /// §1.2.2: `price`, or the price to which a post-only order slides. `None`: it is rejected.
    pub(crate) fn behind(&self, at: usize, side: Side, c: Conditions, price: i64) -> Option<i64> {
        let slides = c.has(Conditions::POST_ONLY_SLIDE);
        let i = &self.instruments[at];
        if !(slides || c.has(Conditions::POST_ONLY)) || i.phase != Phase::Continuous {
            return Some(price);
        }
        let Some(best) = self.best(at, opposite(side)) else { return Some(price) };
        let (trades, next) = match side {
            Side::Buy => (price >= best, best - 1),
            Side::Sell => (price <= best, best + 1),
        };
        match trades {
            false => Some(price),
            true => Some(next).filter(|next| slides && *next >= 1 && *next <= i.price_max),
        }
    }
}

fn attributes(at: usize, c: &j::NewOrder) -> Option<Attributes> {
    let known = c.unsupported.known() == Some(Boolean::False);
    Some(Attributes {
        at,
        side: c.side.known()?,
        ord_type: c.ord_type.known()?,
        time_in_force: c.time_in_force.known()?,
        conditions: Some(Conditions(c.conditions.0 & !Conditions::BY_AMOUNT.0))
            .filter(|_| known)?,
        self_trade: c.self_trade.known()?,
    })
}

fn is_post_only(w: &Attributes) -> bool {
    w.conditions.has(Conditions::POST_ONLY) || w.conditions.has(Conditions::POST_ONLY_SLIDE)
}

fn is_immediate(w: &Attributes) -> bool {
    matches!(w.time_in_force, TimeInForce::ImmediateOrCancel | TimeInForce::FillOrKill)
}

fn is_for_an_auction(w: &Attributes) -> bool {
    matches!(w.time_in_force, TimeInForce::AtTheOpening | TimeInForce::AtTheClose)
}

/// §4.
fn check_phase(phase: Phase, w: &Attributes, c: &j::NewOrder) -> Result<(), No> {
    let opens = matches!(phase, Phase::PreOpen | Phase::OpeningAuction);
    let at_once = is_immediate(w) || is_post_only(w) || c.min_qty.get().is_some();
    match phase {
        Phase::Closed => Err(No::ExchangeClosed),
        Phase::Halted => Err(No::Halted),
        _ if w.time_in_force == TimeInForce::AtTheOpening && !opens => Err(No::TooLateToEnter),
        Phase::Continuous => Ok(()),
        _ if at_once || w.ord_type == OrdType::MarketToLimit => Err(No::NotInAuction),
        _ => Ok(()),
    }
}

fn check_price(i: &Instrument, w: &Attributes, c: &j::NewOrder) -> Result<Option<i64>, No> {
    let priced = has_price(w.ord_type) && w.ord_type != OrdType::MarketToLimit;
    checked_price(i, c.price.get(), priced, [No::PriceNotAllowed, No::PriceMissing])
}

fn check_stop(i: &Instrument, w: &Attributes, c: &j::NewOrder) -> Result<Option<i64>, No> {
    let errors = [No::StopPxNotAllowed, No::StopPxMissing];
    checked_price(i, c.stop_px.get(), is_stop(w.ord_type), errors)
}

/// §3: a trailing stop begins at the last trade.
#[expect(clippy::type_complexity, reason = "StopPx and distance")]
fn check_trailing_stop(
    i: &Instrument,
    w: &Attributes,
    c: &j::NewOrder,
) -> Result<(Option<i64>, Option<(i64, bool)>), No> {
    let is_stop = matches!(w.ord_type, OrdType::Stop | OrdType::StopLimit);
    if !is_stop || !w.conditions.has(Conditions::TRAILING) {
        return Err(No::ConditionsConflict);
    }
    let value = c.stop_px.get().ok_or(No::StopPxMissing)?;
    let distance = if w.conditions.has(Conditions::TRAILING_BPS) {
        let bps = value / 100_000_000;
        let is_right = value % 100_000_000 == 0 && bps > 0 && bps < 10_000;
        (is_right.then_some(bps).ok_or(No::InvalidPriceIncrement)?, true)
    } else {
        let ticks = i.ticks(value).ok_or(No::InvalidPriceIncrement)?;
        (if ticks > i.price_max { Err(No::PriceAboveMax) } else { Ok(ticks) }?, false)
    };
    let last = i.market.ok_or(No::StopPxMissing)?;
    let stop = behind(i, w.side, last, distance).ok_or(No::PriceAboveMax)?;
    Ok((Some(stop), Some(distance)))
}

fn checked_price(
    i: &Instrument,
    price: Option<i64>,
    wanted: bool,
    [not_allowed, missing]: [No; 2],
) -> Result<Option<i64>, No> {
    match (wanted, price) {
        (false, None) => Ok(None),
        (false, Some(_)) => Err(not_allowed),
        (true, None) => Err(missing),
        (true, Some(price)) => {
            let ticks = i.ticks(price).ok_or(No::InvalidPriceIncrement)?;
            if ticks > i.price_max { Err(No::PriceAboveMax) } else { Ok(Some(ticks)) }
        }
    }
}

type Quantities = (i64, Option<i64>, Option<i64>);

fn check_quantities(i: &Instrument, c: &j::NewOrder) -> Result<Quantities, No> {
    let lots = i.lots(c.order_qty.get()).ok_or(No::IncorrectQuantity)?;
    if c.order_qty.get() > i.quantity_max {
        return Err(No::OrderExceedsLimit);
    }
    let part = |qty: Option<i64>, error: No| match qty {
        None => Ok(None),
        Some(qty) => i.lots(qty).filter(|part| *part <= lots).map(Some).ok_or(error),
    };
    let display = part(c.display_qty.get(), No::InvalidDisplayQty)?;
    Ok((lots, display, part(c.min_qty.get(), No::InvalidMinQty)?))
}

/// `ConditionsConflict`, condition by condition as in §1.1.
fn conflict(w: &Attributes, has_display: bool, has_min: bool) -> bool {
    let post_only = is_post_only(w);
    let both =
        w.conditions.has(Conditions::POST_ONLY) && w.conditions.has(Conditions::POST_ONLY_SLIDE);
    let whole = w.conditions.has(Conditions::ALL_OR_NONE);
    let not_limit = w.ord_type != OrdType::Limit;
    let auction = is_for_an_auction(w);
    let displayed_market = !has_price(w.ord_type) || is_immediate(w);
    let waits_for_a_quote = matches!(w.ord_type, OrdType::Stop | OrdType::StopLimit)
        && !w.conditions.has(Conditions::TRAILING);
    both || (post_only && (not_limit || is_immediate(w) || auction || whole || has_min))
        || (whole && (not_limit || has_display || has_min || auction))
        || (w.conditions.has(Conditions::HIDDEN) && has_display)
        || (has_display && displayed_market)
        || (has_min && (is_stop(w.ord_type) || auction))
        || (has_min && w.time_in_force == TimeInForce::FillOrKill)
        || (auction && (is_stop(w.ord_type) || w.ord_type == OrdType::MarketToLimit))
        || (w.conditions.has(Conditions::BY_QUOTE) && !waits_for_a_quote)
}

fn reason(risk: Risk) -> No {
    match risk {
        Risk::Notional => No::NotionalTooLarge,
        Risk::AccountOpenOrders => No::AccountOpenOrders,
        Risk::FirmOpenOrders => No::FirmOpenOrders,
        Risk::AccountOpenNotional => No::AccountOpenNotional,
        Risk::FirmOpenNotional => No::FirmOpenNotional,
        Risk::AccountPosition => No::AccountPosition,
        Risk::FirmPosition => No::FirmPosition,
        Risk::Balance => No::InsufficientBalance,
    }
}
