//! Cancels the quotes of a session that have traded too much, and notifies whoever had any.

use crate::log::output::Output;
use crate::rules::emit::Recipient;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::quotes::HubFirm;
use crate::state::orders::table::Order;
use crate::state::tasks::{QuoteCancel, Quoting};
use crate::state::units::Ticks;
use sbe_schemas::header::Message;
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{EventFlags, OrdRejReason};
use std::cmp::Reverse;

impl Engine {
    /// Counts a trade of quotes. Beyond the limit of their session all its quotes are cancelled,
    /// after the order that has traded with them.
    #[inline]
    pub(crate) fn protect_quotes(&mut self, slots: [Slot; 2], ticks: Ticks, lots: i64) {
        for slot in slots {
            let order = self.orders.get(slot);
            if order.is_quote {
                self.count_quote_fill(*order, ticks, lots);
            }
        }
    }

    #[inline(never)]
    fn count_quote_fill(&mut self, order: Order, ticks: Ticks, lots: i64) {
        let definition = &self.instruments[order.instrument];
        let notional =
            i128::from(definition.price(ticks).unsigned_abs()) * i128::from(definition.qty(lots));
        let session = self.owners.get(order.owner).session;
        if self.sessions[session].quote_protection.add(self.now, notional) {
            self.tasks_mut().pulls_quotes.push(Reverse(session));
            self.add_to_notice(session, order.slot(), 0);
        }
    }

    /// Begins to cancel the quotes of a session that has exceeded its limit.
    pub(crate) fn pull_quotes(&mut self, session: SessionIndex, sink: &mut Output<'_>) {
        if self.sessions[session].quote_protection.pulls() {
            let reason = OrdRejReason::QuoteProtection.code();
            self.cancel_quotes(
                QuoteCancel {
                    session,
                    quote_id: 0,
                    instrument: 0,
                    next: 0,
                    withdrawn: 0,
                    reason,
                    details: Message::ZERO,
                },
                sink,
            );
        }
    }

    /// Withdraws one side for a quote cancel, and counts it for the protection notice of its firm.
    pub(crate) fn cancel_quote(&mut self, cancel: &QuoteCancel, slot: Slot, sink: &mut Output<'_>) {
        if is_protection(cancel) {
            self.add_to_notice(cancel.session, slot, 1);
        }
        self.withdraw_quote(Some(slot), sink);
    }

    /// Makes a notice due to the firm of this quote, if it has one.
    fn add_to_notice(&mut self, session: SessionIndex, slot: Slot, cancelled_sides: u32) {
        let third_party = self.third_parties.of(slot);
        let firm = self.hub_firm_for(session, third_party);
        if firm != 0 && self.rules.follows_hub_firms() {
            let pulled = self.quotes.pulled.entry(HubFirm { session, firm }).or_default();
            pulled.sides += cancelled_sides;
            pulled.third_party = third_party;
        }
    }

    /// Sends one firm its share of a protection notice. `false`: the rest is the session's own.
    pub(super) fn notify_next_hub_firm(
        &mut self,
        mut cancel: QuoteCancel,
        notice: &oe::QuoteAck,
        sink: &mut Output<'_>,
    ) -> bool {
        let session = cancel.session;
        let firms = HubFirm { session, firm: 0 }..=HubFirm { session, firm: u32::MAX };
        let next =
            self.quotes.pulled.extract_if(firms.clone(), |_, _| is_protection(&cancel)).next();
        let Some((_, pulled)) = next else { return false };
        let to = Recipient { session, third_party: pulled.third_party };
        self.send_routed(
            to,
            &oe::QuoteAck { withdrawn: pulled.sides.into(), ..*notice },
            EventFlags::EMPTY,
            sink,
        );
        // Two jobs of one session can share the counts.
        cancel.withdrawn = cancel.withdrawn.saturating_sub(pulled.sides);
        if cancel.withdrawn != 0 || self.quotes.pulled.range(firms).next().is_some() {
            self.tasks_mut().quoting = Some(Quoting::Ending(cancel));
        }
        true
    }
}

fn is_protection(cancel: &QuoteCancel) -> bool {
    cancel.reason == OrdRejReason::QuoteProtection.code()
}
