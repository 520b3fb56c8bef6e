//! Gives a venue today's defaults where it has stated none, and its log still has those of an
//! earlier release.
//!
//! Each step compares the catalog with the engine, so a failover repeats nothing and loses nothing.
//! Each has an entry in the audit trail, whose author is the venue. Called by `reconcile.rs`.

use crate::authors::author;
use crate::catalog::{Catalog, Fixed};
use crate::commands::Header;
use crate::{Core, Handled};
use admin::{Fields, Key, Kind};
use config::listed;
use config::planning::draft::Draft;
use config::planning::funding::{
    end_credit_of_sessions, sessions_without_account, undecided_accounts,
};
use config::planning::inherited::{
    Rejecting, accounts_with_inherited_credit, has_inherited_values,
};
use config::planning::store::{fields, name_of};
use engine::log::admin_request::Change;
use engine::state::indices::{InstrumentIndex, SessionIndex};
use engine::state::recovery::{IsolationRule, isolation_rule_of, reopen_ms_of};
use engine::{Engine, Rules};
use sbe_schemas::header::Message;
use sbe_schemas::journal as j;
use sbe_schemas::types::{EntityStatus, MassActionScope, MassActionType, Phase};
use std::collections::BTreeSet;

/// What the leader of partition 1 has to change in the catalog.
#[derive(Default)]
struct Outdated {
    /// Those that trade on credit, although no operator has granted it.
    accounts: BTreeSet<String>,
    has_inherited_values: bool,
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
        for define in end_credit_of_sessions(&self.store, engine) {
            step.push(&define);
        }
        // An update of the phase removes the orders that earlier rules have left beyond a band.
        let instruments = (0..engine.instruments().len() as u32).map(InstrumentIndex);
        for instrument in instruments.filter(|it| engine.first_order_beyond_band(*it).is_some()) {
            step.push(&j::PhaseUpdate {
                instrument: instrument.number().into(),
                phase: Phase::Continuous.into(),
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
        // Further partitions copy the catalog, and an earlier host may still become the leader.
        let is_due = !self.fixed.config.is_further_partition() && self.rules == Rules::NEWEST;
        if !is_due || self.store.file_digest.is_none() {
            return Outdated::default();
        }
        let mut accounts = undecided_accounts(&self.store, engine);
        let has_inherited_values = has_inherited_values(engine);
        if has_inherited_values {
            accounts.extend(accounts_with_inherited_credit(&self.store, engine));
        }
        // This host's file may be about to state it.
        for (key, table) in &self.file.entities {
            if key.kind == Kind::Account && accounts.contains(&key.id) && states_funded(table) {
                accounts.remove(&key.id);
            }
        }
        Outdated { accounts, has_inherited_values }
    }

    fn warn_of_rejecting_bands(&self, engine: &Engine) {
        let Rejecting { undecided, .. } = Rejecting::find(&self.store, engine);
        if !undecided.is_empty() {
            tracing::warn!(
                "these instruments keep band_action = \"reject\", which may have been stated: {}\n  \
                 fix: for today's default, run `portcullis operate set instrument SYMBOL \
                 band_action=auction volatility_auction_ms=30000`",
                listed(undecided.iter())
            );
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
                "these sessions have no account, and so trade no instrument with assets: {}\n  \
                 fix: create an account for each, and set its `firm` and `account`",
                listed(sessions.iter())
            );
        }
    }
}

impl Core {
    /// `false`: something has to wait, so call it again later.
    pub(crate) async fn apply_defaults(&self) -> Handled<bool> {
        let outdated = self.on_engine(|catalog, engine| catalog.find_outdated(engine)).await?;
        let mut is_complete = true;
        for id in outdated.accounts {
            is_complete &= self.fund(id).await?;
        }
        if outdated.has_inherited_values {
            is_complete &= self.replace_inherited_band_actions(is_complete).await?;
        }
        if self.on_engine(|catalog, engine| catalog.step_to_defaults(engine).is_some()).await? {
            is_complete &= self.log_step_to_defaults().await?;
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

    async fn fund(&self, id: String) -> Handled<bool> {
        let key = Key::new(Kind::Account, &id);
        let draft = move |catalog: &Catalog, engine: &Engine| {
            let mut draft = Draft::default();
            // An operator may have granted credit meanwhile.
            let is_stated = catalog.store.get(&key).is_some_and(|it| it.contains_key("funded"));
            if !is_stated || catalog.find_outdated(engine).accounts.contains(&key.id) {
                draft.fund(&catalog.store, &key.id);
            }
            draft
        };
        let is_funded = self.change_if_accepted(draft).await?;
        if is_funded && self.on_engine(|catalog, _| catalog.store.has_listed_assets()).await? {
            tracing::warn!(
                "account {id} now has balance checks, because no operator has granted it credit\n  \
                 fix: if it is to trade on credit, run `portcullis operate set account {id} \
                 funded=false`"
            );
        }
        Ok(is_funded)
    }

    /// `is_last`: no inherited credit is left.
    async fn replace_inherited_band_actions(&self, is_last: bool) -> Handled<bool> {
        let draft = move |catalog: &Catalog, engine: &Engine| {
            let mut draft = Draft::default();
            draft.replace_inherited_band_actions(&catalog.store, engine);
            draft.ends_inherited_values = is_last;
            draft
        };
        let edits = self.on_engine(move |catalog, engine| draft(catalog, engine).edits.len());
        if edits.await? == 0 && !is_last {
            return Ok(true);
        }
        let is_replaced = self.change_if_accepted(draft).await?;
        if is_replaced && is_last {
            self.on_engine(|catalog, engine| catalog.warn_of_rejecting_bands(engine)).await?;
        }
        Ok(is_replaced)
    }

    /// The dry run keeps a change that is rejected again and again out of the audit trail.
    async fn change_if_accepted(
        &self,
        draft: impl FnOnce(&Catalog, &Engine) -> Draft + Clone + Send + 'static,
    ) -> Handled<bool> {
        let trial = self.change(self.fixed.defaults_header(), true, draft.clone()).await?;
        Ok(trial.ok && self.change(self.fixed.defaults_header(), false, draft).await?.ok)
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
