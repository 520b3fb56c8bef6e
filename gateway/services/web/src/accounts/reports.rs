//! Files each report in the history of its client, and in those of the other keys of its account.

use super::orders::{self, Order};
use super::{AccountNews, Accounts, customers};
use crate::gap::Gap;
use engine::log::event::UNSTORED;
use engine::state::indices::SessionIndex;
use engine::state::inspection::{OrdersOf, orders_from};
use engine::state::orders::lists::ListRole;
use engine::{Engine, Event};
use sbe_schemas::order_entry as oe;
use sbe_schemas::types::{CancelCause, EventKind};

impl Accounts {
    /// Takes in a report or a control event. The change of a quote is filed like a report, but
    /// responds to no request.
    pub(crate) fn on_event(
        &mut self,
        event: &Event,
        engine: Option<&Engine>,
        time: i64,
        news: &mut AccountNews,
    ) {
        let is_report = event.kind() == Some(EventKind::Report);
        if !is_report && !event.is_quote_change() {
            return self.requests.on_control(event);
        }
        let subject = engine.and_then(|engine| customers::owner_of(event, engine));
        if event.get::<oe::ExecutionReportTradeBust>().is_some() {
            self.bust_seq = event.head.seq.get();
        }
        let session = SessionIndex(event.head.session.get() - 1);
        let is_of_customer = event.head.flags.has(UNSTORED)
            && engine.is_none_or(|engine| engine.sessions()[session.place()].serves_customers);
        let owner = match subject {
            _ if !is_of_customer => session,
            Some((account, _)) => customers::client(account),
            None => return self.requests.on_report_to(None, event, None),
        };
        let mut others = Vec::new();
        if let Some((engine, (account, market))) = engine.zip(subject) {
            let customer =
                self.keyed_customers.contains(&account).then(|| customers::client(account));
            others
                .extend(self.funds.sessions_of(account).chain(customer).filter(|it| *it != owner));
            // Every key of an account is notified of its balances, whoever has changed them.
            for client in others.iter().filter(|client| self.is_watched(**client)) {
                news.changed.entry(client.0).or_default().insert(market);
            }
            others.retain(|_| !is_copy(event));
            self.note_activity(engine, owner, account, event.head.seq.get());
        }
        let mut first: Option<Order> = None;
        for client in [owner].into_iter().chain(others) {
            let is_watched = self.is_watched(client);
            let history = match customers::account_of(client) {
                Some(account) => Some(self.customers.for_report(account, time)),
                None => self.histories.get_mut(client.place()).and_then(Option::as_mut),
            };
            let Some(history) = history else { continue };
            let other_owner = Some(owner).filter(|owner| *owner != client);
            let mut order =
                history.take_for(other_owner, event, time).and_then(|id| history.with_id_mut(id));
            if let Some((order, engine)) = order.as_deref_mut().zip(engine)
                && (order.self_trade.is_none() || order.trailing_bps.is_some())
            {
                order.add_terms(engine);
            }
            match (order.as_deref_mut(), &first) {
                (Some(order), None) if is_report => {
                    self.requests.on_report_to(Some(owner.number()), event, Some(order));
                    first = Some(order.clone());
                }
                (Some(order), Some(first)) if event.get::<oe::ExecutionReportNew>().is_some() => {
                    order.list = first.list;
                    order.is_pending = first.is_pending;
                }
                _ => {}
            }
            if let Some(order) = order.as_deref_mut()
                && client != owner
            {
                if order.cause == Some(CancelCause::MassCancel) {
                    self.requests.on_report_to(Some(client.number()), event, Some(order));
                } else if order.list == Some(order.id)
                    && event.get::<oe::ExecutionReportNew>().is_some()
                {
                    self.list_viewers.entry(order.id.0).or_default().push(client);
                }
            }
            let busted = order.is_none().then(|| orders::of_bust(event, time)).flatten();
            let Some(order) = order.as_deref().or(busted.as_ref()) else { continue };
            if let Some(first) = order.list
                && !order.is_open()
            {
                self.ending_lists.push((client, first, time));
            }
            if is_watched {
                news.changed.entry(client.0).or_default().insert(order.market);
                news.reported.push((client, *event, order.clone()));
            }
        }
        if first.is_none() && is_report {
            self.requests.on_report_to(Some(owner.number()), event, None);
        }
    }

    /// Notes what a key that comes later has missed.
    fn note_activity(&mut self, engine: &Engine, owner: SessionIndex, account: u32, seq: u64) {
        self.is_active.resize(self.is_active.len().max(account as usize + 1), false);
        self.is_active[account as usize] = true;
        if self.histories.get(owner.place()).is_some_and(Option::is_none) {
            self.missed[owner.place()] = Some(Gap { seq, ..Gap::until(engine) });
        }
    }

    /// A client begins to see an account: adds the open orders that others have entered for it.
    /// Returns what has happened there before.
    pub(super) fn join_account(
        &mut self,
        engine: &Engine,
        client: SessionIndex,
        account: u32,
    ) -> Option<Gap> {
        let open = orders_from(engine, OrdersOf::Account(account), None).into_iter().flatten();
        for (session, order, name) in open {
            let is_of_customer = engine.sessions()[session.place()].serves_customers;
            let owner = if is_of_customer { customers::client(account) } else { session };
            let history = match customers::account_of(client) {
                _ if owner == client => None,
                Some(account) => Some(self.customers.history_or_new(account)),
                None => self.histories[client.place()].as_mut(),
            };
            if let Some(history) = history.filter(|history| history.with_id(order.id).is_none()) {
                history.restore_for(Some(owner), engine, order, name);
                self.unseeded.push((client, order.id, order.role != ListRole::Single));
                self.unseeded_seq = engine.seq();
            }
        }
        let is_active = self.is_active.get(account as usize) == Some(&true);
        is_active.then(|| Gap::until(engine)).or(self.customers.missed(account))
    }
}

/// Whether a report goes to a drop copy session.
fn is_copy(report: &Event) -> bool {
    macro_rules! any_of {
        ($($message:ident),*) => { $(report.get::<oe::$message>().is_some_and(|m| m.copy_of.get() != 0))||* };
    }
    any_of!(
        ExecutionReportNew,
        ExecutionReportTrade,
        ExecutionReportCanceled,
        ExecutionReportExpired,
        ExecutionReportReplaced,
        ExecutionReportRestated,
        ExecutionReportTradeBust
    )
}
