//! An open order: its fields, its OrderID, its end, and the fields of its reports.

use super::Oracle;
use super::lists::Depends;
use super::names::Ending;
use super::output::{Name, Output, Report, Text};
use sbe_schemas::types::{
    CancelCause, Conditions, OrdStatus, OrdType, Phase, RestateCause, SelfTrade, Side, TimeInForce,
};

/// Where an open order is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Place {
    /// The order is just arriving and is in no queue yet.
    Arriving,
    /// In the book.
    Book,
    /// A stop that has not been triggered.
    Trigger,
    /// An order for the close, before the closing auction.
    Close,
    /// An exit that waits for its entry (§1.5).
    Exit,
}

/// §2: at one price, shown orders trade first, then hidden ones, then all-or-none.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Class {
    Shown,
    Hidden,
    AllOrNone,
}

/// An open order. Prices are in ticks, quantities in lots.
#[derive(Clone, Debug)]
pub(crate) struct Order {
    pub(crate) id: u64,
    pub(crate) session: usize,
    pub(crate) account: usize,
    pub(crate) user: u32,
    pub(crate) firm: u32,
    pub(crate) instrument: usize,
    pub(crate) side: Side,
    pub(crate) ord_type: OrdType,
    pub(crate) time_in_force: TimeInForce,
    pub(crate) conditions: Conditions,
    pub(crate) self_trade: SelfTrade,
    /// The limit price that every order has (§1).
    pub(crate) limit: i64,
    /// §7: the price at which it counts, if that is not its limit.
    pub(crate) counted: Option<i64>,
    /// §4.3: the protected limit with which it has come into a call.
    pub(crate) protected: Option<i64>,
    pub(crate) stop: Option<i64>,
    pub(crate) triggered: bool,
    /// OrderQty (38).
    pub(crate) lots: i64,
    pub(crate) filled: i64,
    /// 1: its last lot stands for an amount that the book cannot take, and never trades.
    pub(crate) unspent: i64,
    pub(crate) is_quote: bool,
    pub(crate) is_by_amount: bool,
    pub(crate) display: Option<i64>,
    /// MinQty, until it has been checked.
    pub(crate) min: Option<i64>,
    pub(crate) expires: u64,
    /// The quantity shown now; for a hidden or all-or-none order the open quantity.
    pub(crate) part: i64,
    pub(crate) place: Place,
    /// Its age in its queue: the smaller number is older.
    pub(crate) age: u64,
    /// When it was accepted, in the same count.
    pub(crate) born: u64,
    /// Sum of price mantissa × lots over its trades.
    pub(crate) paid: i128,
    pub(crate) maker_ppm: i64,
    pub(crate) taker_ppm: i64,
    pub(crate) name: Name,
    pub(crate) depends: Depends,
    /// Distance of a trailing StopPx in ticks, or in basis points and `true`.
    pub(crate) distance: Option<(i64, bool)>,
    /// The price that it has followed to.
    pub(crate) reference: i64,
    /// The newest TradeID when it began to trail.
    pub(crate) began_after: u64,
    /// What was said of it at its last trade, without what was busted since.
    pub(crate) outputs: Option<Report>,
}

impl Order {
    pub(crate) fn slot(&self) -> u32 {
        self.id as u32
    }

    pub(crate) fn value(&self) -> i64 {
        self.counted.unwrap_or(self.limit)
    }

    /// A market order, or a stop that has become one.
    pub(crate) fn is_market(&self) -> bool {
        !has_price(self.ord_type) && (self.triggered || !self.is_stop())
    }

    pub(crate) fn tradable(&self) -> i64 {
        self.open() - self.unspent
    }

    pub(crate) fn open(&self) -> i64 {
        self.lots - self.filled
    }

    pub(crate) fn has(&self, condition: Conditions) -> bool {
        self.conditions.has(condition)
    }

    /// Type, side and conditions.
    pub(crate) fn terms(&self) -> (OrdType, Side, Conditions) {
        (self.ord_type, self.side, self.conditions)
    }

    pub(crate) fn is_stop(&self) -> bool {
        is_stop(self.ord_type)
    }

    pub(crate) fn class(&self) -> Class {
        if self.has(Conditions::ALL_OR_NONE) {
            Class::AllOrNone
        } else if self.has(Conditions::HIDDEN) || !has_price(self.ord_type) {
            Class::Hidden
        } else {
            Class::Shown
        }
    }

    /// The order is on the feed.
    pub(crate) fn is_public(&self) -> bool {
        self.place == Place::Book && self.class() == Class::Shown
    }

    /// An opposite order at `price` is within this order's limit.
    pub(crate) fn takes(&self, price: i64) -> bool {
        match self.side {
            Side::Buy => price <= self.limit,
            Side::Sell => price >= self.limit,
        }
    }

    /// §1.2.5: its open quantity may rest.
    pub(crate) fn may_rest(&self) -> bool {
        let rests = [TimeInForce::Day, TimeInForce::GoodTillCancel, TimeInForce::GoodTillDate];
        has_price(self.ord_type) && rests.contains(&self.time_in_force)
    }

    /// Adjusts the shown part after a reduction. The reserve of an iceberg is reduced first.
    pub(crate) fn refit(&mut self) {
        self.part = self.part.min(self.open());
    }

    /// The quantity it shows, or would trade at once if hidden, when it takes a new place.
    pub(crate) fn next_part(&self) -> i64 {
        self.display.map_or(self.open(), |display| display.min(self.open()))
    }

    /// OrdStatus (39) of the open order.
    pub(crate) fn status(&self) -> OrdStatus {
        match (self.filled, self.open()) {
            (0, _) => OrdStatus::New,
            (_, 0) => OrdStatus::Filled,
            _ => OrdStatus::PartiallyFilled,
        }
    }
}

pub(crate) fn is_stop(ord_type: OrdType) -> bool {
    let touched = matches!(ord_type, OrdType::MarketIfTouched | OrdType::LimitIfTouched);
    touched || matches!(ord_type, OrdType::Stop | OrdType::StopLimit)
}

/// Reports carry Price (44) for all types that are not market orders in the end.
pub(crate) fn has_price(ord_type: OrdType) -> bool {
    !matches!(ord_type, OrdType::Market | OrdType::Stop | OrdType::MarketIfTouched)
}

pub(crate) fn opposite(side: Side) -> Side {
    match side {
        Side::Buy => Side::Sell,
        Side::Sell => Side::Buy,
    }
}

pub(crate) fn is_call(phase: Phase) -> bool {
    phase == Phase::PreOpen || is_auction(phase)
}

pub(crate) fn is_auction(phase: Phase) -> bool {
    matches!(phase, Phase::OpeningAuction | Phase::VolatilityAuction | Phase::ClosingAuction)
}

impl Oracle {
    /// An order that must be open.
    pub(crate) fn order(&self, slot: u32) -> &Order {
        &self.orders[&slot]
    }

    pub(crate) fn order_mut(&mut self, slot: u32) -> &mut Order {
        self.orders.get_mut(&slot).expect("a known order")
    }

    /// Gives a new order its OrderID: generation in the high half, slot in the low half.
    pub(crate) fn take_slot(&mut self, mut order: Order) -> u32 {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.generations.push(0);
            self.generations.len() as u32 - 1
        });
        self.generations[slot as usize] += 1;
        order.id = u64::from(self.generations[slot as usize]) << 32 | u64::from(slot);
        self.orders.insert(slot, order);
        slot
    }

    /// Ends an order without a trade: removes it from the book, then reports it.
    pub(crate) fn end(&mut self, slot: u32, cause: CancelCause) {
        self.end_on_request(slot, cause, None);
    }

    /// The same; `request` is the ClOrdID of the cancel request.
    pub(crate) fn end_on_request(&mut self, slot: u32, cause: CancelCause, request: Option<Name>) {
        self.unrest(slot);
        // An order expires only by time. What an auction leaves is cancelled.
        let expired = matches!(cause, CancelCause::DayEnd | CancelCause::ExpireTime);
        let status = if expired { OrdStatus::Expired } else { OrdStatus::Canceled };
        let mut report = self.report(slot, status);
        let mut orig = Text([0; 36]);
        if let Some(request) = request {
            (report.cl_ord_id, orig) = (request, report.cl_ord_id);
        }
        let session = self.order(slot).session as u32 + 1;
        self.emit(Output::Canceled { session, report, orig, cause });
        self.forget(slot, status);
    }

    /// The order has ended: frees its slot and keeps its ClOrdID with the final status.
    pub(crate) fn forget(&mut self, slot: u32, status: OrdStatus) {
        self.leave_list(slot);
        let order = self.orders.remove(&slot).expect("a known order");
        self.ended.insert(order.id, order.clone());
        self.free.push(slot);
        self.use_up(order.session, order.name, Ending::Order { id: order.id, status });
    }

    pub(crate) fn report_restated(&mut self, slot: u32, cause: RestateCause) {
        let report = self.report(slot, self.order(slot).status());
        let order = self.order(slot);
        let leaves_qty = order.open() * self.instruments[order.instrument].lot;
        let session = order.session as u32 + 1;
        self.emit(Output::Restated { session, report, leaves_qty, cause });
    }

    /// A report with the next ExecID.
    pub(crate) fn report(&mut self, slot: u32, status: OrdStatus) -> Report {
        let exec_id = self.next_exec_id();
        self.report_of(self.order(slot), exec_id, status)
    }

    pub(crate) fn report_of(&self, order: &Order, exec_id: u64, status: OrdStatus) -> Report {
        let i = &self.instruments[order.instrument];
        Report {
            order_id: order.id,
            exec_id,
            cl_ord_id: order.name,
            account: Text(self.accounts[order.account].name),
            instrument: order.instrument as u32 + 1,
            user: order.user,
            price: has_price(order.ord_type).then_some(order.limit * i.tick),
            order_qty: order.lots * i.lot,
            cum_qty: order.filled * i.lot,
            avg_px: average(order.paid, order.filled),
            side: order.side,
            ord_type: order.ord_type,
            time_in_force: order.time_in_force,
            status,
        }
    }
}

/// AvgPx (6), rounded half to even.
fn average(paid: i128, lots: i64) -> i64 {
    if lots == 0 {
        return 0;
    }
    let lots = i128::from(lots);
    let (whole, rest) = (paid / lots, paid % lots);
    let up = 2 * rest > lots || (2 * rest == lots && whole % 2 == 1);
    (whole + i128::from(up)) as i64
}
