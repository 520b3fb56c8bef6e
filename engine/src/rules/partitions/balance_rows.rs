//! Gives a routed session one balance for each asset: the sum of the booked ones. Since rules 17.
//!
//! Partition 1 keeps the rows of the others instead of relaying them. Its own part of a query runs
//! last, and adds them. A direct session sees the funds that are in its partition.

use super::funds::mantissa;
use super::part_outcome::Signal;
use super::reports::Relayed;
use crate::log::output::Output;
use crate::state::engine::Engine;
use crate::state::indices::SessionIndex;
use crate::state::partitions::FIRST;
use crate::state::partitions::balance_rows::rows_of;
use crate::state::partitions::funds::{BalanceKey, booked};
use crate::state::partitions::gather::Response;
use crate::state::risk::balances::Balance;
use crate::state::sessions::subscriptions::Part;
use sbe_schemas::header::{Message, text};
use sbe_schemas::types::{AccountResult, Boolean};
use sbe_schemas::{journal as j, order_entry as oe};

impl Engine {
    fn sees_booked_balances(&self, session: SessionIndex) -> bool {
        self.partitions.routes(&self.sessions[session]) && self.rules.shares_funds()
    }

    /// The balance that this partition reports to a session.
    pub(crate) fn balance_seen_by(&self, session: SessionIndex, key: BalanceKey) -> Balance {
        if !self.sees_booked_balances(session) {
            return self.risk.money().balance(key.account, key.asset);
        }
        let mut sum = booked(self, key.account, key.asset);
        for ((.., partition), row) in
            self.partitions.balance_rows.range(rows_of(session, key..=key))
        {
            if *partition != FIRST {
                sum.total = sum.total.saturating_add(row.total);
                sum.reserved = sum.reserved.saturating_add(row.reserved);
            }
        }
        sum
    }

    /// The first asset from this one on that can have a row.
    pub(crate) fn first_asset_seen_by(
        &self,
        session: SessionIndex,
        first: BalanceKey,
    ) -> Option<u32> {
        let rest = rows_of(session, first..=BalanceKey { asset: u32::MAX, ..first });
        let elsewhere =
            self.partitions.balance_rows.range(rest).next().map(|((_, key, _), _)| key.asset);
        let held = self.risk.money().first_asset_from(first.account, first.asset);
        [held, self.partitions.funds.first_moved_from(first), elsewhere].into_iter().flatten().min()
    }

    /// Notes this partition's row for a subscriber. `false`: nothing but a move has changed it.
    pub(crate) fn note_own_balance(&mut self, session: SessionIndex, key: BalanceKey) -> bool {
        let is_summed = self.sees_booked_balances(session) && self.partitions.number == FIRST;
        if !is_summed || self.subscriptions.find(session, key.account, Part::Balances).is_none() {
            return true;
        }
        let Balance { total, reserved, .. } = booked(self, key.account, key.asset);
        self.partitions
            .balance_rows
            .entry((session, key, FIRST))
            .or_default()
            .update(total, reserved)
    }

    /// Takes in another partition's report about balances. `false`: the caller relays it.
    pub(super) fn absorb_balance_report(
        &mut self,
        report: &Relayed<'_>,
        sink: &mut Output<'_>,
    ) -> bool {
        let Ok(row) = oe::BalanceReport::read(report.message) else { return false };
        let Relayed { session, partition, .. } = *report;
        let Some(account) = self.account_of(session, &row.account) else { return false };
        if !self.rules.shares_funds() {
            return false;
        }
        let result = row.result.known();
        let money = self.risk.money();
        let asset =
            money.find_named(text(&row.asset_name)).or_else(|| money.find_asset(&row.asset));
        let (Some(AccountResult::Found | AccountResult::Changed), Some(asset)) = (result, asset)
        else {
            let is_invalid = j::RequestDetails::read(report.details)
                .is_ok_and(|details| details.objection.tag.get() != 0);
            if result == Some(AccountResult::Nothing) && !is_invalid {
                self.end_balance_response(session, account, partition);
            }
            return false;
        };
        let kept = self
            .partitions
            .balance_rows
            .entry((session, BalanceKey { account, asset }, partition))
            .or_default();
        let has_changed = kept.update(mantissa(row.wide_balance), mantissa(row.wide_reserved));
        kept.is_in_response |= result == Some(AccountResult::Found);
        if has_changed
            && let Some(subscription) = self.subscriptions.find(session, account, Part::Balances)
        {
            self.context.act_for_third_party(0);
            self.report_change_to(&subscription, asset, sink);
        }
        if result == Some(AccountResult::Found) && row.is_last == Boolean::True.into() {
            self.end_balance_response(session, account, partition);
            let ending = Signal::BalancesAbsorbed.encode();
            self.on_part_response(
                session,
                report.part,
                &Response::new(ending.message(), &[], None, partition),
                sink,
            );
        }
        true
    }

    /// Drops a partition's rows that its response has lacked. Those of a subscriber are current.
    pub(crate) fn end_balance_response(
        &mut self,
        session: SessionIndex,
        account: u32,
        partition: u8,
    ) {
        let is_current = self.subscriptions.find(session, account, Part::Balances).is_some();
        let rows = rows_of(session, BalanceKey::all_of(account));
        let outdated = self.partitions.balance_rows.extract_if(rows, |key, row| {
            key.2 == partition && !std::mem::take(&mut row.is_in_response) && !is_current
        });
        outdated.for_each(drop);
    }

    /// At the end of a connection, unless a response still needs them.
    pub(crate) fn drop_balance_rows(&mut self, session: SessionIndex) {
        if self
            .partitions
            .routed
            .get(session.place())
            .is_some_and(|routed| routed.gathers.is_empty())
        {
            let all = *BalanceKey::all_of(0).start()..=*BalanceKey::all_of(u32::MAX).end();
            self.partitions
                .balance_rows
                .extract_if(rows_of(session, all), |_, _| true)
                .for_each(drop);
        }
    }
}
