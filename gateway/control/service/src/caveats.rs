//! Warns of what a command leaves as it is, although its sender expects a change.
//!
//! Each warning holds before and after the command, so a dry run has it too.

use crate::actions::account;
use crate::refusals::restricted;
use crate::{Core, EXPLANATION_TIME};
use admin::command::Command;
use admin::entity::status_of;
use admin::reference::{Phase, Status};
use admin::request::{Action, MassAction, Scope};
use admin::result_code::ResultCode;
use admin::{Key, Kind, Response};
use config::planning::store::{Store, name_of};
use engine::Engine;
use engine::state::admin::approvals::Approvable;
use engine::state::inspection::has_expired;
use engine::state::partitions::foreign_home;
use sbe_schemas::header::text;
use sbe_schemas::types::EntityStatus;

/// Symbols in one warning.
const SYMBOLS_MAX: usize = 10;

impl Core {
    pub(crate) async fn with_caveats(
        &self,
        mut response: Response,
        command: &Command,
        is_dry_run: bool,
    ) -> Response {
        let can_have_one = match command {
            Command::Phase(set) => {
                response.ok
                    && set.instrument == "*"
                    && !matches!(set.phase, Phase::Halted | Phase::Closed)
            }
            Command::MassAction(mass) => {
                response.ok && mass.action == Action::Unblock && mass.target.is_some()
            }
            Command::Ledger(_) => {
                is_dry_run && response.ok || response.result == ResultCode::ApprovalPending.name()
            }
            _ => false,
        };
        if !can_have_one || response.repeated || self.is_shadow_behind_after(EXPLANATION_TIME).await
        {
            return response;
        }
        let command = command.clone();
        let caveat = self.on_engine(move |catalog, engine| match &command {
            Command::MassAction(mass) => of_unblock(mass, &catalog.store, engine),
            Command::Ledger(entry) => {
                let post = crate::actions::ledger_post(entry, &catalog.store.names).ok()?;
                of_reference(engine, &entry.reference, &Approvable::Post(post))
            }
            _ => of_market_phase(engine),
        });
        response.warnings.extend(caveat.await.ok().flatten());
        response
    }
}

fn of_market_phase(engine: &Engine) -> Option<String> {
    let stays_halted = |at: &usize| match engine.admin().instruments.get(*at as u32) {
        _ if has_expired(engine, *at) || foreign_home(engine, *at).is_some() => false,
        EntityStatus::Active => engine.admin().phase_facts(Some(*at)).is_halted,
        status => status == EntityStatus::Suspended,
    };
    let halted = Vec::from_iter((0..engine.instruments().len()).filter(stays_halted));
    describe_halted(engine, &halted)
}

/// The warning about instruments that a command does not open; `None`: there are none.
pub(crate) fn describe_halted(engine: &Engine, halted: &[usize]) -> Option<String> {
    let symbol = |at: &usize| name_of(&engine.instruments()[*at].symbol);
    let symbols = Vec::from_iter(halted.iter().take(SYMBOLS_MAX).map(symbol)).join(", ");
    let more = if halted.len() > SYMBOLS_MAX { " and more" } else { "" };
    (!halted.is_empty())
        .then(|| format!("another halt, a suspension or the schedule keeps {symbols}{more} halted"))
}

fn of_unblock(mass: &MassAction, store: &Store, engine: &Engine) -> Option<String> {
    let target = mass.target.as_deref()?;
    let is_inactive = |kind| {
        store.get(&Key::new(kind, target)).is_some_and(|it| status_of(&it) != Status::Active)
    };
    let entity = match mass.scope {
        Scope::Session if is_inactive(Kind::Session) => format!("the session {target}"),
        Scope::Firm if is_inactive(Kind::Firm) => format!("firm {target}"),
        Scope::Account => {
            let (firm, name) = account(target).ok()?;
            let at = engine.risk().find_account(firm.get(), &name)?;
            (engine.risk().status(at) != EntityStatus::Active).then(|| restricted(engine, at))?
        }
        _ => return None,
    };
    Some(format!("orders are still rejected, because {entity} is not active"))
}

fn of_reference(engine: &Engine, reference: &str, own: &Approvable) -> Option<String> {
    let is_rival = |command: &Approvable| {
        matches!(command, Approvable::Post(post) if text(&post.reference) == reference.as_bytes())
            && command.slot() != own.slot()
    };
    let (id, _) =
        engine.admin().pending_approvals().iter().find(|(_, it)| is_rival(&it.command))?;
    Some(format!(
        "approval {id} waits with another entry under the reference {reference}, which is booked only once"
    ))
}
