//! Plans changes of firms, accounts, sessions and keys.

use super::super::draft::{Edit, Origin};
use super::super::store::{fields, is_drop_copy, name_of, typed};
use super::{Checked, Planner};
use crate::{Account, Firm, Session, SessionProtocol, is_usable, public_key};
use admin::audit::decimal;
use admin::entity::{CREDENTIALS, status_of};
use admin::key_restrictions::KeyRestrictions;
use admin::properties::Property;
use admin::reference::{ApiKey, Status, customer_session};
use admin::secrets::FINGERPRINT;
use admin::{Fields, Key, Kind};
use engine::state::risk::accounts::Blocks;
use sbe_schemas::header::{Message, fill_text};
use sbe_schemas::journal as j;
use sbe_schemas::types::{Boolean, EntityKind, MassActionScope, SessionAction};
use serde::Deserialize;
use std::collections::BTreeMap;

impl Planner<'_> {
    pub(super) fn plan_firm(&mut self, edit: &Edit) -> Checked {
        let firm: Firm = typed(Kind::Firm, &edit.after);
        let accounts = self.engine.risk().accounts();
        let known = accounts.find_firm(firm.number);
        self.push(&self.settings.define_firm(edit.key.id.as_str(), &firm)?)?;
        self.plan_permissions(edit, known.is_some())?;
        self.plan_position_limits(edit, firm.number, [0; 16])?;
        let Some(status) = new_status(edit, known.map(|at| accounts.firm(at).party.blocks)) else {
            return Ok(());
        };
        self.push_status(EntityKind::Firm, firm.number, "", status.known())?;
        self.push_cancel(
            edit,
            MassActionScope::Firm,
            j::MassAction { target: firm.number.into(), ..Message::ZERO },
        )?;
        if status == Status::Closed {
            self.store.sessions_of(firm.number).try_for_each(|comp_id| self.revoke(comp_id))?;
            self.note_balances(
                &(0..accounts.count())
                    .filter(|at| Some(accounts.get(*at).firm) == known)
                    .collect::<Vec<_>>(),
            );
        }
        Ok(())
    }

    pub(super) fn plan_account(&mut self, edit: &Edit) -> Checked {
        let id: &str = &edit.key.id;
        let account: Account = typed(Kind::Account, &edit.after);
        self.check_firm(edit, account.firm)?;
        let mut define = self.settings.define_account(id, &account, &self.index)?;
        // Its plan may have ended while it was closed.
        let reopens = edit.before.as_ref().map(status_of) == Some(Status::Closed)
            && status_of(&edit.after) == Status::Active
            && self.origin != Origin::Copy;
        if reopens || edit.changes(&["fee_plan"]) {
            self.settings.check_fee_plan(id, &account)?;
        }
        let risk = self.engine.risk();
        let at = risk.find_account(account.firm, &define.account);
        let known = at.map(|at| risk.accounts().get(at));
        let returns_to_default = edit.sets_field("funded");
        let funded =
            account.funded.unwrap_or(returns_to_default || known.is_none_or(|known| known.funded));
        define.funded = if funded { Boolean::True } else { Boolean::False }.into();
        self.push(&define)?;
        if !funded && edit.changes(&["funded"]) {
            self.effects.push("its orders are not checked against a balance".into());
        }
        if let Some(place) = at.filter(|at| !risk.accounts().get(*at).is_private)
            && account.shared == Some(false)
        {
            self.revoke_sharing_sessions(account.firm, place)?;
        }
        self.plan_position_limits(edit, account.firm, define.account)?;
        let status = new_status(edit, known.map(|known| known.party.blocks));
        if let Some(status) = status {
            self.push_status(EntityKind::Account, account.firm, &account.name, status.known())?;
        }
        self.plan_deposits(edit, &account)?;
        let Some(status) = status else { return Ok(()) };
        self.note_balances(at.filter(|_| status == Status::Closed).as_slice());
        self.push_cancel(
            edit,
            MassActionScope::Account,
            j::MassAction { firm: define.firm, account: define.account, ..Message::ZERO },
        )
    }

    /// The account at `place` becomes private, which disconnects the sessions that lose a right: to
    /// that account, or from it to others. Drop copies keep theirs, and web gateways check each
    /// request.
    fn revoke_sharing_sessions(&mut self, firm: u32, place: u32) -> Checked {
        let risk = self.engine.risk();
        let accounts = risk.accounts();
        // No request can name an implicit account without a name.
        let is_other_shared = |at: u32| {
            let other = accounts.get(at);
            let is_in_firm = other.firm == accounts.get(place).firm;
            at != place && is_in_firm && !other.is_private && other.name != [0; 16]
        };
        for comp_id in self.store.sessions_of(firm) {
            let Some(fields) = self.store.get(&Key::new(Kind::Session, comp_id)) else { continue };
            let session = session_of(&fields);
            if session.drop_copy || session.acts_for_others || session.customers {
                continue;
            }
            let define = self.settings.define_session(comp_id.as_str(), &session, &self.index).ok();
            let loses_right = match define.and_then(|it| risk.find_account(firm, &it.account)) {
                Some(own) if own == place => (0..accounts.count()).any(is_other_shared),
                Some(own) => !accounts.get(own).is_private,
                None => true,
            };
            if loses_right {
                self.revoke(comp_id)?;
            }
        }
        Ok(())
    }

    fn plan_position_limits(&mut self, edit: &Edit, firm: u32, account: [u8; 16]) -> Checked {
        let limits = |fields: Option<&Fields>| {
            let table = fields.and_then(|fields| fields.get("position_limits"));
            table.map_or_else(BTreeMap::new, |it| {
                Deserialize::deserialize(it).expect("it is normalized")
            })
        };
        let before = limits(edit.before.as_ref());
        let after = limits(Some(&edit.after));
        if before == after {
            return Ok(());
        }
        let table = format!("{}[{}]", edit.key.kind.table(), edit.key.id);
        let party = j::PositionLimitDefine { firm: firm.into(), account, ..Message::ZERO };
        self.push_all(&self.settings.define_position_limits(
            &table,
            party,
            [&before, &after],
            &self.index,
        )?)
    }

    fn note_balances(&mut self, accounts: &[u32]) {
        let money = self.engine.risk().money();
        let mut totals = BTreeMap::<u32, i128>::new();
        for (asset, balance) in accounts.iter().flat_map(|at| money.balances_of(*at)) {
            *totals.entry(asset).or_default() += balance.total;
        }
        for (asset, total) in totals.into_iter().filter(|(_, total)| *total != 0) {
            let asset = name_of(&money.full_name(asset));
            self.effects.push(format!("leaves a balance of {} {asset}", decimal(total)));
        }
    }

    /// Makes the firm of an account or session known to the checks of its table.
    fn check_firm(&mut self, edit: &Edit, firm: u32) -> Checked {
        match self.status(&Key::new(Kind::Firm, firm)) {
            Some(Status::Closed)
                if edit.changes(&["firm"])
                    && self.engine.risk().accounts().find_firm(firm).is_some()
                    && self.origin.is_request() =>
            {
                return self.error(
                    &edit.key,
                    format!("firm {firm} is closed"),
                    "activate it first",
                );
            }
            Some(_) => _ = self.index.firms.insert(firm, 0),
            None => {}
        }
        Ok(())
    }

    pub(super) fn plan_session(&mut self, edit: &Edit) -> Checked {
        let id = edit.key.id.as_str();
        let session = session_of(&edit.after);
        self.check_firm(edit, session.firm)?;
        if edit.before.is_some() && edit.changes(&["customers"]) {
            return self.error(&edit.key, "`customers` cannot change", "use another session");
        }
        if !session.customers {
            let credential = self.check_logon(edit, &session);
            self.report(credential);
        }
        let define = self.settings.define_session(id, &session, &self.index)?;
        let known = self.engine.find_session(&define.comp_id);
        self.check_session_account(edit, &define)?;
        let status = new_status(edit, known.map(|at| self.engine.sessions()[at.place()].blocks));
        let loses_grant = edit.before.is_some() && edit.changes_any(Property::Grant);
        if loses_grant || status.is_some_and(|status| status != Status::Active) {
            self.revoke(id)?;
        }
        // A definition waits for the engine's backlog, which a revocation must not.
        if edit.changes_definition()
            || edit.before.as_ref().map(is_drop_copy) != Some(session.drop_copy)
        {
            self.push(&define)?;
        }
        self.plan_permissions(edit, known.is_some())?;
        if edit.changes_any(Property::QuoteProtection)
            && (known.is_some() || session.quote_protection_notional.is_some())
        {
            self.push(&self.settings.define_quote_protection(id, &session)?)?;
        }
        let Some(status) = status else { return Ok(()) };
        self.push_status(EntityKind::Session, 0, id, status.known())?;
        let Some(at) = known else { return Ok(()) };
        self.push_cancel(
            edit,
            MassActionScope::Session,
            j::MassAction { target: at.number().into(), ..Message::ZERO },
        )
    }

    fn check_logon(&mut self, edit: &Edit, session: &Session) -> Checked {
        self.check_credential(edit, "it cannot log on, because it has no credential")?;
        match (session.protocol, &session.password_hash, &session.hmac_key) {
            (SessionProtocol::Fix, _, Some(_)) | (SessionProtocol::Sbe, Some(_), _) => self.error(
                &edit.key,
                "the credential does not fit the protocol",
                "FIX takes password or ed25519_key; SBE takes hmac_key or ed25519_key",
            ),
            (_, Some(hash), _) if !is_usable(hash) => self.error(
                &edit.key,
                "password_hash is not an Argon2 hash",
                "set `password` instead",
            ),
            _ => Ok(()),
        }
    }

    fn check_credential(&mut self, edit: &Edit, effect_of_none: &str) -> Checked {
        let all = CREDENTIALS
            .into_iter()
            .filter_map(|name| Some((name, edit.after.get(name)?.as_str()?)));
        match all.collect::<Vec<_>>()[..] {
            [] if status_of(&edit.after) == Status::Active => {
                self.effects.push(effect_of_none.into())
            }
            [("ed25519_key", key)] if public_key(key).is_none() => {
                return self.error(
                    &edit.key,
                    "ed25519_key is not a public key",
                    "write its 32 bytes as 64 hexadecimal digits",
                );
            }
            [(name, value)]
                if value.starts_with(FINGERPRINT)
                    && edit.changes(&[name])
                    && self.origin.is_request() =>
            {
                let fix = "set host.secrets_key on every host (docs/administration.md), or use ed25519_key";
                return self.error(
                    &edit.key,
                    format!("{name} cannot be stored without a secrets key"),
                    fix,
                );
            }
            [(a, _), (b, _), ..] => {
                return self.error(&edit.key, format!("has both {a} and {b}"), "set one of them");
            }
            _ => {}
        }
        Ok(())
    }

    fn revoke(&mut self, id: &str) -> Checked {
        let comp_id = fill_text(id.as_bytes()).expect("the name was checked");
        let Some(at) = self.engine.find_session(&comp_id) else { return Ok(()) };
        if self.engine.sessions()[at.place()].bound.is_some() {
            self.effects.push(format!("disconnects {id}"));
        }
        self.plan.revoked.push(id.into());
        self.push(&j::SessionControl {
            comp_id,
            action: SessionAction::Revoke.into(),
            ..Message::ZERO
        })
    }

    fn plan_permissions(&mut self, edit: &Edit, is_known: bool) -> Checked {
        let is_restricted = Property::Permission.is_in(edit.key.kind, &edit.after);
        if is_restricted || is_known && edit.changes_any(Property::Permission) {
            self.push_permissions(&edit.key, &edit.after)?;
        }
        Ok(())
    }

    fn push_permissions(&mut self, key: &Key, fields: &Fields) -> Checked {
        let pages = match key.kind {
            Kind::Firm => self.settings.firm_permissions(
                key.id.as_str(),
                &typed(key.kind, fields),
                &self.index,
            )?,
            _ => self.settings.session_permissions(
                key.id.as_str(),
                &typed(key.kind, fields),
                &self.index,
            )?,
        };
        self.push_all(&pages)
    }

    /// The members of a group of instruments have changed.
    pub(super) fn refresh_group_holders(&mut self) {
        for key in &self.store.group_holders {
            if let Some(fields) = self.store.get(key)
                && !self.edits.contains_key(key)
            {
                let planned = self.push_permissions(key, &fields);
                self.report(planned);
            }
        }
    }

    /// `venue.hours` has changed.
    pub(super) fn refresh_default_hours(&mut self) -> Checked {
        // These sessions are as they were, and so are checked against nothing new.
        let mut index = crate::TableIndex::default();
        for (id, document) in self.store.range(Kind::Session, "") {
            let session = session_of(&fields(document));
            if session.hours.is_none() {
                index.firms.insert(session.firm, 0);
                self.push(&self.settings.define_session(id, &session, &index)?)?;
            }
        }
        Ok(())
    }

    pub(super) fn plan_api_key(&mut self, edit: &Edit) -> Checked {
        self.settings.name::<128>(edit.key.to_string(), &edit.key.id)?;
        self.check_credential(edit, "it cannot be used, because it has no secret")?;
        if edit.before.is_some() {
            self.effects.push("ends its WebSocket connections".into());
        }
        let key: ApiKey = typed(Kind::ApiKey, &edit.after);
        if self.origin != Origin::Command
            && edit.before.is_some()
            && edit.changes(&["read_only"])
            && !key.read_only
        {
            self.plan.warnings.push(format!("{} is no longer read_only, and can trade", edit.key));
        }
        match KeyRestrictions::of(&key).map(|it| it.expires_ms()) {
            Err([problem, fix]) => return self.error(&edit.key, problem, &fix),
            Ok(Some(ms)) if ms <= (self.now / 1_000_000) as i64 => {
                self.plan
                    .warnings
                    .push(format!("{} does not work: expires_at has passed", edit.key));
            }
            Ok(_) => {}
        }
        let exists = |kind, id: &str| self.status(&Key::new(kind, id)).is_some();
        let (problem, fix) = match (&key.account, &key.session) {
            (Some(_), Some(_)) => ("has both account and session", "set one of them"),
            _ if status_of(&edit.after) != Status::Active => return Ok(()),
            (Some(account), None) if !exists(Kind::Account, account) => (
                "its account does not exist",
                "set `account` to FIRM/NAME, or create the account first",
            ),
            (Some(account), None) if !self.serves_customers(account) => {
                ("the name of its firm's customer session is taken", "use another firm")
            }
            (None, session) if !session.as_ref().is_some_and(|id| exists(Kind::Session, id)) => (
                "its session does not exist",
                "set `account` to FIRM/NAME, or `session` to a CompID",
            ),
            (None, Some(id)) if self.is_customer_session(id) => {
                ("its session is that of all customers", "set `account` instead")
            }
            _ => return Ok(()),
        };
        self.error(&edit.key, problem, fix)
    }

    fn serves_customers(&self, account: &str) -> bool {
        let firm = account.split_once('/').and_then(|(firm, _)| firm.parse().ok());
        firm.is_some_and(|firm| self.is_customer_session(&customer_session(firm)))
    }

    fn is_customer_session(&self, id: &str) -> bool {
        match self.edits.get(&Key::new(Kind::Session, id)) {
            Some(edit) => edit.after.contains_key("customers"),
            None => fill_text(id.as_bytes())
                .and_then(|comp_id| self.engine.find_session(&comp_id))
                .is_some_and(|at| self.engine.sessions()[at.place()].serves_customers),
        }
    }

    pub(super) fn plan_admin_key(&mut self, edit: &Edit) -> Checked {
        self.settings.name::<60>(edit.key.to_string(), &edit.key.id)?;
        self.check_credential(edit, "it cannot be used, because it has no token")?;
        if edit.before.is_some() && edit.changes(&["status", "token"]) {
            let author = format!("key:{}", edit.key.id);
            let waiting = self.engine.admin().pending_approvals().values();
            let count = waiting.filter(|it| *it.author == *author.as_bytes()).count();
            if count > 0 {
                self.effects
                    .push(format!("{count} of its commands wait for an approval; review them"));
            }
        }
        let Some(token) = edit.after.get("token") else { return Ok(()) };
        let stored =
            self.store.range(Kind::AdminKey, "").map(|(id, document)| (id, fields(document)));
        let edited = self
            .edits
            .range::<Key, _>(Key::new(Kind::AdminKey, "")..)
            .map(|(key, edit)| (key.id.as_str(), edit.after.clone()));
        if stored
            .chain(edited)
            .any(|(id, fields)| id != edit.key.id && fields.get("token") == Some(token))
        {
            return self.error(
                &edit.key,
                "another key has the same token",
                "make a new one with `openssl rand -hex 32`",
            );
        }
        Ok(())
    }
}

/// A closed drop copy session makes way for another one.
fn session_of(fields: &Fields) -> Session {
    Session { drop_copy: is_drop_copy(fields), ..typed(Kind::Session, fields) }
}

/// The wanted status, if the engine has another.
fn new_status(edit: &Edit, known: Option<Blocks>) -> Option<Status> {
    Some(status_of(&edit.after))
        .filter(|status| status.known() != known.unwrap_or_default().status())
}
