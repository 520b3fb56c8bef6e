//! Keeps the firms behind a hub apart. A *hub* is a session whose requests have OnBehalfOfCompID
//! (115).
//!
//! A firm is a customer of the ClOrdID table, under the number of the third party that has only its
//! CompID. Its requests see its own orders; those of the hub itself, firm 0, see all. Since rules 17.

use crate::log::output::Output;
use crate::rules::emit::Recipient;
use crate::state::book::slot::{OrderId, Slot};
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::orders::cl_ord_ids::{ClOrdId, ClOrdIdKey, Entry};
use crate::state::sessions::third_parties::{SESSION_USUAL, route_of_firm};

impl Engine {
    /// The firm of the session's current request.
    #[inline]
    pub(crate) fn hub_firm(&self, session: SessionIndex) -> u32 {
        match self.context.third_party() {
            0 => 0,
            third_party => self.hub_firm_for(session, third_party),
        }
    }

    /// The firm of a session's third party.
    pub(crate) fn hub_firm_for(&self, session: SessionIndex, third_party: u32) -> u32 {
        if !self.rules.separates_hub_firms() {
            return 0;
        }
        self.third_parties.firm_of(session, third_party).unwrap_or(0)
    }

    /// A ClOrdID of the session's current request.
    #[inline]
    pub(crate) fn cl_ord_id_key<'a>(
        &self,
        session: SessionIndex,
        cl_ord_id: &'a ClOrdId,
    ) -> ClOrdIdKey<'a> {
        match (self.hub_firm(session), self.context.customer(session)) {
            (0, None) => self.ids.key(session, cl_ord_id),
            (0, Some(account)) => self.ids.key_of_customer(session, account, cl_ord_id),
            (firm, _) => self.ids.key_of_hub_firm(session, firm, cl_ord_id),
        }
    }

    /// Whether a request of this firm may refer to an order.
    #[inline]
    pub(crate) fn is_seen_by(&self, firm: u32, order: Entry) -> bool {
        firm == 0 || self.sees_hub_firm(firm, self.ids.hub_firm_of(order))
    }

    /// Whether a request of `firm` covers what belongs to `owner`, which may be of another session.
    pub(crate) fn sees_hub_firm(&self, firm: u32, owner: u32) -> bool {
        firm == 0
            || firm == owner
            || self.rules.follows_hub_firms()
                && self.third_parties.comp_id(firm) == self.third_parties.comp_id(owner)
    }

    /// The route of the current request, for a response or a subscription that had none before
    /// rules 18.
    pub(crate) fn later_requester_in(&self, session: SessionIndex) -> Recipient {
        if self.rules.routes_every_response() {
            self.requester_in(session)
        } else {
            Recipient { session, third_party: 0 }
        }
    }

    /// For a request of the hub itself: the order of the only firm that knows this ClOrdID, or else
    /// of the only one for which it is open. A hub with very many third parties must name the firm.
    #[cold]
    pub(crate) fn find_in_hub_firms(
        &self,
        session: SessionIndex,
        cl_ord_id: &ClOrdId,
    ) -> Option<Entry> {
        let has_few = self.third_parties.count_of(session) <= SESSION_USUAL;
        if !self.rules.separates_hub_firms() || self.hub_firm(session) != 0 || !has_few {
            return None;
        }
        let found = || {
            self.third_parties.numbers_of(session).filter_map(|firm| {
                let entry =
                    self.find_cl_ord_id(self.ids.key_of_hub_firm(session, firm, cl_ord_id))?;
                self.newest_cl_ord_id(entry)
            })
        };
        only(found().filter(|entry| matches!(entry, Entry::Open(_)))).or_else(|| only(found()))
    }

    /// The earlier use of a resend's ClOrdID. The resend may lack the 115 of its original.
    pub(crate) fn find_original(&self, cl_ord_id: ClOrdIdKey<'_>) -> Option<Entry> {
        let own = self.find_cl_ord_id(cl_ord_id);
        if own.is_some() || !self.rules.follows_hub_firms() {
            return own;
        }
        self.find_in_hub_firms(cl_ord_id.session, cl_ord_id.name)
    }

    /// Whether a resend of the hub itself may repeat the request of one of its firms.
    pub(crate) fn may_be_of_hub_firm(&self, session: SessionIndex, cl_ord_id: &ClOrdId) -> bool {
        let has_used = |firm| {
            let entry = self.find_cl_ord_id(self.ids.key_of_hub_firm(session, firm, cl_ord_id));
            entry.is_some_and(|entry| !self.ids.is_rejected(entry))
        };
        self.rules.follows_hub_firms()
            && self.hub_firm(session) == 0
            && (self.third_parties.count_of(session) > SESSION_USUAL
                || self.third_parties.numbers_of(session).any(has_used))
    }

    /// Where the copy of a report for this third party goes. A FIX copy names the firm, under a
    /// number of its own session, because the hub's may be released while the copy is stored.
    #[inline]
    pub(crate) fn recipient_of_copy(
        &mut self,
        copy: SessionIndex,
        third_party: u32,
        sink: &mut Output<'_>,
    ) -> Recipient {
        let mut to = Recipient { session: copy, third_party: 0 };
        if let Some(firm) = self.third_parties.route(third_party).and_then(route_of_firm)
            && self.rules.follows_hub_firms()
            && !self.is_binary(copy)
        {
            to.third_party = self.third_party_of(copy, firm, sink).unwrap_or(0);
        }
        to
    }

    /// Gives the open orders to their firms when rules 17 begin.
    pub(crate) fn adopt_hub_firms(&mut self) {
        // A host that started from a snapshot does not know the third parties of earlier trades.
        self.trades.oldest_first(self.trade_id).for_each(|trade| trade.third_parties = [0; 2]);
        for slot in (0..self.books.used_slots()).map(Slot) {
            let third_party = self.third_parties.of(slot);
            if third_party == 0 || !self.books.lives(slot) {
                continue;
            }
            let order = *self.orders.get(slot);
            let session = self.owners.get(order.owner).session;
            let (hub, route) = self.third_parties.names()[third_party as usize - 1];
            if let Some(route) = route_of_firm(route) {
                self.third_parties.number(self.rules, hub, route);
                self.tasks_mut().announcing = Some(0);
            }
            self.ids.assign_hub_firm(Entry::Open(slot), self.hub_firm_for(session, third_party));
            if order.is_quote {
                self.quotes.set(session, order.instrument, order.side, OrderId(0));
                self.index_quote(slot);
            }
        }
    }

    /// Frees the session's third parties that nothing refers to, if it has many.
    pub(crate) fn release_third_parties(&mut self, session: SessionIndex) {
        if !self.rules.routes_third_parties()
            || self.third_parties.count_of(session) < SESSION_USUAL
        {
            return;
        }
        let requests = self.backlog.requests.up_to(u64::MAX).map(|queued| queued.origin);
        let held = self.partitions.waiting.requests_of(session).map(|request| request.origin);
        let origins = requests.chain(held).chain(self.backlog.jobs.iter().map(|job| job.origin));
        let waiting = origins.flat_map(|origin| {
            [origin.requester.third_party, self.hub_firm_for(session, origin.requester.third_party)]
        });
        let mut used = Vec::from_iter(waiting);
        if self.rules.separates_hub_firms() {
            let cl_ord_ids = self.ids.names_in(|owner| owner == session);
            used.extend(cl_ord_ids.into_iter().map(|entry| self.ids.hub_firm_of(entry)));
            used.extend(self.trades.third_parties());
            used.extend(self.sessions[session].undelivered.third_parties());
            used.extend(self.sessions[session].unconfirmed.third_parties());
        }
        used.extend(
            self.subscribed_third_parties().flat_map(|it| [it, self.hub_firm_for(session, it)]),
        );
        used.extend(
            self.quotes.pulled.iter().flat_map(|(of, pulled)| [of.firm, pulled.third_party]),
        );
        self.third_parties.release_unused(session, |slot| self.books.lives(slot), used.into_iter());
    }
}

fn only(mut entries: impl Iterator<Item = Entry>) -> Option<Entry> {
    let first = entries.next();
    if entries.next().is_none() { first } else { None }
}
