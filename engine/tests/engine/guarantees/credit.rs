//! What accounts and firms use of their limits, as the operator's `show` lists it.

use engine::Engine;
use engine::state::risk::accounts::Party;

#[derive(Default)]
pub(super) struct Credit {
    /// By account: its own uses, and then those of its firm.
    uses: Vec<Use>,
}

#[derive(Clone, Copy)]
struct Use {
    amount: i128,
    limit: i128,
}

impl Credit {
    pub(super) fn of(engine: &Engine) -> Self {
        let accounts = engine.risk().accounts();
        let parties_of = |account| [&accounts.get(account).party, &accounts.firm_of(account).party];
        let uses_of = |party: &Party| {
            [
                Use { amount: party.open_notional, limit: party.limits.open_notional_max },
                Use {
                    amount: party.open_orders.into(),
                    limit: party.limits.open_orders_max.into(),
                },
            ]
        };
        Self { uses: (0..accounts.count()).flat_map(parties_of).flat_map(uses_of).collect() }
    }

    /// A use may stay above a limit that was lowered.
    pub(super) fn has_risen_above_a_limit(&self, before: &Self) -> bool {
        let mut pairs = self.uses.iter().zip(&before.uses);
        pairs.any(|(now, before)| now.amount > now.limit.max(before.amount))
    }

    /// Of an open notional, which is far larger than any number of orders.
    pub(super) fn largest_rise(&self, before: &Self) -> i128 {
        let pairs = self.uses.iter().zip(&before.uses);
        pairs.map(|(now, before)| now.amount - before.amount).max().unwrap_or(0)
    }
}
