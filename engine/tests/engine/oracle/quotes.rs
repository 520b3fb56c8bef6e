//! §1.4: quotes.

use super::Oracle;
use super::command::MassQuote;
use super::order::Order;
use super::output::{Name, Output, Text};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::OrdRejReason as No;
use sbe_schemas::types::{
    AdminResult, Decimal8, Decimal8Null, OrdStatus, OrdType, Side, TimeInForce,
};

/// The result for one side of a quote.
#[derive(Default)]
struct SideSet {
    order_id: u64,
    reason: Option<No>,
    withdrawn: u32,
    arrives: Option<u32>,
}

impl Oracle {
    pub(crate) fn on_mass_quote(&mut self, c: &MassQuote) {
        let session = c.block.head.session.get() as usize - 1;
        for (n, entry) in c.entries().iter().enumerate() {
            let crossed = match (entry.bid_price.get(), entry.offer_price.get()) {
                (Some(bid), Some(offer)) => bid >= offer,
                _ => false,
            };
            let set =
                |oracle: &mut Self, side| oracle.set_side(session, &c.block, entry, side, crossed);
            let ended = entry.offer_price.get().is_none().then(|| set(self, Side::Sell));
            // While the bid is checked, the old offer counts only as far as the entry keeps it.
            let old = self.quote_of(session, entry.instrument.get(), Side::Sell).map(|slot| {
                let Order { instrument, limit, .. } = *self.order(slot);
                if entry.offer_price.get() != Some(limit * self.instruments[instrument].tick) {
                    self.unrest(slot);
                }
                let old = self.order(slot).clone();
                let kept = self.reduced_offer(&old, &c.block, entry);
                let order = self.order_mut(slot);
                (order.lots, order.counted) =
                    kept.map_or((old.filled, None), |kept| (kept.lots, Some(kept.value())));
                old
            });
            let bid = set(self, Side::Buy);
            if let Some(old) = old {
                let order = self.order_mut(old.slot());
                (order.lots, order.counted) = (old.lots, old.counted);
            }
            let offer = ended.unwrap_or_else(|| set(self, Side::Sell));
            self.emit(Output::QuoteAck {
                session: session as u32 + 1,
                quote_id: c.block.quote_id.get(),
                instrument: entry.instrument.get(),
                order_ids: [bid.order_id, offer.order_id],
                reasons: [bid.reason, offer.reason],
                withdrawn: bid.withdrawn + offer.withdrawn,
                is_last: n + 1 == c.entries().len(),
            });
            let arrive: Vec<u32> = bid.arrives.into_iter().chain(offer.arrives).collect();
            arrive.iter().for_each(|slot| self.go(*slot));
            if !arrive.is_empty() {
                self.look_at_stops(entry.instrument.get() as usize - 1);
            }
        }
    }

    /// The new offer, if it is a reduction of the old one.
    fn reduced_offer(
        &self,
        old: &Order,
        block: &j::MassQuote,
        entry: &j::MassQuoteQuotes,
    ) -> Option<Order> {
        let i = &self.instruments[old.instrument];
        let own = self.sessions[old.session].account;
        let account = if block.account == [0; 16] { own } else { block.account };
        let limit = i.ticks(entry.offer_price.get()?).filter(|limit| *limit <= i.price_max)?;
        let mut new =
            Order { limit, lots: old.filled + i.lots(entry.offer_qty.get())?, ..old.clone() };
        if account != self.accounts[old.account].name || !self.is_reduction(old, &new) {
            return None;
        }
        new.counted = self.kept_price_of_reduction(old, &new);
        (new.value() * new.open() <= old.value() * old.open()).then_some(new)
    }

    pub(crate) fn define_protection(&mut self, d: &j::QuoteProtectionDefine) {
        let window = u64::from(d.window_ms.get()) * super::venue::MS;
        let Some(s) = self.sessions.iter_mut().find(|s| s.comp_id == d.comp_id) else {
            return self.respond(AdminResult::OutOfRange, 0);
        };
        s.protection = (i128::from(d.notional_max.get()) * 100_000_000, window);
        if s.protection.0 == 0 {
            s.pulled = None;
        }
        self.respond(AdminResult::Done, 0);
    }

    /// Adds a trade of an order, if it is a quote.
    pub(crate) fn count_quote(&mut self, order: &Order, notional: i128) {
        let (now, instrument) = (self.now, order.instrument as u32 + 1);
        let quote = self.quotes.get(&(order.session, instrument, order.side.code()));
        let s = &mut self.sessions[order.session];
        if quote != Some(&order.id) || s.protection.0 == 0 || s.pulled.is_some() {
            return;
        }
        if now >= s.quoted.0 + s.protection.1 {
            s.quoted = (now, 0);
        }
        s.quoted.1 += notional;
        if s.quoted.1 > s.protection.0 {
            s.pulled = Some(true);
        }
    }

    /// Cancels the quotes of sessions that have traded too much.
    pub(crate) fn pull_quotes(&mut self) {
        while let Some(at) = self.sessions.iter().position(|s| s.pulled == Some(true)) {
            self.sessions[at].pulled = Some(false);
            self.end_quotes(at, 0, 0, Some(No::QuoteProtection));
        }
    }

    pub(crate) fn on_quote_cancel(&mut self, c: &j::QuoteCancel) {
        let session = c.head.session.get() as usize - 1;
        (self.sessions[session].pulled, self.sessions[session].quoted) = (None, (0, 0));
        self.end_quotes(session, c.quote_id.get(), c.instrument.get(), None);
    }

    fn end_quotes(&mut self, session: usize, quote_id: u64, request: u32, reason: Option<No>) {
        let mut withdrawn = 0;
        for instrument in 1..=self.instruments.len() as u32 {
            for side in [Side::Buy, Side::Sell] {
                if request == 0 || request == instrument {
                    withdrawn += self.withdraw(self.quote_of(session, instrument, side));
                }
            }
        }
        self.emit(Output::QuoteAck {
            session: session as u32 + 1,
            quote_id,
            instrument: request,
            order_ids: [0; 2],
            reasons: [reason; 2],
            withdrawn,
            is_last: true,
        });
    }

    /// The open order that is the session's current bid or offer.
    pub(crate) fn quote_of(&self, session: usize, instrument: u32, side: Side) -> Option<u32> {
        let id = self.quotes.get(&(session, instrument, side.code()))?;
        self.orders.values().find(|order| order.id == *id).map(|order| order.slot())
    }

    /// Sets one side of a quote. A new or moved order does not arrive in the book yet.
    fn set_side(
        &mut self,
        session: usize,
        block: &j::MassQuote,
        entry: &j::MassQuoteQuotes,
        side: Side,
        crossed: bool,
    ) -> SideSet {
        let (price, qty, letter) = match side {
            Side::Buy => (entry.bid_price, entry.bid_qty.get(), 'B'),
            Side::Sell => (entry.offer_price, entry.offer_qty.get(), 'S'),
        };
        let instrument = entry.instrument.get();
        let old = self.quote_of(session, instrument, side);
        if price.get().is_none() {
            return SideSet { withdrawn: self.withdraw(old), ..SideSet::default() };
        }
        let name: Name =
            Text(super::commands::text(&format!("{}/{instrument}{letter}", block.quote_id)));
        self.release(session, name);
        let rejected = match () {
            () if self.sessions[session].pulled.is_some() => Some(No::QuoteProtection),
            () if self.named(session, name).is_some_and(|slot| Some(slot) != old) => {
                Some(No::DuplicateOrder)
            }
            () if crossed => Some(No::ConditionsConflict),
            () => None,
        };
        if let (None, Some(slot)) = (rejected, old)
            && let Some(replace) = self.requote(session, slot, block, side, price, qty)
            && let Ok(terms) = self.check_replace(slot, &replace)
            && terms.lots > self.order(slot).filled
        {
            let arrives = terms.loses_place.then_some(slot);
            self.change(slot, name, &terms);
            return SideSet { order_id: self.order(slot).id, arrives, ..SideSet::default() };
        }
        let withdrawn = self.withdraw(old);
        // A QuoteID may be used again, so the checks see no name.
        let new = new_order(block, instrument, side, price, qty, Text([0; 36]));
        let checked = rejected.map_or_else(|| self.check_new_order(session, &new), Err);
        let order = match checked {
            Err(reason) => {
                return SideSet { reason: Some(reason), withdrawn, ..SideSet::default() };
            }
            Ok(order) => order,
        };
        let slot = self.take(super::order::Order { is_quote: true, name, ..order });
        let order_id = self.order(slot).id;
        self.quotes.insert((session, instrument, side.code()), order_id);
        SideSet { order_id, reason: None, withdrawn, arrives: Some(slot) }
    }

    /// A replace of the old quote, if only price and quantity differ.
    fn requote(
        &self,
        session: usize,
        slot: u32,
        block: &j::MassQuote,
        side: Side,
        price: Decimal8Null,
        qty: i64,
    ) -> Option<j::ReplaceOrder> {
        let order = self.order(slot);
        let s = &self.sessions[session];
        let account = if block.account == [0; 16] { s.account } else { block.account };
        let mode = self.mode(session, block.self_trade.known().expect("a known mode"));
        let same = self.account_at(s.firm, account) == Some(order.account)
            && block.conditions == order.conditions
            && mode == self.mode(session, order.self_trade);
        let filled = order.filled * self.instruments[order.instrument].lot;
        same.then_some(j::ReplaceOrder {
            instrument: (order.instrument as u32 + 1).into(),
            side: side.into(),
            ord_type: OrdType::Limit.into(),
            time_in_force: TimeInForce::Day.into(),
            price,
            order_qty: Decimal8::new(filled.checked_add(qty)?),
            stop_px: Decimal8Null::NULL,
            display_qty: Decimal8Null::NULL,
            ..j::ReplaceOrder::ZERO
        })
    }

    /// Ends a quote with a public message only, without a report. Returns the number of ended
    /// orders.
    fn withdraw(&mut self, slot: Option<u32>) -> u32 {
        let Some(slot) = slot else { return 0 };
        self.unrest(slot);
        self.forget(slot, OrdStatus::Canceled);
        1
    }
}

fn new_order(
    block: &j::MassQuote,
    instrument: u32,
    side: Side,
    price: Decimal8Null,
    qty: i64,
    name: Name,
) -> j::NewOrder {
    j::NewOrder {
        cl_ord_id: name.0,
        instrument: instrument.into(),
        side: side.into(),
        ord_type: OrdType::Limit.into(),
        time_in_force: TimeInForce::Day.into(),
        price,
        order_qty: Decimal8::new(qty),
        account: block.account,
        stop_px: Decimal8Null::NULL,
        display_qty: Decimal8Null::NULL,
        min_qty: Decimal8Null::NULL,
        conditions: block.conditions,
        self_trade: block.self_trade,
        ..j::NewOrder::ZERO
    }
}
