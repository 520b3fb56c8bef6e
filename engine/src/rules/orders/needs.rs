//! What a request needs of the resources that partitions share. It may be too much, but not too
//! little.
//!
//! Called by `rules/partitions/shortages.rs`.

use super::counted_price::Pricing;
use super::lists::new_order;
use super::quotes::RequestedSide;
use crate::rules::session::inbound::Inbound;
use crate::state::engine::Engine;
use crate::state::indices::{InstrumentIndex, SessionIndex};
use crate::state::partitions::waiting::Need;
use crate::state::request_kind::RequestKind;
use crate::state::risk::exposure::{Exposure, RiskReject};
use crate::state::units::Lots;
use sbe_schemas::journal as j;
use sbe_schemas::types::{CxlRejReason, Decimal8Null, ListType, OrdRejReason};

/// The rejects of orders and replaces that another partition may avert.
const SHORTAGES: [RiskReject; 3] = [
    RiskReject::AccountOpenNotional,
    RiskReject::FirmOpenNotional,
    RiskReject::InsufficientBalance,
];

pub(super) fn is_shortage(reason: OrdRejReason) -> bool {
    matches!(reason, OrdRejReason::AccountOpenOrders | OrdRejReason::FirmOpenOrders)
        || SHORTAGES.map(RiskReject::of_new).contains(&reason)
}

pub(super) fn is_shortage_of_replace(reason: CxlRejReason) -> bool {
    SHORTAGES.map(RiskReject::of_replace).contains(&reason)
}

impl Engine {
    pub(crate) fn add_needs_of_request(
        &self,
        needs: &mut Vec<Need>,
        session: SessionIndex,
        command: &Inbound<'_>,
    ) {
        if command.kind == RequestKind::NewOrder {
            self.add_needs_of_order(needs, session, command.get(), 1);
        } else if let Ok(quote) = j::MassQuote::view(command.bytes) {
            let account = self.account_of(session, &quote.block.account);
            let Some(account) =
                account.filter(|account| self.find_block(session, *account).is_none())
            else {
                return;
            };
            let cancelled = self.marks_of_running_quote().cancelled;
            for mut wanted in RequestedSide::all_of(command.bytes) {
                if cancelled.has(wanted.entry, wanted.side) {
                    wanted.price = Decimal8Null::NULL;
                }
                self.add_needs_of_quote(needs, session, account, wanted);
            }
        } else if let Ok(list) = j::NewOrderList::view(command.bytes) {
            let count = list.orders.len();
            let active =
                if list.block.list_type == ListType::OneTriggersOther.into() { 1 } else { count };
            for entry in list.orders.iter().take(active) {
                // One of two orders reserves for both.
                needs.iter_mut().for_each(|need| need.sum = 0);
                self.add_needs_of_order(
                    needs,
                    session,
                    &new_order(list.block, entry.block),
                    count as i32,
                );
            }
        } else if let Some(slot) = self.amended_order(session, command)
            && let Some((old, new)) = self.exposures_of_replace(session, slot, command)
        {
            self.add_needs(needs, &old, &new, None);
        }
    }

    fn add_needs_of_order(
        &self,
        needs: &mut Vec<Need>,
        session: SessionIndex,
        new: &j::NewOrder,
        orders: i32,
    ) {
        if let Some(exposure) = self.exposure_of_new(session, new) {
            self.add_needs_of_new(needs, &exposure, Some(orders));
        }
    }

    pub(crate) fn add_needs_of_new(
        &self,
        needs: &mut Vec<Need>,
        new: &Exposure,
        orders: Option<i32>,
    ) {
        self.add_needs(needs, &new.with_qty(Lots::ZERO), new, orders);
    }

    /// A side frees what the quote before it has reserved.
    fn add_needs_of_quote(
        &self,
        needs: &mut Vec<Need>,
        session: SessionIndex,
        account: u32,
        RequestedSide { instrument, side, price, qty, .. }: RequestedSide,
    ) {
        let Some(instrument) = InstrumentIndex::from_number(instrument) else { return };
        let Some(definition) = self.instruments.get(instrument.place()) else { return };
        if let Some(slot) = self.quote_of(session, instrument, side) {
            let old = self.exposure_of(self.orders.get(slot));
            self.add_needs(needs, &old, &old.with_qty(Lots::ZERO), Some(-1));
        }
        if let Some(Ok(ticks)) = price.get().map(|price| definition.order_ticks(price))
            && let Some(lots) = definition.lots(qty)
            && qty <= definition.quantity_max
        {
            let at_limit = self.risk.new_exposure(account, instrument.0, side, ticks, Lots(lots));
            self.add_needs_of_new(
                needs,
                &self.counted_exposure(&at_limit, Pricing::Market { stop_ticks: 0 }),
                Some(1),
            );
        }
    }

    pub(crate) fn add_needs(
        &self,
        needs: &mut Vec<Need>,
        old: &Exposure,
        new: &Exposure,
        orders: Option<i32>,
    ) {
        self.risk.visit_needs(old, new, orders, |resource, amount| {
            let position =
                needs.iter().position(|need| need.resource == resource).unwrap_or_else(|| {
                    needs.push(Need { resource, sum: 0, peak: None });
                    needs.len() - 1
                });
            let need = &mut needs[position];
            need.sum = need.sum.saturating_add(amount);
            if new.lots != 0 {
                need.peak = need.peak.max(Some(need.sum));
            }
        });
    }
}
