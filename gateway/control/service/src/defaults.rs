//! Gives a venue today's defaults where it has stated none, and its log still has those of an
//! earlier release.
//!
//! Each step compares the catalog with the engine, so a failover repeats nothing and loses nothing.
//! Each has an entry in the audit trail, whose author is the venue. Called by `reconcile.rs`.

use crate::authors::author;
use crate::catalog::{Catalog, Fixed};
use crate::commands::Header;
use crate::{Core, Handled};
use admin::{Fields, Key, Kind, Outcome, Response};
use config::listed;
use config::planning::draft::Draft;
use config::planning::funding::{is_earlier_account, sessions_without_account, undecided_accounts};
use config::planning::store::{fields, name_of};
use engine::log::admin_request::Change;
use engine::state::indices::SessionIndex;
use engine::state::recovery::{IsolationRule, isolation_rule_of, reopen_ms_of};
use engine::{Engine, Rules};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{EntityStatus, MassActionScope, MassActionType};
use std::collections::BTreeSet;

/// An account that trades on credit, although no table says so.
struct UndecidedAccount {
    id: String,
    /// Its member may rely on that.
    keeps_credit: bool,
}

/// What the leader has to log.
struct Outdated {
    step: Option<Change>,
    accounts: Vec<UndecidedAccount>,
    has_assets: bool,
}

impl Fixed {
    pub(crate) fn defaults_header(&self) -> Header {
        let author = author("venue", self.name());
        Header::new(&self.host.random_id(), &author, "apply-defaults".into(), Fields::new(), &())
            .expect("id and author are valid")
    }
}

impl Catalog {
    /// The commands that this partition's engine lacks; `None`: there are none.
    fn step_to_defaults(&self, engine: &Engine) -> Option<Change> {
        if self.store.file_digest.is_none() || self.rules < Rules::NEWEST {
            return None;
        }
        let settings = self.store.settings(&self.fixed.config);
        let mut step = Change::default();
        let recovery = settings.define_recovery();
        if recovery.reopen_ms.get() != reopen_ms_of(engine) {
            step.push(&recovery);
        }
        if engine.pays_auction_rebates() && settings.venue.auction_rebates != Some(true) {
            step.push(&settings.define_auction_fees());
        }
        let isolation = IsolationRule::of_key(settings.venue.halt_without_first_partition);
        if settings.is_further_partition() && isolation != isolation_rule_of(engine) {
            step.push(&isolation.define());
        }
        // Release 0.7.0 leaves the orders of a session that has left the file, which nobody can cancel.
        for session in closed_sessions_with_orders(engine) {
            step.push(&j::MassAction {
                scope: MassActionScope::Session.into(),
                action: MassActionType::Cancel.into(),
                target: session.number().into(),
                ..Message::ZERO
            });
        }
        let is_needed = step.commands().next().is_some();
        is_needed.then_some(step)
    }

    /// The same for a caller that logs it, with a warning of the orders that it cancels.
    pub(crate) fn announce_step_to_defaults(&self, engine: &Engine) -> Option<Change> {
        let step = self.step_to_defaults(engine)?;
        for session in closed_sessions_with_orders(engine) {
            tracing::warn!(
                "cancelling the {} open orders of session {}, which has left the file",
                engine.orders_of(session).count(),
                name_of(&engine.sessions()[session.place()].comp_id)
            );
        }
        Some(step)
    }

    fn find_outdated(&self, engine: &Engine) -> Outdated {
        let mut ids = BTreeSet::new();
        // Further partitions copy the accounts, and an earlier host may still become the leader.
        if !self.fixed.config.is_further_partition() && self.rules == Rules::NEWEST {
            ids = undecided_accounts(&self.store, engine);
        }
        // This host's file may be about to state it.
        for (key, table) in &self.file.entities {
            if key.kind == Kind::Account && ids.contains(&key.id) && states_funded(table) {
                ids.remove(&key.id);
            }
        }
        let has_assets = self.store.has_listed_assets();
        let account = |id: String| UndecidedAccount {
            keeps_credit: has_assets && is_earlier_account(engine, &id),
            id,
        };
        Outdated {
            step: self.step_to_defaults(engine),
            accounts: ids.into_iter().map(account).collect(),
            has_assets,
        }
    }

    /// Only the operator can give these sessions an account.
    pub(crate) fn warn_of_sessions_without_account(&self) {
        let mut sessions = sessions_without_account(&self.store);
        // This host's file may be about to give them one.
        let tables = self.file.entities.iter().filter(|(key, _)| key.kind == Kind::Session);
        for (key, table) in tables {
            if sessions.contains(&key.id) && fields(table).contains_key("account") {
                sessions.remove(&key.id);
            }
        }
        if !sessions.is_empty() && !self.fixed.config.is_further_partition() {
            tracing::warn!(
                "these sessions have no account, and so can sell what they do not have: {}\n  \
                 fix: create an account for each, and set its `firm` and `account`",
                listed(sessions.iter())
            );
        }
    }
}

impl Core {
    /// `false`: something has to wait, so call it again later.
    pub(crate) async fn apply_defaults(&self) -> Handled<bool> {
        let Outdated { step, accounts, has_assets } =
            self.on_engine(|catalog, engine| catalog.find_outdated(engine)).await?;
        let mut is_complete = true;
        if step.is_some() {
            is_complete &= self.log_step_to_defaults().await?;
        }
        for UndecidedAccount { id, keeps_credit } in accounts {
            // The dry run finds open orders in every partition, and keeps a rejection out of the log.
            let trial = self.state_funded(&id, true, true).await?;
            let has_orders = trial.outcome == Outcome::Rejected;
            if has_orders && !has_assets {
                is_complete = false;
                continue;
            }
            let is_funded = !keeps_credit && !has_orders;
            let is_stated = self.state_funded(&id, is_funded, false).await?.ok;
            is_complete &= is_stated;
            if is_stated && !is_funded {
                tracing::warn!(
                    "account {id} now states funded = false, because it may rely on credit\n  fix: \
                     to check its balance, run `portcullis operate cancel account {id}`, then `set \
                     account {id} funded=true`"
                );
            }
        }
        Ok(is_complete)
    }

    /// It is planned again, so that no change of the settings comes in between.
    async fn log_step_to_defaults(&self) -> Handled<bool> {
        let _exclusive = self.io.exclusive().await;
        self.barrier().await?;
        let step = self.on_engine(|catalog, engine| catalog.announce_step_to_defaults(engine));
        let Some(step) = step.await? else { return Ok(true) };
        Ok(self.log(self.fixed.defaults_header(), vec![step]).await?.ok)
    }

    async fn state_funded(&self, id: &str, is_funded: bool, is_dry_run: bool) -> Handled<Response> {
        let id = id.to_owned();
        let draft = move |catalog: &Catalog, _: &Engine| {
            let mut draft = Draft::default();
            // Another command may have stated it meanwhile.
            let table = catalog.store.get(&Key::new(Kind::Account, &id));
            if table.is_none_or(|table| !table.contains_key("funded")) {
                draft.state_funded(&catalog.store, &id, is_funded);
            }
            draft
        };
        self.change(self.fixed.defaults_header(), is_dry_run, draft).await
    }
}

fn states_funded(table: &[u8]) -> bool {
    fields(table).contains_key("funded")
}

fn closed_sessions_with_orders(engine: &Engine) -> impl Iterator<Item = SessionIndex> {
    let closed = engine.sessions().iter().filter(|it| it.blocks.status() == EntityStatus::Closed);
    let indices = closed.filter_map(|session| engine.find_session(&session.comp_id));
    indices.filter(|at| engine.orders_of(*at).next().is_some())
}
