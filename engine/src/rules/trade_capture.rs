//! Trade capture reports: their filters, and subscriptions to later trades and busts.

use crate::log::output::Output;
use crate::rules::emit::Recipient;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::market::trades::Kept;
use crate::state::orders::cl_ord_ids::ClOrdId;
use sbe_schemas::journal as j;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{AccountResult, Boolean, EventFlags, Side, SideCode};

impl Engine {
    /// Whether one side of a trade passes a session's filters. `account` `None`: its whole firm.
    pub(super) fn matches_capture_filter(
        &self,
        kept: &Kept,
        side: usize,
        to: Recipient,
        account: Option<u32>,
        filter: &j::RequestDetails,
    ) -> bool {
        let trade = &kept.reports[side];
        let booked = self.owners.get(kept.owners[side]).account;
        account
            .map_or(trade.firm.get() == self.sessions[to.session].firm, |account| account == booked)
            && [0, trade.instrument.get()].contains(&filter.instrument.get())
            && [0, trade.side.0].contains(&filter.side)
            && [0, trade.order_id.get()].contains(&filter.order_id.get())
            && [0, trade.exec_id.get()].contains(&filter.exec_id.get())
            && (filter.name[0] == 0 || filter.name == trade.cl_ord_id)
            && kept.time >= filter.from_time.get()
            && (filter.to_time.get() == 0 || kept.time <= filter.to_time.get())
            && self.may_see_trade_of(to, kept.third_parties[side])
    }

    /// A hub's firm sees only its own trades. In a drop copy session, also those without a firm.
    fn may_see_trade_of(&self, to: Recipient, trader: u32) -> bool {
        let Some(firm) = self.third_parties.comp_id(to.third_party) else { return true };
        match self.third_parties.comp_id(trader) {
            Some(trader) => trader == firm,
            None => self.sessions[to.session].is_drop_copy,
        }
    }

    /// `false`: the requester has no subscription with this name. A hub can end those of its firms.
    pub(super) fn end_trade_subscription(&mut self, of: Recipient, name: &ClOrdId) -> bool {
        let firm = self.third_parties.comp_id(of.third_party);
        let is_own =
            |third_party| firm.is_none() || firm == self.third_parties.comp_id(third_party);
        self.trade_subscriptions.remove(of.session, name, is_own)
    }

    /// The report of one side of a trade, as a subscriber gets it.
    pub(super) fn trade_report(
        &self,
        kept: &Kept,
        side: usize,
        session: SessionIndex,
        request_id: ClOrdId,
    ) -> oe::TradeReport {
        let trade = &kept.reports[side];
        let details = self
            .gets_details(session)
            .then(|| self.details_of(OrderId(trade.order_id.get())))
            .flatten();
        oe::TradeReport {
            request_id,
            account: trade.account,
            instrument: trade.instrument,
            trade_id: trade.trade_id,
            order_id: trade.order_id,
            exec_id: trade.exec_id,
            cl_ord_id: trade.cl_ord_id,
            last_px: trade.last_px,
            last_qty: trade.last_qty,
            fee: trade.fee,
            time: kept.time.into(),
            side: details
                .filter(|details| details.side != 0)
                .map_or(trade.side, |details| SideCode(details.side)),
            aggressor: trade.aggressor,
            result: AccountResult::Changed.into(),
            is_last: Boolean::False.into(),
        }
    }

    /// Notifies subscribers of this order's side of the newest trade.
    #[cold]
    pub(crate) fn capture_last_trade(&mut self, slot: Slot, sink: &mut Output<'_>) {
        let kept = *self.trades.get(self.trade_id).expect("the newest trade is kept");
        self.send_trade_capture(
            &kept,
            usize::from(self.orders.get(slot).side == Side::Sell),
            EventFlags::EMPTY,
            sink,
        );
    }

    /// Sends one side of a trade to the subscribers whose filters it passes.
    pub(crate) fn send_trade_capture(
        &mut self,
        kept: &Kept,
        side: usize,
        flags: EventFlags,
        sink: &mut Output<'_>,
    ) {
        let firm = kept.reports[side].firm.get();
        for index in 0..self.trade_subscriptions.of_firm(firm).len() {
            let subscription = self.trade_subscriptions.of_firm(firm)[index];
            let to =
                Recipient { session: subscription.session, third_party: subscription.third_party };
            if self.sessions[subscription.session].firm == firm
                && self.matches_capture_filter(
                    kept,
                    side,
                    to,
                    subscription.account,
                    &subscription.request,
                )
            {
                self.send_routed(
                    to,
                    &self.trade_report(
                        kept,
                        side,
                        subscription.session,
                        subscription.request.request_id,
                    ),
                    flags.with(kept.flags(side)),
                    sink,
                );
            }
        }
    }
}
