//! Customers: accounts with API keys. All of a firm share one session, so their reports are sent
//! apart by account.
//!
//! Elsewhere a customer looks like a session. Its number is the one by which the log names it, and
//! its CompID the one by which requests do. No real session can have either.

use super::keys::CompId;
use super::orders::{History, Retention};
use crate::gap::Gap;
use codecs::fix::inbound::{CUSTOMER_PREFIX, customer_number};
use engine::log::command::FOR_CUSTOMER;
use engine::state::indices::SessionIndex;
use engine::{Engine, Event};
use foldhash::HashMap;
use sbe_schemas::header::{fill_text, text};
use sbe_schemas::order_entry as oe;
use std::collections::VecDeque;

/// The customer with this account.
pub(crate) const fn client(account: u32) -> SessionIndex {
    SessionIndex(FOR_CUSTOMER + account)
}

/// The account of a customer; `None`: it is a session.
pub(crate) const fn account_of(client: SessionIndex) -> Option<u32> {
    client.0.checked_sub(FOR_CUSTOMER)
}

/// The CompID of the customer with the account `FIRM/NAME`.
pub(super) fn comp_id(engine: &Engine, account: &str) -> Option<CompId> {
    let (firm, name) = account.split_once('/')?;
    comp_id_of(engine.risk().find_account(firm.parse().ok()?, &fill_text(name.as_bytes())?)?)
}

pub(crate) fn comp_id_of(account: u32) -> Option<CompId> {
    fill_text(format!("{CUSTOMER_PREFIX}{}", account + 1).as_bytes())
}

/// The account of the customer with this CompID; `None`: it is that of a session.
pub(crate) fn named(comp_id: &CompId) -> Option<u32> {
    Some(customer_number(text(comp_id))? - 1)
}

/// The account and instrument of the order that a report is about.
pub(crate) fn owner_of(report: &Event, engine: &Engine) -> Option<(u32, usize)> {
    macro_rules! first_of {
        ($($message:ident),*) => {
            None$(.or_else(|| report.get::<oe::$message>().map(|m| (m.firm, &m.account, m.instrument))))*
        };
    }
    let (firm, name, instrument) = first_of!(
        ExecutionReportNew,
        ExecutionReportTrade,
        ExecutionReportCanceled,
        ExecutionReportExpired,
        ExecutionReportReplaced,
        ExecutionReportRestated,
        ExecutionReportTradeBust
    )?;
    Some((engine.risk().find_account(firm.get(), name)?, instrument.get() as usize - 1))
}

/// What customers have done. An idle one takes only the memory of a [`Gap`].
#[derive(Default)]
pub(super) struct Customers {
    histories: HashMap<u32, Box<History>>,
    /// Account and time of each kept report, oldest first.
    reports: VecDeque<(u32, i64)>,
    /// The snapshot from which the process started, and its number of accounts.
    pub(super) start: Option<(Gap, u32)>,
    /// By account: what the histories had that were removed.
    evicted: HashMap<u32, Gap>,
    pub(super) retention: Retention,
}

impl Customers {
    pub(super) fn history_or_new(&mut self, account: u32) -> &mut History {
        let new = || Box::new(History::default().with_retention(self.retention));
        self.histories.entry(account).or_insert_with(new)
    }

    /// Adds the open orders of a customer session.
    pub(super) fn restore(&mut self, engine: &Engine, session: SessionIndex) {
        for (order, name) in engine.orders_of(session) {
            self.history_or_new(engine.account_of_order(order))
                .restore_for(None, engine, order, name);
        }
    }

    pub(super) fn history(&self, account: u32) -> Option<&History> {
        self.histories.get(&account).map(Box::as_ref)
    }

    /// What a customer did before its history began.
    pub(super) fn missed(&self, account: u32) -> Option<Gap> {
        let start = self.start.filter(|(_, accounts)| account < *accounts).map(|(gap, _)| gap);
        Gap::union([start, self.evicted.get(&account).copied()])
    }

    pub(super) fn add_missed(&mut self, account: u32, gap: Option<Gap>) {
        if gap != self.missed(account) {
            self.evicted.extend(gap.map(|gap| (account, gap)));
        }
    }

    pub(super) fn history_mut(&mut self, account: u32) -> Option<&mut History> {
        self.histories.get_mut(&account).map(Box::as_mut)
    }

    /// The history that takes the next report. Makes room for that.
    pub(super) fn for_report(&mut self, account: u32, time: i64) -> &mut History {
        if self.reports.len() >= self.retention.reports
            && let Some((oldest, until)) = self.reports.pop_front()
            && self.history_mut(oldest).is_some_and(|history| history.forget_until(until))
            && let Some(gap) = self.histories.remove(&oldest).and_then(|history| history.evicted())
        {
            self.evicted.insert(oldest, gap.with(self.evicted.get(&oldest).copied()));
        }
        self.reports.push_back((account, time));
        self.history_or_new(account)
    }
}
