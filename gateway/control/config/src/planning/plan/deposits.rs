//! Plans the first deposits of an account. They pass the same gate as ledger entries.

use super::super::draft::Edit;
use super::{Checked, Planner};
use crate::Account;
use admin::entity::status_of;
use admin::{Key, Kind};
use engine::rules::admin::internal::Gate;
use sbe_schemas::journal as j;

impl Planner<'_> {
    /// Only a deposit that the edit sets is paid, so no other edit can fail because of one. The
    /// step must have the account's new status already.
    pub(super) fn plan_deposits(&mut self, edit: &Edit, account: &Account) -> Checked {
        if !edit.changes(&["deposit"]) {
            return Ok(());
        }
        let earlier = edit.before.as_ref().and_then(|before| before.get("deposit"));
        let deposits = self.settings.deposits_of(edit.key.id.as_str(), account, &self.index)?;
        for ((asset, written), deposit) in account.deposit.iter().zip(deposits) {
            let deposit = j::Transfer { asset: self.asset_code(asset)?, ..deposit };
            if self.engine.risk().is_endowed(account.firm, &deposit.account, &deposit.asset) {
                self.effects
                    .push(format!("deposits no {asset}, because its first deposit was paid"));
            } else if earlier.is_some_and(|earlier| earlier[asset] == **written) {
                self.effects.push(format!("deposits no {asset}; book it with `ledger`"));
            } else if let Some(obstacle) = self.gate(edit, account.firm, asset).obstacle() {
                self.refuse_deposit(&edit.key, asset, obstacle)?;
            } else {
                self.push(&deposit)?;
                self.effects.push(format!("deposits {} {asset}", deposit.exact_amount()));
            }
        }
        Ok(())
    }

    fn gate(&self, edit: &Edit, firm: u32, asset: &str) -> Gate {
        let status = |key| self.status(&key).unwrap_or_default().known();
        let owners = [status_of(&edit.after).known(), status(Key::new(Kind::Firm, firm))];
        Gate {
            asset: status(Key::new(Kind::Asset, asset)),
            from: None,
            to: owners.into_iter().max_by_key(|status| status.code()),
        }
    }

    /// A file or an export still lists the deposit of an account that was closed since.
    fn refuse_deposit(&mut self, key: &Key, asset: &str, obstacle: &str) -> Checked {
        let problem = format!("deposits no {asset}, because {obstacle}");
        if !self.is_of_file && !self.is_apply {
            return self.error(key, problem, "lift that first, or leave out the deposit");
        }
        self.plan.warnings.push(format!("{key} {problem}"));
        self.effects.push(problem);
        Ok(())
    }
}
