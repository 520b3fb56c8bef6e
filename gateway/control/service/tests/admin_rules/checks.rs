//! What must be possible after any sequence.

use crate::model::find_account;
use crate::steps::{Path, Step, object};
use crate::venue::Venue;
use admin::entity::status_of;
use admin::reference::Status;
use admin::{Key, Kind};
use config::planning::store::name_of;
use engine::state::inspection::has_expired;
use sbe_schemas::types::AdminResult;
use serde_json::json;
use std::collections::BTreeMap;

/// Owners come first, so that what they own is changed under a suspended owner.
pub(crate) fn all_can_be_suspended(venue: &mut Venue) -> Result<(), String> {
    for kind in Kind::ALL.iter().filter(|kind| kind.has_status()) {
        for (key, fields) in venue.store.in_order(*kind) {
            let suspend = object(json!({"status": "suspended"}));
            if status_of(&fields) != Status::Closed
                && venue.execute(&Step::Edit(Path::Command, key.clone(), suspend))?
                    != AdminResult::Done
            {
                return Err(format!("{key} cannot be suspended: {}", venue.problems));
            }
        }
    }
    Ok(())
}

pub(crate) fn export_rebuilds(venue: &Venue) -> Result<(), String> {
    let (export, mut rebuilt) = (venue.export(), Venue::new(None));
    if rebuilt.apply(&export)? != AdminResult::Done {
        return Err(format!("the export is rejected: {}", rebuilt.problems));
    }
    let (first, second) = (in_engine(venue), in_engine(&rebuilt));
    for (key, settings) in &first {
        if second.get(key) != Some(settings) {
            return Err(format!(
                "{key} has {settings}, in the rebuilt venue {:?}",
                second.get(key)
            ));
        }
    }
    let sequence = rebuilt.engine.admin().catalog.version();
    if rebuilt.apply(&export)? != AdminResult::Done
        || (rebuilt.engine.admin().catalog.version(), &in_engine(&rebuilt)) != (sequence, &second)
    {
        return Err(format!(
            "the second `apply` of the export has an effect: {}\n{}",
            rebuilt.problems,
            json!(export)
        ));
    }
    match rebuilt.export() {
        again if again == export && first.len() == second.len() => Ok(()),
        again => Err(format!("the exports differ:\n{}\n{}", json!(export), json!(again))),
    }
}

/// The settings that the engine enforces, which an export must carry whatever the catalog says.
fn in_engine(venue: &Venue) -> BTreeMap<Key, String> {
    let (engine, mut all) = (&venue.engine, BTreeMap::new());
    let (admin, money, accounts) =
        (engine.admin(), engine.risk().money(), engine.risk().accounts());
    for (at, i) in (0..).zip(engine.instruments()) {
        let pair = engine.risk().instrument(at);
        let assets = [&pair.base, &pair.quote].map(|code| name_of(money.name_for(code)));
        // An export closes what has expired.
        let (status, quantity_max) = match has_expired(engine, at as usize) {
            true => (Status::Closed.known(), 0),
            false => (admin.instruments.get(at), i.quantity_max),
        };
        let settings = (status, i.tick_size, quantity_max, assets, admin.is_archived(at as usize));
        all.insert(Key::new(Kind::Instrument, name_of(&i.symbol)), format!("{settings:?}"));
    }
    for at in 0..money.assets_len() {
        let balances = crate::steps::ACCOUNTS
            .map(|id| find_account(engine, id).map(|it| money.balance(it, at).total));
        let controls = (admin.asset_controls(at), admin.daily_limit(at));
        let settings = (admin.assets.get(at), money.rate(at), controls, balances);
        all.insert(Key::new(Kind::Asset, name_of(&money.full_name(at))), format!("{settings:?}"));
    }
    for firm in accounts.firms() {
        let settings = (firm.party.blocks.status(), firm.party.limits);
        all.insert(Key::new(Kind::Firm, firm.number), format!("{settings:?}"));
    }
    for id in crate::steps::ACCOUNTS {
        if let Some(it) = find_account(engine, id).map(|at| accounts.get(at)) {
            let settings = (it.party.blocks.status(), it.party.limits, it.funded, it.is_private);
            all.insert(Key::new(Kind::Account, id), format!("{settings:?}"));
        }
    }
    for s in engine.sessions() {
        let settings = (s.blocks.status(), s.firm, name_of(&s.account), s.serves_customers);
        all.insert(Key::new(Kind::Session, name_of(&s.comp_id)), format!("{settings:?}"));
    }
    all
}
