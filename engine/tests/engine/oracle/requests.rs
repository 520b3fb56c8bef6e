//! Random client requests: new orders, cancels, replaces and quotes near the market.
//!
//! The generator redraws most requests that the oracle would reject, so that books fill. The others
//! are sent as they are, so that every reject reason occurs.

use super::Oracle;
use super::command::{Command, MassQuote, OrderList};
use super::commands::{Generator, text};
use super::names::Target;
use super::order::{Order, has_price, is_stop, opposite};
use super::output::Text;
use super::setup::{AROUND, LOTS_MAX, PRICE_MAX, STEPS, boolean};
use super::stops::rises;
use super::venue::MS;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{
    Boolean, CommandFlags, CommandHead, Conditions, Decimal8, Decimal8Null, ListType, OrdType,
    SelfTrade, Side, SideCode, TimeInForce,
};

/// How often a request that would be rejected is drawn again.
const TRIES: usize = 4;

const TYPES: [(u64, OrdType); 7] = [
    (70, OrdType::Limit),
    (9, OrdType::Market),
    (7, OrdType::Stop),
    (8, OrdType::StopLimit),
    (6, OrdType::MarketToLimit),
    (4, OrdType::MarketIfTouched),
    (4, OrdType::LimitIfTouched),
];
const TIMES_IN_FORCE: [(u64, TimeInForce); 7] = [
    (38, TimeInForce::Day),
    (26, TimeInForce::GoodTillCancel),
    (9, TimeInForce::ImmediateOrCancel),
    (6, TimeInForce::FillOrKill),
    (9, TimeInForce::GoodTillDate),
    (5, TimeInForce::AtTheOpening),
    (7, TimeInForce::AtTheClose),
];
const CONDITIONS: [(u64, Conditions); 8] = [
    (60, Conditions::EMPTY),
    (7, Conditions::POST_ONLY),
    (7, Conditions::POST_ONLY_SLIDE),
    (10, Conditions::ALL_OR_NONE),
    (12, Conditions::HIDDEN),
    (1, Conditions(0b0011)),
    (2, Conditions(0b1100)),
    (1, Conditions(0b0110)),
];

impl Generator {
    pub(crate) fn new_order(&mut self, oracle: &Oracle, at: usize) -> Command {
        let mut c = self.new_terms(oracle, at);
        for _ in 0..TRIES {
            if !oracle.would_reject(at, &c) || self.random.chance(70) {
                break;
            }
            c = self.new_terms(oracle, at);
        }
        if self.random.chance(30) {
            self.spoil(oracle, &mut c);
        }
        c.head = self.head(at);
        self.resend(oracle, at, &mut c.head, &mut c.cl_ord_id);
        Command::NewOrder(c)
    }

    /// Mostly a list that can be accepted: exits on the other side of the entry, and on both sides of
    /// the market.
    pub(crate) fn new_order_list(&mut self, oracle: &Oracle, at: usize) -> Command {
        let mut c = self.list_terms(oracle, at);
        for _ in 0..TRIES {
            if !oracle.would_reject_list(at, &c) || self.random.chance(70) {
                break;
            }
            c = self.list_terms(oracle, at);
        }
        c.block.head = self.head(at);
        let mut name = c.entries[0].cl_ord_id;
        self.resend(oracle, at, &mut c.block.head, &mut name);
        c.entries[0].cl_ord_id = name;
        Command::NewOrderList(c)
    }

    fn list_terms(&mut self, oracle: &Oracle, at: usize) -> OrderList {
        let first = self.new_terms(oracle, at);
        let instrument = first.instrument.get() as usize - 1;
        let (tick, lot) = STEPS[instrument];
        let list_type = self.random.pick(&[ListType::OneCancelsOther, ListType::OneTriggersOther]);
        let is_entry = list_type == ListType::OneTriggersOther;
        let side = self.random.pick(&[Side::Buy, Side::Sell]);
        let by_amount = first.conditions.has(Conditions::BY_AMOUNT);
        let lots = match is_entry && !by_amount && self.random.chance(700) {
            true => first.order_qty.get() / lot,
            false => self.lots(),
        };
        let mut entries = [(); 3].map(|()| {
            let (target, stop) = (OrdType::Limit, OrdType::Stop);
            let (touched, limit) = (OrdType::LimitIfTouched, OrdType::StopLimit);
            let ord_type = self.random.pick(&[target, stop, target, stop, touched, limit]);
            let time_in_force =
                self.random.weighted(&[(6, TimeInForce::GoodTillCancel), (3, TimeInForce::Day)]);
            let price = self.price(oracle, instrument, side) * tick;
            let stop_px = self.stop_price(oracle, instrument, ord_type, side) * tick;
            let odd = i64::from(self.random.chance(20));
            let distance = self.random.between(1, 12) * tick;
            let (trails, stop_px) = match ord_type {
                OrdType::Stop if self.random.chance(300) => (Conditions::TRAILING, distance),
                OrdType::Stop if self.random.chance(300) => (Conditions::BY_QUOTE, stop_px),
                _ => (Conditions::EMPTY, stop_px),
            };
            let post =
                if self.random.chance(60) { Conditions::POST_ONLY } else { Conditions::EMPTY };
            j::NewOrderListOrders {
                cl_ord_id: self.name(oracle, at),
                side: side.into(),
                ord_type: ord_type.into(),
                time_in_force: time_in_force.into(),
                conditions: if ord_type == OrdType::Limit { post } else { trails },
                price: has_price(ord_type).then_some(price).map_or(Decimal8Null::NULL, some),
                order_qty: Decimal8::new((lots + odd) * lot),
                stop_px: is_stop(ord_type).then_some(stop_px).map_or(Decimal8Null::NULL, some),
                display_qty: match has_price(ord_type) {
                    true => self.part(100, lots, lot),
                    false => Decimal8Null::NULL,
                },
                expire_time: 0.into(),
            }
        });
        if is_entry {
            entries[0] = j::NewOrderListOrders {
                cl_ord_id: first.cl_ord_id,
                side: first.side,
                ord_type: first.ord_type,
                time_in_force: first.time_in_force,
                conditions: first.conditions,
                price: first.price,
                order_qty: first.order_qty,
                stop_px: first.stop_px,
                display_qty: first.display_qty,
                expire_time: first.expire_time,
            };
        }
        let block = j::NewOrderList {
            instrument: first.instrument,
            account: first.account,
            symbol: first.symbol,
            list_type: list_type.into(),
            unsupported: first.unsupported,
            self_trade: first.self_trade,
            capacity: first.capacity,
            ..j::NewOrderList::ZERO
        };
        let count = match is_entry {
            true => self.random.pick(&[2, 3, 3]),
            false => self.random.weighted(&[(30, 2), (1, 1), (1, 3)]),
        };
        OrderList { block, entries, count }
    }

    fn new_terms(&mut self, oracle: &Oracle, at: usize) -> j::NewOrder {
        let instrument = self.random.next() as usize % STEPS.len();
        let (tick, lot) = STEPS[instrument];
        let side = self.random.pick(&[Side::Buy, Side::Sell]);
        let ord_type = self.random.weighted(&TYPES);
        let time_in_force = self.random.weighted(&TIMES_IN_FORCE);
        let lots = self.lots();
        let price = self.price(oracle, instrument, side);
        let stop = self.stop_price(oracle, instrument, ord_type, side);
        let gtd = time_in_force == TimeInForce::GoodTillDate;
        let expires = oracle.now + self.random.between(1, 80) as u64 * 500 * MS;
        let mut c = j::NewOrder {
            cl_ord_id: self.name(oracle, at),
            instrument: (instrument as u32 + 1).into(),
            side: side.into(),
            ord_type: ord_type.into(),
            time_in_force: time_in_force.into(),
            unsupported: boolean(self.random.chance(4)),
            price: (has_price(ord_type) && ord_type != OrdType::MarketToLimit)
                .then_some(price * tick)
                .map_or(Decimal8Null::NULL, some),
            order_qty: Decimal8::new(lots * lot),
            account: self.account(),
            symbol: text(&format!("SYM{instrument}")),
            stop_px: is_stop(ord_type).then_some(stop * tick).map_or(Decimal8Null::NULL, some),
            display_qty: self.part(130, lots, lot),
            min_qty: self.part(90, lots, lot),
            expire_time: if gtd { expires } else { 0 }.into(),
            conditions: self.random.weighted(&CONDITIONS),
            self_trade: SelfTrade::SessionDefault.into(),
            ..j::NewOrder::ZERO
        };
        if self.random.chance(60) {
            c.party_firm = self.random.pick(&[0u32, 1, 2]).into();
            c.party_user = self.random.pick(&[0u32, 11, 31, 41]).into();
        }
        if matches!(ord_type, OrdType::Stop | OrdType::StopLimit) && self.random.chance(350) {
            self.trail(&mut c, tick);
        } else if is_stop(ord_type) && self.random.chance(300) {
            c.conditions = c.conditions.with(Conditions::BY_QUOTE);
        }
        if ord_type == OrdType::Market && self.random.chance(300) {
            // Price x quantity in mantissas of 10^-8, and something that buys nothing.
            let amount = i128::from(price * tick) * i128::from(lots * lot) / 100_000_000;
            c.order_qty = Decimal8::new(amount as i64 + self.random.between(0, 50));
            c.conditions = c.conditions.with(Conditions::BY_AMOUNT);
        }
        if self.random.chance(350) {
            c.self_trade = self.random.pick(&SelfTrade::ALL).into();
        }
        c
    }

    /// Makes a trailing stop of a stop.
    fn trail(&mut self, c: &mut j::NewOrder, tick: i64) {
        c.conditions = c.conditions.with(Conditions::TRAILING);
        c.stop_px = match self.random.chance(500) {
            true => some(self.random.between(1, 12) * tick),
            false => {
                c.conditions = c.conditions.with(Conditions::TRAILING_BPS);
                some(self.random.pick(&[10, 30, 50, 100, 500]) * 100_000_000)
            }
        };
    }

    /// Makes one field invalid.
    fn spoil(&mut self, oracle: &Oracle, c: &mut j::NewOrder) {
        let (tick, lot) = STEPS[c.instrument.get() as usize - 1];
        let odd = |random: i64| Decimal8Null::new(Some(random));
        let price = odd(self.random.pick(&[0, -tick, tick / 2, (PRICE_MAX + 1) * tick]));
        match self.random.next() % 9 {
            0 => c.instrument = self.random.pick(&[0, 9]).into(),
            1 => c.price = self.random.pick(&[price, Decimal8Null::NULL, odd(AROUND * tick)]),
            2 => {
                c.ord_type = self.random.pick(&[OrdType::StopLimit, OrdType::Limit]).into();
                c.price = some(AROUND * tick);
                c.stop_px = self.random.pick(&[price, Decimal8Null::NULL, odd(AROUND * tick)]);
            }
            3 => {
                let all = [0, -lot, lot / 2, (LOTS_MAX + 1) * lot];
                c.order_qty = Decimal8::new(self.random.pick(&all));
            }
            4 => c.display_qty = odd(self.random.pick(&[0, lot / 2, c.order_qty.get() + lot])),
            5 => c.min_qty = odd(self.random.pick(&[0, lot / 2, c.order_qty.get() + lot])),
            6 => {
                c.time_in_force =
                    self.random.pick(&[TimeInForce::GoodTillDate, TimeInForce::Day]).into();
                c.expire_time = self.random.pick(&[0, 0, 1, oracle.now, oracle.now + 1]).into();
            }
            7 => c.side = SideCode(3),
            _ => c.conditions = Conditions(0b1000_0000),
        }
    }

    pub(crate) fn cancel(&mut self, oracle: &Oracle, at: usize) -> Command {
        let cl_ord_id = self.name(oracle, at);
        let mut c = j::CancelOrder { cl_ord_id, ..j::CancelOrder::ZERO };
        match self.own_order(oracle, at) {
            Some(order) => {
                c.orig_cl_ord_id = self.one_name_of(oracle, order);
                c.instrument = (order.instrument as u32 + 1).into();
                c.side = order.side.into();
                c.order_id = self.order_id(order).into();
            }
            None => {
                c.orig_cl_ord_id = self.old_name(oracle, at);
                (c.instrument, c.side) = (1.into(), Side::Buy.into());
            }
        }
        if self.random.chance(15) {
            c.instrument = self.random.pick(&[1u32, 2, 3]).into();
        }
        c.head = self.head(at);
        self.resend(oracle, at, &mut c.head, &mut c.cl_ord_id);
        Command::CancelOrder(c)
    }

    pub(crate) fn replace(&mut self, oracle: &Oracle, at: usize) -> Command {
        let Some(order) = self.own_order(oracle, at) else {
            return self.replace_nothing(oracle, at);
        };
        let mut c = self.replace_terms(oracle, at, order);
        for _ in 0..TRIES {
            if !oracle.would_reject_replace(order.slot(), &c) || self.random.chance(100) {
                break;
            }
            c = self.replace_terms(oracle, at, order);
        }
        if self.random.chance(60) {
            self.spoil_replace(order, &mut c);
        }
        c.head = self.head(at);
        self.resend(oracle, at, &mut c.head, &mut c.cl_ord_id);
        Command::ReplaceOrder(c)
    }

    fn replace_terms(&mut self, oracle: &Oracle, at: usize, order: &Order) -> j::ReplaceOrder {
        let (tick, lot) = STEPS[order.instrument];
        let price = match self.random.next() % 10 {
            0..5 => order.limit,
            5 => self.price(oracle, order.instrument, opposite(order.side)),
            _ => self.price(oracle, order.instrument, order.side),
        };
        let lots = match self.random.next() % 10 {
            0..4 => order.lots,
            4..7 => self.random.between(order.filled, order.lots),
            7 => order.lots + self.random.between(1, 50),
            _ => self.lots(),
        };
        let waits = order.stop.filter(|_| !order.triggered);
        let stop = match waits {
            Some(_) if order.distance.is_some() => None,
            Some(_) if self.random.chance(400) => {
                Some(self.stop_price(oracle, order.instrument, order.ord_type, order.side))
            }
            _ => order.stop,
        };
        let display = match order.display {
            Some(_) if self.random.chance(300) => Some(self.random.between(1, lots.max(1))),
            display => display,
        };
        j::ReplaceOrder {
            cl_ord_id: self.name(oracle, at),
            orig_cl_ord_id: self.one_name_of(oracle, order),
            order_id: self.order_id(order).into(),
            instrument: (order.instrument as u32 + 1).into(),
            side: order.side.into(),
            ord_type: order.ord_type.into(),
            time_in_force: order.time_in_force.into(),
            unsupported: Boolean::False.into(),
            price: has_price(order.ord_type)
                .then_some(price * tick)
                .map_or(Decimal8Null::NULL, some),
            order_qty: Decimal8::new(lots * lot),
            stop_px: stop.map_or(Decimal8Null::NULL, |stop| some(stop * tick)),
            display_qty: display.map_or(Decimal8Null::NULL, |display| some(display * lot)),
            ..j::ReplaceOrder::ZERO
        }
    }

    /// Makes one field invalid, or changes a term that only some orders may change.
    fn spoil_replace(&mut self, order: &Order, c: &mut j::ReplaceOrder) {
        let (tick, lot) = STEPS[order.instrument];
        let odd = |random: i64| Decimal8Null::new(Some(random));
        match self.random.next() % 10 {
            0 | 7 | 8 => c.time_in_force = self.random.pick(&TimeInForce::ALL).into(),
            9 => (c.ord_type, c.price) = (OrdType::Market.into(), Decimal8Null::NULL),
            1 if has_price(order.ord_type) => {
                let all = [odd(0), odd(tick / 2), odd((PRICE_MAX + 1) * tick), Decimal8Null::NULL];
                c.price = self.random.pick(&all);
            }
            2 => {
                let all = [0, lot / 2, (LOTS_MAX + 1) * lot];
                c.order_qty = Decimal8::new(self.random.pick(&all));
            }
            3 => c.display_qty = odd(self.random.pick(&[0, lot / 2, c.order_qty.get() + lot])),
            4 => c.stop_px = self.random.pick(&[Decimal8Null::NULL, odd(AROUND * tick)]),
            5 => c.unsupported = Boolean::True.into(),
            _ => c.display_qty = Decimal8Null::NULL,
        }
    }

    /// A replace of an order that is not open.
    fn replace_nothing(&mut self, oracle: &Oracle, at: usize) -> Command {
        let (tick, lot) = STEPS[0];
        let c = j::ReplaceOrder {
            cl_ord_id: self.name(oracle, at),
            orig_cl_ord_id: self.old_name(oracle, at),
            instrument: 1.into(),
            side: Side::Buy.into(),
            ord_type: OrdType::Limit.into(),
            time_in_force: TimeInForce::Day.into(),
            price: some(AROUND * tick),
            order_qty: Decimal8::new(lot),
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
            head: self.head(at),
            ..j::ReplaceOrder::ZERO
        };
        Command::ReplaceOrder(c)
    }

    /// Bids and offers around the market, as a market maker who quotes again and again sends them.
    pub(crate) fn mass_quote(&mut self, oracle: &Oracle, at: usize) -> Command {
        self.names += 1;
        let used = self.names.saturating_sub(self.random.weighted(&[(97, 0), (3, 1)]));
        // An ordinary order may have taken the name of an earlier quote.
        let mut ordinary = oracle.orders.values().filter(|o| o.session == at && !o.is_quote);
        let quote_id_of = |name: &[u8]| str::from_utf8(name).ok()?.split_once('/')?.0.parse().ok();
        let taken = ordinary.find_map(|order| quote_id_of(&order.name.0));
        let used = taken.filter(|_| self.random.chance(500)).unwrap_or(used);
        let block = j::MassQuote {
            head: self.head(at),
            quote_id: used.into(),
            account: if self.random.chance(900) { [0; 16] } else { self.account() },
            self_trade: self.random.weighted(&[
                (9, SelfTrade::SessionDefault.into()),
                (1, SelfTrade::CancelOldest.into()),
            ]),
            conditions: self.random.weighted(&[
                (80, Conditions::EMPTY),
                (12, Conditions::POST_ONLY),
                (6, Conditions::POST_ONLY_SLIDE),
                (2, Conditions::HIDDEN),
            ]),
        };
        let count = self.random.weighted(&[(3, 1), (2, 2), (1, 3)]);
        let entries = [(); 3].map(|()| self.quote(oracle, at));
        Command::MassQuote(MassQuote { block, entries, count })
    }

    fn quote(&mut self, oracle: &Oracle, at: usize) -> j::MassQuoteQuotes {
        let instrument = self.random.next() as usize % STEPS.len();
        let mut side = |side: Side| {
            let old = oracle.quote_of(at, instrument as u32 + 1, side);
            let (tick, lot) = STEPS[instrument];
            let old = old.filter(|_| self.random.chance(400)).map(|slot| oracle.order(slot));
            let price =
                old.map_or_else(|| self.price(oracle, instrument, side), |order| order.limit);
            let lots = match old {
                Some(order) if self.random.chance(700) => self.random.between(1, order.open()),
                _ => self.lots(),
            };
            let odd = self.random.weighted(&[(96, 0), (2, tick / 2), (2, PRICE_MAX * tick)]);
            let there = self.random.chance(850);
            let price = there.then_some(price * tick + odd).map_or(Decimal8Null::NULL, some);
            let qty =
                self.random.weighted(&[(97, lots * lot), (1, 0), (1, lot / 2), (1, i64::MAX)]);
            (price, Decimal8::new(qty))
        };
        let ((bid_price, bid_qty), (offer_price, offer_qty)) = (side(Side::Buy), side(Side::Sell));
        let number = self.random.weighted(&[(98, instrument as u32 + 1), (1, 0), (1, 9)]);
        j::MassQuoteQuotes { instrument: number.into(), bid_price, bid_qty, offer_price, offer_qty }
    }

    pub(crate) fn quote_cancel(&mut self, at: usize) -> Command {
        let instrument = self.random.pick(&[0u32, 0, 1, 2, 9]).into();
        Command::QuoteCancel(j::QuoteCancel {
            head: self.head(at),
            quote_id: self.names.into(),
            instrument,
        })
    }

    /// Mostly one of the session's own open orders.
    fn own_order<'a>(&mut self, oracle: &'a Oracle, at: usize) -> Option<&'a Order> {
        let stranger = self.random.chance(10);
        let own = oracle.orders.values().filter(|o| (o.session == at) != stranger);
        let own: Vec<&Order> = own.collect();
        (!own.is_empty() && self.random.chance(960)).then(|| self.random.pick(&own))
    }

    /// Now and then a request is a PossResend, mostly of a name that has been used.
    fn resend(&mut self, oracle: &Oracle, at: usize, head: &mut CommandHead, name: &mut [u8; 36]) {
        if self.random.chance(20) {
            head.flags = CommandFlags::POSS_RESEND;
            if self.random.chance(600) {
                *name = self.old_name(oracle, at);
            }
        }
    }

    /// The newest name of an order, or now and then one that it had before.
    fn one_name_of(&mut self, oracle: &Oracle, order: &Order) -> [u8; 36] {
        if self.random.chance(800) {
            return order.name.0;
        }
        let is_its = |name| oracle.target(order.session, 0, name) == Target::Open(order.slot());
        let used = oracle.sessions[order.session].finished.iter().map(|used| used.name);
        let names: Vec<_> = used.filter(|name| is_its(*name)).chain([order.name]).collect();
        self.random.pick(&names).0
    }

    pub(crate) fn order_status(&mut self, oracle: &Oracle, at: usize) -> Command {
        let cl_ord_id = self.old_name(oracle, at);
        let order = self.own_order(oracle, at);
        let order_id = order.map_or(0, |order| self.order_id(order)).into();
        let head = self.head(at);
        let request =
            j::OrderStatusRequest { head, cl_ord_id, order_id, ..j::OrderStatusRequest::ZERO };
        Command::OrderStatus(request)
    }

    fn order_id(&mut self, order: &Order) -> u64 {
        self.random.weighted(&[(70, 0), (28, order.id), (2, order.id + (1 << 32))])
    }

    /// A ClOrdID: new, except for one in fifty.
    fn name(&mut self, oracle: &Oracle, at: usize) -> [u8; 36] {
        if self.random.chance(20) { self.old_name(oracle, at) } else { self.fresh_name() }
    }

    /// The ClOrdID of one of the session's orders, open or finished; if it has none, of another
    /// session's.
    fn old_name(&mut self, oracle: &Oracle, at: usize) -> [u8; 36] {
        let over = oracle.sessions[at].finished.iter().map(|used| used.name);
        let open = oracle.orders.values().filter(|o| o.session == at).map(|o| o.name);
        let all: Vec<Text<36>> = over.chain(open).collect();
        if all.is_empty() { text("nobody") } else { self.random.pick(&all).0 }
    }

    fn account(&mut self) -> [u8; 16] {
        text(self.random.weighted(&[
            (60, ""),
            (20, "MAIN"),
            (9, "HOUSE"),
            (9, "FUND"),
            (1, "NOBODY"),
        ]))
    }

    fn lots(&mut self) -> i64 {
        let most = self.random.weighted(&[(30, 5), (50, 20), (6, 60), (2, LOTS_MAX)]);
        self.random.between(1, most)
    }

    /// DisplayQty or MinQty, with this probability.
    fn part(&mut self, per_mille: u64, lots: i64, lot: i64) -> Decimal8Null {
        if !self.random.chance(per_mille) {
            return Decimal8Null::NULL;
        }
        some(self.random.between(1, lots) * lot)
    }

    /// A price around the last trade, pulled back towards the initial price.
    fn price(&mut self, oracle: &Oracle, at: usize, side: Side) -> i64 {
        let last = oracle.instruments[at].last_trade.unwrap_or(AROUND);
        let around = self.random.pick(&[last, last, AROUND]);
        let far = self.random.weighted(&[(60, 5), (30, 10), (6, 40), (1, 400)]);
        let behind = if side == Side::Buy { -self.behind } else { self.behind };
        (around + behind + self.random.between(-far, far)).clamp(1, PRICE_MAX)
    }

    /// A StopPx that is mostly not reached yet.
    fn stop_price(&mut self, oracle: &Oracle, at: usize, ord_type: OrdType, side: Side) -> i64 {
        let last = oracle.instruments[at].last_trade.unwrap_or(AROUND);
        let ahead = self.random.between(-3, 12);
        let ahead = if rises(ord_type, side) { ahead } else { -ahead };
        (last + ahead).clamp(1, PRICE_MAX)
    }
}

fn some(mantissa: i64) -> Decimal8Null {
    Decimal8Null::new(Some(mantissa))
}
