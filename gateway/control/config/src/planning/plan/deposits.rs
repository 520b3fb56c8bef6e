//! Plans the first deposits of an account. They pass the same gate as ledger entries.

use super::super::draft::{Edit, Origin};
use super::super::store::typed;
use super::{Checked, Planner};
use crate::{Account, ConfigError};
use admin::entity::status_of;
use admin::reference::{Asset, Status};
use admin::{Key, Kind};
use engine::rules::admin::gate::{Flow, Gate};
use engine::state::admin::controls::AssetControls;
use sbe_schemas::journal as j;

const NEEDS_APPROVAL: &str = "some first deposits wait for an approval; see `show approvals`";

const MAY_NEED_APPROVAL: &str =
    "first deposits beyond approval_daily wait for an approval; see `show approvals`";

impl Planner<'_> {
    /// Only a deposit that the edit sets is paid, so no other edit can fail because of one. The
    /// step must have the account's new status already.
    pub(super) fn plan_deposits(&mut self, edit: &Edit, account: &Account) -> Checked {
        if !edit.changes(&["deposit"]) || self.origin == Origin::Copy {
            return Ok(());
        }
        let earlier = edit.before.as_ref().and_then(|before| before.get("deposit"));
        let deposits = self.settings.deposits_of(edit.key.id.as_str(), account, &self.index)?;
        for ((asset, written), deposit) in account.deposit.iter().zip(deposits) {
            let deposit = j::Transfer { asset: self.asset_code(asset)?, ..deposit };
            if self.balances.contains(&(&edit.key.id, asset)) {
                continue;
            } else if self.engine.risk().is_endowed(account.firm, &deposit.account, &deposit.asset)
            {
                self.effects
                    .push(format!("deposits no {asset}, because its first deposit was paid"));
            } else if earlier.is_some_and(|earlier| earlier[asset] == **written) {
                self.effects.push(format!("deposits no {asset}; book it with `ledger`"));
            } else {
                let gate = self.gate(edit, account.firm, asset)?;
                self.plan_deposit(&edit.key, asset, &deposit, gate)?;
            }
        }
        Ok(())
    }

    fn plan_deposit(
        &mut self,
        key: &Key,
        asset: &str,
        deposit: &j::Transfer,
        gate: Gate,
    ) -> Checked {
        if let Some(obstacle) = gate.obstacle() {
            return self.reject_deposit(key, asset, obstacle.text());
        }
        let amount = deposit.exact_amount();
        if gate.controls.is_above_limit(amount.mantissa()) {
            self.effects.push(format!("deposits {amount} {asset} once a second key approves it"));
            self.warn_once(NEEDS_APPROVAL);
        } else if self.has_daily_limit(asset) {
            self.effects
                .push(format!("deposits {amount} {asset} within approval_daily, or once approved"));
            self.warn_once(MAY_NEED_APPROVAL);
        } else {
            self.effects.push(format!("deposits {amount} {asset}"));
        }
        self.push(deposit)
    }

    fn warn_once(&mut self, warning: &str) {
        if !self.plan.warnings.iter().any(|known| known == warning) {
            self.plan.warnings.push(warning.into());
        }
    }

    fn has_daily_limit(&self, asset: &str) -> bool {
        let known = || self.engine.risk().money().find_named(asset.as_bytes());
        match self.edits.get(&Key::new(Kind::Asset, asset)) {
            Some(edit) => edit.after.contains_key("approval_daily"),
            None => known().is_some_and(|at| self.engine.admin().daily_limit(at).is_some()),
        }
    }

    fn gate(&mut self, edit: &Edit, firm: u32, asset: &str) -> Result<Gate, ConfigError> {
        if !self.deposit_gates.contains_key(asset) {
            let key = Key::new(Kind::Asset, asset);
            let edited = self.edits.get(&key).map(|edit| edit.after.clone());
            let table =
                edited.or_else(|| self.store.get(&key)).map(|it| typed::<Asset>(key.kind, &it));
            let controls = table.as_ref().map(|table| self.settings.define_controls(table));
            let gate = Gate {
                flow: Flow::In,
                asset: table.and_then(|table| table.status).unwrap_or_default().known(),
                controls: controls.transpose()?.as_ref().map(AssetControls::of).unwrap_or_default(),
                from: None,
                to: None,
            };
            self.deposit_gates.insert(asset.into(), gate);
        }
        let firm = self.status(&Key::new(Kind::Firm, firm)).unwrap_or_default();
        let owners = [status_of(&edit.after), firm].map(Status::known);
        let to = owners.into_iter().max_by_key(|status| status.code());
        Ok(Gate { to, ..self.deposit_gates[asset] })
    }

    /// A file or an export still lists the deposit of an account that was closed since.
    fn reject_deposit(&mut self, key: &Key, asset: &str, obstacle: &str) -> Checked {
        let problem = format!("deposits no {asset}, because {obstacle}");
        if !self.origin.describes_state() {
            return self.error(key, problem, "lift that first, or leave out the deposit");
        }
        self.plan.warnings.push(format!("{key} {problem}"));
        self.effects.push(problem);
        Ok(())
    }
}
