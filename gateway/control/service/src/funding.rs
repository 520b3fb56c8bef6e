//! Gives an account balance checks once a command has paid into it.
//!
//! The deposit is a request of its own and comes first, so nothing here can prevent it. A retry of
//! the deposit completes what a failover has interrupted. The rule is in
//! `config/src/planning/funding.rs`.

use crate::actions::account;
use crate::authors::author;
use crate::catalog::Catalog;
use crate::commands::Header;
use crate::partitions::confirmation::Awaited;
use crate::reply::Body;
use crate::{Core, Handled};
use admin::command::Command;
use admin::{Fields, Response};
use config::planning::draft::Draft;
use config::planning::funding::{Obstacle, unchecked_ids};
use config::planning::store::name_of;
use engine::Engine;
use engine::state::admin::approvals::Approvable;

impl Core {
    /// Completes the successful execution of a command. Only a deposit that can fund its account
    /// waits for the shadow engine here.
    pub(crate) async fn fund_after(&self, command: &Command, is_dry_run: bool, body: &mut Body) {
        let unchecked = self.view().review.unchecked_accounts;
        if unchecked.is_empty() || !body.is_ok() || self.fixed.config.is_further_partition() {
            return;
        }
        let Some(id) = self.credited_by(command).await else { return };
        match unchecked.get(&id) {
            None => return,
            Some(Some(warning)) => return body.add_warnings(vec![warning.clone()]),
            Some(None) => {}
        }
        let warnings = self.fund(&id, is_dry_run).await.unwrap_or_else(|failure| {
            let cause = failure.error.unwrap_or_default();
            vec![format!("the balance of account {id} is not checked yet: {cause}. See `status`")]
        });
        body.add_warnings(warnings);
    }

    /// The account into which a command pays.
    async fn credited_by(&self, command: &Command) -> Option<String> {
        let id = match command {
            Command::Ledger(entry) => entry.to.as_ref()?,
            Command::Deposit(funds) => &funds.account,
            Command::Approve(it) => {
                let approval = it.approval;
                return self
                    .on_engine(move |_, engine| approved_for(engine, approval))
                    .await
                    .ok()?;
            }
            _ => return None,
        };
        let (firm, name) = account(id).ok()?;
        Some(format!("{firm}/{}", name_of(&name)))
    }

    /// Returns the warnings for the deposit.
    async fn fund(&self, id: &str, is_dry_run: bool) -> Handled<Vec<String>> {
        let account = id.to_owned();
        let obstacle = self.on_engine(move |catalog, engine| {
            Some(Obstacle::of(&account, engine)?.warning(&account, &catalog.store))
        });
        if let Some(warning) = obstacle.await? {
            return Ok(vec![warning]);
        }
        // The dry run finds open orders in other partitions, and keeps a rejection out of the log.
        let mut response = self.set_funded(id, true).await?;
        if response.ok && !is_dry_run {
            response = self.set_funded(id, false).await?;
        }
        if !response.ok {
            let account = id.to_owned();
            let explain = move |it: &mut Catalog| Obstacle::HasOrders.warning(&account, &it.store);
            return Ok(vec![self.io.on_catalog(explain).await]);
        }
        let mut copied =
            self.with_copies(Body::Response(response), Awaited::default(), is_dry_run).await;
        let mut warnings = vec![format!(
            "account {id} is funded from this deposit on: its balance must cover its orders"
        )];
        warnings.extend(copied.take_warnings());
        Ok(warnings)
    }

    async fn set_funded(&self, id: &str, is_dry_run: bool) -> Handled<Response> {
        let request_id = self.fixed.host.random_id();
        let author = author("venue", self.fixed.name());
        let arguments = Fields::from_iter([("account".into(), id.into())]);
        let header = Header::new(&request_id, &author, "fund".into(), arguments, &id)?;
        let id = id.to_owned();
        let draft = move |catalog: &Catalog, engine: &Engine| {
            let mut draft = Draft::default();
            // Another command may have stated `funded` meanwhile.
            if unchecked_ids(&catalog.store, engine).any(|unchecked| unchecked == id) {
                draft.fund(&catalog.store, &id);
            }
            draft
        };
        self.change(header, is_dry_run, draft).await
    }
}

/// The account into which a command pays that has waited for this approval.
fn approved_for(engine: &Engine, approval: u64) -> Option<String> {
    let admin = engine.admin();
    let decided = admin.decided_approvals().get(&approval).map(|(waiting, _)| waiting);
    let (firm, name) = match &decided.or_else(|| admin.pending_approvals().get(&approval))?.command
    {
        Approvable::Post(post) => (post.to_firm, post.to_account),
        Approvable::Transfer(it) if it.exact_amount().mantissa() > 0 => (it.firm, it.account),
        _ => return None,
    };
    Some(format!("{firm}/{}", name_of(&name)))
}
