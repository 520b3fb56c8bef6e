//! Counts the orders that operator commands would cancel, for previews. Never called by the engine.

use crate::rules::session::inbound::Inbound;
use crate::state::book::slot::Slot;
use crate::state::engine::Engine;
use crate::state::indices::InstrumentIndex;
use crate::state::market::steps::Steps;
use crate::state::partitions::funds::BalanceKey;
use crate::state::tasks::Scope;
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, MassActionType};
use std::collections::BTreeMap;

impl Engine {
    /// Open orders that this command would cancel now, without those that end as a consequence.
    pub fn orders_cancelled_by(&self, command: &[u8]) -> usize {
        let count = |inbound: Inbound<'_>| match inbound.template {
            j::MassAction::TEMPLATE_ID => self.count_orders_in_scope(inbound.get()),
            j::InstrumentDefine::TEMPLATE_ID => self.count_orders_outside_steps(&inbound.read()),
            j::AccountDefine::TEMPLATE_ID => self.count_uncovered_orders(&inbound.read()),
            j::VenueDefine::TEMPLATE_ID => Some(self.count_oversized_icebergs(&inbound.read())),
            _ => None,
        };
        Inbound::of(command).and_then(count).unwrap_or(0)
    }

    fn count_orders_in_scope(&self, command: &j::MassAction) -> Option<usize> {
        if !matches!(command.action.known()?, MassActionType::Cancel | MassActionType::Kill) {
            return None;
        }
        let orders = self.order_slots_in(
            self.operator_scope(command).ok()?,
            InstrumentIndex::from_number(command.instrument.get()),
        );
        Some(
            orders
                .filter(|slot| {
                    command.side == 0 || command.side == self.orders.get(*slot).side.code()
                })
                .count(),
        )
    }

    fn count_orders_outside_steps(&self, define: &j::InstrumentDefine) -> Option<usize> {
        let instrument = self.find_instrument(&define.symbol)?;
        let steps = Steps::new(&self.instruments[instrument], define)?;
        Some(
            self.order_slots_in(Scope::Everyone, Some(instrument))
                .filter(|slot| !self.order_fits_steps(*slot, &steps))
                .count(),
        )
    }

    /// The oldest orders of an account that becomes funded go, until the others are covered.
    fn count_uncovered_orders(&self, define: &j::AccountDefine) -> Option<usize> {
        let account = self.risk.find_account(define.firm.get(), &define.account)?;
        if self.risk.accounts().get(account).funded || define.funded != Boolean::True.into() {
            return None;
        }
        let needs_of = |(_, order, _)| self.risk.needs_of(&self.exposure_of(order));
        let needs = Vec::from_iter(self.orders_of_account(account).filter_map(needs_of));
        let mut left = BTreeMap::new();
        let mut covered = 0;
        for &(asset, amount) in needs.iter().rev() {
            let available = || BalanceKey { account, asset }.available(self);
            let left = left.entry(asset).or_insert_with(available);
            *left -= amount;
            covered += usize::from(*left >= 0 || amount == 0);
        }
        Some(needs.len() - covered)
    }

    fn count_oversized_icebergs(&self, define: &j::VenueDefine) -> usize {
        let slices_max = i64::from(define.iceberg_slices_max.get());
        let orders = self.order_slots_in(Scope::Everyone, None).map(|slot| self.orders.get(slot));
        orders
            .filter(|order| {
                (1..order.open_lots()).contains(&order.display_lots.saturating_mul(slices_max))
            })
            .count()
    }

    fn order_slots_in(
        &self,
        scope: Scope,
        only: Option<InstrumentIndex>,
    ) -> impl Iterator<Item = Slot> {
        let owners = std::iter::successors(self.first_owner_from(scope, 0), move |at| {
            self.first_owner_from(scope, at + 1)
        });
        owners.flat_map(move |owner| {
            let first = match only {
                Some(instrument) => self.lookups.orders.first(owner, instrument),
                None => self.owners.get(owner).orders.first(),
            };
            std::iter::successors(first, move |slot| self.order_after(*slot, only))
        })
    }
}
