//! Executes a [`Control`] on the leader. [`plan`] decides what it does, from the state alone.

use super::commands::{Header, UPGRADE_FIRST, rejection};
use super::{Handled, Service, approvals, ledger};
use admin::internal::Control;
use admin::secrets::random_id;
use admin::tables::Role;
use admin::{Problem, Request, Response};
use config::Config;
use config::planning::controls::{Planned, Rejection, plan_resume};
use config::planning::store::Store;
use engine::Engine;
use sbe_schemas::types::AdminResult;
use std::sync::Arc;

/// # Errors
/// It is not permitted or not valid.
pub fn plan(
    control: &Control,
    author: &str,
    role: Role,
    store: &Store,
    engine: &Engine,
    host: &Config,
) -> Result<Planned, Rejection> {
    if !control.is_permitted(role) {
        return Err((AdminResult::Forbidden, "the role of this key does not permit it".into()));
    }
    match control {
        Control::Resume(resume) => plan_resume(&resume.instrument, store, engine, host),
        Control::Reverse(entry) => ledger::plan_reversal(entry, &store.names, engine),
        Control::Approve(it) => approvals::plan(it.approval, Some(author), role, engine),
        Control::Reject(it) => approvals::plan(it.approval, None, role, engine),
    }
}

impl Service {
    pub(super) fn control(
        self: &Arc<Self>,
        request: &Request,
        author: &str,
        role: Role,
        control: Control,
    ) -> Handled<Response> {
        if !self.rules().derives_trading_state() {
            return Err(Response::unavailable(UPGRADE_FIRST).into());
        }
        // A forbidden request must not use up the id of another caller.
        let id = if control.is_permitted(role) { request.id.clone() } else { random_id() };
        let header = Header::new(&id, author, control.description(), &control)?;
        let (name, author) = (control.description().0, author.to_owned());
        let planned = self.on_engine(move |service, engine| {
            plan(&control, &author, role, &service.store(), engine, &service.host)
        })?;
        match planned {
            Ok(Planned { warnings, .. }) if request.dry_run => {
                Ok(Response { warnings, ..Response::of(AdminResult::Done) })
            }
            Ok(Planned { step, warnings }) => {
                let response = self.log(header, vec![step])?;
                match response.result.as_str() {
                    "Forbidden" => self.with_details(response),
                    _ if response.repeated => Ok(response),
                    _ => Ok(Response { warnings, ..response }),
                }
            }
            Err((result, error)) if request.dry_run => Ok(Response::rejected(result, error)),
            Err((result, error)) => {
                let step = rejection(result, vec![Problem::new(name, error, "")]);
                self.with_details(self.log(header, vec![step])?)
            }
        }
    }
}
